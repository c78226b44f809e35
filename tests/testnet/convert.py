#!/usr/bin/env python3
"""Two validators, of which one is converted to the page log, so that no block is attested unless both forms agree.
While its log is cleaned it is backed up, checked and asked for a snapshot. Usage: convert.py TANDEM"""
import concurrent.futures
import os
import re
import signal
import sys
import unittest

from tests.lib.counted import run_counted
from tests.lib.network import Network
from tests.lib.simulator import enter_simulator
from tools.lib import abi, wallet
from tools.lib.process import FORM, Process, run

TANDEM = sys.argv[1]
os.environ.pop(FORM, None)  # this test chooses the forms
ROWS, LOG = 0, 1
# Called with (count, step, base), it writes the block's number to every step-th slot above base, and logs that number.
RUNTIME = bytes.fromhex("5f35 5b 43 81 604035 01 55 602035 90 03 80 600257 435f5fa1")
CREATION = bytes([0x60, len(RUNTIME)]) + bytes.fromhex("80 6009 5f39 5ff3") + RUNTIME
SLOTS, AT_ONCE = 3200, 200  # their pages fill more than a quarter of the smallest cache


class Convert(unittest.TestCase):
    def start(self, node, *options):
        home = self.net.home(node)
        self.nodes[node] = self.net.enter_context(Process(
            TANDEM, "start", "--home", home, "--storage.cache_bytes=1MiB", "--storage.archive=true", *options,
            log=home / "log"))
        self.nodes[node].until("it answers", lambda: self.net.head(node) >= 0)

    def tandem(self, *words, code=0):
        return run(TANDEM, *words, "--home", self.net.home(LOG), code=code).text()

    def send(self, to, data):
        raw, = wallet.sign_many(self.net.l2, [(self.key, to, 0, 8_000_000, data)])
        receipt = self.net.l2.receipt(self.net.l2("eth_sendRawTransaction", raw), every=0.02)
        self.assertEqual(receipt["status"], "0x1")
        self.receipts.append(receipt)
        return receipt

    def write(self, count=SLOTS, step=10, base=0):
        self.send(self.contract, abi.encode(count, step, base))

    def page_files(self):
        return set(self.net.home(LOG).glob("data/chain.db.pages/*"))

    def metric(self, name):
        return int(re.search(rf"^tandem_{name} (\d+)", self.net.page("/metrics", LOG)[1], re.M)[1])

    def agree(self):
        """On every receipt and log so far, and on a slot as it was after each of their blocks."""
        self.write()
        top = self.receipts[-1]["blockNumber"]
        self.nodes[LOG].until("it has that block", lambda: self.net.head(LOG) >= int(top, 16))
        slots = [[self.contract, "0xa", one["blockNumber"]] for one in self.receipts]
        rows, log = ([rpc.many("eth_getTransactionReceipt", [[one["transactionHash"]] for one in self.receipts]),
                      rpc.many("eth_getStorageAt", slots),
                      rpc("eth_getLogs", {"fromBlock": "0x0", "toBlock": top, "address": self.contract})]
                     for rpc in map(self.net.rpc, (ROWS, LOG)))
        self.assertEqual(log, rows)
        self.assertEqual((len(log[2]), int(log[1][-1], 16)), (len(self.receipts) - 1, int(top, 16)))

    def copy_while_cleaning(self):
        """Until each command has run, and cleaning has deleted a file meanwhile. Returns the last backup."""
        first, backups = min(self.page_files()), []

        def copy():
            while not backups or first.exists():
                backups.append(self.net.folder / f"copy{len(backups)}.db")
                self.tandem("db", "backup", backups[-1])
                self.tandem("db", "check")
                self.tandem("snapshot", "make", backups[-1].with_suffix(".snap"))
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            copying = pool.submit(copy)
            while not copying.done():
                self.write()
            copying.result()
        for backup in backups:
            home = backup.with_suffix(".home")
            run(TANDEM, "db", "check", "--database", backup)
            run(TANDEM, "init", "--home", home, "--genesis", self.net.home() / "genesis.json")
            run(TANDEM, "snapshot", "load", "--home", home, backup.with_suffix(".snap"))
        return backups[-1]

    def test_a_converted_validator(self):
        self.net = net = self.enterContext(Network(TANDEM))
        self.nodes, self.receipts, self.key = {}, [], wallet.Key(wallet.FIRST_KEY)
        net.make_homes("-n", 2, "--block-interval", 20, "--epoch-length", 1 << 16)
        data = net.home(LOG) / "data"
        for node in (ROWS, LOG):
            self.start(node)
        self.contract = self.send(None, CREATION)["contractAddress"]
        for base in range(0, SLOTS, AT_ONCE):
            self.write(AT_ONCE, 1, base)

        self.assertIn("stop that one first", self.tandem("db", "convert", "--to", "log", code=83))
        self.nodes[LOG].stop(signal.SIGKILL)
        self.tandem("db", "convert", "--to", "log")
        self.start(LOG)
        self.agree()
        backup = self.copy_while_cleaning()
        self.assertGreater(self.metric("state_checkpoints_total"), 0)
        self.nodes[LOG].stop(signal.SIGKILL)

        # Without its files it refuses, and with them it goes on.
        (data / "chain.db.pages").rename(data / "away")
        for words in (["start"], ["db", "check"], ["db", "backup", data / "copy"], ["db", "convert", "--to", "rows"]):
            self.assertIn("chain.db.pages", self.tandem(*words, code=82))
        self.assertIn("chain.db.pages", self.tandem("doctor", code=1))
        (data / "away").rename(data / "chain.db.pages")
        self.start(LOG)
        self.agree()
        self.assertEqual(self.nodes[LOG].stop(), 0)

        self.tandem("db", "convert", "--to", "rows")
        self.assertEqual([*data.glob("chain.db.pages*"), *data.glob("chain.db.lookup")], [])

        # What a conversion leaves that is killed while it writes.
        (data / "chain.db.pages").mkdir()
        (data / f"chain.db.pages/{7:016x}-00000001").touch()
        (data / "chain.db.pages.draft").write_text(f"{7:016x} 0 0\n")
        self.assertIn("a conversion has not ended", self.tandem("doctor", code=None))
        self.tandem("db", "convert", "--to", "rows")
        self.assertEqual(list(data.glob("chain.db.pages*")), [])
        self.start(LOG)
        self.agree()
        self.assertEqual(self.nodes[LOG].stop(), 0)

        # A database that is moved away alone leaves files that its successor must not touch.
        self.tandem("db", "convert", "--to", "log")
        (data / "chain.db").rename(net.folder / "moved.db")
        left = self.page_files()
        self.assertIn("page log", self.tandem("db", "restore", net.folder / "moved.db", code=78))
        self.tandem("db", "restore", backup)
        self.start(LOG, "--storage.form=log")
        self.agree()
        self.assertLess(left, self.page_files())
        self.assertIn(min(left).name[:16], self.tandem("doctor", code=None))
        self.assertNotIn(" ERROR ", net.log(LOG))


if __name__ == "__main__":
    enter_simulator(TANDEM)
    del sys.argv[1:]
    sys.exit(run_counted(__name__))
