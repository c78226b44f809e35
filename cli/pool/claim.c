/* `tandem pool claim`. */
#include "cli/bridge/bridge.h"
#include "cli/pool/pool_internal.h"

#define CLAIM_GAS 100000u

static bool send_claim(struct pool *p, struct session_step *step, const struct td_addr *to,
                       struct td_wei *paid)
{
    char text[NODE_AMOUNT_TEXT_BYTES], address[TD_ADDR_TEXT_BYTES];
    struct td_writer w = pool_calldata(p->s);
    abi_pool_claim(&w, *to);
    step->call = pool_call(&p->is.address, &w);
    if (!session_send(p->s, step) || !pool_read_paid(p, &step->tx, paid))
        return false;
    td_addr_print(address, to);
    session_say(p->s, "paid %s to %s", node_amount_print(text, paid), address);
    session_put_hash(p->s->result, "transaction", &step->tx);
    return pool_update(p);
}

bool pool_claim(struct l1_session *s)
{
    char address[TD_ADDR_TEXT_BYTES];
    const struct pool_options *o = pool_options(s);
    struct session_step step = {.name = "claim"};
    struct td_wei paid = {};
    struct td_addr to;
    struct pool p;
    bool started, is_worth = o->all;
    if (!session_address_option(s, "--to", o->to, &to) || !pool_open(&p, s) ||
        (o->to != NULL && !bridge_check_recipient_on_l1(s, &to)))
        return false;
    td_addr_print(address, &to);
    if (!session_begin(s, "pool claim %s %s", p.name, address) ||
        !session_started(s, &step, &started))
        return false;
    if (!started && !(pool_advance(&p, o->all) && pool_collect(&p, o->all) &&
                      (o->all || pool_is_worth(&p, p.own.claimable, CLAIM_GAS, &is_worth))))
        return false;
    const bool is_owed = !td_wei_is_zero(&p.own.claimable);
    if ((started || (is_owed && is_worth)) && !send_claim(&p, &step, &to, &paid))
        return false;
    if (started) {
        session_put_hash(s->result, "resumed", &step.tx);
        node_cli_warn(s->cli, s->err,
                      "nothing new is claimed: that is the claim of an earlier run, which has not "
                      "reported it\nRun this again for what is due since");
    } else if (td_wei_is_zero(&paid)) {
        session_say(s, is_owed ? "what is claimable is not worth the gas; --all claims it"
                               : "nothing is claimable now");
    }
    session_put_amount(s->result, "claimed", &paid);
    pool_report_own(&p);
    session_end(s);
    return true;
}
