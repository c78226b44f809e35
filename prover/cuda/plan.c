#include "prover/cuda/plan.h"

#include "prover/cuda/device_internal.h"
#include "prover/cuda/forms.h"
#include "prover/stark/prove_internal.h"

#define ALIGN UINT64_C(256)
#define STRIPS_MAX 4u  /* launches that fill a table's bus columns */
#define LOG_LAUNCH 20u /* threads: four times what an H200 holds at once */

static uint64_t most(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

static uint64_t take(uint64_t *next, uint64_t bytes)
{
    uint64_t at = *next;
    *next += (bytes + ALIGN - 1) / ALIGN * ALIGN;
    return at;
}

/* Returns 0 for no bytes, or too many. */
static uint64_t take_if_free(uint64_t *next, uint64_t end, uint64_t bytes)
{
    return bytes > 0 && bytes <= end - *next ? take(next, bytes) : 0;
}

static uint64_t tree_bytes(const struct prv_set *set, const struct prv_shape *shape,
                           enum prv_tree tree)
{
    const uint32_t digest = gpu_digest_words(set->hash == PRV_HASH_KECCAK);
    return shape->has_tree[tree]
               ? gpu_bytes(2 * digest, shape->tree_log_rows[tree] + set->log_blowup)
               : 0;
}

static void pack_classes(struct gpu_plan *out)
{
    struct prv_shape *shape = &out->committed;
    struct prv_class all = {.log_rows = shape->packed_log_rows};
    for (enum prv_tree tree = 0; tree < PRV_TREE_COUNT; tree++) {
        if (tree != PRV_FIXED) /* which the host has hashed */
            out->zeros[tree] = (TD_P2_RATE - shape->packed[tree] % TD_P2_RATE) % TD_P2_RATE;
        all.offset[tree] = all.columns;
        all.width[tree] = out->zeros[tree] + shape->packed[tree];
        all.columns += all.width[tree];
        shape->tree_log_rows[tree] = all.log_rows;
    }
    all.columns += PRV_EXT_DEGREE;
    shape->classes[0] = all;
    shape->class_count = 1;
}

static void place_twiddles(struct gpu_plan *out, uint64_t *next, const struct prv_set *set,
                           const struct prv_shape *shape)
{
    for (uint32_t i = 0; i < shape->class_count; i++) {
        const uint32_t log = shape->classes[i].log_rows;
        if (out->heights[log].twiddles != 0)
            continue;
        out->heights[log].twiddles = take(next, gpu_bytes(1, log + set->log_blowup));
        out->heights[log].inverse = take(next, gpu_bytes(2, log));
    }
}

static void place_q(struct gpu_plan *out, uint64_t *next, const struct prv_set *set,
                    const struct prv_shape *shape)
{
    const uint32_t log = shape->packed_log_rows, columns = out->committed.classes[0].columns;
    out->q = out->classes[0].coefficients + gpu_bytes(columns - PRV_EXT_DEGREE, log);
    out->q_extension = take(next, gpu_bytes(PRV_EXT_DEGREE, log + set->log_blowup));
    out->nodes[PRV_TREE_Q] = take(next, gpu_bytes(2 * PRV_DIGEST_WORDS, log + set->log_blowup));
    for (uint32_t i = 0; i < shape->class_count; i++) {
        const uint32_t height = shape->classes[i].log_rows, k = 1u << (log - height);
        out->heights[height].weights = take(next, 2 * sizeof(struct gpu_ext) * (columns + k));
        out->heights[height].list = take(next, sizeof(uint32_t) * columns);
    }
}

uint64_t gpu_plan_bundles_max(const struct prv_machine *machine, const struct prv_shape *shape)
{
    uint64_t count = 0;
    for (uint32_t c = 0; c < machine->chip_count; c++)
        count += shape->log_rows[c] != PRV_ABSENT ? gpu_program_bundles_max(&machine->chips[c]) : 0;
    return count;
}

uint64_t gpu_plan_terms_max(const struct prv_machine *machine, const struct prv_shape *shape)
{
    uint64_t count = 0;
    for (uint32_t c = 0; c < machine->chip_count; c++)
        count += shape->log_rows[c] != PRV_ABSENT ? gpu_forms_terms_max(&machine->chips[c]) : 0;
    return count;
}

static void place_small(struct gpu_plan *out, uint64_t *next, const struct prv_machine *machine,
                        const struct prv_shape *shape)
{
    const uint64_t ext = sizeof(struct gpu_ext);
    uint64_t columns = 0, parts = 0;
    for (uint32_t c = 0; c < machine->chip_count; c++) {
        const uint32_t log = shape->log_rows[c];
        if (log != PRV_ABSENT && gpu_log_chunks_max(log) > 0)
            parts = most(parts, ext << (log + gpu_log_chunks_max(log)));
    }
    out->bundles = take(next, sizeof(struct gpu_bundle) * gpu_plan_bundles_max(machine, shape));
    out->terms = take(next, sizeof(struct gpu_term) * gpu_plan_terms_max(machine, shape));
    out->own_parts = take(next, parts);
    out->parts = take(next, parts);
    for (uint32_t i = 0; i < shape->class_count; i++) {
        out->classes[i].weights = take(next, 2 * ext * (shape->classes[i].columns + 1));
        columns = most(columns, shape->classes[i].columns);
    }
    out->alphas = take(next, ext * AIR_ASSERTS_MAX);
    out->sums = take(next, ext * AIR_CHIPS_MAX);
    out->totals = take(next, (ext << PRV_LOG_ROWS_MAX) / GPU_SCAN_TILE);
    out->dots = take(next, sizeof(uint64_t) * PRV_EXT_DEGREE * most(2 * columns, shape->opened));
    out->nonce = take(next, sizeof(uint32_t));
    out->list = take(next, sizeof(uint64_t) * GPU_LIST_MAX);
    out->gathered =
        take(next, 4 * most(PRV_QUERIES_MAX * columns, GPU_LIST_MAX * PRV_DIGEST_WORDS));
}

static void place_large(struct gpu_plan *out, uint64_t *next, const struct prv_set *set,
                        const struct prv_shape *shape)
{
    uint32_t blowup = set->log_blowup, digest = gpu_digest_words(set->hash == PRV_HASH_KECCAK);
    struct prv_rounds rounds;

    for (uint32_t i = 0; i < shape->class_count; i++) {
        uint32_t log = shape->classes[i].log_rows;
        out->classes[i].coefficients = take(next, gpu_bytes(shape->classes[i].columns, log));
    }
    out->twiddles = take(next, gpu_bytes(1, shape->classes[0].log_rows + blowup));
    out->inverse = take(next, gpu_bytes(1, shape->classes[0].log_rows));
    for (enum prv_tree tree = PRV_MAIN; tree < PRV_TREE_COUNT; tree++) {
        if (shape->has_tree[tree])
            out->nodes[tree] = take(next, tree_bytes(set, shape, tree));
    }
    if (shape->class_count > 1)
        out->joining = take(next, gpu_bytes(digest, shape->classes[1].log_rows + blowup));
    prv_rounds_init(&rounds, shape, blowup);
    for (uint32_t r = 0; r < rounds.count; r++) {
        uint32_t log = rounds.at[r].log_size;
        out->folded[r] = take(next, gpu_bytes(PRV_EXT_DEGREE, log - blowup));
        out->words[r] = take(next, gpu_bytes(PRV_EXT_DEGREE, log));
        out->nodes[PRV_TREE_COUNT + r] =
            take(next, gpu_bytes(2 * digest, log - rounds.at[r].log_arity));
    }
    out->folded[rounds.count] = take(next, gpu_bytes(PRV_EXT_DEGREE, PRV_LOG_FINAL));
}

/* For 2^log_launch rows of any extension, a coset at least, which Poseidon2 takes in slices; and
 * for a coset of any chip, or at log_launch 0 for a strip of its bus columns.  Openings and deep
 * quotients take no more than the quotients' ten columns. */
static uint64_t scratch_for(const struct prv_key *key, const struct prv_shape *shape,
                            uint32_t log_launch)
{
    uint64_t bytes = 0;
    for (uint32_t i = 0; i < shape->class_count; i++) {
        uint32_t log = shape->classes[i].log_rows;
        for (uint32_t k = 0; k < key->set->log_blowup && log < log_launch; k++)
            log++;
        for (enum prv_tree tree = 0; tree < PRV_TREE_COUNT; tree++) {
            bool sliced = key->set->hash != PRV_HASH_KECCAK && log == shape->classes[i].log_rows;
            bytes =
                most(bytes, gpu_bytes(sliced ? TD_P2_RATE : shape->classes[i].width[tree], log));
        }
    }
    for (uint32_t c = 0; c < key->machine->chip_count; c++) {
        const struct air_chip *chip = &key->machine->chips[c];
        if (shape->log_rows[c] == PRV_ABSENT)
            continue;
        const uint64_t rows = UINT64_C(1) << shape->log_rows[c], bus = air_bus_width(chip);
        bytes = most(bytes, gpu_bytes(bus * most(rows / STRIPS_MAX, GPU_BUS_THREADS), 0));
        if (log_launch > 0)
            bytes = most(bytes, gpu_bytes(bus + chip->fixed_count + chip->main_count, 0) * rows);
    }
    return bytes;
}

bool gpu_plan_init(struct gpu_plan *out, const struct prv_key *key, const struct prv_shape *tables,
                   uint64_t log_bytes, uint64_t arena, uint64_t arena_bytes)
{
    const struct prv_shape *shape = &out->committed;
    uint64_t next = arena, end = arena + arena_bytes / ALIGN * ALIGN;

    *out = (struct gpu_plan){.committed = *tables};
    if (key->set->widths != NULL)
        pack_classes(out);
    place_small(out, &next, key->machine, shape);
    place_large(out, &next, key->set, shape);
    place_twiddles(out, &next, key->set, shape);
    if (key->set->widths != NULL) {
        place_twiddles(out, &next, key->set, tables);
        place_q(out, &next, key->set, tables);
    }
    out->scratch = take(&next, most(log_bytes, scratch_for(key, shape, 0)));
    out->least_bytes = next - arena;
    if (next > end)
        return false;
    (void)take(&next, most(next, out->scratch + scratch_for(key, shape, LOG_LAUNCH)) - next);
    next = next < end ? next : end;
    out->scratch_bytes = next - out->scratch;
    if (key->set->log_blowup > 1 && key->set->widths == NULL)
        out->nodes[PRV_FIXED] = take_if_free(&next, end, tree_bytes(key->set, shape, PRV_FIXED));
    for (uint32_t k = 0; k < PRV_TREE_COUNT; k++) {
        const enum prv_tree tree = (PRV_MAIN + k) % PRV_TREE_COUNT; /* the fixed one gains least */
        for (uint32_t i = 0; i < shape->class_count; i++) {
            const struct prv_class *class = &shape->classes[i];
            uint64_t bytes = gpu_bytes(class->width[tree], class->log_rows) << key->set->log_blowup;
            out->classes[i].kept[tree] = take_if_free(&next, end, bytes);
        }
    }
    for (uint32_t i = 0; i < shape->class_count; i++) {
        const struct prv_class *class = &shape->classes[i];
        const uint64_t bytes = gpu_bytes(class->offset[PRV_BUS], class->log_rows);
        out->classes[i].values = take_if_free(&next, end, bytes);
    }
    out->bytes = next - arena;
    return true;
}
