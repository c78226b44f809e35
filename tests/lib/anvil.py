"""An L1 that a test controls, and the compiled contracts."""
import contextlib
import fcntl
import json
import pathlib

from testnet.l1.geth.engine import FINALITY_BLOCKS, TX_GAS_MAX
from tests.lib.paths import ANVIL, CAST, CONTRACTS, FORGE, FORGE_OUT, ROOT
from tools.lib import abi
from tools.lib.ports import free_port
from tools.lib.process import Process, run
from tools.lib.rpc import Client

# As on Ethereum, but a block is final after FINALITY_BLOCKS more, as on a local network's L1.
ETHEREUM = ("--hardfork", "osaka", "--gas-limit", 60_000_000, "--slots-in-an-epoch", 4)
RETURNS_TRUE = "0x60015f5260205ff3"  # code that answers every call so
NO_ANVIL = "no anvil for this machine among npm's packages (make npm)"
NO_FOUNDRY = "no anvil, forge and cast for this machine among npm's packages (make npm)"


def cast(*words) -> str:
    return run(CAST, *words).stdout.strip()


def build_contracts(tandem, folder=CONTRACTS):
    """Makes the folder match the sources, which the committed one does already."""
    if folder != FORGE_OUT:
        return
    with open(ROOT / "foundry.toml") as lock:  # another test may be at it
        fcntl.flock(lock, fcntl.LOCK_EX)
        run(tandem, "l1", "build", ROOT, timeout=None)


def artifact(source, name=None, folder=CONTRACTS):
    """Only those in FORGE_OUT have more than ABI and code."""
    return json.loads((folder / f"{source}.sol/{name or source}.json").read_text())


def selector(compiled, function) -> bytes:
    """Of an artifact's function, by its name alone."""
    item = next(item for item in compiled["abi"] if item["type"] == "function" and item["name"] == function)
    return bytes.fromhex(abi.calldata(function + abi.canonical(item["inputs"]))[2:])


def bytecode(source, name=None) -> str:
    return artifact(source, name)["bytecode"]["object"]


def compile_contract(source, name) -> str:
    """The bytecode of a contract that `tandem l1 build` leaves out."""
    run("flock", "foundry.toml", FORGE, "build", "--quiet", source, cwd=ROOT)
    return artifact(pathlib.Path(source).stem, name, FORGE_OUT)["bytecode"]["object"]


class L1(Client):
    """A client of an anvil."""
    blob_flags: tuple[str, ...] = ()  # what a command needs to read this L1's blobs

    def mine(self, blocks=1, seconds_apart=None):
        self("anvil_mine", hex(blocks), *([] if seconds_apart is None else [hex(seconds_apart)]))

    def hurry(self):
        """Makes the newest block final, without moving the clock."""
        self.mine(FINALITY_BLOCKS, 0)

    def pass_time(self, seconds):
        self("evm_increaseTime", seconds)
        self("evm_mine")

    @contextlib.contextmanager
    def paused(self):
        """Blocks come only by mine(), and afterwards every second."""
        self("evm_setIntervalMining", 0)
        try:
            yield
        finally:
            self("evm_setIntervalMining", 1)

    def pool(self):
        """The pending transactions. geth leaves out those with blobs."""
        return [tx for sent in self("txpool_content")["pending"].values() for tx in sent.values()]

    def drop(self, tx):
        self("anvil_dropTransaction", tx)

    def reorg(self, depth):
        """Replaces the newest blocks by empty ones, and empties the pool."""
        self("anvil_reorg", depth, [])
        self("anvil_dropAllTransactions")

    def snapshot(self):
        return self("evm_snapshot")

    def revert(self, snapshot) -> bool:
        return self("evm_revert", snapshot)

    def set_code(self, contract, code):
        self("anvil_setCode", contract, code)

    def set_storage(self, contract, slot, value):
        self("anvil_setStorageAt", contract, hex(slot), f"0x{value:064x}")

    def set_balance(self, who, wei):
        self("anvil_setBalance", who, hex(wei))

    def submit(self, sender, to, data="0x", value=0, gas=None) -> str:
        """From any address, which is given the ether for it. Returns the hash."""
        self("anvil_impersonateAccount", sender)
        self("anvil_addBalance", sender, hex(value + abi.ETHER))
        call = {"from": sender, "to": to, "data": data, "value": hex(value)}
        # anvil's own limit has no margin, and a call that stores the time costs more in the next block.
        gas = gas or min(2 * int(self("eth_estimateGas", call), 16), TX_GAS_MAX)
        return self("eth_sendTransaction", call | {"gas": hex(gas)})

    def send(self, *transaction, **options):
        """As submit(); returns the receipt, which must be of a success."""
        receipt = self.receipt(self.submit(*transaction, **options))
        assert receipt["status"] == "0x1", (transaction, receipt)
        return receipt

    def status(self, chain):
        names = ("committed", "proven", "finalized", "lastBlock", "lastTime", "consumed", "epochs", "frozen")
        return dict(zip(names, self.read(chain, "status()")))


class Anvil(L1):
    """Runs until its context ends."""

    def __init__(self, *options, host="127.0.0.1", port=None):
        port = port or free_port()
        super().__init__(f"http://{host}:{port}")
        self.process = Process(ANVIL, "--host", host, "--port", port, "--quiet", *options)
        self.process.until("anvil", lambda: self("eth_chainId"), ignore=OSError)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.stop(seconds=10)  # it removes its cache on disk
        self.process.close()
