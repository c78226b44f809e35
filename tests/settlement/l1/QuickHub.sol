// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

/// Takes the place of VerifierHub, whose Poseidon2 would be most of a campaign's time.
contract QuickHub {
    mapping(bytes32 => bool) private _told;

    function tell(bytes32 chain, bytes32 from, bytes32 to) external {
        _told[keccak256(abi.encode(chain, from, to))] = true;
    }

    function usable(uint64) external pure returns (bool) {
        return true;
    }

    function proves(uint64, bytes32 chain, bytes32 from, bytes32 to) external view returns (bool) {
        return _told[keccak256(abi.encode(chain, from, to))];
    }
}
