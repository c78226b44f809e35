#!/usr/bin/env python3
"""Faults of a scenario's clients, what a run reports, and what the shrinker keeps. Usage: test_clients.py TANDEM"""
import json
import pathlib
import re
import shutil
import sys
import tomllib
import unittest
import xml.etree.ElementTree

from tests.lib.counted import run_counted, skip_unless
from tests.lib.paths import ROOT, scratch
from tests.lib.simulator import command, fault, obstacle, table
from tools.lib.process import run

TANDEM = pathlib.Path(sys.argv.pop()).resolve()
ONE = '[network]\nnodes = 1\ninterval = "1s"\n'
SEND = "eth_sendRawTransaction"
CLIENT = """
import itertools, json, os, time
from tools.lib.rpc import Client, exchange, request, websocket
from tools.lib.wallet import PAYEE, Key, unsigned
rpc, key = Client(os.environ["RPC_URL"]), Key(os.environ["PRIVATE_KEY"])
time.sleep(0.5)
def pay():
    began = time.monotonic()
    status, body = exchange(rpc, request("eth_sendRawTransaction", key.signed(unsigned(0, PAYEE, 1))))
    waited = round(time.monotonic() - began)
    time.sleep(3)
    return status, "result" in body.decode(), waited, rpc.nonce(key.address)
def heads(count):
    port = int(os.environ["WS_URL"].split(":")[2])
    with websocket(("127.0.0.1", port), request("eth_subscribe", "newHeads")) as (_, all):
        return [int(one["params"]["result"]["number"], 16) for one in itertools.islice(all, 1, 1 + count)]
print("got", json.dumps({}))
"""
# It counts its starts twice, and syncs only one of the counts.
SAVES = ("echo $SCENARIO_RUN >>$HOME/kept; sync $HOME/kept $HOME; for n in 1 2 3 4 5 6; do echo >>$HOME/loose$n; done; "
         "echo running; sleep 4")


class Scenario(unittest.TestCase):
    def setUp(self):
        self.dir = self.enterContext(scratch())
        self.file = self.dir / "s.toml"

    def play(self, text, *flags, code=0, **options):
        self.file.write_text(text)
        return run(TANDEM, "testnet", "run", self.file, "--virtual", "--seed", 1, "--dir", self.dir / "net", "--report",
                   self.dir / "report.json", *flags, code=code, env={"PYTHONPATH": ROOT}, **options)

    def log(self, name):
        return (self.dir / f"net/commands/{name}.log").read_text()

    def struck(self):
        return {one["name"]: one["struck"] for one in json.loads((self.dir / "report.json").read_text())["faults"]}


class Answers(Scenario):
    def got(self, expression, faults, network=ONE):
        (self.dir / "client.py").write_text(CLIENT.replace("{}", expression))
        self.play(network + command("client", f"{sys.executable} -B client.py") + faults)
        return json.loads(re.search("^got (.*)", self.log("client"), re.M)[1])

    def test_a_payment_whose_answer_is_lost_is_made(self):
        self.assertEqual(self.got("pay()", fault("answer", what="lost", method=SEND, delay="7s")), [504, False, 7, 1])

    def test_a_late_answer_comes(self):
        self.assertEqual(self.got("pay()", fault("answer", what="late", method=SEND)), [200, True, 15, 1])

    def test_a_repeated_request_gets_the_second_answer(self):
        removes = "rpc('eth_uninstallFilter', rpc('eth_newBlockFilter'))"
        self.assertIs(self.got(removes, fault("answer", what="repeated", method="eth_uninstallFilter")), False)

    def test_a_fault_of_another_method_meets_nothing(self):
        self.assertEqual(self.got("pay()", fault("answer", what="lost", method="eth_call")), [200, True, 0, 1])
        self.assertEqual(self.struck(), {"answer lost": False})

    def test_a_balancer_reaches_a_node_that_is_behind(self):
        heights = self.got("time.sleep(5) or [rpc.height() for _ in range(20)]",
                           fault("partition", nodes="n1", to="n0")
                           + fault("answer", what="stale", nodes="n1", share="50%"), ONE + "followers = 1\n")
        self.assertNotEqual(heights, sorted(heights))
        self.assertEqual(self.struck(), {"partition": True, "answer stale": True})

    def test_notifications_are_repeated_lost_and_late(self):
        def steps(what, **keys):
            heads = self.got("heads(6)", fault("answer", what=what, method="eth_subscription", **keys))
            return {later - earlier for earlier, later in zip(heads, heads[1:])}
        self.assertEqual(steps("repeated"), {0, 1})
        self.assertGreater(max(steps("lost", share="50%")), 1)
        self.assertEqual(steps("late", delay="2s"), {1})
        self.assertEqual(self.struck(), {"answer late": True})


