#!/usr/bin/env python3
"""Every variable of a release's contracts is where it was, with the type that it had; new ones may follow. Proxies
and `tandem l1 verify` depend on that. Usage: test_layouts.py TANDEM"""
import json
import lzma
import sys
import unittest

from tests.compat.layouts import layouts
from tests.lib.anvil import NO_FOUNDRY, build_contracts
from tests.lib.counted import run_counted, skip_unless
from tests.lib.paths import FIXTURES, FORGE, ROOT
from tests.lib.stored import RELEASES


class Layouts(unittest.TestCase):
    maxDiff = None

    def test_storage_only_grows(self):
        build_contracts(sys.argv[1])
        now = layouts(ROOT)
        stored = [(release, *layout) for release in RELEASES for layout in json.loads(
            lzma.decompress((FIXTURES / f"release-{release}/layouts.json.xz").read_bytes())).items()]
        for release, contract, old in stored:
            with self.subTest(contract, release=release):
                # A public variable gets an underscore when its getter is written out.
                self.assertEqual({path: now[contract].get(path) or now[contract].get("_" + path) for path in old}, old)


if __name__ == "__main__":
    skip_unless(FORGE, NO_FOUNDRY)
    sys.exit(run_counted(__name__))
