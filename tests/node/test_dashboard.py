#!/usr/bin/env python3
"""The dashboard in Chromium, on a local network without an L1 whose fourth validator is down. What only an L1 or an
attacker would bring is put in by a proxy that serves the pages below a prefix; `make main-job` has a real L1.
Usage: test_dashboard.py TANDEM. With SCREENSHOTS=DIR in the environment, every page is saved there."""
import json
import os
import re
import shutil
import sys
import unittest

from tests.lib.browser import Browser
from tests.lib.counted import run_counted
from tests.lib.network import Network
from tests.lib.paths import ROOT
from tools.lib import abi
from tools.lib.ports import free_port
from tools.lib.process import Process, run
from tools.lib.rpc import Client, exchange, fetch, request
from tools.lib.server import Server, error
from tools.lib.waiting import until
from tools.lib.wallet import FIRST_KEY, Key, unsigned

TANDEM = sys.argv.pop()
NGINX = shutil.which("nginx", path=os.environ["PATH"] + ":/usr/sbin")
MARKUP = '<img src=x onerror="window.broken=1"></script>'
PREFIX = "/a/b"
STEPS = ["final", "committed", "proven", "settled"]
TRANSFER = abi.topic("Transfer(address,address,uint256)")
# Answers decimals() with 6, and anything else with the string "TKN".
TOKEN = "60205f52" "6303544b4e602352" "5f3560f81c603103601b57" "60065f52" "5b60605ff3"
# Logs that 1,500,000 units are minted to the sender, pays 1 wei to 0xbeef, and returns TOKEN.
MINTS = f"6216e3605f52335f7f{TRANSFER[2:]}60205fa3" "5f5f5f5f600161beef5af1" f"7f{TOKEN}5f5260205ff3"
ORDER = {"type": "tuple[]", "name": "orders", "components": [
    {"type": "int24", "name": "tick"}, {"type": "string[2]", "name": "notes"},
    {"type": "tuple", "name": "to", "components": [{"type": "address"}, {"type": "bytes4[2]"}]}]}
ABIS = {
    "plain.abi": [{"type": "constructor", "inputs": []}, {"name": "fill", "inputs": [ORDER, {"type": "uint"}]}],
    "nft.abi": [{"name": "approve", "inputs": [{"name": "to", "type": "address"},
                                               {"name": "tokenId", "type": "uint"}]}],
    "Shop.sol/Shop.json": {"bytecode": "0x", "abi": [
        {"type": "error", "name": "Closed", "inputs": [{"type": "bool", "name": "forGood"}]},
        {"type": "event", "name": "Sold", "inputs": [{"type": "string", "name": "item", "indexed": True},
                                                     {"type": "int256", "name": ""}]}]},
    "Shop.sol/Shop.dbg.json": {}, "build-info/1.json": {}}
LISTED = "0x" + "7a" * 20


def batch(number):
    """Two blocks each; 30 have ended."""
    hashes = {name: f"0x{number:02x}" + f"{i + 1:x}" * 62
              for i, name in enumerate(["hash", "preState", "postState", "messages"])}
    numbers = {"number": number, "version": 2, "epoch": 0, "firstBlock": 2 * number + 1, "lastBlock": 2 * number + 2,
               "firstTime": 1767225600, "lastTime": 1767225602, "inboxFrom": 3, "inboxTo": 5, "l2TxCount": 1234}
    return number < 30 and {**hashes, **{name: hex(value) for name, value in numbers.items()}, "stage": "certified",
                            "certificate": {"signatures": [{}] * 3}} or None


