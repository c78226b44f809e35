"""Pages take their measured figures, and what follows from them, from the one file that `make figures` writes.

A number is followed by its formula in a comment: `17<!--=2/proof_s-->`. Its names are those of the file. An integer
result stands as it is, and any other with two significant digits. Run as a program, this rewrites the numbers."""
import json
import math
import pathlib
import re

from tree import Tree

TITLE = "the pages' figures are those of the benchmarks' data file"
DATA = "docs/reference/figures.json"
FIGURE = re.compile(r"(?<![\w.,])(\d[\d,.]*|`[^`]*`)?<!--=(.+?)-->")
FUNCTIONS = {"ceil": math.ceil, "int": int, "round": round, "max": max, "min": min}


def written(value: float | str) -> str:
    if isinstance(value, str):
        return f"`{value}`"
    if isinstance(value, int):
        return f"{value:,}"
    rounded = float(f"{value:.2g}")
    return f"{rounded:,.{max(0, 1 - math.floor(math.log10(rounded or 1)))}f}"


def evaluate(formula: str, figures: dict[str, float]) -> str:
    return written(eval(formula, {"__builtins__": FUNCTIONS}, figures))


def measured(root: pathlib.Path) -> dict[str, float]:
    return dict(json.loads((root / DATA).read_text(encoding="utf-8"))) if (root / DATA).exists() else {}


def check(tree: Tree) -> list[str]:
    figures, faults, used = measured(tree.root), [], set()
    for path in (path for path in tree.paths if path.endswith(".md")):
        text = (tree.root / path).read_text(encoding="utf-8")
        for found in FIGURE.finditer(text):
            where = f"{path}:{len(text[:found.end()].splitlines())}"
            used.update(re.findall(r"\w+", found[2]))
            try:
                if found[1] != (value := evaluate(found[2], figures)):
                    faults.append(f"{where}: {found[2]} is {value}, not {found[1]}; run tools/lint/figures.py")
            except (NameError, SyntaxError) as error:
                faults.append(f"{where}: {found[2]}: {error}")
    return faults + [f"{DATA}: no page uses {name}" for name in figures if name not in used]


def rewrite(root: pathlib.Path) -> None:
    figures = measured(root)
    for page in (*root.glob("*.md"), *root.glob("docs/**/*.md")):
        text = page.read_text(encoding="utf-8")
        if FIGURE.search(text):
            page.write_text(FIGURE.sub(lambda found: f"{evaluate(found[2], figures)}<!--={found[2]}-->", text),
                            encoding="utf-8")


if __name__ == "__main__":
    rewrite(pathlib.Path(__file__).resolve().parents[2])
