#!/usr/bin/env python3
"""`tandem l1 deploy`, `upgrade`, `verify`, `chain create` and the validator commands, on a new and an upgraded chain.

    test_deployment.py TANDEM

The L1 is an anvil, fresh or with the contracts of release 0.1 (tests/fixtures).  No node runs.  Each fault is planted
in a snapshot of that L1, and `verify` has to name it."""
import contextlib
import json
import os
import pathlib
import pty
import re
import shutil
import sys
import unittest

from tests.lib import hints
from tests.lib.anvil import ETHEREUM, RETURNS_TRUE, Anvil
from tests.lib.counted import run_counted, skip_unless
from tests.lib.endpoint import Endpoint
from tests.lib.governance import ADMIN, IMPLEMENTATION
from tests.lib.paths import ANVIL, CONTRACTS, ROOT, scratch, secret, unpack_network
from tests.lib.safe import SAFE, Safe
from tools.lib.abi import ETHER, address_of, calldata, topic
from tools.lib.process import Process, run
from tools.lib.rpc import Refused
from tools.lib.server import error

TANDEM = sys.argv[1]
PATIENCE_S = 240
GENESIS_ETHER = 100_000 * ETHER
DEPLOYER = "0xa0Ee7A142d267C1f36714E4a8F75612F20a79720"
CREATOR = "0x70997970C51812dc3A010C7d01b50e0d17dc79C8"  # anvil's second account
CREATOR_KEY = "59c6995e998f97a5a0044966f0945389dc9e86dae88c7a8412f4603b6b78690d"
STRANGER = "0x" + "5a" * 20
L1_ONLY = "0x" + "5b" * 20  # gets code on L1, as a Safe has
DELAY_S = 60  # of a development chain's timelock and unbonding
RULES_SLOT = 6  # tests/settlement/l1/layout.txt
INITIALIZED = 0xf0c57e16840df040f15088dc2f81fe391c3923bec73e23a9662efc9c229c6a00  # the slot of Initializable
ENDING = "roles: the timelock's operation"  # of version 1
FAULT_SLOT = hex(int(re.search(r"(\d+) +0 +faultA", (ROOT / "tests/settlement/l1/layout.txt").read_text())[1]))


def refuse_logs(method, _):
    return method == "eth_getLogs" and error("pruned history unavailable", 4444)


