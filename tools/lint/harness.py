"""Python tests share code through tests/lib, and through nothing else that would grow a second copy of it."""
import ast
import re
from typing import Iterator

from tree import Tree

TITLE = "Python tests use tests/lib"
RULES = {
    "path": (r"\bsys\.path\b|\baddsitedir\b", "changes the import path; import from tests.lib"),
    "client": (r"""["']jsonrpc\\?["']""", "speaks JSON-RPC by itself; use tests.lib.rpc or tests.lib.endpoint"),
    "import": (r"^\s*(from|import) .*\btest_\w+", "imports from a test; move what both need into a module"),
}
WALKS = "testnet"  # the folder in which every file is a program of its own
EXEMPT = {
    "tests/lint/test_gates.py": set(RULES),  # its planted violations
    "tests/lib/": {"client"},
    "tests/bench/sequencer.py": {"client"},  # a load generator, which must cost less than the server
    "tests/fixtures/release-0.1/": {"client"},  # it runs with that release's checkout alone
}


def imported(tree: Tree, path: str) -> Iterator[tuple[int, list[str]]]:
    """The line and the dotted name's parts, from the root, of each import. A script also finds its neighbours."""
    folder = path.split("/")[:-1]
    for node in ast.walk(ast.parse((tree.root / path).read_text(encoding="utf-8"), path)):
        if isinstance(node, (ast.Import, ast.ImportFrom)):
            level, module = (node.level, node.module) if isinstance(node, ast.ImportFrom) else (0, None)
            for alias in node.names:
                parts = ".".join(filter(None, (module, alias.name))).split(".")
                is_neighbour = tree.root.joinpath(*folder, f"{parts[0]}.py").exists()
                yield node.lineno, folder[:len(folder) + 1 - level] + parts if level or is_neighbour else parts


def stray_imports(tree: Tree, path: str) -> Iterator[str]:
    for number, (top, *parts) in imported(tree, path):
        if top != "tests" or parts[:1] == ["lib"]:
            continue
        if parts[:1] != path.split("/")[1:2]:
            yield f"{path}:{number}: imports from another folder of tests; move what both need into tests/lib"
        elif parts[0] == WALKS or any(part.endswith("_walk") for part in parts):
            yield f"{path}:{number}: imports from a walk; move what both need into tests/lib"


def check(tree: Tree) -> list[str]:
    tests = [path for path in tree.paths if path.startswith("tests/") and path.endswith(".py")]
    return broken_rules(tree) + sorted({fault for path in tests for fault in stray_imports(tree, path)})


def broken_rules(tree: Tree) -> list[str]:
    return [f"{path}:{number}: {advice}"
            for path in tree.paths if path.endswith(".py")
            for rule, (pattern, advice) in RULES.items()
            if not any(path.startswith(place) and rule in rules for place, rules in EXEMPT.items())
            for number, line in enumerate((tree.root / path).read_text(encoding="utf-8").splitlines(), 1)
            if re.search(pattern, line)]
