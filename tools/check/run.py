"""One run of some rows: what is due, each program's verdict, and the records."""
import dataclasses
import math
import os
import re
from collections.abc import Iterable

from tools.check import records, scheduler, skips, supervisor, tally
from tools.check.plan import Plan
from tools.check.records import Record, Result, Snapshot
from tools.check.scheduler import Task
from tools.check.table import Row, UsageError

# tally.py has no annotations.
# mypy: allow-untyped-calls

OUTCOMES: dict[int | None, str] = {0: "OK", 77: "SKIP", supervisor.TIMED_OUT: "TIMEOUT"}


@dataclasses.dataclass
class RowRun:
    row: Row
    record: Record = dataclasses.field(default_factory=Record)
    due: list[Task] = dataclasses.field(default_factory=list)
    why_due: str = ""  # empty if its last result stands
    errors: list[str] = dataclasses.field(default_factory=list)
    failed_tasks: list[Task] = dataclasses.field(default_factory=list)

    def block(self, preparations: list[Task]) -> None:
        """Fails the row for each of these that has failed."""
        for task in preparations:
            if task.status and (cause := task.blocked_by or task) not in self.failed_tasks:
                self.errors.append(f"`{cause.name}` has failed")
                self.failed_tasks.append(cause)


def named_files(texts: Iterable[str]) -> set[str]:
    """Returns all that may be a file's path in these commands, or a Python module's."""
    words = {word for text in texts for word in (text, *re.findall(r"[\w./-]+", text))}
    return {path for word in words if word
            for path in (os.path.relpath(word), *(word.replace(".", "/") + end for end in (".py", "/__main__.py")))}


class Run:
    def __init__(self, plan: Plan, rows: list[Row], resumes: bool, has_all_tools: bool) -> None:
        self.plan, self.resumes, self.has_all_tools, self.snapshot = plan, resumes, has_all_tools, Snapshot()
        self.rows = [RowRun(row) for row in rows]
        self.owners: dict[Task, RowRun] = {}

    def survey(self) -> None:
        """Configures the rows' trees, and finds the programs that are due."""
        trees = [[self.plan.set_up(need) for need in self.plan.table.closure(one.row) if need.folder]
                 for one in self.rows]
        scheduler.run(list(self.plan.preparations.values()), self.plan.cores, self._on_end)
        for one, tasks in zip(self.rows, trees):
            one.block(tasks)
            if one.errors:
                continue
            try:
                self._find_due(one)
            except UsageError as error:
                one.errors.append(str(error))

    def _find_due(self, one: RowRun) -> None:
        programs = self.plan.programs(one.row)
        if not programs and not (one.row.meson and self.plan.is_covered(one.row, [run.row for run in self.rows])):
            raise UsageError("it selects no test")
        entries = list(self.plan.table.closure(one.row))
        commands = [*(entry.run for entry in entries), *(word for task in programs for word in task.command)]
        declared = self.snapshot.matching({pattern for entry in entries for pattern in entry.inputs})
        declared |= named_files(commands).intersection(self.snapshot.files)
        definition, last = self.plan.definition(one.row, programs), records.load(self.plan.folder_of(one.row))
        void = last.why_void(definition, declared, self.snapshot) if self.resumes else "this run trusts no result"
        one.record = Record(definition, self.snapshot.of(declared)) if void else last
        # `make test` may have accepted a skip that this run does not.
        one.record.results = {name: result for name, result in one.record.results.items()
                              if not result.failed and not skips.avoidable(result.skips, self.has_all_tools)}
        one.due = [task for task in programs if task.name not in one.record.results]
        one.why_due = void or ("it has failed or was stopped" if one.due else "")

    def execute(self, only_builds: bool) -> None:
        # The longest begin first, so that the run does not end with one of them alone.
        due = sorted((one for one in self.rows if one.due),
                     key=lambda one: -one.row.cpu / (one.row.load or 1) / math.sqrt(len(one.due)))
        for one in due:
            after = self.plan.prepare(one.row)
            for task in one.due:
                task.after, task.echoes, self.owners[task] = after, len(self.rows) == len(one.due) == 1, one
                task.log.with_suffix(".reads").unlink(missing_ok=True)
        tasks = [*self.plan.preparations.values(), *([] if only_builds else self.owners)]
        scheduler.run(tasks, self.plan.cores, self._on_end)
        for task, one in self.owners.items():
            one.block(task.after)

    def _judge(self, one: RowRun, task: Task) -> Result:
        log = task.log.read_text(errors="replace")
        entry = {"name": task.name, "result": OUTCOMES.get(task.status, "FAIL"), "stdout": log,
                 "returncode": task.status}
        is_criterion = one.row.meson and tally.links_criterion(task.command, task.cwd)
        counts = tally.tally_test(entry, is_criterion)
        if one.row.run and task.status == 0 and not (one.row.by_status or tally.CLOSING.search(log)):
            counts = tally.Tally()
        for reason in skips.avoidable(counts.reasons, self.has_all_tools):
            counts.fail(f"this test must run (see tools/check/skips.py): {reason}")
        if counts.passed + counts.failed == 0 and not skips.excuses_all(counts.reasons):
            counts.fail(f"{task.name}: it ran no test")
        if counts.failed:
            one.errors += counts.problems
            one.failed_tasks.append(task)
        return Result(counts.passed, counts.failed, counts.reasons, task.wall_s, task.cpu_s)

    def _record(self, one: RowRun, task: Task) -> None:
        one.record.results[task.name] = self._judge(one, task)
        for tree, targets in self.plan.builds(one.row):
            one.record.inputs |= self.snapshot.of(tree.sources(*targets))
        if (reads := task.log.with_suffix(".reads")).exists():
            one.record.inputs |= self.snapshot.of(reads.read_text(errors="replace").splitlines())
        one.record.save(self.plan.folder_of(one.row))

    def _on_end(self, task: Task) -> None:
        if not (one := self.owners.get(task)):
            if task.status and not task.blocked_by:
                show_failure(task.name, task)
            elif task.cpu_s >= 3:
                show("done", task.name, task.wall_s, task.cpu_s)
            return
        if task.blocked_by:
            one.block(task.after)
        else:
            self._record(one, task)
        one.due.remove(task)
        is_whole_row = task.name == one.row.name
        if task in one.failed_tasks:
            show_failure(task.name if is_whole_row else f"{one.row.name}: {task.name}", task)
        if not one.due and not (is_whole_row and task in one.failed_tasks):
            show("FAILED" if one.errors else "ok", one.row.name, one.record.wall_s, one.record.cpu_s)


def show(verdict: str, name: str, wall_s: float, cpu_s: float, more: str = "") -> None:
    print(f"{verdict:7}{name:32}{wall_s:6.0f} s,{cpu_s:6.0f} s of CPU{more}", flush=True)


def show_failure(name: str, task: Task) -> None:
    """Names the log at once, since the run may go on for hours before it prints the log's end."""
    show("FAILED", name, task.wall_s, task.cpu_s, f"; see {os.path.relpath(task.log)}")
