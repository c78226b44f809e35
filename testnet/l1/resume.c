#include "testnet/l1/resume.h"

#include <inttypes.h>
#include <string.h>

#include "base/core/hex.h"
#include "chain/blocks/chain.h"
#include "common/exit_codes.h"
#include "testnet/l1/l1_node.h"
#include "testnet/network/process.h"
#include "testnet/network/rpc.h"

#define START_ANEW "\nReplace the network with `tandem testnet up --fresh`"

/* The block of L1 that a node's newest block names; zero if it cannot be read.  A node that cannot
 * read it either says why. */
static struct bft_origin origin_of(const struct testnet *t, const struct node_genesis *g,
                                   uint32_t node)
{
    char path[NODE_PATH_BYTES];
    uint64_t room[512], final, executed;
    struct store_chain_reader *db;
    struct store_error why;
    struct node_block block;
    struct td_arena arena;
    td_arena_init(&arena, room, sizeof room);
    testnet_path(path, t, node, "data/chain.db");
    if (store_chain_inspect(&db, path, &g->genesis_hash, &why) != TD_OK)
        return (struct bft_origin){};
    const bool is_read = store_chain_heights(db, &final, &executed) == TD_OK &&
                         node_block_load(g, db, final, false, false, &arena, &block) == TD_OK;
    store_chain_reader_close(db);
    return is_read ? block.header.origin : (struct bft_origin){};
}

static struct bft_origin newest_origin(const struct testnet *t)
{
    char path[NODE_PATH_BYTES];
    struct bft_origin newest = {};
    struct node_genesis g;
    struct node_genesis_error why;
    testnet_path(path, t, 0, "genesis.json");
    if (node_genesis_load(&g, path, &why) != TD_OK)
        return newest;
    for (uint32_t node = 0; node < testnet_count(t); node++) {
        const struct bft_origin origin = origin_of(t, &g, node);
        newest = origin.number > newest.number ? origin : newest;
    }
    node_genesis_free(&g);
    return newest;
}

static bool has_lost(struct node_http_client *l1, const struct bft_origin *origin)
{
    char params[48], wanted[TD_HASH_TEXT_BYTES];
    (void)snprintf(params, sizeof params, "[\"0x%" PRIx64 "\",false]", origin->number);
    td_hash_print(wanted, &origin->hash);
    json_t *block = testnet_rpc_call(l1, "eth_getBlockByNumber", params);
    const char *hash = json_string_value(json_object_get(block, "hash"));
    const bool is_lost = json_is_null(block) || (hash != nullptr && strcmp(hash, wanted) != 0);
    json_decref(block);
    return is_lost;
}

int testnet_l1_check_resumed(const struct testnet *t, const struct node_cli *cli, FILE *err)
{
    if (!t->has_l1 || !testnet_l1_is(t, TESTNET_ANVIL))
        return NODE_EXIT_OK;
    const struct bft_origin origin = newest_origin(t);
    if (origin.number == 0)
        return NODE_EXIT_OK;
    struct node_http_client l1;
    testnet_rpc_init_l1(&l1, t);
    const bool is_lost = testnet_l1_await(t, &l1) && has_lost(&l1, &origin);
    node_http_client_free(&l1);
    if (!testnet_alive(&t->services[TESTNET_L1]))
        return node_cli_fail(cli, err, NODE_EXIT_UNAVAILABLE,
                             "L1 ended at its start; see its log in %s/l1.  A kill may have "
                             "damaged its state" START_ANEW,
                             t->dir);
    return is_lost ? node_cli_fail(cli, err, NODE_EXIT_CORRUPT,
                                   "L1 was killed before it had saved block %" PRIu64
                                   ", which the nodes took as final" START_ANEW,
                                   origin.number)
                   : NODE_EXIT_OK;
}
