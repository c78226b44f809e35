// SPDX-License-Identifier: Apache-2.0
// solc: unoptimized
pragma solidity 0.8.37;

import {Entry, IBridge} from "../../../settlement/contracts/bridge/IBridge.sol";
import {L2Bridge} from "../../../settlement/contracts/bridge/L2Bridge.sol";
import {L2Token} from "../../../settlement/contracts/bridge/L2Token.sol";
import {TestToken} from "../../../settlement/contracts/bridge/TestToken.sol";
import {CHEATS, create} from "../l1/Cheats.sol";
import {BridgeWorld} from "./BridgeWorld.sol";

contract L2BridgeTest is BridgeWorld {
    function test_the_l2_bridge_obeys_only_the_alias_and_tokens_only_the_l2_bridge() external {
        _deployNew();
        _createL2Bridge();
        TestToken token = _newToken();
        Entry memory e = _depositToken(address(token), 100);
        L2Bridge l2Bridge = L2Bridge(bridge.l2Bridge());
        CHEATS.expectRevert(L2Bridge.UnknownToken.selector);
        l2Bridge.withdraw(address(token), USER, 0);
        CHEATS.prank(address(bridge));
        (bool done, bytes memory reason) = e.to.call(e.data);
        require(!done && bytes4(reason) == L2Bridge.NotTheL1Bridge.selector, "the address without its alias");
        _execute(e);
        L2Token twin = L2Token(l2Bridge.l2Token(address(token)));
        CHEATS.expectRevert(L2Token.NotTheBridge.selector);
        twin.crosschainMint(USER, 1);
        CHEATS.expectRevert(L2Token.NotTheBridge.selector);
        twin.crosschainBurn(USER, 1);
        CHEATS.expectRevert(L2Bridge.NoRecipient.selector);
        l2Bridge.withdraw(address(token), address(0), 0);
        CHEATS.expectPartialRevert(bytes4(keccak256("ERC20InsufficientBalance(address,uint256,uint256)")));
        l2Bridge.withdraw(address(token), USER, 1);
    }

    function _upgradeL2Bridge(address code, bytes32 codehash) private returns (bool done) {
        CHEATS.deal(GOVERNOR, FEE);
        CHEATS.recordLogs();
        CHEATS.prank(GOVERNOR);
        bridge.upgradeL2Bridge{value: FEE}(CHAIN_ID, code, codehash);
        Entry memory e = _requested();
        bytes memory call = abi.encodeCall(L2Bridge.upgrade, (code, codehash));
        require(e.kind == 2 && keccak256(e.data) == keccak256(bytes.concat(new bytes(33), call)), "a call");
        CHEATS.prank(e.sender);
        (done,) = e.to.call(call);
    }

    function test_only_the_governor_upgrades_the_l2_bridge() external {
        _deployNew();
        _createL2Bridge();
        L2Bridge l2Bridge = L2Bridge(bridge.l2Bridge());
        address code = create("L2Bridge", abi.encode(l2Bridge.counterpart(), FRIEND));
        CHEATS.expectRevert(IBridge.WrongCaller.selector);
        bridge.upgradeL2Bridge(CHAIN_ID, code, code.codehash);
        CHEATS.expectRevert(L2Bridge.NotTheL1Bridge.selector);
        l2Bridge.upgrade(code, code.codehash);
        require(!_upgradeL2Bridge(code, keccak256("other code")), "the hash is checked");
        require(_upgradeL2Bridge(code, code.codehash) && l2Bridge.template() == FRIEND, "upgraded");
    }

    /// A quarter of each limit is left for intrinsic gas and for later prices. L2's other meter charges at most 100 gas
    /// for a published byte (executor/limits.h), which is less than the EVM takes for a byte of code or of a new slot.
    function test_the_fixed_gas_limits_suffice() external {
        _deployNew();
        _createL2Bridge();
        Entry memory first = _depositToken(address(_newToken()), 100);
        first.gasLimit = bridge.DEPOSIT_GAS() * 3 / 4;
        require(_execute(first), "the first deposit of a token");
    }
}
