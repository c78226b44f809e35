"""Cold transfers on a state of 20 M leaves and on a small one, as in `make long-life` but without growing the state.

    python3 -m tests.bench.large_state BUILD FOLDER

FOLDER keeps the two chains, 3 GB. If it is missing they are made first, in minutes: bench_state writes the leaves in
bulk, with the senders' between them. Each run starts a node on a copy. The chains have no L1."""
import contextlib
import os
import random
import shutil
import sqlite3
import sys
from pathlib import Path

from tests.bench.figures import row
from tests.lib import wallet
from tests.lib.founded import Chain, Node
from tests.lib.load import GENESIS, SENDERS, requests, transfers_a_second
from tests.lib.paths import scratch
from tests.lib.ports import free_base
from tests.lib.process import run
from tests.lib.rpc import batches
from tests.lib.waiting import wait_for

# The leaves of each chain that are accounts to send to; the last is the tree's last.
RECIPIENTS = {"large": range(3, 20_000_000, 4), "small": range(SENDERS + 103, SENDERS + 700, 4)}
FIRST_SENDER = 2**32
DATABASE = "data/chain.db"


def start(node: Node) -> list[wallet.Key]:
    """Returns the senders."""
    node.options["storage.snapshot_blocks"] = 0
    node.start()
    height = wait_for("the node", lambda: node.check_alive() or node.rpc.height())
    wait_for("a new block", lambda: node.check_alive() or node.rpc.height() > height)
    return wallet.keys(node.rpc, FIRST_SENDER, SENDERS)


def make_chains(build: Path, state: Path) -> None:
    with scratch(dir=state.parent) as folder, Chain(build / "tandem", folder / "founder") as chain:
        base, rich = free_base(), wallet.Key(0xf00d)
        node, *absent = (chain.add(base) for _ in range(4))
        chain.found({node: 10**4} | dict.fromkeys(absent, 1), [rich.address], GENESIS)
        raws = wallet.sign_many(node.rpc, [(rich, sender.address, 10**19, 21000, b"") for sender in start(node)])
        for body in batches("eth_sendRawTransaction", [[raw] for raw in raws]):
            transfers_a_second(node, [body], [rich])
        node.stop()
        for window in node.home.glob(f"{DATABASE}.window*"):
            window.unlink()
        with contextlib.closing(sqlite3.connect(node.home / DATABASE)) as database, database:
            database.execute("DELETE FROM keys")
        for name, recipients in RECIPIENTS.items():
            home = shutil.copytree(node.home, folder / "made" / name)
            run(build / "tests/bench/bench_state", "--enlarge", home / DATABASE, recipients.stop, timeout=3600)
        (folder / "made").rename(state)


def copy_in_pages(source: str, target: str) -> None:
    """Larger writes would leave larger units in the kernel's cache than a node's own do."""
    with open(source, "rb") as reader, open(target, "wb", buffering=0) as writer:
        shutil.copyfileobj(reader, writer, 4096)
        os.fsync(writer.fileno())
    shutil.copymode(source, target)


def cold_rate(build: Path, state: Path, name: str, form: str) -> float:
    recipients, rng = RECIPIENTS[name], random.Random(1)

    def recipient() -> str:
        return "0x77000000" + rng.choice(recipients).to_bytes(16, "little").hex()

    with scratch(dir=state.parent) as folder, Chain(build / "tandem", folder / name) as chain:
        node = chain.add(free_base())
        shutil.copytree(state / name, node.home, copy_function=copy_in_pages)
        if form == "log":
            node.command("db", "convert", "--to", form)
        senders = start(node)
        rate: float = transfers_a_second(node, requests(node, senders, recipient), senders)
        assert node.metric("state_leaves") == recipients.stop, "all recipients had a leaf"
    row(f"cold transfers a second, {recipients.stop:,} leaves", f"{rate:.0f}")
    return rate


def cold_rates(build: Path, state: Path, form: str = "rows") -> tuple[float, float]:
    """Transfers a second on the large state, and on the small one."""
    build, state = build.resolve(), state.resolve()
    if not state.exists():
        make_chains(build, state)
    return cold_rate(build, state, "large", form), cold_rate(build, state, "small", form)


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    large, small = cold_rates(Path(sys.argv[1]), Path(sys.argv[2]))
    row("the large state's share", f"{large / small:.0%}", ">= 70 %", large >= 0.7 * small)
