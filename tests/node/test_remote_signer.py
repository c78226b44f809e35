#!/usr/bin/env python3
"""`tandem signer` and a node without a key, as processes and as their operator sees them. The chain has two validators,
so every block needs the remote key. Usage: test_remote_signer.py TANDEM

With OLD=PATH in the environment, the other validator runs that binary: release 0.1 (tools/old_release.sh)."""
import json
import os
import pathlib
import re
import socket
import subprocess
import sys
import tempfile
import unittest
import urllib.error
import urllib.request

sys.dont_write_bytecode = True
TESTS = pathlib.Path(__file__).resolve().parents[1]
sys.path[:0] = [str(TESTS / "lint"), str(TESTS / "testnet")]

from counted import run_counted  # noqa: E402
from waiting import DEADLINE_S, until  # noqa: E402

BINARY = sys.argv[-1]

import test_home as home_test  # noqa: E402  (it takes BINARY from sys.argv)

SECOND = {"address": "0x2B5AD5c4795c026514f8317c7a215E218DcCD6cF", "stake": 1,
          "key": "0x02c6047f9441ed7d6d3045406e95c07cd85c778e4b8cef3ca7abac09b95c709ee5"}
GENESIS = {**home_test.GENESIS, "blockIntervalMs": 100, "validators": [SECOND, *home_test.GENESIS["validators"]]}
REGISTER = ("l1", "register", "--registry", "0x" + "11" * 20, "--owner", SECOND["address"])


class Home:
    """A home with free ports. `options` are given as flags to every command."""

    def __init__(self, case, name, key=None):
        self.case, self.path, self.process = case, case.folder / name, None
        self.options = {"log.file": "logs/t.log", "storage.min_free_bytes": 0}
        self.id = re.search(r"\b[0-9a-f]{64}\b", self.run(0, "init", "--genesis", case.folder / "g.json", bare=True))[0]
        (self.path / "tandem.toml").write_text("")  # release 0.1 refuses the newer options
        for option in ("p2p.listen", "rpc.http", "rpc.ws", "ops.listen"):
            self.options[option] = case.free_address()
        if key:
            password = home_test.secret(self.path, "password", "open\n")
            raw = home_test.secret(self.path, "raw", f"0x{key:064x}\n")
            self.options["signer.password_file"] = "password"
            self.run(0, "keys", "import", "validator", raw, "--light", "--password-file", password)
            self.run(0, "guard", "new")

    def flags(self):
        return [f"--{name}={value}" for name, value in self.options.items()]

    def run(self, code, *arguments, bare=False):
        done = home_test.tandem(*arguments, *([] if bare else self.flags()), home=self.path)
        self.case.assertEqual(done.returncode, code, (arguments, done.stdout, done.stderr))
        return done.stdout if code == 0 else done.stdout + done.stderr

    def start(self, command="start", binary=BINARY):
        self.process = subprocess.Popen([binary, command, "--home", str(self.path), *self.flags()],
                                        stdin=subprocess.DEVNULL)
        self.case.addCleanup(self.process.wait, DEADLINE_S)
        self.case.addCleanup(self.process.kill)

    def stop(self):
        self.process.terminate()
        self.case.assertEqual(self.process.wait(DEADLINE_S), 0)

    def page(self, path):
        try:
            with urllib.request.urlopen(f"http://{self.options['ops.listen']}{path}", timeout=10) as reply:
                return reply.read().decode()
        except urllib.error.HTTPError as refusal:
            return refusal.read().decode()
        except OSError:
            return ""

    def log(self):
        path = self.path / "logs/t.log"
        return path.read_text() if path.exists() else ""

    def head(self):
        return json.loads(self.page("/status") or '{"latest": 0}')["latest"]

    def grow(self):
        goal = self.head() + 3
        until(f"block {goal} at {self.path.name}", lambda: self.head() >= goal)


