// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {BatchLib} from "./BatchLib.sol";
import {State} from "./ChainState.sol";
import {Batch, IChain} from "./IChain.sol";
import {IChainCouncil} from "./IPeers.sol";
import {VerifierHub} from "./VerifierHub.sol";

/// The council's table maps the version of a batch to the hub entry that proves it.
struct Verifiers {
    VerifierHub hub;
    IChainCouncil table;
}

using {usable, requireProof} for Verifiers global;

/// Whether batches of this version can be proven.
function usable(Verifiers calldata v, uint64 version) view returns (bool) {
    uint64 entry = v.table.entryOf(version);
    return entry != 0 && v.hub.usable(entry);
}

/// Reverts unless a proof for this beneficiary leads from the point `start` to the end of `batch`.
/// Returns that end as a point.
function requireProof(
    Verifiers calldata v,
    State storage s,
    bytes32 start,
    Batch calldata batch,
    bytes32 hash,
    address beneficiary
) view returns (bytes32 end) {
    uint64 entry = v.table.entryOf(batch.version);
    if (entry == 0) revert IChain.BadVersion();
    end = BatchLib.point(batch.number + 1, hash, batch.postState);
    if (!v.hub.proves(entry, BatchLib.chainFor(s.chainDigest, beneficiary), start, end)) revert IChain.BadProof();
}
