#!/usr/bin/env python3
"""A cold owner's calls, the list of validators and their report. Usage: operators.py TANDEM"""
import collections
import csv
import json
import signal
import sqlite3
import sys
import time
import unittest
from decimal import Decimal

from tests.lib.commands import Account
from tests.lib.counted import run_counted
from tests.lib.governance import COUNCIL, execute, schedule
from tests.lib.network import SEAL_S, UPGRADE_S, Network
from tests.lib.simulator import enter_simulator
from tests.lib.validators import info
from tools.lib.abi import address_of, keccak
from tools.lib.process import run
from tools.lib.waiting import until, wait_for

TANDEM = sys.argv[-1]
DAY_S, NEWCOMER = 86400, 4
DISTRIBUTED = "Distributed(uint64,uint64,address,uint256,uint256,uint256)"


def for_builder(value) -> str:
    """What Safe's transaction builder hashes."""
    if isinstance(value, list):
        return f"[{','.join(map(for_builder, value))}]"
    if isinstance(value, dict):
        keys = sorted(value)
        return "{" + json.dumps(keys, separators=(",", ":")) + "".join(f"{for_builder(value[k])}," for k in keys) + "}"
    return json.dumps(value)


class OnNetwork(unittest.TestCase):
    def setUp(self):
        self.net = self.enterContext(Network(TANDEM))

    def tandem(self, *words, node=0, code=0):
        return run(TANDEM, *words, "--home", self.net.home(node), code=code)

    def grow(self, blocks):
        goal = self.net.height() + blocks
        wait_for(f"block {goal}", lambda: self.net.height() >= goal)

    def report(self, *words, node=0):
        return self.tandem("validator", "report", "--json", *words, node=node).json()


