"""One call on the home fails, each in turn. A passing error must not read as lost or damaged data, and a command that
exits with 0 has done its work.

usage: python3 -m tests.cli.test_failing_calls LIBFAILURE TANDEM"""
import itertools
import json
import os
import re
import shutil
import sys

from tests.lib.cli import BINARY, Case
from tests.lib.counted import run_counted
from tools.lib.process import Process, run
from tools.lib.rpc import fetch
from tools.lib.waiting import until

LIBRARY = os.path.abspath(sys.argv.pop())
EXIT_IO = 74
VERDICT = re.compile(r"Lost |(?<!no )damage|corrupt|[Mm]ove it|Remove it|tandem init|guard new|backup there")


class FailingCalls(Case):
    def setUp(self):
        super().setUp()
        self.ops = self.found_alone()
        self.start("v", self.ops, blocks=3).stop()
        self.home = self.folder.resolve() / "v"

    def faulty(self, folder, **settings):
        return {**self.env, "LD_PRELOAD": f"{LIBRARY} {os.environ.get('LD_PRELOAD', '')}", "FAILURE_FOLDER": folder,
                **settings}

    def sweep(self, attempt, folder, least):
        """Calls attempt(env), which returns an exit code and the output, until it makes too few calls for a failure."""
        wrong = []
        for number in itertools.count(1):
            code, said = attempt(self.faulty(folder, FAILURE_CALL=number))
            if "injected:" not in said:
                break
            if code not in (0, EXIT_IO) or VERDICT.search(said):
                wrong.append(f"call {number}, exit {code}:\n{said[-600:]}")
        self.assertEqual(code, 0, said)
        self.assertGreater(number, least)
        self.assertFalse(wrong, "\n\n".join(wrong))

    def height(self):
        return json.loads(fetch(f"http://{self.ops}/status"))["latest"]

    def test_start(self):
        saved = shutil.copytree(self.home, self.folder / "saved")

        def attempt(env):
            shutil.rmtree(self.home)
            shutil.copytree(saved, self.home)
            with Process(BINARY, "start", "--home", self.home, env=env) as node:
                until("a start or an exit", lambda: node.poll() is not None or self.height() >= 3, ignore=OSError)
                return node.poll() or 0, node.text()
        self.sweep(attempt, self.home, 50)

    def test_check(self):
        def attempt(env):
            done = run(BINARY, "db", "check", "--home", self.home, env=env, code=None)
            return done.returncode, done.text()
        self.sweep(attempt, self.home, 20)

    def test_backup(self):
        copies = self.folder.resolve() / "copies"

        def attempt(env):
            shutil.rmtree(copies, ignore_errors=True)
            copies.mkdir()
            done = run(BINARY, "db", "backup", copies / "daily.db", "--home", self.home, env=env, code=None)
            if done.returncode == 0:
                self.assertExit(0, "db", "check", "--database", copies / "daily.db")
            return done.returncode, done.text()
        self.sweep(attempt, copies, 5)

    def test_backup_without_hard_links_touches_no_other_name(self):
        copies = self.folder.resolve() / "copies"
        copies.mkdir()
        own = {name: name for name in ("daily.db.new", "daily.db.new-wal", "daily.db.new.lock")}
        for name in own:
            self.write(copies / name, name)
        self.env = self.faulty(copies, FAILURE_LINKS=1)
        self.assertExit(0, "db", "backup", copies / "daily.db", "--home", "v")
        self.assertExit(73, "db", "backup", copies / "daily.db", "--home", "v", says="there is one already")
        self.assertEqual({file.name: file.read_text() for file in copies.iterdir() if file.name != "daily.db"}, own)
        self.assertExit(0, "db", "check", "--database", copies / "daily.db")


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
