// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {IERC20Metadata} from "@openzeppelin/contracts/token/ERC20/extensions/IERC20Metadata.sol";
import {Metadata} from "./L2Token.sol";

/// @title Reads name, symbol and decimals of any token
/// @notice ERC-20 makes all three optional, and early tokens answer with bytes32. Nothing here reverts.
library TokenMetadata {
    /// A depositor cannot starve a call to plant wrong metadata: with less than this much gas, the 1/64 that a failed
    /// call leaves does not finish the deposit.
    uint256 private constant CALL_GAS = 100_000;
    uint8 private constant DECIMALS_DEFAULT = 18;

    /// @notice Texts are cut to 32 bytes, between UTF-8 characters; a missing one is empty.
    function read(address token) internal view returns (Metadata memory m) {
        (uint256 size, bytes32[4] memory words) = _ask(token, IERC20Metadata.decimals.selector);
        m.decimals = size == 32 && uint256(words[0]) < 256 ? uint8(uint256(words[0])) : DECIMALS_DEFAULT;
        (m.name, m.symbol) = (_text(token, IERC20Metadata.name.selector), _text(token, IERC20Metadata.symbol.selector));
    }

    function _text(address token, bytes4 selector) private view returns (bytes32) {
        (uint256 size, bytes32[4] memory words) = _ask(token, selector);
        if (size == 32) return words[0];
        if (size < 96 || uint256(words[0]) != 32) return 0;
        uint256 length = uint256(words[1]);
        if (length > 32) {
            bytes1 next = words[3][0];
            for (length = 32; length > 0 && next & 0xc0 == 0x80;) {
                next = words[2][--length];
            }
        }
        return words[2] & ~bytes32(type(uint256).max >> (8 * length));
    }

    /// The answer's size, 0 for a failure, and its first words: a long answer costs the caller no memory.
    function _ask(address token, bytes4 selector) private view returns (uint256 size, bytes32[4] memory words) {
        assembly ("memory-safe") {
            mstore(0, selector)
            if staticcall(CALL_GAS, token, 0, 4, words, 128) { size := returndatasize() }
        }
    }
}
