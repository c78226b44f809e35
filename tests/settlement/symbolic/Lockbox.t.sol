// SPDX-License-Identifier: Apache-2.0
// solc: unoptimized
pragma solidity 0.8.37;

import {Clones} from "@openzeppelin/contracts/proxy/Clones.sol";
import {createdBy} from "../../../settlement/contracts/bridge/Transfer.sol";
import {Metadata, SUPPLY} from "../../../settlement/contracts/pinned/Mirror.sol";
import "./Checks.sol";

interface ILockbox {
    function wrap(address token, uint256 amount) external returns (uint256);
    function unwrap(address token, uint256 amount) external;
    function mirrors(address token) external view returns (address);
    function mirrorOf(uint64 home, address token, Metadata memory metadata) external view returns (address);
    function metadataOf(address token) external view returns (Metadata memory);
}

/// A token that knows only Lockbox's balance, and moves it only from or to USER.
contract Holding {
    uint256 public held;
    bool private _lossy;
    bool public strayed;

    /// A lossy token may leave any balance after a transfer to Lockbox.
    function start(uint256 held_, bool lossy) external {
        (held, _lossy) = (held_, lossy);
    }

    function balanceOf(address) external view returns (uint256) {
        return held;
    }

    function transfer(address to, uint256 amount) external returns (bool) {
        strayed = either(strayed, to != USER);
        held -= amount;
        return true;
    }

    function transferFrom(address from, address to, uint256 amount) external returns (bool) {
        strayed = either(strayed, either(from != USER, to != msg.sender));
        held = _lossy ? any(200, "after") : held + amount;
        return true;
    }
}

/// Property 26. A mirror has a fixed supply, so what is in other hands is SUPPLY less Lockbox's balance. Lockbox thus
/// backs it while its balances of token and mirror add up to SUPPLY. No call for this token changes that sum, and no
/// wrap succeeds below it. A token's mirror is set once, so the sum always concerns the same two contracts. A call for
/// another token moves two other contracts, since a bridged mirror cannot be wrapped.
contract LockboxChecks is Checks {
    uint160 private constant ALIAS = uint160(0x1111000000000000000000000000000000001111);
    address private constant BRIDGE = address(0xb41d);

    ILockbox private lockbox;
    Holding private token;
    Holding private bridged;
    address private mirror;
    address private template;

    function setUp() public {
        CHEATS.chainId(CHAIN_ID);
        lockbox = ILockbox(_create("Lockbox", abi.encode(1, BRIDGE)));
        SYMBOLS.enableSymbolicStorage(address(lockbox));
        token = new Holding();
        mirror = lockbox.mirrorOf(CHAIN_ID, address(token), lockbox.metadataOf(address(token)));
        address l2Bridge = createdBy(address(uint160(BRIDGE) + ALIAS), 0x01);
        bytes32 salt = bytes32(uint256(uint160(mirror)));
        template = createdBy(l2Bridge, 0x01);
        bridged = Holding(Clones.predictDeterministicAddress(template, salt, l2Bridge));
        CHEATS.etch(address(bridged), address(token).code);
    }

    function check_wrap(uint256 amount) public proven {
        uint256 locked = _keepsTheSum(abi.encodeCall(ILockbox.wrap, (address(token), amount)));
        _expect(both(token.held() > locked, token.held() + bridged.held() >= SUPPLY));
    }

    /// The token has the code of all bridged tokens: a clone of their template.
    function check_wrap_bridged(uint256 amount) public proven {
        CHEATS.etch(template, address(token).code);
        CHEATS.etch(address(token), Clones.clone(template).code);
        _start();
        CHEATS.prank(USER);
        (bool done,) = address(lockbox).call(abi.encodeCall(ILockbox.wrap, (address(token), amount)));
        _expect(!done);
    }

    function check_unwrap(uint256 amount) public proven {
        uint256 locked = _keepsTheSum(abi.encodeCall(ILockbox.unwrap, (address(token), amount)));
        _expect(token.held() + amount == locked);
    }

    /// Any balances, before or after the token's first wrap.
    function _start() private {
        uint256 slot = _slot("Lockbox.mirrors", uint160(address(token)));
        CHEATS.store(address(lockbox), bytes32(slot), bytes32(_choose(0, 1) * uint160(mirror)));
        token.start(any(200, "locked"), true);
        bridged.start(any(129, "unissued"), false);
    }

    /// Makes the call, and returns how much was locked before it.
    function _keepsTheSum(bytes memory call) private returns (uint256 locked) {
        _start();
        address other = address(uint160(any(160, "other")));
        address othersMirror = lockbox.mirrors(other);
        uint256 unissued = bridged.held();
        locked = token.held();

        _succeed(USER, address(lockbox), 0, call);
        _expect(token.held() + bridged.held() == locked + unissued);
        _expect(!either(token.strayed(), bridged.strayed()));
        _expect(lockbox.mirrors(address(token)) == mirror);
        _expectIf(other != address(token), lockbox.mirrors(other) == othersMirror);
    }
}
