"""Many faults on one local network, whose verifier accepts everything."""
import re
import signal

from tests.advice.shell import PATIENCE_S, Operator, pattern_of
from tests.cli.common import BINARY
from tests.lib.anvil import build_contracts
from tests.lib.endpoint import Endpoint
from tests.lib.network import FINALITY_S, SETTLE, UPGRADE_S
from tests.lib.waiting import until

EPOCH = 64
GOVERNOR = " --sender net/l1/deployer"
SINGLE = ("--profile", "single", "--prover", "off")


class Walk(Operator):
    def setUp(self):
        super().setUp()
        build_contracts(BINARY)
        self.env["TANDEM_L1_CONFIRMATIONS"] = "latest"

    def begin(self, *options):
        net = self.network()
        net.up_with_l1(*options)
        self.prepare(net)
        return net

    def prepare(self, *chains):
        for chain in chains:  # a blob takes anvil and the sender many seconds
            chain.stop("services", SETTLE, signal.SIGKILL)
            chain.settle = chain.start("settle", "--home", chain.home(), "--l1.data", "calldata")
        for chain in chains:
            chain.await_contracts()
        chains[0].mock_verifier()
        self.user = f" --sender {chains[0].accounts[1].file}"

    def walk(self, *steps):
        for step in steps:
            with self.subTest(step.__name__):
                step()

    def start_command(self, line):
        """One that waits."""
        return self.spawn("exec " + line)

    def hears(self, process, text):
        """All that it has printed, once that has this text."""
        pattern = pattern_of(text)
        self.net.await_l1(text, lambda: re.search(pattern, process.text()) or process.check_alive(), PATIENCE_S)
        return process.text()

    def completes(self, line, code=0):
        """As type(), while L1 makes blocks faster."""
        return self.ends(self.start_command(line), code)

    def ends(self, process, code=0):
        self.net.await_l1("the command ends", lambda: process.poll() is not None, PATIENCE_S)
        self.assertEqual(process.returncode, code, process.report())
        return process.text()

    def before(self, rpc, **answers):
        """The URL of an endpoint that answers these methods itself."""
        return self.enterContext(Endpoint(rpc.url, lambda method, _: answers.get(method))).url

    def commit(self, chain):
        """Everything so far. An idle sequencer would take a minute to end its epoch."""
        height = chain.height()
        while chain.height() // EPOCH == (height - 1) // EPOCH:
            chain.start("testnet", "load", "--tps", 100, "--seconds", 1, "--dir", chain.dir).wait()
        chain.await_l1("a commit", lambda: chain.status()["lastBlock"] >= height, PATIENCE_S)

    def finalize(self, chain):
        self.commit(chain)
        chain.mock_prove(chain.accounts[8])
        chain.warp(FINALITY_S)
        until("finality", lambda: chain.status()["finalized"] == chain.status()["proven"], PATIENCE_S)

    def govern(self, schedule):
        execute = self.quote(self.type(schedule + GOVERNOR), "tandem gov execute")
        self.net.warp(UPGRADE_S)
        self.type(execute + GOVERNOR)
