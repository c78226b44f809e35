/* The watcher's reading of how far L1 has settled: the tags safe and finalized, the stages of
 * batches, and what back-pressure and pruning go by.
 *
 * The last reading is stored, so that no tag falls over a restart while L1 cannot be read. */
#pragma once

#include "l1/calls/l1.h"
#include "settlement/client/checkpoints.h"
#include "settlement/client/pace.h"

struct node_l1_watch;

/* Zeroed at first. */
struct watch_progress {
    /* The thread's alone. */
    struct l1_pace pace;                    /* of the latest block */
    struct l1_checkpoints counts;           /* proven and finalized batches, until that is final */
    struct td_hash latest_read;             /* the latest block of L1, once all of it is known */
    struct td_hash final_read;              /* the finalized block of L1 that was read last */
    uint64_t final_proven, final_finalized; /* batches in that block */
    char path[4096];                        /* of the last reading; empty: it is not stored */
    /* Under the watch's mutex; others write only `wanted`. */
    bool wanted;
    struct node_l1_progress is;
};

/* Loads the stored reading, if there is one.  Returns false after an error that may pass, since
 * the tags `safe` and `finalized` would fall without it. */
bool watch_progress_init(struct node_l1_watch *w);
/* Makes the requests that are due.  A failed one is repeated with L1's next block. */
void watch_progress_step(struct node_l1_watch *w);
/* Is the member `progress` of struct node_shell_l1. */
struct node_l1_progress watch_progress(void *ctx);
