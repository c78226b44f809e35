/* A chain executed in memory, whose batches a rebuild reads as if from L1.  Blocks hold deposits
 * only, which need no signatures.  Whatever goes wrong in here is an assertion. */
#pragma once

#include "executor/system.h"
#include "l1/rebuild/rebuild.h"
#include "tests/chain/genesis_of.h"

#define REBUILD_BED_BATCHES 256u
#define REBUILD_BED_ENTRIES 4096u

struct rebuild_bed {
    struct node_genesis genesis;
    struct node_ledger ledger;
    uint32_t version; /* of the next block */
    uint64_t epoch;   /* likewise; a change starts an era */

    /* What L1 holds; the last of `batches` is the open one. */
    struct node_l1_fetched batches[REBUILD_BED_BATCHES + 1u];
    uint32_t batch_count;
    struct td_bytes entries[REBUILD_BED_ENTRIES];
    uint64_t entry_count;
    bool has_cursors; /* of version 1 */
    uint64_t lost;    /* the batch whose data nobody has; UINT64_MAX: none */
    struct node_l1_fetched seconds[REBUILD_BED_BATCHES + 1u]; /* their second streams */
    uint64_t withheld;                                        /* as `lost`, for those */

    struct node_rebuild_source source;
    char folder[256], database[288], archive[288];
};

/* With genesis_version; the home lies in a new folder under `parent`. */
struct rebuild_bed *rebuild_bed_new(uint32_t leaves, const char *parent);
void rebuild_bed_free(struct rebuild_bed *b);
/* Options for all batches so far. */
struct node_rebuild_options rebuild_bed_options(struct rebuild_bed *b);
/* Converts the home's database, which is closed, to the page log. */
void rebuild_bed_convert(const struct rebuild_bed *b);

/* A request on L1; sender, index and, if 0, gas are filled here.  It waits for the next block. */
void rebuild_bed_request(struct rebuild_bed *b, struct exec_inbox_op op);
/* A block with all that waits. */
void rebuild_bed_block(struct rebuild_bed *b, bool end_batch);
/* An escape batch with all that waits. */
void rebuild_bed_escape(struct rebuild_bed *b);

/* Requests the creation of a contract that on (count, from, step, modulus, value) sets the slots
 * (from + i * step) % modulus, for i = count .. 1, to value + i; runs that block.  Version 2. */
struct td_addr rebuild_bed_writer(struct rebuild_bed *b);
/* The same with off-chain storage, which that block opens.  It must be able to have version 3. */
struct td_addr rebuild_bed_off_writer(struct rebuild_bed *b);
void rebuild_bed_write(struct rebuild_bed *b, const struct td_addr *writer, const uint64_t args[5]);