class ColdOwner(OnNetwork):
    def cold(self, owner, *words, node=0, code=0):
        return self.tandem(*words, "--unsigned", self.file, "--from", owner.address, node=node, code=code).text()

    def carry_out(self, owner, *words, node=0):
        """Writes the calls, and sends them as a wallet would. Returns their number."""
        nonce = self.net.l1.nonce(owner.address)
        said = self.cold(owner, *words, node=node)
        batch = json.loads(self.file.read_text())
        checksum = batch["meta"].pop("checksum")
        batch["meta"]["name"] = None
        self.assertEqual(checksum, "0x" + keccak(for_builder(batch).encode()).hex())
        self.assertEqual((int(batch["chainId"]), self.net.l1.nonce(owner.address)), (31337, nonce))
        for call in batch["transactions"]:
            self.assertIn(f"to     {call['to']}\n  value  {call['value']} wei\n  data   {call['data']}\n", said)
            owner.send(self.net.l1, call["to"], call["data"], "--value", call["value"])
        return len(batch["transactions"])

    def nothing_is_left(self, owner, *words, node=0):
        self.assertIn("nothing to sign", self.cold(owner, *words, node=node))
        self.assertFalse(self.file.exists())

    def pay_fees(self):
        net = self.net
        net.accounts[3].run("bridge", "deposit", "1gwei")  # the refunds would take all of a transfer's fee
        block = int(net.accounts[3].send(net.l2, net.accounts[2].address)["blockNumber"], 16)
        net.await_l1("settlement", lambda: net.reached("finalized") >= block)
        net.await_l1("the distribution",
                     lambda: self.tandem("rewards", "show", "--json").json()["undistributedProofs"] == 0)

    def test_an_owner_a_proposer_and_a_gatekeeper_stay_off_the_machine(self):
        net = self.net
        net.up("--prover", "mock", "--filler", "off", "--faults", "--spare", 1, "--stake", "3,3,3,4", "--epoch-length",
               64, "--block-interval", 500, waits=True)
        self.file, (owner, gatekeeper, stranger) = net.folder / "calls.json", net.accounts[5:8]
        member, join = info(net, NEWCOMER)["address"], ("validator", "join", "--stake", "1ether")

        appointment = "gov", "schedule", "set-gatekeeper", gatekeeper.address
        self.cold(stranger, *appointment, code=1)
        self.carry_out(net.governor, *appointment)
        self.nothing_is_left(net.governor, *appointment)
        net.warp(UPGRADE_S + 1)
        execute(stranger, schedule(net, *appointment[2:]))
        self.assertIn("NotAdmitted", self.cold(owner, *join, node=NEWCOMER, code=1))
        self.cold(stranger, "gov", "gatekeeper", "admit", member, code=1)
        self.carry_out(gatekeeper, "gov", "gatekeeper", "admit", member)

        proposal = net.folder / "freeze.json"
        self.tandem("council", "new", "freeze-short", "--out", proposal)
        for number, key in enumerate(COUNCIL[:4]):
            Account(net, f"council{number}", key).run("council", "sign", proposal)
        self.assertEqual(self.carry_out(stranger, "council", "send", proposal), 1)
        wait_for("the freeze", lambda: "tandem_council_frozen 1" in net.page("/metrics")[1])

        self.file.write_text("a letter")
        self.assertIn("stays as it is", self.cold(owner, *join, node=NEWCOMER, code=73))
        self.file.unlink()
        self.tandem(*join, "--unsigned", self.file, node=NEWCOMER, code=64)
        self.carry_out(owner, *join, node=NEWCOMER)
        self.nothing_is_left(owner, *join, node=NEWCOMER)
        self.assertEqual(self.states()[member], "joining")
        self.file.write_text(json.dumps({"meta": {"name": "tandem validator join"}}))
        said = self.cold(stranger, *join[:-1], "2ether", node=NEWCOMER, code=1)
        self.assertTrue("belongs to" in said and not self.file.exists(), said)
        self.assertIn("exclude each other", self.cold(owner, "rewards", "claim", "--proofs", 1, code=64))
        self.assertIn("--sender", self.cold(owner, "l1", "upgrade", "--back", code=64))
        net.warp(SEAL_S)
        net.await_l1("the newcomer signs", lambda: self.states()[member] == "signs")
        self.grow(3)
        self.pay_fees()
        before = self.report(node=NEWCOMER)
        net.warp(DAY_S - net.l1.time() % DAY_S + 60)
        self.pay_fees()
        self.check_report(member, owner, before)

        self.assertIn(owner.address.lower(), self.cold(stranger, "validator", "exit", node=NEWCOMER, code=1).lower())
        self.carry_out(owner, "validator", "exit", node=NEWCOMER)
        self.assertEqual(self.states()[member], "leaving")
        self.nothing_is_left(owner, "validator", "exit", node=NEWCOMER)

    def states(self):
        return {row["address"]: row["state"] for row in self.tandem("validator", "list", "--json").json()}

    def check_report(self, member, owner, before):
        """The days add up to what the contract then pays."""
        net = self.net
        report = self.report(node=NEWCOMER)
        yesterday, today = (int(day["earned"]) for day in report["days"][-2:])
        self.assertTrue(yesterday >= int(before["earned"]) > 0 and today > 0, report)
        self.assertEqual((report["owner"].lower(), int(report["uncollected"])),
                         (owner.address.lower(), yesterday + today))
        self.assertEqual(self.report(member)["days"][-1]["earned"], str(today))
        rows = list(csv.DictReader(self.tandem("validator", "report", "--csv", member).stdout.splitlines()))
        self.assertEqual([(row["date"], int(row["turns"]) > 0, Decimal(row["earned"]) * 10**18) for row in rows[-2:]],
                         [(day["date"], day["turns"] > 0, int(day["earned"])) for day in report["days"][-2:]])
        members = self.tandem("validator", "list", "--json").json()
        self.assertTrue(all(sum(row.get(name, 0) for row in members) > 0 for name in ("commits", "commitTurns")))
        busiest = self.report(max(members, key=lambda row: row.get("commits", 0))["address"])
        refunds = [busiest["refundsUncovered"], busiest["refundsUnclaimed"], *(d["refunded"] for d in busiest["days"])]
        self.assertGreater(sum(map(int, refunds)), 0)
        sink = "0x" + "77" * 20
        self.assertGreater(self.carry_out(owner, "rewards", "claim", "--to", sink), 1)
        self.assertEqual(net.l1.balance(sink), yesterday + today)
        self.assertEqual({key: self.report(member)[key] for key in ("earned", "uncollected")},
                         {"earned": report["earned"], "uncollected": "0"})
        self.nothing_is_left(owner, "rewards", "claim", "--to", sink)

        paid = collections.Counter()
        for log in net.l1.logs(net.contracts["rewards"], "0x" + keccak(DISTRIBUTED.encode()).hex()):
            paid[address_of(int(log["topics"][3], 16)).lower()] += int(log["data"][:66], 16)
        accounts = [self.tandem("l1", "account", node=node).stdout.split()[1].lower() for node in range(4)]
        days = [self.report(node=node)["days"] for node in range(4)]
        self.assertEqual([sum(int(day["earnedByProving"]) for day in own) for own in days], [paid[a] for a in accounts])
        self.assertTrue(sum(paid.values()) > 0 and any(int(day["gas"] or 0) for own in days for day in own))


