// SPDX-License-Identifier: Apache-2.0
// solc: unoptimized
pragma solidity 0.8.37;

import {Batch, IChain} from "../../../settlement/contracts/chain/IChain.sol";
import {CHEATS, Wallet} from "./Cheats.sol";
import {World} from "./World.sol";

/// Who may say what the next batch is, and which one that can be.
contract CommitTest is World {
    uint256 private constant N = 0xfffffffffffffffffffffffffffffffebaaedce6af48a03bbfd25e8cd0364141;
    uint256 private constant HIGH = 1 << 255;

    function setUp() external {
        _build(7, 1);
    }

    /// Commit as it stands, and have it refused.
    function _refused(Batch memory b, uint256 signers, bytes memory signatures, bytes4 reason) private {
        CHEATS.expectPartialRevert(reason);
        chain.commit(b, signers, signatures, "");
    }

    /// Signed by a quorum, and refused all the same.
    function _refused(Batch memory b, bytes4 reason) private {
        bytes memory signatures = _sign(_quorum(), _attest(b.epoch, _setHash(b.epoch), _hash(b)));
        _refused(b, _quorum(), signatures, reason);
    }

    // ---- quorum

    function test_any_quorum_commits_and_nothing_less(uint256 signers) external {
        signers %= 1 << 7;
        uint256 count = 0;
        for (uint256 i = 0; i < 7; ++i) {
            count += signers >> i & 1;
        }
        Batch memory b = _next();
        bytes memory signatures = _certificate(b, signers);
        if (count < 5) CHEATS.expectRevert(abi.encodeWithSelector(IChain.QuorumTooSmall.selector, count, 5));
        chain.commit(b, signers, signatures, "");
        require((chain.batchHash(0) != 0) == (count >= 5), "wrong");
    }

    function test_a_signature_counts_once() external {
        Batch memory b = _next();
        bytes memory one = _certificate(b, 1);
        _refused(b, 0x1f, bytes.concat(one, one, one, one, one), IChain.BadSignature.selector);
    }

    function test_signatures_stand_in_the_set_s_order() external {
        Batch memory b = _next();
        bytes memory swapped = bytes.concat(_certificate(b, 2), _certificate(b, 1), _certificate(b, 0x1c));
        _refused(b, 0x1f, swapped, IChain.BadSignature.selector);
    }

    function test_there_are_no_signers_beyond_the_set(uint8 bit) external {
        Batch memory b = _next();
        bytes memory six = bytes.concat(_certificate(b, 0x1f), _certificate(b, 1));
        uint256 beyond = 7 + uint256(bit) % 249;
        _refused(b, 0x1f | 1 << beyond, six, IChain.BitmapRange.selector);
    }

    function test_there_are_as_many_signatures_as_signers(uint16 length) external {
        Batch memory b = _next();
        bytes memory signatures = _certificate(b, 0x3f);
        uint256 size = uint256(length) % 385;
        assembly ("memory-safe") {
            mstore(signatures, size)
        }
        if (size != 320) _refused(b, 0x1f, signatures, IChain.SigCount.selector);
        else chain.commit(b, 0x1f, signatures, "");
    }

    /// Any bit of any signature counts: there is one form, with a low s.
    function test_no_signature_has_a_second_form(uint16 bit) external {
        Batch memory b = _next();
        bytes memory signatures = _certificate(b, 0x1f);
        uint256 flipped = uint256(bit) % (320 * 8);
        signatures[flipped / 8] ^= bytes1(uint8(1 << (flipped % 8)));
        _refused(b, 0x1f, signatures, IChain.BadSignature.selector);
    }

    /// (r, n - s) with the other parity is as good to ecrecover.  It does not fit this form: what would
    /// stand in the parity's place is a part of s.
    function test_a_high_s_is_refused() external {
        Batch memory b = _next();
        bytes memory signatures = _certificate(b, 0x1f);
        uint256 vs;
        assembly ("memory-safe") {
            vs := mload(add(signatures, 0x40))
        }
        vs = (N - (vs & ~HIGH)) & ~HIGH | (~vs & HIGH);
        assembly ("memory-safe") {
            mstore(add(signatures, 0x40), vs)
        }
        _refused(b, 0x1f, signatures, IChain.BadSignature.selector);
    }

    /// ecrecover answers 0 to what nobody signed.
    function test_nobody_signs_for_the_zero_address() external {
        Batch memory b = _next();
        _refused(b, 0x1f, new bytes(320), IChain.BadSignature.selector);
        _refused(b, 0, "", IChain.QuorumTooSmall.selector);
    }

    function test_a_certificate_binds_chain_contract_epoch_and_set() external {
        Batch memory b = _next();
        bytes32 set = _setHash(0);
        bytes32[5] memory digests = [
            _attest(0, set, _hashFor(b, block.chainid + 1, address(chain), CHAIN_ID)),
            _attest(0, set, _hashFor(b, block.chainid, address(this), CHAIN_ID)),
            _attest(0, set, _hashFor(b, block.chainid, address(chain), CHAIN_ID + 1)),
            _attest(1, _setHash(1), _hash(b)),
            _attest(0, _setHash(1), _hash(b))
        ];
        for (uint256 i = 0; i < digests.length; ++i) {
            _refused(b, 0x1f, _sign(0x1f, digests[i]), IChain.BadSignature.selector);
        }
        // As another message: what validators say of data, say, is no word on the state.
        bytes32 other = keccak256("DataAttest(uint64 epoch,bytes32 setHash,bytes32 batchHash)");
        bytes32 digest = _typed(keccak256(abi.encode(other, uint64(0), set, _hash(b))));
        _refused(b, 0x1f, _sign(0x1f, digest), IChain.BadSignature.selector);
    }

    /// After an L1 splits, what was signed for one half is nothing on the other.
    function test_a_certificate_is_nothing_on_a_fork_of_l1() external {
        Batch memory b = _next();
        bytes memory signatures = _certificate(b, 0x1f);
        CHEATS.chainId(block.chainid + 1);
        _refused(b, 0x1f, signatures, IChain.BadSignature.selector);
    }

    function test_one_changed_word_is_another_batch(uint8 word, uint256 to) external {
        Batch memory b = _next();
        bytes memory signatures = _certificate(b, 0x1f);
        bytes memory sent = abi.encodeCall(chain.commit, (b, 0x1f, signatures, ""));
        uint256 place = 36 + 32 * (uint256(word) % 20);
        uint256 old;
        assembly ("memory-safe") {
            old := mload(add(sent, place))
            mstore(add(sent, place), to)
        }
        (bool done,) = address(chain).call(sent);
        require(done == (old == to), "a changed batch is committed");
    }

    // ---- weight, not heads

    function test_weight_counts() external {
        Wallet memory heavy = _wallet(100);
        // A third more at most may come between two sets.
        _join(heavy, 2);
        registry.seal(_members());
        _finishEpoch();
        uint256 place = 0;
        while (wallets[place].addr != heavy.addr) ++place;
        Batch memory b = _next();
        // Of 9: six without the heavy one, seven with him.
        uint256 six = 0xff & ~(1 << place) & ~(place == 7 ? 1 : uint256(1) << 7);
        _refused(b, six, _certificate(b, six), IChain.QuorumTooSmall.selector);
        uint256 first = 0;
        uint256 with = 1 << place;
        for (uint256 i = 0; first < 5; ++i) {
            if (i == place) continue;
            with |= 1 << i;
            ++first;
        }
        chain.commit(b, with, _certificate(b, with), "");
    }

    // ---- order

    function test_numbers_have_no_gaps_and_no_repeats() external {
        Batch memory first = _next();
        _commit(first);
        _refused(first, IChain.BadNumber.selector);
        Batch memory b = _next();
        b.number = 2;
        _refused(b, IChain.BadNumber.selector);
        b.number = 0;
        _refused(b, IChain.BadNumber.selector);
    }

    function test_a_batch_follows_its_parent() external {
        Batch memory b = _next();
        b.parent = bytes32(uint256(1));
        _refused(b, IChain.BadParent.selector);
        _commit(_next());
        b = _next();
        b.parent = 0;
        _refused(b, IChain.BadParent.selector);
        b.parent = keccak256("another");
        _refused(b, IChain.BadParent.selector);
    }

    function test_blocks_follow_each_other_within_an_epoch() external {
        _commit(_next());
        Batch memory b = _next();
        b.firstBlock += 1;
        _refused(b, IChain.BlockRange.selector);
        b.firstBlock -= 2;
        _refused(b, IChain.BlockRange.selector);
        b = _next();
        b.lastBlock = b.firstBlock - 1;
        _refused(b, IChain.BlockRange.selector);
        b.lastBlock = EPOCH + 1;
        _refused(b, IChain.BlockRange.selector);
        b.lastBlock = EPOCH;
        _commit(b);
    }

    function test_an_epoch_opens_before_it_signs() external {
        Batch memory b;
        while (b.lastBlock != EPOCH) {
            b = _next();
            _commit(b);
        }
        Batch memory c = _next();
        _refused(c, IChain.EpochNotOpen.selector);
        c.epoch = 0; // the old one goes on, by its own word
        _refused(c, IChain.BlockRange.selector);
        chain.openEpoch(b, headers[b.number]);
        _commit(_next());
        require(chain.epochs() == 2, "epochs");
    }

    function test_time_does_not_run_back_nor_ahead() external {
        _commit(_next());
        Batch memory b = _next();
        b.firstTime = batches[0].lastTime - 1;
        _refused(b, IChain.TimeRange.selector);
        b = _next();
        b.lastTime = b.firstTime - 1;
        _refused(b, IChain.TimeRange.selector);
        b.lastTime = uint64(time) + 61;
        _refused(b, IChain.TimeRange.selector);
        b.lastTime -= 1;
        _commit(b);
    }

    function test_a_version_must_be_provable() external {
        Batch memory b = _next();
        b.version = 3;
        _refused(b, IChain.BadVersion.selector);
        CHEATS.prank(GOVERNOR);
        verifiers.disable(1);
        _refused(_next(), IChain.BadVersion.selector);
    }

    function test_data_is_what_the_batch_says() external {
        Batch memory b = _next();
        bytes memory signatures = _certificate(b, 0x1f);
        CHEATS.expectRevert(IChain.DaMismatch.selector);
        chain.commit(b, 0x1f, signatures, "other data");
        chain.commit(b, 0x1f, signatures, _data(0));
    }

    // ---- epochs

    function _endOfEpoch() private returns (Batch memory b) {
        while (b.lastBlock != EPOCH) {
            b = _next();
            _commit(b);
        }
    }

    function test_an_epoch_has_the_validators_that_the_header_names() external {
        _join(_wallet(100), 1);
        registry.seal(_members());
        Batch memory b = _endOfEpoch();
        bytes memory header = headers[b.number];
        header[394] ^= 0x01;
        CHEATS.expectRevert(IChain.NotEpochEnd.selector);
        chain.openEpoch(b, header);
        header[394] ^= 0x01;
        CHEATS.expectRevert(IChain.NotEpochEnd.selector);
        chain.openEpoch(b, bytes.concat(header, hex"00"));
        chain.openEpoch(b, header);
        CHEATS.expectRevert(IChain.NotEpochEnd.selector);
        chain.openEpoch(b, header);
        require(chain.setOf(1) == 1 && chain.setOf(0) == 0, "sets");
    }

    /// L2 reads the registry long before L1 hears what came of it.
    function test_l2_may_keep_its_validators() external {
        _join(_wallet(100), 1);
        registry.seal(_members());
        named = 1;
        _finishEpoch();
        require(chain.setOf(1) == 0, "set");
        _commit(_next());
    }

    /// The same validators sealed twice, others in between, which L2 takes later: whoever opens the epoch
    /// has no choice, or he could shut the others out and the chain with them.
    function test_a_set_between_equal_ones_stays_open() external {
        Wallet memory guest = _wallet(100);
        address[] memory members = _members();
        _join(guest, 1);
        registry.seal(_members());
        named = 1;
        _finishEpoch();
        registry.unstake(guest.addr);
        registry.seal(members);
        named = 3;
        _finishEpoch();
        require(chain.setOf(2) == 0, "the later of two equal ones");
        named = 2;
        _finishEpoch();
        require(chain.setOf(3) == 1, "set");
        _commit(_next());
    }

    function test_an_epoch_ends_with_its_last_block() external {
        Batch memory b = _next();
        _commit(b);
        bytes memory header = headers[0];
        CHEATS.expectRevert(IChain.NotEpochEnd.selector);
        chain.openEpoch(b, header);
        b = _endOfEpoch();
        header = headers[b.number];
        b.inputs = 0;
        CHEATS.expectRevert(IChain.NotCommitted.selector);
        chain.openEpoch(b, header);
    }

    /// A set that was replaced stays so: its members may have left with their stake.
    function test_no_earlier_set_returns() external {
        _join(_wallet(100), 1);
        registry.seal(_members());
        _finishEpoch();
        named = 1;
        Batch memory b;
        while (b.lastBlock != 2 * EPOCH) {
            b = _next();
            _commit(b);
        }
        bytes memory header = headers[b.number];
        CHEATS.expectRevert(IChain.OtherSet.selector);
        chain.openEpoch(b, header);
    }
}
