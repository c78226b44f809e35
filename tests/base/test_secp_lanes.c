/* base/host/secp_lanes: the vector paths give libsecp256k1's answers, and they do give them: good
 * signatures must not silently fall back to the library.  Paths that the processor lacks are left
 * out.  TD_SECP_CASES in the environment sets the number of batches. */
#include <criterion/criterion.h>
#include <stdlib.h>

#include "base/core/rng.h"
#include "base/host/secp.h"
#include "base/host/secp_lanes.h"

#define BATCH 19u /* two groups and a rest of three */

static const struct td_u256 ORDER = {
    {0xBFD25E8CD0364141, 0xBAAEDCE6AF48A03B, 0xFFFFFFFFFFFFFFFE, 0xFFFFFFFFFFFFFFFF}};

static struct td_secp *secp;
static struct td_rng rng;

static void setup(void)
{
    secp = td_secp_new();
    td_rng_init(&rng, 1);
}

static void teardown(void)
{
    td_secp_free(secp);
}

TestSuite(secp_lanes, .init = setup, .fini = teardown);

static unsigned long batches(void)
{
    const char *text = getenv("TD_SECP_CASES");
    return text == NULL ? 60 : strtoul(text, NULL, 10);
}

static struct td_u256 uniform(void)
{
    struct td_u256 a;
    for (unsigned i = 0; i < 4; i++)
        a.w[i] = td_rng_u64(&rng);
    return a;
}

/* Small numbers, numbers around n, and long runs of ones and zeros, which carries go through. */
static struct td_u256 extreme(void)
{
    const uint64_t kind = td_rng_below(&rng, 8);
    struct td_u256 a = kind == 0 ? ORDER : (struct td_u256){{0}};
    a.w[0] += kind == 0 ? td_rng_below(&rng, 9) - 6u : td_rng_below(&rng, 9);
    for (unsigned runs = kind < 2 ? 0 : (unsigned)kind; runs > 0; runs--)
        for (uint64_t bit = td_rng_below(&rng, 256); bit < 256; bit++)
            a.w[bit / 64] ^= UINT64_C(1) << bit % 64;
    return a;
}

/* Returns how many the vector paths found at least; *found: how many the library did. */
static size_t compare_recoveries(const struct td_secp_signed items[BATCH], size_t *found)
{
    struct td_secp_signer want[BATCH], got[BATCH];
    cr_assert(td_secp_path_set(secp, TD_SECP_LIBRARY));
    size_t least = *found = td_secp_recover_many(secp, NULL, want, items, BATCH);
    for (enum td_secp_path path = TD_SECP_AVX2; path < TD_SECP_PATHS; path++) {
        size_t by_vector = 0;
        if (!td_secp_path_set(secp, path))
            continue;
        cr_assert_eq(td_secp_recover_many(secp, NULL, got, items, BATCH), *found);
        for (size_t i = 0; i < BATCH; i++) {
            uint32_t ys[2][8] = {};
            if (got[i].by_vector)
                td_secp_nonce_ys(secp, ys, (struct td_secp_signed[]){items[i], items[i]}, 2);
            cr_assert_arr_eq(got[i].nonce_y, ys[0], sizeof ys[0], "path %d", (int)path);
            memset(got[i].nonce_y, 0, sizeof got[i].nonce_y);
            by_vector += got[i].by_vector;
            got[i].by_vector = false;
        }
        cr_assert_arr_eq(got, want, sizeof got, "path %d", (int)path);
        least = by_vector < least ? by_vector : least;
    }
    return least;
}

static struct td_secp_signed signed_of(struct td_u256 z, struct td_u256 r, struct td_u256 s)
{
    struct td_secp_signed item = {.parity = (uint32_t)td_rng_below(&rng, 2)};
    td_u256_to_be(item.digest.b, &z);
    td_u256_to_be(item.r, &r);
    td_u256_to_be(item.s, &s);
    return item;
}

Test(secp_lanes, random_numbers_recover_in_the_lanes_as_in_the_library)
{
    size_t total = 0;
    for (unsigned long n = 0; n < batches(); n++) {
        struct td_secp_signed items[BATCH];
        size_t found;
        for (size_t i = 0; i < BATCH; i++)
            items[i] = signed_of(uniform(), uniform(), uniform());
        const size_t by_vector = compare_recoveries(items, &found);
        cr_assert_eq(by_vector, found);
        total += found;
    }
    cr_expect_gt(total, batches() * BATCH / 3, "half of all r are the x of a point");
}

