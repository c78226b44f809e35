#!/usr/bin/env python3
"""SIGKILL at random moments: four validators under load lose one of them, or all, again and again. What any node ever
called final stays, on all nodes; no node's head goes back; nobody signs twice; and all go on within a bound.

Usage: kill.py TANDEM [--kills 20] [--seed 1]"""
import argparse
import random
import signal
import sys
import time
import unittest

from tests.lib.counted import run_counted
from tests.lib.network import NODES, Network
from tools.lib.waiting import until

EVERYBODY_SHARE = 0.15  # of the kills take all four at once

PARSER = argparse.ArgumentParser()
PARSER.add_argument("tandem")
PARSER.add_argument("--kills", type=int, default=20)
PARSER.add_argument("--seed", type=int, default=1)
GIVEN = PARSER.parse_args()


class Kills(unittest.TestCase):
    def setUp(self):
        self.net = self.enterContext(Network(GIVEN.tandem))
        self.rng = random.Random(GIVEN.seed)
        self.nodes = {}
        self.told = {}  # height -> hash, by whichever node
        self.heads = [0] * NODES

    def hash(self, node, height):
        return self.net.rpc(node).block(height)["hash"]

    def start(self, node):
        self.nodes[node] = self.net.start_node(node)

    def note(self):
        """What each node says now, to be held against it later."""
        for node in range(NODES):
            height = self.net.head(node)
            self.assertGreaterEqual(height, self.heads[node], f"the head of n{node} went back")
            self.heads[node] = height
            if height > 0:
                self.assertEqual(self.told.setdefault(height, self.hash(node, height)), self.hash(node, height))

    def kill(self, count):
        time.sleep(self.rng.uniform(0.05, 1.0))
        self.note()
        everybody = self.rng.random() < EVERYBODY_SHARE
        victims = list(range(NODES)) if everybody else [self.rng.randrange(NODES)]
        for node in victims:
            self.assertIsNone(self.nodes[node].poll(), f"n{node} ended by itself")
            self.nodes[node].kill()
        for node in victims:
            self.nodes[node].wait()
        time.sleep(self.rng.uniform(0, 0.4))
        for node in victims:
            self.start(node)
        for node in victims:
            until(f"n{node} answers after kill {count}", lambda n=node: self.net.head(n) >= 0)
        before = max(map(self.net.head, range(NODES)))
        until(f"all go on after kill {count} of {victims} at height {before}",
              lambda: min(map(self.net.head, range(NODES))) > before)

    def test_nothing_that_was_final_is_lost(self):
        self.net.make_homes("-n", NODES, "--block-interval", 200, how=signal.SIGKILL)
        for node in range(NODES):
            self.start(node)
        until("the first blocks", lambda: min(map(self.net.head, range(NODES))) >= 1)
        self.net.start("testnet", "load", "--tps", 20, "--seconds", 36000, "--dir", self.net.dir)
        for count in range(GIVEN.kills):
            self.kill(count)
        self.note()
        top = min(map(self.net.head, range(NODES)))
        for height in range(1, top + 1):
            hashes = {self.hash(node, height) for node in range(NODES)}
            self.assertEqual(len(hashes), 1, f"height {height}")
            self.assertEqual(self.told.get(height, min(hashes)), min(hashes), f"height {height} was told otherwise")
        for node in range(NODES):
            log = self.net.log(node)
            for line in ("evidence of misbehaviour", "signs nothing until", "ERROR"):
                self.assertNotIn(line, log, f"n{node}")
        for node in self.nodes.values():
            node.send_signal(signal.SIGTERM)
        self.assertEqual([node.wait(timeout=30) for node in self.nodes.values()], [0] * NODES)
        print(f"{GIVEN.kills} kills, {top} blocks, {len(self.told)} acknowledged heads held", file=sys.stderr)


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
