#!/usr/bin/env python3
"""`tandem council`, `tandem gov` and `tandem rewards` against the contracts on an anvil.

    test_governance.py TANDEM"""
import json
import os
import pathlib
import shutil
import sys
import unittest
import unittest.mock

from tests.lib.anvil import Anvil, artifact
from tests.lib.counted import run_counted, skip_unless
from tests.lib.paths import ANVIL, CONTRACTS, ROOT, scratch, secret
from tests.settlement.deployment import CHAIN_ID, DELAY_S, FREEZE_S, Deployment, call_of
from tools.lib.abi import ETHER, encode
from tools.lib.process import Process, run
from tools.lib.rpc import Refused
from tools.lib.waiting import until

TANDEM = sys.argv[1]
PROPOSER, STRANGER, PROVER, MEMBER = 0, 17, 18, 5
REFUSED, USAGE = 1, 64
QUOTES = [pathlib.Path(os.environ.get("TD_VECTORS", "")) / f"tdx/{name}.dat"
          for name in ("tdx_prod_quote_SPR_E4", "quote_v5_google", "quote_v5_alibaba")]


class Case(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        accounts = cls.enterClassContext(scratch()) / "accounts.json"
        cls.l1 = cls.enterClassContext(Anvil("--hardfork", "osaka", "--accounts", 19, "--config-out", accounts))
        keys = until("anvil's keys", lambda: json.loads(accounts.read_text()), ignore=(OSError, ValueError))
        cls.d = Deployment(cls.l1, keys["private_keys"])

    def setUp(self):
        self.folder = self.enterContext(scratch())
        self.file = self.folder / "proposal.json"
        self.addCleanup(self.l1, "evm_setAutomine", True)
        self.addCleanup(self.l1, "evm_revert", self.l1("evm_snapshot"))
        self.addCleanup(self.d.batches.clear)

    def command(self, words, sender):
        flags = ["--home", self.folder / "home", "--l1", self.l1.url, "--contract", self.d.at["Chain"],
                 "--l1.confirmations", "latest"]
        if sender is not None:
            flags += ["--sender", secret(self.folder / f"{sender}.key", self.d.keys[sender][2:])]
        return [TANDEM, *words, *flags]

    def text(self, *words, sender=None, code=0):
        return run(*self.command(words, sender), code=code, timeout=60)

    def tandem(self, *words, **options):
        return json.loads(self.text(*words, "--json", **options).stdout)

    def refused(self, why, *words, sender=None, code=REFUSED):
        self.assertIn(why, self.text(*words, sender=sender, code=code).stderr)

    def interrupt(self, *words, sender):
        """The command is killed, and its transaction gets into a block."""
        self.l1("evm_setAutomine", False)
        with Process(*self.command(words, sender)) as first:
            first.until("its transaction", lambda: self.l1("txpool_status")["pending"] != "0x0")
        self.l1("evm_mine")
        self.l1("evm_setAutomine", True)

    def wallet_signatures(self, members):
        typed = json.loads(self.file.read_text())
        del typed["signatures"]
        return [self.d.sign_typed(MEMBER + i, typed) for i in members]

    def propose(self, *action, members=9):
        self.file.unlink(missing_ok=True)
        self.tandem("council", "new", *action, "--out", self.file)
        self.tandem("council", "collect", self.file, *self.wallet_signatures(range(members)))

    def act(self, *action, sender=PROPOSER):
        self.propose(*action)
        self.tandem("council", "send", self.file, sender=sender)

    def refused_action(self, why, *action):
        self.refused(why, "council", "new", *action, "--out", self.folder / "refused.json")
        self.assertFalse((self.folder / "refused.json").exists())

    def prove_fault(self):
        batch = self.d.batches[0]
        self.d.send("Chain", "proveFault", batch, batch, (*batch[:-1], 1))


class Council(Case):
    def test_four_members_sign_copies_and_freeze(self):
        self.tandem("council", "new", "freeze-short", "--out", self.file)
        copies = [shutil.copy(self.file, self.folder / f"copy{i}.json") for i in range(3)]
        for member, copy in zip((11, 2, 7), copies):
            self.assertEqual(self.tandem("council", "sign", copy, sender=MEMBER + member)["signatures"], 1)
        self.assertEqual(self.tandem("council", "collect", self.file, *copies, copies[0])["signatures"], 3)
        self.refused("TooFewMembers", "council", "send", self.file, sender=STRANGER)
        self.tandem("council", "collect", self.file, *self.wallet_signatures([0]))
        self.tandem("council", "send", self.file, sender=STRANGER)
        status = self.tandem("council", "status")
        self.assertEqual([status["frozenUntil"], status["nonce"]], [*self.d.read("Council", "frozenUntil"), 1])
        self.assertEqual((self.d.read("Council", "frozen"), len(status["members"])), ([1], 12))
        self.refused("sent or overtaken", "council", "send", self.file, sender=STRANGER)
        self.l1.pass_time(FREEZE_S)
        self.assertEqual(self.tandem("council", "status")["frozenUntil"], 0)
        self.propose("freeze-short", members=4)
        self.refused("CoolingDown", "council", "send", self.file, sender=STRANGER)

    def test_nine_members_and_the_proposer(self):
        for burned in (1, 2):
            self.d.prove_batch(burned, self.d.accounts[PROVER])
        self.propose("fault-freeze")
        self.refused("NotProposer", "council", "send", self.file, sender=STRANGER)
        self.tandem("council", "send", self.file, sender=PROPOSER)
        self.assertTrue(self.tandem("council", "status")["faultFrozen"])
        self.refused("cannot keep 2 batches", "council", "new", "revert-to", 2, "--out", self.folder / "other.json")
        for action in (["revert-to", 1], ["freeze-long"], ["renew"], ["unfreeze"]):
            self.propose(*action)
            self.tandem("council", "send", self.file, sender=PROPOSER)
            self.assertEqual(self.d.read("Council", "frozen"), [action[0] in ("freeze-long", "renew")])
        self.assertEqual(self.d.read("Chain", "status")[:2], [1, 1])

    def freeze_status(self):
        status = self.tandem("council", "status")
        return [status[name] for name in ("faultFrozen", "liftable", "emergency", "emergencyUntil")]

    def test_nine_members_lift_their_own_freeze_without_the_proposer(self):
        self.refused_action("in no fault freeze", "lift")
        self.act("fault-freeze")
        self.assertEqual(self.freeze_status(), [True, True, True, self.l1.time() + 180 * 86400])
        self.assertRegex(self.text("council", "status").stdout, r"members lift it(?s:.*)emergency .* at most until")
        self.propose("lift", members=8)
        self.refused("TooFewMembers", "council", "send", self.file, sender=STRANGER)
        self.tandem("council", "sign", self.file, sender=MEMBER + 11)
        self.tandem("council", "send", self.file, sender=STRANGER)
        self.assertEqual(self.freeze_status(), [False, False, False, 0])

    def test_a_fault_takes_the_lift_away_and_its_emergency_ends(self):
        self.d.prove_batch(1, self.d.accounts[PROVER])
        self.act("fault-freeze")
        self.propose("lift")
        self.l1.pass_time(100)
        self.prove_fault()
        self.assertEqual(self.freeze_status(), [True, False, True, self.l1.time() + 180 * 86400])
        self.refused("has recorded a fault", "council", "send", self.file, sender=STRANGER)
        self.l1.pass_time(180 * 86400)
        self.assertEqual(self.freeze_status(), [True, False, False, 0])

    def test_a_repair_works_after_a_lift(self):
        chain = self.d.at["Chain"]
        self.d.prove_batch(1, self.d.accounts[PROVER])
        self.act("fault-freeze")
        first = self.tandem("gov", "schedule", "set-version", 3, 2, sender=PROPOSER)["id"]
        repair = self.tandem("gov", "repair", "--after", first, chain + ":0", sender=PROPOSER)["id"]
        warned = self.text("council", "new", "lift", "--out", self.folder / "warned.json").stderr
        self.assertIn(f"{repair[:18]} drops batches that settle", warned)
        self.act("lift", sender=STRANGER)
        self.l1.pass_time(DELAY_S)
        for operation in (first, repair):
            self.refused("NotApproved", "gov", "execute", operation, sender=STRANGER)
            self.act("approve", operation)
            self.tandem("gov", "execute", operation, sender=STRANGER)
        self.assertEqual([self.l1.status(chain)[name] for name in ("proven", "frozen")], [0, 0])

    def test_in_a_closed_era_the_council_drops_batches_only_after_a_fault(self):
        for burned in (1, 2):
            self.d.prove_batch(burned, self.d.accounts[PROVER])
        self.propose("revert-to", 1)
        self.d.govern("Chain", "closeEra")
        self.refused("era 0 is closed, so the dropped batches", "council", "send", self.file, sender=PROPOSER)
        self.refused_action("only the timelock", "revert-to", 1)
        self.prove_fault()
        self.tandem("council", "send", self.file, sender=PROPOSER)
        self.assertEqual(self.l1.status(self.d.at["Chain"])["proven"], 1)

    def schedule_upgrade(self):
        return self.tandem("gov", "schedule", "call", self.d.create_council(self.d.at["Council"]),
                           "0x" + call_of("Council", "takeOver").hex(), sender=PROPOSER)["id"]

    def test_an_approved_upgrade_excludes_calls_of_the_council(self):
        d, version = self.d, ("gov", "schedule", "set-version")
        d.prove_batch(1, d.accounts[PROVER])
        self.prove_fault()
        earlier = self.tandem(*version, 3, 2, sender=PROPOSER)["id"]
        unscheduled = self.tandem(*version, 4, 2, "--print")["id"]
        self.schedule_upgrade()
        upgrade = self.schedule_upgrade()
        self.schedule_upgrade()  # those without approval do not hide it
        self.l1.send(d.at["Council"], d.at["Scheduler"], "0x" + call_of("Scheduler", "approve", upgrade).hex())
        for more in ([], ["--print"]):
            self.refused(f"tandem gov cancel {upgrade[:18]}", *version, 4, 2, *more, sender=PROPOSER)
        self.refused_action("a pending upgrade replaces", "authorize", earlier)
        self.assertIn("must not call the council",
                      self.text("council", "new", "authorize", unscheduled, "--out", self.file).stderr)
        self.assertEqual(self.tandem(*version, 3, 2, sender=PROPOSER)["id"], earlier)
        self.act("authorize", self.tandem("gov", "schedule", "admit", d.accounts[9], sender=PROPOSER)["id"])
        self.tandem("gov", "cancel", upgrade, sender=PROPOSER)
        self.assertEqual(self.tandem(*version, 4, 2, sender=PROPOSER)["id"], unscheduled)

    def test_operations_without_approval_do_not_keep_the_members_from_a_repair(self):
        d, chain = self.d, self.d.at["Chain"]
        d.prove_batch(1, d.accounts[PROVER])
        first = self.tandem("gov", "schedule", "disable-verifier", 9, sender=PROPOSER)["id"]
        resume = self.tandem("gov", "schedule", "resume", sender=PROPOSER)["id"]
        upgrade = self.schedule_upgrade()
        self.prove_fault()
        repair = "gov", "repair", "--after", first, chain + ":0"
        said = self.text(*repair, "--print", "--json")
        for warning in (f"operation {resume[:18]} could make this repair revert", f"upgrade {upgrade[:18]} could"):
            self.assertEqual(said.stderr.count(warning), 1, said.stderr)
        own = json.loads(said.stdout)["id"]
        self.act("authorize", own, sender=STRANGER)
        self.assertEqual(self.tandem(*repair, sender=STRANGER)["id"], own)
        self.act("approve", resume)
        self.refused(f"by executing operation {resume}", *repair, "--print")
        self.tandem("gov", "cancel", resume, sender=PROPOSER)
        for action in ("approve", "authorize"):
            self.refused_action(f"could make the pending operation {own[:18]} useless", action, upgrade)

    def test_the_members_approve_an_upgrade_after_the_operations_that_it_excludes(self):
        upgrade, version = self.schedule_upgrade(), ("gov", "schedule", "set-version", 3, 2)
        self.refused("a pending upgrade replaces", *version, sender=PROPOSER)
        self.act("fault-freeze")
        listing = self.tandem(*version, sender=PROPOSER)["id"]
        said = self.text("council", "new", "approve", upgrade, "--out", self.folder / "warned.json").stderr
        self.assertIn(f"must not approve the pending operation {listing[:18]}", said)
        self.act("approve", listing)
        self.refused_action(f"could make the pending operation {listing[:18]} useless", "approve", upgrade)
        self.l1.pass_time(DELAY_S)
        self.tandem("gov", "execute", listing, sender=STRANGER)
        self.act("approve", upgrade)
        self.assertEqual(self.d.read("Scheduler", "needsApproval", upgrade), [0])

    def test_a_proposer_cannot_keep_the_members_from_approving_an_upgrade(self):
        upgrade = self.schedule_upgrade()
        self.act("fault-freeze")
        listing = self.tandem("gov", "schedule", "set-version", 3, 2, sender=PROPOSER)["id"]
        self.act("approve", upgrade)
        self.refused_action("a pending upgrade replaces", "approve", listing)

    def test_an_authorized_operation_counts_as_approved(self):
        """Anybody can approve it, by scheduling it again."""
        d = self.d
        d.prove_batch(1, d.accounts[PROVER])
        first = self.tandem("gov", "schedule", "disable-verifier", 9, sender=PROPOSER)["id"]
        resume = self.tandem("gov", "schedule", "resume", sender=PROPOSER)["id"]
        upgrade = self.schedule_upgrade()
        self.prove_fault()
        repair = "gov", "repair", "--after", first, d.at["Chain"] + ":0", "--print"
        self.act("authorize", resume, sender=STRANGER)
        self.refused(f"by executing operation {resume}", *repair)
        self.tandem("gov", "cancel", resume, sender=PROPOSER)
        self.act("authorize", upgrade, sender=STRANGER)
        self.refused(f"tandem gov cancel {upgrade[:18]}", *repair)

    def test_a_member_may_be_a_contract(self):
        """It accepts signatures of 100 bytes."""
        wallet = self.d.accounts[MEMBER + 5]
        self.l1("anvil_setCode", wallet, "0x604435606414631626ba7e0260e01b5f5260205ff3")
        self.l1.mine()
        self.propose("freeze-short", members=2)
        self.refused("does not accept", "council", "collect", self.file, f"{wallet}:0x{'ab' * 99}")
        self.refused("at most 1,300", "council", "collect", self.file, f"{wallet}:0x{'ab' * 1301}", code=USAGE)
        self.tandem("council", "collect", self.file, f"{wallet}:0x{'ab' * 100}", *self.wallet_signatures([9]))
        self.tandem("council", "send", self.file, sender=STRANGER)
        self.assertEqual(self.d.read("Council", "frozen"), [1])

    def test_after_a_fault_nine_members_approve_or_schedule(self):
        self.d.prove_batch(1, self.d.accounts[PROVER])
        earlier = self.tandem("gov", "schedule", "set-version", 3, 2, sender=PROPOSER)["id"]
        self.prove_fault()
        self.assertIn("operations need approval", self.text("council", "status").stdout)
        self.assertIn("needs the council's approval", self.text("gov", "list").stdout)
        self.refused("all 64 digits", "council", "new", "approve", earlier[:18], "--out", self.file, code=USAGE)
        own = self.tandem("gov", "schedule", "set-version", 4, 2, "--print")["id"]
        self.propose("authorize", own)
        self.tandem("council", "send", self.file, sender=STRANGER)
        self.tandem("gov", "schedule", "set-version", 4, 2, sender=STRANGER)
        self.refused("ScheduledByCouncil", "gov", "cancel", own, sender=PROPOSER)
        self.l1.pass_time(DELAY_S)
        self.refused("NotApproved", "gov", "execute", earlier, sender=STRANGER)
        self.propose("approve", earlier, members=8)
        self.assertIn("protocol version 3", self.text("council", "sign", self.file, sender=MEMBER + 8).stdout)
        self.tandem("council", "send", self.file, sender=STRANGER)
        for operation in (earlier, own):
            self.tandem("gov", "execute", operation, sender=STRANGER)
        self.assertEqual([self.d.read("Council", "entryOf", version) for version in (3, 4)], [[2], [2]])

    def test_bad_proposals_and_signatures_change_nothing(self):
        self.refused("the actions are", "council", "new", "freeze", "--out", self.file, code=USAGE)
        self.propose("unfreeze", "--valid-for", "2m", members=1)
        good, other = self.file.read_text(), self.folder / "other.json"
        self.refused("exists", "council", "new", "renew", "--out", self.file, code=USAGE)
        self.refused("is no member", "council", "sign", self.file, sender=STRANGER)
        self.refused("64 or 65 bytes", "council", "collect", self.file, "0x1234", code=USAGE)
        self.refused("not a valid signature", "council", "collect", self.file, "0x" + "00" * 64)
        self.tandem("council", "new", "renew", "--out", other)
        self.refused("another proposal", "council", "collect", self.file, other)
        other.write_text(good.replace('"kind": 2', '"kind": 1'))
        self.refused("signature is for another proposal", "council", "sign", other, sender=MEMBER + 1)
        for changed in (good.replace("Tandem Council", "Other"), good.replace('"count": 0', '"count": 1'), good[:-9]):
            other.write_text(changed)
            self.refused("other.json", "council", "sign", other, sender=MEMBER + 1)
        self.l1.pass_time(60)
        self.tandem("council", "sign", secret(other, good), sender=MEMBER + 1)
        self.l1.pass_time(61)
        self.refused("expired", "council", "sign", self.file, sender=MEMBER + 1)
        self.assertEqual(self.file.read_text(), good)


class Gov(Case):
    def pending(self):
        return self.tandem("gov", "list")["operations"]

    def test_an_operation_waits_for_its_delay(self):
        self.refused("AccessControlUnauthorizedAccount", "gov", "schedule", "set-version", 3, 2, sender=STRANGER)
        first = self.tandem("gov", "schedule", "set-version", 3, 2, sender=PROPOSER)
        self.assertEqual(self.tandem("gov", "schedule", "set-version", 3, 2, sender=PROPOSER), first)
        (listed,) = self.pending()
        self.assertEqual((listed["id"], listed["readyAt"], listed["ready"]), (first["id"], first["readyAt"], False))
        self.assertEqual(listed["calls"][0]["data"], "0x" + call_of("Council", "setVersion", 3, 2).hex())
        self.assertIn("(the council)  setVersion: verify proofs of protocol version 3, by entry 2",
                      self.text("gov", "list").stdout)
        self.refused("the delay is not over", "gov", "execute", first["id"], sender=STRANGER)
        self.l1.pass_time(DELAY_S)
        self.tandem("gov", "execute", first["id"][:10], sender=STRANGER)
        self.assertEqual((self.d.read("Council", "entryOf", 3), self.pending()), ([2], []))
        self.refused("no pending operation", "gov", "execute", first["id"], sender=STRANGER)
        # The same call again is another operation, which may be cancelled and scheduled anew.
        again = self.tandem("gov", "schedule", "set-version", 3, 2, sender=PROPOSER)["id"]
        self.tandem("gov", "cancel", again, sender=PROPOSER)
        self.assertEqual((again == first["id"], self.pending()), (False, []))
        self.assertEqual(self.tandem("gov", "schedule", "set-version", 3, 2, sender=PROPOSER)["id"], again)
        self.l1.pass_time(DELAY_S)
        self.tandem("gov", "execute", again, sender=STRANGER)

    def test_a_rollup_gets_its_first_volition_committee(self):
        appoint, members = ("gov", "schedule", "set-volition-committee"), self.d.accounts[1:4]
        operation = self.tandem(*appoint, ",".join(members), sender=PROPOSER)["id"]
        self.l1.pass_time(DELAY_S)
        self.tandem("gov", "execute", operation, sender=STRANGER)
        number, _, _, *appointed = self.l1.read(self.d.at["Chain"], "volitionCommittee()")
        self.assertEqual((number, appointed), (1, sorted(int(member, 16) for member in members)))
        self.refused("is a rollup", "gov", "schedule", "set-committee", members[0], sender=PROPOSER)

    def test_an_expired_operation_is_scheduled_anew(self):
        first = self.tandem("gov", "schedule", "set-version", 3, 2, sender=PROPOSER)
        self.assertEqual(self.pending()[0]["expiresAt"], first["readyAt"] + 7 * 86400)
        self.l1.pass_time(DELAY_S + 7 * 86400)
        self.refused("no pending operation", "gov", "execute", first["id"], sender=STRANGER)
        self.assertEqual(self.tandem("gov", "schedule", "set-version", 3, 2, sender=PROPOSER)["id"], first["id"])
        self.assertEqual([len(operation["calls"]) for operation in self.pending()], [1])

    def test_a_reset_names_the_validators_and_closes_the_era(self):
        reset, kept = ("gov", "schedule", "reset-registry", self.d.accounts[9]), self.d.accounts[2]
        for seats, why in ((kept, "VALIDATOR:WEIGHT"), (f"{kept}:0", "VALIDATOR:WEIGHT"), ("", "none is named"),
                           (f"{kept}:1, {kept}:2", "named twice"), ("0x12:1", "not an address")):
            self.refused(why, *reset, seats, "--print", code=USAGE)
        self.assertIn(f"all validators but [{kept}:2]", self.text(*reset, f"{kept}:2", sender=PROPOSER).stdout.lower())
        self.l1.pass_time(DELAY_S)
        self.tandem("gov", "execute", self.pending()[0]["id"], sender=STRANGER)
        self.assertEqual((self.d.read("Registry", "active"), self.d.read("Chain", "currentEra")[1]), ([1, 2], 1))

    def test_a_gatekeepers_interrupted_call_counts_only_while_it_holds(self):
        keeper, key = 9, self.d.accounts[8]
        self.tandem("gov", "schedule", "set-gatekeeper", self.d.accounts[keeper], sender=PROPOSER)
        self.l1.pass_time(DELAY_S)
        self.tandem("gov", "execute", self.pending()[0]["id"], sender=STRANGER)

        def outcome(*words):
            nonce = int(self.l1("eth_getTransactionCount", self.d.accounts[keeper], "latest"), 16)
            resumed = "resumed" in self.tandem("gov", "gatekeeper", *words, sender=keeper)
            return resumed, int(self.l1("eth_getTransactionCount", self.d.accounts[keeper], "latest"), 16) - nonce

        self.interrupt("gov", "gatekeeper", "appoint", key, 0, sender=keeper)
        self.assertEqual(outcome("appoint", key, 5), (False, 1))
        self.assertEqual((outcome("appoint", key, 0), self.d.read("Registry", "appointed", key)), ((False, 1), [0]))
        self.interrupt("gov", "gatekeeper", "admit", key, sender=keeper)
        self.assertEqual([outcome("appoint", key, 1), outcome("admit", key)], [(False, 1)] * 2)
        self.interrupt("gov", "gatekeeper", "appoint", key, 7, sender=keeper)
        for words in ("appoint", key, 3), ("admit", key), ("set-gatekeeper", key):
            self.interrupt("gov", "gatekeeper", *words, sender=keeper)
            self.assertEqual(outcome(*words), (True, 0))
        self.refused("Unauthorized", "gov", "gatekeeper", "appoint", key, 7, sender=keeper)

    def test_calls_are_shown_in_words_and_what_is_not_understood_as_it_is(self):
        d, members = self.d, self.d.accounts[1:13]
        stranger, version = "0x" + "11" * 20, call_of("Council", "setVersion", 9, 0)
        upgrade = call_of("ProxyAdmin", "upgradeAndCall", stranger, stranger, call_of("Chain", "resume"))
        for operation, words in (
                (["set-council", ", ".join(members) + ","], f"replace the council by [{', '.join(members)}]"),
                (["set-council", "\r\n".join(members)], f"replace the council by [{', '.join(members)}]"),
                (["set-council", "none"], "replace the council by nobody"),
                (["admit", stranger], f"(the registry)  admit: let the validator {stranger} register"),
                (["call", stranger, call_of("Registry", "admit", stranger, False)],
                 f"take back the governor's own admission of the validator {stranger}, which is no ban"),
                (["call", stranger, call_of("Registry", "setGatekeeper", stranger)],
                 "or in a closed registry appoints and evicts them"),
                (["call", d.at["Timelock"], call_of("Timelock", "updateDelay", 90000)], "delay to 90000 s (1 d 1 h)"),
                (["call", stranger, version], "(another contract: check it)  setVersion: refuse proofs of protocol"),
                (["call", stranger, upgrade], f"by that of {stranger}, then call its resume: end the fault freeze"),
                (["call", stranger, version + b"\xee"], f"malformed or too long\n    {9:064}\n    {0:064}\n    ee\n"),
                (["call", stranger, b"\xde\xad\xbe\xef\x01"], "unknown function 0xdeadbeef\n    01\n"),
                (["call", stranger, b"", "--value", "1.5ether"], "send 1.5ether, and call no function")):
            typed = ["0x" + word.hex() if isinstance(word, bytes) else word for word in operation]
            self.assertIn(words.lower(), self.text("gov", "schedule", *typed, "--print").stdout.lower())
        self.assertIn("5 without a unit is 5 wei",
                      self.text("gov", "schedule", "call", stranger, "0x", "--value", 5, "--print").stderr)
        self.refused("not an address", "gov", "schedule", "set-council", ",,".join(members), "--print", code=USAGE)

    def test_a_payment_is_scheduled_once_and_takes_no_more_than_its_value(self):
        payee = "0x" + "12" * 20
        schedule = "gov", "schedule", "call", payee, "0x", "--value", "1ether"
        self.interrupt(*schedule, sender=PROPOSER)
        listed = self.tandem("gov", "list")
        self.l1.pass_time(listed["delay"])
        execute = "gov", "execute", listed["operations"][0]["id"], "--value"
        self.refused("takes 9ether less", *execute, "10ether", sender=STRANGER)
        self.assertEqual(self.tandem(*execute, "1ether", "--print").get("value"), str(ETHER))
        self.assertIn(f"\nvalue {ETHER} wei\n", self.text(*execute, "1ether", "--print").stdout)
        self.tandem(*execute, "1ether", sender=STRANGER)
        self.refused("has been executed or cancelled since", *schedule, sender=PROPOSER)
        self.assertEqual((self.l1.balance(payee), self.tandem("gov", "list")["operations"]), (ETHER, []))
        self.assertIn("readyAt", self.tandem(*schedule, sender=PROPOSER))

    def test_the_bridge_names_dust_before_it_sends(self):
        for amount, warned in (("5", True), ("5wei", False)):
            done = self.text("bridge", "deposit", amount, "--no-wait", "--gas-limit", 1, sender=STRANGER, code=USAGE)
            self.assertEqual("5 without a unit is 5 wei; for ether, write 5ether" in done.stderr, warned, done.stderr)

    def test_each_named_operation_and_batches_of_other_tools(self):
        d, accounts = self.d, self.d.accounts
        d.prove_batch(1, accounts[PROVER])
        self.propose("fault-freeze")
        self.tandem("council", "send", self.file, sender=PROPOSER)
        add = call_of("VerifierHub", "add", 3, d.at["VerifierHub"], [1] * 9, [1] * 9)
        for operation in (["disable-verifier", 2], ["set-version", 2, 0], ["set-version", 2, 3],
                          ["call", d.at["Council"], "0x" + call_of("Council", "setVersion", 2, 0).hex()]):
            self.refused("version 2 would have no verifier", "gov", "schedule", *operation, sender=PROPOSER)
        for operation in (["call", d.at["VerifierHub"], "0x" + add.hex()], ["set-version", 2, 3],
                          ["revert-to", 0], ["resume"], ["close-era"], ["disable-verifier", 2], ["evict", accounts[1]],
                          ["admit", accounts[9]], ["set-council", ",".join(accounts[1:13])],
                          ["call", d.at["Council"], "0x" + call_of("Council", "setVersion", 9, 9).hex()]):
            printed = self.tandem("gov", "schedule", *operation, "--print")
            d.transact(bytes.fromhex(printed["data"][2:]), printed["to"])
            self.l1.pass_time(1)
        for versions in ([5], [6, 7]):
            calls = [call_of("Council", "setVersion", version, 4) for version in versions]
            d.send("Scheduler", "scheduleBatch", [d.at["Council"]] * len(calls), [0] * len(calls), calls, 0, 9, DELAY_S)
        self.l1.pass_time(DELAY_S)
        for operation in self.pending():  # the freeze is an emergency
            approval = call_of("Scheduler", "approve", operation["id"])
            self.l1.send(d.at["Council"], d.at["Scheduler"], "0x" + approval.hex())
        for early in (1, 5):  # the listing and the old entry's end
            self.refused("UnexecutedPredecessor", "gov", "execute", self.pending()[early]["id"], sender=STRANGER)
        for operation in self.pending():
            self.tandem("gov", "execute", operation["id"], sender=STRANGER)
        self.assertEqual([d.read("Council", "entryOf", version)[0] for version in (5, 6, 7, 9)], [4, 4, 4, 9])
        status = d.read("Chain", "status")
        self.assertEqual((status[1], status[7], d.read("Chain", "currentEra")[1]), (0, 0, 1))
        self.assertEqual((d.read("VerifierHub", "usable", 2), d.read("Registry", "active")), ([0], [1, 3]))
        self.assertEqual(d.read("Registry", "admitted", d.at["Timelock"], accounts[9]), [1])
        self.assertEqual(d.read("Council", "members")[2], int(accounts[1], 16))

    def test_no_order_of_execution_ends_a_version(self):
        d = self.d
        for contract, *call in (("Council", "setVersion", 3, 2),
                                *(("VerifierHub", "add", n, d.at["VerifierHub"], [1] * 9, [1] * 9) for n in (5, 6))):
            d.govern(contract, *call)
        for version, entry in ((2, 5), (2, 6), (3, 6)):
            self.tandem("gov", "schedule", "set-version", version, entry, sender=PROPOSER)
        for entry in (2, 5, 6):
            self.refused("would have no verifier", "gov", "schedule", "disable-verifier", entry, sender=PROPOSER)

    def test_a_version_has_not_ended_if_the_repair_reverts_to_it(self):
        d, chain = self.d, self.d.at["Chain"]
        d.govern("VerifierHub", "add", 5, f"0x{d.read('VerifierHub', 'programOf', 2)[0]:040x}", [1] * 9, [1] * 9)
        d.govern("Council", "setVersion", 3, 5)
        for version in (2, 3):
            d.prove_batch(version, d.accounts[PROVER], version)
        d.govern("VerifierHub", "disable", 2)
        self.l1.send(d.at["Council"], chain, "0x" + call_of("Chain", "faultFreeze").hex())
        self.refused("version 2 has ended", "gov", "repair", 2, chain, "--print")
        for count in (0, 1):  # these get as far as the new entry, for which a mock is no verifier
            self.refused("verifying key", "gov", "repair", 2, f"{chain}:{count}", "--print")

    def test_further_chains_resume_only_after_the_repair(self):
        d, chain = self.d, self.d.at["Chain"]
        for burned in (1, 2):
            d.prove_batch(burned, d.accounts[PROVER])
        first = self.tandem("gov", "schedule", "set-version", 3, 2, sender=PROPOSER)["id"]
        repair = ["gov", "repair", "--after", first]
        self.refused("is not frozen", *repair, chain, sender=PROPOSER)
        self.l1.send(d.at["Council"], chain, "0x" + call_of("Chain", "faultFreeze").hex())
        self.refused("named twice", *repair, chain, chain, sender=PROPOSER, code=USAGE)
        self.refused("is not scheduled", *repair[:3], "0x" + "11" * 32, chain, sender=PROPOSER)
        self.assertIn("keeps 2 proven batches", self.text(*repair, chain, "--print").stderr)
        second = self.tandem(*repair, chain + ":1", sender=PROPOSER)["id"]
        self.l1.pass_time(DELAY_S)
        self.refused("UnexecutedPredecessor", "gov", "execute", second, sender=STRANGER)
        for operation in (first, second):
            self.tandem("gov", "execute", operation, sender=STRANGER)
        self.assertEqual([self.l1.status(chain)[name] for name in ("proven", "frozen")], [1, 0])

    def test_bad_operations(self):
        twice = ",".join(self.d.accounts[:11] + self.d.accounts[:1])
        for why, operation in (("unknown operation", ["upgrade"]), ("VERSION ENTRY", ["set-version", 3]),
                               ("not a whole number", ["disable-verifier", "x"]), ("twice", ["set-council", twice]),
                               ("12 addresses", ["set-council", self.d.accounts[1]]),
                               ("DATA", ["call", self.d.accounts[1], "0x123"])):
            self.refused(why, "gov", "schedule", *operation, sender=PROPOSER, code=USAGE)
        forbidden = "call", self.d.at["Council"], "0x" + call_of("Council", "noteTeeUse").hex()
        self.assertIn("Unauthorized", self.text("gov", "schedule", *forbidden, sender=PROPOSER).stderr)
        self.l1.pass_time(DELAY_S)
        self.refused("Unauthorized", "gov", "execute", self.pending()[0]["id"], sender=STRANGER)


class Tee(Case):
    def govern(self, *operations):
        ids = [self.tandem("gov", "schedule", *words, sender=PROPOSER)["id"] for words in operations]
        self.l1.pass_time(DELAY_S)
        for operation in ids:
            self.tandem("gov", "execute", operation, sender=STRANGER)

    def shown(self):
        shown = self.tandem("gov", "tee")
        return shown["on"], [(entry["number"], entry["kind"]) for entry in shown["admissions"]]

    def test_the_timelock_admits_and_the_council_revokes(self):
        self.assertEqual(self.shown(), (False, []))
        self.assertIn("(the TEE factor)", self.text("gov", "schedule", "tee-off", sender=PROPOSER).stdout)
        self.govern(["tee-platform", "software"], ["tee-measurement", "0x" + "ab" * 32], ["tee-on"])
        self.assertEqual(self.shown(), (True, [(1, "platform"), (2, "measurement")]))
        for action in (["tee-revoke", 1], ["tee-off"]):
            self.propose(*action)
            self.refused("NotProposer", "council", "send", self.file, sender=STRANGER)
            self.tandem("council", "send", self.file, sender=PROPOSER)
        self.assertEqual(self.shown(), (False, [(2, "measurement")]))
        self.govern(["tee-revoke", 2])
        self.assertEqual(self.shown(), (False, []))
        self.file.write_bytes(bytes(2000))
        self.refused("not a quote of Intel TDX", "gov", "schedule", "tee-platform", self.file, sender=PROPOSER)
        self.refused("is a rollup", "gov", "schedule", "set-committee", self.d.accounts[1], sender=PROPOSER)

    def test_the_software_platform_is_refused_behind_a_real_timelock(self):
        with unittest.mock.patch(f"{Deployment.__module__}.DELAY_S", 21 * 86400):
            self.d = Deployment(self.l1, self.d.keys)
        for operation in ("tee-platform", "tee-measurement"):
            self.refused("development chains only", "gov", "schedule", operation, "software", sender=PROPOSER,
                         code=USAGE)

    @unittest.skipUnless(all(map(pathlib.Path.exists, QUOTES)), "no tdx/*.dat in the folder of -Dvectors")
    def test_recorded_quotes_pass_all_checks_but_the_last(self):
        """Their report data is not ours, and nobody can change that."""
        self.use_factor(json.loads((ROOT / "settlement/released/0.3/TeeFactor.sol/TeeFactor.json").read_text()))
        self.check_recorded(QUOTES[0], 1)
        warned = self.text("gov", "schedule", "tee-platform", QUOTES[1], "--print").stderr
        self.assertRegex(warned, r"(?s)no key from a quote of version 5.*tee-revoke NUMBER")
        self.use_factor(artifact("TeeFactor"))
        self.check_recorded(QUOTES[1], 3)
        self.check_recorded(QUOTES[2], 5)
        self.assertEqual([kind for _, kind in self.shown()[1]], ["platform", "measurement"] * 3)

    def test_a_platforms_new_key_ends_its_old_one(self):
        """The software platform's id is zero."""
        old = call_of("TeeFactor", "admitPlatformKey", 0, 0, 1, 2, 0, 0)
        self.govern(["call", self.tandem("gov", "tee")["teeFactor"], "0x" + old.hex()])
        self.govern(["tee-platform", "software"])
        self.assertEqual(self.shown(), (False, [(2, "platform")]))

    def use_factor(self, compiled):
        code = compiled["bytecode"]["object"] + encode(self.d.at["Timelock"], self.d.at["Council"]).hex()
        runtime = self.l1("eth_call", {"from": self.d.at["Council"], "data": code}, "latest")
        self.l1("anvil_setCode", self.tandem("gov", "tee")["teeFactor"], runtime)
        self.l1("evm_mine")

    def check_recorded(self, file, number):
        quote, factor = file.read_bytes(), self.tandem("gov", "tee")["teeFactor"]
        moved = 70 if quote[0] == 5 else 0  # what follows the TD report

        def expect(error, data):
            block = self.l1.height() - 1
            call = {"to": factor, "data": "0x" + call_of("TeeFactor", "register", data, number, factor, block).hex()}
            with self.assertRaisesRegex(Refused, self.d.keccak(error.encode())[:10], msg=error):
                self.l1("eth_call", call, "latest")

        def changed(offset):
            return quote[:offset] + bytes([quote[offset] ^ 1]) + quote[offset + 1:]
        expect("UnknownPlatform()", quote)
        self.govern(["tee-platform", file])
        expect("UnknownMeasurement(bytes32)", quote)
        self.govern(["tee-measurement", file])
        expect("ReportDataMismatch()", quote)
        expect("BadQuoteSignature()", changed(600))
        expect("AttestationKeyUnbound()", changed(1220 + moved))
        expect("BadPlatformSignature()", changed(800 + moved))


class Rewards(Case):
    def shown(self, account):
        shown = self.tandem("rewards", "show", self.d.accounts[account])
        return int(shown["owed"]), int(shown["uncollected"]), shown["undistributedProofs"]

    def test_prover_and_validators_are_paid(self):
        d, recipient = self.d, "0x" + "12" * 20
        for burned in (8, 24, 100):
            d.prove_batch(burned * ETHER // 10, d.accounts[PROVER])
        d.finalize(0)
        d.finalize(1)
        self.assertEqual(self.shown(PROVER), (0, 0, 2))
        self.refused("Unbacked", "rewards", "claim", sender=PROVER)
        d.send("Bridge", "payIn", CHAIN_ID, value=100 * ETHER)
        self.assertEqual(self.tandem("rewards", "claim", "--proofs", 1, sender=STRANGER)["claimed"], "0")
        self.assertEqual((self.shown(PROVER), self.shown(3)), ((4 * ETHER // 10, 0, 1), (0, ETHER // 10, 1)))
        claimed = self.tandem("rewards", "claim", "--to", recipient, sender=PROVER)["claimed"]
        self.assertEqual((int(claimed), self.l1.balance(recipient)), (12 * ETHER // 10,) * 2)
        self.assertEqual(int(self.tandem("rewards", "claim", sender=4)["claimed"]), 9 * ETHER // 10)
        self.assertEqual((self.shown(4), self.shown(3)), ((0, 0, 0), (0, 3 * ETHER // 10, 0)))

    def test_a_replaced_contract_still_pays_and_no_fee_is_paid_twice(self):
        d, recipient, file = self.d, "0x" + "12" * 20, self.folder / "calls.json"
        self.enterContext(unittest.mock.patch.dict(d.at))
        d.send("Bridge", "payIn", CHAIN_ID, value=100 * ETHER)
        for number, burned in enumerate((8, 24)):
            d.prove_batch(burned * ETHER, d.accounts[PROVER])
            d.finalize(number)
        self.tandem("rewards", "claim", "--proofs", 1, sender=STRANGER)
        old, new = d.at["Rewards"], d.create("Rewards", d.at["MessageHub"], d.at["Bridge"], d.at["Council"])
        d.govern("Bridge", "switchRewards", CHAIN_ID, new)
        self.assertEqual((self.shown(PROVER), self.shown(3)), ((4 * ETHER, 0, 1), (0, ETHER, 1)))
        self.assertEqual(int(self.tandem("rewards", "claim", sender=PROVER)["claimed"]), 12 * ETHER)
        self.assertEqual(int(self.tandem("rewards", "claim", sender=4)["claimed"]), 9 * ETHER)
        self.tandem("rewards", "claim", "--to", recipient, "--unsigned", file, "--from", d.accounts[3])
        for call in json.loads(file.read_text())["transactions"]:
            self.l1.send(d.accounts[3], call["to"], call["data"])
        self.assertEqual([self.l1.balance(who) for who in (recipient, old, new, d.at["Bridge"])],
                         [3 * ETHER, 0, 0, 76 * ETHER])

    def test_an_interrupted_claim_continues(self):
        d = self.d
        d.send("Bridge", "payIn", CHAIN_ID, value=100 * ETHER)
        d.prove_batch(2 * ETHER, d.accounts[PROVER])
        d.finalize(0)
        self.tandem("rewards", "claim", sender=STRANGER)
        self.interrupt("rewards", "claim", sender=PROVER)
        result = self.tandem("rewards", "claim", sender=PROVER)
        self.assertEqual((int(result["claimed"]), "resumed" in result), (ETHER, True))
        self.assertEqual(self.l1("eth_getTransactionCount", d.accounts[PROVER], "pending"), "0x1")


if __name__ == "__main__":
    skip_unless(ANVIL and (CONTRACTS / "Rewards.sol").exists(), "it needs anvil (make npm) and `tandem l1 build`")
    sys.exit(run_counted(__name__))
