"""An L1 with the chain that release 0.1 left behind, upgraded once for all tests of a class, and `tandem settle`.
It has three batches, one of them final. Later ones are made by batches.c, and a mock verifier accepts any proof.
Blocks come when a test asks. The tests' arguments are TANDEM L1_BATCHES [--l1 geth] [TEST...]."""
import contextlib
import json
import sys
import unittest

from tests.lib.anvil import ETHEREUM, RETURNS_TRUE, Anvil
from tests.lib.endpoint import Endpoint
from tests.lib.geth_l1 import GethL1, history_of, take_l1_option
from tests.lib.network import Network
from tests.lib.paths import CONTRACTS, scratch, unpack_network
from tools.lib.abi import BATCH, calldata
from tools.lib.process import Process, run
from tools.lib.rpc import Refused

L1 = take_l1_option()
TANDEM, BATCHES, *CHOSEN = sys.argv[1:]
CHAIN = "0xe1aa25618fa0c7a1cfdab5d6b456af611873b629"
STRANGER = "0x70997970c51812dc3a010c7d01b50e0d17dc79c8"
DEPLOYER = "0xa0ee7a142d267c1f36714e4a8f75612f20a79720"
CHUNK, CURSOR, DAY_S = 126_976, 340, 86_400
PATIENCE_S = 240
# For the point evaluation precompile: the zero polynomial at zero.
INFINITY_OPENING = ("010657f37554c781402a22917dee2f75def7ab966d7b770905398eba3c444014" + "00" * 64 +
                    ("c0" + "00" * 47) * 2)


class Case(unittest.TestCase):
    FORK = "osaka"
    BACKED = False  # and so without deposits

    @classmethod
    def setUpClass(cls):
        net = unpack_network(cls.enterClassContext(scratch()))
        cls.ports = cls.enterClassContext(Network(TANDEM, name=""))  # for a gateway
        state, port = net / "l1/state.json", cls.ports.base + 9
        cls.l1 = cls.enterClassContext(  # geth would keep one test's "local" transactions, and add them in the next
            GethL1("--txpool.nolocals", history=history_of(state), port=port) if L1 == "geth" else
            Anvil("--hardfork", cls.FORK, *ETHEREUM[2:], "--load-state", state, port=port))
        cls.l1("anvil_addBalance", DEPLOYER, hex(10**23 * cls.BACKED))
        for _ in range(2):
            done = run(TANDEM, "l1", "upgrade", "--contracts", CONTRACTS, "--json", "--home", net / "n3", "--l1",
                       cls.l1.url, "--sender", net / "l1/deployer", "--l1.confirmations", "latest",
                       *["--back"] * cls.BACKED)
            cls.l1("anvil_mine", "0x2", hex(100))
        cls.l1("anvil_setCode", json.loads(done.stdout)["verifier"], RETURNS_TRUE)
        with contextlib.suppress(Refused):  # L1 loads the trusted setup, for longer than the daemon waits
            cls.l1("eth_call", {"to": f"0x{10:040x}", "data": "0x" + INFINITY_OPENING}, "latest")
        cls.l1("evm_setIntervalMining", 0)

    def setUp(self):
        self.net = unpack_network(self.enterContext(scratch()))
        self.home, self.process, self.count = self.net / "n3", None, 3
        for path in (*(self.home / "l1").glob("*.db*"), self.home / "data/l1/status.json"):
            path.unlink()
        self.addCleanup(self.l1, "anvil_dropAllTransactions")
        self.addCleanup(self.l1, "evm_revert", self.l1("evm_snapshot"))
        self.endpoint = self.enterContext(Endpoint(self.l1.url))
        self.addCleanup(self.stop)

    def add(self, size, version=2):
        """Returns the new batch's data."""
        done = run(BATCHES, "add", self.net, self.count, version, size)
        self.count += 1
        return bytes.fromhex(done.stdout)

    def settle(self, *options):
        self.process = Process(TANDEM, "settle", "--home", self.home, "--l1.endpoints", self.endpoint.url,
                               "--l1.resubmit_after", "1s", *options, log=self.home / "settle.log")

    def stop(self):
        if self.process is not None:
            self.process.close()

    def wait(self, what, condition, mining=True, seconds=PATIENCE_S):
        """A block comes after each of the daemon's looks at L1."""
        seen = [self.endpoint.calls["eth_getBlockByNumber"]]

        def look():
            if condition():
                return True
            if mining and self.endpoint.calls["eth_getBlockByNumber"] > seen[0]:
                seen[0] = self.endpoint.calls["eth_getBlockByNumber"]
                self.mine()
            return False

        self.process.until(what, look, seconds)

    def mine(self, seconds=1):
        self.l1.pass_time(seconds)

    def peer(self, name):
        return self.l1.address(CHAIN, name + "()")

    def send(self, data, sender=STRANGER, to=CHAIN, value=0):
        sent = self.l1.submit(sender, to, data, value, 2_000_000)
        self.mine()
        self.assertEqual(self.l1("eth_getTransactionReceipt", sent)["status"], "0x1")

    def commit_without_data(self):
        self.send("0x" + run(BATCHES, "calls", self.net, self.count - 1).stdout.split()[0])

    def prove(self, number):
        self.send("0x" + run(BATCHES, "calls", self.net, number).stdout.split()[1])

    def committed(self):
        self.wait("the commit", lambda: self.l1.read(CHAIN, "status()")[0] == self.count)

    def fetch(self, *sources, number=None, url=None):
        number = self.count - 1 if number is None else number
        sources = sources if url else (*self.l1.blob_flags[1:], *sources)
        return run(BATCHES, "fetch", self.net, number, url or self.l1.url, *sources, code=None)

    def assert_published(self, data, *sources, **where):
        done = self.fetch(*sources, **where)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertTrue(done.stdout.split() == [data.hex(), data[-CURSOR:].hex()], "other data came back")

    def selector(self, function):
        chunks = "(uint32,bytes32,bytes32,bytes32,bytes,bytes)[]"
        return calldata({"publish": f"publish({chunks})",
                         "commit": f"commitChunks({BATCH},uint256,bytes,{chunks})"}[function])

    def sent(self, function):
        """The accepted transactions that call it, one for each nonce; those of the first batches' cursors left out."""
        selector = bytes.fromhex(self.selector(function)[2:])
        return list({tx.nonce: tx for tx in self.endpoint.accepted
                     if tx.data[:4] == selector and b"TandemState1" not in tx.data}.values())

    def blobs(self, function):
        return [tx.blobs for tx in self.sent(function)]
