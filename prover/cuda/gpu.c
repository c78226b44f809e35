#define _POSIX_C_SOURCE 200809L
#include "prover/cuda/gpu.h"

#include <inttypes.h>
#include <stdio.h>
#include <time.h>

#include "base/core/keccak.h"
#include "base/core/poseidon2_tables.h"
#include "base/host/clock.h"
#include "base/host/mem.h"
#include "prover/cuda/check.h"
#include "prover/cuda/prove_internal.h"
#include "prover/stark/verify.h"

#define ATTEMPTS 2u
#define COPIERS 3u /* beside the caller: four cores copy about as fast as PCIe 5 */

/* ---- the device */

static enum td_error open_port(struct gpu *g)
{
    enum td_error err = g->open(&g->port, g->ordinal, gpu_arena_bytes(g->mem_limit_bytes), g->text);
    g->failed = err != TD_OK;
    g->copiers = g->failed ? NULL : td_pool_new(COPIERS);
    return err;
}

enum td_error gpu_open(struct gpu *g, gpu_open_fn *open, uint32_t ordinal, uint64_t mem_limit_bytes)
{
    const struct prv_ext x = {{{0}, {1}}};
    *g = (struct gpu){.open = open,
                      .ordinal = ordinal,
                      .mem_limit_bytes = mem_limit_bytes,
                      .patience_ms = GPU_PATIENCE_MS,
                      .lock = PTHREAD_MUTEX_INITIALIZER};
    memcpy(g->constants[0].p2.full, TD_P2_FULL_24, sizeof TD_P2_FULL_24);
    memcpy(g->constants[0].p2.partial, TD_P2_PART_24, sizeof TD_P2_PART_24);
    memcpy(g->constants[1].keccak, TD_KECCAK_ROUND_CONSTANTS, sizeof TD_KECCAK_ROUND_CONSTANTS);
    for (uint64_t i = 0; i < PRV_EXT_DEGREE; i++)
        g->frobenius.of[i] = gpu_ext_of(prv_ext_pow(x, i * TD_KB_P));
    return open_port(g);
}

void gpu_close(struct gpu *g)
{
    gpu_regions_drop(g, 0, UINTPTR_MAX);
    if (g->port.self != NULL && !g->port.close(g->port.self))
        g->lost = true;
    td_pool_free(g->copiers);
    g->copiers = NULL;
    g->port.self = NULL;
    g->failed = true;
}

/* ---- one attempt */

static void list_chips(struct gpu_proof *w, const struct prv_machine *machine)
{
    const struct prv_shape *shape = &w->plan.committed;
    uint32_t taken[PRV_HEIGHTS_MAX][PRV_TREE_COUNT] = {{0}};
    for (uint32_t c = 0; c < machine->chip_count; c++) {
        struct gpu_chip chip = {
            .air = &machine->chips[c], .index = c, .log_rows = shape->log_rows[c]};
        if (chip.log_rows == PRV_ABSENT)
            continue;
        while (shape->packed_log_rows == 0 && shape->classes[chip.class].log_rows != chip.log_rows)
            chip.class += 1;
        const struct prv_class *class = &shape->classes[chip.class];
        for (enum prv_tree tree = 0; tree < PRV_TREE_COUNT; tree++) {
            chip.first[tree] = class->offset[tree] + w->plan.zeros[tree] + taken[chip.class][tree];
            taken[chip.class][tree] +=
                prv_packed_count(prv_chip_width(chip.air, tree), class->log_rows - chip.log_rows);
        }
        w->chips[w->chip_count++] = chip;
    }
}

static bool fits(struct gpu_proof *w, const struct prv_key *key, const struct prv_shape *shape)
{
    struct gpu *g = w->g;
    uint64_t log_bytes = 0;
    for (uint32_t c = 0; c < key->machine->chip_count; c++) {
        const struct air_chip *air = &key->machine->chips[c];
        if (shape->log_rows[c] != PRV_ABSENT &&
            gpu_program_block(air, true).shared_words > GPU_SHARED_WORDS_MAX) {
            snprintf(g->text, sizeof g->text,
                     "the constraints of table %s need more shared memory than a block has",
                     air->name);
            return false;
        }
        log_bytes += gpu_log_bytes(w->trace, c);
    }
    if (gpu_plan_init(&w->plan, key, shape, log_bytes, g->port.arena, g->port.arena_bytes))
        return true;
    snprintf(g->text, sizeof g->text,
             "this proof needs %" PRIu64 " MiB on the device and has %" PRIu64 "; %s",
             (w->plan.least_bytes >> 20) + 1, g->port.arena_bytes >> 20,
             g->port.arena_bytes < gpu_arena_bytes(g->mem_limit_bytes)
                 ? "the card has no more, so lower prover.mem_limit where proofs are planned"
                 : "allow more with prover.mem_limit");
    return false;
}

