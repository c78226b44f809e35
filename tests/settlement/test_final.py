#!/usr/bin/env python3
"""The main job of the prover, as one does it by hand: a block of five transfers, executed, proven down to the final proof, and
accepted by the contract on a local L1.  Usage: test_final.py TANDEM NODE_MODULES"""
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

sys.dont_write_bytecode = True
ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "tests" / part) for part in ("settlement", "prover", "lint", "bench", "testnet")]

from blocks import write_runs, write_witness  # noqa: E402
from chain import Chain, Verifier, run  # noqa: E402
from counted import run_counted  # noqa: E402
from peer import find_program  # noqa: E402
from waiting import until  # noqa: E402

TANDEM, MODULES = sys.argv[1:]
del sys.argv[1:]
TANDEM = str(pathlib.Path(TANDEM).resolve())
ANVIL_KEY = "0xac0974bec39a17e36ba4a6b4d238ff944bacb478cbed5efcae784d7bf4f2ff80"  # its first account, known to all
STATEMENT_AT = 4 * (2 + 9 + 1) + 3  # a byte of the first word that a proof states


class Final(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.path = pathlib.Path(folder.name)

    def prover(self, *words, code=0):
        done = run(TANDEM, "prover", *words, "--home", self.path)
        self.assertEqual(done.returncode, code, done.stderr)
        return done

    def verifier(self):
        """An L1 with the contract, and the words that send a proof there."""
        self.assertEqual(run(TANDEM, "l1", "build", ROOT).returncode, 0)
        self.prover("contract", "--out", self.path / "key")
        (self.path / "sender").write_text(ANVIL_KEY)
        (self.path / "sender").chmod(0o600)
        chain = self.enterContext(Chain(MODULES))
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
        first = chain.request("eth_getLogs", [{"address": verifier.address, "fromBlock": "0x0"}])[0]
        sent = bytes.fromhex(chain.request("eth_getTransactionByHash", [first["transactionHash"]])["input"][2:])
        length = int.from_bytes(sent[36:68], "big")
        self.assertEqual(chain.receipt(verifier.header(sent[68:68 + length]))["status"], "0x1")
        self.assertEqual(chain.receipt(verifier.header(bytes(changed[:length])))["status"], "0x0")

    def test_a_block_reaches_l1(self):
        write_witness(TANDEM, self.path / "witness", 5)
        verifier, post = self.verifier()
        said = self.prover("run", self.path / "witness", "--out", self.path / "proof", *post).stdout
        self.check_accepted(said)
        self.assertLessEqual((self.path / "proof").stat().st_size, 300 << 10)
        count = ["eth_getTransactionCount", [verifier.chain.sender, "latest"]]
        before = verifier.chain.request(*count)
        again = self.prover("verify", self.path / "proof", *post).stdout
        self.assertEqual(again.splitlines()[-5:], said.splitlines()[-5:])
        self.assertEqual(verifier.chain.request(*count), before, "nothing is sent twice")
        self.check_changed(verifier, post)

    def test_two_blocks_become_one_proof(self):
        (self.path / "data").mkdir()
        runs = write_runs(TANDEM, self.path / "run", 2)
        last = re.search(r"prover get (\d+)", self.prover("batch", *runs).stdout)[1]
        worker = subprocess.Popen([TANDEM, "prover", "work", "--home", self.path])
        try:
            until("the last job is done", lambda: "done" in self.prover("list").stdout.splitlines()[-1], 1200)
        finally:
            worker.terminate()
            worker.wait(60)
        self.prover("get", last, "--out", self.path / "proof")
        self.check_accepted(self.prover("verify", self.path / "proof", *self.verifier()[1]).stdout)


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
