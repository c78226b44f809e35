/* The guest's batch of signatures (executor/crypto/secp_batch.h), in the emulator.
 *
 * Where it can, a false claim satisfies the batch's equation, so that only the check at issue
 * refuses it.  The node, which recovers each key in full, must come to the same verdict. */
#include "executor/chips.h"
#include "tests/executor/crypto/secp_cases.h"
#include "tests/executor/guest/job.h"

#define FULL EXEC_SECP_BATCH_CLAIMS

static const struct exec_fe ZERO = {{0}}, ONE = {{1}};
static struct job job;
static struct td_rng rng;
static secp256k1_context *lib;

static void open_job(void)
{
    td_rng_init(&rng, 1);
    lib = secp256k1_context_create(SECP256K1_CONTEXT_SIGN | SECP256K1_CONTEXT_VERIFY);
}

static void close_job(void)
{
    secp256k1_context_destroy(lib);
}

TestSuite(signatures, .init = open_job, .fini = close_job);

/* ---- points, by libsecp256k1 */

static struct exec_fe random_scalar(void)
{
    struct exec_fe k;
    random_bytes(&rng, (uint8_t *)&k, sizeof k);
    exec_sc_reduce(&k, &k);
    return k;
}

/* Returns a p + b G, for an a that is not zero. */
static struct exec_point combine(const struct exec_fe *a, const struct exec_point *p,
                                 const struct exec_fe *b)
{
    uint8_t bytes[65] = {4}, scalar[32];
    size_t len = sizeof bytes;
    secp256k1_pubkey key;
    struct exec_point out;
    exec_fe_to_be(bytes + 1, &p->x);
    exec_fe_to_be(bytes + 33, &p->y);
    cr_assert(secp256k1_ec_pubkey_parse(lib, &key, bytes, len));
    exec_fe_to_be(scalar, a);
    cr_assert(secp256k1_ec_pubkey_tweak_mul(lib, &key, scalar));
    exec_fe_to_be(scalar, b);
    cr_assert(secp256k1_ec_pubkey_tweak_add(lib, &key, scalar));
    cr_assert(secp256k1_ec_pubkey_serialize(lib, bytes, &len, &key, SECP256K1_EC_UNCOMPRESSED));
    exec_fe_from_be(&out.x, bytes + 1);
    exec_fe_from_be(&out.y, bytes + 33);
    return out;
}

static struct exec_point times_g(const struct exec_fe *k)
{
    return combine(k, &EXEC_SECP_G[0], &ZERO);
}

static struct exec_point random_point(void)
{
    const struct exec_fe k = random_scalar();
    return times_g(&k);
}

/* Returns the first point whose x is above `x`. */
static struct exec_point point_above(struct exec_fe x)
{
    struct exec_point p;
    do
        (void)exec_fe_carry_add(&x, &x, &ONE);
    while (!exec_point_lift(&p, &x, 0));
    return p;
}

/* Its y is 1, so that y + p has 256 bits. */
static struct exec_point point_with_a_small_y(void)
{
    const struct exec_u256 x = {
        {0xb24bcbcfaaaff507, 0xe80d68167653f6b2, 0x35ab7741333ce5a6, 0x1fe1e5ef3fceb5c1}};
    struct exec_point p = {.y = ONE};
    memcpy(&p.x, &x, sizeof x);
    cr_assert(exec_point_on_curve(&p));
    return p;
}

/* ---- claims */

struct claim {
    struct exec_point nonce, key;
    struct exec_fe s, z;
    uint32_t parity;
};

/* Its key is (s R - z G) / r, whether or not the signature is in range. */
static struct claim claim_of(struct exec_point nonce, struct exec_fe s, struct exec_fe z)
{
    struct exec_fe over_r, a, b;
    exec_sc_reduce(&over_r, &nonce.x);
    exec_sc_inv(&over_r, &over_r);
    exec_sc_mul(&a, &s, &over_r);
    exec_sc_mul(&b, &z, &over_r);
    exec_sc_neg(&b, &b);
    return (struct claim){nonce, combine(&a, &nonce, &b), s, z, (uint32_t)(nonce.y.l[0] & 1u)};
}

