#!/usr/bin/env python3
"""A chain that has lost its validators, on a local network with an L1 whose clock the test moves.

halt    two offline newcomers halt it; operators evict them and start an era; a false escape batch freezes it
keep    half of the validators stop inside a batch; operators endorse it, and the next era loses no block
old     a restart on the contracts of release 0.2, whose stored L1 is an anvil
escape  all validators are deleted; a user rebuilds, escapes and claims; a new validator starts an era

L1's verifier is replaced by one that accepts everything.  With --prove, the last escape batch has a real proof."""
import functools
import json
import os
import shutil
import sys
import unittest

from tests.lib.anvil import RETURNS_TRUE, cast
from tests.lib.bridge import claim, force_withdrawal
from tests.lib.counted import run_counted
from tests.lib.exits import delete_nodes, escape, finish_escape, rebuild_anew, serve, settle_false_escape, start_escape
from tests.lib.governance import as_timelock
from tests.lib.network import EPOCH, OVERDUE_S, SEAL_S, SETTLE, Network
from tests.lib.proofs import plan, prove
from tests.lib.stored import Stored, key_of
from tests.lib.validators import info, signatures, start_era, validator
from tests.lib.walk import SWITCH, arguments, network
from tools.lib.abi import BATCH_FIELDS, ETHER, address_of, calldata
from tools.lib.waiting import PATIENCE_S, wait_for
from tools.lib.wallet import PAYEE

OPTIONS = arguments(__doc__, prove=SWITCH, parts={"nargs": "*", "default": ["halt", "keep", "old", "escape"]})
PARTS = OPTIONS.parts
HALT_S, DAY_S = 300, 86_400
LAST_BLOCK, POST_STATE = map(BATCH_FIELDS.index, ("lastBlock", "postState"))


