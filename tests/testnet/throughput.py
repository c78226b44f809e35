#!/usr/bin/env python3
"""`make throughput`: transfers and Uniswap V2 swaps a second that the default local network takes, with its L1 and
its prover running.  Each kind is offered to a new network; what counts is what succeeds in the blocks of that time.
It ends when L1 has committed those blocks.  Works with release 0.1, too."""
import time

from tests.lib.load import swaps
from tests.lib.network import Network
from tests.lib.walk import arguments
from tools.lib.waiting import wait_for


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


def main() -> None:
    offered = {"type": int, "help": "offered a second; 0: none"}
    options = arguments(__doc__, transfers=offered | {"default": 1200}, swaps=offered | {"default": 100},
                        seconds={"type": int, "default": 30})
    for name, offer, rate in (("transfers", transfers, options.transfers), ("Uniswap V2 swaps", swaps, options.swaps)):
        if rate == 0:
            continue
        with Network(options.tandem, l1=options.l1) as network:
            network.supervise(*(["--prover", "off"] if options.no_proof else []))
            wait_for("the first batch on L1", lambda: network.reached("committed"))
            taken, height = offer(network, rate, options.seconds)
            print(f"{taken:.0f} {name} a second, of {rate} offered for {options.seconds} s", flush=True)
            wait_for("their batches on L1", lambda: network.reached("committed") >= height)
            print(f"  committed on L1 in {network.settling()['committed'] - 1} batches", flush=True)


if __name__ == "__main__":
    main()
