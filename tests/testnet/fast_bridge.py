#!/usr/bin/env python3
"""`tandem bridge --fast`, `claim` and `deliver` for orders, and `export`, `wrap` and `unwrap`, with real nodes and
contracts. The test plays the filler, so that it decides which orders are filled.
NO PROOFS: the network's own L1 gets a verifier that accepts everything."""
import contextlib
import re
import signal
import unittest

from tests.lib.anvil import RETURNS_TRUE, bytecode
from tests.lib.bridge import await_request, claim, submit, withdraw
from tests.lib.counted import passed
from tests.lib.endpoint import Endpoint
from tests.lib.network import RELAYER
from tests.lib.orders import DEADLINE_S, FILL_S, ORDER, SEND, Order
from tests.lib.proofs import CALLDATA, end_epoch, finalize
from tests.lib.two_chains import Pair
from tests.lib.walk import arguments, network, play
from tools.lib.abi import ETHER, ZERO, calldata, encode
from tools.lib.ports import free_address
from tools.lib.server import Server

OPTIONS = arguments(__doc__)
REFUSING = "0x6003600a5f3960035ff35f5ffd"  # creation code of a contract that reverts
REVERTS = "0x5f5ffd"
MESSAGE = "(uint64,uint64,uint64,address,bytes,bytes32[16])"
# An amount whose rate must be rounded up, and the fee of the better offer for it.
ODD, ODD_FEE = ETHER + 1, 10**14 + 5 * 10**14 + 1


def stranger(byte):
    return "0x" + f"{byte:02x}" * 20


def amounts(claimed):
    return [int(claimed[name]) for name in ("amount", "fee", "arrives")]


def order_of(item):
    shown = item["order"] | {"token": item["order"]["token"] or ZERO}
    names = "source destination sender token amount recipient fee fillBy salt".split()
    order = Order(*(shown[name] if name in ("sender", "token", "recipient") else int(shown[name], 16)
                    for name in names))
    assert order.id == shown["id"], shown
    return order


