#!/usr/bin/env python3
"""The well-known contracts of a local network: each is what its deployment on mainnet leaves, and works under
another chain id. Usage: predeploys.py TANDEM"""
import json
import pathlib
import shutil
import sys
import unittest

from tests.lib.anvil import NO_ANVIL, Anvil, bytecode
from tests.lib.counted import run_counted, skip_unless
from tests.lib.network import Network
from tests.lib.paths import ANVIL, ROOT, scratch
from tools.lib import abi
from tools.lib.crypto import keccak, rlp
from tools.lib.process import run
from tools.lib.wallet import DEV_KEYS, FRIEND, PAYEE, Key, unsigned
from tools import predeploys as tool

TANDEM = pathlib.Path(sys.argv[1]).resolve()
BUILT = TANDEM.with_name("predeploys.json")
PROXY, SAFE = "0x4e59b44847b379578588920ca78fbf26c0b4956c", "0x914d7fec6aac8cd542e72bca78b30650d45643d7"
ERC2470, ERC1820 = "0xce0042b868300000d44a59004da54a005ffdcf9f", "0x1820a4b7618bde71dce8cdc73aab6c95905fad24"
MULTICALL3, PERMIT2 = "0xca11bde05977b3631167028862be2a173976ca11", "0x000000000022d473030f116ddee9f6b43ac78ba3"
CREATEX = "0xba5ed099633d3b313e4d5f7bdc1305d3c28ba5ed"
# The signer of each published deployment transaction.
SIGNERS = {CREATEX: "0xed456e05caab11d66c4c797dd6c1d6f9a7f352b5", ERC2470: "0xbb6e024b9cffacb947a71991e386681b1cd1477d",
           ERC1820: "0xa990077c3205cbdf861e17fa532eeb069ce9ff96"}
# By version: the address, and the salt that gives it through the proxy.
ENTRY_POINTS = {
    6: ("0x5ff137d4b0fdcd49dca30c7cf57e578a026d2789", 0),
    7: ("0x0000000071727de22e5e9d8baf0edac6f37da032",
        0x90d8084deab30c2a37c45e8d47f49f2f7965183cb6990a98943ef94940681de3),
    8: ("0x4337084d9e255ff0702461cf8895ce9e3b5ff108",
        0x0a59dbff790c23c976a548690c27297883cc66b4c67024f9117b0238995e35e9),
}
# Mainnet's code hashes of those whose packages have no init code.
PROXY_HASH = "0x2fa86add0aed31f33a762c9d88e807c475bd51d0f52bd0955754b2608f7e4989"
CODE_HASHES = {PROXY: PROXY_HASH, SAFE: PROXY_HASH,
               MULTICALL3: "0xd5c15df687b16f2ff992fc8d767b4216323184a2bbc6ee2f9c398c318e770891",
               PERMIT2: "0xc67d1657868aa5146eaf24fb879fb1fdec3d2d493b3683a61c9c2f4fb2851131"}
CHAIN_ID, GAS = 4242, 12_000_000
RUNTIME = "602a5f5260205ff3"  # returns 42
INIT = bytes.fromhex(f"67{RUNTIME}5f5260086018f3")


def contract(address):
    return tool.CONTRACTS[int(address, 16)]


def factory_source(entry_point):
    return contract(entry_point).source._replace(file="artifacts/SimpleAccountFactory.json")


def raw(hex_text):
    return bytes.fromhex(hex_text[2:])


def digest(*words):
    return "0x" + keccak(abi.encode(*words)).hex()


def domain(name, address):
    return digest(abi.topic("EIP712Domain(string name,uint256 chainId,address verifyingContract)"), abi.topic(name),
                  CHAIN_ID, address)


