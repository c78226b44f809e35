#include "prover/cuda/check.h"

#include <stdio.h>

#include "base/core/rng.h"
#include "base/host/mem.h"
#include "prover/air/build.h"
#include "prover/circuit/tables.h"
#include "prover/cuda/mirror.h"
#include "prover/cuda/prove_internal.h"

#define ARENA_BYTES ((size_t)64 << 20)    /* address space */
#define LOG_PACKED 11u                    /* the least height that the CPU packs to */
#define LOG_TALL (GPU_NTT_MIDDLE_LOG + 1) /* the least at which a transform has the high pass */
#define FILLERS 128u                      /* constraints that get the program cut into chunks */
#define CELLS (2u << LOG_TALL)

/* Two tables of random cells.  No constraint holds there, so that each shows in the proof. */
struct sample {
    struct td_arena arena;
    struct air_chip chips[2];
    struct prv_machine machine;
    uint32_t *cells; /* [CELLS] */
};

static void describe(struct air *air)
{
    const struct air_x f = air_fixed(air, "f"), a = air_main(air, "a"), b = air_main(air, "b");
    air_zero("first", x_mul(air_first(air), x_sub(a, air_public(air, 0))));
    air_zero("next", x_mul(air_transition(air), x_sub(air_next(a), x_mul(b, f))));
    air_zero("last", x_mul(air_last(air), x_plus(b, 1)));
    for (uint32_t i = 0; i < FILLERS; i++)
        air_zero("filler", x_mul(x_plus(a, i), b));
    for (uint32_t bus = 1; bus <= 3; bus++)
        air_say(air, bus, a, (struct air_x[]){b, f}, 2);
}

static enum td_error sample_init(struct sample *s)
{
    struct td_arena scratch;
    struct td_rng rng;

    *s = (struct sample){
        .machine = {.name = "check", .chips = s->chips, .chip_count = 2, .public_count = 1}};
    if (td_mem_arena_new(&s->arena, ARENA_BYTES) != TD_OK ||
        td_mem_arena_new(&scratch, AIR_BUILD_BYTES) != TD_OK)
        return TD_E_NOMEM;
    air_build(&s->chips[0], "check", describe, 2, &scratch, &s->arena);
    td_mem_arena_free(&scratch);
    s->chips[1] = s->chips[0];
    s->cells = TD_ARENA_NEW(&s->arena, uint32_t, CELLS);
    TD_ASSERT(s->cells != NULL);
    td_rng_init(&rng, 1);
    for (uint32_t i = 0; i < CELLS; i++)
        s->cells[i] = (uint32_t)(td_rng_u64(&rng) % TD_KB_P);
    return TD_OK;
}

/* The set's stages and hash, without its security. */
static struct prv_set small_set(enum prv_set_id id)
{
    static const uint16_t WIDTHS[PRV_TREE_COUNT] = {15, 30, 15, 15};
    struct prv_set set = *prv_set_get(id);
    set.log_blowup = 1;
    set.log_rows_max = LOG_PACKED;
    set.queries = 4;
    set.pow_bus = set.pow_batch = set.pow_fold = 0;
    set.pow_query = 6;
    set.widths = set.widths != NULL ? WIDTHS : NULL;
    return set;
}

static bool same_proof(struct gpu *g, struct sample *s, enum prv_set_id id)
{
    const struct prv_set set = small_set(id);
    const struct prv_table fixed[] = {{8, s->cells}, {6, s->cells + 256}};
    const struct prv_table main[] = {{8, s->cells + 512}, {6, s->cells + 1024}};
    const struct gpu_trace trace = {.main = main, .publics = &(struct td_kb){.v = 7}};
    const struct prv_job job = {.arena = &s->arena};
    struct prv_program program;
    struct td_bytes expected, proof;

    const bool proven = prv_program_init(&program, &s->machine, &set, fixed, &job) == TD_OK &&
                        prv_prove(&expected, &program, main, trace.publics, &job) == TD_OK;
    TD_ASSERT(proven);
    return gpu_attempt(g, &proof, &program, &trace, &job) == TD_OK && proof.len == expected.len &&
           memcmp(proof.ptr, expected.ptr, proof.len) == 0;
}

static bool same_proofs(struct gpu *g, struct sample *s)
{
    return same_proof(g, s, PRV_SET_PACKED) && same_proof(g, s, PRV_SET_FINAL);
}

/* What only large proofs launch.  To compare a transform, any twiddles will do; the lookups count
 * the cells' top bits, so that lanes of a warp collide. */
