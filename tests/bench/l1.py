#!/usr/bin/env python3
"""What a validator costs its L1 endpoint, and how soon it reads L1's head after a year's outage.

    l1.py TANDEM [--seconds N] [FOLDER]

Requests are counted by the gateway of `tandem testnet up --l1-profile mainnet`, over one epoch of
12 s blocks unless --seconds says otherwise. The year passes on a made-up full node that allows
10,000 blocks of logs a request; a deposit lies in the middle of it. A figure that misses its target
is marked and fails nothing."""
import argparse
import json
import os
import threading
import time

from tests.bench.figures import row
from tests.lib.endpoint import Endpoint
from tests.lib.network import Network
from tests.lib.paths import scratch
from tools.lib.rpc import fetch
from tools.lib.server import error
from tools.lib.waiting import until

YEAR_BLOCKS = 365 * 7200
ORIGIN = "0x938b5f32"  # origin()
REQUESTED = "0xbe8edbbc5fffe1ae39a1ab9dae3e8f01f09335487843963a4be9818b992e28cc"


def reader(net):
    return net.node_status().get("l1_reader", {"block": 0})


class FullNode:
    """Keeps 128 states. Its head is always now."""
    head, deposit, found = 30_000_000, None, threading.Event()

    def answer(self, method, params):
        try:
            return {"result": getattr(self, method)(*params)}
        except LookupError as refusal:
            return error(str(refusal))

    def eth_getBlockByNumber(self, tag, _):  # noqa: N802
        number = {"latest": self.head, "finalized": self.head - 64}.get(tag) or int(tag, 16)
        return {"number": hex(number), "hash": f"0x{number:064x}", "parentHash": f"0x{number - 1:064x}",
                "timestamp": hex(int(time.time()) - 12 * (self.head - number))}

    def eth_call(self, call, at):
        if int(at["blockHash"], 16) <= self.head - 128:
            raise LookupError("historical state is not available")
        return f"0x{int(call['data'] != ORIGIN or self.deposit is not None):064x}{0:0128x}"

    def eth_getLogs(self, query):  # noqa: N802
        first, last = int(query["fromBlock"], 16), int(query["toBlock"], 16)
        if last - first >= 10_000:
            raise LookupError("exceed maximum block range: 10000")
        if self.deposit is None or not first <= self.deposit <= last:
            return []
        self.found.set()
        return [{"address": query["address"], "blockNumber": hex(self.deposit), "logIndex": "0x0",
                 "transactionHash": f"0x{0:064x}", "topics": [REQUESTED, f"0x{0:064x}", f"0x{1:064x}"],
                 "data": "0x" + "".join(f"{word:064x}" for word in (0, 1, 1, 21000, self.deposit, 192, 0))}]


def idle(net, seconds):
    def requests():
        return json.loads(fetch(f"http://127.0.0.1:{net.base + 8}"))["requests"]
    until("the contracts are deployed", lambda: "waiting for L1" in (net.dir / "l1/deploy.log").read_text(), 1200,
          ignore=(OSError,))
    net.testnet("fault", "l1", "mine", "96")
    until("the node reads L1", lambda: reader(net)["block"])
    time.sleep(120)  # for the batches that ended during the deployment
    before = requests()
    time.sleep(seconds)
    a_day = (requests() - before) * 86400 // seconds
    row("idle validator, start and settle: requests a day", f"{a_day:,}", "<= 50,000", a_day <= 50_000)


def restart(net):
    endpoint = net.enter_context(Endpoint(None, FullNode().answer, keep_alive=True))
    for later in (False, True):
        if later:
            FullNode.deposit = FullNode.head + YEAR_BLOCKS // 2
            FullNode.head += YEAR_BLOCKS
        began = time.monotonic()
        with net.start_node(0, "--l1.endpoints", endpoint.url, "--l1.confirmations", "finalized") as node:
            until("the node reads the head", lambda: reader(net)["block"] == FullNode.head - 64)
            took = time.monotonic() - began
            if later:
                row("restart after a year of L1 blocks: head read", f"{took:.1f} s", "<= 10 s", took <= 10)
                until("the deposit is found",
                      lambda: FullNode.found.is_set() and reader(net)["missing_requests"] == 0)
                took = time.monotonic() - began
                row("... and a deposit of half a year ago found", f"{took:.1f} s", "<= 10 s", took <= 10)
            else:
                until("the position is stored", lambda: json.loads(
                    (net.home() / "data/l1/position.json").read_text())["block"] == FullNode.head - 63)
            node.stop()


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("binary", type=os.path.abspath)
    parser.add_argument("folder", nargs="?", default=".", type=os.path.abspath)
    parser.add_argument("--seconds", type=int, default=384)
    options = parser.parse_intermixed_args()
    with scratch(dir=options.folder) as folder, Network(options.binary, folder) as net:
        net.up("-n", 4, "--prover", "off", "--l1-profile", "mainnet", "--epoch-length", 3600)
        idle(net, options.seconds)
        net.testnet("down")
        restart(net)


main()
