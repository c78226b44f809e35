#include "prover/stark/opening.h"

#include "prover/stark/fr_hash.h"
/* Shell's sort. */
static void sort(uint32_t *at, uint32_t count)
{
    static const uint8_t GAPS[] = {57, 23, 10, 4, 1}; /* Ciura, 2001 */
    for (uint32_t g = 0; g < sizeof GAPS; g++) {
        uint32_t gap = GAPS[g];
        for (uint32_t i = gap; i < count; i++) {
            uint32_t v = at[i], to = i;
            for (; to >= gap && at[to - gap] > v; to -= gap)
                at[to] = at[to - gap];
            at[to] = v;
        }
    }
}

void prv_spots_init(struct prv_spots *out, const uint32_t *indices, uint32_t count, uint32_t log)
{
    memcpy(out->at, indices, count * sizeof *indices);
    sort(out->at, count);
    out->log = log;
    out->count = count;
    prv_spots_shift(out, out, 0); /* takes the doubles away */
}

void prv_spots_shift(struct prv_spots *out, const struct prv_spots *from, uint32_t up)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < from->count; i++) {
        uint32_t at = from->at[i] >> up;
        if (count == 0 || out->at[count - 1] != at)
            out->at[count++] = at;
    }
    out->count = count;
    out->log = from->log - up;
}

uint32_t prv_spots_find(const struct prv_spots *spots, uint32_t position)
{
    uint32_t low = 0, high = spots->count;
    while (high - low > 1) {
        uint32_t middle = (low + high) / 2;
        if (spots->at[middle] <= position)
            low = middle;
        else
            high = middle;
    }
    return low;
}

void prv_wire_digest(struct prv_wire *wire, enum prv_hash hash, struct prv_digest *out)
{
    *out = (struct prv_digest){{0}};
    if (hash != PRV_HASH_KECCAK) {
        for (unsigned i = 0; i < PRV_DIGEST_WORDS; i++)
            out->w[i] = prv_wire_kb(wire).v;
        if (hash == PRV_HASH_FR && !prv_fr_is_digest(out)) {
            *out = (struct prv_digest){{0}};
            wire->failed = true;
        }
        return;
    }
    if (wire->end - wire->at < (ptrdiff_t)TD_HASH_BYTES)
        wire->failed = true;
    if (wire->failed)
        return;
    memcpy(out->w, wire->at, TD_HASH_BYTES);
    wire->at += TD_HASH_BYTES;
}

uint32_t prv_spots_apart(const struct prv_spots *spots, uint32_t k)
{
    uint32_t levels = 0;
    if (k + 1 == spots->count)
        return spots->log;
    uint32_t differ = spots->at[k] ^ spots->at[k + 1];
    for (uint32_t half = 16; half > 0; half /= 2) { /* the highest bit's place */
        if (differ >> half == 0)
            continue;
        differ >>= half;
        levels += half;
    }
    return levels;
}

#define NEVER UINT32_MAX

/* A node that waits for the one to its right, `up` levels above the leaves. */
struct climber {
    struct prv_digest node;
    uint32_t up;
};

struct way {
    struct prv_wire *wire;
    enum prv_hash hash;
    const struct prv_rows *rows;
    struct prv_ahead *ahead;
    uint32_t log;
    uint32_t joins[PRV_HEIGHTS_MAX + 1]; /* levels that have rows, ascending; then NEVER */
};

static void way_init(struct way *w)
{
    uint32_t count = 0;
    for (uint32_t up = 1, sizes = w->rows->sizes; up < w->log && count < PRV_HEIGHTS_MAX; up++) {
        if ((sizes & ((UINT32_C(1) << (w->log - up + 1)) - 1)) == 0) /* as in every fold */
            break;
        if (sizes >> (w->log - up) & 1)
            w->joins[count++] = up;
    }
    w->joins[count] = NEVER;
}

static bool hashes(const struct way *w)
{
    return !w->wire->failed && w->ahead->state != PRV_AHEAD_CONFIRMED;
}

/* From position `at` of a level up by siblings that lie in the proof one after the other. */
static inline void climb(const struct way *w, struct prv_digest *node, uint32_t at, uint32_t up,
                         uint32_t to)
{
    for (; up < to; up++, at >>= 1) {
        const uint8_t *const from = w->wire->at;
        struct prv_digest sibling;
        prv_wire_digest(w->wire, w->hash, &sibling);
        if (!hashes(w))
            continue;
        prv_hash_up(node, w->hash, at, &sibling);
        prv_ahead_climb(w->ahead, w->log - up, from);
    }
}

/* The next row of the node's size becomes the leaf, or above the leaves is hashed into the node. */
static void take_row(const struct way *w, struct prv_digest *node, uint32_t up)
{
    const uint8_t *const from = w->wire->at;
    const struct prv_row row = w->rows->read(w->rows->self, w->log - up);
    struct td_p2_sponge sponge;
    struct prv_digest digest;
    if (!hashes(w))
        return;
    if (row.begun != NULL)
        sponge = *row.begun;
    else
        td_p2_sponge_init(&sponge, row.tag, row.count);
    prv_ahead_row(w->ahead, &sponge, from, up > 0);
    if (row.begun != NULL) {
        struct td_p2_digest rest;
        td_p2_sponge_update(&sponge, row.words, row.count);
        td_p2_sponge_final(&sponge, &rest);
        memcpy(digest.w, rest.e, sizeof digest.w);
    } else {
        prv_hash_row(&digest, w->hash, row.tag, row.words, row.count);
    }
    if (up > 0)
        prv_hash_up(node, w->hash, 0, &digest);
    else
        *node = digest;
}

/* Spot k's way, over the nodes that wait for it; returns where it ends. */
static struct climber *go_up(const struct way *w, const struct prv_spots *spots, uint32_t k,
                             struct climber *c, const struct climber *first)
{
    uint32_t apart = prv_spots_apart(spots, k), at = spots->at[k], up = 0;
    uint32_t meets = c > first ? c[-1].up : NEVER;
    const uint32_t *joins = w->joins;

    take_row(w, &c->node, 0);
    while (up < apart && !w->wire->failed) {
        uint32_t to = apart < meets ? apart : meets;
        to = *joins < to ? *joins : to;
        climb(w, &c->node, at, up, to);
        at >>= to - up;
        up = to;
        if (up == *joins) {
            take_row(w, &c->node, up);
            joins++;
        }
        if (up < meets)
            continue;
        /* The one that waits is the left child. */
        c--;
        prv_hash_up(&c->node, w->hash, 0, &c[1].node);
        at >>= 1;
        up++;
        meets = c > first ? c[-1].up : NEVER;
        if (up == *joins) {
            take_row(w, &c->node, up);
            joins++;
        }
    }
    c->up = up;
    return c;
}

bool prv_tree_check(struct prv_wire *wire, enum prv_hash hash, const struct prv_spots *spots,
                    const struct prv_digest *root, const struct prv_rows *rows,
                    struct prv_ahead *ahead)
{
    /* Who waits stands lower than those before, so there are at most as many as levels. */
    struct climber waiting[PRV_LOG_DOMAIN_MAX + 1], *next = waiting;
    struct way w = {wire, hash, rows, ahead, spots->log, {0}};

    way_init(&w);
    for (uint32_t k = 0; k < spots->count && !wire->failed; k++)
        next = go_up(&w, spots, k, next, waiting) + 1;
    prv_ahead_expect(ahead, root);
    return !wire->failed &&
           (ahead->state == PRV_AHEAD_CONFIRMED || prv_digest_eq(&waiting[0].node, root));
}
