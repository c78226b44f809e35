/* tandem-guest: the program that proofs of execution are about.  Its input is a run of blocks
 * [run.h], its nine words the digest of what it states about them.
 *
 * Whatever is wrong with the input, there is then nothing to prove: the program stops in a trap. */
#include "executor/crypto/secp_batch.h"
#include "executor/evm/run_codes.h"
#include "executor/guest/guest.h"
#include "executor/run.h"

/* No block of version 2 lacks RAM or input.  RAM is the 496 MiB below the input, less stack and
 * bss. Who cuts runs closes them at 64 MiB of input, so one block more must fit too, and
 * what exec_run_rewrite adds: less than 10 MiB. */
_Static_assert(EXEC_BLOCK_FRAME_BYTES + EXEC_BLOCK_METER_MAX + EXEC_RUN_CODES_BYTES +
                       EXEC_SECP_BATCH_BYTES + 2u * EXEC_CHUNK_BYTES + TD_GUEST_STACK_BYTES +
                       (16u << 20) <=
                   496u << 20,
               "frames and all that the memory meter counts fit RAM");
_Static_assert(EXEC_BLOCK_METER_MAX + (75u << 20) <= TD_GUEST_INPUT_BYTES_MAX, "a witness fits");

void td_guest_main(uint32_t output[TD_GUEST_OUTPUT_WORDS])
{
    struct td_bytes in = td_guest_input();
    struct exec_statement statement;
    struct td_p2_digest digest;
    struct td_arena memory;
    size_t bytes;
    uint8_t *free_memory = td_guest_memory(&bytes);
    td_arena_init(&memory, free_memory, bytes);
    if (in.len % 4u != 0 ||
        exec_run(&statement, (const uint32_t *)(const void *)in.ptr, in.len / 4u, &memory) != TD_OK)
        __builtin_trap();
    exec_statement_digest(&digest, &statement);
    for (size_t i = 0; i < TD_GUEST_OUTPUT_WORDS; i++)
        output[i] = digest.e[i].v;
}
