// SPDX-License-Identifier: Apache-2.0
// solc: unoptimized
pragma solidity 0.8.37;

import {IERC20} from "@openzeppelin/contracts/token/ERC20/IERC20.sol";
import {Message} from "../../../settlement/contracts/bridge/IBridge.sol";
import {L2Bridge} from "../../../settlement/contracts/bridge/L2Bridge.sol";
import {Advance, Order} from "../../../settlement/contracts/pinned/Advance.sol";
import {Lockbox} from "../../../settlement/contracts/pinned/Lockbox.sol";
import {Metadata} from "../../../settlement/contracts/pinned/Mirror.sol";
import {CHEATS, Log} from "../l1/Cheats.sol";
import {ChainsWorld} from "./ChainsWorld.sol";
import {OddToken, Sent, createMock} from "./Mocks.sol";

/// The three chains, with Advance and Lockbox on L1 and on A, whose L2 bridge has the true address. So fast transfers go
/// from B or C to A, fast withdrawals leave A, and A is the home of tokens.
///
/// One account stands for a contract on both layers, and the chain id says which of them is called. Actions return a
/// verdict: OK, the selector of the error, or SILENT.
abstract contract PinnedWorld is ChainsWorld {
    uint256 internal constant ON_L1 = 3;
    bytes4 internal constant OK = 0;
    bytes4 internal constant SILENT = 0xffffffff;
    address internal constant FILLER = address(0xf111);
    address internal constant STRANGER = address(0x5718);
    uint256 internal constant STOCK = 1e24;
    uint256 internal constant SUPPLY = 1 << 128;
    uint64 internal constant YEAR = 365 * DAY;
    address private constant CREATE2_DEPLOYER = 0x4e59b44847b379578588920cA78FbF26c0B4956C;

    Advance internal advance;
    Lockbox internal lockbox;

    /// What A's Advance has stored for a withdrawal, which L1's must not see.
    mapping(bytes32 id => bytes32) private _atSource;
    uint64 private _withdrawalBatch = 1_000_000;
    uint256 private _salts;

    function _equip() internal {
        _deployNew();
        _connectChains();
        CHEATS.etch(SYSTEM_BRIDGE, createMock("SystemBridge").code);
        advance = Advance(_createPinned("Advance", address(bridge)));
        lockbox = Lockbox(payable(_createPinned("Lockbox", address(bridge))));
    }

    function _createPinned(string memory name, address bridge_) internal returns (address) {
        bytes memory code = CHEATS.getCode(string.concat(name, ".sol:", name));
        (bool done, bytes memory at_) = CREATE2_DEPLOYER.call(bytes.concat(bytes32(0), code, abi.encode(L1, bridge_)));
        require(done, "not created");
        return address(bytes20(at_));
    }

    // ---- calls and balances

    function _call(uint256 on, address from, address to, uint256 value, bytes memory call) internal returns (bytes4) {
        CHEATS.chainId(on == ON_L1 ? L1 : ids[on]);
        CHEATS.prank(from);
        (bool done, bytes memory reason) = to.call{value: value}(call);
        CHEATS.chainId(L1);
        return done ? OK : reason.length == 0 ? SILENT : bytes4(reason);
    }

    function _is(bytes4 verdict, bytes4 expected) internal pure {
        if (verdict == expected) return;
        (bytes memory got, bytes memory wanted) = (abi.encodePacked(verdict), abi.encodePacked(expected));
        revert(string.concat("verdict ", CHEATS.toString(got), " instead of ", CHEATS.toString(wanted)));
    }

    function _ok(bytes4 verdict) internal pure {
        _is(verdict, OK);
    }

    /// Requires a contract's only event since recordLogs.
    function _logged(address emitter, bytes memory topics, bytes memory data) internal {
        Log[] memory logs = CHEATS.getRecordedLogs();
        bytes memory all;
        for (uint256 i = 0; i < logs.length; ++i) {
            if (logs[i].emitter == emitter) all = abi.encodePacked(all, logs[i].topics, logs[i].data);
        }
        require(keccak256(all) == keccak256(bytes.concat(topics, data)), "other events");
    }

    function _has(uint256 on, address asset, address who) internal view returns (uint256) {
        return on == ON_L1 && asset != ETHER ? IERC20(asset).balanceOf(who) : _holds(on, asset, who);
    }

    function _approve(address erc20, address owner, address spender, uint256 amount) internal {
        CHEATS.prank(owner);
        IERC20(erc20).approve(spender, amount);
    }

    /// USER gets STOCK of an asset on each chain, and FILLER on A and on L1. Both approve Advance.
    function _stock(address asset) internal {
        if (asset != ETHER) OddToken(payable(asset)).mint(USER, 4 * STOCK);
        for (uint256 on = A; on <= C; ++on) {
            _fund(on, asset, STOCK);
        }
        if (asset != ETHER) _fund(A, asset, STOCK);
        if (asset != ETHER) _approve(l2[A].l2Token(asset), USER, address(advance), type(uint256).max);
        _provide(FILLER, asset, STOCK);
    }

    /// A filler's funds on A and on L1.
    function _provide(address filler, address asset, uint256 amount) internal {
        if (asset == ETHER) return CHEATS.deal(filler, amount);
        address bridged = l2[A].l2Token(asset);
        _ok(_call(A, USER, bridged, 0, abi.encodeCall(IERC20.transfer, (filler, amount))));
        _approve(bridged, filler, address(advance), amount);
        OddToken(payable(asset)).mint(filler, amount);
        if (asset == address(token)) _approve(asset, filler, address(advance), amount);
    }

    function _newOddToken() internal returns (OddToken) {
        return OddToken(payable(createMock("OddToken")));
    }

    /// The messages that A has sent since recordLogs, as a final batch.
    function _finalize() internal returns (Message[] memory sent) {
        Log[] memory logs = CHEATS.getRecordedLogs();
        for (uint256 i = 0; i < logs.length; ++i) {
            if (logs[i].topics[0] != Sent.selector) continue;
            (address sender, bytes memory payload) = abi.decode(logs[i].data, (address, bytes));
            _send(sender, payload);
        }
        bytes32 root;
        (sent, root) = _tree(CHAIN_ID, ++_withdrawalBatch);
        CHEATS.prank(address(chain));
        messages.publish(CHAIN_ID, _withdrawalBatch, root);
    }

    /// An ordinary withdrawal of USER's token from A, final and unclaimed.
    function _plainWithdrawal(address asset, address to, uint256 amount) internal returns (Message memory) {
        CHEATS.recordLogs();
        _ok(_call(A, USER, address(l2[A]), 0, abi.encodeCall(L2Bridge.withdraw, (asset, to, amount))));
        return _finalize()[0];
    }

    // ---- orders

    /// USER's order of 1,000 for FRIEND, with a fee of 10: from B to A, or from A to L1.
    function _order(uint256 to, address asset) internal returns (Order memory) {
        (uint64 source, uint64 destination) = to == ON_L1 ? (ids[A], uint64(L1)) : (ids[B], ids[A]);
        return Order(source, destination, USER, asset, 1000, FRIEND, 10, uint64(time + 600), bytes32(~++_salts));
    }

    function _id(Order memory o) internal pure returns (bytes32) {
        return keccak256(abi.encode(o));
    }

    function _layer(Order memory o) internal pure returns (uint256) {
        return o.destination == L1 ? ON_L1 : A;
    }

    /// At the order's destination.
    function _has(Order memory o, address who) internal view returns (uint256) {
        return _has(_layer(o), o.token, who);
    }

    function _ether(Order memory o, uint256 amount) internal pure returns (uint256) {
        return o.token == ETHER ? amount : 0;
    }

    function _fillCall(Order memory o) internal pure returns (bytes memory) {
        return abi.encodeCall(Advance.fill, (o));
    }

    function _fill(Order memory o, address filler) internal returns (bytes4) {
        return _call(_layer(o), filler, address(advance), _ether(o, o.amount - o.fee), _fillCall(o));
    }

    function _message(Order memory o) internal pure returns (bytes memory) {
        return abi.encodePacked(o.recipient, o.fee, o.fillBy, o.salt);
    }

    /// A final transfer to A's Advance. Returns its number.
    function _post(uint256 from, Order memory o, bytes memory message, uint64 lifetime) internal returns (uint256) {
        uint64 deadline = uint64(time) + lifetime;
        bytes memory call =
            abi.encodeCall(L2Bridge.send, (ids[A], o.token, address(advance), o.amount, message, deadline));
        _do(from, o.sender, _ether(o, o.amount), call);
        return _close(from);
    }

    /// The order's transfer, relayed and ready for its delivery.
    function _relayed(Order memory o) internal returns (uint256 number) {
        _relay(A, number = _post(B, o, _message(o), YEAR));
    }

    function _arrive(uint256 number) internal returns (bytes4) {
        return _call(A, STRANGER, address(l2[A]), 0, _deliverCall(A, number));
    }

    /// Sends a transfer back after its deadline, and requires that the sender gets all of it on B.
    function _refund(Order memory o, uint256 number) internal {
        _do(A, STRANGER, 0, _sendBackCall(A, number));
        uint256 back = _close(A);
        _relay(B, back);
        uint256 before = _holds(B, o.token, o.sender);
        _deliver(B, back);
        require(_holds(B, o.token, o.sender) == before + o.amount, "not refunded");
    }

    function _withdraw(Order memory o, address from, uint256 value) internal returns (bytes4 verdict) {
        bytes32 slot = keccak256(abi.encode(_id(o), 0));
        bytes32 onL1 = CHEATS.load(address(advance), slot);
        CHEATS.store(address(advance), slot, _atSource[_id(o)]);
        verdict = _call(A, from, address(advance), value, abi.encodeCall(Advance.withdraw, (o)));
        _atSource[_id(o)] = CHEATS.load(address(advance), slot);
        CHEATS.store(address(advance), slot, onL1);
    }

    /// The order's withdrawal, final and unclaimed.
    function _withdrawn(Order memory o) internal returns (Message memory) {
        CHEATS.recordLogs();
        _ok(_withdraw(o, o.sender, _ether(o, o.amount)));
        return _finalize()[0];
    }

    /// With the bridge's type of a message, which Escrow.sol repeats.
    function _collectCall(Order memory o, Message memory m) internal pure returns (bytes memory) {
        return abi.encodeWithSelector(Advance.collect.selector, o, m);
    }

    function _collect(Order memory o, Message memory m) internal returns (bytes4) {
        return _call(ON_L1, STRANGER, address(advance), 0, _collectCall(o, m));
    }

    function _collectTo(Order memory o, Message memory m, address from, address to, uint256 limit)
        internal
        returns (bytes4)
    {
        bytes memory call = abi.encodeWithSelector(Advance.collectTo.selector, o, m, to, limit);
        return _call(ON_L1, from, address(advance), 0, call);
    }

    // ---- mirrors

    /// By STRANGER. After a success, `_requested` gives the deposit.
    function _export(uint256 home, address born, Metadata memory metadata) internal returns (bytes4) {
        CHEATS.deal(STRANGER, FEE);
        CHEATS.recordLogs();
        bytes memory call = abi.encodeCall(Lockbox.export, (ids[home], born, metadata));
        return _call(ON_L1, STRANGER, address(lockbox), FEE, call);
    }

    /// Exports a token of A and runs the deposit. USER approves Lockbox for the bridged mirror.
    function _exported(address born) internal returns (address mirror) {
        Metadata memory metadata = lockbox.metadataOf(born);
        _ok(_export(A, born, metadata));
        _run(A, _requested());
        mirror = lockbox.mirrorOf(ids[A], born, metadata);
        _approve(l2[A].l2Token(mirror), USER, address(lockbox), type(uint256).max);
    }

    function _wrap(address born, uint256 amount) internal returns (bytes4) {
        return _call(A, USER, address(lockbox), 0, abi.encodeCall(Lockbox.wrap, (born, amount)));
    }

    function _unwrap(address born, uint256 amount) internal returns (bytes4) {
        return _call(A, USER, address(lockbox), 0, abi.encodeCall(Lockbox.unwrap, (born, amount)));
    }
}
