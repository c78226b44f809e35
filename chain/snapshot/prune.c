#include "chain/snapshot/prune.h"

#include <stdio.h>

#include "base/host/mem.h"
#include "chain/batch/archive.h"
#include "chain/batch/settling.h"
#include "chain/blocks/messages.h"
#include "chain/blocks/requests.h"
#include "chain/snapshot/origin.h"
#include "executor/messages.h"

/* Address space for the largest receipts, their decoded form and their messages. */
#define ARENA_BYTES (4u * (size_t)STORE_CHAIN_BYTES_MAX)
#define BATCHES_PER_STEP 1024u
#define PATH_BYTES 4096u
#define ROW_TX 0xffu /* beside enum node_cert */

struct planning {
    struct node_pruning *p;
    struct node_prune_step *step;
    struct td_arena arena;
    struct node_origin_search origin; /* of the base */
    struct node_archive_batch batch;  /* the first with a block in or above the step */
    uint64_t txs, bytes;
};

static enum td_error load(struct planning *k, uint64_t height, bool receipts, struct node_block *b)
{
    return node_block_load(k->p->genesis, k->p->reader, height, false, receipts, &k->arena, b);
}

/* `tandem settle` drops a batch's blocks once a final block of L1 has finalized it.  It still reads
 * the newest finalized batch and the newest one proven in a final block. */
static bool is_settled(const char *archive, const struct node_settling *progress,
                       const struct node_closed *batch)
{
    struct node_archive_block block;
    return batch->last_block < progress->last_block.finalized &&
           batch->last_block < progress->sure_block &&
           node_archive_block_head(archive, batch->last_block, &block) == TD_E_NOTFOUND;
}

/* Finds the first batch with a block left, and removes the files of those before it.
 * TD_E_NOTFOUND: one of them is not settled.  TD_E_BUSY: there are more to look at. */
static enum td_error find_batch(struct planning *k, const struct node_prune_range *range)
{
    struct node_pruning *p = k->p;
    struct node_settling progress;
    char path[PATH_BYTES];
    snprintf(path, sizeof path, "%s/" NODE_SETTLING_FILE, p->archive);
    const enum td_error daemon = node_settling_read(&progress, path);
    if (daemon != TD_OK && daemon != TD_E_NOTFOUND)
        return TD_E_NOTFOUND;
    for (uint32_t i = 0; p->batch < range->batches; i++, p->batch++) {
        if (i == BATCHES_PER_STEP)
            return TD_E_BUSY;
        enum td_error err = node_archive_batch(p->archive, p->batch, &k->batch);
        if (err == TD_OK && !(daemon == TD_OK ? is_settled(p->archive, &progress, &k->batch.closed)
                                              : k->batch.closed.last_block < range->settled))
            return TD_E_NOTFOUND;
        if (err == TD_OK && daemon != TD_OK) /* it has never run here to do that */
            node_archive_drop(p->archive, &k->batch);
        if (err == TD_OK && k->batch.closed.last_block >= range->from)
            return TD_OK;
        if (err == TD_OK)
            err = node_archive_remove(p->archive, &k->batch);
        if (err != TD_OK && err != TD_E_NOTFOUND)
            return err;
    }
    return TD_E_NOTFOUND;
}

/* A row of the database's certificates: `word`, 8 bytes, and `list`.  Of kind ROW_TX, one of the
 * index of transactions: place and hash. */
static enum td_error add_row(struct planning *k, uint32_t kind, uint64_t number, uint64_t word,
                             struct td_bytes list)
{
    const struct td_bytes before = node_blob_view(k->step->rows);
    struct node_blob *rows = node_blob_new(before.len + 1u + 8u + 4u + 8u + list.len);
    struct td_writer w;
    if (rows == NULL)
        return TD_E_NOMEM;
    td_writer_init(&w, rows->bytes, rows->len);
    if (before.len > 0)
        td_put_bytes(&w, before.ptr, before.len);
    td_put_u8(&w, (uint8_t)kind);
    td_put_u64(&w, number);
    td_put_u32(&w, (uint32_t)(8u + list.len));
    td_put_u64(&w, word);
    if (list.len > 0)
        td_put_bytes(&w, list.ptr, list.len);
    node_blob_drop(k->step->rows);
    k->step->rows = rows;
    k->bytes += list.len;
    return TD_OK;
}

