"""The node and the prover's host beside an earlier release, in turns: `make scale` runs it.

    python3 -m tests.bench.scale BUILD OLD_TANDEM [PART ...]

Two cores cannot show the rate of sixteen, so this takes each thread's CPU time, with the pools sized for sixteen. The
serial share is the busiest thread's time over that of all threads, and its inverse bounds the cores that a node can
use. Waiting for locks is not measured. A figure that misses its bound is marked and fails nothing.

BUILD/scale keeps the large databases for the next run, about 20 GB; remove it at will. The part `growth` needs 220
bytes of disk a leaf, and keeps none of that, so it runs first."""
import argparse
import collections
import contextlib
import gc
import os
import re
import shlex
import shutil
import statistics
import sys
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path

from tests.bench import large_state, sequencer
from tests.bench.figures import NoFigure, at_least, at_most, kept, percentile, row
from tests.lib.counted import say
from tests.lib.network import Network
from tests.lib.paths import ROOT, scratch
from tools.lib.process import Process, cpu_s, run, thread_seconds
from tools.lib.waiting import until
from tools.lib.wallet import CHAIN_ID

CORES, LOG = 16, "--storage.form=log"
POOLS = [f"--{name}={CORES}" for name in ("node.admission_threads", "node.execution_threads", "rpc.threads")]
# Threads that share one queue of work. Which of them gets a job depends on the scheduler, so each counts as their mean.
POOL_OF = {"rpc": "rpc", "tandem": "rpc", "tx": "tx", "tx-pool": "tx", "exec-pool": "exec-pool"}
BUFFERED = 500_000  # keys, in node/index/lookup.h
SIZES = {
    "turns": (3, "of each side, whose median counts: store, cores, receipts, state"),
    "transfers": (76_800, "in a turn, rounded up to 25,600: cores, receipts, history"),
    "seconds": (10, "at a fixed rate: receipts, and twice as long for validators"),
    "leaves": (large_state.LARGE, "store, state, and the base of growth"),
    "more-leaves": (100_000_000, "growth"),
    "transactions": (10_000_000, "history"),
    "validators": (32, "validators"),
    "runs": (16, "that are planned: provers"),
    "run-transfers": (1428, "in each of those runs: provers"),
}


def medians(turns: Sequence[Sequence[Sequence[float]]]) -> list[list[float]]:
    """By side, the median of each figure."""
    return [[statistics.median(column) for column in zip(*side)] for side in zip(*turns)]


