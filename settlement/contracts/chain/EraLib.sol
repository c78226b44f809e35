// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {BatchLib} from "./BatchLib.sol";
import {Capacity} from "./Capacity.sol";
import {Certificates} from "./Certificates.sol";
import {ChainState, Counts, State} from "./ChainState.sol";
import {Batch, Genesis, IChain, Limits, Rules} from "./IChain.sol";
import {Delays, Era, IChain2, Round, Setup} from "./IChain2.sol";
import {IChain4} from "./IChain4.sol";
import {IChainBridge, IChainRegistry} from "./IPeers.sol";
import {IRegistry} from "./IRegistry.sol";
import {ValidatorRegistry} from "./ValidatorRegistry.sol";
import {Verifiers} from "./Verifiers.sol";

/// @title Chain's logic for beginnings and ends: the start, the upgrade, capacity, escape rounds and new eras
/// @notice A linked library: it runs in Chain's storage. IChain4 describes the functions.
library EraLib {
    bytes32 private constant START_ERA = keccak256("StartEra(uint64 era,bytes32 batchHash)");
    bytes32 private constant RESTART = keccak256("Restart(uint64 era,bool keep,uint64 deadline)");
    bytes32 private constant ENDORSE = keccak256("Endorse(bytes32 batchHash,uint64 deadline)");
    uint256 private constant DEADLINE_AHEAD_MAX = 3 days;

    function start(State storage s, Genesis calldata genesis, IRegistry registry, Setup memory setup) public {
        if (msg.sender != s.starter) revert IChain.Unauthorized();
        Rules calldata rules = genesis.rules;
        if (genesis.chainId == 0 || rules.epochLength == 0) revert IChain.BadGenesis();
        // A committee checks chunks, which version 1 does not have.
        if (s.committee != 0 && setup.version < ChainState.VERSION_2) revert IChain2.BadSetup();
        _configure(s, registry, setup);
        // Validators who took their stake and left must not sign.
        if (genesis.set < registry.oldestSet()) revert IChain.BadGenesis();
        s.starter = address(0);
        s.rules = rules;
        s.salt = keccak256(abi.encodePacked(genesis.chainId, genesis.genesisHash));
        s.chainDigest = BatchLib.chain(genesis.limits, genesis.chainId);
        (s.genesisState, s.finalState) = (genesis.state, genesis.state);
        s.provenPoint = BatchLib.point(0, 0, genesis.state);
        s.committed.lastTime = s.proven.lastTime = genesis.time;
        s.proven.waiting = s.clock();
        s.certifiedTime = uint64(block.timestamp);
        (s.chainId, s.gasLimit, s.gasPrice) = (genesis.chainId, genesis.limits.gasLimit, rules.gasPrice);
        s.openEpoch(0, genesis.set);
        emit IChain.Started(genesis);
        emit IChain2.Configured(setup);
    }

    function startWithCapacity(
        State storage s,
        Genesis calldata genesis,
        IRegistry registry,
        Setup memory setup,
        uint64 capacity
    ) external {
        start(s, genesis, registry, setup);
        Capacity.declare(s, capacity, genesis.limits);
    }

    function setCapacity(State storage s, uint64 capacity, Limits calldata limits) external {
        Capacity.set(s, capacity, limits);
    }

    function migrate(State storage s, IChainBridge bridge, IRegistry registry, uint64 inboxRate) external {
        if (s.chainId == 0 || s.inboxRate != 0) revert IChain.Unauthorized();
        // Release 0.1 ran version 1 only.
        Setup memory setup = Setup(1, inboxRate);
        s.previousRegistry = address(s.registry);
        _configure(s, registry, setup);
        if (s.counts.proven != 0) s.provenEpoch = s.epochAfter(s.proven.lastBlock - 1);
        // Release 0.1 has no time of last progress before its first proof.
        if (s.proven.waiting == 0) s.proven.waiting = s.clock();
        (s.overdueFrom, s.firstCredit) = (uint64(block.timestamp), s.ranges);
        IChainRegistry(address(registry)).carryOver();
        // Mints and request fees were kept together, so all of it backs the chain.
        if (address(this).balance != 0) bridge.creditMigrated{value: address(this).balance}(s.chainId);
        emit IChain2.Configured(setup);
    }

    function _configure(State storage s, IRegistry registry, Setup memory setup) private {
        if (setup.version == 0 || setup.inboxRate == 0 || address(registry).code.length == 0) {
            revert IChain2.BadSetup();
        }
        (s.registry, s.inboxRate, s.kindsOpen) = (registry, setup.inboxRate, setup.version >= ChainState.VERSION_2);
        s.genesisVersion = s.committedVersion = s.provenVersion = setup.version;
        // The first deposit pays for a new slot in the bridge, and should not pay for one here as well.
        // The first entry overwrites this time, and this weight belongs to no entry.
        if (s.count == 0) s.times[0] = s.weights[0] = 1;
    }

    function escape(State storage s, uint32 overdueDelay) external {
        s.requireRunning();
        if (s.round.time != 0) revert IChain2.RoundOpen();
        (uint64 from, uint64 count) = (s.proven.inboxTo, s.count);
        if (from == count) revert IChain2.NothingWaiting();
        // An escape drops unproven batches, which only an overdue request justifies.
        bool nothingToLose = s.closed() && s.counts.committed == s.counts.proven;
        if (!nothingToLose && !s.overdue(from, overdueDelay)) revert IChain2.NotOverdue();
        // Entries are in the order of their times: bisect for the first that is not overdue.
        uint64 due = from;
        for (uint64 end = count; due < end;) {
            uint64 middle = due + (end - due) / 2;
            if (s.overdue(middle, overdueDelay)) due = middle + 1;
            else end = middle;
        }
        uint64 limit = Capacity.roundLimit(s, from);
        s.round = Round(uint64(block.timestamp), limit, due);
        emit IChain2.RoundOpened(uint64(block.timestamp), limit, due);
    }

    function closeEra(State storage s, bool byGovernor) external {
        if (s.chainId == 0) revert IChain.Unauthorized();
        // A quorum that is to be ousted could otherwise void the governor's whole operation with an escape.
        if (s.closed() && byGovernor) return;
        if (s.closed()) revert IChain2.EraIsClosed();
        if (!byGovernor && !IChainRegistry(address(s.registry)).abandoned()) revert IChain.Unauthorized();
        // From here on a drop is final, so unproven batches get the whole delay again.
        if (s.dropped.committed > s.counts.committed) s.restore();
        s.committed.waiting = s.clock();
        s.closeEra();
    }

    /// Nobody could prove during the freeze, so validators get the whole overdue delay again.
    function resume(State storage s, Verifiers calldata verifiers) external {
        if (s.frozenAt == 0) revert IChain.Unauthorized();
        if (verifiers.faultStands(s)) revert IChain4.FaultStands(s.faultA, s.faultB);
        s.frozenSeconds += uint64(block.timestamp) - s.frozenAt;
        (s.frozenAt, s.overdueFrom) = (0, uint64(block.timestamp));
        s.cancelRound();
        emit IChain.Resumed();
        verifiers.table.noteFreeze(s.chainId);
    }

    function replaceRegistry(State storage s, IRegistry successor) external {
        if (msg.sender != IChain4(address(this)).governor()) revert IChain.Unauthorized();
        IRegistry old = s.registry;
        s.replacedAt[address(old)] = old.setCount();
        s.registry = successor;
        IChainRegistry(address(successor)).takeOver(address(old));
        emit IChain4.RegistryReplaced(address(old), address(successor));
    }

    function retired(State storage s, uint256 set) external view returns (bool) {
        // A replaced registry can go on sealing sets, whose numbers the chain may never reach.
        uint256 end = s.replacedAt[msg.sender];
        if (end != 0 && set > end) set = end;
        Counts memory counts = s.counts;
        // Further escape batches do not count, or one a week would lock all stake.
        if (s.closed() && counts.finalized >= (s.escapeEnd == 0 ? counts.committed : s.escapeEnd)) return true;
        // What is final is not committed again, and everything else is signed by later sets.
        return s.finalEpoch < counts.epochs && s.signers[s.finalEpoch].set >= set;
    }

    /// Without epochs the old registry lets its founder register again, and in a full registry that displaces
    /// members. So the founder gets no answer while it is full. A founder with code may act in anybody's transaction.
    /// @param releasing within `releaseCarried`, its validator; else 0
    function refuseDisplacement(State storage s, address releasing) external view {
        ValidatorRegistry previous = ValidatorRegistry(s.previousRegistry);
        // `withdraw` ends this state before it pays, and so before anybody else's code runs.
        if (releasing != address(0) && previous.validatorOf(releasing).state == ValidatorRegistry.State.Leaving) {
            return;
        }
        address founder = previous.founder();
        if (tx.origin != founder && founder.code.length == 0) return;
        (uint256 count,) = previous.active();
        if (count == previous.validatorsMax()) revert IChain.Unauthorized();
    }

    function eraDigest(State storage s) public view returns (bytes32) {
        bytes32 message = keccak256(abi.encode(START_ERA, s.era + 1, s.parentOf(s.counts.proven)));
        return Certificates.digest(s.domainOf(s.era), message);
    }

    function origin(State storage s) public view returns (uint64 count, bytes32 accumulator, bytes32 setHash) {
        (address code,) = s.registry.sets(s.registry.setCount() - 1);
        return (s.count, s.accumulators[s.count], code.codehash);
    }

    function startEra(
        State storage s,
        Delays calldata delays,
        Batch calldata last,
        uint256 signers,
        bytes calldata signatures
    ) external {
        _requireRestartable(s, delays, true);
        // These signatures never expire, so they may be from a halt that the chain has overcome.
        if (s.provable(s.counts.proven) != 0) revert IChain4.WouldDropBatches();
        Era storage era = _beginEra(s, _requireQuorum(s, eraDigest(s), signers, signatures));
        if (era.batches != 0) showEraBatch(s, last);
        emit IChain2.EraStarted(era.number, era);
    }

    function restart(
        State storage s,
        Delays calldata delays,
        bool keep,
        uint64 deadline,
        uint256 signers,
        bytes calldata signatures
    ) external {
        _requireRestartable(s, delays, keep);
        bytes32 digest = _unexpired(s, keccak256(abi.encode(RESTART, s.era + 1, keep, deadline)), deadline);
        uint64 set = _requireQuorum(s, digest, signers, signatures);
        if (!keep) {
            s.closeEra(); // first, since the drop may go behind this era's start
            s.dropUnproven();
        } else if (s.dropped.committed > s.counts.committed) {
            s.restore();
        }
        Era storage era = _beginEra(s, set);
        emit IChain2.EraStarted(era.number, era);
    }

    function showEraBatch(State storage s, Batch calldata batch) public {
        Era storage era = s.eras[s.era];
        if (BatchLib.hash(batch, s.chainId) != era.batchHash) revert IChain.HeaderMismatch();
        (era.lastBlockHash, era.postState) = (batch.lastBlockHash, batch.postState);
    }

    function endorse(
        State storage s,
        uint32 haltDelay,
        bytes32 batchHash,
        uint64 deadline,
        uint256 signers,
        bytes calldata signatures
    ) external {
        if (s.closed()) revert IChain2.EraIsClosed();
        if (!s.halted(haltDelay)) revert IChain2.NotHalted();
        bytes32 digest = _unexpired(s, keccak256(abi.encode(ENDORSE, batchHash, deadline)), deadline);
        _requireQuorum(s, digest, signers, signatures);
        // Replaying an earlier endorsement must not shorten a later one.
        if (deadline > s.endorsedUntil[s.era][batchHash]) s.endorsedUntil[s.era][batchHash] = deadline;
        emit IChain4.Endorsed(batchHash, deadline);
    }

    function _requireRestartable(State storage s, Delays calldata delays, bool keep) private view {
        s.requireRunning();
        if (keep && !s.closed() && !s.halted(delays.halt)) revert IChain2.NotHalted();
        if (!keep && block.timestamp < s.discardableAt(delays.halt)) revert IChain4.RecentProof();
        // Otherwise validators who censor could void each escape round with a new era.
        if (s.overdue(s.proven.inboxTo, delays.overdue)) revert IChain2.RequestOverdue(s.proven.inboxTo);
    }

    /// The digest of a message that contains `deadline`.
    function _unexpired(State storage s, bytes32 message, uint64 deadline) private view returns (bytes32) {
        if (block.timestamp > deadline) revert IChain4.Expired();
        if (deadline > block.timestamp + DEADLINE_AHEAD_MAX) revert IChain4.DeadlineTooFar();
        return Certificates.digest(s.domainOf(s.era), message);
    }

    function _requireQuorum(State storage s, bytes32 digest, uint256 signers, bytes calldata signatures)
        private
        view
        returns (uint64 newestSet)
    {
        return uint64(IChainRegistry(address(s.registry)).requireQuorum(digest, signers, signatures));
    }

    /// The next era, after the last committed batch.
    function _beginEra(State storage s, uint64 set) private returns (Era storage era) {
        (uint64 batches, uint64 lastEpoch) = (s.counts.committed, _committedEpoch(s));
        s.cancelRound();
        s.closeEra();
        (s.proven.waiting, s.escapeEnd) = (s.clock(), 0);
        era = s.eras[++s.era];
        (era.number, era.batches, era.firstEpoch, era.set) = (s.era, batches, lastEpoch + 1, set);
        (era.lastBlock, era.lastTime) = (s.committed.lastBlock, s.committed.lastTime);
        (era.l1Block, era.l1Time) = (uint64(block.number), uint64(block.timestamp));
        (era.depositCount, era.priorityHash, era.registrySetHash) = origin(s);
        if (batches == 0) era.postState = s.genesisState;
        else era.batchHash = s.parentOf(batches);
        s.openEpoch(lastEpoch + 1, set);
        // The old era's sets stay bonded until its last batch is final.
        if (s.counts.finalized == batches) s.finalEpoch = lastEpoch + 1;
        else if (s.finalEpoch > lastEpoch) s.finalEpoch = lastEpoch;
    }

    /// The epoch of the last committed batch, which may be one that the current era kept.
    function _committedEpoch(State storage s) private view returns (uint64) {
        if (s.counts.committed == s.counts.proven) return s.provenEpoch;
        Era storage era = s.eras[s.era];
        return s.counts.committed == era.batches ? era.firstEpoch - 1 : s.epochAfter(s.committed.lastBlock - 1);
    }
}
