#!/usr/bin/env python3
"""`tandem testnet` as far as no block has to be made: mistakes, empty folders, a port in use, what `up`
writes.  Usage: test_commands.py TANDEM"""
import json
import os
import socket
import sys
import unittest

from tests.lib.counted import run_counted
from tests.lib.paths import ROOT, scratch
from tools.lib.ports import free_base
from tools.lib.process import run
from tools.lib.server import Server, response

BINARY = sys.argv.pop()
SOMEBODY = "0x" + "11" * 20


class Commands(unittest.TestCase):
    def setUp(self):
        self.dir = self.enterContext(scratch()) / "net"

    def tandem(self, code, *words, text=""):
        done = run(BINARY, "testnet", *words, code=code, env={"TANDEM_TESTNET": self.dir}, timeout=60)
        self.assertIn(text, done.stdout if code == 0 else done.stderr)
        return done

    def test_mistakes_are_64(self):
        for words in ([], ["pu"], ["up", "-n", "0"], ["up", "-n", "257"], ["up", "-n", "4", "--follower", "253"],
                      ["up", "-n", "65", "--faults"], ["up", "-n", "65", "--base-port", "42890"],
                      ["up", "--stake", "1,10"], ["up", "--stake", "1,,2"], ["up", "--stake", "1,2,3,4,5"],
                      ["up", "--base-port", "43000"], ["up", "--block-interval", "-1"], ["up", "x"], ["up", "-n"],
                      ["up", "--chain-id", "0"], ["up", "--chain-id", "0x10"], ["up", "--chain-id", 2**63],
                      ["up", "--accounts", "9"], ["up", "--accounts", "1001"], ["up", "--prover", "fake"],
                      ["up", "--prover-memory", "2"], ["up", "--l1-profile", "moon"],
                      ["up", "--l1-profile", "glamsterdam", "--l1", "anvil"], ["up", "--l1-profile", "mainnet", "--l1", "off"],
                      ["load"], ["load", "--tps", "0"], ["load", "--tps", "100000", "--seconds", "101"], ["logs"]):
            self.tandem(64, *words)
        self.assertFalse(self.dir.exists())
        self.tandem(0, "up", "--help", text="usage: tandem testnet up")

    def test_mistakes_about_the_second_chain_start_nothing(self):
        for flag, value in (("--second-n", "2"), ("--second-n", "x"), ("--second-profile", "solo"),
                            ("--second-data", "validum"), ("--second-ordering", "fifo")):
            self.tandem(64, "up", "--chains", "2", "--prover", "off", "--base-port", free_base(), flag, value,
                        text=flag + ": ")
        self.assertFalse(self.dir.exists())

    def test_a_prover_needs_an_l1(self):
        for flag, value in (("--prover", "cuda"), ("--prover-memory", 4), ("--queue", "postgresql://db/jobs"),
                            ("--l1-key", "key"), ("--prover.retries", 1)):
            # Past the check, the other flag would end it.
            self.tandem(64, "up", "--l1", "off", "--data", "none", flag, value, text="needs an L1")

    def test_a_network_keeps_its_stakes_epochs_and_gas_limit(self):
        made = "-n", 2, "--l1", "off", "--base-port", 0, "--block-interval", 100, "--detach"
        self.addCleanup(self.tandem, 0, "down")
        self.tandem(0, "up", *made, "--stake", "2,1", "--epoch-length", 70)
        self.tandem(0, "down")
        for flag, value in ("--stake", "1,2"), ("--epoch-length", 71), ("--gas-limit", 60_000_000):
            self.tandem(78, "up", *made, flag, value, text=f"another {flag}")
        self.tandem(64, "up", *made, "--stake", "2,1", "--epoch-length", 70, "--gas-limit", 30_000_000,
                    "--data", "none", text="--data")

    def test_no_network(self):
        self.tandem(0, "down", text="no network in " + str(self.dir))
        for words in (["ps"], ["status"], ["logs", "0"], ["report"], ["load", "--tps", "1"]):
            self.tandem(66, *words, text="tandem testnet up")

    def test_damaged_state(self):
        self.dir.mkdir()
        (self.dir / "testnet.json").write_text("{")
        for words in (["ps"], ["down"], ["up"]):
            self.tandem(78, *words, text="--fresh")

    def describe(self, **members):
        """A stopped network, without its homes."""
        self.dir.mkdir(exist_ok=True)
        none = {"pid": 0, "start": 0}
        (self.dir / "testnet.json").write_text(json.dumps({
            "version": 1, "validators": 4, "followers": 0, "basePort": free_base(), "intervalMs": 1000, "supervisor": none,
            "processes": [none] * 4} | members))

    def test_a_report_compares_full_blocks(self):
        block = {"hash": "0x" + "11" * 32, "timestamp": "0x1", "transactions": ["0x" + "22" * 32] * 16384}
        results = {"eth_blockNumber": "0xf", "eth_getBlockByNumber": block}

        def answer(call):
            if isinstance(call, list):
                return list(map(answer, call))
            return response(call, {"result": results.get(call["method"], "0x0")})
        base = free_base()
        self.describe(validators=1, basePort=base, processes=[{"pid": 0, "start": 0}])
        with Server(lambda request: request.reply(answer(request.call)), port=base):
            self.tandem(0, "report", text="262144 transactions")
            block["transactions"] *= 2  # no answer can be read
            self.tandem(69, "report", text="no node answers")

    def test_a_network_keeps_its_l1(self):
        self.describe(l1="hardhat", l1Profile="glamsterdam")
        self.tandem(78, "up", "--l1-profile", "mainnet", text="with the L1 profile glamsterdam")
        self.tandem(78, "up", text="Hardhat keeps no chain")

    def test_mock_proofs_need_the_networks_own_l1(self):
        with socket.create_server(("127.0.0.1", 0)) as server:
            url = f"http://127.0.0.1:{server.getsockname()[1]}"
            for l1 in (url, "geth", "off"):
                self.tandem(64, "up", "--prover", "mock", "--l1", l1, text="an L1 that this command starts")
            self.tandem(78, "up", "--prover", "mock", "-n", 3, text="starts with four validators")
            self.assertFalse(self.dir.exists())
            self.describe(l1="anvil", prover="mock")
            self.tandem(64, "up", "--l1", url, text="an L1 that this command starts")

    def test_fresh_with_a_refused_option_removes_nothing(self):
        self.describe()
        self.tandem(64, "up", "--fresh", "--prover", "mock", "--l1", "off", text="an L1 that this command starts")
        self.tandem(66, "up", "--fresh", "--base-port", 0, "--l1", "off", "--alloc", self.dir / "none", text="No such")
        genesis = self.dir.with_name("genesis.json")
        run(BINARY, "genesis", "new", "--profile", "development", "--no-l1", "--chain-id", 5000, "validatorsMax=4",
            "--genesis", genesis)
        self.tandem(78, "up", "--fresh", "--base-port", 0, "--l1", "off", "-n", 5, "--genesis", genesis)
        self.assertEqual([path.name for path in self.dir.iterdir()], ["testnet.json"])

    def test_files_of_no_network_are_not_replaced(self):
        (self.dir / "l1").mkdir(parents=True)
        for words in ("up", "--fresh", "--l1", "off"), ("run", ROOT / "testnet/scenarios/kill_all.toml"):
            self.tandem(78, *words, "--dir", self.dir, "--base-port", free_base(), text="l1 is in the way")
        self.assertEqual([path.name for path in self.dir.iterdir()], ["l1"])

    def test_a_network_keeps_its_kind_of_proofs(self):
        for members in ({}, {"prover": "off"}, {"prover": "cpu"}):
            self.describe(l1="anvil", **members)
            self.tandem(78, "up", "--prover", "mock", text="with real proofs")
        self.describe(l1="anvil", prover="mock")
        for prover in ("cpu", "cuda", "off"):
            self.tandem(78, "up", "--prover", prover, text="with mock proofs")
        self.describe(l1="anvil", prover="mok")
        self.tandem(78, "up", text="cannot be read")

    def test_a_bad_file_leaves_nothing_behind(self):
        path = self.dir.with_name("input")
        up = "up", "--l1", "off", "--base-port", 0
        for flag in ("--alloc", "--genesis"):
            self.tandem(66, *up, flag, path, text="No such file")
        for flag, content, why in (("--alloc", "", "no rows"), ("--alloc", f"{SOMEBODY},1ether\n0x12,1ether\n", "input:2"),
                                   ("--alloc", f"{SOMEBODY},1ether\n{SOMEBODY},2ether\n", SOMEBODY),
                                   ("--genesis", '{"alloc":{}}', "chainId: missing")):
            path.write_text(content)
            self.tandem(78, *up, flag, path, text=why)
        self.tandem(78, *up, "--genesis", ROOT / "tests/cli/inputs/genesis-one-validator-with-l1.json",
                    text="of protocol version 1")
        self.assertFalse(self.dir.exists())
        path.unlink()
        run(BINARY, "genesis", "new", "--profile", "development", "--no-l1", "--genesis", path, "validatorsMax=4")
        self.tandem(78, *up, "--genesis", path, "-n", 5, text="validators")
        self.assertEqual(list(self.dir.iterdir()), [])

    def test_port_in_use_names_the_holder(self):
        base = free_base()
        for port in (base, base + 22000):
            with socket.create_server(("127.0.0.1", port)):
                self.tandem(69, "up", "-n", "1", "--base-port", base, text=f"port {port} of n0: held by process {os.getpid()} (")
        self.assertFalse(self.dir.exists())

    def test_where_no_folder_can_be(self):
        self.dir.write_text("")
        self.tandem(73, "up", "-n", 1, "--base-port", free_base())  # ports are looked at first


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
