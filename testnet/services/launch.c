#define _POSIX_C_SOURCE 200809L
#include "testnet/services/launch.h"

#include <errno.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/core/hex.h"
#include "base/core/keccak.h"
#include "base/host/file.h"
#include "common/keys/keystore.h"
#include "testnet/network/process.h"
#include "testnet/network/rpc.h"
#include "testnet/services/services.h"

/* On L1: a million ether, for the deposits too. */
#define L1_BALANCE "0xd3c21bcecceda1000000"
#define WORD_BYTES (NODE_PATH_BYTES + 32u)

void testnet_words_add(struct testnet_words *w, const char *format, ...)
{
    char text[WORD_BYTES];
    va_list args;
    va_start(args, format);
    (void)vsnprintf(text, sizeof text, format, args);
    va_end(args);
    char *word = strdup(text);
    TD_ASSERT(w->count < TESTNET_WORDS_MAX && word != NULL);
    w->argv[w->count++] = word;
}

void testnet_words_free(struct testnet_words *w)
{
    for (size_t i = 0; i < w->count; i++)
        free(w->argv[i]);
}

int testnet_launch(struct testnet *t, uint32_t service, struct testnet_words *w, int nice,
                   bool bound)
{
    char program[NODE_PATH_BYTES], log[NODE_PATH_BYTES];
    testnet_service_log(log, t, service);
    const struct testnet_program p = {
        .path = program, .argv = w->argv, .log = log, .bound = bound, .nice = nice};
    const int failed = testnet_own_program(program, "") != 0 ||
                       testnet_run_program(&t->services[service], &p) != 0;
    testnet_words_free(w);
    return -failed;
}

static struct td_addr account_of(struct td_hash *secret, const char *name)
{
    char text[64];
    struct td_addr address;
    td_keccak256(secret, text, (size_t)snprintf(text, sizeof text, "tandem development %s", name));
    const bool is_key = node_key_address(&address, NULL, secret->b);
    TD_ASSERT(is_key);
    return address;
}

struct td_addr testnet_service_account(const char *name)
{
    struct td_hash secret;
    return account_of(&secret, name);
}

int testnet_service_provide(const struct testnet *t, const char *name)
{
    char path[NODE_PATH_BYTES], key[2u * TD_HASH_BYTES + 1u], account[TD_ADDR_TEXT_BYTES];
    char params[TD_ADDR_TEXT_BYTES + 16u];
    struct node_http_client l1;
    struct td_hash secret;
    uint64_t nonce = 0;
    const struct td_addr address = account_of(&secret, name);
    td_addr_print(account, &address);
    (void)snprintf(params, sizeof params, "[\"%s\",\"latest\"]", account);
    testnet_rpc_init_l1(&l1, t);
    const bool funded = testnet_rpc_number(&nonce, &l1, "eth_getTransactionCount", params) &&
                        (nonce > 0 || testnet_rpc_do(&l1, "hardhat_setBalance",
                                                     "[\"%s\",\"" L1_BALANCE "\"]", account));
    node_http_client_free(&l1);
    const enum td_error encoded =
        td_hex_encode(key, sizeof key, TD_HEX_BARE, secret.b, sizeof secret.b);
    TD_ASSERT(encoded == TD_OK);
    const struct td_bytes content = td_bytes_of_text(key);
    (void)snprintf(path, sizeof path, "%.4050s/l1/%s", t->dir, name);
    errno = ECONNREFUSED;
    return funded ? td_file_replace(path, 0600, &content, 1) : -1;
}
