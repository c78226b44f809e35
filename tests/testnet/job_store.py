#!/usr/bin/env python3
"""`tandem settle` on a job store that hangs, is lost, damaged or shared, and behind a backlog.  A local network commits
batches; each test has an empty PostgreSQL database and a new `tandem settle` of n0.  Nothing is proven.
Usage: job_store.py TANDEM"""
import json
import signal
import sys
import unittest

from tests.lib.anvil import NO_ANVIL
from tests.lib.counted import run_counted
from tests.lib.network import PROVER, SETTLE, Network
from tests.lib.paths import ANVIL
from tests.lib.postgres import Postgres
from tools.lib.process import Process, run
from tools.lib.waiting import until, wait_for

TANDEM = sys.argv.pop()
SERVER = Postgres(tls=True)
EXECUTION, FOR_L1 = 5, 4  # kinds of jobs, in the low byte
RANGE_UNITS_MIN = 320_000_000  # services/settle/settle_prove.c


def sql(statement):
    return SERVER.sql(f"SET search_path = tandem_jobs; {statement}").removeprefix("SET").strip()


def fail(condition):
    sql(f"INSERT INTO failures SELECT id, 'a', 4, 4 FROM jobs WHERE {condition}; UPDATE jobs SET state = 3 WHERE {condition}")


def refuse_jobs(condition):
    sql("CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RAISE disk_full; END';"
        f"CREATE TRIGGER no_room BEFORE INSERT ON jobs FOR EACH ROW WHEN ({condition}) EXECUTE FUNCTION refuse()")


def last_jobs():
    return sql("SELECT to_regclass('jobs')") and sql(
        f"SELECT id FROM jobs WHERE kind & 255 = {FOR_L1} ORDER BY id").split()


@unittest.skipUnless(ANVIL, NO_ANVIL)
class Case(unittest.TestCase):
    OPTIONS = []

    @classmethod
    def setUpClass(cls):
        cls.net = cls.enterClassContext(Network(TANDEM))
        cls.dir, cls.home = cls.net.dir, cls.net.home()
        cls.net.up("--queue", SERVER.queue, *cls.OPTIONS)
        cls.net.stop("services", PROVER, signal.SIGKILL)
        (cls.memory,) = until("a batch is to be proven", lambda: list(cls.home.glob("data/*/proving")), 400)
        cls.prepare()
        cls.net.stop("services", SETTLE, signal.SIGKILL)

    @classmethod
    def prepare(cls):
        """While n0 still commits."""

    def setUp(self):
        sql("DROP SCHEMA IF EXISTS tandem_jobs CASCADE")
        self.memory.unlink(missing_ok=True)

    def start(self, *words):
        log = self.dir / f"{words[0]}.log"
        log.write_text("")
        return self.enterContext(Process(TANDEM, *words, "--home", self.home, log=log))

    @classmethod
    def status(cls):
        return json.loads(cls.memory.with_name("status.json").read_text())

    def rounds(self, count, seconds=30):
        seen = set()
        until(f"{count} rounds", lambda: seen.add(self.status()["timeMs"]) or len(seen) > count, seconds)

    def soon(self, what, condition):
        """Without the pauses that follow a failure."""
        def hurried():
            run(TANDEM, "l1", "resubmit", "--home", self.home)
            self.rounds(1)
            return condition()
        until(what, hurried, 20)


class JobStore(Case):
    def setUp(self):
        super().setUp()
        self.settle = self.start("settle")
        until("there are jobs", lambda: self.memory.exists() and self.memory.read_text().split()[2] != "0")
        (self.last,) = last_jobs()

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
        sql("DROP SCHEMA tandem_jobs CASCADE")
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
            sql(f"UPDATE artefacts SET bytes = 'rot' FROM jobs WHERE hash = input AND kind & 255 = {kind}")
            fail(f"kind & 255 = {kind}")
            self.soon("all is whole", lambda: sql("SELECT count(*) FROM artefacts WHERE bytes = 'rot'") == "0" and last_jobs())

    def test_a_job_that_another_needs_was_deleted(self):
        self.settle.send_signal(signal.SIGSTOP)
        sql(f"DELETE FROM jobs WHERE kind & 255 = {EXECUTION}")
        worker = self.start("prover", "work")
        until("a second attempt", lambda: int(sql("SELECT max(attempt) FROM jobs")) > 1)
        worker.kill()
        with self.subTest("the worker does not spin"):
            self.assertNotEqual(sql("SELECT count(*) FROM failures"), "0")
        sql("UPDATE jobs SET state = 0")
        self.settle.send_signal(signal.SIGCONT)
        self.soon("it is there again", lambda: sql(f"SELECT id FROM jobs WHERE kind & 255 = {EXECUTION}"))


