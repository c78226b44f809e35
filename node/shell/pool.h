/* Where the shell keeps entries that wait for a block: the mempool, or the source of
 * node_shell_options in its place.  Each function is that of node/mempool/mempool.h. */
#pragma once

#include "node/shell/shell_internal.h"

static inline bool shell_pool_find(const struct node_shell *s, const struct td_hash *hash,
                                   struct node_mempool_tx *out)
{
    const struct node_shell_source *source = s->o.source;
    return source != NULL ? source->find(source->ctx, hash, out)
                          : node_mempool_find(s->mempool, hash, out);
}

static inline void shell_pool_hold(struct node_shell *s, const struct td_hash *block,
                                   const struct td_hash *hashes, uint32_t count)
{
    if (s->o.source != NULL)
        s->o.source->hold(s->o.source->ctx, block, hashes, count);
    else
        node_mempool_hold(s->mempool, block, hashes, count);
}

static inline void shell_pool_release(struct node_shell *s, const struct td_hash *block)
{
    if (s->o.source != NULL)
        s->o.source->release(s->o.source->ctx, block);
    else
        node_mempool_release(s->mempool, block);
}

/* `hashes`: of all `count` entries of the block; NULL: not known. */
static inline void shell_pool_settle(struct node_shell *s, const struct td_hash *block,
                                     const struct td_hash *hashes, uint32_t count,
                                     const struct node_executed *x)
{
    if (s->o.source == NULL) {
        node_mempool_settle(s->mempool, block, x->hashes, x->hash_count, x->changed,
                            x->changed_count, (uint64_t)shell_mono(s));
        return;
    }
    if (hashes != NULL)
        s->o.source->hold(s->o.source->ctx, block, hashes, count);
    s->o.source->settle(s->o.source->ctx, block);
}
