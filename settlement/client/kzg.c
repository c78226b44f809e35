#include "settlement/client/kzg.h"

#include <ckzg.h>
#include <common/lincomb.h>
#include <common/utils.h>
#include <eip7594/fft.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/core/keccak.h"

#define COEFFICIENT_BYTES L1_KZG_COEFFICIENT_BYTES
#define ELEMENTS ((size_t)FIELD_ELEMENTS_PER_BLOB)
#define G2_SETUP_BYTES (UINT64_C(65) * 96)
#define VERSIONED_HASH_KZG 1u

_Static_assert(L1_CHUNK_BYTES == ELEMENTS * COEFFICIENT_BYTES && L1_BLOB_BYTES == sizeof(Blob) &&
                   L1_KZG_CELLS == CELLS_PER_EXT_BLOB &&
                   sizeof(struct l1_kzg_point) == sizeof(Bytes48),
               "the sizes of c-kzg");

/* Compressed points, written by tools/ckzg.py. */
extern const unsigned char l1_kzg_setup_g1_lagrange[], l1_kzg_setup_g2_monomial[],
    l1_kzg_setup_g1_monomial[];

/* ---- the setup */

/* At least the first `count` powers of the secret. */
static const g1_t *monomial_setup(size_t count)
{
    static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
    static g1_t points[ELEMENTS];
    static size_t loaded;
    pthread_mutex_lock(&mutex);
    for (; loaded < count; loaded++) {
        blst_p1_affine point;
        const BLST_ERROR err =
            blst_p1_uncompress(&point, l1_kzg_setup_g1_monomial + loaded * L1_KZG_POINT_BYTES);
        TD_ASSERT(err == BLST_SUCCESS);
        blst_p1_from_affine(&points[loaded], &point);
    }
    pthread_mutex_unlock(&mutex);
    return points;
}

/* NULL without memory. */
static const KZGSettings *whole_setup(void)
{
    static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
    static KZGSettings settings;
    static bool loaded;
    pthread_mutex_lock(&mutex);
    if (!loaded)
        loaded =
            load_trusted_setup(&settings, l1_kzg_setup_g1_monomial, ELEMENTS * L1_KZG_POINT_BYTES,
                               l1_kzg_setup_g1_lagrange, ELEMENTS * L1_KZG_POINT_BYTES,
                               l1_kzg_setup_g2_monomial, G2_SETUP_BYTES, 0) == C_KZG_OK;
    const KZGSettings *result = loaded ? &settings : NULL;
    pthread_mutex_unlock(&mutex);
    return result;
}

static enum td_error error_of(C_KZG_RET ret)
{
    return ret == C_KZG_OK ? TD_OK : ret == C_KZG_BADARGS ? TD_E_MALFORMED : TD_E_NOMEM;
}

/* ---- polynomials */

struct polynomial {
    fr_t *coefficients; /* [room], zero from `count` on; malloc'ed */
    size_t count;
};

/* With room for at least `room` coefficients. */
static enum td_error polynomial_of(struct polynomial *out, struct td_bytes chunk, size_t room)
{
    *out = (struct polynomial){.count = (chunk.len + COEFFICIENT_BYTES - 1) / COEFFICIENT_BYTES};
    if (chunk.len == 0 || chunk.len > L1_CHUNK_BYTES)
        return TD_E_RANGE;
    out->coefficients = calloc(room > out->count ? room : out->count, sizeof(fr_t));
    if (out->coefficients == NULL)
        return TD_E_NOMEM;
    for (size_t i = 0; i < out->count; i++) {
        const size_t from = i * COEFFICIENT_BYTES, left = chunk.len - from;
        Bytes32 element = {{0}};
        memcpy(element.bytes + 1, chunk.ptr + from,
               left < COEFFICIENT_BYTES ? left : COEFFICIENT_BYTES);
        hash_to_bls_field(&out->coefficients[i], &element);
    }
    return TD_OK;
}

static enum td_error commit(struct l1_kzg_point *out, const fr_t *coefficients, size_t count)
{
    g1_t sum;
    const C_KZG_RET ret = g1_lincomb_fast(&sum, monomial_setup(count), coefficients, count);
    if (ret == C_KZG_OK)
        blst_p1_compress(out->b, &sum);
    return error_of(ret);
}

static void versioned_hash_of(struct td_hash *out, const struct l1_kzg_point *commitment)
{
    blst_sha256(out->b, commitment->b, sizeof commitment->b);
    out->b[0] = VERSIONED_HASH_KZG;
}