static void add_regions(const struct gpu_proof *w, const struct prv_program *program,
                        const struct td_arena *arena)
{
    const uint32_t *first = NULL, *end = NULL;
    for (const struct gpu_chip *chip = w->chips; chip < w->chips + w->chip_count; chip++) {
        if (chip->air->fixed_count == 0)
            continue;
        const uint32_t *from = program->values[chip->index];
        const uint32_t *to = from + ((size_t)chip->air->fixed_count << chip->log_rows);
        first = first == NULL || from < first ? from : first;
        end = end == NULL || to > end ? to : end;
    }
    gpu_region_add(w->g, arena->base, arena->used);
    gpu_region_add(w->g, first, (uintptr_t)end - (uintptr_t)first);
}

enum td_error gpu_attempt(struct gpu *g, struct td_bytes *proof, const struct prv_program *program,
                          const struct gpu_trace *trace, const struct prv_job *job)
{
    static const struct prv_stages STAGES = {
        gpu_commit,   gpu_open_columns, gpu_fri_begin,     gpu_commit_word, gpu_fri_fold,
        gpu_fri_last, gpu_find_nonce,   gpu_rows_at,       gpu_groups_at,   gpu_paths_at,
        gpu_commit_q, gpu_open_packed,  gpu_packed_rows_at};
    struct gpu_proof w = {.g = g, .trace = trace};
    struct prv_shape shape;
    uint8_t log_rows[AIR_CHIPS_MAX] = {0};

    *proof = (struct td_bytes){0};
    if (g->failed)
        return TD_E_IO;
    for (uint32_t c = 0; c < program->key.machine->chip_count; c++)
        log_rows[c] = trace->main[c].log_rows;
    if (!prv_shape_init(&shape, &program->key, log_rows))
        return TD_E_RANGE;
    if (!fits(&w, &program->key, &shape))
        return TD_E_LIMIT;
    list_chips(&w, program->key.machine);
    if (trace->in_place)
        add_regions(&w, program, job->arena);
    g->peak_bytes = w.plan.bytes;
    enum td_error err = prv_prove_by(&STAGES, &w, proof, program, trace->main, trace->publics, job);
    /* What a cancelled proof has left running must meet neither the next one's uploads, nor the
     * next trace in this memory. */
    return gpu_finish(g) ? err : TD_E_IO;
}

/* ---- a proof that counts */

struct turn {
    struct gpu *g;
    const struct prv_job *job;
    struct gpu_outcome *outcome;
    enum prv_stage stage;
};

static void book_traffic(const struct turn *t)
{
    t->outcome->traffic_bytes[t->stage] += t->g->traffic_bytes;
    t->g->traffic_bytes = 0;
}

static bool on_stage(void *self, enum prv_stage stage, uint32_t part, uint32_t parts)
{
    struct turn *t = self;
    book_traffic(t);
    t->stage = stage;
    t->g->steps++;
    return t->job->progress == NULL || t->job->progress(t->job->self, stage, part, parts);
}

/* With the lock held, and the reason in g->text. */
static void count_failure(struct gpu *g, struct gpu_outcome *outcome)
{
    gpu_close(g);
    if (++outcome->counts.failures < ATTEMPTS)
        return;
    if (g->open_plain == NULL) {
        g->strikes++;
        return;
    }
    g->open = g->open_plain;
    g->open_plain = NULL;
    memcpy(g->why_plain, g->text, sizeof g->text);
    outcome->turned_plain = true;
}

/* The first fault says more than the refusal that follows from it, so its text stays. */
static void open_again(struct gpu *g)
{
    char why[GPU_TEXT_BYTES];
    memcpy(why, g->text, sizeof why);
    g->lost = open_port(g) != TD_OK;
    memcpy(g->text, why, sizeof why);
}

/* Takes the lock; false: cancelled.  Silent behind a device that is stuck, so that leases end. */
static bool await_turn(struct gpu *g, const struct prv_job *job)
{
    for (uint32_t seen = g->steps;;) {
        struct timespec until;
        clock_gettime(CLOCK_REALTIME, &until);
        until.tv_sec += 1;
        if (pthread_mutex_timedlock(&g->lock, &until) == 0)
            return true;
        uint32_t steps = g->steps;
        if (steps != seen && job->progress != NULL &&
            !job->progress(job->self, PRV_STAGE_MAIN, 0, 1))
            return false;
        seen = steps;
    }
}

