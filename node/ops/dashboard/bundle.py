"""Make one page of the dashboard's files: bundle.py INDEX OUT.

A line "@include NAME" becomes that file. The scripts are modules, so that a linter sees what each one uses; here they
lose their imports and share one scope. In the page's policy, "@script" and "@style" become those elements' hashes."""
import base64
import hashlib
import pathlib
import re
import sys

IMPORT = re.compile(r'^import\s[^;]*\sfrom "[^"]+";\n', re.M)
EXPORT = re.compile(r"^export ", re.M)


def main(index: pathlib.Path, out: pathlib.Path) -> None:
    def included(line: re.Match[str]) -> str:
        return EXPORT.sub("", IMPORT.sub("", (index.parent / line[1]).read_text(encoding="utf-8")))

    page = re.sub(r"^@include (.+)\n", included, index.read_text(encoding="utf-8"), flags=re.M)
    for tag in ("script", "style"):
        content = page.partition(f"<{tag}>")[2].partition(f"</{tag}>")[0]
        digest = base64.b64encode(hashlib.sha256(content.encode()).digest()).decode()
        page = page.replace(f"@{tag}", f"'sha256-{digest}'", 1)
    out.write_text(page, encoding="utf-8")


if __name__ == "__main__":
    main(pathlib.Path(sys.argv[1]), pathlib.Path(sys.argv[2]))
