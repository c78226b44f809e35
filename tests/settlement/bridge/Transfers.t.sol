// SPDX-License-Identifier: Apache-2.0
// solc: unoptimized
pragma solidity 0.8.37;

import {IERC7786GatewaySource} from "@openzeppelin/contracts/interfaces/draft-IERC7786.sol";
import {Gateway} from "../../../settlement/contracts/bridge/Gateway.sol";
import {Entry, IBridge, Message} from "../../../settlement/contracts/bridge/IBridge.sol";
import {IL2Bridge} from "../../../settlement/contracts/bridge/IL2Bridge.sol";
import {L2Bridge} from "../../../settlement/contracts/bridge/L2Bridge.sol";
import {L2Token} from "../../../settlement/contracts/bridge/L2Token.sol";
import {TestReceiver} from "../../../settlement/contracts/bridge/TestReceiver.sol";
import {Transfer} from "../../../settlement/contracts/bridge/Transfer.sol";
import {Start} from "../../../settlement/contracts/chain/ChainFactory.sol";
import {Batch} from "../../../settlement/contracts/chain/IChain.sol";
import {Registry} from "../../../settlement/contracts/chain/Registry.sol";
import {CHEATS, create} from "../l1/Cheats.sol";
import {ChainsWorld} from "./ChainsWorld.sol";
import {Caller, Inbound, createMock} from "./Mocks.sol";

