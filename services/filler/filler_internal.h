/* Between the parts of filler.h.  A function that returns bool has, when it returns false, recorded
 * an error of its layer, unless it says otherwise.  One that returns int returns an exit code. */
#pragma once

#include <pthread.h>
#include <stdatomic.h>

#include "common/codes.h"
#include "l1/calls/loss.h"
#include "l1/calls/operations.h"
#include "services/filler/filler.h"
#include "services/filler/offers.h"
#include "services/filler/store.h"
#include "services/multichain/ops.h"
#include "settlement/client/range.h"

/* Fills of one destination that are kept: one every three seconds for 13 hours. */
#define FILLER_FILLS_MAX 16384u
/* Orders that wait for a destination.  It signs FILLER_SENDING_MAX in a block, so the last of them
 * waits some twenty blocks. */
#define FILLER_QUEUE_MAX 256u
/* Fills and collections that are in no block.  With an approval that is L1_OPEN_MAX. */
#define FILLER_SENDING_MAX 12u
#define FILLER_COLLECTING_MAX 3u
/* An intent's name: a verb, and enough of an id or address to tell it from all others. */
#define FILLER_NAME_BYTES 60u
/* As many operations as it can follow on all chains. */
#define FILLER_ACCEPTED_MAX (NODE_L1_UPGRADES_MAX * MULTICHAIN_CHAINS_MAX)

enum filler_act { FILLER_FILL, FILLER_APPROVE, FILLER_COLLECT, FILLER_ACTS };
extern const char *const FILLER_ACT_NAMES[FILLER_ACTS];

/* What is kept in memory about a fill, at the same index. */
struct filler_tracking {
    uint64_t since_ms, due_ms; /* when this process met it; its next check */
    uint64_t warned_ms;        /* 0: never */
    bool collecting;           /* that transaction is signed, and in no block */
    uint64_t message;          /* which of its transaction's messages is tried as its withdrawal */
    bool ended;                /* it is repaid or void, as this block has shown: */
    uint64_t ended_block;
    struct td_hash ended_hash;
};

/* What a layer's thread tells the others. */
struct filler_report {
    uint64_t made_ms; /* 0: none yet */
    char error[LAYER_TEXT_BYTES];
    enum filler_stop as_source, as_destination;
    struct filler_prices prices;
    bool has_balance;
    struct td_wei ether;
    uint32_t unrepaid;
    uint64_t oldest_s;        /* when the oldest of those was stored */
    uint64_t failure_gwei[2]; /* charged for fills to accounts, and to contracts */
    uint64_t acts[FILLER_ACTS], failures;
};

/* L1 or a chain, with the work of its thread. */
struct filler_worker {
    struct filler *f;
    struct layer *at; /* for a chain, `own` */
    struct layer own;
    pthread_t thread;
    bool started;

    /* ---- of its thread */
    bool loaded;       /* `fills` are read from the store */
    bool equipped;     /* Advance has been found */
    bool delegated;    /* the account has code */
    uint64_t seen_era; /* in which that was checked */
    uint64_t equip_ms; /* when it is checked again */
    bool scanning;     /* `next_block` is set */
    uint64_t next_block;
    struct l1_range range;
    bool funds_stale;
    uint64_t funds_ms; /* when the balances are read again */
    struct filler_report draft;
    uint32_t count, turn; /* of the fills; where their checks go on */
    struct filler_fill fills[FILLER_FILLS_MAX];
    struct filler_tracking tracking[FILLER_FILLS_MAX];

    /* ---- of L1's thread, for a chain */
    struct layer probe; /* a second connection to its node */
    char watch_error[LAYER_TEXT_BYTES];
    uint64_t finalized; /* batches */
    struct node_l1_operations operations;
    struct node_l1_contracts contracts; /* others read it once `standing` is known */

    /* ---- under the filler's lock */
    uint64_t id; /* the layer's chain id; 0 until it is known */
    uint64_t era;
    struct filler_standing standing;
    struct filler_report report;
    pthread_cond_t wake;
    bool woken;
    uint32_t queued;
    struct filler_waiting {
        struct filler_candidate candidate;
        uint32_t offer;
        uint64_t found_ms, era; /* of its source, when it was read */
        uint64_t block;         /* of its source */
        bool met_error;         /* it has waited for a layer */
    } queue[FILLER_QUEUE_MAX];
};

/* The state of the offer with the same index. */
struct filler_route {
    atomic_bool ready; /* its terms are complete, and stay as they are */
    /* Of its destination's thread. */
    struct filler_funds funds;
    uint64_t approve_ms; /* no approval is sent before */
    /* Under the filler's lock. */
    struct filler_room room;
    bool missed;           /* an order has left the queue only because a layer did not answer */
    uint64_t missed_block; /* from which the source has all such orders */
    struct td_wei lacked;  /* the least amount that was declined for want of room; 0: none */
    uint64_t lacked_block; /* from which the source has all such orders */
};

