// SPDX-License-Identifier: Apache-2.0
// solc: unoptimized
pragma solidity 0.8.37;

import {IBridge} from "../../../settlement/contracts/bridge/IBridge.sol";
import {IRewards} from "../../../settlement/contracts/chain/IRewards.sol";
import {Rewards} from "../../../settlement/contracts/chain/Rewards.sol";
import {CHEATS, create} from "../l1/Cheats.sol";
import {Staking} from "./Staking.sol";

/// A chain whose rewards contract is an earlier release's gets today's.
contract SwitchTest is Staking {
    Rewards private old;
    Rewards private next;

    function setUp() external {
        _useRelease(3);
        _deployNew();
        _replaceCode();
        _useQuickHub();
        _back();
        old = rewards;
        next = Rewards(payable(create("Rewards", abi.encode(messages, bridge, council))));
    }

    function switchTo(address successor) external {
        _govern(address(bridge), abi.encodeCall(bridge.switchRewards, (CHAIN_ID, successor)));
        rewards = Rewards(payable(successor));
    }

    function _backing() private view returns (uint256) {
        return bridge.balance(CHAIN_ID, address(0));
    }

    /// The old contract goes on paying after the new one was created, and a final proof waits at the switch.
    function test_no_fee_is_paid_twice_or_lost() external {
        _earn(3 ether);
        _finalFees(2 ether);
        this.switchTo(address(next));
        bytes memory cursor = _cursor();
        CHEATS.expectRevert(IBridge.WrongCaller.selector);
        old.distribute(CHAIN_ID, cursor);
        next.distribute(CHAIN_ID, cursor);
        require(_backing() == 95 ether && next.owed(PROVER) == 1 ether, "not the increase");
        require(next.previousOf(CHAIN_ID) == address(old), "its predecessor");
        // Old claims stay payable.
        old.claimFor(PROVER);
        old.collect(CHAIN_ID, 0, 0);
        require(PROVER.balance >= 1.5 ether && old.owed(address(this)) >= 1.5 ether / 4, "old claims");
    }

    function test_no_chain_returns_to_an_earlier_releases_contract() external {
        this.switchTo(address(next));
        _earn(1 ether);
        (bool done,) = address(this).call(abi.encodeCall(this.switchTo, (address(old))));
        (bool toNobody,) = address(this).call(abi.encodeCall(this.switchTo, (ANN)));
        require(!done && !toNobody && chain.rewards() == address(next), "switched");
    }

    function test_a_return_to_a_successor_goes_on_from_the_one_between() external {
        this.switchTo(address(next));
        _earn(1 ether);
        this.switchTo(create("Rewards", abi.encode(messages, bridge, council)));
        _earn(2 ether);
        this.switchTo(address(next));
        _earn(4 ether);
        require(_backing() == 93 ether, "paid twice");
    }

    function test_only_the_governor_switches_and_only_the_bridge_hands_over() external {
        CHEATS.expectRevert(IBridge.WrongCaller.selector);
        bridge.switchRewards(CHAIN_ID, address(next));
        CHEATS.expectRevert(IRewards.Unauthorized.selector);
        next.takeOver(CHAIN_ID, old);
    }

    /// Whatever stands at the rewards contract's address, and at its forwarder's and pools'.
    function test_settlement_calls_no_rewards() external {
        this.switchTo(address(next));
        CHEATS.etch(address(next.refunds()), hex"fe");
        CHEATS.etch(address(next.pools()), hex"fe");
        CHEATS.etch(address(next), hex"fe");
        uint64 before = chain.status().finalized;
        _finalFees(1 ether);
        require(chain.status().finalized == before + 1, "held up");
    }
}
