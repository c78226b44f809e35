"""A row as a specification sees it: the tuples that it sends and receives, in every row of a case at once."""
import itertools
from collections.abc import Callable, Iterable, Sequence
from typing import NamedTuple, NoReturn

from checker import lookups
from checker.bounds import P
from checker.contracts import ADDRESS, COUNTS, PROMISES, Level, relies
from checker.engine import replay
from checker.engine.case import HONEST_ROW, Case, Split, is_zero
from checker.engine.clause import NONNEGATIVE, ZERO, Condition
from checker.engine.facts import Contradiction, Range
from checker.engine.number import Int, Number, as_poly, number
from checker.engine.poly import Poly, signed
from checker.engine.table import THIS, Table
from checker.job import Objection, require

# Twice what `bytes` needs. A wrong table often has far more, and is refused sooner.
_CASES_MAX = 2500

# A field element. A Number stands for its residue.
Element = Poly | int | Number


def element(x: Element) -> Poly:
    return x if isinstance(x, Poly) else as_poly(x)


class Leaf(NamedTuple):
    case: Case
    unnamed: frozenset[int]


class Row:
    def __init__(self, table: Table, case: Case, level: Level) -> None:
        self.table, self.case, self.level = table, case, level
        self.claims = 0
        # The interactions that the specification has not named yet.
        self.unnamed = frozenset(range(len(table.interactions)))
        self._conjunctions: tuple[Case, dict[frozenset[Poly], Poly]] | None = None

    # ---- cases

    def cases[T](self, body: Callable[[], T], is_local: bool = False) -> list[tuple[T, Leaf]]:
        """Runs `body` on smaller and smaller cases until it ends for each. Returns its results in those with rows."""
        outer, unnamed = self.case, self.unnamed
        waiting, results = [outer], []
        for count in itertools.count():
            if not waiting:
                break
            require(count < _CASES_MAX, "too many cases")
            self.case, self.unnamed = waiting.pop(), unnamed
            try:
                is_new = self.case is not outer or not is_local
                if is_new:
                    self.case.settle()
                results.append((body(), Leaf(self.case, self.unnamed)))
                if is_new:
                    self.case.check_samples()
            except Split as split:
                waiting += reversed(self.case.split(split.options))
            except Contradiction:
                require(not self.case.samples, HONEST_ROW, ", ".join(f"row {s.row}" for s in self.case.samples[:1]))
        self.case, self.unnamed = outer, unnamed
        return results

    def locally[T](self, body: Callable[[], T]) -> T:
        """Runs `body` by cases of its own, so that its splits do not multiply with those of other claims.

        It must return a plain value, and both that and the interactions that it names must be the same in all cases."""
        results = self.cases(body, is_local=True)
        if not results:
            raise Contradiction
        result, leaf = results[0]
        if any(other != result or end.unnamed != leaf.unnamed for other, end in results):
            self.fail("a selector is not determined")
        self.unnamed = leaf.unnamed
        return result

    def constant(self, reason: str, x: Element) -> int:
        """Splits until the element is a constant, and returns its residue that is nearest to 0."""
        poly = self.case.facts.element(element(x))
        value = poly.constant
        if value is None:
            value = self.case.reduce(poly).constant
        if value is None:
            split = self.case.choices(poly)
            if split is None:
                self.fail(reason)
            raise split
        return signed(value)

    def split(self, *names: str) -> None:
        """A hint: splits by the values of the columns with these names."""
        for name in names:
            for column in self.table.named(name):
                self.constant(f"the column '{name}' takes too many values", Poly.variable(column))

    # ---- claims

    def fail(self, reason: str, claim: Condition | None = None) -> NoReturn:
        """Objects, with a row of the case in which the claim does not hold."""
        table, case = self.table, self.case
        raise Objection(
            reason, lambda: replay.describe(table, case.facts, case.counterexample(claim), lookups.is_listed)
        )

    def require(self, reason: str, holds: bool) -> None:
        self.claims += 1
        if not holds:
            self.fail(reason)

    def same(self, reason: str, left: Element | Sequence[Element], right: Element | Sequence[Element]) -> None:
        """Proves that two field elements, or two lists of them, are equal."""
        xs, ys = (side if isinstance(side, Sequence) else [side] for side in (left, right))
        self.require(reason, len(xs) == len(ys))
        for x, y in zip(xs, ys):
            if element(x) != element(y):
                self._prove(reason, is_zero(element(x) - element(y)))

    def within(self, reason: str, x: Element, allowed: Range) -> Int:
        """Proves that an integer in the range stands for the element, and returns that integer."""
        self.claims += 1
        poly = self.case.facts.element(element(x))
        if self.case.facts.implies_range(poly, allowed):
            return number(self, poly)
        value = self.value(poly, min(allowed.low, 0))
        self._prove(reason, Condition(NONNEGATIVE, as_poly(value) - allowed.low))
        self._prove(reason, Condition(NONNEGATIVE, allowed.high - as_poly(value)))
        if allowed.step > 1:
            self._prove(reason, Condition(ZERO, as_poly(value % allowed.step)))
        return value

    def assume(self, x: Element, allowed: Range) -> Int:
        """Assumes what the caller names as proven elsewhere, and returns the integer that stands for the element."""
        value = self.case.facts.assume_range(element(x), allowed)
        self.case.settle()
        return number(self, value)

    def _prove(self, reason: str, condition: Condition) -> None:
        if not self.case.proves(condition):
            self.fail(reason, condition)

    # ---- values

    def is_same(self, x: Element, y: Element) -> bool:
        """Returns True only if the elements are equal. It is for searches, and asks no solver."""
        difference = self.case.facts.element(element(x) - element(y))
        return not difference.terms or bool(difference.variables) and not self.case.reduce(difference).mod().terms

    def value(self, x: Element, low: int = 0) -> Int:
        """Returns the integer from `low` to `low + p - 1` that stands for the element."""
        case, facts = self.case, self.case.facts
        poly = facts.element(element(x))
        for reduce in (False, True):
            form = case.reduce(poly).mod() if reduce else poly
            if facts.has_ranges(form):
                bottom, top = facts.interval(form - low)
                if bottom // P == top // P:
                    return number(self, form - bottom // P * P)
        if facts.has_ranges(poly) and all(
            case.proves(Condition(NONNEGATIVE, x)) for x in (poly - low, low + P - 1 - poly)
        ):
            return number(self, poly)
        known = next((x for start, old, x in case.representatives if start == low and facts.element(old) == poly), None)
        if known is None:
            known = facts.assume_range(poly, Range(low, low + P - 1))
            case.representatives.append((low, poly, known))
            case.settle()
        return number(self, known)

    def number(self, limbs: Iterable[Element]) -> Int:
        """Returns the integer with these limbs of 16 bits, the lowest first."""
        values = [self.within("a limb has 16 bits", x, lookups.LIMB) for x in limbs]
        return number(self, Poly.sum(as_poly(x) * (1 << 16 * i) for i, x in enumerate(values)))

    def witness(self, name: str, bits: int) -> Int:
        """A hint: returns the integer whose digits are the columns with this name, for a claim that a number exists."""
        digits = (self.value(Poly.variable(column), -(1 << bits)) for column in self.table.named(name))
        return number(self, Poly.sum(as_poly(x) * (1 << bits * i) for i, x in enumerate(digits)))

    def address(self, of_access: Poly) -> Int:
        """Returns the address of an access to MEM, which is aligned and below 2^30 since `line` shows that."""
        assert self.level is Level.VALUES and self.table.name != "line"
        return self.assume(of_access, ADDRESS)

    def cells(self, name: str, row: int = THIS) -> list[Poly]:
        """Returns the columns with this name. Only the state that adjacent rows share is specified by columns."""
        return [Poly.variable(column + row * self.table.width) for column in self.table.named(name)]

    def cell(self, name: str, row: int = THIS) -> Poly:
        require(name in self.table.columns, "a hint names no column", name)
        return Poly.variable(self.table.columns.index(name) + row * self.table.width)

    def is_set(self, name: str, row: int = THIS) -> bool:
        """Splits by a column, proves that it is a flag, and returns it."""
        value = self.constant(f"'{name}' is 0 or 1", self.cell(name, row))
        self.require(f"'{name}' is 0 or 1", value in (0, 1))
        return value == 1

    def publics(self) -> list[Poly]:
        return [Poly.variable(3 * self.table.width + i) for i in range(self.table.public_count)]

    def conjunction(self, x: Poly, y: Poly) -> Poly | None:
        """Returns x & y, if the row looks that up."""
        if self._conjunctions is None or self._conjunctions[0] is not self.case or \
                frozenset((x, y)) not in self._conjunctions[1]:
            asked = [self.entries(i) for i in self.on("AND") if self.multiplicity(i).constant == 1]
            self._conjunctions = self.case, {frozenset(entries[:2]): entries[2] for entries in asked}
        both = self._conjunctions[1].get(frozenset((x, y)))
        return both and as_poly(self.value(both))

    # ---- interactions

    def on(self, *buses: str) -> list[int]:
        """Returns the indices of the table's interactions on these buses."""
        return [i for i, interaction in enumerate(self.table.interactions) if interaction.bus in buses]

    def multiplicity(self, index: int) -> Poly:
        return self.case.facts.element(self.table.graph.poly(self.table.interactions[index].multiplicity))

    def sign(self, index: int) -> int:
        """Splits until the multiplicity is a constant, and returns it."""
        return self.constant(f"a multiplicity on {self.table.interactions[index].bus}", self.multiplicity(index))

    def entry(self, index: int, entry: int) -> Poly:
        return self.case.facts.element(self.table.graph.poly(self.table.interactions[index].entries[entry]))

    def entries(self, index: int) -> list[Poly]:
        return [self.entry(index, entry) for entry in range(len(self.table.interactions[index].entries))]

    def find(self, bus: str, sign: int, *start: Element | None) -> int | None:
        """Returns the first interaction that is not named yet, and has this multiplicity and these first entries."""
        return next((i for i in self.on(bus) if i in self.unnamed and self.sign(i) == sign and all(
            x is None or self.is_same(self.entry(i, k), x) for k, x in enumerate(start))), None)

    def sends(self, bus: str) -> bool:
        return self.find(bus, 1) is not None

    def receives(self, bus: str) -> bool:
        return self.find(bus, -1) is not None

    def send(self, bus: str, *start: Element | None) -> list[Poly]:
        """Names a tuple that the row sends or looks up, and returns it."""
        index = self.find(bus, 1, *start)
        return self.fail(f"a send on {bus} is missing") if index is None else self.name(index)

    def receive(self, bus: str, *start: Element | None) -> list[Poly]:
        """Names a tuple that the row receives, and returns it."""
        index = self.find(bus, -1, *start)
        return self.fail(f"a receive on {bus} is missing") if index is None else self.name(index)

    def answer(self, bus: str) -> list[Poly]:
        """Names the tuple that the row puts on a bus any number of times, and returns it."""
        index = next((i for i in self.on(bus) if i in self.unnamed and (self.table.name, bus) in COUNTS), None)
        return self.fail(f"an answer on {bus} is missing") if index is None else self.name(index)

    def counted(self, bus: str, count: Element, *start: Element) -> list[Poly]:
        """Names the tuple with this multiplicity and these first entries, and returns the other entries."""
        index = next(
            (
                i
                for i in self.on(bus)
                if i in self.unnamed
                and self.is_same(self.multiplicity(i), count)
                and all(self.is_same(self.entry(i, k), x) for k, x in enumerate(start))
            ),
            None,
        )
        return self.fail(f"a tuple on {bus} is missing") if index is None else self.name(index)[len(start):]

    def name(self, index: int) -> list[Poly]:
        """Returns an interaction's tuple, and proves the promises of it."""
        assert index in self.unnamed
        self.unnamed -= {index}
        if self.level is Level.VALUES:
            self.keep_promises(index)
        return self.entries(index)

    def keep_promises(self, index: int) -> None:
        """Proves those promises of an interaction that belong to the row's level."""
        bus = self.table.interactions[index].bus
        for promise in PROMISES:
            if bus not in promise.buses or promise.proven_at is not self.level or self.table.name in promise.exempt:
                continue
            selector = None if promise.selector is None else self.entry(index, promise.selector).constant
            ranges, is_count = promise.ranges(selector), (self.table.name, bus) in COUNTS
            if ranges and (self.multiplicity(index).terms if is_count else relies(bus, -self.sign(index), promise)):
                for entry, allowed in ranges.items():
                    self.within(promise.name, self.entry(index, entry), allowed)

    def says_no_more(self, is_used: bool) -> None:
        """Proves that the row says only what was named, besides lookups if it is in use."""
        for index in sorted(self.unnamed):
            bus = self.table.interactions[index].bus
            if not (is_used and bus in lookups.RANGES) and self.multiplicity(index).terms:
                reason = f"{'the row says more than is specified' if is_used else 'an unused row speaks'} on {bus}"
                self.locally(lambda: self.same(reason, self.multiplicity(index), 0))
