// SPDX-License-Identifier: Apache-2.0
// solc: unoptimized
pragma solidity 0.8.37;

import {Batch, IChain} from "../../../settlement/contracts/chain/IChain.sol";
import {IRegistry, RegistryConfig, ValidatorState} from "../../../settlement/contracts/chain/IRegistry.sol";
import {IFirstRegistry} from "../../../settlement/contracts/legacy/Migration.sol";
import {Registry} from "../../../settlement/contracts/chain/Registry.sol";
import {CHEATS, Wallet, create} from "./Cheats.sol";
import {ValidatorsBase} from "./ValidatorsBase.sol";

contract JoiningTest is ValidatorsBase {
    function test_the_allowance_is_a_third_and_refills_in_three_days() external onBoth {
        _refused(50, 5, address(0), _exceeds(5, 4));
        _join(_wallet(50), 4);
        _refused(51, 1, address(0), _exceeds(1, 0));
        address founder = _wallet(0).addr;
        CHEATS.expectRevert(_exceeds(1, 0));
        registry.stake{value: 1 ether}(founder);
        _wait(3 * DAY - 1);
        require(_available() == 4, "not full yet");
        _wait(1);
        require(_available() == 5, "a third of 16");
        _wait(100 * DAY);
        require(_available() == 5, "it holds no more");
    }

    function test_neither_sealing_nor_leaving_refills_it() external onBoth {
        _join(_wallet(50), 4);
        registry.seal(_active());
        registry.unstake(_wallet(50).addr);
        _refused(51, 1, address(0), _exceeds(1, 0));
    }

    /// A newcomer with unlimited funds, who stakes all that the limit on growth allows.
    function test_buying_the_quorum_takes_a_week() external onBoth {
        _fund();
        _join(_wallet(50), 4);
        (address buyer, uint256 begin) = (_wallet(50).addr, time);
        for (uint256 weight = 4; 3 * weight <= 2 * (weight + 12);) {
            _wait(HOUR);
            uint256 more = _available();
            if (more != 0) registry.stake{value: more * 1 ether}(buyer);
            weight += more;
        }
        require(time - begin >= 7 * DAY, "sooner than a week");
        require(time - begin < 9 * DAY, "joining is stuck");
    }

    /// Two offline newcomers at once would halt four validators for good.
    function test_offline_newcomers_go_before_they_are_a_third() external onBoth {
        _join(_wallet(50), 3);
        _refused(51, 3, address(0), _exceeds(3, 1));
        registry.seal(_active());
        _finishEpoch();
        _wait(DAY / 2); // until validators sign Absent
        _refused(51, 3, address(0), _exceeds(3, 1));
        _prove(batches[batches.length - 1]);
        _evict(50, FOUNDERS, "");
        _reseal();
        require(_active().length == 4, "it is still there");
        _retireOlderSets();
        _wait(21 * DAY);
        uint256 before = address(this).balance;
        registry.withdraw(_wallet(50).addr);
        require(address(this).balance == before + 3 ether, "a penalty");
    }

    function test_a_lone_validator_can_be_joined() external onBoth {
        for (uint256 i = 0; i < 4; ++i) {
            if (i == 3) _join(_wallet(50), 1);
            _holder().unstake(_wallet(i).addr);
        }
        _wait(3 * DAY);
        (uint256 available, uint256 capacity) = registry.allowance();
        require(available == 1 && capacity == 1, "at least one unit");
        _join(_wallet(51), 1);
    }

    /// A second registry for the running chain, with the founders' keys.
    function _another(uint64 places, address gatekeeper) private {
        RegistryConfig memory c = RegistryConfig(
            address(chain), GOVERNOR, address(0), gatekeeper, 1 ether, places, 60, 3 * DAY, 60, 60, false
        );
        registry = Registry(payable(create("Registry", abi.encode(c))));
        CHEATS.mockCall(address(chain), abi.encodeCall(IChain.epochs, ()), abi.encode(0));
        delete wallets;
        _join(_wallet(0), 20);
        _join(_wallet(1), 2);
        CHEATS.expectRevert(IRegistry.Unauthorized.selector);
        CHEATS.prank(USER);
        registry.seal(new address[](2));
        registry.seal(_members());
        CHEATS.clearMockedCalls();
    }

    function test_displaced_weight_draws_on_the_allowance() external {
        _deployNew();
        _another(2, address(0));
        address weaker = _wallet(1).addr;
        _refused(50, 2, weaker, abi.encodeWithSelector(IRegistry.Full.selector));
        _refused(50, 6, weaker, _exceeds(8, 7));
        _register(_wallet(50), 5 ether, weaker);
        require(_stateOf(1) == ValidatorState.Leaving && _available() == 0, "displaced for free");
    }

    function test_a_gatekeeper_admits() external {
        _deployNew();
        _another(4, USER);
        address key = _wallet(50).addr;
        _refused(50, 1, address(0), abi.encodeWithSelector(IRegistry.NotAdmitted.selector));
        CHEATS.expectRevert(IRegistry.Unauthorized.selector);
        registry.admit(key, true);
        CHEATS.prank(USER);
        registry.admit(key, true);
        _refused(50, 8, address(0), _exceeds(8, 7));
        _join(_wallet(50), 7);
    }

    function _admit(uint256 wallet) private {
        address key = _wallet(wallet).addr;
        CHEATS.prank(GOVERNOR);
        registry.admit(key, true);
    }

    function test_an_empty_registry_admits_only_the_timelocks_choice() external onBoth {
        bytes memory notAdmitted = abi.encodeWithSelector(IRegistry.NotAdmitted.selector);
        _admit(51); // not a choice for this vacancy
        for (uint256 i = 0; i < 4; ++i) {
            _holder().unstake(_wallet(i).addr);
        }
        _admit(50);
        _admit(52);
        _admit(53);
        _refused(54, 1, address(0), notAdmitted);
        _join(_wallet(50), 30);
        _refused(51, 1, address(0), notAdmitted);
        _reseal();
        _join(_wallet(52), 30); // a stranger's seal does not cut the choice short
        _wait(21 * DAY);
        _refused(51, 21, address(0), _exceeds(21, 20));
        _refused(53, 30, address(0), _exceeds(30, 20));
    }

    function test_seal_needs_a_change_and_an_epoch_or_an_hour() external onBoth {
        address[] memory members = _active();
        CHEATS.expectRevert(IRegistry.Unchanged.selector);
        registry.seal(members);
        _fund();
        registry.stake{value: 1 ether}(members[0]);
        registry.seal(members);
        registry.stake{value: 1 ether}(members[0]);
        _wait(HOUR - 1);
        CHEATS.expectRevert(IRegistry.TooEarly.selector);
        registry.seal(members);
        _wait(1);
        registry.seal(members);
        registry.stake{value: 1 ether}(members[0]);
        _finishEpoch();
        (members[0], members[1]) = (members[1], members[0]);
        CHEATS.expectRevert(IRegistry.NotTheSet.selector);
        registry.seal(members);
        registry.seal(_active());
    }
}

