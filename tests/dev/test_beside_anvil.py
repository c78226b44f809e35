#!/usr/bin/env python3
"""The same calls on `tandem dev` and on anvil give the same results. Usage: test_beside_anvil.py TANDEM"""
import json
import sys
import unittest

from tests.lib.anvil import NO_ANVIL, Anvil
from tools.lib.abi import ETHER, GWEI, calldata, words
from tests.lib.bytecode import (ALICE, BOB, LOCKED, NOTE, PLACE, REVERTS, STRANGER, SURROUNDINGS, TOKEN, data, deploy,
                                send)
from tests.lib.counted import run_counted, skip_unless
from tests.lib.dev import Dev
from tests.lib.paths import ANVIL
from tools.lib.wallet import FIRST_KEY, Key

TANDEM = sys.argv.pop()
LATER = 4_000_000_000
FEES = {"gas": hex(200_000), "maxFeePerGas": hex(5 * GWEI), "maxPriorityFeePerGas": hex(GWEI)}
TYPED = {
    "types": {
        "EIP712Domain": [{"name": "name", "type": "string"}, {"name": "chainId", "type": "uint256"},
                         {"name": "verifyingContract", "type": "address"}],
        "Order": [{"name": "to", "type": "Party[]"}, {"name": "grid", "type": "int16[2][]"},
                  {"name": "ok", "type": "bool"}, {"name": "tag", "type": "bytes4"},
                  {"name": "memo", "type": "bytes"}, {"name": "sum", "type": "uint256"}],
        "Party": [{"name": "name", "type": "string"}, {"name": "asset", "type": "Asset"}],
        "Asset": [{"name": "token", "type": "address"}],
        "Unused": [{"name": "x", "type": "uint8"}]},
    "primaryType": "Order",
    "domain": {"name": "Märkte", "chainId": 31337, "verifyingContract": PLACE},
    "message": {"to": [{"name": "a", "asset": {"token": BOB}}, {"name": "", "asset": {"token": ALICE}}],
                "grid": [[-32768, 32767], ["-1", "0x10"]], "ok": True, "tag": "0x01020304", "memo": "0xff00",
                "sum": str(2**256 - 1)}}


def only(thing, names):
    return {name: thing[name] for name in names.split()}


def outcome(receipt):
    return (only(receipt, "status gasUsed from to contractAddress type blockNumber transactionIndex effectiveGasPrice"),
            [only(log, "address topics data logIndex") for log in receipt["logs"]])


# Each takes a node with a new chain, and yields what is compared.

def signatures(node):
    yield node("eth_accounts")
    yield node("eth_sign", BOB, "0x00ff")
    yield node("personal_sign", "0x68656c6c6f", BOB)
    yield node("eth_signTypedData_v4", BOB, TYPED)
    yield node("eth_signTypedData_v4", BOB, json.dumps(TYPED))
    base = {"from": ALICE, "to": BOB, "value": "0x5", "nonce": "0x7", "gas": "0x10000", "data": "0x1234"}
    access = [{"address": PLACE, "storageKeys": [data(1)]}]
    for more in {"gasPrice": "0x9"}, {"gasPrice": "0x9", "accessList": access}, FEES | {"accessList": access}:
        yield node("eth_signTransaction", base | more)


