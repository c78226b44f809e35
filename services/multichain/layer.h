/* A daemon's connection to L1 or to one chain: questions and transactions, the same on both.
 *
 * 1. A function that returns false has recorded why in `error`, unless it says otherwise.  The
 *    owner clears that text when a round begins, and the next round tries again.
 * 2. After a request without an answer `up` is false, and nothing more is asked in that round.
 *
 * Threads: one at a time for each layer. */
#pragma once

#include "base/core/hex.h"
#include "common/exit_codes.h"
#include "l1/format/message.h"
#include "services/txmgr/txmgr.h"
#include "settlement/client/pace.h"

#define LAYER_TEXT_BYTES 400u
#define LAYER_NAME_BYTES 32u

struct layer {
    char name[LAYER_NAME_BYTES]; /* "L1", "chain 7", or "URL 2" until the chain is identified */
    uint64_t id;                 /* of an identified chain; 0 for L1 */
    struct td_addr contract;     /* of that chain, on L1 */
    struct td_hash genesis;

    struct l1_rpc *rpc;
    struct l1_txmgr txmgr; /* closed until the layer has answered */
    struct l1_head head;   /* at which views are called */
    struct l1_pace pace;   /* when it moved */
    bool up;               /* it has answered all requests of this round */
    /* An unsigned intent is dropped unless its key begins with this; "": all are. */
    char wanted[STORE_OUTBOX_KEY_BYTES];

    char error[LAYER_TEXT_BYTES], logged[LAYER_TEXT_BYTES];
    uint64_t logged_ms;
};

/* Returns the monotonic time in milliseconds. */
uint64_t layer_now_ms(void);

/* Records what stops work on the layer, unless this round has an error already.  Returns false. */
__attribute__((format(printf, 2, 3))) bool layer_fail(struct layer *at, const char *format, ...);
/* Records that the last request on at->rpc has failed, and clears `up`.  Returns false. */
bool layer_unreachable(struct layer *at);

/* Calls a view at the layer's head.  If it reverts or its result does not decode, that is no error,
 * and *answered is false. */
bool layer_try_read(struct layer *at, const struct td_addr *to, struct l1_view view,
                    bool *answered);
/* Calls a view that has to answer. */
bool layer_read(struct layer *at, const struct td_addr *to, struct l1_view view);
/* Calls a method of a chain's node.  `params` formats a JSON array of up to 127 bytes.  *result,
 * which the caller releases, is NULL for JSON's null and after an error. */
__attribute__((format(printf, 4, 5))) bool layer_ask(struct layer *at, json_t **result,
                                                     const char *method, const char *params, ...);

/* Simulates a call at the layer's head.  False with refusal[0] != '\0' is no error of the layer:
 * the call would fail for that reason.  If it needs more than `max_gas`, the reason is `too_large`.
 * An account that lacks only the ether for gas passes, since the sender then waits and names the
 * sum.  *gas, unless NULL, gets the estimate; 0 if there is none.
 */
bool layer_simulate(struct layer *at, const struct l1_rpc_call *call, uint64_t max_gas,
                    const char *too_large, char refusal[LAYER_TEXT_BYTES], uint64_t *gas);
/* Drives the open transactions, as l1_txmgr_step does with `head`.  After a failure of the disk the
 * outbox is closed, so that it is read again as after a restart. */
bool layer_step(struct layer *at, const struct l1_head *head);
/* Closes the outbox after the sender has failed, as layer_step does.  Returns false. */
bool layer_sender_failed(struct layer *at);
/* Returns whether the last step has seen the account's state.  An endpoint that lags would show its
 * last transaction as not made. */
bool layer_knows_account(const struct layer *at);

/* Closes the outbox and the connection.  A zeroed layer is allowed. */
void layer_close(struct layer *at);
