#!/usr/bin/env python3
"""The campaign of the contracts' sixteen invariants, 10,000 runs each.

    invariants.py [RUNS]

`make invariants` runs it. A forge test counts if its name begins with invariant_ and the numbers that it checks."""
import json
import re
import sys
import unittest

from tests.lib.anvil import NO_FOUNDRY
from tests.lib.counted import run_counted, skip_unless
from tests.lib.paths import FORGE, ROOT
from tools.lib.process import run

RUNS = int(sys.argv[1]) if len(sys.argv) > 1 else 10_000
DEPTH = 12


class Invariants(unittest.TestCase):
    def test_all_hold(self):
        environment = dict(FOUNDRY_INVARIANT_RUNS=str(RUNS), FOUNDRY_INVARIANT_DEPTH=str(DEPTH))
        done = run(FORGE, "test", "--json", "--match-test", r"^invariant_\d", env=environment, cwd=ROOT,
                   code=None, timeout=None)
        self.assertTrue(done.stdout.startswith("{"), done.stdout + done.stderr)
        checked = set()
        for suite in json.loads(done.stdout).values():
            for name, result in suite["test_results"].items():
                self.assertEqual(result["status"], "Success", f"{name}: {result['reason']}")
                counts = result["kind"]["Invariant"]
                print(f"{name}: {counts['runs']} runs, {counts['calls']} calls, {counts['reverts']} reverts")
                self.assertEqual((counts["runs"], counts["calls"]), (RUNS, RUNS * DEPTH), name)
                checked |= set(map(int, re.findall(r"\d+", name)))
        self.assertEqual(checked, set(range(1, 17)))


if __name__ == "__main__":
    skip_unless(FORGE, NO_FOUNDRY)
    sys.exit(run_counted(__name__))
