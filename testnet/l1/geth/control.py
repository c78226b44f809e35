"""The control port of an L1 on geth: anvil's development methods by POST, and a beacon API for blobs by GET.
`tandem testnet up --l1 geth` runs this module. Arguments: FOLDER GETH_PORT CONTROL_PORT"""
import contextlib
import signal
import sys
import threading
import time
from typing import Any

from testnet.l1.geth.beacon import Beacon
from testnet.l1.geth.engine import BUILDER, FINALITY_BLOCKS, L1_CHAIN_ID, TX_GAS_MAX, Engine, mainnet_genesis
from testnet.l1.geth.geth import Geth
from tools.lib import abi
from tools.lib.process import run
from tools.lib.rpc import Refused
from tools.lib.server import Request, error, response
from tools.lib.waiting import until
from tools.lib.wallet import DEV_KEYS, Key, unsigned

Call = dict[str, Any]  # a transaction, as in JSON-RPC
BALANCE = 10_000 * abi.ETHER  # of a development account, as on anvil
CODE_KEY = "0x63"  # geth's database keeps code under "c" and its hash
# On a short chain the index of logs only costs time, most of all at a stop.
FLAGS = ("--engine.maxreorgdepth=0", "--history.logs.disable", "--verbosity=2")


def creation(code: str) -> str:
    """Initialization code that deploys `code`."""
    return f"0x61{len(code) // 2 - 1:04x}80600a5f395ff3{code[2:]}"


def relay(to: str, original: str) -> str:
    """Code that passes BUILDER's calls on to `to`. For other callers it runs the code at `original`."""
    return ("0x365f5f37" "5f5f365f"  # copy the calldata, and push the four memory arguments of a call
            f"3373{BUILDER.address[2:]}14603c57"  # if BUILDER calls, go to 0x3c
            f"73{original[2:]}5af4605556"  # DELEGATECALL, and go to 0x55
            f"5b3473{to[2:]}5af1"  # 0x3c: CALL, with the value
            "5b3d5f5f3e" "606057" "3d5ffd" "5b3d5ff3")  # 0x55: revert with the answer, or at 0x60 return it


class ControlServer(Beacon):
    def __init__(self, control: Control, port: int) -> None:
        self.control = control
        super().__init__(control.engine.blobs, lambda: control.engine.head_time, port=port)

    def handle(self, request: Request) -> None:
        if request.call is None:
            return super().handle(request)
        members = self.control.answer(request.call["method"], request.call["params"])
        return request.reply(response(request.call, members))


