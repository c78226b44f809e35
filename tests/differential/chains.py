"""Tandem and geth with the same accounts and blocks.

Two validators make the blocks, and pausing the second holds the head still. geth is given each block with its
transactions, time, PREVRANDAO and fee recipient. So numbers, gas and balances agree, and only block hashes have to be
translated."""
import contextlib
import json
import shutil
import signal
import time

from testnet.l1.geth.geth import Geth
from tests.differential.assembler import word
from tests.lib.network import Network
from tools.lib.process import run
from tools.lib.rpc import fetch, request, websocket
from tools.lib.waiting import until

BASE_FEE = hex(1500)
NO_HASH = "0x" + "ab" * 32
PATIENCE_S = 180
BLOCK_TXS = 20  # few, since each trace runs those before it in its block again
BATCH_CALLS = 40  # of which the step logs fit into one answer
QUIET_S = 0.5


def geth_genesis(ours):
    by_block = "homestead eip150 eip155 eip158 byzantium constantinople petersburg istanbul berlin london".split()
    blobs = {"target": 6, "max": 9, "baseFeeUpdateFraction": 5007716}
    request_queues = "00000961ef480eb55e80d19ad83579a64c007002", "0000bbddc7ce488642fb579f8b00f3a590007251"

    def padded(storage):
        """geth takes only whole bytes."""
        return {f"0x{int(slot, 16):064x}": f"0x{int(value, 16):064x}" for slot, value in storage.items()}
    alloc = {at: account | {"storage": padded(account.get("storage", {}))} for at, account in ours["alloc"].items()}
    return {
        "config": {"chainId": ours["chainId"], "terminalTotalDifficulty": 0, "depositContractAddress": "0x" + "dc" * 20,
                   "blobSchedule": {"cancun": blobs, "prague": blobs}, **{f"{fork}Block": 0 for fork in by_block},
                   **{f"{fork}Time": 0 for fork in ("shanghai", "cancun", "prague", "osaka")}},
        "timestamp": hex(ours["timestampMs"] // 1000), "gasLimit": hex(ours["gasLimit"]), "difficulty": "0x0",
        "baseFeePerGas": BASE_FEE, "gasUsed": hex(ours["gasLimit"] // 2),  # so that block 1 has that fee too
        "coinbase": ours["feeVault"],
        "alloc": alloc | {at: {"balance": "0x0", "code": "0x00"} for at in request_queues}}


class Socket:
    """A WebSocket that keeps the notifications which arrive before an answer."""

    def __init__(self, stack, port):
        _, self.messages = stack.enter_context(websocket(("127.0.0.1", port), request("eth_chainId"),
                                                         timeout=PATIENCE_S))
        self.notifications = []
        next(self.messages)

    def reply(self, method, *params):
        message = self.messages.send(request(method, *params))
        while "id" not in message:
            self.notifications.append(message["params"])
            message = next(self.messages)
        return message

    def heard(self, subscription=None):
        self.reply("eth_chainId")
        return [one["result"] for one in self.notifications if one["subscription"] == subscription]


class Chains(contextlib.ExitStack):
    """Whatever comes in pairs here has Tandem's first."""

    def __init__(self, tandem, alloc):
        super().__init__()
        net = self.enter_context(Network(tandem))
        genesis = self._found(net, alloc)
        self.tandem = net.l2
        self.geth = self.enter_context(Geth(geth_genesis(genesis), "--miner.gaslimit", genesis["gasLimit"],
                                            "--miner.pending.feeRecipient", genesis["feeVault"], "--miner.gasprice=1",
                                            "--verbosity=1", archive=True))
        first, self.second = net.start_node(0), net.start_node(1)
        first.until("the node", lambda: net.head() >= 0, PATIENCE_S)
        first.until("version 4", lambda: net.protocol() == 4, PATIENCE_S)  # earlier blocks stay empty
        self.nodes, self.sockets = (self.tandem, self.geth), (Socket(self, net.base + 1), Socket(self, self.geth.port))
        self.blocks = []  # Tandem's
        self.hashes = []  # a pair for each block, in hex digits
        self.times = []  # likewise, for the blocks that share a second with their parent, which geth does not allow
        self.sent = {}  # hashes of transactions, by name
        self.mine()

    @staticmethod
    def _found(net, alloc):
        net.make_homes("-n", 2, "--prover", "off")
        genesis = json.loads((net.home() / "genesis.json").read_text()) | {"baseFee": BASE_FEE, "baseFeeMin": "0x7"}
        genesis["alloc"] |= alloc
        for home in net.home(0), net.home(1):  # that is another chain, on which these keys have signed nothing
            (home / "genesis.json").write_text(json.dumps(genesis))
            shutil.rmtree(home / "data")
            (home / "data").mkdir(0o700)
            for file in home.glob("guard.db*"):
                file.unlink()
            run(net.tandem, "guard", "new", "--never-signed", "--home", home)
        return genesis

    head = property(lambda self: len(self.blocks) - 1)
    full_blocks = property(lambda self: [block for block in self.blocks if block["transactions"]])

    # ---- blocks

    def _await(self, what, condition):
        def look():
            for socket in self.sockets:
                socket.heard()  # answers the server's pings
            return condition()
        until(what, look, PATIENCE_S)

    def mine(self):
        """Until all that was sent is in a block, and a further block follows it."""
        self.second.send_signal(signal.SIGCONT)
        self._await("an empty pool", lambda: self.tandem("txpool_status")["pending"] == "0x0")
        self._await("receipts", lambda: all(self.tandem("eth_getTransactionReceipt", tx) for tx in self.sent.values()))
        last = self.tandem.height()
        self._await("another block", lambda: self.tandem.height() > last)
        if self.sent:  # a node whose head has stood still for long says that it is syncing, so this is asked here
            self._await("eth_syncing is false", lambda: all(node("eth_syncing") is False for node in self.nodes))
        self.second.send_signal(signal.SIGSTOP)
        while self.follow():
            time.sleep(QUIET_S)

    def follow(self) -> bool:
        """Gives geth the blocks that it lacks, if any. Votes under way can finish one after the pause."""
        lacking = range(len(self.blocks), self.tandem.height() + 1)
        for number in lacking:
            block = self.tandem.block(number)
            if number > 0:
                timestamp = hex(max(self.geth.time() + 1, int(block["timestamp"], 16)))
                if timestamp != block["timestamp"]:
                    self.times.append((block["timestamp"][2:], timestamp[2:]))
                self.geth("testing_commitBlockV1",
                          {"timestamp": timestamp, "prevRandao": block["mixHash"], "withdrawals": [],
                           "suggestedFeeRecipient": block["miner"], "parentBeaconBlockRoot": word(0)},
                          self.tandem.many("eth_getRawTransactionByHash", [[tx] for tx in block["transactions"]]), "0x")
            self.hashes.append((block["hash"][2:], self.geth.block(number)["hash"][2:]))
            self.blocks.append(block)
        if lacking:
            until("geth's index", lambda: "result" in self.geth.reply("eth_getTransactionReceipt", NO_HASH))
            until("geth's pool", lambda: self.geth("txpool_status")["pending"] == "0x0")
        return bool(lacking)

    # ---- questions

    def _translate(self, text, to_geth=False):
        for ours, theirs in self.hashes:
            text = text.replace(ours, theirs) if to_geth else text.replace(theirs, ours)
        return text

    def from_geth(self, value):
        return json.loads(self._translate(json.dumps(value)))

    def post(self, body):
        """The pair of answers; None for an empty one."""
        theirs = fetch(self.geth, self._translate(json.dumps(body), to_geth=True).encode()).decode()
        return json.loads(fetch(self.tandem, body) or "null"), json.loads(self._translate(theirs) or "null")

    def ask(self, calls):
        """Yields the pair of replies to each (method, *params)."""
        for at in range(0, len(calls), BATCH_CALLS):
            batch = [request(*call, number=number) for number, call in enumerate(calls[at:at + BATCH_CALLS])]
            yield from zip(*self.post(batch), strict=True)

    def offer(self, tx):
        """The pair of replies, once geth's pool has promoted what it can, which it does in the background."""
        def promoted():
            queued = self.geth("txpool_inspect")["queued"]
            return all(str(self.geth.nonce(sender, "pending")) not in nonces for sender, nonces in queued.items())
        replies = self.post(request("eth_sendRawTransaction", tx))
        until("geth's pool", promoted)
        return replies
