#define _POSIX_C_SOURCE 200809L
#include "services/signer/daemon.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/core/hex.h"
#include "base/core/keccak.h"
#include "base/host/log_file.h"
#include "base/host/secret.h"
#include "common/exit_codes.h"
#include "common/keys/token.h"
#include "home/log.h"
#include "home/notify.h"
#include "node/signer/halt.h"
#include "node/signer/home.h"
#include "services/signer/server.h"

#define SIGNALS 3u

struct daemon {
    const struct node_cli *cli;
    FILE *err;
    struct td_log log;
    struct td_log_file log_file;
    struct node_genesis genesis;
    bool has_log_file, has_genesis;
    struct td_secp *secp;
    struct td_secp_key key;
    int claim; /* a descriptor; -1: none */
    uint8_t transport[P2P_NOISE_KEY_BYTES];
    uint8_t nodes[NODE_OPTION_ITEMS_MAX * P2P_NOISE_KEY_BYTES];
    uint32_t node_count;
    struct node_keeper *keeper;
    struct node_signer_server *server;
    struct event_base *base;
    struct event *signals[SIGNALS], *second;
};

static int read_nodes(struct daemon *d)
{
    const struct node_config *c = &d->cli->config;
    if (node_signer_is_remote(d->cli))
        return node_cli_fail(d->cli, d->err, NODE_EXIT_CONFIG,
                             "signer.remote is set, so this is the home of a node\nRun the signer "
                             "in the home that has the key");
    d->node_count = node_config_count(c, NODE_OPT_SIGNER_NODES);
    if (d->node_count == 0)
        return node_cli_fail(d->cli, d->err, NODE_EXIT_CONFIG,
                             "signer.nodes is empty, so no node could connect\nList the transport "
                             "id that `tandem init` printed in the node's home");
    for (uint32_t i = 0; i < d->node_count; i++) {
        const char *id = node_config_item(c, NODE_OPT_SIGNER_NODES, i)->text;
        if (td_hex_decode_fixed(d->nodes + (size_t)i * P2P_NOISE_KEY_BYTES, P2P_NOISE_KEY_BYTES,
                                TD_HEX_EITHER, id, strlen(id)) != TD_OK)
            return node_cli_fail(d->cli, d->err, NODE_EXIT_CONFIG,
                                 "signer.nodes: \"%.80s\" is no transport id", id);
    }
    return NODE_EXIT_OK;
}

static int open_log(struct daemon *d)
{
    const struct node_config *c = &d->cli->config;
    struct td_log_sink sink = node_log_sink_stream(d->err);
    char path[NODE_PATH_BYTES];
    if (node_config_text(c, NODE_OPT_LOG_FILE)[0] != '\0') {
        node_cli_path(path, d->cli, NODE_OPT_LOG_FILE, "");
        if (td_log_file_open(&d->log_file, path,
                             (uint64_t)node_config_number(c, NODE_OPT_LOG_ROTATE_BYTES)) != TD_OK)
            return node_cli_fail(d->cli, d->err, NODE_EXIT_CANT_CREATE, "log.file: %s: %s", path,
                                 strerror(errno));
        d->has_log_file = true;
        sink = td_log_file_sink(&d->log_file);
    }
    node_log_init(&d->log, c, sink);
    return NODE_EXIT_OK;
}

static int open_key(struct daemon *d)
{
    struct node_key_file file;
    (void)setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0}); /* a core dump would hold the key */
    int code = node_home_signer(d->cli, d->err, NULL, &file);
    if (code == NODE_EXIT_OK)
        code = node_home_signer_open(d->cli, d->err, &file, &d->key);
    d->secp = td_secp_new();
    if (code == NODE_EXIT_OK && d->secp == NULL)
        code = node_cli_fail(d->cli, d->err, NODE_EXIT_INTERNAL, "no memory or no randomness");
    return code;
}

