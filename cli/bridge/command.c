#include "cli/bridge/command.h"

#include <string.h>

#include "cli/bridge/bridge.h"
#include "common/exit_codes.h"

#define COMMON                                                                                     \
    "  --sender FILE    keystore or hex key of the account; else [l1] keystore\n"                  \
    "  --l1 URL, --rpc URL  a node of L1 and one of L2; else those of the home\n"                  \
    "  --contract ADDR  the chain on L1; else that of the home, or of an L2 node on loopback\n"    \
    "  --gas-limit N    of a request's call on L2; else it is estimated\n"                         \
    "  --max-fee AMOUNT the most for a request, and for gas at a remote node (0.05ether)\n"        \
    "  --trust-nodes    take remote nodes' word for an outcome; else it is unconfirmed\n"          \
    "  --no-wait        wait only for this command's own transaction\n"                            \
    "  --again HASH     pay once more, after an earlier run has sent HASH and not reported it\n\n" \
    "An interrupted command continues when it is run again.\n"                                     \
    "Exit: 0 done, or with --no-wait only waiting is left; 1 refused or failed; 69 no answer."

#define FAST                                                                                       \
    "  --fast           a filler pays the recipient at once, for a fee out of AMOUNT\n"            \
    "  --filler URL     take this filler's offer; else the best of portal.fillers\n"               \
    "  --fee AMOUNT     offer this fee, and ask no filler\n"                                       \
    "  --max-fee AMOUNT with --fast, the most that an offer may take (1% of AMOUNT); else as\n"    \
    "                   for `tandem bridge`\n"

#define TRUST                                                                                      \
    "  --trust-recipient  pay a contract that is missing where the money arrives, or that must\n"  \
    "                   redirect its withdrawal\n"

#define TRUST_TOKEN "  --trust-token    take in a token that seems to rebase\n"

static const char USAGE[] =
    "usage: tandem bridge deposit AMOUNT | withdraw AMOUNT | claim [HASH] | refund INDEX|HASH | "
    "transfer | deliver | export | wrap | unwrap\n\n"
    "  deposit   move ether (1.5ether, 20gwei) or tokens (12.5) from L1 to L2\n"
    "  withdraw  start moving them back; with --force as a request on L1; see its --help\n"
    "  claim     collect on L1 what an L2 transaction withdrew; without a hash, all the sender's\n"
    "  refund    get a failed deposit back, by its request's index or its L1 transaction\n"
    "  transfer  send ether, tokens or a message to another chain; see its --help\n"
    "  deliver   complete such a transfer without a relayer; see its --help\n"
    "  export    let a token that was born on this chain travel; see its --help\n"
    "  wrap      lock such a token, and get its mirror\n"
    "  unwrap    give the mirror back, and unlock the token\n\n"
    "  --token ADDR     an ERC-20 token, by its address on L1; else ether.  One that was born on\n"
    "                   this chain also by its own address, or its mirror's on L2\n"
    "  --to ADDR        the recipient; else the sender, or whom the message names\n" TRUST
        TRUST_TOKEN COMMON;

static const char WITHDRAW_USAGE[] =
    "usage: tandem bridge withdraw AMOUNT [--token ADDR] [--to ADDR] [--fast | --force]\n\n"
    "Starts moving ether or tokens to L1, where `tandem bridge claim` collects them.\n\n" FAST
    "  --force          send it as a request on L1; --max-fee then bounds that request's fee\n"
    "  --gas-limit N    with --force, of that request's call; else it is estimated\n" TRUST
    "  --token, --to, --sender, --l1, --rpc, --contract, --trust-nodes, --no-wait, --again  as for "
    "`tandem bridge`";

static const char TRANSFER_USAGE[] =
    "usage: tandem bridge transfer AMOUNT --chain ID [--token ADDR] [--to ADDR] [--message "
    "TEXT]\n\n"
    "Sends ether or tokens to another chain behind the same bridge; `tandem relay` delivers "
    "them.\n\n"
    "  --message TEXT   or hex behind 0x, for the recipient's contract; AMOUNT may then be 0\n"
    "  --valid-for TIME  after that, it comes back if it is not delivered; bare: seconds (30d)\n"
    "  --destination-rpc URL  a node of that chain: wait until it is delivered; --fast needs "
    "it\n" FAST TRUST
    "  --token, --to, --sender, --l1, --rpc, --contract, --trust-nodes, --no-wait, --again  as for "
    "`tandem bridge`";

