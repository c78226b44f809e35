#!/usr/bin/env python3
"""`tandem l1 upgrade` and `verify` on the stored L1s of releases 0.3 to 0.5, with their two chains. No node runs.

    test_upgrade.py TANDEM [--all]

--all adds further cases, and the deployments that earlier releases have upgraded."""
import json
import re
import shutil
import sys
import unittest

from tests.compat.earlier import ADD, DEPLOYER, ROLES, EarlierUpgrade
from tests.lib.anvil import ETHEREUM, NO_FOUNDRY, RETURNS_TRUE, Anvil, build_contracts, bytecode
from tests.lib.counted import run_counted, skip_unless
from tests.lib.endpoint import Endpoint
from tests.lib.governance import IMPLEMENTATION
from tests.lib.network import OVERDUE_S, PATIENCE_S, UPGRADE_S
from tests.lib.paths import ANVIL, CONTRACTS, FORGE, ROOT, scratch, secret, unpack, unpack_network
from tools.lib.abi import ETHER, address_of, calldata, encode, words
from tools.lib.process import Process, run
from tools.lib.server import error
from tools.lib.wallet import DEV_KEYS

TANDEM, ALL = sys.argv[1], "--all" in sys.argv
STRANGER, DAY_S = "0x" + "5a" * 20, 86400
SCHEDULE = "schedule(address,uint256,bytes,bytes32,bytes32,uint256)"
SWITCH = "switchRewards(uint64,address)"
EXECUTE = "execute(address,uint256,bytes,bytes32,bytes32)"


def unpack_l1(folder, release, name):
    unpack(folder, release, name, only=r"net/(l1/\w+(\.json)?|.*n0/genesis.json)$")
    return folder / "net"


class Case(unittest.TestCase):
    @classmethod
    def start_l1(cls, net, enter):
        cls.net, cls.genesis = net, sorted(net.glob("**/n0/genesis.json"), key=lambda path: len(path.parts))
        cls.chains = [json.loads(path.read_text())["l1"]["contract"].lower() for path in cls.genesis]
        cls.l1 = enter(Anvil(*ETHEREUM, "--load-state", net / "l1/state.json"))
        cls.l1.hurry()

    def setUp(self):
        self.home = self.enterContext(scratch())
        self.chain = self.chains[0]

    def peer(self, name):
        return self.l1.address(self.chain, f"{name}()")

    def scheduler(self):
        return self.l1.address(self.peer("council"), "scheduler()")

    def tandem(self, *line, code=0, chain=0, url=None):
        shutil.copy(self.genesis[chain], self.home)
        return run(TANDEM, *line, "--home", self.home, "--l1", url or self.l1, "--l1.confirmations", "latest",
                   code=code, timeout=PATIENCE_S)

    def govern(self, *line, **options):
        return self.tandem(*line, "--sender", self.net / "l1/deployer", **options)

    def upgrade(self, step, *flags, chain=0):
        """Returns its progress and warnings."""
        done = self.govern("l1", "upgrade", "--json", *flags, chain=chain)
        self.assertEqual(done.json()["next"], step, done.stderr)
        return done.stderr

    def refusal(self, *flags, **options):
        return self.govern("l1", "upgrade", *flags, code=1, **options).stderr

    def upgrade_whole(self, *flags, end="nothing"):
        self.upgrade("timelock", *flags)
        self.l1.pass_time(UPGRADE_S)
        return self.upgrade(end, *flags)

    def verify(self, *flags, code=0, chain=0):
        """What failed, or with code 0 what deserves a look."""
        said = self.tandem("l1", "verify", "--json", *flags, code=code, chain=chain).json()
        return "\n".join(one["text"] for one in said["checks"] if (not one["good"] if code else one["warning"]))

    def operations(self):
        return self.tandem("gov", "list", "--json").json()["operations"]

    def calls(self):
        """The functions of the only pending operation."""
        operation, = self.operations()
        return [call["function"].split("(")[0] for call in operation["calls"]]

    def schedule(self, target, *call):
        """As a program of its own would. Returns the operation's id, and the calldata of its execution."""
        arguments = target, 0, bytes.fromhex(calldata(*call)[2:]), 0, 0
        self.l1.send(DEPLOYER, self.scheduler(), calldata(SCHEDULE, *arguments, UPGRADE_S))
        number, = self.l1.read(self.scheduler(), "hashOperation(address,uint256,bytes,bytes32,bytes32)", *arguments)
        return f"0x{number:064x}", calldata(EXECUTE, *arguments)

    def cancel_as_advised(self, refusal):
        self.govern(*re.search(r"tandem (gov cancel \w+)", refusal)[1].split())


