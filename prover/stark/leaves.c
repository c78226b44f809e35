#include "prover/stark/leaves.h"

#include "base/host/poseidon2_vector.h"
#include "prover/stark/fr_hash.h"
#include "prover/stark/keccak.h"

_Static_assert(sizeof(struct prv_digest) == TD_P2_DIGEST * sizeof(uint32_t), "one after the other");

void prv_hash_rows(struct prv_digest *out, enum prv_hash hash, enum td_p2_tag tag,
                   const struct td_rows *rows, uint32_t count)
{
    if (hash == PRV_HASH_KECCAK)
        prv_keccak_by(prv_path_best())->rows(out, rows, count);
    else if (hash == PRV_HASH_FR)
        prv_fr_hash_rows(out, tag, rows, count);
    else
        td_p2_hash_rows(td_p2_path_best(count), out[0].w, tag, rows, count);
}

void prv_hash_nodes(struct prv_digest *out, enum prv_hash hash, const struct prv_digest *left,
                    const struct prv_digest *right, uint32_t step, uint32_t count)
{
    if (hash == PRV_HASH_KECCAK)
        prv_keccak_by(prv_path_best())->nodes(out, left, right, step, count);
    else if (hash == PRV_HASH_FR)
        prv_fr_hash_nodes(out, left, right, step, count);
    else
        td_p2_hash_nodes(td_p2_path_best(count), out[0].w, TD_P2_NODE, left[0].w, right[0].w,
                         (size_t)step * PRV_DIGEST_WORDS, count);
}
