#include "prover/stark/ahead.h"

#include "base/host/poseidon2_vector.h"

#define WORD_BYTES sizeof(struct td_kb)
#define DIGEST_BYTES sizeof(struct td_p2_digest)
#define TAG_WORD ((size_t)2 * TD_P2_DIGEST) /* of a node, behind its children */

_Static_assert(__BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__, "words are copied from the proof");

void prv_ahead_begin(struct prv_ahead *a, const struct prv_key *key, const struct prv_wire *wire,
                     const uint32_t *positions, uint32_t log)
{
    const struct prv_set *set = key->set;
    const size_t bytes = (size_t)(wire->end - wire->at);
    const bool applies = set->hash == PRV_HASH_POSEIDON2 && set->part_queries == 1 && !wire->big &&
                         bytes % set->queries == 0;
    a->state = applies ? PRV_AHEAD_LEADING : PRV_AHEAD_OFF;
    a->first = wire->at;
    a->part_bytes = bytes / set->queries;
    a->positions = positions;
    a->count = set->queries;
    a->log = log;
    a->tape = key->tape;
}

/* Whether every part has these bytes. It gives up if they are beyond the first part's share. */
static bool leads(struct prv_ahead *a, const uint8_t *at, size_t bytes)
{
    if (a->state == PRV_AHEAD_LEADING && (size_t)(at - a->first) + bytes > a->part_bytes)
        a->state = PRV_AHEAD_OFF;
    return a->state == PRV_AHEAD_LEADING;
}

static void set_children(struct td_kb state[TD_P2_WIDTH], const void *left, const void *right)
{
    memcpy(state + TD_P2_DIGEST, right, DIGEST_BYTES); /* which may be the state's own digest */
    memcpy(state, left, DIGEST_BYTES);
    memset(state + TAG_WORD, 0, (TD_P2_WIDTH - TAG_WORD) * WORD_BYTES);
    state[TAG_WORD].v = TD_P2_NODE;
}

/* Nine words of each result will be used, from `first` on. */
static void permute(struct prv_ahead *a, uint32_t first)
{
    struct td_kb *kept = prv_tape_add(a->tape, a->states[0], (size_t)a->count * TD_P2_DIGEST);
    td_p2_permute_many(a->states, a->count);
    for (size_t k = 0; k < a->count && kept != NULL; k++)
        memcpy(kept + k * TD_P2_DIGEST, a->states[k] + first, DIGEST_BYTES);
}

static void finish_nodes(struct prv_ahead *a)
{
    permute(a, 0);
    for (uint32_t k = 0; k < a->count; k++)
        memcpy(&a->nodes[k], a->states[k], DIGEST_BYTES);
}

void prv_ahead_row(struct prv_ahead *a, const struct td_p2_sponge *sponge, const uint8_t *at,
                   bool joins)
{
    uint32_t left = sponge->length - sponge->absorbed, fill = sponge->fill;
    if (!leads(a, at, left * WORD_BYTES))
        return;
    for (uint32_t k = 0; k < a->count; k++)
        memcpy(a->states[k], sponge->s, sizeof sponge->s);
    for (;; fill = 0) {
        const uint32_t count = left < TD_P2_RATE - fill ? left : TD_P2_RATE - fill;
        for (uint32_t k = 0; k < a->count; k++) {
            const uint8_t *words = at + k * a->part_bytes;
            if (count == TD_P2_RATE) {
                __builtin_prefetch(words + 2 * WORD_BYTES * TD_P2_RATE);
                memcpy(a->states[k], words, TD_P2_RATE * WORD_BYTES);
                continue;
            }
            memset(a->states[k] + fill, 0, (TD_P2_RATE - fill) * WORD_BYTES);
            memcpy(a->states[k] + fill, words, count * WORD_BYTES);
        }
        at += count * WORD_BYTES;
        if ((left -= count) == 0)
            break;
        permute(a, TD_P2_RATE);
    }
    if (joins) {
        permute(a, 0);
        for (uint32_t k = 0; k < a->count; k++)
            set_children(a->states[k], &a->nodes[k], a->states[k]);
    }
    finish_nodes(a);
}

void prv_ahead_climb(struct prv_ahead *a, uint32_t log, const uint8_t *at)
{
    if (!leads(a, at, DIGEST_BYTES))
        return;
    for (uint32_t k = 0; k < a->count; k++) {
        const void *pair[2] = {&a->nodes[k], at + k * a->part_bytes};
        const uint32_t side = a->positions[k] >> (a->log - log) & 1;
        set_children(a->states[k], pair[side], pair[1 - side]);
    }
    finish_nodes(a);
}

void prv_ahead_expect(struct prv_ahead *a, const struct prv_digest *root)
{
    for (uint32_t k = 0; k < a->count && a->state == PRV_AHEAD_LEADING; k++) {
        if (memcmp(&a->nodes[k], root->w, DIGEST_BYTES) != 0)
            a->state = PRV_AHEAD_OFF;
    }
}

void prv_ahead_end(struct prv_ahead *a, const uint8_t *at)
{
    if (a->state == PRV_AHEAD_LEADING)
        a->state = at == a->first + a->part_bytes ? PRV_AHEAD_CONFIRMED : PRV_AHEAD_OFF;
}
