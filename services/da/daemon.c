#include "services/da/daemon.h"

#include <stdlib.h>

#include "common/exit_codes.h"
#include "home/home.h"
#include "home/l1_client.h"
#include "home/log.h"
#include "home/ports.h"
#include "services/da/collect.h"
#include "services/da/member.h"

struct daemon {
    struct node_genesis genesis;
    struct td_log log;
    char folder[NODE_PATH_BYTES];
    struct td_secp_key secret;
    struct l1_rpc *rpc;
    struct node_da_member member;
};

static int serve(struct daemon *d, const struct node_cli *cli, FILE *err)
{
    const struct node_da_config config = {&d->genesis, &cli->config, d->folder,
                                          &d->log,     d->rpc,       &d->secret};
    const char *listen = node_config_text(&cli->config, NODE_OPT_DA_LISTEN);
    char why[NODE_DA_WHY_BYTES] = "no address", host[256];
    int code = NODE_EXIT_OK;
    uint16_t port;
    node_log_init(&d->log, &cli->config, node_log_sink_stream(err));
    node_cli_home_path(d->folder, cli, "data/da");
    const enum td_error opened = node_da_member_open(&d->member, &config, why);
    if (opened != TD_OK)
        code = node_cli_fail(cli, err, opened == TD_E_BUSY ? NODE_EXIT_RUNNING : NODE_EXIT_IO, "%s",
                             why);
    else if (!node_socket_split(host, sizeof host, &port, listen) ||
             node_da_serve(&d->member, host, port, why) != TD_OK)
        code = node_cli_fail(cli, err, NODE_EXIT_CONFIG, "da.listen %s: %s", listen, why);
    node_da_member_close(&d->member);
    return code;
}

static int run(struct daemon *d, const struct node_cli *cli, FILE *err, const char *key)
{
    struct node_da_collector *others;
    if (td_addr_is_zero(&d->genesis.contract))
        return node_cli_fail(cli, err, NODE_EXIT_CONFIG, "this chain has no L1");
    if (key == NULL && node_config_text(&cli->config, NODE_OPT_L1_KEYSTORE)[0] == '\0')
        return node_cli_fail(cli, err, NODE_EXIT_CONFIG,
                             "the member's key is not named\nAdd --key FILE.");
    if (node_da_collector_new(&others, &cli->config) != TD_OK)
        return node_cli_fail(cli, err, NODE_EXIT_CONFIG, NODE_DA_MEMBERS_RULE);
    node_da_collector_free(others);
    int code = node_l1_connect(cli, err, NULL, &d->rpc);
    if (code == NODE_EXIT_OK)
        code = node_l1_secret(cli, err, key, &d->secret);
    if (code == NODE_EXIT_OK) {
        l1_rpc_freshness(d->rpc)->required = true;
        code = serve(d, cli, err);
    }
    td_secp_key_reset(&d->secret);
    l1_rpc_free(d->rpc);
    return code;
}

int node_da_daemon(const struct node_cli *cli, FILE *err, const char *key)
{
    struct daemon *d = calloc(1, sizeof *d);
    if (d == NULL)
        return node_cli_fail(cli, err, NODE_EXIT_INTERNAL, "out of memory");
    int code = node_home_genesis(cli, err, &d->genesis);
    if (code == NODE_EXIT_OK) {
        code = run(d, cli, err, key);
        node_genesis_free(&d->genesis);
    }
    free(d);
    return code;
}
