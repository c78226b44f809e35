"""An L1 for the long campaigns, and a stand-in for the provers that their hundreds of gigagas would need."""
import contextlib
import subprocess
import threading

from nodes import Endpoint, wait_for
from transfer import keccak

BATCH = "(" + ",".join(["uint64"] * 10 + ["bytes32"] * 10) + ")"
BATCH_FIELDS = ("number version epoch firstBlock lastBlock firstTime lastTime inboxFrom inboxTo l2TxCount "
                "parent preState "
                "postState lastBlockHash inputs inboxAcc messages imports daOn daOff").split()
RETURNS_TRUE = "0x60015f5260205ff3"


@contextlib.contextmanager
def anvil(program, port):
    with subprocess.Popen([program, "--host", "127.0.0.1", "--port", str(port), "--quiet", "--hardfork", "osaka",
                           "--block-time", "1", "--gas-limit", "10000000000", "--slots-in-an-epoch", "1",
                           "--no-request-size-limit", "--prune-history", "64"],
                          stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL) as process:
        try:
            l1 = Endpoint(f"http://127.0.0.1:{port}")
            wait_for("L1", lambda: l1("eth_chainId"), 60)
            yield l1
        finally:
            process.kill()


def calldata(signature, *words):
    return "0x" + keccak(signature.encode())[:4].hex() + "".join(f"{word:064x}" for word in words)


class Contracts:
    def __init__(self, l1, node):
        self.l1, self.node = l1, node
        wait_for("the contracts", lambda: node.rpc("tandem_l1Contracts")["verifierHub"])
        self.addresses = node.rpc("tandem_l1Contracts")

    def read(self, contract, signature, *words):
        data = self.l1("eth_call", {"to": self.addresses[contract], "data": calldata(signature, *words)}, "latest")
        return [int(data[at:at + 64], 16) for at in range(2, len(data), 64)]

    def status(self):
        return dict(zip(("committed", "proven", "finalized", "lastBlock"), self.read("chain", "status()")))

    def prove_committed(self):
        """Needs the verifier that accepts everything."""
        status = self.status()
        if status["committed"] > status["proven"]:
            batch = self.node.rpc("tandem_getBatch", hex(status["committed"] - 1))
            data = calldata(f"prove({BATCH})", *(int(batch[field], 16) for field in BATCH_FIELDS))
            sent = self.l1("eth_sendTransaction", {"from": self.l1("eth_accounts")[0], "to": self.addresses["chain"],
                                                   "data": data, "gas": hex(3_000_000)})
            wait_for("the stand-in's proof", lambda: self.l1("eth_getTransactionReceipt", sent))

    @contextlib.contextmanager
    def stand_in(self):
        """Meanwhile L1's verifier accepts everything, and committed batches are declared proven."""
        verifier = f"0x{self.read('verifierHub', 'programOf(uint64)', 2)[0]:040x}"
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
