/* `tandem settle`: what its parts share.
 *
 *     settle.c         the round, and what it waits for
 *     settle_follow.c  how far L1 is
 *     settle_trial.c   what a call would do there
 *     settle_calls.c   what is said to the chain's contracts
 *     settle_deadlines.c  by whom first, and when nobody waits for a turn
 *     settle_due.c     when a proof is due
 *     settle_commit.c  commits, with their data
 *     settle_chunks.c  chunks as blobs or calldata, and ahead of their commit
 *     settle_committee.c  a validium's commits, and falling back to L1
 *     settle_attest.c  finalizing while the TEE factor is on
 *     settle_rewards.c   cursors of finalized proofs, for Rewards
 *     settle_money.c   who pays and owns the validator's stake, and what it has earned
 *     settle_refunds.c   commits through the forwarder, and their refunds
 *     settle_pool.c    the routine calls of a pool that owns the stake
 *     settle_plan.c    which batches a proof covers; their jobs, made by a thread of its own
 *     settle_prove.c   from committed batches to a proof that L1 has accepted
 *     settle_provers.c  which validators have workers, and so prove first
 *     settle_unsent.c  proofs that wait for the end of a fault freeze
 *     settle_wrap.c    pairing proofs, and falling back to a hash proof
 *     settle_mock.c    a local network's batches, which L1 accepts without proofs
 *     settle_budget.c  pauses that keep fees within a daily budget
 *     settle_evict.c   evictions that the node has collected
 *     settle_escape.c  checking escape batches
 *     settle_alerts.c  faults, and batches that the guest cannot prove
 *     settle_lag.c     how far proofs are behind, for the pages
 *     settle_status.c  status.json (chain/batch/settling.h)
 *     legacy/          chains with the contracts, batches or guest of an earlier release */
#pragma once

#include <pthread.h>
#include <stdatomic.h>

#include "chain/batch/claims.h"
#include "chain/batch/settling.h"
#include "chain/genesis/genesis.h"
#include "common/codes.h"
#include "home/l1_client.h"
#include "l1/calls/calls.h"
#include "l1/calls/earnings.h"
#include "l1/calls/stake.h"
#include "l1/calls/wrap.h"
#include "l1/data/chunks.h"
#include "l1/data/fetch.h"
#include "l1/rebuild/keeper.h"
#include "services/attest/client.h"
#include "services/da/collect.h"
#include "services/settle/settle.h"
#include "services/settle/turn.h"
#include "services/worker/job.h"
#include "services/worker/prover_outlook.h"
#include "services/worker/prover_programs.h"
#include "settlement/client/checkpoints.h"
#include "settlement/client/pace.h"
#include "settlement/client/revert.h"

/* The jobs of one proof. */
struct settle_graph {
    uint64_t first, last; /* batches */
    uint64_t job;         /* the last; 0: there is no such proof */
    struct td_hash claim; /* as struct prover_adding has it */
    struct td_addr beneficiary;
    struct td_hash last_hash; /* of the last batch: a new era may put another in its place */
};

/* The making of one graph.  Planning emulates every block, which would hold up commits. */
struct settle_planning {
    bool wanted;  /* graph.first and .last are chosen; outlives the process */
    bool running; /* the thread has the members below, up to `ended` */
    struct settle_graph graph;
    bool wraps;
    struct plonk_key wrap_key;
    uint64_t era;        /* L1's */
    uint64_t last_batch; /* before graph.last where witnesses are missing */
    struct td_hash last_hash;
    bool store_failed;
    bool unprovable;                   /* the guest refuses a run, or fails on it */
    char text[NODE_PROVER_TEXT_BYTES]; /* why graph.job is 0 */
    pthread_t thread;
    atomic_bool ended, stop;
    _Atomic uint64_t segments; /* so far */
};

