"""Asks Meson and Ninja for a build tree's tests, and for the sources and commands behind its targets."""
import argparse
import dataclasses
import fnmatch
import functools
import json
import os
import subprocess
from collections.abc import Iterable
from pathlib import Path
from typing import Any

from tools.check.table import require


@dataclasses.dataclass
class MesonTest:
    name: str
    suites: set[str]
    command: list[str]
    env: dict[str, str]
    timeout_s: float
    priority: int
    is_parallel: bool
    targets: list[str]


class Selection:
    """The words by which `meson test` selects: names, which may have wildcards, --suite, --no-suite and --repeat."""

    def __init__(self, words: list[str], where: str) -> None:
        parser = argparse.ArgumentParser(prog=where, add_help=False)
        parser.add_argument("names", nargs="*")
        parser.add_argument("--suite", action="extend", nargs="+", default=[])
        parser.add_argument("--no-suite", action="extend", nargs="+", default=[])
        parser.add_argument("--repeat", type=int, default=1)
        given, unknown = parser.parse_known_args(words)
        require(not unknown, where, f"{unknown} select no test; give names, --suite or --no-suite")
        self.names: list[str] = given.names
        self.suites, self.excluded, self.repeat = set(given.suite), set(given.no_suite), int(given.repeat)

    def has_name(self, test: MesonTest) -> bool:
        return any(fnmatch.fnmatchcase(test.name, name) for name in self.names)

    def has_suite(self, test: MesonTest) -> bool:
        return bool(test.suites & self.suites) and not test.suites & self.excluded


class Tree:
    """A configured build folder."""

    def __init__(self, folder: str) -> None:
        self.folder = Path(folder).resolve()

    def _info(self, kind: str) -> Any:
        return json.loads((self.folder / f"meson-info/intro-{kind}.json").read_text())

    def _ninja(self, *words: str) -> list[str]:
        done = subprocess.run(["ninja", "-t", *words], cwd=self.folder, capture_output=True, text=True)
        require(done.returncode == 0, str(self.folder), done.stderr.strip())
        return done.stdout.splitlines()

    @functools.cached_property
    def outputs(self) -> dict[str, str]:
        """Ninja's name for each of Meson's targets, by its id."""
        return {target["id"]: os.path.relpath(target["filename"][0], self.folder) for target in self._info("targets")}

    @functools.cached_property
    def tests(self) -> list[MesonTest]:
        return [MesonTest(test["name"], {suite.partition(":")[2] for suite in test["suite"]}, test["cmd"], test["env"],
                          test["timeout"], test["priority"], test["is_parallel"],
                          [self.outputs[one] for one in test["depends"]])
                for test in self._info("tests")]

    def targets(self, patterns: Iterable[str]) -> list[str]:
        """Expands wildcards. What matches nothing is left for Ninja to find or to refuse."""
        return sorted({target for pattern in patterns
                       for target in fnmatch.filter(self.outputs.values(), pattern) or [pattern]})

    @functools.cache
    def commands(self, *targets: str) -> list[str]:
        return sorted(self._ninja("commands", *targets)) if targets else []

    @functools.cache
    def sources(self, *targets: str) -> set[str]:
        """Returns the files behind the targets, by their paths from the root. Headers show only after a build."""
        if not targets:
            return set()
        inputs = self._ninja("inputs", *targets)
        headers = {line.strip() for line in self._ninja("deps", *targets, *inputs) if line.startswith(" ")}
        return {os.path.relpath(self.folder / path) for path in {*inputs, *headers}}
