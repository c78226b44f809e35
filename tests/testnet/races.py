#!/usr/bin/env python3
"""Four validators, and one sequencer with a follower, settlement and a data committee, built with ThreadSanitizer: under
load, asked everything that RPC and pages answer, killed, started again and stopped in order. And the order of
arrival with 1, 2 and 16 threads. Any report of any process is a failure. `make tsan` builds and runs it.

Usage: races.py TANDEM [--seconds 60]"""
import argparse
import concurrent.futures
import contextlib
import os
import pathlib
import re
import signal
import sys
import threading
import time
import unittest

from tests.lib.anvil import NO_ANVIL
from tests.lib.committee import ATTESTED, MEMBERS, member_rpc, start_member, stop_members
from tests.lib.counted import run_counted
from tests.lib.network import MEMBER, NODES, Network
from tests.lib.paths import ANVIL
from tools.lib.rpc import page
from tools.lib.waiting import until
from tools.lib.wallet import DEV_KEYS, PAYEE, Key, sign_many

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
THREAD_OPTIONS = ("node.admission_threads", "node.execution_threads", "rpc.threads")
PAGES = ["/", "/status", "/metrics", "/healthz", "/readyz"]

PARSER = argparse.ArgumentParser()
PARSER.add_argument("tandem")
PARSER.add_argument("--seconds", type=int, default=60)
GIVEN = PARSER.parse_args()


