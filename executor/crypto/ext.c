/* ext_dot and fri_fold where there is no machine to call: as their definitions read, not fast.  The
 * prover has its own arithmetic (prover/field/ext.h). */
#include "executor/chips.h"

#ifndef TD_CHIPS

#include "base/core/assert.h"
#include "base/core/memory.h"

#define DEGREE 5u

struct ext {
    struct td_kb c[DEGREE];
};

static struct ext get(const struct td_kb *from)
{
    struct ext a;
    memcpy(a.c, from, sizeof a.c);
    return a;
}

static struct ext add(struct ext a, struct ext b)
{
    for (uint32_t i = 0; i < DEGREE; i++)
        a.c[i] = td_kb_add(a.c[i], b.c[i]);
    return a;
}

static struct ext sub(struct ext a, struct ext b)
{
    for (uint32_t i = 0; i < DEGREE; i++)
        a.c[i] = td_kb_sub(a.c[i], b.c[i]);
    return a;
}

static struct ext scale(struct ext a, struct td_kb s)
{
    uint32_t factor = td_kb_to_mont(s);
#pragma GCC unroll 5
    for (uint32_t i = 0; i < DEGREE; i++)
        a.c[i].v = td_kb_mont_mul(a.c[i].v, factor);
    return a;
}

/* a X, by X^5 = 1 - X^2. */
static struct ext times_x(struct ext a)
{
    return (struct ext){{a.c[4], a.c[0], td_kb_sub(a.c[1], a.c[4]), a.c[2], a.c[3]}};
}

static struct ext mul(struct ext a, struct ext b)
{
    struct ext sum = scale(a, b.c[0]);
#pragma GCC unroll 4
    for (uint32_t i = 1; i < DEGREE; i++) {
        a = times_x(a);
        sum = add(sum, scale(a, b.c[i]));
    }
    return sum;
}

void td_chip_ext_dot(struct td_kb out[5], const struct td_kb *a, const struct td_kb *b,
                     uint32_t work)
{
    uint32_t count = work & TD_EXT_TERMS_MAX, kind = work - count;
    struct ext sum = {{{0}}};

    TD_ASSERT(count > 0);
    if (kind == TD_EXT_GO_ON)
        sum = get(out);
    for (uint32_t i = count; i-- > 0 && kind <= TD_EXT_GO_ON;)
        sum = add(mul(sum, get(b)), (struct ext){{a[i]}});
    for (uint32_t i = 0; i < count && kind > TD_EXT_GO_ON; i++) {
        struct ext x = get(a + DEGREE * (size_t)i), y = get(b + DEGREE * (size_t)i);
        TD_ASSERT(kind == TD_EXT_MUL || kind == TD_EXT_ADD || kind == TD_EXT_SUB);
        sum = add(sum, kind == TD_EXT_MUL ? mul(x, y) : kind == TD_EXT_ADD ? add(x, y) : sub(x, y));
    }
    memcpy(out, sum.c, sizeof sum.c);
}

/* Pairs first: (a + b) / 2 + u (a - b) / 2, where a lies at x and b at -x. */
void td_chip_fri_fold(struct td_kb out[5], const struct td_kb *values, const struct td_kb u[5],
                      uint32_t log_arity)
{
    const struct td_kb half = {.v = (TD_KB_P + 1) / 2};
    struct ext v[8], y = get(u);

    TD_ASSERT(log_arity > 0 && log_arity <= 3);
    for (uint32_t i = 0; i < 1u << log_arity; i++)
        v[i] = get(values + DEGREE * (size_t)i);
    for (uint32_t log = log_arity; log > 0; log--) {
        /* Pair k lies at x r^k', r of order 2^log and k' the bits of k reversed. */
        struct td_kb r =
            td_kb_pow((struct td_kb){.v = TD_KB_GENERATOR}, (TD_KB_P - 1) - ((TD_KB_P - 1) >> log));
        for (uint32_t k = 0; k < 1u << (log - 1); k++) {
            uint32_t reversed = log == 3 ? k >> 1 | (k & 1) << 1 : k;
            struct ext at = scale(y, td_kb_pow(r, reversed));
            struct ext odd = mul(at, sub(v[2 * k], v[2 * k + 1]));
            v[k] = scale(add(add(v[2 * k], v[2 * k + 1]), odd), half);
        }
        y = mul(y, y);
    }
    memcpy(out, v[0].c, sizeof v[0].c);
}

#endif