static struct claim claim_with_nonce(struct exec_point nonce)
{
    const struct exec_fe s = random_scalar();
    return claim_of(nonce, s, random_scalar());
}

static struct claim true_claim(void)
{
    return claim_with_nonce(random_point());
}

/* Whoever may choose the digest can sign for any key: R = a Q + b G, s = r / a and z = b s. */
static struct claim claim_for_key(struct exec_point key)
{
    const struct exec_fe a = random_scalar(), b = random_scalar();
    struct claim c = {.nonce = combine(&a, &key, &b), .key = key};
    exec_sc_inv(&c.s, &a);
    exec_sc_mul(&c.s, &c.s, &c.nonce.x);
    exec_sc_mul(&c.z, &b, &c.s);
    c.parity = (uint32_t)(c.nonce.y.l[0] & 1u);
    return c;
}

static void add(struct claim c)
{
    struct job_claim *out = &job.claims[job.count++];
    exec_fe_to_be(out->digest.b, &c.z);
    exec_fe_to_be(out->r, &c.nonce.x);
    exec_fe_to_be(out->s, &c.s);
    out->parity = c.parity;
    exec_fe_to_be(out->claim.key, &c.key.x);
    exec_fe_to_be(out->claim.key + 32, &c.key.y);
    exec_fe_to_words(out->claim.r_y, &c.nonce.y);
}

static void add_true_claims(uint32_t count)
{
    for (uint32_t i = 0; i < count; i++)
        add(true_claim());
}

/* ---- verdicts.  Each empties the job. */

static void expect(uint32_t added, bool holds, const char *what)
{
    const struct job_result got = job_in_the_guest(&job);
    cr_expect(got.added == added && got.holds == holds, "%s: %u added, holds %u", what, got.added,
              got.holds);
    cr_expect_eq(job_natively(&job).holds, holds, "%s, natively", what);
    job.count = 0;
}

static void expect_accepted(const char *what)
{
    expect(job.count, true, what);
}

static void expect_refused_by_the_sum(const char *what)
{
    expect(job.count, false, what);
}

static void expect_refused_at_once(struct claim c, const char *what)
{
    add_true_claims(1);
    add(c);
    add_true_claims(1);
    expect(1, false, what);
}

/* ---- true claims */

Test(signatures, batches_of_every_small_size_hold)
{
    for (uint32_t count = 0; count < 18; count++) {
        add_true_claims(count);
        expect_accepted("true claims");
    }
}

Test(signatures, the_edges_of_each_number_hold)
{
    struct exec_fe last, most;
    exec_sc_neg(&last, &ONE);
    memset(&most, 0xff, sizeof most);
    const struct exec_fe digests[] = {ZERO, ONE, last, EXEC_SECP_N, most};
    const struct exec_point nonces[] = {point_above(ZERO), point_with_a_small_y(), EXEC_SECP_G[0]};
    for (size_t i = 0; i < sizeof digests / sizeof digests[0]; i++) {
        for (size_t k = 0; k < sizeof nonces / sizeof nonces[0]; k++) {
            if (k < 2) /* with G, these digests would give a key at infinity */
                add(claim_of(nonces[k], k == 0 ? ONE : last,
                             digests[i])); /* a high s is the decoder's to refuse */
            add(claim_of(nonces[k], random_scalar(), digests[i]));
            add(claim_for_key(nonces[k]));
        }
        expect_accepted("edges");
    }
}

Test(signatures, repeated_and_opposite_points_hold)
{
    const struct claim c = true_claim();
    struct exec_point opposite = c.key;
    exec_fe_neg(&opposite.y, &opposite.y);
    for (uint32_t i = 0; i < 150; i++) {
        add(c);
        add(claim_for_key(c.key));
        add(claim_for_key(opposite));
        add(claim_with_nonce(i % 2u == 0 ? c.key : opposite));
    }
    expect_accepted("repeated points");
}

/* ---- what is checked at once */

Test(signatures, a_point_off_the_curve_is_refused)
{
    struct claim c = true_claim();
    c.nonce.y.l[1] ^= 1u;
    expect_refused_at_once(c, "the nonce point");
    c = true_claim();
    c.key.y.l[1] ^= 1u;
    expect_refused_at_once(c, "the key");
    c.key = (struct exec_point){ZERO, ZERO};
    expect_refused_at_once(c, "zeros as the key");
}

