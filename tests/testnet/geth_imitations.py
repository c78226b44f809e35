#!/usr/bin/env python3
"""What imitates geth is compared with a real one: the gateway in front of anvil, and the errors and pool rules of the
tests' mocks. Usage: geth_imitations.py TANDEM"""
import hashlib
import json
import re
import sys
import unittest

from testnet.l1.geth.engine import L1_CHAIN_ID
from testnet.l1.geth.geth import GETH, NO_GETH
from tests.lib import geth_errors
from tests.lib.anvil import ETHEREUM, NO_ANVIL, Anvil
from tests.lib.counted import run_counted, skip_unless
from tests.lib.gateway import start_gateway
from tests.lib.geth_l1 import GethL1
from tests.lib.network import Network
from tests.lib.paths import ANVIL
from tools.lib.abi import ETHER, GWEI
from tools.lib.crypto import rlp
from tools.lib.rpc import exchange, request
from tools.lib.waiting import until
from tools.lib.wallet import DEV_KEYS, Key, unsigned

TANDEM = sys.argv.pop()
STATES = 129  # that geth keeps, and so the profile `mainnet`
NOBODY = "0x" + "d0" * 20
KEYS = map(Key, DEV_KEYS)  # each test takes its own
INFINITY = b"\xc0" + bytes(47)  # the commitment to a blob of zeros, and each of its proofs


def sending(key, nonce=0, value=0, gas=21000, tip=GWEI, cap=10 * GWEI, blob_cap=None):
    fields = unsigned(nonce, NOBODY, value, gas, chain=L1_CHAIN_ID, tip=tip, cap=cap)
    if blob_cap is None:
        return request("eth_sendRawTransaction", key.signed(fields))
    fields += [blob_cap, [b"\x01" + hashlib.sha256(INFINITY).digest()[1:]]]
    wrapped = [fields + key.signature(3, fields), 1, [bytes(1 << 17)], [INFINITY], [INFINITY] * 128]
    return request("eth_sendRawTransaction", "0x03" + rlp(wrapped).hex())


def logs(first, last):
    return request("eth_getLogs", {"fromBlock": hex(first), "toBlock": hex(last)})


def answer(node, body):
    """The HTTP status and the JSON. The chains' state roots differ, so they are replaced."""
    status, text = exchange(node, body)
    return status, json.loads(re.sub(rb"state \w{64}", b"state " + b"12" * 32, text))


