#!/usr/bin/env python3
"""Our interpreter beside a second one, on the same bytecode, in turns: `make bench` runs it.

    peer.py BENCH_EXECUTOR [--quick]

The second one is the EVM of anvil (revm), a program inside an npm package that `make npm` installs.
Each program runs with two iteration counts and the difference counts, so that a request's cost
drops out.  Ours is timed by its thread's CPU clock, anvil by the CPU time of all its threads.
Anvil keeps its inspector attached to every call, as it does in use: revm alone would be faster."""
import json
import os
import statistics
import subprocess
import sys

from tests.lib.anvil import Anvil
from tests.lib.paths import ANVIL
from tools.lib.process import run

ROUNDS = 9  # odd, as the other benchmarks' runs
CALLER = "0x000000000000000000000000000000000000ca11"
PROGRAM = "0x0000000000000000000000000000000000001000"
GAS = hex(1 << 40)
# Anvil's command line.  Prague: the rules of our interpreter (Osaka caps a transaction's gas).
OPTIONS = ["--hardfork", "prague", "--no-mining", "--disable-block-gas-limit"]


class Peer(Anvil):
    def __init__(self):
        super().__init__(*OPTIONS)
        self.version = run(ANVIL, "--version").stdout.split()[2]

    def cpu_ns(self):
        """Nanoseconds its threads have run; a thread that ended takes its own with it."""
        total, tasks = 0, "/proc/%d/task" % self.process.pid
        for task in os.listdir(tasks):
            with open("%s/%s/schedstat" % (tasks, task)) as f:
                total += int(f.read().split()[0])
        return total

    def call_ns(self, accounts):
        begin = self.cpu_ns()
        self("eth_call", {"from": CALLER, "to": PROGRAM, "gas": GAS}, "latest", accounts)
        return self.cpu_ns() - begin

    def iteration_ns(self, program):
        few, many = (self.call_ns(accounts) for accounts in program["runs"])
        return (many - few) / (program["counts"][1] - program["counts"][0])


class Ours:
    def __init__(self, path):
        self.process = subprocess.Popen([path, "--peer"], stdin=subprocess.PIPE,
                                        stdout=subprocess.PIPE, text=True)
        self.programs = [json.loads(line) for line in iter(self.process.stdout.readline, "\n")]

    def iteration_ns(self, number):
        self.process.stdin.write("%d\n" % number)
        self.process.stdin.flush()
        return float(self.process.stdout.readline())

    def close(self):
        self.process.stdin.close()
        self.process.wait()


def compare(ours, anvil, rounds):
    series = [([], []) for _ in ours.programs]
    for accounts in (p["runs"][0] for p in ours.programs):
        anvil.call_ns(accounts)  # threads and pages are there
    for _ in range(rounds):
        for number, program in enumerate(ours.programs):
            series[number][0].append(ours.iteration_ns(number))
            series[number][1].append(anvil.iteration_ns(program))
    return series


def show(ours, anvil, series):
    print("second EVM: anvil %s (revm, its inspector attached), %d runs in turn, ns of CPU per"
          " iteration" % (anvil.version, len(series[0][0])))
    print("  %-44s %10s %10s %8s  %s" % ("median", "ours", "anvil", "ratio", "ratio min..max"))
    for program, (a, b) in zip(ours.programs, series):
        ratios = [x / y for x, y in zip(a, b)]
        print("  %-44s %10.1f %10.1f %8.3f  %.3f..%.3f" % (
            program["name"], statistics.median(a), statistics.median(b),
            statistics.median(ratios), min(ratios), max(ratios)))


def main():
    if ANVIL is None or not os.path.exists("/proc/self/schedstat"):
        print("skipped: no second EVM here (`make npm` installs anvil; its CPU time needs Linux)")
        return 0
    ours = Ours(sys.argv[1])
    try:
        with Peer() as anvil:
            show(ours, anvil, compare(ours, anvil, 1 if "--quick" in sys.argv[2:] else ROUNDS))
    finally:
        ours.close()
    return 0


if __name__ == "__main__":
    sys.exit(main())
