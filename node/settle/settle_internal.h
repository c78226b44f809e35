/* `tandem settle`: what its parts share.
 *
 *     settle.c         the round, and what it waits for
 *     settle_follow.c  how far L1 is
 *     settle_trial.c   what a call would do there
 *     settle_calls.c   what is said to the chain's contracts, and by whom first
 *     settle_plan.c    which batches a proof covers; their jobs, made by a thread of its own
 *     settle_prove.c   from committed batches to a proof that L1 has accepted
 *     settle_status.c  status.json (node/batch/settling.h) */
#pragma once

#include <pthread.h>
#include <stdatomic.h>

#include "node/batch/settling.h"
#include "node/codes.h"
#include "node/genesis/genesis.h"
#include "node/l1/calls.h"
#include "node/l1/client.h"
#include "node/l1/stake.h"
#include "node/l1/turn.h"
#include "node/settle/settle.h"
#include "node/worker/prover_outlook.h"
#include "node/worker/prover_programs.h"
#include "settlement/client/checkpoints.h"
#include "settlement/client/pace.h"

/* The jobs of one proof. */
struct settle_graph {
    uint64_t first, last; /* batches */
    uint64_t job;         /* the last; 0: there is no such proof */
    struct td_hash claim; /* as struct prover_adding has it */
};

/* The making of one graph.  Planning emulates every block, which would hold up commits. */
struct settle_planning {
    bool wanted;  /* graph.first and .last are chosen; outlives the process */
    bool running; /* the thread has the members below, up to `ended` */
    struct settle_graph graph;
    uint64_t last_batch; /* before graph.last where witnesses are missing */
    bool store_failed;
    char text[NODE_PROVER_TEXT_BYTES]; /* why graph.job is 0 */
    pthread_t thread;
    atomic_bool ended, stop;
    _Atomic uint64_t segments; /* so far */
};

/* The three graphs outlive the process, in DIR/proving. */
struct settle_proving {
    struct settle_graph current; /* from where L1 stands; outlook and proof are of this one */
    struct settle_graph next;    /* from where that ends, begun early behind a backlog */
    struct settle_graph done;    /* the one before: it tells the pace, and a reorg may ask for it */
    bool next_tried;             /* once for each current one */
    struct settle_planning planning; /* of what becomes `next` */
    uint64_t range_units;            /* most in a proof of several batches, by the provers' pace */
    uint64_t again_ms;               /* no new graph and no new connection before */
    char trouble[SETTLE_TEXT_BYTES]; /* and why */
    struct node_turn turn, undone;
    struct prover_outlook outlook;
    struct l1_proof proof;        /* zeroed until the job is done */
    struct node_l1_program entry; /* of the verifier hub */
    struct td_hash entry_at;      /* the block where that was read */
};

/* Whether the batches that L1 has are this chain's. */
enum settle_whose { SETTLE_UNKNOWN, SETTLE_OURS, SETTLE_FOREIGN };

/* What is remembered of L1, so that it is asked for more only when its head has moved. */
struct settle_view {
    struct l1_pace pace;
    bool polled;     /* in this round */
    bool has_head;   /* the last poll was answered; with `head` */
    bool has_status; /* ... and struct settle's `l1` and `now` are current */
    struct l1_head head;
    char trouble[SETTLE_TEXT_BYTES]; /* of a request since that poll */
    enum settle_whose committed;
    uint64_t compared_block, final_block; /* of the last comparison; of the last look at finality */
    struct td_hash final_read;            /* the finalized block whose status is known */
    uint64_t sure_proven, sure_finalized; /* counts of batches there */
    struct l1_checkpoints counts;         /* those two, for endpoints without state there */
};

/* Trials of one round: a finalize of each length, and the other calls. */
#define SETTLE_TRIALS (NODE_L1_FINALIZE_MAX + 16u)
struct settle_trial {
    struct td_hash call, at; /* hash of target and data; of the block */
    uint64_t block;
    bool answered;
    struct l1_estimate estimate;
    char why[120]; /* unless it succeeded */
};

struct settle_registry {
    bool known;     /* `stakes` */
    bool searching; /* for newcomers */
    bool unsealed;  /* it has changes that are in no set: `members` */
    uint64_t checked_block, thorough_block;
    struct node_stakes stakes;
    struct node_members members;
    struct node_stakes_search search;
};

struct settle {
    struct node_settle_config config;
    struct node_worker c;     /* programs and job store; it proves nothing */
    struct l1_sender *sender; /* NULL until L1 has answered once */

