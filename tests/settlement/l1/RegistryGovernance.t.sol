// SPDX-License-Identifier: Apache-2.0
// solc: unoptimized
pragma solidity 0.8.37;

import {Bytes} from "@openzeppelin/contracts/utils/Bytes.sol";
import {Batch, IChain} from "../../../settlement/contracts/chain/IChain.sol";
import {IRegistry, ValidatorState} from "../../../settlement/contracts/chain/IRegistry.sol";
import {Registry, Seat} from "../../../settlement/contracts/chain/Registry.sol";
import {CHEATS, Wallet} from "./Cheats.sol";
import {ValidatorsBase} from "./ValidatorsBase.sol";

/// Half of the evidence that `slashBatches` takes.
struct BatchSignature {
    Batch batch;
    bytes32 setHash;
    bytes32 r;
    bytes32 vs;
}

/// Admission, resets, evictions and successors, on a new chain and in the successor of an upgraded chain's registry.
contract RegistryGovernanceTest is ValidatorsBase {
    address private constant GATEKEEPER = address(0x6a7e);

    function _live() private returns (Registry) {
        if (!datedAbsence) _replaceRegistry(_stakedSuccessor(3));
        _fund();
        return registry;
    }

    function _above(uint256 weight, uint256 most) private pure returns (bytes memory) {
        return abi.encodeWithSelector(IRegistry.NotAppointed.selector, weight, most);
    }

    function _refuseTopUp(address who, uint256 most) private {
        CHEATS.expectRevert(_above(registry.validatorOf(who).weight + 1, most));
        registry.stake{value: 1 ether}(who);
    }

    // ---- admission

    function test_no_top_up_above_the_admission() external onAll {
        _govern(address(_live()), abi.encodeCall(Registry.setGatekeeper, (GATEKEEPER)));
        address who = _wallet(50).addr;
        _refused(50, 1, address(0), abi.encodePacked(IRegistry.NotAdmitted.selector));
        CHEATS.prank(GATEKEEPER);
        registry.appoint(who, 6);
        _refused(50, 7, address(0), _above(7, 6));
        _refused(50, 6, address(0), _exceeds(6, 4));
        _join(_wallet(50), 4);
        _wait(3 * DAY);
        registry.stake{value: 2 ether}(who);
        _refuseTopUp(who, 6);
        _refuseTopUp(_wallet(0).addr, registry.appointed(_wallet(0).addr));
    }

    function test_an_admission_without_a_weight_ends_at_a_third_of_the_others() external onAll {
        _govern(address(_live()), abi.encodeCall(Registry.setGatekeeper, (GATEKEEPER)));
        address who = _wallet(50).addr;
        CHEATS.prank(GATEKEEPER);
        registry.admit(who, true);
        _join(_wallet(50), 1);
        registry.stake{value: 3 ether}(who);
        _wait(3 * DAY);
        CHEATS.prank(GATEKEEPER);
        registry.admit(who, true);
        _refuseTopUp(who, 4);
    }

    function test_the_timelock_takes_a_bought_quorum_back() external onAll {
        Registry r = _live();
        _seat(_wallet(51));
        Seat[] memory seats = _seatsOf(5, 2);
        _join(_wallet(50), 4);
        address buyer = _wallet(50).addr;
        while (r.validatorOf(buyer).weight <= 24) {
            _wait(3 * DAY);
            r.stake{value: _available() * 1 ether}(buyer);
        }
        _reseal();
        CHEATS.expectRevert(IRegistry.Unauthorized.selector);
        r.reset(GATEKEEPER, seats);
        _govern(address(r), abi.encodeCall(r.reset, (GATEKEEPER, seats)));
        (, uint64 weight) = r.sets(r.setCount() - 1);
        require(weight == 8 && _stateOf(50) == ValidatorState.Leaving, "not reset");
        _refused(52, 1, address(0), abi.encodePacked(IRegistry.NotAdmitted.selector));
        _refused(51, 3, address(0), _above(3, 2));
        require(_available() == 0, "an allowance is left");
        _register(_wallet(51), 2 ether, address(0));
    }

    function test_the_ousted_quorum_cannot_defeat_a_reset() external onAll {
        Registry r = _live();
        _govern(address(r), abi.encodeCall(r.appoint, (_wallet(50).addr, 1)));
        for (uint256 i = 0; i < 2; ++i) {
            _govern(address(r), abi.encodeCall(r.evict, (wallets[i].addr, "")));
        }
        _ask(0);
        _escape();
        _govern(address(r), abi.encodeCall(r.reset, (GATEKEEPER, _seatsOf(3, 2))));
        _govern(address(chain), abi.encodeCall(chain.closeEra, ()));
        bytes memory signatures = _signRestart(FOUNDERS, true, uint64(time));
        CHEATS.expectRevert(IRegistry.SetRevoked.selector);
        chain.restart(true, uint64(time), FOUNDERS, signatures);
        CHEATS.expectRevert(IRegistry.SetRevoked.selector);
        r.evict(wallets[2].addr, "");
        address[] memory alone = _active();
        CHEATS.expectRevert(abi.encodeWithSelector(IRegistry.SeatsNotStaked.selector, 2, 5));
        r.seal(alone);
        _refused(50, 1, address(0), abi.encodePacked(IRegistry.NotAdmitted.selector));
        _register(wallets[0], 0, address(0));
        _register(wallets[1], 0, address(0));
        r.seal(_active());
        _restart(true);
        require(_seats().length == 3 && r.olderSet() == seated && address(r).balance == 12 ether, "the seats sign");
    }

    function test_a_stranger_does_not_choose_the_weight_of_a_named_key() external onAll {
        Registry r = _live();
        for (uint256 i = 0; i < 4; ++i) {
            r.unstake(wallets[i].addr);
        }
        for (uint256 i = 0; i < 2; ++i) {
            Wallet memory w = _wallet(50 * i);
            _govern(address(r), abi.encodeCall(r.admit, (w.addr, true)));
            (bytes32 sigR, bytes32 vs) = CHEATS.signCompact(w.privateKey, r.registration(address(this)));
            CHEATS.deal(USER, 1 ether);
            CHEATS.expectRevert(i == 0 ? IRegistry.KeyUsed.selector : IRegistry.Unauthorized.selector);
            CHEATS.prank(USER);
            r.register{value: 1 ether}(
                address(this), bytes32(w.publicKeyX), bytes32(w.publicKeyY), sigR, vs, address(0)
            );
        }
    }

    // ---- absence

    function test_absence_counts_on_its_day_and_the_next_whatever_is_sealed() external onAll {
        Registry r = _live();
        (bytes memory first, bytes memory second) = (_absent(0, FOUNDERS), _absent(1, FOUNDERS));
        (address a, address b) = (_wallet(0).addr, _wallet(1).addr);
        _join(_wallet(50), 1);
        r.seal(_sealable());
        _wait(2 * DAY - (time - HOUR) % DAY - HOUR - 1);
        r.evict(a, first);
        _wait(1);
        CHEATS.expectPartialRevert(IRegistry.NotASigner.selector);
        r.evict(b, second);
        _evict(1, FOUNDERS, "");
    }

    function _sealable() private returns (address[] memory) {
        _wait(HOUR);
        return _active();
    }

    // ---- double certificates

    function _signature(uint256 wallet, uint64 number, bytes32 state) private returns (BatchSignature memory s) {
        (s.batch.number, s.batch.postState, s.setHash) = (number, state, bytes32(time));
        (s.r, s.vs) = CHEATS.signCompact(_wallet(wallet).privateKey, _attest(0, s.setHash, _hash(s.batch)));
        _wait(1);
    }

    function _noEvidence(uint64 era, BatchSignature memory a, BatchSignature memory b) private {
        Registry r = _live();
        CHEATS.expectRevert(IRegistry.NotEquivocation.selector);
        r.slashBatches(era, abi.encode(a, b));
    }

    function test_two_batches_of_one_number_are_slashed_also_in_a_later_era() external onAll {
        Registry r = _live();
        BatchSignature memory a = _signature(0, 5, "a");
        bytes memory pair = abi.encode(a, _signature(0, 5, "b"));
        _noEvidence(0, a, _signature(0, 5, "a"));
        _noEvidence(0, a, _signature(0, 6, "b"));
        _noEvidence(0, a, _signature(1, 5, "b"));
        for (uint256 length = pair.length - 96; length < pair.length; length += 19) {
            (bool taken,) = address(r).call(abi.encodeCall(r.slashBatches, (0, Bytes.slice(pair, 0, length))));
            require(!taken, "cut short");
        }
        _wait(DAY);
        _restart(true);
        for (uint64 era = 0; era < 3; ++era) {
            _noEvidence(era, a, _signature(0, 5, "b"));
        }
        CHEATS.prank(USER);
        r.slashBatches(0, pair);
        require(_stateOf(0) == ValidatorState.Slashed, "not slashed");
        // Release 0.3's registry takes everything, and pays a tenth.
        (bool today,) = address(r).staticcall(abi.encodeCall(r.penalties, ()));
        require(today ? r.penalty(_wallet(0).addr) == 2.25 ether : address(r).balance == 9 ether, "penalty");
        require(USER.balance == (today ? 0.006 ether : 0.3 ether), "the reporter's");
        CHEATS.expectRevert(IRegistry.AlreadySlashed.selector);
        r.slashBatches(0, pair);
    }

    // ---- replacement

    function test_a_successor_takes_only_its_seats_with_their_old_owners() external onAll {
        Registry next = _createSuccessor(_seatsOf(4, 3));
        Wallet memory w = _wallet(0);
        (bytes32 r, bytes32 vs) = CHEATS.signCompact(w.privateKey, next.registration(USER));
        _fund();
        CHEATS.expectRevert(abi.encodeWithSelector(IRegistry.OtherOwner.selector, this));
        next.register{value: 3 ether}(USER, bytes32(w.publicKeyX), bytes32(w.publicKeyY), r, vs, address(0));
        Registry own = registry;
        registry = next;
        _refused(50, 1, address(0), abi.encodePacked(IRegistry.NotAdmitted.selector));
        _refused(0, 4, address(0), _above(4, 3));
        registry = own;
        _stakeIn(next, _wallet(0), 3);
        _stakeIn(next, _wallet(1), 3);
        CHEATS.expectRevert(abi.encodeWithSelector(IRegistry.SeatsNotStaked.selector, 6, 9));
        CHEATS.prank(GOVERNOR);
        chain.replaceRegistry(next);
        _stakeIn(next, _wallet(2), 3);
        CHEATS.expectRevert(IChain.Unauthorized.selector);
        chain.replaceRegistry(next);
        Registry old = _replaceRegistry(next);
        require(next.setCount() == old.setCount() + 1 && next.ownerOf(_wallet(3).addr) == address(this), "continued");
        CHEATS.expectRevert(IRegistry.Unauthorized.selector);
        CHEATS.prank(GOVERNOR);
        chain.replaceRegistry(next);
        _stakeIn(next, _wallet(3), 3);
    }

    function test_old_stake_leaves_after_further_seals_once_its_batches_are_final() external {
        _useRelease(2);
        _deployNew();
        _replaceCode();
        address[] memory members = _members();
        Registry old = _replaceRegistry(_stakedSuccessor(2));
        for (uint256 i = 0; i < 3; ++i) {
            old.stake{value: 1 ether}(members[1]);
            _wait(HOUR);
            old.seal(members);
        }
        old.unstake(members[0]);
        _wait(21 * DAY);
        CHEATS.expectRevert(IRegistry.Locked.selector);
        old.withdraw(members[0]);
        _retireOlderSets();
        old.withdraw(members[0]);
        require(seated == 1 && address(old).balance == 12 ether, "paid");
    }

    function test_a_quorum_that_ignores_the_successor_loses_the_era() external onAll {
        delete wallets;
        for (uint256 i = 50; i < 54; ++i) {
            _seat(_wallet(i));
        }
        _replaceRegistry(_stakedSuccessor(2));
        _govern(address(chain), abi.encodeCall(chain.closeEra, ()));
        _restart(true);
        _settle(_next());
        require(_seats()[0] == wallets[0].addr, "the old set signs");
    }

    function test_carried_stake_is_still_slashed_for_an_earlier_era() external {
        _deploy(true);
        bytes memory evidence = bytes.concat(hex"02", _signedVote(_wallet(0), "a"), _signedVote(_wallet(0), "b"));
        Registry old = _replaceRegistry(_stakedSuccessor(3));
        _wait(DAY);
        _restart(true);
        old.slash(evidence);
        require(address(oldRegistry).balance == 9 ether, "not slashed");
    }
}
