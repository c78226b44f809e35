"""Hints of `tandem bridge` and `tandem relay`."""
import json
import re

from tests.advice.walk import SINGLE, Walk
from tests.lib.anvil import bytecode
from tests.lib.bridge import failing_deposit
from tests.lib.cli import ALICE
from tests.lib.proofs import end_epoch, finalize
from tests.lib.shell import PATIENCE_S, follows
from tests.lib.two_chains import Pair
from tools.lib.abi import ETHER
from tools.lib.ports import free_address
from tools.lib.rpc import Refused
from tools.lib.waiting import until
from tools.lib.wallet import Key, unsigned

WITHDRAWALS = f"0x{0x8001:040x}"
HEIR = "0x" + "e1" * 20


class Bridging(Walk):
    @follows("To deposit, use", "To withdraw, use", "For a failed deposit use",
             "--no-wait does without one", "--gas-limit sets another limit", "makes no sense",
             "the L2 node serves another chain", "no node of L1 is named", "no node of the destination is named",
             "Name the one that sent the transfer", "check --destination-rpc", "Leave out --to, or wait",
             "a relayer delivers it once", "a relayer, or `tandem bridge deliver", "raise --max-gas",
             "Give its key as --sender", "Name a node that keeps all blocks")
    def test_two_chains(self):
        self.other = self.begin(*SINGLE, "--second-profile", "single", kind=Pair).other
        self.there = f" --destination-rpc {self.other.l2}"
        self.walk(self.connect, self.misdirected_ether, self.other_nodes, self.failed_deposit, self.deliver,
                  self.redirect)

    def connect(self):
        a, b = self.net, self.other
        self.relay = f"tandem relay {a.l2} {b.l2} --sender net/l1/relayer --home net/l1/relay"
        self.relay += " " + self.quote(self.type(self.relay, 64), "--l1 URL", URL=a.l1)
        relayer = self.start_command(self.relay)
        a.await_l1("both L2 bridges", lambda: a.has_l2_bridge() and b.has_l2_bridge(), PATIENCE_S)
        finalize(a, end_epoch(a))
        finalize(b, end_epoch(b))
        a.await_l1("announcements", lambda: a.reaches_other() and b.reaches_other(), PATIENCE_S)
        relayer.stop()

    def misdirected_ether(self):
        net, key = self.net, Key(self.net.accounts[2].key)
        for to, command, arrives in ((net.bridge, "tandem bridge deposit", "executed in block"),
                                     (WITHDRAWALS, "tandem bridge withdraw", "tandem bridge claim")):
            with self.assertRaises(Refused) as refusal:
                net.l2("eth_sendRawTransaction", key.signed(unsigned(0, to, ETHER, 100000)))
            self.said.append(str(refusal.exception))
            self.assertIn(arrives, self.completes(f"{self.quote(self.said[-1], command)} 1ether{self.user}"))

    def other_nodes(self):
        net = self.net
        withdraw = "tandem bridge withdraw 1gwei" + self.user
        for wrong, code in ((self.other.l2, 78), (self.before(net.l2, eth_estimateGas={"result": "x"}), 69)):
            named = self.quote(self.type(f"{withdraw} --force --rpc {wrong}", code), "--rpc URL", URL=net.l2)
            self.type(f"{withdraw} --force --no-wait {named}")
        force = f"tandem force --to {ALICE} --value 1gwei --rpc http://{free_address()}{self.user}"
        waiting = self.start_command(force)
        said = self.hears(waiting, "does without one")
        waiting.stop()
        force += " " + self.quote(said, "--no-wait").split()[0]
        self.type(force)
        sent = json.loads(self.type(f"{force} {self.quote(said, '--gas-limit').split()[0]} 54321 --json 2>/dev/null"))
        arrived = net.await_l1("it arrives", lambda: net.l2("eth_getTransactionByHash", sent["l2Transaction"]))
        self.assertEqual(int(arrived["gas"], 16), 54321)

    def failed_deposit(self):
        """Only a contract's deposit of ether can be refunded."""
        net, user = self.net, self.net.accounts[4]
        depositor, sent = failing_deposit(user, ETHER)
        index = hex(int(sent["logs"][0]["topics"][1], 16))
        net.await_l1("it fails", lambda: (net.l2("tandem_getRequest", index) or {}).get("refundable"))
        finalize(net, end_epoch(net))
        tx = net.l2("tandem_getRequest", index)["hash"]
        refund = self.quote(self.type(f"tandem bridge claim {tx}{self.user}", 1), "tandem bridge refund")
        before = net.l1.balance(depositor)
        self.type(f"{refund} {sent['transactionHash']}{self.user}")
        self.assertEqual(net.l1.balance(depositor) - before, ETHER)

    def transfer(self, words):
        said = self.type(f"tandem bridge transfer {words} --chain {self.other.chain_id}{self.user}")
        return said, re.search(r"of L2, transaction (0x\w{64})", said)[1]

    def deliver(self):
        a, b = self.net, self.other
        said, tx = self.transfer(f"1ether --to {ALICE}")
        watching = self.start_command(f"tandem bridge transfer 2ether --to {ALICE} --chain {b.chain_id}{self.there}"
                                      f" --sender {a.accounts[3].file} --home watcher --l1 {a.l1} --rpc {a.l2}")
        watching.says("to be settled")
        finalize(a, end_epoch(a))
        deliver = f"{self.quote(said, 'tandem bridge deliver')} {tx}{self.user}"
        asked = self.type(deliver, 64)
        self.type(f"{deliver} --destination-rpc {a.l2}", 1)
        deliver += " " + self.quote(asked, "--destination-rpc URL", URL=b.l2)
        backwards = f"tandem bridge deliver {tx}{self.user} --home nowhere --l1 {a.l1}"
        named = self.quote(self.type(f"{backwards} --rpc {b.l2} --destination-rpc {a.l2}", 1), "--rpc URL", URL=a.l2)
        self.type(f"{deliver} --to {HEIR}", 1)
        self.completes(f"{backwards} {named}{self.there}")
        self.assertEqual(b.l2.balance(ALICE), ETHER)
        by_hand = self.quote(self.hears(watching, "a relayer, or"), "tandem bridge deliver")
        self.completes(by_hand + self.user + self.there)
        self.ends(watching)

        receiver = b.accounts[2].create(b.l2, bytecode("TestReceiver"), b.gateway, a.chain_id, a.accounts[1].address)
        self.transfer(f"1ether --to {receiver} --message {'x' * 1000}")
        finalize(a, end_epoch(a))
        relayer = self.start_command(self.relay + " --max-gas 300000")
        more = self.quote(self.hears(relayer, "raise --max-gas"), "--max-gas")
        relayer.stop()
        relayer = self.start_command(f"{self.relay} {more} 2000000")
        a.await_l1("the delivery", lambda: b.l2.read(receiver, "lastMessage()")[1] == 1000, PATIENCE_S)
        relayer.stop()

    def redirect(self):
        """An account without code takes no message, so the transfer comes back."""
        a, b = self.net, self.other
        _, tx = self.transfer(f"3ether --to {ALICE} --message 0x01 --valid-for 60")
        finalize(a, end_epoch(a))
        a.warp(60)
        now = a.l1.time()
        until("the deadline passes", lambda: b.l2.time() > now, PATIENCE_S)
        deliver = f"tandem bridge deliver {tx} --to {HEIR}"
        owner = self.quote(self.type(f"{deliver}{self.there} --sender {a.accounts[2].file}", 1), "--sender")
        deliver += f" {owner} {a.accounts[1].file} "
        said = self.completes(f"{deliver}--destination-rpc {self.before(b.l2, eth_getLogs={'result': []})}", 69)
        finalize(b, end_epoch(b))
        self.completes(deliver + self.quote(said, "--destination-rpc URL", URL=b.l2))
        self.assertEqual(a.l2.balance(HEIR), 3 * ETHER)
