#!/usr/bin/env python3
"""The main job, as `make testnet` does it: a transfer by cast and a call of Multicall3 by ethers, too large for one segment, are made
final, committed, proven and finalized, and then L1, `tandem status`, JSON-RPC and the dashboard all name one state.
A withdrawal shares their proof and is claimed on L1, and a deposit arrives.
Times are printed, not judged.
With --postgres (`make fleet`) the jobs are on a server of the test's
own; with --hardhat (`make main-job-hardhat`) L1 is Hardhat's node."""
import contextlib
import hashlib
import re
import shutil
import sys
import time
import unittest

from tests.lib.anvil import cast
from tests.lib.browser import Browser
from tests.lib.counted import run_counted
from tests.lib.network import Network
from tests.lib.paths import WALLETS
from tests.lib.postgres import Postgres
from tests.lib.walk import SWITCH, arguments
from tools.lib.abi import calldata
from tools.lib.process import run
from tools.lib.waiting import until

OPTIONS = arguments(__doc__, postgres=SWITCH, hardhat=SWITCH)
TANDEM = OPTIONS.tandem
SERVER = Postgres(tls=True) if OPTIONS.postgres else None
L1_NODE = "hardhat" if OPTIONS.hardhat else OPTIONS.l1
PATIENCE_S = 1500
TO = "0x" + "d1" * 20
RECIPIENT = "0x" + "d2" * 20
SYSTEM_BRIDGE = "0x" + "8001".rjust(40, "0")
# The least budget has the smallest segments.  A cell takes ten bytes or more, and a native unit is 100 cells.
MEMORY_GIB = 3
SEGMENT_UNITS_MAX = (MEMORY_GIB << 30) // 10 // 100
needs_proof = unittest.skipIf(OPTIONS.no_proof, "this run makes no proof")


