"""Python tests share code through tests/lib and tools/lib, and through nothing else that would grow a second copy of
it. The product uses nothing of the tests."""
# tree.py has no annotations.
# mypy: allow-untyped-calls
import ast
import re
from collections.abc import Iterator

from tree import Tree, line_of, without_comments

TITLE = "Python tests use tests/lib, and the product uses nothing of tests"
RULES = {
    "path": (r"\bsys\.path\b|\baddsitedir\b", "changes the import path; import from tests.lib"),
    "client": (r"""["']jsonrpc\\?["']""", "speaks JSON-RPC by itself; use tools.lib.rpc or tests.lib.endpoint"),
    "import": (r"^\s*(from|import) .*\btest_\w+", "imports from a test; move what both need into a module"),
}
IMPORTERS = ("testnet/", "tests/", "tools/lib/")
WALKS = "testnet"  # the folder in which every file is a program of its own
EXEMPT = {
    "tests/lint/test_gates.py": set(RULES),  # its planted violations
    "tools/lib/": {"client"},
    "tests/bench/sequencer.py": {"client"},  # a load generator, which must cost less than the server
    "tests/fixtures/release-0.1/": {"client"},  # it runs with that release's checkout alone
}
# A path or a module of Python.
NAMES_A_TEST = re.compile(r'"(?:[^"\n]*[ /=])?tests(?:[/.]\w|/")')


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
        if top != "tests":
            continue
        if not path.startswith("tests/"):
            yield f"{path}:{number}: imports from tests; move what both need into tools/lib"
        elif parts[:1] == ["lib"]:
            if parts[1:] and f"tests/lib/{parts[1]}.py" not in tree.paths:
                yield f"{path}:{number}: tests/lib has no module {parts[1]}; see tools/lib"
        elif parts[:1] != path.split("/")[1:2]:
            yield f"{path}:{number}: imports from another folder of tests; move what both need into tests/lib"
        elif parts[0] == WALKS or any(part.endswith("_walk") for part in parts):
            yield f"{path}:{number}: imports from a walk; move what both need into tests/lib"


def tests_in_the_product(tree: Tree) -> list[str]:
    texts = {path: without_comments(tree.text(path)) for path in tree.c_files() if not path.startswith("tests/")}
    return [f"{path}:{line_of(text, match.start())}: names a file of tests; move that file out of there"
            for path, text in texts.items() for match in NAMES_A_TEST.finditer(text)]


def check(tree: Tree) -> list[str]:
    modules = [path for path in tree.paths if path.startswith(IMPORTERS) and path.endswith(".py")]
    return (broken_rules(tree) + tests_in_the_product(tree)
            + sorted({fault for path in modules for fault in stray_imports(tree, path)}))


def broken_rules(tree: Tree) -> list[str]:
    return [f"{path}:{number}: {advice}"
            for path in tree.paths if path.endswith(".py")
            for rule, (pattern, advice) in RULES.items()
            if not any(path.startswith(place) and rule in rules for place, rules in EXEMPT.items())
            for number, line in enumerate((tree.root / path).read_text(encoding="utf-8").splitlines(), 1)
            if re.search(pattern, line)]
