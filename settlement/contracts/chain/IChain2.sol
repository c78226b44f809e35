// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {Batch, Genesis, IChain, Rules} from "./IChain.sol";
import {IRegistry} from "./IRegistry.sol";

/// Seconds. They are part of the code, so only an upgrade changes them.
struct Delays {
    uint32 overdue; // from a request until it justifies an escape
    uint32 escapeFinality; // from the proof of an escape batch to its finalization
    uint32 halt; // without a certified block, until the chain counts as halted
}

/// What a new chain needs besides its genesis.
struct Setup {
    uint64 version; // protocol version of the genesis state
    uint64 inboxRate; // weight of inbox entries per second that is free of surcharge
}

/// What a batch's `daOn` says about one chunk of its data.
struct Record {
    uint32 length; // 1 to 126,976 bytes
    bytes32 hash; // keccak of the chunk
    bytes32 versionedHash; // of the blob that encodes it
    bytes32 y; // the blob's polynomial at keccak(versionedHash, hash)
}

/// A record and how its chunk reaches L1. With neither `opening` nor `data`, it was published before.
struct Chunk {
    uint32 length;
    bytes32 hash;
    bytes32 versionedHash;
    bytes32 y;
    bytes opening; // for a blob of this transaction: KZG commitment and proof, 48 bytes each
    bytes data; // for calldata: the chunk
}

/// An open escape round.
struct Round {
    uint64 time; // L1's at the opening, seconds; 0 if no round is open
    uint64 limit; // the escape batch consumes inbox entries below this index
    uint64 due; // entries below this index were overdue at the opening
}

/// Where an era began. Era 0 began with the genesis, and all its members but `closed` are zero.
struct Era {
    uint64 number;
    bool closed;
    uint64 batches; // that it follows; after `restart`, some may be unproven
    uint64 lastBlock; // of the last of those
    uint64 firstEpoch; // begins after `lastBlock`
    uint64 set; // signs in that epoch
    uint64 lastTime;
    uint64 l1Block; // of the call
    uint64 l1Time;
    uint64 depositCount; // with priorityHash and registrySetHash: origin() during the call
    bytes32 batchHash; // of the last of `batches`; zero, like lastBlockHash, if there was none
    bytes32 lastBlockHash; // with postState: see IChain4.showEraBatch
    bytes32 postState;
    bytes32 priorityHash;
    bytes32 registrySetHash;
}

/// An accepted proof. It stands for the batches from its predecessor's `end` up to its own. Beneficiary, set and
/// state are valid only from version 2 on.
struct Proof {
    uint64 end; // number of the first batch behind it
    uint64 finalAt; // L1 time from which its batches can be finalized
    address beneficiary;
    uint32 set; // signed its last batch; meaningless in an escape
    bool escape;
    bool finalized; // all its batches are
    bytes32 state; // commitment after its last batch
}

/// @title What protocol version 2 adds to a chain on L1: data, escape, eras and priced requests
/// @notice A batch becomes final on one of two paths:
///
///     commitChunks (certificate, data) ─▶ proveFrom ─▶ finality delay ─▶ finalize
///     overdue request ─▶ escape ─▶ settleEscape (proof alone) ─▶ escape finality ─▶ finalize
///
/// The second path closes the era: `commit` stops until a quorum of the newest set starts the next.
interface IChain2 is IChain {
    /// The chain was started or upgraded.
    event Configured(Setup setup);
    /// `data` is empty for a blob. A blob's `hash` is only a claim until a proven batch has this record.
    event Published(bytes32 indexed hash, bytes32 versionedHash, bytes32 y, uint32 length, bytes data);
    /// The preimage of a committed batch's `daOn`.
    event Recorded(uint64 indexed number, bytes32 indexed hash, Record[] records);
    /// The epoch is not open yet: call `openEpoch` again.
    event SetSearchPaused(uint64 indexed epoch, uint256 nextSet);
    /// A proof of a dropped batch undid `dropUnproven`.
    event Restored(uint64 committed);
    /// The proof covers the batches from `first` to `end` - 1.
    event ProofAccepted(uint64 indexed index, address indexed beneficiary, uint64 first, uint64 end, bool escape);
    event FaultFreezeImposed();
    event RoundOpened(uint64 time, uint64 limit, uint64 due);
    event RoundCancelled();
    event Escaped(uint64 indexed number, bytes32 indexed hash, uint64 time, uint64 limit, address beneficiary);
    event EraClosed(uint64 indexed era);
    event EraStarted(uint64 indexed number, Era era);
    /// The event of OP's portal. It directly follows the entry's `Requested`.
    event TransactionDeposited(address indexed from, address indexed to, uint256 indexed version, bytes opaqueData);

