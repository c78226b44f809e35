// SPDX-License-Identifier: Apache-2.0
// solc: 2000 runs
pragma solidity 0.8.37;

import {Address} from "@openzeppelin/contracts/utils/Address.sol";
import {Math} from "@openzeppelin/contracts/utils/math/Math.sol";
import {Pools} from "../stake/Pools.sol";
import {Refunds} from "../stake/Refunds.sol";
import {IChain, Proof} from "./IChain.sol";
import {ICouncil} from "./ICouncil.sol";
import {IRewards} from "./IRewards.sol";
import {MessageHub} from "./MessageHub.sol";
import {Sets} from "./Sets.sol";

/// What Rewards calls on the bridge.
interface IFeeSource {
    function releaseFees(uint64 chainId, uint256 amount) external;
}

/// @title Pays provers and validators from a chain's fees
/// @notice Settlement never calls this contract, so nothing here can hold it up.
///
///     finalized proof ─ distribute ─┬─ half ──────────────────────────────▶ owed ─ claim ─▶ paid
///                                   └─ half ─┬─ what commits have cost ─▶ Refunds
///                                            └─ the set's pot ─ collect ─▶ owed to a stake's owner
///
/// 1. A chain's proofs are paid in order, each once, and each for the increase of `burned` since the
///    one before.  So proofs that overlap share no fee.
/// 2. Its balance covers all that is owed, uncollected or carried.
contract Rewards is IRewards {
    using Sets for bytes;

    /// The cursor of executor/chain.h, whose hash is a batch's postState.
    bytes12 private constant CURSOR_TAG = "TandemState2";
    uint256 private constant CURSOR_BURNED = 256;

    MessageHub public immutable messageHub;
    IFeeSource public immutable bridge;
    ICouncil public immutable council;
    Refunds public immutable refunds;
    Pools public immutable pools;

    /// @notice Wei that an account can claim.
    mapping(address account => uint256) public owed;
    /// @notice Wei that a set has earned in all.
    mapping(uint64 chainId => mapping(uint256 set => uint256)) public earned;
    /// @notice The contract that this one last took a chain over from, and which pays its own debts; else 0.
    /// After a return to an earlier contract, they name one another.
    mapping(uint64 chainId => address) public previousOf;
    mapping(uint64 chainId => mapping(uint256 set => mapping(uint256 member => uint256))) private _collected;
    /// @inheritdoc IRewards
    mapping(uint64 chainId => uint256) public burned;
    mapping(uint64 chainId => uint64) private _nextProof;
    /// From escape proofs without a beneficiary, for the next proof.
    mapping(uint64 chainId => uint256) private _carried;
    bool private transient _receiving;

    constructor(MessageHub messageHub_, IFeeSource bridge_, ICouncil council_) {
        (messageHub, bridge, council) = (messageHub_, bridge_, council_);
        refunds = new Refunds(messageHub_);
        pools = new Pools(messageHub_);
    }

    /// @inheritdoc IRewards
    function takeOver(uint64 chainId, IRewards previous) external {
        if (msg.sender != address(bridge)) revert Unauthorized();
        if (address(previous) == address(0)) return;
        previousOf[chainId] = address(previous);
        (_nextProof[chainId], burned[chainId]) = (previous.nextProof(chainId), previous.burned(chainId));
    }

    /// @notice Share out the fees of the proof `nextProof(chainId)`, once it is finalized, together with
    /// the request fees that have accrued.  The beneficiary gets half, or all in an escape.  The half of
    /// a proof without beneficiary goes to the set.
    /// @param cursor after the proof's last batch; that batch's data ends with it
    function distribute(uint64 chainId, bytes calldata cursor) external {
        IChain chain = _chain(chainId);
        uint64 index = nextProof(chainId);
        (, uint64 count) = chain.proofs();
        if (index >= count) revert NoFinalProof();
        Proof memory proof = chain.proofOf(index);
        if (!proof.finalized) revert NoFinalProof();
        if (keccak256(cursor) != proof.state) revert BadCursor();
        // A cursor of version 1 has no `burned`.
        bool burns = cursor.length >= CURSOR_BURNED + 32 && bytes12(cursor) == CURSOR_TAG;
        uint256 increase = burns ? Math.saturatingSub(uint256(bytes32(cursor[CURSOR_BURNED:])), burned[chainId]) : 0;
        (_nextProof[chainId], burned[chainId]) = (index + 1, burned[chainId] + increase);
        uint256 total = _take(chain, chainId, increase) + _carried[chainId];

        uint256 forProver = proof.beneficiary == address(0) ? 0 : proof.escape ? total : total / 2;
        uint256 forSet = proof.escape ? 0 : total - forProver;
        uint256 forCommits = Math.min(forSet, refunds.uncovered(chainId));
        owed[proof.beneficiary] += forProver;
        earned[chainId][proof.set] += forSet - forCommits;
        _carried[chainId] = total - forProver - forSet;
        emit Distributed(chainId, index, proof.beneficiary, forProver, proof.set, forSet - forCommits);
        if (forCommits != 0) emit CommitsCovered(chainId, index, forCommits);
        refunds.cover{value: forCommits}(chainId);
    }

    /// Counts what arrives, so that no chain's account can be paid from another's.
    function _take(IChain chain, uint64 chainId, uint256 fees) private returns (uint256) {
        if (_receiving) revert Unauthorized();
        if (council.frozen()) revert PayoutsFrozen();
        uint256 before = address(this).balance;
        _receiving = true;
        if (fees != 0) bridge.releaseFees(chainId, fees);
        chain.collectFees();
        _receiving = false;
        return address(this).balance - before;
    }

    /// @notice Add a member's share of what its set has earned to what the owner of its stake is owed.
    /// @param member index in the set
    function collect(uint64 chainId, uint256 set, uint256 member) external {
        (address validator, uint256 amount) = _share(chainId, set, member);
        if (amount == 0) revert NothingOwed();
        address owner = _chain(chainId).registry().ownerOf(validator);
        _collected[chainId][set][member] += amount;
        owed[owner] += amount;
        emit Collected(chainId, set, validator, owner, amount);
    }

    /// @notice Pay what the caller is owed to an address of its choice.
    function claim(address to) external {
        _pay(msg.sender, to);
    }

    /// @notice Pay an account what it is owed.  For anybody.
    function claimFor(address account) external {
        _pay(account, account);
    }

    function _pay(address account, address to) private {
        uint256 amount = owed[account];
        if (amount == 0) revert NothingOwed();
        if (council.frozen()) revert PayoutsFrozen();
        owed[account] = 0;
        emit Claimed(account, to, amount);
        Address.sendValue(payable(to), amount);
    }

    /// @inheritdoc IRewards
    function nextProof(uint64 chainId) public view returns (uint64) {
        (uint64 first,) = _chain(chainId).proofs();
        return uint64(Math.max(first, _nextProof[chainId]));
    }

    /// @notice Wei that `collect` would move.
    function share(uint64 chainId, uint256 set, uint256 member) external view returns (uint256 amount) {
        (, amount) = _share(chainId, set, member);
    }

    /// Also returns the member's key.
    function _share(uint64 chainId, uint256 set, uint256 member) private view returns (address, uint256) {
        (address code, uint64 total) = _chain(chainId).registry().sets(set);
        bytes memory members = code.code;
        if (member >= members.count()) revert NotAMember();
        (address validator, uint64 weight) = members.member(member);
        return (validator, earned[chainId][set] * weight / total - _collected[chainId][set][member]);
    }

    function _chain(uint64 chainId) private view returns (IChain chain) {
        chain = IChain(messageHub.chains(chainId));
        if (address(chain) == address(0)) revert UnknownChain();
    }

    /// @notice For fees from the bridge and the chain.
    receive() external payable {
        if (!_receiving) revert Unauthorized();
    }
}
