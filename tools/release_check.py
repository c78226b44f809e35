#!/usr/bin/env python3
"""Run make targets in turn, go on after a failure, and end with a table.

A later run leaves out those that have passed on the same sources with the same variables of make."""
import argparse
import hashlib
import json
import os
import pathlib
import re
import subprocess
import sys
import time
from typing import TypedDict

from skips import avoidable


class Result(TypedDict):
    inputs: str
    error: str  # empty if it passed
    seconds: float


def git(*words: str) -> bytes:
    return subprocess.run(["git", *words], stdout=subprocess.PIPE, check=True).stdout


def fingerprint() -> str:
    """Hashes the working tree and make's variables: a pass with ARGS=--no-proof does not stand for a full one."""
    variables = re.findall(r"(?:\\.|\S)+", os.environ.get("MAKEFLAGS", "").partition("-- ")[2])
    settings = [os.environ.get("ARGS", ""), *sorted(word for word in variables if not word.startswith("CAMPAIGNS="))]
    digest = hashlib.sha256(repr(settings).encode() + git("rev-parse", "HEAD^{tree}") + git("diff", "--binary", "HEAD"))
    for name in git("ls-files", "-z", "--others", "--exclude-standard").split(b"\0"):
        if (path := pathlib.Path(os.fsdecode(name))).is_file():
            digest.update(name + path.read_bytes())
    return digest.hexdigest()


def run(target: str, log: pathlib.Path, inputs: str) -> Result:
    print(f"{time.strftime('%H:%M')} make {target} >{log}", flush=True)
    began = time.monotonic()
    with log.open("w") as out:
        status = subprocess.call(["make", target], stdin=subprocess.DEVNULL, stdout=out, stderr=out)
    text = log.read_text(errors="replace")
    errors = [f"see {log}"] if status != 0 else avoidable(text)
    if set(re.findall(r"^(\d+) passed, ", text, re.M)) == {"0"}:
        errors.append("it ran no test")
    return Result(inputs=inputs, error=errors[0] if errors else "", seconds=time.monotonic() - began)


def show(targets: list[str], results: dict[str, Result]) -> bool:
    """Prints the table and the closing line. Returns whether every target has passed."""
    print(f"\n{'campaign':20} minutes  result")
    for target in targets:
        if result := results.get(target):
            verdict = f"FAILED: {result['error']}" if result["error"] else "passed"
            print(f"{target:20} {result['seconds'] / 60:7.1f}  {verdict}")
        else:
            print(f"{target:28}  not run")
    passed = sum(not result["error"] for result in results.values())
    print(f"{passed} passed, {len(results) - passed} failed, {len(targets) - len(results)} skipped")
    return passed == len(targets)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--folder", type=pathlib.Path, required=True, help="for logs and results")
    parser.add_argument("targets", nargs="+")
    options = parser.parse_args()
    options.folder.mkdir(parents=True, exist_ok=True)
    targets, inputs = list(dict.fromkeys(options.targets)), fingerprint()
    results: dict[str, Result] = {}
    for target in targets:
        try:
            stored: Result = json.loads((options.folder / f"{target}.json").read_text())
        except (FileNotFoundError, ValueError):  # not run yet, or killed while it was written
            continue
        if stored["inputs"] == inputs and not stored["error"]:
            results[target] = stored
    try:
        for target in [target for target in targets if target not in results]:
            results[target] = run(target, options.folder / f"{target}.log", inputs)
            (options.folder / f"{target}.json").write_text(json.dumps(results[target]))
    except KeyboardInterrupt:
        print("\ninterrupted; the same command resumes")
    return 0 if show(targets, results) else 1


if __name__ == "__main__":
    sys.exit(main())
