// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

/// What L1 is told about a run of blocks: executor/batch.h, member by member.
struct Batch {
    uint64 number; // the first is 0
    uint64 version;
    uint64 epoch;
    uint64 firstBlock; // heights; the first is 1
    uint64 lastBlock;
    uint64 firstTime; // seconds
    uint64 lastTime;
    uint64 inboxFrom;
    uint64 inboxTo; // the next batch's inboxFrom
    uint64 l2TxCount; // payload entries that are no requests
    bytes32 parent; // hash of the batch before; of the first: 0
    bytes32 preState; // state commitments
    bytes32 postState;
    bytes32 lastBlockHash;
    bytes32 inputs;
    bytes32 inboxAcc; // accumulator(inboxTo)
    bytes32 messages; // root of the messages to L1 and to other chains
    bytes32 imports;
    bytes32 daOn; // keccak of what is published
    bytes32 daOff; // keccak of what a committee keeps
}

/// Another chain's message root that a batch made use of.
struct Import {
    uint64 chainId;
    uint64 batch;
    bytes32 root;
}

/// What the execution layer's constants are, as exec_chain_digest (executor/block/statement.c) hashes
/// them with the ids of both chains and this contract's address.
struct Limits {
    bytes32 configHash;
    uint64 gasLimit;
    uint64 nativeLimit;
    uint256 baseFeeMin;
    uint64 nativePerGas;
    uint64 gasPerPubdataByte;
    uint64 txNativeMax;
    address feeVault;
}

/// The chain's own rules on L1; times in seconds, counted while the chain is not frozen.
struct Rules {
    uint64 epochLength; // blocks
    uint32 finalityDelay; // from proof to finalize
    uint32 forcedDelay; // from request() to the batch that has to take it
    uint32 stallDelay; // without a new proof, before unproven batches may be dropped
    uint64 gasPrice; // wei for a unit of gas that a request may use
    bool publishes; // commit() wants the bytes of `daOn`
}

/// What a chain begins with; `tandem genesis` has all of it but `set` and `rules`.
struct Genesis {
    uint64 chainId;
    uint64 time; // seconds
    bytes32 genesisHash; // of block 0
    bytes32 state; // state commitment before block 1
    uint256 set; // the registry's number of epoch 0's validators
    Limits limits;
    Rules rules;
}

/// Where a chain stands.  Counts of batches: finalized <= proven <= committed.
struct Status {
    uint64 committed;
    uint64 proven;
    uint64 finalized;
    uint64 lastBlock; // of the last committed batch, with its time and inboxTo
    uint64 lastTime;
    uint64 consumed;
    uint64 epochs; // whose validators L1 knows; 0 before the start
    bool frozen;
}

/// @title One rollup on L1
/// @notice Its state moves only when a quorum of validators and a validity proof agree on the same
/// batch hash.  Nobody has a special role: whoever has certificate and proof may send them.
///
///     commit     a quorum certified the batch           ─▶ hash kept, parent by parent
///     prove      a proof leads from the last proven batch to it
///     finalize   after a delay: state and message root count
///
///     openEpoch  after the batch that ends an epoch: the next epoch's validators
///     request    from anyone, even while frozen: an entry of the chain's inbox
interface IChain {
    event Started(Genesis genesis);
    event Committed(uint64 indexed number, bytes32 indexed hash, Batch batch);
    event EpochOpened(uint64 indexed epoch, uint256 set);
    event Proven(uint64 indexed number, bytes32 indexed hash);
    event Finalized(uint64 indexed number, bytes32 indexed hash, bytes32 state, bytes32 messages);
    /// Batches from `committed` on are dropped; the same ones may be committed again.
    event Dropped(uint64 committed);
    /// An inbox entry, executor/inbox.h's; `sender` as L2 sees it.
    event Requested(
        uint64 indexed index,
        address indexed sender,
        uint8 kind,
        address to,
        uint256 value,
        uint64 gasLimit,
        uint64 l1Block,
        bytes data
    );
    /// Two proofs contradict each other: frozen until the governor resumes.
    event Fault(uint64 indexed number, bytes32 a, bytes32 b);
    event Resumed();

    /// Not by you, not now, or not again.
    error Unauthorized();
    error Frozen();
    error BadGenesis();

