#!/usr/bin/env python3
"""A scenario's own commands, on networks of one validator. Usage: scenario_commands.py TANDEM"""
import pathlib
import re
import signal
import sys
import unittest
import xml.etree.ElementTree

from tests.lib.counted import run_counted
from tests.lib.paths import ROOT, scratch
from tests.lib.simulator import command, table
from tools.lib import ports
from tools.lib.process import Process, is_alive, run
from tools.lib.waiting import until
from tools.lib.wallet import CHAIN_ID, DEV_KEYS, Key

TANDEM = pathlib.Path(sys.argv[1]).resolve()
# The third payment waits until the built-in load has sent something, although no fault or expectation has a time.
PAY = """
import os
from tools.lib.rpc import Client
from tools.lib.waiting import until
from tools.lib.wallet import DEV_KEYS, PAYEE, Key, unsigned
rpc, key, run = Client(os.environ["RPC_URL"]), Key(os.environ["PRIVATE_KEY"]), int(os.environ["SCENARIO_RUN"])
loader = Key(DEV_KEYS[0]).address
before = rpc.nonce(loader)
until("the load", lambda: run < 3 or rpc.nonce(loader) > before + 5)
assert rpc.nonce(key.address) == run - 1
print("paid", rpc.receipt(rpc("eth_sendRawTransaction", key.signed(unsigned(run - 1, PAYEE, 1))))["status"])
"""
# It leaves the shell's session and group, and its parent ends.
DAEMON = "(setsid sh -c '{}echo $$ > {}; exec sleep 600' &); until [ -s {} ]; do sleep 0.05; done"


def daemon(file, stubborn=False):
    return DAEMON.format('trap "" TERM; ' * stubborn, file, file)


def equals(name, metric, value, **keys):
    return table("expect", metric=f"command_{metric}", command=name, op="==", value=value, **keys)


