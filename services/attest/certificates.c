/* From a platform's certificate (PCK) to Intel's root. */
#include <openssl/core_names.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509_vfy.h>
#include <stdio.h>
#include <string.h>

#include "base/core/hex.h"
#include "base/core/keccak.h"
#include "services/attest/quote.h"

/* The public key of "Intel SGX Root CA". */
static const char INTEL_ROOT[] = "0ba9c4c0c0c86193a3fe23d6b02cda10a8bbd4e88e48b4458561a36e705525f5"
                                 "67918e2edc88e40d860bd0cc4ee26aacc988e505a953558c453f6b0904ae7394";
/* Intel also certifies keys that sign collateral.  Only a platform's has this extension. */
static const char SGX_EXTENSION[] = "1.2.840.113741.1.13.1";
/* Its first field in DER, up to the PPID: the identifier above with ".1", and a string's header. */
#define PPID_BYTES 16u
static const uint8_t PPID_FIELD[] = {6,    10, 0x2a, 0x86, 0x48, 0x86, 0xf8,
                                     0x4d, 1,  13,   1,    1,    4,    PPID_BYTES};
static const char PEM_BEGIN[] = "-----BEGIN CERTIFICATE-----";
#define CERTIFICATES_MAX 8

static bool key_of(struct node_p256_key *out, const X509 *certificate)
{
    const EVP_PKEY *key = X509_get0_pubkey(certificate);
    uint8_t point[1 + sizeof out->xy];
    size_t len = 0;
    if (key == NULL ||
        EVP_PKEY_get_octet_string_param(key, OSSL_PKEY_PARAM_PUB_KEY, point, sizeof point, &len) !=
            1 ||
        len != sizeof point)
        return false;
    memcpy(out->xy, point + 1, sizeof out->xy);
    return true;
}

static bool is_intel_root(const X509 *certificate)
{
    char text[sizeof INTEL_ROOT];
    struct node_p256_key key;
    return key_of(&key, certificate) &&
           td_hex_encode(text, sizeof text, TD_HEX_BARE, key.xy, sizeof key.xy) == TD_OK &&
           strcmp(text, INTEL_ROOT) == 0;
}

/* False: the certificate is not a platform's. */
static bool id_of(struct td_hash *out, const X509 *certificate)
{
    ASN1_OBJECT *name = OBJ_txt2obj(SGX_EXTENSION, 1);
    const int index = name != NULL ? X509_get_ext_by_OBJ(certificate, name, -1) : -1;
    ASN1_OBJECT_free(name);
    if (index < 0)
        return false;
    const ASN1_OCTET_STRING *value = X509_EXTENSION_get_data(X509_get_ext(certificate, index));
    const uint8_t *der = ASN1_STRING_get0_data(value);
    const size_t len = (size_t)ASN1_STRING_length(value);
    for (size_t at = 0; at + sizeof PPID_FIELD + PPID_BYTES <= len; at++)
        if (memcmp(der + at, PPID_FIELD, sizeof PPID_FIELD) == 0) {
            td_keccak256(out, der + at + sizeof PPID_FIELD, PPID_BYTES);
            return true;
        }
    return false;
}

/* In a quote, binary fields stand before the first one. */
static void read_all(STACK_OF(X509) * out, struct td_bytes file)
{
    const size_t marker = sizeof PEM_BEGIN - 1u;
    size_t at = 0;
    while (at + marker <= file.len && memcmp(file.ptr + at, PEM_BEGIN, marker) != 0)
        at++;
    BIO *text = at + marker <= file.len && file.len <= INT32_MAX
                    ? BIO_new_mem_buf(file.ptr + at, (int)(file.len - at))
                    : NULL;
    while (text != NULL && sk_X509_num(out) < CERTIFICATES_MAX) {
        X509 *certificate = PEM_read_bio_X509(text, NULL, NULL, (void *)"");
        if (certificate != NULL && sk_X509_push(out, certificate) > 0)
            continue;
        X509_free(certificate);
        break;
    }
    BIO_free(text);
}

/* NULL, or why it does not hold (static). */
static const char *check_chain(STACK_OF(X509) * all, time_t now)
{
    X509_STORE *roots = X509_STORE_new();
    X509_STORE_CTX *ctx = X509_STORE_CTX_new();
    const char *why = "Intel's root is not among the certificates";
    bool has_root = false;
    for (int i = 1; roots != NULL && i < sk_X509_num(all); i++)
        if (is_intel_root(sk_X509_value(all, i)))
            has_root = X509_STORE_add_cert(roots, sk_X509_value(all, i)) == 1;
    if (has_root && ctx != NULL &&
        X509_STORE_CTX_init(ctx, roots, sk_X509_value(all, 0), all) == 1) {
        X509_STORE_CTX_set_time(ctx, 0, now);
        why = X509_verify_cert(ctx) != 1
                  ? X509_verify_cert_error_string(X509_STORE_CTX_get_error(ctx))
                  : NULL;
    }
    X509_STORE_CTX_free(ctx);
    X509_STORE_free(roots);
    return why;
}

enum td_error node_quote_platform(struct node_quote_platform *out, struct td_bytes file, time_t now,
                                  char why[NODE_QUOTE_WHY_BYTES])
{
    STACK_OF(X509) *all = sk_X509_new_null();
    const char *wrong = "there is no certificate of a P-256 key in it";
    enum td_error err = TD_E_MALFORMED;
    if (all != NULL)
        read_all(all, file);
    if (sk_X509_num(all) > 0 && key_of(&out->key, sk_X509_value(all, 0))) {
        out->id = (struct td_hash){{0}};
        wrong = id_of(&out->id, sk_X509_value(all, 0))
                    ? check_chain(all, now)
                    : "the first certificate is not a platform's";
        err = wrong == NULL ? TD_OK : TD_E_SIGNATURE;
    }
    (void)snprintf(why, NODE_QUOTE_WHY_BYTES, "%s", wrong != NULL ? wrong : "");
    sk_X509_pop_free(all, X509_free);
    ERR_clear_error();
    return err;
}
