/* Pruning of history, one bounded step at a time: `plan` reads and decides, and `put` is part of a
 * commit of the database's writer.  A step is atomic, and nothing else is remembered on disk.
 *
 * It removes blocks with their payloads, receipts, indexes and certificates, and the files of their
 * batches (chain/batch/archive.h).  It keeps evidence, the changes of the validator set (sets.h),
 * upgrades' times, and messages to L1 (chain/blocks/messages.h) with their batches' files. */
#pragma once

#include "chain/blocks/blob.h"
#include "chain/blocks/chain.h"

/* A step ends with the block that reaches one of these. */
#define NODE_PRUNE_BLOCKS 256u
#define NODE_PRUNE_TXS 1024u
#define NODE_PRUNE_BYTES (1u << 20) /* of payloads and messages */

struct node_pruning {
    const struct node_genesis *genesis; /* borrowed, as are the next two */
    struct store_chain_reader *reader;
    const char *archive; /* NULL: this node has no part in settlement */
    uint64_t batch;      /* the files of earlier batches are dealt with; 0 to begin with */
};

struct node_prune_range {
    uint64_t from, end; /* from the lowest stored block; `end` itself stays */
    uint64_t base;      /* snapshots of this block and later ones stay possible; above `end` */
    uint64_t batches;   /* that have ended on this node */
    uint64_t settled;   /* the last block that the contract has finalized in a final block of L1 */
};

struct node_prune_step {
    uint64_t from, end;     /* these blocks go; equal: none */
    bool keeps_cert;        /* the last one's AttestCert names a change of the validator set */
    struct node_blob *rows; /* to keep: kind 1, number 8, u32 length, row; the caller's, or NULL */
    const char *held;       /* what needs block `end`, if the range goes on; static, or NULL */
};

/* Also removes files of batches below range->from.  TD_E_CORRUPT, TD_E_NOMEM, TD_E_NOSPACE,
 * TD_E_IO: then *out removes nothing. */
TD_MUST_CHECK enum td_error node_prune_plan(struct node_prune_step *out, struct node_pruning *p,
                                            const struct node_prune_range *range);
/* Between store_chain_begin and store_chain_commit. */
void node_prune_put(const struct node_prune_step *step, struct store_chain *writer);
