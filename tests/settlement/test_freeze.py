#!/usr/bin/env python3
"""Freezes and faults as `tandem settle` and `tandem council` see them, on the networks that releases left behind.

    test_freeze.py TANDEM [--prove] [TEST...]

No node runs. The first chain of release 0.3 has proven two of its five batches. --prove adds two real proofs."""
import json
import struct
import sys
import unittest

from tests.lib.anvil import ETHEREUM, Anvil
from tests.lib.counted import run_counted, skip_unless
from tests.lib.network import PROOF_S, UPGRADE_S
from tests.lib.paths import ANVIL, CONTRACTS
from tests.lib.stored import Stored, key_of, program_of
from tools.lib.abi import calldata, encode
from tools.lib.crypto import keccak
from tools.lib.process import Process, run
from tools.lib.wallet import Key

TANDEM, *CHOSEN = (word for word in sys.argv[1:] if word != "--prove")
PROVEN, COMMITTED, DAYS_180 = 2, 5, 180 * 86400
OTHER_FREEZE = 2  # Council.Freeze


class Case(unittest.TestCase):
    RELEASE, NAME = "0.3", "volition"

    def setUp(self):
        net = self.enterContext(Stored(TANDEM, self.NAME, release=self.RELEASE))
        self.l1 = self.enterContext(Anvil(*ETHEREUM, "--load-state", net.dir / "l1/state.json"))
        self.home, self.governor = net.home(), net.dir / "l1/deployer"
        self.archive = self.home / "data/l1"
        (self.chain, self.chain_id), (self.other, self.other_id) = (
            (genesis["l1"]["contract"], genesis["chainId"])
            for genesis in (json.loads((chain.home() / "genesis.json").read_text()) for chain in net.chains))
        for path in (*self.home.glob("l1/*.db*"), *self.home.glob("data/jobs.db*"), self.archive / "proving",
                     self.archive / "status.json"):
            path.unlink()
        self.daemon = None

    def tandem(self, *words, code=0):
        return run(TANDEM, *words, "--home", self.home, "--l1", self.l1.url, "--l1.confirmations", "latest", code=code)

    def peer(self, name):
        return self.l1.address(self.chain, name + "()")

    def govern(self, contract, *call):
        self.l1.send(self.peer("governor"), contract, calldata(*call))

    def freeze(self):
        self.l1.send(self.peer("council"), self.chain, calldata("faultFreeze()"))

    def entry(self):
        return self.l1.read(self.peer("council"), "entryOf(uint64)", 3)[0]

    def record_fault_of_other_chain(self):
        """Returns its time."""
        fault = calldata("recordFault(uint64,uint64,uint64)", self.other_id, self.entry(), self.entry())
        return int(self.l1.block(self.l1.send(self.other, self.peer("council"), fault)["blockNumber"])["timestamp"], 16)

    def settle(self, *options):
        if self.daemon is not None:
            self.daemon.stop()
            (self.archive / "status.json").unlink()
        self.daemon = self.enterContext(Process(TANDEM, "settle", "--home", self.home, "--l1.endpoints", self.l1.url,
                                                "--da.members=", "--l1.resubmit_after=1s", *options))

    def said(self):
        path = self.archive / "status.json"
        return json.loads(path.read_text()) if path.exists() else {}

    def wait(self, what, condition, seconds=120):
        """L1 goes on meanwhile."""
        self.daemon.until(what, lambda: condition() or self.l1.mine(1, 1), seconds, 0.3)

    def await_jobs(self, *batches):
        def planned():
            proving = self.said().get("proving")
            return proving and proving["stage"] != "planning" and proving["batches"] == list(batches)
        self.wait(f"the jobs of batches {batches}", planned)


