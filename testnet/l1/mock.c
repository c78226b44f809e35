#include "testnet/l1/mock.h"

#include <string.h>

#include "base/core/assert.h"
#include "base/core/hex.h"
#include "chain/batch/settling.h"
#include "chain/genesis/genesis.h"
#include "common/exit_codes.h"
#include "l1/calls/mock.h"
#include "testnet/l1/l1_node.h"
#include "testnet/services/services.h"

#define ANSWER_BYTES_MAX 4096u /* of anvil to two requests without a result */

int testnet_mock_check(const struct testnet *t, const struct node_cli *cli, FILE *err,
                       const char *l1, bool made)
{
    const char *wanted = l1 != NULL ? l1 : made ? t->l1 : testnet_profile(t->l1_profile)->node;
    if (strcmp(wanted, TESTNET_ANVIL) == 0 || strcmp(wanted, TESTNET_HARDHAT) == 0 ||
        (made && strcmp(wanted, "off") == 0))
        return NODE_EXIT_OK;
    return node_cli_fail(cli, err, NODE_EXIT_USAGE,
                         "mock proofs need an L1 that this command starts, anvil or hardhat\nLeave "
                         "--l1 out");
}

static bool read_verifier(struct td_addr *verifier, struct td_hash *key_hash, const char *url,
                          const struct td_addr *contract)
{
    struct node_l1_at at = {};
    struct node_l1_program entry = {.disabled = true};
    const bool found =
        testnet_rpc_open(&at, url) &&
        node_l1_read_entry(&at, contract, NODE_L1_PROVEN_VERSION, &entry) == TD_OK &&
        node_l1_view(&at, &entry.verifier, abi_verifier_program_hash(key_hash)) == TD_OK;
    l1_rpc_free(at.rpc);
    *verifier = entry.verifier;
    return found;
}

/* Frees `l1`. */
static int replace(struct node_http_client *l1, const struct td_addr *verifier,
                   const struct td_hash *key_hash, const struct node_cli *cli, FILE *err)
{
    char address[TD_ADDR_TEXT_BYTES], hex[2u * NODE_L1_MOCK_BYTES + 3u];
    uint8_t code[NODE_L1_MOCK_BYTES];
    node_l1_mock_code(code, key_hash);
    td_addr_print(address, verifier);
    const enum td_error encoded =
        td_hex_encode(hex, sizeof hex, TD_HEX_PREFIXED, code, sizeof code);
    TD_ASSERT(encoded == TD_OK);
    /* anvil has this method under Hardhat's name too. */
    const int result =
        testnet_rpc_do(l1, "hardhat_setCode", "[\"%s\",\"%s\"]", address, hex) &&
                testnet_l1_mine(l1, 1, 0)
            ? NODE_EXIT_OK
            : node_cli_fail(cli, err, NODE_EXIT_UNAVAILABLE, "L1 keeps its verifier: %s", l1->why);
    node_http_client_free(l1);
    return result;
}

int testnet_mock_install(const struct testnet *t, const struct node_cli *cli, FILE *err)
{
    char url[TESTNET_URL_BYTES];
    struct node_http_client l1;
    struct td_addr verifier;
    struct td_hash key_hash;
    TD_ASSERT(t->mock && testnet_owns_l1(t));
    testnet_l1_url(url, t);
    if (!testnet_alive(&t->services[TESTNET_L1]) ||
        !read_verifier(&verifier, &key_hash, url, &t->contract))
        return node_cli_fail(cli, err, NODE_EXIT_UNAVAILABLE,
                             "L1 has no verifier that the mock could replace; see %s/l1/deploy.log",
                             t->dir);
    testnet_rpc_init_l1(&l1, t);
    return replace(&l1, &verifier, &key_hash, cli, err);
}

/* ---- for a chain that was founded by hand */

static int mock_founded(const struct node_genesis *g, const char *url, const struct node_cli *cli,
                        FILE *err)
{
    struct node_http_client l1;
    struct td_addr verifier;
    struct td_hash key_hash;
    if (!g->development)
        return node_cli_fail(cli, err, NODE_EXIT_CONFIG,
                             "only a development chain settles without proofs");
    if (!read_verifier(&verifier, &key_hash, url, &g->contract))
        return node_cli_fail(cli, err, NODE_EXIT_UNAVAILABLE,
                             "that L1 does not answer, or this chain is not deployed there");
    if (node_http_client_open(&l1, url, TESTNET_L1_TIMEOUT_MS, ANSWER_BYTES_MAX) == TD_OK)
        return replace(&l1, &verifier, &key_hash, cli, err);
    node_http_client_free(&l1);
    return node_cli_fail(cli, err, NODE_EXIT_USAGE, "--l1 is one URL");
}

int testnet_mock(FILE *out, FILE *err, int argc, char **argv)
{
    const char *file = NULL, *url = NULL;
    const struct node_cli_flag flags[] = {{.name = "--genesis", .value = &file},
                                          {.name = "--l1", .value = &url}};
    const struct node_cli_spec spec = {
        .command = "testnet mock",
        .usage = "usage: tandem testnet mock --genesis FILE --l1 URL\n\n"
                 "Lets a development chain that you have deployed on anvil or Hardhat settle\n"
                 "without proofs, by replacing its verifier.",
        .flags = flags,
        .flag_count = 2};
    struct node_cli cli;
    struct node_genesis g;
    struct node_genesis_error why;
    int code = node_cli_parse(&cli, &spec, out, err, argc, argv);
    if (code != NODE_EXIT_OK || cli.help)
        return code;
    if (file == NULL || url == NULL)
        return node_cli_fail(&cli, err, NODE_EXIT_USAGE, "--genesis and --l1 are needed");
    if (node_genesis_load(&g, file, &why) != TD_OK)
        return node_cli_fail(&cli, err, NODE_EXIT_CONFIG, "%s", why.text);
    code = mock_founded(&g, url, &cli, err);
    if (code == NODE_EXIT_OK)
        fputs("! " NODE_MOCK_PROOFS_TEXT "\n", out);
    node_genesis_free(&g);
    return code;
}
