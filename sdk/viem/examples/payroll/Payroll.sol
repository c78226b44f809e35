// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.30;

contract Payroll {
    mapping(address employee => uint256) public paid;

    function pay(address payable employee) external payable {
        paid[employee] += msg.value;
        (bool sent,) = employee.call{value: msg.value}("");
        require(sent, "refused");
    }
}
