#!/usr/bin/env python3
"""Ether and a token that was born on a chain go round two chains and L1 through a filler: one line for each stage.

The first chain has four validators, the second one sequencer. Each is proven twice: so that transfers open, and so that
the filler is repaid. At the end the filler must own its capital and its fees, less the gas in its receipts."""
import collections
import re
import shutil
import signal

from tests.lib.anvil import bytecode
from tests.lib.bridge import claim, deposit, withdraw
from tests.lib.counted import check, expect, passed
from tests.lib.light import check_light_client
from tests.lib.orders import FILL_S, ORDER, Orders
from tests.lib.package import Project
from tests.lib.paths import scratch
from tests.lib.portal import build_portal
from tests.lib.proofs import CALLDATA, NO_PROVER, end_epoch, finalize
from tests.lib.two_chains import Pair
from tests.lib.walk import arguments, network, play
from tests.lib.wallet_table import Send, differences
from tools.lib.abi import ETHER, ZERO, calldata
from tools.lib.ports import free_port
from tools.lib.rpc import page
from tools.lib.waiting import wait_for
from tools.lib.wallet import FRIEND, PAYEE, Key

OFFER = """[[offer]]
source = {}
destination = {}
token = "{}"
flat_fee = "{}wei"
rate = "0.1%"
limit = "{}wei"
max_gas_price = "10gwei"
"""
FLAT_FEE, LIMIT, STOCK = ETHER // 100, 100 * ETHER, 100 * ETHER


