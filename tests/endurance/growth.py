"""The state of a chain with an L1 grows through its blocks, and a new validator joins on the way."""
import collections
import random
import re
import shutil
import threading
import time

from tests.endurance.settlement import Contracts
from tests.lib.counted import check, say
from tests.lib.load import GENESIS, SENDERS, requests, transfers_a_second
from tools.lib import wallet
from tools.lib.waiting import wait_for

MEMORY_CAP = 2**30
GROWER = bytes.fromhex(
    "5f35"                    # i = calldata[0]
    "5b80600316601757"        # 02: unless i is a multiple of four, go to 17
    "5f5f5f5f6001855ff150"    # send 1 wei to the address i
    "601c56"                  # go to 1c
    "5b60018155"              # 17: storage[i] = 1
    "5b6001018060203511600257")  # 1c: go to 02 while ++i < calldata[1]
FIRST, LEAVES_A_CALL, CALLS_A_ROUND, ROUNDS_AHEAD = 2**152, 600, 50, 3
UNSETTLED_BATCHES_MAX = 8
BLOCKS_A_REQUEST = 10  # the hashes of ten full blocks fit one answer
Figures = collections.namedtuple("Figures", "leaves memory start_s cold warm")


class MemoryCap(threading.Thread):
    """Kills a node whose resident memory has passed the cap."""

    def __init__(self, chain):
        super().__init__(daemon=True)
        self.chain, self.peak = chain, 0
        self.start()

    def run(self):
        while True:
            for node in self.chain.nodes:
                try:
                    peak = int(re.search(r"VmHWM:\s+(\d+)", node.proc("status"))[1]) * 1024
                except (KeyError, OSError, TypeError):  # it is not running
                    continue
                self.peak = max(self.peak, peak)
                if peak > MEMORY_CAP:
                    say(f"{node.name} has {peak >> 20} MiB resident, more than the cap: killed")
                    node.processes["start"].kill()
            time.sleep(0.25)


