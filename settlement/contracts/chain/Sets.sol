// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

/// @title The members of a sealed set
/// @notice `set` is the code that a registry wrote: u16 count | per member address 20, key 33, weight 8,
/// ascending by address [P-1.5].
library Sets {
    uint256 internal constant ENTRY = 61;

    function count(bytes memory set) internal pure returns (uint256) {
        return set.length / ENTRY;
    }

    /// @param index below count(set)
    function member(bytes memory set, uint256 index) internal pure returns (address validator, uint64 weight) {
        assembly ("memory-safe") {
            let entry := add(add(set, 34), mul(index, ENTRY))
            validator := shr(96, mload(entry))
            weight := and(mload(add(entry, 29)), 0xffffffffffffffff)
        }
    }

    /// @return 0 for who is no member
    function weightOf(bytes memory set, address validator) internal pure returns (uint256) {
        (uint256 low, uint256 high) = (0, count(set));
        while (low < high) {
            uint256 middle = (low + high) / 2;
            (address there, uint64 weight) = member(set, middle);
            if (there == validator) return weight;
            if (there < validator) low = middle + 1;
            else high = middle;
        }
        return 0;
    }
}
