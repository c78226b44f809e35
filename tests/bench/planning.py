#!/usr/bin/env python3
"""What it costs to cut runs into jobs, beside an earlier release if one is named.

    planning.py TANDEM [--old TANDEM] [--runs N] [--transfers N] [--rounds N] [--json]

Each binary adds the jobs of the same runs to a new SQLite store with `tandem prover batch`, and both must add the same
jobs. That command first loads the guest and checks every run, which `tandem settle` does not repeat for each proof. So
the CPU time of a second command, which fails at the end of that check, is subtracted. The serial share is the part of
the rest that falls to the thread that adds the jobs, from the first job on. A missed target fails nothing."""
import argparse
import contextlib
import json
import os
import pathlib
import sqlite3
import statistics
import subprocess

from tests.bench.figures import row
from tests.lib.blocks import chain
from tests.lib.paths import scratch
from tools.lib.process import Process, cpu_s, run, thread_seconds

CPU_TARGET, SERIAL_TARGET = 0.75, 0.05


def write_runs(tandem, folder, count, transfers):
    """Each is a block of protocol version 2."""
    document = chain(transfers, count)
    document["chain"] = {"chainId": "0x1092", "gasLimit": "0x1c9c380", "version": "0x2"}
    for block in document["blocks"]:
        for transfer in block["transactions"]:
            transfer["gasLimit"] = hex(21000)
            transfer["to"] = "0x77" + transfer["to"][4:]  # so many would reach the system contracts
    (folder / "blocks.json").write_text(json.dumps(document))
    said = run(tandem, "exec", "block", folder / "blocks.json", "--each", "--witness", folder / "run").stdout
    assert said.count("success") == count * transfers, said[-1000:]
    return [folder / f"run.{i + 1}" for i in range(count)]


def main_thread_s(pid):
    return next(seconds for (thread, _), seconds in thread_seconds(pid).items() if thread == pid)


def batch(tandem, runs, code):
    """Returns the CPU seconds of all threads, those of the main thread from its first line on, and the jobs."""
    with scratch() as home, \
            Process(tandem, "prover", "batch", *runs, "--home", home, stdout=subprocess.PIPE) as process:
        process.stdout.readline()
        begun = main_thread_s(process.pid)
        process.stdout.read()
        os.waitid(os.P_PID, process.pid, os.WEXITED | os.WNOWAIT)  # a zombie still shows its times
        whole, serial = cpu_s(process.pid), main_thread_s(process.pid) - begun
        assert process.wait() == code, process.report()
        with contextlib.closing(sqlite3.connect(home / "data/jobs.db")) as store:
            return whole, serial, store.execute("SELECT id, key, kind, input FROM jobs ORDER BY id").fetchall()


def measure(tandem, runs, no_witness):
    checking, _, _ = batch(tandem, [*runs, no_witness], 1)
    whole, serial, jobs = batch(tandem, runs, 0)
    return whole - checking, serial, jobs


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("tandem", type=pathlib.Path)
    parser.add_argument("--old", type=pathlib.Path, help="what tools/old_release.sh 0.3 prints")
    parser.add_argument("--runs", type=int, default=16)
    parser.add_argument("--transfers", type=int, default=1428, help="in each run; a block holds 1,428")
    parser.add_argument("--rounds", type=int, default=3, help="figures are their median")
    parser.add_argument("--json", action="store_true")
    args = parser.parse_args()
    binaries = {"new": args.tandem} | ({"old": args.old} if args.old else {})
    with scratch() as folder:
        runs = write_runs(args.tandem, folder, args.runs, args.transfers)
        (folder / "no witness").write_text("none")
        rounds = [{name: measure(binary, runs, folder / "no witness") for name, binary in binaries.items()}
                  for _ in range(args.rounds)]
    assert len({tuple(jobs) for one in rounds for _, _, jobs in one.values()}) == 1, "the jobs differ"
    transfers = args.runs * args.transfers
    told = {name: {"us_per_transfer": 1e6 * statistics.median(one[name][0] for one in rounds) / transfers,
                   "serial_share": statistics.median(min(1, one[name][1] / one[name][0]) for one in rounds)}
            for name in binaries}
    if args.json:
        print(json.dumps(told))
        return
    new = told["new"]
    share = new["serial_share"]
    row("planning: CPU time a transfer", f"{new['us_per_transfer']:.0f} µs")
    row("planning: serial share", f"{share:.3f}", f"≤ {SERIAL_TARGET}", share <= SERIAL_TARGET)
    if args.old:
        ratio = new["us_per_transfer"] / told["old"]["us_per_transfer"]
        row("the earlier release: CPU time a transfer", f"{told['old']['us_per_transfer']:.0f} µs")
        row("the earlier release: serial share", f"{told['old']['serial_share']:.3f}")
        row("planning: CPU time over the earlier release's", f"{ratio:.2f}", f"≤ {CPU_TARGET}", ratio <= CPU_TARGET)


if __name__ == "__main__":
    main()
