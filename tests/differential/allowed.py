"""The differences that may stay. Each rule names its row in "Where Tandem differs" of docs/reference/rpc.md."""
import re
from collections.abc import Callable
from typing import NamedTuple

from tests.differential.chains import BLOCK_TXS
from tests.differential.comparison import ABSENT, Difference
from tests.differential.contracts import ENV_WORDS, STORE
from tools.lib import abi


class Rule(NamedTuple):
    row: str
    method: str  # these three are patterns for the whole text
    name: str
    place: str
    holds: Callable[[Difference], bool] = lambda found: ABSENT not in (found.ours, found.theirs)

    def allows(self, found) -> bool:
        return all(map(re.fullmatch, (self.method, self.name, self.place),
                       (found.method, found.name, found.place))) and self.holds(found)


def says(reply, pattern) -> bool:
    return "error" in reply and bool(re.search(pattern, reply["error"]["message"]))


def accepted(row, method, name, refusal) -> Rule:
    """Tandem answers where geth refuses with these words."""
    return Rule(row, method, name, "", lambda found: says(found.theirs, refusal))


def refused(row, method, name, refusal) -> Rule:
    """Tandem refuses with these words where geth answers."""
    return Rule(row, method, name, "", lambda found: says(found.ours, refusal))


def refused_otherwise(row, method, name, refusal) -> Rule:
    """Both refuse, Tandem with these words."""
    return Rule(row, method, name, "error", lambda found: refusal in found.ours["message"])


def only_words(*places):
    def holds(found):
        pairs = enumerate(zip(abi.words(found.ours), abi.words(found.theirs), strict=True))
        return all(ours == theirs or place in places for place, (ours, theirs) in pairs)
    return holds


def within_the_error_of_an_estimate(found):
    estimates = int(found.ours, 16), int(found.theirs, 16)
    return min(estimates) > 0.985 * max(estimates)


def larger_by_the_payloads_own_bytes(found):
    """Each entry has a length of four bytes, and any block may have a control entry of each kind."""
    controls = 2, 134, 10  # off-chain storage, a validator's envelope key, the native target
    return 0 < int(found.ours, 16) - int(found.theirs, 16) <= 4 * (BLOCK_TXS + len(controls)) + sum(controls)


def has_a_moving_end(found):
    return says(found.theirs, "invalid block range") and (
        found.params[-1]["fromBlock"] in (None, "latest") or found.params[-1]["toBlock"] in ("safe", "finalized"))


ANY = ".*"
STORED = "eth_get(Block|Header)By.*|eth_subscription"
SIMULATE = "eth_simulateV1"
BLOCKS = f"{STORED}|{SIMULATE}"
CALLS = f"eth_call|eth_estimateGas|eth_createAccessList|debug_traceCall|{SIMULATE}"
LOGS = "eth_getLogs|eth_newFilter|eth_subscribe"
SEND = "eth_sendRawTransaction"
MISSING = "missing value for required argument"
GENESIS = "block: (earliest|zero)|genesis"
TIMESTAMP, PREVRANDAO = ENV_WORDS.index("TIMESTAMP"), ENV_WORDS.index("PREVRANDAO")

