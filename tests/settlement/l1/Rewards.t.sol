// SPDX-License-Identifier: Apache-2.0
// solc: unoptimized
pragma solidity 0.8.37;

import {IBridge} from "../../../settlement/contracts/bridge/IBridge.sol";
import {Council} from "../../../settlement/contracts/chain/Council.sol";
import {Batch, IChain} from "../../../settlement/contracts/chain/IChain.sol";
import {IRewards} from "../../../settlement/contracts/chain/IRewards.sol";
import {Rewards} from "../../../settlement/contracts/chain/Rewards.sol";
import {CHEATS} from "./Cheats.sol";
import {System} from "./System.sol";

/// Fees reach provers and validators once.  This contract owns all stake.
contract RewardsTest is System {
    address private constant PROVER = address(0xb0b);
    address private constant RIVAL = address(0xeb0b);

    uint256 private cursorBytes = 340;

    /// executor/chain.h: `burned` is at 256 in each version from 2 on.
    function _cursor(uint256 burned) private view returns (bytes memory) {
        return bytes.concat("TandemState2", new bytes(244), bytes32(burned), new bytes(cursorBytes - 288));
    }

    /// Ten ether on the chain, and no earlier proof or request fee to pay.
    function _prepare() private {
        _ask(10 ether);
        (uint64 first, uint64 count) = chain.proofs();
        if (first < count) {
            // The fixture's batch has no real cursor: this is the preimage of its state.
            Batch memory last = _lastProven();
            rewards.distribute(CHAIN_ID, abi.encode("state", last.number, last.parent));
        } else {
            _pay(_proven(0, address(0)), 0);
        }
    }

    function _burning(uint256 burned) private returns (Batch memory b) {
        b = _next();
        b.postState = keccak256(_cursor(burned));
        _advance(b);
    }

    function _proven(uint256 burned, address beneficiary) private returns (Batch memory b) {
        b = _burning(burned);
        _proveFrom(b.number, b, beneficiary);
    }

    function _pay(Batch memory b, uint256 burned) private {
        _wait(DAY / 2);
        _finalize(b);
        rewards.distribute(CHAIN_ID, _cursor(burned));
    }

    function test_a_batch_of_version_4_is_settled_and_pays_by_its_longer_cursor() external onBoth {
        _prepare();
        for (uint64 listed = 3; listed <= 4; ++listed) {
            CHEATS.prank(GOVERNOR);
            council.setVersion(listed, 2);
        }
        (version, cursorBytes) = (4, 413);
        _pay(_proven(1 ether, PROVER), 1 ether);
        require(chain.provenVersion() == 4 && rewards.burned(CHAIN_ID) == 1 ether, "not paid");
    }

    function test_half_for_the_prover_and_half_by_weight() external onBoth {
        _prepare();
        _join(_wallet(50), 4);
        registry.seal(_members());
        while (seated == 0) _pay(_proven(0, address(0)), 0);
        uint256 before = bridge.balance(CHAIN_ID, address(0));
        _ask(0);
        uint256 half = (1 ether + address(chain).balance) / 2;
        require(half > 0.5 ether, "no request fee");
        _pay(_proven(1 ether, PROVER), 1 ether);
        require(bridge.balance(CHAIN_ID, address(0)) == before - 1 ether, "not from the chain's balance");
        rewards.claimFor(PROVER);
        require(PROVER.balance == half && rewards.earned(CHAIN_ID, 1) == half, "halves");
        for (uint256 i = 0; i < 5; ++i) {
            uint256 weight = wallets[i].addr == _wallet(50).addr ? 4 : 3;
            require(rewards.share(CHAIN_ID, 1, i) == half * weight / 16, "by weight");
            rewards.collect(CHAIN_ID, 1, i);
        }
        CHEATS.expectRevert(IRewards.NothingOwed.selector);
        rewards.collect(CHAIN_ID, 1, 0);
        CHEATS.expectRevert(IRewards.NotAMember.selector);
        rewards.collect(CHAIN_ID, 1, 5);
        rewards.claim(RIVAL);
        require(RIVAL.balance <= half && RIVAL.balance + 5 > half, "the owner's");
        CHEATS.expectRevert(IRewards.NothingOwed.selector);
        rewards.claimFor(PROVER);
    }

    function test_only_a_finalized_proof_with_its_own_cursor_pays_and_only_once() external onBoth {
        _prepare();
        Batch memory b = _proven(1 ether, PROVER);
        _wait(DAY / 2);
        CHEATS.expectRevert(IRewards.NoFinalProof.selector);
        rewards.distribute(CHAIN_ID, _cursor(1 ether));
        _finalize(b);
        CHEATS.expectRevert(IRewards.BadCursor.selector);
        rewards.distribute(CHAIN_ID, _cursor(2 ether));
        CHEATS.expectRevert(IRewards.UnknownChain.selector);
        rewards.distribute(CHAIN_ID + 1, _cursor(1 ether));
        rewards.distribute(CHAIN_ID, _cursor(1 ether));
        CHEATS.expectRevert(IRewards.NoFinalProof.selector);
        rewards.distribute(CHAIN_ID, _cursor(1 ether));
        require(rewards.owed(PROVER) == 0.5 ether, "owed");
    }

    function test_a_changed_beneficiary_is_no_proof() external onBoth {
        Batch memory parent = _lastProven();
        Batch memory b = _burning(1 ether);
        _tellFor(PROVER, provenPoint, _point(b));
        CHEATS.expectRevert(IChain.BadProof.selector);
        chain.proveFrom(b.number, parent, b, RIVAL);
        chain.proveFrom(b.number, parent, b, PROVER);
    }

    function test_overlapping_proofs_are_not_paid_twice() external onBoth {
        _prepare();
        Batch memory first = _proven(1 ether, RIVAL);
        Batch memory second = _burning(3 ether);
        _proveFrom(first.number, second, PROVER);
        _wait(DAY / 2);
        _finalize(first);
        _finalize(second);
        CHEATS.expectRevert(IRewards.BadCursor.selector);
        rewards.distribute(CHAIN_ID, _cursor(3 ether)); // the later proof cannot take the earlier one's fees
        rewards.distribute(CHAIN_ID, _cursor(1 ether));
        rewards.distribute(CHAIN_ID, _cursor(3 ether));
        require(rewards.owed(RIVAL) == 0.5 ether && rewards.owed(PROVER) == 1 ether, "shares");
        require(rewards.burned(CHAIN_ID) == 3 ether, "burned");
    }

    function test_in_an_escape_the_beneficiary_gets_all() external onBoth {
        _prepare();
        _ask(0);
        uint256 fees = address(chain).balance;
        _wait(OVERDUE);
        chain.escape();
        Batch memory b = _escapeBatch();
        b.postState = keccak256(_cursor(1 ether));
        _settleEscape(b, PROVER);
        _wait(ESCAPE_FINALITY);
        _pay(b, 1 ether);
        require(rewards.owed(PROVER) == 1 ether + fees, "not all");
    }

    function test_a_refused_payment_blocks_nothing() external onBoth {
        _prepare();
        CHEATS.etch(PROVER, hex"5f5ffd");
        _pay(_proven(1 ether, PROVER), 1 ether);
        (bool paid,) = address(rewards).call(abi.encodeCall(Rewards.claimFor, (PROVER)));
        _pay(_proven(2 ether, PROVER), 2 ether);
        CHEATS.prank(PROVER);
        rewards.claim(RIVAL);
        require(!paid && RIVAL.balance == 1 ether, "lost");
    }

    function test_a_freeze_stops_payouts() external onBoth {
        _prepare();
        _pay(_proven(1 ether, PROVER), 1 ether);
        Batch memory b = _proven(2 ether, PROVER);
        _wait(DAY / 2);
        _finalize(b);
        uint64 expiry = uint64(time);
        council.freezeShort(
            expiry, 0xf, _councilSign(4, council.digest(Council.Kind.FreezeShort, address(0), 0, expiry))
        );
        CHEATS.expectRevert(IRewards.PayoutsFrozen.selector);
        rewards.claimFor(PROVER);
        CHEATS.expectRevert(IRewards.PayoutsFrozen.selector);
        rewards.distribute(CHAIN_ID, _cursor(2 ether));
        _wait(DAY / 2);
        rewards.distribute(CHAIN_ID, _cursor(2 ether));
    }

    /// Fees paid with genesis ether must not drain deposits.
    function test_fees_wait_for_the_backing() external {
        genesisEther = 5 ether;
        _useRelease(2);
        _deployNew();
        _replaceCode();
        _prepare();
        Batch memory b = _proven(1 ether, PROVER);
        _wait(DAY / 2);
        _finalize(b);
        CHEATS.expectPartialRevert(IBridge.Unbacked.selector);
        rewards.distribute(CHAIN_ID, _cursor(1 ether));
        CHEATS.deal(address(this), 5 ether);
        bridge.payIn{value: 5 ether}(CHAIN_ID);
        rewards.distribute(CHAIN_ID, _cursor(1 ether));
    }
}
