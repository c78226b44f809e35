/* Trees and transcript of set O, by Poseidon2 over Fr, which the wrap's circuit computes in 39
 * rows.  docs/internals/wrap.md has the formats.  [prover] */
#pragma once

#include "base/host/rows.h"
#include "prover/bls/poseidon2.h"
#include "prover/stark/hash.h"

#define PRV_FR_PACKED 7u /* elements of F_p in a word */
#define PRV_FR_DRAWS 3u  /* chunks that a permutation gives */
#define PRV_FR_CHUNK_BITS 64u

/* The third word that a sponge or a node begins with. */
static inline struct fr_integer prv_fr_capacity(uint32_t tag, uint32_t length)
{
    return (struct fr_integer){{length, tag}};
}

/* Whether these are the nine limbs of 30 bits of a number below r.  All other functions take only
 * such digests. */
bool prv_fr_is_digest(const struct prv_digest *digest);
struct fr_integer prv_fr_of_digest(const struct prv_digest *digest);

/* As prv_hash_rows and prv_hash_nodes (leaves.h); rows are not empty. */
void prv_fr_hash_rows(struct prv_digest *out, enum td_p2_tag tag, const struct td_rows *rows,
                      uint32_t count);
void prv_fr_hash_nodes(struct prv_digest *out, const struct prv_digest *left,
                       const struct prv_digest *right, uint32_t step, uint32_t count);

/* One item of a transcript. */
void prv_fr_put(struct fr_sponge *s, const struct td_kb *elements, uint32_t count);
void prv_fr_put_root(struct fr_sponge *s, const struct prv_digest *root);

/* drawn[k] = the low bits of the first chunk after the nonce first + k. */
void prv_fr_try_nonces(uint32_t *drawn, const struct fr_sponge *s, uint64_t first, uint32_t count);
