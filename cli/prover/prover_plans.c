/* The blocks that `tandem prover bench` only plans: a full one of transfers, and loops whose native
 * units are dear.  Units leave out padding, so a loop that fills one table alone costs most. */
#include <string.h>
#include <time.h>

#include "base/core/assert.h"
#include "cli/devtools/sample.h"
#include "cli/prover/prover_bench.h"

#define BLOCK_TRANSFERS (30000000u / PROVER_BENCH_TRANSFER_GAS)
/* A loop gets more gas until it has this many units: three segments or more. */
#define LOOP_UNITS 12000000u
#define LOOP_GAS_MIN 100000u
#define LOOP_GAS_MAX (1u << 24)
#define UNROLLED 32u

/* STATICCALL of a precompile with the first `bytes` of memory. */
#define PRECOMPILE(address, bytes) "5f5f61" bytes "5f60" address "5afa50"

/* EVM code, in hex.  The first is for comparison: its tables are filled as by ordinary contracts.
 */
static const struct loop {
    const char *name, *setup, *body;
} LOOPS[PROVER_BENCH_LOOPS] = {
    {"ADD", "5f195f19", "8101"},
    {"EXP", "600219", "80800a50"},
    {"scattered MSTORE", "5f5f621fffe052", "61042001621fffff16808052"},
    {"SHA-256", "", PRECOMPILE("02", "1000")},
    {"ECRECOVER", "5f195f52601b60205260016040525f1960021c606052", PRECOMPILE("01", "0080")},
    {"BN254 addition", "60015f52600260205260016040526002606052", PRECOMPILE("06", "0080")},
};

static enum td_error plan(struct prover_block *out, const struct node_prover *p,
                          struct td_bytes witness, char text[NODE_PROVER_TEXT_BYTES])
{
    struct prv_planned planned = {.halted = false};
    struct prv_planner *planner;
    const clock_t begun = clock();
    enum td_error err = node_prover_plan(&planner, p, witness, p->memory_bytes, text);
    while (err == TD_OK && !planned.halted &&
           (err = node_prover_plan_next(planner, &planned, text)) == TD_OK) {
        /* In a loop that never ends, no segment is the last, short one. */
        if (planned.halted && out->units > 0 && out->segments > 0) {
            out->units = out->units * out->cells_used / (out->cells_used + planned.cells_used);
            break;
        }
        out->segments++;
        out->cells += planned.cells;
        out->cells_used += planned.cells_used;
    }
    prv_planner_free(planner);
    out->plan_seconds = (double)(clock() - begun) / CLOCKS_PER_SEC;
    return err;
}

static enum td_error run_loop(struct td_bytes *witness, uint64_t *units, const struct loop *loop,
                              struct td_arena *arena)
{
    char code[1024];
    TD_ASSERT(strlen(loop->setup) + UNROLLED * strlen(loop->body) + 16u < sizeof code);
    size_t len = (size_t)snprintf(code, sizeof code, "0x%s5b", loop->setup);
    for (uint32_t i = 0; i < UNROLLED; i++)
        len += (size_t)snprintf(code + len, sizeof code - len, "%s", loop->body);
    (void)snprintf(code + len, sizeof code - len, "61%04zx56", strlen(loop->setup) / 2u);
    enum td_error err = TD_OK;
    *units = 0;
    for (uint32_t gas = LOOP_GAS_MIN; err == TD_OK && *units < LOOP_UNITS && gas <= LOOP_GAS_MAX;
         gas += gas / 4u) {
        td_arena_reset(arena);
        err = node_sample_call(witness, units, code, gas, arena);
    }
    return err;
}

enum td_error prover_bench_plan(struct prover_figures *f, const struct node_prover *p,
                                struct td_arena *arena, char text[NODE_PROVER_TEXT_BYTES])
{
    struct td_bytes witness;
    text[0] = '\0';
    td_arena_reset(arena);
    f->block.transfers = BLOCK_TRANSFERS;
    enum td_error err =
        node_sample_runs(&witness, 1, BLOCK_TRANSFERS, prover_sample_version(p), arena);
    if (err == TD_OK)
        err = plan(&f->block, p, witness, text);
    for (uint32_t i = 0; i < PROVER_BENCH_LOOPS && err == TD_OK; i++) {
        f->loops[i].name = LOOPS[i].name;
        err = run_loop(&witness, &f->loops[i].units, &LOOPS[i], arena);
        if (err == TD_OK)
            err = plan(&f->loops[i], p, witness, text);
    }
    if (err != TD_OK && text[0] == '\0')
        (void)snprintf(text, NODE_PROVER_TEXT_BYTES, "%s", td_error_text(err));
    return err;
}
