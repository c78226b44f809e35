// SPDX-License-Identifier: Apache-2.0
// solc: unoptimized
pragma solidity 0.8.37;

import {IRegistry, ValidatorState} from "../../../settlement/contracts/chain/IRegistry.sol";
import {Registry, Seat} from "../../../settlement/contracts/chain/Registry.sol";
import {Rewards} from "../../../settlement/contracts/chain/Rewards.sol";
import {Pool, Position, Registration} from "../../../settlement/contracts/stake/Pool.sol";
import {Pools} from "../../../settlement/contracts/stake/Pools.sol";
import {CHEATS, create} from "../l1/Cheats.sol";
import {Staking} from "./Staking.sol";

/// Founders of weight 180, and a pool with the operator's 2 ether and a commission of 10 %.
abstract contract PoolBase is Staking {
    function setUp() external {
        _start([36, 36, 36, 36, 36]);
        _open(50, 2 ether, 1000);
    }

    function _refusedDeposit(uint256 amount, bytes4 reason) internal {
        CHEATS.deal(BEN, BEN.balance + amount);
        CHEATS.expectPartialRevert(reason);
        CHEATS.prank(BEN);
        pool.deposit{value: amount}();
    }

    function _emptyAllowance() internal {
        _fund();
        registry.stake{value: _available() * 1 ether}(_key(0));
    }

    function _idle() internal {
        CHEATS.expectRevert(Pool.NothingToDo.selector);
        pool.push();
    }
}

