#!/usr/bin/env python3
"""Behind a proxy, every variable of a release is where it was, with the type that it had; new ones may follow.
Usage: test_layouts.py TANDEM"""
import json
import lzma
import sys
import unittest

from tests.compat.layouts import layouts
from tests.lib.anvil import NO_FOUNDRY, build_contracts
from tests.lib.counted import run_counted, skip_unless
from tests.lib.paths import FIXTURES, FORGE, FORGE_OUT, ROOT
from tests.lib.stored import RELEASES

PROXIED = ("Chain", "ChainExtension", "Bridge", "L2Bridge", "Council")
# The council of these releases had no proxy.
WITHOUT_COUNCIL = ("0.2", "0.3")


def stored_layouts():
    for release in RELEASES:
        stored = json.loads(lzma.decompress((FIXTURES / f"release-{release}/layouts.json.xz").read_bytes()))
        for contract in PROXIED:
            if contract in stored and not (contract == "Council" and release in WITHOUT_COUNCIL):
                yield release, contract, stored[contract]


class Layouts(unittest.TestCase):
    maxDiff = None

    def test_storage_only_grows(self):
        build_contracts(sys.argv[1], FORGE_OUT)
        now = layouts(ROOT)
        stored = list(stored_layouts())
        self.assertEqual({contract for _, contract, _ in stored}, set(PROXIED))
        for release, contract, old in stored:
            with self.subTest(contract, release=release):
                # A public variable gets an underscore when its getter is written out.
                self.assertEqual({path: now[contract].get(path) or now[contract].get("_" + path) for path in old}, old)


if __name__ == "__main__":
    skip_unless(FORGE, NO_FOUNDRY)
    sys.exit(run_counted(__name__))
