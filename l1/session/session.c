/* Who acts on which chain, and questions to both layers. */
#define _POSIX_C_SOURCE 200809L
#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/host/secret.h"
#include "home/argument.h"
#include "home/home.h"
#include "l1/session/session.h"
#include "settlement/client/any_method.h"

#define TIMEOUT_MS 15000u
#define VIEW_GAS 1000000u
/* For how long an endpoint may be silent: at first, and once a command is under way. */
#define PATIENCE_S 10u
#define PATIENCE_RUNNING_S 3600u

/* ---- words */

struct td_wei bridge_word_of(const struct td_addr *address)
{
    uint8_t bytes[TD_WEI_BYTES] = {0};
    struct td_wei word;
    memcpy(bytes + TD_WEI_BYTES - TD_ADDR_BYTES, address->b, TD_ADDR_BYTES);
    td_wei_decode(&word, bytes);
    return word;
}

struct td_addr bridge_address_of(const struct td_wei *word)
{
    uint8_t bytes[TD_WEI_BYTES];
    struct td_addr address;
    td_wei_encode(bytes, word);
    memcpy(address.b, bytes + TD_WEI_BYTES - TD_ADDR_BYTES, TD_ADDR_BYTES);
    return address;
}

void bridge_put_word(struct td_writer *w, const struct td_wei *word)
{
    uint8_t bytes[TD_WEI_BYTES];
    td_wei_encode(bytes, word);
    td_put_bytes(w, bytes, sizeof bytes);
}

void bridge_put_call(struct td_writer *w, const struct bridge_words *call)
{
    l1_abi_function(w, call->function);
    for (size_t i = 0; i < call->count; i++)
        bridge_put_word(w, &call->words[i]);
}

bool bridge_get_word(struct td_wei *out, const json_t *object, const char *name)
{
    const char *text = json_string_value(name != NULL ? json_object_get(object, name) : object);
    return text != NULL && td_quantity_parse(out, text, strlen(text)) == TD_OK;
}

bool bridge_get_number(uint64_t *out, const json_t *object, const char *name)
{
    struct td_wei word;
    const bool good = bridge_get_word(&word, object, name) && td_wei_is_u64(&word);
    *out = good ? word.limb[0] : 0;
    return good;
}

bool bridge_get_bytes(void *out, size_t cap, size_t *len, const json_t *value)
{
    const char *text = json_string_value(value);
    return text != NULL &&
           td_hex_decode(out, cap, len, TD_HEX_PREFIXED, text, strlen(text)) == TD_OK;
}

bool bridge_get_fixed(void *out, size_t len, const json_t *value)
{
    size_t got;
    return bridge_get_bytes(out, len, &got, value) && got == len;
}

bool bridge_is(const json_t *object, const char *name, const char *text)
{
    const char *value = json_string_value(json_object_get(object, name));
    return value != NULL && strcmp(value, text) == 0;
}

bool bridge_bad_answer(struct bridge *b, const char *method)
{
    return bridge_fail(b, NODE_EXIT_UNAVAILABLE,
                       "the L2 node's answer to %s makes no sense\nName another node: --rpc URL",
                       method);
}

bool bridge_address_option(struct bridge *b, const char *name, const char *text,
                           struct td_addr *out)
{
    *out = b->account;
    const int code =
        text == NULL ? NODE_EXIT_OK : node_cli_address(b->cli, b->err, name, text, out);
    if (code != NODE_EXIT_OK)
        b->code = code;
    return code == NODE_EXIT_OK;
}

/* ---- questions */

static bool silent(struct bridge *b, struct l1_rpc *rpc)
{
    return bridge_fail(b, NODE_EXIT_UNAVAILABLE, "%s does not answer: %s\n%s",
                       rpc == b->l1 ? "L1" : "the L2 node", l1_rpc_why(rpc),
                       b->run[0] != '\0' ? "Run the same command again: it continues"
                       : rpc == b->l1    ? "Name another node: --l1 URL"
                                         : "Start it, or name another: --rpc URL");
}

