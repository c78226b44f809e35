#!/usr/bin/env python3
"""A chain that has lost its validators, on a local network with an L1 whose clock the test moves.

halt    two offline newcomers halt it; operators evict them and start an era; a false escape batch freezes it
keep    half of the validators stop inside a batch; operators endorse it, and the next era loses no block
old     a restart on the contracts of release 0.2
escape  all validators are deleted; a user rebuilds, escapes and claims; a new validator starts an era

L1's verifier is replaced by one that accepts everything.  With --prove, the last escape batch has a real proof.
Usage: eras.py TANDEM [--prove] [halt|keep|old|escape]"""
import functools
import json
import os
import re
import shutil
import sys
import unittest

from tests.compat.stored import Stored, key_of
from tests.lib.abi import BATCH, ETHER, calldata
from tests.lib.anvil import NO_FOUNDRY, RETURNS_TRUE
from tests.lib.counted import run_counted, skip_unless
from tests.lib.network import ESCAPE_FINALITY_S, OVERDUE_S, PROOF_S, SEAL_S, SETTLE, Network
from tests.lib.paths import ANVIL, CAST, FORGE
from tests.lib.process import run
from tests.lib.waiting import until
from tests.lib.wallet import cast

BINARY, *CHOICES = sys.argv[1:]
PROVE = "--prove" in CHOICES
PARTS = set(CHOICES) - {"--prove"} or {"halt", "keep", "old", "escape"}
PATIENCE_S = 180
EPOCH = 64
HALT_S, DAY_S = 300, 86_400
LAST_BLOCK, INBOX_TO, POST_STATE = 4, 8, 12  # words of a Batch


class Case(unittest.TestCase):
    def up(self, spare):
        net = self.enterContext(Network(BINARY))
        net.up_with_l1("--l1", "anvil", "--prover", "off", "--block-interval", 250, "--spare", spare)
        self.use(net)

    def use(self, net: Network) -> None:
        self.net = net
        self.dir, self.l1, self.l2, self.contracts = net.dir, net.l1, net.l2, net.contracts
        self.accounts, self.status = net.accounts, functools.partial(net.l1.status, net.chain)
        self.wait("the contracts", lambda: self.l2("tandem_l1Contracts")["registry"])
        self.verifier, self.verifier_code = net.mock_verifier()

    def tandem(self, home, *args, code=0):
        return run(BINARY, *args, "--home", self.dir / home, code=code, timeout=PATIENCE_S).text()

    def start(self, home, *args):
        return self.net.start(*args, "--home", self.dir / home)

    def wait(self, what, condition, seconds=PATIENCE_S):
        print("…", what, flush=True)
        return until(what, condition, seconds, 0.4, OSError)  # a node opens its files again

    # ---- L1

    def read(self, contract, function, *values):
        return self.l1.read(self.contracts[contract], function, *values)

    def send(self, contract, function, *values, sender=None):
        self.l1.send(sender or self.accounts[8].address, self.contracts[contract], calldata(function, *values))

    def prove_committed(self):
        """Returns the last batch."""
        status = self.status()
        parent = self.net.batch(status["proven"] - 1) if status["proven"] else [0] * 20
        last = self.net.batch(status["committed"] - 1)
        self.send("chain", f"proveFrom(uint64,{BATCH},{BATCH},address)", status["proven"], *parent, *last, 0)
        return last

    def prove_with(self, receipt):
        """Leaves no request outside the proven batches: the first commit makes one for the fee floor."""
        def ready():
            status = self.status()
            return status["lastBlock"] >= int(receipt["blockNumber"], 16) and status["consumed"] == self.requests()
        self.wait("its batch on L1", ready)
        return self.prove_committed()

    def requests(self):
        return self.read("chain", "origin()")[0]

    def members(self):
        code = self.read("registry", "sets(uint256)", self.read("registry", "setCount()")[0] - 1)[0]
        return int(self.l1("eth_getCode", f"0x{code:040x}", "latest")[2:6], 16)

    # ---- L2

    def hash_of(self, height, node=0):
        return (self.net.rpc(node).block(height) or {}).get("hash")

    def transfer(self, account, node=0):
        rpc = self.net.rpc(node)
        tx = cast("send", "--async", "--rpc-url", rpc, "--private-key", self.accounts[account].key, "--value", 1,
                  self.accounts[0].address)
        return rpc.receipt(tx, seconds=PATIENCE_S, ignore=OSError)

    def force_withdrawal(self, account, amount):
        self.tandem("n0", "bridge", "withdraw", amount, "--force", "--no-wait", "--sender", self.accounts[account].file,
                    "--l1", self.l1)

    def address(self, node):
        return json.loads(self.tandem(f"n{node}", "validator", "info", "--json"))["address"]

    def signatures(self, nodes, *command):
        files = [self.dir / f"signature-{node}" for node in nodes]
        for node, file in zip(nodes, files):
            said = self.tandem(f"n{node}", "validator", *command, "--out", file)
        return files, said


