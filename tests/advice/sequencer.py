"""Hints of a sole sequencer and its doctor about what it reads from L1."""
import re
import signal

from testnet.l1.geth.beacon import Beacon
from tests.advice.settlement import START, OnL1
from tests.lib.blobs import blobs_on
from tests.lib.endpoint import Endpoint
from tests.lib.shell import PATIENCE_S, follows
from tools.lib import ports
from tools.lib.waiting import until


class Sequencer(OnL1):
    def mend(self, finding, flags, option, value):
        """The doctor has that finding with those flags, and no more once its option is set."""
        self.type("tandem init " + flags)
        self.set(re.search(f".*{finding}.*", self.type("tandem doctor", None))[0], option, value)
        said = self.type("tandem doctor", None)
        self.assertNotIn(finding, said)
        return said

    @follows("Is this the home of a `tandem settle`?", "`tandem settle` has said nothing for",
             "no password file opens l1.keystore", "try again later, or check l1.beacon",
             "l1.beacon needs a node with half")
    def test_the_doctor_and_a_silent_settle(self):
        self.begin()
        self.type(START)
        self.type("tandem init --home other; tandem init --l1.data=blobs")
        settle = self.obey(self.type("tandem l1 resubmit --home other", 73), "tandem settle")
        self.commits()
        self.type("tandem l1 resubmit")
        settle.stop(signal.SIGKILL)

        def catch_up(_):  # L1 may still include what the killed process has sent
            beacon.blobs = blobs_on(self.net.l1)
        beacon = self.enterContext(Beacon([], quirk=catch_up))
        full, empty = beacon.url, self.enterContext(Beacon([])).url
        for finding, wrong in (("no answer from", f"http://{ports.free_address()}"), ("no blob of block", empty)):
            self.assertIn("gave a blob", self.mend(finding, f"--l1.beacon={wrong}", "l1.beacon", full))
        self.mend("no password file opens", "--signer.password_file= --l1.password_file=", "l1.password_file",
                  "password")

        self.obey(self.sees("has said nothing for"), "tandem settle")
        self.commits()
        self.assertNotIn("has said nothing", self.type("tandem status --json"))

    @follows("synchronize the clock; if it is right, check l1.endpoints", "name other l1.endpoints, and start the node",
             "and are left out: name other l1.endpoints")
    def test_a_wrong_clock_and_a_wrong_event(self):
        self.begin()
        net, amount = self.net, 123456789

        def alters_amounts(method, params):
            answer = method == "eth_getLogs" and endpoint.forward(method, params)
            for log in answer["result"] if answer else []:
                log["data"] = log["data"].replace(f"{amount:064x}", f"{amount + 1:064x}")
            return answer
        endpoint = self.enterContext(Endpoint(net.l1.url, alters_amounts))
        self.type(f"tandem init --l1 {endpoint.url}")
        node = self.type(START)
        self.works(node)
        net.fault(self.home, "clock", 3_600_000)
        node.says("code=T1119")
        net.fault(self.home, "clock", 0)
        node.says("the clock is right again")

        to = "0x" + "5a" * 20
        net.accounts[0].run("bridge", "deposit", amount, "--to", to, "--no-wait")
        net.l1.hurry()
        hint = node.says("code=T1408.*")[0]
        self.set(self.sees("and are left out"), "l1.endpoints", net.l1)
        self.set(hint, "l1.endpoints", net.l1)
        node.stop()
        self.works(self.type(START))
        until("the deposit", lambda: net.l2.balance(to) == amount, PATIENCE_S)
