// SPDX-License-Identifier: Apache-2.0
// solc: unoptimized
pragma solidity 0.8.37;

import {Entry, IBridge, Message} from "../../../settlement/contracts/bridge/IBridge.sol";
import {Batch, IChain} from "../../../settlement/contracts/chain/IChain.sol";
import {IRegistry} from "../../../settlement/contracts/chain/IRegistry.sol";
import {IRewards} from "../../../settlement/contracts/chain/IRewards.sol";
import {Rewards} from "../../../settlement/contracts/chain/Rewards.sol";
import {CHEATS, Wallet} from "../l1/Cheats.sol";
import {BridgeWorld} from "./BridgeWorld.sol";
import {OddToken, createMock} from "./Mocks.sol";

/// The next time that it is paid, it makes a call.
contract Reentrant {
    bool public called;
    bool public accepted;
    bytes public answer;
    address private _target;
    uint256 private _value;
    bytes private _data;

    function arm(address target, uint256 value, bytes calldata data) external {
        (_target, _value, _data, called) = (target, value, data, false);
    }

    receive() external payable {
        if (called || _target == address(0)) return;
        called = true;
        (accepted, answer) = _target.call{value: _value}(_data);
    }
}

/// Whoever is paid calls back before the payment returns. Slither does not see most of these calls, and halmos's checks
/// assume that none does harm. Bridge.t.sol re-enters deposits of tokens, and Transfers.t.sol relays and deliveries.
contract ReentryTest is BridgeWorld {
    bytes4 private constant GUARD = bytes4(keccak256("ReentrancyGuardReentrantCall()"));
    uint64 private constant OTHER_CHAIN = 77;

    Reentrant private payee;

    function setUp() external {
        payee = new Reentrant();
    }

    /// The payee makes a call, with ether that it gets for that.
    function _run(address target, uint256 value, bytes memory call) private {
        CHEATS.deal(address(payee), address(payee).balance + value);
        CHEATS.recordLogs();
        CHEATS.prank(address(payee));
        (bool done, bytes memory reason) = target.call{value: value}(call);
        assembly ("memory-safe") {
            if iszero(done) { revert(add(reason, 32), mload(reason)) }
        }
    }

    /// The payee makes a call, and makes it again when it is paid. Returns what it has gained.
    function _refusedAgain(address target, uint256 value, bytes memory call, bytes4 reason) private returns (uint256) {
        uint256 before = address(payee).balance;
        payee.arm(target, 0, call);
        _run(target, value, call);
        _requireRefused(reason);
        return address(payee).balance - before;
    }

    function _requireRefused(bytes4 reason) private view {
        require(payee.called(), "it was not paid");
        require(!payee.accepted() && bytes4(payee.answer()) == reason, "the call back was not refused");
    }

    // ---- the bridge

    function test_an_ether_withdrawal_pays_once() external onAll {
        _ask(5 ether);
        _withdrawEther(address(payee), 1 ether);
        _withdrawEther(address(payee), 2 ether);
        Message[] memory m = _finalMessages();
        require(_refusedAgain(address(bridge), 0, abi.encodeCall(IBridge.withdraw, (m[0])), GUARD) == 1 ether, "sum");
        bytes memory redirect = abi.encodeCall(IBridge.withdrawTo, (m[1], address(payee)));
        require(_refusedAgain(address(bridge), 0, redirect, GUARD) == 2 ether, "redirected sum");
    }

    function test_an_ether_refund_pays_once() external onAll {
        Entry[2] memory e;
        for (uint256 i = 0; i < 2; ++i) {
            _run(address(chain), 1 ether + FEE, abi.encodeCall(IChain.submit, (0, FRIEND, 1 ether, 21000, "")));
            _fail(e[i] = _requested());
        }
        Message[] memory m = _finalMessages();
        bytes memory claim = abi.encodeCall(IBridge.claimFailed, (m[0], e[0]));
        require(_refusedAgain(address(bridge), 0, claim, GUARD) == 1 ether, "sum");
        claim = abi.encodeCall(IBridge.claimFailedTo, (m[1], e[1], address(payee)));
        require(_refusedAgain(address(bridge), 0, claim, GUARD) == 1 ether, "redirected sum");
    }

    /// Within a payment, another one would count as the token's fee, and a deposit would hide one.
    function test_a_token_can_neither_claim_nor_deposit_within_its_payment() external onAll {
        _createL2Bridge();
        OddToken token = OddToken(payable(createMock("OddToken")));
        token.mint(USER, 300);
        token.mint(address(token), 50);
        _execute(_depositToken(address(token), 200));
        Entry memory failed = _depositToken(address(token), 100);
        _withdrawToken(address(token), FRIEND, 10);
        _fail(failed);
        Message[] memory m = _finalMessages();

        token.callBack(address(bridge), abi.encodeCall(IBridge.claimFailed, (m[1], failed)));
        bridge.withdraw(m[0]);
        require(bytes4(token.answer()) == GUARD && token.balanceOf(USER) == 0, "a refund within a withdrawal");
        token.callBack(address(bridge), abi.encodeCall(IBridge.depositToken, (CHAIN_ID, address(token), USER, 50)));
        bridge.claimFailed(m[1], failed);
        require(bytes4(token.answer()) == GUARD && token.balanceOf(USER) == 100, "a deposit within a refund");
        require(bridge.balance(CHAIN_ID, address(token)) == 190 && token.balanceOf(address(bridge)) == 190, "backing");
    }

    /// `credit` has no guard.
    function test_a_deposit_within_a_withdrawal_is_credited() external onAll {
        _ask(5 ether);
        _withdrawEther(address(payee), 2 ether);
        Message memory m = _finalMessages()[0];
        uint256 before = bridge.balance(CHAIN_ID, ETHER);
        payee.arm(address(chain), 2 ether, abi.encodeCall(IChain.submit, (0, FRIEND, 1 ether, 21000, "")));
        bridge.withdraw(m);
        require(payee.accepted() && bridge.balance(CHAIN_ID, ETHER) == before - 1 ether, "balance");
        require(address(bridge).balance == before - 1 ether, "backing");
    }

    function test_the_bridge_returns_change_once() external onAll {
        _declareOther(1 ether);
        bytes memory call = abi.encodeCall(IBridge.payIn, (OTHER_CHAIN));
        require(_refusedAgain(address(bridge), 3 ether, call, GUARD) == 2 ether, "change of payIn");
        uint256 held = address(bridge).balance;
        _refusedAgain(address(bridge), FEE, abi.encodeCall(IBridge.createL2Bridge, (CHAIN_ID)), GUARD);
        OddToken token = OddToken(payable(createMock("OddToken")));
        token.mint(address(payee), 100);
        call = abi.encodeCall(IBridge.depositToken, (CHAIN_ID, address(token), USER, 50));
        _refusedAgain(address(bridge), FEE, call, GUARD);
        require(address(bridge).balance == held, "change came from the backing");
    }

    function test_fees_are_released_once() external onAll {
        _declareOther(2 ether);
        _run(address(bridge), 2 ether, abi.encodeCall(IBridge.payIn, (OTHER_CHAIN)));
        bytes memory call = abi.encodeCall(IBridge.releaseFees, (OTHER_CHAIN, 1 ether));
        require(_refusedAgain(address(bridge), 0, call, GUARD) == 1 ether, "sum");
        require(bridge.balance(OTHER_CHAIN, ETHER) == 1 ether, "balance");
    }

    /// A chain whose rewards go to the payee.
    function _declareOther(uint256 genesisEther_) private {
        _govern(address(messages), abi.encodeCall(messages.enroll, (OTHER_CHAIN, address(this))));
        _govern(address(bridge), abi.encodeCall(IBridge.declare, (OTHER_CHAIN, genesisEther_, address(payee))));
    }

    // ---- the inbox, which has no guard

    function test_a_request_within_the_change_is_one_of_its_own() external onAll {
        (uint64 first, uint256 fee) = (_requests(), chain.requestFee(21000));
        (uint256 fees, uint256 backing) = (address(chain).balance, bridge.balance(CHAIN_ID, ETHER));
        payee.arm(address(chain), 3 ether, abi.encodeCall(IChain.submit, (0, FRIEND, 2 ether, 21000, "")));
        _run(address(chain), 5 ether, abi.encodeCall(IChain.submit, (0, FRIEND, 1 ether, 21000, "")));
        require(abi.decode(payee.answer(), (uint64)) == first + 1 && _requests() == first + 2, "order");
        require(address(payee).balance == 2 ether - 2 * fee && address(chain).balance == fees + 2 * fee, "fees");
        require(bridge.balance(CHAIN_ID, ETHER) == backing + 3 ether, "mints");
    }

    /// `collectFees` takes the chain's whole balance, in which there must be no mint and no change by then.
    function test_fees_that_are_collected_within_the_change_are_only_fees() external onAll {
        _replaceRewards();
        uint256 fees = address(chain).balance + chain.requestFee(21000);
        payee.arm(address(chain), 0, abi.encodeCall(IChain.collectFees, ()));
        _run(address(chain), 5 ether, abi.encodeCall(IChain.submit, (0, FRIEND, 1 ether, 21000, "")));
        require(payee.accepted() && abi.decode(payee.answer(), (uint256)) == fees, "collected");
    }

    function test_request_fees_are_collected_once() external onAll {
        _ask(1 ether);
        _replaceRewards();
        uint256 fees = address(chain).balance;
        payee.arm(address(chain), 0, abi.encodeCall(IChain.collectFees, ()));
        _run(address(chain), 0, abi.encodeCall(IChain.collectFees, ()));
        require(payee.accepted() && abi.decode(payee.answer(), (uint256)) == 0, "collected again");
        require(fees != 0 && address(payee).balance == fees, "sum");
    }

    function _replaceRewards() private {
        CHEATS.mockCall(address(bridge), abi.encodeCall(IBridge.rewards, (CHAIN_ID)), abi.encode(payee));
    }

    // ---- Rewards

    function test_a_reward_is_paid_once() external onAll {
        _prepareRewards();
        rewards.distribute(CHAIN_ID, _finalProof(2 ether));
        uint256 owed = rewards.owed(address(payee));
        bytes memory call = abi.encodeCall(Rewards.claim, (address(payee)));
        require(_refusedAgain(address(rewards), 0, call, IRewards.NothingOwed.selector) == owed, "claim");
        rewards.distribute(CHAIN_ID, _finalProof(4 ether));
        call = abi.encodeCall(Rewards.claimFor, (address(payee)));
        require(_refusedAgain(address(rewards), 0, call, IRewards.NothingOwed.selector) == 1 ether, "claimFor");
    }

    /// `distribute` measures the contract's balance, which the claim is changing.
    function test_a_reward_that_is_distributed_within_a_claim_stays_owed() external onAll {
        _prepareRewards();
        rewards.distribute(CHAIN_ID, _finalProof(2 ether));
        payee.arm(address(rewards), 0, abi.encodeCall(Rewards.distribute, (CHAIN_ID, _finalProof(6 ether))));
        rewards.claimFor(address(payee));
        require(payee.accepted() && rewards.owed(address(payee)) == 2 ether, "owed");
        require(address(rewards).balance == 2 ether + rewards.earned(CHAIN_ID, 0), "backing");
    }

    /// The chain has ether, and no earlier proof is to be paid.
    function _prepareRewards() private {
        _ask(10 ether);
        (uint64 first, uint64 count) = chain.proofs();
        // The fixture's batch has no real cursor: this is the preimage of its state.
        Batch memory last = _lastProven();
        if (first < count) rewards.distribute(CHAIN_ID, abi.encode("state", last.number, last.parent));
    }

    /// A final proof by the payee, after which the chain has burned this much. Returns its cursor (executor/chain.h).
    function _finalProof(uint256 burned) private returns (bytes memory cursor) {
        cursor = bytes.concat("TandemState2", new bytes(244), bytes32(burned), new bytes(52));
        Batch memory b = _next();
        b.postState = keccak256(cursor);
        _proveFrom(b.number, _advance(b), address(payee));
        _wait(DAY / 2);
        _finalize(b);
    }

    // ---- the registry

    function test_stake_is_withdrawn_once() external onAll {
        bytes memory call = abi.encodeCall(IRegistry.withdraw, (_leaver().addr));
        require(_refusedAgain(address(registry), 0, call, IRegistry.Unknown.selector) == 2 ether, "sum");
    }

    function test_stake_is_slashed_once() external onAll {
        bytes memory call = _slashing(_leaver());
        require(_refusedAgain(address(registry), 0, call, IRegistry.AlreadySlashed.selector) == _reward(), "once");
    }

    function test_stake_is_not_slashed_within_its_withdrawal() external onAll {
        Wallet memory w = _leaver();
        payee.arm(address(registry), 0, _slashing(w));
        registry.withdraw(w.addr);
        // Today's registry takes the evidence, and has nothing left to pay for it.
        if (!_inProportion()) _requireRefused(IRegistry.Unknown.selector);
        require(address(payee).balance == 2 ether, "sum");
    }

    function test_stake_is_not_withdrawn_within_its_slashing() external onAll {
        Wallet memory w = _leaver();
        payee.arm(address(registry), 0, abi.encodeCall(IRegistry.withdraw, (w.addr)));
        _run(address(registry), 0, _slashing(w));
        _requireRefused(_inProportion() ? IRegistry.Locked.selector : IRegistry.Unknown.selector);
        require(address(payee).balance == _reward(), "once");
    }

    /// Whether the registry is today's. An earlier release's takes all of a culprit's stake, and pays a tenth.
    function _inProportion() private view returns (bool today) {
        (today,) = address(registry).staticcall(abi.encodeCall(registry.penalties, ()));
    }

    function _reward() private view returns (uint256) {
        return _inProportion() ? 0.004 ether : 0.2 ether;
    }

    /// A key of the payee whose 2 ether can be withdrawn. It has a second one, so that the registry could pay twice.
    function _leaver() private returns (Wallet memory w) {
        for (uint256 i = 0; i < 2; ++i) {
            w = _wallet(51 - i);
            (bytes32 r, bytes32 vs) = CHEATS.signCompact(w.privateKey, registry.registration(address(payee)));
            (bytes32 x, bytes32 y) = (bytes32(w.publicKeyX), bytes32(w.publicKeyY));
            _run(
                address(registry),
                2 ether,
                abi.encodeCall(IRegistry.register, (address(payee), x, y, r, vs, address(0)))
            );
        }
        _run(address(registry), 0, abi.encodeCall(IRegistry.unstake, (w.addr)));
        _wait(21 * DAY);
    }

    function _slashing(Wallet memory w) private view returns (bytes memory) {
        return abi.encodeCall(IRegistry.slash, (bytes.concat(hex"02", _signedVote(w, "a"), _signedVote(w, "b"))));
    }
}
