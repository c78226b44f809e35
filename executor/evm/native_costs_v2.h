/* Native units of protocol version 2, where they are not version 1's.  A unit is 100 cells of the
 * proof's tables and nothing else.
 * The prices of native_costs.h and block/costs.h that are not named here hold in both versions.
 *
 * A transaction pays for its own hashing, decoding and signatures, in the order in which they are
 * done; a skipped one counts as far as it got. */
#pragma once

#include "base/core/versions.h"

enum exec_native_cost_v2 {
    /* opcodes, by class; executor/evm/opcodes.h says which is whose */
    EXEC_NATIVE_V2_STOP = 45, /* STOP, RETURN, REVERT */
    EXEC_NATIVE_V2_POP = 8,
    EXEC_NATIVE_V2_JUMPDEST = 7,
    EXEC_NATIVE_V2_TINY = 16, /* PUSH0, PC, GAS and other small numbers */
    EXEC_NATIVE_V2_PUSH1 = 14,
    EXEC_NATIVE_V2_PUSH2 = 21,
    EXEC_NATIVE_V2_PUSH = 15,     /* PUSH3 and longer, */
    EXEC_NATIVE_V2_PUSH_BYTE = 2, /* and each byte of their data */
    EXEC_NATIVE_V2_COPY = 18,     /* DUP */
    EXEC_NATIVE_V2_SWAP = 26,
    EXEC_NATIVE_V2_ADD = 38,     /* ADD, SUB */
    EXEC_NATIVE_V2_COMPARE = 35, /* LT, GT, SLT, SGT, EQ */
    EXEC_NATIVE_V2_ISZERO = 24,  /* ISZERO, NOT */
    EXEC_NATIVE_V2_BITWISE = 29, /* AND, OR, XOR */
    EXEC_NATIVE_V2_BYTE = 36,
    EXEC_NATIVE_V2_SHIFT = 63, /* SHL, SHR, SAR */
    EXEC_NATIVE_V2_CLZ = 66,
    EXEC_NATIVE_V2_SIGNEXTEND = 34,
    EXEC_NATIVE_V2_MUL = 25,   /* one modular call, as are the next three */
    EXEC_NATIVE_V2_DIV = 58,   /* DIV, MOD, ADDMOD */
    EXEC_NATIVE_V2_SDIV = 130, /* SDIV, SMOD */
    EXEC_NATIVE_V2_MULMOD = 36,
    EXEC_NATIVE_V2_EXP = 85,
    EXEC_NATIVE_V2_EXP_BYTE = 245, /* eight squarings, eight products */
    EXEC_NATIVE_V2_JUMP = 17,
    EXEC_NATIVE_V2_JUMPI = 28,
    EXEC_NATIVE_V2_CONTEXT = 43,       /* an address of the message or the block */
    EXEC_NATIVE_V2_WORD = 19,          /* a word of theirs: CALLVALUE, BASEFEE, ... */
    EXEC_NATIVE_V2_MLOAD = 74,         /* MLOAD, MSTORE: 32 bytes, reversed */
    EXEC_NATIVE_V2_CALLDATALOAD = 195, /* the same of data that may end before */
    EXEC_NATIVE_V2_MSTORE8 = 23,
    EXEC_NATIVE_V2_RANGE = 260, /* opcodes on a range of bytes, before its words */
    EXEC_NATIVE_V2_KECCAK = 150,
    EXEC_NATIVE_V2_LOG = 600,
    EXEC_NATIVE_V2_LOG_TOPIC = 50,
    EXEC_NATIVE_V2_WARM = 330, /* a probe of the state's tables: BALANCE, ... */
    EXEC_NATIVE_V2_EXTCODEHASH = 400,
    EXEC_NATIVE_V2_SELFBALANCE = 160,
    EXEC_NATIVE_V2_SLOAD = 180,
    EXEC_NATIVE_V2_SSTORE = 580,
    EXEC_NATIVE_V2_TLOAD = 300,
    EXEC_NATIVE_V2_TSTORE = 500,
    EXEC_NATIVE_V2_CALL = 1900,   /* a frame: message, marks, 32 stack items, return */
    EXEC_NATIVE_V2_CREATE = 5100, /* a frame, its address, two account writes */
    EXEC_NATIVE_V2_SELFDESTRUCT = 2400,

