// SPDX-License-Identifier: Apache-2.0
// solc: unoptimized
pragma solidity 0.8.37;

import {IERC20Errors} from "@openzeppelin/contracts/interfaces/draft-IERC6093.sol";
import {IERC20Metadata} from "@openzeppelin/contracts/token/ERC20/extensions/IERC20Metadata.sol";
import {SafeERC20} from "@openzeppelin/contracts/token/ERC20/utils/SafeERC20.sol";
import {Entry, IBridge, Message} from "../../../settlement/contracts/bridge/IBridge.sol";
import {TestToken} from "../../../settlement/contracts/bridge/TestToken.sol";
import {TokenMetadata} from "../../../settlement/contracts/bridge/TokenMetadata.sol";
import {Order} from "../../../settlement/contracts/pinned/Advance.sol";
import {EveryLayer} from "../../../settlement/contracts/pinned/EveryLayer.sol";
import {Lockbox} from "../../../settlement/contracts/pinned/Lockbox.sol";
import {Metadata, Mirror} from "../../../settlement/contracts/pinned/Mirror.sol";
import {CHEATS} from "../l1/Cheats.sol";
import {Caller, OddToken, createMock} from "./Mocks.sol";
import {PinnedWorld} from "./PinnedWorld.sol";

contract LockboxTest is PinnedWorld {
    bytes4 private constant REENTRY = bytes4(keccak256("ReentrancyGuardReentrantCall()"));

    /// Tokens of A. USER has both.
    address private born;
    OddToken private odd;
    Metadata private metadata = Metadata("Test Token", "TEST", 18);

    function setUp() external {
        _equip();
        (born, odd) = (address(_newToken()), _newOddToken());
        _approve(born, USER, address(lockbox), STOCK);
        odd.mint(USER, STOCK);
    }

    /// How much of a token is locked, and how much of its mirror USER has on A.
    function _balances(address original, uint256 locked, uint256 wrapped) private view {
        require(TestToken(original).balanceOf(address(lockbox)) == locked, "locked");
        require(_holds(A, lockbox.mirrors(original), USER) == wrapped, "wrapped");
    }

    function _isNamed(IERC20Metadata erc20, string memory name, string memory symbol, uint8 decimals) private view {
        bytes memory said = abi.encode(erc20.name(), erc20.symbol(), erc20.decimals());
        require(keccak256(said) == keccak256(abi.encode(name, symbol, decimals)), "other metadata");
    }

    // ---- on L1

    function test_an_export_deposits_the_whole_mirror_and_returns_the_change() external {
        CHEATS.deal(address(lockbox), 7);
        _ok(_export(A, born, metadata));
        Entry memory e = _requested();
        require(STRANGER.balance == FEE - chain.entryFee(e.kind, e.gasLimit, e.data.length), "the change");
        require(address(lockbox).balance == 7, "ether that was forced on it");
        _is(_wrap(born, 1), Lockbox.NotExported.selector);
        _run(A, e);
        Mirror mirror = Mirror(lockbox.mirrorOf(ids[A], born, metadata));
        require(mirror.totalSupply() == SUPPLY && mirror.balanceOf(address(bridge)) == SUPPLY, "on L1");
        require(_holds(A, address(mirror), address(lockbox)) == SUPPLY, "at home");
        _isNamed(mirror, "Test Token", "TEST", 18);
        _isNamed(IERC20Metadata(l2[A].l2Token(address(mirror))), "Test Token", "TEST", 18);
        (uint64 home, address original, Metadata memory named) = mirror.origin();
        require(lockbox.mirrorOf(home, original, named) == address(mirror), "its origin");
        _is(_export(A, born, metadata), Lockbox.AlreadyExported.selector);
        CHEATS.expectRevert(Mirror.WrongCaller.selector);
        mirror.initialize(home, original, named);
    }

    function test_a_failed_deposit_is_refunded_and_exported_again() external {
        _ok(_export(A, born, metadata));
        Entry memory e = _requested();
        _fail(e);
        Message memory failure = _finalMessages()[0];
        _is(_export(A, born, metadata), Lockbox.AlreadyExported.selector);
        CHEATS.expectRevert(IBridge.NotTheRecipient.selector);
        CHEATS.prank(STRANGER);
        bridge.claimFailedTo(failure, e, STRANGER);
        bridge.claimFailed(failure, e);
        address mirror = _exported(born);
        require(_holds(A, mirror, address(lockbox)) == SUPPLY && Mirror(mirror).totalSupply() == SUPPLY, "deposited");
        _ok(_wrap(born, 5));
    }

    function test_a_false_export_takes_nothing() external {
        Metadata[3] memory wrong =
            [Metadata("Best Token", "TEST", 18), Metadata("Test Token", "BEST", 18), Metadata("Test Token", "TEST", 6)];
        for (uint256 i = 0; i < 4; ++i) {
            _ok(i < 3 ? _export(A, born, wrong[i]) : _export(A, address(odd), metadata));
            _run(A, _requested());
            _is(_wrap(born, 1), Lockbox.NotExported.selector);
            _is(_unwrap(born, 1), Lockbox.NotExported.selector);
        }
        address mirror = _exported(born);
        _ok(_wrap(born, 5));
        require(lockbox.mirrors(born) == mirror, "the true mirror");
    }

    /// Whoever owns the address on B gets any amount of B's mirror, and can bring it to A.
    function test_a_token_at_the_same_address_on_another_chain_has_another_mirror() external {
        _ok(_export(B, born, metadata));
        _run(B, _requested());
        address other = lockbox.mirrorOf(ids[B], born, metadata);
        _do(B, address(lockbox), 0, _sendCall(A, other, USER, 100, ""));
        uint256 number = _close(B);
        _relay(A, number);
        _deliver(A, number);
        _approve(l2[A].l2Token(other), USER, address(lockbox), 100);
        _is(_wrap(born, 5), Lockbox.NotExported.selector);
        _exported(born);
        _ok(_wrap(born, 5));
        _is(_unwrap(born, 6), IERC20Errors.ERC20InsufficientBalance.selector);
    }

    function test_the_change_must_be_taken_and_starts_no_second_export() external {
        Caller caller = Caller(payable(createMock("Caller")));
        bytes memory call = abi.encodeCall(Lockbox.export, (ids[A], born, metadata));
        CHEATS.deal(address(caller), FEE);
        caller.refuse(true);
        _is(_call(ON_L1, address(caller), address(lockbox), FEE, call), Lockbox.PaymentRefused.selector);
        caller.refuse(false);
        caller.callBack(address(lockbox), call);
        _ok(_call(ON_L1, address(caller), address(lockbox), FEE, call));
        _is(bytes4(caller.answer()), REENTRY);
    }

    function test_lockbox_takes_no_ether_but_the_bridges_change() external {
        _fund(A, ETHER, 10);
        _is(_call(ON_L1, USER, address(lockbox), 1, ""), Lockbox.WrongCaller.selector);
        _withdrawEther(address(lockbox), 1);
        Message memory m = _finalMessages()[0];
        CHEATS.expectRevert(IBridge.PaymentRefused.selector);
        bridge.withdraw(m);
        _exported(address(odd));
        odd.callBack(address(lockbox), "");
        _ok(_wrap(address(odd), 1));
        _is(bytes4(odd.answer()), Lockbox.WrongCaller.selector);
    }

    function test_each_call_has_its_event() external {
        _ok(_export(A, address(odd), metadata));
        uint64 index = _requested().index + 1;
        _ok(_export(A, born, metadata));
        address mirror = lockbox.mirrorOf(ids[A], born, metadata);
        _logged(address(lockbox), abi.encode(Lockbox.Exported.selector, ids[A], born, mirror), abi.encode(index));
        _exported(address(odd));
        odd.behave(10, OddToken.Answer.True);
        _ok(_wrap(address(odd), 100));
        _logged(address(lockbox), abi.encode(Lockbox.Wrapped.selector, odd, USER), abi.encode(90));
        _ok(_unwrap(address(odd), 50));
        _logged(address(lockbox), abi.encode(Lockbox.Unwrapped.selector, odd, USER), abi.encode(50));
    }

    function test_each_function_exists_on_its_layer_only() external {
        bytes[3] memory calls = [
            abi.encodeCall(Lockbox.export, (ids[A], born, metadata)),
            abi.encodeCall(Lockbox.wrap, (born, 1)),
            abi.encodeCall(Lockbox.unwrap, (born, 1))
        ];
        for (uint256 i = 0; i < calls.length; ++i) {
            _is(_call(i == 0 ? A : ON_L1, USER, address(lockbox), 0, calls[i]), EveryLayer.WrongLayer.selector);
        }
    }

    // ---- at home

    function test_a_wrapped_token_travels_to_l1_and_to_another_chain_and_comes_home() external {
        address mirror = _exported(born);
        _ok(_wrap(born, 1500));
        _balances(born, 1500, 1500);
        Order memory o = _order(ON_L1, mirror);
        o.recipient = USER;
        _approve(l2[A].l2Token(mirror), USER, address(advance), 1000);
        Message memory m = _withdrawn(o);
        _wait(601);
        _ok(_collect(o, m));
        _balances(born, 1500, 500);

        _approve(mirror, USER, address(bridge), 1000);
        _fund(B, mirror, 1000);
        o = _order(A, mirror);
        o.recipient = USER;
        _ok(_arrive(_relayed(o)));
        _ok(_unwrap(born, 1500));
        _balances(born, 0, 0);
        require(TestToken(born).balanceOf(USER) == STOCK && _holds(A, mirror, address(lockbox)) == SUPPLY, "all back");
    }

    function test_neither_a_mirror_nor_another_bridged_token_is_wrapped() external {
        address mirror = _exported(born);
        _ok(_wrap(born, 100));
        _fund(A, address(token), 100);
        for (uint256 i = 0; i < 2; ++i) {
            address bridged = l2[A].l2Token(i == 0 ? mirror : address(token));
            _exported(bridged);
            _approve(bridged, USER, address(lockbox), 100);
            _is(_wrap(bridged, 100), Lockbox.BridgedToken.selector);
        }
    }

    function test_only_a_wrap_that_locks_something_fixes_the_mirror() external {
        _is(_wrap(STRANGER, 1), Lockbox.NotAToken.selector);
        _exported(address(odd));
        _is(_wrap(address(odd), 0), Lockbox.NothingDeposited.selector);
        odd.describe(IERC20Metadata.name.selector, abi.encode("Second"));
        _is(_wrap(address(odd), 5), Lockbox.NotExported.selector);
        address mirror = _exported(address(odd));
        _ok(_wrap(address(odd), 5));
        odd.describe(IERC20Metadata.name.selector, abi.encode("Third"));
        _exported(address(odd));
        _ok(_wrap(address(odd), 5));
        require(lockbox.mirrors(address(odd)) == mirror, "the mirror has changed");
        _balances(address(odd), 10, 10);
        _ok(_unwrap(address(odd), 10));
    }

    function test_no_more_is_wrapped_than_the_mirrors_supply() external {
        _exported(address(odd));
        odd.mint(USER, SUPPLY);
        _ok(_wrap(address(odd), SUPPLY));
        _is(_wrap(address(odd), 1), IERC20Errors.ERC20InsufficientBalance.selector);
    }

    function test_a_wrap_credits_what_arrives() external {
        _exported(address(odd));
        odd.mint(address(lockbox), 1);
        odd.behave(10, OddToken.Answer.Nothing);
        _ok(_wrap(address(odd), 1000));
        _balances(address(odd), 901, 900);
        _ok(_unwrap(address(odd), 900));
        _balances(address(odd), 1, 0);
        require(odd.balanceOf(USER) == STOCK - 190, "two fees");
    }

    function test_a_token_that_moves_nothing_or_answers_false_is_refused() external {
        _exported(address(odd));
        _ok(_wrap(address(odd), 100));
        odd.behave(0, OddToken.Answer.TrueWithoutMoving);
        _is(_wrap(address(odd), 100), Lockbox.NothingDeposited.selector);
        for (uint256 i = 0; i < 2; ++i) {
            odd.behave(0, i == 0 ? OddToken.Answer.False : OddToken.Answer.FalseAfterMoving);
            _is(_wrap(address(odd), 100), SafeERC20.SafeERC20FailedOperation.selector);
            _is(_unwrap(address(odd), 100), SafeERC20.SafeERC20FailedOperation.selector);
        }
        _balances(address(odd), 100, 100);
    }

    /// Why such tokens are not supported.
    function test_a_fee_on_top_is_paid_by_the_last_holder() external {
        _exported(address(odd));
        odd.chargeOnTop(3);
        _ok(_wrap(address(odd), 100));
        _ok(_unwrap(address(odd), 50));
        _balances(address(odd), 47, 50);
        _is(_wrap(address(odd), 100), Lockbox.MirrorUnbacked.selector);
    }

    /// A contract that destroys itself in the transaction of its creation leaves its address to other code.
    function test_an_issuer_that_has_wrapped_other_code_at_the_address_takes_no_users_tokens() external {
        _exported(address(odd));
        _ok(_wrap(address(odd), 100));
        TestToken real = TestToken(address(odd));
        CHEATS.etch(address(real), born.code);
        real.mint(USER, 500);
        _approve(address(real), USER, address(lockbox), 500);
        _balances(address(real), 0, 100);
        real.mint(address(lockbox), 99);
        _is(_wrap(address(real), 500), Lockbox.MirrorUnbacked.selector);
        real.mint(address(lockbox), 1);
        _ok(_wrap(address(real), 500));
    }

    function test_a_huge_gift_does_not_stop_wraps() external {
        _exported(address(odd));
        odd.mint(address(lockbox), type(uint256).max - 1);
        _ok(_wrap(address(odd), 1));
    }

    function test_a_token_re_enters_neither_wrap_nor_unwrap() external {
        _exported(address(odd));
        odd.mint(address(odd), 50);
        for (uint256 i = 0; i < 4; ++i) {
            bytes4 again = i % 2 == 0 ? Lockbox.wrap.selector : Lockbox.unwrap.selector;
            odd.callBack(address(lockbox), abi.encodeWithSelector(again, odd, 50));
            _ok(i < 2 ? _wrap(address(odd), 100) : _unwrap(address(odd), 30));
            _is(bytes4(odd.answer()), REENTRY);
        }
        _balances(address(odd), 140, 140);
    }

    // ---- metadata

    function test_a_mirror_has_the_metadata_that_the_bridge_would_read() external {
        _isNamed(Mirror(_exported(address(odd))), "", "", 18);
        string memory digits = "0123456789012345678901234567890";
        odd.describe(IERC20Metadata.name.selector, abi.encode(string.concat(digits, unicode"€")));
        odd.describe(IERC20Metadata.symbol.selector, abi.encode(bytes32("MKR")));
        odd.describe(IERC20Metadata.decimals.selector, abi.encode(6));
        _isNamed(Mirror(_exported(address(odd))), digits, "MKR", 6);
        odd.describe(IERC20Metadata.name.selector, abi.encode(string.concat(digits, "12")));
        odd.describe(IERC20Metadata.symbol.selector, abi.encode(64, 1, bytes32("X")));
        odd.describe(IERC20Metadata.decimals.selector, abi.encode(256));
        _isNamed(Mirror(_exported(address(odd))), string.concat(digits, "1"), "", 18);
        odd.describe(IERC20Metadata.name.selector, abi.encodePacked(abi.encode(32, 1), "X"));
        require(lockbox.metadataOf(address(odd)).name == 0, "an answer that is cut short");
    }

    /// Lockbox may not import the bridge's reader, and has a copy.
    function testFuzz_both_readers_of_metadata_agree(bytes32[4] memory words, uint8 size, uint8 shape) external {
        if (shape & 1 == 0) (words[0], words[1]) = (bytes32(uint256(32)), bytes32(uint256(words[1]) % 40));
        bytes memory answer = abi.encode(words);
        uint256 length = shape & 2 == 0 ? size % 128 + 1 : 32 * (size % 4 + 1);
        assembly ("memory-safe") {
            mstore(answer, length)
        }
        odd.describe(IERC20Metadata.name.selector, answer);
        odd.describe(IERC20Metadata.decimals.selector, answer);
        bytes memory bridges = abi.encode(TokenMetadata.read(address(odd)));
        require(keccak256(abi.encode(lockbox.metadataOf(address(odd)))) == keccak256(bridges), "they differ");
    }

    // ---- whole transactions, which tests/settlement/l1/gas.txt records

    /// The dearest case: the holder has none of the mirror yet, and keeps some of the token and of its approval. A
    /// token's first wrap also stores the mirror, and is only recorded.
    /// forge-config: default.isolate = true
    function test_gas_of_mirrors() external {
        _ok(_export(A, born, metadata));
        _spent("export", type(uint256).max);
        _run(A, _requested());
        _ok(_wrap(born, 1.234567 ether));
        _spent("wrap, first", type(uint256).max);
        _approve(l2[A].l2Token(lockbox.mirrors(born)), USER, address(lockbox), STOCK);
        _ok(_unwrap(born, 1.234567 ether));
        _spent("unwrap", type(uint256).max);
        _ok(_wrap(born, 1.234567 ether));
        _spent("wrap", 120_000);
    }
}
