#!/usr/bin/env python3
"""The current contracts' ABI and bytecode, which are committed in settlement/compiled.

    artifacts.py update TANDEM   compile the sources, and rewrite the folder: `make artifacts`
    artifacts.py check TANDEM    compile the sources, and compare the folder byte for byte: `make contracts`"""
import argparse
import hashlib
import json
import pathlib
import re
import shutil
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[1]
COMPILED = "settlement/compiled"
SOURCES = "settlement/contracts"
FORGE_OUT = "build/forge/out"  # foundry.toml names it, whatever the build folder is
# In the format of sha256sum. home/artifacts.c reads it too.
HASHES = "sources.sha256"
# The compiler's settings, its driver, and the versions of compiler and library.
SETTINGS = ("foundry.toml", "tools/solc.mjs", "package.json")
# Deployed, but not among this project's sources.
LIBRARY_CONTRACTS = ("TransparentUpgradeableProxy.sol", "ProxyAdmin.sol")
REFRESH = "run `make artifacts`, and commit the result"


def hashes(root: pathlib.Path) -> str:
    names = sorted(str(path.relative_to(root)) for path in (root / SOURCES).rglob("*.sol"))
    return "".join(f"{hashlib.sha256((root / name).read_bytes()).hexdigest()}  {name}\n"
                   for name in (*SETTINGS, *names))


def changed_sources(root: pathlib.Path) -> list[str]:
    """The files that were edited, added or removed since the last update."""
    lines = {*(root / COMPILED / HASHES).read_text().splitlines()} ^ {*hashes(root).splitlines()}
    return sorted({line.partition("  ")[2] for line in lines})


def compact(artifact: pathlib.Path) -> str:
    """Returns forge's artifact without what only refers to the sources."""
    whole = json.loads(artifact.read_bytes())
    kept = {"abi": whole["abi"]}
    for section in ("bytecode", "deployedBytecode"):
        kept[section] = {name: value for name, value in whole[section].items() if name != "sourceMap"}
    return json.dumps(kept, separators=(",", ":")) + "\n"


def compile_all(root: pathlib.Path, tandem: pathlib.Path) -> dict[str, str]:
    """The folder's content by file. Forge's output also has the tests' contracts, and those of removed sources."""
    content = {HASHES: hashes(root)}  # first, so that an edit during the compilation shows
    if subprocess.run([tandem.absolute(), "l1", "build", root], check=False).returncode != 0:
        sys.exit(1)
    own = {(source.name, name) for source in (root / SOURCES).rglob("*.sol")
           for name in re.findall(r"^(?:abstract )?(?:contract|interface|library) (\w+)", source.read_text(), re.M)}
    return content | {f"{path.parent.name}/{path.name}": compact(path) for path in (root / FORGE_OUT).glob("*/*.json")
                      if (path.parent.name, path.stem) in own or path.parent.name in LIBRARY_CONTRACTS}


def update(folder: pathlib.Path, content: dict[str, str]) -> None:
    """Until the end, the hashes are absent, and no program takes the folder."""
    (folder / HASHES).unlink(missing_ok=True)
    for stale in folder.glob("*.sol"):
        shutil.rmtree(stale)
    for name in sorted(content, key=lambda name: name == HASHES):
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(content[name])


def check(folder: pathlib.Path, content: dict[str, str]) -> None:
    found = {str(path.relative_to(folder)): path.read_text() for path in (*folder.glob("*/*"), *folder.glob(HASHES))}
    if differing := sorted({name for name, _ in found.items() ^ content.items()}):
        sys.exit(f"{COMPILED} differs from the compiler's output in {', '.join(differing)}: {REFRESH}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--root", type=pathlib.Path, default=ROOT)
    parser.add_argument("action", choices=["update", "check"])
    parser.add_argument("tandem", type=pathlib.Path)
    options = parser.parse_args()
    action = update if options.action == "update" else check
    action(options.root / COMPILED, compile_all(options.root, options.tandem))


if __name__ == "__main__":
    main()