/* The wallet that forced a withdrawal knows it by the signed transaction's hash. */
static enum td_error keep_forced_hashes(struct planning *k, uint64_t height, struct td_bytes list)
{
    struct node_message m;
    struct node_block b;
    struct td_reader r;
    struct td_hash hash;
    enum td_error err =
        node_block_load(k->p->genesis, k->p->reader, height, true, false, &k->arena, &b);
    td_reader_init(&r, list.ptr, list.len);
    for (uint32_t done = UINT32_MAX; err == TD_OK && node_message_next(&r, &m); done = m.place)
        if (m.place != done && m.place < b.payload_count &&
            node_request_signed_hash(&hash, b.payload[m.place]))
            err = add_row(k, ROW_TX, height, m.place, td_bytes_of(hash.b, TD_HASH_BYTES));
    return err == TD_E_NOTFOUND ? TD_OK : err;
}

/* Without its batch's file no message can be proven, pruned or not. */
static enum td_error keep_messages(struct planning *k, struct node_block *b)
{
    const uint64_t height = b->header.height;
    struct td_bytes list;
    if (k->p->archive == NULL || height < k->batch.closed.first_block || !b->executed || b->bare ||
        td_hash_eq(&b->exec.result.messages_root, &EXEC_MESSAGES_EMPTY[EXEC_MESSAGES_DEPTH]))
        return TD_OK;
    uint64_t batch;
    enum td_error err = node_messages_load(&list, &batch, k->p->reader, height, &k->arena);
    if (err == TD_E_NOTFOUND) { /* a row that is there has what no log shows */
        err = load(k, height, true, b);
        if (err == TD_OK)
            err = node_messages_of(&list, b, &k->arena);
    }
    if (err != TD_OK || list.len == 0)
        return err;
    err = add_row(k, NODE_CERT_MESSAGES, height, k->batch.closed.number, list);
    return err == TD_OK ? keep_forced_hashes(k, height, list) : err;
}

/* eth_config names the time of a version's first block, which is known by the block before it. */
static enum td_error keep_upgrade(struct planning *k, uint32_t before, const struct bft_header *h)
{
    const uint32_t version = bft_header_version(h);
    if (version == before)
        return TD_OK;
    return add_row(k, NODE_CERT_UPGRADE, version, h->ts_ms, td_bytes_of(NULL, 0));
}

/* Adds block step->end to the step, or says what holds it. */
static enum td_error add_block(struct planning *k)
{
    struct node_origin_search search = k->origin;
    struct node_block b;
    enum td_error err = load(k, k->step->end + 1u, false, &b);
    if (err != TD_OK)
        return err;
    node_origin_search_step(&search, &b.header);
    if (!search.done) {
        k->step->held = "snapshots need the age of the L1 origin";
        return TD_OK;
    }
    const struct bft_header next = b.header;
    err = load(k, k->step->end, false, &b);
    if (err == TD_OK && b.header.height == 1)
        err = keep_upgrade(k, k->p->genesis->version, &b.header);
    if (err == TD_OK)
        err = keep_upgrade(k, bft_header_version(&b.header), &next);
    if (err != TD_OK)
        return err;
    k->txs += b.header.tx_count;
    k->bytes += b.header.payload_bytes;
    k->step->end++;
    return keep_messages(k, &b);
}

