"""A reader who types the sections of the manual into one shell, line by line."""
import inspect
import re

from tests.lib.cli import BINARY
from tests.lib.network import UPGRADE_S, Network
from tests.lib.paths import CAST, FORGE, secret
from tests.lib.shell import Operator
from tests.manual.sections import sections
from tools.lib.rpc import page
from tools.lib.waiting import until

BASE = 8645
# The file .shell has what the lines so far have changed in their shell.
RESTORE = "set -a -o pipefail; given=$(export -p); . ./.shell; export -n given"
SAVE = '{ export -p | grep -vxF "$given" || true; declare -f; umask -p; } >.new; mv .new .shell'
HASH = r"0x[0-9a-f]{64}\b"
DAEMON = re.compile(r"tandem (start|signer|settle|relay|dev|da serve|fill(?! write)|attest(?! --quote)"
                    r"|testnet logs .*-f|testnet up(?!.*--detach))\b")
# All that is added to the commands, unless they have that flag: no real proofs, and cheap key files.
QUICKER = {"tandem testnet up": "--prover mock", "tandem genesis new": "--light", "tandem keys new": "--light",
           "tandem keys import": "--light", "tandem init --validator": "--light"}


class Reader(Operator):
    """`net` is the local network of the examples, once one of them has started it."""

    def setUp(self):
        super().setUp()
        self.env["PATH"] += f":{CAST.parent}:{FORGE.parent}"
        self.env["TANDEM_STORAGE_MIN_FREE_BYTES"] = 0
        self.net = self.enterContext(Network(BINARY, self.folder, name=".testnet", base=BASE))
        self.addCleanup(self.net.testnet, "down", code=None)
        self.write(".shell", "")

    def enter(self, line):
        """Returns what it prints, or a daemon's process. Variables and functions stay for the next line."""
        line = re.sub(r" +(#.*|&)$", "", line)
        for start, words in QUICKER.items():
            if line.startswith(start) and words.split()[0] not in line:
                line = line.replace(start, f"{start} {words}")
        print(f"$ {line}", flush=True)
        if DAEMON.match(line):
            return self.spawn(f". ./.shell; exec {line}")
        shell = self.spawn(f"{RESTORE}; {line}\n{SAVE}")
        until(line, lambda: shell.poll() is not None or self.net.hurry(), every=0.3, ignore=OSError)
        self.assertEqual(shell.returncode, 0, shell.text())
        self.said.append(shell.text())
        return self.said[-1]

    def code(self, name):
        """Without the output that a transcript shows."""
        return "".join("".join(re.findall(r"^\$ (.*\n)", text, re.M)) if language == "console" else text
                       for language, text in sections()[name])

    def follow(self, name, values=None, before=None):
        """Types the section, and returns the result of its last line. `values` has a text for each placeholder, or a
        function that gives it when a line needs it. `before` has a function for the lines that contain its key."""
        for line in self.code(name).replace("\\\n", "").splitlines():
            for part, step in (before or {}).items():
                if part in line:
                    step()
            for placeholder, value in (values or {}).items():
                if placeholder in line:
                    line = line.replace(placeholder, str(value() if inspect.isroutine(value) else value))
            result = self.enter(line)
        return result

    def printed(self):
        """The first hash in the newest output that has one."""
        return next(found[0] for text in reversed(self.said) if (found := re.search(HASH, text)))

    def up(self, options="", **files):
        self.enter(f"tandem testnet up --detach {options}")
        self.learn(**files)

    def learn(self, **files):
        """Sets the variables that the pages use, and makes NAME.json the key of the account with that number."""
        status = self.net.testnet("status", "--json").json()
        self.net.keys = [account["privateKey"] for account in status["accounts"]]
        self.env |= {"L1": self.net.l1, "RPC": self.net.l2, "RPC_A": self.net.l2, "CONTRACT": self.net.chain,
                     "RPC_B": f"http://127.0.0.1:{BASE + 100}", "TANDEM_HOME": self.net.home()}
        for name, account in files.items():
            secret(self.folder / f"{name}.json", self.net.keys[account])

    def serves(self, daemon, url):
        daemon.until(url, lambda: page(url)[0] == 200)

    def pending(self):
        """The ids of the timelock's operations, oldest first."""
        return [one["id"] for one in self.json("gov", "list")["operations"]]

    def ready(self):
        """The newest operation, once its delay is over."""
        self.net.l1.pass_time(UPGRADE_S)
        return self.pending()[-1]

    def leave_home(self):
        """For examples that run on another machine than a node's."""
        self.enter("unset TANDEM_HOME")
        del self.env["TANDEM_HOME"]

    def again(self):
        """Ends the daemons and removes the network, for an example that starts its own."""
        for daemon in self.daemons:
            daemon.stop()
        self.net.testnet("down", code=None)
        self.enter("rm -rf .testnet")
        self.net = self.enterContext(Network(BINARY, self.folder, name=".testnet", base=BASE))
