#!/usr/bin/env python3
"""Deletes each revert of the hash verifier and the pairing verifier in turn, and expects a test of forge's to fail.

    test_reverts.py [N] L1_ROUTINES      with N, only every Nth revert

In a switched copy of the contracts, each revert has a switch that deletes it. The copy and the results stay in the
build folder, so that an interrupted run goes on where it was."""
import hashlib
import json
import pathlib
import re
import sys
import unittest
from typing import NamedTuple

from tests.lib.anvil import NO_FOUNDRY
from tests.lib.counted import run_counted, skip_unless
from tests.lib.paths import FORGE, ROOT
from tests.settlement.chain import QUICK
from tests.settlement.switched import Copy
from tools.lib.process import run

ROUTINES = pathlib.Path(sys.argv.pop()).resolve()
ONE_IN = int(sys.argv[1]) if sys.argv[1:] else 1
COPY = ROUTINES.parent / "reverts"
VECTORS, RESULTS = COPY / "build/vectors", COPY / "results.json"
VERIFIERS = sorted((ROOT / "settlement/contracts").glob("*.sol"))

# Each revert without which all tests pass, and why no test can need it.
SURVIVORS = {
    "Plonk.sol: if (power == 1) revert BadWrap();":
        "z is a hash of 253 bits, and a domain has at most 2^32 points, so nobody finds a transcript that reaches it.",
}

TESTS = ["ProofVerifier.t.sol", "Quintic.t.sol", "Refusals.t.sol", "Routines.t.sol", "l1/Wrap.t.sol"]
# Their contracts in the order of cost. The first group with a failure ends the search.
GROUPS = [("RefusalsTest|WrapTest|QuinticTest|ProofVerifierTest", "--no-match-test", "test_changed"),
          ("RoutinesTest",),
          ("ProofVerifierTest", "--match-test", "test_changed")]

# Comments and strings come first, so that words in them are passed over.
TOKENS = re.compile(r'//[^\n]*|/\*.*?\*/|"[^"\n]*"|\b(?P<stop>revert|require|assert|invalid)\b', re.DOTALL)


class Revert(NamedTuple):
    name: str
    number: str  # 64 hexadecimal digits


def end_of_call(text, start):
    """The place behind the first parenthesis from `start` on, and all that it encloses."""
    depth = 0
    for match in re.compile("[()]").finditer(text, start):
        depth += 1 if match[0] == "(" else -1
        if depth == 0:
            return match.end()
    raise ValueError("a parenthesis is not closed")


def switched(call, is_assembly, number):
    if is_assembly:
        return f"if lt(calldatasize(), 0x{number}) {{ {call} }}"
    return f"{{ if (msg.data.length < 0x{number}) {call}; }}"


def with_switches(file, text):
    """The source with a switch before each revert, and these reverts. One is named by its file and line of text."""
    reverts, pieces, done = [], [], 0
    for token in filter(lambda token: token["stop"], TOKENS.finditer(text)):
        start, end = token.start(), end_of_call(text, token.start())
        line = text[text.rfind("\n", 0, start) + 1:text.index("\n", end)].strip()
        number = hashlib.sha256(f"{file} {len(reverts)}".encode()).hexdigest()
        earlier = sum(revert.name.startswith(f"{file}: {line}") for revert in reverts)
        reverts.append(Revert(f"{file}: {line}" + (f" ({earlier + 1})" if earlier else ""), number))
        is_assembly = text[end] != ";"
        pieces += [text[done:start], switched(text[start:end], is_assembly, number)]
        done = end if is_assembly else end + 1
    return "".join([*pieces, text[done:]]), reverts


def make_copy():
    """Returns the copy and its reverts."""
    copy = Copy(COPY, [ROOT / "tests/settlement" / name for name in TESTS])
    reverts = []
    for path in VERIFIERS:
        text, found = with_switches(path.name, path.read_text())
        (COPY / path.relative_to(ROOT)).write_text(text)
        reverts += found
    VECTORS.mkdir(parents=True, exist_ok=True)
    run(ROUTINES.with_name("l1_vectors"), VECTORS, *QUICK)
    run(ROUTINES, VECTORS, 1, 1)
    return copy, reverts


def digest_of_inputs():
    paths = [pathlib.Path(__file__), COPY / "foundry.toml", *sorted(COPY.rglob("*.sol")), *sorted(VECTORS.iterdir())]
    return hashlib.sha256(b"".join(hashlib.sha256(p.read_bytes()).digest() for p in paths if p.is_file())).hexdigest()


def failing_tests(copy):
    """Those of the first group that has any."""
    for group in GROUPS:
        if failed := copy.failing("--match-contract", *group, env={"L1_VECTORS": VECTORS}):
            return failed
    return []


class Reverts(unittest.TestCase):
    maxDiff = None

    def test_every_way_to_revert_gets_a_switch(self):
        text = 'if (a) revert E(f(1));\nrequire(b, "revert"); // revert\nassembly { revert(0, add(1, 2)) }\n'
        changed, reverts = with_switches("A.sol", text)
        calls = [("revert E(f(1))", False), ('require(b, "revert")', False), ("revert(0, add(1, 2))", True)]
        parts = [switched(*call, revert.number) for call, revert in zip(calls, reverts, strict=True)]
        self.assertEqual(changed, "if (a) {}\n{} // revert\nassembly {{ {} }}\n".format(*parts))

    def test_only_the_listed_reverts_can_be_deleted(self):
        copy, everything = make_copy()
        reverts = everything[::ONE_IN]
        left_out = {revert.name for revert in everything if revert not in reverts}
        copy.build()
        digest = digest_of_inputs()
        results = json.loads(RESULTS.read_text()).get(digest, {}) if RESULTS.exists() else {}
        if not results:
            self.assertEqual(failing_tests(copy), [], "tests fail although no revert is deleted")
        for revert in reverts:
            if revert.name not in results:
                with copy.turned(revert.number):
                    results[revert.name] = failing_tests(copy)
                RESULTS.with_suffix(".new").write_text(json.dumps({digest: results}))
                RESULTS.with_suffix(".new").replace(RESULTS)
            print(revert.name, "\n    without it, these fail:", ", ".join(results[revert.name]) or "none", flush=True)
        self.assertEqual([revert.name for revert in reverts if not results[revert.name]],
                         [name for name in SURVIVORS if name not in left_out])


if __name__ == "__main__":
    skip_unless(FORGE, NO_FOUNDRY)
    sys.exit(run_counted(__name__))
