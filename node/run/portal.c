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

/* Never l1.endpoints, whose URLs may hold API keys. */
static void serve_settings(const struct run *r, struct node_http_request *q)
{
    static const struct {
        const char *key;
        enum node_option option;
    } OPTIONAL[] = {{"name", NODE_OPT_PORTAL_NAME},
                    {"color", NODE_OPT_PORTAL_COLOR},
                    {"darkColor", NODE_OPT_PORTAL_DARK_COLOR},
                    {"explorer", NODE_OPT_PORTAL_EXPLORER},
                    {"l1Explorer", NODE_OPT_PORTAL_L1_EXPLORER}};
    const struct node_config *config = r->o.config;
    const char *rpc = node_config_text(config, NODE_OPT_PORTAL_RPC);
    json_t *settings = json_pack(
        "{s:s+, s:s, s:o, s:o, s:b, s:b, s:s*}", "rpc", rpc[0] != '\0' ? "" : "http://",
        rpc[0] != '\0' ? rpc : node_config_text(config, NODE_OPT_RPC_HTTP), "l1Rpc",
        node_config_text(config, NODE_OPT_PORTAL_L1_RPC), "destinations",
        run_json_list(r, NODE_OPT_PORTAL_DESTINATIONS), "tokens",
        run_json_list(r, NODE_OPT_PORTAL_TOKENS), "development", r->o.genesis->development,
        "mockProofs", r->settling.mock_proofs, "logo", r->o.page_files.logo);
    (void)json_object_set_new(settings, "chainId",
                              json_integer((json_int_t)r->o.genesis->chain_id));
    for (size_t i = 0; i < sizeof OPTIONAL / sizeof OPTIONAL[0]; i++) {
        const char *text = node_config_text(config, OPTIONAL[i].option);
        if (text[0] != '\0')
            (void)json_object_set_new(settings, OPTIONAL[i].key, json_string(text));
    }
    if (node_config_count(config, NODE_OPT_PORTAL_FILLERS) > 0)
        (void)json_object_set_new(settings, "fillers", run_json_list(r, NODE_OPT_PORTAL_FILLERS));
    run_reply_json(q, settings);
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
