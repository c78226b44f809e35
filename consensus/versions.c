/* Protocol versions: which one a header may have, and who votes for and proposes a raise.  [P-16]
 */
#include "consensus/replica_internal.h"

/* [P-16.4] Release 0.1 forgives the 50 points of one raise in 50 s. */
#define RAISE_INTERVAL_NS (120000 * NS_PER_MS)

bool bft_version_follows(const struct bft_node *parent, const struct bft_header *h)
{
    const bool opens_batch = !h->filler && parent->state.batch_count == 0;
    return h->upgrades == parent->header.upgrades ||
           (opens_batch && h->upgrades == parent->header.upgrades + 1);
}

bool bft_version_ready(const struct bft_replica *r, uint32_t version, uint64_t height)
{
    return version <= BFT_VERSION_KNOWN && version <= r->ready.version &&
           height >= r->ready.from_height;
}

static bool ready_to_raise(const struct bft_replica *r, const struct bft_node *parent)
{
    return bft_version_ready(r, bft_header_version(&parent->header) + 1u,
                             parent->header.height + 1u);
}

bool bft_version_raises(const struct bft_replica *r, const struct bft_node *parent)
{
    return ready_to_raise(r, parent) && parent->state.batch_count == 0 &&
           r->entry.kind != BFT_ENTRY_TC &&
           (!r->has_raised || r->now_ns - r->raised_ns >= RAISE_INTERVAL_NS);
}

/* Height of the newest raise at or below `n`, an anchored node; 0: none is known. */
static uint64_t newest_raise(const struct bft_replica *r, const struct bft_node *n)
{
    const struct bft_tree *t = &r->tree;
    for (; n != &t->node[t->root]; n = &t->node[n->parent])
        if (n->header.upgrades != t->node[n->parent].header.upgrades)
            return n->header.height;
    return r->final_raise;
}

bool bft_version_ends_batch(const struct bft_replica *r, const struct bft_node *parent)
{
    const uint64_t first = parent->header.height + 1u - parent->state.batch_count;
    return ready_to_raise(r, parent) || newest_raise(r, parent) == first;
}

void bft_version_note_final(struct bft_replica *r, const struct bft_header *h)
{
    const struct bft_final_block *before = bft_final_peek(r, h->height - 1u);
    const struct bft_header *parent = before != NULL                            ? &before->header
                                      : h->height == r->cfg.genesis.height + 1u ? &r->cfg.genesis
                                                                                : h;
    if (h->upgrades == parent->upgrades)
        return;
    r->final_raise = h->height;
    r->has_raised = false; /* the next version's raise need not wait */
}

bool bft_version_halts(struct bft_replica *r, const struct bft_header *final)
{
    if (bft_version_known(final))
        return false;
    bft_halt(r, BFT_HALT_VERSION);
    return true;
}
