"""The programs in tests/tools/clients, which use libraries in Python, Java, Rust and Go."""
import fcntl
import os
import pathlib
import shutil
import sys

from tests.lib.counted import say
from tests.lib.paths import ROOT
from tools.lib.process import run

SOURCES = ROOT / "tests/tools/clients"
CACHE = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache") / "tandem/clients"
# By folder. The linters that need the libraries run here; Clippy stands in for rustc, so nothing is compiled twice.
BUILDS = {
    "python": ["python3 -m venv --clear venv", "venv/bin/pip install --no-compile --requirement requirements.txt"],
    "java": ["rm -rf lib",
             "mvn -B validate dependency:copy-dependencies -DoutputDirectory=lib",
             "javac -Xlint:all,-path -Werror -cp lib/* Client.java"],
    "rust": ["cargo build --target-dir target --config build.rustc-workspace-wrapper='clippy-driver'"],
    "go": ["go build -o client", "go build -C hashes", "go vet ./..."],
}


def build(folder: str) -> None:
    """Builds a copy of the folder in the cache, unless that was built from the same files, commands and Python."""
    copy, stamp = CACHE / folder, CACHE / folder / "built-from"
    files = [path for path in sorted((SOURCES / folder).rglob("*")) if path.is_file() and path.suffix != ".pyc"]
    inputs = repr([sys.version, *BUILDS[folder], *(path.read_text() for path in files)])
    copy.mkdir(parents=True, exist_ok=True)
    with open(copy / "lock", "w") as lock:  # another checkout may be at it
        fcntl.flock(lock, fcntl.LOCK_EX)
        if stamp.exists() and stamp.read_text() == inputs:
            return
        say(f"installing the libraries in {copy}")
        stamp.unlink(missing_ok=True)
        shutil.copytree(SOURCES / folder, copy, copy_function=shutil.copy, dirs_exist_ok=True)
        for words in map(str.split, BUILDS[folder]):
            if not shutil.which(words[0]) and not (copy / words[0]).exists():
                sys.exit(f"{SOURCES / folder} needs `{words[0]}`: install that, or name only other tools")
            run("nice", *words, cwd=copy, timeout=None)
        stamp.write_text(inputs)
