"""A stand-in for a consensus client: it has a geth build blocks, and chooses the head through the Engine API."""
import hashlib
import json
import os
import time
from collections.abc import Sequence
from typing import Any

from testnet.l1.geth.beacon import Blob, beacon_root
from testnet.l1.geth.geth import LAUNCH, Geth
from tools.lib.abi import ETHER, GWEI
from tools.lib.process import run
from tools.lib.rpc import Refused
from tools.lib.waiting import until
from tools.lib.wallet import Key, sign_many

Gifts = Sequence[tuple[str, int]]
Snapshot = tuple[int, int, int, int]
L1_CHAIN_ID = 31337  # anvil's
FINALITY_BLOCKS = 8
TX_GAS_MAX = 1 << 24
BLOCK_GAS = 60_000_000
RETRIES = 6
BUILDER = Key(0xb01d)  # gets the tips, and pays for filling blocks
FILLERS, FILLER_GAS_MIN = 4, 60_000  # four transactions can fill a block under the cap of 2^24 gas
# Mainnet has it, and geth refuses the transaction that creates it, since that has no chain id.
CREATE2_DEPLOYER = "0x4e59b44847b379578588920ca78fbf26c0b4956c"
CREATE2_DEPLOYER_CODE = ("0x7f" + "ff" * 31 +
                         "e03601600081602082378035828234f58015156039578182fd5b8082525050506014600cf3")


def mainnet_genesis(balances: dict[str, int], timestamp: int) -> Any:
    """Osaka with the second blob schedule. The system contracts are those of geth's development mode."""
    genesis = run(*LAUNCH, "--dev", "dumpgenesis").json()
    forks = [f"{fork}Time" for fork in ("shanghai", "cancun", "prague", "osaka", "bpo1", "bpo2")]
    config = {name: value for name, value in genesis["config"].items() if not name.endswith("Time")}
    config["blobSchedule"].update(bpo1={"target": 10, "max": 15, "baseFeeUpdateFraction": 8346193},
                                  bpo2={"target": 14, "max": 21, "baseFeeUpdateFraction": 11684671})
    funded = {who: {"balance": hex(wei)} for who, wei in (balances | {BUILDER.address: 10**12 * ETHER}).items()}
    funded[CREATE2_DEPLOYER] = {"balance": "0x0", "nonce": "0x1", "code": CREATE2_DEPLOYER_CODE}
    return genesis | {"config": config | dict.fromkeys(forks, 0) | {"chainId": L1_CHAIN_ID},
                      "gasLimit": hex(BLOCK_GAS), "timestamp": hex(timestamp), "alloc": genesis["alloc"] | funded}


