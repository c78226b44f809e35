"""A scenario refuses a metric that node/ops/metric_names.h lacks, so that list must be whole."""
# tree.py has no annotations.
# mypy: allow-untyped-calls
import re

from tree import Tree, line_of

TITLE = "every metric of a node is listed"

LIST = "node/ops/metric_names.h"
SOURCES = ("node/ops/duty.c", "node/ops/metrics.c", "node/ops/standing.c")
# A call that writes a family: its output, then its name, then its type or help.
FAMILY = re.compile(r'\(\s*t,\s*"([a-z0-9_]+)",\s*"')


def check(tree: Tree) -> list[str]:
    listed = re.findall(r"\bX\((\w+),", tree.text(LIST)) if LIST in tree.paths else []
    return [f"{path}:{line_of(tree.text(path), match.start())}: {match[1]} is not in {LIST}"
            for path in SOURCES if path in tree.paths
            for match in FAMILY.finditer(tree.text(path)) if match[1] not in listed]
