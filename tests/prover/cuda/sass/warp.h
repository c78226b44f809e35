/* The interpreter's state, which its files share.  Sets of lanes are masks. */
#pragma once

#include "tests/prover/cuda/sass/machine.h"

#define SASS_WARPS_MAX 32u
#define SASS_SHARED_BYTES_MAX (48u << 10)
#define SASS_BANK_0_BYTES_MAX 8192u
#define FOR_LANES(lane) for (uint32_t lane = 0; (lane) < SASS_LANES; (lane)++)

/* A uniform register has its value in every lane. */
struct sass_warp {
    _Alignas(64) uint32_t registers[SASS_REGISTERS][SASS_LANES];
    uint32_t predicates[SASS_NOT], next[SASS_LANES];
    uint32_t alive, at_barrier, reconverging;
    uint32_t diverged[16];     /* the lanes that each convergence barrier waits for */
    uint64_t cycle, boards[8]; /* when each scoreboard is released */
};

/* Who is running. */
extern struct sass_place {
    const struct sass_launch *launch;
    struct sass_warp *warp;
    uint32_t instruction, lane;
} sass_now;

/* Ends the launch with that violation. */
_Noreturn void sass_refuse(const char *format, ...) __attribute__((format(printf, 1, 2)));

static inline uint32_t sass_predicate(const struct sass_warp *w, uint8_t number)
{
    return number >= SASS_NOT ? ~w->predicates[number - SASS_NOT] : w->predicates[number];
}

/* Returns a register and the next one as one number. */
static inline uint64_t sass_pair(const struct sass_warp *w, uint32_t number, uint32_t lane)
{
    return number == SASS_ZERO
               ? 0
               : w->registers[number][lane] | (uint64_t)w->registers[number + 1u][lane] << 32;
}

/* ---- arithmetic.c */

/* Returns the operand's value for each lane, in a register or in `room`. */
const uint32_t *sass_values(const struct sass_warp *w, const struct sass_operand *o,
                            uint32_t room[SASS_LANES]);
/* Executes an instruction that touches only registers. */
void sass_compute(struct sass_warp *w, const struct sass_instruction *i, uint32_t lanes);

/* ---- memory.c */

/* Prepare for a launch; for its next block; and for what follows a barrier of that block. */
void sass_memory_launch(void);
void sass_memory_block(void);
void sass_memory_barrier(void);
/* Returns the place of a constant of so many bytes. */
const void *sass_constant(const struct sass_warp *w, const struct sass_operand *o, uint32_t lane,
                          uint32_t bytes);
/* Executes a load, store or atomic operation, and returns its latency in cycles. */
uint32_t sass_transfer(struct sass_warp *w, const struct sass_instruction *i, uint32_t lanes);
