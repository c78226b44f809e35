#!/usr/bin/env python3
"""The operator's manual tells the truth: every command in it exists with the flags it is given.
Usage: test_operations.py TANDEM"""
import re
import sys
import tomllib
import unittest

from tests.lib.counted import run_counted
from tests.lib.paths import ROOT
from tests.lib.process import run

BINARY = sys.argv.pop()
PAGES = ["README.md", "docs/reference/codes.md", "docs/operate/operations.md",
         *("docs/operate/" + name for name in re.findall(r"\]\(([\w./-]+\.md)\)", (ROOT / "docs/operate/operations.md").read_text()))]
# `tandem …` between back ticks or alone on a line of a code block.
COMMAND = re.compile(r"(?:^ *(?:\$ )?|`|tandem )(?:build/)?(?<!-u )tandem ([a-z][^`\n#]*)", re.M)
FLAG = re.compile(r"--?[a-z][a-z0-9_.-]*")


def tandem(*arguments):
    return run(BINARY, *arguments, code=None, timeout=30)


def defaults():
    told = tomllib.loads(tandem("config", "defaults").stdout)
    return {f"{section}.{key}": value for section, table in told.items() for key, value in table.items()}


def commands():
    found = set()
    for page in PAGES:
        found |= {match[1].strip() for match in COMMAND.finditer((ROOT / page).read_text())}
    return found


class Operations(unittest.TestCase):
    def test_commands_and_their_flags_exist(self):
        told = commands()
        self.assertGreater(len(told), 30)
        for line in sorted(told):
            words = line.split()
            with self.subTest(line=line):
                usage = None
                if len(words) > 1 and re.fullmatch("[a-z][a-z-]*", words[1]):
                    usage = tandem(*words[:2], "--help")
                if usage is None or usage.returncode != 0:
                    usage = tandem(words[0], "--help") if words[0] != "version" else tandem("help")
                self.assertEqual(usage.returncode, 0, usage.stderr)
                for flag in FLAG.findall(" ".join(word for word in words if word.startswith("-"))):
                    if flag == "--help":
                        continue
                    known = flag.lstrip("-") in defaults() if "." in flag else flag in usage.stdout
                    self.assertTrue(known, f"{flag} is not in the help")


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
