#!/usr/bin/env python3
"""`make many-validators`: a real process for each validator, with unequal stakes and under load. They cross an epoch
with joins, lose a third of the stake and get it back, and commit a batch, which one node proves after the others have
stopped. No block that a node has reported may be lost or contradicted."""
import concurrent.futures
import itertools
import os
import signal
import threading
import time

from tests.endurance import costs
from tests.lib.counted import check, expect, passed, say
from tests.lib.network import EPOCH, NODES, PROVER, Network, settle_service
from tests.lib.proofs import NO_PROVER, prove
from tests.lib.validators import mode
from tests.lib.walk import arguments, network, play
from tools.lib import ports, wallet
from tools.lib.abi import BATCH, ETHER
from tools.lib.process import is_alive
from tools.lib.rpc import Refused
from tools.lib.waiting import PATIENCE_S, wait_for

STAKES = 1, 2, 3, 1, 5, 1, 2, 9  # in ether, for the founders in turn
JOINS = 2
SETTLE = NO_PROVER, "--l1.resubmit_after=1s"  # the only daemon waits that long for each validator before it
ASKERS = 16
BATCH_CALLS = 100


class Load(threading.Thread):
    """Transfers of one account, through n0."""

    def __init__(self, net, rate):
        super().__init__(daemon=True)
        self.net, self.rate, self.ended = net, rate, threading.Event()
        self.key, self.failure = wallet.Key(net.keys[0]), None

    def run(self):
        try:
            while not self.ended.wait(1):
                calls = [(self.key, wallet.FRIEND, 1, 21000, b"")] * self.rate
                signed = wallet.sign_many(self.net.l2, calls)
                self.net.l2.many("eth_sendRawTransaction", [[raw] for raw in signed])
        except (OSError, Refused) as failure:
            self.failure = failure

    def finish(self):
        self.ended.set()
        self.join()
        assert not self.failure, self.failure
        wait_for("all transfers are in blocks", lambda: self.net.l2.nonce(self.key.address) == self.key.nonce)


