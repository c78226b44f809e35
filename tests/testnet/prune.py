#!/usr/bin/env python3
"""A node that prunes is killed again and again: its database stays whole and stops growing, and it says what it has.
Usage: prune.py TANDEM"""
import contextlib
import json
import pathlib
import sqlite3
import subprocess
import sys
import tempfile
import unittest
import urllib.request

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "lint"))

from counted import run_counted  # noqa: E402
from waiting import free_base, until  # noqa: E402

BINARY = sys.argv.pop()
WINDOW, STRIDE, KILLS = 300, 500, 4


class Prune(unittest.TestCase):
    def tandem(self, *words):
        done = subprocess.run([BINARY, *map(str, words)], capture_output=True, stdin=subprocess.DEVNULL, text=True,
                              timeout=120, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    @contextlib.contextmanager
    def node(self, prune):
        options = [f"--storage.prune={prune}", "--mempool.idle_wait=0s", "--storage.snapshot_blocks=0"]
        with subprocess.Popen([BINARY, "start", "--home", self.home, *options], stdout=subprocess.DEVNULL,
                              stderr=subprocess.DEVNULL) as process:
            try:
                until("the node", self.status)
                yield
            finally:
                process.kill()

    def page(self, path):
        with urllib.request.urlopen(f"http://127.0.0.1:{self.base + 1000}{path}", timeout=10) as answer:
            return answer.read().decode()

    def status(self):
        with contextlib.suppress(OSError):
            return json.loads(self.page("/status"))

    def block(self, name):
        body = json.dumps({"jsonrpc": "2.0", "id": 1, "method": "eth_getBlockByNumber", "params": [name, False]})
        request = urllib.request.Request(f"http://127.0.0.1:{self.base}", body.encode(),
                                         {"Content-Type": "application/json"})
        with urllib.request.urlopen(request, timeout=10) as answer:
            return json.load(answer)

    def row(self, sql):
        with contextlib.closing(sqlite3.connect(f"file:{self.home}/data/chain.db?mode=ro", uri=True)) as db:
            return db.execute(sql).fetchone()

    def test_kills_while_it_prunes(self):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / "net"
        self.base, self.home = free_base(), folder / "n0"
        self.tandem("testnet", "up", "--dir", folder, "--l1", "off", "-n", 1, "--base-port", self.base,
                    "--block-interval", 0, "--epoch-length", 64, "--detach")
        self.tandem("testnet", "down", "--dir", folder)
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
            self.assertRegex(self.page("/metrics"), rf"\ntandem_db_oldest_block {low}\n")
            self.assertRegex(self.tandem("status", "--home", self.home), rf"\noldest +{low}\n")
            self.assertEqual(self.block("earliest")["result"]["number"], hex(low))
            self.assertEqual(self.block(hex(low - 1))["error"]["code"], 4444)


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
