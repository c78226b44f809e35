#include "chain/genesis/commitment.h"

#include <stdlib.h>
#include <string.h>

#include "base/core/keccak.h"
#include "base/host/file.h"
#include "chain/genesis/genesis_internal.h"

/* A smaller state is built in a tenth of a second. */
constexpr uint64_t LEAVES_MIN = 1u << 14;

struct record {
    struct td_hash commitment, check;
};

static struct record record_of(const struct node_genesis *g, struct td_hash commitment)
{
    const struct td_hash both[] = {g->config_hash, commitment};
    struct record r = {.commitment = commitment};
    td_keccak256(&r.check, both, sizeof both);
    return r;
}

/* False: nothing is held. */
static bool load_without_state(struct node_genesis *g, const char *path, const struct record *cache)
{
    struct node_genesis_report *report = malloc(sizeof *report);
    const bool is_read =
        report != nullptr && node_genesis_read(g, report, path, NODE_GENESIS_NO_STATE) == TD_OK;
    free(report);
    if (!is_read)
        return false;
    const struct record expected = record_of(g, cache->commitment);
    if (!td_hash_eq(&expected.check, &cache->check)) {
        node_genesis_free(g);
        return false;
    }
    node_genesis_set_commitment(g, &cache->commitment);
    return true;
}

enum td_error node_genesis_load_cached(struct node_genesis *g, const char *path, const char *cache,
                                       struct node_genesis_error *error)
{
    struct record r;
    size_t len;
    uint8_t *bytes = td_file_read(cache, sizeof r, &len);
    if (len == sizeof r)
        memcpy(&r, bytes, sizeof r);
    free(bytes);
    if (len == sizeof r && load_without_state(g, path, &r))
        return TD_OK;
    const enum td_error err = node_genesis_load(g, path, error);
    if (err == TD_OK && node_genesis_leaves(g) >= LEAVES_MIN) {
        r = record_of(g, g->state_commitment);
        /* In a home that is read-only or full, the next start only takes longer. */
        (void)td_file_replace_shared(cache, 0644, &(struct td_bytes){(uint8_t *)&r, sizeof r}, 1);
    }
    return err;
}
