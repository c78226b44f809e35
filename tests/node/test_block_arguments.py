#!/usr/bin/env python3
"""One table of block arguments against every method that takes one, on a node that prunes.
Usage: test_block_arguments.py TANDEM"""
import re
import sys
import unittest

from tests.lib.counted import run_counted
from tests.lib.network import Network
from tests.lib.paths import ROOT
from tools.lib.wallet import PAYEE, pay

TANDEM = sys.argv.pop()
B, CALL, RANGE = "BLOCK", {"to": PAYEE}, {"fromBlock": "BLOCK", "toBlock": "BLOCK"}
OK, NULL, BAD, REFUSED, PRUNED = "a result", None, -32602, -32000, 4444

# By kind of method: whether it takes hashes and EIP-1898's objects, what it answers for a block that is yet to come,
# for an unknown hash and for a pruned block; and its methods with their arguments.
KINDS = {
    "state": ((True, REFUSED, REFUSED, OK), {
        "eth_getBalance": [PAYEE, B], "eth_getCode": [PAYEE, B], "eth_getStorageAt": [PAYEE, "0x0", B],
        "eth_getStorageValues": [{PAYEE: ["0x" + "00" * 32]}, B], "eth_getTransactionCount": [PAYEE, B],
        "eth_simulateV1": [{"blockStateCalls": [{}]}, B], "tandem_getProtocol": [B], "tandem_getDataMode": [PAYEE, B],
        "ots_hasCode": [PAYEE, B], "eth_getProof": [PAYEE, [], B]}),
    "execution": ((True, REFUSED, REFUSED, PRUNED), {
        "eth_call": [CALL, B], "eth_estimateGas": [CALL, B], "eth_createAccessList": [CALL, B],
        "debug_traceCall": [CALL, B], "trace_call": [CALL, ["trace"], B], "trace_callMany": [[[CALL, ["trace"]]], B],
        "tandem_estimateFee": [CALL, B], "trace_block": [B], "trace_replayBlockTransactions": [B, ["trace"]]}),
    "lookup": ((True, NULL, NULL, PRUNED), {
        "eth_getBlockReceipts": [B], "debug_getRawHeader": [B], "debug_getRawBlock": [B], "debug_getRawReceipts": [B],
        "erigon_getHeaderByNumber": [B], "ots_getBlockDetails": [B], "ots_getBlockTransactions": [B, 0, 10],
        "tandem_getFinality": [B], "tandem_getReceiptPage": [B, "0x0"]}),
    "lookup by number": ((False, NULL, BAD, PRUNED), {
        "eth_getBlockByNumber": [B, False], "eth_getHeaderByNumber": [B], "eth_getUncleCountByBlockNumber": [B],
        "eth_getBlockTransactionCountByNumber": [B], "eth_getRawTransactionByBlockNumberAndIndex": [B, "0x0"],
        "eth_getTransactionByBlockNumberAndIndex": [B, "0x0"]}),
    "range": ((False, REFUSED, BAD, PRUNED), {
        "debug_traceBlockByNumber": [B], "eth_feeHistory": ["0x1", B, []], "eth_getLogs": [RANGE],
        "trace_filter": [RANGE]}),
}
TAGS = ("earliest", "latest", "pending", "safe", "finalized", "left out")
NAMED = ("a hash", "an object with a number", "an object with a hash")
# Where a method differs from its kind. Most follow geth or Erigon; docs/reference/rpc.md has the others.
DIFFERENCES = {
    "eth_getProof": dict.fromkeys(("a number", "earliest", "safe", "finalized", "pruned", *NAMED), REFUSED),
    "debug_getRawHeader": {"to come": OK, "unknown": REFUSED},
    "debug_getRawBlock": {"to come": OK, "unknown": REFUSED},
    "debug_getRawReceipts": {"unknown": OK},
    "eth_getRawTransactionByBlockNumberAndIndex": {"to come": OK},
    "eth_getTransactionByBlockNumberAndIndex": dict.fromkeys(TAGS, NULL),  # those blocks are empty
    "eth_getLogs": {"to come": BAD},
    "tandem_getFinality": {"pending": NULL},
    **{method: {"a JSON number": OK} for method in (
        "ots_hasCode", "ots_getBlockDetails", "ots_getBlockTransactions", "erigon_getHeaderByNumber")},
}
# They take no block, or only its hash; or their answers do not depend on it, or need an L1 or a raw transaction.
OTHERS = re.compile(r"ByHash|ByBlockHash|getUncleBy|^(net|web3|txpool)_|Filter|ubscribe|sendRaw|[tT]raceTransaction|"
                    r"^eth_(accounts|\w*[bB]aseFee|blockNumber|chainId|config|gasPrice|max\w+|syncing|\w+Receipt)$|"
                    r"getRawTransaction$|^trace_(get|\w*[tT]ransaction)$|^ots_(getApi|getContr|getInt|getTrans|search)|"
                    r"^tandem_(consensus|status|validators|l1\w+|"
                    r"get(Batch|Chunk|Env|Leader|Mess|Quorum|Req|Trans|Turns|Twin|With))")