def transactions(node):
    yield outcome(send(node, BOB, value="0x1", **FEES))
    note = deploy(node, NOTE)
    yield note, node("eth_getCode", note, "latest")
    node.set_balance(ALICE, ETHER)
    node("anvil_setNextBlockBaseFeePerGas", hex(GWEI))
    receipt = send(node, note, data=data(5), **FEES)
    yield outcome(receipt), receipt["transactionHash"], node.balance(ALICE), node.storage(note, 0)
    yield node("eth_getStorageAt", note, "0x0", "0x2"), node("eth_call", {"to": note}, "latest")
    trace = node("debug_traceTransaction", receipt["transactionHash"], {"tracer": "callTracer"})
    yield only(trace, "from to input output gasUsed type")
    node.set_code(PLACE, REVERTS)
    for method in "eth_call", "eth_estimateGas":
        yield only(node.reply(method, {"to": PLACE, "data": "0xdeadbeef"})["error"], "code data")
    yield send(node, PLACE, **FEES)["status"]
    raw = node("eth_signTransaction", {"from": BOB, "to": ALICE, **FEES})
    yield node("eth_sendRawTransactionSync", raw)["status"]
    yield "nonce too low" in node.refusal("eth_sendRawTransaction", raw)
    yield "block base fee" in node.refusal("eth_sendTransaction", {"from": ALICE, "to": BOB, "gasPrice": "0x1"})
    chain, address, nonce, *signature = Key(FIRST_KEY).authorization(note, node.nonce(ALICE))
    grant = dict(zip(("chainId", "nonce", "yParity", "r", "s"), map(hex, (chain, nonce, *signature))), address=note)
    yield send(node, ALICE, BOB, data=data(9), authorizationList=[grant], **FEES)["type"], node.storage(ALICE, 0)


def state(node):
    for prefix, number in ("anvil", 1), ("hardhat", 2):
        node(f"{prefix}_setBalance", STRANGER, hex(number))
        node(f"{prefix}_setNonce", STRANGER, hex(10 * number))
        node(f"{prefix}_setCode", PLACE, NOTE + "00" * number)
        yield node(f"{prefix}_setStorageAt", PLACE, "0x0", data(number))
        yield node.balance(STRANGER), node.nonce(STRANGER), node("eth_call", {"to": PLACE}, "latest"), node.height()
    node("anvil_addBalance", STRANGER, "0x5")
    node.set_code(PLACE, TOKEN)
    node("anvil_dealERC20", BOB, PLACE, "0x77")
    node("anvil_setERC20Allowance", BOB, STRANGER, PLACE, "0x99")
    yield node.balance(STRANGER), node.balance(BOB, token=PLACE)
    yield node.read(PLACE, "allowance(address,address)", BOB, STRANGER)
    dump = node("anvil_dumpState")
    node("anvil_reset")
    yield node.balance(STRANGER), node("anvil_loadState", dump), node.balance(STRANGER), node.balance(BOB, token=PLACE)


def impersonation(node):
    note = deploy(node, NOTE)
    node.set_code(PLACE, REVERTS)
    for sender in STRANGER, PLACE:
        node.set_balance(sender, ETHER)
        yield bool(node.refusal("eth_sendTransaction", {"from": sender, "to": note}))
        node("hardhat_impersonateAccount", sender)
        node("anvil_setNextBlockBaseFeePerGas", hex(GWEI))
        receipt = send(node, note, sender, data=data(sender), **FEES)
        yield outcome(receipt), node.balance(sender), node.nonce(sender)
        yield only(node("eth_getTransactionByHash", receipt["transactionHash"]), "from to nonce input type")
        yield node("debug_traceTransaction", receipt["transactionHash"], {"tracer": "callTracer"})["from"]
        node("anvil_stopImpersonatingAccount", sender)
        yield bool(node.refusal("eth_sendTransaction", {"from": sender, "to": note}))
    yield node.receipt(node("eth_sendUnsignedTransaction", {"from": STRANGER, "to": note, **FEES}))["from"]
    node("anvil_autoImpersonateAccount", True)
    yield send(node, None, STRANGER, data="0x00")["contractAddress"]
    node("anvil_autoImpersonateAccount", False)


def snapshots(node):
    note = deploy(node, NOTE)
    taken, sent = [], []
    for value in 1, 2, 3:
        taken.append(node.snapshot())
        sent.append(send(node, note, data=data(value))["transactionHash"])
        node.set_balance(STRANGER, value)
    for index in 1, 1, 0:
        yield node.revert(taken[index]), node.height(), node.storage(note, 0), node.balance(STRANGER), node.nonce(ALICE)
        yield [node("eth_getTransactionReceipt", tx) is None for tx in sent], len(node.logs(note))
    send(node, note, data=data(4))
    send(node, note, data=data(5))
    node("anvil_rollback", 1)
    yield node.height(), node.storage(note, 0)


