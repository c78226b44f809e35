// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {Batch, Limits} from "./IChain.sol";

/// @title Hashes that execution and L1 have in common
/// @notice Twins of functions in executor/block; tests/settlement/formats.c holds them together.
library BatchLib {
    bytes32 private constant BATCH = keccak256("TandemBatch1");
    bytes32 private constant ENTRY = keccak256(
        "QueueOp(uint64 chainId,uint64 index,uint8 kind,address sender,address to,"
        "uint256 value,uint64 gasLimit,bytes32 dataHash,uint64 l1Block)"
    );

    /// @notice batchHash: exec_batch_hash.  Binds a batch to this contract on this L1.
    function hash(Batch calldata batch, uint64 chainId) internal view returns (bytes32) {
        return keccak256(abi.encode(BATCH, block.chainid, address(this), chainId, batch));
    }

    /// @notice Where a proof may begin or end between batches: exec_point_digest of a closed batch.
    /// @param next   number of the batch that follows
    /// @param parent hash of the last one; before the first 0
    /// @param state  the commitment it ended in
    function point(uint64 next, bytes32 parent, bytes32 state) internal pure returns (bytes32) {
        // Of the thirteen numbers of an open batch a closed one has one: its successor's.
        uint256[11] memory none;
        return keccak256(abi.encode(state, keccak256(abi.encode(0, next, none, parent, state))));
    }

    /// @notice Everything that stays the same in a chain: exec_chain_digest.
    function chain(Limits calldata limits, uint64 chainId) internal view returns (bytes32) {
        bytes memory ids = abi.encode(chainId, block.chainid, address(this));
        return keccak256(abi.encodePacked("TandemChain1", ids, abi.encode(limits)));
    }

    /// @notice The chain digest in a proof that names a beneficiary: exec_chain_digest_for.
    function chainFor(bytes32 digest, address beneficiary) internal pure returns (bytes32) {
        return beneficiary == address(0) ? digest : keccak256(abi.encode(digest, beneficiary));
    }

    /// @notice `inputs` of a round's escape batch: exec_escape_inputs.
    function escapeInputs(uint64 time, uint64 limit) internal pure returns (bytes32) {
        return keccak256(abi.encodePacked("escape", time, limit));
    }

    /// @notice Hash of an inbox entry: exec_inbox_hash.
    function entry(
        uint64 chainId,
        uint64 index,
        uint8 kind,
        address sender,
        address to,
        uint256 value,
        uint64 gasLimit,
        bytes32 dataHash,
        uint64 l1Block
    ) internal pure returns (bytes32) {
        return keccak256(abi.encode(ENTRY, chainId, index, kind, sender, to, value, gasLimit, dataHash, l1Block));
    }
}
