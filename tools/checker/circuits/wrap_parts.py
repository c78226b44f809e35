"""Does for the wrap what parts.py and layers.py do for an aggregation circuit.

Every query is the same function modulo p, although the first one reduces in other places. The header and the fixed tree
have the key's constants, and the public values in the header are the circuit's statement.
"""
from collections.abc import Sequence
from itertools import pairwise

from checker.circuits import inventory
from checker.circuits.columns import P
from checker.circuits.facts import DEGREE
from checker.circuits.inventory import GATED, UNEQUAL, WORD_BITS
from checker.circuits.layers import DIGEST, MISSING, OTHER_WORDS
from checker.circuits.plonk import ONE, PUBLIC_ROWS, Equation, Gates, Permutation, R
from checker.circuits.program import UNIT, Counts, Program
from checker.job import require
from checker.verifiers.order import Key, Shape
from checker.verifiers.wrap_rows import PACKED

LIMB_BITS = 30  # of a digest's nine words


def pack(words: Sequence[int], bits: int = WORD_BITS) -> int:
    return sum(word << bits * i for i, word in enumerate(words))


class Wrap:
    """The wires are the residues of the cells. Limbs and quotients by p have none."""

    def __init__(self, gates: Gates) -> None:
        self.program = Program(P)
        self.wires = {cell: wire for wire, cell in enumerate([ONE, *gates.public_inputs()])}
        self.absorbed: dict[int, list[int]] = {}  # The mixed inputs of each permutation, by its first result.
        self.results: set[int] = set()
        self.bits: set[int] = set()
        ranged = gates.table["range"]
        items: list[Equation | Permutation] = [*gates.equations, *gates.permutations()]
        for item in sorted(items, key=lambda item: item.row):
            if isinstance(item, Permutation):
                self.read_permutation(item)
            elif not ranged[item.row]:
                self.read_equation(item)
        self.program.choose_point(len(self.wires))

    def wire(self, cell: int) -> int:
        return self.wires.setdefault(cell, len(self.wires))

    def read_permutation(self, permutation: Permutation) -> None:
        inputs, results = list(map(self.wire, permutation.inputs)), list(map(self.wire, permutation.outputs))
        self.absorbed[results[0]] = inputs
        self.results.update(results)

    def read_equation(self, equation: Equation) -> None:
        """It defines a new cell that it subtracts, and that is no factor. So a remainder is what it reduces."""
        terms = {factors: coefficient for factors, coefficient in equation.terms.items() if coefficient % P}
        new = [a for (a, b), coefficient in terms.items() if coefficient == -1 and b == ONE and a not in self.wires]
        defines = bool(new) and sum(new[0] in factors for factors in terms) == 1
        if defines:
            del terms[new[0], ONE]
        polynomial = [(coefficient % P, self.wire(a), self.wire(b)) for (a, b), coefficient in terms.items()]
        if defines:
            self.program.definitions[self.wire(new[0])] = polynomial
        elif polynomial:
            self.program.assertions[max(max(a, b) for _, a, b in polynomial)].append(polynomial)
            if new and terms == {(new[0], new[0]): 1, (new[0], ONE): -1}:
                self.bits.add(self.wire(new[0]))

    def supplied(self, part: range) -> list[int]:
        return [wire for wire in self.program.inputs(part) if wire not in self.results]

    def queries(self, count: int) -> list[range]:
        """Each begins with the bits of its position. The runs of bits before them are proofs of work."""
        starts = sorted(bit for bit in self.bits if bit - 1 not in self.bits)[-count:]
        require(len(starts) == count, UNEQUAL, f"there are {len(starts)} positions")
        return [range(*bounds) for bounds in pairwise([*starts, len(self.wires)])]

    def position(self, query: range) -> int:
        """The bits and the rest add up to it."""
        sums = self.program.assertions[query.start + WORD_BITS]
        older = [wire for terms in sums for _, wire, _ in terms if wire < query.start]
        require(len(older) == 1, UNEQUAL, "a query has no position")
        return older[0]

    def behaviour(self, query: range) -> tuple[set[int], list[int]]:
        """What the query asserts, and what it hashes."""
        with self.program.renamed(query, [self.position(query)]):
            asserted = self.program.run(query)
            return asserted, [self.program.values[wire] for result in query for wire in self.absorbed.get(result, ())]

    def check_queries(self, queries: list[range], shape: Shape) -> None:
        require(len(set(map(self.position, queries))) == len(queries), UNEQUAL, "two have one position")
        wanted = self.behaviour(queries[0])
        for i, query in enumerate(queries[1:], 1):
            require(self.behaviour(query) == wanted, UNEQUAL, f"query {i}")
        inventory.check_query(Counts(len(self.supplied(queries[0])), len(wanted[0])), inventory.of_wrap_query(shape))
        left = self.program.fewest_assertions(queries[0], queries[0][:WORD_BITS])
        require(left == len(wanted[0]) - WORD_BITS, GATED)
        require(not self.program.has_switch(queries[0], queries[0][:WORD_BITS]), GATED, "a word switches it off")

    def check_header(self, head: range, asserted: set[int], key: Key, shape: Shape) -> None:
        """The prover's first words are the public values, of which the first nine are the statement."""
        values = self.program.values
        inputs = [values[wire] for wire in self.supplied(head)]
        statement, publics = inputs[:PUBLIC_ROWS], inputs[PUBLIC_ROWS:PUBLIC_ROWS + shape.publics]
        for public, words in zip(statement, (publics[:DEGREE], publics[DEGREE:DIGEST])):
            require(self.program.unsigned(public - pack(words)) in asserted, MISSING, "the digest is published")
        header = [shape.set, *key.id, *publics, *(table.log_rows for table in shape.tables)]
        for i, mixed in zip(range(0, len(header), 2 * PACKED), self.absorbed.values()):
            # The linear layer has added the sum of the state to each of its three words.
            total = sum(values[wire] for wire in mixed) * pow(4, -1, P)
            wanted = [pack(header[at:at + PACKED]) % P for at in (i, i + PACKED)]
            require([(values[wire] - total) % P for wire in mixed[:2]] == wanted, OTHER_WORDS, "the header")

    def check_root(self, query: range, asserted: set[int], key: Key) -> None:
        """Some path ends in the key's root. As a coefficient that is an integer between -r/2 and r/2."""
        root = (pack(key.root, LIMB_BITS) + R // 2) % R - R // 2
        ends = (self.program.values[result] for result in query if result in self.absorbed)
        require(not asserted.isdisjoint(self.program.unsigned(end - root) for end in ends), MISSING, "the key's root")


def check(gates: Gates, key: Key, shape: Shape, name: str) -> int:
    """Returns the number of queries."""
    wrap = Wrap(gates)
    queries = wrap.queries(shape.queries)
    head = range(UNIT + 1, queries[0].start)
    asserted = wrap.program.run(head)
    wrap.check_header(head, asserted, key, shape)
    wrap.check_root(queries[0], wrap.program.run(queries[0]), key)
    wrap.check_queries(queries, shape)
    inventory.check_listed(name, Counts(len(wrap.supplied(head)), len(asserted)))
    return len(queries)
