#include "prover/machine/mulmod_limbs.h"

#include "base/core/assert.h"

typedef void convolver(struct air_x *out, const struct air_x *a, const struct air_x *b,
                       uint32_t count);

void air_groups(struct air *air, struct air_x *out, const struct column_group *groups)
{
    for (const struct column_group *g = groups; g->name != NULL; g++) {
        const uint32_t count = g[1].first - g->first;
        if (count == 1)
            out[g->first] = air_main(air, g->name);
        else
            air_numbered(air, out + g->first, g->name, count);
    }
}

static void schoolbook(struct air_x *out, const struct air_x *a, const struct air_x *b,
                       uint32_t count)
{
    for (uint32_t k = 0; k < 2 * count - 1; k++) {
        out[k] = air_constant(a->air, 0);
        for (uint32_t i = k < count ? 0 : k - count + 1; i <= k && i < count; i++)
            out[k] = x_add(out[k], x_mul(a[i], b[k - i]));
    }
}

/* Three products of half the length.  The polynomials are the schoolbook's; the prover and the
 * circuits evaluate them with fewer operations. */
static void karatsuba(struct air_x *out, const struct air_x *a, const struct air_x *b,
                      uint32_t count, convolver *of_halves)
{
    const uint32_t half = count / 2;
    struct air_x sums[2][NUMBER_BYTES_MAX / 2] = {0}, middle[NUMBER_BYTES_MAX];

    for (uint32_t i = 0; i < half; i++) {
        sums[0][i] = x_add(a[i], a[half + i]);
        sums[1][i] = x_add(b[i], b[half + i]);
    }
    of_halves(out, a, b, half);
    of_halves(out + count, a + half, b + half, half);
    of_halves(middle, sums[0], sums[1], half);
    out[count - 1] = air_constant(a->air, 0);
    for (uint32_t k = 0; k < count - 1; k++)
        middle[k] = x_sub(middle[k], x_add(out[k], out[count + k]));
    for (uint32_t k = 0; k < count - 1; k++)
        out[half + k] = x_add(out[half + k], middle[k]);
}

static void one_level(struct air_x *out, const struct air_x *a, const struct air_x *b,
                      uint32_t count)
{
    karatsuba(out, a, b, count, schoolbook);
}

void x_convolve(struct air_x *out, const struct air_x *a, const struct air_x *b, uint32_t count)
{
    TD_ASSERT(count > 0 && count % 4 == 0 && count <= NUMBER_BYTES_MAX);
    karatsuba(out, a, b, count, one_level);
}

void x_limbs_of_bytes(struct air_x *limbs, const struct air_x *bytes, uint32_t count)
{
    for (size_t k = 0; k < count; k++)
        limbs[k] = x_add(bytes[2 * k], x_times(bytes[2 * k + 1], 1u << 8));
}

void say_bytes(struct air_x on, const struct air_x *bytes, uint32_t count)
{
    for (uint32_t i = 0; i < count; i += 2)
        say_pair(on, bytes[i], bytes[i + 1]);
}

void say_limbs(struct air_x on, const struct air_x *limbs, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++)
        say_range(on, BUS_U16, limbs[i]);
}

void say_number(struct air_x on, struct air_x address, struct air_x ts, const struct air_x *columns,
                const struct air_x *before, const struct air_x *after, uint32_t words)
{
    for (uint32_t i = 0; i < 2 * words; i += 2)
        say_access(on, SPACE_MEMORY, x_plus(address, 2 * i), ts, &columns[i], word_at(before, i),
                   word_at(after, i));
}
