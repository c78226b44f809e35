"""The node and the prover's host beside an earlier release, in turns: `make scale` runs it.

    python3 -m tests.bench.scale BUILD OLD_TANDEM [PART ...]

Two cores cannot show the rate of sixteen, so this takes each thread's CPU time, with the pools sized for sixteen. The
serial share is the busiest thread's time over that of all threads, and its inverse bounds the cores that a node can
use. Waiting for locks is not measured. A figure that misses its bound is marked and fails nothing."""
import argparse
import collections
import contextlib
import gc
import itertools
import statistics
import subprocess
import sys
from collections.abc import Callable, Iterator
from pathlib import Path

from tests.bench import large_state, sequencer
from tests.bench.figures import NoFigure, at_least, at_most, percentile, row
from tests.lib.network import Network
from tests.lib.paths import scratch
from tests.lib.process import Process, run, thread_seconds
from tests.lib.waiting import until
from tests.lib.wallet import CHAIN_ID

CORES, TURNS, ROUNDS, LATENCY_S = 16, 3, 300, 10
POOLS = [f"--{name}={CORES}" for name in ("node.admission_threads", "node.execution_threads", "rpc.threads")]
# Threads that share one queue of work. Which of them gets a job depends on the scheduler, so each counts as their mean.
POOL_OF = {"rpc": "rpc", "tandem": "rpc", "tx": "tx", "tx-pool": "tx", "exec-pool": "exec-pool"}


