/* Ports, the ways to and from peers, and what a running node says of itself. */
#define _POSIX_C_SOURCE 200809L
#include <errno.h>
#include <inttypes.h>
#include <netdb.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/host/secret.h"
#include "cli/doctor/doctor_internal.h"
#include "common/exit_codes.h"
#include "common/http/client.h"
#include "common/json/json.h"
#include "home/ports.h"
#include "node/ops/ops.h"

#define STATUS_TIMEOUT_MS 3000u
#define HOST_BYTES 256u

/* ---- ports */

/* `own`: the running node's process as node_port_holder names it; empty when that is not known. */
static void check_port(struct doctor *d, enum node_option option, const char *check,
                       const char *own)
{
    char host[HOST_BYTES], holder[NODE_PORT_HOLDER_BYTES];
    uint16_t port;
    const char *text = doctor_option(d, option);
    if (!node_socket_split(host, sizeof host, &port, text)) {
        doctor_say(d, check, DOCTOR_FAIL, "%s: not an address", text);
        return;
    }
    errno = EADDRNOTAVAIL; /* stays if the name does not resolve */
    if (node_port_free(host, port)) {
        doctor_say(d, check, d->running ? DOCTOR_WARN : DOCTOR_PASS, "%s is free%s", text,
                   d->running ? ": the running node was started with another address" : "");
        return;
    }
    const int cause = errno;
    const bool known = cause == EADDRINUSE && node_port_holder(holder, port);
    if (d->running && cause == EADDRINUSE && (!known || own[0] == '\0' || strcmp(holder, own) == 0))
        doctor_say(d, check, DOCTOR_PASS, "%s is served by %s", text,
                   known ? holder : "the running process");
    else if (known)
        doctor_say(d, check, DOCTOR_FAIL, "%s is held by %s: stop it, or choose another port", text,
                   holder);
    else
        doctor_say(d, check, DOCTOR_FAIL, "%s: %s%s", text, strerror(cause),
                   cause == EADDRNOTAVAIL && option == NODE_OPT_P2P_LISTEN
                       ? ". Behind NAT listen on 0.0.0.0 and set p2p.external_address"
                       : "");
}

/* ---- peers */

static bool resolves(const char *host)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
    struct addrinfo *list;
    if (getaddrinfo(host, NULL, &hints, &list) != 0)
        return false;
    freeaddrinfo(list);
    return true;
}

static bool is_loopback(const char *host)
{
    return strncmp(host, "127.", 4) == 0 || strcmp(host, "localhost") == 0 ||
           strcmp(host, "::1") == 0;
}

static uint32_t count_resolved(struct doctor *d, const char *source, const char *host)
{
    if (resolves(host))
        return 1;
    doctor_say(d, "peer", DOCTOR_WARN, "%s of %s does not resolve", host, source);
    return 0;
}

static void check_ways_out(struct doctor *d)
{
    static const enum node_option LISTS[] = {NODE_OPT_P2P_PEERS, NODE_OPT_P2P_SEEDS};
    char host[HOST_BYTES], book[NODE_PATH_BYTES];
    uint32_t named = 0, resolved = 0, others = 0;
    uint16_t port;
    for (size_t k = 0; k < 2; k++) {
        for (uint32_t i = 0; i < node_config_count(&d->cli.config, LISTS[k]); i++, named++) {
            const char *peer = node_config_item(&d->cli.config, LISTS[k], i)->text;
            if (node_socket_split(host, sizeof host, &port, strchr(peer, '@') + 1))
                resolved += count_resolved(d, k == 0 ? "p2p.peers" : "p2p.seeds", host);
        }
    }
    for (uint32_t i = 0; i < d->genesis->validator_count; i++) {
        const struct node_genesis_validator *v = &d->genesis->validators[i];
        if (d->has_key && td_addr_eq(&v->member.addr, &d->key.addr))
            continue;
        others++;
        named += node_genesis_dialable(v) ? 1u : 0u;
        resolved += node_genesis_dialable(v) ? count_resolved(d, "genesis.json", v->host) : 0u;
    }
    node_cli_home_path(book, &d->cli, "data/peers.txt");
    if (resolved > 0 || others == 0)
        doctor_say(d, "peers", DOCTOR_PASS, "%" PRIu32 " to dial", resolved);
    else if (access(book, R_OK) == 0)
        doctor_say(d, "peers", DOCTOR_WARN, "only those in the address book, %s", book);
    else /* a validator can still be dialled by others */
        doctor_say(d, "peers", named > 0 || !d->validator ? DOCTOR_FAIL : DOCTOR_WARN,
                   "none to dial: name one in p2p.seeds or p2p.peers");
}

