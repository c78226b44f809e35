#!/usr/bin/env python3
"""`tandem prover` on a PostgreSQL server over TLS, each process with a home of its own as if on another machine: workers are killed,
the server crashes, a job vanishes, and every job is done once.
Usage: test_fleet.py [--all] TANDEM HELLO_ELF.  Without --all (`make fleet`), only what takes a single proof."""
import json
import re
import shutil
import sys
import unittest

from tests.lib.counted import run_counted
from tests.lib.paths import ROOT, scratch
from tests.lib.postgres import PASSWORD, USER, Postgres
from tests.lib.prometheus import HAS_PROMETHEUS, NO_PROMETHEUS, Prometheus
from tools.lib.ports import free_address
from tools.lib.process import Process, run
from tools.lib.rpc import fetch
from tools.lib.waiting import until

HELLO_ELF = sys.argv.pop()
TANDEM = sys.argv.pop()
SERVER = Postgres(tls=True)
MONITORING = ROOT / "docs" / "monitoring"


class Fleet(unittest.TestCase):
    def setUp(self):
        self.path = self.enterContext(scratch())
        self.queue = SERVER.queue
        SERVER.sql("DROP SCHEMA IF EXISTS tandem_jobs CASCADE")

    def command(self, name, *words):
        image = () if words[0] in ("fleet", "list", "retry") else ("--elf", HELLO_ELF)
        return [str(w) for w in (TANDEM, "prover", *words, "--home", self.path / name, *image,
                                 "--prover.queue", self.queue)]

    def prover(self, *words, code=0):
        done = run(*self.command("operator", *words), code=code, timeout=120)
        self.assertNotIn(PASSWORD, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def start(self, name, *words):
        return self.spawn(name, self.command(name, *words))

    def spawn(self, name, command):
        return self.enterContext(Process(*command, log=self.path / f"{name}.log"))

    def worker(self, name):
        return self.start(name, "work", "--name", name, "--lease", 4, "--threads", 1, "--prover.mode=cpu")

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

    def exporter(self):
        address = free_address()
        self.start("exporter", "fleet", "serve", "--ops.listen", address)
        until("metrics are served", lambda: "/metrics" in self.log("exporter"))
        return address

    def test_a_refused_connection_says_why(self):
        good = SERVER.queue
        for self.queue, says in (
                (f"{good}&sslrootcert={SERVER.certificate('other', 'stranger')}", "certificate verify failed.*sslrootcert"),
                (f"{good}&sslrootcert={self.path / ('long' * 40)}", "root certificate file .* does not exist.*sslrootcert"),
                (f"{good}&host=db.example.org&hostaddr=127.0.0.1", "does not match host name"),
                (f"{good}&sslmode=disable", "no encryption"),
                (f"{good}&passfile={self.path}/none", "no password supplied.*pgpass"),
                (good.replace("@", f":{PASSWORD}-not@"), "password authentication failed.*pgpass")):
            with self.subTest(says):
                self.assertRegex(self.prover("fleet", "status", code=69), says)

    def test_the_server_that_takes_writes_is_found(self):
        with Postgres(settings="-c fsync=off -c default_transaction_read_only=on") as standby:
            self.queue = f"{standby.url},127.0.0.1:{SERVER.port}/postgres"
            self.add(1)
        self.assertEqual(SERVER.sql("SELECT count(*) FROM tandem_jobs.jobs"), "1")

    def test_a_role_that_owns_only_its_schema(self):
        SERVER.sql(f"CREATE ROLE modest LOGIN PASSWORD '{PASSWORD}'; CREATE SCHEMA tandem_jobs AUTHORIZATION modest")
        self.queue = SERVER.queue.replace(f"{USER}@", f"modest:{PASSWORD}@")
        self.add(1)

    def test_gpus_are_shown(self):
        self.add(1)
        SERVER.sql("INSERT INTO tandem_jobs.workers VALUES ('a', 1e15, 'card', 0, 1 << 30, 3, 2, 1), ('b', 1e15, '', 0, 0, 0, 0, 0);"
                   "UPDATE tandem_jobs.gpu_totals SET proofs = 30, failures = 20, fallbacks = 10")
        shown, status = self.prover("fleet", "status"), self.status()
        self.assertIn("usable for 0 of 1 workers, 1024 MiB; 30 proven, 20 failed, 10 left to the CPU\n", shown)
        self.assertRegex(shown, r" a\n +card, UNUSABLE, 1024 MiB; 3 proven, 2 failed, 1 left to the CPU\n.* b\n$")
        self.assertEqual(status["gpu"], {"workers": {"usable": 0, "unusable": 1}, "memory_bytes": 1 << 30,
                                         "proofs": 30, "failures": 20, "fallbacks": 10})
        self.assertEqual([w["gpu"] for w in status["workers"]["list"]],
                         [{"name": "card", "usable": False, "memory_bytes": 1 << 30, "proofs": 3, "failures": 2, "fallbacks": 1}, None])

    def test_a_job_is_finished_while_its_proof_is_asked_for(self):
        """The first look finds the store that has it, the second reads it."""
        self.add(1)
        SERVER.sql("SET search_path = tandem_jobs; CREATE SEQUENCE looks; ALTER TABLE jobs RENAME TO plain;"
                   "ALTER TABLE plain DROP state; UPDATE plain SET proof = input;"
                   "CREATE VIEW jobs AS SELECT *, CASE WHEN nextval('looks') <= 2 THEN 1 ELSE 2 END AS state FROM plain")
        self.assertIn("is not done", self.prover("get", 1, "--out", self.path / "proof", code=66))

    def test_a_damaged_input_is_no_bad_proof(self):
        self.add(1)
        SERVER.sql("UPDATE tandem_jobs.artefacts SET bytes = 'rot'")
        self.worker("a")
        until("an attempt has failed", lambda: SERVER.sql("SELECT fault FROM tandem_jobs.failures"))
        self.assertIn("x could not prove it", self.prover("fleet", "status"))

    def test_a_proof_outlasts_a_full_disk(self):
        self.add(1)
        SERVER.sql("SET search_path = tandem_jobs;"
                   "CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RAISE disk_full; END';"
                   "CREATE TRIGGER no_room BEFORE INSERT ON artefacts EXECUTE FUNCTION refuse()")
        worker = self.worker("a")
        until("the proof is refused", lambda: "53100" in self.log("a"), 200)
        SERVER.sql("DROP TRIGGER no_room ON tandem_jobs.artefacts")
        until("the worker hands it in or ends", lambda: "job 1 done" in self.log("a") or worker.poll() is not None)
        self.assertIsNone(worker.poll(), self.log("a"))
        self.assertEqual(SERVER.sql("SELECT attempt FROM tandem_jobs.jobs"), "1")
        self.verify(1)

    def test_prometheus(self):
        if not HAS_PROMETHEUS:
            self.skipTest(NO_PROMETHEUS)
        self.add(1)
        SERVER.sql("INSERT INTO tandem_jobs.workers(name, alive) VALUES ('a', 1e15);"
                   "INSERT INTO tandem_jobs.history VALUES (9, 1, 'a', 0, 1e15, 7000)")
        target, rules = self.exporter(), MONITORING / "alerts-fleet.yml"
        run("promtool", "check", "metrics", input=fetch(f"http://{target}/metrics").decode())
        run("promtool", "check", "rules", "--lint-fatal", *MONITORING.glob("*.yml"))
        run("promtool", "test", "rules", MONITORING.parents[1] / "tests/services/alerts_l1.yml")
        query = self.enterContext(Prometheus(self.path, rules, [target])).query

        def alerts():  # pending or firing
            return {series["metric"]["alertname"].removeprefix("TandemFleet") for series in query("ALERTS")}

        until("an alert before the first scrape", lambda: query('count_over_time(ALERTS{alertname=~".*NotScraped"}[1h])'))
        for panel in json.loads((MONITORING / "grafana-fleet.json").read_text())["panels"]:
            for asked in panel["targets"]:
                until(f"data for {asked['expr']}", lambda: query(asked["expr"].replace("$fleet", target)))
        until("a sound fleet has no alerts", lambda: not alerts())
        SERVER.sql("SET search_path = tandem_jobs; UPDATE jobs SET state = 3, added = 1; UPDATE workers SET gpu = 'card';"
                   "UPDATE gpu_totals SET failures = 1, fallbacks = 1;"
                   "INSERT INTO history SELECT 1, n, 'a', 1 + n % 2, 1e15, 0 FROM generate_series(1, 12) n")
        others = set(re.findall(r"alert: TandemFleet(\w+)", rules.read_text())) - {"NotScraped", "NoWorkers", "StoreDown"}
        until(f"alerts {others}", lambda: alerts() == others)
        SERVER.sql("UPDATE tandem_jobs.workers SET alive = 1")
        until("workers are missed", lambda: "NoWorkers" in alerts())
        SERVER.sql("DROP SCHEMA tandem_jobs CASCADE")
        until("the store is missed", lambda: "StoreDown" in alerts())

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
        self.assertEqual(SERVER.sql("SELECT sum(attempt) FROM tandem_jobs.jobs"), "6")
        shown = self.prover("fleet", "status")
        self.assertRegex(shown, r"last hour  4 proofs, [\d.]+ s on average; 2 x no sign of life\n")
        self.assertRegex(shown, r"gone +- +0 +1  a\ngone +- +0 +1  b\n")

    def test_a_job_vanishes_and_the_server_crashes(self):
        self.assertIn("no jobs yet", self.prover("fleet", "status", code=66))
        self.add(2)
        address = self.exporter()

        def metrics():
            return dict(line.split() for line in fetch(f"http://{address}/metrics").decode().splitlines() if line[0] != "#")

        self.worker("a")
        until("the first job is taken", lambda: self.holders() == {"a": 1})
        SERVER.sql("DELETE FROM tandem_jobs.jobs WHERE id = 1")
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
        self.assertEqual(SERVER.sql("SELECT attempt FROM tandem_jobs.jobs"), "1")
        self.verify(2)
        self.assertIn("cannot connect", self.log("exporter"))

        dashboard = json.loads((MONITORING / "grafana-fleet.json").read_text())
        self.assertEqual(set(re.findall(r"tandem_\w+", str(dashboard))), {name.split("{")[0] for name in metrics()})

        SERVER.sql("DROP SCHEMA tandem_jobs CASCADE")
        until("the worker opens the store anew", lambda: "does not exist" in self.log("a"))
        self.add(1)
        until("it takes the new job", lambda: self.holders() == {"a": 1})


if __name__ == "__main__":
    if "--all" not in sys.argv:
        del Fleet.test_two_of_four_workers_are_killed, Fleet.test_prometheus, Fleet.test_a_proof_outlasts_a_full_disk
    with SERVER:
        sys.exit(run_counted(__name__))
