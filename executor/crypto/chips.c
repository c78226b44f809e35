#include "executor/chips.h"

#ifdef TD_CHIPS

#include "base/core/assert.h"
#include "base/core/keccak.h"
#include "base/core/memory.h"

const uint32_t TD_CHIP_ZERO[8] = {0}, TD_CHIP_ONE[8] = {1};

void td_chip_p2_absorb(struct td_kb s[24], const struct td_kb *data, uint32_t count)
{
    for (; count > TD_CHIP_ABSORB_WORDS_MAX; count -= TD_CHIP_ABSORB_WORDS_MAX) {
        td_chip_call(TD_CHIP_P2_ABSORB, (uintptr_t)s, (uintptr_t)data, TD_CHIP_ABSORB_WORDS_MAX, 0);
        data += TD_CHIP_ABSORB_WORDS_MAX;
    }
    td_chip_call(TD_CHIP_P2_ABSORB, (uintptr_t)s, (uintptr_t)data, count, 0);
}

void td_chip_p2_path(struct td_kb digest[9], const struct td_kb *siblings, uint32_t index,
                     uint32_t levels)
{
    td_chip_call(TD_CHIP_P2_PATH, (uintptr_t)digest, (uintptr_t)siblings, index, levels);
}

void td_chip_u256_mulmod(uint32_t out[8], const uint32_t a[8], const uint32_t b[8],
                         const uint32_t m[8])
{
    td_chip_call(TD_CHIP_U256_MULMOD, (uintptr_t)out, (uintptr_t)a, (uintptr_t)b, (uintptr_t)m);
}

void td_chip_secp_add(uint32_t p[16], const uint32_t q[16])
{
    td_chip_call(TD_CHIP_SECP_ADD, (uintptr_t)p, (uintptr_t)q, 0, 0);
}

void td_chip_secp_double(uint32_t p[16])
{
    td_chip_call(TD_CHIP_SECP_DOUBLE, (uintptr_t)p, 0, 0, 0);
}

void td_chip_keccakf(uint64_t s[25])
{
    td_chip_call(TD_CHIP_KECCAKF, (uintptr_t)s, 0, 0, 0);
}

/* base/core's permutations are the chips': all hashing of the guest passes here. */
void td_keccak_f(uint64_t s[25])
{
    td_chip_keccakf(s);
}

void td_poseidon2_24(struct td_kb s[24])
{
    td_chip_p2_absorb(s, s, TD_P2_RATE);
}

/* One of the children is the operand that becomes the node: copying digests costs more than hashing
 * them. */
void td_p2_node(struct td_p2_digest *out, enum td_p2_tag tag, const struct td_p2_digest *l,
                const struct td_p2_digest *r)
{
    TD_ASSERT(tag == TD_P2_STATE_NODE); /* the call has no other */
    if (out == r) {
        td_chip_p2_path(out->e, l->e, 1, 1);
        return;
    }
    if (out != l)
        *out = *l;
    td_chip_p2_path(out->e, r->e, 0, 1);
}

void td_p2_hash(struct td_p2_digest *out, enum td_p2_tag tag, const struct td_kb *data,
                size_t count)
{
    struct td_kb s[TD_P2_WIDTH] = {0};
    s[TD_P2_RATE].v = (uint32_t)tag;
    s[TD_P2_RATE + 1].v = (uint32_t)count;
    /* An empty input absorbs one zero. */
    td_chip_p2_absorb(s, count > 0 ? data : s, count > 0 ? (uint32_t)count : 1);
    memcpy(out->e, s, sizeof out->e);
}

#else

#include "base/core/assert.h"
#include "base/core/keccak.h"
#include "base/core/memory.h"
#include "executor/crypto/secp_field.h"
#include "executor/u256.h"

void td_chip_keccakf(uint64_t s[25])
{
    td_keccak_f(s);
}

void td_chip_p2_absorb(struct td_kb s[24], const struct td_kb *data, uint32_t count)
{
    TD_ASSERT(count > 0);
    while (count > 0) {
        uint32_t block = count < TD_P2_RATE ? count : TD_P2_RATE;
        memmove(s, data, block * sizeof *s);
        memset(s + block, 0, (TD_P2_RATE - block) * sizeof *s);
        td_poseidon2_24(s);
        data += block;
        count -= block;
    }
}

void td_chip_p2_path(struct td_kb digest[9], const struct td_kb *siblings, uint32_t index,
                     uint32_t levels)
{
    struct td_p2_digest at, sibling;
    memcpy(at.e, digest, sizeof at.e);
    for (uint32_t i = 0; i < levels; i++) {
        bool right = i < 32 && (index >> i & 1u) != 0;
        memcpy(sibling.e, siblings + (size_t)i * TD_P2_DIGEST, sizeof sibling.e);
        td_p2_node(&at, TD_P2_STATE_NODE, right ? &sibling : &at, right ? &at : &sibling);
    }
    memcpy(digest, at.e, sizeof at.e);
}

