#include "settlement/client/tx.h"

#include <string.h>

#include "base/core/keccak.h"
#include "base/core/rlp.h"

#define TX_GAS 21000u
#define CREATE_GAS 32000u
#define INITCODE_WORD_GAS 2u
#define TOKEN_GAS 4u        /* a zero byte is one token, another four */
#define FLOOR_TOKEN_GAS 10u /* EIP-7623 */
#define BLOB_GAS 131072u    /* EIP-4844 */

/* ---- calls */

uint64_t l1_call_gas(const struct l1_call *c)
{
    uint64_t tokens = 0;
    for (size_t i = 0; i < c->data.len; i++)
        tokens += c->data.ptr[i] == 0 ? 1 : 4;
    uint64_t floor = TX_GAS + FLOOR_TOKEN_GAS * tokens, gas = TX_GAS + TOKEN_GAS * tokens;
    if (c->create)
        gas += CREATE_GAS + INITCODE_WORD_GAS * ((c->data.len + 31) / 32);
    return gas > floor ? gas : floor;
}

struct td_wei l1_tx_cost(const struct td_wei *value, uint64_t gas_limit, uint32_t blob_count,
                         const struct l1_fees *fees)
{
    struct td_wei gas = td_wei_of_u64(fees->cap), blobs = td_wei_of_u64(fees->blob), sum;
    if (td_wei_mul_u64(&gas, &gas, gas_limit, 0) != TD_OK ||
        td_wei_mul_u64(&blobs, &blobs, (uint64_t)blob_count * BLOB_GAS, 0) != TD_OK ||
        td_wei_add(&sum, &gas, &blobs) != TD_OK || td_wei_add(&sum, &sum, value) != TD_OK)
        memset(&sum, 0xff, sizeof sum);
    return sum;
}

const char *l1_call_flaw(const struct l1_call *c)
{
    if (c->data.len + L1_TX_OVERHEAD_BYTES > L1_TX_BYTES_MAX)
        return "more calldata than the 128 KiB that nodes take";
    if (c->blob_count > L1_BLOBS_MAX || (c->blob_count > 0) != (c->sidecar.len > 0) ||
        (c->blob_count > 0 && c->create))
        return "blobs that do not fit together";
    return NULL;
}

/* to 20, flags 1, value 32, gas 8, blobs 4, data 4, gas_max 8 if flagged, hashes, data, sidecar */
#define HEAD_BYTES 69u
#define FLAG_CREATE 1u
#define FLAG_RESERVE 2u
#define FLAG_GAS_MAX 4u

size_t l1_call_size(const struct l1_call *c)
{
    return HEAD_BYTES + (c->gas_max != 0 ? sizeof c->gas_max : 0) +
           (size_t)c->blob_count * TD_HASH_BYTES + c->data.len + c->sidecar.len;
}

void l1_call_encode(struct td_writer *w, const struct l1_call *c)
{
    uint8_t value[TD_WEI_BYTES];
    td_wei_encode(value, &c->value);
    td_put_addr(w, &c->to);
    td_put_u8(w, (uint8_t)((c->create ? FLAG_CREATE : 0) | (c->needs_reserve ? FLAG_RESERVE : 0) |
                           (c->gas_max != 0 ? FLAG_GAS_MAX : 0)));
    td_put_bytes(w, value, sizeof value);
    td_put_u64(w, c->gas_limit);
    td_put_u32(w, c->blob_count);
    td_put_u32(w, (uint32_t)c->data.len);
    if (c->gas_max != 0)
        td_put_u64(w, c->gas_max);
    for (uint32_t i = 0; i < c->blob_count; i++)
        td_put_hash(w, &c->blobs[i]);
    td_put_bytes(w, c->data.ptr, c->data.len);
    td_put_bytes(w, c->sidecar.ptr, c->sidecar.len);
}

enum td_error l1_call_decode(struct l1_call *out, struct td_bytes in)
{
    struct td_reader r;
    uint8_t value[TD_WEI_BYTES];
    td_reader_init(&r, in.ptr, in.len);
    *out = (struct l1_call){.gas_limit = 0};
    td_get_addr(&r, &out->to);
    const uint8_t flags = td_get_u8(&r);
    out->create = (flags & FLAG_CREATE) != 0;
    out->needs_reserve = (flags & FLAG_RESERVE) != 0;
    td_get_bytes(&r, value, sizeof value);
    td_wei_decode(&out->value, value);
    out->gas_limit = td_get_u64(&r);
    out->blob_count = td_get_u32(&r);
    size_t data = td_get_u32(&r);
    out->gas_max = (flags & FLAG_GAS_MAX) != 0 ? td_get_u64(&r) : 0;
    if (out->blob_count > L1_BLOBS_MAX || flags > (FLAG_CREATE | FLAG_RESERVE | FLAG_GAS_MAX))
        return TD_E_MALFORMED;
    /* struct td_hash is bytes and lies anywhere. */
    out->blobs = (const struct td_hash *)(const void *)td_get_view(&r, out->blob_count *
                                                                           sizeof(struct td_hash))
                     .ptr;
    out->data = td_get_view(&r, data);
    out->sidecar = td_get_view(&r, td_reader_left(&r));
    return td_reader_finish(&r) == TD_OK ? TD_OK : TD_E_MALFORMED;
}

