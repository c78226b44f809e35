// SPDX-License-Identifier: Apache-2.0
// solc: 1 runs
pragma solidity 0.8.37;

import {Address} from "@openzeppelin/contracts/utils/Address.sol";
import {Bytes} from "@openzeppelin/contracts/utils/Bytes.sol";
import {ECDSA} from "@openzeppelin/contracts/utils/cryptography/ECDSA.sol";
import {Math} from "@openzeppelin/contracts/utils/math/Math.sol";
import {Certificates, Members} from "./Certificates.sol";
import {EvidenceVerifier} from "./EvidenceVerifier.sol";
import {IChain} from "./IChain.sol";
import {IRegistry, RegistryConfig, Validator, ValidatorState} from "./IRegistry.sol";
import {Penalties} from "./Penalties.sol";
import {Sets} from "./Sets.sol";

/// A key that the governor names, and the most that it may weigh.
struct Seat {
    address validator;
    uint64 weight;
}

/// @title Validators of one chain: see IRegistry, and the functions below where they differ
/// @notice Not upgradeable, but the governor can give the chain a successor. No stake is carried over.
///
///     register ─▶ active ─ unstake, evict, reset, displaced ─▶ leaving ─ withdraw ─▶ gone
///                    └─────────────────── slash ──────────────────┴─▶ slashed ─ withdraw ─▶ less its penalty
///
/// 1. Its balance is the sum of all `amount`s and waiting reductions.
/// 2. After the start, weight joins only within the allowance, unless the governor has named the key or the registry
///    is closed.
/// 3. With a gatekeeper, no key grows beyond its appointment.
/// 4. What backed a key's weight in a set stays here until `unbondDelay` has passed and the chain has retired the set.
contract Registry is IRegistry {
    using Sets for bytes;

    struct Set {
        address code;
        uint64 weight;
        uint32 time; // 0: sealed before the start
    }

    struct Appointment {
        uint64 weight;
        uint64 namedUntil; // only the governor's
    }

    /// A token bucket. Its level is in weight times the seconds in which it fills. Time 0 makes it full.
    struct Allowance {
        uint192 level;
        uint64 time;
    }

    struct Reduction {
        uint96 amount;
        uint64 time;
        uint64 set; // sets from this number on lack it
    }

    /// Of one key, in order. `first` and `end` count from its first one.
    struct Reductions {
        uint96 waiting; // wei
        uint96 paid; // wei, without penalty
        uint24 first;
        uint24 end;
        /// 1 while a unit has left only in part. It has no weight, but draws on neither allowance, or a wei that goes
        /// back and forth could keep both empty.
        uint8 broken;
        mapping(uint256 => Reduction) queue;
    }

    uint256 private constant MAX = 256;
    uint256 private constant REDUCTIONS_MAX = 32;
    /// A reporter gets one part in so many of the stake: a tenth of the least penalty.
    uint256 private constant REPORTER_PARTS = 500;
    uint256 private constant WEIGHT_END = 1 << 62;
    uint256 private constant SEAL_INTERVAL = 1 hours;
    uint256 private constant SIGNATURE = 64;
    bytes32 private constant DOMAIN = keccak256("EIP712Domain(uint256 chainId,address verifyingContract)");
    bytes32 private constant REGISTER = keccak256("Register(address owner)");
    bytes32 private constant ABSENT = keccak256("Absent2(address validator,uint64 day)");
    /// An appointment by `admit`, until the key registers.
    uint64 private constant UNSIZED = type(uint64).max;

    EvidenceVerifier public immutable evidenceVerifier = new EvidenceVerifier();
    Penalties public immutable penalties = new Penalties();

    // As in RegistryConfig.
    IChain public chain;
    uint64 public validatorsMax;
    address public governor;
    uint64 public unbondDelay;
    /// The registry that this one succeeds; else 0.
    Registry public previous;
    uint64 public refillTime;
    address public gatekeeper;
    uint64 public olderSetAge;
    /// Chooses the validators that a new chain starts with, and has no say afterwards.
    address public founder;
    uint64 public absenceDelay;
    uint256 public stakeUnit;

    /// @inheritdoc IRegistry
    uint256 public oldestSet;
    /// Sets below this number are the previous registry's.
    uint64 public previousSets;
    uint64 private _sealedIn; // number of epochs that the chain had at the last seal
    /// Nobody was active at some time since the last seal: only the governor's choice may register.
    bool public vacant;
    /// As in RegistryConfig.
    bool public closed;
    uint64 private _weight; // of the active validators
    uint48 private _lastLeft; // when the last one went
    /// Since the last seal. Only a later set frees a reduction, even if it has the same weights.
    bool private _reduced;
    Allowance private _entries;
    Allowance private _exits;

    Set[] private _sets;
    mapping(address => Validator) private _validators;
    /// The first set that a validator can be in.
    mapping(address => uint256) private _firstSet;
    address[] private _active;
    mapping(address => uint256) private _places; // in `_active`
    /// Of a successor: its first validators.
    Seat[] private _seats;
    mapping(uint256 resets => mapping(address by => mapping(address validator => Appointment))) private _appointments;
    uint64 private _resets;
    /// Members of earlier sets, from before the last reset, can neither evict nor restart.
    uint64 private _firstValidSet;
    /// After a reset, the least weight of the next set, or one seat could seal itself alone.
    uint128 private _sealFloor;
    mapping(address => Reductions) private _reductions;
    /// What a culprit had when the first evidence arrived.
    mapping(address => uint256) private _atStake;

    constructor(RegistryConfig memory c) {
        initialize(c, msg.sender);
    }

    /// @inheritdoc IRegistry
    function initialize(RegistryConfig memory config, address founder_) public {
        if (config.previous != address(0)) revert BadConfig();
        _configure(config, founder_);
    }

    function _configure(RegistryConfig memory c, address founder_) private {
        if (stakeUnit != 0) revert Unauthorized();
        if (c.closed && c.gatekeeper == address(0)) revert BadConfig();
        if (c.stakeUnit == 0 || c.validatorsMax == 0 || c.validatorsMax > MAX) revert BadConfig();
        if (c.refillTime == 0 || c.refillTime > block.timestamp) revert BadConfig();
        (chain, governor, gatekeeper) = (IChain(c.chain), c.governor, c.gatekeeper);
        (previous, founder, closed) = (Registry(c.previous), founder_, c.closed);
        (stakeUnit, validatorsMax, unbondDelay) = (c.stakeUnit, c.validatorsMax, c.unbondDelay);
        (refillTime, olderSetAge, absenceDelay) = (c.refillTime, c.olderSetAge, c.absenceDelay);
    }

    /// Whether the chain runs on this registry, or has done so.
    function _started() private view returns (bool) {
        return address(previous) == address(0) ? chain.epochs() != 0 : previousSets != 0;
    }

    // ---- joining

    /// @inheritdoc IRegistry
    function register(address owner, bytes32 x, bytes32 y, bytes32 r, bytes32 vs, address weaker) external payable {
        address validator = address(uint160(uint256(keccak256(abi.encode(x, y)))));
        Validator storage v = _validators[validator];
        bool named = block.timestamp < namedUntil(validator);
        bool left = v.state == ValidatorState.Leaving || v.state == ValidatorState.Gone;
        // An ousted quorum may have evicted the keys that a reset names. They return with the stake they have.
        if (left && named && msg.sender == v.owner) (v.weight, v.leftAt, v.leftSet) = (0, 0, 0);
        else if (v.state == ValidatorState.Unknown) _firstSet[validator] = setCount();
        else revert KeyUsed();
        // Whoever copies the signature must not choose the weight that such a key keeps.
        if (named && _appointment(governor, validator).weight == UNSIZED && msg.sender != owner) revert Unauthorized();
        // Whoever signs for the address has its key, so the point is on the curve.
        (address signer,,) = ECDSA.tryRecover(registration(owner), r, vs);
        if (signer != validator) revert BadPop();
        address before = ownerOf(validator);
        if (before != address(0) && before != owner) revert OtherOwner(before);
        uint256 weight = (v.amount + msg.value) / stakeUnit;
        if (v.amount != 0) weight = Math.min(weight, _appointment(governor, validator).weight);
        bool full = _active.length == validatorsMax;
        uint256 displaced = full ? _validators[weaker].weight : 0;
        bool draws = _permit(validator, weight);
        if (weight == 0) revert TooLittle();
        if (full && (closed || !_isActive(weaker) || displaced >= weight)) revert Full();
        if (draws) _draw(weight + displaced);
        (v.owner, v.state, v.x, v.odd) = (owner, ValidatorState.Active, x, uint256(y) & 1 != 0);
        _size(validator, weight);
        _add(v, weight);
        _places[validator] = _active.length;
        _active.push(validator);
        if (full) _leave(weaker);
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
        if (!_isActive(validator)) revert Unknown();
        uint256 more = (v.amount + msg.value) / stakeUnit - v.amount / stakeUnit;
        // A pool gathers its weight from deposits that are smaller than the unit.
        if (more == 0 && (msg.sender != v.owner || msg.value == 0)) revert TooLittle();
        if (more != 0 && _permit(validator, v.weight + more)) _draw(more - _reductions[validator].broken);
        if (more != 0) _reductions[validator].broken = 0;
        _add(v, more);
        emit Staked(validator, msg.value);
    }

    /// Reverts unless the key may grow to this weight. Returns whether the growth draws on the allowance.
    function _permit(address validator, uint256 weight) private view returns (bool) {
        bool started = _started();
        if (!started && address(previous) == address(0)) {
            if (msg.sender != founder) revert Unauthorized();
            return false;
        }
        Appointment memory seat = _appointment(governor, validator);
        uint256 most = !started || block.timestamp < seat.namedUntil ? seat.weight : 0;
        if (most != 0 && weight <= most) return false;
        if (started && (closed || !vacant)) {
            if (gatekeeper == address(0)) return true;
            most = appointed(validator);
        }
        if (most == 0 && !closed && !_isActive(validator)) revert NotAdmitted();
        // Without this bound a member, or a stranger's gift, could buy the quorum.
        if (weight > most) revert NotAppointed(weight, most);
        return !closed;
    }

    /// Take in the value sent, which adds `more` weight.
    function _add(Validator storage v, uint256 more) private {
        if (_weight + more >= WEIGHT_END) revert Churn();
        _weight += uint64(more);
        (v.amount, v.weight) = (uint128(v.amount + msg.value), v.weight + uint64(more));
    }

    // ---- admission

    /// @notice `appoint` without a number. The key may keep the weight that it has or registers with, and grow to a
    /// third of the weight that the others have then; with fewer than three others, to their average.
    function admit(address validator, bool admit_) external {
        if (closed) revert Unauthorized();
        appoint(validator, admit_ ? UNSIZED : 0);
        emit Admitted(validator, msg.sender, admit_);
    }

    /// @notice Allow a key to register and stake up to a weight. For the gatekeeper and the governor, and not before a
    /// successor has taken over. A lower weight takes nothing away that the key has.
    function appoint(address validator, uint64 weight) public {
        if (msg.sender != governor && msg.sender != gatekeeper || _waiting()) revert Unauthorized();
        // An empty registry has no majority to protect, and a third of nothing would refuse the governor's choice.
        bool named = msg.sender == governor && weight != 0 && vacant;
        Appointment storage a = _appointment(msg.sender, validator);
        (a.weight, a.namedUntil) = (weight, named ? uint64(block.timestamp) + olderSetAge : 0);
        if (_isActive(validator)) _size(validator, _validators[validator].weight);
        emit Appointed(validator, weight);
    }

    /// @notice The most that a key may weigh where there is a gatekeeper.
    function appointed(address validator) public view returns (uint256) {
        return Math.max(_appointment(gatekeeper, validator).weight, _appointment(governor, validator).weight);
    }

    /// @notice Until when a key that the governor has named needs no allowance.
    function namedUntil(address validator) public view returns (uint256) {
        return _appointment(governor, validator).namedUntil;
    }

    function admitted(address by, address validator) external view returns (bool) {
        return !closed && _appointment(by, validator).weight != 0;
    }

    /// @inheritdoc IRegistry
    function setGatekeeper(address successor) public {
        if (msg.sender != governor && msg.sender != gatekeeper || _waiting()) revert Unauthorized();
        if (successor == address(0)) revert BadConfig();
        gatekeeper = successor;
        emit GatekeeperSet(successor);
    }

    /// All of them end with a reset, and in a closed registry with the owner's role.
    function _appointment(address by, address validator) private view returns (Appointment storage) {
        return _appointments[_resets][closed ? gatekeeper : by][validator];
    }

    /// Gives the key's appointments by `admit` their weight.
    function _size(address validator, uint256 weight) private {
        if (closed) return;
        uint256 others = _active.length - (_validators[validator].weight == 0 ? 0 : 1);
        uint256 share = others == 0 ? 0 : (_weight - _validators[validator].weight) / (others < 3 ? others : 3);
        for (uint256 i = 0; i < 2; ++i) {
            Appointment storage a = _appointment(i == 0 ? gatekeeper : governor, validator);
            if (a.weight == UNSIZED) a.weight = uint64(Math.max(share, weight));
        }
    }

    // ---- the allowance

    /// @inheritdoc IRegistry
    function allowance() external view returns (uint256 available, uint256 capacity) {
        capacity = _capacity(3);
        available = _level(_entries, capacity, refillTime) / refillTime;
    }

    /// @notice Weight that reductions may take away now, and at most. Without this bound, whoever has delegated much of
    /// the others' weight could redeem it, and be left with the quorum.
    function exitAllowance() external view returns (uint256 available, uint256 capacity) {
        if (!_started()) return (_weight, _weight);
        capacity = _capacity(5);
        available = _level(_exits, capacity, unbondDelay) / unbondDelay;
    }

    function _capacity(uint256 parts) private view returns (uint256) {
        return Math.max(1, _weight / parts);
    }

    function _level(Allowance storage a, uint256 capacity, uint256 time) private view returns (uint256) {
        return Math.min(a.level + capacity * (block.timestamp - a.time), capacity * time);
    }

    /// Before the weight grows, so that new weight neither fills the allowance nor refills it backwards.
    function _draw(uint256 weight) private {
        uint256 available = _take(_entries, _capacity(3), refillTime, weight);
        if (weight > available) revert AllowanceExceeded(weight, available);
    }

    /// Returns what was available. The caller reverts if that is too little.
    function _take(Allowance storage a, uint256 capacity, uint256 time, uint256 weight) private returns (uint256) {
        uint256 level = _level(a, capacity, time);
        (a.level, a.time) = (uint192(level - Math.min(level, weight * time)), uint64(block.timestamp));
        return level / time;
    }

    // ---- leaving

    /// @inheritdoc IRegistry
    function unstake(address validator) external {
        if (_validators[validator].owner != msg.sender) revert Unauthorized();
        if (!_isActive(validator)) revert Unknown();
        _leave(validator);
    }

    /// @notice For the owner: take so many wei out of the sets that are sealed from now on. They unbond as after
    /// `unstake`. One unit must stay.
    function reduce(address validator, uint96 amount) external {
        (Validator storage v, Reductions storage r) = (_validators[validator], _reductions[validator]);
        if (v.owner != msg.sender) revert Unauthorized();
        if (!_isActive(validator)) revert Unknown();
        if (amount == 0 || amount > v.amount - stakeUnit) revert TooLittle();
        if (r.end - r.first == REDUCTIONS_MAX) revert TooManyReductions();
        // After a reset the weight can be less than the amount pays for.
        uint64 less = v.weight - uint64(Math.min(v.weight, (v.amount - amount) / stakeUnit));
        uint256 drawn = less + r.broken;
        r.broken = drawn != 0 && (v.amount - amount) % stakeUnit != 0 ? 1 : 0;
        drawn -= r.broken;
        uint256 available = _started() ? _take(_exits, _capacity(5), unbondDelay, drawn) : drawn;
        if (drawn > available) revert ExitAllowanceExceeded(drawn, available);
        r.queue[r.end++] = Reduction(amount, uint64(block.timestamp), uint64(setCount()));
        r.waiting += amount;
        (v.amount, v.weight, _weight, _reduced) = (v.amount - amount, v.weight - less, _weight - less, true);
        _appointment(governor, validator).namedUntil = 0;
        emit Reduced(validator, amount, v.weight);
    }

    /// @inheritdoc IRegistry
    function withdraw(address validator) external {
        (Validator storage v, Reductions storage r) = (_validators[validator], _reductions[validator]);
        bool left = !_isActive(validator) && v.amount != 0;
        if (!left && r.waiting == 0) revert Unknown();
        uint256 amount = 0;
        for (; r.first < r.end && _release(validator, r.queue[r.first].time, r.queue[r.first].set); ++r.first) {
            amount += r.queue[r.first].amount;
        }
        (r.waiting, r.paid) = (r.waiting - uint96(amount), r.paid + uint96(amount));
        left = left && _release(validator, v.leftAt, v.leftSet);
        if (!left && amount == 0) revert Locked();
        if (left && v.state == ValidatorState.Slashed) {
            uint256 lost = penalty(validator);
            uint256 burnt = lost - _atStake[validator] / REPORTER_PARTS;
            (amount, v.amount) = (amount + v.amount - burnt, 0);
            emit Penalized(validator, lost);
            Address.sendValue(payable(address(0)), burnt);
        } else if (left) {
            (amount, v.amount, v.state) = (amount + v.amount, 0, ValidatorState.Gone);
        }
        emit Withdrawn(validator, amount);
        if (amount != 0) Address.sendValue(payable(v.owner), amount);
    }

    /// Whether stake is free that left at this time and is in no set from this number on. The caller must pay it then.
    function _release(address validator, uint256 time, uint256 set) private returns (bool) {
        if (block.timestamp < time + unbondDelay) return false;
        if (set <= _firstSet[validator]) return true;
        // Before the chain starts nobody signs, and it will not start with an older set than `oldestSet`.
        if (_started() && !chain.retired(set)) return false;
        if (set > oldestSet) oldestSet = set;
        return true;
    }

    function _leave(address validator) private {
        Validator storage v = _validators[validator];
        (v.state, v.leftAt, v.leftSet) = (ValidatorState.Leaving, uint64(block.timestamp), uint64(setCount()));
        (_weight, _lastLeft) = (_weight - v.weight, uint48(block.timestamp));
        _appointment(governor, validator).namedUntil = 0;
        address last = _active[_active.length - 1];
        (_active[_places[validator]], _places[last]) = (last, _places[validator]);
        _active.pop();
        if (_active.length == 0) vacant = true;
        emit Unstaked(validator);
    }

    /// @inheritdoc IRegistry
    function abandoned() external view returns (bool) {
        return _active.length == 0 && block.timestamp >= uint256(_lastLeft) + unbondDelay && _started();
    }

    // ---- the governor's seats

    /// @notice For the governor: unstake all validators but the named ones, without penalty, and cut those to their
    /// seats' weights. The other seats can be taken without the allowance. All other appointments end.
    /// @param seats_ ascending
    function reset(address gatekeeper_, Seat[] memory seats_) external {
        if (msg.sender != governor || !_started()) revert Unauthorized();
        setGatekeeper(gatekeeper_);
        (_resets, _firstValidSet) = (_resets + 1, uint64(setCount()));
        address[] memory members = _name(seats_);
        for (uint256 i = _active.length; i > 0; --i) {
            if (namedUntil(_active[i - 1]) == 0) _leave(_active[i - 1]);
        }
        if (_weight >= _sealFloor) _seal(members, block.timestamp);
        emit Reset();
    }

    /// @notice Configure a clone that is to succeed `config.previous`. Until then only its seats can be staked.
    function initializeSuccessor(RegistryConfig memory config, Seat[] memory seats_) external {
        if (config.previous == address(0)) revert BadConfig();
        _configure(config, address(0));
        _name(seats_);
        _seats = seats_;
    }

    /// @notice For the chain, in `replaceRegistry`: continue the numbers of sets with the seats that are staked.
    function takeOver(address previous_) external {
        if (msg.sender != address(chain) || previous_ != address(previous) || !_waiting()) revert Unauthorized();
        previousSets = uint64(previous.setCount());
        _seal(_name(seats()), 0);
    }

    function seats() public view returns (Seat[] memory) {
        return _seats;
    }

    /// Whether it is a successor that has not taken over.
    function _waiting() private view returns (bool) {
        return address(previous) != address(0) && previousSets == 0;
    }

    /// Returns the keys that are active.
    function _name(Seat[] memory seats_) private returns (address[] memory members) {
        if (seats_.length == 0 || seats_.length > validatorsMax) revert NotTheSet();
        members = new address[](seats_.length);
        (uint256 count, uint256 total, address last) = (0, 0, address(0));
        for (uint256 i = 0; i < seats_.length; ++i) {
            (address validator, uint64 weight) = (seats_[i].validator, seats_[i].weight);
            if (validator <= last || weight == 0) revert NotTheSet();
            (last, total) = (validator, total + weight);
            Appointment storage a = _appointment(governor, validator);
            (a.weight, a.namedUntil) = (weight, _waiting() ? 0 : uint64(block.timestamp) + olderSetAge);
            emit Appointed(validator, weight);
            if (!_isActive(validator)) continue;
            members[count++] = validator;
            Validator storage v = _validators[validator];
            if (v.weight > weight) (_weight, v.weight) = (_weight - (v.weight - weight), weight);
        }
        _sealFloor = uint128(Certificates.quorum(total));
        assembly ("memory-safe") {
            mstore(members, count)
        }
    }

    // ---- what is known

    function validatorOf(address validator) external view returns (Validator memory v) {
        v = _validators[validator];
    }

    /// @notice Wei that a key's reductions hold back, and that they have paid; how many wait, and since when the first.
    function reductions(address key) public view returns (uint256 waiting, uint256 paid, uint256 count, uint256 since) {
        Reductions storage r = _reductions[key];
        return (r.waiting, r.paid, r.end - r.first, r.first == r.end ? 0 : r.queue[r.first].time);
    }

    /// @notice How many are active, and what they weigh.
    function active() external view returns (uint256 count, uint256 weight) {
        return (_active.length, _weight);
    }

    /// @inheritdoc IRegistry
    function bonded(address validator) public view returns (bool) {
        return _isActive(validator) || _validators[validator].state == ValidatorState.Leaving;
    }

    /// @inheritdoc IRegistry
    function ownerOf(address validator) public view returns (address) {
        Validator storage v = _validators[validator];
        if (v.state != ValidatorState.Unknown || address(previous) == address(0)) return v.owner;
        return previous.ownerOf(validator);
    }

    function _isActive(address validator) private view returns (bool) {
        return _validators[validator].state == ValidatorState.Active;
    }

    // ---- sets

    /// @inheritdoc IRegistry
    function seal(address[] calldata members) external returns (uint256 set) {
        bool started = _started();
        // Sets that cannot sign any more would only enlarge culprits' shares.
        if (started ? address(chain.registry()) != address(this) : msg.sender != founder) revert Unauthorized();
        bool sameEpoch = started && chain.epochs() <= _sealedIn;
        if (sameEpoch && block.timestamp < _sets[_sets.length - 1].time + SEAL_INTERVAL) revert TooEarly();
        set = setCount();
        bool due = _reduced || set == _firstValidSet;
        address code = _seal(members, started ? block.timestamp : 0);
        if (!due && code.codehash == keccak256(_members(set - 1))) revert Unchanged();
    }

    /// The set's code begins with the number of members, so with STOP, or for 256 of them with ADD, which fails.
    function _seal(address[] memory members, uint256 time) private returns (address code) {
        uint256 count = members.length;
        if (_weight < _sealFloor) revert SeatsNotStaked(_weight, _sealFloor);
        if (count == 0) revert TooFew();
        // As many active validators as there are, ascending: all of them, once.
        if (count != _active.length) revert NotTheSet();
        bytes memory init = new bytes(12 + Sets.ENTRY * count);
        // PUSH2 size DUP1 PUSH1 10 PUSH0 CODECOPY PUSH0 RETURN, then the code.
        Bytes.replace(init, 0, abi.encodePacked(hex"61", uint16(init.length - 10), hex"80600a5f395ff3", uint16(count)));
        for (uint256 i = 0; i < count; ++i) {
            if (!_isActive(members[i]) || i != 0 && members[i] <= members[i - 1]) revert NotTheSet();
            Validator storage v = _validators[members[i]];
            Bytes.replace(init, 12 + Sets.ENTRY * i, abi.encodePacked(members[i], uint8(v.odd ? 3 : 2), v.x, v.weight));
        }
        assembly ("memory-safe") {
            code := create(0, add(init, 32), mload(init))
        }
        if (code == address(0)) revert NotWritten();
        emit Sealed(setCount(), code, code.codehash);
        penalties.noteSet(setCount(), code.codehash, _weight, uint64(time), _firstValidSet);
        _sets.push(Set(code, _weight, uint32(time)));
        (_sealedIn, vacant, _sealFloor, _reduced) = (chain.epochs(), false, 0, false);
    }

    /// @inheritdoc IRegistry
    function setCount() public view returns (uint256) {
        return previousSets + _sets.length;
    }

    /// @inheritdoc IRegistry
    function sets(uint256 set) public view returns (address code, uint64 weight) {
        if (set < previousSets) return previous.sets(set);
        Set storage s = _sets[set - previousSets];
        return (s.code, s.weight);
    }

    /// @inheritdoc IRegistry
    function olderSet() public view returns (uint256) {
        (uint256 low, uint256 high) = (0, _sets.length);
        while (low < high) {
            uint256 middle = (low + high) / 2;
            if (_sets[middle].time <= Math.saturatingSub(block.timestamp, olderSetAge)) low = middle + 1;
            else high = middle;
        }
        return Math.min(Math.max(previousSets + low - 1, _firstValidSet), setCount() - 1);
    }

    function _members(uint256 set) private view returns (bytes memory) {
        (address code,) = sets(set);
        return code.code;
    }

    // ---- what members sign

    /// @notice What members sign today to evict one: Absent2(address validator,uint64 day), in days since 1970.
    /// A signature counts on its day and the next.
    function absence(address validator) public view returns (bytes32) {
        return _absence(validator, 0);
    }

    function _absence(address validator, uint256 daysAgo) private view returns (bytes32) {
        bytes32 message = keccak256(abi.encode(ABSENT, validator, block.timestamp / 1 days - daysAgo));
        return Certificates.digest(chain.domainSeparator(), message);
    }

    /// @inheritdoc IRegistry
    function evict(address validator, bytes calldata signatures) external {
        if (!_started()) revert Unauthorized();
        if (chain.status().frozen) revert ChainFrozen();
        uint256 newest = setCount() - 1;
        if (!_isActive(validator)) revert NotAMember();
        if (msg.sender != governor && !(closed && msg.sender == gatekeeper)) {
            if (newest < _firstValidSet) revert SetRevoked();
            if (_firstSet[validator] > newest) revert NotAMember();
            _requireAbsence(newest, validator, signatures);
        }
        _leave(validator);
        emit Evicted(validator, newest);
    }

    /// Who has nothing at risk adds no weight, but does not spoil the others' signatures.
    function _requireAbsence(uint256 newest, address validator, bytes calldata signatures) private view {
        bytes32[2] memory digests = [_absence(validator, 0), _absence(validator, 1)];
        uint256 older = olderSet();
        (bytes memory members, bytes memory elders) = (_members(newest), _members(older));
        (uint256 weight, uint256 olderWeight, address last) = (0, 0, address(0));
        if (signatures.length % SIGNATURE != 0) revert IChain.SigCount();
        for (uint256 i = 0; i < signatures.length / SIGNATURE; ++i) {
            (address signer, uint256 now_, uint256 then) = (address(0), 0, 0);
            for (uint256 day = 0; now_ + then == 0; ++day) {
                if (day == 2) revert NotASigner(_signer(digests[0], signatures, i));
                signer = _signer(digests[day], signatures, i);
                (now_, then) = (members.weightOf(signer), elders.weightOf(signer));
            }
            if (signer <= last) revert SignerOrder();
            last = signer;
            (weight, olderWeight) = (weight + _backed(signer, now_), olderWeight + _backed(signer, then));
        }
        (, uint64 total) = sets(newest);
        if (weight >= Certificates.quorum(total)) return;
        if (!chain.halted()) revert TooFewSigners(weight, Certificates.quorum(total));
        _requireMajority(weight, newest);
        _requireMajority(olderWeight, older);
    }

    /// @inheritdoc IRegistry
    function requireQuorum(bytes32 digest, uint256 signers, bytes calldata signatures)
        external
        view
        returns (uint256 set)
    {
        set = setCount() - 1;
        if (set < _firstValidSet) revert SetRevoked();
        (address code, uint64 total) = sets(set);
        Members memory members = Certificates.read(code, 0);
        uint256 weight = Certificates.weighDigest(members, digest, signers, signatures);
        for (uint256 i = 0; signers >> i != 0; ++i) {
            if (signers >> i & 1 == 0) continue;
            (address member, uint256 inSet) = Certificates.member(members, i);
            if (!bonded(member)) revert PaidOut(member);
            weight -= inSet - _backed(member, inSet);
        }
        if (weight < Certificates.quorum(total)) revert IChain.QuorumTooSmall(weight, Certificates.quorum(total));
    }

    /// As much of its weight in a set as a key can still lose. In a closed era every set is retired, so reductions are
    /// paid although the newest set has them.
    function _backed(address validator, uint256 weight) private view returns (uint256) {
        return bonded(validator) ? Math.min(weight, _slashable(validator) / stakeUnit) : 0;
    }

    function _slashable(address validator) private view returns (uint256) {
        return _validators[validator].amount + _reductions[validator].waiting;
    }

    function _requireMajority(uint256 weight, uint256 set) private view {
        (, uint64 total) = sets(set);
        if (weight <= total / 2) revert TooFewSigners(weight, total / 2 + 1);
    }

    function _signer(bytes32 digest, bytes calldata signatures, uint256 index) private pure returns (address signer) {
        bytes calldata one = signatures[index * SIGNATURE:];
        (signer,,) = ECDSA.tryRecover(digest, bytes32(one), bytes32(one[32:]));
    }

    // ---- evidence

    /// @notice The previous registry's, which may pass evidence on to one whose stake it carries.
    function evidenceDomain() external view returns (bytes32) {
        return address(previous) == address(0) ? bytes32(0) : previous.evidenceDomain();
    }

    /// @inheritdoc IRegistry
    function slash(bytes calldata evidence) external {
        slashInEra(evidenceVerifier.eraOf(chain, evidence), evidence);
    }

    /// @inheritdoc IRegistry
    function slashInEra(uint64 era, bytes calldata evidence) public {
        // Every message begins with its kind and epoch, behind the kind of the evidence.
        _slash(evidenceVerifier.ofMessages(chain, era, evidence), era, uint64(uint80(bytes10(evidence))));
    }

    /// @notice As `slash`, for a key that has signed two batches of one number in one era.
    /// @param pair as in EvidenceVerifier.ofBatches
    function slashBatches(uint64 era, bytes calldata pair) external {
        (,, uint64 epoch) = abi.decode(pair, (uint64, uint64, uint64)); // how a Batch begins
        _slash(evidenceVerifier.ofBatches(chain, era, pair), era, epoch);
    }

    /// @notice What a culprit loses if no further evidence arrives before its withdrawal; 0 for any other key, and
    /// afterwards.
    function penalty(address validator) public view returns (uint256) {
        return _validators[validator].amount == 0 ? 0 : penalties.penalty(address(this), validator, _atStake[validator]);
    }

    function _slash(address validator, uint64 era, uint64 epoch) private {
        if (validator == address(0)) revert NotEquivocation();
        (Validator storage v, Reductions storage r) = (_validators[validator], _reductions[validator]);
        if (v.state == ValidatorState.Unknown) revert Unknown();
        if (_isActive(validator)) _leave(validator);
        uint256[] memory falls = new uint256[](r.end - r.first + 1);
        for (uint256 i = 0; i < falls.length; ++i) {
            falls[i] = i == 0 ? _firstValidSet : r.queue[r.end - i].set;
        }
        uint256 from = Math.max(_firstSet[validator], previousSets);
        bool grew = penalties.charge(validator, from, v.leftSet, falls, era, epoch);
        if (v.state == ValidatorState.Slashed) {
            if (!grew) revert AlreadySlashed();
            emit ChargeExtended(validator);
            return;
        }
        uint256 amount = _atStake[validator] = _slashable(validator);
        uint256 reward = amount / REPORTER_PARTS;
        // The delay begins anew, so that evidence against accomplices can arrive.
        (v.state, v.amount, v.leftAt) = (ValidatorState.Slashed, uint128(amount - reward), uint64(block.timestamp));
        (r.waiting, r.first) = (0, r.end);
        emit Slashed(validator, amount, msg.sender);
        if (reward != 0) Address.sendValue(payable(msg.sender), reward);
    }
}
