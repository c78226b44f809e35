// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {Clones} from "@openzeppelin/contracts/proxy/Clones.sol";

/// @title Base of the contracts that have one address on L1 and on every chain of a bridge
/// @notice The CREATE2 deployer creates them from the init code in settlement/pinned, so any change of the code of this
/// folder would move them. That is why it imports nothing from the other folders, and repeats a few of their types.
abstract contract EveryLayer {
    uint160 private constant ALIAS = uint160(0x1111000000000000000000000000000000001111);

    uint64 public immutable l1ChainId;
    /// On L1.
    address public immutable bridge;
    address internal immutable l2Bridge;
    address internal immutable tokenTemplate;

    /// The function exists only on L1, or only on the chains.
    error WrongLayer();

    modifier onL1() {
        if (block.chainid != l1ChainId) revert WrongLayer();
        _;
    }

    modifier onL2() {
        if (block.chainid == l1ChainId) revert WrongLayer();
        _;
    }

    /// No immutable depends on the layer, so a client can compare the code on a chain with that on L1.
    constructor(uint64 l1ChainId_, address bridge_) {
        (l1ChainId, bridge) = (l1ChainId_, bridge_);
        unchecked {
            l2Bridge = _createdBy(address(uint160(bridge_) + ALIAS), 0x01);
        }
        tokenTemplate = _createdBy(l2Bridge, 0x01);
    }

    /// Where a token of L1 is on every chain, as in L2Bridge.l2Token.
    function _l2Token(address l1Token) internal view returns (address) {
        return Clones.predictDeterministicAddress(tokenTemplate, bytes32(uint256(uint160(l1Token))), l2Bridge);
    }

    /// The address of CREATE, for a nonce from 1 to 127.
    function _createdBy(address creator, bytes1 nonce) internal pure returns (address) {
        return address(uint160(uint256(keccak256(abi.encodePacked(hex"d694", creator, nonce)))));
    }
}
