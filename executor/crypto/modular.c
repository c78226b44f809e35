#include "executor/crypto/modular.h"

#include "base/core/memory.h"

static const struct exec_number ONE = {{1}};

#ifdef TD_CHIPS

const union exec_residue EXEC_MOD_SMALL[EXEC_MOD_FACTOR_MAX + 1] = {
    {{0}}, {{1}}, {{2}}, {{3}}, {{4}}, {{5}}, {{6}}, {{7}}, {{8}}, {{9}}, {{10}}, {{11}}, {{12}}};

void exec_mod_from_number(const struct exec_modulus *m, union exec_residue *out,
                          const struct exec_number *n)
{
    exec_mod_mul(m, out, n, &ONE);
}

void exec_mod_to_number(const struct exec_modulus *m, struct exec_number *out,
                        const union exec_residue *a)
{
    memcpy(out->w, a->w, sizeof *a->w * m->words);
}

#else

#define LIMBS (EXEC_MOD_WORDS * 32u / EXEC_LIMB_BITS)
#define INLINE static inline __attribute__((always_inline))
#if EXEC_LIMB_BITS == 64
/* Each kernel is compiled for both sizes, so that its loops unroll. */
#define SIZED(kernel, m, ...)                                                                      \
    ((m)->words == 8u ? kernel(4u, m, __VA_ARGS__) : kernel(6u, m, __VA_ARGS__))
#else
#define SIZED(kernel, m, ...) kernel((m)->words, m, __VA_ARGS__)
#endif

/* out = t mod m, where t, with `high` as a further limb, is below 2 m. */
INLINE void reduce(uint32_t n, const struct exec_modulus *m, exec_limb *out, const exec_limb *t,
                   exec_limb high)
{
    exec_limb less[LIMBS], borrow = 0;
    for (uint32_t i = 0; i < n; i++)
        less[i] = exec_limb_sbb(t[i], m->m.l[i], &borrow);
    const exec_limb keep = (exec_limb)(0u - (exec_limb)(borrow > high));
    for (uint32_t i = 0; i < n; i++)
        out[i] = less[i] ^ (keep & (less[i] ^ t[i]));
}

INLINE void add(uint32_t n, const struct exec_modulus *m, exec_limb *out, const exec_limb *a)
{
    exec_limb sum[LIMBS], carry = 0;
    for (uint32_t i = 0; i < n; i++)
        sum[i] = exec_limb_adc(out[i], a[i], &carry);
    reduce(n, m, out, sum, carry);
}

INLINE void subtract(uint32_t n, const struct exec_modulus *m, exec_limb *out, const exec_limb *a)
{
    exec_limb difference[LIMBS], borrow = 0, carry = 0;
    for (uint32_t i = 0; i < n; i++)
        difference[i] = exec_limb_sbb(out[i], a[i], &borrow);
    const exec_limb wrapped = (exec_limb)(0u - borrow);
    for (uint32_t i = 0; i < n; i++)
        out[i] = exec_limb_adc(difference[i], m->m.l[i] & wrapped, &carry);
}

/* Montgomery multiplication in the CIOS order (Koc, Acar, Kaliski 1996); one factor is below m. */
INLINE void multiply(uint32_t n, const struct exec_modulus *m, exec_limb *out, const exec_limb *a,
                     const exec_limb *b)
{
    exec_limb t[LIMBS] = {0}, high = 0;
    for (uint32_t i = 0; i < n; i++) {
        exec_limb carry_a = 0, carry_m = 0;
        const exec_limb low = exec_limb_mac(t[0], a[0], b[i], &carry_a);
        const exec_limb u = low * (exec_limb)m->inverse;
        (void)exec_limb_mac(low, u, m->m.l[0], &carry_m);
        for (uint32_t j = 1; j < n; j++)
            t[j - 1] =
                exec_limb_mac(exec_limb_mac(t[j], a[j], b[i], &carry_a), u, m->m.l[j], &carry_m);
        t[n - 1] = exec_limb_adc(carry_a, carry_m, &high);
    }
    reduce(n, m, out, t, high);
}

void exec_mod_mul(const struct exec_modulus *m, union exec_residue *out,
                  const union exec_residue *a, const union exec_residue *b)
{
    SIZED(multiply, m, out->l, a->l, b->l);
}

void exec_mod_mul_add(const struct exec_modulus *m, union exec_residue *out,
                      const union exec_residue *a, const union exec_residue *b)
{
    union exec_residue product;
    exec_mod_mul(m, &product, a, b);
    SIZED(add, m, out->l, product.l);
}

