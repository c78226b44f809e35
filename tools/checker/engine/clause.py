"""The one form of every fact and claim: a disjunction of conditions on polynomials."""
import enum
from collections.abc import Callable, Iterable
from typing import NamedTuple

from checker.bounds import P
from checker.engine.poly import Poly


class Relation(enum.Enum):
    """The first two speak of field elements. The others speak of integers, so all their variables need a range."""

    CONGRUENT = "is 0 modulo p"
    INCONGRUENT = "is not 0 modulo p"
    ZERO = "is 0"
    NONNEGATIVE = "is at least 0"


CONGRUENT, INCONGRUENT = Relation.CONGRUENT, Relation.INCONGRUENT
ZERO, NONNEGATIVE = Relation.ZERO, Relation.NONNEGATIVE


class Condition(NamedTuple):
    relation: Relation
    poly: Poly

    @property
    def is_modular(self) -> bool:
        return self.relation is CONGRUENT or self.relation is INCONGRUENT

    def negation(self) -> list[Condition]:
        """Returns conditions of which one holds exactly if this one does not."""
        if self.is_modular:
            return [Condition(INCONGRUENT if self.relation is CONGRUENT else CONGRUENT, self.poly)]
        below = Condition(NONNEGATIVE, -self.poly - 1)
        return [below, Condition(NONNEGATIVE, self.poly - 1)] if self.relation is ZERO else [below]

    def holds(self, value: Callable[[int], int]) -> bool:
        x = self.poly.evaluate(value)
        if self.is_modular:
            return (x % P == 0) == (self.relation is CONGRUENT)
        return x == 0 if self.relation is ZERO else x >= 0


class Clause:
    """At least one of the conditions holds."""

    __slots__ = ("conditions", "variables")

    def __init__(self, conditions: Iterable[Condition]) -> None:
        self.conditions = tuple(conditions)
        self.variables: frozenset[int] = frozenset().union(*[c.poly.variables for c in self.conditions])

    def __repr__(self) -> str:
        return " or ".join(f"{c.poly} {c.relation.value}" for c in self.conditions)

    @property
    def size(self) -> int:
        return sum([len(c.poly.terms) for c in self.conditions])

    def only(self, relation: Relation) -> Poly | None:
        """Returns the polynomial, if the clause is a single condition with this relation."""
        first = self.conditions[0]
        return first.poly if len(self.conditions) == 1 and first.relation is relation else None