contract LeavingTest is ValidatorsBase {
    /// Stake above a third, which a gift can bring about, must not be locked in.
    function test_a_large_stake_leaves() external onBoth {
        address large = _wallet(0).addr;
        CHEATS.deal(USER, 4 ether);
        CHEATS.prank(USER);
        registry.stake{value: 4 ether}(large);
        registry.seal(_active());
        _holder().unstake(large);
        _reseal();
        _wait(21 * DAY);
        CHEATS.expectRevert(IRegistry.Locked.selector);
        registry.withdraw(large);
        _retireOlderSets();
        uint256 before = address(this).balance;
        registry.withdraw(large);
        if (address(oldRegistry) != address(0)) oldRegistry.withdraw(large);
        require(address(this).balance == before + 7 ether, "not all of it");
    }

    function test_all_validators_leave() external onBoth {
        for (uint256 i = 1; i < 4; ++i) {
            _holder().unstake(_wallet(i).addr);
        }
        _reseal();
        _retireOlderSets();
        require(_seats().length == 1, "a set of one signs");
        _holder().unstake(_wallet(0).addr);
        CHEATS.expectRevert(IRegistry.TooFew.selector);
        registry.seal(new address[](0));
        _wait(21 * DAY - 1);
        CHEATS.expectRevert(IChain.Unauthorized.selector);
        chain.closeEra();
        _wait(1);
        chain.closeEra();
        uint256 before = address(this).balance;
        for (uint256 i = 0; i < 4; ++i) {
            _holder().withdraw(_wallet(i).addr);
        }
        require(address(this).balance == before + 12 ether, "not all of it");
    }

    function test_stake_that_was_never_sealed_waits_only_for_the_delay() external onBoth {
        _join(_wallet(50), 2);
        address key = _wallet(50).addr;
        CHEATS.expectRevert(IRegistry.Unauthorized.selector);
        CHEATS.prank(USER);
        registry.unstake(key);
        registry.unstake(key);
        _wait(21 * DAY - 1);
        CHEATS.expectRevert(IRegistry.Locked.selector);
        registry.withdraw(key);
        _wait(1);
        registry.withdraw(key);
        require(address(registry).balance == (address(oldRegistry) == address(0) ? 12 ether : 0), "balance");
        CHEATS.expectRevert(IRegistry.Unknown.selector);
        registry.withdraw(key);
    }

    function test_members_are_carried_at_their_sealed_weight() external {
        _deployOld();
        _fund();
        registry.stake{value: 1 ether}(_wallet(0).addr);
        registry.unstake(_wallet(1).addr);
        _join(_wallet(50), 1);
        _upgrade();
        oldRegistry.stake{value: 100 ether}(_wallet(2).addr);
        (uint256 count, uint256 weight) = registry.active();
        require(count == 3 && weight == 9, "carried");
        _refused(1, 1, address(0), abi.encodeWithSelector(IRegistry.KeyUsed.selector));
        // The old registry takes its founder for being before the start again.
        _registerIn(oldRegistry, _wallet(51));
        require(registry.setCount() == 1 && _stateOf(51) == ValidatorState.Unknown, "its founder counts");
        _register(_wallet(50), 1 ether, address(0));
        require(registry.seal(_active()) == 1, "set numbers go on");
        (address code,) = oldRegistry.sets(0);
        (address answered,) = registry.sets(0);
        require(answered == code && registry.olderSet() == 0, "old sets");
        Wallet memory w = _wallet(0);
        (code,) = registry.sets(1);
        require(
            _has(code.code, abi.encodePacked(w.addr, uint8(2 + w.publicKeyY % 2), w.publicKeyX, uint64(3))), "entry"
        );
        require(registry.validatorOf(w.addr).x == bytes32(w.publicKeyX), "its key");
        CHEATS.expectRevert(IRegistry.Unauthorized.selector);
        CHEATS.prank(GOVERNOR);
        IFirstRegistry(address(registry)).carryOver();
    }

    function _has(bytes memory set, bytes memory entry) private pure returns (bool found) {
        for (uint256 offset = 2; offset < set.length; offset += 61) {
            bytes32 hash;
            assembly ("memory-safe") {
                hash := keccak256(add(add(set, 32), offset), 61)
            }
            found = found || hash == keccak256(entry);
        }
    }

    function _registerIn(Registry to, Wallet memory w) private {
        (bytes32 r, bytes32 vs) = CHEATS.signCompact(w.privateKey, to.registration(address(this)));
        to.register{value: 50 ether}(address(this), bytes32(w.publicKeyX), bytes32(w.publicKeyY), r, vs, address(0));
    }

    function test_carried_stake_leaves() external {
        _deploy(true);
        address key = _wallet(0).addr;
        CHEATS.expectRevert(abi.encodeWithSelector(IRegistry.Carried.selector, oldRegistry));
        registry.unstake(key);
        address[] memory all = _active();
        oldRegistry.unstake(key);
        require(_stateOf(0) == ValidatorState.Leaving && _available() == 3, "it still counts");
        CHEATS.expectRevert(IRegistry.NotTheSet.selector);
        registry.seal(all);
        _wait(21 * DAY);
        require(registry.bonded(key), "at risk until it is paid");
        oldRegistry.withdraw(key);
        require(_stateOf(0) == ValidatorState.Gone && !registry.bonded(key), "gone");
    }

    function test_evidence_of_an_earlier_era_slashes_all_stake() external onBoth {
        Wallet memory w = _wallet(0);
        _fund();
        registry.stake{value: 1 ether}(w.addr);
        bytes memory first = _signedVote(w, "a");
        bytes memory evidence = bytes.concat(hex"02", first, _signedVote(w, "b"));
        _wait(HALT);
        _startEra();
        bytes memory again = bytes.concat(hex"02", first, _signedVote(w, "b"));
        CHEATS.expectRevert(IRegistry.NotEquivocation.selector);
        registry.slash(again); // signing again in a new era is no evidence
        CHEATS.expectRevert(IRegistry.NotEquivocation.selector);
        registry.slashInEra(1, evidence);
        CHEATS.prank(address(0xbeef));
        registry.slash(evidence);
        // The registry that an upgrade from release 0.1 gives is release 0.2's, which pays a tenth.
        require(address(0xbeef).balance == (datedAbsence ? 0.008 ether : 0.4 ether), "of both parts");
        require(_stateOf(0) == ValidatorState.Slashed && _active().length == 3, "still active");
        CHEATS.expectRevert(IRegistry.AlreadySlashed.selector);
        registry.slashInEra(0, evidence);
    }
}

