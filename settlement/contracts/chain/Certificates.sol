// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {ECDSA} from "@openzeppelin/contracts/utils/cryptography/ECDSA.sol";
import {IChain} from "./IChain.sol";

/// Members of a validator set as they are written down.
struct Members {
    uint256 count;
    uint256 entries; // where in memory: 61 bytes each
    bytes32 setHash; // with the epoch they sign in [P-1.5]
}

/// @title What validators signed
/// @notice A set is the code of a contract: u16 count | per member address 20, key 33, weight 8.
library Certificates {
    uint256 private constant ENTRY = 61;
    bytes32 private constant DOMAIN = keccak256("EIP712Domain(uint256 chainId,address verifyingContract,bytes32 salt)");
    bytes32 private constant BATCH_ATTEST = keccak256("BatchAttest(uint64 epoch,bytes32 setHash,bytes32 batchHash)");

    /// @notice Domain of the signatures for one chain on one L1 [P-1.3].
    function domain(address chain, bytes32 salt) internal view returns (bytes32) {
        return keccak256(abi.encode(DOMAIN, block.chainid, chain, salt));
    }

    /// @notice What is signed of a message's struct hash.
    function digest(bytes32 separator, bytes32 structHash) internal pure returns (bytes32) {
        return keccak256(abi.encodePacked(hex"1901", separator, structHash));
    }

    /// @notice Read a set, and hash it for an epoch.
    function read(address code, uint64 epoch) internal view returns (Members memory members) {
        bytes memory all = code.code;
        assembly ("memory-safe") {
            let count := shr(240, mload(add(all, 32)))
            let entries := add(all, 34)
            mstore(members, count)
            mstore(add(members, 32), entries)
            // The epoch takes the place of the count and of the length's last bytes.
            mstore(add(all, 2), epoch)
            mstore(add(members, 64), keccak256(add(all, 26), add(8, mul(count, ENTRY))))
        }
    }

    /// @notice Weight of those who certified a batch; reverts unless each signature is right.
    function weigh(
        Members memory members,
        bytes32 separator,
        uint64 epoch,
        bytes32 batchHash,
        uint256 signers,
        bytes calldata signatures
    ) internal pure returns (uint256) {
        bytes32 signed = digest(separator, keccak256(abi.encode(BATCH_ATTEST, epoch, members.setHash, batchHash)));
        return weighDigest(members, signed, signers, signatures);
    }

    /// @notice The least weight that is more than two thirds of `total`.
    function quorum(uint256 total) internal pure returns (uint256) {
        return 2 * total / 3 + 1;
    }

    /// @notice Weight of the members who signed a digest; reverts unless each signature is right.
    function weighDigest(Members memory members, bytes32 signed, uint256 signers, bytes calldata signatures)
        internal
        pure
        returns (uint256 weight)
    {
        uint256 done;
        if (signers >> members.count != 0) revert IChain.BitmapRange();
        for (uint256 i = 0; signers != 0; ++i) {
            if (signers & 1 != 0) {
                if (done + 64 > signatures.length) revert IChain.SigCount();
                (address expected, uint256 w) = member(members, i);
                bytes32 r = bytes32(signatures[done:done + 32]);
                (address signer,,) = ECDSA.tryRecover(signed, r, bytes32(signatures[done + 32:done + 64]));
                if (signer != expected) revert IChain.BadSignature(i);
                weight += w;
                done += 64;
            }
            signers >>= 1;
        }
        if (done != signatures.length) revert IChain.SigCount();
    }

    /// @notice Member i, which must be below `members.count`.
    function member(Members memory members, uint256 i) internal pure returns (address account, uint256 weight) {
        uint256 from = members.entries + i * ENTRY;
        assembly ("memory-safe") {
            account := shr(96, mload(from))
            weight := shr(192, mload(add(from, 53)))
        }
    }
}
