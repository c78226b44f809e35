#!/usr/bin/env python3
"""Linters and the type checker over the files that release 0.1 did not have: clang-tidy for C, flake8 and mypy for
Python, ESLint for JavaScript and TypeScript, tsc, ShellCheck for shell scripts, `forge fmt` for Solidity, Clippy for
Rust, gofmt for Go, Checkstyle for Java. Tests are linted but need no type annotations. A Cargo package gets rustfmt
here: Clippy and `go vet` need the libraries, so they run where `make tools-walk` has installed those.

Usage: tools/lint/new_code.py [--root DIR] [--build DIR] [--since COMMIT] [--jobs N] [--analyzer [--tenth]]"""
import argparse
import concurrent.futures
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys

RELEASE = "ebb0fcd"
HERE = pathlib.Path(__file__).resolve().parent
VENV = HERE.parents[1] / "build-tools/lint/bin"
# A moved file stays exempt while git still knows it for the same one.
SIMILARITY = "30%"
# Within one commit.  A part that is split off a file is less like it.
MOVE_SIMILARITY = "80%"
# Left to --analyzer: the path-sensitive analyzer, which takes ten times as long as the other checks, and the check of a
# literal's lower-case suffix, which takes a fifth of the rest.
FAST_CHECKS = "-clang-analyzer-*,-cert-dcl16-c"
SLOW_CHECKS = "-bugprone-*,-cert-*,cert-dcl16-c,-clang-analyzer-optin.*"
# By default the analyzer leaves a function after 225,000 steps, and the few that get there take most of its time.
TENTH = "max-nodes=22500"
# The analyzer's own solver does no arithmetic, so it reports paths on which 4 * n is 0 and n is not. Z3 drops those.
REFUTATION = "crosscheck-with-z3=true"
IMPORTED_FROM_ROOT = ["testnet/l1/geth", "tools", "tools/check", "tools/lib"]
SHELL = re.compile(rb"#!.*\b(ba|da)?sh\b")
# $0 is tandem, which generates the headers that the kit's file $1 may include. They look for ../tandem_abi.h.
TIDY_SDK = """folder=$(mktemp -d); trap 'rm -r "$folder"' EXIT; cp sdk/*.idl sdk/examples/*.idl "$folder"
for description in "$folder"/*.idl; do "$0" program bind "$description"; done
clang-tidy-22 --quiet '--checks=-clang-analyzer-*' --header-filter=sdk "$1" -- --target=riscv32 -ffreestanding \\
    -Isdk -Isdk/examples -I"$folder" -isystem /usr/lib/picolibc/riscv64-unknown-elf/include"""


def git(root: pathlib.Path, *words: str) -> list[str]:
    done = subprocess.run(["git", "-C", str(root), "-c", f"safe.directory={root}", *words],
                          capture_output=True, text=True, check=True)
    return [name for name in done.stdout.split("\0") if name]


def new_files(root: pathlib.Path, since: str) -> list[str]:
    """Moves are followed commit by commit, since a file may have changed beyond recognition before it moved."""
    old = set(git(root, "ls-tree", "-rz", "--name-only", since))
    moves = ("-z", "--name-status", f"--find-renames={MOVE_SIMILARITY}", "-l0", "--diff-filter=R")
    words = git(root, "log", "--reverse", "--format=", *moves, f"{since}..") + git(root, "diff", *moves, "HEAD")
    for source, target in zip(words[1::3], words[2::3]):
        if source in old:
            old.remove(source)
            old.add(target)
    added = git(root, "diff", "-z", "--name-only", f"--find-renames={SIMILARITY}", "-l0", "--diff-filter=A", since)
    return sorted({*added, *git(root, "ls-files", "-z", "--others", "--exclude-standard")} - old)


def compiled(root: pathlib.Path, build: pathlib.Path) -> set[pathlib.Path]:
    """What the host's compiler builds: guest programs and kernels are not for clang-tidy. Writes their commands to
    BUILD/tidy, without gcc's precompiled header, and only the first of each file: clang-tidy would run them all."""
    entries = {(pathlib.Path(entry["directory"]) / entry["file"]).resolve():
               entry | {"command": re.sub(r" -fpch-preprocess| -include library\.h", "", entry["command"])}
               for entry in reversed(json.loads((root / build / "compile_commands.json").read_text()))}
    (folder := root / build / "tidy").mkdir(exist_ok=True)
    (draft := folder / str(os.getpid())).write_text(json.dumps(list(entries.values())))
    draft.replace(folder / "compile_commands.json")
    return set(entries)


def clang_tidy(root: pathlib.Path, build: pathlib.Path, files: list[str], checks: str,
               more: tuple[str, ...] = ()) -> list[list[str]]:
    """One command for each file: given several, the analyzer takes every va_list after the first for uninitialised."""
    c_files = [name for name in files if name.endswith(".c")]
    built = compiled(root, build) if c_files else set()
    own_lines = json.dumps([{"name": name} for name in files if name.endswith((".c", ".h"))])
    return [["clang-tidy-22", "-p", str(build / "tidy"), "--quiet", f"--checks={checks}", "--header-filter=.",
             f"--line-filter={own_lines}", *more, name] for name in c_files if root / name in built]


def is_shell(path: pathlib.Path) -> bool:
    if path.suffix or not path.is_file():
        return path.suffix in (".sh", ".bash")
    with path.open("rb") as file:
        return SHELL.match(file.readline(200)) is not None


