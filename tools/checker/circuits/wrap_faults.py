"""Faults that are planted in the fixed columns of a wrap, each with the objection that it must raise."""
from collections.abc import Callable

from checker.circuits import inventory, layers, plonk, wrap, wrap_parts
from checker.circuits.columns import P
from checker.circuits.plonk import Columns, Equation, Gates
from checker.circuits.program import UNIT


def congruences(columns: Columns) -> list[int]:
    """Returns the rows that subtract q p, where q is the sum of the limbs in the row before."""
    return [row for row, coefficient in enumerate(columns.table["q0"]) if coefficient == -P]


def unchecked_word(columns: Columns) -> None:
    ranged = columns.table["range"]
    ranged[ranged.index(1)] = 0


def unchecked_quotient(columns: Columns) -> None:
    columns.table["range"][congruences(columns)[0] - 1] = 0


def wide_quotient(columns: Columns) -> None:
    """The quotient stays below r, but its product with p does not."""
    columns.table["q1"][congruences(columns)[0] - 1] = 2**210


def wide_table(columns: Columns) -> None:
    """A difference may then be negative, in spite of the multiple of p that is added to it."""
    table = columns.table["table"]
    table[0] = max(table) + 1


def no_reduction(columns: Columns) -> None:
    columns.table["arithmetic"][congruences(columns)[-1]] = 0


def large_top_chunk(columns: Columns) -> None:
    """The chunks of a drawn word may then add up to the word plus r."""
    constants = columns.table["qc"]
    constants[constants.index((plonk.R >> 192) - 1)] += 1


def zero_over_zero(columns: Columns) -> None:
    """Every inverse says q b = 0 instead of q b = 1. Such an equation adds a multiple of p, and subtracts 1."""
    constants = columns.table["qc"]
    for row, constant in enumerate(constants):
        if constant % P == P - 1:
            constants[row] += 1


def no_round(columns: Columns) -> None:
    partial = columns.table["partial"]
    partial[partial.index(1)] = 0


def free_capacity(columns: Columns) -> None:
    """A row adds each root's length to the capacity. The second root follows a draw."""
    rows = [row for row, constant in enumerate(columns.table["qc"]) if constant == layers.DIGEST]
    columns.table["arithmetic"][rows[1]] = 0


def free_root(columns: Columns) -> None:
    """A wire that the row does not use stands for the key's root."""
    table, root = columns.table, wrap_parts.pack(columns.key.root, wrap_parts.LIMB_BITS)
    for row, constant in enumerate(table["qc"]):
        if constant % plonk.R == root:
            table["qc"][row], table["q4"][row] = 0, 1


def root_modulo_p(columns: Columns) -> None:
    """The rows that compare a path's end with the key's root also subtract p times a public input."""
    table, root = columns.table, wrap_parts.pack(columns.key.root, wrap_parts.LIMB_BITS)
    for row, constant in enumerate(table["qc"]):
        if constant % plonk.R == root:
            table["q4"][row] = -P
            table["sigma 4"][row], table["sigma 0"][0] = table["sigma 0"][0], table["sigma 4"][row]


def other_key_id(columns: Columns) -> None:
    """The header's second cell packs the id's last three words, and public values."""
    constants = columns.table["qc"]
    constants[constants.index(wrap_parts.pack(columns.key.id[-3:]))] += 1


def delete_congruence(columns: Columns, equations: list[Equation], at: int) -> None:
    """The range of its quotient is the equation before it, and goes too."""
    for row in range(equations[at - 2].row + 1, equations[at].row + 1):
        columns.table["arithmetic"][row] = columns.table["range"][row] = 0


def skip_coordinate(columns: Columns) -> None:
    delete_congruence(columns, Gates(columns).equations, -1)


def waive_bit(columns: Columns) -> None:
    """The first cell that is said to be a multiple of p is a bit of work."""
    equations = Gates(columns).equations
    delete_congruence(columns, equations, [sorted(terms.values()) for _, terms in equations].index([-P, 1]))


def switch_equality(circuit: wrap_parts.Wrap, queries: list[range]) -> None:
    """In every query the last linear assertion is multiplied by a word of the prover's.

    The columns have no room for such a product, so this fault is planted in the program that was read from them.
    """
    word = circuit.supplied(range(queries[0].start))[-1]
    for query in queries:
        assertions = (terms for wire in reversed(query) for terms in circuit.program.assertions.get(wire, ()))
        linear = next(terms for terms in assertions if all(b == UNIT for _, _, b in terms))
        assert isinstance(linear, list)
        linear[:] = [(coefficient, a, word) for coefficient, a, _ in linear]


Fault = tuple[str, Callable[[Columns], None], str]

FAULTS: list[Fault] = [
    ("a word without its range check", unchecked_word, wrap.INEXACT),
    ("a quotient by p without its range check", unchecked_quotient, wrap.INEXACT),
    ("a quotient by p that is too wide", wide_quotient, wrap.REACHES),
    ("a lookup table that is too long", wide_table, wrap.REACHES),
    ("a congruence removed", no_reduction, wrap.FREE),
    ("a top chunk as large as that of r", large_top_chunk, wrap.INEXACT),
    ("inverses of 0", zero_over_zero, wrap.DIVISOR),
    ("a round removed", no_round, plonk.ROUNDS),
    ("a capacity of the prover's", free_capacity, wrap.CAPACITY),
    ("a fixed root of the prover's", free_root, layers.MISSING),
    ("a root that is equal modulo p", root_modulo_p, wrap.MULTIPLE),
    ("another key id", other_key_id, layers.OTHER_WORDS),
    ("a query without a coordinate of its last polynomial", skip_coordinate, inventory.UNEQUAL),
    ("a bit of work less", waive_bit, inventory.CHANGED),
]
