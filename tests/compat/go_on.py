#!/usr/bin/env python3
"""`make upgrade-stored`: a stored network of each release goes on with this build. A worker does the jobs that it
left, the release's verifier on L1 accepts the proof, and the pending withdrawal is claimed. Usage: go_on.py TANDEM"""
import sys

from tests.compat.stored import Stored, claim
from tests.lib.anvil import build_contracts
from tests.lib.counted import check
from tests.lib.network import PROOF_S


def go_on(tandem, release, name):
    with Stored(tandem, name, release=release) as net:
        net.resume()
        withdrawal = net.l2("tandem_getWithdrawal", net.expected["withdrawal"])
        batch = int(withdrawal["batch"], 16)
        check(net.status()["proven"] <= batch, f"release {release}: the withdrawal waits in batch {batch}, unproven")
        worker = net.start("prover", "work", "--home", net.home())
        # The second chain's job is in the same store, and need not be done.
        worker.until("the proof is on L1", lambda: net.status()["proven"] > batch, PROOF_S, 1)
        worker.stop()
        check(net.wait_finalized(int(withdrawal["blockNumber"], 16)), "L1 accepted its proof, and finalized it")
        claim(net)
        check(net.await_commit(net.expected["head"] + 1), "the withdrawal is claimed, and new blocks are committed")


if __name__ == "__main__":
    build_contracts(sys.argv[1])
    go_on(sys.argv[1], "0.2", "rollup")
    go_on(sys.argv[1], "0.3", "volition")
    print("2 passed, 0 failed, 0 skipped")