    struct node_l1_at l1;      /* its newest block */
    struct node_l1_status now; /* there */
    struct bft_set signers;    /* of the epoch last asked about; count 0: none was */
    struct node_turn turns[NODE_L1_CALLS];
    struct settle_view view;
    struct settle_trial trials[SETTLE_TRIALS];
    uint32_t trial_next; /* to be replaced */
    struct settle_registry registry;
    uint64_t pieces_batch; /* whose data is being published, */
    size_t piece_bytes;    /* in pieces of this size; 0: none is */
    bool hurry;            /* this round it is our turn, whatever for: `tandem l1 resubmit` */
    uint64_t forgotten;    /* batches whose blocks the archive no longer has */
    uint8_t calldata[L1_TX_BYTES_MAX];

    struct node_settling told;
    char waits[SETTLE_TEXT_BYTES], said[SETTLE_TEXT_BYTES];
    enum l1_obstacle obstacle, obstacle_said; /* what kind `waits` is; what was logged */
    uint64_t said_ms, written_ms;
    struct td_hash written; /* of status.json, without its time */

    struct prover_programs *programs; /* NULL: this node proves nothing */
    struct store_jobs *jobs;          /* NULL while it is away */
    struct settle_proving proving;
};

uint64_t settle_now_ms(void);
/* A duration of the configuration. */
uint64_t settle_option_ms(const struct settle *s, enum node_option option);
/* A file beside the archive's folders. */
void settle_path(char out[NODE_PATH_BYTES], const struct settle *s, const char *name);

/* Why something does not go on; the first reason of a round counts, and is logged once. */
void settle_wait(struct settle *s, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* A reason that keeps transactions from L1: it goes before the others, and has a code of its own.
 */
void settle_obstruct(struct settle *s, enum l1_obstacle by, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* A warning with a code of node/codes.h. */
void settle_warn(const struct settle *s, uint16_t code, const char *message, const char *why);
/* Whether a question to L1 was answered; if not, that is such a reason until the next poll. */
bool settle_answered(struct settle *s, enum td_error err);

/* ---- settle_follow.c */

/* Poll L1's head if that is due, and read more if it has moved.  True: there is a running chain,
 * and s->l1, s->now, s->view.committed and s->told say how it stands. */
bool settle_follow(struct settle *s);
/* Whether what was last asked at this block is due again, of the things that change seldom. */
bool settle_is_stale(const struct settle *s, uint64_t block);

/* ---- settle_trial.c */

/* What the call would do after s->l1.head; L1 is asked once per block.  While it reverts with the
 * error `slow` (may be ""), which only time ends, more seldom.  Valid until the next trial; NULL,
 * after settle_obstruct, without an answer. */
const struct settle_trial *settle_try(struct settle *s, const char *name,
                                      const struct l1_call *call, const char *slow);

/* ---- settle_calls.c */

/* struct l1_sender_config's. */
enum l1_need settle_need(void *ctx, const char *key, const struct l1_head *at);
/* Work on batch `b` is due: is it ours yet?  node/l1/turn.h. */
bool settle_is_my_turn(struct settle *s, struct node_turn *turn, const struct node_archive_batch *b,
                       enum node_option each);

/* Each puts its call on the way if L1 would take it and it is this node's turn. */
void settle_commit(struct settle *s);
void settle_open_epoch(struct settle *s);
void settle_prove_batch(struct settle *s, uint64_t number);
void settle_finalize(struct settle *s);
void settle_drop(struct settle *s);
void settle_seal(struct settle *s);

/* ---- settle_plan.c */

/* Choose the batches of a proof that begins with `from`: s->proving.planning is wanted then. False,
 * after settle_wait, while none of the committed ones is of protocol version 2. */
bool settle_plan_choose(struct settle *s, const struct node_archive_batch *from);
/* Native units of these batches; those of version 1 count for none. */
uint64_t settle_plan_units(const struct settle *s, uint64_t first, uint64_t last);
/* Start the wanted planning, or see whether it has ended: then true, once. */
bool settle_plan_step(struct settle *s);
/* End the thread; what is wanted stays so. */
void settle_plan_stop(struct settle *s);

/* ---- settle_prove.c */

/* Programs and job store; an exit code. */
int settle_prover_open(struct settle *s);
void settle_prover_close(struct settle *s);
/* Look after the jobs; needs no L1. */
void settle_tend_jobs(struct settle *s);
/* Begin a proof when there is something to prove, send it when it is done. */
void settle_prove(struct settle *s);

/* ---- settle_status.c */

void settle_write_status(struct settle *s);
