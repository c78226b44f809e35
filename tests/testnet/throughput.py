#!/usr/bin/env python3
"""`make throughput`: transfers and Uniswap V2 swaps a second that the default local network takes, with its L1 and
its prover running.  Each kind is offered to a new network; what counts is what succeeds in the blocks of that time.
It ends when L1 has committed those blocks.  Works with release 0.1, too."""
import argparse
import pathlib
import time

from tests.lib.network import PATIENCE_S, Network
from tests.lib.paths import WALLETS
from tests.lib.process import run
from tests.lib.waiting import until


def transfers(network: Network, rate: int, seconds: int) -> tuple[float, int]:
    """Among as many accounts as there are transfers in a second, so that each one publishes data."""
    network.testnet("load", "--accounts", rate, "--tps", 10, "--seconds", 1)  # funds them
    with network.start("testnet", "load", "--dir", network.dir, "--accounts", rate, "--tps", rate,
                       "--seconds", seconds + 10):
        time.sleep(5)  # for it to read nonces, and for the first transfers to reach a block
        first = network.height()
        time.sleep(seconds)
        last = network.height()
    began_ms, ended_ms = (int(network.l2.block(n)["tandem"]["timestampMs"], 16) for n in (first, last))
    elapsed = (ended_ms - began_ms) / 1000
    receipts = (network.l2("eth_getBlockReceipts", hex(n)) for n in range(first + 1, last + 1))
    return sum(receipt["status"] == "0x1" for block in receipts for receipt in block) / elapsed, last


def swaps(network: Network, rate: int, seconds: int) -> tuple[float, int]:
    said = run("node", WALLETS / "dapps/swaps.mjs", network.l2, rate, seconds, timeout=None).json()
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
        with Network(options.tandem) as network:
            network.supervise("--l1", "anvil")
            until("the first batch on L1", lambda: network.reached("committed"), PATIENCE_S)
            taken, height = offer(network, rate, options.seconds)
            print(f"{taken:.0f} {name} a second, of {rate} offered for {options.seconds} s", flush=True)
            until("their batches on L1", lambda: network.reached("committed") >= height, PATIENCE_S)
            print(f"  committed on L1 in {network.settling()['committed'] - 1} batches", flush=True)


if __name__ == "__main__":
    main()
