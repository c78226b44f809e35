"""What the tests of founding share: a scratch folder, the binary, and a chain founded with its commands."""
import json
import os
import pathlib
import socket
import subprocess
import sys
import tempfile
import time
import unittest
import urllib.request

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "lint"))

from counted import run_counted  # noqa: E402, F401

BINARY = os.path.abspath(sys.argv.pop())
INPUTS = pathlib.Path(__file__).resolve().parent / "inputs"
# Examples of EIP-55, and the first with its last digit mistyped.
ALICE, BOB = "0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed", "0xfB6916095ca1df60bB79Ce92cE3Ea74c37c5d359"
MISTYPED, ZERO = ALICE[:-1] + "e", "0x" + "00" * 20
PUBLISHED = "0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92266"
NEW = ["genesis", "new", "--name", "t", "--chain-id", "77", "--fee-vault", BOB]


def free_ports():
    """Flags that put a node's four servers on unused ports of this machine."""
    held = [socket.create_server(("127.0.0.1", 0)) for _ in range(4)]
    flags = [f"--{option}=127.0.0.1:{s.getsockname()[1]}"
             for option, s in zip(("p2p.listen", "rpc.http", "rpc.ws", "ops.listen"), held)]
    for s in held:
        s.close()
    return flags


class Case(unittest.TestCase):
    def setUp(self):
        scratch = tempfile.TemporaryDirectory()
        self.addCleanup(scratch.cleanup)
        self.folder = pathlib.Path(scratch.name)
        self.env = {k: v for k, v in os.environ.items() if not k.startswith("TANDEM_")} | {"HOME": scratch.name}

    def assertExit(self, code, *words, says=(), binary=BINARY):
        done = subprocess.run([binary, *map(str, words)], cwd=self.folder, env=self.env, stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, timeout=120, check=False)
        self.assertEqual(done.returncode, code, (words, done.stdout, done.stderr))
        for text in [says] if isinstance(says, str) else says:
            self.assertIn(text, done.stdout + done.stderr)
        return done

    def json(self, *words):
        return json.loads(self.assertExit(0, *words, "--json").stdout)

    def read(self, name):
        return json.loads((self.folder / name).read_text())

    def write(self, name, content):
        path = self.folder / name
        path.write_text(content if isinstance(content, str) else json.dumps(content))
        path.chmod(0o600)
        return path

    def register(self, home, *flags):
        return self.json("init", "--home", home, "--validator", "--light", "--genesis", "genesis.json", *flags)

    def found_alone(self, *settings):
        """The home `v` of a chain's only validator, ready to start; returns the address of its status page."""
        ports = free_ports()
        self.assertExit(0, *NEW, "--no-l1", "blockIntervalMs=100", *settings)
        self.register("v", *ports, "--storage.min_free_bytes=0", "--prover.mode=off")
        self.assertExit(0, "genesis", "add-validator", "v/registration.json")
        self.assertExit(0, "init", "--home", "v", "--genesis", "genesis.json")
        return ports[3].split("=")[1]

    def start(self, home, ops, *flags, blocks=1):
        """Runs the node until the test ends, its log in node.log; returns once it has that many blocks."""
        with open(self.folder / "node.log", "w") as log:
            node = subprocess.Popen([BINARY, "start", "--home", home, *flags], cwd=self.folder, env=self.env,
                                    stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self.addCleanup(node.wait)
        self.addCleanup(node.terminate)
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        deadline = time.monotonic() + 90
        while node.poll() is None and time.monotonic() < deadline:
            try:
                with direct.open(f"http://{ops}/status", timeout=5) as page:
                    if json.load(page)["latest"] >= blocks:
                        return node
            except OSError:
                pass
            time.sleep(0.1)
        self.fail((self.folder / "node.log").read_text())