class Stored(Case):
    """Each test begins where the new contracts are created and nothing is scheduled."""
    RELEASE = "0.3"

    @classmethod
    def setUpClass(cls):
        cls.start_l1(unpack_l1(cls.enterClassContext(scratch()), cls.RELEASE, "volition"), cls.enterClassContext)
        home = cls.enterClassContext(scratch())
        said = run(TANDEM, "l1", "upgrade", "--json", "--genesis", cls.genesis[0], "--home", home, "--l1", cls.l1,
                   "--l1.confirmations", "latest", "--sender", secret(home / "key", DEV_KEYS[1][2:]),
                   timeout=PATIENCE_S).json()
        assert said["next"] == "governor", said

    def setUp(self):
        super().setUp()
        self.addCleanup(self.l1.revert, self.l1.snapshot())
        self.council, self.old_scheduler, self.timelock = self.peer("council"), self.scheduler(), self.peer("governor")
        self.ids = [self.l1.read(chain, "chainId()")[0] for chain in self.chains]

    def freeze(self, chain):
        self.l1.send(self.peer("council"), chain, calldata("faultFreeze()"))

    def record_fault(self):
        self.freeze(self.chain)
        self.l1.send(self.chain, self.peer("council"),
                     calldata("recordFault(uint64,uint64,uint64)", self.ids[0], 2, 2))

    def approve(self, operation):
        self.l1.send(self.peer("council"), self.scheduler(), calldata("approve(bytes32)", operation))


class FromRelease4(Stored):
    RELEASE = "0.4"

    def test_one_operation_lists_the_new_guest_and_warns_a_chain_with_the_tee_factor(self):
        factor, told = self.l1.address(self.council, "teeFactor()"), "only this release's attester"
        old = self.peer("rewards")
        self.l1.send(self.timelock, factor, calldata("setRequired(address,bool)", self.chains[1], 1))
        self.assertNotIn(told, self.upgrade("timelock"))
        self.assertIn(told, self.upgrade("timelock", chain=1))
        self.assertEqual(self.calls(), ["add", "setVersion", "upgradeAndCall", "switchRewards", "releaseHub"])
        self.l1.pass_time(UPGRADE_S)
        self.upgrade("nothing", chain=1)
        self.assertEqual([self.l1.read(self.council, "entryOf(uint64)", version)[0] for version in (2, 3, 4)],
                         [2, 2, 3])
        self.assertIn("versions    2; also 3 and 4", self.tandem("l1", "status").stdout)
        self.assertEqual(self.verify().count("two guests prove version 2"), 1)
        self.assertEqual([self.l1.address(chain, "rewards()") == old for chain in self.chains], [False, True])

    def test_a_repair_and_the_upgrade_never_compete_for_an_entry(self):
        self.freeze(self.chain)
        self.govern("gov", "repair", 2, self.chain)
        self.assertIn("repair first", self.refusal())
        self.govern("gov", "cancel", self.operations()[0]["id"])
        self.schedule(self.peer("verifierHub"), ADD, 3, STRANGER, *[1] * 18)
        said = self.refusal()
        self.assertIn("adds the entry of the hub that the upgrade adds", said)
        self.cancel_as_advised(said)
        self.upgrade("timelock")
        self.assertIn("could make this repair revert", self.govern("gov", "repair", 2, self.chain, code=1).stderr)


