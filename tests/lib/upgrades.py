"""Stages in which a network of an earlier release, running or stored, changes to this one."""
import json
import re

from tests.lib.bridge import force_withdrawal
from tests.lib.counted import check, expect
from tests.lib.exits import escape, rebuild, rebuild_anew, serve
from tests.lib.governance import upgrade_contracts
from tests.lib.network import SETTLE
from tests.lib.proofs import finalize
from tests.lib.validators import start_era
from tools.lib.abi import calldata
from tools.lib.waiting import wait_for
from tools.lib.wallet import PAYEE

CAPACITY, INTERVAL_MS = 4_000_000, 1000
FEE_HISTORY = 10  # blocks that `cast send` asks for; a node that was away during an escape lacks those before it


class Rehearsal:
    def __init__(self, net, new):
        net.tandem = new
        self.net, self.user, self.nodes = net, net.accounts[3], range(len(net.pids()))
        self.payers = iter(net.accounts)  # a dropped transfer may wait in the pool for a lower base fee

    def start(self, node):
        self.net.restart_node(node)
        self.net.restart_settle(node)

    def start_all(self):
        for node in self.nodes:
            if ("processes", node) not in self.net.replaced:
                self.start(node)

    def transfer(self):
        """Until its batch is committed."""
        self.net.await_commit(int(next(self.payers).send(self.net.l2, PAYEE, "--value", 1)["blockNumber"], 16))

    def pay_backing(self):
        """A release pays it only on an L1 of its own."""
        net = self.net
        if missing := net.read("bridge", "unbacked(uint64)", net.chain_id):
            net.l1.send(net.governor.address, net.bridge, calldata("payIn(uint64)", net.chain_id), missing)

    def separate_provers(self):
        """So that a worker proves only its own chain's batches."""
        for chain in reversed(self.net.chains):
            chain.stop("services", SETTLE)
            for file in chain.home().glob("data/jobs.db*"):
                file.unlink()
        self.net.other.restart_settle(0)

    def list_versions(self):
        assert "L1 does not list upgrade.version" in self.net.run_at(0, "l1", "verify", "--upgrade.version=4").text()
        upgrade_contracts(self.net, "--capacity", CAPACITY)
        check(self.net.run_at(0, "l1", "status", "--json").result()["versions"] == [2, 3, 4],
              "one operation has replaced the contracts and listed versions 3 and 4")

    def await_back(self, node):
        head = self.net.height((node + 1) % len(self.nodes))
        wait_for(f"n{node} is back", lambda: self.net.head(node) > head + 1)

    def update(self, edit=lambda config: config):
        """Node by node, with this change of its tandem.toml."""
        for node in self.nodes:
            self.net.stop_nodes(node)
            config = self.net.home(node) / "tandem.toml"
            config.write_text(edit(config.read_text()))
            self.start(node)
            self.await_back(node)

    def install(self):
        """From release 0.2."""
        self.update(lambda config: config + "\n[upgrade]\nversion = 4\nheight = 1000000\n")

    def consent(self):
        """In homes of release 0.4."""
        self.update(lambda config: re.sub(r"(?m)^version = 3$", "version = 4", config))

    def await_raise(self):
        wait_for("version 4", lambda: self.net.protocol() == 4)
        wait_for("the target", lambda: self.net.protocol("nativeTarget") == CAPACITY * INTERVAL_MS // 2000)

    def raise_version(self):
        self.net.stop_nodes(*self.nodes)
        for config in self.net.dir.glob("n[0-9]/tandem.toml"):
            config.write_text(config.read_text().replace("height = 1000000", ""))
        self.start_all()
        self.await_raise()
        self.transfer()
        check(self.net.status()["proven"] == 0, "the chain has raised with unproven batches; its target follows L1")

    def finalize_other(self):
        self.net.other.contracts["council"] = self.net.contracts["council"]
        finalize(self.net.other, 1)
        check(self.net.other.l2("tandem_getProtocol")["protocolVersion"] == "0x2",
              "the factory's chain is finalized at version 2")

    def escape_and_restart(self, version):
        """The validators stop, a user escapes with an ether in the batch `escaped`, and they start an era."""
        self.net.stop_nodes(*self.nodes[1:])
        force_withdrawal(self.user, "1ether")
        self.net.stop_nodes(0)
        rebuild_anew(self.user)
        escape(self.user)
        self.escaped = self.net.status()["proven"] - 1
        start_era(self.net, range(3))
        self.enter_era(version)

    def check_rebuild(self):
        net, home = self.net, self.net.dir / "rebuilt"
        rebuild(net, home)
        with serve(net, home, "--p2p.peers=", node=7):
            cursor = net.rpc(7)("tandem_getProtocol")
            expect(cursor, net.l2("tandem_getProtocol", cursor["blockNumber"]), "the rebuilt cursor")
            check(cursor["protocolVersion"] == "0x4" and net.rpc(7).balance(PAYEE) > 0, "a rebuild crosses the raise")

    def enter_era(self, version):
        """The one that has just been started on L1."""
        net, era, base = self.net, self.net.read("chain", "era()"), self.net.status()["lastBlock"]
        self.start_all()
        wait_for("the era", lambda: json.loads((net.home() / "era.json").read_text())["era"] == hex(era))
        wait_for("its blocks", lambda: net.head() > base + FEE_HISTORY)
        check(net.protocol(block=hex(base)) == version, f"era {era} begins at version {version}")
