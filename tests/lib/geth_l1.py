"""A real geth as an L1 with mainnet's rules, and with the interface of anvil.py."""
import argparse
import json
import sys

from testnet.l1.geth.control import Control
from testnet.l1.geth.geth import GETH, NO_GETH
from tests.lib.anvil import L1
from tests.lib.counted import skip_unless
from tools.lib.crypto import rlp
from tools.lib.rpc import Client
from tools.lib.wallet import unsigned

CONTROLLED = ("anvil_", "evm_", "control_", "eth_accounts", "eth_sendTransaction")


class GethClient(L1):
    """`url` is geth itself. The methods that it lacks go to the control port, which is also the `beacon` API."""

    def __init__(self, url, control):
        super().__init__(url)
        self.control, self.beacon, self.blob_flags = Client(control), control, ("--l1.beacon", control)

    def reply(self, method, *params):
        return self.control.reply(method, *params) if method.startswith(CONTROLLED) else super().reply(method, *params)

    def hurry(self):
        self("control_hurry")

    def drop(self, tx):
        """And all others: geth can only empty its pools. Within a minute it takes back those without blobs."""
        self("anvil_dropAllTransactions")

    def reorg(self, depth, fate="drop"):
        """With the fate "pool", the pools keep what they have, and take back what they can."""
        self("anvil_reorg", depth, [])
        if fate == "drop":
            self("anvil_dropAllTransactions")

    def submit(self, sender, to, data="0x", value=0, gas=None) -> str:
        """From a development account or a contract."""
        if value and sender.lower() in self("eth_accounts"):
            self("anvil_addBalance", sender, hex(value))
        return self("eth_sendTransaction", {"from": sender, "to": to, "data": data, "value": hex(value),
                                            **({"gas": hex(gas)} if gas else {})})

    def set(self, **values):
        """Control's `period`, and Engine's `lag`, `stall` and `hold`."""
        self("control_set", values)

    def stop(self, kill=False):
        self("control_stop", kill)

    def start(self, feed=True) -> int:
        """Until it is fed, geth serves the head that it came back with, and no block is made."""
        self("control_start")
        return self.feed() if feed else 0

    def feed(self) -> int:
        """Returns the number of blocks that geth had lost."""
        return self("control_feed")


class GethL1(GethClient):
    """Runs until its context ends. The arguments are Control's."""

    def __init__(self, *flags, **options):
        self.running = Control(*flags, **options)
        super().__init__(self.running.geth.url, self.running.url)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.running.close()


def take_l1_option() -> str:
    """Removes `--l1 anvil|geth` from the program's arguments. Skips the program if that geth is missing."""
    parser = argparse.ArgumentParser(add_help=False)
    parser.add_argument("--l1", choices=("anvil", "geth"), default="anvil")
    options, sys.argv[1:] = parser.parse_known_args()
    skip_unless(GETH or options.l1 != "geth", NO_GETH)
    return options.l1


def history_of(state_file):
    """Control's `history` from what an anvil has saved. Its transactions must be signed, and of type 2."""
    def raw(tx):
        nonce, value, gas, chain, tip, cap, *signature = (int(tx[name], 16) for name in (
            "nonce", "value", "gas", "chainId", "maxPriorityFeePerGas", "maxFeePerGas", "yParity", "r", "s"))
        fields = unsigned(nonce, tx.get("to"), value, gas, bytes.fromhex(tx["input"][2:]), chain, tip, cap)
        return "0x02" + rlp(fields + signature).hex()
    blocks = {}
    for block in sorted(json.loads(state_file.read_text())["blocks"], key=lambda b: int(b["header"]["timestamp"], 16)):
        blocks.setdefault(int(block["header"]["number"], 16), block)  # each start of anvil adds a later block 0
    return [(int(block["header"]["timestamp"], 16), [raw(one["transaction"]) for one in block["transactions"]])
            for _, block in sorted(blocks.items())]


class Hardhat(L1):
    def hurry(self):
        """Does nothing, since Hardhat 3.18 crashes if it mines on request twice within one block's time."""


def local_l1(kind, base) -> L1:
    """A client of the L1 of `tandem testnet up --l1 KIND --base-port BASE`."""
    url = f"http://127.0.0.1:{base + 9}"
    if kind == "geth":
        return GethClient(url, f"http://127.0.0.1:{base + 19}")
    return Hardhat(url) if kind == "hardhat" else L1(url)
