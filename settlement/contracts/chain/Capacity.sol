// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {BatchLib} from "./BatchLib.sol";
import {State} from "./ChainState.sol";
import {IChain, Limits} from "./IChain.sol";
import {Load} from "./Load.sol";

/// @title What follows from a chain's proving capacity: the inbox rate and the size of an escape round
/// @notice Part of EraLib. node_l1_inbox_rate (l1/deploy/governance.h) is the twin of the rate's rule.
library Capacity {
    uint256 private constant INBOX_SHARE = 4;
    /// Of the inbox, in gas a second. An hour's worth holds the largest request; and one independent prover keeps up.
    uint256 internal constant RATE_MIN = 5_000;
    uint256 internal constant RATE_MAX = 32_000;
    /// The same in native units a second, which is what an escape has to prove.
    uint256 internal constant INBOX_NATIVE_MAX = 1 << 20;
    /// Version 2 raises a lower price of a version 1 genesis to this: exec_chain_prices.
    uint256 internal constant NATIVE_PER_GAS_MIN = 20;
    uint64 private constant ROUND_ENTRIES_MAX = 1024;
    /// Of the inbox rate, in one round.
    uint256 private constant ROUND_SECONDS = 4 hours;

    /// @notice Store the capacity, and leave the inbox rate as it is.
    function declare(State storage s, uint64 capacity, Limits calldata limits) internal {
        uint256 least = INBOX_SHARE * RATE_MIN * _nativePerGas(limits);
        if (capacity < least) revert IChain.CapacityTooLow(least);
        s.provingCapacity = capacity;
        emit IChain.CapacitySet(capacity, s.inboxRate);
    }

    /// @notice Store the capacity and the inbox rate that follows from it.
    function set(State storage s, uint64 capacity, Limits calldata limits) internal {
        // A rate of zero marks a chain that is still to be started or migrated.
        if (s.inboxRate == 0 || BatchLib.chain(limits, s.chainId) != s.chainDigest) revert IChain.OtherLimits();
        uint256 units = capacity / INBOX_SHARE;
        uint256 rate = (units < INBOX_NATIVE_MAX ? units : INBOX_NATIVE_MAX) / _nativePerGas(limits);
        if (rate > RATE_MAX) rate = RATE_MAX;
        if (rate < RATE_MIN) rate = RATE_MIN;
        Load.setRate(s, uint64(rate));
        declare(s, capacity, limits);
    }

    /// @notice The end of the longest run of entries from `from` on that fits a round. It has at least that entry.
    function roundLimit(State storage s, uint64 from) internal view returns (uint64 limit) {
        uint256 budget = ROUND_SECONDS * s.inboxRate;
        uint64 most = s.count - from > ROUND_ENTRIES_MAX ? from + ROUND_ENTRIES_MAX : s.count;
        for (limit = from + 1; limit < most;) {
            uint64 middle = most - (most - limit) / 2;
            if (s.weightBetween(from, middle) <= budget) limit = middle;
            else most = middle - 1;
        }
    }

    function _nativePerGas(Limits calldata limits) private pure returns (uint256) {
        return limits.nativePerGas < NATIVE_PER_GAS_MIN ? NATIVE_PER_GAS_MIN : limits.nativePerGas;
    }
}
