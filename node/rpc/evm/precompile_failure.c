#include "node/rpc/evm/precompile_failure.h"

#include <string.h>

#include "executor/crypto/blake2f.h"
#include "executor/crypto/bn254.h"
#include "executor/crypto/host.h"
#include "executor/crypto/modexp.h"

enum {
    MODEXP = 5,
    BN254_ADD,
    BN254_MUL,
    BN254_PAIRING,
    BLAKE2F,
    KZG,
    G1_ADD,
    G1_MSM,
    G2_ADD,
    G2_MSM,
    BLS_PAIRING,
    G1_MAP,
    G2_MAP
};

#define BAD_LENGTH "invalid input length"
#define BAD_ELEMENT "invalid fp.Element encoding"
#define OFF_CURVE "point is not on curve"

static const uint8_t BN254_P[32] = {
    0x30, 0x64, 0x4e, 0x72, 0xe1, 0x31, 0xa0, 0x29, 0xb8, 0x50, 0x45, 0xb6, 0x81, 0x81, 0x58, 0x5d,
    0x97, 0x81, 0x6a, 0x91, 0x68, 0x71, 0xca, 0x8d, 0x3c, 0x20, 0x8c, 0x16, 0xd8, 0x7c, 0xfd, 0x47};
static const uint8_t BLS_P[48] = {
    0x1a, 0x01, 0x11, 0xea, 0x39, 0x7f, 0xe6, 0x9a, 0x4b, 0x1b, 0xa7, 0xb6, 0x43, 0x4b, 0xac, 0xd7,
    0x64, 0x77, 0x4b, 0x84, 0xf3, 0x85, 0x12, 0xbf, 0x67, 0x30, 0xd2, 0xa0, 0xf6, 0xb0, 0xf6, 0x24,
    0x1e, 0xab, 0xff, 0xfe, 0xb1, 0x53, 0xff, 0xff, 0xb9, 0xfe, 0xff, 0xff, 0xff, 0xff, 0xaa, 0xab};

/* ---- bn254.  Here and below, a check of one part gives NULL if that part is good. */

static const char *check_bn254_elements(const uint8_t *in, size_t bytes)
{
    for (size_t at = 0; at < bytes; at += sizeof BN254_P)
        if (memcmp(in + at, BN254_P, sizeof BN254_P) >= 0)
            return BAD_ELEMENT;
    return NULL;
}

/* Input that ends early is filled with zeros. */
static const char *check_bn254_g1(struct td_bytes in, size_t at)
{
    uint8_t sum[2u * EXEC_BN254_G1_BYTES] = {0};
    for (size_t i = 0; i < EXEC_BN254_G1_BYTES && at + i < in.len; i++)
        sum[i] = in.ptr[at + i];
    const char *why = check_bn254_elements(sum, EXEC_BN254_G1_BYTES);
    return why != NULL || exec_bn254_add(sum, sum) == EXEC_BN254_OK ? why : OFF_CURVE;
}

static const char *check_bn254_pairs(struct td_bytes in)
{
    const char *why =
        in.len % EXEC_BN254_PAIR_BYTES != 0 ? "bad elliptic curve pairing size" : NULL;
    for (size_t at = 0; at < in.len && why == NULL; at += EXEC_BN254_PAIR_BYTES) {
        why = check_bn254_g1(in, at);
        if (why == NULL)
            why = check_bn254_elements(in.ptr + at + EXEC_BN254_G1_BYTES,
                                       EXEC_BN254_PAIR_BYTES - EXEC_BN254_G1_BYTES);
    }
    return why != NULL ? why : OFF_CURVE ", or point is not in correct subgroup"; /* of G2 */
}

/* ---- BLS12-381 */

static const char *check_bls_elements(const uint8_t *in, size_t bytes)
{
    static const uint8_t PADDING[EXEC_BLS_ELEMENT_BYTES - sizeof BLS_P];
    for (size_t at = 0; at < bytes; at += EXEC_BLS_ELEMENT_BYTES) {
        if (memcmp(in + at, PADDING, sizeof PADDING) != 0)
            return "invalid field element top bytes";
        if (memcmp(in + at + sizeof PADDING, BLS_P, sizeof BLS_P) >= 0)
            return BAD_ELEMENT;
    }
    return NULL;
}

