#!/usr/bin/env python3
"""The portal in Chromium, and @tandem/viem from its tarball, from deposit to claim.

In the part "bridge", the first chain is a rollup with volition, the second a validium with one sequencer; each gets one
proof. The part "fast" has orders and mirrors, on two chains with one sequencer and mock proofs. Screenshots stay in
FOLDER/logs, or FOLDER/fast/logs if both parts run."""
import contextlib
import json
from collections.abc import Iterator

from tests.lib.anvil import build_contracts
from tests.lib.bridge import compile_helpers, deposit, failing_deposit, open_pool
from tests.lib.commands import Account
from tests.lib.committee import volition
from tests.lib.counted import expect, passed
from tests.lib.governance import council_sends, implementation
from tests.lib.network import ALL_SETTLE, FILLER, FINALITY_S, PROVER, RELAYER, SETTLE
from tests.lib.package import Project
from tests.lib.paths import scratch
from tests.lib.portal import Portal, build_portal
from tests.lib.proofs import CALLDATA, NO_PROVER, finalize, prove
from tests.lib.two_chains import Pair
from tests.lib.walk import arguments, network, play
from tools.lib.abi import ETHER, ZERO, address_of, calldata, topic
from tools.lib.rpc import page as fetch_page
from tools.lib.waiting import until
from tools.lib.wallet import FRIEND

ARB_SYS, MULTICALL3 = address_of(0x64), "0xcA11bde05977b3631167028862bE2a173976CA11"

# Makes the page see the filler's offers with no flat fee, and at the rate in `window.ratePpm`.
OTHER_RATE = """{
  window.realFetch = fetch;
  window.fetch = async (url, options) => {
    const answer = await realFetch(url, options);
    if (!String(url).endsWith("/offers")) return answer;
    const { filler, offers } = await answer.json();
    return Response.json({ filler, offers: offers.map(offer => ({ ...offer, flatFee: "0", ratePpm })) });
  };
}"""


class Visit:
    page: Portal

    def __init__(self, a: Pair, project: Project) -> None:
        self.a, self.b, self.project = a, a.other, project

    def row(self, *parts: str) -> None:
        self.a.hurry()
        self.page.awaits(".item", *parts)

    def act(self, row: str, button: str, *result: str) -> None:
        self.row(row, button + "Details")
        self.page.tab_to(".primary", row)
        self.page.key("Enter")
        self.page.finishes(".item", "")
        self.row(row, *result)

    @contextlib.contextmanager
    def token_deposits_fail(self) -> Iterator[None]:
        """The bridge always gives enough gas, so meanwhile its code has a smaller constant."""
        a, bridge = self.a, implementation(self.a, self.a.bridge)
        code, gas = a.l1("eth_getCode", bridge, "latest"), a.read("bridge", "DEPOSIT_GAS()")
        a.l1.set_code(bridge, code.replace(f"62{gas:06x}", f"62{35_000:06x}"))  # PUSH3
        yield
        a.l1.set_code(bridge, code)


