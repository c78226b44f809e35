// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {Address} from "@openzeppelin/contracts/utils/Address.sol";
import {LowLevelCall} from "@openzeppelin/contracts/utils/LowLevelCall.sol";
import {Math} from "@openzeppelin/contracts/utils/math/Math.sol";
import {Batch, Chunk, IChain, OffChainData} from "../chain/IChain.sol";
import {IRegistry} from "../chain/IRegistry.sol";
import {MessageHub} from "../chain/MessageHub.sol";

/// @title Forwards commits, and refunds what they cost
/// @notice A commit is the chain's own call, with the chain's address behind it as 20 more bytes. Rewards creates this
/// contract, and pays it out of the set's half.
///
///     commit ─▶ cost, in the open round ─┬─ fees, then the fund, cover it ─────────▶ credit ─ claim ─▶ paid
///                                        └─ 30 days pass ─▶ a part for each sender ─▶ credit; the rest lapses
///
/// 1. A commit's cost is never more than its sender has paid for it, tips aside.
/// 2. Its balance covers all credits, funds, and fees of open rounds.
/// 3. Nothing here makes a commit fail that the chain accepts.
contract Refunds {
    /// With `Sender`, the only slot that a commit writes. `name` fills both beforehand.
    struct Round {
        uint32 number; // from 1
        uint32 lastShort; // the last round that was not covered in full
        uint40 since; // its first cost
        uint40 busyUntil; // see DAY
        uint96 cost; // wei
    }

    struct Sender {
        uint32 names; // how many members have named it
        uint32 round; // of `cost`
        uint96 cost;
        uint96 credit;
    }

    struct Book {
        Round round;
        uint128 fees; // towards the open round
        uint128 fund;
        mapping(address account => Sender) senders;
        mapping(address validator => address account) committers;
        /// The part of a short round that has lapsed.
        mapping(uint256 round => uint256) lapsed;
    }

    uint256 private constant WHOLE = 1e18;
    uint256 private constant LAPSE = 30 days;
    /// Of gas and of blob gas.
    uint256 private constant PRICE_MAX = 25 gwei;
    uint256 private constant BLOB_GAS = 1 << 17;
    /// Leaders can end batches early, so each refund uses up some of a day: 288 commits do, or 1,440 with much data.
    uint256 private constant DAY = 1 days;
    uint256 private constant USE = 5 minutes;
    uint256 private constant USE_WITH_DATA = 1 minutes;
    uint256 private constant MUCH_DATA = 64_000;
    /// What cannot be measured: the transaction itself, and the two slots.
    uint256 private constant FIXED_GAS = 21_000 + 2 * 2_900;
    /// Counting calldata's zeros would cost too much. So a byte counts as zero, unless it is of a hash or signature.
    uint256 private constant BYTE_GAS = 4;
    uint256 private constant RANDOM_BYTE_GAS = 11;
    uint256 private constant BATCH_RANDOM_BYTES = 5 * 32;
    /// The most that a commit is refunded: by itself, and for each signature, chunk, and byte of data in calldata.
    uint256 private constant COMMIT_GAS_MAX = 260_000;
    uint256 private constant SIGNATURE_GAS_MAX = 6_000;
    uint256 private constant CHUNK_GAS_MAX = 70_000;
    uint256 private constant DATA_GAS_MAX = 20;

    address public immutable rewards = msg.sender;
    MessageHub public immutable messageHub;

    mapping(address chain => Book) private _books;

    event Named(uint64 indexed chainId, address indexed validator, address indexed account);
    event Funded(uint64 indexed chainId, address indexed from, uint256 amount);
    /// What `fees` and `fund` leave of `cost` has lapsed.
    event RoundClosed(uint64 indexed chainId, uint256 cost, uint256 fees, uint256 fund);
    event Refunded(uint64 indexed chainId, address indexed account, uint256 amount);

    error Unauthorized();
    error UnknownChain();
    error NothingOwed();

    constructor(MessageHub messageHub_) {
        messageHub = messageHub_;
    }

    // ---- commits: see IChain

    function commitChunks(Batch calldata, uint256 signers, bytes calldata signatures, Chunk[] calldata chunks)
        external
    {
        uint256 start = _forward();
        _record(start, _checked(signers, signatures), _add(Data(0, 0, 0, 0), chunks));
    }

    function commitAttested(
        Batch calldata,
        uint256 signers,
        bytes calldata signatures,
        uint256,
        bytes calldata attestations
    ) external {
        uint256 start = _forward();
        _record(start, _checked(signers, signatures) + attestations.length, Data(0, 0, 0, 0));
    }

    function commitVolition(
        Batch calldata,
        uint256 signers,
        bytes calldata signatures,
        Chunk[] calldata chunks,
        OffChainData calldata offChain
    ) external {
        uint256 start = _forward();
        Data memory data = _add(Data(0, 0, 0, 0), chunks);
        // The chain looks either at the committee's signatures, or at what the chunks carry.
        if (offChain.members == 0) _record(start, _checked(signers, signatures), _add(data, offChain.chunks));
        else _record(start, _checked(signers, signatures) + offChain.attestations.length, data);
    }

    /// The chain does not look at the signatures of an endorsed batch, so they could be any number of cheap bytes.
    function _checked(uint256 signers, bytes calldata signatures) private pure returns (uint256) {
        return signers == 0 ? 0 : signatures.length;
    }

    /// What the chain has checked of a commit's chunks.
    struct Data {
        uint256 chunks;
        uint256 length;
        uint256 inCalldata;
        uint256 blobs;
    }

    function _add(Data memory data, Chunk[] calldata chunks) private view returns (Data memory) {
        unchecked {
            for (uint256 i = 0; i < chunks.length; ++i) {
                Chunk calldata c = chunks[i];
                (data.chunks, data.length) = (data.chunks + 1, data.length + c.length);
                if (c.opening.length == 0) data.inCalldata += c.data.length;
                // Equal chunks can show one blob.
                else if (blobhash(data.blobs) != 0) ++data.blobs;
            }
        }
        return data;
    }

    /// Returns the gas that was left before.
    function _forward() private returns (uint256 start) {
        start = gasleft();
        address chain = _target();
        if (chain.code.length == 0) revert UnknownChain();
        if (!LowLevelCall.callNoReturn(chain, msg.data)) LowLevelCall.bubbleRevert();
    }

    function _target() private pure returns (address) {
        return address(uint160(uint256(bytes32(msg.data[msg.data.length - 32:]))));
    }

    /// No sum overflows: a day's refunds are far below 2^96 wei in a million years.
    function _record(uint256 start, uint256 signatureBytes, Data memory data) private {
        Book storage book = _books[_target()];
        (Round memory round, Sender memory sender) = (book.round, book.senders[msg.sender]);
        // Code could make one transaction, with its calldata and blobs, count for many commits.
        if (sender.names == 0 || msg.sender != tx.origin || msg.sender.code.length != 0) return;
        unchecked {
            uint256 busy = Math.max(round.busyUntil, block.timestamp) + (data.length < MUCH_DATA ? USE : USE_WITH_DATA);
            if (busy > block.timestamp + DAY) return;
            _carry(book, round, sender);
            uint256 random = BATCH_RANDOM_BYTES + signatureBytes + 32 * data.chunks + 160 * data.blobs;
            uint256 most = COMMIT_GAS_MAX + SIGNATURE_GAS_MAX * (signatureBytes / 64) + CHUNK_GAS_MAX * data.chunks
                + DATA_GAS_MAX * data.inCalldata;
            uint256 used = FIXED_GAS + BYTE_GAS * msg.data.length + RANDOM_BYTE_GAS * random + start - gasleft();
            uint256 cost = Math.min(used, most) * Math.min(block.basefee, PRICE_MAX) + data.blobs * BLOB_GAS
                * Math.min(block.blobbasefee, PRICE_MAX);
            if (round.cost == 0) round.since = uint40(block.timestamp);
            (round.busyUntil, round.cost, sender.cost) =
            (uint40(busy), round.cost + uint96(cost), sender.cost + uint96(cost));
        }
        (book.round, book.senders[msg.sender]) = (round, sender);
    }

    /// Turns the cost of a closed round into credit.
    function _carry(Book storage book, Round memory round, Sender memory sender) private view {
        if (sender.round == round.number) return;
        uint256 lapsed = sender.round > round.lastShort ? 0 : book.lapsed[sender.round];
        unchecked {
            sender.credit += uint96(sender.cost * (WHOLE - lapsed) / WHOLE);
        }
        (sender.round, sender.cost) = (round.number, 0);
    }

    // ---- who is refunded, and from what

    /// @notice For a stake's owner: the account whose commits are refunded. Anybody may remove that of a key that has
    /// no stake any more, by naming 0.
    function name(uint64 chainId, address validator, address account) external {
        address chain = _chain(chainId);
        IRegistry registry = IChain(chain).registry();
        if (registry.bonded(validator) ? msg.sender != registry.ownerOf(validator) : account != address(0)) {
            revert Unauthorized();
        }
        Book storage book = _books[chain];
        if (book.round.number == 0) book.round.number = 1;
        if (book.committers[validator] != address(0)) --book.senders[book.committers[validator]].names;
        if (account != address(0)) ++book.senders[account].names;
        book.committers[validator] = account;
        emit Named(chainId, validator, account);
    }

    /// @notice Give the value sent to a chain's refunds, for good. It pays what fees leave open.
    function fund(uint64 chainId) external payable {
        _books[_chain(chainId)].fund += uint128(msg.value);
        emit Funded(chainId, msg.sender, msg.value);
    }

    /// @notice For Rewards: pay at most `uncovered(chainId)`, or nothing, out of a proof's fees.
    function cover(uint64 chainId) external payable {
        if (msg.sender != rewards) revert Unauthorized();
        Book storage book = _books[_chain(chainId)];
        book.fees += uint128(msg.value);
        if (book.fees + book.fund >= book.round.cost || _expired(book)) _close(chainId, book);
    }

    /// @notice Pay an account its credit. For anybody.
    function claim(uint64 chainId, address account) external returns (uint256 amount) {
        Book storage book = _books[_chain(chainId)];
        if (_expired(book)) _close(chainId, book);
        Sender memory sender = book.senders[account];
        _carry(book, book.round, sender);
        (amount, sender.credit) = (sender.credit, 0);
        if (amount == 0) revert NothingOwed();
        book.senders[account] = sender;
        emit Refunded(chainId, account, amount);
        Address.sendValue(payable(account), amount);
    }

    function _expired(Book storage book) private view returns (bool) {
        return block.timestamp >= book.round.since + LAPSE;
    }

    function _close(uint64 chainId, Book storage book) private {
        (Round storage round, uint256 cost) = (book.round, book.round.cost);
        if (cost == 0) return;
        uint256 given = Math.min(book.fund, cost - book.fees);
        if (book.fees + given < cost) {
            book.lapsed[round.number] = Math.ceilDiv((cost - book.fees - given) * WHOLE, cost);
            round.lastShort = round.number;
        }
        emit RoundClosed(chainId, cost, book.fees, given);
        (book.fees, book.fund, round.number, round.cost) = (0, book.fund - uint128(given), round.number + 1, 0);
    }

    // ---- views

    /// @notice Wei of the open round that no fees have covered.
    function uncovered(uint64 chainId) external view returns (uint256) {
        Book storage book = _books[_chain(chainId)];
        return book.round.cost - book.fees;
    }

    function fundOf(uint64 chainId) external view returns (uint256) {
        return _books[_chain(chainId)].fund;
    }

    function committerOf(uint64 chainId, address validator) external view returns (address) {
        return _books[_chain(chainId)].committers[validator];
    }

    /// @return named  whether its commits count
    /// @return cost   wei in the open round
    /// @return credit wei that it can claim
    function accountOf(uint64 chainId, address account)
        external
        view
        returns (bool named, uint256 cost, uint256 credit)
    {
        Book storage book = _books[_chain(chainId)];
        Sender memory sender = book.senders[account];
        _carry(book, book.round, sender);
        return (sender.names != 0, sender.cost, sender.credit);
    }

    function _chain(uint64 chainId) private view returns (address chain) {
        chain = messageHub.chains(chainId);
        if (chain == address(0)) revert UnknownChain();
    }
}
