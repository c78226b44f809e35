/* Goal: the commitments, openings and sidecars of chunks are what c-kzg makes of their blobs, and
 * what its verifiers accept.  Method: a second setup, loaded by c-kzg from its own text file. */
#include <ckzg.h>
#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/keccak.h"
#include "base/core/rlp.h"
#include "settlement/client/revert.h"
#include "settlement/client/sidecar.h"

static uint8_t bytes[L1_CHUNK_BYTES + 1], back[L1_CHUNK_BYTES];
static Blob blob;
static KZGSettings setup;

static struct td_bytes chunk_of(size_t length)
{
    for (size_t i = 0; i < length; i++)
        bytes[i] = (uint8_t)(255u - i * i % 251u);
    return td_bytes_of(bytes, length);
}

static void check_opening(const struct l1_chunk_record *r, const struct l1_kzg_opening *o)
{
    const struct td_hash both[2] = {r->versioned_hash, r->hash};
    struct td_hash challenge;
    Bytes32 z, y;
    fr_t reduced;
    bool ok = false;
    td_keccak256(&challenge, both, sizeof both);
    hash_to_bls_field(&reduced, (const Bytes32 *)&challenge);
    bytes_from_bls_field(&z, &reduced);
    memcpy(y.bytes, r->y.b, sizeof y.bytes);
    for (int right = 1; right >= 0; right--, y.bytes[31] ^= 1) {
        cr_assert_eq(verify_kzg_proof(&ok, (const Bytes48 *)&o->commitment, &z, &y,
                                      (const Bytes48 *)&o->proof, &setup),
                     C_KZG_OK);
        cr_assert_eq(ok, right, "%u bytes", r->length);
    }
}

static void check_chunk(size_t length)
{
    const struct td_bytes chunk = chunk_of(length);
    struct l1_chunk_record record;
    struct l1_kzg_opening opening;
    struct td_hash hash, hint;
    KZGCommitment commitment;
    cr_assert_eq(l1_kzg_open(&record, &opening, chunk), TD_OK);
    cr_assert_eq(l1_kzg_blob(blob.bytes, chunk), TD_OK);
    cr_assert_eq(blob_to_kzg_commitment(&commitment, &blob, &setup), C_KZG_OK);
    cr_assert_arr_eq(commitment.bytes, opening.commitment.b, sizeof commitment, "%zu", length);
    blst_sha256(hash.b, commitment.bytes, sizeof commitment);
    hash.b[0] = 1;
    cr_assert_eq(l1_kzg_versioned_hash(&hint, chunk), TD_OK);
    cr_assert(td_hash_eq(&hash, &record.versioned_hash) && td_hash_eq(&hash, &hint));
    check_opening(&record, &opening);
    cr_assert_eq(l1_kzg_chunk(back, length, blob.bytes), TD_OK);
    cr_assert_arr_eq(back, bytes, length);
    if (length > 1)
        cr_assert_eq(l1_kzg_chunk(back, length - 1, blob.bytes), TD_E_MALFORMED);
    blob.bytes[31] ^= 1;
    cr_assert_eq(l1_kzg_chunk(back, length, blob.bytes), TD_E_MALFORMED);
}

/* Reads the one blob and commitment of a sidecar, and enters its proofs. */
static void read_sidecar(struct td_rlp_reader *r, Bytes48 *commitment, struct td_rlp_reader *proofs)
{
    struct td_rlp_reader list;
    td_rlp_get_list(r, &list);
    td_rlp_get_fixed(&list, blob.bytes, sizeof blob);
    cr_assert_eq(td_rlp_reader_finish(&list), TD_OK);
    td_rlp_get_list(r, &list);
    td_rlp_get_fixed(&list, commitment->bytes, sizeof *commitment);
    td_rlp_get_list(r, proofs);
    cr_assert_eq(td_rlp_reader_finish(r), TD_OK);
}

static void check_sidecars(void)
{
    static Cell cells[CELLS_PER_EXT_BLOB];
    const struct td_bytes chunk = chunk_of(5000);
    Bytes48 commitments[CELLS_PER_EXT_BLOB], proofs[CELLS_PER_EXT_BLOB];
    uint64_t indices[CELLS_PER_EXT_BLOB];
    struct l1_chunk_record record;
    struct l1_kzg_opening opening;
    struct td_rlp_reader r, list;
    uint8_t *osaka, *prague;
    size_t osaka_len, prague_len;
    bool ok = false;
    cr_assert_eq(l1_kzg_open(&record, &opening, chunk), TD_OK);
    cr_assert_eq(l1_sidecar_new(&osaka, &osaka_len, &chunk, &opening, 1), TD_OK);
    td_rlp_reader_init(&r, td_bytes_of(osaka, osaka_len));
    cr_assert_eq(td_rlp_get_u64(&r), 1);
    read_sidecar(&r, &commitments[0], &list);
    for (uint64_t i = 0; i < CELLS_PER_EXT_BLOB; i++) {
        td_rlp_get_fixed(&list, proofs[i].bytes, sizeof proofs[i]);
        commitments[i] = commitments[0];
        indices[i] = i;
    }
    cr_assert_eq(td_rlp_reader_finish(&list), TD_OK);
    cr_assert_eq(compute_cells_and_kzg_proofs(cells, NULL, &blob, &setup), C_KZG_OK);
    cr_assert(verify_cell_kzg_proof_batch(&ok, commitments, indices, cells, proofs,
                                          CELLS_PER_EXT_BLOB, &setup) == C_KZG_OK &&
              ok);

    cr_assert_eq(l1_sidecar_for_prague(&prague, &prague_len, td_bytes_of(osaka, osaka_len)), TD_OK);
    td_rlp_reader_init(&r, td_bytes_of(prague, prague_len));
    read_sidecar(&r, &commitments[0], &list);
    td_rlp_get_fixed(&list, proofs[0].bytes, sizeof proofs[0]);
    cr_assert_eq(td_rlp_reader_finish(&list), TD_OK);
    cr_assert(verify_blob_kzg_proof(&ok, &blob, commitments, proofs, &setup) == C_KZG_OK && ok);
    free(prague);
    cr_assert_eq(l1_sidecar_for_prague(&prague, &prague_len, td_bytes_of(osaka, 1000)),
                 TD_E_MALFORMED);
    cr_assert_null(prague);
    free(osaka);
}

