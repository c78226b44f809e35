// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {ERC20} from "@openzeppelin/contracts/token/ERC20/ERC20.sol";

// Of every mirror.
uint256 constant SUPPLY = 1 << 128;

/// What a token calls itself, as in L2Token.sol. Texts are left-aligned and end at the first zero byte.
struct Metadata {
    bytes32 name;
    bytes32 symbol;
    uint8 decimals;
}

/// @title The counterpart on L1 of a token that was born on a chain
/// @notice A plain ERC-20, and a clone of one template. Anybody can imitate it: `origin` is true only if
/// Lockbox.mirrorOf gives this address for it.
contract Mirror is ERC20 {
    address private immutable lockbox = msg.sender;
    uint64 private _home;
    address private _token;
    Metadata private _metadata;

    error WrongCaller();

    constructor() ERC20("", "") {}

    /// @notice For Lockbox, in the transaction that creates the clone. It gets the whole supply.
    function initialize(uint64 home, address token, Metadata calldata metadata) external {
        if (msg.sender != lockbox) revert WrongCaller();
        (_home, _token, _metadata) = (home, token, metadata);
        _mint(msg.sender, SUPPLY);
    }

    /// @notice The arguments of the export that created this mirror.
    function origin() external view returns (uint64 home, address token, Metadata memory metadata) {
        return (_home, _token, _metadata);
    }

    function name() public view override returns (string memory) {
        return _text(_metadata.name);
    }

    function symbol() public view override returns (string memory) {
        return _text(_metadata.symbol);
    }

    function decimals() public view override returns (uint8) {
        return _metadata.decimals;
    }

    function _text(bytes32 word) private pure returns (string memory text) {
        uint256 length;
        while (length < 32 && word[length] != 0) ++length;
        text = string(abi.encodePacked(word));
        assembly ("memory-safe") {
            mstore(text, length)
        }
    }
}
