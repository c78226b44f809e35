#!/usr/bin/env python3
"""`tandem settle` on a network with pairing proofs. The test is its worker, and forges them.

    test_wrapping.py TANDEM WRAP_VECTORS"""
import signal
import sys
import unittest

from tests.lib import wraps
from tests.lib.counted import run_counted
from tests.lib.endpoint import Endpoint
from tests.lib.network import OVERDUE_S, PATIENCE_S, PROVER, SETTLE, Network
from tests.lib.paths import ROOT
from tests.lib.wraps import DONE, FAILED
from tools.lib.abi import calldata, topic
from tools.lib.server import error
from tools.lib.waiting import until

TANDEM, VECTORS = sys.argv[1:]


def drop_reason(method, params):
    return (method == "eth_estimateGas" and params[0]["data"].startswith(calldata(wraps.PROVE_WRAPPED)) and
            error("execution reverted"))


class Wrapping(unittest.TestCase):
    def start(self, *options):
        self.net = net = self.enterContext(Network(TANDEM))
        net.up_with_l1("--proofs", "pairing", "--prover", "cpu", "--block-interval", 250, *options)
        net.stop("services", PROVER, signal.SIGKILL)

    def job(self, kind=wraps.WRAP_JOB):
        return wraps.await_job(self.net.home(), kind)

    def finish(self, state=DONE, change=bytes):
        return wraps.finish_job(VECTORS, self.net.home(), state, change)

    def expect_gas(self, most):
        """The first proof fills more storage than later ones."""
        net = self.net
        for _ in range(2):
            self.job()
            proven = net.status()["proven"]
            self.finish()
            until("the proof", lambda before=proven: net.status()["proven"] > before, PATIENCE_S)
            event = net.l1.logs(net.chain, topic("Proven(uint64,bytes32)"))[-1]
            gas = int(net.l1.receipt(event["transactionHash"])["gasUsed"], 16)
            print(f"{self.id()}: {gas:,} gas")
            self.assertLessEqual(gas, most)

    def test_a_wrap_is_verified_and_replaced_where_it_does_not_serve(self):
        self.start()
        net = self.net
        bad = self.finish(change=lambda file: file[:-300] + bytes([file[-300] ^ 1]) + file[-299:])
        self.assertEqual((self.job()[0], net.status()["proven"]), (bad, 0))
        self.expect_gas(1_000_000)
        net.stop("services", SETTLE)
        net.l1.send(net.contracts["timelock"], net.contracts["council"], calldata("setStrict(bool)", 1))
        terse = self.enterContext(Endpoint(net.l1.url, drop_reason))
        for state, why, l1 in ((DONE, "StrictCouncil", net.l1), (FAILED, "told", net.l1), (DONE, "", terse)):
            for path in (*net.home().glob("data/jobs.db*"), net.home() / "data/l1/proving"):
                path.unlink()
            daemon = net.start("settle", "--home", net.home(), "--l1.endpoints", l1.url, "--prover.wrap_wait=3s")
            daemon.says("job added.*wrap", PATIENCE_S)
            self.finish(state)
            daemon.says(f"T4005.*{why}", PATIENCE_S)
            self.job(wraps.FINAL_JOB)
            until("the metric", lambda: "tandem_wrap_fallbacks_total 1" in net.page("/metrics")[1])
            daemon.stop()

    def test_a_budget_waits_for_the_deadlines(self):
        self.start()
        net, budget = self.net, "--l1.daily_budget_gwei=1"
        self.job()
        for node in range(4):
            net.stop("services", SETTLE + node)
        daemon = net.start("settle", "--home", net.home(), budget)
        net.mock_verifier()

        def rests():
            if net.status()["committed"] > net.status()["proven"]:
                net.mock_prove(net.accounts[8])
            said = net.settling()
            return said["budgetUntil"] > 0 and said["closed"] >= net.status()["committed"] + 2
        until("two batches wait", rests, PATIENCE_S, 1)
        daemon.stop()
        daemon, waiting = net.start("settle", "--home", net.home(), budget), net.settling()["closed"]
        self.assertIn("budget      spent until", net.run("l1", "status", "--home", net.home()).text())
        net.warp(140)
        daemon.says("T4006.*(as long as it may|would become overdue)", PATIENCE_S)
        batches = until("a proof", lambda: (net.settling()["proving"] or {}).get("batches"), PATIENCE_S)
        self.assertGreaterEqual(batches[1] + 1, waiting, "one proof has them all")
        net.accounts[8].run("bridge", "withdraw", "1ether", "--force", "--no-wait")
        daemon.stop()
        net.warp(OVERDUE_S)
        net.accounts[8].send(net.l1, net.chain, calldata("escape()"))
        daemon = net.start("settle", "--home", net.home(), budget)
        daemon.says("T4006.*an escape round is open[^,]", PATIENCE_S)  # for a commit, while its proof is unfinished

    @unittest.skipUnless((ROOT / "testnet/l1/hardhat/node_modules/hardhat").exists(), "no Hardhat (make npm-hardhat)")
    def test_gas_at_the_prices_of_glamsterdam(self):
        self.start("--l1-profile", "glamsterdam")
        self.expect_gas(1_250_000)


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
