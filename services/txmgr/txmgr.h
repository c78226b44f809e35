/* The transaction manager: every command and daemon sends through one, on L1 and on L2.  It opens
 * the account's outbox and drives its sender (settlement/client/sender.h).
 *
 *     l1_txmgr_step    never waits: for a daemon's own loop
 *     l1_txmgr_await   a step, a verdict and a pause: for a command that plans several transactions
 *     l1_txmgr_send    one call from start to end, with retries
 *
 * 1. Each role has an outbox file, which one process at a time holds.  All take their nonces from
 *    one allocation (settlement/client/nonces.h, docs/adr/0049-one-way-to-send.md).
 * 2. Whatever ends a command, what it has signed stays in the file, and the next run continues.
 * 3. Waits follow home/waiting.h: no progress for L1_STALL_S is NODE_EXIT_UNAVAILABLE.
 * 4. On L1, opening makes `rpc` refuse a head that is behind (settlement/client/freshness.h).
 *
 * Functions return an exit code.  The reason of a failure is in `error`, and a command's is printed
 * too. */
#pragma once

#include "home/l1_client.h"
#include "home/waiting.h"

/* In place of an exit code: call again. */
#define L1_TXMGR_AGAIN (-1)

/* A call that passes its estimate and reverts in a block has lost a race, which the next estimate
 * tells, or lacked gas, of which each try gets twice as much. */
#define L1_TRIES_MAX 3u

enum l1_role {
    L1_ROLE_COMMAND, /* any without a role of its own; on L2 too */
    L1_ROLE_VALIDATOR,
    L1_ROLE_DEPLOY, /* of the contracts, or of a chain */
    L1_ROLE_PROOF,
    L1_ROLE_UPGRADE,
    L1_ROLE_ESCAPE,
    L1_ROLE_RELAY, /* on L2 too */
    L1_ROLE_FILL,  /* on L2 too */
    L1_ROLE_SETTLE,
};

/* Pointers are borrowed until l1_txmgr_close; `secret` and `old_prefix` only by l1_txmgr_open. */
struct l1_txmgr_config {
    const struct node_cli *cli; /* home and [l1] */
    FILE *err;
    enum l1_role role;
    struct l1_rpc *rpc;
    uint64_t l2_chain_id;             /* of `rpc`; 0: that is L1 */
    uint64_t max_cost;                /* --max-fee, as in struct l1_outbox_config */
    const struct td_secp_key *secret; /* NULL: node_l1_secret of `key_file` */
    const char *key_file;
    /* Up to release 0.2 the command used settle's file: it does so still if a key there begins with
     * this; for L1_ROLE_PROOF, whose progress L1 tells, an unfinished one.  May be NULL. */
    const char *old_prefix;
    bool waits_for_funds; /* else an account that cannot pay is NODE_EXIT_CHECK_FAILED */
    /* As in struct l1_sender_config.  NULL: only tries of the name that is sent or awaited. */
    enum l1_need (*need)(void *ctx, const char *key, const struct l1_head *at);
    /* As there; may be NULL.  Without `need` it gets the l1_txmgr in place of `ctx`. */
    void (*trace)(void *ctx, const struct l1_outbox_action *action, const char *key);
    void *ctx;
};

struct l1_txmgr {
    struct l1_txmgr_config config;
    struct l1_sender *sender;       /* NULL unless open; for adding and looking up intents */
    struct l1_sender_state state;   /* after the last step */
    char error[2u * L1_LINE_BYTES]; /* of a failure; after a step, what state.obstacle is, or "" */

    char name[STORE_OUTBOX_KEY_BYTES]; /* what is sent or awaited, and its stage */
    enum l1_stage stage;
    uint64_t progress_s, wrong_s; /* when those last changed; since when it is refused, or 0 */
    struct l1_waiting waiting;
    /* The caller sets it once a try has gone to an endpoint that may invent a revert, or a rival
     * for the nonce.  l1_txmgr_send then takes no other nonce, but fails with the outcome
     * L1_UNKNOWN. */
    bool keeps_nonce;
    bool is_withheld; /* for that reason */
};

/* Overwrites *m.  NODE_EXIT_UNAVAILABLE: the chain does not answer or lags behind the file, for
 * which a command waits L1_PATIENCE_S.  NODE_EXIT_RUNNING: another process has the role; those up
 * to L1_ROLE_PROOF wait for their turn. */
int l1_txmgr_open(struct l1_txmgr *m, const struct l1_txmgr_config *config);
/* A zeroed or closed one is allowed. */
void l1_txmgr_close(struct l1_txmgr *m);

/* Do what is due, at `head` if the caller follows the chain itself, else NULL.  An obstacle is no
 * failure.  After one, which is the disk's, only l1_txmgr_close may follow. */
int l1_txmgr_step(struct l1_txmgr *m, const struct l1_head *head);

/* One round of waiting until the intent with the key `name`, or else the newest try of that name,
 * has reached `goal`; it may have reverted.  `what` names it for people.  Fills *now.
 * L1_TXMGR_AGAIN: not yet.  NODE_EXIT_CHECK_FAILED: it has been refused for L1_PATIENCE_S. */
int l1_txmgr_await(struct l1_txmgr *m, const char *name, const char *what, enum l1_stage goal,
                   struct l1_progress *now);

/* The end of such a round by itself, where the caller needs more than the stage. */
int l1_txmgr_pause(struct l1_txmgr *m, const char *what, const struct l1_progress *now);

/* Send `call` as a try of `name` unless one is under way or done, and wait until it has succeeded
 * at the stage `goal`, MINED or FINISHED.  A refusal by the contract is no failure: end->stage is
 * then L1_STAGE_REFUSED.  A call that reverts in its block is tried three times, and one that a
 * wallet cancels is NODE_EXIT_CHECK_FAILED. */
int l1_txmgr_send(struct l1_txmgr *m, const char *name, const char *what,
                  const struct l1_call *call, enum l1_stage goal, struct l1_progress *end);

/* Why the intent with the key `name`, or a try of that name, has reverted in its block; for people,
 * valid until the next step. */
const char *l1_txmgr_failure(const struct l1_txmgr *m, const char *name);

/* Wait until what earlier runs have signed is finished, and drop the tries that they have not. */
int l1_txmgr_drain(struct l1_txmgr *m);
