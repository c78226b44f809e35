#!/usr/bin/env python3
"""The tests' two kinds of L1 do the same when told the same, so that a walk means the same on both."""
import sys
import unittest

from testnet.l1.geth.control import creation
from testnet.l1.geth.geth import GETH, NO_GETH
from tests.lib.anvil import ETHEREUM, NO_ANVIL, RETURNS_TRUE, Anvil
from tests.lib.counted import run_counted
from tests.lib.geth_l1 import GethL1
from tests.lib.paths import ANVIL
from tools.lib.abi import ETHER, GWEI
from tools.lib.rpc import Refused

NOBODY = "0x" + "d0" * 20
READS_SLOT_0 = "0x5f545f5260205ff3"
ASKS_CALLER = "0x60205f5f5f335afa505f513355"  # stores what its caller answers, in the slot of the caller's address


class Both:
    def send(self, to, data="0x", sender=None):
        sent = self.l1.submit(sender or self.l1("eth_accounts")[0], to, data)
        self.l1.mine()
        return self.l1.receipt(sent)

    def test_a_contract_gets_other_storage_sends_and_gets_other_code(self):
        reader, asker = (self.send(None, creation(code))["contractAddress"] for code in (READS_SLOT_0, ASKS_CALLER))
        self.l1.set_storage(reader, 0, 77)
        self.send(asker, sender=reader)
        self.assertEqual(int(self.l1("eth_getStorageAt", asker, reader, "latest"), 16), 77)
        self.assertEqual(self.l1("eth_getCode", reader, "latest"), READS_SLOT_0)
        self.l1.set_code(reader, RETURNS_TRUE)
        self.assertEqual(self.l1.read(reader, "any()"), [1])

    def test_a_reorg_keeps_the_height_and_loses_the_transaction(self):
        sender = self.l1("eth_accounts")[1]
        self.send(NOBODY, sender=sender)
        height = self.l1.height()
        self.l1.reorg(1)
        self.l1.mine()
        self.assertEqual((self.l1.height(), self.l1.nonce(sender)), (height + 1, 0))

    def test_balance_time_fee_and_finality_move_and_are_reverted(self):
        for _ in range(2):
            snapshot, head = self.l1.snapshot(), self.l1.block()
            self.l1.set_balance(NOBODY, ETHER)
            self.l1("anvil_setNextBlockBaseFeePerGas", hex(3 * GWEI))
            self.l1.pass_time(3600)
            self.assertAlmostEqual(int(self.l1.block()["baseFeePerGas"], 16), 3 * GWEI, delta=1000)
            self.assertGreaterEqual(self.l1.time(), int(head["timestamp"], 16) + 3599)
            self.l1.hurry()
            self.assertEqual(self.l1.balance(NOBODY, "finalized"), ETHER)
            self.l1.revert(snapshot)
            self.assertEqual((self.l1.block()["hash"], self.l1.balance(NOBODY)), (head["hash"], 0))


@unittest.skipUnless(ANVIL, NO_ANVIL)
class OnAnvil(Both, unittest.TestCase):
    def setUp(self):
        self.l1 = self.enterContext(Anvil(*ETHEREUM, "--no-mining"))


@unittest.skipUnless(GETH, NO_GETH)
class OnGeth(Both, unittest.TestCase):
    def setUp(self):
        self.l1 = self.enterContext(GethL1("--txpool.nolocals", period=0))

    def test_a_killed_geth_is_behind_until_it_is_fed(self):
        """It is back at the genesis or at a clean stop, and may have the later blocks without their state."""
        for saved, keeps in (False, True), (False, False), (True, False), (True, True):
            if saved:
                self.l1.stop()
                self.l1.start()
            self.l1.set(stall=keeps)  # geth drops all later blocks once it has moved final ones to its freezer
            self.l1.mine(20)
            head, final = self.l1.block(), self.l1.block("finalized")
            self.l1("debug_chaindbCompact")  # writes them to the disk
            self.l1.stop(kill=True)
            self.l1.start(feed=False)
            self.assertLess(self.l1.height(), int((head if keeps else final)["number"], 16))
            self.l1.feed()
            self.assertEqual((self.l1.block(), self.l1.block("finalized")), (head, final))

    def test_what_geth_cannot_do_is_refused(self):
        self.assertRaisesRegex(Refused, "needs a contract", self.l1.set_code, NOBODY, RETURNS_TRUE)
        self.assertRaisesRegex(Refused, "is neither", self.l1.submit, NOBODY, NOBODY)
        self.assertRaisesRegex(Refused, "only be raised", self.l1.set_balance, self.l1("eth_accounts")[0], 0)
        self.l1.hurry()
        self.assertRaisesRegex(Refused, "0 are not final", self.l1.reorg, 1)


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
