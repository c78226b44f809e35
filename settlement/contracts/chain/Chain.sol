// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {Initializable} from "@openzeppelin/contracts/proxy/utils/Initializable.sol";
import {BatchLib} from "./BatchLib.sol";
import {Certificates, Members} from "./Certificates.sol";
import {Batch, Genesis, IChain, Import, Rules, Status} from "./IChain.sol";
import {IRegistry} from "./IRegistry.sol";
import {Inbox} from "./Inbox.sol";
import {MessageHub} from "./MessageHub.sol";
import {VerifierHub} from "./VerifierHub.sol";

/// @title One rollup on L1: see IChain
/// @notice Stands behind a TransparentUpgradeableProxy, whose admin is a timelock.
///
/// 1. finalized <= proven <= committed, and finalized never falls.
/// 2. A proof leads from one proven batch to the next one, never from anywhere else.
/// 3. What L1 knows of a batch is its hash; whoever proves or finalizes brings the batch along.
contract Chain is Initializable, Inbox {
    /// Of a batch, what the next one has to follow.
    struct End {
        uint64 lastBlock;
        uint64 lastTime;
        uint64 inboxTo;
        uint64 waiting; // clock since which the oldest unproven batch is the oldest
    }

    struct Counts {
        uint64 committed;
        uint64 proven;
        uint64 finalized;
        uint64 epochs; // whose validators are known
    }

    /// Who signs in an epoch.
    struct Signers {
        address code;
        uint64 weight;
        uint32 set;
    }

    /// A proof that was accepted: of all batches before `end` that were not proven then.
    struct Range {
        uint64 end;
        uint64 time;
    }

    /// A batch takes this many requests before it may leave an overdue one.
    uint64 private constant FORCED_MAX = 64;
    /// L2 clocks may be ahead of L1's [P-4.1], whose blocks are seconds old when they come.
    uint256 private constant CLOCK_ALLOWANCE = 60;
    uint256 private constant HEADER_BYTES = 395;
    uint256 private constant HEADER_NEXT_SET = 363;
    /// Root of the empty tree: nobody can have a use for it, and keeping it costs a third of `finalize`.
    bytes32 private constant NO_MESSAGES = 0x2733e50f526ec2fa19a22b31e8ed50f23cd1fdf94c9154ed3a7609a2f1ff981f;

    VerifierHub public immutable verifierHub;
    MessageHub public immutable messageHub;
    /// A timelock: may take back what is not final and let a frozen chain go on, nothing else.
    address public immutable governor;

    Counts private _counts;
    End private _committed;
    End private _proven;
    Rules private _rules;
    uint64 private _finalEpoch; // that the next batch to finalize is in
    uint64 private _ranges;
    uint64 private _rangeFirst; // that the next batch to finalize is in
    bytes32 private _provenPoint;
    bytes32 private _genesisState;
    /// @inheritdoc IChain
    bytes32 public finalState;
    bytes32 private _chainDigest;
    bytes32 private _salt;
    /// @notice Who the validators are.
    IRegistry public registry;
    uint64 private _frozenAt; // 0: it is not
    address private _starter;
    uint64 private _frozenSeconds; // in all, before
    mapping(uint256 number => bytes32) private _hashes;
    mapping(uint256 epoch => Signers) private _signers;
    mapping(uint256 index => Range) private _range;

    modifier running() {
        if (_frozenAt != 0) revert Frozen();
        _;
    }

    constructor(VerifierHub verifiers, MessageHub messages, address governor_) {
        (verifierHub, messageHub, governor) = (verifiers, messages, governor_);
        _disableInitializers();
    }

    /// @notice For the proxy: who may start the chain, once.
    function initialize(address starter) external initializer {
        _starter = starter;
    }

    /// @notice Begin.  Nodes compare what `Started` says with their genesis file.
    function start(Genesis calldata genesis, IRegistry registry_) external {
        if (msg.sender != _starter) revert Unauthorized();
        Rules calldata rules = genesis.rules;
        if (genesis.chainId == 0 || rules.epochLength == 0) revert BadGenesis();
        // Who took his stake and left must not sign.
        if (genesis.set < registry_.oldestSet()) revert BadGenesis();
        _starter = address(0);
        (registry, _rules) = (registry_, rules);
        _salt = keccak256(abi.encodePacked(genesis.chainId, genesis.genesisHash));
        _chainDigest = BatchLib.chain(genesis.limits, genesis.chainId);
        (_genesisState, finalState) = (genesis.state, genesis.state);
        _provenPoint = BatchLib.point(0, 0, genesis.state);
        _committed.lastTime = _proven.lastTime = genesis.time;
        _openInbox(genesis.chainId, genesis.limits.gasLimit, rules.gasPrice);
        _open(0, genesis.set);
        emit Started(genesis);
    }

    // ---- commit

    /// @inheritdoc IChain
    function commit(Batch calldata batch, uint256 signers, bytes calldata signatures, bytes calldata data)
        external
        running
    {
        Counts memory counts = _counts;
        if (batch.number != counts.committed) revert BadNumber(counts.committed);
        if (batch.parent != (batch.number == 0 ? bytes32(0) : _hashes[batch.number - 1])) revert BadParent();
        if (!verifierHub.usable(batch.version)) revert BadVersion();
        _follow(batch, counts.epochs);
        _consume(batch);
        if ((data.length != 0 || _rules.publishes) && keccak256(data) != batch.daOn) revert DaMismatch();
        bytes32 hash = BatchLib.hash(batch, _chainId);
        _certified(batch.epoch, hash, signers, signatures);
        _hashes[batch.number] = hash;
        uint64 waiting = counts.proven == counts.committed ? _clock() : _committed.waiting;
        _committed = End(batch.lastBlock, batch.lastTime, batch.inboxTo, waiting);
        _counts.committed = counts.committed + 1;
        emit Committed(batch.number, hash, batch);
    }

    /// Blocks, epoch and time.
    function _follow(Batch calldata batch, uint64 known) private view {
        if (batch.epoch >= known) revert EpochNotOpen();
        End memory last = _committed;
        uint64 length = _rules.epochLength;
        if (batch.firstBlock != last.lastBlock + 1 || batch.lastBlock < batch.firstBlock) revert BlockRange();
        if (batch.epoch != last.lastBlock / length || batch.epoch != (batch.lastBlock - 1) / length) {
            revert BlockRange();
        }
        if (batch.firstTime < last.lastTime || batch.lastTime < batch.firstTime) revert TimeRange();
        if (batch.lastTime > block.timestamp + CLOCK_ALLOWANCE) revert TimeRange();
    }

    /// Requests in their order.  Whether one is overdue is a matter of the batch's own time: it must not
    /// depend on when L1 hears of a batch that validators cannot change any more.  Without transactions
    /// of others nothing is preferred to the request.
    function _consume(Batch calldata batch) private view {
        uint64 next = batch.inboxTo;
        uint64 requests = _requests();
        if (batch.inboxFrom != _committed.inboxTo || next < batch.inboxFrom || next > requests) revert InboxGap();
        if (batch.inboxAcc != accumulator(next)) revert InboxAccMismatch();
        if (next == requests || batch.l2TxCount == 0 || next - batch.inboxFrom >= FORCED_MAX) return;
        if (_requestTime(next) + _rules.forcedDelay < batch.lastTime) revert ForcedOpOverdue(next);
    }

    function _certified(uint64 epoch, bytes32 hash, uint256 signers, bytes calldata signatures) private view {
        Signers memory who = _signers[epoch];
        Members memory members = Certificates.read(who.code, epoch);
        uint256 weight = Certificates.weigh(members, domainSeparator(), epoch, hash, signers, signatures);
        uint256 quorum = 2 * uint256(who.weight) / 3 + 1;
        if (weight < quorum) revert QuorumTooSmall(weight, quorum);
    }

    // ---- epochs

    /// @inheritdoc IChain
    function openEpoch(Batch calldata last, bytes calldata header) external running {
        uint64 epoch = _counts.epochs;
        if (BatchLib.hash(last, _chainId) != _held(last.number)) revert NotCommitted();
        if (last.lastBlock != epoch * _rules.epochLength || header.length != HEADER_BYTES) revert NotEpochEnd();
        if (keccak256(bytes.concat("TandemHeader1", header)) != last.lastBlockHash) revert NotEpochEnd();
        _open(epoch, _find(epoch, bytes32(header[HEADER_NEXT_SET:])));
    }

    /// The first set that the header can mean, from the one that signs now on: validators who left must
    /// not come back, and if the same ones were sealed twice, what L2 names next may lie in between.
    function _find(uint64 epoch, bytes32 named) private view returns (uint256 set) {
        uint256 count = registry.setCount();
        for (set = _signers[epoch - 1].set; set < count; ++set) {
            (address code,) = registry.sets(set);
            if (Certificates.read(code, epoch).setHash == named) return set;
        }
        revert OtherSet();
    }

    function _open(uint64 epoch, uint256 set) private {
        (address code, uint64 weight) = registry.sets(set);
        _signers[epoch] = Signers(code, weight, uint32(set));
        _counts.epochs = epoch + 1;
        emit EpochOpened(epoch, set);
    }

    // ---- prove

    /// @inheritdoc IChain
    function prove(Batch calldata batch) external running {
        Counts memory counts = _counts;
        bytes32 hash = BatchLib.hash(batch, _chainId);
        if (hash != _held(batch.number)) revert NotCommitted();
        if (batch.number < counts.proven) revert AlreadyProven();
        bytes32 point = BatchLib.point(batch.number + 1, hash, batch.postState);
        if (!verifierHub.proves(batch.version, _chainDigest, _provenPoint, point)) revert BadProof();
        _provenPoint = point;
        uint64 time = _clock();
        _proven = End(batch.lastBlock, batch.lastTime, batch.inboxTo, time);
        _committed.waiting = time;
        _counts.proven = batch.number + 1;
        _range[_ranges++] = Range(batch.number + 1, time);
        emit Proven(batch.number, hash);
    }

    /// @inheritdoc IChain
    function dropUnproven() external running {
        Counts memory counts = _counts;
        if (counts.committed == counts.proven) revert NotCommitted();
        if (_clock() < _committed.waiting + _rules.stallDelay) revert DelayNotOver();
        _dropUnproven();
    }

    /// @inheritdoc IChain
    function revertTo(uint64 count, Batch calldata last) external {
        if (msg.sender != governor) revert Unauthorized();
        if (count < _counts.finalized) revert BelowFinalized();
        if (count >= _counts.proven) revert NotProven();
        if (count == 0) {
            _provenPoint = BatchLib.point(0, 0, _genesisState);
            delete _proven;
        } else {
            bytes32 hash = _hashes[count - 1];
            if (BatchLib.hash(last, _chainId) != hash) revert HeaderMismatch();
            _provenPoint = BatchLib.point(count, hash, last.postState);
            _proven = End(last.lastBlock, last.lastTime, last.inboxTo, _clock());
        }
        // What is proven anew waits its whole delay anew.
        uint64 range = _rangeFirst;
        while (_range[range].end < count) ++range;
        (_range[range].end, _ranges, _counts.proven) = (count, range + 1, count);
        _dropUnproven();
    }

    function _dropUnproven() private {
        Counts memory counts = _counts;
        End memory proven = _proven;
        _committed = proven;
        _counts.committed = counts.proven;
        // An epoch whose last batch is dropped ends anew.
        uint64 known = proven.lastBlock / _rules.epochLength + 1;
        if (known < counts.epochs) _counts.epochs = known;
        emit Dropped(counts.proven);
    }

    /// @inheritdoc IChain
    function proveFault(Batch calldata parent, Batch calldata a, Batch calldata b) external running {
        bytes32 state = _genesisState;
        if (a.number != 0) {
            // Only from where the chain has been: a start of the prover's making may mean two things.
            if (a.number > _counts.proven || BatchLib.hash(parent, _chainId) != _hashes[a.number - 1]) {
                revert NotProven();
            }
            state = parent.postState;
        }
        if (a.parent != (a.number == 0 ? bytes32(0) : _hashes[a.number - 1])) revert BadParent();
        if (b.number != a.number || b.parent != a.parent || b.version != a.version) revert DifferentInputs();
        if (b.inputs != a.inputs || b.imports != a.imports) revert DifferentInputs();
        (bytes32 first, bytes32 second) = (BatchLib.hash(a, _chainId), BatchLib.hash(b, _chainId));
        if (first == second) revert SameHash();
        bytes32 before = BatchLib.point(a.number, a.parent, state);
        _mustProve(a, before, first);
        _mustProve(b, before, second);
        _frozenAt = uint64(block.timestamp);
        emit Fault(a.number, first, second);
    }

    function _mustProve(Batch calldata batch, bytes32 before, bytes32 hash) private view {
        bytes32 point = BatchLib.point(batch.number + 1, hash, batch.postState);
        if (!verifierHub.proves(batch.version, _chainDigest, before, point)) revert BadProof();
    }

    /// @notice Let a frozen chain go on.
    function resume() external {
        if (msg.sender != governor || _frozenAt == 0) revert Unauthorized();
        _frozenSeconds += uint64(block.timestamp) - _frozenAt;
        _frozenAt = 0;
        emit Resumed();
    }

    // ---- finalize

    /// @inheritdoc IChain
    function finalize(Batch[] calldata batches, Import[][] calldata imports) external running {
        Counts memory counts = _counts;
        uint64 range = _rangeFirst;
        if (batches.length == 0 || imports.length != batches.length) revert HeaderMismatch();
        for (uint256 i = 0; i < batches.length; ++i) {
            Batch calldata batch = batches[i];
            uint64 number = counts.finalized + uint64(i);
            bytes32 hash = BatchLib.hash(batch, _chainId);
            if (number >= counts.proven) revert NotProven();
            if (batch.number != number || hash != _hashes[number]) revert HeaderMismatch();
            while (_range[range].end <= number) ++range;
            if (_clock() < _range[range].time + _rules.finalityDelay) revert DelayNotOver();
            _checkImports(batch.imports, imports[i]);
            if (batch.messages != NO_MESSAGES) messageHub.publish(_chainId, number, batch.messages);
            emit Finalized(number, hash, batch.postState, batch.messages);
        }
        Batch calldata last = batches[batches.length - 1];
        _rangeFirst = range;
        finalState = last.postState;
        _finalEpoch = last.lastBlock / _rules.epochLength;
        _counts.finalized = last.number + 1;
    }

    /// The running hash of exec_batch_import.
    function _checkImports(bytes32 wanted, Import[] calldata imports) private view {
        bytes32 hash;
        for (uint256 i = 0; i < imports.length; ++i) {
            Import calldata m = imports[i];
            if (m.root == 0 || messageHub.roots(m.chainId, m.batch) != m.root) revert UnknownImport();
            hash = keccak256(abi.encode(hash, m));
        }
        if (hash != wanted) revert UnknownImport();
    }

    // ---- what nodes read

    /// @inheritdoc IChain
    function status() external view returns (Status memory s) {
        (Counts memory counts, End memory last) = (_counts, _committed);
        (s.committed, s.proven, s.finalized, s.epochs) =
        (counts.committed, counts.proven, counts.finalized, counts.epochs);
        (s.lastBlock, s.lastTime, s.consumed) = (last.lastBlock, last.lastTime, last.inboxTo);
        s.frozen = _frozenAt != 0;
    }

    /// @inheritdoc IChain
    function epochs() external view returns (uint64) {
        return _counts.epochs;
    }

    /// @inheritdoc IChain
    function batchHash(uint64 number) external view returns (bytes32) {
        return _held(number);
    }

    /// @inheritdoc IChain
    function origin() external view returns (uint64 depositCount, bytes32 priorityHash, bytes32 registrySetHash) {
        (address code,) = registry.sets(registry.setCount() - 1);
        return (_requests(), accumulator(_requests()), code.codehash);
    }

    /// @inheritdoc IChain
    function domainSeparator() public view returns (bytes32) {
        return Certificates.domain(address(this), _salt);
    }

    /// @inheritdoc IChain
    function setOf(uint64 epoch) public view returns (uint256) {
        if (epoch >= _counts.epochs) revert EpochNotOpen();
        return _signers[epoch].set;
    }

    /// @inheritdoc IChain
    function retired(uint256 set) external view returns (bool) {
        // What is final is not committed again, and everything else is signed by later sets.
        return _finalEpoch < _counts.epochs && _signers[_finalEpoch].set >= set;
    }

    /// Of a committed batch; what is dropped leaves its hash behind.
    function _held(uint64 number) private view returns (bytes32) {
        return number < _counts.committed ? _hashes[number] : bytes32(0);
    }

    /// Seconds that the chain was not frozen.
    function _clock() private view returns (uint64) {
        return (_frozenAt == 0 ? uint64(block.timestamp) : _frozenAt) - _frozenSeconds;
    }
}
