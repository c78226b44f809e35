// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {BatchLib} from "./BatchLib.sol";
import {ChainState, State} from "./ChainState.sol";
import {Batch, IChain} from "./IChain.sol";
import {IChainCouncil} from "./IPeers.sol";
import {VerifierHub} from "./VerifierHub.sol";

/// The council's table maps the version of a batch to the hub entry that proves it.
struct Verifiers {
    VerifierHub hub;
    IChainCouncil table;
}

using {usable, faultStands, requireProof} for Verifiers global;

/// Whether batches of this version can be proven.
function usable(Verifiers calldata v, uint64 version) view returns (bool) {
    uint64 entry = entryOf(v, version);
    return entry != 0 && v.hub.usable(entry);
}

/// Whether both entries of the chain's last fault are still usable.
function faultStands(Verifiers calldata v, State storage s) view returns (bool) {
    return s.faultA != 0 && v.hub.usable(s.faultA) && v.hub.usable(s.faultB);
}

/// Reverts unless a proof for this beneficiary leads from the point `start` to the end of `batch`.
/// Returns that end as a point, and the hub entry that accepted the proof.
function requireProof(
    Verifiers calldata v,
    State storage s,
    bytes32 start,
    Batch calldata batch,
    bytes32 hash,
    address beneficiary
) view returns (bytes32 end, uint64 entry) {
    end = BatchLib.point(batch.number + 1, hash, batch.postState);
    entry = findProof(v, batch.version, BatchLib.chainFor(s.chainDigest, beneficiary), start, end);
}

/// From version 2 on a guest executes all earlier versions. So the entries of the consecutive listed versions above
/// this one count too: newest first, and each once, because asking costs a digest.
function findProof(Verifiers calldata v, uint64 version, bytes32 chain, bytes32 start, bytes32 end)
    view
    returns (uint64 entry)
{
    uint64 above = version;
    for (uint64 next = entryOf(v, above); next != 0; next = entryOf(v, above)) {
        (entry, above) = (next, above + 1);
        if (version < ChainState.VERSION_2) break;
    }
    if (above == version) revert IChain.BadVersion();
    bool asked = false;
    for (uint64 listed = above; listed > version;) {
        if (listed-- != above) entry = entryOf(v, listed);
        uint64 same = listed + 1;
        while (same < above && entryOf(v, same) != entry) ++same;
        // `proves` reverts for a disabled entry, which is right only if there is no other.
        if (same < above || (above > version + 1 && !v.hub.usable(entry))) continue;
        if (v.hub.proves(entry, chain, start, end)) return entry;
        asked = true;
    }
    if (!asked) revert VerifierHub.VersionUnusable(entry);
    revert IChain.BadProof();
}

function entryOf(Verifiers calldata v, uint64 version) view returns (uint64) {
    return v.table.entryOf(version);
}
