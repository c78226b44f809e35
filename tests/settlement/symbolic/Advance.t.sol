// SPDX-License-Identifier: Apache-2.0
// solc: unoptimized
pragma solidity 0.8.37;

import {Clones} from "@openzeppelin/contracts/proxy/Clones.sol";
import {Message} from "../../../settlement/contracts/bridge/IBridge.sol";
import {createdBy} from "../../../settlement/contracts/bridge/Transfer.sol";
import "./Checks.sol";

/// As in Advance.sol, which this profile would compile a second time if it were imported.
struct Order {
    uint64 source;
    uint64 destination;
    address sender;
    address token;
    uint256 amount;
    address recipient;
    uint256 fee;
    uint64 fillBy;
    bytes32 salt;
}

interface IAdvance {
    function fill(Order calldata order) external payable;
    function receiveMessage(bytes32, bytes calldata sender, bytes calldata message) external payable returns (bytes4);
    function withdraw(Order calldata order) external payable;
    function collect(Order calldata order, Message calldata message) external;
    function collectTo(Order calldata order, Message calldata message, address to, uint256 limit) external;
    function release(Message calldata message, address token, address to, uint256 limit) external; // an escrow's
    function orders(bytes32 id) external view returns (address payee, bool settled);
    function escrowOf(bytes32 id) external view returns (address);
}

/// The bridge or a token. It counts the payments that it is asked for, and keeps the last.
contract Payments {
    uint256 public count;
    address public to;
    uint256 public amount;

    function spent(uint64, uint64, uint64) external pure returns (uint256) {
        return any(1, "spent");
    }

    function withdrawTo(Message calldata, address to_) external {
        transfer(to_, 0);
    }

    function balanceOf(address) external pure returns (uint256) {
        return any(256, "balance");
    }

    function transfer(address to_, uint256 amount_) public returns (bool) {
        (count, to, amount) = (count + 1, to_, amount_);
        return true;
    }

    function transferFrom(address, address to_, uint256 amount_) external returns (bool) {
        return transfer(to_, amount_);
    }
}

/// The gateway, the system contracts and the L2 bridge, which accept every call.
contract Services {
    address private _token;
    uint256 private _amount;

    function attach(address token, uint256 amount) external {
        (_token, _amount) = (token, amount);
    }

    /// Also the answer to `attached`.
    fallback(bytes calldata) external payable returns (bytes memory) {
        return abi.encode(_token, _amount);
    }
}