class Bench:
    def __init__(self, options: argparse.Namespace) -> None:
        self.size, self.build = options, options.build.resolve()
        self.new, self.old, self.folder = self.build / "tandem", options.old.resolve(), self.build / "scale"
        self.state, self.turns = self.build / "tests/bench/bench_state", range(options.turns)
        self.rounds = -(-options.transfers // (sequencer.BATCH * sequencer.SENDERS)) * sequencer.BATCH
        self.funding, self.transfers = self.sign(self.rounds)

    def sign(self, rounds: int, nonce: int = 0) -> tuple[list[bytes], list[bytes]]:
        """The transfers that fund the senders, and so many of each sender."""
        signer = self.build / "tests/bench/bench_transfers"
        lines = run(signer, CHAIN_ID, sequencer.SENDERS, rounds, nonce).stdout.encode().split()
        return lines[:sequencer.SENDERS], lines[sequencer.SENDERS:]

    def rate(self, net: Network, nonce: int) -> float:
        return sequencer.throughput(net.base, self.sign(self.rounds, nonce)[1], 600)

    @contextlib.contextmanager
    def network(self, tandem: Path, nodes: int, *options: str) -> Iterator[tuple[Network, list[Process]]]:
        """With funded senders and protocol version 3. The earlier release makes the homes, so the genesis is equal."""
        kind = ("--profile", "single") if nodes == 1 else ("--block-interval", "250")
        with scratch(dir=self.build) as folder, Network(self.old, folder) as net:
            net.make_homes("-n", nodes, "--gas-limit", sequencer.GAS_LIMIT, *kind, waits=True)
            net.tandem = tandem
            processes = [net.start_node(node, *options) for node in range(nodes)]
            processes[0].until("the first block", lambda: net.head() >= 0)
            for first in range(0, len(self.funding), 4):  # an idle sequencer would take minutes to the activation
                sequencer.fund(net.base, self.funding[first:first + 4])
            until("protocol version 3", lambda: net.protocol() == 3)
            yield net, processes

    def stages(self, tandem: Path, nodes: int, *options: str) -> dict[str, tuple[float, int]]:
        """By stage of the last node: microseconds a transfer in all its threads, and their number."""
        with self.network(tandem, nodes, *options) as (net, processes):
            pid = processes[-1].pid
            before, began = thread_seconds(pid), cpu_s(pid)
            sequencer.throughput(net.base, self.transfers, 600, sequencer.BATCH_CONNECTIONS // nodes)
            height = net.height()
            until("the last node has executed all", lambda: net.height(nodes - 1) >= height)
            stages = collections.defaultdict(list)
            for (thread, name), seconds in thread_seconds(pid).items():
                stage = "loop" if thread == pid else POOL_OF.get(name, name)
                stages[stage].append(1e6 * (seconds - before.get((thread, name), 0)) / len(self.transfers))
            whole = 1e6 * (cpu_s(pid) - began) / len(self.transfers)
            stages["threads that ended"] = [whole - sum(map(sum, stages.values()))]
        return {stage: (sum(times), len(times)) for stage, times in stages.items()}


def cores(bench: Bench) -> None:
    """CPU time of a transfer by thread, at one sequencer and at a validator that hears of it from a peer."""
    # The shares are stated for recovery with AVX2, which is listed after the library's and before any faster path.
    said = run(bench.build / "tests/bench/bench_signatures").stdout
    _, *recoveries = map(float, re.findall(r"recovery +([\d.]+)", said))
    saved = recoveries[0] - recoveries[-1] if recoveries else 0
    row("µs that this processor's recovery saves over AVX2's", f"{saved:.0f}")
    for role, nodes in ("sequencer", 1), ("validator", 4):
        turns = [[bench.stages(bench.old, nodes), bench.stages(bench.new, nodes, *POOLS),
                  bench.stages(bench.new, nodes, *POOLS, LOG)] for _ in bench.turns]
        sides = [{stage: (statistics.median(turn.get(stage, (0, 0))[0] for turn in side), threads)
                  for turn in side for stage, (_, threads) in turn.items()} for side in zip(*turns)]
        for stage in sorted({stage for side in sides for stage, (time, _) in side.items() if time >= 1}):
            row(f"{role}, {stage}: µs/threads before; rows; converted",
                "; ".join("{:.1f}/{}".format(*side.get(stage, (0, 0))) for side in sides))
        slowest = [max(time / threads for time, threads in side.values()) for side in sides]
        total = [sum(time for time, _ in side.values()) for side in sides]
        row(f"{role}, all threads: µs before; rows; converted", "; ".join(f"{time:.0f}" for time in total))
        for side, form in (1, "rows"), (2, "converted"):
            at_most(f"{role}, {form}: slowest stage over the earlier execution",
                    slowest[side] / sides[0]["exec"][0], 0.6)
            at_most(f"... serial share with AVX2; here {slowest[side] / total[side]:.3f}, "
                    f"before {slowest[0] / total[0]:.2f}", slowest[side] / (total[side] + saved), 0.1, 3)


def receipts(bench: Bench) -> None:
    """One sequencer with default options: the p99 of a receipt at 1,000 transfers a second, and its highest rate."""
    def measure(tandem: Path) -> tuple[float, float]:
        with bench.network(tandem, 1) as (net, _):
            return percentile(sequencer.latencies(net.base, paced), 99), bench.rate(net, rounds)
    rounds = -(-bench.size.seconds * sequencer.RATE // sequencer.SENDERS)
    _, paced = bench.sign(rounds)
    (old_p99, old_rate), (p99, rate) = medians([[measure(bench.old), measure(bench.new)] for _ in bench.turns])
    at_most(f"p99 of a receipt: {p99:.1f} ms, before {old_p99:.1f}", p99 / old_p99, 1.1)
    at_least(f"rate with rows, small state: {rate:,.0f}, before {old_rate:,.0f}", rate / old_rate, 0.95)


def validators(bench: Bench) -> None:
    """A validator's CPU time for a transfer among many validators, over that among four, less idle time."""
    def measure(count: int) -> int:
        said = run(sys.executable, "-m", "tests.endurance.many_validators", bench.new, "--costs", "--validators", count,
                   "--interval", 1000, "--blocks", 2 * bench.size.seconds, "--tps", 100).stdout
        print(said, end="")
        if not (found := re.search(r"takes (\d+) µs", said)):
            raise NoFigure(said)
        return int(found[1])
    few, many = measure(4), measure(bench.size.validators)
    at_most(f"a transfer with {bench.size.validators} validators: {many} µs, with 4: {few}", many / few, 1.25)


def store_cost(program: Path, folder: Path, leaves: int, *flags: str) -> tuple[float, float]:
    """Microseconds and bytes written for a transfer. The database is built if the folder has none."""
    folder.mkdir(exist_ok=True)
    said = run(program, *flags, folder / "state.db", leaves, timeout=None).stdout
    cells = next(line for line in said.splitlines() if "between any accounts" in line).split("|")
    return float(cells[2].split()[0]), float(cells[-2])


def kept_store_cost(program: Path, folder: Path, leaves: int, *flags: str) -> tuple[float, float]:
    first = []
    kept(folder, lambda new: first.append(store_cost(program, new, leaves, *flags)))
    return first[0] if first else store_cost(program, folder, leaves, *flags)


def log_cost(bench: Bench, cache: str) -> tuple[float, float]:
    leaves = bench.size.leaves
    return kept_store_cost(bench.state, bench.folder / f"store-{leaves}-log", leaves, "--log", f"--{cache}")


def growth(bench: Bench) -> None:
    """The page log's CPU time for a transfer among more leaves, over that among the usual number, both cold."""
    with scratch(dir=bench.build) as folder:
        time, _ = store_cost(bench.state, folder, bench.size.more_leaves, "--log", "--cold")
    base, _ = log_cost(bench, "cold")
    at_most(f"the store among {bench.size.more_leaves:,} leaves, cold: {time:.0f} µs over {base:.0f}", time / base, 1.4)


def compile_against(old_build, program, *sources):
    """With the libraries that the release's own binary is linked from, and its headers before this tree's."""
    rules = (old_build / "build.ninja").read_text()
    libraries = re.search(r"^build tandem: .*?^ LINK_ARGS = (.*?)$", rules, re.M | re.S)[1]
    run("cc", "-O2", "-I..", "-Ibase/ckzg/blst/bindings", f"-I{ROOT}", "-DEARLIER_RELEASE", "-o", program,
        *(ROOT / "tests/bench" / source for source in sources), *shlex.split(libraries), cwd=old_build)


def store(bench: Bench) -> None:
    """The page log over the earlier release's store, under the same bench_state: CPU time and bytes written."""
    leaves = bench.size.leaves
    with scratch() as folder:
        compile_against(bench.old.parent, folder / "old", "state.c", "file_cache.c", "legacy/no_page_log.c")
        for cache, bound in ("cold", 0.55), ("warm", 0.4):
            (old_time, old_written), (time, written) = medians([
                [kept_store_cost(folder / "old", bench.folder / f"store-{leaves}-rows", leaves, f"--{cache}"),
                 log_cost(bench, cache)] for _ in bench.turns])
            at_most(f"the store, {cache}: {time:.0f} µs, before {old_time:.0f}", time / old_time, bound)
            at_most(f"... its bytes written: {written:,.0f}, before {old_written:,.0f}", written / old_written, 0.35)


def state(bench: Bench) -> None:
    """A validator with a large state, read from the disk: converted, in rows, and in the earlier release."""
    chains, leaves = large_state.Chains(bench.build, bench.old, bench.folder), bench.size.leaves
    sides = [(bench.old, leaves), (bench.new, leaves), (bench.new, leaves, "log"),
             (bench.new, large_state.SMALL, "log")]
    for _, *home in sides:
        chains.home(*home)
    old, rows, log, small = (large_state.Figures(*side)
                             for side in medians([[chains.measure(*side) for side in sides] for _ in bench.turns]))
    at_least(f"rate among {leaves:,} leaves: {log.rate:,.0f}, small state {small.rate:,.0f}",
             log.rate / small.rate, 0.55)
    at_most(f"... first vote: {log.start_s:.1f} s, before {old.start_s:.1f}", log.start_s / old.start_s, 3)
    at_most(f"... disk in use: {log.disk_mib:,.0f} MiB, before {old.disk_mib:,.0f}", log.disk_mib / old.disk_mib, 1.4)
    at_most(f"... peak memory: {log.memory_mib:,.0f} MiB, before {old.memory_mib:,.0f}",
            log.memory_mib / old.memory_mib, 1.15)
    at_least(f"... rate with rows: {rows.rate:,.0f}, before {old.rate:,.0f}", rows.rate / old.rate, 0.95)


def copy_in_pages(source: str, target: str) -> None:
    """Larger writes would leave larger units in the kernel's cache than a node's own do."""
    with open(source, "rb") as reader, open(target, "wb", buffering=0) as writer:
        shutil.copyfileobj(reader, writer, 4096)
        os.fsync(writer.fileno())
    shutil.copymode(source, target)


def history(bench: Bench) -> None:
    """A converted sequencer's rate after a long history, over a new chain's."""
    def fill(home: Path) -> None:
        with bench.network(bench.new, 1, LOG) as (net, (node,)):
            for nonce in range(0, rounds, bench.rounds):
                bench.rate(net, nonce)
            assert node.stop() == 0, node.report()
            net.home().rename(home)
    rounds = -(-bench.size.transactions // len(bench.transfers)) * bench.rounds
    count = rounds * sequencer.SENDERS
    home = kept(bench.folder / f"history-{count}", fill)
    with scratch(dir=bench.build) as folder, Network(bench.new, folder) as long:
        shutil.copytree(home, long.home(), copy_function=copy_in_pages)
        long.start_node(0, *long.listening(0)).until("its blocks", lambda: long.head() > 0)
        with bench.network(bench.new, 1, LOG) as (new, _):
            # A median would leave out the turn in which the full buffer is written to a sorted file.
            turns = [(bench.rate(long, rounds + nonce), bench.rate(new, nonce))
                     for nonce in range(0, min(rounds, BUFFERED // sequencer.SENDERS + 1), bench.rounds)]
    rate, base = map(statistics.harmonic_mean, zip(*turns))
    at_least(f"rate after {count:,} transfers: {rate:,.0f}, new chain {base:,.0f}", rate / base, 0.9)


def provers(bench: Bench) -> None:
    """Planning; `make bench-host` has the rest of a prover's host."""
    run(sys.executable, "-m", "tests.bench.planning", bench.new, "--old", bench.old, "--runs", bench.size.runs,
        "--transfers", bench.size.run_transfers, "--rounds", 1, timeout=None, stdout=None)


PARTS: dict[str, Callable[[Bench], None]] = {
    part.__name__: part for part in (growth, store, cores, receipts, validators, provers, state, history)}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter,
                                     epilog="\n".join(f"{name}: {part.__doc__}" for name, part in PARTS.items()))
    parser.add_argument("build", type=Path)
    parser.add_argument("old", type=Path)
    parser.add_argument("parts", nargs="*", metavar="PART")
    for name, (default, text) in SIZES.items():
        parser.add_argument(f"--{name}", type=int, default=default, metavar="N", help=f"{text} ({default:,})")
    options = parser.parse_intermixed_args()
    if unknown := set(options.parts) - set(PARTS):
        parser.error(f"no part {', '.join(sorted(unknown))}; there are {', '.join(PARTS)}")
    bench, failed = Bench(options), []
    for name in options.parts or PARTS:
        say(name)
        gc.collect()
        gc.disable()  # a collection would show in the latencies
        try:
            PARTS[name](bench)
        except (Exception, SystemExit) as why:  # the later parts need not fail with it
            row(name, "no figure", repr(why), False)
            failed.append(name)
    say("done")
    sys.exit(f"no figure from {', '.join(failed)}" if failed else 0)


if __name__ == "__main__":
    main()
