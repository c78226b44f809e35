#!/usr/bin/env python3
"""One sequencer and arrival order, with real processes. Usage: sequencer.py TANDEM BENCH_TRANSFERS"""
import re
import shutil
import signal
import sys
import unittest

from tests.lib.counted import run_counted
from tests.lib.network import Network
from tools.lib.process import run
from tools.lib.waiting import until
from tools.lib.wallet import CHAIN_ID

TRANSFERS = sys.argv.pop()
BINARY = sys.argv.pop()

SENDERS = 8


class Case(unittest.TestCase):
    def setUp(self):
        self.net = net = self.enterContext(Network(BINARY))
        self.folder, self.rpc, self.status = net.dir, net.l2, net.node_status
        self.raws = iter(run(TRANSFERS, CHAIN_ID, SENDERS, 200).stdout.split())

    def send(self):
        return self.rpc("eth_sendRawTransactionSync", next(self.raws), 60000)


class OneSequencer(Case):
    def setUp(self):
        super().setUp()
        self.net.make_homes("--profile", "single", "--follower", 1)

    def start(self, node, *options):
        process = self.net.start_node(node, *options)
        process.until("status", lambda: self.status(node))
        return process

    def test_a_receipt_survives_a_kill_right_after_the_answer(self):
        sequencer = self.start(0)
        self.assertTrue(self.status()["quorum"]["single_key"])
        self.assertTrue(self.rpc("tandem_status")["singleKeyQuorum"])
        self.assertIn("tandem_quorum_single_key 1", self.net.page("/metrics")[1])
        for _ in range(3):
            receipt = self.send()
            sequencer.stop(signal.SIGKILL)
            sequencer = self.start(0)
            self.assertEqual(self.rpc("eth_getTransactionReceipt", receipt["transactionHash"]), receipt)

    def test_an_old_copy_of_the_home_does_not_sign(self):
        shutil.copytree(self.folder / "n0", self.folder / "backup")
        identity = run(BINARY, "init", "--json", "--home", self.folder / "n1").json()["transport"]
        option = f"--sequencer.followers={identity}"
        sequencer = self.start(0, option)
        self.assertIn("has not reported its head", self.status()["cause"])
        self.start(1)
        height = max(int(self.send()["blockNumber"], 16) for _ in range(4))
        until("the follower", lambda: self.status(1)["latest"] >= height)
        sequencer.stop(signal.SIGKILL)
        shutil.rmtree(self.folder / "n0")
        (self.folder / "backup").rename(self.folder / "n0")
        self.start(0, option)
        until("the refusal", lambda: "old copy" in self.status()["cause"])
        self.assertEqual((self.status()["mode"], self.status()["health"]), ("starting", "not_ready"))
        self.assertIn("tandem_equivocations_seen_total 0", self.net.page("/metrics", 1)[1])

    def test_a_standby_continues_with_the_guard_and_the_blocks(self):
        old, new = self.folder / "n0", self.folder / "n1"
        running = [self.start(0), self.start(1)]
        receipt = self.send()
        for process in running:
            process.stop(signal.SIGKILL)
        (self.folder / "guard.json").write_text(run(BINARY, "guard", "export", "--home", old).stdout)
        run(BINARY, "db", "backup", "--home", old, self.folder / "copy.db")
        for name in ("keys/validator.json", "password"):
            shutil.copy(old / name, new / name)
        for file in new.glob("data/chain.db*"):
            shutil.rmtree(file) if file.is_dir() else file.unlink()
        run(BINARY, "db", "restore", "--home", new, self.folder / "copy.db")
        run(BINARY, "guard", "import", "--home", new, "--node.role=validator", self.folder / "guard.json")
        self.start(1, "--node.role=validator", f"--signer.password_file={new / 'password'}")
        later = self.net.rpc(1)("eth_sendRawTransactionSync", next(self.raws), 60000)
        self.assertGreater(int(later["blockNumber"], 16), int(receipt["blockNumber"], 16))


class Export(Case):
    def test_a_nodes_guard_leaves_with_the_number_of_its_last_batch(self):
        self.net.up_with_l1("--profile", "single", "--prover", "off", "--epoch-length", 64)
        until("two batches", lambda: self.net.height() > 140, 300)
        self.net.stop("processes", 0)
        told = run(BINARY, "guard", "export", "--home", self.net.home()).json()
        batches = sorted((self.net.home() / "data/l1/batches").glob("[0-9]" * 20))
        self.assertIn(int(told["slots"]["5"], 16), [int(file.name) for file in batches[-2:]])


class Reordering(Case):
    def test_a_reordering_leader_appears_in_the_metric_while_blocks_continue(self):
        self.net.up("--l1", "off", "-n", 2, "--ordering", "arrival", "--faults")
        self.assertEqual(self.rpc("eth_maxPriorityFeePerGas"), "0x0")
        for _ in range(SENDERS - 1):
            self.rpc("eth_sendRawTransaction", next(self.raws))
        self.send()
        self.net.testnet("fault", "byz", "n1", "reorder")
        liar = next(v["address"] for v in self.status()["validators"] if not v["self"])

        def counted():
            self.rpc("eth_sendRawTransaction", next(self.raws))
            sample = rf'^tandem_order_inversions_total{{leader="{liar}"}} (\d+)$'
            return int(re.search(sample, self.net.page("/metrics")[1], re.M | re.I)[1])

        until("an inversion", counted)
        self.assertEqual(self.send()["status"], "0x1")


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
