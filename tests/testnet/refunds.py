#!/usr/bin/env python3
"""What `tandem settle` does about money, on local networks with mock proofs: refunds, a switch of the rewards contract,
and a pool. Usage: refunds.py TANDEM [CLASS]"""
import json
import re
import sys
import unittest

from tests.lib.anvil import NO_ANVIL, build_contracts, bytecode
from tests.lib.counted import run_counted
from tests.lib.network import Network
from tests.lib.paths import ANVIL
from tests.lib.simulator import enter_simulator
from tools.lib.abi import BATCH, ETHER, GWEI, ZERO, calldata, encode, topic, words
from tools.lib.process import run
from tools.lib.waiting import wait_for
from tools.lib.wallet import FRIEND, PAYEE, pay

BINARY, *CHOSEN = sys.argv[1:]
COMMITTED = f"Committed(uint64,bytes32,{BATCH})"
REFUNDED = topic("Refunded(uint64,address,uint256)")
COPY = "0x" + "c0" * 20
HINT = "tandem validator name-committer"


def failing(end):
    """Code that passes short calls on to COPY, and ends the others, which are commits, with these instructions."""
    return "0x3660c810603257" + "365f5f375f5f365f73" + COPY[2:] + "5af43d5f5f3e3d5ff3" + "00" * 5 + "5b" + end


@unittest.skipUnless(ANVIL, NO_ANVIL)
class Case(unittest.TestCase):
    OPTIONS: tuple[object, ...] = ()
    NODE = 0

    @classmethod
    def setUpClass(cls):
        build_contracts(BINARY)
        cls.net = net = cls.enterClassContext(Network(BINARY))
        net.up_for_scripts("--prover", "mock", "--filler", "off", *cls.OPTIONS)
        net.await_contracts()
        cls.l1, cls.user, cls.home = net.l1, net.accounts[0], net.home(cls.NODE)
        cls.account = "0x" + json.loads((cls.home / "l1/key.json").read_text())["address"].lower().removeprefix("0x")

    rewards = property(lambda self: self.l1.address(self.net.chain, "rewards()"))
    refunds = property(lambda self: self.l1.address(self.rewards, "refunds()"))
    validator = property(lambda self: self.ask("validator", "info")["address"])

    def ask(self, *command):
        return run(BINARY, *command, "--home", self.home, "--json").json()

    def send(self, to, *call, value=0, sender=None):
        return self.l1.send(sender or self.user.address, to, calldata(*call), value)

    def money(self):
        return self.net.settling(self.home)["money"]

    def named(self):
        return self.l1.address(self.refunds, "committerOf(uint64,address)", self.net.chain_id, self.validator)

    def log(self):
        return self.net.testnet("logs", f"settle{self.NODE}").stdout


