#!/usr/bin/env python3
"""`tandem prover` as a shell sees it: one real proof of the hello guest, then everything one does with proofs.
Usage: test_cli.py TANDEM HELLO_ELF OTHER_ELF"""
import json
import re
import sys
import unittest

from tests.lib.counted import run_counted
from tests.lib.paths import FIXTURES, scratch
from tools.lib.process import run

OLD = FIXTURES / "release-0.1/proofs"
# The end of the development set-up: G2's generator, and τ times that.
G2 = ("13e02b6052719f607dacd3a088274f65596bd0d09920b61ab5da61bbdc7f5049334cf11213945d57e5ac7d055d042b7e"
      "024aa2b2f08f0a91260805272dc51051c6e47ad4fa403b02b4510b647ae3d1770bac0326a805bbefd48056c8c121bdb8"
      "0606c4a02ea734cc32acd2b02bc28b99cb3e287e85a763af267492ab572e99ab3f370d275cec1da1aaa9075ff05f79be"
      "0ce5d527727d6e118cc9cdc6da2e351aadfd9baa8cbdd3a76d429a695160d12c923ac9cc3baca289e193548608b82801")
TAU = ("178019f4da71a59331a41021bfdedfaae279c30afab0609fa8b568a0533a73a728ce16d4b353624bba602d0d6bbc4bd3"
       "03e2dd979f415499d0aa0e77f8d0f35c230a4f0827be977fc6c59c7cbe3e7d5789aa31da3a94b1bc7e29d17dfadc458f"
       "0d462db638cb2c647ca305ec1ecda0f2ea337ff744c116721b1d6b65a6127a4b257663726e0e31087dc3677907ba95cd"
       "1985534155c03e8f29e827956353eaf16c6c4e950de3313672cf58f3623903a355b393d04068e11d87f26d88ca0c40e5")
OTHER_ELF = sys.argv.pop()
HELLO_ELF = sys.argv.pop()
TANDEM = sys.argv.pop()