/* Horner's rule in place: the first coefficient becomes p(z), the others those of
 * (p(X) - p(z)) / (X - z). */
static void divide_at_challenge(struct polynomial *p, const struct l1_chunk_record *record)
{
    const struct td_hash both[2] = {record->versioned_hash, record->hash};
    struct td_hash challenge;
    Bytes32 bytes;
    fr_t z, product;
    td_keccak256(&challenge, both, sizeof both);
    memcpy(bytes.bytes, challenge.b, sizeof bytes.bytes);
    hash_to_bls_field(&z, &bytes);
    for (size_t i = p->count - 1; i > 0; i--) {
        blst_fr_mul(&product, &p->coefficients[i], &z);
        blst_fr_add(&p->coefficients[i - 1], &p->coefficients[i - 1], &product);
    }
}

/* ---- chunks */

/* `proof` may be NULL. */
static enum td_error describe(struct l1_chunk_record *record, struct l1_kzg_point *commitment,
                              struct l1_kzg_point *proof, struct td_bytes chunk)
{
    struct polynomial p;
    Bytes32 y;
    enum td_error err = polynomial_of(&p, chunk, 0);
    if (err == TD_OK)
        err = commit(commitment, p.coefficients, p.count);
    if (err == TD_OK) {
        record->length = (uint32_t)chunk.len;
        td_keccak256(&record->hash, chunk.ptr, chunk.len);
        versioned_hash_of(&record->versioned_hash, commitment);
        divide_at_challenge(&p, record);
        bytes_from_bls_field(&y, &p.coefficients[0]);
        memcpy(record->y.b, y.bytes, sizeof record->y.b);
    }
    if (err == TD_OK && proof != NULL)
        err = commit(proof, p.coefficients + 1, p.count - 1);
    free(p.coefficients);
    return err;
}

enum td_error l1_kzg_versioned_hash(struct td_hash *out, struct td_bytes chunk)
{
    struct l1_kzg_point commitment;
    struct polynomial p;
    enum td_error err = polynomial_of(&p, chunk, 0);
    if (err == TD_OK)
        err = commit(&commitment, p.coefficients, p.count);
    if (err == TD_OK)
        versioned_hash_of(out, &commitment);
    free(p.coefficients);
    return err;
}

enum td_error l1_kzg_hint(void *self, struct td_bytes chunk, struct td_hash *out)
{
    (void)self;
    return l1_kzg_versioned_hash(out, chunk);
}

enum td_error l1_kzg_record(struct l1_chunk_record *out, struct td_bytes chunk)
{
    struct l1_kzg_point commitment;
    return describe(out, &commitment, NULL, chunk);
}

enum td_error l1_kzg_open(struct l1_chunk_record *record, struct l1_kzg_opening *out,
                          struct td_bytes chunk)
{
    return describe(record, &out->commitment, &out->proof, chunk);
}

enum td_error l1_kzg_sum_add(struct l1_kzg_sum *sum, struct td_bytes more)
{
    const size_t first = sum->bytes / COEFFICIENT_BYTES;
    struct polynomial p;
    g1_t part;
    _Static_assert(sizeof part == sizeof sum->point, "a point of blst");
    if (sum->bytes % COEFFICIENT_BYTES != 0 || more.len > L1_CHUNK_BYTES - sum->bytes)
        return TD_E_RANGE;
    enum td_error err = polynomial_of(&p, more, 0);
    if (err == TD_OK)
        err = error_of(g1_lincomb_fast(&part, monomial_setup(first + p.count) + first,
                                       p.coefficients, p.count));
    free(p.coefficients);
    if (err != TD_OK)
        return err;
    struct l1_kzg_sum next = {.bytes = sum->bytes + more.len};
    memcpy(next.point, &part, sizeof part);
    l1_kzg_sum_join(sum, &next);
    return TD_OK;
}

void l1_kzg_sum_join(struct l1_kzg_sum *sum, const struct l1_kzg_sum *next)
{
    g1_t part, total;
    memcpy(&part, next->point, sizeof part);
    memcpy(&total, sum->point, sizeof total); /* zero is the identity */
    blst_p1_add_or_double(&total, &total, &part);
    memcpy(sum->point, &total, sizeof total);
    sum->bytes = next->bytes;
}

