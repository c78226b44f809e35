/* The operands of the calls on points of secp256k1 (calls.h), for the emulator and the prover. */
#pragma once

#include "executor/rv32/machine.h"

/* Which point makes a call trap. */
enum rv32_points_fault { RV32_POINTS_NONE, RV32_POINTS_FIRST, RV32_POINTS_SECOND };

/* Where the y of the second point lies, for the call that m is about to run. */
static inline uint32_t rv32_points_y2_address(const struct rv32_machine *m)
{
    return m->x[17] >= TD_CHIP_SECP_ADD_XY ? m->x[12] : m->x[11] + 32u;
}

/* p, q: x and y, eight words each.  A doubling does not read q. */
enum rv32_points_fault rv32_points_refused(uint32_t number, const uint32_t p[16],
                                           const uint32_t q[16]);

/* Calls on points that were accepted and whose results are not yet in memory. A call costs an
 * inversion, and a batch of signatures makes a dozen in a row on different buckets, which then
 * share one. Whatever may read or write such a result settles them all first, and so does the end
 * of a run. */
struct rv32_points {
    uint32_t count;
    uint32_t low, high;             /* of the results' addresses */
    uint32_t accesses;              /* since the latest call */
    const struct rv32_watch *watch; /* or NULL */
    uint32_t addresses[TD_SECP_STEPS_MAX];
    struct td_secp_operands steps[TD_SECP_STEPS_MAX];
};

/* From here to rv32_points_end, m puts its calls on points off. */
void rv32_points_begin(struct rv32_machine *m, struct rv32_points *points,
                       const struct rv32_watch *w);
void rv32_points_end(struct rv32_machine *m);

static inline bool rv32_points_wait(const struct rv32_machine *m)
{
    return m->points != NULL && m->points->count > 0;
}

/* Perform the accepted call that m is at, or put it off. */
void rv32_points_step(struct rv32_machine *m, const struct rv32_watch *w,
                      const struct td_secp_operands *step);

/* While some wait: before a load or store, before any call, and before all else that uses memory.
 */
void rv32_points_before_access(struct rv32_machine *m, uint32_t address);
void rv32_points_before_call(struct rv32_machine *m);
void rv32_points_settle(struct rv32_machine *m);