contract TransfersTest is ChainsWorld {
    bytes4 private constant REENTRY = bytes4(keccak256("ReentrancyGuardReentrantCall()"));

    /// A has 10 ether and 1,000 tokens.
    function _ready() private {
        if (address(chain) == address(0)) _deployNew();
        _connectChains();
        _fund(A, ETHER, 10 ether);
        _fund(A, address(token), 1000);
    }

    /// A final transfer from A to B.
    function _sent(address asset, uint256 amount) private returns (uint256) {
        _transfer(A, B, asset, amount);
        return _close(A);
    }

    function _refusedBy(address target, uint256 on, address from, uint256 value, bytes memory call, bytes4 why)
        private
    {
        (bool done, bytes memory reason) = _try(on, from, target, value, call);
        require(!done && bytes4(reason) == why, "not refused for that reason");
    }

    function _refused(uint256 on, bytes memory call, bytes4 why) private {
        _refusedBy(address(l2[on]), on, USER, 0, call, why);
    }

    function _notRelayed(Message memory m, uint64[] memory roots, bytes4 why) private {
        _asUser(FEE);
        CHEATS.expectPartialRevert(why);
        bridge.relay{value: FEE}(m, roots);
    }

    function _backing(uint256 on, address asset) private view returns (uint256) {
        return bridge.balance(ids[on], asset);
    }

    // ---- the way there

    function test_one_relay_moves_any_number_of_transfers() external onBoth {
        _ready();
        for (uint256 a = 0; a < 2; ++a) {
            address asset = a == 0 ? ETHER : address(token);
            (uint256 backing, uint256 held) = (_backing(A, asset), _holds(A, asset, USER));
            for (uint256 i = 1; i <= 4; ++i) {
                _transfer(A, B, asset, 10 * i);
            }
            require(_holds(A, asset, USER) == held - 100 && address(l2[A]).balance == 0, "burned");
            uint256 first = _close(A);
            _relay(B, first + 3);
            require(_backing(A, asset) == backing - 100 && _backing(B, asset) == 100, "moved");
            for (uint256 i = 0; i < 4; ++i) {
                _deliver(B, first + 3 - i);
            }
            require(_holds(B, asset, FRIEND) == 100 && address(l2[B]).balance == 0, "delivered");
        }
        require(keccak256(bytes(L2Token(l2[B].l2Token(address(token))).symbol())) == keccak256("TEST"), "L1's name");
    }

    function test_a_destination_has_to_be_introduced_and_announced() external {
        _deployNew();
        _buildChains();
        require(keccak256(MESSENGER.payload()) == keccak256(hex"05") && MESSENGER.sender() == address(l2[C]), "said");
        bytes memory send = _sendCall(B, ETHER, FRIEND, 0, "hello");
        _refused(A, send, IL2Bridge.UnknownDestination.selector);
        _refused(A, abi.encodeCall(L2Bridge.announce, (ids[B])), L2Bridge.NotTheL1Bridge.selector);
        CHEATS.expectRevert(IBridge.NotIntroduced.selector);
        bridge.announce(ids[A], ids[B]);
        uint256 forged = _forge(A, _payload(B, ETHER, 0, 0));
        _notRelayed(_onL1(forged), _rootOf(forged), IBridge.NotIntroduced.selector);

        _do(B, USER, 0, abi.encodeCall(L2Bridge.introduce, ()));
        uint256 n = _close(B);
        Message[2] memory others = [_on(B, n), _onL1(forged)];
        for (uint256 i = 0; i < 2; ++i) {
            CHEATS.expectRevert(IBridge.NotAnIntroduction.selector);
            bridge.introduce(others[i]);
        }
        Message memory m = _onL1(n);
        m.chainId = ids[C];
        CHEATS.expectRevert(IBridge.MessageNotFinal.selector);
        bridge.introduce(m);
        bridge.introduce(_onL1(n));
        CHEATS.expectRevert(IBridge.SameChain.selector);
        bridge.announce(ids[B], ids[B]);
        _announce(A, B);
        _do(A, USER, 0, send);
    }

    function test_send_refuses_what_could_not_arrive() external {
        _ready();
        _refused(A, _sendCall(B, ETHER, FRIEND, 1, ""), IL2Bridge.WrongValue.selector);
        bytes memory tokens = _sendCall(B, address(token), FRIEND, 1, "");
        _refusedBy(address(l2[A]), A, USER, 1, tokens, IL2Bridge.WrongValue.selector);
        _refused(A, _sendCall(B, FRIEND, FRIEND, 1, ""), L2Bridge.UnknownToken.selector);
        _refused(A, _sendCall(B, address(token), address(0), 1, ""), L2Bridge.NoRecipient.selector);
        _refused(A, _sendCall(B, ETHER, FRIEND, 0, ""), IL2Bridge.NothingToSend.selector);
        _refused(A, _sendCall(B, address(token), FRIEND, 0, "hello"), IL2Bridge.NothingToSend.selector);
        _refused(A, _sendCall(B, ETHER, FRIEND, 0, new bytes(1025)), IL2Bridge.MessageTooLong.selector);
        _refused(A, _sendCall(A, address(token), FRIEND, 1, ""), IL2Bridge.UnknownDestination.selector);
        bytes memory forged = abi.encodeCall(L2Bridge.sendFor, (FRIEND, ids[B], FRIEND, "hello", SOON));
        _refused(A, forged, IL2Bridge.NotTheGateway.selector);
        _wait(SOON - time);
        _refused(A, tokens, IL2Bridge.BadDeadline.selector);
    }

    // ---- relays

    function test_an_unfinalized_root_is_refused() external {
        _ready();
        uint256 n = _sent(ETHER, 5);
        uint64[] memory roots = _rootOf(n);
        ++roots[0];
        _notRelayed(_onL1(n), roots, IBridge.RootNotFinal.selector);
        _notRelayed(_onL1(n), new uint64[](65), IBridge.TooManyRoots.selector);
        _send(address(l2[A]), _payload(B, ETHER, 5, 10));
        (Batch memory b, Message[] memory sent) = _closeBatch();
        _prove(_advance(b));
        _notRelayed(sent[0], new uint64[](0), IBridge.MessageNotFinal.selector);
    }

    function test_delivery_before_the_relay_is_refused() external {
        _ready();
        _transfer(A, B, ETHER, 5);
        uint256 n = _sent(ETHER, 5);
        Entry memory e = _request(n, _rootOf(n));
        _refused(B, _deliverCall(B, n), IL2Bridge.UnknownRoot.selector);
        _run(B, e);
        // The root is known, and the first transfer's ether is there.
        _refused(B, _deliverCall(B, n + 1), IL2Bridge.NotRelayed.selector);
        _refused(B, _behindPrefix(e.data), L2Bridge.NotTheL1Bridge.selector);
        _deliver(B, n);
    }

    function test_omitted_roots_come_with_a_later_relay_and_an_older_total_moves_nothing() external {
        _ready();
        (uint256 older, uint256 newer) = (_sent(ETHER, 5), _sent(ETHER, 7));
        _relay(B, newer);
        _refused(B, _deliverCall(B, older), IL2Bridge.UnknownRoot.selector);
        _relay(B, older);
        require(_backing(B, ETHER) == 12 && address(l2[B]).balance == 12, "moved once");
        require(bridge.relayed(ids[A], ids[B], ETHER) == 12 && l2[B].relayed(ids[A], ETHER) == 12, "the highest");
        _deliver(B, newer);
        _deliver(B, older);
    }

    function test_a_replay_does_nothing() external {
        _ready();
        _transfer(A, B, address(token), 5);
        uint256 n = _sent(address(token), 5);
        _relay(B, n + 1);
        _relay(B, n + 1);
        _deliver(B, n);
        _refused(B, _deliverCall(B, n), IL2Bridge.AlreadyDelivered.selector);
        Message memory m = _on(B, n);
        m.index += 1 << 16;
        _refused(B, abi.encodeCall(L2Bridge.deliver, (m)), IL2Bridge.UnknownRoot.selector);
        require(_backing(B, address(token)) == 10 && _holds(B, address(token), FRIEND) == 5, "once");
    }

    function test_delivery_on_a_third_chain_is_refused() external {
        _ready();
        _transfer(A, C, ETHER, 9);
        uint256 n = _sent(ETHER, 5);
        _relay(C, n);
        _refused(C, _deliverCall(C, n + 1), IL2Bridge.OtherDestination.selector);
    }

    function test_transfers_and_withdrawals_are_not_taken_for_one_another() external {
        _ready();
        uint256 n = _sent(address(token), 5);
        Message memory m = _onL1(n);
        CHEATS.expectRevert(IBridge.NotAWithdrawal.selector);
        bridge.withdraw(m);
        _withdrawToken(address(token), FRIEND, 5);
        _notRelayed(_finalMessages()[0], _rootOf(n), IBridge.NotATransfer.selector);
        // The same bytes from anybody but the L2 bridge.
        _notRelayed(_on(C, n), _rootOf(n), IBridge.NotATransfer.selector);
        _relay(B, n);
        _refused(B, abi.encodeCall(L2Bridge.deliver, (_on(C, n))), IL2Bridge.NotATransfer.selector);
    }

    function test_a_chain_with_a_mock_verifier_loses_only_its_own_balance() external {
        _ready();
        _fund(C, ETHER, 50 ether);
        _send(address(l2[A]), _payload(B, ETHER, 11 ether, 11 ether));
        _notRelayed(_finalMessages()[0], new uint64[](0), IBridge.InsufficientBacking.selector);
        // Totals that hide the amounts.
        _relay(B, _forge(C, _payload(B, ETHER, 50 ether, 50 ether)));
        uint256[3] memory lies;
        for (uint256 i = 0; i < 3; ++i) {
            lies[i] = _forge(A, _payload(B, ETHER, i == 0 ? 11 ether : 6 ether, 10 ether));
            _relay(B, lies[i]);
        }
        _refused(B, _deliverCall(B, lies[0]), IL2Bridge.NotRelayed.selector);
        _deliver(B, lies[1]);
        _refused(B, _deliverCall(B, lies[2]), IL2Bridge.NotRelayed.selector);
        require(_backing(A, ETHER) == 0 && _backing(B, ETHER) == 60 ether, "no more than it had");
        uint256 planted = _forge(A, _payload(B, address(0x70ce), 0, 0));
        _notRelayed(_onL1(planted), _rootOf(planted), IBridge.NotATransfer.selector);
    }

    function test_no_route_leads_to_or_from_an_unbacked_chain() external {
        genesisEther = 3 ether;
        _deployNew();
        _buildChains();
        for (uint256 i = A; i <= B; ++i) {
            bridge.introduce(_onL1(_forge(i, hex"05")));
            CHEATS.expectPartialRevert(IBridge.Unbacked.selector);
            _asUser(FEE);
            bridge.announce{value: FEE}(ids[1 - i], ids[i]);
        }
        _asUser(3 ether);
        bridge.payIn{value: 3 ether}(CHAIN_ID);
        _announce(A, B);
        _announce(B, A);
    }

    function test_a_relay_is_a_payout() external {
        genesisEther = 3 ether;
        _useRelease(2);
        _ready();
        _replaceCode();
        _fund(B, address(token), 10);
        _transfer(B, A, address(token), 5);
        uint256[2] memory both = [_close(B), _sent(address(token), 5)];
        for (uint256 i = 0; i < 2; ++i) {
            _notRelayed(_onL1(both[i]), _rootOf(both[i]), IBridge.Unbacked.selector);
        }
        _asUser(3 ether);
        bridge.payIn{value: 3 ether}(CHAIN_ID);
        _councilFreeze();
        _notRelayed(_onL1(both[1]), _rootOf(both[1]), IBridge.PayoutsFrozen.selector);
        _wait(DAY);
        _faultFreeze();
        _relay(B, both[1]);
    }

    function test_the_caller_pays_a_relay_and_nobody_gets_it_refunded() external {
        _ready();
        _fund(B, ETHER, 1 ether);
        _transfer(B, A, ETHER, 1 ether);
        uint256 n = _close(B);
        (Message memory m, uint64[] memory roots) = (_onL1(n), _rootOf(n));
        CHEATS.expectPartialRevert(bytes4(keccak256("FeeTooLow(uint256)")));
        bridge.relay(m, roots);
        (uint256 before, uint256 held) = (USER.balance, address(bridge).balance);
        Entry memory e = _request(n, roots);
        require(USER.balance == before + FEE - chain.entryFee(2, e.gasLimit, e.data.length), "the change");
        require(address(bridge).balance == held, "the ether stays in the bridge");
        _fail(e);
        m = _finalMessages()[0];
        CHEATS.expectRevert(IBridge.NothingDeposited.selector);
        bridge.claimFailed(m, e);
    }

    // ---- deadlines and returns

    function test_a_transfer_is_delivered_or_returned() external {
        _ready();
        for (uint256 i = 0; i < 2; ++i) {
            _transfer(A, B, address(token), 5);
        }
        uint256 n = _close(A);
        _relay(B, n + 1);
        _wait(SOON - time);
        _refused(B, _sendBackCall(B, n), IL2Bridge.DeadlineNotPassed.selector);
        _deliver(B, n);
        _wait(1);
        _refused(B, _sendBackCall(B, n), IL2Bridge.AlreadyDelivered.selector);
        _refused(B, _deliverCall(B, n + 1), IL2Bridge.DeadlinePassed.selector);
        _do(B, FRIEND, 0, _sendBackCall(B, n + 1));
        _refused(B, _deliverCall(B, n + 1), IL2Bridge.AlreadyReturned.selector);
        _refused(B, _sendBackCall(B, n + 1), IL2Bridge.AlreadyReturned.selector);
        uint256 back = _close(B);
        _relay(A, back);
        _refused(A, _sendBackCall(A, back), IL2Bridge.DeadlineNotPassed.selector);
        _deliver(A, back);
        require(_holds(A, address(token), USER) == 995 && _backing(A, address(token)) == 995, "back");
    }

    function test_a_return_has_no_message_and_its_recipient_may_redirect_it() external {
        _ready();
        Caller sender = Caller(payable(createMock("Caller")));
        sender.refuse(true);
        CHEATS.deal(address(sender), 1 ether);
        _do(A, address(sender), 1 ether, _sendCall(B, ETHER, FRIEND, 1 ether, "hello"));
        uint256 n = _close(A);
        _relay(B, n);
        bytes memory redirect = abi.encodeCall(L2Bridge.deliverTo, (_on(B, n), FRIEND));
        _refusedBy(address(l2[B]), B, FRIEND, 0, redirect, IL2Bridge.NotRedirectable.selector);
        _wait(SOON + 1 - time);
        _do(B, USER, 0, _sendBackCall(B, n));
        uint256 back = _close(B);
        require(_onL1(back).payload.length == 141 && address(l2[B]).balance == 0, "burned, without the message");
        _relay(A, back);
        _refused(A, _deliverCall(A, back), IL2Bridge.DeliveryRefused.selector);
        redirect = abi.encodeCall(L2Bridge.deliverTo, (_on(A, back), FRIEND));
        _refused(A, redirect, IL2Bridge.NotRedirectable.selector);
        _do(A, address(sender), 0, redirect);
        require(FRIEND.balance == 1 ether && _backing(B, ETHER) == 0, "redirected");
    }

    // ---- messages

    /// ERC-7930: version 1, an EVM chain, two bytes of chain id, twenty of address.
    function _interoperable(uint256 on, address who) private view returns (bytes memory) {
        return abi.encodePacked(hex"0001000002", uint16(ids[on]), hex"14", who);
    }

    function _messageCall(bytes memory recipient, bytes memory message, bytes memory attribute)
        private
        pure
        returns (bytes memory)
    {
        bytes[] memory attributes = new bytes[](attribute.length == 0 ? 0 : 1);
        if (attribute.length != 0) attributes[0] = attribute;
        return abi.encodeCall(Gateway.sendMessage, (recipient, message, attributes));
    }

    /// Through A's gateway with 1 ether, and relayed.
    function _message(address recipient) private returns (uint256 n) {
        bytes memory call = _messageCall(_interoperable(B, recipient), "hello", "");
        (bool done, bytes memory id) = _try(A, USER, l2[A].gateway(), 1 ether, call);
        require(done && bytes32(id) != 0, "not sent");
        n = _close(A);
        _relay(B, n);
    }

    function test_a_message_names_its_senders_chain_and_can_be_retried() external {
        _ready();
        require(l2[A].gateway() == bridge.l2Gateway(), "the gateway is elsewhere");
        Inbound inbound = Inbound(payable(createMock("Inbound")));
        uint256 n = _message(address(inbound));
        inbound.refuse(true);
        _refused(B, _deliverCall(B, n), Gateway.MessageRefused.selector);
        inbound.refuse(false);
        _deliver(B, n);
        require(keccak256(inbound.sender()) == keccak256(_interoperable(A, USER)), "the sender");
        require(keccak256(inbound.message()) == keccak256("hello") && address(inbound).balance == 1 ether, "arrived");
        _refused(B, _deliverCall(B, _message(FRIEND)), Gateway.MessageRefused.selector);
    }

    function test_the_gateway_checks_recipient_and_attributes() external {
        _ready();
        (address gateway, bytes memory to) = (l2[A].gateway(), _interoperable(B, FRIEND));
        _refusedBy(gateway, A, USER, 0, _messageCall(hex"0001", "hello", ""), Gateway.BadRecipient.selector);
        _refusedBy(gateway, A, USER, 0, _messageCall(to, "", ""), Gateway.EmptyMessage.selector);
        bytes memory call = _messageCall(to, "hello", abi.encodeWithSignature("gas(uint64)", 1));
        _refusedBy(gateway, A, USER, 0, call, IERC7786GatewaySource.UnsupportedAttribute.selector);
        call = _messageCall(to, "hello", abi.encodeWithSignature("deadline(uint64)", time));
        _refusedBy(gateway, A, USER, 0, call, IL2Bridge.BadDeadline.selector);
        require(Gateway(gateway).supportsAttribute(bytes4(keccak256("deadline(uint64)"))), "the deadline");
        Transfer memory t;
        call = abi.encodeCall(Gateway.execute, (0, ids[B], t, "hello"));
        _refusedBy(gateway, A, USER, 0, call, Gateway.NotTheBridge.selector);
    }

    function test_the_gateway_aimed_at_a_token_mints_nothing() external {
        _ready();
        _fund(B, address(token), 1);
        L2Token twin = L2Token(l2[B].l2Token(address(token)));
        bytes memory mint = abi.encodeWithSignature("crosschainMint(address,uint256)", USER, 1000);
        _do(A, USER, 0, _sendCall(B, ETHER, address(twin), 0, mint));
        uint256 n = _close(A);
        _relay(B, n);
        _refused(B, _deliverCall(B, n), 0);
        _refusedBy(address(twin), B, l2[B].gateway(), 0, mint, L2Token.NotTheBridge.selector);
        require(twin.totalSupply() == 1, "minted");
    }

    function test_a_recipient_cannot_re_enter() external {
        _ready();
        Inbound inbound = Inbound(payable(createMock("Inbound")));
        uint256 n = _message(address(inbound));
        _do(A, USER, 1 ether, _sendCall(B, ETHER, address(inbound), 1 ether, ""));
        _relay(B, _close(A));
        for (uint256 i = 0; i < 2; ++i) {
            inbound.callBack(address(l2[B]), _deliverCall(B, n + 1));
            _deliver(B, n + i);
            require(bytes4(inbound.answer()) == REENTRY && address(inbound).balance == (i + 1) * 1 ether, "on L2");
        }
        // On L1 the change of a relay's fee calls back.
        Caller caller = Caller(payable(createMock("Caller")));
        bytes memory relay = abi.encodeCall(IBridge.relay, (_onL1(n), _rootOf(n)));
        caller.callBack(address(bridge), relay);
        _asUser(FEE);
        caller.run{value: FEE}(address(bridge), relay);
        require(bytes4(caller.answer()) == REENTRY, "on L1");
    }

    function test_tokens_come_with_a_message_and_a_receiver_checks_the_chain() external {
        _ready();
        _fund(C, address(token), 7);
        address receiver = create("TestReceiver", abi.encode(l2[B].gateway(), ids[A], USER));
        for (uint256 from = A; from <= C; from += 2) {
            _do(from, USER, 0, _sendCall(B, address(token), receiver, 7, "hello"));
            uint256 n = _close(from);
            _relay(B, n);
            if (from == A) _deliver(B, n);
            else _refused(B, _deliverCall(B, n), TestReceiver.UnknownSender.selector);
        }
        require(_holds(B, address(token), USER) == 7, "passed on");
        require(keccak256(TestReceiver(receiver).lastMessage()) == keccak256("hello"), "the message");
    }

    // ---- gas

    /// `count` final batches of A.
    function _roots(uint256 count) private returns (uint64[] memory roots) {
        roots = new uint64[](count);
        for (uint64 i = 0; i < count; ++i) {
            roots[i] = 5000 + i;
            if (messages.roots(CHAIN_ID, roots[i]) != 0) continue;
            CHEATS.prank(address(chain));
            messages.publish(CHAIN_ID, roots[i], keccak256(abi.encode(i)));
        }
    }

    /// The EVM's gas, which `_run` holds to three quarters; tests/testnet/chains.py measures L2's other meter.
    function test_the_largest_relay_has_enough_gas() external {
        _ready();
        _run(B, _request(_sent(address(token), 5), _roots(64)));
        require(l2[B].roots(CHAIN_ID, 5063) == keccak256(abi.encode(63)), "the last root");
    }

    function _measureRelay(string memory what, uint256 number, uint256 count, uint256 budget) private {
        (Message memory m, uint64[] memory roots) = (_onL1(number), _roots(count));
        _asUser(FEE);
        bridge.relay{value: FEE}(m, roots);
        _spent(what, budget);
    }

    /// Whole transactions, which tests/settlement/l1/gas.txt records. `tandem relay` sends at most 16 roots at once.
    /// forge-config: default.isolate = true
    function test_gas_of_many_chains() external {
        _ready();
        (, address clone) = factory.create(7003, _admission());
        uint256 gas = _spent("create chain", 2_000_000);
        _seal(Registry(payable(clone)));
        Start memory s = _start();
        factory.start(7003, s, new address[](0));
        _spent("start chain", 2_000_000 - gas);
        _measureRelay("relay new ether", _sent(ETHER, 5), 16, 300_000);
        _do(A, USER, 0, _sendCall(B, address(token), FRIEND, 5, abi.encode(_roots(30))));
        _measureRelay("relay new token", _close(A), 16, 300_000);
        _measureRelay("relay 1 transfer", _sent(address(token), 5), 1, 300_000);
        for (uint256 i = 0; i < 40; ++i) {
            _transfer(A, B, address(token), 5);
        }
        _measureRelay("relay 40", _close(A) + 39, 1, 300_000);
        _measureRelay("relay 64 roots", _sent(address(token), 5), 64, 600_000);
    }
}
