"""Decodes the key that the hash verifier's contract interprets, and compares it with the circuit machine's export.

The decoder reads the bytes as settlement/contracts/Program.sol and Air.sol do, and fills the frame as Header.sol does.
It shares nothing with prover/stark/contract.c. Both programs run on symbols, and must compute the same expressions.
"""
import struct
from collections.abc import Hashable, Sequence
from dataclasses import dataclass
from typing import Any

from checker.job import require
from checker.verifiers.order import ABSENT, DEGREE

COMPUTES = "the key computes something else"
UNSET = "the key reads an unset value"
OUTSIDE = "the key writes outside the frame"
OTHER_HEAD = "the key has another head"

HEAD = "I9I32s3B"  # the set, the key's id, the fixed root, and the counts of tables, public values and edges
ADD, SUB, MUL, ZERO, OUT = range(5)  # enum air_code
PRODUCT, SUM, DIFFERENCE, END = 0, 1, 3, 7  # the contract's codes
SELECTORS = ("first", "last", "step")

Frame = dict[int, int]


class Terms:
    """Numbers expressions. Two get one number if they differ only by the order of operands and by adding 0."""

    def __init__(self) -> None:
        self.numbers: dict[Hashable, int] = {}
        self.zero = self.of("constant", 0)

    def of(self, *term: Hashable) -> int:
        return self.numbers.setdefault(term, len(self.numbers))

    def apply(self, code: int, a: int, b: int) -> int:
        if code == ADD and self.zero in (a, b):
            return b if a == self.zero else a
        return self.of(code, a, b) if code == SUB else self.of(code, min(a, b), max(a, b))


def read(frame: Frame, slot: int) -> int:
    """The contract keeps one frame for all tables, so a slot that was not written holds another table's value."""
    require(slot in frame, UNSET, f"slot {slot}")
    return frame[slot]


# ---- the export

def exported_results(terms: Terms, chip: dict[str, Any], is_edge: bool) -> list[int]:
    """A table's constraints, combined by powers of alpha; or all that the edge says."""
    at = chip["frame"]
    frame = {i: terms.of("constant", value) for i, value in enumerate(chip["constants"])}
    frame |= {at["fixed"] + i: terms.of("column", i) for i in range(chip["fixed"] + chip["main"] + chip["bus"])}
    frame |= {at["next"] + i: terms.of("next", column) for i, column in enumerate(chip["next"])}
    frame |= {at["publics"] + i: terms.of("public", i) for i in range(chip["publics"])}
    frame |= {at["selector"] + i: terms.of(name) for i, name in enumerate(SELECTORS)}
    frame |= {at["power"] + i: terms.of("power", i) for i in range(chip["tuple_max"])}
    frame |= {at["bus_base"]: terms.of("bus base"), at["share"]: terms.of("share")}
    said, combined = [], terms.zero
    for code, to, a, b in chip["says" if is_edge else "asserts"]:
        if code == OUT:
            said.append(frame[a])
        elif code == ZERO:
            combined = terms.apply(ADD, terms.apply(MUL, combined, terms.of("alpha")), frame[a])
        else:
            frame[to] = terms.apply(code, frame[a], frame[b])
    return said if is_edge else [combined]


# ---- the contract's key

class Reader:
    def __init__(self, data: bytes) -> None:
        self.data, self.at = data, 0

    def take(self, layout: str) -> tuple[Any, ...]:
        start, self.at = self.at, self.at + struct.calcsize(">" + layout)
        require(self.at <= len(self.data), "the key ends early")
        return struct.unpack_from(">" + layout, self.data, start)


@dataclass(frozen=True)
class Record:
    log_rows: int
    publics: int
    tuple_max: int
    widths: Sequence[int]  # fixed, main and bus columns
    next: Sequence[Sequence[int]]  # by tree: the places that are opened at g z
    constants: Sequence[int]
    interactions: list[list[int]]
    frame_size: int
    operations: Sequence[int]


def read_record(reader: Reader) -> Record:
    start = reader.at
    log_rows, publics, tuple_max = reader.take("3Bx")
    widths, (constant_count,), next_counts = reader.take("3H"), reader.take("H"), reader.take("3H")
    interaction_count, frame_size, length = reader.take("HHI6x")
    opened = [reader.take(f"{count}H") for count in next_counts]
    constants = reader.take(f"{constant_count}I")
    interactions = [list(reader.take("2B")) for _ in range(interaction_count)]
    operations = []
    while (operation := reader.take("Q")[0]) & 7 != END:
        operations.append(operation)
    require(reader.at == start + length, "a record has another length")
    return Record(log_rows, publics, tuple_max, widths, opened, constants, interactions, frame_size, operations)


