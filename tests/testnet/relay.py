#!/usr/bin/env python3
"""Big blocks of a real network travel in shards: bursts of large transactions, and what the nodes' metrics say about the
proposals that carried them. Usage: relay.py TANDEM"""
import re
import sys
import unittest

from tests.lib.counted import run_counted
from tests.lib.network import Network
from tools.lib.waiting import until
from tools.lib.wallet import FIRST_KEY, Key, sign_many

BINARY = sys.argv.pop()

TO = "0xc0ffee" + "00" * 17
NODES = 7  # shards are worth it from 260 kB; with four it would be 700, which no block can publish

DATA_BYTES = 120_000
GAS = 21_000 + 10 * DATA_BYTES  # what EIP-7623 asks for so many zeros
BURST = 5  # 600 kB: as much as a block can publish
FAR_MS = 150
BURSTS_MAX = 40  # one whose transactions came too slowly is spread over blocks


class Relay(unittest.TestCase):
    def setUp(self):
        self.net = self.enterContext(Network(BINARY))
        # Blocks closer together than delta, so that a burst is younger than that when its block is made.
        self.net.up("--l1", "off", "-n", NODES, "--block-interval", 200, "--faults")
        # Transactions travel with a proposal only while they may be on their way to the farthest peer.
        for node in range(NODES - 1):
            self.net.testnet("fault", "link", f"n{NODES - 1}->n{node}", "--delay", f"{FAR_MS}ms")
        for node in range(NODES):
            until(f"n{node} knows of a far peer", lambda n=node: self.farthest_ms(n) >= FAR_MS)

    def farthest_ms(self, node):
        return max((peer["rtt_us"] for peer in self.net.node_status(node)["peers"]), default=0) / 1000

    def metric(self, node, name, result):
        sample = rf'^tandem_relay_{name}_total{{result="{result}"}} (\d+)$'
        return int(re.search(sample, self.net.page("/metrics", node)[1], re.M)[1])

    def test_big_blocks_travel_in_shards(self):
        key = Key(FIRST_KEY)
        for i in range(BURSTS_MAX):
            raws = sign_many(self.net.l2, [(key, TO, 1, GAS, bytes(DATA_BYTES))] * BURST, tip=10**9, cap=10**11)
            hashes = self.net.rpc(i % NODES).many("eth_sendRawTransaction", [[raw] for raw in raws])
            for node in range(NODES):
                for tx in hashes:
                    self.net.rpc(node).receipt(tx)
            cut = [self.metric(node, "proposals", "cut") for node in range(NODES)]
            if sum(cut) >= 2:
                break
        whole = [self.metric(node, "proposals", "whole") for node in range(NODES)]
        print(f"cut {cut}, put together {whole}")
        self.assertGreaterEqual(sum(cut), 2)
        self.assertGreaterEqual(sum(whole), 2 * sum(cut))
        for bad in ("bad_branch", "bad_signature", "conflict", "unsound", "misplaced", "no_memory"):
            self.assertEqual([self.metric(node, "shards", bad) for node in range(NODES)], [0] * NODES, bad)


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