static enum td_error take_turn(struct turn t, struct td_bytes *proof,
                               const struct prv_program *program, const struct gpu_trace *trace)
{
    struct gpu *g = t.g;
    struct prv_job job = *t.job;
    enum td_error err = TD_E_IO;

    job.progress = on_stage;
    job.self = &t;
    memset(t.outcome->traffic_bytes, 0, sizeof t.outcome->traffic_bytes);
    if (!await_turn(g, t.job))
        return TD_E_CANCELLED;
    if (gpu_is_usable(g) && g->port.self == NULL)
        open_again(g);
    if (gpu_is_usable(g)) {
        const bool has_refused = g->why_copied[0] != '\0';
        g->traffic_bytes = 0;
        err = gpu_attempt(g, proof, program, trace, &job);
        if (err == TD_E_IO && !has_refused) /* a device that has failed refuses everything */
            g->why_copied[0] = '\0';
        else if (!has_refused)
            memcpy(t.outcome->why_copied, g->why_copied, sizeof g->why_copied);
        book_traffic(&t);
        t.outcome->peak_bytes = g->peak_bytes;
        if (err == TD_E_IO)
            count_failure(g, t.outcome);
    }
    if (err != TD_OK)
        memcpy(t.outcome->text, g->text, sizeof g->text);
    pthread_mutex_unlock(&g->lock);
    return err;
}

static enum td_error verify(struct gpu *g, struct gpu_outcome *outcome, const struct prv_key *key,
                            const struct gpu_trace *trace, struct td_bytes proof)
{
    struct td_clock clock = td_clock_system();
    uint64_t begun_ns = td_clock_mono_ns(&clock);
    struct gpu_verdicts kernels = {0};
    struct td_arena scratch;

    if (td_mem_arena_new(&scratch, PRV_VERIFY_BYTES) != TD_OK)
        return TD_E_NOMEM;
    enum prv_verdict verdict = prv_verify(key, trace->publics, proof, &scratch);
    td_mem_arena_free(&scratch);
    outcome->verify_ns = td_clock_mono_ns(&clock) - begun_ns;
    if (verdict == PRV_VALID)
        return TD_OK;
    snprintf(outcome->text, sizeof outcome->text, "its proof is wrong (%s)",
             prv_verdict_text(verdict));
    pthread_mutex_lock(&g->lock);
    if (trace->log != NULL && !g->failed &&
        gpu_check_log(g, &kernels, key->machine, trace) == TD_E_IO)
        snprintf(outcome->text, sizeof outcome->text, "its proof is wrong (%.170s)", kernels.first);
    memcpy(g->text, outcome->text, sizeof g->text);
    count_failure(g, outcome);
    pthread_mutex_unlock(&g->lock);
    return TD_E_IO;
}

/* The last strike stands, even if a proof from before it is verified only now. */
static void forgive(struct gpu *g)
{
    uint32_t strikes = g->strikes;
    if (strikes < GPU_STRIKES_MAX)
        atomic_compare_exchange_strong(&g->strikes, &strikes, 0);
}

enum td_error gpu_prove(struct gpu *g, struct td_bytes *proof, struct gpu_outcome *outcome,
                        const struct prv_program *program, const struct gpu_trace *trace,
                        const struct prv_job *job)
{
    struct td_arena_mark mark = td_arena_mark(job->arena);
    enum td_error err = TD_E_IO;

    TD_ASSERT(program->key.set->hash != PRV_HASH_FR); /* it has no kernels */
    *outcome = (struct gpu_outcome){0};
    for (uint32_t i = 0; i < ATTEMPTS && err == TD_E_IO; i++) {
        err = take_turn((struct turn){g, job, outcome, PRV_STAGE_MAIN}, proof, program, trace);
        if (err == TD_OK)
            err = verify(g, outcome, &program->key, trace, *proof);
        if (err == TD_OK) {
            outcome->counts.proofs = 1;
            forgive(g);
            return TD_OK;
        }
        td_arena_rewind(job->arena, mark);
    }
    *proof = (struct td_bytes){0};
    if (err != TD_E_IO && err != TD_E_LIMIT)
        snprintf(outcome->text, sizeof outcome->text, "%s", td_error_text(err));
    outcome->counts.fallbacks = err != TD_E_CANCELLED;
    return err;
}
