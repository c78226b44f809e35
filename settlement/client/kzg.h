/* KZG commitments to chunks of a batch's data, over c-kzg and Ethereum's trusted setup, which is
 * part of the program.  Sources: EIP-4844, EIP-7594.
 *
 *     chunk ──31 bytes each──▶ coefficients c0, c1, … ──FFT──▶ blob: 4,096 evaluations
 *                                      ╰──with the monomial setup──▶ commitment ─▶ versioned hash
 *
 * 1. A coefficient is big-endian; the last one is padded with zeros on the right.
 * 2. Functions on chunks decompress only as many points of the setup as the chunk has coefficients,
 *    once, and their time grows with that number.
 * 3. The first function on blobs loads the whole setup, which takes about three seconds.
 * 4. Any thread may call any function.
 *
 * Errors: TD_E_RANGE for an empty chunk or one above L1_CHUNK_BYTES; TD_E_NOMEM. */
#pragma once

#include "base/core/error.h"
#include "base/core/types.h"

#define L1_CHUNK_BYTES 126976u /* 4,096 coefficients */
#define L1_KZG_COEFFICIENT_BYTES 31u
#define L1_BLOB_BYTES 131072u
#define L1_KZG_POINT_BYTES 48u
#define L1_KZG_CELLS 128u

/* A compressed point of G1: a commitment or a proof. */
struct l1_kzg_point {
    uint8_t b[L1_KZG_POINT_BYTES];
};

/* What a batch's daOn says of one chunk. */
struct l1_chunk_record {
    uint32_t length;
    struct td_hash hash; /* keccak of its bytes */
    struct td_hash versioned_hash;
    struct td_hash y; /* the polynomial at keccak(versioned hash ‖ hash), big-endian */
};

/* What the point evaluation precompile needs besides the record. */
struct l1_kzg_opening {
    struct l1_kzg_point commitment, proof;
};

/* ---- chunks */

TD_MUST_CHECK enum td_error l1_kzg_versioned_hash(struct td_hash *out, struct td_bytes chunk);
/* The same in the shape of struct exec_kzg; `self` is not used. */
enum td_error l1_kzg_hint(void *self, struct td_bytes chunk, struct td_hash *out);
TD_MUST_CHECK enum td_error l1_kzg_record(struct l1_chunk_record *out, struct td_bytes chunk);
/* The record, and a proof of its y. */
TD_MUST_CHECK enum td_error l1_kzg_open(struct l1_chunk_record *record, struct l1_kzg_opening *out,
                                        struct td_bytes chunk);

/* The commitment to the first `bytes` of a chunk, in parts.  Zeroed, it has none. */
struct l1_kzg_sum {
    size_t bytes;
    uint64_t point[18]; /* of G1, as blst keeps it */
};
/* Add the next bytes.  TD_E_RANGE also after a part that ended within a coefficient.  After an
 * error the sum is unchanged. */
TD_MUST_CHECK enum td_error l1_kzg_sum_add(struct l1_kzg_sum *sum, struct td_bytes more);
/* Add a part that was summed by itself: `next` began as {.bytes = sum->bytes}. */
void l1_kzg_sum_join(struct l1_kzg_sum *sum, const struct l1_kzg_sum *next);
void l1_kzg_sum_versioned_hash(struct td_hash *out, const struct l1_kzg_sum *sum);

/* ---- blobs */

TD_MUST_CHECK enum td_error l1_kzg_blob(uint8_t out[L1_BLOB_BYTES], struct td_bytes chunk);
/* The inverse: fills out[length].  TD_E_MALFORMED: the blob is not that of a chunk of this length.
 */
TD_MUST_CHECK enum td_error l1_kzg_chunk(uint8_t *out, size_t length,
                                         const uint8_t blob[L1_BLOB_BYTES]);
/* Of any blob, also one that is no chunk's.  TD_E_MALFORMED: not a blob. */
TD_MUST_CHECK enum td_error l1_kzg_blob_versioned_hash(struct td_hash *out,
                                                       const uint8_t blob[L1_BLOB_BYTES]);
/* What pools check a blob with: one proof until Prague, one for each cell from Osaka on.  Cell
 * proofs take half a second.  TD_E_MALFORMED: not a blob, or not a commitment. */
TD_MUST_CHECK enum td_error l1_kzg_blob_proof(struct l1_kzg_point *out,
                                              const uint8_t blob[L1_BLOB_BYTES],
                                              const struct l1_kzg_point *commitment);
TD_MUST_CHECK enum td_error l1_kzg_cell_proofs(struct l1_kzg_point out[L1_KZG_CELLS],
                                               const uint8_t blob[L1_BLOB_BYTES]);
