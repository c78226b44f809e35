#include "base/host/secp_scalar.h"

#include "base/core/assert.h"

__extension__ typedef unsigned __int128 wide;

static const struct td_u256 ORDER = {
    {0xBFD25E8CD0364141, 0xBAAEDCE6AF48A03B, 0xFFFFFFFFFFFFFFFE, 0xFFFFFFFFFFFFFFFF}};
/* 2^512 mod n, and -1 / n mod 2^64. */
static const struct td_u256 MONTGOMERY_SQUARE = {
    {0x896CF21467D7D140, 0x741496C20E7CF878, 0xE697F5E45BCD07C6, 0x9D671CD581C69BC5}};
#define MONTGOMERY_FACTOR UINT64_C(0x4B0DFF665588B13F)

/* A cube root of 1; the second coordinates of a short basis of {(a, b): a + b * lambda = 0}; and
 * b2 and -b1 times 2^384 / n, rounded. */
static const struct td_u256 LAMBDA = {
    {0xDF02967C1B23BD72, 0x122E22EA20816678, 0xA5261C028812645A, 0x5363AD4CC05C30E0}};
static const struct td_u256 MINUS_B1 = {{0x6F547FA90ABFE4C3, 0xE4437ED6010E8828, 0, 0}};
static const struct td_u256 B2 = {{0xE86C90E49284EB15, 0x3086D221A7D46BCD, 0, 0}};
static const struct td_u256 B2_BY_ORDER = {
    {0xE893209A45DBB031, 0x3DAA8A1471E8CA7F, 0xE86C90E49284EB15, 0x3086D221A7D46BCD}};
static const struct td_u256 MINUS_B1_BY_ORDER = {
    {0x1571B4AE8AC47F71, 0x221208AC9DF506C6, 0x6F547FA90ABFE4C4, 0xE4437ED6010E8828}};

/* ---- plain numbers */

struct td_u256 td_u256_from_be(const uint8_t bytes[32])
{
    struct td_u256 a = {{0}};
    for (unsigned i = 0; i < 32; i++)
        a.w[3 - i / 8] = a.w[3 - i / 8] << 8 | bytes[i];
    return a;
}

void td_u256_to_be(uint8_t out[32], const struct td_u256 *a)
{
    for (unsigned i = 0; i < 32; i++)
        out[i] = (uint8_t)(a->w[3 - i / 8] >> (56 - 8 * (i % 8)));
}

static inline bool is_zero(const struct td_u256 *a)
{
    return (a->w[0] | a->w[1] | a->w[2] | a->w[3]) == 0;
}

static inline void add(struct td_u256 *a, const struct td_u256 *b)
{
    wide sum = 0;
    for (unsigned i = 0; i < 4; i++) {
        sum = (sum >> 64) + a->w[i] + b->w[i];
        a->w[i] = (uint64_t)sum;
    }
}

/* Modulo 2^256; true: b was greater. */
static inline bool subtract(struct td_u256 *a, const struct td_u256 *b)
{
    uint64_t borrow = 0;
    for (unsigned i = 0; i < 4; i++) {
        const wide difference = (wide)a->w[i] - b->w[i] - borrow;
        a->w[i] = (uint64_t)difference;
        borrow = (uint64_t)(difference >> 64) & 1u;
    }
    return borrow != 0;
}

static inline bool below(struct td_u256 a, const struct td_u256 *b)
{
    return subtract(&a, b);
}

/* t[at .. at + 4) += a * factor; returns the carry out of it. */
static inline uint64_t add_product(uint64_t *t, const struct td_u256 *a, uint64_t factor)
{
    wide sum = 0;
    for (unsigned i = 0; i < 4; i++) {
        sum = (sum >> 64) + (wide)a->w[i] * factor + t[i];
        t[i] = (uint64_t)sum;
    }
    return (uint64_t)(sum >> 64);
}

static inline void multiply(uint64_t t[8], const struct td_u256 *a, const struct td_u256 *b)
{
    t[0] = t[1] = t[2] = t[3] = 0;
    for (unsigned i = 0; i < 4; i++)
        t[i + 4] = add_product(t + i, a, b->w[i]);
}

/* ---- modulo n */

bool td_scalar_in_range(const struct td_u256 *a)
{
    return !is_zero(a) && below(*a, &ORDER);
}

