#!/usr/bin/env python3
"""A node started in a home of release 0.1 answers what that release answered: blocks, receipts, state, batches and
traces. Its peers and its L1 are away. Usage: test_answers.py TANDEM"""
import json
import sys
import unittest

from tests.lib.counted import run_counted
from tests.lib.paths import FIXTURES, scratch, unpack_network
from tools.lib import ports
from tools.lib.process import Process
from tools.lib.rpc import Client

EXPECTED = json.loads((FIXTURES / "release-0.1/network/expected.json").read_text())
HEAD = hex(EXPECTED["head"])


class Answers(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        home = unpack_network(cls.enterClassContext(scratch())) / "n0"
        nobody = ports.free_port()  # peers and L1 are refused here
        genesis = json.loads((home / "genesis.json").read_text())
        for validator in genesis["validators"]:
            validator["port"] = nobody  # a hint, which configHash leaves out
        (home / "genesis.json").write_text(json.dumps(genesis))
        listening = ports.listening()
        cls.ask = Client(f"http://{listening['rpc.http']}")
        node = cls.enterClassContext(Process(
            sys.argv[1], "start", "--home", home, "--storage.min_free_bytes=0", "--p2p.peers=",
            f"--l1.endpoints=http://127.0.0.1:{nobody}", "--rpc.namespaces=eth,tandem,debug", *ports.flags(listening)))
        node.until("the node", lambda: cls.ask.head() >= EXPECTED["head"])

    def test_blocks(self):
        for number, want in enumerate(EXPECTED["blocks"]):
            block = self.ask("eth_getBlockByNumber", hex(number), False)
            self.assertEqual({name: block[name] for name in want}, want)
            self.assertEqual(block["tandem"]["protocolVersion"], "0x1")

    def test_receipts_and_traces(self):
        outcomes = set()
        for tx, want in EXPECTED["receipts"].items():
            self.assertEqual(self.ask("eth_getTransactionReceipt", tx), want)
            trace = self.ask("debug_traceTransaction", tx, {"tracer": "callTracer"})
            self.assertEqual((trace["gasUsed"], "error" in trace), (want["gasUsed"], want["status"] == "0x0"))
            outcomes.add(want["tandem"]["outcome"])
        self.assertEqual(outcomes, {"success", "execution reverted", "out of gas"})

    def test_state(self):
        for who, want in EXPECTED["accounts"].items():
            self.assertEqual({"balance": self.ask("eth_getBalance", who, HEAD),
                              "nonce": self.ask("eth_getTransactionCount", who, HEAD)}, want)
        for who, slots in EXPECTED["storage"].items():
            self.assertEqual({slot: self.ask("eth_getStorageAt", who, slot, HEAD) for slot in slots}, slots)
        self.assertEqual(self.ask("tandem_getProtocol")["protocolVersion"], "0x1")

    def test_batches(self):
        for number, want in enumerate(EXPECTED["batches"]):
            got = self.ask("tandem_getBatch", hex(number))
            self.assertEqual({**got, "stage": None}, {**want, "stage": None})


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
