/* What each operation costs the prover, in native units: one unit is the proving cost of one guest
 * cycle (prover.md: a cycle-equivalent).  Charged beside gas, so that a transaction that is cheap
 * in gas and dear to prove pays for it, and a block stops at its native budget.
 *
 * Where these numbers come from: tests/executor/costs runs every operation in the guest, counts the
 * rows that it takes of each of the proof's tables (executor/rv32/units.h), and refuses a price
 * below that; docs/reference/native_costs.md has prices, figures and their ratio.  A price is the
 * worst figure and about a fifth more, because the figures depend on the compiler and on what else
 * a block does.
 *
 * 1. Part of the program version: a changed table is a new program.
 * 2. Every loop whose length the input chooses has a cost per step here.
 * 3. State is priced by its longest path: a leaf alone in a tree of 2^32. */
#pragma once

enum exec_native_cost {
    /* opcodes, by class; executor/evm/opcodes.h says which is whose */
    EXEC_NATIVE_STOP = 60,
    EXEC_NATIVE_TINY = 44, /* POP, PC, GAS, small pushes, small numbers */
    EXEC_NATIVE_JUMPDEST = 23,
    EXEC_NATIVE_COPY = 51,    /* DUP */
    EXEC_NATIVE_SWAP = 99,    /* SWAP */
    EXEC_NATIVE_PUSH = 134,   /* PUSH3 and longer: by words, the last in part */
    EXEC_NATIVE_ADD = 88,     /* ADD, SUB: carries between words the machine does not have */
    EXEC_NATIVE_COMPARE = 76, /* LT, GT, SLT, SGT, EQ, ISZERO, NOT, BYTE */
    EXEC_NATIVE_BITWISE = 76, /* AND, OR, XOR */
    EXEC_NATIVE_SHIFT = 165,  /* SHL, SHR, SAR */
    EXEC_NATIVE_SIGNEXTEND = 260,
    EXEC_NATIVE_MUL = 570,     /* 36 partial products */
    EXEC_NATIVE_DIV = 1230,    /* DIV, SDIV, MOD, SMOD, ADDMOD: eight digits of eight products */
    EXEC_NATIVE_MULMOD = 3020, /* a product of 64 and nine digits more */
    EXEC_NATIVE_EXP = 290,
    EXEC_NATIVE_EXP_BYTE = 7350, /* eight squarings, eight products */
    EXEC_NATIVE_JUMP = 61,
    EXEC_NATIVE_CONTEXT = 88, /* what is in the message or the block: ADDRESS, CALLVALUE, ... */
    EXEC_NATIVE_MLOAD = 140,  /* MLOAD, MSTORE: 32 bytes, reversed */
    EXEC_NATIVE_CALLDATALOAD = 295, /* the same of data that may end before */
    EXEC_NATIVE_MSTORE8 = 51,
    EXEC_NATIVE_RANGE = 455, /* opcodes on a range of bytes, before its words */
    EXEC_NATIVE_KECCAK = 100,
    EXEC_NATIVE_LOG = 870,
    EXEC_NATIVE_LOG_TOPIC = 40,
    EXEC_NATIVE_WARM = 630,        /* a probe of the state's tables: BALANCE, EXTCODESIZE, ... */
    EXEC_NATIVE_EXTCODEHASH = 860, /* two, and a hash reversed */
    EXEC_NATIVE_SELFBALANCE = 340,
    EXEC_NATIVE_SLOAD = 256,
    EXEC_NATIVE_SSTORE = 850, /* a probe or two, the journal */
    EXEC_NATIVE_TLOAD = 525,
    EXEC_NATIVE_TSTORE = 1110,
    EXEC_NATIVE_CALL = 2500,    /* a frame: message, marks, return */
    EXEC_NATIVE_CREATE = 10200, /* a frame, its address (keccak), two account writes */
    EXEC_NATIVE_SELFDESTRUCT = 3600,

    /* classes that only version 2 tells apart */
    EXEC_NATIVE_POP = EXEC_NATIVE_TINY,
    EXEC_NATIVE_PUSH1 = EXEC_NATIVE_TINY,
    EXEC_NATIVE_PUSH2 = EXEC_NATIVE_TINY,
    EXEC_NATIVE_ISZERO = EXEC_NATIVE_COMPARE,
    EXEC_NATIVE_BYTE = EXEC_NATIVE_COMPARE,
    EXEC_NATIVE_JUMPI = EXEC_NATIVE_JUMP,
    EXEC_NATIVE_SDIV = EXEC_NATIVE_DIV,
    EXEC_NATIVE_CLZ = EXEC_NATIVE_SHIFT,
    EXEC_NATIVE_WORD = EXEC_NATIVE_CONTEXT,

    /* parts */
    EXEC_NATIVE_COPY_WORD = 52,      /* 32 bytes copied, any alignment */
    EXEC_NATIVE_MOVE_WORD = 286,     /* and where they overlap */
    EXEC_NATIVE_MEMORY = 110,        /* memory grows, */
    EXEC_NATIVE_MEMORY_WORD = 24,    /* by 32 bytes: cleared, eight memory-table rows */
    EXEC_NATIVE_KECCAK_BLOCK = 5500, /* 136 bytes absorbed: 34 words and one keccak-f */
    EXEC_NATIVE_COLD_SLOT = 2900,
    EXEC_NATIVE_COLD_ACCOUNT = 3150,
    EXEC_NATIVE_SLOT_WRITE = 2900,   /* a slot's first change: its path again, or a new leaf */
    EXEC_NATIVE_VALUE = 3300,        /* wei moved between two accounts */
    EXEC_NATIVE_CODE = 1200,         /* a code first read: its entry, found and compared */
    EXEC_NATIVE_CODE_WORD = 225,     /* 32 bytes of it: hashed */
    EXEC_NATIVE_ANALYSE_WORD = 510,  /* copied, JUMPDESTs found */
    EXEC_NATIVE_HASH_WORD = 1290,    /* CREATE2: 32 bytes of init code through keccak */
    EXEC_NATIVE_DEPOSIT_WORD = 2580, /* 32 bytes of new code: two hashes, copied, published */

    /* precompiled contracts: a base, and a step of the loop its input chooses */
    EXEC_NATIVE_ECRECOVER = 65500, /* about 260 double and 130 add calls, the inverses checked */
    EXEC_NATIVE_SHA256 = 300,
    EXEC_NATIVE_SHA256_BLOCK = 5250, /* 64 bytes */
    EXEC_NATIVE_RIPEMD160 = 300,
    EXEC_NATIVE_RIPEMD160_BLOCK = 7900, /* 64 bytes */
    EXEC_NATIVE_IDENTITY = 100,
    EXEC_NATIVE_MODEXP = 12000,
    EXEC_NATIVE_MODEXP_SETUP = 1700, /* per 8 x 8 byte product: reductions before and after */
    EXEC_NATIVE_MODEXP_STEP = 175,   /* per such product and bit of the exponent */
    EXEC_NATIVE_MODEXP_BIT = 440,    /* per bit */
    EXEC_NATIVE_BN254_ADD = 19500,
    EXEC_NATIVE_BN254_MUL = 732000,
    EXEC_NATIVE_PAIRING = 8600000,
    EXEC_NATIVE_PAIRING_PAIR = 6200000,
    EXEC_NATIVE_BLAKE2F = 2000,
    EXEC_NATIVE_BLAKE2F_ROUND = 615,
};