class Walk(Visit):
    def __init__(self, a: Pair, project: Project) -> None:
        super().__init__(a, project)
        self.user, self.maker, self.unlucky = Account(a, "portal", topic("portal walk")), a.accounts[1], a.accounts[6]

    def fail_deposit(self) -> str:
        self.depositor, receipt = failing_deposit(self.maker, 4 * ETHER)
        return receipt["transactionHash"]

    def fail_token_deposit(self) -> str:
        a, amount = self.a, 8 * ETHER
        self.unlucky.send(a.l1, a.token, "approve(address,uint256)", a.bridge, amount)
        call = calldata("depositToken(uint64,address,address,uint256)", a.chain_id, a.token, FRIEND, amount)
        with self.token_deposits_fail():
            return self.unlucky.send(a.l1, "--value", ETHER, "--gas-limit", 10**6, a.bridge, call)["transactionHash"]

    # ---- stages

    def prepare(self) -> None:
        a, b = self.a, self.b
        deposit(b.accounts[1], "1", "--token", b.token)  # creates its L2 bridge
        self.project.run("node", "src/op_stack.mjs", a.l2, b.l2)

    def arrive(self) -> None:
        a = self.a
        page = self.page = a.enter_context(Portal(self.user, "deposit"))
        page.shows("What you can lose on testnet, a rollup with validators")
        page.press("send", "Connect a wallet", "1")
        page.press("show", "has no wallet")
        page.install_wallet()
        page.click("#add")
        page.finishes("#network", "Your wallet is on testnet")
        expect(page.chains, {hex(a.chain_id): str(a.l2)}, "the wallet's chains")
        page.click("#faucet")
        page.finishes("#network", "You got 10 ETH")
        page.awaits(".item", "Deposit10 ETH")
        self.row("Deposit10 ETHArrived")
        expect([rpc.balance(self.user.address) for rpc in (a.l1, a.l2)], [10 * ETHER] * 2, "the faucet's ether")
        passed("an empty wallet was found, learned the chain, and got funds from the faucet")

    def pay_in(self) -> None:
        a, page = self.a, self.page
        page.resize("phone")
        page.press("send", "Accept the risks", "1")
        page.tab_to("#accepted")
        page.key(" ")
        for refusal, amount, token, to in (
                ("like 1.5", "1,5", "", ""), ("18 decimals", "0." + "1" * 19, "", ""), ("above zero", "0", "", ""),
                ("within your balance", "11", "", ""), ("no token", "1", FRIEND, ""), ("be lost", "1", "", ZERO),
                ("checksum", "1", "", FRIEND[:-2] + "F1"), ("be lost", "1", a.token, a.l2_bridge),
                ("You declined", "1", "", "")):
            page.declines = "declined" in refusal
            page.fill("recipient", to)
            page.press("send", refusal, amount, token)
        page.declines = False
        page.tab_to("#amount")
        page.call("Input.insertText", text="2.5")
        page.key("Enter")
        page.key("Enter")
        page.finishes("#form", "2.5 ETH is on its way")
        expect(len(page.sent), 1, "transactions after refusals and two presses")
        page.press("send", "on its way", "100", a.token)
        self.row("100 TESTArrived")
        page.press("watch", "Added", token=a.token)
        expect(page.watched, [a.l2_token], "the wallet's tokens")
        expect([a.owns(token, self.user.address) / ETHER for token in (ZERO, a.token)], [12.5, 100], "the deposits")
        passed("on a phone, mistakes were refused, ether was deposited by keyboard, and then the first token")

    def hostile(self) -> None:
        a, page = self.a, self.page
        token = self.maker.create(a.l1, self.project.bytecode("HostileToken"), self.user.address, a.bridge)
        page.press("send", "on its way", "7.25", token)
        page.press("send", "<iframe src=x>", "1", token)
        self.row("7.25 <b>ETH</b>", "Unlisted token")
        assert "\u202e" not in page.shows("<img src=x onerror=alert(1)>")
        expect((page.texts("img, b, iframe"), a.l1.balance(a.bridge, token=token)), ([], 7_250_000), "markup, deposit")
        page.photograph("hostile")
        page.tab_to("summary", "7.25")
        page.key("Enter")
        page.tab_to(".link", "7.25")
        page.key("Enter")
        expect(len(page.texts(".item")), 3, "rows after one was removed")
        passed("a hostile token's name, symbol and error stayed text")

    def announce(self) -> None:
        a, b = self.a, self.b
        a.await_l1("off-chain storage opens", lambda: volition(a).get("open"), every=2)
        finalize(b, b.height(), worker=("--home", a.home()))
        relayer = a.relay()
        a.await_l1("the relayer announces the validium", a.reaches_other, every=2)
        relayer.stop()
        a.await_l1("encryption begins", lambda: "result" in a.l2.reply("tandem_getEnvelopeKeys"), every=2)

    def start_scripts(self) -> None:
        a = self.a
        self.failed_token_deposit = self.fail_token_deposit()
        self.user.send(a.l2, a.l2_token, "transfer(address,uint256)", self.maker.address, 50 * ETHER)
        pool = open_pool(self.maker, 50 * ETHER)
        variables = {"RPC": a.l2, "L1": a.l1, "OTHER": self.b.l2, "TOKEN": a.token, "POOL": pool,
                     "FAILED": self.fail_deposit()}
        self.example, self.actions = (
            a.enter_context(self.project.start(script, a.folder / "logs", KEY=key, **variables))
            for script, key in zip(("swap.js", "actions.js"), a.keys[2:]))

    def send(self) -> None:
        a, page = self.a, self.page
        for failed in (self.failed_token_deposit, self.fail_deposit()):
            page.enter("#hash", failed)
            page.finishes("#activity", "Found it")
        page.go("volition")
        page.press("in", "Accept the risks", "1")
        page.click("#accepted")
        page.press("in", "Moved off chain", "2")
        page.press("out", "Moved back", "0.5")
        page.awaits(".route", "Spending money1.5 ETH")
        page.photograph("volition")
        page.go("withdrawal")
        page.press("send", "on its way", "30", a.token)
        page.fill("recipient", FRIEND)
        page.press("send", "on its way", "3")
        page.go("transfer")
        page.shows("3 of its 4 members can freeze")
        page.press("send", "Accept the risks", "1")
        page.click("#accepted")
        page.fill("recipient", a.l2("tandem_getTwin", ZERO)["address"])
        page.press("send", "off-chain twin", "1")
        page.fill("recipient", "")
        self.row("Withdrawal3 ETH", f"at least {FINALITY_S} seconds left")
        self.row("Refund of a failed deposit4 ETH")
        passed("ether went off chain and back, two withdrawals began, and a failed deposit was found by its hash")

    def transfer(self) -> None:
        """Behind the scripts' transfers, so that their relays do not cover it."""
        self.a.await_text(self.example, f" {FINALITY_S}\n")
        self.a.await_text(self.actions, "waiting for the proof")
        self.page.press("send", "on its way", "1.25")
        self.row("Transfer to testnet 2")
        self.page.photograph("transfer")
        self.b.accounts[4].send(self.b.l2, self.user.address, "--value", ETHER)  # for the delivery's gas

    def wait(self) -> None:
        a, page = self.a, self.page
        a.await_commit(a.height())
        page.open(f"{a.ops}/portal")
        page.install_wallet(connects=False)
        self.row("Withdrawal3 ETH", "Waiting for the proof")
        a.stop("services", SETTLE)
        prove(a)
        if not a.proves:  # else the daemon may have finalized it
            self.row("Withdrawal3 ETH", "Proven, and waiting")
        a.restart_settle(0, NO_PROVER, CALLDATA)
        a.warp(FINALITY_S)
        self.row("Transfer to", "Waiting for a relayer")
        page.photograph("claim")
        passed("the page was opened anew, knew wallet and activity, and followed the proof")

    def pay_out(self) -> None:
        a, page = self.a, self.page
        self.act("Withdrawal3 ETH", "Claim", "Paid out")
        self.act("Withdrawal30 TEST", "Claim", "Paid out")
        before, tokens = a.l1.balance(self.depositor), a.l1.balance(self.unlucky.address, token=a.token)
        self.act("failed deposit4 ETH", "Refund", "Paid out")
        self.act("failed deposit8 TEST", "Refund", "Paid out")
        expect(a.l1.balance(self.unlucky.address, token=a.token) - tokens, 8 * ETHER, "the refunded tokens")
        expect([a.l1.balance(FRIEND), a.l1.balance(self.user.address, token=a.token),
                a.l1.balance(self.depositor) - before], [3 * ETHER, 930 * ETHER, 4 * ETHER], "what L1 paid")
        self.act("Transfer to", "Relay it myself")
        self.act("Transfer to", "Deliver", "Delivered")
        until("each step has its date", lambda: all(
            date for row in ("Transfer to", "failed deposit4 ETH") for _, _, date in page.steps(row).values()))
        expect(round(self.b.owns(ZERO, self.user.address) / ETHER, 2), 2.25, "ether on the validium")
        page.value(f"accountsChanged(['{FRIEND}'])")
        page.shows("What you send appears here")
        page.click("#find")
        self.row("Withdrawal3 ETHPaid out")
        allowed = (f"{a.ops}/portal", f"{a.l1}/", f"{a.l2}/", f"{self.b.l2}/", "data:")
        expect([url for url in page.requests if not url.startswith(allowed)], [], "requests to other places")
        passed("by keyboard: two claims, two refunds, a relay and a delivery; the recipient found its withdrawal")

    def end_scripts(self) -> None:
        for script in (self.example, self.actions):
            self.a.await_end(script)
        expect(self.a.l1.balance(self.a.accounts[2].address, token=self.a.token), 1_000_005 * ETHER, "the swap's gain")
        passed("the package's example deposited, swapped and claimed, and every other action ran")

    def freeze(self) -> None:
        a, page = self.a, self.page
        calls = ",".join(f"({ARB_SYS},false,{n * ETHER},{calldata('withdrawEth(address)', FRIEND)})" for n in (6, 7))
        sent = self.maker.send(a.l2, "--value", 13 * ETHER, MULTICALL3,
                               "aggregate3Value((address,bool,uint256,bytes)[])", f"[{calls}]")["transactionHash"]
        council_sends(self.maker, "freeze-long")
        page.open(f"{self.b.ops}/portal#transfer")
        page.shows("What you can lose on testnet, a rollup")
        page.awaits("#form", "The council has frozen payouts")
        page.open(f"{a.ops}/portal")
        page.shows("Find by hash")
        page.enter("#hash", sent)
        for ether in (6, 7):
            self.row(f"Withdrawal{ether} ETH", "The council has frozen payouts")
        passed("the portals of both chains showed the council's freeze, and both withdrawals of one transaction")


