// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.20;

/// Anybody can rename it, bar a recipient or all senders but one, burn any balance, and have it claim the origin of a mirror.
contract OwnToken {
    string public name = "Home Token";
    string public constant symbol = "HOME";
    uint8 public constant decimals = 18;
    uint256 public constant totalSupply = 1000 ether;
    mapping(address => uint256) public balanceOf;
    mapping(address => mapping(address => uint256)) public allowance;
    address public barred;
    address public soleSender;
    OwnToken private imitated;

    constructor(address holder) {
        balanceOf[holder] = totalSupply;
    }

    function change(string calldata name_, address barred_, OwnToken mirror) external {
        (name, barred, imitated) = (name_, barred_, mirror);
    }

    function restrict(address sender) external {
        soleSender = sender;
    }

    function burn(address holder, uint256 amount) external {
        balanceOf[holder] -= amount;
    }

    function origin() external view returns (uint64, address, bytes32, bytes32, uint8) {
        return imitated.origin();
    }

    function approve(address spender, uint256 amount) external returns (bool) {
        allowance[msg.sender][spender] = amount;
        return true;
    }

    function transfer(address to, uint256 amount) external returns (bool) {
        return _move(msg.sender, to, amount);
    }

    function transferFrom(address from, address to, uint256 amount) external returns (bool) {
        require(from != address(0));
        allowance[from][msg.sender] -= amount;
        return _move(from, to, amount);
    }

    function _move(address from, address to, uint256 amount) private returns (bool) {
        require(to != barred && (soleSender == address(0) || from == soleSender));
        balanceOf[from] -= amount;
        balanceOf[to] += amount;
        return true;
    }
}