class Predeploys(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        entry_points = [address for address, _ in ENTRY_POINTS.values()]
        cls.texts = tool.read({contract(address).source for address in [*SIGNERS, *entry_points]} |
                              set(map(factory_source, entry_points)))
        net = cls.enterClassContext(Network(TANDEM))
        net.up("-n", 1, "--l1", "off", "--block-interval", 100, "--chain-id", CHAIN_ID)
        cls.rpc, cls.key = net.l2, Key(DEV_KEYS[0])

    def published(self, address):
        return tool.hex_string(self.texts[contract(address).source], contract(address).name)

    def send(self, to, data, value=0):
        fields = unsigned(self.rpc.nonce(self.key.address), to, value, GAS, raw(data), CHAIN_ID)
        signed = self.key.signed(fields, self.rpc("web3_sha3", "0x02" + rlp(fields).hex()))
        receipt = self.rpc.receipt(self.rpc("eth_sendRawTransaction", signed))
        self.assertEqual(receipt["status"], "0x1", (to, data[:10]))
        return receipt

    def sign(self, message):
        parity, r, s = self.key.signature(None, None, "0x" + message.hex())
        return abi.word(r) + abi.word(s) + bytes([27 + parity])

    def test_each_is_what_its_deployment_leaves_on_mainnet(self):
        # anvil can stop answering when a request meets the making of a block, so blocks come only between requests.
        with Anvil("--chain-id", 1, "--no-mining") as mainnet:
            sent = []
            for address, signer in SIGNERS.items():
                mainnet.set_balance(signer, 10 * abi.ETHER)
                sent.append(mainnet("eth_sendRawTransaction", "0x" + self.published(address).hex()))
                mainnet.mine()
            mainnet.set_balance(PAYEE, 1000 * abi.ETHER)
            for address, salt in ENTRY_POINTS.values():
                data = abi.word(salt) + self.published(address)
                sent.append(mainnet.submit(PAYEE, PROXY, "0x" + data.hex(), gas=GAS))
                mainnet.mine()
            created = {}
            for tx in sent:
                changed = mainnet("debug_traceTransaction", tx, {"tracer": "prestateTracer",
                                                                 "tracerConfig": {"diffMode": True}})["post"]
                created |= {address: account for address, account in changed.items() if "code" in account}
        self.assertEqual({*created, *CODE_HASHES}, set(json.loads(BUILT.read_text())))
        for address, account in created.items():
            self.assertTrue(self.rpc("eth_getCode", address, "0x0") == account["code"], address)
            self.assertEqual(self.rpc.nonce(address, "0x0"), account["nonce"], address)
            for slot, value in account.get("storage", {}).items():
                self.assertEqual(self.rpc("eth_getStorageAt", address, slot, "0x0"), value, address)
        for address, code_hash in CODE_HASHES.items():
            self.assertEqual(self.rpc("web3_sha3", self.rpc("eth_getCode", address, "0x0")), code_hash, address)

    def test_each_deployer_creates_a_contract_that_multicall3_reaches(self):
        plain = "0x" + (abi.word(7) + INIT).hex()
        for deployer, data, salt in ((PROXY, plain, 7), (SAFE, plain, 7),
                                     (ERC2470, abi.calldata("deploy(bytes,bytes32)", INIT, 7), 7),
                                     (CREATEX, abi.calldata("deployCreate2(bytes32,bytes)", 7, INIT), digest(7))):
            self.send(deployer, data)
            address = "0x" + keccak(b"\xff" + raw(deployer) + abi.word(salt) + keccak(INIT))[12:].hex()
            answer = self.rpc.read(MULTICALL3, "aggregate((address,bytes)[])", [(address, b"")])
            self.assertEqual(answer[-1], 42, deployer)

    def test_the_registry_keeps_an_implementer(self):
        me, interface = self.key.address, abi.topic("ERC777TokensRecipient")
        self.send(ERC1820, abi.calldata("setInterfaceImplementer(address,bytes32,address)", me, interface, me))
        self.assertEqual(self.rpc.address(ERC1820, "getInterfaceImplementer(address,bytes32)", me, interface), me)

    def test_permit2_takes_a_permit_for_this_chain(self):
        me, deadline = self.key.address, 2**40
        token = self.send(None, bytecode("TestToken") + abi.encode([me]).hex())["contractAddress"]
        self.send(token, abi.calldata("approve(address,uint256)", PERMIT2, 100))
        permitted = "TokenPermissions(address token,uint256 amount)"
        permit = digest(abi.topic("PermitTransferFrom(TokenPermissions permitted,address spender,uint256 nonce,"
                                  f"uint256 deadline){permitted}"),
                        digest(abi.topic(permitted), token, 5), me, 0, deadline)
        signature = self.sign(keccak(b"\x19\x01" + raw(domain("Permit2", PERMIT2)) + raw(permit)))
        function = "permitTransferFrom(((address,uint256),uint256,uint256),(address,uint256),address,bytes)"
        self.send(PERMIT2, abi.calldata(function, ((token, 5), 0, deadline), (FRIEND, 5), me, signature))
        self.assertEqual(self.rpc.balance(FRIEND, token=token), 5)

    def test_each_entry_point_creates_an_account_and_runs_its_operation(self):
        me, limit, fee = self.key.address, 2_000_000, abi.GWEI
        for version, (entry_point, _) in ENTRY_POINTS.items():
            init = tool.hex_string(self.texts[factory_source(entry_point)], "bytecode") + abi.word(entry_point)
            factory = self.send(None, "0x" + init.hex())["contractAddress"]
            account = self.rpc.address(factory, "getAddress(address,uint256)", me, 0)
            payee = abi.address_of(0xFEE100 + version)
            self.send(account, "0x", abi.ETHER)
            kinds, gas = (("uint256," * 5, (limit, limit, limit, fee, fee)) if version == 6 else
                          ("bytes32,uint256,bytes32,", (limit << 128 | limit, limit, fee << 128 | fee)))
            kind = f"(address,uint256,bytes,bytes,{kinds}bytes,bytes)"
            operation = (account, 0, raw(factory) + raw(abi.calldata("createAccount(address,uint256)", me, 0)),
                         raw(abi.calldata("execute(address,uint256,bytes)", payee, 9, b"")), *gas, b"")
            message = abi.word(self.rpc.read(entry_point, f"getUserOpHash({kind})", (*operation, b""))[0])
            signature = self.sign(message if version == 8 else keccak(b"\x19Ethereum Signed Message:\n32" + message))
            self.send(entry_point, abi.calldata(f"handleOps({kind}[],address)", [(*operation, signature)], me))
            self.assertEqual(self.rpc.balance(payee), 9, version)

    def test_entry_point_8_signs_for_this_chain(self):
        address = ENTRY_POINTS[8][0]
        wanted = digest(abi.topic("EIP712Domain(string name,string version,uint256 chainId,address verifyingContract)"),
                        abi.topic("ERC4337"), abi.topic("1"), CHAIN_ID, address)
        self.assertEqual(self.rpc.read(address, "getDomainSeparatorV4()"), [int(wanted, 16)])

    def test_a_damaged_file_is_refused(self):
        folder = self.enterContext(scratch())
        shutil.copy(TANDEM, folder)
        account = {"code": "0x00", "nonce": "0x2", "storage": {"0x2": "0x1"}}
        for damaged in ([], {"0x12": "0x00"}, {PROXY: 7}, {PROXY: account | {"nonce": None}},
                        {PROXY: account | {"storage": {"two": "0x1"}}}, {PROXY: "0x" + "00" * 2**18},
                        {abi.address_of(2**100 + number): "0x00" for number in range(100)}):
            (folder / "predeploys.json").write_text(json.dumps(damaged))
            done = run(folder / TANDEM.name, "testnet", "run", ROOT / "testnet/scenarios/kill_all.toml",
                       "--dir", folder / "net", code=78)
            self.assertIn("predeploys.json is damaged", done.stderr)


if __name__ == "__main__":
    skip_unless(BUILT.exists(), "no predeploys.json (make programs)")
    skip_unless(ANVIL, NO_ANVIL)
    sys.exit(run_counted(__name__))
