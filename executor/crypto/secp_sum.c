#include "executor/crypto/secp_sum.h"

#if EXEC_SECP_CHIPS

#include "executor/chips.h"

#define INLINE static inline __attribute__((always_inline))
#define MULTIPLES 8u /* of a point that is not known in advance */
#define PARTS (2u * EXEC_SECP_TERMS_MAX)
#define DIGIT_WORDS 5u /* 128 bits and a carry */
#define NIBBLE_BIAS 0x88888888u
#define BYTE_BIAS 0x80808080u
#define G_PLACES 16u /* nibbles from G to 2^64 G */

_Static_assert(EXEC_LIMB_BITS == 32, "points are passed to the calls as they are");

/* One call on points; a doubling reads neither x nor y. */
INLINE void step(enum td_chip call, struct exec_point *p, const struct exec_fe *x,
                 const struct exec_fe *y)
{
#ifdef TD_CHIPS
    td_chip_call_3(call, (uintptr_t)p, (uintptr_t)x, (uintptr_t)y);
#else
    uint32_t words[16], other[16], slope[8];
    memcpy(words, p, sizeof words);
    memcpy(other, x, sizeof *x);
    memcpy(other + 8, y, sizeof *y);
    td_secp_step(call, words, other, slope);
    memcpy(p, words, sizeof words);
#endif
}

INLINE void twice(struct exec_point *p)
{
#ifdef TD_CHIPS
    td_chip_call_1(TD_CHIP_SECP_DOUBLE, (uintptr_t)p);
#else
    step(TD_CHIP_SECP_DOUBLE, p, &p->x, &p->y); /* y != 0: no point has order two */
#endif
}

INLINE void sixteen_times(struct exec_point *p)
{
#pragma GCC unroll 4
    for (uint32_t k = 0; k < 4; k++)
        twice(p);
}

/* Word by word: a call of memcpy costs as much again. */
INLINE void copy_point(struct exec_point *to, const struct exec_point *from)
{
#pragma GCC unroll 8
    for (uint32_t i = 0; i < EXEC_FE_LIMBS; i++) {
        to->x.l[i] = ((const volatile exec_limb *)from->x.l)[i];
        to->y.l[i] = ((const volatile exec_limb *)from->y.l)[i];
    }
}

/* The point has prime order, so none of its small multiples has its x. */
static void exec_secp_tabulate(struct exec_secp_multiple *table, const struct exec_point *p)
{
    for (uint32_t i = 0; i < MULTIPLES; i++) {
        copy_point(&table[i].p, i == 0 ? p : &table[i - 1].p);
        if (i == 1)
            twice(&table[i].p);
        else if (i > 1)
            step(TD_CHIP_SECP_ADD_XY, &table[i].p, &p->x, &p->y);
        exec_fe_mul(&table[i].lambda_x, &table[i].p.x, &EXEC_SECP_BETA);
    }
}

/* digits = bias + part or bias - part, where every word of the bias is `bias`. */
INLINE void recode(uint32_t digits[DIGIT_WORDS], const uint32_t part[4], bool negative,
                   uint32_t bias)
{
    const uint32_t flip = 0u - (uint32_t)negative;
    uint32_t carry = negative;
    for (uint32_t i = 0; i < 4; i++) {
        const uint32_t more = bias + carry;
        digits[i] = (part[i] ^ flip) + more;
        carry = digits[i] < more;
    }
    digits[4] = flip + bias + carry;
}

/* The cases that the call refuses: whoever makes a signature chooses the points.  Returns whether
 * the sum is finite. */
__attribute__((noinline)) static bool exec_secp_add_any(struct exec_point *sum, bool finite,
                                                        const struct exec_fe *x,
                                                        const struct exec_fe *y, bool subtract)
{
    if (!finite) {
        *sum = (struct exec_point){*x, *y};
        if (subtract)
            exec_fe_neg(&sum->y, y);
    } else if (!exec_fe_eq(&sum->x, x)) {
        step(subtract ? TD_CHIP_SECP_SUB_XY : TD_CHIP_SECP_ADD_XY, sum, x, y);
    } else if (exec_fe_eq(&sum->y, y) != subtract) {
        twice(sum);
    } else {
        return false;
    }
    return true;
}

