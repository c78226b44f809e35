/* prover/legacy: proofs that release 0.1 made (tests/fixtures/release-0.1/proofs) verify, and are
 * refused when changed. */
#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>

#include "prover/legacy/legacy.h"

#define FILE_BYTES_MAX ((size_t)4 << 20)
#define CHANGES 12u /* of each proof */

struct file {
    uint8_t *at;
    struct td_bytes bytes;
};

static struct file file_of(const char *name)
{
    char path[1024];
    cr_assert_not_null(getenv("TD_LEGACY_PROOFS"));
    snprintf(path, sizeof path, "%s/%s", getenv("TD_LEGACY_PROOFS"), name);
    FILE *from = fopen(path, "rb");
    uint8_t *at = malloc(FILE_BYTES_MAX);
    cr_assert(from != NULL && at != NULL, "%s", path);
    size_t len = fread(at, 1, FILE_BYTES_MAX, from);
    fclose(from);
    return (struct file){at, td_bytes_of(at, len)};
}

/* One bit in each of these: the output, and words spread over all the rest. */
static void expect_only_this(const struct prv_key *key, struct file proof)
{
    const size_t output = 48 + (key->set->hash == PRV_HASH_KECCAK ? 3 : 0), len = proof.bytes.len;
    cr_expect_eq(prv_legacy_verify(key, proof.bytes), PRV_VALID);
    for (size_t i = 0; i <= CHANGES; i++) {
        size_t at = output + (len - 1 - output) * i * i / CHANGES / CHANGES;
        proof.at[at] ^= 1;
        cr_expect_neq(prv_legacy_verify(key, proof.bytes), PRV_VALID, "byte %zu", at);
        proof.at[at] ^= 1;
    }
    cr_expect_neq(prv_legacy_verify(key, td_bytes_of(proof.at, len - 4)), PRV_VALID);
}

Test(prover_legacy, proofs_of_the_released_images)
{
    static const struct {
        const char *name;
        enum prv_legacy_key key;
    } PROOFS[] = {{"execution.proof", PRV_LEGACY_EXECUTION},
                  {"last.proof", PRV_LEGACY_LAST},
                  {"final.proof", PRV_LEGACY_FINAL}};
    uint32_t outputs[PRV_LEGACY_KEYS][PRV_LEGACY_OUTPUT_WORDS];
    struct prv_legacy legacy;
    cr_assert_eq(prv_legacy_open(&legacy), TD_OK);
    for (size_t i = 0; i < sizeof PROOFS / sizeof PROOFS[0]; i++) {
        struct file proof = file_of(PROOFS[i].name);
        cr_expect(prv_legacy_is_proof(proof.bytes));
        cr_expect(prv_legacy_output(outputs[PROOFS[i].key], proof.bytes));
        cr_assert_eq(prv_legacy_key_of(&legacy, proof.bytes), &legacy.keys[PROOFS[i].key]);
        expect_only_this(&legacy.keys[PROOFS[i].key], proof);
        cr_expect_neq(prv_legacy_verify(&legacy.keys[PRV_LEGACY_JOIN], proof.bytes), PRV_VALID);
        free(proof.at);
    }
    /* The final proof passes on what the last one states, in another encoding. */
    cr_expect_arr_eq(outputs[PRV_LEGACY_FINAL], outputs[PRV_LEGACY_LAST], sizeof outputs[0]);
    prv_legacy_close(&legacy);
}

/* hello-guest puts out the digest of its input, read as 16-bit words. */
static void expect_digest_of(struct td_bytes input, struct td_bytes proof)
{
    uint32_t output[PRV_LEGACY_OUTPUT_WORDS];
    struct td_kb words[64];
    struct td_p2_digest digest;
    cr_assert(input.len % 2 == 0 && input.len / 2 <= sizeof words / sizeof words[0]);
    for (size_t i = 0; i < input.len / 2; i++)
        words[i].v = input.ptr[2 * i] | (uint32_t)input.ptr[2 * i + 1] << 8;
    td_p2_hash(&digest, TD_P2_STATEMENT, words, input.len / 2);
    cr_assert(prv_legacy_output(output, proof));
    cr_expect_arr_eq(output, digest.e, sizeof output);
}

Test(prover_legacy, proof_of_an_image_that_is_given)
{
    struct file elf = file_of("hello-guest.elf"), proof = file_of("hello.proof");
    struct file input = file_of("hello.input");
    struct rv32_program image;
    struct prv_legacy legacy;
    struct prv_key key;

    cr_assert_eq(prv_legacy_open(&legacy), TD_OK);
    cr_assert_eq(rv32_program_decode(&image, elf.bytes), RV32_LOADED);
    cr_expect_null(prv_legacy_key_of(&legacy, proof.bytes));
    cr_assert_eq(prv_legacy_key_of_image(&key, &legacy, &image, proof.bytes, NULL), TD_OK);
    expect_only_this(&key, proof);
    expect_digest_of(input.bytes, proof.bytes);

    elf.at[image.segments[0].file_offset] ^= 0x80;
    cr_assert_eq(prv_legacy_key_of_image(&key, &legacy, &image, proof.bytes, NULL), TD_OK);
    cr_expect_eq(prv_legacy_verify(&key, proof.bytes), PRV_OTHER_KEY);
    image.entry += 4;
    cr_expect_eq(prv_legacy_key_of_image(&key, &legacy, &image, proof.bytes, NULL), TD_E_RANGE);
    cr_expect_eq(prv_legacy_key_of_image(&key, &legacy, &image, elf.bytes, NULL), TD_E_MALFORMED);
    prv_legacy_close(&legacy);
    free(elf.at);
    free(proof.at);
    free(input.at);
}

Test(prover_legacy, final_proofs_of_other_keys_are_not_its_own)
{
    struct file proof = file_of("final.proof");
    proof.at[11] ^= 1; /* of the key's id */
    cr_expect_not(prv_legacy_is_proof(proof.bytes));
    free(proof.at);
}
