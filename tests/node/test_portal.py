#!/usr/bin/env python3
"""What an operator gives to the pages, and the portal in Chromium with a withdrawal that mock proofs settle.
tests/testnet/portal_walk.py has its other flows.  Usage: test_portal.py TANDEM"""
import base64
import contextlib
import http.client
import json
import re
import shutil
import sys
import unittest
import urllib.parse

from tests.lib.anvil import NO_FOUNDRY, cast
from tests.lib.counted import run_counted
from tests.lib.network import SETTLE, Network
from tests.lib.paths import ANVIL, CAST, scratch
from tests.lib.portal import Portal
from tests.lib.settlement import PROVEN
from tools.lib.abi import BATCH, address_of, topic
from tools.lib.process import run
from tools.lib.rpc import exchange, request
from tools.lib.server import Server
from tools.lib.waiting import until
from tools.lib.wallet import CHAIN_ID, FRIEND, PAYEE

TANDEM = sys.argv.pop()
MARKUP = "<img src=x onerror=broken=1>"
SVG = '<svg xmlns="http://www.w3.org/2000/svg" width="8" height="8" onload="top.broken=1"><circle r="8"/></svg>'
IMAGE = "data:image/svg+xml;base64," + base64.b64encode(SVG.encode()).decode()
L1_EXPLORER = "https://l1.test/scan"
COMMITTED = f"Committed(uint64,bytes32,{BATCH})"
# As if L1's clock stood still at `l1Time`, and its endpoint served logs of `l1Range` blocks at most. Gas costs 1 gwei
# on this chain, and 10 on L1.
ODD_L1 = """{
  const real = fetch;
  window.fetch = async (url, init) => {
    const { method, params: [first] = [] } = JSON.parse(init.body), answer = await (await real(url, init)).json();
    if (method === "eth_gasPrice") answer.result = url.startsWith(l1Url) ? "0x2540be400" : "0x3b9aca00";
    if (!url.startsWith(l1Url)) return Response.json(answer);
    if (method === "eth_getLogs" && first.toBlock - first.fromBlock >= l1Range)
      return Response.json({ id: answer.id, error: { code: -32000, message: "too many blocks" } });
    if (method === "eth_getBlockByNumber" && first === "latest" && l1Time) answer.result.timestamp = l1Time;
    return Response.json(answer);
  };
}"""


def function(*inputs, **more):
    return json.dumps([{"type": "receive"}, {"type": "function", "name": "f", "inputs": inputs, **more}])


def contrast(*colors):
    """Of two colors as CSS computes them, by WCAG 2."""
    def luminance(color):
        parts = [int(part) / 255 for part in re.findall(r"\d+", color)]
        return sum(weight * (part / 12.92 if part <= 0.04045 else ((part + 0.055) / 1.055) ** 2.4)
                   for weight, part in zip((0.2126, 0.7152, 0.0722), parts))
    dark, light = sorted(map(luminance, colors))
    return (light + 0.05) / (dark + 0.05)