class Prover(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.path = cls.enterClassContext(scratch())
        (cls.path / "input").write_bytes(b"hello, proof")
        cls.proof = cls.path / "proof"
        cls.made = cls.prover("run", cls.path / "input", "--elf", HELLO_ELF, "--out", cls.proof)

    @classmethod
    def prover(cls, *arguments):
        return run(TANDEM, "prover", *arguments, "--home", cls.path / "home", code=None, timeout=300)

    def refused(self, code, text, *arguments):
        done = self.prover(*arguments)
        self.assertEqual((done.returncode, done.stdout), (code, ""), done.stderr)
        self.assertIn(text, done.stderr)
        self.assertLessEqual(done.stderr.count("\n"), 3)

    def test_a_proof_shows_what_the_emulator_gives(self):
        self.assertEqual(self.made.returncode, 0, self.made.stderr)
        told = json.loads(run(TANDEM, "guest", "run", self.path / "input", "--elf", HELLO_ELF, "--json").stdout)
        output = "0x" + "".join(f"{word:08x}" for word in told["output"])
        self.assertIn(f"output {output}\n", self.made.stdout)
        done = self.prover("verify", self.proof, "--elf", HELLO_ELF)
        self.assertEqual((done.returncode, done.stdout), (0, f"valid; output {output}\n"), done.stderr)
        told = self.prover("inspect", self.proof).stdout
        self.assertIn(f"output   {output}", told)
        self.assertIn(self.prover("keys", "--elf", HELLO_ELF).stdout.strip(), told)

    def test_what_is_not_this_program_s_proof_is_refused(self):
        self.refused(1, "another program", "verify", self.proof, "--elf", OTHER_ELF)
        self.refused(1, "other parameters", "verify", self.proof, "--elf", HELLO_ELF, "--set", "S")
        bent = bytearray(self.proof.read_bytes())
        bent[16 + 4 * (12 + 40)] ^= 1  # in the output
        (self.path / "bent").write_bytes(bent)
        self.refused(1, "not valid", "verify", self.path / "bent", "--elf", HELLO_ELF)
        self.refused(1, "not a proof", "verify", self.path / "input", "--elf", HELLO_ELF)
        self.refused(1, "is no proof", "inspect", self.path / "input")

    def test_a_stored_wrap(self):
        wrap, setup = FIXTURES / "wrap.proof", ("--setup", "development")
        self.assertIn("valid; output 0x1ffbbff7", self.prover("verify", wrap, *setup).stdout)
        self.assertIn(self.prover("keys", *setup).stdout.split()[-1], self.prover("inspect", wrap).stdout)
        self.refused(66, "201,326,980 bytes", "verify", wrap)
        whole = wrap.read_bytes()
        for changed in (whole[:-1], whole + b"\0", whole[:43] + b"\0" + whole[44:]):
            (self.path / "changed").write_bytes(changed)
            self.refused(1, "not valid", "verify", self.path / "changed", *setup)

    def test_a_bad_set_up_is_refused_by_name_before_any_work(self):
        file, size = self.path / "powers", 201_326_980
        for tau, length, why in ((TAU, size, "it is changed: its SHA-256"), (G2, size, "it is of another ceremony"),
                                 (TAU, size - 1, "it is too short"), (TAU, size + 1, "it is too long")):
            with open(file, "wb") as out:
                out.write(bytes([20]))
                out.seek(size - 384)
                out.write(bytes.fromhex(G2 + tau))
                out.truncate(length)
            self.refused(78, f"{file}: {why}", "final", self.path / "input", "--wrap", "--setup", file)
        self.refused(66, "No such file", "work", "--setup", self.path / "lost")

    def test_a_file_that_is_cut_short_is_refused(self):
        (self.path / "short").write_bytes(self.proof.read_bytes()[:-4])
        self.refused(1, "truncated", "verify", self.path / "short", "--elf", HELLO_ELF)
        self.refused(1, "only the beginning", "inspect", self.path / "short")

    def test_an_image_of_release_0_1_is_proven(self):
        image, proof = OLD / "hello-guest.elf", self.path / "old image"
        made = self.prover("run", self.path / "input", "--elf", image, "--out", proof)
        self.assertEqual(made.stdout.splitlines()[:1], self.made.stdout.splitlines()[:1], made.stderr)
        self.assertEqual(self.prover("verify", proof, "--elf", image).returncode, 0)

    def test_proofs_of_release_0_1_verify(self):
        for name, image in (("execution", []), ("last", []), ("final", []), ("hello", ["--elf", OLD / "hello-guest.elf"])):
            proof = OLD / f"{name}.proof"
            output = self.prover("inspect", proof).stdout.split("output   ")[1].split()[0]
            done = self.prover("verify", proof, *image)
            self.assertEqual((done.returncode, done.stdout), (0, f"valid; output {output}\n"), done.stderr)
        bent = bytearray((OLD / "execution.proof").read_bytes())
        bent[60] ^= 1  # in the output
        (self.path / "old bent").write_bytes(bent)
        self.refused(1, "not valid", "verify", self.path / "old bent")
        self.refused(1, "name its image with --elf", "verify", OLD / "hello.proof")
        self.refused(1, "other parameters", "verify", OLD / "execution.proof", "--set", "S")

    def test_the_bench_tells_what_a_cell_costs(self):
        done = self.prover("bench", self.path / "input", "--elf", OTHER_ELF, "--json")
        self.assertEqual(done.returncode, 0, done.stderr)
        told = json.loads(done.stdout)
        [run] = told["runs"]
        self.assertAlmostEqual(told["ns_per_padded_cell"] * run["cells"] / 1e9 / run["core_seconds"], 1, places=3)
        self.assertEqual((told["join"], told["block"], run["proofs"]), (None, None, 1))
        self.assertIsNone(told["advised_in_flight"])  # the CPU makes one proof at a time
        self.refused(64, "--gas-rate is 1 ..", "bench", "--gas-rate", "fast")

    def test_the_capacity_is_twice_the_rate_of_the_dearest_loop(self):
        blocks, witness = self.path / "empty.json", self.path / "empty.witness"
        blocks.write_text('{"chain": {"version": "0x2"}, "pre": {}, "blocks": [{"transactions": []}]}')
        run(TANDEM, "exec", "block", blocks, "--witness", witness)
        said = self.prover("bench", witness, "--gas-rate", "210000000").stdout
        cores, threads = re.search(r"planning them needs (\S+) cores .* prover.plan_threads of (\d+)", said).groups()
        self.assertTrue(0 < float(cores) <= int(threads) <= float(cores) + 1, said)
        table, last = said.split("native units/s\n")[1].split("\n\n")
        cells, rates = zip(*(map(int, line.split()[-2:]) for line in table.splitlines()))
        self.assertAlmostEqual(int(last.split(": ")[1].split()[0]), 2 * rates[cells.index(max(cells))], delta=2)
        self.assertTrue(10 < cells[0] < 25 and 140 < max(cells) < 170, cells)

    def test_what_the_contract_cannot_take_costs_nothing(self):
        on = ["--l1", "http://127.0.0.1:1", "--verifier", "0x" + "11" * 20, "--sender", self.path / "key", "--elf", HELLO_ELF]
        self.refused(64, "go with --onchain", "verify", self.proof, *on)
        self.refused(64, "--onchain needs", "verify", self.proof, "--onchain", *on[:2])
        done = self.prover("verify", self.proof, "--onchain", *on)
        self.assertEqual(done.returncode, 1)
        self.assertIn("contracts verify set F only", done.stderr)

    def test_every_set_is_secure(self):
        done = self.prover("security")
        self.assertEqual((done.returncode, done.stderr), (0, ""))
        for name in "BSF":
            self.assertIn(f"set {name}, ", done.stdout)

    def test_mistakes_are_explained(self):
        bare = run(TANDEM, "prover", code=None)
        self.assertEqual(bare.returncode, 64)
        self.assertIn("a subcommand is missing", bare.stderr)
        self.refused(64, "INPUT", "run")
        self.refused(64, "--set is B, S, F or O", "run", self.path / "input", "--elf", HELLO_ELF, "--set", "X")
        self.refused(66, "cannot open", "run", self.path / "nothing", "--elf", HELLO_ELF)
        self.refused(78, "not an ELF file", "run", self.path / "input", "--elf", self.path / "input")
        self.refused(64, "usage: tandem prover batch WITNESS", "batch")
        again = self.prover("run", self.path / "input", "--elf", HELLO_ELF, "--out", self.proof)
        self.assertEqual(again.returncode, 73, again.stderr)
        self.refused(73, "No such file", "run", self.path / "input", "--elf", HELLO_ELF, "--out", self.path / "no/proof")


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
