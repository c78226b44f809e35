/* The stages of a proof on the CPU; and a program's key, which is always made there. */
#include "prover/air/rows.h"
#include "prover/field/sums.h"
#include "prover/stark/answers.h"
#include "prover/stark/commit_packed.h"
#include "prover/stark/cpu.h"
#include "prover/stark/grind.h"
#include "prover/stark/memory.h"

#define FOLD_ROWS 2048u /* of one task */

/* ---- trees */

/* A matrix for each class that has columns in the tree. */
static bool commitment_init(struct prv_commitment *out, const struct prv_shape *shape,
                            const struct prv_key *key, enum prv_tree tree, bool keeps_extension,
                            const struct prv_job *job)
{
    const struct prv_set *set = key->set;
    *out = (struct prv_commitment){.hash = set->hash, .tag = TD_P2_ROW_LEAF};
    if (set->widths != NULL && !prv_packed_init(out, key, shape, tree, job))
        return false;
    for (const struct prv_class *c = shape->classes; c < shape->classes + shape->class_count; c++) {
        if (c->width[tree] > 0 && prv_matrix_add(out, c->width[tree], c->log_rows, set->log_blowup,
                                                 keeps_extension, job) == NULL)
            return false;
    }
    return true;
}

/* Where each table's columns begin in their matrix. */
static void find_columns(uint32_t *first, const struct prv_machine *machine,
                         const uint8_t *log_rows, enum prv_tree tree)
{
    for (uint32_t c = 0; c < machine->chip_count; c++) {
        first[c] = 0;
        for (uint32_t before = 0; before < c; before++) {
            if (log_rows[before] == log_rows[c])
                first[c] += prv_chip_width(&machine->chips[before], tree);
        }
    }
}

/* Whether the buses read so few main columns that it pays to copy them aside. */
static bool says_few(bool *said, const struct air_chip *chip)
{
    uint32_t count = 0;
    air_said_columns(said, chip);
    for (uint32_t i = 0; i < chip->main_count; i++)
        count += said[chip->fixed_count + i];
    return count <= chip->main_count / 4u;
}

static bool put_main(const struct prv_prover *p, uint32_t c)
{
    const struct air_chip *chip = &p->machine->chips[c];
    struct prv_cpu *cpu = p->self;
    const struct prv_matrix *m = prv_cpu_matrix(p, PRV_MAIN, p->shape.log_rows[c]);
    const uint32_t first = cpu->first[PRV_MAIN][c], width = chip->main_count;
    uint32_t *values = cpu->main[c].columns;
    bool said[AIR_FRAME_MAX];

    if (p->job->spends_main && cpu->keeps_extension && p->set->widths != NULL &&
        says_few(said, chip)) {
        struct prv_matrix *matrices = cpu->trees[PRV_MAIN].matrices;
        cpu->said[c] = prv_matrix_put_over(&matrices[m - matrices], first, width, values,
                                           said + chip->fixed_count, p->job);
        return cpu->said[c] != NULL;
    }
    cpu->said[c] = values;
    bool spent = p->job->spends_main && !cpu->keeps_extension;
    return prv_matrix_put(m, first, width, values,
                          spent ? values : prv_matrix_room(m, first, width, p->job), p->job);
}

static bool put_bus(struct prv_prover *p, uint32_t c)
{
    const struct prv_cpu *cpu = p->self;
    const struct air_chip *chip = &p->machine->chips[c];
    const uint32_t log_rows = p->shape.log_rows[c], first = cpu->first[PRV_BUS][c];
    const struct prv_matrix *m = prv_cpu_matrix(p, PRV_BUS, log_rows);
    uint32_t *bus = prv_matrix_room(m, first, air_bus_width(chip), p->job);
    struct td_arena_mark mark = td_arena_mark(p->job->arena);
    struct air_rows rows = {.chip = chip,
                            .log_rows = log_rows,
                            .stride = (size_t)1 << log_rows,
                            .fixed = p->program->values[c],
                            .main = cpu->said[c],
                            .publics = p->publics,
                            .bus_base = p->bus_base,
                            .gamma = p->gamma};

    if (bus == NULL)
        return false;
    if (p->job->spends_main && !cpu->keeps_extension && chip->main_count > 0) {
        rows.main =
            prv_matrix_evaluate(prv_cpu_matrix(p, PRV_MAIN, log_rows), cpu->first[PRV_MAIN][c],
                                chip->main_count, (struct td_kb){.v = 1}, p->job);
        if (rows.main == NULL)
            return false;
    }
    p->sums[c] = air_bus_fill(&rows, bus, p->job->pool);
    td_arena_rewind(p->job->arena, mark);
    return prv_matrix_put(m, first, air_bus_width(chip), bus, bus, p->job);
}