class Serving(unittest.TestCase):
    def setUp(self):
        self.folder = self.enterContext(scratch())

    def check(self, *flags, code=78):
        return run(TANDEM, "config", "check", "--home", self.folder, "--portal.enabled=true", *flags, code=code).stderr

    def test_the_page_needs_the_option_and_the_file(self):
        net = self.enterContext(Network(shutil.copy(TANDEM, self.folder)))
        net.make_homes("-n", 1)
        options = net.home() / "tandem.toml"
        options.write_text(options.read_text().replace("[portal]\nenabled = true\n", "[portal]\n"))
        with net.start_node(0) as node:
            node.until("it serves", net.node_status)
            self.assertEqual([net.page(path)[0] for path in ("/portal", "/portal.json")], [404, 404])
        self.assertIn("x: No such file", run(TANDEM, "start", "--home", net.home(), "--ops.abis=x", code=78).stderr)
        node = net.start_node(0, "--portal.enabled=true", "--portal.destinations", 'a"b,c',
                              f"--portal.fillers={net.ops}")
        node.until("it serves", net.node_status)
        self.assertEqual(json.loads(net.page("/portal.json")[1]), {
            "rpc": str(net.l2), "l1Rpc": "", "destinations": ['a"b', "c"], "tokens": [], "development": True,
            "mockProofs": False, "explorer": net.ops + "/#", "fillers": [net.ops],
            "chainId": int(net.l2("eth_chainId"), 16)})
        self.assertRegex(str(net.page("/portal")), "503.*make portal")
        (self.folder / "portal.html").write_text("<p>")
        self.assertEqual(net.page("/portal"), (200, "<p>"))

    def test_bad_settings_are_refused_with_their_cause(self):
        (self.folder / "page.svg").write_text("<html><script>")
        (self.folder / "big.png").write_bytes(b"\x89PNG\r\n" + bytes(256 << 10))
        for flag, cause in (("portal.color=red;x:y", "a color like"), ("portal.dark_color=#12345", "a color like"),
                            ("portal.explorer=javascript:alert(1)", "must begin with http"),
                            ("portal.l1_explorer=https://me:secret@l1.test", "no password"),
                            ("portal.fillers=https://a.test,b.test", "must begin with http"),
                            ("ops.tokens=0x12", "40 hex digits"), ("portal.logo=page.svg", "page.svg: not a PNG"),
                            ("portal.logo=big.png", "larger than 256 KiB"), ("portal.logo=none", "No such file")):
            self.assertIn(cause, self.check("--" + flag, code=None))

    def test_a_bad_abi_is_refused_with_its_place(self):
        path = self.folder / "abis/inner/A.json"
        path.parent.mkdir(parents=True)
        for text, cause in (
                ("[\n{]", "line 2, column 2"), ('{"name": "A"}', "neither an ABI"),
                ('["function f()"]', "entry 1: expected an object"), (function(name=MARKUP), "is no identifier"),
                (function(type="method"), "is not function"), (function(inputs=None), 'no list of "inputs"'),
                (function({"type": "tuple"}), 'no "components"'), (function({"name": "a"}), 'no "type"'),
                (function({"type": "bool", "indexed": "true"}), "true or false"),
                *((function({"type": bad}), f'entry 2: "{bad}" is no ABI type')
                  for bad in ("uint7", "bytes33", "bool[0]", "bool[", "IERC20"))):
            path.write_text(text)
            self.assertRegex(self.check("--ops.abis=abis"), f"ops.abis: {path}: .*{re.escape(cause)}")
        path.write_text("\ufeff" + function({"type": "Lib.Kind", "internalType": "enum Lib.Kind"}))
        self.check("--ops.abis=abis", code=0)
        (path.parent / "again").symlink_to(".")
        self.assertIn("in a circle", self.check("--ops.abis=abis"))


