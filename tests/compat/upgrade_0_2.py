#!/usr/bin/env python3
"""The stored chains of release 0.2 get this release's contracts. One raises to protocol version 4, falls back to
version 2 by an escape, and raises again; the factory's chain stays at version 2."""
from tests.lib.bridge import claim, fees_paid
from tests.lib.counted import check
from tests.lib.governance import as_timelock, govern
from tests.lib.proofs import finalize
from tests.lib.stored import Stored
from tests.lib.upgrades import Rehearsal
from tests.lib.validators import start_era
from tests.lib.walk import arguments, network, play
from tools.lib.abi import ETHER
from tools.lib.waiting import wait_for


class Walk(Rehearsal):
    def fall_back(self):
        self.escape_and_restart(2)

    def raise_again(self):
        self.await_raise()
        check(claim(self.user) == [ETHER], "the escape's withdrawal is paid, and the chain has raised again")
        self.transfer()
        finalize(self.net)

    def check_rewards(self):
        last = self.net.l2("tandem_getBatch", hex(self.net.status()["proven"] - 1))["lastBlock"]
        blocks = map(self.net.l2.block, range(1, int(last, 16) + 1))
        fees = sum(int(receipt["gasUsed"], 16) * int(block["baseFeePerGas"], 16) for block in blocks
                   for receipt in map(self.net.l2.receipt, block["transactions"]) if receipt["type"] != "0x7e")
        wait_for("the rewards", lambda: fees_paid(self.net) >= fees)
        check(fees_paid(self.net) == fees > 0, f"a cursor of version 4 has paid exactly the base fees, {fees:,} wei")

    def restart_at_version_4(self):
        as_timelock(self.net, "chain", "closeEra()")
        if self.net.status()["committed"] > self.net.status()["proven"]:  # only n0 could prove them
            finalize(self.net)
        start_era(self.net, range(3))
        self.enter_era(4)
        self.transfer()

    def retire_old_guest(self):
        govern(self.net, ["set-version", 2, 3], ["disable-verifier", 2])
        self.net.run_at(0, "l1", "verify")
        check(not self.net.read("verifierHub", "usable(uint64)", 2), "release 0.2's guest is retired")


def main():
    options = arguments(__doc__, stored=True)
    with network(options, Stored.kind("0.2", "rollup")) as net:
        net.resume()
        walk = Walk(net, options.tandem)
        play(walk.separate_provers, walk.list_versions, walk.install, walk.raise_version, walk.finalize_other,
             walk.fall_back, walk.raise_again, walk.check_rewards, walk.check_rebuild, walk.restart_at_version_4,
             walk.retire_old_guest)


if __name__ == "__main__":
    main()
