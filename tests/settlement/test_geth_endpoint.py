#!/usr/bin/env python3
"""What commands, daemons and the doctor say of a real geth that is stale, stalled or misconfigured.

    test_geth_endpoint.py TANDEM"""
import json
import sys
import time
import unittest

from testnet.l1.geth.geth import GETH, NO_GETH
from tests.lib.anvil import Anvil
from tests.lib.counted import run_counted, skip_unless
from tests.lib.endpoint import Endpoint
from tests.lib.geth_l1 import GethL1
from tests.lib.paths import CONTRACTS, scratch, unpack_network
from tools.lib import ports
from tools.lib.process import Process, run
from tools.lib.rpc import page
from tools.lib.server import error

TANDEM = sys.argv[1]
BEHIND = "endpoints are behind"


class Stale(unittest.TestCase):
    """Its head is an hour old, and has no contracts."""

    @classmethod
    def setUpClass(cls):
        cls.then = int(time.time()) - 3600
        cls.l1 = cls.enterClassContext(GethL1(period=0, history=[(cls.then - 1, []), (cls.then, [])]))

    def setUp(self):
        self.net = unpack_network(self.enterContext(scratch()))
        self.endpoint = self.enterContext(Endpoint(self.l1.url))
        self.flags = ("--home", self.net / "n3", "--l1.endpoints", self.endpoint.url)

    def start(self, *words):
        return self.enterContext(Process(TANDEM, *words, *self.flags))

    def is_behind(self, *flags):
        done = run(TANDEM, "l1", "status", *self.flags, *flags, code=None)
        behind = BEHIND in done.stderr
        self.assertEqual((done.returncode, "l1 deploy" in done.stderr), (69, False) if behind else (1, True))
        return behind

    def test_no_command_signs(self):
        key, contracts = ("--sender", self.net / "l1/deployer"), ("--contracts", CONTRACTS)
        for words in (("bridge", "deposit", "1gwei"), ("validator", "exit"), ("validator", "restart", "--yes"),
                      ("gov", "cancel", "0x" + "11" * 32), ("council", "sign", self.net / "proposal"),
                      ("rewards", "claim"), ("l1", "deploy", *contracts), ("l1", "upgrade", *contracts), ("escape",)):
            with self.subTest(words), self.start(*words, *key) as command:
                command.says(f"waiting for L1: the {BEHIND}")
                command.stop()
        self.assertEqual(self.endpoint.accepted, [])

    def test_daemons_say_so_in_log_health_and_metrics(self):
        self.start("settle", "--prover.mode", "off").says(f"T1421.*{BEHIND}")
        chains = [self.enterContext(Endpoint(None, lambda *_: 503)).url for _ in range(2)]
        for words, metric in ((("relay", *chains, "--sender", self.net / "l1/deployer", "--listen"),
                               'tandem_relayer_blocked{layer="L1"} 1'),
                              (("da", "serve", "--da.listen"), "tandem_da_ready 0")):
            address = ports.free_address()
            daemon = self.start(*words, address)
            daemon.says(BEHIND)
            daemon.until("its health", lambda at=address: BEHIND in page(f"http://{at}/healthz")[1])
            self.assertIn(metric, page(f"http://{address}/metrics")[1])

    def test_an_idle_development_node_is_not_behind(self):
        self.assertTrue(self.is_behind())
        self.assertFalse(self.is_behind("--l1.max_head_age", "2h"))
        with Anvil("--timestamp", self.then) as anvil:
            self.assertFalse(self.is_behind("--l1", anvil.url))
        self.endpoint.quirk = lambda method, _: method == "eth_accounts" and {"result": ["0x" + "11" * 20]}  # --dev
        self.assertFalse(self.is_behind())

    def test_a_finalized_block_counts_only_for_its_own_l1(self):
        seen = {"chainId": 31337, "block": 2, "time": self.then + 1}
        for change, behind in (({}, True), ({"block": 1}, False), ({"chainId": 1}, False),
                               ({"time": self.then - 1}, False), ({"block": "damaged"}, False),
                               ({"time": self.then + 86_400}, False)):
            (self.net / "n3/l1/finalized.json").write_text(json.dumps(seen | change))
            self.assertEqual(self.is_behind("--l1.max_head_age", "0s"), behind, change)


class Doctor(unittest.TestCase):
    def examine(self, url):
        """The lines about the endpoint, before there is a home."""
        with scratch() as home:
            said = run(TANDEM, "doctor", "--home", home, "--l1.endpoints", url, *ports.flags(ports.listening()), code=1)
        return "\n".join(line for line in said.stdout.splitlines() if "L1 endpoint" in line)

    def test_it_tests_and_names_the_cause(self):
        l1 = self.enterContext(GethL1(lag=0))
        self.assertRegex(self.examine(l1.url), r"\A✓.*serves its state.*\Z")
        self.assertIn("--http.vhosts", self.examine(l1.url.replace("127.0.0.1", "geth.localhost")))
        self.assertIn("Engine API", self.examine(f"http://127.0.0.1:{l1.running.geth.engine_port}"))
        for lacking, says in (("eth_call", "✗.*no state"), ("eth_getLogs", "✗.*no logs"),
                              ("eth_sendRawTransaction", "✗.*no sending"), ("eth_feeHistory", "!.*tips are guessed"),
                              ("eth_getTransactionByHash", "!.*its pool")):
            with Endpoint(l1.url, lambda method, _, off=lacking: method == off and error("no", -32601)) as filtered:
                self.assertRegex(self.examine(filtered.url), says)
        l1.set(stall=True)
        l1.mine(135)
        self.assertRegex(self.examine(l1.url), r"\A✗.*finality is stalled.*not_finalizing.*\Z")


if __name__ == "__main__":
    skip_unless(GETH, NO_GETH)
    sys.exit(run_counted(__name__))
