/* A thread that reads L1 for a node: its final blocks, what the chain's contract said there, and
 * the entries of the inbox.
 *
 *     L1 ──final head──▶ origin() at each new block ──▶ the last WATCH_ORIGINS of them ──▶ shell
 *      ╰──────Requested events, in order──────────────▶ what the chain has not taken yet ─╯
 *
 * 1. Only blocks that count by [l1] confirmations are read, and only what a quorum of the endpoints
 *    says.  Without an answer from L1 nothing is said to the shell, and blocks go on without news.
 * 2. The inbox is read from the first request that the chain has not taken, and no block before the
 *    contract's deployment is needed (watch_inbox.c).  An entry keeps its place in memory until the
 *    chain has taken it; with WATCH_ENTRIES_MAX of them, reading waits.
 * 3. When L1 has another hash for a block that was final, that is logged and nothing more is read.
 *    Any other failure is tried again, and reported once it has lasted for 10 s.
 * 4. The hub is read only while the shell asks about it, once for each final block.  So is the
 *    chain's standing, at the latest block: every three minutes, on a local L1 every four seconds.
 * 5. The head is asked for about once a block (settlement/client/pace.h); all else, when it moves.
 */
#pragma once

#include "base/host/log.h"
#include "l1/calls/guest.h"
#include "l1/deploy/hub.h"
#include "settlement/client/inputs.h"

/* 16 KiB each at most.  A block takes up to 64. */
#define WATCH_ENTRIES_MAX 1024u
#define WATCH_ORIGINS 1024u

struct node_l1_watch_config {
    struct l1_rpc *rpc; /* the watch's from here on */
    enum l1_tag final;
    struct td_addr contract;
    uint64_t chain_id;        /* of L1, by the genesis; 0: any */
    const char *folder;       /* for the position (position.h); copied; NULL: it is not stored */
    struct td_clock clock;    /* zero: the system's */
    bool stepped;             /* no thread: the caller calls node_l1_watch_step */
    const struct td_log *log; /* borrowed */
    /* This node's keys; false: it has none.  May take seconds: called on the watch's thread, once a
     * guest, when the shell has asked about a verifier and the hub has an entry to compare. */
    bool (*keys)(void *ctx, enum node_guest guest, struct node_l1_keys *out);
    void *keys_ctx;
};

struct node_l1_watch;

/* TD_E_NOMEM: also when there is no thread.  TD_E_IO: the file `progress` cannot be read now. */
TD_MUST_CHECK enum td_error node_l1_watch_new(struct node_l1_watch **out,
                                              const struct node_l1_watch_config *config);
/* Ends what is being asked; NULL is allowed. */
void node_l1_watch_free(struct node_l1_watch *w);

/* What the thread does in a loop: the requests that are due.  True: more are due at once. */
bool node_l1_watch_step(struct node_l1_watch *w);

/* For struct node_shell_options; valid as long as the watch. */
const struct node_shell_l1 *node_l1_watch_shell(const struct node_l1_watch *w);
