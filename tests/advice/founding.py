"""Hints for those who put a chain on L1 and stake on it. No node runs unless a hint needs one."""
import re

from tests.advice.networks import DEPLOYER
from tests.advice.settlement import OnL1
from tests.lib.anvil import ETHEREUM, Anvil
from tests.lib.cli import ALICE, BOB, NEW
from tests.lib.endpoint import Endpoint
from tests.lib.network import SEAL_S, UPGRADE_S
from tests.lib.paths import CONTRACTS, ROOT, unpack_network
from tests.lib.shell import PATIENCE_S, follows
from tools.lib import ports
from tools.lib.abi import ETHER
from tools.lib.waiting import until

GOVERNOR = " --sender testnet/l1/deployer"


class Staking(OnL1):
    """With the homes of release 0.1, whose genesis file names no owners."""

    def start_l1(self, *options):
        self.home.symlink_to(unpack_network(self.folder) / "n0")
        self.l1 = self.enterContext(Anvil(*ETHEREUM, *options))
        self.l1("anvil_setBalance", DEPLOYER, hex(10**6 * ETHER))
        self.env |= {"TANDEM_L1_ENDPOINTS": self.l1.url, "TANDEM_L1_CONFIRMATIONS": "latest"}
        self.pass_time(0)

    def pass_time(self, seconds):
        self.l1.pass_time(seconds)
        self.l1.hurry()

    def contract(self, name):
        return re.search(rf'"{name}": ?"(0x\w+)', self.type("tandem l1 verify --json", None))[1]

    def upgrade(self, command):
        for _ in range(2):
            self.type(command + GOVERNOR)
            self.pass_time(UPGRADE_S)

    @follows("needs its line from `tandem l1 register`", "for `tandem l1 register`",
             "Collect what `tandem l1 register` writes", "not what `tandem l1 register` writes",
             "the chain is not on L1 yet: see `tandem l1 status`", "or name their folder with --contracts",
             "`tandem l1 build DIR` compiles", "Send it ether on L1, or name another account: --sender FILE")
    def test_registrations(self):
        self.start_l1()
        self.type("mkdir -p usr/bin usr/share/tandem usr/lib/tandem; cp $(which tandem) usr/bin; "
                  "cp $(which tandem)-guest.elf usr/lib/tandem")
        deploy = self.quote(self.obey(self.type("tandem validator join --stake 1ether", None), "tandem l1 status", 1),
                            "tandem l1 deploy") + GOVERNOR
        flag = self.quote(self.type("usr/bin/" + deploy, 66), "--contracts")
        genesis = self.read(".tandem/genesis.json")
        genesis["l1"]["deployer"] = DEPLOYER
        hints = [self.type(f"tandem genesis check --genesis {self.write('named.json', genesis)}", None),
                 account := self.type("tandem l1 account" + GOVERNOR),
                 self.type(f"usr/bin/{deploy} {flag} {CONTRACTS}", 1),
                 self.type(f"{deploy} .tandem/tandem.toml", 78)]
        registry = re.search(r"registry +(0x\w+)", account)[1]
        for i, hint in enumerate(hints):
            self.type(f"{self.quote(hint, 'tandem l1 register')} --registry {registry} --owner {DEPLOYER} "
                      f"--home testnet/n{i} > line{i}")
        self.type(deploy + " line?")
        join = "tandem validator join --stake 2ether"
        self.type(join + " " + self.quote(self.type(join, 1), "--sender FILE", FILE="testnet/l1/deployer"))

        (self.folder / "usr/share/tandem/contracts").symlink_to(CONTRACTS)
        self.type("usr/bin/" + self.quote(self.type("usr/bin/tandem l1 build"), "tandem l1 build DIR", DIR=ROOT))

    @follows("or wait for `tandem l1 upgrade`", "`tandem validator exit` begins to unbond it",
             "`tandem validator exit` pays out once", "`tandem settle` does it when it can")
    def test_leaving(self):
        self.start_l1("--load-state", self.folder / "testnet/l1/state.json")
        upgrade = self.quote(self.type("tandem validator exit", 1), "tandem l1 upgrade")
        for home in ("sealed", "late"):
            self.type(f"tandem init --validator --light --genesis .tandem/genesis.json --home {home}")
            self.type(f"tandem validator join --stake 1ether --home {home}{GOVERNOR}")
        self.upgrade(upgrade)
        said = self.type("tandem validator info --home late")
        for expected in ("has left", "paid out"):
            said = self.type(f"{self.quote(said, 'tandem validator exit')} --home late{GOVERNOR}")
            self.assertIn(expected, said)
            self.pass_time(SEAL_S)

        self.type("tandem validator exit --home testnet/n1")
        hint = self.type("tandem validator exit --home testnet/n2")
        registry = self.contract("registry")
        sets = self.l1.read(registry, "setCount()")
        self.pass_time(SEAL_S)
        self.obey(hint, "tandem settle").until("a set", lambda: self.l1.read(registry, "setCount()") > sets, PATIENCE_S)

    @follows("Name a validator with less stake than yours: --replace")
    def test_a_full_set(self):
        self.start_l1()
        self.type(f"tandem genesis new --profile development --l1 {self.l1}{GOVERNOR} validatorsMax=4")
        for home in "abcde":
            self.type(f"tandem init --validator --light --genesis genesis.json --home {home}")
        self.type("tandem genesis add-validator [abc]/registration.json --stake 10ether; "
                  "tandem genesis add-validator d/registration.json")
        self.type("for home in a b c d e; do tandem init --genesis genesis.json --home $home; done")
        self.env["TANDEM_HOME"] = "e"
        self.type("tandem l1 deploy" + GOVERNOR)
        self.pass_time(0)
        join = "tandem validator join --stake 2ether" + GOVERNOR
        weakest = self.read("d/keys/validator.json")["address"]
        self.type(join + " " + self.quote(self.type(join, 1), "--replace ADDRESS", ADDRESS="0x" + weakest[-40:]))
        self.assertRegex(self.type("tandem validator info"), "l1State +active")

    @follows("name three in l1.endpoints")
    def test_a_sole_sequencers_endpoints(self):
        self.start_l1()
        self.env = {"HOME": self.folder, "PATH": self.env["PATH"], "TANDEM_HOME": "sole"}
        self.type(f"tandem {' '.join(NEW)} --profile single --l1 {self.l1} --deployer {ALICE}; "
                  f"tandem init --validator --light --genesis genesis.json --l1 {self.l1} --owner {ALICE}; "
                  "tandem genesis add-validator sole/registration.json; tandem init --genesis genesis.json")
        three = ",".join(self.enterContext(Endpoint(self.l1.url)).url for _ in range(3))
        self.set(self.type("tandem doctor", None), "l1.endpoints", three, "sole")
        self.assertNotIn("one endpoint alone", self.type("tandem doctor", None))

    @follows("gas for tandem chain create", "Fund them with tandem chain create --deposit", "Use tandem chain create",
             "Make it with tandem genesis new --factory", "belongs to l1.deployer, …\nName its key with --sender",
             "`tandem chain create` makes more", "add the members' URLs", "--owner goes into a registration",
             "a --genesis that `tandem genesis new` made")
    def test_a_factorys_chain(self):
        self.start_l1()
        self.type(f"tandem l1 deploy{GOVERNOR} testnet/n?")
        factory = self.contract("factory")
        create = self.quote(self.type("tandem testnet up --chains 3 --dir none", 64), "tandem chain create")
        new = self.quote(self.type(create + GOVERNOR, 78), "tandem genesis new", ADDRESS=factory)
        self.env["TANDEM_HOME"] = self.home = self.folder / "second"
        init = "tandem init --validator --light " + " ".join(ports.flags(ports.listening()))
        self.type(init + " --registration r.json", 78)
        self.type(f"{init} --owner {ALICE}", 64)
        creator = self.write("creator", "5a" * 32)
        made = self.type(f"{new} --profile development profile=single --chain-id 77 --l1 {self.l1} --sender {creator}")
        self.l1("anvil_setBalance", re.search(r"deployer +(0x\w+)", made)[1], hex(100 * ETHER))
        self.type(f"{init} --owner {ALICE} --registration r.json --genesis genesis.json")
        self.assertEqual(self.read("r.json")["owner"].lower(), ALICE.lower())
        funded = self.quote(self.type(f"tandem genesis add-account {BOB} 1ether", 78), "tandem chain create",
                            AMOUNT="1ether", LIST=BOB)
        self.type("tandem genesis add-validator r.json; tandem init --genesis genesis.json")
        for hint in (made, self.type("tandem l1 deploy", 78)):
            self.assertEqual(self.quote(hint, "tandem chain create"), create)
        funded += f" --data validium --committee {ALICE}"
        self.type(f"{funded} {self.quote(self.type(funded + GOVERNOR, 78), '--sender')} {creator}")
        self.set(self.type("tandem doctor", None), "da.members", f"http://{ports.free_address()}")
        self.assertNotIn("da.members", self.type("tandem doctor", None))
        self.pass_time(0)
        self.works(self.type("tandem start --storage.min_free_bytes=0 --prover.mode=off"))

    @follows("no verifier for the next version: see", "see `tandem l1 upgrade`",
             "--from-l1` again, with the same options")
    def test_before_version_2(self):
        self.start_l1("--load-state", self.folder / "testnet/l1/state.json")
        flags = " --storage.min_free_bytes=0 --prover.mode=off " + " ".join(ports.flags(ports.listening()))
        options = " --genesis .tandem/genesis.json --home r --batches 3"
        self.type("tandem rebuild --from-l1" + options, 66)
        rebuild = self.quote(self.type("tandem start --home r" + flags, 83), "tandem rebuild") + options
        self.type("tandem init --upgrade.version=2" + flags)
        node = self.type("tandem start")
        self.upgrade(self.quote(node.says(".*has no verifier.*")[0], "tandem l1 upgrade"))
        node.says(r"(?<!not )ready for the next protocol version")
        node.stop()

        self.other_build()
        node = self.spawn("exec other/tandem start")
        upgrade = self.quote(node.says("code=T1117.*")[0], "tandem l1 upgrade")
        self.assertIn("Run the build", self.type("other/" + upgrade + GOVERNOR, None))
        node.stop()
        node = self.type("tandem start")
        node.says(r"(?<!not )ready for the next protocol version")

        settle = self.type("tandem settle")
        until("the rebuild ends", lambda: self.l1.hurry() or "lacks" not in self.type(rebuild, None), PATIENCE_S, 2)
        for process in (settle, node):
            process.stop()
        self.type("tandem start --home r" + flags).says("node ready.* head=100")
