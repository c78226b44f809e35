#include "services/attest/quote.h"

#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/evp.h>
#include <openssl/obj_mac.h>
#include <openssl/param_build.h>
#include <openssl/sha.h>
#include <string.h>

#include "base/core/keccak.h"

/* Offsets in the header, which in version 5 also has the TD report's type and size, */
enum {
    KEY_TYPE = 2,
    VENDOR = 12,
    REPORT_4 = 48,
    REPORT_TYPE = 48,
    REPORT_SIZE = 50,
    REPORT_5 = 54
};
/* in the TD report, */
enum { TCB_SVN = 0, MRTD = 136, RTMRS = 328, REPORT_DATA = 520, SERVICE_TDS = 600 };
/* in the signature data behind it, */
enum {
    SIGNATURE = 4,
    KEY = 68,
    CERTIFICATION_TYPE = 132,
    QE_REPORT = 138,
    QE_SIGNATURE = 522,
    AUTH_LENGTH = 586,
    AUTH = 588,
};
/* and in the quoting enclave's report. */
enum { QE_ATTRIBUTES = 48, QE_SIGNER = 128, QE_PRODUCT = 256, QE_SVN = 258, QE_DATA = 320 };
#define QE_DEBUG 2u /* among its attributes */
#define MRTD_BYTES 48u
#define QE_REPORT_BYTES ((size_t)QE_SIGNATURE - QE_REPORT)
#define DER_BYTES_MAX 80u

/* Each type of TD report begins with the one before it. */
enum { TDX_1_0 = 2, TDX_1_5, TDX_1_5_EXTENDED };
static const size_t REPORT_BYTES[] = {[TDX_1_0] = 584, [TDX_1_5] = 648, [TDX_1_5_EXTENDED] = 885};

static const uint8_t HEADER[] = {4, 0, 2, 0, 0x81, 0, 0, 0};
static const uint8_t INTEL[] = {0x93, 0x9a, 0x72, 0x33, 0xf7, 0x9c, 0x4c, 0xa9,
                                0x94, 0x0a, 0x0d, 0xb3, 0x95, 0x7f, 0x06, 0x07};
static const uint8_t INTEL_QE_SIGNER[] = {
    0xdc, 0x9e, 0x2a, 0x7c, 0x6f, 0x94, 0x8f, 0x17, 0x47, 0x4e, 0x34, 0xa7, 0xfc, 0x43, 0xed, 0x03,
    0x0f, 0x7c, 0x15, 0x63, 0xf1, 0xba, 0xbd, 0xdf, 0x63, 0x40, 0xc8, 0x2e, 0x0e, 0x54, 0xa8, 0xc5};
/* Its SHA-256 is the software platform's secret; the text itself is that platform's MRTD. */
static const char SOFTWARE[] = "tandem software platform";

static uint16_t get_u16(const uint8_t *at)
{
    return (uint16_t)(at[0] | at[1] << 8);
}

static void put_u16(uint8_t *at, uint32_t v)
{
    at[0] = (uint8_t)v;
    at[1] = (uint8_t)(v >> 8);
}

struct parts {
    const uint8_t *report, *signatures; /* at least AUTH bytes of the latter */
    size_t report_len;
};

static bool split(struct parts *out, struct td_bytes quote)
{
    const uint8_t *q = quote.ptr;
    if (quote.len < REPORT_5 ||
        memcmp(q + KEY_TYPE, HEADER + KEY_TYPE, sizeof HEADER - KEY_TYPE) != 0)
        return false;
    const uint16_t version = get_u16(q);
    const size_t type = version == 4 ? TDX_1_0 : version == 5 ? get_u16(q + REPORT_TYPE) : 0u;
    const size_t begin = version == 5 ? REPORT_5 : REPORT_4;
    const size_t len = type <= TDX_1_5_EXTENDED ? REPORT_BYTES[type] : 0u;
    if (len == 0 || quote.len < begin + len + AUTH ||
        (version == 5 && (get_u16(q + REPORT_SIZE) != len || get_u16(q + REPORT_SIZE + 2) != 0)))
        return false;
    *out = (struct parts){.report = q + begin, .signatures = q + begin + len, .report_len = len};
    return true;
}

bool node_quote_read(struct node_quote_fields *out, struct td_bytes quote)
{
    static const uint8_t NONE[MRTD_BYTES];
    struct td_keccak k;
    struct parts p;
    if (!split(&p, quote))
        return false;
    out->checked_len =
        (size_t)(p.signatures - quote.ptr) + AUTH + get_u16(p.signatures + AUTH_LENGTH);
    out->version = get_u16(quote.ptr);
    out->has_service_tds =
        p.report_len > SERVICE_TDS && memcmp(p.report + SERVICE_TDS, NONE, sizeof NONE) != 0;
    out->qe_svn = get_u16(p.signatures + QE_REPORT + QE_SVN);
    memcpy(out->tcb_svn, p.report + TCB_SVN, sizeof out->tcb_svn);
    memcpy(out->data, p.report + REPORT_DATA, sizeof out->data);
    td_keccak_init(&k);
    td_keccak_update(&k, p.report + MRTD, MRTD_BYTES);
    td_keccak_update(&k, p.report + RTMRS, REPORT_DATA - RTMRS);
    if (out->has_service_tds)
        td_keccak_update(&k, p.report + SERVICE_TDS, sizeof NONE);
    td_keccak_final(&k, &out->measurement);
    return out->checked_len <= quote.len;
}

