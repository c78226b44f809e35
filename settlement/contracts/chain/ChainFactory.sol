// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {Clones} from "@openzeppelin/contracts/proxy/Clones.sol";
import {UpgradeableBeacon} from "@openzeppelin/contracts/proxy/beacon/UpgradeableBeacon.sol";
import {Create2} from "@openzeppelin/contracts/utils/Create2.sol";
import {createdBy} from "../bridge/Transfer.sol";
import {Capacity} from "./Capacity.sol";
import {ChainProxy} from "./ChainProxy.sol";
import {Genesis, IChain, Limits, Rules, Setup} from "./IChain.sol";
import {IRegistry, RegistryConfig} from "./IRegistry.sol";
import {MessageHub} from "./MessageHub.sol";
import {Registry, Seat} from "./Registry.sol";

/// What the timelock fixes for every chain of a factory, in seconds: see Rules and RegistryConfig.
struct FactoryDelays {
    uint32 finality;
    uint32 forced;
    uint32 stall;
    uint32 unbond;
    uint32 refill;
    uint32 olderSetAge;
    uint32 absence;
}

/// Who may validate a new chain: see RegistryConfig.
struct Admission {
    address gatekeeper;
    bool closed;
    uint64 validatorsMax;
    uint256 stakeUnit;
}

/// What the creator starts a chain with. All but `set` and `inboxRate` follow from the genesis file.
struct Start {
    uint64 timestampMs;
    bytes32 genesisHash;
    bytes32 state; // the commitment that the creator's nodes begin with; it must be the factory's
    uint256 set; // the registry's number of the first validators
    Limits limits;
    uint64 epochLength;
    uint64 baseFee; // wei; also the price of a request's gas
    uint64 nativeTarget;
    uint64 dataTarget;
    uint64 inboxRate;
}

/// What the factory calls on the bridge.
interface IFactoryBridge {
    function declare(uint64 chainId, uint256 genesisEther, address rewards) external;
}

/// What the factory reports.
interface IChainFactory {
    event ChainCreated(uint64 indexed chainId, address indexed creator, address chain, address registry);
    /// With it, L1's events hold all of the first state, whatever file the creator has published.
    event ChainStarted(uint64 indexed chainId, Start start);
    event SuccessorCreated(uint64 indexed chainId, address registry);

    /// Zero, too large, or L1's.
    error BadChainId();
    error NotTheCreator();
    /// The genesis has allocations, or is not of protocol version 2.
    error OtherState(bytes32 state);
    error GasLimitOutOfBounds();
    /// Native units per gas, or gas per published byte.
    error PriceOutOfBounds();
    error BaseFeeOutOfBounds();
    error TargetOutOfBounds();
    error EpochOutOfBounds();
    error InboxRateOutOfBounds();
    error BadFeeVault();
    error GenesisInTheFuture();
    /// The previous factory is the beacon.
    error NotTheBeacon();
}