    /// A version or inbox rate of zero, or a registry without code.
    error BadSetup();
    error CouncilFrozen();

    /// The batch has no chunk, or this one was neither shown nor published.
    error DataMissing(uint256 chunk);
    /// It was published more than seven days ago.
    error DataStale(uint256 chunk);
    /// Its length is out of range, the calldata is not the chunk, or it is shown in both ways.
    error BadChunk(uint256 chunk);
    /// The transaction has no blob with its versioned hash.
    error BlobMissing(uint256 chunk);
    /// The blob does not evaluate to y.
    error BadOpening(uint256 chunk);

    error NotOverdue();
    /// The proven batches have consumed every request.
    error NothingWaiting();
    error RoundOpen();
    error NoRound();
    /// While a round is open, a proof must consume the entries below `due`.
    error OverdueNotConsumed(uint64 due);
    /// Its inputs, imports, `daOn` or transaction count are not those of the open round's batch.
    error NotTheRound();
    error EraIsClosed();
    /// The era is open, and it is before `haltedAt`.
    error NotHalted();
    /// An escape must consume this request before an era can start.
    error RequestOverdue(uint64 index);
    error UnknownEra();
    error UnknownProof();

    /// Kinds 2 and 3 open when a version 2 batch is proven.
    error KindNotOpen();
    /// Kind 1 from a contract: the value would be minted at an address without a key.
    error ValueNotAllowed();
    /// More than 1 gwei per weight: wait, or state the value with `submit`.
    error SurchargeTooHigh(uint256 surcharge);
    /// A creation with a target.
    error BadTarget();
    /// The caller does not accept ether.
    error PaymentRefused();

    // ---- set-up

    /// @notice Start a new chain. `start` does the same for version 1 and an inbox rate of 30,000.
    function startWith(Genesis calldata genesis, IRegistry registry, Setup calldata setup) external;

    /// @notice Continue a chain of release 0.1: switch to `registry` and move all ether to the bridge.
    /// For the proxy's admin or the governor, once.
    function migrate(IRegistry registry, uint64 inboxRate) external;

    // ---- data

    /// @notice Show chunks ahead of `commitChunks`, which then takes them for seven days.
    /// Of calldata only `length` and `hash` are checked.
    function publish(Chunk[] calldata chunks) external;

    /// @notice Commit the next batch, of version 2 or later, with the records of its `daOn` in order.
    /// It may append an inbox entry of kind 4, depending on the fees of the L1 block: allow 100,000 gas for that.
    function commitChunks(Batch calldata batch, uint256 signers, bytes calldata signatures, Chunk[] calldata chunks)
        external;

    /// @notice The last second at which the record counts as published; 0 if it never was.
    function publishedUntil(Record calldata record) external view returns (uint256);

    // ---- proofs

    /// @notice Accept a proof of the batches from `first` to `last`. `last` may have been dropped by `dropUnproven`.
    /// @param first       at most the number of proven batches
    /// @param parent      batch `first` - 1; ignored if `first` is 0
    /// @param beneficiary as hashed into the proof's statement
    function proveFrom(uint64 first, Batch calldata parent, Batch calldata last, address beneficiary) external;

    /// @notice `proveFault` for proofs that name beneficiaries.
    function proveFaultFor(Batch calldata parent, Batch calldata a, Batch calldata b, address forA, address forB)
        external;

    /// @notice Freeze the chain as `proveFault` does. For the council.
    function faultFreeze() external;

    /// @notice Hash of a batch that is committed, or that a proof would restore; otherwise 0.
    function provable(uint64 number) external view returns (bytes32);

