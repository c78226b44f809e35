#include "chain/blocks/messages.h"

#include <string.h>

#define WORD 32u

static const struct td_addr BRIDGE = {{[18] = 0x80, 0x01}}, MESSENGER = {{[18] = 0x80, 0x02}};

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

void node_message_put(struct td_writer *list, const struct node_message *m)
{
    td_put_hash(list, &m->tx);
    td_put_u32(list, m->place);
    td_put_addr(list, &m->message.sender);
    td_put_u32(list, (uint32_t)m->message.payload.len);
    td_put_bytes(list, m->message.payload.ptr, m->message.payload.len);
}

/* Returns the list's size; writes it if `w` is not NULL. */
static size_t encode(struct td_writer *w, const struct node_block *block)
{
    size_t size = 0;
    for (uint32_t i = 0; i < block->receipt_count; i++) {
        const struct node_receipt *receipt = &block->receipts[i];
        for (uint32_t k = 0; k < receipt->log_count; k++) {
            uint8_t room[EXEC_WITHDRAWAL_BYTES];
            struct exec_l1_message m;
            if (!message_of(&m, room, &receipt->logs[k]))
                continue;
            size += NODE_MESSAGE_HEAD_BYTES + m.payload.len;
            if (w != NULL)
                node_message_put(w,
                                 &(struct node_message){receipt->hash, receipt->payload_index, m});
        }
    }
    return size;
}

enum td_error node_messages_of(struct td_bytes *out, const struct node_block *block,
                               struct td_arena *arena)
{
    const size_t size = encode(NULL, block);
    uint8_t *bytes = td_arena_get(arena, size + 1u, 1);
    struct td_writer w;
    if (bytes == NULL)
        return TD_E_NOSPACE;
    td_writer_init(&w, bytes, size);
    *out = td_bytes_of(bytes, encode(&w, block));
    return TD_OK;
}

enum td_error node_messages_load(struct td_bytes *list, uint64_t *batch,
                                 struct store_chain_reader *r, uint64_t height,
                                 struct td_arena *arena)
{
    struct td_bytes row;
    struct td_reader in;
    const enum td_error err = store_chain_cert(r, NODE_CERT_MESSAGES, height, arena, &row);
    if (err != TD_OK)
        return err;
    td_reader_init(&in, row.ptr, row.len);
    *batch = td_get_u64(&in);
    *list = td_get_view(&in, td_reader_left(&in));
    return in.err == TD_OK ? TD_OK : TD_E_CORRUPT;
}

void node_messages_put_first_batch(struct store_chain *writer, uint64_t batch)
{
    uint8_t bytes[sizeof batch];
    struct td_writer w;
    td_writer_init(&w, bytes, sizeof bytes);
    td_put_u64(&w, batch);
    store_chain_put_item(writer, NODE_ITEM_FIRST_BATCH, td_bytes_of(bytes, sizeof bytes));
}

enum td_error node_messages_first_batch(uint64_t *out, struct store_chain_reader *r,
                                        struct td_arena *arena)
{
    struct td_bytes row;
    struct td_reader in;
    const enum td_error err = store_chain_item(r, NODE_ITEM_FIRST_BATCH, arena, &row);
    *out = 0;
    if (err != TD_OK)
        return err == TD_E_NOTFOUND ? TD_OK : err;
    td_reader_init(&in, row.ptr, row.len);
    *out = td_get_u64(&in);
    return in.err == TD_OK ? TD_OK : TD_E_CORRUPT;
}

bool node_message_next(struct td_reader *list, struct node_message *out)
{
    if (list->err != TD_OK || td_reader_left(list) == 0)
        return false;
    td_get_hash(list, &out->tx);
    out->place = td_get_u32(list);
    td_get_addr(list, &out->message.sender);
    out->message.payload = td_get_view(list, td_get_u32(list));
    if (out->message.payload.len > EXEC_MESSAGE_BYTES_MAX)
        td_reader_fail(list, TD_E_MALFORMED);
    return list->err == TD_OK;
}
