#!/usr/bin/env python3
"""A block of five transfers, executed and proven: the proof shows the statement that the native executor works out, and
no other.  Usage: test_block.py TANDEM GUEST_ELF"""
import pathlib
import sys
import tempfile
import unittest

from tests.lib.blocks import write_witness
from tests.lib.counted import run_counted
from tools.lib.process import run

TANDEM, GUEST = sys.argv[1:]


def tandem(*words):
    return run(TANDEM, *words, code=None, timeout=600)


class Block(unittest.TestCase):
    def test_five_transfers_are_proven(self):
        with tempfile.TemporaryDirectory() as folder:
            path = pathlib.Path(folder)
            statement = "0x" + "".join(write_witness(TANDEM, path / "witness", 5))

            made = tandem("prover", "run", path / "witness", "--elf", GUEST, "--out", path / "proof")
            self.assertEqual(made.returncode, 0, made.stderr)
            self.assertIn(f"output {statement}\n", made.stdout)
            self.assertEqual(tandem("prover", "verify", path / "proof", "--elf", GUEST).stdout, f"valid; output {statement}\n")

            proof = bytearray((path / "proof").read_bytes())
            self.assertIn(", 1 segment\n", made.stdout)
            first = 16 + 4 * (2 + 9 + 1)  # of the public values: pc, halted, the four roots, both ends of the output
            for word in (0, 3, 4, 13, 22, 31, 40, 57):
                other = bytearray(proof)
                other[first + 4 * word] ^= 1
                (path / "other").write_bytes(other)
                refused = tandem("prover", "verify", path / "other", "--elf", GUEST)
                self.assertEqual((refused.returncode, refused.stdout), (1, ""), f"public value {word}")


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
