// SPDX-License-Identifier: Apache-2.0
// solc: unoptimized
pragma solidity 0.8.37;

import {IAccessControl} from "@openzeppelin/contracts/access/IAccessControl.sol";
import {TimelockController} from "@openzeppelin/contracts/governance/TimelockController.sol";
import {Initializable} from "@openzeppelin/contracts/proxy/utils/Initializable.sol";
import {Council, CouncilConfig, CouncilSetup} from "../../../settlement/contracts/chain/Council.sol";
import {Batch, IChain, Setup} from "../../../settlement/contracts/chain/IChain.sol";
import {Scheduler} from "../../../settlement/contracts/chain/Scheduler.sol";
import {TeeFactor} from "../../../settlement/contracts/chain/TeeFactor.sol";
import {CHEATS, create} from "./Cheats.sol";
import {Governing} from "./Governing.sol";

/// An upgrade replaces council, scheduler and TEE factor, whatever state the deployment is in.
contract ReplacementTest is Governing {
    bytes32 private constant CODE = 0x360894a13ba1a3210667c828492db98dca3e2076cc3735a920a3ca505d382bbc; // ERC-1967
    bytes4 private constant NOT_PENDING = TimelockController.TimelockUnexpectedOperationState.selector;

    function _codeOf(address proxy) private view returns (address) {
        return address(uint160(uint256(CHEATS.load(proxy, CODE))));
    }

    // ---- the council's state

    function test_during_a_freeze_of_payouts() external fromRelease(2) {
        Batch memory b = _advance(_next());
        _prove(b);
        _wait(DAY);
        council.freezeLong(NEVER, 0x1ff, _councilSign(9, council.digest(Council.Kind.FreezeLong, address(0), 0, NEVER)));
        _freezeShort(0);
        _wait(DAY);
        _replaceCode();
        require(council.frozenUntil() == time + 6 days && council.nextLongFreeze() == time + 29 days, "freeze");
        _freezeShort(Council.CoolingDown.selector);
        CHEATS.expectRevert(IChain.CouncilFrozen.selector);
        _finalize(b);
        _wait(6 days);
        _finalize(b);
    }

    function test_during_a_round() external fromRelease(2) {
        _ask(0);
        _wait(OVERDUE);
        chain.escape();
        Batch memory b = _escapeBatch();
        _wait(1 hours);
        _replaceCode();
        _settleEscape(b, USER);
        require(chain.finalAt(b.number) == time + 7 days, "not an escape");
    }

    function test_during_a_fault() external fromRelease(1) {
        _proveFault();
        uint256 since = release == 3 ? time : 0; // earlier releases record none
        _wait(DELAY);
        _upgradeRelease();
        require(council.faultSince() == since && council.inEmergency() == (since != 0), "fault");
        _listing(7);
        _scheduleAs(address(this), DELAY, 0);
        for (uint256 i = 0; i < 2; ++i) {
            CHEATS.prank(USER);
            council.noteFreeze(CHAIN_ID);
        }
        require(council.frozenChains() == 1 && council.inEmergency(), "the frozen chain");
        _wait(DELAY);
        _execute(Scheduler.NotApproved.selector);
        if (since != 0) {
            CHEATS.expectPartialRevert(IChain.FaultStands.selector);
            _resume();
        }
        _repairAndResume();
        require(!council.inEmergency() && council.frozenChains() == 0, "the emergency goes on");
        _settle(_next());
    }

    function test_in_stage_2() external {
        _deployRelease(3);
        _govern(address(council), abi.encodeCall(council.setStrict, (true)));
        _replaceCode();
        _freezeShort(Scheduler.NoFault.selector);
        _proveFault();
        _freezeShort(0);
    }

    /// The new council is created a whole delay before the operation runs.
    function test_the_state_is_read_when_the_operation_runs() external fromRelease(2) {
        CouncilSetup memory none;
        CouncilConfig memory c = CouncilConfig(GOVERNOR, verifiers, messages, address(0), address(council), 1, 1, 1);
        bytes memory call = abi.encodeCall(Council.initialize, (none));
        Council next = Council(
            create("TransparentUpgradeableProxy", abi.encode(create("Council", abi.encode(c)), GOVERNOR, call))
        );
        _freezeShort(0);
        _proveFault();
        // The chain would not tell this council of its `resume`.
        next.noteFreeze(CHAIN_ID);
        _repairAndResume();
        address[] memory members = _councilMembers();
        members[11] = USER;
        _govern(address(council), abi.encodeCall(council.setMembers, (members)));
        CHEATS.expectRevert(Council.Unauthorized.selector);
        next.takeOver();
        _govern(address(next), abi.encodeCall(next.takeOver, ()));
        require(next.frozen() && next.members()[11] == USER && next.entryOf(2) == 9, "copied");
        require(next.faultCount() == (release == 3 ? 1 : 0) && next.frozenChains() == 0, "faults");
        CHEATS.expectRevert(Council.Unauthorized.selector);
        CHEATS.prank(GOVERNOR);
        next.takeOver();
    }

    function test_nobody_else_sets_the_council_up() external onAll {
        CouncilSetup memory setup;
        Council code = Council(_codeOf(address(council)));
        CHEATS.expectRevert(Initializable.InvalidInitialization.selector);
        council.initialize(setup);
        CHEATS.expectRevert(Initializable.InvalidInitialization.selector);
        code.initialize(setup);
        CHEATS.expectRevert(Council.Unauthorized.selector);
        council.setScheduler(Scheduler(USER));
    }

    // ---- operations of the old scheduler

    /// The old scheduler needs no role for that, since the timelock lets anybody execute.
    function _executeOld(Scheduler old, bytes4 reason) private {
        if (reason != 0) CHEATS.expectPartialRevert(reason);
        CHEATS.prank(USER);
        old.executeBatch(_targets, _values, _payloads, _predecessor, 0);
    }

    /// An operation that works under any council.
    function _disabling() private returns (bytes32) {
        _begin();
        _call(address(verifiers), abi.encodeCall(verifiers.disable, (1)));
        return _id();
    }

    function test_an_unapproved_old_operation_does_not_run_in_the_upgrades_block() external {
        _deployRelease(3);
        (Council old, Scheduler scheduler) = (council, _scheduler());
        _proveFault();
        bytes32 id = _disabling();
        _scheduleAndWait();
        _replaceCode();
        _executeOld(scheduler, Scheduler.NotApproved.selector);
        _execute(NOT_PENDING);
        _decide(Council.Kind.Approve, 9, Scheduler.NothingToApprove.selector);
        bytes memory signatures = _councilSign(9, old.decisionDigest(Council.Kind.Approve, id, NEVER));
        CHEATS.expectPartialRevert(IChain.BadSignature.selector);
        old.approve(id, NEVER, 0x1ff, signatures);
        // This is why the old council keeps twelve members.
        _govern(address(old), abi.encodeCall(old.setMembers, (new address[](0))));
        _executeOld(scheduler, 0);
    }

    function test_anybody_cancels_an_old_operation_which_would_miss_a_later_emergency() external {
        _deployRelease(3);
        Scheduler old = _scheduler();
        bytes32 id = _disabling();
        _scheduleAs(address(this), DELAY, 0);
        _replaceCode();
        _proveFault();
        _wait(DELAY);
        require(council.inEmergency() && !old.needsApproval(id), "the old scheduler sees it");
        _as(USER, 0).cancelPrevious(id);
        _executeOld(old, NOT_PENDING);
        _as(USER, NOT_PENDING).cancelPrevious(id);
        CHEATS.expectPartialRevert(IAccessControl.AccessControlUnauthorizedAccount.selector);
        old.scheduleBatch(_targets, _values, _payloads, 0, 0, DELAY);
        // Scheduled anew, it is under the rules and out of a stranger's reach.
        _scheduleAndWait();
        _as(USER, NOT_PENDING).cancelPrevious(id);
        _execute(Scheduler.NotApproved.selector);
        _decide(Council.Kind.Approve, 9, 0);
        _execute(0);
    }

    function test_an_operation_that_is_scheduled_again_does_not_run_twice() external {
        _deployRelease(3);
        Scheduler old = _scheduler();
        _call(USER, "");
        _scheduleAs(address(this), DELAY, 0);
        _replaceCode();
        _scheduleAndWait();
        _execute(0);
        _executeOld(old, NOT_PENDING);
    }

    function test_a_stranger_cancels_no_other_operation() external onAll {
        bytes32 id = _listing(7);
        _scheduleAndWait();
        (bytes32 batch,,,,,) = _scheduler().operations(id);
        _as(USER, Scheduler.UnknownOperation.selector).cancelPrevious(id);
        _as(USER, Scheduler.UnknownOperation.selector).cancelPrevious(batch);
        _execute(0);
    }

    function test_a_stranger_cannot_cancel_the_upgrade_through_its_scheduler() external {
        _deployRelease(3);
        bytes32 id = _listing(7);
        _scheduleAndWait();
        Scheduler next = Scheduler(create("Scheduler", abi.encode(GOVERNOR, USER, 0, _scheduler())));
        CHEATS.expectPartialRevert(IAccessControl.AccessControlUnauthorizedAccount.selector);
        next.cancelPrevious(id);
    }

    function test_an_old_operation_that_has_run_stays_done() external {
        _deployRelease(3);
        bytes32 id = _disabling();
        _scheduleAndWait();
        _execute(0);
        _replaceCode();
        _scheduleAs(address(this), DELAY, Scheduler.OperationExists.selector);
        _predecessor = id;
        _listing(7);
        _scheduleAndWait();
        _execute(0);
    }

    function test_operations_in_the_timelock_itself_are_executed_or_cancelled() external {
        _deployRelease(2);
        bytes32 first = _listing(7);
        TIMELOCK.scheduleBatch(_targets, _values, _payloads, 0, 0, DELAY);
        bytes32 second = _listing(8);
        TIMELOCK.scheduleBatch(_targets, _values, _payloads, 0, 0, DELAY);
        _replaceCode();
        _wait(DELAY);
        _as(USER, IAccessControl.AccessControlUnauthorizedAccount.selector).cancel(first);
        _scheduler().cancel(first);
        _execute(0);
        require(!TIMELOCK.isOperation(first) && TIMELOCK.isOperationDone(second), "passed through");
    }

    /// The commands refuse this order, since the repair lists its entry in the old council's table.
    function test_a_repair_that_is_pending_at_the_upgrade_is_cancelled_and_repeated() external {
        _deployRelease(3);
        Scheduler old = _scheduler();
        _proveFault();
        bytes32 id = _repair();
        _scheduleAndWait();
        _decide(Council.Kind.Approve, 9, 0);
        _replaceCode();
        uint256 pending = CHEATS.snapshotState();
        _executeOld(old, 0);
        require(!chain.status().frozen && !verifiers.usable(council.entryOf(2)), "the order does no harm");
        CHEATS.revertToState(pending);
        _as(USER, 0).cancelPrevious(id);
        _executeOld(old, NOT_PENDING);
        _repair();
        _scheduleAndWait();
        _decide(Council.Kind.Approve, 9, 0);
        _execute(0);
        _settle(_next());
    }

    function test_a_repair_before_the_upgrade_holds() external fromRelease(2) {
        _proveFault();
        _repairAndResume();
        _replaceCode();
        council.noteFreeze(CHAIN_ID);
        require(!council.inEmergency() && council.entryOf(2) == 9, "repaired");
        _settle(_next());
    }

    // ---- the TEE factor

    function _tee(bytes memory call) private {
        _govern(address(council.teeFactor()), call);
    }

    function _admitted(bytes32 x, bytes32 y) private view returns (uint64) {
        return council.teeFactor().admitted(keccak256(abi.encode(x, y)));
    }

    function test_flags_and_admissions_carry_over() external fromRelease(2) {
        TeeFactor old = council.teeFactor();
        _tee(abi.encodeCall(TeeFactor.admitMeasurement, ("ended")));
        _tee(abi.encodeCall(TeeFactor.admitMeasurement, ("standing")));
        _tee(abi.encodeCall(TeeFactor.revoke, (1)));
        _tee(abi.encodeCall(TeeFactor.setRequired, (address(chain), true)));
        _replaceCode();
        TeeFactor factor = council.teeFactor();
        require(factor != old && factor.council() == address(council), "not replaced");
        require(_admitted("ended", 0) == 0 && _admitted("standing", 0) == 2, "admissions");
        require(factor.lastAdmission("platform") == 0 && !factor.required(USER), "invented");
        Batch memory b = _advance(_next());
        _prove(b);
        require(chain.finalAt(b.number) == time + 7 days, "the factor is off");
        bytes memory signatures = _councilSign(9, council.digest(Council.Kind.TeeOff, address(chain), 0, NEVER));
        council.teeOff(address(chain), NEVER, 0x1ff, signatures);
        require(chain.finalAt(b.number) == time + DAY / 2, "the factor is on");
    }

    function test_flags_carry_over_two_upgrades() external {
        _deployRelease(2);
        _tee(abi.encodeCall(TeeFactor.setRequired, (address(chain), true)));
        _tee(abi.encodeCall(TeeFactor.setRequired, (USER, true)));
        _useRelease(3);
        CouncilSetup memory none;
        _buildCouncil(none);
        _tee(abi.encodeCall(TeeFactor.setRequired, (USER, false)));
        _replaceCode();
        require(council.teeFactor().required(address(chain)) && !council.teeFactor().required(USER), "flags");
    }

    function test_each_platforms_last_admission_carries_over() external {
        _deployRelease(3);
        _tee(abi.encodeCall(TeeFactor.admitPlatformKey, ("standing", 0, "a", "y", 0, 0)));
        _tee(abi.encodeCall(TeeFactor.admitPlatformKey, ("ended", 0, "b", "y", 0, 0)));
        _tee(abi.encodeCall(TeeFactor.revoke, (2)));
        _tee(abi.encodeCall(TeeFactor.admitPlatform, ("b", "y", 0, 0)));
        _replaceCode();
        TeeFactor factor = council.teeFactor();
        CHEATS.expectRevert(abi.encodeWithSelector(TeeFactor.AdmissionOutdated.selector, 1));
        CHEATS.prank(GOVERNOR);
        factor.admitPlatformKey("standing", 0, "c", "y", 0, 0);
        require(_admitted("a", "y") == 1 && _admitted("b", "y") == 3, "before");
        _tee(abi.encodeCall(TeeFactor.admitPlatformKey, ("standing", 1, "c", "y", 0, 0)));
        _tee(abi.encodeCall(TeeFactor.admitPlatformKey, ("ended", 2, "d", "y", 0, 0)));
        require(_admitted("a", "y") == 0 && _admitted("b", "y") == 0, "an old key stands");
        require(factor.lastAdmission("standing") == 4 && factor.lastAdmission("ended") == 5, "after");
    }

    function test_a_platforms_last_key_is_found_after_two_replacements() external {
        _deployRelease(3);
        _tee(abi.encodeCall(TeeFactor.admitPlatformKey, ("platform", 0, "a", "y", 0, 0)));
        _tee(abi.encodeCall(TeeFactor.admitPlatform, ("a", "y", 0, 0)));
        _replaceCode();
        TeeFactor third = TeeFactor(create("TeeFactor", abi.encode(GOVERNOR, council)));
        _govern(address(council), abi.encodeCall(Council.setTeeFactor, (third)));
        require(_admitted("a", "y") == 2, "before");
        _tee(abi.encodeCall(TeeFactor.admitPlatformKey, ("platform", 1, "b", "y", 0, 0)));
        require(_admitted("a", "y") == 0 && _admitted("b", "y") == 3, "the old key stands");
    }

    /// A platform's key changes with each microcode, and the upgrade is one transaction of at most 2^24 gas.
    /// forge-config: default.isolate = true
    function test_admissions_that_have_ended_cost_the_upgrade_little() external {
        _deployRelease(3);
        for (uint64 i = 0; i < 50; ++i) {
            _tee(abi.encodeCall(TeeFactor.admitPlatformKey, ("platform", i, bytes32(uint256(i + 1)), "y", 0, 0)));
        }
        (TeeFactor old, TeeFactor factor) = (council.teeFactor(), TeeFactor(create("TeeFactor", abi.encode(0, this))));
        factor.takeOver(old);
        require(CHEATS.lastCallGas().gasTotalUsed < 50 * 20_000, "over 20,000 gas for each");
    }

    // ---- functions that have successors. tests/compat/test_released.py compares the whole ABIs.

    function test_prove_startEra_and_proveFault() external onAll {
        _prove(_advance(_current()));
        _wait(DAY);
        _startEra();
        _proveFault();
        require(chain.era() == 1 && council.faultSince() == time, "era and fault");
    }

    /// On a further chain with the deployment's code, since `commit` takes only batches of version 1.
    function test_start_startWith_and_commit() external onAll {
        bytes memory call = abi.encodeCall(IChain.initialize, (address(this)));
        chain = IChain(create("TransparentUpgradeableProxy", abi.encode(_codeOf(address(chain)), GOVERNOR, call)));
        delete batches;
        version = 1;
        for (uint256 i = 0; i < 2; ++i) {
            uint256 before = CHEATS.snapshotState();
            if (i == 0) chain.start(genesis, registry);
            else chain.startWith(genesis, registry, Setup(1, 5000));
            _commit(_next());
            require(chain.status().committed == 1 && chain.inboxRate() == (i == 0 ? 30_000 : 5000), "started");
            CHEATS.revertToState(before);
        }
    }
}
