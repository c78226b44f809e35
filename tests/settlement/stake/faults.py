#!/usr/bin/env python3
"""Plants each fault in the contracts of stake in turn, and expects the test that it names to fail. Usage: BUILD"""
import hashlib
import pathlib
import re
import sys
import unittest

from tests.lib.anvil import NO_FOUNDRY
from tests.lib.counted import run_counted, skip_unless
from tests.lib.paths import FORGE
from tests.settlement.switched import Copy

FOLDER = pathlib.Path(sys.argv.pop()).resolve() / "tests/settlement/stake-faults"
# By source: the test, a text, and what replaces it. In that, ON is true while the fault is planted, and YUL_ON is 1.
FAULTS = {
    "chain/Registry": [
        ("growing_again_draws", "_permit(validator, v.weight + more))", "_permit(validator, v.weight + more) && !ON)"),
        ("cannot_hand_the_quorum", "if (drawn > available)", "if (drawn > available && !ON)"),
        ("wei_that_goes_back_and_forth", "drawn -= r.broken;", "drawn -= ON ? 0 : r.broken;"),
        ("waits_for_the_delay", "(block.timestamp < time + unbondDelay)",
         "(block.timestamp < time + unbondDelay && !ON)"),
        ("waits_until_its_set_is_retired", "&& !chain.retired(set))", "&& !chain.retired(set) && !ON)"),
        ("32_reductions_wait", "== REDUCTIONS_MAX)", "== REDUCTIONS_MAX && !ON)"),
        ("equal_weights_are_sealed", "bool due = _reduced ||", "bool due = _reduced && !ON ||"),
        ("restart_counts_only", "weight -= inSet", "if (!ON) weight -= inSet"),
        ("eviction_counts_only", "weight + _backed(signer, now_)", "weight + (ON ? now_ : _backed(signer, now_))"),
        ("slashed_key_counts_for_nothing", "return bonded(validator) ? Math", "return bonded(validator) || ON ? Math"),
        ("reductions_are_frozen", "= _slashable(validator);", "= ON ? v.amount : _slashable(validator);"),
        ("leavers_delay_anew", "uint128(amount - reward), uint64(block.timestamp))",
         "uint128(amount - reward), ON ? v.leftAt : uint64(block.timestamp))"),
        ("has_withdrawn_adds_its_share", "if (v.state == ValidatorState.Unknown) revert Unknown();",
         "if (v.state == ValidatorState.Unknown || ON && v.state == ValidatorState.Gone) revert Unknown();"),
        ("replaced_registry_seals_no_more", "address(chain.registry()) != address(this) :",
         "address(chain.registry()) != address(this) && !ON :"),
    ],
    "chain/Penalties": [
        ("weights_that_return|ends_before_it_signs", "if (time != 0 &&", "if (time != 0 && !ON &&"),
        ("once_the_chain_has_left", "chain.epochs() - 1) < end", "ON ? 0 : chain.epochs() - 1) < end"),
        ("sealed_by_a_reset", "firstValid < end", "(ON || firstValid < end)"),
        ("in_a_halt_too", "<= 2 * uint256(l.sets", "<= (ON ? 4 : 2) * uint256(l.sets"),
        ("no_quorum_of_the_newest", "|| chain.halted()", "|| chain.halted() || ON"),
        ("wrong_key_of_a_closed_registry", "registry.closed()", "registry.closed() && !ON"),
        ("key_that_returns_to_a_vacant_registry", "!registry.vacant()", "(ON || !registry.vacant())"),
        ("lone_accident", "FACTOR * Math.max(", "(ON ? 4 : FACTOR) * Math.max("),
        ("least_penalty", "Math.max(LEAST_RATE,", "Math.max(ON ? LEAST_RATE / 2 : LEAST_RATE,"),
        ("exactly_a_third", "Math.ceilDiv(weight * WHOLE, least)",
         "Math.ceilDiv(weight * WHOLE - (ON ? least - 1 : 0), least)"),
        ("caught_a_month_later", "_guilt(l, set + 1) > _guilt(l, own.offence)",
         "_guilt(l, set + 1) > _guilt(l, own.offence) && !(ON && own.offence != 0)"),
        ("restart_does_not_part", "era < chain.era() ?", "era < chain.era() && !ON ?"),
        ("months_apart", "(_below(l, c.from) >> 128)", "(ON ? 0 : _below(l, c.from) >> 128)"),
        ("ancient_share", "if (block.timestamp >= l.sets[next].time",
         "if (!ON && block.timestamp >= l.sets[next].time"),
        ("small_set_within_a_run", "below >= from ? l.sets", "below >= from && !ON ? l.sets"),
    ],
    "stake/Pool": [
        ("deposit_waits_for_the_appointment", "if (r.gatekeeper() != address(0))",
         "if (r.gatekeeper() != address(0) && !ON)"),
        ("stays_below_a_third", "uint256 units = most;", "uint256 units = ON ? total : most;"),
        ("operators_tenth_stays", "_staked + _redeemed - _paid());", "ON ? _staked : _staked + _redeemed - _paid());"),
        ("waiting_deposits_serve_no_redemption|bears_the_penalty", "Math.max(paid, q.start), q.end)",
         "Math.max(ON ? _reduced : paid, q.start), q.end)"),
        ("small_penalty_is_the_operators", "forOthers = Math.min(back, others);",
         "forOthers = ON ? back * others / (others + _accounts[operator].staked) : Math.min(back, others);"),
        ("gift_inflates", "if (msg.sender == address(registry)) {", "if (msg.sender == address(registry) || ON) {"),
        ("delays_nobody", "block.timestamp >= reducedAt + _delay / 21",
         "ON || block.timestamp >= reducedAt + _delay / 21"),
        ("all_places_are_full", ": STEPS_MAX)", ": ON ? 33 : STEPS_MAX)"),
        ("dust_leaves_places", "(amount < _unit ?", "(amount < _unit && !ON ?"),
        ("pool_is_evicted|pool_is_reset|pool_is_displaced", "if (v.state != ValidatorState.Active || address",
         "if (v.state != ValidatorState.Active && !ON || address"),
        ("pool_is_succeeded", "else if (address(chain", "else if (!ON && address(chain"),
        ("entering_just_before", "(_delay / 3))", "(ON ? 0 : _delay / 3))"),
        ("higher_commission_waits", "rate > _commission ?", "rate > _commission && !ON ?"),
        ("every_wei_is_accounted_for", "(0, uint96(paid), first, sharedOut)",
         "(0, uint96(paid), first, sharedOut && !ON)"),
    ],
    "stake/Refunds": [
        ("peak_of_fees", "if gt(basefee(), PRICE_MAX)", "if and(gt(basefee(), PRICE_MAX), iszero(YUL_ON))"),
        ("padded_calldata", "if gt(used, most)", "if and(gt(used, most), iszero(YUL_ON))"),
        ("another_has_published", "if calldataload(add(c, calldataload(add(c, 128))))",
         "if or(calldataload(add(c, calldataload(add(c, 128)))), YUL_ON)"),
        ("one_blob_for_equal_chunks", "gt(blobhash(and(tally, 0xffffffffffffffff)), 0)",
         "or(gt(blobhash(and(tally, 0xffffffffffffffff)), 0), YUL_ON)"),
        ("calls_from_code", "or(xor(caller(), origin()), extcodesize(caller()))",
         "or(xor(caller(), origin()), mul(extcodesize(caller()), iszero(YUL_ON)))"),
        ("short_batches", "add(timestamp(), DAY))", "add(timestamp(), shl(YUL_ON, DAY)))"),
        ("unread_signatures", "_word(SIGNERS) == 0 ?", "_word(SIGNERS) == 0 && !ON ?"),
        ("attested_chunks", "if (_word(off + 32) == 0)", "if (_word(off + 32) == 0 || ON)"),
        ("lapses_after_30_days", "&& cost != 0)", "&& cost != 0 && !ON)"),
    ],
    "chain/Rewards": [
        ("no_fee_is_paid_twice", "previous.burned(chainId));", "ON ? 0 : previous.burned(chainId));"),
        ("right_to_the_wei", "[proof.set] += forSet - forCommits;", "[proof.set] += forSet - (ON ? 0 : forCommits);"),
        ("only_the_bridge_hands_over", "if (msg.sender != address(bridge))",
         "if (msg.sender != address(bridge) && !ON)"),
    ],
    "bridge/Bridge": [
        ("no_chain_returns", "IRewards(successor).takeOver(", "if (!ON) IRewards(successor).takeOver("),
    ],
}


