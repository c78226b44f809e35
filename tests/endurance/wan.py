#!/usr/bin/env python3
"""Ten validators, each in a network namespace, with the delays of a table of regions, under load, partitions and kills.

They must make one chain, lose no block that any of them has reported, and include every transaction. For the calm
between faults it prints how long a user waits for a receipt, and finality beside the simulator's. Needs
ip, /dev/net/tun, and root or user namespaces."""
import argparse
import contextlib
import json
import pathlib
import random
import subprocess
import sys
import tempfile
import threading
import time

from tests.endurance import router
from tests.lib.counted import check, say, skip_unless
from tests.lib.founded import Chain, percentile
from tools.lib import wallet
from tools.lib.process import enter_namespaces
from tools.lib.rpc import Client, request, websocket
from tools.lib.waiting import wait_for

VALIDATORS, TOLERATED = 10, 3
CONTROL = "10.79.0."  # RPC and metrics, without delay or faults
RECOVERY_S = 300
CALM_S, SETTLE_S, LAST_PAYMENT_S = 30, 10, 4
SINK = "0x" + "c0ffee".ljust(40, "0")


class Observer:
    """What each node announces as its new head, and when."""

    def __init__(self, nodes):
        self.told, self.conflicts, self.finality_ms = {}, [], []
        self.heads, self.calm_since = [0] * len(nodes), None
        for index, node in enumerate(nodes):
            threading.Thread(target=self.follow, args=(index, node), daemon=True).start()

    def follow(self, index, node):
        while True:
            with contextlib.suppress(OSError, json.JSONDecodeError):  # killed, perhaps in mid-frame
                with websocket(node.ws, request("eth_subscribe", "newHeads")) as (_, messages):
                    for message in messages:
                        if "params" in message:
                            self.note(index, message["params"]["result"])
            time.sleep(0.2)

    def note(self, index, block):
        height, stamp = int(block["number"], 16), int(block["tandem"]["timestampMs"], 16) / 1000
        if self.told.setdefault(height, block["hash"]) != block["hash"]:
            self.conflicts.append(height)
        self.heads[index] = max(self.heads[index], height)
        if (since := self.calm_since) and stamp >= since:
            self.finality_ms.append((time.time() - stamp) * 1000)


class Load(threading.Thread):
    """Each account pays 1 wei at a time through a node of its own, and repeats what a killed node has forgotten."""
    TURN_S, STALLED_S = 0.5, 20

    def __init__(self, nodes, senders, tps):
        super().__init__(daemon=True)
        self.nodes, self.senders, self.each = nodes, senders, max(1, round(tps * self.TURN_S / len(nodes)))
        self.raw, self.adding, self.running = [[] for _ in nodes], True, True
        self.progress = [(0, time.monotonic())] * len(nodes)

    def turn(self, index):
        rpc, sender, raw = self.nodes[index].rpc, self.senders[index], self.raw[index]
        first, included = len(raw), rpc.nonce(sender.address)
        if included != self.progress[index][0]:
            self.progress[index] = (included, time.monotonic())
        elif time.monotonic() > self.progress[index][1] + self.STALLED_S:
            first, self.progress[index] = included, (included, time.monotonic())
        sender.nonce = len(raw)
        raw += wallet.sign_many(rpc, [(sender, SINK, 1, 21000, b"")] * self.each * self.adding)
        rpc.replies("eth_sendRawTransaction", [[tx] for tx in raw[first:]])

    def run(self):
        while self.running:
            for index in range(len(self.nodes)):
                time.sleep(self.TURN_S / len(self.nodes))
                try:
                    self.turn(index)
                except OSError:
                    pass


