#include "cli/pool/command.h"

#include <string.h>

#include "cli/pool/pool_internal.h"
#include "cli/validator/validator.h"
#include "home/argument.h"

static const char USAGE[] =
    "usage: tandem pool show [POOL] | deposit POOL AMOUNT | redeem POOL AMOUNT | claim POOL | "
    "create | commission POOL RATE | end POOL\n\n"
    "A pool stakes its delegators' ether on one validator.  POOL is the address of either.\n\n"
    "  show        list the chain's pools, or describe one\n"
    "  deposit     delegate AMOUNT (2ether); what the registry cannot admit yet waits\n"
    "  redeem      take back what waits, and ask for the rest of AMOUNT, or for `all`\n"
    "  claim       take each step that is due, and receive pay and returned stake\n"
    "  create      open a pool for this home's validator; see its --help\n"
    "  commission  for the operator: set it (10%); a higher one holds after a notice\n"
    "  end         for the operator: unstake everything, for everybody\n\n"
    "  --account ADDR   show: also this account's part\n"
    "  --to ADDR        claim: the recipient; else the sender\n"
    "  --trust-recipient  claim: pay a contract of L2 that is missing on L1\n"
    "  --all            claim: also the steps that are not worth their gas to the sender\n"
    "  --again HASH     deposit, redeem: once more, after an earlier run has named HASH\n"
    "  --sender FILE    keystore or hex key of the account; else [l1] keystore\n"
    "  " L1_UNSIGNED_USAGE "  write that account's calls, and send none\n"
    "  --l1 URL         a node of L1; else those of the home\n"
    "  --contract ADDR  the chain on L1; else the home's, or that of the L2 node at --rpc URL\n"
    "  --trust-nodes    take a remote L2 node's word for that\n\n"
    "An interrupted command continues when it is run again.\n"
    "Exit: 0 done, or only waiting is left; 1 refused; 69 no answer.";

/* Flags beyond the first COMMON_FLAGS are named in `flags`. */
#define COMMON_FLAGS 4u
#define SENDS "--sender --unsigned --from"
static const struct {
    const char *name, *flags;
    bool (*run)(struct l1_session *s);
    size_t words_min, words_max;
} COMMANDS[] = {
    {"pool show", "--account", pool_show, 0, 1},
    {"pool deposit", SENDS " --again", pool_deposit, 2, 2},
    {"pool redeem", SENDS " --again", pool_redeem, 2, 2},
    {"pool claim", SENDS " --to --all --trust-recipient", pool_claim, 1, 1},
    {"pool commission", SENDS, pool_set_commission, 2, 2},
    {"pool end", SENDS, pool_end, 1, 1},
};

static int dispatch(size_t which, FILE *out, FILE *err, int argc, char **argv)
{
    struct pool_options o = {.session.pays = strstr(COMMANDS[which].flags, "--again") != NULL};
    struct session_options *s = &o.session;
    struct node_cli_flag flags[] = {{"--l1", NULL, &s->l1},
                                    {"--rpc", NULL, &s->rpc},
                                    {"--contract", NULL, &s->contract},
                                    {"--trust-nodes", &s->trust_nodes, NULL},
                                    {"--sender", NULL, &s->sender},
                                    {"--unsigned", NULL, &s->cold.file},
                                    {"--from", NULL, &s->cold.from},
                                    {"--again", NULL, &s->again},
                                    {"--account", NULL, &o.account},
                                    {"--to", NULL, &o.to},
                                    {"--trust-recipient", &s->trust_recipient, NULL},
                                    {"--all", &o.all, NULL}};
    struct node_cli_spec spec = {
        COMMANDS[which].name,      USAGE, flags, COMMON_FLAGS, COMMANDS[which].words_min,
        COMMANDS[which].words_max, true};
    struct node_cli cli;
    spec.flag_count += node_cli_select_flags(
        flags + COMMON_FLAGS, sizeof flags / sizeof flags[0] - COMMON_FLAGS, COMMANDS[which].flags);
    int code = node_cli_parse(&cli, &spec, out, err, argc, argv);
    if (code == NODE_EXIT_OK && !cli.help)
        code = node_cli_load(&cli, err);
    if (code == NODE_EXIT_OK && !cli.help)
        code =
            session_run(COMMANDS[which].run, COMMANDS[which].run != pool_show, s, &cli, out, err);
    node_cli_free(&cli);
    return code;
}

int node_pool_run(FILE *out, FILE *err, int argc, char **argv)
{
    const char *word = argc < 2 ? "" : argv[1];
    if (strcmp(word, "--help") == 0 || strcmp(word, "-h") == 0) {
        fprintf(out, "%s\n", USAGE);
        return NODE_EXIT_OK;
    }
    if (strcmp(word, "create") == 0)
        return node_pool_create_run(out, err, argc - 1, argv + 1);
    for (size_t i = 0; i < sizeof COMMANDS / sizeof COMMANDS[0]; i++)
        if (strcmp(word, COMMANDS[i].name + strlen("pool ")) == 0)
            return dispatch(i, out, err, argc - 1, argv + 1);
    if (word[0] != '\0')
        fprintf(err, "tandem pool: unknown subcommand \"%.*s\"\n", node_cli_name_len(word), word);
    fprintf(err, "%.*s\n", (int)strcspn(USAGE, "\n"), USAGE);
    return NODE_EXIT_USAGE;
}
