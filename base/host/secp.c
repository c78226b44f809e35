#include "base/host/secp.h"

#include <pthread.h>
#include <stdlib.h>

#include <secp256k1.h>
#include <secp256k1_recovery.h>
#include <sodium.h>

#include "base/core/assert.h"
#include "base/core/keccak.h"
#include "base/host/pool.h"
#include "base/host/secp_lanes.h"

_Static_assert(sizeof(secp256k1_pubkey) == sizeof(struct td_secp_pub), "opaque key size");

struct td_secp {
    secp256k1_context *lib;
    const struct td_secp_lanes *lanes; /* NULL: the library does all */
};

/* n / 2 rounded down: the largest s that is low. */
static const uint8_t HALF_ORDER[32] = {
    0x7F, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF,
    0x5D, 0x57, 0x6E, 0x73, 0x57, 0xA4, 0x50, 0x1D, 0xDF, 0xE9, 0x2F, 0x46, 0x68, 0x1B, 0x20, 0xA0,
};

/* p - n, field prime less group order: an r below it is the remainder of two x coordinates. */
static const uint8_t FIELD_LESS_ORDER[32] = {
    0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x01,
    0x45, 0x51, 0x23, 0x19, 0x50, 0xB7, 0x5F, 0xC4, 0x40, 0x2D, 0xA1, 0x72, 0x2F, 0xC9, 0xBA, 0xEE,
};

bool td_secp_path_set(struct td_secp *ctx, enum td_secp_path path)
{
    const struct td_secp_lanes *lanes = NULL;
#if defined(__x86_64__)
    if (path == TD_SECP_AVX2 && __builtin_cpu_supports("avx2"))
        lanes = &td_secp_lanes_avx2;
    if (path == TD_SECP_AVX512 && __builtin_cpu_supports("avx512f"))
        lanes = &td_secp_lanes_avx512;
    if (path == TD_SECP_IFMA && __builtin_cpu_supports("avx512f") &&
        __builtin_cpu_supports("avx512ifma"))
        lanes = &td_secp_lanes_ifma;
#endif
    if (lanes == NULL && path != TD_SECP_LIBRARY)
        return false;
    ctx->lanes = lanes;
    return true;
}

struct td_secp *td_secp_new(void)
{
    if (sodium_init() < 0)
        return NULL;
    struct td_secp *ctx = malloc(sizeof *ctx);
    if (ctx == NULL)
        return NULL;
    for (enum td_secp_path path = TD_SECP_LIBRARY; path < TD_SECP_PATHS; path++)
        (void)td_secp_path_set(ctx, path); /* the last that the processor has is the fastest */
    ctx->lib = secp256k1_context_create(SECP256K1_CONTEXT_NONE);
    if (ctx->lib == NULL)
        goto fail;

    uint8_t seed[32];
    randombytes_buf(seed, sizeof seed);
    int randomised = secp256k1_context_randomize(ctx->lib, seed);
    sodium_memzero(seed, sizeof seed);
    if (randomised != 1)
        goto fail;
    return ctx;
fail:
    td_secp_free(ctx);
    return NULL;
}

void td_secp_free(struct td_secp *ctx)
{
    if (ctx == NULL)
        return;
    if (ctx->lib != NULL)
        secp256k1_context_destroy(ctx->lib);
    free(ctx);
}

/* ---- keys */

enum td_error td_secp_key_init(const struct td_secp *ctx, struct td_secp_key *key,
                               const uint8_t secret[32])
{
    memmove(key->secret, secret, sizeof key->secret);
    key->token = NULL;
    if (secp256k1_ec_seckey_verify(ctx->lib, key->secret) == 1)
        return TD_OK;
    td_secp_key_reset(key);
    return TD_E_RANGE;
}

void td_secp_key_new(const struct td_secp *ctx, struct td_secp_key *key)
{
    key->token = NULL;
    do { /* a second turn has probability 2^-128 */
        randombytes_buf(key->secret, sizeof key->secret);
    } while (secp256k1_ec_seckey_verify(ctx->lib, key->secret) != 1);
}