@unittest.skipUnless("halt" in PARTS, "not chosen")
class Halt(Case):
    def test_a_halted_chain_gets_a_new_era(self):
        self.up(spare=2)
        self.halt()
        self.evict()
        self.restart()
        self.join_later()
        self.answer_false_escape()

    def halt(self):
        self.net.testnet("fault", "kill", "n4,n5")
        self.kept = self.transfer(1)
        self.base_block = self.prove_with(self.kept)[LAST_BLOCK]
        self.lost = self.transfer(2)
        self.assertIn("does not count as halted", self.tandem("n0", "validator", "restart", "--yes", code=1))
        for node in (4, 5):
            self.tandem(f"n{node}", "validator", "join", "--stake", ETHER)
            self.net.warp(10)
        self.wait("the halt", lambda: "4 of 6 online" in self.net.testnet("logs", 0).text())
        self.dropped_hash = self.hash_of(self.base_block + 1)

    def evict(self):
        first, second = self.address(4), self.address(5)
        files, _ = self.signatures(range(4), "evict", first)
        said = self.tandem("n0", "validator", "evict", first, "--send", *files, code=1)
        self.assertIn("more than half will do", said)
        self.net.warp(SEAL_S)
        self.assertIn("too few", self.tandem("n0", "validator", "evict", first, "--send", *files[:3], code=1))
        self.tandem("n0", "validator", "evict", first, "--send", *files[:3], files[3].read_text().strip())
        self.wait("a set of five", lambda: self.members() == 5)
        self.assertIn("must be made again", self.tandem("n0", "validator", "evict", second, "--send", *files, code=1))
        self.signatures(range(4), "evict", second)
        self.wait("an eviction that nobody sends by hand", lambda: self.read("registry", "active()")[0] == 4)
        self.net.warp(SEAL_S)
        self.wait("a set of four", lambda: self.members() == 4)

    def restart(self):
        self.assertIn("nothing was signed", self.tandem("n0", "validator", "restart", code=1))
        files, said = self.signatures(range(3), "restart", "--discard", "--yes")
        self.assertIn(f"after block {self.base_block},", said)
        self.assertIn("too few", self.tandem("n0", "validator", "restart", "--discard", "--send", *files[:2], code=1))
        self.assertIn("must be made again", self.tandem("n0", "validator", "restart", "--send", *files, code=1))
        self.net.testnet("fault", "stop", "n3")
        self.tandem("n1", "validator", "restart", "--discard", "--send", *files)
        self.wait("the new era's blocks", lambda: self.hash_of(self.base_block + 1) not in (None, self.dropped_hash))
        lost = self.lost["transactionHash"]
        again = self.wait("the dropped transfer", lambda: self.l2("eth_getTransactionReceipt", lost))
        self.assertNotEqual(again["blockHash"], self.lost["blockHash"])
        self.assertEqual(self.l2("eth_getTransactionReceipt", self.kept["transactionHash"]), self.kept)
        self.assertEqual(len(list(self.dir.glob("n0/data/chain.db.dropped-*"))), 1)
        self.wait("its second epoch on L1", lambda: self.status()["lastBlock"] > self.base_block + EPOCH)

    def join_later(self):
        """n3 slept through the start; then the quorum needs it, and n0 after a restart."""
        self.net.testnet("fault", "restart", "n3")
        self.net.testnet("fault", "kill", "n0")
        self.net.testnet("fault", "restart", "n0")
        self.net.testnet("fault", "stop", "n2")
        height = self.net.height(1) + 8
        self.wait("blocks with n0 and n3", lambda: min(self.net.height(0), self.net.height(3)) > height)
        self.assertEqual(self.hash_of(height, 3), self.hash_of(height, 0))
        self.assertIn("no evidence", self.tandem("n1", "validator", "slash"))
        self.prove_committed()

    def answer_false_escape(self):
        self.net.testnet("fault", "stop", "n3")
        self.force_withdrawal(3, "1ether")
        self.net.warp(OVERDUE_S)
        self.assertIn("tandem escape", self.tandem("n0", "validator", "restart", "--yes", code=1))
        self.send("chain", "escape()")
        opened, limit, _ = self.read("chain", "round()")
        number = self.status()["proven"]
        parent = self.net.batch(number - 1)
        inputs = self.l1("web3_sha3", "0x" + b"escape".hex() + f"{opened:016x}{limit:016x}")
        first, count = parent[LAST_BLOCK] + 1, limit - parent[INBOX_TO]
        false = [number, *parent[1:3], first, first + count - 1, opened, opened, parent[INBOX_TO], limit, 0,
                 self.read("chain", "batchHash(uint64)", number - 1)[0], parent[POST_STATE], 0xbad, 0xbad, inputs,
                 self.read("chain", "accumulator(uint64)", limit)[0], 0xbad, 0, 0, 0]
        self.send("chain", f"settleEscape({BATCH},address)", *false, self.accounts[8].address)
        self.wait("a daemon's proveFault", lambda: self.status()["frozen"])
        self.assertIn("a fault has frozen", self.tandem("n0", "escape", "--status"))


