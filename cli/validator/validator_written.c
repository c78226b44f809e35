/* `stake`, `reduce` and a pool's `deposit` work any number of times, so none is made while an
 * earlier one may wait in a Safe. */
#define _POSIX_C_SOURCE 200809L
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "base/core/hex.h"
#include "base/host/file.h"
#include "cli/session/written.h"
#include "cli/validator/validator_internal.h"
#include "common/config/typed.h"
#include "common/exit_codes.h"

/* At the block from which the new call's amount was derived. */
static int check_none_waits(struct validator_command *v, const char *path, bool raises)
{
    char shown[NODE_AMOUNT_TEXT_BYTES];
    struct td_hash digest, tx;
    struct l1_written w;
    if (td_file_is_missing(path) || v->again)
        return NODE_EXIT_OK;
    if (!l1_written_load(&w, &digest, path))
        return VALIDATOR_FAIL(v, NODE_EXIT_CORRUPT, "%s cannot be read", path);
    const struct td_addr *subject = v->creation.is_wanted ? &v->account : &v->key.addr;
    const enum td_error err = l1_written_find(&w, &tx, v->l1.rpc, subject, v->stakes.at.number);
    if (!td_hash_is_zero(&tx))
        return NODE_EXIT_OK;
    node_amount_print(shown, &w.amount);
    if (err != TD_OK)
        return VALIDATOR_FAIL(v, NODE_EXIT_UNAVAILABLE,
                              "L1 does not tell whether it has the call over %s that an earlier "
                              "run has written: %s\nIf that call no longer waits, add --again",
                              shown, l1_rpc_why(v->l1.rpc));
    return VALIDATOR_FAIL(
        v, NODE_EXIT_CHECK_FAILED,
        "an earlier run has written a call that %s the stake by %s, and L1 "
        "does not have it yet\nWait for it; if it will never be sent, add --again",
        raises ? "raises" : "reduces", shown);
}

int validator_change_stake(struct validator_command *v, const char **refusal, const char *what,
                           const struct l1_call *call, struct td_wei amount)
{
    const struct node_cli *cli = &v->l1.prover.cli;
    const bool raises = !td_wei_is_zero(&call->value);
    char key[TD_ADDR_TEXT_BYTES], contract[TD_ADDR_TEXT_BYTES], name[128], path[NODE_PATH_BYTES];
    const struct l1_abi_entry *event = v->creation.is_wanted ? &ABI_POOL_DEPOSITED_EVENT
                                       : raises              ? &ABI_REGISTRY_STAKED_EVENT
                                                             : &ABI_REGISTRY_REDUCED_EVENT;
    const struct l1_written w = {v->stakes.at.number + 1u, call->to, l1_abi_id(event), amount};
    td_addr_print(key, &v->key.addr);
    td_addr_print(contract, &call->to);
    snprintf(name, sizeof name, "l1/%s-%s%s.unsigned", key, contract, raises ? "" : "-reduce");
    node_cli_home_path(path, cli, "l1");
    int code = node_home_folder(cli, v->l1.prover.err, path, NULL);
    node_cli_home_path(path, cli, name);
    if (code == NODE_EXIT_OK)
        code = check_none_waits(v, path, raises);
    if (code == NODE_EXIT_OK)
        code = validator_send(v, refusal, what, call);
    if (code == NODE_EXIT_OK && *refusal == NULL && !v->is_trial)
        (void)unlink(path);
    if (code == VALIDATOR_NOTED)
        memcpy(v->record, path, sizeof path);
    if (code == VALIDATOR_NOTED && !l1_written_store(&w, path))
        return VALIDATOR_FAIL(v, NODE_EXIT_IO, "cannot write %s: %s", path, strerror(errno));
    return code;
}
