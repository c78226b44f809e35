// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {Clones} from "@openzeppelin/contracts/proxy/Clones.sol";
import {ERC1967Utils} from "@openzeppelin/contracts/proxy/ERC1967/ERC1967Utils.sol";
import {Proxy} from "@openzeppelin/contracts/proxy/Proxy.sol";
import {L2Token, Metadata} from "./L2Token.sol";

// First byte of the message `0x03 | L1 token 20 | recipient 20 | amount 32`.
bytes1 constant TOKEN_MESSAGE = 0x03;

/// The system contract that sends messages to L1 (executor/system.h).
interface IMessenger {
    function sendToL1(bytes calldata payload) external returns (bytes32);
}

/// @title The bridge's counterpart on L2, for tokens
/// @notice Runs behind L2BridgeProxy. It obeys only the alias of the L1 bridge, and calls only its own tokens and
/// the messenger. Ether does not pass through it: the system contract 0x8001 withdraws that.
contract L2Bridge {
    IMessenger private constant MESSENGER = IMessenger(address(0x8002));

    event TokenCreated(address indexed l1Token, address indexed l2Token);
    event DepositFinalized(address indexed l1Token, address indexed from, address indexed to, uint256 amount);
    event TokenWithdrawal(address indexed l1Token, address indexed from, address indexed to, uint256 amount);

    error NotTheL1Bridge();
    /// No deposit has brought this L1 token to L2.
    error UnknownToken();
    error NoRecipient();
    /// The new implementation's code is not the one that L1 named.
    error OtherCode();

    /// The alias of the L1 bridge.
    address public immutable counterpart;
    /// What every token is a clone of. An upgrade must keep it, or the tokens' addresses would change.
    address public immutable template;

    modifier fromL1() {
        if (msg.sender != counterpart) revert NotTheL1Bridge();
        _;
    }

    constructor(address counterpart_, address template_) {
        (counterpart, template) = (counterpart_, template_);
    }

    /// @notice Mint what `from` has deposited on L1. The first deposit of a token creates it and fixes its metadata.
    function finalizeDeposit(address l1Token, address from, address to, uint256 amount, Metadata calldata metadata)
        external
        fromL1
    {
        address token = l2Token(l1Token);
        if (token.code.length == 0) {
            L2Token(Clones.cloneDeterministic(template, bytes32(uint256(uint160(l1Token)))))
                .initialize(l1Token, metadata);
            emit TokenCreated(l1Token, token);
        }
        L2Token(token).crosschainMint(to, amount);
        emit DepositFinalized(l1Token, from, to, amount);
    }

    /// @notice Burn the caller's tokens, so that `to` can claim them on L1. It needs no approval.
    function withdraw(address l1Token, address to, uint256 amount) external {
        address token = l2Token(l1Token);
        if (token.code.length == 0) revert UnknownToken();
        if (to == address(0)) revert NoRecipient();
        L2Token(token).crosschainBurn(msg.sender, amount);
        MESSENGER.sendToL1(abi.encodePacked(TOKEN_MESSAGE, l1Token, to, amount));
        emit TokenWithdrawal(l1Token, msg.sender, to, amount);
    }

    /// @notice Replace the code behind the proxy. L1 cannot see L2's code, so it names the hash that it expects.
    function upgrade(address implementation, bytes32 codehash) external fromL1 {
        if (implementation.codehash != codehash) revert OtherCode();
        ERC1967Utils.upgradeToAndCall(implementation, "");
    }

    /// @notice Where an L1 token is on L2, or will be after its first deposit.
    function l2Token(address l1Token) public view returns (address) {
        return Clones.predictDeterministicAddress(template, bytes32(uint256(uint160(l1Token))));
    }
}

/// @title The address of the L2 bridge
/// @notice Creates the token template (with its nonce 1) and the implementation, so that one request makes all or
/// nothing.
contract L2BridgeProxy is Proxy {
    constructor() {
        ERC1967Utils.upgradeToAndCall(address(new L2Bridge(msg.sender, address(new L2Token()))), "");
    }

    function _implementation() internal view override returns (address) {
        return ERC1967Utils.getImplementation();
    }
}