class Control(contextlib.ExitStack):
    """Runs a geth with a block every `period` seconds, or at 0 only on request. `history` has the time and the raw
    transactions of each block that a new chain begins with, from the genesis on. `options` are Geth's."""

    def __init__(self, *flags: Any, period: float = 1, lag: int = FINALITY_BLOCKS, history: Any = None,
                 control_port: int = 0, **options: Any) -> None:
        super().__init__()
        self.period, self.is_fed, self.lock, self.ended = period, True, threading.Lock(), threading.Event()
        self.keys = {key.address: key for key in map(Key, DEV_KEYS)}
        (began, _), *blocks = history or [(int(time.time()) - 1, []), (None, [])]
        self.geth = self.enter_context(Geth(mainnet_genesis(dict.fromkeys(self.keys, BALANCE), began),
                                            *FLAGS, *flags, **options))
        self.engine = engine = Engine(self.geth, lag)
        self.callback(engine.save)
        for timestamp, transactions in blocks:
            engine.add_block(transactions, timestamp)
        engine.await_index()
        self.methods: dict[str, Any] = {
            "anvil_addBalance": lambda who, wei: engine.add_block([], gifts=[(who, int(wei, 16))]),
            "anvil_dropAllTransactions": lambda: self.geth("debug_clearTxpool"),
            "anvil_getBlobByHash": lambda name: next((blob.data for blob in engine.blobs if blob.hash == name), None),
            "anvil_mine": self.mine,
            "anvil_reorg": lambda depth, _: engine.reorg(depth),
            "anvil_setBalance": self.set_balance,
            "anvil_setCode": self.set_code,
            "anvil_setStorageAt": self.set_storage,
            "eth_accounts": lambda: list(self.keys),
            "eth_sendTransaction": self.send,
            "evm_increaseTime": engine.pass_time,
            "evm_mine": self.mine,
            "evm_revert": engine.revert,
            "evm_setIntervalMining": lambda seconds: self.set({"period": seconds}),
            "evm_snapshot": engine.snapshot,
            **{f"control_{one.__name__}": one for one in (self.hurry, self.set, self.stop, self.start, self.feed)}}
        self.url = self.enter_context(ControlServer(self, control_port)).url
        self.ticker = threading.Thread(target=self.tick, daemon=True)
        self.ticker.start()
        self.callback(self.ticker.join)
        self.callback(self.ended.set)

    def answer(self, method: str, params: list[Any]) -> Any:
        """Other methods are geth's to answer."""
        if method.endswith("_setNextBlockBaseFeePerGas"):  # the gateway repeats it, and must not wait for blocks
            self.engine.wanted_fee = int(params[0], 16)
            return {"result": None}
        own = self.methods.get(method.replace("hardhat_", "anvil_"))
        try:
            if own is None:
                return self.geth.reply(method, *params)
            with self.lock:
                return {"result": own(*params)}
        except (Refused, OSError) as cause:
            return error(str(cause))

    # ---- blocks

    def tick(self) -> None:
        while not self.ended.wait(self.period - time.time() % self.period if self.period else 0.1):
            with self.lock:
                if self.period and self.is_fed:
                    self.engine.mine()

    def mine(self, blocks: str = "0x1", seconds_apart: str = "0x0") -> str:
        for _ in range(int(blocks, 16)):
            self.engine.pass_time(int(seconds_apart, 16))
            self.engine.mine()
        return hex(self.engine.head)

    def hurry(self) -> None:
        """Each block moves the clock, so it adds one only where it helps."""
        if self.is_fed:
            if not self.period or self.geth("txpool_status")["pending"] != "0x0":
                self.engine.mine()
            self.engine.finalize()

    def set(self, values: dict[str, Any]) -> None:
        owners = {"period": self, "lag": self.engine, "stall": self.engine, "hold": self.engine}
        for name, value in values.items():
            setattr(owners[name], name, value)

    # ---- the process

    def stop(self, kill: bool = False) -> None:
        self.is_fed = False
        self.geth.stop(kill)
        # For a moment after its first answers geth does not catch SIGTERM yet, and so saves nothing.
        while self.geth.process.returncode == -signal.SIGTERM:
            self.geth.start()
            self.engine.feed()
            time.sleep(1)
            self.geth.stop()

    def start(self) -> None:
        self.geth.start()
        if self.geth.height() == 0:  # with later blocks on its disk, it would wait for peers to finish a snap sync
            self.geth.stop(kill=True)
            self.geth.reset()
            self.geth.start()

    def feed(self) -> int:
        lost, self.is_fed = self.engine.feed(), True
        self.engine.await_index()
        return lost

    # ---- accounts

    def set_balance(self, who: str, wei: str) -> None:
        """To within a gwei."""
        missing = int(wei, 16) - self.geth.balance(who)
        if missing <= -abi.GWEI:
            raise Refused(f"on geth a balance can only be raised, and {who} has more")
        self.engine.add_block([], gifts=[(who, missing)])

    def set_code(self, contract: str, code: str) -> None:
        """Replaces the code in the database of the stopped geth, for all contracts that share it. Its hash stays, and
        so every block remains valid."""
        if self.geth("eth_getCode", contract, "latest") == "0x":
            raise Refused(f"on geth this needs a contract, and {contract} is none")
        key = CODE_KEY + self.geth("eth_getProof", contract, [], "latest")["codeHash"][2:]
        self.stop()
        run(*self.geth.command, "db", "put", key, code)
        self.start()
        self.feed()

    def set_storage(self, contract: str, slot: str, value: str) -> None:
        self.run_as(contract, f"0x7f{abi.word(value).hex()}7f{abi.word(slot).hex()}55", {})  # PUSH32, PUSH32, SSTORE

    def run_as(self, contract: str, code: str, call: Call) -> Any:
        """Calls a contract that has this code for one block. Returns the transaction's hash."""
        original = self.geth("eth_getCode", contract, "latest")
        self.set_code(contract, code)
        try:
            return self.include(call | {"to": contract})["transactionHash"]
        finally:
            self.set_code(contract, original)

    def include(self, call: Call) -> Any:
        """From BUILDER, in a block of its own. Returns the receipt."""
        raw = self.sign(BUILDER, call | {"gas": hex(TX_GAS_MAX), "nonce": hex(self.geth.nonce(BUILDER.address))})
        self.engine.add_block([raw])
        return self.geth("eth_getBlockReceipts", "latest")[0]

    def sign(self, key: Key, call: Call) -> str:
        number = {name: int(text, 16) for name, text in call.items() if name not in ("to", "data")}
        tip = number.get("maxPriorityFeePerGas", abi.GWEI)
        return key.signed(unsigned(
            number["nonce"], call.get("to"), number.get("value", 0),
            number.get("gas") or min(2 * int(self.geth("eth_estimateGas", call), 16), TX_GAS_MAX),
            bytes.fromhex(call.get("data", "0x")[2:]), L1_CHAIN_ID, tip,
            number.get("maxFeePerGas") or 2 * self.engine.next_fee() + tip))

    def send(self, call: Call) -> Any:
        """From a development account into the pool, or from a contract into a block."""
        sender = call["from"].lower()
        if sender in self.keys:
            nonce = self.geth.nonce(sender, "pending")
            sent = self.geth("eth_sendRawTransaction", self.sign(self.keys[sender], {"nonce": hex(nonce)} | call))
            # The pool sorts it in the background, and until then a block would leave it out.
            until("it is pending", lambda: "nonce" in call or self.geth.nonce(sender, "pending") > nonce)
            return sent
        code = self.geth("eth_getCode", sender, "latest")
        if code == "0x":
            raise Refused(f"on geth only development accounts and contracts can send, and {sender} is neither")
        copy = self.include({"data": creation(code + "00")})["contractAddress"]  # one more byte, for another hash
        return self.run_as(sender, relay(call["to"], copy), call)


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(0))
    with Control(folder=sys.argv[1], port=int(sys.argv[2]), control_port=int(sys.argv[3])) as running:
        while running.ticker.is_alive():
            time.sleep(1)
        sys.exit(running.geth.process.report())
