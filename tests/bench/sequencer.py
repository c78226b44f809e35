#!/usr/bin/env python3
"""One sequencer beside anvil, with the same client and the same signed transfers: `make bench` runs it.

    sequencer.py TANDEM TRANSFERS [--only PART,...] [--seconds N] [--prover HOW] [--beside OLD] [FOLDER]

    latency     eth_sendRawTransactionSync at 1,000 transfers a second, timed from when each call was due
    throughput  batches of transfers on 64 connections, until the receipt of the last one
    anvil       the same of anvil, which keeps nothing on disk; each in two ways to mine
    swaps       throughput of Uniswap V2 swaps; only if named, and after `make npm-dapps`

With --beside, the latency of that other release and of TANDEM is measured in turn, three times each.
TRANSFERS is bench_transfers. The sequencer is that of `tandem testnet up --profile single`, with its L1 and
`tandem settle`, and its files lie in FOLDER ("."). A figure that misses its target is marked and fails nothing."""
import argparse
import contextlib
import gc
import math
import os
import pathlib
import select
import socket
import subprocess
import sys
import time

from tests.bench.figures import NoFigure, percentile, row, started
from tests.lib.anvil import Anvil
from tests.lib.paths import ANVIL, WALLETS
from tools.lib.process import run
from tools.lib.wallet import CHAIN_ID

SENDERS = 256
RATE = 1000
CONNECTIONS = 900  # the most calls under way at that rate
BATCH, BATCH_CONNECTIONS, BATCH_ROUNDS = 100, 64, 500
GAS_LIMIT = 2_000_000_000  # of a block, and so of a second
EPOCH_BLOCKS = 1024  # so that a batch ends every five seconds, and not once a minute
TRADERS, SWAPS_EACH = 64, 300
ANVIL_S = 4
DRAIN_S = 3


class Connection:
    """One HTTP request at a time, without blocking for its answer."""

    def __init__(self, port):
        self.socket = socket.create_connection(("127.0.0.1", port))
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.received, self.note = b"", None

    def send(self, body, note):
        self.note = note
        self.socket.sendall(b"POST / HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Type: application/json\r\n"
                            b"Content-Length: %d\r\n\r\n%s" % (len(body), body))

    def is_answered(self):
        more = self.socket.recv(1 << 16)
        if not more:
            raise NoFigure("the server closed a connection")
        self.received += more
        head, parted, body = self.received.partition(b"\r\n\r\n")
        if not parted or len(body) < int(head.lower().partition(b"content-length:")[2].split()[0]):
            return False
        if b'"error"' in body or b'"status":"0x1"' not in body:
            raise NoFigure(f"no receipt: {body[max(0, body.find(b'error')):][:200].decode()}")
        self.received = b""
        return True


class Pool(contextlib.AbstractContextManager):
    """Connections to one server, opened as they are needed."""

    def __init__(self, port):
        self.port, self.poll, self.all, self.idle = port, select.epoll(), {}, []

    def __exit__(self, *_):
        for connection in self.all.values():
            connection.socket.close()
        self.poll.close()

    def busy(self):
        return len(self.all) - len(self.idle)

    def send(self, body, note):
        if not self.idle:
            new = Connection(self.port)
            self.all[new.socket.fileno()] = new
            self.poll.register(new.socket, select.EPOLLIN)
            self.idle.append(new)
        self.idle.pop().send(body, note)

    def answered(self, timeout):
        """The notes of the requests that end within `timeout` seconds."""
        select.select([self.poll], [], [], max(0, timeout))  # epoll's own timeout has only milliseconds
        done = [self.all[fd] for fd, _ in self.poll.poll(0) if self.all[fd].is_answered()]
        self.idle += done
        return [connection.note for connection in done]


def call(raw, wait, number=1):
    method = b"eth_sendRawTransaction" + b"Sync" * wait
    return b'{"jsonrpc":"2.0","id":%d,"method":"%s","params":["%s"]}' % (number, method, raw)


def batch(raws):
    """Transfers of one sender: the receipt of the last shows that all were executed."""
    return b"[%s]" % b",".join(call(raw, i == len(raws) - 1, i) for i, raw in enumerate(raws))


def fund(port, raws):
    with Pool(port) as client:
        client.send(batch(raws), None)
        until = time.monotonic() + 20
        while not client.answered(1):
            if time.monotonic() > until:
                raise NoFigure("the senders were not funded")


