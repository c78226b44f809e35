"""What is known of a row, and the rules that lift it from the field to the integers.

A variable without a range is a field element. A variable with a range is the one integer in that range that stands for
its element. Every rule adds a consequence or forgets something, so whatever follows from the facts holds for the row.
"""
import copy
import itertools
from collections import Counter
from collections.abc import Callable, Iterable
from typing import NamedTuple

from checker.bounds import P
from checker.engine.clause import CONGRUENT, NONNEGATIVE, ZERO, Clause, Condition, Relation
from checker.engine.poly import Poly, inverse

# Computes an auxiliary variable from the values of earlier ones, so that honest rows can be held against the facts.
Meaning = Callable[[Callable[[int], int]], int]

# Longer polynomials are sums of products, from which no range has ever a bit to gain. Both limits only save time.
_TIGHTENED_TERMS_MAX = 64
_SCALES_TRIED = 6

_auxiliary_variables = itertools.count(1 << 20)  # above every table's own variables


class Contradiction(Exception):
    """No row has these facts."""


class Range(NamedTuple):
    """The multiples of `step` from `low` to `high`, both included."""

    low: int
    high: int
    step: int = 1

    def __contains__(self, x: object) -> bool:
        return isinstance(x, int) and self.low <= x <= self.high and x % self.step == 0


