/* The point evaluation of EIP-4844: e(commitment - y G1 + z proof, G2) = e(proof, tau G2). */
#include "base/core/memory.h"
#include "executor/crypto/bls12_381.h"
#include "executor/crypto/curve_tables.h"
#include "executor/crypto/sha256.h"

#define COMPRESSED_BYTES 48u
#define SCALAR_WORDS 8u
#define HASH_VERSION 1u
#define BLOB_ELEMENTS 4096u

enum { AT_Z = 32, AT_Y = 64, AT_COMMITMENT = 96, AT_PROOF = 144 };
enum { IS_COMPRESSED = 0x80, IS_INFINITY = 0x40, IS_LARGER_Y = 0x20 };

static bool is_scalar(const uint8_t *bytes)
{
    struct exec_number n;
    exec_number_decode(&n, bytes, SCALAR_WORDS);
    return exec_number_below(n.w, EXEC_BLS12_381_ORDER.w, SCALAR_WORDS);
}

/* A point of G1 in Zcash's compressed form. */
static bool decompress(struct exec_point *out, const uint8_t in[COMPRESSED_BYTES])
{
    const struct exec_curve *c = &EXEC_BLS12_381.g1;
    uint8_t x[COMPRESSED_BYTES];
    struct exec_el other;
    struct exec_number y, other_y;
    memcpy(x, in, sizeof x);
    x[0] &= IS_LARGER_Y - 1;
    if ((in[0] & IS_COMPRESSED) == 0 || !exec_mod_decode(c->f.p, &out->x.c[0], x))
        return false;
    if ((in[0] & IS_INFINITY) != 0) {
        const bool canonical = (in[0] & IS_LARGER_Y) == 0 && exec_gf_is_zero(&c->f, &out->x);
        exec_curve_infinity(out);
        return canonical;
    }
    exec_curve_rhs(c, &other, &out->x);
    if (!exec_gf_sqrt(&c->f, &out->y, &other))
        return false;
    other = out->y;
    exec_gf_negate(&c->f, &other);
    exec_mod_to_number(c->f.p, &y, &out->y.c[0]);
    exec_mod_to_number(c->f.p, &other_y, &other.c[0]);
    if (exec_number_below(other_y.w, y.w, EXEC_MOD_WORDS) != ((in[0] & IS_LARGER_Y) != 0))
        out->y = other;
    exec_gf_one(&c->f, &out->z);
    return exec_pairing_in_g1(&EXEC_BLS12_381, out);
}

static void load(const struct exec_curve *c, struct exec_point *out,
                 const struct exec_affine_constant *k, bool opposite)
{
    exec_gf_load(&c->f, &out->x, &k->x);
    exec_gf_load(&c->f, &out->y, &k->y);
    exec_gf_one(&c->f, &out->z);
    if (opposite)
        exec_gf_negate(&c->f, &out->y);
}

static bool pairings_agree(struct exec_point *left, const struct exec_point *proof)
{
    const struct exec_pairing_curve *bls = &EXEC_BLS12_381;
    struct exec_pairing product;
    struct exec_point q;
    exec_curve_to_affine(&bls->g1, left);
    (void)exec_curve_from_affine(&bls->g1, left);
    exec_pairing_begin(&product, bls);
    load(&bls->g2, &q, &EXEC_BLS12_381_G2, true);
    exec_pairing_add(&product, left, &q);
    load(&bls->g2, &q, &EXEC_KZG_TAU, false);
    exec_pairing_add(&product, proof, &q);
    return exec_pairing_is_one(&product);
}

bool exec_kzg_evaluate(uint8_t out[EXEC_KZG_OUTPUT_BYTES], const uint8_t in[EXEC_KZG_INPUT_BYTES])
{
    static const struct exec_number ELEMENTS = {{BLOB_ELEMENTS}};
    const uint8_t *const scalars[2] = {in + AT_Z, in + AT_Y};
    struct exec_point sum, terms[2];
    uint8_t hash[EXEC_SHA256_BYTES];
    exec_sha256(hash, in + AT_COMMITMENT, COMPRESSED_BYTES);
    hash[0] = HASH_VERSION;
    if (memcmp(hash, in, sizeof hash) != 0 || !is_scalar(in + AT_Z) || !is_scalar(in + AT_Y) ||
        !decompress(&sum, in + AT_COMMITMENT) || !decompress(&terms[0], in + AT_PROOF))
        return false;
    load(&EXEC_BLS12_381.g1, &terms[1], &EXEC_BLS12_381_G1, true);
    exec_curve_add_multiples(&EXEC_BLS12_381.g1, &sum, terms, scalars, 2);
    if (!pairings_agree(&sum, &terms[0]))
        return false;
    exec_number_encode(out, &ELEMENTS, SCALAR_WORDS);
    exec_number_encode(out + EXEC_BLS_SCALAR_BYTES, &EXEC_BLS12_381_ORDER, SCALAR_WORDS);
    return true;
}
