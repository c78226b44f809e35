#!/usr/bin/env python3
"""Scenarios of faults on real processes. Usage: scenarios.py TANDEM [--l1 geth] [--virtual=SEEDS] [--old=PATH]
[NAME…|all|l1]; without names four short ones, and what the commands around them refuse. Names are files of
testnet/scenarios. With --old, the nodes that a scenario upgrades begin with that program.
With --virtual, each seed runs twice in the simulator; where there is none, the scenario runs once in real time."""
import json
import pathlib
import re
import sys
import tempfile
import time
import tomllib
import unittest
import xml.etree.ElementTree

from tests.lib.counted import run_counted
from tests.lib.geth_l1 import take_l1_option
from tests.lib.paths import ROOT, scratch
from tests.lib.simulator import digest, obstacle
from tools.lib.process import run

SCENARIOS = ROOT / "testnet/scenarios"
L1 = take_l1_option()
BINARY, *NAMES = (word for word in sys.argv[1:] if not word.startswith(("--virtual=", "--old=")))
OLD = next((word.partition("=")[2] for word in sys.argv if word.startswith("--old=")), None)
SEEDS = max((int(word.partition("=")[2]) for word in sys.argv if word.startswith("--virtual=")), default=0)
if SEEDS and obstacle(BINARY):
    print(f"in real time, since {obstacle(BINARY)}")
    SEEDS = 0
SHORT = ["kill_all", "split_2_2", "disk_full", "byz_equivocate"]
EVERY = sorted(path.stem for path in SCENARIOS.glob("*.toml"))
GROUPS = {"all": EVERY, "l1": [name for name in EVERY if name.startswith("l1_")]}
CHOSEN = [name for word in NAMES for name in GROUPS.get(word, [word])] or SHORT
# The files allow for the worst order of leaders, since users run them with any seed.  Seed 1 has an ordinary order,
# where these tighter bounds must hold too.
USUAL_BOUNDS = {
    "byz_bad_qc": {'within = "26s"': 'within = "11s"'},
    "clock": {'within = "16s"': 'within = "8s"'},
    "disk_full": {'within = "12s"': 'within = "6s"'},
    "isolate_leader": {"value = 9500": "value = 8000", 'within = "11s"': 'within = "8s"'},
    "split_3_1": {'within = "12s"': 'within = "7s"'},
}


def tandem(*words, timeout=300):
    return run(BINARY, *words, code=None, timeout=timeout)


def with_old_nodes(name, folder) -> pathlib.Path:
    text, copy = (SCENARIOS / f"{name}.toml").read_text(), folder / f"{name}.toml"
    nodes = ",".join(fault["nodes"] for fault in tomllib.loads(text)["fault"] if fault["kind"] == "upgrade")
    copy.write_text(f"{text}\n[[node]]\nnodes = '{nodes}'\nprogram = '{pathlib.Path(OLD).resolve()}'\n")
    return copy


def with_usual_bounds(name, folder) -> pathlib.Path:
    text, copy = (SCENARIOS / f"{name}.toml").read_text(), folder / f"{name}.toml"
    for worst, usual in USUAL_BOUNDS[name].items():
        assert worst in text, f"{name} has no {worst}"
        text = text.replace(worst, usual)
    copy.write_text(text)
    return copy


class Scenarios(unittest.TestCase):
    """One case per file."""

    def play(self, file, *flags):
        name = file.stem
        with tempfile.TemporaryDirectory() as folder:
            junit = pathlib.Path(folder) / "out.xml"
            began = time.monotonic()
            done = tandem("testnet", "run", file, *flags, "--junit", junit,
                          *["--l1", L1] * (L1 == "geth"), timeout=2400 if name in GROUPS["l1"] else 300)
            print(f"{name}: exit {done.returncode} in {time.monotonic() - began:.1f} s;",
                  *re.findall(r"longest stall .*|recovery  .*|\S+ s of CPU time.*", done.stdout), flush=True)
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
            self.assertIn("✓ blocks lost     0\n", done.stdout)
            suite = xml.etree.ElementTree.parse(junit).getroot()
            self.assertEqual((suite.get("name"), suite.get("failures")), (str(file), "0"))
            self.assertEqual(len(suite), int(suite.get("tests")))
            self.assertGreater(len(suite), 6)
        return done


