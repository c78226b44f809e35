#!/usr/bin/env python3
"""A validator that lost its sign guard. Started with an empty one in the same epoch, it follows, signs nothing
and says so, until the next epoch; then it signs again and is ready. Real processes, epochs of 64 blocks.
Usage: lost_guard.py TANDEM"""
import sys
import unittest

from tests.lib.counted import run_counted
from tests.lib.network import NODES, Network
from tests.lib.simulator import enter_simulator
from tools.lib.process import run
from tools.lib.waiting import until

BINARY = sys.argv.pop()

EPOCH_BLOCKS = 64  # the shortest that the protocol allows
MARGIN = 8  # more blocks than can be in flight


class LostGuard(unittest.TestCase):
    def setUp(self):
        self.net, self.nodes = self.enterContext(Network(BINARY)), {}
        self.net.make_homes("-n", NODES, "--block-interval", 0, "--epoch-length", EPOCH_BLOCKS)

    def lose_guard(self, i):
        for file in self.net.home(i).glob("guard.db*"):
            file.unlink()
        run(BINARY, "guard", "new", "--home", self.net.home(i))

    def start(self, i):
        self.nodes[i] = self.net.start_node(i, "--mempool.idle_wait=0s")

    def votes(self):
        return any(v["self"] and v["last_vote_round"] > 0 for v in self.net.node_status(3).get("validators", []))

    def halt_within_an_epoch(self):
        """Node 3 certifies some blocks and stops. False if that was too near another epoch."""
        self.start(3)
        first = max(until("status", lambda i=i: self.net.node_status(i))["final"] for i in self.nodes)
        until("blocks", lambda: self.net.node_status(0)["final"] >= first + MARGIN)
        self.nodes[3].stop()
        return MARGIN <= self.net.node_status(0)["final"] % EPOCH_BLOCKS < EPOCH_BLOCKS - MARGIN

    def test_it_is_silent_until_the_next_epoch_and_ready_after(self):
        # Without node 2 the quorum needs node 3, so the epoch in which it signed cannot end unobserved.
        for i in (0, 1):
            self.start(i)
        until("a halt", self.halt_within_an_epoch)
        for i in (0, 1):  # they forget its messages, and keep only certificates
            self.nodes[i].stop()
        for i in (0, 1):
            self.start(i)
        self.lose_guard(3)
        self.start(3)
        passive = until("passive", lambda: [s for s in [self.net.node_status(3)] if s.get("mode") == "passive"])[0]
        code, why = self.net.page("/readyz", 3)
        self.assertEqual(code, 503)
        self.assertIn("signs nothing until the next epoch", why)
        until("its warning", lambda: "code=T1110" in self.net.log(3))
        self.start(2)
        active = until("active", lambda: [s for s in [self.net.node_status(3)] if s["mode"] == "active"], 180)[0]
        self.assertGreater(active["epoch"], passive["epoch"])
        until("ready", lambda: self.net.page("/readyz", 3)[0] == 200)
        until("votes", self.votes)
        self.assertIsNone(self.nodes[3].poll())
        self.assertNotIn("code=T1101", self.net.log(0), "it signed against itself")

    def test_it_waits_by_itself_when_no_peer_has_its_signatures(self):
        for i in range(NODES):
            self.start(i)
        until("votes", self.votes)
        self.nodes[3].stop()
        final = until("status", self.net.node_status)["final"]
        until("new blocks", lambda: self.net.node_status()["final"] >= final + MARGIN)
        for i in range(3):
            self.nodes[i].stop()
        self.lose_guard(3)
        for i in range(NODES):
            self.start(i)
        until("its warning", lambda: "code=T1110" in self.net.log(3))
        until("votes", self.votes, 180)
        self.assertNotIn("code=T1101", self.net.log(0))


if __name__ == "__main__":
    enter_simulator(BINARY)
    sys.exit(run_counted(__name__))