struct filler {
    struct multichain base;
    struct filler_store store;
    struct filler_offers offers;
    struct filler_route routes[FILLER_OFFERS_MAX];
    uint64_t budget_gwei; /* for each kind of failure: half of --failure-budget */
    bool accepts_pruned;  /* operations whose events are pruned */
    uint32_t accepted_count;
    struct td_hash accepted[FILLER_ACCEPTED_MAX]; /* --accept-operations */
    struct multichain_ops *ops;                   /* NULL without --listen */
    struct event_base *fault_base;
    struct node_fault *fault; /* NULL without fault.enabled */
    /* These two are set before the first chain's thread starts. */
    struct filler_network network;
    struct td_hash advance_code; /* its hash on L1 */

    pthread_mutex_t lock;
    atomic_bool ending;
    atomic_int failure; /* the exit code with which a thread has ended the process */
    atomic_uint_least64_t verdicts[FILLER_VERDICTS];
    struct filler_worker l1, chains[MULTICHAIN_CHAINS_MAX];
};

static inline bool filler_is_l1(const struct filler_worker *w)
{
    return w == &w->f->l1;
}

/* ---- worker.c */

/* Returns this machine's time in seconds. */
uint64_t filler_wall_s(void);
/* Returns the later of that and the time of the layer's head, since a node may lag. */
uint64_t filler_time_s(const struct filler_worker *w);
/* With the lock held: returns the worker of the layer with this chain id, or NULL. */
struct filler_worker *filler_worker_of(const struct filler *f, uint64_t id);
/* With the lock held: returns why no order of this offer is filled. */
enum filler_stop filler_offer_stop(const struct filler *f, const struct filler_offer *offer);
/* With the lock held: ends the worker's pause. */
void filler_wake(struct filler_worker *w);
/* Pauses the worker's thread for up to `ms`. */
void filler_pause(struct filler_worker *w, uint32_t ms);
/* Reads the hash and the length of an account's code at the layer's head. */
bool filler_read_code(struct layer *at, const struct td_addr *account, struct td_hash *hash,
                      size_t *len);
/* Begins a round: clears the error, opens the outbox and reads the head. */
int filler_poll(struct filler_worker *w);
/* Does the layer's work as a source and as a destination, and publishes its report. */
int filler_work(struct filler_worker *w);
/* The body of a chain's thread; `worker` is its struct filler_worker. */
void *filler_run_chain(void *worker);

/* ---- watch.c, on L1's thread */

/* Reads the chain's standing on L1 when that is due, and publishes it. */
void filler_watch(struct filler *f, struct filler_worker *chain);

/* ---- orders.c */

/* Reads the source's new blocks, and queues their orders at their destinations. */
void filler_scan(struct filler_worker *source);
/* Fills or declines the orders that wait for this destination. */
void filler_serve(struct filler_worker *w);

/* ---- account.c */

/* Writes the name of the intent for this order's id or token's address. */
void filler_name(char out[FILLER_NAME_BYTES], enum filler_act act, struct td_bytes subject);
/* Reads how far the newest transaction of that name has come; L1_STAGE_WAITING: none is signed. */
bool filler_progress(struct filler_worker *w, const char *name, struct l1_progress *out);
/* Returns whether the call is signed, which happens now or never.  That it is not may be no error;
 * if w->at->up is false then, it is unknown. */
bool filler_send(struct filler_worker *w, enum filler_act act, const char *name,
                 const struct l1_call *call);
/* Reads what `owner` has of a token of L1, or of ether, on the worker's layer.  If the token does
 * not answer there, that is no error, *out is zero and *answered is false. */
bool filler_read_balance(struct filler_worker *w, const struct td_addr *token,
                         const struct td_addr *owner, struct td_wei *out, bool *answered);
/* Reads the funds of the offer with this index, and sends the approval that its token lacks. */
bool filler_read_funds(struct filler_worker *w, uint32_t offer);

/* ---- repayment.c */

/* Reads the destination's fills from the store. */
int filler_load_fills(struct filler_worker *w);
/* Puts a fill into memory at `index`, which is w->count for one more. */
void filler_set_fill(struct filler_worker *w, uint32_t index, const struct filler_fill *fill);
/* Writes a fill to the store. */
bool filler_save_fill(struct filler_worker *w, const struct filler_fill *fill);
/* Forgets a fill, also on disk.  The last one takes its index. */
void filler_remove_fill(struct filler_worker *w, uint32_t index);
/* Checks the fills that are being sent, or with `sending` false some of the others that are due. */
void filler_track(struct filler_worker *w, bool sending);

/* ---- pages.c.  `ctx` is the filler, whose lock is held. */

/* Writes /offers. */
void filler_put_offers(FILE *f, const void *ctx);
/* Writes /metrics. */
void filler_put_metrics(FILE *f, const void *ctx);