    error BadNumber(uint64 expected);
    error BadParent();
    error BadVersion();
    /// Not the blocks that follow, or of more than one epoch.
    error BlockRange();
    /// openEpoch comes first.
    error EpochNotOpen();
    /// Earlier than the batch before, or later than now.
    error TimeRange();
    /// Not the entries that follow, or more than there are.
    error InboxGap();
    error InboxAccMismatch();
    /// An entry of the inbox has waited too long for a batch with transactions of others.
    error ForcedOpOverdue(uint64 index);
    error DaMismatch();

    /// A signer that the set does not have.
    error BitmapRange();
    /// Not 64 bytes for each signer.
    error SigCount();
    error BadSignature(uint256 signer);
    error QuorumTooSmall(uint256 weight, uint256 quorum);

    /// Not the last block of an epoch, or not its header.
    error NotEpochEnd();
    /// The header names validators that are not sealed, or were replaced.
    error OtherSet();

    error NotCommitted();
    error AlreadyProven();
    /// What is final stays.
    error BelowFinalized();
    error BadProof();
    error NotProven();
    /// Not the batch that this contract holds.
    error HeaderMismatch();
    error DelayNotOver();
    error UnknownImport();

    error SameHash();
    error DifferentInputs();

    error BadKind();
    error DataTooLong();
    error GasRange();
    error FeeTooLow(uint256 fee);

    // ---- batches

    /// @notice Commit the next batch, of version 1. Later versions need IChain2.commitChunks.
    /// @param signers    bit i for member i of the epoch's validators
    /// @param signatures 64 bytes for each of them, ascending: of BatchAttest, in ERC-2098 form
    /// @param data       what hashes to `daOn`, or nothing where the chain's rules do not want it
    function commit(Batch calldata batch, uint256 signers, bytes calldata signatures, bytes calldata data) external;

    /// @notice Make known who signs after the batch that ended an epoch.
    /// @param last   that batch, committed
    /// @param header its last block's header, 395 bytes, which names them
    function openEpoch(Batch calldata last, bytes calldata header) external;

    /// @notice Take over what the verifier of the batch's version has accepted: a proof that leads
    /// from the last proven batch to this one, over any number of others.
    function prove(Batch calldata batch) external;

    /// @notice Finalize the next batches, the oldest first.
    /// @param imports for each batch what `imports` is the running hash of
    function finalize(Batch[] calldata batches, Import[][] calldata imports) external;

    /// @notice Drop all unproven batches once there was no new proof for `stallDelay`.
    function dropUnproven() external;

    /// @notice For the governor or the council, after a fault: drop proven batches that are not final, and all behind them.
    /// @param count batches that stay: no fewer than are final, fewer than are proven
    /// @param last  the last of those; not looked at when there is none
    function revertTo(uint64 count, Batch calldata last) external;

    /// @notice Freeze the chain with two proofs that contradict each other: same start, same inputs,
    /// different ends.
    /// @param parent the proven batch that both follow; for number 0 it is not looked at
    function proveFault(Batch calldata parent, Batch calldata a, Batch calldata b) external;

    // ---- inbox

    /// @notice Put an entry into the chain's inbox.  What is sent beyond the fee is minted on L2.
    /// @param kind 0: a call of `to` by the sender; 1: `data` is a signed L2 transaction; more in IChain2.submit
    /// @param gasLimit for kind 0; kind 1 brings its own, and takes 0 here
    /// @return index of the entry
    function request(uint8 kind, address to, uint64 gasLimit, bytes calldata data)
        external
        payable
        returns (uint64 index);

    /// @notice Wei that an entry without data costs now, surcharge included; a gas limit of 0 stands for kind 1.
    function requestFee(uint64 gasLimit) external view returns (uint256);

    // ---- what nodes read

    function status() external view returns (Status memory);

    /// @notice Of a committed batch; 0 beyond.
    function batchHash(uint64 number) external view returns (bytes32);

    /// @notice State commitment after the last finalized batch.
    function finalState() external view returns (bytes32);

    /// @notice What the origin in an L2 header says of this L1 block [P-7.2].
    function origin() external view returns (uint64 depositCount, bytes32 priorityHash, bytes32 registrySetHash);

    /// @notice Running hash of the first `count` inbox entries.
    function accumulator(uint64 count) external view returns (bytes32);

    /// @notice Of everything validators sign [P-1.3].
    function domainSeparator() external view returns (bytes32);

    /// @notice Number of epochs whose validators L1 knows; 0 before the chain starts.
    function epochs() external view returns (uint64);

    /// @notice The registry's number of the set that signs in an epoch.
    function setOf(uint64 epoch) external view returns (uint256);

    /// @notice No certificate of a set numbered below `set` can count any more.
    function retired(uint256 set) external view returns (bool);
}