struct td_u256 td_scalar_reduce(struct td_u256 a)
{
    if (!below(a, &ORDER))
        (void)subtract(&a, &ORDER);
    return a;
}

static struct td_u256 difference_of(struct td_u256 a, const struct td_u256 *b)
{
    if (subtract(&a, b))
        add(&a, &ORDER);
    return a;
}

struct td_u256 td_scalar_negate(const struct td_u256 *a)
{
    return difference_of((struct td_u256){{0}}, a);
}

/* a * b / 2^256 */
static struct td_u256 montgomery(const struct td_u256 *a, const struct td_u256 *b)
{
    uint64_t t[8];
    wide top = 0;
    multiply(t, a, b);
    for (unsigned i = 0; i < 4; i++) {
        top = (top >> 64) + add_product(t + i, &ORDER, t[i] * MONTGOMERY_FACTOR) + t[i + 4];
        t[i + 4] = (uint64_t)top;
    }
    struct td_u256 r = {{t[4], t[5], t[6], t[7]}};
    if (top >> 64 != 0 || !below(r, &ORDER))
        (void)subtract(&r, &ORDER);
    return r;
}

struct td_u256 td_scalar_mul(const struct td_u256 *a, const struct td_u256 *b)
{
    const struct td_u256 scaled = montgomery(a, b);
    return montgomery(&scaled, &MONTGOMERY_SQUARE);
}

/* a / 2^k */
static struct td_u256 halve(struct td_u256 a, unsigned k)
{
    while (k > 0) {
        const unsigned step = k < 256 ? k : 256;
        struct td_u256 power = {{0}};
        power.w[(256 - step) / 64] = UINT64_C(1) << (256 - step) % 64;
        a = montgomery(&a, &power);
        k -= step;
    }
    return a;
}

/* Invariants: n = u * s + v * r, and with one sign a * s = ±v * 2^k, a * r = ∓u * 2^k (mod n). */
struct td_u256 td_scalar_inverse(const struct td_u256 *a)
{
    struct td_u256 u = ORDER, v = *a, r = {{0}}, s = {{1}};
    unsigned k = 0;
    bool negative = false;
    TD_ASSERT(td_scalar_in_range(a));
    for (;;) {
        while ((v.w[0] & 1u) == 0) {
            const unsigned shift = (unsigned)__builtin_ctzll(v.w[0] | UINT64_C(1) << 63);
            for (unsigned i = 0; i < 3; i++) {
                v.w[i] = v.w[i] >> shift | v.w[i + 1] << (64 - shift);
                r.w[3 - i] = r.w[3 - i] << shift | r.w[2 - i] >> (64 - shift);
            }
            v.w[3] >>= shift;
            r.w[0] <<= shift;
            k += shift;
        }
        struct td_u256 rest = v;
        const bool swapped = subtract(&rest, &u);
        if (is_zero(&rest))
            break;
        const struct td_u256 old_s = s;
        add(&s, &r);
        if (swapped) {
            rest = u;
            (void)subtract(&rest, &v);
            u = v;
            r = old_s;
            negative = !negative;
        }
        v = rest;
    }
    return halve(negative ? td_scalar_negate(&s) : s, k);
}

/* k * factor / 2^384, rounded. */
static struct td_u256 scaled_down(const struct td_u256 *k, const struct td_u256 *factor)
{
    uint64_t t[8];
    multiply(t, k, factor);
    struct td_u256 r = {{t[6], t[7], 0, 0}};
    add(&r, &(struct td_u256){{t[5] >> 63}});
    return r;
}

struct td_scalar_halves td_scalar_split(const struct td_u256 *k)
{
    const struct td_u256 c1 = scaled_down(k, &B2_BY_ORDER), c2 = scaled_down(k, &MINUS_B1_BY_ORDER);
    const struct td_u256 c2_b2 = td_scalar_mul(&c2, &B2);
    struct td_scalar_halves h;
    h.magnitude[1] = difference_of(td_scalar_mul(&c1, &MINUS_B1), &c2_b2);
    const struct td_u256 second = td_scalar_mul(&h.magnitude[1], &LAMBDA);
    h.magnitude[0] = difference_of(*k, &second);
    for (unsigned i = 0; i < 2; i++) {
        h.negative[i] = h.magnitude[i].w[3] >> 63 != 0;
        if (h.negative[i])
            h.magnitude[i] = td_scalar_negate(&h.magnitude[i]);
    }
    return h;
}