struct settle_wrap {
    struct node_l1_wrap there; /* of this one: */
    struct td_addr verifier;
    struct node_turn wait, refused; /* for a worker; by L1, without a reason */
    bool in_hand;                   /* `file` is the current proof, verified */
    struct wrap_file file;
    char refusal[L1_REVERT_TEXT_BYTES]; /* why L1 does not take it; or empty */
    uint64_t fallbacks;                 /* since the start */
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
    uint64_t workers, count_ms; /* that are alive; when they are counted again */
    struct prover_outlook outlook;
    struct l1_proof proof; /* zeroed until the job is done */
    struct settle_wrap wrap;
    struct node_l1_program entry; /* of the verifier hub */
    struct td_hash entry_at;      /* the block where that was read */
    uint32_t entry_version;       /* and for which protocol version */
    bool keys_checked;            /* by settle_prover_unlisted */
    bool guest_chosen;            /* by settle_choose_guest, */
    uint64_t guest_committed;     /* with so many batches on L1, */
    uint32_t guest_version;       /* of which the last had this version */
};

static inline bool settle_has_proof(const struct settle_proving *p)
{
    return p->proof.bytes != NULL || p->wrap.in_hand;
}

/* A verified hash proof in DIR/unsent. */
struct settle_unsent_proof {
    struct settle_graph graph; /* without job and claim */
    struct td_hash keys;       /* Keccak hash of the whitelist and the program */
};

struct settle_unsent {
    struct settle_unsent_proof *list; /* of any keys, in no order */
    size_t count;
    uint64_t end;                /* the first batch that they and L1's proofs leave out */
    struct settle_graph sending; /* the batches of `proof`, unless that is zeroed */
    struct l1_proof proof;
    struct node_turn turn;
};

struct settle_alerts {
    uint64_t read_block;
    uint64_t fault_since_s;             /* of the deployment's oldest fault that stands, or 0 */
    bool uncounted;                     /* the council does not know that the chain is frozen */
    char unprovable[SETTLE_TEXT_BYTES]; /* why the guest has failed; or empty */
    uint64_t unprovable_last;           /* on a run that ends with this batch or before */
    uint64_t fault_ms, unprovable_ms;   /* when each is logged again */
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
    uint64_t era_block;                   /* of the last look at council, era and round */
    struct td_hash final_read;            /* the finalized block whose status is known */
    uint64_t sure_proven, sure_finalized; /* counts of batches there */
    struct l1_checkpoints counts;         /* those two, for endpoints without state there */
};

