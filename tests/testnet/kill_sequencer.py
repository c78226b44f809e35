#!/usr/bin/env python3
"""SIGKILL at random moments: one sequencer under load, with a follower and an L1. Every receipt stays, nothing is
signed twice, and the data that reaches L1 rebuilds the chain.

Usage: kill_sequencer.py TANDEM BENCH_TRANSFERS [--kills 200] [--seed 1]"""
import argparse
import concurrent.futures
import pathlib
import random
import signal
import threading
import time

from tests.lib.anvil import NO_FOUNDRY
from tests.lib.counted import skip_unless
from tests.lib.network import PATIENCE_S, SETTLE, Network
from tests.lib.paths import CAST, FORGE
from tools.lib.process import run
from tools.lib.rpc import Refused
from tools.lib.waiting import until

SENDERS = 4
TRANSFERS_PER_KILL = 150  # of each sender: more than fit into the longest life
EPOCH = 600  # more than two packs of the archive


class Sender:
    """One transfer at a time, each until it has a receipt."""

    def __init__(self, rpc, raws):
        self.rpc, self.raws, self.receipts = rpc, raws, []

    def run(self, stop):
        for raw in self.raws:
            while not self.send(raw):
                if stop.wait(0.02):
                    return
            if stop.is_set():
                return

    def send(self, raw):
        try:
            self.receipts.append(self.rpc("eth_sendRawTransactionSync", raw, 2000))
        except Refused as refusal:
            return "nonce too low" in str(refusal)  # executed, but the answer went with the process
        except OSError:
            return False
        return True


def check_receipts(rpc, receipts):
    for receipt in receipts:
        assert rpc("eth_getTransactionReceipt", receipt["transactionHash"]) == receipt, receipt


def start(net):
    sequencer = net.start("start", "--home", net.home(0), "--rpc.rate_per_ip", 100000)
    sequencer.until("the sequencer answers", lambda: net.head() >= 0)
    return sequencer


def kill_repeatedly(net, sequencer, senders, given):
    rng = random.Random(given.seed)
    for _ in range(given.kills):
        height = net.height()
        until(f"the chain goes on after block {height}", lambda: net.height() > height)
        time.sleep(rng.uniform(0, 0.4))
        sequencer.check_alive()
        sequencer.stop(signal.SIGKILL)
        newest = [receipt for sender in senders for receipt in sender.receipts[-3:]]
        sequencer = start(net)
        check_receipts(net.l2, newest)


def check_l1(net):
    """The rebuild compares each batch's data with its postState."""
    ended = net.height() // EPOCH * EPOCH
    net.await_commit(ended)
    net.run("rebuild", "--from-l1", "--home", net.folder / "rebuilt", "--l1", net.l1, "--contract", net.chain,
            "--batches", net.status()["committed"])
    return ended


def campaign(net, given):
    raws = run(given.transfers, net.chain_id, SENDERS, given.kills * TRANSFERS_PER_KILL).stdout.split()
    net.await_contracts()
    net.stop("services", SETTLE)
    net.stop("processes", 0)
    net.start("settle", "--home", net.home(0), "--l1.data", "calldata")  # a blob takes anvil many seconds
    sequencer = start(net)
    funder = Sender(net.l2, raws[:SENDERS])
    funder.run(threading.Event())
    senders = [Sender(net.l2, raws[SENDERS + i::SENDERS]) for i in range(SENDERS)]
    stop = threading.Event()
    with concurrent.futures.ThreadPoolExecutor(SENDERS) as pool:
        running = [pool.submit(sender.run, stop) for sender in senders]
        try:
            kill_repeatedly(net, sequencer, senders, given)
        finally:
            stop.set()
        for thread in running:
            thread.result()
    receipts = [receipt for sender in senders for receipt in sender.receipts]
    assert len(receipts) >= given.kills, "the sequencer was not under load"
    check_receipts(net.l2, receipts)
    follower, height = net.rpc(1), net.height()
    until("the follower has every block", lambda: follower.height() >= height, PATIENCE_S)
    check_receipts(follower, [sender.receipts[-1] for sender in senders])
    assert "evidence of misbehaviour" not in net.log(1)
    print(f"{given.kills} kills, {len(receipts)} receipts held, {check_l1(net)} blocks rebuilt from L1")


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("tandem", type=lambda path: pathlib.Path(path).resolve())
    parser.add_argument("transfers")
    parser.add_argument("--kills", type=int, default=200)
    parser.add_argument("--seed", type=int, default=1)
    given = parser.parse_args()
    skip_unless(CAST and FORGE, NO_FOUNDRY)
    with Network(given.tandem) as net:
        net.up_with_l1("--profile", "single", "--follower", 1, "--prover", "off", "--epoch-length", EPOCH)
        campaign(net, given)
    print("1 passed, 0 failed, 0 skipped")


if __name__ == "__main__":
    main()
