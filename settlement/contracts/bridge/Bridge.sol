// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {Clones} from "@openzeppelin/contracts/proxy/Clones.sol";
import {IERC20} from "@openzeppelin/contracts/token/ERC20/IERC20.sol";
import {SafeERC20} from "@openzeppelin/contracts/token/ERC20/utils/SafeERC20.sol";
import {LowLevelCall} from "@openzeppelin/contracts/utils/LowLevelCall.sol";
import {ReentrancyGuardTransient} from "@openzeppelin/contracts/utils/ReentrancyGuardTransient.sol";
import {Math} from "@openzeppelin/contracts/utils/math/Math.sol";
import {BatchLib} from "../chain/BatchLib.sol";
import {IChain} from "../chain/IChain.sol";
import {IChainCouncil} from "../chain/IPeers.sol";
import {IRewards} from "../chain/IRewards.sol";
import {MessageHub} from "../chain/MessageHub.sol";
import {Entry, IBridge, Message} from "./IBridge.sol";
import {L2Bridge, TOKEN_MESSAGE} from "./L2Bridge.sol";
import {L2Code} from "./L2Code.sol";
import {Metadata} from "./L2Token.sol";
import {TokenMetadata} from "./TokenMetadata.sol";
import {Transfer, Transfers, createdBy} from "./Transfer.sol";