class Release2(Case):
    RELEASE, NAME = "0.2", "rollup"

    def test_an_old_council_shows_its_freeze_and_cannot_lift_it(self):
        self.freeze()
        status = self.tandem("council", "status", "--json").json()
        self.assertEqual((status["faultFrozen"], status["liftable"], "emergency" in status), (True, False, False))
        refused = self.tandem("council", "new", "lift", "--out", self.home / "lift.json", code=1)
        self.assertIn("before `tandem l1 upgrade`", refused.stderr)
        self.settle("--prover.mode=off")
        self.wait("the daemon sees it", lambda: "frozen on L1" in self.said().get("waits", ""))
        self.assertEqual((self.said()["faultSince"], self.said()["transactions"]), (0, []))

    def test_a_scheduled_repair_takes_a_frozen_chain_off_the_old_guest(self):
        self.freeze()
        self.settle()
        self.daemon.says("guest chosen.*0.2")
        hub = self.peer("verifierHub")
        add = calldata("add(uint64,address,uint32[9],uint32[9])", 9, hub, *key_of("0.3", "whitelist W"), *program_of(4))
        calls = [bytes.fromhex(call[2:]) for call in (add, calldata("resume()"))]
        batch = calldata("scheduleBatch(address[],uint256[],bytes[],bytes32,bytes32,uint256)",
                         [hub, self.chain], [0, 0], calls, 0, 0, UPGRADE_S)
        self.l1.send(Key(self.governor.read_text()).address, self.peer("governor"), batch)
        self.settle()
        self.wait("jobs", lambda: self.said().get("proving"))
        self.assertNotIn("guest chosen", self.daemon.text())


class Release3(Case):
    def test_a_fault_of_another_chain_is_an_alert_while_it_stands(self):
        self.settle("--prover.mode=off")
        self.wait("its first look", lambda: self.said().get("committed") == COMMITTED)
        time = self.record_fault_of_other_chain()
        self.wait("the alert", lambda: self.said()["faultSince"] == time)
        self.daemon.says("T4042.*this chain is not frozen")
        self.assertEqual(self.tandem("council", "status", "--json").json()["emergencyUntil"], time + DAYS_180)
        self.govern(self.peer("verifierHub"), "disable(uint64)", self.entry())
        self.wait("its end", lambda: self.said()["faultSince"] == 0)

    def test_a_running_daemon_follows_an_upgrade_and_has_its_freeze_counted(self):
        self.freeze()
        self.settle("--prover.mode=off")
        self.wait("the daemon sees it", lambda: "frozen on L1" in self.said().get("waits", ""))
        lift, old = ("council", "new", "lift", "--out", self.home / "lift.json"), self.peer("council")
        self.assertIn("before `tandem l1 upgrade`", self.tandem(*lift, code=1).stderr)
        self.tandem("l1", "upgrade", "--contracts", CONTRACTS, "--sender", self.governor)
        refused = self.tandem("gov", "schedule", "set-council", "none", "--print", code=1)
        self.assertIn("a pending upgrade replaces", refused.stderr)
        self.l1.pass_time(UPGRADE_S)
        upgrade, = self.tandem("gov", "list", "--json").json()["operations"]
        self.tandem("gov", "execute", upgrade["id"], "--sender", self.governor)
        council = self.peer("council")
        self.assertNotEqual(council, old)
        self.wait("the note", lambda: self.l1.read(council, "freezeOf(address)", self.chain) == [OTHER_FREEZE])
        self.assertIn("frozen before this council", self.tandem(*lift, code=1).stderr)
        self.assertTrue(self.tandem("council", "status", "--json").json()["emergency"])
        time = self.record_fault_of_other_chain()
        self.wait("the new council's fault", lambda: self.said()["faultSince"] == time)
        self.assertEqual(self.daemon.text().count("note freeze"), 1)

    def test_a_freeze_is_proven_with_keys_that_l1_does_not_list_yet(self):
        hub = self.peer("verifierHub")
        self.govern(hub, "add(uint64,address,uint32[9],uint32[9])", 9, hub, *[1] * 18)
        self.govern(self.peer("council"), "setVersion(uint64,uint64)", 3, 9)
        self.freeze()
        self.settle("--prover.batch_blocks=1")
        self.await_jobs(PROVEN, COMMITTED - 1)
        self.assertEqual(self.said()["proving"]["stages"][-1]["stage"], "for L1")

    def store_unsent(self, first, last, keys):
        """With a sound head, but bytes that are no proof."""
        rest = (struct.pack(">QQ", first, last) + bytes(20) +
                encode(self.l1.read(self.chain, "batchHash(uint64)", last)[0]) + keys + bytes(1000))
        path = self.archive / f"unsent/{first:020}-{keys.hex()[:16]}"
        path.parent.mkdir(exist_ok=True)
        path.write_bytes(keccak(rest) + rest)
        return path

    def test_proving_goes_on_behind_unsent_proofs_and_a_bad_one_is_made_again(self):
        _, _, *words = self.l1.read(self.peer("verifierHub"), "programOf(uint64)", self.entry())
        keys = keccak(struct.pack("<18I", *words))
        own, damaged, final = (self.store_unsent(first, last, keys) for first, last in ((2, 3), (4, 4), (0, 1)))
        foreign = self.store_unsent(2, 4, bytes(32))
        damaged.write_bytes(damaged.read_bytes()[:-1])
        self.freeze()
        self.settle()
        self.await_jobs(4, 4)
        self.wait("the proof of final batches goes", lambda: not final.exists())
        self.assertEqual((own.exists(), damaged.exists(), self.said()["lastBlock"]["proof"]), (True, False, 128))
        self.govern(self.chain, "resume()")
        self.wait("the verdict", lambda: not own.exists())
        self.await_jobs(PROVEN, COMMITTED - 1)
        self.assertEqual((self.daemon.text().count("T4010"), foreign.exists()), (2, True))

    def test_a_batch_that_the_guest_refuses_is_an_alert_until_it_is_planned(self):
        path = self.archive / f"blocks/{62:020}"
        good = path.read_bytes()
        witness = 28 + 4 * int.from_bytes(good[12:16], "big")  # behind the file's head and the run's start
        path.write_bytes(good[:witness] + b"\xff" * 64 + good[witness + 64:])
        self.settle("--prover.batch_blocks=1")
        self.wait("the alert", lambda: self.said().get("unprovable"))
        self.daemon.says("T4009.*blocks 61 to 64")
        path.write_bytes(good)
        (self.archive / "resubmit").touch()
        self.await_jobs(PROVEN, PROVEN)
        self.assertEqual(self.said()["unprovable"], "")


