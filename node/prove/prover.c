#define _POSIX_C_SOURCE 200809L
#include "node/prove/prover.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "base/host/clock.h"
#include "base/host/mem.h"
#include "node/prove/known.h"
#include "prover/air/build.h"

/* Fixed columns, their coefficients and tree at 2^21 rows: address space, backed as it is used. */
#define KEEP_BYTES ((size_t)8 << 30)

static pthread_mutex_t cpu_lock = PTHREAD_MUTEX_INITIALIZER; /* held through a proof there */
static pthread_mutex_t commit_lock = PTHREAD_MUTEX_INITIALIZER;

const char *node_prover_step_text(enum node_prover_step step)
{
#define TEXT(name, text) text,
    static const char *const TEXTS[] = {NODE_PROVER_STEP_LIST(TEXT)};
#undef TEXT
    return step < NODE_PROVER_STEPS ? TEXTS[step] : "unknown step";
}

/* ---- the program */

/* Set F proves proofs of the image at set S, by a circuit made for them. */
static enum td_error load_final(struct node_prover *p, const struct prv_set *set,
                                const struct prv_job *job)
{
    p->final = TD_ARENA_NEW(&p->keep, struct prv_final, 1);
    if (p->final == NULL)
        return TD_E_NOMEM;
    enum td_error err = prv_final_init(p->final, &p->key.key, PRV_LAST_LOG_ROWS, job);
    if (err != TD_OK)
        return err;
    p->key_only = node_known_key(&p->key.key, p->final, set);
    if (p->key_only)
        return TD_OK;
    return prv_program_init(&p->key, &p->final->machine.machine, set, p->final->fixed, job);
}

static enum td_error commit(struct node_prover *p, char text[NODE_PROVER_TEXT_BYTES])
{
    const struct prv_job job = {.pool = p->pool, .arena = &p->keep};
    const struct prv_key *known = &p->key.key;
    struct prv_program whole;
    if (!p->key_only)
        return TD_OK;
    enum td_error err = prv_program_init(&whole, known->machine, known->set, p->final->fixed, &job);
    if (err == TD_OK && memcmp(&whole.key.id, &known->id, sizeof known->id) != 0)
        err = TD_E_CORRUPT;
    if (err != TD_OK) {
        snprintf(text, NODE_PROVER_TEXT_BYTES, "the circuit's key: %s", td_error_text(err));
        return err;
    }
    p->key = whole;
    p->key_only = false;
    return TD_OK;
}

enum td_error node_prover_commit(struct node_prover *p, char text[NODE_PROVER_TEXT_BYTES])
{
    pthread_mutex_lock(&commit_lock);
    enum td_error err = commit(p, text);
    pthread_mutex_unlock(&commit_lock);
    return err;
}

static enum td_error load(struct node_prover *p, struct td_bytes elf, const struct prv_set *set,
                          char text[NODE_PROVER_TEXT_BYTES])
{
    struct prv_job job = {.pool = p->pool, .arena = &p->keep};
    const struct prv_set *of = set->keccak ? prv_set_get(PRV_SET_RECURSION) : set;
    enum rv32_load verdict = rv32_program_decode(&p->program, elf);
    if (verdict != RV32_LOADED) {
        snprintf(text, NODE_PROVER_TEXT_BYTES, "%s (file offset %" PRIu32 ")",
                 rv32_load_text(verdict), p->program.fault_offset);
        return TD_E_MALFORMED;
    }
    struct td_arena scratch;
    if (td_mem_arena_new(&scratch, AIR_BUILD_BYTES) != TD_OK)
        return TD_E_NOMEM;
    prv_riscv_init(&p->riscv, &scratch, &p->keep);
    td_mem_arena_free(&scratch);
    p->log_rows = of->id == PRV_SET_RECURSION ? PRV_LAST_LOG_ROWS : NULL;
    uint8_t least = p->log_rows != NULL ? p->log_rows[PRV_TABLE_PROGRAM] : 0;
    enum td_error err = prv_riscv_load(p->fixed, &p->program, least, &p->keep);
    if (err == TD_OK)
        err = prv_program_init(&p->key, &p->riscv.machine, of, p->fixed, &job);
    if (err == TD_OK && of != set)
        err = load_final(p, set, &job);
    if (err == TD_E_RANGE)
        snprintf(text, NODE_PROVER_TEXT_BYTES,
                 "the image does not start at 0x%08" PRIx32 " or is too large for set %s",
                 RV32_IMAGE_BASE, set->name);
    return err;
}

