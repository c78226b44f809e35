"""The contracts of one chain on an anvil, deployed from forge's output with a verifier that accepts everything."""
from chain import artifact, padded, word

CHAIN_ID, DELAY_S, FINALITY_S, FREEZE_S = 4242, 1000, 100, 500
ETHER = 10**18
ZERO = "0x" + "00" * 20
ACCEPTS_ALL = bytes.fromhex("6760015f5260205ff35f5260086018f3")
FIELD = 2**256 - 2**32 - 977
GENERATOR = (0x79BE667EF9DCBBAC55A06295CE870B07029BFCDB2DCE28D959F2815B16F81798,
             0x483ADA7726A3C4655DA4FBFC0E1108A8FD17B448A68554199C47D08FFB10D4B8)


def public_key(secret):
    def add(p, q):
        rise, run = (3 * p[0] * p[0], 2 * p[1]) if p == q else (q[1] - p[1], q[0] - p[0])
        slope = rise * pow(run, -1, FIELD)
        x = (slope * slope - p[0] - q[0]) % FIELD
        return x, (slope * (p[0] - x) - p[1]) % FIELD

    point = GENERATOR
    for bit in bin(int(secret, 16))[3:]:
        point = add(point, point)
        point = add(point, GENERATOR) if bit == "1" else point
    return point


def is_dynamic(value):
    return isinstance(value, (bytes, list)) or (isinstance(value, tuple) and any(map(is_dynamic, value)))


def encode(*values):
    """The ABI by Python's types: int and hex str are words, tuple is a struct or fixed array, list and bytes vary."""
    def one(value):
        if isinstance(value, bytes):
            return padded(value)
        if isinstance(value, (list, tuple)):
            return (word(len(value)) if isinstance(value, list) else b"") + encode(*value)
        return word(int(value, 16) if isinstance(value, str) else value)

    parts = [(is_dynamic(value), one(value)) for value in values]
    size, head, tail = sum(32 if dynamic else len(part) for dynamic, part in parts), b"", b""
    for dynamic, part in parts:
        head += word(size + len(tail)) if dynamic else part
        tail += part if dynamic else b""
    return head + tail


def calldata(contract, function, *arguments):
    selectors = artifact(contract, contract)["methodIdentifiers"]
    selector = next(s for name, s in selectors.items() if name.split("(")[0] == function)
    return bytes.fromhex(selector) + encode(*arguments)


