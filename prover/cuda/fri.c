/* Openings, deep quotients, folds and proofs of work. */
#include "prover/cuda/prove_internal.h"

#define LOG_NONCES_MIN 7u /* of a launch: a block */
#define LOG_NONCES_MAX 21u
#define LOG_PATIENCE 6u /* 64 times the expected tries find nothing once in e^64 times */
#define SUM_BYTES (PRV_EXT_DEGREE * sizeof(uint64_t))

/* ---- openings */

void gpu_values_clear(const struct gpu_proof *w, uint32_t count)
{
    gpu_fill(w->lane, w->plan.dots, 0, count * SUM_BYTES);
}

void gpu_values_point(const struct gpu_proof *w, uint32_t point, uint32_t log_rows,
                      struct prv_ext x)
{
    struct gpu_powers powers = {
        .out = w->plan.scratch + point * gpu_bytes(PRV_EXT_DEGREE, log_rows), .log_rows = log_rows};
    for (uint32_t i = log_rows; i-- > 0; x = prv_ext_mul(x, x))
        powers.factors[i] = gpu_ext_of(x);
    GPU_RUN(w->lane, GPU_POWERS, powers, .threads = 1u << log_rows,
            .traffic_bytes = gpu_bytes(PRV_EXT_DEGREE, log_rows));
}

void gpu_values_add(const struct gpu_proof *w, const uint32_t *first, uint32_t points,
                    struct gpu_matrix m)
{
    TD_ASSERT(points == 1 || points == 2);
    struct gpu_dot dot = {
        {w->plan.dots + first[0] * SUM_BYTES, w->plan.dots + first[points - 1] * SUM_BYTES},
        m.at,
        w->plan.scratch,
        m.width,
        m.log_rows,
        points - 1};
    GPU_RUN(
        w->lane, GPU_DOT, dot, .blocks = (m.width + GPU_DOT_COLUMNS - 1) / GPU_DOT_COLUMNS * points,
        .y = ((1u << m.log_rows) + GPU_DOT_ROWS - 1) / GPU_DOT_ROWS, .shared_words = GPU_DOT_SHARED,
        .traffic_bytes = gpu_bytes(m.width + points * PRV_EXT_DEGREE, m.log_rows));
}

bool gpu_values_fetch(const struct prv_prover *p, struct prv_ext *out, uint32_t count)
{
    const struct gpu_proof *w = p->self;
    uint64_t(*sums)[PRV_EXT_DEGREE] = prv_room(p->job, count, sizeof *sums);
    if (sums == NULL || !gpu_download(w->lane, sums, w->plan.dots, count * sizeof *sums))
        return false;
    for (uint32_t k = 0; k < count; k++) {
        for (unsigned i = 0; i < PRV_EXT_DEGREE; i++)
            out[k].c[i] = td_kb_from_mont(td_kb_of_u64(sums[k][i]).v);
    }
    return true;
}

/* Quotients, which come last, are opened only at z. */
static bool open_class(const struct prv_prover *p, uint32_t class)
{
    struct gpu_proof *w = p->self;
    const struct prv_class *c = &p->shape.classes[class];
    const uint32_t log = c->log_rows, both = c->offset[PRV_QUOTIENT], count = c->columns + both;
    const uint64_t at = w->plan.classes[class].coefficients;
    struct prv_ext *out = prv_room(p->job, count, sizeof *out);

    if (out == NULL)
        return false;
    gpu_values_clear(w, count);
    for (uint32_t next = 0; next < 2; next++)
        gpu_values_point(w, next, log, gpu_point(p, log, next));
    gpu_values_add(w, (uint32_t[]){0, c->columns}, 2, (struct gpu_matrix){at, both, log, 1});
    gpu_values_add(w, &both, 1,
                   (struct gpu_matrix){at + gpu_bytes(both, log), c->columns - both, log, 1});
    w->opened[class][0] = out;
    w->opened[class][1] = out + c->columns;
    return gpu_values_fetch(p, out, count);
}

