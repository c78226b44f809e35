#!/usr/bin/env python3
"""`tandem sim rollup --with`, and its guide. Usage: test_swarm.py TANDEM"""
import os
import pathlib
import re
import shutil
import sys
import tomllib
import unittest
import xml.etree.ElementTree

from tests.lib.counted import run_counted, skip_unless
from tests.lib.hints import blocks
from tests.lib.paths import ROOT, scratch
from tests.lib.simulator import command, fault, obstacle, table
from tools.lib.process import Process, run

TANDEM = pathlib.Path(sys.argv.pop()).resolve()
GUIDE, PAYROLL = ROOT / "docs/use/swarm.md", ROOT / "sdk/viem/examples/payroll"
HOUR = 3600


class Swarm(unittest.TestCase):
    def setUp(self):
        self.dir = self.enterContext(scratch())

    def swarm(self, text, *flags, code):
        (self.dir / "team.toml").write_text(text)
        return run(TANDEM, "sim", "rollup", "--with", "team.toml", "--for", "10s", *flags, cwd=self.dir, code=code,
                   timeout=HOUR)


class Rehearsal(Swarm):
    def test_a_file_that_fails_without_any_fault(self):
        said = self.swarm(command("deploy", "echo no compiler; false", at="setup"), code=78).stderr
        self.assertRegex(said, "team.toml fails without any fault.*\n.*deploy failed.*\n +no compiler")

    def test_a_client_that_never_ends(self):
        self.assertIn("job does not end", self.swarm(command("job", "sleep 9999", timeout="5s"), code=78).stderr)

    def test_a_client_that_does_not_replay(self):
        with Process("sh", "-c", "while date +%N >>changing; do sleep 0.1; done", cwd=self.dir):
            said = self.swarm(command("job", "sleep 1; cksum changing"), code=78).stderr
        self.assertRegex(said, r"(?s)does not replay.*is the first that differs")


class Summary(Swarm):
    def test_a_seed_that_crashes_ends_no_other_and_what_held_in_none_fails(self):
        """Its command looks through all folders, as test runners do."""
        crash = command("job", "ls -R; [ $SCENARIO_SEED != 2 ] || pkill -SEGV -of 'testnet run'")
        never = table("expect", metric="running", op=">", value=9, sometimes=True)
        self.swarm(crash + never, "--seed", 2, "--swarm", 2, "--faults", 1, "--modes",
                   "single", "--no-shrink", "--junit", "out.xml", "--corpus", "corpus", code=1)
        cases = {case.get("name"): [part.tag for part in case]
                 for case in xml.etree.ElementTree.parse(self.dir / "out.xml").getroot()}
        self.assertEqual([cases[name] for name in ("seed 2, single", "seed 3, single", "line 4: running > 9")],
                         [["failure"], [], ["failure"]])
        self.assertEqual([path.name for path in self.dir.glob("corpus/*/*")], ["3.json"])


class Shrinker(Swarm):
    def test_l1_goes_with_its_faults_if_the_failure_needs_neither(self):
        (self.dir / "s.toml").write_text('[network]\nprover = "mock"\nprofile = "single"\n'
                                         + command("job", "mkdir $HOME/lock && sleep 3") + fault("kill", command="job")
                                         + fault("l1", what="outage", for_="1s"))
        said = run(TANDEM, "sim", "shrink", "s.toml", cwd=self.dir, code=1, timeout=HOUR).stdout
        self.assertIn("L1 is removed; 1 faults", said)
        self.assertNotIn("prover", tomllib.loads((self.dir / "shrunk.toml").read_text())["network"])


class Payroll(Swarm):
    def setUp(self):
        super().setUp()
        shutil.copytree(PAYROLL, self.dir, dirs_exist_ok=True)
        (self.dir / "node_modules").symlink_to(ROOT / "tests/e2e/node_modules")
        run("npm", "run", "prepare", cwd=self.dir)

    def shell(self, script, code):
        return run("bash", "-ec", script, cwd=self.dir, code=code, timeout=HOUR,
                   env={"PATH": f"{TANDEM.parent}:{os.environ['PATH']}"})


class Bugs(Payroll):
    def find_shrink_and_mend(self, name, symptom, wrong, right):
        client = self.dir / f"bug-{name}.ts"
        (self.dir / "team.toml").write_text(command("deploy", "node deploy.ts", at="setup")
                                            + command("pay", f"node {client.name}")
                                            + command("audit", "node audit.ts", at="end"))
        said = self.shell("tandem sim rollup --with team.toml --swarm 10 -j 2", 1).stdout
        again = re.search("^to run it again: (.*)", said, re.M)[1]
        self.assertRegex(self.shell(again, 1).stdout, symptom)
        client.write_text(client.read_text().replace(wrong, right))
        self.shell(again, 0)

    def test_a_payment_that_is_made_again_after_a_crash(self):
        self.find_shrink_and_mend("restart", "ether: too much", "await nextNonce()", "index")

    def test_a_checkpoint_that_is_not_synced(self):
        self.find_shrink_and_mend("unsynced", "SyntaxError", "flush: false", "flush: true")

    def test_a_read_from_a_node_that_is_behind(self):
        self.find_shrink_and_mend("stale", "is gone", "paid(index)", "paid(index, block)")

    def test_a_subscriber_that_misses_blocks(self):
        self.find_shrink_and_mend("subscriber", "the books lack a block", "booked.push(head);",
                                  "for (let next = (booked.at(-1) ?? head - 1) + 1; next <= head; next++) "
                                  "booked.push(next);")


class Guide(Payroll):
    def type(self, heading, index=0, code=0):
        return self.shell("\n".join(blocks(heading, GUIDE)[index]), code)

    def test_the_payroll_from_the_bug_to_a_green_run(self):
        self.assertEqual(blocks("Find a double payment", GUIDE)[1], (PAYROLL / "payroll.toml").read_text().splitlines())
        said = self.type("Find a double payment", 2, code=1).stdout
        again = re.search("^to run it again: (.*)", said, re.M)[1]
        self.assertRegex(self.shell(again, 1).stdout, r"employee \d+ has \d ether: too much")
        shrunk, = self.dir.glob("tandem-rollup/seed-*/shrunk.toml")
        left = tomllib.loads(shrunk.read_text())
        self.assertEqual([one["name"] for one in left["command"]][:3], ["deploy", "pay", "audit"])
        self.assertIn(len(left["fault"]), (1, 2, 3))
        self.type("Mend it")
        self.shell(again, 0)
        self.assertTrue(re.search(r"^1\d passed, 0 failed", self.type("Put it into CI").stdout, re.M))


if __name__ == "__main__":
    skip_unless(not obstacle(TANDEM), obstacle(TANDEM))
    sys.exit(run_counted(__name__))
