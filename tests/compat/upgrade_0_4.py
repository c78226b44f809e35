#!/usr/bin/env python3
"""The stored chains of release 0.4 get this release's guest on L1. The factory's chain stays at protocol version 3. The
other raises to version 4, falls back to version 3 by an escape, and raises again. One proof spans both versions and
pays a withdrawal. Then come an escape at version 4, a rebuild from L1 and a new era, and three libraries recompute the
blocks' hashes."""
from tests.lib import hashes
from tests.lib.anvil import cast
from tests.lib.bridge import claim, collect, deposit, withdraw
from tests.lib.counted import check, expect, passed
from tests.lib.governance import as_timelock, upgrade_contracts
from tests.lib.network import SETTLE
from tests.lib.proofs import NO_PROVER, finalize, plan, planner
from tests.lib.stored import Stored
from tests.lib.upgrades import Rehearsal
from tests.lib.walk import arguments, network, play
from tools.lib.abi import BATCH_FIELDS, ETHER
from tools.lib.wallet import FRIEND, PAYEE

OLD_ENTRY, NEW_ENTRY = 2, 3  # of the verifier hub


class Walk(Rehearsal):
    def version_of(self, batch):
        return dict(zip(BATCH_FIELDS, self.net.batch(batch)))["version"]

    def start(self, node):
        """No daemon plans a proof, so that one can cover all batches."""
        self.net.restart_node(node)
        self.net.restart_settle(node, NO_PROVER)

    def list_version_4(self):
        net, kept = self.net, dict(self.net.contracts)
        assert "L1 does not list upgrade.version" in net.run_at(0, "l1", "verify", "--upgrade.version=4").text()

        def check_calls():
            operation, = net.governor.run("gov", "list")["operations"]
            expect([call["function"].split("(")[0] for call in operation["calls"]],
                   ["add", "setVersion", "upgradeAndCall", "switchRewards", "releaseHub"], "its calls")
        upgrade_contracts(net, meanwhile=check_calls)
        expect({name for name in kept if net.contracts[name] != kept[name]}, {"factory", "rewards"}, "what is replaced")
        check([net.read("council", "entryOf(uint64)", version) for version in (2, 3, 4)] ==
              [OLD_ENTRY, OLD_ENTRY, NEW_ENTRY], "one operation has added an entry, and listed it for version 4")

    def finalize_other(self):
        finalize(self.net.other, self.net.other.height())
        self.net.other.restart_settle(0, NO_PROVER)
        check(self.net.other.protocol() == 3, "the factory's chain is finalized at version 3")

    def stay_at_version_3(self):
        net = self.net
        self.update()
        batches = net.await_commit(net.height())
        with planner(net, 0):
            expect(net.replaced["services", SETTLE].says(r"guest chosen.* release=(\S+)")[1], "0.3", "the guest")
            finalize(net, plans=True, batches=batches)
        collect(net.accounts[1], net.expected["withdrawal"], 2 * ETHER)
        states = [net.node_status(node)["protocol"] for node in self.nodes]
        check(states == [{"version": 3, "ready": False, "waits": None}] * len(self.nodes),
              "the homes of release 0.4 stay at version 3, and its guest has proven a withdrawal")

    def refuse_the_old_entry(self):
        net = self.net
        as_timelock(net, "council", "setVersion(uint64,uint64)", 4, OLD_ENTRY)
        net.run_at(0, "l1", "verify", code=1).says("version 4 has the guest of release 0.3, which cannot prove it")
        net.l1.hurry()
        self.consent()
        for node in self.nodes:
            net.await_text(net.replaced["processes", node], "T1117")
        self.transfer()
        check(net.protocol() == 3, "no validator raises to version 4 under the old guest's entry")
        as_timelock(net, "council", "setVersion(uint64,uint64)", 4, NEW_ENTRY)

    def await_version_4(self):
        self.net.await_l1("version 4", lambda: self.net.protocol() == 4)
        self.transfer()

    def fall_back(self):
        net = self.net
        expect(self.version_of(net.status()["committed"] - 1), 4, "the version of the last unproven batch")
        self.escape_and_restart(3)
        expect(self.version_of(self.escaped), 3, "the escape's version")

    def use_version_4(self):
        net, signer = self.net, self.net.accounts[5]
        self.await_version_4()
        expect(claim(self.user), [ETHER], "the escape's withdrawal")
        deposit(self.user, "1ether")
        raw = cast("mktx", "--private-key", signer.key, "--rpc-url", net.l2, PAYEE, "--value", 9)
        self.user.run("force", raw)
        early = cast("mktx", "--private-key", signer.key, "--rpc-url", net.l2, PAYEE, "--nonce", 99,
                     "--gas-limit", 21000)
        expect(self.user.run("force", early, code=1)["status"], "skipped", "a transaction whose nonce is ahead")
        self.withdrawal = withdraw(self.user, "1ether", "--to", FRIEND)
        passed("the chain has raised again, and has a deposit, a forced and a skipped entry")

    def prove_both_versions(self):
        net = self.net
        batches = net.await_commit(net.height())
        with planner(net, 0):
            versions = list(map(self.version_of, plan(net)))
            finalize(net, batches=batches)
        collect(self.user, self.withdrawal, ETHER)
        check(versions == [3, 4], "one proof has spanned versions 3 and 4, and the withdrawal is paid")

    def escape_at_version_4(self):
        self.escape_and_restart(4)
        expect(self.version_of(self.escaped), 4, "the escape's version")
        check(claim(self.user) == [ETHER], "an escape at version 4 has paid its withdrawal")
        self.transfer()

    def check_hashes(self):
        """In each era, since a node that was away during an escape lacks blocks before it."""
        count = hashes.check(self.net.l2.url)
        check(count > 0, f"go-ethereum, alloy and py-evm recompute the hashes of {count} blocks")

    def check_other(self):
        other = self.net.other
        other.await_commit(other.height())
        check(other.protocol() == 3, "the factory's chain still commits at version 3")


def main():
    options = arguments(__doc__, stored=True)
    hashes.install()
    with network(options, Stored.kind("0.4", "volition")) as net:
        net.resume()
        walk = Walk(net, options.tandem)
        play(walk.separate_provers, walk.list_version_4, walk.finalize_other, walk.stay_at_version_3,
             walk.refuse_the_old_entry, walk.await_version_4, walk.fall_back, walk.use_version_4,
             walk.prove_both_versions, walk.check_hashes, walk.escape_at_version_4,
             walk.check_rebuild, walk.check_hashes, walk.check_other)


if __name__ == "__main__":
    main()
