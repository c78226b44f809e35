// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {Clones} from "@openzeppelin/contracts/proxy/Clones.sol";
import {ERC1967Utils} from "@openzeppelin/contracts/proxy/ERC1967/ERC1967Utils.sol";
import {Proxy} from "@openzeppelin/contracts/proxy/Proxy.sol";
import {LowLevelCall} from "@openzeppelin/contracts/utils/LowLevelCall.sol";
import {ReentrancyGuardTransient} from "@openzeppelin/contracts/utils/ReentrancyGuardTransient.sol";
import {Gateway} from "./Gateway.sol";
import {Message} from "./IBridge.sol";
import {IGateway, IL2Bridge} from "./IL2Bridge.sol";
import {L2Token, Metadata} from "./L2Token.sol";
import {Transfer, Transfers, createdBy} from "./Transfer.sol";

// First byte of the message `0x03 | L1 token 20 | recipient 20 | amount 32`.
bytes1 constant TOKEN_MESSAGE = 0x03;

/// The system contract that sends messages to L1 (executor/system.h).
interface IMessenger {
    function sendToL1(bytes calldata payload) external returns (bytes32);
}

IMessenger constant MESSENGER = IMessenger(address(0x8002));

/// @title The bridge's counterpart on L2: tokens from L1, and transfers between chains (see IL2Bridge)
/// @notice Runs behind L2BridgeProxy. It obeys only the alias of the L1 bridge, and a request from there calls only its
/// own tokens. Its ether is what was relayed and not yet delivered; the system contract 0x8001 withdraws ether.
contract L2Bridge is IL2Bridge, ReentrancyGuardTransient {
    address private constant ETHER = address(0);
    uint256 private constant DEPTH = 16;

    event TokenCreated(address indexed l1Token, address indexed l2Token);
    event DepositFinalized(address indexed l1Token, address indexed from, address indexed to, uint256 amount);
    event TokenWithdrawal(address indexed l1Token, address indexed from, address indexed to, uint256 amount);

    error NotTheL1Bridge();
    /// No deposit has brought this L1 token to L2.
    error UnknownToken();
    error NoRecipient();
    /// The new implementation's code is not the one that L1 named.
    error OtherCode();

    /// The alias of the L1 bridge.
    address public immutable counterpart;
    /// What every token is a clone of. An upgrade must keep it, or the tokens' addresses would change.
    address public immutable template;
    /// @inheritdoc IL2Bridge
    address public immutable gateway;

    /// @inheritdoc IL2Bridge
    mapping(uint64 destination => bool) public announced;
    /// @inheritdoc IL2Bridge
    mapping(uint64 destination => mapping(address token => uint256)) public sent;
    /// @inheritdoc IL2Bridge
    mapping(uint64 source => mapping(address token => uint256)) public relayed;
    /// @inheritdoc IL2Bridge
    mapping(uint64 source => mapping(address token => uint256)) public delivered;
    /// @inheritdoc IL2Bridge
    mapping(uint64 source => mapping(uint64 batch => bytes32)) public roots;
    /// Two bits for each message; the key is source, batch and index / 128.
    mapping(uint256 key => uint256) private _outcomes;

    modifier fromL1() {
        if (msg.sender != counterpart) revert NotTheL1Bridge();
        _;
    }

    constructor(address counterpart_, address template_) {
        (counterpart, template) = (counterpart_, template_);
        gateway = createdBy(createdBy(counterpart_, 0x01), 0x02);
    }

    // ---- tokens of L1

    /// @notice Mint what `from` has deposited on L1. The first deposit of a token creates it and fixes its metadata.
    function finalizeDeposit(address l1Token, address from, address to, uint256 amount, Metadata calldata metadata)
        external
        fromL1
    {
        _provide(l1Token, metadata);
        _mint(l1Token, to, amount);
        emit DepositFinalized(l1Token, from, to, amount);
    }

    /// @notice Burn the caller's tokens, so that `to` can claim them on L1. It needs no approval.
    function withdraw(address l1Token, address to, uint256 amount) external {
        _burn(l1Token, amount);
        if (to == address(0)) revert NoRecipient();
        _tell(abi.encodePacked(TOKEN_MESSAGE, l1Token, to, amount));
        emit TokenWithdrawal(l1Token, msg.sender, to, amount);
    }

    function _provide(address l1Token, Metadata calldata metadata) private {
        address token = l2Token(l1Token);
        if (token.code.length != 0) return;
        L2Token(Clones.cloneDeterministic(template, bytes32(uint256(uint160(l1Token))))).initialize(l1Token, metadata);
        emit TokenCreated(l1Token, token);
    }

    function _mint(address l1Token, address to, uint256 amount) private {
        L2Token(l2Token(l1Token)).crosschainMint(to, amount);
    }

    function _burn(address l1Token, uint256 amount) private {
        address token = l2Token(l1Token);
        if (token.code.length == 0) revert UnknownToken();
        L2Token(token).crosschainBurn(msg.sender, amount);
    }

    function _tell(bytes memory payload) private {
        MESSENGER.sendToL1(payload);
    }

    // ---- transfers, at the source

    /// @inheritdoc IL2Bridge
    function introduce() external {
        _tell(abi.encodePacked(Transfers.INTRODUCTION));
    }

    /// @notice Accept transfers to a chain whose L2 bridge L1 knows to exist.
    function announce(uint64 destination) external fromL1 {
        announced[destination] = true;
        emit Announced(destination);
    }

    /// @inheritdoc IL2Bridge
    function send(
        uint64 destination,
        address token,
        address recipient,
        uint256 amount,
        bytes calldata message,
        uint64 deadline
    ) external payable {
        if (msg.value != (token == ETHER ? amount : 0)) revert WrongValue();
        if (token != ETHER) _burn(token, amount);
        _begin(Transfer(destination, token, amount, 0, msg.sender, recipient, deadline), message);
    }

    /// @inheritdoc IL2Bridge
    function sendFor(address sender, uint64 destination, address recipient, bytes calldata message, uint64 deadline)
        external
        payable
    {
        if (msg.sender != gateway) revert NotTheGateway();
        _begin(Transfer(destination, ETHER, msg.value, 0, sender, recipient, deadline), message);
    }

    function _begin(Transfer memory t, bytes calldata message) private {
        if (!announced[t.destination]) revert UnknownDestination();
        if (t.recipient == address(0)) revert NoRecipient();
        if (t.deadline <= block.timestamp) revert BadDeadline();
        if (message.length > Transfers.MESSAGE_BYTES_MAX) revert MessageTooLong();
        if (t.amount == 0 && (message.length == 0 || t.token != ETHER)) revert NothingToSend();
        _send(t, message);
    }

    /// Tokens are burned already, or were never minted.
    function _send(Transfer memory t, bytes calldata message) private {
        t.total = sent[t.destination][t.token] += t.amount;
        if (t.token == ETHER) _pay(address(0), t.amount);
        _tell(Transfers.encode(t, message));
        emit TransferSent(t.destination, t.token, t.sender, t.recipient, t.amount, t.total, t.deadline);
    }

    function _pay(address to, uint256 amount) private {
        if (amount != 0 && !LowLevelCall.callNoReturn(to, amount, "")) revert DeliveryRefused();
    }

    // ---- transfers, at the destination

    /// @notice Take over what L1 has moved here from a source, with the ether of it. Nothing refunds this request, so it
    /// refuses nothing and calls no foreign code.
    /// @param records of Transfers.ROOT_BYTES each
    function finalizeRelay(
        uint64 source,
        address token,
        uint256 total,
        Metadata calldata metadata,
        bytes calldata records
    ) external payable fromL1 {
        relayed[source][token] = total;
        if (token != ETHER) _provide(token, metadata);
        for (uint256 i = 0; i < records.length; i += Transfers.ROOT_BYTES) {
            (uint64 batch, bytes32 root) = _record(records, i);
            roots[source][batch] = root;
        }
        emit RelayFinalized(source, token, total);
    }

    function _record(bytes calldata records, uint256 start) private pure returns (uint64 batch, bytes32 root) {
        assembly ("memory-safe") {
            batch := shr(192, calldataload(add(records.offset, start)))
            root := calldataload(add(add(records.offset, start), 8))
        }
    }

    /// @inheritdoc IL2Bridge
    function deliver(Message calldata m) external nonReentrant {
        (Transfer memory t, bytes32 leaf) = _spend(m, Outcome.Delivered);
        if (t.deadline != 0 && block.timestamp > t.deadline) revert DeadlinePassed();
        _deliver(m, t, leaf);
    }

    /// @inheritdoc IL2Bridge
    function deliverTo(Message calldata m, address to) external nonReentrant {
        (Transfer memory t, bytes32 leaf) = _spend(m, Outcome.Delivered);
        if (t.deadline != 0 || msg.sender != t.recipient) revert NotRedirectable();
        if (to == address(0)) revert NoRecipient();
        t.recipient = to;
        _deliver(m, t, leaf);
    }

    function _deliver(Message calldata m, Transfer memory t, bytes32 leaf) private {
        bytes calldata message = m.payload[Transfers.HEAD_BYTES:];
        uint256 value = t.token == ETHER ? t.amount : 0;
        emit TransferDelivered(m.chainId, m.batch, m.index, t.recipient);
        if (t.token != ETHER) _mint(t.token, t.recipient, t.amount);
        if (message.length == 0) _pay(t.recipient, value);
        else IGateway(gateway).execute{value: value}(leaf, m.chainId, t, message);
    }

    /// @inheritdoc IL2Bridge
    /// @dev It needs no announcement: the transfer shows that the source's L2 bridge exists.
    function sendBack(Message calldata m) external nonReentrant {
        (Transfer memory t,) = _spend(m, Outcome.Returned);
        if (t.deadline == 0 || block.timestamp <= t.deadline) revert DeadlineNotPassed();
        emit TransferReturned(m.chainId, m.batch, m.index);
        (t.destination, t.sender, t.recipient, t.deadline) = (m.chainId, t.recipient, t.sender, 0);
        if (t.amount != 0) _send(t, m.payload[:0]);
    }

    /// A broken source can write any amounts and totals, so the sum is checked as well as the transfer's own total.
    function _spend(Message calldata m, Outcome result) private returns (Transfer memory t, bytes32 leaf) {
        if (m.sender != address(this) || !Transfers.isTransfer(m.payload)) revert NotATransfer();
        t = Transfers.decode(m.payload);
        if (t.destination != block.chainid) revert OtherDestination();
        (uint64 source, uint64 batch, uint64 index) = (m.chainId, m.batch, m.index);
        // As in MessageHub.contains.
        leaf = keccak256(abi.encode(keccak256(abi.encode(source, batch, index, address(this), keccak256(m.payload)))));
        bytes32 h = leaf;
        for (uint256 d = 0; d < DEPTH; ++d) {
            (bytes32 left, bytes32 right) = index >> d & 1 == 0 ? (h, m.path[d]) : (m.path[d], h);
            h = keccak256(abi.encode(left, right));
        }
        if (index >> DEPTH != 0 || h != roots[source][batch]) revert UnknownRoot();
        (uint256 key, uint256 shift) = _place(source, batch, index);
        uint256 before = _outcomes[key] >> shift & 3;
        if (before == uint256(Outcome.Delivered)) revert AlreadyDelivered();
        if (before != 0) revert AlreadyReturned();
        _outcomes[key] |= uint256(result) << shift;
        (uint256 moved, uint256 used) = (relayed[source][t.token], delivered[source][t.token]);
        if (t.total > moved || t.amount > moved - used) revert NotRelayed(moved);
        delivered[source][t.token] = used + t.amount;
    }

    /// @inheritdoc IL2Bridge
    function outcome(uint64 source, uint64 batch, uint64 index) external view returns (Outcome) {
        (uint256 key, uint256 shift) = _place(source, batch, index);
        return Outcome(_outcomes[key] >> shift & 3);
    }

    function _place(uint64 source, uint64 batch, uint64 index) private pure returns (uint256 key, uint256 shift) {
        return (uint256(source) << 128 | uint256(batch) << 64 | index >> 7, uint256(index & 0x7f) << 1);
    }

    // ---- code and addresses

    /// @notice Replace the code behind the proxy. L1 cannot see L2's code, so it names the hash that it expects.
    function upgrade(address implementation, bytes32 codehash) external fromL1 {
        if (implementation.codehash != codehash) revert OtherCode();
        ERC1967Utils.upgradeToAndCall(implementation, "");
    }

    /// @notice Where an L1 token is on L2, or will be after its first deposit.
    function l2Token(address l1Token) public view returns (address) {
        return Clones.predictDeterministicAddress(template, bytes32(uint256(uint160(l1Token))));
    }
}

/// @title The address of the L2 bridge
/// @notice The L1 bridge's alias creates the implementation with its nonce 0, and this with its nonce 1. This creates
/// the token template (nonce 1) and the gateway (nonce 2), so that it exists only with all the others, and tells L1.
contract L2BridgeProxy is Proxy {
    constructor() {
        ERC1967Utils.upgradeToAndCall(createdBy(msg.sender, 0x80), "");
        new L2Token();
        new Gateway();
        MESSENGER.sendToL1(abi.encodePacked(Transfers.INTRODUCTION));
    }

    function _implementation() internal view override returns (address) {
        return ERC1967Utils.getImplementation();
    }
}
