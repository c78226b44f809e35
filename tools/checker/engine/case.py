"""A case is the set of rows that satisfy some facts. It proves a condition of all its rows, or is split."""
from collections.abc import Callable, Sequence
from typing import NamedTuple

from checker.engine.algebra import Elimination
from checker.engine.clause import CONGRUENT, ZERO, Clause, Condition
from checker.engine.facts import Facts
from checker.engine.poly import Poly
from checker.engine.samples import Sample
from checker.engine.solver import Question
from checker.job import Objection, require

# These limits can only make a proof fail. The deepest proof has a split for each of fetch's 41 flags.
_DEPTH_MAX = 100
_VALUES_MAX = 16  # of a variable that is split by value
_SOLVER_TERMS_MAX = 100
_LARGE = 2**40
_SOLVER_LARGE_TERMS_MAX = 20  # of a fact with such coefficients

HONEST_ROW = "an honest row is excluded"


class Rule(NamedTuple):
    """An assumption that waits, as for its multiplicity to be known. `apply` returns None while it does, and then the
    rules that follow from it. `variables` are those to which it may give a range."""

    apply: Callable[[Facts], Sequence[Rule] | None]
    variables: frozenset[int] = frozenset()


class Split(Exception):
    """Asks for the work to be repeated once for each option. In every row, all conditions of some option hold."""

    def __init__(self, options: Sequence[Sequence[Condition]]) -> None:
        self.options = options


