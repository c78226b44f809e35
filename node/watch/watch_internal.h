/* Between the parts of the watcher: watch.c has the schedule, the origins and the shell's side,
 * watch_inbox.c the requests, watch_contracts.c sets, addresses and the hub, watch_report.c what
 * the operator is told. */
#pragma once

#include <pthread.h>

#include "consensus/validators.h"
#include "node/watch/op_hashes.h"
#include "node/watch/position.h"
#include "node/watch/standing.h"
#include "node/watch/watch.h"
#include "node/watch/watch_era.h"
#include "node/watch/watch_progress.h"
#include "node/watch/watch_proofs.h"
#include "settlement/client/pace.h"

#define WATCH_ASKED_MAX 16u
#define WATCH_SETS 8u /* kept for each asker: the epochs around now */

struct watch_entry {
    uint8_t *bytes; /* malloc'ed; NULL: none */
    size_t len;
    uint64_t time;         /* of its block, seconds */
    struct l1_position at; /* from which its block is read */
};

/* Members of a registry's set. */
struct watch_members {
    struct td_hash hash;
    size_t len; /* 0: none */
    uint8_t bytes[BFT_SET_BYTES_MAX];
};

/* Where a set is written down. */
struct watch_sealed {
    struct td_hash hash;
    struct td_addr code;
};

/* What can fail on its own; of several failures the first is reported. */
enum watch_task {
    WATCH_HEAD,
    WATCH_CHAIN,
    WATCH_PROGRESS,
    WATCH_ORIGIN,
    WATCH_INBOX,
    WATCH_SET,
    WATCH_ERA,
    WATCH_PROOFS,
    WATCH_TASKS
};

struct watch_problem {
    const char *cause, *hint; /* static; cause NULL: none */
    char why[280];
    uint64_t since_ms;
};

/* Where the search for a missing request reads.  Each state has its function in watch_inbox.c.
 *
 *            lower bound known                       a page read in vain, more are left
 *     IDLE ───────────────────────────────▶ FORWARD ────────────────────────────────────▶ BOTH_ENDS
 *      │                                     ▲   │  ◀────────────────────────────────────   │   ▲
 *      │                            located  │   │ read fails    located, or last page      │   │
 *      │     no lower bound                  │   ▼                                          │   │
 *      ╰──────────────────────────────────▶ BACKWARD ◀───────────── read fails ─────────────╯   │
 *                                               ╰────── bisection gives a lower bound ──────────╯
 *
 * Located: a page has the request, an earlier one or the deployment.  Every state returns to IDLE
 * when the request is found, when the bounds meet, or after an error that will not pass.  A request
 * found in a whole page leads straight to FORWARD, for the next one. */
enum watch_search_state {
    WATCH_SEARCH_IDLE,      /* nothing is missing, or the next search is not due */
    WATCH_SEARCH_FORWARD,   /* at the lower bound; in parts where a block is crowded */
    WATCH_SEARCH_BOTH_ENDS, /* at the lower and the upper bound in turns */
    WATCH_SEARCH_BACKWARD,  /* at the upper bound: the lower one is unknown, or pruned */
};

/* The search for the next request, in blocks inputs.config.position.next .. end - 1.  Unlike
 * `settled`, these bounds rest on answers that may be incomplete. */
struct watch_search {
    uint64_t wanted;   /* the request's index */
    uint32_t failures; /* searches for it that ended without it */
    uint32_t full;     /* those of them that were not confined to the newest blocks */
    uint32_t errors;   /* failed requests in a row */
    uint64_t again_ms; /* no request before this */
    uint64_t full_ms;  /* no full search before this */

    enum watch_search_state state; /* unless idle, the rest is of the search under way */
    bool confined;                 /* to the newest blocks */
    bool bisects;                  /* the endpoints serve old state, as far as is known */
    uint64_t end;
    uint64_t top;    /* the head when it began */
    uint64_t recent; /* blocks below that which were read again in this round */
    uint32_t turn;   /* selects the kind of the next step */
    uint32_t steps;
};

struct node_l1_watch {
    struct node_l1_watch_config config;
    struct node_shell_l1 shell;
    pthread_t thread;
    char path[4096];            /* of the position; empty: it is not stored */
    struct watch_members given; /* the loop's */
    struct watch_era era;
    struct watch_proofs proofs;
    struct watch_progress progress;

