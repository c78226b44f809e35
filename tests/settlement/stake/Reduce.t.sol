// SPDX-License-Identifier: Apache-2.0
// solc: unoptimized
pragma solidity 0.8.37;

import {IChain} from "../../../settlement/contracts/chain/IChain.sol";
import {IRegistry} from "../../../settlement/contracts/chain/IRegistry.sol";
import {Seat} from "../../../settlement/contracts/chain/Registry.sol";
import {CHEATS} from "../l1/Cheats.sol";
import {Staking} from "./Staking.sol";

/// A part of a stake leaves. Five founders weigh 20 each.
contract ReduceTest is Staking {
    address private key;

    function setUp() external {
        _start([20, 20, 20, 20, 20]);
        key = _key(0);
    }

    function _locked() private {
        CHEATS.expectRevert(IRegistry.Locked.selector);
        registry.withdraw(key);
    }

    function test_only_the_owner_reduces_and_a_unit_stays() external {
        CHEATS.expectRevert(IRegistry.Unauthorized.selector);
        CHEATS.prank(ANN);
        registry.reduce(key, 1 ether);
        CHEATS.expectRevert(IRegistry.TooLittle.selector);
        registry.reduce(key, 19 ether + 1);
        registry.reduce(key, 19 ether);
        (, uint256 total) = registry.active();
        require(_weightOf(0) == 1 && total == 81, "weights");
    }

    function test_a_reduction_waits_for_the_delay() external {
        registry.reduce(key, 5 ether);
        uint256 free = time + UNBOND;
        _reseal();
        _retireOlderSets();
        _wait(free - 1 - time);
        _locked();
        _wait(1);
        require(_withdraw(0) == 5 ether && _weightOf(0) == 15, "not paid");
        CHEATS.expectRevert(IRegistry.Unknown.selector);
        registry.withdraw(key);
    }

    function test_a_reduction_waits_until_its_set_is_retired() external {
        registry.reduce(key, 5 ether);
        _reseal();
        _wait(2 * UNBOND);
        _locked();
        _retireOlderSets();
        require(_withdraw(0) == 5 ether, "not paid");
    }

    function test_32_reductions_wait_and_none_merges() external {
        for (uint256 i = 1; i <= 32; ++i) {
            registry.reduce(key, uint96(i));
            _wait(1 days);
        }
        CHEATS.expectRevert(IRegistry.TooManyReductions.selector);
        registry.reduce(key, 1);
        _reseal();
        _retireOlderSets();
        require(_withdraw(0) == 12 * 13 / 2, "not those of the first twelve days");
        registry.reduce(key, 1);
    }

    function test_growing_again_draws_on_the_allowance() external {
        registry.stake{value: 33 ether}(_key(1));
        registry.reduce(key, 5 ether);
        CHEATS.expectRevert(_exceeds(1, 0));
        registry.stake{value: 1 ether}(key);
    }

    function test_equal_weights_are_sealed_once_to_free_a_reduction() external {
        registry.reduce(key, 5 ether);
        registry.stake{value: 5 ether}(key);
        _unbond();
        require(_withdraw(0) == 5 ether, "not paid");
        address[] memory members = _active();
        CHEATS.expectRevert(IRegistry.Unchanged.selector);
        registry.seal(members);
    }

    /// Leaves sets A and B, and the weights of A. The chain is on A.
    function _thereAndBack() private {
        registry.reduce(key, 5 ether);
        _reseal();
        registry.stake{value: 5 ether}(key);
        _earlySeal();
    }

    function test_earlier_weights_are_sealed_once_the_chain_has_left_them() external {
        _thereAndBack();
        _finishEpoch();
        _reseal();
        _finishEpoch();
        require(chain.setOf(1) == 1 && chain.setOf(2) == 2, "the chain has not followed");
    }

    /// The chain may resume without a restart, and would then stay on A.
    function test_earlier_weights_wait_in_a_halt_too() external {
        _thereAndBack();
        _wait(chain.haltedAt() - time);
        _earlySeal();
    }

    function test_earlier_weights_are_sealed_by_a_reset() external {
        _thereAndBack();
        Seat[] memory seats = _seatsOf(5, 20);
        CHEATS.prank(registry.governor());
        registry.reset(GOVERNOR, seats);
        require(registry.setCount() == 3, "not sealed");
    }

    function test_a_key_that_returns_to_a_vacant_registry_is_sealed() external {
        _thereAndBack();
        for (uint256 i = 0; i < 5; ++i) {
            registry.unstake(_key(i));
        }
        for (uint256 i = 0; i < 5; ++i) {
            address member = _key(i);
            CHEATS.prank(registry.governor());
            registry.appoint(member, 20);
            _register(_wallet(i), 0, address(0));
        }
        _reseal();
    }

    function test_earlier_weights_that_are_no_quorum_of_the_newest_are_sealed_only_in_a_halt() external {
        _join(_wallet(7), 33);
        _wait(14 days);
        _progress();
        registry.stake{value: 17 ether}(_key(7));
        _reseal();
        registry.unstake(_key(7));
        _earlySeal();
        _wait(chain.haltedAt() - time);
        _reseal();
    }

    function test_reductions_cannot_hand_the_quorum_to_who_stays() external {
        registry.reduce(_key(1), 19 ether);
        CHEATS.expectRevert(abi.encodeWithSelector(IRegistry.ExitAllowanceExceeded.selector, 2, 1));
        registry.reduce(key, 2 ether);
        _wait(UNBOND / 2);
        (uint256 available, uint256 capacity) = registry.exitAllowance();
        require(available == 9 && capacity == 16, "refill");
    }

    function test_a_wei_that_goes_back_and_forth_draws_on_no_allowance() external {
        for (uint256 i = 0; i < 20; ++i) {
            registry.reduce(key, 1);
            registry.stake{value: 1}(key);
        }
        (uint256 exits,) = registry.exitAllowance();
        require(exits == 20 && _available() == 33 && _weightOf(0) == 20, "drained");
        // Halves do draw, once for each of four units; and the capacity falls to 19.
        for (uint256 i = 0; i < 8; ++i) {
            registry.reduce(key, 0.5 ether);
        }
        (uint256 later,) = registry.exitAllowance();
        require(later == 15, "halves");
    }

    /// In a closed era every set is retired, so three members take back most of their stake and stay in the newest set.
    function _hollow() private {
        _govern(address(chain), abi.encodeCall(chain.closeEra, ()));
        for (uint256 i = 0; i < 3; ++i) {
            registry.reduce(_key(i), 12 ether);
            _wait(UNBOND);
            require(_withdraw(i) == 12 ether, "not paid");
        }
    }

    function test_a_restart_counts_only_what_is_slashable() external {
        _hollow();
        bytes memory signatures = _signRestart(31, true, uint64(time));
        CHEATS.expectRevert(abi.encodeWithSelector(IChain.QuorumTooSmall.selector, 64, 67));
        chain.restart(true, uint64(time), 31, signatures);
        _reseal();
        _restart(true);
    }

    function test_an_eviction_counts_only_what_is_slashable() external {
        _hollow();
        _evict(4, FOUNDERS, _tooFew(44, 51));
    }

    function test_a_slashed_key_counts_for_nothing() external {
        _wait(HALT);
        _slash(0);
        _evict(4, 7, _tooFew(40, 51));
    }
}
