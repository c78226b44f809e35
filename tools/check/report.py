"""Prints the end of a run, and the table with its last times."""
import os

from tools.check import records, tally
from tools.check.plan import Plan
from tools.check.run import Run
from tools.check.table import TIERS, Row

# tally.py has no annotations.
# mypy: allow-untyped-calls


def show_due(run: Run) -> None:
    for one in run.rows:
        if why := "; ".join(one.errors) or one.why_due:
            print(f"due    {one.row.name}: {why}")
    print(f"{sum(bool(one.errors or one.why_due) for one in run.rows)} of {len(run.rows)} rows would run")


def show_end(run: Run, wall_s: float) -> bool:
    """Closes with "N passed, N failed, N skipped", and returns whether all rows have passed."""
    results = [result for one in run.rows for result in one.record.results.values()]
    reasons = [reason for result in results for reason in result.skips]
    print()
    tally.show_skips(reasons, run.plan.folder / "skipped.txt")
    for one in run.rows:
        if one.record.cpu_s > one.row.cpu and not (one.row.short and run.plan.is_full):
            print(f"over budget: {one.row.name} took {one.record.cpu_s:.0f} s of CPU, and has {one.row.cpu:g}")
    # Last, since often only the end of a log is kept.
    for task in dict.fromkeys(task for one in run.rows for task in one.failed_tasks):
        tally.show_output({"name": task.name, "result": os.path.relpath(task.log),
                           "stdout": task.log.read_text(errors="replace")})
    failed = 0
    for one in run.rows:
        for error in one.errors:
            print(f"failed: {one.row.name}: {error.removeprefix(one.row.name + ': ')}")
        failed += max(sum(result.failed for result in one.record.results.values()), bool(one.errors))
    standing = sum(not one.why_due and not one.errors for one in run.rows)
    preparing_s = sum(task.cpu_s for task in run.plan.preparations.values())
    print(f"{len(run.rows) - standing} rows ran in {wall_s:.0f} s, with {preparing_s:.0f} s of CPU to build and "
          f"{sum(task.cpu_s for task in run.owners):.0f} s to test"
          + (f"; the earlier results of {standing} stand" if standing else ""))
    print(f"{sum(result.passed for result in results)} passed, {failed} failed, {len(reasons)} skipped", flush=True)
    return failed == 0


def _line(name: str, proof: str, budget_s: float, wall_s: float, cpu_s: float, about: str) -> None:
    budget, wall, cpu = (f"{seconds:.0f}" if seconds else "-" for seconds in (budget_s, wall_s, cpu_s))
    print(f"{name:22}{proof:6}{budget:>6}{cpu:>6}{wall:>6}  {about}".rstrip())


def show_table(plan: Plan, rows: list[Row], with_programs: bool) -> None:
    print("Seconds of CPU allowed, and of CPU and wall time in the last run, added up over a row's programs.")
    groups = {tier: [row for row in rows if row.tier == tier] for tier in TIERS}
    for tier, members in (groups | {"campaigns": [row for row in rows if row.covers]}).items():
        if not members:
            continue
        print(f"\n{'tier ' + tier:22}proof budget   CPU  wall")
        plan.is_full = tier not in TIERS
        found = [records.load(plan.folder_of(row)) for row in members]
        for row, record in zip(members, found):
            proof = {"none": "", "full": "real" if plan.is_full else "mock"}.get(row.proof, row.proof)
            has_failed = any(result.failed for result in record.results.values())
            _line(row.name, proof, 0 if plan.is_full else row.cpu, record.wall_s, record.cpu_s,
                  "FAILED: " * has_failed + row.about)
            for name, result in sorted(record.results.items(), key=lambda item: -item[1].cpu_s) * with_programs:
                _line("", "", 0, result.wall_s, result.cpu_s, f"  {name}")
        budget_s = sum(row.cpu for row in members)
        _line(f"sum of {tier}", "", 0 if plan.is_full else budget_s,
              sum(record.wall_s for record in found), sum(record.cpu_s for record in found), "")
