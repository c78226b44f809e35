#!/usr/bin/env python3
"""Big blocks of a real network travel in shards: bursts of large transactions, and what the nodes' metrics say about the
proposals that carried them. Usage: relay.py TANDEM"""
import contextlib
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest
import urllib.request

sys.dont_write_bytecode = True
TESTS = pathlib.Path(__file__).resolve().parents[1]
sys.path[:0] = [str(TESTS / "lint"), str(TESTS / "testnet"), str(TESTS / "node")]

BINARY = sys.argv.pop()
sys.argv.append(BINARY)  # for up.py, which takes it on import

import transfer  # noqa: E402
import up  # noqa: E402
from counted import run_counted  # noqa: E402
from up import KEY, TO, until  # noqa: E402

NODES = up.NODES = 7  # shards are worth it from 260 kB; with four it would be 700, which no block can publish

DATA_BYTES = 120_000
GAS = 21_000 + 10 * DATA_BYTES  # what EIP-7623 asks for so many zeros
BURST = 5  # 600 kB: as much as a block can publish
FAR_MS = 150
BURSTS_MAX = 40  # one whose transactions came too slowly is spread over blocks


def tandem(*arguments):
    clean = {k: v for k, v in os.environ.items() if not k.startswith("TANDEM_")}
    return subprocess.run([BINARY, *map(str, arguments)], stdin=subprocess.DEVNULL, capture_output=True, text=True,
                          timeout=60, check=True, env=clean).stdout


class Relay(unittest.TestCase):
    def setUp(self):
        stack = contextlib.ExitStack()
        self.addCleanup(stack.close)
        self.folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory())) / "net"
        self.base = up.free_base()
        stack.callback(tandem, "testnet", "down", "--dir", self.folder)
        # Blocks closer together than delta, so that a burst is younger than that when its block is made.
        tandem("testnet", "up", "--l1", "off", "-n", NODES, "--dir", self.folder, "--base-port", self.base, "--block-interval", 200,
               "--faults", "--detach")
        # Transactions travel with a proposal only while they may be on their way to the farthest peer.
        for node in range(NODES - 1):
            tandem("testnet", "fault", "link", f"n{NODES - 1}->n{node}", "--delay", f"{FAR_MS}ms", "--dir", self.folder)
        for node in range(NODES):
            until(f"n{node} knows of a far peer", lambda n=node: self.farthest_ms(n) >= FAR_MS)

    def farthest_ms(self, node):
        with urllib.request.urlopen(f"http://127.0.0.1:{self.base + 1000 + 10 * node}/status", timeout=10) as answer:
            return max((peer["rtt_us"] for peer in json.load(answer)["peers"]), default=0) / 1000

    def rpc(self, node, calls):
        body = [{"jsonrpc": "2.0", "id": i, "method": m, "params": p} for i, (m, *p) in enumerate(calls)]
        request = urllib.request.Request(f"http://127.0.0.1:{self.base + 10 * node}", json.dumps(body).encode(),
                                         {"Content-Type": "application/json"})
        with urllib.request.urlopen(request, timeout=30) as answer:
            told = sorted(json.load(answer), key=lambda one: one["id"])
        self.assertEqual([one for one in told if "error" in one], [])
        return [one["result"] for one in told]

    def metric(self, node, name, result):
        with urllib.request.urlopen(f"http://127.0.0.1:{self.base + 1000 + 10 * node}/metrics", timeout=10) as answer:
            found = re.search(rf'^tandem_relay_{name}_total{{result="{result}"}} (\d+)$', answer.read().decode(), re.M)
        return int(found.group(1))

    def burst(self, chain, nonce):
        raws = []
        for n in range(nonce, nonce + BURST):
            fields = [chain, n, 10**9, 10**11, GAS, TO, 1, bytes(DATA_BYTES), []]
            digest = self.rpc(0, [("web3_sha3", "0x02" + transfer.rlp(fields).hex())])[0]
            signature = transfer.sign(KEY, bytes.fromhex(digest[2:]), 0x5eed + n)
            raws.append("0x" + (b"\x02" + transfer.rlp(fields + list(signature))).hex())
        return raws

    def test_big_blocks_travel_in_shards(self):
        chain = int(self.rpc(0, [("eth_chainId",)])[0], 16)
        for i in range(BURSTS_MAX):
            raws = self.burst(chain, BURST * i)
            hashes = self.rpc(i % NODES, [("eth_sendRawTransaction", raw) for raw in raws])
            for node in range(NODES):
                until(f"burst {i} on n{node}", lambda n=node, h=hashes: None not in self.rpc(
                    n, [("eth_getTransactionReceipt", one) for one in h]))
            cut = [self.metric(node, "proposals", "cut") for node in range(NODES)]
            if sum(cut) >= 2:
                break
        whole = [self.metric(node, "proposals", "whole") for node in range(NODES)]
        print(f"cut {cut}, put together {whole}")
        self.assertGreaterEqual(sum(cut), 2)
        self.assertGreaterEqual(sum(whole), 2 * sum(cut))
        for bad in ("bad_branch", "bad_signature", "conflict", "unsound", "misplaced", "no_memory"):
            self.assertEqual([self.metric(node, "shards", bad) for node in range(NODES)], [0] * NODES, bad)


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
