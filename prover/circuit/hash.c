/* Rows of the hash table: each goes on from what the one before ended in. */
#include "base/core/assert.h"
#include "base/core/memory.h"
#include "prover/circuit/circuit.h"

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

/* Permute row->state; the row before has left c->last. */
static void push(struct circuit *c, struct circuit_hash *row)
{
    /* A digest stands where a row that goes on has the capacity. */
    TD_ASSERT(c->carried == 0 || !row->goes_on);
    const struct td_kb *before = row->goes_on ? c->last + TD_P2_RATE : c->last;
    for (uint32_t i = 0; i < TD_P2_DIGEST; i++)
        row->before[i] = before[i].v;
    for (uint32_t i = 0; i < TD_P2_WIDTH; i++)
        c->last[i].v = row->state[i];
    if (!c->blank)
        td_poseidon2_24(c->last);
    row->carried = c->carried;
    c->carried = 0;
    if (circuit_take_row(c, CIRCUIT_HASH))
        c->hashes[c->counts[CIRCUIT_HASH] - 1] = *row;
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
    for (uint32_t i = TD_P2_RATE; i < TD_P2_WIDTH && goes_on; i++)
        row.state[i] = c->last[i].v;
    row.state[TD_P2_RATE] = td_kb_raw_add(row.state[TD_P2_RATE], tag);
    row.state[TD_P2_RATE + 1] = td_kb_raw_add(row.state[TD_P2_RATE + 1], length);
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
    TD_ASSERT(c->counts[CIRCUIT_HASH] > 0);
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

static void push_node(struct circuit *c, struct circuit_hash *row, const struct td_kb *left,
                      const struct td_kb *right)
{
    row->node = true;
    c->places[row->side]++;
    for (uint32_t i = 0; i < TD_P2_DIGEST; i++) {
        row->state[i] = left[i].v;
        row->state[TD_P2_DIGEST + i] = right[i].v;
    }
    row->state[2 * TD_P2_DIGEST] = TD_P2_NODE;
    push(c, row);
}

void circuit_climb(struct circuit *c, uint32_t side, const struct td_kb sibling[TD_P2_DIGEST])
{
    struct circuit_hash row = {.side = side};
    bool right = c->values[side].c[0].v == 1;
    push_node(c, &row, right ? sibling : c->last, right ? c->last : sibling);
}

void circuit_join_right(struct circuit *c, uint32_t left, const struct td_kb value[TD_P2_DIGEST])
{
    struct circuit_hash row = {.side = c->one, .left = left};
    c->places[left]++;
    push_node(c, &row, value, c->last);
}
