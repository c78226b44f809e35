"""Reads and validates the table of checks. The head of tests/checks.toml explains its keys."""
import dataclasses
import difflib
import graphlib
import tomllib
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any

PATH = Path("tests/checks.toml")
TIERS = ("test", "ci", "release")
PROOFS = ("none", "mock", "full", "real")


class UsageError(Exception):
    """A mistake in the table or in the command line. Its text says what to do."""


@dataclasses.dataclass(frozen=True)
class Setup:
    """A command that installs, configures or builds something, at most once in a run."""
    name: str
    run: str = ""
    needs: tuple[str, ...] = ()
    inputs: tuple[str, ...] = ()
    tree: str = "main"
    build: tuple[str, ...] = ()
    lock: str = ""
    folder: str = ""  # of the Meson tree that it configures


@dataclasses.dataclass(frozen=True)
class Row(Setup):
    tier: str = ""
    about: str = ""
    cpu: float = 0
    meson: str = ""
    parts: tuple[str, ...] = ("",)
    short: tuple[str, ...] = ()
    proof: str = "none"
    load: float = 0
    timeout: float = 900
    env: tuple[str, ...] = ()
    disk: bool = False
    by_status: bool = False
    covers: tuple[str, ...] = ()
    also: tuple[str, ...] = ()


def require(holds: object, where: str, advice: str) -> None:
    if not holds:
        raise UsageError(f"{where}: {advice}")


def require_among(word: str, known: Iterable[str], where: str) -> None:
    names = sorted(known)
    near = difflib.get_close_matches(word, names) or names
    require(word in names, where, f"`{word}` is unknown; try {', '.join(near) or 'adding it'}")


def read_entry[Entry: Setup](kind: type[Entry], name: str, given: Any) -> Entry:
    where, defaults = f"{PATH}, [{kind.__name__.lower()}.{name}]", dataclasses.asdict(kind(name))
    require(isinstance(given, dict), where, "this must be a table")
    values: dict[str, Any] = {}
    for key, value in given.items():
        require_among(key, defaults.keys() - {"name"}, where)
        wanted = type(defaults[key])
        if wanted is tuple:
            require(isinstance(value, list) and all(isinstance(word, str) for word in value), where,
                    f"`{key}` must be a list of strings")
        elif wanted is int:
            require(type(value) in (int, float) and value > 0, where, f"`{key}` must be a number above 0")
        else:
            require(type(value) is wanted, where, f"`{key}` must be {'a string' if wanted is str else 'a boolean'}")
        values[key] = tuple(value) if wanted is tuple else value
    return kind(name, **values)


class Table:
    def __init__(self, root: Path = Path()) -> None:
        try:
            sections = tomllib.loads((root / PATH).read_text(encoding="utf-8-sig"))
        except (OSError, ValueError) as error:
            raise UsageError(f"{PATH} cannot be read as TOML in UTF-8: {error}") from error
        for name, section in sections.items():
            require_among(name, ("setup", "row", "unrun"), str(PATH))
            require(isinstance(section, dict), str(PATH), f"`{name}` must be a table")
        self.setups = {name: read_entry(Setup, name, given) for name, given in sections.get("setup", {}).items()}
        self.rows = {name: read_entry(Row, name, given) for name, given in sections.get("row", {}).items()}
        self.unrun: dict[str, str] = sections.get("unrun", {})
        self._validate()

    def _validate(self) -> None:
        for entry in (*self.setups.values(), *self.rows.values()):
            for need in entry.needs:
                require_among(need, self.setups, f"{PATH}, the needs of {entry.name}")
            if has_tree(entry):
                require_among(entry.tree, (name for name, setup in self.setups.items() if setup.folder),
                              f"{PATH}, the tree of {entry.name}")
        for row in self.rows.values():
            where = f"{PATH}, [row.{row.name}]"
            require(row.tier and row.cpu and row.about, where, "give it a `tier`, a budget `cpu` and a line `about`")
            require(bool(row.run) != bool(row.meson), where, "give it either `run` or `meson`")
            require(row.covers or not row.short, where, "give it `covers`, or nothing runs it at full size")
            require_among(row.tier, TIERS, where)
            require_among(row.proof, PROOFS, where)
        try:
            graphlib.TopologicalSorter({name: needs_of(setup) for name, setup in self.setups.items()}).prepare()
        except graphlib.CycleError as error:
            raise UsageError(f"{PATH}: these need each other: {', '.join(error.args[1])}") from error

    def names(self) -> set[str]:
        return {name for row in self.rows.values() for name in (row.name, *row.also)}

    def named(self, names: list[str]) -> list[Row]:
        """Returns the rows that have one of these names, as their own or in `also`, or are in a tier of that name."""
        for name in names:
            require_among(name, {*self.names(), *TIERS}, "no such row")
        tiers = {tier for name in names if name in TIERS for tier in TIERS[:TIERS.index(name) + 1]}
        return [row for row in self.rows.values() if {row.name, *row.also} & set(names) or row.tier in tiers]

    def closure(self, entry: Setup) -> Iterator[Setup]:
        """Yields the entry and all that it needs, some more than once."""
        yield entry
        for need in needs_of(entry):
            yield from self.closure(self.setups[need])


def has_tree(entry: Setup) -> bool:
    return bool(entry.build or isinstance(entry, Row) and entry.meson)


def needs_of(entry: Setup) -> tuple[str, ...]:
    return (entry.tree, *entry.needs) if has_tree(entry) else entry.needs
