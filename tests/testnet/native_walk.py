#!/usr/bin/env python3
"""The examples of sdk/ beside their Solidity twins on a local network, and finalized on its L1."""
import os
import random
import re
import struct

from tests.lib.counted import check, expect, say
from tests.lib.paths import CAST, ROOT
from tests.lib.programs import CHECK, ORDERS, SIGNED, VERIFY, examples, orders
from tests.lib.proofs import stop_and_finalize
from tests.lib.walk import arguments, network, play
from tools.lib.abi import address_of, calldata, words
from tools.lib.process import run
from tools.lib.waiting import wait_for
from tools.lib.wallet import PAYEE


class Walk:
    def __init__(self, net):
        self.net, self.figures = net, []
        self.code = examples(net.tandem, net.folder)

    user = property(lambda self: self.net.accounts[3])

    def twins(self, name, *arguments):
        return [self.user.create(self.net.l2, self.code[kind], *arguments) for kind in (name, name.title())]

    def send(self, to, *call, gas=()):
        return self.user.send(self.net.l2, *gas, to, calldata(*call))

    def compare(self, what, receipts, count=1):
        native, solidity = (int(receipt["gasUsed"], 16) // count for receipt in receipts)
        self.figures.append(f"{what} {native:,} / {solidity:,}")

    def trace(self, receipt):
        return self.net.l2("debug_traceTransaction", receipt["transactionHash"],
                           {"tracer": "callTracer", "tracerConfig": {"withLog": True}})

    def token(self):
        l2, tokens = self.net.l2, self.twins("token", 1000)
        receipts = [self.send(token, "transfer(address,uint256)", PAYEE, 60) for token in tokens]
        logs = [[(log["topics"], log["data"]) for log in told["logs"]] for told in (*receipts, self.trace(receipts[0]))]
        check(logs[0] == logs[1] == logs[2] != [], "a token in C logs what its twin does, also in a trace")
        self.compare("a transfer", receipts)
        self.user.run("force", "--to", tokens[0], "--data", calldata("transfer(address,uint256)", PAYEE, 5))
        check(l2.read(tokens[0], "balanceOf(address)", PAYEE) == [65], "a forced call reaches it")

    def book(self):
        l2, me, draw = self.net.l2, self.user.address, random.Random(1)
        token = self.user.create(l2, self.code["Preset"], b"T", b"T", 10**9, me)
        books, traders = self.twins("book", token, token), [me, address_of(7), address_of(8)]
        batch = orders(draw, traders)
        for book in books:
            self.send(token, "approve(address,uint256)", book, 10**9)
            for asset, trader in zip((0, 1, 1), traders):
                self.send(book, "deposit(uint256,uint64,address)", asset, 10**6, trader)
        self.compare("an order", [self.send(book, "submit(bytes)", batch) for book in books], ORDERS)
        native, solidity = ([l2.read(book, "balanceOf(address,uint256)", trader, asset)[0] for trader in traders
                             for asset in (0, 1)] for book in books)
        self.send(books[0], "withdraw(uint256,uint64)", 1, native[1])
        check(native == solidity and l2.balance(books[0], token=token) == 3 * 10**6 - native[1] < 3 * 10**6,
              "the order book matches as its twin does, and pays out OpenZeppelin's token")

    def fault(self):
        l2 = self.net.l2
        self.notary = self.user.create(l2, self.code["Notary"])
        # One page, and `lw a0, 0(zero)` outside the constructor.
        faulty = self.user.create(l2, "0xef5201000c000000000000000000010001000000630405007300000003250000")
        receipt = self.send(self.notary, CHECK, faulty, *SIGNED, gas=("--gas-limit", 400_000))
        said = self.trace(receipt)["calls"][0]["error"], l2.reply("eth_call", {"to": faulty})["error"]["message"]
        check(words(receipt["logs"][0]["data"]) == [0, 0] and all("at pc 0x01000008" in text for text in said),
              "a program faults, its caller goes on, and trace and error have the pc")

    def largest(self):
        code = struct.pack("<6I", 0x152ef, 4, 65512, 0x10000, 16, 0x73).ljust(65536, b"\0")
        call = {"from": self.user.address, "data": "0x" + code.hex()}
        check(int(self.net.l2("eth_estimateGas", call), 16) <= 2**24, "a program of 64 KiB fits a transaction")

    def tutorial(self):
        page = re.findall(r"```sh\n(.*?)```", (ROOT / "docs/use/programs.md").read_text(), re.S)
        root = self.net.folder / "installed"
        run("python3", ROOT / "packaging/install.py", "install", "--build", self.net.tandem.parent, "--prefix", root)
        environment = {"PATH": f"{root}/bin:{os.path.dirname(CAST)}:{os.environ['PATH']}",
                       "ETH_RPC_URL": self.net.l2.url, "KEY": self.user.key}
        said = run("sh", "-ec", "".join(page), cwd=self.net.folder, env=environment).stdout
        check(said.splitlines()[-1] == "1", "the manual's commands deploy and call the counter from an installed copy")

    def signature(self):
        verifiers = self.twins("signature")
        for verifier in verifiers:
            expect([self.net.l2.read(verifier, VERIFY, *SIGNED[:3], text) for text in (SIGNED[3], b"x")], [[1], [0]],
                   "a signature and a forgery")
        receipts = [self.send(self.notary, CHECK, to, *SIGNED, gas=("--gas-limit", 10**6)) for to in verifiers]
        check(words(receipts[0]["logs"][0]["data"]) == [1, 1], "Solidity verifies Ed25519 by a C library")
        self.compare("Ed25519", receipts)

    def settle(self):
        stop_and_finalize(self.net, self.net.height())
        say(f"gas, C / Solidity: {', '.join(self.figures)}")


def main():
    with network(arguments(__doc__)) as net:
        walk = Walk(net)
        net.begin("--prover", "cpu")
        wait_for("version 4", lambda: net.protocol() == 4)
        play(walk.tutorial, walk.largest, walk.token, walk.book, walk.fault, walk.signature, walk.settle)


if __name__ == "__main__":
    main()
