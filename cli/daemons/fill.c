#include "cli/bridge/command.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <time.h>

#include "common/exit_codes.h"
#include "services/filler/filler.h"
#include "services/filler/store.h"

static const char USAGE[] =
    "usage: tandem fill URL… --sender FILE [--l1 URL] [--offers FILE] [--listen HOST:PORT]\n"
    "       tandem fill list [--json]\n"
    "       tandem fill write-off ID\n\n"
    "Pays the recipients of fast transfers and withdrawals from its own funds, and is repaid when\n"
    "the ordinary payment arrives.  It can lose the sum of a source's limits.  The URLs are your\n"
    "own nodes, one for each chain.  It may be stopped at any time.\n\n"
    "  --sender FILE    keystore or hex key; it pays on L1 and on every chain\n"
    "  --l1 URL         a node of L1; else [l1] endpoints\n"
    "  --contract ADDR  one of the chains on L1, if a node is remote; else that of the home\n"
    "  --trust-nodes    the nodes are yours, although one is not on loopback\n"
    "  --offers FILE    routes, fees and limits (HOME/offers.toml)\n"
    "  --failure-budget AMOUNT\n"
    "                   the gas that failed fills may cost a day, at each destination (0.02ether)\n"
    "  --accept-operations ID,…\n"
    "                   go on filling while these operations of the timelock are ready;\n"
    "                   `pruned` stands for those whose events L1's endpoints have pruned\n"
    "  --listen ADDR    serve /offers, /healthz and /metrics there\n\n"
    "  list             the fills that the home keeps, each until its repayment is final\n"
    "  write-off ID     give up a fill that will not be repaid, which frees its part of the "
    "limit\n\n"
    "Exit: 0 stopped or done; 78 the offers or the chains do not fit; 83 a filler is running.";

/* ---- the stored fills */

static int add_fill(void *list, const struct filler_fill *fill, const struct td_addr *account)
{
    const struct abi_order *order = &fill->order;
    json_t *item = json_object();
    session_put_hash(item, "id", &fill->id);
    session_put_address(item, "filler", account);
    session_put_number(item, "source", order->source);
    session_put_number(item, "destination", order->destination);
    if (td_addr_is_zero(&order->token))
        (void)json_object_set_new(item, "token", json_null());
    else
        session_put_address(item, "token", &order->token);
    session_put_amount(item, "amount", &order->amount);
    session_put_amount(item, "fee", &order->fee);
    session_put_hash(item, "transactionHash", &fill->tx);
    session_put_number(item, "storedAt", fill->stored_s);
    (void)json_object_set_new(item, "reverted", json_boolean(fill->failed_s != 0));
    (void)json_array_append_new(list, item);
    return NODE_EXIT_OK;
}

static int print_fill(void *out, const struct filler_fill *fill, const struct td_addr *account)
{
    char id[TD_HASH_TEXT_BYTES], tx[TD_HASH_TEXT_BYTES], token[TD_ADDR_TEXT_BYTES] = "";
    char amount[NODE_AMOUNT_TEXT_BYTES];
    const struct abi_order *order = &fill->order;
    const bool ether = td_addr_is_zero(&order->token);
    const uint64_t now_s = (uint64_t)time(NULL);
    (void)account;
    td_hash_print(id, &fill->id);
    td_hash_print(tx, &fill->tx);
    if (ether) {
        node_amount_print(amount, &order->amount);
    } else {
        td_wei_print(amount, &order->amount);
        td_addr_print(token, &order->token);
    }
    fprintf(out,
            "%s\n  %s%s%s from %" PRIu64 " to %" PRIu64 ", %s %" PRIu64
            " minutes ago\n  ordered in %s\n",
            id, amount, ether ? "" : " smallest units of ", token, order->source,
            order->destination, fill->failed_s != 0 ? "reverted" : "stored",
            now_s > fill->stored_s ? (now_s - fill->stored_s) / 60u : 0, tx);
    return NODE_EXIT_OK;
}

