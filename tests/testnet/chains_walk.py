#!/usr/bin/env python3
"""Two chains behind one bridge: one line for each stage, on a local network with real proofs.

The first chain is a rollup of four validators, the second a validium with one sequencer. Four proofs serve all stages:
of the validium's L2 bridge, of the transfer, of the withdrawal, and of the escape. One worker beside the first chain
makes the first three. L1's clock is moved instead of waiting for delays. After each stage the bridge must hold for each
chain exactly what this script has counted."""
from tests.lib.anvil import bytecode
from tests.lib.bridge import Books, collect, deposit, withdraw
from tests.lib.committee import committee_stops, rebuild_from_last_member
from tests.lib.counted import check, expect, passed
from tests.lib.exits import leave
from tests.lib.proofs import NO_PROVER, finalize
from tests.lib.tee import finalize_attested
from tests.lib.two_chains import DELIVERED, Pair
from tests.lib.walk import arguments, network, play
from tools.lib.abi import ETHER
from tools.lib.wallet import FRIEND

MESSAGE = "hello from the rollup"
# What `tandem testnet up` deposits on the second chain: for ten accounts and the relayer.
DEPOSITS = 11 * 10_000 * ETHER


class Walk:
    def __init__(self, a, b):
        self.a, self.b, self.books, self.worker = a, b, Books(a, b), ("--home", a.home())

    def create(self):
        a, b = self.a, self.b
        for chain in (a, b):
            chain.run_at(0, "l1", "verify")
        self.books.count(DEPOSITS, chain=b)
        expect([len(chain.l2("tandem_validators")) for chain in (a, b)], [4, 1], "validators")
        expect([a.l1.read(chain.chain, "committee()")[0] for chain in (a, b)], [0, 1], "committees")
        passed("a stranger created a validium with one sequencer behind the bridge of a rollup of four validators")

    def connect(self):
        a, b = self.a, self.b
        a.await_l1("the relayer creates both L2 bridges", lambda: a.has_l2_bridge() and b.has_l2_bridge())
        deposit(a.accounts[1], "100", "--token", a.token)
        self.books.count(100 * ETHER, a.token, a)
        finalize(b, b.height(), worker=self.worker)
        a.await_l1("the relayer announces the validium", a.reaches_other)
        passed("100 TEST were deposited on the rollup, to which the relayer announced the validium")

    def transfer(self):
        a, b, user = self.a, self.b, self.a.accounts[1]
        receiver = b.accounts[2].create(b.l2, bytecode("TestReceiver"), b.gateway, a.chain_id, user.address)
        sent = user.run("bridge", "transfer", "60", "--token", a.token, "--chain", b.chain_id, "--to", receiver,
                        "--message", MESSAGE)
        expect(sent["dataMode"], "validium", "the mode that the sender saw")
        finalize(a, a.height(), worker=self.worker)
        a.await_l1("the delivery", lambda: b.outcome(sent) == DELIVERED)
        expect((a.owns(a.token, user.address), b.owns(a.token, user.address)), (40 * ETHER, 60 * ETHER), "her tokens")
        kept = b.l2.read(receiver, "lastMessage()")[2].to_bytes(32, "big")
        expect(kept.rstrip(b"\0").decode(), MESSAGE, "the message")
        self.books.count(-60 * ETHER, a.token, a)
        self.books.count(60 * ETHER, a.token, b)
        passed("60 TEST went with a message to a contract on the validium, which passed them to the sender")

    def committee(self):
        self.withdrawal = withdraw(self.b.accounts[1], "25", "--token", self.b.token, "--to", FRIEND)
        committee_stops(self.b)

    def attest(self):
        finalize_attested(self.b, worker=self.worker)

    def pay_out(self):
        collect(self.b.accounts[1], self.withdrawal, 25 * ETHER, token=self.b.token)
        self.books.count(-25 * ETHER, self.b.token, self.b)
        passed("25 of those TEST were withdrawn from the validium to L1")

    def lose_sequencer(self):
        rebuild_from_last_member(self.b.accounts[3])
        check(leave(self.b.accounts[3], ETHER) == [ETHER], "the user escaped, and claimed 1 ETH")
        self.books.count(-ETHER, chain=self.b)


def main():
    with network(arguments(__doc__, "tandem", "folder"), Pair) as net:
        net.begin("--prover", "cpu", "--second-data", "validium", "--second-profile", "single",
                  "--block-interval", 1000 if net.proves else 500, settle=[NO_PROVER])
        walk = Walk(*net.chains)
        play(walk.create, walk.connect, walk.transfer, walk.committee, walk.attest, walk.pay_out, walk.lose_sequencer,
             after_each=walk.books.check)


if __name__ == "__main__":
    main()
