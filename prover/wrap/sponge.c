/* The back end's hashing: rows, nodes, transcript and statement.  Twin of prover/stark/fr_hash.c.
 */
#include "prover/wrap/backend.h"

#include "prover/circuit/verify_internal.h"

/* r has FR_BITS bits, so every number with fewer is below it. */
_Static_assert(FR_BITS > PRV_FR_PACKED * WRAP_WORD_BITS, "a packed word does not wrap around");
_Static_assert(PRV_FR_CHUNK_BITS == 64 &&
                   PRV_FR_DRAWS + 1 == sizeof FR_MODULUS.w / sizeof(uint64_t),
               "the chunks of a draw are the words of a struct fr_integer");

/* Elements first .. end of wires of five, as one word.  Their ranges make that injective. */
static uint32_t pack(struct circuit *c, const uint32_t *wires, uint32_t first, uint32_t end)
{
    struct plonk_builder *b = &c->integers.rows;
    struct plonk_sum sum = {0};
    for (uint32_t i = first; i < end && i < first + PRV_FR_PACKED; i++) {
        const uint32_t cell = c->wires[wires[i / PRV_EXT_DEGREE]].cells[i % PRV_EXT_DEGREE];
        wrap_expect_bits(&c->integers, cell, WRAP_WORD_BITS);
        plonk_sum_add(b, &sum, fr_pow2(WRAP_WORD_BITS * (i - first)), cell, b->one);
    }
    return sum.count == 0 ? plonk_constant(b, sum.constant) : plonk_compute(b, &sum);
}

static void absorb(struct circuit *c, uint32_t state[FR_P2_WIDTH], const uint32_t *wires,
                   uint32_t length)
{
    /* What lies behind the end is weighed, but not hashed. */
    for (uint32_t i = length; i % PRV_EXT_DEGREE != 0; i++)
        wrap_expect_bits(&c->integers,
                         c->wires[wires[i / PRV_EXT_DEGREE]].cells[i % PRV_EXT_DEGREE], 0);
    for (uint32_t done = 0; done < length; done += 2 * PRV_FR_PACKED) {
        state[0] = pack(c, wires, done, length);
        state[1] = pack(c, wires, done + PRV_FR_PACKED, length);
        plonk_permute(&c->integers.rows, state);
    }
}

static uint32_t capacity(struct circuit *c, uint32_t tag, uint32_t length)
{
    return plonk_constant(&c->integers.rows, fr_of_integer(prv_fr_capacity(tag, length)));
}

static blst_fr digest_value(const struct td_kb limbs[TD_P2_DIGEST])
{
    struct prv_digest digest;
    for (size_t i = 0; i < TD_P2_DIGEST; i++)
        digest.w[i] = limbs[i].v;
    return prv_fr_is_digest(&digest) ? fr_of_integer(prv_fr_of_digest(&digest)) : FR_ZERO;
}

static uint32_t digest_supplied(struct circuit *c, const struct td_kb limbs[TD_P2_DIGEST])
{
    return plonk_cell(&c->integers.rows,
                      wrap_advised(&c->integers, WRAP_DIGEST, digest_value(limbs)));
}

/* ---- trees */

void circuit_hash_row(struct circuit *c, uint32_t tag, const uint32_t *wires, uint32_t length)
{
    uint32_t state[FR_P2_WIDTH] = {[2] = capacity(c, tag, length)};
    TD_ASSERT(length > 0);
    absorb(c, state, wires, length);
    c->digest = state[0];
}

static void hash_node(struct circuit *c, uint32_t left, uint32_t right)
{
    uint32_t state[FR_P2_WIDTH] = {left, right, capacity(c, TD_P2_NODE, 0)};
    plonk_permute(&c->integers.rows, state);
    c->digest = state[0];
}

void circuit_climb(struct circuit *c, uint32_t side, const struct td_kb sibling[TD_P2_DIGEST])
{
    struct plonk_builder *b = &c->integers.rows;
    const uint32_t bit = wrap_wire_cell(c, side), other = digest_supplied(c, sibling);
    struct plonk_sum chosen = {0}, rest = {0};
    wrap_expect_bits(&c->integers, bit, 1);
    plonk_sum_add(b, &chosen, FR_ONE, c->digest, b->one);
    plonk_sum_add(b, &chosen, FR_ONE, bit, other);
    plonk_sum_add(b, &chosen, fr_neg(FR_ONE), bit, c->digest);
    const uint32_t left = plonk_compute(b, &chosen);
    plonk_sum_add(b, &rest, FR_ONE, c->digest, b->one);
    plonk_sum_add(b, &rest, FR_ONE, other, b->one);
    plonk_sum_add(b, &rest, fr_neg(FR_ONE), left, b->one);
    hash_node(c, left, plonk_compute(b, &rest));
}

void circuit_join_right(struct circuit *c, uint32_t left, const struct td_kb value[TD_P2_DIGEST])
{
    (void)value;
    hash_node(c, wrap_wire_cell(c, left), c->digest);
}

/* These rows have their values as they are written. */
void circuit_hash_later(struct circuit *c)
{
    (void)c;
}

void circuit_hash_now(struct circuit *c, uint32_t pieces)
{
    (void)c, (void)pieces;
}

/* The verifier asks for one only to name the digest at hand. */
uint32_t circuit_digest(struct circuit *c)
{
    return wrap_wire_of(c, &c->digest, 1);
}

void circuit_is_digest(struct circuit *c, uint32_t digest)
{
    if (wrap_wire_cell(c, digest) != c->digest)
        plonk_equal(&c->integers.rows, wrap_wire_cell(c, digest), c->digest);
}

/* ---- the transcript */

