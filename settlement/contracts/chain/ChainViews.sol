// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {Credit, State} from "./ChainState.sol";
import {Chunks} from "./Chunks.sol";
import {Committees} from "./Committees.sol";
import {IChain} from "./IChain.sol";
import {Delays, IChain2, Proof, Record} from "./IChain2.sol";
import {IChain3} from "./IChain3.sol";

/// @title Answers to those views of Chain for which its own code has no room under EIP-170
/// @notice Part of EraLib. Chain passes its calldata on and returns the answer as it is, which takes a tenth of the
/// code of a typed library call.
library ChainViews {
    /// @param call of one of the functions below; Chain has checked its arguments
    function answer(State storage s, Delays calldata delays, bytes calldata call) internal view returns (bytes memory) {
        bytes4 f = bytes4(call);
        if (f == IChain2.rules.selector) return abi.encode(s.rules);
        if (f == IChain2.round.selector) return abi.encode(s.round);
        if (f == IChain2.currentEra.selector) return _era(s, s.era);
        if (f == IChain2.overdueAt.selector) return abi.encode(s.overdueAt(s.proven.inboxTo, delays.overdue));
        if (f == IChain2.haltedAt.selector) return abi.encode(s.l1Time(s.proven.waiting + delays.halt));
        if (f == IChain3.committee.selector) return abi.encode(s.committee, Committees.list(s));
        if (f == IChain2.publishedUntil.selector) {
            return abi.encode(Chunks.publishedUntil(s, abi.decode(call[4:], (Record))));
        }
        uint64 number = abi.decode(call[4:], (uint64));
        if (f == IChain2.eraOf.selector) return _era(s, number);
        if (f == IChain2.proofOf.selector) return _proof(s, number, delays.escapeFinality);
        assert(f == IChain2.epochEnd.selector);
        if (number < s.eras[s.era].firstEpoch) revert IChain.EpochNotOpen();
        return abi.encode(s.epochEnd(number));
    }

    function _era(State storage s, uint64 number) private view returns (bytes memory) {
        if (number > s.era) revert IChain2.UnknownEra();
        return abi.encode(s.eras[number]);
    }

    function _proof(State storage s, uint64 index, uint32 escapeFinality) private view returns (bytes memory) {
        if (index >= s.ranges) revert IChain2.UnknownProof();
        (uint64 end, Credit storage credit) = (s.range[index].end, s.credits[index]);
        uint64 time = s.l1Time(s.finalityTime(index, escapeFinality));
        bool finalized = end <= s.counts.finalized;
        return abi.encode(Proof(end, time, credit.beneficiary, credit.set, credit.escape, finalized, credit.state));
    }
}
