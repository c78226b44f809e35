#!/usr/bin/env python3
"""The light client against mocks, and against one real node whose L1 is a mock. Usage: light.py TANDEM"""
import sys
import unittest

from tests.lib.counted import run_counted
from tests.lib.light import check_light_client, script
from tests.lib.network import Network
from tests.lib.paths import scratch
from tests.lib.process import run
from tests.lib.wallet import FRIEND, PAYEE

BINARY = sys.argv.pop()


class LightClient(unittest.TestCase):
    def test_the_cases_of_the_mock_chain(self):
        with scratch() as folder:
            report = run("node", script("cases.mjs", folder)).stdout
        self.assertRegex(report, r" pass [1-9]\d*\n. fail 0\n")

    def test_a_real_nodes_proofs_and_certificates_are_accepted(self):
        with Network(BINARY) as net:
            net.up("--l1", "off", "--profile", "single", "--prover", "off")
            # Slot 0 gets a value that fills all its limbs, and the code is one zero byte.
            store = net.accounts[0].create(net.l2, "0x5f195f5560015ff3", value=5)
            self.assertEqual(net.l2.storage(store, 0), 2**256 - 1)
            said = check_light_client(net, [store, net.accounts[0].address, FRIEND, PAYEE], lies=False)
        self.assertIn("in 21 reads", said)


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
