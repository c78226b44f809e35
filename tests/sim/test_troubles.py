#!/usr/bin/env python3
"""Each of a swarm's rare troubles makes a daemon log its code, and passes. Usage: test_troubles.py TANDEM"""
import json
import pathlib
import sys
import unittest

from tests.lib.counted import run_counted, skip_unless
from tests.lib.paths import ROOT, scratch
from tests.lib.simulator import fault, obstacle, table
from tools.lib.process import run

TANDEM = pathlib.Path(sys.argv.pop()).resolve()
ALL = "n0,n1,n2,n3"
FOUR = '[network]\ninterval = "1s"\nepoch = 64\nrestart = true\n'
ROLLUP = FOUR + 'prover = "mock"\nbatch = 30\n'
SINGLE = '[network]\nprover = "mock"\nprofile = "single"\nfollowers = 1\nrestart = true\n'


def during(kind, at, seconds, nodes=ALL, **keys):
    return fault(kind, nodes=nodes, at=f"{at}s", for_=f"{round(1000 * seconds)}ms", **keys)


def mistake(what, at, seconds, nodes=ALL):
    return during("operator", at, seconds, nodes, what=what)


def l1(what, at, seconds, nodes=ALL):
    return during("l1", at, seconds, nodes, what=what)


def user(does, seconds, **keys):
    return table("user", does=does, for_=f"{seconds}s", **keys)


class Troubles(unittest.TestCase):
    def reach(self, codes, *tables):
        folder = self.enterContext(scratch())
        (folder / "s.toml").write_text("".join(tables))
        run(TANDEM, "testnet", "run", "s.toml", "--virtual", "--seed", 1, "--report", "report.json", cwd=folder,
            timeout=3600)
        reached = json.loads((folder / "report.json").read_text())["reached"]
        self.assertEqual([code for code in codes.split() if f"code T{code}" not in reached], [])

    def test_wrong_options_and_keys(self):
        self.reach("1090 1093 1150 1151 2004 2010 2011 2014 2015 2101 6001", FOUR + 'signers = "n3"\n', user("pay", 1),
                   mistake("bad-address", 1, 2, "n0"), mistake("stray-variable", 4, 2, "n0"),
                   mistake("few-files", 7, 2, "n0"), mistake("wrong-seed", 10, 45, "n0"),
                   mistake("wrong-peer", 1, 10, "n2"), mistake("wrong-port", 12, 16, "n2"),
                   mistake("new-node-key", 14, 16, "n3"), mistake("open-envelope-key", 20, 2, "n1"),
                   mistake("lost-envelope-key", 24, 6, "n1"), mistake("false-relay", 56, 8),
                   mistake("unlisted-relay", 65, 8))

    def test_disks_descriptors_and_a_slow_signer(self):
        self.reach("1205 2001 2012 2013 3301 3501 3502 6004", FOUR + 'signers = "n3"\n', user("pay", 40),
                   during("disk", 0, 4, "n1", disk="flip"), during("partition", 10, 8, "n0,n1", to="rest"),
                   during("disk", 17, 0.2, "n0,n1", disk="rot"), during("io", 22, 8, io="full"),
                   during("stop", 28, 0.2), *(during("io", at, 4, io="error", call="accept", nth=1) for at in (36, 40)),
                   during("kill", 40, 0.2, "n2"), fault("busy", service="signer3", delay="6s", at="45s", for_="45s"))

    def test_a_liar_keeps_its_options_and_is_banned(self):
        self.reach("1220 2005 2007 2009", FOUR, table("node", options=["storage.form=log"]), user("pay", 5, nodes="n0"),
                   during("disk", 0, 4, "n1", disk="flip"), during("byz", 1, 3, "n2", byz="flood"),
                   during("byz", 5, 12, "n2", byz="garble"), during("byz", 18, 3, "n2", byz="twin"))

    def test_the_halt_of_a_twin_counts(self):
        self.reach("1006", (ROOT / "testnet/scenarios/byz_twin.toml").read_text())

    def test_endpoints_and_mistakes_of_settlement(self):
        self.reach("1092 1110 1114 1130 1401 1403 1410 1412 1415 1416 1420 4006 4007 4012", ROLLUP,
                   user("pay", 1), mistake("no-l1", 1, 12, "n1"),
                   mistake("settle-twice", 1, 12, "n2"), mistake("evict", 1, 12, "n3"), l1("fork", 14, 10, "n1"),
                   during("stop", 25, 0.2, "n1"), mistake("lost-guard", 15, 2, "n2"), mistake("empty-account", 28, 45),
                   l1("pool-full", 74, 20), l1("tx-size 300", 95, 20), during("submitter", 116, 0.2, what="kill"),
                   mistake("small-budget", 118, 45))

    def test_files_that_operators_spoil_and_endpoints_that_cannot_estimate(self):
        self.reach("1091 1131 1142 1425 1429 4010 4013 5005", ROLLUP, user("pay", 1, nodes="n0"),
                   mistake("edited-genesis", 0, 2, "n0"), mistake("endorse", 0, 4, "n1"),
                   mistake("half-restored", 0, 4, "n2"), mistake("blocked-eviction", 5, 16),
                   l1("no-blobs", 22, 36), mistake("only-blobs", 22, 35), l1("no-forwarder", 22, 50),
                   mistake("unwritable-files", 58, 24, "n3"))

    def test_a_fallback_ends_with_the_commit_of_another_validator(self):
        self.reach("4020", ROLLUP.replace("epoch = 64", 'data = "validium"'),
                   table("node", options=["da.fallback_after=5s"]), user("deposit", 70),
                   *(fault("stop", service=member, for_="45s") for member in ("da0", "da1")),
                   table("expect", metric="tandem_da_fallback", op="==", value=0, at="60s", within="15s"))

    def test_a_leader_of_a_newer_version(self):
        # Only a batch's first block may raise the version, and this liar leads the second epoch's.
        self.reach("1116", FOUR, user("pay", 1, nodes="n0"), during("byz", 60, 10, "n1", byz="newer"))

    def test_a_sole_sequencer(self):
        both = "n0,n1"
        self.reach("1408 1409 1413 1414", SINGLE, user("pay", 100, every="2s"), user("deposit", 20),
                   l1("bad-logs", 1, 24, "n0"), during("stop", 26, 0.2, "n0"), mistake("no-l1", 28, 12, "n0"),
                   mistake("small-backlog", 41, 30, "n0"), mistake("no-fee-limit", 72, 30, both),
                   l1("fee-cap", 72, 30, both), l1("gas x10000", 72, 30, both))

    def test_deposits_arrive_although_an_endpoint_leaves_some_out(self):
        self.reach("1404", SINGLE, *[user("deposit", 1)] * 3, l1("lost-logs", 0, 40, "n0,n1"))

    def test_envelopes_lapse_without_their_keys(self):
        self.reach("1152 3503", FOUR, user("pay-encrypted", 24, at="66s"), mistake("empty-account", 66, 8, "n0"),
                   mistake("lost-envelope-key", 82, 120))


if __name__ == "__main__":
    skip_unless(not obstacle(TANDEM), obstacle(TANDEM))
    sys.exit(run_counted(__name__))
