#!/usr/bin/env python3
"""The campaign of the contracts' seven invariants, 10,000 runs each.

    invariants.py NODE_MODULES [RUNS]

`make invariants` runs it. A forge test counts if its name begins with invariant_ and the numbers that it checks."""
import json
import os
import pathlib
import re
import sys
import unittest

sys.dont_write_bytecode = True
ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "tests" / part) for part in ("settlement", "lint", "bench")]

from chain import run  # noqa: E402
from counted import run_counted  # noqa: E402
from peer import find_program  # noqa: E402

MODULES, RUNS = sys.argv[1], int(sys.argv[2]) if len(sys.argv) > 2 else 10_000
DEPTH = 12


class Invariants(unittest.TestCase):
    def test_all_hold(self):
        environment = dict(os.environ, FOUNDRY_INVARIANT_RUNS=str(RUNS), FOUNDRY_INVARIANT_DEPTH=str(DEPTH))
        done = run(find_program(MODULES, "forge"), "test", "--json", "--match-test", r"^invariant_\d", env=environment)
        self.assertTrue(done.stdout.startswith("{"), done.stdout + done.stderr)
        checked = set()
        for suite in json.loads(done.stdout).values():
            for name, result in suite["test_results"].items():
                self.assertEqual(result["status"], "Success", f"{name}: {result['reason']}")
                counts = result["kind"]["Invariant"]
                print(f"{name}: {counts['runs']} runs, {counts['calls']} calls, {counts['reverts']} reverts")
                self.assertEqual((counts["runs"], counts["calls"]), (RUNS, RUNS * DEPTH), name)
                checked |= set(re.findall(r"\d", name))
        self.assertEqual(checked, set("1234567"))


if __name__ == "__main__":
    if find_program(MODULES, "forge") is None:
        print("SKIP invariants: no forge for this machine among npm's packages")
        print("0 passed, 0 failed, 1 skipped")
        sys.exit(0)
    sys.exit(run_counted(__name__))
