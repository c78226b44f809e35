#include "node/rpc/messages.h"

#include <string.h>

#include "node/chain/messages.h"

struct search {
    struct node_rpc_call *c;
    const struct node_closed *batch;
    const struct td_hash *tx;
    uint64_t nth, seen; /* of that transaction's messages */
    struct node_rpc_message *out;
    uint8_t *payload;       /* [EXEC_MESSAGE_BYTES_MAX] */
    struct td_hash *leaves; /* [EXEC_MESSAGES_MAX] */
    uint32_t count;
};

static void add_list(struct search *s, struct td_bytes bytes)
{
    struct node_message entry;
    struct td_reader list;
    td_reader_init(&list, bytes.ptr, bytes.len);
    while (s->count < EXEC_MESSAGES_MAX && node_message_next(&list, &entry)) {
        const struct exec_l1_message *m = &entry.message;
        if (td_hash_eq(&entry.tx, s->tx) && s->seen++ == s->nth) {
            if (m->payload.len > 0)
                memcpy(s->payload, m->payload.ptr, m->payload.len);
            *s->out = (struct node_rpc_message){.index = s->count,
                                                .sender = m->sender,
                                                .payload = td_bytes_of(s->payload, m->payload.len)};
        }
        exec_message_leaf(&s->leaves[s->count], s->c->rpc->backend.genesis->chain_id,
                          s->batch->number, s->count, &m->sender, m->payload);
        s->count++;
    }
}

/* A block has messages if it changed their root; a pruned one, if they were kept. */
static enum td_error add_block(struct search *s, struct store_chain_reader *r, uint64_t height,
                               struct td_hash *root)
{
    const struct node_genesis *genesis = s->c->rpc->backend.genesis;
    struct td_arena *arena = &s->c->worker->arena;
    struct td_bytes list = td_bytes_of(NULL, 0);
    struct node_block block;
    uint64_t batch;
    enum td_error err = node_block_load(genesis, r, height, false, false, arena, &block);
    if (err == TD_OK && !td_hash_eq(root, &block.exec.result.messages_root)) {
        *root = block.exec.result.messages_root;
        err = node_block_load(genesis, r, height, false, true, arena, &block);
        if (err == TD_OK)
            err = node_messages_of(&list, &block, arena);
    }
    if (err == TD_E_NOTFOUND)
        err = node_messages_load(&list, &batch, r, height, arena);
    if (err == TD_OK)
        add_list(s, list);
    return err == TD_E_NOTFOUND ? TD_OK : err;
}

static enum td_error add_blocks(struct search *s)
{
    struct td_arena *arena = &s->c->worker->arena;
    const struct td_arena_mark mark = td_arena_mark(arena);
    struct td_hash root = EXEC_MESSAGES_EMPTY[EXEC_MESSAGES_DEPTH];
    enum td_error err;
    struct store_chain_reader *r = node_rpc_reader(s->c->worker, &err);
    for (uint64_t h = s->batch->first_block; h <= s->batch->last_block && err == TD_OK; h++) {
        err = add_block(s, r, h, &root);
        td_arena_rewind(arena, mark);
    }
    return err;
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
                                    const struct node_closed *batch, const struct td_hash *tx,
                                    uint64_t nth)
{
    struct search s = {.c = c, .batch = batch, .tx = tx, .nth = nth, .out = out};
    s.payload = td_arena_get(&c->worker->arena, EXEC_MESSAGE_BYTES_MAX, 8);
    s.leaves = td_arena_get(&c->worker->arena, EXEC_MESSAGES_MAX * sizeof *s.leaves, 8);
    enum td_error err = s.payload == NULL || s.leaves == NULL ? TD_E_NOSPACE : add_blocks(&s);
    if (err == TD_E_NOTFOUND || (err == TD_OK && s.seen <= nth))
        return TD_E_NOTFOUND;
    if (err == TD_OK) {
        fold(&s);
        err = td_hash_eq(&s.leaves[0], &batch->messages) ? TD_OK : TD_E_CORRUPT;
    }
    node_rpc_fail_error(c, err, "messages");
    return err;
}

enum td_error node_rpc_pruned_batch(struct node_rpc_call *c, struct node_archive_batch *out,
                                    const struct td_hash *tx)
{
    struct td_bytes list;
    uint64_t height, number;
    uint32_t place;
    enum td_error err;
    struct store_chain_reader *r = node_rpc_reader(c->worker, &err);
    if (err == TD_OK)
        err = c->rpc->backend.archive == NULL ? TD_E_NOTFOUND
                                              : store_chain_tx(r, tx, &height, &place);
    if (err == TD_OK)
        err = node_messages_load(&list, &number, r, height, &c->worker->arena);
    if (err == TD_OK)
        err = node_archive_batch(c->rpc->backend.archive, number, out);
    if (err != TD_E_NOTFOUND)
        node_rpc_fail_error(c, err, "messages");
    return err;
}