void exec_mod_mul_sub(const struct exec_modulus *m, union exec_residue *out,
                      const union exec_residue *a, const union exec_residue *b)
{
    union exec_residue product;
    exec_mod_mul(m, &product, a, b);
    SIZED(subtract, m, out->l, product.l);
}

void exec_mod_scale(const struct exec_modulus *m, union exec_residue *out,
                    const union exec_residue *a, uint32_t k)
{
    union exec_residue sum = *a;
    uint32_t bit = 8;
    while (bit > k)
        bit >>= 1;
    while ((bit >>= 1) != 0) {
        SIZED(add, m, sum.l, sum.l);
        if ((k & bit) != 0)
            SIZED(add, m, sum.l, a->l);
    }
    *out = sum;
}

void exec_mod_add_scaled(const struct exec_modulus *m, union exec_residue *out,
                         const union exec_residue *a, int32_t k)
{
    union exec_residue multiple;
    if (k != 1 && k != -1) {
        exec_mod_scale(m, &multiple, a, (uint32_t)(k < 0 ? -k : k));
        a = &multiple;
    }
    if (k < 0)
        SIZED(subtract, m, out->l, a->l);
    else
        SIZED(add, m, out->l, a->l);
}

void exec_mod_from_number(const struct exec_modulus *m, union exec_residue *out,
                          const struct exec_number *n)
{
    union exec_residue plain = {{0}};
    memcpy(plain.w, n->w, sizeof *n->w * m->words);
    exec_mod_mul(m, out, &m->r_squared, &plain);
}

void exec_mod_to_number(const struct exec_modulus *m, struct exec_number *out,
                        const union exec_residue *a)
{
    union exec_residue plain = {{1}};
    exec_mod_mul(m, &plain, a, &plain);
    memcpy(out->w, plain.w, sizeof out->w);
}

#endif

bool exec_mod_is_zero(const struct exec_modulus *m, const union exec_residue *a)
{
    for (uint32_t i = 0; i < m->words; i++) {
        if (a->w[i] != 0)
            return false;
    }
    return true;
}

void exec_number_decode(struct exec_number *out, const uint8_t *bytes, uint32_t words)
{
    for (uint32_t i = words; i-- > 0; bytes += 4)
        out->w[i] = (uint32_t)bytes[0] << 24 | (uint32_t)bytes[1] << 16 | (uint32_t)bytes[2] << 8 |
                    bytes[3];
}

void exec_number_encode(uint8_t *bytes, const struct exec_number *n, uint32_t words)
{
    for (uint32_t i = 4u * words; i-- > 0;)
        *bytes++ = (uint8_t)(n->w[i / 4u] >> 8u * (i % 4u));
}

bool exec_number_below(const uint32_t *a, const uint32_t *b, uint32_t words)
{
    for (uint32_t i = words; i-- > 0;) {
        if (a[i] != b[i])
            return a[i] < b[i];
    }
    return false;
}

bool exec_mod_decode(const struct exec_modulus *m, union exec_residue *out, const uint8_t *bytes)
{
    struct exec_number n;
    exec_number_decode(&n, bytes, m->words);
    exec_mod_from_number(m, out, &n);
    return exec_number_below(n.w, m->m.w, m->words);
}

void exec_mod_encode(const struct exec_modulus *m, uint8_t *bytes, const union exec_residue *a)
{
    struct exec_number n;
    exec_mod_to_number(m, &n, a);
    exec_number_encode(bytes, &n, m->words);
}

void exec_mod_pow(const struct exec_modulus *m, union exec_residue *out,
                  const union exec_residue *a, const struct exec_number *e)
{
    union exec_residue powers[16];
    exec_mod_from_number(m, &powers[0], &ONE);
    for (uint32_t i = 1; i < 16u; i++)
        exec_mod_mul(m, &powers[i], &powers[i - 1], a);
    *out = powers[0];
    for (uint32_t i = 8u * m->words; i-- > 0;) {
#pragma GCC unroll 4
        for (uint32_t k = 0; k < 4u; k++)
            exec_mod_mul(m, out, out, out);
        exec_mod_mul(m, out, out, &powers[e->w[i / 8u] >> 4u * (i % 8u) & 15u]);
    }
}

void exec_mod_invert(const struct exec_modulus *m, union exec_residue *out,
                     const union exec_residue *a)
{
    struct exec_number e;
    memcpy(e.w, m->m.w, sizeof e.w);
    e.w[0] -= 2u;
    exec_mod_pow(m, out, a, &e);
}
