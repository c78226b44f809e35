#!/usr/bin/env python3
"""`tandem testnet gateway` and `tandem testnet fault l1` in front of a real anvil, without nodes.
Usage: l1_gateway.py TANDEM"""
import json
import sys
import unittest

from tests.lib.anvil import NO_ANVIL, Anvil
from tests.lib.counted import run_counted
from tests.lib.gateway import start_gateway
from tests.lib.network import Network
from tests.lib.paths import ANVIL
from tools.lib.abi import GWEI
from tools.lib.rpc import exchange, request
from tools.lib.waiting import until

TANDEM = sys.argv.pop()
SENDER = "0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92266"


@unittest.skipUnless(ANVIL, NO_ANVIL)
class Gateway(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.net = net = cls.enterClassContext(Network(TANDEM, name=""))
        net.enter_context(Anvil("--hardfork", "osaka", "--no-mining", "--slots-in-an-epoch", 4, port=net.base + 9))
        cls.door = start_gateway(net)

    def fault(self, *words):
        self.net.testnet("fault", *words)

    def tearDown(self):
        self.fault("clear", "--all")

    def ask(self, method, *params):
        """The result, or the error's message."""
        body = json.loads(exchange(self.door, request(method, *params))[1])
        return body["error"]["message"] if "error" in body else body["result"]

    def number(self, tag):
        return int(self.door.block(tag)["number"], 16)

    def signed(self, nonce, gas, gwei):
        return self.ask("eth_signTransaction", {
            "from": SENDER, "to": SENDER, "nonce": hex(nonce), "gas": hex(gas), "maxFeePerGas": hex(gwei * GWEI),
            "maxPriorityFeePerGas": hex(GWEI)})

    def test_a_log_limit_comes_with_its_http_status_and_ends_when_cleared(self):
        def status():
            return exchange(self.door, request("eth_getLogs", {"fromBlock": "0x0", "toBlock": "0xa"}))[0]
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

    def test_a_call_without_fees_runs_at_base_fee_0_as_in_geth(self):
        call = {"from": SENDER, "data": "0x48805f555f5260205ff3"}  # stores the base fee, and returns it
        paid = {**call, "maxFeePerGas": hex(2 * GWEI)}
        self.fault("l1", "reprice")
        until("base fee 0", lambda: int(self.ask("eth_call", call), 16) == 0)
        self.assertEqual(int(self.ask("eth_call", paid, "0x0"), 16), GWEI)
        with_fees, without = (int(self.ask("eth_estimateGas", c), 16) for c in (paid, call))
        self.assertGreater(with_fees - without, 97_920)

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
