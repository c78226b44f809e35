#!/usr/bin/env python3
"""A new validator of a local network with an L1 begins with its peers' snapshot, votes, takes a deposit, gets a batch
accepted on L1, and keeps the witnesses that a node with every block keeps.  Nothing is proven here."""
import re
import shutil
import sys
import unittest

from tests.lib.bridge import deposit
from tests.lib.counted import run_counted
from tests.lib.network import NODES, SETTLE
from tests.lib.validators import info, mode, validator
from tests.lib.walk import arguments, network
from tools.lib.abi import BATCH, ETHER, calldata
from tools.lib.waiting import wait_for
from tools.lib.wallet import PAYEE

OPTIONS = arguments(__doc__)
JOINER = NODES  # the spare node
EVERY = 64  # blocks between snapshots, and of an epoch
WITNESS = 1  # the node with every block
COMMIT = f"commitChunks({BATCH},uint256,bytes,(uint32,bytes32,bytes32,bytes32,bytes,bytes)[])"


class SnapshotL1(unittest.TestCase):
    def configure(self, node):
        path = self.dir / f"n{node}/tandem.toml"
        text = path.read_text().replace("[storage]\n", f"[storage]\nsnapshot_blocks = {EVERY}\n")
        path.write_text(text.replace('mode = "off"', 'mode = "cpu"') if node in (WITNESS, JOINER) else text)

    def commits_of(self, owner):
        head = calldata(COMMIT)
        newest = self.l1.height()
        blocks = [self.l1.block(n, True) for n in range(max(0, newest - 10), newest + 1)]
        sent = [tx for block in blocks for tx in block["transactions"]
                if tx["from"] == owner.lower() and tx["input"].startswith(head)]
        return [tx for tx in sent if self.l1("eth_getTransactionReceipt", tx["hash"])["status"] == "0x1"]

    def test_a_new_validator_begins_with_a_snapshot(self):
        self.net = net = self.enterContext(network(OPTIONS, proves=False))
        net.begin("--prover", "off", "--block-interval", 250, "--stake", 1, "--spare", 1)
        self.dir, self.l1, self.l2, self.contracts = net.dir, net.l1, net.l2, net.contracts
        wait_for("the contracts", lambda: net.l2("tandem_l1Contracts")["registry"])
        data = self.dir / f"n{JOINER}/data"
        self.net.testnet("fault", "stop", f"n{JOINER}")
        for file in data.glob("chain.db*"):
            shutil.rmtree(file) if file.is_dir() else file.unlink()
        for folder in ("blocks", "batches", "certs"):
            shutil.rmtree(data / "l1" / folder)
        for node in range(JOINER + 1):
            self.configure(node)
        for node in range(JOINER):
            self.net.testnet("fault", "restart", f"n{node}")
        wait_for("the nodes", lambda: self.net.head(0) > 0)
        deposit(net.accounts[3], "1ether", "--to", PAYEE)
        deposited = self.net.head(0)
        wait_for("snapshots", lambda: self.net.head(0) > deposited + 2 * EVERY + 16)
        self.net.testnet("fault", "restart", f"n{JOINER}")
        wait_for("the head", lambda: self.net.head(JOINER) > deposited + 2 * EVERY)
        first = int(re.findall(r"fetching state .*h=(\d+)", (self.dir / f"n{JOINER}/log").read_text())[-1])
        self.assertGreater(first, deposited)
        # The head may still be the snapshot's own block, which has no file.
        files = wait_for("a block's file", lambda: list((data / "l1/blocks").glob("0*[0-9]")))
        self.assertEqual(min(int(file.name) for file in files), first + 1)

        validator(self.net, JOINER, "join", "--stake", ETHER)
        wait_for("it signs", lambda: mode(self.net, JOINER) == "active")
        self.net.testnet("fault", "stop", "n3")  # no quorum without the newcomer
        deposit(net.accounts[3], "2ether", "--to", PAYEE)
        wait_for("it has both deposits", lambda: net.rpc(JOINER).balance(PAYEE) == 3 * ETHER)
        self.net.testnet("fault", "restart", "n3")
        for node in range(JOINER):  # only the newcomer settles from here on
            self.assertTrue(self.net.is_running("services", SETTLE + node))
            self.net.stop("services", SETTLE + node)
        owner = info(self.net, JOINER)["l1Owner"]
        wait_for("its batch on L1", lambda: self.commits_of(owner))
        for height in range(first + 1, min(self.net.head(JOINER), self.net.head(WITNESS))):
            ours, theirs = ((self.dir / f"n{n}/data/l1/blocks/{height:020}").read_bytes() for n in (JOINER, WITNESS))
            self.assertGreater(int.from_bytes(ours[16:24]), 0, "a witness")
            self.assertEqual(ours, theirs, height)


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
