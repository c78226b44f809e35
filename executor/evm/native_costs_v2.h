/* Native units of protocol version 2, where they are not version 1's.  A unit is 100 cells of the
 * proof's tables and nothing else.
 * The prices of native_costs.h and block/costs.h that are not named here hold in both versions.
 *
 * A transaction pays for its own hashing, decoding and signatures, in the order in which they are
 * done; a skipped one counts as far as it got. */
#pragma once

enum exec_native_cost_v2 {
    /* opcodes, by class; executor/evm/opcodes.h says which is whose */
    EXEC_NATIVE_V2_STOP = 60, /* STOP, RETURN, REVERT */
    EXEC_NATIVE_V2_POP = 44,
    EXEC_NATIVE_V2_JUMPDEST = 23,
    EXEC_NATIVE_V2_TINY = 44, /* PUSH0, PC, GAS and other small numbers */
    EXEC_NATIVE_V2_PUSH1 = 44,
    EXEC_NATIVE_V2_PUSH2 = 44,
    EXEC_NATIVE_V2_PUSH = 134,    /* PUSH3 and longer, */
    EXEC_NATIVE_V2_PUSH_BYTE = 0, /* and each byte of their data */
    EXEC_NATIVE_V2_COPY = 51,     /* DUP */
    EXEC_NATIVE_V2_SWAP = 99,
    EXEC_NATIVE_V2_ADD = 88,     /* ADD, SUB */
    EXEC_NATIVE_V2_COMPARE = 76, /* LT, GT, SLT, SGT, EQ */
    EXEC_NATIVE_V2_ISZERO = 76,  /* ISZERO, NOT */
    EXEC_NATIVE_V2_BITWISE = 76, /* AND, OR, XOR */
    EXEC_NATIVE_V2_BYTE = 76,
    EXEC_NATIVE_V2_SHIFT = 165, /* SHL, SHR, SAR */
    EXEC_NATIVE_V2_CLZ = 165,
    EXEC_NATIVE_V2_SIGNEXTEND = 260,
    EXEC_NATIVE_V2_MUL = 570,   /* one modular call, as are the next three */
    EXEC_NATIVE_V2_DIV = 1230,  /* DIV, MOD, ADDMOD */
    EXEC_NATIVE_V2_SDIV = 1230, /* SDIV, SMOD */
    EXEC_NATIVE_V2_MULMOD = 3020,
    EXEC_NATIVE_V2_EXP = 290,
    EXEC_NATIVE_V2_EXP_BYTE = 7350, /* eight squarings, eight products */
    EXEC_NATIVE_V2_JUMP = 61,
    EXEC_NATIVE_V2_JUMPI = 61,
    EXEC_NATIVE_V2_CONTEXT = 88,       /* an address of the message or the block */
    EXEC_NATIVE_V2_WORD = 88,          /* a word of theirs: CALLVALUE, BASEFEE, ... */
    EXEC_NATIVE_V2_MLOAD = 140,        /* MLOAD, MSTORE: 32 bytes, reversed */
    EXEC_NATIVE_V2_CALLDATALOAD = 295, /* the same of data that may end before */
    EXEC_NATIVE_V2_MSTORE8 = 51,
    EXEC_NATIVE_V2_RANGE = 455, /* opcodes on a range of bytes, before its words */
    EXEC_NATIVE_V2_KECCAK = 100,
    EXEC_NATIVE_V2_LOG = 870,
    EXEC_NATIVE_V2_LOG_TOPIC = 40,
    EXEC_NATIVE_V2_WARM = 630, /* a probe of the state's tables: BALANCE, ... */
    EXEC_NATIVE_V2_EXTCODEHASH = 860,
    EXEC_NATIVE_V2_SELFBALANCE = 340,
    EXEC_NATIVE_V2_SLOAD = 256,
    EXEC_NATIVE_V2_SSTORE = 850,
    EXEC_NATIVE_V2_TLOAD = 525,
    EXEC_NATIVE_V2_TSTORE = 1110,
    EXEC_NATIVE_V2_CALL = 2500,    /* a frame: message, marks, return */
    EXEC_NATIVE_V2_CREATE = 10200, /* a frame, its address, two account writes */
    EXEC_NATIVE_V2_SELFDESTRUCT = 3600,

    /* parts */
    EXEC_NATIVE_V2_COPY_WORD = 52,   /* 32 bytes copied, any alignment */
    EXEC_NATIVE_V2_MOVE_WORD = 286,  /* and where they overlap */
    EXEC_NATIVE_V2_MEMORY = 110,     /* memory grows, */
    EXEC_NATIVE_V2_MEMORY_WORD = 24, /* by 32 bytes: cleared, two new lines */
    EXEC_NATIVE_V2_COLD_SLOT = 2900,
    EXEC_NATIVE_V2_COLD_ACCOUNT = 3150,
    EXEC_NATIVE_V2_SLOT_WRITE = 2900,   /* a slot's first change: its path, or a new leaf */
    EXEC_NATIVE_V2_VALUE = 3300,        /* wei moved between two accounts */
    EXEC_NATIVE_V2_CODE = 1200,         /* a code first read: its entry, found and compared */
    EXEC_NATIVE_V2_CODE_WORD = 225,     /* 32 bytes of it: hashed */
    EXEC_NATIVE_V2_ANALYSE_WORD = 510,  /* its opcodes found */
    EXEC_NATIVE_V2_KECCAK_BLOCK = 3600, /* 136 bytes absorbed: 34 words and one keccak-f */
    EXEC_NATIVE_V2_HASH_WORD = 850,     /* CREATE2: 32 bytes of init code through keccak */
    EXEC_NATIVE_V2_DEPOSIT_WORD = 2100, /* 32 bytes of new code: two hashes, copied, published */
    EXEC_NATIVE_V2_TRANSIENT = 400,     /* a new transient key: its table grows, and is cleared */
    EXEC_NATIVE_V2_BLOCKHASH = 300,     /* beside a cold slot: where that hash is kept */
    EXEC_NATIVE_V2_MESSAGE = 30000,     /* its leaf, its part of the tree, a log */
    EXEC_NATIVE_V2_MESSAGE_WORD = 2700, /* hashed three times, copied three times */

