#!/usr/bin/env python3
"""The dashboard and the portal in Chromium, on networks whose provers, nodes and chain fail one after the other.
Usage: test_page_faults.py TANDEM. With SCREENSHOTS=DIR in the environment, the pages are saved there."""
import re
import shutil
import signal
import sys
import unittest

from tests.lib.anvil import NO_FOUNDRY
from tests.lib.browser import Browser
from tests.lib.counted import run_counted
from tests.lib.network import EPOCH, PROVER, Network, settle_service
from tests.lib.paths import ANVIL, CAST
from tests.lib.portal import Portal
from tools.lib.abi import ETHER
from tools.lib.process import run
from tools.lib.waiting import until
from tools.lib.wallet import FRIEND

TANDEM = sys.argv.pop()


@unittest.skipUnless(shutil.which("chromium"), "no chromium here (make deps-all)")
@unittest.skipUnless(ANVIL and CAST, NO_FOUNDRY)
class Faults(unittest.TestCase):
    """A class's tests share a network. They run in the order of their numbers, and leave their faults in place."""

    def open(self, route="", node=0):
        self.browser.open(f"{self.net.ops_of(node)}/#/{route}")

    def tearDown(self):
        self.assertEqual(self.browser.errors, [])


class Provers(Faults):
    @classmethod
    def setUpClass(cls):
        cls.net = net = cls.enterClassContext(Network(TANDEM))
        net.begin("--profile", "single", "--prover", "cpu", without=())
        net.stop("services", PROVER, signal.SIGKILL)
        cls.browser = cls.enterClassContext(Browser())

    def test_1_a_crashed_prover_leaves_a_batch_waiting_for_a_worker(self):
        self.open()
        self.assertRegex(self.browser.shows("any prover's"), r"batch 0, which ended .* ago\n")
        self.browser.shows("waiting for a worker")
        self.assertEqual(self.browser.facts("#lag")["Last proof"], "none yet")
        self.assertNotIn("late", str(self.net.node_status()["affected"]))
        self.browser.look("prover-crashed")

    def test_2_proofs_that_lag_get_a_warning_and_name_whose_turn_it_is(self):
        self.net.restart_settle(0, "--prover.mode=off", "--prover.takeover_after=1h")
        self.net.l1.pass_time(600)
        self.open()
        self.browser.shows("proofs are late: batch 0 ended")
        self.browser.shows("Nothing is being proven")
        facts = self.browser.facts("#lag")
        self.assertRegex(facts["Oldest unproven"], r"^batch 0, which ended \d\d min ago: late$")
        self.assertEqual([facts["Turn to prove"], self.browser.texts("#health")], ["n0 (this node)", ["affected"]])
        self.browser.look("prover-lags")
        self.net.l1.pass_time(3600)
        self.browser.shows("any prover's")
        self.open("block/1")
        self.browser.shows("Proofs are late: batch 0")


