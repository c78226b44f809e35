// SPDX-License-Identifier: Apache-2.0
// solc: unoptimized
pragma solidity 0.8.37;

import {Batch, Chunk, IChain, OffChainData} from "../../../settlement/contracts/chain/IChain.sol";
import {Refunds} from "../../../settlement/contracts/stake/Refunds.sol";
import {CHEATS} from "../l1/Cheats.sol";
import {BLOB_GAS, Committing} from "./Committing.sol";

/// Ann and Ben commit for two of five members.
/// forge-config: default.isolate = true
contract RefundsTest is Committing {
    function setUp() external {
        _start([20, 20, 20, 20, 20]);
        _back();
        _refunds().name(CHAIN_ID, _key(0), ANN);
        _refunds().name(CHAIN_ID, _key(1), BEN);
        _commitBy(USER); // the first price is announced
    }

    /// No profit, and a loss of at most 1 %.
    function _fair(uint256 paid, uint256 counted) private pure {
        require(counted <= paid, "a profit");
        require(counted >= paid * 99 / 100, "too little");
    }

    function test_gas_of_refunds() external {
        for (uint256 i = 0; i < 3; ++i) {
            blobs = [0, 1, 6][i];
            Chunk[] memory chunks = blobs == 0 ? _chunks(0) : _blobChunks(blobs, 100);
            uint256 before = CHEATS.snapshotState();
            uint256 direct = _send(ANN, address(chain), _callFor(_next(), chunks));
            require(CHEATS.revertToState(before), "no snapshot");
            (uint256 paid, uint256 counted) = _commitBy(ANN, chunks);
            emit log_named_uint(["refund adds", "  with 1 blob", "  with 6 blobs"][i], (paid - direct) / price);
            emit log_named_uint("  not refunded", (paid - counted) / price);
            _fair(paid, counted);
            // Each further chunk is more calldata to copy.
            require(paid - direct <= (15_000 + (blobs == 6 ? 5 * 300 : 0)) * price, "the refund adds too much");
            _earn(1 ether); // the next commit is the first of its round
            _commitBy(USER);
        }
    }

    function test_fees_refund_commits_first_and_the_prover_keeps_its_half() external {
        (, uint256 ann) = _commitBy(ANN);
        (, uint256 ben) = _commitBy(BEN);
        (uint256 earned, uint256 owed) = (rewards.earned(CHAIN_ID, 0), rewards.owed(PROVER));
        _earn(1 ether);
        require(rewards.owed(PROVER) - owed == 0.5 ether, "the prover's");
        require(rewards.earned(CHAIN_ID, 0) - earned == 0.5 ether - ann - ben, "by weight");
        Refunds refunds = _refunds();
        require(refunds.claim(CHAIN_ID, ANN) == ann && ANN.balance == ann && address(refunds).balance == ben, "paid");
        CHEATS.expectRevert(Refunds.NothingOwed.selector);
        refunds.claim(CHAIN_ID, ANN);
    }

    function test_a_fund_pays_only_what_fees_leave_open() external {
        _refunds().fund{value: 1 ether}(CHAIN_ID);
        (, uint256 cost) = _commitBy(ANN);
        _earn(2000);
        require(_credit(ANN) == cost && _refunds().fundOf(CHAIN_ID) == 1 ether - cost + 1000, "fees, then the fund");
    }

    function test_what_is_not_covered_lapses_after_30_days() external {
        (, uint256 ann) = _commitBy(ANN);
        (, uint256 ben) = _commitBy(BEN);
        _earn((ann + ben) / 2);
        _wait(29.5 days - 1);
        Refunds refunds = _refunds();
        CHEATS.expectRevert(Refunds.NothingOwed.selector);
        refunds.claim(CHAIN_ID, ANN);
        _wait(1);
        require(ann / 4 - refunds.claim(CHAIN_ID, ANN) <= 1 && refunds.uncovered(CHAIN_ID) == 0, "a quarter");
        // Later fees do not revive it, and what was covered never lapses.
        (, uint256 later) = _commitBy(BEN);
        _earn(1 ether);
        _wait(100 days);
        require(ben / 4 + later - refunds.claim(CHAIN_ID, BEN) <= 1 && address(refunds).balance <= 2, "his quarter");
    }

    function test_only_named_accounts_are_refunded() external {
        (Refunds refunds, address key) = (_refunds(), _key(0));
        CHEATS.expectRevert(Refunds.Unauthorized.selector);
        CHEATS.prank(USER);
        refunds.name(CHAIN_ID, key, USER);
        // Another member cannot remove her by naming her too.
        refunds.name(CHAIN_ID, _key(1), ANN);
        refunds.name(CHAIN_ID, _key(1), address(0));
        (, uint256 ann) = _commitBy(ANN);
        (, uint256 ben) = _commitBy(BEN);
        _slash(0);
        CHEATS.prank(USER);
        refunds.name(CHAIN_ID, key, address(0));
        (, uint256 slashed) = _commitBy(ANN);
        require(ann != 0 && ben + slashed + _cost(USER) == 0, "refunded");
    }

    function test_the_chains_refusal_is_passed_on() external {
        bytes memory call = _callFor(_next(), _chunks(0));
        _forward(ANN, call);
        CHEATS.expectPartialRevert(IChain.BadNumber.selector);
        this.forward(call);
    }

    function forward(bytes calldata call) external {
        _forward(ANN, call);
    }

    function test_a_peak_of_fees_is_capped() external {
        (blobs, price) = (1, 2500 gwei);
        (uint256 paid, uint256 counted) = _commitBy(ANN);
        _fair(((paid - _blobFee()) / price + BLOB_GAS) * 25 gwei, counted);
    }

    function test_padded_calldata_is_bounded() external {
        padding = new bytes(100_000);
        (, uint256 counted) = _commitBy(ANN);
        require(counted <= 362_000 * price, "refunded");
    }

    function test_blobs_that_another_has_published_are_not_refunded() external {
        Chunk[] memory chunks = _blobChunks(1, 100);
        blobs = 1;
        _send(BEN, address(chain), abi.encodeCall(chain.publish, (chunks)));
        // Nor is a blob that the transaction carries for nothing.
        chunks[0].opening = "";
        (uint256 paid, uint256 counted) = _commitBy(ANN, chunks);
        _fair(paid - _blobFee(), counted);
    }

    function test_one_blob_for_equal_chunks_is_refunded_once() external {
        blobs = 1;
        (uint256 paid, uint256 counted) = _commitBy(ANN, _blobChunks(6, 100));
        require(counted <= paid && counted > paid - _blobFee(), "not once");
    }

    function test_calls_from_code_are_not_refunded() external {
        origin = USER;
        (, uint256 inner) = _commitBy(ANN);
        origin = address(0);
        CHEATS.etch(ANN, abi.encodePacked(hex"ef0100", address(this))); // EIP-7702
        (, uint256 delegated) = _commitBy(ANN);
        require(inner + delegated == 0, "refunded");
    }

    function test_an_endorsed_commit_gains_nothing_by_its_unread_signatures() external {
        _wait(HALT);
        Batch memory b = _next();
        bytes32 message = keccak256(abi.encode(keccak256("Endorse(bytes32 batchHash,uint64 deadline)"), _hash(b), time));
        chain.endorse(_hash(b), uint64(time), 31, _signAsNewest(31, message));
        (uint256 paid, uint256 counted) =
            _forward(ANN, abi.encodeCall(chain.commitChunks, (b, 0, new bytes(20_000), _chunks(b.number))));
        require(counted != 0 && counted <= paid, "a profit");
    }

    function test_attested_chunks_are_not_refunded_as_blobs() external {
        address[] memory committee = new address[](1);
        committee[0] = _key(0);
        _govern(address(chain), abi.encodeCall(chain.setVolitionCommittee, (committee)));
        _govern(address(council), abi.encodeCall(council.setVersion, (3, 2)));
        version = 3;
        Batch memory b = _next();
        OffChainData memory off = OffChainData(_blobChunks(1, 100), 1, "");
        b.daOff = _daOn(off.chunks);
        bytes32 type_ = keccak256("DataAttest(uint64 committee,bytes32 batchHash)");
        (bytes32 r, bytes32 vs) =
            CHEATS.signCompact(_wallet(0).privateKey, _typed(keccak256(abi.encode(type_, 1, _hash(b)))));
        (off.attestations, blobs) = (bytes.concat(r, vs), 1);
        (uint256 paid, uint256 counted) =
            _forward(ANN, abi.encodeCall(chain.commitVolition, (b, 31, _certificate(b, 31), _chunks(b.number), off)));
        require(counted <= paid - _blobFee() && counted > paid / 2, "the blob");
    }

    function test_short_batches_use_up_the_day() external {
        uint256 counted;
        _wait(1 hours);
        for (uint256 i = 0; i <= 288; ++i) {
            (, counted) = _commitBy(ANN);
            require((counted != 0) == (i < 288), "not 288");
        }
        _wait(1 minutes);
        blobs = 1;
        (, counted) = _commitBy(ANN, _blobChunks(1, 64_000));
        require(counted != 0, "a long one takes a minute");
    }
}
