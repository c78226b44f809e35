#!/usr/bin/env python3
"""`tandem settle` on a job store that hangs, is lost, damaged or shared.  A local network commits batches; each test has an empty
PostgreSQL database and a new `tandem settle` of n0.  Nothing is proven.  Usage: job_store.py TANDEM"""
import json
import os
import pathlib
import signal
import subprocess
import sys
import tempfile
import unittest

sys.dont_write_bytecode = True
ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "tests" / part) for part in ("lint", "bench", "storage")]

from counted import run_counted  # noqa: E402
from peer import find_program  # noqa: E402
from postgres import Server  # noqa: E402
from waiting import free_base, until  # noqa: E402

TANDEM = sys.argv.pop()
SERVER = Server(tls=True)
PROVER, SETTLE = 2, 5  # places among testnet.json's services
EXECUTION, FOR_L1 = 1, 4  # kinds of jobs


def tandem(*words):
    done = subprocess.run([TANDEM, *map(str, words)], stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=400, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def sql(statement):
    return SERVER.sql(f"SET search_path = tandem; {statement}").removeprefix("SET").strip()


def fail(condition):
    sql(f"INSERT INTO failures SELECT id, 'a', 4, 4 FROM jobs WHERE {condition}; UPDATE jobs SET state = 3 WHERE {condition}")


def last_jobs():
    return sql("SELECT to_regclass('jobs')") and sql(f"SELECT id FROM jobs WHERE kind = {FOR_L1} ORDER BY id").split()


@unittest.skipIf(find_program(ROOT / "node_modules", "anvil") is None, "no anvil among npm's packages (make npm)")
class JobStore(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.dir = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.home = cls.dir / "n0"
        tandem("testnet", "up", "--dir", cls.dir, "--base-port", free_base(), "--queue", SERVER.queue, "--detach")
        cls.addClassCleanup(tandem, "testnet", "down", "--dir", cls.dir)
        services = json.loads((cls.dir / "testnet.json").read_text())["services"]
        os.kill(services[PROVER]["pid"], signal.SIGKILL)
        (cls.memory,) = until("a batch is to be proven", lambda: list(cls.home.glob("data/*/proving")), 400)
        os.kill(services[SETTLE]["pid"], signal.SIGKILL)

    def setUp(self):
        sql("DROP SCHEMA IF EXISTS tandem CASCADE")
        self.memory.unlink(missing_ok=True)
        self.settle = self.start("settle")
        until("there are jobs", self.memory.exists)
        (self.last,) = last_jobs()

    def start(self, *words):
        with open(self.dir / f"{words[0]}.log", "w", encoding="utf-8") as log:
            process = subprocess.Popen([TANDEM, *words, "--home", self.home], stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process

    def status(self):
        return json.loads(self.memory.with_name("status.json").read_text())

    def rounds(self, count, seconds=30):
        seen = set()
        until(f"{count} rounds", lambda: seen.add(self.status()["timeMs"]) or len(seen) > count, seconds)

    def soon(self, what, condition):
        """Without the pauses that follow a failure."""
        def hurried():
            tandem("l1", "resubmit", "--home", self.home)
            self.rounds(1)
            return condition()
        until(what, hurried, 20)

    def test_a_server_that_hangs_does_not_stop_the_rounds(self):
        with SERVER.frozen():
            self.rounds(8)
            self.assertIn("job store", self.status()["waits"])
        until("it goes on by itself", lambda: self.status()["proving"])
        self.assertEqual(last_jobs(), [self.last])

    def test_it_starts_without_the_server_and_remembers_its_jobs(self):
        self.settle.kill()
        self.settle.wait()
        SERVER.crash()
        try:
            self.start("settle")
            self.rounds(2)
        finally:
            SERVER.start()
        self.soon("it goes on", lambda: self.status()["proving"])
        self.assertNotIn("for L1", (self.dir / "settle.log").read_text())

    def test_a_lost_store_is_made_anew(self):
        sql("DROP SCHEMA tandem CASCADE")
        self.soon("there are jobs again", last_jobs)

    def test_its_number_is_now_another_nodes_job(self):
        """As after a backup was restored."""
        sql(f"UPDATE jobs SET key = sha256(key), input = (SELECT input FROM jobs WHERE id = 1) WHERE id = {self.last}")
        self.soon("its own is there too", lambda: len(last_jobs()) == 2)

    def test_only_its_own_jobs_are_tried_again(self):
        sql("INSERT INTO jobs OVERRIDING SYSTEM VALUE SELECT 1000, sha256(key), kind, 0, 0, 0, 0, 0, '', '', 0, 0, input"
            " FROM jobs WHERE id = 1; ALTER TABLE jobs ALTER id RESTART 1001; DELETE FROM needs; DELETE FROM jobs WHERE id < 1000")
        self.soon("its jobs are behind the stranger's", last_jobs)
        fail("id IN (1000, 1001)")
        self.soon("its own waits again", lambda: sql("SELECT state FROM jobs WHERE id = 1001") == "0")
        self.assertEqual(sql("SELECT state FROM jobs WHERE id = 1000"), "3")
        self.assertEqual(sum(stage["jobs"] for stage in self.status()["proving"]["stages"]),
                         int(sql("SELECT count(*) FROM jobs WHERE id > 1000")))

    def test_a_damaged_input_is_made_anew(self):
        for kind in (EXECUTION, FOR_L1):
            sql(f"UPDATE artefacts SET bytes = 'rot' FROM jobs WHERE hash = input AND kind = {kind}")
            fail(f"kind = {kind}")
            self.soon("all is whole", lambda: sql("SELECT count(*) FROM artefacts WHERE bytes = 'rot'") == "0" and last_jobs())

    def test_a_job_that_another_needs_was_deleted(self):
        self.settle.send_signal(signal.SIGSTOP)
        sql(f"DELETE FROM jobs WHERE kind = {EXECUTION}")
        worker = self.start("prover", "work")
        until("a second attempt", lambda: int(sql("SELECT max(attempt) FROM jobs")) > 1)
        worker.kill()
        with self.subTest("the worker does not spin"):
            self.assertNotEqual(sql("SELECT count(*) FROM failures"), "0")
        sql("UPDATE jobs SET state = 0")
        self.settle.send_signal(signal.SIGCONT)
        self.soon("it is there again", lambda: sql(f"SELECT id FROM jobs WHERE kind = {EXECUTION}"))


if __name__ == "__main__":
    with SERVER:
        sys.exit(run_counted(__name__))
