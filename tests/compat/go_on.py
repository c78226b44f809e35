#!/usr/bin/env python3
"""`make upgrade-stored`: a stored network of each release goes on with this build. A worker does the jobs that it
left, the release's verifier on L1 accepts the proof, and the pending withdrawal is claimed. Then the contracts
are upgraded, and a chain from before release 0.5 raises to protocol version 4."""
import functools

from tests.compat.upgrade import CAPACITY, activate
from tests.lib.anvil import build_contracts
from tests.lib.bridge import collect
from tests.lib.counted import check, passed, skip_unless
from tests.lib.governance import upgrade_contracts
from tests.lib.proofs import prove
from tests.lib.stored import Stored
from tests.lib.walk import arguments, play
from tools.lib.abi import ETHER

NETWORKS = {"0.2": "rollup", "0.3": "volition", "0.4": "volition", "0.5": "volition"}


def go_on(options, release, name):
    with Stored(options.tandem, name, release=release, proves=not options.no_proof) as net:
        net.resume()
        withdrawal = net.l2("tandem_getWithdrawal", net.expected["withdrawal"])
        batch = int(withdrawal["batch"], 16)
        check(net.status()["proven"] <= batch, f"release {release}: the withdrawal waits in batch {batch}, unproven")
        prove(net, batches=batch + 1)  # the second chain's job is in the same store, and need not be done
        check(net.wait_finalized(int(withdrawal["blockNumber"], 16)), "L1 accepted its proof, and finalized it")
        collect(net.accounts[1], net.expected["withdrawal"], 2 * ETHER)
        check(net.await_commit(net.expected["head"] + 1), "the withdrawal is claimed, and new blocks are committed")
        upgrade_contracts(net, *["--capacity", CAPACITY] * (release == "0.2"))
        if release < "0.5":
            activate(net)
            passed("one upgrade has taken it to version 4")


if __name__ == "__main__":
    given = arguments(__doc__, releases={"nargs": "*", "help": f"by default {', '.join(NETWORKS)}"})
    skip_unless(given.l1 == "anvil", "the stored networks' L1 is an anvil")
    build_contracts(given.tandem)
    play(*(functools.partial(go_on, given, release, NETWORKS[release]) for release in given.releases or NETWORKS))
