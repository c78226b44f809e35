/* The registry takes `stake` and `reduce` any number of times, and L1 does not show what waits in a
 * Safe.  So a file of the home holds the sum that the last written call leads to: of all wei that
 * the key was ever given, or that were ever taken from it.  Neither sum falls. */
#define _POSIX_C_SOURCE 200809L
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/core/hex.h"
#include "base/host/file.h"
#include "cli/validator/validator_internal.h"
#include "common/config/typed.h"
#include "common/exit_codes.h"

static int check_none_waits(struct validator_command *v, const char *path, struct td_wei sum,
                            bool raises)
{
    char shown[NODE_AMOUNT_TEXT_BYTES];
    struct td_wei goal, open;
    size_t len;
    if (td_file_is_missing(path) || v->again)
        return NODE_EXIT_OK;
    char *text = (char *)td_file_read(path, NODE_AMOUNT_TEXT_BYTES, &len);
    const bool good = text != NULL && node_amount_parse(&goal, text) == NULL;
    free(text);
    if (!good)
        return VALIDATOR_FAIL(v, NODE_EXIT_CORRUPT, "%s cannot be read", path);
    if (td_wei_sub(&open, &goal, &sum) != TD_OK || td_wei_is_zero(&open))
        return NODE_EXIT_OK;
    return VALIDATOR_FAIL(
        v, NODE_EXIT_CHECK_FAILED,
        "an earlier run has written a call that %s the stake by %s, and L1 "
        "does not have it yet\nWait for it; if it will never be sent, add --again",
        raises ? "raises" : "reduces", node_amount_print(shown, &open));
}

/* A pool's reductions are mostly its delegators'. */
static enum td_error read_sum(const struct validator_command *v, bool raises, struct td_wei *out)
{
    *out = !raises ? td_wei_of_u64(0) : v->creation.is_wanted ? v->creation.own : v->own.amount;
    if (v->creation.is_wanted)
        return TD_OK;
    const enum td_error err = td_wei_add(out, out, &v->unbonding.waiting);
    return err == TD_OK ? td_wei_add(out, out, &v->unbonding.paid) : err;
}

int validator_change_stake(struct validator_command *v, const char **refusal, const char *what,
                           const struct l1_call *call, struct td_wei amount)
{
    const struct node_cli *cli = &v->l1.prover.cli;
    const bool raises = !td_wei_is_zero(&call->value);
    char key[TD_ADDR_TEXT_BYTES], contract[TD_ADDR_TEXT_BYTES], name[128], path[NODE_PATH_BYTES];
    char text[NODE_AMOUNT_TEXT_BYTES];
    struct td_wei sum, goal;
    if (read_sum(v, raises, &sum) != TD_OK || td_wei_add(&goal, &sum, &amount) != TD_OK)
        return validator_check(v, TD_E_MALFORMED);
    td_addr_print(key, &v->key.addr);
    td_addr_print(contract, &call->to);
    snprintf(name, sizeof name, "l1/%s-%s%s.unsigned", key, contract, raises ? "" : "-reduce");
    node_cli_home_path(path, cli, "l1");
    int code = node_home_folder(cli, v->l1.prover.err, path, NULL);
    node_cli_home_path(path, cli, name);
    if (code == NODE_EXIT_OK)
        code = check_none_waits(v, path, sum, raises);
    if (code == NODE_EXIT_OK)
        code = validator_send(v, refusal, what, call);
    if (code == NODE_EXIT_OK && *refusal == NULL && !v->is_trial)
        (void)unlink(path);
    if (code == VALIDATOR_NOTED)
        memcpy(v->record, path, sizeof path);
    const struct td_bytes content = td_bytes_of_text(node_amount_print(text, &goal));
    if (code == VALIDATOR_NOTED && td_file_replace(path, 0600, &content, 1) != 0)
        return VALIDATOR_FAIL(v, NODE_EXIT_IO, "cannot write %s: %s", path, strerror(errno));
    return code;
}