static bool put_columns(struct prv_prover *p, enum prv_tree tree)
{
    for (uint32_t c = 0; c < p->machine->chip_count; c++) {
        if (p->shape.log_rows[c] == PRV_ABSENT || prv_chip_width(&p->machine->chips[c], tree) == 0)
            continue;
        if (!(tree == PRV_MAIN ? put_main(p, c) : put_bus(p, c)))
            return false;
    }
    return true;
}

static bool commit(struct prv_prover *p, enum prv_tree tree, struct prv_digest *root)
{
    struct prv_cpu *cpu = p->self;
    struct prv_commitment *c = &cpu->trees[tree];
    if (!commitment_init(c, &p->shape, &p->program->key, tree, cpu->keeps_extension, p->job) ||
        !(tree == PRV_QUOTIENT ? prv_quotients(p, c) : put_columns(p, tree)) ||
        !prv_commit(c, p->job))
        return false;
    *root = c->nodes[1];
    return true;
}

/* ---- folds */

static bool deep(struct prv_prover *p)
{
    struct prv_cpu *cpu = p->self;
    cpu->folded = p->set->widths != NULL ? prv_deep_packed(p) : prv_deep(p, 0);
    return cpu->folded != NULL;
}

/* A leaf has the values at x times each root of unity of the fold's arity: in natural order they
 * lie in equal parts of the coset.  So the word is a matrix with five columns for each part. */
static bool commit_word(struct prv_prover *p, uint32_t r, struct prv_digest *root)
{
    struct prv_cpu *cpu = p->self;
    struct prv_commitment *c = &cpu->trees[PRV_TREE_COUNT + r];
    const uint32_t log_rows = prv_round_log_rows(p, r), log_arity = p->rounds.at[r].log_arity;
    const struct td_kb w = prv_root_of_unity(p->rounds.at[r].log_size);

    *c = (struct prv_commitment){.hash = p->set->hash, .tag = TD_P2_FRI_LEAF};
    const struct prv_matrix *m = prv_matrix_add(
        c, PRV_EXT_DEGREE << log_arity, log_rows - log_arity, p->set->log_blowup, true, p->job);
    struct td_arena_mark mark = td_arena_mark(p->job->arena);
    uint32_t *values = prv_room(p->job, (size_t)PRV_EXT_DEGREE << log_rows, sizeof *values);
    if (m == NULL || values == NULL)
        return false;
    for (uint32_t coset = 0; coset < 1u << p->set->log_blowup; coset++) {
        if (!prv_transform(values, cpu->folded, PRV_EXT_DEGREE, log_rows, td_kb_pow(w, coset),
                           false, p->job))
            return false;
        for (uint32_t i = 0; i < m->width; i++) {
            size_t part =
                (i % PRV_EXT_DEGREE << log_arity) + prv_reverse(i / PRV_EXT_DEGREE, log_arity);
            memcpy(prv_matrix_at(m, coset, i), values + (part << m->log_rows),
                   sizeof *values << m->log_rows);
        }
    }
    td_arena_rewind(p->job->arena, mark);
    if (!prv_commit(c, p->job))
        return false;
    *root = c->nodes[1];
    return true;
}

/* f0(X^a) + X f1(X^a) + ..  becomes  f0 + b f1 + .. + b^a (the class that joins): in bit-reversed
 * order each of these is a contiguous part, and an element of the extension five weighted columns.
 */