class FastWalk(Visit):
    def __init__(self, a: Pair, project: Project) -> None:
        super().__init__(a, project)
        self.user, self.filler = a.accounts[1], json.loads(a.page("/portal.json")[1])["fillers"][0]

    def own_token(self, holder: Account) -> str:
        return holder.create(self.a.l2, self.project.bytecode("OwnToken"), holder.address)

    def fee(self, destination: int, wei: int) -> int:
        offer, = (one for one in json.loads(fetch_page(f"{self.filler}/offers")[1])["offers"]
                  if (one["source"], one["destination"], one["token"]) == (self.a.chain_id, destination, None))
        return int(offer["flatFee"]) - -wei * offer["ratePpm"] // 10**6

    # ---- stages

    def arrive(self) -> None:
        a = self.a
        self.project.run("node", "src/offers.mjs")
        self.project.run("node", "src/signing.mjs")
        passed("the package left out fillers that are slow or broken, and chose the cheapest offer")
        a.await_l1("the relayer announces the second chain", a.reaches_other)
        a.stop("services", RELAYER)
        self.page = a.enter_context(Portal(self.user, "transfer"))
        self.page.install_wallet()
        self.page.shows("What you can lose")
        self.page.click("#accepted")

    def order(self) -> None:
        a, page = self.a, self.page
        expect([url for url in page.requests if url.startswith(self.filler)], [], "requests before Fast is chosen")
        for tab, rpc, ether in (("transfer", self.b.l2, 2), ("withdrawal", a.l1, 3)):
            page.go(tab)
            page.click("#fast")
            page.fill("recipient", FRIEND)
            arrives = ether * ETHER - self.fee(int(rpc("eth_chainId"), 16), ether * ETHER)
            page.fill("amount", str(ether))
            page.awaits("#form", f"Arrives{arrives / ETHER:.6g} ETH", f"Standard time{FINALITY_S} seconds after the",
                        "If nobody fills this, the whole amount arrives at the standard time.")
            page.photograph(f"fast-{tab}")
            for amount, refusal in (("0.000000001", "take this whole amount"), ("9000", "take at most")):
                page.fill("amount", amount)
                page.awaits("#form .notice", refusal)
                page.press("send", refusal, amount)
            page.press("send", "on its way", str(ether))
            self.row(f"Fast {tab}", f"{arrives / ETHER:.6g} ETHFilled")
            until("the fill has its date", lambda: page.steps(f"Fast {tab}").get("Filled", [0])[-1])
            expect(rpc.balance(FRIEND), arrives, f"what the {tab} paid")
        passed("`tandem fill` filled a transfer and a withdrawal, and the amounts that the portal had shown arrived")

    def rising_fee(self) -> None:
        page, sent = self.page, len(self.page.sent)

        def offer(ppm: int) -> None:
            page.value(f"window.ratePpm = {ppm}; document.dispatchEvent(new Event('visibilitychange'))")
            page.awaits("#form", f"a fee of {ppm / 10**6:g} ETH")

        def press(*outcomes: str) -> None:
            for outcome in outcomes:
                page.click("#send")
                page.finishes("#form", outcome)

        page.value("window.ratePpm = 500;" + OTHER_RATE)
        page.fill("amount", "1")
        offer(500)
        offer(9000)
        press("The offer has changed: its fee is 0.009 ETH")
        offer(20_000)
        press("The offer has changed", "Accept the high fee")
        page.click("#high-fee")
        offer(990_000)
        press("The offer has changed", "Accept the high fee")
        expect(len(page.sent), sent, "transactions")
        page.click("#high-fee")
        page.photograph("high-fee")
        press("on its way")
        self.row("Fast withdrawal0.01 ETHFilled", "Filler's fee0.99 ETH")
        page.value("window.fetch = realFetch")
        passed("a fee that had risen was refused once, and a high one needed a consent of its own")

    def mirror(self) -> None:
        a, page, token = self.a, self.page, self.own_token(self.user)
        page.go("mirror")
        page.fill("token", a.l2("tandem_getTwin", ZERO)["address"])
        page.awaits("#form .notice", "has no token at that address")
        page.fill("token", token)
        with self.token_deposits_fail():
            page.click("#export")
            page.finishes("#form", "Exported")
        page.awaits("#form .notice", "If its deposit fails")
        self.act("Refund of a failed export", "Refund", "Paid out")
        page.click("#export")
        page.finishes("#form", "Exported")
        self.row("ExportHOME", "Arrived")
        for button, amount, outcome in (("wrap", "1001", "within your balance"), ("wrap", "40", "Wrapped 40 HOME"),
                                        ("unwrap", "15", "Unwrapped 15 HOME")):
            page.awaits(f"#{button}")
            page.fill("amount", amount)
            page.click(f"#{button}")
            page.finishes("#form", outcome)
        page.awaits("#form", "Token975 HOME", "Mirror25 HOME", "Locked by all holders25 HOME")
        expect(a.l2.balance(self.user.address, token=token), 975 * ETHER, "the holder's tokens")
        page.photograph("wrap")
        page.click(".link", "Withdraw the mirror")
        page.awaits("#origin", "born on testnet", "Locked there25 HOME")
        page.click("#fast")
        page.awaits("#form .notice", "No filler takes HOME")
        page.photograph("mirror")
        page.click("#standard")
        page.fill("amount", "5")
        page.click("#send")
        page.finishes("#form", "5 HOME is on its way")
        self.act("Withdrawal5 HOME", "Claim", "Paid out")
        self.user.send(a.l2, token, "burn(address,uint256)", a.l2("tandem_l1Contracts")["lockbox"], ETHER)
        page.go("mirror")
        page.fill("token", token)
        page.awaits("#form .notice", "not fully backed", "25 HOME of it exist, but only 24 HOME")
        page.fill("amount", "1")
        page.click("#wrap")
        page.finishes("#form", "Less of the token is locked than is owed")
        passed("a token was exported after a refund, wrapped, unwrapped and withdrawn, and a shortfall shown")

    def scripts(self) -> None:
        a, page = self.a, self.page
        page.go("withdrawal")
        page.click("#fast")
        page.fill("amount", "1")
        page.awaits("#form", "Arrives")
        variables = {"RPC": a.l2, "L1": a.l1, "TOKEN": a.token}
        actions = a.enter_context(self.project.start("fast.js", a.folder / "logs", OTHER=self.b.l2, FILLER=self.filler,
                                                     KEY=a.keys[2], FILLER_KEY=a.keys[3], **variables))
        a.await_text(actions, f"an offer for {self.fee(self.b.chain_id, ETHER)} wei")
        a.stop("services", FILLER)
        page.click("#send")
        until("the order is refused", lambda: page.read("#form .bad"))
        page.awaits("#form .notice", "No filler takes ETH")
        page.open("about:blank")  # its polling would only slow the scripts down
        lagging = a.enter_context(self.project.start("providers.mjs", a.folder / "logs", KEY=a.keys[4],
                                                     OWN=self.own_token(a.accounts[4]), **variables))
        a.await_end(lagging)
        self.left = json.loads(a.await_end(actions).splitlines()[-1])
        passed("an offer that had lapsed sent nothing; the package ran each action, also behind providers that lag")

    def follow(self) -> None:
        a, page, left = self.a, self.page, self.left
        page.open(f"{a.ops}/portal")
        page.install_wallet(connects=False)
        page.awaits("#wallets", "Disconnect")
        for tx in left["hashes"].values():
            page.enter("#hash", tx)
            page.finishes("#activity", "Found it")
        self.row("Fast withdrawalat least 0.99 ETH", "Waiting for a filler", "fee0.01 ETH, if filled")
        self.row("Fast withdrawal3 ETH", "Nobody filled it", "fee0.01 ETH, not charged")
        self.row("Fast transfer to testnet 2at least 0.99 ETH", "Delivered", "fee0.01 ETH, if filled")
        self.row("Fast transfer to testnet 21 ETH", "Not delivered before its deadline", "Send it back")
        self.row("Fast transfer to testnet 2at least 0.99 ETH", "Ready to deliver", "DeliverDetails")
        page.photograph("orders")
        self.act("Fast withdrawal3 ETH", "Claim", "Paid out")
        expect(a.l1.balance(left["patient"]), 3 * ETHER, "what the claim collected")
        page.value(f"accountsChanged(['{left['to']}'])")
        page.shows("What you send appears here")
        page.fill("hash", "")
        page.click("#find")
        page.finishes("#activity", "Found 5")
        for title in ("Fast transfer to testnet 2", "Fast withdrawal"):
            self.row(f"{title}0.99 TESTFilled")
        passed("an order that nobody had filled was claimed, and a recipient found its fills after their repayment")


