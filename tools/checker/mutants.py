"""Changes every table in every small way. The checker must object, or survivors.toml must say why it need not."""
import fnmatch
import functools
import gc
import itertools
import os
import tomllib
import traceback
from pathlib import Path

from checker import mutation, tables
from checker.engine.table import Table
from checker.export import Export
from checker.job import Job, Objection, require

REASONS = Path(__file__).with_name("survivors.toml")
_WIDE = 200  # columns
_ACCEPTED, _REFUSED, _BROKEN = range(3)


def _survives(export: Export, label: str, mutant: Table) -> bool:
    """Checks a mutant in a process of its own, which inherits the job's limit on CPU time. A timeout is a failure."""
    pid = os.fork()
    if pid == 0:
        status = _BROKEN
        try:
            # Most constraints and constants of a wide table are arithmetic, which the rules of the buses do not see.
            has_lookups = len(mutant.interactions) == len(export.table(mutant.name).interactions)
            tables.check(export, mutant, meaning_first=has_lookups and mutant.width > _WIDE)
            status = _ACCEPTED
        except Objection:
            status = _REFUSED
        except Exception:
            traceback.print_exc()
        finally:
            os._exit(status)
    status = os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])
    require(status in (_ACCEPTED, _REFUSED), "the checker breaks down on a mutant", f"{label}: status {status}")
    return status == _ACCEPTED


def _patterns(name: str) -> list[str]:
    """Returns the patterns of the table's survivors. "any alu" stands for `alu` in both modes."""
    names = {name, f"any {name.removeprefix('user ')}"}
    return [pattern for entry in tomllib.loads(REASONS.read_text())["survivors"] if entry["reason"]
            for table, listed in entry["mutants"].items() if table in names for pattern in listed]


def check(export: Export, name: str, patterns: list[str], one_in: int = 1) -> int:
    """Returns the number of mutants. If all are tried, a pattern that explains no survivor is a failure too."""
    tables.check(export, export.table(name))
    gc.freeze()  # or each child would copy the whole heap to collect it
    chosen = itertools.islice(mutation.mutants(export.table(name)), 0, None, one_in)
    verdicts = [(label, _survives(export, label, mutant)) for label, mutant in chosen]
    alive = [label for label, has_survived in verdicts if has_survived]
    unexplained = [label for label in alive if not any(fnmatch.fnmatchcase(label, pattern) for pattern in patterns)]
    require(not unexplained, "a mutant survives without a reason", "; ".join(unexplained))
    stale = [pattern for pattern in patterns if not fnmatch.filter(alive, pattern)]
    require(one_in > 1 or not stale, "a reason has no survivor", "; ".join(stale))
    return len(verdicts)


def jobs(export: Export, one_in: int) -> list[Job]:
    """The widest tables come first, since they take longest."""
    return [Job(f"mutants of {name}", functools.partial(check, export, name, _patterns(name), one_in),
                [*tables.inputs(export, name), repr((_patterns(name), one_in)).encode()])
            for name in sorted(export.chips, key=lambda name: -len(export.chips[name]["interactions"]))]
