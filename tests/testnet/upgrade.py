#!/usr/bin/env python3
"""`make upgrade`: a running network of release 0.1 with unproven batches is upgraded node by node, as
docs/operate/upgrade.md tells operators to, and ends on protocol version 4. No block is lost, a new node replays the
chain from genesis to the same hashes, and one proof takes all batches of version 1 and the first of version 2 to L1."""
import pathlib
from typing import Any

from tests.lib.anvil import cast
from tests.lib.counted import check, expect
from tests.lib.exits import serve
from tests.lib.network import EPOCH, NODES, PROVER, SETTLE, Network
from tests.lib.paths import ROOT
from tests.lib.proofs import prove
from tests.lib.walk import arguments, network, play
from tools.lib.waiting import until, wait_for
from tools.lib.wallet import FIRST_KEY, PAYEE


class Walk:
    def __init__(self, net: Network, new: pathlib.Path) -> None:
        self.net, net.tandem = net, new
        self.seen: dict[int, tuple[str, str]] = {}  # hash and state of each block, as first shown by any node
        self.sent: list[str] = []

    def compare(self, node: int) -> None:
        for height in range(self.net.height(node) + 1):
            block = self.net.rpc(node).block(height)
            shown = block["hash"], block["stateRoot"]
            expect(shown, self.seen.setdefault(height, shown), f"block {height} of n{node}")

    def transfer(self, node: int) -> Any:
        """Through that node, until all have it."""
        tx = cast("send", PAYEE, "--value", 1, "--private-key", FIRST_KEY, "-r", self.net.rpc(node), "--async")
        self.sent.append(tx)
        return [self.net.rpc(i).receipt(tx) for i in range(NODES)][0]

    def restart(self, node: int, *options: object) -> None:
        self.compare(node)
        self.net.restart_node(node, *options)
        head = self.net.height((node + 1) % NODES)
        until(f"n{node} is back", lambda: self.net.head(node) > head + 2)
        self.transfer(node)

    def protocol(self, node: int) -> Any:
        return self.net.run_at(node, "status", "--json").result()["protocol"]

    def l1(self, *words: object, code: int = 0) -> Any:
        return self.net.run_at(0, "l1", *words, "--json", code=code).result(code)

    def l1_upgrade(self) -> Any:
        return self.l1("upgrade", "--wait", "--source", ROOT, "--sender", self.net.dir / "l1/deployer")

    def install(self) -> None:
        self.transfer(0)
        wait_for("a batch on L1", lambda: self.net.reached("committed"))
        for node in reversed(range(NODES)):
            self.net.stop("services", SETTLE + node)
            self.restart(node)
            self.net.restart_settle(node)
            check(self.protocol(node)["version"] == 1, f"n{node} runs the new release on version 1")

    def activate(self) -> None:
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
            wait_for(f"version 2 on n{node}", lambda: self.protocol(node)["version"] == 2)
        receipt = self.transfer(0)
        check(int(receipt["gasUsed"], 16) == 21000, "version 2 is active: a transfer uses 21,000 gas")
        self.height = int(receipt["blockNumber"], 16)
        wait_for("its batch on L1", lambda: self.net.reached("committed") >= self.height)
        check(self.l1_upgrade()["next"] == "activate", "version 1 stays usable until version 2 is finalized")

    def raise_again(self) -> None:
        for node in range(NODES):
            self.restart(node, "--upgrade.version=4")
        wait_for("version 4", lambda: self.protocol(0)["version"] == 4)
        height = int(self.transfer(0)["blockNumber"], 16)
        check(self.net.await_commit(height), "the same upgrade has let the chain go on to version 4")

    def replay(self) -> None:
        home = self.net.dir / "replay"
        self.net.run("init", "--home", home, "--genesis", self.net.home() / "genesis.json")
        follower = serve(self.net, home, "--node.role=follower", "--storage.snapshot_blocks=0",
                         "--storage.min_free_bytes=0", node=NODES)
        head = self.net.height()
        wait_for("the new node has caught up", lambda: self.net.head(NODES) >= head)
        for node in range(NODES + 1):
            self.compare(node)
        paid = self.net.rpc(NODES).balance(PAYEE)
        check(paid == len(self.sent), f"replay from genesis gives the same {head} blocks, with all {paid} transfers")
        follower.stop()

    def end_version_1(self) -> None:
        batch = self.net.l2("tandem_getBatch", {"blockNumber": hex(self.height)})
        prove(self.net, batches=int(batch["number"], 16) + 1)
        state = self.net.wait_finalized(self.height)
        check(self.l1("status")["finalized"] >= 3, f"L1 has finalized both versions, up to the state {state}")
        wait_for("version 1 is disabled", lambda: self.l1_upgrade()["next"] == "nothing")
        check(self.l1("status")["versions"] == [2, 3, 4], "the hub no longer takes version 1")


def main() -> None:
    options = arguments(__doc__, "old", "tandem")
    with network(options) as net:
        net.up("--epoch-length", EPOCH, waits=True)  # release 0.1 has no --no-wait
        net.stop("services", PROVER)
        walk = Walk(net, options.tandem)
        play(walk.install, walk.activate, walk.raise_again, walk.replay, *([walk.end_version_1] if net.proves else []))


if __name__ == "__main__":
    main()
