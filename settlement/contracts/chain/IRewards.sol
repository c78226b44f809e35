// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

/// @title What Rewards reports, and what the bridge and a successor call on it
interface IRewards {
    event Distributed(
        uint64 indexed chainId,
        uint64 indexed proof,
        address indexed beneficiary,
        uint256 proverAmount,
        uint256 set,
        uint256 setAmount
    );
    event Collected(
        uint64 indexed chainId, uint256 indexed set, address indexed validator, address owner, uint256 amount
    );
    /// Of a proof's fees, besides the amounts of `Distributed`.
    event CommitsCovered(uint64 indexed chainId, uint64 indexed proof, uint256 amount);
    event Claimed(address indexed account, address to, uint256 amount);

    error Unauthorized();
    error UnknownChain();
    /// Every finalized proof is paid.
    error NoFinalProof();
    /// Not the cursor after the proof's last batch.
    error BadCursor();
    /// The set has no member with this index.
    error NotAMember();
    error NothingOwed();
    /// The council's freeze stops payouts.
    error PayoutsFrozen();

    /// @notice For the bridge, in `switchRewards`: go on where the chain's last rewards contract has stopped. Starting
    /// from zero would take all past fees again, out of users' deposits. Contracts of releases up to 0.5 lack it, so no
    /// chain returns to one.
    function takeOver(uint64 chainId, IRewards previous) external;

    /// @notice Index of the chain's proof that `distribute` pays next.
    function nextProof(uint64 chainId) external view returns (uint64);

    /// @notice The chain's sum of base fees as of the last paid proof, in wei.
    function burned(uint64 chainId) external view returns (uint256);
}
