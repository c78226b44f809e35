#include "node/shards/relay.h"

#include <string.h>

#include "base/core/assert.h"
#include "node/shards/tree.h"

/* Rounding up to whole shards adds less than one byte per shard. */
#define DATA_BYTES (NODE_RELAY_CONTENT_MAX + NODE_RELAY_SHARDS_MAX)
#define COMPARED_MAX 32u

struct slot {
    bool used, done, passed;
    struct node_relay_plan plan;
    struct td_hash root;
    struct td_sig sig;
    uint32_t have;                              /* shards in `data`, in the order they came */
    uint8_t index[NODE_RELAY_SHARDS_MAX];       /* [have] */
    bool held[NODE_RELAY_SHARDS_MAX];           /* by index */
    struct td_hash leaf[NODE_RELAY_SHARDS_MAX]; /* by index, of held ones */
    uint8_t data[DATA_BYTES];
};

struct node_relay {
    struct node_relay_options options;
    uint64_t epoch, round;
    struct slot slot[NODE_RELAY_ROUNDS]; /* by round */
    struct relay_tree tree;
    uint8_t content[DATA_BYTES], compared[DATA_BYTES], own[NODE_RELAY_FRAME_MAX];
};

const char *node_relay_text(enum node_relay_verdict v)
{
    static const char *const TEXT[NODE_RELAY_VERDICTS] = {
        [NODE_RELAY_KEPT] = "kept",
        [NODE_RELAY_WHOLE] = "whole",
        [NODE_RELAY_LATE] = "late",
        [NODE_RELAY_DUPLICATE] = "duplicate",
        [NODE_RELAY_STALE] = "stale",
        [NODE_RELAY_FAR_FUTURE] = "far_future",
        [NODE_RELAY_CONFLICT] = "conflict",
        [NODE_RELAY_BAD_SIGNATURE] = "bad_signature",
        [NODE_RELAY_BAD_BRANCH] = "bad_branch",
        [NODE_RELAY_UNSOUND] = "unsound",
        [NODE_RELAY_MISPLACED] = "misplaced",
        [NODE_RELAY_NO_MEMORY] = "no_memory",
    };
    return TEXT[v];
}

size_t node_relay_footprint(void)
{
    return sizeof(struct node_relay);
}

struct node_relay *node_relay_init(void *region, const struct node_relay_options *options)
{
    struct node_relay *r = region;
    r->options = *options;
    r->epoch = r->round = 0;
    for (uint32_t i = 0; i < NODE_RELAY_ROUNDS; i++)
        r->slot[i].used = false; /* the rest is filled when used: no page is touched before */
    return r;
}

void node_relay_advance(struct node_relay *r, uint64_t epoch, uint64_t round)
{
    if (epoch < r->epoch || (epoch == r->epoch && round <= r->round))
        return;
    r->epoch = epoch;
    r->round = round;
}

/* ---- rounds */

enum node_relay_verdict node_relay_window(uint64_t epoch, uint64_t round,
                                          const struct node_relay_plan *plan)
{
    if (plan->epoch != epoch)
        return plan->epoch < epoch ? NODE_RELAY_STALE : NODE_RELAY_FAR_FUTURE;
    if (plan->round < round)
        return round - plan->round > NODE_RELAY_BEHIND ? NODE_RELAY_STALE : NODE_RELAY_KEPT;
    return plan->round - round > NODE_RELAY_AHEAD ? NODE_RELAY_FAR_FUTURE : NODE_RELAY_KEPT;
}

static bool same_plan(const struct node_relay_plan *a, const struct node_relay_plan *b)
{
    return a->epoch == b->epoch && a->round == b->round && a->signer == b->signer &&
           a->count == b->count && a->needed == b->needed && a->bytes == b->bytes;
}

static bool is_signed(const struct node_relay *r, const struct node_relay_shard *s)
{
    struct td_hash digest;
    node_relay_digest(&digest, &r->options.domain, &s->plan, &s->root);
    return r->options.signed_by(r->options.ctx, &s->plan, &digest, &s->sig);
}

/* ---- what came out */

static bool root_holds(struct node_relay *r, const struct slot *t, uint8_t *const *data)
{
    const struct node_relay_plan *p = &t->plan;
    const uint32_t bytes = node_relay_shard_bytes(p), parity = (uint32_t)p->count - p->needed;
    const uint32_t group =
        sizeof r->compared / bytes < COMPARED_MAX ? DATA_BYTES / bytes : COMPARED_MAX;
    uint8_t *out[COMPARED_MAX];
    struct td_hash *leaf = r->tree.node + (r->tree.width = 1u << relay_depth(p->count));
    for (uint32_t i = 0; i < group; i++)
        out[i] = r->compared + (size_t)i * bytes;
    for (uint32_t i = 0; i < p->needed; i++)
        if (!t->held[i])
            relay_leaf(&leaf[i], td_bytes_of(data[i], bytes));
    for (uint32_t at = 0; at < parity; at += group) {
        uint32_t n = parity - at < group ? parity - at : group;
        if (!relay_parity(p, data, at, n, out))
            return false;
        for (uint32_t i = 0, index = p->needed + at; i < n; i++, index++)
            if (!t->held[index])
                relay_leaf(&leaf[index], td_bytes_of(out[i], bytes));
    }
    for (uint32_t i = 0; i < p->count; i++)
        if (t->held[i])
            leaf[i] = t->leaf[i];
    relay_tree_close(&r->tree, p->count);
    return td_hash_eq(&r->tree.node[1], &t->root);
}

