// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {IERC7786Recipient} from "@openzeppelin/contracts/interfaces/draft-IERC7786.sol";
import {IERC20} from "@openzeppelin/contracts/token/ERC20/IERC20.sol";
import {SafeERC20} from "@openzeppelin/contracts/token/ERC20/utils/SafeERC20.sol";
import {Address} from "@openzeppelin/contracts/utils/Address.sol";
import {InteroperableAddress} from "@openzeppelin/contracts/utils/draft-InteroperableAddress.sol";
import {Gateway} from "./Gateway.sol";
import {L2Bridge} from "./L2Bridge.sol";

/// @title An example of a contract that receives messages from another chain
/// @notice It listens to one account on one chain, keeps its last message, and passes what came along to that account.
contract TestReceiver is IERC7786Recipient {
    Gateway public immutable gateway;
    uint64 public immutable sourceChain;
    address public immutable account;

    bytes public lastMessage;

    error UnknownSender();

    constructor(Gateway gateway_, uint64 sourceChain_, address account_) {
        (gateway, sourceChain, account) = (gateway_, sourceChain_, account_);
    }

    /// @inheritdoc IERC7786Recipient
    function receiveMessage(bytes32, bytes calldata sender, bytes calldata payload) external payable returns (bytes4) {
        (, uint256 chainId, address from) = InteroperableAddress.tryParseEvmV1Calldata(sender);
        // On a chain of their own, anybody can be any address.
        if (msg.sender != address(gateway) || chainId != sourceChain || from != account) revert UnknownSender();
        lastMessage = payload;
        (address token, uint256 amount) = gateway.attached();
        if (token == address(0)) Address.sendValue(payable(account), amount);
        else SafeERC20.safeTransfer(IERC20(L2Bridge(address(gateway.bridge())).l2Token(token)), account, amount);
        return IERC7786Recipient.receiveMessage.selector;
    }
}
