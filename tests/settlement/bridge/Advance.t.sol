// SPDX-License-Identifier: Apache-2.0
// solc: unoptimized
pragma solidity 0.8.37;

import {IERC20Errors} from "@openzeppelin/contracts/interfaces/draft-IERC6093.sol";
import {SafeERC20} from "@openzeppelin/contracts/token/ERC20/utils/SafeERC20.sol";
import {Gateway} from "../../../settlement/contracts/bridge/Gateway.sol";
import {IBridge, Message} from "../../../settlement/contracts/bridge/IBridge.sol";
import {IL2Bridge} from "../../../settlement/contracts/bridge/IL2Bridge.sol";
import {L2Bridge} from "../../../settlement/contracts/bridge/L2Bridge.sol";
import {Metadata} from "../../../settlement/contracts/bridge/L2Token.sol";
import {createdBy} from "../../../settlement/contracts/bridge/Transfer.sol";
import {Advance, Order} from "../../../settlement/contracts/pinned/Advance.sol";
import {Escrow} from "../../../settlement/contracts/pinned/Escrow.sol";
import {EveryLayer} from "../../../settlement/contracts/pinned/EveryLayer.sol";
import {CHEATS} from "../l1/Cheats.sol";
import {Caller, OddToken, createMock} from "./Mocks.sol";
import {PinnedWorld} from "./PinnedWorld.sol";

