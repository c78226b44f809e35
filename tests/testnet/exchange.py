#!/usr/bin/env python3
"""A chain gets every kind of request and transaction, and an exchange recomputes all balances from its blocks,
receipts and traces. No proofs are made.
Usage: exchange.py TANDEM"""
import sys
import unittest

from tests.lib import programs
from tests.lib.anvil import NO_FOUNDRY
from tests.lib.balances import BRIDGE, check_balances
from tests.lib.bridge import await_request, deposit, submit, withdraw
from tests.lib.committee import set_byte_price, volition
from tests.lib.counted import run_counted, skip_unless
from tests.lib.network import Network
from tests.lib.paths import CAST, FORGE
from tools.lib.abi import ETHER, GWEI, ZERO, address_of, calldata, word
from tools.lib.rpc import Client
from tools.lib.wallet import FRIEND, PAYEE, Key, unsigned

TANDEM = sys.argv.pop()
DEPOSIT, FORCED, SPEND = 0, 1, 2  # kinds of requests
MSTORE, CREATE, CALL, CALLCODE, RETURN, DELEGATECALL, CREATE2 = 0x52, 0xf0, 0xf1, 0xf2, 0xf3, 0xf4, 0xf5
REVERT, INVALID, SELFDESTRUCT = 0xfd, 0xfe, 0xff
OWN_ADDRESS = b"\x30"
GAS = 1_000_000
PROGRAM = """#include "tandem.h"
void tandem_main(bool constructor)
{
    const u256 none = u256_of(0);
    if (constructor)
        return;
    EVM(CALL, u256_of(50000), abi_word(0, 160), u256_of(3), none, none, none, none);
    EVM(CREATE, u256_of(5), none, none);
    EVM(SELFDESTRUCT, abi_word(0, 160));
}
"""


def op(opcode, *operands) -> bytes:
    """EVM code. An operand is a word, or the code that computes it."""
    pushes = (one if isinstance(one, bytes) else b"\x7f" + word(one) for one in reversed(operands))
    return b"".join(pushes) + bytes([opcode])


def store(data) -> bytes:
    return b"".join(op(MSTORE, at, data[at:at + 32].ljust(32, b"\0").hex()) for at in range(0, len(data), 32))


