#!/usr/bin/env python3
"""The prover beside release 0.2 and Plonky3, by the method of docs/reference/benchmarks.md.

The sides run in turns, on one thread, and are timed in CPU seconds. A row without its peer says how to supply it. A
missed target fails nothing. With release 0.2 it takes about 90 minutes."""
import argparse
import functools
import json
import os
import pathlib
import re
import resource
import statistics

from tests.bench.figures import NoFigure, row
from tests.lib.paths import ROOT
from tools.lib.process import run

PEER_PERMUTATIONS = 2730  # fill 2^16 rows, as in bench_prover_machine
KECCAK_ROUNDS = 3
RUNS = {
    "swap3": ("Uniswap V3 swaps", 2.2),
    "swap2": ("Uniswap V2 swaps", 1.9),
    "ether": ("ether transfers", 1.45),
    "erc20": ("ERC-20 transfers", 1.35),
    "mixed": ("400 mixed transactions", 1.9),
    "workloads_no_loop": ("the workloads without their loop", 1.6),
    "workloads": ("the 52 workloads", 2.8),
}


def corpus(args):
    folder = args.build / "corpus"
    if not all((folder / f"{name}.witness").exists() for name in RUNS):
        if not all((ROOT / "tests/e2e" / name / "node_modules").exists() for name in ("dapps", "protocols")):
            raise NoFigure("the contracts are not installed; run `make npm-protocols`")
        run("node", ROOT / "tests/prover/segment/corpus.mjs", args.build / "tandem", folder, timeout=None)
    return folder


def proven(tandem, witness, *options):
    """CPU seconds from the witness to one aggregated proof, and the end that it states."""
    before = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
    said = run(tandem, "prover", "final", witness, "--set", "S", "--threads", 1, *options, timeout=None).stdout
    return sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2]) - before, re.search(r"^after .*", said, re.M)[0]


def beside_release(name, args):
    if not args.old:
        raise NoFigure("set RELEASE_0_2 to what `tools/old_release.sh 0.2` prints")
    title, target = RUNS[name]
    witness = corpus(args) / f"{name}.witness"
    old, old_end = proven(args.old, witness)
    ours, end = proven(args.build / "tandem", witness)
    assert end == old_end, "the two prove different states"
    row(f"{title}: release 0.2's {old:.0f} s over {ours:.0f} s", f"{old / ours:.2f}", f">= {target}",
        old >= target * ours)


def padding(args):
    said = run(args.build / "tests/prover/segment/show_plans", args.build / "tandem-guest.elf",
               *sorted(corpus(args).glob("*.witness")), timeout=None).stdout
    plans = re.findall(r"^(\w+)\.witness *\| +(\d+) +\d+ +(\d+) %", said, re.M)
    worst, name = max((int(percent), name) for name, segments, percent in plans if int(segments) >= 3)
    row(f"padding in three segments or more, the worst run ({name})", f"{worst} %", "<= 12 %", worst <= 12)


def keccak(args):
    if not args.plonky3:
        raise NoFigure("set PLONKY3 to the program that --help describes")
    rounds = []
    for _ in range(KECCAK_ROUNDS):
        ours = json.loads(run(args.build / "tests/bench/bench_prover_machine", "keccak", timeout=None).stdout)
        peer = json.loads(run(args.plonky3, PEER_PERMUTATIONS, timeout=None).stdout)
        rounds.append((ours["cpu_seconds"] / ours["cells"], peer["cpu_seconds"] / peer["rows"] / peer["columns"]))
    ours, peer = (1e9 * statistics.median(side) for side in zip(*rounds))
    row(f"a Keccak cell: {ours:.0f} ns over Plonky3's {peer:.0f} ns", f"{ours / peer:.2f}", "<= 1.0", ours <= peer)


def security(args):
    said = run(args.build / "tandem", "prover", "security").stdout
    bits = min(map(float, re.findall(r"^set [^O].*?([\d.]+) bits are proven", said, re.M | re.S)))  # O: wraps
    row("proven bits, the weakest layer of a hash proof", bits, ">= 128", bits >= 128)


def main():
    parts = {name: functools.partial(beside_release, name) for name in RUNS}
    parts.update(padding=padding, keccak=keccak, security=security)
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build", type=lambda text: pathlib.Path(text).resolve(), help="the build folder")
    parser.add_argument("--plonky3", metavar="PROGRAM", default=os.environ.get("PLONKY3"),
                        help="proves N permutations as `PROGRAM N`, and prints permutations, rows, columns and "
                        "cpu_seconds as a JSON object (PLONKY3)")
    parser.add_argument("--old", metavar="TANDEM", default=os.environ.get("RELEASE_0_2"),
                        help="release 0.2 in its build folder (RELEASE_0_2)")
    parser.add_argument("--only", nargs="+", choices=parts, default=parts, metavar="ROW", help=", ".join(parts))
    args = parser.parse_args()
    for name in args.only:
        try:
            parts[name](args)
        except NoFigure as reason:
            print(f"{name}: no figure: {reason}", flush=True)


if __name__ == "__main__":
    main()
