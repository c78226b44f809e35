#!/usr/bin/env python3
"""The address index in a real node that is killed, and whose files fail. Usage: test_address_index.py TANDEM"""
import shutil
import signal
import sys
import unittest

from tests.lib.counted import run_counted
from tests.lib.network import Network
from tools.lib.process import Process
from tools.lib.wallet import FIRST_KEY, Key, unsigned

TANDEM = sys.argv.pop()
HEIR = "0x" + "dead".zfill(40)
DESTROYS = bytes.fromhex("61deadff")


class AddressIndex(unittest.TestCase):
    def setUp(self) -> None:
        self.net = self.enterContext(Network(TANDEM))
        self.net.make_homes("-n", 1, "--block-interval", 100)
        self.folder = self.net.home() / "data/chain.db.addresses"
        self.sent: list[str] = []

    def start_and_send(self, *options: str) -> Process:
        node = self.net.start_node(0, *options)
        node.until("the node", self.net.node_status)
        raw = Key(FIRST_KEY).signed(unsigned(len(self.sent), None, 1, 500000, DESTROYS, cap=10**11))
        self.sent.insert(0, self.net.l2("eth_sendRawTransactionSync", raw)["transactionHash"])
        return node

    def search(self) -> list[str] | str:
        reply = self.net.l2.reply("ots_searchTransactionsBefore", HEIR, 0, 25)
        return str(reply["error"]) if "error" in reply else [tx["hash"] for tx in reply["result"]["txs"]]

    def test_it_is_whole_after_a_pause_a_kill_and_damage(self) -> None:
        self.start_and_send("--storage.address_index=false").stop()
        node = self.start_and_send()
        self.assertEqual(self.search(), self.sent)
        node.stop()
        self.start_and_send().stop(signal.SIGKILL)
        node = self.start_and_send()
        self.assertEqual(self.search(), self.sent)
        node.stop()
        node = self.start_and_send()
        self.assertEqual(self.search(), self.sent)
        max(self.folder.iterdir()).write_bytes(b"")
        self.assertIn("address index", self.search())
        node.says("T1209")
        node.until("the repair", lambda: self.search() == self.sent)

    def test_failures_and_gaps_are_shown(self) -> None:
        self.start_and_send("--storage.address_index=false").stop(signal.SIGKILL)
        for history in self.folder.parent.glob("chain.db.window*"):  # as after a power cut
            history.unlink()
        shutil.rmtree(self.folder)
        self.folder.touch()
        node = self.start_and_send()
        node.says("T1209")
        self.assertIn("address index: cannot use its folder", str(self.net.node_status()["affected"]))
        self.assertIn("tandem_address_index_behind 1", self.net.page("/metrics")[1])
        self.folder.unlink()
        node.says("T1210")
        node.until("health", lambda: "tandem_address_index_behind 0" in self.net.page("/metrics")[1])
        self.assertEqual(self.search(), self.sent[:1])
        self.assertGreater(self.net.node_status()["address_index"]["first"], 1)


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