/* With the digest 0 and s = r, the key is the nonce point itself. */
Test(secp_lanes, nonce_points_are_those_of_the_library)
{
    for (size_t n = 0; n < 200; n++) {
        const size_t count = 2 + 2 * (n % (TD_SECP_NONCES_MAX / 2));
        struct td_secp_signed items[TD_SECP_NONCES_MAX];
        struct td_secp_signer want[TD_SECP_NONCES_MAX];
        uint32_t ys[TD_SECP_NONCES_MAX][8];
        for (size_t i = 0; i < count; i++) {
            const struct td_u256 r = n % 3 == 0 ? extreme() : uniform();
            items[i] = signed_of((struct td_u256){}, r, r);
        }
        cr_assert(td_secp_path_set(secp, TD_SECP_LIBRARY));
        (void)td_secp_recover_many(secp, NULL, want, items, count);
        for (enum td_secp_path path = TD_SECP_AVX2; path < TD_SECP_PATHS; path++) {
            if (!td_secp_path_set(secp, path))
                continue;
            td_secp_nonce_ys(secp, ys, items, count);
            for (size_t i = 0; i < count; i++) {
                const struct td_u256 y = td_u256_from_be(want[i].xy + 32);
                cr_assert_arr_eq(ys[i], &y, sizeof y, "path %d", (int)path);
            }
        }
    }
}

Test(secp_lanes, extreme_numbers_recover_as_in_the_library)
{
    size_t by_vector = 0, total = 0;
    for (unsigned long n = 0; n < 2 * batches(); n++) {
        struct td_secp_signed items[BATCH];
        size_t found;
        for (size_t i = 0; i < BATCH; i++) {
            struct td_u256 z = extreme(), r = extreme(), s = extreme();
            if (n % 2 == 0) { /* the multipliers are extreme instead */
                z = td_scalar_reduce(z), r = td_scalar_reduce(r), s = td_scalar_reduce(s);
                z = td_scalar_mul(&z, &r), s = td_scalar_mul(&s, &r);
            }
            items[i] = signed_of(z, r, s);
        }
        items[n % BATCH].parity += 2u * (n % 5 == 0);
        by_vector += compare_recoveries(items, &found);
        total += found;
    }
    cr_expect_gt(by_vector, total * 9 / 10);
}

/* With R = ±G and small multipliers, sums meet their own terms, and some keys are infinite. */
Test(secp_lanes, cases_that_the_formulas_do_not_cover_go_to_the_library)
{
    const struct td_u256 r = {
        {0x59F2815B16F81798, 0x029BFCDB2DCE28D9, 0x55A06295CE870B07, 0x79BE667EF9DCBBAC}};
    struct td_secp_signed items[BATCH];
    size_t found;
    for (uint32_t i = 0; i < BATCH; i++) {
        const struct td_u256 u = {{1u + i / 2u}}, scaled = td_scalar_mul(&u, &r);
        items[i] = signed_of(td_scalar_negate(&scaled), r, scaled);
        items[i].parity = i % 2;
    }
    const size_t by_vector = compare_recoveries(items, &found);
    cr_expect_eq(found, (BATCH + 1) / 2, "u * G + u * G, but not u * G - u * G");
    cr_expect(by_vector == 0 || !td_secp_path_set(secp, TD_SECP_AVX2));
}

/* Confirmed exactly if the library accepts it. */
static void compare_verification(struct td_secp_item item)
{
    for (unsigned exact = 0; exact < 2; exact++) {
        item.exact = exact == 1;
        const bool want = (item.exact ? td_secp_verify : td_secp_verify_either)(
            secp, item.pub, &item.digest, &item.sig);
        for (enum td_secp_path path = TD_SECP_AVX2; path < TD_SECP_PATHS; path++)
            if (td_secp_path_set(secp, path))
                cr_assert_eq(td_secp_confirm(secp, &item), want, "path %d", (int)path);
    }
}

/* The public key of a secret, as the library has it. */
static struct td_secp_point point_of(const struct td_u256 *secret, struct td_secp_pub *pub)
{
    struct td_secp_key key = {0};
    struct td_sig sig;
    struct td_secp_signed item = {.digest = {{1}}};
    struct td_secp_signer signer;
    td_u256_to_be(key.secret, secret);
    td_secp_key_pub(secp, pub, &key);
    cr_assert_eq(td_secp_sign(secp, &key, &item.digest, &sig), TD_OK);
    memcpy(item.r, sig.b, 32);
    memcpy(item.s, sig.b + 32, 32);
    item.parity = item.s[0] >> 7;
    item.s[0] &= 0x7F;
    cr_assert_eq(td_secp_recover_many(secp, NULL, &signer, &item, 1), 1);
    cr_assert_not(signer.by_vector);
    return (struct td_secp_point){td_u256_from_be(signer.xy), td_u256_from_be(signer.xy + 32)};
}

