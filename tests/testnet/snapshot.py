#!/usr/bin/env python3
"""New nodes of a chain that has run for a while: one fetches the state from its peers, one is filled from a file. Both reach the
head, have the others' roots, execute what follows and know what they do not have. Usage: snapshot.py TANDEM"""
import contextlib
import shutil
import sys
import unittest

from tests.lib.counted import run_counted
from tests.lib.network import NODES, Network
from tests.lib.simulator import enter_simulator
from tools.lib.process import run
from tools.lib.waiting import until
from tools.lib.wallet import pay

BINARY = sys.argv.pop()

TO = "0xc0ffee" + "00" * 17
EVERY = 64  # blocks between snapshots: as many as a batch may have
FETCHER, LOADER = NODES, NODES + 1


class Snapshot(unittest.TestCase):
    def setUp(self):
        self.net = net = self.enterContext(Network(BINARY))
        self.dir, self.home, self.height = net.dir, net.home, net.head

    def run_tandem(self, *words, code=0):
        return run(BINARY, *words, code=code).text()

    def follower(self, node):
        """A home with the genesis and the first validator as its only known peer."""
        home = self.home(node)
        self.run_tandem("init", "--home", home, "--genesis", self.home(0) / "genesis.json")
        peer = next(line for line in (self.home(1) / "tandem.toml").read_text().splitlines() if line.startswith("peers"))
        (home / "tandem.toml").write_text(f'[node]\nrole = "follower"\n[p2p]\n{peer}\n[storage]\nmin_free_bytes = 0\n')
        (home / "data").rmdir()  # as after `rm -r data`

    def start(self, node):
        return self.net.start_node(node, *self.net.listening(node), f"--storage.snapshot_blocks={EVERY}",
                                   "--mempool.idle_wait=0s")

    def follows(self, node, first):
        """At the head, with the same roots from its first block on, and able to take part."""
        until("head", lambda: self.height(node) >= self.height(0) - 5)
        tx = pay(self.net.rpc(node), TO, 5)
        for i in (node, 0):
            self.net.rpc(i).receipt(tx)
        top = min(self.height(node), self.height(0))
        for height in (first + 1, top):
            blocks = [self.net.rpc(i).block(height) for i in (node, 0)]
            self.assertEqual(blocks[0], blocks[1])
        balances = [self.net.rpc(i)("eth_getBalance", TO, "latest") for i in (node, 0)]
        self.assertEqual(balances[0], balances[1])

    def fetches_a_state(self, log):
        """So few blocks may come sooner than their state, on a busy machine; then the node is made anew."""
        opened = "opening the fetched state"
        for _ in range(5):
            log.write_text("")
            node = self.start(FETCHER)
            until("state or blocks", lambda: opened in log.read_text() or self.height(FETCHER) >= 2 * EVERY)
            if opened in log.read_text():
                return node
            node.kill()
            node.wait()
            shutil.rmtree(self.home(FETCHER) / "data")
        raise AssertionError("never fetched a state:\n" + log.read_text()[-2000:])

    def test_new_nodes_begin_with_the_state(self):
        self.net.make_homes("-n", NODES, "--block-interval", 0)
        for i in range(NODES):
            self.start(i)
        until("rpc", lambda: self.height(0) > 0)
        old = pay(self.net.rpc(0), TO, 5)
        until("blocks", lambda: self.height(0) >= 5 * EVERY)

        self.follower(FETCHER)
        log = self.home(FETCHER) / "log"
        node = self.fetches_a_state(log)
        first = int(log.read_text().split("fetching state h=")[1].split()[0])
        self.assertGreaterEqual(first, 3 * EVERY)
        until("rpc", lambda: self.height(FETCHER) > first)
        self.follows(FETCHER, first)
        self.assertIn("pruned", self.net.rpc(FETCHER).reply("eth_getBlockByNumber", "0x5", False)["error"]["message"])
        self.assertIn("pruned", self.net.rpc(FETCHER).reply("eth_getBlockByNumber", hex(first), False)["error"]["message"])
        logs = self.net.rpc(FETCHER).reply("eth_getLogs", {"fromBlock": "0x0", "toBlock": "latest"})
        self.assertIn("pruned", logs["error"]["message"], "and not that there were none")
        self.assertEqual(self.net.rpc(FETCHER)("eth_getLogs", {"fromBlock": hex(first + 1), "toBlock": "latest"}), [])
        self.assertIsNone(self.net.rpc(FETCHER)("eth_getTransactionReceipt", old))
        self.assertEqual(self.net.rpc(FETCHER).block("0x0")["number"], "0x0")
        self.assertEqual(node.stop(seconds=30), 0)

        # The database is one like any other.
        home, copy = self.home(FETCHER), self.dir / "copy.db"
        self.assertIn("no damage", self.run_tandem("db", "check", "--home", home))
        self.run_tandem("db", "backup", "--home", home, copy)
        shutil.rmtree(home / "data")
        self.run_tandem("db", "restore", "--home", home, copy)
        self.start(FETCHER)
        until("head", lambda: self.height(FETCHER) >= self.height(0) - 5)

        file = self.dir / "state.snap"
        self.assertIn("after block", self.run_tandem("snapshot", "make", "--home", self.home(0), file))
        self.run_tandem("snapshot", "make", "--home", self.home(0), file, code=73)
        self.follower(LOADER)
        told = self.run_tandem("snapshot", "load", "--home", self.home(LOADER), file)
        self.run_tandem("snapshot", "load", "--home", self.home(LOADER), file, code=73)
        self.start(LOADER)
        first = int(told.rsplit(" ", 1)[1])
        until("rpc", lambda: self.height(LOADER) > first)
        self.follows(LOADER, first)
        with contextlib.suppress(FileNotFoundError):
            self.assertNotIn(" ERROR ", log.read_text())


if __name__ == "__main__":
    enter_simulator(BINARY)
    sys.exit(run_counted(__name__))