def latencies(port, raws):
    """Milliseconds from when each call was due; infinite for one without an answer."""
    bodies, taken, sent = [call(raw, True) for raw in raws], [], 0
    with Pool(port) as client:
        began = time.monotonic()
        while len(taken) < len(bodies) and time.monotonic() < began + len(bodies) / RATE + DRAIN_S:
            while sent < len(bodies) and client.busy() < CONNECTIONS and began + sent / RATE <= time.monotonic():
                client.send(bodies[sent], began + sent / RATE)
                sent += 1
            may_send = sent < len(bodies) and client.busy() < CONNECTIONS
            for due in client.answered(began + sent / RATE - time.monotonic() if may_send else 0.1):
                taken.append(1000 * (time.monotonic() - due))
    return taken + [math.inf] * (len(bodies) - len(taken))


def throughput(port, raws, seconds, connections=BATCH_CONNECTIONS, senders=SENDERS):
    """Transfers with a receipt for each second until the last receipt. `raws` has whole rounds of all senders."""
    step = BATCH * senders
    bodies = [batch(raws[first + sender:first + step:senders])
              for first in range(0, len(raws) - step + 1, step) for sender in range(senders)]
    sent = done = 0
    with Pool(port) as client:
        began = last = time.monotonic()
        while time.monotonic() < began + seconds + DRAIN_S:
            while sent < len(bodies) and client.busy() < connections and time.monotonic() < began + seconds:
                client.send(bodies[sent], None)
                sent += 1
            if done == sent:
                break
            if ended := client.answered(0.1):
                done, last = done + len(ended), time.monotonic()
    return done * BATCH / (last - began) if done else 0


def swap_rate(port: int, connections: int) -> float:
    script = WALLETS / "dapps/signed_swaps.mjs"
    rounds = run("node", script, f"http://127.0.0.1:{port}", TRADERS, SWAPS_EACH, timeout=300).json()
    return throughput(port, [raw.encode() for swaps in rounds for raw in swaps], ANVIL_S, connections, TRADERS)


def stolen_seconds():
    """Processor time that a virtual machine's host has given to others."""
    return int(pathlib.Path("/proc/stat").read_text().split()[8]) / os.sysconf("SC_CLK_TCK")


def batches_ended(net):
    return len(list((net.home() / "data/l1/batches").iterdir()))


def warm_up(net, funding):
    """Until the first batch is on L1, for which L1 and `tandem settle` load the KZG setup once."""
    for first in range(0, len(funding), 8):  # 32 blocks; the first batch has 30
        fund(net.base, funding[first:first + 8])
    until = time.monotonic() + 60
    while not (net.node_status()["l1"] or {}).get("committed"):
        if time.monotonic() > until:
            raise NoFigure("`tandem settle` commits no batch")
        time.sleep(0.2)
    # L1 stands for other machines, so it gets only the time that is left.
    l1 = net.pids("services")[0]
    for thread in os.listdir(f"/proc/{l1}/task"):
        with contextlib.suppress(ProcessLookupError):
            os.sched_setscheduler(int(thread), os.SCHED_IDLE, os.sched_param(0))


def show(name, taken, target="", good=True):
    row(f"{name}: receipt at {RATE} a second, p99 of {len(taken)}", f"{percentile(taken, 99):.1f} ms", target, good)
    row("... p50 / p90 / slowest", f"{percentile(taken, 50):.1f} / {percentile(taken, 90):.1f} / {max(taken):.0f}")


