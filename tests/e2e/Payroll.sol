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

    /// BLAKE2's rounds take a gas each on Ethereum, and many times that to prove.
    function hash(uint32 rounds) external {
        VM.broadcast();
        new Hasher(rounds);
    }
}

contract Hasher {
    constructor(uint32 rounds) {
        (bool done,) = address(9).staticcall(abi.encodePacked(rounds, new bytes(209)));
        require(done);
    }
}