def number_of(source, text):
    return hashlib.sha256(f"{source} {text}".encode()).hexdigest()


class Faults(unittest.TestCase):
    def test_each_fault_fails_its_test(self):
        here = pathlib.Path(__file__).resolve().parent
        copy = Copy(FOLDER, [*sorted(here.glob("*.t.sol")), here.with_name("l1") / "ClosedRegistry.t.sol"])
        for source, faults in FAULTS.items():
            path = copy.folder / f"settlement/contracts/{source}.sol"
            code = path.read_text()
            for _, text, planted in faults:
                self.assertEqual(code.count(text), 1, text)
                number = number_of(source, text)
                planted = planted.replace("YUL_ON", f"iszero(lt(calldatasize(), 0x{number}))")
                code = code.replace(text, re.sub(r"\bON\b", f"(!(block.number < 0x{number}))", planted))
            path.write_text(code)
        copy.build()
        # The switches cost gas, and only the tests of gas count it.
        self.assertEqual(copy.failing("--no-match-test", "gas_of"), [], "tests fail although no fault is planted")
        for source, faults in FAULTS.items():
            for test, text, _ in faults:
                with self.subTest(test), copy.turned(number_of(source, text)):
                    self.assertNotEqual(copy.failing("--match-test", test), [], f"{source}: {text}")


if __name__ == "__main__":
    skip_unless(FORGE, NO_FOUNDRY)
    sys.exit(run_counted(__name__))
