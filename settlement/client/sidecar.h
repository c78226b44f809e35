/* The sidecar of a blob transaction: what follows the signed body in its network form, as RLP items
 * one after the other.  The transaction's hash does not cover it, so the same transaction can be
 * offered in either form.
 *
 *     Osaka (EIP-7594)    1, [blob, …], [commitment, …], [128 cell proofs for each blob]
 *     Prague (EIP-4844)      [blob, …], [commitment, …], [one proof for each blob]
 *
 * Results are malloc'ed, and NULL after an error.  Errors as in kzg.h. */
#pragma once

#include "base/core/codec.h"
#include "settlement/client/kzg.h"

/* Osaka's form, for 1 to L1_BLOBS_MAX chunks and their openings. */
TD_MUST_CHECK enum td_error l1_sidecar_new(uint8_t **out, size_t *len,
                                           const struct td_bytes *chunks,
                                           const struct l1_kzg_opening *openings, uint32_t count);

/* Osaka's form of one blob of zeros, in at most L1_EMPTY_SIDECAR_BYTES; it needs no trusted setup.
 * Returns the blob's versioned hash, which is static. */
#define L1_EMPTY_SIDECAR_BYTES (L1_BLOB_BYTES + (2u + L1_KZG_CELLS) * (1u + L1_KZG_POINT_BYTES))
const struct td_hash *l1_sidecar_put_empty(struct td_writer *w);

/* Prague's form of the same blobs.  TD_E_MALFORMED: `osaka` is no sidecar. */
TD_MUST_CHECK enum td_error l1_sidecar_for_prague(uint8_t **out, size_t *len,
                                                  struct td_bytes osaka);