class Engine:
    """For one thread at a time. `finalized` is `lag` blocks behind the head and `safe` half as far, unless they
    `stall`. Under `hold`, blocks take nothing from the pools. It goes on from what save() left in geth's folder."""

    def __init__(self, geth: Geth, lag: int = FINALITY_BLOCKS) -> None:
        self.geth, self.lag, self.stall, self.hold = geth, lag, False, False
        self.file = geth.folder / "engine.json"
        self.chain: list[tuple[str, int]] = [(geth.block(0)["hash"], geth.time())]  # hash and time, by number
        self.payloads: dict[int, Any] = {}  # the arguments of engine_newPayload, by number
        self.safe = self.final = self.ahead_s = self.wanted_fee = 0
        blobs: list[Any] = []
        if self.file.exists():
            self.chain, self.safe, self.final, self.ahead_s, blobs = json.loads(self.file.read_text())
        assert geth.height() <= self.head, f"{self.file} lacks blocks, since its writer was killed: start anew"
        self.blobs = [Blob(*blob) for blob in blobs]
        self.choose()

    def save(self) -> None:
        self.file.write_text(json.dumps([self.chain, self.safe, self.final, self.ahead_s, self.blobs]))

    @property
    def head(self) -> int:
        return len(self.chain) - 1

    @property
    def head_time(self) -> int:
        return self.chain[-1][1]

    def ask(self, *call: Any) -> Any:
        """Asks again after geth's 30 seconds: on a busy machine, a block waits longer for the KZG setup to load."""
        for _ in range(RETRIES):
            try:
                return self.geth(*call)
            except Refused as refusal:
                if "request timed out" not in str(refusal):
                    raise
        return self.geth(*call)

    def choose(self, head: int | None = None) -> None:
        head = self.head if head is None else head
        numbers = {"headBlockHash": head, "safeBlockHash": self.safe, "finalizedBlockHash": self.final}
        hashes = {name: self.chain[min(number, head)][0] for name, number in numbers.items()}
        answer = self.ask("engine_forkchoiceUpdatedV3", hashes, None)
        assert answer["payloadStatus"]["status"] == "VALID", answer

    def execute(self, number: int) -> None:
        answer = self.ask("engine_newPayloadV4", *self.payloads[number])
        assert answer["status"] == "VALID", answer

    def build(self, transactions: list[str] | None, timestamp: int, gifts: Gifts) -> Any:
        """engine_getPayload would give an empty block when asked too early; this method waits for the full one."""
        withdrawals = [{"index": "0x0", "validatorIndex": "0x0", "address": who, "amount": hex(-(-wei // GWEI))}
                       for who, wei in gifts]
        return self.ask("testing_buildBlockV1", self.chain[-1][0], {
            "timestamp": hex(timestamp), "prevRandao": "0x" + os.urandom(32).hex(), "withdrawals": withdrawals,
            "suggestedFeeRecipient": BUILDER.address, "parentBeaconBlockRoot": beacon_root(self.head)},
            transactions, None)

    def add_block(self, transactions: list[str] | None = None, timestamp: int | None = None, gifts: Gifts = (),
                  fee: int = 0) -> None:
        """With these raw transactions, or else the pools'. `gifts` pairs addresses with wei, which arrive as
        withdrawals. A block is at least a second after its parent, so many at once run ahead of the clock. One that
        would be empty is filled to keep the base `fee`."""
        timestamp = max(timestamp or int(time.time()) + self.ahead_s, self.head_time + 1)
        built = self.build([] if self.hold and transactions is None else transactions, timestamp, gifts)
        if fee and not built["executionPayload"]["transactions"]:
            built = self.build(self.fillers(fee), timestamp, gifts)
        payload, bundle, number = built["executionPayload"], built["blobsBundle"], self.head + 1
        hashes = ["0x01" + hashlib.sha256(bytes.fromhex(one[2:])).hexdigest()[2:] for one in bundle["commitments"]]
        self.payloads[number] = (payload, hashes, beacon_root(self.head), built["executionRequests"])
        self.execute(number)
        self.chain.append((payload["blockHash"], timestamp))
        self.blobs += [Blob(*blob, timestamp, number) for blob in zip(hashes, bundle["blobs"])]
        self.finalize(self.lag)

    def finalize(self, lag: int = 0) -> None:
        if not self.stall:
            self.final, self.safe = max(self.final, self.head - lag), max(self.safe, self.head - lag // 2)
        self.choose()

    def pass_time(self, seconds: int) -> None:
        self.ahead_s = max(self.ahead_s, self.head_time - int(time.time())) + seconds

    def feed(self) -> int:
        """Gives a restarted geth the blocks that it has lost. Returns how many."""
        lost = range(self.geth.height() + 1, self.head + 1)
        self.choose(lost.start - 1)  # until its own head is confirmed, geth does not move to a block that it has kept
        for number in lost:
            self.execute(number)
            self.choose(number)  # 128 blocks past its head, geth would drop the head's state
        self.choose()
        return len(lost)

    def await_index(self) -> None:
        """Until its index of transactions is built, geth answers an unknown hash with an error."""
        until("geth's index", lambda: not self.geth("eth_getTransactionReceipt", "0x" + "00" * 32), ignore=Refused)

    # ---- going back

    def forget_after(self, number: int) -> None:
        del self.chain[number + 1:]
        self.blobs[:] = [blob for blob in self.blobs if blob.block <= number]
        self.safe, self.final = min(self.safe, number), min(self.final, number)

    def reorg(self, depth: int) -> None:
        """Replaces the newest blocks by empty ones. geth's pools take back what they can."""
        if not 0 < depth <= self.head - self.final:
            raise Refused(f"a reorg of {depth} blocks, but {self.head - self.final} are not final")
        replaced = self.chain[-depth:]
        self.forget_after(self.head - depth)
        self.choose()
        for _, timestamp in replaced:
            self.add_block([], timestamp)

    def snapshot(self) -> Snapshot:
        return self.head, self.safe, self.final, self.ahead_s

    def revert(self, snapshot: Snapshot) -> bool:
        """Also undoes final blocks."""
        head, self.safe, self.final, self.ahead_s = snapshot
        self.forget_after(head)
        self.geth("debug_setHead", hex(head))
        self.feed()
        return True

    # ---- the base fee

    def next_fee(self) -> int:
        return int(self.geth("eth_feeHistory", "0x1", "latest", [])["baseFeePerGas"][-1], 16)

    def fillers(self, wanted: int) -> list[str]:
        """Failing creations that use the gas which brings the base fee nearest to `wanted` (EIP-1559)."""
        fee, target = self.next_fee(), BLOCK_GAS // 2
        gas = min(-(-target * (8 * wanted - 7 * fee) // (fee * FILLERS)), BLOCK_GAS // FILLERS)
        BUILDER.nonce = self.geth.nonce(BUILDER.address)
        calls = [(BUILDER, None, 0, gas, b"\xfe")] * FILLERS if gas >= FILLER_GAS_MIN else []
        return sign_many(self.geth, calls, chain=L1_CHAIN_ID, cap=fee + 1)

    def mine(self) -> None:
        """Adds a block from the pools, after the full ones that bring its base fee to `wanted_fee`."""
        fee, self.wanted_fee = self.wanted_fee, 0
        while fee and self.next_fee() < fee:
            self.add_block(self.fillers(fee))
        self.add_block(fee=fee)
