#include "tests/executor/block/guest.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/core/rng.h"
#include "base/host/mem.h"
#include "executor/guest/guest.h"
#include "executor/rv32/strict.h"
#include "executor/rv32/units.h"

#define ELF_BYTES_MAX ((size_t)16 << 20)

void guest_load(struct guest *g, const char *path)
{
    FILE *f = fopen(path, "rb");
    g->elf = malloc(ELF_BYTES_MAX);
    g->before_slice = NULL;
    g->evm_steps = RV32_EVM_STEPS_MAX;
    TD_ASSERT(f != NULL && g->elf != NULL);
    size_t len = fread(g->elf, 1, ELF_BYTES_MAX, f);
    (void)fclose(f);
    enum rv32_load verdict = rv32_program_decode(&g->program, td_bytes_of(g->elf, len));
    TD_ASSERT(verdict == RV32_LOADED);
}

void guest_free(struct guest *g)
{
    free(g->elf);
}

static size_t top_of(const struct rv32_machine *m)
{
    static const uint8_t ZEROS[4096];
    size_t top = m->ram_bytes - TD_GUEST_STACK_BYTES;
    while (top >= sizeof ZEROS && memcmp(m->ram + top - sizeof ZEROS, ZEROS, sizeof ZEROS) == 0)
        top -= sizeof ZEROS;
    return top;
}

/* A new limit after as few clks as every call fits into; mostly a low one. */
static enum rv32_stop run_at_random(struct rv32_machine *m)
{
    struct td_rng rng;
    td_rng_init(&rng, m->input_bytes);
    do {
        const uint64_t r = td_rng_u64(&rng);
        m->evm_steps_max = (uint32_t)(r % (RV32_EVM_STEPS_MAX + 1)) >> (r >> 62);
    } while (rv32_run(m, m->clk + 1 + RV32_CALL_ROWS_MAX) == RV32_STOP_LIMIT &&
             m->clk < GUEST_CLK_END);
    return m->stop;
}

static enum rv32_stop run(const struct guest *g, struct rv32_machine *m)
{
    if (g->evm_steps == GUEST_RANDOM_STEPS)
        return run_at_random(m);
    m->evm_steps_max = g->evm_steps;
    if (g->before_slice == NULL)
        return rv32_run(m, GUEST_CLK_END);
    for (uint8_t op = 0; rv32_run(m, m->clk + 1 + (op == RV32_ECALL ? RV32_CALL_ROWS_MAX : 0)) ==
                         RV32_STOP_LIMIT;) {
        op = m->code[(m->pc - m->text_address) / 4].op;
        if (op == RV32_ENTER)
            g->before_slice((void *)rv32_memory_at(m, m->x[4] + 4, 4, true));
    }
    return m->stop;
}

struct guest_outcome guest_run(const struct guest *g, const uint32_t *words, size_t count,
                               bool scan)
{
    struct td_arena memory;
    struct rv32_machine m;
    uint32_t *input = malloc(4u * (count + 1u));
    const size_t footprint = rv32_footprint(&g->program, RV32_RAM_BYTES_MAX);
    enum td_error err = td_mem_arena_new(&memory, sizeof(struct rv32_strict) + 16u + footprint);
    TD_ASSERT(err == TD_OK && input != NULL);
    struct rv32_strict *strict = td_arena_get(&memory, sizeof *strict, 16); /* fresh, so zero */
    input[0] = (uint32_t)(4u * count);
    memcpy(input + 1, words, 4u * count);
    err = rv32_init(&m, &g->program, td_arena_get(&memory, footprint, 16), RV32_RAM_BYTES_MAX,
                    (uint8_t *)input, 4u * (count + 1u));
    TD_ASSERT(err == TD_OK);
    rv32_strict_begin(&m, strict, g->program.bss_end, RV32_INPUT_BASE - TD_GUEST_STACK_BYTES);
    TD_ASSERT(strict->forbidden_count == 0); /* also where this run does not get */
    struct guest_outcome o = {.stop = run(g, &m)};
    o.clks = m.clk;
    memcpy(o.links, m.links, sizeof o.links);
    o.pc = m.pc;
    o.user_instructions = m.user_instructions;
    for (uint32_t kind = RV32_LINK_POP; kind <= RV32_LINK_WIDE; kind++)
        o.evm_steps += m.links[kind];
    o.instructions = rv32_instructions(&m);
    o.units = rv32_units(&m);
    o.ram_top = scan ? top_of(&m) : 0;
    memcpy(o.output, m.output, sizeof o.output);
    td_mem_arena_free(&memory);
    free(input);
    return o;
}

struct guest_outcome guest_run_both_forms(const struct guest *g, struct chain *c, bool scan)
{
    size_t count;
    const uint32_t *words = chain_run_words(c, &count);
    const struct exec_statement want = chain_run_statement(c);
    const struct guest_outcome archived = guest_run(g, words, count, scan);
    if (!guest_states(&archived, &want))
        return archived;
    uint32_t *rewritten = chain_run_rewritten(c, &count, true);
    struct guest_outcome o = guest_run(g, rewritten, count, scan);
    free(rewritten);
    if (archived.ram_top > o.ram_top)
        o.ram_top = archived.ram_top;
    if (archived.units > o.units &&
        !td_protocol_has_signature_batches(exec_cursor_version(&c->l.cursor)))
        o.units = archived.units;
    return o;
}

bool guest_refuses(const struct guest_outcome *o)
{
    /* The program traps; a chip refuses a word that is no element, or a point that is none. */
    return o->stop == RV32_STOP_BREAK || o->stop == RV32_STOP_CALL_FIELD ||
           o->stop == RV32_STOP_CALL_POINT;
}

bool guest_states(const struct guest_outcome *o, const struct exec_statement *want)
{
    struct td_p2_digest digest;
    exec_statement_digest(&digest, want);
    return o->stop == RV32_STOP_HALT && memcmp(o->output, digest.e, sizeof o->output) == 0;
}
