// SPDX-License-Identifier: Apache-2.0
// solc: 1 runs
pragma solidity 0.8.37;

import {Memory} from "@openzeppelin/contracts/utils/Memory.sol";
import {Math} from "@openzeppelin/contracts/utils/math/Math.sol";
import {IChain} from "./IChain.sol";
import {Sets} from "./Sets.sol";

/// What Penalties asks the registry that calls it.
interface IPenalized {
    error TooEarly(); // as in IRegistry

    function chain() external view returns (IChain);
    function closed() external view returns (bool);
    function vacant() external view returns (bool);
    function unbondDelay() external view returns (uint64);
    function sets(uint256 set) external view returns (address code, uint64 weight);
}

/// What a culprit answers for.
struct Charge {
    uint32 from; // its liable sets, from this one and below `end`
    uint32 end;
    uint32 offence; // one more than the worst set that it is known to have signed twice in; 0: none
}

/// @title Adds up the shares of culprits that have a set in common
/// @notice Each registry that calls it has a ledger of its own; clones share the contract. A culprit's penalty follows
/// the larger of two sums: of those whose liable sets meet its own, and of those who signed twice in the same set,
/// however late they were caught. Anybody can make sets and culprits, so both are kept in Fenwick trees, not walked.
contract Penalties {
    using Sets for bytes;

    struct Set {
        uint64 weight;
        uint64 least; // of the sets that end with set i, as many as the lowest bit of i + 1
        uint64 time; // as in the registry
        uint64 guilty; // the weight that is known to have signed twice in it
    }

    struct Ledger {
        mapping(uint256 set => Set) sets;
        /// By the hash of its code: one more than the last set with these members and weights.
        mapping(bytes32 members => uint256) ends;
        mapping(address validator => Charge) charges;
        mapping(address validator => mapping(uint256 set => bool)) guilty;
        /// Sums of shares: in the low half by `from`, and in the high half by the last set.
        mapping(uint256 node => uint256) sums;
    }

    uint256 private constant WHOLE = 1e18;
    uint256 private constant LEAST_RATE = WHOLE / 50;
    /// Culprits that had a third of a set lose everything.
    uint256 private constant FACTOR = 3;
    uint256 private constant SETS_END = 1 << 32;
    /// A share is exact for up to so many liable sets. Beyond, it is bounded in so many runs of sets.
    uint256 private constant RUNS = 16;

    mapping(address registry => Ledger) private _ledgers;

    /// @notice Take in a set, unless it repeats an earlier one that the chain has yet to leave. The chain takes the first
    /// set that has the members named, so after A, B, A it would stay on the first A, and no later stake would be freed.
    /// So B signs first, unless the governor has chosen A anew, or A's members could not run the chain as B's quorum.
    /// @param firstValid the first set since the last reset
    function noteSet(uint256 set, bytes32 members, uint64 weight, uint64 time, uint256 firstValid) external {
        (Ledger storage l, IChain chain) = (_ledgers[msg.sender], IPenalized(msg.sender).chain());
        (IPenalized registry, uint256 least, uint256 end) = (IPenalized(msg.sender), weight, l.ends[members]);
        if (time != 0 && firstValid < end && end < set && chain.setOf(chain.epochs() - 1) < end) {
            // Where anybody may join, an operator could arrange such weights. It cannot arrange a halt.
            bool needed = 3 * least <= 2 * uint256(l.sets[set - 1].weight) && (registry.closed() || chain.halted());
            if (!needed && !registry.vacant()) revert IPenalized.TooEarly();
        }
        for (uint256 bit = 1; set & bit != 0; bit <<= 1) {
            least = Math.min(least, l.sets[set - bit].least);
        }
        (l.sets[set], l.ends[members]) = (Set(weight, uint64(least), time, 0), set + 1);
    }

    /// @notice Take in evidence. The first fixes the liable sets. Returns whether it has changed anything.
    /// @param first,end the registry's own sets that can have the key
    /// @param falls     the sets in which its weight may have fallen
    /// @param era,epoch of the evidence
    function charge(address key, uint256 first, uint256 end, uint256[] calldata falls, uint64 era, uint64 epoch)
        external
        returns (bool changed)
    {
        if (first >= end) return false;
        (Ledger storage l, IChain chain) = (_ledgers[msg.sender], IPenalized(msg.sender).chain());
        Charge storage own = l.charges[key];
        if (own.end == 0) {
            (own.from, own.end) = (uint32(_firstLiable(l, chain, first, end - 1)), uint32(end));
            uint256 share = _largestShare(l, key, falls);
            _add(l, own.from + 1, share);
            _add(l, own.end, share << 128);
        }
        uint256 epochs = era < chain.era() ? chain.eraOf(era + 1).firstEpoch : chain.epochs();
        if (epochs == 0) return false;
        // An epoch that its era has not opened on L1 counts as the last that it has.
        uint256 set = chain.setOf(uint64(Math.min(epoch, epochs - 1)));
        uint64 weight = set < first || set >= end ? 0 : _weightIn(set, key);
        if (weight == 0) return false;
        changed = !l.guilty[key][set];
        if (changed) (l.guilty[key][set], l.sets[set].guilty) = (true, l.sets[set].guilty + weight);
        // Otherwise a culprit could fix its offence with harmless evidence of its own.
        if (_guilt(l, set + 1) > _guilt(l, own.offence)) (own.offence, changed) = (uint32(set + 1), true);
    }

    /// @notice What a culprit loses of a stake, as far as evidence has arrived.
    function penalty(address registry, address validator, uint256 stake) external view returns (uint256) {
        Ledger storage l = _ledgers[registry];
        Charge memory c = l.charges[validator];
        // Those that begin before its end, less those that end before its beginning.
        uint256 shares = uint128(_below(l, c.end)) - (_below(l, c.from) >> 128);
        return stake * Math.min(WHOLE, Math.max(LEAST_RATE, FACTOR * Math.max(shares, _guilt(l, c.offence)))) / WHOLE;
    }

    /// @param offence as in Charge
    function _guilt(Ledger storage l, uint256 offence) private view returns (uint256) {
        return offence == 0 ? 0 : _shareOf(l, l.sets[offence - 1].guilty, offence - 1, offence);
    }

    /// The first of these sets that has not unbonded, or else the last.
    function _firstLiable(Ledger storage l, IChain chain, uint256 from, uint256 last) private view returns (uint256) {
        for (uint256 delay = IPenalized(msg.sender).unbondDelay(); from < last;) {
            uint256 next = (from + last) / 2 + 1;
            if (block.timestamp >= l.sets[next].time + delay && chain.retired(next)) from = next;
            else last = next - 1;
        }
        return from;
    }

    /// At least the key's largest in its liable sets, in 10^-18 of a set. Within a run, a key weighs most in the last
    /// set or just before a fall.
    function _largestShare(Ledger storage l, address key, uint256[] calldata falls) private view returns (uint256 top) {
        (uint256 from, uint256 limit) = (l.charges[key].from, l.charges[key].end);
        uint256 length = Math.ceilDiv(limit - from, RUNS);
        for (uint256 i = 0; i < RUNS + falls.length; ++i) {
            uint256 end = i < RUNS ? from + (i + 1) * length : falls[i - RUNS];
            if (end <= from || end >= limit + length) continue;
            end = Math.min(end, limit);
            uint256 start = end - 1 - (end - 1 - from) % length;
            top = Math.max(top, _shareOf(l, _weightIn(end - 1, key), start, end));
        }
    }

    /// Releases the memory that held the set, which has a quadratic price.
    function _weightIn(uint256 set, address validator) private view returns (uint64 weight) {
        Memory.Pointer free = Memory.getFreeMemoryPointer();
        (address code,) = IPenalized(msg.sender).sets(set);
        weight = uint64(code.code.weightOf(validator));
        Memory.unsafeSetFreeMemoryPointer(free);
    }

    /// The most that a weight can be of the sets from `from` and below `end`.
    function _shareOf(Ledger storage l, uint256 weight, uint256 from, uint256 end) private view returns (uint256) {
        uint256 least = type(uint64).max;
        while (end > from) {
            uint256 below = end & (end - 1);
            least = Math.min(least, below >= from ? l.sets[end - 1].least : l.sets[end - 1].weight);
            end = below >= from ? below : end - 1;
        }
        // Upward, so that the shares of exactly a third add up to it.
        return Math.min(WHOLE, Math.ceilDiv(weight * WHOLE, least));
    }

    function _add(Ledger storage l, uint256 node, uint256 amount) private {
        for (; node < SETS_END; node += node & ~(node - 1)) {
            l.sums[node] += amount;
        }
    }

    function _below(Ledger storage l, uint256 end) private view returns (uint256 sum) {
        for (; end != 0; end &= end - 1) {
            sum += l.sums[end];
        }
    }
}
