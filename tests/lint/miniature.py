"""A project of a few files, with a table of its own, for the tests of tools/check."""
import os
import re
import sys
import unittest
from unittest import mock

from tests.lib.paths import ROOT, scratch
from tools.lib.process import Process, run

PASS = "echo 1 passed, 0 failed, 0 skipped"
MAIN_TREE = '[setup.main]\nrun = "[ -f build/build.ninja ] || meson setup build"\nfolder = "build"\n'
RUNNER = sys.executable, "-m", "tools.check"


def row(name, **keys):
    keys = {"about": name, "tier": "ci", "cpu": 1000} | ({} if "meson" in keys else {"run": PASS}) | keys
    return f"[row.{name}]\n" + "".join(f"{key} = {'true' if value is True else repr(value)}\n"
                                       for key, value in keys.items())


class Miniature(unittest.TestCase):
    def setUp(self):
        self.root = self.enterContext(scratch())
        self.enterContext(mock.patch.dict(os.environ, BUILD="build", JOBS="2", ARGS="", PYTHONPATH=str(ROOT)))
        os.environ.pop("CHECK_ALL_TOOLS", None)

    def write(self, files):
        for name, text in files.items():
            (self.root / name).parent.mkdir(parents=True, exist_ok=True)
            (self.root / name).write_text(text)

    def table(self, *entries):
        self.write({"tests/checks.toml": "\n".join(entries)})

    def check(self, *words, code=0, **env):
        """Returns the rows that ran, and leaves the exit status and the output in `status` and `said`."""
        done = run(*RUNNER, *words, cwd=self.root, code=code, env=env, timeout=60)
        self.status, self.said = done.returncode, done.text()
        return set(re.findall(r"^(?:ok|FAILED) +(\S+) +\d+ s,", self.said, re.M))

    def start(self, *words):
        return self.enterContext(Process(*RUNNER, *words, cwd=self.root))
