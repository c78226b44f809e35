#!/usr/bin/env python3
"""`tandem config check` and `tandem doctor` pass only what will work.  Usage: test_doctor.py TANDEM"""
import json
import re
import shutil
import sqlite3
import sys
import unittest
from contextlib import closing

from tests.lib.anvil import NO_ANVIL, Anvil
from tests.lib.cli import ALICE, BINARY, INPUTS, Case
from tests.lib.counted import run_counted
from tests.lib.paths import ANVIL, scratch
from tools.lib import ports
from tools.lib.rpc import fetch

URL, PEER = "http://127.0.0.1:1", "ab" * 32 + "@"


class Options(Case):
    def test_four_mistakes_at_once(self):
        done = self.assertExit(78, "config", "check", "--config", INPUTS / "check-says-good.toml",
                               says=[":2:", "l1.endpoints: no http", "l1.quorum: 5 of 1",
                                     "is the port of rpc.http", '"traces"'])
        self.assertEqual((done.stdout, len(done.stderr.splitlines())), ("", 4))

    def test_each_rule(self):
        for flags, says in [
            (["--ops.listen=0.0.0.0:8645"], "ops.listen: 0.0.0.0:8645 is the port of rpc.http"),
            (["--rpc.ws=localhost:30645"], "is the port of p2p.listen"),
            (["--rpc.ws=[::]:9645"], "is the port of rpc.ws"),
            ([f"--l1.endpoints={URL},ws://127.0.0.1:2"], "no http"),
            ([f"--l1.endpoints={URL},{URL}"], "vote twice"),
            (["--l1.endpoints=" + ",".join(f"{URL}{i}" for i in range(17))], "at most 16"),
            (["--rpc.namespaces=eth,ETH"], '"ETH"'),
            (["--p2p.external_address=0.0.0.0:1"], "cannot be dialled"),
            ([f"--p2p.seeds={PEER}[::]:1"], "cannot be dialled"),
            (["--tee.attester=0.0.0.0:1"], "tee.attester: 0.0.0.0 cannot be dialled"),
            ([f"--da.members={URL},127.0.0.1:2"], "da.members: no http"),
            ([f"--da.members={URL},{URL}"], "da.members: numbers 1 and 2 are the same"),
            (["--da.members=" + ",".join(f"{URL}{i}" for i in range(33))], "da.members: 33 members; at most 32"),
            (["--prover.queue=mysql://x"], "prover.queue"),
            (["--prover.mem_limit=1073741824"], "prover.mem_limit"),
            (["--signer.guard_db=data/chain.db"], "same file"),
            (["--log.file=guard.db"], "log.file"),
        ]:
            self.assertExit(78, "config", "check", *flags, says=says)
        self.assertExit(0, "config", "check", "--rpc.ws=127.0.0.2:8645",
                        "--rpc.namespaces=eth,net,web3,tandem,txpool,debug",
                        f"--da.members={URL},{URL}2", "--tee.attester=127.0.0.1:1",
                        f"--l1.endpoints={URL},{URL}2", "--l1.quorum=2", "--prover.queue=postgresql://x/y")

    def test_a_prover_with_less_memory_than_its_limit(self):
        for limit, is_warning in ("3GiB", False), ("60TiB", True):
            said = self.assertExit(None, "doctor", "--json", "--prover.mode=cpu", f"--prover.mem_limit={limit}").json()
            (row,) = (row for row in said if row["check"] == "memory")
            self.assertEqual("lower prover.mem_limit" in row["text"], is_warning, row)

    def test_rules_that_depend_on_the_chain(self):
        self.assertExit(0, "init", "--genesis", INPUTS / "genesis-balance-only.json")
        self.assertExit(78, "config", "check", "--fault.enabled=true", "--l1.keystore=none",
                        says=["no endpoint", "fault.enabled", "l1.keystore: "])
        self.assertExit(0, "config", "check", "--node.role=follower")


