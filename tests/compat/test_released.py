#!/usr/bin/env python3
"""The contracts in settlement/released are those that each release deployed. Today's keep their ABI, and have no
further generations: settlement/released/README.md has the rules. Usage: test_released.py TANDEM"""
import hashlib
import json
import lzma
import pathlib
import re
import sys
import tarfile
import unittest

from tests.lib.anvil import NO_FOUNDRY, build_contracts
from tests.lib.counted import run_counted
from tests.lib.paths import CONTRACTS, FIXTURES, FORGE, ROOT
from tests.lib.stored import RELEASES
from tools import audit_scope

RELEASED = ROOT / "settlement/released"
SHA256 = {"0.1": "4d77f3e3e92a168b07e0556f061d2fe9d082075d8d57d376b613c4edcbcd4bc8",
          "0.2": "9bb2a033e8914d66c15dac6161246afe6c5dd37b829e0ab986fc1467a3b143d0",
          "0.3": "5e5ea55f19126ed1557bb0a799614f10cca23c15230833452de8da285026f83d",
          "0.4": "9844487c4e4ad64c166a8e825cedf46169bf2f6c220e5c94e603177e211ae0fe"}
PINNED = sorted((ROOT / "settlement/pinned").glob("*.hex"))
# `cat settlement/pinned/*.hex | sha256sum`. Other code would have other addresses, and users' money is at these.
PINNED_SHA256 = "c8296c3b540f8ebf282eb3d3314d30d99dd00c228aa5b684e45b958c32ebfb54"
SOURCES = ROOT / "settlement/contracts"
DECLARED = {name: source for source in SOURCES.rglob("*.sol")
            for name in re.findall(r"^(?:abstract )?(?:contract|interface|library) (\w+)", source.read_text(), re.M)}
LIBRARY = ("TransparentUpgradeableProxy", "ITransparentUpgradeableProxy", "ProxyAdmin")
# Names that only releases have, and the live contract that has their functions and events.
SUCCESSORS = {**dict.fromkeys(("IChain2", "IChain3", "IChain4", "IVolition", "IFactoryChain"), "IChain"),
              **dict.fromkeys(("Registry2", "Registry3"), "Registry"),
              **dict.fromkeys(("IRegistry2", "IFactoryRegistry"), "IRegistry"),
              "Council2": "Council", "ChainFactory2": "ChainFactory", "TeeFactor2": "TeeFactor",
              "TdxQuote2": "TdxQuote"}
# It stays on L1 for the stake that it holds. No later registry had its ABI.
WITHOUT_SUCCESSOR = ("ValidatorRegistry",)
# They did nothing but for stake that release 0.1 held, which only release 0.2's registry carries.
DROPPED = dict.fromkeys(("Registry", "IRegistry", "IChainRegistry"), ("carried", "carryOver", "sync"))
UNCHANGED = ("HeaderCheck", "QueryCheck", "FinalVerifier", "ChainProxy", "VerifierHub", "MessageHub", "Timelock",
             "GenesisFiles", "L2Code")


def artifacts(release):
    folder = RELEASED / release
    return {str(file.relative_to(folder)): json.loads(file.read_text()) for file in sorted(folder.glob("*/*.json"))}


def is_instance(code, artifact):
    """Whether deployed code is the artifact's, but for immutables and the addresses of libraries."""
    section = artifact["deployedBytecode"]
    if len(code) != len(section["object"]):
        return False
    pinned = re.sub(r"__\$\w{34}\$__", "?" * 40, section["object"])
    for place in sum(section.get("immutableReferences", {}).values(), []):
        at = 2 + 2 * place["start"]
        pinned = pinned[:at] + "?" * 64 + pinned[at + 64:]
    return all(wanted in ("?", got) for wanted, got in zip(pinned, code))


def types(parameters):
    return tuple((one["type"], one.get("indexed"), types(one.get("components", []))) for one in parameters)


def interface(artifact):
    return {(entry["type"], entry["name"], types(entry["inputs"]), types(entry.get("outputs", [])))
            for entry in artifact["abi"] if entry["type"] in ("function", "event")}


def live(name):
    """Today's artifact of a contract. Forge's folder may still hold those of removed sources."""
    return json.loads((CONTRACTS / DECLARED[name].name / f"{name}.json").read_text())


def imports(source):
    return re.findall(r'^import\b[^;]*"([^"]+)";', source.read_text(), re.M)


class Released(unittest.TestCase):
    def test_the_files_are_unchanged(self):
        self.assertLessEqual(set(RELEASES), set(SHA256))
        self.assertEqual({folder.name: hashlib.sha256(json.dumps(artifacts(folder.name)).encode()).hexdigest()
                          for folder in RELEASED.iterdir() if folder.is_dir()}, SHA256)

    def test_the_pinned_init_code_is_unchanged(self):
        self.assertEqual(hashlib.sha256(b"".join(file.read_bytes() for file in PINNED)).hexdigest(), PINNED_SHA256)

    def test_they_have_the_code_of_the_stored_l1(self):
        pinned = {}
        for release, file, least in (("0.4", "volition", 26), ("0.5", "volition", 26), ("0.3", "volition", 26),
                                     ("0.2", "rollup", 15), ("0.1", "network/network", 5)):
            pinned |= artifacts(release)  # none for 0.5, which changed no contract
            with self.subTest(release), tarfile.open(FIXTURES / f"release-{release}/{file}.tar.xz") as archive:
                (state,) = (name for name in archive.getnames() if name.endswith("l1/state.json"))
                accounts = json.load(archive.extractfile(state))["accounts"]
                # Without the verifier's data, which begins with STOP, and without clones and anvil's small contracts.
                codes = {at: one["code"] for at, one in accounts.items() if re.match(r"0x(?!00)\w{200}", one["code"])}
                self.assertGreaterEqual(len(codes), least)
                self.assertEqual([at for at, code in codes.items()
                                  if not any(is_instance(code, one) for one in pinned.values())], [])