/// @title Creates chains behind the deployment's bridge, for anybody
/// @notice It owns the message hub, and is the beacon of its chains. Its own owner is the timelock. Where it follows
/// another factory, the first one goes on naming the code of all chains.
///
///     create ─▶ the creator registers and seals the first validators ─▶ start
///
/// 1. Code, verifiers and delays are the timelock's. The creator chooses only what `create` and `start` take.
/// 2. A chain begins with the system contracts and nothing else, so all its ether and tokens come through the bridge.
/// 3. Within the bounds, every request of the bridge and every forced withdrawal has enough gas at a bearable price.
contract ChainFactory is IChainFactory, UpgradeableBeacon {
    /// Root (nine field elements) and leaf count of the state tree with only the system contracts.
    /// tests/l1/test_l1_factory.c compares it with the executor's.
    bytes private constant EMPTY_TREE =
        hex"6b90fc6938081679066a9b8a10eb66ae7082061405035ad27526c7af4894ef6b20bc4c9f00000005";
    uint64 private constant VERSION = 2;

    /// EIP-2294.
    uint64 private constant CHAIN_ID_MAX = (1 << 63) - 37;
    /// More than any request of the bridge takes.
    uint64 private constant GAS_LIMIT_MIN = 10_000_000;
    uint64 private constant BASE_FEE_MAX = 100 gwei;
    uint64 private constant NATIVE_PER_GAS_MAX = 200;
    /// The rest is what executor/genesis.h and the nodes demand of any chain.
    uint64 private constant GAS_PER_BYTE_MAX = 100;
    uint64 private constant NATIVE_TARGET_MIN = 1 << 17;
    uint64 private constant DATA_TARGET_MIN = 1 << 10;
    uint64 private constant LIMIT_MAX = 1 << 40;
    uint64 private constant EPOCH_MIN = 64;
    uint64 private constant EPOCH_MAX = 1 << 32;
    /// Precompiles and system contracts lie below, but for that of EIP-2935.
    address private constant RESERVED_END = address(0x10000);
    address private constant HISTORY = 0x0000F90827F1C53a10cb7A02335B175320002935;

    MessageHub public immutable messageHub;
    address public immutable bridge;
    address public immutable rewards;
    /// The timelock, as the registries know it.
    address public immutable governor;
    /// A registry, of which each chain gets a clone.
    address public immutable registryCode;
    /// The factory that it follows; 0: there is none.
    ChainFactory public immutable previous;
    /// Seconds that take the place of `delays.refill` in a registry without a gatekeeper, where nothing else slows the
    /// purchase of a quorum.
    uint32 public immutable openRefill;

    FactoryDelays public delays;
    /// @notice Who created a chain; 0 if this factory has not.
    mapping(uint64 chainId => address) public creatorOf;
    /// @notice Whether `createSuccessor` has created this registry.
    mapping(address registry => bool) public isSuccessor;

    /// @param chainCode a Chain of this deployment
    constructor(
        address chainCode,
        address registryCode_,
        address governor_,
        MessageHub messageHub_,
        address bridge_,
        address rewards_,
        FactoryDelays memory delays_,
        ChainFactory previous_,
        uint32 openRefill_
    ) UpgradeableBeacon(chainCode, governor_) {
        (registryCode, governor, messageHub) = (registryCode_, governor_, messageHub_);
        (bridge, rewards, delays) = (bridge_, rewards_, delays_);
        (previous, openRefill) = (previous_, openRefill_);
    }

    /// @notice Deploy a chain's contract and registry at `addressesOf(msg.sender, chainId)`, and take the id for good.
    /// The caller is the registry's founder.
    function create(uint64 chainId, Admission calldata admission) external returns (address chain, address registry) {
        if (chainId == 0 || chainId > CHAIN_ID_MAX || chainId == block.chainid) revert BadChainId();
        if (messageHub.chains(chainId) != address(0)) revert MessageHub.AlreadyEnrolled();
        creatorOf[chainId] = msg.sender;
        chain = address(new ChainProxy{salt: _salt(msg.sender, chainId)}());
        registry = createdBy(chain, 0x01);
        IChain(chain).initialize(address(this));
        IRegistry(registry).initialize(_config(chain, address(0), admission), msg.sender);
        messageHub.enroll(chainId, chain);
        IFactoryBridge(bridge).declare(chainId, 0, rewards);
        emit ChainCreated(chainId, msg.sender, chain, registry);
    }

    /// @notice For the creator, once: start the chain with a set that its registry has sealed.
    /// @param committee of a validium, ascending; empty for a rollup
    function start(uint64 chainId, Start calldata s, address[] calldata committee) external {
        _start(chainId, s, committee, false, 0);
    }

    /// @notice `start`, with a declared capacity in native units a second.
    function startWithCapacity(uint64 chainId, Start calldata s, address[] calldata committee, uint64 capacity)
        external
    {
        _start(chainId, s, committee, true, capacity);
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
        Registry old = Registry(address(IChain(chain).registry()));
        bytes32 salt = keccak256(abi.encode(old, gatekeeper, seats));
        registry = Clones.predictDeterministicAddress(registryCode, salt);
        if (isSuccessor[registry]) return registry;
        isSuccessor[Clones.cloneDeterministic(registryCode, salt)] = true;
        Admission memory admission = Admission(gatekeeper, old.closed(), old.validatorsMax(), old.stakeUnit());
        Registry(registry).initializeSuccessor(_config(chain, address(old), admission), seats);
        emit SuccessorCreated(chainId, registry);
    }

    function implementation() public view override returns (address) {
        return address(previous) == address(0) ? super.implementation() : previous.implementation();
    }

    function upgradeTo(address newImplementation) public override {
        if (address(previous) != address(0)) revert NotTheBeacon();
        super.upgradeTo(newImplementation);
    }

    /// @notice For the timelock: take the message hub back, or give it to another factory. No chain is created here
    /// after that; those that exist go on.
    function releaseHub(address to) external onlyOwner {
        messageHub.transferOwnership(to);
    }

    /// @notice Where a creator's chain is, or will be.
    function addressesOf(address creator, uint64 chainId) external view returns (address chain, address registry) {
        chain = Create2.computeAddress(_salt(creator, chainId), keccak256(type(ChainProxy).creationCode));
        registry = createdBy(chain, 0x01);
    }

    /// @notice The state commitment before block 1: the hash of the cursor of executor/chain.h, over the pinned tree.
    function genesisState(Start calldata s) public pure returns (bytes32) {
        // Block number and epoch are zero; so are the counts of messages and requests, and the inbox's hash.
        bytes memory cursor = abi.encodePacked(
            "TandemState2", EMPTY_TREE, uint64(0), s.timestampMs, uint64(0), s.genesisHash, uint256(s.baseFee)
        );
        // So are both excesses, the fee floor, the burned fees and the history of block hashes.
        bytes memory extension = abi.encodePacked(uint32(VERSION), s.nativeTarget, s.dataTarget, new bytes(132));
        return keccak256(bytes.concat(cursor, new bytes(48), extension));
    }

    function _start(uint64 id, Start calldata s, address[] calldata committee, bool declares, uint64 capacity) private {
        if (msg.sender != creatorOf[id]) revert NotTheCreator();
        _checkBounds(s);
        if (genesisState(s) != s.state) revert OtherState(genesisState(s));
        IChain chain = IChain(messageHub.chains(id));
        if (committee.length != 0) chain.setCommittee(committee);
        Rules memory rules = Rules(s.epochLength, delays.finality, delays.forced, delays.stall, s.baseFee, false);
        Genesis memory genesis = Genesis(id, s.timestampMs / 1000, s.genesisHash, s.state, s.set, s.limits, rules);
        IRegistry registry = IRegistry(createdBy(address(chain), 0x01));
        if (declares) chain.startWithCapacity(genesis, registry, Setup(VERSION, s.inboxRate), capacity);
        else chain.startWith(genesis, registry, Setup(VERSION, s.inboxRate));
        emit ChainStarted(id, s);
    }

    function _checkBounds(Start calldata s) private view {
        Limits calldata l = s.limits;
        if (l.gasLimit < GAS_LIMIT_MIN || l.gasLimit > LIMIT_MAX) revert GasLimitOutOfBounds();
        if (l.nativePerGas < Capacity.NATIVE_PER_GAS_MIN) revert PriceOutOfBounds();
        if (l.nativePerGas > NATIVE_PER_GAS_MAX || l.gasPerPubdataByte > GAS_PER_BYTE_MAX) revert PriceOutOfBounds();
        // Version 2 has its own limits on native units, and a file of that version has zeros here.
        if (l.nativeLimit != 0 || l.txNativeMax != 0) revert PriceOutOfBounds();
        if (s.baseFee < l.baseFeeMin || s.baseFee > BASE_FEE_MAX) revert BaseFeeOutOfBounds();
        if (s.nativeTarget < NATIVE_TARGET_MIN || s.nativeTarget > LIMIT_MAX) revert TargetOutOfBounds();
        if (s.dataTarget < DATA_TARGET_MIN || s.dataTarget > LIMIT_MAX) revert TargetOutOfBounds();
        if (s.epochLength < EPOCH_MIN || s.epochLength > EPOCH_MAX) revert EpochOutOfBounds();
        if (s.inboxRate < Capacity.RATE_MIN || s.inboxRate > Capacity.RATE_MAX) revert InboxRateOutOfBounds();
        if (s.inboxRate * l.nativePerGas > Capacity.INBOX_NATIVE_MAX) revert InboxRateOutOfBounds();
        if (l.feeVault < RESERVED_END || l.feeVault == HISTORY) revert BadFeeVault();
        // An escape batch would inherit that time, and L1 would take no batch until then.
        if (s.timestampMs / 1000 > block.timestamp) revert GenesisInTheFuture();
    }

    function _config(address chain, address old, Admission memory a) private view returns (RegistryConfig memory c) {
        (c.chain, c.governor, c.previous, c.gatekeeper, c.closed) = (chain, governor, old, a.gatekeeper, a.closed);
        (c.stakeUnit, c.validatorsMax, c.unbondDelay) = (a.stakeUnit, a.validatorsMax, delays.unbond);
        c.refillTime = a.gatekeeper == address(0) ? openRefill : delays.refill;
        (c.olderSetAge, c.absenceDelay) = (delays.olderSetAge, delays.absence);
    }

    function _salt(address creator, uint64 chainId) private pure returns (bytes32) {
        return keccak256(abi.encode(creator, chainId));
    }
}