/* What peers are told about this node must lead to it. */
static void check_way_in(struct doctor *d)
{
    const struct node_genesis_validator *v =
        d->has_key ? node_genesis_validator(d->genesis, &d->key.addr) : NULL;
    char listen[HOST_BYTES], advertised[HOST_BYTES] = "";
    uint8_t secret[32], public[32];
    uint16_t port;
    if (!node_socket_split(listen, sizeof listen, &port, doctor_option(d, NODE_OPT_P2P_LISTEN)))
        return;
    if (node_socket_split(advertised, sizeof advertised, &port,
                          doctor_option(d, NODE_OPT_P2P_EXTERNAL_ADDRESS)))
        (void)count_resolved(d, "p2p.external_address", advertised);
    else if (v != NULL && node_genesis_dialable(v))
        snprintf(advertised, sizeof advertised, "%s", v->host);
    if (advertised[0] != '\0' && !is_loopback(advertised) && is_loopback(listen))
        doctor_say(d, "address", DOCTOR_WARN,
                   "peers dial %s, but p2p.listen is on this machine only: without a proxy they "
                   "cannot connect",
                   advertised);
    if (v == NULL || !node_genesis_dialable(v) ||
        !doctor_result(d, "address", node_home_transport(&d->cli, d->err, secret)))
        return;
    node_transport_public(public, secret);
    td_secret_wipe(secret, sizeof secret);
    if (memcmp(public, v->transport, sizeof public) != 0)
        doctor_say(d, "address", DOCTOR_WARN,
                   "genesis.json has another transport id for this validator: peers find it only "
                   "after it has dialled one of them");
}

/* ---- a running node */

static const char *text_in(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text == NULL ? "" : text;
}

static long long number_in(const json_t *object, const char *key)
{
    return json_integer_value(json_object_get(object, key));
}

