#include "services/worker/claim.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/host/mem.h"
#include "executor/run.h"

/* The job store takes 512 MiB: fewer than 128 segments, of at most RV32_CLK_END clocks each. */
#define CLAIM_CLK_END (128 * RV32_CLK_END)
#define EXEC_MEMORY ((size_t)2 << 30) /* address space for executing once natively */

static enum td_error run(uint32_t output[RV32_OUTPUT_WORDS], const struct rv32_program *program,
                         struct td_bytes input, struct td_arena *scratch,
                         char text[NODE_PROVER_TEXT_BYTES])
{
    struct rv32_machine m;
    size_t footprint = rv32_footprint(program, RV32_RAM_BYTES_MAX);
    void *memory = td_arena_get(scratch, footprint, 64);
    uint8_t *own = td_arena_get(scratch, input.len, 64); /* a guest may write there */
    TD_ASSERT(memory != NULL && own != NULL);
    if (input.len > 0)
        memcpy(own, input.ptr, input.len);
    enum td_error err = rv32_init(&m, program, memory, RV32_RAM_BYTES_MAX, own, input.len);
    if (err != TD_OK) {
        snprintf(text, NODE_PROVER_TEXT_BYTES, "no input for this program");
        return err;
    }
    enum rv32_stop stop = rv32_run(&m, CLAIM_CLK_END);
    if (stop != RV32_STOP_HALT) {
        snprintf(text, NODE_PROVER_TEXT_BYTES, "the program does not halt: %s, at pc 0x%08" PRIx32,
                 rv32_stop_text(stop), m.pc);
        return TD_E_MALFORMED;
    }
    memcpy(output, m.output, sizeof m.output);
    return TD_OK;
}

enum td_error node_claim_guest(uint32_t output[RV32_OUTPUT_WORDS],
                               const struct rv32_program *program, struct td_bytes input,
                               char text[NODE_PROVER_TEXT_BYTES])
{
    struct td_arena scratch;
    size_t room = rv32_footprint(program, RV32_RAM_BYTES_MAX) + input.len + 4096;
    snprintf(text, NODE_PROVER_TEXT_BYTES, "no memory to run the program");
    if (td_mem_arena_new(&scratch, room) != TD_OK)
        return TD_E_NOMEM;
    enum td_error err = run(output, program, input, &scratch, text);
    td_mem_arena_free(&scratch);
    return err;
}

static bool holds_its_length(struct td_bytes witness)
{
    const uint32_t *words = (const void *)witness.ptr;
    return witness.len >= 4 && witness.len % 4 == 0 && words[0] % 4 == 0 && words[0] < witness.len;
}

enum td_error node_claim_start(struct exec_statement *out, struct td_bytes witness)
{
    const uint32_t *words = (const void *)witness.ptr;
    struct exec_run_start start;
    size_t start_words;
    if (!holds_its_length(witness) ||
        exec_run_get_start(&start, &start_words, words + 1, words[0] / 4) != TD_OK)
        return TD_E_MALFORMED;
    *out = (struct exec_statement){.whitelist = start.whitelist, .program = start.program};
    exec_chain_digest_for(&out->chain, &start.chain, &start.beneficiary);
    exec_point_digest(&out->before, &start.cursor, &start.batch);
    return TD_OK;
}

enum td_error node_claim_run(struct exec_statement *out, struct td_bytes witness)
{
    const uint32_t *words = (const void *)witness.ptr;
    struct td_arena memory;
    if (!holds_its_length(witness))
        return TD_E_MALFORMED;
    if (td_mem_arena_new(&memory, EXEC_MEMORY) != TD_OK)
        return TD_E_NOMEM;
    enum td_error err = exec_run(out, words + 1, words[0] / 4, &memory);
    td_mem_arena_free(&memory);
    return err == TD_OK ? TD_OK : TD_E_MALFORMED;
}
