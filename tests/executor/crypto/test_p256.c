/* P-256 against OpenSSL's signatures. */
#include <criterion/criterion.h>
#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/evp.h>
#include <string.h>

#include "executor/crypto/p256.h"

/* Signs the digest in `in` with a new key, and fills the rest. */
static void sign(uint8_t in[EXEC_P256_INPUT_BYTES])
{
    uint8_t der[80], point[65];
    size_t len = sizeof der, point_len;
    EVP_PKEY *key = EVP_EC_gen("P-256");
    EVP_PKEY_CTX *ctx = EVP_PKEY_CTX_new(key, NULL);
    cr_assert(EVP_PKEY_sign_init(ctx) == 1 && EVP_PKEY_sign(ctx, der, &len, in, 32) == 1);
    cr_assert(EVP_PKEY_get_octet_string_param(key, OSSL_PKEY_PARAM_PUB_KEY, point, sizeof point,
                                              &point_len));
    const uint8_t *cursor = der;
    ECDSA_SIG *signature = d2i_ECDSA_SIG(NULL, &cursor, (long)len);
    cr_assert_eq(BN_bn2binpad(ECDSA_SIG_get0_r(signature), in + 32, 32), 32);
    cr_assert_eq(BN_bn2binpad(ECDSA_SIG_get0_s(signature), in + 64, 32), 32);
    memcpy(in + 96, point + 1, 64);
    ECDSA_SIG_free(signature);
    EVP_PKEY_CTX_free(ctx);
    EVP_PKEY_free(key);
}

Test(executor_p256, signatures_hold_until_a_byte_changes)
{
    for (uint32_t i = 0; i < EXEC_P256_INPUT_BYTES; i++) {
        uint8_t in[EXEC_P256_INPUT_BYTES];
        memset(in, i == 1 ? 0xff : (int)i, 32); /* 0, and a digest above the order */
        sign(in);
        cr_assert(exec_p256_verify(in), "%u", i);
        in[i] ^= 1;
        cr_assert_not(exec_p256_verify(in), "%u", i);
    }
}

Test(executor_p256, zeros_are_no_signature_and_no_key)
{
    for (uint32_t at = 32; at <= 96; at += 32) {
        uint8_t in[EXEC_P256_INPUT_BYTES] = {7};
        sign(in);
        memset(in + at, 0, at == 96 ? 64 : 32);
        cr_expect_not(exec_p256_verify(in));
    }
}
