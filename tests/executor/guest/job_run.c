#include <stdlib.h>

#include <criterion/criterion.h>

#include "tests/executor/block/guest.h"
#include "tests/executor/guest/job.h"

struct job_result job_natively(const struct job *job)
{
    static _Alignas(64) uint8_t memory[EXEC_SECP_BATCH_BYTES];
    struct td_arena arena;
    td_arena_init(&arena, memory, sizeof memory);
    return job_do(job, &arena);
}

struct job_result job_in_the_guest(const struct job *job)
{
    static uint32_t words[1u + sizeof *job / 4u];
    struct job_result result;
    struct guest guest;
    cr_assert_not_null(getenv("TD_GUEST"));
    guest_load(&guest, getenv("TD_GUEST"));
    memcpy(words + 1, job, sizeof *job);
    const struct guest_outcome o = guest_run(&guest, words, sizeof words / 4u, false);
    guest_free(&guest);
    cr_assert_eq(o.stop, RV32_STOP_HALT, "%s at 0x%08x", rv32_stop_text(o.stop), o.pc);
    memcpy(&result, o.output, sizeof result);
    return result;
}
