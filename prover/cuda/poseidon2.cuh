/* Poseidon2 of width 24 (base/core/poseidon2.h): a state in each thread's registers.  Rounds are
 * loops, so that the code stays in the instruction cache. */
#pragma once

#include "prover/cuda/tree.cuh"

/* The square is left between 0 and 2p. */
GPU_FN uint32_t p2_cube(uint32_t x)
{
    uint64_t square = (uint64_t)x * x;
    uint32_t q = (uint32_t)square * TD_KB_MONT_NEG_INV;
    return kb_mul((uint32_t)((square + (uint64_t)q * TD_KB_P) >> 32), x);
}

GPU_FN void p2_external(uint32_t *s)
{
    GPU_UNROLLED
    for (uint32_t i = 0; i < 24; i += 4) {
        uint32_t a = s[i], b = s[i + 1], c = s[i + 2], d = s[i + 3];
        uint32_t ab = kb_add(a, b), cd = kb_add(c, d), all = kb_add(ab, cd);
        uint32_t all_b = kb_add(all, b), all_d = kb_add(all, d);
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
            sum = kb_add(sum, s[i + k]);
        GPU_UNROLLED
        for (uint32_t k = 0; k < 24; k += 4)
            s[i + k] = kb_add(s[i + k], sum);
    }
}

GPU_FN uint32_t p2_twice(uint32_t x)
{
    return kb_add(x, x);
}

/* The diagonal is -2, 1, 2, 1/2, 3, 4, -1/2, -3, -4, then seven powers of 1/2 and eight negated. */
GPU_FN void p2_internal(uint32_t *s)
{
    const uint32_t halvings[15] = {8, 2, 3, 4, 5, 6, 24, 8, 3, 4, 5, 6, 7, 9, 24};
    uint64_t total = 0;
    GPU_UNROLLED
    for (uint32_t i = 0; i < 24; i += 2)
        total += s[22 - i] + s[23 - i];
    /* 2^31 = 2^24 - 1; together below 2p. */
    uint32_t sum = kb_add((uint32_t)(total >> 31) * 0xFFFFFFu, (uint32_t)total & 0x7FFFFFFFu);
    s[0] = kb_sub(sum, p2_twice(s[0]));
    s[1] = kb_add(sum, s[1]);
    s[2] = kb_add(sum, p2_twice(s[2]));
    s[3] = kb_add(sum, kb_halve(s[3], 1));
    s[4] = kb_add(sum, kb_add(s[4], p2_twice(s[4])));
    s[5] = kb_add(sum, p2_twice(p2_twice(s[5])));
    s[6] = kb_sub(sum, kb_halve(s[6], 1));
    s[7] = kb_sub(sum, kb_add(s[7], p2_twice(s[7])));
    s[8] = kb_sub(sum, p2_twice(p2_twice(s[8])));
    GPU_UNROLLED
    for (uint32_t i = 9; i < 24; i++) {
        uint32_t x = kb_halve(s[i], halvings[i - 9]);
        s[i] = i < 16 ? kb_add(sum, x) : kb_sub(sum, x);
    }
}

GPU_FN void p2_permute(uint32_t *s, const union gpu_round_constants *constants)
{
    GPU_ROLLED
    for (uint32_t round = 0;; round++) {
        p2_external(s);
        if (round == 8)
            return;
        GPU_ROLLED
        for (uint32_t i = 0; round == 4 && i < 23; i++) {
            s[0] = p2_cube(kb_add(s[0], constants->p2.partial[i]));
            p2_internal(s);
        }
        GPU_UNROLLED
        for (uint32_t i = 0; i < 24; i++)
            s[i] = p2_cube(kb_add(s[i], constants->p2.full[24 * round + i]));
    }
}

GPU_FN void p2_store(uint32_t *out, size_t pitch, const uint32_t *s)
{
    GPU_UNROLLED
    for (uint32_t i = 0; i < 9; i++)
        out[i * pitch] = kb_plain(s[i]);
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
        GPU_UNROLLED
        for (uint32_t i = 0; i < 15; i++)
            s[i] = done + i < length ? leaf_word(a, leaf, done + i) : 0;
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
