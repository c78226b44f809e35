#include "cli/governance/command.h"

#include <string.h>

#include "cli/governance/governance.h"
#include "cli/verify/keys.h"
#include "common/exit_codes.h"
#include "home/argument.h"

#define COMMON                                                                                     \
    "  --sender FILE    keystore or hex key of the account; else [l1] keystore\n"                  \
    "  " L1_UNSIGNED_USAGE "  write the calls of that account, such as a Safe, and send none\n"    \
    "  --l1 URL         a node of L1; else those of the home\n"                                    \
    "  --contract ADDR  the chain on L1; else the home's, or that of the L2 node at --rpc URL\n\n" \
    "An interrupted command continues when it is run again.  Exit: 0 done; 1 refused; 69 no "      \
    "answer."

static const char COUNCIL[] =
    "usage: tandem council status | new ACTION | sign FILE | collect FILE OTHER… | send FILE\n\n"
    "  status   members, freezes, cooldowns, faults and an emergency\n"
    "  new      write a proposal: freeze-short, freeze-long, unfreeze, renew, fault-freeze,\n"
    "           lift or revert-to COUNT; for the TEE factor, tee-revoke NUMBER or tee-off; in an\n"
    "           emergency, approve ID for a pending operation; while a fault stands, authorize ID\n"
    "           to let anybody schedule one\n"
    "  sign     add the sender's signature to it\n"
    "  collect  add the signatures of other copies, or signatures in hex from a wallet;\n"
    "           MEMBER:SIGNATURE for a member that is a contract\n"
    "  send     carry it out on L1\n\n"
    "  --out FILE       the new proposal\n"
    "  --valid-for TIME until it expires, such as 12h, or seconds (1d)\n" COMMON;

static const char GOV[] =
    "usage: tandem gov list | tee | schedule OPERATION | repair ENTRY CHAIN… | execute ID | cancel "
    "ID | new-registry [SEATS] | gatekeeper OPERATION\n\n"
    "  list      the timelock's pending operations and their calls\n"
    "  tee       whether the TEE factor is on, and the admissions that stand\n"
    "  schedule  resume, close-era, revert-to COUNT, set-version VERSION ENTRY,\n"
    "            disable-verifier ENTRY, set-council MEMBERS, admit VALIDATOR, evict VALIDATOR,\n"
    "            set-volition-committee MEMBERS,\n"
    "            set-committee MEMBERS, tee-platform QUOTE, tee-measurement QUOTE|HASH,\n"
    "            tee-revoke NUMBER, tee-on, tee-off, set-capacity UNITS, appoint VALIDATOR "
    "WEIGHT,\n"
    "            set-gatekeeper ADDR, reset-registry GATEKEEPER SEATS, replace-registry ADDR,\n"
    "            switch-rewards or call TARGET DATA; for a proposer\n"
    "  repair    schedule one operation that replaces a flawed ENTRY, and those beside it, by "
    "this\n"
    "            program's keys and resumes each frozen CHAIN; CHAIN:COUNT keeps only COUNT "
    "batches\n"
    "  execute   carry an operation out after its delay; for anybody\n"
    "  cancel    withdraw it; for a proposer\n"
    "  new-registry  create a successor of the registry; for anybody.  SEATS are\n"
    "            VALIDATOR:WEIGHT with commas between; else the newest set\n"
    "  gatekeeper  admit VALIDATOR, appoint VALIDATOR WEIGHT, evict VALIDATOR or set-gatekeeper\n"
    "            ADDR, without a delay; for the registry's gatekeeper or owner\n\n"
    "  --admission ADDR new-registry: its gatekeeper; else the present one\n"
    "  --verifier ADDR  repair: the new verifier contract; else that of ENTRY\n"
    "  --after ID       repair, in place of ENTRY: resume more chains once that operation is done\n"
    "  --print          print the transaction for another wallet and send nothing\n"
    "  --value AMOUNT   ether that a `call` takes, or that `execute` sends along\n" COMMON;

static const char REWARDS[] =
    "usage: tandem rewards show [ADDRESS] | claim | fund AMOUNT\n\n"
    "  show   what an account has earned as a prover and as the owner of validators\n"
    "  claim  distribute the fees of settled proofs, and pay the sender its part\n"
    "  fund   give ether, for good, to refund the commits that the chain's fees do not cover\n\n"
    "  --again HASH     fund once more, after an earlier run has named HASH\n"
    "  --to ADDR        the recipient; else the sender\n"
    "  --trust-recipient  pay a contract of L2 that is missing on L1\n"
    "  --proofs N       distribute at most so many proofs, each in a transaction (32)\n" COMMON;

