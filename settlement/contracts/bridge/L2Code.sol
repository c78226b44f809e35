// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {L2Bridge, L2BridgeProxy} from "./L2Bridge.sol";

/// @title The creation code that Bridge sends to every chain
/// @notice A contract of its own, because Bridge has no room for it. Each must fit one request, 16 KiB.
contract L2Code {
    function implementation() external pure returns (bytes memory) {
        return type(L2Bridge).creationCode;
    }

    function proxy() external pure returns (bytes memory) {
        return type(L2BridgeProxy).creationCode;
    }
}
