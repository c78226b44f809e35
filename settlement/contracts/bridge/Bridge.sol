// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {Clones} from "@openzeppelin/contracts/proxy/Clones.sol";
import {IERC20} from "@openzeppelin/contracts/token/ERC20/IERC20.sol";
import {SafeERC20} from "@openzeppelin/contracts/token/ERC20/utils/SafeERC20.sol";
import {LowLevelCall} from "@openzeppelin/contracts/utils/LowLevelCall.sol";
import {ReentrancyGuardTransient} from "@openzeppelin/contracts/utils/ReentrancyGuardTransient.sol";
import {BatchLib} from "../chain/BatchLib.sol";
import {IChain2} from "../chain/IChain2.sol";
import {IChainCouncil} from "../chain/IPeers.sol";
import {MessageHub} from "../chain/MessageHub.sol";
import {Entry, IBridge, Message} from "./IBridge.sol";
import {L2Bridge, L2BridgeProxy, TOKEN_MESSAGE} from "./L2Bridge.sol";
import {TokenMetadata} from "./TokenMetadata.sol";

/// @title Holds the ether and tokens of all chains: see IBridge
/// @notice Stands behind a TransparentUpgradeableProxy, whose admin is the timelock.
contract Bridge is IBridge, ReentrancyGuardTransient {
    using SafeERC20 for IERC20;

    struct Rollup {
        IChain2 chain;
        bool hasL2Bridge;
        address rewards;
        uint256 genesisEther;
        uint256 unbacked;
    }

    /// What a message entitles to.
    struct Payment {
        address token;
        address recipient;
        uint256 amount;
    }

    address private constant ETHER = address(0);
    address private constant SYSTEM_BRIDGE = address(0x8001);
    bytes1 private constant ETHER_MESSAGE = 0x01;
    bytes1 private constant FAILURE_MESSAGE = 0x02;
    /// Kinds of inbox entries (executor/inbox.h).
    uint8 private constant SPEND = 2;
    uint8 private constant REFUNDABLE = 3;
    uint160 private constant ALIAS = uint160(0x1111000000000000000000000000000000001111);
    /// L2 gas. tests/settlement/bridge/L2Bridge.t.sol holds both above the worst case.
    uint64 public constant CREATION_GAS = 3_000_000;
    uint64 public constant DEPOSIT_GAS = 300_000;

    MessageHub public immutable messageHub;
    /// Zero in a deployment without one.
    IChainCouncil public immutable council;
    address public immutable governor;

    mapping(uint64 chainId => Rollup) private _rollups;
    /// @inheritdoc IBridge
    mapping(uint64 chainId => mapping(address token => uint256)) public balance;
    /// A bit for each message; the key is chain id, batch and index / 256.
    mapping(uint256 key => uint256) private _spent;

    constructor(MessageHub messageHub_, IChainCouncil council_, address governor_) {
        (messageHub, council, governor) = (messageHub_, council_, governor_);
    }

    /// @notice The proxy's constructor insists on a call. There is nothing to set up.
    function initialize() external view {}

    // ---- backing

    /// @inheritdoc IBridge
    function declare(uint64 chainId, uint256 genesisEther_, address rewards_) external {
        if (msg.sender != messageHub.owner()) revert WrongCaller();
        address chain = messageHub.chains(chainId);
        if (chain == address(0)) revert UnknownChain();
        if (address(_rollups[chainId].chain) != address(0)) revert AlreadyDeclared();
        _rollups[chainId] = Rollup(IChain2(chain), false, rewards_, genesisEther_, genesisEther_);
        emit Declared(chainId, genesisEther_, rewards_);
    }

    /// @inheritdoc IBridge
    function payIn(uint64 chainId) external payable nonReentrant {
        Rollup storage rollup = _declared(chainId);
        uint256 amount = msg.value < rollup.unbacked ? msg.value : rollup.unbacked;
        rollup.unbacked -= amount;
        balance[chainId][ETHER] += amount;
        emit PaidIn(chainId, msg.sender, amount, rollup.unbacked);
        _returnChange(amount);
    }

    /// @inheritdoc IBridge
    /// @dev Needs no guard: it calls nobody, and no other function measures the bridge's ether.
    function credit(uint64 chainId) external payable {
        if (msg.sender != address(_declared(chainId).chain)) revert WrongCaller();
        balance[chainId][ETHER] += msg.value;
    }

    /// @inheritdoc IBridge
    function releaseFees(uint64 chainId, uint256 amount) external nonReentrant {
        if (msg.sender != _declared(chainId).rewards) revert WrongCaller();
        emit FeesReleased(chainId, amount);
        _pay(chainId, ETHER, msg.sender, amount);
    }

    // ---- tokens in

    /// @inheritdoc IBridge
    function createL2Bridge(uint64 chainId) external payable nonReentrant {
        Rollup storage rollup = _declared(chainId);
        if (rollup.hasL2Bridge) revert L2BridgeExists();
        // No other request of the bridge can come before this one, so the alias's nonce on L2 is 0.
        rollup.hasL2Bridge = true;
        bytes memory data = abi.encodePacked(uint256(0), true, type(L2BridgeProxy).creationCode);
        emit L2BridgeRequested(chainId, _request(rollup.chain, SPEND, address(0), CREATION_GAS, data));
    }

    /// @inheritdoc IBridge
    function upgradeL2Bridge(uint64 chainId, address implementation, bytes32 codehash) external payable nonReentrant {
        if (msg.sender != governor) revert WrongCaller();
        bytes memory call = abi.encodeCall(L2Bridge.upgrade, (implementation, codehash));
        _request(_withL2Bridge(chainId), SPEND, l2Bridge(), DEPOSIT_GAS, abi.encodePacked(uint256(0), false, call));
    }

    /// @inheritdoc IBridge
    function depositToken(uint64 chainId, address token, address to, uint256 amount)
        external
        payable
        nonReentrant
        returns (uint64 index)
    {
        IChain2 chain = _withL2Bridge(chainId);
        if (to == address(0)) revert NoRecipient();
        amount = _take(token, amount);
        balance[chainId][token] += amount;
        bytes memory call =
            abi.encodeCall(L2Bridge.finalizeDeposit, (token, msg.sender, to, amount, TokenMetadata.read(token)));
        index = _request(chain, REFUNDABLE, l2Bridge(), DEPOSIT_GAS, call);
        emit TokenDeposited(chainId, token, msg.sender, to, amount, index);
    }

    /// Returns what arrived, which is less than `amount` if the token charges a fee.
    function _take(address token, uint256 amount) private returns (uint256) {
        if (token.code.length == 0) revert NotAToken();
        uint256 held = IERC20(token).balanceOf(address(this));
        IERC20(token).safeTransferFrom(msg.sender, address(this), amount);
        uint256 holds = IERC20(token).balanceOf(address(this));
        if (holds <= held) revert NothingDeposited();
        return holds - held;
    }

    /// The caller's ether pays the fee. Too little makes the chain revert with the amount that it wants.
    function _request(IChain2 chain, uint8 kind, address to, uint64 gasLimit, bytes memory data)
        private
        returns (uint64 index)
    {
        uint256 fee = chain.entryFee(kind, gasLimit, data.length);
        index = chain.submit{value: msg.value < fee ? msg.value : fee}(kind, to, 0, gasLimit, data);
        _returnChange(fee);
    }

    function _returnChange(uint256 used) private {
        if (msg.value > used) _sendEther(msg.sender, msg.value - used);
    }

    // ---- out

    /// @inheritdoc IBridge
    function withdraw(Message calldata message) external {
        Payment memory payment = _withdrawal(message);
        _claim(message, payment, payment.recipient);
    }

    /// @inheritdoc IBridge
    function withdrawTo(Message calldata message, address to) external {
        _redirect(message, _withdrawal(message), to);
    }

    /// @inheritdoc IBridge
    function claimFailed(Message calldata message, Entry calldata entry) external {
        Payment memory payment = _refund(message, entry);
        _claim(message, payment, payment.recipient);
    }

    /// @inheritdoc IBridge
    function claimFailedTo(Message calldata message, Entry calldata entry, address to) external {
        _redirect(message, _refund(message, entry), to);
    }

    function _withdrawal(Message calldata message) private view returns (Payment memory) {
        bytes calldata p = message.payload;
        if (message.sender == SYSTEM_BRIDGE && p.length == 53 && p[0] == ETHER_MESSAGE) {
            return Payment(ETHER, address(bytes20(p[1:21])), uint256(bytes32(p[21:])));
        }
        if (message.sender == l2Bridge() && p.length == 73 && p[0] == TOKEN_MESSAGE) {
            address token = address(bytes20(p[1:21]));
            if (token != ETHER) return Payment(token, address(bytes20(p[21:41])), uint256(bytes32(p[41:])));
        }
        revert NotAWithdrawal();
    }

    function _refund(Message calldata message, Entry calldata e) private view returns (Payment memory) {
        bytes32 hash = BatchLib.entry(
            message.chainId, e.index, e.kind, e.sender, e.to, e.value, e.gasLimit, keccak256(e.data), e.l1Block
        );
        if (
            message.sender != SYSTEM_BRIDGE
                || keccak256(message.payload) != keccak256(abi.encodePacked(FAILURE_MESSAGE, hash))
        ) revert NotThisFailure();
        address depositor = _depositor(e);
        if (depositor != address(this)) return Payment(ETHER, depositor, e.value);
        // The bridge's only entries of this kind are token deposits, and its others carry nothing.
        if (e.kind != REFUNDABLE) revert NothingDeposited();
        (address token, address from,, uint256 amount) = abi.decode(e.data[4:], (address, address, address, uint256));
        return Payment(token, from, amount);
    }

    /// An entry does not say whether its sender is an alias, unless only contracts use its kind. But nobody can put
    /// code at the address of which somebody else's key is the alias.
    function _depositor(Entry calldata e) private view returns (address) {
        unchecked {
            address origin = address(uint160(e.sender) - ALIAS);
            return e.kind == REFUNDABLE || origin.code.length != 0 ? origin : e.sender;
        }
    }

    function _redirect(Message calldata message, Payment memory payment, address to) private {
        if (msg.sender != payment.recipient) revert NotTheRecipient();
        if (to == address(0)) revert NoRecipient();
        _claim(message, payment, to);
    }

    function _claim(Message calldata m, Payment memory payment, address to) private nonReentrant {
        if (!messageHub.contains(m.chainId, m.batch, m.index, m.sender, m.payload, m.path)) revert MessageNotFinal();
        (uint256 key, uint256 bit) = _place(m.chainId, m.batch, m.index);
        if (_spent[key] & bit != 0) revert AlreadyClaimed();
        _spent[key] |= bit;
        emit Claimed(m.chainId, m.batch, m.index, payment.token, to, payment.amount);
        _pay(m.chainId, payment.token, to, payment.amount);
    }

    /// The only way out.
    function _pay(uint64 chainId, address token, address to, uint256 amount) private {
        if (address(council) != address(0) && council.frozen()) revert PayoutsFrozen();
        if (token == ETHER && _declared(chainId).unbacked != 0) revert Unbacked(_rollups[chainId].unbacked);
        uint256 held = balance[chainId][token];
        if (held < amount) revert InsufficientBacking(held);
        balance[chainId][token] = held - amount;
        if (token == ETHER) _sendEther(to, amount);
        else if (!IERC20(token).trySafeTransfer(to, amount)) revert PaymentRefused();
    }

    function _sendEther(address to, uint256 amount) private {
        if (!LowLevelCall.callNoReturn(to, amount, "")) revert PaymentRefused();
    }

    // ---- views

    /// @inheritdoc IBridge
    function genesisEther(uint64 chainId) external view returns (uint256) {
        return _rollups[chainId].genesisEther;
    }

    /// @inheritdoc IBridge
    function unbacked(uint64 chainId) external view returns (uint256) {
        return _rollups[chainId].unbacked;
    }

    /// @inheritdoc IBridge
    function rewards(uint64 chainId) external view returns (address) {
        return _rollups[chainId].rewards;
    }

    /// @inheritdoc IBridge
    function spent(uint64 chainId, uint64 batch, uint64 index) external view returns (bool) {
        (uint256 key, uint256 bit) = _place(chainId, batch, index);
        return _spent[key] & bit != 0;
    }

    /// @inheritdoc IBridge
    function hasL2Bridge(uint64 chainId) external view returns (bool) {
        return _rollups[chainId].hasL2Bridge;
    }

    /// @inheritdoc IBridge
    function l2Bridge() public view returns (address) {
        unchecked {
            return _created(address(uint160(address(this)) + ALIAS), 0x80);
        }
    }

    /// @inheritdoc IBridge
    function l2Token(address l1Token) external view returns (address) {
        address proxy = l2Bridge();
        return Clones.predictDeterministicAddress(_created(proxy, 0x01), bytes32(uint256(uint160(l1Token))), proxy);
    }

    /// The address of CREATE, for a nonce whose RLP is one byte.
    function _created(address creator, bytes1 nonce) private pure returns (address) {
        return address(uint160(uint256(keccak256(abi.encodePacked(hex"d694", creator, nonce)))));
    }

    function _place(uint64 chainId, uint64 batch, uint64 index) private pure returns (uint256 key, uint256 bit) {
        return (uint256(chainId) << 128 | uint256(batch) << 64 | index >> 8, 1 << (index & 0xff));
    }

    function _declared(uint64 chainId) private view returns (Rollup storage rollup) {
        rollup = _rollups[chainId];
        if (address(rollup.chain) == address(0)) revert UnknownChain();
    }

    function _withL2Bridge(uint64 chainId) private view returns (IChain2) {
        Rollup storage rollup = _declared(chainId);
        if (!rollup.hasL2Bridge) revert NoL2Bridge();
        return rollup.chain;
    }
}
