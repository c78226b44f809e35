/* The data and cursor of a version 1 batch, from the places that l1/data/data.h describes. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/keccak.h"
#include "l1/data/data.h"
#include "l1/data/fetch_internal.h"
#include "settlement/client/history.h"

/* Far above any batch; it bounds what a false piece or index can make a reader allocate. */
#define DATA_BYTES_MAX ((size_t)1 << 30)

static bool hashes_to(struct td_bytes bytes, const struct td_hash *wanted)
{
    struct td_hash hash;
    td_keccak256(&hash, bytes.ptr, bytes.len);
    return td_hash_eq(&hash, wanted);
}

/* Bytes that grow; malloc'ed. */
struct joined {
    uint8_t *ptr;
    size_t len;
};

static enum td_error append(struct node_l1_fetch *f, struct joined *to, struct td_bytes more)
{
    if (to->len + more.len > DATA_BYTES_MAX)
        return TD_E_NOTFOUND;
    uint8_t *all = realloc(to->ptr, to->len + more.len + 1u);
    if (all == NULL)
        return fetch_fail(f, TD_E_NOMEM, "out of memory");
    memcpy(all + to->len, more.ptr, more.len);
    *to = (struct joined){all, to->len + more.len};
    return TD_OK;
}

/* Takes `data` if it is the batch's, and frees it otherwise. */
static enum td_error adopt(struct node_l1_fetched *to, struct joined data, enum td_error err)
{
    if (err == TD_OK && hashes_to(td_bytes_of(data.ptr, data.len), &to->batch.closed.on)) {
        to->data = data.ptr;
        to->data_len = data.len;
        return TD_OK;
    }
    free(data.ptr);
    return err == TD_OK ? TD_E_NOTFOUND : err;
}

/* ---- with the commit */

static enum td_error from_commit(struct node_l1_fetch *f, struct node_l1_fetched *to,
                                 struct td_addr *sender)
{
    struct joined data = {.len = 0};
    struct l1_sent_list list;
    struct l1_sent tx;
    struct abi_chain_commit_args commit;
    enum td_error err = fetch_answered(f, l1_rpc_sent(f->rpc, &to->tx, &list));
    if (err == TD_OK && !l1_sent_next(&list, &tx))
        err = TD_E_NOTFOUND;
    if (err == TD_OK) {
        const size_t skipped = tx.data.len < 4 ? tx.data.len : 4;
        const struct td_bytes words = td_bytes_of(tx.data.ptr + skipped, tx.data.len - skipped);
        *sender = tx.from;
        /* Whatever the selector: a contract may have passed the arguments on. */
        err = l1_abi_decode(ABI_CHAIN_COMMIT.inputs, &commit, words, L1_ABI_NO_ROOM) == TD_OK
                  ? append(f, &data, commit.data)
                  : TD_E_NOTFOUND;
    }
    free(list.bytes);
    return adopt(to, data, err);
}

/* ---- in pieces before it */

/* True if it was one of this batch. */
static bool place_piece(struct joined *data, const struct td_hash *batch_hash, struct td_bytes sent)
{
    struct td_reader r;
    struct td_hash hash;
    td_reader_init(&r, sent.ptr, sent.len);
    td_get_hash(&r, &hash);
    const size_t from = td_get_u32(&r), total = td_get_u32(&r);
    const struct td_bytes piece = td_get_view(&r, td_reader_left(&r));
    if (r.err != TD_OK || !td_hash_eq(&hash, batch_hash) || total > DATA_BYTES_MAX ||
        from + piece.len > total || (data->ptr != NULL && total != data->len))
        return false;
    if (data->ptr == NULL)
        *data = (struct joined){calloc(1, total + 1u), total};
    if (data->ptr != NULL && piece.ptr != NULL)
        memcpy(data->ptr + from, piece.ptr, piece.len);
    return data->ptr != NULL;
}

