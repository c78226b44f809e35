"""Hints about the draft of the next protocol version."""
from tests.advice.settlement import SINGLE, START, OnL1
from tests.advice.shell import follows
from tests.advice.walk import GOVERNOR
from tests.lib.abi import calldata
from tests.lib.network import PROVER, SETTLE, UPGRADE_S

DRAFT = " --upgrade.version=3"


class Draft(OnL1):
    @follows("is a draft, and this is a production chain")
    def test_a_production_chain(self):
        self.found_alone()
        self.home = self.folder / "v"
        self.type("tandem init --home v" + DRAFT, None)
        self.set(self.type("tandem start --home v", 78), "upgrade.version")
        self.works(self.type("tandem start --home v"))

    @follows("L1 does not list upgrade.version", "or finish `tandem l1 upgrade`")
    def test_before_it_is_listed(self):
        self.begin("cpu")
        self.type("tandem init" + DRAFT)
        self.type("tandem settle", 78)
        upgrade = self.quote(self.type("tandem doctor", 1), "tandem l1 upgrade") + GOVERNOR
        self.type(upgrade)
        self.net.warp(UPGRADE_S)
        self.type(upgrade)
        self.type(START)
        self.type("tandem settle")
        self.sees('"protocol":…"version":3')
        self.sees("waiting for a worker", self.l1_status)

    @follows("only the draft's guest proves", "needs a guest of protocol version", "would have no verifier")
    def test_with_the_released_guest(self):
        net = self.network()
        net.up(*SINGLE, "--prover", "cpu", "--protocol", 3)
        for kind, index in (("services", PROVER), ("services", SETTLE), ("processes", 0)):
            net.stop(kind, index)
        self.type(START)
        settle = self.type("tandem settle --upgrade.version=2")
        self.sees('"protocol":…"version":3')
        net.await_commit(net.height())
        verifier = net.mock_verifier()
        net.mock_prove(net.accounts[8])
        net.l1("anvil_setCode", *verifier)
        self.set(self.sees("only the draft's guest", "tandem l1 status"), "upgrade.version")
        settle.stop()
        self.type("tandem settle")
        self.sees("waiting for a worker", "tandem l1 status")

        timelock, council = net.contracts["timelock"], net.contracts["council"]
        net.l1.send(timelock, net.contracts["verifierHub"],
                    calldata("add(uint64,address,uint32[9],uint32[9])", 1001, verifier[0], *[1] * 18))
        net.l1.send(timelock, council, calldata("setVersion(uint64,uint64)", 3, 1001))
        net.l1.send(council, net.chain, calldata("faultFreeze()"))
        repair = self.quote(self.type("tandem gov schedule disable-verifier 1001" + GOVERNOR, 1), "tandem gov repair")
        repair += f" 1001 {net.chain}{GOVERNOR} "
        said = self.type(repair + self.quote(self.type(repair + "--upgrade.version=2", 1), "--upgrade.version"))
        net.warp(UPGRADE_S)
        self.type(self.quote(said, "tandem gov execute") + GOVERNOR)
        self.type("tandem l1 verify")
