/* `tandem pool commission` and `end`.  Each looks at L1 first, so a second run changes nothing. */
#include <inttypes.h>

#include "cli/pool/pool_internal.h"

static bool open_as_operator(struct pool *p, struct l1_session *s)
{
    char operator[TD_ADDR_TEXT_BYTES];
    if (!pool_open(p, s))
        return false;
    td_addr_print(operator, & p->is.operator);
    return td_addr_eq(&s->account, &p->is.operator) ||
           session_fail(s, NODE_EXIT_CHECK_FAILED,
                        "the pool's operator is %s\nName that account: --sender FILE, "
                        "or " L1_UNSIGNED_USAGE,
                        operator);
}

static bool send(struct pool *p, const char *name, const struct td_writer *w)
{
    struct session_step step = {.name = name, .call = pool_call(&p->is.address, w)};
    if (!session_send(p->s, &step))
        return false;
    session_put_hash(p->s->result, "transaction", &step.tx);
    return pool_update(p);
}

/* Setting a higher one again would begin its notice anew. */
bool pool_set_commission(struct l1_session *s)
{
    struct pool p;
    uint16_t rate;
    if (!node_commission_parse(&rate, s->cli->words[1]))
        return session_fail(s, NODE_EXIT_USAGE, "RATE is a percentage, such as 10%%");
    /* With the last change in its name, the command is not taken for one from before that. */
    if (!open_as_operator(&p, s) || !session_begin(s, "pool commission %s %u %" PRIu64, p.name,
                                                   (unsigned)rate, p.is.next_commission_s))
        return false;
    struct td_writer w = pool_calldata(s);
    abi_pool_set_commission(&w, rate);
    if (p.is.next_commission != rate && !send(&p, "commission", &w))
        return false;
    pool_report_commission(&p);
    session_end(s);
    return true;
}

bool pool_end(struct l1_session *s)
{
    struct pool p;
    if (!open_as_operator(&p, s) || !session_begin(s, "pool end %s", p.name))
        return false;
    struct td_writer w = pool_calldata(s);
    abi_pool_end(&w);
    if (p.stake.state == NODE_STAKE_ACTIVE && !(send(&p, "end", &w) && pool_advance(&p, false)))
        return false;
    session_say(s, "keep the node running until `tandem validator info` says that it has left");
    pool_report_own(&p);
    session_end(s);
    return true;
}
