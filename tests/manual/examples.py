"""The manual's examples, typed as they stand. sections.py finds the names of their sections in this file."""
import shutil
import sys
import unittest

from tests.lib.anvil import bytecode
from tests.lib.cli import ALICE, BOB, NEW
from tests.lib.committee import member_home, member_rpc
from tests.lib.governance import COUNCIL
from tests.lib.network import FILLER, MEMBER, RELAYER
from tests.lib.paths import ROOT, WALLETS
from tests.lib.softhsm import SoftHsm
from tests.manual.reader import Reader
from tools.lib import ports
from tools.lib.abi import ETHER
from tools.lib.rpc import Client
from tools.lib.waiting import until

ID, HASH = "0x5d0e1f6a", "0x5f1c…"
OFFER = ('[[offer]]\nsource = 271828\ndestination = 271829\ntoken = "ether"\nflat_fee = "0.0001ether"\nrate = "0.05%"\n'
         'limit = "100ether"\n')
KEY = "0xac0974bec39a17e36ba4a6b4d238ff944bacb478cbed5efcae784d7bf4f2ff80"
DEPLOY = """interface Vm { function broadcast() external; }
contract Empty {}
contract Deploy { function run() external { Vm(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D).broadcast(); new Empty(); } }
"""
NGINX = shutil.which("nginx") or shutil.which("/usr/sbin/nginx")


