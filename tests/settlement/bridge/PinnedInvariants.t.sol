// SPDX-License-Identifier: Apache-2.0
// solc: unoptimized
pragma solidity 0.8.37;

import {IERC20} from "@openzeppelin/contracts/token/ERC20/IERC20.sol";
import {Message} from "../../../settlement/contracts/bridge/IBridge.sol";
import {Order} from "../../../settlement/contracts/pinned/Advance.sol";
import {Lockbox} from "../../../settlement/contracts/pinned/Lockbox.sol";
import {Campaign} from "../l1/Campaign.sol";
import {CHEATS, createFrom} from "../l1/Cheats.sol";
import {OddToken} from "./Mocks.sol";
import {PinnedWorld} from "./PinnedWorld.sol";

/// Senders, two fillers for each order, and strangers who deliver, claim and collect at any time. Every order has its
/// own recipient and fillers, so their balances show what it has paid. Nothing is read from Advance's records.
contract Orders is PinnedWorld {
    enum Outcome {
        Repaid,
        RepaidOnL1,
        Unfilled,
        UnfilledOnL1,
        SecondDelivery,
        FillRefused,
        Refunded,
        FromEscrow
    }

    struct Transit {
        uint256 number;
        uint256 deadline;
        bool spent;
    }

    struct Tracked {
        Order order;
        bool refuses; // its recipient takes no ether
        address payee;
        uint256 fills;
        uint256 payments; // ordinary ones
        Transit[] transits;
        Message withdrawal;
        bool claimed;
    }

    /// A bit for each Outcome that has happened.
    uint256 public reached;
    Tracked[] private _all;

    constructor() {
        _equip();
        _stock(ETHER);
        _stock(address(token));
    }

    function _reach(Outcome outcome) private {
        reached |= 1 << uint256(outcome);
    }

    function _filler(Order memory o, uint256 which) private pure returns (address) {
        return address(uint160(o.recipient) + 1 + uint160(which % 2));
    }

    /// Most steps concern the newest order, so that a dozen take it to its end.
    function step(uint256 seed) external {
        bytes32 r = keccak256(abi.encode(seed, _all.length, time));
        _wait(1);
        uint256 action = uint8(r[0]) % 16;
        if (_all.length == 0 || action < 2) return _place(r);
        Tracked storage t = _all[uint8(r[1]) < 192 ? _all.length - 1 : uint8(r[2]) % _all.length];
        bool onL1 = _layer(t.order) == ON_L1;
        if (action < 6) _tryFill(t, uint8(r[3]));
        else if (action < 8) _wait(uint8(r[3]) < 64 ? DAY : 600);
        else if (action < 10) onL1 ? _claim(t) : _sendAgain(t);
        else onL1 ? _tryCollect(t) : _tryDeliver(t, t.transits[uint8(r[3]) % t.transits.length]);
    }

    function _place(bytes32 r) private {
        Order memory o = _order(r[1] & 0x01 == 0 ? A : ON_L1, r[2] & 0x01 == 0 ? ETHER : address(token));
        o.amount = uint256(uint16(bytes2(r << 24))) + 1;
        (o.fee, o.recipient) = (uint8(r[5]) % o.amount, address(bytes20(keccak256(abi.encode(o.salt)))));
        _provide(_filler(o, 0), o.token, o.amount);
        _provide(_filler(o, 1), o.token, o.amount);
        Tracked storage t = _all.push();
        (t.order, t.refuses) = (o, o.token == ETHER && uint8(r[6]) < 48);
        if (t.refuses) CHEATS.etch(o.recipient, hex"5f5ffd");
        if (_layer(o) == A) _sendAgain(t);
        else t.withdrawal = _withdrawn(o);
    }

    function _sendAgain(Tracked storage t) private {
        _wait(100); // the inbox drains
        uint256 number = _post(B, t.order, _message(t.order), DAY);
        t.transits.push(Transit(number, time + DAY, false));
        _relay(A, number);
    }

    function _claim(Tracked storage t) private {
        if (!t.claimed) bridge.withdraw(t.withdrawal);
        t.claimed = true;
    }

    function _tryFill(Tracked storage t, uint256 which) private {
        address filler = _filler(t.order, which);
        // The payee could not afford a second fill.
        if (filler == t.payee) filler = _filler(t.order, which + 1);
        if (_fill(t.order, filler) != OK) return _reach(Outcome.FillRefused);
        require(t.payments == 0, "filled after the ordinary payment");
        t.payee = filler;
        ++t.fills;
    }

    function _tryDeliver(Tracked storage t, Transit storage x) private {
        bool done = _arrive(x.number) == OK;
        require(done == (!x.spent && time <= x.deadline && !t.refuses), "a delivery's verdict");
        if (done) {
            _reach(t.payments != 0 ? Outcome.SecondDelivery : t.fills != 0 ? Outcome.Repaid : Outcome.Unfilled);
            x.spent = true;
            ++t.payments;
        } else if (!x.spent && time > x.deadline) {
            _wait(100);
            _refund(t.order, x.number);
            _reach(Outcome.Refunded);
            x.spent = true;
        }
    }

    function _tryCollect(Tracked storage t) private {
        bool done = _collect(t.order, t.withdrawal) == OK;
        bool due = t.fills != 0 || time > t.order.fillBy;
        require(done == (due && t.payments == 0 && !t.refuses), "a collect's verdict");
        if (!done) return;
        _reach(t.claimed ? Outcome.FromEscrow : t.fills != 0 ? Outcome.RepaidOnL1 : Outcome.UnfilledOnL1);
        t.claimed = true;
        ++t.payments;
    }

    function check() external view {
        uint256 held = _has(A, address(token), address(advance)) + token.balanceOf(address(advance));
        require(held + address(advance).balance == 0, "Advance keeps something");
        for (uint256 i = 0; i < _all.length; ++i) {
            Tracked storage t = _all[i];
            Order memory o = t.order;
            require(t.fills <= 1, "filled twice");
            uint256 advanced = t.fills * (o.amount - o.fee);
            uint256 repaid = t.payments == 0 ? 0 : t.fills * o.amount;
            require(_has(o, o.recipient) == advanced + t.payments * o.amount - repaid, "the recipient's balance");
            if (t.fills != 0) require(_has(o, t.payee) == o.amount - advanced + repaid, "the payee's balance");
        }
    }
}

