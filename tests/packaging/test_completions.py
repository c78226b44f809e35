#!/usr/bin/env python3
"""Each shell completes real commands and flags, and the scripts and the reference know every flag of the sources.
Usage: PYTHONPATH=.:packaging test_completions.py TANDEM"""
import pathlib
import re
import shutil
import sys
import tomllib
import unittest

import commands
import completions
import reference
from tests.lib.counted import run_counted
from tests.lib.paths import ROOT, scratch
from tools.lib.process import run

TANDEM = pathlib.Path(sys.argv.pop()).resolve()
# A line up to the cursor, what must be offered, what must not.
CASES = [
    ("tandem ", {"start", "settle", "l1", "testnet"}, {"new", "--home"}),
    ("tandem se", {"settle"}, {"start"}),
    ("tandem keys ", {"new", "list", "import", "export"}, {"start"}),
    ("tandem keys new --", {"--password-file", "--home"}, {"--unsafe-raw"}),
    ("tandem validator ", {"info", "join", "exit"}, {"WEI"}),
    ("tandem validator info ", set(), {"join"}),
    ("tandem pool ", {"create", "deposit", "show"}, {"POOL"}),
    ("tandem prover ", {"work", "fleet"}, {"serve"}),
    ("tandem prover fleet ", {"status", "serve"}, {"work"}),
    ("tandem testnet ", {"up", "run"}, {"gateway", "filler"}),
    ("tandem testnet up --", {"--chains", "--prover.devices"}, {"--behind", "--home"}),
    ("tandem testnet fault ", {"kill", "pause", "partition"}, {"up"}),
    ("tandem testnet fault kill n1 --", {"--at-failpoint"}, {"--faults"}),
    ("tandem start --home h --rpc.h", {"--rpc.http"}, {"--rpc.ws"}),
    ("tandem db check --", {"--database", "--log-level"}, {"--validator"}),
    ("tandem guest run --", {"--elf", "--help"}, {"--home"}),
]
HIDDEN_FLAGS = {"--audited", "--behind"}  # only Tandem itself passes them
BASH = """source "$0"; read -ra COMP_WORDS <<<"$1"; [[ $1 == *" " ]] && COMP_WORDS+=("")
COMP_CWORD=$((${#COMP_WORDS[@]} - 1)); _tandem; printf '%s\\n' "${COMPREPLY[@]}" """
# The completion system's own functions work only inside the line editor.
ZSH = """words=(${=2}); [[ $2 == *" " ]] && words+=(""); CURRENT=$#words
compadd() { shift; print -rl -- ${(M)@:#$words[CURRENT]*} }; compset() { return 1 }; _files() { }; source $1"""
FISH = "source $argv[1]; complete -C $argv[2]"


class Completions(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.dir = cls.enterClassContext(scratch())
        cls.tree = commands.read_tree(TANDEM)
        cls.pages = reference.pages(TANDEM)

    def check(self, shell, script, *call):
        if shutil.which(shell) is None:
            self.skipTest(f"no {shell} here (make deps-all)")
        path = self.dir / f"script.{shell}"
        path.write_text(script)
        for line, wanted, unwanted in CASES:
            with self.subTest(line=line):
                done = run(shell, *call, path, line, cwd=self.dir, env={"HOME": self.dir})
                offered = set(done.stdout.split())
                self.assertEqual((wanted - offered, unwanted & offered, done.stderr), (set(), set(), ""))

    def test_bash(self):
        self.check("bash", completions.bash(self.tree), "-c", BASH)

    def test_zsh(self):
        self.check("zsh", completions.zsh(self.tree), "-fc", ZSH, "zsh")

    def test_fish(self):
        self.check("fish", completions.fish(self.tree), "--no-config", "-c", FISH)

    def test_every_flag_of_the_sources_is_offered(self):
        declared = {flag for folder in ("home", "l1", "services", "cli", "testnet")
                    for source in (ROOT / folder).rglob("*.c")
                    for flag in re.findall(r'\.name = "(--?[a-z][a-z0-9-]*)"', source.read_text())}
        offered = {flag for command in self.tree.commands.values() for flag in command.flags}
        self.assertGreater(len(declared), 50)
        self.assertEqual(declared - offered, HIDDEN_FLAGS, "flags that no --help names")
        told = set(commands.FLAG.findall(self.pages["commands.md"]))
        self.assertEqual(declared - told, HIDDEN_FLAGS, "flags that the reference lacks")

    def test_help_fits_a_terminal_and_begins_with_a_users_commands(self):
        lines = run(TANDEM, "--help").stdout.splitlines()
        self.assertEqual([line for line in lines if len(line) > 80], [])
        self.assertEqual(self.tree.commands["tandem"].words[:5], ["testnet", "dev", "sim", "init", "start"])

    def test_reference_and_manual_page_have_every_command(self):
        manual = reference.manual(TANDEM, self.tree)
        names = [f"tandem {name}" for name in self.tree.commands["tandem"].words]
        self.assertEqual(re.findall(r"^### (.*)", self.pages["commands.md"], re.M), names)
        self.assertEqual(re.findall(r"^\.TP 2\n\.B (.*)", manual, re.M), names)
        for text in "usage: tandem bridge deliver HASH", "usage: tandem keys import NAME", "tandem prover retry JOB":
            self.assertEqual((self.pages["commands.md"].count(text), manual.count(text)), (1, 1), text)

    def test_reference_has_every_option_with_its_default_in_order(self):
        told = tomllib.loads(run(TANDEM, "config", "defaults").stdout)
        rows = re.findall(r"^\| `([\w.]+)` \| `([^`]*)` \| .+ \| (.+) \|$", self.pages["options.md"], re.M)
        self.assertEqual([(name, tomllib.loads(f"x = {value}")["x"]) for name, value, _ in rows],
                         [(f"{section}.{key}", value) for section in told for key, value in told[section].items()])
        self.assertIn(("l1.quorum", "0", "a whole number from 0 to 16"), rows)


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
