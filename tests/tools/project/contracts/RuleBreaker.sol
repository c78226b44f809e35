// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.39;

import {Counter} from "./Counter.sol";

/// An ERC-4337 account that accepts every operation, so that only a trace can show which rule of ERC-7562 it broke.
contract RuleBreaker {
    enum Rule {
        None,
        Opcodes,
        Storage
    }

    Counter private immutable _other = new Counter(0);
    Rule private immutable _rule;
    uint256 public seen;

    constructor(Rule rule) {
        _rule = rule;
    }

    /// Stands for validateUserOp.
    fallback(bytes calldata) external returns (bytes memory) {
        if (_rule == Rule.Opcodes) seen = block.timestamp;
        if (_rule == Rule.Storage) seen = _other.value();
        return abi.encode(0);
    }
}