struct fold {
    const uint32_t *columns[PRV_EXT_DEGREE * ((1u << PRV_LOG_ARITY_MAX) + 1)];
    uint32_t weights[PRV_EXT_DEGREE * ((1u << PRV_LOG_ARITY_MAX) + 1)][PRV_EXT_DEGREE];
    uint32_t width, rows;
    uint32_t *out;
};

static void fold_add(struct fold *f, const uint32_t *part, size_t pitch, struct prv_ext weight)
{
    const struct prv_ext x = {{{0}, {1}}};
    for (unsigned i = 0; i < PRV_EXT_DEGREE; i++, f->width++, weight = prv_ext_mul(weight, x)) {
        f->columns[f->width] = part + i * pitch;
        for (unsigned k = 0; k < PRV_EXT_DEGREE; k++)
            f->weights[f->width][k] = td_kb_to_mont(weight.c[k]);
    }
}

static void fold_rows(void *ctx, size_t task)
{
    const struct fold *f = ctx;
    for (uint32_t c = 0; c < f->width; c += PRV_EXT_DEGREE)
        prv_mix_columns(f->out + task * FOLD_ROWS, f->rows, f->columns + c, task * FOLD_ROWS,
                        f->weights[c], PRV_EXT_DEGREE, f->rows < FOLD_ROWS ? f->rows : FOLD_ROWS);
}

static bool fold(struct prv_prover *p, uint32_t r, struct prv_ext beta)
{
    struct prv_cpu *cpu = p->self;
    const struct prv_round *round = &p->rounds.at[r];
    struct fold f = {.rows = UINT32_C(1) << (prv_round_log_rows(p, r) - round->log_arity)};
    struct prv_ext power = prv_ext_of_u32(1);

    f.out = prv_room(p->job, (size_t)PRV_EXT_DEGREE * f.rows, sizeof *f.out);
    struct td_arena_mark mark = td_arena_mark(p->job->arena);
    const uint32_t *joining = round->joins < 0 ? NULL : prv_deep(p, (uint32_t)round->joins);
    if (f.out == NULL || (round->joins >= 0 && joining == NULL))
        return false;
    for (uint32_t k = 0; k < 1u << round->log_arity; k++, power = prv_ext_mul(power, beta))
        fold_add(&f, cpu->folded + (size_t)prv_reverse(k, round->log_arity) * f.rows,
                 (size_t)f.rows << round->log_arity, power);
    if (joining != NULL)
        fold_add(&f, joining, f.rows, power);
    memset(f.out, 0, PRV_EXT_DEGREE * sizeof *f.out * f.rows);
    td_pool_run(p->job->pool, fold_rows, &f, (f.rows + FOLD_ROWS - 1) / FOLD_ROWS);
    td_arena_rewind(p->job->arena, mark);
    cpu->folded = f.out;
    return true;
}

static bool last(const struct prv_prover *p, struct prv_ext *out)
{
    const struct prv_cpu *cpu = p->self;
    for (uint32_t k = 0; k < 1u << PRV_LOG_FINAL; k++) {
        for (unsigned i = 0; i < PRV_EXT_DEGREE; i++)
            out[k].c[i].v = cpu->folded[(i << PRV_LOG_FINAL) + prv_reverse(k, PRV_LOG_FINAL)];
    }
    return true;
}

/* ---- queries */

static bool grind(const struct prv_prover *p, uint32_t bits, uint64_t *nonce)
{
    *nonce = prv_grind(&p->transcript, bits, p->job->pool);
    return true;
}

static bool rows(const struct prv_prover *p, enum prv_tree tree, uint32_t class,
                 const struct prv_spots *spots, struct td_kb *out)
{
    return prv_matrix_rows(out, prv_cpu_matrix(p, tree, p->shape.classes[class].log_rows), spots,
                           p->job);
}

static bool groups(const struct prv_prover *p, uint32_t r, const struct prv_spots *spots,
                   struct td_kb *out)
{
    const struct prv_cpu *cpu = p->self;
    return prv_matrix_rows(out, &cpu->trees[PRV_TREE_COUNT + r].matrices[0], spots, p->job);
}

static bool paths(const struct prv_prover *p, uint32_t tree, const struct prv_spots *spots,
                  struct prv_digest *out)
{
    const struct prv_cpu *cpu = p->self;
    return prv_paths(out, &cpu->trees[tree], spots, p->job);
}

