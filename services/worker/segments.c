/* The part of prover.h about segments and whole runs. */
#include <inttypes.h>
#include <stdlib.h>

#include "base/host/mem.h"
#include "chain/batch/runs.h"
#include "prover/segment/chain.h"
#include "prover/segment/encoding.h"
#include "prover/stark/memory.h"
#include "services/worker/prover.h"

/* ---- planning */

enum td_error node_prover_plan(struct prv_planner **out, const struct node_prover *p,
                               struct td_bytes input, uint64_t budget_bytes,
                               char text[NODE_PROVER_TEXT_BYTES])
{
    const struct prv_plan_options options = {.budget_bytes = budget_bytes,
                                             .clk_end = NODE_PROVER_CLK_END};
    /* What is no run goes to the guest as it is, and is refused there. */
    struct td_bytes run = {.ptr = NULL};
    enum td_error err = p->knows_version_4 ? node_runs_rewrite(&run, input) : TD_E_CORRUPT;
    *out = NULL;
    if (err != TD_E_NOMEM)
        err = prv_planner_new(out, &p->riscv.machine, &p->program, err == TD_OK ? run : input,
                              &options);
    free((void *)(uintptr_t)run.ptr);
    if (err == TD_E_LIMIT) {
        snprintf(text, NODE_PROVER_TEXT_BYTES,
                 "%" PRIu64
                 " MiB are too little for any segment; prover.mem_limit should be %" PRIu64
                 " GiB or more",
                 budget_bytes >> 20, PRV_BUDGET_BYTES_MIN >> 30);
        return TD_E_NOMEM;
    }
    if (err == TD_E_RANGE)
        snprintf(text, NODE_PROVER_TEXT_BYTES,
                 "an input has whole words and at most %" PRIu32 " MiB; this one has %zu bytes",
                 RV32_INPUT_BYTES_MAX >> 20, input.len);
    else if (err != TD_OK)
        snprintf(text, NODE_PROVER_TEXT_BYTES, "the system gives no memory to plan the run");
    return err;
}

enum td_error node_prover_plan_next(struct prv_planner *planner, struct prv_planned *out,
                                    char text[NODE_PROVER_TEXT_BYTES])
{
    const struct rv32_machine *m = prv_planner_machine(planner);
    enum td_error err = prv_planner_next(planner, out);
    if (err == TD_E_LIMIT) {
        snprintf(text, NODE_PROVER_TEXT_BYTES,
                 "no segment within prover.mem_limit holds the instruction at pc 0x%08" PRIx32
                 "; from %" PRIu64 " GiB on there always is one",
                 m->pc, PRV_BUDGET_BYTES_MIN >> 30);
        return TD_E_NOMEM;
    }
    if (err != TD_OK && m->stop == RV32_STOP_LIMIT)
        snprintf(text, NODE_PROVER_TEXT_BYTES,
                 "the program does not halt within %" PRIu64 " cycles; it is at pc 0x%08" PRIx32,
                 m->clk, m->pc);
    else if (err != TD_OK)
        snprintf(text, NODE_PROVER_TEXT_BYTES,
                 "the program does not halt: %s, 0x%08" PRIx32 " at pc 0x%08" PRIx32
                 "; `tandem guest run` names the place",
                 rv32_stop_text(m->stop), m->fault, m->pc);
    return err;
}

/* ---- one segment */

struct tracing {
    const struct node_prover *p;
    struct prv_segment segment;
    struct prv_riscv_trace trace;
    struct prv_riscv_log log;
};

static enum td_error trace_segment(void *self, struct node_trace *out, const struct prv_job *job,
                                   bool for_gpu, char text[NODE_PROVER_TEXT_BYTES])
{
    struct tracing *t = self;
    struct prv_riscv_log *log = for_gpu ? &t->log : NULL;

    enum td_error err = prv_segment_trace(&t->trace, log, &t->p->riscv, &t->p->program, t->p->fixed,
                                          &t->segment, job->pool, job->arena);
    if (err != TD_OK) {
        snprintf(text, NODE_PROVER_TEXT_BYTES, "not a segment of this program: %s", t->trace.text);
        return err == TD_E_NOMEM ? err : TD_E_MALFORMED;
    }
    memcpy(out->main, t->trace.main, sizeof t->trace.main);
    memcpy(out->publics, t->trace.publics, sizeof t->trace.publics);
    memcpy(out->rows, t->trace.rows, sizeof t->trace.rows);
    out->log = log;
    return TD_OK;
}

/* What prv_catalogue_bytes counts beside the proof's arena. */
static uint64_t beside_bytes(const struct prv_machine *machine, const uint8_t *log_rows)
{
    const struct prv_set *set = prv_machine_set(machine);
    struct prv_memory m;
    if (!prv_memory_of(&m, machine, set, log_rows))
        return 0;
    return prv_catalogue_bytes(machine, log_rows) - (m.tables + m.fast);
}

