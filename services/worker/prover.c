#define _POSIX_C_SOURCE 200809L
#include "services/worker/prover.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "base/host/clock.h"
#include "base/host/mem.h"
#include "executor/rv32/symbols.h"
#include "prover/air/build.h"
#include "prover/segment/run_tree.h"
#include "services/worker/mappings.h"

/* Fixed columns, their extension and tree: address space, backed as it is used. */
#define KEEP_BYTES ((size_t)1 << 30)

static pthread_mutex_t cpu_lock = PTHREAD_MUTEX_INITIALIZER; /* held through a proof there */
static struct td_arena cpu_arena; /* under cpu_lock; its peak is what the system has backed */
static atomic_uint gpu_tasks;     /* under way */

const char *node_prover_step_text(enum node_prover_step step)
{
#define TEXT(name, text) text,
    static const char *const TEXTS[] = {NODE_PROVER_STEP_LIST(TEXT)};
#undef TEXT
    return step < NODE_PROVER_STEPS ? TEXTS[step] : "unknown step";
}

/* ---- the program */

/* Any file may stand in for a guest, so the image itself is asked.  One without symbols gets runs
 * as the archive has them, which every guest takes. */
static bool knows_version_4(const struct rv32_program *program)
{
    struct rv32_sized_symbol symbol;
    for (uint32_t i = 0; rv32_symbol_at(&symbol, program, i); i++)
        if (strcmp(symbol.name, "exec_secp_batch_check") == 0)
            return true;
    return false;
}

static enum td_error load(struct node_prover *p, struct td_bytes elf, const struct prv_set *set,
                          char text[NODE_PROVER_TEXT_BYTES])
{
    const struct prv_job job = {.pool = p->pool, .arena = &p->keep};
    enum rv32_load verdict = rv32_program_decode(&p->program, elf);
    if (verdict != RV32_LOADED) {
        snprintf(text, NODE_PROVER_TEXT_BYTES, "%s (file offset %" PRIu32 ")",
                 rv32_load_text(verdict), p->program.fault_offset);
        return TD_E_MALFORMED;
    }
    if (prv_riscv_refusal(&p->program) != NULL) {
        snprintf(text, NODE_PROVER_TEXT_BYTES, "%s", prv_riscv_refusal(&p->program));
        return TD_E_RANGE;
    }
    p->knows_version_4 = knows_version_4(&p->program);
    struct td_arena scratch;
    if (td_mem_arena_new(&scratch, AIR_BUILD_BYTES) != TD_OK)
        return TD_E_NOMEM;
    prv_riscv_init(&p->riscv, &scratch, &p->keep);
    if (!prv_riscv_needs_user_mode(&p->program))
        prv_riscv_drop_user_mode(&p->riscv);
    if (set->id == PRV_SET_BASE)
        set = prv_machine_set(&p->riscv.machine);
    td_mem_arena_free(&scratch);
    enum td_error err = prv_riscv_load(p->fixed, &p->program, &p->keep);
    if (err == TD_OK)
        err = prv_program_init(&p->key, &p->riscv.machine, set, p->fixed, &job);
    if (err == TD_E_RANGE)
        snprintf(text, NODE_PROVER_TEXT_BYTES, "set %s is not for segments", set->name);
    return err == TD_OK ? prv_image_root(&p->image_root, &p->program) : err;
}

enum td_error node_prover_init(struct node_prover *p, struct td_bytes elf,
                               const struct prv_set *set, size_t threads, uint64_t memory_bytes,
                               char text[NODE_PROVER_TEXT_BYTES])
{
    *p = (struct node_prover){.memory_bytes = memory_bytes};
    snprintf(text, NODE_PROVER_TEXT_BYTES, "out of memory or threads");
    if (td_mem_arena_new(&p->keep, KEEP_BYTES) != TD_OK)
        return TD_E_NOMEM;
    td_mem_arena_dense(&p->keep);
    p->pool = td_pool_new(threads);
    enum td_error err = p->pool != NULL ? load(p, elf, set, text) : TD_E_NOMEM;
    if (err != TD_OK)
        node_prover_free(p);
    return err;
}

