/* Digests of trees: Poseidon2 (sets B and S) or Keccak-256 (set F), behind the same calls. [prover]
 *
 *     rows     Poseidon2 sponge, tag 1 (3 for FRI)        keccak(0x00 | elements, 4 bytes
 * big-endian) node     Poseidon2, tag 2, one permutation          keccak(0x01 | left | right)
 *
 * Set O's are in fr_hash.h. */
#pragma once

#include "base/core/poseidon2.h"
#include "prover/stark/params.h"

#define PRV_DIGEST_WORDS 9u

/* Nine canonical elements; or 32 bytes as they are printed, in the first eight words. */
struct prv_digest {
    uint32_t w[PRV_DIGEST_WORDS];
};

/* Elements of a leaf: one row of every table of that height; or one group of a fold. */
void prv_hash_row(struct prv_digest *out, enum prv_hash hash, enum td_p2_tag tag,
                  const struct td_kb *row, uint32_t count);

/* `out` may be l or r. */
void prv_hash_node(struct prv_digest *out, enum prv_hash hash, const struct prv_digest *l,
                   const struct prv_digest *r);

/* The node at position `at` of its level becomes its parent. */
static inline void prv_hash_up(struct prv_digest *node, enum prv_hash hash, uint32_t at,
                               const struct prv_digest *sibling)
{
    prv_hash_node(node, hash, at & 1 ? sibling : node, at & 1 ? node : sibling);
}

static inline bool prv_digest_eq(const struct prv_digest *a, const struct prv_digest *b)
{
    uint32_t differ = 0;
    for (unsigned i = 0; i < PRV_DIGEST_WORDS; i++)
        differ |= a->w[i] ^ b->w[i];
    return differ == 0;
}