def next_columns(record: Record) -> list[int]:
    """The columns that are opened at g z. The contract makes one bus column of each five places."""
    (fixed, main, bus), (fixed_width, main_width, _) = record.next, record.widths
    whole = [place // DEGREE for place in bus[::DEGREE]]
    require(list(bus) == [DEGREE * column + i for column in whole for i in range(DEGREE)], "other openings at g z")
    require(all(c < width for cs, width in zip((fixed, main), record.widths) for c in cs), "other openings at g z")
    return [*fixed, *(fixed_width + c for c in main), *(fixed_width + main_width + c for c in whole)]


def filled_frame(terms: Terms, record: Record, is_edge: bool) -> Frame:
    """What the contract has stored before the first operation. The edge has no columns, selectors or share."""
    names: list[tuple[Hashable, ...]] = [("constant", value) for value in record.constants]
    names += [("column", i) for i in range(sum(record.widths))] + [("next", c) for c in next_columns(record)]
    names += [("public", i) for i in range(record.publics)] + [(name,) for name in SELECTORS]
    names += [("bus base",), *(("power", i) for i in range(record.tuple_max)), ("share",)]
    unset = ("column", "next", *SELECTORS, "share") if is_edge else ()
    frame = {slot: terms.of(*name) for slot, name in enumerate(names) if name[0] not in unset}
    results = sum(1 + length for _, length in record.interactions)
    tail = [terms.zero] if is_edge else [terms.zero, terms.of("alpha"), terms.zero]
    first = record.frame_size - results - len(tail)
    require(first >= len(names), "the frame is too small")
    return frame | dict(enumerate(tail, first))


def run(terms: Terms, record: Record, frame: Frame) -> None:
    for operation in record.operations:
        # The contract takes the 19 top bits as an offset in bytes.
        to, misaligned = divmod(operation >> 45, 32)
        a, b, c = (operation >> shift & 0x3FFF for shift in (31, 17, 3))
        code = operation & 7
        require(code in (PRODUCT, SUM, DIFFERENCE), "an unknown operation", hex(operation))
        require(not misaligned and to < record.frame_size, OUTSIDE, hex(operation))
        if code == PRODUCT:
            frame[to] = terms.apply(ADD, terms.apply(MUL, read(frame, a), read(frame, b)), read(frame, c))
        else:
            frame[to] = terms.apply(ADD if code == SUM else SUB, read(frame, a), read(frame, b))


def decoded_results(terms: Terms, record: Record, is_edge: bool) -> list[int]:
    frame = filled_frame(terms, record, is_edge)
    filled = dict(frame)
    run(terms, record, frame)
    if not is_edge:
        return [frame[record.frame_size - 1]]
    # The contract reads the powers of gamma once more, to compress what the edge has said.
    require(filled.items() <= frame.items(), "the edge overwrites an input")
    count = sum(1 + length for _, length in record.interactions)
    return [read(frame, slot) for slot in range(record.frame_size - count, record.frame_size)]


def check_record(record: Record, chip: dict[str, Any], log_rows: int, is_edge: bool) -> int:
    found = (record.log_rows, record.publics, record.tuple_max, *record.widths, record.interactions)
    wanted: tuple[Any, ...] = (log_rows, *(chip[name] for name in ("publics", "tuple_max", "fixed", "main", "bus")),
                               chip["interactions"] if is_edge else [])
    require(found == wanted, "a record describes another table", f"{chip['name']}: {found}, and not {wanted}")
    require(next_columns(record) == chip["next"], "other openings at g z", chip["name"])
    require(not is_edge or not chip["constraints"], "the contract does not evaluate the edge's constraints")
    terms = Terms()
    require(decoded_results(terms, record, is_edge) == exported_results(terms, chip, is_edge),
            COMPUTES, chip["name"])
    return len(record.operations)


def check_key(key: dict[str, Any], machine: dict[str, Any]) -> int:
    """Returns the number of operations in the key."""
    reader = Reader(bytes.fromhex(key["encoded"]))
    wanted = (key["set"], *key["id"], bytes.fromhex(key["root"]), len(machine["tables"]), key["publics"], 1)
    require(reader.take(HEAD) == wanted, OTHER_HEAD)
    claims = sum(check_record(read_record(reader), chip, log_rows, False)
                 for chip, log_rows in zip(machine["tables"], key["log_rows"], strict=True))
    claims += check_record(read_record(reader), machine["edge"], ABSENT, True)
    require(reader.at == len(reader.data), "the key has bytes after its end")
    return claims
