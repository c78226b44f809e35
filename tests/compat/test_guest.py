#!/usr/bin/env python3
"""The shipped guest images are the releases', with their keys, and a worker takes jobs of each. `doctor` and
`l1 verify` say when an image is another. Usage: test_guest.py TANDEM IMAGE_OF_0_2 IMAGE_OF_0_3 NEWEST_IMAGE"""
import hashlib
import os
import pathlib
import re
import shutil
import sys
import unittest

from tests.compat.upgrade import CAPACITY
from tests.lib.anvil import ETHEREUM, NO_FOUNDRY, Anvil, build_contracts
from tests.lib.blocks import write_witness
from tests.lib.counted import run_counted
from tests.lib.network import UPGRADE_S
from tests.lib.paths import ANVIL, CONTRACTS, FIXTURES, FORGE, ROOT, scratch
from tests.lib.stored import Stored, key_of
from tools.lib import abi
from tools.lib.process import Process, run

TANDEM, *FILES = (pathlib.Path(word).resolve() for word in sys.argv[1:])
MANIFESTS = ROOT / "executor/guest/released"
SHA256_CONSTANT = (0x428a2f98).to_bytes(4, "little")  # in the data of every image
# By release: protocol version, installed file, make's variable, doctor's row, a stored network.
GUESTS = {"0.2": (2, "tandem-guest-0.2.elf", "GUEST_0_2", "guest of 0.2", "rollup"),
          "0.3": (3, "tandem-guest-0.3.elf", "GUEST_0_3", "guest of 0.3", "volition"),
          "0.5": (4, "tandem-guest.elf", "GUEST", "guest image", "volition")}
EARLIER = ("0.2", "0.3")
IMAGES = dict(zip(GUESTS, FILES))


