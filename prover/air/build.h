/* Describing a chip.  The description runs once and leaves a struct air_chip (air.h); everything
 * that looks at constraints is derived from that.
 *
 *     static void describe_fibonacci(struct air *air)
 *     {
 *         struct air_x a = air_main(air, "a"), b = air_main(air, "b");
 *         air_zero("a follows b", x_mul(air_transition(air), x_sub(air_next(a), b)));
 *         …
 *     }
 *
 * 1. Equal expressions become one; constants fold; what nothing uses is dropped.
 * 2. A description is part of the program: its mistakes (a degree above the limit, too many
 *    columns) are bugs and abort.
 * 3. No allocation: everything lies in the arenas given to air_build. */
#pragma once

#include "base/core/arena.h"
#include "prover/air/air.h"

#define AIR_BUILD_BYTES (UINT32_C(8) << 20)

struct air;

/* An expression; passed by value. */
struct air_x {
    struct air *air;
    uint32_t node;
};

/* ---- values */

struct air_x air_fixed(struct air *air, const char *name);
struct air_x air_main(struct air *air, const char *name);
/* The same column in the next row; `column` is a fixed or main column. */
struct air_x air_next(struct air_x column);
struct air_x air_constant(struct air *air, uint32_t v); /* v < p */
struct air_x air_public(struct air *air, uint32_t index);
struct air_x air_first(struct air *air);
struct air_x air_last(struct air *air);
/* Not a flag but a factor, for constraints that hold on every row but the last; nothing that is
 * said may have it. */
struct air_x air_transition(struct air *air);

struct air_x x_add(struct air_x a, struct air_x b);
struct air_x x_sub(struct air_x a, struct air_x b);
struct air_x x_mul(struct air_x a, struct air_x b);
/* With a constant < p. */
struct air_x x_plus(struct air_x a, uint32_t c);
struct air_x x_minus(struct air_x a, uint32_t c);
struct air_x x_times(struct air_x a, uint32_t c);
struct air_x x_not(struct air_x a); /* 1 - a */

/* ---- statements */

/* x = 0 on every row.  The name, shortened to fit, is what a failed check prints. */
void air_zero(const char *name, struct air_x x);
/* a = b on every row. */
void air_equal(const char *name, struct air_x a, struct air_x b);
/* x is 0 or 1. */
void air_boolean(const char *name, struct air_x x);

/* Put `multiplicity` copies of (bus, tuple) on the bus; a receiver puts the negative.  length <=
 * AIR_TUPLE_MAX. */
void air_say(struct air *air, uint32_t bus, struct air_x multiplicity, const struct air_x *tuple,
             uint32_t length);

/* ---- the chip */

/* Run `describe` and compile what it said.
 *
 * out        filled; everything it points to lies in `arena`
 * tuple_max  the longest tuple of any chip of the machine
 * scratch    AIR_BUILD_BYTES, given back before returning; zeroed as it is used
 * arena      keeps the chip: about 350 KiB for the widest */
void air_build(struct air_chip *out, const char *name, void (*describe)(struct air *air),
               uint32_t tuple_max, struct td_arena *scratch, struct td_arena *arena);