def project_of(root: pathlib.Path, name: str) -> str:
    """The nearest folder with a tsconfig.json; else the file's own, of which tsc then complains."""
    folders = pathlib.Path(name).parents
    return str(next((folder for folder in folders if (root / folder / "tsconfig.json").exists()), folders[0]))


def commands(root: pathlib.Path, build: pathlib.Path, files: list[str]) -> dict[str, list[list[str]]]:
    """By tool, the command lines that must all succeed."""
    python = [name for name in files if name.endswith(".py")]
    # By folder: mypy takes seconds to start, and refuses two modules of one name.
    typed: dict[str, list[str]] = {}
    for name in python:
        if not name.startswith("tests/"):
            typed.setdefault(os.path.dirname(name), []).append(name)
    scripts = [name for name in files if name.endswith((".js", ".mjs", ".ts", ".tsx"))]
    projects = {project_of(root, name) for name in scripts
                if name.endswith((".ts", ".tsx")) and not name.startswith("tests/")}
    shell = [name for name in files if is_shell(root / name)]
    solidity = [name for name in files if name.endswith(".sol")]
    go = [name for name in files if name.endswith(".go")]
    java = [name for name in files if name.endswith(".java")]
    # The kit's template needs Cargo and its own target, and a test sees that it builds without a warning.
    rust = [name for name in files if name.endswith(("/main.rs", "/lib.rs")) and name != "sdk/main.rs"]
    packages = [name for name in rust if name.endswith("src/main.rs")]
    eslint = [str(HERE / "node_modules/.bin/eslint"), "--config", str(HERE / "eslint.config.mjs")]
    # The program itself: npm's wrapper around it always exits 0.
    forge = str(next(HERE.parents[1].glob("node_modules/@foundry-rs/forge-*/bin/forge"), "forge"))
    return {
        "clang-tidy": clang_tidy(root, build, files, FAST_CHECKS),
        "clang-tidy-sdk": [["sh", "-ec", TIDY_SDK, str(build / "tandem"), name]
                           for name in files if name.startswith("sdk/") and name.endswith(".c")],
        "clippy": [["clippy-driver", "--edition=2024", "--crate-type=lib", "--emit=metadata", "-Dwarnings",
                    f"--out-dir={build}", name] for name in rust if name not in packages],
        "rustfmt": [["rustfmt", "--check", "--edition=2024", *packages]] if packages else [],
        # Older releases of gofmt exit 0 whatever they find.
        "gofmt": [["sh", "-c", 'gofmt -s "$0" | diff -u "$0" -', name] for name in go],
        "checkstyle": [["checkstyle", "-c", str(HERE / "checkstyle.xml"), *java]] if java else [],
        "flake8": [[str(VENV / "flake8"), "--max-line-length=120", *python]] if python else [],
        "mypy": [[str(VENV / "mypy"), "--strict", "--follow-imports=silent", f"--cache-dir={os.devnull}", *names,
                  *["--explicit-package-bases"] * (folder in IMPORTED_FROM_ROOT)] for folder, names in typed.items()],
        "eslint": [[*eslint, *scripts]] if scripts else [],
        "tsc": [[str(HERE / "node_modules/.bin/tsc"), "--strict", "--noEmit", "--project", project]
                for project in sorted(projects)],
        "shellcheck": [["shellcheck", "--external-sources", *shell]] if shell else [],
        "forge-fmt": [[forge, "fmt", "--check", *solidity]] if solidity else [],
    }


def faults_of(root: pathlib.Path, command: list[str]) -> str:
    if shutil.which(command[0]) is None:
        return f"{command[0]} is missing: `make lint-new` installs it\n"
    done = subprocess.run(command, cwd=root, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    return "" if done.returncode == 0 else done.stdout or f"{command[0]} exited {done.returncode}\n"


def main(argv: list[str]) -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--root", type=pathlib.Path, default=HERE.parents[1])
    parser.add_argument("--build", type=pathlib.Path, default=pathlib.Path("build"))
    parser.add_argument("--since", default=RELEASE)
    parser.add_argument("--jobs", type=int, default=os.cpu_count())
    parser.add_argument("--analyzer", action="store_true", help="only clang-tidy's slow checks, and not on tests")
    parser.add_argument("--tenth", action="store_true", help="the analyzer follows a tenth as many steps")
    options = parser.parse_args(argv)
    root: pathlib.Path = options.root.resolve()
    try:
        files = new_files(root, options.since)
    except subprocess.CalledProcessError:
        print(f"SKIP new code: commit {options.since} is not in this clone (`git fetch --unshallow`)")
        print("0 passed, 0 failed, 1 skipped")
        return 0
    sources = [name for name in files if not name.startswith("tests/")]
    config = f"{REFUTATION},{TENTH}" if options.tenth else REFUTATION
    more = tuple(f"--extra-arg={word}" for word in ("-Xclang", "-analyzer-config", "-Xclang", config))
    tools = ({"analyzer": clang_tidy(root, options.build, sources, SLOW_CHECKS, more)} if options.analyzer
             else commands(root, options.build, files))
    passed = failed = 0
    with concurrent.futures.ThreadPoolExecutor(options.jobs) as pool:
        for tool, lines in tools.items():
            if not lines:
                continue
            faults = "".join(pool.map(lambda line: faults_of(root, line), lines))
            print(f"FAIL {tool}\n{faults}" if faults else f"ok   {tool}", flush=True)
            failed += bool(faults)
            passed += not faults
    print(f"{passed} passed, {failed} failed, 0 skipped")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