class Campaign:
    def __init__(self, net, options):
        self.net, self.options = net, options
        self.nodes = range(options.validators)
        self.founders = len(self.nodes) if options.costs else max(len(self.nodes) - JOINS, NODES)
        self.stakes = [*itertools.islice(itertools.cycle(STAKES), self.founders), *[1] * JOINS][:len(self.nodes)]
        self.reported: dict[int, str] = {}  # hashes by height
        self.heights = dict.fromkeys(self.nodes, 0)

    def each(self, ask, nodes):
        with concurrent.futures.ThreadPoolExecutor(ASKERS) as askers:
            return list(askers.map(ask, nodes))

    def pids(self):
        replaced = self.net.replaced
        return [replaced["processes", node].pid if ("processes", node) in replaced else pid
                for node, pid in enumerate(self.net.pids())]

    def end(self, kind, places, how):
        """All at once, since each would wait for its turn on the processors."""
        pids = self.pids() if kind == "processes" else self.net.pids(kind)
        ending = [pids[place] for place in places if is_alive(pids[place])]
        for pid in ending:
            os.kill(pid, how)
        wait_for("they have ended", lambda: not any(map(is_alive, ending)))

    def await_all(self, what, holds, nodes):
        for node in nodes:
            wait_for(f"n{node} {what}", lambda node=node: holds(node), 3 * PATIENCE_S)

    def note(self, blocks):
        for block in blocks:
            height = int(block["number"], 16)
            expect(block["hash"], self.reported.setdefault(height, block["hash"]), f"the hash of block {height}")

    def audit(self, nodes):
        """Each has at least the blocks that it had, and the same newest one as anybody who has reported it."""
        for node, block in zip(nodes, self.each(lambda node: self.net.rpc(node).block(), nodes)):
            assert int(block["number"], 16) >= self.heights[node], f"n{node} has lost block {self.heights[node]}"
            self.heights[node] = int(block["number"], 16)
            self.note([block])

    def run_until(self, share, nodes):
        """For two blocks at least, and to that share of the campaign's time."""
        costs.await_blocks(self.net, 2)
        self.audit(nodes)
        while time.monotonic() < self.began + 60 * self.options.minutes * share:
            costs.await_blocks(self.net, 2)
            self.audit(nodes)

    # ---- stages

    def start(self):
        net, options = self.net, self.options
        net.up("-n", self.founders, "--spare", len(self.nodes) - self.founders, "--epoch-length", EPOCH,
               "--stake", ",".join(map(str, STAKES[:self.founders])), "--protocol", options.protocol,
               "--prover", "cpu" if net.proves else "off",  # n0 must write witnesses for its proof
               *["--block-interval", options.interval] * (options.interval is not None),
               *["--l1", "off"] * options.costs)
        if not options.costs:
            self.end("services", [*[PROVER] * net.proves, *map(settle_service, self.nodes)], signal.SIGKILL)
        self.await_all("has all its peers", lambda node: net.rpc(node)("net_peerCount") == hex(len(self.nodes) - 1),
                       self.nodes)
        passed(f"{self.founders} validators with {sum(self.stakes[:self.founders])} units of stake make blocks")

    def measure(self):
        time.sleep(len(self.nodes) / 16)  # nodes make 40 tables of keys a second at best
        idle = costs.empty_blocks(self.net, self.pids(), self.options.blocks)
        if self.options.costs and self.options.tps:
            costs.transfers(self.net, self.pids(), idle, self.options.tps, round(idle.seconds))
        costs.memory(self.pids())

    def join(self):
        net = self.net
        self.load, self.began = Load(net, self.options.tps), time.monotonic()
        self.load.start()
        net.await_contracts()
        with net.l1.paused():  # so that one set has them all
            joins = [net.start("validator", "join", "--stake", ETHER, "--at-once", "--home", net.home(node))
                     for node in self.nodes[self.founders:]]
            wait_for("their stakes are sent", lambda: len(net.l1.pool()) >= len(joins))
        for join in joins:
            join.finish(0)
        net.l1.hurry()
        net.restart_settle(0, *SETTLE)
        epoch = net.height() // EPOCH
        while net.height() // EPOCH == epoch or any(mode(net, node) != "active" for node in self.nodes[self.founders:]):
            assert net.height() // EPOCH <= epoch + 3, "the newcomers are no validators after three epochs"
            self.run_until(0, self.nodes)
        expect(len(net.node_status()["validators"]), len(self.nodes), "the validators")
        self.joined = net.height()
        passed(f"epoch {net.height() // EPOCH} has {len(joins)} more validators")

    def lose_a_third(self):
        net, lost = self.net, []
        self.run_until(0.6, self.nodes)
        for node in reversed(self.nodes[1:]):
            if 3 * sum(self.stakes[one] for one in (*lost, node)) < sum(self.stakes):
                lost.append(node)
        *rest, last = (node for node in self.nodes if node not in lost)
        self.end("processes", lost, signal.SIGKILL)
        self.run_until(0.75, [*rest, last])
        passed(f"blocks go on without {len(lost)} validators, which have just under a third of the stake")
        self.end("processes", [last], signal.SIGKILL)
        height, pause = max(self.each(net.height, rest)), 4 * net.described()["intervalMs"] / 1000 + 5
        time.sleep(pause)
        self.audit(rest)
        # What it has signed may still make the block under way final, and its parent.
        check(max(self.heights.values()) <= height + 2, f"without one more they stop, for {pause:.0f} s")
        for node in (*lost, last):
            os.setpriority(os.PRIO_PROCESS, net.restart_node(node).pid, os.getpriority(os.PRIO_PROCESS, self.pids()[0]))
        self.await_all("signs, and has new blocks",
                       lambda node: mode(net, node) == "active" and net.height(node) > height + 3, self.nodes)
        self.run_until(1, self.nodes)
        passed("all are back, and blocks go on")

    def compare(self):
        self.load.finish()
        height = max(*self.reported, self.net.height())
        self.await_all(f"has block {height}", lambda node: self.net.height(node) >= height, self.nodes)
        numbers = [(hex(number), False) for number in range(1, height + 1)]
        for at in range(0, height, BATCH_CALLS):
            asked = numbers[at:at + BATCH_CALLS]
            for blocks in self.each(lambda node, asked=asked: self.net.rpc(node).many("eth_getBlockByNumber", asked),
                                    self.nodes):
                self.note(blocks)
        passed(f"all have the same {height} blocks, with {self.load.key.nonce} transfers: none is lost or contradicted")

    def commit_and_prove(self):
        net = self.net
        wait_for("the newcomers' first batch is committed", lambda: net.status()["lastBlock"] > self.joined,
                 6 * PATIENCE_S)
        self.end("processes", self.nodes[1:], signal.SIGTERM)
        for number, log in sorted(net.events(f"Committed(uint64,bytes32,{BATCH})").items()):
            batch = net.l2("tandem_getBatch", hex(number))
            blocks = int(batch["lastBlock"], 16) - int(batch["firstBlock"], 16) + 1
            gas = int(net.l1.receipt(log["transactionHash"])["gasUsed"], 16)
            say(f"batch {number}: {gas} gas on L1 for {blocks} blocks, {gas // blocks} for each")
        passed(f"n0 alone has sent a {'real' if net.proves else 'MOCK'} proof of {prove(net)} batches")


def main():
    options = arguments(
        __doc__, validators={"type": int, "default": 256, "help": "with the two that join; at least four"},
        minutes={"type": float, "default": 30, "help": "at least; the epochs may take longer"},
        interval={"type": int, "help": "of blocks, in milliseconds; by default that of `tandem testnet up`"},
        tps={"type": int, "default": 2}, blocks={"type": int, "default": 10, "help": "empty ones that are measured"},
        protocol={"type": int, "default": 2, "help": "3 needs about 110 MiB for each node as they start"},
        costs={"action": "store_true", "help": "only measure, without an L1; transfers too, unless --tps is 0"})
    ranges = -(-min(options.validators, ports.FIRST_NODES + 1) // ports.NODES_A_BASE)

    def kind(tandem, folder, l1, proves):
        return Network(tandem, folder, base=ports.free_base(ranges), l1=None if options.costs else l1, proves=proves)
    with network(options, kind, proves=not options.costs) as net:
        run = Campaign(net, options)
        play(run.start, *[run.measure] if options.costs else
             [run.join, run.lose_a_third, run.compare, run.measure, run.commit_and_prove])


if __name__ == "__main__":
    main()
