// SPDX-License-Identifier: Apache-2.0
// solc: unoptimized
pragma solidity 0.8.37;

import {Batch, IChain, Setup} from "../../../settlement/contracts/chain/IChain.sol";
import {IRegistry, RegistryConfig, ValidatorState} from "../../../settlement/contracts/chain/IRegistry.sol";
import {Registry} from "../../../settlement/contracts/chain/Registry.sol";
import {CHEATS, Wallet, create} from "./Cheats.sol";
import {System} from "./System.sol";

/// Who signs, what they have at stake, and how they lose it.
contract RegistryTest is System {
    uint256 private constant COUNT = 6;

    function setUp() external {
        _buildNew();
        _found(COUNT, 3);
        version = 2;
        chain.startWith(genesis, registry, Setup(2, INBOX_RATE));
        _wait(1 hours);
        CHEATS.deal(address(this), 1000 ether);
    }

    function _state(address who) private view returns (ValidatorState) {
        return registry.validatorOf(who).state;
    }

    // ---- registering

    function test_a_key_registers_once_and_for_one_owner() external {
        Wallet memory w = _wallet(50);
        (bytes32 x, bytes32 y) = (bytes32(w.publicKeyX), bytes32(w.publicKeyY));
        (bytes32 r, bytes32 vs) = CHEATS.signCompact(w.privateKey, registry.registration(address(this)));
        CHEATS.expectRevert(IRegistry.BadPop.selector); // for whom the key did not sign
        registry.register{value: 1 ether}(address(7), x, y, r, vs, address(0));
        CHEATS.expectRevert(IRegistry.BadPop.selector); // a key that nobody has
        registry.register{value: 1 ether}(address(this), x, bytes32(uint256(y) + 1), r, vs, address(0));
        CHEATS.expectRevert(IRegistry.TooLittle.selector);
        registry.register{value: 1 ether - 1}(address(this), x, y, r, vs, address(0));
        registry.register{value: 1 ether}(address(this), x, y, r, vs, address(0));
        CHEATS.expectRevert(IRegistry.KeyUsed.selector);
        registry.register{value: 1 ether}(address(this), x, y, r, vs, address(0));
    }

    function test_a_registration_is_for_one_registry() external {
        Wallet memory w = _wallet(50);
        bytes32 digest = registry.registration(address(this));
        CHEATS.chainId(1);
        require(digest != registry.registration(address(this)), "on every L1");
        CHEATS.expectRevert(IRegistry.BadPop.selector);
        (bytes32 r, bytes32 vs) = CHEATS.signCompact(w.privateKey, digest);
        registry.register{value: 1 ether}(
            address(this), bytes32(w.publicKeyX), bytes32(w.publicKeyY), r, vs, address(0)
        );
    }

    function test_stake_is_weighed_in_whole_units() external {
        address who = wallets[0].addr;
        CHEATS.deal(USER, 1 ether);
        CHEATS.expectRevert(IRegistry.TooLittle.selector);
        CHEATS.prank(USER);
        registry.stake{value: 0.4 ether}(who);
        registry.stake{value: 0.4 ether}(who); // the owner may
        registry.stake{value: 1.1 ether}(who);
        require(registry.validatorOf(who).weight == 4, "weight");
        registry.stake{value: 0.5 ether}(who);
        require(registry.validatorOf(who).weight == 5, "with the rest");
        CHEATS.expectRevert(IRegistry.Unknown.selector);
        registry.stake{value: 1 ether}(address(7));
    }

    // ---- sets

    function test_a_set_is_all_validators_in_order() external {
        address[] memory members = _members();
        (members[1], members[2]) = (members[2], members[1]);
        CHEATS.expectRevert(IRegistry.NotTheSet.selector);
        registry.seal(members);
        members[1] = members[2];
        CHEATS.expectRevert(IRegistry.NotTheSet.selector); // one twice, one not
        registry.seal(members);
        members = new address[](COUNT - 1);
        for (uint256 i = 0; i < COUNT - 1; ++i) {
            members[i] = wallets[i].addr;
        }
        CHEATS.expectRevert(IRegistry.NotTheSet.selector);
        registry.seal(members);
        registry.stake{value: 1 ether}(wallets[0].addr);
        registry.seal(_members());
    }

    // ---- leaving

    /// Not before another set signs, finally, and never before the time is over.
    function test_stake_stays_as_long_as_it_may_sign() external {
        address who = wallets[0].addr;
        CHEATS.expectRevert(IRegistry.Unauthorized.selector);
        CHEATS.prank(who);
        registry.unstake(who);
        registry.unstake(who);
        CHEATS.expectRevert(IRegistry.Unknown.selector);
        registry.unstake(who);
        _wait(100 * DAY);
        CHEATS.expectRevert(IRegistry.Locked.selector);
        registry.withdraw(who);
        address[] memory rest = new address[](COUNT - 1);
        for (uint256 i = 0; i < COUNT - 1; ++i) {
            rest[i] = wallets[i + 1].addr;
        }
        registry.seal(rest);
        _finishEpoch();
        CHEATS.expectRevert(IRegistry.Locked.selector); // its last epoch may be signed anew
        registry.withdraw(who);
        Batch memory last = batches[batches.length - 1];
        _prove(last);
        _wait(DAY);
        for (uint256 i = 0; i < batches.length; ++i) {
            CHEATS.expectRevert(IRegistry.Locked.selector);
            registry.withdraw(who);
            _finalize(batches[i]);
        }
        uint256 before = address(this).balance;
        registry.withdraw(who);
        require(address(this).balance == before + 3 ether, "not all");
        CHEATS.expectRevert(IRegistry.Unknown.selector);
        registry.withdraw(who);
    }

    function test_who_leaves_waits() external {
        registry.unstake(wallets[0].addr);
        address who = wallets[0].addr;
        _wait(21 * DAY - 1);
        CHEATS.expectRevert(IRegistry.Locked.selector);
        registry.withdraw(who);
    }

    // ---- places

    function test_small_stakes_do_not_take_all_places() external {
        Registry small = _before(4);
        Wallet memory w = _wallet(60);
        (bytes32 x, bytes32 y) = (bytes32(w.publicKeyX), bytes32(w.publicKeyY));
        (bytes32 r, bytes32 vs) = CHEATS.signCompact(w.privateKey, small.registration(address(this)));
        address weak = _wallet(50).addr;
        CHEATS.expectRevert(IRegistry.Full.selector);
        small.register{value: 9 ether}(address(this), x, y, r, vs, address(0));
        CHEATS.expectRevert(IRegistry.Full.selector);
        small.register{value: 2 ether}(address(this), x, y, r, vs, weak);
        small.register{value: 3 ether}(address(this), x, y, r, vs, weak);
        (uint256 count, uint256 weight) = small.active();
        require(count == 4 && weight == 9, "places");
        require(small.validatorOf(weak).state == ValidatorState.Leaving, "still there");
    }

    /// A registry of a chain that has not started, full of stakes of 2.
    function _before(uint256 places) private returns (Registry small) {
        RegistryConfig memory c;
        (c.chain, c.stakeUnit, c.validatorsMax, c.refillTime) = (address(new NotStarted()), 1 ether, uint64(places), 1);
        small = Registry(create("Registry", abi.encode(c)));
        for (uint256 i = 0; i < places; ++i) {
            Wallet memory w = _wallet(50 + i);
            (bytes32 r, bytes32 vs) = CHEATS.signCompact(w.privateKey, small.registration(address(this)));
            small.register{value: 2 ether}(
                address(this), bytes32(w.publicKeyX), bytes32(w.publicKeyY), r, vs, address(0)
            );
        }
    }

    /// Before there is a chain, its founder chooses: a stranger's stake would be in every set.
    function test_strangers_come_after_the_start() external {
        Registry small = _before(5);
        Wallet memory w = _wallet(60);
        (bytes32 r, bytes32 vs) = CHEATS.signCompact(w.privateKey, small.registration(address(7)));
        (bytes32 x, bytes32 y) = (bytes32(w.publicKeyX), bytes32(w.publicKeyY));
        CHEATS.deal(address(7), 2 ether);
        CHEATS.expectRevert(IRegistry.Unauthorized.selector);
        CHEATS.prank(address(7));
        small.register{value: 1 ether}(address(7), x, y, r, vs, address(0));
        CHEATS.expectRevert(IRegistry.Unauthorized.selector);
        CHEATS.prank(address(7));
        small.seal(new address[](5));
        (r, vs) = CHEATS.signCompact(w.privateKey, registry.registration(address(7)));
        CHEATS.prank(address(7));
        registry.register{value: 1 ether}(address(7), x, y, r, vs, address(0));
    }

    /// No chain starts with validators who took their stake and left.
    function test_a_chain_starts_with_stake_behind_it() external {
        Registry small = _before(5);
        address[] memory all = new address[](5);
        for (uint256 i = 0; i < 5; ++i) {
            all[i] = _wallet(50 + i).addr;
            for (uint256 k = i; k > 0 && all[k - 1] > all[k]; --k) {
                (all[k], all[k - 1]) = (all[k - 1], all[k]);
            }
        }
        small.seal(all);
        require(small.oldestSet() == 0, "nobody left");
        small.unstake(all[4]);
        small.withdraw(all[4]);
        require(small.oldestSet() == 1, "the set lacks stake");
        bytes memory call = abi.encodeCall(IChain.initialize, (address(this)));
        address code = _chainCode(GOVERNOR);
        IChain young = IChain(create("TransparentUpgradeableProxy", abi.encode(code, GOVERNOR, call)));
        CHEATS.expectRevert(IChain.BadGenesis.selector);
        young.start(genesis, small);
        assembly ("memory-safe") {
            mstore(all, 4)
        }
        genesis.set = small.seal(all);
        young.start(genesis, small);
    }

    // ---- slashing

    function _vote(Wallet memory w, uint64 round, bytes32 hash) private view returns (bytes memory) {
        bytes32 type_ = keccak256("Vote(uint64 epoch,uint64 round,uint64 height,bytes32 blockHash)");
        bytes32 digest = _typed(keccak256(abi.encode(type_, uint64(0), round, uint64(1), hash)));
        (bytes32 r, bytes32 vs) = CHEATS.signCompact(w.privateKey, digest);
        return bytes.concat(abi.encodePacked(uint8(2), uint64(0), round, uint64(1), hash, uint16(0)), r, vs);
    }

    function _twoVotes(Wallet memory w) private view returns (bytes memory) {
        return bytes.concat(hex"02", _vote(w, 1, "a"), _vote(w, 1, "b"));
    }

    function test_who_signs_two_votes_leaves_for_good() external {
        Wallet memory w = wallets[3];
        bytes memory evidence = _twoVotes(w);
        uint256 held = address(registry).balance;
        CHEATS.prank(address(0xbeef));
        registry.slash(evidence);
        require(address(0xbeef).balance == 0.006 ether, "0.2 % are the reporter's");
        require(
            address(registry).balance == held - 0.006 ether && registry.penalty(w.addr) / 1e9 == 1.5 gwei,
            "a sixth loses half"
        );
        require(_state(w.addr) == ValidatorState.Slashed, "state");
        CHEATS.expectRevert(IRegistry.AlreadySlashed.selector);
        registry.slash(evidence);
        CHEATS.expectRevert(IRegistry.Unknown.selector);
        registry.unstake(w.addr);
        CHEATS.expectRevert(IRegistry.NotTheSet.selector);
        registry.seal(_members());
    }

    function test_who_leaves_is_still_liable() external {
        Wallet memory w = wallets[3];
        registry.unstake(w.addr);
        registry.slash(_twoVotes(w));
        require(registry.penalty(w.addr) >= 1.5 ether, "no penalty");
        (uint256 count, uint256 weight) = registry.active();
        require(count == COUNT - 1 && weight == 15, "counted twice");
    }

    function test_who_never_had_stake_has_none_to_lose() external {
        bytes memory evidence = _twoVotes(_wallet(99));
        CHEATS.expectRevert(IRegistry.Unknown.selector);
        registry.slash(evidence);
    }

    /// Not a byte may be missing, be too many or be another one; but for whom the index names, which
    /// nobody signed.
    function test_evidence_is_exact(uint16 place, uint8 flip) external {
        bytes memory evidence = _twoVotes(wallets[3]);
        uint256 changed = uint256(place) % evidence.length;
        bytes memory longer = bytes.concat(evidence, hex"00");
        CHEATS.expectRevert(IRegistry.NotEquivocation.selector);
        registry.slash(longer);
        bytes memory shorter = new bytes(changed);
        for (uint256 i = 0; i < changed; ++i) {
            shorter[i] = evidence[i];
        }
        CHEATS.expectRevert(IRegistry.NotEquivocation.selector);
        registry.slash(shorter);
        if (flip == 0) return;
        evidence[changed] ^= bytes1(flip);
        uint256 inMessage = (changed - (changed == 0 ? 0 : 1)) % 123;
        bool index = changed != 0 && (inMessage == 57 || inMessage == 58);
        (bool done,) = address(registry).call(abi.encodeCall(registry.slash, (evidence)));
        require(done == index, "changed evidence");
    }
}

/// A chain before its beginning, as far as a registry asks.
contract NotStarted {
    function epochs() external pure returns (uint64) {
        return 0;
    }
}
