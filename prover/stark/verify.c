#include "prover/stark/verify.h"

#include "base/core/assert.h"
#include "prover/air/point.h"
#include "prover/stark/fold.h"
#include "prover/stark/opening.h"
#include "prover/stark/transcript.h"
#include "prover/stark/verify_internal.h"

const char *prv_verdict_text(enum prv_verdict verdict)
{
#define TEXT(name, text) text,
    static const char *const TEXTS[] = {PRV_VERDICT_LIST(TEXT)};
#undef TEXT
    return verdict < PRV_VERDICT_COUNT ? TEXTS[verdict] : "unknown verdict";
}

/* ---- the header */

static bool is_keccak(uint32_t set)
{
    return prv_set_get(set) != NULL && prv_set_get(set)->hash == PRV_HASH_KECCAK;
}

static bool read_magic(struct prv_wire *wire, struct td_bytes proof, uint32_t *set)
{
    static const uint8_t MAGIC[4] = {'T', 'D', 'P', 'F'};
    *wire = (struct prv_wire){.at = proof.ptr, .end = proof.ptr + proof.len};
    if (proof.len < 8 || memcmp(proof.ptr, MAGIC, sizeof MAGIC) != 0)
        return false;
    /* The set decides the byte order, and its own two bytes are read in either. */
    uint32_t big = (uint32_t)proof.ptr[6] << 8 | proof.ptr[7];
    uint32_t little = (uint32_t)proof.ptr[6] | (uint32_t)proof.ptr[7] << 8;
    wire->big = is_keccak(big);
    *set = wire->big ? big : little;
    wire->at += 8;
    /* One proof has one encoding: L1 reads no little-endian one. */
    return wire->big == is_keccak(*set) && proof.ptr[wire->big ? 5 : 4] == PRV_FORMAT_VERSION &&
           proof.ptr[wire->big ? 4 : 5] == 0;
}

bool prv_header_decode(struct prv_header *out, struct td_bytes proof)
{
    struct prv_wire wire;
    uint32_t set;
    *out = (struct prv_header){0};
    if (!read_magic(&wire, proof, &set))
        return false;
    out->set = (uint16_t)set;
    prv_wire_kbs(&wire, out->key_id.e, TD_P2_DIGEST);
    out->public_count = prv_wire_u32(&wire);
    if (out->public_count > AIR_PUBLIC_MAX)
        return false;
    prv_wire_kbs(&wire, out->publics, out->public_count);
    return !wire.failed;
}

static enum prv_verdict read_header(struct prv_verifier *v, struct td_bytes proof)
{
    const struct prv_machine *machine = v->key->machine;
    struct td_kb item[1 + TD_P2_DIGEST + AIR_PUBLIC_MAX + AIR_CHIPS_MAX];
    struct prv_header header;
    uint32_t set, count = 0;

    if (!prv_header_decode(&header, proof) || !read_magic(&v->wire, proof, &set))
        return PRV_NOT_A_PROOF;
    if (!PRV_HOLDS(PRV_CHECK_SET, 0, header.set == v->key->set->id))
        return PRV_OTHER_SET;
    if (!PRV_HOLDS(PRV_CHECK_KEY, 0, td_p2_digest_eq(&header.key_id, &v->key->id)))
        return PRV_OTHER_KEY;
    if (header.public_count != machine->public_count)
        return PRV_OTHER_PUBLIC;
    item[count++].v = set;
    for (uint32_t i = 0; i < TD_P2_DIGEST; i++)
        item[count++] = header.key_id.e[i];
    for (uint32_t i = 0; i < machine->public_count; i++) {
        if (!PRV_HOLDS(PRV_CHECK_PUBLICS, 0, td_kb_eq(header.publics[i], v->publics[i])))
            return PRV_OTHER_PUBLIC;
        item[count++] = header.publics[i];
    }
    v->wire.at += 4 * (TD_P2_DIGEST + 1 + machine->public_count);

