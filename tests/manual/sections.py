"""The manual's code blocks by section, and the test that each section is run, or listed in unrun.txt with a reason."""
import collections
import functools
import pathlib
import re
import sys
import textwrap
import unittest

from tests.lib.counted import run_counted
from tests.lib.paths import ROOT

HERE = pathlib.Path(__file__).parent
FOLDERS = ("start", "use", "operate", "reference")
# Output and data. tests/cli/test_operations.py reads the configurations.
NO_CODE = {"text", "json", "toml"}
PART = re.compile(r"^#+ (?P<heading>[^\n]*)|^ *```(?P<language>\w*)\n(?P<code>.*?)^ *```", re.M | re.S)


@functools.cache
def sections():
    """The (language, text) of each block, by "FOLDER/PAGE.md#HEADING"."""
    found = collections.defaultdict(list)
    for page in sorted(page for folder in FOLDERS for page in (ROOT / "docs" / folder).glob("*.md")):
        for part in PART.finditer(page.read_text()):
            if part["heading"]:
                name = f"{page.parent.name}/{page.name}#{part['heading']}"
            elif part["language"] not in NO_CODE:
                found[name].append((part["language"], textwrap.dedent(part["code"])))
    return dict(found)


class Completeness(unittest.TestCase):
    maxDiff = None

    def test_each_section_is_run_or_has_a_reason(self):
        typed = set(re.findall(r'"(\w+/[\w-]+\.md#[^"]+)"', (HERE / "examples.py").read_text()))
        listed = dict(line.split(" ## ") for line in (HERE / "unrun.txt").read_text().splitlines() if line[0] != "#")
        self.assertEqual(typed & listed.keys(), set())
        self.assertEqual(typed | listed.keys(), sections().keys())
        for path in re.findall(r"tests/[\w/]+\.\w+", " ".join(listed.values())):
            self.assertTrue((ROOT / path).exists(), path)


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
