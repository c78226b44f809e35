#include "services/worker/claim.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/host/mem.h"
#include "base/host/secp.h"
#include "executor/crypto/secp_batch.h"
#include "executor/run.h"

/* The job store takes 512 MiB: fewer than 128 segments, of at most RV32_CLK_END clocks each. */
#define CLAIM_CLK_END (128 * RV32_CLK_END)
#define EXEC_MEMORY ((size_t)2 << 30) /* address space for executing once natively */
#define SIGNATURES_MAX 64u            /* recovered at once, in vector lanes */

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

struct signatures {
    struct exec_secp_batch batch;
    struct td_secp *secp;
    size_t count;
    struct td_secp_signed items[SIGNATURES_MAX];
    uint8_t keys[SIGNATURES_MAX][64]; /* as claimed */
};

static void check_keys(struct signatures *s)
{
    struct td_secp_signer signers[SIGNATURES_MAX];
    (void)td_secp_recover_many(s->secp, NULL, signers, s->items, s->count);
    for (size_t i = 0; i < s->count; i++)
        s->batch.failed |= !signers[i].found || memcmp(signers[i].xy, s->keys[i], 64) != 0;
    s->count = 0;
}

static void add_signature(void *self, const struct td_hash *digest, const uint8_t r[32],
                          const uint8_t s[32], uint32_t parity, const uint8_t key[64])
{
    struct signatures *all = self;
    struct td_secp_signed *item = &all->items[all->count];
    *item = (struct td_secp_signed){.digest = *digest, .parity = parity};
    memcpy(item->r, r, sizeof item->r);
    memcpy(item->s, s, sizeof item->s);
    memcpy(all->keys[all->count], key, 64);
    if (++all->count == SIGNATURES_MAX)
        check_keys(all);
}

enum td_error node_claim_run(struct exec_statement *out, struct td_bytes witness)
{
    const uint32_t *words = (const void *)witness.ptr;
    struct td_arena memory;
    if (!holds_its_length(witness))
        return TD_E_MALFORMED;
    struct signatures s = {.batch = {.pass = add_signature, .self = &s}, .secp = td_secp_new()};
    enum td_error err = s.secp != NULL ? td_mem_arena_new(&memory, EXEC_MEMORY) : TD_E_NOMEM;
    if (err == TD_OK) {
        err = exec_run_with(out, words + 1, words[0] / 4, &memory, &s.batch);
        check_keys(&s);
        err = err == TD_OK && !s.batch.failed ? TD_OK : TD_E_MALFORMED;
        td_mem_arena_free(&memory);
    }
    td_secp_free(s.secp);
    return err;
}