    uint8_t log_rows[AIR_CHIPS_MAX];
    for (uint32_t i = 0; i < machine->chip_count; i++) {
        uint32_t log = prv_wire_u32(&v->wire);
        if (v->wire.failed || log > PRV_ABSENT)
            return PRV_BAD_HEIGHTS;
        log_rows[i] = (uint8_t)log;
        item[count++].v = log;
    }
    if (!prv_shape_init(&v->shape, v->key, log_rows))
        return PRV_BAD_HEIGHTS;
    prv_transcript_init(&v->transcript, v->key->set->hash);
    v->transcript.tape = v->key->tape;
    prv_transcript_put(&v->transcript, item, count);
    return PRV_VALID;
}

/* ---- items of the transcript */

static void read_root(struct prv_verifier *v, struct prv_digest *root)
{
    prv_wire_digest(&v->wire, v->key->set->hash, root);
    prv_transcript_put_root(&v->transcript, root);
}

/* `count` extension elements as one item. */
static void read_exts(struct prv_verifier *v, struct prv_ext *out, uint32_t count)
{
    prv_wire_kbs(&v->wire, out->c, (size_t)count * PRV_EXT_DEGREE);
    prv_transcript_put(&v->transcript, out->c, count * PRV_EXT_DEGREE);
}

static bool read_work(struct prv_verifier *v, uint32_t bits)
{
    if (bits == 0)
        return true;
    uint64_t low = prv_wire_u32(&v->wire), high = prv_wire_u32(&v->wire);
    uint64_t nonce = v->wire.big ? low << 32 | high : high << 32 | low;
    return prv_transcript_work(&v->transcript, nonce, bits);
}

static enum prv_verdict read_bus(struct prv_verifier *v)
{
    const struct prv_machine *machine = v->key->machine;
    uint32_t count = 0;
    struct prv_ext sums[AIR_CHIPS_MAX];

    if (!v->shape.has_tree[PRV_BUS])
        return PRV_VALID;
    if (!PRV_HOLDS(PRV_CHECK_BUS_WORK, 0, read_work(v, v->key->set->pow_bus)))
        return PRV_BAD_WORK;
    if (!prv_transcript_draw_ext(&v->transcript, &v->gamma) ||
        !prv_transcript_draw_ext(&v->transcript, &v->bus_base))
        return PRV_BAD_CHALLENGE;
    read_root(v, &v->roots[PRV_BUS]);
    for (uint32_t c = 0; c < machine->chip_count; c++)
        count += prv_shape_lists(&v->shape, c) && machine->chips[c].bus_count > 0;
    read_exts(v, sums, count);
    count = 0;
    for (uint32_t c = 0; c < machine->chip_count; c++) {
        if (prv_shape_lists(&v->shape, c) && machine->chips[c].bus_count > 0)
            v->sums[c] = sums[count++];
    }
    return v->wire.failed ? PRV_BAD_WORD : PRV_VALID;
}

static enum prv_verdict read_openings(struct prv_verifier *v)
{
    if (!prv_transcript_draw_ext(&v->transcript, &v->alpha))
        return PRV_BAD_CHALLENGE;
    read_root(v, &v->roots[PRV_QUOTIENT]);
    if (!PRV_HOLDS(PRV_CHECK_POINT_WORK, 0, read_work(v, v->key->set->pow_point)))
        return PRV_BAD_WORK;
    if (!prv_transcript_draw_ext(&v->transcript, &v->z))
        return PRV_BAD_CHALLENGE;
    read_exts(v, v->opened, v->shape.opened);
    if (v->key->set->widths != NULL) {
        if (!prv_transcript_draw_ext(&v->transcript, &v->packed.b))
            return PRV_BAD_CHALLENGE;
        read_root(v, &v->roots[PRV_TREE_COUNT]);
        if (!prv_transcript_draw_ext(&v->transcript, &v->packed.zeta))
            return PRV_BAD_CHALLENGE;
        read_exts(v, v->packed.values, v->shape.values + PRV_EXT_DEGREE);
    }
    if (v->wire.failed)
        return PRV_BAD_WORD;
    if (!PRV_HOLDS(PRV_CHECK_BATCH_WORK, 0, read_work(v, v->key->set->pow_batch)))
        return PRV_BAD_WORK;
    for (uint32_t i = 0; i < v->key->set->batches; i++) {
        if (!prv_transcript_draw_ext(&v->transcript, &v->batch[i]))
            return PRV_BAD_CHALLENGE;
    }
    return PRV_VALID;
}

