// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {Batch, Import} from "./IChain.sol";

/// @title Two options of a chain on L1: a data committee, and attestation by a trusted execution environment
/// @notice Neither changes what a batch is, so batch hashes and proofs are the same with and without them.
///
///     validium    commitAttested takes the committee's signatures in place of the data; commitChunks still works
///     TEE factor  finalizeAttested applies the usual delays; plain finalize waits as long as after an escape
interface IChain3 {
    /// Committees are numbered from 1.
    event CommitteeSet(uint64 indexed number, address[] members);
    /// The batch's data is not on L1. It comes instead of IChain2.Recorded.
    event DataAttested(uint64 indexed number, bytes32 indexed hash, uint64 committee, uint256 members);

    /// Not 1 to 16 nonzero addresses in ascending order.
    error BadCommittee();
    /// The chain was created as a rollup, and stays one.
    error NotValidium();
    error TooFewDataSignatures(uint256 signed, uint256 needed);
    /// Not 64 bytes for each batch.
    error AttestationCount();
    /// The batch does not begin in the state in which the batch before it ended.
    error PreStateMismatch(uint64 number);

    /// @notice By the starter, before the start: make the chain a validium. By the governor: replace a validium's
    /// committee, which voids all signatures of the former one.
    function setCommittee(address[] calldata members) external;

    /// @notice The current committee. On a rollup its number is 0 and it has no members.
    function committee() external view returns (uint64 number, address[] memory members);

    /// @notice Commit the next batch of a validium without its data. It appends no inbox entry: when such
    /// batches have lowered the fee floor, the next `prove` or `proveFrom` does, for up to 100,000 gas more.
    /// @param signers      with `signatures`: the validators' certificate, as in `commit`
    /// @param members      bit i for member i of the committee; more than two thirds are needed
    /// @param attestations 64 bytes (ERC-2098) for each of them, ascending: their signatures of
    /// DataAttest(uint64 committee,bytes32 batchHash) in the domain of the current era
    function commitAttested(
        Batch calldata batch,
        uint256 signers,
        bytes calldata signatures,
        uint256 members,
        bytes calldata attestations
    ) external;

    /// @notice `finalize` without the longer wait that the TEE factor imposes.
    /// @param attestations 64 bytes for each batch, as TeeFactor.requireAttested takes them
    function finalizeAttested(Batch[] calldata batches, Import[][] calldata imports, bytes calldata attestations)
        external;
}
