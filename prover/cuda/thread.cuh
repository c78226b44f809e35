/* What a kernel may use of CUDA, and the same for a C compiler: kernels are written in what both
 * languages share, so that machines without a GPU run them too (tests/prover/cuda/emulator.h).
 *
 * A kernel is a function of its arguments and a thread.  It is called once for each of its phases,
 * with a barrier of the block in between, and there are no other barriers:
 *
 *     device   each thread:  phase 0, __syncthreads(), phase 1, ..    (inlined: no branch remains)
 *     host     each phase:   all threads of the block, in any order
 *
 * So no thread can miss a barrier, and what outlives a phase lies in shared memory. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "prover/cuda/kernels.h"

struct gpu_thread {
    uint32_t x, y;  /* of its block in the grid */
    uint32_t id;    /* in the block */
    uint32_t index; /* x * threads + id */
    uint32_t phase;
    uint32_t *shared;
};

#define GPU_AT(type, address) ((type *)gpu_pointer(address))

#ifdef __CUDACC__
#define GPU_FN static __device__ __forceinline__
#define GPU_UNROLLED _Pragma("unroll")
#define GPU_ROLLED _Pragma("unroll 1")
#define GPU_OPAQUE __constant__ /* a constant whose value the compiler must not use */

/* Not __cvta_global_to_generic: with it nvcc 13.0 does not finish compiling air.cuh. */
GPU_FN void *gpu_pointer(uint64_t address)
{
    __builtin_assume(__isGlobal((void *)address));
    return (void *)address;
}

GPU_FN uint32_t gpu_swap_bytes(uint32_t a)
{
    return __byte_perm(a, 0, 0x0123);
}

GPU_FN uint32_t gpu_reverse(uint32_t a, uint32_t bits)
{
    return __brev(a) >> 1 >> (31 - bits);
}

GPU_FN void gpu_atomic_min(uint32_t *at, uint32_t a)
{
    atomicMin(at, a);
}

GPU_FN void gpu_atomic_add(uint64_t *at, uint64_t a)
{
    atomicAdd((unsigned long long *)at, (unsigned long long)a);
}
#else
#define GPU_FN static inline
#define GPU_UNROLLED
#define GPU_ROLLED
#define GPU_OPAQUE static const

static _Thread_local uint64_t gpu_host_offset; /* from an address on the device to its copy here */

GPU_FN void *gpu_pointer(uint64_t address)
{
    return (void *)(uintptr_t)(address + gpu_host_offset);
}

GPU_FN uint32_t gpu_swap_bytes(uint32_t a)
{
    return __builtin_bswap32(a);
}

GPU_FN uint32_t gpu_reverse(uint32_t a, uint32_t bits)
{
    uint32_t reversed = 0;
    for (; bits > 0; bits--, a >>= 1)
        reversed = reversed << 1 | (a & 1);
    return reversed;
}

GPU_FN void gpu_atomic_min(uint32_t *at, uint32_t a)
{
    *at = a < *at ? a : *at;
}

GPU_FN void gpu_atomic_add(uint64_t *at, uint64_t a)
{
    *at += a;
}
#endif

/* GPU_PLAIN builds the kernels that a device falls back to (check.h). */
#if defined(__CUDACC__) && !defined(GPU_PLAIN)
/* The upper word of a b + c.  ptxas makes one instruction of this pair, but two to four of
 * mad.wide or of the same in C. */
GPU_FN uint32_t gpu_mad_high(uint32_t a, uint32_t b, uint64_t c)
{
    uint32_t low = (uint32_t)c, high = (uint32_t)(c >> 32);
    asm("mad.lo.cc.u32 %0, %2, %3, %0;\n\tmadc.hi.u32 %1, %2, %3, %1;"
        : "+&r"(low), "+r"(high)
        : "r"(a), "r"(b));
    return high;
}

GPU_FN int32_t gpu_mad_high_signed(int32_t a, int32_t b, int64_t c)
{
    int32_t low = (int32_t)c, high = (int32_t)(c >> 32);
    asm("mad.lo.cc.s32 %0, %2, %3, %0;\n\tmadc.hi.s32 %1, %2, %3, %1;"
        : "+&r"(low), "+r"(high)
        : "r"(a), "r"(b));
    return high;
}

/* These two work in place, where the same in C has each half copied before and after. */
GPU_FN uint64_t gpu_mad(uint32_t a, uint32_t b, uint64_t c)
{
    asm("{.reg .u32 l, h; mov.b64 {l, h}, %0; mad.lo.cc.u32 l, %1, %2, l; madc.hi.u32 h, %1, %2, "
        "h; "
        "mov.b64 %0, {l, h};}"
        : "+l"(c)
        : "r"(a), "r"(b));
    return c;
}

/* Takes `by` from the upper word, if that is as large. */
GPU_FN uint64_t gpu_drop_high(uint64_t x, uint32_t by)
{
    asm("{.reg .u32 l, h, d; mov.b64 {l, h}, %0; sub.u32 d, h, %1; min.u32 h, h, d; "
        "mov.b64 %0, {l, h};}"
        : "+l"(x)
        : "r"(by));
    return x;
}

GPU_OPAQUE uint32_t GPU_ALL_BITS = UINT32_MAX;

/* Keeps an address in shared memory in a register.  From sm_90 on, ptxas would compute it again for
 * each access, from a special register that is slow to read. */
GPU_FN void *gpu_keep_shared(void *at)
{
    return __cvta_shared_to_generic((uint32_t)__cvta_generic_to_shared(at) & GPU_ALL_BITS);
}

/* In C, nvcc multiplies without signs and corrects the result. */
GPU_FN int64_t gpu_mul_wide_signed(int32_t a, int32_t b)
{
    int64_t product;
    asm("mul.wide.s32 %0, %1, %2;" : "=l"(product) : "r"(a), "r"(b));
    return product;
}

/* Most lookups of a warp are of one row: the first lane of those that agree adds for all. */
GPU_FN void gpu_atomic_increment(uint32_t *at)
{
    uint32_t same = __match_any_sync(__activemask(), (unsigned long long)at);
    if (threadIdx.x % 32 == __ffs(same) - 1)
        atomicAdd(at, __popc(same));
}
#else
GPU_FN uint32_t gpu_mad_high(uint32_t a, uint32_t b, uint64_t c)
{
    return (uint32_t)(((uint64_t)a * b + c) >> 32);
}

GPU_FN int32_t gpu_mad_high_signed(int32_t a, int32_t b, int64_t c)
{
    return (int32_t)(((int64_t)a * b + c) >> 32);
}

GPU_FN uint64_t gpu_mad(uint32_t a, uint32_t b, uint64_t c)
{
    return (uint64_t)a * b + c;
}

GPU_FN uint64_t gpu_drop_high(uint64_t x, uint32_t by)
{
    return x >> 32 < by ? x : x - ((uint64_t)by << 32);
}

GPU_FN void *gpu_keep_shared(void *at)
{
    return at;
}

GPU_FN int64_t gpu_mul_wide_signed(int32_t a, int32_t b)
{
    return (int64_t)a * b;
}

GPU_FN void gpu_atomic_increment(uint32_t *at)
{
#ifdef __CUDACC__
    atomicAdd(at, 1);
#else
    ++*at;
#endif
}
#endif

GPU_FN uint32_t gpu_min(uint32_t a, uint32_t b)
{
    return a < b ? a : b;
}