/* Roots and challenges of the folds, the last polynomial, the queries. */
static enum prv_verdict read_folds(struct prv_verifier *v)
{
    const struct prv_set *set = v->key->set;
    uint32_t log = prv_shape_log_rows(&v->shape) + set->log_blowup;

    prv_rounds_init(&v->rounds, &v->shape, set->log_blowup);
    for (uint32_t r = 0; r < v->rounds.count; r++) {
        read_root(v, &v->round_roots[r]);
        if (!PRV_HOLDS(PRV_CHECK_FOLD_WORK, r, read_work(v, set->pow_fold)))
            return PRV_BAD_WORK;
        if (!prv_transcript_draw_ext(&v->transcript, &v->betas[r]))
            return PRV_BAD_CHALLENGE;
    }
    struct prv_ext last[1u << PRV_LOG_FINAL];
    read_exts(v, last, 1u << PRV_LOG_FINAL);
    for (uint32_t i = 0; i < PRV_EXT_DEGREE << PRV_LOG_FINAL; i++)
        v->last[i >> PRV_LOG_FINAL][i % (1u << PRV_LOG_FINAL)] =
            last[i % (1u << PRV_LOG_FINAL)].c[i >> PRV_LOG_FINAL];
    if (v->wire.failed)
        return PRV_BAD_WORD;
    if (!PRV_HOLDS(PRV_CHECK_QUERY_WORK, 0, read_work(v, set->pow_query)))
        return PRV_BAD_WORK;
    for (uint32_t i = 0; i < set->queries; i++)
        v->indices[i] = prv_transcript_draw_index(&v->transcript, log);
    return v->transcript.refused ? PRV_BAD_CHALLENGE : PRV_VALID;
}

/* ---- constraints at z */

/* The five columns of an extension column, opened, make its value. */
static struct prv_ext assemble(const struct prv_ext *opened)
{
    static const struct prv_ext X[PRV_EXT_DEGREE] = {{{{1}}},
                                                     {{{0}, {1}}},
                                                     {{{0}, {0}, {1}}},
                                                     {{{0}, {0}, {0}, {1}}},
                                                     {{{0}, {0}, {0}, {0}, {1}}}};
    struct prv_ext value;
    prv_ext_inner(&value, opened, X, PRV_EXT_DEGREE);
    return value;
}

static void set_height(struct prv_height *h, struct prv_ext z, uint32_t log_rows)
{
    const struct td_kb half = {.v = (TD_KB_P + 1) / 2};
    struct td_kb last = td_kb_inv(prv_root_of_unity(log_rows));
    struct prv_ext from[2] = {prv_ext_sub(z, prv_ext_of_u32(1)), prv_ext_sub(z, prv_ext_of(last))};
    struct prv_ext scratch[2];

    h->power = z;
    for (uint32_t i = 0; i < log_rows; i++)
        h->power = prv_ext_mul(h->power, h->power);
    h->vanishing = prv_ext_sub(h->power, prv_ext_of_u32(1));
    h->share = td_kb_pow(half, log_rows);
    h->selectors[AIR_STEP] = from[1];
    prv_ext_inv_many(from, 2, scratch);
    struct prv_ext part = prv_ext_scale(h->vanishing, h->share);
    h->selectors[AIR_FIRST] = prv_ext_mul(part, from[0]);
    h->selectors[AIR_LAST] = prv_ext_scale(prv_ext_mul(part, from[1]), last);
}

