#!/usr/bin/env python3
"""`make gpu-forecast`: what a worker with default options would prove on three cards, by model.py.

The kernels' counts come from the interpreter, and the host's times from this machine, which should be idle. The first
run proves the transfers on the CPU, which takes some minutes."""
import argparse
import collections
import dataclasses
import json
import pathlib

from tests.lib.paths import ROOT
from tests.prover.cuda.forecast.model import CARDS, Card, Command, Turn, turn_of
from tests.prover.cuda.sass.decode import decode
from tools.lib.process import run

HOST_CORES = 16
JOINS = 1 / 3  # for each segment, since a join has four children
GROUPS = {"transforms": ("ntt_low", "ntt_high", "intt_low", "intt_high", "twiddles"),
          "quotients": ("quotient", "split"), "hashing": ("p2_leaves", "p2_nodes", "p2_grind"),
          "rows and lookups": ("expand", "expand_calls", "expand_hashes", "lookups"),
          "buses": ("fractions", "scan", "running_sum"), "openings and folds": ("powers", "dot", "mix", "deep", "fold"),
          "copies": ("copies", "gather"), "waiting for uploads": ("waiting for uploads",),
          "waiting for the host": ("waiting for the host",)}


@dataclasses.dataclass
class Job:
    """A segment, with its leaf if the CPU has proven it before; or a join."""
    card: str
    children: int
    turns: list[list[Command]] = dataclasses.field(default_factory=list)
    gaps: list[list[float]] = dataclasses.field(default_factory=list)
    host_s: float = 0
    verify_s: float = 0


def read_jobs(log: str) -> list[Job]:
    jobs: list[Job] = []
    for line in log.splitlines():
        word, *rest = line.split()
        if word == "job":
            jobs.append(Job(line.split("card=")[1], int(rest[0].removeprefix("children="))))
        elif word == "turn":
            jobs[-1].turns.append([])
        elif word == "gaps":
            jobs[-1].gaps.append([int(gap) / 1e9 for gap in rest])
        elif word == "host":
            jobs[-1].host_s, jobs[-1].verify_s = (int(number) / 1e9 for number in rest)
        elif word != "threads":
            jobs[-1].turns[-1].append(Command.parse(line))
    return jobs


@dataclasses.dataclass
class Cost:
    """Seconds for some proofs: of the card, of a core of the host, and of the latter the part during turns."""
    turn: Turn = dataclasses.field(default_factory=Turn)
    host_s: float = 0
    in_turn_s: float = 0

    def add(self, other: Cost, times: float) -> None:
        for mine, theirs in (self.turn.by_kernel, other.turn.by_kernel), (self.turn.by_limit, other.turn.by_limit):
            mine.update({name: times * seconds for name, seconds in theirs.items()})
        self.host_s += times * other.host_s
        self.in_turn_s += times * other.in_turn_s


@dataclasses.dataclass
class Forecast:
    card: Card
    logs: dict[str, str]
    slowness: float
    has_cache: bool

    def __post_init__(self) -> None:
        self.threads = int(self.logs["ether"].split()[-1])
        self.jobs = {name: [job for job in read_jobs(log) if job.card == self.card.name]
                     for name, log in self.logs.items()}

    def cost(self, job: Job) -> Cost:
        host_s, gaps = job.host_s, job.gaps
        if job.children:  # it ended before its own proof was verified, and may have had fewer children
            host_s += job.verify_s / job.children * (5 - job.children)
        cost = Cost(host_s=self.slowness * host_s, in_turn_s=self.slowness * sum(map(sum, gaps)))
        for commands, its_gaps in zip(job.turns, gaps, strict=True):
            cost.add(Cost(turn_of(self.card, commands, [self.slowness * gap for gap in its_gaps], self.has_cache)), 1)
        return cost

    def workload(self, name: str) -> Cost:
        """The cost of all its segments, with their leaves and joins."""
        total, join = Cost(), self.cost(next(job for job in self.jobs["ether"] if job.children))
        for job in self.jobs[name]:
            if not job.children:
                total.add(self.cost(job), 1)
                total.add(join, JOINS)
        return total

    def seconds(self, cost: Cost) -> tuple[float, str]:
        """Returns the time that this takes a worker among many such proofs, and what limits it."""
        card_s = sum(cost.turn.by_kernel.values())
        return max((card_s, f"the card's {max(cost.turn.by_limit, key=cost.turn.by_limit.__getitem__)}"),
                   ((card_s + cost.host_s - cost.in_turn_s) / self.threads, "prover.in_flight"),
                   (cost.host_s / HOST_CORES, "the host's cores"))