class Guest(unittest.TestCase):
    def setUp(self):
        self.folder = self.enterContext(scratch())

    def installed(self, changed=None):
        """With another image for the release `changed`."""
        folder = self.enterContext(scratch())
        for release, (_, file, *_) in GUESTS.items():
            image = bytearray(IMAGES[release].read_bytes())
            image[image.index(SHA256_CONSTANT)] ^= release == changed
            (folder / file).write_bytes(image)
        (folder / "forge").mkdir()
        (folder / "forge/out").symlink_to(CONTRACTS)
        return shutil.copy(TANDEM, folder / "tandem")

    def tool(self, *words, code=0):
        return run(sys.executable, ROOT / "tools/guest_image.py", *words, self.folder / "out", code=code).stderr

    def test_the_images_and_all_keys_are_the_releases(self):
        for release, name in (("0.2", "0.2"), ("0.3", "0.3"), ("0.3", "0.4"), ("0.5", "0.5")):
            stored = FIXTURES / f"release-{release}"
            digest, keys = (stored / "guest.sha256").read_text(), (stored / "keys.txt").read_text()
            self.assertEqual(hashlib.sha256(IMAGES[release].read_bytes()).hexdigest(), digest.split()[0])
            self.assertEqual(run(self.installed(), "prover", "keys", "--guest", name).stdout, keys)
            self.assertIn("PROGRAM=" + re.search(r"exec, B +key +(\w+)", keys)[1],
                          (MANIFESTS / f"version-{GUESTS[release][0]}.txt").read_text())

    def test_the_newest_guest_differs_from_that_of_0_3_only_in_its_program(self):
        keys, before = run(self.installed(), "prover", "keys").stdout, (FIXTURES / "release-0.3/keys.txt").read_text()
        self.assertEqual(*([line for line in text.splitlines() if not line.startswith("exec, B ")]
                           for text in (keys, before)))
        self.assertIn("PROGRAM=" + re.search(r"exec, B +key +(\w+)", keys)[1],
                      (MANIFESTS / "version-4.txt").read_text())

    def begins_to_prove(self, home, *flags, program=None):
        ours, theirs = os.openpty()  # it shows its progress only on a terminal
        with (open(ours, encoding="utf-8") as screen,
              Process(program or self.installed(), "prover", "work", "--home", home, *flags, stderr=theirs,
                      cwd=home)):
            os.close(theirs)
            self.assertIn("commit to the trace",
                          next(line for line in screen if re.search("trace|attempt|T5003", line)))

    def test_a_worker_begins_to_prove_the_stored_jobs_of_earlier_guests(self):
        for release in EARLIER:
            with Stored(TANDEM, GUESTS[release][-1], release=release) as net:
                self.begins_to_prove(net.home())

    def test_the_guests_name_means_any_guest_to_a_worker(self):
        for release in EARLIER:
            with scratch() as home:
                write_witness(TANDEM, home / "run", 1)
                run(self.installed(), "prover", "add", home / "run", "--guest", release, "--home", home)
                self.begins_to_prove(home, "--elf", "tandem-guest.elf")

    def test_a_worker_finds_an_image_that_no_release_has_in_either_place(self):
        for release in ("0.3", "0.5"):
            with scratch() as home:
                write_witness(TANDEM, home / "run", 1)
                other = self.installed(changed=release)
                run(other, "prover", "batch", home / "run", "--guest", release, "--home", home)
                self.begins_to_prove(home, program=other)

    def test_the_build_refuses_a_damaged_file(self):
        packed = MANIFESTS / "version-2.elf.xz"
        (self.folder / packed.name).write_bytes(packed.read_bytes()[:-100])
        self.assertIn("damaged", self.tool(shutil.copy(MANIFESTS / "version-2.txt", self.folder), code=1))
        self.assertFalse((self.folder / "out").exists())

    def compare_with_the_release_and_with_l1(self, release):
        version, file, variable, check, name = GUESTS[release]
        build_contracts(TANDEM)
        net = self.enterContext(Stored(TANDEM, name, release=release))
        l1 = self.enterContext(Anvil(*ETHEREUM, "--load-state", net.dir / "l1/state.json", port=net.base + 9))
        released, other = self.installed(), self.installed(changed=release)
        where, alone = ("--home", net.home(), f"--l1.endpoints={l1}"), ("--p2p.peers=", *net.listening(0))
        warning = f"{file} is not the guest image of release {release}"

        self.assertEqual(run(released, "prover", "keys", *where).stdout,
                         (FIXTURES / f"release-{release}/keys.txt").read_text(), "what L1 pins")
        run(released, "prover", "keys", "--home", net.home(), f"--l1.endpoints=http://127.0.0.1:{net.base + 8}",
            code=69)
        said = run(other, "l1", "verify", *where, code=1)
        self.assertNotIn(warning, said.stderr)
        self.assertRegex(said.stdout, rf"✗ verifiers .* {release}, not of the one in use\n.*without {variable}\b")
        rows = run(other, "doctor", "--json", *where, *alone, code=1).json()
        self.assertEqual([row["check"] for row in rows if row.get("warning") and warning in row["text"]], [check])
        self.assertIn("not of the one in use", str([row for row in rows if not row["good"]]))

        def fails_after(contract, call, reason):
            before = l1("evm_snapshot")
            l1.send(net.contracts["timelock"], net.contracts[contract], abi.calldata(*call))
            said = run(released, "l1", "verify", *where, code=1)
            self.assertNotIn(warning, said.stderr)
            self.assertRegex(said.stdout, "✗ verifiers +" + reason)
            self.assertEqual(said.stdout.count("✗"), 1, said.stdout)
            l1("evm_revert", before)

        verifier = l1.address(net.contracts["verifierHub"], "programOf(uint64)", 2)
        fails_after("verifierHub", ("add(uint64,address,uint32[9],uint32[9])", 4, verifier,
                                    *key_of(release, "whitelist W"), *[1] * 9),
                    f"entry 4 .* a guest image that no release has\n.*{variable}=FILE")
        fails_after("council", ("setVersion(uint64,uint64)", version + 1, 2),
                    f"version {version + 1} has the guest of release {release}")
        upgrade = ("l1", "upgrade", "--sender", net.dir / "l1/deployer", *["--capacity", CAPACITY] * (version == 2),
                   *where)
        shutil.copy(other.with_name(file), other.with_name("tandem-guest.elf"))
        self.assertIn(f"installed with {variable}, not GUEST", run(other, *upgrade, code=78).stderr)
        if release == "0.3":
            run(released, *upgrade)
            l1.pass_time(UPGRADE_S)
            run(released, *upgrade)
            self.compare_the_newest(where, alone)

    def compare_the_newest(self, where, alone):
        other, warning = self.installed(changed="0.5"), "tandem-guest.elf is not the guest image of release 0.5"
        said = run(other, "l1", "verify", *where, code=1)
        self.assertIn(warning, said.stderr)
        self.assertRegex(said.stdout, r"✗ verifiers .* 0.5, not of the one in use\n.*without GUEST\b")
        rows = run(other, "doctor", "--json", *where, *alone, code=1).json()
        self.assertEqual([row["check"] for row in rows if row.get("warning") and warning in row["text"]],
                         ["guest image"])
        self.assertEqual(run(self.installed(), "prover", "keys", "--upgrade.version=4", *where).stdout,
                         run(self.installed(), "prover", "keys").stdout, "the faster guest")

    @unittest.skipUnless(ANVIL and FORGE, NO_FOUNDRY)
    def test_doctor_and_verify(self):
        for release in EARLIER:
            with self.subTest(release):
                self.compare_with_the_release_and_with_l1(release)


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
