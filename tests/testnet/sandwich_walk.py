#!/usr/bin/env python3
"""A bot and a validator sandwich a swap in the clear, and fail against /encrypted. Then envelopes outlast withheld
shares, a restart and a change of the set, a follower syncs, and L1 finalizes it all."""
import shutil

from tests.lib.counted import check, expect
from tests.lib.network import PATIENCE_S, PROVER
from tests.lib.paths import WALLETS
from tests.lib.proofs import stop_and_finalize
from tests.lib.validators import validator
from tests.lib.walk import arguments, network, play
from tools.lib.abi import ETHER
from tools.lib.process import run
from tools.lib.rpc import Client, Refused
from tools.lib.waiting import until
from tools.lib.wallet import PAYEE, pay

LIAR, JOINER, FOLLOWER = 3, 4, 5


class Walk:
    def __init__(self, net):
        self.net, self.encrypted, self.receipts = net, Client(f"{net.l2}/encrypted"), []

    def envelopes(self, node=0):
        return self.net.node_status(node).get("envelopes", {})

    def await_list(self, members):
        until(f"a list of {members} keys", lambda: len(self.net.l2("tandem_getEnvelopeKeys")["members"]) == members,
              PATIENCE_S, ignore=(Refused, OSError))

    def lie(self, node, kind):
        self.net.testnet("fault", "byz", f"n{node}", kind)
        until(f"n{node} votes", lambda: self.net.node_status(node).get("mode") == "active")

    def lands(self, tx) -> bool:
        """As the first of its block."""
        self.receipts.append(self.net.l2.receipt(tx, ignore=OSError))
        return (self.receipts[-1]["status"], self.receipts[-1]["transactionIndex"]) == ("0x1", "0x0")

    def sandwich(self):
        self.lie(LIAR, "front-run")
        told = run("node", WALLETS / "dapps/sandwich.mjs", self.net.l2, self.net.rpc(LIAR), self.net.home(LIAR) / "log",
                   timeout=2 * PATIENCE_S).json()
        clear, hidden = told["clear"][-1], told["encrypted"]
        check(clear["profit"] > 0 and clear["shortfall"] > 0,
              f"in the clear, the bot gains {clear['profit']:.1f} tokens on a swap of 20,000, which gets "
              f"{clear['shortfall']:.1f} less than its quote")
        check(hidden[-1]["led"] and not any(one["ahead"] or one["shortfall"] or one["profit"] > 0 for one in hidden),
              f"encrypted, the swap gets its quote: the leader's block with the bot in front is refused, and the bot "
              f"makes {hidden[-1]['profit']:.1f}")

    def withhold(self):
        self.lie(LIAR, "no-shares")
        check(self.lands(pay(self.encrypted, PAYEE, 1)), "one of four validators withholds its shares, to no effect")

    def files_with(self, secret: bytes):
        files = (file for file in self.net.dir.glob("n[0-9]/**/*") if file.is_file())
        return [file for file in files if secret in (data := file.read_bytes()) or secret.hex().encode() in data]

    def restart(self):
        self.lie(2, "no-shares")  # now the envelope stays sealed
        tx = pay(self.encrypted, PAYEE, 2)
        signature = bytes.fromhex(self.encrypted("eth_getRawTransactionByHash", tx)[-60:])
        until("it is due", lambda: all(self.envelopes(node).get("due") for node in range(4)))
        height = self.net.height()
        self.net.testnet("fault", "kill", "n0,n1,n2,n3,n4,n5")
        check(not self.files_with(signature), "all nodes are killed behind an envelope; no file has its plaintext")
        self.net.testnet("fault", "clear", "--all")
        check(self.lands(tx) and int(self.receipts[-1]["blockNumber"], 16) == height + 1,
              "after the restart, the next block opens it")
        until("the search finds it now", lambda: self.files_with(signature), ignore=FileNotFoundError)

    def change_set(self):
        validator(self.net, JOINER, "join", "--stake", ETHER)
        self.await_list(5)
        for node in (2, LIAR):
            self.lie(node, "no-shares")
        check(self.lands(pay(self.encrypted, PAYEE, 3)), "a fifth validator joins, and its share opens an envelope")
        expect([self.envelopes(node)["lapsed"] for node in range(5)], [0] * 5, "lapsed envelopes")

    def sync(self):
        self.net.stop_nodes(FOLLOWER)
        shutil.rmtree(self.net.home(FOLLOWER) / "data")
        height, follower = self.net.height(), self.net.rpc(FOLLOWER)
        with self.net.start_node(FOLLOWER) as node:
            node.until("it has synced", lambda: follower.head() >= height, PATIENCE_S)
            check(follower.block(height)["stateRoot"] == self.net.l2.block(height)["stateRoot"] and
                  all(follower.receipt(r["transactionHash"])["blockHash"] == r["blockHash"] for r in self.receipts),
                  f"a new follower syncs {height} blocks without any shares")

    def settle(self):
        stop_and_finalize(self.net, int(self.receipts[-1]["blockNumber"], 16))


def main():
    with network(arguments(__doc__)) as net:
        net.begin("--prover", "cpu", "--block-interval", 500, "--spare", 1, "--follower", 1)
        walk = Walk(net)
        walk.await_list(4)
        play(walk.sandwich, walk.withhold, walk.restart, walk.change_set, walk.sync, walk.settle,
             after_each=lambda: net.stop("services", PROVER))  # it comes back with n0


if __name__ == "__main__":
    main()
