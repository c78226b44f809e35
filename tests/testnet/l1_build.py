#!/usr/bin/env python3
"""The committed contracts are fresh, and stale ones are never deployed or installed. forge is a stand-in here;
`make contracts` runs the real one. Usage: l1_build.py TANDEM"""
import json
import os
import pathlib
import shutil
import sys
import unittest

from tests.lib.anvil import ETHEREUM, NO_FOUNDRY, Anvil
from tests.lib.counted import run_counted
from tests.lib.paths import ANVIL, FORGE, ROOT, scratch, unpack_network
from tools.lib.process import run

BINARY = pathlib.Path(sys.argv.pop()).resolve()
ARTIFACTS = sys.executable, ROOT / "packaging/artifacts.py"
# Runs with the packaging scripts as its modules.
PAYLOAD = sys.executable, "-c", "import layout, pathlib, sys; layout.contracts(pathlib.Path(sys.argv[1]))"
SOURCES = {"Chain.sol": "contract Chain {}\n", "Inbox.sol": "contract Inbox {}\n",
           "IChain.sol": "interface IChain {}\n"}
FUNCTION = {"type": "function", "name": "f", "inputs": []}
# A contract's code is the text of its source. It leaves a test's contract too, and that of a removed source.
STAND_IN = f"""#!{sys.executable}
import json, pathlib
sources = {{path.stem: path.read_bytes() for path in pathlib.Path("settlement/contracts").iterdir()}}
for name, text in (sources | {{"Chain.t": b"", "Removed": b""}}).items():
    code = {{"object": "0x" + text.hex(), "sourceMap": "1:2"}}
    path = pathlib.Path(f"build/forge/out/{{name}}.sol/{{name}}.json")
    path.parent.mkdir(parents=True, exist_ok=True)
    abi = [{FUNCTION}] if name == "IChain" else []
    path.write_text(json.dumps({{"abi": abi, "bytecode": code, "deployedBytecode": code}}))
"""


def install(root, code=0):
    return run(*PAYLOAD, root, cwd=ROOT / "packaging", code=code).stderr


class Committed(unittest.TestCase):
    def test_they_are_fresh(self):
        install(ROOT)


@unittest.skipUnless(ANVIL and FORGE, NO_FOUNDRY)
class Checkout(unittest.TestCase):
    def setUp(self):
        self.root = self.enterContext(scratch()) / "check out"
        self.forge = self.root / FORGE.relative_to(ROOT)
        files = {self.forge: STAND_IN, **{f"settlement/contracts/{name}": text for name, text in SOURCES.items()},
                 **dict.fromkeys(("foundry.toml", "tools/solc.mjs", "package.json", "build/build.ninja"), "")}
        for name, text in files.items():
            (self.root / name).parent.mkdir(parents=True, exist_ok=True)
            (self.root / name).write_text(text)
        self.forge.chmod(0o755)
        for file in (BINARY, *BINARY.parent.glob("tandem-guest*.elf")):
            shutil.copy(file, self.root / "build")
        self.tandem, self.compiled = self.root / "build" / BINARY.name, self.root / "settlement/compiled"
        self.artifacts("update")

    def artifacts(self, action, code=0):
        return run(*ARTIFACTS, "--root", self.root, action, self.tandem, code=code).stderr

    def edit(self, name):
        with open(self.root / name, "a") as file:
            file.write("contract More {}\n")

    def test_the_folder_has_the_abi_and_code_of_todays_contracts(self):
        self.assertCountEqual(os.listdir(self.compiled), [*SOURCES, "sources.sha256"])
        code = {"object": "0x" + SOURCES["Chain.sol"].encode().hex()}
        self.assertEqual(json.loads((self.compiled / "Chain.sol/Chain.json").read_text()),
                         {"abi": [FUNCTION], "bytecode": code, "deployedBytecode": code})
        (self.root / "settlement/contracts/Inbox.sol").write_text("")
        self.artifacts("update")
        self.assertFalse((self.compiled / "Inbox.sol").exists())

    def test_the_check_finds_an_artifact_that_is_not_the_compilers(self):
        self.artifacts("check")
        self.edit("settlement/compiled/Inbox.sol/Inbox.json")
        self.assertIn("output in Inbox.sol/Inbox.json: run `make artifacts`", self.artifacts("check", code=1))

    def test_nothing_is_installed_after_an_edit_until_the_update(self):
        for name in ("settlement/contracts/Chain.sol", "settlement/contracts/More.sol", "foundry.toml"):
            self.edit(name)
            self.assertIn(f"is older than {name}: run `make artifacts`", install(self.root, code=1))
            self.artifacts("update")
            install(self.root)

    def test_a_deployment_compiles_exactly_if_a_source_has_changed(self):
        """It names the folder that it reads, since these contracts are not all that it needs."""
        net = unpack_network(self.root)
        l1 = self.enterContext(Anvil(*ETHEREUM))

        def deploy(*more, code=78):
            shutil.rmtree(self.root / "build/forge", ignore_errors=True)
            return run(self.tandem, "l1", "deploy", "--home", net / "n3", "--l1", l1, "--sender", net / "l1/deployer",
                       *(net / f"n{i}" for i in range(4)), *more, code=code).stderr

        self.assertIn(f"{self.compiled}/", deploy())
        self.assertFalse((self.root / "build/forge").exists())
        self.assertIn(f"{self.root}/build/forge/out/", deploy("--source", self.root))
        self.edit("settlement/contracts/Inbox.sol")
        self.assertRegex(deploy(), f"(?s)make artifacts.*{self.root}/build/forge/out/")
        self.assertIn(f"{self.compiled}/", deploy("--contracts", self.compiled))
        self.forge.unlink()
        self.assertIn("make npm", deploy(code=66))


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
