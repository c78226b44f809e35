#!/usr/bin/env python3
"""Two running chains of release 0.2 get this release's contracts. One raises to protocol version 3, falls back to
version 2 by an escape, and raises again; the factory's chain goes on with the old program.
--no-proof: a verifier that accepts everything stands in for the provers."""
import argparse
import contextlib
import json
import pathlib
import shutil
import tempfile

from tests.lib.abi import calldata
from tests.lib.anvil import build_contracts
from tests.lib.counted import check, expect
from tests.lib.network import ESCAPE_FINALITY_S, OVERDUE_S, PATIENCE_S, PROOF_S, PROVER, SETTLE, UPGRADE_S, Account
from tests.lib.waiting import until
from tests.testnet.two_chains import two_chains

CAPACITY, INTERVAL_MS = 4_000_000, 1000
PAYEE = "0x" + "d1" * 20


class Rehearsal:
    nodes = 4

    def __init__(self, net, other, new, proves):
        self.net, self.other, self.proves = net, other, proves
        net.tandem = new
        self.user, self.daemons = net.accounts[3], {}
        self.payers = iter(net.accounts)  # a dropped transfer may wait in the pool for a lower base fee

    def tandem(self, *words, node=0, code=0):
        return self.net.run(*words, "--home", self.net.home(node), code=code)

    def protocol(self, member, block="latest"):
        return int(self.net.l2("tandem_getProtocol", block)[member], 16)

    def wait(self, what, condition):
        return until(what, condition, PATIENCE_S, 0.5, OSError)  # a node opens its files again

    def transfer(self):
        """Until its batch is committed."""
        self.net.await_commit(int(next(self.payers).send(self.net.l2, PAYEE, "--value", 1)["blockNumber"], 16))

    @contextlib.contextmanager
    def verifier(self):
        """No validator becomes ready while it is the mock."""
        real = None if self.proves else self.net.mock_verifier()
        yield
        if real:
            self.net.l1("anvil_setCode", *real)

    def prove(self, chain):
        batches = chain.status()["committed"]
        with self.verifier():
            if self.proves:
                worker = chain.start("prover", "work", "--home", chain.home())
                worker.until("the proof is on L1", lambda: chain.status()["proven"] >= batches, PROOF_S, 1)
                worker.stop()
            else:
                chain.mock_prove(chain.accounts[8])
        chain.await_finality(batches)

    def separate_provers(self):
        """Release 0.2's worker fails at the new guest's jobs."""
        for chain, service in ((self.net, PROVER), (self.other, SETTLE), (self.net, SETTLE)):
            chain.stop("services", service)
        (self.other.home() / "data/jobs.db").unlink()
        for file in self.net.home().glob("data/jobs.db*"):
            file.unlink()
        self.other.start("settle", "--home", self.other.home())

    def upgrade_contracts(self):
        assert "L1 does not list upgrade.version" in self.tandem("l1", "verify", "--upgrade.version=3").text()
        upgrade = "l1", "upgrade", "--capacity", CAPACITY, "--sender", self.net.dir / "l1/deployer", "--json"
        expect(self.tandem(*upgrade).result()["next"], "timelock", "the next step")
        self.net.warp(UPGRADE_S)
        expect(self.tandem(*upgrade).result()["next"], "nothing", "the next step after the delay")
        named = self.tandem("l1", "verify", "--json").result()["contracts"]
        self.net.contracts.update({name: address.lower() for name, address in named.items()})
        check(self.tandem("l1", "status", "--json").result()["versions"] == [2, 3],
              "one operation has replaced the contracts and listed version 3")

    def start(self, node):
        self.daemons[node] = [self.net.start(daemon, "--home", self.net.home(node)) for daemon in ("start", "settle")]

    def stop(self, node):
        self.net.stop("processes", node)
        self.net.stop("services", SETTLE + node)
        for daemon in self.daemons.pop(node, []):
            daemon.stop()

    def await_raise(self):
        self.wait("version 3", lambda: self.protocol("protocolVersion") == 3)
        self.wait("the target", lambda: self.protocol("nativeTarget") == CAPACITY * INTERVAL_MS // 2000)

    def install(self):
        for node in range(self.nodes):
            self.stop(node)
            with open(self.net.home(node) / "tandem.toml", "a") as config:
                config.write("\n[upgrade]\nversion = 3\nheight = 1000000\n")
            self.start(node)
            head = self.net.height((node + 1) % self.nodes)
            self.wait(f"n{node} is back", lambda: self.net.head(node) > head + 1)

    def raise_version(self):
        for node in range(self.nodes):
            self.stop(node)
            config = self.net.home(node) / "tandem.toml"
            config.write_text(config.read_text().replace("height = 1000000", ""))
        for node in range(self.nodes):
            self.start(node)
        self.await_raise()
        self.transfer()
        check(self.net.status()["proven"] == 0, "the chain has raised with unproven batches; its target follows L1")

    def prove_other(self):
        self.other.await_commit(1)
        self.prove(self.other)
        check(self.other.l2("tandem_getProtocol")["protocolVersion"] == "0x2",
              "the factory's chain is finalized at version 2, by release 0.2")

    def rebuild(self, name):
        home = self.net.dir / name
        self.net.run("rebuild", "--from-l1", "--l1", self.net.l1, "--contract", self.net.chain, "--home", home)
        return home

    def escape(self):
        for node in range(1, self.nodes):
            self.stop(node)
        self.user.run("bridge", "withdraw", "1ether", "--force", "--no-wait")
        self.stop(0)
        self.net.warp(OVERDUE_S)
        self.settle_escape(self.rebuild("escaping"))

    def settle_escape(self, home):
        with self.verifier():
            escape = self.net.start("escape", "--home", home, "--sender", self.user.file,
                                    *([] if self.proves else ["--no-worker"]))
            escape.says("is proven, and can be finalized at", PROOF_S)
        self.net.warp(ESCAPE_FINALITY_S)
        escape.finish()

    def signatures(self, *command):
        """Files of the first three validators."""
        files = [self.net.dir / f"signature-{node}" for node in range(3)]
        for node, file in enumerate(files):
            self.tandem("validator", *command, "--out", file, node=node)
        return files

    def restart(self, version, files=None):
        self.tandem("validator", "restart", "--send", *files or self.signatures("restart", "--yes"))
        era, base = self.net.l1.read(self.net.chain, "era()")[0], self.net.status()["lastBlock"]
        for node in set(range(self.nodes)) - set(self.daemons):
            self.start(node)
        self.wait("the era", lambda: json.loads((self.net.home() / "era.json").read_text())["era"] == hex(era))
        self.wait("its blocks", lambda: self.net.head() > base + 3)
        check(self.protocol("protocolVersion", hex(base)) == version, f"era {era} begins at version {version}")

    def raise_again(self):
        self.restart(2)
        self.await_raise()
        check([claim["status"] for claim in self.user.run("bridge", "claim")["claims"]] == ["claimed"],
              "the escape's withdrawal is paid, and the chain has raised again")
        self.transfer()
        self.prove(self.net)

    def check_rewards(self):
        def paid():
            return self.net.l1.read(self.net.contracts["rewards"], "burned(uint64)", self.net.chain_id)[0]
        last = self.net.l2("tandem_getBatch", hex(self.net.status()["proven"] - 1))["lastBlock"]
        blocks = map(self.net.l2.block, range(1, int(last, 16) + 1))
        fees = sum(int(receipt["gasUsed"], 16) * int(block["baseFeePerGas"], 16) for block in blocks
                   for receipt in map(self.net.l2.receipt, block["transactions"]) if receipt["type"] != "0x7e")
        self.wait("the rewards", lambda: paid() >= fees)
        check(paid() == fees > 0, f"a cursor of version 3 has paid exactly the base fees, {fees:,} wei")

    def check_rebuild(self):
        home = self.rebuild("rebuilt")
        node = self.net.start("start", "--home", home, "--p2p.peers=", *self.net.listening(7))
        self.wait("the rebuilt node", lambda: self.net.head(7) > 0)
        cursor = self.net.rpc(7)("tandem_getProtocol")
        expect(cursor, self.net.l2("tandem_getProtocol", cursor["blockNumber"]), "the rebuilt cursor")
        check(cursor["protocolVersion"] == "0x3" and self.net.rpc(7).balance(PAYEE) > 0, "a rebuild crosses the raise")
        node.stop()

    def restart_at_version_3(self):
        self.net.l1.send(self.net.contracts["timelock"], self.net.chain, calldata("closeEra()"))
        if self.net.status()["committed"] > self.net.status()["proven"]:  # only n0 could prove them
            self.prove(self.net)
        self.restart(3)
        self.transfer()

    def retire_old_guest(self):
        governor = Account(self.net, "governor", self.net.keys[9])
        operations = [governor.run("gov", "schedule", *words)["id"]
                      for words in (("set-version", 2, 3), ("disable-verifier", 2))]
        self.net.warp(UPGRADE_S)
        for operation in operations:
            governor.run("gov", "execute", operation)
        self.tandem("l1", "verify")
        check(self.net.l1.read(self.net.contracts["verifierHub"], "usable(uint64)", 2) == [0],
              "release 0.2's guest is retired")

    def run(self):
        for stage in (self.separate_provers, self.upgrade_contracts, self.install, self.raise_version, self.prove_other,
                      self.escape, self.raise_again, self.check_rewards, self.check_rebuild, self.restart_at_version_3,
                      self.retire_old_guest):
            stage()


def main(kind=Rehearsal, description=__doc__):
    parser = argparse.ArgumentParser(description=description)
    parser.add_argument("old", type=pathlib.Path, help="tandem of release 0.2")
    parser.add_argument("new", type=pathlib.Path)
    parser.add_argument("--no-proof", action="store_true")
    options = parser.parse_args()
    folder = pathlib.Path(tempfile.mkdtemp(prefix="tandem-upgrade-"))
    print(f"the network and its logs are in {folder}, which stays after a failure", flush=True)
    build_contracts(options.new)
    # Release 0.2 has no --no-wait.
    with two_chains(options.old, folder, "-n", kind.nodes, "--prover", "cpu", "--second-profile", "single",
                    waits=True) as chains:
        chains[0].stop("services", PROVER)
        for chain in chains:
            chain.await_contracts()
        kind(*chains, options.new.resolve(), not options.no_proof).run()
    shutil.rmtree(folder)
    print(f"passed, {'without' if options.no_proof else 'with'} proofs")


if __name__ == "__main__":
    main()
