#!/usr/bin/env python3
"""Properties 16 to 26, proven with halmos on the artifacts that are deployed. `make contracts-symbolic` runs it.

A check passes if no path violates it, no solver call times out, no loop reaches its bound, and a second run finds an
input that reaches its end. A later run leaves out what has passed with the same bytecode and checks."""
import argparse
import hashlib
import itertools
import json
import pathlib
import re
import subprocess
import sys

from tests.lib.paths import FORGE, FORGE_OUT, ROOT
from tests.settlement.analysis import CONTRACTS, Fault, install, read_sources, solc
from tools.lib.process import run
from tools.lib.waiting import scaled

HERE = pathlib.Path(__file__).resolve().parent
OUT = ROOT / "build/symbolic"
AUDIT = ROOT / "docs/internals/audit.md"
PROXY = "TransparentUpgradeableProxy"
SOURCES = {
    "Bridge": f"{CONTRACTS}/bridge/Bridge.sol",
    "L2Bridge": f"{CONTRACTS}/bridge/L2Bridge.sol",
    "L2BridgeProxy": f"{CONTRACTS}/bridge/L2Bridge.sol",
    **{name: f"{CONTRACTS}/chain/{name}.sol" for name in ("Chain", "EraLib", "ProofLib", "Registry", "Rewards")},
    **{name: f"{CONTRACTS}/pinned/{name}.sol" for name in ("Advance", "Escrow", "Lockbox")},
    PROXY: f"node_modules/@openzeppelin/contracts/proxy/transparent/{PROXY}.sol",
}
# The contracts that each suite creates. Suite NAME is the contract NAMEChecks in NAME.t.sol.
SUITES = {
    "Bridge": ["Bridge", PROXY],
    "L2Bridge": ["L2Bridge", "L2BridgeProxy"],
    "Inbox": ["Chain", PROXY],
    "Round": ["Chain", "EraLib", PROXY],
    "FindProof": ["Chain", "ProofLib", PROXY],
    "Rewards": ["Rewards"],
    "Registry": ["Registry"],
    "Advance": ["Advance", "Escrow"],
    "Lockbox": ["Lockbox"],
}
# An induction needs a check of each function that writes. These have none, for the reason given.
UNCHECKED = {
    "Advance": {},
    "Bridge": {},
    "L2Bridge": {"upgrade": "it replaces the code"},
    "Lockbox": {"export": "it runs only on L1, where nothing is locked"},
    "Rewards": {"takeOver": "it takes and sends no ether, and writes no amount that is owed"},
    "Registry": dict.fromkeys(
        ["admit", "appoint", "initialize", "initializeSuccessor", "seal", "setGatekeeper", "takeOver"],
        "it takes and sends no ether, and writes no key's amount"),
}
# By the property that they break.
FAULTS = {
    16: [Fault("a token's fee is not debited", "bridge/Bridge.sol",
               "if (fall > amount) _debit(chainId, token, fall - amount);", "", "Bridge.check_withdraw_token")],
    17: [Fault("a claim leaves its bit clear", "bridge/Bridge.sol", "_spent[key] |= bit;",
               "if (payment.token != ETHER) _spent[key] |= bit;", "Bridge.check_withdraw_ether")],
    18: [Fault("a delivery exceeds what is relayed", "bridge/L2Bridge.sol", " || t.amount > moved - used", "",
               "L2Bridge.check_deliver_ether")],
    19: [Fault("a request's change is kept", "chain/Inbox.sol", "_pay(msg.sender, msg.value - value - price.fee);", "",
               "Inbox.check_submit")],
    20: [Fault("a round is one too long", "chain/Capacity.sol", "s.weightBetween(from, middle) <= budget",
               "s.weightBetween(from, middle - 1) <= budget", "Round.check_escape")],
    21: [Fault("only the newest usable entry is asked", "chain/Verifiers.sol", "listed > version;)",
               "listed > version && !asked;)", "FindProof.check_prove_with_repeated_entries")],
    22: [Fault("a reward stays owed", "chain/Rewards.sol", "owed[account] = 0;", "", "Rewards.check_claim")],
    23: [Fault("a settled order is filled", "pinned/Advance.sol", " || record.settled", "", "Advance.check_fill")],
    24: [Fault("a delivery misreads the salt", "pinned/Advance.sol", "bytes32(message[60:])", "bytes32(message[60:91])",
               "Advance.check_fill_and_its_delivery")],
    25: [Fault("a recipient collects a second early", "pinned/Advance.sol", "block.timestamp <= order.fillBy",
               "block.timestamp < order.fillBy", "Advance.check_collect")],
    26: [Fault("a wrap ignores a token's fee", "pinned/Lockbox.sol", "arrived = holds - held;", "arrived = amount;",
               "Lockbox.check_wrap"),
         Fault("a wrap joins a shortfall", "pinned/Lockbox.sol", "held < SUPPLY &&", "held == 0 &&",
               "Lockbox.check_wrap"),
         Fault("a bridged token is wrapped", "pinned/Lockbox.sol",
               "if (token.codehash == bridgedCodehash) revert BridgedToken();", "", "Lockbox.check_wrap_bridged"),
         Fault("an unwrap takes another's mirror", "pinned/Lockbox.sol", "(mirror)).safeTransferFrom(msg.sender,",
               "(mirror)).safeTransferFrom(token,", "Lockbox.check_unwrap")],
}
# Where a suite's faults end up, if not in the contract of its name.
PLANTED_IN = {"Inbox": "Chain", "Round": "EraLib", "FindProof": "ProofLib"}
# Any panic in a check is a violation. By default, an overflow there would end the path without a report.
OPTIONS = ["--panic-error-codes", "*", "--loop", "16", "--solver", "yices", "--solver-threads", "1", "--early-exit",
           "--no-status"]
