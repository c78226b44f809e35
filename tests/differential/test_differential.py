#!/usr/bin/env python3
"""Tandem answers as geth does, except where the manual lists a difference. Usage: test_differential.py TANDEM

The tests share the two chains and run in the order of their numbers."""
import contextlib
import sys
import unittest

from testnet.l1.geth.geth import GETH, NO_GETH
from tests.differential import calls, logs, lookups, sending, traces
from tests.differential.accounts import FRESH, alice, raw
from tests.differential.allowed import RULES
from tests.differential.chains import BLOCK_TXS, Chains
from tests.differential.comparison import Comparison
from tests.differential.contracts import ALLOC
from tests.lib.counted import run_counted
from tests.lib.paths import ROOT
from tools.lib.crypto import keccak
from tools.lib.rpc import request
from tools.lib.waiting import until

SHOWN = 30


@unittest.skipUnless(GETH, NO_GETH)
class Differential(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.chains = cls.enterClassContext(Chains(sys.argv[1], ALLOC))
        cls.comparison = Comparison(RULES, cls.chains.times)

    def setUp(self):
        self.comparison.unlisted.clear()

    def assert_all_listed(self):
        unlisted = list({(one.method, one.name): one for one in reversed(self.comparison.unlisted)}.values())
        self.assertEqual(len(unlisted), 0, "unlisted differences:\n" + "\n".join(map(str, unlisted[:SHOWN])))

    def ask(self, *question):
        self.comparison.add(question, self.chains.post(request(*question[1:])))

    def ask_all(self, *topics):
        """A topic gives its questions for the chains as they are. If a late block comes, they are asked again."""
        for topic in topics:
            moved = True
            while moved:
                questions = list(topic(self.chains))
                answers = list(self.chains.ask([question[1:] for question in questions]))
                moved = self.chains.follow()
            for question, replies in zip(questions, answers, strict=True):
                self.comparison.add(question, replies)

    def offer(self, transactions, *senders):
        """Then compares what the pools hold of `senders`. Returns the hashes by name."""
        hashes = {}
        for name, tx in transactions:
            replies = self.chains.offer(tx)
            self.comparison.add((name, "eth_sendRawTransaction", tx), replies)
            hashes[name] = replies[0].get("result")
        for sender in senders:
            self.ask(f"after {name}", "txpool_contentFrom", sender.address)
            self.ask(f"after {name}", "eth_getTransactionCount", sender.address, "pending")
        return hashes

    def install(self, call, replies):
        """The pair of ids of a new filter or subscription; None unless both nodes have made it."""
        without_ids = [one | {"result": "an id"} if "result" in one else one for one in replies]
        self.comparison.add(("install", *call), without_ids)
        return [one["result"] for one in replies] if all("result" in one for one in replies) else None

    def ask_by_id(self, nodes, ids, method, installed):
        ours, theirs = (node.reply(method, one) for node, one in zip(nodes, ids))
        self.comparison.add(("installed", method, *installed), (ours, self.chains.from_geth(theirs)))

    def compare_notifications(self, ids, params):
        def heard():
            self.chains.follow()
            ours, theirs = ({"result": socket.heard(one)} for socket, one in zip(self.chains.sockets, ids))
            return ours, self.chains.from_geth(theirs)
        question = "notifications", "eth_subscription", *params
        if not self.comparison.unlisted:  # a test that has failed need not wait
            with contextlib.suppress(AssertionError):
                until("the last notification", lambda: self.comparison.agree(question, heard()))
        self.comparison.add(question, heard())

    def test_1_filters_and_subscriptions_while_blocks_are_made(self):
        chains = self.chains
        filters = [(ids, call) for call in logs.filters(chains)
                   if (ids := self.install(call, chains.post(request(*call))))]
        subscriptions = [(ids, params) for params in logs.SUBSCRIPTIONS if (ids := self.install(
            ["eth_subscribe", *params], [socket.reply("eth_subscribe", *params) for socket in chains.sockets]))]
        transactions = [*sending.of_each_kind(), *sending.to_each_scene()]
        for at in range(0, len(transactions), BLOCK_TXS):
            chains.sent |= self.offer(transactions[at:at + BLOCK_TXS])
            chains.mine()
        for ids, params in subscriptions:
            self.compare_notifications(ids, params)
            for _ in range(2):
                self.ask_by_id(chains.sockets, ids, "eth_unsubscribe", params)
        for ids, call in filters:
            for method in ("eth_getFilterChanges", "eth_getFilterChanges", "eth_getFilterLogs", "eth_uninstallFilter",
                           "eth_uninstallFilter", "eth_getFilterChanges"):
                self.ask_by_id(chains.nodes, ids, method, call)
        self.assert_all_listed()

    def test_2_lookups(self):
        self.ask_all(lookups.node, lookups.block_arguments, lookups.hashes, lookups.state, lookups.fee_history,
                     logs.queries)
        for name, body in lookups.BODIES.items():
            self.comparison.add((name, "request", body), [{"body": answer} for answer in self.chains.post(body)])
        self.assert_all_listed()

    def test_3_calls(self):
        self.ask_all(calls.scenes, calls.members, calls.state_overrides, calls.block_overrides, calls.simulations,
                     calls.refused_by_precompiles)
        self.assert_all_listed()

    def test_4_traces(self):
        self.ask_all(traces.transactions, traces.calls, traces.opcodes)
        self.assert_all_listed()

    def test_5_mempool(self):
        self.offer(sending.replacements(), sending.replacer)
        for name, tx in ("replaced", sending.REPLACED), ("waiting", sending.REPLACEMENT):
            for method in ("eth_getTransactionByHash", "eth_getTransactionReceipt", "eth_getRawTransactionByHash",
                           "debug_getRawTransaction", "debug_traceTransaction"):
                self.ask(name, method, "0x" + keccak(raw(tx)).hex())
        self.offer(sending.behind_a_gap(), sending.skipper)
        self.offer(sending.filling_the_gap(), sending.skipper)
        for method in "txpool_status", "txpool_content", "txpool_inspect":
            self.ask("two senders", method)
        until("geth's pending block", lambda: self.chains.geth.block("pending")["transactions"])
        for call in ["eth_getBalance", FRESH], ["eth_call", calls.A_CALL], ["eth_getBlockTransactionCountByNumber"]:
            self.ask("with waiting transactions", *call, "pending")
        self.offer(sending.invalid(), sending.careless)
        self.offer(sending.up_to_the_node(), sending.spender)
        self.ask("times out", "eth_sendRawTransactionSync", sending.careless.tx(FRESH), 100)
        self.ask("timeout in hex", "eth_sendRawTransactionSync", sending.careless.tx(FRESH), "0x64")
        self.ask("refused", "eth_sendRawTransactionSync", alice.tx(FRESH, nonce=0), 100)
        self.assert_all_listed()

    def test_6_each_allowed_difference_occurs_and_is_in_the_manual(self):
        print(f"{self.comparison.count} questions")
        manual = (ROOT / "docs/reference/rpc.md").read_text()
        self.assertEqual([rule for rule in RULES if not self.comparison.uses[rule]], [])
        self.assertEqual([rule.row for rule in RULES if f"\n| {rule.row} |" not in manual], [])


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
