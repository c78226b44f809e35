"""Many faults on one local network, whose verifier accepts everything."""
from tests.lib.anvil import build_contracts
from tests.lib.cli import BINARY
from tests.lib.endpoint import Endpoint
from tests.lib.network import RELAYER, UPGRADE_S, Network
from tests.lib.proofs import CALLDATA
from tests.lib.shell import PATIENCE_S, Operator, pattern_of

GOVERNOR = " --sender net/l1/deployer"
SINGLE = ("--profile", "single", "--prover", "off")


class Walk(Operator):
    governor = GOVERNOR

    def setUp(self):
        super().setUp()
        build_contracts(BINARY)
        self.env["TANDEM_L1_CONFIRMATIONS"] = "latest"

    def begin(self, *options, kind=Network):
        net = self.network(kind)
        net.begin(*options, settle=[CALLDATA], without=[RELAYER])
        net.mock_verifier()
        self.user = f" --sender {net.accounts[1].file}"
        return net

    def walk(self, *steps):
        for step in steps:
            with self.subTest(step.__name__):
                step()

    def start_command(self, line):
        """One that waits."""
        return self.spawn("exec " + line)

    def hears(self, process, text):
        """All that it has printed, once that has this text."""
        return self.net.await_text(process, pattern_of(text), PATIENCE_S)

    def completes(self, line, code=0):
        """As type(), while L1 makes blocks faster."""
        return self.ends(self.start_command(line), code)

    def ends(self, process, code=0):
        return self.net.await_end(process, code, PATIENCE_S)

    def before(self, rpc, **answers):
        """The URL of an endpoint that answers these methods itself."""
        return self.enterContext(Endpoint(rpc.url, lambda method, _: answers.get(method))).url

    def enact(self, schedule):
        """Types that line, and after the delay the command that it names."""
        execute = self.quote(self.type(schedule + self.governor), "tandem gov execute")
        self.pass_delay()
        self.type(execute + self.governor)

    def pass_delay(self):
        self.net.warp(UPGRADE_S)
