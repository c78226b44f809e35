#!/usr/bin/env python3
"""On an idle production chain, a validator that begins from a snapshot makes the proof that it needs due. No worker
runs, so nothing is proven. Usage: test_lacking.py TANDEM"""
import json
import pathlib
import re
import shutil
import sys
import unittest

from tests.lib.anvil import Anvil
from tests.lib.counted import run_counted, skip_unless
from tests.lib.founded import Chain
from tests.lib.paths import ANVIL, scratch, secret
from tools.lib import abi, ports
from tools.lib.waiting import until
from tools.lib.wallet import CHAIN_ID, FRIEND

TANDEM = pathlib.Path(sys.argv.pop()).resolve()
EVERY = 64  # blocks of an epoch, of the longest batch, and between snapshots
PATIENCE_S = 300


def found(chain):
    l1 = "--l1", chain.l1.url, "--sender", secret(chain.folder / "deployer", "d0" * 32)
    draft = chain.command("genesis", "new", "--name", "t", "--chain-id", CHAIN_ID, "--fee-vault", FRIEND, *l1,
                          "batch.blocksMin=16", f"batch.blocksMax={EVERY}", f"epochLength={EVERY}",
                          "blockIntervalMs=200")
    base = ports.free_base(2)
    for _ in range(4):
        chain.add(base).init("--validator", "--owner", FRIEND)
    chain.command("genesis", "add-validator", *(node.home / "registration.json" for node in chain.nodes))
    chain.l1.set_balance(re.search(r"^deployer +(0x\w+)", draft, re.M)[1], 1000 * abi.ETHER)
    chain.command("l1", "deploy", "--genesis", "genesis.json", *l1, "--l1.confirmations=latest", "--governor", FRIEND,
                  "--no-council", "--open", "--home", chain.nodes[0].home)
    for node in chain.nodes:
        node.init()
        node.options |= {"storage.snapshot_blocks": EVERY, "prover.takeover_after": "0s"}


def settling(node):
    return json.loads((node.home / "data/l1/status.json").read_text())


class Lacking(unittest.TestCase):
    def test_a_validator_from_a_snapshot_makes_a_proof_due(self):
        l1 = self.enterContext(Anvil("--hardfork", "osaka", "--block-time", 1, "--gas-limit", 10**9,
                                     "--slots-in-an-epoch", 1))
        chain = self.enterContext(Chain(TANDEM, pathlib.Path(self.enterContext(scratch())) / "chain", l1))
        found(chain)
        prover, joiner = chain.nodes[:2]
        prover.options["prover.mode"] = "cpu"
        for node in chain.nodes:
            node.start()
        prover.start("settle", "--l1.data=calldata", "--l1.resubmit_after=1s")
        # A shorter chain would be fetched block by block.
        until("three epochs are committed", lambda: settling(prover)["lastBlock"]["committed"] >= 3 * EVERY,
              PATIENCE_S, ignore=(OSError, KeyError))
        # A new chain's first batches may have transactions, whose proof is due only within the hour.
        self.assertIn(settling(prover)["lag"]["reason"], ("empty", "transaction"))
        self.assertIsNone(settling(prover)["proving"])

        joiner.stop()
        shutil.rmtree(joiner.home / "data/l1")
        for path in joiner.home.glob("data/chain.db*"):
            shutil.rmtree(path) if path.is_dir() else path.unlink()
        joiner.start()
        until("it fetches a snapshot", lambda: "fetching state" in joiner.log(), PATIENCE_S)
        height = int(re.findall(r"fetching state .*h=(\d+)", joiner.log())[-1])
        first, last = until("a proof", lambda: (settling(prover)["proving"] or {}).get("batches"), 60)
        self.assertEqual((settling(prover)["lag"]["reason"], first), ("snapshot", 0))
        self.assertGreaterEqual(int(prover.rpc("tandem_getBatch", hex(last))["lastBlock"], 16), height)


if __name__ == "__main__":
    skip_unless(ANVIL, "it needs anvil")
    sys.exit(run_counted(__name__))
