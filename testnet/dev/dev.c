#define _POSIX_C_SOURCE 200809L /* SIGPIPE */
#include "testnet/dev/dev.h"

#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/hex.h"
#include "base/host/dev_keys.h"
#include "base/host/list.h"
#include "base/host/mem.h"
#include "common/exit_codes.h"
#include "common/json/json.h"
#include "testnet/dev/dev_internal.h"

#define PORT_DEFAULT 8545u   /* where test tools look */
#define ACCOUNTS_DEFAULT 20u /* as Hardhat has */
#define CONNECTIONS_MAX 4096u
#define BODY_BYTES ((uint64_t)257 << 20) /* loadState takes whatever dumpState answers */

static const char USAGE[] =
    "usage: tandem dev [--port N] [--fork URL [--fork-block N]] [OPTION]…\n"
    "\n"
    "Run a chain in memory for tests, until Ctrl-C: a block for each transaction,\n"
    "unlocked accounts, and the test methods of anvil and Hardhat.  It has no L1.\n"
    "\n"
    "  --port N            for HTTP and WebSocket; 0 picks a free one (8545)\n"
    "  --host ADDRESS      listen there; whoever reaches it controls the chain (127.0.0.1)\n"
    "  --allowed-host LIST serve these host names too, beside addresses and localhost\n"
    "  --chain-id N        the chain id (the forked chain's, or 271828)\n"
    "  --accounts N        unlocked accounts with 10,000 ETH each, up to 1000 (20)\n"
    "  --timestamp N       the time of block 0 in Unix seconds (now)\n"
    "  --protocol VERSION  4, or 3 for the block hashes and prices of that version (4)\n"
    "  --fork URL          begin with the state of a running Tandem chain\n"
    "  --fork-block N      after this block (its latest)\n"
    "  --quiet             print no line for each transaction\n"
    "  --json              print only one line, with URL, chain id and accounts\n";

static const char *const NAMESPACES[] = {"anvil",   "debug",  "erigon", "eth",      "evm",
                                         "hardhat", "net",    "ots",    "personal", "tandem",
                                         "trace",   "txpool", "web3"};

#define HOSTS_MAX 16u

struct flags {
    const char *port, *host, *allowed_host, *chain_id, *accounts, *timestamp, *protocol,
        *fork_block;
};

/* ---- options */

/* Leaves *out alone if the flag is not given.  False: it has complained. */
static bool read_number(uint64_t *out, const struct node_cli *cli, const char *flag,
                        const char *text, uint64_t least, uint64_t most)
{
    if (text == NULL || node_cli_number(out, text, least, most))
        return true;
    (void)node_cli_fail(cli, stderr, NODE_EXIT_USAGE,
                        "%s takes a whole number from %" PRIu64 " to %" PRIu64, flag, least, most);
    return false;
}

static int read_options(struct dev *d, uint64_t *port, const struct node_cli *cli,
                        const struct flags *f)
{
    uint64_t accounts = ACCOUNTS_DEFAULT, version = EXEC_VERSION_MAX;
    d->timestamp = DEV_NOW;
    d->origin.height = DEV_FORK_LATEST;
    if (!read_number(port, cli, "--port", f->port, 0, UINT16_MAX) ||
        !read_number(&d->chain_id, cli, "--chain-id", f->chain_id, 1, DEV_NUMBER_MAX) ||
        !read_number(&accounts, cli, "--accounts", f->accounts, 1, DEV_ACCOUNTS_MAX) ||
        !read_number(&d->timestamp, cli, "--timestamp", f->timestamp, 0, DEV_NUMBER_MAX) ||
        !read_number(&version, cli, "--protocol", f->protocol, TD_PROTOCOL_ENVELOPES,
                     EXEC_VERSION_MAX) ||
        !read_number(&d->origin.height, cli, "--fork-block", f->fork_block, 0, DEV_NUMBER_MAX))
        return NODE_EXIT_USAGE;
    if (d->origin.url == NULL && f->fork_block != NULL)
        return node_cli_fail(cli, stderr, NODE_EXIT_USAGE, "--fork-block needs --fork URL");
    if (d->origin.url != NULL && f->timestamp != NULL)
        return node_cli_fail(cli, stderr, NODE_EXIT_USAGE,
                             "a fork has its block's time: leave out --timestamp");
    if (d->origin.url != NULL && f->protocol != NULL)
        return node_cli_fail(cli, stderr, NODE_EXIT_USAGE,
                             "a fork has its block's version: leave out --protocol");
    d->version = (uint32_t)version;
    d->account_count = (uint32_t)accounts;
    d->quiet = d->quiet || cli->json;
    return NODE_EXIT_OK;
}