    /* The thread's alone. */
    struct l1_inputs inputs;
    struct l1_pace pace;
    uint64_t looked_ms, lookups_ms,
        origin_ms; /* last head request; next lookups; next origin try */
    uint32_t origin_failures;
    struct l1_head latest; /* as last seen while the final head stood still */
    uint64_t latest_due_ms;
    bool chain_asked;
    uint64_t chain_id; /* of the endpoints; asked where the contract does not answer */
    uint64_t started;  /* the lowest block in which the contract has answered; 0: none */
    bool silent;       /* it did not, in the last block whose origin was read */

    struct l1_head counted_at; /* the inbox has `count` requests after this final block */
    uint64_t count;
    bool count_silent;          /* `count` is 0 because the contract did not answer */
    bool count_exact;           /* false: `count` is of a later block, an upper bound */
    struct l1_position settled; /* request `next` is in no block before this; next 0: unknown */
    struct node_l1_position stored;
    bool stored_untried, store_failed;
    uint64_t stored_ms;
    uint64_t logs_tested; /* the head at the last eth_getLogs that worked */
    bool gap;             /* the last page had a later request than the next one */
    struct watch_search search;

    /* The registry's sets from number sealed_from on, in no order. */
    struct watch_sealed *sealed;
    size_t sealed_count;
    uint64_t sealed_from;
    uint64_t sealed_at;     /* the head at which that list was complete */
    uint64_t contracts_due; /* L1's time of the next look at them */
    uint64_t checked_at;    /* block of the last look at the hub */
    uint64_t contracts_ms;  /* no request about sets or the hub before this */
    struct {
        bool asked, known;
        struct node_l1_keys keys;
    } guests[NODE_GUEST_COUNT];
    struct node_l1_standing_reader standing_reader;
    bool standing_tried;
    uint64_t standing_ms; /* of the last try */

    struct watch_problem problems[WATCH_TASKS];
    const char *logged; /* cause of the last warning; NULL: reading works */
    uint64_t logged_ms;

    pthread_mutex_t mutex; /* of what follows */
    pthread_cond_t wake;
    bool stop;
    struct bft_origin origins[WATCH_ORIGINS]; /* by number */
    uint64_t origin_times[WATCH_ORIGINS];
    bool origin_silent[WATCH_ORIGINS];
    uint64_t chain_started; /* as `started`, by the chain's own origins */
    uint64_t newest;
    struct node_l1_contracts contracts;
    struct node_l1_standing standing;
    struct node_l1_op_hashes op_hashes;
    bool standing_wanted;
    uint32_t verifier_wanted;       /* a protocol version; 0: none */
    enum node_l1_verifier verifier; /* of verifier_version */
    uint32_t verifier_version;
    uint64_t asked[WATCH_ASKED_MAX];
    uint32_t asked_count;
    struct td_hash wanted_set[NODE_L1_ASKERS]; /* zero: none */
    struct watch_members sets[NODE_L1_ASKERS * WATCH_SETS];
    uint32_t next_set[NODE_L1_ASKERS];
    struct watch_entry entries[WATCH_ENTRIES_MAX]; /* by index */
    uint64_t first, next;                          /* indexes of those kept */
    bool consumed_known;                           /* the shell has said where the chain is */
    struct node_l1_reading reading;
    uint64_t problem_since_ms;
};

static inline uint64_t watch_now_ms(const struct node_l1_watch *w)
{
    return td_clock_mono_ns(&w->config.clock) / 1000000u;
}

/* origin() after block `at`; all zero but number and hash before the chain has started there. */
TD_MUST_CHECK enum td_error watch_read_origin(struct node_l1_watch *w, const struct l1_head *at,
                                              struct bft_origin *out);

void watch_inbox_init(struct node_l1_watch *w);
/* A few requests at most.  True: there is more to do at once. */
bool watch_inbox_step(struct node_l1_watch *w);
/* Requests that are counted and not found, of those there is room for. */
uint64_t watch_inbox_missing(struct node_l1_watch *w);
/* Writes the position if it has changed, and unless `now` at most once a minute. */
void watch_inbox_store(struct node_l1_watch *w, bool now);

/* The sets that were asked for; with `moved`, also addresses and the hub. */
void watch_contracts_step(struct node_l1_watch *w, bool moved);

/* The task has worked, or has failed as l1_rpc_why says. */
void watch_outcome(struct node_l1_watch *w, enum watch_task task, enum td_error err);
/* It is held up for a reason that is no failed request. */
void watch_held_up(struct node_l1_watch *w, enum watch_task task, const char *cause,
                   const char *hint, const char *format, ...) __attribute__((format(printf, 5, 6)));
/* Finds out why the final head stands still, if it does. */
void watch_check_progress(struct node_l1_watch *w);
/* Publishes w->reading, and logs what has changed. */
void watch_report(struct node_l1_watch *w);
