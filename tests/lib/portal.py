"""A node's /portal in Chromium, with a wallet that knows no chain at first, and signs whatever the page asks for."""
import functools
import json
import pathlib
from typing import Any

from tests.lib.browser import SCREENS, Browser
from tests.lib.commands import Account
from tests.lib.network import PATIENCE_S
from tests.lib.paths import ROOT
from tools.lib.process import run
from tools.lib.rpc import Client
from tools.lib.waiting import until

WALLET = """{
  window.asked = [];
  const provider = {
    request: call => new Promise((resolve, reject) => asked.push({ call, resolve, reject })),
    on(event, listener) { window[event] = listener; },
    removeListener(event) { delete window[event]; },
  };
  const detail = { info: { rdns: "test.wallet", name: "Test Wallet" }, provider };
  const announce = () => dispatchEvent(new CustomEvent("eip6963:announceProvider", { detail }));
  addEventListener("eip6963:requestProvider", announce);
  announce();
}"""
KEYS = {"Tab": (9, ""), "Enter": (13, "\r"), " ": (32, " ")}
DECLINED, UNKNOWN_CHAIN = 4001, 4902


class WalletError(Exception):
    """With the code of EIP-1193."""


@functools.cache
def build_portal(tandem: pathlib.Path) -> None:
    run(ROOT / "tools/portal.sh", tandem.parent, timeout=PATIENCE_S)


