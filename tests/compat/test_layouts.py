#!/usr/bin/env python3
"""Every variable of release 0.2's contracts is where it was, with the type that it had; new ones may follow. Proxies
and `tandem l1 verify` depend on that. Usage: test_layouts.py TANDEM"""
import json
import lzma
import sys
import unittest

from tests.compat.layouts import layouts
from tests.lib.anvil import NO_FOUNDRY, build_contracts
from tests.lib.counted import run_counted, skip_unless
from tests.lib.paths import FIXTURES, FORGE, ROOT


class Layouts(unittest.TestCase):
    maxDiff = None

    def test_storage_only_grows(self):
        build_contracts(sys.argv[1])
        now = layouts(ROOT)
        stored = json.loads(lzma.decompress((FIXTURES / "release-0.2/layouts.json.xz").read_bytes()))
        for contract, old in stored.items():
            with self.subTest(contract):
                # A public variable gets an underscore when its getter is written out.
                self.assertEqual({path: now[contract].get(path) or now[contract].get("_" + path) for path in old}, old)


if __name__ == "__main__":
    skip_unless(FORGE, NO_FOUNDRY)
    sys.exit(run_counted(__name__))
