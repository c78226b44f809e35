/* The batch of signatures in a guest with chips.  The sum is Pippenger's, and each byte of a
 * scalar, less 128, is a digit. */
#include "executor/crypto/secp_batch.h"

#include "executor/chips.h"
#include "executor/crypto/secp_sum.h"
#include "executor/evm/u256_inline.h"

#define INLINE static inline __attribute__((always_inline))
#define N (&EXEC_SECP_N)
#define P (&EXEC_SECP_P)
/* *out = a b modulo m, or *out -= a b, for which *out must be below m. */
#define MODULAR(call, out, a, b, m)                                                                \
    td_chip_call(TD_CHIP_U256_##call, (uintptr_t)(out), (uintptr_t)(a), (uintptr_t)(b),            \
                 (uintptr_t)(m))

#define SCALAR_DIGITS 32u
#define COEFFICIENT_DIGITS 17u
#define DIGIT_BIAS 128u
/* One for each size of a digit.  What lands in bucket 0 counts nothing. */
#define BUCKETS (DIGIT_BIAS + 1u)
#define NUMBER_LIMBS 9u
#define BIASES 0x80808080u

static const struct exec_fe ONE = {{1}}, SEVEN = {{7}};
static const struct exec_fe COEFFICIENT_BIAS = {{BIASES, BIASES, BIASES, BIASES, DIGIT_BIAS}};
static const struct exec_fe SCALAR_BIAS = {
    {BIASES, BIASES, BIASES, BIASES, BIASES, BIASES, BIASES, BIASES}};

struct term {
    struct exec_point point;
    struct exec_fe digits;
};

struct claim {
    struct term nonce, key; /* until the check, their digits hold s and z */
    struct exec_fe product; /* of this claim's s and all earlier ones */
};

struct exec_secp_batch {
    uint32_t count;
    struct td_kb sponge[TD_P2_WIDTH];
    struct exec_point buckets[BUCKETS], blank[BUCKETS];
    struct {
        struct exec_point *bucket;
        enum td_chip call;
    } by_byte[256];
    /* The claims begin at 1: the first holds only the empty product. */
    struct claim claims[1u + EXEC_SECP_BATCH_CLAIMS];
};
_Static_assert(sizeof(struct exec_secp_batch) + 32u <= EXEC_SECP_BATCH_BYTES, "its room");

struct exec_secp_batch *exec_secp_batch_new(struct td_arena *arena)
{
    struct exec_secp_batch *b = td_arena_get(arena, sizeof *b, 32);
    if (b != NULL)
        b->count = 0;
    return b;
}

/* ---- claims */

/* The machine's calls on points do not check this.  It also excludes infinity. */
INLINE bool is_point(const struct exec_point *p)
{
    struct exec_fe square, rest;
    uint32_t differ = 0;
    if (exec_fe_geq(&p->x, P) || exec_fe_geq(&p->y, P))
        return false;
    MODULAR(MULMOD, &square, &p->x, &p->x, P);
    MODULAR(MULMOD, &rest, &p->y, &p->y, P);
    MODULAR(MULSUB, &rest, &square, &p->x, P);
#pragma GCC unroll 8
    for (uint32_t i = 0; i < EXEC_FE_LIMBS; i++)
        differ |= rest.l[i] ^ SEVEN.l[i];
    return differ == 0;
}

INLINE bool is_scalar(const struct exec_fe *x)
{
    return !exec_fe_is_zero(x) && !exec_fe_geq(x, N);
}

/* The low 30 bits of each word, then `bit` and the two high bits of each. */
INLINE void put_limbs(struct td_kb out[NUMBER_LIMBS], const struct exec_fe *x, uint32_t bit)
{
#pragma GCC unroll 8
    for (uint32_t i = 0; i < EXEC_FE_LIMBS; i++) {
        out[i].v = x->l[i] & ((1u << 30) - 1u);
        bit = bit << 2 | x->l[i] >> 30;
    }
    out[EXEC_FE_LIMBS].v = bit;
}

static void begin(struct exec_secp_batch *b)
{
    memset(b->sponge, 0, sizeof b->sponge);
    b->sponge[TD_P2_RATE].v = TD_P2_SIGNATURES;
    b->claims[0].product = ONE;
}

