"""A circuit as a straight-line program, which is evaluated at a random point modulo a prime.

Wires are numbered by age. A wire is either defined as a polynomial of older wires, or it is an input: a choice of the
prover, or the result of a hash. An equation that defines no wire is an assertion, and belongs to its youngest wire.
Inputs get random values, so the assertions are false. But two polynomials that have the same value are the same, except
with a chance of their degree in that prime. That compares a part of a circuit with another, or with a specification.
"""
import random
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from contextlib import AbstractContextManager, contextmanager
from typing import NamedTuple

# Wire 0 has the value 1, so that every term is a coefficient times two wires.
UNIT = 0
PATTERNS = 32
Terms = Sequence[tuple[int, int, int]]


class Counts(NamedTuple):
    inputs: int
    # An assertion that always holds does not count, nor does one that repeats another.
    assertions: int


class Program:
    def __init__(self, modulus: int) -> None:
        self.modulus = modulus
        self.definitions: dict[int, Terms] = {}
        self.assertions: defaultdict[int, list[Terms]] = defaultdict(list)
        self.values: list[int] = []

    def choose_point(self, wires: int) -> None:
        """The seed is fixed, so that a result can be repeated."""
        self.values = [1, *random.Random(0).choices(range(self.modulus), k=wires - 1)]

    def inputs(self, part: range) -> list[int]:
        return [wire for wire in part if wire not in self.definitions]

    def value(self, terms: Terms) -> int:
        values, total = self.values, 0
        for coefficient, a, b in terms:
            total += coefficient * values[a] * values[b]
        return total % self.modulus

    def unsigned(self, value: int) -> int:
        """An assertion and its negative say the same."""
        return min(value % self.modulus, -value % self.modulus)

    def run(self, part: range) -> set[int]:
        """Computes these wires, and returns the values of their assertions, but for those that always hold."""
        for wire in filter(self.definitions.__contains__, part):
            self.values[wire] = self.value(self.definitions[wire])
        return {self.unsigned(self.value(terms)) for wire in filter(self.assertions.__contains__, part)
                for terms in self.assertions[wire]} - {0}

    def older_inputs(self, part: range) -> list[int]:
        """The inputs from before the part that its definitions read, in the order of their first use."""
        read = (wire for defined in part for _, *wires in self.definitions.get(defined, ()) for wire in wires)
        return [wire for wire in dict.fromkeys(read) if UNIT < wire < part.start and wire not in self.definitions]

    @contextmanager
    def given(self, part: range, chosen: Mapping[int, int]) -> Iterator[None]:
        """Gives some inputs other values. Afterwards they, and the wires of the part, are as they were."""
        saved, before = self.values[part.start:part.stop], {wire: self.values[wire] for wire in chosen}
        for wire, value in chosen.items():
            self.values[wire] = value
        yield
        self.values[part.start:part.stop] = saved
        for wire, value in before.items():
            self.values[wire] = value

    def renamed(self, part: range, arguments: Sequence[int]) -> AbstractContextManager[None]:
        """Gives the arguments and the part's inputs values that depend only on their order.

        So two parts compute the same values if they are the same function, and not if one reads a wire of the other.
        """
        inputs = [*arguments, *self.inputs(part)]
        return self.given(part, dict(zip(inputs, random.Random(1).choices(range(self.modulus), k=len(inputs)))))

    def fewest_assertions(self, part: range, bits: range) -> int:
        """How many are left where these inputs are 0 or 1. A factor that is often 0 would switch an equality off."""
        generator, counts = random.Random(2), []
        for _ in range(PATTERNS):
            with self.given(part, {bit: generator.getrandbits(1) for bit in bits}):
                counts.append(len(self.run(part)))
        return min(counts)

    def is_constant(self, wire: int) -> bool:
        """Whether the wire depends on no input."""
        pending, seen = [wire], {UNIT}
        while pending:
            if (wire := pending.pop()) not in seen:
                if wire not in self.definitions:
                    return False
                seen.add(wire)
                pending += (read for _, *wires in self.definitions[wire] for read in wires)
        return True

    def has_switch(self, part: range, bits: range) -> bool:
        """Whether an assertion always holds once some wires are 0. A prover could then switch it off.

        The part's own inputs are tried one by one. The older wires are tried all at once, but for the constants: each
        assertion of a query is about what the query opens, so it must outlast them. That also covers a factor that
        consists of several wires.
        """
        polynomials = [self.definitions.get(wire, ()) for wire in part]
        polynomials += (terms for wire in part for terms in self.assertions.get(wire, ()))
        read = {wire for terms in polynomials for _, *wires in terms for wire in wires}
        older = [wire for wire in read if wire < part.start and not self.is_constant(wire)]
        count = len(self.run(part))
        for wires in (older, *([wire] for wire in self.inputs(range(bits.stop, part.stop)))):
            with self.given(part, dict.fromkeys(wires, 0)):
                if len(self.run(part)) < count:
                    return True
        return False