class Proxy(Server):
    """`status` and `results` replace members of /status, and of a method's result (None: all of it).
    `answers` has functions that take the place of methods, or None to refuse them."""

    def __init__(self, ops):
        self.ops, self.status, self.results, self.answers = ops, {}, {}, {}
        super().__init__(self.handle)

    def handle(self, request):
        if request.call is not None:
            assert request.path == PREFIX + "/rpc"
            request.reply(list(map(self.change, request.call, json.loads(fetch(self.ops + "rpc", request.call)))))
        elif request.path == PREFIX + "/":
            request.reply(fetch(self.ops), kind="text/html")
        elif request.path == PREFIX + "/dashboard.json":
            request.reply(fetch(self.ops + "dashboard.json"))
        elif request.path == PREFIX + "/status" and self.status is not None:
            request.reply({**json.loads(fetch(self.ops + "status")), **self.status})
        else:
            request.send_error(502)

    def change(self, call, answer):
        if call["method"] == "tandem_getBatch":
            which = call["params"][0]
            number = (29 if which == "latest" else int(which[:4], 16) if isinstance(which, str)  # a hash begins so too
                      else (int(which["blockNumber"], 16) - 1) // 2)
            answer.pop("error")
            answer["result"] = batch(number)
        elif call["method"] in self.answers:
            method = self.answers[call["method"]]
            return {"id": call["id"], **({"result": method(*call["params"])} if method else error("too busy"))}
        elif call["method"] in self.results:
            change = self.results[call["method"]]
            answer["result"] = change and {**answer["result"], **change}
        return answer


@unittest.skipUnless(shutil.which("chromium"), "no chromium here (make deps-all)")
class Dashboard(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.net = net = cls.enterClassContext(Network(TANDEM))
        cls.dir, cls.rpc, cls.ops = net.folder, net.l2, net.ops + "/"
        cls.plain = f"http://127.0.0.1:{net.base + 1010}/"  # without index and traces
        net.up("--l1", "off", "--block-interval", 250, "--epoch-length", 3600)
        net.testnet("load", "--tps", 300, "--seconds", 1)
        blocks = [cls.rpc.block(n, True) for n in range(1, net.height() + 1)]
        cls.block = max(blocks, key=lambda block: len(block["transactions"]))
        cls.tx, cls.height = cls.block["transactions"][0], int(cls.block["number"], 16)
        cls.down = run(TANDEM, "validator", "info", "--json", "--home", net.home(3)).json()["address"]
        options = cls.dir / "net/n0/tandem.toml"
        options.write_text(options.read_text().replace(
            "[ops]\n", f"[ops]\nallowed_hosts = ['node.test']\nvalidator_names = ['{cls.down}={MARKUP}']\n"
                       f"abis = 'abis'\ntokens = ['{LISTED}']\n"))
        for name, content in ABIS.items():
            path = net.home() / "abis" / name
            path.parent.mkdir(exist_ok=True)
            path.write_text(json.dumps(content))
        net.testnet("fault", "restart", "n0")
        until("n0 again", lambda: net.node_status().get("latest", 0) >= cls.height)
        net.testnet("fault", "stop", "n3")
        cls.proxy = cls.enterClassContext(Proxy(cls.ops))
        cls.proxied = f"{cls.proxy.url}{PREFIX}/"
        cls.browser = cls.enterClassContext(Browser())

    def setUp(self):
        self.proxy.status, self.proxy.results, self.proxy.answers = {}, {}, {}

    def tearDown(self):
        self.assertEqual(self.browser.errors, [])

    def facts(self):
        return self.browser.facts("#page")

    def look(self, name):
        """The page fits every screen, and no text has become an element."""
        self.browser.look(name)
        self.assertEqual(self.browser.value("[document.images.length, 'broken' in window]"), [0, False])

    def settle(self, steps, **more):
        """Have the proxy say that the test's block has taken so many steps."""
        committed, safe, settled = (self.height - (i >= steps) for i in range(1, 4))
        self.proxy.status = {"safe": safe, "finalized": safe, "l1": {
            "contract": "0x" + "c0" * 20, "committed": committed, "proven": committed, "final_block": settled,
            "final_state": "0x" + "5a" * 32, "transactions": [], "waits": None, "proving": None, "balance_gwei": None,
            **more}}

    def test_validators_have_names_and_only_the_stopped_one_keeps_missing_slots(self):
        def missed():
            return {v["address"]: v["missed_slots"] for v in self.net.node_status()["validators"]}
        before = missed()
        until("missed slots", lambda: missed()[self.down.lower()] >= before[self.down.lower()] + 2)
        after = missed()
        self.assertEqual(max(after, key=lambda address: after[address] - before[address]), self.down.lower())
        self.browser.open(self.ops)
        self.browser.shows("3 of 4 online")
        self.assertEqual(sorted(self.browser.texts(".validator .name")), [MARKUP, "n0", "n1", "n2"])
        self.assertRegex(self.browser.texts(".validator:not(.online)")[0], r"missed [1-9]\d* of \d+ slots")
        self.look("overview")
        self.assertRegex(run(TANDEM, "top", "--home", self.net.home()).stdout, r"<img src=x.* away .* missed [1-9]")

    def test_a_validators_page_charts_its_missed_turns(self):
        until("a missed turn", lambda: any(v["missed_slots"] for v in self.net.node_status()["validators"]))
        self.browser.open(f"{self.ops}#/validators")
        self.browser.shows("offline")
        self.look("validators")
        self.browser.click("td a", MARKUP)
        self.browser.shows("Blocks and missed turns")
        self.browser.open(f"{self.ops}#/validator/{self.down}")
        self.browser.shows("by the leader before")
        self.assertEqual((self.facts()["State"], self.facts()["Address"]), ("offline", self.down.lower()))
        self.assertGreater(self.browser.value("Math.max(...[...document.querySelectorAll('.bar .missed')]"
                                              ".map(e => e.offsetHeight))"), 0)
        self.look("validator")
        self.browser.open(f"{self.ops}#/validator/0x{'12' * 20}")
        self.browser.shows("No such validator")

    def test_links_lead_from_block_to_transaction_to_address_and_back(self):
        browser, count = self.browser, len(self.block["transactions"])
        browser.open(f"{self.ops}#/block/{self.height}")
        browser.shows(self.block["stateRoot"])
        self.assertEqual(browser.value("document.title"), f"Block {self.height} · n0")
        self.assertRegex(self.facts()["Leader"], "^(n[012]|<img)")
        self.look("block")
        browser.click("a", "Later")
        browser.shows(f"Transactions 26–{min(count, 50)} of {count}")
        browser.value("history.back()")
        browser.click("td a", self.tx["hash"][:10])
        browser.shows(self.tx["hash"])
        facts = self.facts()
        self.assertEqual([facts["Result"], facts["From"], facts["Gas used"][:6]],
                         ["success", self.tx["from"], "21,000"])
        browser.shows("no news of L1")
        browser.click("dd a", self.tx["from"])
        browser.shows("Transactions in blocks")
        wei = self.rpc.balance(self.tx["from"])
        self.assertEqual(self.facts()["Balance"], f"{wei // 10**18:,}.{wei % 10**18:018}".rstrip("0") + " ETH")
        self.assertTrue(all(self.tx["from"][:10] in row for row in browser.texts("#page > .card tbody tr") or [""]))
        self.look("address")
        browser.value("history.go(-2)")
        browser.shows(self.block["stateRoot"])

    def test_search_finds_each_kind_and_stays_out_of_the_history(self):
        browser, block = self.browser, f"#/block/{self.height}"
        browser.open(self.proxied)
        browser.shows("of 4 online")
        for text, route in [(f" {self.height} ", block), (self.tx["hash"][2:].upper(), "#/tx/" + self.tx["hash"]),
                            (self.block["hash"], block), ("Batch 7", "#/batch/7"), (hex(self.height), block),
                            (batch(28)["hash"], "#/batch/28"), (self.down, "#/address/" + self.down.lower()),
                            ("block #0", "#/block/0"), (MARKUP, "#/address/" + self.down.lower())]:
            browser.enter("#query", text)
            until(text, lambda: browser.value("location.hash") == route)
        browser.shows("As leader")
        self.look("validator")
        browser.value("history.back()")
        browser.shows("genesis")
        for text, answer in [("0x" + "ee" * 32, "Nothing found"), ("999999", "No such block"),
                             ("batch 30", "has not ended"), ("%/" + MARKUP, "matches %/" + MARKUP)]:
            browser.enter("#query", text)
            browser.shows(answer)
        self.look("nothing")

    def test_a_transaction_moves_on_to_l1_while_its_page_is_open(self):
        browser = self.browser
        self.settle(1)
        self.proxy.results = {"eth_getTransactionReceipt": None}
        browser.open(f"{self.proxied}#/tx/{self.tx['hash']}")
        browser.shows("waits in this node's mempool")
        self.assertEqual(browser.texts(".steps .done b"), [])
        self.proxy.results = {}
        proving = {"stage": "batch 1", "stages": [], "segments": {"done": 3, "total": 8}, "percent": 42,
                   "seconds_left": 180}
        for steps in range(1, 5):
            self.settle(steps, proving=proving)
            if steps > 2:  # the page has shown that it refreshes; a reload is quicker
                browser.open(f"{self.proxied}#/tx/{self.tx['hash']}")
            until(STEPS[steps - 1], lambda: browser.texts(".steps .done b") == STEPS[:steps])
            if steps == 2:
                browser.shows("1 block behind. This node is proving: batch 1, 3 of 8 segments, 42 %, 3 min left")
                self.look("transaction")

    def test_lists_of_batches_and_blocks_turn_their_pages(self):
        browser = self.browser
        self.settle(3)
        browser.open(self.proxied)
        browser.click("nav a", "Batches")
        browser.shows("59 – 60")
        self.look("batches")
        browser.click("a", "Older")
        until("the oldest", lambda: browser.texts("#page td:first-child") == list("43210"))
        browser.click("td:first-child a", "0")
        browser.shows(batch(0)["postState"])
        self.assertEqual([self.facts()[name] for name in ("Transactions", "Inbox entries", "Certificate")],
                         ["1,234", "2", "3 signatures"])
        self.look("batch")
        browser.click("dd a", "list")
        until("its blocks", lambda: browser.texts("#page td:first-child") == list("210"))
        browser.click("nav a", "Blocks")
        until("the newest", lambda: int([*browser.texts("#page td:first-child"), 0][0]) >= max(self.height, 3))
        self.look("blocks")

    def test_texts_of_the_chain_and_of_the_node_stay_text(self):
        self.settle(2, waits=MARKUP, transactions=[{"name": MARKUP, "state": MARKUP, "hash": MARKUP}],
                    proving={"stage": MARKUP, "seconds_left": -1, "stages": [{"stage": MARKUP, "jobs": 2, "done": 1}]})
        self.proxy.status.update(name=MARKUP, cause=MARKUP, stopped="chain")
        log = {"address": self.tx["to"], "topics": ["0x" + "dd" * 32, MARKUP], "data": MARKUP}
        self.proxy.results = {"eth_getTransactionByHash": {"input": "0x" + "ab" * 2000 + MARKUP},
                              "eth_getTransactionReceipt": {"status": "0x0", "tandem": {"outcome": MARKUP},
                                                            "logs": [log]}}
        for name, route, text in (("markup-overview", "", "Blocks have stopped"),
                                  ("markup-transaction", "#/tx/" + self.tx["hash"], "failed: " + MARKUP)):
            self.browser.open(self.proxied + route)
            self.assertGreaterEqual(self.browser.shows(text).count(MARKUP), 6)
            self.look(name)

    def test_the_bridge_shows_only_what_is_unusual(self):
        def labels():
            return self.browser.texts("#rollupcard:not([hidden]) dt")
        usual = {"l1_time": 1767225600, "era": 0, "data": {"mode": "rollup", "committee": 0}, "tee_factor": False,
                 "backing": {"balance_wei": str(10**18), "unbacked_wei": "0"}, "council_freeze_until": 0,
                 "upgrades": [], "upgrades_complete": True}
        self.proxy.answers = {"tandem_getWithdrawals": lambda: {"first": "0x0", "next": None, "withdrawals": []}}
        self.browser.open(self.proxied)
        for label, change in (("Era", {"era": 1}), ("TEE factor", {"tee_factor": True}),
                              ("Era", {"era_closed": True}), ("Escape", {"escape": {"limit": 3}}),
                              ("Data", {"data": {"mode": "rollup", "committee": 1}}),
                              ("Freezes", {"fault_freeze": True}), ("Pending upgrades", {"upgrades_complete": False}),
                              ("Backing", {"backing": {"balance_wei": "0", "unbacked_wei": "1"}})):
            self.proxy.status = {"rollup": usual | change}
            until(label, lambda: labels() == [label])
        self.proxy.status = {"rollup": usual}
        until("nothing unusual", lambda: not labels())
        self.assertNotRegex(self.browser.shows("of 4 online"), "Bridge and governance|Withdrawals on their way")

    def test_operations_are_in_words_and_tokens_in_their_decimals(self):
        token, council = "0x" + "70" * 20, "0x" + "c1" * 20
        calls = f"{council} setMembers: replace the council by [{', '.join([token] * 12)}]\n{council} {MARKUP}"
        self.proxy.status = {"rollup": {
            "l1_time": 1767225600, "era": 0, "data": {"mode": "rollup"}, "upgrades_complete": True,
            "upgrades": [{"id": "0x" + "1d" * 32, "ready_time": 1769040000, "call_count": 3, "calls": calls}]}}
        withdrawal = {"type": "token", "token": token, "l2Token": council, "amount": hex(1234_500000), "batch": "0x0",
                      "stage": "open"}
        self.proxy.answers = {
            "tandem_getWithdrawals": lambda: {"first": "0x0", "next": None, "withdrawals": [withdrawal]},
            "eth_getStorageAt": lambda _, slot, __: "0x" + {"0x5": f"06{token[2:]}".zfill(64),
                                                            "0x7": b"USDC".hex().ljust(64, "0")}[slot]}
        self.browser.open(self.proxied)
        self.browser.shows("1,234.5 USDC")
        self.assertEqual(self.browser.texts(".call"), (calls + "…").split("\n"))
        self.browser.shows("the last 2 calls in full")
        self.look("operations")

    def test_a_token_is_followed_from_its_mint_to_its_creator_and_payee(self):
        browser, key = self.browser, Key(FIRST_KEY)
        raw = key.signed(unsigned(self.rpc.nonce(key.address, "pending"), None, 1, 10**6, bytes.fromhex(MINTS)))
        receipt = self.rpc.receipt(self.rpc("eth_sendRawTransaction", raw))
        tx, token = receipt["transactionHash"], receipt["contractAddress"]
        browser.open(f"{self.ops}#/tx/{tx}")
        browser.shows(f"1.5 TKN of {token[:10]}… minted to {key.address[:10]}…")
        self.assertEqual([self.facts()[name] for name in ("Event", "to", "amount")],
                         ["Transfer", key.address, "1500000"])
        self.assertRegex("|".join(browser.texts(".frame")), r"^create .* init code .*\|call 0x0000…beef with 1 wei")
        self.look("token")
        browser.click(".frame + .frame a")
        self.assertIn(tx[:10], browser.shows("with internal calls"))
        browser.open(f"{self.ops}#/address/{token}")
        browser.shows(f"{key.address} in {tx[:10]}")
        self.look("contract")
        browser.click("dd a", key.address)
        browser.shows("0.000032 TKN")  # the first word of its answer
        browser.open(f"{self.plain}#/tx/{tx}")
        self.assertIn("needs ops.traces", browser.shows("1,500,000 units"))
        browser.click("dd a", key.address)
        self.assertRegex(browser.shows("without internal calls"), f"(?s)needs ops.traces.*{tx[:10]}")
        for method, page, refused, answered in (
                ("debug_traceTransaction", f"tx/{tx}", "too busy", "beef with 1 wei"),
                ("eth_call", f"tx/{tx}", "1,500,000 units", "1.5 TKN"),
                ("ots_searchTransactionsBefore", f"address/{token}", "without internal calls", "with internal calls")):
            with self.subTest(f"a refused {method} is tried again"):
                self.proxy.answers = {method: None}
                browser.open(f"{self.proxied}#/{page}")
                self.assertNotIn(answered, browser.shows(refused))
                self.proxy.answers = {}
                browser.shows(answered)

    def test_decoded_texts_stay_text_and_bad_encodings_stay_hexadecimal(self):
        def log(topic, indexed, *values):
            return {"address": one, "topics": [topic, *("0x" + abi.word(v).hex() for v in indexed)],
                    "data": "0x" + abi.encode(*values).hex()}

        def frame(data, *calls, **more):
            return {"type": "CALL", "to": one, "gasUsed": "0x5208", "input": data, "calls": calls, **more}
        one, two = "0x" + "11" * 20, "0x" + "22" * 20
        many = abi.topic("TransferBatch(address,address,address,uint256[],uint256[])")
        sends = deep = frame(abi.calldata("transfer(address,uint256)", two, 2**256 - 1))
        for _ in range(9):
            deep = frame(sends["input"][:-2], deep)
        self.proxy.results = {"eth_getTransactionByHash": {"input": sends["input"]}, "eth_getTransactionReceipt": {
            "logs": [log(TRANSFER, [one, two, 7]), log(many, [one, one, 0], [8, 9], [2, 3]),
                     log(TRANSFER, [one, 2**160], 1), log(many, [one, one, two], 64, 64, 2**255)]}}
        self.proxy.answers = {
            "eth_call": lambda *_: "0x" + abi.encode(b"<img/src=x>").hex(),
            "debug_traceTransaction": lambda *_: frame(
                "0x", deep, error=MARKUP, output=abi.calldata("Error(string)", f"\u202e{MARKUP}".encode()))}
        self.browser.open(f"{self.proxied}#/tx/{self.tx['hash']}")
        self.browser.shows("depth 10 · undone")
        self.assertEqual([self.facts()["Call"], self.facts()["Reverted with"]],
                         [f"transfer(to: {two}, amount: {2**256 - 1})", f"Error(reason: \ufffd{MARKUP})"])
        self.assertEqual(self.browser.texts(".transfer b"),
                         ["<img/src=x> #7", "2 × <img/src=x> #8", "3 × <img/src=x> #9"])
        self.assertIn("0xa9059cbb and 63 bytes", self.browser.texts(".frame")[1])
        self.assertEqual(self.browser.texts("#page dt").count("Topic 0"), 2)
        self.look("decoded")

    def test_the_operators_abis_decode_calls_events_and_errors(self):
        one, minus = "0x" + "11" * 20, 2**256
        fill = "fill((int24,string[2],(address,bytes4[2]))[],uint256)"
        call = abi.calldata(fill, [(minus - 5, (MARKUP.encode(), b""), (one, (0xabcd << 240, 0)))], 7)
        order = abi.encode((1, (b"", b""), (one, (0, 0))))[32:].hex()
        shared = abi.calldata(fill, 64, 7, 50, *[50 * 32] * 50) + order  # 50 offsets of one order
        wrong = [call[:-64], shared, abi.calldata(fill, [(2**23, (b"", b""), (one, (0, 0)))], 7)]
        log = {"address": one, "topics": [abi.topic("Sold(string,int256)"), abi.topic("hat")],
               "data": "0x" + abi.word(minus - 1).hex()}
        self.proxy.results = {"eth_getTransactionByHash": {"input": call}, "eth_getTransactionReceipt": {"logs": [log]}}
        frame = {"type": "CALL", "to": one, "gasUsed": "0x1", "input": call}
        self.proxy.answers = {"debug_traceTransaction": lambda *_: {
            **frame, "error": "reverted", "output": abi.calldata("Closed(bool)", 1),
            "calls": [{**frame, "input": data} for data in wrong]}}
        self.browser.open(f"{self.proxied}#/tx/{self.tx['hash']}")
        self.browser.shows("Call trace")
        self.assertEqual([self.facts()[name] for name in ("Call", "Reverted with", "Event", "item", "Argument 2")], [
            f"fill(orders: [(tick: -5, notes: [{MARKUP}, ], to: ({one}, [0xabcd0000, 0x00000000]))], 7)",
            "Closed(forGood: true)", "Sold", "hash " + abi.topic("hat"), "-1"])
        self.assertEqual([call[:10] in line for line in self.browser.texts(".frame")], [False, True, True, True])
        self.look("abis")
        self.proxy.results = {"eth_getTransactionByHash": {"input": abi.calldata("approve(address,uint256)", one, 9)}}
        self.browser.open(f"{self.proxied}#/tx/{self.tx['hash']}")
        self.assertIn("value: 9", self.browser.shows("approve("))  # an amount, for all that the ABIs know

    def test_an_address_has_listed_and_old_tokens_and_twins_that_are_not_imitations(self):
        twin, ether = (self.rpc("tandem_getTwin", token)["address"].lower() for token in (LISTED, abi.ZERO))
        old, imitation, spent, collection = ("0x" + digit * 40 for digit in "1234")
        received = {7: old, 12_000: imitation, 24_000: spent, 25_000: collection}
        balances = {LISTED: 150, old: 200, imitation: 300, spent: 0, collection: 2, twin: 400, ether: 500}

        def logs(query):
            first, last = int(query["fromBlock"], 16), int(query["toBlock"], 16)
            return [{"address": token, "topics": [TRANSFER] * (3 + (token == collection))}
                    for height, token in received.items() if first <= height <= last]

        def view(call, _):
            return "0x" + abi.encode({"0x70a0": balances[call["to"]], "0x95d8": b"T", "0x313c": 2,
                                      "0x6f30": LISTED}[call["input"][:6]]).hex()
        self.proxy.status = {"latest": 25_000}
        self.proxy.answers = {
            "eth_getBalance": lambda *_: "0x0", "eth_getTransactionCount": lambda *_: "0x0",
            "eth_getCode": lambda *_: "0x", "ots_searchTransactionsBefore": lambda *_: {"txs": [], "lastPage": True},
            "tandem_getDataMode": lambda token: "committee" if token in (twin, ether, imitation) else "rollup",
            "eth_call": view, "eth_getLogs": None}
        self.browser.open(f"{self.proxied}#/address/{self.tx['from']}")
        self.assertIn("1.5 T", self.browser.shows("stopped for now: too busy"))
        self.proxy.answers["eth_getLogs"] = logs
        self.browser.shows(old[:10])
        self.assertEqual(self.browser.texts(".holdings tbody tr"), [
            f"1.5 T{LISTED}", f"2 × T{collection}", f"2 T{old}",
            f"5 T{ether}ether", f"4 T{twin}{LISTED}", f"3 T{imitation}–"])
        self.look("holdings")

    def test_the_policy_runs_no_other_script(self):
        self.browser.open(self.ops)
        self.browser.value("document.body.append(Object.assign(document.createElement('script'), "
                           "{text: 'window.broken = 1'}))")
        self.browser.shows("of 4 online")
        self.assertFalse(self.browser.value("'broken' in window"))

    def test_known_signatures_have_their_hashes(self):
        lines = re.findall(r'^  "(\w+) (.+)",$', (ROOT / "node/ops/dashboard/signatures.js").read_text(), re.M)
        self.assertGreater(len(lines), 40)
        for start, signature in lines:
            self.assertRegex(abi.topic(re.sub(r" \*?\w+([,)]) ?", r"\1", signature)), "^0x" + start)

    def test_refusals_and_outages_are_said(self):
        self.browser.open(self.ops + "#/batches")
        self.browser.shows("this node keeps no batches")
        self.browser.open(self.proxied + "#/tx/0x12")
        self.browser.shows("No such page")
        self.proxy.status = None
        self.assertIn("HTTP 502", self.browser.shows("cannot reach the node"))
        self.browser.shows("unreachable")

    def test_the_ops_port_offers_lookups_only(self):
        self.assertEqual(Client(self.ops + "rpc")("eth_getBlockByHash", self.block["hash"], True), self.block)
        for method in ("eth_sendRawTransaction", "eth_call", "eth_getLogs", "debug_traceTransaction"):
            self.assertEqual(Client(self.plain + "rpc").reply(method)["error"]["code"], -32601)
            self.assertEqual(Client(self.ops + "rpc").reply(method)["error"]["code"],  # with ops.traces
                             -32601 if method == "eth_sendRawTransaction" else -32602)
            self.assertEqual(self.rpc.reply(method)["error"]["code"], -32602)
        self.assertEqual(exchange(self.ops, request("eth_getCode"))[0], 405)

    @unittest.skipUnless(NGINX, "no nginx here (make deps-all)")
    def test_behind_nginx_by_name_and_below_a_prefix_nothing_else_is_loaded(self):
        port = free_port()
        paths = "".join(f"{kind}_temp_path {self.dir}; "
                        for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        (self.dir / "nginx.conf").write_text(
            f"daemon off; master_process off; pid {self.dir}/pid; events {{}} http {{ access_log off; {paths}"
            f"server {{ listen 127.0.0.1:{port}; location /n0/ {{ proxy_pass {self.ops}; "
            "proxy_set_header Host $host; } } }")
        self.enterContext(Process(NGINX, "-e", "stderr", "-c", self.dir / "nginx.conf"))
        until("nginx", (self.dir / "pid").exists)
        self.browser.open("about:blank")
        self.browser.requests.clear()
        site = f"http://node.test:{port}/n0"
        self.browser.open(f"{site}#/tx/{self.tx['hash']}")
        self.browser.click("dd a", self.tx["from"])
        self.browser.shows("Transactions in blocks")
        self.assertEqual({url for url in self.browser.requests if not url.startswith("data:")},
                         {site + path for path in ("", "/", "/status", "/dashboard.json", "/rpc")})


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