bool bridge_retry(struct bridge *b, struct l1_rpc *rpc)
{
    bridge_wait(b, "%s to answer", rpc == b->l1 ? "L1" : "the L2 node");
    const bool running = b->run[0] != '\0' && !b->o->no_wait;
    return bridge_waited_s(b) < (running ? PATIENCE_RUNNING_S : PATIENCE_S) || silent(b, rpc);
}

bool bridge_view(struct bridge *b, struct l1_rpc *rpc, enum l1_tag tag, const struct td_addr *to,
                 const struct bridge_words *call, uint8_t *out, size_t cap, size_t *len)
{
    uint8_t data[4u + sizeof call->words];
    struct td_writer w;
    td_writer_init(&w, data, sizeof data);
    bridge_put_call(&w, call);
    const struct l1_rpc_call question = {
        .to = *to, .gas = VIEW_GAS, .data = td_bytes_of(data, w.len)};
    do {
        struct l1_head head;
        if (l1_rpc_head(rpc, tag, &head) != TD_OK)
            continue;
        const enum td_error err = l1_rpc_read(rpc, &question, &head, out, cap, len);
        if (err == TD_E_NOTFOUND || err == TD_E_NOSPACE)
            *len = 0;
        if (err == TD_OK || err == TD_E_NOTFOUND || err == TD_E_NOSPACE)
            return true;
    } while (bridge_retry(b, rpc));
    return false;
}

bool bridge_read(struct bridge *b, struct l1_rpc *rpc, const struct td_addr *to,
                 const struct bridge_words *call, struct td_wei *out)
{
    char address[TD_ADDR_TEXT_BYTES];
    uint8_t word[TD_WEI_BYTES];
    size_t len;
    if (!bridge_view(b, rpc, L1_LATEST, to, call, word, sizeof word, &len))
        return false;
    if (len == sizeof word) {
        td_wei_decode(out, word);
        return true;
    }
    td_addr_print(address, to);
    return bridge_fail(b, NODE_EXIT_CHECK_FAILED,
                       "%s on %s does not answer %s\nCheck the address and the endpoint", address,
                       rpc == b->l1 ? "L1" : "L2", call->function);
}

bool bridge_balance(struct bridge *b, struct l1_rpc *rpc, struct td_wei *out)
{
    struct l1_head head;
    while (l1_rpc_head(rpc, L1_LATEST, &head) != TD_OK ||
           l1_rpc_balance(rpc, &b->account, &head, out) != TD_OK)
        if (!bridge_retry(b, rpc))
            return false;
    return true;
}

static bool take_result(struct bridge *b, json_t **result, char refusal[BRIDGE_LINE_BYTES],
                        const char *method, const json_t *answer)
{
    const json_t *error = json_object_get(answer, "error");
    const char *message = json_string_value(json_object_get(error, "message"));
    json_t *value = json_object_get(answer, "result");
    if (error != NULL && (message == NULL || message[0] == '\0'))
        message = "an error without a message";
    *result = json_is_null(value) ? NULL : json_incref(value);
    if (refusal != NULL)
        snprintf(refusal, BRIDGE_LINE_BYTES, "%s", error != NULL ? message : "");
    return error == NULL || refusal != NULL ||
           bridge_fail(b, NODE_EXIT_CHECK_FAILED, "the L2 node refuses %s: %s", method, message);
}

bool bridge_ask(struct bridge *b, json_t **result, char refusal[BRIDGE_LINE_BYTES],
                const char *method, const char *params, ...)
{
    char text[2u * BRIDGE_CALLDATA_BYTES];
    json_t *answer;
    va_list args;
    va_start(args, params);
    vsnprintf(text, sizeof text, params, args);
    va_end(args);
    *result = NULL;
    while (l1_rpc_any(b->l2, method, text, &answer) != TD_OK)
        if (!bridge_retry(b, b->l2))
            return false;
    const bool good = take_result(b, result, refusal, method, answer);
    json_decref(answer);
    return good;
}

/* ---- opening */

/* What the L2 node names as its contract and L1.  False: it does not answer. */
static bool node_contract(struct bridge *b, struct td_addr *chain, uint64_t *l1_chain_id)
{
    json_t *answer;
    if (l1_rpc_any(b->l2, "tandem_l1Contracts", "[]", &answer) != TD_OK)
        return false;
    const json_t *named = json_object_get(answer, "result");
    if (!bridge_get_number(l1_chain_id, named, "l1ChainId") ||
        !bridge_get_fixed(chain->b, TD_ADDR_BYTES, json_object_get(named, "chain")))
        *chain = (struct td_addr){{0}};
    json_decref(answer);
    return true;
}

