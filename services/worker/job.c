#include "services/worker/job.h"

#include <string.h>

#include "prover/segment/encoding.h"
#include "services/worker/wrapper.h"

_Static_assert(sizeof(struct node_job) == sizeof(uint32_t) * (7 * TD_P2_DIGEST + 3 * 8 + 4),
               "words, no padding");

const char *node_job_stage(enum node_job_kind kind)
{
    switch (kind) {
    case NODE_JOB_RUN:
    case NODE_JOB_SEGMENT:
        return "execution";
    case NODE_JOB_JOIN:
        return "join";
    case NODE_JOB_LAST:
        return "last join";
    case NODE_JOB_FINAL:
        return "for L1";
    case NODE_JOB_WRAP:
        return "wrap";
    }
    return "?";
}

static bool ends_are_canonical(const struct node_job *job)
{
    bool good = true;
    for (uint32_t i = 0; i <= PRV_JOIN_CHILDREN; i++) {
        for (uint32_t k = 0; k < TD_P2_DIGEST; k++)
            good = good && job->ends[i].e[k].v < TD_KB_P;
    }
    return good;
}

bool node_job_decode(struct node_job *out, struct td_bytes *segment,
                     const struct node_aggregator *a, uint32_t stored_kind, struct td_bytes input)
{
    if (input.len < sizeof *out)
        return false;
    memcpy(out, input.ptr, sizeof *out);
    *segment = td_bytes_of(input.ptr + sizeof *out, input.len - sizeof *out);
    if (out->kind != (stored_kind & ~NODE_JOB_GUEST_4) || !ends_are_canonical(out) ||
        memcmp(&out->whitelist, &a->circuits.whitelist, sizeof out->whitelist) != 0 ||
        memcmp(&out->program, &a->program, sizeof out->program) != 0)
        return false;
    switch (node_job_kind_of(stored_kind)) {
    case NODE_JOB_SEGMENT:
        return out->need_count == 0 && out->shape < a->circuits.params.shape_count &&
               out->first <= 1;
    case NODE_JOB_JOIN:
        return out->need_count >= 2 && out->need_count <= PRV_JOIN_CHILDREN && segment->len == 0;
    case NODE_JOB_LAST:
    case NODE_JOB_FINAL:
        return out->need_count == 1 && segment->len == 0;
    case NODE_JOB_WRAP:
        return out->need_count == 1 && input.len == sizeof(struct node_wrap_job);
    case NODE_JOB_RUN:
        break;
    }
    return false;
}

/* ---- claims */

static uint32_t circuit_of(const struct node_job *job)
{
    enum node_job_kind kind = node_job_kind_of(job->kind);
    return kind == NODE_JOB_SEGMENT ? job->shape
           : kind == NODE_JOB_JOIN  ? PRV_CIRCUIT_JOIN
           : kind == NODE_JOB_LAST  ? PRV_CIRCUIT_LAST
           : kind == NODE_JOB_WRAP  ? PRV_CIRCUIT_OUTER
                                    : PRV_CIRCUIT_FINAL;
}

static struct prv_span span_of(const struct node_job *job, uint32_t from, uint32_t to)
{
    return (struct prv_span){job->whitelist, job->program, job->chain, job->ends[from],
                             job->ends[to]};
}

struct exec_statement node_job_statement(const struct node_job *job)
{
    return (struct exec_statement){job->whitelist, job->program, job->chain, job->before,
                                   job->after};
}

enum prv_verdict node_job_verify(const struct node_aggregator *a, const struct node_job *job,
                                 struct td_bytes segment, struct td_bytes proof)
{
    const uint32_t circuit = circuit_of(job);
    struct td_p2_digest claim;
    if (circuit >= PRV_CIRCUIT_LAST) {
        const struct exec_statement statement = node_job_statement(job);
        exec_statement_digest(&claim, &statement);
    } else {
        const struct prv_span span =
            span_of(job, 0, circuit == PRV_CIRCUIT_JOIN ? job->need_count : 1);
        prv_span_digest(&claim, &span);
    }
    if (circuit == PRV_CIRCUIT_OUTER)
        return wrap_verify((const struct plonk_key *)segment.ptr, &claim, proof);
    return node_proof_verify(&a->circuits.keys[circuit], claim.e, proof);
}

