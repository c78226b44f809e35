#!/usr/bin/env python3
"""A new validator of a local network with an L1 begins with its peers' snapshot, votes, takes a deposit, gets a batch
accepted on L1, and keeps the witnesses that a node with every block keeps.  Nothing is proven here.
Usage: snapshot_l1.py TANDEM"""
import re
import shutil
import sys

from tests.lib.abi import BATCH, ETHER, calldata
from tests.lib.counted import run_counted
from tests.lib.network import SETTLE
from tests.lib.wallet import cast
from tests.testnet.staking import JOINER, Case

EVERY = 64  # blocks between snapshots, and of an epoch
WITNESS = 1  # the node with every block
COMMIT = f"commitChunks({BATCH},uint256,bytes,(uint32,bytes32,bytes32,bytes32,bytes,bytes)[])"
TO = "0x" + "c0ffee".ljust(40, "0")


class SnapshotL1(Case):
    def configure(self, node):
        path = self.dir / f"n{node}/tandem.toml"
        text = path.read_text().replace("[storage]\n", f"[storage]\nsnapshot_blocks = {EVERY}\n")
        path.write_text(text.replace('mode = "off"', 'mode = "cpu"') if node in (WITNESS, JOINER) else text)

    def deposit(self, node):
        before = self.net.rpc(node).balance(TO)
        cast("send", "--private-key", self.net.keys[3], "-r", self.l1, "--value", ETHER,
             self.contracts["chain"], "request(uint8,address,uint64,bytes)", 0, TO, 100_000, "0x")
        self.wait("a deposit", lambda: self.net.rpc(node).balance(TO) > before)

    def commits_of(self, owner):
        head = calldata(COMMIT)
        newest = self.l1.height()
        blocks = [self.l1.block(n, True) for n in range(max(0, newest - 10), newest + 1)]
        sent = [tx for block in blocks for tx in block["transactions"]
                if tx["from"] == owner.lower() and tx["input"].startswith(head)]
        return [tx for tx in sent if self.l1("eth_getTransactionReceipt", tx["hash"])["status"] == "0x1"]

    def test_a_new_validator_begins_with_a_snapshot(self):
        self.up(spare=1)
        data = self.dir / f"n{JOINER}/data"
        self.net.testnet("fault", "stop", f"n{JOINER}")
        for file in data.glob("chain.db*"):
            file.unlink()
        for folder in ("blocks", "batches", "certs"):
            shutil.rmtree(data / "l1" / folder)
        for node in range(JOINER + 1):
            self.configure(node)
        for node in range(JOINER):
            self.net.testnet("fault", "restart", f"n{node}")
        self.wait("the nodes", lambda: self.net.head(0) > 0)
        self.deposit(0)
        deposited = self.net.head(0)
        self.wait("snapshots", lambda: self.net.head(0) > deposited + 2 * EVERY + 16)
        self.net.testnet("fault", "restart", f"n{JOINER}")
        self.wait("the head", lambda: self.net.head(JOINER) > deposited + 2 * EVERY)
        first = int(re.findall(r"fetching state .*h=(\d+)", (self.dir / f"n{JOINER}/log").read_text())[-1])
        self.assertGreater(first, deposited)
        self.assertEqual(min(int(file.name) for file in (data / "l1/blocks").glob("0*[0-9]")), first + 1)

        self.validator(JOINER, "join", "--stake", ETHER)
        self.wait("it signs", lambda: self.mode(JOINER) == "active")
        self.net.testnet("fault", "stop", "n3")  # no quorum without the newcomer
        self.deposit(JOINER)
        self.net.testnet("fault", "restart", "n3")
        for node in range(JOINER):  # only the newcomer settles from here on
            self.assertTrue(self.net.is_running("services", SETTLE + node))
            self.net.stop("services", SETTLE + node)
        owner = self.info(JOINER)["l1Owner"]
        self.wait("its batch on L1", lambda: self.commits_of(owner))
        for height in range(first + 1, min(self.net.head(JOINER), self.net.head(WITNESS))):
            ours, theirs = ((self.dir / f"n{n}/data/l1/blocks/{height:020}").read_bytes() for n in (JOINER, WITNESS))
            self.assertGreater(int.from_bytes(ours[16:24]), 0, "a witness")
            self.assertEqual(ours, theirs, height)


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