class FromRelease5(Stored):
    RELEASE = "0.5"

    def rewards(self):
        return [self.l1.address(chain, "rewards()") for chain in self.chains]

    def execute(self, *line, chain=0):
        """Schedules it, and returns what was printed."""
        said = self.govern("gov", "schedule", *line, chain=chain).stdout
        self.verify()
        self.l1.pass_time(UPGRADE_S)
        self.govern("gov", "execute", self.operations()[0]["id"])
        return said

    def test_a_further_chain_is_switched_later(self):
        old, _ = self.rewards()
        self.assertIn("no newer rewards contract", self.govern("gov", "schedule", "switch-rewards", code=1).stderr)
        self.upgrade("timelock")
        self.upgrade("timelock", chain=1)
        self.assertEqual(self.calls(), ["upgradeAndCall", "switchRewards", "releaseHub"])
        self.assertIn("may change all of this", self.verify())
        self.l1.pass_time(UPGRADE_S)
        advice = re.search(r"tandem gov schedule (\S+)", self.govern("l1", "upgrade", chain=1).stdout)[1]
        new, kept = self.rewards()
        self.assertEqual((new != old, kept, self.operations()), (True, old, []))
        self.assertIn("no refunds and no pools", self.tandem("l1", "verify", chain=1).stdout)
        self.assertIn("has the newest", self.govern("gov", "schedule", advice, code=1).stderr)
        self.assertIn(f"let {new} take the fees of chain {self.ids[1]},", self.execute(advice, chain=1).lower())
        self.assertEqual(self.rewards(), [new, new])
        self.assertNotIn("no refunds", self.tandem("l1", "verify", chain=1).stdout)

    def test_a_founder_keeps_the_old_rewards(self):
        old = self.rewards()
        self.upgrade("timelock")
        self.cancel_as_advised(self.refusal("--keep-rewards"))
        self.upgrade("timelock", "--keep-rewards")
        self.l1.pass_time(UPGRADE_S)
        self.upgrade("nothing")
        self.assertEqual((self.rewards(), self.operations()), (old, []))
        self.assertNotIn("switch-rewards", self.govern("l1", "upgrade", "--keep-rewards").stdout)
        self.verify()

    def test_only_the_new_factory_creates_the_new_registry(self):
        self.assertIn("is an earlier release's", self.govern("gov", "new-registry").stderr)
        self.upgrade_whole()
        made = self.govern("gov", "new-registry", "--json")
        self.assertNotIn("earlier release", made.stderr)
        self.assertEqual(self.l1.read(made.json()["registry"], "penalty(address)", STRANGER), [0])
        self.govern("gov", "schedule", "replace-registry", made.json()["registry"])
        self.verify()

    def test_what_registry_and_rewards_have_created_is_checked(self):
        old = self.peer("rewards")
        self.upgrade_whole()
        rewards, factory = self.peer("rewards"), self.l1.address(self.peer("messageHub"), "owner()")
        pools, registry = self.l1.address(rewards, "pools()"), self.l1.address(factory, "registryCode()")
        for name, contract, named in (("Refunds", self.l1.address(rewards, "refunds()"), None), ("Pools", pools, None),
                                      ("Pool", self.l1.address(pools, "poolCode()"), None), ("Rewards", old, None),
                                      ("Registry", self.l1.address(registry, "penalties()"), registry)):
            code = self.l1("eth_getCode", contract, "latest")
            self.l1.set_code(contract, code + "00")
            self.l1.mine()
            self.assertRegex(self.verify(code=1), f"(?i)^{named or contract} does not have .* code of {name}(,.*)?$")
            self.l1.set_code(contract, code)

    def test_other_rewards_are_found_before_and_after_their_time(self):
        """They could take all of the chain's ether."""
        self.upgrade_whole()
        bridge, genuine = self.peer("bridge"), self.peer("rewards")
        arguments = encode(self.peer("messageHub"), bridge, self.council).hex()
        copy = self.l1.send(DEPLOYER, None, bytecode("Rewards") + arguments)["contractAddress"]
        self.l1.set_code(STRANGER, RETURNS_TRUE)
        for other, finding in ((copy, "was not created by"), (STRANGER, "does not have this release's code")):
            operation, _ = self.schedule(bridge, SWITCH, self.ids[0], other)
            self.assertIn(f"names {other}, whose code is no known", self.verify(code=1).lower())
            self.govern("gov", "cancel", operation)
            for rewards in other, genuine:
                self.l1.send(self.timelock, bridge, calldata(SWITCH, self.ids[0], rewards))
                self.assertIn(f"{other} {finding}", self.verify(code=1).lower())
            self.verify(chain=1)


