/* What the other tables look up. */
#include "prover/machine/tables.h"

/* `uses` values taken from a bus. */
static void take(struct air_x uses, enum prv_bus bus, const struct air_x *tuple, uint32_t length)
{
    air_say(uses.air, bus, x_sub(air_constant(uses.air, 0), uses), tuple, length);
}

static void fixeds(struct air *air, struct air_x *out, const char *const *names, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++)
        out[i] = air_fixed(air, names[i]);
}

void prv_describe_program(struct air *air)
{
    static const char *const NAMES[PROG_FIXED] = {"pc",  "op",     "rd",     "rs1",
                                                  "rs2", "imm lo", "imm hi", "offset"};
    struct air_x x[PROG_FIXED];
    fixeds(air, x, NAMES, PROG_FIXED);
    take(air_main(air, "uses"), BUS_PROG, x, PROG_FIXED);
}

void prv_describe_u16(struct air *air)
{
    static const char *const FIXED[U16_FIXED] = {"x", "below 2^14", "below 2^13", "top limb"};
    static const char *const NAMES[U16_COLUMNS] = {"uses", "uses of 14 bits", "uses of 13 bits",
                                                   "uses of top"};
    struct air_x f[U16_FIXED], x[U16_COLUMNS];
    fixeds(air, f, FIXED, U16_FIXED);
    air_mains(air, x, NAMES, U16_COLUMNS);
    air_zero("14 bits", x_mul(x[U16_USES_14], x_not(f[U16_IS_14])));
    air_zero("13 bits", x_mul(x[U16_USES_13], x_not(f[U16_IS_13])));
    take(x[U16_USES], BUS_U16, &f[U16_X], 1);
    take(x[U16_USES_14], BUS_U14, &f[U16_X], 1);
    take(x[U16_USES_13], BUS_U13, &f[U16_X], 1);
    air_zero("top limb", x_mul(x_mul(x[U16_USES_TOP], f[U16_TOP]), x_minus(f[U16_TOP], 1)));
    take(x[U16_USES_TOP], BUS_TOP, (struct air_x[]){f[U16_X], f[U16_TOP]}, 2);
}

void prv_describe_byte(struct air *air)
{
    static const char *const FIXED[BYTE_FIXED] = {"x", "y", "both", "left", "bits", "u", "v"};
    static const char *const NAMES[BYTE_COLUMNS] = {"uses of and", "uses of pair", "uses of shift"};
    struct air_x f[BYTE_FIXED], x[BYTE_COLUMNS];
    fixeds(air, f, FIXED, BYTE_FIXED);
    air_mains(air, x, NAMES, BYTE_COLUMNS);
    take(x[BYTE_USES_AND], BUS_AND, (struct air_x[]){f[BYTE_X], f[BYTE_Y], f[BYTE_AND]}, 3);
    take(x[BYTE_USES_PAIR], BUS_PAIR, (struct air_x[]){f[BYTE_X], f[BYTE_Y]}, 2);
    take(x[BYTE_USES_SHIFT], BUS_SHIFT,
         (struct air_x[]){f[BYTE_LEFT], f[BYTE_BITS], f[BYTE_X], f[BYTE_U], f[BYTE_V]}, 5);
}
