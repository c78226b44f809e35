#include "executor/history.h"

#include "executor/block/block_internal.h"
#include "executor/chips.h"
#include "executor/recent.h"
#include "executor/system.h"
#include "executor/tree/tree_internal.h"

#define PATH_LEVELS 16u /* of one call of the machine */

enum exec_history_place exec_history_find(const struct exec_cursor *c, uint64_t end,
                                          const struct exec_u256 *slot, uint64_t *number)
{
    const uint64_t at = exec_u256_u64_or_max(slot);
    *number = 0;
    if (c->upgrades == 0 || at >= EXEC_HISTORY_WINDOW || at >= end)
        return EXEC_HISTORY_TREE;
    *number = end - 1u - (end - 1u - at) % EXEC_HISTORY_WINDOW;
    if (*number < c->history.tree_end)
        return EXEC_HISTORY_TREE;
    return *number < c->history.from ? EXEC_HISTORY_FORGOTTEN : EXEC_HISTORY_CHAIN;
}

void exec_history_limbs(struct td_p2_digest *out, const struct td_hash *hash)
{
    struct exec_u256 value;
    exec_u256_from_be(&value, hash->b, sizeof hash->b);
    exec_slot_value(out, &value);
}

void exec_history_add(struct td_p2_digest *root, const struct td_hash *hash)
{
    struct td_p2_digest limbs;
    exec_history_limbs(&limbs, hash);
    td_chip_p2_path(root->e, limbs.e, 0, 1);
}

bool exec_history_holds(const struct exec_cursor *c, const struct td_p2_digest *before,
                        const struct td_p2_digest *hashes, uint32_t count)
{
    struct td_p2_digest root = *before;
    if (c->upgrades == 0 || count >= EXEC_HISTORY_WINDOW || count > c->number - c->history.from)
        return false;
    if (!words_are_elements(before->e, TD_P2_DIGEST))
        return false;
    for (uint32_t i = 0; i < count; i += PATH_LEVELS) {
        const uint32_t levels = count - i < PATH_LEVELS ? count - i : PATH_LEVELS;
#ifndef TD_CHIPS /* the machine's call refuses other words itself */
        for (uint32_t k = 0; k < levels; k++)
            if (!words_are_elements(hashes[i + k].e, TD_P2_DIGEST))
                return false;
#endif
        td_chip_p2_path(root.e, hashes[i].e, 0, levels);
    }
    return td_p2_digest_eq(&root, &c->history.root);
}

/* ---- while a block runs */

static enum td_error proven_hash(const struct exec_ports *ports, uint32_t depth,
                                 struct exec_u256 *out)
{
    struct td_wei value;
    if (depth > ports->hash_count ||
        td_pack30_decode(&value, ports->hashes[ports->hash_count - depth].e) != TD_OK)
        return TD_E_CORRUPT;
    memcpy(out->w, value.limb, sizeof out->w);
    return TD_OK;
}

static enum td_error kept_hash(const struct run *r, const struct exec_u256 *slot,
                               struct exec_u256 *out)
{
#if __STDC_HOSTED__
    enum td_error err = TD_E_CORRUPT;
    if (r->ports->recent != NULL) {
        (void)exec_recent_slot(r->ports->recent, r->cursor, &EXEC_HISTORY_ADDRESS, slot, out, &err);
        return err;
    }
#endif
    return r->reader->slot(r->reader->self, &EXEC_HISTORY_ADDRESS, slot, out);
}

static bool read_slot(void *self, const struct exec_u256 *slot, struct exec_u256 *out,
                      enum td_error *err)
{
    struct run *r = self;
    const struct exec_cursor *c = r->cursor;
    uint64_t number;
    const enum exec_history_place place = exec_history_find(c, c->number + 1u, slot, &number);
    *out = exec_u256_of(0);
    if (place != EXEC_HISTORY_CHAIN)
        return place == EXEC_HISTORY_FORGOTTEN;
    const uint32_t depth = (uint32_t)(c->number - number);
    if (depth > r->out->history_depth)
        r->out->history_depth = depth;
    if (depth == 0)
        exec_u256_from_be(out, exec_cursor_hash(c)->b, TD_HASH_BYTES);
    else if (r->ports->hashes != NULL)
        *err = proven_hash(r->ports, depth, out);
    else
        *err = kept_hash(r, slot, out);
    return true;
}

void exec_block_history_begin(struct run *r, bool forget)
{
    struct exec_history *h = &r->cursor->history;
    if (forget) {
        h->from = r->cursor->number;
        memset(&h->root, 0, sizeof h->root);
    }
    r->history = (struct exec_state_history){&EXEC_HISTORY_ADDRESS, r, read_slot};
    exec_state_set_history(r->out->state, &r->history);
}

void exec_block_history_end(struct run *r)
{
    if (r->ports->results)
        r->out->history_before = r->cursor->history.root;
    exec_history_add(&r->cursor->history.root, exec_cursor_hash(r->cursor));
}
