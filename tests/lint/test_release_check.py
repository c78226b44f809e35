#!/usr/bin/env python3
"""`make release-check` and the lists of targets."""
import re
import sys
import unittest

from tests.lib.counted import run_counted
from tests.lib.paths import ROOT, scratch
from tests.lib.process import run

MAKEFILE = f"""
check: ; @python3 {ROOT}/tools/release_check.py --folder build $(CAMPAIGNS)
good: ; @echo "SKIP: eest_osaka.tar.xz not found"
flaky: ; @test -e build/mended
idle: ; @echo "0 passed, 0 failed, 2 skipped"
toolless: ; @echo "SKIP kernels: this build is without nvcc"
"""


def make(folder, *words, code=0):
    return run("make", "-sC", folder, *words, code=code, env={"MAKEFLAGS": "", "ARGS": ""}).stdout


class ReleaseCheck(unittest.TestCase):
    def setUp(self):
        self.root = self.enterContext(scratch())
        (self.root / "Makefile").write_text(MAKEFILE)
        (self.root / ".gitignore").write_text("build\n")
        for words in ("init", "add .", "-c user.name=test -c user.email=test@localhost commit -m test"):
            run("git", *words.split(), cwd=self.root)

    def check(self, campaigns, *settings, code=0):
        """Returns those that ran."""
        self.said = make(self.root, f"CAMPAIGNS={campaigns}", *settings, code=code)
        return re.findall(r" make (\w+) >", self.said)

    def test_it_goes_on_after_a_failure_and_resumes_with_it(self):
        self.assertEqual(self.check("flaky good", code=2), ["flaky", "good"])
        self.assertRegex(self.said, r"flaky .*FAILED: see build/flaky.log\ngood .*passed\n1 passed, 1 failed, 0 sk")
        (self.root / "build/mended").touch()
        self.assertEqual(self.check("good flaky"), ["flaky"])
        self.assertIn("2 passed, 0 failed", self.said)

    def test_a_pass_holds_only_for_the_same_sources_and_options(self):
        self.check("good", "ARGS=--no-proof")
        self.assertEqual(self.check("good"), ["good"])
        for name in ("Makefile", "untracked", "build/good.json"):
            self.assertEqual(self.check("good"), [])
            (self.root / name).write_text(MAKEFILE + "\n")
            self.assertEqual(self.check("good"), ["good"], name)

    def test_a_missing_tool_is_a_failure(self):
        self.check("toolless", code=2)
        self.assertIn("FAILED: SKIP kernels", self.said)

    def test_a_campaign_that_ran_no_test_is_a_failure(self):
        self.check("idle", code=2)
        self.assertIn("FAILED: it ran no test", self.said)


class Targets(unittest.TestCase):
    def test_the_help_is_short(self):
        self.assertIn(len(re.findall(r"^  make ", make(ROOT, "help"), re.M)), range(10, 41))

    def test_campaigns_are_checked_and_benchmarks_are_not(self):
        checked = set(run("env", "-u", "CAMPAIGNS", "-u", "MAKEFLAGS", "make", "-snC", ROOT, "release-check")
                      .stdout.split())
        self.assertLessEqual({"ci", "geth-job", "exit-walk", "test-campaigns", "gpu-emulated"}, checked)
        self.assertNotIn("throughput", checked)


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
