/* For translated kernels: the instructions that are more than an expression of C.  Operands come
 * extended to 64 bits as their type says; the caller cuts the result to `bits`.
 * Source: NVIDIA, Parallel Thread Execution ISA, "Instruction Set". */
#pragma once

#include <stdbool.h>

#include "tests/prover/cuda/ptx/machine.h"

__extension__ typedef __int128 int128_t;
__extension__ typedef unsigned __int128 uint128_t;

static inline uint64_t ptx_ones(uint32_t count)
{
    return count < 64 ? (UINT64_C(1) << count) - 1 : UINT64_MAX;
}

/* A device gives some value for a division by zero; no kernel should rely on it. */
static inline int128_t ptx_divisor(int128_t b, uint32_t line)
{
    if (b == 0)
        ptx_refuse(line, "division by zero");
    return b;
}

/* Without leading zeros. */
static inline uint32_t ptx_length(uint64_t a)
{
    return a == 0 ? 0 : 64 - (uint32_t)__builtin_clzll(a);
}

static inline uint32_t ptx_bfind(int128_t a, uint32_t bits, bool shift_amount)
{
    uint32_t length = ptx_length((uint64_t)(a < 0 ? ~a : a));
    return length > 0 && shift_amount ? bits - length : length - 1;
}

static inline uint64_t ptx_brev(uint64_t a, uint32_t bits)
{
    uint64_t reversed = 0;
    for (; a != 0; a &= a - 1)
        reversed |= UINT64_C(1) << (bits - 1) >> __builtin_ctzll(a);
    return reversed;
}

static inline uint64_t ptx_bfe(int128_t a, uint8_t first, uint8_t length, bool is_signed)
{
    uint64_t mask = ptx_ones(length), field = (uint64_t)(a >> (first < 64 ? first : 64)) & mask;
    return is_signed && field > mask / 2 ? field | ~mask : field;
}

static inline uint64_t ptx_bfi(uint64_t a, uint64_t b, uint8_t first, uint8_t length)
{
    return first < 64 ? (b & ~(ptx_ones(length) << first)) | (a & ptx_ones(length)) << first : b;
}

static inline uint32_t ptx_prmt(uint64_t bytes, uint32_t selectors)
{
    uint32_t result = 0;
    for (uint32_t i = 0; i < 4; i++, selectors >>= 4) {
        uint32_t byte = bytes >> 8 * (selectors & 7) & 0xFF;
        result |= (selectors & 8 ? (byte >> 7) * 0xFF : byte) << 8 * i;
    }
    return result;
}

static inline uint32_t ptx_lop3(uint32_t a, uint32_t b, uint32_t c, uint32_t table)
{
    uint32_t result = 0;
    for (uint32_t i = 0; i < 8; i++) {
        if (table >> i & 1)
            result |= (i & 4 ? a : ~a) & (i & 2 ? b : ~b) & (i & 1 ? c : ~c);
    }
    return result;
}
