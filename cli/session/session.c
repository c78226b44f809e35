/* Who acts on which chain, and questions to both layers. */
#define _POSIX_C_SOURCE 200809L
#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/session/session.h"
#include "common/http/client.h"
#include "common/keys/keystore.h"
#include "home/argument.h"
#include "home/home.h"
#include "settlement/client/any_method.h"

#define MAX_FEE_DEFAULT "0.05ether"
#define TIMEOUT_MS 15000u
/* For how long an endpoint may be silent before a command is under way: its address may be wrong.
 */
#define FIRST_ANSWER_S 10u

/* ---- answers */

bool session_bad_answer(struct l1_session *s, const char *method)
{
    return session_fail(s, NODE_EXIT_UNAVAILABLE,
                        "the L2 node's answer to %s makes no sense\nName another node: --rpc URL",
                        method);
}

bool session_trusts(const struct l1_session *s, const char *url)
{
    return s->o->trust_nodes || url == NULL || node_http_is_loopback(url);
}

bool session_max_fee(struct l1_session *s, const char *text, struct td_wei *out)
{
    text = text != NULL ? text : MAX_FEE_DEFAULT;
    const char *why = node_amount_parse(out, text);
    return why == NULL || session_fail(s, NODE_EXIT_USAGE, "--max-fee \"%.80s\" %s", text, why);
}

bool session_limit_gas(struct l1_session *s, const char *text, bool is_trusted)
{
    struct td_wei most;
    if (!session_max_fee(s, text, &most))
        return false;
    if (text != NULL || !is_trusted)
        s->l2_max_cost = td_wei_is_zero(&most) ? 1 : l1_abi_u64(most);
    return true;
}

bool session_address_option(struct l1_session *s, const char *name, const char *text,
                            struct td_addr *out)
{
    *out = s->account;
    const int code =
        text == NULL ? NODE_EXIT_OK : node_cli_address(s->cli, s->err, name, text, out);
    if (code != NODE_EXIT_OK)
        s->code = code;
    return code == NODE_EXIT_OK;
}

/* ---- questions */

static bool behind(struct l1_session *s)
{
    session_put_text(s->result, "error", l1_rpc_behind(s->l1));
    s->code = node_l1_fail_behind(s->cli, s->err, s->l1);
    return false;
}

static bool silent(struct l1_session *s, struct l1_rpc *rpc)
{
    if (l1_rpc_behind(rpc) != NULL)
        return behind(s);
    return session_fail(s, NODE_EXIT_UNAVAILABLE, "%s does not answer: %s\n%s",
                        rpc == s->l1 ? "L1" : "the L2 node", l1_rpc_why(rpc),
                        s->run[0] != '\0' ? "Run the same command again: it continues"
                        : rpc == s->l1    ? "Name another node: --l1 URL"
                                          : "Start it, or name another: --rpc URL");
}

bool session_retry(struct l1_session *s, struct l1_rpc *rpc)
{
    const uint64_t waited_s =
        l1_rpc_behind(rpc) != NULL
            ? session_wait(s, "L1's endpoints, which are behind")
            : session_wait(s, "%s to answer", rpc == s->l1 ? "L1" : "the L2 node");
    const bool running = s->run[0] != '\0' && !s->o->no_wait;
    return waited_s < (running ? L1_STALL_S : FIRST_ANSWER_S) || silent(s, rpc);
}

bool session_try_call(struct l1_session *s, struct l1_rpc *rpc, enum l1_tag tag,
                      const struct td_addr *to, struct l1_view view, bool *answered)
{
    do {
        struct l1_head head;
        if (l1_rpc_head(rpc, tag, &head) != TD_OK)
            continue;
        const enum td_error err = l1_view_read(rpc, &head, to, view);
        *answered = err == TD_OK;
        if (err == TD_OK || l1_view_rejected(err))
            return true;
    } while (session_retry(s, rpc));
    return false;
}

bool session_call(struct l1_session *s, struct l1_rpc *rpc, const struct td_addr *to,
                  struct l1_view view)
{
    char address[TD_ADDR_TEXT_BYTES];
    bool answered;
    td_addr_print(address, to);
    return session_try_call(s, rpc, L1_LATEST, to, view, &answered) &&
           (answered ||
            session_fail(s, NODE_EXIT_CHECK_FAILED,
                         "%s on %s does not answer %s\nCheck the address and the endpoint", address,
                         rpc == s->l1 ? "L1" : "L2", view.function->signature));
}

bool session_balance(struct l1_session *s, struct l1_rpc *rpc, struct td_wei *out)
{
    struct l1_head head;
    while (l1_rpc_head(rpc, L1_LATEST, &head) != TD_OK ||
           l1_rpc_balance(rpc, &s->account, &head, out) != TD_OK)
        if (!session_retry(s, rpc))
            return false;
    return true;
}

