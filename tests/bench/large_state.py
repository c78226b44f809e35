"""Cold transfers on a state of 20 M leaves and on a small one, as in `make long-life` but without growing the state.

    python3 -m tests.bench.large_state BUILD FOLDER

FOLDER keeps the chains, 3 GB. A missing one is made first, in minutes: bench_state writes the leaves in bulk, with the
senders' between them. Each run continues its chain. The chains have no L1."""
import contextlib
import functools
import os
import random
import re
import shutil
import sqlite3
import sys
import time
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

from tests.bench.figures import kept, row
from tests.lib.founded import Chain, Node
from tests.lib.load import GENESIS, SENDERS, requests, transfers_a_second
from tests.lib.paths import scratch
from tools.lib import wallet
from tools.lib.ports import free_base
from tools.lib.process import run, thread_seconds
from tools.lib.rpc import batches
from tools.lib.waiting import wait_for

LARGE, SMALL = 20_000_000, SENDERS + 700  # leaves
FIRST_SENDER = 2**32
DATABASE = "data/chain.db"


class Figures(NamedTuple):
    rate: float  # transfers a second
    start_s: float  # after a kill, to a new final block
    memory_mib: float
    disk_mib: float


def start(node: Node) -> float:
    """Returns the seconds to a new final block, which needs this validator's vote."""
    began, known = time.monotonic(), len(node.log()) if (node.home / "start.log").exists() else 0
    node.options["storage.snapshot_blocks"] = 0
    node.start()
    height = wait_for("the node", lambda: node.check_alive() or node.rpc.height(), every=0.02)
    wait_for("a new block", lambda: node.check_alive() or node.rpc.height() > height
             and "block final" in node.log()[known:], every=0.02)
    return time.monotonic() - began


def forget(home: Path) -> None:
    """Drops its files from the system's cache, and the older states, whose size depends on the runs before."""
    for path in (*home.glob(f"{DATABASE}.window*"), *home.glob(f"{DATABASE}.past")):
        path.unlink()
    for path in filter(Path.is_file, home.rglob("*")):
        with open(path, "rb") as file:
            os.fsync(file.fileno())
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def bytes_in_use(home: Path) -> int:
    """Of the database and its folders, without SQLite's free pages."""
    with contextlib.closing(sqlite3.connect(home / DATABASE)) as database:
        pages, free, size = (database.execute(f"PRAGMA {name}").fetchone()[0]
                             for name in ("page_count", "freelist_count", "page_size"))
    return (pages - free) * size + sum(path.stat().st_size for path in home.glob(f"{DATABASE}.*/*"))


def was_cleaned(home: Path) -> bool:
    numbers = [int(path.name.split("-")[1]) for path in home.glob(f"{DATABASE}.pages/*")]
    return max(numbers) > len(numbers)


class Chains:
    """The homes in `folder`. The program `founder` makes their genesis and their rows."""

    def __init__(self, build: Path, founder: Path, folder: Path) -> None:
        self.build, self.founder, self.folder = build, founder, folder
        self.senders: list[wallet.Key] = []

    @contextlib.contextmanager
    def node(self, tandem: Path, home: Path) -> Iterator[Node]:
        """It ends by a kill, so the next start has the last blocks' changes to apply."""
        with scratch() as folder, Chain(tandem, folder / "founder") as chain:
            node = chain.add(free_base())
            node.home = home
            yield node

    def keys(self, node: Node) -> list[wallet.Key]:
        """The senders, with the nonces that they have there."""
        self.senders = self.senders or wallet.keys(node.rpc, FIRST_SENDER, SENDERS)
        nonces = node.rpc.many("eth_getTransactionCount", [[sender.address, "latest"] for sender in self.senders])
        for sender, nonce in zip(self.senders, nonces):
            sender.nonce = int(nonce, 16)
        return self.senders

    def transfers(self, node: Node, leaves: int) -> list[bytes]:
        """To random accounts: every fourth leaf is one, unless it is a sender's."""
        recipients = range(SENDERS + 103 if leaves == SMALL else 3, leaves, 4)
        return requests(node, self.senders,
                        lambda: "0x77000000" + random.choice(recipients).to_bytes(16, "little").hex())

    def found(self, home: Path) -> None:
        with Chain(self.founder, home.parent / "founder") as chain:
            base, rich = free_base(), wallet.Key(0xf00d)
            node, *absent = (chain.add(base) for _ in range(4))
            chain.found({node: 10**4} | dict.fromkeys(absent, 1), [rich.address], GENESIS)
            start(node)
            raws = wallet.sign_many(node.rpc, [(rich, key.address, 10**19, 21000, b"") for key in self.keys(node)])
            for body in batches("eth_sendRawTransaction", [[raw] for raw in raws]):
                transfers_a_second(node, [body], [rich])
            node.stop()
        forget(node.home)
        with contextlib.closing(sqlite3.connect(node.home / DATABASE)) as database, database:
            database.execute("DELETE FROM keys")
        node.home.rename(home)

    def enlarge(self, leaves: int, home: Path) -> None:
        shutil.copytree(kept(self.folder / "founded", self.found), home)
        run(self.build / "tests/bench/bench_state", "--enlarge", home / DATABASE, leaves, timeout=None)

    def convert(self, leaves: int, home: Path) -> None:
        """A large state then takes transfers until its page log has been cleaned."""
        shutil.copytree(self.home(leaves), home)
        with self.node(self.build / "tandem", home) as node:
            node.command("db", "convert", "--to", "log")
            start(node)
            senders = self.keys(node)
            while leaves != SMALL and not was_cleaned(home):
                transfers_a_second(node, self.transfers(node, leaves), senders)

    def home(self, leaves: int, form: str = "rows") -> Path:
        make = self.enlarge if form == "rows" else self.convert
        return kept(self.folder / f"node-{leaves}-{form}", functools.partial(make, leaves))

    def measure(self, tandem: Path, leaves: int, form: str = "rows") -> Figures:
        """The start and the transfers read the state from the disk."""
        with self.node(tandem, self.home(leaves, form)) as node:
            start(node)
            senders, bodies = self.keys(node), self.transfers(node, leaves)
            node.kill()
            forget(node.home)
            start_s, pid = start(node), node.processes["start"].pid
            wait_for("the map of keys", lambda: all(name != "keys" for _, name in thread_seconds(pid)))
            rate = transfers_a_second(node, bodies, senders)
            added = node.metric("state_leaves") - leaves  # the chain itself adds a few
            assert 0 <= added < SENDERS // 100, f"the recipients had leaves, but {added:.0f} are new"
            peak_kib = int(re.findall(r"VmHWM:\s+(\d+)", node.proc("status"))[0])
        return Figures(rate, start_s, peak_kib / 2**10, bytes_in_use(node.home) / 2**20)


def cold_rates(build: Path, folder: Path) -> tuple[float, float]:
    """Transfers a second in rows: on the large state, and on the small one."""
    tandem = build.resolve() / "tandem"
    chains = Chains(tandem.parent, tandem, folder.resolve())
    return chains.measure(tandem, LARGE).rate, chains.measure(tandem, SMALL).rate


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    large, small = cold_rates(Path(sys.argv[1]), Path(sys.argv[2]))
    row(f"cold transfers a second: {large:,.0f} over {small:,.0f}", f"{large / small:.0%}", ">= 70 %",
        large >= 0.7 * small)
