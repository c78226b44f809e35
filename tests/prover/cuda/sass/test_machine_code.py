#!/usr/bin/env python3
"""Runs the machine code in a build's fatbins on the interpreter, for each architecture and for the plain kernels.
Usage: test_machine_code.py BUILD"""
import pathlib
import sys
import unittest

from tests.lib.counted import run_counted, skip_unless
from tests.lib.paths import scratch
from tests.prover.cuda.sass import decode
from tools.lib.process import run

BUILD = pathlib.Path(sys.argv.pop()).resolve()


class MachineCode(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        folder = cls.enterClassContext(scratch())
        cls.code = {(fatbin.stem, architecture): path for fatbin in (BUILD / "prover/cuda").glob("*.fatbin")
                    for architecture, path in decode.decode(fatbin, folder / fatbin.stem, []).items()}

    def interpret(self, path, tests, code=0, **env):
        return run(BUILD / "tests/prover/cuda/sass/test_prover_sass", "--filter", tests, code=code,
                   env={"TD_SASS": path} | env, timeout=1200)

    def test_each_kernel_gives_the_bytes_of_the_cpu(self):
        self.assertLessEqual({("kernels", "sm_80"), ("kernels", "sm_90")}, set(self.code))
        for name, path in self.code.items():
            with self.subTest(name):
                said = self.interpret(path, "@(gpu_check/*|gpu_kernels/@(ceilings|rows_of*|the_*))")
                self.assertIn("Tested: 5 | Passing: 5", said.stderr)

    def test_transforms_of_all_heights_and_whole_proofs(self):
        said = self.interpret(self.code["kernels", "sm_80"], "gpu_@(kernels/transforms|proofs/without_buses*)")
        self.assertIn("Tested: 2 | Passing: 2", said.stderr)

    def test_a_planted_fault_is_found_in_each_kernel(self):
        for name, path in self.code.items():
            with self.subTest(name):
                said = self.interpret(path, "@(gpu_check/*|gpu_kernels/ceilings)", code=1, TD_SASS_PLANT="1")
                verdicts = [line.split()[1] for line in said.stdout.splitlines() if line.startswith("td_")]
                self.assertEqual(set(verdicts), {"WRONG"}, said.stdout)
                self.assertEqual(said.stderr.count("the ceiling of"), 2, said.stderr)

    def test_bad_accesses_are_refused(self):
        for name, path in self.code.items():
            with self.subTest(name):
                self.assertIn("Tested: 3 | Passing: 3", self.interpret(path, "gpu_interpreter/*").stderr)

    def test_an_unknown_opcode_is_refused(self):
        line = "/*0000*/ IADD3 R1, R2, R3, RZ ; /* 0x0000000302017210 */\n /* 0x000fc00007ffe0ff */"
        decode.instruction(*decode.LINE.search(line).groups())
        with self.assertRaisesRegex(decode.Unsupported, "unknown opcode"):
            decode.instruction(*decode.LINE.search(line.replace("IADD3", "FADD")).groups())


if __name__ == "__main__":
    skip_unless((BUILD / "prover/cuda/kernels.fatbin").exists(), "this build is without CUDA")
    skip_unless(decode.CUOBJDUMP.exists(), "no cuobjdump; tools/compilers.sh installs it")
    sys.exit(run_counted(__name__))
