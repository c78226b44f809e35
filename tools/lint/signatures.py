"""The product reaches contracts through the generated bindings, which the build ties to the Solidity sources. A
signature in a string would escape that check, and so would the name of an error that no contract has."""
# tree.py has no annotations.
# mypy: allow-untyped-calls
import re

from tree import Tree, line_of, without_comments

TITLE = "no contract signature by hand, no unknown error name"

# Those that call contracts. The executor and node/rpc implement Ethereum's own standards.
FOLDERS = ("settlement/", "l1/", "node/watch/", "services/", "cli/", "testnet/")
TYPE = r"(?:u?int\d+|bytes\d*|address|bool|string)"
SIGNATURE = re.compile(rf'"\w+\((?:\)"|\(*{TYPE}[,)\[])')
ERROR_NAMES = re.compile(r'"\|?([A-Z]\w*(?:\|[A-Z]\w*)*)"')
TAKES_ERRORS = re.compile(r"\b(?:l1_revert_is|settle_goes_through|settle_send\w*)\([^;]*|\bstrcmp\(refusal,[^;]*")


def check(tree: Tree) -> list[str]:
    errors = {name for path in tree.paths if path.endswith(".abi")
              for name in re.findall(r"^error (\w+)", tree.text(path), re.M)}
    faults = []
    for path in (path for path in tree.c_files() if path.startswith(FOLDERS)):
        text = without_comments(tree.text(path))
        faults += [f'{path}:{line_of(text, match.start())}: a signature by hand; use "settlement/bindings.h"'
                   for match in SIGNATURE.finditer(text)]
        calls = [match.span() for match in TAKES_ERRORS.finditer(text)]
        for match in ERROR_NAMES.finditer(text):
            if "|" in match[0] or any(start < match.start() < end for start, end in calls):
                faults += [f"{path}:{line_of(text, match.start())}: no contract has the error {name}"
                           for name in match[1].split("|") if name not in errors]
    return faults