def time(node):
    node.set_code(PLACE, LOCKED)
    node("evm_setNextBlockTimestamp", LATER)
    yield node.refusal("eth_estimateGas", {"to": PLACE, "data": data(LATER)})
    yield send(node, PLACE, data=data(LATER))["status"], node.time()
    yield node.reply("evm_setNextBlockTimestamp", LATER - 1)["error"]["code"]
    node("evm_setNextBlockTimestamp", hex(LATER))
    yield node("evm_mine"), node.time(), node("evm_mine", LATER + 100), node.time()
    node("evm_increaseTime", "0x1000")
    node("evm_mine")
    yield (node.time() - LATER - 100) // 0x1000
    node("anvil_setBlockTimestampInterval", 7)
    before = node.time()
    node.mine(3)
    node("anvil_mine", "0x3", "0x0")
    yield node.time() - before, node("anvil_removeBlockTimestampInterval"), node("anvil_removeBlockTimestampInterval")
    node("evm_setTime", 2 * LATER)
    node("evm_mine")
    yield node.time() // 1000
    node("evm_increaseTime", 10000)
    node("anvil_mine", "0x1", hex(1000))
    yield node.time() // 1000
    node("evm_setTime", 3 * LATER * 1000)
    node("evm_mine")
    yield node.time() // 1000


def blocks(node):
    node.set_code(PLACE, SURROUNDINGS)
    node("hardhat_setCoinbase", STRANGER)
    yield node("evm_setBlockGasLimit", hex(20_000_000)), node("eth_coinbase")
    node("anvil_setNextBlockBaseFeePerGas", hex(3 * GWEI))
    receipt = send(node, PLACE, data=data(1), **FEES)
    seen = words(receipt["logs"][0]["data"])
    yield seen[1:4], seen[0] == node.time(), seen[5] == int(node.block(0)["hash"], 16), node.balance(STRANGER)
    node("anvil_setCoinbase", BOB)
    node.mine(3)
    yield [only(node.block(number), "miner gasLimit baseFeePerGas") for number in range(1, 5)]


def pool(node):
    note = deploy(node, NOTE)
    node("evm_setAutomine", False)
    sent = [node("eth_sendTransaction", {"from": who, "to": note, "data": data(value), **FEES})
            for value, who in enumerate((ALICE, ALICE, BOB, ALICE), 1)]
    yield node("anvil_getAutomine"), node("txpool_status"), node.height(), node.nonce(ALICE, "pending")
    yield node("eth_call", {"to": note}, "pending"), node.block("pending")["transactions"], node.storage(note, 0)
    yield node("anvil_dropTransaction", sent[3]), node("anvil_dropTransaction", sent[3])
    node("anvil_removePoolTransactions", BOB)
    node("evm_mine")
    yield node.block()["transactions"], node.storage(note, 0)
    node("eth_sendTransaction", {"from": BOB, "to": note, **FEES})
    node("anvil_dropAllTransactions")
    waiting = node("eth_sendTransaction", {"from": BOB, "to": note, "data": calldata("f()"), **FEES})
    node("evm_setIntervalMining", 1)
    yield node("anvil_getIntervalMining"), node.receipt(waiting)["status"]
    node("evm_setIntervalMining", 0)
    yield node("anvil_getIntervalMining"), node("anvil_getAutomine"), node("txpool_status")


class BesideAnvil(unittest.TestCase):
    maxDiff = None

    def test_the_same_results(self):
        for calls in signatures, transactions, state, impersonation, snapshots, time, blocks, pool:
            with (self.subTest(calls.__name__), Anvil("--hardfork", "osaka", "--accounts", 20) as anvil,
                  Dev(TANDEM, "--chain-id", 31337) as dev):
                self.assertEqual(list(calls(dev)), list(calls(anvil)))


if __name__ == "__main__":
    skip_unless(ANVIL, NO_ANVIL)
    sys.exit(run_counted(__name__))