def walk_bridge(options, project: Project) -> None:
    with network(options, Pair) as net:
        compile_helpers()
        net.begin("--data", "volition", "--prover", "cpu", "--second-data", "validium", "--second-profile", "single",
                  settle=[NO_PROVER, CALLDATA], without=[PROVER, RELAYER, *ALL_SETTLE])
        walk = Walk(net, project)
        play(walk.prepare, walk.arrive, walk.pay_in, walk.hostile, walk.announce, walk.start_scripts, walk.send,
             walk.transfer, walk.wait, walk.pay_out, walk.end_scripts, walk.freeze)


def walk_fast(options, project: Project) -> None:
    with network(options, Pair, proves=False) as net:
        net.up("--profile", "single", "-n", 1, "--second-profile", "single", "--second-n", 1, "--prover", "mock",
               "--filler", "on", waits=True)
        walk = FastWalk(net, project)
        play(walk.arrive, walk.order, walk.rising_fee, walk.mirror, walk.scripts, walk.follow)


def main() -> None:
    options = arguments(__doc__, "tandem", "folder", part={"choices": ("bridge", "fast"), "help": "by default both"})
    with scratch() as folder:
        build_contracts(options.tandem)
        build_portal(options.tandem)
        project = Project(folder)
        project.install("viem", "typescript", "@types/node")
        project.verify()
        if options.part != "fast":
            walk_bridge(options, project)
        if options.part is None:
            options.folder /= "fast"
        if options.part != "bridge":
            walk_fast(options, project)


if __name__ == "__main__":
    main()
