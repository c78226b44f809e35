/* What a library does in a few calls. */
#include "executor/crypto/host.h"

/* The newer interface allocates and takes locks. */
#define OPENSSL_API_COMPAT 10101
#include <openssl/sha.h>
#include <secp256k1_recovery.h>

#include "executor/evm/u256_inline.h"

void exec_host_sha256(uint8_t out[EXEC_SHA256_BYTES], const uint8_t *data, size_t len)
{
    /* Padded here in stores of 16 bytes: the hash's loads would wait for narrower ones. */
    typedef uint64_t __attribute__((vector_size(16), may_alias)) piece;
    static const uint32_t INITIAL[8] = {0x6a09e667, 0xbb67ae85, 0x3c6ef372, 0xa54ff53a,
                                        0x510e527f, 0x9b05688c, 0x1f83d9ab, 0x5be0cd19};
    static const uint8_t PADDING[SHA256_CBLOCK + sizeof(piece)] = {0x80};
    _Alignas(piece) uint8_t last[SHA256_CBLOCK + sizeof PADDING];
    const size_t rest = len % SHA256_CBLOCK,
                 padded = rest + 9u > SHA256_CBLOCK ? 2u * SHA256_CBLOCK : SHA256_CBLOCK;
    uint64_t bits;
    SHA256_CTX hash;
    memcpy(hash.h, INITIAL, sizeof hash.h); /* SHA256_Init would also clear its buffer */
    hash.Nl = hash.Nh = hash.num = 0;
    size_t at = 0;
    for (; at + sizeof(piece) <= rest; at += sizeof(piece))
        memcpy(last + at, data + len - rest + at, sizeof(piece));
    if (at < rest)
        memcpy(last + at, data + len - rest + at, rest - at);
    memcpy(last + rest, PADDING, sizeof PADDING);
    exec_store_be64((uint8_t *)&bits, (uint64_t)len * 8u);
    ((piece *)(void *)(last + padded))[-1] |= (piece){0, bits};
    if (len > rest)
        (void)SHA256_Update(&hash, data, len - rest);
    for (at = 0; at < padded; at += SHA256_CBLOCK)
        SHA256_Transform(&hash, last + at);
    for (size_t i = 0; i < 8; i += 2)
        exec_store_be64(out + 4u * i, (uint64_t)hash.h[i] << 32 | hash.h[i + 1u]);
}

bool exec_host_secp_recover(uint8_t out_xy[64], const struct td_hash *digest, const uint8_t r[32],
                            const uint8_t s[32], uint32_t parity)
{
    const secp256k1_context *const context = secp256k1_context_static;
    secp256k1_ecdsa_recoverable_signature signature;
    secp256k1_pubkey key;
    uint8_t bytes[65];
    size_t len = sizeof bytes;
    memcpy(bytes, r, 32);
    memcpy(bytes + 32, s, 32);
    memset(out_xy, 0, 64);
    if (parity > 1 ||
        !secp256k1_ecdsa_recoverable_signature_parse_compact(context, &signature, bytes,
                                                             (int)parity) ||
        !secp256k1_ecdsa_recover(context, &key, &signature, digest->b))
        return false;
    (void)secp256k1_ec_pubkey_serialize(context, bytes, &len, &key, SECP256K1_EC_UNCOMPRESSED);
    memcpy(out_xy, bytes + 1, 64);
    return true;
}
