/* `tandem validator evict`, `endorse` and `restart`. */
#include "cli/era/commands.h"
#include "cli/validator/validator_internal.h"
#include "common/exit_codes.h"
#include "home/argument.h"

static int send_call(void *ctx, const char **refusal, const char *what, const struct l1_call *call)
{
    struct validator_command *v = ctx;
    const int code = validator_send(v, refusal, what, call);
    if (*refusal != NULL)
        *refusal = v->refusal_text;
    return code;
}

/* `validator`: the first word, for an eviction; else NULL. */
static int sign_or_send(struct validator_command *v, int (*run)(const struct node_era_command *c),
                        const struct td_addr *validator)
{
    const struct node_cli *cli = &v->l1.prover.cli;
    const size_t taken = validator != NULL ? 1u : 0u;
    if (v->send != (cli->word_count > taken))
        return VALIDATOR_FAIL(v, NODE_EXIT_USAGE, "signatures, or files of them, go with --send");
    if (v->send && v->out_file != NULL)
        return VALIDATOR_FAIL(v, NODE_EXIT_USAGE, "--out and --send exclude each other");
    const int code = v->send ? validator_open(v) : l1_open_to_sign(&v->l1);
    const struct node_era_command c = {.cli = cli,
                                       .out = v->l1.prover.out,
                                       .err = v->l1.prover.err,
                                       .genesis = &v->l1.genesis,
                                       .rpc = v->l1.rpc,
                                       .validator =
                                           validator != NULL ? *validator : (struct td_addr){{0}},
                                       .discard = v->discard,
                                       .force = v->force,
                                       .file = v->out_file,
                                       .yes = v->yes,
                                       .words = cli->words + taken,
                                       .word_count = cli->word_count - taken,
                                       .send = send_call,
                                       .ctx = v};
    return code == NODE_EXIT_OK ? run(&c) : code;
}

int validator_evict(struct validator_command *v)
{
    const struct node_cli *cli = &v->l1.prover.cli;
    struct td_addr validator;
    int code = node_cli_address(cli, v->l1.prover.err, "the validator",
                                cli->word_count > 0 ? cli->words[0] : NULL, &validator);
    if (code == NODE_EXIT_OK)
        code = sign_or_send(v, node_era_evict, &validator);
    return code == NODE_EXIT_OK && v->send ? validator_seal(v) : code;
}

int validator_endorse(struct validator_command *v)
{
    return sign_or_send(v, node_era_endorse, NULL);
}

int validator_restart(struct validator_command *v)
{
    return sign_or_send(v, node_era_restart, NULL);
}