class Examples(Reader):
    def signed(self):
        return self.enter(f"cast mktx --rpc-url $RPC --private-key {self.net.keys[2]} {ALICE} --value 1").strip()

    def test_bridge(self):
        self.follow("use/bridge.md#Deposit and withdraw")
        self.follow("use/fast.md#Try it")
        self.learn(key=1)
        self.env |= {"TOKEN": self.net.token, "TO": BOB}
        self.follow("use/bridge.md#Deposit")
        self.follow("use/bridge.md#Withdraw", {HASH: self.printed})
        self.follow("use/bridge.md#Withdraw or transfer fast")
        self.follow("use/bridge.md#Force a transaction", {"$SIGNED_TRANSACTION": self.signed, "0x…": "0x1234"})
        self.follow("use/escape.md#Force a transaction",
                    {"SIGNED_TRANSACTION": self.signed, "0x…": "0x1234", "ADDRESS": BOB})
        self.assertEqual((self.net.l2.balance(ALICE), self.net.l2.balance(BOB)), (2, 2 * ETHER))
        self.follow("use/fast.md#Equip a chain")

    def test_chains(self):
        self.follow("use/bridge.md#Deposit and withdraw")
        self.follow("use/chains.md#Try it")
        self.learn(filler=3, relayer=4, deployer=5)
        user = self.net.accounts[1]
        self.env |= {"TOKEN": user.create(self.net.l2, bytecode("TestToken"), [user.address]), "CONTRACT": BOB}
        self.follow("use/own-tokens.md#Tokens born on a chain")
        self.env["TOKEN"] = self.net.token
        self.enter("tandem bridge deposit 250 --token $TOKEN --sender key")
        self.follow("use/chains.md#Transfer", {"424243": 271829})
        self.enter("tandem bridge transfer 1ether --chain 271829 --sender key")
        self.follow("use/chains.md#Deliver a transfer yourself", {HASH: self.printed})

        self.leave_home()
        for service in RELAYER, FILLER:
            self.net.stop("services", service)
        self.serves(self.follow("use/chains.md#Run a relayer"), "http://127.0.0.1:9700/healthz")
        self.write("offers.toml", OFFER)
        self.follow("operate/filler.md#Start")
        self.serves(self.daemons[-2], "http://127.0.0.1:9710/healthz")

        def register():
            self.enter("mkdir registrations; cp .tandem/registration.json registrations")
            for home in "abc":
                self.enter(f"tandem init --validator --genesis genesis.json --l1 $L1 --home {home} --node.name {home}; "
                           f"cp {home}/registration.json registrations/{home}.json")
        self.env |= {"FEE_VAULT": BOB, "FACTORY": self.net.contracts["factory"], "RELAYER": ALICE, "OWNER": BOB,
                     "GATEKEEPER": BOB}
        self.follow("use/chains.md#Create a chain", {"genesis new": "genesis new --profile development"}, {
            "add-validator": register,
            "chain create": lambda: self.net.l1.set_balance(self.read("genesis.json")["l1"]["deployer"], 99 * ETHER)})

    def test_governance(self):
        self.up("--prover off", proposer=9, governor=9, gatekeeper=9, payer=1)
        self.env["GOVERNOR"] = self.net.governor.address
        shutil.copy(self.net.home() / "genesis.json", self.folder)
        self.follow("use/verify.md#Verify a deployment")
        for name in ("operate/upgrade.md#Upgrade the contracts", "reference/earlier-releases.md#Equip the chain"):
            self.follow(name)
        self.env["ETH_RPC_URL"] = self.net.l1
        self.assertRegex(self.follow("reference/earlier-releases.md#Where proposers send"), r"^0x\w{40}\n")
        self.follow("use/governance.md#Schedule an operation", {ID: self.ready},
                    {"gov cancel": lambda: self.follow("operate/capacity.md#Change it")})
        self.enter(f"tandem gov schedule set-gatekeeper {self.net.governor.address} --sender proposer.json")
        self.enter(f"tandem gov execute {self.ready()} --sender payer.json")
        self.follow("operate/join.md#Joining", {"$VALIDATOR": ALICE})
        self.assertEqual(self.net.read("registry", "admitted(address,address)", self.net.governor.address, ALICE), 1)

        def others_sign():
            for copy in 1, 2, 3:
                shutil.copy(self.folder / "freeze.json", self.folder / f"copy{copy}.json")
                for key in COUNCIL[3 * copy - 2:3 * copy + 1]:
                    self.enter(f"tandem council sign copy{copy}.json --sender {self.write('other.json', key)}")
        self.write("member.json", COUNCIL[0])
        self.follow("use/governance.md#Act as the council", before={"council collect": others_sign})

    def test_other_nodes(self):
        self.up("--epoch-length 64", key=1)
        keys = until("keys", lambda: self.net.rpc(1).reply("tandem_getEnvelopeKeys").get("result"))
        self.follow("use/encrypted.md#Without trusting a node", {
            "SIGNED_TRANSACTION": self.signed, "PAYER_KEY": "key.json", "URL": self.net.l2,
            "HASH": keys["hash"]})
        until("the payment", lambda: self.net.l2.balance(ALICE) == 1)
        fork = self.follow("use/dev.md#Fork a running chain", {"1200": self.net.height()})
        fork.says("listening on")

        self.leave_home()
        shutil.copy(self.net.home() / "genesis.json", self.folder)
        self.env |= {f"TANDEM_{name.replace('.', '_').upper()}": value for name, value in ports.listening().items()}
        self.env |= {"TANDEM_L1_ENDPOINTS": self.net.l1, "TANDEM_PROVER_MODE": "off"}
        follower = self.follow("operate/follow.md#Follow a chain")
        self.enter("tandem init --genesis genesis.json --node.role follower --home NEW")
        follower.until("blocks", lambda: self.status().get("latest", 0) > 5)  # it may still be catching up
        self.follow("operate/follow.md#Start from a snapshot")
        self.assertIn("batch", self.follow("operate/rebuild.md#Rebuild a node from L1", {
            "https://l1.example": self.net.l1, "0xCHAIN": self.net.chain, " --l1.beacon https://beacon.example": ""}))

    def test_home(self):
        ops = self.found_alone()
        self.env["TANDEM_HOME"] = "v"
        self.start("v", ops).stop()
        self.follow("reference/configuration.md#Configuration")
        node = self.follow("operate/large-state.md#Convert")
        self.works(node, self.folder / "v").stop()
        self.follow("operate/large-state.md#Go back")

        def change_machines():
            self.env |= {"TANDEM_HOME": "moved", "TANDEM_SIGNER_PASSWORD_FILE": self.folder / "v/password"}
        self.follow("operate/move.md#Move a validator to another machine", before={"tandem init": change_machines})
        self.enter("cp -r v/data/chain.db* moved/data")
        self.start("moved", ops, *ports.flags(ports.listening() | {"ops.listen": ops}), "--prover.mode=off").stop()

        def use(home):
            self.env |= {"TANDEM_HOME": home, "TANDEM_SIGNER_PASSWORD_FILE": self.folder / "password"}
            self.enter("tandem init --genesis genesis.json")
        self.write("password", "new\n")
        self.enter("cp key.json old.json; cp v/password old-password")
        self.follow("operate/keys.md#Keys and secrets",
                    before={"keys new": lambda: use("first"), "keys import": lambda: use("second")})
        self.assertEqual(self.read("validator.json")["address"], self.read("old.json")["address"])

    @unittest.skipUnless(shutil.which("softhsm2-util") and shutil.which("pkcs11-tool"), "no softhsm2 and opensc")
    def test_moving_a_token(self):
        token = SoftHsm(self.folder / "token")
        token.add_token()
        self.env["SOFTHSM2_CONF"] = token.folder / "softhsm2.conf"
        self.enter(" ".join(["tandem", *NEW, "--no-l1"]))
        home = (f"tandem init --validator --genesis genesis.json --node {'ab' * 32} --signer.password_file {token.pin} "
                f"--signer.keystore '{token.generate('validator')}' --signer.listen {ports.free_address()}")
        for line in (home, "tandem genesis add-validator --stake 1ether .tandem/registration.json",
                     "tandem init --genesis genesis.json", "tandem guard new --never-signed"):
            self.enter(line)
        before = self.json("guard", "show")["validator"], self.json("init")["transport"]
        signer = self.follow("operate/move.md#Move a key in a token",
                             before={"mkdir": lambda: self.enter("mv .tandem old")})
        self.assertEqual(signer.says(r"ready .*id=(\w+)")[1], before[1])
        signer.stop()
        self.assertEqual(self.json("guard", "show")["validator"], before[0])
        self.assertEqual(self.spawn("exec tandem signer --home old").wait(), 80)

    def test_local_networks(self):
        self.follow("start/local-network.md#Local network")
        self.again()
        self.follow("start/local-network.md#Faults", {"testnet/scenarios": ROOT / "testnet/scenarios"},
                    {"testnet run": lambda: self.follow("start/local-l1.md#Faults")})
        self.again()
        self.follow("reference/genesis.md#Profiles")
        self.write("testers.csv", f"{ALICE},5ether\n")
        self.follow("start/local-network.md#Chain id, accounts and genesis").says("Chain id")
        self.assertEqual(self.net.l2.balance(ALICE), 5 * ETHER)
        self.again()
        self.enter("rm genesis.json")
        self.follow("use/ordering.md#Transaction order", {"…": " ".join(NEW[2:]) + " --no-l1"}).says("Chain id")
        self.again()

        self.write("package.json", {"scripts": {"test": "cast balance --rpc-url $L1_RPC_URL $BRIDGE"}})
        self.addCleanup(self.enter, "tandem testnet down")
        self.follow("start/local-network.md#In a dapp's CI", {"trap 'tandem testnet down' EXIT": ":"})

    def test_fifth_validator(self):
        self.assertIn("earned in all", self.follow("operate/join.md#Try it on a local network"))

    def test_volition(self):
        self.up("--data volition", key=1, proposer=9)
        self.enter(f"tandem bridge deposit 100 --token {self.net.token} --sender key.json")
        self.follow("use/volition.md#Move money", {"0xTOKEN": self.net.token, "KEY": "key.json"})
        self.follow("operate/volition.md#Turn it on", self.committee())
        self.follow("operate/volition.md#When a node lacks the data", self.sources())

    def test_validium(self):
        self.up("--data validium", proposer=9)
        self.follow("operate/validium.md#Get out with one member's data", self.sources())
        self.follow("operate/validium.md#Change the committee", self.committee())
        self.net.stop("services", MEMBER)
        key = member_home(self.net, 0) / "key"
        self.enter(f"rm -r DIR; mkdir -pm 700 DIR/keys; cp {key} DIR/keys/member.json")
        shutil.copy(self.net.home() / "genesis.json", self.folder)
        member = self.follow("operate/validium.md#Run a member", self.sources())
        member.says("listening")

    def committee(self):
        return {"0xMEMBER,0xMEMBER,…": f"{ALICE},{BOB}", "ID": self.ready}

    def sources(self):
        return {"https://l1.example": self.net.l1, "0xCHAIN": self.net.chain,
                "https://da.one.example": member_rpc(self.net, 0), "https://da.two.example": member_rpc(self.net, 1)}

    def test_attester(self):
        def execute_all_but_the_last():
            self.ready()
            for operation in self.pending()[:-1]:
                self.enter(f"tandem gov execute {operation} $GOV")
        self.env["TANDEM_HOME"] = self.net.home()
        self.follow("operate/tee.md#On a development chain", {"ID": self.ready, "cpu": "mock"},
                    {"gov execute": execute_all_but_the_last})
        self.assertIn("is on", self.enter("tandem gov tee"))

    def keystore(self, name):
        """Of the governor, for cast."""
        key = self.net.governor.key
        self.enter(f"cast wallet import --keystore-dir . --unsafe-password open --private-key {key} {name}")
        self.env |= {"ETH_PASSWORD": self.write("open", "open"), "REGISTRY": self.net.contracts["registry"]}

    def test_lost_key(self):
        self.up("--profile single --spare 1")
        self.keystore("owner.json")
        self.write("staker.json", self.net.governor.key)
        old, new = (self.json("validator", "info", "--home", self.net.home(node))["address"] for node in (0, 1))
        self.env |= {"OLD": old, "NEW": new, "TANDEM_HOME": self.net.home(1)}
        self.follow("operate/sequencer.md#Replace a lost key")

    def test_dev(self):
        self.follow("use/dev.md#Test with tandem dev").says("listening on")
        (self.folder / "node_modules").symlink_to(WALLETS / "node_modules")
        self.write("viem.mjs", f'import {{ createTestClient, http, parseEther }} from "viem"; const address = "{BOB}";'
                   + self.code("use/dev.md#viem") + 'console.log(await test.request({ method: "eth_blockNumber" }));')
        self.assertEqual(self.enter("node viem.mjs"), "0x0\n")
        self.write("foundry.toml", f'[profile.default]\nsrc = "."\nsolc = "{ROOT}/tools/solc.mjs"\noffline = true\n')
        self.write("Deploy.s.sol", DEPLOY)
        self.enter("rm node_modules")
        self.env["KEY"] = KEY
        self.assertIn("SUCCESSFUL", self.follow("use/dev.md#Foundry"))
        self.env |= {"WHO": ALICE, "TO": BOB}
        self.assertEqual(self.follow("use/dev.md#cast"), "true\n")
        store = {"input": "0x6001600755", "from": ALICE}
        traced = Client("http://127.0.0.1:8545")("debug_traceCall", store, "latest",
                                                 {"tracer": self.code("reference/tracing.md#JavaScript tracers")})
        self.assertEqual(traced, ["7"])

    @unittest.skipIf(NGINX is None, "no nginx (Debian: apt-get install nginx)")
    def test_nginx_reads_the_locations(self):
        for name in "operate/dashboard.md#Behind a proxy", "use/portal.md#Serve a portal":
            self.write("nginx.conf", f"pid pid; events {{}} http {{ access_log off; server {{ {self.code(name)} }} }}")
            self.enter(f"{NGINX} -t -e stderr -p $PWD -c nginx.conf")


def load_tests(loader, *_):
    loader.testNamePatterns = [f"*{part}*" for part in sys.argv[1:]] or None
    return loader.loadTestsFromTestCase(Examples)