class Case(unittest.TestCase):
    def up(self, spare):
        net = self.enterContext(network(OPTIONS, proves=False))
        net.begin("--prover", "off", "--block-interval", 250, "--stake", 1, "--spare", spare)
        self.use(net)

    def use(self, net: Network) -> None:
        self.net, self.dir, self.l1, self.l2, self.status = net, net.dir, net.l1, net.l2, net.status
        self.user, self.validator = net.accounts[3], functools.partial(validator, net)
        wait_for("the contracts", lambda: self.l2("tandem_l1Contracts")["registry"])
        self.verifier, self.verifier_code = net.mock_verifier()

    def settle(self, receipt) -> int:
        """Returns the last proven block. No request stays unproven: the first commit makes one for the fee floor."""
        self.net.await_commit(int(receipt["blockNumber"], 16))
        wait_for("all requests", lambda: self.status()["consumed"] == self.net.read("chain", "origin()"))
        prove(self.net)
        return self.net.batch(self.status()["proven"] - 1)[LAST_BLOCK]

    def members(self):
        code = self.net.read("registry", "sets(uint256)", self.net.read("registry", "setCount()") - 1)
        return int(self.l1("eth_getCode", address_of(code), "latest")[2:6], 16)

    def seal(self, *members):
        self.l1.send(self.net.prover.address, self.net.contracts["registry"], calldata("seal(address[])", [*members]))

    def hash_of(self, height, node=0):
        return (self.net.rpc(node).block(height) or {}).get("hash")

    def transfer(self, account, node=0):
        rpc = self.net.rpc(node)
        tx = cast("send", "--async", "--rpc-url", rpc, "--private-key", self.net.accounts[account].key, "--value", 1,
                  PAYEE)
        return rpc.receipt(tx, seconds=PATIENCE_S, ignore=OSError)

    def address(self, node):
        return info(self.net, node)["address"]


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
        self.base_block = self.settle(self.kept)
        self.lost = self.transfer(2)
        self.assertIn("does not count as halted", self.validator(0, "restart", "--yes", code=1))
        for node in (4, 5):
            self.validator(node, "join", "--stake", ETHER)
            self.net.warp(10)
        wait_for("the halt", lambda: "4 of 6 online" in self.net.testnet("logs", 0).text())
        self.dropped_hash = self.hash_of(self.base_block + 1)

    def evict(self):
        first, second = self.address(4), self.address(5)
        files = signatures(self.net, range(4), "evict", first)
        said = self.validator(0, "evict", first, "--send", *files, code=1)
        self.assertIn("more than half will do", said)
        self.net.warp(SEAL_S)
        self.assertIn("too few", self.validator(0, "evict", first, "--send", *files[:3], code=1))
        self.validator(0, "evict", first, "--send", *files[:3], files[3].read_text().strip())
        wait_for("a set of five", lambda: self.members() == 5)
        self.assertIn("must be made again", self.validator(0, "evict", second, "--send", *files, code=1))
        signatures(self.net, range(4), "evict", second)
        wait_for("an eviction that nobody sends by hand", lambda: self.net.read("registry", "active()") == 4)
        self.net.warp(SEAL_S)
        wait_for("a set of four", lambda: self.members() == 4)

    def restart(self):
        self.assertIn("nothing was signed", self.validator(0, "restart", code=1))
        files = signatures(self.net, range(3), "restart", "--discard", "--yes", says=f"after block {self.base_block},")
        self.assertIn("too few", self.validator(0, "restart", "--discard", "--send", *files[:2], code=1))
        self.assertIn("must be made again", self.validator(0, "restart", "--send", *files, code=1))
        self.net.testnet("fault", "stop", "n3")
        self.validator(1, "restart", "--discard", "--send", *files)
        wait_for("the new era's blocks", lambda: self.hash_of(self.base_block + 1) not in (None, self.dropped_hash))
        lost = self.lost["transactionHash"]
        again = wait_for("the dropped transfer", lambda: self.l2("eth_getTransactionReceipt", lost))
        self.assertNotEqual(again["blockHash"], self.lost["blockHash"])
        self.assertEqual(self.l2("eth_getTransactionReceipt", self.kept["transactionHash"]), self.kept)
        self.assertEqual(len(list(self.dir.glob("n0/data/chain.db.dropped-*[0-9]"))), 1)
        wait_for("its second epoch on L1", lambda: self.status()["lastBlock"] > self.base_block + EPOCH)

    def join_later(self):
        """n3 slept through the start; then the quorum needs it, and n0 after a restart."""
        self.net.testnet("fault", "restart", "n3")
        self.net.testnet("fault", "kill", "n0")
        self.net.testnet("fault", "restart", "n0")
        self.net.testnet("fault", "stop", "n2")
        height = self.net.height(1) + 8
        wait_for("blocks with n0 and n3", lambda: min(self.net.height(0), self.net.height(3)) > height)
        self.assertEqual(self.hash_of(height, 3), self.hash_of(height, 0))
        self.assertIn("no evidence", self.validator(1, "slash"))
        prove(self.net)

    def answer_false_escape(self):
        self.net.testnet("fault", "stop", "n3")
        force_withdrawal(self.user, "1ether")
        self.net.warp(OVERDUE_S)
        self.assertIn("tandem escape", self.validator(0, "restart", "--yes", code=1))
        settle_false_escape(self.net.accounts[7])
        wait_for("a daemon's proveFault", lambda: self.status()["frozen"])
        self.assertIn("a fault has frozen", self.net.run_at(0, "escape", "--status").text())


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
        self.proven_block = self.settle(self.transfer(1))
        self.net.testnet("fault", "stop", "n4")
        self.assertIn("does not count as halted", self.validator(0, "endorse", "--yes", code=1))
        self.assertIn("no batch can be discarded", self.validator(0, "restart", "--discard", code=1))
        while True:
            self.net.await_commit(self.net.height(0) + 1)
            self.receipt = self.transfer(2)
            self.net.testnet("fault", "stop", "n2,n3")
            if 0 < self.net.height(0) % EPOCH < EPOCH - 2:  # the others may be a block or two ahead
                break
            self.net.testnet("fault", "restart", "n2,n3")
        self.net.warp(2 * HALT_S)
        self.assertIn("tandem validator endorse", self.validator(0, "restart", code=1))
        self.assertIn("has not executed", self.validator(4, "restart", "--yes", code=1))

    def endorse(self) -> None:
        """With two keys out of the era, the others return without a quorum. n3 endorses nothing."""
        signatures(self.net, range(2), "endorse", "--yes")
        self.net.testnet("fault", "restart", "n2,n3")
        wait_for("equal heights", lambda: len({self.net.height(node) for node in range(4)}) == 1)
        self.assertEqual(self.net.node_status(0)["mode"], "follower")
        self.last = self.net.height(0)
        files = signatures(self.net, range(3), "endorse", "--yes")
        self.assertIn("too few", self.validator(3, "endorse", "--send", *files[:2], code=1))
        self.assertIn("not on L1 yet", self.validator(0, "restart", "--yes", code=1))
        self.assertIn("LOST", self.validator(0, "restart", "--force", code=1))
        self.validator(3, "endorse", "--send", *files)
        wait_for("the endorsed batch on L1", lambda: self.status()["lastBlock"] == self.last + 1)
        self.assertIn("nothing to endorse", self.validator(3, "endorse", code=1))

    def restart(self) -> None:
        kept = self.net.batch(self.status()["committed"] - 1)
        start_era(self.net, range(1, 4), says="  0 blocks that this node holds")
        self.assertIn(kept[POST_STATE], self.l1.read(self.net.chain, "currentEra()"))
        # Until its peers have left the old era, n4 could fetch the kept blocks from them.
        wait_for("the new era on the validators", lambda: min(map(self.net.height, range(4))) > self.last + 1)
        self.net.testnet("fault", "restart", "n4")
        wait_for("the new era on all nodes", lambda: min(map(self.net.height, range(5))) > self.last + 4)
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
        return self.validator(4, "restart", "--yes", code=1)

    def plan_proof(self) -> None:
        """No node had its prover on. Planning runs the guest on the kept blocks, the closing one and the era's."""
        for node in range(5):
            self.net.stop("services", SETTLE + node)
        first, last = plan(self.net, 3)
        self.assertEqual(first, self.status()["proven"])
        self.assertGreater(self.net.batch(last)[LAST_BLOCK], self.last + 1)

    def discard_across_midnight_and_a_seal(self) -> None:
        """The command opens its files after it has read the set."""
        early = signatures(self.net, (0, 1), "restart", "--discard", "--yes")
        self.net.warp(DAY_S)
        late = signatures(self.net, (2, 3), "restart", "--discard", "--yes")
        first, *others = sorted(map(self.address, range(4)), key=str.lower)
        os.mkfifo(self.dir / "pipe")
        sending = self.net.start("validator", "restart", "--discard", "--send", *early, self.dir / "pipe",
                                 "--home", self.net.home(1))
        pipe = wait_for("its reading", lambda: os.open(self.dir / "pipe", os.O_WRONLY | os.O_NONBLOCK))
        as_timelock(self.net, "registry", "evict(address,bytes)", first, b"")
        self.seal(*others)
        os.write(pipe, b"".join(file.read_bytes() for file in late))
        os.close(pipe)
        self.assertEqual(sending.finish().text().count("a quorum is"), 2)
        wait_for("the era after the proven batch", lambda: self.net.height(0) == self.proven_block)