    /// @notice Indices of accepted proofs. Those below `first` ended in version 1 or precede the upgrade.
    function proofs() external view returns (uint64 first, uint64 count);

    function proofOf(uint64 index) external view returns (Proof memory);

    /// @notice L1 time from which a proven batch can be finalized, if no fault freeze intervenes; 0 if it is final.
    /// While the TEE factor is on, this is the time for plain `finalize`; `proofOf` has the one with attestations.
    function finalAt(uint64 number) external view returns (uint64);

    /// @notice Version of the last proven batch, or of the genesis.
    function provenVersion() external view returns (uint64);

    // ---- escape and eras

    /// @notice Open an escape round. It needs an overdue request; in a closed era whose batches are all proven, any
    /// waiting request. It takes 1 to 1,024 entries: as many as weigh four hours of the inbox rate.
    function escape() external;

    /// @notice Accept the proven batch of the open round, drop unproven batches and close the era.
    function settleEscape(Batch calldata batch, address beneficiary) external;

    /// @notice Stop `commit` until a new era starts. For the governor, or for anybody if the registry is abandoned.
    function closeEra() external;

    /// @notice Restart the chain from its last proven batch with the newest set, unless a later one is provable.
    /// @param last       that batch; ignored if there is none
    /// @param signers    bit i for member i of the newest set
    /// @param signatures of `eraDigest()`, as in `commit`
    function startEra(Batch calldata last, uint256 signers, bytes calldata signatures) external;

    /// @notice The EIP-712 digest of StartEra(uint64 era,bytes32 batchHash) for the next era, in the current domain.
    function eraDigest() external view returns (bytes32);

    function round() external view returns (Round memory);

    /// @notice Number of the current era.
    function era() external view returns (uint64);

    function currentEra() external view returns (Era memory);

    function eraOf(uint64 number) external view returns (Era memory);

    /// @notice What `domainSeparator` is or was during an era.
    function domainOf(uint64 number) external view returns (bytes32);

    /// @notice The last block of an epoch of the current era.
    function epochEnd(uint64 epoch) external view returns (uint64);

    /// @notice L1 time from which the oldest request outside the proven batches is overdue; 0 if there is none.
    function overdueAt() external view returns (uint64);

    /// @notice L1 time from which the chain counts as halted: the halt delay after the highest `lastTime` that
    /// was committed with a certificate, the era's start or the end of a fault freeze, whichever is latest.
    function haltedAt() external view returns (uint64);

    function halted() external view returns (bool);

    // ---- inbox

    /// @notice Put an entry into the inbox that mints exactly `value`. What is sent beyond value and fee comes back.
    /// @param kind 0: a call with that value, which becomes kind 3 for a contract; 1: a signed transaction;
    /// 2: a call or creation whose `data` begins with a call value (32 bytes) and a creation flag (1 byte)
    function submit(uint8 kind, address to, uint256 value, uint64 gasLimit, bytes calldata data)
        external
        payable
        returns (uint64 index);

    /// @notice The deposit function of OP's portal: an entry of kind 2 that mints what is sent, less the fee.
    /// If `value` is covered by what is sent but not by the mint, the call takes the mint instead.
    function depositTransaction(address to, uint256 value, uint64 gasLimit, bool isCreation, bytes calldata data)
        external
        payable;

    /// @notice Wei that an entry costs now, surcharge included.
    function entryFee(uint8 kind, uint64 gasLimit, uint256 dataLength) external view returns (uint256);

    /// @notice Whether the inbox takes kinds 2 and 3.
    function kindsOpen() external view returns (bool);

    /// @notice Send the accrued request fees to `rewards()`, the only permitted caller.
    function collectFees() external returns (uint256 amount);

    // ---- constants of the deployment

    function chainId() external view returns (uint64);

    function rules() external view returns (Rules memory);

    function delays() external view returns (Delays memory);

    function inboxRate() external view returns (uint64);

    function registry() external view returns (IRegistry);

    /// @notice The registry before the upgrade; 0 on a new chain.
    function previousRegistry() external view returns (address);

    function council() external view returns (address);

    function bridge() external view returns (address);

    function rewards() external view returns (address);
}
