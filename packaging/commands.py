"""The commands, subcommands and flags of a built tandem, read from its own help."""
import dataclasses
import os
import pathlib
import re
import subprocess
import tempfile
import tomllib

FLAG = re.compile(r"(?<![\w-])(?:--[a-z][a-z0-9-]*[a-z0-9](?![\w-]|\.\w)|-[a-z](?![\w-]))")
WORD = re.compile(r"[a-z][a-z0-9-]*")
# The help of every command that uses the common parser ends with this paragraph.
COMMON = "\nCommon options: "
REFUSED = re.compile(r'unknown option "([^"]+)"')
DEPTH_MAX = 3


@dataclasses.dataclass(frozen=True)
class Command:
    words: list[str]  # that may follow directly
    flags: list[str]
    takes_options: bool  # every --section.key, too


@dataclasses.dataclass(frozen=True)
class Tree:
    commands: dict[str, Command]  # by path: "tandem", "tandem keys", "tandem keys new"
    options: list[str]  # "--section.key"


def subcommands(path: str, text: str) -> list[str]:
    """From lines like `tandem PATH a|b [--flag] | c`, and from the table below `tandem PATH COMMAND`."""
    found: list[str] = []
    for rest in re.findall(rf"^(?:usage:)? +{path} (.*)", text, re.M):
        while re.search(r"\[[^][]*\]", rest):
            rest = re.sub(r"\[[^][]*\]", "", rest)
        choices = [choice.split() for choice in rest.split("|")]
        if not choices[0] or not WORD.fullmatch(choices[0][0]):
            found += choices[0][:1]  # the other choices are PATH's siblings, or arguments
        elif len(choices[0]) > 1 and WORD.fullmatch(choices[0][1]):
            found.append(choices[0][0])  # the choices are one level down
        else:
            found += [choice[0] for choice in choices if choice]
    if "COMMAND" in found or "KIND" in found:
        table = text.partition(f"\nusage: {path} [OPTION]")[0]  # the rest is about PATH without a command
        for row in re.findall(r"^  (?!tandem )([a-z][\w|-]*) ", table, re.M):
            found += row.split("|")
    return [word for word in dict.fromkeys(found) if WORD.fullmatch(word)]


class Reader:
    """Asks the program. Every call has --help, an empty home and no input, so none does anything."""

    def __init__(self, program: pathlib.Path, scratch: str) -> None:
        self.program, self.scratch = program, scratch
        self.commands: dict[str, Command] = {}

    def ask(self, *words: str) -> subprocess.CompletedProcess[str]:
        environment = {name: value for name, value in os.environ.items() if not name.startswith("TANDEM_")}
        return subprocess.run([self.program, *words], cwd=self.scratch, env={**environment, "HOME": self.scratch},
                              stdin=subprocess.DEVNULL, capture_output=True, encoding="utf-8", timeout=60, check=False)

    def accepted(self, words: list[str], flags: list[str]) -> list[str]:
        """Without the flags that the help only mentions. One that wants a value takes the --help behind it."""
        while True:
            answer = self.ask(*words, *(word for flag in flags for word in (flag, "--help")), "--help")
            refused = REFUSED.search(answer.stderr)
            if refused is None or refused[1] not in flags:
                return flags
            flags = [flag for flag in flags if flag != refused[1]]

    def read(self, words: list[str], parent_help: str = "") -> bool:
        """Enter a command and those below it. False: the parent's help has this word, but it is no command."""
        path = " ".join(["tandem", *words])
        answer = self.ask(*words, "--help")
        if answer.returncode != 0 and parent_help:
            return False
        # A command without --help answers with its usage.
        text = answer.stdout if answer.returncode == 0 else answer.stderr
        flags = {*FLAG.findall(text), "--help"} if answer.returncode == 0 else {*FLAG.findall(text)} - {"--help"}
        common = COMMON in text
        below = subcommands(path, text) if len(words) < DEPTH_MAX else []
        if common:
            accepted = self.accepted(words, sorted({*flags, *FLAG.findall(parent_help)}))
            takes_options = "--section.key" in text
            self.commands.update({f"{path} {word}": Command([], accepted, takes_options) for word in below})
            self.commands[path] = Command(below, accepted, takes_options)
        else:
            below = [word for word in below if self.read([*words, word], answer.stdout)]
            runs_alone = not below or f"usage: {path} [OPTION]" in text
            self.commands[path] = Command(below, sorted(flags if runs_alone else flags & {"--help"}), False)
        return True


def read_tree(program: pathlib.Path) -> Tree:
    with tempfile.TemporaryDirectory() as scratch:
        reader = Reader(program.resolve(), scratch)
        names = re.findall(r"^  ([a-z][\w-]*) ", reader.ask("help").stdout, re.M)
        if not names:
            raise ValueError(f"{program} lists no commands")
        reader.commands["tandem"] = Command(names, ["--help", "--version"], False)
        reader.commands["tandem help"] = Command([], [], False)
        for name in names:
            if name != "help":
                reader.read([name])
        defaults = tomllib.loads(reader.ask("config", "defaults").stdout)
    return Tree(reader.commands, [f"--{section}.{key}" for section, table in defaults.items() for key in table])
