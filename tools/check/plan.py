"""Turns rows of the table into tasks: their set-up, their builds and their programs."""
import functools
import itertools
import os
import re
import shlex
import subprocess
from pathlib import Path

from tools.check.records import digest, file_digest
from tools.check.scheduler import Task
from tools.check.table import PATH, Row, Setup, Table, has_tree, needs_of, require
from tools.check.trees import MesonTest, Selection, Tree

SHELL = ["bash", "-e", "-o", "pipefail", "-c"]
SETUP_TIMEOUT_S = 3 * 3600
FULL_SIZE = 10  # over the size in a tier
# At the lowest priority even a short program may wait this long for a core, before the multiplier.
STARVATION_S = 150
# Tests read these by themselves, and so they are inputs of every row.
VARIABLES = re.compile(r"TANDEM_.*|TD_(?!TIMEOUT_).*|JITTER_.*|FOUNDRY_.*|CRITERION_.*|GETH")


@functools.cache
def expand(text: str) -> list[str]:
    """Returns the words that a shell makes of the text, with wildcards left as they are."""
    if "$" not in text:
        return shlex.split(text)
    done = subprocess.run(["bash", "-fc", "printf '%s\\0' " + text.replace("\n", " ")], capture_output=True, text=True)
    require(done.returncode == 0, f"{PATH}, `{text}`", done.stderr.strip())
    return [word for word in done.stdout.split("\0") if word]


def file_name(text: str) -> str:
    """Returns a readable name that no other text has."""
    plain = re.sub(r"[^\w.-]+", "-", text).strip("-")[:60]
    return plain if plain == text else f"{plain}-{digest(text)[:6]}"


