#!/usr/bin/env python3
"""A local network end to end: four processes reach blocks, a transfer becomes final everywhere, a node killed
with SIGKILL comes back, all nodes have one chain, and nothing is left running. Usage: up.py TANDEM"""
import json
import re
import signal
import sys
import unittest

from tests.lib.counted import run_counted
from tests.lib.network import NODES, Network
from tests.lib.terminal import run_on_terminal
from tools.lib.process import is_alive, run
from tools.lib.waiting import until
from tools.lib.wallet import pay

BINARY = sys.argv.pop()
TO = "0xc0ffee" + "00" * 17


class Up(unittest.TestCase):
    def setUp(self):
        self.net = self.enterContext(Network(BINARY))

    def tandem(self, *words, code=0):
        return self.net.testnet(*words, code=code).stdout

    def up(self):
        out = self.net.up("--l1", "off", "-n", NODES)
        self.pids = self.net.pids()
        return out

    def same_chain(self):
        least = min(self.net.head(node) for node in range(NODES))
        for height in range(least + 1):
            hashes = {self.net.rpc(node).block(height)["hash"] for node in range(NODES)}
            self.assertEqual(len(hashes), 1, f"height {height}")
        return least

    def included(self, tx):
        for node in range(NODES):
            self.assertEqual(self.net.rpc(node).receipt(tx)["status"], "0x1")

    def test_life_of_a_network(self):
        out = self.up()
        self.assertIn(self.net.l2.url, out)
        self.assertIn("0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92266", out)
        self.tandem("up", code=83)
        until("height 5", lambda: min(map(self.net.head, range(NODES))) >= 5)

        self.included(pay(self.net.rpc(0), TO, 5))
        for node in range(NODES):
            self.assertEqual(self.net.rpc(node).balance(TO), 5)

        self.net.stop("processes", 3, signal.SIGKILL)
        self.tandem("ps", code=1)
        before = self.net.head(0)
        until("three go on", lambda: self.net.head(0) >= before + 2)
        again = self.net.start_node(3)
        head = self.net.head(0)
        until("n3 is at the head again", lambda: self.net.head(3) >= head)
        self.included(pay(self.net.rpc(3), TO, 5))

        self.assertGreaterEqual(self.same_chain(), 5)
        self.assertIn("one chain", self.tandem("report"))
        self.assertEqual(again.stop(seconds=20), 0)
        self.tandem("fault", "restart", "n3")
        self.assertNotIn("does not answer", self.tandem("report"), "it waits for a node that is starting")
        self.tandem("down")
        self.assertEqual([pid for pid in self.pids if is_alive(pid)], [])
        self.tandem("down")

    def test_a_terminal_gets_a_summary_and_a_pipe_everything(self):
        net = self.net
        net.callback(net.testnet, "down", code=None)
        up = BINARY, "testnet", "up", "--dir", net.dir, "--base-port", net.base, "--l1", "off", "-n", 1, "--detach"
        shown = run_on_terminal(*up)
        told = net.testnet("status", "--json").json()
        self.assertLessEqual(len(shown.splitlines()), 15, shown)
        self.assertLessEqual(max(map(len, shown.replace(str(net.dir), "").splitlines())), 80, shown)
        for part in told["rpc"], told["dashboard"], told["portal"], f"tandem testnet status --dir {net.dir}\n":
            self.assertIn(part, shown)
        self.assertEqual(re.findall(r"0x\w+", shown), [*told["accounts"][0].values()])
        everything = self.tandem("status").removeprefix("Running: ")
        self.assertIn(told["accounts"][9]["privateKey"], everything)
        for again in lambda: run_on_terminal(*up, "-v"), lambda: run(*up).stdout:
            self.tandem("down")
            self.assertIn(everything, again())

    def test_load_is_included(self):
        self.up()
        done = json.loads(self.tandem("load", "--tps", 50, "--seconds", 5, "--accounts", 20, "--json"))
        self.assertEqual((done["refused"], done["failed"]), (0, 0))
        self.assertEqual(done["included"], done["accepted"])
        self.assertGreaterEqual(done["accepted"], 240)

    def test_ctrl_c_leaves_nothing(self):
        up = self.net.supervise("--l1", "off", "-n", NODES, short_batches=True)
        self.assertEqual(json.loads((self.net.home() / "genesis.json").read_text())["batch"]["blocksMin"], 1)
        up.until("protocol version 4", lambda: self.net.protocol() == 4)
        self.assertIn("faults 0", up.says("(?m)^final .*\n")[0])
        self.pids = self.net.pids()
        self.assertTrue(all(map(is_alive, self.pids)))
        self.assertEqual(up.stop(signal.SIGINT, 30), 0, up.text())
        self.assertEqual([pid for pid in self.pids if is_alive(pid)], [])


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
