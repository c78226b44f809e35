"""A compiled table (prover/air/air.h) as a graph of expressions.

The variables of a table of n columns are 0 to n - 1 for this row, then n for the next row, n for the previous row, and
the public values.
"""
import functools
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Any, NamedTuple

from checker.bounds import P
from checker.engine.poly import Poly
from checker.job import Objection, require

THIS, NEXT, PREVIOUS = range(3)


class Node(NamedTuple):
    """`a` and `b` are earlier nodes for "+", "-" and "*". A "constant", a "variable" and a "slot" have only `a`: a slot
    is a place in the frame with a selector, a challenge or a bus column."""

    kind: str
    a: int
    b: int = 0


class Graph:
    """Nodes in the order of evaluation. Equal nodes have one number."""

    def __init__(self) -> None:
        self.nodes: list[Node] = []
        self._numbers: dict[Node, int] = {}
        self._polys: dict[int, Poly] = {}
        self._supports: list[frozenset[int]] = []

    def add(self, kind: str, a: int, b: int = 0) -> int:
        node = Node(kind, a, b)
        if node not in self._numbers:
            self._numbers[node] = len(self.nodes)
            self.nodes.append(node)
        return self._numbers[node]

    def poly(self, number: int) -> Poly:
        """Returns the node as a field element."""
        if number not in self._polys:
            kind, a, b = self.nodes[number]
            if kind == "slot":
                raise Objection("a selector, challenge or bus column in a table's own constraint or tuple")
            if kind in ("constant", "variable"):
                poly = Poly.of(a) if kind == "constant" else Poly.variable(a)
            else:
                x, y = self.poly(a), self.poly(b)
                poly = x + y if kind == "+" else x - y if kind == "-" else x * y
            self._polys[number] = poly.mod()
        return self._polys[number]

    def support(self, number: int) -> frozenset[int]:
        """Returns the variables below a node, which is cheaper than expanding it."""
        supports = self._supports
        for kind, a, b in self.nodes[len(supports):number + 1]:
            supports.append(supports[a] | supports[b] if kind in "+-*" else frozenset([a] * (kind == "variable")))
        return supports[number]

    def factors(self, number: int) -> list[int]:
        kind, a, b = self.nodes[number]
        return self.factors(a) + self.factors(b) if kind == "*" else [number]

    def evaluate(self, variable: Callable[[int], int], slot: Callable[[int], int] = lambda _: 0) -> list[int]:
        """Returns the value of every node modulo p."""
        values: list[int] = []
        for kind, a, b in self.nodes:
            if kind in "+-*":
                x, y = values[a], values[b]
                values.append((x + y if kind == "+" else x - y if kind == "-" else x * y) % P)
            else:
                values.append((a if kind == "constant" else variable(a) if kind == "variable" else slot(a)) % P)
        return values


class Constraint(NamedTuple):
    name: str
    node: int


class Interaction(NamedTuple):
    """The multiplicity and the tuple's entries are nodes."""

    bus: str
    multiplicity: int
    entries: tuple[int, ...]


@dataclass(frozen=True, eq=False)
class Table:
    name: str
    columns: tuple[str, ...]  # the fixed ones come first
    fixed_count: int
    public_count: int
    graph: Graph
    constraints: tuple[Constraint, ...]
    interactions: tuple[Interaction, ...]
    bus_constraints: tuple[int, ...]

    @staticmethod
    def load(name: str, chip: dict[str, Any], buses: Sequence[str]) -> Table:
        """Interprets both programs of an exported chip. `buses` has the names of the buses 1, 2 and so on."""
        graph = Graph()
        zeros = _interpret(graph, chip, chip["asserts"])
        said = iter(_interpret(graph, chip, chip["says"]))
        require(all(1 <= bus <= len(buses) for bus, _ in chip["interactions"]), "a bus without a contract", name)
        interactions = [Interaction(buses[bus - 1], next(said), tuple(next(said) for _ in range(length)))
                        for bus, length in chip["interactions"]]
        own = len(chip["constraints"])
        return Table(name, tuple(chip["columns"]), chip["fixed"], chip["publics"], graph,
                     tuple(map(Constraint, chip["constraints"], zeros)), tuple(interactions), tuple(zeros[own:]))

    @property
    def width(self) -> int:
        return len(self.columns)

    @property
    def variable_count(self) -> int:
        return 3 * self.width + self.public_count

    def variable_name(self, variable: int) -> str:
        if variable >= 3 * self.width:
            return f"public {variable - 3 * self.width}" if variable < self.variable_count else "auxiliary"
        return ("", "next ", "previous ")[variable // self.width] + self.columns[variable % self.width]

    def named(self, name: str) -> list[int]:
        """Returns the columns of this name, with or without a number behind it."""
        found = self._groups.get(name, [])
        require(bool(found), "a hint names no column", name)
        return found

    @functools.cached_property
    def _groups(self) -> dict[str, list[int]]:
        groups: dict[str, list[int]] = {}
        for index, name in enumerate(self.columns):
            for key in {name, name.rstrip("0123456789").rstrip()}:
                groups.setdefault(key, []).append(index)
        return groups

    @functools.cached_property
    def lone_columns(self) -> frozenset[int]:
        """The main columns that occur in one constraint and nowhere else, as an inverse does."""
        said = {v for i in self.interactions for node in (i.multiplicity, *i.entries) for v in self.graph.support(node)}
        uses = [0] * self.width
        for variable in [v for c in self.constraints for v in self.graph.support(c.node)] + 2 * list(said):
            if variable < 2 * self.width:
                uses[variable % self.width] += 1
        return frozenset(column for column in range(self.fixed_count, self.width) if uses[column] == 1)


def _interpret(graph: Graph, chip: dict[str, Any], program: list[list[int]]) -> list[int]:
    """Returns the nodes that a program asserts or puts out. Reading work space before writing it is an error."""
    layout, width = chip["frame"], chip["fixed"] + chip["main"]
    frame = {i: graph.add("slot", i) for i in range(layout["bus"], layout["work"])}
    frame |= {i: graph.add("constant", c) for i, c in enumerate(chip["constants"])}
    frame |= {layout["fixed"] + i: graph.add("variable", i) for i in range(width)}
    frame |= {layout["next"] + i: graph.add("variable", width + c) for i, c in enumerate(chip["next"]) if c < width}
    frame |= {layout["publics"] + i: graph.add("variable", 3 * width + i) for i in range(chip["publics"])}
    results = []
    for code, to, a, b in program:
        if code < 3:
            frame[to] = graph.add("+-*"[code], frame[a], frame[b])
        else:
            results.append(frame[a])
    return results