/* ---- proofs */

static bool leads_as_claimed(const struct node_aggregator *a, const struct node_job *job,
                             const struct prv_leaf *leaf, const struct node_proof *segment)
{
    struct prv_span span;
    const struct prv_aggregation_params *params = &a->circuits.params;
    return (params->packed_set != NULL ||
            memcmp(segment->log_rows, params->shapes[job->shape], PRV_TABLE_COUNT) == 0) &&
           prv_span_of_leaf(&span, &job->whitelist, &a->prover->key.key.id, leaf) == NULL &&
           td_p2_digest_eq(&span.from, &job->ends[0]) && td_p2_digest_eq(&span.to, &job->ends[1]);
}

static enum td_error prove_segment(struct node_proof *out, struct node_aggregator *a,
                                   const struct node_job *job, struct td_bytes segment,
                                   const struct node_job_watch *watch,
                                   char text[NODE_PROVER_TEXT_BYTES])
{
    const struct node_prover *prover = a->prover;
    const uint64_t bytes = prv_segment_bytes_to_prove(&prover->riscv.machine, segment);
    struct node_proof own;
    uint32_t bad_child;
    /* That figure has the guest's key in it, which is there already. */
    const struct node_room room =
        node_aggregator_room(a, bytes > prover->keep.peak ? bytes - prover->keep.peak : 0);
    enum td_error err = node_prover_prove_segment(&own, prover, segment, &room, &watch->step, text);
    const struct node_circuit_input in = {.circuit = job->shape,
                                          .leaf = {prover->image_root, job->chain, job->before,
                                                   job->after, job->first == 1, own.publics},
                                          .children = {{.proof = {own.bytes, own.len}}},
                                          .child_count = 1,
                                          .is_verified = true,
                                          .tape = &own.tape};
    if (err == TD_OK && !leads_as_claimed(a, job, &in.leaf, &own)) {
        snprintf(text, NODE_PROVER_TEXT_BYTES, "its segment does not lead where the job says");
        err = TD_E_MALFORMED;
    }
    if (err == TD_OK && watch->segment_done != NULL)
        watch->segment_done(watch->step.self, &own);
    if (err == TD_OK)
        err = node_aggregator_prove(out, &bad_child, a, &in, &watch->step, text);
    out->cycles = own.cycles;
    out->gpu.counts.proofs += own.gpu.counts.proofs;
    out->gpu.counts.failures += own.gpu.counts.failures;
    out->gpu.counts.fallbacks += own.gpu.counts.fallbacks;
    node_proof_free(&own);
    return err == TD_E_SIGNATURE ? TD_E_CORRUPT : err; /* the child was made here */
}

enum td_error node_job_prove(struct node_proof *out, uint32_t *bad_child, struct node_aggregator *a,
                             const struct node_job *job, struct td_bytes segment,
                             const struct td_bytes *children, const struct node_job_watch *watch,
                             char text[NODE_PROVER_TEXT_BYTES])
{
    struct node_circuit_input in = {.circuit = circuit_of(job),
                                    .statement = node_job_statement(job),
                                    .child_count = job->need_count};
    *out = (struct node_proof){0};
    if (node_job_kind_of(job->kind) == NODE_JOB_SEGMENT)
        return prove_segment(out, a, job, segment, watch, text);
    for (uint32_t i = 0; i < job->need_count; i++)
        in.children[i] = (struct prv_span_proof){span_of(job, i, i + 1), children[i]};
    *bad_child = 0;
    if (in.circuit == PRV_CIRCUIT_OUTER)
        return node_wrap_prove(out, a, (const struct plonk_key *)segment.ptr, &in, &watch->step,
                               text);
    return node_aggregator_prove(out, bad_child, a, &in, &watch->step, text);
}
