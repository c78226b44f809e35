#include "cli/monitor/ask.h"

#include "common/exit_codes.h"
#include "common/json/json.h"
#include "home/ports.h"

#define TIMEOUT_MS 3000u

int node_ask_init(struct node_ask *a, const struct node_cli *cli, FILE *err)
{
    char host[256];
    uint16_t port;
    *a = (struct node_ask){.listen = node_config_text(&cli->config, NODE_OPT_OPS_LISTEN),
                           .home = cli->home};
    a->settles = node_config_text(&cli->config, NODE_OPT_L1_KEYSTORE)[0] != '\0' &&
                 node_config_count(&cli->config, NODE_OPT_L1_ENDPOINTS) > 0;
    if (!node_socket_split(host, sizeof host, &port, a->listen))
        return node_cli_fail(cli, err, NODE_EXIT_CONFIG, "ops.listen is no address");
    node_http_client_init(&a->client, host, port, TIMEOUT_MS);
    return NODE_EXIT_OK;
}

void node_ask_reset(struct node_ask *a)
{
    node_http_client_free(&a->client);
}

const char *node_ask_page(struct node_ask *a, const char *path, size_t *len)
{
    *len = 0;
    if (node_http_get(&a->client, path) != TD_OK) {
        snprintf(a->why, sizeof a->why,
                 "no node answers at %.100s: %.100s\nStart it: tandem start --home %.200s%s",
                 a->listen, a->client.why, a->home, a->settles ? " --settle" : "");
        return NULL;
    }
    *len = a->client.body_len;
    return a->client.body;
}

json_t *node_ask_status(struct node_ask *a)
{
    size_t len;
    const char *text = node_ask_page(a, "/status", &len);
    if (text == NULL)
        return NULL;
    json_t *status =
        a->client.status == 200 ? node_json_load(td_bytes_of(text, len), 0, NULL) : NULL;
    if (json_is_object(status))
        return status;
    json_decref(status);
    snprintf(a->why, sizeof a->why, "%.100s does not answer as a node does (HTTP status %d)",
             a->listen, a->client.status);
    return NULL;
}