class Turns(OnNetwork):
    def total(self, report, key):
        return sum(day[key] for day in report["days"])

    def halt(self):
        for node in 0, 1:
            self.net.stop("processes", node)

    def causes(self):
        return {cause for cause, count in self.report(node=3)["causes"].items() if count}

    def test_missed_turns_have_their_causes(self):
        net = self.net
        net.up("--l1", "off", "--faults", "--signers", "n3", "--epoch-length", 1000, "--block-interval", 500)
        known = self.causes()
        for cause, fault in (("noSigner", ("stop", "signer3")), ("down", ("stop", "n3")),
                             ("refused", ("clock", "n3", "--skew", "+1m")),
                             ("skipped", ("partition", "n3", "/", "n0,n1,n2", "--oneway"))):
            net.testnet("fault", *fault)
            self.grow(50)
            net.testnet("fault", "clear", "--all")
            self.grow(30)
            self.assertIn(cause, self.causes() - known)
            known.add(cause)
        self.halt()
        time.sleep(1)
        own, counted = self.report(node=3), net.node_status(2)["validators"]
        self.assertEqual(sum(own["causes"].values()), self.total(own, "missed"))
        self.assertEqual(sum(own["missedAfter"].values()), self.total(own, "missed"))
        early = net.height(2) - sum(member["blocks_proposed"] for member in counted)  # made before n2 had started
        for member in counted:
            report = self.report(member["address"], node=2)
            before, first = (net.rpc(2)("tandem_getTurns", member["address"], hex(last)) for last in (early, early + 1))
            blocks, missed = int(before["blocks"], 16) if before else 0, int(first["missed"], 16)
            self.assertEqual((self.total(report, "blocks") - blocks, self.total(report, "missed") - missed),
                             (member["blocks_proposed"], member["missed_slots"]))
        text = self.tandem("validator", "report", node=3).stdout
        self.assertRegex(text, rf"\n  no signer +{own['causes']['noSigner']}\n")

    def test_exclusions_an_earlier_database_and_pruning(self):
        net = self.net
        net.up("--l1", "off", "--epoch-length", 64, "--block-interval", 100)
        dead = info(net, 3)["address"]
        net.stop("processes", 3, signal.SIGKILL)
        until("four epochs", lambda: net.height() >= 4 * 64 + 40)
        self.halt()
        report = self.report(dead)
        self.assertEqual((self.total(report, "excludedEpochs"), report["causes"], report["earned"]), (2, None, None))
        stretch = net.rpc(2)("tandem_getTurns", dead, hex(128))
        self.assertEqual([stretch[key] for key in ("firstBlock", "excluded", "blocks")], ["0x41", True, "0x0"])
        with sqlite3.connect(net.home() / "data/chain.db") as db:  # as release 0.4 has left it
            self.assertEqual(db.execute("DELETE FROM certs WHERE kind = 25").rowcount, 5)
        db.close()
        self.assertEqual(self.report(dead), report)
        self.assertFalse(report["days"][-1]["pruned"])
        for node in 0, 1:
            net.restart_node(node, "--storage.prune=32", "--storage.snapshot_blocks=16")
        until("pruning", lambda: net.head() > 0 and net.l2("tandem_getTurns", dead, "0x1") is None)
        self.assertRegex(self.tandem("validator", "report", dead).stdout, r"\d\* .*\n\* incomplete")
        self.tandem("validator", "report", "--days", "0", code=64)


if __name__ == "__main__":
    enter_simulator(TANDEM)
    del sys.argv[1:]
    sys.exit(run_counted(__name__))