void td_secp_key_reset(struct td_secp_key *key)
{
    sodium_memzero(key, sizeof *key);
}

static void pub_put(struct td_secp_pub *out, const secp256k1_pubkey *pub)
{
    memcpy(out->opaque, pub->data, sizeof out->opaque);
}

static secp256k1_pubkey pub_get(const struct td_secp_pub *pub)
{
    secp256k1_pubkey out;
    memcpy(out.data, pub->opaque, sizeof out.data);
    return out;
}

void td_secp_key_pub(const struct td_secp *ctx, struct td_secp_pub *out,
                     const struct td_secp_key *key)
{
    secp256k1_pubkey pub;
    if (key->token != NULL) {
        *out = key->token->pub;
        return;
    }
    TD_ASSERT(secp256k1_ec_pubkey_create(ctx->lib, &pub, key->secret) == 1);
    pub_put(out, &pub);
}

enum td_error td_secp_pub_decode(const struct td_secp *ctx, struct td_secp_pub *out,
                                 const struct td_pubkey *in)
{
    secp256k1_pubkey pub;
    *out = (struct td_secp_pub){{0}};
    if (secp256k1_ec_pubkey_parse(ctx->lib, &pub, in->b, TD_PUBKEY_BYTES) != 1)
        return TD_E_MALFORMED;
    pub_put(out, &pub);
    return TD_OK;
}

void td_secp_pub_encode(const struct td_secp *ctx, struct td_pubkey *out,
                        const struct td_secp_pub *pub)
{
    secp256k1_pubkey p = pub_get(pub);
    size_t len = TD_PUBKEY_BYTES;
    (void)secp256k1_ec_pubkey_serialize(ctx->lib, out->b, &len, &p, SECP256K1_EC_COMPRESSED);
    TD_ASSERT(len == TD_PUBKEY_BYTES);
}

void td_secp_pub_addr(const struct td_secp *ctx, struct td_addr *out, const struct td_secp_pub *pub)
{
    uint8_t point[65]; /* 0x04, x, y; the address hashes x and y only */
    size_t len = sizeof point;
    secp256k1_pubkey p = pub_get(pub);
    struct td_hash h;
    (void)secp256k1_ec_pubkey_serialize(ctx->lib, point, &len, &p, SECP256K1_EC_UNCOMPRESSED);
    TD_ASSERT(len == sizeof point);
    td_keccak256(&h, point + 1, sizeof point - 1);
    memcpy(out->b, h.b + TD_HASH_BYTES - TD_ADDR_BYTES, TD_ADDR_BYTES);
}

bool td_secp_pub_eq(const struct td_secp *ctx, const struct td_secp_pub *a,
                    const struct td_secp_pub *b)
{
    secp256k1_pubkey pa = pub_get(a);
    secp256k1_pubkey pb = pub_get(b);
    return secp256k1_ec_pubkey_cmp(ctx->lib, &pa, &pb) == 0;
}

/* ---- signatures */

/* A token gives either s and no parity, and is not trusted to have used the right key. */
static enum td_error sign_in_token(const struct td_secp *ctx, struct td_secp_token *token,
                                   const struct td_hash *digest, struct td_sig *sig)
{
    secp256k1_ecdsa_signature plain;
    struct td_sig low;
    const enum td_error err = token->sign(token, digest, low.b);
    if (err != TD_OK)
        return err;
    if (secp256k1_ecdsa_signature_parse_compact(ctx->lib, &plain, low.b) != 1)
        return TD_E_MALFORMED;
    (void)secp256k1_ecdsa_signature_normalize(ctx->lib, &plain, &plain);
    (void)secp256k1_ecdsa_signature_serialize_compact(ctx->lib, low.b, &plain);
    if (td_secp_parity_fix(ctx, &token->pub, digest, &low) != TD_OK)
        return TD_E_MALFORMED;
    *sig = low;
    return TD_OK;
}