    /* parts */
    EXEC_NATIVE_V2_COPY_WORD = 46,   /* 32 bytes copied, any alignment */
    EXEC_NATIVE_V2_MOVE_WORD = 125,  /* and where they overlap */
    EXEC_NATIVE_V2_MEMORY = 90,      /* memory grows, */
    EXEC_NATIVE_V2_MEMORY_WORD = 20, /* by 32 bytes: cleared, two new lines */
    EXEC_NATIVE_V2_STACK_STEP = 450, /* a frame's stack grows by 32 items: 64 new lines */
    EXEC_NATIVE_V2_COLD_SLOT = 2300,
    EXEC_NATIVE_V2_COLD_ACCOUNT = 2400,
    EXEC_NATIVE_V2_SLOT_WRITE = 1400,  /* a slot's first change: its path, or a new leaf */
    EXEC_NATIVE_V2_VALUE = 2200,       /* wei moved between two accounts */
    EXEC_NATIVE_V2_CODE = 900,         /* a code first read: its entry, found and compared */
    EXEC_NATIVE_V2_CODE_WORD = 53,     /* 32 bytes of it: hashed */
    EXEC_NATIVE_V2_ANALYSE_WORD = 94,  /* its opcodes found */
    EXEC_NATIVE_V2_KECCAK_BLOCK = 900, /* 136 bytes absorbed: 34 words and one keccak-f */
    EXEC_NATIVE_V2_HASH_WORD = 215,    /* CREATE2: 32 bytes of init code through keccak */
    EXEC_NATIVE_V2_DEPOSIT_WORD = 540, /* 32 bytes of new code: two hashes, copied, published */
    EXEC_NATIVE_V2_TRANSIENT = 280,    /* a new transient key: its table grows, and is cleared */
    EXEC_NATIVE_V2_BLOCKHASH = 250,    /* beside a cold slot: where that hash is kept */
    EXEC_NATIVE_V2_MESSAGE = 9000,     /* its leaf, its part of the tree, a log */
    EXEC_NATIVE_V2_MESSAGE_WORD = 650, /* hashed three times, copied three times */

    /* precompiled contracts */
    EXEC_NATIVE_V2_ECRECOVER = 20500,
    EXEC_NATIVE_V2_SHA256_BLOCK = 3800,    /* 64 bytes */
    EXEC_NATIVE_V2_RIPEMD160_BLOCK = 3900, /* 64 bytes */
    EXEC_NATIVE_V2_BLAKE2F_ROUND = 430,
    EXEC_NATIVE_V2_MODEXP_DIGIT = 600, /* a word of base or modulus: read, a quotient's digit, */
    EXEC_NATIVE_V2_MODEXP_SETUP = 30,  /* and that with each word of the modulus */
    EXEC_NATIVE_V2_MODEXP_BIT = 72,    /* of the exponent; above 48 bytes of modulus also */
    EXEC_NATIVE_V2_MODEXP_LIMB = 520,  /* for each 20 bytes of that, */
    EXEC_NATIVE_V2_MODEXP_STEP = 110,  /* and for each pair of such limbs */
    EXEC_NATIVE_V2_BN254_ADD = 6400,   /* mostly the inversion */
    EXEC_NATIVE_V2_BN254_MUL = 85000,
    EXEC_NATIVE_V2_PAIRING = 620000,      /* the loop's squarings, the final exponentiation */
    EXEC_NATIVE_V2_PAIRING_PAIR = 345000, /* its lines and its subgroup test */
    EXEC_NATIVE_V2_KZG = 1500000,
    EXEC_NATIVE_V2_G1_ADD = 12800, /* BLS12-381, as those that follow */
    EXEC_NATIVE_V2_G2_ADD = 17000,
    EXEC_NATIVE_V2_G1_MSM = 62000,
    EXEC_NATIVE_V2_G1_MSM_TERM = 94000, /* four share their doublings */
    EXEC_NATIVE_V2_G2_MSM = 176000,
    EXEC_NATIVE_V2_G2_MSM_TERM = 249000,
    EXEC_NATIVE_V2_BLS_PAIRING = 830000,
    EXEC_NATIVE_V2_BLS_PAIRING_PAIR = 373000,
    EXEC_NATIVE_V2_G1_MAP = 67000, /* with both square roots */
    EXEC_NATIVE_V2_G2_MAP = 202000,
    EXEC_NATIVE_V2_P256 = 124000,

