"""Results, closed by the line that tools/check counts."""
import sys
import time
import unittest

from tools.lib.process import show_logs

BEGIN = time.monotonic()


class _Result(unittest.TextTestResult):
    """Shows the ends of the logs before a failed test's clean-up removes them."""

    def addFailure(self, test, err):
        show_logs()
        super().addFailure(test, err)

    def addError(self, test, err):
        show_logs()
        super().addError(test, err)


def run_counted(module):
    """Run the module's tests; print "SKIP name: reason" per skip and the closing line; return the
    exit status."""
    suite = unittest.defaultTestLoader.loadTestsFromModule(sys.modules[module])
    result = unittest.TextTestRunner(stream=sys.stderr, verbosity=1, resultclass=_Result).run(suite)
    for case, reason in result.skipped:
        print(f"SKIP {case.id()}: {reason}")
    bad = {case.id().split(" (")[0] for case, _ in result.failures + result.errors}
    bad |= {case.id() for case in result.unexpectedSuccesses}
    # A failed class set-up is an error of its own that testsRun does not count.
    passed = max(0, result.testsRun - len(bad) - len(result.skipped))
    print(f"{passed} passed, {len(bad)} failed, {len(result.skipped)} skipped")
    return 0 if result.wasSuccessful() else 1


def skip_unless(condition, reason):
    """Otherwise the whole program counts as one skipped test, and ends."""
    if not condition:
        print(f"SKIP {reason}\n0 passed, 0 failed, 1 skipped")
        sys.exit(0)


# ---- for campaigns, which end at their first failure


def say(text):
    print(f"{time.monotonic() - BEGIN:5.0f} s  {text}", flush=True)


def passed(what):
    say(f"✓ {what}")


def check(holds, what):
    if not holds:
        sys.exit(f"FAILED: {what}")
    passed(what)


def expect(got, wanted, what):
    assert got == wanted, f"{what}: {got!r}, expected {wanted!r}"
