/* A converted database with a state and no chain, whose blocks pay a few accounts.  Its files and
 * cache are so small that nearly every block makes a checkpoint, and most checkpoints clean. */
#pragma once

#include "chain/state/checkpoint_internal.h"

#define LOG_BED_BLOCKS 80u
#define LOG_BED_ACCOUNTS 90u
#define LOG_BED_LAG 3u

struct log_bed {
    char folder[32], path[48];
    bool normal;     /* commits are not synced; may change before opening */
    bool sequential; /* each checkpoint ends before its block goes on; likewise */
    struct node_disk_waiter disk;
    struct store_chain *writer;
    struct store_chain_reader *reader;
    struct node_state *state;
    struct store_error error;
    uint64_t height, committed;
    struct node_state_delta *waiting[LOG_BED_LAG];
};
extern struct log_bed lb;

/* Learns the blocks' roots from a state in rows, and leaves an empty database. */
void log_bed_init(uint64_t blocks);
void log_bed_free(void);
/* Gives the empty database a tree of one leaf, and converts it. */
void log_bed_convert(void);
/* Opens it at whatever height it has, with the root that the rows had there. */
enum td_error log_bed_open(void);
/* Drops what is not committed. */
void log_bed_close(void);

/* Executes the next block, which must give the root that it gave in rows. */
enum td_error log_bed_execute(void);
enum td_error log_bed_commit(void);
/* Both, up to that height; some commits hold several blocks. */
void log_bed_run(uint64_t height);

/* Each reads the whole state, and returns the first error.  A wrong account fails the test, and a
 * view with another root is TD_E_RANGE. */
enum td_error log_bed_read_accounts(void);
enum td_error log_bed_read_view(struct node_state_view *v, uint64_t height);
enum td_error log_bed_read_new_view(void);
