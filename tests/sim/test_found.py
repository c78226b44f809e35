#!/usr/bin/env python3
"""The scenarios in tests/sim/found, each of which has once shown a fault. Usage: test_found.py TANDEM"""
import sys

from tests.lib.counted import skip_unless
from tests.lib.paths import ROOT
from tests.lib.simulator import obstacle
from tools.lib.process import run

skip_unless(not obstacle(sys.argv[1]), obstacle(sys.argv[1]))
FILES = sorted((ROOT / "tests/sim/found").glob("*.toml"))
for file in FILES:
    run(sys.argv[1], "testnet", "run", file, "--virtual", "--seed", 1)
print(f"{len(FILES)} passed, 0 failed, 0 skipped")