def call(to, wei, data=b"", opcode=CALL) -> bytes:
    return store(data) + op(opcode, GAS // 3, to, wei, 0, len(data), 0, 0)


def create(wei, init) -> bytes:
    return store(init) + op(CREATE, wei, 0, len(init))


def deploying(code) -> bytes:
    return store(code) + op(RETURN, 0, len(code))


def unhex(text) -> bytes:
    return bytes.fromhex(text[2:])


PAYS_AND_REVERTS = call(PAYEE, 1) + op(REVERT, 0, 0)
WITHDRAW = unhex(calldata("withdraw(address)", FRIEND))


class Exchange(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.net = net = cls.enterClassContext(Network(TANDEM))
        net.up_with_l1("--block-interval", 400, "--prover", "off", "--data", "volition")
        net.await_contracts()
        net.await_l1("protocol version 3 opens off-chain storage", lambda: volition(net).get("open"))
        cls.user, cls.other = net.accounts[1:3]

    def tearDown(self):
        check_balances(self.net.l2, self.net.home() / "genesis.json")

    def signed(self, to, wei, data=b"", ahead=0) -> str:
        nonce = self.net.l2.nonce(self.user.address) + ahead
        return Key(self.user.key).signed(unsigned(nonce, to, wei, GAS, data, tip=7, cap=1000 * GWEI))

    def send(self, to, wei, data=b"", status="0x1", path=""):
        rpc = Client(f"{self.net.l2}{path}")
        receipt = rpc.receipt(rpc("eth_sendRawTransaction", self.signed(to, wei, data)))
        self.assertEqual(receipt["status"], status)
        return receipt

    def deploy(self, code) -> str:
        return self.send(None, 0, deploying(code))["contractAddress"]

    def outcomes(self, *requests) -> list[str]:
        return [await_request(self.net, index)["status"] for index in requests]

    def test_each_type_of_transaction(self):
        l2, delegating = self.net.l2, Key(0xde1e)
        access = f'[{{"address": "{PAYEE}", "storageKeys": []}}]'
        receipts = [self.user.send(l2, PAYEE, "--value", 9, *options)
                    for options in (["--legacy"], ["--legacy", "--access-list", access], [])]
        authorization = delegating.authorization(self.deploy(call(FRIEND, 2)), 0)
        fields = [*unsigned(l2.nonce(self.user.address), delegating.address, 9, GAS), [authorization]]
        receipts.append(l2.receipt(l2("eth_sendRawTransaction", Key(self.user.key).signed(fields, kind=4))))
        self.assertEqual([receipt["type"] for receipt in receipts], ["0x0", "0x1", "0x2", "0x4"])
        self.assertEqual(l2.balance(delegating.address), 7)

    def test_internal_transfers_and_failures(self):
        pays, reverts, halts = map(self.deploy, (call(PAYEE, 1), PAYS_AND_REVERTS, call(PAYEE, 1) + op(INVALID)))
        before = self.net.l2.balance(PAYEE)
        self.send(None, 100, call(pays, 2) + call(pays, 3, opcode=CALLCODE) + op(DELEGATECALL, GAS, pays, 0, 0, 0, 0))
        self.send(None, 100, call(reverts, 5) + call(halts, 7) + call(PAYEE, 101) + call(4, 11) + call(OWN_ADDRESS, 1))
        self.send(None, 100, create(2, b"") + create(3, PAYS_AND_REVERTS) + create(101, b"") + op(CREATE2, 5, 0, 0, 0))
        for to, data in ((reverts, b""), (halts, b""), (None, PAYS_AND_REVERTS), (None, deploying(b"\xef"))):
            self.send(to, 100, data, status="0x0")
        self.assertEqual(self.net.l2.balance(PAYEE), before + 3)

    def test_self_destructs(self):
        for heir in (PAYEE, OWN_ADDRESS, BRIDGE):
            self.send(self.deploy(op(SELFDESTRUCT, heir)), 10)
            self.send(None, 100, call(create(20, op(SELFDESTRUCT, heir)), 3))  # what it gets afterwards is burned
        self.assertEqual(self.net.l2.balance(BRIDGE), 30)

    def test_withdrawals(self):
        receipts = [self.send(BRIDGE, 5, WITHDRAW), self.send(address_of(0x42 << 152 | 0x16), 6),
                    self.send(None, 100, call(BRIDGE, 7, WITHDRAW) + call(BRIDGE, 8))]
        self.send(None, 100, call(BRIDGE, 9, WITHDRAW) + op(REVERT, 0, 0), status="0x0")
        self.assertEqual([self.net.l2("tandem_getWithdrawal", one["transactionHash"])["amount"] for one in receipts],
                         ["0x5", "0x6", "0x7"])

    def test_a_native_program(self):
        code, heir = programs.build(self.net.tandem, self.net.folder / "program", {"main.c": PROGRAM}), "0x" + "e1" * 20
        self.send(self.user.create(self.net.l2, code, value=10), 100, word(heir))
        self.assertEqual(self.net.l2.balance(heir), 105)

    def test_deposits_use_a_nonce_even_if_they_fail(self):
        user, reverts = self.other, self.deploy(PAYS_AND_REVERTS)
        nonce = self.net.l2.nonce(user.address)
        good = [submit(user, DEPOSIT, PAYEE, 10), submit(user, DEPOSIT, BRIDGE, 11, data=WITHDRAW),
                submit(user, SPEND, PAYEE, 12, data=word(50) + b"\0"),
                submit(user, SPEND, ZERO, 13, data=word(5) + b"\1" + call(PAYEE, 1))]
        bad = [submit(user, DEPOSIT, reverts, 20), submit(user, DEPOSIT, PAYEE, 21, gas=21000, data=b"no gas for this"),
               submit(user, SPEND, PAYEE, 22, data=word(2**200) + b"\0"), submit(user, SPEND, PAYEE, 23, data=b"short"),
               submit(user, SPEND, ZERO, 24, data=word(5) + b"\1" + PAYS_AND_REVERTS)]
        self.assertEqual(self.outcomes(*good, *bad), ["executed"] * len(good) + ["failed"] * len(bad))
        self.assertEqual(self.net.l2.nonce(user.address), nonce + len(good + bad))

    def test_deposits_of_a_contract(self):
        net, requests = self.net, []
        for data in (b"", b"fails, since the payee has no code"):
            code = call(net.chain, ETHER, unhex(calldata("request(uint8,address,uint64,bytes)", 0, PAYEE, 50000, data)))
            sent = self.other.send(net.l1, "--gas-limit", GAS, "--value", ETHER, "--create", code.hex())
            requests.append(int(sent["logs"][0]["topics"][1], 16))
        self.assertEqual([await_request(net, index)["refundable"] for index in requests], [False, True])

    def test_forced_transactions_that_bring_ether(self):
        payment = self.signed(PAYEE, 5)
        raws = payment, self.signed(None, 6, ahead=1), self.signed(None, 7, PAYS_AND_REVERTS, 2), payment, "0xbad0"
        self.assertEqual(self.outcomes(*(submit(self.other, FORCED, wei=30, gas=0, data=unhex(raw)) for raw in raws)),
                         ["executed", "executed", "failed", "skipped", "skipped"])

    def test_tokens(self):
        net, user = self.net, self.user
        deposit(user, "9wei", "--token", net.token)
        self.send(net.l2_token, 0, unhex(calldata("transfer(address,uint256)", PAYEE, 2)))
        self.send(net.l2_token, 0, unhex(calldata("transfer(address,uint256)", PAYEE, 8)), status="0x0")
        withdraw(user, "3wei", "--token", net.token)
        self.assertEqual(net.l2.balance(user.address, token=net.l2_token), 4)

    def test_twins_with_a_rebate(self):
        net, user = self.net, self.user
        user.run("volition", "in", "1ether")
        set_byte_price(net, 256 * 80 * GWEI)
        net.await_l1("the fee floor rises", lambda: int(net.l2.block()["baseFeePerGas"], 16) > GWEI)
        twin = net.l2("tandem_getTwin", ZERO)["address"]
        paid = self.send(twin, 0, unhex(calldata("transfer(address,uint256)", PAYEE, 2)))
        self.assertLess(int(paid["effectiveGasPrice"], 16), int(net.l2.block(paid["blockNumber"])["baseFeePerGas"], 16))
        user.run("volition", "out", "0.25ether")
        self.send(address_of(0x8004), 9, word(0) + call(PAYEE, 1))

    def test_with_an_envelope(self):
        self.net.await_l1("encryption is on", lambda: self.net.node_status().get("envelopes", {}).get("offered"))
        before = self.net.l2.block(int(self.send(PAYEE, 5, path="/encrypted")["blockNumber"], 16) - 1, True)
        self.assertIn(address_of(0x8005), [tx["to"] for tx in before["transactions"]])


if __name__ == "__main__":
    skip_unless(CAST and FORGE, NO_FOUNDRY)
    sys.exit(run_counted(__name__))
