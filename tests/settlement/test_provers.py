#!/usr/bin/env python3
"""The only validator with a worker begins the proof, although it is last in the rotation. The chain is a production
one, on which no deadline ends the turns of ten minutes. A heartbeat in the job store stands for the worker, so nothing
is proven. Usage: test_provers.py TANDEM [VALIDATORS]"""
import contextlib
import json
import pathlib
import re
import sqlite3
import sys
import time
import unittest

from tests.lib.anvil import Anvil
from tests.lib.counted import run_counted, say, skip_unless
from tests.lib.founded import Chain
from tests.lib.paths import ANVIL, scratch, secret
from tools.lib import abi, ports
from tools.lib.process import run
from tools.lib.waiting import until
from tools.lib.wallet import CHAIN_ID, Key, unsigned

COUNT = int(sys.argv.pop()) if len(sys.argv) > 2 else 4
TANDEM = pathlib.Path(sys.argv.pop()).resolve()
USER, OWNER = Key("a1" * 32), Key("a2" * 32).address
TURN_S = 600


def store(node):
    return contextlib.closing(sqlite3.connect(node.home / "data/jobs.db", timeout=60, isolation_level=None))


def worker_lives(node, seconds):
    with store(node) as jobs:
        jobs.execute("REPLACE INTO workers(name, alive) VALUES ('w', ?)", (int(1000 * (time.time() + seconds)),))


def first_job_s(node):
    with store(node) as jobs:
        return jobs.execute("SELECT min(added) / 1000.0 FROM jobs").fetchone()[0]


def shared(node, name) -> bytes | None:
    with contextlib.suppress(FileNotFoundError):
        return (node.home / "data/l1" / name).read_bytes()
    return None


def settling(node):
    return json.loads(shared(node, "status.json") or "{}")


def workers_row(node):
    rows = run(TANDEM, "doctor", "--home", node.home, "--json", code=None).json()
    return next(row for row in rows if row["check"] == "workers")


def found(chain):
    """Returns the genesis file. A transaction's proof is due as soon as its batch is committed."""
    deployer = secret(chain.folder / "deployer", "d0" * 32)
    l1 = "--l1", chain.l1.url, "--sender", deployer
    draft = chain.command("genesis", "new", "--name", "t", "--chain-id", CHAIN_ID, "--fee-vault", OWNER, *l1,
                          "--proven-within", "1s", "batch.blocksMin=16")
    chain.command("genesis", "add-account", USER.address, "1ether")
    base = ports.free_base(2)
    for _ in range(COUNT):
        node = chain.add(base)
        node.options["prover.mode"] = "cpu"
        node.init("--validator", "--owner", OWNER)
    chain.command("genesis", "add-validator", *(node.home / "registration.json" for node in chain.nodes))
    chain.l1.set_balance(re.search(r"^deployer +(0x\w+)", draft, re.M)[1], 1000 * abi.ETHER)
    chain.command("l1", "deploy", "--genesis", "genesis.json", *l1, "--l1.confirmations=latest", "--governor", OWNER,
                  "--no-council", "--open", "--home", chain.nodes[0].home)
    for node in chain.nodes:
        node.init()
    return json.loads((chain.folder / "genesis.json").read_text())


class Provers(unittest.TestCase):
    def test_the_only_prover_goes_first(self):
        l1 = self.enterContext(Anvil("--hardfork", "osaka", "--block-time", 1, "--gas-limit", 10**9,
                                     "--slots-in-an-epoch", 1))
        chain = self.enterContext(Chain(TANDEM, pathlib.Path(self.enterContext(scratch())) / "chain", l1))
        genesis = found(chain)
        nodes = {json.loads((node.home / "registration.json").read_text())["address"].lower(): node
                 for node in chain.nodes}
        for node in chain.nodes:
            node.start()
        l2 = chain.nodes[0].rpc
        sent = until("a transfer is taken", lambda: l2("eth_sendRawTransaction", USER.signed(unsigned(0, OWNER, 1))),
                     ignore=OSError)
        batch = until("the first batch ends", lambda: l2("tandem_getBatch", "0x0"), 300)
        self.assertLessEqual(int(l2("eth_getTransactionReceipt", sent)["blockNumber"], 16), int(batch["lastBlock"], 16))
        leader = l2("tandem_getLeader", batch["lastBlock"]).lower()
        last = sorted(nodes)[sorted(nodes).index(leader) - 1]
        prover, committer = nodes[last], nodes[leader]

        prover.start("settle", "--l1.resubmit_after=1h")
        until("the daemon has counted its workers", lambda: settling(prover).get("workers") == 0)
        self.assertIn("none is alive", workers_row(prover)["text"])
        worker_lives(prover, 3600)
        self.assertEqual(workers_row(prover), {"check": "workers", "good": True, "text": "1 alive"})
        until("no peer of the prover claims workers", lambda: shared(prover, "claims") == b"")
        committer.options["prover.mode"] = "off"
        committer.start("settle", "--l1.data=calldata")
        until("the leader hears the claim", lambda: shared(committer, "claims") == bytes.fromhex(last[2:] + "01"))

        begun_s = until("the first job", lambda: first_job_s(prover), TURN_S / 5)
        commit = l1.logs(genesis["l1"]["contract"], abi.topic(f"Committed(uint64,bytes32,{abi.BATCH})"))[0]
        committed_s = int(l1("eth_getBlockByNumber", commit["blockNumber"], False)["timestamp"], 16)
        say(f"the first job came {begun_s - committed_s:.1f} s after the commit, with {COUNT} validators")

        until("the leader names the prover", lambda: settling(committer)["lag"]["turn"].lower() == last)
        worker_lives(prover, -1)
        until("the claim ends with the worker", lambda: shared(committer, "claims") == b"")
        until("the plain order holds", lambda: settling(committer)["lag"]["turn"].lower() == leader)

        prover.stop("settle")  # as if its job store were one that the home does not name
        for age_s, text in (0, "2 alive"), (3600, "none is alive"):
            said = settling(prover) | {"workers": 2, "timeMs": int(1000 * (time.time() - age_s))}
            (prover.home / "data/l1/status.json").write_text(json.dumps(said))
            self.assertIn(text, workers_row(prover)["text"])


if __name__ == "__main__":
    skip_unless(ANVIL, "it needs anvil")
    sys.exit(run_counted(__name__))
