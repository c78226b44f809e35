/* What the machine's tables have in common: buses, operation numbers, and how an instruction reads
 * and writes.  [prover]
 *
 *     EXEC    (pc, ts)                             where the run is: taken, and the next put
 *     PROG    (pc, op, rd, rs1, rs2, imm lo, hi, offset)   the program table; a row for each pc
 *     MEM     (space, address, ts, lo, hi)         the last value written: taken and put
 *     CALL    (nr, ts, rows, a0 lo, hi, .. a3 hi)  an ecall and the table that answers it
 *     HALT    (ts, a0 lo, hi)                      the ecall that ends the run
 *     OUT     (index, lo, hi)                      the nine words that it publishes
 *     TREE    (side, index, value[9])              a node of the memory tree, old or new
 *     U16, U14, U13 (x)     AND (x, y, x & y)     PAIR (x, y), bytes     SHIFT (left, t, x, u, v)
 *     TOP (x, x = 0x7F00), x <= 0x7F00: the high limb of a field element
 *
 * 1. ts = 4 clk + sub; an operand's sub is its place in the row: 0 first register, 1 second, 2
 * memory, 3 the register written.  A value's time before must be smaller: the gap is range-checked,
 *    to 29 bits in memory and to 16 in registers (refresh.h).
 * 2. Words are two limbs of 16 bits, always in range: whoever puts a new word on MEM has checked
 * it.
 * 3. Register 0 is never written: the program table names register 32 where the code names x0.
 *    Register r has the address 4r.
 * 4. Unused rows are all zero, and every constraint holds there. */
#pragma once

#include "executor/rv32/machine.h"
#include "prover/air/build.h"
#include "prover/machine/step.h"
#include "prover/machine/tree.h"

enum prv_bus {
    BUS_EXEC = 1,
    BUS_PROG,
    BUS_MEM,
    BUS_CALL,
    BUS_HALT,
    BUS_OUT,
    BUS_U16,
    BUS_U14,
    BUS_U13,
    BUS_AND,
    BUS_PAIR,
    BUS_SHIFT,
    BUS_TOP,
    BUS_P2_CALL,
    BUS_P2_START,
    BUS_P2_END,
    BUS_KECCAK_IN,
    BUS_KECCAK_OUT,
    BUS_TREE,
    BUS_USER_EXEC, /* mode.h */
    BUS_USER_PROG,
    BUS_STEP, /* evm.h */
    BUS_ITEM,
    BUS_STACK,
};

#define BUS_TUPLE_MAX 11u /* CALL, TREE */

#define REGISTER_SINK 32u /* takes the writes to x0 */
#define REGISTERS 33u

/* A word in two limbs. */
struct word {
    struct air_x lo, hi;
};

static inline struct word word_at(const struct air_x *columns, uint32_t first)
{
    return (struct word){columns[first], columns[first + 1]};
}

/* x / 2^bits in the field. */
struct air_x x_shift_down(struct air_x x, uint32_t bits);

/* lo + 2^16 hi; below p only where the caller knows it. */
struct air_x word_value(struct word w);

void say_range(struct air_x on, enum prv_bus bus, struct air_x x);
void say_pair(struct air_x on, struct air_x x, struct air_x y);

/* base + offset as one element, for a base from MEM and |offset| < 2^25.  The base is checked to be
 * below 2^32 / 3; so a result below 2^30 is the true sum, and every true sum from 2^11 to 2^30 with
 * an offset of 12 bits is allowed. */
struct air_x say_sum(struct air_x on, struct word base, struct air_x offset);

/* An access to a register that was written at `then`, at most 2^16 before ts. */
void say_register(struct air_x on, struct air_x number, struct air_x ts, struct air_x then,
                  struct word before, struct word after);

/* The two parts of an access: the value taken and put; and the time, which must go on.  In
 * SPACE_REGISTERS, `address` is the register's number. */
void say_move(struct air_x on, enum prv_space space, struct air_x address, struct air_x ts,
              struct air_x then, struct word before, struct word after);
void say_gap(struct air_x on, struct air_x ts, const struct air_x *columns);

/* An access: `columns` are two of the chip's own, the time before and the gap's low limb. */
void say_access(struct air_x on, enum prv_space space, struct air_x address, struct air_x ts,
                const struct air_x *columns, struct word before, struct word after);

/* ---- chips: a description in NAME.c, and a row's cells in NAME_row.h */

struct cpu_chip {
    const char *name;
    uint32_t columns;
    void (*describe)(struct air *air);
    void (*describe_user)(struct air *air); /* with the columns of mode_row.h in front */
    /* Fill row `row` of the columns, `stride` words apart; cells are zero before. */
    void (*fill)(uint32_t *cells, size_t stride, const struct prv_step *step);
};

extern const struct cpu_chip PRV_ALU, PRV_BITWISE, PRV_COMPARE, PRV_SHIFT, PRV_JUMP, PRV_WORD,
    PRV_SUBWORD, PRV_ADDI, PRV_BRANCH, PRV_MUL;

/* The machine's other tables: tables.c, with their fixed columns; ecall.c. */
void prv_describe_ecall(struct air *air);
void prv_describe_halt(struct air *air);
void prv_describe_program(struct air *air);
void prv_describe_u16(struct air *air);
void prv_describe_byte(struct air *air);
/* What the verifier says: where the segment starts and ends, its roots and its output. */
void prv_describe_edge(struct air *air);

/* Declare a chip's columns in the order of its enum. */
void air_mains(struct air *air, struct air_x *out, const char *const *names, uint32_t count);
