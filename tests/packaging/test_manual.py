#!/usr/bin/env python3
"""The site's build, with this repository's settings on a few pages of its own: it renders the forge's Markdown, can be
searched from a folder, and fails on each kind of planted fault. `make docs` builds the real pages."""
import shutil
import sys
import unittest

from tests.lib.browser import Browser
from tests.lib.counted import run_counted
from tests.lib.paths import ROOT, scratch
from tools.lib.process import run

SETTINGS = (ROOT / "mkdocs.yml").read_text().partition("\nnav:")[0]
FILES = {
    "mkdocs.yml": SETTINGS + "\nnav: [index.md, reference/commands.md, CHANGELOG.md, {Records: adr/}]\n",
    "docs/index.md": "# Home\n\nSee [a](reference/commands.md#tandem-up), [b](adr/1.md#p-42-votes), [c](../base/x.h):\n"
                     "1. one\n\n   ```\n   - [d](e.h)\n   ```\n\n2. two\n   - inner\n\n| f |\n| - |\n| `g \\| h` |\n",
    "docs/adr/1.md": "# First\n\n## [P-4.2] Votes\n\nAbout equivocation.\n",
    "build/manual/reference/commands.md": "# Commands\n\n## tandem up\n",
    "CHANGELOG.md": "# Changelog\n\n[Home](docs/index.md#home)\n",
    "base/x.h": "int x;\n",
}
# file, its text, what the build says
PLANTED = [
    ("CHANGELOG.md", "[x](docs/absent.md)", "absent.md"),
    ("CHANGELOG.md", "[x](base/absent.h)", "absent.h"),
    ("CHANGELOG.md", "[x](docs/index.md#absent)", "index.html#absent leads nowhere"),
    ("CHANGELOG.md", "[x](#absent)", "#absent leads nowhere"),
    ("CHANGELOG.md", "![x](http://127.0.0.1/x.png)", "from another host"),
    ("docs/unlisted.md", "# Unlisted", "unlisted.md is not in the navigation"),
]


@unittest.skipUnless(shutil.which("mkdocs"), "no mkdocs here (tools/deps.sh docs)")
class Manual(unittest.TestCase):
    def build(self, changes, code):
        root = self.enterContext(scratch())
        (root / "packaging").symlink_to(ROOT / "packaging")
        for name, text in (FILES | changes).items():
            (root / name).parent.mkdir(parents=True, exist_ok=True)
            (root / name).write_text(text)
        return root / "build/manual/html", run("mkdocs", "build", cwd=root, code=code).text()

    def test_each_planted_fault_fails_the_build(self):
        for name, text, message in PLANTED:
            with self.subTest(text=text):
                self.assertIn(message, self.build({name: text}, 1)[1])

    @unittest.skipUnless(shutil.which("chromium"), "no Chromium here")
    def test_it_is_read_and_searched_from_a_folder(self):
        site, _ = self.build({}, 0)
        browser = self.enterContext(Browser())
        browser.open((site / "index.html").as_uri())
        self.assertEqual(browser.texts("article ol > li pre code"), ["- [d](e.h)\n"])
        self.assertEqual(browser.texts("article ol > li:nth-child(2) li"), ["inner"])
        self.assertEqual(browser.texts("article td"), ["g | h"])
        browser.value("document.querySelector('.md-search__input').focus()")
        browser.shows("Type to start searching")  # what is typed before the index is loaded gets no answer
        browser.call("Input.insertText", text="equivoc")
        browser.call("Input.dispatchKeyEvent", type="keyUp", key="c")
        browser.shows("About equivocation")
        browser.open(browser.value("document.querySelector('article a[href^=source]').href"))
        browser.shows("int x;")
        self.assertEqual([url for url in browser.requests if not url.startswith(("file:", "blob:", "data:"))], [])
        self.assertEqual(browser.errors, [])


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
