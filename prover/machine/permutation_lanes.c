/* The S-box columns of a permutation in each lane; compiled once for each instruction set and once
 * without.  The state is in Montgomery form, the columns are plain. */
#include "base/core/poseidon2.h"
#include "base/core/poseidon2_tables.h"
#include "prover/field/lanes.h"
#include "prover/machine/permutation_internal.h"

LANE_INLINE vec cube(uint32_t **to, size_t stride, vec x, uint32_t constant)
{
    x = v_add(x, v_set(constant));
    vec y = v_mul(v_mul(x, x), x);
    v_store(*to, v_scale(y, v_set(1)));
    *to += stride;
    return y;
}

static vec sum_of(const vec *s, uint32_t count, size_t step)
{
    vec sum = s[0];
    for (uint32_t i = 1; i < count; i++)
        sum = v_add(sum, s[i * step]);
    return sum;
}

static void mix_all(vec s[TD_P2_WIDTH])
{
    vec column[4];
    for (uint32_t c = 0; c < TD_P2_WIDTH; c += 4) {
        vec sum = sum_of(s + c, 4, 1), first = s[c];
        for (uint32_t i = 0; i < 4; i++) {
            vec next = i < 3 ? s[c + i + 1] : first;
            s[c + i] = v_add(v_add(sum, s[c + i]), v_add(next, next));
        }
    }
    for (uint32_t i = 0; i < 4; i++)
        column[i] = sum_of(s + i, TD_P2_WIDTH / 4, 4);
    for (uint32_t i = 0; i < TD_P2_WIDTH; i++)
        s[i] = v_add(s[i], column[i % 4]);
}

static void permute(uint32_t *to, size_t stride, vec s[TD_P2_WIDTH])
{
    const uint32_t *constants = TD_P2_FULL_24;
    mix_all(s);
    for (uint32_t round = 0; round < 2 * FULL_HALF; round++) {
        for (uint32_t k = 0; k < TD_P2_PARTIAL_24 && round == FULL_HALF; k++) {
            s[0] = cube(&to, stride, s[0], TD_P2_PART_24[k]);
            vec sum = sum_of(s, TD_P2_WIDTH, 1);
            for (uint32_t i = 0; i < TD_P2_WIDTH; i++)
                s[i] = v_add(sum, v_scale(s[i], v_set(TD_P2_DIAG_24[i])));
        }
        for (uint32_t i = 0; i < TD_P2_WIDTH; i++)
            s[i] = cube(&to, stride, s[i], *constants++);
        mix_all(s);
    }
}

uint32_t LANE_NAME(prv_p2_cubes)(uint32_t *to, size_t stride, const uint32_t *inputs,
                                 uint32_t count)
{
    /* A product with this makes a plain word a Montgomery form. */
    const uint32_t lift = td_kb_to_mont((struct td_kb){.v = td_kb_to_mont((struct td_kb){.v = 1})});
    uint32_t done = 0;

    for (; count - done >= LANES; done += LANES) {
        vec s[TD_P2_WIDTH];
        for (uint32_t i = 0; i < TD_P2_WIDTH; i++) {
            uint32_t words[LANES];
            for (uint32_t k = 0; k < LANES; k++)
                words[k] = inputs[(size_t)(done + k) * TD_P2_WIDTH + i];
            s[i] = v_scale(v_load(words), v_set(lift));
        }
        permute(to + done, stride, s);
    }
    return done;
}