INLINE bool add(struct exec_point *sum, bool finite, const struct exec_secp_multiple *q,
                bool lambda, bool subtract)
{
    const struct exec_fe *x = lambda ? &q->lambda_x : &q->p.x;
    if (__builtin_expect(!finite || sum->x.l[0] == x->l[0], 0))
        return exec_secp_add_any(sum, finite, x, &q->p.y, subtract);
    step(subtract ? TD_CHIP_SECP_SUB_XY : TD_CHIP_SECP_ADD_XY, sum, x, &q->p.y);
    return true;
}

/* sum += (digit - zero) times the table's point, or times lambda that. */
INLINE bool add_digit(struct exec_point *sum, bool finite, const struct exec_secp_multiple *table,
                      bool lambda, uint32_t digit, uint32_t zero)
{
    if (digit < zero)
        return add(sum, finite, &table[zero - 1u - digit], lambda, true);
    return digit == zero ? finite : add(sum, finite, &table[digit - zero - 1u], lambda, false);
}

struct digits {
    uint32_t of_terms[PARTS][DIGIT_WORDS], of_g[2][DIGIT_WORDS];
};

/* Byte i of a number's words. */
INLINE uint32_t byte_at(const uint32_t *words, uint32_t i)
{
    _Static_assert(__BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__, "the lowest byte comes first");
    return ((const uint8_t *)words)[i];
}

/* The generator's digits of weight 2^(8 i) and 2^(64 + 8 i). */
INLINE bool add_generator(struct exec_point *sum, bool finite, const struct digits *d, uint32_t i)
{
#pragma GCC unroll 4
    for (uint32_t k = 0; k < 4; k++) {
        if (k < 2 || i < G_PLACES / 2)
            finite = add_digit(sum, finite, EXEC_SECP_MULTIPLES[k < 2], k % 2 != 0,
                               byte_at(d->of_g[k % 2], k < 2 ? G_PLACES / 2 + i : i), 128);
    }
    return finite;
}

/* Bytes of digits up to the highest that is not zero, the generator's included. */
static uint32_t byte_count(const struct digits *d)
{
    uint32_t count = 4 * DIGIT_WORDS, used = 0;
    for (uint32_t w = DIGIT_WORDS; used == 0 && w-- > 2; count -= used == 0 ? 4 : 0) {
        for (uint32_t k = 0; k < PARTS; k++)
            used |= d->of_terms[k][w] ^ NIBBLE_BIAS;
    }
    for (; used != 0 && used >> 24 == 0; used <<= 8)
        count--;
    const bool carries = d->of_g[0][4] != BYTE_BIAS || d->of_g[1][4] != BYTE_BIAS;
    return count == G_PLACES / 2 && carries ? count + 1 : count;
}

bool exec_secp_sum(struct exec_point *out, const struct exec_secp_split *of_g,
                   const struct exec_secp_term *terms, uint32_t count)
{
    struct exec_secp_multiple tables[EXEC_SECP_TERMS_MAX][MULTIPLES];
    struct digits d;
    bool finite = false;

    for (uint32_t k = 0; k < PARTS; k++) {
        static const struct exec_secp_split NONE;
        const struct exec_secp_split *s = k / 2 < count ? terms[k / 2].scalar : &NONE;
        const bool subtracted = k / 2 < count && terms[k / 2].subtracted;
        recode(d.of_terms[k], s->part[k % 2], (s->signs >> k % 2 & 1u) != subtracted, NIBBLE_BIAS);
    }
    for (uint32_t k = 0; k < 2; k++)
        recode(d.of_g[k], of_g->part[k], (of_g->signs >> k & 1u) != 0, BYTE_BIAS);
    for (uint32_t k = 0; k < count; k++)
        exec_secp_tabulate(tables[k], terms[k].point);
    for (uint32_t i = byte_count(&d); i-- > 0;) {
#pragma GCC unroll 2
        for (uint32_t half = 2; half-- > 0;) {
            if (finite)
                sixteen_times(out);
#pragma GCC unroll 4
            for (uint32_t k = 0; k < PARTS; k++)
                finite = add_digit(out, finite, tables[k / 2], k % 2 != 0,
                                   byte_at(d.of_terms[k], i) >> 4 * half & 15u, 8);
        }
        if (i <= G_PLACES / 2)
            finite = add_generator(out, finite, &d, i);
    }
    return finite;
}

#endif