class RemoteSigner(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = pathlib.Path(folder.name)
        (self.folder / "g.json").write_text(json.dumps(GENESIS))
        self.signer, self.node = Home(self, "signer", key=1), Home(self, "node")
        self.signer.options.update({"signer.listen": self.free_address(), "signer.nodes": self.node.id})
        self.node.options["signer.remote"] = f"{self.signer.id}@{self.signer.options['signer.listen']}"

    def free_address(self):
        """Bound until the test ends, so that no other test is given the port; servers reuse the address."""
        holder = socket.socket()
        self.addCleanup(holder.close)
        holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        holder.bind(("127.0.0.1", 0))
        return f"127.0.0.1:{holder.getsockname()[1]}"

    def test_the_signer_is_killed_and_the_node_replaced(self):
        signer, node, fresh, other = self.signer, self.node, Home(self, "fresh"), Home(self, "other", key=2)
        signer.options["signer.nodes"] += "," + fresh.id
        fresh.options["signer.remote"] = node.options["signer.remote"].replace("127.0.0.1", "localhost")
        node.options["p2p.seeds"] = fresh.options["p2p.seeds"] = f"{other.id}@{other.options['p2p.listen']}"
        other.start(binary=os.environ.get("OLD", BINARY))
        node.start()
        until("a complaint", lambda: "T1120" in node.log())
        signer.start("signer")
        node.grow()
        self.assertIn("\ntandem_remote_signer_attached 1\n", node.page("/metrics"))

        signer.process.kill()
        until("the metric", lambda: "\ntandem_remote_signer_attached 0\n" in node.page("/metrics"))
        self.assertIn("remote signer 127.0.0.1:", node.page("/healthz"))
        signer.process.wait()
        signer.start("signer")
        node.grow()

        node.process.kill()
        fresh.start()
        until("the old head", lambda: fresh.head() >= other.head() > 0)
        other.grow()

        fresh.stop()
        del fresh.options["p2p.seeds"]
        fresh.options["p2p.listen"] = self.free_address()
        fresh.options["p2p.external_address"] = node.options["p2p.listen"]  # nobody listens: only its book helps
        fresh.start()
        fresh.grow()
        other.grow()
        self.assertIn("\ntandem_equivocations_seen_total 0\n", other.page("/metrics"))
        self.assertNotRegex(other.log(), "T2003|T2005|T2009")
        signer.stop()
        self.assertIsNotNone(json.loads(signer.run(0, "guard", "show", "--json"))["vote"])

    def test_commands_on_a_home_without_the_key(self):
        signer, node = self.signer, self.node
        self.assertIn("`tandem signer` runs there", node.run(69, "validator", "info"))
        signer.start("signer")
        until("the signer", lambda: "signer ready" in signer.log())
        self.assertIn(f"id={signer.id}", signer.log())
        self.assertEqual(node.run(0, *REGISTER), signer.run(0, *REGISTER))
        self.assertIn("registration signed", signer.log())
        self.assertRegex(home_test.tandem("doctor", *node.flags(), home=node.path).stdout, "✓ remote signer")
        self.assertIn("another process", signer.run(83, "signer"))

        stranger = Home(self, "stranger")
        stranger.options["signer.remote"] = node.options["signer.remote"]
        self.assertIn("not in the signer's signer.nodes", stranger.run(69, *REGISTER))
        self.assertRegex(signer.log(), f"T6001.* node={stranger.id}")

        signer.stop()
        self.assertEqual(json.loads(node.run(0, "validator", "info", "--json"))["address"], home_test.ADDRESS)
        self.assertIn("signer's home", node.run(78, "guard", "new"))
        self.assertIn("signer's home", node.run(66, "keys", "export"))

        password = home_test.secret(node.path, "password", "open\n")
        raw = home_test.secret(node.path, "raw", f"0x{3:064x}\n")
        node.run(0, "keys", "import", "account", raw, "--light", "--password-file", password)
        node.options.update({"l1.endpoints": f"http://{self.free_address()}", "l1.keystore": "keys/account.json",
                             "l1.password_file": "password", "prover.mode": "off"})
        node.start("settle")
        until("settle at work", (node.path / "data/l1/status.json").exists)

    def test_options_that_cannot_work_are_named(self):
        self.assertIn("home of a node", self.node.run(78, "signer"))
        self.signer.options["signer.nodes"] = ""
        self.assertIn("signer.nodes is empty", self.signer.run(78, "signer"))
        for address in ("0.0.0.0:1", "[::]:1"):
            self.assertIn("no address that peers can dial",
                          self.node.run(78, "config", "check", f"--p2p.external_address={address}"))
        self.assertIn("follower signs nothing", self.node.run(78, "config", "check", "--node.role=follower"))


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
