#!/usr/bin/env python3
"""`tandem bench ordering` beside libhotstuff: four replicas on loopback, in turns in the same run.

    ordering.py TANDEM LIBHOTSTUFF_BUILD [--seconds N] [--rounds N] [--only latency|rate] [FOLDER]

Both sides order payloads of 128 bytes and are timed at a client process, from sending to the answer that the payload
is final. The peer runs at its best of several settings for each figure (hotstuff.py); it writes nothing to disk.
Tandem's files lie in FOLDER (".") with every sync on, or in /dev/shm. Figures are medians of the rounds. One that
misses its target is marked and fails nothing."""
import argparse
import collections
import json
import pathlib
import statistics
import sys

from tests.bench import hotstuff
from tests.bench.figures import NoFigure
from tools.lib.process import run

MEMORY = "/dev/shm"
LOW_RATE = 100
# The peer's block size, outstanding commands and verifying threads. Its latency is least with blocks of one.
PEER_QUICKEST = ((1, 4, 1), (1, 4, 2))
PEER_BUSIEST = ((400, 4000, 1), (1000, 8000, 1), (4000, 20000, 1))
OURS_BUSIEST = (6000, 16000)

Run = collections.namedtuple("Run", "rate p50 p99")


def show(name, run):
    print(f"  {name:<62}{run.rate:>9,.0f} /s   p50 {run.p50:7.2f} ms   p99 {run.p99:7.2f} ms", flush=True)
    return run


def ours(args, folder, option, value):
    command = [args.tandem, "bench", "ordering", "--json", "--dir", folder, "--seconds", args.seconds, option, value]
    done = run(*command, code=None)
    if done.returncode != 0:
        raise NoFigure((done.stderr or done.stdout).strip())
    told = json.loads(done.stdout)
    latency = told["clientLatencyMs"]
    keeps_up = told["refused"] == 0 and told["finalPerSecond"] >= 0.9 * told["offeredPerSecond"]
    show(f"Tandem {option} {value}, {'in memory' if folder == MEMORY else 'on disk'}"
         f"{'' if keeps_up else ', falling behind'}", Run(told["finalPerSecond"], **latency))
    return Run(told["finalPerSecond"], **(latency if keeps_up else {"p50": float("inf"), "p99": float("inf")}))


def theirs(args, peer, setting):
    rate, latencies = peer.run(*setting, args.seconds)
    name = "libhotstuff, blocks of {}, {} outstanding, {} verifying".format(*setting)
    return show(name, Run(rate, latencies[len(latencies) // 2], latencies[len(latencies) * 99 // 100]))


def quickest(args, peer):
    return min((theirs(args, peer, setting) for setting in PEER_QUICKEST), key=lambda run: run.p50)


def latency_beside_hotstuff(build: pathlib.Path, libhotstuff: pathlib.Path) -> tuple[float, float]:
    """The p50 in ms of Tandem with every sync on and of the peer, in the round of three with the median ratio."""
    args, peer, pairs = argparse.Namespace(tandem=build / "tandem", seconds=3), hotstuff.HotStuff(libhotstuff), []
    for _ in range(3):
        best = quickest(args, peer)
        pairs.append((ours(args, build, "--rate", round(best.rate)).p50, best.p50))
    return sorted(pairs, key=lambda pair: pair[0] / pair[1])[1]


def latency_round(args, peer):
    best = quickest(args, peer)
    for load, rate in ((f"{LOW_RATE} a second", LOW_RATE), ("its rate", round(best.rate))):
        for where, folder, target in (("in memory", MEMORY, 0.9), ("every sync on", args.folder, 1.0)):
            p50 = ours(args, folder, "--rate", rate).p50
            yield (f"low load ({load}), p50 ms, {where}", "<=", target), p50, best.p50


def rate_round(args, peer):
    best = max(theirs(args, peer, setting) for setting in PEER_BUSIEST)
    yield ("at its highest rate, p99 ms", "<=", 1), ours(args, args.folder, "--rate", round(best.rate)).p99, best.p99
    highest = max(ours(args, args.folder, "--outstanding", count) for count in OURS_BUSIEST)
    yield ("highest rate, a second", ">=", 2.5), highest.rate, best.rate


def print_table(figures):
    print(f"\n{'':<50}{'Tandem':>12}{'libhotstuff':>14}{'ratio':>8}  target")
    for (name, sign, target), pairs in figures.items():
        ratio = statistics.median(a / b for a, b in pairs)
        a, b = (statistics.median(side) for side in zip(*pairs))
        met = ratio <= target if sign == "<=" else ratio >= target
        digits = 2 if b < 1000 else 0
        print(f"{name:<50}{a:>12,.{digits}f}{b:>14,.{digits}f}{ratio:>8.2f}  {sign} {target:<4}",
              "ok" if met else "MISS")


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("tandem")
    parser.add_argument("libhotstuff")
    parser.add_argument("folder", nargs="?", default=".")
    parser.add_argument("--seconds", type=int, default=3, help="measured in each run")
    parser.add_argument("--rounds", type=int, default=1)
    parser.add_argument("--only", choices=("latency", "rate"))
    args = parser.parse_intermixed_args()
    parts = [part for name, part in (("latency", latency_round), ("rate", rate_round)) if args.only in (None, name)]
    figures, status = collections.defaultdict(list), 0
    try:
        peer = hotstuff.HotStuff(args.libhotstuff)
        for part in parts * args.rounds:
            for row, figure, peers in part(args, peer):
                figures[row].append((figure, peers))
    except (NoFigure, OSError) as error:
        print(f"no figure from {'libhotstuff' if isinstance(error, hotstuff.Failed) else 'Tandem'}: {error}")
        status = 1
    if figures:
        print_table(figures)
    return status


if __name__ == "__main__":
    sys.exit(main())
