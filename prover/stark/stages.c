/* The stages of a proof on the CPU; and a program's key, which is always made there. */
#include "prover/air/rows.h"
#include "prover/field/ntt.h"
#include "prover/stark/grind.h"
#include "prover/stark/prove_internal.h"

/* ---- trees */

/* Coefficients of `width` columns of values, in the room of these. */
static uint32_t *interpolated_there(const struct prv_job *job, uint32_t *values, uint32_t width,
                                    uint32_t log_rows)
{
    struct td_arena_mark mark = td_arena_mark(job->arena);
    uint32_t *table = prv_room(job, prv_ntt_table_words(log_rows), sizeof *table);
    if (table == NULL)
        return NULL;
    prv_ntt_table(table, log_rows, (struct td_kb){.v = 1}, true);
    prv_interpolate(values, width, log_rows, job->pool, table);
    td_arena_rewind(job->arena, mark);
    return values;
}

/* The same in new room. */
static uint32_t *interpolated(const struct prv_job *job, uint32_t *values, uint32_t width,
                              uint32_t log_rows)
{
    size_t words = (size_t)width << log_rows;
    uint32_t *out = prv_room(job, words, sizeof *out);
    if (out == NULL)
        return NULL;
    memcpy(out, values, words * sizeof *out);
    return interpolated_there(job, out, width, log_rows);
}

static bool interpolate_main(struct prv_prover *p)
{
    for (uint32_t c = 0; c < p->machine->chip_count; c++) {
        if (p->shape.log_rows[c] == PRV_ABSENT)
            continue;
        p->coefficients[PRV_MAIN][c] = (p->job->spends_main ? interpolated_there : interpolated)(
            p->job, p->values[c], p->machine->chips[c].main_count, p->shape.log_rows[c]);
        if (p->coefficients[PRV_MAIN][c] == NULL)
            return false;
    }
    return true;
}

/* The chip's main columns as they were given, in new room if they have been spent. */
static const uint32_t *main_values(const struct prv_prover *p, uint32_t c)
{
    uint32_t log_rows = p->shape.log_rows[c], width = p->machine->chips[c].main_count;
    if (!p->job->spends_main)
        return p->values[c];
    uint32_t *table = prv_room(p->job, prv_ntt_table_words(log_rows), sizeof *table);
    uint32_t *out = prv_room(p->job, (size_t)width << log_rows, sizeof *out);
    if (table == NULL || out == NULL)
        return NULL;
    prv_ntt_table(table, log_rows, (struct td_kb){.v = 1}, false);
    prv_evaluate(out, p->coefficients[PRV_MAIN][c], width, log_rows, p->job->pool, table);
    return out;
}

static bool fill_bus(struct prv_prover *p, uint32_t c)
{
    const struct air_chip *chip = &p->machine->chips[c];
    uint32_t log_rows = p->shape.log_rows[c];
    uint32_t *bus = prv_room(p->job, (size_t)air_bus_width(chip) << log_rows, sizeof *bus);
    struct td_arena_mark mark = td_arena_mark(p->job->arena);
    struct air_rows rows = {.chip = chip,
                            .log_rows = log_rows,
                            .stride = (size_t)1 << log_rows,
                            .fixed = p->program->values[c],
                            .main = main_values(p, c),
                            .publics = p->publics,
                            .bus_base = p->bus_base,
                            .gamma = p->gamma};
    if (bus == NULL || rows.main == NULL)
        return false;
    p->sums[c] = air_bus_fill(&rows, bus, p->job->pool);
    td_arena_rewind(p->job->arena, mark);
    p->coefficients[PRV_BUS][c] = interpolated_there(p->job, bus, air_bus_width(chip), log_rows);
    return p->coefficients[PRV_BUS][c] != NULL;
}

static bool fill_buses(struct prv_prover *p)
{
    for (uint32_t c = 0; c < p->machine->chip_count; c++) {
        if (p->shape.log_rows[c] != PRV_ABSENT && p->machine->chips[c].bus_count > 0 &&
            !fill_bus(p, c))
            return false;
    }
    return true;
}

static bool commit(struct prv_prover *p, enum prv_tree tree, struct prv_digest *root)
{
    bool made = tree == PRV_MAIN  ? interpolate_main(p)
                : tree == PRV_BUS ? fill_buses(p)
                                  : prv_quotients(p);
    if (!made || !prv_commit(&p->nodes[tree], p, tree))
        return false;
    *root = p->nodes[tree].level[0][0];
    return true;
}

/* ---- folds */

static bool deep(struct prv_prover *p)
{
    p->folded = prv_deep(p, 0);
    return p->folded != NULL;
}

static bool commit_word(struct prv_prover *p, uint32_t r, struct prv_digest *root)
{
    if (!prv_word_init(&p->words[r], p, p->folded, prv_round_log_rows(p, r),
                       p->rounds.at[r].log_arity))
        return false;
    *root = p->words[r].nodes.level[0][0];
    return true;
}