class Walk:
    def __init__(self, a, b):
        self.a, self.b, self.worker, self.url = a, b, ("--home", a.home()), f"127.0.0.1:{free_port()}"
        self.user, self.owner = a.accounts[1], a.accounts[7]
        self.layers = a.l1, a.l2, b.l2
        self.fees = collections.Counter()

    def holdings(self, who, layer):
        """Ether, and the mirror."""
        return layer.balance(who), layer.balance(who, token=self.mirror if layer is self.a.l1 else self.bridged)

    def settle_both(self):
        for chain, height in [(self.a, self.a.height()), (self.b, end_epoch(self.b))]:
            finalize(chain, height, worker=self.worker)

    def equip(self):
        a, b = self.a, self.b
        payer = a.accounts[3].address
        a.await_l1("the deposits on the second chain", lambda: b.l2.balance(payer))
        first, second = (chain.accounts[3].run("chain", "equip") for chain in (a, b))
        nonces = [layer.nonce(payer) for layer in self.layers]
        expect((second, b.accounts[3].run("chain", "equip")), (first, first), "the addresses")
        # Only the factory's chain lacks the deployer, whose keyless sender gets a payment.
        expect(([layer.nonce(payer) for layer in self.layers], nonces), ([2, 2, 3],) * 2, "transactions")
        self.advance, self.lockbox = first["advance"], first["lockbox"]
        passed("a stranger equipped L1 and both chains, and a second run sent nothing")

    def export(self):
        a, b, user = self.a, self.b, self.user
        a.await_l1("the relayer creates both L2 bridges", lambda: a.has_l2_bridge() and b.has_l2_bridge())
        self.token = user.create(a.l2, bytecode("TestToken"), [user.address])
        exported = user.run("bridge", "export", "--token", self.token)
        self.mirror, self.bridged = exported["mirror"].lower(), exported["l2Token"]
        user.run("bridge", "wrap", "300", "--token", self.token)
        self.stocking = withdraw(user, f"{2 * STOCK}wei", "--token", self.mirror, "--to", self.owner.address)
        check(self.holdings(user.address, a.l2)[1] == 100 * ETHER, "a token was born, exported and wrapped")

    def stock(self):
        a, b = self.a, self.b
        self.settle_both()
        expect(claim(self.user, self.stocking), [2 * STOCK], "the filler's tokens on L1")
        deposit(b.accounts[7], f"{STOCK}wei", "--token", self.mirror)
        a.await_l1("the announcements", lambda: a.reaches_other() and b.reaches_other())
        self.begin = [layer.height() for layer in self.layers]
        self.capital = [self.holdings(self.owner.address, layer) for layer in self.layers]
        passed("transfers are open, and the filler has the token on L1 and on the second chain")

    # ---- the filler

    def start_filler(self):
        self.filler = self.a.start("fill", self.a.l2, self.b.l2, "--l1", self.a.l1, "--sender", self.owner.file,
                                   "--home", self.owner.home, "--listen", self.url, "--fault.enabled=true",
                                   "--l1.resubmit_after=5s")
        self.a.await_l1("the offers", lambda: self.filler.check_alive() or self.open_offers() == 7)

    def open_offers(self):
        """Of eight: it has no token on the first chain. The others open once its approvals are in a block."""
        return len(re.findall(r'"available":"[1-9]', page(f"http://{self.url}/offers")[1]))

    def unrepaid(self):
        """How many fills on each layer."""
        return re.findall(r"^tandem_filler_unrepaid_fills{.*} (\d+)", page(f"http://{self.url}/metrics")[1], re.M)

    def stored(self):
        return self.a.run("fill", "list", "--home", self.owner.home, "--json").result()

    def fast(self, chain, to, amount, token=ZERO):
        """Starts the command that sends from a chain to the user on the other one, or to FRIEND on L1."""
        words = (["withdraw", "--to", FRIEND] if to is chain.l1 else
                 ["transfer", "--chain", chain.other.chain_id, "--destination-rpc", to])
        self.fees[to, token] += FLAT_FEE + amount // 1000
        return chain.accounts[1].start("bridge", *words, f"{amount}wei", *([] if token == ZERO else ["--token", token]),
                                       "--fast", "--filler", f"http://{self.url}")

    def pay(self, chain, to, amount, token=ZERO, meanwhile=lambda: None):
        """The recipient must get exactly the amount less the offer's fee."""
        who, kind = FRIEND if to is chain.l1 else self.user.address, token != ZERO
        before, command = self.holdings(who, to)[kind], self.fast(chain, to, amount, token)
        meanwhile()
        expect(command.result()["status"], "filled", "the order")
        expect(self.holdings(who, to)[kind] - before, amount - FLAT_FEE - amount // 1000, "what arrived")

    def kill(self):
        a, b, home = self.a, self.b, self.owner.home
        home.mkdir(exist_ok=True)
        shutil.copy(a.home() / "genesis.json", home)  # only a development chain has fault points
        (home / "offers.toml").write_text("".join(
            OFFER.format(chain.chain_id, destination, token, FLAT_FEE, LIMIT) for chain in (a, b)
            for destination in (chain.other.chain_id, '"l1"') for token in ("ether", self.mirror)))
        a.fault(home, "point", "before_send")
        self.start_filler()
        nonce = b.l2.nonce(self.owner.address, "pending")

        def restart():
            self.filler.finish(-signal.SIGKILL)
            expect((len(self.stored()), b.l2.nonce(self.owner.address, "pending")), (1, nonce), "stored, and unsent")
            self.start_filler()
        self.pay(a, b.l2, 10 * ETHER, meanwhile=restart)
        check(b.l2.nonce(self.owner.address) == nonce + 1,
              "the filler was killed between storing and sending a fill; after its restart it paid once")

    def go_round(self):
        a, b, user = self.a, self.b, self.user
        self.pay(b, a.l2, 4 * ETHER)
        self.pay(a, b.l2, 60 * ETHER, self.mirror)
        self.pay(b, a.l1, 5 * ETHER)
        self.pay(b, a.l1, 50 * ETHER, self.mirror)
        self.pay(a, a.l1, 7 * ETHER, self.mirror)
        self.unfilled = user.run("bridge", "withdraw", "2ether", "--to", PAYEE, "--fast", "--fee", "1wei",
                                 "--no-wait")["l2Transaction"]
        user.run("bridge", "withdraw", "20", "--token", self.mirror)
        passed("ether and the token went to the other chain and to L1, before any proof of their blocks")

    def repay(self):
        a = self.a
        expect(self.unrepaid(), ["3", "1", "2"], "unrepaid fills on L1 and on both chains")
        self.settle_both()
        a.await_l1("the filler is repaid", lambda: self.filler.check_alive() or self.unrepaid() == ["0"] * 3)
        self.filler.stop()
        for layer, begin, (ether, tokens) in zip(self.layers, self.begin, self.capital):
            blocks = layer.many("eth_getBlockReceipts", [[hex(n)] for n in range(begin + 1, layer.height() + 1)])
            gas = sum(int(receipt["gasUsed"], 16) * int(receipt["effectiveGasPrice"], 16)
                      for block in blocks for receipt in block if receipt["from"] == self.owner.address)
            expect(self.holdings(self.owner.address, layer),
                   (ether + self.fees[layer, ZERO] - gas, tokens + self.fees[layer, self.mirror]), f"funds at {layer}")
            expect(self.holdings(self.advance, layer), (0, 0), "what Advance holds")
        passed("on L1 and on both chains the filler has its capital and its fees, less gas, to the wei")

    def come_home(self):
        a, user = self.a, self.user
        a.warp(FILL_S)
        expect((claim(user, self.unfilled), a.l1.balance(PAYEE)), ([2 * ETHER], 2 * ETHER), "the unfilled order")
        expect(claim(user, "--token", self.mirror), [20 * ETHER], "the ordinary withdrawal")
        deposit(user, "20", "--token", self.mirror)
        user.run("bridge", "unwrap", "33", "--token", self.token)
        holders = user.address, self.owner.address, FRIEND
        outside = sum(self.holdings(who, layer)[1] for who in holders for layer in self.layers)
        expect([a.l2.balance(self.lockbox, token=self.token), outside], [267 * ETHER] * 2, "locked, and in other hands")
        passed("an unfilled order paid its whole amount; the token came home, and its mirror is backed exactly")

    def wallets(self):
        """The table of wallet behaviour, with orders and wraps as its calls."""
        a, project = self.a, Project(self.a.enter_context(scratch()))
        build_portal(a.tandem)  # which installs what packing needs
        project.install()
        wait_for("a key list", lambda: not a.l2.refusal("tandem_getEnvelopeKeys"))
        order = Orders(a, self.user.key).make(int(a.l1("eth_chainId"), 16), 1000, 1)

        def withdrawal(**changes):
            return Send(self.advance, order.amount, gas=500_000, data=lambda sender: calldata(
                f"withdraw({ORDER})", order._replace(sender=sender, **changes)))

        def mint(address):
            return [(self.token, 0, 100_000, bytes.fromhex(calldata("mint(address,uint256)", address, 9)[2:]))]

        approve, wrap = (Send(to, 0, calldata(f"{name}(address,uint256)", other, 9), 500_000) for to, name, other in (
            (self.token, "approve", self.lockbox), (self.lockbox, "wrap", self.token)))
        cells, wrong = differences(a.l2, Key(a.keys[4]), project, {
            "a fast withdrawal": (withdrawal(salt=1), withdrawal(salt=2), withdrawal(fill_by=2**63)),
            "a wrap": (approve, wrap, wrap)}, mint)
        expect(wrong, {}, "cells that differ from the table")
        passed(f"{cells} cells of the table of wallet behaviour, with fast withdrawals and wraps")

    def read(self):
        for chain in self.a, self.b:
            passed(check_light_client(chain, [self.user.address, self.owner.address, self.advance], [self.bridged]))


def main():
    with network(arguments(__doc__, "tandem", "folder"), Pair) as net:
        net.begin("--prover", "cpu", "--second-profile", "single", "--block-interval", 1000 if net.proves else 500,
                  settle=[NO_PROVER, CALLDATA])
        walk = Walk(*net.chains)
        play(walk.equip, walk.export, walk.stock, walk.kill, walk.go_round, walk.repay, walk.come_home, walk.wallets,
             walk.read)


if __name__ == "__main__":
    main()
