#include "prover/bls/poseidon2.h"

#include <pthread.h>

#include "prover/bls/kernels_internal.h"
#include "prover/bls/lanes.h"

#define GRAIN_BITS 80u

static pthread_once_t once = PTHREAD_ONCE_INIT;
static blst_fr round_constants[FR_P2_CONSTANTS];
static struct fr_limbs round_limbs[FR_P2_CONSTANTS + 1];

/* ---- constants, by the Grain generator of the Poseidon paper (eprint 2019/458) */

struct grain {
    uint8_t bits[GRAIN_BITS]; /* a ring */
    uint32_t at;
};

static uint8_t grain_step(struct grain *g)
{
    static const uint8_t TAPS[] = {0, 13, 23, 38, 51, 62};
    uint8_t bit = 0;
    for (size_t i = 0; i < sizeof TAPS; i++)
        bit ^= g->bits[(g->at + TAPS[i]) % GRAIN_BITS];
    g->bits[g->at++ % GRAIN_BITS] = bit;
    return bit;
}

static blst_fr grain_element(struct grain *g)
{
    struct fr_integer value;
    do {
        value = (struct fr_integer){{0}};
        for (uint32_t bit = FR_BITS; bit-- > 0;) {
            while (grain_step(g) == 0)
                grain_step(g);
            value.w[bit / 64] |= (uint64_t)grain_step(g) << bit % 64;
        }
    } while (!fr_is_canonical(value));
    return fr_of_integer(value);
}

static void generate(void)
{
    /* Value and bits of: kind of field, S-box, size, width, full and partial rounds, padding. */
    static const uint32_t SEED[][2] = {{1, 2},  {0, 4},   {FR_BITS, 12},   {FR_P2_WIDTH, 12},
                                       {8, 10}, {56, 10}, {UINT32_MAX, 30}};
    struct grain g = {0};
    for (size_t i = 0; i < sizeof SEED / sizeof SEED[0]; i++) {
        for (uint32_t bit = SEED[i][1]; bit-- > 0;)
            g.bits[g.at++] = SEED[i][0] >> bit & 1;
    }
    for (uint32_t i = 0; i < 2 * GRAIN_BITS; i++)
        grain_step(&g);
    for (size_t i = 0; i < FR_P2_CONSTANTS; i++) {
        round_constants[i] = grain_element(&g);
        round_limbs[i] = fr_limbs_of(round_constants[i]);
    }
    round_limbs[FR_P2_CONSTANTS] = fr_limbs_of(fr_power(fr_pow2(LIMB_BITS), LIMBS));
}

const blst_fr *fr_p2_constants(void)
{
    pthread_once(&once, generate);
    return round_constants;
}

const struct fr_limbs *fr_p2_limbs(void)
{
    pthread_once(&once, generate);
    return round_limbs;
}

/* ---- the permutation */

void fr_p2_s_box(blst_fr *x, const blst_fr *constant)
{
    blst_fr power;
    blst_fr_add(x, x, constant);
    blst_fr_sqr(&power, x);
    blst_fr_sqr(&power, &power);
    blst_fr_mul(x, x, &power);
}

void fr_p2_mix(blst_fr state[FR_P2_WIDTH], bool full)
{
    blst_fr sum;
    blst_fr_add(&sum, &state[0], &state[1]);
    blst_fr_add(&sum, &sum, &state[2]);
    if (!full)
        blst_fr_add(&state[2], &state[2], &state[2]);
    for (size_t i = 0; i < FR_P2_WIDTH; i++)
        blst_fr_add(&state[i], &state[i], &sum);
}

void fr_p2_round(blst_fr state[FR_P2_WIDTH], const blst_fr *constants, bool full)
{
    for (size_t i = 0; i < (full ? FR_P2_WIDTH : 1); i++)
        fr_p2_s_box(&state[i], &constants[i]);
    fr_p2_mix(state, full);
}

static void permute_one(struct fr_sponge *sponge)
{
    const blst_fr *constants = fr_p2_constants();
    blst_fr state[FR_P2_WIDTH];
    for (size_t i = 0; i < FR_P2_WIDTH; i++)
        state[i] = fr_of_integer(sponge->words[i]);
    fr_p2_mix(state, true);
    for (uint32_t round = 0; round < FR_P2_ROUNDS; round++) {
        fr_p2_round(state, constants, fr_p2_is_full(round));
        constants += fr_p2_is_full(round) ? FR_P2_WIDTH : 1;
    }
    for (size_t i = 0; i < FR_P2_WIDTH; i++)
        sponge->words[i] = fr_to_integer(state[i]);
}

void fr_p2_permute(enum prv_path path, struct fr_sponge *states, size_t count)
{
    size_t done = 0;
    /* One lane of short limbs is slower than blst. */
    for (; path != PRV_PLAIN && done + BLS_LANES_MAX <= count; done += BLS_LANES_MAX)
        fr_kernels_of(path)->permute(states + done);
    for (; done < count; done++)
        permute_one(&states[done]);
}
