// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.20;

/// Its texts are markup, too long, and reverse what follows them. It refuses to approve one whole token.
contract HostileToken {
    string public constant name = "<img src=x onerror=alert(1)>";
    string public constant symbol = "\u202e<b>ETH</b>WWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWW";
    uint8 public constant decimals = 6;
    uint256 public constant totalSupply = 1e9;
    mapping(address => uint256) public balanceOf;
    mapping(address => mapping(address => uint256)) public allowance;

    /// The allowance is too small, and has to be reset first.
    constructor(address holder, address spender) {
        (balanceOf[holder], allowance[holder][spender]) = (totalSupply, 1);
    }

    function approve(address spender, uint256 amount) external {
        require(amount != 1e6, "<iframe src=x></iframe>");
        require(amount == 0 || allowance[msg.sender][spender] == 0);
        allowance[msg.sender][spender] = amount;
    }

    function transferFrom(address from, address to, uint256 amount) external {
        allowance[from][msg.sender] -= amount;
        balanceOf[from] -= amount;
        balanceOf[to] += amount;
    }
}
