// SPDX-License-Identifier: Apache-2.0
// solc: unoptimized
pragma solidity 0.8.37;

import {Ownable} from "@openzeppelin/contracts/access/Ownable.sol";
import {Admission, ChainFactory, IChainFactory, Start} from "../../../settlement/contracts/chain/ChainFactory.sol";
import {Council} from "../../../settlement/contracts/chain/Council.sol";
import {IChain} from "../../../settlement/contracts/chain/IChain.sol";
import {IRegistry, RegistryConfig} from "../../../settlement/contracts/chain/IRegistry.sol";
import {MessageHub} from "../../../settlement/contracts/chain/MessageHub.sol";
import {Registry, Seat} from "../../../settlement/contracts/chain/Registry.sol";
import {CHEATS, create} from "../l1/Cheats.sol";
import {ChainsWorld} from "./ChainsWorld.sol";

contract FactoryTest is ChainsWorld {
    uint64 private constant ID = 7001;
    address[] private _rollup;

    function _ready() private returns (IChain) {
        _deployNew();
        _buildFactory();
        return _createChain(ID);
    }

    function test_anybody_creates_a_chain_at_a_known_address() external onBoth {
        _buildFactory();
        (address foreseen, address registry_) = factory.addressesOf(address(this), ID);
        (address other,) = factory.addressesOf(USER, ID);
        IChain created = _createChain(ID);
        require(address(created) == foreseen && other != foreseen && messages.chains(ID) == foreseen, "addresses");
        Start memory s = _start();
        factory.start(ID, s, _rollup);
        require(address(created.registry()) == registry_ && created.finalState() == s.state, "started");
        require(created.rewards() == address(rewards) && bridge.genesisEther(ID) == 0, "declared");
        require(created.rules().finalityDelay == 12 hours && created.kindsOpen(), "the timelock's rules");
        require(Registry(payable(registry_)).unbondDelay() == 21 days, "the timelock's delays");
    }

    function test_the_creator_declares_a_capacity_within_the_same_bounds() external {
        IChain created = IChain(address(_ready()));
        (ChainFactory second, Start memory s) = (ChainFactory(address(factory)), _start());
        CHEATS.expectRevert(IChainFactory.NotTheCreator.selector);
        CHEATS.prank(USER);
        second.startWithCapacity(ID, s, _rollup, 5_000_000);
        s.state = 0;
        CHEATS.expectPartialRevert(IChainFactory.OtherState.selector);
        second.startWithCapacity(ID, s, _rollup, 5_000_000);
        s.inboxRate = 1;
        CHEATS.expectRevert(IChainFactory.InboxRateOutOfBounds.selector);
        second.startWithCapacity(ID, s, _rollup, 5_000_000);
        second.startWithCapacity(ID, _start(), _rollup, 5_000_000);
        require(created.provingCapacity() == 5_000_000 && created.rules().stallDelay == 3 days, "started");
    }

    function test_the_first_factory_stays_the_only_beacon_from_release_0_2() external {
        _requireOneBeacon(2);
    }

    function test_the_first_factory_stays_the_only_beacon_from_release_0_3() external {
        _requireOneBeacon(3);
    }

    function _requireOneBeacon(uint256 minor) private {
        _useRelease(minor);
        IChain early = IChain(address(_ready()));
        ChainFactory first = factory;
        _replaceCode();
        _govern(address(first), abi.encodeCall(first.releaseHub, (GOVERNOR)));
        _buildFactory();
        IChain late = IChain(address(_createChain(ID + 1)));
        address code = _chainCode(USER);
        CHEATS.expectRevert(IChainFactory.NotTheBeacon.selector);
        CHEATS.prank(GOVERNOR);
        factory.upgradeTo(code);
        _govern(address(first), abi.encodeCall(first.upgradeTo, (code)));
        require(early.governor() == USER && late.governor() == USER, "one call upgrades both");
        first.start(ID, _start(), _rollup);
    }

    function test_the_creator_chooses_admission() external {
        _ready();
        (, address at_) = factory.create(ID + 1, Admission(FRIEND, true, 1, 5 gwei));
        Registry clone = Registry(payable(at_));
        require(clone.closed() && clone.gatekeeper() == FRIEND && clone.governor() == GOVERNOR, "owner");
        require(clone.validatorsMax() == 1 && clone.stakeUnit() == 5 gwei && clone.founder() == address(this), "rest");
    }

    function test_without_a_gatekeeper_the_allowance_refills_in_21_days() external onAll {
        // An upgraded chain keeps its registry, but the new factory clones today's.
        RegistryConfig memory c;
        (c.stakeUnit, c.validatorsMax, c.refillTime) = (1, 1, 1);
        registry = Registry(create("Registry", abi.encode(c)));
        _buildFactory();
        _createChain(ID);
        factory.start(ID, _start(), _rollup);
        (, address at_) = factory.addressesOf(address(this), ID);
        registry = Registry(at_);
        _join(_wallet(50), 1);
        _wait(21 days - 1);
        (uint256 before,) = registry.allowance();
        _wait(1);
        (uint256 available,) = registry.allowance();
        require(before == 0 && available == 1, "allowance");
        (, at_) = factory.create(ID + 1, Admission(FRIEND, false, 128, 1 ether));
        require(Registry(at_).refillTime() == 3 days, "with a gatekeeper");
        Seat[] memory seats = new Seat[](1);
        seats[0] = Seat(USER, 1);
        require(Registry(factory.createSuccessor(CHAIN_ID, address(0), seats)).refillTime() == 21 days, "a successor");
        require(Registry(factory.createSuccessor(ID, FRIEND, seats)).refillTime() == 3 days, "a gatekeeper's successor");
    }

    function test_the_creator_chooses_the_data_mode() external {
        IChain created = IChain(address(_ready()));
        address[] memory members = new address[](2);
        (members[0], members[1]) = (FRIEND, USER);
        factory.start(ID, _start(), members);
        (bool done, bytes memory answer) = address(created).staticcall(abi.encodeWithSignature("committee()"));
        require(done && keccak256(answer) == keccak256(abi.encode(1, members)), "a validium");
    }

    /// tests/l1/test_l1_factory.c holds the executor to this state; l1/deploy/factory.c pins this hash.
    function test_the_state_and_the_proxy_are_those_that_nodes_compute() external {
        _ready();
        Start memory s;
        (s.timestampMs, s.genesisHash, s.baseFee) = (1_700_000_000_123, keccak256("block 0"), 1 gwei);
        (s.nativeTarget, s.dataTarget) = (80_000_000, 196_608);
        require(
            factory.genesisState(s) == 0x4aabebd6be65d21ad235a4ffd5670cef505deb3d5b8d5a7896e79b894b188082, "the state"
        );
        bytes32 proxy = 0xa1fc83c06388af4156f39c859d40fc2e073380b374b121d1cb9991b663014fe6;
        bytes32 hash = keccak256(abi.encodePacked(hex"ff", factory, keccak256(abi.encode(this, ID)), proxy));
        require(messages.chains(ID) == address(uint160(uint256(hash))), "update l1/deploy/factory.c");
    }

    function test_a_genesis_with_an_allocation_is_refused() external {
        _ready();
        Start memory s = _start();
        bytes memory reason = abi.encodeWithSelector(IChainFactory.OtherState.selector, s.state);
        s.state = keccak256("a state with free ether");
        CHEATS.expectRevert(reason);
        factory.start(ID, s, _rollup);
    }

    function test_a_chain_id_is_taken_once() external {
        _ready();
        uint64[5] memory refused = [ID, CHAIN_ID, 0, uint64(block.chainid), (1 << 63) - 36];
        for (uint256 i = 0; i < 10; ++i) {
            CHEATS.prank(i < 5 ? address(this) : USER);
            CHEATS.expectRevert(i % 5 < 2 ? MessageHub.AlreadyEnrolled.selector : IChainFactory.BadChainId.selector);
            factory.create(refused[i % 5], _admission());
        }
    }

    function test_only_the_creator_starts_and_only_through_the_factory() external {
        IChain created = _ready();
        Start memory s = _start();
        (, address registry_) = factory.addressesOf(address(this), ID);
        CHEATS.prank(USER);
        CHEATS.expectRevert(IChainFactory.NotTheCreator.selector);
        factory.start(ID, s, _rollup);
        CHEATS.expectRevert(IChain.Unauthorized.selector);
        IChain(address(created)).start(genesis, IRegistry(registry_));
        CHEATS.expectRevert(bytes4(keccak256("InvalidInitialization()")));
        IChain(address(created)).initialize(address(this));
        factory.start(ID, s, _rollup);
        CHEATS.expectRevert(IChain.Unauthorized.selector);
        factory.start(ID, s, _rollup);
    }

    /// Word `word` of Start may be `bound`, and not one beyond.
    function _bound(uint256 word, uint256 bound, int256 beyond, bytes4 reason) private {
        for (uint256 i = 0; i < 2; ++i) {
            bytes memory words = abi.encode(_start());
            uint256 value = i == 0 ? uint256(int256(bound) + beyond) : bound;
            assembly ("memory-safe") {
                mstore(add(add(words, 32), mul(word, 32)), value)
            }
            Start memory s = abi.decode(words, (Start));
            s.state = factory.genesisState(s);
            uint256 before = CHEATS.snapshotState();
            if (i == 0) CHEATS.expectRevert(reason);
            factory.start(ID, s, _rollup);
            require(CHEATS.revertToState(before), "no snapshot");
        }
    }

    function test_limits_out_of_bounds_are_refused() external {
        _ready();
        _bound(0, time * 1000 + 999, 1, IChainFactory.GenesisInTheFuture.selector);
        _bound(5, 10_000_000, -1, IChainFactory.GasLimitOutOfBounds.selector);
        _bound(5, 1 << 40, 1, IChainFactory.GasLimitOutOfBounds.selector);
        _bound(6, 0, 1, IChainFactory.PriceOutOfBounds.selector);
        _bound(7, 1000, 1, IChainFactory.BaseFeeOutOfBounds.selector);
        _bound(8, 20, -1, IChainFactory.PriceOutOfBounds.selector);
        _bound(8, 32, 1, IChainFactory.InboxRateOutOfBounds.selector);
        _bound(9, 100, 1, IChainFactory.PriceOutOfBounds.selector);
        _bound(10, 0, 1, IChainFactory.PriceOutOfBounds.selector);
        _bound(11, 0x10000, -1, IChainFactory.BadFeeVault.selector);
        _bound(11, uint160(0x0000F90827F1C53a10cb7A02335B175320002935) + 1, -1, IChainFactory.BadFeeVault.selector);
        _bound(12, 64, -1, IChainFactory.EpochOutOfBounds.selector);
        _bound(12, 1 << 32, 1, IChainFactory.EpochOutOfBounds.selector);
        _bound(13, 100 gwei, 1, IChainFactory.BaseFeeOutOfBounds.selector);
        _bound(14, 1 << 17, -1, IChainFactory.TargetOutOfBounds.selector);
        _bound(14, 1 << 40, 1, IChainFactory.TargetOutOfBounds.selector);
        _bound(15, 1024, -1, IChainFactory.TargetOutOfBounds.selector);
        _bound(15, 1 << 40, 1, IChainFactory.TargetOutOfBounds.selector);
        _bound(16, 5000, -1, IChainFactory.InboxRateOutOfBounds.selector);
        _bound(16, 32_000, 1, IChainFactory.InboxRateOutOfBounds.selector);
        Start memory s = _start();
        (s.inboxRate, s.limits.nativePerGas) = (5000, 201);
        CHEATS.expectRevert(IChainFactory.PriceOutOfBounds.selector);
        factory.start(ID, s, _rollup);
        s.limits.nativePerGas = 200;
        factory.start(ID, s, _rollup);
    }

    function test_code_and_hub_stay_with_the_timelock() external {
        IChain created = _ready();
        address code = _chainCode(FRIEND);
        CHEATS.expectPartialRevert(Ownable.OwnableUnauthorizedAccount.selector);
        factory.upgradeTo(code);
        CHEATS.expectPartialRevert(Ownable.OwnableUnauthorizedAccount.selector);
        factory.releaseHub(address(this));
        CHEATS.prank(GOVERNOR);
        factory.upgradeTo(code);
        require(IChain(address(created)).governor() == FRIEND, "the beacon's code");
        CHEATS.prank(GOVERNOR);
        factory.releaseHub(GOVERNOR);
        require(messages.owner() == GOVERNOR, "taken back");
        CHEATS.expectPartialRevert(Ownable.OwnableUnauthorizedAccount.selector);
        factory.create(ID + 1, _admission());
    }

    function test_a_fault_freezes_only_its_own_chain() external {
        IChain created = _ready();
        factory.start(ID, _start(), _rollup);
        uint64 expiry = uint64(time + 60);
        bytes32 digest = council.digest(Council.Kind.FaultFreeze, address(created), 0, expiry);
        council.faultFreeze(created, expiry, 0x1ff, _councilSign(9, digest));
        require(created.status().frozen && !chain.status().frozen && !council.frozen(), "one chain");
        _ask(1 ether);
        _withdrawEther(FRIEND, 1 ether);
        bridge.withdraw(_finalMessages()[0]);
        require(FRIEND.balance == 1 ether, "the other chain proves, finalizes and pays");
    }
}
