/* Linked into a copy of `tandem` by host.py, it leaves a worker the work of a GPU's host.
 *
 * Traces are made as for a device, and each proof is read from the folder $PROOFS in place of being
 * computed. With $PROVE, traces are whole, and a proof that is missing is made and kept there.
 *
 * Each wrapped call prints its thread's CPU time, less that of the wrapped calls within it:
 *
 *     stage|JOB|NAME|NANOSECONDS
 *
 * A job runs twice, and only the second time counts: a worker under load has touched its memory.
 * This file must also compile in the tree of the release that host.py compares with. */
#define _POSIX_C_SOURCE 200809L
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/core/keccak.h"
#include "base/host/file.h"
#include "services/worker/claim.h"
#include "services/worker/graph.h"
#include "services/worker/job.h"
#include "services/worker/run_plan.h"
#include "storage/jobs.h"

#define PROOF_BYTES_MAX ((size_t)64 << 20)

static thread_local uint64_t counted_ns;
static thread_local const char *job_name = "";

static uint64_t uncounted_ns(void)
{
    struct timespec t;
    TD_ASSERT(clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t) == 0);
    return (uint64_t)t.tv_sec * 1000000000u + (uint64_t)t.tv_nsec - counted_ns;
}

static void count(const char *name, uint64_t begun_ns)
{
    const uint64_t ns = uncounted_ns() - begun_ns;
    counted_ns += ns;
    (void)fprintf(stderr, "stage|%s|%s|%" PRIu64 "\n", job_name, name, ns);
}

static bool proves(void)
{
    return getenv("PROVE") != NULL;
}

static uint32_t for_device(uint32_t flags)
{
    return proves() ? flags : flags | PRV_TRACE_NO_CUBES;
}

/* NOLINTBEGIN(bugprone-reserved-identifier, cert-dcl37-c, cert-dcl51-cpp): the linker's names */
#define WRAP(function, name, type, parameters, arguments)                                          \
    typeof(function) __real_##function, __wrap_##function;                                         \
    type __wrap_##function parameters                                                              \
    {                                                                                              \
        const uint64_t begun_ns = uncounted_ns();                                                  \
        const type result = __real_##function arguments;                                           \
        count(name, begun_ns);                                                                     \
        return result;                                                                             \
    }

WRAP(node_prover_init, "loading the guest", enum td_error,
     (struct node_prover * p, struct td_bytes elf, const struct prv_set *set, size_t threads,
      uint64_t memory_bytes, char text[NODE_PROVER_TEXT_BYTES]),
     (p, elf, set, threads, memory_bytes, text))
WRAP(node_claim_run, "executing natively", enum td_error,
     (struct exec_statement * out, struct td_bytes witness), (out, witness))
WRAP(node_run_plan, "planning", enum td_error,
     (const struct node_sink *out, const struct node_aggregator *a, struct td_bytes witness,
      const struct td_hash *after, uint64_t budget_bytes, char text[NODE_PROVER_TEXT_BYTES]),
     (out, a, witness, after, budget_bytes, text))
WRAP(node_graph_add_runs, "job store", enum td_error,
     (struct node_graph * g, struct node_run_failure *failure, struct node_run_source source,
      uint32_t threads, char text[NODE_PROVER_TEXT_BYTES]),
     (g, failure, source, threads, text))
WRAP(store_jobs_input, "job store", enum td_error,
     (struct store_jobs * jobs, uint64_t id, struct td_arena *arena, struct td_bytes *out,
      struct store_error *error),
     (jobs, id, arena, out, error))
WRAP(store_jobs_proof, "job store", enum td_error,
     (struct store_jobs * jobs, uint64_t id, struct td_arena *arena, struct td_bytes *out,
      struct store_error *error),
     (jobs, id, arena, out, error))
WRAP(store_jobs_finish, "job store", enum td_error,
     (struct store_jobs * jobs, uint64_t id, uint32_t attempt, struct td_bytes proof,
      uint64_t now_ms, struct store_error *error),
     (jobs, id, attempt, proof, now_ms, error))
WRAP(prv_verify, "verifying", enum prv_verdict,
     (const struct prv_key *key, const struct td_kb *publics, struct td_bytes proof,
      struct td_arena *scratch),
     (key, publics, proof, scratch))
WRAP(prv_segment_trace, "the segment's log", enum td_error,
     (struct prv_riscv_trace * out, struct prv_riscv_log *log, const struct prv_riscv *machine,
      const struct rv32_program *program, const struct prv_table *fixed,
      const struct prv_segment *segment, struct td_pool *pool, struct td_arena *arena),
     (out, proves() ? log : &(struct prv_riscv_log){}, machine, program, fixed, segment, pool,
      arena))