/* Their y^2 - x^3 differs from 7 in one word only. */
Test(signatures, a_point_of_a_neighbouring_curve_is_refused)
{
    for (uint32_t word = 0; word < 8; word++) {
        uint32_t words[8] = {7};
        struct claim c = true_claim();
        struct exec_fe b, square;
        words[word] ^= 2u;
        exec_fe_from_words(&b, words);
        do {
            c.key.x = random_scalar();
            exec_fe_sqr(&square, &c.key.x);
            exec_fe_mul(&square, &square, &c.key.x);
            exec_fe_add(&square, &square, &b);
        } while (!exec_fe_sqrt(&c.key.y, &square));
        expect_refused_at_once(c, "another constant");
    }
}

Test(signatures, a_coordinate_plus_p_is_refused)
{
    struct claim c = claim_with_nonce(point_with_a_small_y());
    cr_assert_eq(exec_fe_carry_add(&c.nonce.y, &c.nonce.y, &EXEC_SECP_P), 0);
    c.parity ^= 1u;
    expect_refused_at_once(c, "the nonce point's y");
    c = claim_for_key(point_with_a_small_y());
    cr_assert_eq(exec_fe_carry_add(&c.key.y, &c.key.y, &EXEC_SECP_P), 0);
    expect_refused_at_once(c, "the key's y");
    c = claim_for_key(point_above(ZERO));
    cr_assert_eq(exec_fe_carry_add(&c.key.x, &c.key.x, &EXEC_SECP_P), 0);
    expect_refused_at_once(c, "the key's x");
}

Test(signatures, the_key_of_another_parity_is_refused)
{
    for (uint32_t flip = 1; flip <= 2; flip++) {
        struct claim c = true_claim();
        c.parity ^= flip;
        expect_refused_at_once(c, "another parity");
    }
}

Test(signatures, a_nonce_point_at_r_plus_n_is_refused)
{
    struct exec_point nonce = {.x = EXEC_SECP_N}, at_r;
    for (uint32_t seen = 0; seen != 3;) { /* until r itself has been a point's x, and has not */
        nonce = point_above(nonce.x);
        struct claim c = claim_with_nonce(nonce);
        expect_refused_at_once(c, "r + n in the signature");
        exec_sc_reduce(&c.nonce.x, &c.nonce.x);
        expect_refused_at_once(c, "r + n in the claim");
        seen |= 1u << exec_point_lift(&at_r, &c.nonce.x, 0);
    }
}

Test(signatures, r_and_s_out_of_range_are_refused)
{
    struct claim c = claim_of(random_point(), ONE, random_scalar());
    (void)exec_fe_carry_add(&c.s, &c.s, &EXEC_SECP_N);
    expect_refused_at_once(c, "s + n");
    c.s = EXEC_SECP_N;
    expect_refused_at_once(c, "s = n");
    c.s = ZERO;
    expect_refused_at_once(c, "s = 0");
    c = true_claim();
    c.nonce.x = ZERO;
    expect_refused_at_once(c, "r = 0");
    cr_assert(exec_point_lift(&c.nonce, &EXEC_SECP_N, c.parity));
    expect_refused_at_once(c, "r = n");
}

/* ---- what the sum refuses */

Test(signatures, any_other_key_is_refused)
{
    for (uint32_t at = 0; at < 9; at++) {
        struct claim c = true_claim();
        if (at % 2u == 0)
            exec_fe_neg(&c.key.y, &c.key.y);
        else
            c.key = random_point();
        add_true_claims(at);
        add(c);
        add_true_claims(8u - at);
        expect_refused_by_the_sum("another key");
    }
}

Test(signatures, no_key_stands_in_for_infinity)
{
    const struct exec_fe k = random_scalar();
    struct claim c = claim_with_nonce(times_g(&k));
    exec_sc_mul(&c.z, &c.s, &k); /* s R = z G */
    const struct exec_point keys[] = {c.key, c.nonce, EXEC_SECP_G[0]};
    for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++) {
        c.key = keys[i];
        add(c);
        expect_refused_by_the_sum("a key at infinity");
    }
}

