#!/usr/bin/env python3
"""Connections cannot take the file descriptors that a node's files need. Usage: descriptors.py TANDEM"""
import contextlib
import os
import resource
import socket
import sys
import unittest

from tests.lib.counted import run_counted
from tests.lib.network import Network
from tools.lib.waiting import until

BINARY = sys.argv.pop()
NEEDED, FEW, SPARE = 2880, 700, 128


class Descriptors(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        if cls.hard < NEEDED:
            raise unittest.SkipTest(f"the hard limit of open files is below {NEEDED}")
        resource.setrlimit(resource.RLIMIT_NOFILE, (NEEDED, cls.hard))
        cls.net = cls.enterClassContext(Network(BINARY))
        cls.net.make_homes("-n", 1, "--block-interval", 50)

    def start(self, *limits):
        (self.net.home() / "log").write_text("")
        node = self.net.start_node(0, preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_NOFILE, limits))
        self.enterContext(node).says("node ready")
        return node

    def test_the_soft_limit_is_raised(self):
        node = self.start(FEW, self.hard)
        self.assertEqual(resource.prlimit(node.pid, resource.RLIMIT_NOFILE), (NEEDED, self.hard))
        self.assertNotIn("T1093", node.text())

    def test_a_low_hard_limit_means_fewer_connections(self):
        node = self.start(FEW, FEW)
        self.assertIn("T1093", node.text())
        for port in (self.net.base + offset for offset in (0, 1, 1000)):
            for _ in range(FEW // 2):
                with contextlib.suppress(TimeoutError):
                    self.enterContext(socket.create_connection(("127.0.0.1", port), timeout=0.01))
        blocks = node.text().count("block final")
        until("more blocks", lambda: node.text().count("block final") > blocks + 10)
        self.assertLess(len(os.listdir(f"/proc/{node.pid}/fd")), FEW - SPARE)


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