/* One test, because each process loads the setup twice. */
Test(l1_kzg, chunks_of_boundary_lengths_and_both_sidecars_pass_ckzg)
{
    static const size_t LENGTHS[] = {1, 31, 32, 62, 249, L1_CHUNK_BYTES - 1, L1_CHUNK_BYTES};
    FILE *file = fopen(TRUSTED_SETUP, "r");
    cr_assert_not_null(file);
    cr_assert_eq(load_trusted_setup_file(&setup, file, 0), C_KZG_OK);
    fclose(file);
    for (size_t i = 0; i < sizeof LENGTHS / sizeof LENGTHS[0]; i++)
        check_chunk(LENGTHS[i]);
    check_sidecars();
    free_trusted_setup(&setup);
}

Test(l1_kzg, a_short_chunk_is_its_own_constant_polynomial)
{
    const struct td_hash y = {{0, 'a', 'b', 'c'}};
    struct l1_chunk_record record;
    cr_assert_eq(l1_kzg_record(&record, td_bytes_of_text("abc")), TD_OK);
    cr_assert(record.length == 3 && td_hash_eq(&record.y, &y));
}

Test(l1_kzg, empty_and_oversized_chunks_are_refused)
{
    struct td_hash hash;
    cr_assert_eq(l1_kzg_versioned_hash(&hash, chunk_of(0)), TD_E_RANGE);
    cr_assert_eq(l1_kzg_versioned_hash(&hash, chunk_of(L1_CHUNK_BYTES + 1)), TD_E_RANGE);
}

Test(l1_revert, known_unknown_and_missing_selectors_get_a_text)
{
    static const uint8_t PANIC[L1_REVERT_BYTES] = {0x4e, 0x48, 0x7b, 0x71},
                         OTHER[L1_REVERT_BYTES] = {1, 2, 3, 4}, NONE[L1_REVERT_BYTES];
    char text[L1_REVERT_TEXT_BYTES];
    cr_assert_str_eq(l1_revert_name(PANIC), "Panic");
    cr_assert(l1_revert_is(PANIC, "Frozen|Panic") && !l1_revert_is(PANIC, "Pan|Panics|"));
    cr_assert(l1_revert_name(OTHER) == NULL && !l1_revert_is(OTHER, ""));
    cr_assert_eq(strstr(l1_revert_text(text, PANIC), "Panic: an index"), text);
    cr_assert_not_null(strstr(l1_revert_text(text, OTHER), "0x01020304"));
    cr_assert_not_null(strstr(l1_revert_text(text, NONE), "without a reason"));
}

Test(l1_revert, a_tokens_reason_is_shown)
{
    static const struct {
        uint8_t reason[L1_REVERT_BYTES];
        const char *text;
    } CASES[] = {
        {{0x08, 0xc3, 0x79, 0xa0, [35] = 32, [67] = 4, 'n', 'o', 0x1b, '!', 'x'}, "says \"no?!\""},
        {{0x08, 0xc3, 0x79, 0xa0, [35] = 32, [36] = 0xff, [195] = 'z'}, "?z...\""},
        {{0x08, 0xc3, 0x79, 0xa0}, "Error: a token or another foreign contract refused"},
        {{0x4e, 0x48, 0x7b, 0x71, [35] = 0x11}, "Panic: arithmetic underflow or overflow"},
        {{0x4e, 0x48, 0x7b, 0x71, [35] = 0x52}, "Panic: an index or amount"},
        {{0xe4, 0x50, 0xd3, 0x8c, [35] = 0x99, [67] = 5, [99] = 7}, "0099 has 5 and needs 7"},
        {{0xfb, 0x8f, 0x41, 0xb2, [35] = 0x99, [99] = 7}, "0099 may spend 0 and needs 7"},
        {{0xec, 0x44, 0x2f, 0x05, [35] = 0x99}, "0099): the token cannot be sent to this"},
    };
    char text[L1_REVERT_TEXT_BYTES];
    for (size_t i = 0; i < sizeof CASES / sizeof CASES[0]; i++)
        cr_expect_not_null(strstr(l1_revert_text(text, CASES[i].reason), CASES[i].text), "%s",
                           text);
}
