// SPDX-License-Identifier: Apache-2.0
// solc: unoptimized
pragma solidity 0.8.37;

import {Batch, Chunk} from "../../../settlement/contracts/chain/IChain.sol";
import {Refunds} from "../../../settlement/contracts/stake/Refunds.sol";
import {Blobs} from "../l1/Blobs.sol";
import {CHEATS} from "../l1/Cheats.sol";
import {Staking} from "./Staking.sol";

uint256 constant BLOB_GAS = 1 << 17;

/// forge cannot start an isolated transaction with blobs or a base fee, so they are set inside it.
contract Sender {
    uint256 public blobPrice;

    /// Returns the wei that the transaction would have cost its sender.
    function send(uint256 blobs, uint256 price, address[2] calldata from, address to, bytes memory data)
        external
        returns (uint256)
    {
        CHEATS.fee(price);
        // forge takes the argument for excess blob gas.
        CHEATS.blobBaseFee(0);
        for (uint256 excess = 60e6; block.blobbasefee < price / 5; excess += 4e6) {
            CHEATS.blobBaseFee(excess);
        }
        CHEATS.blobhashes(Blobs.hashes(blobs));
        blobPrice = block.blobbasefee;
        require(from[0].balance < type(uint256).max, "warm, as a transaction's sender is");
        CHEATS.prank(from[0], from[1]);
        (bool done, bytes memory reason) = to.call(data);
        assembly {
            if iszero(done) { revert(add(reason, 32), mload(reason)) }
        }
        uint256 used = 21_000 + CHEATS.lastCallGas().gasTotalUsed;
        CHEATS.blobhashes(new bytes32[](0));
        assembly {
            for { let i := mload(data) } i { i := sub(i, 1) } {
                used := add(used, sub(16, mul(12, iszero(and(mload(add(data, i)), 0xff)))))
            }
        }
        return used * price + blobs * BLOB_GAS * blobPrice;
    }
}

/// Commits through the forwarder. Suites must be isolated, so that storage is cold.
abstract contract Committing is Staking {
    Sender private _sender = new Sender();
    uint256 internal price = 1 gwei;
    /// Of the next commit.
    uint256 internal blobs;
    bytes internal padding;
    address internal origin;

    function _refunds() internal view returns (Refunds) {
        return rewards.refunds();
    }

    function _blobFee() internal view returns (uint256) {
        return BLOB_GAS * _sender.blobPrice();
    }

    function _cost(address account) internal view returns (uint256 cost) {
        (, cost,) = _refunds().accountOf(CHAIN_ID, account);
    }

    function _credit(address account) internal view returns (uint256 credit) {
        (,, credit) = _refunds().accountOf(CHAIN_ID, account);
    }

    /// Returns the wei that it has cost the account, without a tip, and that it has added to its refund.
    function _forward(address account, bytes memory call) internal returns (uint256 paid, uint256 counted) {
        uint256 before = _cost(account);
        paid = _send(account, address(_refunds()), abi.encodePacked(call, padding, chain));
        counted = _cost(account) - before;
    }

    function _send(address account, address to, bytes memory call) internal returns (uint256 paid) {
        address[2] memory from = [account, origin == address(0) ? account : origin];
        return _sender.send(blobs, price, from, to, call);
    }

    function _callFor(Batch memory b, Chunk[] memory chunks) internal view returns (bytes memory) {
        b.daOn = _daOn(chunks);
        return abi.encodeCall(chain.commitChunks, (b, _quorum(), _certificate(b, _quorum()), chunks));
    }

    function _committed(Batch memory b) internal {
        batches.push(b);
        if (b.lastBlock != _epochEnd(b.epoch)) return;
        chain.openEpoch(b, _header(b));
        seated = chain.setOf(b.epoch + 1);
    }

    function _blobChunks(uint256 count, uint32 length) internal pure returns (Chunk[] memory chunks) {
        chunks = new Chunk[](count);
        for (uint256 i = 0; i < count; ++i) {
            chunks[i] = Blobs.chunk(length);
        }
    }

    function _commitBy(address account, Chunk[] memory chunks) internal returns (uint256 paid, uint256 counted) {
        Batch memory b = _next();
        (paid, counted) = _forward(account, _callFor(b, chunks));
        _committed(b);
    }

    /// With `blobs` short ones, or a few bytes of calldata.
    function _commitBy(address account) internal returns (uint256 paid, uint256 counted) {
        return _commitBy(account, blobs == 0 ? _chunks(0) : _blobChunks(blobs, 100));
    }
}
