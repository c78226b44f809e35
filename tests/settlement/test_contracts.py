#!/usr/bin/env python3
"""The L1 contracts: forge's tests on proofs made now, then whole proofs on a chain of anvil's.

    test_contracts.py [--update] L1_VECTORS

`make contracts` runs it.  What each transaction costs must be what tests/settlement/gas.txt says;
--update writes it."""
import functools
import json
import pathlib
import subprocess
import sys
import unittest

from tests.lib.anvil import NO_FOUNDRY, artifact, compile_contract
from tests.lib.counted import run_counted, skip_unless
from tests.lib.paths import ANVIL, CONTRACTS as CONTRACTS_FOLDER, FORGE, FORGE_OUT, ROOT, scratch
from tests.lib.wraps import Wrap, forge, hash_of
from tests.settlement import transcripts
from tests.settlement.chain import CHECKS, QUICK, Chain, Verifier, numbers
from tools.lib.process import run
from tools.lib.rpc import Refused

VECTORS = pathlib.Path(sys.argv.pop()).resolve()
WRAP_VECTORS = VECTORS.parents[1] / "prover/wrap/wrap_vectors"
TRANSCRIPTS = VECTORS.parents[1] / "prover/checked/checked_transcripts"
CEREMONY = ROOT.parent / "shared/vectors/kzg_powers_2p14.bin"
UPDATE = "--update" in sys.argv[1:]
GAS = ROOT / "tests/settlement/gas.txt"
L1 = ROOT / "tests/settlement/l1"
REPLACEABLE = ["Chain", "ChainExtension", "CommitLib", "ProofLib", "EraLib", "Bridge", "Council", "Scheduler",
               "Registry", "EvidenceVerifier", "Penalties", "Rewards", "Refunds", "Pools", "Pool",
               "ChainFactory", "TeeFactor"]
CONTRACTS = [*REPLACEABLE, "VerifierHub", "MessageHub", "Timelock", "L2Code", "Advance", "Lockbox"]
# The suites in tests/settlement/bridge that report gas, and how the names of those tests end.
BRIDGE_GAS = {"Bridge": "the_bridge", "Transfers": "many_chains", "Advance": "orders", "Lockbox": "mirrors"}
STAKE_GAS = {"Pool.t.sol:PoolGasTest": "a_pool", "Refunds.t.sol:RefundsTest": "refunds"}
CREATED_TOGETHER = [("Chain", "ChainExtension"), ("Registry", "EvidenceVerifier", "Penalties"),
                    ("Rewards", "Refunds", "Pools", "Pool")]
RELEASE = L1 / "release-0.1"
# By release: what a commit, proof, deposit or claim may cost, as a multiple of its figure in released_gas.json.
GAS_GROWTH_MAX = {"0.2": 1.1, "0.3": 1.06}
CODE_BYTES_MAX = 24576  # EIP-170
# That one transaction creates. At EIP-8037's 1,530 gas a byte, more would exceed the 50 M that geth estimates.
CREATED_BYTES_MAX = 31_000
PROOFS = ["fibonacci", "walk", "circuit"]


def code_bytes(source, name):
    return (len(artifact(source, name)["deployedBytecode"]["object"]) - 2) // 2


def functions(contract):
    """By signature: whether it writes or takes ether, and the types that it returns."""
    def types(items):
        return "(" + ",".join(item["type"].replace("tuple", types(item.get("components", []))) for item in items) + ")"

    return {item["name"] + types(item["inputs"]): (item["stateMutability"], types(item["outputs"]))
            for item in artifact(contract)["abi"] if item["type"] == "function"}


def layout(contract):
    """Where a contract keeps what: a new one behind the same proxy must find it there."""
    storage = artifact(contract, contract, FORGE_OUT)["storageLayout"]

    def rows(variables, slot=0, prefix=""):
        for v in variables:
            kind = storage["types"][v["type"]]
            place = slot + int(v["slot"])
            yield f"{place:>4} {v['offset']:>3}  {prefix}{v['label']}: {kind['label']}"
            yield from rows(kind.get("members", []), place, f"{prefix}{v['label']}.")

    (state,) = storage["storage"]  # one struct, which the libraries share
    return "\n".join([*rows(storage["types"][state["type"]]["members"], int(state["slot"])), ""])


