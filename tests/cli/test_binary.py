#!/usr/bin/env python3
"""The built `tandem` as a shell sees it: exit codes, streams, a full disk. Usage: test_binary.py TANDEM"""
import json
import pathlib
import sys
import unittest

from tests.lib.counted import run_counted
from tools.lib.process import run

BINARY = sys.argv.pop()


def tandem(*arguments, **streams):
    return run(BINARY, *arguments, code=None, timeout=30, **streams)


class Binary(unittest.TestCase):
    def test_version_json_is_json(self):
        done = tandem("version", "--json")
        self.assertEqual((done.returncode, done.stderr), (0, ""))
        told = json.loads(done.stdout)
        self.assertEqual((told["name"], sorted(told)), ("tandem", ["commit", "name", "version"]))

    def test_unknown_command_is_64(self):
        done = tandem("hepl")
        self.assertEqual((done.returncode, done.stdout), (64, ""))
        self.assertIn("tandem help", done.stderr)

    def test_full_disk_is_74(self):
        if not pathlib.Path("/dev/full").exists():
            self.skipTest("this machine has no /dev/full")
        with open("/dev/full", "w") as full:
            done = tandem("version", stdout=full)
        self.assertEqual(done.returncode, 74)
        self.assertIn("standard output", done.stderr)


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
