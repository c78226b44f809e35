#!/usr/bin/env python3
"""The main job of the prover, as one does it by hand: a block of five transfers, executed, proven down to the final proof, and
accepted by the contract on a local L1.  Usage: test_final.py TANDEM"""
import re
import sys
import unittest

from tests.lib.anvil import build_contracts
from tests.lib.blocks import write_runs, write_witness
from tests.lib.counted import run_counted
from tests.lib.paths import scratch, secret
from tests.settlement.chain import Chain, Verifier
from tools.lib.process import Process, run
from tools.lib.wallet import FIRST_KEY

TANDEM = sys.argv.pop()
STATEMENT_AT = 4 * (2 + 9 + 1) + 3  # a byte of the first word that a proof states


class Final(unittest.TestCase):
    def setUp(self):
        self.path = self.enterContext(scratch())

    def prover(self, *words, code=0):
        return run(TANDEM, "prover", *words, "--home", self.path, code=code, timeout=None)

    def verifier(self):
        """An L1 with the contract, and the words that send a proof there."""
        build_contracts(TANDEM)
        self.prover("contract", "--out", self.path / "key")
        secret(self.path / "sender", FIRST_KEY)
        chain = self.enterContext(Chain())
        verifier = Verifier(chain, chain.checks(), "final", (self.path / "key").read_bytes())
        return verifier, ["--onchain", "--l1", chain.url, "--verifier", verifier.address, "--sender", self.path / "sender"]

    def check_accepted(self, said):
        print(said)
        self.assertIn("accepted", said)
        gas = [int(line.split()[-2]) for line in said.splitlines() if line.endswith(" gas")]
        self.assertEqual(len(gas), 4)
        self.assertLess(max(gas), 1 << 24, "above L1's cap")
        self.assertLessEqual(sum(gas), 10_600_000)

    def check_changed(self, verifier, post):
        """One bit of the statement: refused here, and by the contract when it is sent all the same."""
        chain, changed = verifier.chain, bytearray((self.path / "proof").read_bytes())
        changed[STATEMENT_AT] ^= 1
        (self.path / "changed").write_bytes(changed)
        self.assertIn("not valid", self.prover("verify", self.path / "changed", *post, code=1).stderr)
        first = chain("eth_getLogs", {"address": verifier.address, "fromBlock": "0x0"})[0]
        sent = bytes.fromhex(chain("eth_getTransactionByHash", first["transactionHash"])["input"][2:])
        length = int.from_bytes(sent[36:68], "big")
        self.assertEqual(chain.receipt(verifier.header(sent[68:68 + length]))["status"], "0x1")
        self.assertEqual(chain.receipt(verifier.header(bytes(changed[:length])))["status"], "0x0")

    def test_a_block_reaches_l1(self):
        write_witness(TANDEM, self.path / "witness", 5)
        verifier, post = self.verifier()
        said = self.prover("run", self.path / "witness", "--out", self.path / "proof", *post).stdout
        self.check_accepted(said)
        self.assertLessEqual((self.path / "proof").stat().st_size, 300 << 10)
        before = verifier.chain.nonce(verifier.chain.sender)
        again = self.prover("verify", self.path / "proof", *post).stdout
        self.assertEqual(again.splitlines()[-5:], said.splitlines()[-5:])
        self.assertEqual(verifier.chain.nonce(verifier.chain.sender), before, "nothing is sent twice")
        self.check_changed(verifier, post)

    def test_two_blocks_become_one_proof(self):
        (self.path / "data").mkdir()
        runs = write_runs(TANDEM, self.path / "run", 2)
        last = re.search(r"prover get (\d+)", self.prover("batch", *runs).stdout)[1]
        with Process(TANDEM, "prover", "work", "--home", self.path) as worker:
            worker.until("the last job is done", lambda: "done" in self.prover("list").stdout.splitlines()[-1], 1200, 1)
        self.prover("get", last, "--out", self.path / "proof")
        self.check_accepted(self.prover("verify", self.path / "proof", *self.verifier()[1]).stdout)


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