class Sources(unittest.TestCase):
    def test_no_name_has_a_release_number(self):
        names = {*DECLARED, *(source.stem for source in SOURCES.rglob("*.sol"))}
        self.assertIn("Council", names)
        self.assertEqual([name for name in names if re.search(r"\d", re.sub("L2|Poseidon2", "", name))], [])
        self.assertEqual(names & {*SUCCESSORS, *WITHOUT_SUCCESSOR}, set())

    def test_they_import_only_each_other_and_the_library(self):
        own = set(SOURCES.rglob("*.sol"))
        paths = [(source, path) for source in own for path in imports(source) if not path.startswith("@openzeppelin/")]
        self.assertGreater(len(paths), len(own))
        self.assertEqual([pair for pair in paths if (pair[0].parent / pair[1]).resolve() not in own], [])

    def test_what_is_found_by_its_init_code_imports_no_live_source(self):
        for source in (ROOT / "chain/twin/Twins.sol", DECLARED["ChainProxy"]):
            self.assertEqual({path.split("/")[0] for path in imports(source)}, {"@openzeppelin"}, source)
        folder = list((SOURCES / "pinned").glob("*.sol"))
        paths = {path for source in folder for path in imports(source) if not path.startswith("@openzeppelin/")}
        self.assertTrue(paths and paths <= {f"./{source.name}" for source in folder}, paths)

    def test_the_audit_page_has_the_lines_of_each_part(self):
        listed = [name for names in (audit_scope.SCOPE | audit_scope.OUTSIDE).values() for name in names]
        self.assertCountEqual((SOURCES / f"{name}.sol" for name in listed), SOURCES.rglob("*.sol"))
        rows = re.findall(r"^\| (\w+) \| .* \| ([\d,]+) \|$", (ROOT / "docs/internals/audit.md").read_text(), re.M)
        self.assertEqual({part: int(lines.replace(",", "")) for part, lines in rows}, audit_scope.lines_by_part())

    def test_the_audits_scope_has_at_most_4500_lines(self):
        self.assertLessEqual(sum(audit_scope.lines_by_part().values()), 4500)

    def test_only_code_is_counted(self):
        source = ('// a\n/* b\nc */\n\ninterface I {\n    function f() external;\n}\ninterface J is I {}\n'
                  'contract C { // d\n    string s = "/*";\n    string t = "*/";\n}\n')
        self.assertEqual(audit_scope.code_lines(source), 4)


@unittest.skipUnless(FORGE, NO_FOUNDRY)
class Compiled(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        build_contracts(sys.argv[1])

    def test_no_function_or_event_is_gone(self):
        released = [(release, *item) for release in SHA256 for item in artifacts(release).items()]
        stored = json.loads(lzma.decompress((FIXTURES / "release-0.2/abi.json.xz").read_bytes()))
        self.assertIn("Chain.sol/Chain.json", stored)
        for release, path, old in released + [("0.2", *item) for item in stored.items()]:
            name = pathlib.Path(path).stem
            if interface(old) and name not in WITHOUT_SUCCESSOR:
                with self.subTest(path, release=release):
                    name = SUCCESSORS.get(name, name)
                    new = live(name) if name in DECLARED else json.loads((CONTRACTS / path).read_text())
                    self.assertTrue(name in DECLARED or name in LIBRARY, "name its successor")
                    gone = interface(old) - interface(new)
                    self.assertEqual({entry for entry in gone if entry[1] not in DROPPED.get(name, ())}, set())

    def test_what_a_constructor_creates_has_its_own_artifacts_code(self):
        """It is compiled with its creator's optimizer runs, and `tandem l1 verify` compares it with that artifact."""
        for creator, created in (("Registry", "EvidenceVerifier"), ("Registry", "Penalties"), ("Rewards", "Refunds"),
                                 ("Rewards", "Pools"), ("Rewards", "Pool")):
            self.assertTrue(live(created)["bytecode"]["object"][2:] in live(creator)["bytecode"]["object"], created)

    def test_the_pinned_init_code_is_that_of_the_sources(self):
        self.assertEqual([(file.stem, file.read_text() == live(file.stem)["bytecode"]["object"] + "\n")
                          for file in PINNED], [("Advance", True), ("Lockbox", True)])

    def test_the_hash_verifier_and_what_no_upgrade_replaces_have_the_code_of_release_0_3(self):
        pinned = {pathlib.Path(path).stem: artifact for path, artifact in artifacts("0.3").items()}
        for name in UNCHANGED:
            self.assertTrue(live(name)["bytecode"]["object"] == pinned[name]["bytecode"]["object"], name)


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
