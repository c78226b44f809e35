#include "chain/genesis/commitment.h"

#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/core/keccak.h"
#include "base/host/file.h"
#include "chain/genesis/genesis_internal.h"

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

static bool recall(const struct node_genesis *g, const char *cache, struct td_hash *commitment)
{
    struct record kept = {};
    size_t len;
    uint8_t *bytes = td_file_read(cache, sizeof kept, &len);
    if (len == sizeof kept)
        memcpy(&kept, bytes, sizeof kept);
    free(bytes);
    const struct record expected = record_of(g, kept.commitment);
    *commitment = kept.commitment;
    return td_hash_eq(&expected.check, &kept.check);
}

void node_genesis_complete(struct node_genesis *g, struct node_genesis_report *report,
                           const char *cache)
{
    struct td_hash commitment;
    if (recall(g, cache, &commitment))
        node_genesis_set_commitment(g, &commitment);
    else
        node_genesis_build(g, report);
    if (report->err != TD_OK)
        node_genesis_free(g);
}

void node_genesis_remember(const struct node_genesis *g, const char *cache)
{
    struct td_hash kept;
    TD_ASSERT(!td_hash_is_zero(&g->state_commitment));
    if (!node_genesis_is_large(g) || recall(g, cache, &kept))
        return;
    const struct record r = record_of(g, g->state_commitment);
    const struct td_bytes content = td_bytes_of(&r, sizeof r);
    /* In a home that is read-only or full, the next start only takes longer. */
    (void)td_file_replace_shared(cache, 0644, &content, 1);
}

enum td_error node_genesis_load_cached(struct node_genesis *g, const char *path, const char *cache,
                                       struct node_genesis_error *error)
{
    struct node_genesis_report *report = malloc(sizeof *report);
    *g = (struct node_genesis){.name = ""};
    if (report != nullptr && node_genesis_read(g, report, path, NODE_GENESIS_NO_STATE) == TD_OK)
        node_genesis_complete(g, report, cache);
    const enum td_error err = node_genesis_summarize(report, path, error);
    if (err == TD_OK)
        node_genesis_remember(g, cache);
    return err;
}