const char *td_secp_sign_error(const struct td_secp_key *key)
{
    return key->token != NULL ? key->token->error : "the key cannot sign";
}

enum td_error td_secp_sign(const struct td_secp *ctx, const struct td_secp_key *key,
                           const struct td_hash *digest, struct td_sig *sig)
{
    secp256k1_ecdsa_recoverable_signature raw;
    int parity = 0;
    enum td_error err = TD_OK;

    *sig = (struct td_sig){{0}};
    if (key->token != NULL)
        return sign_in_token(ctx, key->token, digest, sig);
    if (secp256k1_ecdsa_sign_recoverable(ctx->lib, &raw, digest->b, key->secret,
                                         secp256k1_nonce_function_rfc6979, NULL) != 1)
        return TD_E_RANGE;
    (void)secp256k1_ecdsa_recoverable_signature_serialize_compact(ctx->lib, sig->b, &parity, &raw);
    if (parity > 1) { /* x of the nonce point was >= n */
        *sig = (struct td_sig){{0}};
        err = TD_E_UNSUPPORTED;
    } else {
        sig->b[32] = (uint8_t)(sig->b[32] | parity << 7); /* s <= n/2 leaves the bit free */
    }
    return err;
}

/* (r, s) without the parity bit; false when s is high. */
static bool compact_get(uint8_t out[TD_SIG_BYTES], const struct td_sig *sig)
{
    memcpy(out, sig->b, TD_SIG_BYTES);
    out[32] &= 0x7F;
    return memcmp(out + 32, HALF_ORDER, sizeof HALF_ORDER) <= 0;
}

/* The one key that this signature belongs to, as ecrecover would find it. */
static bool recover(const struct td_secp *ctx, secp256k1_pubkey *out, const struct td_hash *digest,
                    const struct td_sig *sig)
{
    uint8_t compact[TD_SIG_BYTES];
    secp256k1_ecdsa_recoverable_signature raw;
    int parity = sig->b[32] >> 7;

    if (!compact_get(compact, sig))
        return false;
    /* Parsing refuses r or s >= n; recovery refuses zeros and an r that is no x coordinate. */
    return secp256k1_ecdsa_recoverable_signature_parse_compact(ctx->lib, &raw, compact, parity) ==
               1 &&
           secp256k1_ecdsa_recover(ctx->lib, out, &raw, digest->b) == 1;
}

bool td_secp_verify(const struct td_secp *ctx, const struct td_secp_pub *pub,
                    const struct td_hash *digest, const struct td_sig *sig)
{
    secp256k1_pubkey found;
    secp256k1_pubkey want = pub_get(pub);
    return recover(ctx, &found, digest, sig) &&
           secp256k1_ec_pubkey_cmp(ctx->lib, &found, &want) == 0;
}

enum td_error td_secp_parity_fix(const struct td_secp *ctx, const struct td_secp_pub *pub,
                                 const struct td_hash *digest, struct td_sig *sig)
{
    struct td_sig other = *sig;
    other.b[32] ^= 0x80;
    if (td_secp_verify(ctx, pub, digest, sig))
        return TD_OK;
    if (!td_secp_verify(ctx, pub, digest, &other))
        return TD_E_SIGNATURE;
    *sig = other;
    return TD_OK;
}

bool td_secp_verify_either(const struct td_secp *ctx, const struct td_secp_pub *pub,
                           const struct td_hash *digest, const struct td_sig *sig)
{
    uint8_t compact[TD_SIG_BYTES];
    secp256k1_ecdsa_signature raw;
    secp256k1_pubkey want = pub_get(pub);

    if (memcmp(sig->b, FIELD_LESS_ORDER, sizeof FIELD_LESS_ORDER) < 0) {
        struct td_sig fixed = *sig;
        return td_secp_parity_fix(ctx, pub, digest, &fixed) == TD_OK;
    }
    /* Parsing refuses r or s >= n; verification refuses s = 0. */
    return compact_get(compact, sig) &&
           secp256k1_ecdsa_signature_parse_compact(ctx->lib, &raw, compact) == 1 &&
           secp256k1_ecdsa_verify(ctx->lib, &raw, digest->b, &want) == 1;
}

