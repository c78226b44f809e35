"""Hints of fast transfers, of `tandem fill`, and of tokens born on a chain."""
import json
import re

from tests.advice.walk import SINGLE, Walk
from tests.lib.anvil import bytecode
from tests.lib.cli import ALICE, BOB
from tests.lib.orders import ORDER, Orders
from tests.lib.proofs import end_epoch, finalize
from tests.lib.shell import PATIENCE_S, follows
from tests.lib.two_chains import Pair
from tools.lib.abi import ETHER, calldata
from tools.lib.ports import free_address
from tools.lib.rpc import page

REFUSING = "0x6003600a5f3960035ff35f5ffd"  # creation code of a contract that reverts
OFFER = """[[offer]]
source = {}
destination = {}
token = "ether"
flat_fee = "0.002ether"
rate = "0%"
limit = "10ether"
"""


class Fast(Walk):
    @follows("Anybody can create it", "Create it first with", "it lacks the contract Advance", "no filler is named",
             "no filler offers this amount", "the best offer takes", "a trial of the payment",
             "the L2 node lists no orders", "--fast checks the destination first", "For a fast transfer or withdrawal",
             "To lock a token there", "the token's mirror has not arrived", "an unrepaid fill needs chain",
             "has unrepaid fills of", "Only the mirror counts")
    def test_orders_and_mirrors(self):
        self.other = self.begin(*SINGLE, "--second-profile", "single", kind=Pair).other
        self.owner, self.listen = self.net.accounts[7], free_address()
        self.walk(self.equip, self.gather, self.start_filler, self.offers, self.recipients, self.transfer,
                  self.restart_filler, self.own_token)

    def refusal(self, to, data="0x"):
        """What a wallet shows for a payment of an ether."""
        call = {"from": self.net.accounts[1].address, "to": to, "value": hex(ETHER), "data": data}
        self.said.append(self.net.l2.reply("eth_estimateGas", call)["error"]["message"])
        return self.said[-1]

    def is_filled(self, line, rpc, recipient, amount):
        before = rpc.balance(recipient)
        self.assertIn("filled: ", self.completes(f"{line} --to {recipient}{self.user}"))
        self.assertEqual(rpc.balance(recipient) - before, amount - ETHER // 500)

    def equip(self):
        net = self.net
        net.await_l1("the node reads L1", lambda: net.l2("tandem_l1Contracts")["advance"], PATIENCE_S)
        self.orders = orders = Orders(net, net.accounts[1].key)
        data = calldata(f"withdraw({ORDER})", orders.make(orders.l1_chain_id, ETHER, 1))
        withdraw = "tandem bridge withdraw 1gwei --fast --fee 1wei --no-wait" + self.user
        equip = self.quote(self.type(withdraw, 1), "tandem chain equip")
        self.assertEqual(self.quote(self.refusal(orders.advance, data), "tandem chain equip"), equip)
        self.completes(equip + self.user)
        self.type(withdraw)

    def gather(self):
        """The chains learn of each other although the relayer holds transfers back."""
        a, b = self.net, self.other
        relay = f"tandem relay {a.l2} {b.l2} --l1 {a.l1} --sender net/l1/relayer --home net/l1/relay --gather "
        relayer = self.start_command(relay + re.search(r"such as (\w+)", self.type(relay + "48h", 64))[1])
        a.await_l1("both L2 bridges", lambda: a.has_l2_bridge() and b.has_l2_bridge(), PATIENCE_S)
        finalize(b, end_epoch(b))
        a.await_l1("the announcement", a.reaches_other, PATIENCE_S)
        relayer.stop()

    def fill(self, *chains):
        return f"tandem fill {' '.join(str(chain.l2) for chain in chains)} --l1 {self.net.l1} --home filler"

    def runs_filler(self, line):
        self.filler = self.start_command(f"{line} --listen {self.listen}")

    def await_offers(self):
        self.net.await_l1("the filler is healthy", lambda: self.filler.check_alive() or page(
            f"http://{self.listen}/healthz")[0] == 200, PATIENCE_S)

    def start_filler(self):
        a, b = self.net, self.other
        (self.folder / "filler").mkdir(0o700)
        self.write("filler/offers.toml", OFFER.format(a.chain_id, '"l1"') + OFFER.format(a.chain_id, b.chain_id))
        self.runs_filler(f"{self.fill(a, b)} --sender {self.owner.file}")
        equip = self.quote(self.hears(self.filler, "it lacks the contract Advance"), "tandem chain equip", URL=b.l2)
        transfer = f"tandem bridge transfer 1ether --chain {b.chain_id} --destination-rpc {b.l2} --fast{self.user}"
        self.assertEqual(self.quote(self.type(transfer, 1), "tandem chain equip", URL=b.l2), equip)
        a.await_l1("funds on the second chain", lambda: b.l2.balance(b.accounts[3].address), PATIENCE_S)
        self.completes(f"{equip} --l1 {a.l1} --home filler --sender {b.accounts[3].file}")
        self.await_offers()

    def offers(self):
        l1, withdraw = self.net.l1, "tandem bridge withdraw {}ether --fast"
        said = self.type(withdraw.format(1) + self.user, 64)
        self.is_filled(f"{withdraw.format(1)} {self.quote(said, '--filler URL', URL=f'http://{self.listen}')}", l1,
                       ALICE, ETHER)
        self.type(f"tandem init --{self.quote(said, 'portal.fillers')}=http://{self.listen}")
        self.assertIn("Send less", self.type(withdraw.format(11) + self.user, 1))
        self.is_filled(withdraw.format(2), l1, ALICE, 2 * ETHER)
        more = self.quote(self.type(withdraw.format(0.1) + self.user, 1), "--max-fee")
        self.is_filled(f"{withdraw.format(0.1)} {more} 0.002ether", l1, ALICE, ETHER // 10)

    def recipients(self):
        net = self.net
        said = self.refusal(self.orders.advance)
        withdraw = f"{self.quote(said, 'tandem bridge')} withdraw 1ether {self.quote(said, '--fast')}"
        self.type(f"{withdraw} --to {net.accounts[2].create(net.l1, REFUSING)}{self.user}", 1)
        earlier = {name: value for name, value in net.l2("tandem_l1Contracts").items() if name != "advance"}
        old_node = self.before(net.l2, tandem_l1Contracts={"result": earlier})
        named = self.quote(self.type(f"{withdraw} --rpc {old_node}{self.user}", 1), "--rpc URL", URL=net.l2)
        self.is_filled(f"{withdraw} {named}", net.l1, BOB, ETHER)

    def transfer(self):
        b = self.other
        transfer = f"tandem bridge transfer 1ether --chain {b.chain_id} --fast"
        named = self.quote(self.type(transfer + self.user, 64), "--destination-rpc URL", URL=b.l2)
        self.is_filled(f"{transfer} {named}", b.l2, ALICE, ETHER)

    def restart_filler(self):
        """It winds down, and is still owed the fills above."""
        a, b = self.net, self.other
        self.filler.stop()
        self.write("filler/offers.toml", "# none\n")
        said = self.type(self.fill(a) + self.user, 78)
        self.assertIn(self.owner.address, said.lower())
        sender = f" {self.quote(said, '--sender')} {self.owner.file}"
        said = self.type(self.fill(a) + sender, 78)
        self.assertIn(f"needs chain {b.chain_id}", said)
        self.runs_filler(self.fill(a, b) + sender)
        self.await_offers()
        fills = json.loads(self.type(self.quote(said, "tandem fill list") + " --home filler --json"))
        self.assertIn(b.chain_id, [fill["destination"] for fill in fills])
        self.filler.stop()

    def own_token(self):
        net, user = self.net, self.net.accounts[1]
        token = user.create(net.l2, bytecode("TestToken"), [user.address])
        lockbox = net.l2("tandem_l1Contracts")["lockbox"]
        named = f" --token {token}{self.user}"
        wrap = f"{self.quote(self.refusal(lockbox), 'tandem bridge wrap')} 5{named}"
        self.completes(self.quote(self.type(wrap, 1), "tandem bridge export") + named)
        self.type(wrap)
        self.type("tandem bridge unwrap 2" + named)
        self.assertEqual(net.l2.balance(lockbox, token=token), 3 * ETHER)
        withdraw = "tandem bridge withdraw 4" + named
        self.type(f"{self.quote(self.type(withdraw, 1), 'tandem bridge wrap')} 1{named}")
        self.type(withdraw)
