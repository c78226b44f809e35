/* Keccak-256 as set F uses it (prover/stark/hash.h): a state in each thread's registers.
 * Source: FIPS 202, section 3.2. */
#pragma once

#include "prover/cuda/tree.cuh"

#define KECCAK_RATE_WORDS 34u
#define KECCAK_LAST_BIT (UINT64_C(1) << 63) /* of the padding, in lane 16 */

GPU_FN uint64_t keccak_rotate(uint64_t x, uint32_t bits)
{
    return x << bits | x >> (64 - bits) % 64;
}

GPU_FN void keccak_permute(uint64_t *s, const union gpu_round_constants *constants)
{
    const uint32_t rho[5][5] = {{0, 1, 62, 28, 27},
                                {36, 44, 6, 55, 20},
                                {3, 10, 43, 25, 39},
                                {41, 45, 15, 21, 8},
                                {18, 2, 61, 56, 14}};
    GPU_ROLLED
    for (uint32_t round = 0; round < 24; round++) {
        uint64_t parity[5], b[5][5];
        GPU_UNROLLED
        for (uint32_t x = 0; x < 5; x++)
            parity[x] = s[x] ^ s[x + 5] ^ s[x + 10] ^ s[x + 15] ^ s[x + 20];
        GPU_UNROLLED
        for (uint32_t x = 0; x < 5; x++) {
            uint64_t theta = parity[(x + 4) % 5] ^ keccak_rotate(parity[(x + 1) % 5], 1);
            GPU_UNROLLED
            for (uint32_t y = 0; y < 5; y++)
                b[(2 * x + 3 * y) % 5][y] = keccak_rotate(s[x + 5 * y] ^ theta, rho[y][x]);
        }
        GPU_UNROLLED
        for (uint32_t y = 0; y < 5; y++) {
            GPU_UNROLLED
            for (uint32_t x = 0; x < 5; x++)
                s[x + 5 * y] = b[y][x] ^ (~b[y][(x + 1) % 5] & b[y][(x + 2) % 5]);
        }
        s[0] ^= constants->keccak[round];
    }
}

/* Word i of a block.  Messages begin with one byte, so each word leaves its last for the next. */
GPU_FN void keccak_absorb(uint64_t *s, uint32_t i, uint32_t word, uint32_t *byte)
{
    s[i / 2] ^= (uint64_t)(word << 8 | *byte) << i % 2 * 32;
    *byte = word >> 24;
}

GPU_FN void keccak_store(uint32_t *out, size_t pitch, const uint64_t *s)
{
    GPU_UNROLLED
    for (uint32_t i = 0; i < 8; i++)
        out[i * pitch] = (uint32_t)(s[i / 2] >> i % 2 * 32);
}

GPU_FN void keccak_leaves(const struct gpu_leaves *a, struct gpu_thread t)
{
    uint64_t s[25] = {0};
    uint32_t length = a->width << a->log_arity, byte = 0;
    if (t.index >= a->count)
        return;
    const uint32_t *leaf = leaf_at(a, t.index);
    GPU_ROLLED
    for (uint32_t done = 0; done <= length; done += KECCAK_RATE_WORDS) {
        uint32_t words[KECCAK_RATE_WORDS]; /* all loads are under way before the first is used */
        GPU_UNROLLED
        for (uint32_t i = 0; i < KECCAK_RATE_WORDS; i++)
            words[i] = done + i < length ? leaf_word(a, leaf, done + i) : 0;
        GPU_UNROLLED
        for (uint32_t i = 0; i < KECCAK_RATE_WORDS; i++)
            keccak_absorb(s, i, done + i == length ? 1 : gpu_swap_bytes(kb_plain(words[i])), &byte);
        if (done + KECCAK_RATE_WORDS > length)
            s[16] ^= KECCAK_LAST_BIT;
        keccak_permute(s, &a->constants);
    }
    keccak_store(GPU_AT(uint32_t, a->out) + t.index, a->out_pitch, s);
}

GPU_FN void keccak_nodes(const struct gpu_nodes *a, struct gpu_thread t)
{
    uint64_t s[25] = {0};
    uint32_t child = child_of(a, t.index), byte = 1;
    if (t.index >= a->count)
        return;
    GPU_UNROLLED
    for (uint32_t i = 0; i < 8; i++)
        keccak_absorb(s, i, GPU_AT(const uint32_t, a->left)[i * a->pitch + child], &byte);
    GPU_UNROLLED
    for (uint32_t i = 0; i < 8; i++)
        keccak_absorb(s, 8 + i, GPU_AT(const uint32_t, a->right)[i * a->right_pitch + child],
                      &byte);
    keccak_absorb(s, 16, 1, &byte);
    s[16] = KECCAK_LAST_BIT;
    keccak_permute(s, &a->constants);
    keccak_store(GPU_AT(uint32_t, a->out) + t.index, a->pitch, s);
}

GPU_FN void keccak_grind(const struct gpu_grind *a, struct gpu_thread t)
{
    uint64_t s[25] = {0}, nonce = a->first_nonce + t.index;
    GPU_UNROLLED
    for (uint32_t i = 0; i < 4; i++)
        s[i] = (uint64_t)a->state[2 * i + 1] << 32 | a->state[2 * i];
    s[4] =
        (uint64_t)gpu_swap_bytes((uint32_t)nonce) << 32 | gpu_swap_bytes((uint32_t)(nonce >> 32));
    s[5] = 1;
    s[16] = KECCAK_LAST_BIT;
    keccak_permute(s, &a->constants);
    if (gpu_swap_bytes((uint32_t)s[0]) >> (32 - a->bits) == 0)
        gpu_atomic_min(GPU_AT(uint32_t, a->best), t.index);
}