bool td_secp_verify_pubkey(const struct td_secp *ctx, const struct td_pubkey *pubkey,
                           const struct td_hash *digest, const struct td_sig *sig)
{
    struct td_secp_pub pub;
    return td_secp_pub_decode(ctx, &pub, pubkey) == TD_OK && td_secp_verify(ctx, &pub, digest, sig);
}

enum td_error td_secp_recover(const struct td_secp *ctx, struct td_addr *addr,
                              struct td_secp_pub *pub, const struct td_hash *digest,
                              const struct td_sig *sig)
{
    secp256k1_pubkey found;
    struct td_secp_pub parsed = {{0}};
    enum td_error err = TD_OK;

    *addr = (struct td_addr){{0}};
    if (recover(ctx, &found, digest, sig)) {
        pub_put(&parsed, &found);
        td_secp_pub_addr(ctx, addr, &parsed);
    } else {
        err = TD_E_SIGNATURE;
    }
    if (pub != NULL)
        *pub = parsed;
    return err;
}

/* ---- tables */

struct td_secp_table {
    struct td_secp_point
        entries[TD_SECP_WINDOWS(TD_SECP_KEY_BITS) * TD_SECP_HALF(TD_SECP_KEY_BITS)];
};
_Static_assert(sizeof(struct td_secp_table) == TD_SECP_TABLE_BYTES, "the size that callers know");

static void coordinates_of(const secp256k1_context *lib, uint8_t xy[64],
                           const secp256k1_pubkey *pub)
{
    uint8_t point[65]; /* 0x04, x, y */
    size_t len = sizeof point;
    (void)secp256k1_ec_pubkey_serialize(lib, point, &len, pub, SECP256K1_EC_UNCOMPRESSED);
    TD_ASSERT(len == sizeof point);
    memcpy(xy, point + 1, 64);
}

/* No multiple in a table is the point at infinity: the group's order is a larger prime. */
static secp256k1_pubkey sum_of(const secp256k1_context *lib, secp256k1_pubkey a, secp256k1_pubkey b)
{
    const secp256k1_pubkey *const both[] = {&a, &b};
    secp256k1_pubkey sum;
    TD_ASSERT(secp256k1_ec_pubkey_combine(lib, &sum, both, 2) == 1);
    return sum;
}

static void table_fill(const secp256k1_context *lib, struct td_secp_point *out, unsigned bits,
                       secp256k1_pubkey base)
{
    for (unsigned window = 0; window < TD_SECP_WINDOWS(bits); window++) {
        secp256k1_pubkey multiple = base;
        for (unsigned d = 1; d <= TD_SECP_HALF(bits); d++) {
            uint8_t xy[64];
            if (d > 1)
                multiple = sum_of(lib, multiple, base);
            coordinates_of(lib, xy, &multiple);
            *out++ = (struct td_secp_point){td_u256_from_be(xy), td_u256_from_be(xy + 32)};
        }
        base = sum_of(lib, multiple, multiple);
    }
}

static _Alignas(64) struct td_secp_point
    generator_table[TD_SECP_WINDOWS(TD_SECP_GENERATOR_BITS) * TD_SECP_HALF(TD_SECP_GENERATOR_BITS)];

