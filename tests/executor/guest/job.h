/* Calls of single functions of the executor, on inputs that no block need produce.  job.c is
 * compiled both natively and for the proof machine, and the structures have the same layout on
 * both. */
#pragma once

#include "executor/crypto/secp_batch.h"
#include "executor/u256.h"

#define JOB_CLAIMS_MAX (2u * EXEC_SECP_BATCH_CLAIMS + 8u)
#define JOB_NUMBERS_MAX 32u
#define JOB_BYTES 320u

enum job_kind {
    JOB_CLAIMS, /* adds the claims to a batch until one fails, and otherwise checks the batch */
    JOB_SUMS,   /* adds and subtracts each pair of numbers, also in place of either operand */
    JOB_ZEROS   /* finds the intrinsic gas of the bytes, from each alignment and to each length */
};

struct job_claim {
    struct td_hash digest;
    uint8_t r[32], s[32];
    uint32_t parity;
    struct exec_secp_claim claim;
};

struct job {
    uint32_t kind, count;
    uint32_t sought[5]; /* with JOB_CLAIMS */
    uint32_t padding;
    union {
        struct job_claim claims[JOB_CLAIMS_MAX];
        struct exec_u256 numbers[JOB_NUMBERS_MAX];
        uint8_t bytes[JOB_BYTES];
    };
};

struct job_result {
    union {
        struct {
            uint32_t added; /* before the first failure */
            uint32_t holds;
            uint32_t found; /* the batch's memory ends up with the words `sought` in it */
        };
        struct td_hash digest; /* of all results of another kind of job */
    };
};

/* Does the job in this program.  `arena` has room for a batch. */
struct job_result job_do(const struct job *job, struct td_arena *arena);

/* These two are in job_run.c.  The guest, which TD_GUEST names, must halt. */
struct job_result job_natively(const struct job *job);
struct job_result job_in_the_guest(const struct job *job);
