// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {Clones} from "@openzeppelin/contracts/proxy/Clones.sol";
import {IERC20} from "@openzeppelin/contracts/token/ERC20/IERC20.sol";
import {IERC20Metadata} from "@openzeppelin/contracts/token/ERC20/extensions/IERC20Metadata.sol";
import {SafeERC20} from "@openzeppelin/contracts/token/ERC20/utils/SafeERC20.sol";
import {LowLevelCall} from "@openzeppelin/contracts/utils/LowLevelCall.sol";
import {ReentrancyGuardTransient} from "@openzeppelin/contracts/utils/ReentrancyGuardTransient.sol";
import {EveryLayer} from "./EveryLayer.sol";
import {Metadata, Mirror, SUPPLY} from "./Mirror.sol";

/// What Lockbox calls on the bridge.
interface IDeposits {
    function depositToken(uint64 chainId, address token, address to, uint256 amount) external payable returns (uint64);
}

/// @title Lets a token that was born on a chain, its home, travel like a token of L1
/// @notice It has no owner. docs/internals/transfers.md explains it.
///
///     on L1    export  creates the token's mirror, and deposits its whole supply to the home chain's Lockbox
///     at home  wrap    locks the token, and hands out as much of the bridged mirror; unwrap does the reverse
///
/// It holds at least as much of a token as there is of its mirror in other hands. Tokens that change balances by
/// themselves, or take a fee on top of the amount, break this and are not supported: `wrap` then refuses them.
contract Lockbox is EveryLayer, ReentrancyGuardTransient {
    using SafeERC20 for IERC20;

    /// A caller cannot starve a call to fix wrong metadata: the 1/64 that it leaves does not finish the wrap.
    uint256 private constant METADATA_GAS = 100_000;
    uint8 private constant DECIMALS_DEFAULT = 18;

    address private immutable mirrorTemplate;
    /// Of every bridged token.
    bytes32 private immutable bridgedCodehash;

    /// @notice At home: the address on L1 of a token's mirror; 0 until the first wrap.
    mapping(address token => address) public mirrors;

    /// `index` is that of the deposit in the home chain's inbox.
    event Exported(uint64 indexed home, address indexed token, address indexed mirror, uint64 index);
    event Wrapped(address indexed token, address indexed account, uint256 amount);
    event Unwrapped(address indexed token, address indexed account, uint256 amount);

    /// The mirror's supply has left L1 already.
    error AlreadyExported();
    /// No export with the token's metadata has arrived on this chain.
    error NotExported();
    /// The token came over the bridge, so it can travel as it is.
    error BridgedToken();
    /// Less of the token is locked than there is of its mirror in other hands.
    error MirrorUnbacked();
    error NotAToken();
    error NothingDeposited();
    error WrongCaller();
    error PaymentRefused();

    constructor(uint64 l1ChainId_, address bridge_) EveryLayer(l1ChainId_, bridge_) {
        mirrorTemplate = _createdBy(address(this), 0x01);
        bridgedCodehash =
            keccak256(abi.encodePacked(hex"363d3d373d3d3d363d73", tokenTemplate, hex"5af43d82803e903d91602b57fd5bf3"));
        if (block.chainid == l1ChainId_) new Mirror();
    }

    // ---- on L1

    /// @notice For the bridge, which returns the change of a deposit's fee.
    receive() external payable {
        if (msg.sender != bridge || !_reentrancyGuardEntered()) revert WrongCaller();
    }

    /// @notice Create a token's mirror and deposit it, or deposit it again after a refund. Anybody may. The ether sent
    /// pays the deposit's fee; the change is returned.
    /// @param metadata as `metadataOf` gives it at home. Any other makes a mirror that `wrap` never hands out.
    function export(uint64 home, address token, Metadata calldata metadata)
        external
        payable
        onL1
        nonReentrant
        returns (address mirror)
    {
        mirror = mirrorOf(home, token, metadata);
        if (mirror.code.length == 0) {
            Clones.cloneDeterministic(mirrorTemplate, _salt(home, token, metadata));
            Mirror(mirror).initialize(home, token, metadata);
        }
        uint256 supply = Mirror(mirror).balanceOf(address(this));
        if (supply == 0) revert AlreadyExported();
        Mirror(mirror).approve(bridge, supply);
        uint256 others = address(this).balance - msg.value;
        uint64 index = IDeposits(bridge).depositToken{value: msg.value}(home, mirror, address(this), supply);
        emit Exported(home, token, mirror, index);
        uint256 change = address(this).balance - others;
        if (change != 0 && !LowLevelCall.callNoReturn(msg.sender, change, "")) revert PaymentRefused();
    }

    // ---- at home

    /// @notice Lock approved tokens of the caller, who gets as much of the bridged mirror as has arrived.
    function wrap(address token, uint256 amount) external onL2 nonReentrant returns (uint256 arrived) {
        // A wrapped mirror would lie among the supply that is still to be handed out.
        if (token.codehash == bridgedCodehash) revert BridgedToken();
        address mirror = mirrors[token];
        if (mirror == address(0)) mirrors[token] = mirror = mirrorOf(uint64(block.chainid), token, metadataOf(token));
        address bridged = _l2Token(mirror);
        if (bridged.code.length == 0) revert NotExported();
        uint256 held = IERC20(token).balanceOf(address(this));
        // Otherwise the caller would pay for an earlier shortfall, such as that of other code at the token's address.
        if (held < SUPPLY && held + IERC20(bridged).balanceOf(address(this)) < SUPPLY) revert MirrorUnbacked();
        IERC20(token).safeTransferFrom(msg.sender, address(this), amount);
        uint256 holds = IERC20(token).balanceOf(address(this));
        if (holds <= held) revert NothingDeposited();
        arrived = holds - held;
        emit Wrapped(token, msg.sender, arrived);
        IERC20(bridged).safeTransfer(msg.sender, arrived);
    }

    /// @notice Take back the caller's bridged mirror, which needs an approval, and unlock as much of the token.
    function unwrap(address token, uint256 amount) external onL2 nonReentrant {
        address mirror = mirrors[token];
        if (mirror == address(0)) revert NotExported();
        IERC20(_l2Token(mirror)).safeTransferFrom(msg.sender, address(this), amount);
        emit Unwrapped(token, msg.sender, amount);
        IERC20(token).safeTransfer(msg.sender, amount);
    }

    // ---- views

    /// @notice The address on L1 of the mirror that `export` creates for these arguments.
    function mirrorOf(uint64 home, address token, Metadata memory metadata) public view returns (address) {
        return Clones.predictDeterministicAddress(mirrorTemplate, _salt(home, token, metadata));
    }

    /// @notice What a token of this chain calls itself, read as the bridge reads it on L1: texts are cut to 32 bytes
    /// between UTF-8 characters, a missing one is empty, and missing decimals are 18.
    function metadataOf(address token) public view returns (Metadata memory) {
        if (token.code.length == 0) revert NotAToken();
        (uint256 size, bytes32[4] memory words) = _ask(token, IERC20Metadata.decimals.selector);
        uint8 decimals = size == 32 && uint256(words[0]) < 256 ? uint8(uint256(words[0])) : DECIMALS_DEFAULT;
        return
            Metadata(_text(token, IERC20Metadata.name.selector), _text(token, IERC20Metadata.symbol.selector), decimals);
    }

    function _salt(uint64 home, address token, Metadata memory metadata) private pure returns (bytes32) {
        return keccak256(abi.encode(home, token, metadata));
    }

    /// Early tokens answer with bytes32.
    function _text(address token, bytes4 selector) private view returns (bytes32) {
        (uint256 size, bytes32[4] memory words) = _ask(token, selector);
        if (size == 32) return words[0];
        if (size < 96 || uint256(words[0]) != 32) return 0;
        uint256 length = uint256(words[1]);
        if (length > 32) {
            bytes1 next = words[3][0];
            for (length = 32; length > 0 && next & 0xc0 == 0x80;) {
                next = words[2][--length];
            }
        }
        return words[2] & ~bytes32(type(uint256).max >> (8 * length));
    }

    /// The answer's size, 0 for a failure, and its first words: a long answer costs the caller no memory.
    function _ask(address token, bytes4 selector) private view returns (uint256 size, bytes32[4] memory words) {
        assembly ("memory-safe") {
            mstore(0, selector)
            if staticcall(METADATA_GAS, token, 0, 4, words, 128) { size := returndatasize() }
        }
    }
}
