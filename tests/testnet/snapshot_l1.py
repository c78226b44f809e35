#!/usr/bin/env python3
"""A new validator of a local network with an L1 begins with its peers' snapshot, votes, takes a deposit, gets a batch
accepted on L1, and keeps the witnesses that a node with every block keeps.  Nothing is proven here.
Usage: snapshot_l1.py TANDEM NODE_MODULES"""
import json
import os
import pathlib
import re
import shutil
import signal
import sys
import tempfile

sys.dont_write_bytecode = True

import validators  # noqa: E402
from validators import BINARY, ETHER, JOINER  # noqa: E402

EVERY = 64  # blocks between snapshots, and of an epoch
WITNESS = 1  # the node with every block
TO = "0x" + "c0ffee".ljust(40, "0")


class SnapshotL1(validators.Validators):
    test_validators_come_and_go = None

    def setUp(self):
        if validators.CAST is None or validators.find_program(validators.MODULES, "anvil") is None:
            self.skipTest("no anvil and cast for this machine among npm's packages (make snapshot-join)")
        self.dir = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / "net"
        self.base = validators.free_base()
        said = self.net("up", "--base-port", self.base, "--l1", "anvil", "--prover", "off", "--block-interval", 250,
                        "--epoch-length", EVERY, "--spare", 1, "--detach")
        self.addCleanup(self.net, "down")
        self.keys = re.findall(r" key (0x[0-9a-f]{64})", said)
        self.wait("the contracts", lambda: self.l2("tandem_l1Contracts")["registry"])
        self.contracts = self.l2("tandem_l1Contracts")

    def height(self, node):
        try:
            return int(self.l2("eth_blockNumber", node=node), 16)
        except OSError:  # it starts
            return 0

    def configure(self, node):
        path = self.dir / f"n{node}/tandem.toml"
        text = path.read_text().replace("[storage]\n", f"[storage]\nsnapshot_blocks = {EVERY}\n")
        path.write_text(text.replace('mode = "off"', 'mode = "cpu"') if node in (WITNESS, JOINER) else text)

    def deposit(self, node):
        before = int(self.l2("eth_getBalance", TO, "latest", node=node), 16)
        self.cast("send", "--private-key", self.keys[3], "-r", f"http://127.0.0.1:{self.base + 9}", "--value", ETHER,
                  self.contracts["chain"], "request(uint8,address,uint64,bytes)", 0, TO, 100_000, "0x")
        self.wait("a deposit", lambda: int(self.l2("eth_getBalance", TO, "latest", node=node), 16) > before)

    def commits_of(self, owner):
        head = self.cast("sig", validators.COMMIT)
        newest = int(self.l1("eth_blockNumber"), 16)
        blocks = [self.l1("eth_getBlockByNumber", hex(n), True) for n in range(max(0, newest - 10), newest + 1)]
        sent = [tx for block in blocks for tx in block["transactions"]
                if tx["from"] == owner.lower() and tx["input"].startswith(head)]
        return [tx for tx in sent if self.l1("eth_getTransactionReceipt", tx["hash"])["status"] == "0x1"]

    def test_a_new_validator_begins_with_a_snapshot(self):
        data = self.dir / f"n{JOINER}/data"
        self.net("fault", "stop", f"n{JOINER}")
        for file in data.glob("chain.db*"):
            file.unlink()
        for folder in ("blocks", "batches", "certs"):
            shutil.rmtree(data / "l1" / folder)
        for node in range(JOINER + 1):
            self.configure(node)
        for node in range(JOINER):
            self.net("fault", "restart", f"n{node}")
        self.wait("the nodes", lambda: self.height(0) > 0)
        self.deposit(0)
        deposited = self.height(0)
        self.wait("snapshots", lambda: self.height(0) > deposited + 2 * EVERY + 16)
        self.net("fault", "restart", f"n{JOINER}")
        self.wait("the head", lambda: self.height(JOINER) > deposited + 2 * EVERY)
        first = int(re.findall(r"fetching state .*h=(\d+)", (self.dir / f"n{JOINER}/log").read_text())[-1])
        self.assertGreater(first, deposited)
        self.assertEqual(min(int(file.name) for file in (data / "l1/blocks").glob("0*[0-9]")), first + 1)

        self.run_program(BINARY, "validator", "join", "--stake", ETHER, "--home", self.dir / f"n{JOINER}")
        self.wait("it signs", lambda: self.mode(JOINER) == "active")
        self.net("fault", "stop", "n3")  # no quorum without the newcomer
        self.deposit(JOINER)
        self.net("fault", "restart", "n3")
        for settle in json.loads((self.dir / "testnet.json").read_text())["services"][-1 - JOINER:-1]:
            self.assertGreater(settle["pid"], 1)
            os.kill(settle["pid"], signal.SIGTERM)  # only the newcomer settles from here on
        owner = self.info(JOINER)["l1Owner"]
        self.wait("its batch on L1", lambda: self.commits_of(owner))
        for height in range(first + 1, min(self.height(JOINER), self.height(WITNESS))):
            ours, theirs = ((self.dir / f"n{n}/data/l1/blocks/{height:020}").read_bytes() for n in (JOINER, WITNESS))
            self.assertGreater(int.from_bytes(ours[16:24]), 0, "a witness")
            self.assertEqual(ours, theirs, height)


if __name__ == "__main__":
    sys.exit(validators.run_counted(__name__))
