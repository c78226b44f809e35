// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.20;

import {IMessageGateway} from "@tandem/viem/contracts/IMessageGateway.sol";
import {IMessageRecipient, interoperableAddress} from "@tandem/viem/contracts/IMessageRecipient.sol";

/// Sends anybody's greetings, and keeps the last one from its peer on another chain.
contract Greeter is IMessageRecipient {
    IMessageGateway private immutable _gateway;
    bytes32 private immutable _peer;
    string public greeting;

    constructor(IMessageGateway gateway, uint64 peerChain, address peer) {
        (_gateway, _peer) = (gateway, keccak256(interoperableAddress(peerChain, peer)));
    }

    function greet(uint64 chainId, address recipient, string calldata text) external {
        _gateway.sendMessage(interoperableAddress(chainId, recipient), bytes(text), new bytes[](0));
    }

    function receiveMessage(bytes32, bytes calldata sender, bytes calldata payload) external payable returns (bytes4) {
        require(msg.sender == address(_gateway) && keccak256(sender) == _peer, "unknown sender");
        greeting = string(payload);
        return this.receiveMessage.selector;
    }
}
