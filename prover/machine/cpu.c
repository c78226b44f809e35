#include "prover/machine/cpu.h"

#define LOG_INVERSES 10u

uint32_t prv_row_inverse(uint32_t a)
{
    static thread_local struct {
        uint32_t of, is; /* the inverse of 0 is 0 */
    } known[1u << LOG_INVERSES];
    const uint32_t slot = a * UINT32_C(0x9E3779B1) >> (32 - LOG_INVERSES);
    if (known[slot].of != a) {
        known[slot].of = a;
        known[slot].is = td_kb_inv((struct td_kb){a}).v;
    }
    return known[slot].is;
}

#include "base/core/assert.h"

struct air_x x_shift_down(struct air_x x, uint32_t bits)
{
    return x_times(x, td_kb_inv((struct td_kb){.v = UINT32_C(1) << bits}).v);
}

struct air_x word_value(struct word w)
{
    return x_add(w.lo, x_times(w.hi, 1u << 16));
}

void air_mains(struct air *air, struct air_x *out, const char *const *names, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        TD_ASSERT(names[i] != NULL);
        out[i] = air_main(air, names[i]);
    }
}

static struct air_x negative(struct air_x x)
{
    return x_sub(air_constant(x.air, 0), x);
}

void say_range(struct air_x on, enum prv_bus bus, struct air_x x)
{
    air_say(on.air, bus, on, &x, 1);
}

void say_pair(struct air_x on, struct air_x x, struct air_x y)
{
    air_say(on.air, BUS_PAIR, on, (struct air_x[]){x, y}, 2);
}

struct air_x say_sum(struct air_x on, struct word base, struct air_x offset)
{
    say_range(on, BUS_U16, x_times(base.hi, 3));
    return x_add(word_value(base), offset);
}

void say_register(struct air_x on, struct air_x number, struct air_x ts, struct air_x then,
                  struct word before, struct word after)
{
    say_move(on, SPACE_REGISTERS, number, ts, then, before, after);
    say_range(on, BUS_U16, x_minus(x_sub(ts, then), 1));
}

void say_move(struct air_x on, enum prv_space space, struct air_x address, struct air_x ts,
              struct air_x then, struct word before, struct word after)
{
    struct air_x where = air_constant(on.air, space);
    if (space == SPACE_REGISTERS)
        address = x_times(address, 4);
    air_say(on.air, BUS_MEM, negative(on),
            (struct air_x[]){where, address, then, before.lo, before.hi}, 5);
    air_say(on.air, BUS_MEM, on, (struct air_x[]){where, address, ts, after.lo, after.hi}, 5);
}

void say_gap(struct air_x on, struct air_x ts, const struct air_x *columns)
{
    struct air_x then = columns[0], gap = columns[1];
    /* ts - then - 1 is below 2^29, so then < ts. */
    say_range(on, BUS_U16, gap);
    say_range(on, BUS_U13, x_shift_down(x_sub(x_minus(x_sub(ts, then), 1), gap), 16));
}

void say_access(struct air_x on, enum prv_space space, struct air_x address, struct air_x ts,
                const struct air_x *columns, struct word before, struct word after)
{
    say_move(on, space, address, ts, columns[0], before, after);
    say_gap(on, ts, columns);
}
