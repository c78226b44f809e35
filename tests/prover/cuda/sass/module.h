/* One architecture's machine code (SASS) of a fatbin, as decode.py writes it. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/core/types.h"

/* decode.py reads the names and their order from here. */
enum sass_op {
    /* arithmetic.c */
    SASS_MOVE,
    SASS_MOVE_64,
    SASS_ADD,
    SASS_ADD_64,
    SASS_MAD,
    SASS_MAD_WIDE,
    SASS_MAD_HIGH,
    SASS_LEA,
    SASS_SHIFT,
    SASS_COMPARE,
    SASS_LOGIC,
    SASS_PREDICATE_LOGIC,
    SASS_MIN_MAX,
    SASS_ADD_MIN_MAX,
    SASS_SELECT,
    SASS_SELECT_64,
    SASS_PERMUTE,
    SASS_EXTEND,
    SASS_REVERSE,
    SASS_FIND_LEADING,
    SASS_COUNT_BITS,
    SASS_TO_FLOAT,
    SASS_RECIPROCAL,
    SASS_TO_INTEGER,
    SASS_PACK_PREDICATES,
    SASS_UNPACK_PREDICATES,
    SASS_MATCH,
    SASS_REDUCE_MIN,
    SASS_VOTE,
    SASS_BUTTERFLY,
    SASS_TO_UNIFORM,
    /* memory.c */
    SASS_LOAD_CONSTANT,
    SASS_LOAD,
    SASS_STORE,
    SASS_ATOMIC_ADD,
    SASS_ATOMIC_MIN,
    /* machine.c */
    SASS_NOTHING,
    SASS_BRANCH,
    SASS_BRANCH_IF_CONVERGED,
    SASS_BRANCH_INDIRECT,
    SASS_DIVERGE,
    SASS_LEAVE,
    SASS_RECONVERGE,
    SASS_BARRIER,
    SASS_EXIT,
};

/* The modifiers of an opcode, and what its name implies. */
enum sass_flag {
    SASS_SIGNED = 1 << 0,
    SASS_UNIFORM = 1 << 1, /* it has one result for the whole warp */
    SASS_BITS_64 = 1 << 2,
    SASS_HI = 1 << 3,
    SASS_SX32 = 1 << 4,
    SASS_R = 1 << 5,
    SASS_W = 1 << 6,
    SASS_LESS = 1 << 7,
    SASS_EQUAL = 1 << 8,
    SASS_GREATER = 1 << 9,
    SASS_EX = 1 << 10,
    SASS_OR = 1 << 11,
    SASS_XOR = 1 << 12,
    SASS_SH = 1 << 13,
    SASS_SHARED = 1 << 14,
    SASS_CONSTANT = 1 << 15, /* a load that bypasses the caches' coherence */
};

/* The unit of a multiprocessor that an instruction keeps busy. */
enum sass_pipe { SASS_OTHER, SASS_ADDER, SASS_MULTIPLIER, SASS_WIDE_MULTIPLIER, SASS_PIPES };
enum sass_kind { SASS_REGISTER, SASS_IMMEDIATE, SASS_BANK, SASS_ADDRESS };
enum sass_modifier { SASS_AS_IS, SASS_NEGATED, SASS_INVERTED };

/* Numbers of registers.  The uniform ones follow the others. */
enum sass_register {
    SASS_ZERO = 255,
    SASS_FIRST_UNIFORM = 256,
    SASS_THREAD = 384,
    SASS_LANE = 385,
    SASS_BLOCK_X = 386,
    SASS_BLOCK_Y = 387,
    SASS_REGISTERS = 388,
};

/* Numbers of predicates, likewise. */
enum sass_predicate { SASS_TRUE = 7, SASS_UNIFORM_PREDICATES = 8, SASS_NOT = 16 };

#define SASS_INSTRUCTION_BYTES 16u
#define SASS_TABLES_ADDRESS 0x1000u /* of a module's initialized arrays */

/* An address, or a place in a bank, is value + scale * base + offset. */
struct sass_operand {
    uint8_t kind, modifier, bank;
    uint8_t scale; /* 0: the base is a pair of registers */
    uint16_t base, offset;
    int64_t value;
};

struct sass_instruction {
    uint8_t op, pipe;
    uint8_t size; /* bytes of an access; the number of a convergence barrier, or of a byte */
    uint8_t guard, outputs[2], inputs[3]; /* predicates */
    /* The schedule: cycles until the next instruction, the scoreboards that this one holds until it
     * has written and read (7: none), and a bit for each one that it waits for. */
    uint8_t stall, write_board, read_board, waits;
    uint16_t target;
    uint32_t flags;
    struct sass_operand operands[4];
};

struct sass_kernel {
    const char *symbol;
    uint32_t registers, count;
    struct td_bytes jump_tables; /* bank 2 */
    struct sass_instruction *code;
};

struct sass_module {
    uint8_t *file;
    uint32_t arguments_at, shared_at;             /* in bank 0; in a block's shared memory */
    struct td_bytes constants, addresses, tables; /* banks 3 and 4; what the latter points to */
    struct sass_kernel kernels[64];
    uint32_t kernel_count;
};

/* Reads the file, and aborts if it is missing or malformed.  The caller frees out->file. */
void sass_module_load(struct sass_module *out, const char *path);
/* Returns that kernel, which must be there. */
struct sass_kernel *sass_module_find(struct sass_module *m, const char *symbol);