class Growth:
    def __init__(self, chain, base):
        self.chain, self.base, self.rich = chain, base, wallet.Key(0xf00d)
        self.node = node = chain.add(base)
        # One validator has the quorum alone, and only it runs: the machine executes every block once.
        absent = [chain.add(base) for _ in range(3)]
        chain.found({node: 10**4} | dict.fromkeys(absent, 1), [self.rich.address], GENESIS)
        # The cell proofs of blobs take as much time as the blocks. The newcomer keeps the default.
        node.options |= {"storage.snapshot_blocks": 0, "l1.data": "calldata"}
        node.start()
        node.start("settle")
        self.cap, self.contracts = MemoryCap(chain), Contracts(chain.l1, node)
        self.grown = self.leaves = 0
        self.sender_sets, self.rng = 0, random.Random(1)
        code = bytes.fromhex(f"60{len(GROWER):02x}8060095f395ff3") + GROWER
        self.grower = self.receipt(self.send([(self.rich, None, 0, 10**6, code)]))["contractAddress"]

    def send(self, calls):
        rpc = self.node.rpc
        return rpc.many("eth_sendRawTransaction", [[raw] for raw in wallet.sign_many(rpc, calls)])[-1]

    def receipt(self, sent):
        receipt = wait_for("a receipt",
                           lambda: self.node.check_alive() or self.node.rpc("eth_getTransactionReceipt", sent),
                           every=0.05)
        if receipt["status"] != "0x1":
            check(False, f"transaction {sent} succeeds")
        return receipt

    def unsettled(self):
        self.node.check_alive()
        newest = self.node.rpc("tandem_getBatch", "latest")
        return int(newest["number"], 16) + 1 - self.contracts.status()["committed"] if newest else 0

    def grow(self, leaves):
        """Returns new funded accounts, whose leaves lie between all the others."""
        self.sender_sets += 1
        senders = wallet.keys(self.node.rpc, self.sender_sets << 32, SENDERS)
        rounds = max(1, -((self.leaves + SENDERS - leaves) // (LEAVES_A_CALL * CALLS_A_ROUND)))
        flying, reported = collections.deque(), time.monotonic()
        for number in range(rounds):
            calls = [(self.rich, sender.address, 10**19, 21000, b"") for sender in senders[number::rounds]]
            self.leaves += len(calls)
            for _ in range(CALLS_A_ROUND if self.leaves < leaves else 1):
                data = (FIRST + self.grown).to_bytes(32) + (FIRST + self.grown + LEAVES_A_CALL).to_bytes(32)
                calls.append((self.rich, self.grower, LEAVES_A_CALL // 4, 2**24, data))
                self.grown, self.leaves = self.grown + LEAVES_A_CALL, self.leaves + LEAVES_A_CALL
            for at in range(0, len(calls), 4096):
                flying.append(self.send(calls[at:at + 4096]))
                if len(flying) >= ROUNDS_AHEAD:
                    self.receipt(flying.popleft())
            if number % 8 == 0:
                wait_for("settlement keeps up", lambda: self.unsettled() <= UNSETTLED_BATCHES_MAX, every=1)
            if time.monotonic() > reported + 60:
                say(f"{self.leaves:,} leaves, block {self.node.rpc.height()}, peak {self.cap.peak >> 20} MiB")
                reported = time.monotonic()
        self.receipt(flying[-1])
        return senders

    def settle(self):
        height = self.node.rpc.height()
        wait_for(f"block {height} on L1", lambda: self.contracts.status()["lastBlock"] >= height, every=1)

    def restart(self):
        """Seconds from the start, after a kill, to a new final block, which needs this validator's vote."""
        self.node.kill()
        began, known = time.monotonic(), len(self.node.log())
        self.node.start()
        height = wait_for("the node", self.node.rpc.height, every=0.02)
        wait_for("a new block", lambda: self.node.rpc.height() > height and "block final" in self.node.log()[known:],
                 every=0.02)
        return time.monotonic() - began

    def measure(self, leaves):
        """Cold transfers follow a restart and go to random accounts; warm ones stay among the senders."""
        senders = self.grow(leaves)
        self.settle()
        cold = requests(self.node, senders, lambda: f"0x{FIRST + self.rng.randrange(0, self.grown, 4):040x}")
        warm = requests(self.node, senders, lambda: self.rng.choice(senders).address)
        start_s = self.restart()
        self.node.stop("settle")
        rates = [transfers_a_second(self.node, bodies, senders) for bodies in (cold, warm)]
        self.node.start("settle")
        figures = Figures(int(self.node.metric("state_leaves")), self.cap.peak, start_s, *rates)
        check(figures.leaves >= leaves, f"{figures.leaves:,} leaves: peak {figures.memory >> 20} MiB, first vote after "
                                        f"{start_s:.1f} s, {figures.warm:,.0f} transfers a second, "
                                        f"{figures.cold:,.0f} cold")
        return figures

    def join(self):
        """Returns the newcomer at the head, and the seconds that it took from its first start."""
        self.settle()
        self.node.options["storage.snapshot_blocks"] = self.node.rpc.height() + 32
        self.node.stop()
        self.node.start()
        wait_for("a snapshot", lambda: self.node.check_alive() or "snapshot made" in self.node.log(), 1200, 1)
        joiner = self.chain.add(self.base)
        joiner.init("--validator")
        joiner.options |= {"prover.mode": "cpu", "prover.takeover_after": "0s", "prover.batch_blocks": 1,
                           "storage.snapshot_blocks": 64}
        began = time.monotonic()
        joiner.start()
        wait_for("the head",
                 lambda: joiner.check_alive() or joiner.rpc.height() + 2 >= self.node.rpc.height(), 1800, 0.5)
        seconds, leaves = time.monotonic() - began, int(joiner.metric("state_leaves"))
        check("fetching state" in joiner.log() and joiner.status()["oldest"] > 0,
              f"a new node is at the head of {leaves:,} leaves after {seconds:.0f} s, by snapshot")
        for node in (self.node, joiner):
            node.stop()
            node.options["storage.snapshot_blocks"] = 0
            node.start()
        wait_for("the newcomer", joiner.rpc.height)
        joiner.command("validator", "join", "--stake", "1ether")
        wait_for("its vote",
                 lambda: any(v["self"] and v["last_vote_round"] for v in joiner.status()["validators"]), every=1)
        say("✓ it has staked, and votes")
        self.settle()
        wait_for("older batches", lambda: self.contracts.status()["finalized"] > int(joiner.rpc(
            "tandem_getBatch", {"blockNumber": hex(joiner.status()["oldest"] + 1)})["number"], 16), every=1)
        return joiner, leaves, seconds

    def settle_alone(self, joiner, proof):
        """With the real verifier on L1."""
        self.node.stop("settle")
        time.sleep(5)  # for its last transactions
        before = self.contracts.status()
        joiner.start("settle")
        wait_for("its batch",
                 lambda: joiner.check_alive() or self.contracts.status()["committed"] > before["committed"])
        say(f"✓ L1 has accepted batch {before['committed']} from it")
        if proof:
            joiner.start("prover", "work")
            wait_for("its proof", lambda: joiner.check_alive() or self.contracts.status()["proven"] > before["proven"],
                     1800, 1)
            say(f"✓ L1 has verified its proof of batch {before['proven']}")
        for name in list(joiner.processes):
            joiner.kill(name)
        shutil.rmtree(joiner.home / "data")
        self.node.start("settle")

    def check_blocks(self):
        rpc = self.node.rpc
        asked = [[hex(n), False] for n in range(rpc.height() + 1)]
        blocks = [block for at in range(0, len(asked), BLOCKS_A_REQUEST)
                  for block in rpc.many("eth_getBlockByNumber", asked[at:at + BLOCKS_A_REQUEST])]
        check(all(b["parentHash"] == a["hash"] for a, b in zip(blocks, blocks[1:])),
              f"all {len(blocks)} blocks are kept")
        slots = [hex(FIRST + self.rng.randrange(0, self.grown, 4) + 1) for _ in range(1000)]
        values = rpc.many("eth_getStorageAt", [[self.grower, slot, "latest"] for slot in slots])
        check({int(value, 16) for value in values} == {1}, "1,000 random slots have their value")
        self.settle()
        wait_for("finality on L1", lambda: self.contracts.status()["finalized"] >= int(rpc(
            "tandem_getBatch", {"blockNumber": blocks[-1]["number"]})["number"], 16), every=1)


def run(chain, base, leaves, proof):
    """Returns Figures for a small state, a tenth of `leaves` and all of them; and a newcomer's leaves and seconds."""
    growth = Growth(chain, base)
    with growth.contracts.stand_in():
        figures = [growth.measure(0), growth.measure(leaves // 10)]
        growth.grow(leaves // 2)
        joiner, *joined = growth.join()
    growth.settle_alone(joiner, proof)
    with growth.contracts.stand_in():
        figures.append(growth.measure(leaves))
        growth.check_blocks()
    return figures, joined
