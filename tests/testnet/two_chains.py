"""`tandem testnet up --chains 2`, driven as users drive it: for the test of transfers and for the chains walk."""
import contextlib
import json
import time

from rollup import NO_TOKEN, PATIENCE_S, ROOT, SETTLE, Refused, Rollup, address_of, ask, holds, read
from waiting import free_base, until

# In testnet.json's "services" (testnet/network.h).
RELAYER = SETTLE + 64 + 5
FINALITY_S = 10
DELIVERED, RETURNED = 1, 2


def compiled(source, name):
    """Creation code that `tandem l1 build` has made."""
    return json.loads((ROOT / f"build/forge/out/{source}.sol/{name}.json").read_text())["bytecode"]["object"]


class Chain(Rollup):
    """One of two. L1's clock is that of both."""
    other = None

    def warp(self, seconds):
        super().warp(seconds)
        for home in self.other.dir.glob("n[0-9]"):
            self.set_clock(home)

    def await_l1(self, what, condition, seconds=PATIENCE_S):
        """While L1 makes blocks faster, so that their finality comes sooner."""
        def look():
            value = condition()
            if not value:
                self.hurry()
                time.sleep(0.3)
            return value
        return until(what, look, seconds)

    def await_contracts(self):
        super().await_contracts()
        log = (self.dir / "l1/deploy.log").read_text()
        assert "the chain is on L1" in log, log
        self.l2_bridge = self.contracts["l2Bridge"]
        self.l2_token = address_of(read(self.l1, self.bridge, "l2Token(address)", self.token)[0])
        self.gateway = address_of(read(self.l1, self.bridge, "l2Gateway()")[0])

    def has_l2_bridge(self):
        return ask(self.l2, "eth_getCode", self.l2_bridge, "latest") != "0x"

    def reaches_other(self):
        return self.has_l2_bridge() and read(self.l2, self.l2_bridge, "announced(uint64)", self.other.chain_id) == [1]

    def backing(self, token, block="latest"):
        return read(self.l1, self.bridge, "balance(uint64,address)", self.chain_id, token, block=block)[0]

    def owns(self, token, who):
        """On this chain, by the token's address on L1."""
        with contextlib.suppress(Refused, IndexError):
            return holds(self.l2, token if token == NO_TOKEN else self.l2_token, who)
        return 0

    def outcome(self, sent):
        """Of a result of `tandem bridge transfer` on the other chain."""
        return read(self.l2, self.l2_bridge, "outcome(uint64,uint64,uint64)", self.other.chain_id, sent["batch"],
                    sent["index"])[0]


@contextlib.contextmanager
def two_chains(tandem, folder, *options):
    """Both chains, in `folder`."""
    with Chain(tandem, folder, "--chains", "2", *options, base=free_base(2)) as first:
        second = Chain(tandem, folder / "second", base=first.base + 100)
        second.dir, second.l1 = first.dir / "chain2", first.l1
        (second.folder / "logs").mkdir(parents=True)
        first.callback(second.close)
        second.describe([account.key for account in first.accounts])
        first.other, second.other = second, first
        yield first, second
