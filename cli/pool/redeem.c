/* `tandem pool redeem`.  Waiting deposits come back first, since they need not unbond. */
#include <string.h>

#include "cli/pool/pool_internal.h"

struct redemption {
    struct pool p;
    bool is_all;
    struct td_wei amount, taken_back;
    struct session_step request;
    bool is_requested; /* by an earlier run */
};

static bool check_amount(const struct redemption *r)
{
    char text[NODE_AMOUNT_TEXT_BYTES];
    struct td_wei has;
    if (td_wei_add(&has, &r->p.own.waiting, &r->p.own.staked) != TD_OK || r->is_all ||
        td_wei_cmp(&r->amount, &has) <= 0)
        return true;
    session_end(r->p.s);
    return session_fail(r->p.s, NODE_EXIT_CHECK_FAILED,
                        "this account has %s to redeem in the pool\nName at most that, or `all`",
                        node_amount_print(text, &has));
}

/* Wei that have to come out of the stake once `taken_back` has been paid. */
static struct td_wei rest_after(const struct redemption *r, const struct td_wei *taken_back)
{
    struct td_wei rest = r->p.own.staked;
    if (r->p.is.has_ended || (!r->is_all && td_wei_sub(&rest, &r->amount, taken_back) != TD_OK))
        return td_wei_of_u64(0);
    return rest;
}

/* A run that continues learns from the receipt what was taken back, or it would redeem that too. */
static bool take_back(struct redemption *r)
{
    char text[NODE_AMOUNT_TEXT_BYTES];
    struct l1_session *s = r->p.s;
    const struct td_wei waiting = r->p.own.waiting;
    /* Its event may have any amount, since a part can be admitted before a Safe sends the call. */
    struct session_step step = {
        .name = "return of what waits", .preparatory = true, .event = &ABI_POOL_TAKEN_BACK_EVENT};
    bool started;
    if (!session_started(s, &step, &started) || !(started || r->is_requested || check_amount(r)))
        return false;
    if (!started && (r->is_requested || td_wei_is_zero(&waiting)))
        return true;
    struct td_writer w = pool_calldata(s);
    struct td_wei rest = rest_after(r, &waiting);
    abi_pool_take_back(&w);
    step.call = pool_call(&r->p.is.address, &w);
    step.preparatory = !started && !td_wei_is_zero(&rest);
    r->taken_back = s->cold.file != NULL ? waiting : td_wei_of_u64(0);
    if (!session_try(s, &step))
        return false;
    if (step.refused && !l1_revert_is(step.reason, "NothingOwed"))
        return session_refused(s, "the return of what waits", step.reason);
    if (s->cold.file != NULL)
        return true;
    /* NothingOwed: it has been admitted meanwhile. */
    if ((!step.refused && !pool_read_paid(&r->p, &step.tx, &r->taken_back)) || !pool_update(&r->p))
        return false;
    session_say(s, "took back %s, all that waited", node_amount_print(text, &r->taken_back));
    rest = rest_after(r, &r->taken_back);
    /* If nothing follows, that payment of an earlier run is the command's, and is reported so. */
    return !started || r->is_requested || !td_wei_is_zero(&rest) ||
           session_started(s, &step, &started);
}

static bool request(struct redemption *r)
{
    struct l1_session *s = r->p.s;
    r->request.amount = rest_after(r, &r->taken_back);
    if (!r->is_requested && td_wei_is_zero(&r->request.amount))
        return true;
    if (s->cold.file != NULL)
        session_say(s, "once this is on L1, `tandem pool claim` writes the call that starts the "
                       "unbonding, if nobody else has made it");
    struct td_writer w = pool_calldata(s);
    abi_pool_redeem(&w, r->request.amount);
    r->request.call = pool_call(&r->p.is.address, &w);
    if (!session_send(s, &r->request)) {
        /* A new run would not know what has been taken back, and would redeem that too. */
        s->ended = s->ended && td_wei_is_zero(&r->taken_back);
        return false;
    }
    session_put_hash(s->result, "transaction", &r->request.tx);
    return pool_follow_up(&r->p);
}

bool pool_redeem(struct l1_session *s)
{
    char text[NODE_AMOUNT_TEXT_BYTES];
    struct redemption r = {.is_all = strcmp(s->cli->words[1], "all") == 0,
                           .request = {.name = "redemption", .event = &ABI_POOL_REDEEMED_EVENT}};
    if ((!r.is_all && !pool_amount(s, &r.amount)) || !pool_open(&r.p, s) ||
        !session_begin(s, "pool redeem %s %s", r.p.name, node_amount_print(text, &r.amount)) ||
        !session_started(s, &r.request, &r.is_requested) || !take_back(&r) || !request(&r))
        return false;
    session_put_amount(s->result, "takenBack", &r.taken_back);
    pool_report_own(&r.p);
    session_end(s);
    return true;
}