def measure_sequencer(args, funding, raws, figures):
    options = ("--profile", "single", "--gas-limit", GAS_LIMIT, "--epoch-length", EPOCH_BLOCKS, "--prover", args.prover)
    with started(args, *options, nodes=1, l1="anvil") as net:
        warm_up(net, funding)
        used = 0
        if "latency" in args.only:
            used, before, ends = args.rounds * SENDERS, net.node_status(), batches_ended(net)
            stolen = stolen_seconds()
            taken = latencies(net.base, raws[:used])
            stolen = (stolen_seconds() - stolen) / (used / RATE * os.cpu_count())
            after, ends = net.node_status(), batches_ended(net) - ends
            figures["p99"] = percentile(taken, 99)
            show("Tandem", taken, "<= 20 ms", figures["p99"] <= 20)
            row("... processor time stolen by the host meanwhile", f"{100 * stolen:.1f} %")
            row("... blocks meanwhile", after["latest"] - before["latest"])
            row("... batch ends meanwhile", ends, ">= 1", ends >= 1)
            committed = after["l1"]["committed"] - before["l1"]["committed"]
            row("... blocks committed to L1 meanwhile", committed, ">= 1", committed >= 1)
        if "throughput" in args.only:
            figures["rate"] = throughput(net.base, raws[used:], args.seconds / 2)
            row("Tandem: sustained transfers a second", f"{figures['rate']:.0f}")
        if "swaps" in args.only:
            figures["swaps"] = swap_rate(net.base, TRADERS // 4)
            row("Tandem: swaps a second", f"{figures['swaps']:.0f}")


def measure_anvil(args, funding, raws, figures):
    def start(*options):
        return Anvil("--chain-id", CHAIN_ID, "--gas-limit", GAS_LIMIT, *options)

    def port_of(anvil):
        port = int(anvil.url.rsplit(":", 1)[1])
        fund(port, funding)
        return port

    if "latency" in args.only:
        # Mining at once, it falls behind within the first seconds.
        for name, calls, options in (("mining at once", ANVIL_S * RATE, ()),
                                     ("5 ms blocks", args.rounds * SENDERS, ("--block-time", "0.005"))):
            with start(*options) as anvil:
                taken = latencies(port_of(anvil), raws[:calls])
            show(f"anvil, {name}", taken, "> Tandem's", percentile(taken, 99) > figures["p99"])
        row(f"... p99 of its first {ANVIL_S} s", f"{percentile(taken[:ANVIL_S * RATE], 99):.1f} ms")
    if "throughput" in args.only:
        rates = []
        # Mining at once, it would finish none of 64 concurrent batches in time.
        for name, connections, options in (("mining at once", 1, ()),
                                           ("250 ms blocks", BATCH_CONNECTIONS, ("--block-time", "0.25"))):
            with start(*options) as anvil:
                rates.append(throughput(port_of(anvil), raws, ANVIL_S, connections))
            row(f"anvil, {name}: sustained transfers a second", f"{rates[-1]:.0f}")
        if max(rates) == 0:
            raise NoFigure("anvil finished no batch")
        times = figures["rate"] / max(rates)
        row("Tandem's, in times anvil's better figure", f"{times:.1f}", ">= 3", times >= 3)
    if "swaps" in args.only:
        for name, connections, options in (("mining at once", 1, ()),
                                           ("250 ms blocks", TRADERS // 4, ("--block-time", "0.25"))):
            with start(*options) as anvil:
                rate = swap_rate(port_of(anvil), connections)
            figures["anvil swaps"] = max(rate, figures.get("anvil swaps", 0))
            row(f"anvil, {name}: swaps a second", f"{rate:.0f}", "<= Tandem's/4", 0 < 4 * rate <= figures["swaps"])


def measure(args: argparse.Namespace) -> dict[str, float]:
    args.rounds = -(-args.seconds * RATE // SENDERS)
    rounds = max(args.rounds, -(-ANVIL_S * RATE // SENDERS)) + BATCH_ROUNDS * ("throughput" in args.only)
    lines = subprocess.check_output([args.transfers, str(CHAIN_ID), str(SENDERS), str(rounds)]).split()
    gc.disable()
    figures: dict[str, float] = {}
    measure_sequencer(args, lines[:SENDERS], lines[SENDERS:], figures)
    if "anvil" in args.only:
        measure_anvil(args, lines[:SENDERS], lines[SENDERS:], figures)
    return figures


def swaps_beside_anvil(build: pathlib.Path) -> tuple[float, float]:
    """Swaps a second of Tandem, and of anvil in its better way to mine."""
    figures = measure(argparse.Namespace(tandem=build / "tandem", transfers=build / "tests/bench/bench_transfers",
                                         folder=build, only=["swaps", "anvil"], seconds=0, prover="off"))
    if figures["anvil swaps"] == 0:
        raise NoFigure("anvil finished no batch")
    return figures["swaps"], figures["anvil swaps"]


def compare(args: argparse.Namespace) -> None:
    runs = [[measure(argparse.Namespace(**vars(args) | {"tandem": tandem, "only": ["latency"]}))["p99"]
             for tandem in (args.beside, args.tandem)] for _ in range(3)]
    old, new = (percentile(list(side), 50) for side in zip(*runs))
    row(f"p99 over the other release's, {new:.1f} / {old:.1f} ms", f"{new / old:.2f}", "<= 0.6", new <= 0.6 * old)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    for name in ("tandem", "transfers"):
        parser.add_argument(name)
    parser.add_argument("folder", nargs="?", default=".")
    parser.add_argument("--only", type=lambda text: text.split(","), default=["latency", "throughput", "anvil"])
    parser.add_argument("--seconds", type=int, default=20, help="of latency; half as many of throughput")
    parser.add_argument("--prover", default="off", help="as in `tandem testnet up`")
    parser.add_argument("--beside", help="the program of another release")
    args = parser.parse_intermixed_args()
    if ANVIL is None:
        print("skipped: anvil is missing; run `make npm`")
        return 77
    try:
        (compare if args.beside else measure)(args)
    except NoFigure as why:
        print(f"no figure: {why}")
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