bool bridge_has_node(struct bridge *b)
{
    struct td_addr chain;
    uint64_t l1_chain_id;
    return node_contract(b, &chain, &l1_chain_id) &&
           (td_addr_eq(&chain, &b->chain) ||
            bridge_fail(b, NODE_EXIT_CONFIG,
                        "the L2 node serves another chain\nName one of this chain: --rpc URL"));
}

bool bridge_need_node(struct bridge *b)
{
    return bridge_has_node(b) || (b->code == NODE_EXIT_OK && silent(b, b->l2));
}

bool bridge_need_contract(struct bridge *b)
{
    return !td_addr_is_zero(&b->contract) ||
           bridge_fail(b, NODE_EXIT_CHECK_FAILED,
                       "this chain's contracts are those of release 0.1, which have no bridge\n"
                       "Its governor must run `tandem l1 upgrade` first");
}

static bool connect_both(struct bridge *b)
{
    char own[300], why[160];
    snprintf(own, sizeof own, "http://%s", node_config_text(&b->cli->config, NODE_OPT_RPC_HTTP));
    const char *url = b->o->rpc != NULL ? b->o->rpc : own;
    const struct l1_rpc_config l2 = {.urls = &url, .count = 1, .timeout_ms = TIMEOUT_MS};
    if (l1_rpc_new(&b->l2, &l2, why) != TD_OK)
        return bridge_fail(b, NODE_EXIT_USAGE, "--rpc: %s", why);
    if (b->o->l1 == NULL && node_config_count(&b->cli->config, NODE_OPT_L1_ENDPOINTS) == 0)
        return bridge_fail(
            b, NODE_EXIT_USAGE,
            "no node of L1 is named\nAdd --l1 URL, or use a node's home: --home DIR");
    b->code = node_l1_connect(b->cli, b->err, b->o->l1, &b->l1);
    return b->code == NODE_EXIT_OK;
}

bool bridge_load_key(struct bridge *b)
{
    struct td_secp_key key;
    struct td_secp_pub pub;
    if (b->o->sender == NULL && node_config_text(&b->cli->config, NODE_OPT_L1_KEYSTORE)[0] == '\0')
        return bridge_fail(b, NODE_EXIT_USAGE,
                           "no account is named\nAdd --sender FILE, a keystore or a hex key");
    b->code = node_l1_secret(b->cli, b->err, b->o->sender, b->secret);
    if (b->code != NODE_EXIT_OK)
        return false;
    struct td_secp *secp = td_secp_new();
    const bool good = secp != NULL && td_secp_key_init(secp, &key, b->secret) == TD_OK;
    if (good) {
        td_secp_key_pub(secp, &pub, &key);
        td_secp_pub_addr(secp, &b->account, &pub);
        td_secp_key_reset(&key);
    }
    td_secp_free(secp);
    return good || bridge_fail(b, NODE_EXIT_CONFIG, "not a secret key of secp256k1");
}

/* By --contract, else by the home's genesis, else by the L2 node.  *l1_chain_id 0: not known. */
static bool find_chain(struct bridge *b, uint64_t *l1_chain_id)
{
    char path[NODE_PATH_BYTES];
    *l1_chain_id = 0;
    node_cli_home_path(path, b->cli, "genesis.json");
    if (b->o->contract != NULL)
        return bridge_address_option(b, "--contract", b->o->contract, &b->chain);
    if (access(path, F_OK) == 0) {
        struct node_genesis *g = malloc(sizeof *g);
        b->code = g == NULL ? NODE_EXIT_INTERNAL : node_home_genesis(b->cli, b->err, g);
        if (b->code == NODE_EXIT_OK) {
            b->chain = g->contract;
            b->chain_id = g->chain_id;
            *l1_chain_id = g->l1_chain_id;
            node_genesis_free(g);
        }
        free(g);
    } else if (!node_contract(b, &b->chain, l1_chain_id)) {
        return bridge_fail(b, NODE_EXIT_UNAVAILABLE,
                           "the L2 node does not answer: %s\nName the chain with --rpc URL, --home "
                           "DIR or --contract ADDRESS",
                           l1_rpc_why(b->l2));
    }
    return b->code == NODE_EXIT_OK &&
           (!td_addr_is_zero(&b->chain) ||
            bridge_fail(b, NODE_EXIT_CONFIG, "this chain has no contract on L1"));
}

