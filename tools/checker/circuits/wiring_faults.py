"""Faults that are planted in the fixed columns of an aggregation circuit, each with the objection that it must raise.

A fault that changes a place counts the wires again, as the builder would. So it is not the bus that refuses it.
"""
from collections import Counter
from collections.abc import Callable, Iterable

from checker.circuits import buses, heights, inventory, layers, parts, shapes, wiring
from checker.circuits.columns import Circuit
from checker.verifiers.hash_rows import TRANSCRIPT, Relations


def count_again(circuit: Circuit) -> None:
    for places in (buses.wire_places(circuit), buses.digest_places(circuit)):
        uses = Counter(number for numbers, _ in places for number in numbers)
        for numbers, counts in places:
            for i, number in enumerate(numbers):
                counts[i] = number and (uses.pop(number) - 1 if number in uses else buses.TAKEN)


def relations(circuit: Circuit) -> Iterable[tuple[int, tuple[int, ...]]]:
    return enumerate(zip(*(circuit["relation"][f"wire {name}"] for name in "abcd")))


def delete_relation(circuit: Circuit, row: int) -> None:
    for column in circuit["relation"].values():
        column[row] = 0
    count_again(circuit)


def delete_inverse(circuit: Circuit) -> None:
    """The fourth challenge is z. The inverse of its upper part, which nothing reads, keeps it outside F_p."""
    relation = circuit["relation"]
    one = one_of(circuit)
    inverses = [row for row, (_, _, _, d) in relations(circuit) if d == one and relation["count a"][row] == 0]
    delete_relation(circuit, inverses[3])


def skip_word(circuit: Circuit) -> None:
    """The longest item of the transcript holds the openings. A zero is absorbed in the place of the first."""
    table = circuit["hash"]
    table["in 0"][table["length"].index(max(table["length"]))] = wiring.zero_of(circuit)
    count_again(circuit)


def allow_large_bits(circuit: Circuit) -> None:
    """The first product that must be 0 keeps the number of 31 bits below p."""
    zero = wiring.zero_of(circuit)
    delete_relation(circuit, next(row for row, (a, _, c, d) in relations(circuit) if c == d == zero != a))


def allow_two_heights(circuit: Circuit) -> None:
    """One less the sum of a table's flags is the first wire that is said to be 0 or 1 after it was computed."""
    differences = set()
    for row, (a, b, c, d) in relations(circuit):
        if a == b == d != c and a in differences:
            return delete_relation(circuit, row)
        differences.add(c)


def put_too_often(circuit: Circuit) -> None:
    circuit["relation"]["count a"][0] += 1


def ignore_root(circuit: Circuit) -> None:
    """The last digest that is carried is the root of the last tree that is opened."""
    carried = circuit["hash"]["carried"]
    carried[max(row for row, digest in enumerate(carried) if digest)] = 0
    count_again(circuit)


def widen_side(circuit: Circuit) -> None:
    table = circuit["hash"]
    table["side"][table["node"].index(1)] = circuit["relation"]["wire d"][circuit["relation"]["constant"].index(2)]
    count_again(circuit)


def continue_round_the_table(circuit: Circuit) -> None:
    circuit["hash"]["goes on"][0] = 1


def continue_after_load(circuit: Circuit) -> None:
    table = circuit["weighing"]
    table["first"][table["load"].index(1) + 1] = 0


def double_base(circuit: Circuit) -> None:
    base = circuit["relation"]["a is base"]
    base[base.index(1)] = 2


def one_of(circuit: Circuit) -> int:
    return circuit["relation"]["wire d"][circuit["relation"]["constant"].index(1)]


def header_row(circuit: Circuit) -> int:
    """The row before it has the child's fixed root."""
    return circuit["hash"]["tag"].index(TRANSCRIPT)


