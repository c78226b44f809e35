// SPDX-License-Identifier: Apache-2.0
// solc: unoptimized
pragma solidity 0.8.37;

import {Clones} from "@openzeppelin/contracts/proxy/Clones.sol";
import {Batch, IChain, Setup} from "../../../settlement/contracts/chain/IChain.sol";
import {IRegistry, RegistryConfig} from "../../../settlement/contracts/chain/IRegistry.sol";
import {Registry} from "../../../settlement/contracts/chain/Registry.sol";
import {CHEATS, Wallet} from "./Cheats.sol";
import {System} from "./System.sol";

/// A chain of one sequencer, wallet 0, on a closed registry that is a clone and has two places.
contract ClosedRegistryTest is System {
    address private constant OWNER = address(0x0A11);

    Registry private code;

    function setUp() external {
        _buildNew();
        code = registry;
        registry = _clone();
        registry.initialize(_config(), address(this));
        _found(1, 1);
        version = 2;
        chain.startWith(genesis, registry, Setup(2, INBOX_RATE));
        CHEATS.deal(address(this), 1000 ether);
    }

    function _clone() private returns (Registry) {
        return Registry(payable(Clones.clone(address(code))));
    }

    function _config() private view returns (RegistryConfig memory) {
        return RegistryConfig(address(chain), GOVERNOR, address(0), OWNER, 1 ether, 2, 60, 3 * DAY, 60, 60, true);
    }

    function _appoint(uint256 wallet, uint64 weight) private {
        address who = _wallet(wallet).addr;
        CHEATS.prank(OWNER);
        registry.appoint(who, weight);
    }

    function _refused(uint256 wallet, uint256 weight, bytes memory reason) private {
        (Wallet memory w, address weaker) = (_wallet(wallet), _wallet(0).addr);
        (bytes32 r, bytes32 vs) = CHEATS.signCompact(w.privateKey, registry.registration(address(this)));
        CHEATS.expectRevert(reason);
        registry.register{value: weight * 1 ether}(
            address(this), bytes32(w.publicKeyX), bytes32(w.publicKeyY), r, vs, weaker
        );
    }

    function _notAppointed(uint256 weight, uint256 appointed) private pure returns (bytes memory) {
        return abi.encodeWithSelector(IRegistry.NotAppointed.selector, weight, appointed);
    }

    /// Or a member that has filled the others' pools could redeem its way to the quorum, whatever it is appointed to.
    function test_reductions_draw_on_the_exit_allowance() external {
        address key = _wallet(0).addr;
        _appoint(0, 10);
        registry.stake{value: 9 ether}(key);
        CHEATS.expectRevert(abi.encodeWithSelector(IRegistry.ExitAllowanceExceeded.selector, 3, 2));
        registry.reduce(key, 3 ether);
    }

    /// The weights return to those of the set that signs, and the wrong key would stop the chain.
    function test_the_wrong_key_of_a_closed_registry_never_signs() external {
        address[] memory sequencer = _members();
        address wrong = _wallet(50).addr;
        _appoint(50, 1);
        _join(_wallet(50), 1);
        registry.seal(_members());
        CHEATS.prank(OWNER);
        registry.evict(wrong, "");
        _wait(1 hours);
        require(registry.seal(sequencer) == 2 && !chain.halted(), "not sealed");
    }

    function test_a_registry_is_configured_once() external {
        RegistryConfig memory c = _config();
        CHEATS.expectRevert(IRegistry.Unauthorized.selector);
        registry.initialize(c, USER);
        CHEATS.expectRevert(IRegistry.Unauthorized.selector);
        code.initialize(c, USER);
        Registry fresh = _clone();
        c.gatekeeper = address(0);
        CHEATS.expectRevert(IRegistry.BadConfig.selector);
        fresh.initialize(c, USER);
        (c.closed, c.previous) = (false, address(code));
        CHEATS.expectRevert(IRegistry.BadConfig.selector);
        fresh.initialize(c, USER);
        c.previous = address(0);
        fresh.initialize(c, USER);
        require(fresh.founder() == USER && !fresh.closed() && registry.closed(), "configuration");
    }

    function test_a_stranger_cannot_register_appoint_or_evict() external {
        _refused(50, 1, _notAppointed(1, 0));
        (address stranger, address sequencer) = (_wallet(50).addr, _wallet(0).addr);
        CHEATS.expectRevert(IRegistry.Unauthorized.selector);
        registry.appoint(stranger, 1);
        CHEATS.expectRevert(abi.encodeWithSelector(IRegistry.TooFewSigners.selector, 0, 1));
        registry.evict(sequencer, "");
        CHEATS.prank(OWNER);
        CHEATS.expectRevert(IRegistry.Unauthorized.selector);
        registry.admit(stranger, true);
        CHEATS.prank(OWNER);
        registry.evict(sequencer, "");
        _refused(50, 1, _notAppointed(1, 0));
    }

    function test_strangers_appoint_nobody() external {
        CHEATS.expectRevert(IRegistry.Unauthorized.selector);
        code.appoint(USER, 1);
    }

    function test_an_appointment_replaces_the_allowance_and_bounds_the_weight() external {
        _appoint(50, 100);
        _refused(50, 101, _notAppointed(101, 100));
        _join(_wallet(50), 60);
        (address member, address sequencer) = (_wallet(50).addr, _wallet(0).addr);
        registry.stake{value: 40 ether}(member);
        CHEATS.expectRevert(_notAppointed(101, 100));
        registry.stake{value: 1 ether}(member);
        CHEATS.expectRevert(_notAppointed(2, 0));
        registry.stake{value: 1 ether}(sequencer);
        _appoint(51, 5);
        _refused(51, 5, abi.encodeWithSelector(IRegistry.Full.selector));
        _appoint(51, 0);
        _refused(51, 5, _notAppointed(5, 0));
    }

    function test_the_timelock_replaces_an_owner_whose_key_is_stolen() external {
        _appoint(50, 1);
        (address thief, address sequencer) = (_wallet(51).addr, _wallet(0).addr);
        CHEATS.prank(OWNER);
        registry.setGatekeeper(thief);
        _refused(50, 1, _notAppointed(1, 0));
        CHEATS.prank(thief);
        registry.appoint(thief, 100);
        CHEATS.prank(GOVERNOR);
        registry.setGatekeeper(USER);
        _refused(51, 100, _notAppointed(100, 0));
        bytes[3] memory calls = [
            abi.encodeCall(registry.appoint, (thief, 1)),
            abi.encodeCall(registry.evict, (sequencer, "")),
            abi.encodeCall(registry.setGatekeeper, (thief))
        ];
        for (uint256 i = 0; i < calls.length; ++i) {
            CHEATS.prank(thief);
            (bool done,) = address(registry).call(calls[i]);
            require(!done, "the former owner decides");
        }
        address next = _wallet(52).addr;
        CHEATS.prank(USER);
        registry.appoint(next, 1);
        _join(_wallet(52), 1);
        require(registry.appointed(next) == 1 && registry.bonded(sequencer), "members");
    }

    function test_no_registry_loses_its_gatekeeper_or_gets_a_strangers() external {
        CHEATS.prank(OWNER);
        CHEATS.expectRevert(IRegistry.BadConfig.selector);
        registry.setGatekeeper(address(0));
        CHEATS.expectRevert(IRegistry.Unauthorized.selector);
        code.setGatekeeper(USER);
    }

    function test_after_a_lost_key_another_starts_a_new_era() external {
        _settle(_next());
        address lost = _wallet(0).addr;
        CHEATS.prank(OWNER);
        registry.evict(lost, "");
        bytes memory byLostKey = _signEra(1);
        wallets.pop();
        _appoint(50, 1);
        _join(_wallet(50), 1);
        registry.seal(_members());
        Batch memory last = _lastProven();
        bytes memory signature = _signEra(1);
        CHEATS.expectRevert(IChain.NotHalted.selector);
        chain.startEra(last, 1, signature);
        _wait(HALT);
        CHEATS.expectPartialRevert(IChain.BadSignature.selector);
        chain.startEra(last, 1, byLostKey);
        _startEra();
        _settle(_next());
        require(chain.era() == 1 && chain.status().finalized == 2, "the new key settles");
        uint256 before = address(this).balance;
        registry.withdraw(lost);
        require(address(this).balance == before + 1 ether, "the stake returns");
    }

    function test_a_user_escapes_from_a_sequencer_that_disappears() external {
        _settle(_next());
        _ask(0);
        _leave();
    }

    function test_a_user_escapes_from_a_sequencer_that_censors() external {
        _ask(0);
        _settle(_next());
        _leave();
    }

    /// Neither the sequencer nor the registry's owner has a say.
    function _leave() private {
        _wait(OVERDUE);
        Batch memory last = _lastProven();
        bytes memory signature = _signEra(1);
        CHEATS.expectPartialRevert(IChain.RequestOverdue.selector);
        chain.startEra(last, 1, signature);
        Batch memory escaped = _escape();
        _wait(ESCAPE_FINALITY);
        _finalize(escaped);
        require(escaped.inboxTo == 1 && chain.status().finalized == 2, "the request is final");
    }
}
