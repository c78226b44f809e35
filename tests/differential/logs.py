"""Questions about logs, and the filters and subscriptions that both nodes get."""
from tests.differential.assembler import word
from tests.differential.chains import NO_HASH
from tests.differential.contracts import LOGS, NESTED

CRITERIA = [
    {}, {"address": LOGS}, {"address": [LOGS, NESTED], "topics": [word(1)]}, {"address": None, "topics": None},
    {"address": LOGS, "limit": 1},
    *({"address": address} for address in ([], "0x01", [None], "", [LOGS] * 1001)),
    *({"topics": topics} for topics in ([None, word(2)], [[word(1), word(9)], [], word(3)], [[None, word(9)]], [],
                                        [None] * 4, [None] * 5, ["0x01"], [[word(1)] * 1001]))]
RANGES = [{"fromBlock": first, "toBlock": last} for first, last in [
    ("0x0", "latest"), ("earliest", None), ("latest", "latest"), ("0x1", "0x2"), ("0x2", "0x1"), ("0x0", "0xffff"),
    ("0xffff", "latest"), ("0xfffe", "0xffff"), (None, "0x1"), ("latest", "earliest"), ("earliest", "earliest"),
    ("pending", "pending"), ("0x0", "pending"), ("0x0", "finalized")]]
SUBSCRIPTIONS = [
    ["newHeads"], ["newHeads", None], ["newHeads", {}], ["newPendingTransactions"], ["newPendingTransactions", True],
    ["transactionReceipts"], ["transactionReceipts", {"transactionHashes": []}], ["syncing"], ["nothing"], [],
    ["logs"], *(["logs", criteria] for criteria in [None, *CRITERIA, *RANGES])]


def filters(chains):
    yield ["eth_newBlockFilter"]
    for full in [], [True], [False]:
        yield ["eth_newPendingTransactionFilter", *full]
    for criteria in *CRITERIA, *RANGES, {"blockHash": chains.blocks[1]["hash"]}:
        yield ["eth_newFilter", criteria]


def queries(chains):
    head, beyond, block = hex(chains.head), hex(chains.head + 1), chains.full_blocks[-1]["hash"]
    for criteria in CRITERIA:
        yield "criteria", "eth_getLogs", {"fromBlock": "0x0", **criteria}
    for blocks in [*RANGES, {}, {"blockHash": block}, {"blockHash": NO_HASH}, {"blockHash": block, "fromBlock": "0x0"},
                   {"fromBlock": beyond}, {"fromBlock": "latest", "toBlock": head}, {"fromBlock": 1},
                   {"fromBlock": head, "toBlock": beyond}]:
        yield "range", "eth_getLogs", blocks
    yield "null", "eth_getLogs", None
    for method in "eth_getFilterChanges", "eth_getFilterLogs", "eth_uninstallFilter":
        for unknown in "0x1", "0x" + "ab" * 16, "nothing":
            yield "unknown filter", method, unknown
