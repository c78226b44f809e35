#!/usr/bin/env python3
"""The shipped guest image is release 0.2's, with its keys; `doctor` and `l1 verify` say when an image is
another. Usage: test_guest.py TANDEM RELEASED_IMAGE [IMAGE_BUILT_DIFFERENTLY]"""
import hashlib
import pathlib
import re
import shutil
import sys
import unittest

from tests.compat.stored import Stored
from tests.lib import abi
from tests.lib.anvil import ETHEREUM, NO_FOUNDRY, Anvil, build_contracts
from tests.lib.counted import run_counted
from tests.lib.paths import ANVIL, CONTRACTS, FIXTURES, FORGE, ROOT, scratch
from tests.lib.process import run

TANDEM, RELEASED, OTHER = [*(pathlib.Path(word).resolve() for word in sys.argv[1:]), None][:3]
KEYS = (FIXTURES / "release-0.2/keys.txt").read_text()
MANIFEST = ROOT / "executor/guest/released/version-2.txt"
NOT_RELEASED = "tandem-guest.elf is not the guest image of release 0.2"


class Guest(unittest.TestCase):
    def setUp(self):
        self.folder = self.enterContext(scratch())

    def tandem_with(self, image):
        folder = self.folder / image.stem
        folder.mkdir()
        shutil.copy(image, folder / "tandem-guest.elf")
        (folder / "forge").symlink_to(CONTRACTS.parent)
        return shutil.copy(TANDEM, folder / "tandem")

    def tool(self, *words, code=0):
        return run(sys.executable, ROOT / "tools/guest_image.py", *words, self.folder / "out", code=code).stderr

    def test_the_image_and_all_keys_are_the_release_s(self):
        stored = (FIXTURES / "release-0.2/guest.sha256").read_text().split()[0]
        self.assertEqual(hashlib.sha256(RELEASED.read_bytes()).hexdigest(), stored)
        self.assertEqual(run(self.tandem_with(RELEASED), "prover", "keys").stdout, KEYS)
        self.assertIn("PROGRAM=" + re.search(r"exec, B +key +(\w+)", KEYS)[1], MANIFEST.read_text())

    def test_the_build_refuses_a_damaged_file(self):
        packed = MANIFEST.with_suffix(".elf.xz")
        (self.folder / packed.name).write_bytes(packed.read_bytes()[:-100])
        self.assertIn("damaged", self.tool(shutil.copy(MANIFEST, self.folder), code=1))
        self.assertFalse((self.folder / "out").exists())

    @unittest.skipUnless(OTHER and ANVIL and FORGE, f"no cross compiler, or {NO_FOUNDRY}")
    def test_doctor_and_verify_compare_with_the_release_and_with_l1(self):
        build_contracts(TANDEM)
        net = self.enterContext(Stored(TANDEM, "rollup"))
        l1 = self.enterContext(Anvil(*ETHEREUM, "--load-state", net.dir / "l1/state.json", port=net.base + 9))
        released, other = self.tandem_with(RELEASED), self.tandem_with(OTHER)
        where = ("--home", net.home(), f"--l1.endpoints={l1}", "--p2p.peers=", *net.listening(0))

        said = run(other, "l1", "verify", *where, code=1)
        self.assertIn(NOT_RELEASED, said.stderr)
        self.assertRegex(said.stdout, "✗ verifiers .* of release 0.2, not of the one in use\n.*without GUEST")
        rows = run(other, "doctor", "--json", *where, code=1).json()
        self.assertEqual([row["check"] for row in rows if row.get("warning") and NOT_RELEASED in row["text"]],
                         ["guest image"])
        self.assertIn("not of the one in use", str([row for row in rows if not row["good"]]))

        hub, whitelist = net.contracts["verifierHub"], re.search(r"whitelist W +0x(\w+)", KEYS)[1]
        l1.send(net.contracts["timelock"], hub, abi.calldata(
            "add(uint64,address,uint32[9],uint32[9])", 3, l1.address(hub, "programOf(uint64)", 2),
            *(int(word, 16) for word in re.findall(".{8}", whitelist)), *[1] * 9))
        said = run(released, "l1", "verify", *where, code=1)
        self.assertNotIn(NOT_RELEASED, said.stderr)
        self.assertRegex(said.stdout, "✗ verifiers +entry 3 .* a guest image that no release has\n.*GUEST=FILE")
        self.assertEqual(said.stdout.count("✗"), 1, said.stdout)


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
