#!/usr/bin/env python3
"""How many transfers a second the job store carries on PostgreSQL, with workers that only pretend (job_store.c).

    job_store.py BENCH_JOB_STORE [--workers N] [--levels N] [--job-ms N]

The server is a new one in /tmp, with PostgreSQL's default settings, so it syncs its commits. It shares this machine's
cores with the workers, which hash all that they send and get. Its own CPU time tells what a server alone would do."""
import argparse
import json
import os
import pathlib
import subprocess

from tests.bench.figures import row
from tests.lib.postgres import Postgres
from tools.lib.process import Process, stat

RATE_TARGET = 10000


def server_cpu_s(server):
    """Sums the postmaster's, that of its ended children, and that of its living ones."""
    master = (server.folder / "data/postmaster.pid").read_text().split()[0]
    family = [fields for pid in os.listdir("/proc")
              if pid.isdigit() and (fields := stat(pid)) and master in (pid, fields[1])]
    return sum(int(ticks) for fields in family for ticks in fields[11:15]) / os.sysconf("SC_CLK_TCK")


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("bench", type=pathlib.Path)
    parser.add_argument("--workers", type=int, default=16)
    parser.add_argument("--levels", type=int, default=4, help="of joins; 4 are 256 segments and take 2 GB of disk")
    parser.add_argument("--job-ms", type=int, default=0, help="how long a worker pretends to prove")
    args = parser.parse_args()
    with Postgres(settings=f"-c max_connections={args.workers + 10}") as server, \
            Process(args.bench, f"{server.url}/postgres", args.workers, args.levels, args.job_ms,
                    stdout=subprocess.PIPE) as bench:
        bench.stdout.readline()
        before = server_cpu_s(server)
        said = bench.stdout.read()
        assert bench.wait() == 0, bench.report()
        cpu = server_cpu_s(server) - before
        log_bytes = int(server.sql("SELECT pg_current_wal_lsn() - '0/0'"))
    told = json.loads(said)
    transfers = told["transfers"]
    rate = transfers / (told["proven"] + told["dropping"])
    row(f"job store: transfers a second with {args.workers} workers", f"{rate:.0f}",
        f"≥ {RATE_TARGET}", rate >= RATE_TARGET)
    row("while adding, which one connection does", f"{transfers / told['added']:.0f}")
    row("the server's CPU time a transfer", f"{1e6 * cpu / transfers:.1f} µs")
    row("its write-ahead log a transfer", f"{log_bytes / transfers / 1000:.1f} KB")
    row("dropping a million transfers' jobs", f"{1e6 * told['dropping'] / transfers:.1f} s")


if __name__ == "__main__":
    main()
