#!/usr/bin/env python3
"""`make upgrade-stored`: a stored network of release 0.2 goes on with this build. A worker does the jobs that it
left, the release's verifier on L1 accepts the proof, and the pending withdrawal is claimed. Usage: go_on.py TANDEM"""
import sys

from tests.compat.stored import Stored, claim
from tests.lib.anvil import build_contracts
from tests.lib.counted import check
from tests.lib.network import PROOF_S


def main(tandem):
    build_contracts(tandem)
    with Stored(tandem, "rollup") as net:
        net.resume()
        withdrawal = net.l2("tandem_getWithdrawal", net.expected["withdrawal"])
        check(net.status()["proven"] == 0, f"the withdrawal waits in batch {int(withdrawal['batch'], 16)}, unproven")
        worker = net.start("prover", "work", "--home", net.home())
        # The second chain's job is in the same store, and need not be done.
        worker.until("the proof is on L1", lambda: net.status()["proven"] > 0, PROOF_S, 1)
        worker.stop()
        check(net.wait_finalized(int(withdrawal["blockNumber"], 16)), "L1 accepted its proof, and finalized it")
        claim(net)
        check(net.await_commit(net.expected["head"] + 1), "the withdrawal is claimed, and new blocks are committed")
    print("1 passed, 0 failed, 0 skipped")


if __name__ == "__main__":
    main(sys.argv[1])
