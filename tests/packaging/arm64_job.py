#!/usr/bin/env python3
"""The tarball for arm64, under qemu-user. Of the sysroot it sees only the C library.
Usage: arm64_job.py FOLDER TANDEM"""
import pathlib
import shutil
import sys
import unittest

from tests.lib.bytecode import NOTE, data, deploy, send
from tests.lib.counted import run_counted
from tests.lib.dev import Dev
from tests.lib.paths import FIXTURES, scratch
from tools.lib.process import run

FOLDER, NATIVE = map(pathlib.Path, sys.argv[1:])
OF_THE_SYSTEM = ("ld-linux-aarch64.so.1", "libc.so.6", "libm.so.6", "libresolv.so.2", "libgcc_s.so.1")


class Arm64(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.dir = cls.enterClassContext(scratch())
        (archive,) = FOLDER.glob("dist/*-aarch64-*.tar.gz")
        run("tar", "-xf", archive, "--strip-components=1", "-C", cls.dir)
        (cls.dir / "system/lib").mkdir(parents=True)
        for name in OF_THE_SYSTEM:
            shutil.copy(FOLDER / "sysroot/lib/aarch64-linux-gnu" / name, cls.dir / "system/lib")
        cls.tandem = cls.dir / "emulated"
        cls.tandem.write_text(f'#!/bin/sh\nexec qemu-aarch64 -L "{cls.dir}/system" "{cls.dir}/bin/tandem" "$@"\n')
        cls.tandem.chmod(0o755)

    def test_tandem_dev_has_the_results_of_the_native_one(self):
        def results(tandem):
            with Dev(tandem) as dev:
                note = deploy(dev, NOTE)
                receipt = send(dev, note, data=data(5))
                signature = dev("eth_sign", receipt["from"], "0x01")
                return receipt["transactionHash"], receipt["gasUsed"], dev.storage(note, 0), signature
        self.assertEqual(results(self.tandem), results(NATIVE))

    def test_it_verifies_proofs_and_refuses_changed_ones(self):
        old = FIXTURES / "release-0.1/proofs"
        for proof, *options in ((FIXTURES / "wrap.proof", "--setup", "development"),
                                (old / "hello.proof", "--elf", old / "hello-guest.elf")):
            said = run(self.tandem, "prover", "verify", proof, *options).stdout
            self.assertEqual((said, said[:5]), (run(NATIVE, "prover", "verify", proof, *options).stdout, "valid"))
            changed = bytearray(proof.read_bytes())
            changed[len(changed) // 2] ^= 1
            (self.dir / "changed").write_bytes(changed)
            run(self.tandem, "prover", "verify", self.dir / "changed", *options, code=1)

    def test_its_anvil_runs(self):
        said = run("qemu-aarch64", "-L", self.dir / "system", self.dir / "lib/tandem/anvil", "-V").stdout
        self.assertIn("anvil", said)


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
