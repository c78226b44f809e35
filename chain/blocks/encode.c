#include "chain/blocks/encode.h"

#include "base/core/assert.h"

struct node_blob *shell_encode_msg(const struct bft_msg *m)
{
    struct node_blob *b = node_blob_new(bft_msg_size(m));
    struct td_writer w;
    if (b == NULL)
        return NULL;
    td_writer_init(&w, b->bytes, b->len);
    bft_msg_encode(&w, m);
    TD_ASSERT(w.err == TD_OK);
    TD_ASSERT(w.len == b->len);
    return b;
}

/* epoch 8 | seed 32 | exclusions 32 | set, u32 length first | AttestCert message or nothing. */
struct node_blob *shell_encode_epoch(const struct bft_effect *fx)
{
    const struct bft_set *set = fx->u.epoch.set;
    struct node_blob *cert = NULL;
    if (fx->u.epoch.genesis_cert != NULL) {
        struct bft_msg m = {.kind = BFT_MSG_ATTEST_CERT,
                            .u.attest_cert = *fx->u.epoch.genesis_cert};
        cert = shell_encode_msg(&m);
        if (cert == NULL)
            return NULL;
    }
    size_t cert_len = cert == NULL ? 0 : cert->len;
    struct node_blob *b = node_blob_new(76u + BFT_SET_BYTES_MAX + cert_len);
    if (b != NULL) {
        struct td_writer w;
        td_writer_init(&w, b->bytes, b->len);
        td_put_u64(&w, set->epoch);
        td_put_hash(&w, &fx->u.epoch.seed);
        for (uint32_t i = 0; i < BFT_BITMAP_WORDS; i++)
            td_put_u64(&w, fx->u.epoch.excluded.word[i]);
        size_t len = bft_set_encode(b->bytes + w.len + 4u, BFT_SET_BYTES_MAX, set);
        td_put_u32(&w, (uint32_t)len);
        td_put_space(&w, len);
        if (cert != NULL)
            td_put_bytes(&w, cert->bytes, cert->len);
        TD_ASSERT(w.err == TD_OK);
        b->len = w.len;
    }
    node_blob_drop(cert);
    return b;
}
