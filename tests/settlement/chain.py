"""An L1 of anvil's with verifiers of proofs on it: for tests of the contracts and of who talks to them."""
from tests.lib.anvil import ETHEREUM, Anvil, artifact, bytecode, selector
from tools.lib.abi import encode, word

# As on L1: a transaction's gas is capped (EIP-7825), a contract's size too (EIP-170).
CHAIN = (*ETHEREUM, "--block-time", 1, "--enable-tx-gas-limit")
TRANSACTION_GAS = 1 << 24
PAGE_BYTES = 24575
CHECKS = [("Header", "HeaderCheck"), ("Query", "QueryCheck")]
# The samples of tests/settlement/vectors.c that forge's tests read.
QUICK = ["quick-fibonacci", "quick-walk", "quick-circuit", "absent-fibonacci", "absent-hops", "forged"]


def numbers(data, size):
    return [int.from_bytes(data[i:i + size], "big") for i in range(0, len(data), size)]


def page_code(page):
    """PUSH2 length, DUP1, PUSH1 10, PUSH0, CODECOPY, PUSH0, RETURN; then the code, STOP in front."""
    return b"\x61" + (len(page) + 1).to_bytes(2, "big") + bytes.fromhex("80600a5f395ff300") + page


class Chain(Anvil):
    """Transactions on an anvil; `spent` lists what the named ones cost."""

    def __init__(self):
        super().__init__(*CHAIN)
        self.spent, self.sender = [], self("eth_accounts")[0]

    def transact(self, data, to=None):
        transaction = {"from": self.sender, "data": "0x" + data.hex(), "gas": hex(TRANSACTION_GAS)}
        return self("eth_sendTransaction", transaction | ({"to": to} if to else {}))

    def receipt(self, sent, name=None):
        receipt = super().receipt(sent)
        if name is not None:
            self.spent.append((name, *self.costs(sent, receipt)))
        return receipt

    def costs(self, sent, receipt):
        """Bytes of calldata, gas paid, its least for the calldata (EIP-7623), gas of running the code."""
        data = bytes.fromhex(self("eth_getTransactionByHash", sent)["input"][2:])
        tokens = 4 * len(data) - 3 * data.count(0)
        trace = self("trace_transaction", sent)[0]
        return len(data), int(receipt["gasUsed"], 16), 21000 + 10 * tokens, int(trace["result"]["gasUsed"], 16)

    def create(self, code, name=None):
        return self.receipt(self.transact(code), name)["contractAddress"]

    def checks(self):
        """The two contracts that all verifiers share, as constructor arguments."""
        return [word(self.create(bytes.fromhex(bytecode(*names)[2:]), names[1]))
                for names in CHECKS]

    def wrap_verifier(self, key, contract="DevelopmentWrapVerifier", name=None):
        """One that serves no chain."""
        page = self.create(page_code(key), name and f"{name} key")
        code = bytes.fromhex(bytecode("WrapVerifier", contract)[2:])
        return self.create(code + encode(0, 0, 0, page), name and f"{name} verifier")


class Verifier:
    """A FinalVerifier of one machine and program: `key` as `tandem prover contract` writes it."""

    def __init__(self, chain, checks, name, key):
        compiled = artifact("ProofVerifier", "FinalVerifier")
        self.chain, self.compiled = chain, compiled
        pages = [key[i:i + PAGE_BYTES] for i in range(0, len(key), PAGE_BYTES)]
        pages = [word(chain.create(page_code(page), f"{name} key")) for page in pages]
        digest = bytes.fromhex(chain("web3_sha3", "0x" + key.hex())[2:])
        code = bytes.fromhex(compiled["bytecode"]["object"][2:])
        arguments = b"".join(checks) + word(128) + digest + word(len(pages)) + b"".join(pages)
        self.address = chain.create(code + arguments, f"{name} verifier")

    def selector(self, function):
        return selector(self.compiled, function)

    def send(self, function, arguments):
        return self.chain.transact(self.selector(function) + arguments, self.address)

    def header(self, header):
        return self.send("proveHeader", encode(header))

    def part(self, context, index, answers):
        """context: the event's data, whose first word is an offset."""
        return self.send("provePart", word(96) + word(index) + word(64 + len(context)) + context[32:] + encode(answers)[32:])

    def finish(self, context):
        return self.send("proveFinish", context)

    def ask(self, function, arguments=b""):
        call = {"to": self.address, "data": "0x" + (self.selector(function) + arguments).hex()}
        return numbers(bytes.fromhex(self.chain("eth_call", call, "latest")[2:]), 32)

    def proven(self, context):
        return self.ask("proven", context[32:64]) == [1]
