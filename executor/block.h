/* One block: from a final header and its payload to everything the protocol says about it.
 *
 *     exec_cursor(h-1) ─┐                                   ┌─▶ exec_cursor(h) ─▶ stateCommitment
 *     header, payload ──┼─▶ exec_block ─▶ receipts, diffs ──┤
 *     reader ───────────┘       │                           └─▶ exec_batch (open batch) ─▶
 * batchHash └─▶ port.close: state tree (natively: builder, in the guest: witness)
 *
 * 1. Writes nothing: the change set is the exec_state it filled.
 * 2. The same function runs natively and in the guest; only the ports differ, and what they are
 * told by a witness is verified before exec_block returns TD_OK.
 * 3. A transaction that is invalid at its turn is skipped: no receipt, no state change, its hash
 *    stays in the payload root, its validation costs native units.  [executor.md, ordered but
 * invalid]
 * 4. Inbox entries run first, in L1's order, and are never refused.
 *
 * Consensus headers arrive encoded [P-2.1]; the offsets are normative there and a test holds this
 * module to consensus/header.h. */
#pragma once

#include "executor/batch.h"
#include "executor/chain.h"
#include "executor/escape.h"
#include "executor/ethereum.h"
#include "executor/receipt.h"
#include "executor/tx.h"

/* The block's diffs of the state tree and the off-chain tree; views valid until the arena is reset.
 */
struct exec_published {
    struct td_bytes on, off;
};

struct exec_recent;    /* executor/recent.h */
struct exec_shortcuts; /* executor/shortcuts.h */

/* Where the native and the proven run differ. */
struct exec_ports {
    void *self;
    /* Key recovery; NULL: exec_secp_recover.  Asked in order of execution, sender first, then the
     * authorities of its list. */
    const struct exec_recoverer *recoverer;
    /* Net reads and writes of the block: verify or produce them.  Fills each tree's new head
     * and diff; the off-chain tree's only if the block read it. */
    enum td_error (*close)(void *self, const struct exec_state *state, struct exec_cursor *cursor,
                           struct exec_published *out);
    /* Fill what headers and validators need of each block: receipts, messages and data roots, state
     * commitment.  Set natively; a proof states what runs and batches amount to. */
    bool results;
    /* exec_block_vm_bytes of the chain, for whoever runs many blocks of it; 0: it is worked out. */
    size_t vm_bytes;
    /* Version 2.  kzg NULL: no chunk is closed, and the batch is of no use afterwards. */
    const struct exec_kzg *kzg;
    struct td_bytes open_chunk;     /* its bytes so far; looked at by the block that closes it */
    struct td_bytes off_open_chunk; /* likewise */
    /* For each stream NULL, or EXEC_CHUNK_BYTES of room that begins with the open chunk as this
     * program has published it.  That copy then stands in, unchecked, and is completed in place. */
    uint8_t *own_chunk, *own_off_chunk;
    /* The hashes before the parent's, as exec_history_holds has accepted them; NULL: the reader
     * answers for those slots of the ring. */
    const struct td_p2_digest *hashes;
    uint32_t hash_count;
    struct exec_run_codes *codes; /* of the reader's run (evm/run_codes.h), or NULL */
    /* The block's execution hash, taken on trust, where it has its own (exec_has_eth_header) and
     * `results` is not set.  It is NULL everywhere else. */
    const struct td_hash *execution_hash;
#if __STDC_HOSTED__
    const struct exec_recent *recent; /* asked in the reader's place, unless NULL */
    /* Who follows payload entry `index`, which runs next; the port, or its answer, NULL: nobody.
     * Not in the guest. */
    const struct exec_tracer *(*tracer)(void *self, uint32_t index);
    /* keccak of each payload entry, from who has checked that they give the header's root; NULL:
     * both are done here, as the guest does. */
    const struct td_hash *payload_hashes;
    const struct exec_shortcuts *shortcuts; /* or NULL */
#endif
};

/* Tells whether a block's execution hash is that of an Ethereum header, not its consensus hash.
 * An escape block can have no hint, because L1 fixes its batch's `inputs`. */
static inline bool exec_has_eth_header(uint32_t version, bool escape)
{
    return td_protocol_has_execution_hash(version) && !escape;
}

/* Room in the arena for the frames of one transaction, in version 1. */
size_t exec_block_vm_bytes(const struct exec_chain *chain);
/* In version 2: exec_evm_arena_bytes of EXEC_TX_GAS_MAX and a transaction's decoded lists.
 * Natively prepared code is twice as long. */
#define EXEC_GUEST_FRAME_MIB 252u
#define EXEC_BLOCK_FRAME_BYTES ((size_t)(EXEC_GUEST_FRAME_MIB + (__STDC_HOSTED__ ? 49u : 0u)) << 20)
/* What the memory meter reaches at most: threshold, cap, and one entry's steps before and beyond.
 */