class Crashes(Scenario):
    def saves(self, faults):
        self.play(ONE + command("job", SAVES, times=2) + faults
                  + command("look", "cat $HOME/kept; cat $HOME/loose? | wc -l", at="end"))
        *runs, loose = map(int, self.log("look").split())
        return runs, loose

    def test_a_killed_run_begins_again_and_keeps_its_files(self):
        self.assertEqual(self.saves(fault("kill", command="job", at="1s", for_="3s")), ([1, 1, 2], 18))

    def test_a_power_cut_loses_what_is_not_synced_but_no_output(self):
        runs, loose = self.saves(fault("power", command="job", at="1s", for_="2s"))
        self.assertEqual((runs, self.log("job").count("running\n")), ([1, 1, 2], 3))
        self.assertLess(loose, 18)

    def test_a_power_cut_at_send_comes_after_a_write_and_the_next_request(self):
        job = ("import os; from tools.lib.rpc import Client; rpc = Client(os.environ['RPC_URL']); "
               "rpc('eth_chainId'); print('asked', flush=True); "
               "os.write(os.open(os.environ['HOME'] + '/note', os.O_CREAT | os.O_WRONLY), b'1'); "
               "print('wrote', flush=True); rpc('eth_chainId'); print('done')")
        self.play(ONE + command("job", f'sleep 1; {sys.executable} -Bc "{job}"')
                  + fault("power", command="job", at="500ms", for_="3s", call="send", file="note", nth=1))
        self.assertRegex(self.log("job"), "asked\nwrote\n--- run 1 again.*\nasked\nwrote\ndone")

    def test_a_fault_recurs_while_a_command_runs_and_its_time_counts_towards_no_timeout(self):
        again = fault("clock", nodes="n0", skew="+1s", for_="2s", every="4s")
        healed = table("expect", metric="command_runs", command="job", op="==", value=1, at="healed", within="1s")
        said = self.play('[network]\nprover = "mock"\nprofile = "single"\n' + command("job", "sleep 15", timeout="10s")
                         + again + healed).stdout
        self.assertEqual(said.count("clock n0"), 4)

    def test_a_command_that_is_over_loses_no_power(self):
        self.play(ONE + command("job", "echo >$HOME/token") + fault("power", command="job", at="2s", for_="1s"))
        self.assertEqual(self.struck(), {"power of a command": False})

    def test_a_deposit_whose_command_is_killed_or_loses_its_power_arrives_once(self):
        self.play('[network]\nprover = "mock"\nprofile = "single"\n'
                  + table("user", does="deposit", for_="20s", every="1s")
                  + fault("kill", user="deposit", for_="4s", times=2, every="5s")
                  + fault("power", user="deposit", at="10s", for_="8s", call="sync", nth=3))
        self.assertEqual(self.struck(), {"kill of a user": True, "power of a user": True})


class Report(Scenario):
    def test_what_examined_nothing_or_held_in_no_run_is_skipped(self):
        seen = [table("expect", metric="command_lines", command="job", label=label, op=">", value=0, sometimes=True)
                for label in ("hello", "goodbye")]
        self.play(ONE + command("job", "echo hello") + "".join(seen), "--junit", self.dir / "out.xml")
        suite = xml.etree.ElementTree.parse(self.dir / "out.xml").getroot()
        skipped = {case.get("name") for case in suite if case.find("skipped") is not None}
        self.assertEqual(skipped, {"state roots", "line 14: command_lines of job with `goodbye` > 0"})

    def test_two_errors_that_end_in_the_same_line_have_two_causes(self):
        def cause(script):
            self.play(ONE + command("job", f"node -e '{script}'"), code=1)
            return json.loads((self.dir / "report.json").read_text())["results"][-1]["cause"]
        first, again = (cause(f"assert.equal({count}, 1)") for count in (2, 3))
        self.assertEqual(first, again)
        self.assertNotEqual(first, cause('throw new Error("HTTP 504")'))

    def test_any_output_of_a_failure_is_valid_xml(self):
        self.play(ONE + command("job", r"printf '\033[31m<\377>&\n'; exit 3"), "--junit", self.dir / "out.xml", code=1,
                  errors="replace")
        self.assertEqual(xml.etree.ElementTree.parse(self.dir / "out.xml").find(".//failure").text,
                         "\\u001b[31m<\\xff>&\n")

    def test_the_timeline_the_logs_and_a_stop_share_one_clock(self):
        text = ONE + command("job", "sleep 3") + fault("stop", nodes="n0", at="2s", for_="1s")
        moment = re.search(r"^(\S+) +2.\d s  stop n0", self.play(text).stdout, re.M)[1]
        logged = re.search(r"T08:00:(\S+)Z INFO node stopping", (self.dir / "net/n0/log").read_text())[1]
        stopped = self.play(text, "--stop-at", moment, code=None, input="kill\nquit\n").stderr
        for seconds in logged, re.search(r"after call \d+ at (\S+) s", stopped)[1]:
            self.assertAlmostEqual(float(seconds), float(moment.removeprefix("08:00:")), delta=0.05)

    def test_the_recovery_paths_are_lines_of_the_programs(self):
        listed = re.search(r"(?s)RECOVERIES\[\] = \{(.*?)\};", (ROOT / "testnet/virtual/swarm/coverage.c").read_text())
        source = "".join(path.read_text() for top in ("node", "services", "l1")
                         for path in (ROOT / top).rglob("*.c"))
        paths = re.findall(r'"(\w+) (.*?)"', listed[1])
        self.assertGreater(len(paths), 10)
        for module, message in paths:
            self.assertTrue(re.search(f'"{module}",\\s+"{re.escape(message)}"', source), message)


