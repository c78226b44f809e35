#include "testnet/l1/mock.h"

#include <string.h>

#include "base/core/assert.h"
#include "base/core/hex.h"
#include "common/exit_codes.h"
#include "l1/calls/mock.h"
#include "testnet/l1/l1_node.h"
#include "testnet/services/services.h"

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

static bool read_verifier(struct td_addr *verifier, struct td_hash *key_hash,
                          const struct testnet *t)
{
    char url[TESTNET_URL_BYTES];
    struct node_l1_at at;
    struct node_l1_program entry = {.disabled = true};
    testnet_l1_url(url, t);
    const bool found =
        testnet_rpc_open(&at, url) &&
        node_l1_read_entry(&at, &t->contract, NODE_L1_PROVEN_VERSION, &entry) == TD_OK &&
        node_l1_view(&at, &entry.verifier, abi_verifier_program_hash(key_hash)) == TD_OK;
    l1_rpc_free(at.rpc);
    *verifier = entry.verifier;
    return found;
}

int testnet_mock_install(const struct testnet *t, const struct node_cli *cli, FILE *err)
{
    char address[TD_ADDR_TEXT_BYTES], hex[2u * NODE_L1_MOCK_BYTES + 3u];
    uint8_t code[NODE_L1_MOCK_BYTES];
    struct node_http_client l1;
    struct td_addr verifier;
    struct td_hash key_hash;
    TD_ASSERT(t->mock && testnet_owns_l1(t));
    if (!testnet_alive(&t->services[TESTNET_L1]) || !read_verifier(&verifier, &key_hash, t))
        return node_cli_fail(cli, err, NODE_EXIT_UNAVAILABLE,
                             "L1 has no verifier that the mock could replace; see %s/l1/deploy.log",
                             t->dir);
    node_l1_mock_code(code, &key_hash);
    td_addr_print(address, &verifier);
    TD_ASSERT(td_hex_encode(hex, sizeof hex, TD_HEX_PREFIXED, code, sizeof code) == TD_OK);
    testnet_rpc_init_l1(&l1, t);
    /* anvil has this method under Hardhat's name too. */
    const int result =
        testnet_rpc_do(&l1, "hardhat_setCode", "[\"%s\",\"%s\"]", address, hex) &&
                testnet_l1_mine(&l1, 1, 0)
            ? NODE_EXIT_OK
            : node_cli_fail(cli, err, NODE_EXIT_UNAVAILABLE, "L1 keeps its verifier: %s", l1.why);
    node_http_client_free(&l1);
    return result;
}
