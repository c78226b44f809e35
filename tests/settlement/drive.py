"""The client of L1 as a process (drive.c), and a chain for it. The contract takes a word once, and reverts on it ever
after.  Blocks come when a test asks for them."""
import contextlib
import json
import signal
import subprocess
import sys
import time
import unittest

from tests.lib.anvil import ETHEREUM, Anvil
from tests.lib.paths import scratch
from tools.lib.abi import GWEI
from tools.lib.process import Process
from tools.lib.waiting import scaled

DRIVE = sys.argv.pop()
CHAIN = (*ETHEREUM, "--no-mining", "--enable-tx-gas-limit")
FINAL = 10  # blocks after which a transaction is final for sure
# k = calldataload(0); if (sload(k)) revert; sstore(k, 1); log1(k)
ONCE = "5f35805460105780600190555f5fa1005b5f5ffd"


class Chain(Anvil):
    def __init__(self):
        super().__init__(*CHAIN)
        self.other, self.sender = self("eth_accounts")[:2]
        code = f"0x60{len(ONCE) // 2:02x}8060095f395ff3{ONCE}"  # copies what follows, and returns it
        made = self("eth_sendTransaction", {"from": self.other, "data": code})
        self.mine(FINAL)
        self.contract = self("eth_getTransactionReceipt", made)["contractAddress"]
        assert self("eth_getCode", self.contract, "latest") == "0x" + ONCE

    def dear(self):
        """Two blocks that take nobody's transactions."""
        for _ in range(2):
            self("anvil_setNextBlockBaseFeePerGas", hex(60 * GWEI))
            self.mine()

    def transactions(self):
        """Of our account, in blocks."""
        blocks = (self.block(i, True) for i in range(self.height() + 1))
        return [t for b in blocks for t in b["transactions"] if t["from"] == self.sender]

    def pending(self):
        pool = self("txpool_content")["pending"]
        mine = {k.lower(): v for k, v in pool.items()}.get(self.sender.lower(), {})
        return [mine[nonce] for nonce in sorted(mine, key=int)]

    def takes(self, word):
        """Transactions with this word that were not reverted, and all of them."""
        sent = [t["hash"] for t in self.transactions() if t["input"] == data(word)]
        good = [h for h in sent if self("eth_getTransactionReceipt", h)["status"] == "0x1"]
        return len(good), len(sent)


def data(word):
    return "0x" + word.to_bytes(32, "big").hex()


class Drive:
    """The client as a process."""

    def __init__(self, urls, path, quorum=0, options=(), **environment):
        self.process = Process(DRIVE, ",".join(urls), quorum, path, *options, stdin=subprocess.PIPE,
                               stdout=subprocess.PIPE, env=environment)
        self.said = self.process.stdout.readline().strip()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        with contextlib.suppress(BrokenPipeError):
            self.process.stdin.close()
        with self.process:
            assert self.process.wait(20) in (0, -signal.SIGKILL), self.process.report()

    def ask(self, *words):
        """An answer; None when the process died."""
        try:
            self.process.stdin.write(" ".join(map(str, words)) + "\n")
            self.process.stdin.flush()
        except BrokenPipeError:
            return None
        return self.process.stdout.readline().strip() or None

    def step(self):
        answer = self.ask("step")
        return None if answer is None else int(answer.split()[0])

    def get(self, key):
        return self.ask("get", key).split()

    def add(self, chain, key, word, after="-", *more):
        return int(self.ask("add", key, after, chain.contract, data(word), 100000, *more).split()[0])

    def json(self, what):
        return json.loads(self.ask(what))


class Case(unittest.TestCase):
    def setUp(self):
        self.path = self.enterContext(scratch()) / "l1.db"

    def finish(self, chain, drive, *keys):
        """Blocks and steps until all have an end; false when the client dies on the way."""
        end = time.monotonic() + scaled(60)
        while time.monotonic() < end:
            if drive.step() is None:
                return False
            ends = [drive.get(key) for key in keys]
            if all(end[0] == "finished" for end in ends):
                return True
            chain.mine(2)
            time.sleep(0.02)
        self.fail(f"no end: {ends} {drive.ask('state')}")
