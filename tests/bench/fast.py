#!/usr/bin/env python3
"""Fast transfers and withdrawals through the local network's filler, on two chains of four validators with a block a
second, and an L1 with a block every 12 s. No prover runs. A missed target fails nothing."""
import argparse
import random
import time

from tests.bench.figures import percentile, row
from tests.lib.orders import FILLED, SETTLED, Orders
from tests.lib.two_chains import Pair
from tools.lib.abi import ETHER
from tools.lib.waiting import PATIENCE_S, until

L1_BLOCK_S, POLL_S = 12, 0.02
AMOUNT, FEE = ETHER, ETHER // 100


def between_chains(a, b, count):
    orders, seconds = Orders(a, a.keys[1]), []
    for _ in range(count):
        time.sleep(random.random())  # anywhere between two blocks
        order = orders.make(b.chain_id, AMOUNT, FEE)
        raw, began = orders.signed(order), time.monotonic()
        a.l2("eth_sendRawTransaction", raw)
        until("the fill", lambda: b.l2.balance(order.recipient), every=POLL_S)
        seconds.append(time.monotonic() - began)
    row("from sending on one chain to spending on another, median", f"{percentile(seconds, 50):.2f} s")
    row("the same, p95", f"{percentile(seconds, 95):.2f} s", "≤ 3 s", percentile(seconds, 95) <= 3)


def to_l1(net, count):
    orders, sent = Orders(net, net.keys[2]), {}
    net.l1("evm_setAutomine", False)
    net.l1("evm_setIntervalMining", L1_BLOCK_S)
    for _ in range(count):
        time.sleep(random.uniform(0, L1_BLOCK_S / 2))
        order = orders.make(orders.l1_chain_id, AMOUNT, FEE)
        sent[order] = net.l1.height()
        net.l2("eth_sendRawTransaction", orders.signed(order))

    def number(member, event, order):
        log, = until(event, lambda: orders.events(net.l1, event, order), PATIENCE_S)
        return int(net.l1.receipt(log["transactionHash"])[member], 16)

    blocks = [number("blockNumber", FILLED, order) - height for order, height in sent.items()]
    row("from a withdrawal to the money on L1, p95", f"{percentile(blocks, 95)} L1 blocks", "≤ 3",
        percentile(blocks, 95) <= 3)
    net.l1("evm_setIntervalMining", 1)
    gas = percentile([number("gasUsed", FILLED, order) + number("gasUsed", SETTLED, order) for order in sent], 95)
    row("L1 gas of its fill and its collection, p95", f"{gas:,}", "≤ 300,000", gas <= 300_000)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("tandem")
    parser.add_argument("--orders", type=int, default=40, help="of each kind")
    args = parser.parse_args()
    with Pair(args.tandem) as net:
        net.up("--prover", "mock", "--block-interval", 1000, "--filler", "on", waits=True)
        between_chains(*net.chains, args.orders)
        to_l1(net, args.orders)


if __name__ == "__main__":
    main()
