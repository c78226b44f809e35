#!/usr/bin/env python3
"""`tandem program`, as docs/use/programs.md has it.  Usage: test_cli.py TANDEM"""
import os
import pathlib
import shutil
import sys
import unittest

from tests.lib.abi import calldata, encode, topic
from tests.lib.counted import run_counted
from tests.lib.paths import ROOT, scratch
from tests.lib.process import run

TANDEM = pathlib.Path(sys.argv.pop()).resolve()
os.environ["PATH"] = f"{ROOT}/build-tools/conda/bin:{os.environ['PATH']}"  # the Rust of tools/compilers.sh


def has_rust_target():
    asked = shutil.which("rustc") and run("rustc", "--print=target-libdir", "--target=riscv32im-unknown-none-elf",
                                          *os.environ.get("RUSTFLAGS", "").split(), code=None)
    return asked and os.path.isdir(asked.stdout.strip())


class Program(unittest.TestCase):
    def build(self, source=None, *settings, flags=(), code=0):
        self.folder = self.enterContext(scratch()) / "program"
        run(TANDEM, "program", "new", self.folder, *flags)
        if source:
            (self.folder / "main.c").write_text(source)
        return run("make", "-sC", self.folder, f"TANDEM={TANDEM}", *settings, code=code).text()

    def body(self, statements, *settings, code=0):
        source = f'#include "tandem.h"\nvoid tandem_main(bool constructor) {{ if (constructor) return;\n{statements} }}'
        return self.build(source, *settings, code=code)

    def call(self, *words, code=0):
        return run(TANDEM, "program", "run", self.folder / "program.elf", *words, code=code).text()

    def check_counter(self, *flags):
        self.assertEqual(self.build(flags=flags), "", "no warning")
        self.assertIn(f"output 0x{2:064x}", self.call(*map(calldata, ("increment()", "increment()", "number()"))))
        self.assertIn("execution reverted", self.call("0x", code=1))

    def test_the_template_in_c(self):
        self.check_counter()
        self.assertIn("reverted: no such function", self.call("00", code=1))
        self.assertIn("is not hex", self.call("number()", code=64))
        run(TANDEM, "program", "new", self.folder, code=73)
        self.assertIn("not an ELF file", run(TANDEM, "program", "pack", self.folder / "main.c", code=78).stderr)

    @unittest.skipUnless(has_rust_target(), "no Rust with the target riscv32im-unknown-none-elf (make deps-ci)")
    def test_the_template_in_rust(self):
        self.check_counter("--rust")
        self.assertRegex(self.call("0x", code=1), r"reverted: panic at main.rs:21\b")
        main = self.folder / "main.rs"
        main.write_text(main.read_text().replace("panic!()", "unsafe { (8 as *mut u32).write_volatile(1) }"))
        run("make", "-sC", self.folder, f"TANDEM={TANDEM}")
        self.assertRegex(self.call("0x", code=1), r"(?s)null pointer.*0x0*8\b.*main.rs:21")

    def test_the_token(self):
        for level in "02s":
            self.check_token(f"CFLAGS=-O{level}")

    def check_token(self, setting):
        self.build((ROOT / "sdk/examples/token.c").read_text(), setting, "STACK=16384")
        amount, event = 2**64 + 60, topic("Transfer(address,address,uint256)")
        transfer = calldata("transfer(address,uint256)", 9, amount)
        said = self.call("--constructor", encode(2**65).hex(), transfer, calldata("balanceOf(address)", 9), transfer,
                         code=1)
        self.assertRegex(said, f"(?s){event}.*output 0x{amount:064x}.*too little")

    def test_a_fault_has_its_source_line(self):
        self.body("volatile char large[7000]; large[0] = 1; __sync_synchronize();")
        self.assertRegex(self.call("0x", code=1), r"overflow.*\n  at pc 0x01\w+: tandem_main at .*main.c:3\n.*STACK")
        run("make", "-BC", self.folder, f"TANDEM={TANDEM}", "STACK=8000")
        self.call("0x")

    def test_a_fault_has_its_cause_and_address_and_a_revert_is_escaped(self):
        self.body('tandem_require(abi_selector() != 1, "\\033[2J");\n'
                  "*(volatile uint32_t *)(uintptr_t)abi_selector() = 1;")
        for address, cause in (8, "null pointer"), (0x10001, "misaligned"), (0x7000000, "outside the memory"):
            self.assertRegex(self.call(f"0x{address:08x}", code=1), f"(?s){cause}.*0x0*{address:x}.*main.c:4")
        self.assertNotIn("\033", self.call("0x00000001", code=1))

    def test_memory_has_no_page_too_many(self):
        self.body("", "STACK=4000")
        self.assertEqual((self.folder / "program.hex").read_text()[34:42], "01000000")

    def test_pack_names_what_it_refuses(self):
        for statements, settings, why in (
                ('__asm__("mv a0, tp");', (), "in tandem_main uses the register tp"),
                ('__asm__(".word 0x1005252f");', (), "is atomic"),
                ("", ["CFLAGS=-O2 -march=rv32imc"], "compressed"),
                ("static volatile char table[70000] = {1}; table[0]++;", (), r"65536\s+Largest: table\S* \(70000\)"),
                ("", ["HEAP=1048576"], "its memory has")):
            self.assertRegex(self.body(statements, *settings, code=2), why)
            self.assertFalse((self.folder / "program.hex").exists())


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
