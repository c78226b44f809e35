"""An L1 for the long campaigns, and a stand-in for the provers that their hundreds of gigagas would need."""
import contextlib
import threading

from tests.endurance.nodes import wait_for
from tests.lib.abi import BATCH, BATCH_FIELDS, calldata
from tests.lib.anvil import RETURNS_TRUE, Anvil


def anvil(port):
    return Anvil("--hardfork", "osaka", "--block-time", 1, "--gas-limit", 10**10, "--slots-in-an-epoch", 1,
                 "--no-request-size-limit", "--prune-history", 64, port=port)


class Contracts:
    def __init__(self, l1, node):
        self.l1, self.node = l1, node
        wait_for("the contracts", lambda: node.rpc("tandem_l1Contracts")["verifierHub"])
        self.addresses = node.rpc("tandem_l1Contracts")

    def status(self):
        return self.l1.status(self.addresses["chain"])

    def prove_committed(self):
        """Needs the verifier that accepts everything."""
        status = self.status()
        if status["committed"] > status["proven"]:
            batch = self.node.rpc("tandem_getBatch", hex(status["committed"] - 1))
            data = calldata(f"prove({BATCH})", *(int(batch[field], 16) for field in BATCH_FIELDS))
            self.l1.receipt(self.l1.submit(self.l1("eth_accounts")[0], self.addresses["chain"], data, gas=3_000_000),
                            seconds=600)

    @contextlib.contextmanager
    def stand_in(self):
        """Meanwhile L1's verifier accepts everything, and committed batches are declared proven."""
        verifier = self.l1.address(self.addresses["verifierHub"], "programOf(uint64)", 2)
        code, ended = self.l1("eth_getCode", verifier, "latest"), threading.Event()

        def run():
            while not ended.wait(1):
                with contextlib.suppress(OSError):  # the node restarts
                    self.prove_committed()

        self.l1("anvil_setCode", verifier, RETURNS_TRUE)
        thread = threading.Thread(target=run, daemon=True)
        thread.start()
        yield
        ended.set()
        thread.join()
        self.l1("anvil_setCode", verifier, code)
