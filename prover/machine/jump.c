/* jal and jalr.  The link is pc + 4 in limbs; a target of jalr is a sum without its lowest bit, on
 * a word and below 2^29, where the program table is. */
#include "prover/machine/cpu.h"
#include "prover/machine/jump_row.h"

static const char *const NAMES[COLUMNS] = {
    "jal",     "jalr",   "ts",       "pc",         "rd",      "rs1",        "imm lo",    "imm hi",
    "a lo",    "a hi",   "carry lo", "carry hi",   "odd",     "target / 4", "target hi", "next",
    "link lo", "old lo", "old hi",   "rs1 before", "rs1 gap", "rd before",  "rd gap"};

static void describe(struct air *air)
{
    struct air_x x[COLUMNS];
    air_mains(air, x, NAMES, COLUMNS);
    struct word imm = word_at(x, IMM), a = word_at(x, A);
    struct air_x on = x_add(x[JAL], x[JALR]), zero = air_constant(air, 0);

    air_boolean("jal", x[JAL]);
    air_boolean("jalr", x[JALR]);
    air_boolean("one of them", on);
    air_boolean("carry lo", x[CARRY]);
    air_boolean("carry hi", x[CARRY + 1]);
    air_boolean("odd", x[ODD]);
    /* a + imm = 4 word + odd + 2^16 top. */
    struct air_x low = x_add(x_times(x[WORD], 4), x[ODD]);
    air_zero("low limb",
             x_mul(x[JALR], x_sub(x_add(a.lo, imm.lo), x_add(low, x_times(x[CARRY], 1u << 16)))));
    air_zero("high limb", x_mul(x[JALR], x_sub(x_add(x_add(a.hi, imm.hi), x[CARRY]),
                                               x_add(x[TOP], x_times(x[CARRY + 1], 1u << 16)))));
    say_range(x[JALR], BUS_U14, x[WORD]);
    say_range(x[JALR], BUS_U13, x[TOP]);
    struct air_x target = x_add(x_times(x[WORD], 4), x_times(x[TOP], 1u << 16));
    air_equal("next", x[NEXT], x_add(x_mul(x[JAL], word_value(imm)), x_mul(x[JALR], target)));

    struct word link = {x[LINK_LO], x_shift_down(x_sub(x_plus(x[PC], 4), x[LINK_LO]), 16)};
    say_range(on, BUS_U16, link.lo);
    say_range(on, BUS_U13, link.hi);

    struct air_x op = x_add(x_times(x[JAL], OP_JAL), x_times(x[JALR], OP_JALR));
    say_exec(on, x[PC], x[TS], x[NEXT], x_plus(x[TS], 4));
    say_prog(on, x[PC], op, x[RD], x[RS1], zero, imm);
    say_access(x[JALR], SPACE_REGISTERS, x[RS1], x[TS], &x[AT_RS1], a, a);
    say_access(on, SPACE_REGISTERS, x[RD], x_plus(x[TS], 3), &x[AT_RD], word_at(x, OLD), link);
}

const struct cpu_chip PRV_JUMP = {"jump", COLUMNS, describe, fill};