/* What a proof says of a chip at one point; returns its end. */
static struct prv_ext *put_opened(struct prv_ext *out, const struct prv_prover *p,
                                  const struct gpu_chip *chip, bool next)
{
    const struct gpu_proof *w = p->self;
    for (enum prv_tree tree = 0; tree < PRV_TREE_COUNT; tree++) {
        for (uint32_t i = 0; i < prv_chip_width(chip->air, tree); i++) {
            if (!next || prv_column_is_next(chip->air, p->set, tree, i))
                *out++ = w->opened[chip->class][next][chip->first[tree] + i];
        }
    }
    return out;
}

bool gpu_open_columns(struct prv_prover *p)
{
    const struct gpu_proof *w = p->self;
    struct prv_ext *out = p->opened;
    if (p->set->widths != NULL)
        return gpu_open_blocks(p);
    for (uint32_t i = 0; i < p->shape.class_count; i++) {
        if (!open_class(p, i))
            return false;
    }
    for (const struct gpu_chip *chip = w->chips; chip < w->chips + w->chip_count; chip++)
        out = put_opened(put_opened(out, p, chip, false), p, chip, true);
    TD_ASSERT(out == p->opened + p->shape.opened);
    return true;
}

/* ---- deep quotients */

void gpu_divide(const struct gpu_proof *w, uint64_t out, struct gpu_mix mix, uint32_t log_k,
                const struct gpu_ext *weights, const struct prv_ext points[2])
{
    const uint32_t log = mix.log_rows;
    struct gpu_matrix mixed = {w->plan.scratch, 2 * PRV_EXT_DEGREE << log_k, log - log_k, 1};
    struct gpu_deep deep = {.out = out,
                            .mixed = mixed.at,
                            .twiddles = w->plan.heights[mixed.log_rows].twiddles,
                            .values = mix.weights + 2 * sizeof *weights * mix.width,
                            .log_rows = mixed.log_rows,
                            .log_k = log_k,
                            .points = {gpu_ext_of(points[0]), gpu_ext_of(points[1])},
                            .frobenius = w->lane->device->frobenius};

    mix.out = mixed.at;
    gpu_upload(w->lane, mix.weights, weights, 2 * sizeof *weights * (mix.width + (1u << log_k)));
    GPU_RUN(w->lane, GPU_MIX, mix, .blocks = ((1u << log) + GPU_MIX_ROWS - 1) / GPU_MIX_ROWS * 2,
            .traffic_bytes = gpu_bytes(mix.width + 2 * PRV_EXT_DEGREE, log));
    gpu_evaluate(w->lane, mixed, mixed.at, deep.twiddles, 0);
    GPU_RUN(w->lane, GPU_DEEP, deep, .threads = 1u << log,
            .traffic_bytes = 3 * gpu_bytes(PRV_EXT_DEGREE, log));
}

/* The class's arguments of gpu_divide. */
static bool weigh(struct gpu_ext *weights, struct prv_ext points[2], const struct prv_prover *p,
                  uint32_t class)
{
    uint32_t columns = p->shape.classes[class].columns;
    struct prv_term *terms = prv_room(p->job, columns, sizeof *terms);

    if (terms == NULL)
        return false;
    for (uint32_t next = 0; next < 2; next++) {
        struct prv_ext value = prv_ext_of_u32(0);
        uint32_t count = prv_deep_terms(terms, p, class, next);
        for (const struct prv_term *t = terms; t < terms + count; t++) {
            uint32_t column = p->shape.classes[class].offset[t->tree] + t->place;
            weights[2 * column + next] = gpu_ext_of(t->weight);
            value = prv_ext_add(value, prv_ext_mul(t->weight, p->opened[t->opening]));
        }
        points[next] = gpu_point(p, p->shape.classes[class].log_rows, next);
        weights[2 * columns + next] = gpu_ext_of(value);
    }
    return true;
}

/* Coefficients of D(3 X): D's values on 3 <w>, interpolated as if they were on <w>. */
static bool deep_quotient(const struct prv_prover *p, uint32_t class, uint64_t out)
{
    const struct gpu_proof *w = p->self;
    const struct gpu_class_plan *plan = &w->plan.classes[class];
    uint32_t log = w->plan.committed.classes[class].log_rows;
    struct gpu_mix mix = {.columns = plan->coefficients,
                          .weights = plan->weights,
                          .width = w->plan.committed.classes[class].columns,
                          .log_rows = log,
                          .points = p->set->widths != NULL ? 1 : 2};
    struct gpu_ext *weights = TD_ARENA_NEW(p->job->arena, struct gpu_ext, 2 * (mix.width + 1));
    struct prv_ext points[2];

    if (weights == NULL)
        return false;
    if (p->set->widths != NULL)
        gpu_weigh_packed(weights, points, p);
    else if (!weigh(weights, points, p, class))
        return false;
    gpu_divide(w, out, mix, 0, weights, points);
    gpu_interpolate(w->lane, (struct gpu_matrix){out, PRV_EXT_DEGREE, log, 1}, w->plan.inverse);
    return true;
}