class Payer(threading.Thread):
    """Pays through one node at random moments of the calm, and notes the time from sending to the receipt."""

    def __init__(self, node, key, observer):
        super().__init__(daemon=True)
        self.rpc, self.key, self.observer, self.waits_ms = Client(str(node.rpc)), key, observer, []

    def pay(self):
        self.key.nonce = self.rpc.nonce(self.key.address)
        raw, = wallet.sign_many(self.rpc, [(self.key, self.key.address, 1, 21000, b"")])
        began = time.monotonic()
        assert self.rpc("eth_sendRawTransactionSync", raw)["status"] == "0x1"
        if self.observer.calm_since:
            self.waits_ms.append((time.monotonic() - began) * 1000)

    def run(self):
        while True:
            time.sleep(random.random())
            if (since := self.observer.calm_since) and time.time() < since + CALM_S - LAST_PAYMENT_S:
                self.pay()


class Campaign:
    def __init__(self, nodes, network, rng):
        self.nodes, self.network, self.rng = nodes, network, rng
        self.observer, self.recoveries = Observer(nodes), []

    def chosen(self, count):
        return sorted(self.rng.sample(range(VALIDATORS), count))

    def hold(self, quorum):
        """Lets a fault last. With a quorum blocks must go on; without one they must stop."""
        time.sleep(3)
        height = max(self.observer.heads)
        time.sleep(self.rng.uniform(15, 35))
        if quorum:
            wait_for("blocks despite the fault", lambda: max(self.observer.heads) > height, RECOVERY_S)
        elif max(self.observer.heads) != height:
            sys.exit("FAILED: a block became final without a quorum")

    def partition(self, count):
        self.network.partition(group := self.chosen(count))
        say(f"partition: {group} and the rest")
        self.hold(quorum=count <= TOLERATED)
        self.network.partition([])

    def kill(self, count):
        say(f"kill {(victims := self.chosen(count))}")
        for index in victims:
            self.nodes[index].kill()
        reported = list(self.observer.heads)
        self.hold(quorum=count <= TOLERATED)
        self.network.partition(victims)  # what they have at first must come from their own disks
        for index in victims:
            self.nodes[index].start()
        for index in victims:
            wait_for(f"n{index} has block {reported[index]}, which it reported",
                     lambda: self.nodes[index].rpc.height() >= reported[index], 60)
        self.network.partition([])

    def recover(self):
        began, height = time.monotonic(), max(self.observer.heads)
        wait_for("all nodes go on", lambda: min(self.observer.heads) > height, RECOVERY_S)
        self.recoveries.append(time.monotonic() - began)
        say(f"all are past block {height} after {self.recoveries[-1]:.1f} s")

    def calm(self):
        wait_for("a full mesh",
                 lambda: all(len(node.status()["peers"]) >= VALIDATORS - 1 for node in self.nodes), every=1)
        time.sleep(SETTLE_S)
        self.observer.calm_since = time.time()
        time.sleep(CALM_S)
        self.observer.calm_since = None

    def run(self, seconds):
        faults = [(self.partition, TOLERATED), (self.kill, 1), (self.partition, VALIDATORS // 2),
                  (self.kill, TOLERATED),
                  (self.kill, VALIDATORS), (self.partition, 1), (self.kill, TOLERATED + 1)]
        end = time.monotonic() + seconds
        wait_for("the first blocks", lambda: min(self.observer.heads) > 0)
        while time.monotonic() < end:
            self.calm()
            fault, count = faults[len(self.recoveries) % len(faults)]
            fault(count)
            self.recover()


def make_hosts():
    subprocess.run(f"mount -t tmpfs none /run && ip link set lo up && ip link add name control type bridge &&"
                   f"ip addr add {CONTROL}254/24 dev control && ip link set control up", shell=True, check=True)
    names = [f"n{index}" for index in range(VALIDATORS)]
    for index, name in enumerate(names):
        subprocess.run(f"ip netns add {name} && ip link add name to-{name} type veth peer name eth0 netns {name} &&"
                       f"ip link set dev to-{name} master control up && ip -n {name} link set lo up &&"
                       f"ip -n {name} addr add {CONTROL}{index + 1}/24 dev eth0 && ip -n {name} link set eth0 up",
                       shell=True, check=True)
    return names


def check_chain(nodes, observer, sent):
    top = max(observer.heads)
    wait_for("all have the last block", lambda: min(node.rpc.height() for node in nodes) >= top)
    chains = [[block["hash"]
               for block in node.rpc.many("eth_getBlockByNumber", [[hex(n), False] for n in range(top + 1)])]
              for node in nodes]
    check(all(chain == chains[0] for chain in chains) and not observer.conflicts, f"one chain of {top} blocks")
    kept = [height for height, told in list(observer.told.items()) if height <= top and chains[0][height] == told]
    check(len(kept) == sum(height <= top for height in list(observer.told)),
          f"all {len(kept)} reported blocks are in it")
    check(all(node.rpc.balance(SINK) == sent for node in nodes),
          f"each of {sent} transfers was executed once")
    check(not any("evidence of misbehaviour" in node.log() for node in nodes), "nobody signed twice")
    return top


def campaign(args, chain):
    names = make_hosts()
    network = router.Router(names, router.read_links(args.table, VALIDATORS))
    nodes = [chain.add(8645, f"{CONTROL}{index + 1}", router.address(index), ("nsenter", f"--net=/run/netns/{name}"))
             for index, name in enumerate(names)]
    senders = [wallet.Key(0x10ad + index) for index in range(VALIDATORS)]
    paying = [wallet.Key(0xbee + index) for index in range(VALIDATORS)]
    chain.found(dict.fromkeys(nodes, 1), [key.address for key in senders + paying],
                {"epochLength": 600} | ({"profile": args.profile} if args.profile else {}))
    for node in nodes:
        node.start()
    faults, load = Campaign(nodes, network, random.Random(args.seed)), Load(nodes, senders, args.tps)
    payers = [Payer(node, key, faults.observer) for node, key in zip(nodes, paying)]
    for thread in load, *payers:
        thread.start()
    faults.run(args.minutes * 60)
    load.adding = False
    time.sleep(2 * load.TURN_S)
    wait_for("the last transfers",
             lambda: [count for count, _ in load.progress] == [len(raw) for raw in load.raw], every=1)
    load.running = False
    blocks = check_chain(nodes, faults.observer, sum(map(len, load.raw)))
    simulated = json.loads(chain.command("sim", "--nodes", VALIDATORS, "--wan", args.table, "--json"))["finality_ms"]
    measured = faults.observer.finality_ms
    print(f"{blocks} blocks, {len(faults.recoveries)} faults, recovery at most {max(faults.recoveries):.1f} s;",
          "finality",
          ", ".join(f"p{p} {percentile(measured, p / 100):.0f} ms (simulator {simulated[f'p{p}']:.0f})"
                    for p in (50, 90, 99)), f"in {len(measured)} samples")
    check(all(payer.is_alive() for payer in payers), "each payment in the calm got its receipt")
    waits = [wait for payer in payers for wait in payer.waits_ms]
    print("from sending to the receipt", ", ".join(f"p{p} {percentile(waits, p / 100):.0f} ms" for p in (50, 90, 99)),
          f"in {len(waits)} samples")


def main():
    parser = argparse.ArgumentParser(description=__doc__.split("\n\n")[0])
    parser.add_argument("tandem", type=lambda path: pathlib.Path(path).resolve())
    parser.add_argument("table", type=lambda path: pathlib.Path(path).resolve(), help="as for `tandem sim --wan`")
    parser.add_argument("--minutes", type=float, default=30)
    parser.add_argument("--tps", type=int, default=100)
    parser.add_argument("--profile", choices=["fast"], help="of the genesis; else a block a second")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--keep", type=pathlib.Path, help="a new folder for the homes and logs")
    parser.add_argument("--inside", action="store_true", help=argparse.SUPPRESS)
    args = parser.parse_args()
    skip_unless(args.table.exists(), f"wan: no table of round-trip times at {args.table}")
    enter_namespaces(args.inside)
    with tempfile.TemporaryDirectory() as scratch:
        with Chain(args.tandem, (args.keep or pathlib.Path(scratch) / "chain").resolve()) as chain:
            campaign(args, chain)


if __name__ == "__main__":
    main()
