#define _POSIX_C_SOURCE 200809L
#include "testnet/l1/backing.h"

#include <stdlib.h>
#include <string.h>

#include "base/core/hex.h"
#include "base/host/file.h"
#include "base/host/secret.h"
#include "common/config/typed.h"
#include "common/keys/keystore.h"
#include "l1/deploy/plan.h"
#include "testnet/l1/l1_node.h"
#include "testnet/network/rpc.h"
#include "testnet/services/chains.h"
#include "testnet/services/services.h"

#define TIMEOUT_MS 5000u
#define ANSWER_BYTES_MAX 65536u
#define KEY_CHARS 64u
/* What a development account begins with: for gas, stakes and gifts. */
#define OWN_ETHER 10000u
#define GETH_DEV_CHAIN_ID 1337u
#define ETHER UINT64_C(1000000000000000000)

static bool read_deployer(struct td_addr *out, const char *key_file)
{
    uint8_t secret[32];
    size_t len = 0;
    char *text = (char *)td_file_read(key_file, KEY_CHARS + 1u, &len);
    const bool good =
        text != NULL && len >= KEY_CHARS &&
        td_hex_decode_fixed(secret, sizeof secret, TD_HEX_BARE, text, KEY_CHARS) == TD_OK &&
        node_key_address(out, NULL, secret);
    td_secret_wipe(secret, sizeof secret);
    if (text != NULL)
        td_secret_wipe(text, len);
    free(text);
    return good;
}

static bool is_paid(const struct testnet *t)
{
    char url[TESTNET_URL_BYTES];
    struct node_l1_at at;
    struct td_addr bridge;
    struct td_wei declared, unbacked;
    testnet_l1_url(url, t);
    const bool paid =
        testnet_rpc_open(&at, url) &&
        node_l1_view(&at, &t->contract, abi_chain_bridge(&bridge)) == TD_OK &&
        node_l1_view(&at, &bridge, abi_bridge_genesis_ether(t->chain_id, &declared)) == TD_OK &&
        node_l1_view(&at, &bridge, abi_bridge_unbacked(t->chain_id, &unbacked)) == TD_OK &&
        !td_wei_is_zero(&declared) && td_wei_is_zero(&unbacked);
    l1_rpc_free(at.rpc);
    return paid;
}

static bool read_balance(struct td_wei *out, struct node_http_client *l1, const char *account)
{
    char params[TD_ADDR_TEXT_BYTES + 16u];
    snprintf(params, sizeof params, "[\"%s\",\"latest\"]", account);
    json_t *answer = testnet_rpc_call(l1, "eth_getBalance", params);
    const char *text = json_string_value(answer);
    const bool good = text != NULL && td_quantity_parse(out, text, strlen(text)) == TD_OK;
    json_decref(answer);
    return good;
}

/* anvil has this method under Hardhat's name too. */
static bool set_balance(struct node_http_client *l1, const char *account, struct td_wei own,
                        const struct td_wei *backing)
{
    char amount[TD_QUANTITY_TEXT_BYTES];
    if (td_wei_add(&own, &own, backing) != TD_OK)
        return false;
    td_quantity_print(amount, &own);
    return testnet_rpc_do(l1, "hardhat_setBalance", "[\"%s\",\"%s\"]", account, amount);
}

/* The development accounts' keys are public, so no ether of a public L1 may stand behind them. */
static bool can_back_foreign(const struct testnet *t, struct node_http_client *l1,
                             const char *account)
{
    struct td_wei balance;
    uint64_t id;
    return read_balance(&balance, l1, account) &&
           (set_balance(l1, account, balance, &t->backing) ||
            (testnet_rpc_number(&id, l1, "eth_chainId", "[]") && id == GETH_DEV_CHAIN_ID &&
             td_wei_cmp(&balance, &t->backing) > 0));
}

bool testnet_backing_give(const struct testnet *t, const char *key_file)
{
    char account[TD_ADDR_TEXT_BYTES];
    struct node_http_client l1;
    struct td_addr deployer;
    struct td_wei own = td_wei_of_u64(ETHER);
    bool backs = true;
    if (!read_deployer(&deployer, key_file) || td_wei_mul_u64(&own, &own, OWN_ETHER, 0) != TD_OK)
        return testnet_owns_l1(t);
    td_addr_print(account, &deployer);
    if (testnet_owns_l1(t))
        testnet_rpc_init_l1(&l1, t);
    else if (node_http_client_open(&l1, t->l1, TIMEOUT_MS, ANSWER_BYTES_MAX) != TD_OK) {
        node_http_client_free(&l1);
        return false;
    }
    (void)testnet_l1_await(t, &l1);
    if (!is_paid(t) && testnet_owns_l1(t))
        (void)set_balance(&l1, account, own, &t->backing);
    else if (!is_paid(t))
        backs = can_back_foreign(t, &l1, account);
    node_http_client_free(&l1);
    return backs;
}

static void print_contract(FILE *out, const char *name, const struct td_addr *address)
{
    char text[TD_ADDR_TEXT_BYTES];
    td_addr_print(text, address);
    fprintf(out, "  %-11s %s\n", name, text);
}

static bool is_backed(const struct testnet *t)
{
    return testnet_is_second(t) || testnet_owns_l1(t) || t->backs || is_paid(t);
}

static void print_missing(FILE *out, const struct testnet *t)
{
    char amount[NODE_AMOUNT_TEXT_BYTES];
    fprintf(out,
            "  backing     %s is missing, so no ether can enter or leave: tandem l1 upgrade --back "
            "--home %s/n0 --sender %s/l1/deployer\n",
            node_amount_print(amount, &t->backing), t->dir, t->dir);
}

void testnet_backing_warn(FILE *out, const struct testnet *t)
{
    if (!is_backed(t))
        print_missing(out, t);
}

void testnet_backing_print(FILE *out, const struct testnet *t)
{
    char amount[NODE_AMOUNT_TEXT_BYTES];
    struct node_l1_addresses at;
    struct node_l1_delays delays;
    fputs("Contracts on L1 (`tandem l1 verify` checks them; progress in l1/deploy.log):\n", out);
    print_contract(out, "chain", &t->contract);
    if (!td_addr_is_zero(&t->deployer)) {
        testnet_contracts(&at, t);
        print_contract(out, "bridge", &at.bridge);
        print_contract(out, "factory", &at.factory);
        print_contract(out, "test token", &at.test_token);
    }
    node_amount_print(amount, &t->backing);
    if (is_backed(t))
        fprintf(out, "  backing     %s%s\n", amount,
                testnet_is_second(t) ? "" : ", paid into the bridge by the deployer");
    else
        print_missing(out, t);
    fputs("  council     12 published keys: keccak(\"tandem development council\" | byte 0 to 11)\n"
          "Development delays:\n",
          out);
    node_l1_delays(&delays, true);
    node_l1_delays_print(out, &delays);
}
