#define _DEFAULT_SOURCE
#include "services/worker/aggregator.h"

#include <inttypes.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/host/mem.h"
#include "prover/stark/memory.h"
#include "services/worker/mappings.h"

enum td_error node_aggregator_init(struct node_aggregator *a, const struct node_prover *prover)
{
    *a = (struct node_aggregator){.prover = prover, .lock = PTHREAD_MUTEX_INITIALIZER};
    enum td_error err = td_mem_arena_new(&a->keep, PRV_AGGREGATION_BYTES);
    if (err == TD_OK)
        err = prv_aggregation_init(&a->circuits, &prover->riscv.machine, &a->keep);
    if (err != TD_OK)
        td_mem_arena_free(&a->keep);
    prv_program_digest(&a->program, &prover->key.key.id, &prover->image_root);
    return err;
}

void node_aggregator_free(struct node_aggregator *a)
{
    for (uint32_t i = 0; i < PRV_CIRCUIT_COUNT && a->prover != NULL; i++)
        node_mapping_free(a->prover->gpu, &a->commitments[i].memory);
    td_mem_arena_free(&a->keep);
}

/* ---- commitments; under the lock */

/* Whether those that remain leave so many bytes of the limit. */
static bool evict(struct node_aggregator *a, uint64_t bytes)
{
    for (;;) {
        struct node_commitment *oldest = NULL;
        uint64_t held = a->prover->keep.peak;
        for (uint32_t i = 0; i < PRV_CIRCUIT_COUNT; i++) {
            struct node_commitment *c = &a->commitments[i];
            held += c->memory.used;
            if (c->memory.used > 0 && c->users == 0 &&
                (oldest == NULL || c->last_use < oldest->last_use))
                oldest = c;
        }
        if (held + bytes <= a->prover->memory_bytes)
            return true;
        if (oldest == NULL)
            return false;
        node_mapping_free(a->prover->gpu, &oldest->memory);
    }
}

/* For a proof of arena_bytes, and other_bytes beside it.  The arena keeps the pages of the largest
 * proof so far; they are cheaper to get back than a commitment. */
static void make_room(struct node_aggregator *a, uint64_t arena_bytes, uint64_t other_bytes)
{
    uint64_t held = a->prover->keep.peak + other_bytes;
    (void)evict(a, arena_bytes + other_bytes);
    for (uint32_t i = 0; i < PRV_CIRCUIT_COUNT; i++)
        held += a->commitments[i].memory.used;
    if (held + a->resident_bytes > a->prover->memory_bytes) {
        node_prover_rest();
        a->resident_bytes = 0;
    }
    if (arena_bytes > a->resident_bytes)
        a->resident_bytes = arena_bytes;
}

void node_aggregator_make_room(struct node_aggregator *a, uint64_t bytes)
{
    pthread_mutex_lock(&a->lock);
    make_room(a, bytes, 0);
    pthread_mutex_unlock(&a->lock);
}

static void on_cpu_proof(void *a, uint64_t bytes)
{
    node_aggregator_make_room(a, bytes);
}

struct node_room node_aggregator_room(struct node_aggregator *a, uint64_t bytes)
{
    return (struct node_room){on_cpu_proof, a, bytes};
}

/* Pages behind what the arena holds go back to the system. */
static void trim(const struct td_arena *arena)
{
    const size_t page = (size_t)sysconf(_SC_PAGESIZE);
    const size_t kept = (arena->used + page - 1) / page * page;
    if (kept < arena->cap)
        madvise(arena->base + kept, arena->cap - kept, MADV_DONTNEED);
}

static enum td_error commit(struct node_aggregator *a, uint32_t circuit,
                            char text[NODE_PROVER_TEXT_BYTES])
{
    struct node_commitment *c = &a->commitments[circuit];
    enum td_error err = td_mem_arena_new(&c->memory, a->prover->memory_bytes);
    if (err == TD_OK) {
        td_mem_arena_dense(&c->memory);
        err = prv_circuit_commit(&c->program, &a->circuits, circuit,
                                 &(struct prv_job){.pool = a->prover->pool, .arena = &c->memory});
    }
    if (err == TD_OK) {
        trim(&c->memory);
        return TD_OK;
    }
    td_mem_arena_free(&c->memory);
    if (err == TD_E_NOMEM) {
        snprintf(text, NODE_PROVER_TEXT_BYTES,
                 "%" PRIu64
                 " MiB are too little for this circuit; allow more with prover.mem_limit",
                 a->prover->memory_bytes >> 20);
        return err;
    }
    snprintf(text, NODE_PROVER_TEXT_BYTES,
             "circuit %" PRIu32 " does not have its checked-in key (%s): after a change of the "
             "tables, run `make keys`",
             circuit, td_error_text(err));
    return TD_E_RANGE;
}

