#!/usr/bin/env python3
"""Four validators of `tandem testnet` on this machine, measured from outside: rhythm, finality, signed transfers, an idle node.

    node.py TANDEM [--only PART,...] [--rhythm SECONDS] [--seconds SECONDS] [FOLDER]

    rhythm      an idle node; block times and latency at 200 transfers a second, for --rhythm seconds
    finality    from proposal to final without a block interval
    transfers   sustained rates of signed transfers, for --seconds each
    cpu         CPU of a transfer at one node, in recoveries of libsecp256k1 (needs tests/bench/bench_signatures)
    many        block times of 32 validators at 200 transfers a second, for --rhythm seconds
    proving     block times with an L1 while the prover works, for --rhythm seconds; only when it is named

The nodes' files lie in FOLDER ("."): waiting for its disk is part of every figure. Each network is a new one. A figure that misses its
target is marked and fails nothing, also where the nodes cannot keep up with a load."""
import argparse
import contextlib
import datetime
import json
import os
import pathlib
import re
import time

from tests.bench.figures import NoFigure, percentile, row, started
from tools.lib.process import cpu_s, run

FINAL = re.compile(r"^(\S+Z) INFO consensus block final .* txs=(\d+) .* ms=(-?\d+)$", re.M)


def offer(net, tps, seconds, accounts=10):
    """What `testnet load` reports; None if nothing was included. Falling behind is printed as a figure."""
    said = net.testnet("load", "--tps", tps, "--seconds", seconds, "--accounts", accounts, "--json", code=None).stdout
    if not said.strip():
        row(f"{tps} tx/s: the load did not start", "no figure", "a figure", False)
        return None
    told = json.loads(said)
    if told["included"] < told["sent"] or told["sent"] == 0:
        row(f"{tps} tx/s for {seconds} s: included of those sent", f"{told['included']} / {told['sent']}", "all", False)
        row("... included for each second of load", f"{told['included'] / seconds:.0f}")
    return told if told["included"] > 0 else None


def finals(net):
    """Of node 0: when it was told, transactions, milliseconds from the proposal's stamp; one each block."""
    text = net.log()
    return [(datetime.datetime.fromisoformat(at).timestamp(), int(txs), int(ms)) for at, txs, ms in FINAL.findall(text)]


def processes(net, word="start"):
    for pid in filter(str.isdigit, os.listdir("/proc")):
        with contextlib.suppress(OSError):
            words = pathlib.Path(f"/proc/{pid}/cmdline").read_text().split("\0")
            if word in words and any(w.startswith(f"{net.dir}/") for w in words):
                yield int(pid)


def off_their_second(name, net, began, ended):
    """How far the time between two final blocks at node 0 is from a second. A stall at either end counts."""
    times = [at for at, _, _ in finals(net) if began <= at <= ended]
    gaps = [b - a for a, b in zip(times, times[1:])]
    gaps += [gap for gap in ([times[0] - began, ended - times[-1]] if times else [ended - began]) if gap > 1]
    off = [1000 * abs(gap - 1) for gap in gaps]
    row(f"{name}: off their second, p99 of {len(off)}", f"{percentile(off, 99):.0f} ms", "<= 100 ms", percentile(off, 99) <= 100)
    row("... p50", f"{percentile(off, 50):.0f} ms")


def many(args):
    with started(args, nodes=32) as net:
        offer(net, 32, 1, 64)  # funds the accounts
        began = time.time()
        offer(net, 200, args.rhythm, 64)
        off_their_second("32 validators at 200 tx/s", net, began, time.time())


def proving(args):
    with started(args, "--prover", "cpu", "--prover-memory", 3, l1="anvil") as net:
        offer(net, 20, 4)
        provers = list(processes(net, "work"))
        until = time.monotonic() + 60
        while sum(map(cpu_s, provers)) < 1 and time.monotonic() < until:
            time.sleep(0.5)
        before, began = sum(map(cpu_s, provers)), time.time()
        offer(net, 2, args.rhythm)
        cores = (sum(map(cpu_s, provers)) - before) / (time.time() - began)
        off_their_second("while the prover works", net, began, time.time())
        row("... cores that the prover used meanwhile", f"{cores:.1f}", ">= 0.5", cores >= 0.5)


def recovery_us(args):
    program = pathlib.Path(args.tandem).parent / "tests/bench/bench_signatures"
    said = run(program).stdout
    return float(re.search(r"libsecp256k1 +recovery +([\d.]+)", said)[1])