def add(name):
    def case(self):
        if L1 == "geth" and "l1_profile" in (SCENARIOS / f"{name}.toml").read_text():
            self.skipTest("its L1 profile runs on another node")
        if not SEEDS and 'kind = "power"' in (SCENARIOS / f"{name}.toml").read_text():
            self.skipTest("its faults need the simulator")
        if name == "l1_repriced" and not (ROOT / "testnet/l1/hardhat/node_modules/hardhat").exists():
            self.skipTest("no Hardhat here (make npm-hardhat)")
        file = with_old_nodes(name, self.enterContext(scratch())) if OLD else SCENARIOS / f"{name}.toml"
        for seed in range(1, SEEDS + 1):
            self.assertEqual(*(digest(self.play(file, "--virtual", "--seed", seed)) for _ in range(2)), f"seed {seed}")
        if SEEDS and name in USUAL_BOUNDS:
            self.play(with_usual_bounds(name, self.enterContext(scratch())), "--virtual", "--seed", 1)
        if not SEEDS:
            self.play(file, "--seed", 7)
    setattr(Scenarios, f"test_{name}", case)


for chosen in CHOSEN:
    add(chosen)


@unittest.skipIf(NAMES, "scenarios were named")
class Refusals(unittest.TestCase):
    def setUp(self):
        self.dir = self.enterContext(scratch())

    def refused(self, code, text, *words):
        done = tandem(*words)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        self.assertIn(text, done.stderr)
        self.assertLessEqual(done.stderr.count("\n"), 3)

    def test_expectation_that_does_not_hold_is_1_and_keeps_the_logs(self):
        (self.dir / "s.toml").write_text('[network]\ninterval = "100ms"\n[[expect]]\nmetric = "running"\nop = "=="\n'
                                         'value = 3\nat = "0s"\nwithin = "1s"\n')
        net = self.dir / "net"
        done = tandem("testnet", "run", self.dir / "s.toml", "--dir", net, "--junit", self.dir / "out.xml")
        self.assertEqual(done.returncode, 1, done.stdout + done.stderr)
        self.assertIn("✗ line 3: running == 3 (is 4)", done.stdout)
        self.assertEqual(xml.etree.ElementTree.parse(self.dir / "out.xml").getroot().get("failures"), "1")
        self.assertTrue((net / "n3" / "log").exists())
        self.outside_development(net)
        self.needs_a_running_network(net)

    def outside_development(self, net):
        genesis = net / "n0" / "genesis.json"
        told = json.loads(genesis.read_text())
        self.assertTrue(told["development"])
        told["development"] = False
        genesis.write_text(json.dumps(told))
        self.refused(78, "fault.enabled", "start", "--home", net / "n0")
        self.assertIn("fault.enabled", run(f"{BINARY}-byz", "equivocate", "--home", net / "n0", code=78, timeout=60).stderr)

    def test_only_the_other_binary_can_lie(self):
        for path, there in ((BINARY, False), (f"{BINARY}-byz", True)):
            names = run("nm", path).stdout
            self.assertIn(" bft_guard_admit\n", names)
            self.assertEqual(" byz_send\n" in names, there, path)

    def needs_a_running_network(self, net):
        self.refused(69, "up --faults", "testnet", "fault", "partition", "n0", "/", "n1", "--dir", net)
        self.refused(69, "does not run", "testnet", "fault", "kill", "n0", "--dir", net)
        self.refused(64, "no fault 9", "testnet", "fault", "clear", "9", "--dir", net)
        for words in (["melt"], ["kill", "n4"], ["kill"], ["partition", "n0", "n1"], ["partition", "n0", "/", "n0"],
                      ["link", "n0"], ["link", "n0->n1", "--delay", "2m"], ["link", "n0->n1", "--loss", "5"],
                      ["clock", "n0"], ["disk", "n0", "wet"], ["byz", "n0", "shy"], ["byz", "n0"], ["kill", "n0", "--at-failpoint", "x"],
                      ["rpc", "flood"], ["clear"], ["restart"]):
            self.refused(64, "testnet fault:", "testnet", "fault", *words, "--dir", net)

    def test_mistakes_of_a_file_have_a_place(self):
        bad = self.dir / "s.toml"
        bad.write_text('[network]\n[[fault]]\nkind = "melt"\n')
        self.refused(78, f"{bad}:3:8: kind", "testnet", "run", bad)
        self.refused(66, "missing.toml", "testnet", "run", self.dir / "missing.toml")
        self.refused(64, "--l1: anvil or geth", "testnet", "run", "l1_views", "--l1", "off")
        self.refused(64, "runs on anvil", "testnet", "run", SCENARIOS / "l1_mainnet.toml", "--l1", "geth")
        self.refused(64, "usage: tandem testnet run", "testnet", "run")


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
