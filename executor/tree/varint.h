/* LEB128 in its shortest form, below 2^32: the lengths and distances of published data. */
#pragma once

#include "base/core/codec.h"

#define EXEC_VARINT_BYTES_MAX 5u

static inline void exec_put_varint(struct td_writer *w, uint32_t v)
{
    while (v >= 0x80u) {
        td_put_u8(w, (uint8_t)(v | 0x80u));
        v >>= 7;
    }
    td_put_u8(w, (uint8_t)v);
}

/* Anything else fails the reader with TD_E_MALFORMED, and is 0. */
static inline uint32_t exec_get_varint(struct td_reader *r)
{
    uint64_t v = 0;
    for (uint32_t shift = 0; shift < 7u * EXEC_VARINT_BYTES_MAX; shift += 7u) {
        uint8_t b = td_get_u8(r);
        v |= (uint64_t)(b & 0x7Fu) << shift;
        if ((b & 0x80u) != 0)
            continue;
        if ((b == 0 && shift > 0) || v > UINT32_MAX)
            break;
        return (uint32_t)v;
    }
    td_reader_fail(r, TD_E_MALFORMED);
    return 0;
}
