// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {Address} from "@openzeppelin/contracts/utils/Address.sol";
import {ECDSA} from "@openzeppelin/contracts/utils/cryptography/ECDSA.sol";
import {Certificates} from "./Certificates.sol";
import {Evidence} from "./Evidence.sol";
import {IChain} from "./IChain.sol";
import {IChain2} from "./IChain2.sol";
import {IRegistry} from "./IRegistry.sol";
import {IRegistry2, RegistryConfig} from "./IRegistry2.sol";
import {Sets} from "./Sets.sol";
import {ValidatorRegistry} from "./ValidatorRegistry.sol";

/// @title Validators of one chain: see IRegistry2
/// @notice Not upgradeable.
///
///     register, carryOver ─▶ active ─ unstake, evict, displaced ─▶ leaving ─ withdraw ─▶ gone
///                               └──────────────── slash ──────────────┴─▶ slashed
///
/// 1. Its balance is the sum of all `amount`s.  Carried stake stays in the previous registry.
/// 2. After the start, weight joins only within the allowance, or into an empty registry by the
///    governor's choice.  In a closed registry it joins only by appointment, and displaces nobody.
/// 3. A carried member is active only while it is so in the previous registry, which does not report
///    changes: views look there, and every change first records what it finds (`sync`).
contract Registry2 is IRegistry2 {
    using Sets for bytes;

    struct Set {
        address code;
        uint64 weight;
        uint32 time; // 0: sealed before the start
    }

    struct Totals {
        uint64 count; // of active validators
        uint64 weight;
        uint64 lastLeft; // when the last one went
    }

    uint256 private constant MAX = 256;
    uint256 private constant WEIGHT_END = 1 << 62;
    uint256 private constant SEAL_INTERVAL = 1 hours;
    uint256 private constant SIGNATURE = 64;
    bytes32 private constant DOMAIN = keccak256("EIP712Domain(uint256 chainId,address verifyingContract)");
    bytes32 private constant REGISTER = keccak256("Register(address owner)");
    bytes32 private constant ABSENT = keccak256("Absent(uint64 set,address validator)");

    // As in RegistryConfig.
    IChain2 public chain;
    uint64 public validatorsMax;
    address public governor;
    uint64 public unbondDelay;
    ValidatorRegistry public previous;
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
    uint64 private _carriedAt;
    uint64 private _sealedIn; // number of epochs that the chain had at the last seal
    /// Nobody was active at some time since the last seal: only the governor's choice may register.
    bool public vacant;
    /// As in RegistryConfig.
    bool public closed;
    Totals private _totals;
    /// The allowance at `_levelAt`, in weight times `refillTime`.  Time 0 makes it full.
    uint192 private _level;
    uint64 private _levelAt;

    Set[] private _sets;
    mapping(address => ValidatorRegistry.Validator) private _validators;
    /// The first set that a validator can be in.
    mapping(address => uint256) private _firstSet;
    /// Bit i: member i of the carried set was active at the last `sync`.
    uint256 private _carriedActive;
    /// @notice Keys that the governor or the gatekeeper has admitted.
    mapping(address by => mapping(address validator => bool)) public admitted;
    /// @notice Until when a key that the governor admitted into a vacant registry needs no allowance.
    mapping(address validator => uint256) public namedUntil;
    mapping(address owner => mapping(address validator => uint256)) private _appointed;
    /// @inheritdoc IRegistry2
    bytes32 public transient evidenceDomain;

    constructor(RegistryConfig memory c) {
        _configure(c, c.previous == address(0) ? msg.sender : address(0));
    }

    /// @inheritdoc IRegistry2
    function initialize(RegistryConfig calldata config, address founder_) external {
        if (stakeUnit != 0) revert Unauthorized();
        if (config.previous != address(0)) revert BadConfig();
        _configure(config, founder_);
    }

    function _configure(RegistryConfig memory c, address founder_) private {
        if (c.closed && (c.gatekeeper == address(0) || c.previous != address(0))) revert BadConfig();
        if (c.stakeUnit == 0 || c.validatorsMax == 0 || c.validatorsMax > MAX) revert BadConfig();
        if (c.refillTime == 0 || c.refillTime > block.timestamp) revert BadConfig();
        (chain, governor, gatekeeper) = (IChain2(c.chain), c.governor, c.gatekeeper);
        (previous, founder, closed) = (ValidatorRegistry(c.previous), founder_, c.closed);
        (stakeUnit, validatorsMax, unbondDelay) = (c.stakeUnit, c.validatorsMax, c.unbondDelay);
        (refillTime, olderSetAge, absenceDelay) = (c.refillTime, c.olderSetAge, c.absenceDelay);
    }

    /// Whether the chain runs on this registry.  Before that, only the founder gets past.
    function _enter() private returns (bool started) {
        started = _started();
        if (!started && msg.sender != founder) revert Unauthorized();
        sync();
    }

    function _started() private view returns (bool) {
        return address(previous) == address(0) ? chain.epochs() != 0 : previousSets != 0;
    }

    // ---- joining

    /// @inheritdoc IRegistry
    function register(address owner, bytes32 x, bytes32 y, bytes32 r, bytes32 vs, address weaker) external payable {
        bool started = _enter();
        address validator = address(uint160(uint256(keccak256(abi.encode(x, y)))));
        ValidatorRegistry.Validator storage v = _validators[validator];
        if (v.state != ValidatorRegistry.State.Unknown || _usedBefore(validator)) revert KeyUsed();
        // Whoever signs for the address has its key, so the point is on the curve.
        (address signer,,) = ECDSA.tryRecover(registration(owner), r, vs);
        if (signer != validator) revert BadPop();
        bool named = block.timestamp < namedUntil[validator];
        if (started && !closed && !named && !_mayJoin(validator)) revert NotAdmitted();
        uint256 weight = msg.value / stakeUnit;
        bool full = _totals.count == validatorsMax;
        uint256 displaced = full ? _validators[weaker].weight : 0;
        if (weight == 0) revert TooLittle();
        if (started && closed) _requireAppointed(validator, weight);
        if (full && (closed || !_isActive(weaker) || displaced >= weight)) revert Full();
        // An empty registry has no majority to protect, and a third of nothing would refuse the governor's choice.
        if (started && !closed && !named) _draw(weight + displaced);
        (v.owner, v.state, v.x, v.odd) = (owner, ValidatorRegistry.State.Active, x, uint256(y) & 1 != 0);
        _firstSet[validator] = setCount();
        _add(v, weight);
        ++_totals.count;
        if (full) _leave(weaker, uint64(block.timestamp));
        emit Registered(validator, owner, x, y);
        emit Staked(validator, msg.value);
    }

    /// @notice What a key signs to become `owner`'s validator.
    function registration(address owner) public view returns (bytes32) {
        bytes32 separator = keccak256(abi.encode(DOMAIN, block.chainid, address(this)));
        return Certificates.digest(separator, keccak256(abi.encode(REGISTER, owner)));
    }

    /// A key of the previous registry that was not carried may come again only if it was active at the
    /// switch, and so was never sealed.
    function _usedBefore(address validator) private view returns (bool) {
        if (address(previous) == address(0)) return false;
        ValidatorRegistry.Validator memory old = _old(validator);
        if (old.state == ValidatorRegistry.State.Slashed) return true;
        return old.state > ValidatorRegistry.State.Active && old.leftAt <= _carriedAt;
    }

    function _mayJoin(address validator) private view returns (bool) {
        if (vacant) return false;
        return gatekeeper == address(0) || admitted[gatekeeper][validator] || admitted[governor][validator];
    }

    /// @inheritdoc IRegistry2
    function admit(address validator, bool admit_) external {
        if (closed || (msg.sender != governor && msg.sender != gatekeeper)) revert Unauthorized();
        admitted[msg.sender][validator] = admit_;
        if (msg.sender == governor) {
            sync();
            // It outlasts a seal, which anybody may send after the first of the governor's choices.
            namedUntil[validator] = admit_ && vacant ? block.timestamp + olderSetAge : 0;
        }
        emit Admitted(validator, msg.sender, admit_);
    }

    /// @inheritdoc IRegistry2
    function appoint(address validator, uint64 weight) external {
        if (!closed || !_governs()) revert Unauthorized();
        _appointed[gatekeeper][validator] = weight;
        emit Appointed(validator, weight);
    }

    /// @notice The most that a key may weigh in a closed registry.
    function appointed(address validator) public view returns (uint256) {
        return _appointed[gatekeeper][validator];
    }

    /// @inheritdoc IRegistry2
    function setGatekeeper(address successor) external {
        if (gatekeeper == address(0) || (msg.sender != governor && msg.sender != gatekeeper)) revert Unauthorized();
        if (successor == address(0)) revert BadConfig();
        gatekeeper = successor;
        emit GatekeeperSet(successor);
    }

    /// Whether the sender decides on members by itself.
    function _governs() private view returns (bool) {
        return msg.sender == governor || (closed && msg.sender == gatekeeper);
    }

    /// Without this bound a member, or a stranger's gift, could buy the quorum at once.
    function _requireAppointed(address validator, uint256 weight) private view {
        uint256 most = appointed(validator);
        if (weight > most) revert NotAppointed(weight, most);
    }

    /// @inheritdoc IRegistry
    function stake(address validator) external payable {
        bool started = _enter();
        ValidatorRegistry.Validator storage v = _validators[validator];
        if (!_isActive(validator)) revert Unknown();
        uint256 more = (v.amount + msg.value) / stakeUnit - v.amount / stakeUnit;
        if (more == 0) revert TooLittle();
        if (started && closed) _requireAppointed(validator, v.weight + more);
        else if (started) _draw(more);
        _add(v, more);
        emit Staked(validator, msg.value);
    }

    /// Take in the value sent, which adds `more` weight.
    function _add(ValidatorRegistry.Validator storage v, uint256 more) private {
        if (_totals.weight + more >= WEIGHT_END) revert Churn();
        _totals.weight += uint64(more);
        (v.amount, v.weight) = (uint128(v.amount + msg.value), v.weight + uint64(more));
    }

    // ---- the allowance

    /// @inheritdoc IRegistry2
    function allowance() external view returns (uint256 available, uint256 capacity) {
        capacity = _capacity(_current().weight);
        available = _levelNow(capacity) / refillTime;
    }

    function _capacity(uint256 weight) private pure returns (uint256) {
        return weight < 3 ? 1 : weight / 3;
    }

    function _levelNow(uint256 capacity) private view returns (uint256) {
        uint256 level = _level + capacity * (block.timestamp - _levelAt);
        return level < capacity * refillTime ? level : capacity * refillTime;
    }

    /// Before the weight grows, so that new weight neither fills the allowance nor refills it backwards.
    function _draw(uint256 weight) private {
        uint256 level = _levelNow(_capacity(_totals.weight));
        if (weight > level / refillTime) revert AllowanceExceeded(weight, level / refillTime);
        (_level, _levelAt) = (uint192(level - weight * refillTime), uint64(block.timestamp));
    }

    // ---- leaving

    /// @inheritdoc IRegistry
    function unstake(address validator) external {
        sync();
        if (_validators[validator].owner != msg.sender) revert Unauthorized();
        if (!_isActive(validator)) revert Unknown();
        // Leaving here would not start the unbonding of what is there.
        if (carried(validator)) revert Carried(address(previous));
        _leave(validator, uint64(block.timestamp));
    }

    /// @inheritdoc IRegistry
    /// @dev Of a carried member, what it added here.  The rest is withdrawn from the previous registry.
    function withdraw(address validator) external {
        sync();
        ValidatorRegistry.Validator storage v = _validators[validator];
        if (v.state != ValidatorRegistry.State.Leaving) revert Unknown();
        uint256 amount = v.amount;
        if (amount == 0) revert Carried(address(previous));
        if (block.timestamp < uint256(v.leftAt) + unbondDelay) revert Locked();
        if (v.leftSet > _firstSet[validator]) {
            // Before it starts nobody signs, and it will not start with an older set than `oldestSet`.
            if (_started() && !chain.retired(v.leftSet)) revert Locked();
            if (v.leftSet > oldestSet) oldestSet = v.leftSet;
        }
        (v.state, v.amount) = (ValidatorRegistry.State.Gone, 0);
        emit Withdrawn(validator, amount);
        Address.sendValue(payable(v.owner), amount);
    }

    function _leave(address validator, uint64 time) private {
        _remove(validator, time);
        _validators[validator].state = ValidatorRegistry.State.Leaving;
        emit Unstaked(validator);
    }

    function _remove(address validator, uint64 time) private {
        ValidatorRegistry.Validator storage v = _validators[validator];
        (v.leftAt, v.leftSet) = (time, uint64(setCount()));
        _totals = _without(_totals, v.weight, time);
        if (_totals.count == 0) vacant = true;
    }

    function _without(Totals memory t, uint64 weight, uint64 time) private pure returns (Totals memory) {
        return Totals(t.count - 1, t.weight - weight, time > t.lastLeft ? time : t.lastLeft);
    }

    /// @inheritdoc IRegistry2
    function abandoned() external view returns (bool) {
        Totals memory t = _current();
        return t.count == 0 && block.timestamp >= uint256(t.lastLeft) + unbondDelay && _started();
    }

    // ---- the previous registry

    /// @inheritdoc IRegistry2
    function carryOver() external {
        if (msg.sender != address(chain) && msg.sender != governor) revert Unauthorized();
        if (address(previous) == address(0) || previousSets != 0) revert Unauthorized();
        // From now on its founder could seal more.
        (previousSets, _carriedAt) = (uint64(previous.setCount()), uint64(block.timestamp));
        oldestSet = previous.oldestSet();
        bytes memory set = _members(previousSets - 1);
        Totals memory t = Totals(0, 0, uint64(block.timestamp));
        uint256 bits;
        for (uint256 i = 0; i < set.count(); ++i) {
            (address validator, uint64 weight) = set.member(i);
            ValidatorRegistry.Validator memory v = _old(validator);
            if (v.state != ValidatorRegistry.State.Active) continue;
            // One slot each, so that 256 members fit a transaction.
            ValidatorRegistry.Validator storage own = _validators[validator];
            (own.owner, own.weight, own.state, own.odd) = (v.owner, weight, v.state, v.odd);
            bits |= 1 << i;
            (t.count, t.weight) = (t.count + 1, t.weight + weight);
        }
        (_totals, vacant, _carriedActive) = (t, t.count == 0, bits);
        emit CarriedOver(address(previous), previousSets, t.count, t.weight);
    }

    /// @inheritdoc IRegistry2
    function sync() public {
        uint256 bits = _carriedActive;
        if (bits == 0) return;
        bytes memory set = _members(previousSets - 1);
        for (uint256 i = 0; bits >> i != 0; ++i) {
            if (bits >> i & 1 == 0) continue;
            (address validator,) = set.member(i);
            uint64 time = _leftPrevious(validator);
            if (time != 0) _leave(validator, time);
            if (!_isActive(validator)) bits ^= 1 << i;
        }
        _carriedActive = bits;
    }

    /// @notice Whether the validator came with its stake in the previous registry.  Its key stays there too.
    function carried(address validator) public view returns (bool) {
        ValidatorRegistry.Validator storage v = _validators[validator];
        return v.state != ValidatorRegistry.State.Unknown && v.x == 0;
    }

    /// When a member that is active here stopped being so in the previous registry; else 0.
    function _leftPrevious(address validator) private view returns (uint64) {
        if (!_isActive(validator) || !carried(validator)) return 0;
        ValidatorRegistry.Validator memory old = _old(validator);
        if (old.state == ValidatorRegistry.State.Active) return 0;
        return old.leftAt != 0 ? old.leftAt : uint64(block.timestamp); // a slashing has no time there
    }

    /// The totals as `sync` would leave them.
    function _current() private view returns (Totals memory t) {
        t = _totals;
        uint256 bits = _carriedActive;
        if (bits == 0) return t;
        bytes memory set = _members(previousSets - 1);
        for (uint256 i = 0; bits >> i != 0; ++i) {
            if (bits >> i & 1 == 0) continue;
            (address validator,) = set.member(i);
            uint64 time = _leftPrevious(validator);
            if (time != 0) t = _without(t, _validators[validator].weight, time);
        }
    }

    function _old(address validator) private view returns (ValidatorRegistry.Validator memory) {
        return previous.validatorOf(validator);
    }

    // ---- what is known

    /// @notice What is known of a validator.  `amount` is what this contract holds of its stake.
    function validatorOf(address validator) external view returns (ValidatorRegistry.Validator memory v) {
        v = _validators[validator];
        if (!carried(validator)) return v;
        ValidatorRegistry.Validator memory old = _old(validator);
        v.x = old.x;
        uint64 time = _leftPrevious(validator);
        if (time != 0) (v.state, v.leftAt, v.leftSet) = (ValidatorRegistry.State.Leaving, time, uint64(setCount()));
        if (v.state == ValidatorRegistry.State.Leaving && v.amount == 0 && old.state > v.state) v.state = old.state;
    }

    /// @notice How many are active, and what they weigh.
    function active() external view returns (uint256 count, uint256 weight) {
        Totals memory t = _current();
        return (t.count, t.weight);
    }

    /// @inheritdoc IRegistry2
    function bonded(address validator) public view returns (bool) {
        ValidatorRegistry.State state = _validators[validator].state;
        if (state != ValidatorRegistry.State.Unknown && !carried(validator)) return _atRisk(state);
        return address(previous) != address(0) && _atRisk(_old(validator).state);
    }

    /// @inheritdoc IRegistry2
    function ownerOf(address validator) external view returns (address) {
        ValidatorRegistry.Validator storage v = _validators[validator];
        if (v.state != ValidatorRegistry.State.Unknown || address(previous) == address(0)) return v.owner;
        return _old(validator).owner;
    }

    function _isActive(address validator) private view returns (bool) {
        return _validators[validator].state == ValidatorRegistry.State.Active;
    }

    function _atRisk(ValidatorRegistry.State state) private pure returns (bool) {
        return state == ValidatorRegistry.State.Active || state == ValidatorRegistry.State.Leaving;
    }

    // ---- sets

    /// @inheritdoc IRegistry
    function seal(address[] calldata members) external returns (uint256 set) {
        bool started = _enter();
        uint64 epochs = chain.epochs();
        if (started && epochs <= _sealedIn && block.timestamp < _sets[_sets.length - 1].time + SEAL_INTERVAL) {
            revert TooEarly();
        }
        if (members.length == 0) revert TooFew();
        if (members.length != _totals.count) revert NotTheSet();
        set = setCount();
        address code = _write(members);
        if (set != 0 && code.codehash == keccak256(_members(set - 1))) revert Unchanged();
        _sets.push(Set(code, _totals.weight, started ? uint32(block.timestamp) : 0));
        (_sealedIn, vacant) = (epochs, false);
        emit Sealed(set, code, code.codehash);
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

    /// @inheritdoc IRegistry2
    function olderSet() public view returns (uint256) {
        (uint256 low, uint256 high) = (0, _sets.length);
        while (low < high) {
            uint256 middle = (low + high) / 2;
            uint256 time = _sets[middle].time;
            if (time == 0 || time + olderSetAge <= block.timestamp) low = middle + 1;
            else high = middle;
        }
        return previousSets + low - 1;
    }

    function _members(uint256 set) private view returns (bytes memory) {
        (address code,) = sets(set);
        return code.code;
    }

    /// As many active validators as there are, ascending: all of them, once.  Their number comes
    /// first, so the code's first byte is STOP, or for 256 of them ADD, which fails.
    function _write(address[] calldata members) private returns (address code) {
        uint256 size = 2 + Sets.ENTRY * members.length;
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
            if (!_isActive(members[i]) || members[i] <= last) revert NotTheSet();
            last = members[i];
            ValidatorRegistry.Validator storage v = _validators[last];
            (bool odd, uint256 weight, bytes32 x) = (v.odd, v.weight, v.x != 0 ? v.x : _old(last).x);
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

    // ---- what members sign

    /// @inheritdoc IRegistry2
    function absence(address validator) public view returns (bytes32) {
        return Certificates.digest(chain.domainSeparator(), keccak256(abi.encode(ABSENT, setCount() - 1, validator)));
    }

    /// @inheritdoc IRegistry2
    function evict(address validator, bytes calldata signatures) external {
        if (!_enter()) revert Unauthorized();
        if (chain.status().frozen) revert ChainFrozen();
        uint256 newest = setCount() - 1;
        if (!_isActive(validator)) revert NotAMember();
        if (!_governs()) {
            if (_firstSet[validator] > newest) revert NotAMember();
            _requireAbsence(newest, absence(validator), signatures);
        }
        _leave(validator, uint64(block.timestamp));
        emit Evicted(validator, newest);
    }

    /// Who has nothing at risk adds no weight, but does not spoil the others' signatures.
    function _requireAbsence(uint256 newest, bytes32 digest, bytes calldata signatures) private view {
        uint256 older = olderSet();
        (bytes memory members, bytes memory elders) = (_members(newest), _members(older));
        (uint256 weight, uint256 olderWeight, address last) = (0, 0, address(0));
        if (signatures.length % SIGNATURE != 0) revert IChain.SigCount();
        for (uint256 i = 0; i < signatures.length / SIGNATURE; ++i) {
            address signer = _signer(digest, signatures, i);
            (uint256 now_, uint256 then) = (members.weightOf(signer), elders.weightOf(signer));
            if (now_ + then == 0) revert NotASigner(signer);
            if (signer <= last) revert SignerOrder();
            last = signer;
            if (bonded(signer)) (weight, olderWeight) = (weight + now_, olderWeight + then);
        }
        if (!chain.halted()) return _require(weight, newest, 2, 3);
        if (weight >= _above(newest, 2, 3)) return;
        _require(weight, newest, 1, 2);
        _require(olderWeight, older, 1, 2);
    }

    /// @inheritdoc IRegistry2
    function requireQuorum(bytes32 digest, uint256 signers, bytes calldata signatures)
        external
        view
        returns (uint256 set)
    {
        set = setCount() - 1;
        bytes memory members = _members(set);
        (uint256 weight, uint256 done) = (0, 0);
        if (signers >> members.count() != 0) revert IChain.BitmapRange();
        for (uint256 i = 0; signers >> i != 0; ++i) {
            if (signers >> i & 1 == 0) continue;
            if ((done + 1) * SIGNATURE > signatures.length) revert IChain.SigCount();
            (address member, uint64 more) = members.member(i);
            if (_signer(digest, signatures, done++) != member) revert IChain.BadSignature(i);
            if (!bonded(member)) revert PaidOut(member);
            weight += more;
        }
        if (done * SIGNATURE != signatures.length) revert IChain.SigCount();
        uint256 quorum = _above(set, 2, 3);
        if (weight < quorum) revert IChain.QuorumTooSmall(weight, quorum);
    }

    /// The least weight that is more than a fraction of a set's.
    function _above(uint256 set, uint256 numerator, uint256 denominator) private view returns (uint256) {
        (, uint64 total) = sets(set);
        return numerator * total / denominator + 1;
    }

    function _require(uint256 weight, uint256 set, uint256 numerator, uint256 denominator) private view {
        uint256 needed = _above(set, numerator, denominator);
        if (weight < needed) revert TooFewSigners(weight, needed);
    }

    function _signer(bytes32 digest, bytes calldata signatures, uint256 index) private pure returns (address signer) {
        bytes calldata one = signatures[index * SIGNATURE:];
        (signer,,) = ECDSA.tryRecover(digest, bytes32(one), bytes32(one[32:]));
    }

    // ---- evidence

    /// @inheritdoc IRegistry
    /// @dev Tries each era's domain, the newest first.
    function slash(bytes calldata evidence) external {
        for (uint64 era = chain.era(); !_slash(era, evidence); --era) {
            if (era == 0) revert NotEquivocation();
        }
    }

    /// @inheritdoc IRegistry2
    function slashInEra(uint64 era, bytes calldata evidence) external {
        if (era > chain.era() || !_slash(era, evidence)) revert NotEquivocation();
    }

    /// @return false if it is no evidence of that era
    function _slash(uint64 era, bytes calldata evidence) private returns (bool) {
        bytes32 domain = chain.domainOf(era);
        address validator = Evidence.culprit(domain, evidence);
        if (validator == address(0)) return false;
        sync();
        ValidatorRegistry.Validator storage v = _validators[validator];
        ValidatorRegistry.State there = address(previous) == address(0) ? v.state : _old(validator).state;
        bool alsoThere = address(previous) != address(0) && _atRisk(there);
        uint256 amount = v.amount;
        if (amount == 0 && !alsoThere) {
            if (v.state == ValidatorRegistry.State.Slashed) revert AlreadySlashed();
            if (there == ValidatorRegistry.State.Slashed) revert AlreadySlashed();
            revert Unknown();
        }
        if (_isActive(validator)) _remove(validator, uint64(block.timestamp));
        if (v.state != ValidatorRegistry.State.Unknown) (v.state, v.amount) = (ValidatorRegistry.State.Slashed, 0);
        uint256 reward = amount / 10 + (alsoThere ? _slashPrevious(domain, evidence) : 0);
        emit Slashed(validator, amount, msg.sender);
        Address.sendValue(payable(address(0)), amount - amount / 10);
        Address.sendValue(payable(msg.sender), reward);
        return true;
    }

    /// That registry asks the chain for the domain, and the chain asks `evidenceDomain`.
    function _slashPrevious(bytes32 domain, bytes calldata evidence) private returns (uint256 reward) {
        uint256 before = address(this).balance;
        evidenceDomain = domain;
        previous.slash(evidence);
        evidenceDomain = 0;
        return address(this).balance - before;
    }

    /// @notice For the reporter's tenth from the previous registry.
    receive() external payable {
        if (evidenceDomain == 0) revert Unauthorized();
    }
}