@unittest.skipUnless(shutil.which("chromium"), "no chromium here (make deps-all)")
@unittest.skipUnless(ANVIL and CAST, NO_FOUNDRY)
class Page(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.net = net = cls.enterClassContext(Network(TANDEM))
        net.up("--profile", "single", "--prover", "mock", waits=True)
        (net.home() / "logo").write_text(SVG)
        net.restart_node(0, "--portal.name", MARKUP, "--portal.logo=logo", "--portal.color=#fe0",
                         "--portal.dark_color=#101040", f"--portal.l1_explorer={L1_EXPLORER}/")
        until("the node again", lambda: net.node_status().get("l1"))
        cls.page = cls.enterClassContext(Portal(net.accounts[1], "withdrawal"))

    def setUp(self):
        self.page.open(f"{self.net.ops}/portal#withdrawal")
        self.page.shows("Withdraw to")

    def tearDown(self):
        self.assertEqual([self.page.errors, self.page.value("'broken' in window")], [[], False])

    def dated(self, row, label):
        return until(f"a date of {label}", lambda: (steps := self.page.steps(row)).get(label, [0])[-1] and steps)

    def test_name_logo_and_wallets_are_shown_and_run_nothing(self):
        page = self.page
        for info in (None, {"rdns": "a", "name": "\u202e" + MARKUP, "icon": IMAGE},
                     {"rdns": "b", "name": "Remote", "icon": "http://icon.test/b.png"}):
            page.value("dispatchEvent(new CustomEvent('eip6963:announceProvider', "
                       f"{{detail: {{info: {json.dumps(info)}, provider: {{}}}}}}))")
        page.shows("Connect Remote")
        self.assertEqual([page.value("document.title"), page.texts("h1")[0].strip(), page.texts("#wallets button")],
                         [MARKUP, MARKUP, [f"Connect {MARKUP}", "Connect Remote"]])
        until("the images", lambda: page.value("[...document.images].every(image => image.complete)"))
        self.assertEqual(page.value("[...document.images].map(e => [e.src, e.naturalWidth])"), [[IMAGE, 8]] * 2)
        page.photograph("brand")

    def test_text_can_be_read_in_colors_that_are_close_to_the_background(self):
        def style(selector, name):
            return self.page.value(f"getComputedStyle(document.querySelector('{selector}')).{name}")
        for scheme, color in (("light", "rgb(255, 238, 0)"), ("dark", "rgb(16, 16, 64)")):
            self.page.set_scheme(scheme)
            until(scheme, lambda: style("#send", "backgroundColor") == color)
            self.assertGreaterEqual(contrast(style("#send", "color"), color), 4.5)
            self.assertGreaterEqual(contrast(style("#network a", "color"), style("#network", "backgroundColor")), 4.5)

    def test_a_static_copy_refuses_settings_that_a_node_would(self):
        settings, html = json.loads(self.net.page("/portal.json")[1]), self.net.page("/portal")[1].encode()
        server = self.enterContext(Server(lambda request: request.reply({**settings, key: value})
                                          if request.path.endswith(".json") else request.reply(html, kind="text/html")))
        for key, value in (("explorer", "javascript:broken=1//"), ("logo", "http://icon.test/"), ("color", "url(x)")):
            self.page.open(f"{server.url}/portal")
            self.assertNotIn("Withdraw", self.page.shows(f'portal.json: "{key}" is not'))

    def test_both_pages_say_that_proofs_are_mocked(self):
        self.page.awaits("#mock", "without a proof")
        self.page.open(self.net.ops)
        self.assertIn("mock proofs", self.page.shows("L1 accepts every batch without a proof").lower())

    def test_a_withdrawal_has_its_cost_before_and_dates_and_links_after(self):
        net, page = self.net, self.page
        page.value(f"var l1Url = '{net.l1}', l1Time, l1Range = Infinity; {ODD_L1}")
        page.install_wallet()
        said = page.shows("gas at today's price")
        while (proofs := len(net.events(PROVEN))) < 2:  # which give the chain a pace
            net.accounts[2].send(net.l2, FRIEND)
            net.await_l1("a proof", lambda: len(net.events(PROVEN)) > proofs)
        net.stop("services", SETTLE)
        now = net.l1.block(int(net.events(COMMITTED).popitem()[1]["blockNumber"], 16))["timestamp"]
        page.value(f"l1Time = '{now}'")
        page.fill("recipient", FRIEND)
        page.press("send", "on its way", "3")
        steps = self.dated("3 ETH", "Settled")
        self.assertEqual([words for _, words, _ in steps.values()], ["", *["expected "] * 3, ""])
        self.assertTrue(int(now, 16) < steps["Committed"][2] <= steps["Proven"][2] <= steps["Settled"][2], steps)
        page.value("l1Range = 0")
        page.press("send", "on its way", "4")
        self.assertEqual([words for _, words, _ in self.dated("4 ETH", "Settled").values()],
                         ["", "", "", "not before ", ""])
        page.value("l1Time = null, l1Range = 10")
        net.restart_settle(0)
        sent = net.l2.receipt(page.sent[-1])
        net.await_l1("it can be claimed", lambda: page.read(".item:first-child .primary"))
        page.click(".item .primary", "Claim")
        page.awaits(".item", "Paid out", "You have claimed 4 ETH.")
        steps = self.dated("4 ETH", "Claimed")
        self.assertEqual(steps.pop("Final"), [f"{net.ops}/#/tx/{sent['transactionHash']}", "",
                                              int(net.l2.block(int(sent["blockNumber"], 16))["timestamp"], 16)])
        batch = int(net.l2("tandem_getWithdrawal", sent["transactionHash"])["batch"], 16)
        for label, event, place in (("Committed", COMMITTED, 1), ("Proven", PROVEN, None),
                                    ("Settled", "Finalized(uint64,bytes32,bytes32,bytes32)", 1),
                                    ("Claimed", "Claimed(uint64,uint64,uint64,address,address,uint256)", 2)):
            link, _, date = steps[label]
            receipt = net.l1.receipt(link.removeprefix(f"{L1_EXPLORER}/tx/"))
            numbers = [int(log["topics"][place or 1], 16) for log in receipt["logs"] if topic(event) in log["topics"]]
            self.assertTrue(batch in numbers if place else numbers[0] >= batch, label)
            self.assertEqual(date, int(net.l1.block(int(receipt["blockNumber"], 16))["timestamp"], 16))
        for cost, paid, gwei in zip(re.findall(r"about ([\d.]+) ETH", said), (sent, receipt), (1, 10), strict=True):
            self.assertAlmostEqual(float(cost) * 1e9 / gwei / int(paid["gasUsed"], 16), 1.15, delta=0.15)
        page.photograph("claimed")

    def test_l1_answers_no_strangers_page(self):
        upgrade = {"Connection": "Upgrade", "Upgrade": "websocket", "Sec-WebSocket-Version": "13",
                   "Sec-WebSocket-Key": "dGhlIHNhbXBsZSBub25jZQ=="}
        for headers, expected in (({"Origin": "http://localhost:5173"}, [200, 101]),
                                  ({"Origin": "https://stranger.example"}, [403, 403]),
                                  ({"Host": "stranger.example"}, [403, 403])):
            self.assertEqual([exchange(self.net.l1, request("eth_chainId"), headers)[0],
                              exchange(self.net.l1, None, headers | upgrade)[0]], expected, headers)
        address = urllib.parse.urlsplit(str(self.net.l1)).netloc
        with contextlib.closing(http.client.HTTPConnection(address)) as picture:
            picture.request("GET", "/", headers={"Connection": "keep-alive"})
            self.assertTrue(picture.getresponse().will_close, "a page could send its next request unchecked")

    def test_a_refused_recipient_is_paid_on_the_users_word(self):
        net, page, contracts = self.net, self.page, [address_of(0xc0de + i) for i in (1, 2)]
        self.addCleanup(page.value, "localStorage.clear()")
        page.value("localStorage.clear()")
        self.setUp()
        page.install_wallet()
        sent = len(page.sent)
        for contract in contracts:  # the word counts for one address
            net.l1.set_code(contract, "0x5f5ffd")
            page.fill("recipient", contract)
            page.press("send", "refuses ether on L1.", "1")
            page.click("#trusted")
        self.assertNotIn("trustRecipient", page.shows("Pay this contract all the same"))
        page.look("recipient")
        page.press("send", "on its way", "1")
        self.assertEqual(len(page.sent), sent + 1)

    def test_what_a_search_finds_is_listed_newest_first(self):
        net, page = self.net, self.page
        self.addCleanup(page.value, "localStorage.clear()")
        sent = []
        for ether, to in ((5, page.user.address), (6, PAYEE), (7, page.user.address), (8, PAYEE)):
            receipt = net.accounts[3].send(net.l2, "--value", f"{ether}ether", address_of(0x64),
                                           "withdrawEth(address)", to)
            sent.append(receipt["transactionHash"])
            second = int(net.l2.block(int(receipt["blockNumber"], 16))["timestamp"], 16)
            until("a block of the next second", lambda: net.l2.time() > second)
        stored = [{"type": "withdrawal", "chain": CHAIN_ID, "id": {"hash": sent[3]}}]  # as by release 0.4
        name = f"tandem {CHAIN_ID} {cast('to-check-sum-address', page.user.address)}"
        page.value(f"localStorage.setItem('{name}', '{json.dumps(stored)}')")
        page.install_wallet()
        for sought, outcome in (("", "Found 2"), (sent[1], "Found it")):
            page.fill("hash", sought)
            page.click("#find")
            page.finishes("#activity", outcome)
        amounts = until("four amounts", lambda: len(read := page.read(".item strong")) == 4 and all(read) and read)
        self.assertEqual(amounts, ["8 ETH", "7 ETH", "6 ETH", "5 ETH"])
        page.photograph("found")


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