/* ---- what it prints */

static void print_json(const struct dev *d, const char *address)
{
    json_t *accounts = json_array();
    for (uint32_t i = 0; i < d->account_count; i++) {
        char name[TD_ADDR_TEXT_BYTES];
        td_addr_print(name, &d->accounts[i]);
        json_array_append_new(
            accounts,
            json_pack("{ssso}", "address", name, "key",
                      node_json_hex(td_bytes_of(d->keys[i].secret, sizeof d->keys[i].secret))));
    }
    json_t *root =
        json_pack("{sososIsIso}", "rpc", json_sprintf("http://%s", address), "ws",
                  json_sprintf("ws://%s", address), "chainId", (json_int_t)d->genesis.chain_id,
                  "blockNumber", (json_int_t)dev_chain_head(&d->chain), "accounts", accounts);
    (void)json_dumpf(root, stdout, JSON_COMPACT);
    json_decref(root);
    putchar('\n');
}

static void print_text(const struct dev *d, const char *address)
{
    char name[TD_ADDR_TEXT_BYTES], key[TD_HASH_TEXT_BYTES];
    struct td_hash secret;
    memcpy(secret.b, d->keys[0].secret, sizeof secret.b);
    td_addr_print(name, &d->accounts[0]);
    td_hash_print(key, &secret);
    printf("chain     %" PRIu64 ", protocol version %" PRIu32, d->genesis.chain_id,
           d->genesis.version);
    if (d->chain.forked)
        printf(", forked after block %" PRIu64, dev_chain_head(&d->chain));
    printf("\naccounts  %" PRIu32
           " with 10,000 ETH each: anvil's and Hardhat's, whose keys are public\n"
           "first     %s\nits key   %s\nlistening on http://%s and ws://%s\n",
           d->account_count, name, key, address, address);
}

/* ---- running */

static void on_timer(evutil_socket_t fd, short what, void *ctx)
{
    struct dev *d = ctx;
    (void)fd, (void)what;
    const enum td_error err = dev_mine(d, 1, dev_next_time(d), 0);
    if (err != TD_OK)
        fprintf(stderr, "tandem dev: no block was mined: %s\n",
                err == TD_E_IO ? d->chain.fork.why : td_error_text(err));
}

static void on_signal(evutil_socket_t number, short what, void *base)
{
    (void)number, (void)what;
    (void)event_base_loopbreak(base);
}

static int run_loop(struct dev *d, const struct node_cli *cli, const char *host, uint16_t port)
{
    struct event *signals[] = {evsignal_new(d->base, SIGINT, on_signal, d->base),
                               evsignal_new(d->base, SIGTERM, on_signal, d->base)};
    char address[320];
    bool good = signal(SIGPIPE, SIG_IGN) != SIG_ERR;
    for (size_t i = 0; i < 2u; i++)
        good = good && signals[i] != NULL && event_add(signals[i], NULL) == 0;
    const bool brackets = strchr(host, ':') != NULL;
    snprintf(address, sizeof address, "%s%.256s%s:%u", brackets ? "[" : "", host,
             brackets ? "]" : "", port);
    if (good) {
        (cli->json ? print_json : print_text)(d, address);
        (void)fflush(stdout);
        good = event_base_dispatch(d->base) >= 0;
    }
    for (size_t i = 0; i < 2u; i++)
        if (signals[i] != NULL)
            event_free(signals[i]);
    return good ? NODE_EXIT_OK
                : node_cli_fail(cli, stderr, NODE_EXIT_INTERNAL, "the event loop failed");
}