/* ---- P-256 */

/* NULL unless the point is on the curve.  `secret` may be NULL. */
static EVP_PKEY *key_new(const struct node_p256_key *key, const BIGNUM *secret)
{
    uint8_t point[1 + sizeof key->xy] = {POINT_CONVERSION_UNCOMPRESSED};
    OSSL_PARAM_BLD *list = OSSL_PARAM_BLD_new();
    EVP_PKEY_CTX *ctx = EVP_PKEY_CTX_new_from_name(NULL, "EC", NULL);
    OSSL_PARAM *params = NULL;
    EVP_PKEY *out = NULL;
    memcpy(point + 1, key->xy, sizeof key->xy);
    if (list != NULL &&
        OSSL_PARAM_BLD_push_utf8_string(list, OSSL_PKEY_PARAM_GROUP_NAME, "P-256", 0) &&
        OSSL_PARAM_BLD_push_octet_string(list, OSSL_PKEY_PARAM_PUB_KEY, point, sizeof point) &&
        (secret == NULL || OSSL_PARAM_BLD_push_BN(list, OSSL_PKEY_PARAM_PRIV_KEY, secret)))
        params = OSSL_PARAM_BLD_to_param(list);
    if (params != NULL && ctx != NULL && EVP_PKEY_fromdata_init(ctx) == 1)
        (void)EVP_PKEY_fromdata(ctx, &out, EVP_PKEY_KEYPAIR, params);
    OSSL_PARAM_free(params);
    OSSL_PARAM_BLD_free(list);
    EVP_PKEY_CTX_free(ctx);
    return out;
}

/* The length of the DER form of r and s; 0 without memory. */
static size_t signature_encode(uint8_t out[DER_BYTES_MAX], const uint8_t rs[64])
{
    ECDSA_SIG *sig = ECDSA_SIG_new();
    BIGNUM *r = BN_bin2bn(rs, 32, NULL), *s = BN_bin2bn(rs + 32, 32, NULL);
    int len = 0;
    if (sig != NULL && ECDSA_SIG_set0(sig, r, s) == 1) {
        len = i2d_ECDSA_SIG(sig, &out);
    } else {
        BN_free(r);
        BN_free(s);
    }
    ECDSA_SIG_free(sig);
    return len > 0 ? (size_t)len : 0;
}

static bool is_signed(const uint8_t xy[64], const uint8_t rs[64], const uint8_t *message,
                      size_t len)
{
    struct node_p256_key point;
    uint8_t der[DER_BYTES_MAX];
    memcpy(point.xy, xy, sizeof point.xy);
    const size_t der_len = signature_encode(der, rs);
    EVP_PKEY *key = key_new(&point, NULL);
    EVP_MD_CTX *ctx = EVP_MD_CTX_new();
    const bool good = key != NULL && ctx != NULL &&
                      EVP_DigestVerifyInit(ctx, NULL, EVP_sha256(), NULL, key) == 1 &&
                      EVP_DigestVerify(ctx, der, der_len, message, len) == 1;
    EVP_MD_CTX_free(ctx);
    EVP_PKEY_free(key);
    return good;
}

/* Whether Intel's quoting enclave vouches for the attestation key.  The platform key signs the
 * report of any enclave. */
static bool binds_key(const uint8_t *signatures, size_t auth_len)
{
    const uint8_t *report = signatures + QE_REPORT;
    uint8_t hash[SHA256_DIGEST_LENGTH];
    EVP_MD_CTX *ctx = EVP_MD_CTX_new();
    const bool hashed = ctx != NULL && EVP_DigestInit_ex(ctx, EVP_sha256(), NULL) == 1 &&
                        EVP_DigestUpdate(ctx, signatures + KEY, CERTIFICATION_TYPE - KEY) == 1 &&
                        EVP_DigestUpdate(ctx, signatures + AUTH, auth_len) == 1 &&
                        EVP_DigestFinal_ex(ctx, hash, NULL) == 1;
    EVP_MD_CTX_free(ctx);
    return hashed && memcmp(report + QE_DATA, hash, sizeof hash) == 0 &&
           memcmp(report + QE_SIGNER, INTEL_QE_SIGNER, sizeof INTEL_QE_SIGNER) == 0 &&
           get_u16(report + QE_PRODUCT) == 2 && (report[QE_ATTRIBUTES] & QE_DEBUG) == 0;
}