static int open_guard(struct daemon *d)
{
    char path[NODE_PATH_BYTES];
    struct store_error error;
    node_home_guard_path(path, d->cli);
    const int halted = node_halt_check(path, error.text, sizeof error.text);
    if (halted != NODE_EXIT_OK)
        return node_cli_fail(d->cli, d->err, halted, "%s", error.text);
    const struct node_keeper_options options = {&d->genesis, d->secp, &d->key, path};
    const enum td_error e = node_keeper_open(&d->keeper, &options, &error);
    if (e == TD_OK)
        return NODE_EXIT_OK;
    const int code = node_home_guard_fail(d->cli, d->err, e, &error);
    return e == TD_E_CORRUPT ? NODE_EXIT_SAFETY_HALT : code;
}

/* Each signer has a guard of its own, so two on one token would contradict each other.  An abstract
 * socket's name is seen by all users and through a unit's sandbox, and ends with its process. */
static int claim_token(struct daemon *d)
{
    struct sockaddr_un name = {.sun_family = AF_UNIX};
    char text[TD_HASH_TEXT_BYTES];
    struct td_keccak k;
    struct td_hash hash;
    if (d->key.token == NULL)
        return NODE_EXIT_OK;
    const char *serial = node_token_serial((const struct node_token *)d->key.token);
    td_keccak_init(&k);
    td_keccak_update(&k, serial, strlen(serial));
    td_keccak_update(&k, node_keeper_validator(d->keeper)->b, TD_ADDR_BYTES);
    td_keccak_update(&k, d->genesis.genesis_hash.b, TD_HASH_BYTES);
    td_keccak_final(&k, &hash);
    td_hash_print(text, &hash);
    snprintf(name.sun_path + 1, sizeof name.sun_path - 1u, "tandem-signer-%s", text);
    d->claim = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (bind(d->claim, (const struct sockaddr *)&name, sizeof name) == 0 || errno != EADDRINUSE)
        return NODE_EXIT_OK;
    return node_cli_fail(d->cli, d->err, NODE_EXIT_RUNNING,
                         "another signer uses this key of the token for this chain\nRun only one, "
                         "and let it serve both nodes");
}

/* ---- the loop */

static void on_signal(evutil_socket_t number, short what, void *arg)
{
    struct daemon *d = arg;
    (void)what;
    if (number != SIGHUP)
        event_base_loopbreak(d->base);
    else if (d->has_log_file)
        td_log_file_reopen(&d->log_file);
}

static void on_second(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    (void)arg;
    node_notify_alive();
}

static bool start_events(struct daemon *d)
{
    static const int NUMBERS[SIGNALS] = {SIGINT, SIGTERM, SIGHUP};
    signal(SIGPIPE, SIG_IGN);
    d->base = event_base_new();
    if (d->base == NULL)
        return false;
    for (uint32_t i = 0; i < SIGNALS; i++) {
        d->signals[i] = evsignal_new(d->base, NUMBERS[i], on_signal, d);
        if (d->signals[i] == NULL || event_add(d->signals[i], NULL) != 0)
            return false;
    }
    d->second = event_new(d->base, -1, EV_PERSIST, on_second, d);
    return d->second != NULL && event_add(d->second, &(struct timeval){.tv_sec = 1}) == 0;
}

static int halt(struct daemon *d, const char *node)
{
    char path[NODE_PATH_BYTES], cause[160];
    node_home_guard_path(path, d->cli);
    snprintf(cause, sizeof cause, "node %s has halted for safety; its log says why", node);
    node_halt_store(path, cause);
    TD_LOG(&d->log, TD_LOG_INFO, "signer", "stopped", TD_LOG_STR("why", cause));
    return node_cli_fail(d->cli, d->err, NODE_EXIT_SAFETY_HALT,
                         "%s\nSee docs/operate/troubleshooting.md, \"Safety halt\"", cause);
}