Test(signatures, two_errors_that_cancel_with_equal_coefficients_are_refused)
{
    const struct claim c = true_claim();
    struct exec_fe errors[2] = {random_scalar()};
    exec_sc_neg(&errors[1], &errors[0]);
    for (uint32_t way = 0; way < 4; way++) {
        for (uint32_t i = 0; i < 2; i++) {
            struct claim wrong = c;
            if (way % 2u == 0)
                wrong.key = combine(&ONE, &c.key, &errors[i]);
            else
                exec_sc_add(&wrong.z, &c.z, &errors[i]);
            add(wrong);
            add_true_claims(way / 2u);
        }
        expect_refused_by_the_sum("opposite errors");
    }
}

Test(signatures, a_false_claim_is_refused_on_either_side_of_a_full_batch)
{
    static const struct {
        uint32_t count, position, added; /* positions count from 1; 0: none is false */
    } CASES[] = {{FULL, 0, FULL},
                 {2u * FULL + 3u, 0, 2u * FULL + 3u},
                 {FULL + 3u, 1, FULL - 1u},
                 {FULL, FULL, FULL - 1u},
                 {FULL + 1u, FULL + 1u, FULL + 1u},
                 {2u * FULL + 3u, FULL + 1u, 2u * FULL - 1u},
                 {2u * FULL + 3u, 2u * FULL + 3u, 2u * FULL + 3u}};
    add_true_claims(61);
    for (size_t i = 0; i < sizeof CASES / sizeof CASES[0]; i++) {
        for (job.count = 61; job.count < CASES[i].count; job.count++)
            job.claims[job.count] = job.claims[job.count % 61u];
        const uint32_t position = CASES[i].position;
        if (position > 0)
            job.claims[position - 1u].digest.b[31] ^= 1u;
        const struct job_result got = job_in_the_guest(&job);
        cr_expect(got.added == CASES[i].added && got.holds == (position == 0), "case %zu", i);
        if (position > 0)
            job.claims[position - 1u].digest.b[31] ^= 1u;
    }
}

/* ---- the coefficients */

/* Nine limbs: the low 30 bits of each word, then `bit` followed by the two high bits of each. */
static void put_limbs(struct td_kb *out, const struct exec_fe *x, uint32_t bit)
{
    uint32_t words[8];
    exec_fe_to_words(words, x);
    out[8].v = bit << 16;
    for (uint32_t i = 0; i < 8; i++) {
        out[i].v = words[i] % (1u << 30);
        out[8].v += words[i] / (1u << 30) << (14u - 2u * i);
    }
}

/* A prover who can change a part of a claim after its coefficient is known can cancel errors.  No
 * verdict shows that, so this looks for the coefficients themselves in the guest's memory. */
Test(signatures, each_coefficient_has_17_bytes_of_a_sponge_over_all_claims_and_their_count)
{
    struct td_kb sponge[TD_P2_WIDTH] = {[TD_P2_RATE] = {TD_P2_SIGNATURES}}, limbs[36];
    for (uint32_t i = 0; i < 8; i++) {
        const struct claim c = true_claim();
        add(c);
        put_limbs(limbs, &c.nonce.x, c.parity);
        put_limbs(limbs + 9, &c.key.x, (uint32_t)(c.key.y.l[0] & 1u));
        put_limbs(limbs + 18, &c.s, 0);
        put_limbs(limbs + 27, &c.z, 0);
        td_chip_p2_absorb(sponge, limbs, 36);
    }
    td_chip_p2_absorb(sponge, &(struct td_kb){job.count}, 1);
    for (uint32_t i = 0; i < job.count; i++) {
        uint8_t *bytes = (uint8_t *)job.sought;
        td_chip_p2_absorb(sponge, &(struct td_kb){0}, 1);
        for (uint32_t k = 0; k < 17; k++)
            bytes[k] = (uint8_t)(sponge[k / 2u].v >> 8u * (k % 2u));
        const struct job_result got = job_in_the_guest(&job);
        cr_expect(got.holds && got.found, "coefficient %u", i);
    }
}
