#!/usr/bin/env python3
"""A stored network of release 0.2 opens whole, answers as it did and goes on, until its withdrawals are claimed.
Its contracts are upgraded: the rollup's while batches are unproven, the validium's at the end.
Its verifier is a mock, so this shows nothing about proofs; go_on.py does. Usage: test_networks.py NAME TANDEM"""
import sys
import unittest

from tests.compat import upgrade
from tests.compat.stored import FRIEND, Stored, claim
from tests.lib import abi
from tests.lib.anvil import NO_FOUNDRY, build_contracts
from tests.lib.counted import run_counted, skip_unless
from tests.lib.network import ESCAPE_FINALITY_S, PATIENCE_S
from tests.lib.paths import ANVIL, CAST, FORGE
from tests.lib.process import run
from tests.lib.rpc import Client
from tests.lib.waiting import until

NAME, TANDEM = sys.argv[1:]
ATTESTED = abi.topic("DataAttested(uint64,bytes32,uint64,uint256)")


def as_far_as(got, stored):
    """Without the members that later releases add."""
    if isinstance(got, dict) and isinstance(stored, dict):
        return {name: as_far_as(got[name], stored[name]) for name in stored if name in got}
    if isinstance(got, list) and isinstance(stored, list) and len(got) == len(stored):
        return list(map(as_far_as, got, stored))
    return got


class Network(unittest.TestCase):
    maxDiff = None

    def test_it_goes_on(self):
        build_contracts(TANDEM)
        net = self.enterContext(Stored(TANDEM, NAME))
        for chain in net.chains:
            self.check_files(chain)
        net.resume()
        for check in (self.check_answers, self.check_blocks, self.check_commits):
            for chain in net.chains:
                check(chain)
        self.check_the_interrupted_deposit(net)
        self.assertEqual(upgrade.risks(net.chains[1]), upgrade.RISKS)
        self.assertEqual(net.chains[1].accounts[8].run("gov", "tee")["on"], NAME == "rollup")
        if NAME == "rollup":
            old = upgrade.implementation(net)
            upgrade.upgrade(net, *net.chains)
            self.assertTrue(net.chains[1].accounts[8].run("gov", "tee")["on"])
            upgrade.check_forged_history(net, old)
        verifier = net.mock_verifier()
        for chain in net.chains:
            chain.mock_prove(chain.accounts[8])
        net.l1.pass_time(ESCAPE_FINALITY_S)  # which the TEE factor takes without an attester
        for chain in net.chains:
            chain.await_finality(chain.status()["proven"])
            claim(chain)
        if NAME == "validium":
            net.l1("anvil_setCode", *verifier)
            third = upgrade.create_chain(net, 77)
            upgrade.upgrade(net, *reversed(net.chains))
            for chain, old in ((third, True), (upgrade.create_chain(net, 78), False)):
                said = upgrade.tandem(net, "l1", "verify", *chain).stdout
                self.assertEqual(("capacity undeclared" in said, "not slashable" in said), (old, old))

    def check_files(self, chain):
        for home in chain.dir.glob("n[0-9]"):
            run(TANDEM, "db", "check", "--home", home)
        self.assertIn("for L1", run(TANDEM, "prover", "list", "--home", chain.home()).stdout)
        for number, snapshot in enumerate([chain.dir / "state.snap", *chain.dir.glob("n*/data/*.snapshot-[1-9]*")]):
            home = chain.folder / f"new{number}"
            run(TANDEM, "init", "--home", home, "--genesis", chain.home() / "genesis.json")
            run(TANDEM, "snapshot", "load", "--home", home, snapshot)

    def check_answers(self, chain):
        for method, params, stored in chain.expected["answers"]:
            # A node shows a batch as committed once `tandem settle` has read L1.
            if method in ("tandem_getBatch", "tandem_getWithdrawal"):
                until("settle has read L1", lambda: chain.l2(method, *params)["stage"] == stored["stage"], PATIENCE_S)
            self.assertEqual(as_far_as(chain.l2(method, *params), stored), stored, (method, params))

    def check_blocks(self, chain):
        """The stored mempool has a transaction that waits for its predecessor."""
        chain.l2("eth_sendRawTransaction", chain.expected["missing"])
        receipt = chain.l2.receipt(chain.expected["waiting"], seconds=PATIENCE_S)
        self.assertEqual(receipt["status"], "0x1")
        self.assertGreater(int(receipt["blockNumber"], 16), chain.expected["head"])

    def check_commits(self, chain):
        committed = chain.await_commit(chain.expected["l1"]["lastBlock"] + 1)
        if "member" in chain.expected:
            member = Client(f"http://127.0.0.1:{chain.base + 2}")
            self.assertEqual(member("tandem_dataStatus")["address"], chain.expected["member"]["address"])
            until("the committee signs", lambda: any(
                int(log["topics"][1], 16) >= committed - 1 for log in chain.l1.logs(chain.chain, ATTESTED)), PATIENCE_S)

    def check_the_interrupted_deposit(self, net):
        """Its transaction is in the outbox alone."""
        user = net.accounts[4]
        self.assertIsNone(net.l1("eth_getTransactionByHash", net.deposit))
        sent = user.run("bridge", "deposit", "3ether", "--to", FRIEND, "--no-wait")
        self.assertEqual((sent["l1Transaction"], net.l1.nonce(user.address)), (net.deposit, 1))


if __name__ == "__main__":
    skip_unless(ANVIL and FORGE and CAST, NO_FOUNDRY)
    sys.exit(run_counted(__name__))
