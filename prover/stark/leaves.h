/* Hashing many rows or nodes: the prover's bulk work.  Both give what prv_hash_row and
 * prv_hash_node give one by one, on the fastest path that the processor has.  [prover] */
#pragma once

#include "base/host/rows.h"
#include "prover/stark/hash.h"

/* out[k] = the digest of row k, for k < count. */
void prv_hash_rows(struct prv_digest *out, enum prv_hash hash, enum td_p2_tag tag,
                   const struct td_rows *rows, uint32_t count);

/* out[k] = node(left[k * step], right[k * step]); `out` may be `left`. */
void prv_hash_nodes(struct prv_digest *out, enum prv_hash hash, const struct prv_digest *left,
                    const struct prv_digest *right, uint32_t step, uint32_t count);
