/* What one block hands to the next: constants of the chain, the cursor, and consensus headers as
 * execution reads them.
 *
 * 1. The state commitment binds everything in the cursor: a bare tree root would permit a wrong
 *    append index, base fee or history.
 * 2. Header offsets are normative in [P-2.1]. */
#pragma once

#include "base/core/keccak.h"
#include "base/core/versions.h"
#include "executor/tree.h"

#define EXEC_HEADER_BYTES 395u

/* Protocol versions are 1 .. EXEC_VERSION_MAX.  Structures keep the version minus one, `upgrades`,
 * as the header's flags do: a zeroed one is of version 1. */
#define EXEC_VERSION_MAX 4u

/* Constants of the chain: genesis fixes them and configHash binds them. */
struct exec_chain {
    uint64_t chain_id;
    uint64_t l1_chain_id;
    struct td_addr contract;    /* the L1 chain contract */
    struct td_hash config_hash; /* keccak of the genesis file's canonical form */
    uint64_t gas_limit;         /* per block */
    uint64_t native_limit;      /* per block, native units; version 1 */
    struct exec_u256 base_fee_min;
    struct exec_prices prices; /* as genesis has them; in force: exec_chain_prices (rules.h) */
    struct td_addr fee_vault;  /* COINBASE: receives tips */
};

/* The hashes of earlier blocks in version 2: executor/history.h. */
struct exec_history {
    uint64_t tree_end; /* blocks below it are of version 1, but for the last of those */
    uint64_t from;     /* the first block under the root */
    struct td_p2_digest root;
};

/* What a block needs of the chain before it; bound by the state commitment. */
struct exec_cursor {
    struct td_p2_digest tree_root;
    uint32_t leaf_count;
    uint64_t number;
    uint64_t ts_ms;
    uint64_t epoch;
    struct td_hash block_hash; /* older ones: under tree_root, or in `history` */
    struct exec_u256 base_fee; /* of the next block */
    uint64_t message_count;    /* L2-to-L1 messages ever */
    uint64_t inbox_index;      /* inbox entries consumed */
    struct td_hash inbox_acc;
    /* The extension: all zero in version 1. */
    uint32_t upgrades;                   /* version of the last block - 1 */
    uint64_t native_target, data_target; /* per block: native units, bytes */
    uint64_t native_excess, data_excess; /* used beyond the targets and not worked off yet */
    struct exec_u256 fee_floor;          /* a second minimum of the base fee, set by L1 */
    struct exec_u256 burned;             /* wei: base fees paid in version 2 */
    struct exec_history history;
    /* Zero before version 3: executor/volition.h. */
    struct exec_tree_head off_tree;
    bool off_open;
    struct td_hash execution_hash; /* zero before version 4: read it by exec_cursor_hash */
};

static inline uint32_t exec_cursor_version(const struct exec_cursor *c)
{
    return c->upgrades + 1u;
}

/* Returns the last block's execution hash, which JSON-RPC serves and the EVM sees.  Before version
 * 4 that is its consensus hash. */
static inline const struct td_hash *exec_cursor_hash(const struct exec_cursor *c)
{
    return td_protocol_has_execution_hash(exec_cursor_version(c)) ? &c->execution_hash
                                                                  : &c->block_hash;
}

/* Root 9 x 4 | leaf count 4, big-endian.  Returns the end of what it wrote. */
#define EXEC_TREE_HEAD_BYTES 40u
uint8_t *exec_tree_head_encode(uint8_t out[EXEC_TREE_HEAD_BYTES],
                               const struct exec_tree_head *head);

/* The extension as databases, snapshots and run inputs keep it; big-endian.
 *
 *     0 version 4 | 4 native target 8 | 12 data target 8 | 20 native excess 8 | 28 data excess 8 |
 *     36 fee floor 32 | 68 burned 32 | 100 history: tree_end 8, from 8, root 36 |
 *     152 from version 3: off-chain tree 40, open 1 | 193 from version 4: execution hash 32
 *
 * Encoding returns the length.  Decoding sets these members only.  TD_E_UNSUPPORTED: no version
 * of this program; TD_E_RANGE: not that version's length, targets outside the bounds of
 * rules.h, a history beyond c->number, or in version 1 anything but zeros.  Then *c is as it was.
 */