static void set_shared(const struct prv_verifier *v, const struct air_chip *chip,
                       struct prv_ext *frame)
{
    struct prv_ext power = v->gamma;
    for (uint32_t i = 0; i < chip->public_count; i++)
        frame[chip->frame.publics + i] = prv_ext_of(v->publics[i]);
    frame[chip->frame.bus_base] = v->bus_base;
    for (uint32_t i = 0; i < chip->tuple_max; i++, power = prv_ext_mul(power, v->gamma))
        frame[chip->frame.power + i] = power;
}

/* Fill columns and next columns. */
static void set_columns(const struct air_chip *chip, const struct prv_set *set,
                        struct prv_ext *frame, const struct prv_ext *opened)
{
    uint32_t plain = (uint32_t)chip->fixed_count + chip->main_count;
    for (uint32_t i = 0; i < plain; i++)
        frame[chip->frame.fixed + i] = opened[i];
    for (uint32_t i = 0; i < chip->bus_count; i++)
        frame[chip->frame.bus + i] = assemble(opened + plain + PRV_EXT_DEGREE * i);
    const struct prv_ext *next = opened + prv_chip_opened(chip);
    opened = next;
    for (uint32_t i = 0; i < chip->next_count; i++) {
        uint32_t column = chip->next[i];
        if (set->whole)
            opened = next + (column < plain ? column : plain + PRV_EXT_DEGREE * (column - plain));
        frame[chip->frame.next + i] = column >= plain ? assemble(opened) : *opened;
        opened += column >= plain ? PRV_EXT_DEGREE : 1;
    }
}

static bool constraints_hold(struct prv_verifier *v, uint32_t c, const struct prv_height *height,
                             const struct prv_ext *opened)
{
    const struct air_chip *chip = &v->key->machine->chips[c];
    struct prv_ext *frame = v->frame;

    set_shared(v, chip, frame);
    set_columns(chip, v->key->set, frame, opened);
    memcpy(frame + chip->frame.selector, height->selectors, sizeof height->selectors);
    frame[chip->frame.share] = prv_ext_scale(v->sums[c], height->share);

    const struct prv_ext *quotient = opened + prv_chip_opened(chip) - PRV_QUOTIENT_WIDTH;
    struct prv_ext q0 = assemble(quotient), q1 = assemble(quotient + PRV_EXT_DEGREE);
    struct prv_ext q = prv_ext_add(q0, prv_ext_mul(height->power, q1));
    return prv_ext_eq(air_asserts_at(chip, frame, v->alpha), prv_ext_mul(height->vanishing, q));
}

static enum prv_verdict check_constraints(struct prv_verifier *v)
{
    const struct prv_machine *machine = v->key->machine;
    const struct prv_ext *opened = v->opened;
    struct prv_height heights[PRV_CLASSES_MAX];
    struct prv_ext balance = {{{0}}};

