#!/usr/bin/env python3
"""Workers of `tandem prover` that are killed, stopped, hang, lie, are starved of memory and disk, or given what they cannot
prove: a clear reason, and the job is there for the next one.  Usage: test_workers.py TANDEM HELLO_ELF OTHER_ELF BAD_WORKER"""
import functools
import os
import pathlib
import pty
import signal
import sqlite3
import subprocess
import sys
import tempfile
import termios
import unittest

from tests.lib.counted import run_counted
from tests.lib.paths import scratch
from tools.lib.ports import free_address
from tools.lib.process import Process, run
from tools.lib.rpc import page
from tools.lib.waiting import until

BAD_WORKER = sys.argv.pop()
OTHER_ELF = sys.argv.pop()
HELLO_ELF = sys.argv.pop()
TANDEM = sys.argv.pop()
INPUT = b"hello, workers"


@functools.cache
def proof_of(given):
    """Made once for all cases: the smallest proof is a quarter of a minute of one core."""
    with tempfile.TemporaryDirectory() as folder:
        path = pathlib.Path(folder)
        (path / "input").write_bytes(given)
        run(TANDEM, "prover", "run", path / "input", "--elf", HELLO_ELF, "--out", path / "proof", "--home", path,
            "--prover.mode=cpu", timeout=300)
        return (path / "proof").read_bytes()