@unittest.skipUnless("old" in PARTS, "not chosen")
class OldContracts(Case):
    def test_the_era_follows_the_last_proven_batch(self) -> None:
        net = self.enterContext(Stored(OPTIONS.tandem, "rollup"))
        net.up("--prover", "off", "--faults")
        self.use(net)
        base = self.settle(self.transfer(1))
        net.warp(HALT_S)
        self.assertIn("release 0.2 take no", self.validator(0, "endorse", code=1))
        self.assertIn("startEra: done", start_era(net, (1, 0, 2), says=f"after block {base}, the last one proven"))
        wait_for("the era's first batch", lambda: self.status()["lastBlock"] > base)


@unittest.skipUnless("escape" in PARTS, "not chosen")
class Escape(Case):
    def test_a_user_leaves_without_validators(self):
        self.up(spare=1)
        self.settle(self.transfer(3))
        wait_for("its finality", lambda: self.status()["finalized"] == self.status()["proven"])
        self.lose_validators()
        self.escape_through_kill_and_reorg()
        self.escape_again()
        self.get_paid()
        self.hand_over()

    def test_an_escape_changes_its_guest_when_l1_retires_the_old_one(self):
        """With nothing proven, the escape is of version 2."""
        self.up(spare=1)
        self.lose_validators()
        self.l1.set_code(self.verifier, self.verifier_code)
        as_timelock(self.net, "verifierHub", "add(uint64,address,uint32[9],uint32[9])", 9, self.verifier,
                    *key_of("0.2", "whitelist W"), *key_of("0.2", "exec, B +key"))
        as_timelock(self.net, "council", "setVersion(uint64,uint64)", 2, 9)
        self.net.warp(OVERDUE_S)
        process = start_escape(self.user, "--no-worker")
        process.says("proving: 0 of", PATIENCE_S)
        note = next(self.user.home.rglob("job"))
        statement = note.read_bytes()[8:]
        as_timelock(self.net, "verifierHub", "disable(uint64)", 9)
        wait_for("jobs of the new guest", lambda: note.read_bytes()[8:] != statement)
        self.l1.set_code(self.verifier, RETURNS_TRUE)
        self.finish(process)
        self.assertNotIn("waiting", self.at_home("prover", "list"))

    def lose_validators(self):
        wait_for("an unproven batch", lambda: self.status()["committed"] > self.status()["proven"])
        self.old = [self.address(node) for node in range(4)]
        self.net.testnet("fault", "kill", "n0,n1,n2,n3,n4")
        delete_nodes(self.net, *range(4))
        shutil.rmtree(self.dir / "n4/data", ignore_errors=True)
        rebuild_anew(self.user)
        force_withdrawal(self.user, "3ether")

    def at_home(self, *words, code=0):
        return self.net.run(*words, "--home", self.user.home, code=code).text()

    def stage(self):
        return json.loads(self.at_home("escape", "--status", "--json"))["stage"]

    def escape_through_kill_and_reorg(self):
        self.assertEqual(self.stage(), "not_overdue")
        self.assertIn("L1 has only", self.at_home("escape", "--request", 99, code=1))
        self.l1.set_code(self.verifier, self.verifier_code)
        first = start_escape(self.user, "--no-worker")
        first.says("is overdue at", PATIENCE_S)
        self.net.warp(OVERDUE_S)
        first.says("proving: 0 of", PATIENCE_S)
        first.kill()
        self.l1.set_code(self.verifier, RETURNS_TRUE)
        proven = self.status()["proven"]
        before = self.l1.snapshot()
        second = start_escape(self.user, "--no-worker")
        wait_for("the escape batch", lambda: self.status()["proven"] > proven)
        self.assertTrue(self.l1.revert(before))
        self.assertEqual(self.status()["proven"], proven)
        wait_for("the escape batch after a reorg", lambda: self.status()["proven"] > proven)
        second.says(f"batch {proven} is proven, and can be settled at", PATIENCE_S)
        self.finish(second)
        self.assertNotIn("waiting", self.at_home("prover", "list"), "the killed process left its jobs")

    def finish(self, process):
        finish_escape(process)
        self.assertEqual(self.stage(), "done")

    def escape_again(self):
        """In a closed era nobody waits until a request is overdue."""
        force_withdrawal(self.user, "2ether")
        self.net.proves = OPTIONS.prove and not OPTIONS.no_proof
        if self.net.proves:
            self.l1.set_code(self.verifier, self.verifier_code)
        escape(self.user, after_s=0)
        self.assertEqual(self.stage(), "done")

    def get_paid(self):
        node = serve(self.net, self.user.home)
        wait_for("the user's node", lambda: self.net.height() == self.status()["lastBlock"])
        held = self.l1.balance(self.net.bridge)
        claim(self.user)
        self.assertEqual(held - self.l1.balance(self.net.bridge), 5 * ETHER)
        self.assertIn("only answers requests", node.text())

    def hand_over(self):
        self.validator(4, "join", "--stake", ETHER)
        for address in self.old:
            as_timelock(self.net, "registry", "evict(address,bytes)", address, b"")
        self.net.warp(SEAL_S)
        self.seal(self.address(4))
        start_era(self.net, [4])
        base = self.status()["lastBlock"]
        self.net.testnet("fault", "restart", "n4")
        wait_for("blocks of the new validator", lambda: self.net.height(4) > base + 3)
        block = int(self.transfer(3, node=4)["blockNumber"], 16)
        wait_for("their batch on L1", lambda: self.status()["lastBlock"] >= block)
        wait_for("the user's node in the era", lambda: (self.user.home / "era.json").exists())


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
