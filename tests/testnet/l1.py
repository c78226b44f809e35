#!/usr/bin/env python3
"""A local network with an L1 of its own: the contracts' deployment is killed half way and goes on, they say what the genesis says,
a request there arrives here, a batch arrives there, and everything ends with the network. Usage: l1.py [--l1 geth] TANDEM"""
import json
import signal
import sys
import unittest

from tests.lib.anvil import NO_FOUNDRY, RETURNS_TRUE, build_contracts
from tests.lib.counted import run_counted
from tests.lib.geth_l1 import take_l1_option
from tests.lib.network import DEPLOY, NODES, PATIENCE_S, Network
from tests.lib.paths import ANVIL, CONTRACTS, FORGE
from tools.lib.abi import ETHER, address_of, calldata, words
from tools.lib.process import is_alive, run
from tools.lib.waiting import until

L1 = take_l1_option()
BINARY = sys.argv.pop()
OPTIONS = ("--prover", "off", "--block-interval", 250)
STARTED = 19  # words of IChain.Started


@unittest.skipUnless(ANVIL and FORGE, NO_FOUNDRY)
class Settlement(unittest.TestCase):
    def setUp(self):
        build_contracts(BINARY)
        self.net = net = self.enterContext(Network(BINARY, l1=L1))
        self.dir, self.l1, self.homes = net.dir, net.l1, [net.home(node) for node in range(NODES)]
        net.up(*OPTIONS)

    def tandem(self, *args):
        return run(BINARY, *args).stdout

    def status(self):
        return json.loads(self.tandem("l1", "status", "--json", "--home", self.homes[0]))

    def interrupt_deployment(self):
        """Killed with some contracts there; then the same command by hand."""
        log = self.dir / "l1/deploy.log"
        until("some contracts", lambda: " 3/" in log.read_text(), PATIENCE_S, ignore=FileNotFoundError)
        self.net.stop("services", DEPLOY, signal.SIGKILL)
        self.assertNotIn("the chain is on L1", log.read_text())
        said = self.tandem("l1", "deploy", "--home", self.homes[0], "--sender", self.dir / "l1/deployer", "--fund", 10**18,
                           "--contracts", CONTRACTS, "--council", "development", "--test-token", "--back",
                           *self.homes)
        self.assertIn("the chain is on L1", said)
        return said

    def test_a_chain_on_l1(self):
        steps = int(self.interrupt_deployment().split("  start the chain")[0].rsplit("/", 1)[1])
        account = dict(line.split()[:2] for line in self.tandem(
            "l1", "account", "--home", self.homes[0], "--sender", self.dir / "l1/deployer").splitlines())
        self.assertEqual(self.l1.nonce(account["account"]), steps, "each once")
        self.check_start(account["contract"])
        self.check_set(account["registry"])
        self.check_contracts()
        self.check_request(account["contract"])
        until("a batch on L1", lambda: self.status()["committed"] >= 1, PATIENCE_S)
        self.net.testnet("down")
        self.check_end()

    def check_start(self, contract):
        genesis, status = json.loads((self.homes[0] / "genesis.json").read_text()), self.status()
        self.assertEqual((status["set"], status["frozen"]), (0, False))
        # The daemons may have opened the epochs that began during a slow deployment.
        self.assertIn(status["epochs"] - 1, range(self.net.height() // genesis["epochLength"] + 1))
        self.assertEqual((status["chainId"], status["contract"]), (31337, contract))
        self.assertEqual(genesis["l1"], {"chainId": 31337, "contract": contract.lower()})
        # The first such event: that of a commit may be as long.
        said = next(words(log["data"]) for log in self.l1.logs(contract) if len(words(log["data"])) == STARTED)
        block = self.net.l2.block("0x0")
        self.assertEqual(said[0], genesis["chainId"])
        self.assertEqual(said[2], int(block["hash"], 16))
        self.assertEqual(said[5], int(block["tandem"]["payloadRoot"], 16), "the genesis' payload root is configHash [P-2.7]")
        self.assertEqual(said[13], genesis["epochLength"])

    def check_set(self, registry):
        """Set 0 is the genesis' validators: address 20, key 33, stake 8 each."""
        (seal,) = [log["data"] for log in self.l1.logs(registry) if (len(log["topics"]), len(words(log["data"]))) == (2, 2)]
        code = self.l1("eth_getCode", address_of(words(seal)[0]), "latest")
        validators = json.loads((self.homes[0] / "genesis.json").read_text())["validators"]
        members = sorted(v["address"][2:] + v["key"][2:] + f"{v['stake']:016x}" for v in validators)
        self.assertEqual(code, "0x" + f"{len(members):04x}" + "".join(members))

    def check_contracts(self):
        """They are the release's, where the network's file says; `doctor` finds a verifier that accepts everything."""
        said = json.loads(self.tandem("l1", "verify", "--json", "--home", self.homes[0]))
        listed = self.net.described()["contracts"]
        self.assertGreater(len(self.l1("eth_getCode", listed.pop("testToken"), "latest")), 2)
        self.assertEqual(said["contracts"].pop("scheduler").lower(), self.l1.address(listed["council"], "scheduler()"))
        self.assertEqual((said["contracts"], [check for check in said["checks"] if check["warning"]]), (listed, []))
        self.assertEqual(self.l1.balance(listed["bridge"]), 110_000 * 10**18)
        verifier = self.status()["verifier"]
        code = self.l1("eth_getCode", verifier, "latest")
        self.l1("anvil_setCode", verifier, RETURNS_TRUE)
        self.l1("evm_mine")
        done = run(BINARY, "doctor", "--home", self.homes[0], code=None)
        self.l1("anvil_setCode", verifier, code)
        self.assertRegex(done.stdout, "✗ L1 contracts +verifiers: entry 2 .* may accept anything")

    def check_request(self, contract):
        """Anybody's request on L1 is a transaction on L2: ether sent there is minted here."""
        who = "0x" + "d0" * 20
        data = calldata("request(uint8,address,uint64,bytes)", 0, who, 50_000, b"")
        self.l1.submit(self.l1("eth_accounts")[0], contract, data, ETHER)
        until("ether from L1", lambda: self.net.l2.balance(who) > ETHER * 99 // 100, PATIENCE_S)

    def check_end(self):
        """The network goes on where it was, and leaves nothing when its supervisor is killed."""
        up = self.net.supervise(*OPTIONS)
        up.says("(?m)^  committed [1-9]", PATIENCE_S)
        pids = list(filter(is_alive, self.net.pids() + self.net.pids("services")))
        self.assertGreaterEqual(len(pids), 4 + 1 + 4, "nodes, L1, and who takes batches there")
        up.kill()
        until("all are gone", lambda: not any(map(is_alive, pids)))


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
