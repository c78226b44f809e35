#include "services/worker/wrapper.h"

#include <stdlib.h>
#include <string.h>

#include "storage/jobs.h"

struct wrapping {
    struct node_aggregator *a;
    const struct node_setup *setup;
    const struct prv_job *job;
    struct plonk_key key;
    struct td_p2_digest statement;
    struct node_proof outer;
    struct wrap_file file;
    uint32_t rows;
};

uint32_t node_wrap_capability(enum plonk_ceremony ceremony)
{
    return UINT32_C(1) << (STORE_JOB_CAPABILITY_SHIFT + ceremony);
}

bool node_wrap_fits(const struct node_prover *prover)
{
    return prover->keep.peak + WRAP_ARENA_BYTES <= prover->memory_bytes;
}

static bool report(void *self, uint32_t done, uint32_t all)
{
    const struct prv_job *job = ((struct wrapping *)self)->job;
    return job->progress(job->self, PRV_STAGE_QUOTIENT, done, all);
}

static enum td_error make_wrap(struct wrapping *w, struct plonk_job job,
                               char text[NODE_SETUP_TEXT_BYTES])
{
    struct plonk_setup powers;
    struct plonk_table table;
    enum td_error err = node_setup_load(&powers, w->setup, &job.work, text);
    if (err != TD_OK)
        return err;
    job.setup = &powers;
    wrap_file_init(&w->file, &w->key, &w->statement);
    err = wrap_table_of(&table, &w->rows, &w->a->circuits.keys[PRV_CIRCUIT_OUTER], &w->statement,
                        td_bytes_of(w->outer.bytes, w->outer.len), job.work.arena);
    if (err == TD_OK)
        err = plonk_prove(&w->file.proof, &w->key, &w->statement, &table, &job);
    if (err == TD_OK &&
        wrap_verify(&w->key, &w->statement, td_bytes_of(&w->file, sizeof w->file)) != PRV_VALID)
        err = TD_E_CORRUPT;
    snprintf(text, NODE_SETUP_TEXT_BYTES, "%s",
             err == TD_E_CORRUPT
                 ? "the wrap made here is wrong: this machine's memory or this program is faulty"
                 : td_error_text(err));
    return err;
}

/* Before there is a proof of set O, the key; then the wrap. */
static enum td_error step(void *self, struct node_trace *trace, const struct prv_job *job,
                          bool for_gpu, char text[NODE_PROVER_TEXT_BYTES])
{
    struct wrapping *w = self;
    const struct plonk_job own = {
        .work = {prv_path_best(), job->pool, job->arena}, .progress = report, .self = w};
    char why[NODE_SETUP_TEXT_BYTES] = "";
    (void)trace;
    (void)for_gpu;
    w->job = job;
    const enum td_error err = w->outer.bytes == NULL
                                  ? node_setup_derive_key(&w->key, w->setup, &own, why)
                                  : make_wrap(w, own, why);
    why[strcspn(why, "\n")] = '\0';
    snprintf(text, NODE_PROVER_TEXT_BYTES, "%.239s", why);
    return err == TD_E_NOTFOUND ? TD_E_IO : err; /* a lost file counts against this worker */
}

static enum td_error run(struct node_proof *out, struct wrapping *w,
                         const struct node_prover_watch *watch, char text[NODE_PROVER_TEXT_BYTES])
{
    const struct node_task task = {
        .trace = step, .self = w, .beside_bytes = w->a->prover->keep.peak, .cpu_only = true};
    node_aggregator_make_room(w->a, WRAP_ARENA_BYTES);
    return node_prover_prove_task(out, w->a->prover, &task, watch, text);
}

static enum td_error check_key(struct wrapping *w, const struct plonk_key *key,
                               const struct node_prover_watch *watch,
                               char text[NODE_PROVER_TEXT_BYTES])
{
    static const struct node_setup DEVELOPMENT = {.ceremony = PLONK_DEVELOPMENT};
    const enum plonk_ceremony ceremony = plonk_ceremony_of(key->tau);
    struct node_proof figures;
    w->setup =
        w->a->setup != NULL && w->a->setup->path[0] != '\0' && w->a->setup->ceremony == ceremony
            ? w->a->setup
            : &DEVELOPMENT;
    const enum td_error err =
        node_setup_known_key(&w->key, w->setup) ? TD_OK : run(&figures, w, watch, text);
    if (err != TD_OK || memcmp(&w->key, key, sizeof *key) == 0)
        return err;
    snprintf(text, NODE_PROVER_TEXT_BYTES,
             "L1 has another wrap key than this worker (`tandem prover keys --wrap`)");
    return TD_E_RANGE;
}

enum td_error node_wrap_prove(struct node_proof *out, struct node_aggregator *a,
                              const struct plonk_key *key, const struct node_circuit_input *in,
                              const struct node_prover_watch *watch,
                              char text[NODE_PROVER_TEXT_BYTES])
{
    struct wrapping w = {.a = a};
    uint32_t bad_child;
    TD_ASSERT(in->circuit == PRV_CIRCUIT_OUTER);
    exec_statement_digest(&w.statement, &in->statement);
    enum td_error err = check_key(&w, key, watch, text);
    if (err == TD_OK)
        err = node_aggregator_prove(&w.outer, &bad_child, a, in, watch, text);
    if (err == TD_OK)
        err = run(out, &w, watch, text);
    if (err == TD_OK) {
        /* The smaller proof takes the room of the larger. */
        TD_ASSERT(w.outer.len >= sizeof w.file);
        out->bytes = memcpy(w.outer.bytes, &w.file, sizeof w.file);
        out->len = sizeof w.file;
        w.outer.bytes = NULL;
        out->cells = w.outer.cells + ((uint64_t)(PLONK_COLUMNS - PLONK_FIXED) << WRAP_LOG_ROWS);
        out->cells_used = w.outer.cells_used + (uint64_t)(PLONK_COLUMNS - PLONK_FIXED) * w.rows;
        memcpy(out->output, w.outer.output, sizeof out->output);
        for (size_t i = 0; i < NODE_PROVER_STEPS; i++)
            out->seconds[i] += w.outer.seconds[i];
    }
    node_proof_free(&w.outer);
    return err;
}
