"""Hints about the protocol versions that L1 lists."""
from tests.advice.settlement import START, OnL1
from tests.advice.walk import GOVERNOR
from tests.lib.network import UPGRADE_S
from tests.lib.shell import follows
from tools.lib.abi import calldata


class Versions(OnL1):
    @follows("L1 does not list upgrade.version")
    def test_before_it_is_listed(self):
        self.begin("off")
        net = self.net
        net.l1.send(net.contracts["timelock"], net.contracts["council"], calldata("setVersion(uint64,uint64)", 3, 0))
        upgrade = self.quote(self.sees("does not list", "tandem l1 verify"), "tandem l1 upgrade") + GOVERNOR
        self.type(upgrade)
        net.warp(UPGRADE_S)
        self.type(upgrade)
        self.assertEqual(net.l1.read(net.contracts["council"], "entryOf(uint64)", 3), [3])
        self.type(START)
        self.sees('"protocol":…"version":4')

    @follows("would have no verifier")
    def test_a_repair(self):
        self.begin("off")
        net = self.net
        self.works(self.type(START))
        verifier = net.l1.address(net.contracts["verifierHub"], "programOf(uint64)", 2)
        timelock, council = net.contracts["timelock"], net.contracts["council"]
        net.l1.send(timelock, net.contracts["verifierHub"],
                    calldata("add(uint64,address,uint32[9],uint32[9])", 1001, verifier, *[1] * 18))
        net.l1.send(timelock, council, calldata("setVersion(uint64,uint64)", 3, 1001))
        net.l1.send(council, net.chain, calldata("faultFreeze()"))
        net.l1.send(timelock, council, calldata("noteFreeze(uint64)", net.chain_id))  # as `tandem settle` soon does
        repair = self.quote(self.type("tandem gov schedule disable-verifier 1001" + GOVERNOR, 1), "tandem gov repair")
        said = self.type(f"{repair} 1001 {net.chain}{GOVERNOR}")
        operation = self.quote(said, "tandem council new approve").split()[4]
        net.l1.send(council, net.l1.address(council, "scheduler()"), calldata("approve(bytes32)", operation))
        net.warp(UPGRADE_S)
        self.type(self.quote(said, "tandem gov execute") + GOVERNOR)
        self.type("tandem l1 verify")