    /* precompiled contracts */
    EXEC_NATIVE_V2_ECRECOVER = 65500,
    EXEC_NATIVE_V2_SHA256_BLOCK = 5250,    /* 64 bytes */
    EXEC_NATIVE_V2_RIPEMD160_BLOCK = 7900, /* 64 bytes */
    EXEC_NATIVE_V2_BLAKE2F_ROUND = 615,
    EXEC_NATIVE_V2_MODEXP_DIGIT = 800, /* a word of base or modulus: read, a quotient's digit, */
    EXEC_NATIVE_V2_MODEXP_SETUP = 40,  /* and that with each word of the modulus */
    EXEC_NATIVE_V2_MODEXP_BIT = 125,   /* of the exponent; above 48 bytes of modulus also */
    EXEC_NATIVE_V2_MODEXP_LIMB = 850,  /* for each 20 bytes of that, */
    EXEC_NATIVE_V2_MODEXP_STEP = 180,  /* and for each pair of such limbs */
    EXEC_NATIVE_V2_BN254_ADD = 14000,  /* mostly the inversion */
    EXEC_NATIVE_V2_BN254_MUL = 188000,
    EXEC_NATIVE_V2_PAIRING = 1150000,     /* the loop's squarings, the final exponentiation */
    EXEC_NATIVE_V2_PAIRING_PAIR = 615000, /* its lines and its subgroup test */
    EXEC_NATIVE_V2_KZG = 3300000,
    EXEC_NATIVE_V2_G1_ADD = 30000, /* BLS12-381, as those that follow */
    EXEC_NATIVE_V2_G2_ADD = 37000,
    EXEC_NATIVE_V2_G1_MSM = 160000,
    EXEC_NATIVE_V2_G1_MSM_TERM = 238000, /* four share their doublings */
    EXEC_NATIVE_V2_G2_MSM = 390000,
    EXEC_NATIVE_V2_G2_MSM_TERM = 550000,
    EXEC_NATIVE_V2_BLS_PAIRING = 1800000,
    EXEC_NATIVE_V2_BLS_PAIRING_PAIR = 800000,
    EXEC_NATIVE_V2_G1_MAP = 158000, /* with both square roots */
    EXEC_NATIVE_V2_G2_MAP = 450000,
    EXEC_NATIVE_V2_P256 = 280000,

    EXEC_NATIVE_V2_ENTRY = 9000,     /* any entry: its hash, its node of the payload's tree */
    EXEC_NATIVE_V2_ENTRY_BYTE = 26,  /* through that hash */
    EXEC_NATIVE_V2_DECODE = 6000,    /* a transaction decoded, its signing hash */
    EXEC_NATIVE_V2_DECODE_BYTE = 38, /* through that hash; zeros counted, or an access list read */
    EXEC_NATIVE_V2_SENDER = 48000,   /* the dearest signature; the sender's account read */
    EXEC_NATIVE_V2_RECOVER = 56000,  /* one authority of an EIP-7702 list, decoded */
    EXEC_NATIVE_V2_INBOX = 28000,    /* an inbox entry: L1's hash of it, the running hash */
    EXEC_NATIVE_V2_INBOX_BYTE = 32,  /* through L1's hash; zeros counted */
    EXEC_NATIVE_V2_APPLY = 6000,     /* gas bought and returned; sender and callee written */
    EXEC_NATIVE_V2_AUTHORIZATION = 2000, /* an account read and written, its code */
    EXEC_NATIVE_V2_ACCESS = 3900,        /* an address or slot: decoded, warm when it is read */

    EXEC_NATIVE_V2_BLOCK = 30000, /* header, block hash, cursor, base fee */
    EXEC_NATIVE_V2_BATCH = 70000, /* beside it where a batch or an epoch begins or ends */

    EXEC_NATIVE_V2_CHUNK = 24000,    /* a chunk closed: its point, its record, `inputs` */
    EXEC_NATIVE_V2_CHUNK_BYTE = 34,  /* hashed again, copied, through Horner's rule */
    EXEC_NATIVE_V2_HISTORY = 40,     /* each hash between the parent's and the oldest one read */
    EXEC_NATIVE_V2_ESCAPE = 12000,   /* an escape block's header derived */
    EXEC_NATIVE_V2_FEE_FLOOR = 3000, /* an entry of kind 4: one division */
};

/* The price `name` in a block whose environment is *env. */
#define EXEC_NATIVE_IN(env, name)                                                                  \
    ((env)->upgrades > 0 ? (int)EXEC_NATIVE_V2_##name : (int)EXEC_NATIVE_##name)
