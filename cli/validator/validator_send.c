#include <inttypes.h>

#include "base/core/hex.h"
#include "cli/validator/validator_internal.h"
#include "common/exit_codes.h"

int validator_open(struct validator_command *v)
{
    struct l1_command *c = &v->l1;
    int code = l1_open_to_sign(c);
    v->account = c->cold.account;
    if (code != NODE_EXIT_OK || c->cold.file != NULL)
        return code;
    const struct l1_txmgr_config config = {.cli = &c->prover.cli,
                                           .err = c->prover.err,
                                           .role = L1_ROLE_VALIDATOR,
                                           .rpc = c->rpc,
                                           .key_file = c->sender};
    code = l1_txmgr_open(&v->txmgr, &config);
    if (code != NODE_EXIT_OK)
        return code;
    v->account = *l1_sender_account(v->txmgr.sender);
    return l1_txmgr_drain(&v->txmgr);
}

static int refuse(struct validator_command *v, const char **refusal,
                  const uint8_t reason[L1_REVERT_BYTES])
{
    l1_revert_text(v->refusal_text, reason);
    *refusal = l1_revert_name(reason) != NULL ? l1_revert_name(reason) : "no reason given";
    return NODE_EXIT_OK;
}

static int note(struct validator_command *v, const char **refusal, const char *what,
                const struct l1_call *call)
{
    struct l1_command *c = &v->l1;
    uint8_t reason[L1_REVERT_BYTES];
    bool refused;
    const int code = l1_unsigned_add(&c->cold, &c->prover.cli, c->prover.err, c->rpc, what, call,
                                     &refused, reason);
    return code != NODE_EXIT_OK ? code : refused ? refuse(v, refusal, reason) : VALIDATOR_NOTED;
}

static int try_out(struct validator_command *v, const char **refusal, const struct l1_call *call)
{
    const struct l1_rpc_call trial = {
        .from = v->account, .to = call->to, .value = call->value, .data = call->data};
    uint8_t reason[L1_REVERT_BYTES] = {};
    bool refused;
    const enum td_error err = l1_rpc_try(v->l1.rpc, &trial, &v->stakes.at, &refused, reason);
    return refused ? refuse(v, refusal, reason) : validator_check(v, err);
}

/* Names recur from run to run, so a try that is done does not count for this call. */
int validator_send(struct validator_command *v, const char **refusal, const char *what,
                   const struct l1_call *call)
{
    char tx[TD_HASH_TEXT_BYTES];
    struct l1_progress end;
    *refusal = NULL;
    if (v->is_trial)
        return try_out(v, refusal, call);
    if (v->l1.cold.file != NULL)
        return note(v, refusal, what, call);
    int code = l1_txmgr_drain(&v->txmgr);
    if (code == NODE_EXIT_OK && l1_sender_try(v->txmgr.sender, what, call) != TD_OK)
        return VALIDATOR_FAIL(v, NODE_EXIT_IO, "%s", l1_sender_why(v->txmgr.sender));
    if (code == NODE_EXIT_OK)
        code = l1_txmgr_send(&v->txmgr, what, what, call, L1_STAGE_FINISHED, &end);
    if (code != NODE_EXIT_OK)
        return code;
    if (end.stage == L1_STAGE_REFUSED)
        return refuse(v, refusal, end.reason);
    td_hash_print(tx, &end.tx);
    if (v->result != NULL)
        (void)json_array_append_new(
            json_object_get(v->result, "transactions"),
            json_pack("{s:s, s:s, s:I}", "step", what, "hash", tx, "block", (json_int_t)end.block));
    fprintf(v->l1.prover.out, "%s: done in block %" PRIu64 " of L1, %s\n", what, end.block, tx);
    fflush(v->l1.prover.out);
    return NODE_EXIT_OK;
}
