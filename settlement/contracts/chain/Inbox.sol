// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {IChain} from "./IChain.sol";

/// @title Entries that L2 must take, in L1's order
/// @notice Twin of executor/inbox.h: each entry is hashed, and the hashes are hashed one after the
/// other.  What an entry says is in its event alone.
abstract contract Inbox is IChain {
    uint8 internal constant CALL = 0;
    uint8 internal constant RAW = 1;
    /// EXEC_INBOX_DATA_BYTES_MAX: the block with this entry alone can always be proven.
    uint256 internal constant DATA_BYTES_MAX = 16 << 10;
    uint64 private constant GAS_MIN = 21000;
    /// Added to the address of a contract that asks: whoever deploys at the same address on L2 must
    /// not speak for it.
    uint160 private constant ALIAS = uint160(0x1111000000000000000000000000000000001111);
    bytes32 private constant TYPE = keccak256(
        "QueueOp(uint64 chainId,uint64 index,uint8 kind,address sender,address to,"
        "uint256 value,uint64 gasLimit,bytes32 dataHash,uint64 l1Block)"
    );

    uint64 private _count;
    uint64 private _gasPrice;
    uint64 private _gasLimit;
    uint64 internal _chainId; // 0 before the chain starts
    mapping(uint256 count => bytes32) private _accumulators;
    /// Seconds, 32 bits each, eight entries to a word.
    mapping(uint256 index => uint256) private _times;

    function _openInbox(uint64 chainId, uint64 gasLimit, uint64 gasPrice) internal {
        (_chainId, _gasLimit, _gasPrice) = (chainId, gasLimit, gasPrice);
    }

    /// @inheritdoc IChain
    function request(uint8 kind, address to, uint64 gasLimit, bytes calldata data)
        external
        payable
        returns (uint64 index)
    {
        uint256 fee = requestFee(gasLimit);
        index = _count;
        if (_chainId == 0) revert Unauthorized();
        if (kind > RAW) revert BadKind();
        if (data.length > DATA_BYTES_MAX) revert DataTooLong();
        if (kind == RAW ? gasLimit != 0 : gasLimit < GAS_MIN || gasLimit > _gasLimit) revert GasRange();
        if (msg.value < fee) revert FeeTooLow(fee);
        address sender = _sender();
        uint256 value = msg.value - fee;
        uint64 l1Block = uint64(block.number);
        bytes32 op =
            keccak256(abi.encode(TYPE, _chainId, index, kind, sender, to, value, gasLimit, keccak256(data), l1Block));
        _accumulators[index + 1] = keccak256(abi.encode(_accumulators[index], op));
        _times[index / 8] |= uint256(uint32(block.timestamp)) << (32 * (index % 8));
        _count = index + 1;
        emit Requested(index, sender, kind, to, value, gasLimit, l1Block, data);
    }

    /// @inheritdoc IChain
    function requestFee(uint64 gasLimit) public view returns (uint256) {
        return uint256(gasLimit) * _gasPrice;
    }

    /// @inheritdoc IChain
    function accumulator(uint64 count) public view returns (bytes32) {
        return _accumulators[count];
    }

    function _requests() internal view returns (uint64) {
        return _count;
    }

    function _requestTime(uint64 index) internal view returns (uint256) {
        return uint32(_times[index / 8] >> (32 * (index % 8)));
    }

    /// Whoever has the key of an address has it on L2 as well, delegated code (EIP-7702) or not.
    function _sender() private view returns (address) {
        if (msg.sender == tx.origin) return msg.sender;
        if (msg.sender.code.length == 23 && bytes3(msg.sender.code) == 0xef0100) return msg.sender;
        unchecked {
            return address(uint160(msg.sender) + ALIAS);
        }
    }
}
