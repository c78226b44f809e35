"""The simulator sees only system calls. So the product takes no time or chance from the processor, and never waits
for another thread without a call: that thread would not get its turn."""
# tree.py has no annotations.
# mypy: allow-untyped-calls
import re

from tree import Tree, line_of, without_comments

TITLE = "nothing escapes the simulator"

FORBIDDEN = (
    (re.compile(r"rdtsc|rdrand|rdseed|rdpid|readcyclecounter"), "a seed cannot replay this instruction"),
    (re.compile(r"\b(?:_mm_pause|__builtin_ia32_pause|pthread_spin_\w+)\b"
                r"|(?<!\} )\bwhile\s*\(\s*!?\s*atomic_(?:load|flag_test)[^;{}]*\)\s*(?:;|continue;|\{\s*\})"),
     "a wait without a system call"),
)


def check(tree: Tree) -> list[str]:
    faults = []
    for path in tree.c_files():
        code = "" if path.startswith("tests/") else without_comments(tree.text(path))
        faults += [f"{path}:{line_of(code, match.start())}: {why}"
                   for pattern, why in FORBIDDEN for match in pattern.finditer(code)]
    return faults