enum td_error node_prover_prove_segment(struct node_proof *out, const struct node_prover *p,
                                        struct td_bytes segment, const struct node_room *room,
                                        const struct node_prover_watch *watch,
                                        char text[NODE_PROVER_TEXT_BYTES])
{
    struct tracing t = {.p = p};
    struct node_task task = {
        .program = &p->key, .trace = trace_segment, .self = &t, .keeps_tape = true};
    struct td_arena arena;
    const char *why = "";
    uint32_t shape;

    *out = (struct node_proof){0};
    enum td_error err = td_mem_arena_new(&arena, segment.len + 1);
    if (err == TD_OK)
        err = prv_segment_decode(&t.segment, &shape, &why, segment, &arena);
    if (err == TD_OK && prv_segment_bytes_to_prove(&p->riscv.machine, segment) == 0) {
        err = TD_E_MALFORMED;
        why = "its shape is impossible on this program's machine";
    }
    if (err == TD_OK) {
        task.beside_bytes = beside_bytes(&p->riscv.machine, t.segment.log_rows);
        task.room = room != NULL ? *room : (struct node_room){0};
        err = node_prover_prove_task(out, p, &task, watch, text);
        out->segments = 1;
        out->cycles = t.segment.clocks;
        memcpy(out->output, t.trace.output, sizeof out->output);
    } else {
        snprintf(text, NODE_PROVER_TEXT_BYTES, "the segment cannot be read: %s",
                 err == TD_E_MALFORMED ? why : td_error_text(err));
    }
    td_mem_arena_free(&arena);
    return err;
}

/* ---- whole runs */

/* A first pass, at a thousandth of the cost of proving: a trap shows before any proof is made. */
static enum td_error count_segments(uint32_t *count, const struct node_prover *p,
                                    struct td_bytes input, const struct node_prover_watch *watch,
                                    char text[NODE_PROVER_TEXT_BYTES])
{
    struct prv_planner *planner;
    struct prv_planned planned = {.halted = false};
    enum td_error err = node_prover_plan(&planner, p, input, p->memory_bytes, text);

    for (*count = 0; err == TD_OK && !planned.halted; ++*count) {
        if (watch == NULL || watch->step == NULL ||
            watch->step(watch->self, NODE_PROVER_EXECUTE, 0, 1)) {
            err = node_prover_plan_next(planner, &planned, text);
        } else {
            err = TD_E_CANCELLED;
            snprintf(text, NODE_PROVER_TEXT_BYTES, "%s", td_error_text(err));
        }
    }
    prv_planner_free(planner);
    return err;
}

static void add_gpu(struct gpu_outcome *sum, const struct gpu_outcome *one)
{
    sum->counts.proofs += one->counts.proofs;
    sum->counts.failures += one->counts.failures;
    sum->counts.fallbacks += one->counts.fallbacks;
    if (one->counts.failures + one->counts.fallbacks > 0)
        memcpy(sum->text, one->text, sizeof sum->text);
    sum->verify_ns += one->verify_ns;
    sum->peak_bytes = one->peak_bytes > sum->peak_bytes ? one->peak_bytes : sum->peak_bytes;
    for (uint32_t s = 0; s < PRV_STAGE_COUNT; s++)
        sum->traffic_bytes[s] += one->traffic_bytes[s];
}

void node_proof_add(struct node_proof *sum, const struct node_proof *one)
{
    if (sum->cells == 0) {
        memcpy(sum->rows, one->rows, sizeof sum->rows);
        memcpy(sum->log_rows, one->log_rows, sizeof sum->log_rows);
    }
    memcpy(sum->output, one->output, sizeof sum->output);
    memcpy(sum->publics, one->publics, sizeof sum->publics);
    sum->len += one->len;
    sum->segments += one->segments;
    sum->cycles += one->cycles;
    sum->cells += one->cells;
    sum->cells_used += one->cells_used;
    for (uint32_t s = 0; s < NODE_PROVER_STEPS; s++)
        sum->seconds[s] += one->seconds[s];
    sum->peak_bytes = one->peak_bytes > sum->peak_bytes ? one->peak_bytes : sum->peak_bytes;
    add_gpu(&sum->gpu, &one->gpu);
}