uint32_t checker_read_wire(struct checker *v, uint32_t count)
{
    struct prv_ext value = {{{0}}};
    prv_wire_kbs(&v->wire, value.c, count);
    return wrap_wire_supplied(v->c, value, count);
}

static void begin_item(struct checker *v, uint32_t length)
{
    struct plonk_builder *b = &v->c->integers.rows;
    struct plonk_sum sum = {.constant = fr_of_u64(length)};
    if (!v->said)
        v->c->transcript[2] = capacity(v->c, TD_P2_TRANSCRIPT, 0);
    plonk_sum_add(b, &sum, FR_ONE, v->c->transcript[2], b->one);
    v->c->transcript[2] = plonk_compute(b, &sum);
    v->said = true;
    v->next = 0;
}

void checker_say(struct checker *v, const uint32_t *wires, uint32_t length)
{
    begin_item(v, length);
    absorb(v->c, v->c->transcript, wires, length);
}

uint32_t checker_read_root(struct checker *v)
{
    struct circuit *c = v->c;
    struct td_kb limbs[TD_P2_DIGEST];
    prv_wire_kbs(&v->wire, limbs, TD_P2_DIGEST);
    const uint32_t root = digest_supplied(c, limbs);
    begin_item(v, TD_P2_DIGEST);
    c->transcript[0] = root;
    c->transcript[1] = c->integers.rows.zero;
    plonk_permute(&c->integers.rows, c->transcript);
    return wrap_wire_of(c, &root, 1);
}

uint32_t checker_fixed_root(struct checker *v)
{
    struct td_kb limbs[TD_P2_DIGEST];
    for (size_t i = 0; i < TD_P2_DIGEST; i++) {
        const uint32_t cell = wrap_wire_cell(v->c, v->child->fixed_root[i]);
        if (!v->c->integers.rows.cells[cell].constant)
            circuit_fail(v->c, TD_E_RANGE);
        limbs[i] = wrap_residue(&v->c->integers, cell);
    }
    const uint32_t root = plonk_constant(&v->c->integers.rows, digest_value(limbs));
    return wrap_wire_of(v->c, &root, 1);
}

/* The top chunk is below that of r, or else the word plus r would give other chunks. */
static void cut_word(struct wrap_integers *z, uint32_t chunks[PRV_FR_DRAWS + 1], uint32_t word)
{
    struct plonk_builder *b = &z->rows;
    const struct fr_integer value = fr_to_integer(b->cells[word].value);
    struct plonk_sum whole = {0}, top = {.constant = fr_of_u64(FR_MODULUS.w[PRV_FR_DRAWS] - 1)};
    for (uint32_t i = 0; i <= PRV_FR_DRAWS; i++) {
        chunks[i] = wrap_supplied(z, WRAP_CHUNK, fr_of_u64(value.w[i]), PRV_FR_CHUNK_BITS);
        plonk_sum_add(b, &whole, fr_pow2(PRV_FR_CHUNK_BITS * i), chunks[i], b->one);
    }
    plonk_sum_add(b, &whole, fr_neg(FR_ONE), word, b->one);
    plonk_require(b, &whole);
    plonk_sum_add(b, &top, fr_neg(FR_ONE), chunks[PRV_FR_DRAWS], b->one);
    const uint32_t slack =
        wrap_supplied(z, WRAP_SLACK, plonk_sum_value(b, &top), PRV_FR_CHUNK_BITS);
    plonk_sum_add(b, &top, fr_neg(FR_ONE), slack, b->one);
    plonk_require(b, &top);
}

uint32_t checker_draw(struct checker *v)
{
    struct circuit *c = v->c;
    if (v->next == PRV_FR_DRAWS) {
        plonk_permute(&c->integers.rows, c->transcript);
        v->next = 0;
    }
    if (v->next == 0)
        cut_word(&c->integers, v->words, c->transcript[0]);
    /* A challenge is a factor of many products, which then stay smaller. */
    wrap_reduce(&c->integers, v->words[v->next]);
    return wrap_wire_of(c, &v->words[v->next++], 1);
}

/* ---- the statement */

void circuit_publish(struct circuit *c, const uint32_t elements[CIRCUIT_PUBLICS])
{
    _Static_assert(PLONK_PUBLIC_ELEMENTS == PRV_EXT_DEGREE, "an input is one wire");
    for (size_t i = 0; i < PLONK_PUBLICS; i++) {
        const uint32_t count = i == 0 ? PRV_EXT_DEGREE : CIRCUIT_PUBLICS - PRV_EXT_DEGREE;
        const uint32_t wire = circuit_join(c, elements + i * PRV_EXT_DEGREE, count);
        plonk_equal(&c->integers.rows, c->integers.rows.publics[i], pack(c, &wire, 0, count));
    }
}

void wrap_circuit_build(struct circuit *c, const struct prv_key *key, const uint8_t *log_rows,
                        const struct td_kb *publics, struct td_bytes proof,
                        struct td_arena *scratch)
{
    struct circuit_child child = {
        .machine = key->machine, .set = key->set, .log_rows = log_rows, .proof = proof};
    TD_ASSERT(key->machine->public_count >= CIRCUIT_PUBLICS && prv_fr_is_digest(&key->fixed_root));
    for (size_t i = 0; i < TD_P2_DIGEST; i++) {
        child.fixed_root[i] = circuit_constant(c, (struct td_kb){key->fixed_root.w[i]});
        child.key_id[i] = circuit_constant(c, key->id.e[i]);
    }
    for (size_t i = 0; i < key->machine->public_count; i++)
        child.publics[i] = circuit_base(c, publics[i]);
    circuit_publish(c, child.publics);
    circuit_verify(c, &child, scratch);
}