/// USER wraps and unwraps a token that changes its fee and calls back, and takes its mirror to B, to L1 and home again.
contract Mirrors is PinnedWorld {
    enum Outcome {
        WrappedWithFee,
        Unwrapped,
        UnwrapRefused,
        Returned,
        ExportedAgain
    }

    /// A bit for each Outcome that has happened.
    uint256 public reached;
    OddToken private _born;
    address private _mirror;

    constructor() {
        _equip();
        _born = _newOddToken();
        _born.mint(USER, STOCK);
        _born.mint(address(_born), STOCK);
        _mirror = _exported(address(_born));
        _approve(_mirror, USER, address(bridge), type(uint256).max);
    }

    function _reach(Outcome outcome) private {
        reached |= 1 << uint256(outcome);
    }

    function step(uint256 seed) external {
        bytes32 r = keccak256(abi.encode(seed, time));
        _wait(100); // the inbox drains
        (uint256 action, uint256 amount) = (uint8(r[0]) % 8, uint256(uint8(r[1])) + 1);
        uint256 held = _holds(A, _mirror, USER);
        _born.behave(uint8(r[2]) % 3 * 10, OddToken.Answer.True);
        bytes4 again = r[3] & 0x01 == 0 ? Lockbox.wrap.selector : Lockbox.unwrap.selector;
        _born.callBack(address(lockbox), abi.encodeWithSelector(again, _born, amount));
        if (action < 3 || held == 0) {
            _ok(_wrap(address(_born), amount));
            if (_holds(A, _mirror, USER) < held + amount) _reach(Outcome.WrappedWithFee);
        } else if (action < 5) {
            require((_unwrap(address(_born), amount) == OK) == (amount <= held), "an unwrap's verdict");
            _reach(amount <= held ? Outcome.Unwrapped : Outcome.UnwrapRefused);
        } else {
            _travel(action, amount % held + 1);
        }
    }

    function _travel(uint256 action, uint256 amount) private {
        if (action == 5) {
            _do(A, USER, 0, _sendCall(B, _mirror, USER, amount, ""));
            uint256 number = _close(A);
            _relay(B, number);
            return _deliver(B, number);
        }
        bridge.withdraw(_plainWithdrawal(_mirror, action == 6 ? USER : address(lockbox), amount));
        if (action == 7) {
            _exported(address(_born));
            _reach(Outcome.ExportedAgain);
        } else if (amount > 1) {
            _fund(A, _mirror, amount / 2);
            _reach(Outcome.Returned);
        }
    }

    function check() external view {
        uint256 outside = SUPPLY - _holds(A, _mirror, address(lockbox));
        uint256 users = _holds(A, _mirror, USER) + _holds(B, _mirror, USER) + IERC20(_mirror).balanceOf(USER);
        require(users == outside && IERC20(_mirror).totalSupply() == SUPPLY, "the mirror's sum");
        require(_born.balanceOf(address(lockbox)) >= outside, "a mirror without backing");
    }
}

abstract contract PinnedCampaign is Campaign {
    function _begin(string memory name) internal {
        target = createFrom(CHEATS.getCode(string.concat("PinnedInvariants.t.sol:", name)));
    }

    /// Runs of the campaign's length must reach the outcomes 0 to `last`. Both targets have the same functions.
    function _reachAll(uint256 runs, uint256 last) internal {
        Orders world = Orders(payable(target));
        uint256 reached;
        for (uint256 run = 0; run < runs; ++run) {
            uint256 start = CHEATS.snapshotState();
            for (uint256 i = 0; i < 12; ++i) {
                world.step(12 * run + i);
                world.check();
            }
            reached |= world.reached();
            require(CHEATS.revertToState(start), "no snapshot");
        }
        require(reached == (2 << last) - 1, CHEATS.toString(reached));
    }
}

/// forge-config: default.invariant.fail-on-revert = true
contract OrderInvariants is PinnedCampaign {
    function setUp() external {
        _begin("Orders");
    }

    /// Advance keeps nothing, and an id is filled at most once and never after the ordinary payment. The recipient is
    /// paid or the sender refunded. A fill whose order arrives in time is repaid exactly once.
    function invariant_13_14_and_15_orders() external view {
        Orders(payable(target)).check();
    }

    function test_short_random_runs_reach_every_outcome() external {
        _reachAll(30, uint256(type(Orders.Outcome).max));
    }
}

/// forge-config: default.invariant.fail-on-revert = true
contract MirrorInvariants is PinnedCampaign {
    function setUp() external {
        _begin("Mirrors");
    }

    /// Lockbox holds at least as much of a token as there is of its mirror in other hands.
    function invariant_16_mirrors() external view {
        Mirrors(payable(target)).check();
    }

    function test_short_random_runs_reach_every_outcome() external {
        _reachAll(5, uint256(type(Mirrors.Outcome).max));
    }
}