static bool need_chain(struct bridge *b)
{
    char address[TD_ADDR_TEXT_BYTES];
    uint8_t word[TD_WEI_BYTES];
    size_t len;
    if (!bridge_view(b, b->l1, L1_LATEST, &b->chain, &(struct bridge_words){.function = "epochs()"},
                     word, sizeof word, &len))
        return false;
    td_addr_print(address, &b->chain);
    return len == sizeof word ||
           bridge_fail(b, NODE_EXIT_CHECK_FAILED,
                       "the chain is not on L1 yet: its contract is not at %s\nWait until its "
                       "deployment has ended, or check the address and the endpoint",
                       address);
}

static bool open_chain(struct bridge *b)
{
    uint8_t word[TD_WEI_BYTES];
    struct td_wei value;
    uint64_t wanted, l1_chain_id;
    size_t len;
    if (!find_chain(b, &wanted))
        return false;
    while (l1_rpc_chain_id(b->l1, &l1_chain_id) != TD_OK)
        if (!bridge_retry(b, b->l1))
            return false;
    if (wanted != 0 && wanted != l1_chain_id)
        return bridge_fail(b, NODE_EXIT_CONFIG,
                           "the L1 node serves chain %" PRIu64 ", and this rollup is on %" PRIu64
                           "\nName another: --l1 URL",
                           l1_chain_id, wanted);
    if (!need_chain(b) ||
        !bridge_view(b, b->l1, L1_LATEST, &b->chain, &(struct bridge_words){.function = "bridge()"},
                     word, sizeof word, &len))
        return false;
    if (len != sizeof word)
        return true;
    td_wei_decode(&value, word);
    b->contract = bridge_address_of(&value);
    if (!bridge_read(b, b->l1, &b->chain, &(struct bridge_words){.function = "chainId()"}, &value))
        return false;
    b->chain_id = value.limb[0];
    return true;
}

int bridge_session(bool (*run)(struct bridge *b), bool with_key,
                   const struct node_bridge_options *options, const struct node_cli *cli, FILE *out,
                   FILE *err)
{
    struct bridge *b = calloc(1, sizeof *b);
    if (b == NULL)
        return node_cli_fail(cli, err, NODE_EXIT_INTERNAL, "out of memory");
    b->o = options;
    b->cli = cli;
    b->out = out;
    b->err = err;
    b->result = json_object();
    if (connect_both(b) && (!with_key || bridge_load_key(b)) && open_chain(b))
        (void)run(b);
    if (cli->json && json_object_size(b->result) > 0) {
        (void)json_dumpf(b->result, out, JSON_COMPACT);
        fputc('\n', out);
    }
    const int code = b->code;
    td_secret_wipe(b->secret, sizeof b->secret);
    json_decref(b->result);
    l1_rpc_free(b->l1);
    l1_rpc_free(b->l2);
    free(b);
    return code;
}

int node_bridge_run(enum node_bridge_command command, const struct node_bridge_options *options,
                    const struct node_cli *cli, FILE *out, FILE *err)
{
    static bool (*const RUN[])(struct bridge *) = {
        [NODE_BRIDGE_DEPOSIT] = bridge_deposit,   [NODE_BRIDGE_WITHDRAW] = bridge_withdraw,
        [NODE_BRIDGE_CLAIM] = bridge_claim,       [NODE_BRIDGE_REFUND] = bridge_refund,
        [NODE_BRIDGE_TRANSFER] = bridge_transfer, [NODE_BRIDGE_DELIVER] = bridge_deliver,
        [NODE_BRIDGE_FORCE] = bridge_force};
    return bridge_session(RUN[command], true, options, cli, out, err);
}