FOR_THE_PROTOCOL = [
    Rule("the node's identity", "web3_clientVersion|net_peerCount", ANY, "result"),
    Rule("the node's identity", "eth_config", ANY,
         "result.current.(activationTime|forkId|blobSchedule|systemContracts).*", bool),
    Rule("a block's roots", BLOCKS, ANY, "result.stateRoot"),
    Rule("`extraData`", STORED, ANY, "result.extraData", lambda found: len(found.ours) == 66),
    Rule("`extraData`", STORED, ANY, "result.size", lambda found: int(found.ours, 16) - int(found.theirs, 16) == 32),
    Rule("blobs and the beacon chain", BLOCKS, ANY,
         "result.(blobGasUsed|excessBlobGas|withdrawals|withdrawalsRoot|parentBeaconBlockRoot|requestsHash|"
         "blockAccessListHash|slotNumber)", lambda found: found.ours == ABSENT),
    refused("blobs and the beacon chain", CALLS, "blob", "no blobs"),
    refused("blobs and the beacon chain", SIMULATE, "override: beaconRoot", "has none"),
    refused_otherwise("blobs and the beacon chain", SEND, "blob", "type not supported"),
    Rule("raw headers and blocks", "debug_getRaw(Header|Block)", ANY, "result", lambda found: "0x" not in found[-2:]),
    Rule("the base fee of block 1", STORED, GENESIS, "result.(gasUsed|size)"),
    Rule("the base fee of block 1", "eth_feeHistory", ANY, "result.gasUsedRatio", lambda found: found[-2:] == (0, 0.5)),
    Rule("PREVRANDAO", STORED, GENESIS, "result.mixHash"),
    Rule("PREVRANDAO", "eth_call", GENESIS, "result", only_words(PREVRANDAO)),
    Rule("`eth_getProof`", "eth_getProof", ANY, "result.(accountProof|storageHash|storageProof.(proof|tree))", bool),
    Rule("suggested fees", "eth_gasPrice|eth_maxPriorityFeePerGas", ANY, "result"),
    refused("a fee cap below the least base fee", SEND, "cap below the least base fee", "underpriced"),
    Rule("the `pending` block", STORED, "block: pending", "result.(timestamp|mixHash|extraData|size)"),
    Rule("the `pending` block", "eth_feeHistory", "block: pending", "result.(oldestBlock|baseFeePerGas|gasUsedRatio)"),
    Rule("the `pending` block", "eth_call", "block: pending", "result", only_words(TIMESTAMP, PREVRANDAO)),
    Rule("the `pending` block", ANY, "with waiting transactions", "result"),
    Rule("simulated blocks", SIMULATE, ANY, r"result\.(hash|parentHash|timestamp|.*\.block(Hash|Timestamp))"),
    Rule("simulated blocks", SIMULATE, ANY, "result.calls.returnData", only_words(TIMESTAMP)),
    Rule("simulated blocks", SIMULATE, "override: number", "result.calls.returnData", only_words(1, 2)),
]
FOR_A_BOUND = [
    refused("proofs of earlier blocks", "eth_getProof", "block: .*", "keeps no archive"),
    refused_otherwise("proofs of earlier blocks", "eth_getProof", "block: (safe|finalized)", "keeps no archive"),
    Rule("`size` of a block with transactions", "eth_getBlockBy.*", "whole block|block's hash|block: number",
         "result.size", larger_by_the_payloads_own_bytes),
    refused("a nonce far ahead", SEND, "far nonce", "nonce too high"),
    Rule("a call that uses up `rpc.gas_cap`", "eth_createAccessList", "burns all", "result.error",
         lambda found: found.ours.startswith(f"{found.theirs} (used")),
    Rule("which charge a frame could not pay", "debug_traceCall", r"(LOG.|\w*CALL\w*|SELFDESTRUCT) of 0x.*",
         "result.calls.error", lambda found: found.ours.startswith("out of gas") and "gas" in found.theirs),
]
MORE_LENIENT = [
    Rule("`tandem`, `totalDifficulty`", f"{BLOCKS}|eth_get.*Receipts?|eth_getProof", ANY,
         "result.(tandem|totalDifficulty)", lambda found: found.theirs == ABSENT),
    accepted("`safe` and `finalized` before L1 has a block", ANY, ANY, "(safe|finalized) (block|header) not found"),
    Rule("an estimate", "eth_estimateGas", ANY, "result", within_the_error_of_an_estimate),
    Rule("`safe` and `finalized` before L1 has a block", "eth_getHeaderByNumber", "block: (safe|finalized)", "result",
         lambda found: found.theirs is None),
    Rule("`pending` in other methods", "eth_getHeaderByNumber", "block: pending", "result",
         lambda found: found.theirs is None),
    accepted("`pending` in other methods", "debug_(traceCall|getRawHeader|getRawBlock)", "block: pending",
             "on top of pending|not found"),
    accepted("`pending` in other methods", LOGS, ANY, "pending logs are not supported"),
    Rule("a log range from `latest`, or to `safe` or `finalized`", LOGS, ANY, "", has_a_moving_end),
    Rule("changes of a filter with `blockHash`", "eth_getFilterChanges", ANY, "result",
         lambda found: "blockHash" in str(found.params) and found.ours == []),
    accepted("a lookup of a block number from 2⁶³", "(eth|debug)_get.*", r"block: 2\^63", "int64|too high"),
    accepted("a required argument left out or `null`", ANY, "block: null", MISSING),
    accepted("a required argument left out or `null`", "eth_(getBlockByHash|feeHistory|getLogs|subscribe)", ANY,
             MISSING),
    accepted("empty members and arguments", "eth_subscribe", ANY, "too many arguments"),
    accepted("empty members and arguments", CALLS, "blobVersionedHashes ..", "missing blob hashes"),
    accepted("empty members and arguments", CALLS, "override: withdrawals", "not supported"),
    accepted("empty members and arguments", CALLS, "access list without keys", "storageKeys"),
    # A geth built with Go 1.27 does not name the type of a map's key.
    accepted("a short slot", f"{CALLS}|eth_getStorageValues", "slot|state: short slot",
             "common.Hash|hex string of odd length"),
    accepted("a call's `gas` or price of 0", CALLS, "gas '0x0'", "intrinsic gas too low"),
    accepted("a call's `gas` or price of 0", "eth_createAccessList", ANY, "must be non-zero"),
    accepted("`difficulty` in a simulation", SIMULATE, "override: difficulty", "not allowed"),
    Rule("`chainId` of a simulated legacy call", SIMULATE, "simulation: legacy price", "result.transactions.chainId"),
    Rule("an override of a precompile's nonce or storage, or of its balance as the sender", "eth_call",
         "state: a precompile as the sender", "result", lambda found: found.ours == "0x12"),
    Rule("the prestate of a call that sets its recipient's delegation", "debug_trace.*", "delegation|block",
         f"(result.)+{STORE}", lambda found: found.theirs == ABSENT),
    accepted("the trace of block 0", "debug_traceBlockBy.*", GENESIS, "not traceable"),
    Rule("`disableMemory`, `disableReturnData`", ANY, "options: disable(Memory|ReturnData)",
         "result.structLogs.(memory|returnData)", lambda found: found.theirs == ABSENT),
    accepted("a transaction without chain id", SEND, "unprotected", "replay-protected"),
    accepted("a transaction without tip", SEND, "tip 0", "below minimum"),
    accepted("the cap on a fee", SEND, "only the fee cap above 1 ether", "configured cap"),
    refused_otherwise("a timeout in hex", f"{SEND}Sync", "timeout in hex", "not processed in 100 ms"),
]
NOT_BUILT = [refused("absent methods", ANY, "absent", "does not exist"),
             refused("absent methods", "eth_subscribe", ANY, 'no "syncing"')]
RULES = FOR_THE_PROTOCOL + FOR_A_BOUND + MORE_LENIENT + NOT_BUILT