class Plan:
    def __init__(self, table: Table, folder: Path, cores: int, multiplier: float, is_full: bool) -> None:
        self.table, self.folder, self.cores, self.multiplier, self.is_full = table, folder, cores, multiplier, is_full
        self.trees = {name: Tree(*expand(setup.folder)) for name, setup in table.setups.items() if setup.folder}
        self.preparations: dict[object, Task] = {}  # each after those that it waits for

    def parts(self, row: Row) -> tuple[str, ...]:
        return row.short if row.short and not self.is_full else row.parts

    def folder_of(self, row: Row) -> Path:
        """Where its logs and its record are. Each size has its own."""
        return self.folder / (f"{row.name}.full" if row.short and self.is_full else row.name)

    @functools.cache
    def selection(self, row: Row) -> Selection:
        return Selection(expand(row.meson.replace("{}", " ".join(self.parts(row)))), f"[row.{row.name}]")

    @functools.cache
    def meson_tests(self, row: Row) -> list[MesonTest]:
        """A test runs once in a tree and environment: in the first row that names it, or else has its suite."""
        if not row.meson:
            return []
        rivals = [(one, self.selection(one)) for one in self.table.rows.values()
                  if one.meson and (one.tree, one.env) == (row.tree, row.env)]

        def is_own(test: MesonTest) -> bool:
            owners = [one for one, selection in rivals if selection.has_name(test)]
            return (owners + [one for one, selection in rivals if selection.has_suite(test)])[0] is row
        own = self.selection(row)
        tests = [test for test in self.trees[row.tree].tests if own.has_name(test) or own.has_suite(test)]
        return sorted(filter(is_own, tests), key=lambda test: (-test.priority, -test.timeout_s))

    def is_covered(self, row: Row, others: list[Row]) -> bool:
        """Returns whether one of the others has tests that the row selects too, as with a suite in ARGS."""
        return any(self.selection(row).has_suite(test) for one in others if one.tree == row.tree
                   for test in self.meson_tests(one))

    @functools.cache
    def targets(self, entry: Setup) -> list[str]:
        tests = self.meson_tests(entry) if isinstance(entry, Row) else []
        return sorted({*self.trees[entry.tree].targets(entry.build), *(one for test in tests for one in test.targets)})

    def builds(self, row: Row) -> list[tuple[Tree, list[str]]]:
        return [(self.trees[one.tree], self.targets(one)) for one in self.table.closure(row) if has_tree(one)]

    def prepare(self, entry: Setup) -> list[Task]:
        """Adds the set-up and the build that the entry needs to `preparations`, and returns their last tasks."""
        after = [self.set_up(self.table.setups[need]) for need in needs_of(entry)]
        if has_tree(entry) and (targets := self.targets(entry)):
            command = ["ninja", "-C", str(self.trees[entry.tree].folder), "-j", str(self.cores), *targets]
            log = self.folder / f"setup/build-{entry.name}-{digest(command)[:6]}.log"
            build = Task(f"build {entry.name}", command, log, SETUP_TIMEOUT_S, after=after[:1], lock=entry.tree)
            after.append(self.preparations.setdefault(tuple(command), build))
        return after

    def set_up(self, setup: Setup) -> Task:
        if setup.name not in self.preparations:
            # Ninja has Meson describe the tree anew if a meson.build has changed.
            command = setup.run + (f"\nninja -C {setup.folder} build.ninja" if setup.folder else "")
            task = Task(f"set up {setup.name}", [*SHELL, command], self.folder / f"setup/{setup.name}.log",
                        SETUP_TIMEOUT_S, after=self.prepare(setup), lock=setup.lock)
            self.preparations[setup.name] = task
        return self.preparations[setup.name]

    def _program(self, row: Row, name: str, command: list[str], timeout_s: float, own: dict[str, str]) -> Task:
        log = self.folder_of(row) / f"{file_name(name)}.log"
        # At level 1 Criterion names each case, with the reason for a skip.
        env = {**own, "CRITERION_VERBOSITY_LEVEL": "1", "CHECK_READS": str(log.with_suffix(".reads")), "MAKEFLAGS": ""}
        if not row.disk:
            env["LD_PRELOAD"] = f"libeatmydata.so {os.environ.get('LD_PRELOAD', '')}".strip()
            env["ASAN_OPTIONS"] = env.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0"
        if row.proof == "mock" or row.proof == "full" and not self.is_full:
            env["TANDEM_NODE_GUEST_CHECK"] = "true"
        env.update(word.partition("=")[::2] for setting in row.env for word in expand(setting))
        timeout_s = self.multiplier * (timeout_s + (0 if row.load else STARVATION_S))
        # At full size a row may take the whole machine.
        load = self.cores if row.load and row.short and self.is_full else row.load
        return Task(name, command, log, timeout_s, env, lock=row.lock, load=load)

    def programs(self, row: Row) -> list[Task]:
        if row.run:
            timeout_s = row.timeout * (FULL_SIZE if self.is_full else 1)
            parts = [word for part in self.parts(row) for word in (expand(part[1:]) if part[:1] == "@" else [part])]
            return [self._program(row, part if len(parts) > 1 else row.name, [*SHELL, row.run.replace("{}", part)],
                                  timeout_s, {}) for part in dict.fromkeys(parts)]
        tasks = []
        for turn, test in itertools.product(range(self.selection(row).repeat), self.meson_tests(row)):
            task = self._program(row, test.name + (f".{turn}" if turn else ""), test.command, test.timeout_s, test.env)
            task.cwd, task.load = self.trees[row.tree].folder, task.load if test.is_parallel else self.cores
            tasks.append(task)
        return tasks

    def definition(self, row: Row, programs: list[Task]) -> str:
        """Returns a digest of all that decides the row's result and is no source file."""
        # A tree's options show in the compiler's commands.
        scripts = [one.run for one in self.table.closure(row) if not one.folder]
        commands = [(task.name, task.command, sorted(task.env.items())) for task in programs]
        named = set(re.findall(r"\$\{?(\w+)", repr((scripts, commands)))) - {"JOBS", "PATH"}
        variables = [(name, value) for name, value in sorted(os.environ.items())
                     if value and (name in named or VARIABLES.fullmatch(name))]
        # Files outside the checkout: the vectors, and programs that a variable names, such as OLD.
        outside = [*sorted(Path(os.environ["VECTORS"]).rglob("*")), *(Path(value) for _, value in variables)]
        contents = [(path, file_digest(path)) for path in outside if os.path.isfile(path)]
        return digest((scripts, commands, row.by_status, variables, contents,
                       [tree.commands(*targets) for tree, targets in self.builds(row)]))