static bool take_result(struct l1_session *s, json_t **result, char refusal[SESSION_LINE_BYTES],
                        const char *method, const json_t *answer)
{
    const json_t *error = json_object_get(answer, "error");
    const char *message = json_string_value(json_object_get(error, "message"));
    json_t *value = json_object_get(answer, "result");
    if (error != NULL && (message == NULL || message[0] == '\0'))
        message = "an error without a message";
    *result = json_is_null(value) ? NULL : json_incref(value);
    if (refusal != NULL)
        snprintf(refusal, SESSION_LINE_BYTES, "%s", error != NULL ? message : "");
    return error == NULL || refusal != NULL ||
           session_fail(s, NODE_EXIT_CHECK_FAILED, "the L2 node refuses %s: %s", method, message);
}

bool session_ask(struct l1_session *s, json_t **result, char refusal[SESSION_LINE_BYTES],
                 const char *method, const char *params, ...)
{
    char text[2u * SESSION_CALLDATA_BYTES];
    json_t *answer;
    va_list args;
    va_start(args, params);
    vsnprintf(text, sizeof text, params, args);
    va_end(args);
    *result = NULL;
    while (l1_rpc_any(s->l2, method, text, &answer) != TD_OK)
        if (!session_retry(s, s->l2))
            return false;
    const bool good = take_result(s, result, refusal, method, answer);
    json_decref(answer);
    return good;
}

/* ---- opening */

/* What the L2 node names as its contract and L1.  False: it does not answer. */
static bool node_contract(struct l1_session *s, struct td_addr *chain, uint64_t *l1_chain_id)
{
    json_t *answer;
    if (l1_rpc_any(s->l2, "tandem_l1Contracts", "[]", &answer) != TD_OK)
        return false;
    const json_t *named = json_object_get(answer, "result");
    if (!session_get_number(l1_chain_id, named, "l1ChainId") ||
        !session_get_fixed(chain->b, TD_ADDR_BYTES, json_object_get(named, "chain")))
        *chain = (struct td_addr){{0}};
    json_decref(answer);
    return true;
}

bool session_has_node(struct l1_session *s)
{
    struct td_addr chain;
    uint64_t l1_chain_id;
    return node_contract(s, &chain, &l1_chain_id) &&
           (td_addr_eq(&chain, &s->chain) ||
            session_fail(s, NODE_EXIT_CONFIG,
                         "the L2 node serves another chain\nName one of this chain: --rpc URL"));
}

bool session_need_node(struct l1_session *s)
{
    /* After an escape or a restart, a node closes its ports while it opens its files again. */
    while (!session_has_node(s))
        if (s->code != NODE_EXIT_OK || !session_retry(s, s->l2))
            return false;
    return true;
}

static bool connect_both(struct l1_session *s)
{
    char own[300], why[160];
    snprintf(own, sizeof own, "http://%s", node_config_text(&s->cli->config, NODE_OPT_RPC_HTTP));
    const char *url = s->o->rpc != NULL ? s->o->rpc : own;
    const struct l1_rpc_config l2 = {.urls = &url, .count = 1, .timeout_ms = TIMEOUT_MS};
    if (l1_rpc_new(&s->l2, &l2, why) != TD_OK)
        return session_fail(s, NODE_EXIT_USAGE, "--rpc: %s", why);
    if (s->o->l1 == NULL && node_config_count(&s->cli->config, NODE_OPT_L1_ENDPOINTS) == 0)
        return session_fail(
            s, NODE_EXIT_USAGE,
            "no node of L1 is named\nAdd --l1 URL, or use a node's home: --home DIR");
    s->code = node_l1_connect(s->cli, s->err, s->o->l1, &s->l1);
    return s->code == NODE_EXIT_OK;
}

bool session_load_key(struct l1_session *s)
{
    if (s->cold.file != NULL) {
        s->account = s->cold.account;
        return true;
    }
    if (s->o->sender == NULL && node_config_text(&s->cli->config, NODE_OPT_L1_KEYSTORE)[0] == '\0')
        return session_fail(s, NODE_EXIT_USAGE,
                            "no account is named\nAdd --sender FILE, a keystore or a hex key");
    s->code = node_l1_secret(s->cli, s->err, s->o->sender, &s->secret);
    if (s->code != NODE_EXIT_OK)
        return false;
    s->account = node_key_account(&s->secret);
    return true;
}

/* By --contract, else by the home's genesis, else by an L2 node on this machine: any other could
 * name a contract that keeps what it gets.  *l1_chain_id 0: not known. */
