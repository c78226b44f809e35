#!/usr/bin/env python3
"""A batch's jobs: what `tandem prover batch` asks for, in which order workers may take it, and what it refuses.  That they
are proven is tests/settlement/test_final.py's part.  Usage: test_batch.py TANDEM BAD_WORKER"""
import contextlib
import pathlib
import sqlite3
import subprocess
import sys
import tarfile
import unittest

from tests.lib.blocks import write_runs
from tests.lib.counted import run_counted
from tests.lib.paths import FIXTURES, scratch
from tools.lib.process import Process, run

TANDEM, BAD_WORKER = sys.argv[1:]


class Batch(unittest.TestCase):
    def setUp(self):
        self.path = self.enterContext(scratch())
        (self.path / "data").mkdir()

    def prover(self, *words, code=0):
        done = run(TANDEM, "prover", *words, "--home", self.path, code=code, timeout=300)
        return done.stdout if code == 0 else done.stderr

    def sql(self, statements, file="jobs.db"):
        with sqlite3.connect(self.path / "data" / file) as db:
            db.executescript(statements)
        db.close()

    def test_joins_of_four_until_one_is_left(self):
        runs = write_runs(TANDEM, self.path / "run", 22)
        said = self.prover("batch", *runs).splitlines()[:-1]
        self.assertEqual(sum(line.endswith("execution") for line in said), 22)
        self.assertEqual([line for line in said if not line.endswith("execution")], [
            "job 5  join of 1 2 3 4", "job 10  join of 6 7 8 9", "job 15  join of 11 12 13 14", "job 20  join of 16 17 18 19",
            "job 21  join of 5 10 15 20", "job 26  join of 22 23 24 25", "job 29  join of 21 26 27 28",
            "job 30  last join of 29", "job 31  for L1 of 30"])
        again = self.prover("batch", *runs).splitlines()
        self.assertEqual(again[:-1], [line + " (it was there already)" for line in said])
        self.assertEqual(len(self.prover("list").splitlines()), 32)

    def test_planning_goes_on_after_a_kill_with_other_threads_and_the_same_jobs(self):
        runs = write_runs(TANDEM, self.path / "run", 12)
        with Process(TANDEM, "prover", "batch", *runs, "--home", self.path, "--prover.plan_threads=16",
                     stdout=subprocess.PIPE) as killed:
            self.assertEqual(killed.stdout.readline(), "job 1  execution\n")
        self.assertIn("job 1  execution (it was there already)", self.prover("batch", *runs, "--prover.plan_threads=2"))
        run(TANDEM, "prover", "batch", *runs, "--home", self.path / "whole", "--prover.plan_threads=1")
        jobs = []
        for home in (self.path, self.path / "whole"):
            with contextlib.closing(sqlite3.connect(home / "data/jobs.db")) as db:
                jobs.append(db.execute("SELECT id, key, kind, input FROM jobs ORDER BY id").fetchall())
        self.assertEqual((len(jobs[0]), jobs[0]), (18, jobs[1]))

    def test_a_long_run_is_cut_for_the_workers_memory(self):
        (run,) = write_runs(TANDEM, self.path / "run", 1, 250)
        small, large = (self.prover("batch", run, f"--prover.mem_limit={gib << 30}").count("execution") for gib in (3, 10))
        self.assertGreater(small, large)
        self.assertIn("prover.mem_limit", self.prover("batch", run, f"--prover.mem_limit={64 << 20}", code=84))

    def test_the_store_of_release_0_1_is_read_and_left_alone(self):
        with tarfile.open(FIXTURES / "release-0.1/network/network.tar.xz") as fixture:
            for member in fixture:
                if member.name.startswith("testnet/n0/data/proofs.db"):
                    (self.path / "data" / pathlib.Path(member.name).name).write_bytes(fixture.extractfile(member).read())
        old = self.prover("list")
        self.assertIn("of release 0.1", old)
        self.assertIn("3 of 6 jobs proven", old)
        for job in (1, 2, 3):
            self.prover("get", job, "--out", self.path / f"proof{job}")
            self.assertIn("valid", self.prover("verify", self.path / f"proof{job}"))
        self.assertIn("job 7  execution", self.prover("batch", *write_runs(TANDEM, self.path / "run", 1)))
        self.assertTrue(self.prover("list").startswith(old))
        # The proof of another job is valid, but not what this one asked for.
        self.sql("UPDATE jobs SET state = 2, proof = (SELECT proof FROM jobs WHERE id = 3) WHERE id = 6", "proofs.db")
        self.assertIn("other public values", self.prover("get", 6, "--out", self.path / "other", code=66))

    def test_a_proof_of_a_circuit_is_no_run_of_an_image(self):
        proofs = FIXTURES / "release-0.1/proofs"
        proof = bytearray((proofs / "final.proof").read_bytes())
        proof[11] ^= 1  # of the key's id: no longer that release's
        (self.path / "proof").write_bytes(proof)
        self.assertIn("another program", self.prover("verify", self.path / "proof", code=1))
        self.assertIn("not that of a run",
                      self.prover("verify", self.path / "proof", "--elf", proofs / "hello-guest.elf", code=1))

    def test_a_huge_proof_is_thrown_away_unread(self):
        self.prover("batch", *write_runs(TANDEM, self.path / "run", 1))
        self.sql("INSERT INTO artefacts VALUES (x'00', zeroblob(17 << 20)); UPDATE jobs SET state = 2, proof = x'00'")
        self.assertIn("too large", self.prover("get", 1, "--out", self.path / "proof", code=66))

    def test_runs_that_do_not_follow_one_another(self):
        one, two, three = write_runs(TANDEM, self.path / "run", 3)
        for wrong in ([two, one], [one, three], [one, one]):
            self.assertIn(f"{wrong[1]} does not begin where", self.prover("batch", *wrong, code=1))
        two.write_bytes(b"no witness")
        three.unlink()  # it is read ahead, but only the first error is reported
        self.assertRegex(self.prover("batch", one, two, three, code=1), r"\A.*run.2: not a witness.*\n\Z")
        self.assertIn(f"cannot open {three}", self.prover("batch", one, three, code=66))
        self.assertIn("no jobs", self.prover("list"))

    def test_a_join_takes_no_bad_proof(self):
        """Job 1 is done, with what is no proof: the worker that needs it sends it back."""
        self.prover("batch", *write_runs(TANDEM, self.path / "run", 1))
        run(BAD_WORKER, self.path / "data" / "jobs.db", "liar", self.path / "run.1")
        with Process(TANDEM, "prover", "work", "--home", self.path, stderr=subprocess.PIPE) as worker:
            said = worker.stderr.readline()
            worker.stop()
        self.assertIn("job 2, attempt 1: job 1: bad proof from worker liar", said)
        listed = self.prover("list")
        self.assertIn("1 x bad proof, by liar", listed)
        self.assertEqual(listed.count(" x "), 1)  # job 2's worker did nothing wrong


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