/* Flags beyond the first COMMON_FLAGS are named in `flags`. */
#define COMMON_FLAGS 4u
#define COLD " --unsigned --from"
static const struct {
    const char *name, *usage, *flags;
    size_t words_min, words_max;
} COMMANDS[NODE_GOV_COMMANDS] = {
    [NODE_GOV_COUNCIL_STATUS] = {"council status", COUNCIL, "", 0, 0},
    [NODE_GOV_COUNCIL_NEW] = {"council new", COUNCIL, "--out --valid-for", 1, 2},
    [NODE_GOV_COUNCIL_SIGN] = {"council sign", COUNCIL, "", 1, 1},
    [NODE_GOV_COUNCIL_COLLECT] = {"council collect", COUNCIL, "", 2, NODE_CLI_WORDS_MAX},
    [NODE_GOV_COUNCIL_SEND] = {"council send", COUNCIL, COLD, 1, 1},
    [NODE_GOV_LIST] = {"gov list", GOV, "", 0, 0},
    [NODE_GOV_TEE] = {"gov tee", GOV, "", 0, 0},
    [NODE_GOV_SCHEDULE] = {"gov schedule", GOV, "--print --value" COLD, 1, 3},
    [NODE_GOV_REPAIR] = {"gov repair", GOV, "--print --verifier --after" COLD, 1,
                         NODE_CLI_WORDS_MAX},
    [NODE_GOV_NEW_REGISTRY] = {"gov new-registry", GOV, "--admission" COLD, 0, 1},
    [NODE_GOV_EXECUTE] = {"gov execute", GOV, "--print --value" COLD, 1, 1},
    [NODE_GOV_CANCEL] = {"gov cancel", GOV, "--print" COLD, 1, 1},
    [NODE_GOV_GATEKEEPER] = {"gov gatekeeper", GOV, COLD, 1, 3},
    [NODE_GOV_REWARDS_SHOW] = {"rewards show", REWARDS, "", 0, 1},
    [NODE_GOV_REWARDS_CLAIM] = {"rewards claim", REWARDS, "--to --trust-recipient --proofs" COLD, 0,
                                0},
    [NODE_GOV_REWARDS_FUND] = {"rewards fund", REWARDS, "--again" COLD, 1, 1},
};

static int dispatch(enum node_gov_command command, FILE *out, FILE *err, int argc, char **argv)
{
    struct node_gov_options o = {.session.pays = command == NODE_GOV_REWARDS_FUND};
    struct session_options *s = &o.session;
    struct node_cli_flag flags[] = {{"--l1", NULL, &s->l1},
                                    {"--rpc", NULL, &s->rpc},
                                    {"--sender", NULL, &s->sender},
                                    {"--contract", NULL, &s->contract},
                                    {"--unsigned", NULL, &s->cold.file},
                                    {"--from", NULL, &s->cold.from},
                                    {"--again", NULL, &s->again},
                                    {"--out", NULL, &o.out},
                                    {"--valid-for", NULL, &o.valid_for},
                                    {"--print", &o.print, NULL},
                                    {"--value", NULL, &o.value},
                                    {"--to", NULL, &o.to},
                                    {"--trust-recipient", &s->trust_recipient, NULL},
                                    {"--proofs", NULL, &o.proofs},
                                    {"--verifier", NULL, &o.verifier},
                                    {"--admission", NULL, &o.admission},
                                    {"--after", NULL, &o.after}};
    struct node_cli_spec spec = {
        COMMANDS[command].name,      COMMANDS[command].usage,     flags, COMMON_FLAGS,
        COMMANDS[command].words_min, COMMANDS[command].words_max, true};
    struct node_cli cli;
    spec.flag_count +=
        node_cli_select_flags(flags + COMMON_FLAGS, sizeof flags / sizeof flags[0] - COMMON_FLAGS,
                              COMMANDS[command].flags);
    int code = node_cli_parse(&cli, &spec, out, err, argc, argv);
    if (code == NODE_EXIT_OK && o.print && s->cold.file != NULL)
        code =
            node_cli_fail(&cli, err, NODE_EXIT_USAGE, "--unsigned prints too; leave --print out");
    if (code == NODE_EXIT_OK && o.proofs != NULL && s->cold.file != NULL)
        code =
            node_cli_fail(&cli, err, NODE_EXIT_USAGE,
                          "--proofs and --unsigned exclude each other: that file distributes none");
    if (code == NODE_EXIT_OK && !cli.help)
        code = node_cli_load(&cli, err);
    if (code == NODE_EXIT_OK && !cli.help && command == NODE_GOV_REPAIR && o.after == NULL) {
        struct l1_keys keys = {.encoded.len = 0};
        code = l1_keys_init_to_list(&keys, &cli, err);
        o.keys = keys.pinned;
        l1_keys_free(&keys);
    }
    if (code == NODE_EXIT_OK && !cli.help)
        code = node_gov_run(command, &o, &cli, out, err);
    node_cli_free(&cli);
    return code;
}

int node_governance_cli_run(FILE *out, FILE *err, int argc, char **argv)
{
    const char *word = argc < 2 ? "" : argv[1], *usage = "";
    const size_t group = strlen(argv[0]);
    for (enum node_gov_command c = NODE_GOV_COUNCIL_STATUS; c < NODE_GOV_COMMANDS; c++) {
        if (strncmp(COMMANDS[c].name, argv[0], group) != 0)
            continue;
        usage = COMMANDS[c].usage;
        if (strcmp(COMMANDS[c].name + group + 1, word) == 0)
            return dispatch(c, out, err, argc - 1, argv + 1);
    }
    if (strcmp(word, "--help") == 0 || strcmp(word, "-h") == 0) {
        fprintf(out, "%s\n", usage);
        return NODE_EXIT_OK;
    }
    if (word[0] != '\0')
        fprintf(err, "tandem %s: unknown subcommand \"%.*s\"\n", argv[0], node_cli_name_len(word),
                word);
    fprintf(err, "%.*s\n", (int)strcspn(usage, "\n"), usage);
    return NODE_EXIT_USAGE;
}
