/* Rows of the hash table: each goes on from what the one before ended in. */
#include "base/core/assert.h"
#include "base/core/memory.h"
#include "base/host/poseidon2_vector.h"
#include "prover/circuit/circuit.h"

#define CACHE_LINE_BYTES 64u

uint32_t circuit_digest(struct circuit *c)
{
    return circuit_wire(c, prv_ext_of_u32(0));
}

void circuit_is_digest(struct circuit *c, uint32_t digest)
{
    TD_ASSERT(c->carried == 0);
    c->carried = digest;
    c->places[digest]++;
}

static void set_before(struct circuit_hash *row, const struct td_kb last[TD_P2_WIDTH])
{
    memcpy(row->before, row->goes_on ? last + TD_P2_RATE : last, sizeof row->before);
}

/* Completes the row by what the one before ended in, and leaves its state in that place. */
static void follow(const struct circuit *c, struct circuit_hash *row,
                   struct td_kb last[TD_P2_WIDTH])
{
    set_before(row, last);
    for (uint32_t i = TD_P2_RATE; i < TD_P2_WIDTH && row->goes_on; i++)
        row->state[i] = td_kb_raw_add(row->state[i], last[i].v);
    if (row->node)
        memcpy(row->state + (c->values[row->side].c[0].v == 1 ? TD_P2_DIGEST : 0), last,
               sizeof row->before);
    memcpy(last, row->state, sizeof row->state);
}

static void push(struct circuit *c, struct circuit_hash *row)
{
    /* A digest stands where a row that goes on has the capacity. */
    TD_ASSERT(c->carried == 0 || !row->goes_on);
    if (!c->blank && !c->defers) {
        follow(c, row, c->last);
        const struct td_kb *known = prv_tape_take(&c->tape, c->last, TD_P2_WIDTH);
        if (known != NULL)
            memcpy(c->last, known, sizeof c->last);
        else
            td_poseidon2_24(c->last);
    }
    row->carried = c->carried;
    c->carried = 0;
    if (circuit_take_row(c, CIRCUIT_HASH))
        c->hashes[c->counts[CIRCUIT_HASH] - 1] = *row;
}

/* One row of each piece. Only the digest or the capacity of a result is read. */
static void permute_pieces(struct circuit *c, struct td_kb (*states)[TD_P2_WIDTH], uint32_t count)
{
    const struct td_kb *known = prv_tape_take(&c->tape, *states, (size_t)count * TD_P2_DIGEST);
    if (known != NULL) {
        for (uint32_t k = 0; k < count; k++, known += TD_P2_DIGEST) {
            memcpy(states[k], known, sizeof(struct td_p2_digest));
            memcpy(states[k] + TD_P2_RATE, known, sizeof(struct td_p2_digest));
        }
    } else if (memcmp(states, states + 1, (count - 1) * sizeof *states) == 0) {
        td_poseidon2_24(*states); /* as for the zeros that begin a packed row */
        for (uint32_t k = 1; k < count; k++)
            memcpy(states[k], *states, sizeof *states);
    } else {
        td_p2_permute_many(states, count);
    }
}

/* `count` pieces of so many rows, from `first` on. */
static void hash_pieces(struct circuit *c, struct circuit_hash *first, uint32_t rows,
                        uint32_t count)
{
    struct td_kb last[PRV_QUERIES_MAX][TD_P2_WIDTH] = {};
    uint32_t named[PRV_QUERIES_MAX][TD_P2_DIGEST] = {};
    for (uint32_t i = 0; i < rows; i++) {
        for (uint32_t k = 0; k < count; k++) {
            struct circuit_hash *row = first + (size_t)k * rows + i;
            for (size_t byte = 0; byte < sizeof *row; byte += CACHE_LINE_BYTES)
                __builtin_prefetch((const uint8_t *)(row + 1) + byte, 1);
            if (row->carried != 0)
                memcpy(named[k], last[k], sizeof named[k]);
            if (row->node && row->left != 0)
                memcpy(row->state, named[k], sizeof named[k]);
            follow(c, row, last[k]);
        }
        permute_pieces(c, last, count);
    }
    for (uint32_t k = 0; k < count; k++) {
        set_before(first + (size_t)k * rows, c->last);
        memcpy(c->last, last[k], sizeof c->last);
    }
}

void circuit_hash_later(struct circuit *c)
{
    c->defers = true;
    c->first_deferred = c->counts[CIRCUIT_HASH];
}

