#!/usr/bin/env python3
"""Two local networks at once, as a dapp's CI starts them: mock proofs, free ports and JSON. Nothing mines for them, so
what settles here settles for users. Usage: mock_proofs.py TANDEM"""
import concurrent.futures
import json
import socket
import sys
import unittest

from tests.lib.anvil import NO_ANVIL, build_contracts
from tests.lib.counted import run_counted
from tests.lib.network import Network
from tests.lib.paths import ANVIL
from tests.lib.simulator import enter_simulator
from tools.lib.abi import ETHER
from tools.lib.process import run
from tools.lib.rpc import Client, page
from tools.lib.waiting import wait_for
from tools.lib.wallet import FRIEND, PAYEE, Key

BINARY = sys.argv.pop()
SAYS_SO = "mock proofs: L1 accepts every batch without a proof"
ELEVENTH = "0xBcd4042DE499D14e55001CcbB24a551F3b954096"  # of Hardhat's accounts
HOLDER = "0x" + "a1" * 20


@unittest.skipUnless(ANVIL, NO_ANVIL)
class MockProofs(unittest.TestCase):
    """`four` has four validators. `pair` has two chains of one sequencer each, and is made from a genesis file."""

    @classmethod
    def setUpClass(cls):
        build_contracts(BINARY)
        cls.four, cls.pair = (cls.enterClassContext(Network(BINARY)) for _ in range(2))
        alloc, genesis = cls.four.folder / "alloc.csv", cls.pair.folder / "genesis.json"
        alloc.write_text(f"address,amount (ETH)\n{HOLDER},7\n{ELEVENTH},3\n")
        run(BINARY, "genesis", "new", "--profile", "development", "--no-l1", "--chain-id", 5000, "profile=single",
            "gasLimit=40000000", "--genesis", genesis)
        run(BINARY, "genesis", "add-account", HOLDER, "9ether", "--genesis", genesis)
        cls.options = "--chain-id", 4242, "--accounts", 12, "--alloc", alloc
        pool = cls.enterClassContext(concurrent.futures.ThreadPoolExecutor())
        cls.second_start = pool.submit(cls.pair.up_for_scripts, "--prover", "mock", "--genesis", genesis, "--chains", 2,
                                       "--second-profile", "single")
        cls.said = cls.four.up_for_scripts("--prover", "mock", *cls.options)

    def at_n0(self, *words, code=0):
        return run(BINARY, *words, "--home", self.said["nodes"][0]["home"], code=code)

    def test_1_the_json_describes_the_network(self):
        said, net = self.said, self.four
        self.assertEqual(net.testnet("status", "--json").json(), said)
        self.assertEqual((said["chainId"], said["l1"]["chainId"], said["prover"], said["running"], said["secondChain"]),
                         (4242, 31337, "mock", True, None))
        self.assertEqual([Client(node["rpc"])("eth_chainId") for node in said["nodes"]], [hex(4242)] * 4)
        self.assertEqual(net.protocol(), 4)
        for name in ("chain", "bridge", "testToken"):
            self.assertNotEqual(net.l1("eth_getCode", said["contracts"][name], "latest"), "0x", name)
        addresses = [account["address"] for account in said["accounts"]]
        self.assertEqual([Key(key).address.lower() for key in net.keys], [address.lower() for address in addresses])
        self.assertEqual(addresses[10], ELEVENTH)
        self.assertEqual([net.l2.balance(who) // ETHER for who in (HOLDER, *addresses[10:])], [7, 3, 10_000])
        self.assertEqual(net.l1.balance(addresses[11]), 10_000 * ETHER)

    def test_2_ether_goes_in_and_out(self):
        net, user = self.four, self.four.accounts[0]
        tx = user.unhurried("bridge", "withdraw", "2ether", "--to", FRIEND)["l2Transaction"]
        self.assertEqual(user.unhurried("bridge", "deposit", "5ether", "--to", HOLDER)["status"], "executed")
        self.assertEqual(net.l2.balance(HOLDER), 12 * ETHER)
        self.assertEqual([claim["status"] for claim in user.unhurried("bridge", "claim", tx)["claims"]], ["claimed"])
        self.assertEqual(net.l1.balance(FRIEND), 2 * ETHER)
        wait_for("a commit is refunded", lambda: any(
            int(net.settling(net.home(node))["money"]["credit"] or 0) for node in range(4)))

    def test_3_everything_says_that_the_proofs_are_mock(self):
        self.assertIn(SAYS_SO, self.four.testnet("status").stdout)
        self.assertIn(SAYS_SO, self.four.testnet("logs", "settle1").stdout)
        self.assertIn(SAYS_SO, self.at_n0("status").stdout)
        self.assertIs(json.loads(self.four.page("/portal.json")[1])["mockProofs"], True)
        self.assertIn(SAYS_SO, self.at_n0("l1", "status").stdout)
        self.assertIs(self.at_n0("l1", "status", "--json").json()["mockProofs"], True)
        self.assertRegex(self.at_n0("l1", "verify", code=1).stdout, f"verifiers .*{SAYS_SO}")
        self.assertRegex(self.at_n0("doctor", code=None).stdout, f"✗ L1 contracts .*{SAYS_SO}")

    def test_4_it_resumes_with_mock_proofs_on_other_ports(self):
        net, before = self.four, self.four.base
        net.testnet("down")
        older_l1 = (net.dir / "l1/state.json").read_bytes()
        saved = json.loads(older_l1)["best_block_number"]
        self.assertIs(net.testnet("status", "--json", code=1).json()["running"], False)
        for options, why in ((("--chain-id", 4243), "the chain id 4242"), (("--accounts", 11), "12 accounts"),
                             (("--genesis", self.pair.folder / "genesis.json"), "not made from this --genesis")):
            self.assertIn(why, net.testnet("up", "--detach", *options, code=78).stderr)
        with socket.create_server(("127.0.0.1", before)):
            said = net.up_for_scripts(*self.options)
        self.assertNotEqual(net.base, before)
        self.assertEqual((said["prover"], said["contracts"]), ("mock", self.said["contracts"]))
        self.assertEqual(net.l2.balance(HOLDER), 12 * ETHER)
        height = net.height()
        wait_for("a new block is proven", lambda: net.reached("proven") >= height)
        wait_for("a block names a new one of L1", lambda: int(net.l2.block()["tandem"]["l1Block"], 16) > saved)
        net.testnet("down")
        # As a kill leaves it: L1 saves its state only once a minute.
        (net.dir / "l1/state.json").write_bytes(older_l1)
        self.assertRegex(net.testnet("up", "--detach", code=82).stderr, r"(?s)took as final.*--fresh")
        (net.dir / "l1/state.json").write_bytes(older_l1[:len(older_l1) // 2])
        self.assertRegex(net.testnet("up", "--detach", code=69).stderr, r"(?s)L1 ended.*--fresh")

    def test_5_a_transfer_reaches_the_second_chain(self):
        said, net = self.second_start.result(), self.pair
        second = said["secondChain"]
        self.assertEqual((said["chainId"], second["chainId"], second["prover"]), (5000, 5001, "mock"))
        self.assertEqual(len(said["nodes"]), 1)
        self.assertEqual((int(net.l2.block()["gasLimit"], 16), net.l2.balance(HOLDER)), (40_000_000, 9 * ETHER))
        net.accounts[0].unhurried("bridge", "transfer", "1ether", "--chain", 5001, "--to", FRIEND, "--destination-rpc",
                                  second["rpc"])
        self.assertEqual(Client(second["rpc"]).balance(FRIEND), ETHER)
        # The network has equipped both chains meanwhile, the second one with the CREATE2 deployer too.
        wait_for("the filler", lambda: page(said["filler"] + "/healthz")[0] == 200)
        for words, there in ((("transfer", "--chain", 5001, "--destination-rpc", second["rpc"]), Client(second["rpc"])),
                             (("withdraw",), net.l1)):
            done = net.accounts[0].unhurried("bridge", *words, "1ether", "--to", PAYEE, "--fast", "--filler",
                                             said["filler"])
            self.assertEqual((done["status"], there.balance(PAYEE)), ("filled", ETHER - int(done["fee"])))

    def assert_proves_nothing(self, net):
        """A new `tandem settle` commits two batches, and leaves both unproven."""
        net.restart_settle(0)
        before = net.status()["committed"]
        for count in (1, 2):
            net.accounts[1].unhurried("bridge", "withdraw", "1gwei")
            wait_for("it has seen its commit", lambda: net.settling()["committed"] >= before + count)
        self.assertLessEqual(net.status()["proven"], before)
        self.assertIs(net.settling()["mockProofs"], False)

    def await_all_proven(self, net):
        wait_for("all batches are proven", lambda: net.status()["proven"] == net.settling().get("closed")
                 and net.settling()["mockProofs"])

    def test_6_no_other_daemon_sends_mock_proofs(self):
        """Not for a production genesis, and not to another verifier that accepts everything."""
        self.second_start.result()
        net, path = self.pair, self.pair.home() / "genesis.json"
        genesis = path.read_text()
        self.await_all_proven(net)
        path.write_text(json.dumps(json.loads(genesis) | {"development": False}))
        self.assert_proves_nothing(net)
        path.write_text(genesis)
        net.restart_settle(0)
        self.await_all_proven(net)
        net.mock_verifier()
        self.assert_proves_nothing(net)


if __name__ == "__main__":
    enter_simulator(BINARY)
    sys.exit(run_counted(__name__))
