#!/usr/bin/env python3
"""`make real-job`: the workloads of tests/e2e/dapps and tests/e2e/protocols on the local network, every block proven
and finalized on L1.  Run again with the same folder, it goes on where it was.  With --no-proof (`make workloads`) it
ends after the workloads, and compares each transaction's gas with what it uses on anvil."""
import json
import sys
from typing import Any

from tests.lib.anvil import build_contracts
from tests.lib.journal import Journal
from tests.lib.network import PATIENCE_S, Network
from tests.lib.paths import ROOT, WALLETS
from tests.lib.walk import arguments
from tools.lib.process import run
from tools.lib.waiting import wait_for

REQUIRED = {"dapps": 52, "protocols": 19}  # the first workloads of each suite
PRICED_BY_UNITS = ("KZG", "BLS")  # their native units cost more than their gas on Ethereum


def start(network: Network, protocol: int, *options: str) -> None:
    build_contracts(network.tandem)  # not while blocks are made, which would all have to be proven
    network.supervise("--protocol", protocol, *options)
    wait_for(f"version {protocol}", lambda: network.protocol() == protocol, 2 * PATIENCE_S)


def run_workloads(network: Network, suites: list[str]) -> list[Any]:
    results = []
    for suite in suites:
        path = network.dir / f"{suite}.json"
        path.unlink(missing_ok=True)
        run("node", WALLETS / suite / f"{suite}.mjs", network.l2, "--json", path, "--timeout", PATIENCE_S, code=None,
            timeout=None, stdout=None, stderr=None)
        cases = json.loads(path.read_text())
        failed = [case["name"] for case in cases[:REQUIRED[suite]] if not case["ok"]]
        if failed or len(cases) < REQUIRED[suite]:
            sys.exit(f"workloads that must run have failed: {', '.join(failed)}")
        results += cases
    return results


def compare_with_anvil(network: Network, results: list[Any]) -> None:
    there = run("node", WALLETS / "dapps/replay.mjs", network.l2, ROOT / "node_modules", timeout=None).json()
    sent = [(result["name"], gas, there[tx]) for result in results if result["ok"]
            for tx, gas in result["transactions"].items()]
    others = [f"{name}: {ours} gas, on anvil {theirs}" for name, ours, theirs in sent if ours != theirs]
    print(*others, f"{len(sent) - len(others)} of {len(sent)} transactions use anvil's gas", sep="\n")
    if not all(line.startswith(PRICED_BY_UNITS) for line in others):
        sys.exit(1)


def main() -> None:
    options = arguments(__doc__, "tandem", "folder", protocol={"type": int, "choices": (2, 3, 4), "default": 4},
                        only={"choices": REQUIRED, "help": "run one suite"})
    suites = [options.only] if options.only else list(REQUIRED)
    network = Network(options.tandem, options.folder, l1=options.l1)
    if options.no_proof:
        with network:
            start(network, options.protocol, "--fresh", "--prover", "off")
            compare_with_anvil(network, run_workloads(network, suites))
        return
    journal = Journal(network)
    with network:
        start(network, options.protocol)
        if "height" not in journal.facts:
            results = run_workloads(network, suites)
            journal.note(height=network.height(), ran=sum(result["ok"] for result in results), of=len(results))
        figures = journal.finish(journal.facts["height"])
    print(f"{journal.facts['ran']} of {journal.facts['of']} workloads finalized on L1: {figures}")


if __name__ == "__main__":
    main()
