/* `--proofs pairing` of deploy and upgrade: what is checked before the first transaction. */
#include "cli/l1/subcommands.h"
#include "common/exit_codes.h"
#include "l1/calls/wrap.h"

static int check_precompiles(struct l1_command *c)
{
    const struct node_cli *cli = &c->prover.cli;
    struct node_l1_at at = {.rpc = c->rpc};
    bool present;
    if (l1_rpc_head(c->rpc, L1_LATEST, &at.head) != TD_OK ||
        node_l1_has_pairing(&at, &present) != TD_OK)
        return node_cli_fail(cli, c->prover.err, NODE_EXIT_UNAVAILABLE, "L1 does not answer: %s",
                             l1_rpc_why(c->rpc));
    return present ? NODE_EXIT_OK
                   : node_cli_fail(cli, c->prover.err, NODE_EXIT_CONFIG,
                                   "this L1 lacks the precompiles of EIP-2537\nUse --proofs hash");
}

int l1_wrap_key(struct l1_command *c, const struct node_l1_choices *choices,
                const struct plonk_key **out)
{
    struct prover_command *p = &c->prover;
    const bool development = c->genesis.development;
    char text[NODE_SETUP_TEXT_BYTES];
    *out = NULL;
    if (choices->proofs != NODE_L1_PAIRING)
        return p->setup_name == NULL && !c->provisional
                   ? NODE_EXIT_OK
                   : node_cli_fail(&p->cli, p->err, NODE_EXIT_USAGE, "%s is for pairing proofs",
                                   c->provisional ? "--provisional" : "--setup");
    if (!development && !c->provisional)
        return node_cli_fail(
            &p->cli, p->err, NODE_EXIT_USAGE,
            "no release has made a pairing proof with the ceremony's full "
            "file\nRead docs/operate/pairing.md, and accept that with --provisional");
    int code = node_setup_exit(
        &p->cli, p->err, node_setup_need(&p->setup, &p->cli, p->setup_name, development, text),
        text);
    if (code == NODE_EXIT_OK && !development && p->setup.ceremony != PLONK_MIDNIGHT)
        return node_cli_fail(&p->cli, p->err, NODE_EXIT_CONFIG,
                             "the development set-up is for development chains only: anybody can "
                             "forge its proofs");
    if (code == NODE_EXIT_OK)
        code = check_precompiles(c);
    if (code != NODE_EXIT_OK)
        return code;
    if (!development)
        node_cli_warn(&p->cli, p->err,
                      "pairing proofs trust a set-up, and only a council can stop a quorum that "
                      "forges one; without a council and a gatekeeper, prefer --proofs hash");
    *out = &c->wrap_key;
    return node_setup_exit(&p->cli, p->err, node_setup_key(&c->wrap_key, &p->setup, p->err, text),
                           text);
}
