#!/usr/bin/env python3
"""`tandem l1 build` compiles what a deployment needs. Usage: l1_build.py TANDEM NODE_MODULES"""
import fcntl
import json
import pathlib
import subprocess
import sys
import unittest

sys.dont_write_bytecode = True
ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "tests" / part) for part in ("lint", "bench")]

from counted import run_counted  # noqa: E402
from peer import find_program  # noqa: E402

BINARY, MODULES = sys.argv[1:]
del sys.argv[1:]


class Build(unittest.TestCase):
    def test_contracts_and_their_proxy_have_code(self):
        if find_program(MODULES, "forge") is None:
            self.skipTest("no forge for this machine among npm's packages (make npm)")
        with open(ROOT / "foundry.toml") as lock:  # old_folder.py may be at it
            fcntl.flock(lock, fcntl.LOCK_EX)
            done = subprocess.run([BINARY, "l1", "build", ROOT], stdin=subprocess.DEVNULL, capture_output=True, text=True,
                                  check=False)
        self.assertEqual(done.returncode, 0, done.stderr)
        for name in ("Chain", "Registry2", "TransparentUpgradeableProxy"):
            artifact = json.loads((ROOT / f"build/forge/out/{name}.sol/{name}.json").read_text())
            self.assertRegex(artifact["bytecode"]["object"], r"^0x[0-9a-f]{200}", name)


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
