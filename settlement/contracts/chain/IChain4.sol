// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {Batch, Genesis, Limits} from "./IChain.sol";
import {IChain2, Setup} from "./IChain2.sol";
import {IChain3} from "./IChain3.sol";
import {IRegistry} from "./IRegistry.sol";
import {IVolition} from "./IVolition.sol";

/// @title Everything that a chain's address answers
/// @notice Chain and ChainExtension each implement a part; tests/settlement/test_contracts.py holds them to this.
interface IChain4 is IChain2, IChain3, IVolition {
    event CapacitySet(uint64 capacity, uint64 inboxRate);
    /// Follows `Fault`: the entries of the verifier hub that accepted its two proofs.
    event FaultEntries(uint64 a, uint64 b);
    event Endorsed(bytes32 indexed batchHash, uint64 deadline);
    event RegistryReplaced(address previous, address registry);

    /// A quarter of the capacity must buy the least inbox rate.
    error CapacityTooLow(uint256 least);
    /// The chain was not started with these limits.
    error OtherLimits();
    /// The signatures' deadline has passed.
    error Expired();
    /// It is more than three days ahead.
    error DeadlineTooFar();
    /// It is before `discardableAt`.
    error RecentProof();
    /// `startEra` or an endorsed batch would displace a batch that can still be proven.
    error WouldDropBatches();
    /// The open era follows batches that are not proven yet.
    error BatchesKept();
    /// Both of the hub's entries that accepted the contradicting proofs are still usable.
    error FaultStands(uint64 a, uint64 b);

    // ---- set-up

    /// @notice For the proxy: who may start the chain, once.
    function initialize(address starter) external;

    /// @notice Begin. Nodes compare what `Started` says with their genesis file.
    function start(Genesis calldata genesis, IRegistry registry) external;

    /// @notice `startWith`, with a declared capacity. The inbox rate is that of `setup`.
    function startWithCapacity(Genesis calldata genesis, IRegistry registry, Setup calldata setup, uint64 capacity)
        external;

    // ---- capacity

    /// @notice For the governor: declare the capacity, and set the inbox rate to the gas that a quarter of it buys,
    /// within the bounds of ChainFactory. The surcharge of the moment stays.
    /// @param limits as in `Started`, for their `nativePerGas`: the chain keeps only their hash
    function setCapacity(uint64 capacity, Limits calldata limits) external;

    /// @notice Native units a second that the chain's provers sustain; 0 if that is not declared.
    function provingCapacity() external view returns (uint64);

    // ---- restart

    /// @notice Start the next era with the newest set. No request may be overdue.
    /// @param keep       true: follow the last committed batch, after undoing `dropUnproven`; the era must be closed or
    /// halted. False: drop the unproven batches, from `discardableAt` on.
    /// @param deadline   the last L1 second for the call, at most three days ahead
    /// @param signers    bit i for member i of the newest set
    /// @param signatures of Restart(uint64 era,bool keep,uint64 deadline) for the next era, in the current domain
    function restart(bool keep, uint64 deadline, uint256 signers, bytes calldata signatures) external;

    /// @notice Fill in the current era's `lastBlockHash` and `postState`, which `restart` leaves zero.
    /// @param batch the one with the era's `batchHash`
    function showEraBatch(Batch calldata batch) external;

    /// @notice In a halted era: until the deadline, this batch can be committed with `signers` of 0 in place of a
    /// certificate. Such a commit does not end the halt.
    /// @param signatures of Endorse(bytes32 batchHash,uint64 deadline); the rest is as in `restart`
    function endorse(bytes32 batchHash, uint64 deadline, uint256 signers, bytes calldata signatures) external;

    /// @notice L1 time from which `restart` may drop batches: the halt delay after the last proof of a committed batch,
    /// `revertTo` or start of an era. Fault freezes do not count.
    function discardableAt() external view returns (uint64);

    // ---- faults and stake

    /// @notice For the governor: end a fault freeze, and any round that was open before it. After `proveFault`, one of
    /// the entries in `FaultEntries` must be disabled.
    function resume() external;

    /// @notice For the governor: take further sets from a Registry3 that succeeds the present registry. Stake stays
    /// where it is, and can leave once the batches of the old sets are final.
    function replaceRegistry(IRegistry successor) external;

    /// @notice `withdraw` of the previous registry, also while its founder keeps it full. Anybody may call it.
    function releaseCarried(address validator) external;

    // ---- constants of the deployment

    /// @notice A timelock: may take back what is not final, close an era and let a frozen chain go on.
    function governor() external view returns (address);

    function verifierHub() external view returns (address);

    function messageHub() external view returns (address);

    /// @notice The ChainExtension that Chain's constructor created.
    function extension() external view returns (address);

    /// @notice Always reverts. The OP Stack's clients call it before they prove a withdrawal, and show the reason.
    function version() external pure returns (string memory);
}