def places(text):
    """Slot, offset, name and type of each row of a layout, whichever contract declares its struct."""
    return [row.replace(" _", " ").replace("struct Chain.", "struct ").split() for row in text.splitlines()]


class Proof:
    def __init__(self, folder, name):
        read = lambda kind: (folder / f"{name}.{kind}").read_bytes()  # noqa: E731
        self.name, self.key = name, read("key")
        self.set, ends = numbers(read("set"), 4), numbers(read("cut"), 4)
        self.header, *self.parts = (read("proof")[a:b] for a, b in zip([0, *ends], ends))


class Contracts(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        readable = ROOT / "build/forge"  # foundry.toml: what tests may read
        readable.mkdir(parents=True, exist_ok=True)
        cls.folder = cls.enterClassContext(scratch(dir=readable))
        run(VECTORS, cls.folder, *QUICK, *PROOFS, timeout=None)
        run(VECTORS.with_name("l1_routines"), cls.folder, 1, 1)
        cls.tests = run(FORGE, "test", "--json", "-vv", env={"L1_VECTORS": cls.folder}, cwd=ROOT, code=None, timeout=None)

    def suites(self):
        try:
            return json.loads(self.tests.stdout)
        except ValueError:
            self.fail(self.tests.stdout + self.tests.stderr)

    def compare(self, text, file):
        if UPDATE:
            file.write_text(text)
        self.assertEqual(text, file.read_text(), "`make contracts UPDATE=--update` takes the new ones over")

    def test_forge(self):
        suites = self.suites()
        self.assertGreaterEqual(sum(len(suite["test_results"]) for suite in suites.values()), 200)
        for suite in suites.values():
            for name, result in suite["test_results"].items():
                with self.subTest(name):
                    self.assertEqual(result["status"], "Success", result["reason"])

    def test_format(self):
        self.assertEqual((done := run(FORGE, "fmt", "--check", cwd=ROOT, code=None)).returncode, 0, done.stdout)

    def test_a_file_that_is_not_imported_changes_nothing(self):
        """The optimizer's choices depend on the ids of the syntax tree, which a storage layout shows."""
        def compiled(*others):
            sources = {name: {"content": "contract C { uint256 public x; }"} for name in ("b.sol", *others)}
            wanted = {"outputSelection": {"*": {"*": ["storageLayout"]}}}
            done = subprocess.run([ROOT / "tools/solc.mjs", "--standard-json"], text=True, capture_output=True,
                                  input=json.dumps({"language": "Solidity", "sources": sources, "settings": wanted}))
            return json.loads(done.stdout)["contracts"]["b.sol"]

        self.assertEqual(compiled("a.sol"), compiled())

    def test_formats(self):
        done = run(VECTORS.with_name("l1_formats"), L1 / "formats.json", code=None)
        self.assertEqual(done.returncode, 0, done.stderr)

    def test_gas_of_a_chain(self):
        logs = []
        for suite in ("Gas", "DataGas"):
            results = self.suites()[f"tests/settlement/l1/{suite}.t.sol:{suite}Test"]["test_results"]
            logs += [line.rsplit(": ", 1) for name in sorted(results) for line in results[name]["decoded_logs"]]
        for suite, topic in BRIDGE_GAS.items():
            results = self.suites()[f"tests/settlement/bridge/{suite}.t.sol:{suite}Test"]["test_results"]
            logs += [line.rsplit(": ", 1) for line in results[f"test_gas_of_{topic}()"]["decoded_logs"]]
        for suite, topic in STAKE_GAS.items():
            results = self.suites()[f"tests/settlement/stake/{suite}"]["test_results"]
            logs += [line.rsplit(": ", 1) for line in results[f"test_gas_of_{topic}()"]["decoded_logs"]]
        rows = [("transaction", "gas"), *logs, ("", ""), ("contract", "bytes"), *((c, code_bytes(c, c)) for c in CONTRACTS)]
        self.compare("\n".join([*(f"{what:<17} {figure:>9}".rstrip() for what, figure in rows), ""]), L1 / "gas.txt")
        now = {what.strip(): int(figure) for what, figure in logs}
        for release, figures in json.loads((L1 / "released_gas.json").read_text()).items():
            for what, before in figures.items():
                self.assertLessEqual(now[what], GAS_GROWTH_MAX[release] * before, f"{what}, over release {release}")

    def test_the_pinned_twins_are_their_source(self):
        pinned = (ROOT / "chain/twin/twin_code.h").read_text().split("static")[1:]
        self.assertEqual(["0x" + "".join(code.split('"')[1::2]) for code in pinned],
                         [compile_contract("chain/twin/Twins.sol", f"OffChain{name}") for name in ("Token", "Ether")])

    def test_layout(self):
        self.compare(layout("Chain"), L1 / "layout.txt")
        self.assertEqual(layout("ChainExtension"), layout("Chain"))

    def test_the_storage_of_release_0_1_stays(self):
        old, new = places((RELEASE / "layout.txt").read_text()), places(layout("Chain"))
        self.assertEqual(new[:len(old)], old)
        self.assertEqual(new[len(old)][:2], ["18", "0"])

    def test_chain_and_its_extension_share_the_interface_and_no_selector(self):
        self.assertEqual(functions("Chain") | functions("ChainExtension"), functions("IChain"))
        chain, extension = (set(artifact(name, name, FORGE_OUT)["methodIdentifiers"].values())
                            for name in ("Chain", "ChainExtension"))
        self.assertEqual(chain & extension, set())

    def test_replaceable_contracts_have_room_for_a_repair(self):
        for name in REPLACEABLE:
            self.assertLessEqual(code_bytes(name, name), CODE_BYTES_MAX - 2000, name)
        for names in CREATED_TOGETHER:
            self.assertLessEqual(sum(code_bytes(name, name) for name in names), CREATED_BYTES_MAX, names)

    def test_every_contract_fits_l1(self):
        """forge's tests deploy code of any size."""
        sources = [path.stem for path in (ROOT / "settlement/contracts").rglob("*.sol")]
        compiled = [(source, path.stem) for source in sources
                    for path in (CONTRACTS_FOLDER / f"{source}.sol").glob("*.json")]
        self.assertLessEqual({(name, name) for name in CONTRACTS}, set(compiled))
        for source, name in compiled:
            self.assertLessEqual(code_bytes(source, name), CODE_BYTES_MAX, name)

    def test_proofs_on_a_chain(self):
        proofs = [Proof(self.folder, name) for name in PROOFS]
        with Chain() as chain:
            checks = chain.checks()
            verifiers = [Verifier(chain, checks, proof.name, proof.key) for proof in proofs]
            for verifier, proof, other in zip(verifiers, proofs, proofs[1:] + proofs[:1]):
                with self.subTest(proof.name):
                    self.prove(chain, verifier, proof, other)
            wrap = forge(WRAP_VECTORS, range(18), *map(hash_of, range(3)))
            sent = chain.transact(bytes.fromhex(wrap.verify[2:]), chain.wrap_verifier(wrap.key, name="wrap"))
            self.assertEqual(chain.receipt(sent, "wrap")["status"], "0x1")
            self.assertLessEqual(chain.spent[-1][2], 550_000)
            self.compare_gas(chain.spent)

    def test_the_transcripts_have_their_order(self):
        proof, wrap = Proof(self.folder, "circuit"), forge(WRAP_VECTORS, range(18), *map(hash_of, range(3)))
        with Chain() as chain:
            chain("evm_setAutomine", True)
            verifier = Verifier(chain, chain.checks(), proof.name, proof.key)
            context = bytes.fromhex(chain.receipt(verifier.header(proof.header))["logs"][0]["data"][2:])
            shape = run(TRANSCRIPTS, "released", "F").json()["shape"]
            drawn = transcripts.header_challenges(chain, verifier, proof.header, shape)
            for name, kept in transcripts.context_challenges(context, shape["queries"]).items():
                self.assertEqual(kept, drawn[name], name)
            transcripts.check_wrap(chain, chain.wrap_verifier(wrap.key), wrap)

    def expect_agreement(self, contract, *words):
        """tests/prover/wrap has the same cases for the verifier in C."""
        cases = run(WRAP_VECTORS, *words).json()
        script = subprocess.run(["node", ROOT / "tests/settlement/wrap_verifier.mjs"], input=json.dumps(cases),
                                text=True, stdout=subprocess.PIPE, check=True)
        with Chain() as chain:
            chain("evm_setAutomine", True)
            verifier = functools.cache(lambda key: chain.wrap_verifier(key, contract))
            for case, by_script in zip(cases, json.loads(script.stdout), strict=True):
                wrap = Wrap(case)
                call = {"to": verifier(wrap.key), "data": wrap.verify}
                try:
                    on_l1 = chain("eth_call", call, "latest") == f"0x{1:064x}"
                except Refused:
                    on_l1 = False
                self.assertEqual((on_l1, by_script), (case["valid"],) * 2, case["name"])

    def test_three_verifiers_agree_on_wraps(self):
        self.expect_agreement("DevelopmentWrapVerifier")

    @unittest.skipUnless(CEREMONY.exists(), "the ceremony's small file is not here")
    def test_a_wrap_of_the_public_ceremony(self):
        self.expect_agreement("WrapVerifier", CEREMONY)

    def prove(self, chain, verifier, proof, other):
        def ends(sent, name=None):
            return int(chain.receipt(sent, name and f"{proof.name} {name}")["status"], 16)

        self.assertEqual(verifier.ask("parameters"), proof.set, "not the C verifier's")
        sent = verifier.header(proof.header)
        receipt = chain.receipt(sent, f"{proof.name} header")
        self.assertEqual(receipt["status"], "0x1")
        context = bytes.fromhex(receipt["logs"][0]["data"][2:])
        self.assertEqual(ends(verifier.header(other.header)), 0, "another machine's header")
        self.assertEqual(ends(verifier.finish(context)), 0, "finished early")
        # The last part first, and twice; in one block, as they come.
        order = [*reversed(range(len(proof.parts))), len(proof.parts) - 1]
        sent = {i: verifier.part(context, i, proof.parts[i]) for i in order[:-1]}
        again = verifier.part(context, order[-1], proof.parts[-1])
        wrong = verifier.part(context, 0, other.parts[0])
        self.assertEqual([ends(sent[i], f"part {i}") for i in sorted(sent)], [1] * len(sent))
        self.assertEqual((ends(again), ends(wrong)), (1, 0), "a part again; a part of another proof")
        self.assertFalse(verifier.proven(context))
        self.assertEqual(ends(verifier.finish(context), "finish"), 1)
        self.assertTrue(verifier.proven(context))

    def compare_gas(self, spent):
        rows = [f"{name:<20} {data:>7} {gas:>9} {floor:>9} {code:>9}" for name, data, gas, floor, code in spent]
        sizes = [f"{name:<20} {code_bytes(source, name):>7}"
                 for source, name in [*CHECKS, ("ProofVerifier", "FinalVerifier")]]
        text = "\n".join([f"{'transaction':<20} {'bytes':>7} {'gas':>9} {'floor':>9} {'running':>9}", *rows, "",
                          f"{'contract':<20} {'bytes':>7}", *sizes, ""])
        self.compare(text, GAS)


if __name__ == "__main__":
    skip_unless(ANVIL and FORGE, NO_FOUNDRY)
    sys.exit(run_counted(__name__))
