#!/usr/bin/env python3
"""Provokes faults, and follows docs/operate/troubleshooting.md and the programs' hints word for word to a working node.

A case says with @follows what it is for. Every remedy of the manual needs one. A hint that names a command or a
setting needs one too, or its line in unfollowed.txt, which --update writes. A line may end in ` ## ` and why
the hint cannot be followed here, which --update keeps.
Usage: follow.py [--update | PART OF A CASE'S NAME…] TANDEM"""
import importlib
import pathlib
import sys
import unittest

from tests.lib import hints
from tests.lib.counted import run_counted
from tests.lib.shell import TYPED, Operator

UNFOLLOWED = pathlib.Path(__file__).with_name("unfollowed.txt")
MODULES = [importlib.import_module(f"tests.advice.{path.stem}") for path in sorted(UNFOLLOWED.parent.glob("*.py"))
           if path.stem != "follow"]
CLASSES = [value for module in MODULES for value in vars(module).values()
           if isinstance(value, type) and issubclass(value, Operator) and value.__module__ == module.__name__]
CASES = [case for cls in CLASSES for case in vars(cls).values() if hasattr(case, "fragments")]


def unfollowed() -> list[str]:
    fragments = [fragment for case in CASES for fragment in case.fragments]
    return sorted(f"{hint.file}: {' '.join(hint.text.split())}" for hint in hints.hints()
                  if not any(fragment.rstrip("…") in hint.text for fragment in fragments))


def listed() -> dict[str, str]:
    """The lines of unfollowed.txt, by their hints."""
    return {line.split(" ## ")[0]: line for line in UNFOLLOWED.read_text().splitlines()}


class Completeness(unittest.TestCase):
    maxDiff = None

    def test_every_remedy_has_a_case(self):
        self.assertEqual(set(hints.remedies()), {remedy for case in CASES for remedy in case.remedies})

    def test_each_hint_is_followed_or_listed(self):
        print(f"\n{len(hints.hints()) - len(unfollowed())} of {len(hints.hints())} hints have a case", file=sys.stderr)
        self.assertEqual(set(unfollowed()), set(listed()), "add a case, or run --update")

    def test_each_command_of_the_manual_was_typed(self):
        headings = [name for name in hints.remedies() if f"\n## {name}\n" in hints.TROUBLESHOOTING.read_text()]
        self.assertEqual({line for name in headings for block in hints.blocks(name) for line in block} - TYPED, set())


def load_tests(loader, *_):
    loader.testNamePatterns = [f"*{part}*" for part in sys.argv[1:]] or None
    return unittest.TestSuite(map(loader.loadTestsFromTestCase, (*CLASSES, Completeness)))


if __name__ == "__main__":
    if sys.argv[1:] == ["--update"]:
        lines = listed()
        UNFOLLOWED.write_text("".join(lines.get(hint, hint) + "\n" for hint in unfollowed()))
    else:
        sys.exit(run_counted(__name__))