/* On success the commitment has one more user.  *cpu_bytes: what its proof takes on the CPU. */
static enum td_error acquire(struct node_aggregator *a, uint64_t *cpu_bytes, uint32_t circuit,
                             char text[NODE_PROVER_TEXT_BYTES])
{
    const struct prv_key *key = &a->circuits.keys[circuit];
    struct node_commitment *c = &a->commitments[circuit];
    struct prv_memory need = {0};
    enum td_error err = TD_OK;
    if (key->machine == NULL ||
        !prv_memory_of(&need, key->machine, key->set, key->fixed_log_rows)) {
        snprintf(text, NODE_PROVER_TEXT_BYTES, "there is no circuit %" PRIu32, circuit);
        return TD_E_RANGE;
    }
    const size_t building = prv_circuit_bytes(&a->circuits, circuit);
    const size_t proving = need.tables + need.fast;
    *cpu_bytes = proving > building ? proving : building;
    pthread_mutex_lock(&a->lock);
    c->users++;
    c->last_use = ++a->uses;
    if (c->memory.used == 0) {
        make_room(a, 0, building + need.program);
        err = commit(a, circuit, text);
    }
    if (err != TD_OK)
        c->users--;
    pthread_mutex_unlock(&a->lock);
    return err;
}

/* ---- proving */

struct tracing {
    const struct node_aggregator *a;
    const struct node_circuit_input *in;
    struct prv_circuit_trace made;
};

static enum td_error fill(struct tracing *t, const struct prv_job *job, uint32_t flags)
{
    const struct prv_aggregation *circuits = &t->a->circuits;
    const struct node_circuit_input *in = t->in;
    const struct td_bytes child = in->children[0].proof;
    struct td_p2_digest digest;
    if (in->circuit == PRV_CIRCUIT_JOIN)
        return prv_join_trace(&t->made, circuits, in->children, in->child_count, job->arena,
                              job->pool, flags);
    if (in->circuit == PRV_CIRCUIT_LAST)
        return prv_last_trace(&t->made, circuits, &in->statement, child, job->arena, job->pool,
                              flags);
    if (in->circuit < PRV_CIRCUIT_FINAL) {
        struct prv_key key = t->a->prover->key.key;
        key.tape = in->tape;
        return prv_leaf_trace(&t->made, circuits, in->circuit, &key, &in->leaf, child, job->arena,
                              job->pool, flags);
    }
    exec_statement_digest(&digest, &in->statement);
    return prv_final_circuit_trace(&t->made, circuits, &digest, child, job->arena, job->pool,
                                   flags);
}

static enum td_error trace(void *self, struct node_trace *out, const struct prv_job *job,
                           bool for_gpu, char text[NODE_PROVER_TEXT_BYTES])
{
    struct tracing *t = self;
    enum td_error err = fill(
        t, job, (for_gpu ? PRV_TRACE_NO_CUBES : 0) | (t->in->is_verified ? PRV_TRACE_VERIFIED : 0));
    out->lacks_cubes = for_gpu;
    if (err != TD_OK) {
        snprintf(text, NODE_PROVER_TEXT_BYTES, "%s",
                 t->made.why != NULL ? t->made.why : td_error_text(err));
        return err;
    }
    memcpy(out->publics, t->made.publics.e, sizeof t->made.publics.e);
    for (uint32_t i = 0; i < CIRCUIT_TABLES; i++) {
        out->main[i] = t->made.main[i];
        out->rows[i] = t->made.rows[i];
    }
    return TD_OK;
}

enum td_error node_aggregator_prove(struct node_proof *out, uint32_t *bad_child,
                                    struct node_aggregator *a, const struct node_circuit_input *in,
                                    const struct node_prover_watch *watch,
                                    char text[NODE_PROVER_TEXT_BYTES])
{
    struct node_commitment *c = &a->commitments[in->circuit];
    struct tracing t = {.a = a, .in = in};
    uint64_t cpu_bytes;
    *out = (struct node_proof){0};
    enum td_error err = acquire(a, &cpu_bytes, in->circuit, text);
    if (err != TD_OK)
        return err;
    const struct node_task task = {.program = &c->program,
                                   .trace = trace,
                                   .self = &t,
                                   .room = node_aggregator_room(a, cpu_bytes),
                                   .cpu_only = in->circuit == PRV_CIRCUIT_OUTER,
                                   .beside_bytes = a->prover->keep.peak + c->memory.used};
    err = node_prover_prove_task(out, a->prover, &task, watch, text);
    *bad_child = t.made.bad_child;
    for (uint32_t i = 0; i < RV32_OUTPUT_WORDS; i++)
        out->output[i] = t.made.publics.e[i].v;
    pthread_mutex_lock(&a->lock);
    c->users--;
    pthread_mutex_unlock(&a->lock);
    return err;
}
