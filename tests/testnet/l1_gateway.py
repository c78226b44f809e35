#!/usr/bin/env python3
"""`tandem testnet gateway` and `tandem testnet fault l1` in front of a real anvil, without nodes.
Usage: l1_gateway.py TANDEM NODE_MODULES"""
import json
import pathlib
import subprocess
import sys
import tempfile
import unittest
import urllib.error
import urllib.request

sys.dont_write_bytecode = True
sys.path[:0] = [str(pathlib.Path(__file__).resolve().parents[1] / part) for part in ("lint", "bench")]

from counted import run_counted  # noqa: E402
from peer import find_program  # noqa: E402
from waiting import free_base, until  # noqa: E402

MODULES, TANDEM = pathlib.Path(sys.argv.pop()), sys.argv.pop()
ANVIL = find_program(MODULES, "anvil")
SENDER = "0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92266"
GWEI = 10**9
LOCAL = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def post(port, method, *params):
    """HTTP status and JSON body; (0, None) when nothing listens."""
    body = json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": params}).encode()
    request = urllib.request.Request(f"http://127.0.0.1:{port}", body, {"Content-Type": "application/json"})
    try:
        with LOCAL.open(request, timeout=30) as answer:
            return answer.status, json.load(answer)
    except urllib.error.HTTPError as error:
        return error.code, json.load(error) if "json" in error.headers["Content-Type"] else None
    except urllib.error.URLError:
        return 0, None


@unittest.skipUnless(ANVIL, "no anvil here (make npm)")
class Gateway(unittest.TestCase):
    @classmethod
    def start(cls, *words):
        child = subprocess.Popen([str(word) for word in words], stdin=subprocess.DEVNULL)
        cls.addClassCleanup(child.wait)
        cls.addClassCleanup(child.kill)
        return child

    @classmethod
    def describe(cls, gateway):
        none = {"pid": 0, "start": 0}
        (cls.dir / "testnet.json").write_text(json.dumps({
            "version": 1, "validators": 1, "followers": 0, "basePort": cls.base, "intervalMs": 1000, "faults": True,
            "supervisor": none, "processes": [none], "l1": "anvil", "services": [none] * 3 + [gateway or none]}))

    @classmethod
    def setUpClass(cls):
        cls.dir, cls.base = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory())), free_base()
        cls.door, cls.l1 = cls.base + 8, cls.base + 9
        cls.start(ANVIL, "--quiet", "--port", cls.l1, "--hardfork", "osaka", "--no-mining", "--slots-in-an-epoch", 4)
        cls.describe(None)
        pid = cls.start(TANDEM, "testnet", "gateway", "--dir", cls.dir).pid
        until("the gateway", lambda: post(cls.door, "eth_chainId")[0] == 200)
        stat = pathlib.Path(f"/proc/{pid}/stat").read_text()
        cls.describe({"pid": pid, "start": int(stat.rsplit(")", 1)[1].split()[19])})

    def fault(self, *words):
        done = subprocess.run([TANDEM, "testnet", "fault", *words, "--dir", self.dir], capture_output=True, text=True,
                              timeout=60, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)

    def tearDown(self):
        self.fault("clear", "--all")

    def ask(self, method, *params):
        """The result, or the error's message."""
        body = post(self.door, method, *params)[1]
        return body["error"]["message"] if "error" in body else body["result"]

    def number(self, tag):
        return int(self.ask("eth_getBlockByNumber", tag, False)["number"], 16)

    def signed(self, nonce, gas, gwei):
        return self.ask("eth_signTransaction", {
            "from": SENDER, "to": SENDER, "nonce": hex(nonce), "gas": hex(gas), "maxFeePerGas": hex(gwei * GWEI),
            "maxPriorityFeePerGas": hex(GWEI)})

    def test_a_log_limit_comes_with_its_http_status_and_ends_when_cleared(self):
        def status():
            return post(self.door, "eth_getLogs", {"fromBlock": "0x0", "toBlock": "0xa"})[0]
        self.fault("l1", "mine", "10")
        self.fault("l1", "log-range", "10")
        until("Alchemy's status", lambda: status() == 400)
        self.fault("l1", "as-quicknode")
        until("QuickNode's status", lambda: status() == 413)
        self.fault("clear", "--all")
        until("no limit", lambda: status() == 200)

    def test_finality_stalls_and_resumes(self):
        self.fault("l1", "mine", "10")
        self.fault("l1", "stall-finality")
        self.fault("l1", "no-base-fee")
        until("both faults", lambda: "baseFeePerGas" not in self.ask("eth_getBlockByNumber", "0x0", False))
        stalled = self.number("finalized")
        self.fault("l1", "mine", "20")
        self.assertEqual((self.number("finalized"), self.number("latest")), (stalled, stalled + 28))
        self.fault("clear", "--all")
        until("finality", lambda: self.number("finalized") == stalled + 20)

    def test_the_pool_refuses_in_a_real_clients_words(self):
        self.fault("l1", "fee-cap")
        self.fault("l1", "as-besu")
        dear, cheap, rival = self.signed(0, 1 << 24, 60), self.signed(0, 21000, 60), self.signed(0, 21001, 60)
        beyond_funds = self.signed(0, 1 << 24, 10**7)  # anvil refuses it too, until the faults hold
        until("both faults", lambda: self.ask("eth_sendRawTransaction", beyond_funds) == "Transaction fee cap exceeded")
        self.assertEqual(self.ask("eth_sendRawTransaction", dear), "Transaction fee cap exceeded")
        self.assertRegex(self.ask("eth_sendRawTransaction", cheap), "^0x")
        self.assertEqual(self.ask("eth_sendRawTransaction", cheap), "Known transaction")
        self.assertEqual(self.ask("eth_sendRawTransaction", rival), "Replacement transaction underpriced")
        self.fault("l1", "mine", "1")
        self.assertEqual(self.ask("eth_sendRawTransaction", rival), "Nonce too low")

    def test_repriced_estimates_are_what_hardhat_charges_under_amsterdam(self):
        def estimate(call):
            return int(self.ask("eth_estimateGas", {"from": SENDER, **call}), 16)
        self.fault("l1", "reprice")
        until("the floor", lambda: estimate({"to": SENDER, "data": "0x" + "00" * 10000}) == 661000)
        for data, gas in (("0x00", 213606), ("0x60015f55", 316591), ("0x6103e85ff3", 1743977)):
            self.assertEqual(estimate({"data": data}), gas, data)
        self.assertEqual(estimate({"to": "0x" + "12" * 20, "value": "0x1"}), 21000)


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
