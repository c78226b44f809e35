#!/usr/bin/env python3
"""SIGKILL at random moments: one sequencer under load, with a follower and an L1. Every receipt stays, nothing is
signed twice, and the data that reaches L1 rebuilds the chain.

Usage: kill_sequencer.py TANDEM BENCH_TRANSFERS [--kills 200] [--seed 1]"""
import argparse
import concurrent.futures
import http.client
import pathlib
import random
import signal
import subprocess
import sys
import tempfile
import threading
import time

sys.dont_write_bytecode = True

from rollup import CAST, FORGE, PATIENCE_S, SETTLE, Refused, Rollup, answers, ask  # noqa: E402
from waiting import until  # noqa: E402

SENDERS = 4
TRANSFERS_PER_KILL = 150  # of each sender: more than fit into the longest life
EPOCH = 600  # more than two packs of the archive


class Sender:
    """One transfer at a time, each until it has a receipt."""

    def __init__(self, url, raws):
        self.url, self.raws, self.receipts = url, raws, []

    def run(self, stop):
        for raw in self.raws:
            while not self.send(raw):
                if stop.wait(0.02):
                    return
            if stop.is_set():
                return

    def send(self, raw):
        try:
            self.receipts.append(ask(self.url, "eth_sendRawTransactionSync", raw, 2000))
        except Refused as refusal:
            return "nonce too low" in str(refusal)  # executed, but the answer went with the process
        except (OSError, http.client.HTTPException):
            return False
        return True


def check_receipts(url, receipts):
    for receipt in receipts:
        assert ask(url, "eth_getTransactionReceipt", receipt["transactionHash"]) == receipt, receipt


def start(net):
    sequencer = net.start("start", "--home", net.home(0), "--rpc.rate_per_ip", 100000)
    until("the sequencer answers", lambda: sequencer.process.poll() is not None or answers(net.l2))
    assert sequencer.process.poll() is None, sequencer.report()
    return sequencer


def kill_repeatedly(net, sequencer, senders, given):
    rng = random.Random(given.seed)
    for _ in range(given.kills):
        height = net.height()
        until(f"the chain goes on after block {height}", lambda: net.height() > height)
        time.sleep(rng.uniform(0, 0.4))
        assert sequencer.process.poll() is None, sequencer.report()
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
    raws = subprocess.check_output([given.transfers, str(net.chain_id), str(SENDERS),
                                    str(given.kills * TRANSFERS_PER_KILL)], text=True).split()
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
    follower, height = f"http://127.0.0.1:{net.base + 10}", net.height()
    until("the follower has every block", lambda: int(ask(follower, "eth_blockNumber"), 16) >= height, PATIENCE_S)
    check_receipts(follower, [sender.receipts[-1] for sender in senders])
    assert "evidence of misbehaviour" not in (net.home(1) / "log").read_text()
    print(f"{given.kills} kills, {len(receipts)} receipts held, {check_l1(net)} blocks rebuilt from L1")


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("tandem", type=lambda path: pathlib.Path(path).resolve())
    parser.add_argument("transfers")
    parser.add_argument("--kills", type=int, default=200)
    parser.add_argument("--seed", type=int, default=1)
    given = parser.parse_args()
    if CAST is None or FORGE is None:
        print("SKIP sequencer-soak: no cast and forge for this machine among npm's packages")
        print("0 passed, 0 failed, 1 skipped")
        return
    with tempfile.TemporaryDirectory() as folder, Rollup(
            given.tandem, pathlib.Path(folder), "--profile", "single", "--follower", "1", "--prover", "off",
            "--epoch-length", str(EPOCH)) as net:
        campaign(net, given)
    print("1 passed, 0 failed, 0 skipped")


if __name__ == "__main__":
    main()
