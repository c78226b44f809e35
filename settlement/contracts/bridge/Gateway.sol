// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {IERC7786GatewaySource, IERC7786Recipient} from "@openzeppelin/contracts/interfaces/draft-IERC7786.sol";
import {InteroperableAddress} from "@openzeppelin/contracts/utils/draft-InteroperableAddress.sol";
import {IGateway, IL2Bridge} from "./IL2Bridge.sol";
import {Transfer} from "./Transfer.sol";

/// @title Messages between chains: an ERC-7786 gateway with ERC-7930 addresses
/// @notice It has the same address on every chain, can mint and burn nothing, and calls only `receiveMessage`.
/// Anybody can create a chain, so a recipient must check both the chain and the address of a sender.
contract Gateway is IERC7786GatewaySource, IGateway {
    /// The only attribute: the last second in which the message can be delivered.
    bytes4 private constant DEADLINE = bytes4(keccak256("deadline(uint64)"));
    /// Without that attribute. It outlasts an escape and the council's longest freeze.
    uint64 private constant LIFETIME = 30 days;

    IL2Bridge public immutable bridge = IL2Bridge(msg.sender);

    uint256 private _sent;
    address private transient _token;
    uint256 private transient _amount;

    error NotTheBridge();
    /// The recipient is no ERC-7930 address with an EVM chain id and an account.
    error BadRecipient();
    /// The L2 bridge does not call a recipient for an empty message.
    error EmptyMessage();
    /// The recipient has no code, or did not answer with the selector of `receiveMessage`.
    error MessageRefused();

    /// @inheritdoc IERC7786GatewaySource
    function supportsAttribute(bytes4 selector) external pure returns (bool) {
        return selector == DEADLINE;
    }

    /// @inheritdoc IERC7786GatewaySource
    /// @dev The ether sent goes to the recipient. The id is never zero: somebody has to relay and deliver.
    function sendMessage(bytes calldata recipient, bytes calldata payload, bytes[] calldata attributes)
        external
        payable
        returns (bytes32 sendId)
    {
        (bool parsed, uint256 destination, address to) = InteroperableAddress.tryParseEvmV1Calldata(recipient);
        if (!parsed || destination > type(uint64).max || to == address(0)) revert BadRecipient();
        if (payload.length == 0) revert EmptyMessage();
        uint64 deadline = uint64(block.timestamp) + LIFETIME;
        for (uint256 i = 0; i < attributes.length; ++i) {
            bytes calldata attribute = attributes[i];
            if (bytes4(attribute) != DEADLINE || attribute.length != 36) {
                revert UnsupportedAttribute(bytes4(attribute));
            }
            deadline = abi.decode(attribute[4:], (uint64));
        }
        sendId = keccak256(abi.encode(block.chainid, ++_sent));
        bridge.sendFor{value: msg.value}(msg.sender, uint64(destination), to, payload, deadline);
        bytes memory sender = InteroperableAddress.formatEvmV1(block.chainid, msg.sender);
        emit MessageSent(sendId, sender, recipient, payload, msg.value, attributes);
    }

    /// @inheritdoc IGateway
    function execute(bytes32 receiveId, uint64 source, Transfer calldata t, bytes calldata message) external payable {
        if (msg.sender != address(bridge)) revert NotTheBridge();
        if (t.recipient.code.length == 0) revert MessageRefused();
        (_token, _amount) = (t.token, t.amount);
        bytes memory sender = InteroperableAddress.formatEvmV1(source, t.sender);
        bytes4 answer = IERC7786Recipient(t.recipient).receiveMessage{value: msg.value}(receiveId, sender, message);
        if (answer != IERC7786Recipient.receiveMessage.selector) revert MessageRefused();
        (_token, _amount) = (address(0), 0);
    }

    /// @notice During `receiveMessage`: what came with the message. The recipient has it already.
    /// @return token by its address on L1; 0 for ether
    function attached() external view returns (address token, uint256 amount) {
        return (_token, _amount);
    }
}
