#include "tests/executor/guest/job.h"

#include "base/core/keccak.h"
#include "executor/tx/tx_internal.h"

static void check_claims(struct job_result *out, const struct job *job, struct td_arena *arena)
{
    struct exec_secp_batch *b = exec_secp_batch_new(arena);
    const struct job_claim *c = job->claims;
    while (out->added < job->count &&
           exec_secp_batch_add(b, &c->digest, c->r, c->s, c->parity, &c->claim))
        out->added++, c++;
    out->holds = out->added == job->count && exec_secp_batch_check(b);
    for (size_t at = 0; job->sought[0] != 0 && at + sizeof job->sought <= arena->used; at += 4)
        out->found |= memcmp(arena->base + at, job->sought, sizeof job->sought) == 0;
}

static void absorb_sums(struct td_keccak *k, const struct exec_u256 *a, const struct exec_u256 *b)
{
    for (uint32_t subtracts = 0; subtracts < 2; subtracts++) {
        bool (*const op)(struct exec_u256 *, const struct exec_u256 *, const struct exec_u256 *) =
            subtracts ? exec_u256_sub : exec_u256_add;
        struct exec_u256 out[] = {{{7}}, *a, *b, *a};
        const bool carries[] = {op(&out[0], a, b), op(&out[1], &out[1], b), op(&out[2], a, &out[2]),
                                op(&out[3], &out[3], &out[3])};
        td_keccak_update(k, out, sizeof out);
        td_keccak_update(k, carries, sizeof carries);
    }
}

static void absorb_gas(struct td_keccak *k, const uint8_t bytes[JOB_BYTES])
{
    struct exec_tx tx = {.type = 2};
    uint64_t gas[2];
    for (uint32_t first = 0; first < 4; first++) {
        for (uint32_t len = 0; first + len <= JOB_BYTES; len++) {
            tx.data = td_bytes_of(bytes + first, len);
            exec_tx_gas(&tx, &gas[0], &gas[1]);
            td_keccak_update(k, gas, sizeof gas);
        }
    }
}

struct job_result job_do(const struct job *job, struct td_arena *arena)
{
    struct job_result out = {.digest = {{0}}};
    struct td_keccak k;
    if (job->kind == JOB_CLAIMS) {
        check_claims(&out, job, arena);
        return out;
    }
    td_keccak_init(&k);
    if (job->kind == JOB_ZEROS)
        absorb_gas(&k, job->bytes);
    for (uint32_t i = 0; job->kind == JOB_SUMS && i < job->count; i++)
        for (uint32_t j = 0; j < job->count; j++)
            absorb_sums(&k, &job->numbers[i], &job->numbers[j]);
    td_keccak_final(&k, &out.digest);
    return out;
}

#if !__STDC_HOSTED__
#include "executor/guest/guest.h"

/* A word before the job aligns it. */
void td_guest_main(uint32_t output[TD_GUEST_OUTPUT_WORDS])
{
    struct td_arena arena;
    size_t bytes;
    uint8_t *memory = td_guest_memory(&bytes);
    td_arena_init(&arena, memory, bytes);
    const struct job_result result = job_do((const void *)(td_guest_input().ptr + 4), &arena);
    memcpy(output, &result, sizeof result);
    output[TD_GUEST_OUTPUT_WORDS - 1u] = 0;
}
#endif