/* Up to `end`, within one epoch: so only the last block's certificate may have to stay. */
static enum td_error add_blocks(struct planning *k, uint64_t end, uint64_t base)
{
    const struct bft_epochs epochs = node_genesis_epochs(k->p->genesis);
    /* Earlier eras count as one epoch, and no certificate ends it. */
    const uint64_t epoch =
        k->step->from > epochs.base ? bft_epoch_of(epochs, k->step->from) : epochs.first - 1u;
    const uint64_t epoch_end = bft_epoch_base(epochs, epoch + 1u) + 1u;
    struct node_prune_step *step = k->step;
    struct td_bytes members;
    struct node_block b;
    enum td_error err = load(k, base, false, &b);
    if (err == TD_OK)
        node_origin_search_init(&k->origin, k->p->genesis, &b.header);
    while (err == TD_OK && step->held == NULL && step->end < end && step->end < epoch_end &&
           step->end - step->from < NODE_PRUNE_BLOCKS && k->txs < NODE_PRUNE_TXS &&
           k->bytes < NODE_PRUNE_BYTES) {
        const struct td_arena_mark mark = td_arena_mark(&k->arena);
        err = add_block(k);
        td_arena_rewind(&k->arena, mark);
    }
    if (err != TD_OK || step->end != epoch_end)
        return err == TD_E_NOTFOUND ? TD_E_CORRUPT : err;
    err = store_chain_cert(k->p->reader, NODE_CERT_SET, epoch + 1u, &k->arena, &members);
    step->keeps_cert = err == TD_OK;
    return err == TD_E_NOTFOUND ? TD_OK : err;
}

enum td_error node_prune_plan(struct node_prune_step *out, struct node_pruning *p,
                              const struct node_prune_range *range)
{
    struct planning k = {.p = p, .step = out};
    uint64_t end = range->end;
    *out = (struct node_prune_step){.from = range->from, .end = range->from};
    enum td_error err = p->archive == NULL ? TD_OK : find_batch(&k, range);
    if (err != TD_OK && err != TD_E_NOTFOUND)
        return err == TD_E_BUSY ? TD_OK : err;
    if (end <= range->from)
        return TD_OK;
    if (err == TD_E_NOTFOUND) {
        out->held = "L1 has not finalized the batch";
        return TD_OK;
    }
    if (p->archive != NULL && k.batch.closed.last_block < end)
        end = k.batch.closed.last_block + 1u;
    if (td_mem_arena_new(&k.arena, ARENA_BYTES) != TD_OK)
        return TD_E_NOMEM;
    err = add_blocks(&k, end, range->base);
    td_mem_arena_free(&k.arena);
    if (err != TD_OK) {
        node_blob_drop(out->rows);
        *out = (struct node_prune_step){.from = range->from, .end = range->from};
    }
    return err;
}

/* A message is asked for by its transaction, so that stays in the index. */
static void index_messages(struct store_chain *writer, uint64_t height, struct td_bytes row)
{
    struct node_message m;
    struct td_reader list;
    td_reader_init(&list, row.ptr, row.len);
    (void)td_get_u64(&list);
    while (node_message_next(&list, &m))
        store_chain_put_tx(writer, &m.tx, height, m.place);
}

static void index_tx(struct store_chain *writer, uint64_t height, struct td_bytes row)
{
    struct td_reader r;
    struct td_hash hash;
    td_reader_init(&r, row.ptr, row.len);
    const uint64_t place = td_get_u64(&r);
    td_get_hash(&r, &hash);
    store_chain_put_tx(writer, &hash, height, (uint32_t)place);
}

void node_prune_put(const struct node_prune_step *step, struct store_chain *writer)
{
    const struct td_bytes rows = node_blob_view(step->rows);
    struct td_reader r;
    uint32_t pruned;
    store_chain_prune(writer, step->end, 2u * NODE_PRUNE_BLOCKS, &pruned);
    for (uint64_t h = step->from; h < step->end; h++) {
        store_chain_drop_cert(writer, NODE_CERT_PROOF, h);
        store_chain_drop_cert(writer, NODE_CERT_BATCH, h);
        store_chain_drop_cert(writer, NODE_CERT_CALLEES, h);
        if (h + 1u < step->end || !step->keeps_cert)
            store_chain_drop_cert(writer, NODE_CERT_ATTEST, h);
    }
    td_reader_init(&r, rows.ptr, rows.len);
    while (td_reader_left(&r) > 0) {
        const uint32_t kind = td_get_u8(&r);
        const uint64_t number = td_get_u64(&r);
        const struct td_bytes row = td_get_view(&r, td_get_u32(&r));
        if (kind == ROW_TX)
            index_tx(writer, number, row);
        else
            store_chain_put_cert(writer, kind, number, row);
        if (kind == NODE_CERT_MESSAGES)
            index_messages(writer, number, row);
    }
}
