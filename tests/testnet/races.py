#!/usr/bin/env python3
"""A network of four validators built with ThreadSanitizer: under load, asked everything that RPC and pages answer,
killed, started again and stopped in order. Any report of any process is a failure. `make tsan` builds and runs it.

Usage: races.py TANDEM [--seconds 60]"""
import argparse
import contextlib
import os
import pathlib
import re
import signal
import sys
import threading
import time
import unittest

from tests.lib.counted import run_counted
from tests.lib.network import NODES, Network
from tests.lib.waiting import until

DEADLINE_S = 180  # a busy machine, and everything ten times slower
WHO = "0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92266"
CODE = "0x60005460010160005560206000f3"  # reads and writes a slot
CALL = {"from": WHO, "to": "0x" + "c0" * 20, "data": "0x01"}
OVERRIDE = {"0x" + "c0" * 20: {"code": CODE}}
CALLS = [
    ("eth_blockNumber",), ("eth_getBlockByNumber", "latest", True), ("eth_getBlockReceipts", "latest"),
    ("eth_getLogs", {"fromBlock": "0x0", "toBlock": "latest"}), ("eth_call", CALL, "latest", OVERRIDE),
    ("eth_estimateGas", CALL, "latest", OVERRIDE), ("eth_createAccessList", CALL, "latest", OVERRIDE),
    ("eth_getProof", WHO, ["0x0"], "latest"), ("eth_getBalance", WHO, "latest"),
    ("eth_getTransactionCount", WHO, "pending"), ("eth_feeHistory", "0x10", "latest", [10, 90]), ("eth_gasPrice",),
    ("eth_syncing",), ("net_peerCount",), ("tandem_status",), ("tandem_validators",), ("tandem_consensus",),
    ("tandem_getFinality", "latest"), ("tandem_getQuorumCertificate", "latest"), ("tandem_estimateFee", CALL),
]
PAGES = ["/", "/status", "/metrics", "/healthz", "/readyz"]

PARSER = argparse.ArgumentParser()
PARSER.add_argument("tandem")
PARSER.add_argument("--seconds", type=int, default=60)
GIVEN = PARSER.parse_args()


class Races(unittest.TestCase):
    def setUp(self):
        self.net = self.enterContext(Network(GIVEN.tandem))
        self.nodes = {}
        self.answers = 0
        self.over = threading.Event()
        os.environ["TSAN_OPTIONS"] = f"log_path={self.net.folder}/report second_deadlock_stack=1 history_size=4 exitcode=66"

    def ask(self, node):
        while not self.over.is_set():
            for call in CALLS:
                with contextlib.suppress(OSError, ValueError):  # killed just now
                    self.net.rpc(node).reply(*call)
                    self.answers += 1
            self.answers += sum(self.net.page(path, node)[0] == 200 for path in PAGES)

    def start(self, node):
        self.nodes[node] = self.net.start_node(node)

    def reports(self):
        """Every report once, by its summary, with how often it came."""
        seen = {}
        for path in sorted(self.net.folder.glob("report*")):
            for text in path.read_text(errors="replace").split("==================\n"):
                summary = re.search(r"^SUMMARY: (.*)", text, re.M)
                if summary:
                    seen.setdefault(summary[1], []).append(text)
        return seen

    def test_no_process_reports_a_race(self):
        # Without instrumentation nothing would ever be reported.
        self.assertIn(b"__tsan_init", pathlib.Path(GIVEN.tandem).read_bytes(), "not built with -Db_sanitize=thread")
        self.net.make_homes("-n", NODES, "--block-interval", 500, how=signal.SIGKILL)
        for node in range(NODES):
            self.start(node)
        until("the first blocks", lambda: min(map(self.net.head, range(NODES))) >= 2, DEADLINE_S)
        self.net.start("testnet", "load", "--tps", 50, "--seconds", 36000, "--dir", self.net.dir)
        asking = [threading.Thread(target=self.ask, args=(node,), daemon=True) for node in range(NODES)]
        for thread in asking:
            thread.start()
        end, turn = time.monotonic() + GIVEN.seconds, 0
        while time.monotonic() < end or turn < 2:
            node = turn % NODES
            self.nodes[node].send_signal(signal.SIGTERM if turn % 2 else signal.SIGKILL)
            code = self.nodes[node].wait(timeout=DEADLINE_S)
            self.assertIn(code, (0, 66, -signal.SIGKILL), f"n{node} ended by itself")
            until("three go on", lambda n=node, h=self.net.head((node + 1) % NODES): self.net.head((n + 1) % NODES) > h, DEADLINE_S)
            self.start(node)
            until(f"n{node} goes on", lambda n=node, h=self.net.head((node + 1) % NODES): self.net.head(n) > h, DEADLINE_S)
            turn += 1
        top = max(map(self.net.head, range(NODES)))
        for node in self.nodes.values():  # in the middle of answers
            node.send_signal(signal.SIGTERM)
        codes = [node.wait(timeout=DEADLINE_S) for node in self.nodes.values()]
        self.over.set()
        for thread in asking:
            thread.join(timeout=DEADLINE_S)
        seen = self.reports()
        for summary, texts in seen.items():
            print(f"{texts[0]}\n{len(texts)} times: {summary}\n", file=sys.stderr)
        print(f"{top} blocks, {self.answers} answers, {turn} restarts, {len(seen)} reports", file=sys.stderr)
        self.assertEqual(sorted(seen), [])
        self.assertEqual(codes, [0] * NODES)


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
