#!/usr/bin/env python3
"""A sequencer and its `tandem settle` on a chain whose genesis file names `provenWithinMs`, with mock proofs.
Usage: due_proofs.py TANDEM"""
import json
import sys
import unittest

from tests.lib.anvil import NO_ANVIL, build_contracts
from tests.lib.counted import run_counted
from tests.lib.network import Network
from tests.lib.paths import ANVIL
from tests.lib.simulator import enter_simulator
from tools.lib.waiting import wait_for
from tools.lib.wallet import FRIEND

BINARY = sys.argv.pop()
WITHIN_S = 60
QUOTA = "--prover.urgent_per_day=2"
PATIENCE_S = 200


@unittest.skipUnless(ANVIL, NO_ANVIL)
class DueProofs(unittest.TestCase):
    """The tests share the chain and the day's quota, and each begins with all batches proven."""

    @classmethod
    def setUpClass(cls):
        build_contracts(BINARY)
        cls.net = net = cls.enterClassContext(Network(BINARY))
        net.up_for_scripts("--prover", "mock", "--profile", "single", "--filler", "off")
        net.await_contracts()
        wait_for("all batches are proven", lambda: net.status()["proven"] == net.settling().get("closed"))
        cls.restart_node(WITHIN_S)
        net.restart_settle(0, QUOTA)
        cls.user = net.accounts[0]

    @classmethod
    def restart_node(cls, within_s):
        path = cls.net.home() / "genesis.json"
        path.write_text(json.dumps(json.loads(path.read_text()) | {"provenWithinMs": 1000 * within_s}))
        cls.net.restart_node(0, QUOTA)
        wait_for("it is ready", lambda: cls.net.page("/readyz")[0] == 200)

    def await_reason(self, reason):
        def said():
            lag = self.net.settling()["lag"]
            return lag["committed"] and lag["reason"] == reason and lag
        return wait_for(f"a proof waits for: {reason}", said, PATIENCE_S)

    def await_proof(self, lag):
        """Returns L1's time of it."""
        wait_for("the proof", lambda: self.net.settling()["lag"]["batch"] > lag["batch"], PATIENCE_S)
        return self.net.settling()["lag"]["provenAt"]

    def test_1_a_deposit_waits_until_its_proof_is_due_and_every_page_says_so(self):
        net = self.net
        self.user.unhurried("bridge", "deposit", "1ether", "--to", FRIEND)
        lag = self.await_reason("transaction")
        words = rf"the proof of batch {lag['batch']} is due in \d+ s: a transaction waits"
        self.assertRegex(net.run_at(0, "l1", "status").text(), "next +" + words)
        wait_for("the node has read it", lambda: (net.node_status()["l1"]["unproven"] or {}).get("due_in_ms", 0) > 0)
        health = json.loads(net.page("/healthz")[1])["components"]["settlement"]
        self.assertEqual(health["health"], "ready")
        self.assertRegex(health["next"], words)
        self.assertIn("\ntandem_proof_delay_seconds 0\n", net.page("/metrics")[1])
        self.assertGreater(lag["dueAt"], lag["endedAt"] + WITHIN_S // 2)
        self.assertGreaterEqual(self.await_proof(lag), lag["dueAt"] - 1)
        self.assertEqual(net.settling()["urgentProofs"][1], 0)

    def test_2_a_forced_transaction_and_a_withdrawal_end_their_batches_and_are_urgent(self):
        net = self.net
        self.restart_node(3600)  # so that no batch ends for its age
        for count, words in enumerate((("force", "--to", FRIEND), ("bridge", "withdraw", "1gwei")), 1):
            self.user.unhurried(*words)
            wait_for("an urgent proof", lambda: net.settling()["urgentProofs"][1] == count, PATIENCE_S)
            last = net.settling()["lastBlock"]["proven"]
            self.assertTrue(any(net.l2.block(hex(last - back))["transactions"] for back in range(6)), words)

    def test_3_the_quota_holds_until_resubmit(self):
        net = self.net
        self.user.unhurried("bridge", "withdraw", "2gwei")
        height = net.height()
        wait_for("more blocks", lambda: net.height() > height + 10)
        self.assertIsNone(net.l2("tandem_getBatch", {"blockNumber": hex(height)}), "it has not ended")
        self.restart_node(WITHIN_S)
        net.restart_settle(0, QUOTA)
        lag = self.await_reason("quota")
        net.run_at(0, "l1", "resubmit")
        self.assertLess(self.await_proof(lag), lag["dueAt"])
        self.assertEqual(net.settling()["urgentProofs"][1], 2)


if __name__ == "__main__":
    enter_simulator(BINARY)
    sys.exit(run_counted(__name__))
