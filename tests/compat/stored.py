"""The networks that release 0.2 left behind (tests/fixtures/release-0.2), continued by another build."""
import json
import tarfile

from tests.lib import ports
from tests.lib.abi import ETHER
from tests.lib.counted import expect
from tests.lib.network import PROVER, Network
from tests.lib.paths import FIXTURES

FRIEND = "0x" + "f1" * 20  # gets each chain's withdrawal of 2 ether


def forget_ports(home, base):
    """Of the stored run, since another test may have them now. The address book is signed, and cannot be edited."""
    (home / "data/peers.txt").unlink(missing_ok=True)
    genesis = json.loads((home / "genesis.json").read_text())
    for node, validator in enumerate(genesis["validators"]):
        validator["port"] = base + 10 * node + ports.SERVERS["p2p.listen"]
    (home / "genesis.json").write_text(json.dumps(genesis))


class Stored(Network):
    """The first of a network's two chains. Each of `chains` has `expected`, its part of expected.json."""

    def __init__(self, tandem, name, folder=None):
        super().__init__(tandem, folder, base=ports.free_base(2))
        with tarfile.open(FIXTURES / f"release-0.2/{name}.tar.xz") as archive:
            archive.extractall(self.folder)
        second = self.enter_context(Network(tandem, self.folder / "second", base=self.base + 100))
        second.dir, second.l1 = self.dir / "chain2", self.l1
        expected = json.loads((self.folder / "expected.json").read_text())
        self.chains, self.deposit = (self, second), expected["deposit"]
        self.expected, second.expected = expected["chains"]
        for chain in self.chains:
            for home in chain.dir.glob("n[0-9]"):
                forget_ports(home, chain.base)

    def resume(self):
        """Without a worker."""
        self.up("--prover", "cpu")
        self.stop("services", PROVER)
        self.chains[1].keys = self.keys


def claim(chain):
    """The stored withdrawal, once its batch is finalized."""
    before = chain.l1.balance(FRIEND)
    claims = chain.accounts[1].run("bridge", "claim", chain.expected["withdrawal"])["claims"]
    expect([one["status"] for one in claims], ["claimed"], "claims")
    expect(chain.l1.balance(FRIEND) - before, 2 * ETHER, "what the recipient got")
