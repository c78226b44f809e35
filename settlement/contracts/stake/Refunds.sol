// SPDX-License-Identifier: Apache-2.0
// solc: 2000 runs
pragma solidity 0.8.37;

import {Address} from "@openzeppelin/contracts/utils/Address.sol";
import {Math} from "@openzeppelin/contracts/utils/math/Math.sol";
import {IChain} from "../chain/IChain.sol";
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
        Round round; // first, for `_words`
        uint128 fees; // towards the open round
        uint128 fund;
        mapping(address account => Sender) senders;
        mapping(address validator => address account) committers;
        /// The part of a short round that has lapsed.
        mapping(uint256 round => uint256) lapsed;
    }

    /// Places in a commit's calldata: of its arguments, and of the four behind the batch, which has 20 words.
    uint256 private constant ARGUMENTS = 4;
    uint256 private constant SIGNERS = 644;
    uint256 private constant SIGNATURES = 676;
    uint256 private constant THIRD = 708;
    uint256 private constant FOURTH = 740;
    uint256 private constant WHOLE = 1e18;
    uint256 private constant LAPSE = 30 days;
    /// Of gas and of blob gas.
    uint256 private constant PRICE_MAX = 25 gwei;
    uint256 private constant BLOB_GAS = 1 << 17;
    /// Leaders can end batches early, so each refund uses up some of a day: 288 commits do, or 1,440 with much data.
    uint256 private constant DAY = 1 days;
    uint256 private constant USE = 5 minutes;
    uint256 private constant USE_WITH_DATA = 1 minutes;
    uint256 private constant MUCH_DATA = 63_000;
    /// What cannot be measured: the transaction itself, the two slots, and a little code.
    uint256 private constant FIXED_GAS = 21_000 + 2 * 2_900 + 700;
    /// Counting calldata's zeros would cost too much. So a byte counts as zero, unless it is of a hash or signature.
    uint256 private constant BYTE_GAS = 4;
    uint256 private constant RANDOM_BYTE_GAS = 11;
    uint256 private constant RANDOM_BYTES = 6 * 32 + 24; // a batch's hashes, the selector and the chain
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

    // ---- commits

    /// @notice IChain's `commitChunks`, `commitAttested` and `commitVolition`. The chain has decoded the arguments by
    /// the time they are read here, so Solidity's decoder would only cost gas.
    fallback() external {
        uint256 start = _forward();
        // The chain does not look at the signatures of an endorsed batch, so they could be any number of cheap bytes.
        uint256 signed = _word(SIGNERS) == 0 ? 0 : _word(_follow(ARGUMENTS, SIGNATURES));
        uint256 tally = 0;
        if (msg.sig == IChain.commitChunks.selector) {
            tally = _tally(0, _follow(ARGUMENTS, THIRD));
        } else if (msg.sig == IChain.commitAttested.selector) {
            signed += _word(_follow(ARGUMENTS, FOURTH));
        } else if (msg.sig == IChain.commitVolition.selector) {
            // Of OffChainData, the chain checks either what the chunks carry, or the committee's signatures.
            uint256 off = _follow(ARGUMENTS, FOURTH);
            tally = _tally(0, _follow(ARGUMENTS, THIRD));
            if (_word(off + 32) == 0) tally = _tally(tally, _follow(off, off));
            else signed += _word(_follow(off, off + 64));
        } else {
            revert Unauthorized();
        }
        _record(start, signed, tally);
    }

    function _word(uint256 place) private pure returns (uint256 word) {
        assembly ("memory-safe") {
            word := calldataload(place)
        }
    }

    /// Where the offset at `place` points, in the tuple that begins at `base`.
    function _follow(uint256 base, uint256 place) private pure returns (uint256) {
        unchecked {
            return base + _word(place);
        }
    }

    /// Returns the gas that was left before.
    function _forward() private returns (uint256 start) {
        start = gasleft();
        address chain = _target();
        assembly ("memory-safe") {
            let free := mload(0x40)
            calldatacopy(free, 0, calldatasize())
            if iszero(call(gas(), chain, 0, free, calldatasize(), 0, 0)) {
                returndatacopy(free, 0, returndatasize())
                revert(free, returndatasize())
            }
        }
    }

    function _target() private pure returns (address chain) {
        assembly ("memory-safe") {
            chain := shr(96, calldataload(sub(calldatasize(), 20)))
        }
    }

    /// Adds an array of Chunk to four numbers of 64 bits, the lowest first: blobs, chunks, their bytes, and those in
    /// calldata. A chunk's words 0, 4 and 5 are length, opening and data.
    function _tally(uint256 tally, uint256 chunks) private view returns (uint256) {
        assembly ("memory-safe") {
            for { let place := add(chunks, shl(5, calldataload(chunks))) } gt(place, chunks) {
                place := sub(place, 32)
            } {
                let c := add(add(chunks, 32), calldataload(place))
                tally := add(tally, or(shl(64, 1), shl(128, calldataload(c))))
                tally := add(tally, shl(192, calldataload(add(c, calldataload(add(c, 160))))))
                // Equal chunks can show one blob.
                if calldataload(add(c, calldataload(add(c, 128)))) {
                    tally := add(tally, gt(blobhash(and(tally, 0xffffffffffffffff)), 0))
                }
            }
        }
        return tally;
    }

    /// It reads and writes both slots as words, which saves a tenth of what the refund adds to a commit. No sum
    /// overflows: a century's refunds are far below 2^96 wei.
    function _record(uint256 start, uint256 signatureBytes, uint256 tally) private {
        Book storage book = _books[_target()];
        Sender storage own = book.senders[msg.sender];
        (uint256 round, uint256 sender) = _words(book, own);
        assembly ("memory-safe") {
            let before := and(shr(104, round), 0xffffffffff)
            let busy := before
            if lt(busy, timestamp()) { busy := timestamp() }
            busy := add(busy, USE)
            if gt(and(shr(128, tally), 0xffffffffffffffff), MUCH_DATA) {
                busy := add(sub(busy, USE), USE_WITH_DATA)
            }
            // Code could make one transaction, with its calldata and blobs, count for many commits.
            let byCode := or(xor(caller(), origin()), extcodesize(caller()))
            if or(or(iszero(and(sender, 0xffffffff)), byCode), gt(busy, add(timestamp(), DAY))) { stop() }

            let blobs := and(tally, 0xffffffffffffffff)
            let chunks := and(shr(64, tally), 0xffffffffffffffff)
            let most := add(mul(SIGNATURE_GAS_MAX, shr(6, signatureBytes)), mul(CHUNK_GAS_MAX, chunks))
            most := add(add(most, COMMIT_GAS_MAX), mul(DATA_GAS_MAX, shr(192, tally)))
            let random := add(add(RANDOM_BYTES, signatureBytes), mul(96, add(chunks, blobs)))
            let used := add(add(FIXED_GAS, mul(BYTE_GAS, calldatasize())), mul(RANDOM_BYTE_GAS, random))
            used := add(used, sub(start, gas()))
            if gt(used, most) { used := most }
            let cost := mul(used, basefee())
            if gt(basefee(), PRICE_MAX) { cost := mul(used, PRICE_MAX) }
            let blobPrice := blobbasefee()
            if gt(blobPrice, PRICE_MAX) { blobPrice := PRICE_MAX }
            cost := add(cost, mul(mul(blobs, BLOB_GAS), blobPrice))

            // Fields that do not overflow can be added to in place.
            if iszero(shr(144, round)) {
                round := or(and(round, not(shl(64, 0xffffffffff))), shl(64, timestamp()))
            }
            sstore(book.slot, add(add(round, shl(104, sub(busy, before))), shl(144, cost)))
            sstore(own.slot, add(sender, shl(64, cost)))
        }
    }

    /// The slots of the open round and of a sender, whose cost of a closed round has become credit.
    function _words(Book storage book, Sender storage own) private view returns (uint256 round, uint256 sender) {
        assembly ("memory-safe") {
            round := sload(book.slot)
            sender := sload(own.slot)
        }
        (uint32 number, uint256 cost) = (uint32(sender >> 32), uint96(sender >> 64));
        if (number == uint32(round)) return (round, sender);
        unchecked {
            if (number <= uint32(round >> 32) && cost != 0) cost = cost * (WHOLE - book.lapsed[number]) / WHOLE;
            sender = uint32(sender) | uint256(uint32(round)) << 32 | ((sender >> 160) + cost) << 160;
        }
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
        Sender storage sender = book.senders[account];
        (, uint256 word) = _words(book, sender);
        (sender.cost, amount) = (uint96(word >> 64), word >> 160);
        if (amount == 0) revert NothingOwed();
        (sender.round, sender.credit) = (book.round.number, 0);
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
        (, uint256 word) = _words(book, book.senders[account]);
        return (uint32(word) != 0, uint96(word >> 64), word >> 160);
    }

    function _chain(uint64 chainId) private view returns (address chain) {
        chain = messageHub.chains(chainId);
        if (chain == address(0)) revert UnknownChain();
    }
}
