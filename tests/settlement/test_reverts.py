#!/usr/bin/env python3
"""settlement/client/reverts.def has every error of the contracts, with advice that fits its buffer.

    test_reverts.py [FORGE_OUT]

Tandem's own errors are read from the sources. Those inherited from OpenZeppelin are read from the compiled contracts in
FORGE_OUT, where there are any."""
import json
import pathlib
import re
import sys
import unittest

sys.dont_write_bytecode = True
ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests/lint"))

from counted import run_counted  # noqa: E402

FORGE_OUT = pathlib.Path(sys.argv.pop()) if len(sys.argv) > 1 else None
CLIENT = ROOT / "settlement/client"
TABLE = re.findall(r'^REVERT\((\w+), "(.*?)", "(.*)"\)$', (CLIENT / "reverts.def").read_text(), re.M)
KNOWN = {name + types for name, types, _ in TABLE}
SOURCES = sorted((ROOT / "settlement/contracts").rglob("*.sol"))


def declared(source):
    """The signatures of the errors in Solidity source."""
    source = re.sub(r"//.*|/\*(?s:.*?)\*/", "", source)
    enums = set(re.findall(r"\benum\s+(\w+)", source))

    def abi_type(parameter):
        name = parameter.split()[0].split(".")[-1]
        return "uint8" if name in enums else "address" if name[0].isupper() else {"uint": "uint256"}.get(name, name)

    return {f"{name}({','.join(abi_type(p) for p in parameters.split(',') if p.strip())})"
            for name, parameters in re.findall(r"\berror\s+(\w+)\s*\(([^)]*)\)\s*;", source)}


class Reverts(unittest.TestCase):
    def test_the_reader_finds_declarations(self):
        source = "enum K { A }\n// error Old();\nerror A();\ncontract C { error B(\n uint n, I.K k, Hub h); }"
        self.assertEqual(declared(source), {"A()", "B(uint256,uint8,address)"})

    def test_every_declared_error_is_known(self):
        errors = declared("\n".join(path.read_text() for path in SOURCES))
        self.assertIn("BadProof()", errors)
        self.assertEqual(sorted(errors - KNOWN), [], "add these to settlement/client/reverts.def")

    def test_every_inherited_error_is_known(self):
        artifacts = [found for path in SOURCES for found in (FORGE_OUT / path.name).glob("*.json")] if FORGE_OUT else []
        library = ROOT / "node_modules/@openzeppelin/contracts"
        if not artifacts or not library.is_dir():
            self.skipTest("the contracts are not compiled")
        theirs = {name for path in library.rglob("*.sol") for name in re.findall(r"\berror (\w+)\(", path.read_text())}
        errors = {f"{entry['name']}({','.join(argument['type'] for argument in entry['inputs'])})"
                  for artifact in artifacts for entry in json.loads(artifact.read_text())["abi"]
                  if entry["type"] == "error" and entry["name"] in theirs}
        self.assertEqual(sorted(errors - KNOWN), [], "add these to settlement/client/reverts.def")

    def test_each_line_is_unique_says_what_to_do_and_fits(self):
        room = int(re.search(r"L1_REVERT_TEXT_BYTES (\d+)", (CLIENT / "revert.h").read_text())[1])
        self.assertEqual(len(KNOWN), (CLIENT / "reverts.def").read_text().count("\nREVERT("))
        for name, _, advice in TABLE:
            self.assertIn("; ", advice, name)
            self.assertLess(len(f"{name}: {advice}".encode()), room, name)


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
