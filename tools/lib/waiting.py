"""Waiting for what cannot call back."""
import os
import time
from collections.abc import Callable
from typing import Any

Errors = type[Exception] | tuple[type[Exception], ...]
DEADLINE_S = 60
PATIENCE_S = 600  # for anything on a network but a proof: the contracts may have to be compiled first
MULTIPLIER = float(os.environ.get("TD_TIMEOUT_MULTIPLIER") or 1)


def scaled(seconds: Any) -> Any:
    """A deadline only ends a hang, so it grows with the runner's multiplier. This library scales what it is given."""
    return seconds and seconds * MULTIPLIER


def until(what: str, condition: Callable[[], Any], seconds: float = DEADLINE_S, every: float = 0.1,
          ignore: Errors = ()) -> Any:
    """The first true value of condition(), asked at most `every` seconds apart: more often at first, since most waits
    are short. An exception of the classes in `ignore` counts as false: OSError, for a server that is starting."""
    end, pause, error = time.monotonic() + scaled(seconds), every / 8, None
    while time.monotonic() < end:
        try:
            if value := condition():
                return value
        except ignore as ignored:
            error = ignored
        time.sleep(pause)
        pause = min(2 * pause, every)
    raise AssertionError(f"not within {scaled(seconds):g} s: {what}") from error


def wait_for(what: str, condition: Callable[[], Any], seconds: float = PATIENCE_S, every: float = 0.4) -> Any:
    """As until(), for what takes a network many blocks. A server that does not answer yet counts as false."""
    return until(what, condition, seconds, every, OSError)