void node_prover_free(struct node_prover *p)
{
    td_pool_free(p->pool);
    node_mappings_rest();
    node_mapping_free(p->gpu, &p->keep);
    p->pool = NULL;
}

/* ---- verifying */

enum prv_verdict node_proof_verify(const struct prv_key *key, const struct td_kb *publics,
                                   struct td_bytes proof)
{
    struct td_arena scratch;
    if (td_mem_arena_new(&scratch, PRV_VERIFY_BYTES) != TD_OK)
        return PRV_NO_MEMORY;
    enum prv_verdict verdict = prv_verify(key, publics, proof, &scratch);
    td_mem_arena_free(&scratch);
    return verdict;
}

/* ---- one proof */

struct run {
    const struct node_prover_watch *watch;
    struct node_proof *out;
    struct td_clock clock;
    enum node_prover_step step;
    uint64_t since_ns;
    struct gpu *gpu; /* NULL: the CPU proves */
};

/* The time until now belongs to the step before. */
static bool enter(struct run *r, enum node_prover_step step, uint32_t part, uint32_t parts)
{
    uint64_t now = td_clock_mono_ns(&r->clock);
    r->out->seconds[r->step] += (double)(now - r->since_ns) / 1e9;
    r->since_ns = now;
    r->step = step;
    return r->watch == NULL || r->watch->step == NULL ||
           r->watch->step(r->watch->self, step, part, parts);
}

static bool on_stage(void *self, enum prv_stage stage, uint32_t part, uint32_t parts)
{
    static const enum node_prover_step STEPS[PRV_STAGE_COUNT] = {
        [PRV_STAGE_MAIN] = NODE_PROVER_TRACE,        [PRV_STAGE_BUS] = NODE_PROVER_BUS,
        [PRV_STAGE_QUOTIENT] = NODE_PROVER_QUOTIENT, [PRV_STAGE_OPEN] = NODE_PROVER_OPEN,
        [PRV_STAGE_FOLD] = NODE_PROVER_FOLD,         [PRV_STAGE_QUERY] = NODE_PROVER_QUERY};
    return enter(self, STEPS[stage], part, parts);
}

static void describe_error(const struct node_prover *p, enum td_error err,
                           char text[NODE_PROVER_TEXT_BYTES])
{
    if (err == TD_E_NOMEM)
        snprintf(text, NODE_PROVER_TEXT_BYTES,
                 "%" PRIu64 " MiB are too little for this proof; allow more with prover.mem_limit",
                 p->memory_bytes >> 20);
    else
        snprintf(text, NODE_PROVER_TEXT_BYTES, "%s", td_error_text(err));
}

static void measure(struct node_proof *out, const struct prv_machine *machine,
                    const struct node_trace *trace)
{
    memcpy(out->publics, trace->publics, sizeof out->publics);
    memset(out->log_rows, PRV_ABSENT, sizeof out->log_rows);
    out->cells = out->cells_used = 0;
    for (uint32_t t = 0; t < machine->chip_count; t++) {
        const struct air_chip *chip = &machine->chips[t];
        uint64_t width = (uint64_t)chip->main_count + air_bus_width(chip);
        out->rows[t] = trace->rows[t];
        out->log_rows[t] = trace->main[t].log_rows;
        out->cells_used += width * out->rows[t];
        out->cells += out->log_rows[t] == PRV_ABSENT ? 0 : width << out->log_rows[t];
    }
}

