#!/usr/bin/env python3
"""`tandem bench ordering` measures what it says: what arrives becomes final, nothing is left behind in a folder, and a
mistake is told before anything starts. No verdict on speed. Usage: test_bench.py TANDEM"""
import json
import pathlib
import sys
import tempfile
import unittest

from tests.lib.counted import run_counted
from tools.lib.process import run

BINARY = sys.argv.pop()


def bench(*arguments):
    return run(BINARY, "bench", *arguments, code=None, timeout=110)


class Bench(unittest.TestCase):
    def test_what_arrives_becomes_final(self):
        with tempfile.TemporaryDirectory() as folder:
            done = bench("ordering", "--rate", "400", "--seconds", "5", "--json", "--dir", folder)
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertEqual(list(pathlib.Path(folder).iterdir()), [])
        told = json.loads(done.stdout)
        self.assertEqual(told["refused"], 0)
        # What arrived before the first second and is final after the last shifts it a little; a stall does more.
        self.assertGreater(told["finalPerSecond"], 200)
        self.assertLess(told["finalPerSecond"], 800)
        self.assertGreater(told["latencyMs"]["p50"], 0)
        self.assertGreater(told["blocksPerSecond"], 0)

    def test_a_closed_loop_goes_on(self):
        with tempfile.TemporaryDirectory() as folder:
            done = bench("ordering", "--outstanding", "1", "--seconds", "1", "--json", "--dir", folder)
        self.assertEqual(done.returncode, 0, done.stderr)
        told = json.loads(done.stdout)
        # Each answer brings the next payload, so none follows one that is lost.
        self.assertGreater(told["finalPerSecond"], 0)
        self.assertLessEqual(abs(told["finalPerSecond"] - told["offeredPerSecond"]), 2)
        self.assertGreater(told["clientLatencyMs"]["p50"], 0)

    def test_mistakes(self):
        for arguments, words in ((("reading",), "one benchmark"), (("ordering", "--rate", "0"), "--rate"),
                                 (("ordering", "--rate", "1", "--outstanding", "1"), "instead of --rate"),
                                 (("ordering", "-n", "17"), "-n 1 to 16")):
            done = bench(*arguments)
            self.assertEqual(done.returncode, 64, arguments)
            self.assertIn(words, done.stderr)


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
