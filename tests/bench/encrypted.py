#!/usr/bin/env python3
"""The encrypted mempool on four local validators with a block a second. A missed target fails nothing."""
import argparse
import json
import shutil
import statistics
import time

from tests.bench.figures import percentile, row
from tests.lib.network import NODES, PATIENCE_S, Network
from tests.lib.paths import WALLETS
from tools.lib.abi import ETHER
from tools.lib.process import run
from tools.lib.rpc import Client
from tools.lib.waiting import until
from tools.lib.wallet import FIRST_KEY, Key, keys, pay, sign_many

ENVELOPES, PAYEE = f"0x{0x8005:040x}", "0x" + "d1" * 20
LEAST_TARGET = 320_000  # half the least capacity
DUE_MAX = 64


def start(net, target):
    net.make_homes("--epoch-length", 64)
    for home in map(net.home, range(NODES)) if target else ():
        genesis = json.loads((home / "genesis.json").read_text())
        (home / "genesis.json").write_text(json.dumps(genesis | {"nativeTarget": target}))
        shutil.rmtree(home / "data")
        (home / "guard.db").unlink()
        run(net.tandem, "guard", "new", "--never-signed", "--home", home)
    for node in range(NODES):
        net.start_node(node)
    until("blocks", lambda: net.head() > 0)


def blocks_under(rpc, rounds):
    """The receipts of each block while all are sent, two rounds ahead of their receipts."""
    first, sent = rpc.height(), []
    for raws in rounds:
        sent.append(rpc.many("eth_sendRawTransaction", [[raw] for raw in raws])[-1])
        if len(sent) > 2:
            rpc.receipt(sent[-3])
    rpc.receipt(sent[-1])
    return {n: rpc("eth_getBlockReceipts", hex(n)) for n in range(first + 1, rpc.height() + 1)}


def opened(blocks):
    return statistics.median_low(sum(r["to"] != ENVELOPES and r["status"] == "0x1" for r in block)
                                 for block in blocks.values())


def delay(net, encrypted):
    later = []
    for _ in range(9):
        time.sleep(0.3)  # after a block
        raw, = sign_many(net.l2, [(sender := Key(net.keys[len(later) + 1]), sender.address, 1)])
        hashes = pay(net.l2, PAYEE, 1), encrypted("eth_sendRawTransaction", raw)
        clear, hidden = (int(net.l2.receipt(tx)["blockNumber"], 16) for tx in hashes)
        later.append(hidden - clear)
    row(f"a receipt later than in the clear, blocks (at most {max(later)})", statistics.median(later), "≤ 1",
        statistics.median(later) <= 1)


def punctuality(net, encrypted, seconds):
    senders, rich = keys(net.l2, 0x9000, 3 * DUE_MAX), Key(FIRST_KEY)
    rich.nonce = net.l2.nonce(rich.address)
    blocks_under(net.l2, [sign_many(net.l2, [(rich, key.address, ETHER) for key in senders])])
    rounds = [sign_many(net.l2, [(key, PAYEE, 1) for key in senders]) for _ in range(seconds // 3)]
    blocks = blocks_under(encrypted, rounds)
    times = [int(net.l2.block(n)["tandem"]["timestampMs"], 16) for n in blocks]
    # An epoch's first block is not paced, with or without envelopes.
    off = percentile([abs(b - a - 1000) for n, a, b in zip(blocks, times, times[1:]) if n % 64], 99)
    row(f"off their second, p99 ms of {len(blocks)} blocks with {opened(blocks)} envelopes", off, "≤ 100", off <= 100)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("tandem")
    parser.add_argument("--seconds", type=int, default=120, help="with the most envelopes")
    args = parser.parse_args()
    for name, target, wanted in (("development's target", None, 20), ("the least capacity", LEAST_TARGET, 10)):
        with Network(args.tandem) as net:
            start(net, target)
            encrypted = Client(f"{net.l2}/encrypted")
            swaps = run("node", WALLETS / "dapps/signed_swaps.mjs", net.l2, 80, 4, timeout=PATIENCE_S).json()
            until("a key list", lambda: net.node_status()["envelopes"]["offered"], PATIENCE_S)
            blocks = blocks_under(encrypted, swaps)
            row(f"encrypted swaps a block, at {name}", opened(blocks), f"≥ {wanted}", opened(blocks) >= wanted)
            if target is None:
                gas = max(int(r["gasUsed"], 16) for block in blocks.values() for r in block if r["to"] == ENVELOPES)
                row("gas of a swap's envelope", gas, "≤ 52000", gas <= 52000)
                delay(net, encrypted)
                punctuality(net, encrypted, args.seconds)


if __name__ == "__main__":
    main()
