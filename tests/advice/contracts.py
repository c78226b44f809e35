"""Hints about deploying, upgrading, verifying and governing the contracts."""
import json
import re
import shutil
import unittest

from tests.advice.walk import Walk
from tests.lib.anvil import ETHEREUM, RETURNS_TRUE, Anvil
from tests.lib.cli import ALICE, BINARY, BOB, NEW
from tests.lib.endpoint import Endpoint
from tests.lib.governance import COUNCIL
from tests.lib.paths import CONTRACTS, unpack_network
from tests.lib.shell import PATIENCE_S, follows
from tests.lib.stored import Stored
from tests.lib.tee import QUOTE
from tools.lib.abi import BATCH, ETHER, calldata, topic
from tools.lib.ports import free_address, listening
from tools.lib.server import error
from tools.lib.wallet import FIRST_KEY, Key


class Contracts(Walk):
    governor = " --sender key"

    def setUp(self):
        super().setUp()
        self.env |= {"TANDEM_" + name.upper().replace(".", "_"): value for name, value in listening().items()}

    @follows("Make the genesis file with a fresh one", "or make the genesis file with a fresh account",
             "the chain is not on L1\n`tandem l1 deploy`", "The governor can change it", "The timelock can name one",
             "It was sent or overtaken", "Check --l1 and --contract", "an endpoint that serves old blocks",
             "`tandem doctor` tests each endpoint", "`tandem doctor` shows each endpoint's chain",
             "and that the contract there has this function")
    def test_a_deployment(self):
        self.start_l1()
        self.walk(self.deploy, self.committee, self.council, self.history, self.endpoints, self.revert)

    def start_l1(self):
        self.l1 = self.enterContext(Anvil(*ETHEREUM))
        self.env["TANDEM_L1_PASSWORD_FILE"] = self.write("password", "secret")

    def found(self, new, chain_id=77):
        made = self.type(f"rm -rf genesis.json .tandem; {new} --profile testnet --name t --chain-id {chain_id} "
                         f"--fee-vault {BOB} --l1 {self.l1} --light --sender-password-file password "
                         "profile=single development=true")
        self.l1("anvil_setBalance", re.search(r"deployer +(0x\w+)", made)[1], hex(100 * ETHER))
        self.type(f"tandem init --validator --light --genesis genesis.json --l1 {self.l1}; "
                  "tandem genesis add-validator .tandem/registration.json; tandem init --genesis genesis.json")

    def pass_delay(self):
        self.l1.pass_time(100)

    def deploy(self):
        self.found(f"tandem genesis new --sender {self.write('key', FIRST_KEY[2:])}")
        self.l1.send(Key(FIRST_KEY).address, ALICE)
        self.deploy_line = "tandem l1 deploy --sender key --data validium --committee "
        new, = {self.quote(self.type(f"{self.deploy_line}{ALICE} {more}", 1), "tandem genesis new")
                for more in ("", "--dry-run")}
        self.found(new)
        self.type("mv deployer.json key")
        deploy = self.quote(self.type("tandem l1 upgrade --sender key", 1), "tandem l1 deploy")
        self.type(self.deploy_line.replace("tandem l1 deploy", deploy) + ALICE)
        self.type("tandem l1 upgrade --sender key")

    def committee(self):
        self.enact(f"{self.quote(self.type(self.deploy_line + BOB, 1), 'tandem gov schedule')} {BOB}")
        self.type(self.deploy_line + BOB)

    def council(self):
        new = "tandem council new freeze-short --out "
        name = self.quote(self.type(new + "p.json", 1), "tandem gov schedule")
        self.enact(f"{name} {','.join(Key(key).address for key in COUNCIL)}")
        self.type(f"{new}p.json; {new}q.json")
        for member, key in enumerate(COUNCIL[:4]):
            self.type(f"tandem council sign p.json --sender {self.write(f'member{member}', key[2:])}")
        self.type("tandem council send p.json --sender key")
        new = self.quote(self.type("tandem council sign q.json --sender key", 1), "tandem council new")
        self.type(new + " unfreeze --out r.json")
        chain = self.read("genesis.json")["l1"]["contract"]
        sign = f"tandem council sign r.json --sender member0 --home member --contract {chain} --l1 "
        self.type(sign + self.before(self.l1, eth_chainId={"result": "0x5"}), 78)
        self.assertIn("signatures  1 of", self.type(sign + self.l1.url))

    def history(self):
        pruned = self.before(self.l1, eth_getLogs=error("history is pruned"))
        verify = self.quote(self.type(f"tandem l1 verify --l1 {pruned}", None), "tandem l1 verify")
        self.assertNotIn("not checked", self.type(f"{verify} --l1 {self.l1}", None))

    def endpoints(self):
        other = self.enterContext(Anvil(*ETHEREUM))
        other.mine(self.l1.height())
        for urls, fault in ((f"{self.l1},{other}", other.url), (self.before(self.l1, eth_call=error("oops")), "oops")):
            self.env["TANDEM_L1_ENDPOINTS"] = urls
            node = self.type("tandem start --storage.min_free_bytes=0 --prover.mode=off")
            said = node.says("hint=.*tandem doctor.*", PATIENCE_S)[0]
            node.stop()
            self.obey(said, "tandem doctor", 1)
            self.assertIn(fault, self.said[-1])
        del self.env["TANDEM_L1_ENDPOINTS"]

    def revert(self):
        chain = self.read("genesis.json")["l1"]["contract"]
        schedule = "tandem gov schedule call {} " + calldata("frozenUntil()") + " --sender key"
        listed = self.obey(self.type(schedule.format(chain)), "tandem l1 verify", None)
        self.assertNotIn("refused", self.type(schedule.format(re.search(r"council +(0x\w{40})", listed)[1])))

    @follows("l1.factory is no chain factory", "Leave --inbox-rate out", "Ask its creator to publish it")
    def test_a_factorys_chain_without_its_genesis_file(self):
        """As if made with other tools: the contract for these files keeps nothing, until the creator calls it again."""
        self.start_l1()
        self.found(f"tandem genesis new --sender {self.write('key', COUNCIL[0][2:])}")
        self.type("tandem l1 deploy --sender key")
        wrong = f"tandem {' '.join(NEW)} --l1 {self.l1} --sender key --genesis other.json --factory {ALICE}"
        factory = re.search(r"factory +(0x\w{40})", self.obey(self.type(wrong, 78), "tandem l1 verify"))[1]
        self.found(f"tandem genesis new --sender key --factory {factory}", 78)
        create = "tandem chain create --sender key"
        self.type(create + " --inbox-rate 100", None)
        files = re.search(r"list the genesis.* to (0x\w{40})", self.type(create + " --dry-run 2>&1"))[1]
        code, first = self.l1("eth_getCode", files, "latest"), self.l1.height()
        self.l1.set_code(files, RETURNS_TRUE)
        self.type(create)
        self.l1.set_code(files, code)
        deposit = "tandem bridge deposit 1ether --no-wait --sender key"
        self.assertIn("genesis file", self.obey(self.type(deposit, 1), "tandem l1 verify", None))
        for number in range(first, self.l1.height()):
            for tx in self.l1.block(number, True)["transactions"]:
                if tx["to"] == files.lower():
                    self.l1.send(tx["from"], files, tx["input"])
        self.type(deposit)

    @unittest.skipUnless(QUOTE.exists(), "no tdx/*.dat in the folder that TD_VECTORS names")
    @follows("add --tee.quotes FILE")
    def test_a_platforms_certificate(self):
        self.start_l1()
        self.found(f"tandem genesis new --sender {self.write('key', COUNCIL[0][2:])}")
        self.type("tandem l1 deploy --sender key")
        self.enact(f"tandem gov schedule tee-platform {QUOTE}")
        flag = self.quote(self.type("tandem l1 verify"), "--tee.quotes FILE", FILE=QUOTE)
        self.assertNotIn("no certificate", self.type("tandem l1 verify " + flag))

    @follows("Name one with --council", "Name one with --admission", "accept that with --provisional",
             "In place of the home, name the file")
    def test_the_risks_of_a_production_chain(self):
        net = unpack_network(self.folder)
        self.l1 = self.enterContext(Anvil(*ETHEREUM))
        self.home.symlink_to(net / "n0")
        self.write(".tandem/genesis.json", json.dumps(self.read(".tandem/genesis.json") | {"development": False,
                                                                                           "alloc": {}}))
        deploy = f"tandem l1 deploy testnet/n? --sender testnet/l1/deployer --governor {BOB} --l1 {self.l1} --dry-run"
        register = self.quote(self.type(deploy, 64), "tandem l1 register")
        registry = re.search(r"registry +(0x\w+)", self.type("tandem l1 account --sender testnet/l1/deployer"))[1]
        for i in range(4):
            self.type(f"{register} --home testnet/n{i} --genesis .tandem/genesis.json --registry {registry} "
                      f"--owner {BOB} > line{i}")
        deploy = deploy.replace("testnet/n?", "line?")
        said = self.type(deploy)
        values = {"LIST": ",".join(f"0x{256 + member:040x}" for member in range(12)), "ADDR": BOB}
        for flags in (("--council LIST", "--admission ADDR"), ("--no-council", "--open")):
            chosen = " ".join(self.quote(said, flag, **values) for flag in flags)
            self.assertNotIn("without a", self.type(f"{deploy} {chosen}"))
        deploy += " --proofs pairing "
        self.assertIn("Download", self.type(deploy + self.quote(self.type(deploy, 64), "--provisional"), 66))

    @follows("Declare it with the upgrade", "does not declare …\nSchedule it", "Change it: tandem gov",
             "The governor declares it", "Execute it before the upgrade", "one key decides after a fault, until",
             "an upgrade has replaced this factory", "it creates registries only after", "is no successor of",
             "A proposer runs: ", "Each validator runs: tandem validator join",
             "find its number with", "--guest … shows the newest", "Name it with --guest")
    def test_contracts_of_release_0_2(self):
        net = self.enterContext(Stored(BINARY, "rollup", self.folder))
        self.l1 = self.enterContext(Anvil(*ETHEREUM, "--load-state", net.dir / "l1/state.json"))
        self.l1.mine()
        self.env["TANDEM_L1_ENDPOINTS"] = self.l1.url
        self.env["TANDEM_L1_PASSWORD_FILE"] = self.write("password", "secret")
        new = "tandem genesis new provingCapacity=2000000 --sender key "
        create = "tandem chain create --sender key"
        self.type("cp net/l1/deployer key")
        self.found(f"{new} --factory {net.contracts['factory']}")
        self.type(f"{create}; mv .tandem early; rm genesis.json")
        self.home.symlink_to(net.home())
        self.revoke_platform()
        self.name_the_guest()
        upgrade = self.quote(self.type("tandem l1 verify"), "tandem l1 upgrade") + " --sender key"
        self.assertIn("one key decides after a fault, until `tandem l1 upgrade`", self.said[-1])
        self.quote(self.type("tandem gov new-registry --sender key", 1), "tandem l1 upgrade")
        first = upgrade.replace("UNITS", "2000000")
        grant = calldata("grantRole(bytes32,address)", topic("PROPOSER_ROLE"), BOB)
        for operation, code in ((f"call {net.contracts['timelock']} {grant}", 1), ("resume", 0)):
            self.type(f"tandem gov schedule {operation} --sender key")
            self.type(self.quote(self.type(first, code), "tandem gov cancel") + " --sender key")
        self.assertNotIn("never expire", self.type(first))
        upgrade = upgrade.replace("UNITS", "3000000")
        beside = self.quote(self.type(upgrade), "tandem gov schedule", UNITS=3_000_000)
        self.l1.pass_time(100)
        self.assertEqual(self.quote(self.type(upgrade, 1).split("Change it")[1], "tandem gov", UNITS=3_000_000), beside)
        self.enact(beside)
        self.assertIn("nothing to do", self.type(upgrade))
        self.assertNotIn("one key decides", self.type("tandem l1 verify"))
        self.replace_registry()
        self.home.unlink()
        self.home.symlink_to("early")
        self.enact(self.quote(self.type("tandem l1 verify"), "tandem gov schedule set-capacity", UNITS=2_000_000))
        self.assertNotIn("undeclared", self.type("tandem l1 verify"))
        self.type(f"{new} --profile development profile=single --chain-id 78 --l1-chain-id 31337 "
                  f"--factory {net.contracts['factory']}; tandem init --validator --light --home late --genesis "
                  "genesis.json; tandem genesis add-validator late/registration.json")
        self.found(new + self.quote(self.type(create + " --genesis genesis.json", 78), "--factory"), 78)
        self.type(create)

    def revoke_platform(self):
        self.enact("tandem gov schedule tee-platform software")
        warned = self.type("tandem gov schedule tee-platform software --print")
        earlier = re.search(r"(\d+) +platform", self.obey(warned, "tandem gov tee"))[1]
        self.enact(self.quote(warned, "tandem gov schedule tee-revoke", NUMBER=earlier))
        self.assertNotIn("platform", self.type("tandem gov tee"))

    def name_the_guest(self):
        keys, offline = "tandem prover keys ", f"--l1.endpoints=http://{free_address()} "
        pinned, option = self.type(keys), self.quote(self.type(keys + offline, 69), "--guest")
        self.assertIn(self.type(f"{keys}{offline}{option} 0.2"), pinned)
        self.assertNotIn(self.type(keys + re.search(r"--guest \S+", pinned)[0]), pinned)

    def replace_registry(self):
        new, = {self.quote(self.type(f"tandem {wrong} {BOB} --sender key", 1), "tandem gov new-registry")
                for wrong in ("gov schedule replace-registry", "validator join --stake 1ether --registry")}
        said = self.type(new + " --sender key")
        join = self.quote(said, "tandem validator join", AMOUNT="1ether")
        for home in self.folder.glob("net/n[0-3]"):
            self.type(f"unset TANDEM_L1_PASSWORD_FILE; {join} --home {home}")
        self.enact(self.quote(said, "tandem gov schedule"))
        self.assertNotIn("not slashable", self.type("tandem l1 verify"))

    @follows("Deploy one that has, and name it", "Freeze it first", "Nine members must approve it")
    def test_a_repair(self):
        self.start_l1()
        self.found(f"tandem genesis new --sender {self.write('key', FIRST_KEY[2:])}")
        self.type("tandem l1 deploy --sender key --council development")
        chain = self.read("genesis.json")["l1"]["contract"]
        flawed = self.l1.address(self.l1.address(chain, "verifierHub()"), "programOf(uint64)", 2)
        self.l1.set_code(ALICE, self.l1("eth_getCode", flawed, "latest"))
        self.l1.set_code(flawed, RETURNS_TRUE)
        self.l1.mine()
        repair = f"tandem gov repair 2 {chain} "
        repair += self.quote(self.type(repair + "--print", 1), "--verifier ADDR", ADDR=ALICE)
        self.act(self.type(repair + " --print", 1), "freeze.json")
        council = self.l1.address(chain, "council()")
        self.l1.send(chain, council, calldata("recordFault(uint64,uint64,uint64)", 77, 2, 2))
        said = self.type(repair + " --sender key")
        self.act(said, "approve.json")
        self.l1.pass_time(100)
        self.type(self.quote(said, "tandem gov execute") + " --sender key")
        self.assertFalse(self.l1.status(chain)["frozen"])

    def act(self, hint, file):
        self.obey(hint, "tandem council new", FILE=file)
        for member, key in enumerate(COUNCIL[:9]):
            self.type(f"tandem council sign {file} --sender {self.write(f'member{member}', key[2:])}")
        self.type(f"tandem council send {file} --sender key")

    @follows("Upgrade them: tandem l1 upgrade", "Its governor must run",
             "the chain's contracts are not on this L1", "Pay it in with --back", "whose `tandem prover keys` L1 pins",
             "the compiled contracts are incomplete", "L1 lacks the cursor after batch",
             "was committed without its data")
    def test_contracts_of_release_0_1(self):
        net = unpack_network(self.folder)
        l1 = self.enterContext(Anvil(*ETHEREUM, "--load-state", net / "l1/state.json"))
        self.home.symlink_to(net / "n0")
        self.env["TANDEM_L1_ENDPOINTS"] = l1.url
        governor = " --sender testnet/l1/deployer"
        refused = {"tandem l1 verify": None, "tandem bridge deposit 1ether --no-wait" + governor: 1,
                   "tandem escape --status": 1, f"tandem validator evict {ALICE}": 1}
        upgrade, = {self.quote(self.type(*line), "tandem l1 upgrade") + governor for line in refused.items()}
        self.obey(self.said[-1], "tandem l1 status", None)
        rebuild = "tandem rebuild --from-l1 --genesis .tandem/genesis.json --home r"
        settle = self.quote(self.type(rebuild, 66), "tandem settle")
        self.type(upgrade)
        l1.mine(2, 100)
        back = self.quote(self.type(upgrade), "--back")
        l1("anvil_addBalance", Key((net / "l1/deployer").read_text()).address, hex(100_000 * ETHER))
        self.assertNotIn("is missing", self.type(f"{upgrade} {back}"))
        l1.mine(10, 100)
        for line in refused:
            self.assertNotIn("release 0.1", self.type(line, None))
        l1("evm_setIntervalMining", 1)
        commit = l1.logs(self.read(".tandem/genesis.json")["l1"]["contract"],
                         topic(f"Committed(uint64,bytes32,{BATCH})"), f"0x{1:064x}")[0]["transactionHash"]
        forgetful = self.enterContext(Endpoint(l1.url, lambda method, params: (
            method == "eth_getTransactionByHash" and params == [commit] and {"result": None})))
        self.env["TANDEM_L1_ENDPOINTS"] = forgetful.url
        self.assertEqual(self.quote(self.type(rebuild + "2 --batches 2", 66), "tandem settle"), settle)
        self.type(settle + " --prover.mode=off --l1.data=calldata")
        self.sees("the state after 1 batches", rebuild)
        self.sees("the state after 2 batches", rebuild + "2 --batches 2")
        self.upgrade = upgrade
        self.walk(self.other_image, self.incomplete)

    def other_image(self):
        other = self.other_build()
        said = self.type(f"{self.upgrade.replace('tandem', other, 1)} --contracts {CONTRACTS}", 1)
        keys = self.quote(said, "tandem prover keys")
        self.assertNotEqual(self.type(keys), self.type(keys.replace("tandem", other, 1)))
        self.type(self.upgrade)

    def incomplete(self):
        """As after an interrupted compilation."""
        shutil.copytree(CONTRACTS, self.folder / "out", ignore=shutil.ignore_patterns("Timelock.sol", "*.t.sol"))
        said = self.type("tandem l1 verify --contracts out", 78)
        self.obey(said, "tandem l1 build")
        self.type("tandem l1 verify " + self.quote(said, "--contracts DIR", DIR=CONTRACTS))