/* A proof that the verifier has accepted. */
static enum td_error prove_on_gpu(struct run *r, const struct node_prover *p,
                                  const struct prv_program *program, const struct node_trace *trace,
                                  const struct prv_job *job, struct td_bytes *proof)
{
    const struct gpu_trace tables = {trace->main,      trace->publics,
                                     trace->log,       trace->log != NULL ? trace->rows : NULL,
                                     .in_place = true, .lacks_cubes = trace->lacks_cubes};
    struct gpu_outcome *o = &r->out->gpu;
    enum td_error err = gpu_prove(r->gpu, proof, o, program, &tables, job);
    char text[sizeof o->text + 96u];
    if (p->gpu_log != NULL && o->why_copied[0] != '\0') {
        snprintf(text, sizeof text, "GPU %" PRIu32 ": %s; uploads need a copy, which is slower",
                 r->gpu->ordinal, o->why_copied);
        p->gpu_log(p->gpu_log_ctx, text);
    }
    if (p->gpu_log != NULL && err != TD_E_CANCELLED &&
        o->counts.failures + o->counts.fallbacks > 0) {
        snprintf(text, sizeof text, "GPU %" PRIu32 ": %s; %s", r->gpu->ordinal, o->text,
                 err == TD_OK      ? "the second attempt succeeded"
                 : o->turned_plain ? "the CPU makes this proof, and the plain kernels the next"
                 : gpu_is_usable(r->gpu) ? "the CPU makes this proof"
                                         : "the CPU makes all proofs of this process");
        p->gpu_log(p->gpu_log_ctx, text);
    }
    return err;
}

static enum td_error verify_and_keep(struct run *r, const struct prv_key *key,
                                     struct td_bytes proof, char text[NODE_PROVER_TEXT_BYTES])
{
    enter(r, NODE_PROVER_VERIFY, 0, 1);
    if (r->gpu != NULL) { /* gpu_prove has verified it, in the last step's time */
        r->out->seconds[NODE_PROVER_QUERY] -= (double)r->out->gpu.verify_ns / 1e9;
        r->out->seconds[NODE_PROVER_VERIFY] += (double)r->out->gpu.verify_ns / 1e9;
    }
    enum prv_verdict verdict =
        r->gpu != NULL ? PRV_VALID : node_proof_verify(key, r->out->publics, proof);
    if (verdict != PRV_VALID) {
        snprintf(
            text, NODE_PROVER_TEXT_BYTES,
            "the proof made here is wrong (%s): this machine's memory or this program is faulty",
            prv_verdict_text(verdict));
        return TD_E_CORRUPT;
    }
    r->out->bytes = malloc(proof.len);
    if (r->out->bytes == NULL)
        return TD_E_NOMEM;
    memcpy(r->out->bytes, proof.ptr, proof.len);
    r->out->len = proof.len;
    enter(r, NODE_PROVER_VERIFY, 1, 1);
    return TD_OK;
}

static enum td_error prove(struct run *r, const struct node_prover *p, const struct node_task *task,
                           struct td_arena *arena, char text[NODE_PROVER_TEXT_BYTES])
{
    /* Runs of a pool queue up, so proofs that overlap do better with a thread each. */
    const bool is_alone = r->gpu == NULL || gpu_tasks == 1;
    const struct prv_job job = {.pool = is_alone ? p->pool : NULL,
                                .arena = arena,
                                .progress = on_stage,
                                .self = r,
                                .spends_main = true};
    struct node_trace trace = {.log = NULL};
    struct td_bytes proof;

    if (!enter(r, NODE_PROVER_EXECUTE, 0, 1))
        return TD_E_CANCELLED;
    enum td_error err = task->trace(task->self, &trace, &job, r->gpu != NULL, text);
    if (err == TD_OK && task->program == NULL) {
        r->out->peak_bytes = arena->peak;
        enter(r, NODE_PROVER_VERIFY, 1, 1);
    }
    if (err != TD_OK || task->program == NULL)
        return err;
    measure(r->out, task->program->key.machine, &trace);
    struct prv_program program = *task->program;
    program.key.tape = &r->out->tape;
    err = r->gpu != NULL ? prove_on_gpu(r, p, &program, &trace, &job, &proof)
                         : prv_prove(&proof, &program, trace.main, trace.publics, &job);
    r->out->peak_bytes = arena->peak;
    if (err == TD_OK)
        return verify_and_keep(r, &program.key, proof, text);
    describe_error(p, err, text);
    return err;
}