class Imitations(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        net = cls.enterClassContext(Network(TANDEM, name=""))
        cls.anvil = net.enter_context(Anvil(*ETHEREUM, "--no-mining", port=net.base + 9))
        cls.geth = net.enter_context(GethL1("--rpc.rangelimit=9", period=0))  # it counts the blocks after the first
        cls.geth.mine(STATES + 1)
        cls.anvil.mine(cls.geth.height())
        cls.gateway = start_gateway(net)
        for fault in ("as-geth", "fee-cap", f"pruned-state {STATES}", "log-range 10"):
            net.testnet("fault", "l1", *fault.split())
        until("the last fault", lambda: "error" in answer(cls.gateway, logs(0, 10))[1])

    def same(self, body, says='"result"'):
        with self.subTest(json.dumps(body)[28:150]):
            real = answer(self.geth, body)
            self.assertEqual(answer(self.gateway, body), real)
            self.assertIn(says, json.dumps(real))

    def refusal(self, body):
        return answer(self.geth, body)[1].get("error", {}).get("message", "")

    def state_requests(self, number):
        return [request(*call, hex(number)) for call in (
            ("eth_getBalance", NOBODY), ("eth_getCode", NOBODY), ("eth_getTransactionCount", NOBODY),
            ("eth_getStorageAt", NOBODY, "0x0"), ("eth_call", {"to": NOBODY}), ("eth_estimateGas", {"to": NOBODY}))]

    def test_gateway_limits_ranges_and_batches(self):
        self.same(logs(1, 10))
        self.same(logs(1, 11), "maximum block range")
        for count, says in ((0, "empty batch"), (1000, "result"), (1001, "batch too large")):
            self.same([request("eth_chainId", number=7 + n) for n in range(count)], says)

    def test_gateway_prunes_state(self):
        newest_pruned = self.geth.height() - STATES
        until("its next tick", lambda: "error" in self.gateway.reply("eth_getCode", NOBODY, hex(newest_pruned)))
        for pruned, kept in zip(self.state_requests(newest_pruned), self.state_requests(newest_pruned + 1)):
            self.same(pruned, "historical state")
            self.same(kept)

    def test_gateway_knows_nothing_beyond_the_head(self):
        future = self.geth.height() + 1
        for body in self.state_requests(future):
            self.same(body, "header not found")
        self.same(logs(future - 2, future), "beyond current head")
        self.same(request("eth_feeHistory", "0x1", hex(future), []), "beyond head")
        self.same(request("eth_getBlockByNumber", hex(future), False), "null")
        self.same(request("eth_getBlockReceipts", hex(future)), "null")

    def test_gateway_runs_calls_without_fees_at_base_fee_0(self):
        call = {"from": next(KEYS).address, "data": "0x48155f5260205ff3"}  # returns whether the base fee is 0
        for fees, is_zero in (({}, 1), ({"gasPrice": "0x0"}, 1), ({"gasPrice": hex(GWEI)}, 0),
                              ({"maxFeePerGas": hex(GWEI)}, 0)):
            self.same(request("eth_call", call | fees, "latest"), f"0x{is_zero:064x}")

    def test_gateway_caps_fees(self):
        key = next(KEYS)
        for wei in (ETHER + GWEI, 1_006 * ETHER // 1000, 99_999 * ETHER // 1000):
            for blob_cap in (None, 1):
                self.same(sending(key, gas=10**6, cap=wei // 10**6, blob_cap=blob_cap), "exceeds the configured cap")
        self.same(sending(key, gas=10**6, cap=ETHER // 10**6))

    def test_gateway_refuses_as_the_pool_does(self):
        key = next(KEYS)
        self.same(sending(key, value=10**6 * ETHER), "insufficient funds")
        self.same(sending(key))
        until("it is pending", lambda: self.geth.nonce(key.address, "pending"))
        self.same(sending(key), "already known")
        self.same(sending(key, value=1), "replacement transaction underpriced")
        for node in (self.geth, self.anvil):
            node.mine()
        until("the pool has seen the block", lambda: "nonce" in self.refusal(sending(key, value=1)))
        self.same(sending(key, value=1), "nonce too low")

    def test_mocks_have_geths_errors(self):
        for mocked, *call in (
                (geth_errors.NO_HEADER, "eth_estimateGas", {"to": NOBODY}, "0xffff"),
                (geth_errors.NO_STATE, "eth_call", {"to": NOBODY}, "0x1"),
                (geth_errors.REVERTED, "eth_estimateGas", {"data": "0x5f5ffd"}),
                (geth_errors.above_allowance(60_000), "eth_estimateGas", {"data": "0x5b5f56", "gas": hex(60_000)}),
                (geth_errors.no_method("anvil_getBlobByHash"), "anvil_getBlobByHash")):
            with self.subTest(call):
                self.assertEqual(answer(self.geth, request(*call))[1]["error"], mocked["error"])

    def test_pools_replace_by_the_rules_of_the_outboxs_model(self):
        """tests/settlement/outbox_world.c: every fee a tenth higher, or with blobs doubled, and the same kind."""
        plain = {"tip": GWEI, "cap": 10 * GWEI}
        for fees, percent, other_kind in ((plain, 110, GWEI), (plain | {"blob_cap": GWEI}, 200, None)):
            key, raised = next(KEYS), {name: wei * percent // 100 for name, wei in fees.items()}
            self.assertEqual(self.refusal(sending(key, **fees)), "")
            for name, wei in raised.items():
                too_low = sending(key, **raised | {name: wei - 1})
                self.assertIn("replacement transaction underpriced", self.refusal(too_low))
            self.assertEqual(self.refusal(sending(key, **raised | {"blob_cap": other_kind})), geth_errors.RESERVED)
            self.assertEqual(self.refusal(sending(key, **raised)), "")


if __name__ == "__main__":
    skip_unless(ANVIL, NO_ANVIL)
    skip_unless(GETH, NO_GETH)
    sys.exit(run_counted(__name__))