    for (uint32_t i = 0; i < v->shape.class_count; i++)
        set_height(&heights[i], v->z, v->shape.classes[i].log_rows);
    if (machine->edge != NULL) {
        set_shared(v, machine->edge, v->frame);
        if (!PRV_HOLDS(PRV_CHECK_EDGE, 0, air_edge_holds(machine->edge, v->frame)))
            return PRV_BAD_CONSTRAINTS;
        if (!air_edge_balance(machine->edge, v->frame, &balance))
            return PRV_BAD_CHALLENGE;
    }
    for (uint32_t c = 0; c < machine->chip_count; c++) {
        const struct prv_ext *own = opened;
        if (prv_shape_lists(&v->shape, c))
            opened += prv_chip_opened(&machine->chips[c]) +
                      prv_chip_opened_next(&machine->chips[c], v->key->set);
        if (v->shape.log_rows[c] == PRV_ABSENT &&
            !PRV_HOLDS(PRV_CHECK_ABSENT_SUM, c, prv_ext_is_zero(v->sums[c])))
            return PRV_BAD_BALANCE;
        if (v->shape.log_rows[c] == PRV_ABSENT)
            continue;
        uint32_t class = 0;
        while (class < v->shape.class_count &&
               v->shape.classes[class].log_rows != v->shape.log_rows[c])
            class ++;
        /* prv_shape_lay_out refuses a proof unless each of its tables has a class. */
        TD_ASSERT(class < v->shape.class_count);
        if (!PRV_HOLDS(PRV_CHECK_CONSTRAINTS, c, constraints_hold(v, c, &heights[class], own)))
            return PRV_BAD_CONSTRAINTS;
        balance = prv_ext_add(balance, v->sums[c]);
    }
    return PRV_HOLDS(PRV_CHECK_BALANCE, 0, prv_ext_is_zero(balance)) ? PRV_VALID : PRV_BAD_BALANCE;
}

/* ---- all of it */

static enum prv_verdict verify(struct prv_verifier *v, struct td_bytes proof, struct prv_cut *cut)
{
    enum prv_verdict verdict = read_header(v, proof);
    if (verdict != PRV_VALID)
        return verdict;
    if (!prv_verifier_alloc(v))
        return PRV_NO_MEMORY;
    prv_points_init(&v->points, false);
    prv_points_init(&v->inverses, true);
    if (v->shape.has_tree[PRV_FIXED])
        v->roots[PRV_FIXED] = v->key->fixed_root;
    read_root(v, &v->roots[PRV_MAIN]);
    if ((verdict = read_bus(v)) != PRV_VALID || (verdict = read_openings(v)) != PRV_VALID ||
        (verdict = read_folds(v)) != PRV_VALID || (verdict = check_constraints(v)) != PRV_VALID ||
        (verdict = v->key->set->widths != NULL ? prv_check_packing(v) : prv_set_weights(v)) !=
            PRV_VALID)
        return verdict;
    *cut = (struct prv_cut){.header = (size_t)(v->wire.at - proof.ptr)};
    prv_ahead_begin(&v->ahead, v->key, &v->wire, v->indices,
                    prv_shape_log_rows(&v->shape) + v->key->set->log_blowup);
    while (cut->count == 0 || prv_part_end(v->key->set, cut->count - 1) < v->key->set->queries) {
        verdict = prv_check_part(v, cut->count);
        if (verdict != PRV_VALID)
            return verdict;
        prv_ahead_end(&v->ahead, v->wire.at);
        cut->ends[cut->count++] = (size_t)(v->wire.at - proof.ptr);
    }
    return v->wire.at == v->wire.end ? PRV_VALID : PRV_TRAILING;
}

enum prv_verdict prv_verify(const struct prv_key *key, const struct td_kb *publics,
                            struct td_bytes proof, struct td_arena *scratch)
{
    struct prv_cut cut;
    return prv_verify_cut(&cut, key, publics, proof, scratch);
}

enum prv_verdict prv_verify_cut(struct prv_cut *cut, const struct prv_key *key,
                                const struct td_kb *publics, struct td_bytes proof,
                                struct td_arena *scratch)
{
    struct td_arena_mark mark = td_arena_mark(scratch);
    struct prv_verifier *v = TD_ARENA_NEW(scratch, struct prv_verifier, 1);
    if (v == NULL)
        return PRV_NO_MEMORY;
    v->key = key;
    v->publics = publics;
    v->scratch = scratch;
    enum prv_verdict verdict = verify(v, proof, cut);
    if (key->tape != NULL && (verdict != PRV_VALID || v->ahead.state != PRV_AHEAD_CONFIRMED))
        key->tape->count = 0;
    td_arena_rewind(scratch, mark);
    return verdict;
}