static void generator_fill(void)
{
    /* SEC 2, section 2.4.1. */
    static const uint8_t GENERATOR[33] = {0x02, 0x79, 0xBE, 0x66, 0x7E, 0xF9, 0xDC, 0xBB, 0xAC,
                                          0x55, 0xA0, 0x62, 0x95, 0xCE, 0x87, 0x0B, 0x07, 0x02,
                                          0x9B, 0xFC, 0xDB, 0x2D, 0xCE, 0x28, 0xD9, 0x59, 0xF2,
                                          0x81, 0x5B, 0x16, 0xF8, 0x17, 0x98};
    const secp256k1_context *lib = secp256k1_context_static;
    secp256k1_pubkey g;
    TD_ASSERT(secp256k1_ec_pubkey_parse(lib, &g, GENERATOR, sizeof GENERATOR) == 1);
    table_fill(lib, generator_table, TD_SECP_GENERATOR_BITS, g);
}

/* The first call in a process takes 15 ms. */
static const struct td_secp_point *generator(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    TD_ASSERT(pthread_once(&once, generator_fill) == 0);
    return generator_table;
}

const struct td_secp_table *td_secp_table_init(const struct td_secp *ctx, void *memory,
                                               const struct td_secp_pub *pub)
{
    struct td_secp_table *table = memory;
    const secp256k1_pubkey key = pub_get(pub);
    uint8_t xy[64];
    if (ctx->lanes == NULL)
        return NULL;
    (void)generator();
    coordinates_of(ctx->lib, xy, &key);
    const struct td_secp_point point = {td_u256_from_be(xy), td_u256_from_be(xy + 32)};
    return ctx->lanes->tabulate(table->entries, &point) ? table : NULL;
}

/* ---- many at once */

/* Replaces 1 to TD_SECP_LANES_MAX scalars, none zero, by their inverses, with one inversion
 * (Montgomery's trick).  False: that inverse does not check. */
static bool invert_all(struct td_u256 *values, size_t count)
{
    struct td_u256 product[TD_SECP_LANES_MAX] = {values[0]};
    for (size_t i = 1; i < count; i++)
        product[i] = td_scalar_mul(&product[i - 1], &values[i]);
    struct td_u256 inverse = td_scalar_inverse(&product[count - 1]);
    const struct td_u256 one = td_scalar_mul(&inverse, &product[count - 1]);
    for (size_t i = count - 1; i > 0; i--) {
        const struct td_u256 value = values[i];
        values[i] = td_scalar_mul(&inverse, &product[i - 1]);
        inverse = td_scalar_mul(&inverse, &value);
    }
    values[0] = inverse;
    return one.w[0] == 1 && (one.w[1] | one.w[2] | one.w[3]) == 0;
}

/* Fills confirmed[count], for at most the lanes' width of items.  SEC 1, section 4.1.4.  Only x = r
 * is confirmed, never x = r + n, as invariant 2 has it. */
static void confirm_group(const struct td_secp_lanes *lanes, bool *confirmed,
                          const struct td_secp_item *items, size_t count)
{
    struct td_secp_verification work[TD_SECP_LANES_MAX];
    struct td_u256 inverses[TD_SECP_LANES_MAX];
    size_t index[TD_SECP_LANES_MAX], used = 0;
    for (size_t i = 0; i < count; i++) {
        uint8_t compact[TD_SIG_BYTES];
        confirmed[i] = false;
        if (lanes == NULL || items[i].table == NULL || !compact_get(compact, &items[i].sig))
            continue;
        work[used] = (struct td_secp_verification){.table = items[i].table->entries,
                                                   .r = td_u256_from_be(compact),
                                                   .exact = items[i].exact,
                                                   .odd = items[i].sig.b[32] >> 7 != 0};
        inverses[used] = td_u256_from_be(compact + 32);
        if (td_scalar_in_range(&work[used].r) && td_scalar_in_range(&inverses[used]))
            index[used++] = i;
    }
    if (used == 0 || !invert_all(inverses, used))
        return;
    for (size_t i = 0; i < used; i++) {
        const struct td_u256 z = td_scalar_reduce(td_u256_from_be(items[index[i]].digest.b));
        work[i].u1 = td_scalar_mul(&z, &inverses[i]);
        work[i].u2 = td_scalar_mul(&work[i].r, &inverses[i]);
    }
    if (used == lanes->width)
        lanes->confirm_all(generator(), work, confirmed);
    else
        for (size_t i = 0; i < used; i++)
            confirmed[index[i]] = lanes->confirm(generator(), &work[i]);
}

