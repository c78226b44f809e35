// SPDX-License-Identifier: Apache-2.0
// solc: unoptimized
pragma solidity 0.8.37;

import {IERC20} from "@openzeppelin/contracts/token/ERC20/IERC20.sol";

/// A constant-product pool for tests/testnet/exit_walk.py, which sells a token for ether.
contract Market {
    IERC20 private immutable _token;

    constructor(IERC20 token) payable {
        _token = token;
    }

    function swap() external payable {
        _token.transfer(msg.sender, _token.balanceOf(address(this)) * msg.value / address(this).balance);
    }
}