SUITE_S = 3600
OUTCOMES = {1: "a counterexample", 2: "a timeout", 3: "an unsupported operation", 4: "no path that succeeds"}


def read_artifact(folder, source, name):
    return json.loads((folder / pathlib.Path(source).name / f"{name}.json").read_text())


def linked(bytecode):
    """Creation code in which each library is at the address whose bytes are its name, since halmos cannot link."""
    code = bytecode["object"].removeprefix("0x")
    for libraries in bytecode["linkReferences"].values():
        for name, places in libraries.items():
            for start in (2 * place["start"] for place in places):
                code = code[:start] + name.encode().hex().ljust(40, "0") + code[start + 40:]
    return code


def storage_places(contract, layout):
    """For Checks.sol, by "Contract.variable.member": slot << 32 | first bit << 16 | bits."""
    def places(variables, prefix, base):
        for variable in variables:
            kind, slot = layout["types"][variable["type"]], base + int(variable["slot"])
            name = prefix if variable["label"] == "_state" else f"{prefix}.{variable['label']}"
            yield name, slot << 32 | 8 * variable["offset"] << 16 | 8 * int(kind["numberOfBytes"])
            yield from places(kind.get("members", []), name, slot)

    return dict(places(layout["storage"], contract, 0))


def error_of(result):
    """Why halmos's result is no proof, or None. It passes a check whose loop has reached the bound."""
    if not result:
        return "no result"
    if result["exitcode"] != 0:
        return OUTCOMES.get(result["exitcode"], "an error")
    return "a loop that reached its bound" if result["num_bounded_loops"] else None


def has_counterexample(result):
    """Whether halmos has found an input that holds with the real products and quotients, which it first abstracts."""
    return bool(result) and any(model["is_valid"] for model in result["models"] or [])


