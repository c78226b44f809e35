/* The transcript's sponge and the key id, in rows of the hash table. */
#include "prover/circuit/verify_internal.h"

uint32_t checker_read_wire(struct checker *v, uint32_t count)
{
    struct prv_ext value = {{{0}}};
    checker_read_many(v, value.c, count);
    return circuit_wire(v->c, value);
}

/* One item: `length` elements in wires of five.  digest: what its first nine are, or 0. */
static void say(struct checker *v, const uint32_t *wires, uint32_t length, uint32_t digest)
{
    uint32_t count = (length + PRV_EXT_DEGREE - 1) / PRV_EXT_DEGREE;
    for (uint32_t done = 0; done < count; done += CIRCUIT_SEATS) {
        uint32_t in[CIRCUIT_SEATS];
        for (uint32_t i = 0; i < CIRCUIT_SEATS; i++)
            in[i] = done + i < count ? wires[done + i] : v->c->zero;
        circuit_absorb(v->c, in, v->said, v->said ? 0 : TD_P2_TRANSCRIPT, done > 0 ? 0 : length,
                       digest);
        v->said = true;
    }
    v->next = 0;
}

void checker_say(struct checker *v, const uint32_t *wires, uint32_t length)
{
    say(v, wires, length, 0);
}

uint32_t checker_draw(struct checker *v)
{
    if (v->next == TD_P2_RATE) {
        const uint32_t state[CIRCUIT_SEATS] = {v->drawn, v->drawn + 1, v->drawn + 2};
        circuit_absorb(v->c, state, true, 0, 0, 0);
        v->next = 0;
    }
    if (v->next == 0)
        v->drawn = circuit_drawn(v->c);
    if (v->next % PRV_EXT_DEGREE == 0)
        circuit_split(v->c, v->drawn + v->next / PRV_EXT_DEGREE, v->words + v->next);
    return v->words[v->next++];
}

uint32_t checker_read_root(struct checker *v)
{
    uint32_t wires[2], rest[TD_P2_DIGEST - PRV_EXT_DEGREE], digest = circuit_digest(v->c);
    wires[0] = checker_read_wire(v, PRV_EXT_DEGREE);
    for (uint32_t i = 0; i < TD_P2_DIGEST - PRV_EXT_DEGREE; i++)
        rest[i] = circuit_base(v->c, checker_read(v));
    wires[1] = circuit_join(v->c, rest, TD_P2_DIGEST - PRV_EXT_DEGREE);
    say(v, wires, TD_P2_DIGEST, digest);
    return digest;
}

/* The key's root as a digest: a row of its own, whose permutation nobody asks for, has it. */
uint32_t checker_fixed_root(struct checker *v)
{
    const uint32_t *words = v->child->fixed_root, digest = circuit_digest(v->c);
    uint32_t in[CIRCUIT_SEATS] = {0, 0, v->c->zero};
    in[0] = circuit_join(v->c, words, PRV_EXT_DEGREE);
    in[1] = circuit_join(v->c, words + PRV_EXT_DEGREE, TD_P2_DIGEST - PRV_EXT_DEGREE);
    circuit_absorb(v->c, in, false, 0, 0, digest);
    return digest;
}

_Static_assert(1 + 3 * TD_P2_DIGEST + AIR_CHIPS_MAX <= CIRCUIT_SPONGE_MAX, "a key fits a sponge");

void circuit_key_id(struct circuit *c, struct circuit_child *child)
{
    uint32_t elements[CIRCUIT_SPONGE_MAX], count = 0;
    elements[count++] = circuit_constant(c, (struct td_kb){child->set->id});
    for (uint32_t i = 0; i < TD_P2_DIGEST; i++)
        elements[count++] = circuit_constant(c, child->machine->digest.e[i]);
    for (uint32_t i = 0; i < child->machine->chip_count; i++)
        elements[count++] = circuit_constant(c, (struct td_kb){checker_fixed_log_rows(child, i)});
    for (uint32_t i = 0; i < TD_P2_DIGEST; i++, count += 2)
        circuit_limbs(c, child->fixed_root[i], elements + count);
    circuit_sponge(c, TD_P2_VK, elements, count);
    circuit_squeeze(c, child->key_id);
}
