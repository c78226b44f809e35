#include "executor/crypto/secp.h"

#include "base/core/keccak.h"
#include "executor/chips.h"
#include "executor/crypto/secp_sum.h"

/* r, s and the digest as scalars. */
struct scalars {
    struct exec_fe r, s, z;
};

static bool scalars_get(struct scalars *out, const struct td_hash *digest, const uint8_t r[32],
                        const uint8_t s[32])
{
    exec_fe_from_be(&out->r, r);
    exec_fe_from_be(&out->s, s);
    exec_fe_from_be(&out->z, digest->b);
    exec_sc_reduce(&out->z, &out->z);
    return !exec_fe_is_zero(&out->r) && !exec_fe_geq(&out->r, &EXEC_SECP_N) &&
           !exec_fe_is_zero(&out->s) && !exec_fe_geq(&out->s, &EXEC_SECP_N);
}

#if EXEC_SECP_CHIPS

/* u p + v G; false when that is infinity. */
static bool sum_get(struct exec_point *out, const struct exec_fe *u, const struct exec_point *p,
                    const struct exec_fe *v)
{
    struct exec_secp_split of_p, of_g;
    exec_sc_split(&of_p, u);
    exec_sc_split(&of_g, v);
    return exec_secp_sum(out, &of_g, &(struct exec_secp_term){p, &of_p, false}, 1);
}

#else

static void split_put(struct exec_digits *digits, uint32_t stream, const struct exec_fe *k,
                      uint32_t width)
{
    struct exec_secp_split split;
    exec_sc_split(&split, k);
    for (uint32_t i = 0; i < 2; i++)
        exec_digits_put(digits, stream + i, split.part[i], 4, width, (split.signs >> i & 1u) != 0);
}

/* Odd multiples of p as affine points of the curve scaled by *scale, without an inversion: first
 * on the curve scaled by the z of 2 p, where 2 p is affine; then all are brought to the last z. */
static void table_make(struct exec_point table[EXEC_SECP_TABLE], struct exec_fe *scale,
                       const struct exec_point *p)
{
    struct exec_jacobian twice = {.x = p->x, .y = p->y, .z = {{1}}};
    struct exec_jacobian at;
    struct exec_step step[EXEC_SECP_TABLE];
    struct exec_fe z, zz;
    (void)exec_jacobian_double(&twice, NULL);
    exec_fe_sqr(&zz, &twice.z);
    at = (struct exec_jacobian){.z = {{1}}};
    exec_fe_mul(&at.x, &p->x, &zz);
    exec_fe_mul(&zz, &zz, &twice.z);
    exec_fe_mul(&at.y, &p->y, &zz);
    const struct exec_point d = {twice.x, twice.y};
    for (uint32_t i = 0; i < EXEC_SECP_TABLE; i++) {
        if (i > 0) /* 2 i - 1 and 2 differ, also in sign, modulo n */
            (void)exec_jacobian_add(&at, &d, NULL, &step[i]);
        table[i] = (struct exec_point){at.x, at.y};
    }
    exec_fe_mul(scale, &at.z, &twice.z);
    z = step[EXEC_SECP_TABLE - 1].ratio;
    for (uint32_t i = EXEC_SECP_TABLE - 1; i-- > 0;) {
        exec_fe_sqr(&zz, &z);
        exec_fe_mul(&table[i].x, &table[i].x, &zz);
        exec_fe_mul(&zz, &zz, &z);
        exec_fe_mul(&table[i].y, &table[i].y, &zz);
        if (i > 0)
            exec_fe_mul(&z, &z, &step[i].ratio);
    }
}

/* The digits' streams are u p, u lambda p, v G, v lambda G. */
static bool sum_get(struct exec_point *out, const struct exec_fe *u, const struct exec_point *p,
                    const struct exec_fe *v)
{
    struct exec_digits digits = {.length = 0};
    struct exec_point table[EXEC_SECP_TABLE], t;
    const struct exec_stream streams[4] = {
        {table, false}, {table, true}, {EXEC_SECP_G, false}, {EXEC_SECP_G, true}};
    struct exec_jacobian sum = {.infinite = true};
    struct exec_fe scale, z, zz;
    split_put(&digits, 0, u, EXEC_SECP_WIDTH);
    split_put(&digits, 2, v, EXEC_SECP_G_WIDTH);
    table_make(table, &scale, p);
    for (uint32_t at = digits.length; at-- > 0;) {
        const int8_t *row = digits.at[at];
        (void)exec_jacobian_double(&sum, NULL);
        for (uint32_t i = 0; i < 4; i++) {
            if (row[i] != 0)
                (void)exec_jacobian_add(&sum, exec_stream_point(&t, &streams[i], row[i]),
                                        i < 2 ? NULL : &scale, NULL);
        }
    }
    if (sum.infinite)
        return false;
    exec_fe_mul(&z, &sum.z, &scale);
    exec_fe_inv(&z, &z);
    exec_fe_sqr(&zz, &z);
    exec_fe_mul(&out->x, &sum.x, &zz);
    exec_fe_mul(&zz, &zz, &z);
    exec_fe_mul(&out->y, &sum.y, &zz);
    return true;
}

#endif

/* Q = (s/r) R - (z/r) G */
bool exec_secp_recover(uint8_t out_xy[64], const struct td_hash *digest, const uint8_t r[32],
                       const uint8_t s[32], uint32_t parity)
{
    struct scalars k;
    struct exec_point p, q;
    struct exec_fe inverse;
    memset(out_xy, 0, 64);
    if (parity > 1 || !scalars_get(&k, digest, r, s) || !exec_point_lift(&p, &k.r, parity))
        return false;
    exec_sc_inv(&inverse, &k.r);
    exec_sc_mul(&k.s, &k.s, &inverse);
    exec_sc_mul(&k.z, &k.z, &inverse);
    exec_sc_neg(&k.z, &k.z);
    if (!sum_get(&q, &k.s, &p, &k.z))
        return false;
    exec_fe_to_be(out_xy, &q.x);
    exec_fe_to_be(out_xy + 32, &q.y);
    return true;
}

void exec_secp_address(struct td_addr *out, const uint8_t xy[64])
{
    struct td_hash hash;
    td_keccak256(&hash, xy, 64);
    memcpy(TD_WORDS_OF(out->b), TD_WORDS_OF(hash.b + TD_HASH_BYTES - TD_ADDR_BYTES), TD_ADDR_BYTES);
}
