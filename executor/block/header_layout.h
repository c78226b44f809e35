/* Flags and offsets of the consensus header [P-2.1], for executor/block. */
#pragma once

#include "executor/chain.h"

enum {
    FLAG_FILLER = 1,
    FLAG_END_BATCH = 2,
    FLAG_ESCAPE = 4,
    FLAG_ERA_START = 8,
    FLAG_VERSION_SHIFT = 4, /* the high four bits are the version minus one */
};

/* Where they stand; what lies between is bound by the hash alone. */
enum offset {
    EPOCH = 0,
    NUMBER = 16,
    FLAGS = 24,
    PREV_HASH = 65,
    TS_MS = 97,
    PAYLOAD_ROOT = 107,
    PAYLOAD_BYTES = 139,
    TX_COUNT = 143,
    INBOX_COUNT = 187,
    NEXT_SET_HASH = 363,
};
_Static_assert(NEXT_SET_HASH + TD_HASH_BYTES == EXEC_HEADER_BYTES, "the last field ends it");
