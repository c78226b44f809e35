#!/usr/bin/env python3
"""Slither on the live contracts: each finding of medium or high impact needs a reason in reasons.toml, and each reason
a finding. Comments in the sources cannot hide one. `make contracts-slither` runs it.

Slither does not follow calls through OpenZeppelin's LowLevelCall and Address, which most payouts use.
tests/settlement/bridge/Reentry.t.sol re-enters those."""
import collections
import json
import pathlib
import sys
import tomllib
import unittest

from tests.lib.counted import run_counted
from tests.lib.paths import ROOT, scratch
from tests.settlement.analysis import CONTRACTS, Fault, install, read_sources, solc
from tools.lib.process import run

HERE = pathlib.Path(__file__).resolve().parent
# With all that they import. The proof verifiers need a review of their own.
LIVE = ["bridge/Bridge", "bridge/L2Bridge", "chain/Chain", "chain/ChainFactory", "chain/Council", "chain/MessageHub",
        "chain/Registry", "chain/Rewards", "chain/Scheduler", "chain/TeeFactor", "chain/Timelock", "chain/VerifierHub",
        "pinned/Advance", "pinned/Lockbox"]
FAULTS = [
    Fault("a reentrant plain call", "chain/Rewards.sol",
          "owed[account] = 0;", '(bool paid,) = to.call{value: amount}(""); require(paid); owed[account] = 0;',
          "reentrancy-eth Rewards._pay"),
    Fault("an ignored transfer result", "bridge/Bridge.sol",
          "IERC20(token).safeTransferFrom(", "IERC20(token).transferFrom(",
          "unchecked-transfer Bridge._take"),
    Fault("an open plain delegatecall", "chain/Rewards.sol",
          "_pay(account, account);", '(bool done,) = account.delegatecall(""); require(done);',
          "controlled-delegatecall Rewards.claimFor"),
]


def place_of(element):
    """`Contract.function` of a function, or of a statement or local variable in it; else `Contract.variable`."""
    parent = element["type_specific_fields"].get("parent")
    if not parent:
        return element["name"]
    return place_of(parent) if parent["type"] == "function" else f"{parent['name']}.{element['name']}"


def analyse(sources):
    """The descriptions of the findings, by "detector place".

    Slither needs one numbering of all syntax trees, but tools/solc.mjs compiles each file of a build alone. So this
    asks for the trees only, and passes them as the build information of a scratch project."""
    request, output = solc(sources, {"*": {"": ["ast"]}})
    version = json.loads((ROOT / "package.json").read_text())["devDependencies"]["solc"]
    files = {"foundry.toml": (ROOT / "foundry.toml").read_text(),
             "trees/all.json": json.dumps({"solcVersion": version, "input": request, "output": output})}
    with scratch() as project:
        for path, text in (sources | files).items():
            (project / path).parent.mkdir(parents=True, exist_ok=True)
            (project / path).write_text(text)
        report = run("slither", ".", "--ignore-compile", "--foundry-build-info-directory", "trees", "--json", "-",
                     "--exclude-optimization", "--exclude-informational", "--exclude-low",
                     "--show-ignored-findings", "--fail-none", cwd=project, env={"PATH": PATH}).json()
    assert report["success"], report["error"]
    findings = collections.defaultdict(list)
    for finding in report["results"].get("detectors", []):
        subject = finding["elements"][0]
        # Not --filter-paths, which drops each finding that so much as touches OpenZeppelin's code.
        if not subject["source_mapping"]["filename_relative"].startswith("node_modules/"):
            findings[f"{finding['check']} {place_of(subject)}"].append(finding["description"])
    return dict(findings)


def read_reasons():
    """The reasons, one for each finding, by "detector place"."""
    tables = tomllib.loads((HERE / "reasons.toml").read_text())
    return {f"{detector} {place}": [reasons] if isinstance(reasons, str) else reasons
            for detector, places in tables.items() for place, reasons in places.items()}


class Slither(unittest.TestCase):
    def test_findings_and_reasons_match(self):
        findings, reasons = analyse(read_sources(f"{CONTRACTS}/{name}.sol" for name in LIVE)), read_reasons()
        for key in sorted(findings | reasons):
            with self.subTest(key):
                found, given = findings.get(key, []), [reason for reason in reasons.get(key, []) if reason.strip()]
                advice = "add a reason, or mend the contract" if len(found) > len(given) else "remove the old reason"
                self.assertEqual(len(found), len(given), f"in reasons.toml, {advice}\n{''.join(found)}")

    def test_planted_faults_are_found(self):
        sources = read_sources(f"{CONTRACTS}/{fault.path}" for fault in FAULTS)
        for fault in FAULTS:
            sources = fault.plant(sources)
        unexplained = analyse(sources).keys() - read_reasons().keys()
        for fault in FAULTS:
            self.assertIn(fault.exposed_by, unexplained, fault.name)


if __name__ == "__main__":
    PATH = install("slither", HERE / "requirements.txt")
    sys.exit(run_counted(__name__))
