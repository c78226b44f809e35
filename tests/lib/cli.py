"""What the tests of founding share: a scratch folder, the binary, and a chain founded with its commands."""
import json
import os
import sys
import unittest

from tests.lib.paths import ROOT, scratch, secret
from tools.lib import ports
from tools.lib.process import Process, run
from tools.lib.rpc import fetch

BINARY = os.path.abspath(sys.argv.pop())
INPUTS = ROOT / "tests/cli/inputs"
# Examples of EIP-55, and the first with its last digit mistyped.
ALICE, BOB = "0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed", "0xfB6916095ca1df60bB79Ce92cE3Ea74c37c5d359"
MISTYPED = ALICE[:-1] + "e"
PUBLISHED = "0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92266"
NEW = ["genesis", "new", "--name", "t", "--chain-id", "77", "--fee-vault", BOB]


class Case(unittest.TestCase):
    def setUp(self):
        self.folder = self.enterContext(scratch())
        self.env = {"HOME": self.folder}

    def assertExit(self, code, *words, says=(), binary=BINARY):
        done = run(binary, *words, code=code, cwd=self.folder, env=self.env, timeout=120)
        for text in [says] if isinstance(says, str) else says:
            self.assertIn(text, done.stdout + done.stderr)
        return done

    def json(self, *words):
        return json.loads(self.assertExit(0, *words, "--json").stdout)

    def read(self, name):
        return json.loads((self.folder / name).read_text())

    def write(self, name, content):
        return secret(self.folder / name, content if isinstance(content, str) else json.dumps(content))

    def register(self, home, *flags):
        return self.json("init", "--home", home, "--validator", "--light", "--genesis", "genesis.json", *flags)

    def found_alone(self, *settings):
        """The home `v` of a chain's only validator, ready to start; returns the address of its status page."""
        servers = ports.listening()
        self.assertExit(0, *NEW, "--profile", "development", "--no-l1", "blockIntervalMs=100", *settings)
        self.register("v", *ports.flags(servers), "--storage.min_free_bytes=0", "--prover.mode=off")
        self.assertExit(0, "genesis", "add-validator", "v/registration.json")
        self.assertExit(0, "init", "--home", "v", "--genesis", "genesis.json")
        return servers["ops.listen"]

    def start(self, home, ops, *flags, blocks=1):
        """Runs the node until the test ends; returns once it has that many blocks."""
        node = self.enterContext(Process(BINARY, "start", "--home", home, *flags, cwd=self.folder, env=self.env))
        self.addCleanup(node.stop)
        node.until("blocks", lambda: json.loads(fetch(f"http://{ops}/status"))["latest"] >= blocks, 90, ignore=OSError)
        return node
