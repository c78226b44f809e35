#!/usr/bin/env python3
"""A delegator's actions in @tandem/viem, in the portal in Chromium, and by the manual's commands.
Usage: test_delegation.py TANDEM. With SCREENSHOTS=DIR in the environment, the pages are saved there."""
import re
import shutil
import sys
import unittest

from tests.lib.anvil import NO_FOUNDRY
from tests.lib.counted import run_counted
from tests.lib.network import Network
from tests.lib.package import Project
from tests.lib.paths import ANVIL, CAST, ROOT, scratch
from tests.lib.portal import Portal, build_portal
from tools.lib.abi import ETHER, address_of, calldata, topic, words

TANDEM = sys.argv.pop()
UNBOND_S = 60
REVERTS = "0x5f5ffd"  # as a contract does that lacks the function
NO_POOLS = "0x60205f5260405ff3"  # answers with an empty list


@unittest.skipUnless(shutil.which("chromium"), "no chromium here (make deps-all)")
@unittest.skipUnless(ANVIL and CAST, NO_FOUNDRY)
class Delegation(unittest.TestCase):
    """The tests share a network and a pool, and run in the order of their numbers."""

    @classmethod
    def setUpClass(cls):
        cls.net = net = cls.enterClassContext(Network(TANDEM))
        build_portal(net.tandem)
        cls.project = Project(cls.enterClassContext(scratch()))
        cls.project.install()
        net.up_with_l1("--profile", "single", "--prover", "mock", waits=True)
        registry, sequencer = net.l1.address(net.chain, "registry()"), net.node_status()["validators"][0]["address"]
        owner = net.l1.address(registry, "gatekeeper()")
        net.l1.send(owner, registry, calldata("appoint(address,uint64)", sequencer, 100))
        net.l1.send(owner, registry, calldata("stake(address)", sequencer), 99 * ETHER)
        cls.operator, cls.user = net.accounts[1:3]
        cls.pool = net.await_end(cls.script("open", "the portal's pool")).split()[-1]
        cls.page = cls.enterClassContext(Portal(cls.user, "delegate"))

    @classmethod
    def script(cls, mode, key_name):
        net = cls.net
        return cls.enterClassContext(cls.project.start(
            "pools.ts", net.folder / "logs", mode, RPC=net.l2, L1=net.l1, OPERATOR=cls.operator.key,
            VALIDATOR=topic(key_name), KEY=net.keys[3]))

    def reload(self, pool=None):
        page = self.page
        page.open(f"{self.net.ops}/portal#delegate/{self.pool if pool is None else pool}")
        page.awaits("#form")
        page.install_wallet(connects=not page.value("localStorage.getItem('tandem wallet')"))
        page.awaits("#wallets", "Disconnect")

    def press(self, button, outcome, amount=None):
        self.page.awaits(f"#{button}")
        if amount is not None:
            self.page.fill("amount", amount)
        self.page.click(f"#{button}")
        self.page.finishes("#form", outcome)

    def claim_after_unbonding(self):
        """Returns the wei that the pool has paid."""
        self.net.warp(UNBOND_S)
        self.net.await_l1("the stake is free", lambda: self.page.read("#push"))
        self.press("push", "The step is taken")
        self.press("claim", "Claimed")
        return words(self.net.l1.receipt(self.page.sent[-1])["logs"][-1]["data"])[1]

    def test_1_the_list_has_a_pools_terms_and_a_look_alike_is_refused(self):
        page, copy = self.page, address_of(0x1001 << 140)
        self.operator.send(self.net.l1, self.pool, "setCommission(uint16)", 1250)
        self.reload("")
        page.awaits("#pools .item", "Weight1.97\xa0%", "Commission5\xa0%, and 12.5\xa0% from ",
                    "Operator's stake2 ETH of 2 ETH", "Room18 ETH")
        page.look("pools")
        self.net.l1.set_code(copy, self.net.l1("eth_getCode", self.pool, "latest"))
        page.enter("#pool", copy)
        page.awaits("#form .notice", "is no pool of testnet")
        self.assertEqual(page.texts("#send"), [])

    def test_2_consent_is_needed_and_lapses_with_the_commission(self):
        self.reload()
        self.page.awaits("#delegate", "three times the share", "leaving takes at least 60 seconds")
        self.press("send", "Accept the risks", "1")
        self.page.click("#accepted")
        self.press("send", "room for 18 ETH", "19")
        self.operator.send(self.net.l1, self.pool, "setCommission(uint16)", 400)
        self.page.awaits("#delegate", "Commission4\xa0%")
        self.press("send", "Accept the risks", "1")
        self.page.click("#accepted")
        self.page.declines = True
        self.press("send", "You declined", "1")
        self.page.declines = False
        self.assertEqual([self.page.sent, self.page.texts("#question")], [[], []])

    def test_3_a_reload_while_the_wallet_asks_causes_no_second_deposit(self):
        page = self.page
        self.reload()
        page.click("#accepted")
        page.fill("amount", "5")
        page.click("#send")
        question = page.leave_unanswered()
        page.value("void (window.held = asked.pop())")
        page.go("delegate")
        page.click("#pools .item a")
        page.awaits("#question")
        page.value("held.reject({ code: -32603, message: 'the answer is lost' })")
        page.awaits("#question")
        self.reload()
        page.awaits("#question", "the delegation of 5 ETH")
        page.click("#accepted")
        self.press("send", "Look into your wallet", "5")
        page.look("asked")
        page.answer(**question)
        self.net.await_l1("the notice goes", lambda: not page.read("#question"))
        page.awaits("#position", "Staked5 ETH")
        self.assertEqual(len(page.sent), 1)

    def test_4_what_waits_is_taken_back_and_what_is_redeemed_is_claimed(self):
        page = self.page
        page.delegate(self.pool, "4.5")
        page.awaits("#position", "Waiting1.5 ETH", "Staked8 ETH")
        self.press("take-back", "Taken back")
        self.press("redeem", "You have redeemed 1 ETH", "1")
        page.awaits("#position", "Staked7 ETH", "Redeeming1 ETH, not before")
        page.look("redeeming")
        self.assertAlmostEqual(self.claim_after_unbonding() / ETHER, 1, places=2)

    def test_5_a_slashed_pool_pays_what_the_page_has_said(self):
        page = self.page
        self.net.await_end(self.script("slash", "the portal's pool"))
        self.reload("")
        page.awaits("#pools .item", "Slashed", "Yours7")
        page.click("#pools .item a")
        lost = float(re.search(r"delegators lose ([\d.]+)", page.shows("has signed twice"))[1])
        self.assertEqual([lost > 0, page.texts("#send, #redeem")], [True, []])
        page.look("slashed")
        self.assertAlmostEqual(self.claim_after_unbonding() / ETHER, 7 * (1 - lost / 100), places=2)
        page.awaits("#position", "Staked0 ETH", "Claimable0 ETH")

    def test_6_the_packages_actions(self):
        self.page.open("about:blank")  # its polling would only slow the script down
        script = self.script("actions", "the package's pool")
        self.net.await_text(script, "unbonding")
        self.net.warp(UNBOND_S)
        self.assertNotIn("Error", self.net.await_end(script))

    def test_7_the_manuals_commands(self):
        net, user = self.net, self.net.accounts[4]
        pool = net.await_end(self.script("open", "the manual's pool")).split()[-1]
        lines = re.findall(r"^tandem (pool .*)", (ROOT / "docs/use/delegate.md").read_text(), re.M)
        for line in lines:
            net.run_at(0, *({'"$POOL"': pool, "key": user.file}.get(word, word) for word in line.split()))
        self.assertEqual(net.l1.read(pool, "positionOf(address)", user.address)[:3], [0, 0, 8 * ETHER])

    def test_8_earlier_contracts_are_named(self):
        l1, chain = self.net.l1, self.net.chain
        rewards = l1.address(chain, "rewards()")
        l1.set_code(l1.address(rewards, "pools()"), NO_POOLS)
        for name, address in ("registry", l1.address(chain, "registry()")), ("rewards", rewards):
            l1.set_code(address, REVERTS)
            self.reload("")
            self.assertRegex(self.page.shows("of release 0.5"), f"has the {name} .* governance")


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
