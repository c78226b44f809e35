"""Runs the benchmarks whose figures the manual quotes, and writes them into one file: `make figures`.

    python3 -m tests.bench.record BUILD OLD_TANDEM

All figures are from one commit and one idle machine, so it refuses a changed tree and a busy machine. What each
benchmark prints stays in BUILD/figures/COMMIT, from where an interrupted run resumes."""
import argparse
import json
import os
import pathlib
import re
import sys
import time
from typing import Any

from tests.bench import guest
from tests.lib.blocks import chain
from tests.lib.counted import say
from tests.lib.paths import ROOT
from tools.lib.process import run

DATA = ROOT / "docs/reference/figures.json"
BUSY_CORES_MAX = 0.1
# For each benchmark, patterns of what it prints. `{name}` is a figure, and `{}` a number that is not kept.
PATTERNS = {
    "dev": ["first answer: tandem dev, anvil +{dev_start_ms}, {anvil_start_ms}",
            "transactions: tandem dev, anvil +{dev_test_ms}, {anvil_test_ms}"],
    "testnet": ["until `up` returns +{up_s}", "the same with mock proofs +{up_mock_s}", "its claim +{withdrawal_s}",
                "a deposit +{deposit_s}", "transfers are open +{two_chains_s}", "other chain +{other_chain_s}"],
    "signatures": ["libsecp256k1 +recovery +{library_recovery_us}", r"recovery +{recovery_us}.*\s*\Z"],
    "execution": ["all threads +{execution_us}"],
    "witnesses": ["all threads +{witness_us}"],
    "slowest-block": [r"slowest of each part \| \| \| {slowest_block_s}"],
    "node": ["the costliest +{validator_us}", "32 validators.*p99 of {} +{late_32_ms}",
             "prover works: off.*p99 of {} +{late_proving_ms}"],
    "sequencer": ["Tandem: receipt.*p99 of {} +{receipt_p99_ms}.*\n.*slowest +{receipt_p50_ms}",
                  "Tandem: sustained transfers a second +{sequencer_rate}", "Tandem: swaps a second +{swap_rate}",
                  "250 ms blocks: sustained transfers a second +{anvil_rate}",
                  "250 ms blocks: swaps a second +{anvil_swap_rate}"],
    "light": [*(f"set of {size}: first read.*, ms +{{light_{size}_ms}}" for size in (4, 32, 256)),
              "set of 4: further.*, ms +{light_further_ms}",
              "among 1, 0 blocks.*ms +{}, {light_receipt_ms}", "among 1, 256 blocks.*ms +{}, {light_deep_ms}",
              "among 1000, 0 blocks.*ms +{}, {light_full_ms}"],
    "units": [rf"{title}.*?\| {{{name}_gas}} \| {{{name}_units}}" for name, title in
              (("ether", "ether"), ("erc20", "ERC-20"), ("swap2", "V2"), ("swap3", "V3"), ("pairing", "Groth16"))],
    "prover": ["a block of {block_transfers} transfers.*: {block_proof_s} core-seconds", "{cell_ns} ns of a core",
               "planning them needs {planning_cores} cores", "of this machine: {capacity} native"],
    "final": ["1/3 execution.*, {segment_s} s,", "1/3 leaf.*, {leaf_s} s,", "2/3 .*, {last_s} s,",
              "3/3 .*, {final_kib} KiB of proof, {final_s} s,", "in all: {five_transfers_s}"],
    "guest": [rf"\| {name} \| {{{name}_cells}} of {{}}:.*?\| {{{name}_proof_s}} of" for name in guest.WORKLOADS],
}


def five_transfers(build: pathlib.Path, folder: pathlib.Path) -> pathlib.Path:
    document = chain(5)
    document["chain"] = {"chainId": "0x1092", "gasLimit": "0x1c9c380", "version": "0x2"}
    (folder / "five.json").write_text(json.dumps(document))
    return guest.execute(build / "tandem", folder / "five.json", 4)[0]