class Case:
    def __init__(self, facts: Facts, rules: Sequence[Rule], samples: Sequence[Sample], depth: int = 0) -> None:
        self.facts, self.samples, self._rules, self._depth = facts, samples, rules, depth
        # Auxiliary variables by what they stand for, so that work which is repeated meets the same ones.
        self.divisions: list[tuple[int, Poly, tuple[Poly, Poly]]] = []
        self.representatives: list[tuple[int, Poly, Poly]] = []
        self.deferred: Sequence[Clause] = ()  # facts that would slow the work down before `recall`
        self._elimination: Elimination | None = None
        self._units: set[Condition] | None = None

    def settle(self) -> None:
        """Applies the rules and whatever was added to the facts. Raises Contradiction."""
        self._elimination = self._units = None
        is_done = False
        while not is_done:
            self.facts.reserve(frozenset().union(*[rule.variables for rule in self._rules]))
            self.facts.settle()
            outcomes = [(rule, rule.apply(self.facts)) for rule in self._rules]
            self._rules = [after for rule, rest in outcomes for after in ([rule] if rest is None else rest)]
            is_done = all(rest is None for _, rest in outcomes)

    def recall(self) -> None:
        """Adds the facts that were deferred."""
        self.facts.add(self.deferred)
        self.deferred = ()
        self.settle()

    # ---- splitting

    def split(self, options: Sequence[Sequence[Condition]]) -> list[Case]:
        """Returns a case for each option, not settled yet. The honest rows go with the first that they satisfy."""
        require(self._depth < _DEPTH_MAX, "the cases do not end")
        samples: list[list[Sample]] = [[] for _ in options]
        for sample in self.samples:
            value = sample.values(self.facts)
            index = next((i for i, option in enumerate(options) if all(c.holds(value) for c in option)), None)
            if index is None:
                raise Objection(HONEST_ROW, f"row {sample.row}")
            samples[index].append(sample)
        self.facts.resolve_definitions()
        cases = [Case(self.facts.copy(), self._rules, rows, self._depth + 1) for rows in samples]
        for case, option in zip(cases, options):
            case.divisions, case.representatives = list(self.divisions), list(self.representatives)
            case.deferred = self.deferred
            case.facts.add(Clause([condition]) for condition in option)
        return cases

    def choices(self, element: Poly) -> Split | None:
        """Returns a split that brings a resolved element nearer to a constant: by a narrow variable, or by a clause."""
        ranges, variables = self.facts.ranges, element.variables
        near = [c for c in self.facts.clauses if not c.variables.isdisjoint(variables)]
        for candidates in (variables, frozenset().union(*[c.variables for c in near if c.size <= _SOLVER_TERMS_MAX])):
            narrow = [v for v in candidates if v in ranges and ranges[v][1] - ranges[v][0] < _VALUES_MAX]
            if narrow:
                low, high = ranges[min(narrow)]
                return Split([[Condition(ZERO, Poly.variable(min(narrow)) - x)] for x in range(low, high + 1)])
        undecided = (c.conditions for c in near if not any(map(self._evident, c.conditions)))
        return next((Split([[c] for c in conditions]) for conditions in undecided if len(conditions) > 1), None)

    def check_samples(self) -> None:
        """Objects unless the facts hold in the first and last of the case's honest rows."""
        for sample in [*self.samples[:1], *self.samples[1:][-1:]]:
            require(sample.satisfies(self.facts), HONEST_ROW, f"row {sample.row}")

    # ---- proving

    def reduce(self, poly: Poly) -> Poly:
        self._elimination = self._elimination or Elimination(self.facts)
        return self._elimination.reduce(poly)

    def proves(self, condition: Condition) -> bool:
        """Returns True only if the condition holds in every row of the case."""
        condition = self.facts.resolve(condition)
        verdict = self._evident(condition)
        return self._refutes(self._shorter(condition).negation()) if verdict is None else verdict

    def decide(self, condition: Condition) -> bool:
        """Returns whether the condition holds. Raises Split unless that is proven to be the same in every row."""
        condition = self.facts.resolve(condition)
        verdict = self._evident(condition)
        if verdict is not None:
            return verdict
        shorter = self._shorter(condition)
        for monomial, c in shorter.poly.terms.items():  # the last carry of a long number, which a solver finds slowly
            if abs(c) >= _LARGE and len(monomial) == 1 and self.facts.ranges[monomial[0]] == (0, 1):
                raise Split([[Condition(ZERO, Poly({monomial: 1}) - x)] for x in (0, 1)])
        if self._refutes(shorter.negation()):
            return True
        if self._refutes([shorter]):
            return False
        raise Split([*zip(condition.negation(), shorter.negation()), (condition, shorter)])

    def counterexample(self, claim: Condition | None) -> dict[int, int]:
        """Returns the values that the solver finds for a row in which the claim fails, or without one for any row."""
        failure = [Clause(self.facts.resolve(claim).negation())] if claim else []
        return Question(self.facts, filter(_is_bearable, failure + self.facts.clauses)).model()

    def _evident(self, condition: Condition) -> bool | None:
        verdict = self.facts.verdict(condition)
        if verdict is None:
            verdict = self.facts.verdict(self._reduced(condition))
        if verdict is None:
            if self._units is None:
                self._units = {c.conditions[0] for c in self.facts.clauses if len(c.conditions) == 1}
            return True if condition in self._units else None if self._units.isdisjoint(condition.negation()) else False
        return verdict

    def _reduced(self, condition: Condition) -> Condition:
        poly = self.reduce(condition.poly)
        return Condition(condition.relation, poly.mod() if condition.is_modular else poly)

    def _shorter(self, condition: Condition) -> Condition:
        return min(condition, self._reduced(condition), key=lambda c: len(c.poly.terms))

    def _refutes(self, conditions: list[Condition]) -> bool:
        """Tries the facts about the conditions' own variables, then those ever farther away. Fewer facts are sound."""
        goal = Clause(conditions)
        if goal.size > _SOLVER_TERMS_MAX * len(conditions):
            return False
        variables, tried = goal.variables, -1
        for hops in range(4):
            near = [c for c in self.facts.clauses if (
                not c.variables.isdisjoint(variables) if hops else c.variables <= variables) and _is_bearable(c)]
            if len(near) > tried and Question(self.facts, [goal, *near], uses_mod=False).is_refuted():
                return True
            variables, tried = variables.union(*[c.variables for c in near]), len(near)
        return False


def is_zero(element: Poly) -> Condition:
    """Returns the condition that a field element is 0."""
    return Condition(CONGRUENT, element)


def _is_bearable(clause: Clause) -> bool:
    size = clause.size
    return size <= _SOLVER_LARGE_TERMS_MAX or size <= _SOLVER_TERMS_MAX and all(
        abs(c) < _LARGE and (len(m) < 2 or size <= 2 * _SOLVER_LARGE_TERMS_MAX)
        for condition in clause.conditions for m, c in condition.poly.terms.items())
