#!/usr/bin/env python3
"""`tandem validator`, `tandem pool` and `tandem rewards fund` against the contracts on an anvil.

    test_stake.py TANDEM [PART OF A NAME]…

No node runs. Two founders weigh 24 together, and the home's key joins them."""
import json
import shutil
import sys
import unittest

from tests.lib.anvil import ETHEREUM, Anvil
from tests.lib.counted import run_counted, skip_unless
from tests.lib.endpoint import Endpoint
from tests.lib.paths import ANVIL, CONTRACTS, scratch, secret, unpack
from tests.settlement.deployment import CHAIN_ID, Deployment, call_of
from tools.lib.abi import ETHER, address_of, calldata, encode, word
from tools.lib.process import Process, run
from tools.lib.server import Server, error
from tools.lib.waiting import until

TANDEM = sys.argv[1]
KEY, COMMITTER, OWNER, ALICE, BOB = 6, 7, 8, 9, 10  # anvil's accounts
UNBOND_S, REFILL_S, SEAL_S = 60, 10, 3600  # the first two as in Deployment
EARNED_SLOT = 1  # Rewards.earned
SENDERS_OFFSET = 2  # in Refunds.Book
REFUSED, USAGE, UNAVAILABLE = 1, 64, 69
SINK = "0x" + "77" * 20


def unpack_0_5(folder):
    unpack(folder, "0.5", "volition", only=r"net/(l1/\w+(\.json)?|n0/(genesis.json|password|guard.db|keys/.*))$")
    return folder / "net"


