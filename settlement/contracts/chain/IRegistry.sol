// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

/// What a registry is deployed with; times in seconds.  Nothing of it has a setter.
struct RegistryConfig {
    address chain;
    address governor; // the timelock
    address previous; // the registry that it succeeds; else 0
    address gatekeeper; // who admits validators; 0: joining is open
    uint256 stakeUnit; // wei that weigh 1
    uint64 validatorsMax; // 1 .. 256, as in the chain's genesis
    uint64 unbondDelay; // from unstake to withdraw, at least
    uint64 refillTime; // in which an empty allowance fills
    uint64 olderSetAge; // see `olderSet`
    uint64 absenceDelay; // for nodes: how long a member is silent before they vote to evict it
    bool closed; // the gatekeeper owns the registry: it appoints and evicts, and joining needs no allowance
}

enum ValidatorState {
    Unknown,
    Active,
    Leaving,
    Gone,
    Slashed
}

struct Validator {
    address owner;
    uint64 weight;
    ValidatorState state;
    bool odd; // the key's y
    bytes32 x;
    uint128 amount; // wei
    uint64 leftAt;
    uint64 leftSet; // sets from this number on lack the validator
}

/// @title Who may sign for one chain
/// @notice A validator is the address of a secp256k1 key, with stake behind it.  `seal` writes down
/// who they are, as a contract's code that never runs and never changes: the registry preimage of
/// [P-1.5], so that its code hash is the registrySetHash of L2 headers.
interface IRegistry {
    event Registered(address indexed validator, address indexed owner, bytes32 x, bytes32 y);
    event Staked(address indexed validator, uint256 amount);
    event Unstaked(address indexed validator);
    event Withdrawn(address indexed validator, uint256 amount);
    event Sealed(uint256 indexed set, address code, bytes32 registrySetHash);
    event Slashed(address indexed validator, uint256 amount, address reporter);
    event Admitted(address indexed validator, address indexed by, bool admitted);
    event Appointed(address indexed validator, uint64 weight);
    event GatekeeperSet(address indexed gatekeeper);
    event Evicted(address indexed validator, uint256 indexed set);
    /// The first `sets` sets are the previous registry's.
    event CarriedOver(address previous, uint256 sets, uint256 count, uint256 weight);
    event Reset();
    event Reduced(address indexed validator, uint256 amount, uint64 weight);
    /// Further evidence against a culprit, of another set.
    event ChargeExtended(address indexed validator);
    /// With the reporter's part.
    event Penalized(address indexed validator, uint256 amount);

    error Unauthorized();
    /// Registered once, or not on the curve's side of its address.
    error KeyUsed();
    error BadPop();
    error TooLittle();
    /// All places are taken: name one with less stake.
    error Full();
    error Unknown();
    /// Too early to withdraw, or to seal again.
    error Locked();
    error TooEarly();
    /// The weight would reach 2^62.
    error Churn();
    error TooFew();
    /// The set could not be written: too little gas.
    error NotWritten();
    /// Not the active validators, in ascending order.
    error NotTheSet();
    error NotEquivocation();
    error AlreadySlashed();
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
    /// The key's stake in the previous registry has another owner, who would lose its uncollected rewards.
    error OtherOwner(address owner);
    /// The governor's seats are sealed only with more than two thirds of their weight.
    error SeatsNotStaked(uint256 staked, uint256 needed);
    /// The newest set is from before a reset.
    error SetRevoked();
    /// As many reductions wait as may.
    error TooManyReductions();
    /// The weight that would leave is more than `exitAllowance` holds now.
    error ExitAllowanceExceeded(uint256 needed, uint256 available);

    /// @notice Make a key a validator with the value sent.  Before the chain starts: for the founder,
    /// or strangers would be in the set that it starts with.
    /// @param owner  of the stake, whoever pays it
    /// @param x,y    the public key
    /// @param r,vs   its signature of Register(address owner), in ERC-2098 form
    /// @param weaker where all places are taken: who loses theirs; else 0
    function register(address owner, bytes32 x, bytes32 y, bytes32 r, bytes32 vs, address weaker) external payable;

    /// @notice Add the value sent to a validator's stake.
    function stake(address validator) external payable;

    /// @notice Leave the sets that are sealed from now on.  For the owner.
    function unstake(address validator) external;

    /// @notice Pay out what was unstaked, reduced or slashed, less any penalty, when no set with it can sign and
    /// `unbondDelay` is over.
    function withdraw(address validator) external;

    /// @notice Seal the active validators if they have changed, once per epoch or hour; before the chain starts, as
    /// often as the founder likes. Weights that return to an earlier set's wait until the chain has left that set.
    /// @param members all of them, ascending
    function seal(address[] calldata members) external returns (uint256 set);

    /// @notice Remove for good a key that signed what no honest key signs. The caller gets 0.2 % of its stake.
    /// @param evidence as nodes send it [P-14.17]
    function slash(bytes calldata evidence) external;

    /// @notice Number of sealed sets; the newest has this less one.
    function setCount() external view returns (uint256);

    /// @notice All members of this set and of later ones still have their stake, or had it taken.
    function oldestSet() external view returns (uint256);

    /// @notice Where a set is written down, and its members' weight.
    function sets(uint256 set) external view returns (address code, uint64 weight);

    /// @notice Configure a clone, once, in the transaction that makes it.  It has no previous registry.
    /// @param founder who chooses the validators that the chain starts with
    function initialize(RegistryConfig calldata config, address founder) external;

    /// @notice Allow a key to register, or take that back.  For the governor and the gatekeeper.
    /// A closed registry has `appoint` instead.
    function admit(address validator, bool admitted) external;

    /// @notice In a closed registry, allow a key to register and stake up to a weight.  For the owner and the
    /// governor.  A lower weight takes nothing away that the key has already: `evict` does that.
    function appoint(address validator, uint64 weight) external;

    /// @notice Replace the gatekeeper, who in a closed registry is the owner.  For the governor and the gatekeeper.
    /// Members stay.  A gatekeeper's admissions, and all appointments made in its time, count only while it holds the
    /// role.  The governor can give an open registry a gatekeeper, and no registry can lose it.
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

    /// @notice What members sign to evict one: a digest that depends on the day.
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
