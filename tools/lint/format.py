"""clang-format agrees with every C file. The version is the distribution's: others format
differently, so on another version the gate cannot judge."""
import re
import shutil
import subprocess

from tree import Skip

TITLE = "clang-format changes nothing"
VERSION = 14
OFF, ON = "/* clang-format off */", "/* clang-format on */"
TABLE_LINES = 100


def _tool():
    for name in (f"clang-format-{VERSION}", "clang-format"):
        path = shutil.which(name)
        if path:
            text = subprocess.run([path, "--version"], capture_output=True, text=True, check=True)
            found = re.search(r"version (\d+)", text.stdout)
            if found and int(found[1]) == VERSION:
                return path
            raise Skip(f"clang-format is version {found[1] if found else '?'}, Debian 12's {VERSION} decides")
    return None


def _without_long_tables(text):
    """clang-format parses what it must leave alone too, in time that is quadratic in a table's length."""
    def emptied(table):
        lines = table[0].count("\n")
        return OFF + "\n;" * (lines - 1) + "\n" if lines > TABLE_LINES else table[0]
    return re.sub(rf"^{re.escape(OFF)}.*?(?={re.escape(ON)}|\Z)", emptied, text, flags=re.M | re.S)


def check(tree):
    files = tree.c_files()
    if not files:
        return []
    tool = _tool()
    if tool is None:
        return ["clang-format is missing: run `make deps`"]
    emptied = {name: _without_long_tables(tree.text(name)) for name in files if OFF in tree.text(name)}
    plain = [name for name in files if name not in emptied]
    runs = [(plain[start:start + 100], "") for start in range(0, len(plain), 100)]
    runs += [([f"--assume-filename={name}"], text) for name, text in emptied.items()]
    faults = []
    for arguments, text in runs:
        done = subprocess.run([tool, "--dry-run", "-Werror", "--style=file", *arguments], input=text,
                              cwd=tree.root, capture_output=True, text=True, check=False)
        where = re.findall(r"^(\S+?:\d+):\d+: error: .*clang-format", done.stderr, re.M)
        faults += [f"{place}: not as clang-format would have it (`make format`)" for place in where]
        if done.returncode != 0 and not where:
            faults.append(done.stderr.strip() or f"clang-format exited {done.returncode}")
    return faults
