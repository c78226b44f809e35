/* Poseidon2 of width 24 (base/core/poseidon2.h): a state in each thread's registers.  Rounds are
 * loops, so that the code stays in the instruction cache. */
#pragma once

#include "prover/cuda/tree.cuh"

/* Where the outputs of the S-boxes go, plain and one after the other, if they are wanted. */
struct p2_log {
    uint32_t *cells;
    size_t stride; /* 0: they are not */
};

/* x in [-p, p]: an element less p with its constant added needs no correction. */
GPU_FN uint32_t p2_cube(uint32_t x, struct p2_log *log)
{
    uint32_t cube =
        kb_lift((uint32_t)kb_mul_signed(kb_mul_signed((int32_t)x, (int32_t)x), (int32_t)x));
    if (log->stride != 0) {
        *log->cells = kb_plain(cube);
        log->cells += log->stride;
    }
    return cube;
}

GPU_FN void p2_external(uint32_t *s)
{
    GPU_UNROLLED
    for (uint32_t i = 0; i < 24; i += 4) {
        uint32_t a = s[i], b = s[i + 1], c = s[i + 2], d = s[i + 3];
        uint32_t ab = kb_add_on_adder(a, b), cd = kb_add_on_adder(c, d);
        uint32_t all = kb_add(ab, cd);
        uint32_t all_b = kb_add_on_adder(all, b), all_d = kb_add_on_adder(all, d);
        s[i] = kb_add(all_b, ab);
        s[i + 1] = kb_add(all_b, kb_add(c, c));
        s[i + 2] = kb_add(all_d, cd);
        s[i + 3] = kb_add(all_d, kb_add(a, a));
    }
    GPU_UNROLLED
    for (uint32_t i = 0; i < 4; i++) {
        uint32_t sum = s[i];
        GPU_UNROLLED
        for (uint32_t k = 4; k < 24; k += 4)
            sum = kb_add_on_adder(sum, s[i + k]);
        GPU_UNROLLED
        for (uint32_t k = 0; k < 24; k += 4)
            s[i + k] = kb_add(s[i + k], sum);
    }
}

/* ---- partial rounds: element i becomes S + v_i s_i, S being the sum of all.  Nine pairs (a, b)
 * have v_a = -v_b = v, so their sum u and their difference d go on as
 *
 *     u' = 2 S + v d,  d' = v u    and so    u'' = 2 S' + v^2 u
 *
 * which is one product for two elements, as in base/host/poseidon2_vector_kernel.h. */

#define P2_PAIRS 9u
#define P2_HALF ((TD_KB_P + 1) / 2)
#define P2_SHRUNK(bits) (TD_KB_P - ((TD_KB_P - 1) >> (bits))) /* 1 / 2^bits */

struct p2_pair {
    uint32_t a, b, over_v, half_v;
};

GPU_FN struct p2_pair p2_pair_of(uint32_t i)
{
    const struct p2_pair pairs[P2_PAIRS] = {
        {3, 6, KB_MONT(2), KB_MONT(P2_SHRUNK(2))},
        {4, 7, KB_MONT((TD_KB_P + 1) / 3), KB_MONT(P2_HALF + 1)},
        {5, 8, KB_MONT(P2_SHRUNK(2)), KB_MONT(2)},
        {9, 16, KB_MONT(1 << 8), KB_MONT(P2_SHRUNK(9))},
        {11, 17, KB_MONT(1 << 3), KB_MONT(P2_SHRUNK(4))},
        {12, 18, KB_MONT(1 << 4), KB_MONT(P2_SHRUNK(5))},
        {13, 19, KB_MONT(1 << 5), KB_MONT(P2_SHRUNK(6))},
        {14, 20, KB_MONT(1 << 6), KB_MONT(P2_SHRUNK(7))},
        {15, 23, KB_MONT(1 << 24), 1u << (32 - 25)}};
    return pairs[i];
}

