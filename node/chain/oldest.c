#include "node/chain/oldest.h"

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