    EXEC_NATIVE_V2_ENTRY = 2700,     /* any entry: its hash, its node of the payload's tree */
    EXEC_NATIVE_V2_ENTRY_BYTE = 7,   /* through that hash */
    EXEC_NATIVE_V2_DECODE = 2000,    /* a transaction decoded, its signing hash */
    EXEC_NATIVE_V2_DECODE_BYTE = 15, /* through that hash; zeros counted, or an access list read */
    EXEC_NATIVE_V2_SENDER = 18500,   /* the dearest signature; the sender's account read */
    EXEC_NATIVE_V2_RECOVER = 19500,  /* one authority of an EIP-7702 list, decoded */
    EXEC_NATIVE_V2_INBOX = 12000,    /* an inbox entry: L1's hash of it, the running hash */
    EXEC_NATIVE_V2_INBOX_BYTE = 9,   /* through L1's hash; zeros counted */
    EXEC_NATIVE_V2_APPLY = 2500,     /* gas bought and returned; sender and callee written */
    EXEC_NATIVE_V2_AUTHORIZATION = 1500, /* an account read and written, its code */
    EXEC_NATIVE_V2_ACCESS = 2600,        /* an address or slot: decoded, warm when it is read */

    EXEC_NATIVE_V2_BLOCK = 8500,   /* header, block hash, cursor, base fee */
    EXEC_NATIVE_V2_BATCH = 20000,  /* beside it where a batch or an epoch begins or ends */
    EXEC_NATIVE_V2_SHARED = 50000, /* a block with entries: what is warm for every transaction */

    EXEC_NATIVE_V2_CHUNK = 10000,    /* a chunk closed: its point, its record, `inputs` */
    EXEC_NATIVE_V2_CHUNK_BYTE = 14,  /* hashed again, copied, through Horner's rule */
    EXEC_NATIVE_V2_HISTORY = 40,     /* each hash between the parent's and the oldest one read */
    EXEC_NATIVE_V2_ESCAPE = 9000,    /* an escape block's header derived */
    EXEC_NATIVE_V2_FEE_FLOOR = 3000, /* an entry of kind 4: one division */
};

/* The prices that version 4 changes.  Its guest checks signatures in batches. */
enum exec_native_cost_v4 {
    EXEC_NATIVE_V4_ENTRY = 1900,          /* any entry: its hash, its part of the payload root */
    EXEC_NATIVE_V4_DECODE = 500,          /* a transaction decoded, beside the price of its bytes */
    EXEC_NATIVE_V4_SENDER = 5500,         /* a claim, its share of a full batch, a cold account */
    EXEC_NATIVE_V4_BAD_SIGNATURE = 13000, /* beside it if no key signed: a full recovery */
    EXEC_NATIVE_V4_APPLY = 7000,          /* gas bought and returned; sender and callee written */
    EXEC_NATIVE_V4_TRANSFER = 4000,       /* in its place for a plain transfer */
    EXEC_NATIVE_V4_INBOX = 8000,          /* an inbox entry: L1's hash of it, the running hash */
    EXEC_NATIVE_V4_SHARED = 5000,         /* a block with entries: the fee vault */
};

/* One of those prices in a block of `version`, 2 or later. */
#define EXEC_NATIVE_OF(version, name)                                                              \
    (td_protocol_has_signature_batches(version) ? (uint32_t)EXEC_NATIVE_V4_##name                  \
                                                : (uint32_t)EXEC_NATIVE_V2_##name)

/* The price `name` in a block whose environment is *env. */
#define EXEC_NATIVE_IN(env, name)                                                                  \
    ((env)->upgrades > 0 ? (int)EXEC_NATIVE_V2_##name : (int)EXEC_NATIVE_##name)
