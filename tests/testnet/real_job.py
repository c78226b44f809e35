#!/usr/bin/env python3
"""`make real-job`: the workloads of tests/e2e/dapps on the local network, every block proven and finalized on L1.
Run again with the same folder, it goes on where it was.  With --no-proof (`make workloads`) it ends after the
workloads, and compares each one's gas with what the same signed transaction uses on anvil."""
import argparse
import json
import pathlib
import sys
from typing import Any

from tests.lib.network import Network
from tests.lib.paths import ROOT, WALLETS
from tests.lib.process import run
from tests.testnet.journal import Journal

REQUIRED = 52
PRICED_BY_UNITS = ("KZG", "BLS")  # their native units cost more than their gas on Ethereum


def run_workloads(network: Network) -> list[Any]:
    path = network.dir / "workloads.json"
    path.unlink(missing_ok=True)
    run("node", WALLETS / "dapps/dapps.mjs", network.l2, "--json", path, code=None, timeout=None, stdout=None,
        stderr=None)
    results: list[Any] = json.loads(path.read_text())
    failed = [result["name"] for result in results[:REQUIRED] if not result["ok"]]
    if failed or len(results) < REQUIRED:
        sys.exit(f"workloads that must run have failed: {', '.join(failed)}")
    return results


def compare_with_anvil(network: Network, results: list[Any]) -> None:
    there = run("node", WALLETS / "dapps/replay.mjs", network.l2, ROOT / "node_modules", timeout=None).json()
    sent = [result for result in results if result["ok"] and "hash" in result]
    others = [result for result in sent if there[result["hash"]] != result["gas"]]
    for result in others:
        print(f"{result['name']}: {result['gas']} gas, on anvil {there[result['hash']]}")
    print(f"{len(sent) - len(others)} of {len(sent)} workloads that end in a transaction use anvil's gas")
    if not all(result["name"].startswith(PRICED_BY_UNITS) for result in others):
        sys.exit(1)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("tandem", type=pathlib.Path)
    parser.add_argument("folder", type=pathlib.Path)
    parser.add_argument("--no-proof", action="store_true")
    options = parser.parse_args()
    network = Network(options.tandem, options.folder)
    if options.no_proof:
        with network:
            network.supervise("--l1", "anvil", "--fresh", "--prover", "off")
            compare_with_anvil(network, run_workloads(network))
        return
    journal = Journal(network)
    with network:
        network.supervise("--l1", "anvil")
        if "height" not in journal.facts:
            results = run_workloads(network)
            journal.note(height=network.height(), ran=sum(result["ok"] for result in results), of=len(results))
        figures = journal.prove(journal.facts["height"])
    print(f"{journal.facts['ran']} of {journal.facts['of']} workloads finalized on L1: {figures}")


if __name__ == "__main__":
    main()
