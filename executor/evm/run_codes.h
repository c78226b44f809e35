/* The codes that a run of blocks has read, so that each is hashed and analysed once.
 *
 * 1. An entry's digest is computed from its bytes.  The Keccak hash only finds the entry: each
 *    block compares digest and length with the leaf of an account that has that hash.
 * 2. Nothing is evicted, and a full cache stays full.  A hash therefore gets the same answer when a
 *    block reads its code and when the block's witness is checked.
 * 3. No charge or verdict depends on the cache. */
#pragma once

#include "base/core/poseidon2.h"
#include "executor/state/index.h"

#define EXEC_RUN_CODES_BYTES (16u << 20)
#define EXEC_RUN_CODES_MAX 4096u /* as many of 4 KiB as there is room to analyse */

struct exec_run_code {
    struct td_hash hash;
    struct td_bytes bytes; /* in the run's input */
    struct td_p2_digest digest;
    const uint8_t *ops; /* the guest's (code.h); NULL until the code runs, or without room */
};

struct exec_run_codes {
    struct td_arena arena;
    struct exec_run_code *codes; /* [count] */
    uint32_t count;
    bool full;
    struct exec_index index;
};

/* Takes EXEC_RUN_CODES_BYTES from `arena`, and leaves them untouched; NULL without room. */
struct exec_run_codes *exec_run_codes_new(struct td_arena *arena);

/* The entry of `hash`.  NULL if there is none, or if `c` is NULL. */
struct exec_run_code *exec_run_codes_find(struct exec_run_codes *c, const struct td_hash *hash);

/* The bytes to read for `hash`: its entry's, else `code`, which then enters if there is room and
 * must last as long as the cache.  `c` may be NULL. */
struct td_bytes exec_run_codes_intern(struct exec_run_codes *c, const struct td_hash *hash,
                                      struct td_bytes code);
