// SPDX-License-Identifier: Apache-2.0
// solc: 2000 runs
pragma solidity 0.8.37;

import {Address} from "@openzeppelin/contracts/utils/Address.sol";
import {LowLevelCall} from "@openzeppelin/contracts/utils/LowLevelCall.sol";
import {Math} from "@openzeppelin/contracts/utils/math/Math.sol";
import {SafeCast} from "@openzeppelin/contracts/utils/math/SafeCast.sol";
import {IChain} from "../chain/IChain.sol";
import {IRegistry, Validator, ValidatorState} from "../chain/IRegistry.sol";
import {Registry} from "../chain/Registry.sol";
import {Refunds} from "./Refunds.sol";

/// What a pool asks a rewards contract.
interface IPayer {
    function bridge() external view returns (address);
    function refunds() external view returns (Refunds);
}

/// As in IRegistry.register.
struct Registration {
    bytes32 x;
    bytes32 y;
    bytes32 r;
    bytes32 vs;
    address weaker;
}

/// What an account has in a pool, or all accounts together; in wei.
struct Position {
    uint256 waiting; // not yet admitted
    uint256 staked;
    uint256 redeeming; // not yet paid by the registry
    uint256 claimable; // of all accounts: the pool's balance beyond what waits
}

/// @title One key's stake, put up by many
/// @notice The registry knows it only as an owner. Stake is counted in wei, so there is no share price to inflate.
///
///     deposit ─▶ waiting ─ admit ─▶ staked ─ redeem ─▶ redeeming ─ push: reduce, withdraw ─▶ claim
///                   └─ takeBack        └────────────────────┴─ the pool ends ─ push: share out ─▶ claim
///
/// 1. A waiting deposit is here, whatever happens to the stake.
/// 2. Redemptions are paid in order, and only with what the registry has returned.
/// 3. The operator's stake is at least a tenth of what is at risk, and takes a penalty first.
/// 4. The operator has no call that moves another account's money, and anybody can push a redemption on.
contract Pool {
    using SafeCast for uint256;

    /// A redemption's place among all wei that were ever redeemed.
    struct Request {
        uint96 start;
        uint96 end;
    }

    struct Account {
        uint96 staked;
        uint160 payIndex;
        uint96 waiting;
        uint96 pay;
        uint32 first; // of its open requests
        uint32 end;
        uint96 claimedTo; // among all wei that were ever redeemed
        bool left; // it has claimed its part of an ended pool
        mapping(uint256 => Request) requests;
    }

    uint256 private constant COMMISSION_WHOLE = 10_000;
    uint256 private constant INDEX_UNIT = 1e30;
    /// Open requests of an account, waiting deposits that one call admits, and a registry's waiting reductions.
    uint256 private constant STEPS_MAX = 32;
    /// The registry's other places are kept for whole units. A reset can leave the chain on an earlier set with
    /// the newest one's weights, and only other weights move it on.
    uint256 private constant SMALL_REDUCTIONS_MAX = 24;

    address private immutable _factory = msg.sender;

    IChain public chain;
    address public operator;
    address public validator;
    uint96 private _unit;
    Registry public registry;
    /// The registry's. A 21st of it is between two reductions, a third releases pay, and twice it is a notice.
    uint48 private _delay;
    uint48 public reducedAt;

    uint96 private _staked;
    uint96 private _waiting;
    uint32 private _head; // of `_queue`
    uint32 private _tail;
    uint96 private _redeemed; // ever
    uint96 private _reduced;
    uint16 private _commission;
    uint16 public nextCommission;
    /// Pay that is released evenly until `_releaseEnd`, so that entering just before a payment gains nothing.
    uint96 private _unreleased;
    uint48 private _releasedAt;
    uint48 private _releaseEnd;
    uint48 public nextCommissionAt;
    /// Pay for a staked wei since the start, in INDEX_UNIT. It may wrap, since only differences count.
    uint160 private _payIndex;
    uint96 private _returned; // by the registry, ever
    /// The whole stake is back, less any penalty.
    bool public sharedOut;

    mapping(address => Account) private _accounts;
    mapping(uint256 => address) private _queue;

    event Deposited(address indexed account, uint256 amount);
    event Admitted(address indexed account, uint256 amount);
    event TakenBack(address indexed account, uint256 amount);
    event Redeemed(address indexed account, uint256 amount);
    event Claimed(address indexed account, address to, uint256 amount);
    event Paid(uint256 amount, uint256 commission);
    event CommissionSet(uint256 commission, uint256 from);
    event SharedOut();

    error Unauthorized();
    error BadCommission();
    /// The key has left, or the chain has another registry. `push` and `claim` return what is staked.
    error Ended();
    /// Zero, or more than the account has staked.
    error BadAmount();
    /// The pool would have a third of the weight.
    error PoolTooHeavy(uint256 room);
    /// The operator's stake would be less than a tenth of the pool's, or than one unit.
    error OperatorTooLight();
    /// Claim the paid ones first.
    error TooManyRequests();
    error NothingOwed();
    error NothingToDo();

    /// @notice For Pools, in the transaction that makes the clone.
    function initialize(IChain chain_, address operator_, address validator_, uint16 rate, Registration calldata key)
        external
        payable
    {
        if (msg.sender != _factory) revert Unauthorized();
        if (rate > COMMISSION_WHOLE) revert BadCommission();
        Registry r = registry = Registry(address(chain_.registry()));
        r.exitAllowance(); // an earlier release's registry has none, and could serve no redemption
        (chain, operator, validator, _commission, nextCommission) = (chain_, operator_, validator_, rate, rate);
        (_unit, _delay) = (r.stakeUnit().toUint96(), uint256(r.unbondDelay()).toUint48());
        _payIndex = 1; // or a delegator would pay for filling the slot
        if (msg.value < _unit) revert OperatorTooLight();
        _stake(operator_, msg.value);
        // Anybody who sees the key's signature can register it first, though only for this owner.
        if (r.validatorOf(validator_).owner == address(this)) r.stake{value: msg.value}(validator_);
        else r.register{value: msg.value}(address(this), key.x, key.y, key.r, key.vs, key.weaker);
    }

    // ---- in

    /// @notice Stake the value sent. Unless the registry takes all of it at once, it waits for `admit`.
    function deposit() external payable {
        if (msg.value == 0) revert BadAmount();
        (uint256 belowThird, uint256 room) = _room();
        if (_waiting + msg.value > belowThird) revert PoolTooHeavy(belowThird - Math.min(belowThird, _waiting));
        bool waits = _waiting != 0 || msg.value > room;
        emit Deposited(msg.sender, msg.value);
        if (waits) {
            if (_waiting == 0) _head = _tail;
            Account storage a = _accounts[msg.sender];
            if (a.waiting == 0) _queue[_tail++] = msg.sender;
            (a.waiting, _waiting) = (a.waiting + msg.value.toUint96(), _waiting + msg.value.toUint96());
        } else {
            _stake(msg.sender, msg.value);
        }
        if (msg.sender != operator) _requireTenth();
        if (!waits) registry.stake{value: msg.value}(validator);
    }

    /// @notice For anybody: stake waiting deposits in their order, as far as the registry admits them.
    function admit() external {
        (, uint256 room) = _room();
        (uint256 total, uint256 first) = (0, _head);
        while (_head < _tail && _head < first + STEPS_MAX && total < room) {
            Account storage a = _accounts[_queue[_head]];
            uint96 taken = uint96(Math.min(a.waiting, room - total));
            (a.waiting, _waiting, total) = (a.waiting - taken, _waiting - taken, total + taken);
            if (taken != 0) _stake(_queue[_head], taken);
            if (a.waiting == 0) ++_head;
        }
        if (total != 0) registry.stake{value: total}(validator);
        else if (_head == first) revert NothingToDo();
    }

    /// Wei that keep the pool below a third of the weight; and as many of them as the registry takes now.
    function _room() private view returns (uint256 belowThird, uint256 room) {
        (Registry r, Validator memory v) = (registry, _running());
        (, uint256 total) = r.active();
        if (3 * v.weight >= total) return (0, 0);
        uint256 most = (total - 3 * v.weight - 1) / 2;
        uint256 units = most;
        if (r.gatekeeper() != address(0)) {
            units = Math.min(units, Math.saturatingSub(r.appointed(validator), v.weight));
        }
        if (!r.closed()) {
            (uint256 available,) = r.allowance();
            units = r.vacant() ? 0 : Math.min(units, available);
        }
        // What is staked beyond whole units counts towards the next one.
        uint256 spare = v.amount % _unit;
        return (Math.saturatingSub(most * _unit, spare), Math.saturatingSub(units * _unit, spare));
    }

    function _stake(address account, uint256 amount) private {
        _settle(account).staked += amount.toUint96();
        _staked += amount.toUint96();
        emit Admitted(account, amount);
    }

    function _requireTenth() private view {
        (uint256 own, uint256 atRisk) = (_accounts[operator].staked, _staked + _redeemed - _paid());
        if (own < _unit || 10 * own < atRisk + _waiting - _accounts[operator].waiting) revert OperatorTooLight();
    }

    // ---- out

    /// @notice Take back what waits of the caller's deposits.
    function takeBack() external {
        uint96 amount = _accounts[msg.sender].waiting;
        if (amount == 0) revert NothingOwed();
        (_accounts[msg.sender].waiting, _waiting) = (0, _waiting - amount);
        emit TakenBack(msg.sender, amount);
        Address.sendValue(payable(msg.sender), amount);
    }

    /// @notice Ask for stake back. From now on it earns nothing, and until the registry pays it, it bears penalties.
    function redeem(uint96 amount) external {
        _running();
        Account storage a = _settle(msg.sender);
        if (amount == 0 || amount > a.staked) revert BadAmount();
        if (a.end - a.first == STEPS_MAX) revert TooManyRequests();
        a.requests[a.end++] = Request(_redeemed, _redeemed + amount);
        (a.staked, _staked, _redeemed) = (a.staked - amount, _staked - amount, _redeemed + amount);
        if (msg.sender == operator) _requireTenth();
        emit Redeemed(msg.sender, amount);
    }

    /// @notice For anybody: take each step that is due to return stake. Reverts if none is.
    function push() external {
        (Registry r, address key) = (registry, validator);
        bool did = _withdraw(r, key);
        Validator memory v = r.validatorOf(key);
        if (v.state != ValidatorState.Active) {
            if (v.amount == 0 && !sharedOut) {
                did = sharedOut = true;
                emit SharedOut();
            }
        } else if (address(chain.registry()) != address(r)) {
            r.unstake(key);
            did = true;
        } else if (block.timestamp >= reducedAt + _delay / 21) {
            (uint256 available,) = r.exitAllowance();
            (,, uint256 count,) = r.reductions(key);
            uint96 amount = uint96(Math.min(_redeemed - _reduced, available * _unit));
            if (amount != 0 && count < (amount < _unit ? SMALL_REDUCTIONS_MAX : STEPS_MAX)) {
                (_reduced, reducedAt, did) = (_reduced + amount, uint48(block.timestamp), true);
                r.reduce(key, amount);
            }
        }
        if (!did) revert NothingToDo();
    }

    /// Passes other errors on, or an estimate could settle for the gas with which the registry runs out.
    function _withdraw(Registry r, address key) private returns (bool done) {
        done = LowLevelCall.callNoReturn(address(r), abi.encodeCall(r.withdraw, (key)));
        bytes4 reason = bytes4(LowLevelCall.returnData());
        if (!done && reason != IRegistry.Locked.selector && reason != IRegistry.Unknown.selector) {
            LowLevelCall.bubbleRevert();
        }
    }

    /// @notice Pay the caller's pay, its paid redemptions, and its part of an ended pool.
    function claim(address to) external {
        if (to == address(0)) revert Unauthorized();
        Account storage a = _settle(msg.sender);
        uint256 paid = _paid();
        (Position memory p, uint32 first) = _position(msg.sender, paid);
        if (p.claimable == 0) revert NothingOwed();
        (a.pay, a.claimedTo, a.first, a.left) = (0, uint96(paid), first, sharedOut);
        emit Claimed(msg.sender, to, p.claimable);
        Address.sendValue(payable(to), p.claimable);
    }

    /// Also returns the first request that is not paid in full.
    function _position(address account, uint256 paid) private view returns (Position memory p, uint32 first) {
        Account storage a = _accounts[account];
        (uint160 index,) = _released();
        // Pay can arrive after the end, so `staked` stays as the key by which it is shared.
        (p.waiting, p.claimable, first) = (a.waiting, _payOf(a, index), a.first);
        if (a.left) return (p, first);
        p.staked = a.staked;
        for (uint32 i = first; i < a.end; ++i) {
            Request memory q = a.requests[i];
            uint256 paidTo = Math.min(Math.max(paid, q.start), q.end);
            p.claimable += paidTo - Math.max(a.claimedTo, q.start);
            p.redeeming += q.end - paidTo;
            if (paidTo == q.end) first = i + 1;
        }
        if (!sharedOut) return (p, first);
        (uint256 back, uint256 others) = (_returned - paid, _staked + _redeemed - paid - _accounts[operator].staked);
        uint256 forOthers = Math.min(back, others);
        if (account == operator) (p.claimable, p.staked) = (p.claimable + back - forOthers, 0);
        if (others != 0) p.claimable += (p.staked + p.redeeming) * forOthers / others;
        (p.staked, p.redeeming) = (0, 0);
    }

    function _paid() private view returns (uint256 paid) {
        (, paid,,) = registry.reductions(validator);
    }

    function _running() private view returns (Validator memory v) {
        v = registry.validatorOf(validator);
        if (v.state != ValidatorState.Active || address(chain.registry()) != address(registry)) revert Ended();
    }

    // ---- pay

    /// @notice For stake from the registry and pay from any rewards contract that the chain has had. Anybody else's ether would be lost.
    receive() external payable {
        if (msg.sender == address(registry)) {
            _returned += msg.value.toUint96();
            return;
        }
        if (msg.sender.code.length == 0 || IPayer(msg.sender).bridge() != chain.bridge()) revert Unauthorized();
        uint256 cut = msg.value * commission() / COMMISSION_WHOLE;
        _settle(operator).pay += cut.toUint96();
        // The end is a weighted mean, so that small payments do not hold up the rest.
        uint256 rest = _unreleased * Math.saturatingSub(_releaseEnd, block.timestamp);
        _unreleased += (msg.value - cut).toUint96();
        uint256 span = (rest + (msg.value - cut) * (_delay / 3)) / Math.max(_unreleased, 1);
        (_releasedAt, _releaseEnd) = (uint48(block.timestamp), uint48(block.timestamp + span));
        emit Paid(msg.value, cut);
    }

    /// Must come before any change of stake.
    function _settle(address account) private returns (Account storage a) {
        if (_unreleased != 0) {
            (uint160 index, uint256 part) = _released();
            (_payIndex, _unreleased, _releasedAt) = (index, _unreleased - uint96(part), uint48(block.timestamp));
        }
        a = _accounts[account];
        (a.pay, a.payIndex) = (_payOf(a, _payIndex).toUint96(), _payIndex);
    }

    function _released() private view returns (uint160 index, uint256 part) {
        part = _unreleased;
        if (block.timestamp < _releaseEnd) part = part * (block.timestamp - _releasedAt) / (_releaseEnd - _releasedAt);
        unchecked {
            index = _payIndex + uint160(part == 0 ? 0 : part * INDEX_UNIT / _staked);
        }
    }

    function _payOf(Account storage a, uint160 index) private view returns (uint256) {
        unchecked {
            return a.pay + uint256(a.staked) * (index - a.payIndex) / INDEX_UNIT;
        }
    }

    // ---- the operator

    modifier onlyOperator() {
        if (msg.sender != operator) revert Unauthorized();
        _;
    }

    /// @notice A lower commission holds at once, and a higher one after twice the unbonding delay.
    function setCommission(uint16 rate) external onlyOperator {
        if (rate > COMMISSION_WHOLE) revert BadCommission();
        (_commission, nextCommission) = (commission(), rate);
        nextCommissionAt = uint48(block.timestamp) + (rate > _commission ? 2 * _delay : 0);
        emit CommissionSet(rate, nextCommissionAt);
    }

    /// @notice See Refunds.name.
    function nameCommitter(address account) external onlyOperator {
        IPayer(chain.rewards()).refunds().name(chain.chainId(), validator, account);
    }

    /// @notice Unstake everything, for everybody.
    function end() external onlyOperator {
        registry.unstake(validator);
    }

    // ---- views

    /// @notice In hundredths of a percent.
    function commission() public view returns (uint16) {
        return block.timestamp >= nextCommissionAt ? nextCommission : _commission;
    }

    function positionOf(address account) external view returns (Position memory p) {
        (p,) = _position(account, _paid());
    }

    function totals() external view returns (Position memory) {
        if (sharedOut) return Position(_waiting, 0, 0, address(this).balance - _waiting);
        return Position(_waiting, _staked, _redeemed - _paid(), address(this).balance - _waiting);
    }

    /// @notice The most that a delegator can deposit now, and the most that would not wait. Reverts with Ended.
    function capacity() external view returns (uint256 most, uint256 atOnce) {
        (most, atOnce) = _room();
        uint256 held = _staked + _redeemed - _paid() + _waiting - _accounts[operator].waiting;
        most = Math.min(
            Math.saturatingSub(most, _waiting), Math.saturatingSub(10 * uint256(_accounts[operator].staked), held)
        );
        atOnce = _waiting == 0 ? Math.min(most, atOnce) : 0;
    }
}
