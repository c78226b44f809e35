#include "prover/stark/hash.h"

#include "base/core/keccak.h"
#include "prover/stark/fr_hash.h"
#include "prover/stark/wire.h"

static void of_p2(struct prv_digest *out, const struct td_p2_digest *from)
{
    for (unsigned i = 0; i < PRV_DIGEST_WORDS; i++)
        out->w[i] = from->e[i].v;
}

static void to_p2(struct td_p2_digest *out, const struct prv_digest *from)
{
    for (unsigned i = 0; i < PRV_DIGEST_WORDS; i++)
        out->e[i].v = from->w[i];
}

static void of_keccak(struct prv_digest *out, struct td_keccak *k)
{
    struct td_hash h;
    td_keccak_final(k, &h);
    memcpy(out->w, h.b, TD_HASH_BYTES);
    out->w[8] = 0;
}

void prv_hash_row(struct prv_digest *out, enum prv_hash hash, enum td_p2_tag tag,
                  const struct td_kb *row, uint32_t count)
{
    if (hash == PRV_HASH_FR) {
        prv_fr_hash_rows(out, tag, &(struct td_rows){&row->v, 1, count, count}, 1);
        return;
    }
    if (hash == PRV_HASH_POSEIDON2) {
        struct td_p2_digest digest;
        td_p2_hash(&digest, tag, row, count);
        of_p2(out, &digest);
        return;
    }
    struct td_keccak k;
    td_keccak_init(&k);
    td_keccak_update(&k, "\x00", 1);
    for (uint32_t i = 0; i < count; i++) {
        uint8_t b[4];
        prv_store_be32(b, row[i].v);
        td_keccak_update(&k, b, sizeof b);
    }
    of_keccak(out, &k);
}

void prv_hash_node(struct prv_digest *out, enum prv_hash hash, const struct prv_digest *l,
                   const struct prv_digest *r)
{
    if (hash == PRV_HASH_FR) {
        prv_fr_hash_nodes(out, l, r, 1, 1);
        return;
    }
    if (hash == PRV_HASH_POSEIDON2) {
        struct td_p2_digest left, right;
        to_p2(&left, l);
        to_p2(&right, r);
        td_p2_node(&left, TD_P2_NODE, &left, &right);
        of_p2(out, &left);
        return;
    }
    struct td_keccak k;
    td_keccak_init(&k);
    td_keccak_update(&k, "\x01", 1);
    td_keccak_update(&k, l->w, TD_HASH_BYTES);
    td_keccak_update(&k, r->w, TD_HASH_BYTES);
    of_keccak(out, &k);
}
