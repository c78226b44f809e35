#!/usr/bin/env python3
"""`make throughput`: transfers and Uniswap V2 swaps a second that the default local network takes, with its L1 and
its prover running.  Each kind is offered to a new network; what counts is what succeeds in the blocks of that time.
It ends when L1 has committed those blocks.  Works with release 0.1, too."""
import argparse
import json
import pathlib
import subprocess
import sys
import tempfile
import time

sys.dont_write_bytecode = True

from campaign import PATIENCE_S, WALLETS, Network, ask, run  # noqa: E402
from waiting import until  # noqa: E402


def transfers(network: Network, rate: int, seconds: int) -> tuple[float, int]:
    """Among as many accounts as there are transfers in a second, so that each one publishes data."""
    words: list[object] = [network.tandem, "testnet", "load", "--dir", network.dir, "--accounts", rate]
    run(*words, "--tps", 10, "--seconds", 1)  # funds them
    words += ["--tps", rate, "--seconds", seconds + 10]
    with subprocess.Popen([str(word) for word in words], stdout=subprocess.DEVNULL) as load:
        time.sleep(5)  # for it to read nonces, and for the first transfers to reach a block
        first = network.height()
        time.sleep(seconds)
        last = network.height()
        load.terminate()
    began_ms, ended_ms = (int(network.block(n)["tandem"]["timestampMs"], 16) for n in (first, last))
    elapsed = (ended_ms - began_ms) / 1000
    receipts = (ask(network.url(), "eth_getBlockReceipts", hex(n)) for n in range(first + 1, last + 1))
    return sum(receipt["status"] == "0x1" for block in receipts for receipt in block) / elapsed, last


def swaps(network: Network, rate: int, seconds: int) -> tuple[float, int]:
    said = json.loads(run("node", WALLETS / "dapps/swaps.mjs", network.url(), rate, seconds))
    return said["perSecond"], said["height"]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("tandem", type=pathlib.Path)
    parser.add_argument("--transfers", type=int, default=1200, help="offered a second; 0: none")
    parser.add_argument("--swaps", type=int, default=100, help="offered a second; 0: none")
    parser.add_argument("--seconds", type=int, default=30)
    options = parser.parse_args()
    for name, offer, rate in (("transfers", transfers, options.transfers), ("Uniswap V2 swaps", swaps, options.swaps)):
        if rate == 0:
            continue
        with tempfile.TemporaryDirectory() as folder:
            network = Network(options.tandem, pathlib.Path(folder))
            with network.up():
                until("the first batch on L1", lambda: network.reached("committed"), PATIENCE_S)
                taken, height = offer(network, rate, options.seconds)
                print(f"{taken:.0f} {name} a second, of {rate} offered for {options.seconds} s", flush=True)
                until("their batches on L1", lambda: network.reached("committed") >= height, PATIENCE_S)
                print(f"  committed on L1 in {network.settling()['committed'] - 1} batches", flush=True)


if __name__ == "__main__":
    main()