@unittest.skipUnless("keep" in PARTS, "not chosen")
class Keep(Case):
    def test_a_restart_loses_no_final_block(self) -> None:
        self.up(spare=1)
        self.halt_inside_a_batch()
        self.endorse()
        self.restart()
        self.plan_proof()
        self.discard_across_midnight_and_a_seal()

    def halt_inside_a_batch(self) -> None:
        """n4 lacks the unproven blocks."""
        self.proven_block = self.prove_with(self.transfer(1))[LAST_BLOCK]
        self.net.testnet("fault", "stop", "n4")
        self.assertIn("does not count as halted", self.tandem("n0", "validator", "endorse", "--yes", code=1))
        self.assertIn("no batch can be discarded", self.tandem("n0", "validator", "restart", "--discard", code=1))
        while True:
            self.net.await_commit(self.net.height(0) + 1)
            self.receipt = self.transfer(2)
            self.net.testnet("fault", "stop", "n2,n3")
            if 0 < self.net.height(0) % EPOCH < EPOCH - 2:  # the others may be a block or two ahead
                break
            self.net.testnet("fault", "restart", "n2,n3")
        self.net.warp(2 * HALT_S)
        self.assertIn("tandem validator endorse", self.tandem("n0", "validator", "restart", code=1))
        self.assertIn("has not executed", self.tandem("n4", "validator", "restart", "--yes", code=1))

    def endorse(self) -> None:
        """With two keys out of the era, the others return without a quorum. n3 endorses nothing."""
        self.signatures(range(2), "endorse", "--yes")
        self.net.testnet("fault", "restart", "n2,n3")
        self.wait("equal heights", lambda: len({self.net.height(node) for node in range(4)}) == 1)
        self.assertEqual(self.net.node_status(0)["mode"], "follower")
        self.last = self.net.height(0)
        files, _ = self.signatures(range(3), "endorse", "--yes")
        self.assertIn("too few", self.tandem("n3", "validator", "endorse", "--send", *files[:2], code=1))
        self.assertIn("not on L1 yet", self.tandem("n0", "validator", "restart", "--yes", code=1))
        self.assertIn("LOST", self.tandem("n0", "validator", "restart", "--force", code=1))
        self.tandem("n3", "validator", "endorse", "--send", *files)
        self.wait("the endorsed batch on L1", lambda: self.status()["lastBlock"] == self.last + 1)
        self.assertIn("nothing to endorse", self.tandem("n3", "validator", "endorse", code=1))

    def restart(self) -> None:
        kept = self.net.batch(self.status()["committed"] - 1)
        files, said = self.signatures(range(1, 4), "restart", "--yes")
        self.assertIn("  0 blocks that this node holds", said)
        self.tandem("n1", "validator", "restart", "--send", *files)
        self.assertIn(kept[POST_STATE], self.read("chain", "currentEra()"))
        self.net.testnet("fault", "restart", "n4")
        self.wait("the new era on all nodes", lambda: min(map(self.net.height, range(5))) > self.last + 4)
        for node in range(4):
            self.assertEqual(self.net.rpc(node)("eth_getTransactionReceipt", self.receipt["transactionHash"]),
                             self.receipt)
        self.assertEqual(list(self.dir.glob("n[0-3]/data/chain.db.dropped-*")), [])
        self.net.await_commit(self.last + 2)
        self.assertIn("neither their witnesses", self.refusal_of_n4())

    def refusal_of_n4(self) -> str:
        """It has rebuilt the kept batches from L1."""
        self.net.testnet("fault", "stop", "n2,n3")
        self.net.warp(2 * HALT_S)
        return self.tandem("n4", "validator", "restart", "--yes", code=1)

    def plan_proof(self) -> None:
        """No node had its prover on. Planning runs the guest on the kept blocks, the closing one and the era's."""
        for node in range(5):
            self.net.stop("services", SETTLE + node)
        daemon = self.start("n3", "settle", "--prover.mode", "cpu", "--prover.batch_blocks", 100 * EPOCH)
        file = self.dir / "n3/data/l1/proving"
        self.wait("the jobs of a proof", lambda: file.read_text().split()[2] != "0")
        daemon.stop()
        first, last = map(int, file.read_text().split()[:2])
        self.assertEqual(first, self.status()["proven"])
        self.assertGreater(self.net.batch(last)[LAST_BLOCK], self.last + 1)

    def discard_across_midnight_and_a_seal(self) -> None:
        """The command opens its files after it has read the set."""
        early, _ = self.signatures((0, 1), "restart", "--discard", "--yes")
        self.net.warp(DAY_S)
        late, _ = self.signatures((2, 3), "restart", "--discard", "--yes")
        first, *others = sorted(map(self.address, range(4)), key=str.lower)
        os.mkfifo(self.dir / "pipe")
        sending = self.start("n1", "validator", "restart", "--discard", "--send", *early, self.dir / "pipe")
        pipe = self.wait("its reading", lambda: os.open(self.dir / "pipe", os.O_WRONLY | os.O_NONBLOCK))
        self.send("registry", "evict(address,bytes)", first, 64, 0, sender=self.contracts["timelock"])
        self.send("registry", "seal(address[])", 32, 3, *others)
        os.write(pipe, b"".join(file.read_bytes() for file in late))
        os.close(pipe)
        self.assertEqual(sending.finish().text().count("a quorum is"), 2)
        self.wait("the era after the proven batch", lambda: self.net.height(0) == self.proven_block)


