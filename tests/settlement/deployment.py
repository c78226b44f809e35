"""The contracts of one chain on an anvil, deployed with a verifier that accepts everything."""
from tests.lib.anvil import artifact, selector
from tools.lib.abi import ETHER, ZERO, encode, topic, word, words
from tools.lib.crypto import G, point_mul

CHAIN_ID, DELAY_S, FINALITY_S, FREEZE_S = 4242, 1000, 100, 500
ACCEPTS_ALL = bytes.fromhex("6760015f5260205ff35f5260086018f3")


def call_of(contract, function, *arguments):
    return selector(artifact({"Chain": "IChain"}.get(contract, contract)), function) + encode(*arguments)


class Deployment:
    """Account 0 deploys and proposes, 3 and 4 own validators 1 and 2 of weight 1 and 3; 5 to 16 are the council."""

    def __init__(self, l1, keys):
        self.l1, self.keys, self.accounts = l1, keys, l1("eth_accounts")
        self.at, self.batches = {}, []
        me = self.accounts[0]
        timelock = self.create("Timelock", DELAY_S, [], [ZERO])
        verifiers, messages = self.create("VerifierHub", me), self.create("MessageHub", me)
        self.council_config = timelock, verifiers, messages, self.create("GenesisFiles")
        self.at["Council"] = council = self.create_council(ZERO, self.accounts[5:17], [2])
        self.govern("Council", "setScheduler", self.create("Scheduler", timelock, council, me, ZERO))
        self.govern("Council", "setTeeFactor", self.create("TeeFactor", timelock, council))
        for role in ("PROPOSER_ROLE", "CANCELLER_ROLE"):
            self.govern("Timelock", "grantRole", topic(role), self.at["Scheduler"])
        bridge = self.create("Bridge", messages, council, timelock, self.create("L2Code"))
        rewards = self.create("Rewards", messages, bridge, council)
        code = self.create("Chain", verifiers, messages, timelock, council, bridge, (600, 60, 300))
        self.at["Chain"] = chain = self.create("TransparentUpgradeableProxy", code, timelock,
                                               call_of("Chain", "initialize", me))
        registry = self.create("Registry", (chain, timelock, ZERO, ZERO, ETHER, 128, 60, 10, 60, 60, False))
        self.send("VerifierHub", "add", 2, self.transact(ACCEPTS_ALL)["contractAddress"], (0,) * 9, (0,) * 9)
        self.send("VerifierHub", "transferOwnership", timelock)
        self.send("MessageHub", "enroll", CHAIN_ID, chain)
        self.send("Bridge", "declare", CHAIN_ID, 100 * ETHER, rewards)
        for key, owner, weight in ((1, 3, 1), (2, 4, 3)):
            sig = self.sign(key, {"verifyingContract": registry}, "Register", owner=("address", self.accounts[owner]))
            self.send("Registry", "register", self.accounts[owner], *point_mul(int(keys[key], 16), G),
                      "0x" + sig[:32].hex(), "0x" + sig[32:].hex(), ZERO, value=weight * ETHER)
        self.validators = sorted((1, 2), key=lambda i: int(self.accounts[i], 16))
        self.send("Registry", "seal", [self.accounts[i] for i in self.validators])
        limits, rules = (0, 30_000_000, 1, 1, 1, 1, 1, ZERO), (1000, FINALITY_S, 86400, 3600, 0, 0)
        self.send("Chain", "startWith", (CHAIN_ID, 1, 7, 8, 0, limits, rules), registry, (2, 30_000))

    def create_council(self, previous, members=(), versions=()):
        """Returns its proxy. Each of the versions has the entry of its number."""
        code = artifact("Council")["bytecode"]["object"][2:]
        config = *self.council_config, previous, FREEZE_S, 2 * FREEZE_S, 10 * FREEZE_S
        setup = ZERO, ZERO, False, list(members), list(versions), list(versions)
        return self.create("TransparentUpgradeableProxy",
                           self.transact(bytes.fromhex(code) + encode(config))["contractAddress"],
                           self.at["Timelock"], call_of("Council", "initialize", setup))

    def transact(self, data, to=None, value=0):
        request = {"from": self.accounts[0], "data": "0x" + data.hex(), "value": hex(value), "gas": hex(1 << 24)}
        receipt = self.l1("eth_sendTransactionSync", request | ({"to": to} if to else {}))
        assert receipt["status"] == "0x1", data[:4].hex()
        return receipt

    def create(self, name, *arguments):
        compiled = artifact(name)["bytecode"]
        code = compiled["object"][2:]
        for libraries in compiled["linkReferences"].values():
            for library, places in libraries.items():
                address = self.create(library)[2:]
                for place in places:
                    code = code[:2 * place["start"]] + address + code[2 * place["start"] + 40:]
        self.at[name] = self.transact(bytes.fromhex(code) + encode(*arguments))["contractAddress"]
        return self.at[name]

    def send(self, contract, function, *arguments, value=0):
        return self.transact(call_of(contract, function, *arguments), self.at[contract], value)

    def govern(self, contract, *call):
        """As the timelock, without its delay."""
        self.l1.send(self.at["Timelock"], self.at[contract], "0x" + call_of(contract, *call).hex())

    def read(self, contract, function, *arguments):
        call = {"to": self.at[contract], "data": "0x" + call_of(contract, function, *arguments).hex()}
        return words(self.l1("eth_call", call, "latest"))

    def keccak(self, data):
        return self.l1("web3_sha3", "0x" + data.hex())

    def sign_typed(self, account, typed):
        """65 bytes in hex, as a wallet gives them."""
        return self.l1("eth_signTypedData_v4", self.accounts[account], typed)

    def sign(self, account, domain, name, **fields):
        kinds = {"chainId": "uint256", "verifyingContract": "address", "salt": "bytes32"}
        domain = {"chainId": int(self.l1("eth_chainId"), 16), **domain}
        types = {"EIP712Domain": [{"name": key, "type": kinds[key]} for key in domain],
                 name: [{"name": key, "type": kind} for key, (kind, _) in fields.items()]}
        message = {key: value for key, (_, value) in fields.items()}
        sig = bytes.fromhex(self.sign_typed(account, {"types": types, "primaryType": name, "domain": domain,
                                                      "message": message})[2:])
        return sig[:32] + bytes([sig[32] | (sig[64] - 27) << 7]) + sig[33:64]

    def prove_batch(self, burned, beneficiary, version=2):
        """Commit and prove a batch of one block, whose data is a cursor with this sum of base fees."""
        n = len(self.batches)
        cursor = b"TandemState2".ljust(256, b"\0") + word(burned) + bytes(52)
        data = b"\x02" + cursor
        record = (len(data), self.keccak(data), 1, 2)
        requests = self.read("Chain", "origin")
        last = self.batches[-1] if n else (0,) * 20
        parent = self.read("Chain", "batchHash", n - 1)[0] if n else 0
        batch = (n, version, 0, n + 1, n + 1, 1, 1, last[8], requests[0], 0, parent,
                 last[12], self.keccak(cursor), 0, 0, requests[1], 1, 0, self.keccak(encode(0, record)), 0)
        chain, l1_id = self.at["Chain"], self.l1("eth_chainId")
        digest = self.keccak(encode(self.keccak(b"TandemBatch1"), l1_id, chain, CHAIN_ID, batch))
        members = self.l1("eth_getCode", f"0x{self.read('Registry', 'sets', 0)[0]:040x}", "latest")
        domain = {"verifyingContract": chain, "salt": self.keccak(CHAIN_ID.to_bytes(8, "big") + word(7))}
        fields = {"epoch": ("uint64", 0), "setHash": ("bytes32", self.keccak(bytes(8) + bytes.fromhex(members[6:]))),
                  "batchHash": ("bytes32", digest)}
        signatures = b"".join(self.sign(i, domain, "BatchAttest", **fields) for i in self.validators)
        self.send("Chain", "commitChunks", batch, 3, signatures, [(*record, b"", data)])
        self.send("Chain", "proveFrom", n, last, batch, beneficiary)
        self.batches.append(batch)

    def finalize(self, number):
        self.l1.pass_time(FINALITY_S)
        self.send("Chain", "finalize", [self.batches[number]], [[]])
