#include "testnet/network/predeploys.h"

#include <jansson.h>

#include "chain/state/json_u256.h"
#include "common/exit_codes.h"
#include "home/assets.h"
#include "home/home.h"

static void read_account(struct node_json *j, struct node_genesis_account *a, const char *address,
                         const json_t *entry)
{
    *a = (struct node_genesis_account){.nonce = 1}; /* EIP-161 */
    node_json_text_addr(j, address, "address", &a->addr);
    if (!json_is_object(entry)) {
        a->code = node_json_value_bytes(j, entry, "code");
        return;
    }
    a->code = node_json_bytes(j, entry, "code");
    a->nonce = node_json_u64(j, entry, "nonce");
    json_t *storage = node_json_object(j, entry, "storage");
    a->slots = node_json_room(j, json_object_size(storage), sizeof *a->slots);
    for (void *at = json_object_iter(storage); at != NULL && node_json_ok(j);
         at = json_object_iter_next(storage, at)) {
        struct node_genesis_slot *s = &a->slots[a->slot_count++];
        node_json_text_u256(j, json_object_iter_key(at), "slot", &s->slot);
        node_json_u256(j, storage, json_object_iter_key(at), &s->value);
    }
}

static int read_tools(struct testnet_predeploys *out, const struct node_cli *cli, FILE *err)
{
    const char *remedy = node_is_installed() ? "install Tandem again" : "`make programs` makes it";
    char path[NODE_PATH_BYTES];
    const char *address;
    json_t *entry;
    struct td_arena arena;
    struct node_json j;
    out->count = 0;
    if (!node_asset_find(path, NODE_ASSET_PREDEPLOYS, "predeploys.json")) {
        node_cli_warn(cli, err,
                      "%s is missing, so this network has no CREATE2 deployer, Multicall3 or other "
                      "well-known contract; %s",
                      path, remedy);
        return NODE_EXIT_OK;
    }
    td_arena_init(&arena, out->memory, sizeof out->memory);
    node_json_init(&j, &arena);
    json_t *root = node_json_load_file(path, JSON_REJECT_DUPLICATES, NULL);
    bool good = json_is_object(root) && json_object_size(root) <= TESTNET_TOOLS_MAX;
    json_object_foreach(root, address, entry)
    {
        if (good)
            read_account(&j, &out->accounts[out->count++], address, entry);
        good = good && node_json_ok(&j);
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
