#!/usr/bin/env python3
"""Years of a node's life in short: a large state under a memory cap, a newcomer, pruning and an archive.

Batches go to L1 with their data. One proof is real, the newcomer's; docs/internals/testing.md says what stands in for
the others. The last line has the figures. Times are marked MISS when they miss their target, but never fail the run."""
import argparse
import pathlib
import sys
import tempfile

from tests.endurance import growth, history
from tests.endurance.settlement import anvil
from tests.lib.anvil import NO_ANVIL
from tests.lib.founded import Chain
from tests.lib.paths import ANVIL
from tools.lib.ports import free_base

START_S_MAX, RATE_SHARE_MIN, JOIN_S_MAX = 5, 0.7, 180


def marked(text, met):
    return text if met else text + " MISS"


def grow(args, chain, base):
    (small, *larger), (leaves, seconds) = growth.run(chain, base, args.leaves, not args.no_proof)
    parts = []
    for at in larger:
        rates = [marked(f"{rate:,.0f} {name} transfers/s = {rate / base:.0%}", rate / base >= RATE_SHARE_MIN)
                 for name, rate, base in (("warm", at.warm, small.warm), ("cold", at.cold, small.cold))]
        parts.append(f"{at.leaves / 1e6:.1f} M leaves: {at.memory >> 20} MiB, "
                     + marked(f"first vote {at.start_s:.1f} s", at.start_s <= START_S_MAX) + ", " + ", ".join(rates))
    return parts + [marked(f"joined {leaves / 1e6:.1f} M in {seconds:.0f} s", seconds <= JOIN_S_MAX)]


def age(args, chain, base):
    samples = history.run(chain, base, args.blocks)
    return [f"{height:,} blocks: pruned {pruned / 1e6:.0f} MB, archive {archive / 1e6:.0f} MB"
            for height, pruned, archive in (samples[9], samples[49], samples[-1])]


def main():
    parser = argparse.ArgumentParser(description=__doc__.split("\n\n")[0])
    parser.add_argument("tandem", type=lambda path: pathlib.Path(path).resolve())
    parser.add_argument("--leaves", type=int, default=20_000_000, help="0 leaves the large state out")
    parser.add_argument("--blocks", type=int, default=200_000, help="0 leaves pruning and the archive out")
    parser.add_argument("--no-proof", action="store_true")
    parser.add_argument("--keep", type=pathlib.Path, help="a new folder for the homes and logs")
    args = parser.parse_args()
    if ANVIL is None:
        sys.exit(NO_ANVIL)
    figures = []
    with tempfile.TemporaryDirectory() as scratch:
        folder = (args.keep or pathlib.Path(scratch) / "chains").resolve()
        folder.mkdir()
        for name, part in [("growth", grow)] * (args.leaves > 0) + [("history", age)] * (args.blocks > 0):
            base = free_base()
            with anvil(base + 9) as l1, Chain(args.tandem, folder / name, l1) as chain:
                figures += part(args, chain, base)
    print("; ".join(figures))


if __name__ == "__main__":
    main()