contract PoolTest is PoolBase {
    function test_a_deposit_is_staked_and_redeemed() external {
        _deposit(ANN, 0.25 ether);
        _deposit(BEN, 7.75 ether);
        require(_weightOf(50) == 10 && address(pool).balance == 0, "not staked");
        _idle();
        _redeem(ANN, 0.25 ether);
        _redeem(BEN, 3 ether);
        pool.push();
        require(_weightOf(50) == 6 && _claim(ANN) == 0, "not reduced");
        _unbond();
        pool.push();
        require(_claim(BEN) == 3 ether && _claim(ANN) == 0.25 ether && _claim(ANN) + _claim(BEN) == 0, "not once");
        require(pool.positionOf(BEN).staked == 4.75 ether && address(pool).balance == 0, "the rest");
    }

    function test_a_key_that_another_owns_gets_no_pool() external {
        _join(_wallet(51), 1);
        CHEATS.expectRevert(IRegistry.KeyUsed.selector);
        this.open(51);
    }

    function open(uint256 wallet) external {
        _open(wallet, 2 ether, 0);
    }

    function test_a_copied_registration_does_not_spoil_the_key() external {
        address owner = rewards.pools().addressOf(CHAIN_ID, OPERATOR, _key(51));
        Registration memory k = _registration(51, owner);
        registry.register{value: 1 ether}(owner, k.x, k.y, k.r, k.vs, address(0));
        this.open(51);
        require(_weightOf(51) == 3 && rewards.pools().poolsOf(CHAIN_ID)[1] == owner, "not opened");
    }

    function test_nobody_initializes_a_pool_again() external {
        Registration memory k;
        CHEATS.expectRevert(Pool.Unauthorized.selector);
        pool.initialize{value: 1 ether}(chain, ANN, address(1), 0, k);
    }

    function test_a_deposit_waits_for_the_allowance_in_its_order() external {
        _emptyAllowance();
        _deposit(ANN, 5 ether);
        _deposit(BEN, 5 ether);
        CHEATS.expectRevert(Pool.NothingToDo.selector);
        pool.admit();
        _wait(3 days * 7 / 80); // of a capacity of 80
        pool.admit();
        require(pool.positionOf(ANN).staked == 5 ether && pool.positionOf(BEN).waiting == 3 ether, "order");
        CHEATS.prank(BEN);
        pool.takeBack();
        require(BEN.balance == 3 ether && _weightOf(50) == 9 && address(pool).balance == 0, "taken back");
    }

    function test_a_deposit_waits_for_the_appointment() external {
        _govern(address(registry), abi.encodeCall(registry.setGatekeeper, (address(this))));
        registry.appoint(_key(50), 5);
        _deposit(ANN, 10 ether);
        pool.admit();
        require(_weightOf(50) == 5 && pool.positionOf(ANN).waiting == 7 ether, "beyond it");
    }

    function test_a_pool_stays_below_a_third() external {
        _deposit(OPERATOR, 8 ether);
        _deposit(ANN, 79 ether);
        _refusedDeposit(1, Pool.PoolTooHeavy.selector);
        // The others leave while a part waits.
        registry.unstake(_key(0));
        for (uint256 i = 0; i < 2; ++i) {
            _wait(3 days);
            pool.admit();
        }
        require(_weightOf(50) == 71 && pool.positionOf(ANN).waiting == 18 ether, "a third of 144 + 72");
    }

    function test_the_operators_tenth_stays() external {
        _deposit(ANN, 18 ether);
        _refusedDeposit(1, Pool.OperatorTooLight.selector);
        // Also while the delegator is on her way out.
        _redeem(ANN, 18 ether);
        CHEATS.expectRevert(Pool.OperatorTooLight.selector);
        _redeem(OPERATOR, 1);
        pool.push();
        _unbond();
        pool.push();
        _redeem(OPERATOR, 1 ether);
        CHEATS.expectRevert(Pool.OperatorTooLight.selector);
        _redeem(OPERATOR, 1);
    }

    function test_waiting_deposits_serve_no_redemption() external {
        _deposit(ANN, 5 ether);
        _emptyAllowance();
        _deposit(BEN, 5 ether);
        _redeem(ANN, 5 ether);
        pool.push();
        require(_claim(ANN) == 0 && address(pool).balance == 5 ether, "paid by a newcomer");
    }

    function test_a_redemption_bears_the_penalty_after_the_operator() external {
        _deposit(ANN, 9 ether);
        _deposit(BEN, 9 ether);
        _unbond();
        _redeem(ANN, 9 ether); // she has seen the double signature
        pool.push();
        _wait(UNBOND - 1 days);
        _slash(50);
        _unbond();
        pool.push();
        // A tenth of the set loses 30 %: 6 ether, of which 2 are the operator's.
        require(_claim(OPERATOR) == 0 && _claim(ANN) == 7 ether && _claim(BEN) == 7 ether, "shares");
        require(_claim(ANN) + _claim(BEN) == 0 && address(pool).balance == 0, "twice");
    }

    function test_a_small_penalty_is_the_operators_alone() external {
        _deposit(ANN, 8 ether);
        _slash(50);
        _wait(UNBOND);
        pool.push();
        require(_claim(ANN) == 8 ether && _claim(OPERATOR) == 1.8 ether, "shares");
    }

    function test_a_gift_inflates_nobodys_part() external {
        _deposit(ANN, 1);
        registry.stake{value: 10 ether}(_key(50));
        _deposit(BEN, 5 ether);
        (bool taken,) = address(pool).call{value: 1 ether}("");
        CHEATS.prank(OPERATOR);
        pool.end();
        _wait(UNBOND);
        registry.withdraw(_key(50)); // by a stranger: it must not count as pay
        pool.push();
        require(!taken && _claim(ANN) == 1 && _claim(BEN) == 5 ether && _claim(OPERATOR) == 12 ether, "shares");
    }

    function test_a_small_redemption_every_hour_delays_nobody() external {
        _deposit(ANN, 9 ether);
        for (uint256 i = 0; i < 40; ++i) {
            _deposit(address(uint160(0x1000 + i)), 1);
        }
        for (uint256 i = 0; i < 40; ++i) {
            _redeem(address(uint160(0x1000 + i)), 1);
            (bool pushed,) = address(pool).call(abi.encodeCall(pool.push, ()));
            require(pushed == (i % 24 == 0), "not once a day");
            _wait(1 hours);
        }
        _redeem(ANN, 9 ether);
        _wait(1 days);
        pool.push();
        _unbond();
        pool.push();
        require(_claim(ANN) == 9 ether, "delayed");
    }

    function test_requests_gather_while_all_places_are_full() external {
        _deposit(ANN, 9 ether);
        _deposit(BEN, 9 ether);
        _unbond();
        for (uint256 i = 0; i < 32; ++i) {
            _redeem(BEN, i < 24 ? 1 : 1 ether);
            pool.push();
            _wait(1 days);
        }
        CHEATS.expectRevert(Pool.TooManyRequests.selector);
        _redeem(BEN, 1);
        _redeem(ANN, 9 ether);
        _idle();
        _reseal();
        _retireOlderSets();
        pool.push();
        _unbond();
        pool.push();
        require(_claim(ANN) == 9 ether && _claim(BEN) == 8 ether + 24, "not served");
    }

    function test_a_large_redemption_is_served_in_parts() external {
        _deposit(ANN, 18 ether);
        registry.reduce(_key(0), 30 ether);
        _redeem(ANN, 18 ether);
        pool.push();
        _unbond();
        pool.push();
        require(_claim(ANN) == 10 ether && pool.positionOf(ANN).redeeming == 8 ether, "the exit allowance");
        _unbond();
        pool.push();
        require(_claim(ANN) == 8 ether && address(pool).balance == 0, "the rest");
    }

    /// The operator's gift would bring the weights back, and keep the chain on the set that has the redeemed stake.
    function test_weights_that_return_lock_no_redemption() external {
        _deposit(ANN, 5 ether);
        _unbond();
        _redeem(ANN, 5 ether);
        pool.push();
        _reseal();
        registry.stake{value: 5 ether}(_key(50));
        _earlySeal();
        _retireOlderSets();
        _wait(UNBOND);
        pool.push();
        require(_claim(ANN) == 5 ether, "locked");
    }

    function test_a_pool_that_ends_before_it_signs_locks_no_deposit() external {
        _reseal();
        _deposit(ANN, 5 ether);
        _reseal();
        CHEATS.prank(OPERATOR);
        pool.end();
        _earlySeal();
        _retireOlderSets();
        _unbond();
        pool.push();
        require(_claim(ANN) == 5 ether, "locked");
    }

    /// A stranger's gift and a reset bring the weights back, and its wei take a place a day. No key has room.
    function test_dust_leaves_places_for_a_redemption_that_frees_the_rest() external {
        _deposit(ANN, 5 ether);
        _deposit(BEN, 1 ether);
        _unbond();
        _redeem(BEN, 100);
        pool.push();
        _reseal();
        registry.stake{value: 200}(_key(50));
        address[] memory members = _active();
        Seat[] memory seats = new Seat[](members.length);
        for (uint256 i = 0; i < members.length; ++i) {
            seats[i] = Seat(members[i], registry.validatorOf(members[i]).weight);
        }
        _govern(address(registry), abi.encodeCall(registry.reset, (GOVERNOR, seats)));
        _retireOlderSets();
        _wait(UNBOND);
        for (uint256 day = 1; day < 32; ++day) {
            _redeem(BEN, 1);
            (bool pushed,) = address(pool).call(abi.encodeCall(pool.push, ()));
            require(pushed == day < 24 && _claim(BEN) == 0, "the dust is paid, or has another limit");
            _wait(1 days);
        }
        _redeem(ANN, 5 ether);
        pool.push();
        _unbond();
        pool.push();
        require(_claim(ANN) == 5 ether, "locked");
    }

    // ---- the end, with a deposit waiting and a redemption on its way

    modifier ends() {
        _deposit(ANN, 8 ether);
        _unbond();
        _redeem(ANN, 3 ether);
        pool.push();
        _emptyAllowance();
        _deposit(BEN, 4 ether);
        _;
        _refusedDeposit(0.5 ether, Pool.Ended.selector);
        CHEATS.expectRevert(Pool.Ended.selector);
        pool.admit();
        CHEATS.prank(BEN);
        pool.takeBack();
        _retireOlderSets();
        _wait(UNBOND);
        pool.push();
        require(_claim(ANN) == 8 ether && _claim(OPERATOR) == 2 ether && BEN.balance == 4.5 ether, "not all");
        require(address(pool).balance == 0, "left");
    }

    function test_a_pool_is_evicted() external ends {
        _evict(50, FOUNDERS, "");
        _reseal();
    }

    function test_a_pool_is_reset_away() external ends {
        Seat[] memory seats = new Seat[](1);
        seats[0] = Seat(_key(0), 36);
        _govern(address(registry), abi.encodeCall(registry.reset, (GOVERNOR, seats)));
    }

    function test_a_pool_is_displaced() external ends {
        _wait(3 days);
        // The registry's slot 0 has the chain, and the number of places above it.
        CHEATS.store(address(registry), 0, bytes32(uint256(6) << 160 | uint160(address(chain))));
        _register(_wallet(51), 8 ether, _key(50));
        _seat(_wallet(51));
        _reseal();
    }

    function test_a_pool_is_succeeded() external ends {
        Seat[] memory seats = new Seat[](1);
        seats[0] = Seat(_key(0), 1);
        Registry next = _createSuccessor(seats);
        _stakeIn(next, _wallet(0), 1);
        _replaceRegistry(next);
        pool.push();
    }

    // ---- pay

    function test_pay_is_shared_by_stake_and_time() external {
        _deposit(ANN, 6 ether);
        _payPool(10 ether);
        _wait(3.5 days);
        _deposit(BEN, 8 ether);
        _wait(30 days);
        // Half of 9 ether for 8 staked, and half for 16.
        require(_claim(ANN) == 4.5 ether * 6 / 8 + 4.5 ether * 6 / 16 && _claim(BEN) == 2.25 ether, "delegators");
        require(_claim(OPERATOR) == 1 ether + 4.5 ether * 2 / 8 + 4.5 ether * 2 / 16, "operator");
    }

    function test_entering_just_before_a_payment_gains_nothing() external {
        _deposit(BEN, 8 ether);
        _payPool(10 ether);
        _deposit(ANN, 8 ether);
        uint256 before = CHEATS.snapshotState();
        _redeem(BEN, 8 ether);
        _wait(7 days);
        require(_claim(BEN) == 0, "without staying");
        require(CHEATS.revertToState(before), "no snapshot");
        _wait(7 days);
        require(_claim(BEN) == _claim(ANN), "over who came just after");
    }

    function test_a_waiting_deposit_earns_nothing() external {
        _emptyAllowance();
        _deposit(BEN, 8 ether);
        _payPool(10 ether);
        _wait(7 days);
        pool.admit();
        require(_claim(BEN) == 0 && _claim(OPERATOR) == 10 ether, "shares");
    }

    function test_a_higher_commission_waits_for_twice_the_delay() external {
        CHEATS.expectRevert(Pool.Unauthorized.selector);
        pool.setCommission(0);
        CHEATS.prank(OPERATOR);
        pool.setCommission(5000);
        _wait(2 * UNBOND - 1);
        require(pool.commission() == 1000, "early");
        _wait(1);
        require(pool.commission() == 5000, "late");
        CHEATS.prank(OPERATOR);
        pool.setCommission(100);
        require(pool.commission() == 100, "a lower one");
    }

    function test_a_pool_outlives_its_rewards_contract() external {
        Rewards[2] memory later;
        for (uint256 i = 0; i < 2; ++i) {
            later[i] = Rewards(payable(create("Rewards", abi.encode(messages, bridge, council))));
            _govern(address(bridge), abi.encodeCall(bridge.switchRewards, (CHAIN_ID, address(later[i]))));
        }
        CHEATS.prank(OPERATOR);
        pool.nameCommitter(ANN);
        require(later[1].refunds().committerOf(CHAIN_ID, _key(50)) == ANN, "not named");
        rewards = later[0];
        _payPool(1 ether);
        CHEATS.expectRevert(Pools.OtherRewards.selector);
        this.open(51);
    }
}

