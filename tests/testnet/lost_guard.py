#!/usr/bin/env python3
"""A validator that lost its sign guard, as docs/operate/troubleshooting.md says to bring it back: with an empty guard it follows, signs nothing
and says so, until the next epoch; then it signs again and is ready. Real processes, epochs of 64 blocks. Usage: lost_guard.py TANDEM"""
import sys
import unittest

from tests.lib.counted import run_counted
from tests.lib.network import NODES, Network
from tests.lib.process import run
from tests.lib.waiting import until

BINARY = sys.argv.pop()

EPOCH_BLOCKS = 64  # the shortest that the protocol allows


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

    def test_it_is_silent_until_the_next_epoch_and_ready_after(self):
        for i in range(NODES):
            self.start(i)
        until("blocks", lambda: self.net.node_status(3).get("latest", 0) >= 4)
        self.nodes[3].stop()
        self.lose_guard(3)
        self.start(3)
        passive = until("passive", lambda: [s for s in [self.net.node_status(3)] if s.get("mode") == "passive"])[0]
        code, why = self.net.page("/readyz", 3)
        if self.net.node_status(3)["mode"] == "passive":
            self.assertEqual(code, 503)
            self.assertIn("signs nothing until the next epoch", why)
        self.assertIn("code=T1110", self.net.log(3))
        active = until("active", lambda: [s for s in [self.net.node_status(3)] if s["mode"] == "active"])[0]
        self.assertGreater(active["epoch"], passive["epoch"])
        until("ready", lambda: self.net.page("/readyz", 3)[0] == 200)
        until("votes", lambda: next(v for v in self.net.node_status(3)["validators"] if v["self"])["last_vote_round"] > 0)
        self.assertIsNone(self.nodes[3].poll())
        self.assertNotIn("code=T1101", self.net.log(0), "it signed against itself")


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