class Portal(Browser):
    """`watched` has the tokens that were added to the wallet, `chains` their URLs by id, and `sent` its hashes."""

    def __init__(self, user: Account, tab: str = "volition") -> None:
        super().__init__()
        self.user, self.net, self.chain, self.declines = user, user.net, "0x1", False
        self.watched: list[str] = []
        self.sent: list[str] = []
        self.chains: dict[str, str] = {}
        build_portal(self.net.tandem)
        self.open(f"{self.net.ops}/portal")
        self.go(tab)

    # ---- the wallet

    def install_wallet(self, connects: bool = True) -> None:
        self.value(WALLET)
        if connects:
            self.click("#wallets button", "Test Wallet")
            self.awaits("#wallets", "Disconnect")

    def answer(self, method: str, params: Any = None) -> Any:
        if method in ("eth_accounts", "eth_requestAccounts"):
            return [self.user.address]
        if method == "eth_chainId":
            return self.chain
        if method == "wallet_watchAsset":
            self.watched.append(params["options"]["address"].lower())
            return True
        if method == "eth_getBlockByNumber":
            return Client(self.chains[self.chain])(method, *params)
        asked = params[0]
        if method == "wallet_addEthereumChain":
            assert Client(asked["rpcUrls"][0])("eth_chainId") == asked["chainId"] and asked["chainName"], asked
            self.chains[asked["chainId"]] = asked["rpcUrls"][0]
            return None
        if method == "wallet_switchEthereumChain":
            if asked["chainId"] not in self.chains:
                raise WalletError(UNKNOWN_CHAIN)
            self.chain = asked["chainId"]
            return None
        assert (method, asked["chainId"], asked["from"].lower()) == ("eth_sendTransaction", self.chain,
                                                                     self.user.address), asked
        if self.declines:
            raise WalletError(DECLINED)
        self.sent.append(self.user.cast(self.chains[self.chain], "--async", "--gas-limit", int(asked["gas"], 16),
                                        "--value", int(asked.get("value", "0"), 16), asked["to"],
                                        asked.get("data", "0x")))
        return self.sent[-1]

    def read(self, selector: str, but: str = "") -> list[str]:
        """After the wallet has answered, `but` for a call of that method."""
        while (call := self.value("window.asked?.[0]?.call")) and call["method"] != but:
            try:
                self.value(f"asked.shift().resolve({json.dumps(self.answer(**call))})")
            except WalletError as code:
                self.value(f"asked.shift().reject({{ code: {code}, message: 'no' }})")
        assert not self.errors, self.errors
        return self.texts(selector)

    def leave_unanswered(self) -> Any:
        """Returns the transaction's call once the wallet is asked for it. answer() sends it later."""
        def asked() -> Any:
            self.read("body", but="eth_sendTransaction")
            return self.value("asked.find(one => one.call.method === 'eth_sendTransaction')?.call")
        return until("the wallet's question", asked)

    # ---- the user

    def awaits(self, selector: str, *parts: str) -> None:
        """Until one such element has all those texts."""
        try:
            until(str(parts), lambda: any(all(part in text for part in parts) for text in self.read(selector)),
                  every=0.3)
        except AssertionError as late:
            raise AssertionError(f"{late}: {self.texts(selector)}") from None

    def finishes(self, card: str, outcome: str) -> None:
        until("the page has finished", lambda: not self.read(".busy"), PATIENCE_S, 0.2)
        said = "".join(self.texts(f"{card} .outcome"))
        assert outcome in said if outcome else not self.texts(f"{card} .bad"), said

    def go(self, tab: str) -> None:
        self.click(f"[href='#{tab}']")
        self.awaits(f"[href='#{tab}'][aria-current=page]")

    def fill(self, field: str, text: str) -> None:
        self.value(f"(e => {{ e.value = {json.dumps(text)}; for (const type of ['input', 'change']) "
                   f"e.dispatchEvent(new Event(type, {{bubbles: true}})); }})(document.getElementById('{field}'))")

    def press(self, button: str, outcome: str, amount: str = "", token: str = "") -> None:
        """A button of the form; "show" is the one that connects a wallet."""
        listed = self.value(f"[...asset.options].find(o => o.value.toLowerCase() === {json.dumps(token)})?.value")
        self.fill("asset", "other" if listed is None else listed)
        if listed is None:
            self.fill("token", token)
        self.fill("amount", amount)
        self.click("#wallets button" if button == "show" else f"#{button}")
        self.finishes("header" if button == "show" else "#form", outcome)

    def delegate(self, pool: str, ether: str) -> None:
        """From any tab, with a wallet that is connected. Returns once L1 has the deposit."""
        self.go("delegate")
        self.awaits("#pool")
        self.enter("#pool", pool)
        self.awaits("#position")
        self.click("#accepted")
        self.fill("amount", ether)
        self.click("#send")
        self.finishes("#form", "You have delegated")

    def steps(self, row: str) -> dict[str, list[Any]]:
        """By label, the link, the words before the date, and the date in seconds, of the item with that text."""
        self.read(".item")
        steps: dict[str, list[Any]] = self.value(f"""Object.fromEntries([...[...document.querySelectorAll('.item')]
            .find(e => e.textContent.includes({json.dumps(row)}))?.querySelectorAll('.steps li') ?? []].map(e => [
            e.firstChild.textContent, [e.firstChild.href, e.querySelector('time')?.previousSibling?.data ?? '',
                                       Date.parse(e.querySelector('time')?.dateTime) / 1000 || null]]))""")
        return steps

    def key(self, key: str) -> None:
        code, text = KEYS[key]
        for event in ("keyDown", "keyUp"):
            self.call("Input.dispatchKeyEvent", type=event, key=key, text=text, windowsVirtualKeyCode=code)

    def tab_to(self, selector: str, row: str = "") -> None:
        """`row` is a text of the activity's item that has the element."""
        for _ in range(100):
            self.key("Tab")
            if self.value(f"(e => e.matches({json.dumps(selector + ':focus-visible')}) && (e.closest('.item') ?? e)"
                          f".textContent.includes({json.dumps(row)}))(document.activeElement)"):
                return
        raise AssertionError(f"the keyboard does not reach {selector} {row}")

    def photograph(self, name: str = "portal") -> None:
        """Into the network's logs; the phone is dark."""
        for screen in SCREENS:
            self.resize(screen)
            self.set_scheme("dark" if screen == "phone" else "light")
            self.screenshot(self.net.folder / f"logs/{name}-{screen}.png")
            assert self.value("document.documentElement.scrollWidth <= innerWidth"), f"too wide for a {screen}"