#define EXEC_BLOCK_METER_MAX (EXEC_MEMORY_THRESHOLD + EXEC_ENTRY_MEMORY_MAX + (2u << 20))
/* An arena in which no block of version 2 runs out of room, exec_witness_build included, which
 * takes up to four times what the meter counts.  Address space: a block touches what it uses. */
#define EXEC_BLOCK_ARENA_BYTES (UINT64_C(3) << 29)

struct exec_block {
    struct td_bytes header; /* EXEC_HEADER_BYTES */
    const struct td_bytes
        *payload; /* entries in order: inbox entries (0x7e ...), then transactions */
    uint32_t payload_count;
    const struct exec_round *round; /* of an escape block; otherwise NULL */
};

struct exec_tx_result {
    uint32_t payload_index;
    struct td_hash hash;
    enum exec_tx_verdict verdict; /* not OK: skipped; the receipt has at most a failure message */
    struct exec_receipt receipt;
    bool refunded; /* an inbox entry whose last message is that of its failure */
    struct td_addr sender;
    uint64_t gas_limit; /* of one with a receipt; a deposit's as clipped */
};

struct exec_result {
    struct exec_state *state;   /* change set, in the arena */
    struct exec_tx_result *txs; /* [payload_count] */
    uint32_t tx_count;          /* with receipt */
    uint32_t skipped;
    uint32_t l2_tx_count; /* entries that are no inbox entries, skipped ones included */
    uint64_t gas_used;
    uint64_t gas_limits;     /* sum over those with a receipt */
    uint64_t native_used;    /* the prover's work: skipped entries too */
    uint64_t time_units;     /* version 3: with native_used they meet the threshold */
    uint64_t time_uncharged; /* those of entries that ran, as far as native_charged lacks them */
    uint64_t native_charged; /* what the base fee sees: in version 2 without those */
    uint64_t
        pubdata_bytes; /* as receipts count them; in version 2 with mints and the block's own */
    bool ends_batch;
    uint32_t history_depth; /* hashes between the parent's and the oldest one read */
    const struct exec_chunk
        *chunks; /* [chunk_count] that the block closed, the second stream's last */
    uint32_t chunk_count, off_chunk_count;       /* in all; of the second stream */
    uint32_t reopened_bytes, off_reopened_bytes; /* of each stream's first, from earlier blocks */
    struct td_hash block_hash;                   /* the consensus hash */
    struct td_hash batch_hash;                   /* when it ends one */
    /* From here on: with ports.results, otherwise unspecified. */
    struct exec_block_env env;
    /* What the batch's data gains.  Version 1: u32 bytes, diff, u32 messages, each sender, u32
     * bytes, payload.  Version 2: executor/data.h, first byte and cursor included.  From version 2
     * on, data_off directly follows data_on in memory, and both are set without ports.results too,
     * except in an escape. */
    struct td_bytes data_on, data_off;
    struct td_hash state_commitment;
    struct td_hash receipts_root;
    struct td_hash execution_hash;
    /* All of it where exec_has_eth_header holds; otherwise parent_hash and bloom alone. */
    struct exec_eth_header eth;
    struct td_hash messages_root;         /* of the open batch, this block included */
    struct td_hash da_commitment;         /* keccak(keccak(data_on) | keccak(data_off)) */
    struct td_p2_digest history_before;   /* version 2: the root that the parent's hash joined */
    struct td_hash inputs, da_on, da_off; /* of the batch that it ends */
};

/* May a block of this version have this payload?  Version 1: exec_payload_fits.  Version 2: any of
 * at most TD_PAYLOAD_BYTES_MAX, since what does not fit is skipped. */
bool exec_payload_valid(const struct exec_chain *chain, uint32_t version,
                        const struct td_bytes *payload, uint32_t count);

/* May a block of version 1 have this payload?  What every entry costs to hash, decode and judge,
 * valid or not, has to fit the native limit.  Voters refuse a payload that does not; exec_block
 * takes it for an error. */
bool exec_payload_fits(const struct exec_chain *chain, const struct td_bytes *payload,
                       uint32_t count);

/* Merkle-Patricia root of the receipts keyed by rlp(index), as Ethereum's headers have it, and
 * the union of their blooms.  Not in the guest. */
TD_MUST_CHECK enum td_error exec_receipts_root(struct td_hash *out, struct exec_bloom *bloom,
                                               const struct exec_result *r, uint32_t payload_count,
                                               struct td_arena *arena);

/* Run a block.  cursor and batch are advanced in place; after an error they and the result are
 * unspecified.  Errors: TD_E_CORRUPT (header, payload or witness do not fit together: say so with
 * result->... none), TD_E_NOSPACE (arena), or what the reader said.
 * Cost: bounded by the native limit or threshold, payload bytes and the inbox bound. */
TD_MUST_CHECK enum td_error
exec_block(const struct exec_chain *chain, const struct exec_block *block,
           const struct exec_reader *reader, const struct exec_ports *ports, struct td_arena *arena,
           struct exec_cursor *cursor, struct exec_batch *batch, struct exec_result *result);
