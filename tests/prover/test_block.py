#!/usr/bin/env python3
"""A block of five transfers, executed and proven: the proof shows the statement that the native executor works out, and
no other.  Usage: test_block.py TANDEM GUEST_ELF"""
import pathlib
import subprocess
import sys
import tempfile
import unittest

sys.dont_write_bytecode = True
TESTS = pathlib.Path(__file__).resolve().parents[1]
sys.path[:0] = [str(TESTS / "lint"), str(TESTS / "prover")]

from blocks import write_witness  # noqa: E402
from counted import run_counted  # noqa: E402

TANDEM, GUEST = sys.argv[1:]
del sys.argv[1:]


def run(*words):
    return subprocess.run([TANDEM, *map(str, words)], capture_output=True, text=True, timeout=600, check=False)


class Block(unittest.TestCase):
    def test_five_transfers_are_proven(self):
        with tempfile.TemporaryDirectory() as folder:
            path = pathlib.Path(folder)
            statement = "0x" + "".join(write_witness(TANDEM, path / "witness", 5))

            made = run("prover", "run", path / "witness", "--elf", GUEST, "--out", path / "proof")
            self.assertEqual(made.returncode, 0, made.stderr)
            self.assertIn(f"output {statement}\n", made.stdout)
            self.assertEqual(run("prover", "verify", path / "proof", "--elf", GUEST).stdout, f"valid; output {statement}\n")

            proof = bytearray((path / "proof").read_bytes())
            self.assertIn(", 1 segment\n", made.stdout)
            first = 16 + 4 * (2 + 9 + 1)  # of the public values: pc, halted, the four roots, both ends of the output
            for word in (0, 3, 4, 13, 22, 31, 40, 57):
                other = bytearray(proof)
                other[first + 4 * word] ^= 1
                (path / "other").write_bytes(other)
                refused = run("prover", "verify", path / "other", "--elf", GUEST)
                self.assertEqual((refused.returncode, refused.stdout), (1, ""), f"public value {word}")


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