bool node_quote_is_from(struct td_bytes quote, const struct node_p256_key *platform)
{
    struct node_quote_fields fields;
    struct parts p;
    if (!node_quote_read(&fields, quote) || !split(&p, quote))
        return false;
    const uint8_t *s = p.signatures;
    return is_signed(platform->xy, s + QE_SIGNATURE, s + QE_REPORT, QE_REPORT_BYTES) &&
           binds_key(s, get_u16(s + AUTH_LENGTH)) &&
           is_signed(s + KEY, s + SIGNATURE, quote.ptr, (size_t)(s - quote.ptr));
}

static bool sign(uint8_t rs[64], EVP_PKEY *key, const uint8_t *message, size_t len)
{
    uint8_t der[DER_BYTES_MAX];
    const uint8_t *at = der;
    size_t der_len = sizeof der;
    EVP_MD_CTX *ctx = EVP_MD_CTX_new();
    ECDSA_SIG *sig = NULL;
    if (ctx != NULL && EVP_DigestSignInit(ctx, NULL, EVP_sha256(), NULL, key) == 1 &&
        EVP_DigestSign(ctx, der, &der_len, message, len) == 1)
        sig = d2i_ECDSA_SIG(NULL, &at, (long)der_len);
    const bool good = sig != NULL && BN_bn2binpad(ECDSA_SIG_get0_r(sig), rs, 32) == 32 &&
                      BN_bn2binpad(ECDSA_SIG_get0_s(sig), rs + 32, 32) == 32;
    ECDSA_SIG_free(sig);
    EVP_MD_CTX_free(ctx);
    return good;
}

/* ---- the software platform */

static EVP_PKEY *software_new(struct node_p256_key *out)
{
    uint8_t hash[SHA256_DIGEST_LENGTH], point[1 + sizeof out->xy];
    SHA256((const uint8_t *)SOFTWARE, sizeof SOFTWARE - 1u, hash);
    BIGNUM *secret = BN_bin2bn(hash, sizeof hash, NULL);
    EC_GROUP *curve = EC_GROUP_new_by_curve_name(NID_X9_62_prime256v1);
    EC_POINT *p = curve != NULL ? EC_POINT_new(curve) : NULL;
    EVP_PKEY *key = NULL;
    if (secret != NULL && p != NULL && EC_POINT_mul(curve, p, secret, NULL, NULL, NULL) == 1 &&
        EC_POINT_point2oct(curve, p, POINT_CONVERSION_UNCOMPRESSED, point, sizeof point, NULL) ==
            sizeof point) {
        memcpy(out->xy, point + 1, sizeof out->xy);
        key = key_new(out, secret);
    }
    EC_POINT_free(p);
    EC_GROUP_free(curve);
    BN_free(secret);
    return key;
}

bool node_quote_software_key(struct node_p256_key *out)
{
    EVP_PKEY *key = software_new(out);
    const bool made = key != NULL;
    EVP_PKEY_free(key);
    return made;
}

/* One key serves as the platform's and as the attestation key.  Version 4, which every factor
 * takes. */
bool node_quote_software(struct node_quote *out, const uint8_t data[NODE_QUOTE_DATA_BYTES])
{
    const size_t signed_len = REPORT_4 + REPORT_BYTES[TDX_1_0];
    uint8_t *q = out->bytes, *signatures = q + signed_len, *report = signatures + QE_REPORT;
    struct node_p256_key platform;
    EVP_PKEY *key = software_new(&platform);
    if (key == NULL)
        return false;
    out->len = signed_len + AUTH;
    memset(q, 0, out->len);
    memcpy(q, HEADER, sizeof HEADER);
    memcpy(q + VENDOR, INTEL, sizeof INTEL);
    memcpy(q + REPORT_4 + MRTD, SOFTWARE, sizeof SOFTWARE);
    memcpy(q + REPORT_4 + REPORT_DATA, data, NODE_QUOTE_DATA_BYTES);
    put_u16(signatures, AUTH - SIGNATURE);
    memcpy(signatures + KEY, platform.xy, sizeof platform.xy);
    put_u16(signatures + CERTIFICATION_TYPE, 6);
    put_u16(signatures + CERTIFICATION_TYPE + 2, AUTH - QE_REPORT);
    report[QE_ATTRIBUTES] = 0x11;
    memcpy(report + QE_SIGNER, INTEL_QE_SIGNER, sizeof INTEL_QE_SIGNER);
    put_u16(report + QE_PRODUCT, 2);
    SHA256(platform.xy, sizeof platform.xy, report + QE_DATA);
    const bool good = sign(signatures + SIGNATURE, key, q, signed_len) &&
                      sign(signatures + QE_SIGNATURE, key, report, QE_REPORT_BYTES);
    EVP_PKEY_free(key);
    return good;
}
