#!/usr/bin/env python3
"""Connections cannot take the file descriptors that a node's files need. Usage: descriptors.py TANDEM"""
import contextlib
import os
import pathlib
import resource
import socket
import subprocess
import sys
import tempfile
import unittest

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "lint"))

from counted import run_counted  # noqa: E402
from waiting import free_base, until  # noqa: E402

BINARY = sys.argv.pop()
NEEDED, FEW, SPARE = 2880, 700, 128


class Descriptors(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        if cls.hard < NEEDED:
            raise unittest.SkipTest(f"the hard limit of open files is below {NEEDED}")
        resource.setrlimit(resource.RLIMIT_NOFILE, (NEEDED, cls.hard))
        folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory())) / "net"
        cls.base, cls.home = free_base(), folder / "n0"
        for words in (["up", "--l1", "off", "-n", "1", "--base-port", str(cls.base),
                       "--block-interval", "50", "--detach"],
                      ["down"]):
            subprocess.run([BINARY, "testnet", *words, "--dir", folder], capture_output=True, timeout=120, check=True)

    def start(self, *limits):
        with open(self.home / "log", "w") as log:
            node = subprocess.Popen([BINARY, "start", "--home", self.home], stdin=subprocess.DEVNULL, stderr=log,
                                    preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_NOFILE, limits))
        self.addCleanup(node.wait)
        self.addCleanup(node.kill)
        until("the node", lambda: " ready " in self.log())
        return node

    def log(self):
        return (self.home / "log").read_text()

    def test_the_soft_limit_is_raised(self):
        node = self.start(FEW, self.hard)
        self.assertEqual(resource.prlimit(node.pid, resource.RLIMIT_NOFILE), (NEEDED, self.hard))
        self.assertNotIn("T1093", self.log())

    def test_a_low_hard_limit_means_fewer_connections(self):
        node = self.start(FEW, FEW)
        self.assertIn("T1093", self.log())
        for port in (self.base, self.base + 1, self.base + 1000):
            for _ in range(FEW // 2):
                with contextlib.suppress(TimeoutError):
                    self.enterContext(socket.create_connection(("127.0.0.1", port), timeout=0.01))
        blocks = self.log().count("block final")
        until("more blocks", lambda: self.log().count("block final") > blocks + 10)
        self.assertLess(len(os.listdir(f"/proc/{node.pid}/fd")), FEW - SPARE)


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
