"""Finds tests that no row runs, and patterns of the table that match nothing."""
import fnmatch
import re
from collections.abc import Iterator
from pathlib import Path

from tools.check.plan import Plan
from tools.check.records import Snapshot
from tools.check.run import named_files
from tools.check.table import PATH

TEST_NAME = re.compile(r"/(test_[^/]*\.(c|py|sh|mjs|ts)|fuzz_[^/]*\.c|[^/]*\.t\.sol|[^/]*\.mjs)$")
TEST_TEXT = {".c": r"^(Parameterized)?Test\(", ".py": r'^if __name__ == "__main__"|^\s*(sys\.exit\(run_counted|play)\('}
FORGE_TESTS = "tests/settlement/"  # foundry.toml


def _is_test(path: str) -> bool:
    pattern = TEST_TEXT.get(Path(path).suffix)
    return bool(TEST_NAME.search(path) or pattern and re.search(pattern, Path(path).read_text(), re.M))


def _reached(plan: Plan) -> set[str]:
    """Returns the files that a row compiles in the main tree or names, by itself or in a script of tools/."""
    rows = [row for row in plan.table.rows.values() if row.tree == "main" or row.run]
    named = named_files(word for row in rows for task in plan.programs(row) for word in task.command)
    scripts = [Path(path) for path in fnmatch.filter(named, "tools/*.sh")]
    named |= named_files(script.read_text() for script in scripts if script.exists())
    targets = {target for row in rows if row.tree == "main"
               for target in plan.targets(row) if target in plan.trees["main"].outputs.values()}
    return named | plan.trees["main"].sources(*targets)


def faults(plan: Plan) -> Iterator[str]:
    """The main tree must be configured."""
    table, tree, snapshot, reached = plan.table, plan.trees["main"], Snapshot(), _reached(plan)
    owned = {test.name for row in table.rows.values() if row.tree == "main" and not row.env
             for test in plan.meson_tests(row)}
    for test in tree.tests:
        if test.name not in owned:
            yield f"no row has Meson's test {test.name}; name it or its suite in {PATH}"

    def text_of(*patterns: str, without: str = "") -> str:
        return "".join(Path(path).read_text() for path in snapshot.matching(patterns) - {without})

    def is_run(path: Path) -> bool:
        if path.suffix == ".sol":
            return str(path).startswith(FORGE_TESTS)
        if path.suffix == ".mjs":  # another script starts or imports it
            return path.name in text_of("tests/*.py", "tests/*.mjs", "*.sh", "testnet/*.c", without=str(path))
        if path.name.startswith("fuzz_"):  # their tree is not configured here
            return bool(re.search(rf"'{path.stem.removeprefix('fuzz_')}'|{path.name}'",
                                  text_of(f"tests/fuzz/{path.parent.name}/meson.build")))
        return False
    excused = snapshot.matching(pattern for pattern, reason in table.unrun.items() if reason)
    for path in sorted(snapshot.matching(["tests/*"]) - reached - excused):
        if _is_test(path) and not is_run(Path(path)):
            yield f"no row runs {path}; give it one in {PATH}, or a reason under [unrun]"
    patterns = {*table.unrun, *(one for row in table.rows.values() for one in (*row.inputs, *row.covers)),
                *(one for setup in table.setups.values() for one in setup.inputs)}
    for pattern in sorted(patterns):
        if not snapshot.matching([pattern]):
            yield f"{PATH}: no file matches `{pattern}`; correct or remove it"