static const char DELIVER_USAGE[] =
    "usage: tandem bridge deliver HASH --destination-rpc URL [--to ADDR]\n\n"
    "Completes the transfer that this transaction sent: waits until it is settled, relays it on\n"
    "L1, and delivers it.  After its deadline, sends it back and delivers the return.  Steps\n"
    "that a relayer has done are skipped; the sender pays for the others.\n\n"
    "  --destination-rpc URL  a node of the transfer's destination; --rpc is one of its source\n"
    "  --to ADDR        redirect the return; only the account to which it returns may\n"
    "  --no-wait        do what is possible now; run it again to continue\n" TRUST
    "  --sender, --l1, --rpc, --contract, --trust-nodes, --max-fee  as for `tandem bridge`";

static const char LOCKBOX_USAGE[] =
    "usage: tandem bridge export --token ADDR | wrap AMOUNT --token ADDR | unwrap AMOUNT --token "
    "ADDR\n\n"
    "A token that was born on this chain travels as its mirror, a token of L1.\n\n"
    "  export  create the mirror, once for each token; it takes as long as a deposit\n"
    "  wrap    lock the token, and get as much of the mirror on this chain\n"
    "  unwrap  give the mirror back, and unlock the token\n\n"
    "  --token ADDR     the token's address on this chain, or its mirror's on L1 or "
    "L2\n" TRUST_TOKEN
    "  --sender, --l1, --rpc, --contract, --trust-nodes, --max-fee, --no-wait, --again  as for "
    "`tandem bridge`";

static const char FORCE_USAGE[] =
    "usage: tandem force SIGNED_TRANSACTION | --to ADDR [--value AMOUNT] [--data HEX]\n\n"
    "Sends an L2 transaction through L1's inbox, which the validators cannot leave out.  With "
    "--to\nit is a call from the sender's account on L2.\n\n" TRUST COMMON;

static const char VOLITION_USAGE[] =
    "usage: tandem volition in AMOUNT | out AMOUNT\n\n"
    "Off-chain money is cheaper to spend, but has no forced exit.\n\n"
    "  in   move ether (1.5ether) or tokens (12.5) on L2 into their off-chain twin\n"
    "  out  move them back to the ordinary balance\n\n"
    "  --token ADDR     an ERC-20 token, by its address on L1 or L2; else ether\n" TRUST_TOKEN
    "  --sender, --l1, --rpc, --contract, --trust-nodes, --max-fee, --again  as for `tandem "
    "bridge`";

/* Flags beyond the first COMMON_FLAGS are named in `flags`. */
#define COMMON_FLAGS 7u
static const struct {
    const char *name, *usage, *flags;
    size_t words_min;
} COMMANDS[] = {
    [NODE_BRIDGE_DEPOSIT] =
        {"bridge deposit", USAGE,
         "--token --gas-limit --max-fee --again --trust-recipient --trust-token", 1},
    [NODE_BRIDGE_WITHDRAW] = {"bridge withdraw", WITHDRAW_USAGE,
                              "--token --gas-limit --max-fee --force --fast --filler --fee --again "
                              "--trust-recipient",
                              1},
    [NODE_BRIDGE_CLAIM] = {"bridge claim", USAGE, "--token --trust-recipient", 0},
    [NODE_BRIDGE_REFUND] = {"bridge refund", USAGE, "--trust-recipient", 1},
    [NODE_BRIDGE_TRANSFER] = {"bridge transfer", TRANSFER_USAGE,
                              "--token --chain --message --valid-for --destination-rpc --fast "
                              "--filler --fee --max-fee --again --trust-recipient",
                              1},
    [NODE_BRIDGE_DELIVER] = {"bridge deliver", DELIVER_USAGE,
                             "--max-fee --destination-rpc --trust-recipient", 1},
    [NODE_BRIDGE_EXPORT] = {"bridge export", LOCKBOX_USAGE, "--token --max-fee", 0},
    [NODE_BRIDGE_WRAP] = {"bridge wrap", LOCKBOX_USAGE, "--token --max-fee --again --trust-token",
                          1},
    [NODE_BRIDGE_UNWRAP] = {"bridge unwrap", LOCKBOX_USAGE, "--token --max-fee --again", 1},
    [NODE_BRIDGE_FORCE] = {"force", FORCE_USAGE,
                           "--value --data --gas-limit --max-fee --again --trust-recipient", 0},
    [NODE_VOLITION_IN] = {"volition in", VOLITION_USAGE, "--token --max-fee --again --trust-token",
                          1},
    [NODE_VOLITION_OUT] = {"volition out", VOLITION_USAGE, "--token --max-fee --again", 1},
};

