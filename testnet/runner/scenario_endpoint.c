/* Metrics of a scenario about each node's way to L1: what the gateway counted, and whether the node
 * reports trouble. */
#include <string.h>

#include "testnet/runner/scenario_run.h"

#define PAGE_TIMEOUT_MS 2000u

/* NULL when nothing answers. */
static json_t *get_page(uint16_t port, const char *path)
{
    struct node_http_client c;
    node_http_client_init(&c, "127.0.0.1", port, PAGE_TIMEOUT_MS);
    json_t *page =
        node_http_get(&c, path) == TD_OK ? json_loadb(c.body, c.body_len, 0, NULL) : NULL;
    node_http_client_free(&c);
    return page;
}

/* A component has a reason only while it is not ready. */
static bool is_unready(const struct testnet *t, uint32_t node, const char *component)
{
    json_t *page = get_page(testnet_ops_port(t, node), "/healthz");
    const json_t *part = json_object_get(json_object_get(page, "components"), component);
    const bool found = json_is_string(json_object_get(part, "reason"));
    json_decref(page);
    return found;
}

static bool unhealthy(const struct testnet *t, uint32_t node, const char *label)
{
    return label[0] != '\0' ? is_unready(t, node, label)
                            : is_unready(t, node, "l1") || is_unready(t, node, "settlement");
}

static int64_t counted(const struct testnet *t, uint32_t node, const char *key)
{
    json_t *page = get_page(testnet_gateway_port(t, node), "/");
    const int64_t value = json_integer_value(json_object_get(page, key));
    json_decref(page);
    return value;
}

bool scenario_endpoint_metric(const struct scenario_run *r, const struct scenario_expect *e,
                              int64_t *out)
{
    const bool health = strcmp(e->metric, "l1_unhealthy") == 0;
    if (!health && strcmp(e->metric, "l1_requests") != 0 && strcmp(e->metric, "l1_refused") != 0 &&
        strcmp(e->metric, "l1_unfinalized") != 0)
        return false;
    *out = 0;
    for (uint32_t i = 0; i < testnet_count(&r->net); i++) {
        if ((e->of >> i & 1u) == 0)
            continue;
        const int64_t value = health ? *out + unhealthy(&r->net, i, e->label)
                                     : counted(&r->net, i, e->metric + strlen("l1_"));
        *out = value > *out ? value : *out;
    }
    return true;
}
