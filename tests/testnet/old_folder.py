#!/usr/bin/env python3
"""The stored network of release 0.1 (tests/fixtures) is upgraded: its contracts step by step with `tandem l1 upgrade`,
the whole of it by `tandem testnet up`.  Nothing is proven.  Usage: old_folder.py TANDEM"""
import json
import sys
import unittest

from tests.lib.anvil import ETHEREUM, NO_FOUNDRY, Anvil, build_contracts
from tests.lib.counted import run_counted, skip_unless
from tests.lib.network import DEPLOY, NODES, PATIENCE_S, PROVER, UPGRADE_S, Network
from tests.lib.paths import ANVIL, CONTRACTS, FIXTURES, FORGE, secret, unpack_network
from tools.lib.abi import BATCH, calldata, topic
from tools.lib.process import run
from tools.lib.waiting import until

BINARY = sys.argv[1]
EXPECTED = json.loads((FIXTURES / "release-0.1/network/expected.json").read_text())
CHAIN = EXPECTED["l1"]["contract"]
GOVERNOR = "0xa0Ee7A142d267C1f36714E4a8F75612F20a79720"  # the last development account
STRANGER_KEY = "ac0974bec39a17e36ba4a6b4d238ff944bacb478cbed5efcae784d7bf4f2ff80"  # the first


def answering(signature, answer, otherwise):
    """Code that returns `answer` to that function; to any other `otherwise`, or eight words of zeros for None."""
    def returning(word):
        return f"7f{word:064x}5f526020"
    other = returning(otherwise) if otherwise is not None else "610100"
    jump = 14 + len(other) // 2 + 2
    return f"0x5f3560e01c63{calldata(signature)[2:]}1460{jump:02x}57{other}5ff35b{returning(answer)}5ff3"