class MainJob(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.net, began = cls.enterClassContext(Network(TANDEM)), time.monotonic()
        cls.dir, cls.l2, cls.l1 = cls.net.dir, cls.net.l2, cls.net.l1
        cls.net.supervise("-n", 4, "--l1", L1_NODE,
                          *(["--prover", "mock"] if OPTIONS.no_proof else ["--prover-memory", MEMORY_GIB]),
                          *(["--queue", SERVER.queue] if SERVER else []))
        keys = cls.net.keys
        print(f"first final block after {time.monotonic() - began:.1f} s")
        # By a wallet, since the contracts may not be on L1 yet: it must be in the first batch.
        cls.withdrawal = cast("send", SYSTEM_BRIDGE, "withdraw(address)", RECIPIENT, "--value", "2ether",
                              "--private-key", keys[2], "-r", cls.l2, "--async")
        cls.sent = [cls.withdrawal, cast("send", TO, "--value", 3, "--private-key", keys[0], "-r", cls.l2, "--async"),
                    run("node", "multicall.mjs", cls.l2, keys[1], SEGMENT_UNITS_MAX, cwd=WALLETS).json()["hash"]]
        cls.receipts = receipts = [cls.l2.receipt(tx) for tx in cls.sent]
        cls.height = max(int(receipt["blockNumber"], 16) for receipt in receipts)
        for stage in ("committed", "proven", "settled"):
            cls.wait_for(stage)
            print(f"block {cls.height} {stage} after {time.monotonic() - began:.0f} s", flush=True)
        until("n0 has heard of it", lambda: min(cls.status()["finalized"], cls.status()["l1"]["final_block"]) >= cls.height)
        cls.print_rhythm()

    @classmethod
    def wait_for(cls, stage):
        def reached():
            screen = cls.net.screen()
            return any(int(height) >= cls.height for height in re.findall(stage + r" (\d+)", screen[-1000:]))
        until(stage, reached, PATIENCE_S)

    @classmethod
    def status(cls, node=0):
        return run(TANDEM, "status", "--json", "--home", cls.dir / f"n{node}").json()

    @classmethod
    def print_rhythm(cls):
        blocks = [cls.l2.block(n) for n in range(2, cls.status()["latest"])]
        times = [int(block["tandem"]["timestampMs"], 16) for block in blocks]
        off = sorted(abs(b - a - 1000) for a, b in zip(times, times[1:]))
        print(f"{len(off)} block intervals: p99 {off[len(off) * 99 // 100]} ms, at most {off[-1]} ms off their second")

    def bridge(self, *words):
        return run(TANDEM, "bridge", *words, "--sender", self.net.accounts[2].file, "--home", self.dir / "n1", "--json").json()

    def test_a_withdrawal_is_claimed_and_a_deposit_arrives(self):
        bridge = self.l2("tandem_l1Contracts")["bridge"]
        before = self.l1.balance(bridge)
        self.assertEqual(self.bridge("claim", self.withdrawal)["claims"][0]["status"], "claimed")
        self.assertEqual(self.bridge("deposit", "0.5ether", "--to", RECIPIENT)["status"], "executed")
        until("n0 has the block that n1 reported", lambda: self.l2.balance(RECIPIENT))
        self.assertEqual([rpc.balance(RECIPIENT) for rpc in (self.l1, self.l2)],
                         [2 * 10**18, 10**18 // 2])
        # Base fees leave the bridge too, as rewards.
        self.assertAlmostEqual(before - self.l1.balance(bridge), 15 * 10**17, delta=10**17)

    def test_l1_has_the_state_that_every_node_shows(self):
        for node in range(4):
            def agreed():
                l1 = self.status(node)["l1"]
                # Not `cast call`: it sends both `input` and `data`, which Hardhat refuses.
                call = {"to": l1["contract"], "data": calldata("finalState()")}
                return l1["final_state"] == self.l1("eth_call", call, "latest") and l1
            l1 = until(f"n{node} and L1 agree", agreed)
            self.assertEqual(self.l2.block(l1["final_block"])["tandem"]["stateCommitment"], l1["final_state"])
            self.assertEqual(self.l2("eth_getBalance", TO, hex(l1["final_block"])), "0x3")

    @needs_proof
    def test_the_jobs_went_through_the_queue_that_was_named(self):
        self.assertEqual((self.dir / "n0/data/jobs.db").exists(), SERVER is None)
        if SERVER:
            proof = self.l2("tandem_getBatchProof", "0x0")["proof"][2:]
            self.assertIn(hashlib.sha256(bytes.fromhex(proof)).hexdigest(), SERVER.sql(
                "SELECT sha256(bytes) FROM tandem_jobs.jobs JOIN tandem_jobs.artefacts ON hash = proof"))
            self.assertRegex(run(TANDEM, "prover", "list", "--home", self.dir / "n0").stdout, r"join of( \d+){2,4} +done")

    def test_l1_is_the_node_that_was_named(self):
        self.assertIn(L1_NODE, self.l1("web3_clientVersion").lower())

    def test_wallets_are_told(self):
        for tx in self.sent:
            self.assertEqual(self.l2("tandem_getFinality", tx)["stage"], "finalized")
        self.assertEqual(self.l2("tandem_getBatch", "0x0")["stage"], "finalized")

    @needs_proof
    def test_wallets_get_the_proof(self):
        (self.dir / "proof").write_bytes(bytes.fromhex(self.l2("tandem_getBatchProof", "0x0")["proof"][2:]))
        self.assertIn("valid", run(TANDEM, "prover", "verify", self.dir / "proof").stdout)

    @needs_proof
    def test_the_call_took_more_than_one_segment(self):
        call = self.receipts[-1]
        self.assertEqual(call["status"], "0x1")
        self.assertGreaterEqual(int(call["tandem"]["nativeUsed"], 16), SEGMENT_UNITS_MAX * 9 // 10)
        self.assertGreater(max(map(int, re.findall(r"(\d+) of \1 segments", self.net.screen())), default=0), 1)

    @needs_proof
    def test_the_live_line_showed_segments_and_time_left(self):
        self.assertRegex(self.net.screen(), r"proving batch [\d–]+, [\w ]+, \d+ of \d+ segments, \d+ %, \d+ (s|min) left")

    def test_resubmit_is_heard(self):
        self.assertIn("is sent now", run(TANDEM, "l1", "resubmit", "--home", self.dir / "n1").stdout)

    def test_the_dashboard_shows_it(self):
        if shutil.which("chromium") is None:
            self.skipTest("no chromium here (make deps-all)")
        before = self.status()["l1"]["final_state"]
        browser = self.enterContext(Browser())
        browser.open(f"{self.net.ops}/#/tx/{self.sent[-1]}")
        until("all steps", lambda: len(browser.texts(".steps .done")) == 4)
        browser.click('dd a[href*="batch"]')
        batch = self.l2("tandem_getBatch", {"blockNumber": self.receipts[-1]["blockNumber"]})
        browser.shows(batch["postState"])
        browser.click("nav a", "Overview")
        browser.shows("of 4 online")
        page = browser.value("document.getElementById('overview').outerHTML + document.getElementById('cause').innerText")
        strip = dict(re.findall(r'<span class="dim">([\w ]+)</span><b>(\d+)</b>', page))
        for stage in ("final", "committed", "proven", "settled"):
            self.assertGreaterEqual(int(strip[stage]), self.height, stage)
        self.assertTrue(before in page or self.status()["l1"]["final_state"] in page)
        self.assertIn("4 of 4 online", page)
        self.assertNotIn("cannot reach the node", page)


if __name__ == "__main__":
    with SERVER or contextlib.nullcontext():
        sys.exit(run_counted(__name__))
