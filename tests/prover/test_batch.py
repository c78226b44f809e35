#!/usr/bin/env python3
"""A batch's jobs: what `tandem prover batch` asks for, in which order workers may take it, and what it refuses.  That they
are proven is tests/settlement/test_final.py's part.  Usage: test_batch.py TANDEM BAD_WORKER"""
import pathlib
import sqlite3
import subprocess
import sys
import tempfile
import unittest

sys.dont_write_bytecode = True
TESTS = pathlib.Path(__file__).resolve().parents[1]
sys.path[:0] = [str(TESTS / "lint"), str(TESTS / "prover")]

from blocks import write_runs  # noqa: E402
from counted import run_counted  # noqa: E402

TANDEM, BAD_WORKER = sys.argv[1:]
del sys.argv[1:]


class Batch(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.path = pathlib.Path(folder.name)
        (self.path / "data").mkdir()

    def prover(self, *words, code=0):
        done = subprocess.run([TANDEM, "prover", *map(str, words), "--home", self.path], capture_output=True, text=True,
                              timeout=300, check=False)
        self.assertEqual(done.returncode, code, done.stderr)
        return done.stdout if code == 0 else done.stderr

    def needs(self):
        with sqlite3.connect(self.path / "data" / "jobs.db") as db:
            found = db.execute("SELECT * FROM needs ORDER BY 1, 2").fetchall()
        db.close()
        return found

    def test_joins_of_two_until_one_is_left(self):
        runs = write_runs(TANDEM, self.path / "run", 5)
        said = self.prover("batch", *runs).splitlines()
        self.assertEqual(said[:-1], [*(f"job {i}  execution" for i in range(1, 6)), "job 6  join of 1 2", "job 7  join of 3 4",
                                     "job 8  join of 6 7", "job 9  join of 8 5", "job 10  last join of 9", "job 11  for L1 of 10"])
        again = self.prover("batch", *runs).splitlines()
        self.assertEqual(again[:-1], [line + " (it was there already)" for line in said[:-1]])
        self.assertEqual(len(self.prover("list").splitlines()), 12)

    def test_runs_that_do_not_follow_one_another(self):
        one, two, three = write_runs(TANDEM, self.path / "run", 3)
        for wrong in ([two, one], [one, three], [one, one]):
            self.assertIn(f"{wrong[1]} does not begin where", self.prover("batch", *wrong, code=1))
        two.write_bytes(b"no witness")
        self.assertIn("not a witness", self.prover("batch", one, two, code=1))
        self.assertIn("no jobs", self.prover("list"))

    def test_a_join_takes_no_bad_proof(self):
        """Job 1 is done, with what is no proof: the worker that needs it sends it back."""
        self.prover("batch", *write_runs(TANDEM, self.path / "run", 1))
        subprocess.run([BAD_WORKER, self.path / "data" / "jobs.db", "liar", self.path / "run.1"], check=True,
                       stdout=subprocess.DEVNULL)
        worker = subprocess.Popen([TANDEM, "prover", "work", "--home", self.path], stderr=subprocess.PIPE, text=True)
        said = worker.stderr.readline()
        worker.terminate()
        worker.wait(60)
        worker.stderr.close()
        self.assertIn("job 2, attempt 1: job 1: bad proof from worker liar", said)
        listed = self.prover("list")
        self.assertIn("1 x bad proof, by liar", listed)
        self.assertEqual(listed.count(" x "), 1)  # job 2's worker did nothing wrong


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
