"""What a row's last run found, and the inputs for which that holds."""
import dataclasses
import fnmatch
import functools
import hashlib
import json
import os
from collections.abc import Iterable
from pathlib import Path

from tools.lint.tree import Tree

# tree.py has no annotations.
# mypy: allow-untyped-calls


def digest(value: object) -> str:
    return hashlib.sha256(repr(value).encode()).hexdigest()[:32]


@functools.cache
def file_digest(path: Path) -> str:
    """Covers the bytes and whether the file is executable, but not its time, which a new copy changes."""
    return digest((hashlib.sha256(path.read_bytes()).digest(), os.access(path, os.X_OK)))


class Snapshot:
    """The hashes of the source files before a run, so that an edit during the run voids its results. A folder's hash
    covers the names in it."""

    def __init__(self) -> None:
        self.files: list[str] = Tree(".").paths
        self.hashes: dict[str, str] = {}
        names: dict[str, set[str]] = {}
        for path in self.files:
            self.hashes[path] = file_digest(Path(path))
            while path:
                path, name = os.path.split(path)
                names.setdefault(path, set()).add(name)
        self.hashes |= {folder: digest(sorted(listed)) for folder, listed in names.items() if folder}

    def matching(self, patterns: Iterable[str]) -> set[str]:
        return {path for pattern in patterns for path in fnmatch.filter(self.files, pattern)}

    def of(self, paths: Iterable[str]) -> dict[str, str]:
        """Returns the hashes of those paths that are sources. What the build generates follows from them."""
        return {path: self.hashes[path] for path in paths if path in self.hashes}


@dataclasses.dataclass
class Result:
    """Of one program of a row."""
    passed: int
    failed: int
    skips: list[str]
    wall_s: float
    cpu_s: float


@dataclasses.dataclass
class Record:
    definition: str = ""  # a digest of its commands, their variables and the compiler's commands
    inputs: dict[str, str] = dataclasses.field(default_factory=dict)
    results: dict[str, Result] = dataclasses.field(default_factory=dict)

    @property
    def wall_s(self) -> float:
        return sum(result.wall_s for result in self.results.values())

    @property
    def cpu_s(self) -> float:
        return sum(result.cpu_s for result in self.results.values())

    def why_void(self, definition: str, declared: set[str], snapshot: Snapshot) -> str:
        """Returns why its results no longer stand, or nothing if they do."""
        if not self.results:
            return "it has not run"
        for path in sorted(declared | self.inputs.keys()):
            if self.inputs.get(path) != snapshot.hashes.get(path):
                return f"{path} has changed"
        return "" if definition == self.definition else "its commands or their variables have changed"

    def save(self, folder: Path) -> None:
        folder.mkdir(parents=True, exist_ok=True)
        draft = folder / "record.new"
        draft.write_text(json.dumps(self, default=vars))
        draft.replace(folder / "record.json")


def load(folder: Path) -> Record:
    """A missing or damaged record counts as an empty one."""
    try:
        stored = json.loads((folder / "record.json").read_text())
        return Record(stored["definition"], dict(stored["inputs"]),
                      {name: Result(**result) for name, result in stored["results"].items()})
    except (OSError, ValueError, LookupError, TypeError, AttributeError):
        return Record()
