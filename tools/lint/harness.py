"""Python tests share code through tests/lib, and through nothing else that would grow a second copy of it."""
import re

from tree import Tree

TITLE = "Python tests use tests/lib"
RULES = {
    "path": (r"\bsys\.path\b|\baddsitedir\b", "changes the import path; import from tests.lib"),
    "client": (r"""["']jsonrpc\\?["']""", "speaks JSON-RPC by itself; use tests.lib.rpc or tests.lib.endpoint"),
    "import": (r"^\s*(from|import) .*\btest_\w+", "imports from a test; move what both need into a module"),
}
EXEMPT = {
    "tests/lint/test_gates.py": set(RULES),  # its planted violations
    "tests/lib/": {"client"},
    "tests/bench/sequencer.py": {"client"},  # a load generator, which must cost less than the server
    "tests/fixtures/release-0.1/": {"client"},  # it runs with that release's checkout alone
}


def check(tree: Tree) -> list[str]:
    return [f"{path}:{number}: {advice}"
            for path in tree.paths if path.endswith(".py")
            for rule, (pattern, advice) in RULES.items()
            if not any(path.startswith(place) and rule in rules for place, rules in EXEMPT.items())
            for number, line in enumerate((tree.root / path).read_text(encoding="utf-8").splitlines(), 1)
            if re.search(pattern, line)]
