// SPDX-License-Identifier: Apache-2.0
// solc: unoptimized
pragma solidity 0.8.37;

import {IRegistry, ValidatorState} from "../../../settlement/contracts/chain/IRegistry.sol";
import {Registry, Seat} from "../../../settlement/contracts/chain/Registry.sol";
import {Sets} from "../../../settlement/contracts/chain/Sets.sol";
import {CHEATS} from "../l1/Cheats.sol";
import {Staking} from "./Staking.sol";

/// What culprits lose. The founders weigh 100 together.
contract PenaltiesTest is Staking {
    using Sets for bytes;

    function setUp() external {
        _start([2, 17, 17, 30, 34]);
    }

    function _penalty(uint256 wallet) private returns (uint256) {
        return registry.penalty(_key(wallet));
    }

    function test_a_lone_accident_with_2_percent_costs_6() external {
        _slash(0);
        require(REPORTER.balance == 0.004 ether && _stateOf(0) == ValidatorState.Slashed, "the reporter's");
        _unbond();
        require(_withdraw(0) == 1.88 ether && address(0).balance == 0.116 ether, "not 6 %");
        require(_stateOf(0) == ValidatorState.Slashed && address(registry).balance == 98 ether, "afterwards");
        CHEATS.expectRevert(IRegistry.Unknown.selector);
        this.withdraw(0);
    }

    function withdraw(uint256 wallet) external {
        _withdraw(wallet);
    }

    function test_the_least_penalty_is_2_percent() external {
        _join(_wallet(50), 10);
        _slash(50);
        _wait(UNBOND);
        require(_withdraw(50) == 9.8 ether, "of a key that was in no set");
    }

    function test_each_of_a_third_loses_everything() external {
        _slash(1);
        require(_penalty(1) == 17 ether * 51 / 100, "alone");
        _slash(2);
        _unbond();
        require(_withdraw(1) + _withdraw(2) == 0 && address(registry).balance == 66 ether, "something is left");
    }

    function test_exactly_a_third_is_not_rounded_away() external {
        registry.stake{value: 2 ether}(_key(3));
        _unbond();
        _slash(1);
        _report(_evidence(2, 99));
        require(_penalty(1) == 17 ether && _penalty(2) == 17 ether, "of 102");
    }

    function test_waiting_reductions_are_frozen_and_keep_the_share() external {
        registry.reduce(_key(4), 20 ether);
        _reseal();
        _retireOlderSets();
        _wait(UNBOND - 1 days);
        _slash(4);
        _wait(1 days);
        CHEATS.expectRevert(IRegistry.Locked.selector);
        this.withdraw(4);
        require(_penalty(4) == 34 ether, "not all");
    }

    function test_evidence_begins_a_leavers_delay_anew() external {
        registry.unstake(_key(1));
        _unbond();
        _report(_evidence(1, 0));
        _wait(UNBOND - 1);
        CHEATS.expectRevert(IRegistry.Locked.selector);
        this.withdraw(1);
    }

    function test_who_is_caught_a_month_later_still_loses_everything() external {
        bytes memory late = _evidence(2, 0);
        _slash(1);
        _unbond();
        require(_withdraw(1) == 17 ether * 49 / 100, "who withdraws first");
        _wait(10 days);
        _slash(2); // by itself, with harmless evidence
        require(_penalty(2) < 11 ether, "unrelated so far");
        _report(late);
        require(_penalty(2) == 17 ether, "not all");
        CHEATS.expectRevert(IRegistry.AlreadySlashed.selector);
        registry.slash(late);
    }

    function test_evidence_that_is_sent_again_undoes_a_decoy() external {
        (bytes memory first, bytes memory second) = (_evidence(1, 0), _evidence(2, 0));
        registry.unstake(_key(2));
        _unbond();
        _slash(1); // by itself, where its share is larger
        _report(first);
        _report(second);
        require(_penalty(1) < 17 ether, "no decoy");
        _report(first);
        require(_penalty(1) == 17 ether, "not all");
    }

    function test_a_restart_does_not_part_accomplices() external {
        // Both sign twice in an epoch that L1 has not opened, and whose number the next era takes.
        bytes memory late = _evidence(2, 1);
        _report(_evidence(1, 1));
        _reseal();
        _wait(HALT);
        _restart(true);
        _wait(30 days);
        _report(late);
        require(_penalty(2) == 17 ether, "not all");
    }

    function test_a_key_that_has_withdrawn_adds_its_share() external {
        bytes memory first = _evidence(1, 0);
        registry.unstake(_key(1));
        _unbond();
        require(_withdraw(1) == 17 ether, "not paid");
        _report(first);
        _report(_evidence(2, 0));
        require(_penalty(2) == 17 ether && REPORTER.balance == 0.034 ether, "not all");
    }

    function test_accidents_months_apart_do_not_add_up() external {
        _slash(1);
        _unbond();
        _wait(40 days);
        _slash(0);
        // 2 of 83
        require(_penalty(0) / 1e12 == 144_578 && _penalty(1) == 17 ether * 51 / 100, "added");
    }

    function test_an_ancient_share_does_not_raise_an_accident_of_today() external {
        registry.reduce(_key(4), 20 ether);
        registry.stake{value: 20 ether}(_key(3));
        _unbond();
        _withdraw(4);
        _slash(0);
        _report(_evidence(4, 0));
        require(_penalty(0) == 2 ether * 3 * (2 + 14) / 100 && _penalty(4) == 14 ether, "by the share of set 0");
    }

    function test_stake_without_weight_is_no_share() external {
        Seat[] memory seats = _seatsOf(5, 1);
        _govern(address(registry), abi.encodeCall(registry.reset, (GOVERNOR, seats)));
        _retireOlderSets();
        uint256 before = CHEATS.snapshotState();
        _slash(4);
        require(_penalty(4) == 34 ether, "before the reset it had a third");
        require(CHEATS.revertToState(before), "no snapshot");
        _wait(UNBOND);
        _slash(4);
        require(_penalty(4) == 34 ether * 3 / 5, "not by its seat");
    }

    function test_a_replaced_registry_seals_no_more() external {
        Registry old = _replaceRegistry(_stakedSuccessor(1));
        old.unstake(_key(4));
        _wait(HOUR);
        CHEATS.expectRevert(IRegistry.Unauthorized.selector);
        old.seal(new address[](0));
    }

    /// Against a walk over all sets, none of which is retired.
    function test_a_share_is_exact_for_16_sets_and_bounded_closely_beyond() external {
        for (uint256 seed = 0; seed < 8; ++seed) {
            uint256 before = CHEATS.snapshotState();
            _seed(seed);
            uint256 count = seed < 3 ? 15 : 20 + _below(50);
            while (registry.setCount() <= count) {
                uint256 wallet = _below(2) == 0 ? 1 : 2 + _below(3);
                if (_below(2) == 0 && _weightOf(wallet) > 1) registry.reduce(_key(wallet), 1 ether);
                else registry.stake{value: 1 ether}(_key(wallet));
                _wait(1 days);
                try registry.seal(_active()) {} catch {} // weights that repeat a set's make none
            }
            _compareShare(_key(1), seed < 3 ? 0 : 8);
            require(CHEATS.revertToState(before), "no snapshot");
        }
    }

    /// 64 sets make runs of four, and the second set is the smallest by far.
    function test_a_share_counts_a_small_set_within_a_run() external {
        registry.reduce(_key(4), 19 ether);
        _reseal();
        registry.stake{value: 20 ether}(_key(4));
        while (registry.setCount() < 64) {
            _reseal();
            registry.stake{value: 1 ether}(_key(3));
            _wait(2 * HOUR);
        }
        _compareShare(_key(1), 0);
    }

    function _compareShare(address key, uint256 percentOver) private {
        (uint256 waiting,,,) = registry.reductions(key);
        (uint256 stake, uint256 share) = (registry.validatorOf(key).amount + waiting, 0);
        for (uint256 set = 0; set < registry.setCount(); ++set) {
            (address code, uint256 total) = registry.sets(set);
            uint256 there = (code.code.weightOf(key) * 1e18 + total - 1) / total;
            if (there > share) share = there;
        }
        _slash(1);
        uint256 exact = stake * 3 * share / 1e18;
        require(exact < stake && _penalty(1) >= exact, "too small");
        require(_penalty(1) <= exact * (100 + percentOver) / 100, "too large");
    }
}
