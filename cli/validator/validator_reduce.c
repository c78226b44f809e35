/* `tandem validator reduce`.  Like `join` it names the total, so a second run changes nothing. */
#include <inttypes.h>
#include <string.h>

#include "cli/validator/validator_internal.h"
#include "common/exit_codes.h"
#include "home/argument.h"

static int refuse_pace(struct validator_command *v)
{
    char now[NODE_AMOUNT_TEXT_BYTES], most[NODE_AMOUNT_TEXT_BYTES];
    struct abi_registry_exit_allowance_result exits;
    struct td_wei available, capacity;
    enum td_error err =
        node_l1_view(&VALIDATOR_AT(v), &v->stakes.registry, abi_registry_exit_allowance(&exits));
    if (err == TD_OK &&
        (td_wei_mul_u64(&available, &v->stakes.unit, l1_abi_u64(exits.available), 0) != TD_OK ||
         td_wei_mul_u64(&capacity, &v->stakes.unit, l1_abi_u64(exits.capacity), 0) != TD_OK))
        err = TD_E_MALFORMED;
    if (err != TD_OK)
        return validator_check(v, err);
    return VALIDATOR_FAIL(v, NODE_EXIT_CHECK_FAILED,
                          "the registry refuses (ExitAllowanceExceeded): reductions may take %s "
                          "now, and %s in each unbonding delay\nReduce by less, and by the rest "
                          "as that refills",
                          node_amount_print(now, &available), node_amount_print(most, &capacity));
}

static int reduce(struct validator_command *v, struct td_wei amount)
{
    uint8_t data[L1_ABI_SELECTOR + 2u * L1_ABI_WORD];
    const char *refusal = NULL;
    struct td_writer w;
    td_writer_init(&w, data, sizeof data);
    abi_registry_reduce(&w, v->key.addr, amount);
    const struct l1_call call = {.to = v->stakes.registry, .data = td_bytes_of(data, w.len)};
    const int code = validator_change_stake(v, &refusal, "reduce", &call, amount);
    if (code != NODE_EXIT_OK || refusal == NULL)
        return code;
    return strcmp(refusal, "ExitAllowanceExceeded") == 0 ? refuse_pace(v)
                                                         : validator_refused(v, refusal);
}

int validator_reduce(struct validator_command *v)
{
    char text[NODE_AMOUNT_TEXT_BYTES];
    const struct node_cli *cli = &v->l1.prover.cli;
    struct td_wei total, amount;
    int code = node_cli_amount(cli, v->l1.prover.err, "--stake", v->stake, &total);
    if (code == NODE_EXIT_OK)
        code = validator_begin(v);
    if (code != NODE_EXIT_OK)
        return code;
    if (v->own.present.state != NODE_STAKE_ACTIVE)
        return VALIDATOR_FAIL(v, NODE_EXIT_CHECK_FAILED, "the key in %s has no active stake",
                              v->key.path);
    if (!v->unbonding.has_reductions)
        return VALIDATOR_FAIL(v, NODE_EXIT_CHECK_FAILED, NODE_OLD_REGISTRY_TEXT);
    if (td_wei_cmp(&total, &v->stakes.unit) < 0)
        return VALIDATOR_FAIL(v, NODE_EXIT_CHECK_FAILED,
                              "--stake is what stays, and must be at least %s\nTo take all of it, "
                              "run `tandem validator exit`",
                              node_amount_print(text, &v->stakes.unit));
    if (td_wei_sub(&amount, &v->own.amount, &total) == TD_OK && !td_wei_is_zero(&amount))
        code = reduce(v, amount);
    else
        node_cli_warn(cli, v->l1.prover.err,
                      "nothing is sent: the stake is %s, and the amount is what stays",
                      node_amount_print(text, &v->own.amount));
    return code == NODE_EXIT_OK ? validator_end(v) : code;
}
