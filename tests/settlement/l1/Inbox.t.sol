// SPDX-License-Identifier: Apache-2.0
// solc: unoptimized
pragma solidity 0.8.37;

import {Batch, IChain} from "../../../settlement/contracts/chain/IChain.sol";
import {CHEATS} from "./Cheats.sol";
import {World} from "./World.sol";

/// What L1 asks of L2, and that batches take it in order and in time.
contract InboxTest is World {
    function setUp() external {
        _build(4, 1);
    }

    function _ask(uint256 count) private {
        for (uint256 i = 0; i < count; ++i) {
            CHEATS.deal(address(this), 1 ether);
            chain.request{value: 1 ether}(0, address(0), 21000, abi.encode(i));
        }
    }

    /// The next batch, with requests up to `to`.
    function _taking(uint64 to) private view returns (Batch memory b) {
        b = _next();
        (b.inboxTo, b.inboxAcc) = (to, chain.accumulator(to));
    }

    function _refused(Batch memory b, bytes4 reason) private {
        uint256 signers = _quorum();
        bytes memory signatures = _certificate(b, signers);
        CHEATS.expectPartialRevert(reason);
        chain.commit(b, signers, signatures, "");
    }

    // ---- what is asked

    /// A twin of exec_inbox_hash: Formats.t.sol compares with C's.
    function _op(uint64 index, address sender, uint256 value, bytes memory data) private view returns (bytes32) {
        string memory text = "QueueOp(uint64 chainId,uint64 index,uint8 kind,address sender,address to,"
            "uint256 value,uint64 gasLimit,bytes32 dataHash,uint64 l1Block)";
        return keccak256(
            abi.encode(
                keccak256(bytes(text)),
                CHAIN_ID,
                index,
                0,
                sender,
                address(9),
                value,
                21000,
                keccak256(data),
                block.number
            )
        );
    }

    /// Ask as `sender`, in a transaction that `origin` sent; under which name does L2 hear of it?
    function _heard(address sender, address origin, address name) private {
        uint64 index = _depositCount();
        uint256 fee = chain.requestFee(21000);
        bytes32 before = chain.accumulator(index);
        CHEATS.deal(sender, fee + 5);
        CHEATS.prank(sender, origin);
        require(chain.request{value: fee + 5}(0, address(9), 21000, "call") == index, "index");
        bytes32 after_ = keccak256(abi.encode(before, _op(index, name, 5, "call")));
        require(chain.accumulator(index + 1) == after_, "another name");
    }

    function _depositCount() private view returns (uint64 count) {
        (count,,) = chain.origin();
    }

    function test_a_contract_is_heard_under_another_name() external {
        address someone = address(0x1234);
        _heard(someone, someone, someone);
        address name = address(uint160(someone) + uint160(0x1111000000000000000000000000000000001111));
        CHEATS.etch(someone, hex"00");
        _heard(someone, address(1), name);
        // No code, and not the sender of the transaction: one that is being constructed.
        CHEATS.etch(someone, "");
        _heard(someone, address(1), name);
        // The end of all addresses is no end.
        _heard(address(type(uint160).max), address(1), address(uint160(0x1111000000000000000000000000000000001110)));
    }

    /// Whoever delegates has the same key on L2.
    function test_delegated_code_keeps_its_name() external {
        address someone = address(0x1234);
        CHEATS.etch(someone, bytes.concat(hex"ef0100", bytes20(address(verifier))));
        _heard(someone, address(1), someone);
        _heard(someone, someone, someone);
    }

    function test_a_request_has_bounds() external {
        uint256 fee = chain.requestFee(30_000_000);
        require(fee == 30_000_000 * 1000, "fee");
        CHEATS.deal(address(this), 1 ether);
        CHEATS.expectRevert(IChain.BadKind.selector);
        chain.request(4, address(0), 0, "");
        CHEATS.expectRevert(IChain.GasRange.selector);
        chain.request{value: fee}(0, address(0), 20999, "");
        CHEATS.expectRevert(IChain.GasRange.selector);
        chain.request{value: fee * 2}(0, address(0), 30_000_001, "");
        CHEATS.expectRevert(IChain.GasRange.selector);
        chain.request{value: fee}(1, address(0), 21000, "");
        CHEATS.expectRevert(abi.encodeWithSelector(IChain.FeeTooLow.selector, fee));
        chain.request{value: fee - 1}(0, address(0), 30_000_000, "");
        chain.request{value: fee}(0, address(0), 30_000_000, "");
        bytes memory data = new bytes((16 << 10) + 1);
        CHEATS.expectRevert(IChain.DataTooLong.selector);
        chain.request(1, address(0), 0, data);
        assembly ("memory-safe") {
            mstore(data, shl(10, 16))
        }
        chain.request(1, address(0), 0, data);
    }

    // ---- what batches take

    function test_requests_are_taken_once_and_in_order() external {
        _ask(3);
        Batch memory b = _taking(2);
        b.inboxFrom = 1; // skips
        _refused(b, IChain.InboxGap.selector);
        b = _taking(2);
        b.inboxAcc = chain.accumulator(1); // of others
        _refused(b, IChain.InboxAccMismatch.selector);
        _commit(_taking(2));
        b = _taking(2);
        b.inboxFrom = 1; // again
        _refused(b, IChain.InboxGap.selector);
        b = _taking(1); // back
        _refused(b, IChain.InboxGap.selector);
        b = _taking(4); // more than there are
        _refused(b, IChain.InboxGap.selector);
        _commit(_taking(3));
        require(chain.status().consumed == 3, "consumed");
    }

    /// By the batch's own time, to the second.
    function test_an_overdue_request_comes_first(uint8 waited) external {
        _ask(1);
        uint64 due = uint64(time + DAY);
        _wait(2 * DAY);
        Batch memory b = _next();
        b.lastTime = due - 128 + waited;
        if (b.lastTime > due) {
            _refused(b, IChain.ForcedOpOverdue.selector);
            b.l2TxCount = 0; // nobody is preferred
            _commit(b);
        } else {
            _commit(b);
        }
    }

    /// However late L1 hears of a batch: it can not be made another one any more.
    function test_a_late_commit_does_not_make_a_request_overdue() external {
        Batch memory b = _next();
        _ask(1);
        _wait(30 * DAY);
        _commit(b);
    }

    function test_a_flood_of_requests_does_not_stop_the_chain() external {
        _ask(130);
        _wait(2 * DAY);
        for (uint64 to = 64; to <= 128; to += 64) {
            Batch memory b = _taking(to - 1);
            b.lastTime = uint64(time);
            _refused(b, IChain.ForcedOpOverdue.selector);
            b = _taking(to);
            b.lastTime = uint64(time);
            _commit(b);
            _wait(60);
        }
        _refused(_taking(129), IChain.ForcedOpOverdue.selector);
        _commit(_taking(130));
    }

    // ---- an L1 that changes its mind

    function test_a_batch_with_an_orphaned_request_is_nothing() external {
        uint256 fork = CHEATS.snapshotState();
        _ask(2);
        Batch memory b = _taking(2);
        bytes memory signatures = _certificate(b, _quorum());
        require(CHEATS.revertToState(fork), "no state");
        CHEATS.expectRevert(IChain.InboxGap.selector);
        chain.commit(b, 7, signatures, "");
        chain.request(1, address(0), 0, "other");
        _ask(1);
        CHEATS.expectRevert(IChain.InboxAccMismatch.selector);
        chain.commit(b, 7, signatures, "");
    }

    /// Whatever L1 forgets is said again, byte by byte.
    function test_what_l1_forgets_is_said_again(uint8 when) external {
        Batch memory b = _next();
        bytes memory signatures = _certificate(b, _quorum());
        _tell(provenPoint, _point(b));
        uint256 fork = CHEATS.snapshotState();
        for (uint256 i = 0; i < 2; ++i) {
            if (i > 0 || when % 3 >= 0) chain.commit(b, 7, signatures, "");
            if (i > 0 || when % 3 >= 1) chain.prove(b);
            _wait(DAY);
            if (i > 0 || when % 3 >= 2) _finalize(b);
            if (i == 0) require(CHEATS.revertToState(fork), "no state");
        }
        require(chain.finalState() == b.postState, "not final");
    }
}
