/* `tandem pool`: what its parts share.  They report and send as cli/session/session.h says.  All
 * that they know of a pool comes from L1, by way of the chain's contract. */
#pragma once

#include "cli/session/session.h"
#include "l1/calls/pool.h"
#include "l1/calls/stake.h"

/* As typed; NULL where left out.  The arguments are cli->words. */
struct pool_options {
    struct session_options session;
    const char *to, *account;
    bool all;
};

static inline const struct pool_options *pool_options(const struct l1_session *s)
{
    return (const struct pool_options *)s->o;
}

/* A pool and the session's account in it, at one block. */
struct pool {
    struct l1_session *s;
    char name[TD_ADDR_TEXT_BYTES]; /* its address */
    struct node_stakes stakes;
    struct node_payers payers;
    struct node_pool is;
    struct node_stake stake; /* of its key, in its own registry */
    struct node_unbonding unbonding;
    uint64_t unbond_s;
    struct abi_position own;
};

#define POOL_AT(p) ((struct node_l1_at){(p)->s->l1, (p)->stakes.at})

bool pool_deposit(struct l1_session *s);
bool pool_redeem(struct l1_session *s);
bool pool_claim(struct l1_session *s);
bool pool_show(struct l1_session *s);
bool pool_set_commission(struct l1_session *s);
bool pool_end(struct l1_session *s);

/* ---- state.c */

/* Calls `read` until L1 has answered. */
bool pool_ask(struct pool *p, enum td_error (*read)(struct pool *p, void *ctx), void *ctx);
/* Fills the chain's part of *p.  Fails if its contracts have no pools. */
bool pool_open_chain(struct pool *p, struct l1_session *s);
/* Fills all of it, for the pool or validator that is the first argument.  Fails for a look-alike.
 */
bool pool_open(struct pool *p, struct l1_session *s);
/* At L1's newest block. */
bool pool_update(struct pool *p);
/* The second argument, which must not be zero. */
bool pool_amount(struct l1_session *s, struct td_wei *out);
/* A writer into the session's calldata, and the call of `to` that it holds. */
struct td_writer pool_calldata(struct l1_session *s);
struct l1_call pool_call(const struct td_addr *to, const struct td_writer *w);
/* The amount in the pool's TakenBack or Claimed event of that transaction. */
bool pool_read_paid(struct pool *p, const struct td_hash *tx, struct td_wei *out);

/* ---- steps.c: calls that anybody may make.  Each is sent only if it would go through. */

/* Returns stake that is due, admits waiting deposits, and seals; without `all` only as far as the
 * account has a use for that. */
bool pool_advance(struct pool *p, bool all);
/* The same after the command's payment, which a failure here leaves unfinished. */
bool pool_follow_up(struct pool *p);
/* Moves the key's pay into the pool; without `all` only what is worth its gas to the account. */
bool pool_collect(struct pool *p, bool all);
/* Whether so many wei are more than that gas costs now. */
bool pool_is_worth(struct pool *p, struct td_wei amount, uint64_t gas, bool *out);

/* ---- show.c */

/* Reports the account's position, and what it still waits for. */
void pool_report_own(const struct pool *p);
/* Says the commission, with a change that is announced. */
void pool_report_commission(const struct pool *p);
