// SPDX-License-Identifier: Apache-2.0
// solc: 1 runs
pragma solidity 0.8.37;

import {ECDSA} from "@openzeppelin/contracts/utils/cryptography/ECDSA.sol";
import {Certificates} from "./Certificates.sol";
import {Evidence} from "./Evidence.sol";
import {Batch, IChain} from "./IChain.sol";

/// One signature of a batch's certificate.
struct BatchSignature {
    Batch batch;
    bytes32 setHash; // as it was signed
    bytes32 r; // ERC-2098
    bytes32 vs;
}

/// @title Names the key that has equivocated in an era, or 0
/// @notice It has no state, and is apart from Registry to leave that room under EIP-170.
contract EvidenceVerifier {
    bytes32 private constant BATCH = keccak256("TandemBatch1");
    bytes32 private constant BATCH_ATTEST = keccak256("BatchAttest(uint64 epoch,bytes32 setHash,bytes32 batchHash)");

    /// @param evidence as nodes send it [P-14.17]
    function ofMessages(IChain chain, uint64 era, bytes calldata evidence) external view returns (address) {
        return era > chain.era() ? address(0) : Evidence.culprit(chain.domainOf(era), evidence);
    }

    /// @param pair abi.encode of two BatchSignature: different batches of one number
    function ofBatches(IChain chain, uint64 era, bytes calldata pair) external view returns (address) {
        (BatchSignature memory a, BatchSignature memory b) = abi.decode(pair, (BatchSignature, BatchSignature));
        if (era > chain.era() || a.batch.number != b.batch.number) return address(0);
        (bytes32 first, address signer) = _recover(chain, era, a);
        (bytes32 second, address other) = _recover(chain, era, b);
        return first != second && signer == other ? signer : address(0);
    }

    function _recover(IChain chain, uint64 era, BatchSignature memory s)
        private
        view
        returns (bytes32 hash, address signer)
    {
        hash = keccak256(abi.encode(BATCH, block.chainid, chain, chain.chainId(), s.batch)); // as BatchLib.hash
        bytes32 message = keccak256(abi.encode(BATCH_ATTEST, s.batch.epoch, s.setHash, hash));
        (signer,,) = ECDSA.tryRecover(Certificates.digest(chain.domainOf(era), message), s.r, s.vs);
    }
}
