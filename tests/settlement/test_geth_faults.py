#!/usr/bin/env python3
"""`tandem settle` and the other senders on a real geth: reorgs and prices around its blob pool, and a crash.

    test_geth_faults.py TANDEM L1_BATCHES --l1 geth [TEST...]

The chain is that of upgraded.py. A block comes when the pools have something for it, so that blocks can be counted."""
import json
import sys
import unittest
from unittest import mock

from testnet.l1.geth import engine
from testnet.l1.geth.geth import GETH, NO_GETH
from tests.lib.counted import run_counted, skip_unless
from tests.settlement.upgraded import CHAIN, CHOSEN, INFINITY_OPENING, TANDEM, Case
from tools.lib import ports
from tools.lib.abi import GWEI
from tools.lib.crypto import rlp
from tools.lib.process import Process, run
from tools.lib.rpc import page
from tools.lib.wallet import DEV_KEYS, Key, unsigned

BLOB_GAS = 1 << 17
ANY_AGE = ("--l1.max_head_age", "0s")
BEHIND = "endpoints are behind"


class GethCase(Case):
    def begin(self, *options):
        """Starts the daemon, and lets it finish what the stored chain has left to do."""
        self.account = "0x" + json.loads((self.home / "l1/key.json").read_text())["address"].removeprefix("0x")
        self.add(400)
        self.settle(*ANY_AGE, *options)
        self.committed()
        self.wait("its calls are final", lambda: self.l1.nonce(self.account, "finalized") == self.next_nonce())
        self.first_block = self.l1.height() + 1

    def next_nonce(self):
        return self.l1.nonce(self.account, "pending")

    def await_pooled(self):
        self.wait("a pooled transaction", lambda: self.next_nonce() > self.l1.nonce(self.account), mining=False)

    def blocks_until_committed(self):
        before = self.l1.height()
        while self.l1.status(CHAIN)["committed"] < self.count:
            self.await_pooled()
            self.mine()
        return self.l1.height() - before

    def assert_no_revert(self):
        receipts = [receipt for number in range(self.first_block, self.l1.height() + 1)
                    for receipt in self.l1("eth_getBlockReceipts", hex(number))]
        self.assertEqual({receipt["status"] for receipt in receipts}, {"0x1"})


class Mainnet(GethCase):
    def test_a_reorg_behind_blobs_costs_few_blocks_and_no_revert(self):
        self.begin()
        for is_killed in (False, True):
            data, _ = self.add(5000), self.add(400)
            self.await_pooled()
            self.mine()
            self.await_pooled()  # the plain commit, which builds on the blobs
            self.assertEqual(self.blobs("commit")[-2:], [1, 0])
            if is_killed:
                self.stop()
            self.l1.reorg(1, "pool")
            if is_killed:
                self.settle(*ANY_AGE)
            self.process.says(f"T1420.*commit {self.count - 2}.*as after a reorg")
            self.assertLessEqual(self.blocks_until_committed(), 5)
            self.assertRegex(self.process.text(), f"T1420.*commit {self.count - 1}.*builds on")
            self.assertEqual(self.blobs("commit")[-2:], [1, 0])
            self.assert_published(data, self.l1.beacon, number=self.count - 2)
        self.assert_no_revert()
        self.assertNotIn("T1425", self.process.text())

    def test_a_call_that_reverts_for_anothers_undone_commit_does_not_wait_for_finality(self):
        self.begin()
        self.stop()
        self.add(400)
        self.add(400)
        with mock.patch.object(self.endpoint, "refuse", lambda _: "insufficient funds"):  # only to see the call
            self.settle(*ANY_AGE)
            self.wait("a commit", lambda: self.endpoint.rejected, mining=False)
            self.stop()
        for path in (self.home / "l1").glob("*.db*"):
            path.unlink()
        self.send("0x" + self.endpoint.rejected[0].data.hex())
        self.settle(*ANY_AGE)
        self.await_pooled()
        self.l1.reorg(1)
        self.wait("the revert", lambda: "T1419" in self.process.text())
        self.assertLessEqual(self.blocks_until_committed(), 5)

    def start(self, *words):
        return self.enterContext(Process(TANDEM, *words, "--home", self.home, "--l1.endpoints", self.endpoint.url,
                                         *ANY_AGE))

    def start_node(self):
        """Its peers are nowhere. Returns the address of its pages."""
        genesis, listening = json.loads((self.home / "genesis.json").read_text()), ports.listening()
        for validator in genesis["validators"]:
            validator["port"] = ports.free_port()
        (self.home / "genesis.json").write_text(json.dumps(genesis))
        self.start("start", "--p2p.peers=", *ports.flags(listening))
        return listening["ops.listen"]

    def shows(self, address, text):
        self.wait(text, lambda: text in page(f"http://{address}")[1], mining=False)

    def test_nothing_is_signed_on_a_head_that_a_crash_has_rewound(self):
        self.l1.stop()
        self.l1.start()  # a clean stop saves the state that the crash leads back to
        self.begin()
        seen = self.home / "l1/finalized.json"
        self.wait("it has seen that", lambda: json.loads(seen.read_text())["block"] >= self.first_block)
        self.l1.stop(kill=True)
        sent = self.endpoint.calls["eth_sendRawTransaction"]
        self.l1.start(feed=False)
        self.addCleanup(self.l1.feed)
        self.assertLess(self.l1.status(CHAIN)["committed"], self.count)
        self.process.says(f"T1421.*{BEHIND}.*was finalized")
        self.stop()
        self.settle(*ANY_AGE)
        self.process.says("(?s)T1421.*T1421")

        node = self.start_node()
        self.shows(f"{node}/metrics", "tandem_l1_settle_blocked 1")
        self.shows(f"{node}/metrics", "tandem_l1_read_blocked 1")
        self.shows(f"{node}/healthz", BEHIND)
        reading = ("--home", self.home, "--l1.endpoints", self.l1.url, *ANY_AGE)
        self.assertIn(BEHIND, run(TANDEM, "l1", "status", "--json", *reading).json()["behind"])
        self.assertIn(BEHIND, run(TANDEM, "gov", "list", *reading).stderr)
        self.assertRegex(run(TANDEM, "doctor", *reading, "--p2p.peers=", code=1).stdout, "✗ L1 endpoint.*behind")
        deposit = self.start("bridge", "deposit", "1gwei", "--no-wait", "--sender", self.net / "l1/deployer")
        deposit.says(BEHIND)
        self.assertEqual(self.endpoint.calls["eth_sendRawTransaction"], sent)
        deposit.close()

        self.l1.feed()
        self.add(400)
        self.committed()
        self.assertEqual(len(self.sent("commit")), 2)
        self.assert_no_revert()
        self.shows(f"{node}/metrics", "tandem_l1_settle_blocked 0")


