"""An L1 for the long campaigns, and a stand-in for the provers that their hundreds of gigagas would need."""
import contextlib
import threading

from tests.lib.anvil import Anvil
from tests.lib.settlement import Settlement
from tools.lib.waiting import wait_for


def anvil(port):
    return Anvil("--hardfork", "osaka", "--block-time", 1, "--gas-limit", 10**10, "--slots-in-an-epoch", 1,
                 "--no-request-size-limit", "--prune-history", 64, port=port)


class Contracts(Settlement):
    def __init__(self, l1, node):
        wait_for("the contracts", lambda: node.rpc("tandem_l1Contracts")["verifierHub"])
        self.l1, self.contracts = l1, node.rpc("tandem_l1Contracts")
        self.chain = self.contracts["chain"]

    @contextlib.contextmanager
    def stand_in(self):
        """Meanwhile L1's verifier accepts everything, and committed batches are declared proven."""
        def run():
            while not ended.wait(1):
                if (status := self.status())["committed"] > status["proven"]:
                    self.mock_prove()

        ended, thread = threading.Event(), threading.Thread(target=run, daemon=True)
        with self.mocked():
            thread.start()
            yield
            ended.set()
            thread.join()