static int serve(struct daemon *d)
{
    const char *address = node_config_text(&d->cli->config, NODE_OPT_SIGNER_LISTEN);
    char host[P2P_HOST_BYTES_MAX + 1u], why[160] = "the host is too long";
    char id[2u * P2P_NOISE_KEY_BYTES + 1u];
    uint8_t id_bytes[P2P_NOISE_KEY_BYTES];
    node_transport_public(id_bytes, d->transport);
    if (!start_events(d) ||
        td_hex_encode(id, sizeof id, TD_HEX_BARE, id_bytes, sizeof id_bytes) != TD_OK)
        return node_cli_fail(d->cli, d->err, NODE_EXIT_INTERNAL, "the system refuses descriptors");
    struct node_signer_server_options options = {.base = d->base,
                                                 .keeper = d->keeper,
                                                 .secret = d->transport,
                                                 .nodes = d->nodes,
                                                 .node_count = d->node_count,
                                                 .host = host,
                                                 .block_interval_ms = d->genesis.block_interval_ms,
                                                 .log = &d->log,
                                                 .clock = td_clock_system()};
    if (p2p_socket_parse(address, host, &options.port))
        d->server = node_signer_server_new(&options, why);
    if (d->server == NULL)
        return node_cli_fail(d->cli, d->err, NODE_EXIT_UNAVAILABLE, "signer.listen = \"%s\": %s",
                             address, why);
    TD_LOG(&d->log, TD_LOG_INFO, "signer", "ready", TD_LOG_STR("listen", address),
           TD_LOG_STR("id", id), TD_LOG_ADDR("validator", node_keeper_validator(d->keeper)),
           TD_LOG_HASH("genesis", &d->genesis.genesis_hash));
    node_notify_ready();
    event_base_dispatch(d->base);
    node_notify_stopping();
    if (node_signer_server_failed(d->server))
        return NODE_EXIT_IO;
    if (node_signer_server_halted_by(d->server) != NULL)
        return halt(d, node_signer_server_halted_by(d->server));
    TD_LOG(&d->log, TD_LOG_INFO, "signer", "stopped", TD_LOG_STR("why", "signal"));
    return NODE_EXIT_OK;
}

static void close_all(struct daemon *d)
{
    node_signer_server_free(d->server);
    for (uint32_t i = 0; i < SIGNALS; i++)
        if (d->signals[i] != NULL)
            event_free(d->signals[i]);
    if (d->second != NULL)
        event_free(d->second);
    if (d->base != NULL)
        event_base_free(d->base);
    node_keeper_close(d->keeper);
    if (d->claim >= 0)
        close(d->claim);
    td_secp_key_reset(&d->key);
    td_secret_wipe(d->transport, sizeof d->transport);
    td_secp_free(d->secp);
    if (d->has_genesis)
        node_genesis_free(&d->genesis);
    if (d->has_log_file)
        td_log_file_close(&d->log_file);
    free(d);
}

int node_signer_daemon(const struct node_cli *cli, FILE *err)
{
    struct daemon *d = calloc(1, sizeof *d);
    if (d == NULL)
        return node_cli_fail(cli, err, NODE_EXIT_INTERNAL, "out of memory");
    d->cli = cli;
    d->err = err;
    d->claim = -1;
    int code = read_nodes(d);
    if (code == NODE_EXIT_OK)
        code = open_log(d);
    if (code == NODE_EXIT_OK) {
        code = node_home_genesis_brief(cli, err, &d->genesis);
        d->has_genesis = code == NODE_EXIT_OK;
    }
    if (code == NODE_EXIT_OK)
        code = node_home_transport(cli, err, d->transport);
    if (code == NODE_EXIT_OK)
        code = open_key(d);
    if (code == NODE_EXIT_OK)
        code = open_guard(d);
    if (code == NODE_EXIT_OK)
        code = claim_token(d);
    if (code == NODE_EXIT_OK)
        code = serve(d);
    close_all(d);
    return code;
}
