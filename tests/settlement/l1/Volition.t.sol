// SPDX-License-Identifier: Apache-2.0
// solc: unoptimized
pragma solidity 0.8.37;

import {Batch, Chunk, IChain, OffChainData} from "../../../settlement/contracts/chain/IChain.sol";
import {CHEATS, Log} from "./Cheats.sol";
import {Validium} from "./Validium.sol";
import {OneSender} from "./Campaign.sol";

/// Commits of batches with a second stream, and who appoints their committee.
contract VolitionTest is Validium {
    function _deployVolition() private {
        _deployNew();
        _raise();
        _appoint(4, "member");
    }

    function _expect(bytes4 reason, Batch memory b, OffChainData memory off) private {
        require(_try(b, _volitionCall(b, off)) == reason, "another outcome");
    }

    function _count(Log[] memory logs, bytes32 topic) private pure returns (uint256 count) {
        for (uint256 i = 0; i < logs.length; ++i) {
            if (logs[i].topics[0] == topic) ++count;
        }
    }

    function test_an_attested_commit_is_a_rollups_to_readers_and_to_the_fee_floor() external {
        _deployVolition();
        (Batch memory b, OffChainData memory off) = _nextOffChain(0xb);
        CHEATS.fee(1 gwei);
        CHEATS.blobBaseFee(1 gwei);
        CHEATS.recordLogs();
        _expect(0, b, off);
        Log[] memory logs = CHEATS.getRecordedLogs();
        require(_count(logs, IChain.Recorded.selector) == 1 && _count(logs, IChain.Published.selector) == 1, "first");
        require(_count(logs, IChain.OffChainRecorded.selector) == 1, "second stream");
        require(_count(logs, IChain.DataAttested.selector) == 0, "a validium's event");
        require(_count(logs, IChain.Requested.selector) == 1, "no fee floor");
        _prove(b);
    }

    function test_what_is_refused() external {
        _deployVolition();
        (Batch memory b, OffChainData memory off) = _nextOffChain(3);
        _expect(IChain.TooFewDataSignatures.selector, b, off);
        off.members = 0;
        _expect(IChain.DataMissing.selector, b, off);
        require(_try(b, _chunksCall(b)) == IChain.OffChainDataMissing.selector, "commitChunks");
        require(_try(b, _attestedCall(b, 7)) == IChain.NotValidium.selector, "commitAttested");
        bytes memory probe = abi.encodeCall(chain.commitChunks, (b, 7, _certificate(b, 7), new Chunk[](0)));
        require(_try(b, probe) == IChain.DataMissing.selector, "a member's check of the certificate");
        (b, off) = _nextOffChain(7);
        off.chunks[0].y = 0;
        _expect(IChain.DaMismatch.selector, b, off);
        (b, off) = _nextOffChain(7);
        _appoint(4, "member");
        _expect(IChain.BadSignature.selector, b, off);
        version = 2;
        (b, off) = _nextOffChain(7);
        _expect(IChain.BadVersion.selector, b, off);
        require(_try(b, _chunksCall(b)) == 0, "version 2 has another daOff");
    }

    function test_a_validium_has_no_volition_committee_and_must_show_a_second_stream() external {
        _deployValidium(4);
        _raise();
        CHEATS.prank(GOVERNOR);
        CHEATS.expectPartialRevert(IChain.OtherCommittee.selector);
        chain.setVolitionCommittee(_addresses());
        (Batch memory b, OffChainData memory off) = _nextOffChain(7);
        require(_try(b, _attestedCall(b, 7)) == IChain.OffChainDataMissing.selector, "commitAttested");
        _expect(IChain.NoVolitionCommittee.selector, b, off);
        (b, off) = _nextOffChain(0);
        _expect(0, b, off);
    }

    function test_the_starter_appoints_one_kind_of_committee() external {
        _choose(4, "member");
        _buildNew();
        CHEATS.prank(address(1));
        CHEATS.expectPartialRevert(IChain.Unauthorized.selector);
        chain.setVolitionCommittee(_addresses());
        chain.setVolitionCommittee(_addresses());
        CHEATS.expectPartialRevert(IChain.OtherCommittee.selector);
        chain.setCommittee(_addresses());
    }

    function test_after_the_start_only_the_governor_appoints() external {
        _deployVolition();
        CHEATS.expectPartialRevert(IChain.Unauthorized.selector);
        chain.setVolitionCommittee(_addresses());
        _appoint(2, "successor");
        (uint64 number, address[] memory members) = chain.volitionCommittee();
        require(number == 2 && keccak256(abi.encode(members)) == keccak256(abi.encode(_addresses())), "committee");
    }
}

/// Tries each way to commit a batch with a second stream.
contract OffChainCommitter is Validium {
    bool public broken;

    constructor() {
        _deployNew();
        _raise();
    }

    function appoint(uint8 size) external {
        _appoint(1 + size % 4, CHEATS.toString(size));
    }

    function commit(uint8 way, uint8 signers, bool shows) external {
        (Batch memory b, OffChainData memory off) = _nextOffChain(signers % 16);
        if (!shows) off.chunks[0].data = "";
        bytes memory call =
            way % 8 == 0 ? _chunksCall(b) : way % 8 == 1 ? _attestedCall(b, off.members) : _volitionCall(b, off);
        bool attested = off.members >> keepers.length == 0 && 3 * off.attestations.length > 2 * 64 * keepers.length;
        bool available = way % 8 > 1 && (attested || off.chunks[0].data.length > 0);
        uint256 before = CHEATS.snapshotState();
        bool committed = _try(b, call) == 0;
        if (batches.length > 1) CHEATS.revertToState(before); // so that the epoch never ends
        if (committed != available) broken = true;
    }
}

contract VolitionInvariants is OneSender {
    OffChainCommitter private _committer;

    function setUp() external {
        _committer = new OffChainCommitter();
    }

    function targetContracts() external view returns (address[] memory targets) {
        targets = new address[](1);
        targets[0] = address(_committer);
    }

    /// forge-config: default.invariant.fail-on-revert = true
    function invariant_12_a_second_stream_is_attested_or_shown() external view {
        require(!_committer.broken(), "I12");
    }
}