void l1_kzg_sum_versioned_hash(struct td_hash *out, const struct l1_kzg_sum *sum)
{
    struct l1_kzg_point commitment;
    g1_t total;
    memcpy(&total, sum->point, sizeof total);
    blst_p1_compress(commitment.b, &total);
    versioned_hash_of(out, &commitment);
}

/* ---- blobs */

enum td_error l1_kzg_blob(uint8_t out[L1_BLOB_BYTES], struct td_bytes chunk)
{
    struct polynomial p;
    enum td_error err = polynomial_of(&p, chunk, 2 * ELEMENTS);
    const KZGSettings *settings = err == TD_OK ? whole_setup() : NULL;
    if (settings == NULL) {
        free(p.coefficients);
        return err == TD_OK ? TD_E_NOMEM : err;
    }
    fr_t *values = p.coefficients + ELEMENTS;
    err = error_of(fr_fft(values, p.coefficients, ELEMENTS, settings));
    if (err == TD_OK)
        err = error_of(bit_reversal_permutation(values, sizeof *values, ELEMENTS));
    for (size_t i = 0; i < ELEMENTS && err == TD_OK; i++)
        bytes_from_bls_field((Bytes32 *)out + i, &values[i]);
    free(p.coefficients);
    return err;
}

/* False if a coefficient has more than 31 bytes, or there is anything but zeros after `length`. */
static bool read_coefficients(uint8_t *out, size_t length, const fr_t *coefficients)
{
    uint8_t excess = 0;
    for (size_t i = 0; i < ELEMENTS; i++) {
        Bytes32 element;
        bytes_from_bls_field(&element, &coefficients[i]);
        excess |= element.bytes[0];
        for (size_t k = 0, at = i * COEFFICIENT_BYTES; k < COEFFICIENT_BYTES; k++, at++)
            if (at < length)
                out[at] = element.bytes[1 + k];
            else
                excess |= element.bytes[1 + k];
    }
    return excess == 0;
}

enum td_error l1_kzg_chunk(uint8_t *out, size_t length, const uint8_t blob[L1_BLOB_BYTES])
{
    if (length == 0 || length > L1_CHUNK_BYTES)
        return TD_E_RANGE;
    const KZGSettings *settings = whole_setup();
    fr_t *values = malloc(2 * ELEMENTS * sizeof *values);
    enum td_error err = settings == NULL || values == NULL ? TD_E_NOMEM : TD_OK;
    for (size_t i = 0; i < ELEMENTS && err == TD_OK; i++)
        err = error_of(bytes_to_bls_field(&values[i], (const Bytes32 *)blob + i));
    if (err == TD_OK)
        err = error_of(bit_reversal_permutation(values, sizeof *values, ELEMENTS));
    if (err == TD_OK)
        err = error_of(fr_ifft(values + ELEMENTS, values, ELEMENTS, settings));
    if (err == TD_OK && !read_coefficients(out, length, values + ELEMENTS))
        err = TD_E_MALFORMED;
    free(values);
    return err;
}

enum td_error l1_kzg_blob_versioned_hash(struct td_hash *out, const uint8_t blob[L1_BLOB_BYTES])
{
    const KZGSettings *settings = whole_setup();
    struct l1_kzg_point commitment;
    const enum td_error err = settings == NULL
                                  ? TD_E_NOMEM
                                  : error_of(blob_to_kzg_commitment((KZGCommitment *)&commitment,
                                                                    (const Blob *)blob, settings));
    if (err == TD_OK)
        versioned_hash_of(out, &commitment);
    return err;
}

enum td_error l1_kzg_blob_proof(struct l1_kzg_point *out, const uint8_t blob[L1_BLOB_BYTES],
                                const struct l1_kzg_point *commitment)
{
    const KZGSettings *settings = whole_setup();
    return settings == NULL
               ? TD_E_NOMEM
               : error_of(compute_blob_kzg_proof((KZGProof *)out, (const Blob *)blob,
                                                 (const Bytes48 *)commitment, settings));
}

enum td_error l1_kzg_cell_proofs(struct l1_kzg_point out[L1_KZG_CELLS],
                                 const uint8_t blob[L1_BLOB_BYTES])
{
    const KZGSettings *settings = whole_setup();
    return settings == NULL ? TD_E_NOMEM
                            : error_of(compute_cells_and_kzg_proofs(NULL, (KZGProof *)out,
                                                                    (const Blob *)blob, settings));
}
