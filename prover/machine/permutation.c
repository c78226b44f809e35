#include "prover/machine/permutation.h"

#include "base/core/assert.h"
#include "base/core/poseidon2_tables.h"
#include "prover/machine/permutation_internal.h"

struct rounds {
    struct air_x on;
    const struct air_x *cubes; /* columns not used yet */
};

static uint32_t plain(uint32_t mont)
{
    return td_kb_from_mont(mont).v;
}

/* (x + c)^3 as a column; no constant in rows without work. */
static struct air_x cube(struct rounds *r, struct air_x x, uint32_t constant)
{
    struct air_x y = *r->cubes++;
    x = x_add(x, x_times(r->on, plain(constant)));
    air_equal("cube", y, x_mul(x_mul(x, x), x));
    return y;
}

/* circ(2 M, M, ..), M = circ(2, 3, 1, 1). */
static void mix_all(struct air_x s[TD_P2_WIDTH])
{
    struct air_x column[4];
    for (uint32_t c = 0; c < TD_P2_WIDTH; c += 4) {
        struct air_x a = x_add(s[c], s[c + 1]), b = x_add(s[c + 2], s[c + 3]);
        struct air_x sum = x_add(a, b);
        struct air_x first = x_add(sum, s[c + 1]), second = x_add(sum, s[c + 3]);
        struct air_x to[4] = {x_add(first, a), x_add(first, x_times(s[c + 2], 2)), x_add(second, b),
                              x_add(second, x_times(s[c], 2))};
        for (uint32_t i = 0; i < 4; i++) {
            s[c + i] = to[i];
            column[i] = c == 0 ? to[i] : x_add(column[i], to[i]);
        }
    }
    for (uint32_t i = 0; i < TD_P2_WIDTH; i++)
        s[i] = x_add(s[i], column[i % 4]);
}

/* 1 + diag(v). */
static void mix_first(struct air_x s[TD_P2_WIDTH])
{
    struct air_x sum = s[0];
    for (uint32_t i = 1; i < TD_P2_WIDTH; i++)
        sum = x_add(sum, s[i]);
    for (uint32_t i = 0; i < TD_P2_WIDTH; i++)
        s[i] = x_add(sum, x_times(s[i], plain(TD_P2_DIAG_24[i])));
}

static void full_rounds(struct rounds *r, struct air_x s[TD_P2_WIDTH], const uint32_t *constants)
{
    for (uint32_t round = 0; round < FULL_HALF; round++) {
        for (uint32_t i = 0; i < TD_P2_WIDTH; i++)
            s[i] = cube(r, s[i], *constants++);
        mix_all(s);
    }
}

void prv_p2_permute(struct air_x on, const struct air_x *cubes, struct air_x s[TD_P2_WIDTH])
{
    struct rounds rounds = {on, cubes}, *r = &rounds;
    mix_all(s);
    full_rounds(r, s, TD_P2_FULL_24);
    for (uint32_t round = 0; round < TD_P2_PARTIAL_24; round++) {
        s[0] = cube(r, s[0], TD_P2_PART_24[round]);
        mix_first(s);
    }
    full_rounds(r, s, TD_P2_FULL_24 + FULL_HALF * TD_P2_WIDTH);
    TD_ASSERT(r->cubes == cubes + P2_CUBES);
}

/* ---- filling */

void prv_p2_cubes(uint32_t *to, size_t stride, const uint32_t input[TD_P2_WIDTH])
{
    prv_p2_cubes_plain(to, stride, input, 1);
}

void prv_p2_cubes_by(enum prv_path path, uint32_t *to, size_t stride, const uint32_t *inputs,
                     uint32_t count)
{
    uint32_t done = 0;
    TD_ASSERT(prv_path_usable(path));
#if defined(__x86_64__)
    if (path == PRV_AVX512)
        done = prv_p2_cubes_avx512(to, stride, inputs, count);
    else if (path == PRV_AVX2)
        done = prv_p2_cubes_avx2(to, stride, inputs, count);
#endif
    prv_p2_cubes_plain(to + done, stride, inputs + (size_t)done * TD_P2_WIDTH, count - done);
}

void prv_p2_cubes_many(uint32_t *to, size_t stride, const uint32_t *inputs, uint32_t count)
{
    prv_p2_cubes_by(prv_path_best(), to, stride, inputs, count);
}