static enum td_error make_room(struct node_prover *p, size_t threads, uint64_t memory_bytes,
                               char text[NODE_PROVER_TEXT_BYTES])
{
    *p = (struct node_prover){.memory_bytes = memory_bytes};
    snprintf(text, NODE_PROVER_TEXT_BYTES, "out of memory or threads");
    if (td_mem_arena_new(&p->keep, KEEP_BYTES) != TD_OK)
        return TD_E_NOMEM;
    td_mem_arena_dense(&p->keep);
    p->pool = td_pool_new(threads);
    if (p->pool == NULL)
        td_mem_arena_free(&p->keep);
    return p->pool == NULL ? TD_E_NOMEM : TD_OK;
}

enum td_error node_prover_init(struct node_prover *p, struct td_bytes elf,
                               const struct prv_set *set, size_t threads, uint64_t memory_bytes,
                               char text[NODE_PROVER_TEXT_BYTES])
{
    enum td_error err = make_room(p, threads, memory_bytes, text);
    if (err != TD_OK)
        return err;
    err = load(p, elf, set, text);
    if (err != TD_OK)
        node_prover_free(p);
    return err;
}

enum td_error node_prover_init_final(struct node_prover *p, const struct node_prover *last,
                                     size_t threads, char text[NODE_PROVER_TEXT_BYTES])
{
    enum td_error err = make_room(p, threads, last->memory_bytes, text);
    if (err != TD_OK)
        return err;
    p->key.key = last->key.key;
    err = load_final(p, prv_set_get(PRV_SET_FINAL),
                     &(struct prv_job){.pool = p->pool, .arena = &p->keep});
    if (err != TD_OK)
        node_prover_free(p);
    return err;
}

void node_prover_free(struct node_prover *p)
{
    td_pool_free(p->pool);
    td_mem_arena_free(&p->keep);
    p->pool = NULL;
}

/* ---- verifying */

static enum prv_verdict verify_publics(const struct prv_key *key, const struct td_kb *publics,
                                       struct td_bytes proof)
{
    struct td_arena scratch;
    if (td_mem_arena_new(&scratch, PRV_VERIFY_BYTES) != TD_OK)
        return PRV_NO_MEMORY;
    enum prv_verdict verdict = prv_verify(key, publics, proof, &scratch);
    td_mem_arena_free(&scratch);
    return verdict;
}

