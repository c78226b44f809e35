#include "l1/data/data.h"

#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/core/keccak.h"
#include "base/core/versions.h"

static const char TAG[] = "TandemData1";

static enum td_error append(struct node_l1_data *d, struct td_bytes more)
{
    uint8_t *all =
        d->len + more.len > UINT32_MAX ? NULL : realloc(d->bytes, d->len + more.len + 1u);
    if (all == NULL)
        return TD_E_NOMEM;
    memcpy(all + d->len, more.ptr, more.len);
    d->bytes = all;
    d->len += more.len;
    return TD_OK;
}

/* How much of a block's data is of the first stream. */
static size_t first_stream_bytes(const struct node_closed *c, uint64_t height, struct td_bytes data)
{
    struct exec_frame_view frame;
    struct td_reader r;
    if (!node_closed_has_off(c))
        return data.len;
    td_reader_init(&r, data.ptr, data.len);
    (void)td_get_view(&r, height == c->first_block ? 1u : 0u);
    exec_data_frame(&r, c->version, &frame);
    (void)td_get_view(&r, height == c->last_block ? exec_cursor_bytes(c->version) : 0u);
    return data.len - td_reader_left(&r);
}

enum td_error node_l1_data_read(struct node_l1_data *out, const char *archive,
                                const struct node_archive_batch *b)
{
    static const uint8_t VERSION = EXEC_DATA_VERSION;
    struct td_hash hash;
    struct node_l1_data off = {.bytes = NULL};
    *out = (struct node_l1_data){.batch_hash = b->hash};
    enum td_error err =
        td_protocol_has_chunks(b->closed.version) ? TD_OK : append(out, td_bytes_of(&VERSION, 1));
    for (uint64_t h = b->closed.first_block; h <= b->closed.last_block && err == TD_OK; h++) {
        struct node_archive_block block;
        uint8_t *room;
        err = node_archive_block(archive, h, &room, &block);
        const size_t on = err == TD_OK ? first_stream_bytes(&b->closed, h, block.data) : 0;
        if (err == TD_OK)
            err = append(out, td_bytes_of(block.data.ptr, on));
        if (err == TD_OK && on < block.data.len)
            err = append(&off, td_bytes_of(block.data.ptr + on, block.data.len - on));
        free(room);
    }
    if (err == TD_OK && off.len > 0 &&
        (err = append(out, td_bytes_of(off.bytes, off.len))) == TD_OK) {
        out->len -= off.len;
        out->off_len = off.len;
    }
    free(off.bytes);
    if (err != TD_OK || td_protocol_has_chunks(b->closed.version))
        return err;
    td_keccak256(&hash, out->bytes, out->len);
    return td_hash_eq(&hash, &b->closed.on) ? TD_OK : TD_E_CORRUPT;
}

void node_l1_data_address(struct td_addr *out, const struct td_addr *chain)
{
    struct td_keccak k;
    struct td_hash hash;
    td_keccak_init(&k);
    td_keccak_update(&k, TAG, sizeof TAG - 1u);
    td_keccak_update(&k, chain->b, TD_ADDR_BYTES);
    td_keccak_final(&k, &hash);
    memcpy(out->b, hash.b + TD_HASH_BYTES - TD_ADDR_BYTES, TD_ADDR_BYTES);
}

void node_l1_data_piece(const struct node_l1_data *d, struct l1_call *out,
                        uint8_t room[L1_TX_BYTES_MAX], const struct td_addr *chain, size_t from,
                        size_t bytes)
{
    TD_ASSERT(from < d->len && bytes <= NODE_L1_PIECE_BYTES);
    const size_t rest = d->len - from;
    struct td_writer w;
    td_writer_init(&w, room, L1_TX_BYTES_MAX);
    td_put_bytes(&w, d->batch_hash.b, TD_HASH_BYTES);
    td_put_u32(&w, (uint32_t)from);
    td_put_u32(&w, (uint32_t)d->len);
    td_put_bytes(&w, d->bytes + from, rest < bytes ? rest : bytes);
    *out = (struct l1_call){.data = td_bytes_of(room, w.len)};
    node_l1_data_address(&out->to, chain);
}

void node_l1_data_marker(uint8_t out[NODE_L1_MARKER_BYTES], const struct td_hash *da_on)
{
    memcpy(out, TAG, sizeof TAG - 1u);
    memcpy(out + sizeof TAG - 1u, da_on->b, TD_HASH_BYTES);
}
