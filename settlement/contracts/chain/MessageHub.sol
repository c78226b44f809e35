// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {Ownable} from "@openzeppelin/contracts/access/Ownable.sol";

/// @title Finalized messages of all chains
/// @notice Per batch the root of a binary tree of depth 16 (executor/messages.h).  Chains write their
/// roots when they finalize; L1 contracts and other chains read them here.
contract MessageHub is Ownable {
    uint256 public constant DEPTH = 16;

    event Enrolled(uint64 indexed chainId, address chain);

    error AlreadyEnrolled();
    error NotTheChain();
    error AlreadyPublished();

    /// The one contract that speaks for a chain.
    mapping(uint64 chainId => address) public chains;
    /// 0: not finalized, or without messages.
    mapping(uint64 chainId => mapping(uint64 batch => bytes32)) public roots;

    constructor(address owner) Ownable(owner) {}

    /// @notice Give a chain id to a contract, for good.
    function enroll(uint64 chainId, address chain) external onlyOwner {
        if (chains[chainId] != address(0)) revert AlreadyEnrolled();
        chains[chainId] = chain;
        emit Enrolled(chainId, chain);
    }

    /// @notice For the chain's contract, when it finalizes a batch and says so in `Finalized`.
    function publish(uint64 chainId, uint64 batch, bytes32 root) external {
        if (chains[chainId] != msg.sender) revert NotTheChain();
        if (roots[chainId][batch] != 0) revert AlreadyPublished();
        roots[chainId][batch] = root;
    }

    /// @notice Did `sender` on that chain send this message, and is it final?
    /// @param index of the message in its batch; path: siblings, the leaf's first
    function contains(
        uint64 chainId,
        uint64 batch,
        uint64 index,
        address sender,
        bytes calldata payload,
        bytes32[DEPTH] calldata path
    ) external view returns (bool) {
        // Hashed twice: no leaf is a node.
        bytes32 h = keccak256(abi.encode(chainId, batch, index, sender, keccak256(payload)));
        h = keccak256(abi.encode(h));
        for (uint256 d = 0; d < DEPTH; ++d) {
            h = index >> d & 1 == 0 ? keccak256(abi.encode(h, path[d])) : keccak256(abi.encode(path[d], h));
        }
        return index >> DEPTH == 0 && h == roots[chainId][batch];
    }
}