def supply(circuit: Circuit, row: int, wire: int) -> None:
    """The row lets the prover choose the wire in F_p."""
    cells = {"wire a": wire, "wire b": one_of(circuit), "wire c": wiring.zero_of(circuit), "wire d": wire}
    for name, value in (cells | {"constant": 0, "a is base": 1}).items():
        circuit["relation"][name][row] = value
    count_again(circuit)


def supply_constant(offset: int) -> Callable[[Circuit], None]:
    """The prover chooses the fifth word of a row, counted from the header's."""
    def plant(circuit: Circuit) -> None:
        rows = Relations(circuit)
        word = rows.elements(circuit["hash"]["in 0"][header_row(circuit) + offset])[-1]
        supply(circuit, rows.first_row[word], word)
    return plant


def make_room(circuit: Circuit, wire: int) -> int:
    """Frees a wire's number, and returns an empty relation row in the place where it would be made."""
    for table, names in (("relation", [f"wire {name}" for name in "abcd"]), ("weighing", ["row", "result"]),
                         ("hash", ["in 0", "in 1", "in 2", "out", "side", "carried", "left"])):
        for name in names:
            circuit[table][name] = [number + (number >= wire) for number in circuit[table][name]]
    row = next(row for row, wires in relations(circuit) if max(wires) > wire)
    for column in circuit["relation"].values():
        column.insert(row, column.pop())
    return row


def supply_public(circuit: Circuit) -> None:
    """A new wire of the prover's stands for the last word of the header's third wire."""
    table, relation, header = circuit["hash"], circuit["relation"], header_row(circuit)
    wire = table["left"][header - 1]
    row = make_room(circuit, wire)
    relation["wire a"][relation["wire d"].index(table["in 2"][header])] = wire
    supply(circuit, row, wire)


def swap_publics(circuit: Circuit) -> None:
    """The header's third wire is joined from its words in another order."""
    words = circuit["relation"]["wire a"]
    row = circuit["relation"]["wire d"].index(circuit["hash"]["in 2"][header_row(circuit)])
    words[row - 1], words[row] = words[row], words[row - 1]


def equalities(circuit: Circuit) -> list[int]:
    """The rows that compare two older wires, other than 0 and the public values."""
    one, zero, newest, rows = one_of(circuit), wiring.zero_of(circuit), 0, []
    for row, (a, b, c, d) in relations(circuit):
        if b == one and c == zero < d and max(a, d) <= newest:
            rows.append(row)
        newest = max(newest, a, b, c, d)
    return rows


def skip_last_polynomial(circuit: Circuit) -> None:
    """The last equality is that of the last query's last polynomial."""
    delete_relation(circuit, equalities(circuit)[-1])


def skip_folds(circuit: Circuit) -> None:
    """In every query each equality compares a wire with itself."""
    for row in equalities(circuit):
        circuit["relation"]["wire d"][row] = circuit["relation"]["wire a"][row]
    count_again(circuit)


def gate_equalities(circuit: Circuit) -> None:
    """In every query each equality x = y becomes b x + y = y, for a bit b of the position."""
    relation, bits = circuit["relation"], [bit for bit, _ in parts.positions_of(circuit)]
    for row in equalities(circuit):
        relation["wire b"][row] = max(bit for bit in bits if bit < relation["wire a"][row])
        relation["wire c"][row] = relation["wire d"][row]
    count_again(circuit)


def switch_equalities(choose: Callable[[Circuit, int], int]) -> Callable[[Circuit], None]:
    """In every query each equality x = y becomes w x + y = y, for a wire w from before the first query's first bit."""
    def plant(circuit: Circuit) -> None:
        relation, switch = circuit["relation"], choose(circuit, min(bit for bit, _ in parts.positions_of(circuit)))
        for row in equalities(circuit):
            relation["wire b"][row], relation["wire c"][row] = switch, relation["wire d"][row]
        count_again(circuit)
    return plant


