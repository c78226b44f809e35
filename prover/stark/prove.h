/* The prover: from filled tables to a proof that prv_verify accepts.  [prover]
 *
 *     fixed columns ─prv_program_init─▶ program (key, tree) ─┐
 *     main columns ──────────────────────────────────────────┴─prv_prove─▶ proof
 *
 *     commit main ─▶ fill buses, commit ─▶ quotients, commit ─▶ open at z ─▶ fold ─▶ answer queries
 *
 * 1. At rate 1/2 the low-degree extension is kept, if the arena has room for it (memory.h).
 *    Otherwise it is made coset by coset, hashed and dropped, and made again where it is needed.
 * 2. The same input gives the same bytes, whatever the threads, vector units and memory.
 * 3. No trace is checked here: a wrong one gives a proof that the verifier refuses
 * (prover/air/check.h says what is wrong with it).  Whoever stores a proof verifies it first. */
#pragma once

#include "base/core/arena.h"
#include "base/core/types.h"
#include "base/host/pool.h"
#include "prover/stark/commit.h"

/* Columns of one table, one after the other, rows in natural order. */
struct prv_table {
    uint8_t log_rows; /* or PRV_ABSENT */
    uint32_t *columns;
};

struct prv_program {
    struct prv_key key;
    const uint32_t *values[AIR_CHIPS_MAX]; /* of fixed columns; borrowed from the caller */
    struct prv_commitment fixed;
};

#define PRV_STAGE_LIST(X)                                                                          \
    X(PRV_STAGE_MAIN, "commit to the trace")                                                       \
    X(PRV_STAGE_BUS, "buses")                                                                      \
    X(PRV_STAGE_QUOTIENT, "quotients")                                                             \
    X(PRV_STAGE_OPEN, "openings")                                                                  \
    X(PRV_STAGE_FOLD, "folds")                                                                     \
    X(PRV_STAGE_QUERY, "queries")

#define PRV_STAGE_ENUM(name, text) name,
enum prv_stage { PRV_STAGE_LIST(PRV_STAGE_ENUM) PRV_STAGE_COUNT };
#undef PRV_STAGE_ENUM

const char *prv_stage_text(enum prv_stage stage);

/* How to work. */
struct prv_job {
    struct td_pool *pool;   /* NULL: one thread */
    struct td_arena *arena; /* everything, the proof included; TD_E_NOMEM when it is too small */
    /* Called as a stage begins and while it goes on, part 0 .. parts; NULL: not wanted.  False
     * cancels: TD_E_CANCELLED. */
    bool (*progress)(void *self, enum prv_stage stage, uint32_t part, uint32_t parts);
    void *self;
    /* The main columns may be spent: their room may hold their coefficients, or half of their
     * extension.  Otherwise they stay as they were. */
    bool spends_main;
};

/* Commit to a program's fixed columns; TD_E_RANGE when the machine does not take these heights.
 *
 * fixed  [machine->chip_count], absent where a chip has no fixed column; borrowed for the program's
 *        life */
TD_MUST_CHECK enum td_error prv_program_init(struct prv_program *out,
                                             const struct prv_machine *machine,
                                             const struct prv_set *set,
                                             const struct prv_table *fixed,
                                             const struct prv_job *job);

/* Prove.  Fills *proof with bytes in job->arena.
 *
 * main     [chip_count]; heights of chips with fixed columns are the program's
 * publics  [public_count] */
TD_MUST_CHECK enum td_error prv_prove(struct td_bytes *proof, const struct prv_program *program,
                                      const struct prv_table *main, const struct td_kb *publics,
                                      const struct prv_job *job);