@unittest.skipUnless("old" in PARTS, "not chosen")
class OldContracts(Case):
    def test_the_era_follows_the_last_proven_batch(self) -> None:
        net = self.enterContext(Stored(BINARY, "rollup"))
        net.up("--prover", "off", "--faults")
        self.use(net)
        base = self.prove_with(self.transfer(1))[LAST_BLOCK]
        net.warp(HALT_S)
        self.assertIn("release 0.2 take no", self.tandem("n0", "validator", "endorse", code=1))
        files, said = self.signatures(range(3), "restart", "--yes")
        self.assertIn(f"after block {base}, the last one proven", said)
        self.assertIn("startEra: done", self.tandem("n1", "validator", "restart", "--send", *files))
        self.wait("the era's first batch", lambda: self.status()["lastBlock"] > base)


@unittest.skipUnless("escape" in PARTS, "not chosen")
class Escape(Case):
    USER = 3

    def test_a_user_leaves_without_validators(self):
        self.up(spare=1)
        self.prove_with(self.transfer(self.USER))
        self.wait("its finality", lambda: self.status()["finalized"] == self.status()["proven"])
        self.lose_validators()
        self.escape_through_kill_and_reorg()
        self.escape_again()
        self.claim()
        self.start_era()

    def test_an_escape_changes_its_guest_when_l1_retires_the_old_one(self):
        """With nothing proven, the escape is of version 2."""
        self.up(spare=1)
        self.lose_validators()
        timelock = self.contracts["timelock"]
        self.l1("anvil_setCode", self.verifier, self.verifier_code)
        self.send("verifierHub", "add(uint64,address,uint32[9],uint32[9])", 9, self.verifier,
                  *key_of("0.2", "whitelist W"), *key_of("0.2", "exec, B +key"), sender=timelock)
        self.send("council", "setVersion(uint64,uint64)", 2, 9, sender=timelock)
        self.net.warp(OVERDUE_S)
        process = self.escape("--no-worker")
        self.says(process, "proving: 0 of")
        note = next((self.dir / "user").rglob("job"))
        statement = note.read_bytes()[8:]
        self.send("verifierHub", "disable(uint64)", 9, sender=timelock)
        self.wait("jobs of the new guest", lambda: note.read_bytes()[8:] != statement)
        self.l1("anvil_setCode", self.verifier, RETURNS_TRUE)
        self.says(process, "is proven")
        self.finish(process)
        self.assertNotIn("waiting", self.tandem("user", "prover", "list"))

    def lose_validators(self):
        self.wait("an unproven batch", lambda: self.status()["committed"] > self.status()["proven"])
        self.old = [self.address(node) for node in range(4)]
        self.net.testnet("fault", "kill", "n0,n1,n2,n3,n4")
        for node in range(4):  # nothing may write while the homes are removed
            self.net.stop("processes", node)
            self.net.stop("services", SETTLE + node)
        self.force_withdrawal(self.USER, "3ether")
        for node in range(4):
            shutil.rmtree(self.dir / f"n{node}")
        shutil.rmtree(self.dir / "n4/data", ignore_errors=True)
        self.tandem("user", "rebuild", "--from-l1", "--l1", self.l1, "--contract", self.contracts["chain"])

    def escape(self, *more):
        return self.start("user", "escape", "--sender", self.accounts[self.USER].file, *more)

    def stage(self):
        return json.loads(self.tandem("user", "escape", "--status", "--json"))["stage"]

    def says(self, process, text, seconds=PATIENCE_S):
        print("… escape says:", text, flush=True)
        process.says(re.escape(text), seconds)

    def escape_through_kill_and_reorg(self):
        self.assertEqual(self.stage(), "not_overdue")
        self.assertIn("L1 has only", self.tandem("user", "escape", "--request", 99, code=1))
        self.l1("anvil_setCode", self.verifier, self.verifier_code)
        first = self.escape("--no-worker")
        self.says(first, "is overdue at")
        self.net.warp(OVERDUE_S)
        self.says(first, "proving: 0 of")
        first.kill()
        self.l1("anvil_setCode", self.verifier, RETURNS_TRUE)
        proven = self.status()["proven"]
        before = self.l1("evm_snapshot")
        self.second = self.escape("--no-worker")
        self.wait("the escape batch", lambda: self.status()["proven"] > proven)
        self.assertTrue(self.l1("evm_revert", before))
        self.assertEqual(self.status()["proven"], proven)
        self.wait("the escape batch after a reorg", lambda: self.status()["proven"] > proven)
        self.says(self.second, f"batch {proven} is proven, and can be finalized at")
        self.finish(self.second)
        self.assertNotIn("waiting", self.tandem("user", "prover", "list"), "the killed process left its jobs")

    def finish(self, process):
        self.net.warp(ESCAPE_FINALITY_S)
        self.says(process, "to claim")
        self.assertEqual(process.wait(60), 0)
        self.assertEqual(self.stage(), "done")

    def escape_again(self):
        """In a closed era nobody waits until a request is overdue."""
        self.tandem("user", "bridge", "withdraw", "2ether", "--force", "--no-wait",
                    "--sender", self.accounts[self.USER].file)
        if PROVE:
            self.l1("anvil_setCode", self.verifier, self.verifier_code)
        process = self.escape() if PROVE else self.escape("--no-worker")
        self.says(process, "is proven, and can be finalized at", PROOF_S if PROVE else PATIENCE_S)
        self.finish(process)
        print(process.text())

    def claim(self):
        node = self.start("user", "start", *self.net.listening(7))
        self.wait("the user's node", lambda: self.net.height(7) == self.status()["lastBlock"])
        bridge = self.l1.balance(self.contracts["bridge"])
        self.tandem("user", "bridge", "claim", "--sender", self.accounts[self.USER].file,
                    "--rpc", self.net.rpc(7))
        self.assertEqual(bridge - self.l1.balance(self.contracts["bridge"]), 5 * ETHER)
        self.assertIn("only answers requests", node.text())

    def start_era(self):
        timelock = self.contracts["timelock"]
        self.tandem("n4", "validator", "join", "--stake", ETHER)
        for validator in self.old:
            self.send("registry", "evict(address,bytes)", validator, 64, 0, sender=timelock)
        self.net.warp(SEAL_S)
        self.send("registry", "seal(address[])", 32, 1, self.address(4))
        files, _ = self.signatures([4], "restart", "--yes")
        self.tandem("n4", "validator", "restart", "--send", *files)
        base = self.status()["lastBlock"]
        self.net.testnet("fault", "restart", "n4")
        self.wait("blocks of the new validator", lambda: self.net.height(4) > base + 3)
        block = int(self.transfer(self.USER, node=4)["blockNumber"], 16)
        self.wait("their batch on L1", lambda: self.status()["lastBlock"] >= block)
        self.wait("the user's node in the era", lambda: (self.dir / "user/era.json").exists())


if __name__ == "__main__":
    skip_unless(ANVIL and FORGE and CAST, NO_FOUNDRY)
    sys.exit(run_counted(__name__))
