/* The table that keeps the registers' times recent.  [prover]
 *
 * An access to a register reaches back at most 2^16 in time.  So at the times 2^16 k + 2, which no
 * instruction uses for a register, each register is taken from MEM and put back as it was.  Row
 * REGISTERS k + r of a trace does that for register r. */
#pragma once

#include "prover/machine/cpu.h"

#define REFRESH_LOG_PERIOD 16u

enum prv_refresh_column {
    REFRESH_ON,
    REFRESH_REGISTER,
    REFRESH_PERIOD, /* k */
    REFRESH_BEFORE,
    REFRESH_VALUE,
    REFRESH_COLUMNS = REFRESH_VALUE + 2
};

/* A row; its place tells register and period. */
struct prv_refresh {
    uint32_t before, value;
};

static inline uint32_t prv_refresh_time(uint32_t period)
{
    return (period << REFRESH_LOG_PERIOD) + 2;
}

/* Rows of a segment that runs for so many clocks. */
static inline uint64_t prv_refresh_rows(uint64_t clocks)
{
    return REGISTERS * ((clocks >> (REFRESH_LOG_PERIOD - 2)) + 1);
}

void prv_describe_refresh(struct air *air);

/* The first `count` rows; columns lie `stride` apart and are zero before. */
void prv_refresh_fill(uint32_t *cells, size_t stride, const struct prv_refresh *rows,
                      uint32_t count);