class Case(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        folder = cls.enterClassContext(scratch())
        cls.l1 = cls.enterClassContext(Anvil("--hardfork", "osaka", "--accounts", 17, "--config-out", folder / "keys"))
        keys = until("anvil's keys", lambda: json.loads((folder / "keys").read_text()), ignore=(OSError, ValueError))
        cls.d = d = Deployment(cls.l1, keys["private_keys"])
        d.at["Refunds"] = address_of(d.read("Rewards", "refunds")[0])
        for founder, ether in (1, 1), (1, 1), (1, 2), (2, 2), (1, 3), (2, 4), (1, 4), (2, 3):
            cls.l1.pass_time(REFILL_S)
            d.send("Registry", "stake", d.accounts[founder], value=ether * ETHER)
        cls.l1.pass_time(SEAL_S)
        cls.template, cls.password = folder / "home", secret(folder / "password", "a password")
        genesis = json.loads((unpack_0_5(folder) / "n0/genesis.json").read_text())
        genesis |= {"chainId": CHAIN_ID, "l1": genesis["l1"] | {"contract": d.at["Chain"]}}
        (folder / "genesis.json").write_text(json.dumps(genesis))
        run(TANDEM, "init", "--genesis", folder / "genesis.json", "--home", cls.template)
        for name, account, more in ("validator", KEY, ["--new-guard"]), ("account", COMMITTER, []):
            run(TANDEM, "keys", "import", name, secret(folder / name, d.keys[account][2:]), *more, "--light",
                "--password-file", cls.password, "--home", cls.template)

    def setUp(self):
        self.folder = self.enterContext(scratch())
        self.home, self.file = shutil.copytree(self.template, self.folder / "home"), self.folder / "calls.json"
        self.key, self.owner, self.url = self.d.accounts[KEY], self.d.accounts[OWNER], self.l1.url
        self.addCleanup(self.l1, "evm_setAutomine", True)
        self.addCleanup(self.l1, "evm_revert", self.l1("evm_snapshot"))

    def command(self, words, sender, cold):
        """Without a mock of its own, it asks L1 for the node's status, and gets none."""
        flags = ["--home", self.home, "--l1", self.url, "--l1.confirmations", "latest", "--signer.password_file",
                 self.password, "--l1.keystore", "keys/account.json", "--node.role", "validator"]
        if "--ops.listen" not in words:
            flags += ["--ops.listen", self.l1.url.removeprefix("http://")]
        if cold:
            flags += ["--unsigned", self.file, "--from", self.d.accounts[sender]]
        elif sender is not None:
            flags += ["--sender", secret(self.folder / f"{sender}.key", self.d.keys[sender][2:])]
        return [TANDEM, *words, *flags]

    def tandem(self, *words, sender=None, cold=False, code=0):
        done = run(*self.command(words, sender, cold), code=code, timeout=120)
        return json.loads(done.stdout) if "--json" in words else done.text()

    def sends_nothing(self, says, *words, **options):
        height = self.l1.height()
        said = self.tandem(*words, **options)
        self.assertRegex(said, says)
        self.assertEqual((self.l1.height(), self.file.exists()), (height, False))
        return said

    def fails_to_write(self, *words, sender):
        cold = "--unsigned", self.folder / "missing/calls.json", "--from", self.d.accounts[sender]
        self.tandem(*words, *cold, code=73)

    def execute(self, sender):
        """The written calls, as a wallet would. Returns their number."""
        calls = json.loads(self.file.read_text())["transactions"]
        for call in calls:
            self.l1.send(self.d.accounts[sender], call["to"], call["data"], int(call["value"]))
        self.file.unlink()
        return len(calls)

    def interrupt(self, *words, sender):
        """The command is killed, and its first transaction gets into a block."""
        self.l1("evm_setAutomine", False)
        with Process(*self.command(words, sender, False)) as first:
            first.until("its transaction", lambda: self.l1("txpool_status")["pending"] != "0x0")
        self.l1("evm_mine")
        self.l1("evm_setAutomine", True)

    def node(self, *keys):
        """Offers encryption, and tells these states of its envelope key, the last one for good."""
        states = list(keys)

        def status(request):
            key = states.pop(0) if len(states) > 1 else states[0]
            request.reply({"epoch": 0, "final": 1, "envelopes": {"offered": True, "keyed_stake": 24, "key": key}})
        return "--ops.listen", self.enterContext(Server(status)).address

    def info(self):
        return self.tandem("validator", "info", "--json")

    def unbond(self):
        """A closed era retires every set."""
        self.l1.send(self.d.at["Timelock"], self.d.at["Chain"], calldata("closeEra()"))
        self.l1.pass_time(UNBOND_S)

    def sign_twice(self):
        """The home's key attests two batches of one number, and the evidence reaches L1."""
        d, pair = self.d, b""
        domain = {"verifyingContract": d.at["Chain"], "salt": d.keccak(CHAIN_ID.to_bytes(8, "big") + word(7))}
        for version in 2, 3:
            batch = (0, version) + (0,) * 18
            digest = d.keccak(encode(d.keccak(b"TandemBatch1"), self.l1("eth_chainId"), d.at["Chain"], CHAIN_ID, batch))
            pair += encode(batch, 0) + d.sign(KEY, domain, "BatchAttest", epoch=("uint64", 0),
                                              setHash=("bytes32", "0x" + "00" * 32), batchHash=("bytes32", digest))
        d.send("Registry", "slashBatches", 0, pair)


class Validator(Case):
    def join(self, ether, *more, **options):
        return self.tandem("validator", "join", "--stake", f"{ether}ether", *more, sender=OWNER, **options)

    def test_join_pays_nothing_for_a_stake_that_cannot_fit(self):
        self.sends_nothing("AllowanceExceeded.*has 8ether now", "validator", "join", "--stake", "32ether",
                           *self.node("waiting", "registered"), sender=OWNER, code=REFUSED)
        said = self.join(8, *self.node("waiting", "registered"))
        self.assertRegex(said, r"(?s)1\. pay 2ether .*2\. wait two or three epochs.*3\. pay 6ether .*4\. name .*"
                               r"5\. wait .*register: done.*stake: done.*name: done")
        self.assertNotIn("a third", said)
        self.assertEqual(self.info()["l1Committer"].lower(), self.d.accounts[COMMITTER])
        self.l1.pass_time(REFILL_S)
        self.assertIn("a third of the weight", self.join(12))

    def test_a_reduction_is_made_once_and_withdrawn_when_it_is_free(self):
        self.join(8)
        reduce = "validator", "reduce", "--stake"
        self.sends_nothing("may take 6ether now", *reduce, "1ether", sender=OWNER, code=REFUSED)
        self.sends_nothing("at least 1ether", *reduce, "0", sender=OWNER, code=REFUSED)
        self.sends_nothing("belongs to", *reduce, "6ether", sender=ALICE, code=REFUSED)
        self.interrupt(*reduce, "6ether", sender=OWNER)
        self.assertRegex(self.tandem(*reduce, "6ether", sender=OWNER), "2ether unbonds.* not before 20")
        self.tandem(*reduce, "5ether", sender=OWNER, cold=True)
        self.sends_nothing("reduces the stake by 1ether", *reduce, "5ether", sender=OWNER, cold=True, code=REFUSED)
        self.tandem(*reduce, "5ether", "--again", sender=OWNER, cold=True)
        self.execute(OWNER)
        self.sends_nothing("nothing to sign", *reduce, "5ether", sender=OWNER, cold=True)
        self.assertEqual([self.info()[name] for name in ("l1Stake", "l1Reducing")], [str(5 * ETHER), str(3 * ETHER)])
        self.assertIn("Locked", self.tandem("validator", "withdraw", sender=ALICE))
        self.unbond()
        before = self.l1.balance(self.owner)
        self.tandem("validator", "withdraw", sender=ALICE)
        self.assertEqual((self.l1.balance(self.owner) - before, self.info()["l1State"]), (3 * ETHER, "active"))
        self.assertIn("nothing is unbonding", self.tandem("validator", "withdraw", sender=ALICE))

    def test_a_written_payment_that_was_sent_holds_up_none_after_a_reduction(self):
        self.join(4)
        self.fails_to_write("validator", "join", "--stake", "6ether", sender=OWNER)
        self.join(6, cold=True)
        self.execute(OWNER)
        self.tandem("validator", "reduce", "--stake", "4ether", sender=OWNER)
        self.assertIn("stake: done", self.join(5))

    def test_a_reduction_that_keeps_the_weights_is_sealed(self):
        self.join(2.5)
        self.l1.pass_time(SEAL_S)
        self.assertNotIn("seal:", self.tandem("validator", "withdraw", sender=OWNER))
        self.assertIn("seal: done", self.tandem("validator", "reduce", "--stake", "2ether", sender=OWNER))

    def test_a_slashed_stake_tells_its_loss_and_pays_the_rest(self):
        self.join(1)
        self.sign_twice()
        told, penalty = self.info(), 3 * ETHER // 25
        self.assertEqual(told["l1Penalty"], str(penalty))
        self.assertRegex(told["outlook"], "loses 0.12ether.* not before 20")
        self.unbond()
        before = self.l1.balance(self.owner)
        self.assertIn("what was left is paid out", self.tandem("validator", "withdraw", sender=ALICE))
        self.assertEqual(self.l1.balance(self.owner) - before, ETHER - penalty)

    def test_the_owner_names_the_committer(self):
        name = "validator", "name-committer"
        self.sends_nothing("has no stake", *name, sender=OWNER, code=REFUSED)
        self.join(1, cold=True)
        self.assertEqual(self.execute(OWNER), 2)
        self.sends_nothing("are refunded", *name, sender=OWNER)
        self.sends_nothing("belongs to", *name, SINK, sender=ALICE, code=REFUSED)
        self.sends_nothing("with code", *name, self.d.at["Chain"], sender=OWNER, code=REFUSED)
        self.tandem(*name, SINK, sender=OWNER)
        self.join(1)
        self.assertEqual(self.info()["l1Committer"], SINK)

    def test_join_opens_a_committers_key_that_shows_no_address(self):
        file = self.home / "keys/account.json"
        file.write_text(json.dumps({k: v for k, v in json.loads(file.read_text()).items() if k != "address"}))
        self.join(1)
        self.assertEqual(str(self.info()["l1Committer"]).lower(), self.d.accounts[COMMITTER])

    def test_the_list_counts_the_commits_of_named_accounts(self):
        self.addCleanup(self.d.batches.clear)
        for owner, founder, account in (3, 1, 0), (4, 2, BOB):
            name = call_of("Refunds", "name", CHAIN_ID, self.d.accounts[founder], self.d.accounts[account])
            self.l1.send(self.d.accounts[owner], self.d.at["Refunds"], "0x" + name.hex())
        for _ in range(2):
            self.d.prove_batch(0, SINK)
        commits = {row["address"].lower(): row["commits"] for row in self.tandem("validator", "list", "--json")}
        self.assertEqual(commits, {self.d.accounts[1]: 2, self.d.accounts[2]: 0})

    def test_a_gift_to_the_refunds_is_made_once(self):
        fund = "rewards", "fund", "1ether"
        self.interrupt(*fund, sender=ALICE)
        self.assertIn("resumed", self.tandem(*fund, "--json", sender=ALICE))
        self.tandem(*fund, sender=BOB, cold=True)
        self.execute(BOB)
        self.sends_nothing("nothing new is written", *fund, sender=BOB, cold=True)
        self.assertEqual(self.d.read("Refunds", "fundOf", CHAIN_ID)[0], 2 * ETHER)

    def test_a_resumed_claim_reports_the_refund_that_was_paid(self):
        d, refunds = self.d, self.d.at["Refunds"]
        senders = int(d.keccak(encode(d.at["Chain"], 0)), 16) + SENDERS_OFFSET
        slot = int(d.keccak(encode(d.accounts[ALICE], senders)), 16)
        self.l1.set_balance(refunds, 4 * ETHER)
        self.l1.set_storage(refunds, slot, ETHER << 160)
        self.l1.mine()
        self.interrupt("rewards", "claim", sender=ALICE)
        self.l1.set_storage(refunds, slot, 3 * ETHER << 160)
        self.l1.mine()
        for ether in 1, 3:
            self.assertEqual(self.tandem("rewards", "claim", "--json", sender=ALICE)["refunded"], str(ether * ETHER))


class Pool(Case):
    CREATE = "pool", "create", "--stake", "2ether", "--commission", "10%"

    def create(self):
        self.pool = self.d.at["Pool"] = self.tandem(*self.CREATE, "--json", sender=OWNER)["pool"]

    def position(self, account):
        """In ether: waiting, staked, redeeming, claimable."""
        return [wei / ETHER for wei in self.d.read("Pool", "positionOf", self.d.accounts[account])]

    def earn(self, wei):
        """The first set with the pool has earned so much."""
        slot = self.d.keccak(encode(1, self.d.keccak(encode(CHAIN_ID, EARNED_SLOT))))
        self.l1.set_storage(self.d.at["Rewards"], int(slot, 16), wei)
        self.l1.set_balance(self.d.at["Rewards"], wei)
        self.l1.mine()

    def test_a_cold_operator_opens_changes_and_ends_it(self):
        self.sends_nothing("a percentage", *self.CREATE[:-1], "0.1", sender=OWNER, code=USAGE)
        self.sends_nothing("a third", "pool", "create", "--stake", "12ether", *self.CREATE[-2:], sender=OWNER,
                           code=REFUSED)
        self.sends_nothing("no pool", "pool", "show")
        pool = self.tandem(*self.CREATE, "--json", sender=OWNER, cold=True)["pool"]
        self.assertEqual(self.execute(OWNER), 2)
        self.sends_nothing("nothing to sign", *self.CREATE, sender=OWNER, cold=True)
        self.sends_nothing("one owner for life", *self.CREATE, sender=ALICE, code=REFUSED)
        self.sends_nothing("belongs to the pool", "validator", "exit", sender=OWNER, code=REFUSED)
        self.tandem("validator", "name-committer", SINK, sender=OWNER)
        self.assertEqual([self.info()[name] for name in ("l1Pool", "l1Committer")], [pool, SINK])
        self.assertRegex(self.tandem("validator", "list"), rf"(?i){self.key} .* 10% ")
        self.assertRegex(self.tandem("pool", "show"), rf"(?i){pool} +{self.key} +10% +2ether +9ether")

        rise = "pool", "commission", pool, "12.5%"
        self.sends_nothing("operator is", *rise, sender=ALICE, code=REFUSED)
        self.tandem(*rise, sender=OWNER)
        self.sends_nothing("pool commission", *self.CREATE, sender=OWNER, code=REFUSED)
        self.sends_nothing("10%, and 12.5% from 20", *rise, sender=OWNER)
        self.tandem("pool", "end", pool, sender=OWNER, cold=True)
        self.execute(OWNER)
        self.sends_nothing("nothing to sign", "pool", "end", pool, sender=OWNER, cold=True)
        self.sends_nothing("has ended", "pool", "deposit", pool, "1ether", sender=ALICE, code=REFUSED)

    def test_a_large_operator_pays_in_two_steps(self):
        node = self.node("waiting", "registered")
        said = self.tandem("pool", "create", "--stake", "5ether", "--commission", "0%", *node, sender=OWNER)
        self.assertRegex(said, "(?s)create: done.*deposit: done")
        self.assertEqual(self.info()["l1Weight"], 5)

    def test_a_written_top_up_that_was_sent_holds_up_none_after_a_redemption(self):
        self.create()
        top_up = "pool", "create", "--stake", "4ether", *self.CREATE[-2:]
        self.tandem(*top_up, sender=OWNER, cold=True)
        self.sends_nothing("raises the stake by 2ether", *top_up, sender=OWNER, cold=True, code=REFUSED)
        with Endpoint(self.url, lambda method, _: method == "eth_getLogs" and error("pruned history", 4444)) as poor:
            self.url = poor.url
            self.l1.mine()
            self.sends_nothing("does not tell", *top_up, sender=OWNER, cold=True, code=UNAVAILABLE)
            self.tandem(*top_up, "--again", sender=OWNER, cold=True)
        self.url = self.l1.url
        self.execute(OWNER)
        self.tandem("pool", "redeem", self.pool, "1ether", sender=OWNER)
        self.tandem(*top_up, sender=OWNER, cold=True)
        self.execute(OWNER)
        self.assertEqual(self.position(OWNER), [0, 4, 1, 0])

    def test_a_look_alike_gets_nothing(self):
        self.create()
        self.l1.set_code(SINK, self.l1("eth_getCode", self.pool, "latest"))
        for slot in range(10):
            self.l1.set_storage(SINK, slot, self.l1.storage(self.pool, slot))
        self.l1.mine()
        self.assertEqual(self.l1.read(SINK, "totals()"), self.l1.read(self.pool, "totals()"))
        for other in SINK, self.d.accounts[1]:
            self.sends_nothing("neither a pool", "pool", "deposit", other, "1ether", sender=ALICE, code=REFUSED)
        self.sends_nothing("room for 9ether", "pool", "deposit", self.key, "10ether", sender=ALICE, code=REFUSED)

    def test_a_pool_is_no_recipient(self):
        self.create()
        down = self.enterContext(Endpoint(self.url, lambda *_: 503)).url
        for words in ("rewards", "claim"), ("bridge", "withdraw", "1ether", "--force"), ("force", "--value", "1ether"):
            self.sends_nothing("would be lost.* is a pool", *words, "--to", self.pool, "--rpc", down, sender=ALICE,
                               code=REFUSED)

    def test_a_small_redemption_is_told_that_its_places_are_taken(self):
        self.create()
        self.tandem("pool", "deposit", self.pool, "2ether", sender=ALICE)
        alice = self.d.accounts[ALICE]
        for _ in range(24):
            self.l1.pass_time(UNBOND_S // 21)
            for call in calldata("redeem(uint96)", 1), calldata("push()"):
                self.l1.send(alice, self.pool, call)
        self.l1.send(alice, self.pool, calldata("redeem(uint96)", 1))
        self.assertRegex(self.tandem("pool", "show", self.pool), "1wei of .* until an earlier part is paid.* all 24")
        self.l1.send(alice, self.pool, calldata("redeem(uint96)", ETHER))
        self.assertIn("passes them on from", self.tandem("pool", "show", self.pool))

    def test_a_deposit_is_made_once(self):
        self.create()
        deposit = "pool", "deposit", self.key, "1ether"
        self.interrupt(*deposit, sender=ALICE)
        self.assertIn("resumed", self.tandem(*deposit, "--json", sender=ALICE))
        self.fails_to_write(*deposit, sender=BOB)
        self.tandem(*deposit, sender=BOB, cold=True)
        lost = self.sends_nothing("does not have it yet", *deposit, sender=BOB, cold=True, code=REFUSED).split()[-1]
        self.tandem(*deposit, "--again", lost, sender=BOB, cold=True)
        self.execute(BOB)
        sent = self.tandem(*deposit, "--again", lost, "--json", sender=BOB, cold=True)
        self.assertEqual((sent["calls"], self.position(ALICE), self.position(BOB)), ([], [0, 1, 0, 0], [0, 1, 0, 0]))
        self.tandem(*deposit, "--again", sent["resumed"], sender=BOB, cold=True)
        self.assertEqual(self.execute(BOB), 1)

    def deposit_beyond_the_allowance(self):
        """Alice gets 8 ether admitted, and one waits."""
        self.create()
        self.l1.pass_time(REFILL_S)
        self.assertIn("what waits earns nothing", self.tandem("pool", "deposit", self.pool, "9ether", sender=ALICE))
        self.assertEqual(self.position(ALICE), [1, 8, 0, 0])

    def test_a_redemption_takes_back_first_and_goes_on_after_a_kill(self):
        self.deposit_beyond_the_allowance()
        redeem = "pool", "redeem", self.pool
        self.sends_nothing("has 9ether to redeem", *redeem, "10ether", sender=ALICE, code=REFUSED)
        self.interrupt(*redeem, "3ether", sender=ALICE)
        self.assertRegex(self.tandem(*redeem, "3ether", sender=ALICE),
                         "(?s)took back 1ether.*push: in block.*not before")
        self.assertEqual((self.position(ALICE), self.info()["l1Reducing"]), ([0, 6, 2, 0], str(2 * ETHER)))
        self.assertIn("nothing is claimable", self.tandem("pool", "claim", self.pool, sender=ALICE))
        self.unbond()
        self.tandem("pool", "claim", self.pool, "--to", SINK, sender=ALICE)
        self.assertEqual(self.l1.balance(SINK), 2 * ETHER)

    def test_a_refused_redemption_remembers_what_was_taken_back(self):
        self.l1("anvil_setBlockTimestampInterval", 0)  # the allowance must not refill
        self.addCleanup(self.l1, "anvil_removeBlockTimestampInterval")
        self.create()
        self.tandem("pool", "deposit", self.pool, "5ether", sender=ALICE)
        self.l1.send(self.owner, self.pool, calldata("deposit()"), 4 * ETHER)  # more than the allowance has left
        redeem = "pool", "redeem", self.pool, "5.5ether"
        self.assertRegex(self.tandem(*redeem, sender=OWNER, code=REFUSED), "(?s)took back 4ether.*OperatorTooLight")
        self.assertIn("took back 4ether", self.tandem(*redeem, sender=OWNER, code=REFUSED))

    def test_a_cold_delegator_leaves(self):
        self.deposit_beyond_the_allowance()
        redeem, claim = ("pool", "redeem", self.pool, "5ether"), ("pool", "claim", self.pool, "--to", SINK)
        self.tandem(*redeem, sender=ALICE, cold=True)
        self.assertEqual(self.execute(ALICE), 2)
        self.sends_nothing("nothing new is written", *redeem, sender=ALICE, cold=True)
        for step in "push", "push", "claim":
            calls = self.tandem(*claim, "--json", sender=ALICE, cold=True)["calls"]
            self.assertEqual([call["name"] for call in calls], [step])
            self.execute(ALICE)
            self.unbond()
        self.assertEqual(self.l1.balance(SINK), 4 * ETHER)

    def test_a_written_return_is_known_on_l1_though_less_has_waited_by_then(self):
        self.create()
        self.l1.send(self.d.accounts[ALICE], self.pool, calldata("deposit()"), 9 * ETHER)  # more than any allowance
        redeem = "pool", "redeem", self.pool, "9ether"
        self.tandem(*redeem, sender=ALICE, cold=True)
        self.l1.pass_time(REFILL_S)
        self.l1.send(self.d.accounts[BOB], self.pool, calldata("admit()"))
        self.assertEqual(self.position(ALICE), [1, 8, 0, 0])
        self.assertEqual(self.execute(ALICE), 1)
        self.sends_nothing("L1 has the call", *redeem, sender=ALICE, cold=True)

    def test_a_claim_admits_what_waits_and_collects_what_is_worth_its_gas(self):
        self.deposit_beyond_the_allowance()
        claim = "pool", "claim", self.pool, "--to", SINK
        self.l1.pass_time(REFILL_S)
        self.earn(26_000)
        self.assertRegex(self.tandem(*claim, sender=ALICE),
                         "(?s)admission: in block.*2000wei of the pool's pay is left")
        self.assertIn("pay of the pool: in block", self.tandem(*claim, "--all", sender=BOB))
        self.assertIn("not worth the gas; --all claims", self.tandem(*claim[:3], sender=OWNER))
        self.assertGreaterEqual(int(self.tandem(*claim[:3], "--all", "--json", sender=OWNER)["claimed"]), 200)
        self.earn(143 * ETHER)  # 11 for the pool, which had 2 of 26 in that set
        self.assertIn("pay of the pool: in block", self.tandem(*claim, sender=ALICE))
        self.l1.pass_time(UNBOND_S)
        self.interrupt(*claim, sender=ALICE)
        self.assertIn("resumed", self.tandem(*claim, "--json", sender=ALICE))
        self.assertAlmostEqual(self.l1.balance(SINK), 81 * ETHER // 10, delta=2000)
        self.sends_nothing("nothing is claimable", *claim, sender=ALICE)

    def test_a_claim_repeats_an_interrupted_step_that_is_due_again(self):
        self.create()
        self.tandem("pool", "deposit", self.pool, "4ether", sender=ALICE)
        self.l1.send(self.d.accounts[ALICE], self.pool, calldata("redeem(uint96)", 2 * ETHER))
        claim = "pool", "claim", self.pool, "--to", SINK
        self.interrupt(*claim, sender=ALICE)
        self.unbond()
        self.assertIn("push, time 2: in block", self.tandem(*claim, sender=ALICE))
        self.assertEqual(self.l1.balance(SINK), 2 * ETHER)

    def test_delegators_leave_a_slashed_pool_without_its_operator(self):
        self.create()
        self.tandem("pool", "deposit", self.pool, "4ether", sender=ALICE)
        self.l1.pass_time(SEAL_S)
        self.tandem("pool", "claim", self.pool, "--all", sender=BOB)
        self.sign_twice()
        self.assertRegex(self.tandem("pool", "redeem", self.key, "all", sender=ALICE), "(?s)loses 3.6ether.*has ended")
        self.unbond()
        self.tandem("pool", "claim", self.pool, "--to", SINK, sender=ALICE)
        self.assertEqual(self.l1.balance(SINK), 24 * ETHER // 10)


class Release05(unittest.TestCase):
    def setUp(self):
        self.net = unpack_0_5(self.enterContext(scratch()))
        self.l1 = self.enterContext(Anvil(*ETHEREUM, "--load-state", self.net / "l1/state.json"))
        self.l1.hurry()

    def tandem(self, *words, code=0):
        return run(TANDEM, *words, "--home", self.net / "n0", "--l1", self.l1.url, "--l1.confirmations", "latest",
                   "--signer.password_file", self.net / "n0/password", "--node.role", "validator", "--ops.listen",
                   self.l1.url.removeprefix("http://"), code=code, timeout=120)

    def test_new_commands_say_what_is_missing_and_the_old_ones_work(self):
        sender, height = ("--sender", self.net / "l1/deployer"), self.l1.height()
        for what, words in (("registry", ("validator", "reduce", "--stake", "1ether")),
                            ("rewards contract", ("validator", "name-committer", SINK)),
                            ("rewards contract", Pool.CREATE),
                            ("rewards contract", ("pool", "deposit", SINK, "1ether")),
                            ("rewards contract", ("rewards", "fund", "1ether"))):
            self.assertRegex(self.tandem(*words, *sender, code=REFUSED).stderr,
                             f"(?s){what} is of release 0.5.*tandem l1 upgrade")
        self.assertIn("nothing is unbonding", self.tandem("validator", "withdraw", *sender).stdout)
        self.assertEqual(self.l1.height(), height)
        self.assertEqual(self.tandem("validator", "info", "--json").json()["outlook"], "signs")
        self.assertEqual({row["state"] for row in self.tandem("validator", "list", "--json").json()}, {"active"})


if __name__ == "__main__":
    skip_unless(ANVIL and CONTRACTS.exists(), "it needs anvil (make npm) and `tandem l1 build`")
    unittest.defaultTestLoader.testNamePatterns = [f"*{name}*" for name in sys.argv[2:]] or None
    sys.exit(run_counted(__name__))
