// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

/// @title What chains and the bridge ask the council
interface ICouncil {
    /// @notice While true, no batch is finalized and nothing is paid out.  It expires by itself.
    function frozen() external view returns (bool);

    /// @notice The verifier hub's entry that proves batches of a version; 0: the version is not listed.
    function entryOf(uint64 version) external view returns (uint64);
}