/* Of all elements but the first.  Each term is below 2^31. */
GPU_FN uint32_t p2_sum_of_rest(const uint32_t *s, const uint32_t *u)
{
    uint64_t total = (uint64_t)(s[1] + s[2]) + (s[10] + s[21]) + (s[22] + u[8]);
    GPU_UNROLLED
    for (uint32_t i = 0; i < 8; i += 2)
        total += u[i] + u[i + 1];
    /* 2^31 = 2^24 - 1; together below 2p. */
    return kb_add((uint32_t)(total >> 31) * 0xFFFFFFu, (uint32_t)total & 0x7FFFFFFFu);
}

/* 9 a or 16 a, without the long products of kb_mul: a >> shift is the quotient or one less. */
GPU_FN uint32_t p2_times(uint32_t a, uint32_t factor, uint32_t shift)
{
    return kb_drop(factor * a - (a >> shift) * TD_KB_P);
}

/* `u` are this round's sums; `before` the last one's, and become the next one's.  Those that shrink
 * by eight bits or more take one correction, and may be up to 2^23 above p. */
GPU_FN void p2_partial_round(uint32_t *s, uint32_t *before, const uint32_t *u, uint32_t constant,
                             struct p2_log *log)
{
    uint32_t rest = p2_sum_of_rest(s, u), cube = p2_cube(s[0] + constant - TD_KB_P, log);
    uint32_t sum = kb_add(rest, cube), twice = kb_add(sum, sum);
    s[0] = kb_sub(rest, cube);
    s[1] = kb_add(sum, s[1]);
    s[2] = kb_add(sum, kb_add(s[2], s[2]));
    s[10] = kb_add(sum, kb_halve(s[10], 2));
    s[21] = kb_sub(sum, kb_halve(s[21], 7));
    s[22] = kb_sub(sum, kb_halve(s[22], 9));
    before[0] = kb_add(twice, kb_halve(before[0], 2));
    before[1] = kb_add(twice, p2_times(before[1], 9, 28));
    before[2] = kb_add(twice, p2_times(before[2], 16, 27));
    before[3] = kb_lift(twice + kb_shrink(before[3], 16));
    before[4] = kb_add(twice, kb_halve(before[4], 6));
    before[5] = kb_lift(twice + kb_shrink(before[5], 8));
    before[6] = kb_lift(twice + kb_shrink(before[6], 10));
    before[7] = kb_lift(twice + kb_shrink(before[7], 12));
    before[8] = kb_add(twice, kb_mul(before[8], P2_SHRUNK(48 - 32)));
}

GPU_FN void p2_partial_rounds(uint32_t *s, const uint32_t *constants, struct p2_log *log)
{
    uint32_t even[P2_PAIRS], odd[P2_PAIRS];
    GPU_UNROLLED
    for (uint32_t i = 0; i < P2_PAIRS; i++) {
        struct p2_pair pair = p2_pair_of(i);
        even[i] = kb_add(s[pair.a], s[pair.b]);
        odd[i] = kb_mul(s[pair.a] + TD_KB_P - s[pair.b], pair.over_v); /* as if of round -1 */
    }
    GPU_ROLLED
    for (uint32_t round = 0;; round += 2) {
        p2_partial_round(s, odd, even, constants[round], log);
        if (round == 22)
            break;
        p2_partial_round(s, even, odd, constants[round + 1], log);
    }
    GPU_UNROLLED
    for (uint32_t i = 0; i < P2_PAIRS; i++) {
        struct p2_pair pair = p2_pair_of(i);
        uint32_t half_sum = kb_mul(odd[i], KB_MONT(P2_HALF));
        uint32_t half_difference = kb_mul(even[i], pair.half_v);
        s[pair.a] = kb_add(half_sum, half_difference);
        s[pair.b] = kb_sub(half_sum, half_difference);
    }
}

/* ---- the permutation */

