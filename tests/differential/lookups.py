"""Questions about the node, blocks, transactions, state and fees, each as (name, method, *params)."""
from tests.differential.accounts import FRESH, alice, dave, erin, nobody
from tests.differential.assembler import word
from tests.differential.calls import A_CALL, CALL_TRACER, simulation
from tests.differential.chains import NO_HASH
from tests.differential.contracts import BOMB, DELEGATED, ENV, STORE
from tools.lib import abi
from tools.lib.rpc import request

PLAIN = {name: value for name, value in request("eth_chainId").items() if name != "params"}
BODIES = {
    "no params": PLAIN,
    **{f"without {left_out}": {name: PLAIN[name] for name in PLAIN if name != left_out} for left_out in PLAIN},
    **{f"params {params}": PLAIN | {"params": params} for params in (None, {})},
    **{f"id {number}": PLAIN | {"id": number} for number in ("a", None, 1.5, 2**64, [1])},
    "other member": PLAIN | {"other": 1},
    "empty batch": [],
    "batch": [PLAIN, 5, PLAIN | {"method": "x_y"}],
    "1,001 calls": [PLAIN] * 1001,
}
# Each with its arguments before the block, and after it.
BY_BLOCK = [
    ("eth_getBalance", [FRESH], []),
    ("eth_getCode", [dave.address], []),
    ("eth_getTransactionCount", [alice.address], []),
    ("eth_getStorageAt", [STORE, "0x1"], []),
    ("eth_getStorageValues", [{STORE: [word(1), word(9)]}], []),
    ("eth_getProof", [STORE, ["0x1"]], []),
    ("eth_call", [A_CALL], []),
    ("eth_call", [{"to": ENV}], []),
    ("eth_estimateGas", [A_CALL], []),
    ("eth_createAccessList", [A_CALL], []),
    ("debug_traceCall", [A_CALL], [CALL_TRACER]),
    ("eth_simulateV1", [simulation(A_CALL)], []),
    ("eth_feeHistory", ["0x2"], [[]]),
    ("eth_getBlockByNumber", [], [False]),
    ("debug_traceBlockByNumber", [], [{"tracer": "noopTracer"}]),
    *((f"eth_get{what}ByBlockNumberAndIndex", [], ["0x0"]) for what in ("Uncle", "Transaction", "RawTransaction")),
    *((method, [], []) for method in """eth_getHeaderByNumber eth_getBlockReceipts eth_getBlockTransactionCountByNumber
        eth_getUncleCountByBlockNumber debug_getRawHeader debug_getRawBlock debug_getRawReceipts""".split()),
]
BY_HASH = [
    ["eth_getBlockByHash", False],
    ["eth_getUncleByBlockHashAndIndex", "0x0"],
    ["debug_traceTransaction", CALL_TRACER],
    ["debug_traceBlockByHash", {"tracer": "4byteTracer"}],
    *([f"eth_get{form}TransactionByBlockHashAndIndex", index] for form in ("", "Raw") for index in ("0x1", "0xfff", 0)),
    *([method] for method in """eth_getBlockByHash eth_getHeaderByHash eth_getBlockTransactionCountByHash
        eth_getUncleCountByBlockHash eth_getTransactionByHash eth_getTransactionReceipt eth_getRawTransactionByHash
        debug_getRawTransaction""".split()),
]


def node(chains):
    for method in """web3_clientVersion net_version net_listening net_peerCount eth_chainId eth_accounts
            eth_config eth_blockNumber eth_gasPrice eth_maxPriorityFeePerGas eth_baseFee eth_blobBaseFee txpool_status
            txpool_content txpool_inspect eth_coinbase eth_nothing""".split():
        yield "no arguments", method
    yield "surplus argument", "eth_chainId", 1
    yield "surplus null", "eth_blockNumber", None
    yield "over HTTP", "eth_subscribe", "newHeads"
    for data in "0x", "0x1234", "0X12", "0x1", "12", "", None:
        yield "input", "web3_sha3", data
    block = chains.full_blocks[0]["hash"]
    for method in "eth_pendingTransactions", "eth_capabilities", "debug_getBadBlocks", "rpc_modules":
        yield "absent", method
    yield "absent", "debug_storageRangeAt", block, 0, STORE, "0x", 5
    yield "absent", "debug_accountRange", "latest", "0x", 1, True, True, True
    yield "absent", "debug_getModifiedAccountsByNumber", 1
    yield "absent", "debug_intermediateRoots", block


