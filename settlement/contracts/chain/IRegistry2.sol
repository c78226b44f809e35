// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {IRegistry} from "./IRegistry.sol";

/// What a registry is deployed with; times in seconds.  Nothing of it has a setter.
struct RegistryConfig {
    address chain;
    address governor; // the timelock
    address previous; // the ValidatorRegistry of an upgraded chain; else 0
    address gatekeeper; // who admits validators; 0: joining is open
    uint256 stakeUnit; // wei that weigh 1
    uint64 validatorsMax; // 1 .. 256, as in the chain's genesis
    uint64 unbondDelay; // from unstake to withdraw, at least
    uint64 refillTime; // in which an empty allowance fills
    uint64 olderSetAge; // see `olderSet`
    uint64 absenceDelay; // for nodes: how long a member is silent before they vote to evict it
    bool closed; // the gatekeeper owns the registry: it appoints and evicts, and there is no allowance
}

/// @title Validators with bounded joining, free leaving and eviction
/// @notice IRegistry's functions keep their meaning, except that a set may have one member, leaving has
/// no bound, and `seal` needs a change and works once per epoch or hour.
interface IRegistry2 is IRegistry {
    event Admitted(address indexed validator, address indexed by, bool admitted);
    event Appointed(address indexed validator, uint64 weight);
    event GatekeeperSet(address indexed gatekeeper);
    event Evicted(address indexed validator, uint256 indexed set);
    /// The first `sets` sets are the previous registry's.
    event CarriedOver(address previous, uint256 sets, uint256 count, uint256 weight);

    error BadConfig();
    /// New weight, and any it displaces, is more than the allowance holds now.
    error AllowanceExceeded(uint256 needed, uint256 available);
    /// The gatekeeper has to admit the key, or the governor if the registry is empty.
    error NotAdmitted();
    /// In a closed registry: the key is not appointed, or only up to a lower weight.
    error NotAppointed(uint256 weight, uint256 appointed);
    /// The newest set has these members and weights already.
    error Unchanged();
    /// The stake is in the previous registry: unstake it there.
    error Carried(address registry);
    /// Not an active member of the newest set.
    error NotAMember();
    /// Signers' addresses have to ascend.
    error SignerOrder();
    /// Of no set that counts, or signed for another set or validator.
    error NotASigner(address signer);
    error TooFewSigners(uint256 weight, uint256 needed);
    /// The signer has no stake at risk any more.
    error PaidOut(address validator);
    /// No eviction during a fault freeze.
    error ChainFrozen();

    /// @notice Configure a clone, once, in the transaction that makes it.  It has no previous registry.
    /// @param founder who chooses the validators that the chain starts with
    function initialize(RegistryConfig calldata config, address founder) external;

    /// @notice Take over from the previous registry: its sets, and the active members of the newest one
    /// at their sealed weight.  Once, for the chain or the governor.
    function carryOver() external;

    /// @notice Record which carried members have left the previous registry.  Every change does so first.
    function sync() external;

    /// @notice Allow a key to register, or take that back.  For the governor and the gatekeeper.
    /// A closed registry has `appoint` instead.
    function admit(address validator, bool admitted) external;

    /// @notice In a closed registry, allow a key to register and stake up to a weight.  For the owner and the
    /// governor.  A lower weight takes nothing away that the key has already: `evict` does that.
    function appoint(address validator, uint64 weight) external;

    /// @notice Replace the gatekeeper, who in a closed registry is the owner.  For the governor and the gatekeeper.
    /// Members stay.  A gatekeeper's admissions, and all appointments made in its time, count only while it holds the
    /// role.  A registry without a gatekeeper cannot get one, and none can lose it.
    function setGatekeeper(address successor) external;

    /// @notice Unstake an absent member of the newest set, without penalty.  It takes a quorum of that
    /// set; or, once the chain has halted, more than half of it and of `olderSet`; or the governor; or the
    /// owner of a closed registry.
    /// @param signatures of `absence(validator)`, 64 bytes each, ascending by signer
    function evict(address validator, bytes calldata signatures) external;

    /// @notice As `slash`, for evidence of one era.
    function slashInEra(uint64 era, bytes calldata evidence) external;

    /// @notice Weight that may join now, and once the allowance is full.
    function allowance() external view returns (uint256 available, uint256 capacity);

    /// @notice What members sign to evict one: Absent(uint64 set, address validator), of the newest set.
    function absence(address validator) external view returns (bytes32);

    /// @notice The set that was newest `olderSetAge` ago; at the earliest, the founding or carried one.
    function olderSet() external view returns (uint256);

    /// @notice Revert unless more than two thirds of the newest set signed, each with stake at risk.
    /// @param signers bit i for member i; signatures: 64 bytes for each
    function requireQuorum(bytes32 digest, uint256 signers, bytes calldata signatures)
        external
        view
        returns (uint256 set);

    /// @notice The validator's stake is neither paid out nor slashed.
    function bonded(address validator) external view returns (bool);

    /// @notice Who owns a validator's stake, here or in the previous registry.
    function ownerOf(address validator) external view returns (address);

    /// @notice Nobody has been active for the unbonding delay, so anybody may close the era.
    function abandoned() external view returns (bool);

    /// @notice While evidence is passed to the previous registry, the domain it was signed in; else 0.
    function evidenceDomain() external view returns (bytes32);
}