/* ---- signed bytes */

struct fields {
    const struct l1_signer *by;
    uint64_t nonce;
    const struct l1_fees *fees;
    const struct l1_call *call;
    const struct td_sig *sig; /* NULL: what is signed */
};

static void put_signature(struct td_writer *w, const struct td_sig *sig)
{
    struct td_wei r, s;
    uint8_t low[32];
    memcpy(low, sig->b + 32, sizeof low);
    low[0] &= 0x7F;
    td_wei_decode(&r, sig->b);
    td_wei_decode(&s, low);
    td_rlp_put_u64(w, sig->b[32] >> 7);
    td_rlp_put_wei(w, &r);
    td_rlp_put_wei(w, &s);
}

/* The list of a transaction's fields, with its type in front unless it goes into a wrapper. */
static void put_body(struct td_writer *w, const struct fields *f)
{
    const struct l1_call *c = f->call;
    size_t list = td_rlp_list_begin(w);
    td_rlp_put_u64(w, f->by->chain_id);
    td_rlp_put_u64(w, f->nonce);
    td_rlp_put_u64(w, f->fees->tip);
    td_rlp_put_u64(w, f->fees->cap);
    td_rlp_put_u64(w, c->gas_limit);
    td_rlp_put_bytes(w, c->to.b, c->create ? 0 : TD_ADDR_BYTES);
    td_rlp_put_wei(w, &c->value);
    td_rlp_put_bytes(w, c->data.ptr, c->data.len);
    td_rlp_put_list(w, 0); /* no access list */
    if (c->blob_count > 0) {
        td_rlp_put_u64(w, f->fees->blob);
        size_t hashes = td_rlp_list_begin(w);
        for (uint32_t i = 0; i < c->blob_count; i++)
            td_rlp_put_bytes(w, c->blobs[i].b, TD_HASH_BYTES);
        td_rlp_list_end(w, hashes);
    }
    if (f->sig != NULL)
        put_signature(w, f->sig);
    td_rlp_list_end(w, list);
}

/* keccak(type ‖ body), by way of the room in `w`, which it leaves as it was. */
static enum td_error hash_body(struct td_hash *out, struct td_writer *w, const struct fields *f)
{
    size_t at = w->len;
    td_put_u8(w, f->call->blob_count > 0 ? 3 : 2);
    put_body(w, f);
    if (w->err != TD_OK)
        return w->err;
    td_keccak256(out, w->ptr + at, w->len - at);
    w->len = at;
    return TD_OK;
}

enum td_error l1_tx_sign(struct td_writer *out, struct td_hash *hash, const struct l1_signer *by,
                         uint64_t nonce, const struct l1_fees *fees, const struct l1_call *c)
{
    return l1_tx_sign_once(out, hash, by, nonce, fees, c, &(struct td_sig){{0}});
}

enum td_error l1_tx_sign_once(struct td_writer *out, struct td_hash *hash,
                              const struct l1_signer *by, uint64_t nonce,
                              const struct l1_fees *fees, const struct l1_call *c,
                              struct td_sig *kept)
{
    struct fields f = {.by = by, .nonce = nonce, .fees = fees, .call = c};
    enum td_error err = hash_body(hash, out, &f);
    if (err == TD_OK && td_sig_eq(kept, &(struct td_sig){{0}}))
        err = td_secp_sign(by->secp, by->key, hash, kept);
    if (err != TD_OK)
        return err;
    f.sig = kept;
    err = hash_body(hash, out, &f);
    if (err != TD_OK)
        return err;
    td_put_u8(out, c->blob_count > 0 ? 3 : 2);
    if (c->blob_count == 0) {
        put_body(out, &f);
        return out->err;
    }
    size_t wrapper = td_rlp_list_begin(out);
    put_body(out, &f);
    td_put_bytes(out, c->sidecar.ptr, c->sidecar.len);
    td_rlp_list_end(out, wrapper);
    return out->err;
}