class FromRelease3(Stored):
    def test_one_operation_replaces_everything_during_a_freeze_and_a_round(self):
        l1, kept = self.l1, [(self.chain, "round()"), (self.chain, "provingCapacity()"), (self.chain, "status()")]
        self.assertIn("Upgrade the contracts: tandem l1 upgrade", self.verify())
        self.verify("--contracts", ROOT / "settlement/released/0.3", chain=1)
        self.govern("bridge", "deposit", "1ether", "--gas-limit", 21000, "--no-wait")
        l1.pass_time(OVERDUE_S)
        l1.send(STRANGER, self.chain, calldata("escape()"))
        self.freeze(self.chains[1])
        before, members = [l1.read(*view) for view in kept], l1.read(self.council, "members()")
        self.assertNotEqual(before[0][0], 0)
        self.upgrade("timelock")
        self.assertEqual(len(self.operations()), 1)
        self.assertIn("may change all of this", self.verify())
        l1.pass_time(UPGRADE_S)
        self.assertIn(f"that chain {self.ids[1]} is frozen", self.upgrade("nothing", chain=1))
        council = self.peer("council")
        self.assertEqual([l1.read(*view) for view in kept], before)
        self.assertEqual((l1.read(council, "members()"), l1.address(self.chains[1], "council()")), (members, council))
        self.assertEqual(l1.read(council, "frozenChains()") + l1.read(council, "inEmergency()"), [1, 1])
        left = l1.read(self.council, "members()")[2:]
        self.assertEqual((len(left), set(left) & set(members)), (12, set()))
        for role in ROLES:
            self.assertEqual([l1.read(contract, "hasRole(bytes32,address)", role, holder)[0] for contract, holder in (
                (self.scheduler(), DEPLOYER), (self.timelock, self.scheduler()), (self.timelock, self.old_scheduler))],
                [1, 1, 0])
        self.assertEqual([re.findall(r".*release 0\.3", self.verify(chain=chain)) for chain in range(2)],
                         [[], ["Rewards keeps the council of release 0.3"]])

    def test_no_old_operation_runs_without_approval(self):
        """One was refused during an emergency, and the other would outlast the start of a later one."""
        refused, execution = self.schedule(self.chains[1], "closeEra()")
        self.record_fault()
        self.assertIn("repair first", self.upgrade("timelock"))
        self.l1.pass_time(UPGRADE_S)
        said = self.refusal()
        self.assertIn(f"will cancel the pending operation {refused[:18]}", said)
        upgrade = re.search(r"tandem council new approve (\w+)", said)[1]
        self.approve(upgrade)
        self.govern("gov", "execute", upgrade)
        self.assertTrue(self.l1.reverts(self.old_scheduler, execution, "NotApproved()"))
        self.assertEqual(self.l1.read(self.peer("council"), "faults(uint256)", 0),
                         self.l1.read(self.council, "faults(uint256)", 0))
        self.assertIn("of the replaced scheduler is pending", self.verify(code=1))
        self.assertIn(f"cancelling the old scheduler's operation {refused}", self.upgrade("nothing"))
        self.assertEqual(self.l1.read(self.old_scheduler, "getTimestamp(bytes32)", refused), [0])
        self.assertIn("a proven fault stands", self.verify())

    def test_a_repair_comes_first(self):
        self.freeze(self.chain)
        self.schedule(self.chain, "resume()")
        execute = re.search(r"repair first: tandem (gov execute \w+)", self.refusal())[1]
        self.l1.pass_time(UPGRADE_S)
        self.govern(*execute.split())
        self.assertNotIn("frozen", self.upgrade("timelock"))


