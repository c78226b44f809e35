/* One account as L1 has it, kept current with few requests: nonce, final nonce, prices and balance.
 *
 * 1. Nothing is asked twice about one block.
 * 2. Only the nonce at the head is indispensable.  Without fee history the head's base fee serves;
 *    without state at the final block, nonces seen earlier do (checkpoints.h); without a final
 *    block, the last one known.
 * 3. While finality stalls, nonces that are not final would fill the outbox.  Once it is crowded, a
 *    block counts as final under L1_PRESUMED_DEPTH others. */
#pragma once

#include "settlement/client/checkpoints.h"
#include "settlement/client/inclusion.h"
#include "settlement/client/outbox.h"

/* Two epochs: the depth at which L1 finalizes when it is well. */
#define L1_PRESUMED_DEPTH 64u
/* Blocks between readings of what only the operator's pages show. */
#define L1_SLOW_BLOCKS 10u

/* Fill the first four members and zero the rest to begin. */
struct l1_account {
    struct l1_rpc *rpc; /* borrowed */
    struct td_addr address;
    enum l1_tag tag;  /* which blocks are final */
    uint64_t min_tip; /* wei per gas */

    struct l1_outbox_look look;
    struct l1_head head, final; /* hash zero: not known yet */
    uint64_t settled;           /* number of the newest block that counts as final */
    bool has_balance;
    struct td_wei balance;

    struct td_hash priced, final_for, final_read; /* blocks: of the prices, `final`, nonce_final */
    uint64_t slow_block; /* when balance, prices and `final` were last read without a need */
    uint32_t price_attempts;
    struct l1_checkpoints nonces;
    struct l1_inclusions inclusions;
};

/* Whether fee history has failed so far, but too seldom to conclude that it is not served. */
bool l1_account_awaits_prices(const struct l1_account *a);

/* Bring *a to block `head`, reading what outbox `o` needs for its next look.  Errors of
 * l1_rpc_nonce; *a stays as it was then. */
TD_MUST_CHECK enum td_error l1_account_update(struct l1_account *a, const struct l1_head *head,
                                              const struct l1_outbox *o);
