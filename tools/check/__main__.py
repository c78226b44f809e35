"""Runs rows of tests/checks.toml, from the repository's root. The Makefile calls this, and sets its variables."""
import argparse
import fcntl
import fnmatch
import os
import signal
import subprocess
import sys
import time
from pathlib import Path

from tools.check import audit, report
from tools.check.plan import Plan
from tools.check.run import Run
from tools.check.table import TIERS, Row, Table, UsageError, require

EXIT_USAGE, EXIT_STOPPED = 64, 130


def positive(text: str) -> float:
    if not 0 < float(text) < float("inf"):
        raise ValueError(text)
    return float(text)


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python3 -m tools.check", description=__doc__)
    parser.add_argument("names", nargs="*", metavar="ROW", help="by default all")
    parser.add_argument("--tier", choices=TIERS, help="only the rows that this tier adds to the one before it")
    parser.add_argument("--changed-since", metavar="COMMIT", help="only the campaigns that cover a changed file")
    parser.add_argument("--full", action="store_true", help="at full size, and with all real proofs")
    parser.add_argument("--resume", action="store_true", help="leave out what has passed with the same inputs")
    parser.add_argument("--dry-run", action="store_true", help="say which rows would run, and why")
    parser.add_argument("--build-only", action="store_true", help="install and build what the rows need")
    parser.add_argument("--table", action="store_true", help="print the rows with their last times")
    parser.add_argument("--audit", action="store_true", help="look for tests that no row runs")
    parser.add_argument("--jobs", type=positive, default=os.environ.get("JOBS") or len(os.sched_getaffinity(0)))
    parser.add_argument("--timeout-multiplier", type=positive, default=os.environ.get("TD_TIMEOUT_MULTIPLIER") or 4)
    return parser.parse_intermixed_args()


def changed_files(commit: str) -> list[str]:
    names = []
    for words in ["diff", "-z", "--name-only", "--no-renames", commit, "--"], ["ls-files", "-zo", "--exclude-standard"]:
        done = subprocess.run(["git", *words], capture_output=True, text=True)
        require(done.returncode == 0, f"commit {commit} is not in this clone", "run `git fetch --unshallow`")
        names += done.stdout.split("\0")
    return names


def select(table: Table, options: argparse.Namespace) -> list[Row]:
    rows = table.named(options.names) if options.names else list(table.rows.values())
    rows = [row for row in rows if options.tier in (None, row.tier)]
    require(rows, "no row is selected", "`make check-table` lists them")
    if options.changed_since:
        changed = changed_files(options.changed_since)
        rows = [row for row in rows if any(fnmatch.filter(changed, pattern) for pattern in row.covers)]
    return rows


def check(plan: Plan, rows: list[Row], options: argparse.Namespace) -> bool:
    began = time.monotonic()
    plan.folder.mkdir(parents=True, exist_ok=True)
    with (plan.folder / "lock").open("w") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            print(f"waiting for another run in {os.path.relpath(plan.folder)}", flush=True)
            fcntl.flock(lock, fcntl.LOCK_EX)
        print(f"checking {len(rows)} of {len(plan.table.rows)} rows; the logs are in {os.path.relpath(plan.folder)}",
              flush=True)
        has_all_tools = options.resume or any(row.tier != "test" for row in rows) or "CHECK_ALL_TOOLS" in os.environ
        run = Run(plan, rows, options.resume, has_all_tools)
        run.survey()
        if options.dry_run:
            report.show_due(run)
            return True
        run.execute(options.build_only)
        return report.show_end(run, time.monotonic() - began)


def main() -> int:
    options = arguments()
    for name, default in ("BUILD", "build"), ("VECTORS", "../shared/vectors"), ("SEED", "1"):
        os.environ.setdefault(name, default)
    cores = max(int(options.jobs), 1)
    os.environ.update(JOBS=str(cores), TD_TIMEOUT_MULTIPLIER=str(options.timeout_multiplier), PYTHONPATH=os.getcwd())
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        table = Table()
        rows = select(table, options)
        plan = Plan(table, Path(os.environ["BUILD"], "checks").resolve(), cores, options.timeout_multiplier,
                    options.full or options.audit)
        if options.table:
            report.show_table(plan, rows, with_programs=bool(options.names))
            return 0
        if options.audit:
            faults = list(audit.faults(plan))
            print(*faults, f"{int(not faults)} passed, {len(faults)} failed, 0 skipped", sep="\n")
            return 1 if faults else 0
        return 0 if check(plan, rows, options) else 1
    except UsageError as error:
        print(error, file=sys.stderr)
        return EXIT_USAGE
    except KeyboardInterrupt:
        print("\nstopped" + "; the same command resumes" * options.resume, file=sys.stderr)
        return EXIT_STOPPED


if __name__ == "__main__":
    sys.exit(main())