class Commands(unittest.TestCase):
    def setUp(self):
        self.dir, self.base = self.enterContext(scratch()), ports.free_base()

    def words(self, *tables, network=""):
        (self.dir / "s.toml").write_text(f'[network]\nnodes = 1\ninterval = "100ms"\n{network}\n' + "".join(tables))
        return TANDEM, "testnet", "run", self.dir / "s.toml", "--base-port", self.base, "--seed", 7

    def log(self, name):
        return (self.dir / f"net/commands/{name}.log").read_text()

    def lives(self, file):
        return is_alive(int((self.dir / file).read_text()))

    def test_a_scenario_reserves_the_ports_that_it_picks(self):
        words = self.words(command("look", "echo $RPC_URL >url; cat /proc/net/unix >sockets", at="setup"))
        run(*words[:words.index("--base-port")], cwd=self.dir)
        port = int((self.dir / "url").read_text().rsplit(":", 1)[1])
        self.assertIn(f"@tandem-test-ports-{port}", (self.dir / "sockets").read_text().split())

    def test_commands_use_the_network_beside_its_load_and_their_output_stays(self):
        (self.dir / "pay.py").write_text(PAY)
        (self.dir / "tmp").mkdir()
        words = self.words(command("last", "echo last >> order; tandem status", at="end"),
                           command("pay", f"{sys.executable} pay.py && echo pay >> order", times=3),
                           command("first", "env; echo first >> order", at="setup", node="n1", account=9),
                           command("second", "echo second >> order", at="setup"),
                           equals("pay", "runs", 3), equals("pay", "exit_code", 0), network="followers = 1\nload = 20")
        done = run(*words, cwd=self.dir / "tmp",
                   env={"TMPDIR": ".", "PYTHONPATH": ROOT, "OWN": "kept", "PATH": "/usr/bin:/bin",
                        "L1_RPC_URL": "inherited", "TANDEM_LOG_LEVEL": "info"})
        self.assertEqual((self.dir / "order").read_text().split(), ["first", "second", "pay", "pay", "pay", "last"])
        logs = pathlib.Path(re.search("the commands' output: (.*)", done.stdout)[1])
        self.assertEqual(list(logs.parent.iterdir()), [logs])
        self.assertRegex((logs / "pay.log").read_text(), r"^(--- run \d at [\d.]+ s\npaid 0x1\n){3}$")
        told = dict(re.findall(r"^(\w+)=(.*)", (logs / "first.log").read_text(), re.M))
        urls = [f"http://127.0.0.1:{self.base + 10 * node}" for node in range(2)]
        wanted = {"RPC_URL": urls[1], "ETH_RPC_URL": urls[1], "WS_URL": f"ws://127.0.0.1:{self.base + 11}",
                  "RPC_URLS": ",".join(urls), "CHAIN_ID": str(CHAIN_ID), "PRIVATE_KEY": DEV_KEYS[9],
                  "PRIVATE_KEYS": ",".join(DEV_KEYS), "SCENARIO_SEED": "7", "OWN": "kept",
                  "L1_RPC_URL": None, "TANDEM_LOG_LEVEL": None}
        self.assertEqual({name: told.get(name) for name in wanted}, wanted)
        self.assertEqual(told["ADDRESS"].lower(), Key(DEV_KEYS[9]).address)
        self.assertEqual(pathlib.Path(told["TANDEM_HOME"]).resolve(), logs.parent.resolve() / "n1")

    def test_expectations_judge_failures_and_nothing_outlives_its_run(self):
        words = self.words(command("flaky", "exit $((SCENARIO_RUN - 1))", times=3),
                           command("killed", "kill -KILL $$"),
                           command("slow", "sleep 600", timeout="200ms"),
                           command("leaves", daemon("left", stubborn=True)),
                           command("service", daemon("served") + "; sleep 600", background=True),
                           command("window", "sleep 600", for_="200ms"),
                           command("ticks", "echo >> ticks", every="10ms", background=True),
                           command("waits", "until [ -s served ] && [ $(wc -l < ticks) -gt 2 ]; do sleep 0.05; done"),
                           command("after", "! kill -0 $(cat left) && ! kill -0 $(cat served)", at="end"),
                           equals("flaky", "exit_code", 1), equals("flaky", "failures", 2),
                           equals("killed", "exit_code", 137), equals("slow", "exit_code", 124),
                           equals("window", "exit_code", -1), equals("service", "runs", 0))
        done = run(*words, "--dir", self.dir / "net")
        self.assertIn("passed: 6 expectations, 8 checks", done.stdout)
        self.assertFalse(self.lives("left") or self.lives("served"))

    def test_a_command_that_ended_counts_while_its_children_clean_up(self):
        (self.dir / "child").write_text("trap 'touch asked; until [ -e go ]; do sleep 0.05; done; exit' TERM\n"
                                        "touch $1; while :; do sleep 0.05; done\n")
        words = self.words(command("fails", "sh child ready & until [ -e ready ]; do sleep 0.05; done; exit 3",
                                   background=True),
                           command("waits", "until [ -e asked ] && [ -e armed ]; do sleep 0.05; done"),
                           command("nested", "setsid -w sh -c 'trap \"touch go; exit\" TERM; touch armed; "
                                             "while :; do sleep 0.05; done'; true", background=True),
                           equals("fails", "exit_code", 3))
        run(*words, "--dir", self.dir / "net")
        self.assertTrue((self.dir / "go").exists(), "a process outside the shell's group gets SIGTERM too")

    def test_a_failure_without_an_expectation_fails_and_one_in_the_set_up_ends_the_run(self):
        junit = self.dir / "out.xml"
        done = run(*self.words(command("job", "echo broken >&2; exit 3"), equals("job", "runs", 1)),
                   "--dir", self.dir / "net", "--junit", junit, code=1)
        self.assertRegex(done.stdout, r"command job, run 1: exit code 3\n +broken\n")
        self.assertEqual([failure.get("message") for failure in xml.etree.ElementTree.parse(junit).iter("failure")],
                         ["job failed in 1 of 1 runs, first with exit code 3"])
        done = run(*self.words(command("job", "echo again; false", at="setup"),
                               command("next", "touch ran", at="setup")),
                   "--dir", self.dir / "net", code=1)
        self.assertIn("s.toml:5: the set-up command job failed", done.stderr)
        self.assertEqual(self.log("job"), "again\n")
        self.assertFalse((self.dir / "ran").exists())

    def test_nothing_outlives_an_interrupted_or_killed_run(self):
        for how in (signal.SIGINT, signal.SIGKILL):
            words = self.words(command("job", f"echo $$ > shell; {daemon(how.name)}; touch {how.name}.up; sleep 600"))
            with Process(*words, "--dir", self.dir / how.name.lower()) as scenario:
                scenario.until("the daemon", (self.dir / f"{how.name}.up").exists)
                self.assertTrue(self.lives(how.name))
                again = run(*words[:4], "--base-port", ports.free_base(), "--dir", self.dir / how.name.lower(), code=83)
                self.assertIn("runs already", again.stderr)
                self.assertEqual(scenario.stop(how), 130 if how == signal.SIGINT else -how)
            if how == signal.SIGKILL:  # its keeper ends them afterwards
                until("their end", lambda: not self.lives(how.name) and not self.lives("shell"))
            self.assertFalse(self.lives(how.name) or self.lives("shell"))


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
