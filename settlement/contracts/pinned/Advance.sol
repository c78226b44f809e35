// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {Clones} from "@openzeppelin/contracts/proxy/Clones.sol";
import {IERC20} from "@openzeppelin/contracts/token/ERC20/IERC20.sol";
import {SafeERC20} from "@openzeppelin/contracts/token/ERC20/utils/SafeERC20.sol";
import {LowLevelCall} from "@openzeppelin/contracts/utils/LowLevelCall.sol";
import {InteroperableAddress} from "@openzeppelin/contracts/utils/draft-InteroperableAddress.sol";
import {Escrow, Message} from "./Escrow.sol";
import {EveryLayer} from "./EveryLayer.sol";

/// A transfer or withdrawal that a filler may pay in advance. Its id is keccak256(abi.encode(order)).
struct Order {
    uint64 source;
    uint64 destination; // for a withdrawal, L1's chain id
    address sender;
    address token; // on L1; 0 for ether
    uint256 amount;
    address recipient;
    uint256 fee; // the filler's part of the amount
    uint64 fillBy; // the last second of the destination's time in which it can be filled
    bytes32 salt;
}

/// What Advance calls on a chain: of the gateway, 0x8001, 0x8002 and the L2 bridge, in this order.
interface IChainServices {
    function attached() external view returns (address token, uint256 amount);
    function withdraw(address to) external payable;
    function sendToL1(bytes calldata payload) external returns (bytes32);
    function withdraw(address l1Token, address to, uint256 amount) external;
}

