// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

/// @title Genesis files on L1
/// @notice Whoever rebuilds a chain from L1 needs its genesis file.  A file is a list of parts, which are
/// in events.  Anybody may publish anything, so a reader checks a file against the chain's domain.
contract GenesisFiles {
    /// @notice The L1 block of a part's event, by the part's hash; 0: it was not published.
    mapping(bytes32 part => uint256) public publishedIn;
    /// @notice Whether a file is listed, by the hash of `list`'s encoded arguments.
    mapping(bytes32 file => bool) public listed;
    mapping(address chain => bytes32[][]) private _files;

    event Part(bytes32 indexed hash, bytes data);

    error PartMissing(uint256 index);

    function publish(bytes calldata data) external {
        bytes32 hash = keccak256(data);
        if (publishedIn[hash] == 0) publishedIn[hash] = block.number;
        emit Part(hash, data);
    }

    /// @notice Offer the concatenation of published parts as a chain's genesis file.
    function list(address chain, bytes32[] calldata parts) external {
        bytes32 file = keccak256(abi.encode(chain, parts));
        if (listed[file]) return;
        for (uint256 i = 0; i < parts.length; ++i) {
            if (publishedIn[parts[i]] == 0) revert PartMissing(i);
        }
        listed[file] = true;
        _files[chain].push(parts);
    }

    function fileCount(address chain) external view returns (uint256) {
        return _files[chain].length;
    }

    /// @param file below fileCount(chain); the oldest is 0
    function partsOf(address chain, uint256 file) external view returns (bytes32[] memory) {
        return _files[chain][file];
    }
}
