"""A chain's contracts on an L1 of the test's own."""
import contextlib

from tests.lib.anvil import L1, RETURNS_TRUE
from tools.lib import abi
from tools.lib.waiting import PATIENCE_S, wait_for
from tools.lib.wallet import DEV_KEYS, Key, unsigned

PROVEN = "Proven(uint64,bytes32)"
PROVE_GAS = 2_000_000  # it depends on the block that takes the call, so an estimate can fall short


def receipts(l1, senders):
    """Of all transactions so far from these accounts, which are in lower case."""
    return [receipt for block in l1.many("eth_getBlockReceipts", ([hex(n)] for n in range(l1.height() + 1)))
            for receipt in block if receipt["from"] in senders]


class Settlement:
    l1: L1
    chain: str
    contracts: dict[str, str]
    prover = Key(DEV_KEYS[8])  # the beneficiary of proofs

    def read(self, contract, *call, block="latest") -> int:
        """The first word that the contract of that name returns."""
        return self.l1.read(self.contracts[contract], *call, block=block)[0]

    def events(self, signature):
        """The chain's, by batch number."""
        return {int(log["topics"][1], 16): log for log in self.l1.logs(self.chain, abi.topic(signature))}

    def status(self):
        return self.l1.status(self.chain)

    def batch(self, number) -> list[int]:
        """As L1 has it, in the order of abi.BATCH_FIELDS."""
        topics = abi.topic(f"Committed(uint64,bytes32,{abi.BATCH})"), "0x" + abi.word(number).hex()
        return abi.words(self.l1.logs(self.chain, *topics)[-1]["data"])

    def await_commit(self, height) -> int:
        wait_for(f"block {height} is committed", lambda: self.status()["lastBlock"] >= height)
        return self.status()["committed"]

    def await_finality(self, batches):
        wait_for(f"{batches} batches are final", lambda: self.status()["finalized"] >= batches)

    def await_pooled(self, is_wanted) -> str:
        """The hash of such a transaction, while L1 is paused. Others get a block, since it may wait for them."""
        def look():
            pool = self.l1.pool()
            wanted = list(filter(is_wanted, pool))
            if pool and not wanted:
                self.l1.mine()
            return wanted
        return wait_for("a transaction in L1's pool", look)[0]["hash"]

    def mock_verifier(self):
        """Makes it accept everything. Returns its address and its code so far."""
        entry = self.read("council", "entryOf(uint64)", 2)
        verifier = self.l1.address(self.l1.address(self.chain, "verifierHub()"), "programOf(uint64)", entry)
        code = self.l1("eth_getCode", verifier, "latest")
        if code != RETURNS_TRUE:
            self.l1.set_code(verifier, RETURNS_TRUE)
        return verifier, code

    @contextlib.contextmanager
    def mocked(self):
        """Meanwhile `l1 verify` fails, and no validator becomes ready for a new version."""
        verifier, code = self.mock_verifier()
        yield
        if code != RETURNS_TRUE:
            self.l1.set_code(verifier, code)

    def mock_prove(self, account=None, batches=0):
        """Has the mock verifier accept so many batches, by default all that are committed."""
        status, key = self.status(), Key(account.key) if account else self.prover
        ends = max(status["proven"] - 1, 0), (batches or status["committed"]) - 1
        parent, last = (tuple(self.batch(n)) for n in ends)
        data = abi.calldata(f"proveFrom(uint64,{abi.BATCH},{abi.BATCH},address)", status["proven"], parent, last,
                            key.address)
        raw = key.signed(unsigned(self.l1.nonce(key.address, "pending"), self.chain, 0, PROVE_GAS,
                                  bytes.fromhex(data[2:]), int(self.l1("eth_chainId"), 16), abi.GWEI, 100 * abi.GWEI))
        receipt = self.l1.receipt(self.l1("eth_sendRawTransaction", raw), seconds=PATIENCE_S)
        assert receipt["status"] == "0x1", receipt
