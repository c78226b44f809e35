#!/usr/bin/env python3
"""A node started in a home of release 0.1 answers what that release answered: blocks, receipts, state, batches and
traces. Its peers and its L1 are away. Usage: test_answers.py FIXTURE TANDEM"""
import json
import pathlib
import socket
import subprocess
import sys
import tempfile
import unittest
import urllib.request

sys.dont_write_bytecode = True
TESTS = pathlib.Path(__file__).resolve().parents[1]
sys.path[:0] = [str(TESTS / "lint"), str(TESTS / "testnet")]

from counted import run_counted  # noqa: E402
from waiting import DEADLINE_S, until  # noqa: E402

FIXTURE, BINARY = pathlib.Path(sys.argv[-2]), sys.argv[-1]
EXPECTED = json.loads((FIXTURE / "expected.json").read_text())
HEAD = hex(EXPECTED["head"])


def free_port():
    with socket.socket() as s:
        s.bind(("127.0.0.1", 0))
        return s.getsockname()[1]


class Answers(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        folder = tempfile.TemporaryDirectory()
        cls.addClassCleanup(folder.cleanup)
        subprocess.run(["tar", "-xJf", FIXTURE / "network.tar.xz", "-C", folder.name], check=True)
        home = pathlib.Path(folder.name) / "testnet/n0"
        nobody = socket.socket()  # bound and not listening: peers and L1 are refused here
        cls.addClassCleanup(nobody.close)
        nobody.bind(("127.0.0.1", 0))
        port = nobody.getsockname()[1]
        genesis = json.loads((home / "genesis.json").read_text())
        for validator in genesis["validators"]:
            validator["port"] = port  # a hint, which configHash leaves out
        (home / "genesis.json").write_text(json.dumps(genesis))
        ports = {option: free_port() for option in ("p2p.listen", "rpc.http", "rpc.ws", "ops.listen")}
        cls.url = f"http://127.0.0.1:{ports['rpc.http']}"
        node = subprocess.Popen([BINARY, "start", "--home", home, "--storage.min_free_bytes=0", "--p2p.peers=",
                                 "--log.level=warn",
                                 f"--l1.endpoints=http://127.0.0.1:{port}", "--rpc.namespaces=eth,tandem,debug",
                                 *(f"--{option}=127.0.0.1:{number}" for option, number in ports.items())],
                                stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL)
        cls.addClassCleanup(node.wait, DEADLINE_S)
        cls.addClassCleanup(node.terminate)
        until("the node", lambda: node.poll() is not None or cls.answers())
        assert node.poll() is None, "the node did not start"

    @classmethod
    def answers(cls):
        try:
            return int(cls.ask("eth_blockNumber"), 16) >= EXPECTED["head"]
        except OSError:
            return False

    @classmethod
    def ask(cls, method, *params):
        call = json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": params}).encode()
        request = urllib.request.Request(cls.url, call, {"Content-Type": "application/json"})
        with urllib.request.urlopen(request, timeout=DEADLINE_S) as reply:
            answer = json.load(reply)
        assert "error" not in answer, (method, answer)
        return answer["result"]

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
