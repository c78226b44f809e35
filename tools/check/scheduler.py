"""Runs tasks side by side, as far as their order, their locks and the cores allow.

A task with a `load` mostly waits, and must answer in time: it runs at the usual priority, beside as many others as
their loads allow. All other tasks compute at the lowest priority, and so take what the first kind leaves idle."""
import contextlib
import dataclasses
import os
import signal
import sys
import time
from collections.abc import Callable
from pathlib import Path

from tools.check import supervisor

# A network takes up to three of the 29 ranges of ports in tools/lib/ports.py, and most take one.
WAITING_TASKS_MAX = 10
POLL_S = 0.02


@dataclasses.dataclass(eq=False)
class Task:
    name: str
    command: list[str]
    log: Path
    timeout_s: float
    env: dict[str, str] = dataclasses.field(default_factory=dict)
    cwd: Path = Path(".")
    after: list[Task] = dataclasses.field(default_factory=list)
    lock: str = ""
    load: float = 0  # cores
    echoes: bool = False  # its log goes to the terminal as it grows

    status: int | None = None
    blocked_by: Task | None = None  # the failed task for want of which it has not run
    began: float = 0
    wall_s: float = 0
    cpu_s: float = 0
    echoed_bytes: int = 0


def _fits(task: Task, running: list[Task], cores: int) -> bool:
    if any(one.status is None for one in task.after) or task.lock and any(one.lock == task.lock for one in running):
        return False
    loads = [one.load for one in running if one.load]
    if not task.load:
        return len(running) - len(loads) < cores
    return not loads or len(loads) < WAITING_TASKS_MAX and sum(loads) + task.load <= cores + 1e-9


def _echo(task: Task) -> None:
    if task.echoes:
        with task.log.open("rb") as log:
            log.seek(task.echoed_bytes)
            task.echoed_bytes += sys.stdout.buffer.write(log.read())
        sys.stdout.flush()


def _await_one(running: dict[int, Task]) -> Task:
    while True:
        echoes = any(task.echoes for task in running.values())
        pid, status, usage = os.wait4(-1, os.WNOHANG if echoes else 0)
        for task in running.values():
            _echo(task)
        if pid in running:
            task = running.pop(pid)
            task.status = os.waitstatus_to_exitcode(status)
            task.wall_s, task.cpu_s = time.monotonic() - task.began, usage.ru_utime + usage.ru_stime
            return task
        time.sleep(POLL_S)


def run(tasks: list[Task], cores: int, on_end: Callable[[Task], None]) -> None:
    """Prefers earlier tasks, and goes on after a failure. A task must stand after those that it waits for. At an
    exception, such as KeyboardInterrupt, the running tasks are ended and keep the status None."""
    due = [task for task in tasks if task.status is None]
    running: dict[int, Task] = {}
    try:
        while due or running:
            for task in list(due):
                if failed := next((one for one in task.after if one.status), None):
                    due.remove(task)
                    task.status, task.blocked_by = supervisor.NOT_STARTED, failed.blocked_by or failed
                    on_end(task)
                elif _fits(task, list(running.values()), cores):
                    due.remove(task)
                    task.log.parent.mkdir(parents=True, exist_ok=True)
                    task.began = time.monotonic()
                    running[supervisor.start(task.command, {**os.environ, **task.env}, task.cwd, task.log,
                                             task.timeout_s, background=not task.load)] = task
            assert running or not due, "a task waits for one that is not in the list"
            if running:
                on_end(_await_one(running))
    finally:
        for pid in running:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGTERM)
        for pid in running:
            with contextlib.suppress(ChildProcessError):
                os.waitpid(pid, 0)