contract EvictionTest is ValidatorsBase {
    function test_eviction_one_signature_short() external onBoth {
        _progress();
        _evict(3, 0x3, _tooFew(6, 9));
        _evict(3, 0x7, "");
        require(_stateOf(3) == ValidatorState.Leaving, "not evicted");
        _evict(3, 0x7, abi.encodeWithSelector(IRegistry.NotAMember.selector));
    }

    function test_signatures_count_once_and_for_one_set_and_member() external onBoth {
        _progress();
        address target = _wallet(3).addr;
        bytes memory one = _absent(3, 0x1);
        CHEATS.expectRevert(IRegistry.SignerOrder.selector);
        registry.evict(target, bytes.concat(one, one, one));
        bytes memory other = _absent(2, 0x7);
        CHEATS.expectPartialRevert(IRegistry.NotASigner.selector);
        registry.evict(target, other);
        bytes memory stale = _absent(3, 0x7);
        _join(_wallet(50), 1);
        _evict(50, FOUNDERS, abi.encodeWithSelector(IRegistry.NotAMember.selector));
        registry.seal(_active());
        if (!datedAbsence) CHEATS.expectPartialRevert(IRegistry.NotASigner.selector);
        registry.evict(target, stale);
    }

    /// Offline newcomers have reached a third, because nobody evicted them in time.
    function test_a_halted_chain_evicts_with_a_majority_and_restarts() external onBoth {
        _join(_wallet(50), 3);
        _wait(3 * DAY);
        _join(_wallet(51), 3);
        registry.seal(_active());
        _finishEpoch();
        _progress();
        _wait(HALT - 1);
        _evict(50, FOUNDERS, _tooFew(12, 13));
        _wait(1);
        _evict(50, 0x7, _tooFew(9, 10));
        _evict(50, FOUNDERS, "");
        _evict(51, FOUNDERS, "");
        _reseal();
        _startEra();
        require(_seats().length == 4, "the founders sign");
        _progress();
    }

    function test_newcomers_cannot_evict_until_they_are_of_long_standing() external onBoth {
        _fund();
        _join(_wallet(50), 4);
        for (uint256 i = 0; i < 2; ++i) {
            _wait(3 * DAY);
            registry.stake{value: 5 ether}(_wallet(50).addr);
        }
        registry.seal(_active());
        _wait(21 * DAY - 1);
        _evict(0, NEWCOMER, _tooFew(0, 7));
        _wait(1);
        _evict(0, NEWCOMER, "");
    }

    function test_who_is_paid_out_has_no_say() external {
        _deploy(true);
        address key = _wallet(0).addr;
        oldRegistry.unstake(key);
        _wait(21 * DAY);
        oldRegistry.withdraw(key);
        _evict(3, 0x7, _tooFew(6, 7));
        Batch memory last = _lastProven();
        bytes memory signatures = _signEra(0xf);
        CHEATS.expectRevert(abi.encodeWithSelector(IRegistry.PaidOut.selector, key));
        chain.startEra(last, 0xf, signatures);
    }

    function test_the_timelock_evicts_but_not_in_a_fault_freeze() external onBoth {
        address target = _wallet(3).addr;
        _faultFreeze();
        _evict(3, 0x7, abi.encodeWithSelector(IRegistry.ChainFrozen.selector));
        _resume();
        CHEATS.prank(GOVERNOR);
        registry.evict(target, "");
        require(_stateOf(3) == ValidatorState.Leaving, "not evicted");
    }
}