class Facts:
    def __init__(self) -> None:
        self.ranges: dict[int, tuple[int, int]] = {}
        # Variables that occur nowhere any more. One with a range equals its polynomial as an integer.
        self.definitions: dict[int, Poly] = {}
        self.clauses: list[Clause] = []
        self.meanings: dict[int, Meaning] = {}
        # These three only steer the choice of what is eliminated: inputs first, none that may yet get a range, and
        # last those that a split may need.
        self.inputs: set[int] = set()
        self.reserved: frozenset[int] = frozenset()
        self._in_choices: frozenset[int] = frozenset()
        self._pending: list[Clause] = []
        self._changed: set[int] = set()
        self._lifted: list[Poly] = []

    def copy(self) -> Facts:
        other = copy.copy(self)
        other.ranges, other.definitions, other.inputs = dict(self.ranges), dict(self.definitions), set(self.inputs)
        other.clauses, other._pending, other._changed = list(self.clauses), list(self._pending), set(self._changed)
        other._lifted = list(self._lifted)
        return other

    # ---- reading

    def integer(self, poly: Poly) -> Poly:
        """Returns an integer polynomial without the defined variables."""
        definitions = self.definitions
        if definitions.keys().isdisjoint(poly.variables):
            return poly
        return poly.substitute({v: self._definition(v) for v in poly.variables if v in definitions})

    def element(self, poly: Poly) -> Poly:
        """Returns a field element without the defined variables."""
        return self.integer(poly).mod()

    def _definition(self, variable: int) -> Poly:
        old = self.definitions[variable]
        new = self.integer(old)
        if new is not old:
            self.definitions[variable] = new = new if variable in self.ranges else new.mod()
        return new

    def resolve_definitions(self) -> None:
        """Does once what each copy would otherwise do for itself."""
        for variable, poly in self.definitions.items():
            if not self.definitions.keys().isdisjoint(poly.variables):
                self._definition(variable)

    def resolve(self, condition: Condition) -> Condition:
        return Condition(condition.relation, (self.element if condition.is_modular else self.integer)(condition.poly))

    def has_ranges(self, poly: Poly) -> bool:
        return self.ranges.keys() >= poly.variables

    def interval(self, poly: Poly) -> tuple[int, int]:
        """Returns bounds of a polynomial whose variables all have ranges."""
        ranges, low, high = self.ranges, 0, 0
        for monomial, c in poly.terms.items():
            a = b = c
            for v in monomial:
                x, y = ranges[v]
                if a >= 0 and x >= 0:
                    a, b = a * x, b * y
                else:
                    ends = (a * x, a * y, b * x, b * y)
                    a, b = min(ends), max(ends)
            low += a
            high += b
        return low, high

    def implies_range(self, poly: Poly, allowed: Range) -> bool:
        """Returns True if the ranges alone keep a resolved polynomial within the allowed one."""
        if not self.has_ranges(poly) or allowed.step > 1 and any(c % allowed.step for c in poly.terms.values()):
            return False
        low, high = self.interval(poly)
        return allowed.low <= low and high <= allowed.high

    def verdict(self, condition: Condition) -> bool | None:
        """Returns whether a resolved condition holds, if the ranges alone decide that."""
        relation, poly = condition
        if not self.has_ranges(poly):
            return None
        low, high = self.interval(poly)
        if relation is NONNEGATIVE:
            return True if low >= 0 else False if high < 0 else None
        is_possible = low <= 0 <= high if relation is ZERO else -(-low // P) <= high // P
        if is_possible and low < high:
            return None
        return is_possible == (relation is ZERO or relation is CONGRUENT)

    def scaled(self, poly: Poly) -> tuple[Poly, range]:
        """Returns the multiple of a field element that leaves the fewest k for `multiple = k p`, and those k."""
        best = None
        for scale in (1, *dict.fromkeys(itertools.islice(poly.terms.values(), _SCALES_TRIED))):
            multiple = poly if scale == 1 else (poly * inverse(scale)).mod()
            low, high = self.interval(multiple)
            first, last = -(-low // P), high // P
            if best is None or last + 1 - first < best[1].stop - best[1].start:
                best = multiple, range(first, last + 1)
            if first >= last:
                break
        assert best is not None
        return best

    # ---- adding: nothing has an effect before `settle`

    def add(self, clauses: Iterable[Clause]) -> None:
        for clause in clauses:
            self._pending.append(clause)
            if len(clause.conditions) > 1:
                self._in_choices |= clause.variables

    def assume(self, relation: Relation, poly: Poly) -> None:
        self._pending.append(Clause([Condition(relation, poly)]))

    def auxiliary(self, low: int, high: int, meaning: Meaning) -> Poly:
        """Returns a new variable. The caller must know that its meaning has a value in this range in every row."""
        variable = next(_auxiliary_variables)
        self.meanings[variable] = meaning
        self._set_range(variable, low, high)
        return Poly.variable(variable)

    def assume_range(self, element: Poly, allowed: Range, is_input: bool = False) -> Poly:
        """Assumes that an integer in the range stands for the field element, and returns that integer."""
        low, high, step = allowed
        assert high - low < P
        element = self.element(element)
        if self.implies_range(element, allowed):
            return element
        variables, offset = list(element.variables), element.terms.get((), 0)
        if step == 1 and len(variables) == 1 and variables[0] not in self.ranges and \
                (element - offset).terms == {(variables[0],): 1}:
            self._set_range(variables[0], low - offset, high - offset)
            integer = element
        else:
            integer = step * self.auxiliary(
                -(-low // step), high // step, lambda v: element.evaluate(v) * inverse(step)
            )
            self.assume(CONGRUENT, element - integer)
        if is_input:
            self.inputs |= integer.variables
        return integer

    def reserve(self, variables: frozenset[int]) -> None:
        self._changed |= self.reserved - variables
        self.reserved = variables

    def settle(self) -> None:
        """Applies the rules until none adds anything. Raises Contradiction."""
        while self._pending or self._changed:
            changed, self._changed = self._changed, set()
            pending, self._pending = self._pending, []
            if changed:
                pending += [c for c in self.clauses if not changed.isdisjoint(c.variables)]
                self.clauses = [c for c in self.clauses if changed.isdisjoint(c.variables)]
            # Short ones first: they split limbs into bytes, which the products of the long ones need.
            for clause in sorted(pending, key=lambda c: c.size):
                self._learn(clause)

    # ---- the rules

    def _set_range(self, variable: int, low: int, high: int) -> None:
        if low > high:
            raise Contradiction
        self.ranges[variable] = low, high
        self._changed.add(variable)
        if low == high:
            self.definitions[variable] = Poly.of(low)

    def _define(self, variable: int, value: Poly) -> None:
        self.definitions[variable] = value
        self._changed.add(variable)

    def _keep(self, relation: Relation, poly: Poly) -> None:
        self.clauses.append(Clause([Condition(relation, poly)]))

    def _learn(self, clause: Clause) -> None:
        conditions = []
        for condition in map(self.resolve, clause.conditions):
            verdict = self.verdict(condition)
            if verdict:
                return
            if verdict is None and condition not in conditions:
                conditions.append(condition)
        if not conditions:
            raise Contradiction
        if len(conditions) > 1:
            self._learn_choice(conditions)
            return
        relation, poly = conditions[0]
        if relation is CONGRUENT:
            self._learn_congruence(poly)
        elif relation is ZERO:
            self._learn_equation(poly)
        else:
            self._keep(relation, poly)
            if relation is NONNEGATIVE:
                self._tighten(poly)

    def _learn_choice(self, conditions: list[Condition]) -> None:
        if len(conditions) == 2 and all(c.relation is CONGRUENT and c.poly.degree == 1 for c in conditions):
            f, g = conditions[0].poly, conditions[1].poly
            lead = max(f.terms)
            distance = f.plus(g, -f.terms[lead] * inverse(g.terms[lead])).mod().constant if lead in g.terms else None
            if distance:  # f is 0 or the distance
                bit = (f * inverse(distance)).mod()
                self.assume_range(bit if bit.terms[lead] > 0 else 1 - bit, Range(0, 1))
                return
            free = (f.variables | g.variables) - self.ranges.keys()
            if len(free) == 1 and free <= f.variables & g.variables:  # it has one of two bounded values
                ends = [end for side in (f, g) for end in self.interval(side.solve(min(free)))]
                if max(ends) - min(ends) < P:
                    self._set_range(min(free), min(ends), max(ends))
        self.clauses.append(Clause(conditions))

    def _learn_congruence(self, poly: Poly) -> None:
        if not self.has_ranges(poly):
            variable = max((v for v in poly.isolated() if v not in self.ranges), default=None,
                           key=lambda v: (v not in self._in_choices, v not in self.reserved, v))
            if variable is not None and (variable not in self.reserved or len(poly.variables) == 1):
                self._define(variable, poly.solve(variable))
                return
        elif self._lift(poly) or poly.degree == 1 and any(map(self._lift, self._shortened(poly))):
            if poly.degree == 1:
                self._lifted.append(poly)
            return
        self._keep(CONGRUENT, poly)

    def _lift(self, poly: Poly) -> bool:
        """A congruence whose interval holds one multiple of p is an equation of integers."""
        multiple, counts = self.scaled(poly)
        if not counts:
            raise Contradiction
        if counts.start + 1 < counts.stop:
            return False
        self._learn_equation(multiple - counts.start * P)
        return True

    def _shortened(self, poly: Poly) -> Iterable[Poly]:
        """Yields the congruence less a multiple of an earlier one, as a carry less the carry before it."""
        for earlier in reversed(self._lifted):
            if 2 * len(earlier.variables & poly.variables) > len(earlier.variables) > 2:
                earlier = self.element(earlier)
                ratios = Counter(poly.terms[m] * inverse(c) % P for m, c in earlier.terms.items() if m in poly.terms)
                for ratio, _ in ratios.most_common(1):
                    yield poly.plus(earlier, -ratio).mod()

    def _learn_equation(self, poly: Poly) -> None:
        if not poly.terms:
            return
        if poly.degree > 1 and self._is_sum_of_nonnegatives(poly):
            for monomial in poly.terms:
                self._keep(ZERO, Poly({monomial: 1}))
            return
        if poly.degree == 1 and self._split_digits(poly):
            return
        self._tighten(poly)
        self._tighten(-poly)
        if poly.degree == 1 and self.definitions.keys().isdisjoint(poly.variables):
            # A variable gives way to its digits if their ranges imply its own, so that nothing is forgotten.
            for variable in sorted((m[0] for m, c in poly.terms.items() if m and abs(c) == 1), reverse=True):
                digits = Poly.variable(variable).plus(poly, -poly.terms[(variable,)])
                (low, high), (bottom, top) = self.ranges[variable], self.interval(digits)
                if low <= bottom and top <= high:
                    self._define(variable, digits)
                    return
        self._keep(ZERO, poly)

    def _is_sum_of_nonnegatives(self, poly: Poly) -> bool:
        return len({c > 0 for c in poly.terms.values()}) == 1 and all(self.ranges[v][0] >= 0 for v in poly.variables)

    def _split_digits(self, poly: Poly) -> bool:
        """If low + 256 high = 0 and |low| < 256, then both are 0. The same holds for 2^16."""
        for base in (1 << 8, 1 << 16):
            high = Poly({m: c // base for m, c in poly.terms.items() if c % base == 0})
            if high.variables:
                low = poly.plus(high, -base)
                bottom, top = self.interval(low)
                if -base < bottom and top < base:
                    self.assume(ZERO, low)
                    self.assume(ZERO, high)
                    return True
        return False

    def _tighten(self, poly: Poly) -> None:
        """Narrows the ranges of the linear terms of a polynomial that is at least 0."""
        if len(poly.terms) > _TIGHTENED_TERMS_MAX:
            return
        slack = self.interval(poly)[1]
        if slack < 0:
            raise Contradiction
        for monomial, c in poly.terms.items():
            if len(monomial) == 1:
                (low, high), width = self.ranges[monomial[0]], slack // abs(c)
                # Small gains are left out, since x < y and y < x would otherwise take a round for each value.
                if width < high - low and (width < 256 or 8 * width <= 7 * (high - low)):
                    self._set_range(monomial[0], *((high - width, high) if c > 0 else (low, low + width)))
