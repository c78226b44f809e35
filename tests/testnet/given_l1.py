#!/usr/bin/env python3
"""A local network on an L1 that its user has started. Usage: given_l1.py TANDEM"""
import sys
import unittest

from tests.lib.anvil import ETHEREUM, NO_FOUNDRY, Anvil, build_contracts
from tests.lib.counted import run_counted
from tests.lib.network import Network
from tests.lib.paths import ANVIL, FORGE
from tools.lib.abi import ETHER
from tools.lib.process import run
from tools.lib.wallet import PAYEE

BINARY = sys.argv.pop()


@unittest.skipUnless(ANVIL and FORGE, NO_FOUNDRY)
class Given(unittest.TestCase):
    def test_a_deposit_arrives(self):
        build_contracts(BINARY)
        net = self.enterContext(Network(BINARY))
        l1 = self.enterContext(Anvil(*ETHEREUM, "--block-time", 1, port=net.base + 9))
        self.assertIn("paid into the bridge", net.up("--profile", "single", "--prover", "off", "--l1", l1, waits=True))
        run(BINARY, "bridge", "deposit", "1ether", "--to", PAYEE, "--sender", net.accounts[0].file,
            "--home", net.home())
        self.assertEqual(net.l2.balance(PAYEE), ETHER)


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
