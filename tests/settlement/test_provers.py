#!/usr/bin/env python3
"""The only validator with a worker begins the proof, although it is last in the rotation and turns take ten minutes.
A heartbeat in the job store stands for the worker, so nothing is proven. Usage: test_provers.py TANDEM [VALIDATORS]"""
import contextlib
import json
import shutil
import sqlite3
import sys
import time
import unittest

from tests.lib.counted import run_counted, say, skip_unless
from tests.lib.network import NODES, PROVER, Network, settle_service
from tests.lib.paths import ANVIL
from tools.lib.abi import BATCH
from tools.lib.process import run
from tools.lib.waiting import until

COUNT = int(sys.argv.pop()) if len(sys.argv) > 2 else NODES
TANDEM = sys.argv.pop()


def worker_lives(home, seconds):
    with contextlib.closing(sqlite3.connect(home / "data/jobs.db", timeout=60)) as store, store:
        store.execute("REPLACE INTO workers(name, alive) VALUES ('w', ?)", (int(1000 * (time.time() + seconds)),))


def first_job_s(home):
    with contextlib.closing(sqlite3.connect(home / "data/jobs.db", timeout=60)) as store:
        return store.execute("SELECT min(added) / 1000.0 FROM jobs").fetchone()[0]


def claims(home):
    """The validators that its node lists, with their claims."""
    with contextlib.suppress(FileNotFoundError):
        listed = (home / "data/l1/claims").read_bytes()
        return {"0x" + listed[at:at + 20].hex(): listed[at + 20] for at in range(0, len(listed), 21)}
    return None


def workers_row(home):
    rows = run(TANDEM, "doctor", "--home", home, "--json", "--prover.mode=cpu", code=None).json()
    return next(row for row in rows if row["check"] == "workers")


class Provers(unittest.TestCase):
    def test_the_only_prover_goes_first(self):
        net = self.enterContext(Network(TANDEM))
        net.up_with_l1("-n", COUNT, "--prover", "cpu", "--filler", "off", "--block-interval", 60 * COUNT)
        for service in PROVER, *map(settle_service, range(COUNT)):
            net.stop("services", service)
        net.await_contracts()
        batch = until("the first batch ends", lambda: net.l2("tandem_getBatch", "0x0"))
        genesis = json.loads((net.home() / "genesis.json").read_text())
        addresses = [one["address"].lower() for one in genesis["validators"]]
        order = sorted(addresses)
        leader = net.l2("tandem_getLeader", batch["lastBlock"]).lower()
        last = order[order.index(leader) - 1]
        prover, committer = addresses.index(last), addresses.index(leader)

        net.stop("processes", prover)  # it executes all blocks again, and this time records their witnesses
        shutil.rmtree(net.home(prover) / "data/l1")
        for path in net.home(prover).glob("data/chain.db*"):
            path.rename(net.folder / path.name)
        net.restart_node(prover, "--prover.mode=cpu")
        net.restart_settle(prover, "--prover.mode=cpu", "--prover.takeover_after=10m", "--l1.resubmit_after=1h")
        until("the daemon has counted its workers", lambda: (net.home(prover) / "data/jobs.db").exists()
              and net.settling(net.home(prover)).get("workers") == 0)
        self.assertIn("none is alive", workers_row(net.home(prover))["text"])
        worker_lives(net.home(prover), 3600)
        self.assertEqual(workers_row(net.home(prover)), {"check": "workers", "good": True, "text": "1 alive"})
        until("the prover's node has a list", lambda: claims(net.home(prover)) == {})
        net.restart_settle(committer, "--prover.mode=off", "--prover.takeover_after=10m")
        until("the leader hears the claim", lambda: claims(net.home(committer)) == {last: 1})

        net.await_commit(1)
        commit = net.events(f"Committed(uint64,bytes32,{BATCH})")[0]
        begun_s = until("the first job", lambda: first_job_s(net.home(prover)))
        committed_s = int(net.l1("eth_getBlockByNumber", commit["blockNumber"], False)["timestamp"], 16)
        say(f"the first job came {begun_s - committed_s:.1f} s after the commit, with {COUNT} validators")

        def turn():
            return net.settling(net.home(committer))["lag"]["turn"].lower()
        until("the leader names the prover", lambda: turn() == last)
        worker_lives(net.home(prover), -1)
        until("the claim ends with the worker", lambda: claims(net.home(committer)) == {})
        until("the plain order holds", lambda: turn() == leader)


if __name__ == "__main__":
    skip_unless(ANVIL, "it needs anvil")
    sys.exit(run_counted(__name__))