class Case(unittest.TestCase):
    def setUp(self):
        self.net = unpack_network(self.enterContext(scratch()))
        self.homes = [self.net / f"n{i}" for i in range(4)]
        self.validators = self.homes
        self.genesis = json.loads((self.homes[0] / "genesis.json").read_text())
        self.chain, self.chain_id = self.genesis["l1"]["contract"], self.genesis["chainId"]

    def start_l1(self, *options):
        self.l1 = self.enterContext(Anvil(*ETHEREUM, *options))
        self.url = self.l1.url
        self.l1("anvil_setBalance", DEPLOYER, hex(2 * GENESIS_ETHER))
        self.pass_time(0)

    def pass_time(self, seconds):
        self.l1("evm_increaseTime", seconds)
        self.l1("anvil_mine", "0x9", "0x0")

    def read(self, contract, signature, *words):
        return self.l1.read(contract, signature, *words)[0]

    def tandem(self, *words, code=0, home=0):
        home = self.homes[home] if isinstance(home, int) else home
        done = run(TANDEM, *words, "--home", home, "--l1.endpoints", self.url, "--l1.confirmations", "latest",
                   code=code, timeout=PATIENCE_S)
        return done.json() if "--json" in words else done.text()

    def deploy(self, *more, contracts=CONTRACTS, code=0):
        return self.tandem("l1", "deploy", "--contracts", contracts, "--sender", self.net / "l1/deployer",
                           "--fund", 10 * ETHER, *more, *self.validators, code=code)

    def make_production(self, **changes):
        """The homes' keys may not own such a chain's stake, so files of `l1 register` take the homes' place."""
        file = self.homes[0] / "genesis.json"
        file.write_text(json.dumps(self.genesis | {"development": False, "alloc": {}} | changes))
        registry = re.search(r"registry +(0x\w+)", self.tandem("l1", "account", "--sender", self.net / "l1/deployer"))
        self.validators = [home / "registered" for home in self.homes]
        for line in self.validators:
            line.write_text(self.tandem("l1", "register", "--genesis", file, "--registry", registry[1], "--owner",
                                        STRANGER, home=line.parent))

    def upgrade(self, *more):
        return self.tandem("l1", "upgrade", "--contracts", CONTRACTS, "--sender", self.net / "l1/deployer", "--json",
                           *more)

    def deposit(self, code=0):
        return self.tandem("bridge", "deposit", "1ether", "--sender", self.net / "l1/deployer", "--gas-limit", 21000,
                           "--no-wait", code=code)

    def govern(self, *words, code=0):
        return self.tandem("gov", *words, "--sender", self.net / "l1/deployer", code=code)

    def verify(self, *more, code=0):
        """What failed, or with code 0 what deserves a look; each as "check: text"."""
        said = self.tandem("l1", "verify", "--contracts", CONTRACTS, "--json", *more, code=code)
        self.assertEqual(said["good"], code == 0)
        self.at, self.stage = said["contracts"], said["checks"][-1]["text"]
        self.checks = {c["check"]: c["text"] for c in said["checks"]}
        return [f"{c['check']}: {c['text']}" for c in said["checks"] if (not c["good"] if code else c["warning"])]

    def expect(self, findings, *patterns):
        self.assertEqual(len(findings), len(patterns), findings)
        for finding, pattern in zip(findings, patterns):
            self.assertRegex(finding, pattern)

    @contextlib.contextmanager
    def planted(self, *patterns, options=()):
        snapshot, at = self.l1("evm_snapshot"), self.at
        yield
        self.l1("evm_mine")
        with self.subTest(patterns[0]):
            self.expect(self.verify(*options, code=1), *patterns)
        self.at = at
        self.l1("evm_revert", snapshot)

    def check_planted_faults(self):
        at, timelock = self.at, self.at["timelock"]
        grant = calldata("grantRole(bytes32,address)", topic("PROPOSER_ROLE"), STRANGER)
        with self.planted("verifiers: entry 77 .* may accept anything", "verifiers: the table lists version 5"):
            self.l1("anvil_setCode", STRANGER, RETURNS_TRUE)
            self.l1.send(timelock, at["verifierHub"], calldata("add(uint64,address,uint32[9],uint32[9])", 77, STRANGER,
                                                               *[1] * 18))
            self.l1.send(timelock, at["council"], calldata("setVersion(uint64,uint64)", 5, 77))
        verifier = self.l1.address(at["verifierHub"], "programOf(uint64)", 2)
        with self.planted("verifiers: entry 3 of the hub has other keys"):
            self.l1.send(timelock, at["verifierHub"], calldata("add(uint64,address,uint32[9],uint32[9])", 3, verifier,
                                                               *[1] * 18))
        with self.planted(*["verifiers: entry [12] .* may accept anything"] * self.entries_with_our_checks):
            self.l1("anvil_setCode", self.l1.address(verifier, "queryCheck()"), RETURNS_TRUE)
        with self.planted("code: .* Rewards", "owners: the message hub's owner is 0x5[aA]5",
                          "roles: 0x5[aA]5.* without any delay", "delays: the settlement delay is 0 s",
                          "backing: the bridge owes this chain"):
            code = self.l1("eth_getCode", at["rewards"], "latest")
            self.l1("anvil_setCode", at["rewards"], code + "00")
            self.l1.send(timelock, at["factory"], calldata("releaseHub(address)", STRANGER))
            self.l1.send(timelock, timelock, calldata("grantRole(bytes32,address)", 0, STRANGER))
            rules = int(self.l1("eth_getStorageAt", self.chain, hex(RULES_SLOT), "latest"), 16)
            self.l1("anvil_setStorageAt", self.chain, hex(RULES_SLOT), f"0x{rules & ~(0xffffffff << 64):064x}")
            self.l1("anvil_setBalance", at["bridge"], hex(ETHER))
        with self.planted("code: .* ChainExtension"):
            extension = self.l1.address(self.chain, "extension()")
            self.l1("anvil_setCode", extension, self.l1("eth_getCode", extension, "latest") + "00")
        with self.planted("genesis: .* another state", "roles: 0x5[aA]5.* is not the governor",
                          options=("--governor", DEPLOYER)):
            self.l1("anvil_setStorageAt", self.chain, "0x9", "0x" + "11" * 32)
            self.l1.send(timelock, at["scheduler"], grant)
        with self.planted("code: .* Scheduler", "roles: 0x5[aA]5.* can bypass the scheduler",
                          "history: 0x5[aA]5.* can report false faults"):
            self.l1.send(at["factory"], at["messageHub"], calldata("enroll(uint64,address)", 9, STRANGER))
            self.l1("anvil_setCode", at["scheduler"], self.l1("eth_getCode", at["scheduler"], "latest") + "00")
            self.l1.send(timelock, timelock, grant)

    def check_planted_councils(self):
        at, council = self.at, self.at["council"]
        admin, code = (address_of(self.l1.storage(council, slot)) for slot in (ADMIN, IMPLEMENTATION))
        with self.planted("owners: the owner of the council's proxy is 0x5[aA]5"):
            self.l1.send(at["timelock"], admin, calldata("transferOwnership(address)", STRANGER))
        with self.planted("code: the council .* is not initialized"):
            self.l1.set_storage(council, INITIALIZED, 0)
        with self.planted("code: .* Council"):
            self.l1.set_code(code, self.l1("eth_getCode", code, "latest") + "00")
        by_create2 = ["history: Scheduler .* was not created by"] * ("previousRegistry" in at)
        with self.planted("owners: the scheduler .* names another", *by_create2):
            other = self.l1("eth_getCode", at["scheduler"], "latest").replace(council[2:].lower(), STRANGER[2:])
            self.l1.set_code(at["scheduler"], other)
        # The same code with another message hub, for one block and then in a pending operation.
        copy = self.l1("eth_getCode", code, "latest").replace(at["messageHub"][2:].lower(), STRANGER[2:])
        install = [calldata("upgradeAndCall(address,address,bytes)", council, one, b"") for one in (STRANGER, code)]
        with self.planted("history: .* the proxy of Council ran other code"):
            self.l1.set_code(STRANGER, copy)
            for call in install:
                self.l1.send(at["timelock"], admin, call)
        with self.planted(*["roles: .* names 0x5[aA]5.* no known release's"] * 2):
            self.l1.set_code(STRANGER, copy)
            for call in install:
                self.govern("schedule", "call", admin, call)
            self.govern("schedule", "call", council, calldata("setScheduler(address)", STRANGER))

    def check_sleeping_operations(self):
        factory, hub = self.at["factory"], self.at["verifierHub"]
        genuine = self.l1.address(factory, "implementation()")
        with self.planted(*["roles: the timelock's operation .* names 0x5[aA]5.* no code yet"] * 3):
            self.assertNotIn("timelock", self.deposit())
            self.govern("schedule", "call", factory, calldata("upgradeTo(address)", STRANGER))
            self.assertIn("may take your deposit", self.deposit())
            self.govern("schedule", "call", STRANGER, calldata("resume()"))
            self.govern("schedule", "call", hub, calldata("add(uint64,address,uint32[9],uint32[9])", 9, STRANGER,
                                                          *[1] * 18))
        extension, own = (self.l1("web3_sha3", f"0xd694{creator[2:]}01")[-40:] for creator in (genuine, STRANGER))
        timelock, unknown = self.at["timelock"][2:].lower(), "roles: .* names 0x5[aA]5.* no known release's"
        # A copy with an extension that it did not create, and one with another governor.
        for named, governor in ((extension, timelock), (own, STRANGER[2:])):
            with self.planted(unknown):
                for source, copy in ((genuine, STRANGER), ("0x" + extension, "0x" + own)):
                    code = self.l1("eth_getCode", source, "latest")
                    self.l1("anvil_setCode", copy, code.replace(timelock, governor).replace(extension, named))
                self.l1.send(DEPLOYER, self.at["scheduler"], calldata(
                    "schedule(address,uint256,bytes,bytes32,bytes32,uint256)", factory, 0,
                    bytes.fromhex(calldata("upgradeTo(address)", STRANGER)[2:]), 0, 0, DELAY_S))
        with self.planted(*[unknown] * 7):
            verifier = self.l1.address(hub, "programOf(uint64)", 2)  # its code, from another constructor
            self.l1("anvil_setCode", STRANGER, self.l1("eth_getCode", verifier, "latest"))
            for call in (calldata("add(uint64,address,uint32[9],uint32[9])", 9, STRANGER, *[1] * 18),
                         calldata("enroll(uint64,address)", 9, STRANGER),
                         calldata("grantRole(bytes32,address)", 0, STRANGER)):
                self.govern("schedule", "call", hub, call)
            for target, name in ((factory, "transferOwnership"), (factory, "releaseHub"),
                                 (self.chain, "replaceRegistry"), (self.at["council"], "setTeeFactor")):
                self.govern("schedule", "call", target, calldata(f"{name}(address)", STRANGER))

    def check_backing(self):
        self.expect(self.verify(code=1), "backing: 100000ether of the genesis balances .* not paid in")
        self.assertIn("Unbacked", self.deposit(code=1))
        self.assertEqual(self.upgrade("--back")["next"], "activate")
        self.assertEqual(self.read(self.at["bridge"], "unbacked(uint64)", self.chain_id), 0)
        self.expect(self.verify(), *self.notices)

    def check_genesis_file(self):
        """It is this chain's, without the validators' hosts."""
        files = self.l1.address(self.at["council"], "genesisFiles()")
        (log,) = self.l1.logs(files)
        data = bytes.fromhex(log["data"][2:])
        text = data[64:][:int.from_bytes(data[32:64], "big")]
        self.assertNotIn(b"127.0.0.1", text)
        (self.net / "published.json").write_bytes(text)
        self.expect(self.verify("--genesis", self.net / "published.json"), *self.notices)
        # Under another name it is not listed, so it is fetched from L1 and compared.
        (self.net / "renamed.json").write_text(json.dumps({**self.genesis, "name": "another"}))
        self.expect(self.verify("--genesis", self.net / "renamed.json"), *self.notices)
        # An endpoint that does not serve the file is no evidence that L1 lacks it.
        url = self.url
        with Endpoint(url, lambda method, params: method == "eth_getLogs" and files[2:].lower() in str(params).lower()
                      and {"result": []}) as endpoint:
            self.url = endpoint.url
            self.verify("--genesis", self.net / "renamed.json")
        self.url = url
        self.assertIn("not checked whether the file is on L1: the endpoint lacks the events", self.checks["genesis"])

    def found(self, name, *values, ask_l1=True):
        """The genesis file of a chain with one sequencer, in the factory if there is one, and its creator's key."""
        home, key = self.net / name, secret(self.net / "creator", CREATOR_KEY)
        file = self.net / f"{name}.json"
        for words in (["genesis", "new", "--profile", "development", "profile=single", "--chain-id", "77",
                       *(["--l1", self.url] if ask_l1 else []), "--sender", key,
                       *(["--factory", self.at["factory"]] if self.at else []), *values],
                      ["init", "--validator", "--light", "--home", home, "--l1", self.url],
                      ["genesis", "add-validator", home / "registration.json"]):
            run(TANDEM, *words, "--genesis", file)
        return ["--genesis", file, "--sender", key]

    def check_a_deposit_needs_the_genesis_file(self, chain, sender):
        deposit = ["bridge", "deposit", "1ether", "--contract", chain, *sender, "--gas-limit", 21000, "--no-wait"]
        snapshot = self.l1("evm_snapshot")
        self.l1("anvil_setStorageAt", chain, "0x9", "0x" + "11" * 32)  # the first state is not the file's
        self.l1("evm_mine")
        self.assertIn("L1 lacks the genesis file", self.tandem(*deposit, code=1))
        self.l1("evm_revert", snapshot)
        self.assertIn("this chain is a rollup", self.tandem(*deposit))

    def check_refused_draft(self, why, *flags):
        file = self.net / "draft.json"
        self.assertIn(why, self.tandem("genesis", "new", "--profile", "development", "--l1", self.url, "--deployer",
                                       CREATOR, "--genesis", file, *flags, code=78))
        self.assertFalse(file.exists())

    def interrupt_before_the_start(self, create):
        """Kill the command when it has queued the last step, and asks for its gas."""
        asked, factory = [], self.at["factory"].lower()

        def hold_back(method, params):
            if method == "eth_estimateGas" and params[0].get("to", "").lower() == factory:
                asked.append(params[0].get("data", params[0].get("input"))[:10])
                return 503 if asked[-1] != asked[0] else None
            return None

        with Endpoint(self.url, hold_back) as endpoint, Process(
                TANDEM, *create, "--home", self.homes[0], "--l1.endpoints", endpoint.url,
                "--l1.confirmations", "latest") as command:
            command.until("the start is queued", lambda: len(set(asked)) > 1)

    def check_a_validium_keeps_its_options(self):
        chain = self.found("validium", "chainId=78")
        create, validium = ["chain", "create", *chain], ["--data", "validium", "--committee"]
        self.assertIn("`tandem chain create` puts it there",
                      self.tandem("l1", "verify", "--contracts", CONTRACTS, *chain[:2], code=1))
        self.assertIn(f'member 2, "{STRANGER}", is named twice',
                      self.tandem(*create, *validium, f"{STRANGER},{STRANGER}", code=64))
        self.assertIn('member 2, "0x12", ', self.tandem(*create, *validium, f"{STRANGER},0x12", code=64))
        self.assertIn("data       validium: 1 of these 1", self.tandem(*create, *validium, STRANGER, "--dry-run"))
        self.interrupt_before_the_start([*create, *validium, STRANGER])
        self.assertIn('an interrupted run has queued "start the chain"', self.tandem(*create, code=78))
        for other in (["--admission", STRANGER], ["--stake-unit", "2ether"]):
            self.assertIn("another --admission or --stake-unit", self.tandem(*create, *validium, STRANGER, *other,
                                                                             code=78))
        self.assertEqual(self.tandem(*create, *validium, STRANGER, "--json")["status"], "deployed")
        self.assertIn("on L1 already", self.tandem(*create, *validium, STRANGER))
        said = self.tandem(*create, "--json")
        self.assertEqual((said["status"], said["chainId"]), ("already deployed", 78))
        self.assertIn("is a validium", self.tandem(*create, "--data", "rollup", code=1))
        self.assertIn("another committee", self.tandem(*create, *validium, DEPLOYER, code=1))
        home = self.net / "validium"
        self.tandem("init", *chain[:2], home=home)
        self.assertIn("da.members is empty", self.tandem("doctor", home=home, code=None))
        self.assertNotIn("da.members is empty", self.tandem("doctor", "--da.members", self.url, home=home, code=None))

    def create_after_a_revert(self, *words):
        """The first step's estimate is too low."""
        def too_low(method, params):
            first = method == "eth_estimateGas" and params[0].get("to", "").lower() == self.at["factory"].lower()
            gas = first and endpoint.forward(method, params).get("result")
            return gas and {"result": hex(int(gas, 16) * 6 // 10)}

        with Endpoint(self.l1.url, too_low) as endpoint:
            self.url = endpoint.url
            self.assertIn("create the chain: out of gas", self.tandem("chain", "create", *words))
        self.url = self.l1.url

    def check_factory_chain(self):
        first, snapshot = self.at, self.l1("evm_snapshot")
        self.l1.send(CREATOR, STRANGER, "0x")
        chain = self.found("second")
        genesis = json.loads(chain[1].read_text())
        for change, why in (({"alloc": {STRANGER: {"balance": "1"}}}, "alloc: a factory's chain begins without"),
                            ({"gasLimit": 9_999_999}, "gasLimit: the factory demands"),
                            ({"baseFee": "101gwei"}, "baseFee: the factory allows")):
            (self.net / "refused.json").write_text(json.dumps({**genesis, **change}))
            said = self.tandem("chain", "create", "--genesis", self.net / "refused.json", *chain[2:], code=78)
            self.assertIn(why, said)
        self.assertIn("Use tandem chain create", self.tandem("l1", "deploy", *chain, code=78))
        self.assertIn("InboxRateOutOfBounds", self.tandem("chain", "create", *chain, "--inbox-rate", 4999, code=78))
        factory = ["--factory", first["factory"]]
        self.check_refused_draft("AlreadyEnrolled", *factory, "--chain-id", self.chain_id)
        self.check_refused_draft("is no chain factory", "--factory", first["bridge"], "--chain-id", 77)
        taken = self.found("taken", f"chainId={self.chain_id}", ask_l1=False)
        self.assertIn("AlreadyEnrolled", self.tandem("chain", "create", *taken, code=78))
        self.assertIn("Nothing was sent", self.tandem("chain", "create", *chain, "--dry-run"))
        self.assertIn("is a precompile", self.tandem("chain", "create", *chain, "--deposit", "3ether",
                                                     "--for", f"0x{1:040x}", code=64))
        self.assertEqual(self.l1("eth_getTransactionCount", CREATOR, "latest"), "0x1")
        self.create_after_a_revert(*chain, "--deposit", "3ether", "--for", f"{STRANGER},{DEPLOYER}")
        for accounts in f"{STRANGER},{DEPLOYER}", CREATOR:
            said = self.tandem("chain", "create", *chain, "--deposit", "3ether", "--for", accounts)
            self.assertIn("--deposit pays nothing", said)
        self.assertEqual(self.read(first["bridge"], "balance(uint64,address)", 77, 0), 6 * ETHER)
        self.check_refused_draft("AlreadyEnrolled", *factory, "--chain-id", 77)
        self.assertIn("is a rollup", self.tandem("chain", "create", *chain, "--data", "validium", "--committee",
                                                 STRANGER, code=1))
        self.check_a_validium_keeps_its_options()
        self.check_a_deposit_needs_the_genesis_file(genesis["l1"]["contract"], chain[2:])
        self.verify(*chain[:2])
        self.assertEqual([self.at[name].lower() for name in ("chain", "bridge")],
                         [genesis["l1"]["contract"].lower(), first["bridge"].lower()])
        with self.planted("code: .* is not the factory's clone", "owners: the factory's owner", options=chain[:2]):
            code = self.l1("eth_getCode", self.at["registry"], "latest")
            self.l1("anvil_setCode", self.at["registry"], code + "00")
            self.l1.send(first["timelock"], first["factory"], calldata("transferOwnership(address)", STRANGER))
        self.at = first
        self.l1("evm_revert", snapshot)

    def newcomer(self):
        home, password = self.net / "new", self.net / "n0/password"
        for words in (["init", "--genesis", self.homes[0] / "genesis.json"],
                      ["keys", "new", "validator", "--light", "--password-file", password]):
            run(TANDEM, *words, "--home", home)
        return lambda *words, code=0: self.tandem("validator", *words, "--sender", self.net / "l1/deployer",
                                                  "--signer.password_file", password, home=home, code=code)

    def info(self, home):
        return self.tandem("validator", "info", "--json", "--ops.listen", f"127.0.0.1:{self.url.rsplit(':', 1)[1]}",
                           home=home)


class NewChain(Case):
    entries_with_our_checks = 2
    notices = [ENDING]

    def test_verify(self):
        self.start_l1()
        self.assertIn("not on L1", self.tandem("l1", "verify", "--contracts", CONTRACTS, code=1))
        said = self.deploy("--council", "development")
        self.assertIn("no ether can leave until somebody pays", said)
        self.check_backing()
        self.check_genesis_file()
        self.check_factory_chain()
        self.check_planted_faults()
        self.check_planted_councils()
        self.check_sleeping_operations()
        with Endpoint(self.url, refuse_logs) as endpoint:
            self.url = endpoint.url
            self.expect(self.verify(), "history: not checked")
        with Endpoint(self.l1.url, lambda method, _: method == "eth_getCode" and 401) as endpoint:
            self.url = endpoint.url  # the checks after a failed one must not replace its cause
            self.assertIn("HTTP status 401", self.tandem("l1", "verify", "--contracts", CONTRACTS, code=69))

    def test_a_dishonest_deployer(self):
        """The verifier comes from another constructor, and a validator gets more stake before the start."""
        contracts = self.net / "contracts"
        shutil.copytree(CONTRACTS, contracts)
        path = contracts / "ProofVerifier.sol/FinalVerifier.json"
        artifact = json.loads(path.read_text())
        code = bytes.fromhex(artifact["bytecode"]["object"][2:])
        artifact["bytecode"]["object"] = "0x" + code.replace(b"\x34", b"\x5f", 1).hex()  # CALLVALUE becomes PUSH0
        path.write_text(json.dumps(artifact))
        self.start_l1()
        registry = self.tandem("l1", "account", "--sender", self.net / "l1/deployer").split("registry")[1].split()[0]
        staked = []

        def before_the_start(tx):
            if not staked and self.genesis["timestampMs"] // 1000 == int.from_bytes(tx.data[36:68], "big"):
                staked.append(tx)
                self.l1.send(DEPLOYER, registry, calldata("stake(address)", self.genesis["validators"][0]["address"]),
                             50 * ETHER)
                self.l1("anvil_setNonce", DEPLOYER, hex(tx.nonce))

        with Endpoint(self.url, None, before_the_start) as endpoint:
            self.url = endpoint.url
            self.deploy("--back", contracts=contracts)
        self.url = self.l1.url
        self.expect(self.verify(code=1), "history: FinalVerifier .* another constructor", "history: before the start")

    def test_a_production_chain(self):
        self.start_l1()
        self.make_production()
        self.assertIn("development chains only", self.deploy("--council", "development", code=64))
        for flags, code, why in (([], 64, "--provisional"), (["--provisional"], 66, "SHA-256 1cc62978"),
                                 (["--provisional", "--setup", "development"], 78, "development chains only")):
            self.assertIn(why, self.deploy("--proofs", "pairing", *flags, code=code))
        self.assertIn("is for pairing proofs", self.deploy("--setup", "development", code=64))
        said = self.deploy("--governor", STRANGER, "--open", "--council",
                           "".join(f"0x{i + 256:040x}, " for i in range(12)))
        self.assertIn("upgrade 21 d, short freeze 12 h", said)
        self.assertNotIn("without a", said)
        self.assertIn("the governor is a plain key", said)
        self.expect(self.verify("--governor", STRANGER), "roles: .* is a plain key", "capacity: capacity undeclared")
        self.assertEqual(self.read(self.at["timelock"], "getMinDelay()"), 21 * 86400)
        self.assertEqual(self.read(self.at["registry"], "refillTime()"), 21 * 86400)
        self.assertEqual(self.read(self.at["factory"], "openRefill()"), 21 * 86400)
        self.check_exits(7.5)
        self.assertRegex(self.stage, "^no L2BEAT stage: .* version 1")
        self.l1.send(self.at["timelock"], self.at["verifierHub"], calldata("disable(uint64)", 1))
        self.verify()
        self.assertRegex(self.stage, "^L2BEAT stage 1, not 2: .* under 30 days")
        asked = self.upgrade("--governance", "stage2")
        self.l1.send(STRANGER, asked["timelock"], asked["calldata"])
        self.pass_time(21 * 86400)
        self.assertEqual(self.upgrade("--governance", "stage2")["next"], "nothing")
        self.verify()
        self.assertEqual((self.stage, self.read(self.at["timelock"], "getMinDelay()")), ("L2BEAT stage 2", 45 * 86400))
        self.check_exits(32)

    def test_a_safe_is_the_proposer(self):
        """With the commands of docs/use/governance.md."""
        if not SAFE.exists():
            self.skipTest("Safe's contracts are not installed (make npm-dapps)")
        self.start_l1()
        self.make_production()
        safe = Safe(self.l1, [f"0x{0x5afe0 + owner:040x}" for owner in range(3)], 2)
        self.assertNotIn("plain key", self.deploy("--governor", safe.address, "--no-council", "--open"))
        self.expect(self.verify("--governor", safe.address), "capacity: capacity undeclared")
        (schedule,), = hints.blocks("A Safe as proposer", ROOT / "docs/use/governance.md")
        call = self.tandem(*schedule.split()[1:], "--json")
        with self.assertRaisesRegex(Refused, "GS020", msg="one owner is too few"):
            safe.execute(safe.owners[:1], call["to"], call["data"])
        safe.execute(safe.owners[:2], call["to"], call["data"])
        (operation,) = self.tandem("gov", "list", "--json")["operations"]
        self.pass_time(21 * 86400)
        self.govern("execute", operation["id"])
        self.expect(self.verify("--governor", safe.address))

    def check_exits(self, days):
        exits = int(self.read(self.chain, "inboxRate()") * days * 86400) // 100_000
        self.assertRegex(self.checks["exit"], f"users have {days:.1f} days .* takes {exits} exits")

    def test_a_production_chain_with_a_gatekeeper_refills_in_three_days(self):
        self.start_l1()
        self.make_production(feeVault=L1_ONLY)
        self.l1("anvil_setCode", L1_ONLY, RETURNS_TRUE)
        chosen = ["--governor", STRANGER, "--admission", STRANGER, "--no-council"]
        self.assertIn("may own the stake", self.deploy(*chosen, self.homes[1], code=64))
        self.check_genesis_recipients(*chosen)
        self.assertIn("allowance refill 3 d", self.deploy(*chosen, "--trust-recipient"))
        self.verify()
        self.assertEqual(self.read(self.at["registry"], "refillTime()"), 3 * 86400)
        for check in (self.check_a_rerun_with_other_choices, self.check_a_newcomers_owner,
                      self.check_a_factorys_production_chains):
            with self.subTest(check.__name__):
                check()

    def check_genesis_recipients(self, *chosen: str) -> None:
        genesis, draft = json.loads((self.homes[0] / "genesis.json").read_text()), self.net / "draft.json"
        alloc = dict.fromkeys([*(f"0x{(1 << 100) + i:040x}" for i in range(1100)), L1_ONLY], {"balance": "0x2"})
        self.url = (l1 := self.enterContext(Endpoint(self.l1.url))).url
        for changes, why in (({}, "feeVault: .* a contract on L1"), ({"feeVault": self.chain}, "chain's contract on"),
                             ({"feeVault": "0x42" + "00" * 18 + "11"}, "feeVault: it would be lost.* OP Stack"),
                             ({"feeVault": STRANGER, "alloc": alloc}, f"(?i)alloc: .*{L1_ONLY} is a contract on L1")):
            draft.write_text(json.dumps(genesis | changes))
            self.assertRegex(self.deploy(*chosen, "--genesis", draft, "--back", code=1), why)
        self.url = self.l1.url
        self.assertEqual((self.l1.nonce(DEPLOYER), l1.calls["eth_getCode"] < 500), (0, True))

    def check_a_beneficiary_must_be_able_to_claim(self, home: pathlib.Path, genesis: pathlib.Path) -> None:
        run(TANDEM, "init", "--home", home, "--genesis", genesis)
        for *words, code in (("settle", "--prover.mode=off", "--l1.beneficiary", 78), ("escape", "--beneficiary", 64),
                             ("escape", "--l1.beneficiary", 78)):
            self.assertIn("is the bridge on L1, and could never claim",
                          self.tandem(*words, self.at["bridge"], home=home, code=code))

    def check_a_rerun_with_other_choices(self):
        self.assertIn("on L1 already", self.deploy("--governor", STRANGER, "--admission", STRANGER, "--no-council",
                                                   "--stake-unit", "1ether", "--governance", "stage1", "--back"))
        council = "--council", ",".join(f"0x{i + 256:040x}" for i in range(12))
        for flags in (("--governor", CREATOR), council, ("--admission", CREATOR), ("--open",),
                      ("--stake-unit", "2ether"), ("--inbox-rate", 1), ("--governance", "stage2")):
            self.assertIn(f"not as {flags[0]} asks", self.deploy(*flags, code=1))
        self.assertIn("not as --council asks", self.tandem("l1", "upgrade", *council, code=1))

    def check_a_newcomers_owner(self):
        home, join = self.net / "newcomer", ["validator", "join", "--stake", "1ether"]
        made = run(TANDEM, "init", "--validator", "--light", "--genesis", self.homes[0] / "genesis.json", "--home",
                   home, "--json").json()
        unsigned = ["--unsigned", self.net / "calls.json", "--from"]
        for payer in [], ["--sender", home / "l1/key.json"], [*unsigned, made["validator"]]:
            self.assertIn("may own the stake", self.tandem(*join, *payer, home=home, code=64))
        self.assertIn("NotAdmitted", self.tandem(*join, *unsigned, STRANGER, home=home, code=1))

    def found_in_production(self, profile, chain_id, validators):
        """The words of `chain create`, with the validators' homes."""
        file, homes = self.net / f"{profile}.json", [self.net / f"{profile}{i}" for i in range(validators)]
        sender = ["--genesis", file, "--sender", secret(self.net / "creator", CREATOR_KEY)]
        run(TANDEM, "genesis", "new", "--profile", profile, "--name", profile, "--chain-id", chain_id, "--fee-vault",
            STRANGER, "--l1", self.url, "--factory", self.at["factory"], *sender)
        for home in homes:
            run(TANDEM, "init", "--validator", "--light", "--home", home, "--owner", STRANGER, *sender[:2])
        run(TANDEM, "genesis", "add-validator", *(home / "registration.json" for home in homes), *sender[:2])
        return ["chain", "create", *sender, *homes]

    def check_a_factorys_production_chains(self):
        self.assertIn("without a gatekeeper", self.tandem(*self.found_in_production("production", 78, 4), code=64))
        create = self.found_in_production("single", 77, 1)
        self.assertIn("would own the registry", self.tandem(*create, code=64))
        self.assertEqual(self.l1.nonce(CREATOR), 0)
        create += ["--admission", STRANGER, "--deposit", "3ether", "--for"]
        info = json.loads(create[3].read_text())
        self.assertIn("add --trust-recipient", self.tandem(*create, L1_ONLY, code=1))
        self.tandem(*create, L1_ONLY, "--trust-recipient", "--dry-run")
        for own in info["l1"]["contract"], self.l1.address(self.at["bridge"], "l2Bridge()"):
            self.assertIn("would be lost", self.tandem(*create, own, "--trust-recipient", code=1))
        self.tandem(*create, STRANGER)
        self.check_a_beneficiary_must_be_able_to_claim(create[6], create[3])
        registry = self.l1.address(info["l1"]["contract"], "registry()")
        owner = self.l1.address(registry, "validatorOf(address)", info["validators"][0]["address"])
        self.assertEqual(owner.lower(), STRANGER)
        for home in 1, 2:
            self.tandem(*create, f"{STRANGER},{DEPLOYER}", home=home)
        self.assertIn("the creator has made others", self.tandem(*create, CREATOR, code=78))
        self.assertEqual(self.read(self.at["bridge"], "balance(uint64,address)", 77, 0), 6 * ETHER)

    def test_a_terminal_is_asked_about_council_and_gatekeeper(self):
        self.start_l1()
        self.make_production()
        self.assertIn("--open goes neither", self.deploy("--open", "--admission", STRANGER, code=64))
        self.assertNotIn("without a", self.deploy("--governor", STRANGER, "--no-council", "--open", "--dry-run"))
        for accepted, missing in ("--open", "without a council"), ("--no-council", "without a gatekeeper"):
            self.assertIn(missing, self.deploy("--governor", STRANGER, accepted, code=64))
        keyboard, terminal = pty.openpty()
        self.addCleanup(os.close, keyboard)
        self.addCleanup(os.close, terminal)
        for answer, code in ((b"no\n", 1), (b"yes\n", 0)):
            self.assertEqual(self.l1.nonce(DEPLOYER), 0)
            os.write(keyboard, answer)
            run(TANDEM, "l1", "deploy", "--sender", self.net / "l1/deployer", "--governor", STRANGER, *self.validators,
                "--home", self.homes[0], "--l1", self.url, "--l1.confirmations", "latest", stdin=terminal,
                stderr=terminal, code=code, timeout=PATIENCE_S)

    def test_a_gift_that_was_only_queued_is_left_out(self):
        self.start_l1()
        self.deploy()
        self.verify(code=1)  # for the addresses; the backing is not paid
        create, gift = ["chain", "create", *self.found("gifted")], 77 * ETHER
        self.pass_time(0)
        with Endpoint(self.url, lambda _, params: hex(gift) in str(params) and 503) as endpoint, Process(
                TANDEM, *create, "--fund", gift, "--home", self.homes[0], "--l1.endpoints", endpoint.url,
                "--l1.confirmations", "latest") as command:
            command.says("no gas estimate")
        before = self.l1.balance(CREATOR)
        self.tandem(*create)
        self.assertLess(before - self.l1.balance(CREATOR), ETHER)

    def test_the_capacity_is_declared_from_the_start(self):
        self.start_l1()
        self.at = {}
        chain = self.found("own", "provingCapacity=2000000")
        self.assertIn("unknown option", self.tandem("l1", "deploy", *chain, "--capacity", 2_000_000, code=64))
        self.l1("anvil_setBalance", CREATOR, hex(2 * GENESIS_ETHER))
        self.assertIn("stage1 or stage2", self.tandem("l1", "deploy", *chain, "--governance", 2, code=64))
        self.tandem("l1", "deploy", *chain, "--back", "--governance", "stage2")
        self.expect(self.verify(*chain[:2]), "roles: the registry is closed")
        self.assertTrue(self.read(self.at["council"], "strict()"))
        self.assertEqual(self.read(self.at["timelock"], "floor()"), 2 * DELAY_S)
        self.assertEqual([self.read(self.at["chain"], name) for name in ("provingCapacity()", "inboxRate()")],
                         [2_000_000, 15_625])
        schedule = ["gov", "schedule", "--contract", self.at["chain"], *chain[2:], "set-capacity"]
        self.assertIn("needs a capacity of 640000 to", self.tandem(*schedule, 639_999, code=64))
        self.assertIn("inbox rate will be 5000", self.tandem(*schedule, 640_000))
        self.assertIn("setCapacity: declare a proving capacity of 640000", self.tandem("gov", "list", *schedule[2:4]))

    def test_one_entry_serves_all_versions_and_an_upgrade_replaces_no_other(self):
        self.start_l1()
        self.at = {}
        chain = self.found("own")
        self.l1("anvil_setBalance", CREATOR, hex(2 * GENESIS_ETHER))
        self.tandem("l1", "deploy", *chain, "--back")
        self.expect(self.verify(*chain[:2]), "roles: the registry is closed")
        hub, council, timelock = self.at["verifierHub"], self.at["council"], self.at["timelock"]
        self.assertEqual([self.read(council, "entryOf(uint64)", version) for version in (2, 3, 4)], [2, 2, 2])
        self.l1.send(timelock, hub, calldata("add(uint64,address,uint32[9],uint32[9])", 1001,
                                             self.l1.address(hub, "programOf(uint64)", 2), *[1] * 18))
        self.l1.send(timelock, council, calldata("setVersion(uint64,uint64)", 4, 1001))
        self.assertIn("version 4 has other keys", self.tandem("l1", "upgrade", *chain, code=1))
        self.l1.send(timelock, hub, calldata("add(uint64,address,uint32[9],uint32[9])", 1002,
                                             self.l1.address(hub, "programOf(uint64)", 2), *[2] * 18))
        self.l1.send(timelock, council, calldata("setVersion(uint64,uint64)", 2, 1002))
        self.l1.send(council, self.at["chain"], calldata("faultFreeze()"))
        repair = "gov", "repair", 1002, self.at["chain"], "--contract", self.at["chain"], "--print"
        self.assertIn(calldata("disable(uint64)", 1001)[2:], self.tandem(*repair), "it may have the same flaw")
        self.l1.send(timelock, council, calldata("setVersion(uint64,uint64)", 4, 2))
        self.assertNotIn(calldata("disable(uint64)", 2)[2:], self.tandem(*repair), "a fault may rest on it")
        for other, code in ((2, 1), (1002, 0)):
            self.l1("anvil_setStorageAt", self.at["chain"], FAULT_SLOT, f"0x{other << 64 | 2:064x}")
            self.assertEqual("its fault rests on" in self.tandem(*repair, code=code), code == 1)
        self.l1.send(timelock, hub, calldata("disable(uint64)", 2))
        self.assertIn("would equal the disabled entry 2", self.tandem(*repair, code=1))

    def test_a_repair_is_one_operation(self):
        self.start_l1()
        self.deploy("--back")
        self.verify()
        hub, council = self.at["verifierHub"], self.at["council"]
        self.assertIn("would equal the flawed one", self.govern("repair", 2, self.chain, code=1))
        verifier = self.l1.address(hub, "programOf(uint64)", 2)
        self.l1.send(self.at["timelock"], hub,
                     calldata("add(uint64,address,uint32[9],uint32[9])", 3, verifier, *[1] * 18))
        self.assertIn("no version is proven by entry 3", self.govern("repair", 3, self.chain, code=1))
        for version in (1, 2):
            self.l1.send(self.at["timelock"], council, calldata("setVersion(uint64,uint64)", version, 3))
        self.l1.send(council, self.chain, calldata("faultFreeze()"))
        self.assertIn("has no entry 9", self.govern("repair", 9, self.chain, code=1))
        lookalike = self.l1.address(self.at["factory"], "implementation()")
        self.assertIn("another deployment", self.govern("repair", 3, lookalike, code=1))
        for words in (["disable-verifier", 1], ["resume"]):
            earlier = self.govern("schedule", *words, "--json")["id"]
            self.assertIn(f"by executing operation {earlier}", self.govern("repair", 3, self.chain, code=1))
            self.govern("cancel", earlier)
        with Endpoint(self.url, refuse_logs) as endpoint:
            self.url = endpoint.url
            self.assertIn("not all pending operations were checked", self.govern("repair", 3, self.chain))
        self.url = self.l1.url
        self.assertIn("is ready at", self.govern("repair", 3, self.chain))
        repair, = self.govern("list", "--json")["operations"]
        self.assertEqual([call["function"].split("(")[0] for call in repair["calls"]],
                         ["add", "setVersion", "setVersion", "disable", "resume"])
        self.pass_time(DELAY_S)
        self.govern("execute", repair["id"])
        self.assertEqual((self.read(council, "entryOf(uint64)", 2), self.l1.status(self.chain)["frozen"]), (4, 0))
        self.expect(self.verify())
        self.check_repairs_of_a_copy_for_version_1(verifier)

    def check_repairs_of_a_copy_for_version_1(self, verifier):
        hub, council, timelock = self.at["verifierHub"], self.at["council"], self.at["timelock"]
        for version, entry in ((2, 5), (1, 6)):
            self.l1.send(timelock, hub, calldata("add(uint64,address,uint32[9],uint32[9])", entry, verifier, *[5] * 18))
            self.l1.send(timelock, council, calldata("setVersion(uint64,uint64)", version, entry))
        self.l1.send(council, self.chain, calldata("faultFreeze()"))
        for flawed in (5, 6):
            said = self.govern("repair", flawed, self.chain, "--print")
            for entry in (5, 6):
                self.assertIn(calldata("disable(uint64)", entry)[2:], said, (flawed, entry))
            self.assertNotIn("which was disabled", said)
        for entry in (4, 6):
            self.l1.send(timelock, hub, calldata("disable(uint64)", entry))
        said = self.govern("repair", 5, self.chain, "--print")
        self.assertNotIn(calldata("setVersion(uint64,uint64)", 1, 7)[2:], said, "nobody has asked for version 1")
        self.assertIn("equals entry 4, which was disabled", said)
        self.assertIn(calldata("setVersion(uint64,uint64)", 1, 7)[2:], self.govern("repair", 6, self.chain, "--print"),
                      "version 1 has not ended while the chain is on it")

    def test_a_dry_run_has_the_bill(self):
        self.start_l1()
        dry_run = "--dry-run", "--json", "--governor", STRANGER
        for seconds, most in (600, 60e6), (3600, 40e6):
            self.make_production(epochLength=3600, blockIntervalMs=1000, baseFeeMin="0.2gwei",
                                 batch=self.genesis["batch"] | {"blocksMax": seconds, "msMax": 1000 * seconds})
            said = self.deploy(*dry_run, "--load", "2")
            gas, bill = said["idleDayGas"], said["bill"]
            self.assertLess(gas["hash"]["usual"], most)
            self.assertEqual(bill["hash"]["idle"]["batches"], 86400 / seconds)
        busy = bill["pairing"]["busy"]
        self.assertEqual((busy["load"], busy["batches"]), (2, 144))
        self.assertAlmostEqual(busy["fees"] / (2 * 86400 * 21000 * 2e8), 1, 5)
        self.assertLess(bill["pairing"]["breakEven"], bill["hash"]["breakEven"] / 4)
        even = self.deploy(*dry_run, "--load", bill["hash"]["breakEven"])["bill"]["hash"]["busy"]
        self.assertAlmostEqual(even["fees"] / even["cost"], 1, delta=0.02)
        self.assertIn("--load is transfers a second", self.deploy("--dry-run", "--load", "many", code=64))
        self.assertIn("only the bill", self.deploy("--load", "2", code=64))

        def as_glamsterdam(method, params):
            """A new slot costs 80,000 more, and a byte of calldata 64. Settling on Hardhat takes the sums below."""
            code = method == "eth_estimateGas" and params[0]["data"]
            if code and (slots := re.fullmatch("0x(600160..55)+", code)):
                return {"result": hex(60_000 + 103_000 * len(slots[0]) // 10)}
            return code and code.startswith("0xffff") and {"result": hex(21_000 + 64 * (len(code) // 2 - 1))}
        with Endpoint(self.url, as_glamsterdam) as repriced:
            self.url = repriced.url
            dearer = self.deploy("--dry-run", "--json", "--governor", STRANGER)["idleDayGas"]
        commit, epoch, proof = 80_000, 80_000, 240_000
        self.assertAlmostEqual(dearer["pairing"]["usual"] - gas["pairing"]["usual"],
                               24 * (commit + epoch) + bill["pairing"]["idle"]["proofs"] * proof, delta=10)
        self.assertGreater(dearer["hash"]["usual"], 1.35 * gas["hash"]["usual"])

    def change_proofs(self, kind):
        self.upgrade("--proofs", kind)
        self.assertIn("takes pairing proofs", str(self.verify()), "as listed, or as pending")
        self.pass_time(DELAY_S)
        verifier = self.upgrade("--proofs", kind)["verifier"]
        self.assertEqual("takes pairing proofs" in str(self.verify()), kind == "pairing")
        return verifier, self.read(self.at["council"], "entryOf(uint64)", 2)

    def test_proofs_change_to_hash_and_back(self):
        self.start_l1()
        self.assertIn("stage2", self.deploy("--proofs", "pairing", "--governance", "stage2", code=64))
        with Endpoint(self.url, lambda method, params: method == "eth_call" and int(params[0]["to"], 16) == 15 and
                      {"result": "0x"}) as endpoint:
            self.url = endpoint.url
            self.assertIn("lacks the precompiles", self.deploy("--proofs", "pairing", code=78))
        self.url = self.l1.url
        self.deploy("--back", "--proofs", "pairing")
        self.assertIn("anybody can forge them", str(self.verify()))
        wrap = self.l1.address(self.at["verifierHub"], "programOf(uint64)", 2)
        self.assertIn("stage2", self.tandem("l1", "upgrade", "--governance", "stage2", code=78))
        self.check_planted_wraps(wrap)
        behind = self.l1.address(wrap, "hashVerifier()")
        verifier, entry = self.change_proofs("hash")
        self.assertEqual((verifier.lower(), entry), (behind, 3))
        pairing, stage2 = ("--proofs", "pairing"), ("--governance", "stage2")
        for pending, chosen in ((pairing, ("--proofs", "hash")), (pairing, stage2), (stage2, pairing)):
            self.upgrade(*pending)
            self.govern("cancel", self.tandem("l1", "upgrade", *chosen, code=78).split("tandem gov cancel")[1].strip())
        wrap, entry = self.change_proofs("pairing")
        self.assertEqual((self.l1.address(wrap, "hashVerifier()"), entry), (behind, 4))
        self.check_repairs_of_wraps(behind)

    def check_planted_wraps(self, wrap):
        page, hub = self.l1.address(wrap, "wrapKeyPage()"), self.at["messageHub"][2:].lower()
        code, key = (self.l1("eth_getCode", address, "latest") for address in (wrap, page))
        other = key[:200] + "00" * 4 + key[208:]
        hashes = [self.l1("web3_sha3", "0x" + text[4:])[2:] for text in (key, other)]
        for finding, verifier, changed in (("another wrap key", code.replace(*hashes), other),
                                           ("another deployment", code.replace(hub, "11" * 20), key),
                                           ("not this release's", code, other),
                                           ("not this release's", code.replace(f"{2**20:064x}", f"{2:064x}"), key)):
            with self.planted(finding):
                self.l1("anvil_setCode", wrap, verifier)
                self.l1("anvil_setCode", page, changed)

    def check_repairs_of_wraps(self, behind):
        def disabled(verifier):
            repair = self.govern("repair", 4, self.chain, "--verifier", verifier, "--print")
            return [entry for entry in (2, 3, 4) if calldata("disable(uint64)", entry)[2:] in repair]
        self.l1.send(self.at["council"], self.chain, calldata("faultFreeze()"))
        self.govern("cancel", self.govern("list", "--json")["operations"][0]["id"])  # the end of version 1
        self.l1("anvil_setCode", STRANGER, self.l1("eth_getCode", behind, "latest"))
        self.assertIn("would equal the flawed one", self.govern("repair", 4, self.chain, code=1))
        self.assertEqual((disabled(behind), disabled(STRANGER)), ([2, 4], [2, 3, 4]))

    def test_a_successor_has_no_seat_for_a_pool(self):
        self.start_l1()
        self.deploy()
        self.newcomer()
        home = self.net / "new"
        self.assertIn("seal: done", self.tandem("pool", "create", "--stake", "1ether", "--commission", "5%", "--sender",
                                                self.net / "l1/deployer", "--signer.password_file",
                                                self.homes[0] / "password", home=home))
        key, founders = self.info(home)["address"], [v["address"].lower() for v in self.genesis["validators"]]
        self.assertIn(f"{key} is a pool's key", self.govern("new-registry", f"{founders[0]}:1,{key}:1", code=1))
        said = self.govern("new-registry")
        self.assertIn(f"{key} gets no seat", said)
        self.assertCountEqual(re.findall(r"seat +(0x\w+)", said.lower()), founders)
        for founder in range(4):
            self.pass_time(3600)
            self.tandem("validator", "exit", home=founder)
        self.assertIn("all members are pools", self.govern("new-registry", code=64))

    def test_admission_and_the_allowance(self):
        self.start_l1()
        for council, why in ((STRANGER, "takes 12 addresses"), (",".join([STRANGER] * 12), "named twice")):
            self.assertIn(why, self.deploy("--council", council, code=64))
        self.deploy("--back", "--admission", STRANGER)
        self.expect(self.verify(), "roles: validators join only if 0x5[aA]5")
        validator = self.newcomer()
        self.assertIn("NotAdmitted: the key needs admission", validator("join", "--stake", "1ether", code=1))
        key = self.info(self.net / "new")["address"]
        self.l1.send(STRANGER, self.at["registry"], calldata("admit(address,bool)", key, 1))
        self.assertRegex(validator("join", "--stake", "2ether", code=1),
                         "AllowanceExceeded.*has 1ether now.*refills in 10 seconds")
        self.assertIn("seal: done", validator("join", "--stake", "1ether"))
        sent = self.tandem("validator", "exit", "--json")["transactions"][0]
        self.assertEqual((sent["step"], self.l1.receipt(sent["hash"])["status"]), ("unstake", "0x1"))
        self.assertIn("exclude each other", self.tandem("validator", "restart", "--send", "x", "--out", "y", code=64))
        for home in range(1, 4):
            self.assertIn("unstake: done", self.tandem("validator", "exit", home=home))
        self.assertIn("no validator is left", validator("exit"))


class UpgradedChain(Case):
    entries_with_our_checks = 1
    notices = ["code: .*not slashable; absence never expires; the quorum can be bought", ENDING]

    def start_old_l1(self):
        self.start_l1("--load-state", self.net / "l1/state.json")

    def test_verify(self):
        self.start_old_l1()
        self.expect(self.verify(), "code: the contracts are those of release 0.1")
        with self.planted("verifiers: entry 9 .* may accept anything"):
            self.l1("anvil_setCode", STRANGER, RETURNS_TRUE)
            self.l1.send(self.at["timelock"], self.at["verifierHub"],
                         calldata("add(uint64,address,uint32[9],uint32[9])", 9, STRANGER, *[1] * 18))
        with self.planted("roles: .* has been ready for seven days, and never expires"):
            self.govern("schedule", "resume")
            self.pass_time(DELAY_S + 7 * 86400)
        held = self.l1.balance(self.chain)
        self.assertEqual(self.upgrade("--council", "development")["next"], "timelock")
        self.expect(self.verify(), "code: .* release 0.1", "roles: the timelock's operation")
        sent = self.l1("eth_blockNumber")
        self.assertEqual(self.upgrade()["next"], "timelock", "the operation with the council is found")
        self.assertEqual(self.l1("eth_blockNumber"), sent)
        self.pass_time(DELAY_S)
        self.assertEqual(self.upgrade()["next"], "activate")
        self.check_backing()
        self.assertGreater(held, 0)
        self.assertEqual(self.l1.balance(self.at["bridge"]), held + GENESIS_ETHER)
        members = self.l1("eth_call", {"to": self.at["council"], "data": calldata("members()")}, "latest")
        self.assertEqual(int(members[66:130], 16), 12)
        self.check_genesis_file()
        self.check_factory_chain()
        self.check_planted_faults()
        self.check_planted_councils()
        self.check_a_successor()

    def check_a_successor(self):
        old, new = self.at["registry"], self.govern("new-registry", "--json")["registry"]
        self.assertIn(new, self.govern("new-registry"))
        self.assertIn("no successor", self.govern("schedule", "replace-registry", old, code=1))
        join = "validator", "join", "--stake", "1ether", "--registry"
        self.assertIn("no successor", self.tandem(*join, STRANGER, code=1))
        for home in range(3):
            self.tandem(*join, new, home=home)
        operation = self.govern("schedule", "replace-registry", new, "--json")["id"]
        closing = self.govern("schedule", "close-era", "--json")["id"]
        self.pass_time(DELAY_S)
        self.assertIn("UnexecutedPredecessor", self.govern("execute", closing, code=1))
        self.govern("cancel", closing)
        self.govern("execute", operation)
        self.expect(self.verify(), ENDING)
        self.assertIn("register: done", self.tandem(*join[:-1], home=3))
        self.assertIn("unstake: done", self.tandem("validator", "exit", "--registry", old))
        self.assertEqual([self.read(registry, "active()") for registry in (old, new)], [3, 4])

    def test_version_1_ends_though_the_quorum_never_raises(self):
        self.start_old_l1()
        self.upgrade("--capacity", 10**7)
        self.pass_time(DELAY_S)
        self.assertIsNotNone(self.upgrade()["due"])
        self.assertEqual(self.read(self.chain, "provingCapacity()"), 10**7)
        self.pass_time(DELAY_S)
        self.assertEqual(self.upgrade()["next"], "activate", "this command would strand batches of version 1")
        ending, = self.govern("list", "--json")["operations"]
        self.govern("execute", ending["id"])
        self.assertEqual(self.tandem("l1", "status", "--json")["versions"], [2, 3, 4])

    def test_the_upgrade_heeds_other_operations_and_chains(self):
        self.start_old_l1()
        timelock, messages = (self.l1.address(self.chain, name) for name in ("governor()", "messageHub()"))
        old_code = address_of(self.l1.storage(self.chain, IMPLEMENTATION))
        call = (STRANGER, 0, bytes.fromhex(calldata("upgradeAndCall(address,address,bytes)", self.chain, STRANGER,
                                                    b"")[2:]), 0, 0)
        self.l1.send(DEPLOYER, timelock, calldata("schedule(address,uint256,bytes,bytes32,bytes32,uint256)", *call,
                                                  DELAY_S))
        said = self.tandem("l1", "upgrade", "--sender", self.net / "l1/deployer", code=1)
        self.govern("cancel", said.split(" upgrades this chain to another release")[0].split()[-1])
        rotation = calldata("grantRole(bytes32,address)", topic("PROPOSER_ROLE"), STRANGER)
        self.govern("schedule", "call", timelock, rotation)
        self.govern("cancel", self.tandem("l1", "upgrade", "--sender", self.net / "l1/deployer", code=1).split()[-1])
        self.l1.send(timelock, messages, calldata("enroll(uint64,address)", 78, old_code))
        self.upgrade()
        self.pass_time(DELAY_S)
        self.assertEqual(self.upgrade()["next"], "activate")
        self.assertEqual(self.govern("list", "--json")["operations"], [], "version 1 would end under the other chain")

    def test_the_upgrade_keeps_the_proofs_that_another_chains_upgrade_chose(self):
        self.start_old_l1()
        wrap = self.upgrade("--proofs", "pairing")["verifier"]
        timelock = self.l1.address(self.chain, "governor()")
        self.govern("cancel", self.govern("list", "--json")["operations"][0]["id"])
        events = self.l1.logs(timelock, topic("CallScheduled(bytes32,uint256,address,uint256,bytes,bytes32,uint256)"))
        for event in events[:3]:  # the verifier and its listing, which all chains share
            data = bytes.fromhex(event["data"][2:])
            target = "0x" + data[12:32].hex()
            self.l1.send(timelock, target, "0x" + data[192:192 + int.from_bytes(data[160:192])].hex())
        self.assertIn("stage2", self.tandem("l1", "upgrade", "--governance", "stage2", code=78))
        self.upgrade()
        self.pass_time(DELAY_S)
        done = self.upgrade()
        self.assertEqual((done["next"], done["verifier"]), ("activate", wrap))

    def test_a_deployment_gets_no_second_bridge(self):
        self.start_old_l1()
        self.upgrade()
        timelock, messages = (self.l1.address(self.chain, name) for name in ("governor()", "messageHub()"))
        self.l1("anvil_setCode", STRANGER, "0x305f5260205ff3")  # a factory that names itself as its bridge
        transfer = calldata("transferOwnership(address)", STRANGER)
        scheduling = calldata("schedule(address,uint256,bytes,bytes32,bytes32,uint256)", messages, 0,
                              bytes.fromhex(transfer[2:]), 0, 0, DELAY_S)
        for transaction in ((DEPLOYER, timelock, scheduling), (timelock, messages, transfer)):
            before = self.l1("evm_snapshot")
            self.l1.send(*transaction)
            self.assertIn("this chain would get another",
                          self.tandem("l1", "upgrade", "--sender", self.net / "l1/deployer", code=1))
            self.l1("evm_revert", before)
        self.l1.send(DEPLOYER, timelock, scheduling)
        self.l1.send(timelock, messages, calldata("transferOwnership(address)", self.chain))
        self.assertIsNotNone(self.upgrade()["due"], "the pending transfer can no longer be executed")

    def test_a_bridge_must_have_begun_with_code_that_its_address_vouches_for(self):
        """Other creation code could have left another implementation there for one transaction."""
        self.start_old_l1()
        old = json.loads((ROOT / "settlement/released/0.2/Bridge.sol/Bridge.json").read_text())["bytecode"]["object"]
        contracts = shutil.copytree(CONTRACTS, self.net / "contracts", ignore=shutil.ignore_patterns("*.t.sol"))
        path = contracts / "Bridge.sol/Bridge.json"
        compiled = json.loads(path.read_text())
        self.l1("anvil_setBalance", self.chain, "0x0")  # that bridge takes no ether from this migration
        for code, foreign in ((old, False), (old.replace("f35b5f80fd", "f35b5f5ffd", 1), True)):
            before = self.l1("evm_snapshot")
            path.write_text(json.dumps(compiled | {"bytecode": compiled["bytecode"] | {"object": code}}))
            for _ in range(2):
                self.tandem("l1", "upgrade", "--contracts", contracts, "--sender", self.net / "l1/deployer",
                            home=int(foreign))
                self.pass_time(DELAY_S)
            findings = "\n".join(self.verify(code=1))  # it is not backed
            self.assertEqual("history: TransparentUpgradeableProxy" in findings, foreign, findings)
            self.l1("evm_revert", before)

    def test_another_chains_genesis_is_not_declared(self):
        self.start_old_l1()
        (self.net / "poor.json").write_text(json.dumps({**self.genesis, "alloc": {}}))
        before = self.l1("eth_blockNumber")
        self.assertIn("serves another chain", self.tandem("l1", "upgrade", "--genesis", self.net / "poor.json", code=1))
        self.assertEqual(self.l1("eth_blockNumber"), before)

    def test_carried_stake_leaves(self):
        """Release 0.1 holds on to the last four validators."""
        self.start_old_l1()
        self.assertIn("needs 4 validators", self.tandem("validator", "exit", code=1))
        self.upgrade()
        self.pass_time(DELAY_S)
        self.upgrade()
        self.assertIn("stake: done", self.tandem("validator", "join", "--stake", "2ether"))
        info = self.info(0)
        self.assertEqual([info[key] for key in ("l1Stake", "l1OldStake", "l1Weight")], [str(2 * ETHER), str(ETHER), 2])
        self.pass_time(3600)
        self.assertIn("seal: done", self.tandem("validator", "exit", home=1))
        self.assertIn("Locked", self.tandem("validator", "exit", home=1))
        self.pass_time(DELAY_S)
        owner = self.info(1)["l1Owner"]
        before = self.l1.balance(owner)
        self.assertIn("paid out", self.tandem("validator", "exit", home=1))
        self.assertGreater(self.l1.balance(owner), before + ETHER * 9 // 10)
        self.check_a_founder_with_code_and_every_seat()

    def check_a_founder_with_code_and_every_seat(self):
        old = self.l1.address(self.chain, "previousRegistry()")
        self.tandem("validator", "exit", home=2)
        counts = int(self.l1("eth_getStorageAt", old, "0x2", "latest"), 16) >> 64 << 64  # ValidatorRegistry._count
        self.l1("anvil_setStorageAt", old, "0x2", f"0x{counts | self.read(old, 'validatorsMax()'):064x}")
        self.l1("anvil_setCode", DEPLOYER, RETURNS_TRUE)
        self.pass_time(DELAY_S)
        self.assertRegex(self.tandem("validator", "exit", home=2), "(?s)release: done.*paid out")


if __name__ == "__main__":
    skip_unless(ANVIL and CONTRACTS.exists(), "it needs anvil (make npm) and `tandem l1 build`")
    sys.exit(run_counted(__name__))