Test(secp_lanes, every_entry_of_a_table_is_the_library_s_multiple)
{
    enum { HALF = TD_SECP_HALF(TD_SECP_KEY_BITS), WINDOWS = TD_SECP_WINDOWS(TD_SECP_KEY_BITS) };
    static struct td_secp_point want[WINDOWS * HALF], got[WINDOWS * HALF];
    const struct td_u256 secret = td_scalar_reduce(uniform()), radix = {{UINT64_C(2) * HALF}};
    struct td_u256 base = secret;
    struct td_secp_pub pub;
    for (unsigned i = 0; i < WINDOWS * HALF; i++) {
        const struct td_u256 multiple = td_scalar_mul(&base, &(struct td_u256){{i % HALF + 1}});
        want[i] = point_of(&multiple, &pub);
        if (i % HALF == HALF - 1)
            base = td_scalar_mul(&base, &radix);
    }
    (void)point_of(&secret, &pub);
    for (enum td_secp_path path = TD_SECP_AVX2; path < TD_SECP_PATHS; path++) {
        if (!td_secp_path_set(secp, path))
            continue;
        memset(got, 0, sizeof got);
        cr_assert_not_null(td_secp_table_init(secp, got, &pub), "path %d", (int)path);
        cr_assert_arr_eq(got, want, sizeof want, "path %d", (int)path);
    }
}

/* Each signature is sometimes spoilt.  Its public key is another's if `blind`: then the library
 * refuses all, and only the lanes can say yes. */
static void compare_batch(const struct td_secp_key *keys, struct td_secp_item *items, bool blind)
{
    const struct td_secp_pub *const pubs[] = {items[0].pub, items[1].pub};
    struct td_secp_item batch[BATCH];
    bool want[BATCH], got[BATCH];
    for (unsigned i = 0; i < BATCH; i++) {
        const struct td_u256 z = blind || td_rng_below(&rng, 2) == 0 ? uniform() : extreme();
        const uint64_t harm = td_rng_below(&rng, 12), who = td_rng_below(&rng, 2);
        struct td_secp_item *item = &batch[i];
        *item = items[who];
        item->exact = td_rng_below(&rng, 2) == 0;
        td_u256_to_be(item->digest.b, &z);
        cr_assert_eq(td_secp_sign(secp, &keys[who], &item->digest, &item->sig), TD_OK);
        item->sig.b[32] ^= harm < 2 ? 0x80 : 0;
        item->sig.b[td_rng_below(&rng, TD_SIG_BYTES)] ^= harm == 2;
        item->digest.b[7] ^= harm == 3;
        if (harm == 4 && td_rng_below(&rng, 2) == 0)
            memset(item->sig.b + 32 * who, 0, 32);
        want[i] = (item->exact ? td_secp_verify : td_secp_verify_either)(secp, item->pub,
                                                                         &item->digest, &item->sig);
        item->pub = pubs[who ^ blind];
    }
    for (enum td_secp_path path = TD_SECP_AVX2; path < TD_SECP_PATHS; path++) {
        if (!td_secp_path_set(secp, path))
            continue;
        (void)td_secp_verify_many(secp, NULL, got, batch, BATCH);
        cr_assert_arr_eq(got, want, sizeof want, "path %d", (int)path);
    }
}

Test(secp_lanes, signatures_side_by_side_are_judged_each_as_by_the_library)
{
    static uint64_t memory[2][TD_SECP_TABLE_BYTES / sizeof(uint64_t)];
    struct td_secp_key keys[2] = {0};
    struct td_secp_pub pubs[2];
    struct td_secp_item items[2];
    for (unsigned i = 0; i < 2; i++) {
        const struct td_u256 secret = uniform();
        td_u256_to_be(keys[i].secret, &secret);
        td_secp_key_pub(secp, &pubs[i], &keys[i]);
        items[i] = (struct td_secp_item){.pub = &pubs[i],
                                         .table = td_secp_table_init(secp, memory[i], &pubs[i])};
    }
    for (unsigned long n = 0; n < batches() / 4; n++)
        compare_batch(keys, items, n % 2 == 0);
}

Test(secp_lanes, tables_confirm_good_signatures_and_nothing_else)
{
    static uint64_t memory[TD_SECP_TABLE_BYTES / sizeof(uint64_t)];
    struct td_secp_key key = {0};
    struct td_secp_pub pub;
    struct td_secp_item item = {.pub = &pub};
    for (unsigned long n = 0; n < 4 * batches(); n++) {
        const struct td_u256 secret = uniform(), z = n % 2 == 0 ? uniform() : extreme();
        if (n % 32 == 0) {
            td_u256_to_be(key.secret, &secret);
            td_secp_key_pub(secp, &pub, &key);
            item.table = td_secp_table_init(secp, memory, &pub);
        }
        td_u256_to_be(item.digest.b, &z);
        cr_assert_eq(td_secp_sign(secp, &key, &item.digest, &item.sig), TD_OK);
        compare_verification(item);
        struct td_secp_item bent = item;
        bent.sig.b[32] ^= 0x80; /* the parity */
        compare_verification(bent);
        bent = item;
        (n % 3 == 0 ? bent.digest.b : bent.sig.b + 32 * (n % 2))[n % 32] ^= (uint8_t)(1u << n % 7);
        compare_verification(bent);
        bent = item;
        const struct td_u256 odd = extreme();
        td_u256_to_be(bent.sig.b + 32 * (n % 2), &odd);
        compare_verification(bent);
    }
}
