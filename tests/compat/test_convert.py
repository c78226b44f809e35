#!/usr/bin/env python3
"""The databases that releases stored, converted to the page log and back. They keep their rows, and a node answers the
same from each form. It takes one home of each release, or with --all every one.
Usage: test_convert.py TANDEM [--all]"""
import contextlib
import json
import shutil
import sqlite3
import sys
import tarfile
import unittest

from tests.lib.counted import run_counted
from tests.lib.paths import FIXTURES, scratch, secret
from tools.lib import ports
from tools.lib.process import FORM, Process, run
from tools.lib.rpc import Client

TANDEM, ALL = sys.argv[1], "--all" in sys.argv
KEEP = {FORM: "keep"}


def contents(path):
    """The version and all rows, but for the nodes above the leaves, which a node in rows writes late."""
    with contextlib.closing(sqlite3.connect(f"file:{path}?immutable=1", uri=True)) as db:
        tables = {name for name, in db.execute("SELECT name FROM sqlite_schema WHERE type = 'table'")} - {"redo"}
        rows = {name: set(db.execute(f"SELECT * FROM {name}" + " WHERE place >> 32 = 0" * (name == "pages")))
                for name in tables}
        return rows | {"version": db.execute("PRAGMA user_version").fetchone()[0]}


def questions(ask):
    """About every block with transactions, and the state of whoever took part."""
    head = ask.height()
    blocks = [block for block in ask.many("eth_getBlockByNumber", [(hex(n), True) for n in range(head + 1)])
              if block["transactions"]]
    txs = [tx for block in blocks for tx in block["transactions"]]
    people = sorted({tx[side] for tx in txs for side in ("from", "to")} - {None})
    emitters = sorted({log["address"] for log in ask("eth_getLogs", {"fromBlock": "0x0"})})
    return [*(("eth_getBlockByNumber", block["number"], True) for block in blocks),
            *(("eth_getTransactionReceipt", tx["hash"]) for tx in txs),
            *(("eth_getLogs", {"fromBlock": "0x0", "address": who}) for who in emitters),
            *((method, who, hex(head)) for who in people for method in ("eth_getBalance", "eth_getCode")),
            *(("eth_getStorageAt", who, "0x0", hex(head)) for who in people)]


class Convert(unittest.TestCase):
    def answers(self, home, database):
        """Of a follower without peers and L1, on a copy."""
        with scratch() as copy:
            others = shutil.ignore_patterns("l1", "da", "peers.txt", "*.mempool")
            shutil.copytree(database.parent, copy / "data", ignore=others)
            genesis = json.loads((home / "genesis.json").read_text())
            for validator in genesis["validators"]:
                validator.update(host="127.0.0.1", port=self.nobody)  # hints, which configHash leaves out
            (copy / "genesis.json").write_text(json.dumps(genesis))
            (copy / "keys").mkdir()
            secret(copy / "keys/transport.key", "11" * 32)
            ask = Client(f"http://{self.listening['rpc.http']}")
            with Process(TANDEM, "start", "--home", copy, "--node.role=follower", "--storage.min_free_bytes=0",
                         *ports.flags(self.listening), env=KEEP) as node:
                node.until("the node", lambda: ask.head() > 0, every=0.02)
                self.asked = self.asked or questions(ask)
                return [ask(*question) for question in self.asked]

    def there_and_back(self, home):
        database, backup, self.asked = home / "data/chain.db", home / "backup/chain.db", None
        backup.parent.mkdir()
        wanted = self.answers(home, database)
        self.assertTrue(any(question[0] == "eth_getTransactionReceipt" for question in self.asked))

        def db(*words):
            return run(TANDEM, "db", *words, "--database", database).text()
        with contextlib.closing(sqlite3.connect(database)) as stored:
            stored.execute("PRAGMA wal_checkpoint")  # some were killed
        before = contents(database)
        self.assertIn("already", db("convert", "--to", "rows"))
        self.assertEqual(contents(database), before)

        db("convert", "--to", "log")
        converted = contents(database)
        self.assertEqual((converted["version"], converted["pages"]), (4, set()))
        db("check")
        self.assertEqual(self.answers(home, database), wanted)

        db("backup", backup)
        self.assertEqual(list(backup.parent.iterdir()), [backup])
        db("convert", "--to", "rows")
        self.assertEqual(list(home.glob("data/chain.db.pages*")), [])
        after = contents(database)
        self.assertTrue(contents(backup) == after, "the backup differs")
        self.assertEqual(after["version"], max(before["version"], 2))
        if before["version"] > 1:  # which is migrated
            self.assertEqual([table for table in before if before[table] != after[table]], [])
        db("check")
        self.assertEqual(self.answers(home, backup), wanted)

    def test_there_and_back(self):
        self.nobody, self.listening = ports.free_port(), ports.listening()
        # Later releases stored converted databases, which test_networks.py opens.
        archives = [sorted(one.rglob("*.tar.xz"))[0 if ALL else -1:] for one in FIXTURES.glob("release-0.[123]")]
        self.assertEqual(len(archives), 3)
        for path in sum(archives, []):
            with scratch() as folder, tarfile.open(path) as archive:
                archive.extractall(folder)
                for database in sorted(folder.glob("**/data/chain.db" if ALL else "*/n0/data/chain.db")):
                    with self.subTest(archive=str(path.relative_to(FIXTURES)), database=database.relative_to(folder)):
                        self.there_and_back(database.parents[1])


if __name__ == "__main__":
    del sys.argv[1:]
    sys.exit(run_counted(__name__))