def commands(build: pathlib.Path, old: pathlib.Path, folder: pathlib.Path) -> dict[str, list[Any]]:
    tandem, programs, python = build / "tandem", build / "tests/bench", [sys.executable, "-m"]
    (folder / "witnesses").mkdir(exist_ok=True)
    return {
        "dev": [*python, "tests.bench.dev", tandem],
        "testnet": [*python, "tests.bench.testnet", tandem, "--runs", 1],
        "signatures": [programs / "bench_signatures"],
        "execution": [programs / "bench_execution"],
        "witnesses": [programs / "bench_execution", 256, 2, folder / "witnesses"],
        "slowest-block": [build / "tests/executor/costs/bench_slowest_block"],
        "node": [*python, "tests.bench.node", tandem, build, "--only", "cpu,many,proving", "--seconds", 10],
        "sequencer": [*python, "tests.bench.sequencer", tandem, programs / "bench_transfers", build,
                      "--only", "latency,throughput,swaps,anvil"],
        "light": [*python, "tests.bench.light", 4, 32, 256],
        "units": ["node", ROOT / "tests/prover/segment/corpus.mjs", "--per-gas", tandem, folder / "units"],
        "prover": [tandem, "prover", "bench", "--gas-rate", 21000 * 10000],
        "final": [tandem, "prover", "final", five_transfers(build, folder)],
        "guest": [*python, "tests.bench.guest", build, old, "--prove"],
    }


def read_figures(name: str, said: str) -> dict[str, float]:
    figures = {}
    for pattern in PATTERNS[name]:
        number = r"\d(?:[\d,]*\d)?(?:\.\d+)?"
        expanded = re.sub(r"\{(\w*)\}", lambda field: f"(?P<{field[1]}>{number})" if field[1] else number, pattern)
        if not (found := re.search(expanded, said)):
            sys.exit(f"figures: the benchmark {name} printed nothing like `{pattern}`:\n{said}")
        figures.update({key: float(text.replace(",", "")) for key, text in found.groupdict().items()})
    return figures


def busy_cores() -> float:
    def idle_s() -> float:
        return float(pathlib.Path("/proc/uptime").read_text().split()[1])
    before = idle_s()
    time.sleep(2)
    return (os.cpu_count() or 1) - (idle_s() - before) / 2


def machine() -> str:
    facts = dict(re.findall(r"^(model name|cpu family)\s*: (.*)", pathlib.Path("/proc/cpuinfo").read_text(), re.M))
    return f"{facts['model name']}, family {facts['cpu family']}"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    for name in "build", "old":
        parser.add_argument(name, type=lambda text: pathlib.Path(text).resolve())
    args = parser.parse_args()
    if run("git", "-C", ROOT, "status", "--porcelain", "--", ":!*.md", f":!{DATA}").stdout:
        sys.exit("figures: the tree has changes; commit them, since the figures name their commit")
    commit = run("git", "-C", ROOT, "rev-parse", "--short=8", "HEAD").stdout.strip()
    folder = args.build / "figures" / commit
    folder.mkdir(parents=True, exist_ok=True)
    figures = {"commit": commit, "machine": machine(), "cores": os.cpu_count()}
    for name, command in commands(args.build, args.old, folder).items():
        log = folder / f"{name}.log"
        if not log.exists():
            if (busy := busy_cores()) > BUSY_CORES_MAX:
                sys.exit(f"figures: other programs keep {busy:.1f} cores busy; stop them, and run this again")
            say(name)
            began = time.monotonic()
            said = run(*command, timeout=None).stdout
            log.write_text(said + f"in all: {time.monotonic() - began:.1f} s\n" * (name == "final"))
        figures |= read_figures(name, log.read_text())
    DATA.write_text(json.dumps(figures, indent=1) + "\n")


if __name__ == "__main__":
    main()