GPU_FN void p2_rounds(uint32_t *s, const union gpu_round_constants *constants, struct p2_log log)
{
    GPU_ROLLED
    for (uint32_t round = 0;; round++) {
        p2_external(s);
        if (round == 8)
            return;
        if (round == 4)
            p2_partial_rounds(s, constants->p2.partial, &log);
        GPU_UNROLLED
        for (uint32_t i = 0; i < 24; i++)
            s[i] = p2_cube(s[i] + constants->p2.full[24 * round + i] - TD_KB_P, &log);
    }
}

GPU_FN void p2_permute(uint32_t *s, const union gpu_round_constants *constants)
{
    struct p2_log none = {NULL, 0};
    p2_rounds(s, constants, none);
}

GPU_FN void p2_store(uint32_t *out, size_t pitch, const uint32_t *s)
{
    GPU_UNROLLED
    for (uint32_t i = 0; i < 9; i++)
        out[i * pitch] = kb_plain(s[i]);
}

/* Rows come first: they are nearly all that is hashed. */
GPU_FN void p2_load(uint32_t *s, const struct gpu_leaves *a, const uint32_t *leaf, uint32_t done,
                    uint32_t left)
{
    if (a->log_arity == 0) {
        size_t rows = (size_t)1 << a->log_rows, at = done * rows;
        GPU_UNROLLED
        for (uint32_t i = 0; i < 15; i++, at += rows)
            s[i] = i < left ? leaf[at] : 0;
        return;
    }
    GPU_UNROLLED
    for (uint32_t i = 0; i < 15; i++)
        s[i] = i < left ? leaf_word(a, leaf, done + i) : 0;
}

GPU_FN void p2_leaves(const struct gpu_leaves *a, struct gpu_thread t)
{
    uint32_t s[24] = {0}, length = a->width << a->log_arity;
    if (t.index >= a->count)
        return;
    const uint32_t *leaf = leaf_at(a, t.index);
    uint32_t *out = GPU_AT(uint32_t, a->out) + t.index;
    s[15] = kb_mont(a->tag);
    s[16] = kb_mont(length + a->after);
    if (a->before > 0) {
        GPU_UNROLLED
        for (uint32_t i = 0; i < 9; i++)
            s[15 + i] = kb_mont(out[i * a->out_pitch]);
    }
    GPU_ROLLED
    for (uint32_t done = 0; done < length; done += 15) {
        p2_load(s, a, leaf, done, length - done);
        p2_permute(s, &a->constants);
    }
    GPU_UNROLLED
    for (uint32_t i = 0; i < 9; i++)
        s[i] = a->after > 0 ? s[15 + i] : s[i];
    p2_store(out, a->out_pitch, s);
}

GPU_FN void p2_nodes(const struct gpu_nodes *a, struct gpu_thread t)
{
    uint32_t s[24] = {0}, child = child_of(a, t.index);
    if (t.index >= a->count)
        return;
    GPU_UNROLLED
    for (uint32_t i = 0; i < 9; i++) {
        s[i] = kb_mont(GPU_AT(const uint32_t, a->left)[i * a->pitch + child]);
        s[9 + i] = kb_mont(GPU_AT(const uint32_t, a->right)[i * a->right_pitch + child]);
    }
    s[18] = kb_mont(a->tag);
    p2_permute(s, &a->constants);
    p2_store(GPU_AT(uint32_t, a->out) + t.index, a->pitch, s);
}

GPU_FN void p2_grind(const struct gpu_grind *a, struct gpu_thread t)
{
    uint64_t nonce = a->first_nonce + t.index;
    uint32_t s[24] = {kb_mont((uint32_t)nonce & 0x3FFFFFFFu), kb_mont((uint32_t)(nonce >> 30))};
    GPU_UNROLLED
    for (uint32_t i = 15; i < 24; i++)
        s[i] = a->state[i];
    p2_permute(s, &a->constants);
    if ((kb_plain(s[0]) & ((1u << a->bits) - 1)) == 0)
        gpu_atomic_min(GPU_AT(uint32_t, a->best), t.index);
}