class Chain(Faults):
    @classmethod
    def setUpClass(cls):
        cls.net = net = cls.enterClassContext(Network(TANDEM))
        net.up_with_l1("--prover", "mock", "--filler", "off", "--block-interval", 200, "--data", "volition",
                       waits=True)
        cls.user = net.accounts[1]
        cls.browser = cls.enterClassContext(Portal(cls.user, "deposit"))

    def portal(self, tab="deposit"):
        self.browser.open(f"{self.net.ops}/portal#{tab}")
        self.browser.awaits("#send")
        self.browser.install_wallet(connects=not self.browser.value("localStorage.getItem('tandem wallet')"))
        self.browser.awaits("#wallets", "Disconnect")

    def test_1_what_a_wallet_sends_after_a_reload_is_found(self):
        page = self.browser
        for tab, ether, row in (("deposit", 3, "Deposit3 ETH"), ("withdrawal", 2, "Withdrawal2 ETH")):
            self.portal(tab)
            if tab == "deposit":
                page.click("#accepted")
            page.fill("recipient", FRIEND)
            page.fill("amount", ether)
            page.click("#send")
            question = page.leave_unanswered()
            until("the question is noted", lambda: "timeMs" in page.value(
                "localStorage[Object.keys(localStorage).find(key => key.includes('asked'))] ?? ''"))
            self.portal(tab)
            page.press("send", "Look into your wallet first", "1")
            page.answer(**question)
            page.awaits(".item", row)
            until("the notice has gone", lambda: not page.read("#question"))
        page.declines = True
        page.press("send", "You declined", "1")
        page.declines = False
        until("a declined question is forgotten", lambda: page.value(
            "localStorage[Object.keys(localStorage).find(key => key.includes('asked'))]") == "[]")
        page.value("localStorage.clear()")
        self.portal()
        page.click("#find")
        page.finishes("#activity", "Found 1")
        page.awaits(".item", "Deposit3 ETH")
        self.assertEqual(len(page.texts(".item")), 1)
        page.look("found")

    def test_1b_a_move_is_held_back_while_the_wallet_may_still_ask_for_one(self):
        page = self.browser
        until("off-chain storage is open", lambda: self.net.l2("tandem_status")["volition"]["open"])
        for button, ether, left in ("in", "2", "2"), ("out", "0.5", "1.5"):
            self.portal()
            page.go("volition")
            page.click("#accepted")
            if button == "in":
                page.press("in", "Moved off chain", "1")  # the twin's creation is a question of its own
                page.press("out", "Moved back", "1")
            page.fill("amount", ether)
            page.click(f"#{button}")
            question = page.leave_unanswered()
            self.portal()
            page.go("volition")
            page.awaits("#question", f"the move of {ether} ETH")
            page.press(button, "Look into your wallet first", ether)
            page.answer(**question)
            page.awaits(".route", f"Spending money{left} ETH")
            until("the notice has gone", lambda: not page.read("#question"))
        self.assertIn("Spending money1.5 ETH", "".join(page.texts(".route")))

    def test_2_a_message_of_the_portal_goes_when_the_user_moves_on(self):
        page = self.browser
        self.portal()
        for move in (lambda: page.fill("amount", "2"), lambda: page.click("#find"),
                     lambda: page.value(f"accountsChanged(['{FRIEND}'])")):
            page.press("send", "Accept the risks", "1")
            until("the message has gone", lambda: move() or page.read("#form .outcome") == [""])
        self.assertEqual(page.texts("#form .bad"), [])

    def test_3_a_validators_page_has_the_reports_figures(self):
        net, browser = self.net, self.browser

        def report():
            return run(TANDEM, "validator", "report", "--json", "--home", net.home()).json()

        def gwei(amount):
            return int(amount.removesuffix("wei")) // 10**9

        def shown():
            cells = [*browser.texts(".earnings tr:last-child td")[1:], browser.facts("#page").get("Earned in all", "")]
            return [round(float(cell.removesuffix(" ETH")) * 10**9) for cell in cells if cell.endswith(" ETH")]

        def reported():
            said = report()
            return [gwei(amount) for amount in
                    (*(said["days"][-1][name] for name in ("earned", "earnedByProving", "gas")), said["earned"])]
        net.await_l1("the deposit's fee is distributed", lambda: gwei(report()["earned"]))
        self.open("validator/" + report()["address"])
        until("the same figures", lambda: shown() == reported(), every=1)
        self.assertEqual(browser.texts(".earnings th"), ["Day", "Earned", "Proving", "Gas on L1"])
        browser.look("earnings")

    def test_4_an_earlier_epochs_leader_has_a_name_and_a_search_is_one_request(self):
        net, browser = self.net, self.browser
        until("the next epoch", lambda: net.height() > EPOCH + 2)
        self.open("block/5")
        browser.shows("of epoch")
        browser.look("earlier-epoch")
        leader = next(v for v in net.node_status()["validators"] if v["name"] == browser.facts("#page")["Leader"])
        made = [int(net.l2("tandem_getTurns", leader["address"], hex(last))["blocks"], 16) for last in (4, 5)]
        self.assertEqual(made[1], made[0] + 1)
        browser.enter("#query", net.l2("tandem_getBatch", "0x0")["hash"])
        until("the batch", lambda: browser.value("location.hash") == "#/batch/0")
        self.open("search/0x" + "ee" * 32)
        browser.shows("Nothing found")
        browser.look("nothing-found")

        def requests(path):
            return browser.value(f"performance.getEntriesByName(location.origin + '{path}').length")
        polls = requests("/status")
        until("a page's time to refresh", lambda: requests("/status") > polls + 3)
        self.assertEqual(requests("/rpc"), 1)

    def test_5_the_figures_of_a_killed_settle_are_marked(self):
        net, browser = self.net, self.browser
        self.open(node=3)
        until("a proof", lambda: re.match(r"[\d.]+ s ago", browser.facts("#lag").get("Last proof", "")))
        self.assertEqual(browser.texts(".stale"), [])
        net.stop("services", settle_service(3), signal.SIGKILL)
        known = net.settling(net.home(3))["lastBlock"]["committed"]
        status = net.await_l1("a later proof", lambda: (now := net.node_status(3))["safe"] > known and now)
        self.assertGreaterEqual(status["l1"]["committed"], status["safe"])
        browser.shows("Stale: “tandem settle” last reported")
        self.assertRegex("|".join(browser.texts(".stale")), r"(?s)^settled.*stale.*\|.*Last proof")
        browser.shows("The chain can go on without it")
        self.assertEqual(browser.texts("th.good, th.warn, th.bad"), [])
        browser.look("settle-killed")

    def test_6_a_full_disk_stops_this_node_and_not_the_chain(self):
        net = self.net
        net.testnet("fault", "disk", "n3", "full")
        self.open(node=3)
        self.assertRegex(self.browser.shows("This node has stopped"), "cannot write.*The chain may go on without it")
        self.browser.look("disk-full")
        net.testnet("fault", "clear", "--all")

    def test_7_a_stopped_node_claims_nothing_and_counts_no_turns_of_that_time(self):
        net, browser = self.net, self.browser
        self.open(node=3)
        browser.shows("This node signs.")
        net.stop("processes", 3)
        self.assertNotRegex(browser.shows("Whether this node signs is not known"), "This node signs|, 0.. s ago")
        browser.shows("All figures below are stale")
        browser.look("node-stopped")
        self.open()
        self.assertNotIn("round 0", browser.shows("3 of 4 online"))
        away = net.height() + 20
        until("blocks without it", lambda: net.height() > away)
        net.restart_node(3)
        status = until("n3 has caught up", lambda: (now := net.node_status(3)).get("latest", 0) > away + 1 and now)
        self.assertLessEqual(sum(v["blocks_proposed"] for v in status["validators"]), status["final"] - away)

    def test_8_a_halted_chain_takes_no_deposit_without_a_warning(self):
        net, page = self.net, self.browser
        self.portal()
        page.click("#accepted")
        page.value("Object.defineProperty(document, 'hidden', {value: true, configurable: true})")  # no refresh
        net.stop_nodes(2, 3)
        until("the standstill", lambda: net.l2("tandem_status")["stalled"])
        sent = len(page.sent)
        page.press("send", "Nothing was sent", "1")
        page.value("delete document.hidden; document.dispatchEvent(new Event('visibilitychange'))")
        page.awaits("#form", "makes no blocks", "Timenot before the chain goes on")
        page.press("send", "Accept the risks", "1")
        self.assertEqual(len(page.sent), sent)
        page.click("#accepted")
        page.press("send", "on its way", "1")
        page.awaits(".item", "Deposit1 ETH", "makes no blocks")
        self.assertNotRegex(page.texts(".item")[0], "left|expected")
        page.look("halted")

    def test_9_the_faucet_says_what_it_has_paid_while_the_node_is_down(self):
        net, page = self.net, self.browser
        self.portal()
        page.shows("Bridge on L1")
        net.stop("processes", 0)
        before = net.l1.balance(self.user.address)
        page.click("#faucet")
        page.finishes("#network", "does not answer. You got 10 ETH on L1 and test tokens on L1, but not a deposit")
        self.assertEqual(net.l1.balance(self.user.address), before + 10 * ETHER)
        page.awaits("#form", "What is shown is from", "Timenot known")
        page.look("faucet")
        page.press("send", "Nothing was sent", "1")


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