/* Trials of one round: a finalize of each length, and the other calls. */
#define SETTLE_TRIALS (NODE_L1_FINALIZE_MAX + 16u)
struct settle_trial {
    struct td_hash call, at; /* hash of target and data; of the block */
    uint64_t block;
    uint32_t unanswered; /* times in a row; the last one for this cause: */
    enum l1_cause cause;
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

/* The version 2 batch that this node last set out to commit. */
struct settle_committing {
    struct td_hash batch_hash; /* zero: none */
    struct node_l1_chunks chunks;
    struct td_hash read_at; /* the block where L1 was asked which of them it has */
    uint32_t published;     /* by others, when this node last stood back */
    bool publishes;         /* this node has begun to send */
    bool carries_nothing;   /* a commit with chunks was too large */
    /* Not 0: so many of these signatures stand for the second stream, which is only named. */
    uint32_t attesters;
    struct node_l1_data_cert attestations;
    bool attested_in_vain; /* L1 refused the last commit with them */
};

/* What the endpoints have refused lately. */
struct settle_carriers {
    uint32_t blob_refusals;
    size_t calldata_refused; /* bytes of a chunk; 0: none was */
    uint64_t refused_ms;
    uint64_t blobs_cancelled; /* the sender's count, as last seen */
    bool lowered;             /* blob_refusals has counted the transactions of the last choice */
};

struct settle_validium {
    bool is_rollup; /* L1 has said so, and the mode is fixed */
    struct node_da_collector *collector;
    struct td_hash batch_hash; /* that the committee was last asked about, and since when */
    uint64_t asked_ms;
    bool publishes;                   /* that batch goes to L1 */
    char fallback[SETTLE_TEXT_BYTES]; /* why the committee counts as absent; empty: it does not */
    uint64_t fallbacks;               /* batches, since the start */
    uint64_t seen_committed, seen_block; /* of L1, in the last round */
};

struct settle_tee {
    struct td_addr factor; /* zero: not read yet */
    bool required;         /* the factor is on, as of this block: */
    uint64_t read_block;
    struct node_attest_client client; /* port 0: there is no attester */
    struct td_addr valid_key;         /* its key, once L1 has been seen to take it */
    struct node_attestation batches[NODE_L1_FINALIZE_MAX]; /* by number, modulo their count */
    uint64_t again_ms;                                     /* it is not asked before */
    char trouble[SETTLE_TEXT_BYTES];                       /* and why */
};

struct settle_backfill {
    uint64_t next; /* earlier batches need nothing from this node */
    bool done;     /* that one is of version 2 */
    bool warned;
    struct node_l1_fetch *fetch; /* may be NULL; knows the first fetch_count batches */
    uint64_t fetch_count;
};

struct settle_rewards {
    struct td_addr contract; /* as of read_block */
    uint64_t settled;        /* count of finalized batches at which nothing was left to do */
    uint64_t read_block,
        proof;     /* the index of the proof that is paid next, and where it was read */
    bool given_up; /* its cursor was not found */
    struct settle_cursor_search *search; /* under way, or NULL */
    uint64_t again_ms;                   /* of the next search; 0: none has failed */
    struct node_archive_batch last;      /* its last batch, and the cursor after that */
    uint8_t cursor[NODE_ARCHIVE_CURSOR_BYTES_MAX];
    size_t cursor_len; /* 0: it is not final, or not known */
};

struct settle_money {
    struct node_payers payers; /* count 0: not read yet */
    uint64_t due_block;        /* of the next look */
    uint64_t proof;            /* struct settle_rewards', at the last look */
    struct node_earnings_query query;
    struct td_addr owner; /* of the stake; zero without one */
    struct node_earnings_tally tally;
    uint64_t tally_proof; /* `proof`, when that was last complete */
};

struct settle_refunds {
    struct td_addr forwarder; /* zero: commits go directly */
    struct td_hash batch;     /* the last one that went there */
};

struct settle_pool {
    struct td_addr address, operator; /* zero: the owner is no pool */
    uint32_t creator;                 /* among the payers */
    uint64_t tended_block;
    bool has_news;     /* fees were shared out since its pay was last looked at */
    uint64_t next_set; /* of the older ones, which are looked at in turn */
};

struct settle_deadlines {
    bool took_over;      /* this node commits until batches are no longer late */
    bool nears_tip;      /* a proof that began later might land after leaders ask a tip */
    const char *urgency; /* why a proof cannot wait, or NULL; both as of: */
    uint64_t read_block, proven;
};

struct settle_unproven {
    struct node_unproven sum;
    bool is_begun, defers;           /* the latter: what its batches hold was looked at */
    struct td_hash last_hash;        /* of the last one in `sum` */
    uint32_t tries;                  /* to read the next one's requests */
    uint64_t unread_from, unread_to; /* the first requests that L1 has not shown; equal: none */
};

struct settle_due {
    struct node_due_policy policy;
    struct node_due_l1 l1;
    uint64_t capacity;
    bool has_limits; /* L1 has told that and l1.overdue_at_s, at these counts of batches: */
    uint64_t read_committed, read_proven;
    uint64_t proof_seen_s; /* L1's time when this run saw its last proof, or 0 */
    struct settle_unproven unproven, following; /* by L1; by the current proof */
    struct node_due proof, deadline;            /* of `unproven` */
};

#define DAY_S 86400u

struct settle_budget {
    uint64_t daily_gwei;            /* 0: no limit */
    uint64_t counted_gwei;          /* of the sender's fees */
    uint64_t commit_end, prove_end; /* batches below these may be committed, and proven */
    uint64_t overruns;              /* since the start */
    struct node_turn commits;       /* that an urgent proof waits for */
};

struct settle_mock {
    bool known, on; /* whether L1's verifier is the mock, as read with so many batches there: */
    uint64_t committed;
};

struct settle_lag {
    bool has_looked; /* since the start, and then L1 had so many proven batches: */
    uint64_t proven;
    struct bft_set signers; /* of the oldest unproven batch; count 0: not read */
};

struct settle {
    struct node_settle_config config;
    struct node_worker c;  /* programs and job store; it proves nothing */
    struct l1_txmgr txmgr; /* closed until L1 has answered once */

