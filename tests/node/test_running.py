#!/usr/bin/env python3
"""One validator alone, as its operator sees it: it makes blocks, rotates its log, says what stops it; `top`, `validator
info` and `debug bundle` tell of it. Usage: test_running.py TANDEM"""
import json
import pathlib
import re
import signal
import socket
import subprocess
import sys
import tarfile
import tempfile
import unittest
import urllib.request

sys.dont_write_bytecode = True
TESTS = pathlib.Path(__file__).resolve().parents[1]
sys.path[:0] = [str(TESTS / "lint"), str(TESTS / "testnet")]

from counted import run_counted  # noqa: E402
from waiting import DEADLINE_S, until  # noqa: E402

BINARY = sys.argv[-1]

import test_home as home_test  # noqa: E402  (it takes BINARY from sys.argv)


class Running(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = pathlib.Path(folder.name)
        self.init(home_test.GENESIS, "home")

    def init(self, genesis, name):
        self.home = self.folder / name
        (self.folder / "g.json").write_text(json.dumps(genesis))
        self.run_ok("init", "--genesis", self.folder / "g.json")
        self.password = home_test.secret(self.home, "password", "a-password-nobody-may-see\n")
        raw = home_test.secret(self.folder, "raw", home_test.KEY + "\n")
        self.run_ok("keys", "import", "validator", raw, "--light", "--password-file", self.password)
        self.run_ok("guard", "new")
        self.flags = ["--signer.password_file=password", "--log.file=logs/t.log", "--storage.min_free_bytes=0"]
        for option in ("p2p.listen", "rpc.http", "rpc.ws", "ops.listen"):
            with socket.socket() as s:
                s.bind(("127.0.0.1", 0))
                self.flags.append(f"--{option}=127.0.0.1:{s.getsockname()[1]}")

    def run_ok(self, *arguments):
        done = home_test.tandem(*arguments, home=self.home)
        self.assertEqual(done.returncode, 0, (arguments, done.stdout, done.stderr))
        return done.stdout

    def start(self, *more):
        node = subprocess.Popen([BINARY, "start", "--home", str(self.home), *self.flags, *more],
                                stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True)
        self.addCleanup(self.stop, node)
        return node

    def stop(self, node):
        if node.poll() is None:
            node.send_signal(signal.SIGTERM)
        _, told = node.communicate(timeout=DEADLINE_S)
        return told

    def status(self):
        done = home_test.tandem("status", "--json", *self.flags, home=self.home)
        return json.loads(done.stdout) if done.returncode == 0 else {"latest": -1}

    def ask(self, method, *params):
        port = next(flag for flag in self.flags if flag.startswith("--rpc.http")).rsplit(":", 1)[1]
        call = json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": params}).encode()
        with urllib.request.urlopen(f"http://127.0.0.1:{port}", call, timeout=10) as reply:
            return json.load(reply)

    def log(self):
        path = self.home / "logs/t.log"
        return path.read_text() if path.exists() else ""

    def test_alone_it_makes_blocks_and_its_log_moves_on(self):
        node = self.start("--log.rotate_bytes=500")
        until("three blocks", lambda: self.status()["latest"] >= 3)
        until("a log that was rotated", (self.home / "logs/t.log.1").exists)
        log = self.home / "logs/t.log"
        log.rename(self.home / "logs/mine")
        node.send_signal(signal.SIGHUP)
        until("a new log", lambda: "log file opened again" in self.log())
        self.assertEqual(self.stop(node), "", "nothing on standard error")
        self.assertEqual(node.returncode, 0)
        # started again it still knows the state after its first block
        self.start()
        until("an answer", lambda: self.status()["latest"] >= 3)
        self.assertEqual(self.ask("eth_getBalance", home_test.ADDRESS, "0x1"), {"jsonrpc": "2.0", "id": 1, "result": "0x0"})

    def test_a_day_of_unproven_work_closes_the_mempool(self):
        def paused(day_units):
            none = {"committed": 0, "proven": 0, "finalized": 0, "closed": 0}
            (self.home / "data/l1/status.json").write_text(
                json.dumps({**none, "lastBlock": none, "proving": None, "dayUnits": day_units}))
            port = next(flag for flag in self.flags if flag.startswith("--ops.listen")).rsplit(":", 1)[1]
            with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics", timeout=10) as reply:
                return b"\ntandem_mempool_paused 1" in reply.read()

        self.init({**home_test.GENESIS, "l1": {"chainId": 31337, "contract": "0x" + "11" * 20}}, "with-l1")
        silent = self.enterContext(socket.socket())
        silent.bind(("127.0.0.1", 0))
        self.start(f"--l1.endpoints=http://127.0.0.1:{silent.getsockname()[1]}")
        until("two blocks", lambda: self.status()["latest"] >= 2)
        until("backpressure", lambda: paused(1))
        until("its end", lambda: not paused(10**12))
        self.assertIn("L1 is too far behind", self.log())

    def test_tools_tell_of_it_and_keep_its_secrets(self):
        self.start("--l1.endpoints=https://me:pass@l1.example/v3/0123456789abcdef0123")
        until("two blocks", lambda: self.status()["latest"] >= 2)
        top = self.run_ok("top", *self.flags)
        self.assertIn("VALIDATORS  1 of 1 online, stake 1, needed 1", top)
        self.assertNotIn("\033", top)
        info = json.loads(self.run_ok("validator", "info", "--json", *self.flags))
        self.assertEqual((info["address"], info["running"], info["inSet"]), (home_test.ADDRESS, True, True))
        archive = self.folder / "b.tar"
        self.run_ok("debug", "bundle", "--out", archive, *self.flags,
                    "--l1.endpoints=https://me:pass@l1.example/v3/0123456789abcdef0123")
        with tarfile.open(archive) as tar:
            files = {m.name.split("/")[1]: tar.extractfile(m).read().decode() for m in tar.getmembers()}
        self.assertEqual(sorted(files), ["config.toml", "doctor.json", "files.txt", "genesis.json", "healthz.json",
                                         "log.txt", "metrics.txt", "status.json", "version.json"])
        self.assertGreaterEqual(json.loads(files["status.json"])["latest"], 2)
        self.assertIn("INFO consensus block final", files["log.txt"])
        stored = json.loads((self.home / "keys/validator.json").read_text())["crypto"]["ciphertext"]
        transport = (self.home / "keys/transport.key").read_text().strip()
        for secret in (home_test.KEY[2:], "a-password-nobody", stored, transport, "me:pass", "0123456789abcdef0123"):
            for name, content in files.items():
                self.assertNotIn(secret, content, name)
        again = home_test.tandem("debug", "bundle", "--out", archive, *self.flags, home=self.home)
        self.assertEqual(again.returncode, 73, "an archive that is there stays")

    def test_a_new_guard_on_an_old_chain_is_no_silence(self):
        node = self.start()
        until("two blocks", lambda: self.status()["latest"] >= 2)
        self.stop(node)
        self.assertNotIn("T1114", self.log())
        for path in self.home.glob("guard.db*"):
            path.unlink()
        self.run_ok("guard", "new")
        self.start()
        until("what it lacks", lambda: "T1114" in self.log())
        line = until("why there are no blocks", lambda: re.search("WARN consensus no blocks code=T1115 .*", self.log()))
        self.assertIn("why=", line[0])


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
