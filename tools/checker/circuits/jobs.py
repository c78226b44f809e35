"""The jobs for the aggregation circuits and the wrap, and the list of what their provers may choose freely."""
import gc
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Any

from checker.circuits import heights, inventory, layers, wiring, wiring_faults, wrap, wrap_faults, wrap_parts
from checker.circuits.columns import Circuit, export, read_circuit
from checker.circuits.parts import Parts
from checker.circuits.plonk import Columns, Gates, read_columns
from checker.job import Job, refuses
from checker.verifiers.order import Key, Shape


CIRCUIT_EXPORTER = "tests/prover/checked/checked_export_circuit"
WRAP_EXPORTER = "tests/prover/checked/checked_export_wrap"
TRANSCRIPTS = "tests/prover/checked/checked_transcripts"
BASE_LEAVES = 31

# The set of the proofs that each circuit verifies, and their number. The wrap verifies one of set O.
CHILDREN = {"leaf": ("J", 1), "join": ("B", 4), "last": ("B", 1), "final": ("S", 1), "outer": ("S", 1)}

# The flags that are no function of what is hashed. The wrap has none, and no other free cells.
FREE_FLAGS: dict[str, dict[str, int]] = {
    # `first` says whether the span begins at a chain point or at a machine point. The span's digest covers that point.
    "leaf": {wiring.OTHER: 1},
    # Each of the four children has a path of five steps from its key to W, and any place in W will do. The other
    # flags say which of the last three slots are used. The span's digest covers the end that they select.
    "join": {wiring.SIDE: 4 * 5, wiring.OTHER: 3},
    "last": {wiring.SIDE: 5},
    "final": {},
    # This is final under the wrap's parameter set, with a key of its own.
    "outer": {},
}


def refuses_planted[T](check: Callable[[T], int], columns: T, plant: Callable[[T], None], reason: str) -> int:
    plant(columns)
    return refuses(lambda: check(columns), reason)


def check_circuit(circuit: Circuit, kind: str, subject: Any, listed: bool = True, all_heights: bool = False) -> int:
    """`subject` has the key and shape of the children's proofs. Without `all_heights`, one choice of them is tried."""
    gc.disable()  # It would search millions of tuples for cycles, again and again.
    claims = wiring.check(circuit, FREE_FLAGS[kind])
    parts = Parts(circuit, Shape.of(subject["shape"]))
    claims += parts.check()
    layers.SPECS[kind](layers.Reader(parts, Key(**subject["key"])))
    if parts.shape.packed_widths:
        claims += heights.check(parts, list(heights.choices(parts.shape))[:None if all_heights else 1])
    if listed:
        inventory.check_listed(kind, parts.counts)
    return claims


def check_wrap(columns: Columns, name: str) -> int:
    gc.disable()
    gates = Gates(columns)
    return wrap.check(gates) + wrap_parts.check(gates, columns.key, columns.shape, name)


def circuit_job(build: Path, kind: str, fault: wiring_faults.Fault | None = None) -> Job:
    def run() -> int:
        circuit = read_circuit(build / CIRCUIT_EXPORTER, "whole", "0" if kind == "leaf" else kind)
        check = partial(check_circuit, kind=kind, subject=export(build / TRANSCRIPTS, "released", CHILDREN[kind][0]))
        return refuses_planted(check, circuit, *fault[1:]) if fault else check(circuit)
    inputs = [build / CIRCUIT_EXPORTER, build / TRANSCRIPTS]
    return Job(f"{kind} with {fault[0]}", run, inputs) if fault else Job(f"wiring of {kind}", run, inputs, [kind])


def heights_job(build: Path) -> Job:
    def run() -> int:
        return check_circuit(read_circuit(build / CIRCUIT_EXPORTER, "whole", "0"), "leaf",
                             export(build / TRANSCRIPTS, "released", "J"), all_heights=True)
    return Job("all heights of leaf", run, [build / CIRCUIT_EXPORTER, build / TRANSCRIPTS])


def base_leaf_job(build: Path, leaf: int) -> Job:
    """The inventory leaves these out, since their keys can never change."""
    def run() -> int:
        return check_circuit(read_circuit(build / CIRCUIT_EXPORTER, "base", str(leaf)), "leaf",
                             export(build / TRANSCRIPTS, "segment", str(leaf)), listed=False)
    name = f"base leaf {leaf}"
    return Job(f"wiring of {name}", run, [build / CIRCUIT_EXPORTER, build / TRANSCRIPTS], tables=[name])


def wrap_fault_job(build: Path, fault: wrap_faults.Fault) -> Job:
    exporter, check = build / WRAP_EXPORTER, partial(check_wrap, name="small wrap")
    name, plant, reason = fault
    return Job(f"small wrap with {name}",
               lambda: refuses_planted(check, read_columns(exporter, "small"), plant, reason), [exporter])


def wrap_switch_job(build: Path) -> Job:
    def run() -> int:
        columns = read_columns(build / WRAP_EXPORTER, "small")
        circuit = wrap_parts.Wrap(Gates(columns))
        queries = circuit.queries(columns.shape.queries)
        wrap_faults.switch_equality(circuit, queries)
        circuit.program.run(range(queries[0].stop))
        return refuses(lambda: circuit.check_queries(queries, columns.shape), inventory.GATED)
    return Job("small wrap with an equality that a word switches off", run, [build / WRAP_EXPORTER])


def jobs(build: Path) -> list[Job]:
    exporter = build / WRAP_EXPORTER
    return [
        Job("cells of the wrap", lambda: check_wrap(read_columns(exporter, "release"), "wrap"), [exporter], ["wrap"]),
        *(circuit_job(build, kind) for kind in FREE_FLAGS),
        # The faults are planted in this one, so it must pass without them.
        Job("cells of the small wrap", lambda: check_wrap(read_columns(exporter, "small"), "small wrap"), [exporter]),
    ]


def fault_jobs(build: Path) -> list[Job]:
    return [*(circuit_job(build, "final", fault) for fault in wiring_faults.IN_FINAL),
            *(circuit_job(build, "last", fault) for fault in wiring_faults.IN_LAST),
            *(wrap_fault_job(build, fault) for fault in wrap_faults.FAULTS),
            wrap_switch_job(build)]


def long_jobs(build: Path) -> list[Job]:
    """The base machine has leaves of its own, and shares the other circuits."""
    return [*(base_leaf_job(build, leaf) for leaf in range(BASE_LEAVES)),
            heights_job(build),
            *(circuit_job(build, "leaf", fault) for fault in wiring_faults.IN_LEAF),
            *(circuit_job(build, "join", fault) for fault in wiring_faults.IN_JOIN)]