class Proofs(Case):
    def test_the_proofs_of_a_freeze_reach_l1_without_their_jobs(self):
        self.settle("--prover.batch_blocks=1")
        self.await_jobs(PROVEN, PROVEN)
        self.freeze()
        with Process(TANDEM, "prover", "work", "--home", self.home):
            self.daemon.says("proof waits for L1.*last=4", 3 * PROOF_S)
        self.daemon.stop()
        self.assertEqual(self.l1.status(self.chain)["proven"], PROVEN)
        for path in (*self.home.glob("data/jobs.db*"), self.archive / "proving"):
            path.unlink()
        self.govern(self.chain, "resume()")
        self.settle()
        self.wait("L1 takes them", lambda: self.l1.status(self.chain)["proven"] == COMMITTED, PROOF_S)
        self.wait("their files go", lambda: not any((self.archive / "unsent").iterdir()), PROOF_S)
        self.assertNotIn("job added", self.daemon.text())


def load_tests(loader, *_):
    loader.testNamePatterns = [f"*{name}*" for name in CHOSEN] or None
    classes = [Release2, Release3] + [Proofs] * ("--prove" in sys.argv)
    return unittest.TestSuite(map(loader.loadTestsFromTestCase, classes))


if __name__ == "__main__":
    skip_unless(ANVIL and CONTRACTS.exists(), "it needs anvil (make npm) and `tandem l1 build`")
    sys.exit(run_counted(__name__))
