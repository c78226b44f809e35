#!/usr/bin/env python3
"""The generated bindings against solc and two other encoders, and their generator against changed contracts.

    test_bindings.py ABI_DRIVE"""
import functools
import json
import random
import re
import shutil
import sys
import unittest

from tests.lib.counted import run_counted
from tests.lib.paths import ROOT, WALLETS, scratch
from tools.lib import abi
from tools.lib.process import run
from tools import bindings

DRIVE = sys.argv.pop()
SOLC = unittest.skipUnless((ROOT / "node_modules/solc").is_dir(), "no solc (make npm)")
ETHERS = unittest.skipUnless((WALLETS / "node_modules/ethers").is_dir(), "no ethers (make e2e)")
ENCODE = """
for (const [item, values] of JSON.parse(require("fs").readFileSync(0, "utf8"))) {
  const abi = new (require("ethers").Interface)([item]);
  const { topics = [], data } = item.type == "event" ? abi.encodeEventLog(item.name, values)
    : { data: item.name ? abi.encodeFunctionData(item.name, values) : abi.encodeDeploy(values) };
  console.log("0x" + topics.map((topic) => topic.slice(2)).join(""), data);
}"""
# One of each kind, which C would convert or take silently: file, text, its replacement, and a caller.
CHANGES = [
    ("VerifierHub", "disable(uint64 ", "disable(uint32 ", "abi_verifier_hub_disable(w, 1)"),
    ("Council", "setVersion(uint64 version, uint64 entry)", "setVersion(uint64 entry, uint64 version)",
     "abi_council_set_version(w, 1, 2)"),
    ("GenesisFiles", "Part(bytes32 indexed ", "Part(bytes32 ", "abi_files_part_event(0, 0)"),
    ("TeeFactor", "uint64 public admissionCount", "uint32 public admissionCount", "abi_tee_admission_count(0)"),
    ("VerifierHub", "disabled", "ended", "abi_verifier_hub_program_of(1, 0)"),
]


def sample(rng, item, kind=None):
    """A random value: as tools.lib.abi takes it, as ethers takes it, and as abi_drive prints it."""
    kind = kind or item["type"]
    array = re.fullmatch(r"(.*)\[(\d*)\]", kind)
    if array or kind == "tuple":
        parts = [sample(rng, item, array[1]) for _ in range(int(array[2] or rng.randrange(4)))] if array \
            else [sample(rng, part) for part in item["components"]]
        own, theirs, shown = ([part[i] for part in parts] for i in range(3))
        is_list = kind.endswith("[]")
        return own if is_list else tuple(own), theirs, [str(len(parts))] * is_list + sum(shown, [])
    if kind == "bool":
        flag = rng.random() < 0.5
        return flag, flag, [f"0x{flag:02x}"]
    width = int(re.sub(r"\D", "", kind) or (20 if kind == "address" else rng.choice([0, 1, 31, 32, 33, 64])))
    data = rng.randbytes(width // 8 if kind.startswith("uint") else width)
    text = "0x" + data.hex()
    return data if kind == "bytes" else text.ljust(66, "0") if kind.startswith("bytes") else text, text, [text]


def encoded(item, values):
    """Topics and data."""
    signature = item.get("name", "") + abi.canonical(item["inputs"])
    if item["type"] != "event":
        return "0x " + (abi.calldata(signature, *values) if "name" in item else "0x" + abi.encode(*values).hex())
    topics, data = (abi.encode(*(value for value, field in zip(values, item["inputs"]) if field["indexed"] == indexed))
                    for indexed in (True, False))
    return f"{abi.topic(signature)}{topics.hex()} 0x{data.hex()}"


@functools.cache
def samples():
    """Four of each call and event: its name for abi_drive, its ABI, and the three forms of its values."""
    abis, rng = bindings.compile_abis(ROOT), random.Random(1)
    return [(f"{item['type'].replace('constructor', 'function')}:{name}.{item.get('name', 'constructor')}", item,
             *sample(rng, {"type": "tuple", "components": item["inputs"]}))
            for contract, name in bindings.CONTRACTS.items() for item in abis[contract] * 4
            if item["type"] in ("function", "constructor", "event")]


class Bindings(unittest.TestCase):
    def copy(self):
        root = self.enterContext(scratch())
        for folder in (bindings.SOURCES, "settlement/abi"):
            shutil.copytree(ROOT / folder, root / folder)
        for name in ("package.json", "node_modules"):
            (root / name).symlink_to(ROOT / name)
        return root

    def tool(self, root, *words, code=0):
        return run(ROOT / "tools/bindings.py", "--root", root, *words, code=code)

    def edit(self, path, text, replacement):
        self.assertIn(text, path.read_text())
        path.write_text(path.read_text().replace(text, replacement))

    @SOLC
    def test_every_call_and_event_decodes_to_its_values_and_encodes_to_the_same_bytes(self):
        lines = [f"{name} {encoded(item, own)}" for name, item, own, _, _ in samples()]
        answers = run(DRIVE, input="\n".join(lines)).stdout.splitlines()
        self.assertGreater(len(lines), 1000)
        for (name, *_, shown), line, answer in zip(samples(), lines, answers, strict=True):
            self.assertEqual(answer.split(), [*shown, "0x01" if name.startswith("event") else line.split()[-1]], name)

    @SOLC
    @ETHERS
    def test_ethers_makes_those_bytes_too(self):
        request = json.dumps([(item, theirs) for _, item, _, theirs, _ in samples()])
        answers = run("node", "-e", ENCODE, cwd=WALLETS, input=request).stdout.splitlines()
        for (name, item, own, _, _), answer in zip(samples(), answers, strict=True):
            self.assertEqual(answer, encoded(item, own), name)

    def test_the_build_step_fails_for_changed_code_or_signatures_but_not_for_comments(self):
        root = self.copy()
        hub = root / bindings.SOURCES / "chain/VerifierHub.sol"
        self.edit(hub, "function disable(", "// a remark\n    function  disable(")
        self.tool(root, "generate", root)
        for path in (hub, root / bindings.ABI):
            self.edit(path, "disable(uint64", "disable(uint32")
            self.assertIn("Run `tools/bindings.py update`", self.tool(root, "generate", root, code=1).stderr)

    @SOLC
    def test_after_an_update_the_callers_of_changed_signatures_do_not_compile(self):
        root = self.copy()
        callers = [change[3] for change in CHANGES] + ["abi_chain_escape(w)"]
        (root / "callers.c").write_text('#include "settlement/bindings.h"\nvoid f(struct td_writer *w)\n{\n' +
                                        "".join(f"(void){call};\n" for call in callers) + "}\n")
        compiler = ("cc", "-fsyntax-only", "-Werror=implicit-function-declaration", "-I", ROOT, "callers.c")
        self.tool(root, "generate", root / "settlement")
        run(*compiler, cwd=root)
        for file, text, replacement, _ in CHANGES:
            self.edit(root / bindings.SOURCES / f"chain/{file}.sol", text, replacement)
        self.assertIn("+ function VerifierHub.disable@2(uint32 version)", self.tool(root, "update").stdout)
        self.tool(root, "generate", root / "settlement")
        refused = re.findall(r"callers\.c:(\d+):\d+: error", run(*compiler, cwd=root, code=1).stderr)
        self.assertEqual([callers[int(line) - 4] for line in refused], callers[:-1])


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