static enum td_error prove_planned(struct node_proof *sum, const struct node_prover *p,
                                   const struct prv_planned *planned, const struct node_sink *sink,
                                   const struct node_prover_watch *watch,
                                   char text[NODE_PROVER_TEXT_BYTES])
{
    struct node_proof proof;
    enum td_error err = node_prover_prove_segment(&proof, p, planned->bytes, NULL, watch, text);
    uint32_t len = (uint32_t)proof.len;

    if (err == TD_OK && memcmp(proof.publics, planned->publics, sizeof planned->publics) != 0) {
        snprintf(text, NODE_PROVER_TEXT_BYTES,
                 "segment %" PRIu32 " does not end as planned: this machine's memory or this "
                 "program is faulty",
                 planned->index + 1);
        err = TD_E_CORRUPT;
    }
    if (err == TD_OK)
        err = sink->write(sink->self, td_bytes_of(&len, sizeof len), text);
    if (err == TD_OK)
        err = sink->write(sink->self, td_bytes_of(proof.bytes, proof.len), text);
    node_proof_add(sum, &proof);
    sum->len += sizeof len;
    node_proof_free(&proof);
    return err;
}

enum td_error node_prover_prove_to(struct node_proof *out, const struct node_prover *p,
                                   struct td_bytes input, const struct node_sink *sink,
                                   const struct node_prover_watch *watch,
                                   char text[NODE_PROVER_TEXT_BYTES])
{
    uint8_t header[PRV_RUN_HEADER_BYTES];
    struct prv_planner *planner = NULL;
    struct prv_planned planned;
    uint32_t count;

    *out = (struct node_proof){.len = sizeof header};
    enum td_error err = count_segments(&count, p, input, watch, text);
    prv_run_header_encode(header, count);
    if (err == TD_OK)
        err = sink->write(sink->self, td_bytes_of(header, sizeof header), text);
    if (err == TD_OK)
        err = node_prover_plan(&planner, p, input, p->memory_bytes, text);
    for (uint32_t i = 0; i < count && err == TD_OK; i++) {
        if (sink->segment != NULL)
            sink->segment(sink->self, i, count);
        err = node_prover_plan_next(planner, &planned, text);
        if (err == TD_OK)
            err = prove_planned(out, p, &planned, sink, watch, text);
    }
    prv_planner_free(planner);
    return err;
}

struct buffer {
    uint8_t *bytes;
    size_t len;
};

static enum td_error append(void *self, struct td_bytes bytes, char text[NODE_PROVER_TEXT_BYTES])
{
    struct buffer *b = self;
    uint8_t *more = realloc(b->bytes, b->len + bytes.len);
    if (more == NULL) {
        snprintf(text, NODE_PROVER_TEXT_BYTES, "no memory for %zu MiB of proofs",
                 (b->len + bytes.len) >> 20);
        return TD_E_NOMEM;
    }
    memcpy(more + b->len, bytes.ptr, bytes.len);
    *b = (struct buffer){more, b->len + bytes.len};
    return TD_OK;
}

enum td_error node_prover_prove(struct node_proof *out, const struct node_prover *p,
                                struct td_bytes input, const struct node_prover_watch *watch,
                                char text[NODE_PROVER_TEXT_BYTES])
{
    struct buffer b = {0};
    enum td_error err = node_prover_prove_to(
        out, p, input, &(struct node_sink){.write = append, .self = &b}, watch, text);
    if (err == TD_OK)
        out->bytes = b.bytes;
    else
        free(b.bytes);
    return err;
}

/* ---- verifying */

bool node_prover_verify_run(struct prv_chain_result *out, const struct node_prover *p,
                            struct td_bytes file)
{
    struct td_arena scratch;
    *out = (struct prv_chain_result){.verdict = PRV_CHAIN_PROOF, .proof = PRV_NO_MEMORY};
    bool valid = td_mem_arena_new(&scratch, PRV_VERIFY_BYTES) == TD_OK &&
                 prv_chain_verify(out, &p->key.key, &p->image_root, file, &scratch);
    td_mem_arena_free(&scratch);
    return valid;
}

enum prv_verdict node_prover_verify(const struct node_prover *p,
                                    const uint32_t output[RV32_OUTPUT_WORDS], struct td_bytes file)
{
    struct prv_chain_result result;
    if (node_prover_verify_run(&result, p, file))
        return memcmp(result.output, output, sizeof result.output) == 0 ? PRV_VALID
                                                                        : PRV_OTHER_PUBLIC;
    if (result.verdict == PRV_CHAIN_NOT_A_RUN || result.verdict == PRV_CHAIN_LENGTH)
        return PRV_NOT_A_PROOF;
    return result.verdict == PRV_CHAIN_PROOF ? result.proof : PRV_OTHER_PUBLIC;
}

bool node_proof_output(uint32_t output[RV32_OUTPUT_WORDS], struct td_bytes proof)
{
    struct prv_header header;
    uint32_t segments;
    if (prv_run_inspect(&header, &segments, proof))
        return header.public_count == PRV_PUBLIC_COUNT &&
               prv_output_of_limbs(output, header.publics + PRV_PUBLIC_OUTPUT);
    if (!prv_header_decode(&header, proof))
        return false;
    for (uint32_t i = 0; i < RV32_OUTPUT_WORDS; i++)
        output[i] = header.publics[i].v;
    return header.public_count == RV32_OUTPUT_WORDS;
}
