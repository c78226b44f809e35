// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.20;

/// @title Messages between chains (ERC-7786)
/// @notice It is at `Bridge.l2Gateway()` on every chain of a deployment.
interface IMessageGateway {
    event MessageSent(
        bytes32 indexed sendId, bytes sender, bytes recipient, bytes payload, uint256 value, bytes[] attributes
    );

    error BadRecipient();
    error EmptyMessage();
    error MessageRefused();
    error UnsupportedAttribute(bytes4 selector);

    /// @notice The ether sent goes to the recipient.
    /// @param recipient  by `interoperableAddress`
    /// @param payload    1 to 1,024 bytes
    /// @param attributes none, or a call of `deadline(uint64)`; the default is in 30 days
    function sendMessage(bytes calldata recipient, bytes calldata payload, bytes[] calldata attributes)
        external
        payable
        returns (bytes32 sendId);

    function supportsAttribute(bytes4 selector) external pure returns (bool);

    /// @notice During `receiveMessage`: what came with the message. The recipient has it already.
    /// @return token by its address on L1; 0 for ether
    function attached() external view returns (address token, uint256 amount);
}
