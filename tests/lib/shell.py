"""An operator who types what the manual and the messages say into a shell, and nothing else."""
import functools
import os
import pathlib
import re
import shlex
import shutil

from tests.lib import hints
from tests.lib.cli import BINARY, Case
from tests.lib.network import Network
from tests.lib.paths import ROOT
from tools.lib.process import Process, run
from tools.lib.waiting import until

PATIENCE_S = 180
DAEMON = re.compile(r"tandem (start|settle|signer|prover work)\b")
TYPED: set[str] = set()


def follows(*fragments, remedy=()):
    """Marks a case with parts of the hints that it follows, in which … is what the program fills in, and with the
    names of remedies (hints.remedies). It fails unless the programs printed those hints, and a row's symptom."""
    remedies = [remedy] if isinstance(remedy, str) else list(remedy)

    def mark(case):
        @functools.wraps(case)
        def checked(self):
            case(self)
            said = " ".join((*self.said, *(daemon.text() for daemon in self.daemons))).replace('\\"', '"')
            rows = [name for name in remedies if f"\n| {name} |" in hints.TROUBLESHOOTING.read_text()]
            for text in (*fragments, *(row.removeprefix("the mode stays ").strip("`") for row in rows)):
                self.assertTrue(re.search(pattern_of(text), said), f"no program said: {text}")
        checked.fragments, checked.remedies = fragments, remedies
        return checked
    return mark


def pattern_of(text):
    return ".*".join(map(re.escape, re.split(r"…|\b[NMK]\b", text)))


class Operator(Case):
    """Its user's home is self.folder, and the node's is ~/.tandem unless a command names another."""

    def setUp(self):
        super().setUp()
        self.said, self.daemons, self.home = [], [], self.folder / ".tandem"
        self.env["PATH"] = f"{pathlib.Path(BINARY).parent}:{os.environ['PATH']}"

    def type(self, line, code=0):
        """What it prints; for a daemon that is to run, its process."""
        TYPED.add(line)
        if code == 0 and DAEMON.match(line):
            return self.spawn("exec " + line)
        self.said.append(run("bash", "-ec", line, code=code, cwd=self.folder, env=self.env, timeout=PATIENCE_S).text())
        return self.said[-1]

    def spawn(self, line):
        """A daemon, which the line must `exec`."""
        self.daemons.append(self.enterContext(Process("bash", "-ec", line, cwd=self.folder, env=self.env)))
        self.addCleanup(self.daemons[-1].stop)
        return self.daemons[-1]

    def type_block(self, heading, index=0, page="troubleshooting.md"):
        """Returns the result of its last line."""
        return [self.type(line) for line in hints.blocks(heading, hints.TROUBLESHOOTING.with_name(page))[index]][-1]

    def quote(self, text, start, **values):
        """The command or the flags in that text that begin so, with values for their placeholders."""
        found = re.search(rf"{re.escape(start)}(?!:)[^`\n,;]*?(?=[`\n,;]|\. |\.?$)", text)
        self.assertTrue(found, f"no `{start}` in: {text}")
        return " ".join(shlex.quote(str(values[word])) if word in values else word for word in found[0].split())

    def obey(self, text, start, code=0, **values):
        return self.type(self.quote(text, start, **values), code)

    def set(self, text, option, value=None, home=None):
        """Writes an option that the text names to tandem.toml: with the text's value, unless it has none."""
        found = [match for match in hints.OPTION.finditer(text) if f"{match[1] or match[2]}.{match[3]}" == option]
        self.assertTrue(found, f"no {option} in: {text}")
        value = [match[4] for match in found if match[4]][-1].strip('"') if value is None else value
        self.type(f"tandem init --{option}={shlex.quote(str(value))} --home {home or self.home}")

    def status(self, home=None):
        """Empty while the node is down."""
        done = run(BINARY, "status", "--json", "--home", home or self.home, code=None)
        return done.json() if done.returncode == 0 else {}

    def sees(self, text, command="tandem status --json"):
        """Repeats the command until it prints that; returns all that it printed."""
        def look():
            printed = self.type(command, code=None)
            return re.search(pattern_of(text), printed) and printed
        try:
            return until(f"`{command}` says: {text}", look, PATIENCE_S, 0.5)
        except AssertionError as error:
            raise AssertionError(f"{error}\n{self.said[-1][:2000]}") from None

    def works(self, node, home=None, mode="active"):
        """It is ready, and gets new blocks."""
        def ready():
            status = self.status(home)
            return status.get("mode") == mode and status["health"] != "not_ready" and status
        first = node.until(f"the node is {mode}", ready, PATIENCE_S, 0.3)["latest"]
        node.until("new blocks", lambda: (ready() or {}).get("latest", 0) > first + 2, PATIENCE_S, 0.3)
        self.assertNotIn("code=T1101", node.text(), "somebody signed twice")
        return node

    def other_build(self):
        """other/tandem, whose guest differs in the text of an assertion."""
        (self.folder / "other").mkdir()
        image = (ROOT / BINARY).with_name("tandem-guest.elf").read_bytes()
        (self.folder / "other/tandem-guest.elf").write_bytes(image.replace(b"evm/code.c", b"evm/CODE.c"))
        return shutil.copy(BINARY, self.folder / "other")

    def network(self, kind=Network, **options):
        """A local network whose n0 is ~/.tandem."""
        self.net = self.enterContext(kind(BINARY, self.folder, **options))
        self.home.symlink_to(self.net.home())
        return self.net
