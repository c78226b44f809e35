#define _POSIX_C_SOURCE 200809L
#include "testnet/commands/status.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdlib.h>

#include "base/core/assert.h"
#include "chain/batch/settling.h"
#include "common/exit_codes.h"
#include "testnet/commands/commands.h"
#include "testnet/l1/backing.h"
#include "testnet/network/accounts.h"
#include "testnet/network/genesis.h"
#include "testnet/network/make.h"
#include "testnet/services/chains.h"
#include "testnet/services/committee.h"
#include "testnet/services/filler.h"
#include "testnet/services/services.h"

#define LOCAL "://127.0.0.1:%u"

static bool is_running(const struct testnet *t)
{
    bool alive = false;
    for (uint32_t i = 0; i < testnet_count(t); i++)
        alive = alive || testnet_alive(&t->nodes[i]);
    return alive;
}

/* ---- for people */

static void print_headline(FILE *out, const struct testnet *t)
{
    fprintf(out, "✓ %" PRIu32 " validators", t->validators);
    if (t->followers > 0)
        fprintf(out, ", %" PRIu32 " followers", t->followers);
    if (t->has_l1)
        fprintf(out, "  ✓ L1 (%s)  %s", testnet_owns_l1(t) ? t->l1 : "elsewhere",
                t->mock     ? "! mock prover"
                : t->proves ? "✓ prover"
                            : "– prover off");
    fputc('\n', out);
}

static void print_slow_finality(FILE *out, const struct testnet *t)
{
    if (t->has_l1 && testnet_profile(t->l1_profile)->checkpoints)
        fprintf(out,
                "L1 finalizes a block after 13 to 19 minutes; skip that: tandem testnet fault l1 "
                "mine 96 --dir %s\n",
                t->dir);
}

static void print_processes(FILE *out, const struct testnet *t)
{
    char url[TESTNET_URL_BYTES];
    fprintf(out, "  node  rpc                     p2p     ops     role\n");
    for (uint32_t i = 0; i < testnet_count(t); i++)
        fprintf(out, "  n%-4" PRIu32 " http://127.0.0.1:%-6u  %-6u  %-6u  %s\n", i,
                (unsigned)testnet_http_port(t, i), (unsigned)testnet_p2p_port(t, i),
                (unsigned)testnet_ops_port(t, i), testnet_role(t, i));
    testnet_l1_url(url, t);
    if (t->has_l1)
        fprintf(out, "  L1    %-38s chain id %" PRIu64 "\n", url, t->l1_chain_id);
    for (uint32_t i = 0; t->has_l1 && testnet_has_committee(t) && i < TESTNET_MEMBERS; i++)
        fprintf(out, "  da%-3" PRIu32 " http://127.0.0.1:%-21u member of the %s committee\n", i,
                (unsigned)testnet_member_port(t, i), t->volition ? "volition" : "validium's");
    if (testnet_runs_filler(t))
        fprintf(out, "  fill  http://127.0.0.1:%-21u filler of fast transfers and withdrawals\n",
                (unsigned)testnet_filler_port(t));
    if (t->has_l1 && t->l1_profile != TESTNET_PROFILE_DEV)
        fprintf(out, "  L1    http://127.0.0.1:%-21u as n0 sees it, with the profile %s\n",
                (unsigned)testnet_gateway_port(t, 0), testnet_profile(t->l1_profile)->name);
}

static void print_accounts(FILE *out, const struct testnet *t)
{
    struct td_secp *secp = td_secp_new();
    TD_ASSERT(secp != NULL);
    fprintf(out, "Accounts (%" PRIu32 " × 10000 ETH%s, development only — never fund):\n",
            t->accounts,
            td_hash_is_zero(&t->inputs_hash) ? "" : " unless your file says otherwise");
    for (uint32_t i = 0; i < t->accounts; i++) {
        const struct testnet_account_text account = testnet_dev_account_text(secp, i);
        fprintf(out, "  %s key %s\n", account.address, account.key);
    }
    td_secp_free(secp);
}

