#!/usr/bin/env python3
"""What storage.address_index costs a sequencer under full load: address_index.py TANDEM TRANSFERS

TRANSFERS is bench_transfers. The figure is the node's processor time for a transfer, up to its exit, so that it
includes sorting and writing the index."""
import os
import sys

from tests.bench.figures import row
from tests.bench.sequencer import GAS_LIMIT, SENDERS, fund, throughput
from tests.lib.network import Network
from tools.lib.process import run, stat, thread_seconds
from tools.lib.waiting import until
from tools.lib.wallet import CHAIN_ID

ROUNDS = 300


def thread_microseconds(pid: int, name: str) -> float:
    return 1e6 * sum(seconds for (_, its_name), seconds in thread_seconds(pid).items() if its_name == name)


def microseconds_each(tandem: str, raws: list[bytes], indexed: bool) -> float:
    with Network(tandem) as net:
        net.make_homes("-n", 1, "--profile", "single", "--gas-limit", GAS_LIMIT)
        node = net.start_node(0, f"--storage.address_index={str(indexed).lower()}")
        node.until("the node", net.node_status)
        fund(net.base, raws[:SENDERS])
        before = sum(os.times()[2:4]) + sum(map(int, stat(node.pid)[11:13])) / os.sysconf("SC_CLK_TCK")
        throughput(net.base, raws[SENDERS:], 600)
        height = net.height()
        until("the index", lambda: not indexed or net.node_status()["address_index"]["last"] >= height)
        own = thread_microseconds(node.pid, "index") / (ROUNDS * SENDERS)
        node.stop()
        taken = 1e6 * (sum(os.times()[2:4]) - before) / (ROUNDS * SENDERS)
        row(f"a transfer {'with' if indexed else 'without'} the index; its thread, before sorting",
            f"{taken:.1f}; {own:.1f} µs")
        return taken


def main(tandem: str, transfers: str) -> None:
    raws = run(transfers, CHAIN_ID, SENDERS, ROUNDS).stdout.encode().split()
    total = {False: 0.0, True: 0.0}
    for indexed in (False, True, True, False):
        total[indexed] += microseconds_each(tandem, raws, indexed)
    cost = 100 * (1 - total[False] / total[True])
    row("fewer transfers in a second of processor time", f"{cost:.1f} %", "<= 15 %", cost <= 15)


if __name__ == "__main__":
    main(*sys.argv[1:])