/* ---- folds */

bool gpu_fri_begin(struct prv_prover *p)
{
    const struct gpu_proof *w = p->self;
    return deep_quotient(p, 0, w->plan.folded[0]);
}

bool gpu_fri_fold(struct prv_prover *p, uint32_t round, struct prv_ext beta)
{
    const struct gpu_proof *w = p->self;
    const struct prv_round *r = &p->rounds.at[round];
    struct gpu_fold a = {.out = w->plan.folded[round + 1],
                         .from = w->plan.folded[round],
                         .joining = r->joins < 0 ? 0 : w->plan.scratch,
                         .log_rows = prv_round_log_rows(p, round) - r->log_arity,
                         .log_arity = r->log_arity,
                         .beta = gpu_ext_of(beta)};
    if (r->joins >= 0 && !deep_quotient(p, (uint32_t)r->joins, a.joining))
        return false;
    GPU_RUN(w->lane, GPU_FOLD, a, .threads = 1u << a.log_rows,
            .traffic_bytes =
                gpu_bytes(PRV_EXT_DEGREE + (PRV_EXT_DEGREE << a.log_arity), a.log_rows));
    return true;
}

bool gpu_fri_last(const struct prv_prover *p, struct prv_ext *out)
{
    const struct gpu_proof *w = p->self;
    uint32_t columns[PRV_EXT_DEGREE][1u << PRV_LOG_FINAL];
    if (!gpu_download(w->lane, columns, w->plan.folded[p->rounds.count], sizeof columns))
        return false;
    for (uint32_t k = 0; k < 1u << PRV_LOG_FINAL; k++) {
        for (unsigned i = 0; i < PRV_EXT_DEGREE; i++)
            out[k].c[i] = td_kb_from_mont(columns[i][prv_reverse(k, PRV_LOG_FINAL)]);
    }
    return true;
}

/* ---- proof of work: launches ascend, and each finds its smallest */

bool gpu_find_nonce(const struct prv_prover *p, uint32_t bits, uint64_t *nonce)
{
    const struct gpu_proof *w = p->self;
    struct prv_transcript t = p->transcript;
    struct gpu_grind a = {.best = w->plan.nonce,
                          .bits = bits,
                          .constants = w->lane->device->constants[t.hash == PRV_HASH_KECCAK]};
    uint32_t best, log = bits < LOG_NONCES_MIN   ? LOG_NONCES_MIN
                         : bits < LOG_NONCES_MAX ? bits
                                                 : LOG_NONCES_MAX;

    memcpy(a.state, t.state.b, TD_HASH_BYTES);
    for (uint32_t i = TD_P2_RATE; i < TD_P2_WIDTH; i++) /* its length grows by the nonce's */
        a.state[i] =
            td_kb_to_mont(td_kb_add(t.s[i], (struct td_kb){.v = i == TD_P2_RATE + 1 ? 2 : 0}));
    gpu_fill(w->lane, a.best, UINT32_MAX, sizeof best);
    for (; a.first_nonce >> (bits + LOG_PATIENCE) == 0; a.first_nonce += 1u << log) {
        GPU_RUN(w->lane, t.hash == PRV_HASH_KECCAK ? GPU_KECCAK_GRIND : GPU_P2_GRIND, a,
                .threads = 1u << log);
        if (!gpu_download(w->lane, &best, a.best, sizeof best))
            return false;
        if (best == UINT32_MAX)
            continue;
        *nonce = a.first_nonce + best;
        return prv_transcript_work(&t, *nonce, bits) ||
               gpu_fail(w->lane, "its proof of work is wrong");
    }
    return gpu_fail(w->lane, "it finds no proof of work");
}
