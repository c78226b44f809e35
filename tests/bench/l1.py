#!/usr/bin/env python3
"""What a validator costs its L1 endpoint, and how soon it reads L1's head after a year's outage.

    l1.py TANDEM [--seconds N] [--base-port PORT] [FOLDER]

Requests are counted by the gateway of `tandem testnet up --l1-profile mainnet`, over one epoch of
12 s blocks unless --seconds says otherwise. The year passes on a made-up full node that allows
10,000 blocks of logs a request; a deposit lies in the middle of it. A figure that misses its target
is marked and fails nothing."""
import argparse
import http.server
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import threading
import time
import urllib.request

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "testnet"))

from waiting import free_base, until  # noqa: E402

YEAR_BLOCKS = 365 * 7200
ORIGIN = "0x938b5f32"  # origin()
REQUESTED = "0xbe8edbbc5fffe1ae39a1ab9dae3e8f01f09335487843963a4be9818b992e28cc"


def row(what, figure, target, met):
    print(f"{what:<62} {figure:>10}   target {target}{'' if met else '   MISSED'}", flush=True)


def get(port, path):
    with urllib.request.urlopen(f"http://127.0.0.1:{port}{path}", timeout=10) as answer:
        return json.load(answer)


def reader(base_port):
    try:
        return get(base_port + 1000, "/status")["l1_reader"]
    except OSError:
        return {"block": 0}


class FullNode(http.server.BaseHTTPRequestHandler):
    """Keeps 128 states. Its head is always now."""
    protocol_version = "HTTP/1.1"
    wbufsize = -1
    head, deposit, found = 30_000_000, None, threading.Event()

    def log_message(self, *_):
        pass

    def do_POST(self):  # noqa: N802
        call = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        try:
            members = {"result": getattr(self, call["method"])(*call["params"])}
        except LookupError as refusal:
            members = {"error": {"code": -32000, "message": str(refusal)}}
        body = json.dumps({"jsonrpc": "2.0", "id": call["id"], **members}).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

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


def idle(tandem, base_port, seconds):
    until("the contracts are deployed",
          lambda: (get(base_port + 1000, "/status")["l1"] or {}).get("balance_gwei"), 1200)
    tandem("testnet", "fault", "l1", "mine", "96")
    until("the node reads L1", lambda: reader(base_port)["block"])
    time.sleep(30)
    before = get(base_port + 8, "/")["requests"]
    time.sleep(seconds)
    a_day = (get(base_port + 8, "/")["requests"] - before) * 86400 // seconds
    row("idle validator, start and settle: requests a day", f"{a_day:,}", "<= 50,000", a_day <= 50_000)


def restart(binary, home, base_port):
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), FullNode)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    command = [binary, "start", "--home", home, "--l1.endpoints", f"http://127.0.0.1:{server.server_port}",
               "--l1.confirmations", "finalized"]
    for later in (False, True):
        if later:
            FullNode.deposit = FullNode.head + YEAR_BLOCKS // 2
            FullNode.head += YEAR_BLOCKS
        began = time.monotonic()
        with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as node:
            try:
                until("the node reads the head", lambda: reader(base_port)["block"] == FullNode.head - 64)
                took = time.monotonic() - began
                if later:
                    row("restart after a year of L1 blocks: head read", f"{took:.1f} s", "<= 10 s", took <= 10)
                    until("the deposit is found",
                          lambda: FullNode.found.is_set() and reader(base_port)["missing_requests"] == 0)
                    took = time.monotonic() - began
                    row("... and a deposit of half a year ago found", f"{took:.1f} s", "<= 10 s", took <= 10)
                else:
                    until("the position is stored", lambda: json.loads(
                        pathlib.Path(home, "data/l1/position.json").read_text())["block"] == FullNode.head - 63)
            finally:
                node.terminate()


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("binary", type=os.path.abspath)
    parser.add_argument("folder", nargs="?", default=".", type=os.path.abspath)
    parser.add_argument("--seconds", type=int, default=384)
    parser.add_argument("--base-port", type=int, default=free_base())
    options = parser.parse_intermixed_args()
    with tempfile.TemporaryDirectory(dir=options.folder) as folder:
        net = os.path.join(folder, "net")

        def tandem(*words):
            subprocess.run([options.binary, *words[:2], "--dir", net, *words[2:]], stdin=subprocess.DEVNULL,
                           stdout=subprocess.DEVNULL, check=True)

        try:
            tandem("testnet", "up", "-n", "4", "--prover", "off", "--l1-profile", "mainnet", "--detach",
                   "--base-port", str(options.base_port))
            idle(tandem, options.base_port, options.seconds)
        finally:
            tandem("testnet", "down")
        restart(options.binary, os.path.join(net, "n0"), options.base_port)


main()
