// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {Statement} from "../../../settlement/contracts/chain/Statement.sol";
import {IProofVerifier} from "../../../settlement/contracts/chain/VerifierHub.sol";

/// Believes what it is told: for tests alone, in place of a verifier of proofs.
contract ToldVerifier is IProofVerifier {
    mapping(bytes32 => bool) public proven;

    function tell(bytes32 statement) external {
        proven[statement] = true;
    }

    /// Hashes the statement here, so that Poseidon2 is compiled once and not into every test.
    function tellRun(uint32[9] memory whitelist, uint32[9] memory program, bytes32 chain, bytes32 from, bytes32 to)
        external
    {
        proven[Statement.hash(whitelist, program, chain, from, to)] = true;
    }
}
