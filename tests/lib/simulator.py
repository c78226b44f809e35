"""Runs programs and scenarios in the simulator of whole processes."""
import functools
import json
import os
import re
import sys

from tools.lib.process import Result, run

UNAVAILABLE, UNSIMULATED, HUNG = 69, 85, 86


@functools.cache
def obstacle(tandem) -> str:
    """Why a test cannot use the simulator here, in words that tools/check accepts; or nothing."""
    done = run(tandem, "sim", "run", "--", "true", code=None)
    assert done.returncode in (0, UNAVAILABLE), done.text()
    return f"this machine cannot simulate ({' '.join(done.stderr.split())})" if done.returncode else ""


def enter_simulator(tandem, *variables):
    """Runs this program again inside, with the seed TD_SEED and these variables of the environment, and exits with its
    status. Returns inside, and where the test must run in real time."""
    if "TD_SIMULATED" in os.environ:
        return
    wants_real_time = "TD_REAL_TIME" in os.environ
    if wants_real_time or obstacle(tandem):
        print("in real time, since", "TD_REAL_TIME is set" if wants_real_time else obstacle(tandem), flush=True)
        return
    sys.exit(run(tandem, "sim", "run", "--seed", os.environ.get("TD_SEED", 1), "--env",
                 ",".join(("TD_SIMULATED=1", "PYTHONDONTWRITEBYTECODE=1", *variables)), "--limit", "1d",
                 "--", sys.executable, *sys.orig_argv[1:], code=None, stdout=None, stderr=sys.stdout).returncode)


def digest(done: Result) -> str:
    return re.search(r"^\d+ calls in .* digest ([0-9a-f]{16})$", done.text(), re.M)[1]


def failed_checks(done: Result) -> dict[str, str]:
    """By name, what each check of a scenario that has failed says."""
    return {name.strip(): text for name, text in re.findall(r"^  ✗ (.{15}) (.*)", done.stdout, re.M)}


def table(header, **keys) -> str:
    """Of a scenario. A key that is a word of Python's ends in an underscore."""
    return f"[[{header}]]\n" + "".join(f"{key.rstrip('_')} = {json.dumps(value)}\n" for key, value in keys.items())


def fault(kind, **keys) -> str:
    return table("fault", kind=kind, **keys)


def command(name, script, **keys) -> str:
    return table("command", name=name, run=script, **keys)