static int dispatch(enum node_bridge_command command, FILE *out, FILE *err, int argc, char **argv)
{
    struct node_bridge_options o = {.session.pays =
                                        strstr(COMMANDS[command].flags, "--again") != NULL};
    struct node_cli_flag flags[] = {{"--l1", NULL, &o.session.l1},
                                    {"--rpc", NULL, &o.session.rpc},
                                    {"--sender", NULL, &o.session.sender},
                                    {"--contract", NULL, &o.session.contract},
                                    {"--to", NULL, &o.to},
                                    {"--no-wait", &o.session.no_wait, NULL},
                                    {"--trust-nodes", &o.session.trust_nodes, NULL},
                                    {"--token", NULL, &o.token},
                                    {"--force", &o.force, NULL},
                                    {"--value", NULL, &o.value},
                                    {"--data", NULL, &o.data},
                                    {"--max-fee", NULL, &o.max_fee},
                                    {"--gas-limit", NULL, &o.gas_limit},
                                    {"--chain", NULL, &o.chain},
                                    {"--message", NULL, &o.message},
                                    {"--valid-for", NULL, &o.valid_for},
                                    {"--destination-rpc", NULL, &o.destination_rpc},
                                    {"--fast", &o.fast, NULL},
                                    {"--filler", NULL, &o.filler},
                                    {"--fee", NULL, &o.fee},
                                    {"--trust-recipient", &o.session.trust_recipient, NULL},
                                    {"--trust-token", &o.trust_token, NULL},
                                    {"--again", NULL, &o.session.again}};
    struct node_cli_spec spec = {.command = COMMANDS[command].name,
                                 .prints_json = true,
                                 .usage = COMMANDS[command].usage,
                                 .flags = flags,
                                 .flag_count = COMMON_FLAGS,
                                 .words_min = COMMANDS[command].words_min,
                                 .words_max = 1};
    struct node_cli cli;
    for (size_t i = COMMON_FLAGS; i < sizeof flags / sizeof flags[0]; i++)
        if (strstr(COMMANDS[command].flags, flags[i].name) != NULL)
            flags[spec.flag_count++] = flags[i];
    int code = node_cli_parse(&cli, &spec, out, err, argc, argv);
    if (code == NODE_EXIT_OK && !cli.help)
        code = node_cli_load(&cli, err);
    if (code == NODE_EXIT_OK && !cli.help) {
        o.argument = cli.word_count > 0 ? cli.words[0] : NULL;
        code = node_bridge_run(command, &o, &cli, out, err);
    }
    node_cli_free(&cli);
    return code;
}

int node_force_run(FILE *out, FILE *err, int argc, char **argv)
{
    return dispatch(NODE_BRIDGE_FORCE, out, err, argc, argv);
}

static int choose(const char *group, const char *usage, FILE *out, FILE *err, int argc, char **argv)
{
    const char *word = argc < 2 ? "" : argv[1];
    if (strcmp(word, "--help") == 0 || strcmp(word, "-h") == 0) {
        fprintf(out, "%s\n", usage);
        return NODE_EXIT_OK;
    }
    for (enum node_bridge_command c = NODE_BRIDGE_DEPOSIT; c <= NODE_VOLITION_OUT; c++)
        if (strncmp(COMMANDS[c].name, group, strlen(group)) == 0 &&
            strcmp(word, COMMANDS[c].name + strlen(group) + 1) == 0)
            return dispatch(c, out, err, argc - 1, argv + 1);
    if (word[0] != '\0')
        fprintf(err, "tandem %s: unknown subcommand \"%.*s\"\n", group, node_cli_name_len(word),
                word);
    fprintf(err, "%.*s\n", (int)strcspn(usage, "\n"), usage);
    return NODE_EXIT_USAGE;
}

int node_bridge_cli_run(FILE *out, FILE *err, int argc, char **argv)
{
    return choose("bridge", USAGE, out, err, argc, argv);
}

int node_volition_run(FILE *out, FILE *err, int argc, char **argv)
{
    return choose("volition", VOLITION_USAGE, out, err, argc, argv);
}