static bool packed_rows(const struct prv_prover *p, uint32_t tree, const struct prv_spots *spots,
                        struct td_kb *out)
{
    const struct prv_commitment *c = &((const struct prv_cpu *)p->self)->trees[tree];
    return tree == PRV_TREE_Q ? prv_matrix_rows(out, c->matrices, spots, p->job)
                              : prv_packed_rows(out, c, spots, p->job);
}

const struct prv_stages PRV_CPU_STAGES = {
    commit, prv_open, deep,         commit_word,     fold,       last, grind, rows,
    groups, paths,    prv_commit_q, prv_open_packed, packed_rows};

void prv_cpu_init(struct prv_cpu *out, const struct prv_program *program,
                  const struct prv_table *main, const struct prv_job *job)
{
    const struct prv_machine *machine = program->key.machine;
    *out = (struct prv_cpu){.main = main, .trees[PRV_FIXED] = program->fixed};
    uint8_t log_rows[AIR_CHIPS_MAX] = {0};
    struct prv_memory memory;

    for (uint32_t c = 0; c < machine->chip_count; c++)
        log_rows[c] = main[c].log_rows;
    for (enum prv_tree tree = 0; tree < PRV_TREE_COUNT; tree++)
        find_columns(out->first[tree], machine, log_rows, tree);
    out->keeps_extension = prv_may_keep_extension(program->key.set) &&
                           prv_memory_of(&memory, machine, program->key.set, log_rows) &&
                           memory.fast <= td_arena_left(job->arena);
}

enum td_error prv_prove(struct td_bytes *proof, const struct prv_program *program,
                        const struct prv_table *main, const struct td_kb *publics,
                        const struct prv_job *job)
{
    struct prv_cpu cpu;
    prv_cpu_init(&cpu, program, main, job);
    return prv_prove_by(&PRV_CPU_STAGES, &cpu, proof, program, main, publics, job);
}

/* ---- keys */

static bool commit_fixed(struct prv_program *out, const struct prv_shape *shape,
                         const struct prv_job *job)
{
    const struct prv_key *key = &out->key;
    uint32_t first[AIR_CHIPS_MAX];

    find_columns(first, key->machine, key->fixed_log_rows, PRV_FIXED);
    if (!commitment_init(&out->fixed, shape, key, PRV_FIXED, prv_may_keep_extension(key->set), job))
        return false;
    for (uint32_t c = 0; c < key->machine->chip_count; c++) {
        const struct prv_matrix *m = prv_matrix_of(&out->fixed, key->fixed_log_rows[c]);
        const uint32_t width = key->machine->chips[c].fixed_count;
        if (m != NULL && !prv_matrix_put(m, first[c], width, out->values[c],
                                         prv_matrix_room(m, first[c], width, job), job))
            return false;
    }
    return prv_commit(&out->fixed, job);
}

enum td_error prv_program_init(struct prv_program *out, const struct prv_machine *machine,
                               const struct prv_set *set, const struct prv_table *fixed,
                               const struct prv_job *job)
{
    struct prv_shape shape;
    *out = (struct prv_program){.key = {.machine = machine, .set = set}};
    for (uint32_t c = 0; c < machine->chip_count; c++) {
        bool has = machine->chips[c].fixed_count > 0;
        out->key.fixed_log_rows[c] = has ? fixed[c].log_rows : PRV_ABSENT;
        out->values[c] = has ? fixed[c].columns : NULL;
        if (has && (fixed[c].log_rows < PRV_LOG_ROWS_MIN || fixed[c].log_rows > set->log_rows_max))
            return TD_E_RANGE;
    }
    if (!prv_shape_lay_out(&shape, machine, set, out->key.fixed_log_rows))
        return TD_E_RANGE;
    if (shape.has_tree[PRV_FIXED]) {
        if (!commit_fixed(out, &shape, job))
            return TD_E_NOMEM;
        out->key.fixed_root = out->fixed.nodes[1];
    }
    prv_key_seal(&out->key);
    return TD_OK;
}
