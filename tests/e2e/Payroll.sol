// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.28;

interface Vm {
    function broadcast() external;
}

/// A forge script that sends `count` transfers from one account.
contract Payroll {
    Vm private constant VM = Vm(address(uint160(uint256(keccak256("hevm cheat code")))));

    function run(address payee, uint256 count) external {
        for (uint256 i = 0; i < count; i++) {
            VM.broadcast();
            (bool paid,) = payee.call{value: 1}("");
            require(paid);
        }
    }
}
