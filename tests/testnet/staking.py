"""What the tests of joining validators share: a network with an L1 and spare nodes."""
import contextlib
import json
import sys
import unittest

from tests.lib.anvil import NO_FOUNDRY
from tests.lib.network import NODES, PATIENCE_S, Network
from tests.lib.paths import ANVIL, CAST, FORGE
from tests.lib.process import run
from tests.lib.waiting import until

BINARY = sys.argv.pop()
JOINER = NODES  # the first spare node


@unittest.skipUnless(ANVIL and FORGE and CAST, NO_FOUNDRY)
class Case(unittest.TestCase):
    def up(self, spare):
        self.net = net = self.enterContext(Network(BINARY))
        net.up_with_l1("--l1", "anvil", "--prover", "off", "--block-interval", 250, "--spare", spare)
        self.dir, self.l1, self.l2, self.contracts = net.dir, net.l1, net.l2, net.contracts
        self.wait("the contracts", lambda: self.l2("tandem_l1Contracts")["registry"])

    def validator(self, node, *args, code=0):
        done = run(BINARY, "validator", *args, "--home", self.net.home(node), code=code)
        return done.stderr if code else done.stdout

    def info(self, node):
        return json.loads(self.validator(node, "info", "--json"))

    def wait(self, what, condition):
        print("…", what, flush=True)
        return until(what, condition, PATIENCE_S)

    def mode(self, node):
        with contextlib.suppress(OSError):  # it starts
            return self.net.rpc(node)("tandem_consensus")["mode"]
