"""Runs one command below a process that adopts all its descendants.

Local networks detach their nodes. Only their adopter learns their CPU time, and can end them after a hang."""
import contextlib
import ctypes
import os
import signal
import subprocess
import time
import traceback
from pathlib import Path

TIMED_OUT = 124  # as for timeout(1)
NOT_STARTED = 127
GRACE_S = 10  # for a test to show its logs and remove its files
NICE_MAX = 19
PR_SET_PDEATHSIG, PR_SET_CHILD_SUBREAPER = 1, 36
SIGNALS = {signal.SIGCHLD, signal.SIGTERM}


def _await_exit(pid: int, seconds: float) -> int | None:
    """Reaps children until that one ends, and returns its status as a shell does; None at SIGTERM or the deadline."""
    deadline = time.monotonic() + seconds
    while True:
        ended, status = os.waitpid(-1, os.WNOHANG)
        if ended == pid:
            code = os.waitstatus_to_exitcode(status)
            return code if code >= 0 else 128 - code
        if time.monotonic() >= deadline:
            return None
        if ended == 0:
            received = signal.sigtimedwait(SIGNALS, max(deadline - time.monotonic(), 0))
            if received and received.si_signo == signal.SIGTERM:
                return None


def _kill_descendants() -> None:
    """Kills generation after generation: the children of a killed child become this process's own."""
    with contextlib.suppress(ChildProcessError):
        while True:
            os.waitpid(-1, os.WNOHANG)
            for pid in filter(str.isdigit, os.listdir("/proc")):
                with contextlib.suppress(OSError):
                    if int(Path(f"/proc/{pid}/stat").read_bytes().rpartition(b")")[2].split()[1]) == os.getpid():
                        os.kill(int(pid), signal.SIGKILL)
            time.sleep(0.01)


def _reset_signals() -> None:
    signal.signal(signal.SIGINT, signal.SIG_DFL)  # a shell ignores it for a command in the background
    signal.pthread_sigmask(signal.SIG_SETMASK, [])


def _supervise(command: list[str], env: dict[str, str], cwd: Path, timeout_s: float) -> int:
    libc = ctypes.CDLL(None)
    for option, value in (PR_SET_PDEATHSIG, signal.SIGTERM), (PR_SET_CHILD_SUBREAPER, 1):
        if libc.prctl(option, ctypes.c_ulong(value), 0, 0, 0) != 0:
            raise OSError(f"prctl refuses option {option}")
    child = subprocess.Popen(command, env=env, cwd=cwd, stdin=subprocess.DEVNULL, preexec_fn=_reset_signals,
                             process_group=0)
    status = _await_exit(child.pid, timeout_s)
    if status is None:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(child.pid, signal.SIGTERM)
        _await_exit(child.pid, GRACE_S)
    _kill_descendants()
    return TIMED_OUT if status is None else status


def _yield_the_cores() -> None:
    """A local network's prover has the highest nice value too. Only the idle policy is below it: without that, the
    prover gets a small share, and must then prove all the blocks that were made while it waited."""
    os.nice(NICE_MAX)
    with contextlib.suppress(OSError):  # a sandbox may refuse it, which costs only time
        os.sched_setscheduler(0, os.SCHED_IDLE, os.sched_param(0))


def start(command: list[str], env: dict[str, str], cwd: Path, log: Path, timeout_s: float, background: bool) -> int:
    """Returns the id of a child that exits with the command's status once all that it has started is gone. SIGTERM
    or the caller's death ends the command early. The caller must have no threads."""
    with log.open("wb") as out:
        if pid := os.fork():
            return pid
        status = NOT_STARTED
        try:
            signal.pthread_sigmask(signal.SIG_BLOCK, SIGNALS)
            os.setpgid(0, 0)  # Ctrl-C is for the caller
            os.dup2(out.fileno(), 1)
            os.dup2(out.fileno(), 2)
            if background:
                _yield_the_cores()
            status = _supervise(command, env, cwd, timeout_s)
        except Exception:
            traceback.print_exc(limit=0)
        finally:
            os._exit(status)
