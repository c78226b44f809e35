"""Count test cases instead of test programs.

What counts as one test:
  - each case of a Criterion program (its synthesis line holds the totals, its log the skips);
  - each case of a program whose output ends with "N passed, N failed, N skipped";
  - otherwise the program itself: exit 0 passed, 77 skipped, anything else failed.

A program that dies, times out or stops before its report adds at least one failure, and so does a
skip that names no reason.
"""
import os
import re

CLOSING = re.compile(r"^(\d+) passed, (\d+) failed, (\d+) skipped$", re.M)
# Not anchored to the start of a line: a case may leave its own output without a line end.
SYNTHESIS = re.compile(
    r"\[====\] Synthesis: Tested: (\d+) \| Passing: (\d+) \| Failing: (\d+) \| Crashing: (\d+)")
CRITERION_SUITE = re.compile(r"\[====\] Running (\d+) tests? from ")
CRITERION_SKIP = re.compile(r"\[SKIP\] (\S+?::\S+?): ?(.*)$", re.M)
CRITERION_FAIL = re.compile(r"\[FAIL\] (\S+?::\S+?):")
CRITERION_ROUTINE = re.compile(r"\[(RUN |PASS|SKIP|====)\] |\[----\] Criterion v")
SKIP_LINE = re.compile(r"^SKIP\b[: ]*(.*)$", re.M)
# Criterion's own words for `.disabled = true`, which give a person no reason.
NO_REASON = {"", "Test is disabled", "Suite is disabled", "test was skipped"}
OUTPUT_LINES_SHOWN = 60


class Tally:
    """Counts, the reasons of skips, and what went wrong."""

    def __init__(self, passed=0, failed=0, skipped=0):
        self.passed, self.failed, self.skipped = passed, failed, skipped
        self.reasons, self.problems = [], []

    def fail(self, problem):
        self.failed += 1
        self.problems.append(problem)

    def skip(self, name, reason):
        """One skipped case; without a reason it counts as a failure."""
        if reason.strip() in NO_REASON:
            self.fail(f"{name}: skipped without a reason")
        else:
            self.skipped += 1
            self.reasons.append(f"{name}: {reason.strip()}")


def tally_criterion(name, result, log):
    runs = SYNTHESIS.findall(log)  # a test may start one program in several builds
    tally = Tally()
    if not runs:
        tally.fail(f"{name}: {result}: died before Criterion's synthesis line")
        return tally
    tested, passing, failing, _ = (sum(map(int, column)) for column in zip(*runs))
    tally.passed, tally.failed = passing, failing
    if failing:
        cases = ", ".join(CRITERION_FAIL.findall(log))
        tally.problems.append(f"{name}: {failing} of {tested} cases failed: {cases}")
    skips = CRITERION_SKIP.findall(log)
    for case, reason in skips:
        tally.skip(f"{name} {case}", reason)
    planned = sum(map(int, CRITERION_SUITE.findall(log)))
    if planned == 0:
        tally.fail(f"{name}: holds no test case")
    elif planned != tested + len(skips):
        tally.fail(f"{name}: {planned} cases planned, {tested} ran and {len(skips)} were skipped")
    return tally


def tally_reporting(name, out):
    passed, failed, skipped = map(int, CLOSING.findall(out)[-1])
    reasons = [reason for reason in SKIP_LINE.findall(out) if reason.strip()][:skipped]
    tally = Tally(passed, failed, len(reasons))
    tally.reasons = [f"{name}: {reason}" for reason in reasons]
    if failed:
        tally.problems.append(f"{name}: {failed} cases failed")
    for _ in range(skipped - len(reasons)):
        tally.fail(f"{name}: skipped without a reason")
    if passed + failed + skipped == 0:
        tally.fail(f"{name}: holds no test case")
    return tally


def tally_test(entry, is_criterion):
    """Count one program: its name, result, returncode, stdout and stderr."""
    name, result = entry["name"], entry["result"]
    out, err = entry.get("stdout", ""), entry.get("stderr", "")
    if result == "SKIP":
        tally = Tally()
        found = SKIP_LINE.search(out) or SKIP_LINE.search(err)
        tally.skip(name, found[1] if found else "")
        return tally
    if is_criterion:
        tally = tally_criterion(name, result, err + out)
    elif CLOSING.search(out):
        tally = tally_reporting(name, out)
    elif result in ("OK", "EXPECTEDFAIL"):
        return Tally(passed=1)
    else:
        tally = Tally()
        tally.fail(f"{name}: {result}")
        return tally
    if result not in ("OK", "EXPECTEDFAIL") and tally.failed == 0:
        tally.fail(f"{name}: {result} after a clean report (exit status {entry.get('returncode')})")
    return tally


def links_criterion(command, build):
    """Whether the command runs a program that loads Criterion, directly or as a wrapper's argument, so
    that its report may be demanded."""
    def loads(word):
        path = build / word  # an absolute word replaces `build`; meson runs tests there
        return os.path.isfile(path) and os.access(path, os.X_OK) and b"libcriterion.so" in path.read_bytes()
    return any(loads(word) for word in command)


def show_skips(reasons, listing):
    """A line for each reason, with the first case that gave it; every case goes into `listing`."""
    alike = {}
    for line in reasons:
        alike.setdefault(line.rpartition(": ")[2], []).append(line)
    for first, *others in alike.values():
        print(f"skipped: {first}" + (f" (and {len(others)} more cases)" if others else ""))
    if listing.parent.is_dir():
        listing.write_text("".join(f"{line}\n" for line in reasons))
    if len(alike) < len(reasons):
        print(f"every skipped case is in {listing}")


def show_output(entry):
    """What a failed program wrote. Criterion's lines about sound cases are left out, unless it did not
    get to its end: then they tell which case was running."""
    print(f"\n--- {entry['name']}: {entry['result']} ---")
    for stream in ("stdout", "stderr"):
        lines = [line for line in entry.get(stream, "").splitlines() if line.strip()]
        if SYNTHESIS.search(entry.get(stream, "")):
            lines = [line for line in lines if not CRITERION_ROUTINE.match(line)]
        if len(lines) > OUTPUT_LINES_SHOWN:
            print(f"    ({len(lines) - OUTPUT_LINES_SHOWN} earlier lines of {stream} left out)")
        for line in lines[-OUTPUT_LINES_SHOWN:]:
            print(f"    {line}")
