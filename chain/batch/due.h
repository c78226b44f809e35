/* When a batch ends early, and when a proof is due (docs/operate/capacity.md).  A proof costs the
 * same for any number of batches, so it waits until somebody or something needs it:
 *
 *     a message to L1, a forced transaction, fees that pay for it ─▶ now, so often in a day
 *     a validator that cannot vote for transactions without it ────▶ the same
 *     a user's transaction or deposit ─────────────────────────────▶ in time for `within_s`
 *     empty batches ───────────────────────────────────────────────▶ in time for `pause_s`
 *
 * 1. No proof is due later than its deadline, whatever the batches hold.
 * 2. No vote and no contract depends on any of this, so nodes may disagree.
 *
 * Times are seconds since 1970.  Pure. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

/* All transactions of a proof on L1, at Osaka's prices. */
#define NODE_HASH_PROOF_GAS UINT64_C(10640000)
#define NODE_WRAP_PROOF_GAS UINT64_C(890000)

#define NODE_DUE_NEVER UINT64_MAX

/* What waits in a batch; the highest value counts. */
enum node_demand {
    NODE_DEMAND_NONE,
    NODE_DEMAND_USER,
    NODE_DEMAND_FORCED,
    NODE_DEMAND_MESSAGE,
};

/* Of an inbox entry of this kind. */
enum node_demand node_demand_of_request(uint8_t kind);

/* Counts what is urgent, by days of UTC.  Zero it first. */
struct node_quota {
    uint64_t day, used;
};

/* ---- a leader's part [P-17.3].  `within_s` and `urgent_per_day` are the policy's, below. */

/* Returns the age at which a batch with a user's transaction ends. */
uint64_t node_due_batch_s(uint64_t within_s);

struct node_open_batch {
    enum node_demand demand;
    uint64_t first_s, last_s; /* of its blocks */
};

bool node_due_ends_batch(const struct node_open_batch *b, const struct node_quota *ends,
                         uint64_t within_s, uint64_t urgent_per_day);
/* For each batch that has ended, whoever led. */
void node_due_count_batch(struct node_quota *ends, const struct node_open_batch *b,
                          uint64_t within_s);

/* ---- the daemon's part */

enum node_due_reason {
    NODE_DUE_AT_ONCE,
    NODE_DUE_EMPTY,
    NODE_DUE_TRANSACTION,
    NODE_DUE_QUOTA, /* as the last, though something urgent waits */
    /* Urgent. */
    NODE_DUE_MESSAGE,
    NODE_DUE_FORCED,
    NODE_DUE_SNAPSHOT,
    NODE_DUE_FEES,
    /* Deadlines. */
    NODE_DUE_AGE,
    NODE_DUE_BLOCKS,
    NODE_DUE_UNITS,
    NODE_DUE_REQUEST,
    NODE_DUE_ESCAPE,
    NODE_DUE_REASONS
};

/* A word for programs, and a clause for people; both static. */
const char *node_due_name(enum node_due_reason reason);
const char *node_due_text(enum node_due_reason reason);

struct node_due {
    uint64_t at_s; /* NODE_DUE_NEVER: no batch needs a proof */
    enum node_due_reason reason;
    uint64_t batch; /* that the proof has to include */
};

struct node_due_policy {
    uint64_t within_s; /* from a transaction to its proof; 0: each batch is due at once */
    uint64_t urgent_per_day;
    uint64_t batch_min_s; /* the age before which no leader may end a batch */
    uint64_t pause_s;     /* the longest that a batch may wait */
    uint64_t turns_s;     /* that may pass, without a fault, until a prover has its turn */
    uint64_t overdue_s;   /* L1's delay from a request to an escape */
    uint64_t capacity;    /* native units a second; 0: the chain has named none */
    /* Unproven blocks and native units from which transactions are held up; 0: no limit. */
    uint64_t blocks_max, units_max;
};

struct node_due_batch {
    enum node_demand demand;
    uint64_t first_s, last_s;
    uint64_t blocks, units;
    uint64_t fees_wei;  /* its base fees */
    uint64_t proof_wei; /* what a proof costs at L1's present price */
};

/* Consecutive batches that have ended, and that one proof could cover. */
struct node_unproven {
    uint64_t first, end;       /* their numbers; `end` is the next to be added */
    uint64_t first_s, ended_s; /* of the first one's blocks */
    uint64_t blocks, units, last_units, fees_wei;
    /* The first batch that has a user's transaction, that is urgent, with which fees pay for a
     * proof, and that nears a limit. */
    struct node_due user, urgent, paid, full;
    uint64_t user_since_s; /* no such transaction is older */
};

void node_unproven_init(struct node_unproven *u, uint64_t first);
/* Adds batch u->end. */
void node_unproven_add(struct node_unproven *u, const struct node_due_policy *p,
                       const struct node_due_batch *b);

struct node_due_l1 {
    uint64_t committed;    /* batches */
    uint64_t overdue_at_s; /* of the oldest unproven request; 0: there is none */
    uint64_t lacked_s;     /* from when a validator lacks unproven blocks [P-7.7]; 0: none does */
    bool is_escaping;      /* a round is open, or the era is closed */
};

/* Sets l1->lacked_s, which the caller clears at each proof.  A claim counts until then: one that
 * was taken back once its proof had begun would otherwise escape the quota. */
void node_due_note_claim(struct node_due_l1 *l1, bool is_lacking, uint64_t proof_s, uint64_t now_s);

/* When the oldest unproven request can wait no longer, or NODE_DUE_NEVER. */
uint64_t node_due_request_s(const struct node_due_l1 *l1, uint64_t overdue_s);
/* When waiting becomes unsafe.  A daily budget yields to this. */
struct node_due node_due_deadline(const struct node_unproven *u, const struct node_due_policy *p,
                                  const struct node_due_l1 *l1);
/* When a proof should begin.  Only committed batches can make it urgent. */
struct node_due node_due_proof(const struct node_unproven *u, const struct node_due_policy *p,
                               const struct node_due_l1 *l1, const struct node_quota *proofs);
/* For each proof that L1 accepts, anybody's: `due` is what its batches had. */
void node_due_count_proof(struct node_quota *proofs, const struct node_due *due, uint64_t now_s);

/* Whether the prover of `current` begins the `next` proof without taking turns.  Others begin only
 * when L1 has the current one, so behind a short one they would race it, and both would pay. */
bool node_due_skips_turn(const struct node_due *next, const struct node_unproven *current,
                         const struct node_due_policy *p);

/* Whether a proof that ends with batch `last` is worth its gas now.  One that a faster prover has
 * overtaken is judged by the batches that are left. */
static inline bool node_due_wants(const struct node_due *due, uint64_t last, uint64_t now_s)
{
    return due->batch <= last &&
           (due->reason == NODE_DUE_AT_ONCE ? due->at_s != NODE_DUE_NEVER : due->at_s <= now_s);
}
