// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {Message} from "./IBridge.sol";
import {Transfer} from "./Transfer.sol";

/// @title Transfers between the chains of one deployment, on L2
/// @notice Tokens are named by their address on L1, and 0 stands for ether.
///
///     source       send ─▶ burned, and a message in a batch ─▶ final
///     L1           Bridge.relay ─▶ the backing moves, and a request takes roots and total to the destination
///     destination  deliver ─▶ minted; or after the deadline sendBack ─▶ a new transfer to the sender
///
/// 1. Deliveries and returns from a source never exceed the total that L1 has moved from it.
/// 2. Each transfer is delivered or returned, once.
interface IL2Bridge {
    enum Outcome {
        None,
        Delivered,
        Returned
    }

    event Announced(uint64 indexed destination);
    /// `sendBack` emits it too, with the deadline 0.
    event TransferSent(
        uint64 indexed destination,
        address indexed token,
        address indexed sender,
        address recipient,
        uint256 amount,
        uint256 total,
        uint64 deadline
    );
    event RelayFinalized(uint64 indexed source, address indexed token, uint256 total);
    event TransferDelivered(uint64 indexed source, uint64 indexed batch, uint64 indexed index, address recipient);
    event TransferReturned(uint64 indexed source, uint64 indexed batch, uint64 indexed index);

    /// L1 has not announced this destination to this chain.
    error UnknownDestination();
    error BadDeadline();
    error MessageTooLong();
    /// The ether sent is not the amount, or comes with a token.
    error WrongValue();
    /// An amount of zero needs a message, and the token 0.
    error NothingToSend();
    error NotTheGateway();
    error NotATransfer();
    error OtherDestination();
    /// No relay has brought the root of this batch, or the proof does not lead to it.
    error UnknownRoot();
    /// L1 has moved only this total so far.
    error NotRelayed(uint256 relayed);
    error AlreadyDelivered();
    error AlreadyReturned();
    error DeadlinePassed();
    /// Also for a return, which has no deadline.
    error DeadlineNotPassed();
    /// Only a return can be redirected, and only by its recipient.
    error NotRedirectable();
    /// The recipient does not accept the ether.
    error DeliveryRefused();

    // ---- at the source

    /// @notice Burn the caller's tokens, or the ether sent, so that `recipient` gets them on another chain. It needs no
    /// approval.
    /// @param message  for the recipient's `receiveMessage` (ERC-7786), at most 1,024 bytes; empty: it is not called
    /// @param deadline seconds since 1970, in the future
    function send(
        uint64 destination,
        address token,
        address recipient,
        uint256 amount,
        bytes calldata message,
        uint64 deadline
    ) external payable;

    /// @notice For the gateway: `send` of the ether that comes along, in the name of the gateway's caller.
    function sendFor(address sender, uint64 destination, address recipient, bytes calldata message, uint64 deadline)
        external
        payable;

    /// @notice Tell L1 that this bridge exists, as its creation did. For when no node can prove that message any more.
    function introduce() external;

    // ---- at the destination. `message` is the output of tandem_getMessageProof at the source.

    /// @notice Give the value to the recipient, and call it if there is a message. Anybody may. If the recipient
    /// refuses, all of it reverts and can be tried again until the deadline.
    function deliver(Message calldata message) external;

    /// @notice For the recipient of a return: deliver it to another address.
    function deliverTo(Message calldata message, address to) external;

    /// @notice After the deadline: send the value back to the sender, without the message. Anybody may.
    function sendBack(Message calldata message) external;

    // ---- views

    function gateway() external view returns (address);
    function announced(uint64 destination) external view returns (bool);

    /// @notice Running totals: sent from here, moved here by L1, and delivered or returned here.
    function sent(uint64 destination, address token) external view returns (uint256);
    function relayed(uint64 source, address token) external view returns (uint256);
    function delivered(uint64 source, address token) external view returns (uint256);

    /// @notice The message root of a source's batch; 0 until a relay brings it.
    function roots(uint64 source, uint64 batch) external view returns (bytes32);

    function outcome(uint64 source, uint64 batch, uint64 index) external view returns (Outcome);
}

/// What the L2 bridge calls on the gateway.
interface IGateway {
    /// @notice For the L2 bridge: hand a transfer's message, and the ether that comes along, to its recipient.
    function execute(bytes32 receiveId, uint64 source, Transfer calldata transfer, bytes calldata message)
        external
        payable;
}
