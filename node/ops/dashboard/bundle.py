"""Make one page of the dashboard's files: bundle.py INDEX OUT.

A line "@include NAME" becomes that file. The scripts are modules, so that a linter sees what each one uses; here they
lose their imports and share one scope."""
import pathlib
import re
import sys

IMPORT = re.compile(r'^import\s[^;]*\sfrom "[^"]+";\n', re.M)
EXPORT = re.compile(r"^export ", re.M)


def main(index: pathlib.Path, out: pathlib.Path) -> None:
    def included(line: re.Match[str]) -> str:
        return EXPORT.sub("", IMPORT.sub("", (index.parent / line[1]).read_text(encoding="utf-8")))

    out.write_text(re.sub(r"^@include (.+)\n", included, index.read_text(encoding="utf-8"), flags=re.M),
                   encoding="utf-8")


if __name__ == "__main__":
    main(pathlib.Path(sys.argv[1]), pathlib.Path(sys.argv[2]))
