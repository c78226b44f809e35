/* KoalaBear and its quintic extension in Montgomery form, without branches: of x and x - p as
 * unsigned words the smaller is the reduced one, a single instruction from sm_90 on. */
#pragma once

#include "base/core/field.h"
#include "prover/cuda/thread.cuh"

#define KB_MONT(constant) ((uint32_t)(((uint64_t)(constant) << 32) % TD_KB_P))
#define KB_ONE KB_MONT(1)

/* x < 2p */
GPU_FN uint32_t kb_drop(uint32_t x)
{
    return gpu_min(x, x - TD_KB_P);
}

/* x in [-p, 2^31): what is not negative stays as it is. */
GPU_FN uint32_t kb_lift(uint32_t x)
{
    return gpu_min(x, x + TD_KB_P);
}

GPU_FN uint32_t kb_add(uint32_t a, uint32_t b)
{
    return kb_drop(a + b);
}

GPU_OPAQUE uint32_t KB_MINUS_P = 0u - TD_KB_P;

/* The same.  ptxas gives half of a kb_add to the multiplier, even where that is the busier unit;
 * a sum of three stays with the adder.  */
GPU_FN uint32_t kb_add_on_adder(uint32_t a, uint32_t b)
{
    return kb_lift(a + b + KB_MINUS_P);
}

GPU_FN uint32_t kb_sub(uint32_t a, uint32_t b)
{
    return kb_lift(a - b);
}

/* x / 2^32, for x < 2^32 p. */
GPU_FN uint32_t kb_reduce(uint64_t x)
{
    return kb_drop(gpu_mad_high((uint32_t)x * TD_KB_MONT_NEG_INV, TD_KB_P, x));
}

/* Factors in [-p, p]; the product is left in (-p, p), as p^2 + 2^31 p < 2^32 p. */
GPU_FN int32_t kb_mul_signed(int32_t a, int32_t b)
{
    int64_t x = gpu_mul_wide_signed(a, b);
    return gpu_mad_high_signed((int32_t)((uint32_t)x * TD_KB_MONT_NEG_INV), (int32_t)TD_KB_P, x);
}

/* One factor may be any word. */
GPU_FN uint32_t kb_mul(uint32_t a, uint32_t b)
{
    return kb_reduce((uint64_t)a * b);
}

/* sum + a b, kept below 2^32 p: many products share one kb_reduce.  The sum may hold one more
 * product of two elements, from gpu_mad, since 2 p^2 < 2^32 p. */
GPU_FN uint64_t kb_accumulate(uint64_t sum, uint32_t a, uint32_t b)
{
    return gpu_drop_high(gpu_mad(a, b, sum), TD_KB_P);
}

GPU_FN uint32_t kb_mont(uint32_t plain)
{
    return kb_mul(plain, TD_KB_MONT_R2);
}

GPU_FN uint32_t kb_plain(uint32_t a)
{
    return kb_reduce(a);
}

/* a / 2^bits for bits <= 24, as 1 / 2^bits = -(p - 1) / 2^bits; left in (-p, a >> bits]. */
GPU_FN uint32_t kb_shrink(uint32_t a, uint32_t bits)
{
    return (a >> bits) - (a & ((1u << bits) - 1)) * ((TD_KB_P - 1) >> bits);
}

GPU_FN uint32_t kb_halve(uint32_t a, uint32_t bits)
{
    return kb_lift(kb_shrink(a, bits));
}

GPU_FN uint32_t kb_pow(uint32_t a, uint32_t e)
{
    uint32_t result = KB_ONE;
    GPU_ROLLED
    for (; e != 0; e >>= 1, a = kb_mul(a, a)) {
        if (e & 1)
            result = kb_mul(result, a);
    }
    return result;
}

/* That of 0 is 0. */
GPU_FN uint32_t kb_inverse(uint32_t a)
{
    return kb_pow(a, TD_KB_P - 2);
}

/* ---- the extension */

/* A sum of products that is not reduced yet. */
struct ext_sum {
    uint64_t c[5];
};

GPU_FN struct gpu_ext ext_of(uint32_t a)
{
    struct gpu_ext x = {{a, 0, 0, 0, 0}};
    return x;
}

GPU_FN struct gpu_ext ext_load(const uint32_t *at, size_t pitch)
{
    struct gpu_ext x = {{at[0], at[pitch], at[2 * pitch], at[3 * pitch], at[4 * pitch]}};
    return x;
}

GPU_FN void ext_store(uint32_t *at, size_t pitch, struct gpu_ext a)
{
    GPU_UNROLLED
    for (uint32_t i = 0; i < 5; i++)
        at[i * pitch] = a.c[i];
}

GPU_FN struct gpu_ext ext_add(struct gpu_ext a, struct gpu_ext b)
{
    GPU_UNROLLED
    for (uint32_t i = 0; i < 5; i++)
        a.c[i] = kb_add(a.c[i], b.c[i]);
    return a;
}