class Suite:
    """One contract of checks, with the code that it creates."""

    def __init__(self, name, environment, timeout_s):
        self.name, self.timeout_s = name, timeout_s
        self.artifacts = {contract: read_artifact(FORGE_OUT, SOURCES[contract], contract) for contract in SUITES[name]}
        self.code = {contract: linked(artifact["bytecode"]) for contract, artifact in self.artifacts.items()}
        self.places = {variable: place for contract, artifact in self.artifacts.items()
                       for variable, place in storage_places(contract, artifact["storageLayout"]).items()}
        self.environment = environment
        self.compiled = read_artifact(OUT / "out", f"{name}.t.sol", f"{name}Checks")
        self.checks = [item["name"] for item in self.compiled["abi"] if item.get("name", "").startswith("check_")]

    def record(self, check, fault=None):
        """The file that exists once the check has passed, or has exposed the fault. Its name covers all inputs."""
        annotations = re.findall("@custom:halmos.*", (HERE / f"{self.name}.t.sol").read_text())
        inputs = [self.code, self.places, self.compiled["bytecode"]["object"], annotations,
                  (HERE / "requirements.txt").read_text(), OPTIONS, check, repr(fault)]
        return OUT / "passed" / hashlib.sha256(json.dumps(inputs, sort_keys=True).encode()).hexdigest()

    def halmos(self, purpose, checks, code):
        """halmos's results by check. Its output goes to build/symbolic/SUITE-PURPOSE/log."""
        folder = OUT / f"{self.name}-{purpose}"
        folder.mkdir(exist_ok=True)
        for contract, text in code.items():
            (folder / f"{contract}.json").write_text(json.dumps({"bytecode": {"object": text}}))
        (report := folder / "report.json").unlink(missing_ok=True)
        if not checks:
            return {}
        settings = {"ARTIFACTS": folder.relative_to(ROOT), "WITNESS": purpose == "witness"}
        with (folder / "log").open("w") as log:
            # Unlike a kill, the signal of `timeout` lets halmos end its solver.
            run("timeout", "--foreground", scaled(SUITE_S), "python3", "-u", HERE / "launch.py", *OPTIONS,
                "--solver-timeout-assertion", f"{scaled(self.timeout_s):.0f}s", "--forge-build-out", OUT / "out",
                "--json-output", report, "--contract", f"{self.name}Checks",
                "--match-test", rf"^({'|'.join(checks)})\(",
                env=self.environment | self.places | settings, cwd=ROOT, stdout=log, stderr=subprocess.STDOUT,
                code=None, timeout=None)
        contracts = json.loads(report.read_text())["test_results"].values() if report.exists() else []
        return {result["name"].split("(")[0]: result for results in contracts for result in results}

    def prove(self, checks):
        """Yields each check, and why it has failed or None."""
        due = [check for check in checks if not self.record(check).exists()]
        proofs = self.halmos("proof", due, self.code)
        errors = {check: error for check in due if (error := error_of(proofs.get(check)))}
        witnesses = self.halmos("witness", [check for check in due if check not in errors], self.code)
        for check in checks:
            if check in errors:
                yield check, f"{errors[check]}; see {OUT}/{self.name}-proof/log"
            elif check in due and not has_counterexample(witnesses.get(check)):
                yield check, f"no input was found that reaches its end; see {OUT}/{self.name}-witness/log"
            else:
                self.record(check).touch()
                yield check, None

    def expose(self, fault):
        """Why the fault's check has not refuted the contracts with that fault, or None."""
        check = fault.exposed_by.split(".")[1]
        if not self.record(check, fault).exists():
            contract = PLANTED_IN.get(self.name, self.name)
            sources = fault.plant(read_sources([SOURCES[contract]]))
            _, output = solc(sources, {SOURCES[contract]: {"*": ["evm.bytecode"]}})
            code = linked(output["contracts"][SOURCES[contract]][contract]["evm"]["bytecode"])
            if not has_counterexample(self.halmos("planted", [check], self.code | {contract: code}).get(check)):
                return f"{check} has not exposed it; see {OUT}/{self.name}-planted/log"
        self.record(check, fault).touch()
        return None

    def uncovered(self):
        """Why the induction has a gap, or None."""
        writers = {item["name"] for item in self.artifacts[self.name]["abi"]
                   if item["type"] == "function" and item["stateMutability"] not in ("view", "pure")}
        wrong = (writers - {check.split("_")[1] for check in self.checks}) ^ UNCHECKED[self.name].keys()
        return f"each needs either a check or a reason in UNCHECKED: {sorted(wrong)}" if wrong else None


def results(suite, pattern):
    """Yields the name and the error, or None, of all that the pattern selects in this suite."""
    checks = [check for check in suite.checks if re.search(pattern, f"{suite.name}.{check}")]
    for check, error in suite.prove(checks):
        yield f"{suite.name}.{check}", error
    if checks and suite.name in UNCHECKED:
        yield f"{suite.name}: all functions that write", suite.uncovered()
    for fault in itertools.chain(*FAULTS.values()):
        name = f"planted: {fault.name}"
        if fault.exposed_by.startswith(f"{suite.name}.") and re.search(pattern, name):
            yield name, suite.expose(fault)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("pattern", nargs="?", default="", help="selects by name, such as Bridge.check_relay or planted")
    parser.add_argument("--timeout", type=int, default=300, metavar="SECONDS", help="of one call of the solver")
    options = parser.parse_args()
    environment = {"PATH": install("halmos", HERE / "requirements.txt"), "FOUNDRY_PROFILE": "symbolic",
                   "HALMOS_ALLOW_DOWNLOAD": 0}
    run(FORGE, "build", *sorted(set(SOURCES.values())), cwd=ROOT, timeout=None)
    # As halmos builds, so that it finds nothing left to do.
    run(FORGE, "build", "--ast", "--extra-output", "storageLayout", "metadata", env=environment, cwd=ROOT)
    (OUT / "passed").mkdir(exist_ok=True)
    assert SUITES.keys() == {path.name.split(".")[0] for path in HERE.glob("*.t.sol")}, "SUITES must name each file"
    stated = re.findall(r"^\| (\d+) ", AUDIT.read_text().partition("### Single calls")[2].split("###")[0], re.M)
    assert FAULTS.keys() == set(map(int, stated)), "each property needs a planted fault"
    errors = []
    for suite in SUITES:
        for name, error in results(Suite(suite, environment, options.timeout), options.pattern):
            print(f"FAILED {name}: {error}" if error else f"ok     {name}", flush=True)
            errors.append(error)
    failed = sum(map(bool, errors))
    print(f"{len(errors) - failed} passed, {failed} failed, 0 skipped")
    return 1 if failed or not errors else 0


if __name__ == "__main__":
    sys.exit(main())
