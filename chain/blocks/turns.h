/* What became of the validators' turns to lead, counted from stored headers.
 *
 * The rounds between a block and its parent brought no block, and the epoch's table names their
 * leaders [P-3.5].  Fillers are not stored, so they and the rounds just before them do not count.
 *
 * The node keeps two kinds of rows for this:
 *
 *     NODE_CERT_LEADERS, by epoch    seed 32 | excluded members 32 | own index 2
 *     NODE_CERT_MISSED, by height    an enum node_miss for each own turn missed before that block
 *
 * Without the first, as in a database of release 0.4, the table is inferred from the proposers. */
#pragma once

#include "chain/blocks/chain.h"

#define NODE_DAY_MS UINT64_C(86400000)
#define NODE_LEADERS_ROW_BYTES (TD_HASH_BYTES + 8u * BFT_BITMAP_WORDS + 2u)
#define NODE_MISSED_ROW_BYTES_MAX 256u

/* Why a node has missed its own turn.  The numbers are on disk. */
enum node_miss {
    NODE_MISS_DOWN,      /* it did not run, or was not at the head; also what no row means */
    NODE_MISS_NO_SIGNER, /* it could not sign */
    NODE_MISS_SKIPPED,   /* the others had not heard it, and did not wait */
    NODE_MISS_LATE,      /* it proposed late, or not at all */
    NODE_MISS_REFUSED,   /* it proposed in time, and the block did not become final */
    NODE_MISSES,
};

/* Returns a static name, such as "noSigner". */
const char *node_miss_name(enum node_miss miss);

/* The turns in a stretch of blocks that lies within one epoch and one day (UTC). */
struct node_turns {
    uint64_t first, last; /* heights */
    uint64_t day;         /* since 1970 */
    bool has_table;       /* else `excluded`, `missed` and `missed_after` are unknown */
    struct bft_set set;
    struct bft_bitmap excluded;
    struct exec_u256 base_fees; /* wei; zero unless asked for */
    uint32_t blocks[BFT_SIGNERS_MAX], missed[BFT_SIGNERS_MAX];
    /* By member, and by the leader of the round before its missed turn. */
    uint32_t missed_after[BFT_SIGNERS_MAX][BFT_SIGNERS_MAX];
    uint16_t own; /* the member whose causes are known, or BFT_NO_SIGNER */
    uint32_t causes[NODE_MISSES];
};

/* Fills *out with the longest such stretch that ends at the height `last`.  For `base_fees`
 * it has to read each header; else it passes over most of a run without a missed turn.
 * TD_E_NOTFOUND: that block is pruned, rebuilt from L1, or of an earlier era.  Other errors are
 * those of node_block_load, and TD_E_NOMEM. */
TD_MUST_CHECK enum td_error node_turns_read(struct node_turns *out, const struct node_genesis *g,
                                            struct store_chain_reader *r, uint64_t last,
                                            bool with_fees);

/* Gives the address of the proposer of the block at `height`.  Errors as node_turns_read. */
TD_MUST_CHECK enum td_error node_turns_leader(struct td_addr *out, const struct node_genesis *g,
                                              struct store_chain_reader *r, uint64_t height);

/* Writes the row NODE_CERT_LEADERS. */
void node_leaders_row_encode(uint8_t out[NODE_LEADERS_ROW_BYTES], const struct td_hash *seed,
                             const struct bft_bitmap *excluded, uint16_t own);