#define EXEC_CURSOR_EXTENSION_BYTES 152u
#define EXEC_CURSOR_EXTENSION_V3_BYTES (EXEC_CURSOR_EXTENSION_BYTES + EXEC_TREE_HEAD_BYTES + 1u)
#define EXEC_CURSOR_EXTENSION_BYTES_MAX (EXEC_CURSOR_EXTENSION_V3_BYTES + TD_HASH_BYTES)
static inline uint32_t exec_cursor_extension_bytes(uint32_t version)
{
    if (td_protocol_has_execution_hash(version))
        return EXEC_CURSOR_EXTENSION_BYTES_MAX;
    return version < 3u ? EXEC_CURSOR_EXTENSION_BYTES : EXEC_CURSOR_EXTENSION_V3_BYTES;
}
size_t exec_cursor_extension_encode(uint8_t *out, const struct exec_cursor *c);
TD_MUST_CHECK enum td_error exec_cursor_extension_decode(struct exec_cursor *c, struct td_bytes in);

/* The cursor as it is published and hashed; big-endian.
 *
 *     version 1   "TandemState1" | tree root, 9 x 4 | a 32-byte word for each member to inbox_acc
 *     later       "TandemState2" | tree root | those members at their own sizes | the extension
 *
 * The immutable Rewards contract reads that tag, and `burned` at EXEC_CURSOR_BURNED_AT, so a new
 * version only appends members.  Encoding returns the length.  Decoding takes
 * exactly one encoding: TD_E_MALFORMED, or as the extension; *c is then zero. */
#define EXEC_CURSOR_V1_BYTES 336u
#define EXEC_CURSOR_EXTENSION_AT 188u
#define EXEC_CURSOR_BYTES_MAX (EXEC_CURSOR_EXTENSION_AT + EXEC_CURSOR_EXTENSION_BYTES_MAX)
#define EXEC_CURSOR_BURNED_AT 256u
static inline uint32_t exec_cursor_bytes(uint32_t version)
{
    return version < 2u ? EXEC_CURSOR_V1_BYTES
                        : EXEC_CURSOR_EXTENSION_AT + exec_cursor_extension_bytes(version);
}
size_t exec_cursor_encode(uint8_t out[EXEC_CURSOR_BYTES_MAX], const struct exec_cursor *c);
TD_MUST_CHECK enum td_error exec_cursor_decode(struct exec_cursor *c, struct td_bytes bytes);

/* stateCommitment, which L1 and validators compare: keccak of that encoding. */
void exec_cursor_commit(struct td_hash *out, const struct exec_cursor *c);

/* EIP-1559 with elasticity 2 and denominator 8, never below `min`. */
void exec_base_fee_next(struct exec_u256 *out, const struct exec_u256 *base_fee, uint64_t gas_used,
                        uint64_t gas_limit, const struct exec_u256 *min);

/* The header fields execution uses. */
struct exec_header {
    uint64_t epoch, number, ts_ms;
    uint32_t version; /* 1 .. EXEC_VERSION_MAX */
    bool filler, end_batch;
    bool escape;    /* executor/escape.h */
    bool era_start; /* the first block that a new set of validators orders */
    struct td_hash prev_hash, payload_root, next_set_hash;
    uint32_t payload_bytes, tx_count;
    uint64_t inbox_count;    /* depositCount */
    struct td_hash hash;     /* blockHash [P-2.2] */
    struct td_keccak sponge; /* that hash's, at its end */
};
/* What the sponge yields after the hash: as hard to choose as the hash itself.  13 words are left.
 */
static inline const uint64_t *exec_header_squeezed(const struct exec_header *h)
{
    return h->sponge.s + TD_HASH_BYTES / 8u;
}

/* TD_E_MALFORMED: not a header's length, or flags that this program does not execute: a version
 * above EXEC_VERSION_MAX, or in version 1 escape (4) and the start of an era (8). */
TD_MUST_CHECK enum td_error exec_header_read(struct exec_header *out, struct td_bytes bytes);
