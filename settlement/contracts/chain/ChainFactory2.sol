// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {Clones} from "@openzeppelin/contracts/proxy/Clones.sol";
import {createdBy} from "../bridge/Transfer.sol";
import {ChainFactory, FactoryDelays, IFactoryChain, Start} from "./ChainFactory.sol";
import {Genesis, Rules} from "./IChain.sol";
import {Setup} from "./IChain2.sol";
import {IChain4} from "./IChain4.sol";
import {IRegistry} from "./IRegistry.sol";
import {RegistryConfig} from "./IRegistry2.sol";
import {MessageHub} from "./MessageHub.sol";
import {Registry3, Seat} from "./Registry3.sol";

/// @title The factory whose chains have a Registry3 and can declare their capacity
/// @notice Where it follows a factory of release 0.2, that one goes on naming the code of all chains.
contract ChainFactory2 is ChainFactory {
    /// 0: there is none.
    ChainFactory public immutable previous;

    /// @notice Whether `createSuccessor` has created this registry.
    mapping(address registry => bool) public isSuccessor;

    event SuccessorCreated(uint64 indexed chainId, address registry);

    /// The previous factory is the beacon.
    error NotTheBeacon();

    constructor(
        address chainCode,
        address registryCode_,
        address governor_,
        MessageHub messageHub_,
        address bridge_,
        address rewards_,
        FactoryDelays memory delays_,
        ChainFactory previous_
    ) ChainFactory(chainCode, registryCode_, governor_, messageHub_, bridge_, rewards_, delays_) {
        previous = previous_;
    }

    /// @notice `start`, with a declared capacity in native units a second.
    function startWithCapacity(uint64 chainId, Start calldata s, address[] calldata committee, uint64 capacity)
        external
    {
        if (msg.sender != creatorOf[chainId]) revert NotTheCreator();
        _checkBounds(s);
        if (genesisState(s) != s.state) revert OtherState(genesisState(s));
        address chain = messageHub.chains(chainId);
        if (committee.length != 0) IFactoryChain(chain).setCommittee(committee);
        Rules memory rules = Rules(s.epochLength, delays.finality, delays.forced, delays.stall, s.baseFee, false);
        Genesis memory genesis = Genesis(chainId, s.timestampMs / 1000, s.genesisHash, s.state, s.set, s.limits, rules);
        IRegistry registry = IRegistry(createdBy(chain, 0x01));
        IChain4(chain).startWithCapacity(genesis, registry, Setup(VERSION, s.inboxRate), capacity);
        emit ChainStarted(chainId, s);
    }

    /// @notice For anybody: create a registry that can succeed a chain's present one, unless it exists. The caller
    /// gets no role in it, and it has no effect until the timelock calls `replaceRegistry`.
    /// @param gatekeeper 0: joining will be open
    /// @param seats      its first validators, ascending
    function createSuccessor(uint64 chainId, address gatekeeper, Seat[] calldata seats)
        external
        returns (address registry)
    {
        address chain = messageHub.chains(chainId);
        Registry3 old = Registry3(address(IChain4(chain).registry()));
        bytes32 salt = keccak256(abi.encode(old, gatekeeper, seats));
        registry = Clones.predictDeterministicAddress(registryCode, salt);
        if (isSuccessor[registry]) return registry;
        isSuccessor[Clones.cloneDeterministic(registryCode, salt)] = true;
        RegistryConfig memory c;
        (c.chain, c.governor, c.previous, c.gatekeeper) = (chain, governor, address(old), gatekeeper);
        (c.stakeUnit, c.validatorsMax, c.closed) = (old.stakeUnit(), old.validatorsMax(), old.closed());
        (c.unbondDelay, c.refillTime) = (delays.unbond, delays.refill);
        (c.olderSetAge, c.absenceDelay) = (delays.olderSetAge, delays.absence);
        Registry3(registry).initializeSuccessor(c, seats);
        emit SuccessorCreated(chainId, registry);
    }

    function implementation() public view override returns (address) {
        return address(previous) == address(0) ? super.implementation() : previous.implementation();
    }

    function upgradeTo(address newImplementation) public override {
        if (address(previous) != address(0)) revert NotTheBeacon();
        super.upgradeTo(newImplementation);
    }
}