def block_arguments(chains):
    number, block = chains.full_blocks[0]["number"], chains.full_blocks[0]["hash"]
    forms = {
        **{tag: tag for tag in ("latest", "pending", "earliest", "safe", "finalized", "LATEST")},
        "zero": "0x0", "number": number, "next": hex(chains.head + 1), "far": "0xffffff", "2^63": hex(2**63),
        "hash": block, "unknown hash": NO_HASH,
        "object with number": {"blockNumber": number},
        "object with tag": {"blockNumber": "latest"},
        "object with more": {"blockNumber": "latest", "other": 1},
        "object with hash": {"blockHash": block},
        "canonical": {"blockHash": block, "requireCanonical": True},
        "object with unknown hash": {"blockHash": NO_HASH},
        "object with both": {"blockHash": block, "blockNumber": "0x1"},
        "empty object": {}, "null": None, "leading zero": "0x01", "integer": 1, "decimal": "1", "empty": ""}
    for method, before, after in BY_BLOCK:
        yield "block: left out", method, *before
        for name, form in forms.items():
            yield f"block: {name}", method, *before, form, *after


def hashes(chains):
    full = chains.full_blocks[0]
    for name, value in {"block's hash": full["hash"], "transaction's hash": full["transactions"][0], "null": None,
                        "unknown hash": NO_HASH, "genesis": chains.blocks[0]["hash"], "short hash": "0x1234"}.items():
        for method, *after in BY_HASH:
            yield name, method, value, *after
    for block in *chains.full_blocks, chains.blocks[-1]:
        yield "whole block", "eth_getBlockByNumber", block["number"], True
        yield "whole block", "eth_getBlockReceipts", block["hash"]
    for name, tx in chains.sent.items():
        for method in "eth_getTransactionByHash", "eth_getTransactionReceipt", "debug_getRawTransaction":
            yield name, method, tx


def state(_):
    for at in [alice.address, dave.address, erin.address, FRESH, nobody.address, BOMB, DELEGATED, abi.address_of(1),
               STORE.upper(), STORE[2:], "0x1"]:
        for method in "eth_getBalance", "eth_getCode", "eth_getTransactionCount":
            yield "account", method, at, "latest"
        yield "account", "eth_getProof", at, [], "latest"
    for slot in "0x0", "0x01", word(2), word(2).upper(), word(2)[3:], "0x" + "00" * 33, "1", "0x", "", "0xg", 1:
        yield "slot", "eth_getStorageAt", STORE, slot, "latest"
        yield "slot", "eth_getProof", STORE, [slot], "latest"
        yield "slot", "eth_getStorageValues", {STORE: [slot]}, "latest"
    for slots in {}, {STORE: []}, {STORE: [word(1)] * 1025}, {nobody.address: [word(1)], STORE: [word(2)]}:
        yield "slots", "eth_getStorageValues", slots, "latest"
    yield "no slots", "eth_getProof", STORE, None, "latest"


def fee_history(_):
    for count in "0x0", 3, "3", "0x03", "", "three", -1, 1.5:
        yield "count", "eth_feeHistory", count, "latest", [50]
    yield "all blocks", "eth_feeHistory", "0x400", "latest", [0, 12.5, 100]
    yield "no percentiles", "eth_feeHistory", "0x1", "latest"
    for percentiles in None, [60, 50], [50, 50], [101], [-1], ["50"], list(range(101)):
        yield "percentiles", "eth_feeHistory", "0x1", "latest", percentiles
