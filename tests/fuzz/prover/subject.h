/* What the targets here attack: the key of a small machine with all that a machine may have (tables
 * of two heights, fixed columns, buses, the verifier's own words), and proofs that hold. */
#pragma once

#include "base/core/assert.h"
#include "base/host/mem.h"
#include "prover/stark/verify.h"
#include "prover/stark/wire.h"
#include "tests/prover/samples.h"

struct subject {
    struct sample sample;
    struct prv_program program;
    struct td_bytes proof; /* when asked for */
    struct td_arena arena, scratch;
};

static inline void subject_init(struct subject *s, uint32_t set, uint32_t steps, bool proven)
{
    struct prv_job job = {.arena = &s->arena};
    sample_walk(&s->sample, 7, steps);
    TD_ASSERT(td_mem_arena_new(&s->arena, (size_t)1 << 30) == TD_OK);
    TD_ASSERT(td_mem_arena_new(&s->scratch, PRV_VERIFY_BYTES) == TD_OK);
    enum td_error err =
        prv_program_init(&s->program, &s->sample.machine, prv_set_get(set), s->sample.fixed, &job);
    TD_ASSERT(err == TD_OK);
    if (proven)
        err = prv_prove(&s->proof, &s->program, s->sample.main, s->sample.publics, &job);
    TD_ASSERT(err == TD_OK);
}

static inline enum prv_verdict subject_verify(struct subject *s, struct td_bytes proof)
{
    return prv_verify(&s->program.key, s->sample.publics, proof, &s->scratch);
}