/// @title Holds the ether and tokens of all chains: see IBridge
/// @notice Stands behind a TransparentUpgradeableProxy, whose admin is the timelock.
contract Bridge is IBridge, ReentrancyGuardTransient {
    using SafeERC20 for IERC20;

    struct Rollup {
        IChain chain;
        bool hasL2Bridge;
        bool introduced;
        // It takes no funds while `unbacked`. In a byte that release 0.2 left zero, of the slot that `credit` reads.
        bool awaitsBacking;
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
    /// L2 gas. Tests hold each above its worst case; the first is for either of two creations.
    uint64 public constant CREATION_GAS = 5_000_000;
    uint64 public constant DEPOSIT_GAS = 300_000;
    uint64 public constant RELAY_GAS = 2_500_000;
    uint256 private constant ROOTS_MAX = 64;

    MessageHub public immutable messageHub;
    /// Zero in a deployment without one.
    IChainCouncil public immutable council;
    address public immutable governor;
    L2Code public immutable l2Code;

    mapping(uint64 chainId => Rollup) private _rollups;
    /// @inheritdoc IBridge
    mapping(uint64 chainId => mapping(address token => uint256)) public balance;
    /// A bit for each message; the key is chain id, batch and index / 256.
    mapping(uint256 key => uint256) private _spent;
    /// @inheritdoc IBridge
    mapping(uint64 source => mapping(uint64 destination => mapping(address token => uint256))) public relayed;

    /// Not in IBridge, whose text the code of the L2 bridge and of the pinned contracts depends on.
    event RewardsSwitched(uint64 indexed chainId, address previous, address rewards);

    constructor(MessageHub messageHub_, IChainCouncil council_, address governor_, L2Code l2Code_) {
        (messageHub, council, governor, l2Code) = (messageHub_, council_, governor_, l2Code_);
    }

    /// @notice The proxy's constructor insists on a call. There is nothing to set up.
    function initialize() external view {}

    // ---- backing

    /// @inheritdoc IBridge
    function declare(uint64 chainId, uint256 genesisEther_, address rewards_) external {
        if (msg.sender != governor && msg.sender != messageHub.owner()) revert WrongCaller();
        address chain = messageHub.chains(chainId);
        if (chain == address(0)) revert UnknownChain();
        if (address(_rollups[chainId].chain) != address(0)) revert AlreadyDeclared();
        _rollups[chainId] =
            Rollup(IChain(chain), false, false, genesisEther_ != 0, rewards_, genesisEther_, genesisEther_);
        emit Declared(chainId, genesisEther_, rewards_);
    }

    /// @inheritdoc IBridge
    function payIn(uint64 chainId) external payable nonReentrant {
        Rollup storage rollup = _declared(chainId);
        uint256 amount = Math.min(msg.value, rollup.unbacked);
        rollup.unbacked -= amount;
        if (rollup.unbacked == 0) rollup.awaitsBacking = false;
        balance[chainId][ETHER] += amount;
        emit PaidIn(chainId, msg.sender, amount, rollup.unbacked);
        _returnChange(amount);
    }

    /// @inheritdoc IBridge
    /// @dev Needs no guard: it calls nobody, and no other function measures the bridge's ether.
    function credit(uint64 chainId) external payable {
        creditMigrated(chainId);
        _requireTakesFunds(_rollups[chainId]);
    }

    /// @notice For the chain's contract: the ether that it held under release 0.1, which is on L2 already.
    function creditMigrated(uint64 chainId) public payable {
        if (msg.sender != address(_declared(chainId).chain)) revert WrongCaller();
        balance[chainId][ETHER] += msg.value;
    }

    /// @inheritdoc IBridge
    function releaseFees(uint64 chainId, uint256 amount) external nonReentrant {
        if (msg.sender != _declared(chainId).rewards) revert WrongCaller();
        emit FeesReleased(chainId, amount);
        _pay(chainId, ETHER, msg.sender, amount);
    }

    /// @notice For the governor: give a chain another rewards contract, which takes over the account of the present
    /// one in this call. What that one owes stays payable there.
    function switchRewards(uint64 chainId, address successor) external nonReentrant {
        if (msg.sender != governor) revert WrongCaller();
        address previous = _declared(chainId).rewards;
        _rollups[chainId].rewards = successor;
        emit RewardsSwitched(chainId, previous, successor);
        IRewards(successor).takeOver(chainId, IRewards(previous));
    }

    // ---- tokens in

    /// @inheritdoc IBridge
    function createL2Bridge(uint64 chainId) external payable nonReentrant {
        Rollup storage rollup = _declared(chainId);
        if (rollup.hasL2Bridge) revert L2BridgeExists();
        // No other request of the bridge can come before these, so the alias's nonces on L2 are 0 and 1.
        rollup.hasL2Bridge = true;
        bytes memory code = bytes.concat(l2Code.implementation(), abi.encode(_alias(), createdBy(l2Bridge(), 0x01)));
        (, uint256 fee) = _create(rollup.chain, code, msg.value);
        (uint64 index, uint256 more) = _create(rollup.chain, l2Code.proxy(), msg.value - fee);
        emit L2BridgeRequested(chainId, index);
        _returnChange(fee + more);
    }

    function _create(IChain chain, bytes memory code, uint256 budget) private returns (uint64 index, uint256 fee) {
        bytes memory data = abi.encodePacked(uint256(0), true, code);
        fee = chain.entryFee(SPEND, CREATION_GAS, data.length);
        index = chain.submit{value: Math.min(budget, fee)}(SPEND, address(0), 0, CREATION_GAS, data);
    }

    /// @inheritdoc IBridge
    function upgradeL2Bridge(uint64 chainId, address implementation, bytes32 codehash) external payable nonReentrant {
        if (msg.sender != governor) revert WrongCaller();
        bytes memory call = abi.encodeCall(L2Bridge.upgrade, (implementation, codehash));
        _call(_withL2Bridge(chainId), SPEND, 0, DEPOSIT_GAS, call);
    }

    /// @inheritdoc IBridge
    function depositToken(uint64 chainId, address token, address to, uint256 amount)
        external
        payable
        nonReentrant
        returns (uint64 index)
    {
        IChain chain = _withL2Bridge(chainId);
        if (to == address(0)) revert NoRecipient();
        _requireTakesFunds(_rollups[chainId]);
        amount = _take(token, amount);
        balance[chainId][token] += amount;
        bytes memory call =
            abi.encodeCall(L2Bridge.finalizeDeposit, (token, msg.sender, to, amount, TokenMetadata.read(token)));
        index = _call(chain, REFUNDABLE, 0, DEPOSIT_GAS, call);
        emit TokenDeposited(chainId, token, msg.sender, to, amount, index);
    }

    /// Returns what arrived, which is less than `amount` if the token charges a fee.
    function _take(address token, uint256 amount) private returns (uint256 arrived) {
        if (token.code.length == 0) revert NotAToken();
        uint256 held = IERC20(token).balanceOf(address(this));
        IERC20(token).safeTransferFrom(msg.sender, address(this), amount);
        arrived = Math.saturatingSub(IERC20(token).balanceOf(address(this)), held);
        if (arrived == 0) revert NothingDeposited();
    }

    /// A call of a chain's L2 bridge, at the caller's cost: too little makes the chain revert with the fee that it
    /// wants. `mint` is the bridge's ether, which the chain credits.
    function _call(IChain to, uint8 kind, uint256 mint, uint64 gas, bytes memory data) private returns (uint64 index) {
        if (kind == SPEND) data = abi.encodePacked(mint, false, data);
        uint256 fee = to.entryFee(kind, gas, data.length);
        index = to.submit{value: mint + Math.min(msg.value, fee)}(kind, l2Bridge(), mint, gas, data);
        _returnChange(fee);
    }

    function _returnChange(uint256 used) private {
        if (msg.value > used) _sendEther(msg.sender, msg.value - used);
    }

    // ---- between chains

    /// @inheritdoc IBridge
    function introduce(Message calldata m) external {
        bool introduces = m.payload.length == 1 && m.payload[0] == Transfers.INTRODUCTION;
        if (m.sender != l2Bridge() || !introduces) revert NotAnIntroduction();
        _requireFinal(m);
        _introduce(m.chainId);
    }

    function _introduce(uint64 chainId) private {
        if (_rollups[chainId].introduced) return;
        if (!_rollups[chainId].hasL2Bridge) revert NoL2Bridge();
        _rollups[chainId].introduced = true;
        emit Introduced(chainId);
    }

    /// @inheritdoc IBridge
    function announce(uint64 chainId, uint64 destination) external payable nonReentrant {
        _requireRoute(chainId, destination);
        _requireTakesFunds(_rollups[chainId]);
        _requireTakesFunds(_rollups[destination]);
        bytes memory call = abi.encodeCall(L2Bridge.announce, (destination));
        emit AnnouncementRequested(chainId, destination, _call(_withL2Bridge(chainId), SPEND, 0, DEPOSIT_GAS, call));
    }

    /// @inheritdoc IBridge
    function relay(Message calldata m, uint64[] calldata batches) external payable nonReentrant {
        if (m.sender != l2Bridge() || !Transfers.isTransfer(m.payload)) revert NotATransfer();
        _requireFinal(m);
        Transfer memory t = Transfers.decode(m.payload);
        uint64 source = m.chainId;
        _requireRoute(source, t.destination);
        // So that a return can come back.
        _introduce(source);
        _requireBacked(source);
        _requireBacked(t.destination);
        uint256 moved = Math.saturatingSub(t.total, relayed[source][t.destination][t.token]);
        uint256 total = relayed[source][t.destination][t.token] += moved;
        _debit(source, t.token, moved);
        // The destination's contract credits ether when the request mints it.
        if (t.token != ETHER) balance[t.destination][t.token] += moved;
        // Otherwise a broken chain could fix the metadata of a token that does not exist yet.
        if (t.token != ETHER && total == 0) revert NotATransfer();
        Metadata memory metadata = t.token == ETHER ? Metadata(0, 0, 0) : TokenMetadata.read(t.token);
        bytes memory call =
            abi.encodeCall(L2Bridge.finalizeRelay, (source, t.token, total, metadata, _roots(source, batches)));
        uint64 index = _call(_withL2Bridge(t.destination), SPEND, t.token == ETHER ? moved : 0, RELAY_GAS, call);
        emit Relayed(source, t.destination, t.token, total, moved, index);
    }

    function _requireRoute(uint64 source, uint64 destination) private view {
        if (source == destination) revert SameChain();
        if (!_declared(destination).introduced) revert NotIntroduced();
    }

    function _roots(uint64 source, uint64[] calldata batches) private view returns (bytes memory records) {
        if (batches.length > ROOTS_MAX) revert TooManyRoots();
        records = new bytes(batches.length * Transfers.ROOT_BYTES);
        for (uint256 i = 0; i < batches.length; ++i) {
            (uint64 batch, bytes32 root) = (batches[i], messageHub.roots(source, batches[i]));
            if (root == 0) revert RootNotFinal(batch);
            assembly ("memory-safe") {
                mstore(add(add(records, 32), mul(i, 40)), shl(192, batch))
                mstore(add(add(records, 40), mul(i, 40)), root)
            }
        }
    }

    // ---- out

    /// @inheritdoc IBridge
    function withdraw(Message calldata message) external {
        _claim(message, _withdrawal(message));
    }

    /// @inheritdoc IBridge
    function withdrawTo(Message calldata message, address to) external {
        _redirect(message, _withdrawal(message), to);
    }

    /// @inheritdoc IBridge
    function claimFailed(Message calldata message, Entry calldata entry) external {
        _claim(message, _refund(message, entry));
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
        bool isToken = p.length == 73 && p[0] == TOKEN_MESSAGE && address(bytes20(p[1:21])) != ETHER;
        if (message.sender != l2Bridge() || !isToken) revert NotAWithdrawal();
        return Payment(address(bytes20(p[1:21])), address(bytes20(p[21:41])), uint256(bytes32(p[41:])));
    }

    function _refund(Message calldata m, Entry calldata e) private view returns (Payment memory) {
        bytes32 data = keccak256(e.data);
        bytes32 hash = BatchLib.entry(m.chainId, e.index, e.kind, e.sender, e.to, e.value, e.gasLimit, data, e.l1Block);
        bytes32 failure = keccak256(abi.encodePacked(FAILURE_MESSAGE, hash));
        if (m.sender != SYSTEM_BRIDGE || keccak256(m.payload) != failure) revert NotThisFailure();
        // An entry does not say whether its sender is an alias, unless only contracts use its kind. But nobody can put
        // code at the address of which somebody else's key is the alias.
        address origin = address(uint160(uint256(uint160(e.sender)) + (2 ** 160 - uint256(ALIAS))));
        address depositor = e.kind == REFUNDABLE || origin.code.length != 0 ? origin : e.sender;
        if (depositor != address(this)) return Payment(ETHER, depositor, e.value);
        // The bridge's only entries of this kind are token deposits. A relay is never refunded: its total has moved.
        if (e.kind != REFUNDABLE) revert NothingDeposited();
        (address token, address from,, uint256 amount) = abi.decode(e.data[4:], (address, address, address, uint256));
        return Payment(token, from, amount);
    }

    function _redirect(Message calldata message, Payment memory payment, address to) private {
        if (msg.sender != payment.recipient) revert NotTheRecipient();
        if (to == address(0)) revert NoRecipient();
        _claim(message, Payment(payment.token, to, payment.amount));
    }

    function _claim(Message calldata m, Payment memory payment) private nonReentrant {
        _requireFinal(m);
        (uint256 key, uint256 bit) = _place(m.chainId, m.batch, m.index);
        if (_spent[key] & bit != 0) revert AlreadyClaimed();
        _spent[key] |= bit;
        emit Claimed(m.chainId, m.batch, m.index, payment.token, payment.recipient, payment.amount);
        _pay(m.chainId, payment.token, payment.recipient, payment.amount);
    }

    function _requireFinal(Message calldata m) private view {
        if (!messageHub.contains(m.chainId, m.batch, m.index, m.sender, m.payload, m.path)) revert MessageNotFinal();
    }

    /// The only way out of the bridge.
    function _pay(uint64 chainId, address token, address to, uint256 amount) private {
        _debit(chainId, token, amount);
        if (token == ETHER) _sendEther(to, amount);
        else _sendToken(chainId, token, to, amount);
    }

    /// The bridge's balance decides, since some tokens answer false after a transfer, and some round it down. A fee
    /// on top of the amount is the paying chain's, or it would spend the backing of others.
    function _sendToken(uint64 chainId, address token, address to, uint256 amount) private {
        uint256 held = IERC20(token).balanceOf(address(this));
        if (!LowLevelCall.callNoReturn(token, abi.encodeCall(IERC20.transfer, (to, amount)))) revert PaymentRefused();
        uint256 fall = Math.saturatingSub(held, IERC20(token).balanceOf(address(this)));
        if (fall == 0 && amount != 0) revert PaymentRefused();
        if (fall > amount) _debit(chainId, token, fall - amount);
    }

    /// The only way out of a chain's balance.
    function _debit(uint64 chainId, address token, uint256 amount) private {
        if (address(council) != address(0) && council.frozen()) revert PayoutsFrozen();
        if (token == ETHER) _requireBacked(chainId);
        uint256 held = balance[chainId][token];
        if (held < amount) revert InsufficientBacking(held);
        balance[chainId][token] = held - amount;
    }

    function _requireBacked(uint64 chainId) private view {
        uint256 missing = _declared(chainId).unbacked;
        if (missing != 0) revert Unbacked(missing);
    }

    function _requireTakesFunds(Rollup storage rollup) private view {
        if (rollup.awaitsBacking) revert Unbacked(rollup.unbacked);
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
    function introduced(uint64 chainId) external view returns (bool) {
        return _rollups[chainId].introduced;
    }

    /// @inheritdoc IBridge
    function l2Bridge() public view returns (address) {
        return createdBy(_alias(), 0x01);
    }

    /// @inheritdoc IBridge
    function l2Gateway() external view returns (address) {
        return createdBy(l2Bridge(), 0x02);
    }

    /// @inheritdoc IBridge
    function l2Token(address l1Token) external view returns (address) {
        address proxy = l2Bridge();
        return Clones.predictDeterministicAddress(createdBy(proxy, 0x01), bytes32(uint256(uint160(l1Token))), proxy);
    }

    function _alias() private view returns (address) {
        return address(uint160(uint256(uint160(address(this))) + ALIAS));
    }

    function _place(uint64 chainId, uint64 batch, uint64 index) private pure returns (uint256 key, uint256 bit) {
        return (uint256(chainId) << 128 | uint256(batch) << 64 | index >> 8, 1 << (index & 0xff));
    }

    function _declared(uint64 chainId) private view returns (Rollup storage rollup) {
        rollup = _rollups[chainId];
        if (address(rollup.chain) == address(0)) revert UnknownChain();
    }

    function _withL2Bridge(uint64 chainId) private view returns (IChain) {
        Rollup storage rollup = _declared(chainId);
        if (!rollup.hasL2Bridge) revert NoL2Bridge();
        return rollup.chain;
    }
}
