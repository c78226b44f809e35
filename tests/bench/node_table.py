"""The node beside its peers, which you build outside the tree. A row without its peer says how to supply it."""
import argparse
import os
from pathlib import Path

from tests.bench import large_state, ordering, sequencer
from tests.bench.figures import NoFigure, at_least, at_most
from tests.lib.paths import ROOT, scratch
from tools.lib.process import run

PEERS = {
    "EVMONE": "a shared library of evmone and blst, with the exports that tests/bench/interpreter.c and "
              "precompiles_peer.c describe",
    "EVM_BENCHMARKS": "the folder `benchmarks` of ipsilon/evm-benchmarks",
    "LIBHOTSTUFF": "the folder of a built libhotstuff",
    "LARGE_STATE": "a folder with 3 GB of room, where a state of 20 M leaves is built once and kept",
}


def supplied(name: str) -> Path:
    value = os.environ.get(name)
    if not value or not Path(value).exists():
        raise NoFigure(f"{f'{value} does not exist; ' if value else ''}set {name} to {PEERS[name]}")
    return Path(value).resolve()


def need_contracts() -> None:
    if not (ROOT / "tests/e2e/dapps/node_modules").exists():
        raise NoFigure("the contracts are not installed; run `make npm-dapps`")


def table(program: Path, *arguments: Path) -> dict[str, float]:
    """The last column of the program's table, by the first. The whole table is appended to PROGRAM.log."""
    if not program.exists():
        raise NoFigure(f"{program} is not built; run `make build`")
    said = run(program, *arguments, timeout=900).stdout
    with program.with_suffix(".log").open("a") as log:
        log.write(said)
    rows = [line.split("|") for line in said.splitlines()[2:]]
    return {cells[1].strip(): float(cells[-2]) for cells in rows}


def block(build: Path) -> None:
    seconds = table(build / "tests/executor/costs/bench_slowest_block")["block"]
    at_most("slowest block, seconds on one core", seconds, 0.5)


def precompiles(build: Path) -> None:
    ratios = table(build / "tests/bench/bench_precompiles_peer", supplied("EVMONE"))
    for kind, peer, bound in (("BLS", "blst", 1.1), ("KZG", "blst", 1.1), ("bn254 addition", "evmone", 1.0),
                              ("SHA-256", "evmone", 1.0), ("MODEXP", "evmone", 1.0)):
        worst = max(ratio for name, ratio in ratios.items() if name.startswith(kind))
        at_most(f"{kind}, time over {peer}'s, the worst input", worst, bound)


def swaps(build: Path) -> None:
    peer = supplied("EVMONE")
    need_contracts()
    with scratch() as folder:
        run("node", ROOT / "tests/prover/segment/corpus.mjs", build / "tandem", folder, "swap2", "swap3", timeout=300)
        for version, bound in ((2, 0.55), (3, 0.6)):
            ratio, = table(build / "tests/bench/bench_interpreter", peer, folder / f"swap{version}.json").values()
            at_most(f"Uniswap V{version} swap, time over evmone's", ratio, bound)


def programs(build: Path) -> None:
    files = sorted(supplied("EVM_BENCHMARKS").rglob("*.json"))
    if not files:
        raise NoFigure(f"EVM_BENCHMARKS has no JSON file; set it to {PEERS['EVM_BENCHMARKS']}")
    ratios = table(build / "tests/bench/bench_interpreter", supplied("EVMONE"), *files)
    at_most(f"evmone's benchmarks, time over evmone's, the worst of {len(ratios)}", max(ratios.values()), 0.9)


def throughput(build: Path) -> None:
    need_contracts()
    ours, theirs = sequencer.swaps_beside_anvil(build)
    at_least(f"swaps a second on one sequencer: {ours:,.0f} over anvil's {theirs:,.0f}", ours / theirs, 4)


def latency(build: Path) -> None:
    ours, theirs = ordering.latency_beside_hotstuff(build, supplied("LIBHOTSTUFF"))
    at_most(f"arrival to final, p50: {ours:.1f} ms over libhotstuff's {theirs:.1f}", ours / theirs, 1.0)


def state(build: Path) -> None:
    large, small = large_state.cold_rates(build, supplied("LARGE_STATE"))
    at_least(f"cold transfers at 20 M leaves: {large:,.0f} over a small state's {small:,.0f}", large / small, 0.7)


PARTS = {part.__name__: part for part in (block, precompiles, swaps, programs, throughput, latency, state)}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, epilog=" ".join(f"{k}: {v}." for k, v in PEERS.items()))
    parser.add_argument("build", type=lambda path: Path(path).resolve())
    parser.add_argument("--only", default=",".join(PARTS), help="default: %(default)s")
    args = parser.parse_args()
    if unknown := set(args.only.split(",")) - set(PARTS):
        parser.error(f"--only has no part '{min(unknown)}'; choose from {', '.join(PARTS)}")
    for name in args.only.split(","):
        try:
            PARTS[name](args.build)
        except NoFigure as why:
            print(f"{name}: not measured: {why}", flush=True)


if __name__ == "__main__":
    main()
