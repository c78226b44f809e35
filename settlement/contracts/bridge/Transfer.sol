// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

/// Value, and perhaps a message, on its way from one chain to another. The token address 0 stands for ether.
struct Transfer {
    uint64 destination;
    address token; // on L1
    uint256 amount;
    uint256 total; // of all transfers of this token from the source to the destination, this one included
    address sender;
    address recipient;
    uint64 deadline; // the last second of the destination's time in which it can be delivered; 0 for a return
}

/// @title What L2 bridges tell one another through L1
/// @notice Both are payloads of the L2 bridge's messages. node/rpc/methods_withdrawal.c reads them too.
///
///     transfer      0x04 | destination 8 | token 20 | amount 32 | total 32 | sender 20 | recipient 20 | deadline 8
///                   | message
///     introduction  0x05: this chain's L2 bridge exists
library Transfers {
    bytes1 internal constant TRANSFER = 0x04;
    bytes1 internal constant INTRODUCTION = 0x05;
    uint256 internal constant HEAD_BYTES = 141;
    /// A relay carries one whole transfer as calldata, so its cost has to be bounded.
    uint256 internal constant MESSAGE_BYTES_MAX = 1024;
    /// A relay's roots are records of batch number 8 | root 32.
    uint256 internal constant ROOT_BYTES = 40;

    function encode(Transfer memory t, bytes calldata message) internal pure returns (bytes memory) {
        return abi.encodePacked(
            TRANSFER, t.destination, t.token, t.amount, t.total, t.sender, t.recipient, t.deadline, message
        );
    }

    function isTransfer(bytes calldata payload) internal pure returns (bool) {
        return payload.length >= HEAD_BYTES && payload[0] == TRANSFER;
    }

    /// @param payload passes `isTransfer`
    function decode(bytes calldata payload) internal pure returns (Transfer memory t) {
        assembly ("memory-safe") {
            mstore(t, shr(192, calldataload(add(payload.offset, 1))))
            mstore(add(t, 32), shr(96, calldataload(add(payload.offset, 9))))
            calldatacopy(add(t, 64), add(payload.offset, 29), 64)
            mstore(add(t, 128), shr(96, calldataload(add(payload.offset, 93))))
            mstore(add(t, 160), shr(96, calldataload(add(payload.offset, 113))))
            mstore(add(t, 192), shr(192, calldataload(add(payload.offset, 133))))
        }
    }
}

/// The address of CREATE, for a nonce whose RLP is one byte: 0x80 for 0.
function createdBy(address creator, bytes1 nonce) pure returns (address) {
    return address(uint160(uint256(keccak256(abi.encodePacked(hex"d694", creator, nonce)))));
}
