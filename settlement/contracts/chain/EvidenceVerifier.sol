// SPDX-License-Identifier: Apache-2.0
// solc: 1 runs
pragma solidity 0.8.37;

import {ECDSA} from "@openzeppelin/contracts/utils/cryptography/ECDSA.sol";
import {Certificates} from "./Certificates.sol";
import {IChain} from "./IChain.sol";

/// @title Names the key that has signed what no honest key signs [P-12.1], or 0
/// @notice It has no state, and is apart from Registry to leave that room under EIP-170.
contract EvidenceVerifier {
    /// A signed message, as nodes send it: kind 1 | members | signer's index 2 | signature 64 [P-14.1].
    struct Message {
        uint256 kind;
        uint256[10] members;
        bytes32 structHash; // equal for equal messages, whatever their signatures are
        address signer; // 0: it is no signed message
    }

    uint256 private constant PROPOSE = 1;
    uint256 private constant VOTE = 2;
    uint256 private constant COMMIT = 3;
    uint256 private constant TIMEOUT = 4;
    uint256 private constant ATTEST = 5;

    uint256 private constant COMMIT_THEN_LOWER_LOCK = 5;
    uint256 private constant VOTE_THEN_LOWER_LOCK = 6;

    uint256 private constant HEADER_BYTES = 395;
    uint256 private constant HEADER_PARENT_ROUND = 57;
    uint256 private constant BATCH_BYTES = 20 * 32;
    bytes32 private constant BATCH = keccak256("TandemBatch1");
    bytes32 private constant BATCH_ATTEST = keccak256("BatchAttest(uint64 epoch,bytes32 setHash,bytes32 batchHash)");

    /// @param evidence as nodes send it: kind 1 | message | message | for kind 6 the header voted for [P-14.17]
    function ofMessages(IChain chain, uint64 era, bytes calldata evidence) public view returns (address) {
        if (era > chain.era() || evidence.length == 0) return address(0);
        (Message memory a, bytes calldata rest) = _read(chain, era, evidence[1:]);
        (Message memory b, bytes calldata header) = _read(chain, era, rest);
        return a.signer == b.signer && _clash(uint8(evidence[0]), a, b, header) ? a.signer : address(0);
    }

    /// @notice The newest era in which evidence names a key, or else 0.
    function eraOf(IChain chain, bytes calldata evidence) external view returns (uint64 era) {
        era = chain.era();
        while (era > 0 && ofMessages(chain, era, evidence) == address(0)) --era;
    }

    /// @param pair different batches of one number, each ABI-encoded with the `setHash` that was signed and the
    /// signature (ERC-2098)
    function ofBatches(IChain chain, uint64 era, bytes calldata pair) external view returns (address) {
        bytes calldata last = pair[BATCH_BYTES + 96:];
        if (era > chain.era() || bytes32(pair) != bytes32(last)) return address(0);
        (bytes32 first, address signer) = _batch(chain, era, pair);
        (bytes32 second, address other) = _batch(chain, era, last);
        return first != second && signer == other ? signer : address(0);
    }

    function _clash(uint8 kind, Message memory a, Message memory b, bytes calldata head) private pure returns (bool) {
        bool sameEpoch = a.members[0] == b.members[0];
        // Such a timeout must not claim a lock below what `a` has bound.
        bool laterTimeout = b.kind == TIMEOUT && sameEpoch && b.members[1] >= a.members[1];
        if (head.length != (kind == VOTE_THEN_LOWER_LOCK ? HEADER_BYTES : 0)) return false;
        if (kind == COMMIT_THEN_LOWER_LOCK) return a.kind == COMMIT && laterTimeout && b.members[2] < a.members[1];
        if (kind == VOTE_THEN_LOWER_LOCK) {
            bytes32 blockHash = keccak256(bytes.concat("TandemHeader1", head));
            if (a.kind != VOTE || uint256(blockHash) != a.members[3]) return false;
            // A header begins with its epoch and round.
            if (uint128(bytes16(head)) != a.members[0] << 64 | a.members[1]) return false;
            return laterTimeout && b.members[2] < uint64(bytes8(head[HEADER_PARENT_ROUND:]));
        }
        // Kinds 1 to 4 are two proposals, votes, timeouts or attestations: of one slot, and not the same.
        if (kind > 4 || a.kind != (kind <= 2 ? kind : kind + 1) || b.kind != a.kind) return false;
        uint256 slot = a.kind == ATTEST ? 2 : 1;
        return sameEpoch && a.members[slot] == b.members[slot] && a.structHash != b.structHash;
    }

    /// Type, and which members are u64 rather than bytes32: the first is the lowest bit.
    function _type(uint256 kind) private pure returns (bytes32 hash, uint256 count, uint256 numbers) {
        if (kind == PROPOSE) return (keccak256("Propose(uint64 epoch,uint64 round,bytes32 blockHash)"), 3, 3);
        if (kind == VOTE) return (keccak256("Vote(uint64 epoch,uint64 round,uint64 height,bytes32 blockHash)"), 4, 7);
        if (kind == COMMIT) return (keccak256("CommitVote(uint64 epoch,uint64 round,bytes32 blockHash)"), 3, 3);
        if (kind == TIMEOUT) return (keccak256("Timeout(uint64 epoch,uint64 round,uint64 lockRound)"), 3, 7);
        hash = keccak256(
            "Attest(uint64 epoch,bytes32 setHash,uint64 height,bytes32 blockHash,bytes32 parentHash,"
            "bytes32 stateCommitment,bytes32 messagesRoot,bytes32 daCommitment,bytes32 priorityHash,bytes32 nextSetHash)"
        );
        return (hash, kind == ATTEST ? 10 : 0, 5);
    }

    /// The first message, and what follows it.
    function _read(IChain chain, uint64 era, bytes calldata b) private view returns (Message memory m, bytes calldata) {
        m.kind = uint8(bytes1(b));
        (bytes32 typeHash, uint256 count, uint256 numbers) = _type(m.kind);
        if (count == 0) return (m, b);
        (bytes memory encoded, uint256 end) = (abi.encode(typeHash), 1);
        for (uint256 i = 0; i < count; ++i) {
            uint256 size = numbers >> i & 1 != 0 ? 8 : 32;
            if (end + size + 66 > b.length) return (m, b);
            m.members[i] = uint256(bytes32(b[end:])) >> (256 - 8 * size);
            (encoded, end) = (bytes.concat(encoded, bytes32(m.members[i])), end + size);
        }
        m.structHash = keccak256(encoded);
        // Which member of the set it was is not signed, and the signature says who.
        m.signer = _signer(chain, era, m.structHash, b[end + 2:]);
        return (m, b[end + 66:]);
    }

    /// The first batch's hash, as BatchLib.hash has it, and who signed it. Its third word is the epoch.
    function _batch(IChain chain, uint64 era, bytes calldata b) private view returns (bytes32 hash, address by) {
        hash = keccak256(bytes.concat(abi.encode(BATCH, block.chainid, chain, chain.chainId()), b[:BATCH_BYTES]));
        bytes32 message = keccak256(abi.encode(BATCH_ATTEST, bytes32(b[64:]), bytes32(b[BATCH_BYTES:]), hash));
        by = _signer(chain, era, message, b[BATCH_BYTES + 32:]);
    }

    function _signer(IChain chain, uint64 era, bytes32 hash, bytes calldata rvs) private view returns (address by) {
        (by,,) = ECDSA.tryRecover(Certificates.digest(chain.domainOf(era), hash), bytes32(rvs), bytes32(rvs[32:64]));
    }
}