/// Random calls, after each of which the pool can pay all that it owes. In the end everybody is paid.
contract PoolWalkTest is PoolBase {
    uint256 private _in;

    function _account(uint256 i) private pure returns (address) {
        return i == 0 ? OPERATOR : address(uint160(0x1000 + i));
    }

    function step(uint256 kind, address who, uint256 amount) external {
        if (kind < 4) _deposit(who, amount);
        else if (kind < 7) _redeem(who, amount % (pool.positionOf(who).staked + 1));
        else if (kind == 7) _payPool(amount);
        else if (kind == 8) _claim(who);
        else if (kind == 9) pool.admit();
        else if (kind == 10) _emptyAllowance();
        else if (kind == 11) _unbond();
        else if (kind == 12) _takeBack(who);
        else if (kind == 13 && amount % 4 == 0) _slash(50);
        else pool.push();
        if (kind < 4 || kind == 7) _in += amount;
    }

    function _takeBack(address who) private {
        CHEATS.prank(who);
        pool.takeBack();
    }

    /// What accounts have and are owed; and what they have at stake.
    function _sums() private view returns (uint256 have, uint256 owed, uint256 staked) {
        for (uint256 i = 0; i < 4; ++i) {
            Position memory p = pool.positionOf(_account(i));
            (have, owed) = (have + _account(i).balance, owed + p.waiting + p.claimable);
            staked += p.staked + p.redeeming;
        }
    }

    function _walk(uint256 seed) private returns (uint256 done) {
        _seed(seed);
        _in = 2 ether;
        for (uint256 i = 0; i < 60; ++i) {
            try this.step(_below(17), _account(_below(4)), _below(6 ether)) {
                ++done;
            } catch {}
            _wait(_below(12 hours));
            (, uint256 owed, uint256 staked) = _sums();
            require(owed <= address(pool).balance, "it owes more than it has");
            (uint256 waiting,,,) = registry.reductions(_key(50));
            uint256 bonded = registry.validatorOf(_key(50)).amount + waiting;
            require(_stateOf(50) != ValidatorState.Active || staked == bonded, "not the registry's books");
        }
    }

    function _drain() private {
        if (_stateOf(50) == ValidatorState.Active) {
            CHEATS.prank(OPERATOR);
            pool.end();
        }
        _fund();
        _wait(3 days);
        registry.stake{value: 1 ether}(_key(1));
        _unbond();
        if (!pool.sharedOut()) pool.push();
        for (uint256 i = 0; i < 4; ++i) {
            _claim(_account(i));
            if (pool.positionOf(_account(i)).waiting != 0) _takeBack(_account(i));
        }
    }

    function test_every_wei_is_accounted_for() external {
        uint256 slashed;
        for (uint256 seed = 0; seed < 12; ++seed) {
            uint256 before = CHEATS.snapshotState();
            require(_walk(seed) >= 10, "hardly a call went through");
            _drain();
            (uint256 have, uint256 owed, uint256 staked) = _sums();
            require(owed + staked == 0 && address(pool).balance < 100, "more than rounding is left");
            require(have + address(pool).balance + address(0).balance + REPORTER.balance == _in, "lost");
            if (REPORTER.balance != 0) ++slashed;
            require(CHEATS.revertToState(before), "no snapshot");
        }
        require(slashed > 0 && slashed < 12, "not both ends");
    }
}

/// forge-config: default.isolate = true
contract PoolGasTest is PoolBase {
    function _cost(string memory what) private {
        uint256 gas = CHEATS.lastCallGas().gasTotalUsed;
        emit log_named_uint(what, gas);
        require(gas <= 200_000, string.concat(what, " costs too much"));
    }

    function crowd() external {
        for (uint256 i = 0; i < 10_000; ++i) {
            _deposit(address(uint160(0x100000 + i)), 0.001 ether);
        }
    }

    /// By a newcomer, while pay is being released.
    function test_gas_of_a_pool() external {
        this.crowd();
        _govern(address(registry), abi.encodeCall(registry.setGatekeeper, (address(this))));
        registry.appoint(_key(50), 14);
        _payPool(1 ether);
        _wait(1 days);
        _deposit(ANN, 1 ether);
        _cost("pool deposit");
        _wait(1 days);
        _deposit(BEN, 2 ether);
        _cost("  that waits");
        _wait(1 days);
        _redeem(ANN, 1 ether);
        _cost("pool redeem");
        pool.push();
        _unbond();
        pool.push();
        CHEATS.prank(ANN);
        pool.claim(ANN);
        _cost("pool claim");
    }
}
