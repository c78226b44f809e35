"""Commands of tandem on a local network, and the users who give them."""
import json

from tests.lib.anvil import cast
from tests.lib.paths import secret
from tools.lib import abi
from tools.lib.process import Process, run
from tools.lib.waiting import PATIENCE_S
from tools.lib.wallet import Key


class Command(Process):
    """A process of tandem with its standard output in a file of its own."""

    def __init__(self, net, words, log):
        self.net, self.out = net, log.with_suffix(".out")
        log.write_text("")
        with open(self.out, "w") as out:
            super().__init__(net.tandem, *words, log=log, stdout=out)

    def text(self) -> str:
        return self.out.read_text() + super().text()

    def finish(self, code=0, seconds=PATIENCE_S) -> Command:
        """L1 makes blocks faster meanwhile, so that the command need not wait for their finality."""
        self.net.await_end(self, code, seconds)
        return self

    def result(self, code=0, seconds=PATIENCE_S):
        return json.loads(self.finish(code, seconds).out.read_text() or "null")


class Account:
    """A user's key, with a key file and a home of its own."""

    def __init__(self, net, name, key):
        self.net, self.key, self.address = net, key, Key(key).address
        self.file, self.home = secret(net.folder / f"key{name}", key[2:] + "\n"), net.folder / f"user{name}"

    def flags(self):
        return "--sender", self.file, "--home", self.home, "--l1", self.net.l1, "--rpc", self.net.l2, "--json"

    def start(self, *words) -> Command:
        return self.net.start(*words, *self.flags())

    def run(self, *words, code=0):
        return self.start(*words).result(code)

    def unhurried(self, *words):
        """As run(), while L1 keeps its own pace."""
        return run(self.net.tandem, *words, *self.flags()).json()

    def cast(self, rpc, *words) -> str:
        """`cast send`, on L1 at the node's price: after empty blocks cast would tip one wei, less than geth takes."""
        fees = ["--legacy"] if str(rpc) == str(self.net.l1) else []
        return cast("send", "--private-key", self.key, "--rpc-url", rpc, *fees, *words)

    def send(self, rpc, *words):
        """Returns the receipt, which must be of a success."""
        receipt = json.loads(self.cast(rpc, "--json", *words))
        assert receipt["status"] == "0x1", receipt
        return receipt

    def create(self, rpc, code, *values, value=0):
        return self.send(rpc, "--value", value, "--create", code + abi.encode(*values).hex())["contractAddress"]
