#include "cli/prover/check/signer.h"

#include <stdlib.h>
#include <string.h>

#include "base/host/mem.h"
#include "base/host/pool.h"

/* For a block's data, its entries, and the room in which each is decoded.  Address space only. */
#define ARENA_BYTES ((size_t)256 << 20)
#define THREADS_MAX 4u /* since the workloads are made side by side */

struct check_draft {
    struct exec_tx tx;
    const struct check_sender *from;
    struct td_hash digest;
    struct td_writer entry;
    uint8_t *room; /* the entry's, and behind it the decoder's */
    enum td_error err;
};

/* The top bit of s is the parity. */
static struct td_secp_signed numbers_of(const struct td_hash *digest, const struct td_sig *sig)
{
    struct td_secp_signed out = {.digest = *digest, .parity = sig->b[32] >> 7};
    memcpy(out.r, sig->b, sizeof out.r);
    memcpy(out.s, sig->b + 32, sizeof out.s);
    out.s[0] &= 0x7f;
    return out;
}

enum td_error check_sender_init(struct check_sender *out, const struct td_secp *secp,
                                uint32_t secret)
{
    const struct exec_u256 number = exec_u256_of(secret);
    const struct td_hash digest = {{1}};
    struct td_secp_signer signer;
    struct td_sig sig;
    uint8_t bytes[32];
    exec_u256_to_be(bytes, &number);
    enum td_error err = td_secp_key_init(secp, &out->key, bytes);
    if (err != TD_OK || (err = td_secp_sign(secp, &out->key, &digest, &sig)) != TD_OK)
        return err;
    const struct td_secp_signed item = numbers_of(&digest, &sig);
    if (td_secp_recover_many(secp, NULL, &signer, &item, 1) != 1)
        return TD_E_SIGNATURE;
    memcpy(out->xy, signer.xy, sizeof out->xy);
    out->address = signer.addr;
    out->nonce = 0;
    return TD_OK;
}

/* A block asks in the order of its entries. */
static bool recover(void *self, uint8_t out_xy[64], const struct td_hash *digest,
                    const uint8_t r[32], const uint8_t s[32], uint32_t parity)
{
    struct check_signer *signer = self;
    (void)r, (void)s, (void)parity;
    if (signer->recovered == signer->count)
        return false;
    const struct check_draft *d = &signer->drafts[signer->recovered++];
    memcpy(out_xy, d->from->xy, sizeof d->from->xy);
    return td_hash_eq(digest, &d->digest);
}

enum td_error check_signer_init(struct check_signer *out, struct node_ledger *ledger)
{
    const size_t cores = td_processor_count();
    *out = (struct check_signer){.ledger = ledger, .recoverer = {out, recover}};
    ledger->recoverer = &out->recoverer;
    out->pool = td_pool_new((cores < THREADS_MAX ? cores : THREADS_MAX) - 1u);
    out->drafts = calloc(TD_TXS_PER_BLOCK_MAX, sizeof *out->drafts);
    return out->drafts != NULL ? td_mem_arena_new(&out->arena, ARENA_BYTES) : TD_E_NOMEM;
}

void check_signer_reset(struct check_signer *s)
{
    s->count = 0;
    td_arena_reset(&s->arena);
}

enum td_error check_signer_add(struct check_signer *s, uint8_t **data, const struct exec_tx *tx,
                               const struct check_sender *from)
{
    const size_t bytes = CHECK_ENTRY_BYTES + tx->data.len;
    uint8_t *room = td_arena_get(&s->arena, bytes + EXEC_TX_ARENA_BYTES(bytes), 16);
    *data = td_arena_get(&s->arena, tx->data.len + 1u, 1);
    if (s->count == TD_TXS_PER_BLOCK_MAX || room == NULL || *data == NULL)
        return TD_E_LIMIT;
    if (tx->data.len > 0)
        memcpy(*data, tx->data.ptr, tx->data.len);
    struct check_draft *d = &s->drafts[s->count++];
    *d = (struct check_draft){.tx = *tx, .from = from, .room = room};
    d->tx.data.ptr = *data;
    return TD_OK;
}

static struct td_bytes encode(struct check_draft *d)
{
    td_writer_init(&d->entry, d->room, CHECK_ENTRY_BYTES + d->tx.data.len);
    exec_tx_encode(&d->entry, &d->tx);
    return td_bytes_of(d->room, d->entry.len);
}

/* The signing hash is what the decoder says it is, so a dummy signature comes first. */
static void sign(void *self, size_t index)
{
    const struct check_signer *s = self;
    struct check_draft *d = &s->drafts[index];
    const size_t bytes = CHECK_ENTRY_BYTES + d->tx.data.len;
    struct td_arena arena;
    struct exec_tx seen;
    struct td_sig sig;
    td_arena_init(&arena, d->room + bytes, EXEC_TX_ARENA_BYTES(bytes));
    d->tx.r = d->tx.s = exec_u256_of(1);
    d->err = exec_tx_decode_hashed(&seen, &arena, encode(d), 0) != EXEC_TX_OK
                 ? TD_E_MALFORMED
                 : td_secp_sign(s->ledger->secp, &d->from->key, &seen.signing_hash, &sig);
    if (d->err != TD_OK)
        return;
    const struct td_secp_signed numbers = numbers_of(&seen.signing_hash, &sig);
    d->digest = seen.signing_hash;
    d->tx.y_parity = (uint8_t)numbers.parity;
    exec_u256_from_be(&d->tx.r, numbers.r, sizeof numbers.r);
    exec_u256_from_be(&d->tx.s, numbers.s, sizeof numbers.s);
    (void)encode(d);
    d->err = d->entry.err;
}

enum td_error check_signer_sign(struct check_signer *s)
{
    enum td_error err = TD_OK;
    td_pool_run(s->pool, sign, s, s->count);
    node_ledger_clear(s->ledger);
    for (const struct check_draft *d = s->drafts; d < s->drafts + s->count && err == TD_OK; d++)
        err = d->err != TD_OK ? d->err
                              : node_ledger_add(s->ledger, td_bytes_of(d->room, d->entry.len));
    return err;
}

enum td_error check_signer_execute(struct check_signer *s, struct bft_header *h)
{
    s->recovered = 0;
    return node_ledger_execute(s->ledger, h);
}
