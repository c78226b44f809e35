/* The proven program in the emulator, for tests that compare it with the native run.  Every run
 * is strict (executor/rv32/strict.h). */
#pragma once

#include "executor/rv32/machine.h"
#include "tests/executor/block/chain.h"

#define GUEST_RANDOM_STEPS UINT32_MAX
#define GUEST_CLK_END (UINT64_C(1) << 34) /* a longer run stops with RV32_STOP_LIMIT */

struct guest {
    struct rv32_program program;
    uint8_t *elf;
    /* Or NULL.  Before each `enter`: it may change the limit, as a prover can. */
    void (*before_slice)(uint32_t *limit);
    uint32_t evm_steps; /* that a call of evm_run may take; guest_load allows all */
};

struct guest_outcome {
    enum rv32_stop stop;
    uint32_t pc;
    uint32_t output[RV32_OUTPUT_WORDS]; /* after RV32_STOP_HALT */
    uint64_t clks, instructions;
    uint64_t links[RV32_LINK_KINDS];
    uint64_t user_instructions, evm_steps;
    uint64_t units; /* rv32_units */
    size_t ram_top; /* with `scan`: bytes of RAM up to the last one below the stack that is not 0 */
};

void guest_load(struct guest *g, const char *path);
void guest_free(struct guest *g);
struct guest_outcome guest_run(const struct guest *g, const uint32_t *words, size_t count,
                               bool scan);
/* Runs the chain's run as the archive has it, and rewritten with a batch of signatures.  Returns
 * an outcome that lacks the chain's statement if there is one.  Otherwise `ram_top` is the greater
 * of the two, and so are the units, except that version 4's prices are for rewritten runs alone. */
struct guest_outcome guest_run_both_forms(const struct guest *g, struct chain *c, bool scan);
/* Did it stop as on a false input, rather than by a fault of its own? */
bool guest_refuses(const struct guest_outcome *o);
/* Did it halt, with the digest of this statement? */
bool guest_states(const struct guest_outcome *o, const struct exec_statement *want);