/* A guest's words are published as two limbs each; those of a circuit as they are. */
enum prv_verdict node_prover_verify(const struct node_prover *p,
                                    const uint32_t output[RV32_OUTPUT_WORDS], struct td_bytes proof)
{
    struct td_kb publics[PRV_RISCV_PUBLIC];
    for (uint32_t i = 0; i < RV32_OUTPUT_WORDS && p->final != NULL; i++) {
        if (output[i] >= TD_KB_P)
            return PRV_OTHER_PUBLIC;
        publics[i].v = output[i];
    }
    for (uint32_t i = 0; i < RV32_OUTPUT_WORDS && p->final == NULL; i++) {
        publics[2 * i].v = output[i] & UINT16_MAX;
        publics[2 * i + 1].v = output[i] >> 16;
    }
    return verify_publics(&p->key.key, publics, proof);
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

static void describe_memory(const struct node_prover *p, char text[NODE_PROVER_TEXT_BYTES])
{
    snprintf(text, NODE_PROVER_TEXT_BYTES,
             "%" PRIu64 " MiB are too little for this proof; allow more with prover.mem_limit",
             p->memory_bytes >> 20);
}

static void describe_run(const struct prv_riscv_trace *trace, const struct node_prover *p,
                         enum td_error err, char text[NODE_PROVER_TEXT_BYTES])
{
    if (err == TD_E_NOMEM)
        describe_memory(p, text);
    else if (err == TD_E_MALFORMED)
        snprintf(text, NODE_PROVER_TEXT_BYTES,
                 "the program does not halt: %s, 0x%08" PRIx32 " at pc 0x%08" PRIx32
                 "; `tandem guest run` names the place",
                 rv32_stop_text(trace->stop), trace->stop_fault, trace->stop_pc);
    else if (err == TD_E_LIMIT)
        snprintf(text, NODE_PROVER_TEXT_BYTES,
                 "the run is too long for one proof: more than 2^%u rows in table %s",
                 (unsigned)(p->log_rows != NULL ? p->log_rows[trace->full]
                                                : p->key.key.set->log_rows_max),
                 p->riscv.chips[trace->full].name);
    else
        snprintf(text, NODE_PROVER_TEXT_BYTES, "%s", td_error_text(err));
}

/* After prv_prove. */
static void describe_error(const struct node_prover *p, enum td_error err,
                           char text[NODE_PROVER_TEXT_BYTES])
{
    if (err == TD_E_NOMEM)
        describe_memory(p, text);
    else if (err != TD_OK)
        snprintf(text, NODE_PROVER_TEXT_BYTES, "%s", td_error_text(err));
}

/* One table of a proof. */
static void measure_table(struct node_proof *out, const struct air_chip *chip, uint32_t t,
                          uint32_t rows, uint8_t log_rows)
{
    uint64_t width = (uint64_t)chip->main_count + air_bus_width(chip);
    out->rows[t] = rows;
    out->log_rows[t] = log_rows;
    out->cells_used += width * rows;
    out->cells += log_rows == PRV_ABSENT ? 0 : width << log_rows;
}

static void measure_final(struct node_proof *out, const struct node_prover *p)
{
    memset(out->log_rows, PRV_ABSENT, sizeof out->log_rows);
    for (uint32_t t = 0; t < CIRCUIT_TABLES; t++)
        measure_table(out, &p->final->machine.chips[t], t, p->final->rows[t],
                      p->final->fixed[t].log_rows);
}

static void measure(struct node_proof *out, const struct node_prover *p,
                    const struct prv_riscv_trace *trace)
{
    out->cycles = trace->cycles;
    memcpy(out->output, trace->output, sizeof out->output);
    for (uint32_t t = 0; t < PRV_TABLE_COUNT; t++)
        measure_table(out, &p->riscv.chips[t], t, trace->rows[t], trace->main[t].log_rows);
}

static enum td_error prove_tables(struct run *r, const struct node_prover *p,
                                  const struct gpu_trace *trace, const struct prv_job *job,
                                  struct td_bytes *proof)
{
    if (r->gpu == NULL)
        return prv_prove(proof, &p->key, trace->main, trace->publics, job);
    struct gpu_outcome *o = &r->out->gpu;
    enum td_error err = gpu_prove(r->gpu, proof, o, &p->key, trace, job);
    if (p->gpu_log != NULL && err != TD_E_CANCELLED && o->counts.failures + o->counts.fallbacks > 0)
        fprintf(p->gpu_log, "GPU %" PRIu32 ": %s; %s\n", r->gpu->ordinal, o->text,
                err == TD_OK            ? "the second attempt succeeded"
                : gpu_is_usable(r->gpu) ? "the CPU makes this proof"
                                        : "the CPU makes all proofs of this process");
    return err;
}

/* Run the program and prove it. */
static enum td_error prove_run(struct run *r, struct node_prover *p, struct td_bytes input,
                               const struct prv_job *job, struct td_bytes *proof,
                               char text[NODE_PROVER_TEXT_BYTES])
{
    struct td_arena *arena = job->arena;
    struct prv_riscv_trace trace;
    struct prv_riscv_log log = {.memory = {0}};
    uint32_t log_rows_max = p->key.key.set->log_rows_max;
    enum td_error err;

    if (r->gpu != NULL)
        err = prv_riscv_record(&trace, &log, &p->riscv, &p->program, p->fixed, input, log_rows_max,
                               p->log_rows, p->pool, arena);
    else
        err = prv_riscv_run(&trace, &p->riscv, &p->program, p->fixed, input, log_rows_max,
                            p->log_rows, p->pool, arena);
    if (err == TD_OK) {
        struct gpu_trace tables = {trace.main, trace.publics, &log, trace.rows};
        measure(r->out, p, &trace);
        err = prove_tables(r, p, &tables, job, proof);
        describe_error(p, err, text);
    } else {
        describe_run(&trace, p, err, text);
    }
    td_mem_arena_free(&log.memory);
    return err;
}

/* Check a proof by the circuit and prove that. */
static enum td_error prove_proof(struct run *r, struct node_prover *p, struct td_bytes child,
                                 const struct prv_job *job, struct td_bytes *proof,
                                 char text[NODE_PROVER_TEXT_BYTES])
{
    struct td_kb publics[CIRCUIT_PUBLICS];
    struct prv_header header;
    snprintf(text, NODE_PROVER_TEXT_BYTES, "the proof to prove is not one of the last join's");
    if (!prv_header_decode(&header, child) ||
        verify_publics(&p->final->child, header.publics, child) != PRV_VALID)
        return TD_E_MALFORMED;
    measure_final(r->out, p);
    struct prv_table main[CIRCUIT_TABLES];
    enum td_error err = node_prover_commit(p, text);
    if (err != TD_OK)
        return err;
    err = prv_final_trace(main, publics, p->final, header.publics, child, job->arena);
    if (err == TD_OK)
        err = prove_tables(r, p, &(struct gpu_trace){.main = main, .publics = publics}, job, proof);
    for (uint32_t i = 0; i < RV32_OUTPUT_WORDS && err == TD_OK; i++)
        r->out->output[i] = publics[i].v;
    describe_error(p, err, text);
    return err;
}

static enum td_error prove(struct run *r, struct node_prover *p, struct td_bytes input,
                           struct td_arena *arena, char text[NODE_PROVER_TEXT_BYTES])
{
    struct td_bytes proof;
    struct prv_job job = {
        .pool = p->pool, .arena = arena, .progress = on_stage, .self = r, .spends_main = true};

    if (!enter(r, NODE_PROVER_EXECUTE, 0, 1))
        return TD_E_CANCELLED;
    enum td_error err = p->final != NULL ? prove_proof(r, p, input, &job, &proof, text)
                                         : prove_run(r, p, input, &job, &proof, text);
    r->out->peak_bytes = arena->peak;
    if (err != TD_OK)
        return err;
    enter(r, NODE_PROVER_VERIFY, 0, 1);
    if (r->gpu != NULL) { /* gpu_prove has verified it, in the last step's time */
        r->out->seconds[NODE_PROVER_QUERY] -= (double)r->out->gpu.verify_ns / 1e9;
        r->out->seconds[NODE_PROVER_VERIFY] += (double)r->out->gpu.verify_ns / 1e9;
    }
    enum prv_verdict verdict =
        r->gpu != NULL ? PRV_VALID : node_prover_verify(p, r->out->output, proof);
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

static enum td_error prove_on_cpu(struct run *r, struct node_prover *p, struct td_bytes input,
                                  struct td_arena *arena, char text[NODE_PROVER_TEXT_BYTES])
{
    r->gpu = NULL;
    r->out->cells = r->out->cells_used = 0;
    td_arena_reset(arena);
    if (!wait_for_cpu(r))
        return TD_E_CANCELLED;
    enum td_error err = prove(r, p, input, arena, text);
    td_mem_arena_free(arena);
    pthread_mutex_unlock(&cpu_lock);
    return err;
}

enum td_error node_prover_prove(struct node_proof *out, struct node_prover *p,
                                struct td_bytes input, const struct node_prover_watch *watch,
                                char text[NODE_PROVER_TEXT_BYTES])
{
    struct run r = {.watch = watch, .out = out, .clock = td_clock_system()};
    struct td_arena arena;

    *out = (struct node_proof){0};
    snprintf(text, NODE_PROVER_TEXT_BYTES, "the system gives no %" PRIu64 " MiB of address space",
             p->memory_bytes >> 20);
    if (td_mem_arena_new(&arena, p->memory_bytes) != TD_OK)
        return TD_E_NOMEM;
    td_mem_arena_dense(&arena);
    r.since_ns = td_clock_mono_ns(&r.clock);
    r.gpu = p->gpu;
    enum td_error err = r.gpu != NULL ? prove(&r, p, input, &arena, text) : TD_OK;
    if (r.gpu == NULL || out->gpu.counts.fallbacks > 0)
        err = prove_on_cpu(&r, p, input, &arena, text);
    if (err == TD_E_CANCELLED)
        describe_error(p, err, text);
    td_mem_arena_free(&arena);
    return err;
}

void node_proof_free(struct node_proof *proof)
{
    free(proof->bytes);
    *proof = (struct node_proof){0};
}

/* ---- what a proof says */

bool node_proof_output(uint32_t output[RV32_OUTPUT_WORDS], struct td_bytes proof)
{
    struct prv_header header;
    if (!prv_header_decode(&header, proof))
        return false;
    for (uint32_t i = 0; i < CIRCUIT_PUBLICS; i++)
        output[i] = header.publics[i].v;
    if (header.public_count == CIRCUIT_PUBLICS)
        return true;
    bool good = header.public_count == PRV_RISCV_PUBLIC;
    for (uint32_t i = 0; i < RV32_OUTPUT_WORDS && good; i++) {
        good = header.publics[2 * i].v <= UINT16_MAX && header.publics[2 * i + 1].v <= UINT16_MAX;
        output[i] = header.publics[2 * i].v | header.publics[2 * i + 1].v << 16;
    }
    return good;
}