/* The leader's own shard for this node has not come: now it can be made. */
static bool own_frame(struct node_relay *r, const struct slot *t, uint32_t self,
                      uint8_t *const *data, struct td_bytes *out)
{
    const struct node_relay_plan *p = &t->plan;
    uint8_t *shard = r->own + node_relay_frame_bytes(p) - node_relay_shard_bytes(p);
    if (self < p->needed)
        memcpy(shard, data[self], node_relay_shard_bytes(p));
    else if (!relay_parity(p, data, self - p->needed, 1, &shard))
        return false;
    relay_frame_head(r->own, p, self, &t->root, &t->sig);
    relay_tree_branch(&r->tree, self, r->own + NODE_RELAY_HEAD_BYTES);
    *out = td_bytes_of(r->own, node_relay_frame_bytes(p));
    return true;
}

static enum node_relay_verdict finish(struct node_relay *r, struct slot *t, uint32_t self,
                                      struct node_relay_out *out)
{
    const uint32_t bytes = node_relay_shard_bytes(&t->plan);
    uint8_t *data[NODE_RELAY_SHARDS_MAX], *have[NODE_RELAY_SHARDS_MAX], *to[NODE_RELAY_SHARDS_MAX];
    uint8_t lost[NODE_RELAY_SHARDS_MAX];
    uint32_t lost_count = 0;
    t->done = true;
    for (uint32_t i = 0; i < t->plan.needed; i++) {
        data[i] = r->content + (size_t)i * bytes;
        have[i] = t->data + (size_t)i * bytes;
        if (!t->held[i]) {
            to[lost_count] = data[i];
            lost[lost_count++] = (uint8_t)i;
        }
    }
    for (uint32_t i = 0; i < t->have; i++)
        if (t->index[i] < t->plan.needed)
            memcpy(data[t->index[i]], have[i], bytes);
    if (lost_count > 0 && !relay_recover(&t->plan, t->index, have, lost, lost_count, to))
        return NODE_RELAY_NO_MEMORY;
    if (!root_holds(r, t, data))
        return NODE_RELAY_UNSOUND;
    if (self < t->plan.count && !t->passed)
        t->passed = own_frame(r, t, self, data, &out->pass);
    out->content = td_bytes_of(r->content, t->plan.bytes);
    return NODE_RELAY_WHOLE;
}

/* ---- shards */

static enum node_relay_verdict judge(const struct node_relay *r, const struct slot *t,
                                     const struct node_relay_shard *s, struct td_hash *leaf)
{
    struct td_hash root;
    bool same = t->used && same_plan(&t->plan, &s->plan) && td_hash_eq(&t->root, &s->root);
    if (same && t->held[s->index])
        return NODE_RELAY_DUPLICATE;
    if (!(same && td_sig_eq(&t->sig, &s->sig)) && !is_signed(r, s))
        return NODE_RELAY_BAD_SIGNATURE;
    if (t->used && !same)
        return NODE_RELAY_CONFLICT;
    relay_leaf(leaf, s->shard);
    relay_branch_root(&root, leaf, s->index, s->branch);
    return td_hash_eq(&root, &s->root) ? NODE_RELAY_KEPT : NODE_RELAY_BAD_BRANCH;
}

static void begin(struct slot *t, const struct node_relay_shard *s)
{
    t->used = true;
    t->done = t->passed = false;
    t->plan = s->plan;
    t->root = s->root;
    t->sig = s->sig;
    t->have = 0;
    memset(t->held, 0, sizeof t->held);
}

enum node_relay_verdict node_relay_take(struct node_relay *r, const struct node_relay_shard *shard,
                                        uint32_t self, struct node_relay_out *out)
{
    const struct node_relay_plan *p = &shard->plan;
    struct slot *t = &r->slot[p->round % NODE_RELAY_ROUNDS];
    struct td_hash leaf;
    *out = (struct node_relay_out){{0}, {0}};
    enum node_relay_verdict v = node_relay_window(r->epoch, r->round, p);
    if (v != NODE_RELAY_KEPT)
        return v;
    if (t->used && (t->plan.epoch != p->epoch || t->plan.round != p->round))
        t->used = false; /* eight rounds ago */
    if (t->used && t->done)
        return NODE_RELAY_LATE;
    v = judge(r, t, shard, &leaf);
    if (v != NODE_RELAY_KEPT)
        return v;
    if (!t->used)
        begin(t, shard);
    TD_ASSERT(t->have < t->plan.needed);
    memcpy(t->data + (size_t)t->have * shard->shard.len, shard->shard.ptr, shard->shard.len);
    t->index[t->have++] = shard->index;
    t->held[shard->index] = true;
    t->leaf[shard->index] = leaf;
    if (shard->index == self) {
        t->passed = true;
        out->pass = shard->frame;
    }
    return t->have == t->plan.needed ? finish(r, t, self, out) : NODE_RELAY_KEPT;
}