bool td_secp_confirm(const struct td_secp *ctx, const struct td_secp_item *item)
{
    bool confirmed;
    confirm_group(ctx->lanes, &confirmed, item, 1);
    return confirmed;
}

struct many {
    const struct td_secp *ctx;
    const struct td_secp_item *items;
    bool *ok;
    size_t count, width; /* items; of one group */
};

static void verify_group(void *arg, size_t group)
{
    const struct many *m = arg;
    const size_t first = group * m->width;
    const size_t count = m->count - first < m->width ? m->count - first : m->width;
    confirm_group(m->ctx->lanes, m->ok + first, m->items + first, count);
    for (size_t i = first; i < first + count; i++) {
        const struct td_secp_item *item = &m->items[i];
        if (!m->ok[i])
            m->ok[i] = item->exact
                           ? td_secp_verify(m->ctx, item->pub, &item->digest, &item->sig)
                           : td_secp_verify_either(m->ctx, item->pub, &item->digest, &item->sig);
    }
}

size_t td_secp_verify_many(const struct td_secp *ctx, struct td_pool *pool, bool *ok,
                           const struct td_secp_item *items, size_t count)
{
    const size_t width = ctx->lanes == NULL ? 1 : ctx->lanes->width;
    struct many m = {.ctx = ctx, .items = items, .ok = ok, .count = count, .width = width};
    size_t good = 0;
    td_pool_run(pool, verify_group, &m, (count + width - 1u) / width);
    for (size_t i = 0; i < count; i++)
        good += ok[i] ? 1u : 0u;
    return good;
}

struct recoveries {
    const struct td_secp *ctx;
    const struct td_secp_signed *items;
    struct td_secp_signer *out;
    size_t count, width; /* items; of one group */
};

static void signer_found(struct td_secp_signer *out)
{
    struct td_hash h;
    out->found = true;
    td_keccak256(&h, out->xy, sizeof out->xy);
    memcpy(out->addr.b, h.b + TD_HASH_BYTES - TD_ADDR_BYTES, TD_ADDR_BYTES);
}

static void recover_by_library(const secp256k1_context *lib, struct td_secp_signer *out,
                               const struct td_secp_signed *item)
{
    secp256k1_ecdsa_recoverable_signature raw;
    secp256k1_pubkey pub;
    uint8_t compact[64];

    memcpy(compact, item->r, 32);
    memcpy(compact + 32, item->s, 32);
    /* Parsing refuses r or s >= n; recovery refuses zeros and an r that is no x coordinate. */
    if (item->parity > 1 ||
        secp256k1_ecdsa_recoverable_signature_parse_compact(lib, &raw, compact,
                                                            (int)item->parity) != 1 ||
        secp256k1_ecdsa_recover(lib, &pub, &raw, item->digest.b) != 1)
        return;
    coordinates_of(lib, out->xy, &pub);
    signer_found(out);
}

/* SEC 1, section 4.1.6: the key is (s * R - z * G) / r. */
static struct td_secp_recovery recovery_of(const struct td_secp_signed *item,
                                           const struct td_u256 *r_inverse)
{
    const struct td_u256 z = td_scalar_reduce(td_u256_from_be(item->digest.b));
    const struct td_u256 s = td_u256_from_be(item->s);
    const struct td_u256 z_by_r = td_scalar_mul(&z, r_inverse), u2 = td_scalar_mul(&s, r_inverse);
    return (struct td_secp_recovery){.r = td_u256_from_be(item->r),
                                     .u1 = td_scalar_negate(&z_by_r),
                                     .u2 = td_scalar_split(&u2),
                                     .odd = item->parity == 1};
}