void testnet_status_print(FILE *out, const struct testnet *t)
{
    print_headline(out, t);
    print_processes(out, t);
    print_slow_finality(out, t);
    if (t->upgrades)
        fprintf(out,
                "Its genesis has protocol version 1; every validator is ready for version 2%s\n",
                t->l1[0] != '\0' ? " once L1 takes it" : "");
    if (testnet_raises(t))
        fprintf(out,
                "It changes to protocol version %" PRIu32 " by itself, after its first batches\n",
                t->protocol);
    if (t->validators > 1)
        fprintf(out, "Encrypted RPC http://127.0.0.1:%u/encrypted, %s\n",
                (unsigned)testnet_http_port(t, 0),
                testnet_has_payer(t) ? "from the epoch after the activation"
                                     : "on a network made with --protocol 3 or later");
    if (t->has_l1)
        testnet_backing_print(out, t);
    testnet_chains_print(out, t);
    fprintf(out, "Portal for wallets http://127.0.0.1:%u/portal\n",
            (unsigned)testnet_ops_port(t, 0));
    print_accounts(out, t);
    if (t->mock)
        fputs("! " NODE_MOCK_PROOFS_TEXT ", so `tandem l1 verify` fails\n", out);
    fprintf(out,
            "Chain id %" PRIu64 "   Dashboard http://127.0.0.1:%u   Try: cast block-number -r "
            "http://127.0.0.1:%u\n",
            t->chain_id, (unsigned)testnet_ops_port(t, 0), (unsigned)testnet_http_port(t, 0));
    fflush(out);
}

void testnet_status_print_brief(FILE *out, const struct testnet *t, const char *dir)
{
    const unsigned rpc = testnet_http_port(t, 0), ops = testnet_ops_port(t, 0);
    char url[TESTNET_URL_BYTES];
    struct testnet second;
    struct td_secp *secp = td_secp_new();
    TD_ASSERT(secp != NULL);
    const struct testnet_account_text account = testnet_dev_account_text(secp, 0);
    td_secp_free(secp);
    print_headline(out, t);
    fprintf(out, "  RPC        http" LOCAL "  chain id %" PRIu64 "\n", rpc, t->chain_id);
    if (t->two_chains && testnet_chains_load(&second, t) == TD_OK)
        fprintf(out, "  Chain 2    http" LOCAL "  chain id %" PRIu64 "\n",
                (unsigned)testnet_http_port(&second, 0), t->chain_id + 1u);
    testnet_l1_url(url, t);
    if (t->has_l1)
        fprintf(out, "  L1         %s  chain id %" PRIu64 "\n", url, t->l1_chain_id);
    fprintf(out, "  Dashboard  http" LOCAL "\n  Portal     http" LOCAL "/portal\n", ops, ops);
    fprintf(out, "  Account    %s  funded; key is public\n  Key        %s\n", account.address,
            account.key);
    if (t->has_l1)
        testnet_backing_warn(out, t);
    print_slow_finality(out, t);
    if (t->mock)
        fputs("! " NODE_MOCK_PROOFS_TEXT "\n", out);
    fprintf(out, "Next: open the dashboard, or try `cast block-number -r http" LOCAL "`\n", rpc);
    fputs("All nodes, contracts and accounts: tandem testnet status", out);
    if (dir != NULL)
        fprintf(out, " --dir %s", dir);
    fputc('\n', out);
    fflush(out);
}

/* ---- for scripts */

static json_t *url_of(const char *scheme, uint16_t port, const char *path)
{
    return json_sprintf("%s" LOCAL "%s", scheme, (unsigned)port, path);
}

static json_t *nodes_of(const struct testnet *t)
{
    json_t *list = json_array();
    for (uint32_t i = 0; i < testnet_count(t); i++) {
        char home[NODE_PATH_BYTES];
        testnet_path(home, t, i, NULL);
        json_array_append_new(list,
                              json_pack("{s:s,s:s,s:o,s:o,s:o}", "role", testnet_role(t, i), "home",
                                        home, "rpc", url_of("http", testnet_http_port(t, i), ""),
                                        "ws", url_of("ws", testnet_ws_port(t, i), ""), "ops",
                                        url_of("http", testnet_ops_port(t, i), "")));
    }
    return list;
}

/* Of a folder of release 0.1 only the chain's own address is known. */
static json_t *contracts_of(const struct testnet *t)
{
    struct node_l1_addresses at = {.chain = t->contract};
    char *text = NULL;
    size_t len = 0;
    if (td_addr_is_zero(&t->contract))
        return json_null();
    if (!td_addr_is_zero(&t->deployer))
        testnet_contracts(&at, t);
    FILE *f = open_memstream(&text, &len);
    TD_ASSERT(f != NULL);
    node_l1_addresses_write(f, &at, true);
    const bool closed = fclose(f) == 0;
    TD_ASSERT(closed); /* memory only */
    json_t *contracts = json_loadb(text, len, 0, NULL);
    free(text);
    return contracts;
}