class DearBlobs(GethCase):
    """Each blob makes blob gas e^4 times dearer, for good. Mainnet's schedule would take thousands of blobs."""

    @classmethod
    def setUpClass(cls):
        def steep(*arguments):
            genesis = engine.mainnet_genesis(*arguments)
            genesis["config"]["blobSchedule"]["bpo2"] = {"target": 0, "max": 6, "baseFeeUpdateFraction": BLOB_GAS // 4}
            return genesis

        with mock.patch("testnet.l1.geth.control.mainnet_genesis", steep):
            super().setUpClass()

    def price_out_a_commit(self):
        """A stranger's six empty blobs go ahead of it, and blob gas then costs 26 gwei."""
        self.options = ("--l1.max_fee_gwei", 10)
        self.begin(*self.options)
        data = self.add(5000)
        self.await_pooled()
        self.assertEqual(self.blobs("commit")[-1], 1)
        self.stop()
        key, point = Key(DEV_KEYS[2]), bytes.fromhex(INFINITY_OPENING[-96:])
        fields = [*unsigned(self.l1.nonce(key.address), key.address, 0, chain=engine.L1_CHAIN_ID, tip=100 * GWEI),
                  GWEI, [bytes.fromhex(INFINITY_OPENING[:64])] * 6]
        wrapped = [fields + key.signature(3, fields), 1, [bytes(BLOB_GAS)] * 6, [point] * 6, [point] * 128 * 6]
        self.l1("eth_sendRawTransaction", "0x03" + rlp(wrapped).hex())
        self.l1.mine(2)
        self.assertGreater(int(self.l1("eth_blobBaseFee"), 16), 10 * GWEI)
        return data

    def test_a_commit_that_is_priced_out_changes_to_calldata_and_lets_other_calls_pass(self):
        data = self.price_out_a_commit()
        self.prove(self.count - 2)
        self.settle(*ANY_AGE, *self.options)
        self.endpoint.refuse = lambda tx: not tx.data and 503
        self.wait("a signed cancellation", lambda: self.endpoint.rejected)
        self.stop()
        self.endpoint.refuse = None
        self.settle(*ANY_AGE, *self.options)
        self.committed()
        self.wait("finalize", lambda: self.l1.status(CHAIN)["finalized"] == self.count - 1)
        self.assertEqual({tx.blobs for tx in self.endpoint.accepted if not tx.data}, {1})
        self.assertEqual(self.blobs("commit")[-2:], [1, 0])
        self.assert_published(data)
        self.assert_no_revert()
        self.assertRegex(self.process.text(), "T1420.*priced out")
        self.assertNotIn("T1425", self.process.text())

    def test_it_changes_to_calldata_also_if_nothing_else_waits(self):
        data = self.price_out_a_commit()
        self.settle(*ANY_AGE, *self.options)
        self.committed()
        self.assertEqual(self.blobs("commit")[-2:], [1, 0])
        self.assert_published(data)

    def test_where_only_blobs_may_carry_data_they_still_make_way(self):
        self.price_out_a_commit()
        self.prove(self.count - 2)
        self.settle(*ANY_AGE, *self.options, "--l1.data", "blobs")
        self.wait("finalize", lambda: self.l1.status(CHAIN)["finalized"] == self.count - 1)
        self.wait("the reason", lambda: "T1414" in self.process.text())
        self.assertEqual(self.l1.status(CHAIN)["committed"], self.count - 1)


if __name__ == "__main__":
    skip_unless(GETH, NO_GETH)
    unittest.defaultTestLoader.testNamePatterns = [f"*{name}*" for name in CHOSEN] or None
    sys.exit(run_counted(__name__))