static void launch_the_rest(struct gpu *g, const struct sample *s)
{
    static const struct gpu_term SAYS[] = {{.operand = 1, .tuple_terms = 1},
                                           {.operand = GPU_COLUMN, .weight = {{1}}}};
    const struct gpu_matrix column = {g->port.arena, 1, LOG_TALL, 1};
    const uint64_t twiddles = column.at + gpu_bytes(1, LOG_TALL),
                   terms = column.at + gpu_bytes(CELLS, 0);
    const struct gpu_lookups lookups = {
        .table = {.main = column.at, .log_rows = LOG_TALL},
        .forms = {.terms = terms, .count = 1, .each = 2},
        .count = 8 * GPU_BUS_THREADS - 5,
        .buses = {{.column = terms + sizeof SAYS, .rows = 7, .shift = 28}}};
    const struct gpu_matrix middle = {column.at, 1, GPU_NTT_MIDDLE_LOG, 1};

    gpu_upload(&g->lane, column.at, s->cells, gpu_bytes(CELLS, 0));
    gpu_upload(&g->lane, terms, SAYS, sizeof SAYS);
    gpu_evaluate(&g->lane, column, column.at, twiddles, 0);
    gpu_interpolate(&g->lane, column, twiddles);
    gpu_evaluate(&g->lane, middle, column.at, twiddles, 0);
    gpu_unpack(&g->lane, middle, column.at, twiddles, GPU_NTT_LOW_LOG);
    GPU_RUN(&g->lane, GPU_LOOKUPS, lookups, .threads = lookups.count);
    gpu_expand_hashes(&g->lane, (struct gpu_matrix){column.at, HASH_COLUMNS, PRV_LOG_ROWS_MIN, 1});
}

static enum td_error conclude(struct gpu_verdicts *v, const struct gpu *g, enum td_error err)
{
    if (v->first[0] != '\0')
        return TD_E_IO;
    if (g->lane.failed || err != TD_OK)
        (void)snprintf(v->first, sizeof v->first, "%s",
                       g->lane.failed ? g->text
                       : err == TD_E_IO
                           ? "a proof differs from the CPU's, but no kernel does by itself"
                           : td_error_text(err));
    return g->lane.failed ? TD_E_IO : err;
}

enum td_error gpu_check(struct gpu *g, struct gpu_verdicts *verdicts, bool each_launch)
{
    struct gpu_mirror m;
    struct sample s;
    enum td_error err = sample_init(&s);

    if (err == TD_OK)
        err = gpu_mirror_open(&m, g, verdicts);
    if (err == TD_OK) {
        if (!each_launch && !same_proofs(&m.front, &s))
            err = TD_E_IO;
        m.front.lane.failed = g->lane.failed; /* a wrong nonce stops only the front */
        gpu_mirror_compare(&m);
        if ((each_launch || err != TD_OK) && !same_proofs(&m.front, &s))
            err = TD_E_IO;
        launch_the_rest(&m.front, &s);
        gpu_mirror_close(&m);
    }
    td_mem_arena_free(&s.arena);
    return conclude(verdicts, g, err);
}

enum td_error gpu_check_log(struct gpu *g, struct gpu_verdicts *verdicts,
                            const struct prv_machine *machine, const struct gpu_trace *trace)
{
    struct prv_riscv_log log = *trace->log;
    const struct gpu_trace first = {.log = &log, .rows = trace->rows};
    struct gpu_mirror m;
    const enum td_error err = gpu_mirror_open(&m, g, verdicts);

    if (err != TD_OK)
        return conclude(verdicts, g, err);
    gpu_mirror_compare(&m);
    for (uint32_t t = 0; t < machine->chip_count; t++) {
        if (log.tables[t].count == 0 || prv_table_is_copy(t))
            continue;
        if (log.tables[t].count > 1u << PRV_LOG_ROWS_MIN)
            log.tables[t].count = 1u << PRV_LOG_ROWS_MIN;
        const struct gpu_matrix cells = {g->port.arena + gpu_log_bytes(&first, t),
                                         machine->chips[t].main_count, PRV_LOG_ROWS_MIN, 1};
        gpu_expand_table(&m.front.lane, cells, &first, t, g->port.arena);
    }
    gpu_mirror_close(&m);
    return conclude(verdicts, g, TD_OK);
}

static enum td_error check_or_close(struct gpu *g, struct gpu_verdicts *verdicts)
{
    const enum td_error err = gpu_check(g, verdicts, false);
    if (err != TD_OK) {
        (void)snprintf(g->text, sizeof g->text,
                       "self-check: %.130s; report what `tandem prover check` writes",
                       verdicts->first);
        gpu_close(g);
    }
    return err;
}

enum td_error gpu_open_checked(struct gpu *g, gpu_open_fn *open, gpu_open_fn *plain,
                               uint32_t ordinal, uint64_t mem_limit_bytes)
{
    struct gpu_verdicts fast = {0};
    char text[GPU_TEXT_BYTES];
    enum td_error err = gpu_open(g, open, ordinal, mem_limit_bytes);

    if (err != TD_OK)
        return err;
    g->open_plain = plain;
    err = check_or_close(g, &fast);
    if (err != TD_E_IO || plain == NULL)
        return err;
    memcpy(text, g->text, sizeof text);
    if (!g->lost && gpu_open(g, plain, ordinal, mem_limit_bytes) == TD_OK)
        err = check_or_close(g, &(struct gpu_verdicts){0});
    else /* the driver refuses this process since the fault, which says more */
        memcpy(g->text, text, sizeof text);
    memcpy(g->why_plain, fast.first, sizeof fast.first);
    return err;
}