bool exec_secp_batch_add(struct exec_secp_batch *b, const struct td_hash *digest,
                         const uint8_t r[32], const uint8_t s[32], uint32_t parity,
                         const struct exec_secp_claim *claim)
{
    struct td_kb limbs[4u * NUMBER_LIMBS];
    if (b->count == 0)
        begin(b);
    struct claim *c = &b->claims[b->count + 1u];
    exec_reverse_bytes(&c->nonce.point.x, r, 32);
    exec_reverse_bytes(&c->nonce.digits, s, 32);
    exec_reverse_bytes(&c->key.digits, digest->b, 32);
    exec_reverse_bytes(&c->key.point.x, claim->key, 32);
    exec_reverse_bytes(&c->key.point.y, claim->key + 32, 32);
    memcpy(c->nonce.point.y.l, claim->r_y, sizeof claim->r_y);
    if ((claim->r_y[0] & 1u) != parity || !is_scalar(&c->nonce.point.x) ||
        !is_scalar(&c->nonce.digits) || !is_point(&c->nonce.point) || !is_point(&c->key.point))
        return false;
    /* A point of the curve is given by its x and the parity of its y. */
    put_limbs(limbs, &c->nonce.point.x, parity);
    put_limbs(limbs + NUMBER_LIMBS, &c->key.point.x, c->key.point.y.l[0] & 1u);
    put_limbs(limbs + 2u * NUMBER_LIMBS, &c->nonce.digits, 0);
    put_limbs(limbs + 3u * NUMBER_LIMBS, &c->key.digits, 0);
    td_chip_p2_absorb(b->sponge, limbs, 4u * NUMBER_LIMBS);
    MODULAR(MULMOD, &c->product, &c[-1].product, &c->nonce.digits, N);
    return ++b->count < EXEC_SECP_BATCH_CLAIMS || exec_secp_batch_check(b);
}

/* ---- coefficients */

/* Fills the low 17 bytes of *out from the low 16 bits of nine elements. */
INLINE void draw(struct exec_secp_batch *b, struct exec_fe *out)
{
    static const struct td_kb NOTHING = {0};
    td_chip_p2_absorb(b->sponge, &NOTHING, 1);
#pragma GCC unroll 4
    for (uint32_t i = 0; i < 4; i++)
        out->l[i] = (b->sponge[2u * i].v & UINT16_MAX) | b->sponge[2u * i + 1u].v << 16;
    out->l[4] = b->sponge[8].v & UINT8_MAX;
}

/* Gives each R the digits of c, and each Q those of -c r / s.  Sets *of_g to -(sum of c z / s).
 * All inverses come from that of the product, by Montgomery's trick. */
static void weigh(struct exec_secp_batch *b, struct exec_fe *of_g)
{
    const struct td_kb count = {b->count};
    struct exec_fe inverse, over_s, weight, drawn = {{0}};
    td_chip_p2_absorb(b->sponge, &count, 1);
    exec_sc_inv(&inverse, &b->claims[b->count].product);
    *of_g = (struct exec_fe){{0}};
    for (struct claim *c = &b->claims[b->count]; c > b->claims; c--) {
        draw(b, &drawn);
        MODULAR(MULMOD, &over_s, &c[-1].product, &inverse, N);
        MODULAR(MULMOD, &inverse, &inverse, &c->nonce.digits, N);
        MODULAR(MULMOD, &weight, &drawn, &over_s, N);
        MODULAR(MULSUB, &weight, &COEFFICIENT_BIAS, &over_s, N);
        MODULAR(MULSUB, of_g, &weight, &c->key.digits, N);
        c->key.digits = SCALAR_BIAS;
        MODULAR(MULSUB, &c->key.digits, &weight, &c->nonce.point.x, N);
#pragma GCC unroll 5
        for (uint32_t i = 0; i < (COEFFICIENT_DIGITS + 3u) / 4u; i++)
            c->nonce.digits.l[i] = drawn.l[i];
    }
}

/* ---- the sum
 *
 * The machine has no row for adding points with equal x, and none for infinity: a run that meets
 * one has no proof.  So every bucket starts at h G, for an h that is drawn after all else. */

