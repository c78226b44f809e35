#include "node/rpc/messages.h"

#include <string.h>

#include "base/core/codec.h"
#include "executor/system.h"

#define WORD 32u

static const struct td_addr BRIDGE = {{[18] = 0x80, 0x01}}, MESSENGER = {{[18] = 0x80, 0x02}};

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

/* Withdrawal(from, to, amount), or L1MessageSent(sender, hash, payload). */
static bool message_of(struct exec_l1_message *out, uint8_t room[EXEC_WITHDRAWAL_BYTES],
                       const struct node_log *log)
{
    struct td_reader r;
    if (log->topic_count != 3)
        return false;
    if (td_addr_eq(&log->addr, &BRIDGE) && log->data.len == WORD) {
        room[0] = 0x01;
        memcpy(room + 1, log->topic[2].b + WORD - TD_ADDR_BYTES, TD_ADDR_BYTES);
        memcpy(room + 1 + TD_ADDR_BYTES, log->data.ptr, WORD);
        *out = (struct exec_l1_message){BRIDGE, td_bytes_of(room, EXEC_WITHDRAWAL_BYTES)};
        return true;
    }
    if (!td_addr_eq(&log->addr, &MESSENGER))
        return false;
    memcpy(out->sender.b, log->topic[1].b + WORD - TD_ADDR_BYTES, TD_ADDR_BYTES);
    td_reader_init(&r, log->data.ptr, log->data.len);
    (void)td_get_view(&r, 2u * WORD - 4u); /* an offset, and the length's zeros */
    out->payload = td_get_view(&r, td_get_u32(&r));
    return r.err == TD_OK && out->payload.len <= EXEC_MESSAGE_BYTES_MAX;
}

static void add_receipt(struct search *s, const struct node_receipt *receipt)
{
    for (uint32_t i = 0; i < receipt->log_count && s->count < EXEC_MESSAGES_MAX; i++) {
        uint8_t room[EXEC_WITHDRAWAL_BYTES];
        struct exec_l1_message m;
        if (!message_of(&m, room, &receipt->logs[i]))
            continue;
        if (td_hash_eq(&receipt->hash, s->tx) && s->seen++ == s->nth) {
            if (m.payload.len > 0)
                memcpy(s->payload, m.payload.ptr, m.payload.len);
            *s->out = (struct node_rpc_message){.index = s->count,
                                                .sender = m.sender,
                                                .payload = td_bytes_of(s->payload, m.payload.len)};
        }
        exec_message_leaf(&s->leaves[s->count], s->c->rpc->backend.genesis->chain_id,
                          s->batch->number, s->count, &m.sender, m.payload);
        s->count++;
    }
}

/* A block has messages if it changed their root. */
static enum td_error add_blocks(struct search *s)
{
    struct td_arena *arena = &s->c->worker->arena;
    const struct td_arena_mark mark = td_arena_mark(arena);
    struct td_hash root = EXEC_MESSAGES_EMPTY[EXEC_MESSAGES_DEPTH];
    enum td_error err = TD_OK;
    for (uint64_t h = s->batch->first_block; h <= s->batch->last_block && err == TD_OK; h++) {
        struct node_block block;
        err = node_rpc_load(s->c, h, false, false, &block);
        if (err == TD_OK && !td_hash_eq(&root, &block.exec.result.messages_root)) {
            root = block.exec.result.messages_root;
            err = node_rpc_load(s->c, h, false, true, &block);
            for (uint32_t i = 0; err == TD_OK && i < block.receipt_count; i++)
                add_receipt(s, &block.receipts[i]);
        }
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
