#!/usr/bin/env python3
"""One validator alone, as its operator sees it: it makes blocks, rotates its log, says what stops it; `top`, `validator
info` and `debug bundle` tell of it. Usage: test_running.py TANDEM"""
import json
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import tarfile
import unittest

from tests.lib.counted import run_counted
from tests.lib.home import ADDRESS, GENESIS, KEY
from tests.lib.paths import scratch, secret
from tools.lib.ports import flags, free_address, listening
from tools.lib.process import Process, run
from tools.lib.rpc import Client, fetch
from tools.lib.server import response
from tools.lib.waiting import until

BINARY = sys.argv[-1]


class Running(unittest.TestCase):
    def setUp(self):
        self.folder = self.enterContext(scratch())
        self.init(GENESIS, "home")

    def init(self, genesis, name):
        self.home = self.folder / name
        (self.folder / "g.json").write_text(json.dumps(genesis))
        self.run_ok("init", "--genesis", self.folder / "g.json")
        self.password = secret(self.home / "password", "a-password-nobody-may-see\n")
        raw = secret(self.folder / "raw", KEY + "\n")
        self.run_ok("keys", "import", "validator", raw, "--light", "--password-file", self.password)
        self.run_ok("guard", "new")
        self.servers = listening()
        self.flags = ["--signer.password_file=password", "--log.file=logs/t.log", "--storage.min_free_bytes=0",
                      *flags(self.servers)]
        self.ops = f"--ops.listen={self.servers['ops.listen']}"

    def run_ok(self, *arguments):
        return run(BINARY, *arguments, "--home", self.home).stdout

    def start(self, *more):
        return self.enterContext(Process(BINARY, "start", "--home", self.home, *self.flags, *more,
                                         stdout=subprocess.DEVNULL))

    def status(self):
        done = run(BINARY, "status", "--json", self.ops, "--home", self.home, code=None)
        return json.loads(done.stdout) if done.returncode == 0 else {"latest": -1}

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
        self.assertEqual((node.stop(), node.text()), (0, ""), "nothing on standard error")
        # started again it still knows the state after its first block
        self.start()
        until("an answer", lambda: self.status()["latest"] >= 3)
        reply = Client(f"http://{self.servers['rpc.http']}").reply("eth_getBalance", ADDRESS, "0x1")
        self.assertEqual(reply, response({"id": 1}, {"result": "0x0"}))

    def test_a_snapshot_that_cannot_be_written_is_a_warning(self):
        self.init(GENESIS | {"blockIntervalMs": 20, "epochLength": 64}, "quick")
        (self.home / "data/chain.db.snapshot-making/in-the-way").mkdir(parents=True)
        self.start("--storage.snapshot_blocks=64", "--mempool.idle_wait=0s")
        until("an attempt", lambda: " snapshot " in self.log())
        self.assertIn("T1217", self.log())

    def test_the_guest_check_stops_a_node_whose_guest_disagrees(self):
        build, image = pathlib.Path(BINARY).parent, self.folder / "tandem-guest.elf"
        start = shutil.copy(BINARY, self.folder), "start", "--home", self.home, *self.flags, "--node.guest_check=true"
        self.assertIn("cannot read the guest image", run(*start, code=66, timeout=60).text() + self.log())
        shutil.copy(build / "executor/guest/hello-guest.elf", image)
        self.assertNotEqual(run(*start, code=None, timeout=60).returncode, 0)
        self.assertRegex(self.log(), "the guest stopped|differ in the guest")
        shutil.copy(build / image.name, image)
        with Process(*start) as node:
            node.until("two blocks", lambda: self.status()["latest"] >= 2)

    def test_a_day_of_unproven_work_closes_the_mempool(self):
        def paused(day_units):
            none = {"committed": 0, "proven": 0, "finalized": 0, "closed": 0}
            new = self.home / "data/l1/status.new"  # the node must never read half of it
            new.write_text(
                json.dumps({**none, "lastBlock": none, "proving": None, "dayUnits": day_units, "timeMs": 2**50}))
            new.replace(new.with_suffix(".json"))
            return b"\ntandem_mempool_paused 1" in fetch(f"http://{self.servers['ops.listen']}/metrics")

        self.init({**GENESIS, "l1": {"chainId": 31337, "contract": "0x" + "11" * 20}}, "with-l1")
        self.start(f"--l1.endpoints=http://{free_address()}")
        until("two blocks", lambda: self.status()["latest"] >= 2)
        until("backpressure", lambda: paused(1))
        until("its end", lambda: not paused(10**12))
        self.assertIn("L1 is too far behind", self.log())
        parts = {part["component"]: part["reason"] for part in self.status()["affected"]}
        self.assertIn("has said nothing", parts["settlement"], "a report from the future is not a fresh one")

    def test_tools_tell_of_it_and_keep_its_secrets(self):
        self.start("--l1.endpoints=https://me:pass@l1.example/v3/0123456789abcdef0123")
        until("two blocks", lambda: self.status()["latest"] >= 2)
        top = self.run_ok("top", self.ops)
        self.assertIn("VALIDATORS  1 of 1 online, stake 1, needed 1", top)
        self.assertNotIn("\033", top)
        info = json.loads(self.run_ok("validator", "info", "--json", self.ops))
        self.assertEqual((info["address"], info["running"], info["inSet"]), (ADDRESS, True, True))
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
        for hidden in (KEY[2:], "a-password-nobody", stored, transport, "me:pass", "0123456789abcdef0123"):
            for name, content in files.items():
                self.assertNotIn(hidden, content, name)
        again = run(BINARY, "debug", "bundle", "--out", archive, *self.flags, "--home", self.home, code=None)
        self.assertEqual(again.returncode, 73, "an archive that is there stays")

    def test_a_new_guard_on_an_old_chain_is_no_silence(self):
        node = self.start()
        until("two blocks", lambda: self.status()["latest"] >= 2)
        node.stop()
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
