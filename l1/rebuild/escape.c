/* An escape batch publishes nothing: its blocks are derived from L1's entries and executed. */
#include <inttypes.h>
#include <stdlib.h>

#include "chain/blocks/record.h"
#include "l1/rebuild/rebuild_internal.h"

#define ROUND_ENTRIES_MAX 1024u /* Chain.sol's */

static void put_block(struct rebuild *r, const struct bft_header *h, struct td_bytes entry,
                      const struct node_executed *executed)
{
    uint8_t header[BFT_HEADER_BYTES], state[NODE_STATE_BYTES];
    uint8_t payload[4u + EXEC_INBOX_HEADER_BYTES + EXEC_INBOX_DATA_BYTES_MAX];
    struct td_writer w;
    td_writer_init(&w, header, sizeof header);
    bft_header_encode(&w, h);
    node_chain_state_encode(state, &(struct bft_chain_state){.origin_ts = h->ts_ms});
    node_payload_encode(payload, &entry, 1);
    store_chain_put_payload(r->writer, &h->payload_root, h->height,
                            td_bytes_of(payload, node_payload_bytes(&entry, 1)));
    store_chain_put_block(r->writer, h->height, &executed->core.result.block_hash, &h->payload_root,
                          td_bytes_of(header, sizeof header), td_bytes_of(state, sizeof state));
    node_changes_put(executed->changes, r->writer);
}

static enum td_error keep_block(struct rebuild *r, const struct bft_header *h,
                                struct td_bytes entry, const struct node_executed *executed)
{
    struct node_chain_point point;
    enum td_error err = node_chain_point_at(r->chain, h->height, &point);
    if (err != TD_OK)
        return rebuild_fail_database(r, err, td_error_text(err));
    put_block(r, h, entry, executed);
    rebuild_position_of(&r->at, &point.cursor, &point.batch);
    r->out->at.escapes += h->end_batch ? 1u : 0u;
    r->row_bytes += executed->state_bytes;
    if (!h->end_batch && !rebuild_commit_due(r)) /* only its last block shows a batch to be true */
        return TD_OK;
    err = rebuild_commit(r);
    return err == TD_OK && !h->end_batch ? rebuild_begin(r) : err;
}

static enum td_error next_block(struct rebuild *r, const struct node_l1_fetched *batch,
                                struct td_bytes entry)
{
    const struct exec_round round = {batch->escape_time, batch->escape_limit};
    const struct node_closed *c = &batch->batch.closed;
    struct node_executed executed;
    struct bft_header h;
    enum td_error err = node_chain_escape(r->chain, &round, entry, &h, &executed);
    if (err != TD_OK)
        return rebuild_fail(r, err, "batch %" PRIu64 ", %s", c->number, node_chain_why(r->chain));
    if ((h.end_batch || h.height == c->last_block) &&
        !td_hash_eq(&executed.core.batch_hash, &batch->batch.hash))
        err = rebuild_fail_false(r, c, "executing its entries gives another result");
    else
        err = keep_block(r, &h, entry, &executed);
    node_executed_free(&executed);
    return err;
}

/* So that a wrong answer of an endpoint is not taken for a false batch. */
static bool entries_hold(const struct rebuild *r, const struct node_archive_batch *batch,
                         const struct td_bytes *entries)
{
    const struct exec_cursor *cursor = node_chain_cursor(r->chain);
    struct td_hash acc = cursor->inbox_acc, hash;
    for (uint64_t i = cursor->inbox_index; i < batch->closed.inbox_to; i++) {
        struct exec_inbox_op op;
        if (exec_inbox_decode(&op, entries[i - batch->closed.inbox_from]) != TD_OK)
            return false;
        exec_inbox_hash(&hash, &op, r->options->genesis->chain_id);
        exec_inbox_add(&acc, &hash);
    }
    return td_hash_eq(&acc, &batch->inbox_acc);
}

static enum td_error check_start(struct rebuild *r, const struct node_l1_fetched *batch)
{
    const struct node_closed *c = &batch->batch.closed;
    struct node_chain_point at;
    const enum td_error err = node_chain_point_at(r->chain, r->at.height, &at);
    if (err != TD_OK)
        return rebuild_fail_database(r, err, td_error_text(err));
    if (at.batch.open &&
        (!td_hash_eq(&at.batch.inputs, &c->inputs) || at.cursor.inbox_index >= c->inbox_to))
        return rebuild_fail(r, TD_E_EXISTS, "the database has escape blocks that L1 did not take");
    if (c->inbox_from != (at.batch.open ? at.batch.inbox_from : at.cursor.inbox_index) ||
        c->inbox_to <= c->inbox_from || c->inbox_to - c->inbox_from > ROUND_ENTRIES_MAX)
        return rebuild_fail(r, TD_E_CORRUPT,
                            "escape batch %" PRIu64 " does not take the next entries", c->number);
    return TD_OK;
}

enum td_error rebuild_escape(struct rebuild *r, const struct node_l1_fetched *batch)
{
    const struct node_closed *c = &batch->batch.closed;
    struct td_bytes entries[ROUND_ENTRIES_MAX] = {{.ptr = NULL}};
    if (!r->at.has_cursor)
        return rebuild_fail(r, TD_E_NOTFOUND,
                            "L1 lacks the cursor that escape batch %" PRIu64 " begins with",
                            c->number);
    enum td_error err = rebuild_open_chain(r);
    if (err == TD_OK)
        err = check_start(r, batch);
    if (err != TD_OK)
        return err;
    err = r->source.entries(r->source.self, batch, entries);
    if (err != TD_OK)
        err = rebuild_fail_source(r, err, c->number);
    else if (!entries_hold(r, &batch->batch, entries))
        err = rebuild_fail(r, TD_E_CORRUPT,
                           "the endpoint's events are not the entries of escape batch %" PRIu64
                           "; try another endpoint",
                           c->number);
    else
        err = rebuild_begin(r);
    for (uint64_t i = node_chain_cursor(r->chain)->inbox_index; i < c->inbox_to && err == TD_OK;
         i++)
        err = next_block(r, batch, entries[i - c->inbox_from]);
    for (uint32_t i = 0; i < ROUND_ENTRIES_MAX; i++)
        free((void *)entries[i].ptr);
    return err;
}