def cpu(args):
    """All threads of a node, user and system time, with its share of the load generator's polling."""
    for nodes, name in ((4, "one of four nodes, the costliest"), (1, "a lone node that gets all over RPC")):
        with started(args, "--block-interval", 250, "--gas-limit", 200000000, nodes=nodes) as net:
            offer(net, 1000, 1, 200)  # funds the accounts
            pids = list(processes(net))
            recovery, before = recovery_us(args), [cpu_s(p) for p in pids]
            load = offer(net, 3500, args.seconds, 200)
            used = max(cpu_s(p) - b for p, b in zip(pids, before))
            recovery = min(recovery, recovery_us(args))
        if load is not None:
            each = 1e6 * used / load["included"]
            row(f"CPU of a transfer at {name}", f"{each:.1f} us")
            row(f"... in recoveries of libsecp256k1, of {recovery:.1f} us", f"{each / recovery:.2f}", "<= 1.5", each <= 1.5 * recovery)


def rhythm(args):
    seconds = args.rhythm
    with started(args) as net:
        pids = list(processes(net))
        before, began = [cpu_s(p) for p in pids], time.monotonic()
        time.sleep(10)
        share = max((cpu_s(p) - b) / (time.monotonic() - began) for p, b in zip(pids, before))
        status = [pathlib.Path(f"/proc/{p}/status").read_text() for p in pids]
        resident = max(int(re.search(r"VmRSS:\s+(\d+)", s)[1]) for s in status) / 1024
        row("idle node at 1 s blocks: resident", f"{resident:.1f} MiB", "< 60 MiB", resident < 60)
        row("... of a core", f"{100 * share:.1f} %", "< 2 %", share < 0.02)
        load = offer(net, 200, seconds)
        times = [t for t, _, _ in finals(net)]
    if load is None or len(times) < 2:
        return
    told = load["latencyMs"]
    gaps = [1000 * (b - a) for a, b in zip(times, times[1:])]
    on_time = 100 * sum(abs(g - 1000) <= 50 for g in gaps) / len(gaps)
    row(f"1 s blocks at 200 tx/s for {seconds} s: within 50 ms of their second", f"{on_time:.1f} %", ">= 99 %", on_time >= 99)
    row("... accepted to final, p50", f"{told['p50']} ms", "<= 600 ms", told["p50"] <= 600)
    row("... p99", f"{told['p99']} ms", "<= 1200 ms", told["p99"] <= 1200)


def finality(args, tps):
    with started(args, "--block-interval", 0) as net:
        offer(net, tps, 8)
        took = [ms for _, txs, ms in finals(net) if txs > 0]
    if not took:
        return
    p50 = percentile(took, 50)
    row(f"as fast as possible, {tps} tx/s: proposal to final, p50", f"{p50} ms", "<= 5 ms", p50 <= 5)
    row("... p99", f"{percentile(took, 99)} ms")


def transfers(args, tps):
    with started(args, "--block-interval", 250, "--gas-limit", 200000000) as net:
        load = offer(net, tps, args.seconds, 200)
    if load is None:
        return
    # Sustained means that all are included, and that they do not pile up.
    told, whole = load["latencyMs"], load["included"] == load["sent"]
    row(f"{tps} signed transfers a second for {args.seconds} s: accepted to final, p99", f"{told['p99']} ms", "<= 2000 ms",
        whole and told["p99"] <= 2000)


PARTS = {
    "rhythm": rhythm,
    "finality": lambda args: [finality(args, tps) for tps in (20, 100)],
    "transfers": lambda args: [transfers(args, tps) for tps in (3500, 5000)],
    "cpu": cpu,
    "many": many,
    "proving": proving,
}


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("tandem", type=os.path.abspath)
    parser.add_argument("folder", nargs="?", default=".")
    parser.add_argument("--only", default="rhythm,finality,transfers,cpu,many")
    parser.add_argument("--rhythm", type=int, default=30)
    parser.add_argument("--seconds", type=int, default=20)
    args = parser.parse_intermixed_args()
    if not set(args.only.split(",")) <= set(PARTS):
        parser.error(f"--only takes some of {', '.join(PARTS)}")
    for name in args.only.split(","):
        try:
            PARTS[name](args)
        except (NoFigure, OSError, ValueError, IndexError, AssertionError) as error:  # a node may have ended
            row(f"{name}: {error}", "no figure", "a figure", False)


if __name__ == "__main__":
    main()