def last_coefficient(circuit: Circuit, first_bit: int) -> int:
    return max(wire for wire in set(circuit["hash"]["in 1"]) & set(circuit["relation"]["wire c"]) if wire < first_bit)


def first_opening(circuit: Circuit, _: int) -> int:
    """No query reads it."""
    table = circuit["hash"]
    return table["in 0"][table["length"].index(max(table["length"]))]


def computed_wire(circuit: Circuit, first_bit: int) -> int:
    """The first that is computed from an opening."""
    opening = first_opening(circuit, first_bit)
    return next(d for _, (a, b, c, d) in relations(circuit) if opening in (a, b, c) and d > max(a, b, c))


def narrow_padding(circuit: Circuit) -> None:
    """A value that must be 0 from some height down, must be so only at the height before that."""
    relation, one, zero = circuit["relation"], one_of(circuit), wiring.zero_of(circuit)
    flags = {a for _, (a, b, c, d) in relations(circuit) if a == b == d != c}
    subtracted = {c: a for _, (a, b, c, _) in relations(circuit) if b == one and a in flags and c == a + 1}
    for row, (a, b, c, d) in relations(circuit):
        if c == d == zero and a in subtracted and a not in flags and b != one:
            relation["wire a"][row] = subtracted[a]
    count_again(circuit)


def skip_balance(circuit: Circuit) -> None:
    """The last wire that is said to be 0 is the balance of the last child's buses."""
    wanted = (one_of(circuit), wiring.zero_of(circuit), wiring.zero_of(circuit))
    delete_relation(circuit, max(row for row, wires in relations(circuit) if wires[1:] == wanted))


def skip_word_of_whitelist(circuit: Circuit) -> None:
    """The first equalities compare the root of the key's path with W."""
    delete_relation(circuit, equalities(circuit)[layers.DIGEST - 1])


Fault = tuple[str, Callable[[Circuit], None], str]

IN_FINAL: list[Fault] = [
    ("an inverse deleted", delete_inverse, wiring.DIVISOR),
    ("a proof word that is not absorbed", skip_word, wiring.FREE),
    ("bits that may add up to p or more", allow_large_bits, wiring.UNLISTED),
    ("a wire that is put too often", put_too_often, buses.UNBALANCED),
    ("a root that is not compared", ignore_root, shapes.DROPPED),
    ("a side that is 2", widen_side, shapes.HASH),
    ("a sponge that goes round the table", continue_round_the_table, shapes.HASH),
    ("a polynomial without a first row", continue_after_load, shapes.WEIGHING),
    ("a flag of the base field that is 2", double_base, wiring.BASE),
    ("a fixed root of the prover's", supply_constant(-1), layers.UNLISTED),
    ("a key id of the prover's", supply_constant(0), layers.UNLISTED),
    ("public values in another order", swap_publics, layers.OTHER_WORDS),
    ("a query without its last polynomial", skip_last_polynomial, inventory.UNEQUAL),
    ("folds that are compared with themselves", skip_folds, inventory.QUERY),
    ("equalities that a bit switches off", gate_equalities, inventory.GATED),
    ("equalities that a coefficient switches off", switch_equalities(last_coefficient), inventory.GATED),
    ("equalities that an opening switches off", switch_equalities(first_opening), inventory.GATED),
    ("equalities that a computed wire switches off", switch_equalities(computed_wire), inventory.GATED),
    ("buses that need not balance", skip_balance, inventory.CHANGED),
]
IN_LEAF: list[Fault] = [
    ("a table with two heights", allow_two_heights, wiring.UNLISTED),
    ("padding that is 0 at one height only", narrow_padding, heights.SWITCHED),
]
IN_LAST: list[Fault] = [
    ("a public value of the prover's", supply_public, layers.UNLISTED),
    ("a word of W that is not compared", skip_word_of_whitelist, layers.MISSING),
]
IN_JOIN: list[Fault] = [("a child whose buses need not balance", skip_balance, inventory.UNEQUAL)]
