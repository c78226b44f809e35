/* `tandem pool deposit`. */
#include "cli/pool/pool_internal.h"

/* The gas of a first deposit that is admitted at once, in new slots. */
#define DEPOSIT_SLOTS 10u

/* The operator's own deposit is not bound by its tenth, so the pool itself judges that. */
static bool check_room(const struct pool *p, const struct td_wei *amount)
{
    char most[NODE_AMOUNT_TEXT_BYTES];
    if (p->is.has_ended)
        return session_fail(p->s, NODE_EXIT_CHECK_FAILED,
                            "the pool has ended, and takes no deposit\nChoose another one");
    return td_addr_eq(&p->s->account, &p->is.operator) ||
           td_wei_cmp(amount, &p->is.capacity.most) <= 0 ||
           session_fail(p->s, NODE_EXIT_CHECK_FAILED,
                        "the pool has room for %s: it must stay below a third of the weight, and "
                        "its operator must keep a tenth\nDeposit less, or choose another pool",
                        node_amount_print(most, &p->is.capacity.most));
}

bool pool_deposit(struct l1_session *s)
{
    char text[NODE_AMOUNT_TEXT_BYTES], validator[TD_ADDR_TEXT_BYTES];
    struct session_step step = {.name = "deposit", .event = &ABI_POOL_DEPOSITED_EVENT};
    struct pool p;
    bool started;
    if (!pool_amount(s, &step.amount) || !pool_open(&p, s) ||
        !session_begin(s, "pool deposit %s %s", p.name, node_amount_print(text, &step.amount)) ||
        !session_started(s, &step, &started))
        return false;
    /* Whoever executes a Safe's transaction pays its gas. */
    if (!started && !(check_room(&p, &step.amount) &&
                      session_afford(s, step.amount, s->cold.file != NULL ? 0 : DEPOSIT_SLOTS)))
        return false;
    td_addr_print(validator, &p.is.validator);
    session_say(s, "depositing %s in the pool %s of the validator %s", text, p.name, validator);
    pool_report_commission(&p);
    struct td_writer w = pool_calldata(s);
    abi_pool_deposit(&w);
    step.call = pool_call(&p.is.address, &w);
    step.call.value = step.amount;
    if (!session_send(s, &step))
        return false;
    session_put_hash(s->result, "transaction", &step.tx);
    session_put_amount(s->result, "deposited", &step.amount);
    if (!pool_follow_up(&p))
        return false;
    pool_report_own(&p);
    session_end(s);
    return true;
}