void circuit_hash_now(struct circuit *c, uint32_t pieces)
{
    const uint32_t all = c->counts[CIRCUIT_HASH] - c->first_deferred, rows = all / pieces;
    c->defers = false;
    if (c->blank || c->error != TD_OK)
        return;
    TD_ASSERT(rows > 0 && rows * pieces == all && pieces <= PRV_QUERIES_MAX);
    hash_pieces(c, c->hashes + c->first_deferred, rows, pieces);
}

void circuit_absorb(struct circuit *c, const uint32_t in[CIRCUIT_SEATS], bool goes_on, uint32_t tag,
                    uint32_t length, uint32_t left)
{
    struct circuit_hash row = {.goes_on = goes_on, .tag = tag, .length = length, .left = left};
    for (uint32_t i = 0; i < CIRCUIT_SEATS; i++) {
        row.in[i] = in[i];
        c->places[in[i]]++;
        for (uint32_t k = 0; k < PRV_EXT_DEGREE; k++)
            row.state[PRV_EXT_DEGREE * i + k] = c->values[in[i]].c[k].v;
    }
    c->places[left] += left != 0;
    row.state[TD_P2_RATE] = tag;
    row.state[TD_P2_RATE + 1] = length;
    push(c, &row);
}

void circuit_hash_row(struct circuit *c, uint32_t tag, const uint32_t *wires, uint32_t length)
{
    uint32_t count = (length + PRV_EXT_DEGREE - 1) / PRV_EXT_DEGREE;
    for (uint32_t done = 0; done < count; done += CIRCUIT_SEATS) {
        uint32_t in[CIRCUIT_SEATS];
        for (uint32_t i = 0; i < CIRCUIT_SEATS; i++)
            in[i] = done + i < count ? wires[done + i] : c->zero;
        circuit_absorb(c, in, done > 0, done > 0 ? 0 : tag, done > 0 ? 0 : length, 0);
    }
}

void circuit_sponge(struct circuit *c, uint32_t tag, const uint32_t *elements, uint32_t count)
{
    uint32_t wires[CIRCUIT_SPONGE_MAX / PRV_EXT_DEGREE] = {0};
    TD_ASSERT(count > 0 && count <= CIRCUIT_SPONGE_MAX);
    for (uint32_t i = 0; i < count; i += PRV_EXT_DEGREE) {
        uint32_t left = count - i;
        wires[i / PRV_EXT_DEGREE] =
            circuit_join(c, elements + i, left < PRV_EXT_DEGREE ? left : PRV_EXT_DEGREE);
    }
    circuit_hash_row(c, tag, wires, count);
}

void circuit_squeeze(struct circuit *c, uint32_t out[TD_P2_DIGEST])
{
    uint32_t words[2 * PRV_EXT_DEGREE], drawn = circuit_drawn(c);
    circuit_split(c, drawn, words);
    circuit_split(c, drawn + 1, words + PRV_EXT_DEGREE);
    memcpy(out, words, TD_P2_DIGEST * sizeof *out);
}

uint32_t circuit_drawn(struct circuit *c)
{
    uint32_t first = 0;
    TD_ASSERT(c->counts[CIRCUIT_HASH] > 0 && !c->defers);
    for (uint32_t i = 0; i < CIRCUIT_SEATS; i++) {
        struct prv_ext value;
        memcpy(value.c, c->last + PRV_EXT_DEGREE * i, sizeof value.c);
        uint32_t wire = circuit_wire(c, value);
        c->places[wire]++;
        first = i == 0 ? wire : first;
    }
    c->hashes[c->counts[CIRCUIT_HASH] - 1].out = first;
    return first;
}

/* The other child is what the last row ended in. */
static void push_node(struct circuit *c, struct circuit_hash *row, const struct td_kb *sibling)
{
    row->node = true;
    c->places[row->side]++;
    memcpy(row->state + (c->values[row->side].c[0].v == 1 ? 0 : TD_P2_DIGEST), sibling,
           sizeof row->before);
    row->state[2 * TD_P2_DIGEST] = TD_P2_NODE;
    push(c, row);
}

void circuit_climb(struct circuit *c, uint32_t side, const struct td_kb sibling[TD_P2_DIGEST])
{
    push_node(c, &(struct circuit_hash){.side = side}, sibling);
}

void circuit_join_right(struct circuit *c, uint32_t left, const struct td_kb value[TD_P2_DIGEST])
{
    c->places[left]++;
    push_node(c, &(struct circuit_hash){.side = c->one, .left = left}, value);
}