class Further(Stored):
    def test_a_cold_proposer_gets_the_call_and_a_stranger_does_not(self):
        file = self.enterContext(scratch()) / "calls.json"
        self.assertIn("Name a proposer", self.refusal("--unsigned", file, "--from", STRANGER))
        self.upgrade("governor", "--unsigned", file, "--from", DEPLOYER)
        call, = json.loads(file.read_text())["transactions"]
        self.assertEqual(self.operations(), [])
        self.l1.send(DEPLOYER, call["to"], call["data"])
        self.upgrade("timelock", "--unsigned", file, "--from", DEPLOYER)
        self.assertFalse(file.exists())

    def test_operations_on_what_is_replaced_exclude_the_upgrade(self):
        factor = self.l1.address(self.council, "teeFactor()")
        calls = [(self.council, "setVersion(uint64,uint64)", 5, 2), (factor, "revoke(uint64)", 1),
                 (self.old_scheduler, "grantRole(bytes32,address)", ROLES[0], STRANGER)]
        for call in calls:
            self.schedule(*call)
            self.cancel_as_advised(self.refusal())
        self.upgrade("timelock")
        self.schedule(*calls[0])
        self.l1.pass_time(UPGRADE_S)
        self.cancel_as_advised(self.refusal())
        self.upgrade("nothing")

    def test_the_upgrade_excludes_them_in_turn(self):
        self.upgrade("timelock")
        self.freeze(self.chain)
        for line in (["set-version", 5, 2], ["tee-platform", "software"], ["resume"]):
            said = self.govern("gov", "schedule", *line, code=1).stderr
            self.assertIn("a pending upgrade replaces", said)
        self.cancel_as_advised(said)
        self.govern("gov", "schedule", "resume")

    def test_an_operation_beside_the_upgrade_is_known_to_be_cancellable(self):
        self.assertNotIn("anybody can cancel", self.govern("gov", "schedule", "close-era", "--print").stderr)
        self.upgrade("timelock")
        said = self.govern("gov", "schedule", "close-era").stderr
        self.assertIn("anybody can cancel this operation once the pending upgrade has run", said)
        self.cancel_as_advised(said)
        self.assertEqual([call["function"] for one in self.operations() for call in one["calls"]], ["closeEra()"])

    def test_the_members_repair_beside_an_upgrade_that_needs_their_approval(self):
        first, _ = self.schedule(self.peer("verifierHub"), "disable(uint64)", 2)
        self.upgrade("timelock")
        self.record_fault()
        said = self.govern("gov", "repair", "--after", first, self.chain).stderr
        self.assertIn("must not approve the upgrade", said)
        upgrade, = (one["id"] for one in self.operations() if len(one["calls"]) > 1)
        said = self.tandem("council", "new", "approve", upgrade, "--out", self.home / "approval.json").stderr
        self.assertIn("must not approve the pending operation", said)

    def test_a_renounced_role_does_not_come_back(self):
        for role in ROLES:
            self.l1.send(self.timelock, self.old_scheduler, calldata("grantRole(bytes32,address)", role, STRANGER))
        self.upgrade("timelock")
        self.verify()
        self.l1.send(STRANGER, self.old_scheduler, calldata("renounceRole(bytes32,address)", ROLES[1], STRANGER))
        self.assertIn(f"names {STRANGER}, which gets a role", self.verify(code=1).lower())
        self.assertIn(f"gives {STRANGER} a role that it no longer has", self.refusal().lower())
        self.l1.pass_time(UPGRADE_S)
        self.cancel_as_advised(self.refusal())
        self.upgrade_whole()
        self.assertEqual([self.l1.read(self.scheduler(), "hasRole(bytes32,address)", role, STRANGER) for role in ROLES],
                         [[1], [0]])

    def test_a_waiting_upgrade_notices_a_renounced_role(self):
        self.l1.send(self.timelock, self.old_scheduler, calldata("grantRole(bytes32,address)", ROLES[0], STRANGER))
        self.upgrade("timelock")
        with Process(TANDEM, "l1", "upgrade", "--wait", "--home", self.home, "--l1", self.l1, "--l1.confirmations",
                     "latest", "--sender", self.net / "l1/deployer") as waiting:
            waiting.says("timelock")
            self.l1.send(STRANGER, self.old_scheduler, calldata("renounceRole(bytes32,address)", ROLES[0], STRANGER))
            self.l1.pass_time(UPGRADE_S)
            self.assertEqual(waiting.wait(PATIENCE_S), 1, waiting.report())
            self.assertIn(f"gives {STRANGER} a role that it no longer has", waiting.text().lower())

    def test_stage_2_and_the_capacity_stay(self):
        self.l1.send(self.timelock, self.council, calldata("setStrict(bool)", 1))
        self.l1.send(self.timelock, self.timelock, calldata("updateDelay(uint256)", 2 * UPGRADE_S))
        capacity = self.govern("gov", "schedule", "set-capacity", 3_000_000, "--json").json()["id"]
        self.l1.pass_time(2 * UPGRADE_S)
        self.govern("gov", "execute", capacity)
        self.assertIn("has declared a capacity of 3000000", self.refusal("--capacity", 2_000_000))
        self.upgrade("timelock", "--governance", "stage2")
        self.assertEqual({call["function"].split("(")[0] for call in self.operations()[0]["calls"]} &
                         {"setStrict", "updateDelay", "setCapacity"}, set())
        self.l1.pass_time(UPGRADE_S)
        self.upgrade("timelock")
        self.l1.pass_time(UPGRADE_S)
        self.upgrade("nothing")
        self.assertEqual(self.l1.read(self.peer("council"), "strict()") + self.l1.read(self.chain, "provingCapacity()"),
                         [1, 3_000_000])

    def test_an_old_operation_is_cancelled_before_a_later_emergency_unless_it_has_expired(self):
        self.schedule(self.chain, "closeEra()")
        self.l1.pass_time(UPGRADE_S + 7 * DAY_S)
        _, execution = self.schedule(self.chains[1], "closeEra()")
        self.assertEqual(self.upgrade_whole().count("cancelling"), 1)
        self.record_fault()
        self.assertTrue(self.l1.refusal("eth_call", {"to": self.old_scheduler, "data": execution}, "latest"))
        self.assertEqual(self.operations(), [])
        self.verify()

    def test_scripts_go_on_naming_the_old_factory(self):
        old, file = self.l1.address(self.peer("messageHub"), "owner()"), self.home / "third.json"
        self.upgrade_whole()
        creator = "--sender", secret(self.home / "creator", DEV_KEYS[6][2:])
        for line in (["genesis", "new", "--profile", "development", "profile=single", "--chain-id", 77, "--l1", self.l1,
                      "--factory", old, *creator],
                     ["init", "--validator", "--light", "--home", self.home / "third", "--l1", self.l1],
                     ["genesis", "add-validator", self.home / "third/registration.json"]):
            run(TANDEM, *line, "--genesis", file)
        self.l1.pass_time(DAY_S)  # a snapshot has set L1's clock back
        self.tandem("chain", "create", "--genesis", file, *creator)
        self.assertEqual(self.l1.address(json.loads(file.read_text())["l1"]["contract"], "council()"),
                         self.peer("council"))
        self.verify("--genesis", file)

    def test_replaced_contracts_are_still_checked(self):
        factory = self.l1.address(self.peer("messageHub"), "owner()")
        factor, rewards = self.l1.address(self.council, "teeFactor()"), self.peer("rewards")
        self.upgrade_whole()
        for replaced in ({"Scheduler": self.old_scheduler, "ChainFactory": factory, "TeeFactor": factor,
                          "Rewards": rewards, "Registry": self.peer("registry")},
                         {"Council": self.council}):
            for contract in replaced.values():
                self.l1.set_code(contract, self.l1("eth_getCode", contract, "latest") + "00")
            self.l1.mine()
            said = self.verify(code=1).lower()
            for name, contract in replaced.items():
                self.assertIn(f"{contract} does not have this release's code of {name.lower()}", said)

    def test_a_bridge_with_other_code_is_not_left_behind(self):
        code = address_of(self.l1.storage(self.peer("bridge"), IMPLEMENTATION))
        self.l1.set_code(code, self.l1("eth_getCode", code, "latest") + "00")
        self.l1.mine()
        self.assertIn("would stay with the old council", self.refusal())
        self.assertIn("code of Bridge", self.verify(code=1))

    def test_it_needs_old_events_and_this_releases_artifacts(self):
        for release in "0.3", "0.4":
            said = self.govern("l1", "upgrade", "--contracts", ROOT / "settlement/released" / release, code=78).stderr
            self.assertIn("has the contracts of an earlier release", said)
        self.upgrade_whole("--contracts", CONTRACTS)
        with Endpoint(self.l1.url, lambda method, _: method == "eth_getLogs" and error("pruned history", 4444)) as poor:
            self.assertIn("were not all found", self.govern("l1", "upgrade", url=poor.url).stderr)

    def test_a_program_without_pinned_artifacts_finds_them_beside_the_contracts(self):
        program = self.home / "elsewhere/build/tandem"
        program.parent.mkdir(parents=True)
        build = (ROOT / TANDEM).parent
        for file in (TANDEM, *build.glob("tandem-guest*.elf")):
            shutil.copy(file, program.parent)
        alone = shutil.copytree(CONTRACTS, self.home / "contracts", ignore=shutil.ignore_patterns("*.t.sol"))
        verify = program, "l1", "verify", "--genesis", self.genesis[0], "--home", self.home, "--l1", self.l1
        self.assertIn("the contracts of release 0.4 are not in", run(*verify, "--contracts", alone, code=78).stdout)
        shutil.copytree(ROOT / "settlement/released", alone / "released")
        for folder in (alone, CONTRACTS, ROOT / "settlement/released/0.3"):
            run(*verify, "--contracts", folder)


