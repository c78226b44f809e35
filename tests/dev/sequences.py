#!/usr/bin/env python3
"""Random sequences of test methods, with the arguments that viem and Hardhat's helpers send, give the same results on
`tandem dev` as on anvil. The differences that docs/use/dev.md lists are kept out of them."""
import argparse
import random
import sys

from tests.lib.anvil import NO_ANVIL, Anvil
from tests.lib.bytecode import ALICE, BOB, NOTE, PLACE, REVERTS, STRANGER, data
from tests.lib.counted import say, skip_unless
from tests.lib.dev import Dev
from tests.lib.paths import ANVIL
from tools.lib.abi import ETHER, GWEI
from tools.lib.waiting import until

STEPS, START_S, WALL = 40, 4_000_000_000, "0x" + "c1" * 20
# Clocks move by multiples of this, so that the seconds which really pass do not show.
LEAP_S = 100_000
FEES = {"gas": hex(200_000), "maxFeePerGas": hex(50 * GWEI), "maxPriorityFeePerGas": hex(GWEI)}


class Sequence:
    """Each step returns calls, as a method and its parameters."""

    def __init__(self, seed, nodes):
        self.random, self.nodes, self.story = random.Random(seed), nodes, []
        self.snapshots = []  # each node has ids of its own

    def named(self, method):
        return f"{self.random.choice(('anvil', 'hardhat'))}_{method}"

    def later(self):
        return (self.nodes[0].time() // LEAP_S + self.random.randint(1, 3)) * LEAP_S

    def set_state(self):
        who, number = self.random.choice((BOB, STRANGER)), self.random.randint(1, 9)
        return [self.random.choice(((self.named("setBalance"), who, hex(number * ETHER)),
                                    (self.named("setStorageAt"), PLACE, "0x0", data(number))))]

    def move_the_clock(self):
        """viem sends hex, and Hardhat numbers."""
        form = self.random.choice((hex, int))
        return [self.random.choice((("evm_increaseTime", form(self.random.randint(1, 3) * LEAP_S)),
                                    ("evm_setNextBlockTimestamp", form(self.later()))))]

    def mine(self):
        count = hex(self.random.randint(1, 3))
        return [self.random.choice((("evm_mine",), ("evm_mine", self.later()), (self.named("mine"), count, "0x0"),
                                    (self.named("mine"), count, "0x1"), ("anvil_mine", count, hex(LEAP_S))))]

    def send(self):
        call = {"from": self.random.choice((ALICE, BOB)), "to": self.random.choice((PLACE, PLACE, WALL, STRANGER))}
        return [("eth_sendTransaction", call | {"data": data(self.random.randint(1, 9)), "value": "0x1"} | FEES)]

    def send_what_is_refused(self):
        call = {"from": ALICE, "to": PLACE} | FEES
        return [self.random.choice((("eth_estimateGas", {"from": ALICE, "to": WALL}),
                                    ("eth_sendTransaction", call | {"value": hex(10**30)}),
                                    ("eth_sendTransaction", call | {"from": WALL})))]

    def impersonate(self):
        return [(self.named("setBalance"), STRANGER, hex(ETHER)), (self.named("impersonateAccount"), STRANGER),
                ("eth_sendTransaction", {"from": STRANGER, "to": PLACE, "data": data(7)} | FEES),
                (self.named("stopImpersonatingAccount"), STRANGER)]

    def send_several_into_a_block(self):
        sends = [("eth_sendTransaction", self.send()[0][1] | {"from": ALICE}) for _ in range(self.random.randint(1, 3))]
        return [("evm_setAutomine", False), *sends, ("evm_mine",), ("evm_setAutomine", True)]

    def snapshot(self):
        self.snapshots.append([node("evm_snapshot") for node in self.nodes])
        self.story.append(("evm_snapshot",))
        return []

    def revert(self):
        """anvil sets its clock to the newest block's time, so both get a new one."""
        if not self.snapshots:
            return []
        index = self.random.randrange(len(self.snapshots))
        self.story.append(("evm_revert", index))
        self.compare([node("evm_revert", name) for node, name in zip(self.nodes, self.snapshots[index])])
        del self.snapshots[index:]
        return [("evm_mine", self.later())]

    def compare(self, results):
        assert results[0] == results[1], "\n".join([*map(str, self.story), f"dev {results[0]}, anvil {results[1]}"])

    def call(self, method, *params):
        self.story.append((method, *params))
        replies = [node.reply(method, *params) for node in self.nodes]
        self.compare(["error" in reply for reply in replies])
        for node, reply in zip(self.nodes, replies):
            if method == "eth_sendTransaction" and "result" in reply and node("anvil_getAutomine"):
                until("the receipt", lambda: node("eth_getTransactionReceipt", reply["result"]), every=0.002)
        self.compare([view(node) for node in self.nodes])

    def play(self):
        for call in ("anvil_setCode", PLACE, NOTE), ("anvil_setCode", WALL, REVERTS), ("evm_mine", START_S):
            for node in self.nodes:
                node(*call)
        for _ in range(STEPS):
            for call in self.random.choice((
                    self.set_state, self.move_the_clock, self.move_the_clock, self.mine, self.send, self.send,
                    self.send_what_is_refused, self.impersonate, self.send_several_into_a_block, self.snapshot,
                    self.revert))():
                self.call(*call)


def view(node):
    block = node.block()
    receipts = [(one["status"], one["gasUsed"]) for one in node("eth_getBlockReceipts", "latest")]
    return {"number": block["number"], "leaps": (int(block["timestamp"], 16) - START_S + LEAP_S // 2) // LEAP_S,
            "receipts": receipts, "slot": node.storage(PLACE, 0), "ether": node.balance(STRANGER) // 10**16,
            "nonces": [node.nonce(who, "pending") for who in (ALICE, BOB, STRANGER)]}


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("tandem")
    parser.add_argument("--seed", type=int, default=1, help="of the first sequence")
    parser.add_argument("--count", type=int, default=20)
    options, failed = parser.parse_args(), 0
    skip_unless(ANVIL, NO_ANVIL)
    for seed in range(options.seed, options.seed + options.count):
        with Dev(options.tandem, "--chain-id", 31337) as dev, Anvil("--hardfork", "osaka") as anvil:
            try:
                Sequence(seed, (dev, anvil)).play()
            except AssertionError as difference:
                say(f"FAIL seed {seed}:\n{difference}")
                failed += 1
    print(f"{options.count - failed} passed, {failed} failed, 0 skipped")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
