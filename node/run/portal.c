/* The portal's page, which tools/portal.sh builds, and the settings that the page asks for. */
#include <stdlib.h>
#include <string.h>

#include "base/host/file.h"
#include "common/json/json.h"
#include "home/assets.h"
#include "node/run/run_internal.h"

#define PAGE_BYTES_MAX ((size_t)4u << 20) /* eight times its size */

static void refuse(struct node_http_request *q, int status, const char *why)
{
    node_http_reply(q, status, "text/plain", td_bytes_of_text(why));
}

/* Read for each request, so that a page that is built later needs no restart. */
static void serve_page(struct node_http_request *q)
{
    char path[NODE_PATH_BYTES];
    size_t len = 0;
    uint8_t *page = node_asset_find(path, NODE_ASSET_PORTAL, "portal.html")
                        ? td_file_read(path, PAGE_BYTES_MAX, &len)
                        : NULL;
    if (page != NULL)
        node_http_reply(q, 200, "text/html; charset=utf-8", td_bytes_of(page, len));
    else
        refuse(q, 503,
               "this node cannot read its portal.html\n"
               "In a checkout, install npm and run `make portal`; else install Tandem again\n");
    free(page);
}

static json_t *list_of(const struct node_config *config, enum node_option option)
{
    json_t *list = json_array();
    for (uint32_t i = 0; i < node_config_count(config, option); i++)
        (void)json_array_append_new(list, json_string(node_config_item(config, option, i)->text));
    return list;
}

/* Never l1.endpoints, whose URLs may hold API keys. */
static void serve_settings(const struct run *r, struct node_http_request *q)
{
    const struct node_config *config = r->o.config;
    const char *rpc = node_config_text(config, NODE_OPT_PORTAL_RPC);
    json_t *settings = json_pack(
        "{s:s+, s:s, s:o, s:o, s:b}", "rpc", rpc[0] != '\0' ? "" : "http://",
        rpc[0] != '\0' ? rpc : node_config_text(config, NODE_OPT_RPC_HTTP), "l1Rpc",
        node_config_text(config, NODE_OPT_PORTAL_L1_RPC), "destinations",
        list_of(config, NODE_OPT_PORTAL_DESTINATIONS), "tokens",
        list_of(config, NODE_OPT_PORTAL_TOKENS), "development", r->o.genesis->development);
    const size_t len = json_dumpb(settings, NULL, 0, 0);
    char *text = len > 0 ? malloc(len) : NULL;
    if (text != NULL && json_dumpb(settings, text, len, 0) == len)
        node_http_reply(q, 200, "application/json", td_bytes_of(text, len));
    else
        refuse(q, 500, "no memory, or an option of [portal] is not UTF-8\n");
    free(text);
    json_decref(settings);
}

bool run_portal(const struct run *r, struct node_http_request *q, const char *path)
{
    const bool page = strcmp(path, "/portal") == 0;
    if (!page && strcmp(path, "/portal.json") != 0)
        return false;
    if (!node_config_boolean(r->o.config, NODE_OPT_PORTAL_ENABLED))
        refuse(q, 404, "this node serves no portal; its operator can set portal.enabled\n");
    else if (page)
        serve_page(q);
    else
        serve_settings(r, q);
    return true;
}