class Deployment:
    """Account 0 deploys and proposes, 3 and 4 own validators 1 and 2 of weight 1 and 3; 5 to 16 are the council."""

    def __init__(self, l1, keys):
        self.l1, self.keys, self.accounts = l1, keys, l1.request("eth_accounts", [])
        self.at, self.batches = {}, []
        me = self.accounts[0]
        timelock = self.create("Timelock", DELAY_S, [me], [ZERO])
        verifiers, messages = self.create("VerifierHub", me), self.create("MessageHub", me)
        council = self.create("Council", timelock, self.accounts[5:17], FREEZE_S, 2 * FREEZE_S, 10 * FREEZE_S, [2], [2])
        bridge = self.create("Bridge", messages, council, timelock, self.create("L2Code"))
        rewards = self.create("Rewards", messages, bridge, council)
        code = self.create("Chain", verifiers, messages, timelock, council, bridge, (600, 60, 300))
        self.at["Chain"] = chain = self.create("TransparentUpgradeableProxy", code, timelock,
                                               calldata("Chain", "initialize", me))
        registry = self.create("Registry2", (chain, timelock, ZERO, ZERO, ETHER, 128, 60, 10, 60, 60, False))
        self.send("VerifierHub", "add", 2, self.transact(ACCEPTS_ALL)["contractAddress"], (0,) * 9, (0,) * 9)
        self.send("VerifierHub", "transferOwnership", timelock)
        self.send("MessageHub", "enroll", CHAIN_ID, chain)
        self.send("Bridge", "declare", CHAIN_ID, 100 * ETHER, rewards)
        for key, owner, weight in ((1, 3, 1), (2, 4, 3)):
            sig = self.sign(key, {"verifyingContract": registry}, "Register", owner=("address", self.accounts[owner]))
            self.send("Registry2", "register", self.accounts[owner], *public_key(keys[key]), "0x" + sig[:32].hex(),
                      "0x" + sig[32:].hex(), ZERO, value=weight * ETHER)
        self.validators = sorted((1, 2), key=lambda i: int(self.accounts[i], 16))
        self.send("Registry2", "seal", [self.accounts[i] for i in self.validators])
        limits, rules = (0, 30_000_000, 1, 1, 1, 1, 1, ZERO), (1000, FINALITY_S, 86400, 3600, 0, 0)
        self.send("Chain", "startWith", (CHAIN_ID, 1, 7, 8, 0, limits, rules), registry, (2, 30_000))

    def transact(self, data, to=None, value=0):
        request = {"from": self.accounts[0], "data": "0x" + data.hex(), "value": hex(value), "gas": hex(1 << 24)}
        receipt = self.l1.request("eth_sendTransactionSync", [request | ({"to": to} if to else {})])
        assert receipt["status"] == "0x1", data[:4].hex()
        return receipt

    def create(self, name, *arguments):
        compiled = artifact(name, name)["bytecode"]
        code = compiled["object"][2:]
        for libraries in compiled["linkReferences"].values():
            for library, places in libraries.items():
                address = self.create(library)[2:]
                for place in places:
                    code = code[:2 * place["start"]] + address + code[2 * place["start"] + 40:]
        self.at[name] = self.transact(bytes.fromhex(code) + encode(*arguments))["contractAddress"]
        return self.at[name]

    def send(self, contract, function, *arguments, value=0):
        return self.transact(calldata(contract, function, *arguments), self.at[contract], value)

    def read(self, contract, function, *arguments):
        call = {"to": self.at[contract], "data": "0x" + calldata(contract, function, *arguments).hex()}
        answer = self.l1.request("eth_call", [call, "latest"])[2:]
        return [int(answer[i:i + 64], 16) for i in range(0, len(answer), 64)]

    def keccak(self, data):
        return self.l1.request("web3_sha3", ["0x" + data.hex()])

    def wait(self, seconds):
        self.l1.request("evm_increaseTime", [seconds])
        self.l1.request("evm_mine", [])

    def sign_typed(self, account, typed):
        """65 bytes in hex, as a wallet gives them."""
        return self.l1.request("eth_signTypedData_v4", [self.accounts[account], typed])

    def sign(self, account, domain, name, **fields):
        kinds = {"chainId": "uint256", "verifyingContract": "address", "salt": "bytes32"}
        domain = {"chainId": int(self.l1.request("eth_chainId", []), 16), **domain}
        types = {"EIP712Domain": [{"name": key, "type": kinds[key]} for key in domain],
                 name: [{"name": key, "type": kind} for key, (kind, _) in fields.items()]}
        message = {key: value for key, (_, value) in fields.items()}
        sig = bytes.fromhex(self.sign_typed(account, {"types": types, "primaryType": name, "domain": domain,
                                                      "message": message})[2:])
        return sig[:32] + bytes([sig[32] | (sig[64] - 27) << 7]) + sig[33:64]

    def prove_batch(self, burned, beneficiary):
        """Commit and prove a batch of one block, whose data is a cursor with this sum of base fees."""
        n = len(self.batches)
        cursor = b"TandemState2".ljust(256, b"\0") + word(burned) + bytes(52)
        data = b"\x02" + cursor
        record = (len(data), self.keccak(data), 1, 2)
        requests = self.read("Chain", "origin")
        last = self.batches[-1] if n else (0,) * 20
        parent = self.read("Chain", "batchHash", n - 1)[0] if n else 0
        batch = (n, 2, 0, n + 1, n + 1, 1, 1, last[8], requests[0], 0, parent,
                 last[12], self.keccak(cursor), 0, 0, requests[1], 1, 0, self.keccak(encode(0, record)), 0)
        chain, l1_id = self.at["Chain"], self.l1.request("eth_chainId", [])
        digest = self.keccak(encode(self.keccak(b"TandemBatch1"), l1_id, chain, CHAIN_ID, batch))
        members = self.l1.request("eth_getCode", [f"0x{self.read('Registry2', 'sets', 0)[0]:040x}", "latest"])
        domain = {"verifyingContract": chain, "salt": self.keccak(CHAIN_ID.to_bytes(8, "big") + word(7))}
        fields = {"epoch": ("uint64", 0), "setHash": ("bytes32", self.keccak(bytes(8) + bytes.fromhex(members[6:]))),
                  "batchHash": ("bytes32", digest)}
        signatures = b"".join(self.sign(i, domain, "BatchAttest", **fields) for i in self.validators)
        self.send("Chain", "commitChunks", batch, 3, signatures, [(*record, b"", data)])
        self.send("Chain", "proveFrom", n, last, batch, beneficiary)
        self.batches.append(batch)

    def finalize(self, number):
        self.wait(FINALITY_S)
        self.send("Chain", "finalize", [self.batches[number]], [[]])