static void report_status(struct doctor *d, const json_t *status)
{
    const json_t *quorum = json_object_get(status, "quorum"), *item;
    const bool stalled = text_in(status, "cause")[0] != '\0';
    size_t i;
    if (d->genesis != NULL && (uint64_t)number_in(status, "chain_id") != d->genesis->chain_id) {
        doctor_say(d, "node", DOCTOR_FAIL, "ops.listen is answered by a node of chain %lld",
                   number_in(status, "chain_id"));
        return;
    }
    doctor_say(d, "node", DOCTOR_PASS, "running for %lld s: version %s, %s, %s",
               number_in(status, "uptime_ms") / 1000, text_in(status, "version"),
               text_in(status, "role"), text_in(status, "mode"));
    if (stalled)
        doctor_say(d, "blocks", DOCTOR_FAIL, "block %lld: %s", number_in(status, "latest"),
                   text_in(status, "cause"));
    else if (json_is_true(json_object_get(status, "syncing")))
        doctor_say(d, "blocks", DOCTOR_WARN, "catching up: block %lld of %lld",
                   number_in(status, "latest"), number_in(status, "highest_known"));
    else
        doctor_say(d, "blocks", DOCTOR_PASS, "block %lld, %lld s old", number_in(status, "latest"),
                   number_in(status, "head_age_ms") / 1000);
    doctor_say(d, "peers",
               number_in(quorum, "online") < number_in(quorum, "count") ? DOCTOR_WARN : DOCTOR_PASS,
               "%zu connected; %lld of %lld validators online",
               json_array_size(json_object_get(status, "peers")), number_in(quorum, "online"),
               number_in(quorum, "count"));
    const json_t *e = json_object_get(status, "envelopes");
    if (e != NULL)
        doctor_say(d, "envelopes",
                   strcmp(text_in(e, "state"), node_offer_text(NODE_OFFER_UNKNOWN)) == 0
                       ? DOCTOR_WARN
                       : DOCTOR_PASS,
                   "%s; %lld opened, %lld void, %lld lapsed", text_in(e, "state"),
                   number_in(e, "opened"), number_in(e, "void"), number_in(e, "lapsed"));
    json_array_foreach(json_object_get(status, "affected"), i, item)
    {
        const bool is_standby =
            strcmp(text_in(item, "component"), "signer") == 0 &&
            strcmp(text_in(json_object_get(status, "duty"), "state"), "standby") == 0;
        const bool is_affected = strcmp(text_in(item, "health"), "affected") == 0;
        doctor_say(d, "health",
                   is_standby    ? DOCTOR_PASS
                   : is_affected ? DOCTOR_WARN
                                 : DOCTOR_FAIL,
                   "%s: %s", text_in(item, "component"), text_in(item, "reason"));
    }
}

static void check_running(struct doctor *d, char own[NODE_PORT_HOLDER_BYTES])
{
    struct node_http_client client;
    char host[HOST_BYTES];
    uint16_t port;
    const char *listen = doctor_option(d, NODE_OPT_OPS_LISTEN);
    if (!node_socket_split(host, sizeof host, &port, listen))
        return;
    if (!node_port_holder(own, port))
        own[0] = '\0';
    node_http_client_init(&client, host, port, STATUS_TIMEOUT_MS);
    json_t *status = NULL;
    if (node_http_get(&client, "/status") == TD_OK && client.status == 200)
        status = node_json_load(td_bytes_of(client.body, client.body_len), 0, NULL);
    if (json_is_object(status))
        report_status(d, status);
    else
        doctor_say(d, "node", DOCTOR_FAIL,
                   "a process holds the chain database, but no node answers at %s. It may be "
                   "starting, or have another ops.listen",
                   listen);
    json_decref(status);
    node_http_client_free(&client);
}

static void check_fee_cap(struct doctor *d)
{
    const bool serves = doctor_option(d, NODE_OPT_RPC_HTTP)[0] != '\0' ||
                        doctor_option(d, NODE_OPT_RPC_WS)[0] != '\0';
    if (serves && node_config_number(&d->cli.config, NODE_OPT_RPC_TX_FEE_CAP) == 0)
        doctor_say(
            d, "fee cap", DOCTOR_WARN,
            "none, so a tip in the wrong unit can cost a user a fortune; for a cap of 1 ether, "
            "set rpc.tx_fee_cap_gwei = 1000000000");
}

void doctor_check_network(struct doctor *d)
{
    char own[NODE_PORT_HOLDER_BYTES] = "";
    if (d->signer) {
        check_port(d, NODE_OPT_SIGNER_LISTEN, "port signer", own);
        return;
    }
    if (d->running)
        check_running(d, own);
    else if (d->genesis != NULL)
        check_ways_out(d);
    if (d->genesis != NULL)
        check_way_in(d);
    check_port(d, NODE_OPT_P2P_LISTEN, "port p2p", own);
    check_port(d, NODE_OPT_RPC_HTTP, "port http", own);
    check_port(d, NODE_OPT_RPC_WS, "port ws", own);
    check_port(d, NODE_OPT_OPS_LISTEN, "port ops", own);
    check_fee_cap(d);
}