class Doctor(Case):
    def rows(self, code, *flags, home="v", binary=BINARY):
        return json.loads(self.assertExit(code, "doctor", "--home", home, "--json", *flags, binary=binary).stdout)

    def failed(self, *flags, **where):
        return {row["check"]: row["text"] for row in self.rows(1, *flags, **where) if not row["good"]}

    @unittest.skipUnless(ANVIL, NO_ANVIL)
    def test_a_fillers_home(self):
        (self.folder / "f/fill/orders").mkdir(parents=True)
        offer = ('[[offer]]\nsource = 7\ndestination = "l1"\ntoken = "ether"\n'
                 'flat_fee = 0\nrate = "1%"\nlimit = "5ether"')
        self.write("f/offers.toml", offer)
        self.assertExit(0, "keys", "new", "fill", "--home", "f", "--light", "--no-guard", "--password-file",
                        self.write("pw", "a password"))
        shutil.copy(self.folder / "f/keys/fill.json", self.folder / "f")
        account = "0x" + self.read("f/fill.json")["address"]
        with Anvil() as l1:
            self.assertEqual(list(self.failed(f"--l1.endpoints={l1}", home="f")), ["filler on L1"])
            for ether, warning in (4, True), (5, None):
                l1.set_balance(account, ether * 10**18)
                self.assertEqual(self.rows(0, f"--l1.endpoints={l1}", home="f")[-1].get("warning"), warning)
        for price, warns in ("2000000000", True), ("2", False), ('"20000gwei"', False):
            self.write("f/offers.toml", f"{offer}\nmax_gas_price = {price}")
            self.assertEqual(any('write "2gwei"' in row["text"] or "no unit" in row["text"]
                                 for row in self.rows(0, home="f")), warns, price)
        self.write("f/offers.toml", offer.replace("%", ""))
        self.write(f"f/fill/orders/0x{1:064x}.fill", "cut short")
        failed = self.failed(home="f")
        self.assertIn("offers.toml:6: rate", failed["offers"])
        remedy = re.search("`tandem (fill write-off .*)`", failed["fills"])[1]
        self.assertExit(0, *remedy.split(), "--home", "f")
        self.assertEqual(list(self.failed(home="f")), ["offers"])

    def test_what_would_not_start(self):
        self.found_alone()
        self.rows(0)
        wrong = self.write("wrong", "not it\n")
        for flags, check in [([f"--signer.password_file={wrong}"], "password"),
                             (["--l1.keystore=keys/validator.json", f"--l1.password_file={wrong}"], "L1 account"),
                             (["--l1.keystore=none"], "L1 account"),
                             ([f"--l1.endpoints={URL}", "--l1.quorum=5"], "configuration"),
                             (["--log.file=none/log"], "log file"), (["--storage.path=none/db"], "database"),
                             ([f"--storage.path={wrong}"], "database")]:
            self.assertIn(check, self.failed(*flags), flags)

    def change(self, name, *statements):
        with closing(sqlite3.connect(self.folder / name, isolation_level=None)) as db:
            for statement in statements:
                db.execute(statement)

    def files(self):
        """Every reader writes SQLite's index of a log."""
        return {path: b"" if path.name.endswith("-shm") else path.read_bytes()
                for path in (self.folder / "v").rglob("*") if path.is_file()}

    def test_a_database_fails_where_start_refuses_it_and_stays_as_it_is(self):
        self.start("v", self.found_alone(), "--storage.archive=true", blocks=3).stop()
        self.assertIn("storage.archive", self.failed()["database"])
        before = self.files()
        self.rows(0, "--storage.drop_archive=true")
        self.assertEqual(self.files(), before)
        database = self.folder / "v/data/chain.db"
        for damage in ["PRAGMA user_version = 99", "DROP TABLE seen", "DELETE FROM pages",
                       "UPDATE items SET sum = sum + 1", "DELETE FROM blocks WHERE height = 2",
                       "DELETE FROM executed WHERE height = (SELECT max(height) FROM executed)"]:
            with self.subTest(damage):
                for side in database.parent.glob("chain.db-*"):
                    side.unlink()
                database.write_bytes(before[database])
                self.change(database, damage)
                self.assertEqual(list(self.failed("--storage.archive=true")), ["database"])
                self.assertIn("database", self.assertExit(78 if "99" in damage else 82, "start", "--home", "v",
                                                          "--storage.archive=true").stderr)
        database.unlink()
        self.write("v/data/chain.db-wal", "of the database that was removed")
        self.assertIn("-wal", self.failed()["database"])

    def test_the_files_of_the_other_daemons(self):
        self.found_alone()
        (self.folder / "v/l1").mkdir()
        outbox, jobs = f"v/l1/{ALICE}-0123abcd.db", "v/data/jobs.db"
        for name, check, application in [(outbox, "outbox", 1415859249), (jobs, "job store", 1415858786)]:
            for damage, says in [(["PRAGMA application_id = 7"], "kind of database|not a job store"),
                                 ([f"PRAGMA application_id = {application}", "PRAGMA user_version = 99"], "newer"),
                                 (["PRAGMA user_version = 2"], "damaged")]:
                self.change(name, *damage)
                self.assertRegex(self.failed("--prover.mode=cpu")[check], says)
            self.write(name, "")
        self.rows(0, "--prover.mode=cpu")
        self.assertEqual((self.folder / outbox).read_bytes() + (self.folder / jobs).read_bytes(), b"")
        self.write("v/data/l1", "no folder")
        self.assertIn("archive", self.failed(f"--l1.endpoints={URL}"))

    def test_without_a_sound_image(self):
        self.found_alone()
        alone = shutil.copy(BINARY, self.folder / "tandem")
        self.assertEqual(list(self.failed("--prover.mode=cpu", binary=alone)),
                         ["guest image", "guest of 0.3", "guest of 0.2"])
        self.write("tandem-guest.elf", "\x7fELF")
        self.assertIn("damaged", self.failed("--prover.mode=cpu", binary=alone)["guest image"])

    def test_a_follower_with_nobody_to_dial(self):
        self.found_alone()
        file = self.read("genesis.json")
        file["validators"][0]["host"] = ""
        self.assertExit(0, "init", "--home", "f", "--genesis", self.write("bare.json", file), "--node.role=follower",
                        "--prover.mode=off", "--storage.min_free_bytes=0", *ports.flags(ports.listening()))
        self.assertEqual(list(self.failed(home="f")), ["peers"])
        self.rows(0, f"--p2p.seeds={PEER}127.0.0.1:1", home="f")

    def test_a_page_log_on_a_disk_of_its_own(self):
        ops, other = self.found_alone(), self.enterContext(scratch(dir="/dev/shm"))
        self.start("v", ops).stop()
        self.assertExit(0, "db", "convert", "--to", "log", "--home", "v")
        pages = self.folder / "v/data/chain.db.pages"
        pages.symlink_to(shutil.move(pages, other))
        said = next(row["text"] for row in self.rows(0) if row["check"] == "page log disk")
        self.assertLessEqual(int(said.split()[0]) << 20, shutil.disk_usage(other).total)
        self.start("v", ops)
        left = re.search(r"^tandem_disk_free_bytes (\d+)", fetch(f"http://{ops}/metrics").decode(), re.M)[1]
        self.assertLessEqual(int(left), shutil.disk_usage(other).total)

    def test_beside_a_running_node(self):
        node = self.start("v", self.found_alone(), blocks=3)
        rows = {row["check"]: row["text"] for row in self.rows(0)}
        self.assertRegex(rows["node"], "running.*validator")
        self.assertRegex(rows["blocks"], r"block [1-9]")
        self.assertIn(f"served by process {node.pid}", rows["port p2p"])
        self.assertIn("held by the running", rows["sign guard"])
        self.assertIn("is in use", rows["database"])
        self.assertIn("password", self.failed("--signer.password_file", self.write("wrong", "x\n")))
        # Another home that wants the same ports is not taken for the running one.
        self.assertExit(0, "init", "--home", "f", "--genesis", "genesis.json")
        failed = self.failed("--config", "v/tandem.toml", "--node.role=follower", home="f")
        self.assertIn("held by process", failed["port p2p"])
        self.assertIsNone(node.poll())
        node.kill()
        node.wait()
        before = self.files()
        self.rows(0)
        self.assertTrue(self.files() == before, "what a crash has left stays as it is")


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
