"""What `tandem l1 upgrade` of releases 0.2 and 0.3 did, from their pinned artifacts, for a development chain."""
import json

from tests.lib.governance import ADMIN
from tests.lib.paths import ROOT
from tools.lib.abi import ZERO, address_of, calldata, encode, topic

CREATE2_DEPLOYER = "0x4e59b44847b379578588920ca78fbf26c0b4956c"
DEPLOYER = "0xa0ee7a142d267c1f36714e4a8f75612f20a79720"  # of the stored networks, and their proposer
FREEZES, CHAIN_DELAYS, FACTORY_DELAYS = (30, 300, 300), (600, 60, 300), (10, 86400, 3600, 60, 10, 1800, 1800)
ADD = "add(uint64,address,uint32[9],uint32[9])"
ROLES = topic("PROPOSER_ROLE"), topic("CANCELLER_ROLE")


def pinned(release, name):
    files = (ROOT / f"settlement/released/{one}/{name}.sol/{name}.json" for one in (release, "0.3"))
    return json.loads(next(file for file in files if file.exists()).read_text())


class EarlierUpgrade:
    """It creates the contracts, and collects the operation's `calls` as target and data."""

    def __init__(self, l1, chain, release):
        self.l1, self.chain, self.release, self.calls = l1, chain, release, []
        self.timelock, self.verifiers, self.messages = (
            l1.address(chain, name) for name in ("governor()", "verifierHub()", "messageHub()"))

    def create(self, name, *arguments):
        compiled = pinned(self.release, name)["bytecode"]
        code = compiled["object"][2:]
        for library, places in (item for file in compiled["linkReferences"].values() for item in file.items()):
            linked = self.create(library)[2:]
            for place in places:
                code = code[:2 * place["start"]] + linked + code[2 * place["start"] + 40:]
        creation = bytes.fromhex(code) + encode(*arguments)
        digest = self.l1("web3_sha3", "0x" + creation.hex())
        address = "0x" + self.l1("web3_sha3", "0xff" + CREATE2_DEPLOYER[2:] + "00" * 32 + digest[2:])[-40:]
        if self.l1("eth_getCode", address, "latest") == "0x":
            self.l1.send(DEPLOYER, CREATE2_DEPLOYER, "0x" + (bytes(32) + creation).hex(), gas=1 << 24)
        return address

    def call(self, target, *call):
        self.calls.append((target, calldata(*call)))

    def install(self, proxy, code, call="0x"):
        self.call(address_of(self.l1.storage(proxy, ADMIN)), "upgradeAndCall(address,address,bytes)", proxy, code,
                  bytes.fromhex(call[2:]))

    def create_council_0_3(self, files, previous):
        council = self.create("Council2", (self.timelock, self.verifiers, self.messages, files, previous, *FREEZES),
                              (ZERO, ZERO, False, [], [], []))
        if previous != ZERO:
            self.call(council, "takeOver()")
            self.call(previous, "setMembers(address[])", [])
        self.call(council, "setTeeFactor(address)", self.create("TeeFactor2", self.timelock, council))
        scheduler = self.l1.address(council, "scheduler()")
        for role in ROLES:
            self.call(scheduler, "grantRole(bytes32,address)", role, DEPLOYER)
            self.call(self.timelock, "revokeRole(bytes32,address)", role, DEPLOYER)
            self.call(self.timelock, "grantRole(bytes32,address)", role, scheduler)
        return council

    def create_chain_code(self, council, bridge):
        return self.create("Chain", self.verifiers, self.messages, self.timelock, council, bridge, CHAIN_DELAYS)

    def create_factory_0_3(self, code, bridge, rewards, previous):
        registry = self.create("Registry3", (ZERO, ZERO, ZERO, ZERO, 1, 1, 0, 1, 0, 0, False))
        return self.create("ChainFactory2", code, registry, self.timelock, self.messages, bridge, rewards,
                           FACTORY_DELAYS, previous)

    def from_0_2(self):
        """It leaves out the guest of version 3, which today's upgrade then lists."""
        l1 = self.l1
        old, bridge = (l1.address(self.chain, name) for name in ("council()", "bridge()"))
        factory = l1.address(self.messages, "owner()")
        council = self.create_council_0_3(l1.address(old, "genesisFiles()"), old)
        code = self.create_chain_code(council, bridge)
        self.install(self.chain, code)
        self.call(factory, "upgradeTo(address)", code)
        self.install(bridge, self.create("Bridge", self.messages, council, self.timelock,
                                         l1.address(bridge, "l2Code()")))
        self.call(factory, "releaseHub(address)",
                  self.create_factory_0_3(code, bridge, l1.address(factory, "rewards()"), factory))
        return self

    def from_0_1(self, entry, chain_id, genesis_ether):
        """`entry` has the verifier and the words of its keys."""
        l1, old = self.l1, self.l1.address(self.chain, "registry()")
        council = (self.create_council_0_3(self.create("GenesisFiles"), ZERO) if self.release == "0.3" else
                   self.create("Council", self.timelock, [], *FREEZES, [], []))
        bridge = self.create("TransparentUpgradeableProxy",
                             self.create("Bridge", self.messages, council, self.timelock, self.create("L2Code")),
                             self.timelock, bytes.fromhex(calldata("initialize()")[2:]))
        rewards, code = self.create("Rewards", self.messages, bridge, council), self.create_chain_code(council, bridge)
        registry = self.create("Registry2", (self.chain, self.timelock, old, ZERO, *l1.read(old, "stakeUnit()"),
                                             *l1.read(old, "validatorsMax()"), 60, 10, 1800, 1800, False))
        self.call(self.verifiers, ADD, 2, *entry)
        for version in (1, 2):
            self.call(council, "setVersion(uint64,uint64)", version, version)
        self.call(self.messages, "transferOwnership(address)",
                  self.create_factory_0_3(code, bridge, rewards, ZERO) if self.release == "0.3" else
                  self.create("ChainFactory", code, registry, self.timelock, self.messages, bridge, rewards,
                              FACTORY_DELAYS))
        self.call(bridge, "declare(uint64,uint256,address)", chain_id, genesis_ether, rewards)
        self.install(self.chain, code, calldata("migrate(address,uint64)", registry, 30_000))
        return self

    def schedule(self):
        """In a timelock without a scheduler."""
        targets, payloads = [target for target, _ in self.calls], [bytes.fromhex(data[2:]) for _, data in self.calls]
        self.l1.send(DEPLOYER, self.timelock, calldata(
            "scheduleBatch(address[],uint256[],bytes[],bytes32,bytes32,uint256)", targets, [0] * len(targets), payloads,
            0, 0, 60))

    def execute(self):
        """As the timelock, without its delay."""
        for target, data in self.calls:
            self.l1.send(self.timelock, target, data)
