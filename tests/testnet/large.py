#!/usr/bin/env python3
"""`make large`: a transaction that uses 2^24 gas and a block of 30 M gas, proven and finalized on the local
network's L1.  Run again with the same folder, it goes on where it was.  --no-proof: until both are committed."""
import sys

from tests.lib.journal import Journal
from tests.lib.network import Network
from tests.lib.paths import WALLETS
from tests.lib.walk import SWITCH, arguments
from tools.lib.process import run
from tools.lib.waiting import wait_for


def main() -> None:
    options = arguments(__doc__, "tandem", "folder", light=SWITCH | {
        "help": "the transaction spends most of its gas on memory, not in a loop: far less to prove"})
    network = Network(options.tandem, options.folder, l1=options.l1)
    journal, light = Journal(network), ["--light"] if options.light else []
    with network:
        network.supervise(*(["--prover", "off"] if options.no_proof else []))
        if "block" not in journal.facts:
            journal.note(**run("node", WALLETS / "large.mjs", network.l2, *light, timeout=None).json())
        receipt = network.l2("eth_getTransactionReceipt", journal.facts["transaction"])
        block = network.l2.block(journal.facts["block"])
        gas = int(receipt["gasUsed"], 16), int(block["gasUsed"], 16)
        if receipt["status"] != "0x1" or gas != (1 << 24, 30_000_000):
            sys.exit(f"not what this campaign is about: status {receipt['status']}, gas {gas}")
        last = int(receipt["blockNumber"], 16)
        what = f"a transaction of {gas[0]:,} gas and a block of {gas[1]:,} gas"
        if options.no_proof:
            wait_for("their batch on L1", lambda: network.reached("committed") >= last)
            print(f"{what} committed on L1")
        else:
            print(f"{what} finalized on L1: {journal.finish(last)}")


if __name__ == "__main__":
    main()
