#!/usr/bin/env python3
"""One sequencer and arrival order, with real processes. Usage: sequencer.py TANDEM BENCH_TRANSFERS"""
import contextlib
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
import urllib.request

sys.dont_write_bytecode = True
TESTS = pathlib.Path(__file__).resolve().parents[1]
sys.path[:0] = [str(TESTS / "lint"), str(TESTS / "testnet"), str(TESTS / "node")]

TRANSFERS = sys.argv.pop()
BINARY = sys.argv.pop()
sys.argv.append(BINARY)  # for up.py, which takes it on import

from counted import run_counted  # noqa: E402
from up import free_base, until  # noqa: E402

SENDERS = 8


def run(*words):
    clean = {k: v for k, v in os.environ.items() if not k.startswith("TANDEM_")}
    return subprocess.run(list(map(str, words)), stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=120,
                          check=True, env=clean).stdout


class Network(unittest.TestCase):
    def setUp(self):
        self.stack = contextlib.ExitStack()
        self.addCleanup(self.stack.close)
        self.folder = pathlib.Path(self.stack.enter_context(tempfile.TemporaryDirectory()))
        self.base = free_base()
        self.raws = iter(run(TRANSFERS, 271828, SENDERS, 200).split())

    def network(self, command, *options):
        return run(BINARY, "testnet", command, "--dir", self.folder, *options)

    def up(self, *options):
        self.stack.callback(subprocess.run, [BINARY, "testnet", "down", "--dir", self.folder],
                            capture_output=True, check=False)
        self.network("up", "--l1", "off", "--base-port", self.base, "--detach", *options)

    def rpc(self, method, *params, node=0):
        body = json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": params}).encode()
        request = urllib.request.Request(f"http://127.0.0.1:{self.base + 10 * node}", body,
                                         {"Content-Type": "application/json"})
        with urllib.request.urlopen(request, timeout=90) as answer:
            reply = json.load(answer)
        self.assertNotIn("error", reply)
        return reply["result"]

    def send(self):
        return self.rpc("eth_sendRawTransactionSync", next(self.raws), 60000)

    def page(self, path, node=0):
        with contextlib.suppress(OSError):
            with urllib.request.urlopen(f"http://127.0.0.1:{self.base + 1000 + 10 * node}{path}", timeout=10) as answer:
                return answer.read().decode()
        return "{}"

    def status(self, node=0):
        return json.loads(self.page("/status", node))


class OneSequencer(Network):
    def setUp(self):
        super().setUp()
        self.up("--profile", "single", "--follower", 1)
        self.network("down")

    def start(self, node, *options):
        with open(self.folder / f"n{node}/log", "a") as log:
            process = subprocess.Popen([BINARY, "start", "--home", self.folder / f"n{node}", *options],
                                       stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self.stack.callback(self.kill, process)
        until("status", lambda: self.status(node))
        return process

    @staticmethod
    def kill(process):
        process.kill()
        process.wait()

    def test_a_receipt_survives_a_kill_right_after_the_answer(self):
        sequencer = self.start(0)
        self.assertTrue(self.status()["quorum"]["single_key"])
        self.assertTrue(self.rpc("tandem_status")["singleKeyQuorum"])
        self.assertIn("tandem_quorum_single_key 1", self.page("/metrics"))
        for _ in range(3):
            receipt = self.send()
            self.kill(sequencer)
            sequencer = self.start(0)
            self.assertEqual(self.rpc("eth_getTransactionReceipt", receipt["transactionHash"]), receipt)

    def test_an_old_copy_of_the_home_does_not_sign(self):
        shutil.copytree(self.folder / "n0", self.folder / "backup")
        identity = json.loads(run(BINARY, "init", "--json", "--home", self.folder / "n1"))["transport"]
        option = f"--sequencer.followers={identity}"
        sequencer = self.start(0, option)
        self.assertIn("has not reported its head", self.status()["cause"])
        self.start(1)
        height = max(int(self.send()["blockNumber"], 16) for _ in range(4))
        until("the follower", lambda: self.status(1)["latest"] >= height)
        self.kill(sequencer)
        shutil.rmtree(self.folder / "n0")
        (self.folder / "backup").rename(self.folder / "n0")
        self.start(0, option)
        until("the refusal", lambda: "old copy" in self.status()["cause"])
        self.assertEqual((self.status()["mode"], self.status()["health"]), ("starting", "not_ready"))
        self.assertIn("tandem_equivocations_seen_total 0", self.page("/metrics", 1))

    def test_a_standby_continues_with_the_guard_and_the_blocks(self):
        old, new = self.folder / "n0", self.folder / "n1"
        running = [self.start(0), self.start(1)]
        receipt = self.send()
        for process in running:
            self.kill(process)
        (self.folder / "guard.json").write_text(run(BINARY, "guard", "export", "--home", old))
        run(BINARY, "db", "backup", "--home", old, self.folder / "copy.db")
        for name in ("keys/validator.json", "password"):
            shutil.copy(old / name, new / name)
        for file in new.glob("data/chain.db*"):
            shutil.rmtree(file) if file.is_dir() else file.unlink()
        run(BINARY, "db", "restore", "--home", new, self.folder / "copy.db")
        run(BINARY, "guard", "import", "--home", new, "--node.role=validator", self.folder / "guard.json")
        self.start(1, "--node.role=validator", f"--signer.password_file={new / 'password'}")
        later = self.rpc("eth_sendRawTransactionSync", next(self.raws), 60000, node=1)
        self.assertGreater(int(later["blockNumber"], 16), int(receipt["blockNumber"], 16))


class Reordering(Network):
    def test_a_reordering_leader_appears_in_the_metric_while_blocks_continue(self):
        self.up("-n", 2, "--ordering", "arrival", "--faults")
        self.assertEqual(self.rpc("eth_maxPriorityFeePerGas"), "0x0")
        for _ in range(SENDERS - 1):
            self.rpc("eth_sendRawTransaction", next(self.raws))
        self.send()
        self.network("fault", "byz", "n1", "reorder")
        liar = next(v["address"] for v in self.status()["validators"] if not v["self"])

        def counted():
            self.rpc("eth_sendRawTransaction", next(self.raws))
            sample = rf'^tandem_order_inversions_total{{leader="{liar}"}} (\d+)$'
            return int(re.search(sample, self.page("/metrics"), re.M | re.I)[1])

        until("an inversion", counted)
        self.assertEqual(self.send()["status"], "0x1")


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