class Refunds(Case):
    """The tests share one sequencer."""
    OPTIONS = "--profile", "single"

    def commit(self, base_fee=None):
        """Has a transfer committed. Returns where that commit was sent."""
        def look():
            if base_fee:
                self.l1("anvil_setNextBlockBaseFeePerGas", hex(base_fee))
            return self.net.status()["lastBlock"] >= height
        height = int(self.net.l2.receipt(pay(self.net.l2, PAYEE, 1))["blockNumber"], 16)
        wait_for("the commit", look)
        commits = self.net.events(COMMITTED)
        receipt = self.l1.receipt(commits[max(commits)]["transactionHash"])
        return receipt["to"].lower()

    def await_pay(self):
        """Until the fees of all batches so far are shared out."""
        self.net.await_finality(self.net.status()["committed"])
        count = self.l1.read(self.net.chain, "proofs()")[1]
        wait_for("the fees", lambda: self.l1.read(self.rewards, "nextProof(uint64)", self.net.chain_id)[0] >= count)

    def refunded(self, refunds):
        return sum(words(log["data"])[0] for log in self.l1.logs(refunds, REFUNDED))

    def metric(self, name):
        found = re.search(rf"^tandem_{name} ([\d.]+)$", self.net.page("/metrics")[1], re.M)
        return found and int(found[1].replace(".", ""))

    def test_1_commits_are_refunded_without_an_option(self):
        wait_for("it has named its account", lambda: self.named() == self.account)
        self.assertEqual(self.commit(), self.refunds)
        self.await_pay()
        wait_for("its credit", lambda: self.metric("refund_credit_ether"))
        self.assertRegex(run(BINARY, "status", "--home", self.home).stdout, r"refunds [\d.]*[1-9]\w* to claim")
        self.assertEqual(self.refunded(self.refunds), 0, "that is not worth its gas")
        self.assertNotRegex(self.log(), "T401[23]")

    def test_2_a_low_account_claims_what_a_rich_one_leaves(self):
        self.send(self.refunds, "fund(uint64)", self.net.chain_id, value=ETHER)
        self.commit(base_fee=GWEI // 2)
        self.await_pay()
        credit = wait_for("its credit", lambda: int(self.money()["credit"]) > 50_000 * GWEI and self.money()["credit"])
        self.assertEqual(self.refunded(self.refunds), 0, credit)
        self.l1.set_balance(self.account, 1_000_000 * GWEI)
        self.assertGreaterEqual(wait_for("the claim", lambda: self.refunded(self.refunds)), int(credit))
        self.l1.set_balance(self.account, 10 * ETHER)
        before = self.refunded(self.refunds)
        self.commit(base_fee=20 * GWEI)
        wait_for("a claim that is worth it", lambda: self.refunded(self.refunds) > before + 3_000_000 * GWEI)

    def test_3_a_faulty_forwarder_holds_up_no_commit(self):
        refunds = self.refunds
        code = self.l1("eth_getCode", refunds, "latest")
        self.l1.set_code(COPY, code)
        self.addCleanup(self.l1.set_code, refunds, code)
        for fault, end in {"it reverts": "5f5ffd", "it does nothing": "00", "it burns all gas": "fe"}.items():
            warnings = self.log().count("T4013")
            self.l1.set_code(refunds, failing(end))
            self.assertEqual(self.commit(), self.net.chain, fault)
            self.assertGreater(self.log().count("T4013"), warnings, fault)
        self.l1.set_code(refunds, "0xfe")
        self.assertEqual(self.commit(), self.net.chain, "it answers nothing")
        self.l1.set_code(refunds, code)
        self.assertEqual(self.commit(), refunds)

    def test_4_it_says_once_that_another_account_is_named(self):
        self.net.stop("services", 5)  # its account sends
        self.send(self.refunds, "name(uint64,address,address)", self.net.chain_id, self.validator, FRIEND,
                  sender=self.account)
        daemon = self.net.restart_settle(0)
        wait_for("the status", lambda: self.metric("commits_not_refunded"))
        self.assertIn(HINT, run(BINARY, "status", "--home", self.home).stdout)
        self.assertEqual([self.commit(), self.commit(), self.named()], [self.net.chain, self.net.chain, FRIEND.lower()])
        self.assertEqual(len(re.findall(f"T4012.*{HINT}", daemon.text())), 1)
        run(BINARY, *HINT.split()[1:], "--home", self.home)
        wait_for("the status", lambda: self.metric("commits_not_refunded") == 0)
        self.assertEqual(self.commit(), self.refunds)

    def test_5_it_follows_a_switch_and_counts_both_contracts(self):
        def earned():
            report = int(self.ask("validator", "report")["earned"])
            return self.metric("earned_ether") == report and report

        def earn():
            """A request's fee is more than the commits cost."""
            self.user.unhurried("bridge", "deposit", "1ether")
            self.commit()
            self.await_pay()

        net, old = self.net, self.refunds
        earn()
        before = wait_for("the metric is the report's", earned)
        peers = [self.l1.address(self.rewards, name + "()") for name in ("messageHub", "bridge", "council")]
        new = self.user.send(self.l1, "--create", bytecode("Rewards") + encode(*peers).hex())["contractAddress"]
        governor = self.l1.address(net.chain, "governor()")
        self.l1.set_balance(governor, ETHER)
        self.send(net.bridge, "switchRewards(uint64,address)", net.chain_id, new, sender=governor)
        self.assertEqual((self.rewards, self.named()), (new.lower(), ZERO))
        wait_for("it has named its account anew", lambda: self.named() == self.account)
        self.assertEqual(self.commit(), self.refunds)
        earn()
        share = self.l1.read(new, "earned(uint64,uint256)", net.chain_id, 0)[0]
        self.assertGreater(share, 0)
        self.assertGreaterEqual(wait_for("the metric is the report's", earned), before + share)
        read = wait_for("the page", lambda: json.loads(net.page(f"/earnings/{self.validator}")[1]).get("days"))
        self.assertEqual(sum(int(day["refunded"]) for day in read), self.refunded(old) + self.refunded(self.refunds))
        self.assertGreaterEqual(sum(int(day["earned"]) for day in read), before + share)


class Pool(Case):
    """The spare node's own account operates the pool."""
    OPTIONS = "--stake", 5, "--spare", 1, "--epoch-length", 64, "--block-interval", 500
    NODE = 4

    def position(self):
        return dict(zip(("waiting", "staked", "redeeming", "claimable"),
                        self.l1.read(self.pool, "positionOf(address)", self.user.address)))

    def test_nobody_but_the_daemon_tends_it(self):
        net, registry = self.net, self.l1.address(self.net.chain, "registry()")
        run(BINARY, "pool", "create", "--stake", "1ether", "--commission", "10%", "--at-once", "--home", self.home)
        self.pool = pool = self.l1.address(registry, "ownerOf(address)", self.validator)
        wait_for("it has named its account", lambda: self.named() == self.account)

        self.send(pool, "deposit()", value=31 * ETHER // 4)  # the registry admits seven ether at once
        self.assertGreater(self.position()["waiting"], 0)
        wait_for("all is admitted", lambda: self.position()["waiting"] == 0)

        # Less than a unit leaves the weights as they are, and needs a new set all the same.
        self.send(pool, "redeem(uint96)", ETHER // 4)
        wait_for("the redemption is paid", lambda: self.position()["claimable"] >= ETHER // 4, 600)

        self.assertEqual(self.l1.logs(pool, topic("Paid(uint256,uint256)")), [], "the pay so far is not worth its gas")
        self.send(net.chain, "request(uint8,address,uint64,bytes)", 0, FRIEND, 8_000_000, b"", value=ETHER)  # its fee
        wait_for("the pool's pay", lambda: self.l1.logs(pool, topic("Paid(uint256,uint256)")))

        net.stop("services", 5 + self.NODE)
        path = self.home / "data/l1/status.json"
        status = json.loads(path.read_text())
        self.assertGreater(status["poolGas"][1], 0)
        path.write_text(json.dumps(status | {"poolGas": [self.l1.time() // 86_400, 4_000_000]}))
        net.restart_settle(self.NODE)
        self.send(pool, "redeem(uint96)", ETHER // 4)
        head = self.l1.height()
        wait_for("some looks at the pool", lambda: self.l1.height() > head + 30)
        self.assertEqual(self.l1.read(registry, "reductions(address)", self.validator)[0], 0, "the day's gas is spent")
        net.warp(86_400)
        wait_for("the next day's call", lambda: self.l1.read(registry, "reductions(address)", self.validator)[0])


if __name__ == "__main__":
    enter_simulator(BINARY)
    unittest.defaultTestLoader.testNamePatterns = [f"*.{name}.*" for name in CHOSEN] or None
    sys.exit(run_counted(__name__))