class UpgradedBefore(Case):
    def setUp(self):
        """Each test has an L1 of its own, and then begins as the others do."""

    def begin(self, net):
        self.start_l1(net, self.enterContext)
        super().setUp()

    def check_upgrade(self, *flags, end="nothing"):
        for chain in range(len(self.chains)):
            self.assertIn("tandem l1 upgrade", self.verify(chain=chain))
        self.upgrade("timelock", *flags)
        self.verify()
        self.l1.pass_time(UPGRADE_S)
        self.upgrade(end)
        for chain in range(len(self.chains)):
            self.assertNotIn("Chain is that of", self.verify(chain=chain))

    def check_roles_wait_for_the_upgrade(self):
        grant = ("gov", "schedule", "call", self.peer("governor"),
                 calldata("grantRole(bytes32,address)", ROLES[0], STRANGER))
        self.upgrade("timelock")
        said = self.govern(*grant, code=1).stderr
        self.assertIn("moves the roles", said)
        self.cancel_as_advised(said)
        self.govern(*grant)

    def test_from_0_1_a_change_of_roles_cannot_follow_the_upgrade(self):
        self.begin(unpack_network(self.enterContext(scratch())))
        self.check_roles_wait_for_the_upgrade()

    def test_from_0_2_a_change_of_roles_cannot_follow_the_upgrade(self):
        self.begin(unpack_l1(self.enterContext(scratch()), "0.2", "rollup"))
        self.check_roles_wait_for_the_upgrade()

    def test_from_0_2_by_0_3(self):
        self.begin(unpack_l1(self.enterContext(scratch()), "0.2", "rollup"))
        earlier = EarlierUpgrade(self.l1, self.chain, "0.3").from_0_2()
        earlier.schedule()
        self.verify()
        self.assertIn("Finish it with that release", self.refusal())
        self.l1.pass_time(UPGRADE_S)
        self.govern("gov", "execute", self.operations()[0]["id"])
        self.check_upgrade("--capacity", 2_000_000)
        self.assertEqual(self.l1.read(self.chains[1], "council()"), self.l1.read(self.chain, "council()"))
        self.assertRegex(self.verify(chain=1),
                         "(?s)Rewards keeps the council of release 0.2.*two guests prove version 2")

    def begin_from_0_1(self, release):
        """Today's command creates the verifier, which is the same in all releases."""
        self.begin(unpack_network(self.enterContext(scratch())))
        stranger = secret(self.home / "key", DEV_KEYS[1][2:])
        operation = self.tandem("l1", "upgrade", "--json", "--sender", stranger).json()["calldata"]
        entry = words("0x" + operation.split(calldata(ADD)[2:])[1])[1:20]
        chain_id = json.loads(self.genesis[0].read_text())["chainId"]
        EarlierUpgrade(self.l1, self.chain, release).from_0_1(entry, chain_id, 100_000 * ETHER).execute()
        self.l1.send(STRANGER, self.peer("bridge"), calldata("payIn(uint64)", chain_id), 100_000 * ETHER)

    def test_from_0_1_by_0_3(self):
        """The old scheduler would lose the end of version 1, so that waits for the new one."""
        self.begin_from_0_1("0.3")
        self.check_upgrade(end="activate")
        ending, = self.operations()
        self.assertNotEqual(self.l1.read(self.scheduler(), "operations(bytes32)", ending["id"])[0], 0)

    def test_from_0_1_by_0_2_and_0_3(self):
        self.begin_from_0_1("0.2")
        self.verify()
        EarlierUpgrade(self.l1, self.chain, "0.3").from_0_2().execute()
        self.check_upgrade("--keep-rewards", end="activate")
        first = self.l1.address(self.l1.address(self.peer("council"), "previous()"), "previous()")
        self.assertEqual(self.l1.address(self.peer("rewards"), "council()"), first)


if __name__ == "__main__":
    skip_unless(ANVIL and FORGE, NO_FOUNDRY)
    build_contracts(TANDEM)
    if not ALL:
        del FromRelease5, Further, UpgradedBefore
    sys.exit(run_counted(__name__))
