#!/usr/bin/env python3
"""The contracts in settlement/released are those that the release deployed, and today's keep their ABI.
Usage: test_released.py TANDEM"""
import hashlib
import json
import lzma
import re
import sys
import tarfile
import unittest

from tests.lib.anvil import NO_FOUNDRY, build_contracts
from tests.lib.counted import run_counted
from tests.lib.paths import CONTRACTS, FIXTURES, FORGE, ROOT

RELEASED = ROOT / "settlement/released"
SHA256 = {"0.3": "5e5ea55f19126ed1557bb0a799614f10cca23c15230833452de8da285026f83d"}


def artifacts(release):
    folder = RELEASED / release
    return {str(file.relative_to(folder)): json.loads(file.read_text()) for file in sorted(folder.glob("*/*.json"))}


def is_instance(code, artifact):
    """Whether deployed code is the artifact's, but for immutables and the addresses of libraries."""
    section = artifact["deployedBytecode"]
    pinned = re.sub(r"__\$\w{34}\$__", "?" * 40, section["object"])
    for place in sum(section.get("immutableReferences", {}).values(), []):
        at = 2 + 2 * place["start"]
        pinned = pinned[:at] + "?" * 64 + pinned[at + 64:]
    return len(code) == len(pinned) and all(wanted in ("?", got) for wanted, got in zip(pinned, code))


def types(parameters):
    return tuple((one["type"], one.get("indexed"), types(one.get("components", []))) for one in parameters)


def interface(artifact):
    return {(entry["type"], entry["name"], types(entry["inputs"]), types(entry.get("outputs", [])))
            for entry in artifact["abi"] if entry["type"] in ("function", "event")}


class Released(unittest.TestCase):
    def test_the_files_are_unchanged(self):
        self.assertEqual({folder.name: hashlib.sha256(json.dumps(artifacts(folder.name)).encode()).hexdigest()
                          for folder in RELEASED.iterdir() if folder.is_dir()}, SHA256)

    def test_they_have_the_code_of_the_stored_l1(self):
        with tarfile.open(FIXTURES / "release-0.3/volition.tar.xz") as archive:
            accounts = json.load(archive.extractfile("net/l1/state.json"))["accounts"]
        # Without the verifier's data, which begins with STOP, and without clones and anvil's own small contracts.
        codes = {at: one["code"] for at, one in accounts.items() if re.match(r"0x(?!00)\w{200}", one["code"])}
        pinned = artifacts("0.3").values()
        self.assertGreater(len(codes), 25)
        self.assertEqual([at for at, code in codes.items() if not any(is_instance(code, one) for one in pinned)], [])

    @unittest.skipUnless(FORGE, NO_FOUNDRY)
    def test_no_function_or_event_is_gone(self):
        build_contracts(sys.argv[1])
        for release in SHA256:
            for name, old in artifacts(release).items():
                with self.subTest(name, release=release):
                    self.assertEqual(interface(old) - interface(json.loads((CONTRACTS / name).read_text())), set())

    @unittest.skipUnless(FORGE, NO_FOUNDRY)
    def test_each_contract_has_what_its_name_had_in_release_0_2(self):
        build_contracts(sys.argv[1])
        released = json.loads(lzma.decompress((FIXTURES / "release-0.2/abi.json.xz").read_bytes()))
        self.assertIn("Chain.sol/Chain.json", released)
        for name, old in released.items():
            with self.subTest(name):
                self.assertEqual(interface(old) - interface(json.loads((CONTRACTS / name).read_text())), set())


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
