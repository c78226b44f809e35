#!/usr/bin/env python3
"""`tandem prover` on a PostgreSQL server, each process with a home of its own as if on another machine: workers are killed,
the server crashes, a job vanishes, and every job is done once.
Usage: test_fleet.py [--all] TANDEM HELLO_ELF.  Without --all (`make fleet`), only what takes a single proof."""
import json
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest
import urllib.request

sys.dont_write_bytecode = True
TESTS = pathlib.Path(__file__).resolve().parents[1]
sys.path[:0] = [str(TESTS / "lint"), str(TESTS / "testnet"), str(TESTS / "storage")]

from counted import run_counted  # noqa: E402
from postgres import PASSWORD, Server, free_port  # noqa: E402
from waiting import until  # noqa: E402

HELLO_ELF = sys.argv.pop()
TANDEM = sys.argv.pop()
SERVER = Server()


class Fleet(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.path = pathlib.Path(folder.name)
        SERVER.sql("DROP SCHEMA IF EXISTS tandem CASCADE")

    def command(self, name, *words):
        return [str(w) for w in (TANDEM, "prover", *words, "--home", self.path / name, "--elf", HELLO_ELF,
                                 "--prover.queue", f"{SERVER.url}/postgres")]

    def prover(self, *words, code=0):
        done = subprocess.run(self.command("operator", *words), capture_output=True, text=True, timeout=120, check=False)
        self.assertEqual(done.returncode, code, done.stderr)
        self.assertNotIn(PASSWORD, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def start(self, name, *words):
        with open(self.path / f"{name}.log", "w", encoding="utf-8") as log:
            process = subprocess.Popen(self.command(name, *words), stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process

    def worker(self, name):
        return self.start(name, "work", "--name", name, "--lease", 4, "--threads", 1)

    def log(self, name):
        text = (self.path / f"{name}.log").read_text()
        self.assertNotIn(PASSWORD, text)
        return text

    def add(self, count):
        for job in range(1, count + 1):
            (self.path / "input").write_text(f"hello, {job}")
            self.assertEqual(self.prover("add", self.path / "input"), f"job {job}\n")

    def verify(self, job):
        self.prover("get", job, "--out", self.path / f"proof{job}")

    def status(self):
        return json.loads(self.prover("fleet", "status", "--json"))

    def holders(self):
        return {w["name"]: w["job"] for w in self.status()["workers"]["list"] if w["state"] == "proving"}

    def test_two_of_four_workers_are_killed(self):
        self.add(4)
        workers = {name: self.worker(name) for name in "abcd"}
        until("all four are at work", lambda: len(self.holders()) == 4)
        workers["a"].kill()
        workers["b"].kill()
        until("all jobs are done", lambda: self.status()["jobs"]["done"] == 4, 400)
        for name in "cd":
            workers[name].terminate()
            self.assertEqual(workers[name].wait(60), 0)
        self.assertEqual(sorted(re.findall(r"job (\d) done", "".join(map(self.log, "abcd")))), list("1234"))
        for job in range(1, 5):
            self.verify(job)
        self.assertEqual(SERVER.sql("SELECT sum(attempt) FROM tandem.jobs"), "6")
        shown = self.prover("fleet", "status")
        self.assertRegex(shown, r"last hour  4 proofs, [\d.]+ s on average; 2 x no sign of life\n")
        self.assertRegex(shown, r"gone +- +0 +1  a\ngone +- +0 +1  b\n")

    def test_a_job_vanishes_and_the_server_crashes(self):
        self.assertIn("no jobs yet", self.prover("fleet", "status", code=66))
        self.add(2)
        address = f"127.0.0.1:{free_port()}"
        self.start("exporter", "fleet", "serve", "--ops.listen", address)
        until("metrics are served", lambda: "/metrics" in self.log("exporter"))

        def metrics():
            direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
            with direct.open(f"http://{address}/metrics", timeout=60) as page:
                return dict(line.split() for line in page.read().decode().splitlines() if line[0] != "#")

        self.worker("a")
        until("the first job is taken", lambda: self.holders() == {"a": 1})
        SERVER.sql("DELETE FROM tandem.jobs WHERE id = 1")
        until("the worker goes on to the next", lambda: self.holders() == {"a": 2})
        self.assertIn("no longer wanted", self.log("a"))

        SERVER.crash()
        try:
            self.assertIn("cannot connect", self.prover("fleet", "status", code=69))
            self.assertEqual(metrics(), {"tandem_fleet_up": "0"})
            until("the worker misses the server", lambda: "trying again" in self.log("a"), 200)
        finally:
            SERVER.start()
        until("the proof is handed in", lambda: metrics().get("tandem_fleet_last_hour_proofs") == "1", 200)
        self.assertEqual(SERVER.sql("SELECT attempt FROM tandem.jobs"), "1")
        self.verify(2)
        self.assertIn("cannot connect", self.log("exporter"))

        dashboard = json.loads((TESTS.parent / "docs" / "monitoring" / "grafana-fleet.json").read_text())
        self.assertEqual(set(re.findall(r"tandem_\w+", str(dashboard))), {name.split("{")[0] for name in metrics()})


if __name__ == "__main__":
    if "--all" not in sys.argv:
        del Fleet.test_two_of_four_workers_are_killed
    with SERVER:
        sys.exit(run_counted(__name__))
