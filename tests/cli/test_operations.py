#!/usr/bin/env python3
"""The manual and the programs' messages tell the truth: every command, flag, option, value and page that
they name exists and is accepted, and `make advice` has a case for every remedy.  Usage: test_operations.py TANDEM"""
import functools
import re
import sys
import textwrap
import tomllib

from tests.lib import hints
from tests.lib.cli import BINARY, Case
from tests.lib.counted import run_counted
from tests.lib.paths import ROOT
from tools.check.table import Table
from tools.lib.process import run

# Decision records tell of their own time.
PAGES = ["README.md", "CONTRIBUTING.md",
         *(str(page.relative_to(ROOT)) for page in sorted(ROOT.glob("docs/**/*.md")) if page.parent.name != "adr")]
# `tandem …` between back ticks or alone on a line of a code block.
COMMAND = re.compile(r"(?:^ *(?:\$ )?|`|tandem )(?:build/)?(?<!-u )tandem ([a-z][^`\n#]*)", re.M)
FLAG = re.compile(r"--?[a-z][a-z0-9_.-]*")
# Words that follow "tandem" in a sentence or a key's seed.
NO_COMMANDS = {"development", "software", "load", "needs"}
GENESIS_FIELDS = {"l1.contract", "l1.deployer", "l1.factory"}
HIDDEN = {"testnet": {"door", "filler", "gateway"}}
GETH_OPTIONS = {"rpc.txfeecap"}


@functools.cache
def tandem(*arguments):
    return run(BINARY, *arguments, code=None, timeout=30)


@functools.cache
def defaults():
    told = tomllib.loads(tandem("config", "defaults").stdout)
    return {f"{section}.{key}": value for section, table in told.items() for key, value in table.items()}


def commands():
    found = set()
    for page in PAGES:
        found |= {match[1].strip() for match in COMMAND.finditer((ROOT / page).read_text())}
    return found


def blocks(language):
    """(page, text) of each code block."""
    return [(page, textwrap.dedent(text)) for page in PAGES
            for text in re.findall(rf"^ *```{language}\n(.*?)^ *```", (ROOT / page).read_text(), re.M | re.S)]


def named(pattern):
    """(file, match) in the programs' messages, and in the two pages to which those lead."""
    texts = [*((message.file, message.text) for message in hints.messages()),
             ("codes.md", " ".join((ROOT / "docs/reference/codes.md").read_text().split())),
             *(("troubleshooting.md", text) for text in hints.remedies().values())]
    return [(file, match) for file, text in texts for match in pattern.finditer(text)]


def subcommands(command):
    """None if it has none."""
    usage = tandem(command, "--help").stdout
    has_words = re.match(rf"usage: tandem {command} ([a-z]|COMMAND)", usage)
    return set(re.findall(r"[a-z][a-z0-9-]*", usage)) | HIDDEN.get(command, set()) if has_words else None


class Operations(Case):
    def test_commands_and_their_flags_exist(self):
        told = commands()
        self.assertGreater(len(told), 30)
        for line in sorted(told):
            words = line.partition(" -- ")[0].split()  # the rest is another program's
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

    def test_the_help_of_an_l1_command_has_only_its_own_options(self):
        deploy, verify = (set(FLAG.findall(tandem("l1", name, "--help").stdout)) for name in ("deploy", "verify"))
        self.assertEqual({"--governor", "--council", "--owner"} & deploy, {"--governor", "--council"})
        self.assertEqual({"--governor", "--council", "--owner"} & verify, {"--governor"})

    def test_configurations_of_the_manual_are_read(self):
        """tests/testnet and tests/sim run the scenarios, and tests/services the offers."""
        others = re.compile(r"^\[(network|\[(offer|command|fault))", re.M)
        found = [(page, text) for page, text in blocks("toml") if not others.search(text)]
        self.assertGreater(len(found), 15)
        for page, text in found:
            with self.subTest(page=page, text=text):
                self.write("manual.toml", re.sub(r"[A-Z]+_ID", "1d" * 32, text.replace("…", "0" * 60)))
                self.assertExit(0, "config", "show", "--config", "manual.toml")

    def test_commands_that_messages_name_take_their_flags(self):
        known, tried = set(re.findall(r"^  (\w+)  ", tandem("help").stdout, re.M)), set()
        for file, match in named(hints.COMMAND):
            command, *rest = match[1].split()
            if command in NO_COMMANDS or "|" in match[1]:  # or a usage line
                continue
            with self.subTest(file=file, line=match[0]):
                self.assertIn(command, known)
                words = [command]
                if subcommands(command) and rest and rest[0][0].islower():
                    self.assertIn(rest[0], subcommands(command))
                    words.append(rest[0])
                for flag in set(hints.FLAG.findall(match[1])) - {"--help"}:
                    if "." not in flag and (*words, flag) not in tried:
                        tried.add((*words, flag))
                        self.assertNotRegex(self.assertExit(64, *words, flag, "--x", "--x").stderr.splitlines()[0],
                                            rf"unknown .*{flag}\b")
        self.assertGreater(len(tried), 40)

    def test_flags_that_hints_name_exist(self):
        """Of one of the commands: a hint does not say which one has failed."""
        usages = " ".join(message.text for message in hints.messages() if not hints.advice_of(message))
        for message in hints.hints():
            for flag in hints.FLAG.findall(message.text):
                with self.subTest(file=message.file, flag=flag):
                    self.assertTrue(flag[2:] in defaults() if "." in flag else re.search(rf"{flag}(?![\w-])", usages))

    def test_options_that_messages_name_take_their_values(self):
        found = named(hints.OPTION)
        self.assertGreater(len(found), 150)
        for file, match in found:
            option, value = f"{match[1] or match[2]}.{match[3]}", (match[4] or "").strip('"')
            with self.subTest(file=file, option=match[0]):
                self.assertTrue(option in defaults() or option in GENESIS_FIELDS | GETH_OPTIONS)
                if value and hints.VALUE not in value:
                    self.assertExit(0, "config", "show", f"--{option}={value}")

    def test_pages_that_messages_name_exist(self):
        found = named(hints.PAGE)
        self.assertGreater(len(found), 15)
        for file, match in found:
            with self.subTest(file=file, page=match[0]):
                headings = re.findall(r"^#+ (.*?)(?: \(exit \d+\))?$", (ROOT / match[1]).read_text(), re.M)
                self.assertIn(match[2], [None, *headings])

    def test_make_targets_that_messages_and_pages_name_exist(self):
        rules = (ROOT / "Makefile").read_text() + (ROOT / "tests/bench.mk").read_text()
        targets = re.findall(r"^([a-z0-9-]+):", rules, re.M) + [*Table(ROOT).names()]
        found = named(re.compile(r"(?:`|: )make ((?:[a-z-]+ ?){1,2})(?=[`,\n]|$)"))
        self.assertGreater(len(found), 3)
        found += [(page, match) for page in PAGES for match in re.finditer(
            r"(?:`|^(?:sudo )?)make ([a-z][a-z0-9-]+)(?=`| +#| [A-Z]+=|$)", (ROOT / page).read_text(), re.M)]
        for file, match in found:
            if match[1] != "room":
                self.assertEqual(set(match[1].split()) - set(targets), set(), file)


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