/// Unless a test says otherwise, an order is of 1,000 with a fee of 10.
contract AdvanceTest is PinnedWorld {
    uint256 private constant ALL = type(uint256).max;
    address private constant ELSEWHERE = address(0xe15e);

    OddToken private odd;
    Caller private caller;

    function setUp() external {
        _equip();
        (odd, caller) = (_newOddToken(), Caller(payable(createMock("Caller"))));
        _stock(ETHER);
        _stock(address(token));
        _stock(address(odd));
    }

    /// Runs the test for ether, then for a token.
    function _forBothAssets(uint256 to, function(Order memory) test) private {
        uint256 start = CHEATS.snapshotState();
        test(_order(to, ETHER));
        require(CHEATS.revertToState(start), "no snapshot");
        test(_order(to, address(token)));
    }

    function _forAllKinds(function(Order memory) test) private {
        uint256 start = CHEATS.snapshotState();
        _forBothAssets(A, test);
        require(CHEATS.revertToState(start), "no snapshot");
        _forBothAssets(ON_L1, test);
    }

    /// What the recipient has, and how FILLER's balance has changed. Advance must have nothing.
    function _balances(Order memory o, uint256 recipient, int256 filler) private view {
        require(_has(o, o.recipient) == recipient, "the recipient's balance");
        require(int256(_has(o, FILLER)) - int256(STOCK) == filler, "the filler's balance");
        require(_has(A, o.token, address(advance)) + _has(o, address(advance)) == 0, "Advance's balance");
    }

    /// The whole ordinary way of a transfer or withdrawal, which ends after `fillBy`.
    function _ordinary(Order memory o) private {
        if (_layer(o) == A) return _ok(_arrive(_relayed(o)));
        Message memory m = _withdrawn(o);
        _wait(601);
        _ok(_collect(o, m));
    }

    function _escrow(Order memory o) private view returns (address) {
        return advance.escrowOf(_id(o));
    }

    // ---- transfers and withdrawals alike

    /// The fill comes first, as when the source has dropped the order's block and runs its transaction again.
    function test_a_filler_pays_at_once_and_is_repaid_with_the_fee() external {
        _forAllKinds(_filled);
    }

    function _filled(Order memory o) private {
        CHEATS.recordLogs();
        _ok(_fill(o, FILLER));
        _logged(address(advance), abi.encode(Advance.Filled.selector, _id(o), FILLER, FRIEND), abi.encode(990));
        _balances(o, 990, -990);
        _is(_fill(o, FILLER), Advance.OrderUsed.selector);
        _ordinary(o);
        _logged(address(advance), abi.encode(Advance.Settled.selector, _id(o), FILLER), "");
        _balances(o, 990, 10);
        (address payee, bool settled) = advance.orders(_id(o));
        require(_layer(o) == A ? payee == address(0) && settled : payee == FILLER && !settled, "the record");
    }

    function test_without_a_filler_the_recipient_gets_all_and_no_fill_follows() external {
        _forAllKinds(_unfilled);
    }

    function _unfilled(Order memory o) private {
        _ordinary(o);
        _is(_fill(o, FILLER), _layer(o) == A ? Advance.OrderUsed.selector : Advance.FillTooLate.selector);
        _balances(o, 1000, 0);
    }

    function test_fill_by_is_the_last_second_for_a_fill() external {
        _forAllKinds(_late);
    }

    function _late(Order memory o) private {
        o.fillBy = uint64(time - 1);
        _is(_fill(o, FILLER), Advance.FillTooLate.selector);
        o.fillBy = uint64(time);
        _ok(_fill(o, FILLER));
    }

    function test_a_fill_with_one_field_changed_is_not_repaid() external {
        _forAllKinds(_changed);
    }

    function _changed(Order memory o) private {
        for (uint256 field = 0; field < 9; ++field) {
            Order memory other = abi.decode(abi.encode(o), (Order));
            assembly ("memory-safe") {
                let place := add(other, mul(field, 32))
                mstore(place, add(mload(place), 1))
            }
            if (field == 3) other.token = address(odd);
            bytes4 verdict =
                _call(_layer(o), FILLER, address(advance), _ether(other, other.amount - other.fee), _fillCall(other));
            _is(verdict, field == 1 ? Advance.OtherOrder.selector : OK);
        }
        (uint256 recipient, uint256 filler) = (_has(o, FRIEND), _has(o, FILLER));
        _ordinary(o);
        _balances(o, recipient + 1000, int256(filler) - int256(STOCK));
    }

    function test_a_fill_needs_a_well_formed_order_and_its_exact_price() external {
        _forAllKinds(_malformed);
    }

    function _malformed(Order memory o) private {
        CHEATS.deal(FILLER, STOCK);
        uint256 on = _layer(o);
        _is(_call(on, FILLER, address(advance), _ether(o, 990) + 1, _fillCall(o)), Advance.WrongValue.selector);
        _is(_call(on, FILLER, address(advance), 989, _fillCall(o)), Advance.WrongValue.selector);
        if (o.token != ETHER) _is(_fill(o, STRANGER), IERC20Errors.ERC20InsufficientAllowance.selector);
        o.fee = 1000;
        _is(_fill(o, FILLER), Advance.BadOrder.selector);
        (o.fee, o.recipient) = (999, address(0));
        _is(_fill(o, FILLER), Advance.NoRecipient.selector);
        o.recipient = address(advance);
        _is(_fill(o, FILLER), Advance.NoRecipient.selector);
        (o.recipient, o.source) = (FRIEND, o.destination);
        _is(_fill(o, FILLER), Advance.OtherOrder.selector);
        (o.source, o.token) = (ids[C], address(0xdead));
        _is(_fill(o, FILLER), SafeERC20.SafeERC20FailedOperation.selector);
    }

    function test_repayment_waits_while_payouts_are_frozen() external {
        (Order memory transfer, Order memory o) = (_order(A, address(token)), _order(ON_L1, address(token)));
        (uint256 number, Message memory m) = (_post(B, transfer, _message(transfer), YEAR), _withdrawn(o));
        _ok(_fill(transfer, FILLER));
        _ok(_fill(o, FILLER));
        _councilFreeze();
        bytes memory relay = abi.encodeCall(IBridge.relay, (_onL1(number), _rootOf(number)));
        _is(_call(ON_L1, USER, address(bridge), FEE, relay), IBridge.PayoutsFrozen.selector);
        _is(_collect(o, m), IBridge.PayoutsFrozen.selector);
        _wait(DAY);
        _relay(A, number);
        _ok(_arrive(number));
        _ok(_collect(o, m));
        _balances(transfer, 990, 10);
        _balances(o, 990, 10);
    }

    function test_each_function_exists_on_its_layer_only() external {
        Order memory o = _order(ON_L1, ETHER);
        Message memory m = _withdrawn(o);
        bytes[4] memory calls = [
            abi.encodeCall(Advance.withdraw, (o)),
            abi.encodeCall(Advance.receiveMessage, (0, "", "")),
            _collectCall(o, m),
            abi.encodeWithSelector(Advance.collectTo.selector, o, m, FRIEND, ALL)
        ];
        for (uint256 i = 0; i < calls.length; ++i) {
            _is(_call(i < 2 ? ON_L1 : A, USER, address(advance), 0, calls[i]), EveryLayer.WrongLayer.selector);
        }
        _is(_call(A, USER, address(advance), 1, ""), SILENT);
    }

    function test_address_and_code_are_the_same_on_every_layer() external {
        for (uint256 i = 0; i < 2; ++i) {
            string memory name = i == 0 ? "Advance" : "Lockbox";
            uint256 start = CHEATS.snapshotState();
            address onL1 = _createPinned(name, ELSEWHERE);
            bytes32 code = onL1.codehash;
            require(onL1.code.length != 0 && createdBy(onL1, 0x01).code.length != 0, "L1 has the template");
            require(CHEATS.revertToState(start), "no snapshot");
            CHEATS.chainId(ids[B]);
            require(_createPinned(name, ELSEWHERE) == onL1 && onL1.codehash == code, name);
            require(createdBy(onL1, 0x01).code.length == 0, "a chain has none");
            CHEATS.chainId(L1);
        }
    }

    // ---- between chains

    function test_an_order_that_is_sent_twice_repays_once_and_pays_the_recipient_once() external {
        _forBothAssets(A, _twice);
    }

    function _twice(Order memory o) private {
        (uint256 first, uint256 second) = (_relayed(o), _relayed(o));
        _ok(_fill(o, FILLER));
        _ok(_arrive(second));
        _balances(o, 990, 10);
        _is(_arrive(second), IL2Bridge.AlreadyDelivered.selector);
        _is(_fill(o, FILLER), Advance.OrderUsed.selector);
        _ok(_arrive(first));
        _balances(o, 1990, 10);
    }

    function test_ether_that_the_recipient_refuses_is_refunded_after_the_year() external {
        Order memory o = _order(A, ETHER);
        o.recipient = address(caller);
        caller.refuse(true);
        uint256 number = _relayed(o);
        _is(_fill(o, FILLER), Advance.PaymentRefused.selector);
        _is(_arrive(number), Advance.PaymentRefused.selector);
        _wait(YEAR);
        _is(_call(A, USER, address(l2[A]), 0, _sendBackCall(A, number)), IL2Bridge.DeadlineNotPassed.selector);
        _wait(1);
        _refund(o, number);
        _balances(o, 0, 0);
    }

    function test_the_filler_loses_a_fill_whose_transfer_is_undelivered_after_the_year() external {
        _forBothAssets(A, _undelivered);
    }

    function _undelivered(Order memory o) private {
        uint256 number = _relayed(o);
        _ok(_fill(o, FILLER));
        _wait(YEAR + 1);
        _is(_arrive(number), IL2Bridge.DeadlinePassed.selector);
        _refund(o, number);
        _balances(o, 990, -990);
    }

    function test_a_payee_is_repaid_only_while_it_accepts_ether() external {
        Order memory o = _order(A, ETHER);
        uint256 number = _relayed(o);
        CHEATS.deal(address(caller), 990);
        _ok(_fill(o, address(caller)));
        caller.refuse(true);
        _is(_arrive(number), Advance.PaymentRefused.selector);
        caller.refuse(false);
        _ok(_arrive(number));
        require(address(caller).balance == 1000, "repaid");
    }

    function test_another_chain_cannot_pose_as_the_source() external {
        Order memory o = _order(A, ETHER);
        _ok(_fill(o, FILLER));
        uint256 number = _post(C, o, _message(o), YEAR);
        _relay(A, number);
        _ok(_arrive(number));
        _balances(o, 1990, -990);
        _ordinary(o);
        _balances(o, 1990, 10);
    }

    function test_a_transfer_that_arrives_before_advance_waits_for_it() external {
        Order memory o = _order(A, address(token));
        (uint256 number, bytes memory code) = (_relayed(o), address(advance).code);
        CHEATS.etch(address(advance), "");
        _is(_arrive(number), Gateway.MessageRefused.selector);
        CHEATS.etch(address(advance), code);
        _ok(_arrive(number));
        _balances(o, 1000, 0);
    }

    function test_only_the_gateway_delivers() external {
        Order memory o = _order(A, ETHER);
        bytes memory sender = abi.encodePacked(hex"0001000002", uint16(o.source), uint8(20), USER);
        bytes memory call = abi.encodeCall(Advance.receiveMessage, (0, sender, _message(o)));
        _is(_call(A, USER, address(advance), 0, call), Advance.NotTheGateway.selector);
        _is(_call(A, address(l2[A]), address(advance), 0, call), Advance.NotTheGateway.selector);
        _ok(_call(A, bridge.l2Gateway(), address(advance), 0, call));
    }

    function test_a_transfer_that_names_no_recipient_is_refunded() external {
        Order memory o = _order(A, address(token));
        bytes[4] memory wrong;
        (wrong[0], wrong[1]) = (bytes.concat(_message(o), hex"00"), new bytes(91));
        (wrong[2], wrong[3]) = (new bytes(92), abi.encodePacked(advance, new bytes(72)));
        for (uint256 i = 0; i < wrong.length; ++i) {
            uint256 number = _post(B, o, wrong[i], DAY);
            _relay(A, number);
            _is(_arrive(number), i < 2 ? Advance.BadOrder.selector : Advance.NoRecipient.selector);
            _wait(DAY + 1);
            _refund(o, number);
        }
    }

    function test_an_order_that_nobody_can_fill_still_reaches_its_recipient() external {
        Order memory o = _order(A, ETHER);
        (o.fee, o.fillBy) = (ALL, 0);
        _ordinary(o);
        _balances(o, 1000, 0);
    }

    function test_a_recipient_cannot_fill_while_it_is_paid() external {
        for (uint256 i = 0; i < 2; ++i) {
            Order memory o = _order(A, ETHER);
            o.recipient = address(caller);
            caller.callBack(address(advance), _fillCall(o));
            _ok(i == 0 ? _fill(o, FILLER) : _arrive(_relayed(o)));
            _is(bytes4(caller.answer()), Advance.OrderUsed.selector);
        }
    }

    function test_a_recipient_that_delivers_during_the_fill_repays_the_filler() external {
        Order memory o = _order(A, ETHER);
        o.recipient = address(caller);
        caller.callBack(address(l2[A]), _deliverCall(A, _relayed(o)));
        _ok(_fill(o, FILLER));
        _balances(o, 990, 10);
    }

    function test_a_fee_of_the_token_on_l1_does_not_touch_a_transfer() external {
        odd.behave(10, OddToken.Answer.True);
        _filled(_order(A, address(odd)));
    }

    /// The source is any chain, so its transfer and its relay are made here.
    function testFuzz_the_delivery_repays_whatever_fill_accepts(Order memory o, bool isToken) external {
        (o.destination, o.token) = (ids[A], isToken ? address(token) : ETHER);
        o.amount = o.amount % STOCK + 1;
        o.fee %= o.amount;
        if (o.fillBy < time) o.fillBy += uint64(time);
        bytes4 verdict = _fill(o, FILLER);
        if (o.source == o.destination) return _is(verdict, Advance.OtherOrder.selector);
        if (o.recipient == address(0) || o.recipient == address(advance)) {
            return _is(verdict, Advance.NoRecipient.selector);
        }
        if (!isToken && verdict == Advance.PaymentRefused.selector) return;
        _ok(verdict);

        bytes memory head = abi.encodePacked(hex"04", o.destination, o.token, o.amount, o.amount, o.sender);
        _send(address(l2[A]), abi.encodePacked(head, advance, SOON, _message(o)));
        (Message[] memory sent, bytes32 root) = _tree(o.source, 1);
        bytes memory call = abi.encodeCall(
            L2Bridge.finalizeRelay, (o.source, o.token, o.amount, Metadata(0, 0, 0), abi.encodePacked(uint64(1), root))
        );
        CHEATS.deal(l2[A].counterpart(), o.amount);
        _ok(_call(A, l2[A].counterpart(), address(l2[A]), _ether(o, o.amount), call));
        uint256 before = _has(o, FILLER);
        _ok(_call(A, STRANGER, address(l2[A]), 0, abi.encodeCall(L2Bridge.deliver, (sent[0]))));
        require(_has(o, FILLER) == before + o.amount, "not repaid");
    }

    // ---- to L1

    function test_a_withdrawal_goes_to_its_escrow_and_its_order_follows() external {
        _forBothAssets(ON_L1, _published);
    }

    function _published(Order memory o) private {
        uint256 start = CHEATS.snapshotState();
        CHEATS.recordLogs();
        _ok(_withdraw(o, USER, _ether(o, 1000)));
        _logged(address(advance), abi.encode(Advance.Ordered.selector, _id(o), USER, FRIEND), abi.encode(_escrow(o)));
        require(CHEATS.revertToState(start), "no snapshot");

        uint256 before = _has(A, o.token, USER);
        _ok(_withdraw(o, USER, _ether(o, 1000)));
        Message[] memory sent = _finalize();
        require(sent.length == 2 && sent[1].sender == address(advance), "two messages");
        require(keccak256(sent[1].payload) == _id(o) && _has(A, o.token, USER) == before - 1000, "the order");
        bridge.withdraw(sent[0]);
        require(_has(o, _escrow(o)) == 1000, "the escrow");
    }

    function test_withdraw_refuses_what_could_not_be_collected_or_is_not_the_callers() external {
        _forBothAssets(ON_L1, _notWithdrawn);
    }

    function _notWithdrawn(Order memory o) private {
        uint256 value = _ether(o, 1000);
        _is(_withdraw(o, FILLER, value), Advance.OtherOrder.selector);
        _is(_withdraw(o, USER, value + 1), Advance.WrongValue.selector);
        _is(_withdraw(o, USER, 999), Advance.WrongValue.selector);
        o.source = ids[B];
        _is(_withdraw(o, USER, value), Advance.OtherOrder.selector);
        (o.source, o.destination) = (ids[A], ids[B]);
        _is(_withdraw(o, USER, value), Advance.OtherOrder.selector);
        (o.destination, o.fee) = (uint64(L1), 1000);
        _is(_withdraw(o, USER, value), Advance.BadOrder.selector);
        (o.fee, o.recipient) = (999, address(0));
        _is(_withdraw(o, USER, value), Advance.NoRecipient.selector);
        o.recipient = address(advance);
        _is(_withdraw(o, USER, value), Advance.NoRecipient.selector);
        (o.recipient, o.fillBy) = (FRIEND, uint64(time + 1 hours + 1));
        _is(_withdraw(o, USER, value), Advance.FillByTooFar.selector);
        --o.fillBy;
        _ok(_withdraw(o, USER, value));
        _is(_withdraw(o, USER, value), Advance.OrderUsed.selector);
    }

    function test_the_recipient_cannot_collect_while_a_fill_can_follow() external {
        Order memory o = _order(ON_L1, ETHER);
        Message memory m = _withdrawn(o);
        _wait(600);
        _is(_collect(o, m), Advance.StillFillable.selector);
        _is(_collectTo(o, m, FRIEND, FRIEND, ALL), Advance.StillFillable.selector);
        _ok(_fill(o, FILLER));
        _ok(_collect(o, m));
        _wait(1);
        _is(_collect(o, m), Escrow.NothingToCollect.selector);
        _balances(o, 990, 10);
    }

    /// Release 0.3's `tandem bridge claim` makes this call too.
    function test_a_strangers_claim_only_moves_the_money_into_the_escrow() external {
        _forBothAssets(ON_L1, _claimed);
    }

    function _claimed(Order memory o) private {
        Message memory m = _withdrawn(o);
        CHEATS.expectRevert(IBridge.NotTheRecipient.selector);
        bridge.withdrawTo(m, STRANGER);
        bridge.withdraw(m);
        _is(_collect(o, m), Advance.StillFillable.selector);
        _ok(_fill(o, FILLER));
        _ok(_collect(o, m));
        _is(_collect(o, m), Escrow.NothingToCollect.selector);
        _balances(o, 990, 10);
    }

    function test_one_order_cannot_collect_the_withdrawal_of_another() external {
        (Order memory o, Order memory other) = (_order(ON_L1, ETHER), _order(ON_L1, ETHER));
        Message memory m = _withdrawn(o);
        (other.recipient, other.fillBy) = (STRANGER, 0);
        _is(_collect(other, m), IBridge.NotTheRecipient.selector);
        bridge.withdraw(m);
        _is(_collect(other, m), Escrow.NothingToCollect.selector);
        other.recipient = address(0);
        _is(_collect(other, m), Advance.NoRecipient.selector);
        other.destination = ids[A];
        _is(_collect(other, m), Advance.OtherOrder.selector);
    }

    function test_only_whoever_is_due_names_another_address() external {
        for (uint256 i = 0; i < 2; ++i) {
            Order memory o = _order(ON_L1, ETHER);
            Message memory m = _withdrawn(o);
            (address due, address other) = i == 0 ? (FRIEND, FILLER) : (FILLER, FRIEND);
            if (due == FILLER) _ok(_fill(o, FILLER));
            _wait(601);
            _is(_collectTo(o, m, other, ELSEWHERE, ALL), Advance.NotTheRecipient.selector);
            _is(_collectTo(o, m, USER, ELSEWHERE, ALL), Advance.NotTheRecipient.selector);
            _is(_collectTo(o, m, due, address(0), ALL), Advance.NoRecipient.selector);
            _is(_collectTo(o, m, due, address(advance), ALL), Advance.NoRecipient.selector);
            _ok(_collectTo(o, m, due, ELSEWHERE, ALL));
            require(ELSEWHERE.balance == 1000 * (i + 1), "redirected");
        }
    }

    function test_only_advance_empties_an_escrow_and_a_later_gift_goes_to_the_payee() external {
        Order memory o = _order(ON_L1, ETHER);
        Message memory m = _withdrawn(o);
        _ok(_fill(o, FILLER));
        _ok(_collect(o, m));
        _ok(_call(ON_L1, USER, _escrow(o), 5, ""));
        bytes memory call = abi.encodeWithSelector(Escrow.release.selector, m, ETHER, STRANGER, ALL);
        _is(_call(ON_L1, STRANGER, _escrow(o), 0, call), Escrow.WrongCaller.selector);
        _ok(_collect(o, m));
        _balances(o, 990, 15);
    }

    function test_ether_that_the_recipient_refuses_waits_on_l1() external {
        Order memory o = _order(ON_L1, ETHER);
        o.recipient = address(caller);
        caller.refuse(true);
        Message memory m = _withdrawn(o);
        _is(_fill(o, FILLER), Advance.PaymentRefused.selector);
        _wait(601);
        _is(_collect(o, m), IBridge.PaymentRefused.selector);
        bridge.withdraw(m);
        _is(_collect(o, m), Escrow.PaymentRefused.selector);
        _ok(_collectTo(o, m, address(caller), ELSEWHERE, ALL));
        require(ELSEWHERE.balance == 1000, "redirected");
    }

    function test_a_recipient_that_collects_again_while_it_is_paid_gets_nothing_more() external {
        for (uint256 i = 0; i < 2; ++i) {
            Order memory o = _order(ON_L1, ETHER);
            o.recipient = address(caller);
            Message memory m = _withdrawn(o);
            if (i == 1) bridge.withdraw(m);
            _wait(601);
            caller.callBack(address(advance), _collectCall(o, m));
            _ok(_collect(o, m));
            _is(bytes4(caller.answer()), Escrow.NothingToCollect.selector);
            _balances(o, 1000 * (i + 1), 0);
        }
    }

    // ---- odd tokens on L1

    /// A final withdrawal of the odd token that nobody has filled in time.
    function _oddOrder() private returns (Order memory o, Message memory m) {
        m = _withdrawn(o = _order(ON_L1, address(odd)));
        _wait(601);
    }

    function test_a_token_that_takes_a_fee_takes_it_again_from_the_escrow() external {
        odd.behave(10, OddToken.Answer.True);
        Order memory o = _order(ON_L1, address(odd));
        _ok(_fill(o, FILLER));
        _ordinary(o);
        _balances(o, 891, 900 - 990);
        Message memory m;
        (o, m) = _oddOrder();
        bridge.withdraw(m);
        _ok(_collect(o, m));
        _balances(o, 891 + 810, 900 - 990);
    }

    function test_a_fee_on_top_needs_a_limit_after_a_strangers_claim() external {
        odd.chargeOnTop(3);
        (Order memory o, Message memory m) = _oddOrder();
        bridge.withdraw(m);
        _is(_collect(o, m), Escrow.PaymentRefused.selector);
        _is(_collectTo(o, m, FRIEND, FRIEND, 0), Escrow.NothingToCollect.selector);
        _ok(_collectTo(o, m, FRIEND, FRIEND, 997));
        _balances(o, 997, 0);
    }

    function test_a_gift_that_cannot_be_passed_on_does_not_block_the_withdrawal() external {
        odd.chargeOnTop(3);
        (Order memory o, Message memory m) = _oddOrder();
        odd.mint(_escrow(o), 1);
        _ok(_collect(o, m));
        _balances(o, 1000, 0);
    }

    function test_a_token_that_refuses_the_escrow_is_paid_past_it() external {
        (Order memory o, Message memory m) = _oddOrder();
        odd.bar(_escrow(o));
        CHEATS.expectRevert(IBridge.PaymentRefused.selector);
        bridge.withdraw(m);
        _ok(_collect(o, m));
        _balances(o, 1000, 0);
    }

    function test_a_fill_believes_a_tokens_answer_and_an_escrow_its_balance() external {
        (Order memory o, Message memory m) = _oddOrder();
        Order memory open = _order(ON_L1, address(odd));
        bridge.withdraw(m);
        odd.behave(0, OddToken.Answer.False);
        _is(_fill(open, FILLER), SafeERC20.SafeERC20FailedOperation.selector);
        _is(_collect(o, m), Escrow.PaymentRefused.selector);
        odd.behave(0, OddToken.Answer.TrueWithoutMoving);
        _is(_collect(o, m), Escrow.PaymentRefused.selector);
        odd.behave(0, OddToken.Answer.FalseAfterMoving);
        _is(_fill(open, FILLER), SafeERC20.SafeERC20FailedOperation.selector);
        _ok(_collectTo(o, m, FRIEND, FRIEND, 400));
        odd.behave(0, OddToken.Answer.Nothing);
        _ok(_collect(o, m));
        _ok(_fill(open, FILLER));
        _balances(o, 1990, -990);
    }

    function test_a_token_that_calls_back_neither_fills_nor_collects_twice() external {
        Order memory o = _order(ON_L1, address(odd));
        Message memory m = _withdrawn(o);
        bridge.withdraw(m);
        odd.callBack(address(advance), _fillCall(o));
        _ok(_fill(o, FILLER));
        _is(bytes4(odd.answer()), Advance.OrderUsed.selector);
        odd.callBack(address(advance), _collectCall(o, m));
        _ok(_collect(o, m));
        _is(bytes4(odd.answer()), Escrow.NothingToCollect.selector);
        _balances(o, 990, 10);
    }

    // ---- whole transactions, which tests/settlement/l1/gas.txt records

    /// The dearest case of each: a recipient that has nothing yet, a limited approval, a new escrow, and a batch's
    /// first claim. With `collect`, a withdrawal's budget is what its fill has left.
    /// forge-config: default.isolate = true
    function test_gas_of_orders() external {
        for (uint160 i = 0; i < 4; ++i) {
            Order memory o = _order(i < 2 ? A : ON_L1, i % 2 == 0 ? ETHER : address(token));
            (o.amount, o.fee, o.recipient) =
            (1.234567 ether, 0.000617 ether, address(bytes20(keccak256(abi.encode(i)))));
            string memory asset = o.token == ETHER ? "ether" : "token";
            Message memory m;
            if (i >= 2) m = _withdrawn(o);
            _ok(_fill(o, FILLER));
            uint256 gas = _spent(string.concat(i < 2 ? "fill " : "fill L1 ", asset), 100_000);
            if (i < 2) continue;
            _ok(_collect(o, m));
            _spent(string.concat("collect ", asset), 300_000 - gas);
        }
    }
}
