// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {Address} from "@openzeppelin/contracts/utils/Address.sol";
import {ECDSA} from "@openzeppelin/contracts/utils/cryptography/ECDSA.sol";
import {Certificates} from "./Certificates.sol";
import {Evidence} from "./Evidence.sol";
import {IChain} from "./IChain.sol";
import {IRegistry} from "./IRegistry.sol";

/// @title Validators of one chain, and what they stand to lose
/// @notice Not upgradeable, and once the chain has started nobody is in charge.
///
///     register ─▶ active ─ unstake ─▶ leaving ─ withdraw ─▶ gone
///                    └───────── slash ───┴─▶ slashed
///
/// What it holds is the sum of all stakes.  Weight that comes or goes between two sets is bounded
/// when it does, not when a set is sealed: nobody can keep a set from being sealed.
contract ValidatorRegistry is IRegistry {
    enum State {
        Unknown,
        Active,
        Leaving,
        Gone,
        Slashed
    }

    struct Validator {
        address owner;
        uint64 weight;
        State state;
        bool odd; // the key's y
        bytes32 x;
        uint128 amount; // wei
        uint64 leftAt;
        uint64 leftSet; // sets from this number on lack the validator
    }

    struct Set {
        address code;
        uint64 weight;
    }

    uint256 private constant MIN = 4;
    uint256 private constant MAX = 256;
    uint256 private constant WEIGHT_END = 1 << 62;
    bytes32 private constant DOMAIN = keccak256("EIP712Domain(uint256 chainId,address verifyingContract)");
    bytes32 private constant REGISTER = keccak256("Register(address owner)");

    IChain public immutable chain;
    /// Chooses the validators that the chain starts with, and has no say afterwards.
    address public immutable founder;
    /// Wei that weigh 1.
    uint256 public immutable stakeUnit;
    /// Seconds from unstake to withdraw, at least.
    uint256 public immutable unbondDelay;
    /// Validators that a set may have; the chain's genesis has the same number.
    uint256 public immutable validatorsMax;

    mapping(address => Validator) private _validators;
    Set[] private _sets;
    uint64 private _count; // of active validators
    uint64 private _weight; // theirs
    uint64 private _base; // the newest set's
    uint64 private _sealedIn; // number of epochs that the chain had then
    uint64 private _came; // weight since then
    uint64 private _went;
    /// @inheritdoc IRegistry
    uint256 public oldestSet;

    constructor(IChain chain_, uint256 stakeUnit_, uint256 unbondDelay_, uint256 validatorsMax_) {
        if (stakeUnit_ == 0 || validatorsMax_ < MIN || validatorsMax_ > MAX) revert TooFew();
        (chain, stakeUnit, unbondDelay, validatorsMax) = (chain_, stakeUnit_, unbondDelay_, validatorsMax_);
        founder = msg.sender;
    }

    modifier founding() {
        if (msg.sender != founder && chain.epochs() == 0) revert Unauthorized();
        _;
    }

    // ---- validators

    /// @inheritdoc IRegistry
    function register(address owner, bytes32 x, bytes32 y, bytes32 r, bytes32 vs, address weaker)
        external
        payable
        founding
    {
        address validator = address(uint160(uint256(keccak256(abi.encode(x, y)))));
        Validator storage v = _validators[validator];
        if (v.state != State.Unknown) revert KeyUsed();
        // Whoever signs for the address has its key, so the point is on the curve.
        (address signer,,) = ECDSA.tryRecover(registration(owner), r, vs);
        if (signer != validator) revert BadPop();
        (v.owner, v.state, v.x, v.odd) = (owner, State.Active, x, uint256(y) & 1 != 0);
        _add(v);
        // Only a seal makes room for more weight, and it needs MIN: the least stake can always fill a gap.
        if (_count >= MIN || v.weight > 1) _bound(_came);
        if (_count == validatorsMax) _replace(weaker, v.weight);
        ++_count;
        emit Registered(validator, owner, x, y);
        emit Staked(validator, msg.value);
    }

    /// @notice What a key signs to become `owner`'s validator.
    function registration(address owner) public view returns (bytes32) {
        bytes32 separator = keccak256(abi.encode(DOMAIN, block.chainid, address(this)));
        return Certificates.digest(separator, keccak256(abi.encode(REGISTER, owner)));
    }

    /// @inheritdoc IRegistry
    function stake(address validator) external payable {
        Validator storage v = _validators[validator];
        if (v.state != State.Active) revert Unknown();
        _add(v);
        _bound(_came);
        emit Staked(validator, msg.value);
    }

    /// @inheritdoc IRegistry
    function unstake(address validator) external {
        Validator storage v = _validators[validator];
        if (v.owner != msg.sender) revert Unauthorized();
        if (v.state != State.Active) revert Unknown();
        _leave(validator, v);
    }

    /// @inheritdoc IRegistry
    function withdraw(address validator) external {
        Validator storage v = _validators[validator];
        if (v.state != State.Leaving) revert Unknown();
        if (block.timestamp < v.leftAt + unbondDelay) revert Locked();
        // Before it starts nobody signs, and it will not start with an older set than `oldestSet`.
        if (chain.epochs() != 0 && !chain.retired(v.leftSet)) revert Locked();
        uint256 amount = v.amount;
        (v.state, v.amount) = (State.Gone, 0);
        if (v.leftSet > oldestSet) oldestSet = v.leftSet;
        emit Withdrawn(validator, amount);
        Address.sendValue(payable(v.owner), amount);
    }

    /// @notice What is known of a validator.
    function validatorOf(address validator) external view returns (Validator memory) {
        return _validators[validator];
    }

    /// @notice How many are active, and what they weigh.
    function active() external view returns (uint256 count, uint256 weight) {
        return (_count, _weight);
    }

    /// Take in the value sent.
    function _add(Validator storage v) private {
        uint256 amount = v.amount + msg.value;
        uint256 more = amount / stakeUnit - v.weight;
        if (more == 0) revert TooLittle();
        if (_weight + more >= WEIGHT_END) revert Churn();
        _came += uint64(more);
        _weight += uint64(more);
        (v.amount, v.weight) = (uint128(amount), v.weight + uint64(more));
    }

    function _leave(address validator, Validator storage v) private {
        _went += v.weight;
        _remove(v);
        (v.state, v.leftAt, v.leftSet) = (State.Leaving, uint64(block.timestamp), uint64(_sets.length));
        _bound(_went);
        emit Unstaked(validator);
    }

    function _remove(Validator storage v) private {
        --_count;
        _weight -= v.weight;
    }

    /// A set of many that have next to nothing must not keep others out.
    function _replace(address weaker, uint256 weight) private {
        Validator storage v = _validators[weaker];
        if (v.state != State.Active || v.weight >= weight) revert Full();
        _leave(weaker, v);
    }

    /// Before the chain starts there is nobody whose majority could be taken.
    function _bound(uint256 moved) private view {
        if (chain.epochs() != 0 && moved > _base / 3) revert Churn();
    }

    // ---- sets

    /// @inheritdoc IRegistry
    function seal(address[] calldata members) external founding returns (uint256 set) {
        uint64 epochs = chain.epochs();
        if (epochs != 0 && epochs <= _sealedIn) revert TooEarly();
        if (members.length < MIN) revert TooFew();
        if (members.length != _count) revert NotTheSet();
        address code = _write(members);
        set = _sets.length;
        _sets.push(Set(code, _weight));
        (_base, _sealedIn, _came, _went) = (_weight, epochs, 0, 0);
        emit Sealed(set, code, code.codehash);
    }

    /// @inheritdoc IRegistry
    function setCount() external view returns (uint256) {
        return _sets.length;
    }

    /// @inheritdoc IRegistry
    function sets(uint256 set) external view returns (address code, uint64 weight) {
        return (_sets[set].code, _sets[set].weight);
    }

    /// As many active validators as there are, ascending: all of them, once.  Their number comes
    /// first, so the code's first byte is STOP, or for 256 of them ADD, which fails.
    function _write(address[] calldata members) private returns (address code) {
        uint256 size = 2 + 61 * members.length;
        bytes memory all = new bytes(10 + size + 32);
        uint256 to;
        assembly ("memory-safe") {
            // PUSH2 size DUP1 PUSH1 10 PUSH0 CODECOPY PUSH0 RETURN, then the code.
            mstore(add(all, 32), or(shl(232, or(0x610000, size)), shl(176, 0x80600a5f395ff3)))
            mstore(add(all, 42), shl(240, members.length))
            to := add(all, 44)
        }
        address last = address(0);
        for (uint256 i = 0; i < members.length; ++i) {
            Validator storage v = _validators[members[i]];
            if (v.state != State.Active || members[i] <= last) revert NotTheSet();
            last = members[i];
            (bool odd, uint256 weight, bytes32 x) = (v.odd, v.weight, v.x);
            assembly ("memory-safe") {
                mstore(to, shl(96, last))
                mstore8(add(to, 20), add(2, odd))
                mstore(add(to, 21), x)
                mstore(add(to, 53), shl(192, weight))
                to := add(to, 61)
            }
        }
        assembly ("memory-safe") {
            code := create(0, add(all, 32), add(10, size))
        }
        if (code == address(0)) revert NotWritten();
    }

    // ---- evidence

    /// @inheritdoc IRegistry
    function slash(bytes calldata evidence) external {
        address validator = Evidence.culprit(chain.domainSeparator(), evidence);
        if (validator == address(0)) revert NotEquivocation();
        Validator storage v = _validators[validator];
        if (v.state == State.Slashed) revert AlreadySlashed();
        if (v.state != State.Active && v.state != State.Leaving) revert Unknown();
        if (v.state == State.Active) _remove(v);
        uint256 amount = v.amount;
        (v.state, v.amount) = (State.Slashed, 0);
        emit Slashed(validator, amount, msg.sender);
        Address.sendValue(payable(address(0)), amount - amount / 10);
        Address.sendValue(payable(msg.sender), amount / 10);
    }
}
