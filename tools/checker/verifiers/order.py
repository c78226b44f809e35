"""The order of messages and challenges in each kind of proof, as data.

The native verifiers, the circuits and the contracts are all compared with these two lists. A message comes before every
challenge that a prover could use to choose it; the comments say what the next challenge tests.
"""
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from enum import Enum
from itertools import takewhile, zip_longest
from typing import Any, NamedTuple

from checker.job import require

ANOTHER_ORDER = "the transcript has another order"
NOT_ABSORBED = "a word is not absorbed"
IGNORED = "a challenge ignores a word"
UNBOUND = "a word is not bound by a Merkle path"


class Kind(Enum):
    WORDS = "words"  # A message of `size` words.
    ROOT = "root"  # A Merkle root of `size` words.
    NONCE = "nonce"  # Two words that must be worth `size` bits of work.
    CHALLENGE = "challenge"  # An element of the extension, or of PLONK's field.
    POSITION = "position"  # A query of `size` bits.


class Step(NamedTuple):
    kind: Kind
    name: str
    size: int

    @property
    def words(self) -> int:
        """How many words of four bytes it absorbs."""
        return {Kind.WORDS: self.size, Kind.ROOT: self.size, Kind.NONCE: 2}.get(self.kind, 0)


# Sets B, S, F and O; set J also has the steps of PACKING. Shape.steps gives them their sizes.
PACKING = (
    (Kind.CHALLENGE, "b"),  # Combines the claims that the openings follow from the packed columns.
    (Kind.ROOT, "packed quotient"),
    (Kind.CHALLENGE, "zeta"),
    (Kind.WORDS, "packed values"),
)
FOLD = (
    (Kind.ROOT, "fold"),
    (Kind.NONCE, "fold"),
    (Kind.CHALLENGE, "beta"),
)
STARK = (
    (Kind.WORDS, "header"),  # The set, the key's id, the public values and the tables' heights.
    (Kind.ROOT, "main"),
    (Kind.NONCE, "bus"),
    (Kind.CHALLENGE, "gamma"),  # Compresses the tuples of the buses.
    (Kind.CHALLENGE, "bus base"),  # Is the point of LogUp's fractions.
    (Kind.ROOT, "bus"),
    (Kind.WORDS, "bus sums"),
    (Kind.CHALLENGE, "alpha"),  # Combines the constraints.
    (Kind.ROOT, "quotient"),
    (Kind.NONCE, "point"),
    (Kind.CHALLENGE, "z"),  # Is where the constraints are tested.
    (Kind.WORDS, "openings"),
    PACKING,
    (Kind.NONCE, "batch"),
    (Kind.CHALLENGE, "batch"),  # Several of them combine the columns into FRI's first word.
    FOLD,  # Once for each round of FRI.
    (Kind.WORDS, "last polynomial"),
    (Kind.NONCE, "query"),
    (Kind.POSITION, "query"),  # Once for each query.
)

# The transcript of PLONK starts from the hash of the key. The statement is no part of the proof.
POINT, SCALAR = 24, 8  # words
STATEMENT_WORDS = 9 * SCALAR
PLONK = (
    Step(Kind.WORDS, "statement, five wires and the multiplicities", STATEMENT_WORDS + 6 * POINT),
    Step(Kind.CHALLENGE, "beta", SCALAR),  # It and gamma test the copies.
    Step(Kind.CHALLENGE, "gamma", SCALAR),
    Step(Kind.CHALLENGE, "delta", SCALAR),  # Tests the ranges.
    Step(Kind.WORDS, "running product and sum", 2 * POINT),
    Step(Kind.CHALLENGE, "alpha", SCALAR),
    Step(Kind.WORDS, "quotient", 5 * POINT),
    Step(Kind.CHALLENGE, "z", SCALAR),
    Step(Kind.WORDS, "values", 32 * SCALAR),
    Step(Kind.CHALLENGE, "v", SCALAR),  # Combines the openings at one point.
    Step(Kind.WORDS, "opening proofs", 2 * POINT),
    Step(Kind.CHALLENGE, "u", SCALAR),  # Combines the two pairing equations.
)

DEGREE = 5  # of the extension
KEY_ID_WORDS = 9
QUOTIENT_WIDTH = 2 * DEGREE
ABSENT = 255
LOG_ROWS_MIN = 6  # of every table
LOG_LAST = 6  # of the last polynomial's coefficients
LOG_ARITY_MAX = 3


class Key(NamedTuple):
    """The words of three digests."""

    machine: Sequence[int]
    id: Sequence[int]
    root: Sequence[int]  # of the fixed columns


@dataclass(frozen=True)
class Table:
    log_rows: int
    fixed: int
    main: int
    bus: int  # columns in the extension
    next: Sequence[int]  # columns whose next row a constraint reads

    @property
    def widths(self) -> dict[str, int]:
        """The words of a row in each tree."""
        return {"fixed": self.fixed, "main": self.main, "bus": DEGREE * self.bus, "quotient": QUOTIENT_WIDTH}


