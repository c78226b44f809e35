"""Hints of `tandem testnet` about its L1 and its faults."""
import re
import socket

from testnet.l1.geth.geth import GETH, NO_GETH
from tests.advice.settlement import FAULT, OnL1
from tests.lib.anvil import ETHEREUM, Anvil
from tests.lib.endpoint import Endpoint
from tests.lib.paths import ROOT
from tests.lib.shell import PATIENCE_S, follows
from tests.lib.terminal import run_on_terminal
from tools.lib import ports
from tools.lib.abi import ETHER
from tools.lib.rpc import Client
from tools.lib.server import error
from tools.lib.waiting import until

DEPLOYER = "0xa0Ee7A142d267C1f36714E4a8F75612F20a79720"  # the last development account
FAULTS_MAX = 64


class Testnet(OnL1):
    def setUp(self):
        super().setUp()
        self.network(base=ports.free_base(2))
        self.flags = f" --profile single --prover off --detach --no-wait --base-port {self.net.base}"
        self.up = "tandem testnet up --dir net" + self.flags
        self.addCleanup(self.down)

    def down(self):
        self.type("tandem testnet down --dir net", None)

    def again(self, hint):
        """With the hint's command, but small, detached and on this test's ports."""
        self.down()
        self.assertIn(f"--dir {self.net.dir}", hint)
        return self.type(self.quote(hint, "tandem testnet up") + self.flags)

    @follows("holds a network without L1", "a chain's mode is fixed", "holds a network of …\nStart anew",
             "holds a network with the L1 profile", "skip that: tandem testnet fault l1 mine 96",
             "holds a network of another protocol version", "made with the other kind of proof")
    def test_another_kind_of_network(self):
        self.type(self.up + " --l1 off")
        for flags, shown in (("--l1 anvil", "Contracts on L1"), ("--data validium", "committee"),
                             ("--protocol 2", "Chain id"), ("--proofs pairing", "Contracts on L1"),
                             ("--chains 2 --second-profile single", "relayer"), ("--l1-profile mainnet", "mainnet")):
            self.down()
            screen = self.type(f"{self.up} {flags} " + self.quote(self.type(f"{self.up} {flags}", 78), "--fresh"))
            self.assertIn(shown, screen)
        newest = self.net.l1.height()
        self.obey(screen, "tandem testnet fault")
        gateway = Client(re.search(r"(http\S+) +as n0 sees it", screen)[1])
        until("it is final", lambda: int(gateway("eth_getBlockByNumber", "finalized", False)["number"], 16) >= newest)

    @follows("All nodes, contracts and accounts")
    def test_the_summary_on_a_terminal(self):
        summary = run_on_terminal(self.net.tandem, "testnet", "up", "--dir", self.net.dir, *self.flags.split())
        self.said.append(summary)
        self.assertIn("Contracts on L1", self.obey(summary, "tandem testnet status"))

    @follows("holds a network on another L1")
    def test_between_anvil_and_geth(self):
        if not GETH:
            self.skipTest(NO_GETH)
        self.type(self.up)
        for l1 in "geth", "anvil":
            self.down()
            up = f"{self.up} --l1 {l1} "
            self.type(up + self.quote(self.type(up, 78), "--fresh"))
            self.assertIn(l1, until("L1", lambda: self.net.l1("web3_clientVersion"), ignore=OSError).lower())

    @follows("with faults and an L1 of its own", "Clear some: tandem testnet fault clear ID")
    def test_faults_of_l1(self):
        self.type(self.up)
        self.again(self.type(FAULT.format("l1 lag 1"), 69))
        self.type(f"for i in $(seq {FAULTS_MAX}); do {FAULT.format('l1 lag 1')}; done")
        self.obey(self.type(FAULT.format("l1 outage"), 64), "tandem testnet fault clear", ID=1)
        self.type(FAULT.format("l1 outage"))

    @follows("Hardhat's node has none", "Hardhat has the prices itself", "Hardhat keeps no chain between runs")
    def test_hardhat(self):
        if not (ROOT / "testnet/l1/hardhat/node_modules").exists():
            self.skipTest("it needs Hardhat (make npm-hardhat)")
        self.type(self.up + " --l1 hardhat --faults")
        reorg, reprice = (self.type(FAULT.format(fault), 69) for fault in ("l1 reorg 1", "l1 reprice"))
        self.assertIn("glamsterdam", self.again(reprice))
        self.down()
        self.type(f"{self.up} " + self.quote(self.type(self.up, 78), "--l1 off"))
        self.again(reorg)
        self.type(FAULT.format("l1 reorg 1"))

    @follows("is missing, so no ether can enter or leave: tandem l1 upgrade --back")
    def test_an_l1_of_ones_own(self):
        l1 = self.enterContext(Anvil(*ETHEREUM, "--block-time", 0.3))
        l1("anvil_setBalance", DEPLOYER, hex(10**6 * ETHER))
        plain = self.enterContext(Endpoint(l1.url, lambda method, _: "setBalance" in method and error("unknown")))
        screen = self.type(f"{self.up.replace(' --no-wait', '')} --l1 {plain.url}")
        self.home.unlink()
        self.type("tandem l1 verify --home net/n0", 1)
        self.obey(screen, "tandem l1 upgrade")
        self.type("tandem l1 verify --home net/n0")

    @follows("are in use\nChoose others: --base-port")
    def test_a_scenarios_ports(self):
        scenario = "tandem testnet run stop --dir scenario"
        with socket.create_server(("127.0.0.1", self.net.base)):
            hint = self.type(f"{scenario} --base-port {self.net.base}", 69)
            self.type(f"{scenario} {self.quote(hint, '--base-port')} {ports.free_base()}")

    @follows("versions, which `tandem status` shows")
    def test_a_peer_with_another_result(self):
        self.net.up("--l1", "off", "--block-interval", 200)
        self.type(FAULT.format("byz n3 bad-root"))
        hint = until("T1112", lambda: re.search("code=T1112.*", self.net.log()), PATIENCE_S)[0]
        self.said.append(hint)
        version = re.search(r"tandem [\w.-]+", self.type("tandem version"))[0]
        for node in (0, 3):
            self.sees(version, f"{self.quote(hint, 'tandem status')} --home net/n{node}")
