#!/usr/bin/env python3
"""When `tandem settle` plans a real proof, on a chain whose genesis file names `provenWithinMs`. No worker runs.
Usage: test_due_jobs.py TANDEM"""
import json
import sys
import unittest

from tests.lib.counted import run_counted, skip_unless
from tests.lib.endpoint import Endpoint
from tests.lib.network import PROVER, SETTLE, Network
from tests.lib.paths import ANVIL
from tests.lib.proofs import NO_PROVER
from tests.lib.simulator import enter_simulator
from tools.lib.waiting import wait_for
from tools.lib.wallet import FRIEND

TANDEM = sys.argv.pop()
PATIENCE_S = 200


class DueJobs(unittest.TestCase):
    def setUp(self):
        self.net = net = self.enterContext(Network(TANDEM))
        net.up("--profile", "single", "--prover", "cpu", "--filler", "off")
        net.stop("services", PROVER)
        net.restart_settle(0, NO_PROVER)
        net.await_contracts()
        path = net.home() / "genesis.json"
        path.write_text(json.dumps(json.loads(path.read_text()) | {"provenWithinMs": 120_000}))
        net.restart_node(0)
        wait_for("it is ready", lambda: net.page("/readyz")[0] == 200)
        self.user = net.accounts[0]
        self.withdraw()
        with net.mocked():
            net.mock_prove()
        for path in *net.home().glob("data/jobs.db*"), net.home() / "data/l1/proving":
            path.unlink(missing_ok=True)
        net.restart_settle(0, "--prover.batch_blocks=1")

    def await_batch(self) -> int:
        """Returns the number of the newest block's, once that is committed."""
        block = {"blockNumber": hex(self.net.height())}
        wait_for("its commit", lambda: (self.net.l2("tandem_getBatch", block) or {}).get("stage") == "committed",
                 PATIENCE_S)
        return int(self.net.l2("tandem_getBatch", block)["number"], 16)

    def deposit(self) -> int:
        self.user.unhurried("bridge", "deposit", "1gwei", "--to", FRIEND)
        return self.await_batch()

    def withdraw(self) -> int:
        self.user.unhurried("bridge", "withdraw", "1gwei")
        return self.await_batch()

    def proving(self):
        proof = self.net.settling()["proving"]
        return proof and proof["stages"] and proof["batches"]

    def next_proof(self):
        first, last, job = map(int, (self.net.home() / "data/l1/proving").read_text().splitlines()[2].split()[:3])
        return job and [first, last]

    def test_jobs_come_when_a_proof_is_due_and_go_when_it_is_no_longer(self):
        net, first = self.net, self.deposit()
        last = max(self.deposit() for _ in range(2))
        lag = net.settling()["lag"]
        self.assertEqual((self.proving(), lag["batch"], lag["reason"]), (None, first, "transaction"))
        self.assertEqual(wait_for("a proof", self.proving, PATIENCE_S), [first, last])
        self.assertGreaterEqual(net.l1.time(), lag["dueAt"])

        with net.mocked():
            net.mock_prove(batches=last)
        wait_for("what a faster prover has left is not due", lambda: not self.proving())
        self.assertEqual(net.settling()["lag"]["batch"], last)

        urgent = self.withdraw()
        self.assertEqual(wait_for("an urgent proof", self.proving), [last, urgent])
        self.assertEqual(net.settling()["lag"]["reason"], "message")
        self.assertFalse(self.next_proof())
        behind = self.withdraw()
        self.assertEqual(wait_for("the next one, behind it", self.next_proof), [urgent + 1, behind])

    def await_reason(self, reason):
        wait_for(f"the reason {reason}", lambda: self.net.settling()["lag"]["reason"] == reason, PATIENCE_S)

    def test_requests_are_read_again_and_fees_are_weighed_against_l1s_price(self):
        net = self.net
        net.stop("services", SETTLE)
        l1 = self.enterContext(Endpoint(net.l1.url, lambda method, _: 503 if method == "eth_getLogs" else None))
        daemon = net.start("settle", "--home", net.home(), "--l1.endpoints", l1.url)
        self.user.unhurried("force", "--to", FRIEND)
        forced = self.await_batch()
        daemon.says("T1430", PATIENCE_S)
        self.await_reason("transaction")
        l1.quirk = None
        self.await_reason("forced")
        self.assertEqual(wait_for("its proof", self.proving)[1], forced)
        daemon.stop()
        with net.mocked():
            net.mock_prove()

        net.restart_settle(0, "--l1.min_tip_gwei=1")
        self.withdraw()
        self.await_reason("message")
        net.restart_settle(0, "--l1.min_tip_gwei=0")  # L1's base fee is a few wei
        self.await_reason("fees")


if __name__ == "__main__":
    skip_unless(ANVIL, "it needs anvil")
    enter_simulator(TANDEM)
    sys.exit(run_counted(__name__))
