"""`tandem testnet up --chains 2`, driven as users drive it."""
import contextlib

from tests.lib.commands import Command
from tests.lib.network import PROVER, Network
from tools.lib.abi import ZERO
from tools.lib.ports import free_base
from tools.lib.rpc import Refused

DELIVERED, RETURNED = 1, 2


class Chain(Network):
    """One of two. L1's clock is that of both."""
    other: Chain
    gateway = property(lambda self: self.l1.address(self.bridge, "l2Gateway()"))

    def homes_on_l1(self):
        return [*self.dir.glob("n[0-9]"), *self.other.dir.glob("n[0-9]")]

    def await_contracts(self):
        super().await_contracts()
        log = (self.dir / "l1/deploy.log").read_text()
        assert "the chain is on L1" in log, log

    def has_l2_bridge(self):
        return self.l2("eth_getCode", self.l2_bridge, "latest") != "0x"

    def reaches_other(self):
        return self.has_l2_bridge() and self.l2.read(self.l2_bridge, "announced(uint64)", self.other.chain_id) == [1]

    def owns(self, token, who):
        """On this chain, by the token's address on L1."""
        with contextlib.suppress(Refused, IndexError):
            return self.l2.balance(who, token=token if token == ZERO else self.l2_token)
        return 0

    def outcome(self, sent):
        """Of a result of `tandem bridge transfer` on the other chain."""
        return self.l2.read(self.l2_bridge, "outcome(uint64,uint64,uint64)", self.other.chain_id, sent["batch"],
                            sent["index"])[0]


class Pair(Chain):
    """The first of a network's two `chains`."""

    def __init__(self, tandem, folder=None, **options):
        super().__init__(tandem, folder, base=free_base(2), **options)
        self.other = self.enter_context(Chain(tandem, self.folder / "second", base=self.base + 100, **options))
        self.other.dir, self.other.l1, self.other.other = self.dir / "chain2", self.l1, self
        self.chains = self, self.other

    def up(self, *options, waits=False):
        screen = super().up("--chains", 2, *options, waits=waits)
        self.other.keys = self.keys
        return screen

    def resume(self, *options):
        """Without a worker."""
        self.up("--prover", "cpu", *options)
        self.stop("services", PROVER)

    def relay(self, *options, urls=None) -> Command:
        """In place of the network's own relayer."""
        return self.start("relay", *urls or (self.l2, self.other.l2), "--l1", self.l1, "--l1.resubmit_after=5s",
                          "--sender", self.dir / "l1/relayer", "--home", self.dir / "l1/relay", *options)
