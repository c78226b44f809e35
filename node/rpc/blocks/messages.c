#include "node/rpc/blocks/messages.h"

#include <string.h>

#include "chain/blocks/messages.h"
#include "node/rpc/blocks/batches.h"
#include "node/rpc/blocks/requests.h"

/* ---- batches */

static void span_of_closed(struct node_rpc_span *span)
{
    span->closed = true;
    span->number = span->batch.closed.number;
    span->first_block = span->batch.closed.first_block;
    span->last_block = span->batch.closed.last_block;
}

enum td_error node_rpc_span_get(const struct node_rpc_call *c, struct node_rpc_span *out,
                                const struct node_chain_point *newest, uint64_t number)
{
    *out = (struct node_rpc_span){.number = number,
                                  .first_block = newest->batch.first_block,
                                  .last_block = newest->cursor.number};
    if (number >= newest->batch.number)
        return number == newest->batch.number && newest->batch.open ? TD_OK : TD_E_NOTFOUND;
    const enum td_error err = node_archive_batch(c->rpc->backend.archive, number, &out->batch);
    if (err == TD_OK)
        span_of_closed(out);
    return err;
}

/* Of a pruned block the index has the place in the payload, under either of an entry's hashes. */
static void name_by_place(struct td_hash *tx, struct td_bytes bytes, uint32_t place)
{
    struct node_message m;
    struct td_reader list;
    struct td_hash at_place = *tx;
    td_reader_init(&list, bytes.ptr, bytes.len);
    while (node_message_next(&list, &m)) {
        if (td_hash_eq(&m.tx, tx))
            return;
        if (m.place == place)
            at_place = m.tx;
    }
    *tx = at_place;
}

/* The block's height, and the number of its batch if its messages have a row that says it.
 * TD_E_NOTFOUND is not answered. */
static enum td_error locate(struct node_rpc_call *c, uint64_t *height, uint64_t *batch,
                            struct td_hash *tx)
{
    const struct node_receipt *receipt;
    struct node_block block;
    struct td_bytes list;
    uint32_t place;
    struct td_hash key = *tx;
    enum td_error err = node_rpc_request_locate(c, &key, height, &place);
    struct store_chain_reader *r = c->worker->reader;
    if (err == TD_E_NOTFOUND)
        return err;
    if (err == TD_OK)
        err = node_messages_load(&list, batch, r, *height, &c->worker->arena);
    if (err != TD_OK && err != TD_E_NOTFOUND) {
        node_rpc_fail_error(c, err, "messages");
        return err;
    }
    if (err == TD_OK && node_block_load(c->rpc->backend.genesis, r, *height, true, true,
                                        &c->worker->arena, &block) != TD_OK) {
        name_by_place(tx, list, place);
        return TD_OK;
    }
    err = node_rpc_find_tx(c, tx, &block, &receipt);
    if (err == TD_OK)
        *tx = receipt->hash;
    return err == TD_E_NOTFOUND ? TD_OK : err; /* an entry may have no receipt */
}

bool node_rpc_span_of_tx(struct node_rpc_call *c, struct node_rpc_span *out, struct td_hash *tx)
{
    const struct td_arena_mark mark = td_arena_mark(&c->worker->arena);
    struct node_chain_point newest;
    uint64_t height = 0, number = UINT64_MAX;
    enum td_error err = locate(c, &height, &number, tx);
    td_arena_rewind(&c->worker->arena, mark);
    if (c->done || !node_rpc_newest_point(c, &newest))
        return false;
    if (err != TD_OK || height > newest.cursor.number) {
        node_rpc_answer_null(c);
        return false;
    }
    if (!node_rpc_keeps_batches(c))
        return false;
    if (newest.batch.open && height >= newest.batch.first_block)
        number = newest.batch.number;
    if (number != UINT64_MAX) {
        node_rpc_fail_error(c, node_rpc_span_get(c, out, &newest, number), "batch");
    } else if (node_rpc_batch_of(c, height, &out->batch)) {
        span_of_closed(out);
    }
    return !c->done;
}

/* ---- their messages */

/* A block has messages if it has a row of them, or changed their root. */
static enum td_error load_list(struct node_rpc_call *c, struct td_bytes *list,
                               struct store_chain_reader *r, uint64_t height, struct td_hash *root)
{
    const struct node_genesis *genesis = c->rpc->backend.genesis;
    struct td_arena *arena = &c->worker->arena;
    struct node_block block;
    uint64_t batch;
    *list = td_bytes_of(NULL, 0);
    enum td_error err = node_block_load(genesis, r, height, false, false, arena, &block);
    if (err == TD_OK && !block.bare) {
        if (td_hash_eq(root, &block.exec.result.messages_root))
            return TD_OK;
        *root = block.exec.result.messages_root;
    } else if (err != TD_OK && err != TD_E_NOTFOUND) {
        return err;
    }
    err = node_messages_load(list, &batch, r, height, arena);
    if (err != TD_E_NOTFOUND)
        return err;
    err = node_block_load(genesis, r, height, false, true, arena, &block);
    if (err == TD_OK)
        return node_messages_of(list, &block, arena);
    if (err == TD_E_NOTFOUND) /* it may have been pruned just now */
        err = node_messages_load(list, &batch, r, height, arena);
    return err == TD_E_NOTFOUND ? TD_OK : err;
}