/* Who waits still gives signs of life, and can be cancelled: then false. */
static bool wait_for_cpu(struct run *r)
{
    while (enter(r, NODE_PROVER_EXECUTE, 0, 1)) {
        if (pthread_mutex_trylock(&cpu_lock) == 0)
            return true;
        nanosleep(&(struct timespec){.tv_nsec = 10000000}, NULL);
    }
    return false;
}

/* Prove in the first `bytes` of a mapping, which is made unless it can be used again. */
static enum td_error prove_in(struct run *r, const struct node_prover *p,
                              const struct node_task *task, struct td_arena *mapping,
                              char text[NODE_PROVER_TEXT_BYTES])
{
    struct td_arena arena;
    if (task->beside_bytes >= p->memory_bytes)
        return TD_E_NOMEM;
    size_t bytes = p->memory_bytes - task->beside_bytes;
    if (mapping->cap < bytes || mapping->peak > bytes) {
        node_mapping_free(r->gpu, mapping);
        if (td_mem_arena_new(mapping, p->memory_bytes) != TD_OK) {
            snprintf(text, NODE_PROVER_TEXT_BYTES,
                     "the system gives no %" PRIu64 " MiB of address space", p->memory_bytes >> 20);
            return TD_E_LIMIT;
        }
        td_mem_arena_dense(mapping);
    }
    td_arena_init(&arena, mapping->base, bytes);
    enum td_error err = prove(r, p, task, &arena, text);
    mapping->peak = arena.peak > mapping->peak ? arena.peak : mapping->peak;
    return err;
}

static enum td_error prove_on_cpu(struct run *r, const struct node_prover *p,
                                  const struct node_task *task, char text[NODE_PROVER_TEXT_BYTES])
{
    r->gpu = NULL;
    if (task->room.make != NULL)
        task->room.make(task->room.self, task->room.bytes);
    if (!wait_for_cpu(r))
        return TD_E_CANCELLED;
    enum td_error err = prove_in(r, p, task, &cpu_arena, text);
    pthread_mutex_unlock(&cpu_lock);
    return err;
}

enum td_error node_prover_prove_task(struct node_proof *out, const struct node_prover *p,
                                     const struct node_task *task,
                                     const struct node_prover_watch *watch,
                                     char text[NODE_PROVER_TEXT_BYTES])
{
    struct run r = {.watch = watch,
                    .out = out,
                    .clock = td_clock_system(),
                    .gpu = task->cpu_only ? NULL : p->gpu};
    enum td_error err = TD_OK;

    *out = (struct node_proof){0};
    if (task->keeps_tape)
        out->tape = prv_tape_new(PRV_TAPE_BYTES);
    r.since_ns = td_clock_mono_ns(&r.clock);
    if (r.gpu != NULL) {
        struct td_arena mapping = node_mapping_take(r.gpu);
        gpu_tasks++;
        err = prove_in(&r, p, task, &mapping, text);
        gpu_tasks--;
        /* The CPU needs that memory, and a device that hangs may still read it. */
        if (out->gpu.counts.fallbacks > 0 || !gpu_is_usable(r.gpu))
            node_mapping_free(r.gpu, &mapping);
        else
            node_mapping_keep(r.gpu, &mapping);
    }
    if (r.gpu == NULL || out->gpu.counts.fallbacks > 0)
        err = prove_on_cpu(&r, p, task, text);
    if (err != TD_OK)
        prv_tape_free(&out->tape);
    if (err == TD_E_CANCELLED || err == TD_E_NOMEM)
        describe_error(p, err, text);
    return err;
}

void node_prover_rest(void)
{
    node_mappings_rest();
    node_prover_idle();
}

void node_prover_idle(void)
{
    if (pthread_mutex_trylock(&cpu_lock) != 0)
        return;
    td_mem_arena_free(&cpu_arena);
    pthread_mutex_unlock(&cpu_lock);
}

void node_proof_free(struct node_proof *proof)
{
    free(proof->bytes);
    prv_tape_free(&proof->tape);
    *proof = (struct node_proof){0};
}
