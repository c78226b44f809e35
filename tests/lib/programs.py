"""Native programs: the examples of sdk/ with their twins, and programs in assembly."""
import json
import os
import re
import shutil
import unittest

from tests.lib.anvil import compile_contract
from tests.lib.paths import ROOT, WALLETS, scratch
from tools.lib.abi import word
from tools.lib.process import run

PACKAGES = WALLETS / "dapps/node_modules"
LIBRARY = PACKAGES / "ed25519-supercop/vendor/ed25519/src"
PRESET = PACKAGES / "@openzeppelin/contracts/build/contracts/ERC20PresetFixedSupply.json"
EXAMPLES = ROOT / "sdk/examples"
# RFC 8032, section 7.1, test 2: key, both halves of the signature, message.
SIGNED = (0x3d4017c3e843895a92b70aa74d1b7ebc9c982ccf2ec4968cc0cd55f12af4660c,
          0x92a009a9f0d4cab8720e820b5f642540a2b27b5416503f8fb3762223ebdb69da,
          0x085ac1e43e15996e458f3613d0f11d8c387b2eaeb4302aeeb00d291612bb0c00, b"\x72")
VERIFY, CHECK = "verify(bytes32,bytes32,bytes32,bytes)", "check(address,bytes32,bytes32,bytes32,bytes)"
ORDERS = 200
SYSROOT = ROOT / "build-tools/rust"  # of tools/compilers.sh
RUST = {"RUSTFLAGS": f"--sysroot={SYSROOT}" if SYSROOT.is_dir() else os.environ.get("RUSTFLAGS", "")}


class Project:
    """A folder of `tandem program new`, with these texts by file name. It is in Rust if `main.rs` is among them."""

    def __init__(self, tandem, folder, sources, *flags):
        self.tandem, self.folder = os.path.abspath(tandem), folder  # make runs it from that folder
        run(tandem, "program", "new", folder, *(["--rust"] if "main.rs" in sources else flags))
        for name, text in sources.items():
            (folder / name).write_text(text)

    def make(self, *settings, code=0) -> str:
        return run("make", "-sC", self.folder, f"TANDEM={self.tandem}", *settings, env=RUST, code=code).text()

    def call(self, *words, code=0, elf="program.elf") -> str:
        return run(self.tandem, "program", "run", self.folder / elf, *words, code=code).text()

    def outputs(self, *words) -> list[bytes]:
        """Of the calls that have one."""
        return [bytes.fromhex(data) for data in re.findall(r"^  output 0x(\w+)", self.call(*words), re.M)]


def project(case, tandem, sources, *flags) -> Project:
    """It lasts as long as the test."""
    return Project(tandem, case.enterContext(scratch()) / "program", sources, *flags)


def needs_rust(test):
    asked = shutil.which("rustc") and run(
        "rustc", "--print=target-libdir", "--target=riscv32im-unknown-none-elf", *RUST["RUSTFLAGS"].split(), code=None)
    return unittest.skipUnless(asked and os.path.isdir(asked.stdout.strip()),
                               "no Rust with the target riscv32im-unknown-none-elf (make deps-ci)")(test)


def build(tandem, folder, sources, *settings, files=()):
    """Creation code, from the template with these texts by file name."""
    made = Project(tandem, folder, sources)
    for file in files:
        shutil.copy(file, folder)
    made.make(*settings)
    return (folder / "program.hex").read_text().strip()


def assemble(tandem, folder, text, pages=1):
    """Its constructor does nothing, and a call stops behind the text."""
    start = f".text\n.globl _start\n_start: beqz a0, main; ecall\nmain:\n{text}\nli a7, 0; ecall\n"
    return build(tandem, folder, {"start.S": start}, "SOURCES=start.S", f"STACK={4096 * pages - 64}")


def examples(tandem, folder):
    """Creation code by name; a capital letter begins those in Solidity."""
    def example(name, *settings, files=()):
        return build(tandem, folder / name, {"main.c": (EXAMPLES / f"{name}.c").read_text()}, *settings,
                     files=[*files, *EXAMPLES.glob("*.idl")])

    library = [*LIBRARY.glob("*.h"), *(LIBRARY / f"{name}.c" for name in ("fe", "ge", "sc", "sha512", "verify"))]
    return {"token": example("token", "STACK=3584"), "book": example("book", "HEAP=8192"),
            "signature": example("signature", "STACK=8192", "HEAP=4096", files=library),
            "Notary": compile_contract(EXAMPLES / "Signature.sol", "Notary"),
            "Preset": json.loads(PRESET.read_text())["bytecode"],
            **{name: compile_contract(EXAMPLES / f"{name}.sol", name) for name in ("Token", "Book", "Signature")}}


def orders(draw, traders):
    """A batch for the order book."""
    return b"".join(word(draw.randrange(2) << 224 | draw.randrange(95, 105) << 192 | draw.randrange(1, 9) << 160 |
                         int(draw.choice(traders), 16)) for _ in range(ORDERS))