static int serve(struct dev *d, const struct node_cli *cli, const struct flags *f, uint16_t number)
{
    const struct node_rpc_backend backend = dev_backend(d);
    const struct node_rpc_options rpc = {.backend = &backend,
                                         .base = d->base,
                                         .namespaces = NAMESPACES,
                                         .namespace_count =
                                             sizeof NAMESPACES / sizeof NAMESPACES[0]};
    struct node_rpc_port port = {.rpc = NULL};
    char names[HOSTS_MAX + 1u][256];
    const char *hosts[HOSTS_MAX], *rest = f->allowed_host;
    uint32_t host_count = 0;
    for (; td_list_next(names[host_count], sizeof names[0], &rest, TD_LIST_WORDS); host_count++) {
        if (host_count == HOSTS_MAX)
            return node_cli_fail(cli, stderr, NODE_EXIT_USAGE,
                                 "--allowed-host takes at most %u names", HOSTS_MAX);
        hosts[host_count] = names[host_count];
    }
    const struct node_http_options http = {.base = d->base,
                                           .host = f->host,
                                           .port = number,
                                           .websocket = true,
                                           .max_conns = CONNECTIONS_MAX,
                                           .max_body_bytes = BODY_BYTES,
                                           .max_answer_bytes = backend.answer_bytes_max,
                                           .hosts = hosts,
                                           .host_count = host_count,
                                           .refuses_strangers = true,
                                           .ctx = &port,
                                           .request = node_rpc_request,
                                           .closed = node_rpc_closed};
    char why[160];
    if (node_rpc_new(&d->rpc, &rpc, why) != TD_OK)
        return node_cli_fail(cli, stderr, NODE_EXIT_INTERNAL, "%s", why);
    port.rpc = d->rpc;
    const int code =
        node_http_new(&port.http, &http, why) == TD_OK
            ? run_loop(d, cli, f->host, node_http_port(port.http))
            : node_cli_fail(cli, stderr, NODE_EXIT_UNAVAILABLE,
                            "%s\nchoose another --port or --host; --port 0 picks a free one", why);
    node_rpc_free(d->rpc);
    node_http_free(port.http);
    return code;
}

static int start(struct dev *d, const struct node_cli *cli)
{
    char why[DEV_WHY_BYTES];
    d->secp = td_secp_new();
    d->base = event_base_new();
    d->timer = d->base != NULL ? event_new(d->base, -1, EV_PERSIST, on_timer, d) : NULL;
    d->taken = calloc(DEV_POOL_TXS, sizeof *d->taken);
    d->automine = true;
    if (d->secp == NULL || d->timer == NULL || d->taken == NULL ||
        td_mem_arena_new(&d->work, EXEC_BLOCK_ARENA_BYTES) != TD_OK ||
        td_mem_arena_new(&d->frames, EXEC_BLOCK_FRAME_BYTES) != TD_OK)
        return node_cli_fail(cli, stderr, NODE_EXIT_INTERNAL,
                             "no memory or address space to start with");
    for (uint32_t i = 0; i < d->account_count; i++) {
        struct td_secp_pub pub;
        td_dev_key(d->secp, &d->keys[i], i);
        td_secp_key_pub(d->secp, &pub, &d->keys[i]);
        td_secp_pub_addr(d->secp, &d->accounts[i], &pub);
    }
    const int code =
        d->origin.url == NULL ? testnet_predeploys_read(&d->predeploys, cli, stderr) : NODE_EXIT_OK;
    if (code != NODE_EXIT_OK)
        return code;
    if (!dev_restart(d, &d->origin, why))
        return node_cli_fail(cli, stderr, NODE_EXIT_UNAVAILABLE, "%s", why);
    d->origin.height = dev_chain_head(&d->chain); /* a reset comes back to the same block */
    return NODE_EXIT_OK;
}

static void finish(struct dev *d)
{
    dev_stop(d);
    if (d->timer != NULL)
        event_free(d->timer);
    if (d->base != NULL)
        event_base_free(d->base);
    td_mem_arena_free(&d->work);
    td_mem_arena_free(&d->frames);
    td_secp_free(d->secp);
    free(d->taken);
}

int testnet_dev_main(int argc, char **argv)
{
    static struct node_cli cli;
    static struct dev d;
    struct flags f = {.host = "127.0.0.1"};
    const struct node_cli_flag flags[] = {{"--port", .value = &f.port},
                                          {"--host", .value = &f.host},
                                          {"--allowed-host", .value = &f.allowed_host},
                                          {"--chain-id", .value = &f.chain_id},
                                          {"--accounts", .value = &f.accounts},
                                          {"--timestamp", .value = &f.timestamp},
                                          {"--protocol", .value = &f.protocol},
                                          {"--fork", .value = &d.origin.url},
                                          {"--fork-block", .value = &f.fork_block},
                                          {"--quiet", .seen = &d.quiet}};
    const struct node_cli_spec spec = {.command = "dev",
                                       .prints_json = true,
                                       .usage = USAGE,
                                       .flags = flags,
                                       .flag_count = sizeof flags / sizeof flags[0]};
    uint64_t port = PORT_DEFAULT;
    int code = node_cli_parse(&cli, &spec, stdout, stderr, argc, argv);
    if (code == NODE_EXIT_OK && !cli.help)
        code = read_options(&d, &port, &cli, &f);
    if (code != NODE_EXIT_OK || cli.help)
        return code;
    code = start(&d, &cli);
    if (code == NODE_EXIT_OK)
        code = serve(&d, &cli, &f, (uint16_t)port);
    finish(&d);
    return code;
}