static void put_nonce_y(uint32_t out[8], const struct td_secp_recovery *work)
{
    for (unsigned k = 0; k < 8; k++)
        out[k] = (uint32_t)(work->nonce_y.w[k / 2] >> 32 * (k % 2));
}

static void recover_by_lanes(const struct td_secp_lanes *lanes, struct td_secp_signer *out,
                             const struct td_secp_signed *items, size_t count)
{
    struct td_secp_recovery work[TD_SECP_LANES_MAX];
    struct td_u256 inverses[TD_SECP_LANES_MAX];
    size_t index[TD_SECP_LANES_MAX], used = 0;
    for (size_t i = 0; i < count; i++) {
        const struct td_u256 r = td_u256_from_be(items[i].r), s = td_u256_from_be(items[i].s);
        if (items[i].parity > 1 || !td_scalar_in_range(&r) || !td_scalar_in_range(&s))
            continue;
        inverses[used] = r;
        index[used++] = i;
    }
    if (used == 0 || !invert_all(inverses, used))
        return;
    for (size_t i = 0; i < used; i++)
        work[i] = recovery_of(&items[index[i]], &inverses[i]);
    lanes->recover(generator(), work, used);
    for (size_t i = 0; i < used; i++) {
        if (!work[i].confirmed)
            continue;
        struct td_secp_signer *signer = &out[index[i]];
        td_u256_to_be(signer->xy, &work[i].key.x);
        td_u256_to_be(signer->xy + 32, &work[i].key.y);
        signer->by_vector = true;
        put_nonce_y(signer->nonce_y, &work[i]);
        signer_found(signer);
    }
}

/* All lanes together cost two or three recoveries by the library. */
static void recover_group(void *arg, size_t group)
{
    const struct recoveries *m = arg;
    const size_t first = group * m->width;
    const size_t count = m->count - first < m->width ? m->count - first : m->width;
    memset(m->out + first, 0, count * sizeof *m->out);
    if (count > 1)
        recover_by_lanes(m->ctx->lanes, m->out + first, m->items + first, count);
    for (size_t i = first; i < first + count; i++)
        if (!m->out[i].found)
            recover_by_library(m->ctx->lib, &m->out[i], &m->items[i]);
}

size_t td_secp_recover_many(const struct td_secp *ctx, struct td_pool *pool,
                            struct td_secp_signer *out, const struct td_secp_signed *items,
                            size_t count)
{
    const size_t width = ctx->lanes == NULL ? 1 : ctx->lanes->width;
    struct recoveries m = {.ctx = ctx, .items = items, .out = out, .count = count, .width = width};
    size_t found = 0;
    td_pool_run(pool, recover_group, &m, (count + width - 1u) / width);
    for (size_t i = 0; i < count; i++)
        found += out[i].found ? 1u : 0u;
    return found;
}

void td_secp_nonce_ys(const struct td_secp *ctx, uint32_t (*ys)[8],
                      const struct td_secp_signed *items, size_t count)
{
    struct td_secp_recovery work[TD_SECP_NONCES_MAX];
    TD_ASSERT(count <= TD_SECP_NONCES_MAX);
    for (size_t i = 0; i < count; i++)
        work[i] = (struct td_secp_recovery){.r = td_u256_from_be(items[i].r),
                                            .odd = items[i].parity == 1};
    for (size_t first = 0; ctx->lanes != NULL && first + 1 < count; first += ctx->lanes->width)
        ctx->lanes->nonces(work + first,
                           count - first < ctx->lanes->width ? count - first : ctx->lanes->width);
    for (size_t i = 0; i < count; i++) {
        memset(ys[i], 0, sizeof ys[i]);
        if (work[i].confirmed && items[i].parity <= 1 && td_scalar_in_range(&work[i].r))
            put_nonce_y(ys[i], &work[i]);
    }
}
