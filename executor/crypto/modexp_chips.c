/* A modulus of up to twelve words is the call's own.  With a longer one, numbers have limbs of five
 * words; a column of their products stays below 2^384 - 1, so calls with that modulus add it up
 * exactly, and Barrett's method reduces (Handbook of Applied Cryptography, 14.42). */
#include "executor/crypto/modexp_chips.h"

#include "base/core/memory.h"
#include "executor/chips.h"
#include "executor/crypto/words.h"

#define CALL_WORDS 12u
#define LIMB 5u
#define LIMBS_MAX ((EXEC_MODEXP_CHIPS_WORDS + LIMB - 1u) / LIMB + 1u)

/* A limb as an operand of a call. */
struct slot {
    uint32_t w[CALL_WORDS];
};

struct ring {
    uint32_t limbs; /* of the modulus; 0: it fits a call */
    enum td_chip call;
    uint32_t m[LIMBS_MAX * LIMB];
    uint32_t x[2u * LIMBS_MAX * LIMB], q[2u * LIMBS_MAX * LIMB], t[LIMBS_MAX * LIMB];
    struct slot modulus[LIMBS_MAX], reciprocal[LIMBS_MAX], a[LIMBS_MAX], b[LIMBS_MAX];
};

/* The slots' upper words are zero and stay so. */
static void spread(struct slot *out, const uint32_t *words, uint32_t limbs)
{
    for (; limbs > 0; limbs--, out++, words += LIMB) {
        for (uint32_t i = 0; i < LIMB; i++)
            out->w[i] = words[i];
    }
}

/* The lowest `columns` limbs of a b, which have `limbs` each. */
static void multiply(uint32_t *out, const struct slot *a, const struct slot *b, uint32_t limbs,
                     uint32_t columns)
{
    static const struct slot ALL_ONES = {
        {~0u, ~0u, ~0u, ~0u, ~0u, ~0u, ~0u, ~0u, ~0u, ~0u, ~0u, ~0u}};
    struct slot sum = {{0}};
    for (uint32_t k = 0; k < columns; k++, out += LIMB) {
        const uint32_t first = k < limbs ? 0 : k - limbs + 1u, end = k < limbs ? k + 1u : limbs;
        for (uint32_t i = first; i < end; i++)
            td_chip_call(TD_CHIP_U384_MULADD, (uintptr_t)&sum, (uintptr_t)&a[i],
                         (uintptr_t)&b[k - i], (uintptr_t)&ALL_ONES);
        for (uint32_t i = 0; i < LIMB; i++)
            out[i] = sum.w[i];
        for (uint32_t i = 0; i < CALL_WORDS; i++)
            sum.w[i] = i + LIMB < CALL_WORDS ? sum.w[i + LIMB] : 0;
    }
}

/* a = a b mod m; b may be a. */
static void ring_mul(struct ring *r, uint32_t *a, const uint32_t *b)
{
    const uint32_t n = r->limbs, words = (n + 1u) * LIMB;
    if (n == 0) {
        td_chip_call(r->call, (uintptr_t)a, (uintptr_t)a, (uintptr_t)b, (uintptr_t)r->m);
        return;
    }
    spread(r->a, a, n);
    spread(r->b, b, n);
    multiply(r->x, r->a, r->b, n, 2u * n);
    spread(r->a, r->x + (size_t)(n - 1u) * LIMB, n + 1u);
    multiply(r->q, r->a, r->reciprocal, n + 1u, 2u * n + 2u);
    spread(r->a, r->q + words, n + 1u); /* at most three below the quotient */
    multiply(r->t, r->a, r->modulus, n + 1u, n + 1u);
    (void)exec_words_subtract(a, r->x, r->t, words);
    while (!exec_words_subtract(r->t, a, r->m, words))
        memcpy(a, r->t, words * sizeof *a);
}

static void ring_init(struct ring *r, const uint32_t *m, uint32_t n)
{
    const uint32_t limbs = (n + LIMB - 1u) / LIMB, count = 2u * limbs * LIMB;
    memset(r->m, 0, sizeof *m * LIMB * (limbs + 3u > LIMBS_MAX ? LIMBS_MAX : limbs + 3u));
    memcpy(r->m, m, n * sizeof *m);
    r->call = n <= 8u ? TD_CHIP_U256_MULMOD : TD_CHIP_U384_MULMOD;
    r->limbs = n <= CALL_WORDS ? 0 : limbs;
    if (r->limbs == 0)
        return;
    struct slot *const all[] = {r->modulus, r->reciprocal, r->a, r->b};
    for (size_t i = 0; i < sizeof all / sizeof all[0]; i++)
        memset(all[i], 0, (limbs + 1u) * sizeof(struct slot));
    memset(r->x, 0xff, count * sizeof *m);
    memset(r->q, 0, sizeof *m * LIMB * (limbs + 1u));
    exec_words_divide(r->q, r->x, count, m, n, r->t);
    spread(r->reciprocal, r->q, limbs + 1u);
    spread(r->modulus, r->m, limbs + 1u);
}

void exec_modexp_chips(uint32_t *base, uint32_t count, const uint32_t *m, uint32_t n,
                       const uint8_t *e, size_t have, size_t zeros)
{
    struct ring r;
    uint32_t factor[LIMBS_MAX * LIMB], power[LIMBS_MAX * LIMB];
    const size_t bytes = (n <= CALL_WORDS ? CALL_WORDS : (n + LIMB - 1u) / LIMB * LIMB) * sizeof *m;
    if (have == 0) {
        memset(base, 0, n * sizeof *m);
        base[0] = n > 1 || m[0] > 1;
        return;
    }
    exec_words_divide(r.q, base, count, m, n, r.t);
    ring_init(&r, m, n);
    memset(factor, 0, bytes);
    memcpy(factor, base, n * sizeof *m);
    memcpy(power, factor, bytes);
    uint32_t bit = 0x80;
    while ((e[0] & bit) == 0)
        bit >>= 1;
    bit >>= 1;
    for (size_t i = 0; i < have + zeros; i++, bit = 0x80) {
        for (; bit != 0; bit >>= 1) {
            ring_mul(&r, power, power);
            if (i < have && (e[i] & bit) != 0)
                ring_mul(&r, power, factor);
        }
    }
    memcpy(base, power, n * sizeof *m);
}
