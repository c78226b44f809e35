#!/usr/bin/env python3
"""Runs Routines.t.sol on more cases:  test_routines.py ROUNDS L1_ROUTINES"""
import sys
import unittest

from tests.lib.anvil import NO_FOUNDRY
from tests.lib.counted import run_counted, skip_unless
from tests.lib.paths import FORGE, ROOT, scratch
from tools.lib.process import run

ROUTINES = sys.argv.pop()
TESTS = "tests/settlement/Routines.t.sol"
SEED, ROUNDS = 2, sys.argv.pop()  # test_contracts.py runs one round of seed 1.


class Routines(unittest.TestCase):
    def test_the_contracts_decode_as_the_native_verifiers_do(self):
        readable = ROOT / "build/forge"  # foundry.toml lets tests read it.
        readable.mkdir(parents=True, exist_ok=True)
        with scratch(dir=readable) as folder:
            run(ROUTINES, folder, SEED, ROUNDS)
            done = run(FORGE, "test", "--match-path", TESTS, env={"L1_VECTORS": folder}, cwd=ROOT, timeout=None)
        self.assertRegex(done.stdout, r"[1-9]\d* tests passed, 0 failed")


if __name__ == "__main__":
    skip_unless(FORGE, NO_FOUNDRY)
    sys.exit(run_counted(__name__))