def record(build: pathlib.Path, witnesses: pathlib.Path) -> dict[str, str]:
    """Returns the recorder's notes for each workload."""
    folder = build / "forecast"
    code = decode(build / "prover/cuda/kernels.fatbin", folder, [card.architecture for card in CARDS])
    assert len(code) == len(CARDS), "the kernels need nvcc 12.8 or later, and GPU_CODE=all"
    cards = [f"{card.name},{card.memory_bytes},{card.cache_bytes},{code[card.architecture]}" for card in CARDS]
    logs = {}
    for name in "ether", "swap3":
        words = [build / "tests/prover/cuda/forecast/gpu_record", build / "tandem-guest.elf", witnesses,
                 witnesses / f"{name}.witness"]
        run(*words, timeout=None)
        logs[name] = run(*words, *cards, timeout=None).stdout
        (folder / f"{name}.log").write_text(logs[name])
    return logs


def sizes_of(tandem: pathlib.Path, witnesses: pathlib.Path) -> dict[str, tuple[int, int]]:
    """Makes the workloads, and returns the transactions and the gas of each."""
    run("node", ROOT / "tests/prover/segment/corpus.mjs", tandem, witnesses, "ether", "swap3", timeout=None)
    sizes = {}
    for name in "ether", "swap3":
        lines = run(tandem, "exec", "block", witnesses / f"{name}.json", "--json").stdout.splitlines()
        receipts = [receipt for line in lines for receipt in json.loads(line).get("transactions", [])]
        sizes[name] = len(receipts), sum(int(str(receipt["gasUsed"]), 0) for receipt in receipts)
    return sizes


def figures(card: Card, logs: dict[str, str], sizes: dict[str, tuple[int, int]], slowness: float) -> dict[str, object]:
    forecast, uncached = (Forecast(card, logs, slowness, has_cache) for has_cache in (True, False))
    segments = sum(not job.children for job in forecast.jobs["ether"])
    cost, transfers = forecast.workload("ether"), sizes["ether"][0]
    seconds, limit = forecast.seconds(cost)
    card_s = sum(cost.turn.by_kernel.values())
    leaves_s = sum(slowness * job.host_s for job in forecast.jobs["ether"] if not job.children)
    groups = {group: 1e3 * sum(cost.turn.by_kernel[name] for name in names) / segments
              for group, names in GROUPS.items()}
    assert abs(sum(groups.values()) - 1e3 * card_s / segments) < 1e-6, "GROUPS lacks a kernel"
    return {"transfers a second": transfers / seconds, "limited by": limit,
            "transfers a second without the L2 cache": transfers / uncached.seconds(uncached.workload("ether"))[0],
            "seconds for a million gas of Uniswap V3 swaps":
                forecast.seconds(forecast.workload("swap3"))[0] / sizes["swap3"][1] * 1e6,
            "dollars for a million transfers": card.dollars_an_hour / 3600 * seconds / transfers * 1e6,
            "threads that it needs": 1 + (cost.host_s - cost.in_turn_s) / card_s,
            "threads that it has": forecast.threads,
            "host's core-seconds for a segment with its leaf": leaves_s / segments,
            "card's ms for a segment, its leaf and a third of a join": 1e3 * card_s / segments,
            **{f"  {group}": ms for group, ms in groups.items()}}


def table(columns: dict[str, dict[str, object]]) -> str:
    def cell(value: object) -> str:
        if not isinstance(value, float):
            return str(value)
        return f"{value:,.0f}" if value >= 100 else f"{value:.3g}"
    rows = collections.defaultdict(list)
    for column in columns.values():
        for name, value in column.items():
            rows[name].append(cell(value))
    return "\n".join([f"| a model that no device has confirmed | {' | '.join(columns)} |",
                      "| --- |" + " --: |" * len(columns),
                      *(f"| {name} | {' | '.join(cells)} |" for name, cells in rows.items())])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build", type=lambda text: pathlib.Path(text).resolve())
    parser.add_argument("--slowness", type=float, default=1, metavar="FACTOR", help="of a host, beside this machine")
    parser.add_argument("--again", action="store_true", help="use the notes of the last run")
    args = parser.parse_args()
    witnesses = args.build / "forecast"
    witnesses.mkdir(exist_ok=True)
    sizes = sizes_of(args.build / "tandem", witnesses)
    logs = ({name: (witnesses / f"{name}.log").read_text() for name in sizes} if args.again
            else record(args.build, witnesses))
    print(table({card.name: figures(card, logs, sizes, args.slowness) for card in CARDS}))


if __name__ == "__main__":
    main()