@dataclass(frozen=True)
class Shape:
    """A parameter set (prover/stark/params.h) and the tables of one proof, of which some speak on a bus."""

    set: int
    keccak: bool
    log_blowup: int
    log_rows_max: int
    queries: int
    batches: int
    whole: bool
    work: dict[str, int]
    packed_widths: Sequence[int]  # of the four trees; empty unless the set packs
    publics: int
    tables: Sequence[Table]

    @staticmethod
    def of(exported: dict[str, Any]) -> Shape:
        return replace(Shape(**exported), tables=[Table(**table) for table in exported["tables"]])

    @property
    def listed(self) -> list[Table]:
        """The tables that have a sum and openings. A packed proof lists absent ones too."""
        return [table for table in self.tables if self.packed_widths or table.log_rows != ABSENT]

    @property
    def heights(self) -> list[int]:
        """Of the committed columns, as logarithms, the tallest first."""
        return [self.log_rows_max] if self.packed_widths else sorted({t.log_rows for t in self.listed}, reverse=True)

    @property
    def arities(self) -> list[int]:
        """Of each fold, as logarithms. Folding stops at every height, where lower columns join."""
        arities = []
        for top, bottom in zip(self.heights, [*self.heights[1:], LOG_LAST]):
            arities += [min(LOG_ARITY_MAX, log - bottom) for log in range(top, bottom, -LOG_ARITY_MAX)]
        return arities

    @property
    def tree_widths(self) -> dict[str, int]:
        """The words that one query opens in each tree of columns."""
        trees = self.tables[0].widths
        if self.packed_widths:
            return dict(zip(trees, self.packed_widths)) | {"packed quotient": DEGREE}
        return {tree: sum(table.widths[tree] for table in self.listed) for tree in trees}

    def opened_next(self, table: Table) -> int:
        if self.whole:
            return sum(table.widths.values()) - QUOTIENT_WIDTH
        return sum(1 if column < table.fixed + table.main else DEGREE for column in table.next)

    def message_words(self, name: str) -> int:
        columns = sum(sum(table.widths.values()) for table in self.listed)
        return {"header": 1 + KEY_ID_WORDS + self.publics + len(self.tables),
                "bus sums": DEGREE * sum(table.bus > 0 for table in self.listed),
                "openings": DEGREE * (columns + sum(map(self.opened_next, self.listed))),
                "packed values": DEGREE * (columns + DEGREE),
                "last polynomial": DEGREE << LOG_LAST}[name]

    def sized(self, kind: Kind, name: str) -> list[Step]:
        if kind is Kind.WORDS:
            return [Step(kind, name, self.message_words(name))]
        if kind is Kind.ROOT:
            return [Step(kind, name, 8 if self.keccak else 9)]
        if kind is Kind.NONCE:
            return [Step(kind, name, self.work[name])] if self.work[name] > 0 else []
        if kind is Kind.CHALLENGE:
            return [Step(kind, name, DEGREE)] * (self.batches if name == "batch" else 1)
        return [Step(kind, name, self.heights[0] + self.log_blowup)] * self.queries

    def entries(self) -> Iterator[Any]:
        for entry in STARK:
            if entry is PACKING:
                yield from PACKING if self.packed_widths else ()
            elif entry is FOLD:
                yield from FOLD * len(self.arities)
            else:
                yield entry

    def steps(self) -> list[Step]:
        return [step for kind, name in self.entries() for step in self.sized(kind, name)]


def group_draws(message: Step, uses: Sequence[Step | None]) -> list[Step]:
    """The steps of a circuit's message, given what each element that follows it is used for, if for anything."""
    rest = [use for use in uses if use is not None]
    require(None not in uses[:len(rest)], ANOTHER_ORDER, "a drawn element is skipped")
    steps = [message]
    if message == Step(Kind.WORDS, "", 2) and rest and rest[0].kind is Kind.NONCE:
        steps = [rest.pop(0)]
    elements = len(list(takewhile(lambda use: use.kind is Kind.CHALLENGE, rest)))
    challenges = [Step(Kind.CHALLENGE, "", min(DEGREE, elements - i)) for i in range(0, elements, DEGREE)]
    return steps + challenges + rest[elements:]


def compare(found: Sequence[Step], wanted: Sequence[Step]) -> int:
    """A step that was found without a name may have any. Returns the number of steps."""
    for index, (one, other) in enumerate(zip_longest(found, wanted)):
        same = one is not None and other is not None and one in (other, Step(other.kind, "", other.size))
        require(same, ANOTHER_ORDER, f"step {index} is {one}, and not {other}")
    return len(wanted)


# A proof begins with the magic, a word of version and set, the key's id, and the count of the public values.
COUNT_AT = 2 + KEY_ID_WORDS


def messages(shape: Shape, proof: Sequence[int]) -> Iterator[tuple[Step, Sequence[int], int]]:
    """Each step, the proof's words that it absorbs, and how many words of the proof have been read by then."""
    header, *rest = shape.steps()
    end = COUNT_AT + 1 + shape.publics + len(shape.tables)
    yield header, [shape.set, *proof[2:COUNT_AT], *proof[COUNT_AT + 1:end]], end
    for step in rest:
        end += step.words
        yield step, proof[end - step.words:end], end
