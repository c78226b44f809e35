#include "testnet/network/rpc.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>

#include "base/core/assert.h"
#include "base/core/hex.h"
#include "home/descriptors.h"
#include "home/l1_client.h"

/* A client takes three descriptors, and waiting for a process another.  With one of each for all
 * nodes, a command needs more than the usual 1,024. */
#define LARGE_DESCRIPTORS (8u * TESTNET_NODES_MAX)

static void claim_descriptors(void)
{
    struct rlimit limit;
    if (getrlimit(RLIMIT_NOFILE, &limit) == 0)
        node_descriptors_claim(
            &(struct node_descriptors){.needed = LARGE_DESCRIPTORS, .allowed = limit.rlim_max});
}

void testnet_rpc_init(struct node_http_client *c, const struct testnet *t, uint32_t node,
                      uint32_t timeout_ms)
{
    if (testnet_is_large(t))
        claim_descriptors();
    node_http_client_init(c, "127.0.0.1", testnet_http_port(t, node), timeout_ms);
}

void testnet_rpc_init_l1(struct node_http_client *c, const struct testnet *t)
{
    node_http_client_init(c, "127.0.0.1", testnet_l1_control_port(t), TESTNET_L1_TIMEOUT_MS);
}

bool testnet_rpc_do(struct node_http_client *c, const char *method, const char *params, ...)
{
    char text[768];
    va_list args;
    va_start(args, params);
    vsnprintf(text, sizeof text, params, args);
    va_end(args);
    json_t *result = testnet_rpc_call(c, method, text);
    json_decref(result);
    return result != NULL;
}

bool testnet_rpc_open(struct node_l1_at *out, const char *url)
{
    char why[160];
    return node_l1_rpc_new(&out->rpc, NULL, url, why) == TD_OK &&
           l1_rpc_head(out->rpc, L1_LATEST, &out->head) == TD_OK;
}

bool testnet_rpc_view(const char *url, const struct td_addr *contract, struct l1_view view)
{
    struct node_l1_at at;
    const bool read = testnet_rpc_open(&at, url) && node_l1_view(&at, contract, view) == TD_OK;
    l1_rpc_free(at.rpc);
    return read;
}

bool testnet_wei(struct td_wei *out, const json_t *v)
{
    const char *text = json_string_value(v);
    return text != NULL && td_quantity_parse(out, text, strlen(text)) == TD_OK;
}

bool testnet_rpc_balance(struct td_wei *out, struct node_http_client *c,
                         const struct td_addr *account, const char *block)
{
    char address[TD_ADDR_TEXT_BYTES], params[sizeof address + 32u];
    td_addr_print(address, account);
    (void)snprintf(params, sizeof params, "[\"%s\",\"%.20s\"]", address, block);
    json_t *answer = testnet_rpc_call(c, "eth_getBalance", params);
    const bool good = testnet_wei(out, answer);
    json_decref(answer);
    return good;
}

bool testnet_quantity(uint64_t *out, const json_t *v)
{
    struct td_wei wei;
    if (!testnet_wei(&wei, v) || !td_wei_is_u64(&wei))
        return false;
    *out = wei.limb[0];
    return true;
}

static json_t *post(struct node_http_client *c, struct td_bytes text)
{
    json_error_t where;
    if (node_http_post(c, text) != TD_OK)
        return NULL;
    json_t *root = json_loadb(c->body, c->body_len, JSON_DECODE_ANY, &where);
    if (root == NULL)
        snprintf(c->why, sizeof c->why, "HTTP status %d and no JSON", c->status);
    return root;
}

json_t *testnet_rpc_call(struct node_http_client *c, const char *method, const char *params)
{
    const size_t cap = 64u + strlen(method) + strlen(params);
    char *text = malloc(cap);
    if (text == NULL) {
        snprintf(c->why, sizeof c->why, "out of memory");
        return NULL;
    }
    int len = snprintf(text, cap, "{\"jsonrpc\":\"2.0\",\"id\":1,\"method\":\"%s\",\"params\":%s}",
                       method, params);
    TD_ASSERT(len > 0 && (size_t)len < cap);
    json_t *root = post(c, td_bytes_of(text, (size_t)len));
    free(text);
    if (root == NULL)
        return NULL;
    json_t *result = json_object_get(root, "result");
    const char *message =
        json_string_value(json_object_get(json_object_get(root, "error"), "message"));
    if (result == NULL)
        snprintf(c->why, sizeof c->why, "%s: %.80s", method, message == NULL ? "?" : message);
    json_incref(result);
    json_decref(root);
    return result;
}

bool testnet_rpc_number(uint64_t *out, struct node_http_client *c, const char *method,
                        const char *params)
{
    json_t *result = testnet_rpc_call(c, method, params);
    bool good = result != NULL && testnet_quantity(out, result);
    if (result != NULL && !good)
        snprintf(c->why, sizeof c->why, "%s: no number came", method);
    json_decref(result);
    return good;
}

json_t *testnet_rpc_batch(struct node_http_client *c, struct td_bytes text, json_t **answers,
                          uint32_t count)
{
    TD_ASSERT(count <= TESTNET_BATCH_MAX);
    memset(answers, 0, count * sizeof *answers);
    json_t *root = post(c, text);
    if (root == NULL)
        return NULL;
    if (!json_is_array(root)) {
        snprintf(c->why, sizeof c->why, "HTTP status %d and no batch of answers", c->status);
        json_decref(root);
        return NULL;
    }
    for (size_t i = 0; i < json_array_size(root); i++) {
        json_t *one = json_array_get(root, i);
        json_int_t id = json_is_integer(json_object_get(one, "id"))
                            ? json_integer_value(json_object_get(one, "id"))
                            : -1;
        if (id >= 0 && id < (json_int_t)count)
            answers[id] = one;
    }
    return root;
}
