/* slt and branches: one subtraction tells less from equal.
 *
 *     a - b = d - 2^32 below      below = 1 exactly when a < b, unsigned
 *
 * Signed numbers are compared with their top bits turned: both limbs move by 2^15 and back by 2^16
 * where the bit was set. */
#include "prover/machine/compare_row.h"
#include "prover/machine/cpu.h"

static const char *const NAMES[COLUMNS] = {
    "set",        "branch less", "branch equal", "not",      "signed",    "immediate",
    "ts",         "pc",          "rd",           "rs1",      "rs2",       "imm lo",
    "imm hi",     "a lo",        "a hi",         "b lo",     "b hi",      "d lo",
    "d hi",       "borrow",      "below",        "top of a", "top of b",  "equal",
    "inverse",    "holds",       "taken",        "jump",     "old lo",    "old hi",
    "rs1 before", "rs1 gap",     "rs2 before",   "rs2 gap",  "rd before", "rd gap"};

static void describe_flags(const struct air_x *x, struct air_x on)
{
    static const uint32_t EXTRAS[] = {NOT, SIGNED, IMMEDIATE};
    for (uint32_t i = SET; i <= IMMEDIATE; i++)
        air_boolean(NAMES[i], x[i]);
    air_boolean("one of them", on);
    for (uint32_t i = 0; i < 3; i++)
        air_zero("only when on", x_mul(x[EXTRAS[i]], x_not(on)));
}

/* d = a - b, the tops of signed numbers turned. */
static void describe_difference(const struct air_x *x, struct air_x on)
{
    struct word a = word_at(x, A), b = word_at(x, B), d = word_at(x, D);
    struct air_x turn = x_times(x[SIGNED], 1u << 15);
    struct air_x top_a = x_sub(x_add(a.hi, turn), x_times(x[TOP_A], 1u << 16));
    struct air_x top_b = x_sub(x_add(b.hi, turn), x_times(x[TOP_B], 1u << 16));

    for (uint32_t i = 0; i < 2; i++) {
        air_boolean("borrow", x[BORROW + i]);
        air_boolean("top bit", x[TOP_A + i]);
        air_zero("top bit when signed", x_mul(x[TOP_A + i], x_not(x[SIGNED])));
        say_range(on, BUS_U16, x[D + i]);
    }
    say_range(on, BUS_U16, top_a);
    say_range(on, BUS_U16, top_b);
    air_equal("low limb", d.lo, x_add(x_sub(a.lo, b.lo), x_times(x[BORROW], 1u << 16)));
    air_equal("high limb", d.hi,
              x_add(x_sub(x_sub(top_a, top_b), x[BORROW]), x_times(x[BORROW + 1], 1u << 16)));

    /* equal = (d = 0); the limbs' sum is below 2^17. */
    struct air_x sum = x_add(d.lo, d.hi);
    air_equal("equal, or an inverse", x[EQUAL], x_sub(on, x_mul(sum, x[INVERSE])));
    air_zero("equal means zero", x_mul(sum, x[EQUAL]));
}

static void describe(struct air *air)
{
    struct air_x x[COLUMNS];
    air_mains(air, x, NAMES, COLUMNS);
    struct word imm = word_at(x, IMM), a = word_at(x, A), b = word_at(x, B);
    struct air_x branch = x_add(x[BRANCH_LESS], x[BRANCH_EQUAL]), on = x_add(branch, x[SET]);

    describe_flags(x, on);
    describe_difference(x, on);
    air_zero("b is imm lo", x_mul(x[IMMEDIATE], x_sub(b.lo, imm.lo)));
    air_zero("b is imm hi", x_mul(x[IMMEDIATE], x_sub(b.hi, imm.hi)));

    struct air_x less = x_mul(x_add(x[SET], x[BRANCH_LESS]), x[BORROW + 1]);
    air_equal("holds", x[HOLDS], x_add(less, x_mul(x[BRANCH_EQUAL], x[EQUAL])));
    air_equal("taken", x[TAKEN],
              x_sub(x_add(x[HOLDS], x[NOT]), x_times(x_mul(x[HOLDS], x[NOT]), 2)));
    struct air_x after = x_plus(x[PC], 4);
    air_equal("jump", x[JUMP], x_mul(x_mul(branch, x[TAKEN]), x_sub(word_value(imm), after)));

    struct air_x op = x_add(x_add(x_times(x[SET], OP_SLT), x_times(x[BRANCH_LESS], OP_BLT)),
                            x_times(x[BRANCH_EQUAL], OP_BEQ));
    op = x_add(op, x_add(x_times(x[NOT], OP_NOT), x_times(x[SIGNED], OP_SIGNED)));
    op = x_add(op, x_times(x[IMMEDIATE], OP_IMMEDIATE));
    struct word result = {x[TAKEN], air_constant(air, 0)};
    say_exec(on, x[PC], x[TS], x_add(after, x[JUMP]), x_plus(x[TS], 4));
    say_prog(on, x[PC], op, x[RD], x[RS1], x[RS2], imm);
    say_access(on, SPACE_REGISTERS, x[RS1], x[TS], &x[AT_RS1], a, a);
    say_access(x_sub(on, x[IMMEDIATE]), SPACE_REGISTERS, x[RS2], x_plus(x[TS], 1), &x[AT_RS2], b,
               b);
    say_access(x[SET], SPACE_REGISTERS, x[RD], x_plus(x[TS], 3), &x[AT_RD], word_at(x, OLD),
               result);
}

const struct cpu_chip PRV_COMPARE = {"compare", COLUMNS, describe, fill};
