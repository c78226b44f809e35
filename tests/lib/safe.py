"""A Safe 1.4.1 on an L1 whose node sends for the owners."""
import json

from tests.lib.paths import ROOT
from tools.lib.abi import ZERO, address_of, calldata, word

SAFE = ROOT / "tests/e2e/dapps/node_modules/@safe-global/safe-contracts/build/artifacts/contracts"
TRANSACTION = "address,uint256,bytes,uint8,uint256,uint256,uint256,address,address"


class Safe:
    """`owners` are in ascending order, and `threshold` of them must approve."""

    def __init__(self, l1, owners, threshold):
        self.l1, self.owners = l1, owners
        singleton = self.create("Safe.sol/Safe.json")
        self.address = self.create("proxies/SafeProxy.sol/SafeProxy.json", word(singleton).hex())
        setup = "setup(address[],uint256,address,bytes,address,address,uint256,address)"
        l1.send(owners[0], self.address, calldata(setup, owners, threshold, ZERO, b"", ZERO, ZERO, 0, ZERO))

    def create(self, artifact, arguments=""):
        code = json.loads((SAFE / artifact).read_text())["bytecode"] + arguments
        return address_of(int(self.l1.send(self.owners[0], None, code)["contractAddress"], 16))

    def execute(self, approvers, to, data, value=0):
        transaction = to, value, bytes.fromhex(data[2:]), 0, 0, 0, 0, ZERO, ZERO
        nonce, = self.l1.read(self.address, "nonce()")
        digest, = self.l1.read(self.address, f"getTransactionHash({TRANSACTION},uint256)", *transaction, nonce)
        for owner in approvers:
            self.l1.send(owner, self.address, calldata("approveHash(bytes32)", digest))
        approvals = b"".join(word(owner) + word(0) + b"\1" for owner in approvers)
        self.l1.send(approvers[0], self.address,
                     calldata(f"execTransaction({TRANSACTION},bytes)", *transaction, approvals))
