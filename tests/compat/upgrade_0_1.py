#!/usr/bin/env python3
"""The stored network of release 0.1, with its unproven batches, is upgraded and ends on protocol version 4. A new node
replays the chain from genesis to the same hashes, and one proof takes all batches of version 1 and the first of
version 2 to L1."""
from tests.compat.upgrade import activate
from tests.lib.counted import check, expect
from tests.lib.exits import serve
from tests.lib.network import DEPLOY, NODES, PROVER, UPGRADE_S, Network
from tests.lib.paths import unpack_network
from tests.lib.proofs import prove
from tests.lib.stored import forget_ports
from tests.lib.walk import arguments, network, play
from tools.lib.waiting import wait_for
from tools.lib.wallet import PAYEE, pay


class Walk:
    def __init__(self, net):
        self.net = net

    def l1(self, *words):
        return self.net.run_at(0, "l1", *words, "--json").result()

    def next_step(self):
        return self.l1("upgrade", "--sender", self.net.dir / "l1/deployer")["next"]

    def activate(self):
        """`tandem testnet up` upgrades the contracts, and has the validators vote for version 2."""
        net, log = self.net, self.net.dir / "l1/deploy.log"
        net.up()
        net.stop("services", PROVER)
        wait_for("the timelock", lambda: "waits in the timelock" in log.read_text())
        net.l1("evm_increaseTime", UPGRADE_S)
        wait_for("the contracts", lambda: not net.is_running("services", DEPLOY))
        wait_for("version 2", lambda: net.protocol() >= 2)
        receipt = net.l2.receipt(pay(net.l2, PAYEE, 1))
        self.height = int(receipt["blockNumber"], 16)
        check(int(receipt["gasUsed"], 16) == 21000, "version 2 is active: a transfer uses 21,000 gas")
        net.await_commit(self.height)
        check(self.next_step() == "activate", "version 1 stays usable until version 2 is finalized")

    def raise_again(self):
        activate(self.net)
        check(self.net.protocol() == 4, "the same upgrade has let the chain go on to version 4")

    def replay(self):
        net, home = self.net, self.net.dir / "replay"
        net.run("init", "--home", home, "--genesis", net.home() / "genesis.json")
        follower = serve(net, home, "--node.role=follower", "--storage.snapshot_blocks=0",
                         "--storage.min_free_bytes=0", node=NODES)
        head = net.height()
        wait_for("the new node has caught up", lambda: net.head(NODES) >= head)
        for height in range(head + 1):
            new, old = (net.rpc(node).block(height) for node in (NODES, 0))
            expect((new["hash"], new["stateRoot"]), (old["hash"], old["stateRoot"]), f"block {height}")
        check(net.rpc(NODES).balance(PAYEE) == net.l2.balance(PAYEE), f"replay from genesis gives the {head} blocks")
        follower.stop()

    def end_version_1(self):
        batch = self.net.l2("tandem_getBatch", {"blockNumber": hex(self.height)})
        prove(self.net, batches=int(batch["number"], 16) + 1)
        state = self.net.wait_finalized(self.height)
        check(self.l1("status")["finalized"] >= 3, f"L1 has finalized both versions, up to the state {state}")
        wait_for("version 1 is disabled", lambda: self.next_step() == "nothing")
        check(self.l1("status")["versions"] == [2, 3, 4], "the hub no longer takes version 1")


def stored(tandem, folder, **options):
    net = Network(tandem, folder, name=unpack_network(folder).name, **options)
    for node in range(NODES):
        forget_ports(net.home(node), net.base)
    return net


def main():
    with network(arguments(__doc__, stored=True), stored) as net:
        walk = Walk(net)
        play(walk.activate, walk.raise_again, walk.replay, *([walk.end_version_1] if net.proves else []))


if __name__ == "__main__":
    main()
