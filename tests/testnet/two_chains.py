"""`tandem testnet up --chains 2`, driven as users drive it: for the test of transfers and for the chains walk."""
import contextlib

from tests.lib.abi import ZERO
from tests.lib.network import Network
from tests.lib.ports import free_base
from tests.lib.rpc import Refused

DELIVERED, RETURNED = 1, 2


class Chain(Network):
    """One of two. L1's clock is that of both."""
    other = None

    def homes_on_l1(self):
        return [*self.dir.glob("n[0-9]"), *self.other.dir.glob("n[0-9]")]

    def await_contracts(self):
        super().await_contracts()
        log = (self.dir / "l1/deploy.log").read_text()
        assert "the chain is on L1" in log, log
        self.l2_bridge = self.contracts["l2Bridge"]
        self.l2_token = self.l1.address(self.bridge, "l2Token(address)", self.token)
        self.gateway = self.l1.address(self.bridge, "l2Gateway()")

    def has_l2_bridge(self):
        return self.l2("eth_getCode", self.l2_bridge, "latest") != "0x"

    def reaches_other(self):
        return self.has_l2_bridge() and self.l2.read(self.l2_bridge, "announced(uint64)", self.other.chain_id) == [1]

    def backing(self, token, block="latest"):
        return self.l1.read(self.bridge, "balance(uint64,address)", self.chain_id, token, block=block)[0]

    def owns(self, token, who):
        """On this chain, by the token's address on L1."""
        with contextlib.suppress(Refused, IndexError):
            return self.l2.balance(who, token=token if token == ZERO else self.l2_token)
        return 0

    def outcome(self, sent):
        """Of a result of `tandem bridge transfer` on the other chain."""
        return self.l2.read(self.l2_bridge, "outcome(uint64,uint64,uint64)", self.other.chain_id, sent["batch"],
                            sent["index"])[0]


@contextlib.contextmanager
def two_chains(tandem, folder, *options, waits=False):
    """Both chains, in `folder`."""
    with Chain(tandem, folder, base=free_base(2)) as first:
        first.up_with_l1("--chains", 2, *options, waits=waits)
        second = first.enter_context(Chain(tandem, first.folder / "second", base=first.base + 100))
        second.dir, second.l1, second.keys = first.dir / "chain2", first.l1, first.keys
        first.other, second.other = second, first
        yield first, second
