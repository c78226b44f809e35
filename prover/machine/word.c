/* lw and sw.  One register takes part in either: written by a load, read by a store, and named in
 * rd's place by the program table.
 *
 *     a + imm = 4 word + 2^16 top     word, top < 2^14: aligned and below 2^30 */
#include "prover/machine/cpu.h"
#include "prover/machine/word_row.h"

static const char *const NAMES[COLUMNS] = {"load",
                                           "store",
                                           "ts",
                                           "pc",
                                           "rd",
                                           "rs1",
                                           "imm lo",
                                           "imm hi",
                                           "a lo",
                                           "a hi",
                                           "carry lo",
                                           "carry hi",
                                           "v lo",
                                           "v hi",
                                           "old lo",
                                           "old hi",
                                           "memory was lo",
                                           "memory was hi",
                                           "rs1 before",
                                           "rs1 gap",
                                           "memory before",
                                           "memory gap",
                                           "rd before",
                                           "rd gap"};

static void describe(struct air *air)
{
    struct air_x x[COLUMNS];
    air_mains(air, x, NAMES, COLUMNS);
    struct word imm = word_at(x, IMM), a = word_at(x, A), v = word_at(x, V), old = word_at(x, OLD);
    struct air_x on = x_add(x[LOAD], x[STORE]);

    air_boolean("load", x[LOAD]);
    air_boolean("store", x[STORE]);
    air_boolean("one of them", on);
    air_boolean("carry lo", x[CARRY]);
    air_boolean("carry hi", x[CARRY + 1]);
    struct air_x low = x_sub(x_add(a.lo, imm.lo), x_times(x[CARRY], 1u << 16));
    struct air_x top = x_sub(x_add(x_add(a.hi, imm.hi), x[CARRY]), x_times(x[CARRY + 1], 1u << 16));
    say_range(on, BUS_U14, x_shift_down(low, 2));
    say_range(on, BUS_U14, top);

    struct air_x op = x_add(x_times(x[LOAD], OP_LW), x_times(x[STORE], OP_SW));
    struct air_x address = x_add(low, x_times(top, 1u << 16));
    say_exec(on, x[PC], x[TS], x_plus(x[PC], 4), x_plus(x[TS], 4));
    say_prog(on, x[PC], op, x[RD], x[RS1], air_constant(air, 0), imm);
    say_access(on, SPACE_REGISTERS, x[RS1], x[TS], &x[AT_RS1], a, a);
    /* What does not change has v before, too. */
    struct word mem = word_at(x, MEM);
    struct word rd = {x_sub(x_add(v.lo, old.lo), mem.lo), x_sub(x_add(v.hi, old.hi), mem.hi)};
    air_equal("memory was, lo", mem.lo, x_add(x_mul(x[LOAD], v.lo), x_mul(x[STORE], old.lo)));
    air_equal("memory was, hi", mem.hi, x_add(x_mul(x[LOAD], v.hi), x_mul(x[STORE], old.hi)));
    say_access(on, SPACE_MEMORY, address, x_plus(x[TS], 2), &x[AT_MEM], mem, v);
    say_access(on, SPACE_REGISTERS, x[RD], x_plus(x[TS], 3), &x[AT_RD], rd, v);
}

const struct cpu_chip PRV_WORD = {"word", COLUMNS, describe, fill};