    struct node_l1_at l1;   /* its newest block */
    struct abi_status now;  /* there */
    struct td_addr council; /* zero unless settle_is_upgraded, and so are these two: */
    struct abi_era era;
    struct abi_round round; /* read only where this node proves */
    struct bft_set signers; /* of the epoch last asked about; count 0: none was */
    struct node_turn turns[NODE_L1_CALLS];
    struct settle_view view;
    struct settle_deadlines deadlines;
    struct settle_due due;
    struct settle_budget budget;
    uint64_t spent_gwei; /* of the sender's fees, those that `told` has */
    struct node_l1_keeper *keeper;
    struct settle_trial trials[SETTLE_TRIALS];
    uint32_t trial_next; /* to be replaced */
    struct settle_registry registry;
    struct settle_committing committing;
    struct settle_carriers carriers;
    struct settle_validium validium;
    struct settle_tee tee;
    struct settle_backfill backfill;
    struct settle_rewards rewards;
    struct settle_money money;
    struct settle_refunds refunds;
    struct settle_pool pool;
    struct settle_escape *escape; /* NULL until there is an escape batch to check */
    struct node_turn evicting;
    struct td_addr beneficiary; /* of l1.beneficiary; zero: the sender's account */
    bool is_beneficiary_checked;
    uint64_t pieces_batch; /* of version 1, whose data is being published, */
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
    struct settle_unsent unsent;
    struct settle_alerts alerts;
    struct settle_mock mock;
    struct settle_lag lag;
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
/* A warning with a code of common/codes.h. */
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

/* What the call would do after s->l1.head; L1 is asked once per block.  While it reverts with an
 * error that only time ends, more seldom.  Valid until the next trial.  One without an answer
 * is an obstacle. */
const struct settle_trial *settle_try(struct settle *s, const char *name,
                                      const struct l1_call *call);

/* The gas of a call that may as well be left out, asked anew.  0: it would not succeed, the account
 * cannot pay for it, or L1 does not say; none of which is an obstacle. */
uint64_t settle_gas_of(struct settle *s, const struct l1_call *call);

/* ---- settle_deadlines.c */

/* Returns the index, in its epoch's set, of the leader of the batch's last block. */
uint32_t settle_leader_of(const struct node_archive_batch *b);
/* Fills s->told.lag.  What L1 does not answer is left out, and holds up nothing. */
void settle_lag_step(struct settle *s);
/* A call about batch `b` is due, or its proof: is it ours yet?  services/settle/turn.h. */
bool settle_is_my_turn(struct settle *s, struct node_turn *turn,
                       const struct node_archive_batch *b);
bool settle_is_my_proof(struct settle *s, struct node_turn *turn,
                        const struct node_archive_batch *b);

/* Whether the batch ended a quarter of the halt delay ago: six hours in production. */
bool settle_is_late(const struct settle *s, const struct node_archive_batch *b);

/* Why the oldest batch that lacks a commit can wait no longer; NULL: it can. */
const char *settle_commit_deadline(struct settle *s);

/* ---- settle_due.c */

/* Reads s->due.capacity and s->due.l1.overdue_at_s from L1. */
void settle_read_limits(struct settle *s);
/* Updates s->due, once in a round. */
void settle_due_step(struct settle *s);
/* Whether proofs wait until they are due; else each batch is proven at once. */
static inline bool settle_defers(const struct settle *s)
{
    return s->due.policy.within_s != 0;
}
/* Whether a proof from where L1 stands to batch `last` is due; and one of the batches after it. */
bool settle_is_due(const struct settle *s, uint64_t last);
bool settle_is_due_after(struct settle *s, uint64_t last, bool *skips_turn);
/* Why the oldest batch that lacks a proof can wait no longer; NULL: it can. */
const char *settle_proof_deadline(const struct settle *s);

/* ---- settle_budget.c */

/* Updates s->budget, once in a round. */
void settle_budget_step(struct settle *s);
/* Whether a proof may be begun. */
bool settle_budget_proves(struct settle *s);

/* ---- settle_wrap.c */

/* *out is NULL if the verifier takes no wraps, and lives until the next call.  False: L1 does not
 * answer. */
bool settle_wrap_key(struct settle *s, const struct td_addr *verifier,
                     const struct plonk_key **out);
/* For a current proof that ends in this wrap job.  If that will not serve, a final job takes its
 * place in s->proving.current.  Errors are the store's. */
TD_MUST_CHECK enum td_error settle_wrap_tend(struct settle *s, const struct node_job *claim,
                                             struct store_error *error);
/* Send the wrap in hand. */
void settle_wrap_post(struct settle *s, const struct td_addr *verifier);

/* ---- settle_calls.c */

/* struct l1_sender_config's. */
enum l1_need settle_need(void *ctx, const char *key, const struct l1_head *at);

/* A call being built, about a batch. */
struct settle_offer {
    enum node_l1_call kind;
    char name[48];
    bool has_batch;
    struct node_archive_batch batch;
    struct l1_call call;
    struct td_writer data; /* becomes the call's, unless it is zeroed */
    /* What settle_goes_through found. */
    bool not_understood; /* by the endpoints */
    bool too_large, reverts;
    uint8_t reason[L1_REVERT_BYTES]; /* zeros unless it reverts */
};

/* l1_sender_may_try for a call that may be due.  A try that ran out of gas is an obstacle until one
 * succeeds; with `due`, so is one that the contract reverted, which else may have lost a race. */
bool settle_may_try(struct settle *s, const char *name, bool due);
/* For the chain's contract.  False: the batch has not ended here, or the call is on its way. */
bool settle_offer_init(struct settle_offer *o, struct settle *s, enum node_l1_call kind,
                       uint64_t number);
/* Whether L1 would take it; if not, that is a reason to wait.  `usual`: errors, separated by '|',
 * that only say "not yet" and are no news. */
bool settle_goes_through(struct settle *s, struct settle_offer *o, const char *usual);
/* Whether L1 or the endpoints would take the call only if it were smaller. */
bool settle_is_too_large(struct settle *s, const char *name, const struct l1_call *call);
/* Give it to the sender. */
void settle_put(struct settle *s, const struct settle_offer *o);
/* The same if it is `due`, at this node's turn. */
void settle_offer_if(struct settle *s, const struct settle_offer *o, bool due);
/* Any call, without taking turns, unless one of this name is on its way or L1 would refuse it. */
void settle_send(struct settle *s, const char *name, const struct l1_call *call, const char *usual);
/* A reader of batches as of s->l1.head. */
TD_MUST_CHECK enum td_error settle_fetch_new(const struct settle *s, struct node_l1_fetch **out,
                                             struct l1_rpc *rpc);

/* Each puts its call on the way if L1 would take it and it is this node's turn. */
void settle_open_epoch(struct settle *s);
/* By the proof of that graph: `wrap` is in hand, or with NULL the verifier has the hash proof. */
void settle_prove_batch(struct settle *s, struct settle_offer *o, const struct settle_graph *proof,
                        const struct settle_wrap *wrap);
void settle_finalize(struct settle *s);
void settle_drop(struct settle *s);
void settle_seal(struct settle *s);
/* So do these, each of a file of its name. */
void settle_commit(struct settle *s);
void settle_reward(struct settle *s);
/* Ends the search for a cursor, if there is one. */
void settle_reward_close(struct settle *s);

/* ---- settle_money.c.  Nothing in it or in the next two files is a reason to wait. */

/* A call is worth its gas if it brings in so many times as much. */
#define SETTLE_WORTH 50u

/* Reads s->money and tends refunds and pool, as far as that is due. */
void settle_money_step(struct settle *s);
/* A call is on its way that changes what a look finds. */
void settle_money_look_soon(struct settle *s);
/* Updates s->money.payers.  False: L1 does not answer. */
bool settle_read_payers(struct settle *s);
/* Whether so many wei pay for this gas at L1's present price. */
bool settle_pays_for(const struct settle *s, const struct td_wei *amount, uint64_t gas);
/* Sends a routine call, unless the last one of its kind is not final yet or it would fail.  Returns
 * its gas, or 0. */
uint64_t settle_chore(struct settle *s, const char *kind, const struct td_addr *to,
                      const struct td_writer *data);

/* ---- settle_refunds.c */

/* Fills s->told.money, names the account where it may, and claims what is worth it. */
void settle_refunds_look(struct settle *s);
/* settle_put for a commit with chunks or attestations that L1 would take. */
void settle_put_commit(struct settle *s, const struct settle_offer *o);

/* ---- settle_pool.c */

/* Finds out whether this owner is the validator's pool.  False: L1 does not answer. */
bool settle_pool_find(struct settle *s, const struct td_addr *owner);
void settle_pool_tend(struct settle *s);

/* ---- settle_chunks.c.  Those that return bool say with false that it has to be tried again. */

/* Mark the chunks that L1 has, and will take for a while, as carried by reference. */
bool settle_find_published(struct settle *s, struct node_l1_chunk *chunks, uint32_t count);
/* Blob or calldata for each of the others, by l1.data, the prices and what the endpoints take. */
bool settle_choose_carriers(struct settle *s, struct node_l1_chunk *chunks, uint32_t count);
/* A call that no endpoint takes was cancelled: if it had blobs, the next ones get fewer. */
void settle_note_rejection(struct settle *s, const struct l1_sender_state *l1);
/* Compute the openings that those carried by blob lack. */
bool settle_open_chunks(struct settle *s, struct node_l1_chunk *chunks, uint32_t count);
uint32_t settle_blobs_max(const struct settle *s);
/* Whether a full chunk would still be sent as a blob. */
bool settle_still_wants_blobs(const struct settle *s);
/* Send a call that names these chunks, at most L1_BLOBS_MAX of them by blob, with its sidecar. */
bool settle_send_chunks(struct settle *s, struct settle_offer *o,
                        const struct node_l1_chunk *chunks, uint32_t count, const char *usual);
/* `publish` those not carried by reference, in as many transactions as they need, all at once. */
void settle_publish(struct settle *s, const struct node_archive_batch *b,
                    struct node_l1_chunk *chunks, uint32_t count);
/* The same in one transaction, named "data NUMBER.PART". */
bool settle_publish_one(struct settle *s, const struct node_archive_batch *b, const char *part,
                        const struct node_l1_chunk *chunks, uint32_t count);
/* Whether such a transaction of this batch is in no block yet. */
bool settle_is_publishing(struct settle *s, uint64_t number);

/* ---- settle_committee.c */

/* For the batch in s->committing, at this node's turn.  False: it is a validium's, and its commit
 * is on its way or waits for the committee; or its second stream waits for one. */
bool settle_must_publish(struct settle *s, struct settle_offer *o,
                         const struct bft_batch_cert *cert);
/* Ends a fallback once another validator has committed with the committee's signatures. */
void settle_committee_look(struct settle *s);
/* A validium's `prove` may append a fee floor to the inbox, as `commitChunks` may, and a commit
 * that lands after the estimate can make that due: add the gas for it.  False: L1 does not answer.
 */
bool settle_reserve_for_proof(struct settle *s, struct l1_call *call);

/* ---- settle_attest.c */

void settle_attest_open(struct settle *s);
/* True: the factor is on, and *o is now a `finalizeAttested` that L1 would take. */
bool settle_can_finalize_attested(struct settle *s, struct settle_offer *o);

/* ---- settle_plan.c */

/* Choose the batches of a proof that begins with `from`: s->proving.planning is wanted then. False,
 * after settle_wait, while none of the committed ones is of protocol version 2, or they leave out a
 * request that an open escape round demands. */
bool settle_plan_choose(struct settle *s, const struct node_archive_batch *from);
/* Several batches in one proof may have as many native units as the provers do in this time, a
 * third of the shortest delay after which L1 lets anybody drop unproven batches; at least, and at
 * first, so many. */
#define RANGE_MS (UINT64_C(20) * 60 * 1000)
#define RANGE_UNITS_MIN UINT64_C(320000000)
/* Native units of these batches; those of version 1 count for none. */
uint64_t settle_plan_units(const struct settle *s, uint64_t first, uint64_t last);
/* The provers' pace, from a proof of so many units that took `ms`. */
void settle_plan_learn(struct settle *s, uint64_t units, uint64_t ms);
/* Start the wanted planning, or see whether it has ended: then true, once. */
bool settle_plan_step(struct settle *s);
/* End the thread; what is wanted stays so. */
void settle_plan_stop(struct settle *s);

/* ---- settle_prove.c */

/* Native units that this node's provers do in a day, by their last proof; 0: it proves nothing. */
uint64_t settle_prover_day_units(const struct settle *s);
/* Programs and job store; an exit code. */
int settle_prover_open(struct settle *s);
/* Changes to the guest that L1 and the chain's version call for.  False: it cannot be loaded. */
bool settle_choose_guest(struct settle *s);
/* True once, at L1's first answer, if this node proves with keys that L1 does not list. */
bool settle_prover_unlisted(struct settle *s);
void settle_prover_close(struct settle *s);
/* Finds the verifier that L1 asks about the graph's proof.  False, after settle_wait, unless it
 * takes proofs of this node's programs. */
bool settle_find_verifier(struct settle *s, const struct settle_graph *graph, struct td_addr *out);
/* Sends the next pieces of the graph's hash proof, or at last its `prove`.  Frees the proof if it
 * was cut for another verifier. */
void settle_post(struct settle *s, struct l1_proof *proof, const struct settle_graph *graph,
                 const struct td_addr *verifier);
/* Whether a new era has taken the graph's last batch away. */
bool settle_is_of_lost_batches(const struct settle *s, const struct settle_graph *graph);
/* Whether an open escape round demands more requests than the graph's batches consume. */
bool settle_falls_short(const struct settle *s, const struct settle_graph *graph);
/* Look after the jobs; needs no L1. */
void settle_tend_jobs(struct settle *s);
/* Begin a proof when there is something to prove, send it when it is done. */
void settle_prove(struct settle *s);

/* ---- settle_provers.c */

/* Updates s->proving.workers if that is due.  Needs s->jobs, and errors are its. */
TD_MUST_CHECK enum td_error settle_count_workers(struct settle *s, struct store_error *error);
/* What this node and its peers say. */
struct node_claims_summary settle_claims(const struct settle *s, const struct bft_set *set);
/* How many of `set` have their turn at the proof that begins with `b` before this node. */
uint32_t settle_prover_place(const struct settle *s, const struct bft_set *set,
                             const struct node_archive_batch *b);
/* Returns who has that place, which is below set->count. */
struct td_addr settle_prover_at(const struct settle *s, const struct bft_set *set,
                                const struct node_archive_batch *b, uint32_t place);

/* ---- settle_mock.c */

/* Updates s->mock after each commit, but only for a development genesis.  Needs no sender. */
void settle_mock_look(struct settle *s);
/* If s->mock.on: has L1 accept all committed batches, at this node's turn. */
void settle_mock_prove(struct settle *s);

/* ---- settle_unsent.c */

/* Reads the list of DIR/unsent, and removes damaged files.  Returns an exit code. */
int settle_unsent_open(struct settle *s);
/* Frees what is in memory; the files stay. */
void settle_unsent_close(struct settle *s);
/* Updates s->unsent.end, and removes the proofs of final batches.  Once in a round. */
void settle_unsent_step(struct settle *s);
/* Whether a proof that is finished now has to wait, for a freeze to end or behind others. */
static inline bool settle_holds_proofs(const struct settle *s)
{
    return s->now.frozen != 0 || s->unsent.end > s->now.proven;
}
/* Stores a verified hash proof of this node's programs.  False, with errno, if it cannot. */
bool settle_unsent_put(struct settle *s, const struct settle_graph *graph, struct td_bytes proof);
/* Sends the proof that leads on from where L1 stands, at this node's turn. */
void settle_unsent_send(struct settle *s);

/* ---- settle_alerts.c */

/* Reads the council's faults if that is due, and logs the alerts that hold.  Needs no sender. */
void settle_alerts_step(struct settle *s);
/* Raises or ends the alert about the guest, by a planning that has ended. */
void settle_note_planning(struct settle *s, const struct settle_planning *planning);
/* Tells the council that the chain is frozen, if it has not counted that. */
void settle_note_freeze(struct settle *s);

/* ---- settle_evict.c */

void settle_evict(struct settle *s);

/* ---- settle_escape.c */

/* Check escape batches that are not final, and answer a false one.  Needs no sender to check. */
void settle_escape(struct settle *s);
/* The proof of a fault that is being sent, or NULL. */
const struct l1_proof *settle_escape_proof(const struct settle *s);
void settle_escape_close(struct settle *s);

/* ---- settle_status.c */

void settle_write_status(struct settle *s);

/* Whether the contracts are later than release 0.1's, which have no council, eras or rounds. */
static inline bool settle_is_upgraded(const struct settle *s)
{
    return !td_addr_is_zero(&s->council);
}

/* Whether this release's proof can end with the batch; if not, that is a reason to wait. */
bool settle_can_end_proof(struct settle *s, const struct node_archive_batch *last);
/* Chooses as node_l1_choose_guest does.  But a frozen chain leaves release 0.2's guest as soon as a
 * repair is scheduled that lists a later one.  False: L1 does not answer. */
bool settle_read_guest(struct settle *s, uint32_t version, enum node_guest *out);
