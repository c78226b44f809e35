#!/usr/bin/env python3
"""A node that prunes is killed again and again: its database stays whole and stops growing, and it says what it has.
Usage: prune.py TANDEM"""
import contextlib
import sqlite3
import sys
import unittest

from tests.lib.counted import run_counted
from tests.lib.network import Network
from tests.lib.simulator import enter_simulator
from tools.lib.process import run
from tools.lib.waiting import until

BINARY = sys.argv.pop()
WINDOW, STRIDE, KILLS = 300, 500, 4


class Prune(unittest.TestCase):
    def tandem(self, *words):
        return run(BINARY, *words).stdout

    @contextlib.contextmanager
    def node(self, prune):
        options = [f"--storage.prune={prune}", "--mempool.idle_wait=0s", "--storage.snapshot_blocks=0"]
        with self.net.start_node(0, *options) as node:
            node.until("the node", self.status)
            yield

    def row(self, sql):
        with contextlib.closing(sqlite3.connect(f"file:{self.home}/data/chain.db?mode=ro", uri=True)) as db:
            return db.execute(sql).fetchone()

    def test_kills_while_it_prunes(self):
        self.net = net = self.enterContext(Network(BINARY))
        self.home, self.status = net.home(), net.node_status
        net.make_homes("-n", 1, "--block-interval", 0, "--epoch-length", 64)
        with self.node(0):  # more history than the pruned node will ever have
            until("blocks", lambda: self.status()["latest"] > 8 * WINDOW)
            self.assertEqual(self.status()["oldest"], 0)
        pages = []
        for _ in range(KILLS):
            with self.node(WINDOW):
                was = self.status()
                until("a step", lambda: self.status()["oldest"] > was["oldest"])
                if pages:
                    until("more", lambda: self.status()["latest"] > was["latest"] + STRIDE)
                else:
                    until("the window", lambda: self.status()["oldest"] > was["latest"] - WINDOW)
            low, high, count = self.row("SELECT min(height), max(height), count(*) FROM executed")
            self.assertEqual(count, high - low + 1)
            self.assertGreaterEqual(count, WINDOW)
            self.assertEqual(self.row("SELECT (SELECT min(height) FROM blocks), min(height) FROM receipts"), (low, low))
            self.assertGreaterEqual(self.row("SELECT min(number) FROM certs WHERE kind <= 2")[0], low)  # by height
            pages.append(self.row("PRAGMA page_count")[0])
        self.assertLessEqual(pages[-1], pages[0] * 1.05, pages)
        self.tandem("db", "check", "--home", self.home)
        with self.node(0):
            self.assertEqual(self.status()["oldest"], low)
            self.assertRegex(net.page("/metrics")[1], rf"\ntandem_db_oldest_block {low}\n")
            self.assertRegex(self.tandem("status", "--home", self.home), rf"\noldest +{low}\n")
            self.assertEqual(net.l2.block("earliest")["number"], hex(low))
            self.assertEqual(net.l2.reply("eth_getBlockByNumber", hex(low - 1), False)["error"]["code"], 4444)


if __name__ == "__main__":
    enter_simulator(BINARY)
    sys.exit(run_counted(__name__))
