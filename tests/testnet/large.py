#!/usr/bin/env python3
"""`make large`: a transaction that uses 2^24 gas and a block of 30 M gas, proven and finalized on the local
network's L1.  Run again with the same folder, it goes on where it was.  --no-proof: until both are committed."""
import argparse
import json
import pathlib
import sys

sys.dont_write_bytecode = True

from campaign import PATIENCE_S, WALLETS, Journal, Network, ask, run  # noqa: E402
from waiting import until  # noqa: E402


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("tandem", type=pathlib.Path)
    parser.add_argument("folder", type=pathlib.Path)
    parser.add_argument("--no-proof", action="store_true")
    parser.add_argument("--light", action="store_true",
                        help="the transaction spends most of its gas on memory, not in a loop: far less to prove")
    options = parser.parse_args()
    network = Network(options.tandem, options.folder)
    journal, light = Journal(network), ["--light"] if options.light else []
    with network.up(*(["--prover", "off"] if options.no_proof else [])):
        if "block" not in journal.facts:
            journal.note(**json.loads(run("node", WALLETS / "large.mjs", network.url(), *light)))
        receipt = ask(network.url(), "eth_getTransactionReceipt", journal.facts["transaction"])
        block = network.block(journal.facts["block"])
        gas = int(receipt["gasUsed"], 16), int(block["gasUsed"], 16)
        if receipt["status"] != "0x1" or gas != (1 << 24, 30_000_000):
            sys.exit(f"not what this campaign is about: status {receipt['status']}, gas {gas}")
        last = int(receipt["blockNumber"], 16)
        what = f"a transaction of {gas[0]:,} gas and a block of {gas[1]:,} gas"
        if options.no_proof:
            until("their batch on L1", lambda: network.reached("committed") >= last, PATIENCE_S)
            print(f"{what} committed on L1")
        else:
            print(f"{what} finalized on L1: {journal.prove(last)}")


if __name__ == "__main__":
    main()