class Mistakes(Scenario):
    def swarm(self, text, *flags):
        (self.dir / "team.toml").write_text(text)
        return run(TANDEM, "sim", "rollup", "--with", "team.toml", *flags, cwd=self.dir, code=78)

    def test_a_file_for_the_swarm_is_told_of_them_by_its_own_lines(self):
        job = command("job", "true")
        for text, said in ((f"\ufeff[network]\nload = 1\n\n{job}colour = 1\n", "team.toml:7:1: unknown key"),
                           (f"{job}\n[network]\nload = -1\n", "team.toml:6:8: load"),
                           (f'[network]\nprofile = "fast"\n{job}', "the seeds choose `profile`"),
                           (f'[network]\nprover = "cpu"\n{job}', "the seeds choose `prover`"),
                           (f"[network]\nnodes = 2\n{job}", "nodes: expected 4 to 10"),
                           ("# empty\n", "has no [[command]]"), ("[[command]\n", "team.toml:1:")):
            self.assertIn(said, self.swarm(text).stderr)
        for text in command("job", "true", node="n3"), table("user", does="pay-encrypted", for_="1s"):
            self.assertIn("in the mode single: team.toml:", self.swarm(text, "--modes", "plain,single").stderr)

    def test_a_swarm_without_anvil_plays_no_seed(self):
        (build := self.dir / "build").mkdir()
        (build / "tandem-byz").touch(0o755)
        done = run(shutil.copy(TANDEM, build), "sim", "rollup", "--swarm", 3, cwd=self.dir, code=69)
        self.assertEqual((done.stdout, done.stderr.count("npm's packages are missing")), ("", 1))


class Shrinker(Scenario):
    def test_it_keeps_the_set_up_and_the_client_and_lowers_counts(self):
        """Without either of them the audit would fail too, and in the same words."""
        self.play(ONE + command("prepare", "touch $HOME/book", at="setup") + command("idle", "true", at="setup")
                  + command("client", "test -e $HOME/book && echo $SCENARIO_RUN >>$HOME/book && sleep 2", times=6)
                  + command("bystander", "sleep 1")
                  + command("audit", 'test -s $HOME/book && test -z "$(uniq -d $HOME/book)"', at="end")
                  + fault("clock", nodes="n0", skew="+1s", for_="1s")
                  + fault("kill", command="client", at="500ms", for_="1s", times=4, every="3s"), code=1)
        run(TANDEM, "sim", "shrink", self.file, "-j", 2, code=1)
        left = tomllib.loads((self.dir / "shrunk.toml").read_text())
        self.assertEqual({one["name"]: one.get("times") for one in left["command"]},
                         {"prepare": None, "idle": None, "client": 1, "audit": None})
        self.assertEqual([(one["kind"], one["times"]) for one in left["fault"]], [("kill", 1)])

    def test_an_expectation_keeps_the_fault_that_it_is_about(self):
        self.play(ONE + fault("kill", nodes="n0", for_="1s") + table("expect", metric="exit_code", op="==", value=0),
                  code=1)
        run(TANDEM, "sim", "shrink", self.file, code=1)
        self.assertEqual((self.dir / "shrunk.toml").read_text(), self.file.read_text())


if __name__ == "__main__":
    skip_unless(not obstacle(TANDEM), obstacle(TANDEM))
    sys.exit(run_counted(__name__))