class OldFolder(unittest.TestCase):
    def setUp(self):
        build_contracts(BINARY)
        self.network = self.enterContext(Network(BINARY, name="testnet"))
        unpack_network(self.network.folder)
        self.l1 = self.network.l1

    def read(self, contract, signature):
        return self.l1.read(contract, signature)[0]

    def pass_time(self, seconds):
        """And makes all that was sent final."""
        self.l1.pass_time(seconds)
        self.l1.hurry()

    def command(self, *words, code=0):
        said = run(BINARY, "l1", *words, "--json", "--home", self.network.home(), "--l1", self.l1, code=code)
        return said.json() if code == 0 else said.stderr

    def upgrade(self, sender="deployer", *options, code=0):
        return self.command("upgrade", "--contracts", CONTRACTS, "--sender", self.network.dir / "l1" / sender, *options,
                            code=code)

    def test_the_contracts_step_by_step(self):
        self.l1 = self.enterContext(Anvil(*ETHEREUM, "--load-state", self.network.dir / "l1/state.json"))
        self.pass_time(0)  # of the loaded blocks anvil has only the last one's state
        secret(self.network.dir / "l1/stranger", STRANGER_KEY)
        self.assertEqual(self.command("status")["versions"], [1])

        self.check_a_lasting_chain_needs_no_flag()
        asked = self.upgrade("stranger")
        self.assertEqual(asked["next"], "governor")
        sent = self.l1("eth_blockNumber")
        self.assertEqual(self.upgrade("stranger"), asked, "the same calldata again")
        self.assertEqual(self.l1("eth_blockNumber"), sent, "and nothing is deployed twice")
        self.l1.send(GOVERNOR, asked["timelock"], asked["calldata"])
        self.assertEqual(self.upgrade()["next"], "timelock")
        self.pass_time(UPGRADE_S)
        self.assertEqual(self.upgrade("stranger")["next"], "finality", "anybody executes")
        self.pass_time(0)
        ending = self.upgrade("stranger")
        self.assertEqual((ending["next"], ending["due"]), ("activate", None))
        self.l1.send(GOVERNOR, ending["timelock"], ending["calldata"])
        said = self.upgrade()
        self.assertEqual((said["calldata"], said["due"]), (None, self.l1.time() + UPGRADE_S))
        self.assertEqual((said["next"], said["height"], said["verifier"]), ("activate", 101, asked["verifier"]))
        self.assertEqual(self.command("status")["versions"], [1, 2, 3, 4])

        self.l1.set_code(said["verifier"], answering("programHash()", 1, 1))
        self.assertIn("other keys than this program", self.upgrade(code=1))

    def check_a_lasting_chain_needs_no_flag(self):
        path, before = self.network.home() / "genesis.json", self.l1("eth_blockNumber")
        genesis = path.read_text()
        path.write_text(json.dumps({**json.loads(genesis), "development": False, "alloc": {}}))
        self.assertIn("serves another chain", self.upgrade(code=1), "it gets as far as comparing the changed file")
        self.assertEqual(self.l1("eth_blockNumber"), before, "and nothing is sent")
        path.write_text(genesis)

    def test_testnet_up_upgrades_it(self):
        network = self.network
        network.up("--l1", "anvil")
        network.stop("services", PROVER)
        log = network.dir / "l1/deploy.log"

        def ended():
            return not network.is_running("services", DEPLOY)
        until("the timelock", lambda: "waits in the timelock" in log.read_text() or ended(), PATIENCE_S)
        self.assertIn("waits in the timelock", log.read_text())
        self.assertEqual(self.protocol(0), (1, False), "nobody is ready before L1 is")
        self.l1("evm_increaseTime", UPGRADE_S)
        for node in range(NODES):
            until(f"version 2 on n{node}", lambda: self.protocol(node)[0] == 2, PATIENCE_S)
            for height, block in enumerate(EXPECTED["blocks"]):
                self.assertEqual({field: network.rpc(node).block(height)[field] for field in block}, block)
        until("the backing", ended, PATIENCE_S)
        self.assertIn("deploying test token", log.read_text())
        verified = self.command("verify", "--contracts", CONTRACTS)
        self.assertEqual([check["check"] for check in verified["checks"] if check["warning"]], ["code", "roles"],
                         "it has release 0.2's registry, and the end of version 1 is scheduled")
        self.assertGreater(int(self.l1("eth_getBalance", verified["contracts"]["bridge"], "latest"), 16), 10**23)
        first = until("a batch of version 2 on L1", self.committed_of_version_2, PATIENCE_S)
        proving = until("its jobs", lambda: network.settling().get("proving"), PATIENCE_S)
        self.assertEqual(proving["batches"], [1, int(first["topics"][1], 16)], "one proof of both versions")
        self.check_the_end_of_version_1(first)

    def protocol(self, node):
        said = run(BINARY, "status", "--json", "--home", self.network.home(node)).json()["protocol"]
        return said["version"], said["ready"]

    def committed_of_version_2(self):
        logs = self.l1.logs(CHAIN, topic(f"Committed(uint64,bytes32,{BATCH})"))
        return next((log for log in logs if int(log["data"][66:130], 16) == 2), None)

    def check_the_end_of_version_1(self, first):
        """With a verifier in entry 2 that calls everything proven."""
        said = self.upgrade()
        self.assertEqual(said["next"], "activate", "version 2 is committed, not finalized")
        key = self.read(said["verifier"], "programHash()")
        self.l1.set_code(said["verifier"], answering("programHash()", key, 1))
        self.l1.send(GOVERNOR, CHAIN, calldata(f"prove({BATCH})") + first["data"][2:])
        self.l1("evm_increaseTime", 10)
        until("it is finalized", lambda: self.command("status")["finalized"] > int(first["topics"][1], 16), PATIENCE_S)

        other, messages = "0x" + "c2" * 20, f"0x{self.read(CHAIN, 'messageHub()'):040x}"
        self.l1.set_code(other, answering("verifierHub()", self.read(CHAIN, "verifierHub()"), None))
        factory = f"0x{self.read(messages, 'owner()'):040x}"
        self.l1.send(said["timelock"], factory, calldata("releaseHub(address)", int(said["timelock"], 16)))
        self.l1.send(said["timelock"], messages, calldata("enroll(uint64,address)", 7, int(other, 16)))
        self.pass_time(0)
        self.assertEqual(self.upgrade()["next"], "chains", "a second chain on the hub has finalized nothing")
        self.l1.set_code(other, answering("verifierHub()", 1, None))
        self.pass_time(UPGRADE_S)
        self.assertEqual(self.upgrade()["next"], "nothing", "a chain on another hub does not count")
        self.assertEqual(self.command("status")["versions"], [2, 3, 4])


if __name__ == "__main__":
    skip_unless(ANVIL and FORGE, NO_FOUNDRY)
    sys.exit(run_counted(__name__))