class Races(unittest.TestCase):
    def setUp(self):
        # Without instrumentation nothing would ever be reported.
        self.assertIn(b"__tsan_init", pathlib.Path(GIVEN.tandem).read_bytes(), "not built with -Db_sanitize=thread")
        self.net = self.enterContext(Network(GIVEN.tandem))
        self.nodes, self.loading = {}, None
        self.answers = 0
        self.over = threading.Event()
        self.addCleanup(self.over.set)
        os.environ["TSAN_OPTIONS"] = f"log_path={self.net.folder}/report second_deadlock_stack=1 history_size=4 exitcode=66"

    def ask(self, node):
        while not self.over.is_set():
            for call in CALLS:
                with contextlib.suppress(OSError, ValueError):  # killed just now
                    self.net.rpc(node).reply(*call)
                    self.answers += 1
            self.answers += sum(self.net.page(path, node)[0] == 200 for path in PAGES)

    def ask_members(self):
        while not self.over.wait(0.05):
            for member in range(MEMBERS):
                rpc = member_rpc(self.net, member)
                with contextlib.suppress(OSError, ValueError):
                    rpc.reply("tandem_dataStatus")
                    self.answers += page(f"{rpc}/healthz")[0] == 200

    def start(self, node, *options):
        threads = (16, 2, 1)[node % 3]
        self.nodes[node] = self.net.start_node(node, *(f"--{name}={threads}" for name in THREAD_OPTIONS), *options)

    def load(self, nodes):
        load = self.loading = self.net.start("testnet", "load", "--tps", 50, "--seconds", 36000, "--dir", self.net.dir)
        # It ends if n0 is down while it starts.
        load.until("the load is in a block", lambda: self.net.l2.block("latest")["transactions"], DEADLINE_S)
        for node in nodes:
            threading.Thread(target=self.ask, args=(node,), daemon=True).start()

    def stop(self, node, turn):
        self.nodes[node].send_signal(signal.SIGTERM if turn % 2 else signal.SIGKILL)
        self.assertIn(self.nodes[node].wait(timeout=DEADLINE_S), (0, 66, -signal.SIGKILL), f"n{node} ended by itself")

    def finish(self, turns):
        if self.loading:
            self.loading.check_alive()
        top = max(map(self.net.head, self.nodes))
        for node in self.nodes.values():  # in the middle of answers
            node.send_signal(signal.SIGTERM)
        codes = [node.wait(timeout=DEADLINE_S) for node in self.nodes.values()]
        self.over.set()
        self.net.testnet("down")
        seen = self.reports()
        for summary, texts in seen.items():
            print(f"{texts[0]}\n{len(texts)} times: {summary}\n", file=sys.stderr)
        print(f"{top} blocks, {self.answers} answers, {turns} restarts, {len(seen)} reports", file=sys.stderr)
        self.assertEqual(sorted(seen), [])
        self.assertEqual(codes, [0] * len(self.nodes))

    def reports(self):
        """Every report once, by its summary, with how often it came."""
        seen = {}
        for path in sorted(self.net.folder.glob("report*")):
            for text in path.read_text(errors="replace").split("==================\n"):
                summary = re.search(r"^SUMMARY: (.*)", text, re.M)
                if summary:
                    seen.setdefault(summary[1], []).append(text)
        return seen

    def test_four_validators(self):
        self.net.make_homes("-n", NODES, "--block-interval", 500, how=signal.SIGKILL)
        for node in range(NODES):
            self.start(node)
        until("the first blocks", lambda: min(map(self.net.head, range(NODES))) >= 2, DEADLINE_S)
        self.load(range(NODES))
        end, turn = time.monotonic() + GIVEN.seconds, 0
        while time.monotonic() < end or turn < 2:
            node = turn % NODES
            self.stop(node, turn)
            until("three go on", lambda n=node, h=self.net.head((node + 1) % NODES): self.net.head((n + 1) % NODES) > h, DEADLINE_S)
            self.start(node)
            until(f"n{node} goes on", lambda n=node, h=self.net.head((node + 1) % NODES): self.net.head(n) > h, DEADLINE_S)
            turn += 1
        self.finish(turn)

    def test_arrival_order_with_1_2_and_16_threads(self):
        """Whoever leads, a block has a batch's transactions in their order, although later ones offer more. Requests
        side by side have no order that a client could know."""
        net = self.net
        net.make_homes("-n", NODES, "--block-interval", 500, "--ordering", "arrival", how=signal.SIGKILL)
        for node in range(NODES):
            self.start(node)
        until("the first blocks", lambda: min(map(net.head, range(NODES))) >= 2, DEADLINE_S)
        keys = [Key(key) for key in DEV_KEYS[:2 * NODES]]
        for turn in range(2 * NODES):
            rpc = net.rpc(turn % NODES)
            batches = [[[raw] for tip in range(1, 21)
                        for raw in sign_many(rpc, [(key, PAYEE, 1, 100_000) for key in pair], tip=tip)]
                       for pair in zip(keys[::2], keys[1::2])]
            with concurrent.futures.ThreadPoolExecutor(len(batches)) as clients:
                sent = list(clients.map(lambda raws, to=rpc: to.many("eth_sendRawTransaction", raws), batches))
            until("all have executed them", lambda: all(net.rpc(node).nonce(key.address) == key.nonce
                                                        for node in range(NODES) for key in keys), DEADLINE_S)
            for hashes in sent:
                receipts = [rpc.receipt(one) for one in hashes]
                places = [(int(one["blockNumber"], 16), int(one["transactionIndex"], 16)) for one in receipts]
                self.assertEqual(places, sorted(places))
        self.finish(0)

    @unittest.skipUnless(ANVIL, NO_ANVIL)
    def test_one_sequencer_and_a_committee(self):
        net = self.net
        # Instrumented members may need longer than a local network waits before it publishes a batch instead.
        net.begin("--profile", "single", "--follower", 1, "--data", "validium", "--prover", "off",
                  settle=("--da.fallback_after", "1h"), without=())
        self.load(range(2))
        threading.Thread(target=self.ask_members, daemon=True).start()
        for node in range(2):
            net.stop("processes", node)
            self.start(node)
        end, turn = time.monotonic() + GIVEN.seconds, 0
        while time.monotonic() < end or turn < 4:
            node, member = turn // 2 % 2, turn % MEMBERS
            self.stop(node, turn)
            net.stop("services", MEMBER + member, signal.SIGKILL if turn % 2 else signal.SIGTERM)
            self.start(node)
            start_member(net, member)
            top, signed = max(map(net.head, range(2))), len(net.events(ATTESTED))
            while (lowest := min(map(net.head, range(2)))) <= top:  # the follower may have far to go
                until("both go on", lambda h=lowest: min(map(net.head, range(2))) > h, DEADLINE_S)
            until("the committee signs", lambda n=signed: len(net.events(ATTESTED)) > n, DEADLINE_S)
            turn += 1
        stop_members(net, range(MEMBERS))
        self.finish(turn)


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