static json_t *accounts_of(const struct testnet *t)
{
    json_t *list = json_array();
    struct td_secp *secp = td_secp_new();
    TD_ASSERT(secp != NULL);
    for (uint32_t i = 0; i < t->accounts; i++) {
        const struct testnet_account_text account = testnet_dev_account_text(secp, i);
        json_array_append_new(
            list, json_pack("{s:s,s:s}", "address", account.address, "privateKey", account.key));
    }
    td_secp_free(secp);
    return list;
}

static json_t *l1_of(const struct testnet *t)
{
    char url[TESTNET_URL_BYTES];
    testnet_l1_url(url, t);
    return t->has_l1 ? json_pack("{s:I,s:s}", "chainId", (json_int_t)t->l1_chain_id, "rpc", url)
                     : json_null();
}

/* NULL if a path or URL is not UTF-8. */
static json_t *chain_of(const struct testnet *t)
{
    return json_pack(
        "{s:s,s:b,s:I,s:o,s:o,s:o,s:o,s:s,s:o,s:o,s:o,s:o}", "dir", t->dir, "running",
        is_running(t), "chainId", (json_int_t)t->chain_id, "rpc",
        url_of("http", testnet_http_port(t, 0), ""), "ws", url_of("ws", testnet_ws_port(t, 0), ""),
        "dashboard", url_of("http", testnet_ops_port(t, 0), ""), "portal",
        url_of("http", testnet_ops_port(t, 0), "/portal"), "prover", testnet_prover(t), "l1",
        l1_of(t), "contracts", contracts_of(t), "accounts", accounts_of(t), "nodes", nodes_of(t));
}

int testnet_status_print_json(FILE *out, const struct testnet *t, const struct node_cli *cli,
                              FILE *err)
{
    struct testnet second;
    const bool has_second = t->two_chains && testnet_chains_load(&second, t) == TD_OK;
    const int code = has_second ? testnet_read_genesis(&second, cli, err) : NODE_EXIT_OK;
    if (code != NODE_EXIT_OK)
        return code;
    json_t *root = chain_of(t);
    if (root == NULL)
        return node_cli_fail(cli, err, NODE_EXIT_USAGE,
                             "--json needs a folder and an L1 address in UTF-8");
    json_object_set_new(root, "filler",
                        testnet_runs_filler(t) ? url_of("http", testnet_filler_port(t), "")
                                               : json_null());
    json_object_set_new(root, "secondChain", has_second ? chain_of(&second) : json_null());
    json_dumpf(root, out, JSON_COMPACT);
    fputc('\n', out);
    fflush(out);
    json_decref(root);
    return NODE_EXIT_OK;
}

/* ---- the command */

int testnet_status(FILE *out, FILE *err, int argc, char **argv)
{
    const char *dir = NULL;
    const struct node_cli_flag flags[] = {{.name = "--dir", .value = &dir}};
    const struct node_cli_spec spec = {
        .command = "testnet status",
        .prints_json = true,
        .usage = "usage: tandem testnet status [--dir DIR] [--json]\n\n"
                 "All nodes, contracts, delays and accounts of the network.  Exit 1 when no node "
                 "runs.",
        .flags = flags,
        .flag_count = 1};
    struct node_cli cli;
    struct testnet t;
    int code = node_cli_parse(&cli, &spec, out, err, argc, argv);
    if (code != NODE_EXIT_OK || cli.help)
        return code;
    code = testnet_find(&t, &cli, err, dir);
    if (code == NODE_EXIT_OK)
        code = testnet_read_genesis(&t, &cli, err);
    if (code != NODE_EXIT_OK)
        return code;
    const bool running = is_running(&t);
    if (cli.json) {
        code = testnet_status_print_json(out, &t, &cli, err);
    } else {
        fputs(running ? "Running: " : "Stopped; it last had: ", out);
        testnet_status_print(out, &t);
    }
    return code == NODE_EXIT_OK && !running ? NODE_EXIT_CHECK_FAILED : code;
}