/// Properties 23 to 25.
///
/// 23. An id is filled at most once, and never after the ordinary payment. `fill` needs an id without a record and
///     leaves one, and no call removes one. A delivery leaves one too. A collect needs a payee or a time after `fillBy`,
///     and `fill` refuses both.
/// 24. If the gateway hands over the transfer of an order that `fill` has accepted, that succeeds, and gives its payee
///     the whole amount. No other call changes a payee, so any may come in between.
/// 25. An escrow's money goes only to whoever is due, or where that account says.
///
/// The token and whoever gets ether have fixed names, and accept their payments. Gateway.sol is not part of the proof:
/// the sender is written here, with a chain id of each length.
contract AdvanceChecks is Checks {
    uint64 private constant L1 = 1;
    uint160 private constant ALIAS = uint160(0x1111000000000000000000000000000000001111);
    address private constant FILLER = address(0xf111);
    address private constant ELSEWHERE = address(0xe15e);

    IAdvance private advance;
    Payments private bridge;
    Payments private token;
    Payments private bridged;
    address private gateway;

    // One id, which stands for all.
    bytes32 private anyId;
    address private anyPayee;
    bool private anySettled;

    function setUp() public {
        (bridge, token) = (new Payments(), new Payments());
        CHEATS.chainId(CHAIN_ID);
        advance = IAdvance(_create("Advance", abi.encode(L1, bridge)));
        SYMBOLS.enableSymbolicStorage(address(advance));
        // halmos does not give a new contract its true address.
        bytes memory code = bytes.concat(_code("Escrow"), abi.encode(bridge));
        CHEATS.prank(address(advance));
        CHEATS.etch(createdBy(address(advance), 0x01), _createFrom(code).code);

        address l2Bridge = createdBy(address(uint160(address(bridge)) + ALIAS), 0x01);
        gateway = createdBy(l2Bridge, 0x02);
        address[4] memory services = [address(0x8001), address(0x8002), l2Bridge, gateway];
        code = address(new Services()).code;
        for (uint256 i = 0; i < services.length; ++i) {
            CHEATS.etch(services[i], code);
        }
        bytes32 salt = bytes32(uint256(uint160(address(token))));
        bridged = Payments(Clones.predictDeterministicAddress(createdBy(l2Bridge, 0x01), salt, l2Bridge));
        CHEATS.etch(address(bridged), address(token).code);

        CHEATS.warp(any(40, "now"));
        anyId = bytes32(any(256, "id"));
        (anyPayee, anySettled) = advance.orders(anyId);
    }

    // ---- 23

    function check_fill() public proven {
        bool onL1 = _choose(0, 1) == 1;
        CHEATS.chainId(onL1 ? L1 : CHAIN_ID);
        Order memory o = _order();
        (address payee, bool settled) = advance.orders(_id(o));
        _succeed(FILLER, address(advance), anyWei("value"), abi.encodeCall(IAdvance.fill, (o)));
        _expect(both(both(payee == address(0), !settled), block.timestamp <= o.fillBy));
        _writes(_id(o), FILLER, false);
        unchecked {
            _paid(o, onL1 ? token : bridged, 1, o.recipient, o.amount - o.fee);
        }
    }

    function check_receiveMessage() public proven {
        Order memory o = _order();
        o.destination = CHAIN_ID;
        address due = _due(o);
        CHEATS.assume(_deliver(o, 8, address(uint160(any(160, "caller")))));
        _writes(_id(o), address(0), true);
        _paid(o, bridged, 1, due, o.amount);
    }

    function check_withdraw() public proven {
        Order memory o = _order();
        (address payee, bool settled) = advance.orders(_id(o));
        _succeed(USER, address(advance), anyWei("value"), abi.encodeCall(IAdvance.withdraw, (o)));
        _expect(both(payee == address(0), !settled));
        _writes(_id(o), address(0), true);
    }

    // ---- 24

    function check_fill_and_its_delivery() public proven {
        Order memory o = _order();
        uint256 length = _choose(1, 8);
        o.source = uint64(any(8 * length, "source"));
        _succeed(FILLER, address(advance), anyWei("value"), abi.encodeCall(IAdvance.fill, (o)));
        CHEATS.warp(any(40, "later"));
        CHEATS.deal(FILLER, 0);
        _expect(_deliver(o, length, gateway));
        _paid(o, bridged, 2, FILLER, o.amount);
    }

    // ---- 25

    function check_collect() public proven {
        Order memory o = _order();
        address due = _due(o);
        _collects(o, USER, due, abi.encodeCall(IAdvance.collect, (o, _message())));
    }

    function check_collectTo(address caller, uint256 limit) public proven {
        Order memory o = _order();
        address due = _due(o);
        _collects(o, caller, ELSEWHERE, abi.encodeCall(IAdvance.collectTo, (o, _message(), ELSEWHERE, limit)));
        _expect(caller == due);
    }

    function check_release(address caller, uint256 limit) public proven {
        address escrow = Clones.clone(createdBy(address(advance), 0x01));
        CHEATS.deal(escrow, anyWei("held"));
        _succeed(caller, escrow, 0, abi.encodeCall(IAdvance.release, (_message(), ETHER, ELSEWHERE, limit)));
        _expect(caller == address(advance));
    }

    /// The call makes one payment, which goes to `to`, and only once no fill can follow.
    function _collects(Order memory o, address caller, address to, bytes memory call) private {
        CHEATS.chainId(L1);
        (address payee, bool settled) = advance.orders(_id(o));
        address escrow = advance.escrowOf(_id(o));
        if (_choose(0, 1) == 1) {
            CHEATS.etch(escrow, Clones.clone(createdBy(address(advance), 0x01)).code);
        }
        uint256 held = o.token == ETHER ? anyWei("held") : 0;
        CHEATS.deal(escrow, held);
        _succeed(caller, address(advance), 0, call);
        _expect(either(payee != address(0), block.timestamp > o.fillBy));
        _writes(_id(o), payee, settled);
        _expect(escrow.code.length != 0);
        if (o.token == ETHER) _expect(escrow.balance + to.balance == held);
        _expect(bridge.count() + token.count() + (escrow.balance < held ? 1 : 0) == 1);
        _expectIf(bridge.count() != 0, bridge.to() == to);
        _expectIf(token.count() != 0, token.to() == to);
    }

    // ---- what all have in common

    /// Of ether for RECIPIENT, or of the token for anybody.
    function _order() private view returns (Order memory o) {
        (o.source, o.destination) = (uint64(any(64, "source")), uint64(any(64, "destination")));
        (o.sender, o.fee) = (address(uint160(any(160, "sender"))), any(256, "fee"));
        (o.fillBy, o.salt) = (uint64(any(64, "fillBy")), bytes32(any(256, "salt")));
        if (_choose(0, 1) == 0) {
            (o.amount, o.recipient) = (anyWei("amount"), RECIPIENT);
        } else {
            (o.token, o.amount, o.recipient) = (address(token), any(256, "amount"), address(uint160(any(160, "to"))));
        }
    }

    function _message() private pure returns (Message memory m) {
        (m.chainId, m.batch, m.index) = (uint64(any(64, "chain")), uint64(any(64, "batch")), uint64(any(64, "index")));
    }

    function _id(Order memory o) private pure returns (bytes32) {
        return keccak256(abi.encode(o));
    }

    /// The payee, or else the recipient. If it gets ether, the payee is FILLER.
    function _due(Order memory o) private view returns (address) {
        (address payee,) = advance.orders(_id(o));
        if (payee == address(0)) return o.recipient;
        if (o.token != ETHER) return payee;
        CHEATS.assume(payee == FILLER);
        return FILLER;
    }

    /// As the gateway calls, with a chain id of `length` bytes. Only the gateway may succeed.
    function _deliver(Order memory o, uint256 length, address caller) private returns (bool done) {
        bytes memory source = abi.encodePacked(bytes8(o.source) << 8 * (8 - length));
        assembly {
            mstore(source, length)
        }
        bytes memory sender = abi.encodePacked(hex"00010000", uint8(length), source, uint8(20), o.sender);
        bytes memory message = abi.encodePacked(o.recipient, o.fee, o.fillBy, o.salt);
        Services(payable(gateway)).attach(o.token, o.amount);
        uint256 value = o.token == ETHER ? o.amount : 0;
        CHEATS.deal(caller, value);
        CHEATS.prank(caller);
        bytes memory answer;
        (done, answer) =
            address(advance).call{value: value}(abi.encodeCall(IAdvance.receiveMessage, (0, sender, message)));
        if (done) _expect(both(caller == gateway, bytes4(answer) == IAdvance.receiveMessage.selector));
    }

    /// The id has this record, and every other id has the one that it had.
    function _writes(bytes32 id, address payee, bool settled) private {
        (address payeeNow, bool settledNow) = advance.orders(id);
        _expect(both(payeeNow == payee, settledNow == settled));
        (payeeNow, settledNow) = advance.orders(anyId);
        _expectIf(anyId != id, both(payeeNow == anyPayee, settledNow == anySettled));
    }

    /// `to` has got the amount, by the token's `count`th payment or as its only ether. Advance has kept no ether.
    function _paid(Order memory o, Payments erc20, uint256 count, address to, uint256 amount) private {
        _expect(address(advance).balance == 0);
        if (o.token == ETHER) _expect(to.balance == amount);
        else _expect(both(erc20.count() == count, both(erc20.to() == to, erc20.amount() == amount)));
    }
}
