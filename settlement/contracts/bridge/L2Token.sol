// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {ERC20} from "@openzeppelin/contracts/token/ERC20/ERC20.sol";
import {ERC20Bridgeable} from "@openzeppelin/contracts/token/ERC20/extensions/draft-ERC20Bridgeable.sol";

/// What a token calls itself on L1. Texts are left-aligned and end at the first zero byte.
struct Metadata {
    bytes32 name;
    bytes32 symbol;
    uint8 decimals;
}

/// @title An L1 token on L2: ERC-20 with ERC-7802
/// @notice Each token is an ERC-1167 clone of one template. Only the L2 bridge mints and burns.
contract L2Token is ERC20Bridgeable {
    error NotTheBridge();

    address public immutable bridge = msg.sender;
    /// The token on L1 that backs this one.
    address public l1Token;
    uint8 private _decimals;
    bytes32 private _nameText;
    bytes32 private _symbolText;

    constructor() ERC20("", "") {}

    /// @notice For the bridge, in the transaction that creates the clone.
    function initialize(address l1Token_, Metadata calldata metadata) external onlyTokenBridge {
        (l1Token, _decimals) = (l1Token_, metadata.decimals);
        (_nameText, _symbolText) = (metadata.name, metadata.symbol);
    }

    function name() public view override returns (string memory) {
        return _text(_nameText);
    }

    function symbol() public view override returns (string memory) {
        return _text(_symbolText);
    }

    function decimals() public view override returns (uint8) {
        return _decimals;
    }

    function _checkTokenBridge(address caller) internal view override {
        if (caller != bridge) revert NotTheBridge();
    }

    function _text(bytes32 word) private pure returns (string memory text) {
        uint256 length;
        while (length < 32 && word[length] != 0) ++length;
        text = new string(length);
        for (uint256 i = 0; i < length; ++i) {
            bytes(text)[i] = word[i];
        }
    }
}
