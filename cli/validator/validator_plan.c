/* What `join` and `pool create` find out, and say, before their first payment. */
#include <inttypes.h>

#include "base/core/hex.h"
#include "cli/validator/validator_internal.h"
#include "common/config/typed.h"

#define DAY_S UINT64_C(86400)

bool validator_has_third(const struct validator_command *v, struct td_wei total)
{
    const uint64_t own = v->own.state == NODE_STAKE_ACTIVE ? v->own.weight : 0;
    const uint64_t others = v->stakes.active_weight - own;
    struct td_wei least; /* whose weight is half of the others' */
    return td_wei_mul_u64(&least, &v->stakes.unit, others / 2u + others % 2u, 0) == TD_OK &&
           td_wei_cmp(&total, &least) >= 0;
}

/* The registry is asked for the whole stake in one payment.  Whatever refuses that would refuse the
 * last of several too, and leave the owner with a part that is locked. */
int validator_check_fit(struct validator_command *v, const char **refusal, struct td_wei total,
                        const struct td_addr *weaker)
{
    v->is_trial = true;
    const int code = validator_raise_stake(v, refusal, total, weaker);
    v->is_trial = false;
    return code;
}

static void print_payment(const struct validator_command *v, uint32_t *line, const char *bound,
                          struct td_wei amount)
{
    char text[NODE_AMOUNT_TEXT_BYTES], from[TD_ADDR_TEXT_BYTES];
    td_addr_print(from, &v->account);
    fprintf(v->l1.prover.out, "  %" PRIu32 ". pay %s%s from %s\n", ++*line, bound,
            node_amount_print(text, &amount), from);
}

static void print_steps(const struct validator_command *v, struct td_wei total,
                        const struct td_wei *first)
{
    char text[TD_ADDR_TEXT_BYTES];
    FILE *out = v->l1.prover.out;
    struct td_wei rest = validator_lacks(v, total);
    const bool is_new = v->own.state != NODE_STAKE_ACTIVE;
    uint32_t line = 0;
    if (first != NULL && is_new && td_wei_sub(&rest, &rest, first) == TD_OK)
        print_payment(v, &line, "", *first);
    if (first != NULL)
        fprintf(out,
                "  %" PRIu32 ". wait two or three epochs, until the node has registered its "
                "envelope key\n",
                ++line);
    print_payment(v, &line, "", rest);
    td_addr_print(text, &v->unnamed);
    if (!td_addr_is_zero(&v->unnamed))
        fprintf(out, "  %" PRIu32 ". name %s, so that its commits are refunded\n", ++line, text);
    fprintf(out, "  %" PRIu32 ". wait %s, until the stake counts\n", ++line,
            v->is_successor ? "for the timelock to replace the registry" : "one or two epochs");
}

void validator_print_plan(struct validator_command *v, struct td_wei total,
                          const struct td_wei *first)
{
    char text[NODE_AMOUNT_TEXT_BYTES];
    const struct td_wei lacking = validator_lacks(v, total);
    const bool in_days = v->stakes.unbond_s >= 2u * DAY_S;
    if (v->has_plan || td_wei_is_zero(&lacking))
        return;
    v->has_plan = true;
    fprintf(
        v->l1.prover.out,
        "the plan for a stake of %s, which stays locked until %" PRIu64 " %s after it has left:\n",
        node_amount_print(text, &total), in_days ? v->stakes.unbond_s / DAY_S : v->stakes.unbond_s,
        in_days ? "days" : "seconds");
    print_steps(v, total, first);
    fflush(v->l1.prover.out);
    if (!v->is_successor && validator_has_third(v, total))
        node_cli_warn(&v->l1.prover.cli, v->l1.prover.err,
                      "this key will have a third of the weight or more\nThe chain halts whenever "
                      "it is offline, and a double signature costs its whole stake");
}