/* f0(X^a) + X f1(X^a) + ..  becomes  f0 + b f1 + .., in place. */
static void fold(struct prv_ext *f, uint32_t rows, uint32_t log_arity, struct prv_ext beta)
{
    uint32_t arity = 1u << log_arity;
    for (uint32_t i = 0; i < rows >> log_arity; i++) {
        struct prv_ext sum = f[(size_t)i * arity + arity - 1];
        for (uint32_t k = arity - 1; k-- > 0;)
            sum = prv_ext_add(prv_ext_mul(sum, beta), f[(size_t)i * arity + k]);
        f[i] = sum;
    }
}

static bool fold_round(struct prv_prover *p, uint32_t r, struct prv_ext beta)
{
    const struct prv_round *round = &p->rounds.at[r];
    uint32_t rows = UINT32_C(1) << prv_round_log_rows(p, r);
    struct prv_ext *f = p->folded;

    fold(f, rows, round->log_arity, beta);
    if (round->joins < 0)
        return true;
    struct prv_ext join = prv_ext_pow(beta, UINT64_C(1) << round->log_arity);
    const struct prv_ext *other = prv_deep(p, (uint32_t)round->joins);
    if (other == NULL)
        return false;
    for (uint32_t i = 0; i < rows >> round->log_arity; i++)
        f[i] = prv_ext_add(f[i], prv_ext_mul(join, other[i]));
    return true;
}

static bool last(const struct prv_prover *p, struct prv_ext *out)
{
    memcpy(out, p->folded, sizeof *out << PRV_LOG_FINAL);
    return true;
}

/* ---- queries */

static bool grind(const struct prv_prover *p, uint32_t bits, uint64_t *nonce)
{
    *nonce = prv_grind(&p->transcript, bits, p->job->pool);
    return true;
}

static bool groups(const struct prv_prover *p, uint32_t r, const struct prv_spots *spots,
                   struct td_kb *out)
{
    const struct prv_word *word = &p->words[r];
    for (uint32_t k = 0; k < spots->count; k++, out += PRV_EXT_DEGREE << word->log_arity)
        memcpy(out, word->values + ((size_t)spots->at[k] << word->log_arity),
               sizeof *word->values << word->log_arity);
    return true;
}

static bool paths(const struct prv_prover *p, uint32_t tree, const struct prv_spots *spots,
                  struct prv_digest *out)
{
    const struct prv_nodes *nodes = tree == PRV_FIXED ? &p->program->nodes
                                    : tree < PRV_TREE_COUNT
                                        ? &p->nodes[tree]
                                        : &p->words[tree - PRV_TREE_COUNT].nodes;
    const bool leafless = nodes->level[spots->log] == NULL;
    for (size_t k = 0; k < spots->count; k++) {
        for (uint32_t up = leafless; up < spots->log; up++)
            out[k * spots->log + up] = nodes->level[spots->log - up][spots->at[k] >> up ^ 1];
    }
    return !leafless || prv_sibling_leaves(p, (enum prv_tree)tree, spots, out, spots->log);
}

const struct prv_stages PRV_CPU_STAGES = {commit, prv_open, deep,        commit_word, fold_round,
                                          last,   grind,    prv_rows_at, groups,      paths};

/* ---- keys */

enum td_error prv_program_init(struct prv_program *out, const struct prv_machine *machine,
                               const struct prv_set *set, const struct prv_table *fixed,
                               const struct prv_job *job)
{
    struct prv_prover prover = {.program = out, .machine = machine, .set = set, .job = job};
    struct prv_prover *p = &prover;
    uint8_t log_rows[AIR_CHIPS_MAX];

    *out = (struct prv_program){.key = {.machine = machine, .set = set}};
    for (uint32_t c = 0; c < machine->chip_count; c++) {
        bool has = machine->chips[c].fixed_count > 0;
        out->key.fixed_log_rows[c] = has ? fixed[c].log_rows : PRV_ABSENT;
        log_rows[c] = out->key.fixed_log_rows[c];
        if (has && (log_rows[c] < PRV_LOG_ROWS_MIN || log_rows[c] > set->log_rows_max))
            return TD_E_RANGE;
    }
    if (!prv_shape_lay_out(&p->shape, machine, set, log_rows))
        return TD_E_RANGE;
    for (uint32_t c = 0; c < machine->chip_count; c++) {
        if (log_rows[c] == PRV_ABSENT)
            continue;
        out->values[c] = fixed[c].columns;
        out->coefficients[c] =
            interpolated(job, fixed[c].columns, machine->chips[c].fixed_count, log_rows[c]);
        p->coefficients[PRV_FIXED][c] = out->coefficients[c];
        if (out->coefficients[c] == NULL)
            return TD_E_NOMEM;
    }
    if (p->shape.has_tree[PRV_FIXED]) {
        if (!prv_commit(&out->nodes, p, PRV_FIXED))
            return TD_E_NOMEM;
        out->key.fixed_root = out->nodes.level[0][0];
    }
    prv_key_seal(&out->key);
    return TD_OK;
}