class Workers(unittest.TestCase):
    def setUp(self):
        self.path = self.enterContext(scratch())
        self.home = self.path / "home"
        (self.home / "data").mkdir(parents=True)
        (self.path / "input").write_bytes(INPUT)

    def command(self, *words):
        return [TANDEM, "prover", *words, "--home", self.home]

    def prover(self, *words):
        return run(*self.command(*words), code=None, timeout=300)

    def add(self, elf=HELLO_ELF):
        self.assertEqual(self.prover("add", self.path / "input", "--elf", elf).stdout, "job 1\n")

    def job(self):
        return self.prover("list").stdout

    def worker(self, *options, stderr=subprocess.PIPE):
        """One process, slow enough to be caught at work."""
        return self.enterContext(Process(*self.command("work", "--elf", HELLO_ELF, "--prover.mode=cpu", *options),
                                         stderr=stderr))

    def lease_runs_out(self):
        """A minute later, as far as the store can tell."""
        with sqlite3.connect(self.home / "data" / "jobs.db") as db:
            db.execute("UPDATE jobs SET lease_end = 1 WHERE state = 1")
        db.close()

    def get(self, name="proof"):
        return self.prover("get", 1, "--elf", HELLO_ELF, "--out", self.path / name)

    def finished(self):
        self.worker()
        until("a worker finishes the job", lambda: "done" in self.job(), 240)
        self.has_its_proof()

    def handed_in(self):
        """The next worker gets the job and its proof is taken; it has one ready."""
        (self.path / "good").write_bytes(proof_of(INPUT))
        self.assertEqual(self.hand_in("ready", self.path / "good"), 0)
        self.has_its_proof()

    def has_its_proof(self):
        out = self.path / "proof"
        got = self.get()
        self.assertEqual(got.returncode, 0, got.stderr)
        done = self.prover("verify", out, "--elf", HELLO_ELF)
        self.assertEqual(done.returncode, 0, done.stderr)

    def test_killed_and_stopped(self):
        self.add()
        self.assertIn("already", self.prover("add", self.path / "input", "--elf", HELLO_ELF).stdout)
        killed = self.worker()
        until("a worker takes the job", lambda: "proving" in self.job())
        killed.kill()
        killed.wait()
        self.assertIn("proving", self.job())
        self.lease_runs_out()
        stopped = self.worker()
        until("the next one takes it", lambda: "attempt 2" in self.job())
        stopped.send_signal(signal.SIGTERM)
        self.assertEqual(stopped.wait(120), 0)
        self.assertIn("waiting", self.job())
        self.finished()

    def test_its_port(self):
        """No proof is finished."""
        address = free_address()

        def ask(path):
            return page(f"http://{address}{path}")
        worker = self.worker("--listen", address)
        worker.until("it is ready", lambda: ask("/readyz") == (200, "ready\n"))
        self.assertEqual((ask("/livez"), ask("/nothing")[0]), ((200, "alive\n"), 404))
        for other, code in ((address, 69), ("9647", 64)):
            self.assertIn("--listen", run(*self.command("work", "--listen", other), code=code).stderr)

        self.add(OTHER_ELF)
        until("it gives that job back", lambda: 'tandem_worker_jobs_total{result="returned"} 1' in ask("/metrics")[1])
        run(*self.command("add", self.path / "input", "--elf", HELLO_ELF))
        until("it holds the next", lambda: "\ntandem_worker_jobs_proving 1\n" in ask("/metrics")[1])
        self.assertEqual(worker.stop(), 0)
        self.assertNotIn("proving", self.job())
        until("the port ends with the worker", lambda: ask("/livez")[0] == 0)

    def test_one_that_hangs(self):
        self.add()
        hangs = self.worker("--name", "sleeper")
        until("a worker takes the job", lambda: "proving" in self.job())
        hangs.send_signal(signal.SIGSTOP)
        self.lease_runs_out()
        self.worker("--name", "next")
        until("the next one takes it", lambda: "by next" in self.job())
        self.assertIn("1 x no sign of life, by sleeper", self.job())
        hangs.send_signal(signal.SIGCONT)
        self.assertIn("its lease ran out", hangs.stderr.readline())
        until("it is done", lambda: "all done: 1 job" in self.job(), 240)
        self.assertEqual(self.get().returncode, 0)

    def test_one_whose_proof_hangs(self):
        """Ctrl-S in its terminal: the process lives, and its lease with it, but the proof does not go on."""
        self.add()
        master, terminal = pty.openpty()
        self.addCleanup(os.close, master)
        termios.tcflow(terminal, termios.TCOOFF)
        self.addCleanup(os.close, terminal)
        self.worker("--name", "sleeper", "--lease", 1, stderr=terminal)
        until("a worker takes the job", lambda: "proving" in self.job())
        self.worker("--name", "next")
        until("the next one takes it", lambda: "by next" in self.job(), 240)
        self.assertIn("1 x no sign of life, by sleeper", self.job())

    def hand_in(self, name, proof):
        """Leave this file as the next job's proof."""
        return run(BAD_WORKER, self.home / "data" / "jobs.db", name, proof, code=None).returncode

    def pause_ends(self):
        with sqlite3.connect(self.home / "data" / "jobs.db") as db:
            db.execute("UPDATE jobs SET ready = 0")
        db.close()

    def test_bad_proofs(self):
        good, whole = self.path / "good", proof_of(INPUT)
        good.write_bytes(whole)
        bent = bytearray(whole)
        bent[len(bent) // 2] ^= 1
        self.add()
        for number, (name, proof) in enumerate({"truncated": whole[:len(whole) // 2], "empty": b"", "bent": bytes(bent),
                                                "of another input": proof_of(b"hello, others")}.items()):
            with self.subTest(name):
                (self.path / "bad").write_bytes(proof)
                liar = f"liar {number // 2}"
                self.assertEqual(self.hand_in(liar, self.path / "bad"), 0)
                self.assertIn("all done: 1 job", self.job())
                got = self.get("bad proof")
                self.assertEqual(got.returncode, 66, got.stderr)
                self.assertIn(f"bad proof from worker {liar}", got.stderr)
                self.assertFalse((self.path / "bad proof").exists())
                self.assertIn(f"{number % 2 + 1} x bad proof, by {liar}", self.job())
                self.pause_ends()
        self.assertIn("failed", self.job())  # four times, with prover.retries = 3
        self.assertEqual(self.prover("retry", 1).returncode, 0)
        self.assertEqual(self.hand_in("liar 0", good), 0)
        self.assertEqual(self.get("good proof").returncode, 0)

    def test_who_fails_twice_is_passed_over(self):
        self.add()
        for _ in range(2):
            self.assertEqual(self.hand_in("liar", self.path / "input"), 0)
            self.assertEqual(self.get().returncode, 66)
            self.pause_ends()
        self.assertIn("2 x bad proof, by liar, who gets it no more", self.job())
        self.assertEqual(self.hand_in("liar", self.path / "input"), 3)
        self.handed_in()

    def test_too_little_memory(self):
        self.add()
        worker = self.worker("--prover.mem_limit=67108864", "--prover.retries=0")
        until("the job fails", lambda: "failed" in self.job())
        self.assertIn("64 MiB are too little", self.job())
        self.assertIn("1 x out of memory", self.job())
        worker.stop()  # or it would fail the job again
        self.assertEqual(self.prover("retry", 1).returncode, 0)
        self.assertIn("waiting", self.job())

    def test_a_job_for_another_program(self):
        self.add(OTHER_ELF)
        self.worker("--prover.retries=0")
        until("the worker gives it back", lambda: "1 x another program" in self.job())
        self.assertIn("waiting", self.job())

    def test_the_store_is_removed_under_a_worker(self):
        self.worker("--name", "stays")
        until("the worker waits", lambda: "1 idle" in self.prover("fleet", "status").stdout)
        (self.home / "data/jobs.db").unlink()
        self.add(OTHER_ELF)
        until("it looks at the new store's job", lambda: "by stays" in self.job())

    def test_a_full_disk(self):
        mounted = run("mount", "-t", "tmpfs", "-o", "size=700k", "tmpfs", self.home / "data", code=None)
        if mounted.returncode != 0:
            self.skipTest(f"no small file system here: {mounted.stderr.strip()}")
        self.addCleanup(subprocess.run, ["umount", "-l", self.home / "data"], check=True)
        self.add()
        worker = self.worker()
        self.assertIn("the disk is full", worker.stderr.readline())
        run("mount", "-o", "remount,size=64m", self.home / "data")
        until("it hands its proof in", lambda: "all done" in self.job())
        self.assertNotIn("attempt", self.job())
        self.has_its_proof()


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