def filled(arguments, block):
    if isinstance(arguments, dict):
        return {name: filled(value, block) for name, value in arguments.items()}
    return [filled(one, block) for one in arguments] if isinstance(arguments, list) else (
        block if arguments == B else arguments)


class BlockArguments(unittest.TestCase):
    def test_each_method_is_in_the_table_or_takes_no_block(self):
        sources = "".join(file.read_text() for file in (ROOT / "node/rpc").rglob("*.c"))
        methods = {name for name in re.findall(r'\.name = "([a-z0-9]+_\w+)"', sources) if not OTHERS.search(name)}
        self.assertEqual(methods, {method for _, methods in KINDS.values() for method in methods})

    def test_the_table(self):
        net = self.enterContext(Network(TANDEM))
        net.make_homes("-n", 1, "--block-interval", 0, "--epoch-length", 64)
        options = "--rpc.namespaces=eth,debug,trace,ots,erigon,tandem", "--storage.snapshot_blocks=0"
        with net.start_node(0, *options, "--storage.prune=64", "--mempool.idle_wait=2ms") as node:
            node.until("pruning", lambda: net.head() > 0 and int(net.l2.block("earliest")["number"], 16) > 2)
            receipt = net.l2.receipt(pay(net.l2, PAYEE, 1))
            node.until("later blocks", lambda: net.head() > int(receipt["blockNumber"], 16) + 4)
        net.start_node(0, *options).until("it serves", lambda: net.head() > 0)
        number, named = receipt["blockNumber"], receipt["blockHash"]
        blocks = {"a number": number, **{tag: tag for tag in TAGS}, "left out": None, "a hash": named,
                  NAMED[1]: {"blockNumber": number}, NAMED[2]: {"blockHash": named, "requireCanonical": True},
                  "to come": "0xffffff", "unknown": "0x" + "11" * 32, "pruned": "0x2",
                  "a JSON number": int(number, 16), "no tag": "newest", "a leading zero": "0x01"}
        for (takes_hashes, *absent), methods in KINDS.values():
            usual = {**dict.fromkeys(blocks, BAD), **dict.fromkeys(("a number", *TAGS, *NAMED * takes_hashes), OK),
                     **dict(zip(("to come", "unknown", "pruned"), absent))}
            for method, arguments in methods.items():
                with self.subTest(method):
                    replies = {name: net.l2.reply(method, *filled(arguments, block)) for name, block in blocks.items()}
                    self.assertEqual({name: one["error"]["code"] if "error" in one else
                                      NULL if one["result"] is None else OK for name, one in replies.items()},
                                     usual | DIFFERENCES.get(method, {}))
                    for name in NAMED * takes_hashes:  # an error's text may name the head, which moves
                        self.assertEqual(replies[name].get("result"), replies["a number"].get("result"), name)


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