static void u256_get(struct exec_u256 *out, const uint32_t words[8])
{
    for (uint32_t i = 0; i < 4; i++)
        out->w[i] = (uint64_t)words[2 * i + 1] << 32 | words[2 * i];
}

void td_chip_u256_mulmod(uint32_t out[8], const uint32_t a[8], const uint32_t b[8],
                         const uint32_t m[8])
{
    struct exec_u256 x, y, z;
    u256_get(&x, a);
    u256_get(&y, b);
    u256_get(&z, m);
    TD_ASSERT(!exec_u256_is_zero(&z));
    exec_u256_mulmod(&x, &x, &y, &z);
    for (uint32_t i = 0; i < 8; i++)
        out[i] = (uint32_t)(x.w[i / 2] >> 32 * (i % 2));
}

/* Through (x1, y1) and (x2, ..), with the slope num / den. */
struct line {
    struct exec_fe x1, y1, x2, num, den;
};

static void line_of(struct line *l, const struct td_secp_operands *step)
{
    exec_fe_from_words(&l->x1, step->p);
    exec_fe_from_words(&l->y1, step->p + 8);
    if (step->call == TD_CHIP_SECP_DOUBLE) {
        l->x2 = l->x1;
        exec_fe_sqr(&l->num, &l->x1);
        exec_fe_add(&l->den, &l->num, &l->num);
        exec_fe_add(&l->num, &l->den, &l->num);
        exec_fe_add(&l->den, &l->y1, &l->y1);
    } else {
        exec_fe_from_words(&l->x2, step->q);
        exec_fe_from_words(&l->num, step->q + 8);
        if (step->call == TD_CHIP_SECP_SUB_XY)
            exec_fe_neg(&l->num, &l->num);
        exec_fe_sub(&l->num, &l->num, &l->y1);
        exec_fe_sub(&l->den, &l->x2, &l->x1);
    }
    TD_ASSERT(!exec_fe_is_zero(&l->den));
}

/* p = the line's third point, negated. */
static void third_point(struct td_secp_operands *step, const struct line *l,
                        const struct exec_fe *over_den)
{
    struct exec_fe slope, x3, y3;
    exec_fe_mul(&slope, over_den, &l->num);
    exec_fe_sqr(&x3, &slope);
    exec_fe_sub(&x3, &x3, &l->x1);
    exec_fe_sub(&x3, &x3, &l->x2);
    exec_fe_sub(&y3, &l->x1, &x3);
    exec_fe_mul(&y3, &y3, &slope);
    exec_fe_sub(&y3, &y3, &l->y1);
    exec_fe_to_words(step->slope, &slope);
    exec_fe_to_words(step->p, &x3);
    exec_fe_to_words(step->p + 8, &y3);
}

/* Montgomery's trick. */
void td_secp_steps(struct td_secp_operands *steps, uint32_t count)
{
    struct line lines[TD_SECP_STEPS_MAX];
    struct exec_fe products[TD_SECP_STEPS_MAX], inverse, own;
    TD_ASSERT(count - 1 < TD_SECP_STEPS_MAX);
    line_of(&lines[0], &steps[0]);
    products[0] = lines[0].den;
    for (uint32_t i = 1; i < count; i++) {
        line_of(&lines[i], &steps[i]);
        exec_fe_mul(&products[i], &products[i - 1], &lines[i].den);
    }
    exec_fe_inv(&inverse, &products[count - 1]);
    for (uint32_t i = count - 1; i > 0; i--) {
        exec_fe_mul(&own, &inverse, &products[i - 1]);
        exec_fe_mul(&inverse, &inverse, &lines[i].den);
        third_point(&steps[i], &lines[i], &own);
    }
    third_point(&steps[0], &lines[0], &inverse);
}

void td_secp_step(enum td_chip call, uint32_t p[16], const uint32_t q[16], uint32_t slope[8])
{
    struct td_secp_operands step = {.call = call};
    memcpy(step.p, p, sizeof step.p);
    if (call != TD_CHIP_SECP_DOUBLE)
        memcpy(step.q, q, sizeof step.q);
    td_secp_steps(&step, 1);
    memcpy(p, step.p, sizeof step.p);
    memcpy(slope, step.slope, sizeof step.slope);
}

void td_chip_secp_add(uint32_t p[16], const uint32_t q[16])
{
    uint32_t slope[8];
    td_secp_step(TD_CHIP_SECP_ADD, p, q, slope);
}

void td_chip_secp_double(uint32_t p[16])
{
    uint32_t slope[8];
    td_secp_step(TD_CHIP_SECP_DOUBLE, p, NULL, slope);
}

#endif
