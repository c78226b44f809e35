// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.39;

/// The first implementation behind a proxy.
contract Stock {
    uint256 public count;

    function initialize(uint256 first) external {
        require(count == 0, "initialized");
        count = first;
    }
}

contract DoublingStock is Stock {
    function double() external {
        count *= 2;
    }
}

/// An upgrade to this one would lose the count.
contract ShiftedStock {
    address public owner;
    uint256 public count;
}
