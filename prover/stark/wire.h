/* Words of proofs: little-endian for sets B and S, big-endian for set F, which L1 reads.
 * Freestanding. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/core/field.h"
#include "base/core/memory.h"

static inline uint32_t prv_load_be32(const uint8_t *b)
{
    return (uint32_t)b[0] << 24 | (uint32_t)b[1] << 16 | (uint32_t)b[2] << 8 | b[3];
}

static inline void prv_store_be32(uint8_t *b, uint32_t v)
{
    b[0] = (uint8_t)(v >> 24);
    b[1] = (uint8_t)(v >> 16);
    b[2] = (uint8_t)(v >> 8);
    b[3] = (uint8_t)v;
}

static inline uint32_t prv_load_le32(const uint8_t *b)
{
    return (uint32_t)b[3] << 24 | (uint32_t)b[2] << 16 | (uint32_t)b[1] << 8 | b[0];
}

static inline void prv_store_le32(uint8_t *b, uint32_t v)
{
    b[0] = (uint8_t)v;
    b[1] = (uint8_t)(v >> 8);
    b[2] = (uint8_t)(v >> 16);
    b[3] = (uint8_t)(v >> 24);
}

/* ---- reading: after the first fault every read answers 0 and `failed` stays set */

struct prv_wire {
    const uint8_t *at, *end;
    bool big, failed;
};

static inline uint32_t prv_wire_u32(struct prv_wire *w)
{
    if (w->end - w->at < 4)
        w->failed = true;
    if (w->failed)
        return 0;
    uint32_t v = w->big ? prv_load_be32(w->at) : prv_load_le32(w->at);
    w->at += 4;
    return v;
}

/* A canonical element. */
static inline struct td_kb prv_wire_kb(struct prv_wire *w)
{
    uint32_t v = prv_wire_u32(w);
    if (v >= TD_KB_P) {
        w->failed = true;
        v = 0;
    }
    return (struct td_kb){.v = v};
}

static inline void prv_wire_kbs(struct prv_wire *w, struct td_kb *out, size_t count)
{
    /* Without a branch for each word, where none is at fault. */
    if (!w->big && !w->failed && count <= (size_t)(w->end - w->at) / 4) {
        uint32_t beyond = 0;
        for (size_t i = 0; i < count; i++) {
            const uint32_t v = out[i].v = prv_load_le32(w->at + 4 * i);
            beyond |= v | (TD_KB_P - 1 - v);
        }
        if (beyond >> 31 == 0) {
            w->at += 4 * count;
            return;
        }
    }
    for (size_t i = 0; i < count; i++)
        out[i] = prv_wire_kb(w);
}
