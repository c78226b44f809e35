#!/usr/bin/env python3
"""`make upgrade`: a running network of release 0.1 with unproven batches is upgraded node by node, as
docs/operate/upgrade.md tells operators to. No block is lost, a new node replays the chain from genesis to the same
hashes, and one proof takes all batches of version 1 and the first of version 2 to L1. --no-proof: without that
proof."""
import argparse
import pathlib
import shutil
import tempfile
from typing import Any

from tests.lib.counted import check, expect
from tests.lib.network import NODES, PATIENCE_S, PROVER, SETTLE, Network
from tests.lib.paths import ROOT
from tests.lib.process import Process, run
from tests.lib.waiting import until
from tests.lib.wallet import cast

KEY = "0xac0974bec39a17e36ba4a6b4d238ff944bacb478cbed5efcae784d7bf4f2ff80"  # the first development account
PAYEE = "0x" + "d1" * 20
EPOCH = 64  # and so the longest batch


class Upgrade:
    def __init__(self, network: Network, new: pathlib.Path) -> None:
        self.network, self.new = network, new
        self.nodes: dict[int, Process] = {}  # that run the new release
        self.seen: dict[int, tuple[str, str]] = {}  # hash and state of each block, as first shown by any node
        self.sent: list[str] = []

    def spawn(self, log: str, *words: object) -> Process:
        return self.network.enter_context(Process(self.new, *words, log=self.network.dir / f"{log}.log"))

    def compare(self, node: int) -> None:
        for height in range(self.network.height(node) + 1):
            block = self.network.rpc(node).block(height)
            shown = block["hash"], block["stateRoot"]
            expect(shown, self.seen.setdefault(height, shown), f"block {height} of n{node}")

    def transfer(self, node: int) -> Any:
        """Through that node, until all have it."""
        tx = cast("send", PAYEE, "--value", 1, "--private-key", KEY, "-r", self.network.rpc(node), "--async")
        self.sent.append(tx)
        return [self.network.rpc(i).receipt(tx) for i in range(NODES)][0]

    def restart(self, node: int, *options: object) -> None:
        self.compare(node)
        self.network.stop("processes", node)
        if node in self.nodes:
            self.nodes[node].stop()
        self.nodes[node] = self.spawn(f"n{node}", "start", "--home", self.network.home(node), *options)
        head = self.network.height((node + 1) % NODES)
        until(f"n{node} is back", lambda: self.network.head(node) > head + 2)
        self.transfer(node)

    def protocol(self, node: int) -> Any:
        return run(self.new, "status", "--json", "--home", self.network.home(node)).json()["protocol"]

    def l1(self, *words: object, code: int = 0) -> Any:
        return run(self.new, "l1", *words, "--json", "--home", self.network.home(), code=code).json()

    def l1_upgrade(self) -> Any:
        return self.l1("upgrade", "--wait", "--source", ROOT, "--sender", self.network.dir / "l1/deployer")

    def install(self) -> None:
        self.transfer(0)
        until("a batch on L1", lambda: self.network.reached("committed"), PATIENCE_S)
        for node in reversed(range(NODES)):
            self.network.stop("services", SETTLE + node)
            self.restart(node)
            self.spawn(f"settle{node}", "settle", "--home", self.network.home(node))
            check(self.protocol(node)["version"] == 1, f"n{node} runs the new release on version 1")

    def activate(self) -> int:
        """Returns the height of a block of version 2."""
        said = self.l1_upgrade()
        check(said["next"] == "activate", f"L1 takes version 2, with the verifier {said['verifier']}")
        checks = self.l1("verify", code=1)["checks"]
        check([c["check"] for c in checks if not c["good"]] == ["backing"], "verify misses only the backing")
        status = self.l1("status")
        check(status["committed"] >= 2 and status["proven"] == 0, f"{status['committed']} batches wait for a proof")
        for node in range(NODES):
            self.restart(node, "--upgrade.version_2_height", said["height"])
            if node == 1:
                until("n1 is ready", lambda: self.protocol(1)["ready"])
                check(self.protocol(0)["version"] == 1, "two ready validators of four leave the version as it is")
        for node in range(NODES):
            until(f"version 2 on n{node}", lambda: self.protocol(node)["version"] == 2, PATIENCE_S)
        receipt = self.transfer(0)
        check(int(receipt["gasUsed"], 16) == 21000, "version 2 is active: a transfer uses 21,000 gas")
        height = int(receipt["blockNumber"], 16)
        until("its batch on L1", lambda: self.network.reached("committed") >= height, PATIENCE_S)
        check(self.l1_upgrade()["next"] == "activate", "version 1 stays usable until version 2 is finalized")
        return height

    def replay(self) -> None:
        home = self.network.dir / "replay"
        run(self.new, "init", "--home", home, "--genesis", self.network.home() / "genesis.json")
        follower = self.spawn("replay", "start", "--home", home, "--node.role=follower", "--storage.snapshot_blocks=0",
                              "--storage.min_free_bytes=0", *self.network.listening(NODES))
        head = self.network.height()
        until("the new node has caught up", lambda: self.network.head(NODES) >= head, PATIENCE_S)
        for node in range(NODES + 1):
            self.compare(node)
        paid = self.network.rpc(NODES).balance(PAYEE)
        check(paid == len(self.sent), f"replay from genesis gives the same {head} blocks, with all {paid} transfers")
        follower.stop()

    def prove(self, height: int) -> None:
        self.spawn("prover", "prover", "work", "--home", self.network.home())
        state = self.network.wait_finalized(height)
        check(self.l1("status")["finalized"] >= 3, f"L1 has finalized both versions, up to the state {state}")
        until("version 1 is disabled", lambda: self.l1_upgrade()["next"] == "nothing", PATIENCE_S)
        check(self.l1("status")["versions"] == [2, 3], "the hub no longer takes version 1")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("old", type=pathlib.Path, help="tandem of release 0.1")
    parser.add_argument("new", type=pathlib.Path)
    parser.add_argument("--no-proof", action="store_true")
    options = parser.parse_args()
    folder = pathlib.Path(tempfile.mkdtemp(prefix="tandem-upgrade-"))
    print(f"the network and its logs are in {folder}, which stays after a failure", flush=True)
    with Network(options.old, folder) as network:
        network.up("--l1", "anvil", "--epoch-length", EPOCH, waits=True)  # release 0.1 has no --no-wait
        network.stop("services", PROVER)
        upgrade = Upgrade(network, options.new.resolve())
        upgrade.install()
        height = upgrade.activate()
        upgrade.replay()
        if not options.no_proof:
            upgrade.prove(height)
    shutil.rmtree(folder)
    print(f"upgraded without a lost block{'' if options.no_proof else ', and proven'}")


if __name__ == "__main__":
    main()