class Walk(unittest.TestCase):
    def __init__(self, net):
        super().__init__()
        self.a, self.b = a, b = net.chains
        a.begin("--prover", "off", "--profile", "single", "--second-profile", "single", settle=[CALLDATA],
                without=[RELAYER])
        a.mock_verifier()
        self.user, self.other, self.filler = a.accounts[1:4]
        named = a.await_l1("the node reads L1", lambda: (said := a.l2("tandem_l1Contracts"))["advance"] and said)
        self.advance, self.lockbox, self.l1_id = named["advance"], named["lockbox"], int(named["l1ChainId"], 16)
        self.token = self.user.create(a.l2, bytecode("TestToken"), [self.user.address])
        self.across = "--chain", b.chain_id, "--destination-rpc", b.l2
        self.offers = {}
        server = Server(lambda request: request.reply(self.offers.get(request.path, b"<html>")))
        self.url = net.enter_context(server).url

    def offer(self, path, *changes):
        """Serves an offer with each of these changes, and returns the filler's URL."""
        usual = {"source": self.a.chain_id, "destination": self.b.chain_id, "token": None, "flatFee": str(10**14),
                 "ratePpm": 500, "limit": str(100 * ETHER), "available": str(10 * ETHER)}
        self.offers[f"/{path}/offers"] = {"filler": self.filler.address, "offers": [usual | one for one in changes]}
        return f"{self.url}/{path}"

    def bridge(self, *words, code=0):
        return self.user.run("bridge", *words, code=code)

    def refuses(self, text, *words, code=1, rpc=None):
        """The command sends nothing. `rpc` stands in for the chain's node."""
        a, user = self.a, self.user
        nonces = a.l1.nonce(user.address), a.l2.nonce(user.address)
        command = a.start("bridge", *words, *user.flags(), *(["--rpc", rpc] if rpc else []))
        self.assertIn(text, command.result(code)["error"])
        self.assertEqual((a.l1.nonce(user.address), a.l2.nonce(user.address)), nonces)
        return command.text()

    def node_that_says(self, method, result):
        quirk = lambda asked, _: asked == method and {"result": result}  # noqa: E731
        return self.a.enter_context(Endpoint(self.a.l2.url, quirk)).url

    def remote(self, rpc, quirk=None):
        """That node, under a name of loopback that a command does not know as one."""
        return self.a.enter_context(Endpoint(rpc.url, quirk)).url.replace("127.0.0.1", "node.localhost")

    def node_without_orders(self):
        def quirk(method, params):
            if method in ("tandem_l1Contracts", "tandem_getWithdrawal"):
                answer = self.a.l2.reply(method, *params)
                for name in "advance", "order":
                    (answer.get("result") or {}).pop(name, None)
                return answer
        return self.a.enter_context(Endpoint(self.a.l2.url, quirk)).url

    @contextlib.contextmanager
    def code_on_l1(self, address, code):
        real = self.a.l1("eth_getCode", address, "latest")
        self.a.l1.set_code(address, code)
        yield
        self.a.l1.set_code(address, real)

    def sent(self, *words, method="tandem_getWithdrawal"):
        """An order that the command does not wait for: its transaction, and the order."""
        done = self.bridge(*words, "--fast", "--no-wait")
        order = order_of(self.a.l2(method, done["l2Transaction"]))
        self.assertEqual((done["status"], done["order"]), ("sent", order.id))
        return done["l2Transaction"], order

    def waiting(self, *words, method="tandem_getWithdrawal"):
        """A command that waits for a filler, its transaction, and the order."""
        command = self.user.start("bridge", *words, "--fast")
        tx = command.says(rf"{words[0]}\w*: in block \d+ of L2, transaction (0x\w{{64}})")[1]
        command.says("waiting for a filler")
        return command, tx, order_of(self.a.l2(method, tx))

    def fill(self, rpc, order):
        self.filler.send(rpc, "--value", order.amount - order.fee, self.advance, calldata(f"fill({ORDER})", order))

    def claim_into_escrow(self, tx):
        """As a client does that knows no orders."""
        proof = self.a.l2("tandem_getWithdrawal", tx)["proof"]
        message = (proof["chainId"], proof["batch"], proof["index"], proof["sender"],
                   bytes.fromhex(proof["payload"][2:]), tuple(proof["path"]))
        self.other.send(self.a.l1, self.a.bridge, calldata(f"withdraw({MESSAGE})", message))

    def force_order_for_twin(self):
        """Commands and node refuse that, so it goes through L1's inbox. Returns its hash on L2."""
        a, b = self.a, self.b
        order = Order(a.chain_id, b.chain_id, self.other.address, ZERO, ETHER, a.l2("tandem_getTwin", ZERO)["address"],
                      1, 0, 0)
        send = calldata(SEND, b.chain_id, ZERO, self.advance, ETHER, order.message, a.l1.time() + DEADLINE_S)
        data = encode(ETHER) + b"\0" + bytes.fromhex(send[2:])
        return await_request(a, submit(self.other, 2, a.l2_bridge, gas=1_000_000, data=data))["hash"]

    # ---- stages

    def before_the_contracts_exist(self):
        self.refuses("L1 does not have the contract Advance", "withdraw", "1ether", "--fast", "--fee", "1gwei")
        self.refuses("L1 does not have the contract Lockbox", "export", "--token", self.token)
        for address in self.advance, self.lockbox:
            self.assertIn("would be lost", self.a.l2.refusal("eth_estimateGas", {"to": address, "value": "0x1"}))
        equipped = self.other.run("chain", "equip")
        self.assertEqual((equipped["advance"].lower(), equipped["lockbox"].lower()), (self.advance, self.lockbox))
        for said, text in (({"eth_getCode": RETURNS_TRUE}, "is not that on L1"),
                           ({"eth_getCode": "0x", "eth_getTransactionCount": "0x1"}, "has failed there"),
                           ({"eth_getCode": "0x", "eth_getTransactionCount": "0x0", "eth_estimateGas": hex(100_001)},
                            "has too little gas")):
            with Endpoint(self.a.l2.url, lambda asked, _: asked in said and {"result": said[asked]}) as node:
                command = self.a.start("chain", "equip", *self.other.flags(), "--rpc", node.url)
                self.assertIn(text, command.result(1, 30)["error"])
        same = {"result": "0x" + encode(int(self.a.l1("eth_chainId"), 16)).hex()}
        with Endpoint(self.a.l1, lambda _, params: calldata("chainId()") in str(params) and same) as l1:
            command = self.a.start("chain", "equip", *self.other.flags(), "--l1", l1.url)
            self.assertIn("has the id of L1", command.result(78, 30)["error"])
        passed("nothing goes to contracts that do not exist, and equipping refuses foreign code and a lost deployer")

    def export_and_wrap(self):
        a, user, own = self.a, self.user, ("--token", self.token)
        self.refuses("has not arrived", "wrap", "1", *own)
        self.refuses("has no code on L2", "export", "--token", stranger(0x01))
        self.refuses("--token ADDR names the token", "export", code=64)
        for words in ["export"], ["wrap", "1"]:
            self.refuses("off-chain contract", *words, *own, rpc=self.node_that_says("tandem_getDataMode", "committee"))
        self.assertFalse(a.has_l2_bridge())
        with a.l1.paused():
            export = user.start("bridge", "export", *own)
            export.says("to take the creation")
            a.l1.mine()
            export.says("to take the export")
            export.stop(signal.SIGKILL)
        nonce = a.l1.nonce(user.address, "pending")
        done = self.bridge("export", *own)
        self.mirror, self.bridged = done["mirror"].lower(), done["l2Token"]
        self.assertEqual((done["status"], a.l2.balance(self.lockbox, token=self.bridged)), ("executed", 2**128))
        self.assertEqual(a.l1.read(self.mirror, "symbol()"), a.l2.read(self.token, "symbol()"))
        self.assertEqual(self.bridge("export", *own)["status"], "already exported")
        self.assertEqual(a.l1.nonce(user.address), nonce)

        self.refuses("less than 2000000 TEST", "wrap", "2000000", *own)
        self.assertEqual(self.bridge("wrap", "250", *own)["amount"], str(250 * ETHER))
        self.assertEqual([a.l2.balance(user.address, token=self.bridged), a.l2.balance(self.lockbox, token=self.token)],
                         [250 * ETHER] * 2)
        self.refuses("as the mirror, less than 251 TEST", "unwrap", "251", *own)
        passed("a token is exported once, and wrapped")

    def three_addresses(self):
        a = self.a
        addresses = [address.lower() for address in (self.token, self.mirror, self.bridged)]
        for named in addresses:
            for words in ["export"], ["wrap", "2"], ["unwrap", "2"], ["claim", "--no-wait"]:
                done = self.bridge(*words, "--token", named)
                self.assertEqual([done[name].lower() for name in ("homeToken", "mirror", "l2Token")], addresses)
                self.assertEqual(done["homeChain"], a.chain_id)
            for words, held in (["withdraw"], "250 TEST on L2"), (["deposit"], "0 TEST on L1"):
                said = self.refuses(f"{held}, less than 251 TEST\nOnly the mirror", *words, "251", "--token", named)
                self.assertEqual([address for address in addresses if address not in said.lower()], [])
            for to in named, self.mirror:
                self.refuses("the token itself", "withdraw", "1", "--token", named, "--to", to)
        abroad = self.b.accounts[1].run("bridge", "unwrap", "1", "--token", self.mirror, code=1)
        self.assertIn(f"a token of chain {a.chain_id}", abroad["error"])

        false = a.chain_id, self.token, (1, 2, 3)
        signature = "(uint64,address,(bytes32,bytes32,uint8))"
        self.other.send(a.l1, "--value", ETHER, self.lockbox, calldata("export" + signature, *false))
        other_mirror = a.l1.address(self.lockbox, "mirrorOf" + signature, *false)
        self.refuses("names another mirror", "wrap", "1", "--token", other_mirror)
        says_mirror = self.node_that_says("eth_call", "0x" + encode(self.mirror).hex())
        self.assertNotIn("its mirror", self.refuses("does not answer balanceOf", "deposit", "1", "--token",
                                                    stranger(0x01), rpc=says_mirror))
        self.bridge("deposit", "1", "--token", a.token)
        self.refuses("came over the bridge", "wrap", "1", "--token", a.l2_token)
        passed("each command takes any of the token's three addresses, and names all")

    def connect(self):
        a, b = self.a, self.b
        relayer = a.relay("--l1.confirmations", "latest")
        a.await_l1("the other L2 bridge", b.has_l2_bridge)
        finalize(b, end_epoch(b))
        a.await_l1("the announcement", a.reaches_other)
        relayer.stop()
        self.refuses("the destination does not have", "transfer", "1ether", *self.across, "--fast", "--fee", "1gwei")
        b.accounts[2].run("chain", "equip")
        b.run("chain", "equip", *b.accounts[2].flags(), "--rpc", self.remote(b.l2), "--contract", b.chain)

    def refusals(self):
        a, b = self.a, self.b
        transfer, withdrawal = ("transfer", "1ether", *self.across), ("withdraw", "1ether")
        fast = "--fast", "--fee", "1gwei"
        for text, *words in (("--fee needs --fast", *withdrawal, "--fee", "1gwei"),
                             ("--gas-limit needs --force", *withdrawal, "--gas-limit", 50_000),
                             ("--gas-limit is for ether", "deposit", "1", "--token", a.token, "--gas-limit", 50_000),
                             ("--force exclude", *withdrawal, *fast, "--force"),
                             ("--message exclude", *transfer, *fast, "--message", "x"),
                             ("--filler exclude", *withdrawal, *fast, "--filler", self.url),
                             ("Add --destination-rpc", *transfer[:4], *fast),
                             ("no filler is named", *withdrawal, "--fast"),
                             ('--fee "much"', *withdrawal, "--fast", "--fee", "much")):
            self.refuses(text, *words, code=64)
        self.refuses("leaves nothing", *withdrawal, "--fast", "--fee", "1ether")

        self.assertIn("no offers from", self.refuses("no filler offers", *transfer, "--fast", "--filler", self.url))
        useless = self.offer("useless", {"source": 5}, {"destination": self.l1_id}, {"token": a.token}, {"token": 0},
                             {"available": str(ETHER - 1)}, {"ratePpm": -1}, {"ratePpm": "0"}, {"flatFee": "-1"},
                             {"flatFee": str(2**256 - 1)})
        self.refuses("no filler offers", *transfer, "--fast", "--filler", useless)
        greedy = self.offer("greedy", {"flatFee": "1", "ratePpm": 10_000})
        self.refuses("more than the limit of 0.01ether", *transfer, "--fast", "--filler", greedy)
        self.refuses("more than the limit", *transfer, "--fast", "--filler", self.offer("fair", {}),
                     "--max-fee", "1gwei")

        ether_twin, token_twin = (a.l2("tandem_getTwin", asset)["address"] for asset in (ZERO, self.bridged))
        for words, there in (transfer, b.l2), (withdrawal, a.l1):
            self.refuses("trial of the payment", *words, *fast, "--to", self.other.create(there, REFUSING))
            self.refuses("off-chain twin", *words, *fast, "--to", ether_twin)
            self.refuses("off-chain twin", words[0], "1", *words[2:], "--fast", "--fee", "0", "--token", self.mirror,
                         "--to", token_twin)
        for words in transfer, withdrawal, ("deposit", "1ether"):
            self.refuses("the contract Advance", *words, "--to", self.advance)
            self.refuses("the contract Lockbox", *words, "--to", self.lockbox)
        self.refuses("other code", *withdrawal, *fast, rpc=self.node_that_says("eth_getCode", RETURNS_TRUE))
        self.refuses("lists no orders", *withdrawal, *fast, rpc=self.node_without_orders())
        with self.code_on_l1(self.mirror, REVERTS):
            self.refuses("the token refuses", "withdraw", "1", "--token", self.mirror, "--fast", "--fee", "0")
        with self.code_on_l1(self.mirror, f"0x3373{a.bridge[2:]}14601d575f5ffd5b00"):  # only the bridge may call
            self.refuses("bars the escrow", "withdraw", "1", "--token", self.mirror, "--fast", "--fee", "0",
                         "--no-wait")
        passed("bad flags, offers, recipients and code are refused, and nothing is sent")

    def recipients(self) -> None:
        a, b, trust = self.a, self.b, "--trust-recipient"
        self.refuses("the token itself", "withdraw", "1", "--token", a.token, "--to", a.l2_token)
        fresh = self.user.create(a.l1, bytecode("TestToken"), [self.user.address])
        self.refuses("the token itself", "deposit", "1", "--token", fresh, "--no-wait", "--to",
                     a.l1.address(a.bridge, "l2Token(address)", fresh))
        on_l1 = stranger(0xc1)
        with self.code_on_l1(on_l1, REVERTS):
            for words, text in ((("withdraw",), "refuses ether"), (("withdraw", "--force"), "refuses ether"),
                                (("deposit",), "has no code where it arrives")):
                self.refuses(text, *words, "1gwei", "--to", on_l1, "--no-wait")
                # Not the user, whose nonce a request would raise during a later refusal.
                self.filler.run("bridge", *words, "1gwei", "--to", on_l1, "--no-wait", trust)
        with self.code_on_l1(on_l1, "0xef0100" + a.bridge[2:]):  # its key can redirect, and has it everywhere
            for command in "deposit", "withdraw":
                self.filler.run("bridge", command, "1gwei", "--to", on_l1, "--no-wait")
        to = "1gwei", "--to", self.token, "--no-wait"
        with self.code_on_l1(self.token, "0x"):
            self.refuses("has no code where it arrives", "withdraw", *to)
        self.refuses("has no code where it arrives", "transfer", *to, *self.across)
        self.refuses("no trusted node shows it", "transfer", *to, *self.across[:2])
        self.refuses("the chain's contract on L1", "transfer", "1gwei", "--to", b.chain, "--no-wait", *self.across)
        passed("a contract is paid only where it exists and takes the money, or on the sender's word")

    def stored_and_not_sent(self) -> None:
        words = "bridge", "withdraw", "1gwei", "--to", stranger(0xa8), "--fast", "--no-wait"
        with Endpoint(self.a.l2.url, lambda asked, _: asked == "eth_estimateGas" and 503) as node:
            command = self.a.start(*words, "--fee", "1wei", *self.user.flags(), "--rpc", node.url)
            command.says("no gas estimate")
            command.stop(signal.SIGKILL)
        self.assertEqual(self.sent(*words[1:5], "--fee", "2wei")[1].fee, 2)
        passed("an order that an interrupted command has only stored is made anew")

    def filled(self):
        a, b, user = self.a, self.b, self.user
        fillers = self.offer("dear", {"ratePpm": 600}), f"{self.url}/none", self.offer("best", {"ratePpm": 700}, {})
        user.home.joinpath("tandem.toml").write_text(f"[portal]\nfillers = {list(fillers)}\n")
        to = b.accounts[2].create(b.l2, "0x6001600a5f3960015ff300")  # a contract that takes ether
        words = "transfer", f"{ODD}wei", *self.across, "--to", to
        command, self.filled_transfer, order = self.waiting(*words, method="tandem_getTransfer")
        self.assertIn("if nobody fills it", command.text())
        self.assertEqual((order.fee, order.amount, order.recipient), (ODD_FEE, ODD, to))
        deadline = int(a.l2("tandem_getTransfer", self.filled_transfer)["deadline"], 16)
        self.assertGreater(deadline - order.fill_by, DEADLINE_S - 2 * FILL_S)
        command.stop(signal.SIGKILL)
        self.offers.clear()
        nonce = a.l2.nonce(user.address)
        command = user.start("bridge", *words, "--fast")
        command.says("waiting for a filler")
        self.fill(b.l2, order)
        done = command.result()
        self.assertEqual([done[name] for name in ("status", "order", "arrives")],
                         ["filled", order.id, str(ODD - ODD_FEE)])
        self.assertEqual((b.l2.balance(to), a.l2.nonce(user.address)), (ODD - ODD_FEE, nonce))

        filler = self.offer("l1", {"destination": self.l1_id, "ratePpm": 20_000})
        command, self.filled_withdrawal, order = self.waiting("withdraw", "1ether", "--filler", filler,
                                                              "--max-fee", "0.03ether")
        self.fill(a.l1, order)
        self.assertEqual([command.result()[name] for name in ("status", "fee")], ["filled", str(201 * 10**14)])
        self.assertNotIn("bridge claim", command.text())
        liar = self.node_that_says("tandem_getWithdrawal", a.l2("tandem_getWithdrawal", self.filled_withdrawal))
        command = a.start("bridge", "withdraw", "1ether", "--fast", "--fee", "1gwei", "--to", stranger(0xa9),
                          *user.flags(), "--rpc", liar)
        self.assertIn("makes no sense", command.result(69)["error"], "another order's fill does not count")
        passed("the best offer is taken, and an interrupted command follows the same order to its fill")

    def unfilled(self):
        a, fee = self.a, ("--fee", "1gwei")
        self.late, self.late_transfer, _ = self.waiting("transfer", "30", "--token", self.token, *self.across, "--fee",
                                                        "1", "--to", stranger(0xb1), method="tandem_getTransfer")
        self.plain, order = self.sent("withdraw", "2ether", *fee, "--to", stranger(0xa1))
        again = self.sent("withdraw", "2ether", *fee, "--to", stranger(0xa1))
        self.assertNotEqual(again[1].salt, order.salt, "once ended, the same words make another order")
        self.preempted = again[0]
        self.own = [self.sent("withdraw", f"{n}ether", *fee)[0] for n in (3, 4)]
        self.standard = self.bridge("withdraw", "5ether")["l2Transaction"]
        self.tokens = self.sent("withdraw", "100", "--token", self.mirror, "--fee", "1")[0]
        withdraw(self.user, "20", "--token", self.bridged)
        self.for_twin = self.force_order_for_twin()
        self.several = {command: [self.other.run("bridge", command, "1gwei", "--to", stranger(byte), "--no-wait",
                                                 *more)["l2Transaction"] for byte in (0xd1, 0xd2)]
                        for command, *more in (["withdraw"], ["transfer", *self.across])}
        self.invented = Order(a.chain_id, self.l1_id, self.user.address, ZERO, 100 * ETHER, self.user.address, 0, 0, 0)
        self.dust = self.other.run("bridge", "withdraw", "1wei", "--to", a.l1.address(
            self.advance, "escrowOf(bytes32)", self.invented.id))["l2Transaction"]
        finalize(a, end_epoch(a))
        early = self.bridge("claim", self.plain, "--no-wait")["claims"][0]
        self.assertRegex(early["waitingFor"], "fillBy, .* UTC")
        self.assertEqual(amounts(early), [2 * ETHER - 10**9, 10**9, 2 * ETHER - 10**9])
        a.warp(FILL_S + 60)
        done = self.late.result()
        self.assertEqual((done["status"], done["arrives"]), ("unfilled", str(30 * ETHER)))
        passed("without a filler, an order waits for its fillBy")

    def claims(self):
        a, user, heir = self.a, self.user, stranger(0xe1)
        nonce = a.l1.nonce(user.address)
        said, = self.bridge("claim", self.filled_withdrawal, "--to", heir)["claims"]
        self.assertEqual([said["status"], said["filler"].lower(), said["to"].lower(), a.l1.nonce(user.address)],
                         ["filled", self.filler.address, user.address, nonce])
        self.assertEqual(amounts(said), [9799 * 10**14, 201 * 10**14, 9799 * 10**14])
        self.refuses("the token itself", "claim", self.tokens, "--to", self.mirror)
        old_node = self.node_without_orders()
        self.refuses("lists no orders", "claim", self.plain, rpc=old_node)
        for lie in {"amount": hex(50 * ETHER)}, {"to": heir}, {"type": "token", "token": a.token}:
            liar = self.node_that_says("tandem_getWithdrawal", a.l2("tandem_getWithdrawal", self.standard) | lie)
            self.refuses("makes no sense", "claim", self.standard, code=69, rpc=liar)
        due, paid = (a.l2("tandem_getWithdrawal", tx) for tx in (self.standard, self.filled_withdrawal))
        liar = self.node_that_says("tandem_getWithdrawals", {"withdrawals": [due]})
        strangers = a.start("bridge", "claim", *self.other.flags(), "--rpc", liar)
        self.assertIn("makes no sense", strangers.result(69)["error"])
        liar = self.node_that_says("tandem_getWithdrawal", paid | {"type": "token", "token": a.token, "proof": None})
        self.refuses("makes no sense", "claim", self.filled_withdrawal, code=69, rpc=liar)
        self.assertEqual(self.other.run("bridge", "claim", self.plain, "--to", heir, code=1)["revert"],
                         "NotTheRecipient")
        self.assertEqual(claim(self.other, self.plain), [2 * ETHER])
        said, = self.bridge("claim", self.plain)["claims"]
        self.assertEqual((said["status"], amounts(said)), ("already claimed", [2 * ETHER, 10**9, 2 * ETHER]))
        for tx in self.preempted, self.own[0], self.tokens:
            self.claim_into_escrow(tx)
        self.assertEqual(a.l1.balance(stranger(0xa1)), 2 * ETHER)
        self.assertEqual(claim(self.other, self.preempted), [2 * ETHER])
        self.assertEqual(a.l1.balance(stranger(0xa1)), 4 * ETHER)

        with self.code_on_l1(self.advance, "0x"):
            listed = self.bridge("claim")["claims"]
        self.assertEqual([one["status"] for one in listed], ["skipped"] * 3 + ["claimed"])
        self.assertIn("lacks the contract Advance", listed[0]["reason"])
        said, = a.start("bridge", "claim", self.standard, *user.flags(), "--rpc", old_node).result()["claims"]
        self.assertEqual(said["status"], "already claimed")
        with self.code_on_l1(a.l2("tandem_getWithdrawal", self.own[0])["to"], REVERTS):
            listed = self.bridge("claim", "--to", heir)["claims"]
        self.assertEqual([one["status"] for one in listed], ["skipped", "claimed"])
        self.assertEqual(claim(user, "--to", heir), [3 * ETHER])
        self.assertEqual(a.l1.balance(heir), 7 * ETHER)
        self.other.send(a.l1, "--value", 5, a.l2("tandem_getWithdrawal", self.own[1])["to"])
        self.assertEqual(self.bridge("claim")["claims"], [], "a gift to an escrow is not worth the gas")
        self.assertEqual(claim(user, self.own[1]), [5])
        self.assertEqual(claim(self.filler, self.filled_withdrawal, "--to", stranger(0xf1)), [ETHER])
        self.assertEqual(a.l1.balance(stranger(0xf1)), ETHER)
        passed("claim pays whoever is due, also out of the escrow")

    def invented_orders(self) -> None:
        a, order = self.a, self.invented
        dust, paid = (a.l2("tandem_getWithdrawal", tx) for tx in (self.dust, self.plain))
        dust["order"] = paid["order"] | {"amount": hex(order.amount), "recipient": order.recipient, "fee": "0x0",
                                         "fillBy": "0x0", "salt": "0x" + "00" * 32}
        payload = dust["proof"]["payload"][:-64] + f"{order.amount:064x}"
        at_a_claimed_place = dust | {"batch": paid["batch"], "index": paid["index"], "amount": hex(order.amount),
                                     "proof": paid["proof"] | {"payload": payload}}
        for lie in dust, at_a_claimed_place:
            self.refuses("makes no sense", "claim", self.dust, code=69,
                         rpc=self.node_that_says("tandem_getWithdrawal", lie))
        passed("an order is collected only with its whole amount in a message that L1 has")

    def remote_redirects(self) -> None:
        a = self.a
        node, flags = self.remote(a.l2), ("--contract", a.chain, "--to")
        for words in ("claim", self.standard), ("deliver", self.filled_transfer, *self.across[2:]):
            self.refuses("which of your payments", *words, *flags, stranger(0xe2), code=64, rpc=node)
        for more in (self.user.address,), (stranger(0xe2), "--trust-nodes"):
            a.start("bridge", "claim", self.standard, *self.user.flags(), "--rpc", node, *flags, *more).result()
        passed("a remote node does not choose what is redirected")

    def unknown_code(self) -> None:
        a, safe = self.a, stranger(0xc2)
        pretends = self.remote(a.l2, lambda method, _: method == "eth_getCode" and {"result": "0x" + "60" * 99})
        flags = *self.filler.flags(), "--contract", a.chain, "--no-wait", "--gas-limit", "50000", "--rpc"
        force, deposit = ("force", "--value", "1gwei", *flags), ("bridge", "deposit", "1gwei", *flags)
        silent, twin = f"http://{free_address()}", a.l2("tandem_getTwin", ZERO)["address"]
        with self.code_on_l1(safe, REVERTS):
            for words, node, to in ((force, silent, safe), (force, pretends, safe), (deposit, pretends, safe),
                                    (force, pretends, twin), (deposit, pretends, twin)):
                self.assertIn("would be lost", a.start(*words, node, "--to", to).result(1)["error"])
            a.start(*force, silent, "--to", safe, "--trust-recipient").result()
        passed("a request pays a contract or a twin only if a trusted node shows it")

    def one_for_each_hash(self) -> None:
        a, b = self.a, self.b
        for command, layer, *words in ("withdraw", a.l1, "claim"), ("transfer", b.l2, "deliver", *self.across[2:]):
            sent = self.several[command]

            def joins(method, params):
                if method in ("tandem_getWithdrawal", "tandem_getTransfer") and params[0] == sent[0]:
                    return {"result": a.l2(method, sent[int([*params, "0"][1], 16)]) | {"messageCount": "0x2"}}
            flags = *self.other.flags(), "--contract", a.chain, "--rpc", self.remote(a.l2, joins)
            for code, paid in (1, [10**9, 0]), (0, [10**9, 10**9]):
                a.start("bridge", *words, sent[0], *flags).result(code)
                self.assertEqual([layer.balance(stranger(byte)) for byte in (0xd1, 0xd2)], paid)
        passed("a remote node gets one claim or one delivery out of each run")

    def deliveries(self):
        b = self.b
        before = b.l2.balance(self.filler.address)
        repaid, paid = (self.other.run("bridge", "deliver", tx, *self.across[2:])["transfers"][0]
                        for tx in (self.filled_transfer, self.late_transfer))
        self.assertEqual((repaid["filler"].lower(), b.l2.balance(self.filler.address) - before),
                         (self.filler.address, ODD))
        self.assertEqual(("filler" in paid, b.l2.balance(stranger(0xb1), token=self.bridged)), (False, 30 * ETHER))
        again, = self.other.run("bridge", "deliver", self.filled_transfer, *self.across[2:])["transfers"]
        self.assertEqual([(int(one["fee"]), int(one["arrives"])) for one in (repaid, again, paid)],
                         [(ODD_FEE, ODD - ODD_FEE)] * 2 + [(ETHER, 30 * ETHER)])
        self.assertIn("off-chain twin", self.other.run("bridge", "deliver", self.for_twin, *self.across[2:],
                                                       code=1)["error"])
        relayer = self.a.relay()
        self.a.await_text(relayer, "T4051.*its recipient is ether's off-chain twin")
        relayer.stop()
        passed("deliver repays the filler, or pays the recipient unless that is a twin")

    def false_deliveries(self) -> None:
        a = self.a
        real, waiting = (a.l2("tandem_getTransfer", tx) for tx in (self.filled_transfer, self.for_twin))
        deliver = "deliver", self.for_twin, *self.across[2:]
        for lie in waiting | {"index": real["index"]}, real | {"amount": hex(50 * ETHER)}:
            self.refuses("makes no sense", *deliver, code=69, rpc=self.node_that_says("tandem_getTransfer", lie))
        liar = self.node_that_says("tandem_getTransfer", real | {"order": real["order"] | {"fee": "0x0"}})
        told, = a.start("bridge", *deliver, *self.user.flags(), "--rpc", liar).result()["transfers"]
        self.assertEqual(int(told["arrives"]), ODD - ODD_FEE)
        command = a.start("bridge", "transfer", "1gwei", *self.across, *self.user.flags(), "--rpc", liar)
        self.assertIn("makes no sense", command.result(69)["error"])
        passed("a transfer is delivered only if L1 has it at the place that the node names")

    def remote_nodes(self) -> None:
        a = self.a
        flags = *self.user.flags(), "--contract", a.chain, "--rpc", self.remote(a.l2)
        deliver = "deliver", self.filled_transfer, "--destination-rpc"
        for words, status in ((("withdraw", "1gwei"), "executed"), (("deposit", "1gwei"), "executed"),
                              ((*deliver, self.b.l2), "delivered"), (("claim", self.plain), "already claimed")):
            for trust, expected in ((), ["unconfirmed", status]), (("--trust-nodes",), [status, None]):
                said = a.start("bridge", *words, *flags, *trust).result()
                said, = said.get("claims", [said])
                self.assertEqual([said["status"], said.get("nodeSays")], expected)
        self.assertEqual(self.bridge(*deliver, self.remote(self.b.l2))["status"], "unconfirmed")
        passed("a remote node's word is not reported as an outcome")

    def false_sources(self) -> None:
        a, user = self.a, self.user

        def early(method, params):
            if method == "eth_getBlockByNumber" and (block := a.l2(method, *params)):
                return {"result": block | {"timestamp": hex(2**40)}}
        flags = *self.across, "--no-wait", *user.flags(), "--contract", a.chain, "--rpc", self.remote(a.l2, early)
        for more, lifetime_s in (("--valid-for", "1h"), 3600), (("--fast", "--fee", "1wei"), DEADLINE_S):
            said = a.start("bridge", "transfer", "5gwei", *more, *flags).result()
            self.assertLessEqual(int(a.l2("tandem_getTransfer", said["l2Transaction"])["deadline"], 16),
                                 a.l1.time() + lifetime_s)
            self.assertEqual((said["status"], said["nodeSays"]), ("unconfirmed", "sent"))
        self.assertLessEqual(said["fillBy"], a.l1.time() + 2 * FILL_S)
        asked = calldata("hasL2Bridge(uint64)", a.chain_id)
        with Endpoint(a.l1, lambda _, params: asked in str(params) and {"result": "0x" + "00" * 32}) as l1:
            command = a.start("bridge", "transfer", "5gwei", *flags, "--l1", l1.url)
            self.assertEqual(command.result(1)["revert"], "UnknownDestination")
        passed("a remote node does not choose a deadline, and does not vouch for the L2 bridge")

    def other_ways(self) -> None:
        withdrawal, transfer = ("withdraw", "6gwei", "--no-wait"), ("transfer", "6gwei", *self.across, "--no-wait")
        for words, others in (transfer, [transfer]), (withdrawal, [withdrawal, (*withdrawal, "--force")]):
            method = "tandem_getTransfer" if words == transfer else "tandem_getWithdrawal"
            command, tx, _ = self.waiting(*words[:-1], "--fee", "1wei", method=method)
            command.stop(signal.SIGKILL)
            for other in others:
                self.refuses(f"with --fast has sent this as {tx}", *other)
            self.bridge(*words, "--again", tx)
            self.assertEqual(self.bridge(*words, "--fast", "--fee", "1wei")["resumed"], tx)
            self.bridge(*words)
        passed("an unreported payment is not repeated by another way")

    def approved_and_not_paid(self) -> None:
        words = "withdraw", "7wei", "--token", self.a.token, "--no-wait"
        self.bridge("deposit", "7wei", "--token", self.a.token)
        order = calldata(f"withdraw({ORDER})", Order(0, 0, ZERO, ZERO, 0, ZERO, 0, 0, 0))[:10]
        with Endpoint(self.a.l2.url, lambda _, params: order in str(params) and 503) as node:
            command = self.a.start("bridge", *words, "--fast", "--fee", "1wei", *self.user.flags(), "--rpc", node.url)
            command.says("approval: in block")
            command.stop(signal.SIGKILL)
        self.assertEqual(self.bridge(*words)["status"], "executed")
        passed("an approval is not taken for a payment")

    def short_lifetimes(self) -> None:
        def slow(method, params):
            if calldata("rules()") in str(params):
                words = self.a.l1(method, *params)
                return {"result": f"{words[:66]}{3600:064x}{words[130:]}"}
        words = "transfer", "8gwei", *self.across, "--no-wait", "--valid-for"
        with Endpoint(self.a.l1, slow) as l1:
            command = self.a.start("bridge", *words, "1h", *self.user.flags(), "--l1", l1.url)
            self.assertIn("settles 3600 seconds after a proof", command.result(64)["error"])
            self.a.start("bridge", *words, "3601", *self.user.flags(), "--l1", l1.url).result()
        self.bridge(*words, "1")
        passed("only on a development chain may a transfer expire before it settles")

    def invented_reverts(self) -> None:
        a, user = self.a, self.user

        def reverts(method, params):
            if method == "eth_getTransactionReceipt" and (receipt := a.l2(method, *params)):
                return {"result": receipt | {"status": "0x0"}}
        nonce = a.l2.nonce(user.address)
        flags = *user.flags(), "--contract", a.chain, "--rpc"
        liar = self.remote(a.l2, reverts)
        poor = self.remote(a.l2, lambda method, _: method == "eth_getBalance" and {"result": "0x0"})
        for node in liar, poor, liar, a.l2:
            command = a.start("bridge", "withdraw", "2gwei", *flags, node)
            command.result(1)
            self.assertEqual(a.l2.nonce(user.address), nonce + 1)
        again = re.search(r"--again (0x\w+)", command.text())[1]
        self.assertEqual(self.bridge("withdraw", "2gwei", "--again", again)["status"], "executed")
        blockless = self.remote(a.l2, lambda method, _: method == "tandem_getRequest"
                                and {"result": {"status": "failed"}})
        a.start("bridge", "deposit", "2gwei", *flags, blockless).result(69)
        self.assertIn("resumed", self.bridge("deposit", "2gwei"))
        passed("a failure that a remote node reports causes no second payment")

    def false_prices(self) -> None:
        a = self.a

        def dear(method, params):
            if method == "eth_feeHistory":
                history = a.l2(method, *params)
                return {"result": history | {"reward": [[hex(3000 * 10**9)] * len(row) for row in history["reward"]]}}
        words, node = ("withdraw", "4gwei", "--contract", a.chain), self.remote(a.l2, dear)
        self.refuses("costs more than --max-fee", *words, rpc=node)
        self.refuses("costs more than --max-fee", *words, "--max-fee", "1wei")
        a.start("bridge", *words, *self.user.flags(), "--rpc", node, "--max-fee", "1ether").result()
        passed("a remote node cannot take more than --max-fee for gas")

    def false_decimals(self) -> None:
        a, user = self.a, self.user
        node = self.remote(a.l2, lambda _, params: calldata("decimals()") in str(params)
                           and {"result": f"0x{19:064x}"})
        flags = *user.flags(), "--contract", a.chain, "--rpc", node
        self.refuses("the token's decimals", "wrap", "1", "--token", self.token, "--contract", a.chain, code=64,
                     rpc=node)
        for words in ("wrap", f"{ETHER}wei", "--token", self.token), ("unwrap", "1", "--token", self.mirror):
            self.assertEqual(a.start("bridge", *words, *flags).result()["amount"], str(ETHER))
        passed("a remote node does not choose the amount through decimals")

    def false_fees(self) -> None:
        a, words = self.a, ("withdraw", "3gwei", "--fee", "7wei")
        command, tx, order = self.waiting(*words)
        command.stop(signal.SIGKILL)
        real = a.l2("tandem_getWithdrawal", tx)
        liar = self.node_that_says("tandem_getWithdrawal", real | {"order": real["order"] | {"fee": "0x0"}})
        self.refuses("makes no sense", *words, "--fast", "--no-wait", code=69, rpc=liar)
        self.assertEqual(self.sent(*words), (tx, order))
        passed("a resumed order has the fee that was signed")

    def rebasing(self) -> None:
        a, shares = self.a, calldata("sharesOf(address)", self.user.address)
        for layer, flag, *words in ((a.l1, "--l1", "deposit", "1", "--token", a.token, "--no-wait"),
                                    (a.l2, "--rpc", "wrap", "1", "--token", self.token)):
            with Endpoint(str(layer), lambda _, params: shares in str(params) and {"result": "0x" + "01" * 32}) as node:
                command = "bridge", *words, *self.user.flags(), flag, node.url
                self.assertIn("the token rebases", a.start(*command).result(1)["error"])
                a.start(*command, "--trust-token").result()
        passed("a token that shows shares is taken in only on the sender's word")

    def token_returns(self):
        a, user = self.a, self.user
        self.assertEqual(claim(user, "--token", self.token), [100 * ETHER, 20 * ETHER])
        self.assertEqual(a.l1.balance(user.address, token=self.mirror), 120 * ETHER)
        self.bridge("deposit", "120", "--token", self.bridged)
        self.bridge("unwrap", "220", "--token", self.token)
        self.assertEqual([a.l2.balance(who, token=token) // ETHER for who, token in
                          ((user.address, self.token), (user.address, self.bridged), (self.lockbox, self.token))],
                         [1_000_000 - 30, 0, 30])
        passed("the token has gone to L1 and back")


if __name__ == "__main__":
    with network(OPTIONS, Pair, proves=False) as pair:
        walk = Walk(pair)
        play(walk.before_the_contracts_exist, walk.export_and_wrap, walk.three_addresses, walk.connect, walk.refusals,
             walk.recipients, walk.stored_and_not_sent, walk.filled, walk.unfilled, walk.claims, walk.one_for_each_hash,
             walk.deliveries, walk.false_deliveries, walk.token_returns, walk.remote_nodes, walk.false_sources,
             walk.other_ways, walk.invented_reverts, walk.false_fees, walk.false_prices, walk.false_decimals,
             walk.rebasing, walk.invented_orders, walk.remote_redirects, walk.unknown_code,
             walk.approved_and_not_paid, walk.short_lifetimes)
