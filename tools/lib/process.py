"""Commands and daemons. Words may be of any type, and `env` adds to an environment without tandem's settings."""
import atexit
import contextlib
import json
import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable
from typing import Any

from tools.lib.waiting import scaled, until

Settings = dict[str, Any] | None
COMMAND_S, STOP_S = 900, 60
LOGS: set[pathlib.Path] = set()  # whose ends show_logs() prints
LOGS_SHOWN, LINES_SHOWN = 12, 8
SETTINGS = ("TANDEM_", "XDG_", "MESON_", "WATCHDOG_", "DESTDIR", "NOTIFY_SOCKET", "CREDENTIALS_DIRECTORY")
FORM = "TANDEM_STORAGE_FORM"  # passed on, so that `log` runs every test on converted databases
PASSED_ON = (FORM, "TANDEM_NODE_GUEST_CHECK")


def environment(more: Settings = None) -> dict[str, str]:
    kept = {name: value for name, value in os.environ.items() if name in PASSED_ON or not name.startswith(SETTINGS)}
    return kept | {name: str(value) for name, value in (more or {}).items()}


def at_exit(clean_up: Callable[[], object]) -> None:
    """Also after SIGTERM or Ctrl-C, when unittest skips its own clean-ups."""
    if threading.current_thread() is threading.main_thread():
        signal.signal(signal.SIGTERM, signal.default_int_handler)
    atexit.register(clean_up)


def show_logs() -> None:
    """The ends of those that were written last, on standard error."""
    written = [path for path in LOGS if path.is_file() and path.stat().st_size > 0]
    for path in sorted(written, key=lambda path: path.stat().st_mtime)[-LOGS_SHOWN:]:
        print(f"--- {path}", *path.read_text(errors="replace").splitlines()[-LINES_SHOWN:], sep="\n", file=sys.stderr)


class Result(subprocess.CompletedProcess[str]):
    def text(self) -> str:
        return (self.stdout or "") + (self.stderr or "")

    def json(self) -> Any:
        return json.loads(self.stdout)


def run(*words: Any, code: int | None = 0, env: Settings = None, timeout: float | None = COMMAND_S,
        **options: Any) -> Result:
    """Runs a command to its end, which must have that exit status (None: any). `options` are subprocess.run's."""
    streams: dict[str, Any] = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE}
    stdin: dict[str, Any] = {} if "input" in options else {"stdin": subprocess.DEVNULL}
    done = subprocess.run([str(word) for word in words], env=environment(env), encoding="utf-8",
                          timeout=scaled(timeout), check=False, **streams | stdin | options)
    result = Result(done.args, done.returncode, done.stdout, done.stderr)
    assert code in (None, result.returncode), f"{done.args}\nexit {result.returncode}, not {code}:\n{result.text()}"
    return result


class Process(subprocess.Popen[str]):
    """Runs beside the test until its context or this program ends, which kills it. Its output is added to the file
    `log`, by default a temporary one. `options` are Popen's."""

    def __init__(self, *words: Any, log: Any = None, env: Settings = None, **options: Any) -> None:
        self.words = [str(word) for word in words]
        self.temporary = None if log else tempfile.NamedTemporaryFile(prefix=f"{os.path.basename(self.words[0])}-")
        self.log = pathlib.Path(self.temporary.name if self.temporary else log)
        with open(self.log, "a") as out:
            streams: dict[str, Any] = {"stdin": subprocess.DEVNULL, "stdout": out, "stderr": out}
            super().__init__(self.words, env=environment(env), text=True, **streams | options)
        LOGS.add(self.log)
        at_exit(self.close)

    def __exit__(self, *_: Any) -> None:
        self.close()

    def close(self) -> None:
        atexit.unregister(self.close)
        self.stop(signal.SIGKILL)
        for file in (self.stdin, self.stdout, self.stderr, self.temporary):
            if file:
                with contextlib.suppress(BrokenPipeError):
                    file.close()

    def wait(self, timeout: float | None = None) -> int:
        return super().wait(scaled(timeout))

    def stop(self, how: int = signal.SIGTERM, seconds: float = STOP_S) -> int:
        """Its exit status; that of a kill if it has not ended in time."""
        self.send_signal(how)
        with contextlib.suppress(subprocess.TimeoutExpired):
            return self.wait(seconds)
        self.kill()
        return self.wait()

    def text(self) -> str:
        return self.log.read_text(errors="replace")

    def report(self) -> str:
        return f"{' '.join(self.words)}\nended with {self.poll()}:\n{self.text()[-3000:]}"

    def check_alive(self) -> None:
        assert self.poll() is None, self.report()

    def until(self, what: str, condition: Callable[[], Any], *args: Any, **options: Any) -> Any:
        """As waiting.until, but fails as soon as this process has ended."""
        def holds() -> Any:
            self.check_alive()
            return condition()
        return until(what, holds, *args, **options)

    def says(self, pattern: str, seconds: float = 120) -> Any:
        def found() -> re.Match[str] | None:
            ended = self.poll() is not None
            match = re.search(pattern, self.text())
            assert match or not ended, self.report()
            return match
        return until(f"{self.words[1:3]} says {pattern}", found, seconds)


def stat(pid: int) -> list[str]:
    """The fields of /proc/PID/stat after the name, of which 19 is the start time; none if it is gone."""
    with contextlib.suppress(FileNotFoundError, ProcessLookupError):
        return pathlib.Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()
    return []


def cpu_s(pid: int) -> float:
    """Of all its threads, also those that have ended. The clock's number is that of clock_getcpuclockid(3)."""
    return time.clock_gettime(~pid << 3 | 2)


def thread_seconds(pid: int) -> dict[tuple[int, str], float]:
    """The CPU time of each living thread, by its id and name."""
    found = {}
    for task in pathlib.Path(f"/proc/{pid}/task").iterdir():
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            name, nanoseconds = (task / "comm").read_text().strip(), (task / "schedstat").read_text().split()[0]
            found[int(task.name), name] = int(nanoseconds) / 1e9
    return found


def is_alive(pid: int, start: int | None = None) -> bool:
    """With its start time, a later process of the same id does not count. A zombie with threads does."""
    fields = stat(pid)
    return bool(fields) and (fields[0] not in "ZX" or int(fields[17]) > 1) and start in (None, int(fields[19]))


def enter_namespaces(inside: bool, *programs: Any) -> None:
    """Runs this program again, with --inside, as process 1 of a network and mounts of its own. All that it starts ends
    with it. The folders `programs` come first in PATH."""
    if not inside:
        env = {name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")}
        env["PATH"] = ":".join(map(str, [*programs, env["PATH"], "/usr/sbin", "/sbin"]))
        os.execvpe("unshare", ["unshare", *([] if os.getuid() == 0 else ["--map-root-user"]), "--net", "--mount",
                               "--pid", "--fork", "--kill-child", "--mount-proc", *sys.orig_argv, "--inside"], env)
    if os.getpid() != 1:
        sys.exit("--inside is for the namespaces that this program makes")