enum td_error node_rpc_messages_each(struct node_rpc_call *c, const struct node_rpc_span *span,
                                     void (*visit)(void *ctx, const struct node_rpc_message *m),
                                     void *ctx)
{
    struct td_arena *arena = &c->worker->arena;
    const struct td_arena_mark mark = td_arena_mark(arena);
    struct td_hash root = EXEC_MESSAGES_EMPTY[EXEC_MESSAGES_DEPTH];
    struct node_rpc_message m = {.height = span->first_block};
    enum td_error err;
    if (span->closed && td_hash_eq(&span->batch.closed.messages, &root))
        return TD_OK;
    struct store_chain_reader *r = node_rpc_reader(c->worker, &err);
    for (; m.height <= span->last_block && err == TD_OK; m.height++) {
        struct node_message entry, next;
        struct td_bytes bytes;
        struct td_reader list;
        err = load_list(c, &bytes, r, m.height, &root);
        td_reader_init(&list, bytes.ptr, bytes.len);
        bool more = err == TD_OK && node_message_next(&list, &next);
        for (; more && m.index < EXEC_MESSAGES_MAX; m.index++) {
            entry = next;
            more = node_message_next(&list, &next);
            m.next = more ? next.message : (struct exec_l1_message){.payload.len = 0};
            m.tx = entry.tx;
            m.sender = entry.message.sender;
            m.payload = entry.message.payload;
            visit(ctx, &m);
        }
        td_arena_rewind(arena, mark);
    }
    node_rpc_fail_error(c, err, "messages");
    return err;
}

/* ---- one message and its path */

struct search {
    uint64_t chain_id, batch;
    const struct node_rpc_message_query *query;
    uint32_t matches, count;
    struct node_rpc_message *out;
    uint8_t *payloads;      /* [2][EXEC_MESSAGE_BYTES_MAX] */
    struct td_hash *leaves; /* [EXEC_MESSAGES_MAX] */
};

static struct td_bytes copy_to(uint8_t *room, struct td_bytes payload)
{
    if (payload.len > 0)
        memcpy(room, payload.ptr, payload.len);
    return td_bytes_of(room, payload.len);
}

static void add_leaf(void *ctx, const struct node_rpc_message *m)
{
    struct search *s = ctx;
    if ((!s->query->by_tx || td_hash_eq(&m->tx, &s->query->tx)) && s->matches++ == s->query->nth) {
        *s->out = *m;
        s->out->payload = copy_to(s->payloads, m->payload);
        s->out->next.payload = copy_to(s->payloads + EXEC_MESSAGE_BYTES_MAX, m->next.payload);
    }
    exec_message_leaf(&s->leaves[s->count++], s->chain_id, s->batch, m->index, &m->sender,
                      m->payload);
}

/* Level by level, in place; leaves[0] becomes the root. */
static void fold(struct search *s)
{
    for (uint32_t d = 0, n = s->count; d < EXEC_MESSAGES_DEPTH; d++, n /= 2u) {
        if (n % 2u != 0)
            s->leaves[n++] = EXEC_MESSAGES_EMPTY[d];
        s->out->path[d] = s->leaves[(s->out->index >> d) ^ 1u];
        for (uint32_t i = 0; i < n; i += 2u) {
            const struct td_hash pair[2] = {s->leaves[i], s->leaves[i + 1u]};
            td_keccak256(&s->leaves[i / 2u], pair, sizeof pair);
        }
    }
}

enum td_error node_rpc_message_find(struct node_rpc_call *c, struct node_rpc_message *out,
                                    const struct node_rpc_span *span,
                                    const struct node_rpc_message_query *query)
{
    struct search s = {.chain_id = c->rpc->backend.genesis->chain_id,
                       .batch = span->number,
                       .query = query,
                       .out = out};
    s.payloads = td_arena_get(&c->worker->arena, 2u * EXEC_MESSAGE_BYTES_MAX, 8);
    s.leaves = td_arena_get(&c->worker->arena, EXEC_MESSAGES_MAX * sizeof *s.leaves, 8);
    enum td_error err = s.payloads == NULL || s.leaves == NULL
                            ? TD_E_NOSPACE
                            : node_rpc_messages_each(c, span, add_leaf, &s);
    if (err == TD_OK && s.matches <= query->nth)
        return TD_E_NOTFOUND;
    out->siblings = query->by_tx ? s.matches : 1u;
    if (err == TD_OK && span->closed) {
        fold(&s);
        err = td_hash_eq(&s.leaves[0], &span->batch.closed.messages) ? TD_OK : TD_E_CORRUPT;
    }
    node_rpc_fail_error(c, err, "messages");
    return err;
}

void node_rpc_put_proof(struct node_rpc_call *c, const struct node_rpc_span *span,
                        const struct node_rpc_message *m)
{
    struct node_text *t = &c->out;
    node_text_put_quantity(t, "chainId", c->rpc->backend.genesis->chain_id);
    node_text_put_quantity(t, "batch", span->number);
    node_text_put_quantity(t, "index", m->index);
    node_text_put_hex(t, "sender", m->sender.b, TD_ADDR_BYTES);
    node_text_put_hex(t, "payload", m->payload.ptr, m->payload.len);
    node_text_key(t, "path");
    node_text_open(t, '[');
    for (uint32_t d = 0; d < EXEC_MESSAGES_DEPTH; d++) {
        node_text_item(t);
        node_text_hex(t, m->path[d].b, TD_HASH_BYTES);
    }
    node_text_close(t, ']');
    node_text_put_hex(t, "root", span->batch.closed.messages.b, TD_HASH_BYTES);
}