/// @title Fast transfers and withdrawals: a filler pays the recipient at once, and gets the ordinary payment later
/// @notice It has no owner. docs/internals/transfers.md explains it.
///
///     between chains  L2Bridge.send to Advance ─▶ fill at the destination ─▶ the delivery calls receiveMessage
///     to L1           withdraw ─▶ fill on L1 ─▶ collect
///
/// 1. It holds nothing between transactions.
/// 2. An id is filled at most once, and never after the ordinary payment.
/// 3. The ordinary payment goes to the payee, who is the filler, and without one to the recipient.
/// 4. `receiveMessage` accepts every order that `fill` accepts, if the payee accepts ether.
contract Advance is EveryLayer {
    using SafeERC20 for IERC20;

    struct Record {
        address payee;
        bool settled;
    }

    address private constant ETHER = address(0);
    IChainServices private constant SYSTEM_BRIDGE = IChainServices(address(0x8001));
    IChainServices private constant MESSENGER = IChainServices(address(0x8002));
    /// A transfer's message: recipient 20 | fee 32 | fillBy 8 | salt 32.
    uint256 private constant MESSAGE_BYTES = 92;
    /// The recipient of an unfilled withdrawal cannot collect it before `fillBy`.
    uint256 private constant FILL_SECONDS_MAX = 1 hours;

    address private immutable gateway;
    address private immutable escrowTemplate;

    /// @notice At the destination: who has filled an order, and whether its transfer was delivered, which clears the
    /// payee. L1 keeps the payee. At the source of a withdrawal, `settled` says that the id is used.
    mapping(bytes32 id => Record) public orders;

    /// At the source of a withdrawal.
    event Ordered(bytes32 indexed id, address indexed sender, address indexed recipient, address escrow);
    /// `amount` is what the recipient got.
    event Filled(bytes32 indexed id, address indexed payee, address indexed recipient, uint256 amount);
    /// The ordinary payment, by a delivery or by `collect`. On L1 it may be only a stranger's gift to the escrow.
    event Settled(bytes32 indexed id, address indexed to);

    /// The order's source, destination or sender does not fit this chain or this caller.
    error OtherOrder();
    /// The fee is not below the amount, or the message is not that of an order.
    error BadOrder();
    error NoRecipient();
    error FillTooLate();
    /// `fillBy` is more than an hour ahead.
    error FillByTooFar();
    /// The order is filled, settled or withdrawn already.
    error OrderUsed();
    /// Nobody has filled the order, and somebody still can.
    error StillFillable();
    error WrongValue();
    error NotTheGateway();
    error NotTheRecipient();
    error PaymentRefused();

    constructor(uint64 l1ChainId_, address bridge_) EveryLayer(l1ChainId_, bridge_) {
        gateway = _createdBy(l2Bridge, 0x02);
        escrowTemplate = _createdBy(address(this), 0x01);
        if (block.chainid == l1ChainId_) new Escrow(bridge_);
    }

    /// @notice Pay the recipient the amount less the fee, and become the order's payee. Ether comes with the call; a
    /// token needs an approval. Nothing here shows that the order exists: that is the caller's risk.
    function fill(Order calldata order) external payable {
        if (order.destination != block.chainid || order.source == block.chainid) revert OtherOrder();
        if (block.timestamp > order.fillBy) revert FillTooLate();
        bytes32 id = _unused(order);
        orders[id].payee = msg.sender;
        uint256 amount = order.amount - order.fee;
        emit Filled(id, msg.sender, order.recipient, amount);
        _requireValue(order.token, amount);
        if (order.token == ETHER) {
            _sendEther(order.recipient, amount);
        } else {
            address token = block.chainid == l1ChainId ? order.token : _l2Token(order.token);
            IERC20(token).safeTransferFrom(msg.sender, order.recipient, amount);
        }
    }

    // ---- between chains

    /// @notice For the gateway (ERC-7786): pass a delivered transfer on to its payee, or else to its recipient.
    function receiveMessage(bytes32, bytes calldata sender, bytes calldata message)
        external
        payable
        onL2
        returns (bytes4)
    {
        if (msg.sender != gateway) revert NotTheGateway();
        Order memory order = _delivered(sender, message);
        bytes32 id = keccak256(abi.encode(order));
        address payee = orders[id].payee;
        address to = payee != address(0) ? payee : order.recipient;
        _requireRecipient(to);
        orders[id] = Record(address(0), true);
        emit Settled(id, to);
        if (order.token == ETHER) _sendEther(to, order.amount);
        else IERC20(_l2Token(order.token)).safeTransfer(to, order.amount);
        return this.receiveMessage.selector;
    }

    function _delivered(bytes calldata sender, bytes calldata message) private view returns (Order memory order) {
        if (message.length != MESSAGE_BYTES) revert BadOrder();
        (uint256 source, address account) = InteroperableAddress.parseEvmV1Calldata(sender);
        (order.source, order.destination, order.sender) = (uint64(source), uint64(block.chainid), account);
        (order.token, order.amount) = IChainServices(gateway).attached();
        (order.recipient, order.fee) = (address(bytes20(message[:20])), uint256(bytes32(message[20:52])));
        (order.fillBy, order.salt) = (uint64(bytes8(message[52:60])), bytes32(message[60:]));
    }

    // ---- to L1

    /// @notice Withdraw the caller's funds to the order's escrow. Ether comes with the call; a token needs an approval.
    /// The next message to L1 is abi.encode(order), because nobody could collect without it.
    function withdraw(Order calldata order) external payable onL2 {
        if (order.source != block.chainid || order.destination != l1ChainId || order.sender != msg.sender) {
            revert OtherOrder();
        }
        if (order.fillBy > block.timestamp + FILL_SECONDS_MAX) revert FillByTooFar();
        bytes32 id = _unused(order);
        orders[id].settled = true;
        address escrow = escrowOf(id);
        emit Ordered(id, msg.sender, order.recipient, escrow);
        _requireValue(order.token, order.amount);
        if (order.token == ETHER) {
            SYSTEM_BRIDGE.withdraw{value: order.amount}(escrow);
        } else {
            IERC20(_l2Token(order.token)).safeTransferFrom(msg.sender, address(this), order.amount);
            IChainServices(l2Bridge).withdraw(order.token, escrow, order.amount);
        }
        MESSENGER.sendToL1(abi.encode(order));
    }

    /// @notice Pay an order's withdrawal, or the escrow's balance if that is claimed already, to whoever is due: the
    /// payee, or after `fillBy` the recipient. Anybody may, any number of times.
    /// @param message the withdrawal, as tandem_getWithdrawal returns it
    function collect(Order calldata order, Message calldata message) external onL1 {
        (bytes32 id, address due) = _due(order);
        _release(id, order.token, message, due, type(uint256).max);
    }

    /// @notice For whoever is due: `collect` to another address.
    /// @param limit the most to take of the escrow's balance, for a token that cannot move all of a balance at once
    function collectTo(Order calldata order, Message calldata message, address to, uint256 limit) external onL1 {
        (bytes32 id, address due) = _due(order);
        if (msg.sender != due) revert NotTheRecipient();
        _requireRecipient(to);
        _release(id, order.token, message, to, limit);
    }

    /// @notice The address on L1 to which an order is withdrawn. It has no code before the first `collect`.
    function escrowOf(bytes32 id) public view returns (address) {
        return Clones.predictDeterministicAddress(escrowTemplate, id);
    }

    /// The recipient is due only once no fill can follow, so L1 need not remember that it was paid.
    function _due(Order calldata order) private view returns (bytes32 id, address due) {
        if (order.destination != block.chainid) revert OtherOrder();
        id = keccak256(abi.encode(order));
        due = orders[id].payee;
        if (due != address(0)) return (id, due);
        if (block.timestamp <= order.fillBy) revert StillFillable();
        _requireRecipient(due = order.recipient);
    }

    function _release(bytes32 id, address token, Message calldata message, address to, uint256 limit) private {
        address escrow = escrowOf(id);
        if (escrow.code.length == 0) Clones.cloneDeterministic(escrowTemplate, id);
        emit Settled(id, to);
        Escrow(payable(escrow)).release(message, token, to, limit);
    }

    // ---- checks and payments

    /// Returns the id of an order that is well-formed and has no record.
    function _unused(Order calldata order) private view returns (bytes32 id) {
        if (order.fee >= order.amount) revert BadOrder();
        _requireRecipient(order.recipient);
        id = keccak256(abi.encode(order));
        Record memory record = orders[id];
        if (record.payee != address(0) || record.settled) revert OrderUsed();
    }

    function _requireRecipient(address to) private view {
        if (to == address(0) || to == address(this)) revert NoRecipient();
    }

    function _requireValue(address token, uint256 amount) private view {
        if (msg.value != (token == ETHER ? amount : 0)) revert WrongValue();
    }

    function _sendEther(address to, uint256 amount) private {
        if (!LowLevelCall.callNoReturn(to, amount, "")) revert PaymentRefused();
    }
}
