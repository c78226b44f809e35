"""Lines of Markdown have at most 120 columns. Table rows are exempt, because they cannot wrap."""
from tree import Tree

TITLE = "no line of *.md over 120 columns"
COLUMNS_MAX = 120


def check(tree: Tree) -> list[str]:
    return [f"{path}:{number}: {len(line)} columns; wrap it at {COLUMNS_MAX}"
            for path in tree.paths if path.endswith(".md")
            for number, line in enumerate((tree.root / path).read_text(encoding="utf-8").splitlines(), 1)
            if len(line) > COLUMNS_MAX and not line.lstrip().startswith("|")]
