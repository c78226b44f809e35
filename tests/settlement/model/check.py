#!/usr/bin/env python3
"""The model of the contracts keeps properties 1 to 15 and 27, and the contracts behave as it does.

    python3 -m tests.settlement.model.check [--campaign [RUNS]] [--seed N]

`make contracts-model` runs the short mode, and `make contracts-checked` the campaign."""
import argparse
import random
import re
import sys
import unittest

from tests.lib.anvil import NO_FOUNDRY
from tests.lib.counted import run_counted, say, skip_unless
from tests.lib.paths import FORGE
from tests.settlement.model import replay, scope
from tests.settlement.model.simulation import HERE, QUINT, simulate

SHORT_RUNS = 2
CAMPAIGN_RUNS = 90
RUNS_AT_ONCE = 15

# Switches of the model, and the properties that must catch each.
PLANTED_IN_MODEL = {
    "the load drains in a freeze": (7,),
    "an escape has any time": (10,),
    "the council reverts anywhere": (6,),
    "a revert keeps old deadlines": (6, 7),
    "the council's freeze is no emergency": (13,),
    "settled batches are reverted": (1,),
    "a commit has any parent": (2,),
    "finality has no delay": (3,),
    "a minority commits": (4,),
    "a batch needs no proof": (5,),
    "a quorum cancels every round": (8,),
    "nobody can escape": (9,),
    "a frozen chain takes proofs": (11,),
    "a restart never expires": (12,),
    "members lift a fault's freeze": (14,),
    "a long freeze has no cooldown": (15,),
    "a short freeze lasts a day": (27,),
}
# The source, a piece of it, what replaces that, and what the replay must then say. They share one copy, since
# compiling it takes most of the time.
PLANTED_IN_CONTRACTS = {
    "resume keeps old deadlines": (
        "EraLib.sol", "(s.frozenAt, s.overdueFrom) = (0, uint64(block.timestamp));", "s.frozenAt = 0;",
        "after Council.lift, chain"),
    "overdue a second late": (
        "EraLib.sol", "!s.overdue(from, overdueDelay)", "!s.overdue(from, overdueDelay + 1)",
        "Chain.escape is NotOverdue, and in the model accepted"),
    "a lift after a fault": (
        "Council.sol", "freezeOf[address(chain)] != Freeze.Imposed", "freezeOf[address(chain)] == Freeze.None",
        "Council.lift is accepted, and in the model NotImposed"),
}

parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
parser.add_argument("--campaign", metavar="RUNS", type=int, nargs="?", const=CAMPAIGN_RUNS, default=0,
                    help="add this many runs, and plant faults in the contracts")
parser.add_argument("--seed", type=int, default=1)
OPTIONS = parser.parse_args()


def spread(traces, copies=1):
    """Each trace on this many of the deployments. Shuffled, or a script would always meet the same one."""
    mixed, count = random.Random(OPTIONS.seed).sample(traces, len(traces)), len(replay.RELEASES)
    return [[trace for n, trace in enumerate(mixed) if (n - release) % count < copies] for release in range(count)]


class Model(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        replay.build()
        traces = simulate(SHORT_RUNS, OPTIONS.seed)
        cls.planted = [trace for trace in traces if trace.planted]
        cls.traces = [trace for trace in traces if not trace.planted]

    def assert_properties_hold(self, traces, seed):
        for trace in traces:
            self.assertFalse(trace.broken(), f"These properties fail with seed {seed}:\n{trace.story()}")
            self.assertTrue(trace.steps[-1]["ended"], f"With seed {seed}, a trace did not end:\n{trace.story()}")
        say(f"seed {seed}: all properties hold in {len(traces)} traces of {sum(len(t.steps) for t in traces)} steps")

    def assert_contracts_agree(self, traces_on):
        agreed, differences = replay.replay(traces_on)
        self.assertFalse(len(differences), "traces differ, the shortest so:\n" + min(differences, key=len, default=""))
        say(f"the contracts agree in {agreed} steps")

    def test_properties_hold(self):
        self.assert_properties_hold(self.traces, OPTIONS.seed)

    def test_each_witness_is_reached(self):
        reached = {" ".join(words) for trace in self.traces for step in trace.steps for words in step["reached"]}
        self.assertEqual({" ".join(words) for words in self.traces[0].wanted}, reached)

    def test_each_fault_of_the_model_breaks_its_property(self):
        caught = {(trace.planted, tuple(trace.broken())) for trace in self.planted}
        self.assertEqual(caught, set(PLANTED_IN_MODEL.items()))
        stated = re.findall(r"^  /// (\d+)\. ", (HERE / "properties.qnt").read_text(), re.M)
        self.assertEqual({number for _, numbers in caught for number in numbers}, set(map(int, stated)))

    def test_the_contracts_agree(self):
        self.assert_contracts_agree(spread(self.traces))

    def test_the_replay_notices_each_fault_of_the_model(self):
        faulty = list({trace.planted: trace for trace in self.planted}.values())
        _, differences = replay.replay([faulty, [], [], []])
        self.assertEqual(len(differences), len(PLANTED_IN_MODEL), differences)

    def test_each_function_that_writes_has_an_action_or_a_reason(self):
        writing, modelled, excused = scope.writing(), scope.modelled(self.traces), scope.excused()
        self.assertEqual(writing - modelled - excused, set(), "add an action, or a reason to scope.py")
        self.assertEqual(excused - (writing - modelled), set(), "these need no reason in scope.py")
        say(f"of {len(writing)} functions that write, {len(writing & modelled)} have an action")

    if OPTIONS.campaign:
        def test_more_traces(self):
            for seed, done in enumerate(range(0, OPTIONS.campaign, RUNS_AT_ONCE), OPTIONS.seed + 1):
                runs = min(RUNS_AT_ONCE, OPTIONS.campaign - done)
                traces = [trace for trace in simulate(runs, seed) if not trace.planted]
                self.assert_properties_hold(traces, seed)
                self.assert_contracts_agree(spread(traces, copies=2))

        def test_the_replay_notices_each_fault_of_the_contracts(self):
            changes = [fault[:3] for fault in PLANTED_IN_CONTRACTS.values()]
            _, differences = replay.replay_with_faults(spread(self.traces), changes)
            sentences = [text.splitlines()[0] for text in differences]
            for name, (*_, finding) in PLANTED_IN_CONTRACTS.items():
                count = sum(finding in sentence for sentence in sentences)
                self.assertGreater(count, 0, f"{name}: none of these says '{finding}': {sentences}")
                say(f"{name}: caught in {count} traces")


if __name__ == "__main__":
    skip_unless(FORGE, NO_FOUNDRY)
    skip_unless(QUINT.exists(), "the model: Quint is not installed; `make contracts-model` installs it")
    sys.exit(run_counted(__name__))
