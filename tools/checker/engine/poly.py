"""Polynomials with integer coefficients in numbered variables."""
from collections.abc import Callable, Iterable, Mapping

from checker.bounds import P

# A product of variables, in ascending order. The empty one is 1.
Monomial = tuple[int, ...]


def signed(x: int) -> int:
    """Returns the residue of x modulo p that is nearest to 0."""
    x %= P
    return x - P if x > P // 2 else x


def inverse(x: int) -> int:
    """Returns 1 / x modulo p."""
    return pow(x, -1, P)


class Poly:
    """An immutable polynomial over the integers. It stands for a field element where the context says so."""

    __slots__ = ("terms", "_variables")

    def __init__(self, terms: dict[Monomial, int]) -> None:
        self.terms = terms  # no coefficient is 0
        self._variables: frozenset[int] | None = None

    @staticmethod
    def of(x: Poly | int) -> Poly:
        return x if isinstance(x, Poly) else Poly({(): x} if x else {})

    @staticmethod
    def variable(index: int) -> Poly:
        return Poly({(index,): 1})

    @staticmethod
    def sum(parts: Iterable[Poly | int]) -> Poly:
        terms: dict[Monomial, int] = {}
        for part in parts:
            for monomial, c in Poly.of(part).terms.items():
                terms[monomial] = terms.get(monomial, 0) + c
        return _without_zeros(terms)

    @property
    def variables(self) -> frozenset[int]:
        if self._variables is None:
            self._variables = frozenset().union(*self.terms)
        return self._variables

    @property
    def degree(self) -> int:
        return max(map(len, self.terms), default=0)

    @property
    def constant(self) -> int | None:
        """Its value, if it has no variable."""
        if not self.terms:
            return 0
        return self.terms.get(()) if len(self.terms) == 1 else None

    def __eq__(self, other: object) -> bool:
        return isinstance(other, Poly) and self.terms == other.terms

    def __hash__(self) -> int:
        return hash(frozenset(self.terms.items()))

    def __repr__(self) -> str:
        return " + ".join("*".join([str(c), *(f"v{v}" for v in m)]) for m, c in self.terms.items()) or "0"

    def __add__(self, other: Poly | int) -> Poly:
        return self.plus(Poly.of(other), 1)

    __radd__ = __add__

    def __sub__(self, other: Poly | int) -> Poly:
        return self.plus(Poly.of(other), -1)

    def __rsub__(self, other: int) -> Poly:
        return Poly.of(other).plus(self, -1)

    def __neg__(self) -> Poly:
        return self * -1

    def __mul__(self, other: Poly | int) -> Poly:
        if isinstance(other, int):
            return Poly({m: c * other for m, c in self.terms.items()} if other else {})
        terms: dict[Monomial, int] = {}
        for m, c in self.terms.items():
            for n, d in other.terms.items():
                product = tuple(sorted(m + n))
                terms[product] = terms.get(product, 0) + c * d
        return _without_zeros(terms)

    __rmul__ = __mul__

    def plus(self, other: Poly, times: int) -> Poly:
        """Returns self + times * other."""
        terms = dict(self.terms)
        for monomial, c in other.terms.items():
            total = terms.get(monomial, 0) + c * times
            if total:
                terms[monomial] = total
            else:
                terms.pop(monomial, None)
        return Poly(terms)

    def mod(self) -> Poly:
        """Returns the same field element with the coefficients nearest to 0."""
        half, coefficients = P // 2, self.terms.values()
        if not coefficients or -half <= min(coefficients) and max(coefficients) <= half:
            return self
        return Poly({m: r for m, c in self.terms.items() if (r := (c + half) % P - half)})

    def substitute(self, values: Mapping[int, Poly]) -> Poly:
        """Replaces variables by polynomials, all at once."""
        terms: dict[Monomial, int] = {}
        replaced, zeros = values.keys(), {v for v, value in values.items() if not value.terms}
        for monomial, c in self.terms.items():
            if replaced.isdisjoint(monomial):
                terms[monomial] = terms.get(monomial, 0) + c
                continue
            if not zeros.isdisjoint(monomial):
                continue
            parts = [(tuple([v for v in monomial if v not in replaced]), c)]
            for v in monomial:
                if v in replaced:
                    factor = values[v].terms.items()
                    parts = [(tuple(sorted(m + n)) if m and n else m or n, d * e) for m, d in parts for n, e in factor]
            for m, d in parts:
                terms[m] = terms.get(m, 0) + d
        return _without_zeros(terms)

    def evaluate(self, value: Callable[[int], int]) -> int:
        total = 0
        for monomial, c in self.terms.items():
            for v in monomial:
                c *= value(v)
            total += c
        return total

    def isolated(self) -> list[int]:
        """Returns the variables that occur only as a term of degree 1, so that an equation can be solved for them."""
        in_products = {v for m in self.terms if len(m) > 1 for v in m}
        return [m[0] for m in self.terms if len(m) == 1 and m[0] not in in_products]

    def solve(self, variable: int) -> Poly:
        """Returns the field element that an isolated variable equals where self is 0 modulo p."""
        return Poly.variable(variable).plus(self, -inverse(self.terms[(variable,)])).mod()


def _without_zeros(terms: dict[Monomial, int]) -> Poly:
    return Poly({m: c for m, c in terms.items() if c})
