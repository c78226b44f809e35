"""Proves one table: first the rules of the buses, each from the fewest assumptions, and then its specification."""
from collections.abc import Callable, Iterable, Sequence

from checker import assumptions, buses, timing
from checker.contracts import Level
from checker.engine import factor
from checker.engine.case import HONEST_ROW
from checker.engine.samples import Sample
from checker.engine.table import Table
from checker.job import require
from checker.row import Leaf, Row
from checker.spec import Spec, nothing


# Leaving a constraint out is sound, and these limits on its columns only save time. The rules of the buses need none
# of the long sums of products, and the order of rows needs only what is said of flags and counters.
_BUS_SUPPORT_MAX = 80
_NEIGHBOUR_SUPPORT_MAX = 8
# The honest rows that go through the passes before the last.
_FEW_SAMPLES = 24


class Proof:
    def __init__(self, table: Table, spec: Spec, samples: Sequence[Sample] | None) -> None:
        """Without samples, the proof may be about no row at all. It then serves only to explain a failure."""
        self._table, self._spec, self._samples = table, spec, samples or []
        self._needs_samples = samples is not None
        self.claims = 0

    def explore[T](self, level: Level, body: Callable[[Row], T], with_neighbours: bool = False) -> list[tuple[T, Leaf]]:
        """Runs `body` on all rows that the table accepts, given the promises up to this level."""
        table, support = self._table, self._table.graph.support
        constraints = [c for c in table.constraints if c.name not in self._spec.set_aside + self._spec.deferred and
                       (level is Level.VALUES or len(support(c.node)) <= _BUS_SUPPORT_MAX)]
        samples = self._samples if level is Level.VALUES else self._samples[::len(self._samples) // _FEW_SAMPLES + 1]
        case = assumptions.first_case(table, constraints, level, samples)
        if level is Level.VALUES:
            case.deferred = [clause for name, node in table.constraints if name in self._spec.deferred
                             for clause in factor.clauses(table, node)]
        if with_neighbours and any(table.width <= v < 2 * table.width for c in constraints for v in support(c.node)):
            small = [c for c in constraints if len(support(c.node)) <= _NEIGHBOUR_SUPPORT_MAX]
            case.facts.add(assumptions.neighbours(table, small))
        row = Row(table, case, level)
        results = row.cases(lambda: body(row))
        self.claims += row.claims
        return results

    def _each(self, level: Level, claims: Iterable[Callable[[Row], None]], with_neighbours: bool = False) -> None:
        def body(row: Row) -> None:
            for claim in (self._spec.given, *claims):
                claim(row)
        self.explore(level, body, with_neighbours)

    def bus_rules(self) -> None:
        """Proves what the lemmas on runs need of every row. There are no exceptions to these rules."""
        spec = self._spec
        buses.check_speakers(self._table)
        self._each(Level.CONSTRAINTS, [buses.select, buses.multiplicities])
        self._each(Level.LOOKUPS, [buses.select, buses.operation_is_legal, buses.promises, buses.accesses_follow])
        self._each(Level.LOOKUPS, [buses.select, timing.moves_time])
        if spec.order is not nothing:
            self._each(Level.LOOKUPS, [buses.select, spec.order], with_neighbours=True)
        self._each(Level.TIMES, [buses.select, spec.induction, buses.promises, buses.times_are_bounded])

    def run(self, is_riscv: bool, meaning_first: bool = False) -> int:
        """Proves all that is claimed of the table, and returns the number of claims.

        The order of the passes decides only which objection comes first."""
        self.claims += self._spec.algebra(self._table)
        if self._spec.lemma is not nothing:
            self.explore(Level.CONSTRAINTS, self._spec.lemma, with_neighbours=True)
        if is_riscv and not meaning_first:
            self.bus_rules()
        self._meaning(is_riscv)
        if is_riscv and meaning_first:
            self.bus_rules()
        for sample in self._samples[:2]:  # the cases have not seen the constraints that are set aside
            at = self._table.graph.evaluate(sample.cell)
            require(not any(at[node] for _, node in self._table.constraints), HONEST_ROW, f"row {sample.row}")
        return self.claims

    def _meaning(self, is_riscv: bool) -> None:
        """Proves the specification, and that exactly the listed operations have rows, and each an honest one."""
        spec = self._spec

        def body(row: Row) -> str | None:
            spec.given(row)
            if is_riscv:
                buses.select(row)
            is_speaking = not is_riscv or any(row.multiplicity(i).terms for i in row.unnamed)
            row.split(*spec.splits if is_speaking else ())
            operation = spec.meaning(row)
            row.says_no_more(is_used=operation is not None)
            return operation

        results = [(name, leaf.case.samples) for name, leaf in self.explore(Level.VALUES, body) if name is not None]
        listed, answered = set(spec.operations), {name for name, _ in results}
        require(
            answered == listed, "the table answers other operations than listed", ", ".join(sorted(answered ^ listed))
        )
        missing = listed - {name for name, samples in results if samples}
        require(not (missing and self._needs_samples), "an operation has no honest row", ", ".join(sorted(missing)))
