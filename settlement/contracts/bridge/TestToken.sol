// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {ERC20} from "@openzeppelin/contracts/token/ERC20/ERC20.sol";

/// @title A token for local networks, which anybody may mint
contract TestToken is ERC20 {
    /// @param holders get a million tokens each
    constructor(address[] memory holders) ERC20("Test Token", "TEST") {
        for (uint256 i = 0; i < holders.length; ++i) {
            _mint(holders[i], 1_000_000 ether);
        }
    }

    function mint(address to, uint256 amount) external {
        _mint(to, amount);
    }
}
