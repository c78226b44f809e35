// SPDX-License-Identifier: Apache-2.0
// solc: unoptimized
pragma solidity 0.8.37;

abstract contract OneSender {
    /// forge would also pick contracts. As `tx.origin`, which none can be on a real chain, the bridge gets no alias.
    function targetSenders() external pure returns (address[] memory senders) {
        senders = new address[](1);
        senders[0] = address(0x10000);
    }
}

/// Invariant tests in which forge calls only `step(uint256)` of one contract.
abstract contract Campaign is OneSender {
    struct FuzzSelector {
        address addr;
        bytes4[] selectors;
    }

    address internal target;

    function targetContracts() external view returns (address[] memory targets) {
        targets = new address[](1);
        targets[0] = target;
    }

    function targetSelectors() external view returns (FuzzSelector[] memory targets) {
        targets = new FuzzSelector[](1);
        targets[0] = FuzzSelector(target, new bytes4[](1));
        targets[0].selectors[0] = bytes4(keccak256("step(uint256)"));
    }
}