static int list_fills(const struct node_cli *cli, FILE *out, FILE *err)
{
    struct filler_store store;
    if (cli->word_count != 1)
        return node_cli_fail(cli, err, NODE_EXIT_USAGE, "list takes no arguments");
    filler_store_init(&store, cli);
    json_t *list = json_array();
    int code = filler_store_each(&store, cli, err, add_fill, list);
    if (code == NODE_EXIT_OK && cli->json) {
        (void)json_dumpf(list, out, JSON_COMPACT);
        fputc('\n', out);
    } else if (code == NODE_EXIT_OK && json_array_size(list) == 0) {
        fprintf(out, "%s has no fills\n", cli->home);
    } else if (code == NODE_EXIT_OK) {
        code = filler_store_each(&store, cli, err, print_fill, out);
    }
    json_decref(list);
    return code;
}

static int write_off(const struct node_cli *cli, FILE *out, FILE *err)
{
    struct filler_store store;
    struct td_hash id;
    if (cli->word_count != 2 || !filler_id_parse(&id, cli->words[1], strlen(cli->words[1])))
        return node_cli_fail(cli, err, NODE_EXIT_USAGE,
                             "write-off takes one order's id, 0x and 64 hex digits");
    filler_store_init(&store, cli);
    int code = filler_store_lock(&store, cli, err);
    if (code == NODE_EXIT_OK && !filler_store_write_off(&store, &id))
        code = errno == ENOENT
                   ? node_cli_fail(cli, err, NODE_EXIT_NO_INPUT, "%s has no fill with that id",
                                   cli->home)
                   : node_cli_fail(cli, err, NODE_EXIT_IO, "%s: %s", store.folder, strerror(errno));
    filler_store_reset(&store);
    if (code == NODE_EXIT_OK)
        fprintf(out, cli->json ? "{\"writtenOff\":\"%s\"}\n" : "%s is written off\n",
                cli->words[1]);
    return code;
}

/* ---- the command */

int node_fill_cli_run(FILE *out, FILE *err, int argc, char **argv)
{
    struct node_filler_options o = {.l1 = NULL};
    const struct node_cli_flag flags[] = {{"--l1", NULL, &o.l1},
                                          {"--sender", NULL, &o.sender},
                                          {"--contract", NULL, &o.contract},
                                          {"--trust-nodes", &o.trust_nodes, NULL},
                                          {"--offers", NULL, &o.offers},
                                          {"--failure-budget", NULL, &o.failure_budget},
                                          {"--accept-operations", NULL, &o.accept_operations},
                                          {"--listen", NULL, &o.listen}};
    const struct node_cli_spec spec = {.command = "fill",
                                       .prints_json = true,
                                       .usage = USAGE,
                                       .flags = flags,
                                       .flag_count = sizeof flags / sizeof flags[0],
                                       .words_min = 1,
                                       .words_max = MULTICHAIN_CHAINS_MAX};
    struct node_cli cli;
    int code = node_cli_parse(&cli, &spec, out, err, argc, argv);
    if (code != NODE_EXIT_OK || cli.help)
        return code;
    const bool lists = strcmp(cli.words[0], "list") == 0;
    const bool is_daemon = !lists && strcmp(cli.words[0], "write-off") != 0;
    for (size_t i = 0; i < spec.flag_count && !is_daemon; i++)
        if (flags[i].value != NULL ? *flags[i].value != NULL : *flags[i].seen)
            code = node_cli_fail(&cli, err, NODE_EXIT_USAGE, "%s takes no %s", cli.words[0],
                                 flags[i].name);
    if (is_daemon && cli.json)
        code = node_cli_fail(&cli, err, NODE_EXIT_USAGE, "the daemon has no result in JSON");
    if (code == NODE_EXIT_OK)
        code = node_cli_load(&cli, err);
    if (code == NODE_EXIT_OK)
        code = is_daemon ? node_filler_run(&o, &cli, err)
               : lists   ? list_fills(&cli, out, err)
                         : write_off(&cli, out, err);
    node_cli_free(&cli);
    return code;
}