class Bench:
    def __init__(self, options: argparse.Namespace) -> None:
        self.build = build = options.build.resolve()
        self.new, self.old = build / "tandem", options.old.resolve()
        self.leaves, self.transactions = options.leaves, options.transactions
        lines = run(build / "tests/bench/bench_transfers", CHAIN_ID, sequencer.SENDERS, ROUNDS).stdout.encode().split()
        self.funding, self.transfers = lines[:sequencer.SENDERS], lines[sequencer.SENDERS:]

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

    def stages(self, tandem: Path, nodes: int) -> dict[str, tuple[float, int]]:
        """By stage of the last node: microseconds a transfer in all its threads, and their number."""
        with self.network(tandem, nodes, *(POOLS if tandem == self.new else ())) as (net, processes):
            pid = processes[-1].pid
            before = thread_seconds(pid)
            sequencer.throughput(net.base, self.transfers, 600, sequencer.BATCH_CONNECTIONS // nodes)
            height = net.height()
            until("the last node has executed all", lambda: net.height(nodes - 1) >= height)
            stages = collections.defaultdict(list)
            for (thread, name), seconds in thread_seconds(pid).items():
                stage = "loop" if thread == pid else POOL_OF.get(name, name)
                stages[stage].append(1e6 * (seconds - before.get((thread, name), 0)) / len(self.transfers))
        return {stage: (sum(times), len(times)) for stage, times in stages.items()}


def cores(bench: Bench) -> None:
    """CPU time of a transfer by thread, at one sequencer and at a validator that hears of it from a peer."""
    for role, nodes in ("sequencer", 1), ("validator", 4):
        turns = [[bench.stages(tandem, nodes) for tandem in (bench.old, bench.new)] for _ in range(TURNS)]
        old, new = ({stage: (statistics.median(turn[stage][0] for turn in side), threads)
                     for stage, (_, threads) in side[0].items()} for side in zip(*turns))
        for stage in sorted({*old, *new}):
            if max(side.get(stage, (0, 1))[0] for side in (old, new)) >= 1:
                row(f"{role}, {stage}: µs a transfer / threads, before and now",
                    "; ".join("{:.1f}/{}".format(*side.get(stage, (0, 0))) for side in (old, new)))
        slowest = [max(time / threads for time, threads in side.values()) for side in (old, new)]
        total = [sum(time for time, _ in side.values()) for side in (old, new)]
        row(f"{role}: all threads, before and now", f"{total[0]:.0f}; {total[1]:.0f}")
        at_most(f"{role}: slowest stage over the earlier execution thread", slowest[1] / old["exec"][0], 0.6)
        at_most(f"{role}: serial share, before {slowest[0] / total[0]:.2f}", slowest[1] / total[1], 0.1)


def receipts(bench: Bench) -> None:
    """One sequencer with default options: the p99 of a receipt at 1,000 transfers a second, and its highest rate."""
    def measure(tandem: Path) -> tuple[float, float]:
        paced = -(-LATENCY_S * sequencer.RATE // sequencer.SENDERS) * sequencer.SENDERS
        with bench.network(tandem, 1) as (net, _):
            return (percentile(sequencer.latencies(net.base, bench.transfers[:paced]), 99),
                    sequencer.throughput(net.base, bench.transfers[paced:], 600))
    turns = [[measure(tandem) for tandem in (bench.old, bench.new)] for _ in range(TURNS)]
    (old_p99, old_rate), (p99, rate) = ([statistics.median(column) for column in zip(*side)] for side in zip(*turns))
    at_most(f"p99 of a receipt: {p99:.1f} ms over {old_p99:.1f}", p99 / old_p99, 1.1)
    at_least(f"transfers a second: {rate:,.0f} over {old_rate:,.0f}", rate / old_rate, 0.95)


def store(bench: Bench) -> None:
    """The page log over rows, which are the earlier release's form: CPU time and bytes written for a transfer."""
    def measure(database: Path, *flags: str) -> tuple[float, float]:
        said = run(bench.build / "tests/bench/bench_state", *flags, database, bench.leaves, timeout=None).stdout
        cells = next(line for line in said.splitlines() if "between any accounts" in line).split("|")
        return float(cells[2].split()[0]), float(cells[-2])
    with scratch(dir=bench.build) as folder:
        # Rows come first, since --log converts the same file.
        rows, log = ({cache: measure(folder / "state.db", *form, f"--{cache}") for cache in ("warm", "cold")}
                     for form in ((), ("--log",)))
    for cache, bound in ("warm", 0.4), ("cold", 0.55):
        (time, written), (old_time, old_written) = log[cache], rows[cache]
        at_most(f"the store, {cache}: {time:.0f} µs over {old_time:.0f}", time / old_time, bound)
        at_most(f"... its bytes written: {written:,.0f} over {old_written:,.0f}", written / old_written, 0.35)


def state(bench: Bench) -> None:
    """A converted node's rate among 20 M leaves, over that in a small state. BUILD/large-state keeps both, 3 GB."""
    large, small = large_state.cold_rates(bench.build, bench.build / "large-state", "log")
    at_least("the rate among 20 M leaves, over a small state's", large / small, 0.55)


def history(bench: Bench) -> None:
    """A converted sequencer's rate at the end of a long history, over that at its start."""
    count = max(2 * TURNS, bench.transactions // len(bench.transfers))
    words = bench.build / "tests/bench/bench_transfers", CHAIN_ID, sequencer.SENDERS, count * ROUNDS
    with Process(*words, stdout=subprocess.PIPE) as signer, \
            bench.network(bench.new, 1, "--storage.form=log") as (net, _):
        lines = (line.rstrip().encode() for line in itertools.islice(signer.stdout or (), sequencer.SENDERS, None))
        rates = [sequencer.throughput(net.base, list(itertools.islice(lines, len(bench.transfers))), 600)
                 for _ in range(count)]
    first, last = statistics.median(rates[:TURNS]), statistics.median(rates[-TURNS:])
    at_least(f"rate after {count * len(bench.transfers):,} transfers: {last:,.0f} over {first:,.0f}", last / first, 0.9)


def provers(bench: Bench) -> None:
    """Planning, recording, and the time under a stand-in GPU's lock."""
    for words in ("planning", bench.new, "--old", bench.old), ("prover_feed", bench.build, bench.old):
        run(sys.executable, "-m", f"tests.bench.{words[0]}", *words[1:], timeout=None, stdout=None)


PARTS: dict[str, Callable[[Bench], None]] = {part.__name__: part
                                             for part in (cores, receipts, store, state, history, provers)}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter,
                                     epilog="\n".join(f"{name}: {part.__doc__}" for name, part in PARTS.items()))
    parser.add_argument("build", type=Path)
    parser.add_argument("old", type=Path)
    parser.add_argument("parts", nargs="*", metavar="PART")
    parser.add_argument("--leaves", type=int, default=20_000_000, help="for `store`")
    parser.add_argument("--transactions", type=int, default=10_000_000, help="for `history`")
    options = parser.parse_intermixed_args()
    if unknown := set(options.parts) - set(PARTS):
        parser.error(f"no part {', '.join(sorted(unknown))}; there are {', '.join(PARTS)}")
    bench = Bench(options)
    gc.disable()  # a collection would show in the latencies
    for name in options.parts or PARTS:
        try:
            PARTS[name](bench)
        except NoFigure as why:
            row(name, "no figure", str(why), False)


if __name__ == "__main__":
    main()
