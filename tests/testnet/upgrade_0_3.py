#!/usr/bin/env python3
"""A running network of release 0.3 gets this release's contracts, then its programs node by node, and raises to
protocol version 4. Withdrawals from before and after the upgrade are proven and paid, as is an order on the equipped
chain. With --convert, the nodes change to the page log before the raise, and release 0.3 runs on a backup of one."""
import signal

from tests.lib.bridge import collect, deposit, withdraw
from tests.lib.counted import check, passed
from tests.lib.geth_l1 import GethL1
from tests.lib.governance import schedule, upgrade_contracts
from tests.lib.orders import FILL_S
from tests.lib.proofs import finalize
from tests.lib.upgrades import Rehearsal
from tests.lib.walk import SWITCH, arguments, network, play
from tools.lib.abi import ETHER
from tools.lib.process import Process, run
from tools.lib.wallet import FRIEND, PAYEE


class Walk(Rehearsal):
    def begin_withdrawal(self):
        self.pay_backing()
        self.withdrawals = [withdraw(self.user, "1ether", "--to", FRIEND)]

    def upgrade(self):
        net, old = self.net, self.net.contracts["council"]
        schedule(net, "close-era")
        upgrade_contracts(net)
        check(net.contracts["council"] != old and not net.governor.run("gov", "list")["operations"],
              "one operation has replaced the contracts, and the old scheduler's other one is cancelled")
        self.transfer()
        check(net.status()["proven"] == 0, "release 0.3's daemons commit to the new contracts")

    def convert(self):
        """One node at a time, so that the chain goes on. n0, which serves the users and the proof, is killed after."""
        net = self.net
        for node in self.nodes:
            net.stop("processes", node)
            net.run_at(node, "db", "convert", "--to", "log")
            net.restart_node(node)
            self.await_back(node)
        self.transfer()
        net.stop("processes", 0, signal.SIGKILL)
        net.restart_node(0)
        self.await_back(0)
        check(all(map(self.is_converted, self.nodes)), "the converted nodes commit batches")

    def is_converted(self, node):
        return any(self.net.home(node).glob("data/chain.db.pages/*"))

    def restore(self, old):
        """The last node gets a backup of n0, and converts it again when this release is back."""
        net, node, backup = self.net, self.nodes[-1], self.net.folder / "backup.db"
        receipt = next(self.payers).send(net.l2, PAYEE, "--value", 1)
        net.run_at(0, "db", "backup", backup)
        net.stop("processes", node)
        (aside := net.folder / "aside").mkdir()
        for file in net.home(node).glob("data/chain.db*"):
            file.rename(aside / file.name)
        run(old, "db", "restore", "--home", net.home(node), backup)
        run(old, "db", "check", "--home", net.home(node))
        with Process(old, "start", "--home", net.home(node), log=net.folder / "logs/restored.err") as process:
            self.await_back(node)
            asked = [[tx] for tx in (*self.withdrawals, receipt["transactionHash"])]
            theirs, ours = ([one["blockHash"] for one in net.rpc(n).many("eth_getTransactionReceipt", asked)]
                            for n in (node, 0))
            check(theirs == ours and process.stop() == 0, "release 0.3 goes on from the backup, and has its receipts")
        net.restart_node(node, "--storage.form=log")
        self.await_back(node)
        check(self.is_converted(node), "storage.form has converted it again")

    def raise_version(self):
        self.consent()
        self.net.await_l1("version 4", lambda: self.net.protocol() == 4)

    def equip(self):
        self.user.run("chain", "equip")
        self.order = withdraw(self.user, "3ether", "--to", PAYEE, "--fast", "--fee", "1wei", "--no-wait")

    def pay_out(self):
        net = self.net
        deposit(self.user, "1ether")
        self.withdrawals.append(withdraw(self.user, "1ether", "--to", FRIEND))
        finalize(net, net.height())
        for tx in self.withdrawals:
            collect(self.user, tx, ETHER)
        check(net.l1.balance(FRIEND) == 2 * ETHER, "L1 has finalized the batches, and paid both withdrawals")
        net.warp(FILL_S)
        collect(self.user, self.order, 3 * ETHER, PAYEE)
        passed("the order, which nobody filled, has paid its whole amount")


def main():
    options = arguments(__doc__, "old", "tandem", starts_geth=True, convert=SWITCH)
    with network(options) as net:
        if options.l1 == "geth":  # which release 0.3 cannot start
            net.enter_context(GethL1(port=net.base + 9, control_port=net.base + 19))
            net.l1_options = ["--l1", net.l1.url]
        net.begin("--prover", "cpu", waits=True)
        walk = Walk(net, options.tandem)
        conversion = [walk.convert, lambda: walk.restore(options.old)] if options.convert else []
        play(walk.begin_withdrawal, walk.upgrade, walk.update, *conversion, walk.raise_version, walk.equip,
             walk.pay_out)


if __name__ == "__main__":
    main()
