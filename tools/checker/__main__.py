"""Checks the prover's tables, circuits and verifiers. docs/internals/checked.md says what that proves."""
import argparse
import functools
import os
import subprocess
import sys
from pathlib import Path

from checker import compiled, faults, mutants, runner, second_solver, tables
from checker.circuits import jobs as circuits
from checker.export import Export
from checker.job import Job
from checker.run import coq, premises
from checker.verifiers import jobs as verifiers

PARTS = ("rows", "circuits", "faults", "lemmas", "long")


def _jobs(part: str, build: Path, export: Export, one_in: int) -> list[Job]:
    if part == "rows":
        checks = (
            compiled.copies_are_equal,
            compiled.buses_are_logup,
            compiled.evaluators_agree,
            compiled.manuals_agree,
        )
        return [
            *tables.jobs(export),
            *premises.jobs(export),
            *(
                Job(
                    check.__name__.replace("_", " "),
                    functools.partial(check, export),
                    [export.text, *export.samples.values()],
                )
                for check in checks
            ),
        ]
    if part == "circuits":
        return [*circuits.jobs(build), *verifiers.jobs(build)]
    if part == "faults":
        return [*faults.jobs(export), *circuits.fault_jobs(build)]
    if part == "lemmas":
        return coq.jobs()
    return [*mutants.jobs(export, one_in), *second_solver.jobs(export),
            *[*circuits.long_jobs(build), *verifiers.long_jobs(build)][::one_in]]


def _summary(export: Export, results: list[runner.Result]) -> str:
    """Only a table that passed its own job counts."""
    specified = {name for result in results if result.claims for name in result.job.tables}
    counts = [f"{len(names & specified)} of {len(names)}" for names in (
        export.chips.keys() - export.of_circuits - {"edge"}, export.of_circuits - {"circuit edge"})]
    return (f"{counts[0]} kinds of table and {counts[1]} circuit tables meet their specifications; "
            f"{sum(result.claims for result in results):,} claims; {len(tables.UNSPECIFIED)} open items")


def main() -> int:
    parser = argparse.ArgumentParser(prog="tools/checker.sh", description=__doc__)
    parser.add_argument("names", nargs="*", metavar="JOB", help="run only the jobs whose names end like this")
    parser.add_argument("--build", type=Path, default=Path("build"))
    parser.add_argument("--part", action="append", choices=PARTS, help="default: all but `long`")
    parser.add_argument("--tenth", action="store_true", help="of the part `long`, every tenth mutant and circuit")
    parser.add_argument("--resume", action="store_true", help="leave out what has passed with the same inputs")
    parser.add_argument("--for-keys", action="store_true", help="fail if any table lacks a specification")
    parser.add_argument("--jobs", type=int, default=os.cpu_count())
    options = parser.parse_args()
    build: Path = options.build.resolve()
    parts, names = options.part or PARTS[:-1], tuple(options.names or [""])
    try:
        export = Export(build)
        jobs = [job for part in parts for job in _jobs(part, build, export, 10 if options.tenth else 1)
                if job.name.endswith(names)]
    except (OSError, subprocess.CalledProcessError) as error:
        print(f"FAIL the export: {error}. `make checked` builds the exporters, which abort if the honest prover fails.")
        print("0 passed, 1 failed, 0 skipped")
        return 1
    if not jobs:
        parser.error("no job has such a name")

    results = []
    for result in runner.run(jobs, build / "checked", options.resume, options.jobs):
        results.append(result)
        took = "as before" if result.cpu_seconds is None else f"{result.cpu_seconds:.1f} s"
        print(f"ok   {result.job.name}: {result.claims} claims, {took}" if result.claims else
              f"FAIL {result.job.name}: {result.error}", flush=True)
    for name, (level, claim) in tables.UNSPECIFIED.items():
        print(f"open {name} is only {level.value}: {claim}")
    failed = [result.job.name for result in results if not result.claims]
    print(f"{len(results) - len(failed)} passed, {len(failed)} failed, 0 skipped")
    if failed:
        print(f"failed: {'; '.join(failed)}")
    if "rows" in parts and not options.names:
        print(_summary(export, results))
    return 1 if failed or options.for_keys and tables.UNSPECIFIED else 0


if __name__ == "__main__":
    sys.exit(main())