class Backlog(Case):
    """Its waits include planning up to 34,000 transfers, which takes minutes on a busy machine."""
    OPTIONS = ["--block-interval", 100]

    @classmethod
    def prepare(cls):
        cls.net.testnet("load", "--tps", 760, "--accounts", 300, "--seconds", 45)  # over 1.5 times RANGE_UNITS_MIN
        cls.net.await_commit(cls.net.height())

    def l1_has_proven(self, count):
        """As if anybody's proofs had been accepted: the second of Chain.sol's Counts, the first of which is known."""
        contract = run(TANDEM, "status", "--json", "--home", self.home).json()["l1"]["contract"]
        words = [int(self.net.l1("eth_getStorageAt", contract, hex(slot), "latest"), 16) for slot in range(32)]
        (slot,) = [i for i, word in enumerate(words) if 4 <= word % 2**64 < 100 and 0 < word >> 192 < 100]
        word = words[slot] & ~(2**128 - 2**64) | count << 64
        self.net.l1.set_storage(contract, slot, word)

    def begin(self, blocks, proofs):
        self.settle = self.start("settle", f"--prover.batch_blocks={blocks}")
        wait_for(f"jobs of {proofs} proofs", lambda: len(last_jobs()) >= proofs)
        self.rounds(4)
        self.assertEqual(len(last_jobs()), proofs)
        return last_jobs()

    def batches(self):
        return (self.status()["proving"] or {}).get("batches")

    def setUp(self):
        super().setUp()
        self.l1_has_proven(0)

    def stop(self):
        self.settle.kill()
        self.settle.wait()

    def after_a_first_proof_of(self, milliseconds):
        """The second proof's last batch, with no limit on its blocks."""
        first, _ = self.begin(1, 2)
        self.stop()
        sql(f"DELETE FROM jobs WHERE id > {first}; DELETE FROM needs WHERE job > {first};"
            f"UPDATE jobs SET state = 2, proof = input, added = changed - {milliseconds}")
        self.memory.write_text("\n".join(self.memory.read_text().splitlines()[:2]))
        self.l1_has_proven(1)
        self.start("settle", "--prover.batch_blocks=100000")
        wait_for("the second is begun", lambda: (self.batches() or [0])[0] == 1)
        return self.batches()[1]

    def units_up_to(self, batch):
        """The native units from batch 1 on."""
        first, last = (int(self.net.l2("tandem_getBatch", hex(number))["lastBlock"], 16) for number in (0, batch))
        blocks = self.net.l2.many("eth_getBlockByNumber", [(hex(n + 1), False) for n in range(first, last)])
        return sum(int(block["tandem"]["nativeUsed"], 16) for block in blocks)

    def test_fast_provers_get_long_proofs(self):
        self.assertGreater(self.units_up_to(self.after_a_first_proof_of(1)), RANGE_UNITS_MIN)

    def test_slow_provers_get_short_proofs(self):
        last = self.after_a_first_proof_of(60000)
        self.assertLessEqual(self.units_up_to(last), RANGE_UNITS_MIN)
        self.assertGreater(self.units_up_to(last + 1), RANGE_UNITS_MIN)

    def test_batches_without_witnesses_are_left_out_and_leave_no_jobs(self):
        block = self.memory.with_name("blocks") / f"{self.status()['lastBlock']['committed']:020}"
        kept = block.rename(self.dir / "kept")
        self.addCleanup(kept.rename, block)
        committed = self.status()["committed"]
        self.l1_has_proven(committed - 1)
        self.start("settle")
        wait_for("it says what is missing", lambda: f"no witnesses of batch {committed - 1}" in (self.dir / "settle.log").read_text())
        self.assertEqual(sql("SELECT count(*) FROM jobs"), "0")
        self.l1_has_proven(committed - 2)
        self.soon("the batch before it is begun", last_jobs)
        self.rounds(2)
        self.assertEqual(self.batches(), [committed - 2, committed - 2])

    def test_planning_that_was_cut_short_goes_on_with_the_same_batches(self):
        self.begin(100000, 1)  # for the tables
        self.stop()
        sql("TRUNCATE jobs, needs CASCADE")
        self.memory.unlink()
        refuse_jobs(f"NEW.kind & 255 = {FOR_L1}")
        self.l1_has_proven(1)
        self.settle = self.start("settle", "--prover.batch_blocks=1")
        wait_for("some of its jobs are there", lambda: sql("SELECT id FROM jobs"))
        self.stop()
        self.assertFalse(last_jobs())
        sql("DROP TRIGGER no_room ON jobs")
        self.start("settle", "--prover.batch_blocks=100000")
        wait_for("all are there", last_jobs)
        self.rounds(3)
        self.assertEqual(self.batches(), [1, 1])
        self.assertEqual(sql(f"SELECT count(*) FROM jobs WHERE kind & 255 <> {FOR_L1}"
                             " AND id NOT IN (SELECT child FROM needs WHERE child < job)"), "0")

    def test_the_next_proof_is_begun_early_and_takes_over(self):
        first, second = self.begin(1, 2)
        self.assertEqual(self.batches(), [0, 0])
        self.assertEqual(sum(stage["jobs"] for stage in self.status()["proving"]["stages"]),
                         int(sql(f"SELECT count(*) FROM jobs WHERE id <= {first}")))
        self.l1_has_proven(1)
        wait_for("it is the second one's turn, and a third is begun", lambda: self.batches() == [1, 1] and len(last_jobs()) == 2)
        self.assertEqual(last_jobs()[0], second)
        self.assertEqual(sql(f"SELECT count(*) FROM jobs WHERE id <= {first}"), "0")

    def test_both_are_dropped_when_overtaken_while_it_was_away(self):
        _, second = self.begin(1, 2)
        self.stop()
        self.l1_has_proven(2)
        self.start("settle", "--prover.batch_blocks=1")
        wait_for("it goes on from there", lambda: self.batches() == [2, 2])
        self.assertEqual(sql(f"SELECT count(*) FROM jobs WHERE id <= {second}"), "0")

    def test_jobs_that_are_made_anew_come_before_the_next_proofs(self):
        first, second = self.begin(1, 2)
        sql(f"DELETE FROM jobs WHERE id = {first}")
        wait_for("both are new", lambda: [int(job) > int(second) for job in last_jobs()] == [True, True])

    def test_a_next_proof_that_was_finished_before_a_reorg_is_kept(self):
        first, second = self.begin(1, 2)
        self.stop()
        first_batch, last_batch, job, _, claim, _, *following = self.memory.read_text().split()
        self.memory.write_text(" ".join([first_batch, last_batch, job, second, claim, following[-1], *following]))
        sql(f"UPDATE jobs SET state = 2, proof = input WHERE id <= {first}")
        self.l1_has_proven(1)
        self.start("settle", "--prover.batch_blocks=1")
        wait_for("it is the second one's turn", lambda: self.batches() == [1, 1])
        self.assertIn(second, last_jobs())

    def test_a_next_proof_without_room_does_not_hold_up_the_first(self):
        self.begin(100000, 1)
        self.stop()
        refuse_jobs("true")
        self.start("settle", "--prover.batch_blocks=1")
        wait_for("it is refused", lambda: "53100" in (self.dir / "settle.log").read_text())
        self.rounds(4)
        self.assertTrue(self.batches())
        self.assertEqual((self.dir / "settle.log").read_text().count("53100"), 1)

    def test_unfinished_jobs_of_an_earlier_release_are_made_anew(self):
        first, second = self.begin(1, 2)
        self.stop()
        old = sql(f"SELECT encode(input, 'hex') FROM jobs WHERE id = {first}")
        other = "00000000" + sql(f"SELECT encode(bytes, 'hex') FROM artefacts WHERE hash = '\\x{old}'")[8:]
        new = self.net.l1("web3_sha3", "0x" + other)[2:]
        sql(f"INSERT INTO artefacts VALUES ('\\x{new}', '\\x{other}'); UPDATE jobs SET input = '\\x{new}' WHERE id = {first}")
        self.memory.write_text(self.memory.read_text().replace(old, new))
        self.start("settle", "--prover.batch_blocks=1")
        wait_for("both are new", lambda: [int(job) > int(second) for job in last_jobs()] == [True, True])

    def test_time_left_is_that_of_the_first_proof(self):
        first, _ = self.begin(1, 2)
        sql(f"UPDATE jobs SET state = 2, proof = input, taken = 1000, changed = 8000 WHERE id < {first}")
        # The estimate follows from these stored times, of 7 s a job, whenever the daemon gets to read them.
        wait_for("the time of one job", lambda: self.status()["proving"]["secondsLeft"] in range(1, 8))


if __name__ == "__main__":
    with SERVER:
        sys.exit(run_counted(__name__))
