// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.20;

/// @title A contract that receives messages from other chains (ERC-7786)
interface IMessageRecipient {
    /// @notice Check that the caller is the gateway, and all of `sender`: on their own chain, anybody can be any address.
    /// @return this function's selector. After a revert, the delivery can be tried again until its deadline.
    function receiveMessage(bytes32 receiveId, bytes calldata sender, bytes calldata payload)
        external
        payable
        returns (bytes4);
}

/// An account on a chain, as the gateway writes it (ERC-7930).
function interoperableAddress(uint64 chainId, address account) pure returns (bytes memory) {
    bytes memory id;
    for (; chainId != 0; chainId >>= 8) {
        id = abi.encodePacked(uint8(chainId), id);
    }
    return abi.encodePacked(hex"00010000", uint8(id.length), id, uint8(20), account);
}
