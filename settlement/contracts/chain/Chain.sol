// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {ERC1967Utils} from "@openzeppelin/contracts/proxy/ERC1967/ERC1967Utils.sol";
import {Initializable} from "@openzeppelin/contracts/proxy/utils/Initializable.sol";
import {Counts, End} from "./ChainState.sol";
import {CommitLib} from "./CommitLib.sol";
import {EraLib} from "./EraLib.sol";
import {Batch, Genesis, IChain, Import, Rules, Status} from "./IChain.sol";
import {Chunk, Delays, Era, IChain2, Proof, Record, Round, Setup} from "./IChain2.sol";
import {IChain3} from "./IChain3.sol";
import {IChainBridge, IChainCouncil, IChainRegistry} from "./IPeers.sol";
import {IRegistry} from "./IRegistry.sol";
import {Inbox} from "./Inbox.sol";
import {MessageHub} from "./MessageHub.sol";
import {Finality, ProofLib} from "./ProofLib.sol";
import {VerifierHub} from "./VerifierHub.sol";
import {Verifiers} from "./Verifiers.sol";

/// @title One rollup on L1: see IChain, IChain2 and IChain3
/// @notice Stands behind a TransparentUpgradeableProxy, whose admin is a timelock. This contract has the roles,
/// the inbox and most views; the linked libraries CommitLib, ProofLib and EraLib have the rest.
///
/// 1. finalized <= proven <= committed, and finalized never falls.
/// 2. A proof starts at a proven batch, never anywhere else.
/// 3. What L1 knows of a batch is its hash; whoever proves or finalizes brings the batch along.
/// 4. An open round belongs to the last proven batch: whatever changes that batch ends the round.
contract Chain is Initializable, Inbox, IChain3 {
    /// Gas per second that buys a fifth of the default native target.
    uint64 private constant DEFAULT_INBOX_RATE = 30_000;

    VerifierHub public immutable verifierHub;
    MessageHub public immutable messageHub;
    /// A timelock: may take back what is not final, close an era and let a frozen chain go on.
    address public immutable governor;
    /// @inheritdoc IChain2
    address public immutable council;
    uint32 private immutable _overdueDelay;
    uint32 private immutable _escapeFinality;
    uint32 private immutable _haltDelay;

    /// Calls nobody, so the other contracts may be deployed later.
    constructor(
        VerifierHub verifiers,
        MessageHub messages,
        address governor_,
        address council_,
        address bridge_,
        Delays memory delays_
    ) Inbox(bridge_) {
        (verifierHub, messageHub, governor, council) = (verifiers, messages, governor_, council_);
        (_overdueDelay, _escapeFinality, _haltDelay) = (delays_.overdue, delays_.escapeFinality, delays_.halt);
        _disableInitializers();
    }

    // ---- set-up

    /// @notice For the proxy: who may start the chain, once.
    function initialize(address starter) external initializer {
        _state.starter = starter;
    }

    /// @inheritdoc IChain3
    function setCommittee(address[] calldata members) external {
        CommitLib.setCommittee(_state, members, msg.sender == governor);
    }

    /// @notice Begin.  Nodes compare what `Started` says with their genesis file.
    function start(Genesis calldata genesis, IRegistry registry_) external {
        startWith(genesis, registry_, Setup(1, DEFAULT_INBOX_RATE));
    }

    /// @inheritdoc IChain2
    function startWith(Genesis calldata genesis, IRegistry registry_, Setup memory setup) public {
        EraLib.start(_state, genesis, registry_, setup);
    }

    /// @inheritdoc IChain2
    function migrate(IRegistry registry_, uint64 inboxRate_) external reinitializer(2) {
        if (msg.sender != ERC1967Utils.getAdmin() && msg.sender != governor) revert Unauthorized();
        EraLib.migrate(_state, IChainBridge(bridge), registry_, inboxRate_);
    }

    // ---- commit

    /// @inheritdoc IChain
    function commit(Batch calldata batch, uint256 signers, bytes calldata signatures, bytes calldata data) external {
        CommitLib.commit(_state, _verifiers(), batch, signers, signatures, data);
    }

    /// @inheritdoc IChain2
    function commitChunks(Batch calldata batch, uint256 signers, bytes calldata signatures, Chunk[] calldata chunks)
        external
    {
        CommitLib.commitChunks(_state, _verifiers(), batch, signers, signatures, chunks);
    }

    /// @inheritdoc IChain3
    function commitAttested(
        Batch calldata batch,
        uint256 signers,
        bytes calldata signatures,
        uint256 members,
        bytes calldata attestations
    ) external {
        CommitLib.commitAttested(_state, _verifiers(), batch, signers, signatures, members, attestations);
    }

    /// @inheritdoc IChain2
    function publish(Chunk[] calldata chunks) external {
        CommitLib.publish(_state, chunks);
    }

    /// @inheritdoc IChain
    function openEpoch(Batch calldata last, bytes calldata header) external {
        CommitLib.openEpoch(_state, last, header);
    }

    // ---- prove and finalize

    /// @inheritdoc IChain
    function prove(Batch calldata batch) external {
        ProofLib.prove(_state, _verifiers(), batch);
    }

    /// @inheritdoc IChain2
    function proveFrom(uint64 first, Batch calldata parent, Batch calldata last, address beneficiary) external {
        ProofLib.proveFrom(_state, _verifiers(), first, parent, last, beneficiary);
    }

    /// @inheritdoc IChain
    function dropUnproven() external {
        ProofLib.dropUnproven(_state);
    }

    /// @inheritdoc IChain
    function finalize(Batch[] calldata batches, Import[][] calldata imports) external {
        _finalize(batches, imports, false, msg.data[:0]);
    }

    /// @inheritdoc IChain3
    function finalizeAttested(Batch[] calldata batches, Import[][] calldata imports, bytes calldata attestations)
        external
    {
        _finalize(batches, imports, true, attestations);
    }

    // ---- faults

    /// @inheritdoc IChain
    function proveFault(Batch calldata parent, Batch calldata a, Batch calldata b) external {
        proveFaultFor(parent, a, b, address(0), address(0));
    }

    /// @inheritdoc IChain2
    function proveFaultFor(Batch calldata parent, Batch calldata a, Batch calldata b, address forA, address forB)
        public
    {
        ProofLib.proveFault(_state, _verifiers(), parent, a, b, forA, forB);
    }

    /// @inheritdoc IChain2
    function faultFreeze() external {
        if (msg.sender != council) revert Unauthorized();
        _state.requireRunning();
        _state.frozenAt = uint64(block.timestamp);
        emit FaultFreezeImposed();
    }

    /// @inheritdoc IChain
    function revertTo(uint64 count, Batch calldata last) external {
        if (msg.sender != governor && msg.sender != council) revert Unauthorized();
        ProofLib.revertTo(_state, count, last);
    }

    /// @notice End a fault freeze, and any round that was open before it.
    function resume() external {
        if (msg.sender != governor) revert Unauthorized();
        EraLib.resume(_state);
    }

    // ---- escape and eras

    /// @inheritdoc IChain2
    function escape() external {
        EraLib.escape(_state, _overdueDelay);
    }

    /// @inheritdoc IChain2
    function settleEscape(Batch calldata batch, address beneficiary) external {
        ProofLib.settleEscape(_state, _verifiers(), batch, beneficiary);
    }

    /// @inheritdoc IChain2
    function closeEra() external {
        EraLib.closeEra(_state, msg.sender == governor);
    }

    /// @inheritdoc IChain2
    function startEra(Batch calldata last, uint256 signers, bytes calldata signatures) external {
        EraLib.startEra(_state, delays(), last, signers, signatures);
    }

    // ---- views of batches and proofs

    /// @inheritdoc IChain
    function status() external view returns (Status memory s) {
        (Counts memory counts, End memory last) = (_state.counts, _state.committed);
        (s.committed, s.proven, s.finalized, s.epochs) =
        (counts.committed, counts.proven, counts.finalized, counts.epochs);
        (s.lastBlock, s.lastTime, s.consumed) = (last.lastBlock, last.lastTime, last.inboxTo);
        s.frozen = _state.frozenAt != 0;
    }

    /// @inheritdoc IChain
    function batchHash(uint64 number) external view returns (bytes32) {
        return _state.held(number);
    }

    /// @inheritdoc IChain2
    function provable(uint64 number) external view returns (bytes32) {
        return _state.provable(number);
    }

    /// @inheritdoc IChain
    function finalState() external view returns (bytes32) {
        return _state.finalState;
    }

    /// @inheritdoc IChain2
    function provenVersion() external view returns (uint64) {
        return _state.provenVersion;
    }

    /// @inheritdoc IChain2
    function publishedUntil(Record calldata) external view returns (uint256) {
        _answer();
    }

    /// @inheritdoc IChain2
    function proofs() external view returns (uint64 first, uint64 count) {
        return (_state.firstCredit, _state.ranges);
    }

    /// @inheritdoc IChain2
    function proofOf(uint64) external view returns (Proof memory) {
        _answer();
    }

    /// @inheritdoc IChain2
    function finalAt(uint64 number) external view returns (uint64) {
        return ProofLib.finalAt(_state, _finality(), number);
    }

    /// @inheritdoc IChain3
    function committee() external view returns (uint64, address[] memory) {
        _answer();
    }

    // ---- views of validators

    /// @inheritdoc IChain
    function epochs() external view returns (uint64) {
        if (!_fromPreviousRegistry()) return _state.counts.epochs;
        EraLib.refuseDisplacement(_state);
        // The old registry then acts as before a start: it drops its churn bound and pays leavers after the
        // unbonding delay.
        return 0;
    }

    /// @inheritdoc IChain2
    function epochEnd(uint64) external view returns (uint64) {
        _answer();
    }

    /// @inheritdoc IChain
    function origin() external view returns (uint64 depositCount, bytes32 priorityHash, bytes32 registrySetHash) {
        return EraLib.origin(_state);
    }

    /// @inheritdoc IChain
    function domainSeparator() external view returns (bytes32) {
        // The old registry knows one domain. The new one names the era when it forwards evidence there.
        if (_fromPreviousRegistry()) {
            bytes32 named = IChainRegistry(address(_state.registry)).evidenceDomain();
            if (named != 0) return named;
        }
        return _state.domainOf(_state.era);
    }

    /// @inheritdoc IChain
    function setOf(uint64 epoch) external view returns (uint256) {
        if (epoch >= _state.counts.epochs) revert EpochNotOpen();
        return _state.signers[epoch].set;
    }

    /// @inheritdoc IChain
    function retired(uint256 set) external view returns (bool) {
        return EraLib.retired(_state, set);
    }

    // ---- views of escape and eras

    /// @inheritdoc IChain2
    function round() external view returns (Round memory) {
        _answer();
    }

    /// @inheritdoc IChain2
    function era() external view returns (uint64) {
        return _state.era;
    }

    /// @inheritdoc IChain2
    function currentEra() external view returns (Era memory) {
        _answer();
    }

    /// @inheritdoc IChain2
    function eraOf(uint64) external view returns (Era memory) {
        _answer();
    }

    /// @inheritdoc IChain2
    function domainOf(uint64 number) external view returns (bytes32) {
        if (number > _state.era) revert UnknownEra();
        return _state.domainOf(number);
    }

    /// @inheritdoc IChain2
    function eraDigest() external view returns (bytes32) {
        return EraLib.eraDigest(_state);
    }

    /// @inheritdoc IChain2
    function overdueAt() external view returns (uint64) {
        _answer();
    }

    /// @inheritdoc IChain2
    function haltedAt() external view returns (uint64) {
        _answer();
    }

    /// @inheritdoc IChain2
    function halted() external view returns (bool) {
        return _state.halted(_haltDelay);
    }

    // ---- constants of the deployment

    /// @inheritdoc IChain2
    function chainId() external view returns (uint64) {
        return _state.chainId;
    }

    /// @inheritdoc IChain2
    function rules() external view returns (Rules memory) {
        _answer();
    }

    /// @inheritdoc IChain2
    function delays() public view returns (Delays memory) {
        return Delays(_overdueDelay, _escapeFinality, _haltDelay);
    }

    /// @inheritdoc IChain2
    function registry() external view returns (IRegistry) {
        return _state.registry;
    }

    /// @inheritdoc IChain2
    function previousRegistry() external view returns (address) {
        return _state.previousRegistry;
    }

    function _finalize(Batch[] calldata batches, Import[][] calldata imports, bool attested, bytes calldata signatures)
        private
    {
        ProofLib.finalize(_state, _finality(), batches, imports, attested, signatures);
    }

    /// End the call with ChainViews' answer to it.
    function _answer() private view {
        bytes memory encoded = EraLib.answer(_state, delays(), msg.data);
        assembly ("memory-safe") {
            return(add(encoded, 32), mload(encoded))
        }
    }

    function _finality() private view returns (Finality memory) {
        return Finality(messageHub, IChainCouncil(council), _escapeFinality);
    }

    function _verifiers() private view returns (Verifiers memory) {
        return Verifiers(verifierHub, IChainCouncil(council));
    }

    /// eth_call's default sender is zero, which is also the previous registry of a new chain.
    function _fromPreviousRegistry() private view returns (bool) {
        return msg.sender != address(0) && msg.sender == _state.previousRegistry;
    }
}
