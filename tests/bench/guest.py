#!/usr/bin/env python3
"""The corpus in protocol version 4, beside release 0.4 in version 3: cells, native units and core-seconds.

    guest.py BUILD OLD_TANDEM [--prove] [--only WORKLOAD...]
    guest.py BUILD OLD_TANDEM --profile WORKLOAD

Both sides execute the same transactions behind two empty blocks, which raise the version. Cells are those of one
segment without padding. With --prove the sides take turns on one thread, from the witness to one aggregated proof.
--profile lists the functions of the compiled guest by their own cells and by those of their calls. A missed target
fails nothing."""
import argparse
import collections
import json
import pathlib

from tests.bench.prover_peers import corpus, proven
from tools.lib.process import run

# The corpus's files, and the greatest ratios of cells, core-seconds and units.
WORKLOADS = {
    "ether": (["ether"], 0.55, 0.55, 0.52),
    "erc20": (["erc20"], 0.70, 0.70, 0.66),
    "swap2": (["swap2"], 0.79, 0.78, 0.58),
    "swap3": (["swap3"], 0.80, 0.72, 0.67),
    "deploy": (["deploy"], 0.92, 0.92, 1.00),
    "real": (["workloads", "protocols"], 0.92, 0.92, 1.00),
    "idle": (["idle"], 1.03, 1.03, 1.00),
}


def execute(tandem, source, version):
    """Returns the witness of a file of the corpus in this version, and its blocks' native units."""
    document = json.loads(source.read_text())
    raising = [{"header": {"version": hex(v), "endBatch": True}, "transactions": []} for v in (3, version)]
    document["blocks"][:0] = raising
    file = source.parent / f"version-{version}" / source.name
    file.parent.mkdir(exist_ok=True)
    file.write_text(json.dumps(document))
    witness = file.with_suffix(".witness")
    witness.unlink(missing_ok=True)
    said = run(tandem, "exec", "block", file, "--json", "--witness", witness).stdout
    blocks = [block for block in map(json.loads, said.splitlines()) if "transactions" in block][len(raising):]
    assert all(tx["status"] == "success" for block in blocks for tx in block["transactions"]), file
    return witness, sum(int(block["nativeUsed"], 0) for block in blocks)


def stacks(args, image, witness, *options):
    said = run(args.build / "tests/bench/guest_profile", *options, image, witness, timeout=None).stdout
    return [(stack.split(";"), int(cells)) for stack, cells in (line.rsplit(" ", 1) for line in said.splitlines())]


def measure(args, name):
    """Returns the cells, core-seconds and units of release 0.4, then ours."""
    sums = [[0, 0, 0], [0, 0, 0]]
    sides = ((args.old, 3, ["--as-is"]), (args.build / "tandem", 4, []))
    for file in WORKLOADS[name][0]:
        for figures, (tandem, version, options) in zip(sums, sides):
            witness, units = execute(tandem, corpus(args) / f"{file}.json", version)
            figures[0] += sum(cells for _, cells in stacks(args, tandem.parent / "tandem-guest.elf", witness, *options))
            figures[1] += proven(tandem, witness)[0] if args.prove else 0
            figures[2] += units
    return sums


def print_table(args):
    print("| workload | million cells | core-seconds | thousand units |\n| --- | --- | --- | --- |")
    for name in args.only:
        cells = []
        for old, new, target, unit in zip(*measure(args, name), WORKLOADS[name][1:], (1e6, 1, 1e3)):
            missed = f", above {target}" if new > target * old else ""
            cells.append(f"{new / unit:,.0f} of {old / unit:,.0f}: {new / old:.3f}{missed}" if old else "")
        print("|", " | ".join([name, *cells]), "|", flush=True)


def print_profile(args):
    own, whole = collections.Counter(), collections.Counter()
    for file in WORKLOADS[args.profile][0] if args.profile in WORKLOADS else [args.profile]:
        witness, _ = execute(args.build / "tandem", corpus(args) / f"{file}.json", 4)
        for stack, cells in stacks(args, args.build / "executor/guest/tandem-guest.elf", witness):
            own[stack[-1]] += cells
            whole.update(dict.fromkeys(stack, cells))
    total = sum(own.values())
    print(f"{total / 1e6:,.1f} million cells\n   own  with calls")
    for name, cells in own.most_common():
        if whole[name] >= total / 400:
            print(f"{cells / total:6.1%} {whole[name] / total:6.1%}  {name}")


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build", type=lambda text: pathlib.Path(text).resolve())
    parser.add_argument("old", type=pathlib.Path)
    parser.add_argument("--prove", action="store_true")
    parser.add_argument("--only", nargs="+", choices=WORKLOADS, default=WORKLOADS)
    parser.add_argument("--profile", metavar="WORKLOAD", help="one of the table, or any file of the corpus")
    args = parser.parse_args()
    (print_profile if args.profile else print_table)(args)


if __name__ == "__main__":
    main()
