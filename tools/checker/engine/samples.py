"""Rows that the honest prover made. Contradictory facts prove anything, so these rows are held against them."""
import array
import functools
from collections.abc import Callable
from dataclasses import dataclass
from typing import NamedTuple

from checker.bounds import P
from checker.engine.facts import Facts


@dataclass(frozen=True)
class Trace:
    """One table of an honest trace, as tests/prover/checked/samples.c writes it."""

    height: int
    used: int
    publics: array.array[int]
    cells: array.array[int]  # column by column

    @staticmethod
    def load(data: bytes) -> Trace:
        words = array.array("I", data)
        height, used, public_count = words[:3]
        return Trace(height, used, words[3:3 + public_count], words[3 + public_count:])

    def samples(self) -> list[Sample]:
        """Returns the rows in use, and the first unused one."""
        return [Sample(self, row) for row in range(min(self.used + 1, self.height))]


class Sample(NamedTuple):
    trace: Trace
    row: int

    def cell(self, variable: int) -> int:
        """Returns the value of one of a table's own variables."""
        height, cells = self.trace.height, self.trace.cells
        width = len(cells) // height
        if variable >= 3 * width:
            return self.trace.publics[variable - 3 * width]
        return cells[variable % width * height + (self.row + (0, 1, -1)[variable // width]) % height]

    def values(self, facts: Facts) -> Callable[[int], int]:
        """Returns what every variable of the facts is in this row."""
        def value(variable: int) -> int:
            x = facts.meanings[variable](value) if variable in facts.meanings else self.cell(variable)
            low, high = facts.ranges.get(variable, (0, P - 1))
            return x if low <= x <= high else low + (x - low) % P
        return value

    def satisfies(self, facts: Facts) -> bool:
        value = functools.cache(self.values(facts))
        return all(low <= value(v) <= high for v, (low, high) in facts.ranges.items()) and \
            all((poly.evaluate(value) - value(v)) % P == 0 for v, poly in facts.definitions.items()) and \
            all(any(condition.holds(value) for condition in clause.conditions) for clause in facts.clauses)