static bool find_chain(struct l1_session *s, uint64_t *l1_chain_id)
{
    char path[NODE_PATH_BYTES];
    *l1_chain_id = 0;
    node_cli_home_path(path, s->cli, "genesis.json");
    if (s->o->contract != NULL)
        return session_address_option(s, "--contract", s->o->contract, &s->chain);
    if (access(path, F_OK) == 0) {
        struct node_genesis *g = malloc(sizeof *g);
        s->code = g == NULL ? NODE_EXIT_INTERNAL : node_home_genesis_brief(s->cli, s->err, g);
        if (s->code == NODE_EXIT_OK) {
            s->chain = g->contract;
            s->chain_id = g->chain_id;
            s->development = g->development;
            *l1_chain_id = g->l1_chain_id;
            node_genesis_free(g);
        }
        free(g);
    } else if (!session_trusts(s, s->o->rpc)) {
        return session_fail(s, NODE_EXIT_USAGE,
                            "a remote node is not trusted to name the chain's contract\nAdd "
                            "--contract ADDRESS, as the chain's founders publish it, or use a "
                            "home with its genesis");
    } else if (!node_contract(s, &s->chain, l1_chain_id)) {
        return session_fail(
            s, NODE_EXIT_UNAVAILABLE,
            "the L2 node does not answer: %s\nName the chain with --rpc URL, --home "
            "DIR or --contract ADDRESS",
            l1_rpc_why(s->l2));
    }
    return s->code == NODE_EXIT_OK &&
           (!td_addr_is_zero(&s->chain) ||
            session_fail(s, NODE_EXIT_CONFIG, "this chain has no contract on L1"));
}

static bool need_chain(struct l1_session *s)
{
    char address[TD_ADDR_TEXT_BYTES];
    uint64_t epochs;
    bool answered;
    if (!session_try_call(s, s->l1, L1_LATEST, &s->chain, abi_chain_epochs(&epochs), &answered))
        return false;
    td_addr_print(address, &s->chain);
    if (!(answered && epochs > 0) && l1_rpc_behind(s->l1) != NULL)
        return behind(s);
    /* Starting the chain opens its first epoch; until then the contract refuses every request. */
    return (answered && epochs > 0) ||
           session_fail(s, NODE_EXIT_CHECK_FAILED,
                        "the chain is not on L1 yet: its contract %s at %s\nWait until its "
                        "deployment has ended, or check the address and the endpoint",
                        answered ? "is not started" : "is not", address);
}

static bool open_chain(struct l1_session *s, bool signs)
{
    uint64_t wanted, l1_chain_id;
    struct td_addr bridge;
    bool upgraded;
    if (!find_chain(s, &wanted))
        return false;
    while (l1_rpc_chain_id(s->l1, &l1_chain_id) != TD_OK)
        if (!session_retry(s, s->l1))
            return false;
    if (wanted != 0 && wanted != l1_chain_id)
        return session_fail(s, NODE_EXIT_CONFIG,
                            "the L1 node serves chain %" PRIu64 ", and this rollup is on %" PRIu64
                            "\nName another: --l1 URL",
                            l1_chain_id, wanted);
    if (signs && !node_l1_await_fresh(s->err, s->l1))
        return behind(s);
    if (!need_chain(s) ||
        !session_try_call(s, s->l1, L1_LATEST, &s->chain, abi_chain_bridge(&bridge), &upgraded))
        return false;
    if (upgraded)
        s->contract = bridge;
    return !upgraded || session_call(s, s->l1, &s->chain, abi_chain_chain_id(&s->chain_id));
}

int session_run(bool (*run)(struct l1_session *s), bool with_key,
                const struct session_options *options, const struct node_cli *cli, FILE *out,
                FILE *err)
{
    struct l1_session *s = calloc(1, sizeof *s);
    if (s == NULL)
        return node_cli_fail(cli, err, NODE_EXIT_INTERNAL, "out of memory");
    s->o = options;
    s->journal_lock = -1;
    s->cli = cli;
    s->out = out;
    s->err = err;
    s->result = json_object();
    s->cold = options->cold;
    s->code = l1_unsigned_open(&s->cold, cli, err, options->sender);
    if (s->code == NODE_EXIT_OK && connect_both(s) && (!with_key || session_load_key(s)) &&
        open_chain(s, with_key))
        (void)run(s);
    if (s->code == NODE_EXIT_OK && s->cold.file != NULL) {
        s->code = l1_unsigned_finish(&s->cold, cli, err, s->l1, cli->json ? NULL : out, s->result);
        if (s->code != NODE_EXIT_OK && options->pays) /* nobody has the call that is on record */
            (void)unlink(s->journal);
    }
    l1_unsigned_close(&s->cold);
    if (cli->json && json_object_size(s->result) > 0) {
        (void)json_dumpf(s->result, out, JSON_COMPACT);
        fputc('\n', out);
    }
    const int code = s->code;
    td_secp_key_reset(&s->secret);
    session_close_journal(s);
    json_decref(s->result);
    l1_rpc_free(s->l1);
    l1_rpc_free(s->l2);
    free(s);
    return code;
}

bool session_need_contract(struct l1_session *s)
{
    return !td_addr_is_zero(&s->contract) ||
           session_fail(s, NODE_EXIT_CHECK_FAILED,
                        "this chain's contracts are those of release 0.1, which have no bridge\n"
                        "Its governor must run `tandem l1 upgrade` first");
}

bool session_read_address(struct l1_session *s, const struct td_addr *to,
                          struct l1_view (*getter)(struct td_addr *out), struct td_addr *out)
{
    bool answered = false;
    const bool good =
        td_addr_is_zero(to) || session_try_call(s, s->l1, L1_LATEST, to, getter(out), &answered);
    if (!answered)
        *out = (struct td_addr){{0}};
    return good;
}
