"""Lines of Markdown have at most 120 columns. Table rows are exempt, because they cannot wrap: a row that continues
the one above it after an empty first cell is rendered as a row of its own."""
import re

from figures import FIGURE
from tree import Tree

TITLE = "no line of *.md over 120 columns, and no table row continued in the next"
COLUMNS_MAX = 120


def check(tree: Tree) -> list[str]:
    faults = []
    for path in (path for path in tree.paths if path.endswith(".md")):
        in_table = False
        for number, line in enumerate((tree.root / path).read_text(encoding="utf-8").splitlines(), 1):
            if in_table and re.match(r" *\| *\|", line):
                faults.append(f"{path}:{number}: the first cell is empty; join the row with the one above")
            line = FIGURE.sub(r"\1", line)
            in_table = line.lstrip().startswith("|")
            if len(line) > COLUMNS_MAX and not in_table:
                faults.append(f"{path}:{number}: {len(line)} columns; wrap it at {COLUMNS_MAX}")
    return faults