/* Adding zero checks the curve, and multiplying by zero the subgroup too. */
static const char *check_bls_point(const uint8_t *in, uint32_t degree, bool subgroup)
{
    uint8_t with_zero[4u * EXEC_BLS_POINT_BYTES] = {0}, out[2u * EXEC_BLS_POINT_BYTES];
    const size_t bytes = (size_t)degree * EXEC_BLS_POINT_BYTES;
    const char *why = check_bls_elements(in, bytes);
    memcpy(with_zero, in, bytes);
    if (why == NULL && !EXEC_CRYPTO(bls_add)(out, with_zero, degree))
        why = "invalid point: not on curve";
    if (why == NULL && subgroup && !EXEC_CRYPTO(bls_msm)(out, with_zero, 1, degree))
        why = degree == 1 ? "g1 point is not on correct subgroup"
                          : "g2 point is not on correct subgroup";
    return why;
}

static const char *check_bls_points(uint32_t index, struct td_bytes in)
{
    const uint32_t degree = index == G2_ADD || index == G2_MSM ? 2 : 1;
    const bool adds = index == G1_ADD || index == G2_ADD;
    const size_t term = index == BLS_PAIRING ? (size_t)EXEC_BLS_PAIR_BYTES
                                             : (size_t)degree * EXEC_BLS_POINT_BYTES +
                                                   (adds ? 0 : EXEC_BLS_SCALAR_BYTES);
    const char *why = NULL;
    if (adds ? in.len != 2u * term : in.len == 0 || in.len % term != 0)
        return BAD_LENGTH;
    for (size_t at = 0; at < in.len && why == NULL; at += term) {
        why = check_bls_point(in.ptr + at, degree, !adds);
        if (why == NULL && index == BLS_PAIRING)
            why = check_bls_point(in.ptr + at + EXEC_BLS_POINT_BYTES, 2, true);
    }
    return why;
}

/* EIP-4844: the versioned hash, z, y, the commitment and the proof. */
static const char *check_kzg(struct td_bytes in)
{
    uint8_t hash[EXEC_SHA256_BYTES];
    if (in.len != EXEC_KZG_INPUT_BYTES)
        return BAD_LENGTH;
    EXEC_CRYPTO(sha256)(hash, in.ptr + 3u * sizeof hash, sizeof BLS_P);
    hash[0] = 1;
    return memcmp(hash, in.ptr, sizeof hash) != 0 ? "mismatched versioned hash"
                                                  : "error verifying kzg proof";
}

const char *node_precompile_failure(uint32_t index, struct td_bytes input)
{
    const char *why = NULL;
    if (index == BN254_ADD || index == BN254_MUL) {
        why = check_bn254_g1(input, 0);
        if (why == NULL)
            why = check_bn254_g1(input, EXEC_BN254_G1_BYTES);
    } else if (index == BN254_PAIRING) {
        why = check_bn254_pairs(input);
    } else if (index == BLAKE2F) {
        why = input.len != EXEC_BLAKE2F_IN_BYTES ? BAD_LENGTH : "invalid final flag";
    } else if (index == KZG) {
        why = check_kzg(input);
    } else if (index >= G1_ADD && index <= BLS_PAIRING) {
        why = check_bls_points(index, input);
    } else if (index == G1_MAP || index == G2_MAP) {
        const size_t bytes = (size_t)(index == G1_MAP ? 1 : 2) * EXEC_BLS_ELEMENT_BYTES;
        why = input.len != bytes ? BAD_LENGTH : check_bls_elements(input.ptr, bytes);
    }
    return why != NULL ? why : "";
}

/* go-ethereum charges EIP-7883's price before it checks EIP-7823's sizes.  The executor never
 * prices such an input.  A double is exact for any price that a call can pay. */
const char *node_precompile_out_of_gas(uint32_t index, struct td_bytes input, int64_t gas)
{
    if (index != MODEXP || exec_modexp_gas_osaka(input) != UINT64_MAX)
        return "";
    const struct exec_modexp_work w = exec_modexp_count(input);
    double exponent_bytes = 0;
    for (size_t at = 32; at < 64; at++)
        exponent_bytes = 256 * exponent_bytes + (at < input.len ? input.ptr[at] : 0);
    /* w counts 8 iterations for each byte after the 32nd, and Osaka 16. */
    const double iterations =
        (double)w.iterations + (exponent_bytes > 32 ? 8 * (exponent_bytes - 32) : 0);
    const double each = w.base_bytes <= 32 && w.modulus_bytes <= 32 ? 16 : 2 * (double)w.products;
    return each * iterations <= (double)gas
               ? "one or more of base/exponent/modulus length exceeded 1024 bytes"
               : "";
}
