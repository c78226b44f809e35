"""Code newer than release 0.1 asks what a protocol version has instead of comparing it with a number
(docs/internals/style.md)."""
# tree.py has no annotations.
# mypy: allow-untyped-calls
import re
import subprocess

from new_code import RELEASE, new_files
from tree import Skip, Tree, code_only, line_of

TITLE = "protocol versions are not compared with numbers"

PREDICATES = "base/core/versions.h"

RELATION = r"\s*(?:[=!<>]=|[<>])\s*"
VERSION = r"(?:\w+(?:\[\w+\])?(?:\.|->))*(?:\w+_)?version\b(?:\((?:[^()]|\([^()]*\))*\))?"
# Zero is no version: it means "not set".
NUMBER = r"(?:0x0*)?[1-9]\w*"
COMPARISON = re.compile(rf"\b(?P<left>{VERSION}){RELATION}{NUMBER}"
                        rf"|(?:[(&|=,?:]|\breturn)\s*{NUMBER}{RELATION}(?P<right>{VERSION})")
# The version minus one.  The executor tests it directly, since adding one costs the guest cycles.
UPGRADES = re.compile(rf"\bupgrades{RELATION}\d")
# By file, the operand that is the version of something else than the protocol.
OTHER_FORMATS = {
    "cli/found/registration.c": "version",  # a registration file
    "cli/governance/tee.c": "fields.version",  # a TDX quote
    "node/watch/watch_inbox.c": "e.version",  # OpenZeppelin's Initialized event
    "services/attest/quote.c": "version",  # a TDX quote
    "settlement/client/outbox_file.c": "file->version",  # the outbox's schema
}


def is_fenced(path: str) -> bool:
    return path.startswith("tests/") or "legacy" in path.split("/")[:-1]


def comparison_faults(path: str, code: str) -> list[str]:
    found = [match.end() for match in COMPARISON.finditer(code)
             if (match["left"] or match["right"]) != OTHER_FORMATS.get(path)]
    if not path.startswith("executor/"):
        found += [match.end() for match in UPGRADES.finditer(code)]
    return [f'{path}:{line_of(code, at)}: a protocol version is compared with a number; ask "{PREDICATES}"'
            for at in sorted(found)]


def check(tree: Tree) -> list[str]:
    try:
        new = set(new_files(tree.root, RELEASE))
    except (subprocess.CalledProcessError, FileNotFoundError) as error:
        raise Skip(f"commit {RELEASE} is not in this clone (`git fetch --unshallow`)") from error
    return [fault for path in tree.c_files() if path in new and not is_fenced(path)
            for fault in comparison_faults(path, code_only(tree.text(path)))]
