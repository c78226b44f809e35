/* A chain database that stands exactly at the end of a batch that L1 holds, made from one that
 * may be past that batch, behind it, or on blocks that L1 has dropped.  [P-18.5]
 *
 *     source:  ── batches that L1 has too ──┬┄┄ dropped
 *     target:  ── copied, or executed again ┴── rebuilt from L1 ──▶ batch `batches` - 1
 *
 * 1. The source is only read; its node may be running.
 * 2. A state cannot be taken back, so a source that is past the fork is executed again from
 *    genesis.  If it lacks some of those blocks, everything is rebuilt from L1.
 * 3. A target that already stands at the end of one of L1's batches is continued, so interrupted
 *    work resumes. */
#pragma once

#include <stdatomic.h>

#include "base/host/log.h"
#include "l1/calls/calls.h"
#include "l1/era/database.h"

/* Pointers are borrowed. */
struct node_era_copy {
    const struct node_genesis *genesis;
    const struct node_config *config;
    const struct td_log *log;
    const _Atomic bool *stop; /* ends the work with TD_E_CANCELLED; may be NULL */
    struct node_l1_at l1;
    const char *source, *target; /* neither has to exist */
    const char *archive;         /* gets the batches that are rebuilt or closed here */
    const char *kept;            /* the home's archive, for its chunks; may be NULL */
    uint64_t batches;
    bool without_off_chain; /* nothing is fetched for the off-chain tree */
    bool without_members;   /* only the home and L1 are searched for it */
};

/* The last batch end that a database shares with L1's first `batches`. */
struct node_era_fork {
    uint64_t batches, height;
    bool needs_closing; /* the last batch ends with the closing block after `height`  [P-18.6] */
};

/* Of the source. */
TD_MUST_CHECK enum td_error node_era_fork_find(struct node_era_fork *out,
                                               const struct node_era_copy *c,
                                               struct store_error *error);

TD_MUST_CHECK enum td_error node_era_copy_make(const struct node_era_copy *c,
                                               struct store_error *error);

/* Logs that the era begins without the off-chain tree. */
void node_era_warn_no_off_tree(const struct node_era_copy *c, const char *why);
