#include "settlement/client/sidecar.h"

#include <stdlib.h>

#include "base/core/rlp.h"
#include "settlement/client/tx.h"

#define WRAPPER_VERSION 1u
#define POINT_ITEM_BYTES (1u + L1_KZG_POINT_BYTES)
#define BLOB_ITEM_BYTES (4u + L1_BLOB_BYTES)

static enum td_error hand_over(uint8_t **out, size_t *len, const struct td_writer *w,
                               enum td_error err)
{
    err = err == TD_OK ? w->err : err;
    if (err != TD_OK)
        free(w->ptr);
    *out = err == TD_OK ? w->ptr : NULL;
    *len = err == TD_OK ? w->len : 0;
    return err;
}

static enum td_error put_osaka(struct td_writer *w, uint8_t *blobs, const struct td_bytes *chunks,
                               const struct l1_kzg_opening *openings, size_t count)
{
    td_rlp_put_u64(w, WRAPPER_VERSION);
    td_rlp_put_list(w, count * BLOB_ITEM_BYTES);
    for (size_t i = 0; i < count; i++) {
        const enum td_error err = l1_kzg_blob(blobs + i * L1_BLOB_BYTES, chunks[i]);
        if (err != TD_OK)
            return err;
        td_rlp_put_bytes(w, blobs + i * L1_BLOB_BYTES, L1_BLOB_BYTES);
    }
    td_rlp_put_list(w, count * POINT_ITEM_BYTES);
    for (size_t i = 0; i < count; i++)
        td_rlp_put_bytes(w, openings[i].commitment.b, L1_KZG_POINT_BYTES);
    td_rlp_put_list(w, count * L1_KZG_CELLS * POINT_ITEM_BYTES);
    for (size_t i = 0; i < count; i++) {
        struct l1_kzg_point proofs[L1_KZG_CELLS];
        const enum td_error err = l1_kzg_cell_proofs(proofs, blobs + i * L1_BLOB_BYTES);
        if (err != TD_OK)
            return err;
        for (size_t cell = 0; cell < L1_KZG_CELLS; cell++)
            td_rlp_put_bytes(w, proofs[cell].b, L1_KZG_POINT_BYTES);
    }
    return TD_OK;
}

enum td_error l1_sidecar_new(uint8_t **out, size_t *len, const struct td_bytes *chunks,
                             const struct l1_kzg_opening *openings, uint32_t count)
{
    struct td_writer w = {.ptr = NULL};
    if (count == 0 || count > L1_BLOBS_MAX)
        return hand_over(out, len, &w, TD_E_RANGE);
    const size_t cap = 1u + 3u * TD_RLP_HEADER_BYTES_MAX +
                       (size_t)count * (BLOB_ITEM_BYTES + (1u + L1_KZG_CELLS) * POINT_ITEM_BYTES);
    uint8_t *blobs = malloc((size_t)count * L1_BLOB_BYTES), *room = malloc(cap);
    td_writer_init(&w, room, room != NULL ? cap : 0);
    const enum td_error err =
        blobs == NULL || room == NULL ? TD_E_NOMEM : put_osaka(&w, blobs, chunks, openings, count);
    free(blobs);
    return hand_over(out, len, &w, err);
}

/* The zero polynomial's commitment and proofs are all the point at infinity. */
static void put_infinities(struct td_writer *w, size_t count)
{
    static const struct l1_kzg_point POINT = {{0xc0}};
    td_rlp_put_list(w, count * POINT_ITEM_BYTES);
    for (size_t i = 0; i < count; i++)
        td_rlp_put_bytes(w, POINT.b, sizeof POINT.b);
}

const struct td_hash *l1_sidecar_put_empty(struct td_writer *w)
{
    static const struct td_hash HASH = {{0x01, 0x06, 0x57, 0xf3, 0x75, 0x54, 0xc7, 0x81,
                                         0x40, 0x2a, 0x22, 0x91, 0x7d, 0xee, 0x2f, 0x75,
                                         0xde, 0xf7, 0xab, 0x96, 0x6d, 0x7b, 0x77, 0x09,
                                         0x05, 0x39, 0x8e, 0xba, 0x3c, 0x44, 0x40, 0x14}};
    static const uint8_t ZEROS[L1_BLOB_BYTES];
    td_rlp_put_u64(w, WRAPPER_VERSION);
    td_rlp_put_list(w, BLOB_ITEM_BYTES);
    td_rlp_put_bytes(w, ZEROS, sizeof ZEROS);
    put_infinities(w, 1);
    put_infinities(w, L1_KZG_CELLS);
    return &HASH;
}

static enum td_error put_prague(struct td_writer *w, struct td_bytes osaka)
{
    struct td_rlp_reader all, blobs, commitments;
    td_rlp_reader_init(&all, osaka);
    if (td_rlp_get_u64(&all) != WRAPPER_VERSION)
        return TD_E_MALFORMED;
    const size_t from = all.pos;
    td_rlp_get_list(&all, &blobs);
    td_rlp_get_list(&all, &commitments);
    td_put_bytes(w, osaka.ptr + from, all.pos - from);
    const size_t proofs = td_rlp_list_begin(w);
    while (td_rlp_reader_more(&blobs)) {
        struct l1_kzg_point commitment, proof;
        const struct td_bytes blob = td_rlp_get_bytes(&blobs);
        td_rlp_get_fixed(&commitments, commitment.b, sizeof commitment.b);
        const enum td_error err = blob.len == L1_BLOB_BYTES
                                      ? l1_kzg_blob_proof(&proof, blob.ptr, &commitment)
                                      : TD_E_MALFORMED;
        if (err != TD_OK)
            return err;
        td_rlp_put_bytes(w, proof.b, sizeof proof.b);
    }
    td_rlp_list_end(w, proofs);
    return td_rlp_reader_finish(&commitments) == TD_OK ? TD_OK : TD_E_MALFORMED;
}

enum td_error l1_sidecar_for_prague(uint8_t **out, size_t *len, struct td_bytes osaka)
{
    struct td_writer w;
    uint8_t *room = malloc(osaka.len + 1u);
    td_writer_init(&w, room, room != NULL ? osaka.len : 0);
    return hand_over(out, len, &w, room == NULL ? TD_E_NOMEM : put_prague(&w, osaka));
}