WRAP(prv_leaf_trace, "the circuit's trace", enum td_error,
     (struct prv_circuit_trace * out, const struct prv_aggregation *a, uint32_t shape,
      const struct prv_key *key, const struct prv_leaf *leaf, struct td_bytes proof,
      struct td_arena *arena, struct td_pool *pool, uint32_t flags),
     (out, a, shape, key, leaf, proof, arena, pool, for_device(flags)))
WRAP(prv_join_trace, "the circuit's trace", enum td_error,
     (struct prv_circuit_trace * out, const struct prv_aggregation *a,
      const struct prv_span_proof *children, uint32_t child_count, struct td_arena *arena,
      struct td_pool *pool, uint32_t flags),
     (out, a, children, child_count, arena, pool, for_device(flags)))
WRAP(prv_last_trace, "the circuit's trace", enum td_error,
     (struct prv_circuit_trace * out, const struct prv_aggregation *a,
      const struct exec_statement *statement, struct td_bytes proof, struct td_arena *arena,
      struct td_pool *pool, uint32_t flags),
     (out, a, statement, proof, arena, pool, for_device(flags)))
WRAP(prv_final_circuit_trace, "the circuit's trace", enum td_error,
     (struct prv_circuit_trace * out, const struct prv_aggregation *a,
      const struct td_p2_digest *digest, struct td_bytes proof, struct td_arena *arena,
      struct td_pool *pool, uint32_t flags),
     (out, a, digest, proof, arena, pool, for_device(flags)))

typeof(node_job_prove) __real_node_job_prove, __wrap_node_job_prove;
typeof(prv_circuit_commit) __real_prv_circuit_commit, __wrap_prv_circuit_commit;
typeof(prv_prove) __real_prv_prove, __wrap_prv_prove;

enum td_error __wrap_node_job_prove(struct node_proof *out, uint32_t *bad_child,
                                    struct node_aggregator *a, const struct node_job *job,
                                    struct td_bytes segment, const struct td_bytes *children,
                                    const struct node_job_watch *watch,
                                    char text[NODE_PROVER_TEXT_BYTES])
{
    enum td_error err = TD_OK;
    *out = (struct node_proof){};
    for (uint32_t round = proves(); round < 2 && err == TD_OK; round++) {
        const uint64_t begun_ns = uncounted_ns();
        job_name = round == 0 ? "cold" : node_job_stage(node_job_kind_of(job->kind));
        node_proof_free(out);
        err = __real_node_job_prove(out, bad_child, a, job, segment, children, watch, text);
        count("the rest", begun_ns);
    }
    job_name = "";
    return err;
}

/* Of a commitment, all but a proof need only the key. */
enum td_error __wrap_prv_circuit_commit(struct prv_program *out, const struct prv_aggregation *a,
                                        uint32_t circuit, const struct prv_job *job)
{
    if (proves())
        return __real_prv_circuit_commit(out, a, circuit, job);
    *out = (struct prv_program){.key = a->keys[circuit]};
    return td_arena_get(job->arena, 1, 1) != NULL ? TD_OK : TD_E_NOMEM;
}

enum td_error __wrap_prv_prove(struct td_bytes *proof, const struct prv_program *program,
                               const struct prv_table *main, const struct td_kb *publics,
                               const struct prv_job *job)
{
    const uint64_t begun_ns = uncounted_ns();
    char path[4096];
    struct td_hash claim;
    size_t len = 0;
    enum td_error err = TD_E_NOTFOUND;

    td_keccak256(&claim, publics, program->key.machine->public_count * sizeof *publics);
    (void)snprintf(path, sizeof path, "%s/%08x-%02x%02x%02x%02x", getenv("PROOFS"),
                   program->key.id.e[0].v, claim.b[0], claim.b[1], claim.b[2], claim.b[3]);
    uint8_t *kept = td_file_read(path, PROOF_BYTES_MAX, &len);
    uint8_t *copy = kept != NULL ? td_arena_get(job->arena, len, 8) : NULL;
    if (copy != NULL) {
        *proof = td_bytes_of(memcpy(copy, kept, len), len);
        err = TD_OK;
    } else if (proves()) {
        err = __real_prv_prove(proof, program, main, publics, job);
        TD_ASSERT(err != TD_OK || td_file_replace(path, 0644, proof, 1) == 0);
    }
    free(kept);
    count("the device", begun_ns);
    return err;
}
/* NOLINTEND(bugprone-reserved-identifier, cert-dcl37-c, cert-dcl51-cpp) */
