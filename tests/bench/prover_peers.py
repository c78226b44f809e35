#!/usr/bin/env python3
"""The prover beside Plonky3, by the method of docs/reference/benchmarks.md, and beside a build of release 0.1.

The sides run in turns, on one thread unless a row says otherwise, and are timed in CPU seconds.  Rows of a peer that
is not given are skipped.  A missed target fails nothing."""
import argparse
import json
import os
import pathlib
import re
import resource
import statistics
import subprocess
import sys
import time

TRANSFER_GAS = 21_000
# Release 0.1 proves a block of 40 transfers with 492 M cells and its join with 612 M; for ERC-20, 604 M and 612 M.
OLD_CELLS = {"ether": 27.6e6, "erc20": 30.4e6}
PEER_PERMUTATIONS = 2730  # fill 2^16 rows, as in bench_prover_machine
GAS_RATES = (1, 10, 100)  # millions a second


def run(*command):
    """The command's output, and its CPU seconds for each second on the clock."""
    def cpu():
        usage = resource.getrusage(resource.RUSAGE_CHILDREN)
        return usage.ru_utime + usage.ru_stime

    words = list(map(str, command))
    cpu_before, before = cpu(), time.monotonic()
    try:
        done = subprocess.run(words, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    except OSError as error:
        sys.exit(f"cannot run {words[0]}: {error.strerror}")
    if done.returncode != 0:
        sys.exit(f"`{' '.join(words)}` ended with {done.returncode}:\n{done.stderr}")
    seconds = time.monotonic() - before
    print(f"  {seconds:5.1f} s  {' '.join(words)}", flush=True)
    return done.stdout, (cpu() - cpu_before) / seconds


def figures_of(*command):
    return json.loads(run(*command)[0])


def standard_image(tandem):
    """Each release has its own, since their memory maps differ."""
    return tandem.parent / "executor/guest/hello-guest-soft.elf"


def standard_segment(tandem, threads):
    """Release 0.1 reports only seconds on the clock; they are scaled by the share of a core that it got."""
    output, share = run(tandem, "prover", "bench", "--json", "--threads", threads, "--elf", standard_image(tandem))
    proof = json.loads(output)["runs"][0]
    return {"core_seconds": proof["seconds"] * share, **proof}


def ns_per_cell(*proofs):
    return 1e9 * sum(proof["core_seconds"] for proof in proofs) / sum(proof["cells"] for proof in proofs)


def beside_plonky3(args):
    """Yields a row's name, Tandem's figure and the other side's, as the next two do."""
    keccak = figures_of(args.build / "tests/bench/bench_prover_machine", "keccak")
    peer = figures_of(args.plonky3, PEER_PERMUTATIONS) if args.plonky3 else None
    standard = standard_segment(args.tandem, 1)
    peer_ns = peer and 1e9 * peer["cpu_seconds"] / (peer["rows"] * peer["columns"])
    yield "cell", ns_per_cell(standard), peer_ns
    yield "keccak cell", 1e9 * keccak["cpu_seconds"] / keccak["cells"], peer_ns
    yield "keccak", keccak["permutations"] / keccak["cpu_seconds"], peer and peer["permutations"] / peer["cpu_seconds"]
    return standard


def one_round(args, blocks):
    standard = yield from beside_plonky3(args)
    if len(os.sched_getaffinity(0)) > 1:
        two = standard_segment(args.tandem, 2)
        yield "two cores", two["cycles"] / two["seconds"], standard["cycles"] / standard["seconds"]
    old = standard_segment(args.old, 1) if args.old else None
    yield "cycles", standard["cycles"] / standard["core_seconds"], old and old["cycles"] / old["core_seconds"]
    if args.no_circuits:
        segments = circuits = [standard]
    else:
        sample = figures_of(args.tandem, "prover", "bench", "--json", "--threads", 1)
        segments, circuits = sample["runs"], [sample["leaves"], sample["join"]]
    ether = blocks["ether"]
    ns = (ether["cells"] * ns_per_cell(*segments) + ether["aggregation_cells"] * ns_per_cell(*circuits))
    yield "gas", mgas_per_hour(ns / ether["transfers"]), old and mgas_per_hour(OLD_CELLS["ether"] * ns_per_cell(old))


def mgas_per_hour(transfer_ns):
    return TRANSFER_GAS * 3600e9 / transfer_ns / 1e6


def print_row(title, ours, theirs, judged, sign, target):
    """`judged` is what the target applies to; None where a peer is missing."""
    def number(value):
        return "" if value is None else f"{value:,.{0 if value >= 1000 else 1}f}"

    if judged is None:
        verdict = "skipped: the peer is not given"
    else:
        verdict = "ok" if (judged <= target if sign == "<=" else judged >= target) else "MISS"
    ratio = "" if theirs is None else f"{ours / theirs:.2f}"
    print(f"{title:<58}{number(ours):>10}{number(theirs):>10}{ratio:>7}  {sign} {target:<5}{verdict}")


def print_table(rows, blocks, bits):
    def compared(name, title, sign, target):
        if name not in rows:
            return
        ours, theirs = (None if None in side else statistics.median(side) for side in zip(*rows[name]))
        print_row(title, ours, theirs, theirs and ours / theirs, sign, target)

    print(f"\n{'':<58}{'Tandem':>10}{'other':>10}{'ratio':>7}  target")
    compared("keccak cell", "ns a cell, keccak in the machine; Plonky3's keccak AIR", "<=", 1.0)
    compared("cell", "ns a cell, standard segment; the same", "<=", 1.0)
    compared("keccak", "keccak permutations a second; the same", ">=", 0.7)
    compared("cycles", "cycles a second, standard segment; release 0.1", ">=", 2.6)
    for kind, title, target in (("ether", "an ether", 4.3), ("erc20", "an ERC-20", 7)):
        cells = (blocks[kind]["cells"] + blocks[kind]["aggregation_cells"]) / blocks[kind]["transfers"] / 1e6
        print_row(f"M cells {title} transfer, all in; release 0.1", cells, OLD_CELLS[kind] / 1e6, cells, "<=", target)
    compared("gas", "M gas of transfers a core-hour; release 0.1", ">=", 12)
    compared("two cores", "cycles a second on the clock, two cores; one", ">=", 1.85)
    print_row("proven bits, the weakest layer", bits, None, bits, ">=", 128)
    print()
    for kind, block in blocks.items():
        print(f"{block['transfers']} {kind} transfers: {block['segments']} segments, {block['cells'] / 1e6:,.0f} M",
              f"cells ({1 - block['cells_used'] / block['cells']:.0%} padding),",
              f"{block['aggregation_cells'] / 1e6:,.0f} M for aggregation")
    per_hour = statistics.median(ours for ours, _ in rows["gas"])
    for rate in GAS_RATES:
        print(f"{rate} M gas of transfers a second: {rate * 3600 / per_hour:,.0f} cores")


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build", type=pathlib.Path, help="the build folder")
    parser.add_argument("--plonky3", metavar="PROGRAM", help="proves N permutations as `PROGRAM N`, and prints "
                        "permutations, rows, columns and cpu_seconds as a JSON object")
    parser.add_argument("--old", metavar="TANDEM", type=pathlib.Path,
                        help="release 0.1 in its build folder, as tools/old_release.sh leaves it")
    parser.add_argument("--rounds", type=int, default=1, help="of about three minutes; the table has medians")
    parser.add_argument("--no-circuits", action="store_true", help="prove no transfers and no circuits: their cells "
                        "count at the standard segment's time")
    args = parser.parse_args()
    if args.rounds < 1:
        parser.error("--rounds is 1 or more")
    args.tandem = args.build.resolve() / "tandem"
    for image in map(standard_image, filter(None, [args.tandem, args.old])):
        if not image.exists():
            parser.error(f"{image} is missing; build everything in that folder")

    security = run(args.tandem, "prover", "security")[0]
    bits = min(map(float, re.findall(r"([\d.]+) bits are proven", security)))
    blocks = figures_of(args.build / "tests/bench/bench_prover_machine", "transfers", args.build / "tandem-guest.elf")
    rows = {}
    for _ in range(args.rounds):
        for name, ours, theirs in one_round(args, blocks):
            rows.setdefault(name, []).append((ours, theirs))
    print_table(rows, blocks, bits)


if __name__ == "__main__":
    main()
