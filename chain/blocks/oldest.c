#include "chain/blocks/oldest.h"

#include <stdlib.h>

#define ARENA_BYTES ((size_t)1 << 16) /* a header and its record */

static enum td_error bisect(uint64_t *out, const struct node_genesis *genesis,
                            struct store_chain_reader *r, uint64_t end, bool whole)
{
    void *memory = malloc(ARENA_BYTES);
    enum td_error err = memory == NULL ? TD_E_NOMEM : TD_OK;
    *out = 1;
    while (*out < end && err == TD_OK) {
        const uint64_t middle = *out + (end - *out) / 2u;
        struct td_arena arena;
        struct node_block b;
        td_arena_init(&arena, memory, ARENA_BYTES);
        err = node_block_load(genesis, r, middle, false, false, &arena, &b);
        if (err == TD_E_NOTFOUND || (err == TD_OK && whole && (!b.executed || b.bare)))
            *out = middle + 1u;
        else
            end = middle;
        if (err == TD_E_NOTFOUND || err == TD_E_CORRUPT)
            err = TD_OK;
    }
    free(memory);
    return err;
}

enum td_error node_history_find(struct node_history *out, const struct node_genesis *genesis,
                                struct store_chain_reader *r, uint64_t executed)
{
    const enum td_error err = bisect(&out->header, genesis, r, executed + 1u, false);
    return err == TD_OK ? bisect(&out->block, genesis, r, executed + 1u, true) : err;
}

static enum td_error load_header(struct bft_header *out, const struct node_genesis *genesis,
                                 struct store_chain_reader *r, uint64_t height,
                                 struct td_arena *arena)
{
    struct node_block b;
    td_arena_reset(arena);
    const enum td_error err = node_block_load(genesis, r, height, false, false, arena, &b);
    *out = b.header;
    return err;
}

static enum td_error find_upgrade(uint64_t *out, const struct node_genesis *genesis,
                                  struct store_chain_reader *r, uint64_t first, uint32_t version,
                                  struct td_arena *arena)
{
    struct bft_header h;
    struct td_bytes row;
    struct td_reader in;
    uint64_t older = 0;
    enum td_error err = load_header(&h, genesis, r, first, arena);
    if (err != TD_OK || version <= genesis->version || bft_header_version(&h) < version)
        return err;
    *out = h.ts_ms;
    while (first - older > 1u) {
        const uint64_t middle = older + (first - older) / 2u;
        err = load_header(&h, genesis, r, middle, arena);
        if (err != TD_OK && err != TD_E_NOTFOUND)
            return err;
        if (err == TD_OK && bft_header_version(&h) >= version) {
            first = middle;
            *out = h.ts_ms;
        } else {
            older = middle;
        }
    }
    err = load_header(&h, genesis, r, older, arena);
    if (err != TD_E_NOTFOUND)
        return err;
    err = store_chain_cert(r, NODE_CERT_UPGRADE, version, arena, &row);
    if (err != TD_OK)
        return err;
    td_reader_init(&in, row.ptr, row.len);
    *out = td_get_u64(&in);
    return td_reader_finish(&in) == TD_OK ? TD_OK : TD_E_CORRUPT;
}

enum td_error node_history_upgrade_ms(uint64_t *out, const struct node_genesis *genesis,
                                      struct store_chain_reader *r, uint64_t height,
                                      uint32_t version)
{
    struct td_arena arena;
    void *memory = malloc(ARENA_BYTES);
    *out = 0;
    if (memory == NULL)
        return TD_E_NOMEM;
    td_arena_init(&arena, memory, ARENA_BYTES);
    const enum td_error err = find_upgrade(out, genesis, r, height, version, &arena);
    free(memory);
    return err;
}