INLINE void add_to_bucket(const struct exec_secp_batch *b, const struct term *t, uint32_t window)
{
    const uint32_t byte = ((const uint8_t *)&t->digits)[window];
    td_chip_call_3(b->by_byte[byte].call, (uintptr_t)b->by_byte[byte].bucket,
                   (uintptr_t)&t->point.x, (uintptr_t)&t->point.y);
}

/* Empty buckets are equal, and so can be their sums. */
INLINE void add(struct exec_point *to, const struct exec_point *p)
{
    if (__builtin_expect(to->x.l[0] == p->x.l[0], 0) && exec_fe_eq(&to->x, &p->x) &&
        exec_fe_eq(&to->y, &p->y))
        td_chip_call_1(TD_CHIP_SECP_DOUBLE, (uintptr_t)to);
    else
        td_chip_call_3(TD_CHIP_SECP_ADD, (uintptr_t)to, (uintptr_t)p, 0);
}

/* Sets *out to the sum of all terms times their digit `window`, plus (1 + ... + 128) h G. */
static void window_sum(struct exec_secp_batch *b, struct exec_point *out, uint32_t window)
{
    const struct claim *first = &b->claims[1], *end = first + b->count;
    memcpy(b->buckets, b->blank, sizeof b->buckets);
#pragma GCC unroll 8
    for (const struct claim *c = first; c < end; c++)
        add_to_bucket(b, &c->key, window);
    if (window < COEFFICIENT_DIGITS) {
#pragma GCC unroll 8
        for (const struct claim *c = first; c < end; c++)
            add_to_bucket(b, &c->nonce, window);
    }
    struct exec_point *running = &b->buckets[BUCKETS - 1u];
    *out = *running;
    for (const struct exec_point *bucket = running - 1; bucket > b->buckets; bucket--) {
        add(running, bucket);
        add(out, running);
    }
}

static bool times_g(struct exec_point *out, const struct exec_fe *k)
{
    struct exec_secp_split split;
    exec_sc_split(&split, k);
    return exec_secp_sum(out, &split, NULL, 0);
}

static bool prepare_buckets(struct exec_secp_batch *b, const struct exec_fe *h)
{
    if (!times_g(&b->blank[0], h))
        return false;
    for (uint32_t i = 1; i < BUCKETS; i++)
        b->blank[i] = b->blank[0];
    for (uint32_t byte = 0; byte < 256; byte++) {
        const bool negative = byte < DIGIT_BIAS;
        b->by_byte[byte].bucket = &b->buckets[negative ? DIGIT_BIAS - byte : byte - DIGIT_BIAS];
        b->by_byte[byte].call = negative ? TD_CHIP_SECP_SUB_XY : TD_CHIP_SECP_ADD_XY;
    }
    return true;
}

bool exec_secp_batch_check(struct exec_secp_batch *b)
{
    static const struct exec_fe PER_WINDOW = {{DIGIT_BIAS * BUCKETS / 2u}};
    struct exec_fe of_g, h = {{0}}, windows;
    struct exec_point sum, part;
    if (b->count == 0)
        return true;
    weigh(b, &of_g);
    draw(b, &h);
    if (!prepare_buckets(b, &h))
        return false;
    window_sum(b, &sum, SCALAR_DIGITS - 1u);
    for (uint32_t window = SCALAR_DIGITS - 1u; window-- > 0;) {
        for (uint32_t bit = 0; bit < 8; bit++)
            td_chip_call_1(TD_CHIP_SECP_DOUBLE, (uintptr_t)&sum);
        window_sum(b, &part, window);
        add(&sum, &part);
    }
    b->count = 0;
    /* O has no coordinates, so the sum is compared with the multiple of G that it must be. */
    memset(&windows, 1, sizeof windows); /* the sum of 256^window */
    MODULAR(MULMOD, &h, &h, &PER_WINDOW, N);
    MODULAR(MULMOD, &h, &h, &windows, N);
    MODULAR(MULSUB, &h, &of_g, &ONE, N);
    return times_g(&part, &h) && exec_fe_eq(&part.x, &sum.x) && exec_fe_eq(&part.y, &sum.y);
}
