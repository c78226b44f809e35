/* Poseidon2 and transforms in lanes.  Bounds in comments are multiples of r. */
#include "prover/bls/kernels_internal.h"
#include "prover/bls/lanes.h"
#include "prover/stark/machine.h"

_Static_assert(sizeof(struct lanes) <= FR_PASS_BYTES, "the scratch suffices");

LANE_INLINE void broadcast(struct lanes *out, const struct fr_limbs *factor)
{
    UNROLLED
    for (size_t i = 0; i < LIMBS; i++)
        out->l[i] = (lane)SPLAT(factor->l[i]);
}

/* ---- Poseidon2 */

/* From below 6 to below 1.2. */
static void s_box(struct lanes *x, const struct fr_limbs *constant)
{
    struct lanes power;
    broadcast(&power, constant);
    lanes_add(x, x, &power);
    lanes_carry(x);
    lanes_square(&power, x);
    lanes_square(&power, &power);
    lanes_mul(x, x, &power);
}

LANE_INLINE void mix(struct lanes s[FR_P2_WIDTH], bool full)
{
    UNROLLED
    for (size_t i = 0; i < LIMBS; i++) {
        const lane sum = s[0].l[i] + s[1].l[i] + s[2].l[i];
        s[0].l[i] += sum;
        s[1].l[i] += sum;
        s[2].l[i] += full ? sum : sum + s[2].l[i];
    }
}

static void permute_lanes(struct fr_sponge *states)
{
    const struct fr_limbs *constant = fr_p2_limbs();
    struct lanes s[FR_P2_WIDTH], factor;
    broadcast(&factor, constant + FR_P2_CONSTANTS);
    for (size_t i = 0; i < FR_P2_WIDTH; i++) {
        lanes_load_array(&s[i], &states->words[i], FR_P2_WIDTH, 0);
        lanes_mul(&s[i], &s[i], &factor);
    }
    mix(s, true);
    for (uint32_t round = 0; round < FR_P2_ROUNDS; round++) {
        s_box(&s[0], constant++);
        if (fr_p2_is_full(round)) {
            s_box(&s[1], constant++);
            s_box(&s[2], constant++);
            mix(s, true);
        } else {
            lanes_reduce(&s[1]);
            lanes_reduce(&s[2]);
            mix(s, false);
        }
    }
    broadcast(&factor, &(struct fr_limbs){{1}});
    for (size_t i = 0; i < FR_P2_WIDTH; i++) {
        lanes_carry(&s[i]);
        lanes_mul(&s[i], &s[i], &factor);
        lanes_store(&states->words[i], FR_P2_WIDTH, &s[i]);
    }
}

static void permute(struct fr_sponge states[BLS_LANES_MAX])
{
    for (size_t first = 0; first < BLS_LANES_MAX; first += LANES)
        permute_lanes(states + first);
}

/* ---- transforms.  They are linear, so elements stay in blst's form, and only factors have ours.
 */

/* Depth first, for the cache.  Each level adds at most 2. */
static void butterflies(struct lanes *x, size_t half, const struct fr_limbs *twiddles, size_t node)
{
    struct lanes twiddle, product;
    broadcast(&twiddle, &twiddles[node]);
    for (size_t i = 0; i < half; i++) {
        lanes_mul(&product, &x[half + i], &twiddle);
        lanes_sub(&x[half + i], &x[i], &product, 2);
        lanes_carry(&x[half + i]);
        lanes_add(&x[i], &x[i], &product);
        lanes_carry(&x[i]);
    }
    if (half > 1) {
        butterflies(x, half / 2, twiddles, 2 * node);
        butterflies(x + half, half / 2, twiddles, 2 * node + 1);
    }
}

static void transform_lanes(const struct fr_pass *p, size_t first)
{
    const uint32_t count = UINT32_C(1) << p->log, ahead = 8;
    struct lanes *x = p->scratch, scale, ratio;
    for (uint32_t j = 0; j < count; j++) {
        for (size_t i = 0; i < LANES && j + ahead < count; i += 2)
            __builtin_prefetch(p->in + first + (j + ahead) * p->in_step + i);
        lanes_load_array(&x[j], p->in + first + j * p->in_step, 1, 0);
    }
    butterflies(x, count / 2, p->twiddles, 1);
    if (p->scales != NULL) {
        lanes_of_blst(&scale, p->scales + first, 1);
        lanes_of_blst(&ratio, p->ratios + first, 1);
    }
    for (uint32_t k = 0; k < count; k++) {
        struct lanes *result = &x[prv_reverse(k, p->log)];
        if (p->scales != NULL) {
            lanes_mul(result, result, &scale);
            lanes_mul(&scale, &scale, &ratio);
        } else {
            lanes_reduce(result);
        }
        lanes_store(p->out + first * p->out_apart + k * p->out_step, p->out_apart, result);
    }
}

static void transform(const struct fr_pass *pass)
{
    for (size_t first = 0; first < BLS_LANES_MAX; first += LANES)
        transform_lanes(pass, first);
}

const struct fr_kernels LANE_NAME(fr_kernels) = {permute, transform};
