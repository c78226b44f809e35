"""Integers that stand for a value in every row of a case, so that one specification runs on rows and on examples.

A comparison returns a plain bool. Where it differs between rows, the case is split and the specification runs again.
"""
import math
from typing import Protocol

from checker.engine.algebra import divide
from checker.engine.case import Case
from checker.engine.clause import NONNEGATIVE, ZERO, Condition
from checker.engine.poly import Poly
from checker.job import Objection


class Context(Protocol):
    case: Case

    def conjunction(self, x: Poly, y: Poly) -> Poly | None: ...


def number(context: Context, poly: Poly) -> Int:
    """Returns the integer that a polynomial with ranges stands for."""
    poly = context.case.facts.integer(poly)
    constant = poly.constant
    return Number(context, poly) if constant is None else constant


def as_poly(x: Int) -> Poly:
    return x.poly if isinstance(x, Number) else Poly.of(x)


class Number:
    def __init__(self, context: Context, poly: Poly) -> None:
        self._context, self.poly = context, poly

    def _new(self, poly: Poly) -> Int:
        return number(self._context, poly)

    def __add__(self, other: Int) -> Int:
        return self._new(self.poly + as_poly(other))

    def __sub__(self, other: Int) -> Int:
        return self._new(self.poly - as_poly(other))

    def __rsub__(self, other: int) -> Int:
        return self._new(other - self.poly)

    def __neg__(self) -> Int:
        return self._new(-self.poly)

    def __mul__(self, other: Int) -> Int:
        return self._new(self.poly * (other.poly if isinstance(other, Number) else other))

    __radd__, __rmul__ = __add__, __mul__

    # ---- division by a positive constant

    def __divmod__(self, divisor: int) -> tuple[Int, Int]:
        assert divisor > 0
        case = self._context.case
        poly = case.facts.integer(self.poly)
        parts = divide(case.facts, poly, divisor) or divide(case.facts, case.reduce(poly), divisor) or \
            _divide_anew(case, poly, divisor)
        return self._new(parts[0]), self._new(parts[1])

    def __floordiv__(self, divisor: int) -> Int:
        return self.__divmod__(divisor)[0]

    def __mod__(self, divisor: int) -> Int:
        return self.__divmod__(divisor)[1]

    def __lshift__(self, bits: int) -> Int:
        return self * (1 << bits)

    def __rshift__(self, bits: int) -> Int:
        return self // (1 << bits)

    # ---- bitwise operations on numbers that are not negative

    def __and__(self, other: Int) -> Int:
        facts, x, y = self._context.case.facts, self + 0, other + 0
        assert x >= 0 and y >= 0
        total: Int = 0
        for place in range(math.ceil(min(facts.interval(as_poly(z))[1] for z in (x, y)).bit_length() / 8)):
            total += self._byte_and(x % 256, y % 256) * (1 << 8 * place)
            x, y = x // 256, y // 256
        return total

    def _byte_and(self, x: Int, y: Int) -> Int:
        """Only a lookup tells a conjunction. Without one it is some byte, of which nothing can be proven."""
        if isinstance(x, int) and isinstance(y, int):
            return x & y
        for known, other in ((x, y), (y, x)):
            if isinstance(known, int) and known in (0, 255):
                return other if known else 0
        a, b = as_poly(x), as_poly(y)
        both = self._context.conjunction(a, b)
        return self._new(both or self._context.case.facts.auxiliary(0, 255, lambda v: a.evaluate(v) & b.evaluate(v)))

    def __or__(self, other: Int) -> Int:
        return self + other - (self & other)

    def __xor__(self, other: Int) -> Int:
        return self + other - 2 * (self & other)

    __rand__, __ror__, __rxor__ = __and__, __or__, __xor__

    # ---- what may split the case

    def __int__(self) -> int:
        case = self._context.case
        poly = case.facts.integer(self.poly)
        value = case.reduce(poly).constant
        if value is None:
            raise case.choices(poly) or Objection("a selector takes too many values")
        return value

    def __bool__(self) -> bool:
        return self != 0

    def __eq__(self, other: object) -> bool:
        assert isinstance(other, (int, Number))
        return self._context.case.decide(Condition(ZERO, self.poly - as_poly(other)))

    def __ge__(self, other: Int) -> bool:
        return self._context.case.decide(Condition(NONNEGATIVE, self.poly - as_poly(other)))

    def __le__(self, other: Int) -> bool:
        return self._context.case.decide(Condition(NONNEGATIVE, as_poly(other) - self.poly))

    def __gt__(self, other: Int) -> bool:
        return self >= other + 1

    def __lt__(self, other: Int) -> bool:
        return self <= other - 1


Int = int | Number


def _divide_anew(case: Case, poly: Poly, divisor: int) -> tuple[Poly, Poly]:
    """Returns a quotient and a remainder that are new variables."""
    facts = case.facts
    for earlier_divisor, earlier, parts in case.divisions:
        if earlier_divisor == divisor and facts.integer(earlier) == poly:
            return parts
    low, high = facts.interval(poly)
    quotient = facts.auxiliary(low // divisor, high // divisor, lambda v: poly.evaluate(v) // divisor)
    remainder = facts.auxiliary(0, divisor - 1, lambda v: poly.evaluate(v) % divisor)
    facts.assume(ZERO, poly.plus(quotient, -divisor) - remainder)
    case.divisions.append((divisor, poly, (quotient, remainder)))
    case.settle()
    return quotient, remainder
