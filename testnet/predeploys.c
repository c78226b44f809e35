#include "testnet/predeploys.h"

#include <jansson.h>
#include <string.h>

#include "base/core/hex.h"
#include "common/exit_codes.h"
#include "common/json/json.h"
#include "home/assets.h"
#include "home/home.h"

static bool add(struct testnet_predeploys *p, const char *address, const json_t *code)
{
    if (p->count == TESTNET_TOOLS_MAX || !json_is_string(code))
        return false;
    struct node_genesis_account *a = &p->accounts[p->count];
    uint8_t *bytes = p->code[p->count++];
    *a = (struct node_genesis_account){.nonce = 1, .code.ptr = bytes}; /* EIP-161 */
    return td_hex_decode_fixed(a->addr.b, TD_ADDR_BYTES, TD_HEX_PREFIXED, address,
                               strlen(address)) == TD_OK &&
           td_hex_decode(bytes, TESTNET_PREDEPLOY_BYTES_MAX, &a->code.len, TD_HEX_PREFIXED,
                         json_string_value(code), json_string_length(code)) == TD_OK;
}

static int read_tools(struct testnet_predeploys *out, const struct node_cli *cli, FILE *err)
{
    const char *remedy = node_is_installed() ? "install Tandem again" : "`make programs` makes it";
    char path[NODE_PATH_BYTES];
    const char *address;
    json_t *code;
    out->count = 0;
    if (!node_asset_find(path, NODE_ASSET_PREDEPLOYS, "predeploys.json")) {
        node_cli_warn(
            cli, err,
            "%s is missing, so this network has no CREATE2 deployer, CreateX or Multicall3; %s",
            path, remedy);
        return NODE_EXIT_OK;
    }
    json_t *root = node_json_load_file(path, JSON_REJECT_DUPLICATES, NULL);
    bool good = json_is_object(root);
    json_object_foreach(root, address, code)
    {
        good = good && add(out, address, code);
    }
    json_decref(root);
    return good ? NODE_EXIT_OK
                : node_cli_fail(cli, err, NODE_EXIT_CONFIG, "%s is damaged\ndelete it; then %s",
                                path, remedy);
}

int testnet_predeploys_read(struct testnet_predeploys *out, const struct node_cli *cli, FILE *err)
{
    const int code = read_tools(out, cli, err);
    out->count += node_predeploys_put(out->accounts + out->count, &out->standard);
    return code;
}