GPU_FN struct gpu_ext ext_sub(struct gpu_ext a, struct gpu_ext b)
{
    GPU_UNROLLED
    for (uint32_t i = 0; i < 5; i++)
        a.c[i] = kb_sub(a.c[i], b.c[i]);
    return a;
}

GPU_FN struct gpu_ext ext_scale(struct gpu_ext a, uint32_t by)
{
    GPU_UNROLLED
    for (uint32_t i = 0; i < 5; i++)
        a.c[i] = kb_mul(a.c[i], by);
    return a;
}

GPU_FN void ext_accumulate(struct ext_sum *sum, struct gpu_ext a, uint32_t by)
{
    GPU_UNROLLED
    for (uint32_t i = 0; i < 5; i++)
        sum->c[i] = kb_accumulate(sum->c[i], a.c[i], by);
}

/* The same for term i of `count`, all products of elements.  It corrects every other, and the last.
 */
GPU_FN void ext_accumulate_term(struct ext_sum *sum, struct gpu_ext a, uint32_t by, uint32_t i,
                                uint32_t count)
{
    GPU_UNROLLED
    for (uint32_t k = 0; k < 5; k++)
        sum->c[k] = (count - i) % 2 == 0 ? gpu_mad(a.c[k], by, sum->c[k])
                                         : kb_accumulate(sum->c[k], a.c[k], by);
}

GPU_FN struct gpu_ext ext_reduce(const struct ext_sum *sum)
{
    struct gpu_ext x;
    GPU_UNROLLED
    for (uint32_t i = 0; i < 5; i++)
        x.c[i] = kb_reduce(sum->c[i]);
    return x;
}

/* Moved by one instruction. */
struct __attribute__((aligned(16))) quad {
    uint32_t w[4];
};

/* The sums of four neighbouring rows. */
GPU_FN void quads_store(uint32_t *at, size_t pitch, const struct ext_sum *sums)
{
    GPU_UNROLLED
    for (uint32_t k = 0; k < 5; k++) {
        struct quad q;
        GPU_UNROLLED
        for (uint32_t i = 0; i < 4; i++)
            q.w[i] = kb_reduce(sums[i].c[k]);
        *(struct quad *)(at + k * pitch) = q;
    }
}

/* Adds the sum of b_i (a X^i), with X^5 = 1 - X^2: 25 products. */
GPU_FN void ext_accumulate_product(struct ext_sum *sum, struct gpu_ext a, struct gpu_ext b)
{
    GPU_UNROLLED
    for (uint32_t i = 0; i < 5; i++) {
        struct gpu_ext times_x = {{a.c[4], a.c[0], kb_sub(a.c[1], a.c[4]), a.c[2], a.c[3]}};
        ext_accumulate_term(sum, a, b.c[i], i, 5);
        a = times_x;
    }
}

GPU_FN struct gpu_ext ext_mul(struct gpu_ext a, struct gpu_ext b)
{
    struct ext_sum sum = {{0}};
    ext_accumulate_product(&sum, a, b);
    return ext_reduce(&sum);
}

/* a^(p + .. + p^4) over the norm, which lies in F_p.  Source: Itoh and Tsujii (1988). */
GPU_FN struct gpu_ext ext_inverse(struct gpu_ext a, const struct gpu_frobenius *frobenius)
{
    struct gpu_ext norm = a, conjugates = a;
    GPU_ROLLED
    for (uint32_t step = 0; step < 4; step++) {
        struct ext_sum sum = {{0}};
        GPU_UNROLLED
        for (uint32_t i = 0; i < 5; i++)
            ext_accumulate_term(&sum, frobenius->of[i], norm.c[i], i, 5);
        conjugates = ext_reduce(&sum);
        norm = ext_mul(conjugates, a);
    }
    return ext_scale(conjugates, kb_inverse(norm.c[0]));
}

/* Eight chains, so that no operation waits for the one before. */
GPU_FN void chains(const struct gpu_products *a, struct gpu_thread t, bool adds)
{
    uint32_t x[8], sum = 0;
    GPU_UNROLLED
    for (uint32_t i = 0; i < 8; i++)
        x[i] = t.index + i;
    GPU_ROLLED
    for (uint32_t done = 0; done < GPU_PRODUCTS_EACH; done += 32) {
        GPU_UNROLLED
        for (uint32_t i = 0; i < 32; i++)
            x[i % 8] = adds ? kb_add(x[i % 8], x[(i + 1) % 8]) : kb_mul(x[i % 8], x[i % 8]);
    }
    GPU_UNROLLED
    for (uint32_t i = 0; i < 8; i++)
        sum += x[i];
    GPU_AT(uint32_t, a->out)[t.index] = sum;
}

GPU_FN void products(const struct gpu_products *a, struct gpu_thread t)
{
    chains(a, t, false);
}

GPU_FN void additions(const struct gpu_products *a, struct gpu_thread t)
{
    chains(a, t, true);
}
