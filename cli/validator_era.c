/* `tandem validator evict` and `restart`. */
#include <stdlib.h>

#include "cli/era/signatures.h"
#include "cli/validator_internal.h"
#include "common/exit_codes.h"
#include "home/argument.h"

static int send_call(struct validator_command *v, const char *what,
                     const struct node_era_call *made)
{
    const struct l1_call call = {.to = made->to, .data = td_bytes_of(made->data, made->len)};
    const char *refusal;
    const int code = validator_send(v, &refusal, what, &call);
    return refusal == NULL ? code
                           : VALIDATOR_FAIL(v, NODE_EXIT_CHECK_FAILED, "L1 refuses %s: %s", what,
                                            v->refusal_text);
}

/* `validator` NULL: a restart. */
static int sign_or_send(struct validator_command *v, const struct td_addr *validator)
{
    const struct node_cli *cli = &v->l1.prover.cli;
    const size_t taken = validator != NULL ? 1u : 0u;
    struct node_era_call call;
    if (v->send != (cli->word_count > taken))
        return VALIDATOR_FAIL(v, NODE_EXIT_USAGE, "signatures, or files of them, go with --send");
    int code = v->send ? validator_open(v) : l1_open(&v->l1);
    const struct node_era_command c = {
        cli,         v->l1.prover.out, v->l1.prover.err,   &v->l1.genesis,         v->l1.rpc,
        v->out_file, v->yes,           cli->words + taken, cli->word_count - taken};
    if (code != NODE_EXIT_OK)
        return code;
    if (!v->send)
        return validator != NULL ? node_era_sign_absent(&c, validator) : node_era_sign_restart(&c);
    code = validator != NULL ? node_era_collect_absent(&c, validator, &call)
                             : node_era_collect_restart(&c, &call);
    if (code == NODE_EXIT_OK)
        code = send_call(v, validator != NULL ? "evict" : "startEra", &call);
    return code == NODE_EXIT_OK && validator != NULL ? validator_seal(v) : code;
}

int validator_evict(struct validator_command *v)
{
    const struct node_cli *cli = &v->l1.prover.cli;
    struct td_addr validator;
    const int code = node_cli_address(cli, v->l1.prover.err, "the validator",
                                      cli->word_count > 0 ? cli->words[0] : NULL, &validator);
    return code == NODE_EXIT_OK ? sign_or_send(v, &validator) : code;
}

int validator_restart(struct validator_command *v)
{
    return sign_or_send(v, NULL);
}