static enum td_error from_pieces(struct node_l1_fetch *f, struct node_l1_fetched *to,
                                 const struct td_addr *sender, uint32_t blocks)
{
    struct joined data = {.len = 0};
    struct td_addr address;
    enum td_error err = TD_E_NOTFOUND;
    node_l1_data_address(&address, &f->contract);
    for (uint64_t back = 0; back < blocks && back <= to->l1_block && err == TD_E_NOTFOUND; back++) {
        struct l1_sent_list list;
        struct l1_sent tx;
        bool placed = false;
        err = fetch_answered(f, l1_rpc_sent_in_block(f->rpc, to->l1_block - back, &list));
        while (l1_sent_next(&list, &tx))
            if (td_addr_eq(&tx.from, sender) && td_addr_eq(&tx.to, &address) &&
                place_piece(&data, &to->batch.hash, tx.data))
                placed = true;
        free(list.bytes);
        if (err == TD_OK &&
            !(placed && hashes_to(td_bytes_of(data.ptr, data.len), &to->batch.closed.on)))
            err = TD_E_NOTFOUND;
    }
    return adopt(to, data, err);
}

/* ---- published later */

static enum td_error visit_calldata(struct node_l1_fetch *f, const struct fetch_published *event,
                                    void *ctx)
{
    return event->data.len > 0 && hashes_to(event->data, &event->record.hash)
               ? append(f, ctx, event->data)
               : TD_E_NOTFOUND;
}

static enum td_error visit_marker(struct node_l1_fetch *f, const struct fetch_published *event,
                                  void *ctx)
{
    struct joined index = {.len = 0}, data = {.len = 0};
    enum td_error err =
        fetch_search(f, &event->record.versioned_hash, event->block, true, visit_calldata, &index);
    for (size_t at = 0; at + TD_HASH_BYTES <= index.len && err == TD_OK; at += TD_HASH_BYTES) {
        struct td_hash hash;
        memcpy(hash.b, index.ptr + at, TD_HASH_BYTES);
        err = fetch_search(f, &hash, event->block, true, visit_calldata, &data);
    }
    free(index.ptr);
    return adopt(ctx, data, err);
}

static enum td_error from_events(struct node_l1_fetch *f, struct node_l1_fetched *to)
{
    uint8_t marker[NODE_L1_MARKER_BYTES];
    struct td_hash hash;
    node_l1_data_marker(marker, &to->batch.closed.on);
    td_keccak256(&hash, marker, sizeof marker);
    return fetch_search(f, &hash, to->l1_block, false, visit_marker, to);
}

enum td_error fetch_v1_data(struct node_l1_fetch *f, struct node_l1_fetched *to,
                            uint32_t piece_blocks)
{
    struct td_addr sender = {{0}};
    enum td_error err = from_commit(f, to, &sender);
    if (err == TD_E_NOTFOUND)
        err = from_events(f, to);
    if (err == TD_E_NOTFOUND)
        err = from_pieces(f, to, &sender, piece_blocks);
    return err != TD_E_NOTFOUND
               ? err
               : fetch_fail(
                     f, err,
                     "batch %" PRIu64 " was committed without its data, or the endpoints do not "
                     "index its transaction; "
                     "`tandem settle` publishes it beside a node that still has the batch's blocks",
                     to->batch.closed.number);
}

enum td_error fetch_v1_cursor(struct node_l1_fetch *f, struct node_l1_fetched *to)
{
    struct joined cursor = {.len = 0};
    enum td_error err =
        fetch_search(f, &to->batch.closed.post_state, to->l1_block, true, visit_calldata, &cursor);
    if (err == TD_OK && cursor.len > 0 && cursor.len <= sizeof to->cursor) {
        memcpy(to->cursor, cursor.ptr, cursor.len);
        to->cursor_len = cursor.len;
    } else if (err == TD_OK || err == TD_E_NOTFOUND) {
        err = fetch_fail(f, TD_E_NOTFOUND,
                         "the cursor after batch %" PRIu64 " is not on L1; `tandem settle` "
                         "publishes it once the contracts are upgraded",
                         to->batch.closed.number);
    }
    free(cursor.ptr);
    return err;
}
