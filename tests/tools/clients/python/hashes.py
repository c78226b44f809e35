"""Recomputes blocks with py-evm, for tests/lib/hashes.py."""
import json
import sys

import rlp
from eth.rlp.logs import Log
from eth.rlp.receipts import Receipt
from eth.vm.forks.london.blocks import LondonBlockHeader
from eth.vm.forks.prague.transactions import PragueTransactionBuilder as Builder
from eth_utils import decode_hex
from trie import HexaryTrie

DEPOSIT = 0x7e
HEADER = ("parentHash sha3Uncles miner stateRoot transactionsRoot receiptsRoot logsBloom difficulty number gasLimit "
          "gasUsed timestamp extraData mixHash nonce baseFeePerGas")
TRANSACTIONS = {
    0: "nonce gasPrice gas to value input v r s",
    1: "chainId nonce gasPrice gas to value input accessList yParity r s",
    2: "chainId nonce maxPriorityFeePerGas maxFeePerGas gas to value input accessList yParity r s",
    4: "chainId nonce maxPriorityFeePerGas maxFeePerGas gas to value input accessList authorizationList yParity r s",
    DEPOSIT: "sourceHash from to mint value gas isSystemTx input",
}
LISTS = {"accessList": "address storageKeys", "authorizationList": "chainId address nonce yParity r s"}
BYTES = {"sourceHash", "from", "to", "input", "address", "isSystemTx"}


def field(name: str, value):
    if name in LISTS:
        return [[field(key, item[key]) for key in LISTS[name].split()] for item in value]
    if name == "storageKeys":
        return list(map(decode_hex, value))
    return decode_hex(value or "0x") if name in BYTES else int(value, 16)


def typed(kind: int, body: bytes) -> bytes:
    return bytes([kind]) + body if kind else body


def encode_transaction(tx: dict) -> bytes:
    kind = int(tx["type"], 16)
    encoded = typed(kind, rlp.encode([field(name, tx.get(name)) for name in TRANSACTIONS[kind].split()]))
    return encoded if kind == DEPOSIT else Builder.decode(encoded).encode()


def receipt_of(served: dict) -> Receipt:
    logs = [Log(decode_hex(log["address"]), [int(topic, 16) for topic in log["topics"]], decode_hex(log["data"]))
            for log in served["logs"]]
    return Receipt(b"\1" * int(served["status"], 16), int(served["cumulativeGasUsed"], 16), logs)


def header_of(block: dict) -> LondonBlockHeader:
    numbers = {"logsBloom", "difficulty", "number", "gasLimit", "gasUsed", "timestamp", "baseFeePerGas"}
    values = [int(block[name], 16) if name in numbers else decode_hex(block[name]) for name in HEADER.split()]
    return LondonBlockHeader(**dict(zip(LondonBlockHeader._meta.field_names, values, strict=True)))


def root(values) -> bytes:
    tree = HexaryTrie({})
    for index, value in enumerate(values):
        tree[rlp.encode(index)] = value
    return tree.root_hash


for line in map(json.loads, sys.stdin):
    receipts, bloom = [], 0
    for item in line["receipts"]:
        receipt = receipt_of(item)
        receipts.append(typed(int(item["type"], 16), rlp.encode(receipt)))
        bloom |= receipt.bloom
    results = (header_of(line["block"]).hash, root(map(encode_transaction, line["block"]["transactions"])),
               root(receipts), bloom.to_bytes(256))
    print(*("0x" + result.hex() for result in results))
