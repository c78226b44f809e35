#include "executor/rv32/points.h"

#include "base/core/memory.h"
#include "executor/crypto/words.h"
#include "executor/rv32/calls.h"

#define WORDS 8u
#define POINT_BYTES 64u
/* Between two calls of a row.  While calls wait, every access takes the loop's slow way. */
#define ACCESSES_MAX 16u

static bool is_canonical(const uint32_t point[2 * WORDS])
{
    /* 2^256 - 2^32 - 977 (SEC 2, secp256k1) */
    static const uint32_t PRIME[WORDS] = {0xFFFFFC2F, 0xFFFFFFFE, ~0u, ~0u, ~0u, ~0u, ~0u, ~0u};
    uint32_t unused[WORDS];
    if (point[WORDS - 1] != PRIME[WORDS - 1] && point[2 * WORDS - 1] != PRIME[WORDS - 1])
        return true;
    return exec_words_subtract(unused, point, PRIME, WORDS) &&
           exec_words_subtract(unused, point + WORDS, PRIME, WORDS);
}

enum rv32_points_fault rv32_points_refused(uint32_t number, const uint32_t p[16],
                                           const uint32_t q[16])
{
    if (!is_canonical(p))
        return RV32_POINTS_FIRST;
    if (number == TD_CHIP_SECP_DOUBLE)
        return exec_words_length(p + WORDS, WORDS) > 0 ? RV32_POINTS_NONE : RV32_POINTS_FIRST;
    return is_canonical(q) && memcmp(p, q, WORDS * sizeof *p) != 0 ? RV32_POINTS_NONE
                                                                   : RV32_POINTS_SECOND;
}

void rv32_points_begin(struct rv32_machine *m, struct rv32_points *points,
                       const struct rv32_watch *w)
{
    points->count = 0;
    points->watch = w;
    m->points = points;
}

void rv32_points_end(struct rv32_machine *m)
{
    if (rv32_points_wait(m))
        rv32_points_settle(m);
    m->points = NULL;
}

static void put_result(struct rv32_machine *m, const struct rv32_watch *w, uint32_t address,
                       const struct td_secp_operands *step)
{
    memcpy(rv32_memory_at(m, address, POINT_BYTES, true), step->p, POINT_BYTES);
    memcpy(m->slope, step->slope, sizeof m->slope);
    if (w != NULL && w->points != NULL)
        w->points(w->self, m);
}

void rv32_points_settle(struct rv32_machine *m)
{
    struct rv32_points *w = m->points;
    td_secp_steps(w->steps, w->count);
    for (uint32_t i = 0; i < w->count; i++)
        put_result(m, w->watch, w->addresses[i], &w->steps[i]);
    w->count = 0;
}

void rv32_points_step(struct rv32_machine *m, const struct rv32_watch *watch,
                      const struct td_secp_operands *step)
{
    struct rv32_points *w = m->points;
    const uint32_t address = m->x[10];
    if (w == NULL) {
        struct td_secp_operands own = *step;
        td_secp_steps(&own, 1);
        put_result(m, watch, address, &own);
        return;
    }
    if (w->count == 0 || address < w->low)
        w->low = address;
    if (w->count == 0 || address + POINT_BYTES > w->high)
        w->high = address + POINT_BYTES;
    w->accesses = 0;
    w->addresses[w->count] = address;
    w->steps[w->count++] = *step;
}

/* Whether a point at this address may overlap a result. */
static bool is_near(const struct rv32_points *w, uint32_t address)
{
    return address < w->high && address + POINT_BYTES > w->low;
}

static bool overlaps(const struct rv32_points *w, uint32_t address)
{
    bool any = false;
    for (uint32_t i = 0; i < w->count; i++)
        any |= address - w->addresses[i] + (POINT_BYTES - 1) < 2 * POINT_BYTES - 1;
    return any;
}

void rv32_points_before_access(struct rv32_machine *m, uint32_t address)
{
    struct rv32_points *w = m->points;
    if ((address >= w->low && address < w->high) || ++w->accesses > ACCESSES_MAX)
        rv32_points_settle(m);
}

void rv32_points_before_call(struct rv32_machine *m)
{
    const struct rv32_points *w = m->points;
    if (!rv32_call_has_points(m->x[17]) || w->count == TD_SECP_STEPS_MAX || overlaps(w, m->x[10]) ||
        is_near(w, m->x[11]) || is_near(w, rv32_points_y2_address(m)))
        rv32_points_settle(m);
}
